//! A Secret with access to a Git server, and the repositories and owners that it is meant for.

use crate::{
    Error,
    edit::Scope,
    forge::{App, Login},
    refuse,
    registration::Registration,
    sources::Checkout,
    url::RepositoryUrl,
};
use k8s_openapi::api::core::v1::Secret;
use opsdeck_api::phrase;

/// The namespaces into which Argo CD and Flux install themselves.
const DEFAULT_OWNER_NAMESPACES: &str = "argocd,flux-system,openshift-gitops";

#[derive(Clone, Debug)]
pub struct Credential {
    name: String,
    /// A server, an owner or one repository.
    url: Option<RepositoryUrl>,
    owner_namespaces: Vec<String>,
    login: Result<Login, &'static str>,
}

/// Returns the credential with the longest URL that covers a repository, and the access with it.
pub fn for_repository<'a>(credentials: &'a [Credential], url: &str) -> Result<(&'a Credential, Registration), Error> {
    let covering = credentials.iter().filter_map(|credential| {
        let allowed = credential.url.as_ref()?;
        Some((allowed.segments.len(), credential, allowed.resolve(url)?))
    });
    let Some((_, credential, url)) = covering.max_by_key(|(length, ..)| *length) else {
        return refuse(phrase!(
            "Opsdeck has no token for {url}. An admin can add a Secret with the keys url and token to the chart \
             value gitops.secrets."
        ));
    };
    let registration = Registration {
        name: None,
        url,
        branch: String::new(),
        paths: Vec::new(),
        secret: credential.name.clone(),
        forge: None,
        scope: Scope::Cluster,
        reads_only_paths: false,
        is_for_code: false,
    };
    Ok((credential, registration))
}

impl Credential {
    pub fn new(name: &str, secret: &Secret) -> Self {
        let entry = |key: &str| Some(str::from_utf8(&secret.data.as_ref()?.get(key)?.0).ok()?.trim());
        let is_token = |token: &str| !token.is_empty() && token.bytes().all(|byte| byte.is_ascii_graphic());
        // The keys of an App have the same names in Argo CD and Flux.
        let login = match (entry("githubAppID"), entry("token")) {
            (Some(id), _) => (entry("githubAppPrivateKey").and_then(|key| App::new(id, key)))
                .map(Login::App)
                .ok_or("the key githubAppPrivateKey, with the PEM file of the App"),
            (None, Some(token)) if is_token(token) => Ok(Login::Token(token.into())),
            _ => Err("the key token, with an access token on one line"),
        };
        let namespaces = entry("ownerNamespaces").unwrap_or(DEFAULT_OWNER_NAMESPACES).split(',');
        Self {
            name: name.to_owned(),
            url: entry("url").and_then(RepositoryUrl::parse),
            owner_namespaces: namespaces.map(|name| name.trim().to_owned()).collect(),
            login,
        }
    }

    /// Returns the login if the Secret itself allows the repository. Otherwise, whoever can write
    /// a SourceRepository could send any Secret to a server of their own.
    pub fn login(&self, url: &RepositoryUrl) -> Result<Login, Error> {
        let name = &self.name;
        if !self.url.as_ref().is_some_and(|allowed| allowed.covers(url)) {
            return refuse(phrase!(
                "The Secret {name} does not allow the repository {url}. Set its key url to that address, or to the \
                 address of the owner or server."
            ));
        }
        (self.login.clone()).or_else(|key| refuse(phrase!("The Secret {name} needs {key:tr}.")))
    }

    /// Limits an access to what the owner of a checkout may use. A tenant's own Application or
    /// Kustomization can name any repository and path.
    pub fn grant(&self, mut registration: Registration, checkout: &Checkout) -> Result<Registration, Error> {
        let is_trusted = |namespace: &str| self.owner_namespaces.iter().any(|it| it == namespace || it == "*");
        let mut authors = [&checkout.owner, &checkout.named_by].into_iter();
        match (authors.find(|it| !is_trusted(&it.namespace)), registration.scope) {
            (Some(author), Scope::Cluster) => refuse(phrase!(
                "Opsdeck does not use its token for {author}, because a tenant could have written that. An admin can \
                 add its namespace to the key ownerNamespaces of the token's Secret, or create a SourceRepository \
                 for the namespace of the incident."
            )),
            // An AppProject prevents the sync from a repository, but not its URL in the spec.
            (None, _) if registration.name.is_none() && checkout.history.is_empty() => refuse(phrase!(
                "{} has no sync from {} in its history, so Opsdeck does not use its token there.",
                checkout.owner,
                checkout.url
            )),
            (untrusted, _) => {
                registration.reads_only_paths = untrusted.is_some();
                Ok(registration)
            }
        }
    }
}

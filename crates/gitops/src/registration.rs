//! Finds the repository that an admin has registered for an object.

use crate::{Error, edit::Scope, forge::Kind, refuse, url::RepositoryUrl};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_resources::{SourceRepository, Typed as _};
use std::path::Path;

/// Names the software of a self-hosted server, which saves the probing.
const FORGE_ANNOTATION: &str = "opsdeck.io/forge";
/// With the value `code`, a SourceRepository in Opsdeck's namespace is not that of the manifests.
const CONTENT_ANNOTATION: &str = "opsdeck.io/content";
/// Stands for any kind, name or namespace in `spec.resource`.
const ANY: &str = "*";

/// The access to one repository.
#[derive(Clone, Debug)]
pub struct Registration {
    /// Name of the SourceRepository. None if a Secret alone gives the access.
    pub name: Option<String>,
    pub url: RepositoryUrl,
    /// Empty for any branch.
    pub branch: String,
    /// Directories and files, without slashes at their ends. Empty for the whole repository.
    pub paths: Vec<String>,
    /// Name of the Secret with the token.
    pub secret: String,
    pub forge: Option<Kind>,
    pub scope: Scope,
    /// The paths limit reads, too, because a tenant has chosen the files.
    pub reads_only_paths: bool,
    /// The access comes from `--source-code`.
    pub is_for_code: bool,
}

/// Returns whether a SourceRepository names source code, and has no say about manifests.
pub fn is_for_code(repository: &SourceRepository, own_namespace: &str) -> bool {
    repository.namespace() != own_namespace || repository.annotation(CONTENT_ANNOTATION) == Some("code")
}

/// Returns the most specific registrations for `target`. Only those in Opsdeck's own namespace
/// count, because only admins can write there.
pub fn matching<'a>(
    repositories: impl Iterator<Item = &'a SourceRepository>,
    own_namespace: &str,
    target: &ResourceRef,
) -> Result<Vec<Registration>, Error> {
    let registered = repositories.filter(|repository| !is_for_code(repository, own_namespace));
    let mut matching: Vec<_> = registered
        .filter_map(|repository| Some((specificity(repository, target)?, repository)))
        .collect();
    let best = matching.iter().map(|(specificity, _)| *specificity).max();
    matching.retain(|(specificity, _)| Some(*specificity) == best);
    matching
        .into_iter()
        .map(|(_, repository)| Registration::new(repository))
        .collect()
}

/// Returns the registration for an object whose sources are not known.
pub fn select<'a>(
    repositories: impl Iterator<Item = &'a SourceRepository>,
    own_namespace: &str,
    target: &ResourceRef,
) -> Result<Registration, Error> {
    at_most_one(matching(repositories, own_namespace, target)?, target)?.ok_or_else(|| {
        Error::Refused(phrase!(
            "No repository is registered for {target}. An admin can create a SourceRepository in the namespace \
             {own_namespace}. Under Argo CD and Flux, a token in the chart value gitops.secrets is enough."
        ))
    })
}

/// Returns the registration of the repository that an owner names.
pub fn with_url(mut registrations: Vec<Registration>, url: &str, target: &ResourceRef) -> Result<Registration, Error> {
    registrations.retain(|registration| registration.url.has_path_of(url));
    at_most_one(registrations, target)?.ok_or_else(|| {
        Error::Refused(phrase!(
            "{target} comes from {url}, but its SourceRepository allows another repository."
        ))
    })
}

fn at_most_one(mut registrations: Vec<Registration>, target: &ResourceRef) -> Result<Option<Registration>, Error> {
    if registrations.len() <= 1 {
        return Ok(registrations.pop());
    }
    let names: Vec<_> = registrations.into_iter().filter_map(|it| it.name).collect();
    refuse(phrase!(
        "Several SourceRepositories match {target}: {}. Make spec.resource of one more specific.",
        names.join(", ")
    ))
}

/// Returns which of name, namespace and kind the repository names, or None if one of them differs.
pub(crate) fn specificity(repository: &SourceRepository, target: &ResourceRef) -> Option<[bool; 3]> {
    let own = &repository.spec.resource;
    let parts = [
        (&own.name, &target.name),
        (&own.namespace, &target.namespace),
        (&own.kind, &target.kind),
    ];
    let is_match = parts.iter().all(|(own, wanted)| own == wanted || *own == ANY);
    is_match.then(|| parts.map(|(own, _)| own != ANY))
}

/// Removes the slashes at the ends of paths. Returns none if one is the whole repository.
pub(crate) fn normalized_paths(paths: &[String]) -> Vec<String> {
    let paths = paths.iter().map(|path| path.trim_start_matches("./").trim_matches('/'));
    if paths.clone().any(|path| path.is_empty() || path == ".") {
        return Vec::new();
    }
    paths.map(str::to_owned).collect()
}

// === impl Registration ===

impl Registration {
    pub fn new(repository: &SourceRepository) -> Result<Self, Error> {
        let (name, spec) = (repository.name(), &repository.spec);
        let invalid = |problem: Phrase| Error::Refused(phrase!("The SourceRepository {name} {problem}."));
        // The message leaves out the URL, which can contain a password.
        let url = RepositoryUrl::parse(&spec.url)
            .filter(|url| url.segments.len() >= 2)
            .ok_or_else(|| {
                invalid(phrase!(
                    "needs a spec.url such as https://github.com/acme/deploy, without credentials. SSH is not supported"
                ))
            })?;
        if spec.secret_ref.is_empty() {
            return Err(invalid(phrase!(
                "has no token. Set spec.secretRef to a Secret with the keys token and url"
            )));
        }
        let forge = repository.annotation(FORGE_ANNOTATION);
        let unknown_forge = || {
            invalid(phrase!(
                "has an invalid annotation {FORGE_ANNOTATION}. Use github, gitlab or gitea"
            ))
        };
        Ok(Self {
            name: Some(name.to_owned()),
            url,
            branch: Some(spec.branch.as_str())
                .filter(|branch| !branch.is_empty())
                .unwrap_or("main")
                .to_owned(),
            paths: normalized_paths(&spec.paths),
            reads_only_paths: false,
            is_for_code: false,
            secret: spec.secret_ref.clone(),
            forge: forge
                .map(|name| Kind::from_name(name).ok_or_else(unknown_forge))
                .transpose()?,
            scope: match (spec.resource.namespace.as_str(), spec.resource.name.as_str()) {
                (ANY, _) => Scope::Cluster,
                (_, ANY) => Scope::Shared,
                _ => Scope::Workload,
            },
        })
    }

    /// Returns whether a file is within the paths.
    pub fn allows(&self, file: &str) -> bool {
        self.paths.is_empty() || self.paths.iter().any(|path| Path::new(file).starts_with(path))
    }

    /// Names the place of a setting for a message.
    pub(crate) fn setting(&self, field: &str) -> Phrase {
        match &self.name {
            Some(name) => phrase!("spec.{field} of the SourceRepository {name}"),
            None if self.is_for_code && field == "branch" => phrase!("spec.branch of the SourceRepository"),
            None if self.is_for_code => phrase!("the {field} in the chart value gitops.sourceCode"),
            None => phrase!("the {field} in the Application or GitRepository"),
        }
    }
}

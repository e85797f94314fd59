//! Renews the ID token of a kubeconfig with the auth provider `oidc`.
//!
//! kube can renew it, too, but ignores the issuer's CA and the proxy, and does not store a new
//! refresh token. With an issuer that accepts each refresh token once, that signs kubectl out.

use super::{kubeconfig::UserEntry, transport};
use crate::files::{self, Access};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use http::{
    Request, StatusCode, Uri,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use http_body_util::{BodyExt as _, Limited};
use kube::{Config, client::Body, config::Kubeconfig};
use opsdeck_outgoing::proxy;
use rustls::pki_types::{CertificateDer, pem::PemObject as _};
use serde::{Deserialize, de::DeserializeOwned};
use std::{collections::HashMap, fs};
use tokio::sync::Mutex;
use tower::{BoxError, ServiceExt as _};

const ID_TOKEN: &str = "id-token";
const REFRESH_TOKEN: &str = "refresh-token";
const MAX_RESPONSE_BYTES: usize = 1024 * 1024;

/// The clients of a process renew one after the other, so that no refresh token is used twice.
static RENEWAL: Mutex<()> = Mutex::const_new(());

/// The `config` of the auth provider.
type Settings = HashMap<String, String>;

pub(super) struct Oidc {
    settings: Settings,
    user: Option<UserEntry>,
    /// The settings as they were last seen in the file. None before the first token.
    stored: Option<Settings>,
}

#[derive(Deserialize)]
struct IssuerMetadata {
    token_endpoint: String,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    refresh_token: Option<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("the issuer responds with {0}")]
struct Refusal(StatusCode);

impl Refusal {
    fn may_concern_client(&self) -> bool {
        matches!(self.0, StatusCode::BAD_REQUEST | StatusCode::UNAUTHORIZED)
    }
}

impl Oidc {
    pub(super) fn new(settings: Settings, user: Option<UserEntry>) -> Self {
        Self {
            settings,
            user,
            stored: None,
        }
    }

    /// Returns an ID token that has not been tried: that of the kubeconfig, or else a new one.
    pub(super) async fn next_token(&mut self) -> Result<String, BoxError> {
        let _renewal = RENEWAL.lock().await;
        let in_file = match self.stored {
            None => Some(self.settings.clone()),
            // kubectl or another client may have renewed the token.
            Some(_) => self.user.as_ref().and_then(|user| read_settings(user).ok()),
        };
        if let Some(settings) = in_file.filter(|settings| Some(settings) != self.stored.as_ref()) {
            self.settings.clone_from(&settings);
            self.stored = Some(settings);
            if let Some(token) = self.setting(ID_TOKEN) {
                return Ok(token.to_owned());
            }
        }
        let tokens = self.refresh().await?;
        let rotated = tokens.refresh_token;
        if let Some(token) = rotated.filter(|token| !token.is_empty() && Some(&**token) != self.setting(REFRESH_TOKEN))
        {
            self.settings.insert(REFRESH_TOKEN.into(), token);
            self.settings.insert(ID_TOKEN.into(), tokens.id_token.clone());
            self.store();
        }
        Ok(tokens.id_token)
    }

    fn setting(&self, name: &str) -> Option<&str> {
        self.settings
            .get(name)
            .map(String::as_str)
            .filter(|value| !value.is_empty())
    }

    fn store(&mut self) {
        let Some(user) = &self.user else { return };
        match write_settings(user, &self.settings) {
            Ok(()) => self.stored = Some(self.settings.clone()),
            Err(error) => tracing::warn!(%error, "cannot store the new OIDC tokens in the kubeconfig"),
        }
    }

    /// See <https://www.rfc-editor.org/rfc/rfc6749#section-6>.
    async fn refresh(&self) -> Result<Tokens, BoxError> {
        let required = |name| self.setting(name).ok_or_else(|| format!("it has no {name}"));
        let refresh_token = required(REFRESH_TOKEN)?;
        let client_id = required("client-id")?;
        let issuer = required("idp-issuer-url")?.trim_end_matches('/');
        let request = Request::get(format!("{issuer}/.well-known/openid-configuration")).body(Body::empty())?;
        let metadata: IssuerMetadata = self.send(request).await?;

        let grant = [("grant_type", "refresh_token"), ("refresh_token", refresh_token)];
        let post = || Request::post(&metadata.token_endpoint).header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        let secret = self.setting("client-secret");
        // Issuers take the client's secret either in the header or in the form.
        if let Some(secret) = secret {
            let escape = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
            let basic = BASE64_STANDARD.encode(format!("{}:{}", escape(client_id), escape(secret)));
            let request = post()
                .header(AUTHORIZATION, format!("Basic {basic}"))
                .body(form(grant))?;
            match self.send(request).await {
                Err(error) if error.downcast_ref().is_some_and(Refusal::may_concern_client) => {}
                // After other errors, the issuer may have used the refresh token.
                result => return result,
            }
        }
        let client = [
            Some(("client_id", client_id)),
            secret.map(|secret| ("client_secret", secret)),
        ];
        let request = post().body(form(grant.into_iter().chain(client.into_iter().flatten())))?;
        self.send(request).await
    }

    async fn send<T: DeserializeOwned>(&self, request: Request<Body>) -> Result<T, BoxError> {
        let client = transport::http_client(&self.issuer_config(request.uri())?, transport::Timeouts::SHORT)?;
        let response = client.oneshot(request).await?;
        if !response.status().is_success() {
            return Err(Refusal(response.status()).into());
        }
        let body = Limited::new(response.into_body(), MAX_RESPONSE_BYTES).collect().await?;
        Ok(serde_json::from_slice(&body.to_bytes())?)
    }

    fn issuer_config(&self, url: &Uri) -> Result<Config, BoxError> {
        let mut config = Config::new(url.clone());
        config.proxy_url = proxy::from_environment(url)?;
        let (data, file) = ("idp-certificate-authority-data", "idp-certificate-authority");
        if let Some(pem) = transport::read_pem(self.setting(data), self.setting(file))? {
            let certificates = CertificateDer::pem_slice_iter(&pem).map(|found| found.map(|der| der.to_vec()));
            config.root_cert = Some(certificates.collect::<Result<_, _>>()?);
        }
        Ok(config)
    }
}

fn form<'a>(fields: impl IntoIterator<Item = (&'a str, &'a str)>) -> Body {
    let text = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(fields)
        .finish();
    text.into_bytes().into()
}

fn read_settings(user: &UserEntry) -> Result<Settings, BoxError> {
    Ok(settings_of(&mut Kubeconfig::read_from(&user.file)?, user)?.clone())
}

/// Writes under a lock file, as kubectl does.
fn write_settings(user: &UserEntry, settings: &Settings) -> Result<(), BoxError> {
    let lock = user.file.with_added_extension("lock");
    fs::File::create_new(&lock)?;
    let written = write_locked(user, settings);
    fs::remove_file(lock)?;
    written
}

fn write_locked(user: &UserEntry, settings: &Settings) -> Result<(), BoxError> {
    // `read_from` would make the relative paths absolute.
    let mut kubeconfig = Kubeconfig::from_yaml(&fs::read_to_string(&user.file)?)?;
    settings_of(&mut kubeconfig, user)?.clone_from(settings);
    let yaml = serde_saphyr::to_string(&kubeconfig)?;
    Ok(files::replace(&user.file, yaml.as_bytes(), Access::Unchanged)?)
}

fn settings_of<'a>(kubeconfig: &'a mut Kubeconfig, user: &UserEntry) -> Result<&'a mut Settings, BoxError> {
    let entry = kubeconfig.auth_infos.iter_mut().find(|entry| entry.name == user.name);
    let provider = entry.and_then(|entry| entry.auth_info.as_mut()?.auth_provider.as_mut());
    Ok(&mut provider.ok_or("the user has been removed")?.config)
}

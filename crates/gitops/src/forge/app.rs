//! Signs in as a GitHub App:
//! <https://docs.github.com/en/apps/creating-github-apps/authenticating-with-a-github-app>.

use super::{
    Kind,
    api::{Access, Api, Failure, INSTALLATION},
};
use crate::{Error, registration::Registration};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use jiff::Timestamp;
use opsdeck_api::phrase;
use opsdeck_outgoing::Client;
use ring::{
    rand::SystemRandom,
    signature::{RSA_PKCS1_SHA256, RsaKeyPair},
};
use rustls::pki_types::{PrivateKeyDer, pem::PemObject as _};
use secrecy::SecretString;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

/// GitHub refuses a start in the future, and an end in more than ten minutes.
const CLOCK_TOLERANCE_SECONDS: i64 = 60;
const LIFETIME_SECONDS: i64 = 300;
/// A token is valid for an hour, but does not get permissions that the App is granted later.
const REUSE_TIME: Duration = Duration::from_secs(600);

/// By App, key, repository and access. The Secret of an App is read anew for each use.
static TOKENS: Mutex<BTreeMap<String, (Instant, SecretString)>> = Mutex::new(BTreeMap::new());

#[derive(Clone, Debug)]
pub struct App {
    /// The ID of the App as a number, or its client ID.
    issuer: Value,
    key: Arc<RsaKeyPair>,
}

impl App {
    pub(crate) fn new(id: &str, pem: &str) -> Option<Self> {
        let key = match PrivateKeyDer::from_pem_slice(pem.as_bytes()).ok()? {
            PrivateKeyDer::Pkcs1(key) => RsaKeyPair::from_der(key.secret_pkcs1_der()),
            key => RsaKeyPair::from_pkcs8(key.secret_der()),
        };
        Some(Self {
            issuer: id.parse::<u64>().map_or_else(|_| id.into(), Value::from),
            key: Arc::new(key.ok()?),
        })
    }

    /// Returns a token for this one repository.
    pub(super) async fn token(
        &self,
        client: Client,
        registration: &Registration,
        access: Access,
    ) -> Result<SecretString, Error> {
        let key = format!(
            "{} {:?} {} {access:?}",
            self.issuer,
            self.key.public().as_ref(),
            registration.url
        );
        let tokens = || TOKENS.lock().unwrap_or_else(PoisonError::into_inner);
        tokens().retain(|_, (created, _)| created.elapsed() < REUSE_TIME);
        if let Some((_, token)) = tokens().get(&key) {
            return Ok(token.clone());
        }
        let token = self.create_token(client, registration, access).await?;
        tokens().insert(key, (Instant::now(), token.clone()));
        Ok(token)
    }

    async fn create_token(
        &self,
        client: Client,
        registration: &Registration,
        access: Access,
    ) -> Result<SecretString, Error> {
        let Registration { url, secret, .. } = registration;
        let unusable = || Error::Refused(phrase!("The key in the Secret {secret} cannot sign."));
        let api = Api::new(client, Kind::GitHub, registration, self.jwt().ok_or_else(unusable)?);
        let explain = |failure: Failure| match failure.status.map(|status| status.as_u16()) {
            Some(401) => Error::Refused(phrase!(
                "{} does not accept the GitHub App. Check githubAppID and githubAppPrivateKey in the Secret {secret}, \
                 and the clock of the node.",
                url.origin
            )),
            Some(404 | 422) if access == Access::Issues => {
                Error::Refused(phrase!("Install the GitHub App on {url}, with write access to Issues."))
            }
            Some(404 | 422) => Error::Refused(phrase!(
                "Install the GitHub App on {url}, with write access to Contents and Pull requests."
            )),
            _ => failure.into(),
        };
        let installation = api.get(INSTALLATION).await.map_err(explain)?;
        let id = installation["id"].as_u64().ok_or_else(|| api.unexpected_response())?;
        let permissions = match access {
            // GitHub refuses a token with a permission that the installation lacks.
            Access::Read if !installation["permissions"]["pull_requests"].is_string() => json!({"contents": "read"}),
            Access::Read => json!({"contents": "read", "pull_requests": "read"}),
            Access::PullRequests => json!({"contents": "write", "pull_requests": "write"}),
            Access::Issues => json!({"issues": "write"}),
        };
        let request = json!({"repositories": [url.segments.last()], "permissions": permissions});
        let api = api.at_github_root();
        let created = api
            .post(&format!("/app/installations/{id}/access_tokens"), request)
            .await;
        Ok(api.string(&created.map_err(explain)?, "/token")?.into())
    }

    fn jwt(&self) -> Option<SecretString> {
        let now = Timestamp::now().as_second();
        let claims = json!({"iss": self.issuer, "iat": now - CLOCK_TOLERANCE_SECONDS, "exp": now + LIFETIME_SECONDS});
        let parts = [json!({"alg": "RS256", "typ": "JWT"}), claims];
        let message = parts
            .map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string()))
            .join(".");
        let mut signature = vec![0; self.key.public().modulus_len()];
        (self.key.sign(
            &RSA_PKCS1_SHA256,
            &SystemRandom::new(),
            message.as_bytes(),
            &mut signature,
        ))
        .ok()?;
        Some(format!("{message}.{}", BASE64_URL_SAFE_NO_PAD.encode(signature)).into())
    }
}

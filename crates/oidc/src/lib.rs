//! The client of an OpenID provider: discovery, the code flow with PKCE, and the verification of
//! tokens. It keeps only the provider's metadata and keys, so any replica can finish a sign-in.

#![forbid(unsafe_code)]

use jiff::Timestamp;
use secrecy::SecretString;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug)]
pub struct Settings {
    pub issuer: String,
    pub client_id: String,
    /// None for a public client.
    pub client_secret: Option<SecretString>,
    pub redirect_url: String,
    /// Requested in addition to `openid`.
    pub scopes: Vec<String>,
    /// Names or dotted paths of the claims that hold groups.
    pub groups_claims: Vec<String>,
    /// Accepted in bearer tokens, in addition to the client id.
    pub audiences: Vec<String>,
}

#[derive(Debug)]
pub struct Provider {}

/// The secrets of one sign-in, which the browser keeps until it returns from the provider.
#[derive(Clone, Deserialize, Serialize, Debug)]
pub struct PendingSignIn {
    pub state: String,
    pub nonce: String,
    pub verifier: String,
}

/// Tells the provider whether it may ask the person for anything.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Prompt {
    IfNeeded,
    /// The provider returns an error instead of showing a page.
    Never,
    /// The person chooses an account or signs in again.
    Always,
}

/// The claims of a verified token.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Identity {
    pub issuer: String,
    pub subject: String,
    /// For display only. Never empty.
    pub name: String,
    pub groups: Vec<String>,
    /// The provider has left out the groups, because there are too many.
    pub has_too_many_groups: bool,
    pub expires_at: Timestamp,
}

/// The messages name the cause and the fix, and never contain a token.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// The provider cannot be reached, or its response is unusable.
    #[error("{0}")]
    Unavailable(String),
    /// The token or the code is not valid.
    #[error("{0}")]
    Refused(String),
}

impl Provider {
    /// Checks the settings. Sends no request, so it works while the provider is down.
    pub fn new(_settings: Settings, _client: opsdeck_outgoing::Client) -> Result<Self, String> {
        todo!()
    }

    pub fn settings(&self) -> &Settings {
        todo!()
    }

    /// Returns the URL to send the browser to. Fails if the provider does not respond at present,
    /// so that the person stays on a page that offers API keys.
    pub async fn start_sign_in(&self, _prompt: Prompt, _now: Timestamp) -> Result<(String, PendingSignIn), Error> {
        todo!()
    }

    /// Exchanges the code and verifies the ID token. The caller has compared the state.
    pub async fn finish_sign_in(
        &self,
        _code: &str,
        _pending: PendingSignIn,
        _now: Timestamp,
    ) -> Result<Identity, Error> {
        todo!()
    }

    /// Verifies a bearer token: signature, algorithm, issuer, audience and time.
    pub async fn verify(&self, _token: &str, _now: Timestamp) -> Result<Identity, Error> {
        todo!()
    }

    /// Loads metadata and keys if they are missing or old.
    pub async fn refresh(&self, _now: Timestamp) -> Result<(), Error> {
        todo!()
    }

    /// Returns the reason why the last request to the provider failed.
    pub fn last_error(&self) -> Option<String> {
        todo!()
    }
}

//! The client of an OpenID provider: discovery, the code flow with PKCE, and the verification of
//! tokens. It keeps only the provider's metadata and keys, so any replica can finish a sign-in.

#![forbid(unsafe_code)]

mod cache;
mod claims;
mod code_flow;
mod discovery;
mod settings;
mod text;
mod token;
mod transport;

use self::{
    cache::Cache,
    claims::{Claims, Expected},
    token::{Token, Unverified},
    transport::Transport,
};
use jiff::{SignedDuration, Timestamp};
use openidconnect::RedirectUrl;
use std::sync::Arc;
use tokio::sync::watch;

pub use self::{
    code_flow::{PendingSignIn, Prompt},
    settings::Settings,
};

#[derive(Debug)]
pub struct Provider {
    settings: Settings,
    redirect_url: RedirectUrl,
    transport: Transport,
    cache: Arc<Cache>,
    /// The reason why the last sign-in has failed, such as a wrong client secret.
    sign_in_error: watch::Sender<Option<String>>,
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
    pub fn new(settings: Settings, client: opsdeck_outgoing::Client) -> Result<Self, String> {
        let (issuer, redirect_url) = settings.check()?;
        let transport = Transport(client);
        Ok(Self {
            cache: Cache::new(issuer, transport.clone()),
            settings,
            redirect_url,
            transport,
            sign_in_error: watch::Sender::default(),
        })
    }

    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Verifies a bearer token: signature, algorithm, issuer, audience and time.
    pub async fn verify(&self, token: &str, now: Timestamp) -> Result<Identity, Error> {
        let expected = Expected::bearer_token(&self.settings);
        let claims = self.verified_claims(token, &expected, cache::MIN_INTERVAL, now).await?;
        claims.identity(&self.settings.groups_claims, None)
    }

    /// Refuses a bearer token that is invalid whatever its signature is. Much cheaper than
    /// [`Self::verify`], which a token that passes still needs.
    pub fn check_claims(&self, token: &str, now: Timestamp) -> Result<(), Error> {
        let expected = Expected::bearer_token(&self.settings);
        Token::parse(token)?.unverified_claims().check(&expected, now)
    }

    /// Returns the origin to which a sign-in sends the browser, once the metadata is loaded.
    pub fn sign_in_origin(&self, now: Timestamp) -> Option<String> {
        let metadata = self.cache.get(now)?;
        Some(metadata.authorization_endpoint().url().origin().ascii_serialization())
    }

    /// Loads metadata and keys if they are missing or old, or if the last attempt has failed.
    pub async fn refresh(&self, now: Timestamp) -> Result<(), Error> {
        if !self.cache.is_fresh(now) {
            self.cache.reload(cache::MIN_INTERVAL, now).await?;
        }
        Ok(())
    }

    /// Returns the reason why the last attempt to load metadata and keys, or to finish a sign-in,
    /// has failed. Only problems of the provider and of the settings count.
    pub fn last_error(&self) -> Option<String> {
        let load_error = self.cache.last_error().map(|error| error.to_string());
        load_error.or_else(|| self.sign_in_error.borrow().clone())
    }

    /// Checks the claims before the signature, so that a token that is invalid anyway causes no
    /// request, and is refused even while the provider is down.
    async fn verified_claims(
        &self,
        text: &str,
        expected: &Expected<'_>,
        reload_interval: SignedDuration,
        now: Timestamp,
    ) -> Result<Claims, Error> {
        let token = Token::parse(text)?;
        token.unverified_claims().check(expected, now)?;
        let issuer = self.cache.issuer();
        let keys = self.cache.get(now).map(|known| known.jwks().clone());
        let mut result = token.verify(issuer, keys.unwrap_or_default(), now);
        if let Err(Unverified::UnknownKey) = result {
            let metadata = self.cache.reload(reload_interval, now).await?;
            result = token.verify(issuer, metadata.jwks().clone(), now);
        }
        result.map_err(|cause| Error::Refused(cause.to_string()))
    }
}

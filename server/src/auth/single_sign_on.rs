//! Single sign-on: turns the identities that an OpenID provider confirms into callers and sessions.

use super::{
    caller::{AuthMethod, Caller},
    cipher::{Cipher, CookieSecret},
    error::{AuthError, MissingRole},
    groups::GroupFile,
    keys::KeySet,
    person_session::PersonSession,
    session::CookiePolicy,
    terminal::Terminal,
    token_cache::TokenCache,
};
use crate::http::rate_limits::RateLimited;
use cookie::Cookie;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Role,
    access::{Person, ProviderSettings},
};
use opsdeck_domain::access::principal::{Principal, person_id};
use opsdeck_oidc::{Identity, Provider};
use std::{sync::Arc, time::Duration};
use tokio::time::sleep;

/// The provider's client sends a request only if its metadata or keys are missing or old.
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);

const NO_SHARED_SECRET: &str = "Single sign-on works with only one replica, and a restart ends its sessions. Add 32 \
    random bytes as the entry session-secret to the Secret with the API keys, or set --session-secret-file.";

#[derive(Debug)]
pub struct SingleSignOn {
    pub provider: Provider,
    pub groups: GroupFile,
    pub options: Options,
    /// Encrypts cookies if no other secret is known.
    process_secret: CookieSecret,
    tokens: TokenCache,
}

#[derive(Debug)]
pub struct Options {
    /// Shown on the sign-in page.
    pub name: String,
    pub session_lifetime: SignedDuration,
    /// Named to people without a role.
    pub contact: Option<String>,
    /// Encrypts cookies, unless the API keys come with a secret.
    pub secret: Option<CookieSecret>,
    /// The server uses a cluster, so other replicas may have to read its cookies.
    pub may_have_replicas: bool,
    /// Empty if MCP clients request the scopes of the sign-in.
    pub mcp_scopes: Vec<String>,
}

impl SingleSignOn {
    pub fn new(provider: Provider, groups: GroupFile, options: Options) -> Self {
        Self {
            provider,
            groups,
            options,
            process_secret: CookieSecret::random(),
            tokens: TokenCache::default(),
        }
    }

    /// Keeps the mapping of groups and the provider's keys up to date. Never returns.
    pub async fn follow(self: Arc<Self>) {
        tokio::join!(self.groups.follow(), self.refresh_provider());
    }

    async fn refresh_provider(&self) {
        loop {
            // The provider's client logs an outage and its end.
            let _ = self.provider.refresh(Timestamp::now()).await;
            sleep(REFRESH_INTERVAL).await;
        }
    }

    pub fn log_start(&self, keys: &KeySet) {
        let settings = self.provider.settings();
        tracing::info!(
            issuer = settings.issuer,
            redirect_url = settings.redirect_url,
            "single sign-on is enabled"
        );
        if self.shared_secret(keys).is_none() {
            tracing::warn!(
                "no --session-secret-file and no long client secret: sign-ins of people only work in this process"
            );
        }
    }

    /// Describes the errors of the settings that did not prevent the start.
    pub(super) fn problems(&self, keys: &KeySet) -> impl Iterator<Item = String> {
        let lacks_secret = self.options.may_have_replicas && self.shared_secret(keys).is_none();
        let secret = lacks_secret.then(|| NO_SHARED_SECRET.to_owned());
        self.groups.problem().into_iter().chain(secret)
    }

    /// Returns the secret of the cookies, or None if they are only valid in this process.
    pub(super) fn shared_secret<'a>(&'a self, keys: &'a KeySet) -> Option<&'a CookieSecret> {
        keys.shared_secret.as_ref().or(self.options.secret.as_ref())
    }

    /// Returns the cipher of the cookies. Another issuer or client ends all sessions.
    pub fn cipher(&self, keys: &KeySet) -> Cipher {
        let settings = self.provider.settings();
        let secret = self.shared_secret(keys).unwrap_or(&self.process_secret);
        secret.cipher(&format!("{} {}", settings.issuer, settings.client_id))
    }

    /// Gives a person the roles that their groups have at present.
    pub(super) fn caller(&self, identity: Identity, via: AuthMethod) -> Result<Caller, AuthError> {
        let grants = self.groups.mapping().grants(&identity.groups);
        let Some(role) = grants.highest_role() else {
            return Err(AuthError::NoRole(Box::new(MissingRole {
                name: identity.name,
                groups: identity.groups,
                has_too_many_groups: identity.has_too_many_groups,
                contact: self.options.contact.clone(),
            })));
        };
        let person = Person {
            issuer: identity.issuer,
            subject: identity.subject,
        };
        Ok(Caller {
            id: person_id(&person),
            principal: Principal::person(identity.name, person),
            role: Ok(role),
            grants,
            groups: identity.groups,
            is_agent: role == Role::Agent,
            via,
            expires_at: Some(identity.expires_at),
            session: None,
        })
    }

    /// Returns the caller and the cookie of a new browser session.
    pub fn open_session(
        &self,
        identity: Identity,
        policy: &CookiePolicy,
        keys: &KeySet,
        now: Timestamp,
    ) -> Result<(Caller, Cookie<'static>), AuthError> {
        let (caller, session) = self.new_session(identity, now)?;
        let cookie = session.into_cookie(policy, &self.cipher(keys));
        let too_long = || AuthError::InvalidToken("the name or a group is too long for a cookie".into());
        Ok((caller, cookie.ok_or_else(too_long)?))
    }

    /// Returns the caller of a new session, and the URL that brings it to `opsdeck login`.
    pub fn open_terminal_session(
        &self,
        identity: Identity,
        terminal: Terminal,
        server_url: &str,
        keys: &KeySet,
        now: Timestamp,
    ) -> Result<(Caller, String), AuthError> {
        let (caller, session) = self.new_session(identity, now)?;
        Ok((
            caller,
            terminal.return_url(session, server_url, &self.cipher(keys), now),
        ))
    }

    fn new_session(&self, mut identity: Identity, now: Timestamp) -> Result<(Caller, PersonSession), AuthError> {
        identity.expires_at = now + self.options.session_lifetime;
        let caller = self.caller(identity.clone(), AuthMethod::Session)?;
        identity.groups = self.groups.mapping().matching(&identity.groups);
        Ok((caller, PersonSession::new(identity)))
    }

    /// Authenticates a bearer token. `check_limit` is called before the signature of an unknown
    /// token is checked.
    pub(super) async fn authenticate_token(
        &self,
        token: &str,
        check_limit: impl FnOnce() -> Result<(), RateLimited>,
        now: Timestamp,
    ) -> Result<Caller, AuthError> {
        let identity = match self.tokens.get(token, now) {
            Some(identity) => identity,
            None => {
                // Clients with expired or foreign tokens must not lock out others at their address.
                self.provider.check_claims(token, now)?;
                if !self.tokens.remove(token) {
                    check_limit().map_err(AuthError::RateLimited)?;
                }
                let identity = self.provider.verify(token, now).await?;
                self.tokens.insert(token, identity.clone(), now);
                identity
            }
        };
        if identity.expires_at <= now {
            return Err(AuthError::InvalidToken("the token has expired: get a new one".into()));
        }
        self.caller(identity, AuthMethod::Token)
    }

    /// Returns the settings of the provider, without the client secret.
    pub fn describe(&self) -> ProviderSettings {
        let settings = self.provider.settings();
        ProviderSettings {
            name: self.options.name.clone(),
            issuer: settings.issuer.clone(),
            client_id: settings.client_id.clone(),
            scopes: settings.scopes.clone(),
            groups_claims: settings.groups_claims.clone(),
            redirect_url: settings.redirect_url.clone(),
            session_lifetime_seconds: self.options.session_lifetime.as_secs().unsigned_abs(),
            error: self.provider.last_error(),
        }
    }
}

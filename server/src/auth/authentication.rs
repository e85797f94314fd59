//! Authentication: resolves the credentials of a request to a caller. The API key comes first, then
//! a valid session cookie, then a bearer token.

pub use super::{
    caller::{AuthMethod, AuthResult, Caller},
    error::AuthError,
};
use super::{
    groups::GroupFile,
    keys::{Key, KeySet},
    person_session::PersonSession,
    session::CookiePolicy,
    sign_out,
    single_sign_on::SingleSignOn,
    terminal,
};
use crate::http::{
    client_ip::{self, ClientIp, TrustedProxies},
    cors::Cors,
    origin,
    rate_limits::{RateLimited, RateLimits},
};
use arc_swap::ArcSwap;
use axum::extract::{ConnectInfo, Request};
use cookie::Cookie;
use http::{HeaderMap, HeaderValue, Method, Uri, header};
use jiff::Timestamp;
use opsdeck_api::{Phrase, access::Team};
use opsdeck_domain::access::principal::person_id;
use opsdeck_store::catalog::Catalog;
use std::{
    net::{IpAddr, Ipv4Addr, SocketAddr},
    sync::Arc,
};

pub const API_KEY: &str = "x-api-key";

const ALERTS_PATH: &str = "/api/v1/alerts";

/// Header with the id of the caller for which the page was rendered. Somebody else may have signed
/// in since, in another tab.
pub const PAGE_CALLER: &str = "x-opsdeck-caller";

/// The settings and the state of access control.
#[derive(Debug)]
pub struct AccessControl {
    /// Replaced as a whole when the keys are reloaded.
    pub keys: Arc<ArcSwap<KeySet>>,
    pub single_sign_on: Option<Arc<SingleSignOn>>,
    /// The file of groups on a server without single sign-on, where it only names teams.
    pub team_file: Option<Arc<GroupFile>>,
    pub cookies: CookiePolicy,
    /// Contains the sign-outs of all replicas. [`App::new`](crate::state::App::new) sets it.
    pub catalog: Arc<Catalog>,
    /// Gives everybody the role `admin` until there are keys. Ignored with single sign-on.
    pub dev_mode: bool,
    /// Origin of `--public-url`.
    pub public_origin: Option<String>,
    pub tls: bool,
    pub limits: RateLimits,
    pub proxies: TrustedProxies,
    pub cors: Option<Arc<Cors>>,
}

impl AccessControl {
    /// Creates an access control with default settings.
    pub fn new(keys: KeySet) -> Self {
        Self {
            keys: Arc::new(ArcSwap::from_pointee(keys)),
            single_sign_on: None,
            team_file: None,
            cookies: CookiePolicy::new("", false),
            catalog: Arc::new(Catalog::new(0)),
            dev_mode: false,
            public_origin: None,
            tls: false,
            limits: RateLimits::default(),
            proxies: TrustedProxies::default(),
            cors: None,
        }
    }

    /// Authenticates a request and finds the address of its client.
    // Not an `async fn`: a future that borrows the whole request, with its body, is not `Send`.
    pub fn identify<'a>(&'a self, request: &'a Request) -> impl Future<Output = (AuthResult, ClientIp)> + Send + 'a {
        let (method, uri, headers) = (request.method(), request.uri(), request.headers());
        let client = self.client(request);
        async move {
            let now = Timestamp::now();
            let caller = match self.authenticate(method, uri, headers, now) {
                // A proxy's own token must not prevent the renewal of a session.
                Err(error @ (AuthError::SessionExpired { .. } | AuthError::NoRole(_))) => {
                    let caller = self.authenticate_token(method, uri, headers, client, now).await;
                    caller.or(Err(error))
                }
                Err(AuthError::Missing) => self.authenticate_token(method, uri, headers, client, now).await,
                caller => caller,
            };
            let caller = match sends_alerts(method, uri) {
                true => caller,
                false => caller.and_then(Caller::unless_alerts_only),
            };
            (AuthResult(caller.map(Arc::new)), client)
        }
    }

    pub fn client(&self, request: &Request) -> ClientIp {
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        let peer = peer.map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |ConnectInfo(peer)| peer.ip());
        ClientIp(self.proxies.client_ip(peer, request.headers()))
    }

    /// Authenticates an API key or a session cookie.
    fn authenticate(
        &self,
        method: &Method,
        uri: &Uri,
        headers: &HeaderMap,
        now: Timestamp,
    ) -> Result<Caller, AuthError> {
        let keys = self.keys.load();
        if keys.is_empty() && self.single_sign_on.is_none() {
            return match self.is_open(&keys) {
                false => Err(AuthError::NoKeysConfigured),
                true if self.is_cross_site_write(method, uri, headers) => Err(AuthError::CrossSite),
                true => Ok(Caller::dev()),
            };
        }
        if let Some(key) = headers
            .get(API_KEY)
            .map(HeaderValue::as_bytes)
            .filter(|key| !key.is_empty())
        {
            return find_key(&keys, key, now).map(|key| Caller::with_key(key, AuthMethod::Key));
        }
        // Only these routes take an API key as a bearer token: their clients may send nothing else.
        if let Some(token) =
            bearer_token(headers).filter(|_| sends_alerts(method, uri) || uri.path() == crate::mcp::PATH)
        {
            let may_be_jwt = self.single_sign_on.is_some() && token.split('.').count() == 3;
            match find_key(&keys, token.as_bytes(), now) {
                Ok(key) => return Ok(Caller::with_key(key, AuthMethod::Key)),
                Err(AuthError::Invalid) if may_be_jwt => {}
                Err(error) => return Err(error),
            }
        }
        let caller = self.session(headers, &keys, now)?;
        let page_caller = headers.get(PAGE_CALLER);
        if method.is_safe() {
            Ok(caller)
        } else if !self.is_same_origin(uri, headers) {
            Err(AuthError::CrossSite)
        } else if page_caller.is_some_and(|id| id != caller.id.as_str()) {
            Err(AuthError::CallerChanged)
        } else {
            Ok(caller)
        }
    }

    /// Returns the caller of the first valid session cookie.
    fn session(&self, headers: &HeaderMap, keys: &KeySet, now: Timestamp) -> Result<Caller, AuthError> {
        let mut error = AuthError::Missing;
        for cookie in cookies(headers).filter(|cookie| self.cookies.is_session(cookie)) {
            let key_session = || self.key_session(cookie, keys, now).map(Ok);
            match key_session().or_else(|| self.person_session(cookie, keys, now)) {
                Some(Ok(caller)) => return Ok(caller),
                Some(Err(cause)) => error = cause,
                None => {}
            }
        }
        Err(error)
    }

    fn key_session(&self, cookie: &str, keys: &KeySet, now: Timestamp) -> Option<Caller> {
        let session = self.cookies.read(cookie, keys, now)?;
        (!sign_out::has_ended(&self.catalog, session.id)).then(|| Caller {
            expires_at: Some(session.expires_at),
            session: Some(session.id),
            ..Caller::with_key(session.key, AuthMethod::Session)
        })
    }

    /// Returns None unless the cookie is the session of a person who has not signed out.
    fn person_session(&self, cookie: &str, keys: &KeySet, now: Timestamp) -> Option<Result<Caller, AuthError>> {
        let single_sign_on = self.single_sign_on.as_ref()?;
        let session = PersonSession::read(cookie, &self.cookies, &single_sign_on.cipher(keys))
            .filter(|session| !sign_out::has_ended(&self.catalog, session.id))?;
        if session.has_expired(now) {
            let person_id = person_id(&session.person);
            return Some(Err(AuthError::SessionExpired { person_id }));
        }
        let (session, identity) = (Some(session.id), session.into_identity());
        let caller = single_sign_on.caller(identity, AuthMethod::Session);
        Some(caller.map(|caller| Caller { session, ..caller }))
    }

    async fn authenticate_token(
        &self,
        method: &Method,
        uri: &Uri,
        headers: &HeaderMap,
        ClientIp(client): ClientIp,
        now: Timestamp,
    ) -> Result<Caller, AuthError> {
        // Without single sign-on, `Authorization` can only belong to a proxy.
        let single_sign_on = self.single_sign_on.as_ref().ok_or(AuthError::Missing)?;
        let token = bearer_token(headers).ok_or(AuthError::MissingToken)?;
        let cors = self.cors.as_ref().zip(headers.get(header::ORIGIN));
        if self.is_cross_site_write(method, uri, headers) && !cors.is_some_and(|(cors, origin)| cors.names(origin)) {
            return Err(AuthError::CrossSiteToken);
        }
        if terminal::is_token(token) {
            let session = terminal::session(token, &single_sign_on.cipher(&self.keys.load()))
                .filter(|session| !session.has_expired(now) && !sign_out::has_ended(&self.catalog, session.id))
                .ok_or_else(|| AuthError::InvalidToken("the session has ended: run opsdeck login".into()))?;
            let (session, identity) = (Some(session.id), session.into_identity());
            // An agent can read the token from its file, so it is no browser session.
            let caller = single_sign_on.caller(identity, AuthMethod::Token)?;
            return Ok(Caller { session, ..caller });
        }
        let check_limit = || self.limits.check_token(client);
        single_sign_on.authenticate_token(token, check_limit, now).await
    }

    /// Returns whether everybody is admin, which development mode allows until there is a key.
    /// Removing all keys later does not open the server again.
    fn is_open(&self, keys: &KeySet) -> bool {
        self.dev_mode && self.single_sign_on.is_none() && keys.was_always_empty()
    }

    /// Returns whether a caller still has access with the same roles. Requests check it after their
    /// body has arrived, and event streams check it repeatedly.
    pub fn is_still_valid(&self, caller: &Caller, now: Timestamp) -> bool {
        let keys = self.keys.load();
        let has_expired = caller.expires_at.is_some_and(|end| end <= now);
        let has_signed_out = |session| sign_out::has_ended(&self.catalog, session);
        if has_expired || caller.session.is_some_and(has_signed_out) {
            false
        } else if caller.via == AuthMethod::Reply {
            true
        } else if caller.via == AuthMethod::Dev {
            self.is_open(&keys)
        } else if caller.principal.person.is_some() {
            let mapping = self.single_sign_on.as_ref().map(|sign_on| sign_on.groups.mapping());
            mapping.is_some_and(|mapping| mapping.grants(&caller.groups) == caller.grants)
        } else {
            let key = keys.by_id(&caller.id, now);
            key.is_some_and(|key| key.role == caller.role && key.grants == caller.grants)
        }
    }

    /// Authenticates the key of the sign-in form.
    pub fn authenticate_key(&self, key: &str, now: Timestamp) -> Result<Caller, AuthError> {
        let keys = self.keys.load();
        if keys.is_empty() && self.single_sign_on.is_none() {
            return Err(AuthError::NoKeysConfigured);
        }
        Caller::with_key(find_key(&keys, key.as_bytes(), now)?, AuthMethod::Key).unless_alerts_only()
    }

    /// Returns the cookie of a new browser session.
    pub fn open_session(&self, key: &[u8], remember: bool, now: Timestamp) -> Result<Cookie<'static>, AuthError> {
        let keys = self.keys.load();
        let key = find_key(&keys, key, now)?;
        Ok(self.cookies.issue(key, remember, now))
    }

    /// Returns whether a request has credentials, valid or not.
    pub fn has_credentials(&self, headers: &HeaderMap) -> bool {
        headers.get(API_KEY).is_some_and(|key| !key.is_empty())
            || cookies(headers).any(|cookie| self.cookies.is_session(cookie))
            || self.single_sign_on.is_some() && bearer_token(headers).is_some()
    }

    /// Returns whether the session of a request is that of a person, and has expired.
    pub fn has_expired_session(&self, headers: &HeaderMap, now: Timestamp) -> bool {
        matches!(
            self.session(headers, &self.keys.load(), now),
            Err(AuthError::SessionExpired { .. })
        )
    }

    /// Counts a request against the limit of its caller, or of its host if there is no caller.
    pub fn check_rate_limit(&self, caller: Result<&Caller, AuthError>, client: IpAddr) -> Result<(), RateLimited> {
        let host = client_ip::rate_limit_host(client);
        match caller {
            // Development mode has no keys, so it applies the limit of a key to each host.
            Ok(caller) if caller.via == AuthMethod::Dev => self.limits.check_key(&format!("dev:{host}")),
            Ok(caller) => self.limits.check_key(&caller.id),
            // The open pages of a whole office can share an address.
            Err(AuthError::SessionExpired { person_id }) => self.limits.check_key(&format!("expired:{person_id}")),
            // The check of the token was counted already, and the outage is not the client's fault.
            Err(AuthError::ProviderUnavailable(_)) => Ok(()),
            Err(AuthError::RateLimited(limited)) => Err(limited),
            Err(_) => self.limits.check_host(client),
        }
    }

    /// Returns the errors in the settings of access as sentences, which never quote a key.
    pub fn problems(&self) -> Vec<Phrase> {
        let keys = self.keys.load();
        let single_sign_on = self.single_sign_on.iter().flat_map(|sign_on| sign_on.problems(&keys));
        let teams = self.team_file.iter().filter_map(|file| file.problem());
        keys.problems()
            .chain(single_sign_on.chain(teams).map(Phrase::from))
            .collect()
    }

    /// Returns the teams that the file of groups names.
    pub fn teams(&self) -> Vec<Team> {
        let of_sign_on = self.single_sign_on.as_ref().map(|sign_on| &sign_on.groups);
        let file = of_sign_on.or(self.team_file.as_deref());
        file.map(|file| file.mapping().teams()).unwrap_or_default()
    }

    /// Returns whether any sessions rest on a secret that only this process knows.
    pub fn restart_ends_sessions(&self) -> bool {
        let keys = self.keys.load();
        let of_people = (self.single_sign_on.as_ref()).is_some_and(|sign_on| sign_on.shared_secret(&keys).is_none());
        of_people || keys.iter().any(|key| key.has_process_sessions)
    }

    /// Returns whether an invalid list of API keys leaves no way to get access.
    pub fn is_locked_out(&self) -> bool {
        let keys = self.keys.load();
        keys.has_only_errors() && self.single_sign_on.is_none() && !self.is_open(&keys)
    }

    pub fn is_same_origin(&self, uri: &Uri, headers: &HeaderMap) -> bool {
        origin::is_same_origin(uri, headers, self.public_origin.as_deref(), self.tls)
    }

    /// Returns whether a browser sends a write for a page of another site.
    fn is_cross_site_write(&self, method: &Method, uri: &Uri, headers: &HeaderMap) -> bool {
        let from_browser = headers.contains_key("sec-fetch-site") || headers.contains_key(header::ORIGIN);
        from_browser && !method.is_safe() && !self.is_same_origin(uri, headers)
    }
}

/// Returns the `name=value` pairs of all cookies. HTTP/2 may send each in a header of its own, and
/// cookies of other applications on this host may not be UTF-8.
pub fn cookies(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    let lines = headers.get_all(header::COOKIE).into_iter();
    lines
        .flat_map(|line| line.as_bytes().split(|byte| *byte == b';'))
        .filter_map(|cookie| std::str::from_utf8(cookie.trim_ascii()).ok())
}

/// Returns whether a request is `POST /api/v1/alerts`.
pub fn sends_alerts(method: &Method, uri: &Uri) -> bool {
    method == Method::POST && uri.path() == ALERTS_PATH
}

/// Returns the token of the header `Authorization: Bearer`.
pub fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

fn find_key<'a>(keys: &'a KeySet, text: &[u8], now: Timestamp) -> Result<&'a Key, AuthError> {
    let text = std::str::from_utf8(text).map_err(|_| AuthError::Invalid)?;
    let key = keys.find_any(text).ok_or(AuthError::Invalid)?;
    match key.expires_at {
        Some(end) if key.is_expired(now) => Err(AuthError::Expired(end)),
        _ => Ok(key),
    }
}

#[cfg(test)]
mod tests;

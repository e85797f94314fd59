//! Authentication: resolves the API key or session cookie of a request to a caller.

use super::{
    keys::{Key, KeySet},
    session::{CookiePolicy, SessionId},
    sign_out,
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
use opsdeck_api::{Role, access::Grants};
use opsdeck_domain::principal::Principal;
use opsdeck_store::catalog::Catalog;
use std::{
    net::{IpAddr, Ipv4Addr, SocketAddr},
    sync::Arc,
};

pub const API_KEY: &str = "x-api-key";

const ALERTS_PATH: &str = "/api/v1/alerts";

/// Header with the id of the key for which the page was rendered. Another tab may have signed in
/// with another key since.
pub const PAGE_CALLER: &str = "x-opsdeck-caller";

/// The settings and the state of access control.
#[derive(Debug)]
pub struct AccessControl {
    /// Replaced as a whole when the keys are reloaded.
    pub keys: Arc<ArcSwap<KeySet>>,
    pub cookies: CookiePolicy,
    /// Contains the sign-outs of all replicas. [`App::new`](crate::state::App::new) sets it.
    pub catalog: Arc<Catalog>,
    /// Gives everybody the role `admin` until there are keys.
    pub dev_mode: bool,
    /// Origin of `--public-url`.
    pub public_origin: Option<String>,
    pub tls: bool,
    pub limits: RateLimits,
    pub proxies: TrustedProxies,
    pub cors: Option<Arc<Cors>>,
}

/// The caller of a request, or the reason why there is none. A request extension.
#[derive(Clone, Debug)]
pub struct AuthResult(pub Result<Arc<Caller>, AuthError>);

/// An authenticated caller.
#[derive(Clone, Debug)]
pub struct Caller {
    pub principal: Principal,
    /// The id of the API key or of the person. Limits are counted by it.
    pub id: String,
    /// The highest role in any namespace, or the text of an unknown role, which has no permissions.
    pub role: Result<Role, String>,
    pub grants: Grants,
    pub via: AuthMethod,
    pub expires_at: Option<Timestamp>,
    pub session: Option<SessionId>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum AuthMethod {
    Key,
    Session,
    Dev,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum AuthError {
    NoKeysConfigured,
    Missing,
    Invalid,
    /// A write with a session cookie from another site.
    CrossSite,
    /// A write with a session cookie from a page that was rendered for another key.
    CallerChanged,
    /// A key with the role `alerts` in any request that sends no alerts.
    AlertsOnly,
}

// === impl AuthResult ===

impl AuthResult {
    pub fn caller(&self) -> Result<&Caller, AuthError> {
        self.0.as_deref().map_err(|error| *error)
    }
}

impl Default for AuthResult {
    /// Refuses requests that did not pass through authentication.
    fn default() -> Self {
        Self(Err(AuthError::Missing))
    }
}

impl From<Result<Caller, AuthError>> for AuthResult {
    fn from(caller: Result<Caller, AuthError>) -> Self {
        Self(caller.map(Arc::new))
    }
}

// === impl AccessControl ===

impl AccessControl {
    /// Creates an access control with default settings.
    pub fn new(keys: KeySet) -> Self {
        Self {
            keys: Arc::new(ArcSwap::from_pointee(keys)),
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
    pub fn identify(&self, request: &Request) -> (AuthResult, ClientIp) {
        let headers = request.headers();
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        let peer = peer.map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |ConnectInfo(peer)| peer.ip());
        let caller = self.authenticate(request.method(), request.uri(), headers, Timestamp::now());
        let caller = match sends_alerts(request.method(), request.uri()) {
            true => caller,
            false => caller.and_then(Caller::unless_alerts_only),
        };
        (caller.into(), ClientIp(self.proxies.client_ip(peer, headers)))
    }

    fn authenticate(
        &self,
        method: &Method,
        uri: &Uri,
        headers: &HeaderMap,
        now: Timestamp,
    ) -> Result<Caller, AuthError> {
        let keys = self.keys.load();
        if keys.is_empty() {
            return self.authenticate_without_keys(&keys, method, uri, headers);
        }
        let key = headers
            .get(API_KEY)
            .map(HeaderValue::as_bytes)
            .filter(|key| !key.is_empty());
        // On other routes, `Authorization` can belong to a proxy.
        if let Some(key) = key.or_else(|| bearer_token(headers).filter(|_| sends_alerts(method, uri))) {
            return find_key(&keys, key, now).map(|key| Caller::new(key, AuthMethod::Key));
        }
        let session = cookies(headers)
            .filter_map(|cookie| self.cookies.read(cookie, &keys, now))
            .find(|session| !sign_out::has_ended(&self.catalog, session.id))
            .ok_or(AuthError::Missing)?;
        let caller = Caller {
            expires_at: Some(session.expires_at),
            session: Some(session.id),
            ..Caller::new(session.key, AuthMethod::Session)
        };
        let page_caller = headers.get(PAGE_CALLER);
        if method.is_safe() {
            Ok(caller)
        } else if !self.is_same_origin(uri, headers) {
            Err(AuthError::CrossSite)
        } else if page_caller.is_some_and(|key_id| key_id != caller.id.as_str()) {
            Err(AuthError::CallerChanged)
        } else {
            Ok(caller)
        }
    }

    fn authenticate_without_keys(
        &self,
        keys: &KeySet,
        method: &Method,
        uri: &Uri,
        headers: &HeaderMap,
    ) -> Result<Caller, AuthError> {
        let from_browser = headers.contains_key("sec-fetch-site") || headers.contains_key(header::ORIGIN);
        if !self.is_open(keys) {
            Err(AuthError::NoKeysConfigured)
        } else if from_browser && !method.is_safe() && !self.is_same_origin(uri, headers) {
            Err(AuthError::CrossSite)
        } else {
            Ok(Caller::dev())
        }
    }

    /// Returns whether everybody is admin, which development mode allows until there is a key.
    /// Removing all keys later does not open the server again.
    fn is_open(&self, keys: &KeySet) -> bool {
        self.dev_mode && keys.was_always_empty()
    }

    /// Returns whether a caller still has access with the same role. Requests check it after their
    /// body has arrived, and event streams check it repeatedly.
    pub fn is_still_valid(&self, caller: &Caller, now: Timestamp) -> bool {
        let keys = self.keys.load();
        let has_expired = caller.expires_at.is_some_and(|end| end <= now);
        let has_signed_out = |session| sign_out::has_ended(&self.catalog, session);
        if has_expired || caller.session.is_some_and(has_signed_out) {
            return false;
        }
        match caller.via {
            AuthMethod::Dev => self.is_open(&keys),
            AuthMethod::Key | AuthMethod::Session => keys
                .by_id(&caller.id, now)
                .is_some_and(|key| key.role == caller.role && key.grants == caller.grants),
        }
    }

    /// Authenticates the key of the sign-in form.
    pub fn authenticate_key(&self, key: &str, now: Timestamp) -> Result<Caller, AuthError> {
        let keys = self.keys.load();
        if keys.is_empty() {
            return Err(AuthError::NoKeysConfigured);
        }
        Caller::new(find_key(&keys, key.as_bytes(), now)?, AuthMethod::Key).unless_alerts_only()
    }

    /// Returns the cookie of a new browser session.
    pub fn open_session(&self, key: &[u8], remember: bool, now: Timestamp) -> Result<Cookie<'static>, AuthError> {
        let keys = self.keys.load();
        let key = find_key(&keys, key, now)?;
        Ok(self.cookies.issue(key, remember, now))
    }

    /// Returns whether a request has an API key or a session cookie, valid or not.
    pub fn has_credentials(&self, headers: &HeaderMap) -> bool {
        headers.get(API_KEY).is_some_and(|key| !key.is_empty())
            || cookies(headers).any(|cookie| self.cookies.is_session(cookie))
    }

    /// Counts a request against the limit of its API key, or of its host without a valid key.
    pub fn check_rate_limit(&self, caller: Result<&Caller, AuthError>, client: IpAddr) -> Result<(), RateLimited> {
        let host = client_ip::rate_limit_host(client);
        match caller {
            // Development mode has no keys, so it applies the limit of a key to each host.
            Ok(caller) if caller.via == AuthMethod::Dev => self.limits.check_key(&format!("dev:{host}")),
            Ok(caller) => self.limits.check_key(&caller.id),
            Err(_) => self.limits.check_host(host),
        }
    }

    /// Returns the errors in the lists of keys and groups, for the overview and the settings.
    pub fn problems(&self) -> Vec<String> {
        Vec::new() // TODO(auth)
    }

    pub fn is_same_origin(&self, uri: &Uri, headers: &HeaderMap) -> bool {
        origin::is_same_origin(uri, headers, self.public_origin.as_deref(), self.tls)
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

fn bearer_token(headers: &HeaderMap) -> Option<&[u8]> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim().as_bytes())
}

fn find_key<'a>(keys: &'a KeySet, text: &[u8], now: Timestamp) -> Result<&'a Key, AuthError> {
    let text = std::str::from_utf8(text).map_err(|_| AuthError::Invalid)?;
    keys.find(text, now).ok_or(AuthError::Invalid)
}

// === impl Caller ===

impl Caller {
    fn new(key: &Key, via: AuthMethod) -> Self {
        Self {
            principal: Principal::key(&key.identity),
            id: key.id(),
            role: key.role.clone(),
            grants: key.grants.clone(),
            via,
            expires_at: key.expires_at,
            session: None,
        }
    }

    fn dev() -> Self {
        Self {
            principal: Principal::key("dev-mode"),
            id: String::new(),
            role: Ok(Role::Admin),
            grants: Grants::cluster_wide(Role::Admin),
            via: AuthMethod::Dev,
            expires_at: None,
            session: None,
        }
    }

    fn unless_alerts_only(self) -> Result<Self, AuthError> {
        match self.role {
            Ok(Role::Alerts) => Err(AuthError::AlertsOnly),
            _ => Ok(self),
        }
    }

    pub fn role_name(&self) -> &str {
        match &self.role {
            Ok(role) => role.as_str(),
            Err(unknown) => unknown,
        }
    }

    /// Returns whether the caller has this role or a higher one.
    pub fn has_role(&self, required: Role) -> bool {
        self.role.as_ref().is_ok_and(|role| *role >= required)
    }
}

// === impl AuthMethod ===

impl AuthMethod {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Session => "session",
            Self::Dev => "dev",
        }
    }
}

// === impl AuthError ===

impl AuthError {
    /// Upstream defines the first three messages.
    pub fn message(self) -> &'static str {
        match self {
            Self::NoKeysConfigured => {
                "no API keys are configured: use --api-keys-file, or set CHATCLI_OPERATOR_DEV_MODE=true for development"
            }
            Self::Missing => "missing API key in X-API-Key header",
            Self::Invalid => "invalid API key",
            Self::CrossSite => "requests with a session cookie must come from a page of this server",
            Self::AlertsOnly => "this API key has the role alerts, and can only send alerts: use another key",
            Self::CallerChanged => "somebody else has signed in since this page was opened; reload it",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{auth::key_reload::cluster_key_updater, telemetry::metrics::KeyMetrics};

    const NOW: Timestamp = Timestamp::UNIX_EPOCH;

    fn access(keys: &str, dev_mode: bool) -> AccessControl {
        AccessControl {
            dev_mode,
            ..AccessControl::new(KeySet::parse(keys, None).unwrap())
        }
    }

    fn authenticate(
        access: &AccessControl,
        method: Method,
        headers: &[(&'static str, &str)],
    ) -> Result<Caller, AuthError> {
        let headers = headers
            .iter()
            .map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
        access.authenticate(&method, &Uri::from_static("/"), &headers.collect(), NOW)
    }

    fn session_cookie(access: &AccessControl, key: &str) -> String {
        let cookie = access.open_session(key.as_bytes(), false, NOW).unwrap();
        format!("{}={}", cookie.name(), cookie.value())
    }

    #[test]
    fn request_without_configured_keys_is_refused() {
        let error = authenticate(&access("", false), Method::GET, &[(API_KEY, "a")]).unwrap_err();
        assert_eq!(error, AuthError::NoKeysConfigured);
    }

    #[test]
    fn dev_mode_without_keys_gives_admin() {
        let caller = authenticate(&access("", true), Method::GET, &[]).unwrap();
        assert_eq!(caller.principal.name, "dev-mode");
        assert_eq!(caller.role, Ok(Role::Admin));
        assert_eq!(caller.via, AuthMethod::Dev);
    }

    #[test]
    fn dev_mode_with_keys_is_ignored() {
        let error = authenticate(&access("- {key: a, role: operator}", true), Method::GET, &[]).unwrap_err();
        assert_eq!(error, AuthError::Missing);
    }

    #[test]
    fn removing_all_keys_closes_dev_mode() {
        let access = access("- {key: a, role: operator}", true);
        // The second reload starts from an empty list.
        for _ in 0..2 {
            let mut update = cluster_key_updater(access.keys.clone(), None, KeyMetrics::default());
            update(None);
            let error = authenticate(&access, Method::GET, &[]).unwrap_err();
            assert_eq!(error, AuthError::NoKeysConfigured);
        }
        assert!(!access.is_still_valid(&Caller::dev(), NOW));
    }

    #[test]
    fn dev_mode_waits_for_keys_of_cluster() {
        let access = AccessControl {
            dev_mode: true,
            ..AccessControl::new(KeySet::unknown())
        };
        let error = authenticate(&access, Method::GET, &[]).unwrap_err();
        assert_eq!(error, AuthError::NoKeysConfigured);
        let mut update = cluster_key_updater(access.keys.clone(), None, KeyMetrics::default());
        update(None);
        authenticate(&access, Method::GET, &[]).unwrap();
    }

    #[test]
    fn dev_mode_refuses_cross_site_writes() {
        let access = access("", true);
        for headers in [
            &[("sec-fetch-site", "cross-site")][..],
            &[("origin", "https://evil.example"), ("host", "ops.example")],
        ] {
            let error = authenticate(&access, Method::POST, headers).unwrap_err();
            assert_eq!(error, AuthError::CrossSite);
        }
        authenticate(&access, Method::POST, &[("sec-fetch-site", "same-origin")]).unwrap();
        authenticate(&access, Method::POST, &[]).unwrap();
    }

    #[test]
    fn key_must_match_exactly() {
        let access = access("- {key: a, role: operator, name: mira}", false);
        for (key, error) in [("", AuthError::Missing), ("A", AuthError::Invalid)] {
            let result = authenticate(&access, Method::GET, &[(API_KEY, key)]);
            assert_eq!(result.unwrap_err(), error);
        }
        let caller = authenticate(&access, Method::GET, &[(API_KEY, "a")]).unwrap();
        assert!(caller.has_role(Role::Viewer));
        assert!(caller.has_role(Role::Operator));
        assert!(!caller.has_role(Role::Admin));
    }

    #[test]
    fn session_is_found_among_other_cookies() {
        let access = access("- {key: a, role: operator}", false);
        let session = session_cookie(&access, "a");
        for line in [
            format!("theme=ü; {session}"),
            format!("opsdeck_session=x; {session}"),
            format!("my_{session}; {session}"),
        ] {
            let value = HeaderValue::from_bytes(line.as_bytes()).unwrap();
            let headers = HeaderMap::from_iter([(header::COOKIE, value)]);
            let caller = access.authenticate(&Method::GET, &Uri::from_static("/"), &headers, NOW);
            assert!(caller.is_ok(), "{line}");
            assert!(access.has_credentials(&headers), "{line}");
        }
    }

    #[test]
    fn other_cookies_are_no_credentials() {
        let access = access("- {key: a, role: operator}", false);
        let cookie = format!("my_{}", session_cookie(&access, "a"));
        let headers = HeaderMap::from_iter([(header::COOKIE, cookie.parse().unwrap())]);
        assert!(!access.has_credentials(&headers));
    }

    #[test]
    fn session_write_requires_same_origin() {
        let access = access("- {key: a, role: operator}", false);
        let cookie = session_cookie(&access, "a");
        let caller = authenticate(&access, Method::GET, &[("cookie", &cookie)]).unwrap();
        assert_eq!(caller.via, AuthMethod::Session);
        let write = |headers: &[(&'static str, &str)]| {
            let headers = [&[("cookie", cookie.as_str())], headers].concat();
            authenticate(&access, Method::POST, &headers)
        };
        assert_eq!(write(&[]).unwrap_err(), AuthError::CrossSite);
        assert_eq!(
            write(&[("sec-fetch-site", "cross-site")]).unwrap_err(),
            AuthError::CrossSite
        );
        write(&[("sec-fetch-site", "same-origin")]).unwrap();
    }

    #[test]
    fn session_write_requires_page_of_same_caller() {
        let access = access("- {key: a, role: operator}\n- {key: b, role: operator}", false);
        let cookie = session_cookie(&access, "b");
        let [a, b] = ["a", "b"].map(|key| access.authenticate_key(key, NOW).unwrap().id);
        let write = |page_caller: &str| {
            let headers = [
                ("cookie", cookie.as_str()),
                ("sec-fetch-site", "same-origin"),
                (PAGE_CALLER, page_caller),
            ];
            authenticate(&access, Method::POST, &headers).map(|caller| caller.id)
        };
        assert_eq!(write(&a), Err(AuthError::CallerChanged));
        assert_eq!(write(&b), Ok(b.clone()));
    }

    #[test]
    fn invalid_key_hides_valid_session() {
        let access = access("- {key: a, role: operator}", false);
        let cookie = session_cookie(&access, "a");
        let error = authenticate(&access, Method::GET, &[("cookie", &cookie), (API_KEY, "b")]).unwrap_err();
        assert_eq!(error, AuthError::Invalid);
    }
}

use super::*;
use crate::{auth::key_reload::cluster_key_updater, telemetry::metrics::KeyMetrics};
use opsdeck_api::Role;

const NOW: Timestamp = Timestamp::UNIX_EPOCH;

fn access(keys: &str, dev_mode: bool) -> AccessControl {
    AccessControl {
        dev_mode,
        ..AccessControl::new(KeySet::parse(keys, None).unwrap())
    }
}

fn authenticate(access: &AccessControl, method: Method, headers: &[(&'static str, &str)]) -> Result<Caller, AuthError> {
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
fn expired_key_is_told_its_end() {
    let access = access("- {key: a, role: operator, expiresAt: '1970-01-01T00:00:00Z'}", false);
    let error = authenticate(&access, Method::GET, &[(API_KEY, "a")]).unwrap_err();
    assert_eq!(error, AuthError::Expired(NOW));
}

#[test]
fn restart_ends_sessions_of_hashed_key() {
    let hashed = format!("- {{keyHash: 'sha256:{}', role: viewer}}", "a".repeat(64));
    assert!(access(&hashed, false).restart_ends_sessions());
    assert!(!access("- {key: a, role: viewer}", false).restart_ends_sessions());
}

#[test]
fn invalid_key_hides_valid_session() {
    let access = access("- {key: a, role: operator}", false);
    let cookie = session_cookie(&access, "a");
    let error = authenticate(&access, Method::GET, &[("cookie", &cookie), (API_KEY, "b")]).unwrap_err();
    assert_eq!(error, AuthError::Invalid);
}

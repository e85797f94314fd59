//! Normalization of API paths.

use super::Error;
use http::Uri;
use opsdeck_api::phrase;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// Characters that need no encoding in a path.
const PATH: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~')
    .remove(b'/')
    .remove(b':');

/// Upstream ignores additional segments after these prefixes and one segment.
const OPEN_ENDED: [&str; 2] = ["/api/v1/analytics/", "/api/v1/federation/"];

/// Returns whether a path belongs to the API and not to a page.
pub fn is_api(path: &str) -> bool {
    path == "/api" || path.starts_with("/api/")
}

/// Returns the URI in the form that the router expects, or None if it already has this form. Like
/// upstream, it ignores a trailing slash and decodes the path before splitting it.
pub fn normalized(uri: &Uri) -> Option<Uri> {
    let path = uri.path();
    let is_normal = !path.ends_with('/') && !path.contains('%') && without_extra_segments(path) == path;
    // The name of an API key can have a slash, as in `CI/CD`.
    let is_key = path.starts_with("/api/v1/keys/") && !path.ends_with('/');
    if !path.starts_with("/api/") || is_normal || is_key || invalid_escape(path).is_some() {
        return None;
    }
    let decoded = percent_decode_str(path).decode_utf8().ok()?;
    let path = without_extra_segments(decoded.strip_suffix('/').unwrap_or(&decoded));
    with_path(uri, &utf8_percent_encode(path, PATH).to_string())
}

fn without_extra_segments(path: &str) -> &str {
    let report = OPEN_ENDED.iter().find_map(|prefix| path.strip_prefix(prefix));
    let extra = report.and_then(|report| Some(report.len() - report.find('/')?));
    &path[..path.len() - extra.unwrap_or(0)]
}

/// Returns the URI without the base path, or None if it is outside of the base path.
pub fn strip_base_path(base_path: &str, uri: &Uri) -> Option<Uri> {
    let path = uri.path().strip_prefix(base_path)?;
    path.starts_with('/').then(|| with_path(uri, path)).flatten()
}

fn with_path(uri: &Uri, path: &str) -> Option<Uri> {
    let mut parts = uri.clone().into_parts();
    let path_and_query = match uri.query() {
        Some(query) => format!("{path}?{query}"),
        None => path.to_owned(),
    };
    parts.path_and_query = Some(path_and_query.parse().ok()?);
    Uri::from_parts(parts).ok()
}

/// Returns an error if the path has invalid percent-encoding or is not UTF-8.
pub(super) fn check_encoding(uri: &Uri) -> Result<(), Error> {
    if let Some(escape) = invalid_escape(uri.path()) {
        let message = phrase!("invalid percent-encoding in the path: {escape:?}");
        return Err(Error::invalid("path", message));
    }
    match percent_decode_str(uri.path()).decode_utf8() {
        Ok(_) => Ok(()),
        Err(_) => Err(Error::invalid("path", "the path is not UTF-8")),
    }
}

/// Returns the first `%` that is not followed by two hexadecimal digits, and the characters after
/// it.
fn invalid_escape(path: &str) -> Option<&str> {
    let mut escapes = path
        .match_indices('%')
        .map(|(at, _)| path.get(at..at + 3).unwrap_or(&path[at..]));
    escapes.find(|escape| escape.len() < 3 || !escape[1..].bytes().all(|digit| digit.is_ascii_hexdigit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn base_path_is_removed() {
        let within = |text: &'static str| strip_base_path("/ops", &Uri::from_static(text)).map(|uri| uri.to_string());
        assert_eq!(within("/ops/").as_deref(), Some("/"));
        assert_eq!(within("/ops/incidents?page=2").as_deref(), Some("/incidents?page=2"));
        assert_eq!(
            within("https://a.example/ops/x").as_deref(),
            Some("https://a.example/x")
        );
        for other in ["/ops", "/opsx/", "/", "/incidents"] {
            assert_eq!(within(other), None, "{other}");
        }
    }

    #[test]
    fn path_is_normalized() {
        let normalize = |text: &'static str| normalized(&Uri::from_static(text)).map(|uri| uri.to_string());
        assert_eq!(normalize("/api/v1/incidents"), None);
        assert_eq!(
            normalize("/api/v1/incidents/?page=2").as_deref(),
            Some("/api/v1/incidents?page=2")
        );
        assert_eq!(
            normalize("/api/v1/incidents/a%2Ftimeline").as_deref(),
            Some("/api/v1/incidents/a/timeline")
        );
        assert_eq!(
            normalize("/api/v1/incidents/%C3%A9%20").as_deref(),
            Some("/api/v1/incidents/%C3%A9%20")
        );
        assert_eq!(normalize("/incidents/"), None);
        for extra in ["/x", "/x/y/", "/%20"] {
            let address = format!("/api/v1/federation/clusters{extra}?tier=critical");
            let uri = normalized(&address.parse().unwrap()).map(|uri| uri.to_string());
            assert_eq!(uri.as_deref(), Some("/api/v1/federation/clusters?tier=critical"));
        }
        assert_eq!(normalize("/api/v1/federation/clusters"), None);
    }
}

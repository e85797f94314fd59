//! Redirects, which never lead to another site that a request has named.

use crate::http::headers::CachePolicy;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderValue, StatusCode, header};

/// Redirects to a page after a form was handled.
pub(super) fn see_other(base_path: &str, next: &str) -> Response {
    redirect_to(&local_path(base_path, next))
}

/// Redirects to a URL that does not come from the request.
pub(super) fn redirect_to(url: &str) -> Response {
    let mut response = StatusCode::SEE_OTHER.into_response();
    if let Ok(location) = HeaderValue::try_from(url) {
        response.headers_mut().insert(header::LOCATION, location);
    }
    CachePolicy::NoStore.apply(response.headers_mut());
    response
}

/// Returns `next` if it is a path of this server, otherwise the home page. Browsers ignore tabs in
/// URLs and read a backslash as a slash.
pub(super) fn local_path(base_path: &str, next: &str) -> String {
    let is_plain = |c: char| c.is_ascii_graphic() && c != '\\';
    let path = next.strip_prefix(base_path).unwrap_or_default();
    if path.starts_with('/') && !path.starts_with("//") && path.chars().all(is_plain) {
        next.to_owned()
    } else {
        format!("{base_path}/")
    }
}

#[cfg(test)]
mod tests {
    use super::local_path;

    #[test]
    fn local_path_is_kept() {
        for (base_path, next) in [("", "/incidents?q=a%20b"), ("/ops", "/ops/incidents"), ("", "/")] {
            assert_eq!(local_path(base_path, next), next);
        }
    }

    #[test]
    fn foreign_url_is_replaced_by_home_page() {
        for next in [
            "//evil.example",
            "/\t/evil.example",
            "/\\evil.example",
            "https://evil.example",
            "evil.example",
            "/a\r\nSet-Cookie: x",
            "",
            "x",
        ] {
            assert_eq!(local_path("", next), "/", "{next:?}");
        }
        for next in ["/incidents", "/opsevil", "/ops", "/ops//evil.example"] {
            assert_eq!(local_path("/ops", next), "/ops/", "{next}");
        }
    }
}

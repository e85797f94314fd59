//! The origin of the server, and the same-origin check that protects writes by session cookie.

use crate::auth::authentication::AccessControl;
use axum::extract::Request;
use http::{HeaderMap, Uri, header, uri::Authority};

/// Returns the value of `--public-url`, or else the origin to which a request was sent.
pub fn of_server(request: &Request, access: &AccessControl) -> String {
    access.public_origin.clone().unwrap_or_else(|| {
        let scheme = if access.tls { "https" } else { "http" };
        format!("{scheme}://{}", request_host(request).unwrap_or("HOST"))
    })
}

/// Returns the host and port of a request. HTTP/2 sends them in the URI.
pub fn request_host(request: &Request) -> Option<&str> {
    let header = request.headers().get(header::HOST).and_then(|host| host.to_str().ok());
    header.or(request.uri().authority().map(Authority::as_str))
}

/// Returns whether a request comes from a page of this server.
///
/// `Sec-Fetch-Site` decides. Browsers without that header must send an `Origin` that equals
/// `public_origin`, or else the host of the request.
pub fn is_same_origin(uri: &Uri, headers: &HeaderMap, public_origin: Option<&str>, tls: bool) -> bool {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    if let Some(site) = text("sec-fetch-site") {
        return site == "same-origin";
    }
    let Some(origin) = text(header::ORIGIN.as_str()) else {
        return false;
    };
    // HTTP/2 sends the host in the URI instead of the `Host` header.
    let authority = uri.authority().map(|authority| authority.as_str());
    match (public_origin, authority.or_else(|| text(header::HOST.as_str()))) {
        (Some(public_origin), _) => origin == public_origin,
        (None, Some(host)) => origin.strip_prefix(if tls { "https://" } else { "http://" }) == Some(host),
        (None, None) => false,
    }
}

/// Returns the origin of a URL as browsers write it: lower case, without the default port.
pub fn origin_of_url(url: &str) -> Option<String> {
    let uri: Uri = url.parse().ok()?;
    let default_port = match uri.scheme_str()? {
        "https" => ":443",
        "http" => ":80",
        _ => return None,
    };
    let authority = uri.authority()?.as_str().to_ascii_lowercase();
    let host = authority.strip_suffix(default_port).unwrap_or(&authority);
    (!host.contains('@')).then(|| format!("{}://{host}", uri.scheme_str().unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_same(headers: &[(&'static str, &'static str)], public_origin: Option<&str>, tls: bool) -> bool {
        let headers = headers
            .iter()
            .map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
        is_same_origin(&Uri::from_static("/session"), &headers.collect(), public_origin, tls)
    }

    #[test]
    fn sec_fetch_site_takes_precedence() {
        assert!(is_same(&[("sec-fetch-site", "same-origin")], None, false));
        for site in ["same-site", "cross-site", "none"] {
            let headers = [("sec-fetch-site", site), ("origin", "http://a"), ("host", "a")];
            assert!(!is_same(&headers, None, false), "{site}");
        }
    }

    #[test]
    fn origin_must_match_host() {
        let headers = [("origin", "http://a:8090"), ("host", "a:8090")];
        assert!(is_same(&headers, None, false));
        assert!(!is_same(&headers, None, true));
        assert!(!is_same(&[("host", "a")], None, false));
    }

    #[test]
    fn public_origin_replaces_host() {
        let public_origin = Some("https://ops.example");
        assert!(is_same(
            &[("origin", "https://ops.example"), ("host", "x")],
            public_origin,
            false
        ));
        assert!(!is_same(&[("origin", "http://a"), ("host", "a")], public_origin, false));
    }

    #[test]
    fn http2_host_is_read_from_uri() {
        let uri = Uri::from_static("https://ops.example/session");
        let is_same = |origin: &str| {
            let headers = HeaderMap::from_iter([(header::ORIGIN, origin.parse().unwrap())]);
            is_same_origin(&uri, &headers, None, true)
        };
        assert!(is_same("https://ops.example"));
        assert!(!is_same("https://evil.example"));
    }

    #[test]
    fn origin_of_url_is_normalized() {
        for (url, origin) in [
            ("https://Ops.Example:443/x", Some("https://ops.example")),
            ("http://ops.example:80", Some("http://ops.example")),
            ("https://ops.example:8443", Some("https://ops.example:8443")),
            ("https://user:secret@ops.example", None),
            ("ops.example", None),
        ] {
            assert_eq!(origin_of_url(url).as_deref(), origin, "{url}");
        }
    }
}

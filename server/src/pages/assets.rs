//! Serves the files of the dashboard, which are embedded in the binary.

use crate::http::headers::CachePolicy;
use axum::{
    body::Body,
    extract::Path,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, HeaderValue, StatusCode, header};
use std::{borrow::Cow, sync::Arc};

/// The files that pages load. Their URL changes with their content.
const BUNDLE: [&str; 5] = ["app.js", "app_bg.wasm", "main.css", "page.js", "pt-BR.js"];
/// The file in which `scripts/bundle.sh` stores the hash of the bundle.
const HASH_FILE: &str = "bundle.hash";

pub(super) fn warn_if_missing() {
    if site_file(HASH_FILE).is_none() {
        tracing::warn!("the dashboard's bundle is missing: run `make bundle`");
    }
}

/// Returns the directory in the URLs of the bundle, which contains the hash of its files.
pub(super) fn bundle_directory() -> Arc<str> {
    format!("pkg-{}", bundle_hash()).into()
}

/// Reads the hash at each call, because `make dev` replaces the bundle of a running server.
fn bundle_hash() -> String {
    match site_file(HASH_FILE) {
        Some(hash) => String::from_utf8_lossy(&hash).trim().to_owned(),
        None => "missing".to_owned(),
    }
}

pub(super) async fn bundled_file(Path((hash, file)): Path<(String, String)>, headers: HeaderMap) -> Response {
    if hash != bundle_hash() || !BUNDLE.contains(&file.as_str()) {
        return StatusCode::NOT_FOUND.into_response();
    }
    respond(&file, &headers, CachePolicy::Immutable).unwrap_or_else(|| StatusCode::NOT_FOUND.into_response())
}

/// Returns a file with a fixed URL, such as the icon.
pub(super) fn public_file(path: &str, headers: &HeaderMap) -> Option<Response> {
    let name = path.trim_start_matches('/');
    let is_public = !name.is_empty()
        && !name.ends_with(".html")
        && !name.ends_with(".br")
        && !name.ends_with(".gz")
        && name != HASH_FILE
        && !BUNDLE.contains(&name);
    if !is_public {
        return None;
    }
    respond(name, headers, CachePolicy::Hour)
}

/// Returns a file of `scripts/bundle.sh`. Files also exist compressed, as `.br` and `.gz`.
#[cfg(embedded_bundle)]
fn site_file(name: &str) -> Option<Cow<'static, [u8]>> {
    static SITE: include_dir::Dir<'_> = include_dir::include_dir!("$OUT_DIR/site");
    Some(SITE.get_file(name)?.contents().into())
}

/// Returns a file of `scripts/bundle.sh` from the checkout. See `build.rs`.
#[cfg(not(embedded_bundle))]
fn site_file(name: &str) -> Option<Cow<'static, [u8]>> {
    use std::path::{Component, Path};
    let site = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../target/site"));
    // The name comes from a request.
    let is_inside = Path::new(name)
        .components()
        .all(|part| matches!(part, Component::Normal(_)));
    is_inside.then(|| std::fs::read(site.join(name)).ok())?.map(Cow::Owned)
}

fn respond(name: &str, headers: &HeaderMap, cache: CachePolicy) -> Option<Response> {
    let (file, encoding) = negotiate_encoding(name, headers)?;
    let mut response = Response::new(Body::from(file));
    let response_headers = response.headers_mut();
    response_headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type(name)));
    response_headers.insert(header::VARY, HeaderValue::from_static("Accept-Encoding"));
    if let Some(encoding) = encoding {
        response_headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static(encoding));
    }
    cache.apply(response_headers);
    Some(response)
}

/// Returns the smallest encoding that the client accepts.
fn negotiate_encoding(name: &str, headers: &HeaderMap) -> Option<(Cow<'static, [u8]>, Option<&'static str>)> {
    let compressed = [("br", ".br"), ("gzip", ".gz")]
        .into_iter()
        .filter(|(coding, _)| accepts_encoding(headers, coding));
    compressed
        .filter_map(|(coding, suffix)| Some((site_file(&format!("{name}{suffix}"))?, Some(coding))))
        .next()
        .or_else(|| site_file(name).map(|file| (file, None)))
}

/// Returns whether `Accept-Encoding` lists a coding, such as `gzip`, without the weight 0.
pub(super) fn accepts_encoding(headers: &HeaderMap, coding: &str) -> bool {
    let lines = headers.get_all(header::ACCEPT_ENCODING).into_iter();
    lines
        .filter_map(|line| line.to_str().ok())
        .flat_map(|line| line.split(','))
        .any(|entry| {
            let (name, parameter) = entry.split_once(';').unwrap_or((entry, "q=1"));
            let weight = parameter
                .split_once('=')
                .map(|(_, weight)| weight.trim().parse::<f32>());
            name.trim().eq_ignore_ascii_case(coding) && weight != Some(Ok(0.0))
        })
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("js") => "text/javascript; charset=utf-8",
        Some("wasm") => "application/wasm",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("txt") => "text/plain; charset=utf-8",
        Some("webmanifest") => "application/manifest+json",
        _ => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encoding_with_weight_zero_is_refused() {
        let accepts = |value: &'static str| {
            let headers = HeaderMap::from_iter([(header::ACCEPT_ENCODING, HeaderValue::from_static(value))]);
            accepts_encoding(&headers, "gzip")
        };
        for value in ["gzip", "br;q=0, GZIP", "gzip;q=0.5", "deflate, gzip; q=0.001"] {
            assert!(accepts(value), "{value}");
        }
        for value in ["", "br", "gzip;q=0", "gzip; q=0.000", "br, gzip;Q=0"] {
            assert!(!accepts(value), "{value}");
        }
    }
}

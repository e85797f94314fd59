//! Paths and patterns in a repository, and the URLs of repositories.

use regex::{Regex, RegexBuilder};

/// Patterns come from tenants.
const MAX_COMPILED_BYTES: usize = 256 * 1024;

pub(crate) fn directory(file: &str) -> &str {
    file.rsplit_once('/').map_or("", |(directory, _)| directory)
}

pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// Resolves `path` against a directory. A leading slash stands for the root of the repository.
pub(crate) fn join(directory: &str, path: &str) -> String {
    let directory = if path.starts_with('/') { "" } else { directory };
    let mut parts = Vec::new();
    for part in directory.split('/').chain(path.split('/')) {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            name => parts.push(name),
        }
    }
    parts.join("/")
}

/// Compiles a regular expression that must match a whole text.
pub(super) fn anchored(pattern: &str) -> Option<Regex> {
    let mut builder = RegexBuilder::new(&format!("^(?:{pattern})$"));
    builder.size_limit(MAX_COMPILED_BYTES).build().ok()
}

/// Compiles a glob pattern, in which only `**` matches slashes.
pub(super) fn glob(pattern: &str) -> Option<Regex> {
    let tokens = [
        (r"\*\*/", "(?:.*/)?"),
        (r"\*\*", ".*"),
        (r"\*", "[^/]*"),
        (r"\?", "[^/]"),
        (r"\{", "(?:"),
        (",", "|"),
        (r"\}", ")"),
        (r"\[!", "[^"),
        (r"\[", "["),
        (r"\-", "-"),
        (r"\]", "]"),
    ];
    let translate = |text: String, (token, regex): (&str, &str)| text.replace(token, regex);
    anchored(&tokens.into_iter().fold(regex::escape(pattern), translate))
}

pub(super) fn without_credentials(url: &str) -> String {
    let parts = url.split_once("://");
    match parts.and_then(|(scheme, rest)| Some((scheme, rest.rsplit_once('@')?))) {
        Some((scheme, (user, rest))) if scheme != "ssh" || user.contains(':') => format!("{scheme}://{rest}"),
        _ => url.to_owned(),
    }
}

/// Returns host and path, which the HTTP and SSH addresses of a repository have in common.
pub(super) fn repository(url: &str) -> String {
    let address = match url.split_once("://") {
        Some((_, address)) => address.to_owned(),
        None => url.replacen(':', "/", 1),
    };
    let address = address.rsplit('@').next().unwrap_or_default();
    address.trim_end_matches('/').trim_end_matches(".git").to_lowercase()
}

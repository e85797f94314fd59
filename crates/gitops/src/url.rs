//! The address of a repository on its web server, and its notations in Git.

use http::Uri;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RepositoryUrl {
    /// Scheme, host and port.
    pub origin: String,
    /// Owner and name, without `.git`.
    pub segments: Vec<String>,
}

impl RepositoryUrl {
    pub fn parse(text: &str) -> Option<Self> {
        let url: Uri = text.trim().parse().ok()?;
        let scheme = url.scheme_str().filter(|scheme| ["http", "https"].contains(scheme))?;
        let authority = url.authority().filter(|authority| !authority.as_str().contains('@'))?;
        let path = url.path().trim_end_matches('/');
        let segments = path.strip_suffix(".git").unwrap_or(path).split('/').skip(1);
        let segments: Vec<_> = segments.map(str::to_owned).collect();
        let is_name = |segment: &String| {
            let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
            segment.bytes().all(is_allowed) && !segment.trim_matches('.').is_empty()
        };
        let default_port = if scheme == "https" { ":443" } else { ":80" };
        let authority = authority.as_str().trim_end_matches(default_port);
        (url.query().is_none() && segments.iter().all(is_name)).then(|| Self {
            origin: format!("{scheme}://{}", authority.to_lowercase()),
            segments,
        })
    }

    /// Returns the repository and the number in the address of a pull request or of one of its
    /// tabs, such as `https://github.com/acme/web/pull/7/files`.
    pub fn of_pull_request(page: &str) -> Option<(Self, u64)> {
        let page = page.trim().split(['?', '#']).next()?;
        // The last one counts, because an owner or a repository can be named `pull`.
        let places = ["/-/merge_requests/", "/pull/", "/pulls/"].into_iter();
        let splits = places.filter_map(|place| page.rsplit_once(place));
        let (repository, rest) = splits.max_by_key(|(repository, _)| repository.len())?;
        let number = rest.split('/').next()?.parse().ok()?;
        Some((Self::parse(repository).filter(|url| url.segments.len() >= 2)?, number))
    }

    /// Returns whether `other` is this repository, or belongs to this owner or server.
    pub(crate) fn covers(&self, other: &Self) -> bool {
        self.origin == other.origin && other.path().starts_with(&self.path())
    }

    /// Returns the address of a remote of Git, if this URL covers it. The origin is always that of
    /// `self`, so no remote can direct a token elsewhere.
    pub fn resolve(&self, remote: &str) -> Option<Self> {
        let url = Self::parse(remote).or_else(|| {
            let (host, path) = split_ssh(remote)?;
            let own: Uri = self.origin.parse().ok()?;
            // GitHub and GitLab offer SSH on port 443 under these names.
            let is_own = ["", "ssh.", "altssh."].contains(&host.to_lowercase().strip_suffix(own.host()?)?);
            Self::parse(&format!("{}/{path}", self.origin)).filter(|_| is_own)
        });
        url.filter(|url| url.segments.len() >= 2 && self.covers(url))
    }

    /// Returns whether a remote has the same owner and name. A cluster often knows its Git server
    /// by another host name, and SSH lacks the path below which Gitea runs.
    pub fn has_path_of(&self, remote: &str) -> bool {
        match split_ssh(remote) {
            Some((_, path)) => Self::parse(&format!("{}/{path}", self.origin))
                .is_some_and(|other| other.segments.len() >= 2 && self.path().ends_with(&other.path())),
            None => Self::parse(remote).is_some_and(|other| self.path() == other.path()),
        }
    }

    /// The servers ignore the case of names.
    fn path(&self) -> Vec<String> {
        self.segments.iter().map(|segment| segment.to_lowercase()).collect()
    }
}

/// Returns the host and the path of `ssh://user@host:port/path`, `user@host:path` or
/// `user@host/path`.
fn split_ssh(remote: &str) -> Option<(&str, &str)> {
    let (authority, path) = match remote.split_once("://") {
        Some(("ssh", rest)) => rest.split_once('/')?,
        Some(_) => return None,
        None => remote
            .split_once(':')
            .or(remote.split_once('/').filter(|(host, _)| host.contains('@')))?,
    };
    let host = authority.rsplit('@').next()?.split(':').next()?;
    Some((host, path.trim_start_matches('/')))
}

impl std::fmt::Display for RepositoryUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.origin, self.segments.join("/"))
    }
}

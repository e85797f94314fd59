//! The URLs of a repository's pages for people.

use super::{
    Kind, Repository,
    api::{encode, encode_path},
};

#[derive(Clone, Copy, Debug)]
pub(crate) enum Page<'a> {
    Commit(&'a str),
    Comparison { from: &'a str, to: &'a str },
    File { commit: &'a str, path: &'a str },
}

impl Repository {
    pub(crate) fn page(&self, page: Page<'_>) -> String {
        let (prefix, files) = match self.api.kind {
            Kind::GitHub => ("", "blob"),
            Kind::GitLab => ("/-", "blob"),
            Kind::Gitea => ("", "src/commit"),
        };
        let end = match page {
            Page::Commit(id) => format!("commit/{}", encode(id)),
            Page::Comparison { from, to } => format!("compare/{}...{}", encode(from), encode(to)),
            Page::File { commit, path } => format!("{files}/{}/{}", encode(commit), encode_path(path)),
        };
        format!("{}{prefix}/{end}", self.registration.url)
    }
}

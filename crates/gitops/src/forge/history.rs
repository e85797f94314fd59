//! Reads commits and their files.

use super::{Entry, Kind, LINK_MODE, Repository, api::encode};
use crate::{
    Error,
    commits::{Blobs, Commit, History},
};
use serde_json::Value;

const LOG_LENGTH: usize = 30;
const GITEA_BRIEF: &str = "stat=false&verification=false&files=false";

impl History for Repository {
    async fn log(&self, commit: &str, path: &str) -> Result<Vec<Commit>, Error> {
        let (kind, commit, path) = (self.api.kind, encode(commit), encode(path));
        let list = match kind {
            Kind::GitHub => format!("/commits?sha={commit}&per_page={LOG_LENGTH}"),
            Kind::GitLab => format!("/repository/commits?ref_name={commit}&per_page={LOG_LENGTH}"),
            Kind::Gitea => format!("/commits?sha={commit}&{GITEA_BRIEF}"),
        };
        // Gitea responds with 404 for a file that never existed.
        let found = self.api.get_if_exists(&format!("{list}&path={path}")).await?;
        let items = found.iter().filter_map(Value::as_array).flatten();
        let commits: Option<_> = items.map(|item| parse(kind, item)).collect();
        commits.ok_or_else(|| self.api.unexpected_response().into())
    }

    async fn blobs(&self, commit: &str) -> Result<Blobs, Error> {
        let blob = |Entry { path, blob, mode }| {
            let is_allowed = !self.registration.reads_only_paths || self.registration.allows(&path);
            (path, (is_allowed && mode != LINK_MODE).then_some(blob))
        };
        Ok(self.all_entries(commit).await?.into_iter().map(blob).collect())
    }

    async fn text(&self, blob: &str) -> Result<Option<String>, Error> {
        let entry = Entry {
            blob: blob.to_owned(),
            ..Entry::default()
        };
        Ok(self.read(entry).await?.map(|(_, text)| text))
    }
}

impl Repository {
    /// Returns whether `commit` is `revision` or one of its ancestors.
    pub async fn is_ancestor(&self, commit: &str, revision: &str) -> Result<bool, Error> {
        let (api, commit, revision) = (&self.api, encode(commit), encode(revision));
        Ok(match api.kind {
            _ if commit == revision => true,
            // In this direction, the response has no diff for an ancestor.
            Kind::GitHub => api.get(&format!("/compare/{revision}...{commit}?per_page=1")).await?["ahead_by"] == 0,
            Kind::GitLab => {
                let path = format!("/repository/merge_base?refs%5B%5D={commit}&refs%5B%5D={revision}");
                api.get(&path).await?["id"] == commit
            }
            Kind::Gitea => {
                let path = format!("/commits?sha={commit}&not={revision}&limit=1&{GITEA_BRIEF}");
                api.get(&path).await?.as_array().is_some_and(Vec::is_empty)
            }
        })
    }
}

fn parse(kind: Kind, json: &Value) -> Option<Commit> {
    let ([id, author, message, url, time], parents) = match kind {
        Kind::GitLab => (
            ["/id", "/author_name", "/title", "/web_url", "/committed_date"],
            "parent_ids",
        ),
        Kind::GitHub | Kind::Gitea => (
            [
                "/sha",
                "/commit/author/name",
                "/commit/message",
                "/html_url",
                "/commit/committer/date",
            ],
            "parents",
        ),
    };
    let text = |pointer| json.pointer(pointer)?.as_str();
    let parents = json[parents].as_array().into_iter().flatten();
    Some(Commit {
        id: text(id)?.into(),
        parents: parents
            .filter_map(|it| Some(it.as_str().or(it["sha"].as_str())?.into()))
            .collect(),
        author: text(author).unwrap_or_default().into(),
        title: text(message)?.lines().next().unwrap_or_default().into(),
        url: text(url).filter(|url| super::is_link(url))?.into(),
        time: text(time)?.parse().ok()?,
    })
}

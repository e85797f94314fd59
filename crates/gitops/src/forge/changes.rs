//! Finds the files that a commit has changed.

use super::{BlobIds, Kind, Repository, api::encode};
use crate::{Error, commits::Commit};
use futures_util::future::try_join;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

const DIFFS_PER_PAGE: usize = 100;
/// By default, GitLab ends a diff after 1000 files.
const MAX_DIFF_PAGES: usize = 10;
/// The modes of links and submodules start differently.
const FILE_MODE_PREFIX: &str = "100";

/// The URLs of a file in the API, before and after a commit. None where the file does not exist.
#[derive(Debug, Default)]
pub(crate) struct ChangedFile {
    before: Option<String>,
    after: Option<String>,
}

type Changes = BTreeMap<String, ChangedFile>;

impl Repository {
    /// Returns for each commit the allowed files below `scope` that differ from its first parent.
    pub(crate) async fn changes(&self, commits: &[Commit], scope: &[String]) -> Result<Vec<Changes>, Error> {
        let mut all = Vec::new();
        // The parent of a commit is mostly the next one.
        let mut last_parent: Option<(String, BlobIds)> = None;
        for commit in commits {
            // GitLab lists only 100 files in a request, and the others at least 1000.
            if self.api.kind == Kind::GitLab
                && let Some(changes) = self.gitlab_diff(commit, scope).await?
            {
                all.push(changes);
                continue;
            }
            let after = match last_parent.take() {
                Some((id, files)) if id == commit.id => files,
                _ => self.files_below(&commit.id, scope).await?,
            };
            let before = match commit.parents.first() {
                Some(parent) => self.files_below(parent, scope).await?,
                None => BlobIds::new(),
            };
            all.push(self.compare(&before, &after));
            last_parent = commit.parents.first().map(|id| (id.clone(), before));
        }
        Ok(all)
    }

    /// Returns the texts before and after a commit, or None if one is too large or not UTF-8.
    pub(crate) async fn texts(&self, file: &ChangedFile) -> Result<Option<(String, String)>, Error> {
        let reads = try_join(
            self.version(file.before.as_deref()),
            self.version(file.after.as_deref()),
        );
        let (before, after) = reads.await?;
        Ok(before.zip(after))
    }

    async fn version(&self, url: Option<&str>) -> Result<Option<String>, Error> {
        match url {
            Some(url) => Ok(self.text_at(url).await?),
            None => Ok(Some(String::new())),
        }
    }

    fn compare(&self, before: &BlobIds, after: &BlobIds) -> Changes {
        let paths: BTreeSet<_> = before.keys().chain(after.keys()).collect();
        let mut changes = Changes::new();
        for path in paths {
            if before.get(path) != after.get(path) {
                let [before, after] = [before, after].map(|files| files.get(path).map(|blob| self.blob_url(blob)));
                changes.insert(path.clone(), ChangedFile { before, after });
            }
        }
        changes
    }

    /// Returns None if the diff is too large to name all files.
    ///
    /// <https://docs.gitlab.com/api/commits/>
    async fn gitlab_diff(&self, commit: &Commit, scope: &[String]) -> Result<Option<Changes>, Error> {
        let is_wanted = |path: &str| {
            let is_in_scope = scope.is_empty() || scope.iter().any(|start| Path::new(path).starts_with(start));
            is_in_scope && self.registration.allows(path)
        };
        let url = |path: &str, id: &str| format!("/repository/files/{}?ref={}", encode(path), encode(id));
        let (id, mut changes) = (encode(&commit.id), Changes::new());
        for page in 1..=MAX_DIFF_PAGES {
            let list = format!("/repository/commits/{id}/diff?per_page={DIFFS_PER_PAGE}&page={page}");
            let response = match self.api.get(&list).await {
                Err(failure) if failure.is_too_large() => return Ok(None),
                response => response?,
            };
            let diffs = response.as_array().ok_or_else(|| self.api.unexpected_response())?;
            for diff in diffs {
                let [old_path, new_path, old_mode, new_mode] =
                    ["old_path", "new_path", "a_mode", "b_mode"].map(|key| diff[key].as_str().unwrap_or_default());
                // Old versions leave out the paths of a large file.
                if new_path.is_empty() {
                    return Ok(None);
                }
                // A renamed file has two paths, of which only one may be allowed.
                let had_file = diff["new_file"] != true && old_mode.starts_with(FILE_MODE_PREFIX);
                if had_file
                    && is_wanted(old_path)
                    && let Some(parent) = commit.parents.first()
                {
                    changes.entry(old_path.to_owned()).or_default().before = Some(url(old_path, parent));
                }
                let has_file = diff["deleted_file"] != true && new_mode.starts_with(FILE_MODE_PREFIX);
                if has_file && is_wanted(new_path) {
                    changes.entry(new_path.to_owned()).or_default().after = Some(url(new_path, &commit.id));
                }
            }
            if diffs.len() < DIFFS_PER_PAGE {
                return Ok(Some(changes));
            }
        }
        Ok(None)
    }
}

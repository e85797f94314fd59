//! Lists and reads the files of a commit.

use super::{
    Entry, Kind, LINK_MODE, Repository,
    api::{Failure, encode},
    gitlab, trees,
};
use crate::{
    Error,
    edit::{self, Files, yaml},
    refuse,
    room::Room,
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use opsdeck_api::phrase;
use std::{collections::BTreeMap, path::Path};

/// Each file takes one request, and GitHub allows 900 per minute.
const MAX_FILES: usize = 500;
const CONCURRENT_READS: usize = 8;
/// Base64 and its line breaks add less than the size of a file.
const MAX_CONTENT_RESPONSE_BYTES: usize = 2 * edit::MAX_FILE_BYTES;

/// The ids of blobs by the paths of their files.
pub(crate) type BlobIds = BTreeMap<String, String>;

/// The content of a path before a change.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Original {
    Missing,
    Text(String),
    /// A link, a directory, a binary or large file, or a path below a link or a file.
    Other,
}

impl Repository {
    /// Returns the content of a path at a commit.
    pub async fn original(&self, commit: &str, path: &str) -> Result<Original, Error> {
        // The APIs list directories only, and those of a new file can be missing too.
        for directory in Path::new(path).ancestors().skip(1) {
            let entries = self.entries(commit, &directory.to_string_lossy()).await?;
            if entries.is_empty() {
                continue;
            }
            let overlaps =
                |entry: &Entry| Path::new(path).starts_with(&entry.path) || Path::new(&entry.path).starts_with(path);
            return Ok(match entries.into_iter().find(overlaps) {
                None => Original::Missing,
                Some(entry) if entry.path != path || entry.mode == LINK_MODE => Original::Other,
                Some(entry) => (self.read(entry).await?).map_or(Original::Other, |(_, text)| Original::Text(text)),
            });
        }
        Ok(Original::Missing)
    }

    /// Returns the files at or below `paths`, or all files without any. Leaves out links, which can
    /// lead elsewhere.
    pub(crate) async fn files_below(&self, commit: &str, paths: &[String]) -> Result<BlobIds, Error> {
        let too_large = || {
            let (url, setting) = (&self.registration.url, self.registration.setting("paths"));
            Error::Refused(phrase!("{url} has too many files to list. Narrow {setting}."))
        };
        let (whole_repository, mut files) = ([String::new()], BlobIds::new());
        for path in if paths.is_empty() { &whole_repository[..] } else { paths } {
            let mut entries = self.try_entries(commit, path).await?.ok_or_else(too_large)?;
            // The APIs list directories only.
            if entries.is_empty() {
                let directory = path.rsplit_once('/').map_or("", |(directory, _)| directory);
                entries = self.try_entries(commit, directory).await?.ok_or_else(too_large)?;
                entries.retain(|entry| entry.path == *path);
            }
            entries.retain(|entry| entry.mode != LINK_MODE && self.registration.allows(&entry.path));
            files.extend(entries.into_iter().map(|entry| (entry.path, entry.blob)));
        }
        Ok(files)
    }

    /// Returns the texts of the YAML files below the registered paths.
    pub async fn manifests(&self, commit: &str) -> Result<Files, Error> {
        let mut entries = self.registered_entries(commit).await?;
        entries.retain(|entry| is_yaml(&entry.path) && entry.mode != LINK_MODE);
        let (url, setting) = (&self.registration.url, self.registration.setting("paths"));
        match entries.len() {
            0 => refuse(phrase!("{url} has no YAML files there. Correct {setting}.")),
            1..=MAX_FILES => self.read_all(entries).await,
            _ => Err(self.too_large()),
        }
    }

    /// Returns all files. In a repository that is too large, returns those of the registered paths.
    pub(super) async fn all_entries(&self, commit: &str) -> Result<Vec<Entry>, Error> {
        match self.try_entries(commit, "").await? {
            Some(entries) if entries.is_empty() => refuse(phrase!("{} has no commit {commit}.", self.registration.url)),
            Some(entries) => Ok(entries),
            None if self.registration.paths.is_empty() => Err(self.too_large()),
            None => self.registered_entries(commit).await,
        }
    }

    pub(super) async fn entries(&self, commit: &str, directory: &str) -> Result<Vec<Entry>, Error> {
        self.try_entries(commit, directory)
            .await?
            .ok_or_else(|| self.too_large())
    }

    async fn try_entries(&self, commit: &str, directory: &str) -> Result<Option<Vec<Entry>>, Failure> {
        match self.api.kind {
            Kind::GitHub | Kind::Gitea => trees::list(&self.api, commit, directory).await,
            Kind::GitLab => gitlab::list(&self.api, commit, directory).await,
        }
    }

    async fn registered_entries(&self, commit: &str) -> Result<Vec<Entry>, Error> {
        let (paths, whole_repository, mut entries) = (&self.registration.paths, [String::new()], Vec::new());
        for path in if paths.is_empty() { &whole_repository[..] } else { paths } {
            // The APIs list directories only.
            let directory = match is_yaml(path) {
                true => path.rsplit_once('/').map_or("", |(directory, _)| directory),
                false => path,
            };
            entries.extend(self.entries(commit, directory).await?);
        }
        entries.retain(|entry| self.registration.allows(&entry.path));
        entries.sort_by(|a, b| a.path.cmp(&b.path));
        entries.dedup_by(|a, b| a.path == b.path);
        Ok(entries)
    }

    /// A search of some of the files could miss the second place of a value.
    fn too_large(&self) -> Error {
        Error::Refused(phrase!(
            "{} has too many files to search. Limit spec.paths of a SourceRepository to directories with at most \
             {MAX_FILES} YAML files.",
            self.registration.url
        ))
    }

    async fn read_all(&self, entries: Vec<Entry>) -> Result<Files, Error> {
        let reads = stream::iter(entries).map(|entry| self.read(entry));
        let mut reads = reads.buffer_unordered(CONCURRENT_READS);
        let (mut files, mut room) = (Files::new(), Room::new());
        while let Some(file) = reads.try_next().await? {
            if let Some((path, text)) = file {
                room.spend(yaml::size(&text))?;
                files.insert(path, text);
            }
        }
        Ok(files)
    }

    /// Returns the path and text of a file, or None if it is too large or not UTF-8.
    pub(super) async fn read(&self, entry: Entry) -> Result<Option<(String, String)>, Failure> {
        let text = self.text_at(&self.blob_url(&entry.blob)).await?;
        Ok(text.map(|text| (entry.path, text)))
    }

    pub(super) fn blob_url(&self, blob: &str) -> String {
        match self.api.kind {
            Kind::GitHub | Kind::Gitea => format!("/git/blobs/{}", encode(blob)),
            Kind::GitLab => format!("/repository/blobs/{}", encode(blob)),
        }
    }

    /// Reads a file from its URL in the API. Returns None if it is too large or not UTF-8.
    pub(super) async fn text_at(&self, url: &str) -> Result<Option<String>, Failure> {
        let blob = match self.api.get_at_most(url, MAX_CONTENT_RESPONSE_BYTES).await {
            Err(failure) if failure.is_too_large() => return Ok(None),
            blob => blob?,
        };
        // GitHub wraps the lines.
        let encoded = blob["content"].as_str().unwrap_or_default().replace('\n', "");
        let bytes = BASE64_STANDARD
            .decode(encoded)
            .map_err(|_| self.api.unexpected_response())?;
        // Of a file above its own limit, Gitea sends the size without the content.
        let is_withheld = bytes.is_empty() && blob["size"].as_u64().is_some_and(|size| size > 0);
        if is_withheld || bytes.len() > edit::MAX_FILE_BYTES {
            return Ok(None);
        }
        Ok(String::from_utf8(bytes).ok())
    }
}

fn is_yaml(path: &str) -> bool {
    [".yaml", ".yml", "/Kustomization"]
        .iter()
        .any(|end| path.ends_with(end))
        || path == "Kustomization"
}

//! Finds the commits that led to a problem, and computes the files of a pull request.
//!
//! A synced revision is only the head of a shared branch. So two revisions are compared within the
//! object's sources, and the log only names the commits of a difference.

mod blame;
mod hydrator;
mod reader;
mod step;
pub mod suspects;

pub use blame::{Blame, Suspect};
pub use reader::Reader;

use crate::{
    Error, diff, edit, refuse,
    revert::{self, FileChange},
};
use blame::paths;
use futures_util::future::try_join_all;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};
use opsdeck_masking::Credentials;
use opsdeck_remediation::{DiffLine, ObjectRef, PreparedFix};
use std::{cmp::Reverse, collections::BTreeMap};
use suspects::Clues;

/// Each revision and each commit takes some requests.
const MAX_REVISIONS: usize = 10;
const MAX_COMMITS: usize = 20;
const MAX_LOGGED_FILES: usize = 20;
const MAX_SYNC_AGE: SignedDuration = SignedDuration::from_hours(30 * 24);

/// The commits and files of a repository.
pub trait History: Sync {
    /// Returns the latest commits up to `commit` that changed a file, newest first.
    fn log(&self, commit: &str, path: &str) -> impl Future<Output = Result<Vec<Commit>, Error>> + Send;

    /// Returns the paths of all files with the ids of their blobs. A link has none.
    fn blobs(&self, commit: &str) -> impl Future<Output = Result<Blobs, Error>> + Send;

    /// Returns None for a large or binary file.
    fn text(&self, blob: &str) -> impl Future<Output = Result<Option<String>, Error>> + Send;
}

/// A commit with its changes that concern the object.
type OwnCommit = (Commit, Vec<FileChange>);
pub type Blobs = BTreeMap<String, Option<String>>;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Commit {
    pub id: String,
    pub parents: Vec<String>,
    pub author: String,
    pub title: String,
    /// The page for people.
    pub url: String,
    /// The time of the committer.
    pub time: Timestamp,
}

/// The content of a pull request.
#[derive(Clone, Debug, Default)]
pub struct Changeset {
    /// The new texts. None deletes the file.
    pub files: BTreeMap<String, Option<String>>,
    /// Masked.
    pub diff: Vec<DiffLine>,
    pub warnings: Vec<Phrase>,
}

/// A move of the cluster from one revision to the next.
struct Move {
    from: String,
    to: String,
    at: Timestamp,
}

// === impl Commit ===

impl Commit {
    fn range(&self) -> Option<(String, String)> {
        Some((self.parents.first()?.clone(), self.id.clone()))
    }
}

// === impl Changeset ===

impl Changeset {
    pub fn add(&mut self, path: String, before: &str, after: Option<String>, live: &Credentials) {
        let text = after.as_deref().unwrap_or_default();
        if text != before {
            self.diff.extend(diff::of_file(&path, before, text, live));
            self.warnings.extend(edit::automation_warnings(before, text));
            self.files.insert(path, after);
        }
    }
}

// === impl Reader ===

impl<H: History> Reader<'_, H> {
    /// Returns the files of `head` without the object's part of the ranges.
    pub async fn revert(&mut self, ranges: &[(String, String)], head: &str) -> Result<Changeset, Error> {
        let (mut current, mut files) = (self.version(head).await?, BTreeMap::new());
        for (good, bad) in ranges {
            let changes = self.separable_changes(good, bad).await?;
            self.read(head, &mut current.tree, paths(&changes)).await?;
            for change in changes {
                let Ok(text) = change.revert_in(&current) else {
                    return self.conflict(bad, head, &change).await;
                };
                current.set(&change.path, text.clone().unwrap_or_default());
                files.insert(change.path, text);
            }
            current.feed = self.feed(&current.tree);
        }
        let mut changeset = self.changeset(head, files).await?;
        if changeset.files.is_empty() {
            return refuse("The branch no longer has the change. Sync the cluster with Git.");
        }
        let mut before = self.version(head).await?.tree;
        self.read(head, &mut before, Vec::from_iter(changeset.files.keys().cloned()))
            .await?;
        let others = self.sources.also_changed(self.checkout, &before, &current.tree);
        if !others.is_empty() {
            changeset
                .warnings
                .push(phrase!("The revert can also change {}.", list(&others)));
        }
        Ok(changeset)
    }

    /// Returns the files of `head` with the new values of a fix.
    pub async fn edit(&mut self, fix: &PreparedFix, head: &str) -> Result<Changeset, Error> {
        let tree = self.with_neighbours(head).await?;
        let edit = edit::in_sources(fix, self.sources, self.checkout, &tree)?;
        let files = BTreeMap::from_iter(edit.files.into_iter().map(|(path, text)| (path, Some(text))));
        let mut changeset = self.changeset(head, files).await?;
        changeset.warnings.retain(|warning| !edit.warnings.contains(warning));
        changeset.warnings.extend(edit.warnings);
        Ok(changeset)
    }

    async fn changeset(&mut self, head: &str, files: BTreeMap<String, Option<String>>) -> Result<Changeset, Error> {
        let (mut tree, mut changeset) = (self.with_neighbours(head).await?, Changeset::default());
        let paths = Vec::from_iter(files.keys().cloned());
        self.read(head, &mut tree, paths).await?;
        let live = self.live_credentials();
        let shared = self.feed(&tree).shared;
        for (path, after) in files {
            let mut others = self.sources.also_fed(self.checkout, &tree, &path);
            others.extend(shared.iter().filter(|it| it.0 == path).map(|it| it.1.clone()));
            let others = list(&others);
            if !others.is_empty() {
                changeset.warnings.push(phrase!("{path} also feeds {others}."));
            }
            let before = tree.texts.get(&path).and_then(Option::as_deref);
            changeset.add(path, before.unwrap_or_default(), after, &live);
        }
        Ok(changeset)
    }

    async fn conflict<T>(&mut self, bad: &str, head: &str, change: &FileChange) -> Result<T, Error> {
        let later = self.commits_between(bad, head, std::slice::from_ref(change)).await?;
        let later = later
            .iter()
            .map(|(it, _)| phrase!(" Commit {:.7} by {}: {}.", it.id, it.author, it.title));
        refuse(phrase!(
            "The revert conflicts with later changes of {}.{} Edit the file by hand.",
            change.path,
            Phrase::join(later, "")
        ))
    }

    /// Returns the latest syncs, newest first. Without a history, each commit counts as one.
    async fn moves(&mut self, clues: &Clues) -> Result<Vec<Move>, Error> {
        let checkout = self.checkout;
        let mut moves = Vec::from_iter(checkout.history.windows(2).rev().map(|pair| Move {
            from: pair[0].commit.clone(),
            to: pair[1].commit.clone(),
            at: pair[1].at,
        }));
        // Flux records one revision twice if its variables arrive after its files.
        moves.retain(|it| it.from != it.to || checkout.owner.kind != "Kustomization");
        if let (true, Some(synced)) = (moves.is_empty(), &checkout.synced) {
            let feed = self.version(synced).await?.feed;
            let paths = Vec::from_iter(feed.paths().map(str::to_owned));
            for commit in self.log(synced, &paths).await? {
                let (to, at) = (commit.id, commit.time);
                let parent = commit
                    .parents
                    .into_iter()
                    .next()
                    .filter(|_| Some(at) >= clues.created_at);
                moves.extend(parent.map(|from| Move { from, to, at }));
            }
        }
        moves.retain(|it| it.from != it.to && clues.onset.duration_since(it.at) <= MAX_SYNC_AGE);
        moves.truncate(MAX_REVISIONS);
        Ok(moves)
    }

    /// Returns the commits of a range that have made its changes.
    async fn commits_between(&mut self, from: &str, to: &str, changes: &[FileChange]) -> Result<Vec<OwnCommit>, Error> {
        let commits = self.log_between(from, to, &paths(changes)).await?;
        if let [only] = commits.as_slice() {
            return Ok(vec![(only.clone(), changes.to_vec())]);
        }
        let mut found = Vec::new();
        for commit in commits {
            let Some(parent) = commit.parents.first() else { continue };
            let changes = self.changes(parent, &commit.id).await?;
            if !changes.is_empty() {
                found.push((commit, changes));
            }
        }
        // A merge repeats the changes of its branch.
        if found.iter().any(|(commit, _)| commit.parents.len() == 1) {
            found.retain(|(commit, _)| commit.parents.len() == 1);
        }
        Ok(found)
    }

    /// Refuses changes whose revert would not restore exactly the object's part.
    async fn separable_changes(&mut self, from: &str, to: &str) -> Result<Vec<FileChange>, Error> {
        let (good, bad) = self.pair(from, to).await?;
        let (changes, mut result) = (revert::changes(&good, &bad), bad.clone());
        changes.iter().for_each(|it| result.set(&it.path, it.reverted()));
        for (path, text) in &good.tree.texts {
            result.tree.texts.entry(path.clone()).or_insert_with(|| text.clone());
        }
        result.feed = self.feed(&result.tree);
        match changes
            .iter()
            .find(|it| !revert::is_exact(&it.path, [&good, &bad, &result]))
        {
            Some(FileChange { path, .. }) => refuse(phrase!(
                "Opsdeck cannot separate the change of {} from the other changes of {path}. Edit the file by hand.",
                self.sources.object
            )),
            None => Ok(changes),
        }
    }

    async fn changes(&mut self, from: &str, to: &str) -> Result<Vec<FileChange>, Error> {
        let (before, after) = self.pair(from, to).await?;
        Ok(revert::changes(&before, &after))
    }

    async fn log_between(&self, from: &str, to: &str, paths: &[String]) -> Result<Vec<Commit>, Error> {
        let (known, mut commits) = futures_util::future::try_join(self.log(from, paths), self.log(to, paths)).await?;
        commits.retain(|commit| !known.contains(commit));
        commits.truncate(MAX_COMMITS);
        Ok(commits)
    }

    async fn log(&self, commit: &str, paths: &[String]) -> Result<Vec<Commit>, Error> {
        let logs = Vec::from_iter(
            paths
                .iter()
                .take(MAX_LOGGED_FILES)
                .map(|path| self.history.log(commit, path)),
        );
        let mut commits = Vec::new();
        for commit in try_join_all(logs).await?.into_iter().flatten() {
            if !commits.contains(&commit) {
                commits.push(commit);
            }
        }
        commits.sort_by_key(|commit| Reverse(commit.time));
        Ok(commits)
    }
}

fn list(objects: &[ObjectRef]) -> String {
    Vec::from_iter(
        objects
            .iter()
            .map(|it| format!("{} {}/{}", it.kind, it.namespace, it.name)),
    )
    .join(", ")
}

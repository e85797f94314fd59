//! Finds the commits that led to a problem, and computes the files of a pull request.
//!
//! A synced revision is only the head of a shared branch. So two revisions are compared within the
//! object's sources, and the log only names the commits of a difference.

mod reader;
pub mod suspects;

pub use reader::Reader;

use crate::{
    Error, diff, edit, refuse,
    revert::{self, FileChange},
};
use futures_util::future::try_join_all;
use jiff::{SignedDuration, Timestamp};
use opsdeck_masking::Credentials;
use opsdeck_remediation::{DiffLine, PreparedFix};
use std::{cmp::Reverse, collections::BTreeMap};
use suspects::{Clues, Step};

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

/// A commit with its files that concern the object.
pub type OwnCommit = (Commit, Vec<String>);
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

/// The changes in Git that explain a problem, newest first.
#[derive(Clone, Debug, Default)]
pub struct Blame {
    pub commits: Vec<OwnCommit>,
    /// Pairs of a good and a bad revision. Without the sync that has created the object.
    pub ranges: Vec<(String, String)>,
    /// The commits have written values that the diagnosis blames.
    pub has_values: bool,
    /// The revert of the ranges, regardless of later commits.
    pub diff: Vec<DiffLine>,
}

/// The content of a pull request.
#[derive(Clone, Debug, Default)]
pub struct Changeset {
    /// The new texts. None deletes the file.
    pub files: BTreeMap<String, Option<String>>,
    /// Masked.
    pub diff: Vec<DiffLine>,
    pub warnings: Vec<String>,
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
    pub async fn blame(&mut self, clues: &Clues) -> Result<Blame, Error> {
        let (moves, kind) = (self.moves(clues).await?, self.sources.object.kind.clone());
        let revisions = Vec::from_iter(moves.iter().flat_map(|it| [it.from.clone(), it.to.clone()]));
        self.prefetch(revisions).await;
        let (mut steps, mut details) = (Vec::new(), Vec::new());
        for Move { from, to, at } in moves {
            let (good, bad) = match self.pair(&from, &to).await {
                // A forced push can remove an old revision.
                Err(Error::Refused(_)) if !steps.is_empty() => break,
                pair => pair?,
            };
            let changes = revert::changes(&good, &bad);
            // The revert would delete the object.
            let is_first = good.feed.paths().next().is_none() || (clues.created_at >= Some(at) && !good.defines(&kind));
            if !changes.is_empty() {
                steps.push(step(&changes, &kind, at));
                details.push((from, to, changes, is_first));
            }
        }
        let (mut blame, live) = (Blame::default(), Credentials::of([&self.sources.live]));
        for index in suspects::select(&steps, clues) {
            let (good, bad, changes, is_first) = &details[index];
            let paths = Vec::from_iter(changes.iter().map(|change| change.path.clone()));
            let all = self.commits_between(good, bad, &paths).await?;
            let commits = self.without_preparations(&all, clues).await?;
            let ranges = match commits.len() {
                count if count == 0 || *is_first => Vec::new(),
                count if count == all.len() => vec![(good.clone(), bad.clone())],
                _ => Vec::from_iter(commits.iter().filter_map(|(commit, _)| commit.range())),
            };
            for (good, bad) in ranges {
                for change in self.changes(&good, &bad).await? {
                    (blame.diff).extend(diff::of_file(&change.path, &change.bad, &change.reverted(), &live));
                }
                blame.ranges.push((good, bad));
            }
            blame.commits.extend(commits);
        }
        blame.has_values = (clues.values.iter()).any(|(from, to)| !suspects::writers(&steps, from, to).is_empty());
        blame.commits.truncate(MAX_COMMITS);
        blame.diff = diff::shortened(blame.diff);
        Ok(blame)
    }

    /// Returns the files of `head` without the object's part of the ranges.
    pub async fn revert(&mut self, ranges: &[(String, String)], head: &str) -> Result<Changeset, Error> {
        let (mut current, mut files) = (self.version(head).await?, BTreeMap::new());
        for (good, bad) in ranges {
            let changes = self.separable_changes(good, bad).await?;
            let paths = Vec::from_iter(changes.iter().map(|change| change.path.clone()));
            self.read(head, &mut current.tree, paths).await?;
            for change in changes {
                let Ok(text) = change.revert_in(&current) else {
                    return self.conflict(bad, head, change.path).await;
                };
                current.set(&change.path, text.clone().unwrap_or_default());
                files.insert(change.path, text);
            }
            current.feed = self.sources.feed(self.checkout, &current.tree);
        }
        let changeset = self.changeset(head, files).await?;
        if changeset.files.is_empty() {
            return refuse("The branch no longer has the change. Sync the cluster with Git.");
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
        let live = Credentials::of([&self.sources.live]);
        for (path, after) in files {
            let others = self.sources.also_fed(self.checkout, &tree, &path).into_iter();
            let others =
                Vec::from_iter(others.map(|it| format!("{} {}/{}", it.kind, it.namespace, it.name))).join(", ");
            if !others.is_empty() {
                changeset.warnings.push(format!("{path} also feeds {others}."));
            }
            let before = tree.texts.get(&path).and_then(Option::as_deref);
            changeset.add(path, before.unwrap_or_default(), after, &live);
        }
        Ok(changeset)
    }

    async fn conflict<T>(&mut self, bad: &str, head: &str, path: String) -> Result<T, Error> {
        let later = self.commits_between(bad, head, std::slice::from_ref(&path)).await?;
        let later = later
            .iter()
            .map(|(it, _)| format!(" Commit {:.7} by {}: {}.", it.id, it.author, it.title));
        refuse(format!(
            "The revert conflicts with later changes of {path}.{} Edit the file by hand.",
            later.collect::<String>()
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

    /// Drops the commits that only moved a good value. They cause no sync, so they count to the
    /// next.
    async fn without_preparations(&mut self, commits: &[OwnCommit], clues: &Clues) -> Result<Vec<OwnCommit>, Error> {
        let (mut kept, mut later) = (Vec::new(), Vec::new());
        for own in commits {
            let changes = match own.0.range().filter(|_| commits.len() > 1) {
                Some((parent, id)) => self.changes(&parent, &id).await?,
                None => Vec::new(),
            };
            let step = step(&changes, &self.sources.object.kind, own.0.time);
            if !step.only_moves_good_value(&later, clues) {
                kept.push(own.clone());
            }
            later.push(step);
        }
        Ok(kept)
    }

    /// Returns the commits of a range that changed the object's parts of these files.
    async fn commits_between(&mut self, from: &str, to: &str, paths: &[String]) -> Result<Vec<OwnCommit>, Error> {
        let (known, mut commits) = futures_util::future::try_join(self.log(from, paths), self.log(to, paths)).await?;
        commits.retain(|commit| !known.contains(commit));
        commits.truncate(MAX_COMMITS);
        if let [only] = commits.as_slice() {
            return Ok(vec![(only.clone(), paths.to_vec())]);
        }
        let mut found = Vec::new();
        for commit in commits {
            let Some(parent) = commit.parents.first() else { continue };
            let changes = self.changes(parent, &commit.id).await?;
            if !changes.is_empty() {
                found.push((commit, Vec::from_iter(changes.into_iter().map(|change| change.path))));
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
        result.feed = self.sources.feed(self.checkout, &result.tree);
        match changes
            .iter()
            .find(|it| !revert::is_exact(&it.path, [&good, &bad, &result]))
        {
            Some(FileChange { path, .. }) => refuse(format!(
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

fn step(changes: &[FileChange], kind: &str, at: Timestamp) -> Step {
    let (removed, added) = changes.iter().map(FileChange::texts).unzip();
    Step {
        at,
        removed,
        added,
        is_indirect: changes.iter().any(|change| change.is_outside(kind)),
    }
}

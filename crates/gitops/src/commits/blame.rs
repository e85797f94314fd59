//! Names the commits of the suspected syncs, and decides which of them Opsdeck offers to revert.

use super::{
    Commit, History, MAX_COMMITS, Move, Reader,
    suspects::{self, Clues, Step},
};
use crate::{
    Error, diff,
    revert::{self, FileChange},
};
use opsdeck_diagnosis::{Change, Weight};
use opsdeck_masking::Credentials;
use opsdeck_remediation::DiffLine;
use std::slice;

/// Limits the search outside the followed files. Each file takes two requests.
const MAX_SEARCHED_SYNCS: usize = 3;
const MAX_SEARCHED_FILES: usize = 40;

/// The changes in Git that explain a problem, newest first.
#[derive(Clone, Debug, Default)]
pub struct Blame {
    pub commits: Vec<Suspect>,
    /// Pairs of a good and a bad revision. Without the sync that has created the object.
    pub ranges: Vec<(String, String)>,
    /// The revert of the ranges, regardless of later commits.
    pub diff: Vec<DiffLine>,
}

#[derive(Clone, Debug)]
pub struct Suspect {
    pub commit: Commit,
    /// The changed files that concern the object.
    pub files: Vec<String>,
    /// None for a commit that came after the problem began.
    pub weight: Option<Weight>,
    /// The revert would switch authentication off, or restore a replaced credential.
    pub protects: bool,
    /// No followed line has the suspected value.
    pub is_untraced: bool,
}

impl Suspect {
    pub fn is_by_time_alone(&self) -> bool {
        self.weight.is_some_and(|it| it.blame == opsdeck_diagnosis::Blame::Time)
    }
}

impl<H: History> Reader<'_, H> {
    pub async fn blame(&mut self, clues: &Clues) -> Result<Blame, Error> {
        let (moves, kind) = (self.moves(clues).await?, self.sources.object.kind.clone());
        let revisions = Vec::from_iter(moves.iter().flat_map(|it| [it.from.clone(), it.to.clone()]));
        self.prefetch(revisions).await;
        let (mut steps, mut details) = (Vec::new(), Vec::new());
        for Move { from, to, at } in &moves {
            let (good, bad) = match self.pair(from, to).await {
                // A forced push can remove an old revision.
                Err(Error::Refused(_)) if !steps.iter().all(Step::is_empty) => break,
                pair => pair?,
            };
            let changes = revert::changes(&good, &bad);
            // The revert would delete the object.
            let is_first =
                good.feed.paths().next().is_none() || (clues.created_at >= Some(*at) && !good.defines(&kind));
            steps.push(Step::new(&changes, &kind, *at));
            details.push((changes, is_first));
        }
        let (selection, mut blame) = (suspects::select(&steps, clues), Blame::default());
        if let Some(change) = selection.untraced {
            let mut nearest = Vec::from_iter(0..steps.len());
            nearest.sort_by_key(|&index| clues.gap(change, &steps[index]));
            for index in nearest.into_iter().take(MAX_SEARCHED_SYNCS) {
                blame.commits = self.search_all_files(&moves[index], change, clues).await?;
                if !blame.commits.is_empty() {
                    return Ok(blame);
                }
            }
        }
        for (&index, &weight) in &selection.syncs {
            let (Move { from, to, at }, (changes, is_first)) = (&moves[index], &details[index]);
            let all = self.commits_between(from, to, changes).await?;
            let parts = Vec::from_iter(all.iter().map(|(_, changes)| Step::new(changes, &kind, *at)));
            let (protecting, mut ranges) = (clues.protecting(&steps, index, &parts), Vec::new());
            for position in selection.commits(&parts, clues) {
                let (commit, changes) = &all[position];
                // The sync that is nearest to a change can be a later one.
                let weight = weight.filter(|_| !clues.is_after_onset(commit.time));
                // The version of a chart stands for the values that the chart has.
                let is_untraced = selection.untraced.is_some() && !parts[position].is_upgrade();
                ranges.extend(commit.range().filter(|_| weight.is_some() && !is_untraced && !is_first));
                blame.commits.push(Suspect {
                    commit: commit.clone(),
                    files: paths(changes),
                    weight,
                    protects: !is_first && (protecting.contains(&position) || changes.iter().any(FileChange::protects)),
                    is_untraced,
                });
            }
            let is_whole = !all.is_empty() && ranges.len() == all.len();
            blame.ranges.extend(if is_whole {
                vec![(from.clone(), to.clone())]
            } else {
                ranges
            });
        }
        // The revert of the other suspects would leave a refused client refused.
        if blame.commits.iter().any(|it| it.protects && it.weight.is_some()) {
            blame.ranges.clear();
        }
        let live = Credentials::of([&self.sources.live]);
        for (good, bad) in &blame.ranges {
            for change in self.changes(good, bad).await? {
                (blame.diff).extend(diff::of_file(&change.path, &change.bad, &change.reverted(), &live));
            }
        }
        blame.commits.truncate(MAX_COMMITS);
        blame.diff = diff::shortened(blame.diff);
        Ok(blame)
    }

    /// Returns the commits of a sync that replace the old value by the new one in any file. Their
    /// lines can be those of another team, so they are neither shown nor reverted.
    async fn search_all_files(&mut self, sync: &Move, change: &Change, clues: &Clues) -> Result<Vec<Suspect>, Error> {
        let object = &self.sources.object;
        let likeness = |path: &str| [&object.name, &object.namespace].map(|name| path.contains(name.as_str()));
        let has_value = |file: &FileChange| Step::new(slice::from_ref(file), "", sync.at).makes(change);
        let mut changed = self.changed_paths(&sync.from, &sync.to);
        changed.sort_by_key(|path| std::cmp::Reverse(likeness(path)));
        changed.truncate(MAX_SEARCHED_FILES);
        let mut files = self.whole_changes(&sync.from, &sync.to, &changed).await?;
        files.retain(has_value);
        let best = files.iter().map(|file| likeness(&file.path)).max();
        files.retain(|file| Some(likeness(&file.path)) == best);
        let (candidates, mut found) = (paths(&files), Vec::new());
        for commit in self.log_between(&sync.from, &sync.to, &candidates).await? {
            let [parent] = commit.parents.as_slice() else { continue };
            let mut files = self.whole_changes(parent, &commit.id, &candidates).await?;
            files.retain(has_value);
            found.extend((!files.is_empty()).then(|| Suspect {
                commit,
                files: paths(&files),
                weight: clues.weigh_value(change, None),
                protects: change.protects,
                is_untraced: true,
            }));
        }
        Ok(found)
    }
}

pub(super) fn paths(changes: &[FileChange]) -> Vec<String> {
    changes.iter().map(|change| change.path.clone()).collect()
}

//! Names the commits of the suspected syncs, and decides which of them Opsdeck offers to revert.

use super::{
    Commit, History, MAX_COMMITS, Move, Reader,
    step::count_writers,
    suspects::{self, Clues, Step},
};
use crate::{
    Error, diff,
    revert::{self, FileChange},
};
use opsdeck_api::Phrase;
use opsdeck_diagnosis::{Change, Weight};
use opsdeck_remediation::DiffLine;
use std::{collections::BTreeSet, path::Path, slice};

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
    /// Describes the sources that were not followed.
    pub unfollowed: BTreeSet<Phrase>,
}

#[derive(Clone, Debug, Default)]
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
    /// The commit has changed a Secret, whose earlier value can be revoked.
    pub is_secret: bool,
}

/// The search for a suspected value outside the followed files of one sync.
#[derive(Clone, Copy)]
struct Search<'a> {
    change: &'a Change,
    /// The sync is the one that has brought the change.
    is_own_sync: bool,
    /// That sync has changed no followed line.
    is_unexplained: bool,
}

/// The result of a search in one file. A later variant is the better one.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Found {
    /// Another version of a chart or of a remote base.
    Version,
    Value {
        is_replaced: bool,
    },
}

impl Suspect {
    pub fn is_by_time_alone(&self) -> bool {
        self.weight.is_some_and(|it| it.blame == opsdeck_diagnosis::Blame::Time)
    }
}

impl<H: History> Reader<'_, H> {
    pub async fn blame(&mut self, clues: &Clues) -> Result<Blame, Error> {
        let mut blame = self.suspects(clues).await?;
        let checkout = self.checkout;
        if let Some(last) = checkout.history.last() {
            blame.unfollowed = self.version(&last.commit).await?.feed.unfollowed;
        }
        // The revert of the other suspects would leave a refused client refused.
        if blame.commits.iter().any(|it| it.protects && it.weight.is_some()) {
            blame.ranges.clear();
        }
        let live = self.live_credentials();
        for (good, bad) in &blame.ranges {
            for change in self.changes(good, bad).await? {
                (blame.diff).extend(diff::of_file(&change.path, &change.bad, &change.reverted(), &live));
            }
        }
        blame.commits.truncate(MAX_COMMITS);
        blame.diff = diff::shortened(blame.diff);
        Ok(blame)
    }

    async fn suspects(&mut self, clues: &Clues) -> Result<Blame, Error> {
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
            details.push((changes, is_first, revert::changed_secrets(&good, &bad)));
        }
        let (mut selection, mut blame) = (suspects::select(&steps, clues), Blame::default());
        let is_explained =
            self.sources.has_remote_chart() && selection.syncs.keys().any(|&index| steps[index].is_upgrade());
        if let Some(change) = selection.untraced.filter(|_| !is_explained) {
            let mut nearest = Vec::from_iter(0..steps.len());
            nearest.sort_by_key(|&index| clues.gap(change, &steps[index]));
            for index in nearest.into_iter().take(MAX_SEARCHED_SYNCS) {
                let is_own_sync = clues.sync_of(&steps, change) == Some(index);
                let search = Search {
                    change,
                    is_own_sync,
                    is_unexplained: is_own_sync && steps[index].is_empty(),
                };
                blame = self.search_all_files(&moves[index], search, clues).await?;
                if !blame.commits.is_empty() {
                    return Ok(blame);
                }
            }
        }
        let mut with_secrets = (0..steps.len()).filter(|&index| !details[index].2.is_empty());
        let secret = with_secrets.find_map(|index| Some((index, selection.weigh_secret(&steps, index, clues)?)));
        if let Some((index, weight)) = secret {
            blame.commits = self.secret_commits(&moves[index], &details[index].2, weight).await?;
            selection.syncs.retain(|&other, _| other <= index);
        }
        let has_other_cause = secret.is_some() || self.sources.fails_health_check();
        for (&index, &weight) in &selection.syncs {
            let (Move { from, to, at }, (changes, is_first, _)) = (&moves[index], &details[index]);
            let all = self.commits_between(from, to, changes).await?;
            let parts = Vec::from_iter(all.iter().map(|(_, changes)| Step::new(changes, &kind, *at)));
            let (protecting, mut ranges) = (clues.protecting(&steps, index, &parts), Vec::new());
            for position in selection.commits(&parts, clues) {
                let (commit, changes) = &all[position];
                // The sync that is nearest to a change can be a later one.
                let weight = weight.filter(|_| !clues.is_after_onset(commit.time));
                // The version of a chart stands for the values that the chart has.
                let is_untraced = has_other_cause || (selection.untraced.is_some() && !parts[position].is_upgrade());
                if blame.commits.iter().any(|it| it.is_secret && it.commit == *commit) {
                    continue;
                }
                ranges.extend(commit.range().filter(|_| weight.is_some() && !is_untraced && !is_first));
                blame.commits.push(Suspect {
                    commit: commit.clone(),
                    files: paths(changes),
                    weight,
                    protects: !is_first && (protecting.contains(&position) || changes.iter().any(FileChange::protects)),
                    is_untraced,
                    is_secret: false,
                });
            }
            let is_whole = !all.is_empty() && ranges.len() == all.len();
            blame.ranges.extend(if is_whole {
                vec![(from.clone(), to.clone())]
            } else {
                ranges
            });
        }
        Ok(blame)
    }

    async fn secret_commits(&mut self, sync: &Move, paths: &[String], weight: Weight) -> Result<Vec<Suspect>, Error> {
        let mut found = Vec::new();
        for commit in self.log_between(&sync.from, &sync.to, paths).await? {
            let [parent] = commit.parents.as_slice() else { continue };
            let (good, bad) = self.pair(parent, &commit.id).await?;
            let files = revert::changed_secrets(&good, &bad);
            found.extend((!files.is_empty()).then(|| Suspect {
                commit,
                files,
                weight: Some(weight),
                is_secret: true,
                ..Suspect::default()
            }));
        }
        Ok(found)
    }

    /// Returns the commits of a sync that write the new value into a line of the object, in any
    /// file. Without one, a new version in such a line can stand for the value.
    ///
    /// The line is only recognized by names. So it is shown and reverted only if no other line of
    /// the sync has the value, and a source of the object that is not followed can read it.
    async fn search_all_files(&mut self, sync: &Move, search: Search<'_>, clues: &Clues) -> Result<Blame, Error> {
        let (sources, change) = (self.sources, search.change);
        let opaque = self.version(&sync.to).await?.feed.opaque;
        let ownership = sources.ownership(self.checkout, &opaque);
        let is_readable = |file: &FileChange| opaque.iter().any(|it| Path::new(&file.path).starts_with(it));
        let object = &sources.object;
        let likeness = |path: &str| [&object.name, &object.namespace].map(|name| path.contains(name.as_str()));
        let clue_of = |file: &FileChange| {
            let (lines, added) = file.added_lines();
            let has_own = |holds: &dyn Fn(&Step) -> bool| {
                let mut found = added.iter().filter(|&&line| holds(&Step::of_line(lines[line])));
                found.any(|&line| ownership.has_line(&file.path, &lines, line))
            };
            if has_own(&|line| line.sets(change)) {
                let is_replaced = Step::new(slice::from_ref(file), "", sync.at).makes(change);
                return (is_replaced || search.is_unexplained).then_some(Found::Value { is_replaced });
            }
            (search.is_unexplained && has_own(&Step::is_upgrade)).then_some(Found::Version)
        };
        let mut changed = self.changed_paths(&sync.from, &sync.to);
        changed.sort_by_key(|path| std::cmp::Reverse(likeness(path)));
        let is_complete = changed.len() <= MAX_SEARCHED_FILES;
        changed.truncate(MAX_SEARCHED_FILES);
        let mut files = self.whole_changes(&sync.from, &sync.to, &changed).await?;
        let is_unique = search.is_own_sync && is_complete && count_writers(&files, change) == 1;
        let clue = files.iter().filter_map(clue_of).max();
        let has_clue = |file: &FileChange| clue.is_some() && clue_of(file) == clue;
        files.retain(has_clue);
        let best = files.iter().map(|file| likeness(&file.path)).max();
        files.retain(|file| Some(likeness(&file.path)) == best);
        let (candidates, mut found) = (paths(&files), Blame::default());
        for commit in self.log_between(&sync.from, &sync.to, &candidates).await? {
            let [parent] = commit.parents.as_slice() else { continue };
            let mut files = self.whole_changes(parent, &commit.id, &candidates).await?;
            files.retain(has_clue);
            let Some(file) = files.first() else { continue };
            let weight = match clue {
                Some(Found::Version) => clues.weigh_by_time(change),
                _ => clues.weigh_value(change, None),
            };
            let weight = weight.filter(|_| !clues.is_after_onset(commit.time));
            let is_replaced = clue == Some(Found::Value { is_replaced: true });
            let is_one_line =
                matches!(&file.texts()[..], [(old, new)] if !old.trim().contains('\n') && !new.trim().contains('\n'));
            let is_traced = is_replaced && is_unique && is_one_line && is_readable(file) && found.commits.is_empty();
            if is_traced && weight.is_some() {
                found.ranges.extend(commit.range());
                self.found_files = paths(&files);
            }
            found.commits.push(Suspect {
                commit,
                files: paths(&files),
                weight,
                protects: change.protects || (is_traced && file.protects()),
                is_untraced: !is_traced,
                is_secret: false,
            });
        }
        Ok(found)
    }
}

pub(super) fn paths(changes: &[FileChange]) -> Vec<String> {
    changes.iter().map(|change| change.path.clone()).collect()
}

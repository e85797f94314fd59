//! Decides which syncs explain a problem. The last one need not: a harmless commit can follow the
//! bad one, and pods read their configuration only when they start.

pub use super::step::Step;

use super::step::{changed_words, writers};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Blame, Change, Distance, Facts, Fit, Reopening, Weight, reopening, weigh};
use std::{cmp::Reverse, collections::BTreeMap};

const OWNER_MANAGERS: [&str; 3] = ["argocd", "kustomize-controller", "helm-controller"];
/// The longest time between a write and the record of its sync. Flux first waits for health.
const MAX_SYNC_GAP: SignedDuration = SignedDuration::from_mins(10);
/// The healthy time of a suspect that its age must not clear. It ranks below recent ones.
const LONG_AGO: SignedDuration = SignedDuration::from_mins(15);
/// A recent sync explains a new pod better than older configuration does.
const MAX_CONFIG_AGE: SignedDuration = SignedDuration::from_hours(24);
/// Parts of the paths of fields whose values a tool computes from configuration.
const DERIVED_FIELDS: [&str; 3] = ["annotations", "configMap", "labels"];

/// The facts of the cluster about a problem.
#[derive(Clone, Debug, Default)]
pub struct Clues {
    pub onset: Timestamp,
    pub created_at: Option<Timestamp>,
    /// The start of the newest pod that has worked.
    pub worked_at: Option<Timestamp>,
    pub began_with_new_pod: bool,
    /// The end of the earlier outage, if the problem is a relapse.
    pub recovered_at: Option<Timestamp>,
    /// The changes that the diagnosis lists, the likeliest first.
    pub changes: Vec<Change>,
    /// False for problems that no configuration explains, such as a missing image.
    pub depends_on_config: bool,
    /// The deciding line of the log, or the deciding event.
    pub evidence: String,
}

/// The syncs that explain a problem.
#[derive(Debug, Default)]
pub struct Selection<'a> {
    /// By position. A sync after the onset has no weight.
    pub syncs: BTreeMap<usize, Option<Weight>>,
    /// The likeliest change, if an owner has written it and no followed line has its value.
    pub untraced: Option<&'a Change>,
    /// The changes for which the syncs are selected.
    changes: Vec<&'a Change>,
}

/// `steps` are newest first, and include the syncs that changed no followed line.
pub fn select<'a>(steps: &[Step], clues: &'a Clues) -> Selection<'a> {
    let listed = (clues.changes.iter()).filter(|it| !only_starts_pods(it) && !is_repaired(steps, it, clues));
    let first_write = |change: &Change| writers(steps, change).last().map(|&index| steps[index].at);
    let timely = Vec::from_iter(
        listed
            .clone()
            .filter(|it| clues.weigh_value(it, first_write(it)).is_some()),
    );
    let strongest = timely.iter().filter_map(|it| it.blame).max();
    let suspects = timely.into_iter().filter(|it| it.blame == strongest);
    let (suspects, by_hand): (Vec<_>, Vec<_>) = suspects.partition(|it| is_by_owner(it));

    let mut selection = Selection::of_values(steps, &suspects, clues);
    selection.prefer_quoted(steps, clues);
    if selection.syncs.is_empty() && suspects.is_empty() && by_hand.is_empty() {
        selection.syncs = by_time(steps, clues);
    }
    for change in listed.filter(|it| is_by_owner(it) && suspects.first().is_none_or(|first| is_alike(first, it))) {
        for index in writers(steps, change) {
            if clues.is_after_onset(steps[index].at) && clues.weigh_value(change, Some(steps[index].at)).is_none() {
                selection.syncs.entry(index).or_default();
                selection.changes.push(change);
            }
        }
    }
    selection
}

/// Returns the best of the syncs against which only their time speaks.
fn by_time(steps: &[Step], clues: &Clues) -> BTreeMap<usize, Option<Weight>> {
    // Such configuration took effect when the first failing pod started.
    let is_first_read = |step: &Step| clues.is_config(step) && clues.worked_at.is_some() && clues.began_with_new_pod;
    let untried = steps.iter().enumerate();
    let untried = untried.filter(|(_, it)| !it.is_empty() && Some(it.at) > clues.worked_at.max(clues.recovered_at));
    let ranked = Vec::from_iter(untried.filter_map(|(index, step)| {
        let healthy_time = match clues.onset.duration_since(step.at) {
            age if !is_first_read(step) => age,
            age if age > MAX_CONFIG_AGE => LONG_AGO,
            age => age.min(SignedDuration::ZERO),
        };
        let weight = weight(Fit::Possible, Some(healthy_time), clues.is_config(step))?;
        Some((weight, Reverse(index)))
    }));
    let Some(&best) = ranked.iter().max() else {
        return BTreeMap::new();
    };
    (ranked.into_iter().map(|(weight, Reverse(index))| (index, Some(weight))))
        .filter(|&(index, weight)| Reverse(index) == best.1 || (weight == Some(best.0) && is_first_read(&steps[index])))
        .collect()
}

fn weight(fit: Fit, healthy_time: Option<SignedDuration>, acts_late: bool) -> Option<Weight> {
    weigh(&Facts {
        acts_late,
        ..Facts::new(fit, Distance::Own, healthy_time)
    })
}

// === impl Selection ===

impl<'a> Selection<'a> {
    fn of_values(steps: &[Step], suspects: &[&'a Change], clues: &Clues) -> Self {
        let mut selection = Self::default();
        let Some(&first) = suspects.first() else {
            return selection;
        };
        // Another field counts only for an unspecific cause.
        selection.changes.extend(
            suspects
                .iter()
                .filter(|it| clues.depends_on_config || is_alike(first, it)),
        );
        if writers(steps, first).is_empty() {
            let sync = (clues.sync_of(steps, first)).filter(|&index| !steps[index].is_empty() && !is_secret(first));
            let weight = clues.weigh_change(Fit::Possible, first, None);
            selection.syncs.extend(sync.map(|index| (index, weight)));
            if sync.is_none() || !is_derived(first) {
                selection.untraced = Some(first);
                return selection;
            }
        }
        for change in &selection.changes {
            for index in writers(steps, change) {
                if let Some(weight) = clues.weigh_value(change, Some(steps[index].at)) {
                    let known = selection.syncs.entry(index).or_default();
                    *known = Some(weight).max(*known);
                }
            }
        }
        selection
    }

    /// Selects untried configuration that the error quotes. Later syncs only restarted the pods.
    fn prefer_quoted(&mut self, steps: &[Step], clues: &Clues) {
        let quoted = steps.iter().enumerate().filter(|(index, step)| {
            Some(step.at) > clues.worked_at
                && clues.quotes(step)
                && (self.untraced.is_none() || self.syncs.contains_key(index))
        });
        let weighed = quoted.filter_map(|(index, step)| {
            let healthy_time = clues.onset.duration_since(step.at).min(LONG_AGO);
            Some((weight(Fit::Direct, Some(healthy_time), true)?, Reverse(index)))
        });
        if let Some((weight, Reverse(index))) = weighed.max() {
            self.syncs.retain(|&other, _| other > index);
            self.syncs.insert(index, Some(weight));
            self.untraced = None;
        }
    }

    /// Weighs a sync that has changed a Secret. It counts unless a value or the error shows another
    /// cause, or a later sync is suspected.
    pub(super) fn weigh_secret(&self, steps: &[Step], index: usize, clues: &Clues) -> Option<Weight> {
        let is_better = |(other, weight): (&usize, &Option<Weight>)| {
            weight.is_some_and(|it| *other < index || it.blame == Blame::Evidence)
        };
        let at = steps[index].at;
        match self.changes.first() {
            _ if self.syncs.iter().any(is_better) || !clues.depends_on_config => None,
            Some(change) if !writers(steps, change).is_empty() || clues.sync_of(steps, change) != Some(index) => None,
            Some(change) => clues.weigh_change(Fit::Possible, change, Some(at)),
            None if Some(at) <= clues.worked_at.max(clues.recovered_at) => None,
            None => weight(Fit::Possible, Some(clues.onset.duration_since(at)), true),
        }
    }

    /// Returns the positions of the suspects among the commits of a selected sync.
    pub(super) fn commits(&self, commits: &[Step], clues: &Clues) -> Vec<usize> {
        let mut found = positions(commits, |it| clues.quotes(it));
        if found.is_empty()
            && (self.changes.first()).is_some_and(|it| is_derived(it) && authors(commits, it).is_empty())
        {
            found = positions(commits, Step::can_be_config);
        }
        found.extend(self.changes.iter().flat_map(|it| authors(commits, it)));
        if found.is_empty() && self.untraced.is_some() {
            found = positions(commits, Step::is_upgrade);
        }
        Vec::from_iter((0..commits.len()).filter(|index| found.is_empty() || found.contains(index)))
    }
}

// === impl Clues ===

impl Clues {
    /// Weighs the sync at a time that has written the value of a change.
    pub(super) fn weigh_value(&self, change: &Change, sync: Option<Timestamp>) -> Option<Weight> {
        let fit = match change.blame {
            Some(Blame::Evidence) => Fit::Direct,
            Some(Blame::Time) | None => Fit::Possible,
        };
        self.weigh_change(fit, change, sync)
    }

    /// Weighs a commit that has come with a change, but lacks its value.
    pub(super) fn weigh_by_time(&self, change: &Change) -> Option<Weight> {
        self.weigh_change(Fit::Possible, change, None)
    }

    pub(super) fn is_after_onset(&self, time: Timestamp) -> bool {
        time > self.onset && weight(Fit::Possible, Some(self.onset.duration_since(time)), false).is_none()
    }

    /// Returns the time between a change in the cluster and a sync.
    pub(super) fn gap(&self, change: &Change, step: &Step) -> SignedDuration {
        change.time.unwrap_or(self.onset).duration_since(step.at).abs()
    }

    /// Returns the commits of the sync at `index` that wrote a change which protects access.
    pub(super) fn protecting(&self, steps: &[Step], index: usize, commits: &[Step]) -> Vec<usize> {
        let protects = |it: &&Change| {
            it.protects || reopening(&it.field, it.to.as_deref(), it.from.as_deref()) == Some(Reopening::Authentication)
        };
        let of_change = |change: &Change| match writers(steps, change) {
            syncs if syncs.contains(&index) => authors(commits, change),
            // The value of a credential is masked, so each commit of its sync can have it.
            syncs if syncs.is_empty() && self.sync_of(steps, change) == Some(index) => positions(commits, |_| true),
            _ => Vec::new(),
        };
        (self
            .changes
            .iter()
            .filter(|it| is_by_owner(it))
            .filter(protects)
            .flat_map(of_change))
        .collect()
    }

    fn weigh_change(&self, fit: Fit, change: &Change, sync: Option<Timestamp>) -> Option<Weight> {
        // Either time can be that of a later write or check, so one before the onset counts.
        let mut ages = change
            .time
            .into_iter()
            .chain(sync)
            .map(|at| self.onset.duration_since(at));
        let least_late = ages.clone().max();
        let age = ages.find(|age| !age.is_negative()).or(least_late);
        // The diagnosis knows more about the pods of a change that it blames.
        let limit = change.blame.map_or(SignedDuration::MAX, |_| LONG_AGO);
        weight(fit, age.map(|age| age.min(limit)), true)
    }

    pub(super) fn sync_of(&self, steps: &[Step], change: &Change) -> Option<usize> {
        let (gap, index) = steps.iter().map(|step| self.gap(change, step)).zip(0..).min()?;
        (gap <= MAX_SYNC_GAP).then_some(index)
    }

    fn is_config(&self, step: &Step) -> bool {
        self.depends_on_config && step.can_be_config()
    }

    fn quotes(&self, step: &Step) -> bool {
        self.is_config(step) && step.is_quoted_in(&self.evidence)
    }
}

/// Returns the commits of one sync that wrote a value.
fn authors(commits: &[Step], change: &Change) -> Vec<usize> {
    let exact = positions(commits, |it| it.makes(change));
    if exact.is_empty() {
        writers(commits, change)
    } else {
        exact
    }
}

fn positions(steps: &[Step], holds: impl Fn(&Step) -> bool) -> Vec<usize> {
    Vec::from_iter((0..steps.len()).filter(|&index| holds(&steps[index])))
}

/// Returns whether a value of an earlier outage was replaced before the recovery.
fn is_repaired(steps: &[Step], change: &Change, clues: &Clues) -> bool {
    match writers(steps, change).first() {
        Some(&index) => (steps[..index].iter()).any(|step| Some(step.at) <= clues.recovered_at && step.undoes(change)),
        None => change.time < clues.recovered_at,
    }
}

/// Returns false for a write that did not come from Git.
pub fn is_by_owner(change: &Change) -> bool {
    (change.manager.as_ref()).is_none_or(|name| OWNER_MANAGERS.iter().any(|owner| name.starts_with(owner)))
}

pub fn only_starts_pods(change: &Change) -> bool {
    change.field.contains("restartedAt") || (change.field == "spec.replicas" && change.blame != Some(Blame::Evidence))
}

fn is_alike(a: &Change, b: &Change) -> bool {
    a.resource == b.resource && (a.field == b.field || (&a.from, &a.to) == (&b.from, &b.to))
}

/// Returns whether a value can be missing from its own sources, as a checksum or a masked one is.
fn is_derived(change: &Change) -> bool {
    mentions(change, &DERIVED_FIELDS) || changed_words(change).iter().all(|words| words.is_empty())
}

fn is_secret(change: &Change) -> bool {
    change.resource.kind == "Secret" || mentions(change, &["secret"])
}

/// Searches the path of a field, and the keys of the changed items of a value that is JSON.
fn mentions(change: &Change, names: &[&str]) -> bool {
    let [old, new] = [&change.from, &change.to].map(|it| it.as_deref().unwrap_or_default());
    let has_key = |name: &str| (new.split("},")).any(|item| item.contains(&format!("\"{name}")) && !old.contains(item));
    names.iter().any(|name| change.field.contains(name) || has_key(name))
}

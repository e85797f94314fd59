//! Opens and resolves incidents according to the findings of the diagnosis.
//!
//! `matching` pairs each finding with its incident, and `watch` looks at the incidents that are
//! left. `table` then chooses the transition of each.
//!
//! The state is in the Issues themselves, so a restart or another replica continues where this one
//! stopped. [`IncidentTracker::next_writes`] returns the next writes, and none if all incidents
//! are up to date.

pub(crate) mod adoption;
mod closing;
pub(crate) mod faults;
pub mod from_alerts;
mod impacts;
pub mod imported;
mod insights;
mod installation;
pub mod lost_state;
pub mod manifest;
mod matching;
pub mod recovery;
mod skipped;
mod succession;
mod table;
mod teams;
mod watch;
pub mod write_outage;
mod writes;

pub use insights::update_graph;
pub(crate) use insights::{annotate_insight, create_insight, insight_address};
pub use installation::OldProblems;
pub use skipped::{NoIncident, SkippedFinding};

use self::{
    impacts::Roots,
    insights::update_reports,
    matching::{Match, Matches},
    recovery::Health,
    table::{Seen, Transition},
    watch::Watch,
    writes::Previous,
};
use crate::{
    access::{audit::AuditAction, tenancy},
    incidents::{
        evidence::observation::{Observation, StoredIncidents},
        record::{
            annotations::{Edit, recovered_at},
            ending::Ending,
            state::State,
            status,
        },
    },
    storage::planned_write::PlannedWrite,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::{Finding, IGNORE_ANNOTATION};
use opsdeck_resources::{Address, Change, Issue, Typed as _};
use std::{
    collections::{BTreeMap, BTreeSet},
    mem, ptr,
    sync::Arc,
};

/// A problem must be gone for this long before its incident is resolved.
pub(crate) const RECOVERY_TIME: SignedDuration = SignedDuration::from_mins(2);
/// A problem that returns within this time reopens its incident.
pub(crate) const REOPEN_TIME: SignedDuration = SignedDuration::from_mins(10);

/// One write that brings an incident up to date.
#[derive(Debug)]
pub enum IncidentWrite {
    /// Opens an incident or updates its details.
    Update(Change),
    /// Resolves an incident, with an audit event.
    Resolution(Arc<Issue>, Ending, PlannedWrite),
    /// Reopens an incident or changes its cause, with an audit event.
    Transition(Arc<Issue>, AuditAction, PlannedWrite),
}

/// Compares findings with the stored incidents.
#[derive(Clone, Debug, Default)]
pub struct IncidentTracker {
    /// Also continue the Issues of the ChatCLI operator and of people.
    pub adopts: bool,
    /// True if the findings are those of the running cluster, and not of a recording.
    pub is_live: bool,
    /// True while a watch is interrupted. Outdated objects can show a problem, but not its end.
    pub is_outdated: bool,
    /// None until the time of the installation is known.
    pub old_problems: Option<OldProblems>,
    /// The objects of which the store has refused a change after the last diagnosis.
    pub refused: BTreeSet<Address>,
    watched: BTreeMap<Address, Watch>,
    skipped: Vec<SkippedFinding>,
}

impl IncidentWrite {
    pub(super) fn resolve(issue: &Issue, ending: Ending, text: Phrase, now: Timestamp) -> Self {
        Self::Resolution(
            Arc::new(issue.clone()),
            ending,
            status::resolved(issue, ending, text, now),
        )
    }

    pub fn address(&self) -> Address {
        match self {
            Self::Update(change) => change.address.clone(),
            Self::Resolution(issue, ..) | Self::Transition(issue, ..) => issue.address(),
        }
    }
}

impl IncidentTracker {
    /// Returns the writes that bring the incidents up to date.
    ///
    /// Call it again after the writes: a new incident gets its status and insight in later steps.
    pub fn next_writes(&mut self, observation: Observation<'_>, stored: &StoredIncidents<'_>) -> Vec<IncidentWrite> {
        let mut believed = stored.issues.clone();
        believed.retain(|issue| tenancy::is_believed(issue, stored.own_namespace));
        let replaced = succession::replaced(&believed);
        believed.retain(|issue| replaced.iter().all(|(earlier, _)| !ptr::eq(*earlier, *issue)));
        let matches = Matches::new(&believed, self.adopts, observation, stored);
        let findings: Vec<_> = matches.found.iter().map(|matched| matched.finding).collect();
        let roots = Roots::new(&findings, &matches.latest, observation, stored.own_namespace);
        let earlier = mem::take(&mut self.watched);
        self.skipped = matches.skipped;
        let end = |(earlier, next)| succession::end(earlier, next, observation.time);
        let mut writes: Vec<_> = replaced.into_iter().map(end).collect();
        for matched in &matches.found {
            writes.extend(self.follow_finding(matched, &earlier, &roots, observation, stored));
            writes.extend(end_duplicates(matched, observation.time));
        }
        let reports = update_reports(&matches.absent, stored, observation);
        writes.extend(reports.into_iter().map(IncidentWrite::Update));
        for issue in matches.absent.into_values().chain(matches.foreign) {
            let watch = earlier.get(&issue.address()).copied().unwrap_or_default();
            writes.extend(self.follow_absence(issue, watch, roots.may_merge(issue), observation, stored));
        }
        roots.store_owners(&mut writes, &believed, self.adopts);
        roots.store_own_causes(&mut writes, &believed);
        roots.store_first(
            &mut writes,
            stored,
            self.old_problems.as_ref().unwrap_or(&OldProblems::default()),
            self.adopts,
        );
        writes
    }

    /// Returns the findings that the last call of [`Self::next_writes`] has given no incident.
    pub fn skipped(&self) -> &[SkippedFinding] {
        &self.skipped
    }

    fn follow_finding(
        &mut self,
        matched: &Match<'_>,
        earlier: &BTreeMap<Address, Watch>,
        roots: &Roots<'_>,
        observation: Observation<'_>,
        stored: &StoredIncidents<'_>,
    ) -> Option<IncidentWrite> {
        let (finding, now) = (matched.finding, observation.time);
        let open = |previous| {
            let owner = roots.owners.of_finding(finding);
            IncidentWrite::Update(writes::open(finding, previous, owner, stored, observation.cluster))
        };
        let Some((issue, mut seen)) = matched.incident else {
            return Some(open(Previous::None));
        };
        // A recording has one diagnosis, so nothing in it can last.
        if self.is_live {
            let watch = earlier.get(&issue.address()).copied().unwrap_or_default();
            let (wait, watch) = succession::follow(issue, finding, watch, stored, now);
            seen = wait.map_or(seen, Seen::NextFault);
            self.watched.insert(issue.address(), watch);
        }
        if matched.continues_other {
            self.skipped.push(SkippedFinding::new(finding, NoIncident::Continued));
        }
        let relapse = || writes::relapse(issue, finding.since, now).map(IncidentWrite::Update);
        match table::transition(&State::of(issue), seen) {
            Transition::Skip(reason) => {
                self.skipped.push(SkippedFinding::new(finding, reason));
                None
            }
            Transition::Update => {
                self.watched.entry(issue.address()).or_default().serving_since = finding.serving_since;
                let write = writes::update(issue, finding, stored, observation);
                self.confirm_import(issue, finding, write).map(IncidentWrite::Update)
            }
            Transition::ChangeCause => relapse().or_else(|| writes::change_cause(issue, finding, observation)),
            Transition::Relapse => relapse(),
            Transition::Resolve => {
                let text = recovery::describe(issue, observation.cluster, recovered_at(issue)?);
                Some(IncidentWrite::resolve(issue, Ending::Recovered, text, now))
            }
            Transition::Reopen => {
                let mark = closing::mark_outgrown(finding, issue, stored.own_namespace);
                Some(mark.map_or_else(|| writes::reopen(issue, finding, now), IncidentWrite::Update))
            }
            Transition::OpenAnother => Some(open(Previous::Ended(issue))),
            Transition::Replace => Some(open(Previous::Replaced(issue))),
            Transition::Stay | Transition::Recover | Transition::Supersede | Transition::Unwatch => None,
        }
    }

    /// Returns the next write for an incident whose problem is not found.
    fn follow_absence(
        &mut self,
        issue: &Issue,
        earlier: Watch,
        may_merge: Option<bool>,
        observation: Observation<'_>,
        stored: &StoredIncidents<'_>,
    ) -> Option<IncidentWrite> {
        if self.is_outdated {
            self.watched.insert(issue.address(), earlier);
            return None;
        }
        let (state, cluster, now) = (State::of(issue), observation.cluster, observation.time);
        // Most stored incidents have long ended, and the health of their objects takes time.
        if state.problem_ended_at().is_some() {
            return None;
        }
        let health = match recovery::health(issue, observation) {
            Health::Serving => {
                let insight = (stored.insight_at)(&insight_address(issue));
                recovery::health_by_members(issue, insight, observation)
            }
            other => other,
        };
        let (seen, watch) = earlier.next(issue, &state, &health, may_merge, observation);
        if watch != Watch::default() {
            self.watched.insert(issue.address(), watch);
        }
        let since = watch.serving_since.unwrap_or(now);
        let (ending, text) = match (table::transition(&state, seen), health) {
            (Transition::Recover, Health::Superseded(_)) => {
                return Some(IncidentWrite::Update(Edit::new().superseded(now).write(issue)));
            }
            (Transition::Recover, _) => {
                return Some(IncidentWrite::Update(recovery::recovered(issue, since).write(issue)));
            }
            (Transition::Relapse, _) => return writes::relapse(issue, None, now).map(IncidentWrite::Update),
            (Transition::Resolve, _) => (
                recovery::ending(issue, cluster),
                recovery::describe(issue, cluster, since),
            ),
            (Transition::Supersede, Health::Superseded(text)) => (Ending::Superseded, text),
            (Transition::Unwatch, _) => (
                Ending::Unwatched,
                phrase!("excluded by the annotation {IGNORE_ANNOTATION}"),
            ),
            _ => return None,
        };
        Some(IncidentWrite::resolve(issue, ending, text, now))
    }

    /// Puts the confirmation of an imported incident after the writes of its status and severity,
    /// and before those of its report, which can change with every diagnosis.
    fn confirm_import(&self, issue: &Issue, finding: &Finding, write: Option<Change>) -> Option<Change> {
        let writes_issue = write.as_ref().is_some_and(|it| it.address == issue.address());
        if writes_issue || !self.is_live || finding.serving_since.is_some() {
            return write;
        }
        imported::confirm(issue).or(write)
    }
}

fn end_duplicates(matched: &Match<'_>, now: Timestamp) -> Vec<IncidentWrite> {
    let Some((incident, _)) = matched.incident else {
        return Vec::new();
    };
    let end = |issue: &&Issue| {
        IncidentWrite::resolve(
            issue,
            Ending::Superseded,
            phrase!("continues as {}", incident.name()),
            now,
        )
    };
    matched.duplicates.iter().map(end).collect()
}

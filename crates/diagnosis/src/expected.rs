//! Decides whether a state is meant to happen, and for how long.
//!
//! An expected state is still a finding. The terminal shows it with its reason, and the server
//! opens no incident for it.

mod nodes;
mod runs;
mod starts;

use jiff::{SignedDuration, Timestamp};
use serde::Serialize;

pub(crate) use self::{nodes::HEARTBEAT_SPREAD, starts::move_deadline};
use crate::{Cause, Diagnosis, Finding, index::Index, waiting::after};

opsdeck_api::words! {
    /// The reason why a problem is no incident.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
    pub enum Reason: text {
        Maintenance = "a node is in maintenance",
        Reclaimed = "a spot node is probably being replaced",
        NodeStarting = "its node has just started",
        Moved = "its only replica is being replaced",
        UsualStart = "its pods usually need this long to start",
        NewApplication = "the application is new",
        DependencyStarting = "a workload that it needs is starting, or has just started",
        SingleRun = "it is a single run that nothing is known to need",
        Unconfirmed = "it is too new to tell what else it concerns",
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Expectation {
    pub reason: Reason,
    /// None for a single run, which causes no outage.
    pub until: Option<Timestamp>,
}

impl Reason {
    pub(crate) fn lasts(self, since: Timestamp, duration: SignedDuration) -> Expectation {
        self.until(after(since, duration))
    }

    fn until(self, end: Timestamp) -> Expectation {
        Expectation {
            reason: self,
            until: Some(end),
        }
    }

    /// Returns whether the failures of the workload's clients are expected, too.
    pub(crate) fn covers_clients(self) -> bool {
        matches!(self, Self::Moved | Self::DependencyStarting)
    }
}

impl Expectation {
    pub(crate) fn holds(&self, now: Timestamp) -> bool {
        self.until.is_none_or(|until| now < until)
    }
}

impl Diagnosis {
    /// Moves the expected states to [`Self::unsettled`], where they open no incident and prove no
    /// recovery. Returns the first time at which one of them ends.
    pub fn withhold_expected(&mut self, reports_single_runs: bool) -> Option<Timestamp> {
        let is_withheld = |it: Expectation| it.reason != Reason::SingleRun || !reports_single_runs;
        let withheld = self.findings.extract_if(.., |it| it.expected.is_some_and(is_withheld));
        self.unsettled.extend(withheld);
        self.unsettled.iter().filter_map(|it| it.expected?.until).min()
    }
}

type Check = fn(&Index<'_>, &Finding) -> Option<Expectation>;

/// Each check also returns a reason that has ended. The first one that holds counts.
const CHECKS: &[Check] = &[
    runs::single_run,
    nodes::of_finding,
    starts::waiting_pods,
    starts::starting_dependency,
    starts::new_application,
];

/// Marks the findings that are expected, and removes those of deleted objects.
pub(crate) fn mark(index: &Index<'_>, findings: &mut Vec<Finding>) {
    findings.retain(|finding| !ends_with_deletion(index, finding));
    for finding in findings.iter_mut().filter(|finding| finding.is_relevant()) {
        let reasons: Vec<_> = CHECKS.iter().filter_map(|check| check(index, finding)).collect();
        let present = reasons.iter().find(|it| it.holds(index.now)).copied();
        let is_overdue = present.is_none()
            && reasons
                .iter()
                .any(|it| matches!(it.reason, Reason::Moved | Reason::UsualStart));
        if let Some(workload) = starts::subject(index, finding).filter(|it| is_overdue && it.ready == 0) {
            (finding.severity, finding.is_overdue) = (finding.severity.max(workload.severity()), true);
        }
        if starts::is_of_proven_revision(index, finding) {
            finding.fix = finding.fix.take().map(|fix| fix.without_rollback());
        }
        set_expectation(index, finding, present);
    }
}

/// Sets a reason, unless the problem is an incident already. A cordon after a failure is a repair.
pub(crate) fn set_expectation(index: &Index<'_>, finding: &mut Finding, expectation: Option<Expectation>) {
    let is_reported = index.cluster.past.has_reported(&finding.resource, finding.cause);
    finding.expected = expectation.filter(|it| !is_reported && it.holds(index.now));
}

/// Returns whether a problem concerns only objects that somebody has deleted.
fn ends_with_deletion(index: &Index<'_>, finding: &Finding) -> bool {
    let mut objects = finding.affected.iter().chain([&finding.resource]);
    finding.cause != Cause::DeletionStuck
        && match index.workload(&finding.resource) {
            Some(workload) => index.is_being_deleted(workload),
            None => objects.all(|object| index.is_terminating(&object.namespace)),
        }
}

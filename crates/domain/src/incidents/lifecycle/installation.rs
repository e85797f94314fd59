//! Tells which problems are older than the installation of Opsdeck.

use crate::incidents::{
    evidence::observation::Observation,
    record::{
        annotations,
        impact::{self, Impact, OldFault},
        origin, status,
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Finding, ResourceRef};
use opsdeck_resources::{Issue, Typed as _};
use std::collections::BTreeSet;

/// A younger problem can be the outage for which somebody installs Opsdeck.
const MIN_AGE: SignedDuration = SignedDuration::from_mins(30);
/// The time after the installation in which the old problems and their effects are found.
const DISCOVERY_TIME: SignedDuration = SignedDuration::from_mins(5);

/// The objects with an old problem. Only the first diagnosis counts, because a later problem can
/// have an early start: that of its pod, or of an earlier crash.
#[derive(Clone, Debug, Default)]
pub struct OldProblems {
    objects: BTreeSet<ResourceRef>,
    installed_at: Timestamp,
}

impl OldProblems {
    pub fn new<'a>(
        installed_at: Timestamp,
        first: Observation<'_>,
        mut issues: impl Iterator<Item = &'a Issue>,
    ) -> Self {
        // The stored time of the installation can have been lost.
        let has_run = issues.any(|issue| origin::is_diagnosed(issue) && issue.created_or_zero() < installed_at);
        let is_old = |since| !has_run && installed_at.duration_since(since) >= MIN_AGE;
        let findings = first.diagnosis.findings.iter().chain(&first.diagnosis.unsettled);
        let old = findings.filter(|finding| finding.is_relevant() && finding.since.is_some_and(is_old));
        Self {
            objects: old.map(|finding| finding.resource.clone()).collect(),
            installed_at,
        }
    }

    /// Returns the extent of an old problem, or None if the problem is new or has become worse.
    pub(super) fn extent(&self, issue: &Issue, finding: &Finding, now: Timestamp) -> Option<OldFault> {
        let is_discovering = now.duration_since(self.installed_at) < DISCOVERY_TIME;
        let affected = finding.affected.len();
        let Some(old) = Impact::of(issue).old else {
            let is_first = issue.status.is_none() && annotations::replaces(issue).is_none();
            let is_old = is_discovering && is_first && self.objects.contains(&finding.resource);
            let severity = finding.severity.name().into();
            return is_old.then_some(OldFault { severity, affected });
        };
        let has_spread = affected > old.affected && !is_discovering;
        let is_worse = has_spread || !impact::is_old(issue) || status::outage(issue).relapsed_at().is_some();
        (!is_worse || issue.status.is_none()).then(|| OldFault {
            affected: affected.max(old.affected),
            ..old
        })
    }
}

//! The runbooks that match an incident, and the proposals that they become.

use super::{FixRecord, Origin, Proposed, incident::Incident, proposal::check_actions};
use crate::{
    incidents::{
        evidence::signals,
        lifecycle::adoption::awaits_diagnosis,
        record::{annotations::recovered_at, origin},
    },
    storage::imported::imported_at,
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::actions;
use opsdeck_resources::{Action, Issue, Runbook, Typed as _};

/// Each proposal tells the approvers, and the ChatCLI operator leaves many generated runbooks.
const MAX_PROPOSED_RUNBOOKS: usize = 3;
/// Label of the runbooks that the ChatCLI operator has made of the suggestions of its model.
const GENERATED_LABEL: &str = "platform.chatcli.io/auto-generated";

impl<'a> Incident<'a> {
    /// Returns the matching runbooks of the incident's namespace and of Opsdeck's, best first.
    pub fn matching_runbooks(&self) -> Vec<&'a Runbook> {
        let Some(issue) = self.issue() else { return Vec::new() };
        let is_match = |runbook: &&Runbook| {
            let (trigger, kind) = (&runbook.spec.trigger, &issue.spec.resource.kind);
            self.may_use(runbook)
                && (trigger.resource_kind.is_empty() || trigger.resource_kind.eq_ignore_ascii_case(kind))
                && signals::matches(issue, trigger.signal_type.as_str())
        };
        let mut matching: Vec<_> = self.runbooks.iter().copied().filter(is_match).collect();
        matching.sort_by_key(|&runbook| {
            let trigger = &runbook.spec.trigger;
            (
                runbook.label(GENERATED_LABEL) == Some("true"),
                trigger.signal_type.as_str() != issue.spec.signal_type,
                runbook.namespace() != self.namespace,
                trigger.severity != issue.spec.severity,
                runbook.name(),
            )
        });
        matching
    }

    /// Returns `name` for a runbook of the incident's namespace, and else `namespace/name`.
    pub fn runbook_name(&self, runbook: &Runbook) -> String {
        match runbook.namespace() {
            namespace if namespace == self.namespace => runbook.name().to_owned(),
            namespace => format!("{namespace}/{}", runbook.name()),
        }
    }

    /// Finds a runbook among those that match and those that the caller may read.
    pub fn find_runbook(&self, name: &str, readable: impl Iterator<Item = &'a Runbook>) -> Option<&'a Runbook> {
        let usable = readable.filter(|it| self.may_use(it)).chain(self.matching_runbooks());
        let named = usable.filter(|it| it.name() == name || name.split_once('/') == Some((it.namespace(), it.name())));
        named.min_by_key(|it| it.namespace() != self.namespace)
    }

    /// Returns the runbooks that have attempts left as proposals, the untried ones first.
    pub(super) fn runbook_proposals(&self) -> Vec<Proposed> {
        let is_idle = self.plans().all(|plan| plan.record.has_ended());
        let Some(issue) = self
            .issue()
            .filter(|issue| is_idle && self.is_present(issue) && !self.is_escalated())
        else {
            return Vec::new();
        };
        let matching = (self.matching_runbooks().into_iter()).filter(|runbook| runbook.spec.max_attempts > 0);
        let usable =
            matching.filter_map(|runbook| Some((self.proposal_of(runbook, issue)?, runbook.spec.max_attempts)));
        let left = usable.take(MAX_PROPOSED_RUNBOOKS).filter_map(|(proposal, max)| {
            let attempts = self.runbook_attempts(&proposal)?;
            (attempts < usize::try_from(max).ok()?).then_some((attempts, proposal))
        });
        let mut left: Vec<_> = left.collect();
        left.sort_by_key(|(attempts, _)| *attempts);
        left.into_iter().map(|(_, proposal)| proposal).collect()
    }

    fn may_use(&self, runbook: &Runbook) -> bool {
        [self.namespace, &self.settings.own_namespace].contains(&runbook.namespace())
    }

    fn is_present(&self, issue: &Issue) -> bool {
        if self.observed.is_some_and(|it| awaits_diagnosis(issue, &it.cluster)) {
            return false;
        }
        let is_reported = match origin::is_from_alert(issue) {
            true => self.rests_on_firing_alert() && self.alerted_workload().is_some(),
            false => !origin::is_diagnosed(issue) && imported_at(issue).is_none(),
        };
        (is_reported || self.finding().is_some()) && recovered_at(issue).is_none()
    }

    /// Returns None if a step can never run on the object of the incident.
    fn proposal_of(&self, runbook: &Runbook, issue: &Issue) -> Option<Proposed> {
        let (target, (steps, reason)) = (origin::problem(issue), steps(runbook));
        let fits = |step: &Action| {
            let spec = actions::find(&step.action).filter(|spec| spec.refusal.is_none());
            spec.is_some_and(|spec| spec.kinds.is_empty() || spec.kinds.contains(&target.kind.as_str()))
        };
        let is_valid = check_actions(&steps).is_ok() && steps.iter().all(fits);
        let proposal = Proposed {
            runbook: Some(self.runbook_name(runbook)),
            steps_of: Some(runbook.name().to_owned()),
            ..Proposed::new(Origin::Manifest, target, steps, String::new())
        };
        (is_valid && self.is_in_scope(&proposal)).then(|| proposal.with_reason(reason))
    }
}

impl FixRecord {
    /// Returns whether the fix is a runbook without votes, which a proposal of the rules replaces.
    pub(super) fn yields_to_rules(&self) -> bool {
        let has_votes = (self.approval.as_ref()).is_some_and(|approval| !approval.votes.is_empty());
        self.proposal.runbook.is_some() && self.is_waiting() && !has_votes
    }
}

/// Returns the actions of a runbook, and the reason for proposing them.
pub(super) fn steps(runbook: &Runbook) -> (Vec<Action>, Phrase) {
    let actions = runbook.spec.steps.iter().map(|step| Action {
        action: step.action.as_str().into(),
        params: step.params.clone(),
    });
    (actions.collect(), phrase!("Steps of the runbook {}.", runbook.name()))
}

//! The status of an EscalationPolicy.

use super::{EscalationState, channels};
use crate::{
    incidents::record::annotations,
    notifications::{
        reminder::{
            Scoped,
            counts::{self, Tracked},
            reference,
        },
        routing::route::Route,
    },
    storage::object::{Conditions, READY, whole_second},
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{EscalationPolicy, EscalationPolicyStatus, Typed as _, escalation_policy::ActiveEscalation};
use std::cmp::Reverse;

const MAX_ACTIVE_ESCALATIONS: usize = 50;

/// `routes` are the channels that are turned on.
pub fn status(
    policy: &Scoped<EscalationPolicy>,
    incidents: &[&Tracked],
    routes: &[Route],
    now: Timestamp,
) -> EscalationPolicyStatus {
    let object = &*policy.object;
    let mut status = object.status.clone().unwrap_or_default();
    let mut conditions = Conditions::new(&mut status.conditions, object, now);
    match problem(policy, routes) {
        Some((reason, message)) => conditions.set(READY, false, reason, message),
        None => conditions.set(READY, true, "Valid", "The levels are valid, and their channels are on."),
    }
    let started = counts::take(object, incidents, &mut conditions).len();
    status.total_escalations = status.total_escalations.saturating_add(started as i64);
    status.active_escalations = active(object, incidents);
    status
}

/// Returns the escalations that wait for a person first, and among them the highest levels.
fn active(policy: &EscalationPolicy, incidents: &[&Tracked]) -> Vec<ActiveEscalation> {
    let name = reference(policy);
    let all = incidents
        .iter()
        .filter_map(|incident| Some((&*incident.issue, incident.record.escalation.as_ref()?)));
    let mut active: Vec<_> = all
        .filter(|(_, escalation)| escalation.policy == name && escalation.state != EscalationState::Ended)
        .collect();
    active.sort_by_key(|(_, escalation)| {
        let is_stopped = escalation.state != EscalationState::Running;
        (is_stopped, Reverse(escalation.level), escalation.reached_at)
    });
    active.truncate(MAX_ACTIVE_ESCALATIONS);
    let items = active.into_iter().map(|(issue, escalation)| {
        let acknowledgement = annotations::acknowledgement(issue).unwrap_or_default();
        ActiveEscalation {
            issue_name: issue.name().to_owned(),
            current_level: i32::try_from(escalation.level).unwrap_or(i32::MAX),
            escalated_at: Some(whole_second(escalation.reached_at)),
            acknowledged_at: acknowledgement.at.map(whole_second),
            acknowledged_by: acknowledgement.by.unwrap_or_default(),
        }
    });
    items.collect()
}

/// Returns the reason and the message of the first problem.
fn problem(policy: &Scoped<EscalationPolicy>, routes: &[Route]) -> Option<(&'static str, Phrase)> {
    let spec = &policy.object.spec;
    if !spec.enabled {
        return Some(("Disabled", "The policy has `enabled: false`.".into()));
    }
    let Some((_, before_last)) = spec.levels.split_last() else {
        return Some(("InvalidLevels", "The policy has no levels. Add one.".into()));
    };
    if let Some(level) = before_last.iter().find(|level| level.timeout_minutes < 1) {
        let message = phrase!(
            "The level {:?} leaves nobody time to react. Set its timeoutMinutes to 1 or more.",
            level.name
        );
        return Some(("InvalidLevels", message));
    }
    let mut names = spec.levels.iter().flat_map(channels);
    let unknown = names.find(|name| !routes.iter().any(|route| route.name == *name && policy.overlaps(route)))?;
    let message = phrase!(
        "No channel {unknown:?} is on for the incidents of this policy. Correct the name, or add the channel to an \
         enabled NotificationPolicy."
    );
    Some(("UnknownChannel", message))
}

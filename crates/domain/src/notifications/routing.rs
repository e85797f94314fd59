//! Decides which incidents the rules of a channel select, and whether it is a pager.

pub(crate) mod problem;
pub mod route;

use self::{problem::RoutedProblem, route::Route};
use crate::incidents::record::status::CLOSED_STATES;
use opsdeck_api::{Phrased, notification::EventKind};
use opsdeck_resources::{ChannelType, IssueState, Severity, notification_policy::NotificationRule};

/// The reason why a channel does not select an event. A later variant is nearer to a match.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd, Phrased, thiserror::Error)]
pub enum Mismatch {
    #[error("A pager gets only the events that open, acknowledge or end its alert.")]
    NotForPagers,
    #[error("A note goes only to the channels that have got the incident.")]
    NotTold,
    #[error("The escalation level or the SLA names other channels.")]
    OtherAudience,
    #[error("The channel gets only the incidents of other owners.")]
    Owner,
    #[error("No rule names the channel.")]
    NoRule,
    #[error("No rule of the channel selects the namespace.")]
    Namespace,
    #[error("No rule of the channel selects the kind of the resource.")]
    ResourceKind,
    #[error("No rule of the channel selects the signal type.")]
    SignalType,
    #[error("No rule of the channel selects the severity {0}.")]
    Severity(Severity),
    #[error("No rule of the channel selects the event.")]
    State,
}

/// Returns whether a channel keeps an alert open until it gets the end of the incident.
pub fn is_pager(kind: &ChannelType) -> bool {
    matches!(kind, ChannelType::Pagerduty | ChannelType::Opsgenie)
}

/// Returns whether a new alert on a channel wakes somebody: a pager, or a webhook that gets only
/// severe incidents.
pub fn pages(route: &Route) -> bool {
    let is_severe = |rule: &NotificationRule| rule.severities.iter().max().is_some_and(|it| *it <= Severity::High);
    is_pager(&route.kind) || (route.kind == ChannelType::Webhook && route.rules.iter().all(is_severe))
}

/// Returns whether a rule selects an incident in one of these states.
pub(crate) fn has_rule<'a>(route: &Route, problem: impl Into<RoutedProblem<'a>>, states: &[IssueState]) -> bool {
    why_no_rule(route, problem, states).is_none()
}

pub(crate) fn selects_start<'a>(route: &Route, problem: impl Into<RoutedProblem<'a>>) -> bool {
    why_no_start(route, problem).is_none()
}

pub(crate) fn why_no_start<'a>(route: &Route, problem: impl Into<RoutedProblem<'a>>) -> Option<Mismatch> {
    why_no_rule(route, problem, &states_of(EventKind::Opened, &IssueState::Detected))
}

/// Returns whether a channel can get the incidents of a namespace.
pub(crate) fn selects_namespace(route: &Route, namespace: &str) -> bool {
    let names =
        |rule: &NotificationRule| rule.namespaces.is_empty() || rule.namespaces.iter().any(|it| it == namespace);
    route.scope().contains(namespace) && (route.rules.is_empty() || route.rules.iter().any(names))
}

/// Returns whether each alert of a channel gets an end, whichever rule has selected it.
pub fn ends_all_alerts(route: &Route) -> bool {
    is_pager(&route.kind) || (pages(route) && route.rules.iter().all(has_end))
}

/// Returns whether a channel gets the acknowledgement and the end of its alerts. The rules of a
/// webhook can leave out the end.
pub(crate) fn takes_ends(route: &Route) -> bool {
    is_pager(&route.kind) || route.rules.is_empty() || route.rules.iter().any(has_end)
}

fn has_end(rule: &NotificationRule) -> bool {
    rule.states.is_empty() || rule.states.contains(&IssueState::Resolved)
}

/// Returns the mismatch of the rule that is nearest to a match, or None if a rule matches.
pub(crate) fn why_no_rule<'a>(
    route: &Route,
    problem: impl Into<RoutedProblem<'a>>,
    states: &[IssueState],
) -> Option<Mismatch> {
    let problem = problem.into();
    if !problem.has_owner_among(&route.owners) {
        return Some(Mismatch::Owner);
    }
    let mut nearest = Mismatch::NoRule;
    for rule in &route.rules {
        match check_rule(rule, problem, states) {
            Ok(()) => return None,
            Err(mismatch) => nearest = nearest.max(mismatch),
        }
    }
    Some(nearest)
}

fn check_rule(rule: &NotificationRule, problem: RoutedProblem<'_>, states: &[IssueState]) -> Result<(), Mismatch> {
    fn allows<T: PartialEq>(list: &[T], value: &T) -> bool {
        list.is_empty() || list.contains(value)
    }
    if !problem.has_namespace_among(&rule.namespaces) {
        return Err(Mismatch::Namespace);
    }
    if !allows(&rule.resource_kinds, &problem.resource.kind) {
        return Err(Mismatch::ResourceKind);
    }
    if !rule.signal_types.is_empty() && !rule.signal_types.iter().any(|signal| problem.has_signal(signal)) {
        return Err(Mismatch::SignalType);
    }
    if !allows(&rule.severities, problem.severity) {
        return Err(Mismatch::Severity(problem.severity.clone()));
    }
    if !rule.states.is_empty() && !states.iter().any(|state| rule.states.contains(state)) {
        return Err(Mismatch::State);
    }
    Ok(())
}

/// Returns the states under which the `states` of a rule select an event. The ChatCLI operator
/// sends a message per state, and its first state is `Analyzing`.
pub(crate) fn states_of(kind: EventKind, state: &IssueState) -> Vec<IssueState> {
    use {EventKind as E, IssueState as S};
    match kind {
        E::Opened | E::Reopened | E::SlaWarning => vec![S::Detected, S::Analyzing],
        E::MoreSevere => vec![S::Detected, S::Analyzing, state.clone()],
        E::SlaBreached => vec![S::Detected, S::Analyzing, S::Escalated],
        E::Acknowledged | E::ApprovalEnded | E::Commented | E::Corrected | E::CauseFound => Vec::new(),
        E::ApprovalWaiting | E::ApprovalExpiring | E::FixSucceeded | E::FixUndone => vec![S::Remediating],
        E::FixFailed => vec![S::Remediating, S::Failed],
        E::Escalated if *state == S::Contained => vec![S::Contained],
        E::Escalated => vec![S::Escalated],
        E::Resolved => vec![state.clone()],
    }
}

/// Returns whether an event asks for a reaction to an open incident, and so opens an alert.
pub(crate) fn opens_alert(kind: EventKind, state: &IssueState) -> bool {
    use EventKind as E;
    let is_open = !CLOSED_STATES.contains(state);
    let kinds = [
        E::Opened,
        E::Reopened,
        E::MoreSevere,
        E::Escalated,
        E::SlaBreached,
        E::FixFailed,
    ];
    is_open && kinds.contains(&kind)
}

/// Only the `states` of its rules can keep the end from a channel, and not from a pager.
pub(crate) fn wants_end<'a>(route: &Route, problem: impl Into<RoutedProblem<'a>>) -> bool {
    is_pager(&route.kind) || has_rule(route, problem, &[IssueState::Resolved])
}

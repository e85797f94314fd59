//! Delays a new failure for seconds, so that a cause which is about to show opens the incident.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::WorkloadKind;

use super::{Root, failure::Failure, tenants};
use crate::{
    facts::{Index, SourceState, Unread, pod::containers, stores::is_store},
    graph::errors::{is_host, logged_line},
    model::{
        Cause, Reason, Severity,
        time::{EVIDENCE_WAIT, FIRST_WAIT, LOG_QUEUE_TIME, SAME_START, after},
    },
    rules::losses,
};

/// Failed requests show about a minute after their start, and their errors can be read later.
const SAMPLING_TIME: SignedDuration = SignedDuration::from_secs(100);

pub(super) fn await_others(index: &Index<'_>, problems: &mut [Root]) {
    let is_new = |problem: &Root| {
        problem.is_relevant()
            && problem.expected.is_none_or(|it| it.reason == Reason::Unconfirmed)
            && seen_since(index, problem).is_some_and(|start| index.age(start) <= SAME_START)
    };
    let new = problems.iter_mut().filter(|it| is_new(it));
    let (effects, mut causes): (Vec<_>, Vec<_>) = new.partition(|it| can_be_effect(index, it));
    causes.retain(|it| it.severity == Severity::Critical && can_be_cause(index, it));
    let all = || effects.iter().chain(&causes);
    let failing: Vec<_> = all().flat_map(|it| it.concerns()).cloned().collect();
    let has_open_outage = all().any(|it| is_reported(index, it));
    let is_alone = all().count() == 1;

    for problem in effects {
        let others = failing.iter().filter(|it| **it != problem.resource);
        let has_company = !is_alone && tenants::are_believed(others, &problem.resource);
        if problem.expected.is_none()
            && !is_reported(index, problem)
            && (has_company || may_have_company(index, problem))
        {
            let end = end_of_wait(index, problem, has_company && has_open_outage);
            problem.expected = end
                .map(|it| Reason::Unconfirmed.until(it))
                .filter(|it| it.holds(index.now));
        }
    }
}

fn end_of_wait(index: &Index<'_>, problem: &Root, is_during_outage: bool) -> Option<Timestamp> {
    let past = &index.cluster.past;
    let time = if is_during_outage && may_share_change(index, problem) {
        SAMPLING_TIME
    } else if is_log_queued(index, problem) {
        LOG_QUEUE_TIME
    } else {
        FIRST_WAIT
    };
    let end = after(past.start_of(&problem.resource, problem.start())?, time);
    let end = losses::of_symptom(index, problem).map_or(end, |loss| end.min(losses::deadline(loss)));
    // A process that takes over during an outage has yet to read the logs of its clients.
    let reading_time = if is_during_outage { EVIDENCE_WAIT } else { FIRST_WAIT };
    Some(
        past.resumption
            .as_ref()
            .map_or(end, |it| end.max(after(it.at, reading_time))),
    )
}

/// Returns whether only its unread errors can tell if a failed release is part of a change that
/// has paged. It has a change of its own, so it would not be added to that alert.
fn may_share_change(index: &Index<'_>, problem: &Root) -> bool {
    let parts = index.cluster.past.parts.iter();
    let members = parts.filter(|(_, (root, _))| root.is_shared_change() && root.namespace.is_empty());
    problem.cause.is_measured()
        && problem.severity == Severity::Critical
        && logged_line(problem).is_none()
        && tenants::are_believed(members.map(|(member, _)| member), &problem.resource)
        && Failure::of(index, problem).release.is_some()
}

/// A cause that takes over an incident continues its page.
fn is_reported(index: &Index<'_>, problem: &Root) -> bool {
    let mut reported = index.cluster.past.reported.keys();
    reported.any(|(object, _)| *object == problem.resource || problem.affected.contains(object))
}

/// A bug, a known cause and a failure after a release need no further explanation.
fn can_be_effect(index: &Index<'_>, problem: &Root) -> bool {
    if problem.blames.is_some()
        || is_host(&problem.resource)
        || lacks_log(index, problem)
        || may_share_change(index, problem)
    {
        return true;
    }
    let failure = Failure::of(index, problem);
    failure.can_be_affected(index) && !failure.is_own_crash()
}

/// The address of a data store is usually in a Secret, and that of an agent is nowhere.
fn can_be_cause(index: &Index<'_>, problem: &Root) -> bool {
    let object = &problem.resource;
    !problem.affected.is_empty()
        || WorkloadKind::runs_per_node(&object.kind)
        || index.workload(object).is_none_or(is_store)
        || !index.callers(object).is_empty()
}

/// Returns whether the only new failure names a server that other teams can use, too. A log that
/// could not be read can name one.
fn may_have_company(index: &Index<'_>, problem: &Root) -> bool {
    let mut servers = problem.blames.iter().filter(|it| it.kind == "Service" || is_host(it));
    servers.any(|it| it.namespace != problem.resource.namespace) || lacks_log(index, problem)
}

/// Returns the start of a problem, or the later start of this process.
fn seen_since(index: &Index<'_>, problem: &Root) -> Option<Timestamp> {
    let past = &index.cluster.past;
    let start = past.start_of(&problem.resource, problem.start())?;
    Some(past.resumption.as_ref().map_or(start, |it| start.max(it.at)))
}

fn lacks_log(index: &Index<'_>, problem: &Root) -> bool {
    let is_unexplained = problem.cause == Cause::ApplicationCrash && !has_quote(problem);
    let is_missing = |(_, why): (bool, Unread)| matches!(why, Unread::Failed | Unread::OverBudget);
    is_log_queued(index, problem) || (is_unexplained && unread_logs(index, problem).any(is_missing))
}

/// Returns whether the log of a failing container is still to be read. That happens only in a storm,
/// and the namespaces take turns, so an outage beside the storm does not wait for it.
fn is_log_queued(index: &Index<'_>, problem: &Root) -> bool {
    !has_quote(problem) && unread_logs(index, problem).any(|log| log == (false, Unread::Queued))
}

/// Returns whether a program has crashed, and no diagnosis is about to read its log.
pub(super) fn has_unreadable_crash(index: &Index<'_>, problem: &Root) -> bool {
    let is_unreadable = |log| matches!(log, (false, Unread::Failed | Unread::OverBudget));
    problem.cause == Cause::ApplicationCrash && !has_quote(problem) && unread_logs(index, problem).any(is_unreadable)
}

fn has_quote(problem: &Root) -> bool {
    problem.evidence.iter().any(|it| it.is_from_log())
}

/// Returns for each container without a log whether it is ready, and why the log is missing.
fn unread_logs(index: &Index<'_>, problem: &Root) -> impl Iterator<Item = (bool, Unread)> {
    let workload = index.workload(&problem.resource);
    let all = workload
        .into_iter()
        .flat_map(|it| &it.pods)
        .flat_map(|pod| containers(pod));
    all.filter_map(move |container| match index.cluster.log_state(&container.reference()) {
        SourceState::NotRead(why) => Some((container.status.ready, why)),
        SourceState::Read | SourceState::Empty => None,
    })
}

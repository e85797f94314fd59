//! Delays new failures whose cause can still show, so that one cause opens one incident.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::WorkloadKind;

use super::{Root, failure::Failure, shared::SAME_START};
use crate::{
    expected::PROBE_REPORT_TIME,
    facts::{Index, SourceState, Unread, entrances::Loss, pod::containers, stores::is_store},
    graph::errors::{is_host, logged_line, may_be_of_callee},
    logs::built_in::connection_fault,
    model::{Cause, Reason, ResourceRef, Severity, text::has_word, time::after},
    rules::{losses, routers::passes_on_errors, settle::has_settled},
};

/// The first outage waits this long for others with the same cause, and still pages within 10 s.
const FIRST_WAIT: SignedDuration = SignedDuration::from_secs(6);
/// Further failures wait until the logs of the other users have been read.
const FURTHER_WAIT: SignedDuration = SignedDuration::from_secs(45);
/// Failed requests show about a minute after their start, and their errors can be read later.
const MEASURED_WAIT: SignedDuration = SignedDuration::from_secs(100);

pub(super) fn await_others(index: &Index<'_>, problems: &mut [Root]) {
    let failing: BTreeSet<ResourceRef> = problems
        .iter()
        .filter(|it| it.is_relevant())
        .map(|it| it.resource.clone())
        .collect();
    let has_failing_server = |it: &Root| {
        let mut servers = it.blames.iter().flat_map(|server| index.with_backends(server));
        servers.any(|server| failing.contains(&server))
    };
    let is_new = |it: &Root| seen_since(index, it).is_some_and(|start| index.age(start) <= SAME_START);
    let is_present = |it: &Root| it.expected.is_none_or(|it| it.reason == Reason::Unconfirmed);
    let new = problems
        .iter_mut()
        .filter(|it| it.is_relevant() && it.part_of.is_none() && is_present(it) && is_new(it));
    let (mut effects, mut outages): (Vec<_>, Vec<_>) = new.partition(|it| can_be_effect(index, it));
    outages.retain(|it| it.severity == Severity::Critical && can_be_cause(index, it));

    let all = || effects.iter().chain(&outages);
    let present: BTreeSet<_> = all().map(|it| &it.resource).collect();
    let is_alone = present.len() == 1;
    // A server that fails its probe, and a silent node, are reported later than their clients.
    let is_more_to_come = all().any(|it| it.expected.is_some() || !has_settled(index, it));
    let is_store_down = |it: &Root| {
        index
            .workload(&it.resource)
            .is_some_and(|it| is_store(it) && it.ready == 0)
    };
    let pages_now = |it: &Root| it.expected.is_none() && has_settled(index, it) && is_store_down(it);
    let has_paged = outages.iter().any(|it| is_reported(index, it) || pages_now(it));

    effects
        .retain(|it| it.expected.is_none() && (!is_alone || may_have_company(index, it) || may_follow_loss(index, it)));
    effects.sort_by_key(|it| {
        let is_due = has_settled(index, it);
        (
            !is_reported(index, it),
            !is_due,
            !it.is_recalled,
            Reverse(it.severity),
            it.start(),
        )
    });
    for (rank, problem) in effects.into_iter().enumerate() {
        let is_first = rank == 0
            && !has_paged
            && !has_failing_server(problem)
            && !passes_on_errors(index, problem)
            && !may_follow_loss(index, problem);
        let is_urgent = is_first && (problem.severity == Severity::Critical || problem.blames.is_none());
        let time = if is_urgent {
            FIRST_WAIT
        } else if problem.severity == Severity::Critical
            && index.workload(&problem.resource).is_some_and(|it| it.ready > 0)
        {
            MEASURED_WAIT
        } else if (is_more_to_come
            || ((has_paged || may_follow_loss(index, problem)) && has_lost_unnamed_server(problem)))
            && problem.resource.kind != "Node"
        {
            PROBE_REPORT_TIME
        } else {
            FURTHER_WAIT
        };
        let wait = end_of_wait(index, problem, time).map(|end| Reason::Unconfirmed.until(end));
        problem.expected = wait.filter(|it| it.holds(index.now) && !is_reported(index, problem));
    }
}

/// A process that takes over during a storm has yet to read the logs of the others. Otherwise, no
/// wait outlasts the time within which a lost service pages.
fn end_of_wait(index: &Index<'_>, problem: &Root, time: SignedDuration) -> Option<Timestamp> {
    let past = &index.cluster.past;
    let end = after(past.start_of(&problem.resource, problem.start())?, time);
    let end = losses::of_symptom(index, problem).map_or(end, |loss| end.min(losses::deadline(loss)));
    let resumed = past.resumption.as_ref().map(|it| after(it.at, time.min(FURTHER_WAIT)));
    Some(resumed.map_or(end, |it| it.max(end)))
}

/// A cause that takes over an incident continues its page.
fn is_reported(index: &Index<'_>, problem: &Root) -> bool {
    let mut reported = index.cluster.past.reported.keys();
    reported.any(|(object, _)| *object == problem.resource || problem.affected.contains(object))
}

/// A bug, a known cause and a failure after a release need no further explanation.
fn can_be_effect(index: &Index<'_>, problem: &Root) -> bool {
    let logs_failed_connection =
        || may_be_of_callee(problem.cause) && logged_line(problem).and_then(connection_fault).is_some();
    let reported = || index.cluster.past.reported.keys();
    let has_peer = || {
        let mut nodes = reported().filter(|(_, cause)| *cause == Cause::KubeletUnavailable);
        problem.cause == Cause::KubeletUnavailable && nodes.any(|(node, _)| *node != problem.resource)
    };
    // Only its errors tell whether a failed release is part of a known change.
    let lacks_errors = || {
        problem.cause.is_measured() && logged_line(problem).is_none() && reported().any(|(it, _)| it.is_shared_change())
    };
    problem.blames.is_some()
        || has_peer()
        || lacks_errors()
        || is_host(&problem.resource)
        || logs_failed_connection()
        || lacks_log(index, problem)
        || may_have_lost_server(index, &Failure::of(index, problem))
}

/// Only the errors of other clients can tell which server it is, and these take a minute to count.
fn has_lost_unnamed_server(problem: &Root) -> bool {
    problem.blames.is_none() && logged_line(problem).and_then(connection_fault).is_some()
}

/// Returns whether an error has the name of a workload that has just lost its last ready pod.
fn may_follow_loss(index: &Index<'_>, problem: &Root) -> bool {
    if !has_lost_unnamed_server(problem) {
        return false;
    }
    let line = logged_line(problem).unwrap_or_default().to_lowercase();
    let is_new = |it: &&Loss| it.period.until.is_none() && index.age(it.period.since) < PROBE_REPORT_TIME;
    let mut lost = index.all_losses().filter(is_new).flat_map(|it| &it.workloads);
    lost.any(|it| *it != problem.resource && has_word(&line, &it.name))
}

fn may_have_lost_server(index: &Index<'_>, failure: &Failure<'_>) -> bool {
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
    let is_unexplained =
        problem.cause == Cause::ApplicationCrash && !problem.evidence.iter().any(|it| it.is_from_log());
    if !is_unexplained {
        return false;
    }
    let workload = index.workload(&problem.resource);
    let mut all = workload
        .into_iter()
        .flat_map(|it| &it.pods)
        .flat_map(|pod| containers(pod));
    all.any(|container| {
        let state = index.cluster.log_state(&container.reference());
        matches!(state, SourceState::NotRead(Unread::Failed | Unread::OverBudget))
    })
}

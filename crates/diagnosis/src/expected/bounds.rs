//! The loss of a Service or route bounds every other reason, and a short switchover is one itself.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{WorkloadKind, phrase};

use super::starts::{dependencies, next_try};
use crate::{
    facts::{
        Index,
        entrances::{ENDPOINT_DELAY, Loss},
        metadata::created,
        pod::{has_restarted, is_active, is_ready},
        stores::is_store,
    },
    graph::{
        Relation, claims,
        errors::{has_own_error, may_be_of_callee, points_elsewhere, recent_errors},
    },
    logs::servers::has_address,
    model::{
        Cause, Expectation, Reason, ResourceRef, Severity, Symptom,
        text::has_word,
        time::{MARGIN, MAX_LOSS_TIME, PROBE_REPORT_TIME, after},
    },
    rules::{losses, moves::MOVE_TIME, routers::passes_on_errors},
};

/// A switchover takes up to 30 seconds, and its end is seen a moment later.
const SWITCHOVER_TIME: SignedDuration = SignedDuration::from_secs(35);

/// Ends a reason at the deadline of the loss that the symptom reports. After that time, the symptom
/// is an outage.
pub(super) fn limit(index: &Index<'_>, symptom: &mut Symptom, reason: Option<Expectation>) -> Option<Expectation> {
    let Some(loss) = losses::of_symptom(index, symptom) else {
        return reason;
    };
    if let Some(switch) = losses::describe_switch(loss) {
        symptom.detail = phrase!("{} {switch}", symptom.detail.trim_end());
    }
    let is_waiting = reason.is_some_and(|it| it.reason == Reason::DependencyStarting);
    let mut deadline = losses::deadline(loss);
    if is_waiting && let Some(end) = after_move(index, symptom, loss) {
        deadline = deadline.max(end.min(after(loss.period.failed_at, MOVE_TIME)));
    }
    if index.now < deadline {
        return reason.map(|it| it.reason.until(it.until.map_or(deadline, |until| until.min(deadline))));
    }
    symptom.severity = Severity::Critical;
    symptom.is_overdue = true;
    None
}

/// Returns when a client must serve again that has lost its pods while its server was moved.
fn after_move(index: &Index<'_>, symptom: &Symptom, own: &Loss) -> Option<Timestamp> {
    let servers = dependencies(index, symptom, index.workload(&symptom.resource)?);
    let moves = servers.iter().flat_map(|server| {
        let all = index.losses(&server.resource.namespace).iter();
        all.filter(move |it| it.period.is_move && it.workloads.contains(&server.resource))
    });
    let ends = moves
        .filter(|it| includes(it, own.period.failed_at))
        .map(|it| match it.period.until {
            // The back-off of a crashed container doubles, so it is as long as the outage.
            Some(ready) => after(ready, ready.duration_since(it.period.since) + MARGIN),
            None => Timestamp::MAX,
        });
    ends.max()
}

/// Excuses a Service whose standby takes over, and the errors of its clients.
pub(super) fn switchover(index: &Index<'_>, symptom: &Symptom) -> Option<Expectation> {
    let mut all = index.all_losses().filter(|it| is_switchover(index, it)).peekable();
    all.peek()?;
    let (client, services) = (index.workload(&symptom.resource), suspected(index, symptom));
    let has_lost_unknown_server = services.is_empty() && has_lost_connection(index, symptom);
    let ends = all.filter_map(|loss| {
        let is_server = loss.workloads.contains(&symptom.resource) && symptom.cause.is_measured();
        let is_concerned = (is_server && loss.is_unchanged) || loss.services.iter().any(|it| services.contains(it));
        let is_concerned =
            is_concerned || (has_lost_unknown_server && is_store_of(index, loss, &symptom.resource.namespace));
        if !is_concerned || symptom.start().is_some_and(|start| !includes(loss, start)) {
            return None;
        }
        Some(match (loss.period.until, client) {
            (None, _) => after(loss.period.since, SWITCHOVER_TIME),
            (Some(ready), Some(client)) => next_try(client, loss.period.since, ready),
            (Some(_), None) => after(loss.period.since, MAX_LOSS_TIME),
        })
    });
    Some(Reason::Switchover.until(ends.max()?))
}

fn is_switchover(index: &Index<'_>, loss: &Loss) -> bool {
    let time = loss.period.until.unwrap_or(index.now).duration_since(loss.period.since);
    // Nothing takes over behind a selector with a mistake.
    let has_target = loss.is_unchanged || !loss.workloads.is_empty();
    time <= SWITCHOVER_TIME && ((loss.period.has_standby && has_target) || has_peer(index, loss))
}

/// Returns whether a loss is due to a move, a switchover or new pods, and not to pods that fail.
fn is_routine(index: &Index<'_>, loss: &Loss) -> bool {
    let workloads = loss.workloads.iter().filter_map(|it| index.workload(it));
    let has_failing_pod = workloads.flat_map(|it| &it.pods).any(|pod| {
        let is_old = created(&pod.metadata).is_some_and(|time| after(time, MARGIN) < loss.period.since);
        is_active(pod) && !is_ready(pod) && (is_old || has_restarted(pod))
    });
    loss.period.reported_at.is_none() && (loss.period.is_move || is_switchover(index, loss) || !has_failing_pod)
}

/// Gives a router the time that a Service has during routine work, if its errors have begun with
/// that. Only the loss of a route can give it more than two minutes. The outage of a backend gives
/// it none, because the router can fail the requests of other teams, too.
pub(super) fn lost_backend(index: &Index<'_>, symptom: &Symptom) -> Option<Expectation> {
    let (own, start) = (&symptom.resource, symptom.start()?);
    let is_router = passes_on_errors(index, symptom);
    let mut calls = index.cluster.log_counts.calls_to(own);
    // The same errors count for the backend, if the log of the router names it.
    let is_backend = symptom.cause == Cause::RequestsFail
        && calls.any(|(_, call)| call.totals_since(start).are_unanswered())
        && !has_own_error(symptom);
    if !is_router && !is_backend {
        return None;
    }
    let router = index.workload(own)?;
    let losses = index.all_losses().filter(|it| is_router || it.workloads.contains(own));
    let routine = losses.filter(|it| includes(it, start) && is_routine(index, it));
    let ends = routine.map(|loss| {
        let end = match loss.period.until {
            Some(ready) => next_try(router, loss.period.since, ready),
            None => losses::deadline(loss),
        };
        let limit = if loss.host.is_some() { MOVE_TIME } else { MAX_LOSS_TIME };
        end.min(after(start, limit))
    });
    Some(Reason::DependencyStarting.until(ends.max()?))
}

/// The address of a data store is usually in a Secret, and a closed connection names none.
fn has_lost_connection(index: &Index<'_>, symptom: &Symptom) -> bool {
    let is_unnamed = |error: &String| has_word(&error.to_lowercase(), "connection") && !has_address(error);
    may_be_of_callee(symptom.cause) && symptom.blames.is_none() && recent_errors(index, symptom).iter().any(is_unnamed)
}

/// Returns whether a loss is that of a data store which a namespace owns, or is known to use.
fn is_store_of(index: &Index<'_>, loss: &Loss, namespace: &str) -> bool {
    let mut servers = loss
        .workloads
        .iter()
        .chain(&loss.former)
        .filter_map(|it| index.workload(it));
    let mut users = index
        .users(&loss.entrance, Relation::Calls)
        .iter()
        .chain([&loss.entrance]);
    servers.any(is_store) && users.any(|it| it.namespace == namespace)
}

/// Delays a client whose server has just become unready, until that server is reported.
/// An outage waits only beside a new incident that can be the cause of both.
pub(super) fn unready_server(index: &Index<'_>, symptom: &Symptom) -> Option<Expectation> {
    let (service, start) = (symptom.blames.as_ref()?, symptom.start()?);
    if !symptom.cause.is_measured() {
        return None;
    }
    let mut present = index
        .losses(&service.namespace)
        .iter()
        .filter(|it| it.period.until.is_none());
    let loss = present.find(|it| it.entrance == *service && it.is_unchanged)?;
    // The errors begin with the first failed probe, and the loss with the last one.
    let is_near = |time: Timestamp| time.duration_since(loss.period.since).abs() <= PROBE_REPORT_TIME;
    // Any team can crash a data store or an agent, so that of another one needs a foreign victim.
    let is_believed = |object: &ResourceRef| {
        let mut victims = index.cluster.past.roots.iter();
        claims::has_say(object, service)
            || victims.any(|(victim, root)| root == object && victim.namespace != root.namespace)
    };
    let can_be_cause = |object: &ResourceRef| {
        let mut servers = loss.workloads.iter().filter_map(|it| index.workload(it));
        // The address of a data store is usually in a Secret, and that of an agent is nowhere.
        let has_unknown_users =
            WorkloadKind::runs_per_node(&object.kind) || index.workload(object).is_some_and(is_store);
        object.namespace.is_empty()
            || (has_unknown_users && is_believed(object))
            || servers.any(|server| index.callees(server).contains(object))
    };
    let mut reported = index.cluster.past.reported.iter();
    let follows_incident = reported.any(|((object, _), since)| since.is_some_and(is_near) && can_be_cause(object));
    let may_wait = is_near(start) && (symptom.severity < Severity::Critical || follows_incident);
    let end = after(loss.period.since, PROBE_REPORT_TIME).min(after(start, MAX_LOSS_TIME));
    may_wait.then(|| Reason::Unconfirmed.until(end))
}

/// Returns whether a Service has lost a data store beside which an equal one is ready. A switchover
/// can select nothing, or still the former primary, while it promotes the other one.
fn has_peer(index: &Index<'_>, loss: &Loss) -> bool {
    let lost = loss.former.iter().chain(&loss.workloads);
    let mut stores = lost.filter_map(|it| index.workload(it)).filter(|it| is_store(it));
    stores.any(|former| {
        let mut neighbors = index.workloads_in(&former.resource.namespace);
        neighbors.any(|it| it.resource != former.resource && it.ready > 0 && it.image() == former.image())
    })
}

/// Returns the objects whose short absence would explain a symptom.
fn suspected(index: &Index<'_>, symptom: &Symptom) -> Vec<ResourceRef> {
    let mut objects: Vec<_> = symptom.possible_causes().cloned().collect();
    // The edit that ends a switchover is blamed for the errors before it.
    let is_of_edit = symptom.resource.kind == "Service" && symptom.cause.is_measured();
    if symptom.cause == Cause::ServiceSelectorMismatch || is_of_edit {
        objects.push(symptom.resource.clone());
    }
    let is_own_crash = symptom.cause == Cause::ApplicationCrash && !points_elsewhere(symptom);
    if may_be_of_callee(symptom.cause) && !has_own_error(symptom) && !is_own_crash {
        match (&symptom.blames, index.workload(&symptom.resource)) {
            (Some(named), _) => objects.push(named.clone()),
            (None, Some(client)) => objects.extend(index.callees(client)),
            (None, None) => {}
        }
    }
    objects
}

/// Returns whether a failure that began at `time` can be due to a loss.
fn includes(loss: &Loss, time: Timestamp) -> bool {
    let is_later = loss.period.until.is_some_and(|until| time > after(until, MARGIN));
    after(time, ENDPOINT_DELAY) >= loss.period.since && !is_later
}

//! Pods that start: after a move, in a rollout, or as a new application.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::WorkloadKind;

use super::nodes;
use crate::{
    facts::{
        Index, PodContext, Workload,
        entrances::ENDPOINT_DELAY,
        event::{event_time, has_reason},
        lean::Pod,
        metadata::{self, created},
        node,
        pod::{
            condition, containers, finished_at, has_restarted, is_active, is_ready, is_starting, node_name,
            not_ready_since, ready_since, revision, run_time, start_duration, started_at,
        },
    },
    graph::errors::{has_own_error, may_be_of_callee, points_elsewhere},
    model::{
        Cause, Expectation, Reason, Sight, Signal, Symptom,
        time::{MARGIN, MAX_LOSS_TIME, RECOVERY_TIME, RELEASE_TIME, RETURN_TIME, WORKING_TIME, after},
    },
    rules::{
        CERTAIN, MAX_BACK_OFF,
        fallback::controller_events,
        losses,
        moves::{MOVE_TIME, is_replacement, moved, unready},
        waiting::{self, START_TIME},
    },
};

const MAX_RESTARTS: i32 = 4;
/// The longest back-off of a controller that cannot create its pods.
const MAX_CREATION_BACK_OFF: SignedDuration = SignedDuration::from_secs(1000);

/// Returns the workload whose pods a symptom is about.
pub(super) fn subject<'i, 'a>(index: &'i Index<'a>, symptom: &Symptom) -> Option<&'i Workload<'a>> {
    let waiting = if symptom.cause == Cause::NodeCordoned {
        symptom.affected.first()
    } else {
        None
    };
    index.workload(waiting.unwrap_or(&symptom.resource))
}

/// Returns the reason that ends first, if each pod that is not ready has one. A pod that is still
/// being created needs none.
pub(super) fn waiting_pods(index: &Index<'_>, symptom: &Symptom) -> Option<Expectation> {
    let workload = subject(index, symptom)?;
    let (moved, usual) = (moved(index, workload), usual_duration(index, workload));
    let reasons = unready(workload).filter_map(|pod| {
        let context = PodContext { index, workload, pod };
        let reason = of_pod(&context, symptom, moved, usual);
        let needs_none = reason.is_none() && names_no_error(symptom) && is_being_created(&context);
        (!needs_none).then_some(reason)
    });
    reasons.min_by_key(|reason| reason.map(|it| it.until))?
}

/// Returns whether no container of a pod has started, and it is too early to expect one.
fn is_being_created(context: &PodContext<'_, '_>) -> bool {
    let PodContext { index, pod, .. } = *context;
    if !is_starting(pod) || started_at(pod).is_some() || waiting::has_start_error(context) {
        return false;
    }
    let is_new = created(&pod.metadata).is_some_and(|time| index.age(time) < MARGIN);
    // The pull of an image can take minutes.
    is_new || (node_name(pod).is_some() && waiting::deadline(context).is_some_and(|end| index.now < end))
}

/// Returns whether a pod has not yet had the time that its workload needs to start.
pub(crate) fn is_within_usual_start(context: &PodContext<'_, '_>) -> bool {
    let PodContext { index, workload, pod } = *context;
    let start = usual_start(pod, usual_duration(index, workload));
    is_being_created(context) || (is_starting(pod) && start.is_some_and(|it| it.holds(index.now)))
}

fn of_pod(
    context: &PodContext<'_, '_>,
    symptom: &Symptom,
    moved: Option<Expectation>,
    usual: Option<SignedDuration>,
) -> Option<Expectation> {
    let PodContext { index, workload, pod } = *context;
    let node = node_name(pod).map(|name| index.node(name));
    // The runtime does not know how a reboot has ended its containers.
    let is_rebooted = containers(pod)
        .filter_map(|it| it.terminated())
        .any(|it| it.reason.as_deref() == Some("Unknown"));
    let stays_on_node =
        (WorkloadKind::runs_per_node(&workload.resource.kind) || is_rebooted) && may_be_of_callee(symptom.cause);
    let is_down = workload.ready == 0 && !workload.is_batch();
    // A volume stays attached to the former node for a while.
    let is_wait = names_no_error(symptom)
        || symptom.cause.info().seen.contains(&Sight::Pending)
        || (symptom.cause == Cause::VolumeMountFailed && context.event(&["FailedAttachVolume"]).is_some());
    match node {
        Some(Some(node)) if stays_on_node && node::is_ready(node) && !is_starting(pod) => nodes::just_started(node),
        _ if !is_wait => None,
        Some(Some(node)) if !node::is_ready(node) => nodes::stopped(index, node, is_down),
        Some(None) if !index.cluster.nodes.is_empty() && condition(pod, "PodScheduled").is_some() => {
            Some(Reason::Reclaimed.lasts(not_ready_since(pod)?, MOVE_TIME))
        }
        _ if !is_starting(pod) => None,
        _ if is_down && (moved.is_some() || is_replacement(index, workload, pod)) => moved,
        None if is_down => None,
        None => nodes::awaited_by(context),
        Some(_) => {
            let of_unknown = || Some(Reason::UsualStart.lasts(created(&pod.metadata)?, MOVE_TIME));
            usual_start(pod, usual).or_else(|| of_unknown().filter(|_| is_replacement(index, workload, pod)))
        }
    }
}

/// Returns whether a symptom only says that pods are not ready yet.
pub(crate) fn names_no_error(symptom: &Symptom) -> bool {
    match symptom.cause {
        Cause::UnknownCause | Cause::RolloutStuck => true,
        Cause::ProbeFailed | Cause::ReadinessProbePort | Cause::ReadinessProbeTiming => symptom.confidence < CERTAIN,
        _ => false,
    }
}

fn usual_duration(index: &Index<'_>, workload: &Workload<'_>) -> Option<SignedDuration> {
    longest_start(index, workload).filter(|time| time.is_positive())
}

pub(super) fn longest_start(index: &Index<'_>, workload: &Workload<'_>) -> Option<SignedDuration> {
    let earlier = index.cluster.past.served.get(&workload.resource);
    let durations = workload.pods.iter().filter_map(|pod| start_duration(pod));
    durations.chain(earlier.and_then(|it| it.start_duration)).max()
}

pub(super) fn usual_start(pod: &Pod, usual: Option<SignedDuration>) -> Option<Expectation> {
    Some(Reason::UsualStart.lasts(started_at(pod)?, usual? * 3 / 2 + MARGIN))
}

/// Returns whether pods are only slow to start, with a revision that is known to serve.
pub(super) fn is_of_proven_revision(index: &Index<'_>, symptom: &Symptom) -> bool {
    if !names_no_error(symptom) {
        return false;
    }
    let Some(workload) = index.workload(&symptom.resource) else {
        return false;
    };
    let served = index.cluster.past.served.get(&workload.resource);
    let ready = workload.pods.iter().filter(|pod| is_ready(pod) && !has_restarted(pod));
    let proven = ready.filter_map(|pod| revision(pod));
    let proven: foldhash::HashSet<_> = proven.chain(served.and_then(|it| it.revision.as_deref())).collect();
    let is_slow = |pod| is_starting(pod) && revision(pod).is_some_and(|hash| proven.contains(&hash));
    unready(workload).next().is_some() && unready(workload).all(is_slow)
}

/// Excuses the clients of an only replica while it is moved, and until they have tried again.
pub(super) fn starting_dependency(index: &Index<'_>, symptom: &Symptom) -> Option<Expectation> {
    let is_webhook = symptom.cause == Cause::AdmissionWebhookUnavailable;
    let is_own_crash = symptom.cause == Cause::ApplicationCrash && !points_elsewhere(symptom);
    if !is_webhook && (!may_be_of_callee(symptom.cause) || has_own_error(symptom) || is_own_crash) {
        return None;
    }
    let client = index.workload(
        symptom
            .affected
            .first()
            .filter(|_| is_webhook)
            .unwrap_or(&symptom.resource),
    )?;
    let began = symptom.start()?;
    let ends = dependencies(index, symptom, client).into_iter().filter_map(|server| {
        let Some((ready, pod)) = first_ready(server) else {
            let on_stopped_node = |pod| nodes::stopped(index, index.node(node_name(pod)?)?, true);
            let usual = usual_duration(index, server);
            let of_update = |pod| usual_start(pod, usual).filter(|_| is_starting(pod));
            let of_pods = || unready(server).find_map(|pod| on_stopped_node(pod).or_else(|| of_update(pod)));
            let until = moved(index, server).or_else(of_pods)?.until?;
            let loss = losses::of_workload(index, &server.resource);
            return Some(loss.map_or(until, |loss| until.min(losses::deadline(loss))));
        };
        if is_webhook {
            return next_creation(index, client, began, ready);
        }
        // Errors that begin when a new revision is ready can be its fault.
        let is_innocent = is_replacement(index, server, pod) || after(began, ENDPOINT_DELAY) <= ready;
        let was_moved = !has_restarted(pod) && is_innocent && start_duration(pod).is_some();
        let is_of_move = began <= after(ready, MARGIN) && ready.duration_since(began) <= MOVE_TIME;
        let unread = outdated_signals(index, symptom, ready).unwrap_or_default();
        (was_moved && is_of_move).then(|| next_try(client, began, ready).max(unread))
    });
    Some(Reason::DependencyStarting.until(ends.max()?))
}

/// Returns the end of the wait for a client whose signals stop when its server is ready again.
///
/// The wait ends before the signals expire, so a client whose log stays unread is still reported.
fn outdated_signals(index: &Index<'_>, symptom: &Symptom, ready: Timestamp) -> Option<Timestamp> {
    // Each read of a log continues the errors, also if it has no requests.
    let signals =
        (symptom.signals.iter()).flat_map(|(object, signal)| [(object, *signal), (object, Signal::LogErrors)]);
    let ends = signals.filter_map(|(object, signal)| Some(index.cluster.series(object, signal).last()?.time));
    let end = ends.max().filter(|end| *end <= after(ready, MARGIN))?;
    Some(after(end, MOVE_TIME))
}

/// Returns when a controller tries again whose last error is from before `ready`. Its back-off
/// doubles, so it is as long as the outage.
fn next_creation(index: &Index<'_>, client: &Workload<'_>, began: Timestamp, ready: Timestamp) -> Option<Timestamp> {
    let events = controller_events(index, client).into_iter();
    let failures = events
        .filter(|it| has_reason(it, &["FailedCreate"]))
        .filter_map(event_time);
    let is_old = failures.chain([began]).all(|time| time <= after(ready, ENDPOINT_DELAY));
    is_old.then(|| {
        after(
            ready,
            ready.duration_since(began).min(MAX_CREATION_BACK_OFF) + RECOVERY_TIME,
        )
    })
}

/// Returns the time by which a client must work, which fails since `began`, and whose server is
/// ready since `ready`.
pub(super) fn next_try(client: &Workload<'_>, began: Timestamp, ready: Timestamp) -> Timestamp {
    let all = client.pods.iter().flat_map(|pod| containers(pod));
    let last_crash = all
        .filter_map(|it| finished_at(it.terminated().filter(|ended| ended.exit_code != 0)?))
        .max();
    let in_back_off = last_crash.filter(|time| *time <= after(ready, MARGIN));
    match in_back_off.map(|time| after(time, MAX_BACK_OFF)) {
        Some(retry) if retry > ready => after(retry, RECOVERY_TIME),
        // Clients get less time after a short outage, so that a page is not late.
        _ => after(began, MAX_LOSS_TIME).clamp(after(ready, RETURN_TIME), after(ready, RECOVERY_TIME)),
    }
}

/// Excuses a new workload while it starts, or while something that it can need does.
pub(super) fn new_application(index: &Index<'_>, symptom: &Symptom) -> Option<Expectation> {
    let workload = index.workload(&symptom.resource).filter(|it| it.is_running())?;
    let created_at = created(workload.metadata.filter(|it| metadata::revision(it) <= Some(1))?)?;
    let all = || workload.pods.iter().flat_map(|pod| containers(pod));
    // A missing image or configuration is a root cause, which no wait ends.
    let may_end = may_be_of_callee(symptom.cause) || names_no_error(symptom);
    let has_given_up = all().any(|it| it.status.restart_count >= MAX_RESTARTS) && symptom.serving_since.is_none();
    let served = index.cluster.past.served.get(&workload.resource);
    let is_recreated = served.is_some_and(|it| it.since < created_at);
    if !may_end || has_given_up || is_recreated || index.age(created_at) >= RELEASE_TIME {
        return None;
    }
    // The address of a database is usually in a Secret, so each new neighbor counts. Two workloads
    // that are merely slow must not excuse each other.
    let may_need_neighbor = served.is_none() && (points_elsewhere(symptom) || !names_no_error(symptom));
    let neighbors = index.workloads_in(&workload.resource.namespace).filter(|other| {
        let time = other
            .metadata
            .and_then(created)
            .filter(|_| other.resource != workload.resource);
        may_need_neighbor
            && other.is_running()
            && time.is_some_and(|time| time.duration_since(created_at).abs() <= RECOVERY_TIME)
    });
    let needed = dependencies(index, symptom, workload).into_iter().chain(neighbors);
    let of_needed = needed.filter_map(|server| match first_ready(server) {
        Some((ready, _)) => (symptom.start()? <= ready).then(|| next_try(workload, ready, ready)),
        None => unready(server).any(is_starting).then_some(Timestamp::MAX),
    });
    let has_run = all().any(|it| !it.is_init && it.terminated().and_then(run_time) >= Some(WORKING_TIME));
    let has_ended = all().any(|it| it.terminated().is_some());
    let is_first_start = served.is_none() && !has_run && unready(workload).any(|pod| has_ended || is_starting(pod));
    let of_itself = (is_first_start || symptom.serving_since.is_some()).then(|| after(created_at, START_TIME));
    let until = of_needed.chain(of_itself).max()?.min(after(created_at, RELEASE_TIME));
    Some(Reason::NewApplication.until(until))
}

/// Returns the workloads that the error of a symptom names, or else all that the client calls.
pub(super) fn dependencies<'i, 'a>(
    index: &'i Index<'a>,
    symptom: &Symptom,
    client: &Workload<'_>,
) -> Vec<&'i Workload<'a>> {
    let mut needed = match &symptom.blames {
        Some(target) => index.with_backends(target),
        None => index
            .callees(client)
            .into_iter()
            .chain(symptom.possible_causes().cloned())
            .collect(),
    };
    needed.retain(|other| *other != client.resource);
    needed.iter().filter_map(|other| index.workload(other)).collect()
}

fn first_ready<'a>(workload: &Workload<'a>) -> Option<(Timestamp, &'a Pod)> {
    let active = workload.pods.iter().filter(|pod| is_active(pod));
    let ready = active.filter_map(|pod| Some((ready_since(pod)?, *pod)));
    ready.min_by_key(|(since, _)| *since)
}

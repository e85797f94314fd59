//! Health checks that fail although the container runs.

mod edits;
mod failure;
mod mistakes;
mod overload;
pub(crate) mod spec;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{ContainerStateTerminated, Probe};
use opsdeck_api::{Phrase, phrase};

use self::{
    failure::{Failure, correct_application},
    spec::{ProbeKind, budget, delay, failure_threshold, period},
};
use super::{
    logs::{self, Run},
    losses, patch,
    signals::has_more_requests,
    waiting::START_TIME,
};
use crate::{
    changes::weight::PROVEN_AFTER,
    facts::{
        PodContext,
        event::{event_message, event_time, first_time},
        lean::Event,
        metadata::{name, namespace},
        pod::{
            ContainerView, condition, finished_at, gate_evidence, is_ready, not_ready_since, ready_since, revision,
            run_time, started_at,
        },
        pod_context::restarted_recently,
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb, time::MARGIN},
};

/// A longer initial delay of a readiness probe is a mistake.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(10);
/// By default, a probe needs this time to fail three times.
const MIN_UNREADY_TIME: SignedDuration = SignedDuration::from_secs(30);
/// Without a mistake in the probe, a container that is not ready for a shorter time is not
/// reported.
const MIN_UNCERTAIN_TIME: SignedDuration = SignedDuration::from_mins(1);

/// Failures of a probe that have ended this long before its latest one are over.
const FAILURE_WINDOW: SignedDuration = SignedDuration::from_mins(5);
/// Among so many replicas, one more can be stopped by chance.
const REPLICAS_PER_ROUTINE_STOP: usize = 20;
/// Confidence in a probe that cannot succeed.
pub(crate) const CERTAIN: f32 = 0.9;
/// Confidence in a reported cause, if a second explanation fits the same report.
pub(crate) const ONE_OF_SEVERAL: f32 = 0.8;
/// Confidence in a probe that probably checks the wrong port.
const LIKELY: f32 = 0.7;
/// Confidence in a probe that fails because of the probe or of the application.
pub(crate) const UNCERTAIN: f32 = 0.5;

/// Finds the probe that has stopped a container.
pub(crate) fn check_restarts(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Symptom> {
    let ended = container.terminated()?;
    let kind = [ProbeKind::Startup, ProbeKind::Liveness]
        .into_iter()
        .filter(|kind| *kind != ProbeKind::Startup || !had_started(pod, container, ended))
        .find(|kind| is_stopped_by(pod, container, ended, *kind))?;
    let event = last_failure(pod, container, kind, None);
    // Events merge the failures of all runs, so only the length of the run tells about this one.
    let limit = probe(container, kind).map_or(SignedDuration::ZERO, budget) + START_TIME;
    let is_late = event.is_some_and(|it| mistakes::is_timeout(event_message(it)));
    // Under a load, the runs after the first stop are short, although the probe is the same.
    let has_worked = run_time(ended).is_some_and(|time| time > limit) || (is_late && has_revision_served(pod));
    let mistake = match event {
        None if pod.events().next().is_none() => mistakes::without_events(pod, container, kind),
        _ => mistakes::find(
            pod,
            container,
            kind,
            event.map(event_message).unwrap_or_default(),
            has_worked,
        ),
    };
    let failure = Failure {
        pod,
        container: *container,
        kind,
        event,
        mistake: overload::judge(pod, container, kind, Run::Ended, mistake),
        run: Run::Ended,
    };
    Some(failure.symptom(&pod.workload.replicas()))
}

/// Returns whether the template of a pod has served for so long that its probes must fit it.
fn has_revision_served(pod: &PodContext<'_, '_>) -> bool {
    let (index, own) = (pod.index, revision(pod.pod));
    let served = index.cluster.past.served.get(&pod.workload.resource);
    let served = served
        .filter(|it| it.revision.as_deref() == own)
        .map(|it| it.until.duration_since(it.since));
    let twins = pod.workload.pods.iter().filter(|it| revision(it) == own);
    let ready = twins.filter_map(|it| Some(index.age(ready_since(it)?.max(started_at(it)?))));
    own.is_some() && ready.chain(served).any(|time| time > PROVEN_AFTER)
}

/// Returns whether the liveness probe has recently stopped other replicas, at other times. The load
/// of a stopped pod moves on, so many minutes can pass before the same pod is stopped again.
pub(crate) fn stops_replicas_in_turn(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> bool {
    let own_end = container.terminated().and_then(finished_at);
    let was_stopped = |replica: &PodContext<'_, '_>| {
        let same = replica
            .containers()
            .find(|it| it.status.name == container.status.name)?;
        let ended = same.terminated()?;
        let is_apart = finished_at(ended)?.duration_since(own_end?).abs() > MARGIN;
        Some(
            is_apart
                && restarted_recently(pod.index, &same)
                && is_stopped_by(replica, &same, ended, ProbeKind::Liveness),
        )
    };
    let replicas = pod.workload.pods.iter().map(|other| PodContext { pod: other, ..*pod });
    let mut stopped = replicas.filter(|replica| was_stopped(replica) == Some(true));
    stopped
        .nth(pod.workload.pods.len() / REPLICAS_PER_ROUTINE_STOP)
        .is_some()
}

fn probe<'a>(container: &ContainerView<'a>, kind: ProbeKind) -> Option<&'a Probe> {
    kind.probe(container.spec?)
}

/// Returns whether the startup probe had succeeded in a run. It usually fails a few times at each
/// start, so its events do not tell that.
fn had_started(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, ended: &ContainerStateTerminated) -> bool {
    let started = ended.started_at.as_ref().map(|time| time.0);
    // The other probes begin after its success.
    let has_other_failure = [ProbeKind::Liveness, ProbeKind::Readiness]
        .into_iter()
        .any(|kind| last_failure(pod, container, kind, started).is_some_and(|event| event_time(event).is_some()));
    let limit = probe(container, ProbeKind::Startup).map(|probe| budget(probe).saturating_add(START_TIME));
    let has_outlasted = run_time(ended).zip(limit).is_some_and(|(time, limit)| time > limit);
    (started.is_some() && has_other_failure) || has_outlasted
}

fn is_stopped_by(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    ended: &ContainerStateTerminated,
    kind: ProbeKind,
) -> bool {
    let text = format!("Container {} failed {} probe", container.status.name, kind.name());
    let kill = pod.events().find(|event| event_message(event).starts_with(&text));
    // The kubelet reports the kill before the container ends.
    let earliest = finished_at(ended).and_then(|time| time.checked_sub(SignedDuration::from_mins(2)).ok());
    if kill.is_some_and(|kill| event_time(kill) >= earliest) {
        return true;
    }
    // The kubelet drops events of pods that have many, so a loop must be known by its older events.
    let failure = last_failure(pod, container, kind, None);
    if matches!(ended.exit_code, 137 | 143) {
        return failure.is_some() || ends_at_deadline(pod, container, ended, kind);
    }
    // After SIGTERM, applications also end with 0, and Go programs with 2.
    let Some(probe) = probe(container, kind).filter(|_| matches!(ended.exit_code, 0 | 2)) else {
        return false;
    };
    let failures = failure.and_then(|event| event.count).unwrap_or(0);
    let is_long_enough = run_time(ended).is_some_and(|time| time >= budget(probe) - period(probe));
    is_long_enough && (kill.is_some() || failures >= failure_threshold(probe))
}

/// Returns whether a container has a liveness probe whose events are not known.
pub(crate) fn may_have_stopped(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> bool {
    pod.events().next().is_none() && probe(container, ProbeKind::Liveness).is_some()
}

/// Returns whether a pod without events ran as long as a probe that never succeeds lets it.
fn ends_at_deadline(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    ended: &ContainerStateTerminated,
    kind: ProbeKind,
) -> bool {
    let Some((probe, time)) = probe(container, kind).zip(run_time(ended)) else {
        return false;
    };
    // Exit code 137 follows the grace period, if the process ignores SIGTERM.
    let of_pod = || pod.pod.spec.as_ref()?.termination_grace_period_seconds;
    let grace = probe.termination_grace_period_seconds.or_else(of_pod).unwrap_or(30);
    let timeouts = i64::from(spec::timeout_seconds(probe)) * i64::from(failure_threshold(probe));
    let slack = SignedDuration::from_secs(grace.saturating_add(timeouts)).saturating_add(period(probe));
    let times = budget(probe) - period(probe)..=budget(probe).saturating_add(slack);
    pod.events().next().is_none() && !container.is_out_of_memory() && times.contains(&time)
}

/// Finds the reason why a running container is not ready.
pub(crate) fn check(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    // Jobs do not serve, so they need not be ready.
    if is_ready(pod.pod) || pod.workload.is_batch() {
        return None;
    }
    let is_unready = |container: &ContainerView<'_>| container.is_running() && !container.status.ready;
    if !pod.containers().any(|container| is_unready(&container)) {
        return check_readiness_gates(pod);
    }
    let mut unready = pod.containers().filter(is_unready);
    unready.find_map(|container| check_container(pod, container))
}

fn check_container(pod: &PodContext<'_, '_>, container: ContainerView<'_>) -> Option<Symptom> {
    let started = container.started_at();
    let age = started.map_or(SignedDuration::MAX, |started| pod.index.age(started));
    let failure = present_failure(pod, container);
    let is_permanent = failure.as_ref().is_some_and(|failure| failure.mistake.is_permanent());
    if !is_permanent && has_time_to_start(pod, &container, age) {
        return None;
    }
    let describe = |impact: &Phrase| match &failure {
        Some(failure) => failure.symptom(impact),
        None => not_ready(pod, &container, age, impact),
    };
    let flapping = flapping_since(pod, started);
    let since = flapping.or(not_ready_since(pod.pod));
    let symptom = describe(&pod.workload.replicas()).since(since);
    let is_uncertain = symptom.confidence <= UNCERTAIN;
    let unready_time = since.map_or(age, |time| pod.index.age(time).min(age));
    let min_time = if is_uncertain {
        MIN_UNCERTAIN_TIME
    } else {
        MIN_UNREADY_TIME
    };
    let is_overdue = losses::is_overdue(pod.index, &pod.workload.resource);
    if unready_time < min_time && !(flapping.is_some() && is_overdue) {
        return None;
    }
    let was_ready = since.zip(started).is_some_and(|(since, started)| since > started);
    let has_time = age < START_TIME && !is_overdue;
    let may_start = !was_ready && has_time && symptom.confidence < CERTAIN;
    // During a rollout, the old pods serve until the new ones are ready.
    if may_start && is_uncertain && pod.workload.ready >= pod.workload.desired {
        return None;
    }
    let problem = phrase!("The container {} runs but is not ready.", container.status.name);
    if is_uncertain && let Some(by_log) = logs::explain(pod, &container, &problem) {
        return Some(by_log);
    }
    // Init containers migrate or copy data. That can take minutes.
    if may_start && symptom.cause == Cause::InitContainerFailed {
        return None;
    }
    if may_start && (is_uncertain || age < MIN_UNCERTAIN_TIME) {
        let severity = symptom.severity.min(Severity::Medium);
        let symptom = describe(&"It may still be starting.".into());
        return Some(Symptom { severity, ..symptom });
    }
    Some(symptom)
}

/// Returns the first failure of a container that keeps failing again, each time too briefly for a
/// report. Without a rise of its requests, it has until the deadline of its Service.
fn flapping_since(pod: &PodContext<'_, '_>, started: Option<Timestamp>) -> Option<Timestamp> {
    let (index, workload) = (pod.index, &pod.workload.resource);
    let since = losses::of_workload(index, workload)?.period.since;
    let has_relapsed = started? < since && since < not_ready_since(pod.pod)?;
    (has_relapsed && (losses::is_overdue(index, workload) || has_more_requests(index, workload, since)))
        .then_some(since)
}

/// Returns the failing probe of a running container that explains most.
fn present_failure<'p, 'i, 'a>(
    pod: &'p PodContext<'i, 'a>,
    container: ContainerView<'p>,
) -> Option<Failure<'p, 'i, 'a>> {
    let started = container.started_at();
    let failures = ProbeKind::ALL.into_iter().filter_map(|kind| {
        // The startup probe ends with its first success.
        let is_over = kind == ProbeKind::Startup && container.status.started == Some(true);
        let event = last_failure(pod, &container, kind, started).filter(|_| !is_over)?;
        let limit = probe(&container, kind).map_or(SignedDuration::ZERO, delay) + START_TIME;
        // Without a first time, the probe can have failed from the start.
        let first = first_time(event).filter(|_| event.first_timestamp.is_some() || event.event_time.is_some());
        let has_worked = started
            .zip(first)
            .is_some_and(|(started, first)| first.duration_since(started) > limit);
        let mistake = mistakes::find(pod, &container, kind, event_message(event), has_worked);
        Some(Failure {
            pod,
            container,
            kind,
            event: Some(event),
            mistake: overload::judge(pod, &container, kind, Run::Current, mistake),
            run: Run::Current,
        })
    });
    failures.max_by(|left, right| left.mistake.confidence().total_cmp(&right.mistake.confidence()))
}

/// Returns whether the probes of a container still allow it to start.
fn has_time_to_start(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, age: SignedDuration) -> bool {
    let readiness = probe(container, ProbeKind::Readiness).filter(|probe| delay(probe) <= MAX_DELAY);
    let startup = probe(container, ProbeKind::Startup);
    // The readiness probe begins when the startup probe has succeeded, and can fail at first.
    let has_begun = || {
        let failure = last_failure(pod, container, ProbeKind::Readiness, container.started_at());
        failure.is_some_and(|event| first_time(event).is_none_or(|first| pod.index.age(first) >= MIN_UNCERTAIN_TIME))
    };
    readiness.is_some_and(|probe| age < delay(probe) + period(probe))
        || startup.is_some_and(|probe| age < budget(probe) + MIN_UNREADY_TIME && !has_begun())
}

/// Finds pods whose containers are ready, but not a condition that another controller sets.
fn check_readiness_gates(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let ready = condition(pod.pod, "Ready")?;
    let since = ready.last_transition_time.as_ref().map(|time| time.0);
    // A load balancer needs a few minutes to find new pods healthy.
    let is_new = since.is_some_and(|since| pod.index.age(since) < START_TIME);
    if ready.reason.as_deref() != Some("ReadinessGatesNotReady") || is_new {
        return None;
    }
    let message = ready.message.as_deref().unwrap_or_default();
    let gate = message.split('"').nth(1).unwrap_or_default();
    let detail = phrase!(
        "The containers are ready, but the readiness gate {gate} of the pod is not. {}",
        pod.workload.replicas()
    );
    let command = Verb::Describe.with(&["-n", namespace(&pod.pod.metadata), "pod", name(&pod.pod.metadata)]);
    let symptom = pod.symptom(Cause::ProbeFailed, detail);
    let fix = Fix::new("Check the controller that sets this condition, for example that of the load balancer.");
    Some(
        symptom
            .evidence(gate_evidence(pod.pod))
            .evidence([Evidence::status(ResourceRef::of(pod.pod), message)])
            .fix(fix.command(command)),
    )
}

/// Returns the latest failure of a probe since a time. A container that starts or stops fails in
/// several ways, so a probe without an answer is judged by its most frequent recent failure.
fn last_failure<'a>(
    pod: &PodContext<'_, 'a>,
    container: &ContainerView<'_>,
    kind: ProbeKind,
    since: Option<Timestamp>,
) -> Option<&'a Event> {
    let field = format!("{{{}}}", container.status.name);
    let events = pod
        .events()
        .filter(|event| event.reason.as_deref() == Some("Unhealthy"));
    let failures = events.filter(|event| {
        let path = event.involved_object.field_path.as_deref();
        let message = event_message(event).to_lowercase();
        message.starts_with(kind.name())
            && path.is_none_or(|path| path.contains(&field))
            && event_time(event).is_none_or(|time| since.is_none_or(|since| time >= since))
    });
    let mut failures: Vec<_> = failures.collect();
    let latest = *failures.first()?;
    let silence = |event: &Event| mistakes::silence(event_message(event));
    if silence(latest).is_none() {
        return Some(latest);
    }
    let earliest = event_time(latest).and_then(|time| time.checked_sub(FAILURE_WINDOW).ok());
    failures.retain(|event| event_time(event) >= earliest);
    let count = |event: &Event| {
        event
            .series
            .as_ref()
            .and_then(|it| it.count)
            .or(event.count)
            .unwrap_or(1)
    };
    failures.iter().copied().rev().max_by_key(|event| {
        let same = failures.iter().filter(|other| silence(other) == silence(event));
        same.map(|other| i64::from(count(other))).sum::<i64>()
    })
}

/// Explains why a container is not ready although no probe has failed yet.
fn not_ready(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, age: SignedDuration, impact: &Phrase) -> Symptom {
    let name = &container.status.name;
    let delay = probe(container, ProbeKind::Readiness).map_or(SignedDuration::ZERO, delay);
    if age < delay {
        let seconds = delay.as_secs();
        let detail = phrase!("The readiness probe of the container {name} starts after {seconds} s. {impact}");
        let field = patch::field(pod.workload, name, "readinessProbe.initialDelaySeconds", ());
        let fix = Fix::new("Remove the initial delay. The probe itself finds out when the container is ready.")
            .remedies(patch::pod(
                pod.workload,
                [field],
                "The delay keeps a running container from serving.",
            ));
        let setting = Evidence::spec(
            ResourceRef::of(pod.pod),
            "readiness probe",
            format!("initialDelaySeconds: {seconds}"),
        );
        let symptom = pod.symptom(Cause::ReadinessProbeTiming, detail);
        return symptom.confidence(CERTAIN).evidence([setting]).fix(fix);
    }
    let is_sidecar = container.spec.is_some_and(|spec| spec.restart_policy.is_some());
    let (cause, problem) = if container.is_init && !is_sidecar {
        let problem = phrase!("The init container {name} has not finished. The other containers wait for it.");
        (Cause::InitContainerFailed, problem)
    } else {
        (
            Cause::ProbeFailed,
            phrase!("The container {name} runs but is not ready."),
        )
    };
    let quote = logs::deciding_quote(pod.index, container, Run::Current);
    let has_error = quote.as_ref().is_some_and(|quote| quote.is_error);
    pod.symptom(cause, phrase!("{problem} {impact}"))
        .confidence(UNCERTAIN)
        .evidence(quote.map(|quote| quote.evidence))
        .fix(correct_application(pod, container, Run::Current, has_error))
}

//! Containers that stop again and again, and evicted pods.

mod evictions;
mod memory;
mod replacements;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{Container, ContainerStateTerminated};
use opsdeck_api::{Phrase, phrase};

pub(crate) use self::{
    evictions::{check_eviction, check_repeated_evictions, explain_memory_pressure},
    memory::{enlarge_heap, raise_memory_limit},
    replacements::check_replacements,
};
use super::{
    logs::{self, Run},
    probes, services,
};
use crate::{
    clues::runs,
    facts::{
        PodContext, SourceState,
        crash_loop::first_failure,
        event::event_evidence,
        metadata::created,
        pod::{ContainerView, containers, finished_at, is_ready, ready_since, run_time},
        pod_context::{MAX_SLOW_LOOP_RUN, restarted_recently, slow_loop_run},
    },
    logs::{built_in, lines::is_usage},
    model::{Cause, Evidence, Fix, ResourceRef, Symptom, text::has_word, text::join, time::after},
};

/// After so many restarts, the length of the last run does not predict that of the next one.
const MANY_RESTARTS: i32 = 5;
/// A container has recovered if it runs twice as long as before, and this time more.
const RECOVERY_TIME: SignedDuration = SignedDuration::from_secs(30);
/// The recovery time after [`MANY_RESTARTS`].
const LONG_RECOVERY_TIME: SignedDuration = SignedDuration::from_mins(3);
/// The kubelet waits at most five minutes before it starts a container again.
pub(crate) const MAX_BACK_OFF: SignedDuration = SignedDuration::from_mins(6);
/// After a run of this length, the kubelet starts a container again without a back-off.
const STABLE_RUN: SignedDuration = SignedDuration::from_mins(10);
/// The reason of a container whose postStart hook has failed, until its back-off begins.
const HOOK_ERROR: &str = "PostStartHookError";

pub(crate) fn check(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let container = pod.containers().find(|container| is_failing(pod, container))?;
    let mut symptom = if container.is_out_of_memory() {
        memory::out_of_memory(pod, &container)
    } else {
        crash(pod, &container)
    };
    if is_ready(pod.pod) {
        symptom.since = container.last_end();
    }
    // The start is that of the last failure, which in a slow loop is one of many.
    if slow_loop_run(pod.index, &container).is_some_and(|run| run >= STABLE_RUN)
        && let Some(time) = created(&pod.pod.metadata)
    {
        let history = phrase!(
            "That is one of {} restarts since the creation of the pod at {} UTC.",
            container.status.restart_count,
            time.strftime("%Y-%m-%d %H:%M")
        );
        symptom.detail = join([symptom.detail.trim_end(), history]);
    }
    let pods = pod.workload.pods.iter();
    let replicas = pods.clone().flat_map(|pod| containers(pod));
    let failing =
        replicas.filter(|other| other.status.name == container.status.name && restarted_recently(pod.index, other));
    symptom.first_failure = failing.filter_map(|other| first_failure(pod.index, &other)).min();
    if is_ready(pod.pod) && pod.workload.has_all_replicas() {
        symptom.serving_since = pods.filter_map(|pod| ready_since(pod)).max();
    }
    // A pod in a loop is ready for moments, while its workload has no replica that serves.
    if pod.workload.ready == 0 {
        symptom.severity = symptom.severity.max(pod.workload.severity());
    }
    let is_pending = retry_time(pod, &container, &symptom).is_some_and(|time| pod.index.now < time);
    (!is_pending).then_some(symptom)
}

/// Returns the time by which a container must run again, if the reason for its crash is over.
pub(crate) fn retry_deadline(pod: &PodContext<'_, '_>) -> Option<Timestamp> {
    let container = pod.containers().find(|container| is_failing(pod, container))?;
    retry_time(pod, &container, &crash(pod, &container))
}

/// Returns whether a container is in any phase of a loop: it has ended, waits, or runs again.
fn is_failing(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> bool {
    if container.waiting_reason() == "CrashLoopBackOff" || container.waiting_reason() == HOOK_ERROR {
        return true;
    }
    // After a restart of the node, the state of its containers is unknown.
    let is_known = |ended: &&ContainerStateTerminated| {
        !matches!(ended.reason.as_deref(), Some("Unknown" | "ContainerStatusUnknown"))
    };
    let Some(ended) = container.terminated().filter(is_known) else {
        return false;
    };
    if ends_on_purpose(pod, container, ended) {
        return false;
    }
    let restarts = container.status.restart_count;
    if !container.is_running() {
        let has_failed = ended.exit_code != 0 || (restarts > 0 && must_keep_running(pod, container));
        return container.waiting().is_none() && has_failed;
    }
    if !restarted_recently(pod.index, container) {
        return false;
    }
    if container.is_out_of_memory() {
        return true;
    }
    // The count covers the whole life of the pod. An end after a long run begins no loop.
    let is_long = run_time(ended).is_some_and(|time| time > MAX_SLOW_LOOP_RUN);
    let restarts = if is_long { 1 } else { restarts };
    // A wrong probe will stop the container again. One timeout can be transient.
    if let Some(found) = probes::check_restarts(pod, container)
        && (restarts > 1 || found.confidence > probes::UNCERTAIN || probes::stops_replicas_in_turn(pod, container))
    {
        return true;
    }
    // Some applications end on purpose from time to time, for example to load new settings.
    let is_short = run_time(ended).is_some_and(|time| time < STABLE_RUN);
    let is_loop = restarts >= MANY_RESTARTS || (restarts > 1 && is_short);
    let is_down = !container.status.ready && ended.exit_code != 0;
    (is_loop || is_down) && !has_recovered(pod, container, ended)
}

/// Returns whether a container has ended itself without an error after a long run, as a worker
/// with a time limit does.
fn ends_on_purpose(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, ended: &ContainerStateTerminated) -> bool {
    ended.exit_code == 0
        && run_time(ended).is_some_and(|time| time >= STABLE_RUN)
        && !container.is_out_of_memory()
        && probes::check_restarts(pod, container).is_none()
        && !runs::log(pod.index, container, Run::Ended).summary.has_error()
}

/// Returns whether the kubelet starts a container again after it ended without an error.
fn must_keep_running(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> bool {
    let policy = pod.pod.spec.as_ref().and_then(|spec| spec.restart_policy.as_deref());
    let own_policy = container.spec.and_then(|spec| spec.restart_policy.as_deref());
    let default = !container.is_init && policy.is_none_or(|policy| policy == "Always");
    !pod.workload.is_batch() && own_policy.map_or(default, |policy| policy == "Always")
}

/// Returns whether the present run has lasted clearly longer than the one that failed.
fn has_recovered(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, ended: &ContainerStateTerminated) -> bool {
    let margin = if container.status.restart_count >= MANY_RESTARTS {
        LONG_RECOVERY_TIME
    } else {
        RECOVERY_TIME
    };
    let times = container.started_at().zip(run_time(ended));
    times.is_some_and(|(started, before)| pod.index.age(started) > before * 2 + margin)
}

/// Returns the end of the back-off of a container that failed for lack of a workload, if that
/// workload has become ready since then.
fn retry_time(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, crash: &Symptom) -> Option<Timestamp> {
    let failed = finished_at(container.terminated()?)?;
    let needed = crash.possible_causes();
    let mut needed = needed.filter_map(|resource| pod.index.workload(resource));
    let is_repaired = needed.any(|workload| {
        let times = workload.pods.iter().filter_map(|pod| ready_since(pod));
        times.min().is_some_and(|first| first > failed)
    });
    is_repaired.then(|| after(failed, MAX_BACK_OFF))
}

fn crash(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Symptom {
    let has_error = runs::log(pod.index, container, Run::Ended).summary.has_error();
    let problem = describe_end(container, has_error);
    let shared_port = shared_port(pod, container);
    let by_log = logs::explain_run(pod, container, Run::Ended, &problem)
        .filter(|symptom| symptom.cause != Cause::PortConflict || shared_port.is_none());
    // An application that waits for its database does not answer its probes either.
    let by_probe = probes::check_restarts(pod, container)
        .filter(|symptom| by_log.is_none() || symptom.confidence > probes::UNCERTAIN);
    by_probe
        .or(by_log)
        .unwrap_or_else(|| explain_exit(pod, container, problem, shared_port))
}

/// Explains a crash by its exit code, and quotes the error.
fn explain_exit(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    problem: Phrase,
    shared_port: Option<(&str, i32)>,
) -> Symptom {
    let quote = logs::deciding_quote(pod.index, container, Run::Ended);
    let has_error = quote.as_ref().is_some_and(|quote| quote.is_error);
    // A declared port need not be in use, so any other error of the container comes first.
    let shared_port = shared_port.filter(|(_, port)| {
        let error = quote
            .as_ref()
            .filter(|quote| quote.is_error)
            .map(|quote| &quote.evidence.text);
        error.is_none_or(|text| built_in::cause(text) == Some(Cause::PortConflict) || has_word(text, &port.to_string()))
    });
    let is_hint = quote.as_ref().is_some_and(|quote| quote.is_hint);
    let hook = pod.event(&["FailedPostStartHook"]);
    let hook = hook.filter(|event| pod.index.is_recent(event));
    let hook_status =
        (container.waiting_reason() == HOOK_ERROR).then(|| container.status_evidence(container.waiting_message()));
    let edit = |text: &str| Fix::new(text).edit(&pod.workload.resource);
    let general = if container.is_init {
        Cause::InitContainerFailed
    } else {
        Cause::ApplicationCrash
    };
    let exit_code = container.terminated().map(|ended| ended.exit_code);
    let remedy = quote.as_ref().and_then(|quote| built_in::remedy(&quote.evidence.text));
    let mut title = None;
    let (cause, reason, fix) = match (shared_port, exit_code) {
        (Some((other, port)), _) => (
            Cause::PortConflict,
            phrase!("The container {other} also uses port {port}. Containers of a pod share their ports."),
            Fix::new(phrase!("Give one of the two containers another port than {port}.")).edit(&pod.workload.resource),
        ),
        _ if hook.is_some() || hook_status.is_some() => {
            title = Some("postStart hook fails");
            (
                general,
                "The kubelet stops it because its postStart hook fails.".into(),
                edit("Correct or remove the postStart hook, or repair what it waits for."),
            )
        }
        _ if container.is_restarted_with_pod() => (
            general,
            "A container with the rule RestartAllContainers has ended, so the kubelet has restarted the whole pod."
                .into(),
            Fix::new("Read the previous log of the container that has this rule.").describe(&ResourceRef::of(pod.pod)),
        ),
        (None, Some(132)) => (
            general,
            "That is SIGILL: the program uses an instruction that the CPU lacks, often AVX.".into(),
            edit("Run it on nodes with another CPU type, or use a build for older CPUs."),
        ),
        (None, Some(127)) => (
            Cause::CommandNotFound,
            "Its shell does not find a command or a library.".into(),
            edit(remedy.unwrap_or("Correct the command, or use an image that contains it.")),
        ),
        (None, Some(137)) if !has_error && probes::may_have_stopped(pod, container) => (
            general,
            "The runtime reports no lack of memory, so its liveness probe may have failed.".into(),
            Fix::new("Look for failed probes in the events of the pod. If there are none, check its use of memory.")
                .describe(&ResourceRef::of(pod.pod)),
        ),
        // Some runtimes do not report that a container ran out of memory.
        (None, Some(137)) if !has_error => (
            general,
            "Often, this means too little memory.".into(),
            raise_memory_limit(pod, container),
        ),
        _ if quote.as_ref().is_some_and(|quote| is_usage(&quote.evidence.text)) => (
            general,
            Phrase::default(),
            logs::fix_for_error(pod, container, Run::Ended),
        ),
        (None, Some(0)) if !has_error => {
            title = Some("container ends although it must keep running");
            (
                general,
                "With restartPolicy Always, the kubelet starts it again even after exit code 0.".into(),
                edit("Let the command run in the foreground. Use a Job for work that ends."),
            )
        }
        _ if container.is_init => (
            general,
            "The other containers wait for it.".into(),
            correct_error(pod, container, has_error, is_hint),
        ),
        _ => (
            general,
            Phrase::default(),
            correct_error(pod, container, has_error, is_hint),
        ),
    };
    let sentences = [problem, reason, pod.workload.replicas()];
    let sentences: Vec<_> = sentences.into_iter().filter(|sentence| !sentence.is_empty()).collect();
    let mut symptom = pod
        .symptom(cause, Phrase::join(sentences, " "))
        .evidence(hook.map(event_evidence).or(hook_status))
        .evidence(quote.map(|quote| quote.evidence))
        .fix(fix);
    if let Some(title) = title {
        symptom = symptom.titled(title);
    }
    services::explain_address(pod, &mut symptom);
    symptom.evidence(end_evidence(container))
}

/// Returns the fix for an error that no rule knows.
fn correct_error(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, has_error: bool, is_hint: bool) -> Fix {
    let fix = if has_error {
        logs::fix_for_error(pod, container, Run::Ended)
    } else if let Some(fix) = logs::fix_for_warning(pod, container, Run::Ended) {
        fix
    } else {
        let text = match pod.index.cluster.log_state(&container.reference()) {
            SourceState::Read if is_hint => {
                "Check whether the quoted line explains the end. If not, check the command and the configuration of the container.".into()
            }
            SourceState::Read => {
                "The log names no error. Check the command and the configuration of the container.".into()
            }
            SourceState::Empty => "The log is empty. Check the command and the configuration of the container.".into(),
            unread @ SourceState::NotRead(_) => unread.note_on_log("Read the log of the last run."),
        };
        Fix::new(text).command(logs::command(container))
    };
    let used = match config_maps(pod, &container.status.name).as_slice() {
        _ if fix.rules_out_rollback => return fix,
        [] => return fix,
        [name] if fix.text.values().contains(name) => return fix,
        [name] => phrase!("The container uses the ConfigMap {name}."),
        names => phrase!("The container uses the ConfigMaps {}.", names.join(", ")),
    };
    let mut advice = fix.text;
    if advice.is_empty() {
        advice = phrase!("Look for the cause of the error in the application's settings or code.");
    }
    let text = join([advice, used]);
    Fix { text, ..fix }
}

/// Returns the ConfigMaps that a container of the pod template mounts or takes variables from.
fn config_maps<'a>(pod: &PodContext<'_, 'a>, name: &str) -> Vec<&'a str> {
    let Some(spec) = pod.workload.template.and_then(|template| template.spec.as_ref()) else {
        return Vec::new();
    };
    let Some(container) = services::containers(spec).find(|container| container.name == name) else {
        return Vec::new();
    };
    let mounted = container.volume_mounts.iter().flatten().filter_map(|mount| {
        let volume = spec.volumes.iter().flatten().find(|volume| volume.name == mount.name)?;
        Some(volume.config_map.as_ref()?.name.as_str())
    });
    let sources = container.env_from.iter().flatten();
    let imported = sources.filter_map(|source| Some(source.config_map_ref.as_ref()?.name.as_str()));
    let mut names: Vec<_> = mounted.chain(imported).collect();
    names.sort_unstable();
    names.dedup();
    names
}

fn end_evidence(container: &ContainerView<'_>) -> Option<Evidence> {
    let ended = container.terminated()?;
    let reason = ended.reason.as_deref().unwrap_or("Terminated");
    let text = phrase!("{reason}, exit code {}", ended.exit_code);
    Some(container.status_evidence(text).at(finished_at(ended)))
}

/// Describes how often a container has ended, and how.
fn describe_end(container: &ContainerView<'_>, has_error: bool) -> Phrase {
    let name = &container.status.name;
    let end = match container.terminated().map(|ended| ended.exit_code) {
        Some(0) if !has_error => "exits without an error".into(),
        Some(137) => "was killed (exit code 137)".into(),
        Some(139) => "crashes with a segmentation fault (exit code 139)".into(),
        Some(code) => phrase!("terminates with exit code {code}"),
        None => "does not keep running".into(),
    };
    match container.status.restart_count {
        0 => phrase!("The container {name} {end}."),
        1 => phrase!("The container {name} {end}. It has restarted once."),
        count => phrase!("The container {name} {end}. It has restarted {count} times."),
    }
}

/// Returns another container of the pod that declares the same port, and the port.
fn shared_port<'a>(pod: &PodContext<'_, 'a>, container: &ContainerView<'_>) -> Option<(&'a str, i32)> {
    let spec = pod.workload.spec()?;
    // Init containers end before the others start, except for sidecars.
    let sidecars = spec
        .init_containers
        .iter()
        .flatten()
        .filter(|init| init.restart_policy.is_some());
    let containers: Vec<&'a Container> = spec.containers.iter().chain(sidecars).collect();
    let ports = |container: &'a Container| {
        let ports = container.ports.iter().flatten();
        ports.map(|port| (port.container_port, port.protocol.as_deref().unwrap_or("TCP")))
    };
    let own = *containers.iter().find(|other| other.name == container.status.name)?;
    let mut others = containers.iter().copied().filter(|other| other.name != own.name);
    others.find_map(|other| {
        let (port, _) = ports(own).find(|port| ports(other).any(|used| used == *port))?;
        Some((other.name.as_str(), port))
    })
}

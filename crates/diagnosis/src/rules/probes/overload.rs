//! Tells a probe that is too strict from a container that is overloaded or stuck.

use super::{mistakes::Mistake, spec::ProbeKind};
use crate::{
    changes::{releases::Release, topics::Topic, weight::PROVEN_AFTER},
    facts::{
        PodContext,
        crash_loop::first_crash,
        metadata::created,
        pod::{ContainerView, not_ready_since},
    },
    model::Change,
    rules::logs::{self, Run},
};

/// Replaces a mistake in the timing of a probe by an overload, if the probe has not changed and
/// something else shows that the container cannot keep up.
pub(super) fn judge(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    kind: ProbeKind,
    run: Run,
    mistake: Mistake,
) -> Mistake {
    if !matches!(mistake, Mistake::Timeout | Mistake::TooEarly) {
        return mistake;
    }
    let start = first_crash(container).or(not_ready_since(pod.pod));
    let release = Release::before(pod.index, pod.workload, start.unwrap_or(pod.index.now), PROVEN_AFTER);
    let field = format!("{}Probe", kind.name());
    if release.as_ref().is_some_and(|it| it.changes_any(&[&field])) {
        return mistake;
    }
    let has_less_cpu = release.is_some_and(|it| it.changes.iter().any(Change::is_of_cpu_limit));
    let is_busy = || has_run_before(container) || is_at_maximum(pod) || logs_shortage(pod, container, run);
    if has_less_cpu || (matches!(mistake, Mistake::Timeout) && is_busy()) {
        return Mistake::Overload;
    }
    mistake
}

/// Returns whether a pod had run with its probes for long before its restarts began.
fn has_run_before(container: &ContainerView<'_>) -> bool {
    let times = first_crash(container).zip(created(&container.pod.metadata));
    times.is_some_and(|(first, created)| first.duration_since(created) > PROVEN_AFTER)
}

/// Returns whether an autoscaler has added all the replicas that it may.
fn is_at_maximum(pod: &PodContext<'_, '_>) -> bool {
    let autoscalers = pod.index.cluster.autoscalers_of(&pod.workload.resource);
    let mut specs = autoscalers.filter_map(|it| it.spec.as_ref());
    specs.any(|it| it.min_replicas.unwrap_or(1) < it.max_replicas && pod.workload.desired >= it.max_replicas)
}

/// Returns whether the most telling error of a run says that something is used up.
pub(super) fn logs_shortage(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, run: Run) -> bool {
    let error = logs::deciding_quote(pod.index, container, run).filter(|it| it.is_error || it.is_hint);
    error.is_some_and(|it| Topic::of_line(&it.evidence.text) == Some(Topic::Capacity))
}

//! Replicas that are not ready on purpose, because they wait to become the leader.

use opsdeck_api::phrase;

use super::{
    logs::{self, Run},
    probes::UNCERTAIN,
};
use crate::{
    facts::{
        Index, Workload,
        lean::Pod,
        pod::{ContainerView, containers, is_active, is_ready, revision},
        pod_context::restarted_recently,
    },
    logs::vocabulary::TEXTS,
    model::{Cause, Fix, Severity, Symptom},
};

/// Hides the symptoms that only say that the standby replicas of a working leader are not ready.
pub(crate) fn lower(index: &Index<'_>, symptoms: &mut [Symptom]) {
    for symptom in symptoms {
        let names_no_cause = matches!(symptom.cause, Cause::UnknownCause | Cause::RolloutStuck)
            || (symptom.cause == Cause::ProbeFailed && symptom.confidence <= UNCERTAIN);
        if names_no_cause
            && let Some(workload) = index.workload(&symptom.resource)
            && has_only_standbys(index, workload)
        {
            symptom.severity = Severity::Low;
            symptom.detail = phrase!("{} The others wait to become the leader.", workload.replicas());
            symptom.fix = Some(Fix::new("Nothing, if only the leader is meant to be ready."));
        }
    }
}

fn has_only_standbys(index: &Index<'_>, workload: &Workload<'_>) -> bool {
    let active: Vec<&Pod> = workload.pods.iter().copied().filter(|pod| is_active(pod)).collect();
    let Some(leader) = active.iter().find(|pod| is_ready(pod)) else {
        return false;
    };
    // A rollout that waits for a standby replica never ends.
    let is_complete = i32::try_from(active.len()).is_ok_and(|count| count >= workload.desired)
        && active.iter().all(|pod| revision(pod) == revision(leader));
    let stands_by = |pod: &&Pod| {
        let mut unready = containers(pod)
            .filter(|it| !it.status.ready && !it.has_completed())
            .peekable();
        unready.peek().is_some() && unready.all(|container| is_waiting(index, &container))
    };
    let mut others = active.iter().filter(|pod| !is_ready(pod)).peekable();
    is_complete && others.peek().is_some() && others.all(stands_by)
}

fn is_waiting(index: &Index<'_>, container: &ContainerView<'_>) -> bool {
    let [_, current] = index.cluster.logs.runs(&container.reference()).unwrap_or_default();
    let mut lines = current.iter().rev().map(|line| line.to_lowercase());
    let last = lines.find(|line| TEXTS.standby.occur_in(line) || TEXTS.leading.occur_in(line));
    container.is_running()
        && !restarted_recently(index, container)
        && last.is_some_and(|line| !TEXTS.leading.occur_in(&line))
        && logs::deciding_quote(index, container, Run::Current).is_none_or(|quote| !quote.is_error)
}

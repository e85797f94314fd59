//! Failed runs that need nobody on call.

use crate::{
    facts::{
        Index,
        job::{self, has_ended},
        lean::Pod,
        metadata::{HOOK_ANNOTATIONS, annotation, created, name, owner},
        pod::{condition, runs_to_completion},
    },
    graph::Relation,
    model::{
        Cause, Expectation, Reason, Symptom,
        time::{EFFECT_TIME, after},
    },
    rules::next_run,
};

/// Excuses a single run, such as one of CI. Whoever has started it reads its result.
pub(super) fn single_run(index: &Index<'_>, symptom: &Symptom) -> Option<Expectation> {
    let run = index.workload(&symptom.resource)?;
    let is_single = match run.resource.kind.as_str() {
        "Job" => true,
        "Pod" => {
            run.services.is_empty()
                && run
                    .pods
                    .iter()
                    .all(|pod| runs_to_completion(pod) || symptom.cause == Cause::PodFailed)
        }
        _ => false,
    };
    let hooks = HOOK_ANNOTATIONS.iter().filter_map(|key| annotation(run.metadata?, key));
    let blocks_release = (hooks.flat_map(|phases| phases.split(','))).any(|phase| !phase.trim().starts_with("test"));
    let is_needed = || blocks_release || !index.users(&run.resource, Relation::WaitsFor).is_empty();
    (is_single && symptom.cause != Cause::DeletionStuck && !is_needed()).then_some(Expectation {
        reason: Reason::SingleRun,
        until: None,
    })
}

/// Excuses a CronJob whose run has lost its pod to a drain or a node, if the next run follows soon.
pub(super) fn interrupted_run(index: &Index<'_>, symptom: &Symptom) -> Option<Expectation> {
    let resource = &symptom.resource;
    if symptom.cause != Cause::JobFailed || !index.cluster.pods.is_known_in(&resource.namespace) {
        return None;
    }
    let cron_job = index.cluster.cron_jobs.find(resource)?;
    let ended = index.jobs(resource).iter().filter(|it| has_ended(it));
    let run = ended.max_by_key(|it| created(&it.metadata))?;
    // In other cases, the controller itself deletes the pods of a failed Job.
    let keeps_pods = job::condition(run, "Failed")?.reason.as_deref() == Some("BackoffLimitExceeded")
        && run.spec.as_ref()?.template.spec.as_ref()?.restart_policy.as_deref() == Some("Never");
    let is_own = |pod: &&&Pod| owner("Pod", &pod.metadata) == Some(("Job", name(&run.metadata)));
    let mut pods = index.workload(resource)?.pods.iter().filter(is_own);
    let were_removed = pods.all(|pod| condition(pod, "DisruptionTarget").is_some_and(|it| it.status == "True"));

    let success = cron_job.status.as_ref().and_then(|it| it.last_successful_time.as_ref());
    let end = after(success.map(|it| it.0).or(created(&cron_job.metadata))?, EFFECT_TIME);
    let is_repeated_soon = next_run(cron_job, created(&run.metadata)?)? < end;
    (keeps_pods && were_removed && is_repeated_soon).then(|| Reason::Interrupted.until(end))
}

//! Access to the state of Jobs.

use jiff::Timestamp;
use k8s_openapi::api::batch::v1::{Job, JobCondition};

/// Returns a condition of a Job if it is true.
pub(crate) fn condition<'a>(job: &'a Job, type_: &str) -> Option<&'a JobCondition> {
    let conditions = job.status.as_ref()?.conditions.as_deref()?;
    conditions
        .iter()
        .find(|condition| condition.type_ == type_ && condition.status == "True")
}

pub(crate) fn failed_at(job: &Job) -> Option<Timestamp> {
    Some(condition(job, "Failed")?.last_transition_time.as_ref()?.0)
}

pub(crate) fn has_ended(job: &Job) -> bool {
    condition(job, "Complete").or(condition(job, "Failed")).is_some()
}

/// Returns whether the Job controller of this cluster should run pods for a Job.
pub(crate) fn wants_pods(job: &Job) -> bool {
    let is_held = job.spec.as_ref().is_some_and(|spec| {
        let manager = spec.managed_by.as_deref();
        spec.suspend == Some(true)
            || spec.parallelism == Some(0)
            || manager.is_some_and(|manager| manager != "kubernetes.io/job-controller")
    });
    !is_held && !has_ended(job) && condition(job, "Suspended").is_none()
}

/// Returns whether a Job should have a pod, but has never had one.
pub(crate) fn awaits_first_pod(job: &Job) -> bool {
    let status = job.status.iter();
    let mut counts = status.flat_map(|status| [status.active, status.failed, status.succeeded]);
    wants_pods(job) && counts.all(|count| count.unwrap_or(0) == 0)
}

//! Jobs of which only the pods were read.

use std::collections::BTreeMap;

use jiff::SignedDuration;

use super::{FAILED_JOB_TTL, explain_container, failed_container, is_singled_out};
use crate::{
    facts::{
        Index, PodContext, Workload,
        metadata::created,
        pod::{finished_at, newest, not_ready_since, phase},
    },
    model::{Cause, Severity, Symptom},
    rules::settle::mark_undated,
};

/// The controller waits at most this long before it creates the next pod of a Job.
const MAX_BACK_OFF: SignedDuration = SignedDuration::from_mins(10);

pub(super) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let workloads = index.workloads.iter().filter(|workload| {
        let is_job = workload.resource.kind == "Job" && workload.metadata.is_none();
        is_job && !index.cluster.jobs.is_known_in(&workload.resource.namespace)
    });
    // Only the last Job of a CronJob matters. The names of its Jobs end with their time.
    let last_creation = |job: &Workload<'_>| created(&newest(job.pods.iter().copied())?.metadata);
    let mut last: BTreeMap<(&str, &str), &Workload<'_>> = BTreeMap::new();
    for job in workloads {
        let series = job.resource.name.trim_end_matches(|c: char| c.is_ascii_digit());
        let latest = last.entry((&job.resource.namespace, series)).or_insert(job);
        if last_creation(latest) < last_creation(job) {
            *latest = job;
        }
    }
    last.into_values().filter_map(|job| check_job(index, job)).collect()
}

fn check_job<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Option<Symptom> {
    let has_only_failures = workload.pods.iter().all(|pod| phase(pod) == "Failed");
    let pod = newest(workload.pods.iter().copied()).filter(|_| has_only_failures)?;
    let container = failed_container(pod)?;
    let ended = finished_at(container.terminated()?).or_else(|| not_ready_since(pod))?;
    let may_retry = index.age(ended) < MAX_BACK_OFF;
    let is_quiet = index.age(ended) > FAILED_JOB_TTL || (may_retry && !index.may_be_older(ended));
    if is_quiet && !is_singled_out(index, workload) {
        return None;
    }
    let context = PodContext { index, workload, pod };
    let problem = "Each pod of the Job has failed.";
    let mut symptom = explain_container(&context, &container, &problem.into(), Cause::JobFailed).since(Some(ended));
    symptom.severity = Severity::Medium;
    if may_retry && index.may_be_older(ended) {
        mark_undated(&mut symptom);
    }
    Some(symptom)
}

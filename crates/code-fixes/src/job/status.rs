//! Reads how far the Job of a run has got.

use super::{AGENT_CONTAINER, MAX_MINUTES, RUN_LABEL, TEAM_LABEL};
use jiff::Timestamp;
use k8s_openapi::{
    api::{
        batch::v1::Job,
        core::v1::{ContainerStatus, Pod, PodStatus},
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_domain::formats::text::{shorten, visible};

/// The kubelet cuts the end of a log at this size, also within a line.
const KUBELET_LOG_BYTES: usize = 2048;
const MAX_LOG_CHARS: usize = 2048;
const MAX_REASON_CHARS: usize = 300;

#[derive(Clone, Debug, PartialEq)]
pub struct JobState {
    pub name: String,
    pub team: String,
    pub created_at: Timestamp,
    pub progress: Progress,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Progress {
    Running {
        /// The reason why the pod or a container cannot start.
        obstacle: Option<String>,
    },
    /// Says why the run has failed, unless the pod has uploaded its result.
    Ended { reason: Phrase, log: String },
}

impl JobState {
    /// `pods` can have those of other Jobs.
    pub fn of(job: &Job, pods: &[Pod]) -> Self {
        let name = job.metadata.name.clone().unwrap_or_default();
        let own = pods.iter().filter(|pod| label(&pod.metadata, RUN_LABEL) == name);
        let statuses: Vec<_> = own.filter_map(|pod| pod.status.as_ref()).collect();
        let mut conditions = job.status.iter().flat_map(|status| status.conditions.iter().flatten());
        // `Failed` waits for the end of the pod, which a lost node never reports.
        let end =
            conditions.find(|it| it.status == "True" && ["Complete", "Failed", "FailureTarget"].contains(&&*it.type_));
        let progress = match end {
            None if statuses.is_empty() && is_refused(job) => Progress::Running {
                obstacle: Some(format!(
                    "FailedCreate, see kubectl describe job {name} --namespace {}",
                    job.metadata.namespace.as_deref().unwrap_or_default()
                )),
            },
            None => Progress::Running {
                obstacle: statuses.iter().find_map(|status| obstacle(status)),
            },
            Some(end) if end.reason.as_deref() == Some("DeadlineExceeded") => {
                ended(phrase!("The run did not finish within {MAX_MINUTES} minutes."))
            }
            Some(_) => (statuses.iter().find_map(|status| failure(status)))
                .unwrap_or_else(|| ended(phrase!("The pod was deleted, or its node was lost."))),
        };
        Self {
            team: label(&job.metadata, TEAM_LABEL).to_owned(),
            created_at: job
                .metadata
                .creation_timestamp
                .as_ref()
                .map(|at| at.0)
                .unwrap_or_default(),
            name,
            progress,
        }
    }

    pub fn is_running(&self) -> bool {
        matches!(self.progress, Progress::Running { .. })
    }
}

/// Recognizes a Job whose pod a quota or an admission policy has refused. The Job controller
/// reports its start together with the pod that it has created.
fn is_refused(job: &Job) -> bool {
    job.status.as_ref().is_some_and(|status| {
        let pods = [status.active, status.failed, status.succeeded, status.terminating];
        status.start_time.is_some() && pods.iter().all(|count| count.unwrap_or(0) == 0)
    })
}

fn label<'a>(metadata: &'a ObjectMeta, key: &str) -> &'a str {
    let value = metadata.labels.as_ref().and_then(|labels| labels.get(key));
    value.map_or("", String::as_str)
}

fn containers(pod: &PodStatus) -> impl Iterator<Item = &ContainerStatus> {
    (pod.init_container_statuses.iter().chain(&pod.container_statuses)).flatten()
}

/// A container that only waits for its turn has no message.
fn obstacle(pod: &PodStatus) -> Option<String> {
    let mut conditions = pod.conditions.iter().flatten();
    let unscheduled = conditions.find(|it| it.type_ == "PodScheduled" && it.status == "False");
    let waiting = containers(pod).find_map(|status| status.state.as_ref()?.waiting.as_ref()?.message.as_ref());
    Some(reason(unscheduled.and_then(|it| it.message.as_ref()).or(waiting)?))
}

fn failure(pod: &PodStatus) -> Option<Progress> {
    if let Some(message) = pod.message.as_ref().filter(|_| pod.reason.is_some()) {
        return Some(ended(phrase!("Kubernetes ended the pod: {}", reason(message))));
    }
    let (name, end) = containers(pod).find_map(|status| {
        let end = status.state.as_ref()?.terminated.as_ref()?;
        (end.exit_code != 0).then_some((&status.name, end))
    })?;
    let reason = if end.reason.as_deref() == Some("OOMKilled") {
        phrase!("The container {name} ran out of memory. An admin can raise the agent's resources.")
    } else if name == AGENT_CONTAINER {
        phrase!("The agent exited with code {}.", end.exit_code)
    } else {
        phrase!("The step {name} failed with exit code {}.", end.exit_code)
    };
    let mut log = end.message.as_deref().unwrap_or_default();
    // A credential that has lost its start is not recognized.
    if log.len() >= KUBELET_LOG_BYTES {
        log = log.split_once('\n').map_or("", |(_, rest)| rest);
    }
    let log = shorten(opsdeck_masking::text(&visible(log)).trim_end(), MAX_LOG_CHARS);
    Some(Progress::Ended { reason, log })
}

fn ended(reason: Phrase) -> Progress {
    let log = String::new();
    Progress::Ended { reason, log }
}

fn reason(message: &str) -> String {
    shorten(&opsdeck_masking::text(&visible(message)), MAX_REASON_CHARS)
}

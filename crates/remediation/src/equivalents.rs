//! Classes the diff of a fix by the actions that make the same changes.

use crate::{FieldChange, ObjectRef, Operation, PreparedFix, Request, draft::is_restart, fields};
use opsdeck_api::WorkloadKind;
use opsdeck_resources::ActionType::{self, *};

const DEPLOYMENT: &str = WorkloadKind::Deployment.name();
const STATEFUL_SET: &str = WorkloadKind::StatefulSet.name();
const DAEMON_SET: &str = WorkloadKind::DaemonSet.name();
const JOB: &str = WorkloadKind::Job.name();
const CRON_JOB: &str = WorkloadKind::CronJob.name();

const RESOURCES: &[&str] = &[
    "spec.template.spec.containers.resources",
    "spec.template.spec.initContainers.resources",
];
const CRON_JOB_RESOURCES: &[&str] = &[
    "spec.jobTemplate.spec.template.spec.containers.resources",
    "spec.jobTemplate.spec.template.spec.initContainers.resources",
];

/// The fields of each kind that an action of their own sets.
#[rustfmt::skip]
const FIELDS: &[(&str, &[&str], ActionType)] = &[
    (DEPLOYMENT, &["spec.replicas"], ScaleDeployment),
    (DEPLOYMENT, RESOURCES, AdjustResources),
    (STATEFUL_SET, &["spec.replicas"], ScaleStatefulSet),
    (STATEFUL_SET, RESOURCES, AdjustStatefulSetResources),
    (STATEFUL_SET, &["spec.updateStrategy.type", "spec.updateStrategy.rollingUpdate.maxUnavailable"], UpdateStatefulSetStrategy),
    (STATEFUL_SET, &["spec.updateStrategy.rollingUpdate.partition"], PartitionStatefulSetUpdate),
    (DAEMON_SET, RESOURCES, AdjustDaemonSetResources),
    (DAEMON_SET, &["spec.updateStrategy"], UpdateDaemonSetStrategy),
    (DAEMON_SET, &["spec.updateStrategy.type"], PauseDaemonSetRollout),
    (JOB, &["spec.parallelism"], AdjustJobParallelism),
    (JOB, &["spec.activeDeadlineSeconds"], AdjustJobDeadline),
    (JOB, &["spec.backoffLimit"], AdjustJobBackoffLimit),
    (CRON_JOB, CRON_JOB_RESOURCES, AdjustCronJobResources),
    (CRON_JOB, &["spec.schedule", "spec.timeZone"], AdjustCronJobSchedule),
    (CRON_JOB, &["spec.startingDeadlineSeconds"], AdjustCronJobDeadline),
    (CRON_JOB, &["spec.successfulJobsHistoryLimit", "spec.failedJobsHistoryLimit"], AdjustCronJobHistory),
    (CRON_JOB, &["spec.concurrencyPolicy"], AdjustCronJobConcurrency),
    ("HorizontalPodAutoscaler", &["spec"], AdjustHpa),
    ("ConfigMap", &["data", "binaryData"], PatchConfig),
    ("Ingress", &["spec", "metadata.annotations"], UpdateIngress),
    ("NetworkPolicy", &["spec"], PatchNetworkPolicy),
    ("PersistentVolumeClaim", &["spec.resources"], ResizePvc),
];

/// Fields with one action that turns them on, and one that turns them off.
const SWITCHES: &[(&str, &str, [ActionType; 2])] = &[
    (JOB, "spec.suspend", [SuspendJob, ResumeJob]),
    (CRON_JOB, "spec.suspend", [SuspendCronJob, ResumeCronJob]),
    ("Node", "spec.unschedulable", [CordonNode, UncordonNode]),
];

/// Returns the restart and the rollback of a kind of workload.
fn rollout_actions(kind: &str) -> Option<[ActionType; 2]> {
    match WorkloadKind::of(kind)? {
        WorkloadKind::Deployment => Some([RestartDeployment, RollbackDeployment]),
        WorkloadKind::StatefulSet => Some([RestartStatefulSet, RollbackStatefulSet]),
        WorkloadKind::DaemonSet => Some([RestartDaemonSet, RollbackDaemonSet]),
        WorkloadKind::ReplicaSet | WorkloadKind::Job | WorkloadKind::CronJob => None,
    }
}

/// An action whose effect a fix has, whether or not the fix names it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Equivalent<'a> {
    pub object: &'a ObjectRef,
    pub action: ActionType,
    /// The change is a means of another action, such as the cordon of a drain.
    pub is_side_effect: bool,
}

impl PreparedFix {
    /// Returns the actions whose effects the operations have.
    pub fn equivalents(&self) -> Vec<Equivalent<'_>> {
        // With these actions, the proposer chooses the fields.
        let is_free = (self.actions.iter()).any(|action| matches!(action.action, RevertField | ApplyManifest));
        let mut effects = Vec::new();
        let is_drain = self.actions.iter().all(|action| action.action == DrainNode);
        for operation in self
            .operations
            .iter()
            .filter(|it| !(is_drain && it.request == Request::Evict))
        {
            let same = same_actions(operation, &self.target.kind, is_free).into_iter();
            let changes = operation.stored_changes().iter().filter(|_| is_free);
            let similar = changes.flat_map(|change| similar_actions(&operation.object.kind, change));
            let is_patch = matches!(operation.request, Request::Patch { .. });
            let all = same.map(|action| (action, !(is_free && is_patch)));
            for (action, is_side_effect) in all.chain(similar.map(|action| (action, true))) {
                let effect = Equivalent {
                    object: &operation.object,
                    action,
                    is_side_effect,
                };
                if !effects.contains(&effect) {
                    effects.push(effect);
                }
            }
        }
        effects
    }
}

/// Returns the action that sets a field of a kind, such as `spec.replicas`.
pub(crate) fn setter(kind: &str, field: &str) -> Option<ActionType> {
    let (.., action) = FIELDS.iter().find(|row| row.0 == kind && row.1.contains(&field))?;
    Some(action.clone())
}

pub(crate) fn rollback(kind: &str) -> Option<ActionType> {
    let [_, rollback] = rollout_actions(kind)?;
    Some(rollback)
}

pub(crate) fn restart(kind: &str) -> Option<ActionType> {
    let [restart, _] = rollout_actions(kind)?;
    Some(restart)
}

fn same_actions(operation: &Operation, target_kind: &str, is_free: bool) -> Vec<ActionType> {
    let kind = operation.object.kind.as_str();
    match (&operation.request, kind) {
        (Request::Patch { .. }, _) => {
            let changes = operation.stored_changes().iter();
            changes.flat_map(|change| setters(kind, change)).collect()
        }
        (Request::Create { .. }, "Job") if is_free => vec![RetryJob, TriggerCronJob],
        (Request::Create { .. }, _) if is_free => {
            let of_kind = FIELDS.iter().filter(|(other, ..)| *other == kind);
            of_kind
                .map(|(.., action)| action.clone())
                .chain([ApplyManifest])
                .collect()
        }
        (Request::Delete { .. }, "NetworkPolicy") => vec![PatchNetworkPolicy],
        (Request::Delete { .. } | Request::Evict, "Pod") => match target_kind {
            STATEFUL_SET => vec![DeletePod, DeleteStatefulSetPod, RestartStatefulSetPod],
            DAEMON_SET => vec![DeletePod, DeleteDaemonSetPod],
            _ => vec![DeletePod],
        },
        _ => Vec::new(),
    }
}

/// Returns the actions that set the changed field, or a field inside it.
fn setters(kind: &str, change: &FieldChange) -> Vec<ActionType> {
    let fields = FIELDS
        .iter()
        .filter(|(other, fields, _)| *other == kind && fields.iter().any(|field| overlaps(change, field)))
        .map(|(.., action)| action);
    let switches = SWITCHES
        .iter()
        .filter(|(other, field, _)| *other == kind && overlaps(change, field))
        .map(|(.., [on, off])| if change.to == Some(true.into()) { on } else { off });
    let mut actions: Vec<_> = fields.chain(switches).cloned().collect();
    if is_restart(change) {
        actions.extend(restart(kind));
    }
    actions
}

/// Returns the actions whose purpose a free choice of this field can serve.
fn similar_actions(kind: &str, change: &FieldChange) -> Vec<ActionType> {
    match rollout_actions(kind) {
        Some(actions) if overlaps(change, "spec.template") => actions.to_vec(),
        None if kind == "CronJob" && overlaps(change, "spec.jobTemplate") => vec![ReplaceCronJobTemplate],
        None if kind == "Node" && overlaps(change, "spec.taints") => vec![CordonNode, UncordonNode, DrainNode],
        _ => Vec::new(),
    }
}

/// Returns whether one path contains the other. The items of lists do not count.
fn overlaps(change: &FieldChange, field: &str) -> bool {
    let mut names = fields::names(&change.path).zip(field.split('.'));
    names.all(|(first, second)| first == second)
}

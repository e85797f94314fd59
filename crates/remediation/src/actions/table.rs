//! One row for each type of action.

use super::{
    ActionSpec, Effect, Param, Undo, argo_cd, configuration, diagnostics, field, jobs, manifests, network, nodes, pods,
    workloads,
};
use crate::{
    Rights,
    Risk::{self, High, Low, Medium},
};
use Effect::{Command, Edit, Operations, ReplaceJob, Rollback};
use opsdeck_api::WorkloadKind;
use opsdeck_resources::vocabulary::ActionType as A;

const ANY: &[&str] = &[];
const DEPLOYMENT: &[&str] = &[WorkloadKind::Deployment.name()];
const STATEFUL_SET: &[&str] = &[WorkloadKind::StatefulSet.name()];
const DAEMON_SET: &[&str] = &[WorkloadKind::DaemonSet.name()];
const JOB: &[&str] = &[WorkloadKind::Job.name()];
const CRON_JOB: &[&str] = &[WorkloadKind::CronJob.name()];
const WITH_PODS: &[&str] = &[
    WorkloadKind::Deployment.name(),
    WorkloadKind::StatefulSet.name(),
    WorkloadKind::DaemonSet.name(),
    WorkloadKind::Job.name(),
    WorkloadKind::CronJob.name(),
    "Pod",
];
const WITH_NODE: &[&str] = &[
    "Node",
    WorkloadKind::Deployment.name(),
    WorkloadKind::StatefulSet.name(),
    WorkloadKind::DaemonSet.name(),
    WorkloadKind::Job.name(),
    WorkloadKind::CronJob.name(),
    "Pod",
];
const WITH_AUTOSCALER: &[&str] = &[
    WorkloadKind::Deployment.name(),
    WorkloadKind::StatefulSet.name(),
    "HorizontalPodAutoscaler",
];

const POD: Param = Param::subject("pod", "Pod");
const NODE: Param = Param::subject("node", "Node").required();
const CLAIM: Param = Param::subject("pvc", "PersistentVolumeClaim").required();
const CONTAINER: Param = Param::text("container", "Container", "");
const REVISION: Param = Param::text("revision", "Revision", "");
const TO_REVISION: Param = Param::revision("toRevision", "Revision");
const STRATEGY: Param = Param::choice("type", "Strategy", &["RollingUpdate", "OnDelete"])
    .required()
    .sets("spec.updateStrategy.type");
const MAX_UNAVAILABLE: Param = Param::number_or_text("maxUnavailable", "Max. unavailable", "25%")
    .sets("spec.updateStrategy.rollingUpdate.maxUnavailable");
const SCALE: &[Param] = &[
    Param::number("replicas", "Replicas", 0, "3")
        .required()
        .sets("spec.replicas"),
    Param::choice("containment", "Allow 0 replicas", &["true", "false"]),
];
const RESOURCES: &[Param] = &[
    CONTAINER,
    Param::bytes("memory_limit", "Memory limit", "512Mi").alternative(),
    Param::bytes("memory_request", "Memory request", "256Mi").alternative(),
    Param::quantity("cpu_limit", "CPU limit", "500m").alternative(),
    Param::quantity("cpu_request", "CPU request", "250m").alternative(),
];

const KEPT: &str = "The new values stay";
const OBSERVED: &str = "The controller has seen the new values";
const ROLLED_OUT: &str = "All replicas are updated and ready";
const REPLACED: &str = "The new pods are ready";
const RESTARTED: &str = "The new values stay, and the restarted pods are ready";
const COMPLETES: &str = "The new Job completes";
const RUNS: &str = "The Job runs or completes";

const NEW_POD: Undo = Undo::Impossible("the pod is replaced by a new one");
const NEW_PODS: Undo = Undo::Needless("the pods are replaced by new ones");
const JOB_DELETED: Undo = Undo::Impossible("the job is deleted");
const WORK_LOST: Undo = Undo::Impossible("running work is lost");

#[rustfmt::skip]
pub(super) static ACTIONS: &[ActionSpec] = &[
    row(A::ScaleDeployment, "Scale the Deployment", DEPLOYMENT, Medium, Edit(workloads::scale), ROLLED_OUT)
        .params(SCALE),
    row(A::RollbackDeployment, "Roll back the Deployment", DEPLOYMENT, Medium, Rollback, ROLLED_OUT)
        .params(&[TO_REVISION]),
    row(A::RestartDeployment, "Restart the Deployment", DEPLOYMENT, Low, Edit(workloads::restart), ROLLED_OUT)
        .undo(NEW_PODS),
    row(A::PatchConfig, "Set keys of a ConfigMap", ANY, Medium, Operations(configuration::patch_config), RESTARTED)
        .params(&[Param::subject("configmap", "ConfigMap").required()]).other_params("").rights(Rights::ConfigMaps),
    row(A::AdjustResources, "Change CPU or memory", DEPLOYMENT, Medium, Edit(workloads::set_resources), ROLLED_OUT)
        .params(RESOURCES),
    row(A::DeletePod, "Delete a pod", WITH_PODS, Medium, Operations(pods::delete), REPLACED)
        .params(&[POD]).undo(NEW_POD).once(),
    row(A::HelmRollback, "Roll back the Helm release", ANY, High, Command(manifests::helm_rollback), "")
        .params(&[REVISION])
        .refused("Opsdeck does not roll back Helm releases: Helm runs hooks and can change objects of any kind, \
                  which no dry run shows. Run Helm yourself, or roll back the workload."),
    row(A::ArgoSyncApp, "Sync the Argo CD application", ANY, High, Operations(argo_cd::sync), "The sync has succeeded")
        .params(&[REVISION]).undo(Undo::Impossible("Argo CD applies what Git says")).once(),
    row(A::AdjustHpa, "Change the autoscaler", WITH_AUTOSCALER, Medium,
        Operations(workloads::adjust_autoscaler), "The replicas are within the new range")
        .params(&[
            Param::subject("hpa", "HorizontalPodAutoscaler"),
            Param::number("minReplicas", "Min. replicas", 1, "2").alternative().sets("spec.minReplicas"),
            Param::number("maxReplicas", "Max. replicas", 1, "10").alternative().sets("spec.maxReplicas"),
            Param::number("targetCPUUtilization", "CPU target in percent", 1, "70").alternative(),
        ]),
    row(A::RestartStatefulSetPod, "Restart one pod or all", STATEFUL_SET, Medium, Operations(pods::restart), REPLACED)
        .params(&[POD]).undo(NEW_PODS),
    row(A::CordonNode, "Cordon the node", WITH_NODE, High, Operations(nodes::cordon), KEPT)
        .params(&[NODE]).all_rights(),
    row(A::UncordonNode, "Uncordon the node", WITH_NODE, High, Operations(nodes::uncordon), KEPT)
        .params(&[NODE]).all_rights(),
    row(A::DrainNode, "Drain the node", WITH_NODE, High, Operations(nodes::drain), REPLACED)
        .params(&[NODE, Param::text("timeout", "Timeout (ChatCLI operator only)", "2m")]).all_rights(),
    row(A::ResizePvc, "Enlarge a volume", ANY, Medium, Operations(configuration::resize_claim),
        "Volume and file system have the new size")
        .params(&[CLAIM, Param::bytes("size", "Size", "20Gi").required().sets("spec.resources.requests.storage")])
        .undo(Undo::Impossible("a volume claim cannot shrink")).all_rights(),
    row(A::RotateSecret, "Replace the values of a Secret", ANY, High, Operations(configuration::rotate_secret), RESTARTED)
        .params(&[Param::subject("secret", "Secret").required(), Param::text("sourceSecret", "Source Secret", "")])
        .other_params("").undo(Undo::Impossible("the old values are not stored")).all_rights(),
    row(A::ExecDiagnostic, "Run a diagnostic command", WITH_PODS, Low, Operations(diagnostics::exec),
        "Output and exit status are recorded")
        .params(&[Param::text("command", "Command", "df -h").required(), POD, CONTAINER])
        .undo(Undo::Needless("the command changes nothing")).all_rights(),
    row(A::UpdateIngress, "Change the backend of an Ingress", ANY, High, Operations(network::update_ingress), KEPT)
        .params(&[
            Param::subject("ingress", "Ingress"),
            Param::text("backendService", "Service", "").alternative(),
            Param::number("backendPort", "Port", 1, "8080").alternative(),
        ])
        .other_params("annotation.").all_rights(),
    row(A::PatchNetworkPolicy, "Change a NetworkPolicy", ANY, High, Operations(network::patch_policy), KEPT)
        .params(&[
            Param::subject("networkPolicy", "NetworkPolicy").required(),
            Param::number("allowPort", "Port to allow", 1, "8080").alternative(),
            Param::choice("protocol", "Protocol", &["TCP", "UDP", "SCTP"]),
            Param::text("patch", "JSON merge patch", "").alternative(),
        ])
        .all_rights(),
    row(A::ApplyManifest, "Apply a manifest from a ConfigMap", ANY, High, Operations(manifests::apply),
        "The object stays, and its pods are ready")
        .params(&[Param::text("configmap", "ConfigMap", "").required(), Param::text("key", "Key", manifests::MANIFEST_KEY)])
        .all_rights(),

    row(A::ScaleStatefulSet, "Scale the StatefulSet", STATEFUL_SET, High, Edit(workloads::scale), ROLLED_OUT)
        .params(SCALE),
    row(A::RestartStatefulSet, "Restart the StatefulSet", STATEFUL_SET, Medium, Edit(workloads::restart), ROLLED_OUT)
        .undo(NEW_PODS),
    row(A::RollbackStatefulSet, "Roll back the StatefulSet", STATEFUL_SET, Medium, Rollback, ROLLED_OUT)
        .params(&[TO_REVISION]),
    row(A::AdjustStatefulSetResources, "Change CPU or memory", STATEFUL_SET, Medium, Edit(workloads::set_resources), ROLLED_OUT)
        .params(RESOURCES),
    row(A::DeleteStatefulSetPod, "Delete a pod of the StatefulSet", STATEFUL_SET, Medium, Operations(pods::delete), REPLACED)
        .params(&[POD]).undo(NEW_POD).once(),
    row(A::ForceDeleteStatefulSetPod, "Force-delete a pod", STATEFUL_SET, High, Operations(pods::force_delete), REPLACED)
        .params(&[POD.required()]).undo(NEW_POD).once(),
    row(A::UpdateStatefulSetStrategy, "Change the update strategy", STATEFUL_SET, Low, Edit(workloads::set_strategy), OBSERVED)
        .params(&[STRATEGY, MAX_UNAVAILABLE]),
    row(A::RecreateStatefulSetPvc, "Replace a volume by an empty one", STATEFUL_SET, High, Operations(pods::recreate_claim),
        "A new claim is bound, and its pod is ready")
        .params(&[CLAIM, Param::choice("confirm", "Confirm the loss of data", &["true"]).required()])
        .undo(Undo::Impossible("data on the old volume is lost")).all_rights(),
    row(A::PartitionStatefulSetUpdate, "Update only some pods", STATEFUL_SET, Low, Edit(workloads::set_partition), OBSERVED)
        .params(&[Param::number("partition", "First ordinal to update", 0, "2").required()
            .sets("spec.updateStrategy.rollingUpdate.partition")]),

    row(A::RestartDaemonSet, "Restart the DaemonSet", DAEMON_SET, Medium, Edit(workloads::restart), ROLLED_OUT)
        .undo(NEW_PODS),
    row(A::RollbackDaemonSet, "Roll back the DaemonSet", DAEMON_SET, Medium, Rollback, ROLLED_OUT)
        .params(&[TO_REVISION]),
    row(A::AdjustDaemonSetResources, "Change CPU or memory", DAEMON_SET, Medium, Edit(workloads::set_resources), ROLLED_OUT)
        .params(RESOURCES),
    row(A::DeleteDaemonSetPod, "Delete a pod of the DaemonSet", DAEMON_SET, Medium, Operations(pods::delete), REPLACED)
        .params(&[POD, Param::text("node", "Node", "")]).undo(NEW_POD).once(),
    row(A::UpdateDaemonSetStrategy, "Change the update strategy", DAEMON_SET, Low, Edit(workloads::set_strategy), OBSERVED)
        .params(&[
            STRATEGY,
            MAX_UNAVAILABLE,
            Param::number_or_text("maxSurge", "Max. surge", "1").sets("spec.updateStrategy.rollingUpdate.maxSurge"),
        ]),
    row(A::PauseDaemonSetRollout, "Pause the rollout", DAEMON_SET, Low, Edit(workloads::pause_rollout), OBSERVED),
    row(A::CordonAndDeleteDaemonSetPod, "Cordon a node and delete its pod", DAEMON_SET, High,
        Operations(nodes::cordon_and_delete), REPLACED)
        .params(&[NODE]).undo(NEW_POD).all_rights(),

    row(A::RetryJob, "Run the Job again", JOB, Medium, ReplaceJob(jobs::retry), COMPLETES)
        .undo(Undo::Needless("a new Job replaces the failed one")),
    row(A::AdjustJobResources, "Run the Job with other CPU or memory", JOB, Medium, ReplaceJob(workloads::set_resources), COMPLETES)
        .params(RESOURCES).undo(Undo::Needless("a new Job replaces the old one")),
    row(A::DeleteFailedJob, "Delete the failed Job", JOB, Medium, Operations(jobs::delete_failed), "The Job is gone")
        .undo(JOB_DELETED),
    row(A::SuspendJob, "Suspend the Job", JOB, Medium, Edit(jobs::suspend), "No pod is active"),
    row(A::ResumeJob, "Resume the Job", JOB, Low, Edit(jobs::resume), RUNS),
    row(A::AdjustJobParallelism, "Change the parallelism", JOB, Low, Edit(jobs::set_fields), RUNS)
        .params(&[Param::number("parallelism", "Parallelism", 1, "2").required().sets("spec.parallelism")]),
    row(A::AdjustJobDeadline, "Change the deadline", JOB, Low, Edit(jobs::set_fields), RUNS)
        .params(&[Param::number("activeDeadlineSeconds", "Deadline in seconds", 1, "3600").required()
            .sets("spec.activeDeadlineSeconds")]),
    row(A::AdjustJobBackoffLimit, "Change the number of retries", JOB, Low, Edit(jobs::set_fields), RUNS)
        .params(&[Param::number("backoffLimit", "Retries", 0, "6").required().sets("spec.backoffLimit")]),
    row(A::ForceDeleteJobPods, "Force-delete the pods of the Job", JOB, High, Operations(pods::force_delete_all), RUNS)
        .undo(WORK_LOST).once(),

    row(A::SuspendCronJob, "Suspend the CronJob", CRON_JOB, Medium, Edit(jobs::suspend), KEPT),
    row(A::ResumeCronJob, "Resume the CronJob", CRON_JOB, Low, Edit(jobs::resume), KEPT),
    row(A::TriggerCronJob, "Run the CronJob now", CRON_JOB, Medium, Operations(jobs::trigger), COMPLETES)
        .undo(Undo::Needless("the work of the new Job stays")),
    row(A::AdjustCronJobResources, "Change CPU or memory", CRON_JOB, Low, Edit(workloads::set_resources), KEPT)
        .params(RESOURCES),
    row(A::AdjustCronJobSchedule, "Change the schedule", CRON_JOB, Medium, Edit(jobs::set_fields), KEPT)
        .params(&[Param::text("schedule", "Schedule", "0 3 * * *").required().sets("spec.schedule")]),
    row(A::AdjustCronJobDeadline, "Change the deadline for a start", CRON_JOB, Low, Edit(jobs::set_fields), KEPT)
        .params(&[Param::number("startingDeadlineSeconds", "Deadline in seconds", 0, "300").required()
            .sets("spec.startingDeadlineSeconds")]),
    row(A::AdjustCronJobHistory, "Change the number of kept Jobs", CRON_JOB, Low, Edit(jobs::set_fields), KEPT)
        .params(&[
            Param::number("successfulJobsHistoryLimit", "Successful Jobs", 0, "3").alternative()
                .sets("spec.successfulJobsHistoryLimit"),
            Param::number("failedJobsHistoryLimit", "Failed Jobs", 0, "1").alternative()
                .sets("spec.failedJobsHistoryLimit"),
        ]),
    row(A::AdjustCronJobConcurrency, "Change the concurrency policy", CRON_JOB, Low, Edit(jobs::set_fields), KEPT)
        .params(&[Param::choice("concurrencyPolicy", "Concurrency policy", &["Allow", "Forbid", "Replace"]).required()
            .sets("spec.concurrencyPolicy")]),
    row(A::DeleteCronJobActiveJobs, "Delete the running Jobs", CRON_JOB, High, Operations(jobs::delete_active), "The Jobs are gone")
        .undo(WORK_LOST).once(),
    row(A::ReplaceCronJobTemplate, "Replace the template of the CronJob", CRON_JOB, Medium,
        Operations(manifests::replace_job_template), KEPT)
        .params(&[
            Param::text("configmap", "ConfigMap", "").alternative(),
            Param::text("key", "Key", manifests::JOB_TEMPLATE_KEY),
            Param::text("job", "Earlier Job", "").alternative(),
        ]),

    row(A::Custom, "Custom action", ANY, High, Command(|_, _| None), "")
        .refused("A custom action does not say what it changes. Choose another action."),
    row(A::RevertField, "Set one field", field::KINDS, Medium, Operations(field::revert), "The new value stays, and all replicas are ready")
        .params(&[
            Param::text("field", "Field", "spec.selector.app").required(),
            Param::text("value", "Value", ""),
            Param::text("restart", "Workloads to restart", "Deployment/web"),
        ]),
];

const fn row(
    action: A,
    title: &'static str,
    kinds: &'static [&'static str],
    risk: Risk,
    effect: Effect,
    proof: &'static str,
) -> ActionSpec {
    ActionSpec {
        action,
        title,
        kinds,
        params: &[],
        other_params: None,
        risk,
        rights: Rights::Workloads,
        proof,
        undo: Undo::Restores,
        refusal: None,
        is_once: false,
        effect,
    }
}

impl ActionSpec {
    const fn params(mut self, params: &'static [Param]) -> Self {
        self.params = params;
        self
    }

    const fn other_params(mut self, prefix: &'static str) -> Self {
        self.other_params = Some(prefix);
        self
    }

    const fn all_rights(self) -> Self {
        self.rights(Rights::All)
    }

    const fn rights(mut self, rights: Rights) -> Self {
        self.rights = rights;
        self
    }

    const fn undo(mut self, undo: Undo) -> Self {
        self.undo = undo;
        self
    }

    const fn once(mut self) -> Self {
        self.is_once = true;
        self
    }

    const fn refused(mut self, reason: &'static str) -> Self {
        self.refusal = Some(reason);
        self
    }
}

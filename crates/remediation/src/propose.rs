//! Chooses the remedy for a finding.
//!
//! The diagnosis knows which change has caused a problem, and which values fit. This module turns
//! those remedies into actions, and adds the ones that only need the state of one object.

use crate::{
    actions::WHOLE_OBJECT,
    lookup::{find, has_controller},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::{Cause, Cluster, Finding, Remedy, ResourceRef};
use opsdeck_fields::FieldPath;
use opsdeck_resources::{shared::Action, vocabulary::ActionType};
use serde_json::Value;

/// The actions for each kind of workload: roll back, scale, and set resources.
const WORKLOAD_ACTIONS: &[(&str, [Option<ActionType>; 3])] = {
    use ActionType::*;
    &[
        (
            "Deployment",
            [Some(RollbackDeployment), Some(ScaleDeployment), Some(AdjustResources)],
        ),
        (
            "StatefulSet",
            [
                Some(RollbackStatefulSet),
                Some(ScaleStatefulSet),
                Some(AdjustStatefulSetResources),
            ],
        ),
        (
            "DaemonSet",
            [Some(RollbackDaemonSet), None, Some(AdjustDaemonSetResources)],
        ),
        ("CronJob", [None, None, Some(AdjustCronJobResources)]),
    ]
};
/// A Job that has failed more often has had its retries.
const MAX_FAILED_TRIES: i32 = 2;
/// Part of the name of a Job that is a retry itself.
const RETRY_INFIX: &str = "-retry-";

#[derive(Clone, Debug, PartialEq)]
pub struct Proposal {
    /// The object that the actions refer to.
    pub target: ResourceRef,
    pub actions: Vec<Action>,
    /// Tells why the actions should help, in one sentence.
    pub reason: Phrase,
}

impl Proposal {
    fn new<const N: usize>(target: &ResourceRef, kind: ActionType, params: [(&str, &str); N], reason: Phrase) -> Self {
        Self {
            target: target.clone(),
            actions: vec![action(kind, params)],
            reason,
        }
    }
}

/// Returns the remedies for a finding, best first. Empty if any remedy would be a guess.
pub fn proposals(finding: &Finding, cluster: &Cluster) -> Vec<Proposal> {
    let remedies = finding.remedies.iter();
    let mut proposals: Vec<Proposal> = delete_outdated_pod(finding).into_iter().collect();
    proposals.extend(remedies.filter_map(|remedy| of_remedy(remedy, finding, cluster)));
    if proposals.is_empty() {
        proposals.extend(match finding.cause {
            Cause::NodeCordoned => uncordon(finding, cluster),
            Cause::AutoscalerAtMaximum => raise_maximum(finding, cluster),
            Cause::JobFailed | Cause::DatabaseUnreachable | Cause::DatabaseConnectionsExhausted => {
                retry(finding, cluster)
            }
            _ => None,
        });
    }
    proposals
}

/// Returns the proposal to restore a revision. None if the kind of the workload has no rollback.
pub fn rollback(workload: &ResourceRef, revision: i64, reason: Phrase) -> Option<Proposal> {
    let [action, ..] = workload_actions(workload)?;
    let revision = revision.to_string();
    Some(Proposal::new(workload, action?, [("toRevision", &revision)], reason))
}

fn of_remedy(remedy: &Remedy, finding: &Finding, cluster: &Cluster) -> Option<Proposal> {
    let began = |subject: &Phrase| phrase!("The problem began after the change of the {subject}");
    Some(match remedy {
        Remedy::Rollback {
            workload,
            revision,
            subject,
        } => {
            let mut proposal = rollback(workload, *revision, began(subject).into_sentence())?;
            // A paused Deployment keeps the pods of the broken revision.
            if is_paused(workload, cluster) {
                proposal.actions.push(set_field("spec.paused", &Value::Null));
            }
            proposal
        }
        Remedy::RestoreJob { cron_job, job, subject } => {
            let reason = phrase!("{}, and the Job {} has completed without it.", began(subject), job);
            Proposal::new(cron_job, ActionType::ReplaceCronJobTemplate, [("job", job)], reason)
        }
        Remedy::Revert {
            resource,
            fields,
            subject,
            restarts,
        } => {
            let reason = phrase!("{} of {}.", began(subject), resource);
            set_fields(resource, fields, restarts, reason, cluster)
        }
        Remedy::Recreate {
            resource,
            manifest,
            restarts,
        } => {
            let fields = [(WHOLE_OBJECT.into(), manifest.clone())];
            let reason = phrase!("{} is needed, but does not exist.", resource);
            set_fields(resource, &fields, restarts, reason, cluster)
        }
        Remedy::Delete { resource } => {
            let reason = phrase!("The problem began after the creation of {}.", resource);
            set_fields(resource, &[(WHOLE_OBJECT.into(), Value::Null)], &[], reason, cluster)
        }
        Remedy::Correct {
            resource,
            fields,
            reason,
        } => set_fields(resource, fields, &[], reason.into(), cluster),
        Remedy::Scale { workload, replicas } => scale(workload, &replicas.to_string(), finding)?,
        Remedy::RaiseMemoryLimit {
            workload,
            container,
            limit,
        } => {
            let [.., set_resources] = workload_actions(workload)?;

            let reason = phrase!(
                "The container {} needs more memory, and there is room for {}.",
                container,
                limit
            );
            let params = [("container", container.as_str()), ("memory_limit", limit)];
            Proposal::new(workload, set_resources?, params, reason)
        }
    })
}

/// Returns one action for each field. Together they become one write.
fn set_fields(
    target: &ResourceRef,
    fields: &[(FieldPath, Value)],
    restarts: &[ResourceRef],
    reason: Phrase,
    cluster: &Cluster,
) -> Proposal {
    let mut actions: Vec<_> = fields.iter().map(|(field, value)| set_field(field, value)).collect();
    if is_paused(target, cluster) && fields.iter().any(|(field, _)| field.starts_with("spec.template")) {
        actions.push(set_field("spec.paused", &Value::Null));
    }
    // A restart has no effect on a paused Deployment.
    let restarts = restarts
        .iter()
        .filter(|it| it.namespace == target.namespace && !is_paused(it, cluster));
    let restarts: Vec<_> = restarts.map(|it| format!("{}/{}", it.kind, it.name)).collect();
    if let Some(last) = actions.last_mut().filter(|_| !restarts.is_empty()) {
        last.params.insert("restart".into(), restarts.join(","));
    }
    let target = target.clone();
    Proposal {
        target,
        actions,
        reason,
    }
}

fn scale(workload: &ResourceRef, replicas: &str, finding: &Finding) -> Option<Proposal> {
    let [_, scale, _] = workload_actions(workload)?;
    let reason = match finding.cause {
        Cause::ScaledToZero => "The replicas were set to 0, so the Service has no pods.",
        _ => "The replicas were raised beyond what the cluster has room for.",
    };
    Some(Proposal::new(workload, scale?, [("replicas", replicas)], reason.into()))
}

fn delete_outdated_pod(finding: &Finding) -> Option<Proposal> {
    let params = [("pod", suggested(finding, "pod")?)];
    let reason = "The template has changed, but the StatefulSet does not replace a pod that is not ready.";
    let action = ActionType::DeleteStatefulSetPod;
    Some(Proposal::new(&finding.resource, action, params, reason.into()))
}

fn uncordon(finding: &Finding, cluster: &Cluster) -> Option<Proposal> {
    let node = find(&cluster.nodes, &finding.resource)?;
    // Autoscalers cordon and taint the nodes that they remove.
    let mut taints = node.spec.as_ref()?.taints.iter().flatten();
    let is_usable =
        taints.all(|taint| taint.key == "node.kubernetes.io/unschedulable" || taint.effect == "PreferNoSchedule");
    let reason = "Pods wait for a node, and this one only refuses them because it is cordoned.";
    let params = [("node", finding.resource.name.as_str())];
    is_usable.then(|| Proposal::new(&finding.resource, ActionType::UncordonNode, params, reason.into()))
}

fn raise_maximum(finding: &Finding, cluster: &Cluster) -> Option<Proposal> {
    let autoscaler = find(&cluster.autoscalers, &finding.resource)?;
    let spec = autoscaler.spec.as_ref().filter(|_| !has_controller(autoscaler))?;
    let workload = ResourceRef {
        kind: spec.scale_target_ref.kind.clone(),
        name: spec.scale_target_ref.name.clone(),
        ..finding.resource.clone()
    };
    // More replicas do not help while the present ones find no room or fail.
    let ready = match workload.kind.as_str() {
        "Deployment" => find(&cluster.deployments, &workload)?.status.as_ref()?.ready_replicas,
        _ => find(&cluster.stateful_sets, &workload)?.status.as_ref()?.ready_replicas,
    };
    let maximum = spec
        .max_replicas
        .saturating_add((spec.max_replicas / 2).max(1))
        .to_string();
    let reason = "All replicas are ready, and the load needs more of them.";
    let params = [("maxReplicas", maximum.as_str())];
    (ready >= Some(spec.max_replicas))
        .then(|| Proposal::new(&finding.resource, ActionType::AdjustHpa, params, reason.into()))
}

fn retry(finding: &Finding, cluster: &Cluster) -> Option<Proposal> {
    let job = find(&cluster.jobs, &finding.resource)?;
    let status = job.status.as_ref()?;
    let mut conditions = status.conditions.iter().flatten();
    let failure = conditions.find(|condition| condition.type_ == "Failed" && condition.status == "True")?;
    let can_be_transient = finding.cause != Cause::JobFailed || status.failed.unwrap_or(0) <= MAX_FAILED_TRIES;
    let is_worth_retry = can_be_transient
        && failure.reason.as_deref() == Some("BackoffLimitExceeded")
        && !finding.resource.name.contains(RETRY_INFIX);
    let reason = "The Job has given up after a failure that can be temporary.";
    is_worth_retry.then(|| Proposal::new(&finding.resource, ActionType::RetryJob, [], reason.into()))
}

/// Returns a parameter of the action that the rule of a finding names.
fn suggested<'f>(finding: &'f Finding, param: &str) -> Option<&'f str> {
    Some(finding.fix.as_ref()?.params.get(param)?)
}

fn workload_actions(workload: &ResourceRef) -> Option<[Option<ActionType>; 3]> {
    let mut rows = WORKLOAD_ACTIONS.iter();
    let (_, actions) = rows.find(|(kind, _)| *kind == workload.kind && workload.group.is_empty())?;
    Some(actions.clone())
}

fn is_paused(workload: &ResourceRef, cluster: &Cluster) -> bool {
    let deployment = find(&cluster.deployments, workload);
    deployment.and_then(|deployment| deployment.spec.as_ref()?.paused) == Some(true)
}

fn action<const N: usize>(action: ActionType, params: [(&str, &str); N]) -> Action {
    let params = params.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    Action { action, params }
}

/// Returns the action that sets a field. Null removes it.
fn set_field(field: &str, value: &Value) -> Action {
    match value {
        Value::Null => action(ActionType::RevertField, [("field", field)]),
        _ => action(
            ActionType::RevertField,
            [("field", field), ("value", &value.to_string())],
        ),
    }
}

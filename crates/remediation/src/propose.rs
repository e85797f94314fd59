//! Turns the remedies of a finding into actions.

mod edits;

use crate::{actions::WHOLE_OBJECT, equivalents};
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use opsdeck_diagnosis::{Cause, Cluster, Finding, Remedy, ResourceRef};
use opsdeck_fields::FieldPath;
use opsdeck_resources::{shared::Action, vocabulary::ActionType};
use serde_json::Value;

#[derive(Clone, Debug, PartialEq)]
pub struct Proposal {
    /// The object that the actions refer to.
    pub target: ResourceRef,
    pub actions: Vec<Action>,
    /// Tells why the actions should help, in one sentence.
    pub reason: Phrase,
    /// Nothing but its time speaks against the change that the actions undo, so a person decides.
    pub is_by_time_alone: bool,
    /// The actions undo several edits, so a person decides.
    pub may_be_deliberate: bool,
}

impl Proposal {
    fn new<const N: usize>(target: &ResourceRef, kind: ActionType, params: [(&str, &str); N], reason: Phrase) -> Self {
        Self {
            target: target.clone(),
            actions: vec![action(kind, params)],
            reason,
            is_by_time_alone: false,
            may_be_deliberate: false,
        }
    }

    #[must_use]
    pub fn by_time_alone(mut self) -> Self {
        self.reason = phrase!("{} Only the timing points to this change.", self.reason);
        self.is_by_time_alone = true;
        self
    }
}

/// Returns whether the actions only replace pods by equal ones.
pub fn treats_symptom(actions: &[Action]) -> bool {
    use ActionType::{DeletePod, RestartDaemonSet, RestartDeployment, RestartStatefulSet};
    let is_restart = |it: &Action| {
        matches!(
            it.action,
            DeletePod | RestartDaemonSet | RestartDeployment | RestartStatefulSet
        )
    };
    !actions.is_empty() && actions.iter().all(is_restart)
}

/// Returns the remedies for a finding, best first. Empty if any remedy would be a guess.
pub fn proposals(finding: &Finding, cluster: &Cluster) -> Vec<Proposal> {
    let proposal = |remedy| {
        let mut proposal = of_remedy(remedy, finding, cluster)?;
        if finding.by_time_alone.contains(remedy) {
            proposal = proposal.by_time_alone();
        }
        proposal.may_be_deliberate = edits::undoes_several(remedy, finding);
        Some(proposal)
    };
    finding.remedies.iter().filter_map(proposal).collect()
}

/// Returns the proposal to restore a revision. None if the kind of the workload has no rollback.
pub fn rollback(workload: &ResourceRef, revision: i64, reason: Phrase) -> Option<Proposal> {
    let action = equivalents::rollback(built_in_kind(workload)?);
    let revision = revision.to_string();
    Some(Proposal::new(workload, action?, [("toRevision", &revision)], reason))
}

/// Returns None if no action can apply the remedy.
pub fn of_remedy(remedy: &Remedy, finding: &Finding, cluster: &Cluster) -> Option<Proposal> {
    let began = |subject: &Phrase| phrase!("The problem began after the change to the {subject}");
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
            let template = WorkloadKind::template_path(&workload.kind);
            let field = format!("{template}.spec.containers.resources");
            let set_resources = equivalents::setter(built_in_kind(workload)?, &field);
            let reason = phrase!(
                "The container {} needs more memory, and there is room for {}.",
                container,
                limit
            );
            let params = [("container", container.as_str()), ("memory_limit", limit)];
            Proposal::new(workload, set_resources?, params, reason)
        }
        Remedy::DeleteOutdatedPod { workload, pod } => {
            let reason = "The template has changed, but the StatefulSet does not replace a pod that is not ready.";
            Proposal::new(
                workload,
                ActionType::DeleteStatefulSetPod,
                [("pod", pod)],
                reason.into(),
            )
        }
        Remedy::Restart { workload, .. } | Remedy::ReplacePods { workload } if is_paused(workload, cluster) => {
            return None;
        }
        Remedy::Restart { workload, input } => {
            let reason = phrase!(
                "The pods are older than the last change to {}. A restart treats the symptom.",
                input
            );
            Proposal::new(workload, equivalents::restart(built_in_kind(workload)?)?, [], reason)
        }
        Remedy::ReplacePods { workload } => {
            let reason =
                phrase!("The log shows a leak, or a connection that is not renewed. New pods only treat the symptom.");
            Proposal::new(workload, equivalents::restart(built_in_kind(workload)?)?, [], reason)
        }
        Remedy::ResetVolume { workload, pod, volume } => {
            let reason = phrase!(
                "The container fails on a file in the emptyDir {}, which only a new pod resets.",
                volume
            );
            Proposal::new(workload, ActionType::DeletePod, [("pod", pod)], reason)
        }
        Remedy::Uncordon { node } => {
            let reason = "Pods wait for a node, and this one only refuses them because it is cordoned.";
            Proposal::new(node, ActionType::UncordonNode, [("node", &node.name)], reason.into())
        }
        Remedy::RaiseMaximum { autoscaler, maximum } => {
            let reason = "All replicas are ready, and the load needs more of them.";
            let maximum = maximum.to_string();
            Proposal::new(
                autoscaler,
                ActionType::AdjustHpa,
                [("maxReplicas", &maximum)],
                reason.into(),
            )
        }
        Remedy::SuspendJob { job } => {
            let reason = "The problem began after the start of this Job. Its pods are terminated, and start again when it is resumed.";
            Proposal::new(job, ActionType::SuspendJob, [], reason.into())
        }
        Remedy::RetryJob { job } => {
            let reason = "The Job has given up after a failure that can be temporary.";
            Proposal::new(job, ActionType::RetryJob, [], reason.into())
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
        is_by_time_alone: false,
        may_be_deliberate: false,
    }
}

fn scale(workload: &ResourceRef, replicas: &str, finding: &Finding) -> Option<Proposal> {
    let scale = equivalents::setter(built_in_kind(workload)?, "spec.replicas");
    let reason = match finding.cause {
        Cause::ScaledToZero => "The replicas were set to 0, so the Service has no pods.",
        Cause::TrafficOverload => "The requests have risen beyond what the replicas can serve.",
        _ if finding.cause.is_lack_of_room() => "The replicas were raised beyond what the cluster has room for.",
        _ => "The problem began after the replicas were raised.",
    };
    Some(Proposal::new(workload, scale?, [("replicas", replicas)], reason.into()))
}

fn built_in_kind(workload: &ResourceRef) -> Option<&str> {
    workload.group.is_empty().then_some(&workload.kind)
}

fn is_paused(workload: &ResourceRef, cluster: &Cluster) -> bool {
    let deployment = cluster.deployments.find(workload);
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

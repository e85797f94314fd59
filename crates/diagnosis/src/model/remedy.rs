//! Changes that can end a problem, with the exact values that they need.

use opsdeck_api::Phrase;
use opsdeck_fields::FieldPath;
use serde_json::Value;

use super::resource::ResourceRef;

/// The field manager of the fixes of Opsdeck. Their changes are never a reason for a revert.
pub const FIELD_MANAGER: &str = "opsdeck";
/// The key in `managedFields` below which Opsdeck notes the fields that it has written and given
/// back. No object has such a field, so the note causes no conflict.
pub const HANDED_OVER: &str = "f:handedOver";

/// Returns the fields that a manager has written, given the `fieldsV1` of its entry.
pub fn written_fields(fields: &Value) -> &Value {
    fields.get(HANDED_OVER).unwrap_or(fields)
}

/// A change that the objects of the cluster support. Its values are not masked.
///
/// `subject` is a short name of the field whose change is undone, such as "memory limit".
#[derive(Clone, Debug, PartialEq)]
pub enum Remedy {
    /// Restores an earlier pod template of a Deployment, StatefulSet or DaemonSet.
    Rollback {
        workload: ResourceRef,
        revision: i64,
        subject: Phrase,
    },
    /// Restores the template with which a Job of a CronJob has completed.
    RestoreJob {
        cron_job: ResourceRef,
        job: String,
        subject: Phrase,
    },
    /// Restores the values from before a change.
    Revert {
        resource: ResourceRef,
        /// Null stands for a field that was not set.
        fields: Vec<(FieldPath, Value)>,
        subject: Phrase,
        /// The workloads whose pods have read the changed values at their start.
        restarts: Vec<ResourceRef>,
    },
    /// Creates a deleted object again.
    Recreate {
        resource: ResourceRef,
        manifest: Value,
        restarts: Vec<ResourceRef>,
    },
    /// Deletes a quota or a policy with whose creation a problem began.
    Delete {
        resource: ResourceRef,
    },
    /// Sets fields to values that the evidence implies.
    Correct {
        resource: ResourceRef,
        fields: Vec<(FieldPath, Value)>,
        /// Tells why the values fit, in one sentence.
        reason: Phrase,
    },
    Scale {
        workload: ResourceRef,
        replicas: i32,
    },
    RaiseMemoryLimit {
        workload: ResourceRef,
        container: String,
        limit: String,
    },
    /// Deletes a pod of a StatefulSet that blocks the rollout of a corrected template.
    DeleteOutdatedPod {
        workload: ResourceRef,
        pod: String,
    },
    /// Restarts a workload whose processes are older than a change of what they read or call.
    Restart {
        workload: ResourceRef,
        input: ResourceRef,
    },
    /// Restarts stateless pods whose log shows a leak, or a connection that they do not renew.
    ReplacePods {
        workload: ResourceRef,
    },
    /// Deletes a pod whose container fails on a file in an `emptyDir`.
    ResetVolume {
        workload: ResourceRef,
        pod: String,
        volume: String,
    },
    Uncordon {
        node: ResourceRef,
    },
    RaiseMaximum {
        autoscaler: ResourceRef,
        maximum: i32,
    },
    /// Stops a run that uses up something shared. It can be resumed.
    SuspendJob {
        job: ResourceRef,
    },
    RetryJob {
        job: ResourceRef,
    },
}

impl Remedy {
    /// Returns None without fields.
    pub(crate) fn correct<P: Into<FieldPath>>(
        resource: &ResourceRef,
        fields: impl IntoIterator<Item = (P, Value)>,
        reason: impl Into<Phrase>,
    ) -> Option<Self> {
        let fields: Vec<_> = fields.into_iter().map(|(path, value)| (path.into(), value)).collect();
        (!fields.is_empty()).then(|| Self::Correct {
            resource: resource.clone(),
            fields,
            reason: reason.into(),
        })
    }

    /// Returns whether the remedy only treats a state, so that any other one replaces it.
    pub(crate) fn is_last_resort(&self) -> bool {
        matches!(
            self,
            Self::Uncordon { .. } | Self::RaiseMaximum { .. } | Self::RetryJob { .. }
        )
    }

    /// Returns the object that the remedy changes.
    pub fn resource(&self) -> &ResourceRef {
        match self {
            Self::Rollback { workload, .. }
            | Self::Scale { workload, .. }
            | Self::Restart { workload, .. }
            | Self::ReplacePods { workload, .. }
            | Self::DeleteOutdatedPod { workload, .. }
            | Self::ResetVolume { workload, .. }
            | Self::RaiseMemoryLimit { workload, .. } => workload,
            Self::RestoreJob { cron_job, .. } => cron_job,
            Self::Revert { resource, .. }
            | Self::Recreate { resource, .. }
            | Self::Delete { resource }
            | Self::Uncordon { node: resource }
            | Self::RaiseMaximum {
                autoscaler: resource, ..
            }
            | Self::RetryJob { job: resource }
            | Self::SuspendJob { job: resource }
            | Self::Correct { resource, .. } => resource,
        }
    }
}

//! Recognizes the rollouts that do not progress by themselves.

use super::bearing::{Bearing, Case};
use crate::{lookup, object::Object as _, proof::after};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cause, Finding, WriteKind};

/// The use of a quota is counted again some time after a pod has ended.
const MIN_REFUSAL_TIME: SignedDuration = SignedDuration::from_secs(20);

impl<'a> Case<'a> {
    /// Returns the reason why the written workload gives its new template to no pod.
    pub(super) fn hold(&self) -> Option<&'static str> {
        if self.write.kind != WriteKind::Rollout || !self.is_in_use() {
            return None;
        }
        let workload = lookup::workload(self.diagnosed.cluster, &self.write.object)?;
        if workload.number("/status/updatedReplicas") > 0 || workload.number("/status/updatedNumberScheduled") > 0 {
            return None;
        }
        if workload["spec"]["paused"] == true {
            return Some("The rollout is paused.");
        }
        if workload.text("/spec/updateStrategy/type") == "OnDelete" {
            return Some("With the strategy OnDelete, a pod gets the change only when it is deleted.");
        }
        let partition = workload.number("/spec/updateStrategy/rollingUpdate/partition");
        (partition > 0 && partition >= workload.replicas()).then_some("The partition holds all replicas back.")
    }

    /// Returns the finding of a quota that has stopped the rollout. `changed_at` is the last time
    /// at which a pod was seen to start or to terminate.
    pub(super) fn lasting_refusal(&self, changed_at: Timestamp) -> Option<&'a Finding> {
        if self.write.kind != WriteKind::Rollout {
            return None;
        }
        let runner = self.reach.workload(&self.write.object)?;
        let mut findings = self.findings.iter().copied();
        let (finding, bearing) = findings.find(|(it, _)| is_of_quota(it) && it.affected.contains(&runner.resource))?;
        // The workload can have lacked the same replicas before.
        if bearing == Bearing::Old && runner.ready > 0 && !runner.has_working_old_pods {
            return None;
        }
        let refused_at = finding.since.unwrap_or_default().max(self.write.time);
        let quiet_since = changed_at.max(refused_at).max(runner.last_start.unwrap_or_default());
        // A controller doubles its delay, so its next attempt can take as long as all earlier ones.
        let backoff = quiet_since.duration_since(refused_at);
        (self.diagnosed.time >= after(quiet_since, backoff.saturating_add(MIN_REFUSAL_TIME))).then_some(finding)
    }
}

fn is_of_quota(finding: &Finding) -> bool {
    use Cause::{AdmissionDenied, CPUQuotaExceeded, MemoryQuotaExceeded, PodQuotaExceeded, StorageQuotaExceeded};
    // The quotas of other resources, such as GPUs, have no cause of their own.
    finding.resource.kind == "Namespace"
        && matches!(
            finding.cause,
            CPUQuotaExceeded | MemoryQuotaExceeded | PodQuotaExceeded | StorageQuotaExceeded | AdmissionDenied
        )
}

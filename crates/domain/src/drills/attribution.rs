//! Decides whether the fault of a drill explains an incident of its target.
//!
//! CPU load can make requests slow, but cannot remove a Secret. Only an incident that the fault
//! explains is spared its escalation, because only that one ends by itself with the drill.

use super::{Started, plan::Fault};
use crate::incidents::{
    alerts::stored::AlertRecord,
    record::{correction, origin},
};
use opsdeck_diagnosis::Cause;
use opsdeck_resources::{Issue, Severity};

/// The effects of having less capacity for a while, which every fault can have.
const OF_ANY_FAULT: [Cause; 9] = [
    Cause::AutoscalerAtMaximum,
    Cause::CPUOverload,
    Cause::LivenessProbeTiming,
    Cause::NetworkLatency,
    Cause::ProbeFailed,
    Cause::ReadinessProbeTiming,
    Cause::RequestsFail,
    Cause::SlowResponses,
    Cause::TrafficOverload,
];

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Attribution {
    /// The fault explains the incident.
    Caused,
    /// The fault may have set off the incident, such as a replacement pod that cannot start. The
    /// outage is real, and the drill measures the response to it.
    Revealed,
    /// The outage is real, and has nothing to do with the drill.
    Unrelated,
}

pub(super) fn of(issue: &Issue, fault: Fault, started: &Started) -> Attribution {
    // Only the eviction of all pods is meant to take a workload down.
    let evicts_all = !fault.is_stress() && started.pods.len() >= started.ready_before;
    let is_too_severe = is_critical(issue) && !evicts_all;
    if origin::is_declared(issue) {
        return Attribution::Unrelated;
    }
    if can_cause(fault, issue) {
        return if is_too_severe {
            Attribution::Revealed
        } else {
            Attribution::Caused
        };
    }
    // A stress pod starts no pod of the target, so it sets off no latent fault there.
    if fault.is_stress() && (origin::is_diagnosed(issue) || is_too_severe) {
        return Attribution::Unrelated;
    }
    Attribution::Revealed
}

/// Counts both the severity that Opsdeck has found and the one that a person has set.
pub(super) fn is_critical(issue: &Issue) -> bool {
    issue.spec.severity == Severity::Critical || correction::found_severity(issue) == Severity::Critical
}

fn can_cause(fault: Fault, issue: &Issue) -> bool {
    if origin::is_from_alert(issue) {
        // Opsdeck understands only the alerts about the state of pods.
        let is_about_pods = |record: AlertRecord| record.firing.is_subset(&record.about_state);
        return !fault.is_stress() && AlertRecord::of(issue).is_some_and(is_about_pods);
    }
    let of_fault: &[Cause] = match fault {
        Fault::Evict { .. } => &[Cause::NodeProvisioningSlow, Cause::UnknownCause],
        Fault::Cpu { .. } => &[],
        Fault::Memory { .. } => &[Cause::Evicted, Cause::OutOfMemory],
        Fault::Disk { .. } => &[Cause::DiskFull, Cause::Evicted],
    };
    let mut causes = OF_ANY_FAULT.iter().chain(of_fault);
    causes.any(|cause| origin::cause(issue) == Some(cause.name()))
}

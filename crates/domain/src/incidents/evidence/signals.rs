//! The signals of an incident, as runbooks and policies for the ChatCLI operator name them.

use crate::incidents::{
    alerts::{
        alert::{ANOMALY_LABEL, INSTANCE_LABEL},
        stored,
    },
    record::{annotations, origin},
};
use opsdeck_api::alert::IncidentAlert;
use opsdeck_resources::{Issue, Severity};

/// The alerts of an Instance's watcher, and the signals that the operator gives them.
const WATCHER_SIGNALS: [(&str, &str); 13] = [
    ("HighRestartCount", "pod_restart"),
    ("OOMKilled", "oom_kill"),
    ("PodNotReady", "pod_not_ready"),
    ("DeploymentFailing", "deploy_failing"),
    ("JobFailed", "job_failed"),
    ("CronJobMissed", "cronjob_missed"),
    ("NodeNotReady", "node_not_ready"),
    ("NodeUnschedulable", "node_not_ready"),
    ("MemoryPressure", "memory_high"),
    ("DiskPressure", "disk_pressure"),
    ("PIDPressure", "pid_pressure"),
    ("NetworkUnavailable", "network_unavailable"),
    ("PodCapacityHigh", "pod_capacity_high"),
];

/// The signals that the state of the objects alone confirms or refutes.
const STATE_SIGNALS: [&str; 10] = [
    "crashloop_backoff",
    "cronjob_missed",
    "deploy_failing",
    "image_pull_error",
    "job_failed",
    "node_not_ready",
    "oom_kill",
    "pod_not_ready",
    "pod_restart",
    "pvc_pending",
];

/// Returns whether a rule that names a signal selects the incident.
pub fn matches(issue: &Issue, signal: &str) -> bool {
    let own = issue.spec.signal_type.as_str();
    own == signal
        || annotations::adopted_signal(issue) == Some(signal)
        || (origin::is_diagnosed(issue) && symptoms(own).contains(&signal))
        || stored::alerts(issue)
            .iter()
            .any(|alert| of_alert(alert) == Some(signal))
}

/// Returns a score that the operator maps to this severity.
pub fn risk_score(severity: &Severity) -> i32 {
    match severity {
        Severity::Critical => 80,
        Severity::High => 60,
        Severity::Medium => 30,
        _ => 10,
    }
}

pub(crate) fn is_about_state(signal: &str) -> bool {
    STATE_SIGNALS.contains(&signal)
}

/// Returns the other signals under which the operator reports a failure. Its watcher sees only
/// symptoms, and the first one names the incident.
fn symptoms(signal: &str) -> &'static [&'static str] {
    match signal {
        "crashloop_backoff" | "oom_kill" | "pod_restart" => &["pod_restart", "pod_not_ready", "deploy_failing"],
        "image_pull_error" | "pod_not_ready" | "pvc_pending" => &["deploy_failing"],
        _ => &[],
    }
}

fn of_alert(alert: &IncidentAlert) -> Option<&str> {
    if alert.labels.contains_key(ANOMALY_LABEL) {
        return Some(&alert.name);
    }
    let (_, signal) = WATCHER_SIGNALS.into_iter().find(|(name, _)| *name == alert.name)?;
    alert.labels.contains_key(INSTANCE_LABEL).then_some(signal)
}

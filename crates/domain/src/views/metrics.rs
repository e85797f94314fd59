//! The metrics of the ChatCLI operator, with its names, labels and buckets. Most of them follow
//! from the changes of objects, so it does not matter which replica or client has made a change.

use crate::{
    fleet::{View, federation::HealthCounts},
    incidents::{
        lifecycle::from_alerts::anomaly::Correlation,
        record::{ending::is_discarded, status::outage},
    },
    monitoring::slo::{self, incidents::objective_of},
    notifications::reminder::{ReminderRecord, escalation::EscalationState, sla::Promise},
};
use jiff::Timestamp;
use opsdeck_api::reminder::DeadlineState;
use opsdeck_resources::{
    Address, ApprovalRequest, ApprovalState, IncidentSLA, Issue, Kind, PlanState, RemediationPlan,
    ServiceLevelObjective, Severity, Typed as _,
};

#[derive(Debug)]
pub struct Metric {
    /// Without the prefix, and without the suffix `_total` of a counter.
    pub name: &'static str,
    pub kind: MetricKind,
    pub labels: &'static [&'static str],
    pub help: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum MetricKind {
    Counter,
    /// A counter whose name lacks `_total`. OpenMetrics allows that only for a gauge.
    BareCounter,
    /// A gauge. If two objects have the same labels, the lower value counts.
    Lowest,
    /// A gauge. If two objects have the same labels, the higher value counts.
    Highest,
    /// The first bucket in seconds, and the number of buckets. Each one doubles the previous one.
    Histogram(f64, u16),
}

#[derive(Clone, Debug)]
pub struct Sample {
    pub metric: &'static Metric,
    pub labels: Vec<String>,
    pub value: f64,
    /// The series ends with this object.
    pub owner: Option<Address>,
}

macro_rules! metrics {
    ($($constant:ident: $name:literal, $kind:expr, $labels:expr, $help:literal;)+) => {
        use MetricKind::{BareCounter, Counter, Highest, Histogram, Lowest};

        $(pub static $constant: Metric = Metric { name: $name, kind: $kind, labels: &$labels, help: $help };)+
        pub static ALL: &[&Metric] = &[$(&$constant),+];
    };
}

metrics! {
    ISSUES: "issues", Counter, ["severity", "state"], "Incidents that have entered a state";
    ISSUE_RESOLUTION: "issue_resolution_duration_seconds", Histogram(1.0, 15), [], "Length of an outage";
    ACTIVE_ISSUES: "active_issues", Highest, [], "Open incidents";
    ANOMALIES: "anomalies_processed", Counter, ["result"], "Anomalies that were correlated or suppressed";
    ANOMALY_ISSUES: "issues_created_by_correlation", Counter, [], "Incidents that an Anomaly has opened";
    REMEDIATIONS: "remediations", Counter, ["action_type", "result"], "Actions of the fixes that have run";
    REMEDIATION_TIME: "remediation_duration_seconds", Histogram(1.0, 12), [], "Time from the start of a fix to its end";
    APPROVALS: "approvals", Counter, ["mode", "result"], "Approval requests that have ended";
    APPROVALS_PENDING: "approvals_pending", Highest, [], "Approval requests that wait for a decision";
    APPROVAL_TIME: "approval_duration_seconds", Histogram(1.0, 14), ["mode"], "Time from a request to its end";
    NOTIFICATIONS: "notifications_sent", Counter, ["channel_type", "severity", "result"], "Attempts to send a message";
    NOTIFICATIONS_FAILED: "notifications_failed", Counter, ["channel_type", "reason"], "Failed attempts to send";
    NOTIFICATION_TIME: "notification_duration_seconds", Histogram(0.01, 12), ["channel_type"], "Time of an attempt";
    LEVELS: "escalation_level_reached", BareCounter, ["policy", "level"], "Times that a level was reached";
    SLO_VALUE: "slo_current_value", Lowest, ["service", "slo_name"], "Share of good events, from 0 to 1";
    SLO_BUDGET: "slo_error_budget_remaining", Lowest, ["service", "slo_name"], "Remaining budget, from 0 to 1";
    SLO_BURN_RATE: "slo_burn_rate", Highest, ["service", "slo_name", "window"], "Burn rate of the error budget";
    SLO_VIOLATIONS: "slo_violations", Counter, ["service", "slo_name", "severity"], "Alerts of an objective";
    SLA_RESPONSE: "sla_response_time_seconds", Histogram(10.0, 12), ["severity"], "Time until a person has reacted";
    SLA_RESOLUTION: "sla_resolution_time_seconds", Histogram(30.0, 14), ["severity"], "Time until the resolution";
    SLA_COMPLIANCE: "sla_compliance_percentage", Lowest, ["severity"], "Compliance with the SLA, in percent";
    SLA_VIOLATIONS: "sla_violations", Counter, ["severity", "type"], "Breaches of an SLA";
    CLUSTERS: "federation_clusters_total", Highest, ["status"], "Registered clusters";
    SHARED_CAUSES: "federation_cross_cluster_issues_total", Highest, [], "Problems that are open in several clusters";
    CASCADES: "federation_cascade_detected_total", Highest, [], "Open incidents whose change failed elsewhere first";
    CHAOS_EXPERIMENTS: "chaos_experiments", Counter, ["type", "result"], "Runs of drills that have ended";
    CHAOS_PODS: "chaos_pods_affected", Counter, ["type"], "Pods that drills have evicted or stressed";
    CHAOS_RECOVERY: "chaos_recovery_time_seconds", Histogram(1.0, 12), ["type"], "Time from a fault to the recovery";
    RECONCILIATIONS: "reconciliations", Counter, ["result"], "Reconciliations of Instances";
    RECONCILIATION_TIME: "reconciliation_duration_seconds", Histogram(0.005, 12), [], "Time to reconcile an Instance";
    MANAGED_INSTANCES: "managed_instances", Highest, [], "Instances that Opsdeck runs";
    INSTANCE_READY: "instance_ready", Highest, ["name", "namespace"], "1 if all replicas of an Instance are ready";
}

/// Label value for words that the schema does not know, which must not become series.
const OTHER: &str = "other";

impl Metric {
    pub fn sample(&'static self, labels: &[&str], value: f64) -> Sample {
        debug_assert_eq!(labels.len(), self.labels.len(), "{}", self.name);
        Sample {
            metric: self,
            labels: labels.iter().map(|value| (*value).to_owned()).collect(),
            value,
            owner: None,
        }
    }
}

impl Sample {
    fn owned_by(self, owner: Address) -> Self {
        let owner = Some(owner);
        Self { owner, ..self }
    }
}

pub fn severity_label(severity: &Severity) -> &str {
    if severity.is_known() { severity.as_str() } else { OTHER }
}

pub fn of_anomaly(correlation: &Correlation) -> Vec<Sample> {
    let processed = |result| ANOMALIES.sample(&[result], 1.0);
    match correlation {
        Correlation::Opened(_) => vec![processed("new_issue_created"), ANOMALY_ISSUES.sample(&[], 1.0)],
        Correlation::Joined(_) => vec![processed("correlated_existing")],
        Correlation::Suppressed(_) => vec![processed("suppressed_noise")],
    }
}

/// Returns the samples for a change of an incident. `before` is None for a new one.
pub fn of_issue(before: Option<&Issue>, after: &Issue) -> Vec<Sample> {
    let severity = severity_label(&after.spec.severity);
    let mut samples = of_record(
        &before.map(ReminderRecord::of).unwrap_or_default(),
        &ReminderRecord::of(after),
        severity,
    );
    let old_state = before.and_then(|issue| Some(&issue.status.as_ref()?.state));
    let status = after.status.as_ref();
    if let Some(status) = status.filter(|status| status.state.is_known() && Some(&status.state) != old_state) {
        samples.push(ISSUES.sample(&[severity, status.state.as_str()], 1.0));
        let time = status
            .resolved_at
            .and(outage(after).duration())
            .filter(|_| !is_discarded(after));
        samples.extend(time.map(|time| ISSUE_RESOLUTION.sample(&[], time.as_secs_f64())));
    }
    if let (None, Some((objective, service))) = (before, objective_of(after)) {
        let sample = SLO_VIOLATIONS.sample(&[service, &objective.name, severity], 1.0);
        samples.push(sample.owned_by(objective));
    }
    samples
}

fn of_record(before: &ReminderRecord, after: &ReminderRecord, severity: &str) -> Vec<Sample> {
    let mut samples = Vec::new();
    let reached_before = before.escalation.as_ref().map(|escalation| escalation.reached_at);
    if let Some(escalation) = &after.escalation
        && Some(escalation.reached_at) != reached_before
        && escalation.state != EscalationState::Ended
    {
        let (policy, level) = (&escalation.policy, &escalation.name);
        let owner = Address::new(Kind::EscalationPolicy, &policy.namespace, &policy.name);
        samples.push(LEVELS.sample(&[&policy.name, level], 1.0).owned_by(owner));
    }
    for (promise, times) in [
        (Promise::Response, &SLA_RESPONSE),
        (Promise::Resolution, &SLA_RESOLUTION),
    ] {
        let [old, new] = [before, after].map(|record| record.sla.as_ref().map(|sla| sla.clock(promise)));
        let [was_breached, is_breached] =
            [old, new].map(|clock| clock.map(|clock| clock.state) == Some(DeadlineState::Breached));
        if is_breached && !was_breached {
            samples.push(SLA_VIOLATIONS.sample(&[severity, promise.as_str()], 1.0));
        }
        if let [None, Some(seconds)] = [old, new].map(|clock| clock?.seconds) {
            samples.push(times.sample(&[severity], seconds as f64));
        }
    }
    samples
}

/// Returns the samples for a plan that has run and has ended with this change.
pub fn of_plan(before: Option<&RemediationPlan>, after: &RemediationPlan) -> Vec<Sample> {
    let result = |plan: &RemediationPlan| match plan.status.as_ref()?.state {
        PlanState::Completed => Some("success"),
        PlanState::Failed | PlanState::RolledBack => Some("failed"),
        _ => None,
    };
    let ran = after.status.as_ref().filter(|status| status.started_at.is_some());
    let (None, Some(result), Some(status)) = (before.and_then(result), result(after), ran) else {
        return Vec::new();
    };
    let actions = after.spec.actions.iter().map(|action| &action.action);
    let actions = actions.map(|action| if action.is_known() { action.as_str() } else { OTHER });
    let time = seconds(status.started_at, status.completed_at).map(|time| REMEDIATION_TIME.sample(&[], time));
    let counts = actions.map(|action| REMEDIATIONS.sample(&[action, result], 1.0));
    counts.chain(time).collect()
}

/// Returns the samples for an approval request that has ended with this change.
pub fn of_request(before: Option<&ApprovalRequest>, after: &ApprovalRequest) -> Vec<Sample> {
    let was_pending = before.is_none_or(|request| request.current_state() == ApprovalState::Pending);
    let Some(status) = after.status.as_ref().filter(|_| was_pending) else {
        return Vec::new();
    };
    let (result, ended_at) = match status.state {
        ApprovalState::Approved => ("approved", &status.approved_at),
        ApprovalState::Rejected => ("rejected", &status.rejected_at),
        ApprovalState::Expired => ("expired", &status.expired_at),
        _ => return Vec::new(),
    };
    let mode = match after.spec.required_approvers {
        _ if status.auto_approved => "auto",
        2.. => "quorum",
        _ => "manual",
    };
    let time = seconds(after.created(), ended_at.as_ref().and_then(|at| at.parse()));
    let time = time.map(|time| APPROVAL_TIME.sample(&[mode], time));
    [APPROVALS.sample(&[mode, result], 1.0)]
        .into_iter()
        .chain(time)
        .collect()
}

/// Returns the gauges of an objective. It has none while it has no value.
pub fn of_objective(objective: &ServiceLevelObjective) -> Vec<Sample> {
    let Some(status) = objective.status.as_ref().filter(|_| !slo::state(objective).is_empty()) else {
        return Vec::new();
    };
    let (service, name) = (objective.spec.service_name.as_str(), objective.name());
    vec![
        SLO_VALUE.sample(&[service, name], status.current_value),
        SLO_BUDGET.sample(&[service, name], status.error_budget_remaining),
        SLO_BURN_RATE.sample(&[service, name, "1h"], status.burn_rate_1h),
        SLO_BURN_RATE.sample(&[service, name, "6h"], status.burn_rate_6h),
        SLO_BURN_RATE.sample(&[service, name, "24h"], status.burn_rate_24h),
        SLO_BURN_RATE.sample(&[service, name, "72h"], status.burn_rate_72h),
    ]
}

pub fn of_sla(sla: &IncidentSLA) -> Option<Sample> {
    let compliance = sla.status.as_ref()?.compliance_percentage;
    Some(SLA_COMPLIANCE.sample(&[severity_label(&sla.spec.severity)], compliance))
}

pub fn of_clusters(counts: HealthCounts) -> [Sample; 3] {
    let by_status = [
        ("connected", counts.healthy),
        ("degraded", counts.degraded),
        ("disconnected", counts.offline),
    ];
    by_status.map(|(status, count)| CLUSTERS.sample(&[status], count as f64))
}

pub fn of_fleet(view: &View) -> [Sample; 2] {
    [
        SHARED_CAUSES.sample(&[], view.group_count() as f64),
        CASCADES.sample(&[], view.cascade_count() as f64),
    ]
}

fn seconds(from: Option<Timestamp>, to: Option<Timestamp>) -> Option<f64> {
    Some(to?.duration_since(from?).as_secs_f64().max(0.0))
}

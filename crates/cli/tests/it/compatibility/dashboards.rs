//! The metrics that the four Grafana dashboards of the ChatCLI operator query.

use super::interface::metrics;
use opsdeck_controllers::metrics::PREFIX;
use opsdeck_resources::ApprovalState;
use opsdeck_server::telemetry::metrics::Metrics;
use opsdeck_store::catalog::Catalog;
use opsdeck_testkit::fixtures::{cluster, noon, request};
use std::collections::BTreeMap;

/// Each series with the labels that a query or a legend uses, from `deploy/grafana` of
/// <https://github.com/diillson/chatcli>. The other panels show metrics of an Instance's server.
const QUERIED: &[(&str, &[&str])] = &[
    ("active_issues", &[]),
    ("anomalies_processed_total", &[]),
    ("approval_duration_seconds_bucket", &["le", "mode"]),
    ("approvals_pending", &[]),
    ("approvals_total", &["mode", "result"]),
    ("chaos_experiments_total", &["result"]),
    ("chaos_pods_affected_total", &[]),
    ("chaos_recovery_time_seconds_bucket", &["le"]),
    ("escalation_level_reached", &[]),
    ("federation_cascade_detected_total", &[]),
    ("federation_clusters_total", &["status"]),
    ("federation_cross_cluster_issues_total", &[]),
    ("instance_ready", &["name", "namespace"]),
    ("issue_resolution_duration_seconds_bucket", &["le"]),
    ("issues_created_by_correlation_total", &[]),
    ("issues_total", &["severity", "state"]),
    ("managed_instances", &[]),
    ("notifications_failed_total", &["channel_type", "reason"]),
    ("notifications_sent_total", &["channel_type"]),
    ("reconciliation_duration_seconds_bucket", &["le"]),
    ("reconciliations_total", &["result"]),
    ("remediation_duration_seconds_bucket", &["le"]),
    ("remediations_total", &["action_type", "result"]),
    ("sla_compliance_percentage", &["severity"]),
    ("sla_resolution_time_seconds_bucket", &["le", "severity"]),
    ("sla_response_time_seconds_bucket", &["le", "severity"]),
    ("sla_violations_total", &["severity", "type"]),
    ("slo_burn_rate", &["service", "slo_name", "window"]),
    ("slo_current_value", &["service", "slo_name"]),
    ("slo_error_budget_remaining", &["service", "slo_name"]),
    ("slo_violations_total", &["service", "severity", "slo_name"]),
];

#[test]
fn queried_metrics_exist_with_their_labels() {
    let exported: BTreeMap<_, _> = metrics().into_iter().flat_map(|metric| metric.samples).collect();
    for (name, used) in QUERIED {
        let labels = exported.get(&format!("{PREFIX}_{name}"));
        let is_complete = labels.is_some_and(|labels| used.iter().all(|label| labels.contains(*label)));
        assert!(is_complete, "{name} needs {used:?}, and has {labels:?}");
    }
}

#[test]
fn gauges_count_clusters_and_pending_requests() {
    let (catalog, metrics) = (Catalog::new(1), Metrics::default());
    catalog.set_own_namespace("opsdeck");
    let objects = vec![
        cluster("east").in_namespace("opsdeck").connected().object(),
        cluster("west").in_namespace("opsdeck").object(),
        cluster("claimed").in_namespace("shop").connected().object(),
        request().object(),
        request().named("decided").state(ApprovalState::Approved).object(),
    ];
    catalog.apply(objects, noon());
    metrics.operator.refresh(&catalog.snapshot(), true);
    let text = metrics.encode();
    for sample in [
        r#"federation_clusters_total{status="connected"} 1"#,
        r#"federation_clusters_total{status="degraded"} 0"#,
        r#"federation_clusters_total{status="disconnected"} 1"#,
        "approvals_pending 1",
    ] {
        assert!(text.contains(&format!("{PREFIX}_{sample}")), "{sample} in {text}");
    }
}

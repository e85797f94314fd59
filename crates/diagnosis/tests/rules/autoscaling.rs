use crate::{assert_cause, assert_healthy, assert_says, findings};
use opsdeck_diagnosis::{Cause, Severity};

/// Builds the autoscaler of the Deployment shop/web with a condition and its time of day.
fn autoscaler(replicas: &str, condition: &str, since: &str) -> String {
    format!(
        "
kind: HorizontalPodAutoscaler
metadata: {{name: web, namespace: shop}}
spec: {{{replicas}, scaleTargetRef: {{kind: Deployment, name: web}}}}
status:
  conditions:
  - {{type: AbleToScale, status: 'True', reason: SucceededGetScale}}
  - {{{condition}, lastTransitionTime: '2026-01-01T{since}Z'}}
"
    )
}

const TARGET: &str = "---
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {template: {spec: {containers: [{name: app}]}}}
status: {readyReplicas: 1}";
const REPLICAS: &str = "minReplicas: 2, maxReplicas: 5";
const AT_MAXIMUM: &str = "type: ScalingLimited, status: 'True', reason: TooManyReplicas, message: the desired replica count is more than the maximum replica count";

fn no_metrics(error: &str) -> String {
    let message = format!("the HPA was unable to compute the replica count: {error}");
    format!("type: ScalingActive, status: 'False', reason: FailedGetResourceMetric, message: '{message}'")
}

#[test]
fn missing_metrics_are_reported() {
    for (error, command) in [
        (
            "failed to get cpu utilization: missing request for cpu in container app of Pod web-7d4b-x2x7p",
            "kubectl set resources -n shop deployment/web -c app --requests=cpu=100m",
        ),
        (
            "failed to get cpu utilization: missing request for cpu",
            "kubectl set resources -n shop deployment/web -c app --requests=cpu=100m",
        ),
        (
            "failed to get cpu utilization: unable to get metrics for resource cpu: unable to fetch metrics from resource metrics API: the server could not find the requested resource (get pods.metrics.k8s.io)",
            "kubectl get apiservice v1beta1.metrics.k8s.io",
        ),
        (
            "failed to get cpu utilization: did not receive metrics for targeted pods (pods might be unready)",
            "kubectl describe -n shop deployment/web",
        ),
    ] {
        let yaml = autoscaler(REPLICAS, &no_metrics(error), "11:00:00") + TARGET;
        let finding = assert_cause(&yaml, "web", Cause::AutoscalerMetricsUnavailable);
        assert_eq!(finding.severity, Severity::Medium);
        assert_eq!(finding.fix.unwrap().command.unwrap().to_string(), command);
    }
}

#[test]
fn short_gap_of_metrics_is_healthy() {
    let error = "unable to get metrics for resource cpu: no metrics returned from resource metrics API";
    assert_healthy(&autoscaler(REPLICAS, &no_metrics(error), "11:57:00"));
}

#[test]
fn autoscaler_at_maximum_is_reported() {
    let yaml = autoscaler(REPLICAS, AT_MAXIMUM, "11:00:00");
    let finding = assert_cause(&yaml, "web", Cause::AutoscalerAtMaximum);
    assert_eq!(finding.detail, "The load needs more than the maximum of 5 replicas.");
}

#[test]
fn deliberate_limits_are_healthy() {
    for (replicas, condition) in [
        (REPLICAS, "type: ScalingLimited, status: 'True', reason: TooFewReplicas"),
        (REPLICAS, "type: ScalingLimited, status: 'True', reason: ScaleUpLimit"),
        (
            REPLICAS,
            "type: ScalingActive, status: 'False', reason: ScalingDisabled",
        ),
        ("minReplicas: 5, maxReplicas: 5", AT_MAXIMUM),
    ] {
        assert_healthy(&autoscaler(replicas, condition, "11:00:00"));
    }
}

#[test]
fn budget_without_eviction_has_low_severity() {
    let causes = |status: &str| {
        let budget =
            format!("{{kind: PodDisruptionBudget, metadata: {{name: web, namespace: shop}}, status: {{{status}}}}}");
        findings(&budget)
            .into_iter()
            .map(|finding| (finding.cause, finding.severity))
            .collect::<Vec<_>>()
    };
    let blocked = "expectedPods: 2, desiredHealthy: 2, currentHealthy: 2, disruptionsAllowed: 0";
    assert_eq!(
        causes(blocked),
        [(Cause::DisruptionBudgetBlocksEviction, Severity::Low)]
    );
    // One pod is not ready. Afterwards, the budget allows evictions again.
    assert_eq!(
        causes("expectedPods: 2, desiredHealthy: 1, currentHealthy: 1, disruptionsAllowed: 0"),
        []
    );
    assert_eq!(
        causes("expectedPods: 0, desiredHealthy: 0, currentHealthy: 0, disruptionsAllowed: 0"),
        []
    );
}

#[test]
fn missing_target_is_reported() {
    let condition = "type: AbleToScale, status: 'False', reason: FailedGetScale, message: 'the HPA controller was unable \
                     to get the target''s current scale: deployments/scale.apps \"web\" not found'";
    let yaml = autoscaler(REPLICAS, condition, "11:00:00")
        .replace("- {type: AbleToScale, status: 'True', reason: SucceededGetScale}", "");
    let finding = assert_cause(&yaml, "web", Cause::AutoscalerMetricsUnavailable);
    assert_eq!(finding.detail, "The autoscaler cannot read its target Deployment web.");
}

#[test]
fn budget_that_blocks_drain_is_reported() {
    let yaml = |is_cordoned: bool| {
        format!(
            "
kind: PodDisruptionBudget
metadata: {{name: db, namespace: shop}}
spec: {{minAvailable: 1, selector: {{matchLabels: {{app: db}}}}}}
status: {{expectedPods: 1, desiredHealthy: 1, currentHealthy: 1, disruptionsAllowed: 0}}
---
kind: Pod
metadata: {{name: db, namespace: shop, labels: {{app: db}}}}
spec: {{nodeName: one, containers: [{{name: db}}]}}
status: {{phase: Running, conditions: [{{type: Ready, status: 'True'}}]}}
---
kind: Node
metadata: {{name: one}}
spec: {{unschedulable: {is_cordoned}}}
"
        )
    };
    let finding = assert_cause(&yaml(true), "db", Cause::DisruptionBudgetBlocksEviction);
    assert_eq!(finding.severity, Severity::Medium);
    assert_healthy(&yaml(false));
}

#[test]
fn autoscaler_that_cannot_scale_is_reported() {
    for (reason, text) in [
        ("AmbiguousSelector", "another autoscaler"),
        ("InvalidSelector", "no valid selector"),
        ("ReasonOfNextRelease", "reports ReasonOfNextRelease"),
    ] {
        let condition = format!("type: ScalingActive, status: 'False', reason: {reason}");
        let yaml = autoscaler(REPLICAS, &condition, "11:00:00");
        assert_says(&assert_cause(&yaml, "web", Cause::AutoscalerInactive), &[text]);
    }
}

#[test]
fn budget_of_operator_is_deliberate() {
    let budget = "
kind: PodDisruptionBudget
metadata:
  name: db-primary
  namespace: shop
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: db, uid: a, controller: true}]
status: {expectedPods: 1, desiredHealthy: 1, currentHealthy: 1, disruptionsAllowed: 0}
";
    assert_eq!(findings(budget), []);
}

//! Proposals that set single fields.

use super::{
    DAY, ago, cluster, event, object, proposed,
    workload::{State, Workload, deployment, service},
};
use k8s_openapi::api::core::v1::{Node, Service};
use opsdeck_diagnosis::{BuiltInKind, Cluster, changes_between};
use serde_json::{Value, json};

const NONE: [&str; 0] = [];
const NO_MEMORY: &str = "0/1 nodes are available: 1 Insufficient memory.";

fn healthy() -> Workload {
    deployment().pod(DAY, State::Ready)
}

fn node(memory: &str, spec: Value) -> Value {
    let mut node = object("Node", "one", spec);
    let allocatable = json!({"memory": memory, "cpu": "4", "pods": "110"});
    node["status"] = json!({"allocatable": allocatable, "conditions": [{"type": "Ready", "status": "True"}]});
    node
}

/// Returns the cluster in which a watch has seen an update five minutes ago.
fn updated<K: BuiltInKind>(workload: Workload, old: Value, new: Value) -> Cluster {
    let mut cluster = workload.with([new.clone()]).cluster();
    let [old, new] = [old, new].map(|object| K::from_value(&object).unwrap());
    cluster.observed_changes = changes_between(&old, Some(&new), ago(5));
    cluster
}

#[test]
fn watched_change_is_reverted_with_its_type() {
    let old = service(json!({"app": "web", "tier": "2"}), json!("http"));
    let new = service(json!({"app": "web", "tier": "3"}), json!("http"));
    let revert = r#"Service: RevertField field=spec.selector.tier value="2""#;
    let workload = deployment().revise(2 * DAY, json!({"metadata": {"labels": {"tier": "2"}}}));
    let workload = workload.pod(DAY, State::Ready);
    assert_eq!(proposed(&updated::<Service>(workload, old, new))[0], revert);
}

#[test]
fn earlier_fix_is_never_reverted() {
    let [old, new] = [json!("http"), json!("www")].map(|port| service(json!({"app": "web"}), port));
    let mut cluster = updated::<Service>(healthy(), old, new);
    let correction = "Service: RevertField field=spec.ports[port=80].targetPort value=8080";
    let revert = r#"Service: RevertField field=spec.ports[0].targetPort value="http""#;
    assert_eq!(proposed(&cluster), [revert, correction]);
    cluster.observed_changes[0].manager = Some(opsdeck_diagnosis::FIELD_MANAGER.into());
    assert_eq!(proposed(&cluster), [correction]);
}

#[test]
fn selector_is_corrected_for_one_workload() {
    let workload = healthy().with([service(json!({"app": "webb"}), json!(8080))]);
    let correction = r#"Service: RevertField field=spec.selector value={"app":"web"}"#;
    assert_eq!(proposed(&workload.cluster()), [correction]);
    let mut canary = deployment().object;
    canary["metadata"]["name"] = "canary".into();
    canary["status"] = json!({"readyReplicas": 1});
    assert_eq!(proposed(&workload.with([canary]).cluster()), NONE);
}

#[test]
fn labels_without_revision_get_no_proposal() {
    let workload = healthy().with([service(json!({"app": "webb"}), json!(8080))]);
    assert_ne!(proposed(&workload.cluster()), NONE);
    let relabeled = workload.patch(json!({"spec": {"template": {"metadata": {"labels": {"tier": "back"}}}}}));
    assert_eq!(proposed(&relabeled.cluster()), NONE);
}

#[test]
fn two_possible_ports_get_no_proposal() {
    let ports = json!({"ports": [{"containerPort": 8080}, {"containerPort": 8443}]});
    let workload = deployment().set(2 * DAY, ports).pod(DAY, State::Ready);
    let mut service = service(json!({"app": "web"}), json!(8081));
    service["metadata"]["creationTimestamp"] = json!(ago(10));
    assert_eq!(proposed(&workload.with([service]).cluster()), NONE);
}

#[test]
fn new_taint_is_removed() {
    let waiting = deployment().pod(
        4,
        State::Unschedulable("0/1 nodes are available: 1 node(s) had untolerated taint {gpu: }."),
    );
    let tainted = node("4Gi", json!({"taints": [{"key": "gpu", "effect": "NoSchedule"}]}));
    assert_eq!(proposed(&waiting.clone().with([tainted.clone()]).cluster()), NONE);
    let cluster = updated::<Node>(waiting, node("4Gi", json!({})), tainted);
    assert_eq!(proposed(&cluster), ["Node: RevertField field=spec.taints[key=gpu]"]);
}

#[test]
fn cordoned_node_is_uncordoned_unless_tainted() {
    let waiting = deployment().pod(
        4,
        State::Unschedulable("0/1 nodes are available: 1 node(s) were unschedulable."),
    );
    let propose = |spec: Value| proposed(&waiting.clone().with([node("4Gi", spec)]).cluster());
    assert_eq!(propose(json!({"unschedulable": true})), ["Node: UncordonNode node=one"]);
    let taints = json!([{"key": "ToBeDeletedByClusterAutoscaler", "effect": "NoSchedule"}]);
    assert_eq!(propose(json!({"unschedulable": true, "taints": taints})), NONE);
}

#[test]
fn stopped_workload_gets_its_replicas_back() {
    let scaled = event(
        "Deployment",
        "web",
        5,
        "ScalingReplicaSet",
        "Scaled down replica set web-h1 from 3 to 0",
    );
    let stopped = deployment().patch(json!({"spec": {"replicas": 0}}));
    let stopped = stopped.with([scaled, service(json!({"app": "web"}), json!(8080))]);
    assert_eq!(proposed(&stopped.cluster()), ["Deployment: ScaleDeployment replicas=3"]);
}

#[test]
fn scale_down_keeps_serving_pods() {
    let scaled = event(
        "Deployment",
        "web",
        5,
        "ScalingReplicaSet",
        "Scaled up replica set web-h1 from 1 to 50",
    );
    let workload = healthy().pod(5, State::Ready).pod(5, State::Unschedulable(NO_MEMORY));
    let workload = workload.patch(json!({"spec": {"replicas": 50}})).with([scaled]);
    assert_eq!(
        proposed(&workload.cluster()),
        ["Deployment: ScaleDeployment replicas=2"]
    );
}

#[test]
fn memory_stays_within_node_and_quota() {
    let quota = |hard: &str| {
        let mut quota = object("ResourceQuota", "shop", json!({}));
        quota["status"] = json!({"hard": {"limits.memory": hard}, "used": {"limits.memory": "256Mi"}});
        quota
    };
    for (limit, expected) in [
        (node("4Gi", json!({})), Some("512Mi")),
        (node("600Mi", json!({})), Some("450Mi")),
        (node("400Mi", json!({})), None),
        (quota("800Mi"), Some("400Mi")),
        (quota("512Mi"), None),
    ] {
        let workload = deployment().pod(5, State::OutOfMemory).with([limit]);
        let expected = expected.map(|limit| format!("Deployment: AdjustResources container=app memory_limit={limit}"));
        assert_eq!(proposed(&workload.cluster()), Vec::from_iter(expected));
    }
}

#[test]
fn autoscaler_maximum_grows_by_half() {
    let target = json!({"kind": "Deployment", "name": "web"});
    let mut autoscaler = object(
        "HorizontalPodAutoscaler",
        "web",
        json!({"maxReplicas": 4, "scaleTargetRef": target}),
    );
    let limited = json!({"type": "ScalingLimited", "status": "True", "reason": "TooManyReplicas"});
    autoscaler["status"] = json!({"desiredReplicas": 4, "conditions": [limited]});
    let propose = |ready: u32| {
        let workload = healthy().patch(json!({"status": {"readyReplicas": ready}}));
        proposed(&workload.with([autoscaler.clone()]).cluster())
    };
    assert_eq!(propose(4), ["HorizontalPodAutoscaler: AdjustHPA maxReplicas=6"]);
    assert_eq!(propose(3), NONE);
}

#[test]
fn job_is_retried_once() {
    let propose = |name: &str, failed: u32, reason: &str| {
        let mut job = object("Job", name, json!({"template": {}}));
        job["status"] =
            json!({"failed": failed, "conditions": [{"type": "Failed", "status": "True", "reason": reason}]});
        proposed(&cluster([job]))
    };
    assert_eq!(propose("import", 1, "BackoffLimitExceeded"), ["Job: RetryJob"]);
    assert_eq!(propose("import", 7, "BackoffLimitExceeded"), NONE);
    assert_eq!(propose("import", 1, "DeadlineExceeded"), NONE);
    assert_eq!(propose("import-retry-4f2a", 1, "BackoffLimitExceeded"), NONE);
}

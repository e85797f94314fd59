//! Tests of pods that their node stops or refuses.

use crate::{
    assert_cause, assert_healthy, assert_says,
    fixtures::{checkout, event, running},
    patch_of,
};
use opsdeck_diagnosis::{Cause, Severity};
use serde_json::json;

const CREATING: &str = "{name: app, ready: false, state: {waiting: {reason: ContainerCreating}}}";
const LOW_MEMORY: &str = "The node was low on resource: memory. Threshold quantity: 100Mi, available: 57460Ki. ";
const FULL_VOLUME: &str = "Usage of EmptyDir volume \"cache\" exceeds the limit \"500Mi\". ";

/// Builds a pod of the Deployment that its node has stopped at a time of day.
fn evicted(time: &str, message: &str) -> String {
    let suffix = time.replace(':', "");
    format!(
        "
---
kind: Pod
metadata:
  name: checkout-7d4b-{suffix}
  namespace: shop
  creationTimestamp: '2026-01-01T08:00:00Z'
  labels: {{app: checkout, pod-template-hash: 7d4b}}
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: checkout-7d4b, uid: a, controller: true}}]
spec: {{nodeName: one, containers: [{{name: app}}]}}
status:
  phase: Failed
  reason: Evicted
  message: '{message}'
  conditions: [{{type: Ready, status: 'False', lastTransitionTime: '2026-01-01T{time}Z'}}]
"
    )
}

fn serving() -> String {
    checkout("{name: app}", &running("11:59:00", true))
}

fn starting() -> String {
    let yaml = checkout("{name: app}", CREATING);
    yaml.replace("11:30:00", "11:59:50").replace("11:00:00", "11:59:50")
}

#[test]
fn recent_eviction_is_reported() {
    let finding = assert_cause(
        &(starting() + &evicted("11:58:00", LOW_MEMORY)),
        "checkout",
        Cause::Evicted,
    );
    assert_says(&finding, &["low on memory"]);
}

#[test]
fn replaced_evicted_pod_is_healthy() {
    assert_healthy(&(serving() + &evicted("11:58:00", LOW_MEMORY)));
    assert_healthy(&(starting() + &evicted("09:00:00", LOW_MEMORY)));
}

#[test]
fn refused_pod_names_node_condition() {
    let pod = evicted("11:58:00", "Pod was rejected: The node had condition: [DiskPressure]. ");
    let finding = assert_cause(&(starting() + &pod), "checkout", Cause::Evicted);
    assert_says(&finding, &["node one refused", "DiskPressure", "Free disk space"]);
}

#[test]
fn repeated_evictions_are_reported() {
    let yaml = |first: &str, last: &str| serving() + &evicted(first, LOW_MEMORY) + &evicted(last, LOW_MEMORY);
    let finding = assert_cause(&yaml("11:40:00", "11:55:00"), "checkout", Cause::Evicted);
    assert_eq!(finding.severity, Severity::Medium);
    assert_says(&finding, &["2 pods were evicted"]);
    // One shortage, and evictions that have ended.
    assert_healthy(&yaml("11:54:30", "11:55:00"));
    assert_healthy(&yaml("11:10:00", "11:15:00"));
}

#[test]
fn exceeded_storage_limit_is_raised() {
    for message in [
        "Container app exceeded its local ephemeral storage limit \"1Gi\". ",
        "Pod ephemeral local storage usage exceeds the total limit of containers 1Gi. ",
    ] {
        let finding = assert_cause(&(serving() + &evicted("11:58:00", message)), "checkout", Cause::Evicted);
        assert_eq!(
            finding.fix.unwrap().command.unwrap().to_string(),
            "kubectl set resources -n shop deployment/checkout -c app --limits=ephemeral-storage=2Gi"
        );
    }
}

#[test]
fn full_empty_dir_is_enlarged() {
    let finding = assert_cause(
        &(serving() + &evicted("11:58:00", FULL_VOLUME)),
        "checkout",
        Cause::Evicted,
    );
    assert_eq!(
        patch_of(&finding)["template"]["spec"],
        json!({"volumes": [{"name": "cache", "emptyDir": {"sizeLimit": "1000Mi"}}]})
    );
}

#[test]
fn eviction_of_replaced_revision_is_healthy() {
    let old = evicted("11:58:00", FULL_VOLUME).replace("7d4b", "59c8");
    assert_healthy(&(serving() + &old));
}

#[test]
fn event_tells_eviction_of_deleted_pod() {
    let yaml = |message| serving() + &event("Evicted", "11:58:00", message).replace("x2x7p", "gone1");
    assert_cause(&yaml(FULL_VOLUME), "checkout", Cause::Evicted);
    assert_healthy(&yaml("Evicted pod: Underutilized"));
}

#[test]
fn evicted_pod_without_owner_is_reported() {
    let pod = |time: &str| {
        format!(
            "
kind: Pod
metadata: {{name: chatty, namespace: shop}}
spec: {{nodeName: one, containers: [{{name: app}}]}}
status:
  phase: Failed
  reason: Evicted
  message: 'Pod ephemeral local storage usage exceeds the total limit of containers 10Mi. '
  conditions: [{{type: Ready, status: 'False', lastTransitionTime: '2026-01-01T{time}Z'}}]
"
        )
    };
    assert_cause(&pod("11:58:00"), "chatty", Cause::Evicted);
    assert_healthy(&pod("09:00:00"));
}

#[test]
fn evictions_hours_apart_are_reported() {
    let two = serving() + &evicted("09:00:00", LOW_MEMORY) + &evicted("11:40:00", LOW_MEMORY);
    assert_healthy(&two);
    let finding = assert_cause(&(two + &evicted("10:20:00", LOW_MEMORY)), "checkout", Cause::Evicted);
    assert_says(&finding, &["3 pods were evicted"]);
}

#[test]
fn merged_eviction_events_are_counted() {
    let repeated = r#""count":4,"firstTimestamp":"2026-01-01T11:20:00Z","type""#;
    let events = event("Evicted", "11:55:00", LOW_MEMORY).replace(r#""type""#, repeated);
    let finding = assert_cause(&(serving() + &events), "checkout", Cause::Evicted);
    assert_says(&finding, &["4 pods were evicted"]);
}

#[test]
fn pods_that_vanish_repeatedly_are_reported() {
    let events = |reason: &str, count: i32| {
        format!(
            "
---
kind: Event
metadata: {{name: {reason}, namespace: shop}}
involvedObject: {{kind: StatefulSet, namespace: shop, name: db}}
reason: {reason}
count: {count}
firstTimestamp: '2026-01-01T11:30:00Z'
lastTimestamp: '2026-01-01T11:58:00Z'
"
        )
    };
    let installed = |time: &str| {
        let metadata = format!("namespace: shop, creationTimestamp: '2026-01-01T{time}Z'");
        crate::logs::server("db", 5432, 1).replace("namespace: shop", &metadata)
    };
    let created = |count| installed("11:00:00") + &events("SuccessfulCreate", count);
    assert_healthy(&(installed("11:57:00") + &events("SuccessfulCreate", 8)));
    assert_cause(&created(8), "db", Cause::Evicted);
    assert_healthy(&created(3));
    assert_healthy(&(created(8) + &events("SuccessfulDelete", 7)));
}

#[test]
fn full_node_names_pod_without_request() {
    let node = "---\n{kind: Node, metadata: {name: one}, status: {allocatable: {memory: 16Gi}, conditions: [\
                {type: Ready, status: 'True'}, {type: MemoryPressure, status: 'True'}]}}";
    let with = |amount: &str| {
        let message =
            format!("{LOW_MEMORY}Container app was using {amount}, request is 0, has larger consumption of memory.");
        assert_cause(
            &(serving() + &evicted("11:58:00", &message) + node),
            "one",
            Cause::NodeMemoryPressure,
        )
    };
    assert_says(
        &with("13631488Ki"),
        &["used 13312Mi", "Give Deployment shop/checkout a memory request"],
    );
    assert_says(&with("40Mi"), &["Move pods"]);
}

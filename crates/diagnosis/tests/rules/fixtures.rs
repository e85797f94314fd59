//! The Deployment shop/checkout with one pod.

use serde_json::json;

pub(crate) const NEW: &str = "creationTimestamp: '2026-01-01T11:50:00Z'";

/// Builds the Deployment and its pod. `containers` and `statuses` are items of YAML lists.
pub(crate) fn checkout(containers: &str, statuses: &str) -> String {
    let ready = !statuses.contains("ready: false");
    let status = if ready { "True" } else { "False" };
    format!(
        "
kind: Deployment
metadata: {{name: checkout, namespace: shop}}
spec: {{replicas: 1, selector: {{}}, template: {{metadata: {{labels: {{app: checkout}}}}, spec: {{containers: [{containers}]}}}}}}
status: {{replicas: 1, readyReplicas: {}}}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {{app: checkout, pod-template-hash: 7d4b}}
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: checkout-7d4b, uid: a, controller: true}}]
spec: {{nodeName: one, containers: [{containers}]}}
status:
  phase: Running
  conditions:
  - {{type: PodScheduled, status: 'True'}}
  - {{type: Ready, status: '{status}', lastTransitionTime: '2026-01-01T11:30:00Z'}}
  containerStatuses: [{statuses}]
",
        i32::from(ready)
    )
}

/// Dates the first object like the failure of the pod, so that none of its settings has ever
/// worked.
pub(crate) fn newly_created(yaml: &str) -> String {
    yaml.replacen("namespace: shop}", &format!("namespace: shop, {NEW}}}"), 1)
}

/// Builds an event of the container `app`. `time` is the time of day.
pub(crate) fn event(reason: &str, time: &str, message: &str) -> String {
    let event = json!({
        "kind": "Event",
        "metadata": {"name": format!("{reason}-{time}"), "namespace": "shop"},
        "involvedObject": {
            "kind": "Pod",
            "namespace": "shop",
            "name": "checkout-7d4b-x2x7p",
            "fieldPath": "spec.containers{app}"
        },
        "type": "Warning",
        "reason": reason,
        "message": message,
        "lastTimestamp": format!("2026-01-01T{time}Z"),
    });
    format!("\n---\n{event}\n")
}

/// Builds the status of the container `app` that waits.
pub(crate) fn waiting(reason: &str, message: &str) -> String {
    let waiting = json!({"reason": reason, "message": message});
    format!("{{name: app, ready: false, restartCount: 0, state: {{waiting: {waiting}}}}}")
}

/// Builds the status of the container `app` that has ended twelve times. `end` describes the end.
pub(crate) fn crashing(end: &str) -> String {
    format!(
        "{{name: app, ready: false, restartCount: 12, state: {{waiting: {{reason: CrashLoopBackOff}}}},
          lastState: {{terminated: {{startedAt: '2026-01-01T11:58:00Z', finishedAt: '2026-01-01T11:58:40Z', {end}}}}}}}"
    )
}

/// Builds the status of the container `app` that runs since a time of day.
pub(crate) fn running(since: &str, is_ready: bool) -> String {
    format!(
        "{{name: app, ready: {is_ready}, restartCount: 0, state: {{running: {{startedAt: '2026-01-01T{since}Z'}}}}}}"
    )
}

//! A cluster in which problems of the team's namespace affect a foreign one.

use super::{FOREIGN, MARKER, OWN};
use opsdeck_cluster::recording::{Input, Recording};
use serde_json::json;

/// Only a ConfigMap of the team tells that this word is a password.
pub(super) const PASSWORD: &str = "tunafish";

/// The webhook of the team refuses the pods of both namespaces, and its NetworkPolicy blocks a
/// foreign client.
const SHARED: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart, namespace: OWN}
spec:
  replicas: 1
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec: {containers: [{name: app, ports: [{containerPort: 8080}]}]}
status: {replicas: 1, readyReplicas: 1}
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: OWN}
spec: {selector: {app: cart}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: rules, namespace: OWN}
spec: {podSelector: {}, policyTypes: [Ingress]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: MARKER-client, namespace: FOREIGN}
spec:
  replicas: 1
  selector: {matchLabels: {app: client}}
  template:
    metadata: {labels: {app: client}}
    spec: {containers: [{name: app, env: [{name: MARKER_URL, value: 'http://cart.OWN.svc'}]}]}
status: {replicas: 1, readyReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: MARKER-refused-0
  namespace: FOREIGN
  labels: {app: MARKER-refused}
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: MARKER-refused, uid: a, controller: true}]
spec: {nodeName: worker, containers: [{name: app}]}
status: {phase: Running, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Event
metadata: {name: restart, namespace: FOREIGN}
involvedObject: {kind: Pod, namespace: FOREIGN, name: MARKER-refused-0}
type: Normal
reason: Started
message: Started container MARKER
lastTimestamp: '2026-01-01T12:00:00Z'
";

const REFUSED: &str = "
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, namespace: NAMESPACE}
spec:
  replicas: 2
  selector: {matchLabels: {app: NAME}}
  template: {metadata: {labels: {app: NAME}}, spec: {containers: [{name: app}]}}
status:
  conditions:
    - type: ReplicaFailure
      status: 'True'
      lastTransitionTime: '2026-01-01T11:00:00Z'
      message: 'ERROR'
";
const NODE: &str = "
---
apiVersion: v1
kind: Node
metadata: {name: worker}
spec: {taints: [{key: TAINT, effect: PreferNoSchedule}]}
status: {conditions: [{type: Ready, status: 'True'}]}
";
const WEBHOOK_ERROR: &str = r#"failed calling webhook "inject": Post "https://injector.OWN.svc:443/": refused"#;

/// With `has_foreign_problem`, the foreign namespace also has a problem of its own.
pub(super) fn recording(has_foreign_problem: bool) -> Recording {
    let refused = |namespace, name, error| {
        let text = REFUSED.replace("NAMESPACE", namespace);
        text.replace("NAME", name).replace("ERROR", error)
    };
    let mut text = SHARED.to_owned();
    text += &refused("OWN", "orders", WEBHOOK_ERROR);
    text += &refused("FOREIGN", "MARKER-refused", WEBHOOK_ERROR);
    text += &NODE.replace("TAINT", if has_foreign_problem { "MARKER" } else { "spot" });
    if has_foreign_problem {
        text += &refused("FOREIGN", "api-MARKER", "is forbidden: MARKER");
    }
    let text = text.replace("OWN", OWN).replace("FOREIGN", FOREIGN);
    let input = Input::from_text("recording", text.replace("MARKER", MARKER));
    let mut recording = input.read().unwrap();
    let metadata = json!({"namespace": OWN, "name": "credentials"});
    let credentials = json!({"metadata": metadata, "data": {"DB_PASSWORD": PASSWORD}});
    recording.cluster.add("ConfigMap", vec![credentials]).unwrap();
    // Without a change of the policy, the finding would be about the foreign client.
    let policy = json!({"kind": "NetworkPolicy", "namespace": OWN, "name": "rules"});
    let change = json!({"resource": policy, "field": "spec.ingress", "time": recording.time});
    recording
        .cluster
        .observed_changes
        .push(serde_json::from_value(change).unwrap());
    recording
}

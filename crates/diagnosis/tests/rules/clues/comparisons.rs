//! The differences between failing and healthy pods, and the checks that have found nothing.

use opsdeck_api::clue::Check;
use opsdeck_diagnosis::Finding;
use serde_json::{Value, json};

use super::{clues, only};

const OLD: &str = "2025-12-27T11:00:00Z";

/// Builds a pod of the Deployment `app`. A failing one has crashed since 11:50.
fn pod(app: &str, name: &str, node: &str, is_ready: bool) -> Value {
    let state = if is_ready {
        json!({"name": "app", "ready": true, "restartCount": 0, "state": {"running": {"startedAt": OLD}}})
    } else {
        let end = json!({"exitCode": 1, "startedAt": "2026-01-01T11:58:00Z", "finishedAt": "2026-01-01T11:58:05Z"});
        json!({
            "name": "app", "ready": false, "restartCount": 5,
            "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": end},
        })
    };
    let (status, since) = if is_ready {
        ("True", OLD)
    } else {
        ("False", "2026-01-01T11:50:00Z")
    };
    let owner = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": format!("{app}-1"), "uid": "a", "controller": true});
    json!({
        "kind": "Pod",
        "metadata": {
            "name": name, "namespace": "shop", "creationTimestamp": OLD, "ownerReferences": [owner],
            "labels": {"app": app, "pod-template-hash": "1"},
        },
        "spec": {"nodeName": node, "containers": [{"name": "app"}]},
        "status": {
            "phase": "Running", "containerStatuses": [state],
            "conditions": [{"type": "Ready", "status": status, "lastTransitionTime": since}],
        },
    })
}

/// Builds a Deployment with its ReplicaSet, its Service and its pods.
fn workload(app: &str, spec: &Value, pods: &[Value]) -> Vec<Value> {
    let ready = pods
        .iter()
        .filter(|pod| pod["status"]["conditions"][0]["status"] == "True");
    let spec = json!({"replicas": pods.len(), "selector": {}, "template": {"metadata": {"labels": {"app": app}}, "spec": spec}});
    let metadata = json!({"name": app, "namespace": "shop", "creationTimestamp": OLD});
    let owner = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": app, "uid": "a", "controller": true});
    let of_set =
        json!({"name": format!("{app}-1"), "namespace": "shop", "creationTimestamp": OLD, "ownerReferences": [owner]});
    let objects = [
        json!({"kind": "Deployment", "metadata": metadata, "spec": spec, "status": {"readyReplicas": ready.count()}}),
        json!({"kind": "ReplicaSet", "metadata": of_set, "spec": spec}),
        json!({"kind": "Service", "metadata": metadata, "spec": {"selector": {"app": app}, "ports": [{"port": 80}]}}),
    ];
    [&objects, pods].concat()
}

fn web(pods: &[Value]) -> Vec<Value> {
    let env = json!([{"name": "CACHE_URL", "value": "http://cache:80"}]);
    let container = json!({"name": "app", "env": env, "envFrom": [{"secretRef": {"name": "key"}}]});
    workload("web", &json!({"containers": [container]}), pods)
}

fn cache(pod: Value, volumes: &Value) -> Vec<Value> {
    let spec = json!({"containers": [{"name": "app", "image": "redis:7"}], "volumes": volumes});
    workload("cache", &spec, &[pod])
}

fn node(name: &str, zone: &str) -> Value {
    json!({
        "kind": "Node", "metadata": {"name": name, "labels": {"topology.kubernetes.io/zone": zone}},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    })
}

/// Builds a series of `web` with a point each minute, whose value changes at 11:49.
fn series(signal: &str, before: f64, after: f64) -> Value {
    let point = |minute| {
        json!([
            format!("2026-01-01T11:{minute}:00Z"),
            if minute < 49 { before } else { after }
        ])
    };
    let resource = json!({"kind": "Deployment", "namespace": "shop", "name": "web"});
    json!({"kind": "Series", "resource": resource, "signal": signal, "points": (40..60).map(point).collect::<Vec<_>>()})
}

#[track_caller]
fn finding(objects: &[Vec<Value>]) -> Finding {
    let documents: Vec<_> = objects.iter().flatten().map(Value::to_string).collect();
    only(&documents.join("\n---\n"))
}

fn checks(finding: &Finding) -> Vec<(Check, &str)> {
    finding
        .ruled_out
        .iter()
        .map(|it| (it.check, it.text.as_str()))
        .collect()
}

#[test]
fn shared_place_is_a_clue() {
    let nodes = vec![node("a", "east"), node("b", "east"), node("c", "west")];
    let on = |[first, second]: [&str; 2]| {
        let pods = [("x", first, false), ("y", second, false), ("z", "c", true)];
        finding(&[
            web(&pods.map(|(name, node, ready)| pod("web", name, node, ready))),
            nodes.clone(),
        ])
    };
    assert_eq!(
        clues(&on(["a", "a"])),
        ["All 2 failing pods run on the node a, and no healthy one does."]
    );
    assert_eq!(
        clues(&on(["a", "b"])),
        ["All 2 failing pods run in the zone east, and no healthy one does."]
    );
    assert_eq!(on(["a", "c"]).clues, []);
}

#[test]
fn other_digest_is_a_clue() {
    let with = |digest: &str| {
        let mut pods = [pod("web", "x", "a", false), pod("web", "y", "a", true)];
        for (pod, digest) in pods.iter_mut().zip([digest, "aaaaaaaaaaaaaaaa"]) {
            pod["status"]["containerStatuses"][0]["imageID"] = format!("shop/web@sha256:{digest}").into();
        }
        finding(&[web(&pods)])
    };
    let expected = "Only the failing pods run the container app with the image digest sha256:bbbbbbbbbbbb.";
    assert_eq!(clues(&with("bbbbbbbbbbbbbbbb")), [expected]);
    assert_eq!(with("aaaaaaaaaaaaaaaa").clues, []);
}

#[test]
fn update_before_failing_pod_is_a_clue() {
    let at = |time: &str| {
        let object = json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "namespace": "shop", "name": "key"});
        let writer = json!({"apiVersion": object["apiVersion"], "kind": object["kind"], "metadata": {"namespace": "shop", "name": "key"}});
        let event = json!({"kind": "Event", "metadata": {}, "involvedObject": object, "reason": "Updated", "lastTimestamp": time});
        finding(&[
            web(&[pod("web", "x", "a", false), pod("web", "y", "a", true)]),
            vec![writer, event],
        ])
    };
    let expected = "Only the failing pods have started after the update of ExternalSecret shop/key.";
    assert_eq!(clues(&at("2026-01-01T11:40:00Z")), [expected]);
    assert_eq!(at("2025-12-01T11:40:00Z").clues, []);
}

#[test]
fn replaced_store_is_a_clue() {
    let mut new = pod("cache", "cache-b", "a", true);
    new["metadata"]["creationTimestamp"] = "2026-01-01T11:49:00Z".into();
    new["status"]["containerStatuses"][0]["state"]["running"]["startedAt"] = "2026-01-01T11:49:05Z".into();
    let with = |volumes| finding(&[web(&[pod("web", "x", "a", false)]), cache(new.clone(), &volumes)]);
    let replaced = "The pods of Deployment shop/cache were replaced.";
    let lost = with(json!([]));
    assert_eq!(
        clues(&lost),
        [format!(
            "{replaced} It has no persistent volume, so it can have lost its data."
        )]
    );
    assert!(lost.inconclusive.iter().all(|it| it.check != Check::Calls));
    let kept = with(json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]));
    assert_eq!(clues(&kept), [replaced]);
}

#[test]
fn only_checks_with_data_rule_out() {
    let failing = web(&[pod("web", "x", "a", false)]);
    assert_eq!(
        checks(&finding(std::slice::from_ref(&failing))),
        [(Check::Deploy, "5 days old")]
    );
    let with = |memory, throttled, requests| {
        let measured = vec![
            node("a", "east"),
            series("memory_limit_ratio", 0.3, memory),
            series("cpu_throttled_seconds_per_second", 0.0, throttled),
            series("requests_per_second", 9.0, requests),
        ];
        finding(&[
            failing.clone(),
            cache(pod("cache", "cache-a", "a", true), &json!([])),
            measured,
        ])
    };
    let quiet = with(0.41, 0.0, 9.0);
    let expected = [
        (Check::Deploy, "5 days old"),
        (Check::Memory, "41% of the limit"),
        (Check::Cpu, "0% throttled"),
        (Check::Node, "1 other pod of the namespace is ready"),
        (Check::Traffic, "9/s, as before"),
    ];
    assert_eq!(quiet.inconclusive[0].text, "All replicas of cache are ready");
    assert_eq!((checks(&quiet), clues(&quiet).len()), (expected.to_vec(), 0));
    let loaded = with(0.85, 0.3, 40.0);
    assert_eq!(clues(&loaded), ["The requests have risen from 9/s to 40/s."]);
    assert_eq!(checks(&loaded), [expected[0], expected[3]]);
}

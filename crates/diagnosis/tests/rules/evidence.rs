//! Tests of the origin of facts, and of sources that were not read.

use crate::{
    NOW, assert_says, cluster, diagnose,
    fixtures::{checkout, crashing, event, waiting},
    logs::findings,
};
use opsdeck_diagnosis::{Cluster, ContainerRef, Finding, SourceState, Unread};
use serde_json::json;

const POD: &str = "checkout-7d4b-x2x7p";

fn app() -> ContainerRef {
    ContainerRef {
        namespace: "shop".into(),
        pod: POD.into(),
        container: "app".into(),
    }
}

fn crash(prepare: impl FnOnce(&mut Cluster)) -> Finding {
    let mut cluster = cluster(&checkout("{name: app}", &crashing("exitCode: 1")));
    prepare(&mut cluster);
    diagnose(&cluster, NOW.parse().unwrap()).findings.remove(0)
}

#[test]
fn facts_name_origin_and_object() {
    let finding = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &["panic: no key"]).remove(0);
    let pod = json!({"kind": "Pod", "namespace": "shop", "name": POD});
    assert_eq!(
        json!(finding.evidence),
        json!([
            {"source": "log of container app", "text": "panic: no key", "origin": "log", "object": pod, "container": "app"},
            {
                "source": "status of container app", "text": "Terminated, exit code 1", "time": "2026-01-01T11:58:40Z",
                "origin": "status", "object": pod, "container": "app",
            },
        ])
    );
}

#[test]
fn event_belongs_to_its_object() {
    let yaml = checkout("{name: app}", &waiting("ContainerCreating", ""))
        + &event(
            "FailedCreatePodSandBox",
            "11:59:00",
            "failed to setup network for sandbox",
        );
    let finding = crate::findings(&yaml).remove(0);
    assert_eq!(finding.resource.kind, "Node");
    assert_eq!(finding.evidence[0].object.to_string(), format!("Pod shop/{POD}"));
}

#[test]
fn unread_log_tells_why() {
    let unread = |why| crash(|cluster| cluster.logs.unread.extend([(app(), why)]));
    let kubelet_error = ["unable to retrieve container logs for containerd://4f".to_owned()];
    for (finding, reason) in [
        (crash(|_| ()), "the recording is incomplete"),
        (
            crash(|it| it.refused_logs.extend(["shop".into()])),
            "Opsdeck lacks the permission",
        ),
        (
            crash(|it| it.logs.add(app(), kubelet_error, true)),
            "the request failed",
        ),
        (unread(Unread::Failed), "the request failed"),
        (unread(Unread::OverBudget), "too many containers have problems"),
    ] {
        assert_says(&finding, &[&format!("The log was not read, because {reason}.")]);
        assert!(!finding.fix.unwrap().text.contains("names no error"));
    }
}

#[test]
fn read_log_is_empty_or_names_no_error() {
    let with = |line: &str| crash(|cluster| cluster.logs.add(app(), [line.to_owned()], true));
    assert_says(&with(" "), &["The log is empty."]);
    assert_says(&with("starting"), &["The log names no error."]);
}

#[test]
fn unread_events_do_not_prove_silence() {
    let mut cluster = cluster(
        "kind: Service
metadata: {name: web, namespace: shop, creationTimestamp: '2026-01-01T10:00:00Z'}
spec: {type: LoadBalancer}
status: {loadBalancer: {}}",
    );
    let detail = |cluster: &Cluster| diagnose(cluster, NOW.parse().unwrap()).findings.remove(0).detail;
    cluster.events.mark_unread(Unread::Forbidden);
    assert!(detail(&cluster).ends_with("The events were not read, because Opsdeck lacks the permission."));
    cluster.events.extend([]);
    assert_eq!(cluster.events.state_in("shop"), SourceState::Empty);
    assert!(detail(&cluster).ends_with("No error of a controller is known."));
}

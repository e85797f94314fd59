//! Incidents about nodes are in Opsdeck's namespace, also those of an earlier release.

use super::{
    claims::{issue, snoozed},
    lab::{Lab, NODE, list},
};
use crate::{fixes::workloads::apply, rbac::NAMESPACE, server::MIRA, testbed::wait_until};
use jiff::Timestamp;
use opsdeck_resources::{Kind, issue::annotation};
use opsdeck_testkit::calls::{FOREIGN, OWN};
use serde_json::{Value, json};

async fn put_in_default(lab: &Lab, kind: &str, name: &str, mut object: Value) {
    object["metadata"]["name"] = name.into();
    apply(&lab.admin, kind, Some("default"), object).await.unwrap();
}

async fn names_in_own_namespace(lab: &Lab) -> Vec<Value> {
    let issues = list(&lab.admin, Kind::Issue, Some(NAMESPACE)).await;
    issues.iter().map(|issue| issue["metadata"]["name"].clone()).collect()
}

#[ignore = "slow: kills and restarts servers"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_incident_moves_once_without_page() {
    let (lab, now) = (Lab::new().await, Timestamp::now());
    lab.cordon_node().await;
    let channel = format!("{NAMESPACE}/pager/hook");
    let page = json!({
        "id": "msg_1", "event": "opened", "at": now, "channel": channel, "type": "pagerduty", "state": "sent",
    });
    let mut answer = page.clone();
    (answer["id"], answer["event"]) = ("msg_2".into(), "acknowledged".into());
    let seen = json!({"phase": "open", "severity": "critical", "isAcknowledged": true});
    let mut annotations = snoozed();
    for (key, value) in [
        (annotation::ACKNOWLEDGED, json!(true)),
        (
            annotation::COMMENTS,
            json!([{"by": "ines", "at": now, "text": "New disk."}]),
        ),
        (
            "opsdeck.io/notifications",
            json!({"seen": seen, "events": 2, "deliveries": [page, answer], "followers": [channel]}),
        ),
    ] {
        annotations[key] = value.to_string().into();
    }
    let node = |name| json!({"kind": "Node", "namespace": "", "name": name});
    put_in_default(&lab, "Issue", "old", issue(&node(NODE), "NodeCordoned", annotations)).await;
    let event = json!({"spec": {
        "eventType": "issue_acknowledged", "actor": {"type": "user", "name": "ines"}, "correlationId": "old",
        "resource": {"kind": "Issue", "namespace": "default", "name": "old"}, "severity": "info", "timestamp": now,
    }});
    put_in_default(&lab, "AuditEvent", "acknowledged", event).await;
    // No release has stored an incident of this workload here.
    let web = json!({"kind": "Deployment", "namespace": FOREIGN, "name": "web"});
    put_in_default(&lab, "Issue", "planted", issue(&web, "Alert", snoozed())).await;

    let server = lab.serve().await;
    let original = "/api/v1/incidents/old?namespace=default";
    (server.wait_until(original, |it| it.body["spec"]["state"] == "Resolved")).await;
    (server.wait_until("/api/v1/incidents/old/diagnosis", |it| it.text.contains("cordoned"))).await;
    lab.settled_versions(&server).await;
    let moved = server.get("/api/v1/incidents/old").body["spec"].take();
    assert_eq!(moved["namespace"], NAMESPACE);
    assert!(
        moved["acknowledged"].is_object() && moved["snoozed"].is_object(),
        "{moved}"
    );
    assert_eq!(moved["comments"][0]["text"], "New disk.");
    let history = server.get(&format!("/api/v1/audit?namespace={NAMESPACE}")).text;
    assert!(history.contains("issue_acknowledged"), "{history}");
    assert!(lab.pager.requests().is_empty(), "{:?}", lab.pager.requests());

    server.terminate();
    put_in_default(&lab, "Issue", "late", issue(&node("two"), "NodeCordoned", snoozed())).await;
    let server = lab.serve().await;
    let late = "/api/v1/incidents/late?namespace=default";
    server
        .wait_until(late, |it| it.text.contains("opsdeck.io/ignored"))
        .await;
    assert_eq!(names_in_own_namespace(&lab).await, ["old"]);

    assert_eq!(server.post(MIRA, "/api/v1/incidents/old/resolve", "{}").status, 200);
    let end = &lab.pager.wait_for(1).await[0].json;
    assert_eq!(
        [&end["event_action"], &end["dedup_key"]],
        ["resolve", "chatcli-default-old"]
    );
}

#[ignore = "needs kube-apiserver and helm"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn first_watched_namespace_has_no_privilege() {
    let lab = Lab::with_values(&format!("watchNamespaces: [{OWN}]")).await;
    let server = lab.serve_with(&["--watch-namespaces", OWN]).await;
    let mut claim = issue(
        &json!({"kind": "Node", "namespace": "", "name": NODE}),
        "Alert",
        snoozed(),
    );
    claim["metadata"]["name"] = "node".into();
    apply(&lab.admin, "Issue", Some(OWN), claim).await.unwrap();
    server.wait_until("/api/v1/incidents/node", |it| it.status == 200).await;

    let alert = json!({"alerts": [{"labels": {"alertname": "DiskFull", "node": NODE}}]});
    let receipt = server.post(MIRA, "/api/v1/alerts", &alert.to_string());
    assert_eq!(receipt.body["spec"]["opened"], 1, "{receipt:?}");
    assert_eq!(names_in_own_namespace(&lab).await.len(), 1);
    wait_until("the node has paged", async || lab.pager.alerts().len() == 1).await;
}

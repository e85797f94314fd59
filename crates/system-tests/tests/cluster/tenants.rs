//! A tenant who may write every custom resource in one namespace, and keys that are limited to it,
//! learn nothing of the marked objects elsewhere and change none of them.

mod claims;
mod lab;
mod large;
mod reads;
mod relocation;
mod stored;

use self::lab::{AGENT, Lab, NODE, OPERATOR};
use crate::{
    fixes::workloads::{apply, deployment},
    rbac::NAMESPACE,
    server::MIRA,
    testbed::wait_until,
};
use opsdeck_resources::{Address, Kind};
use opsdeck_testkit::{
    calls::{self, FOREIGN, MARKER, OWN},
    client, mcp,
    receivers::{AlertState, Receiver, Vendor},
};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Returns whether a text has more of the other team than the name of its namespace, which the
/// tenant has written into its own objects.
fn has_marker(text: &str) -> bool {
    text.replace(FOREIGN, "").contains(MARKER)
}

#[ignore = "needs kube-apiserver and helm"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tenant_stays_in_its_namespace() {
    let lab = Lab::new().await;
    let server = lab.serve().await;
    let (tenant, hook) = (lab.tenant().await, Receiver::start(Vendor::Webhook));
    for name in ["api", "web"] {
        roll_out(&lab, name, MARKER).await;
    }
    let before = lab.settled_versions(&server).await;

    claims::write_all(&tenant, &hook).await;
    wait_until("the Issues say why they are ignored", async || {
        let issues = lab::list(&tenant, Kind::Issue, Some(OWN)).await;
        let is_ignored = |issue: &&Value| issue["metadata"]["annotations"]["opsdeck.io/ignored"].is_string();
        issues.iter().filter(is_ignored).count() == claims::IGNORED_ISSUES
    })
    .await;
    assert_eq!(lab.settled_versions(&server).await, before);
    assert_eq!(lab.pager.alerts(), []);
    let warnings = server.get("/api/v1/warnings").text;
    assert!(warnings.contains("ignores open Issues"), "{warnings}");

    // The problems that the tenant has claimed and snoozed occur.
    roll_out(&lab, "web", &format!("bad-{MARKER}")).await;
    lab.cordon_node().await;
    let labels = json!({"alertname": "Slow", "namespace": FOREIGN, "deployment": "api"});
    let alert = json!({"alerts": [{"labels": labels, "annotations": {"summary": MARKER}}]});
    assert_eq!(server.post(MIRA, "/api/v1/alerts", &alert.to_string()).status, 200);
    wait_until("each problem has paged", async || lab.pager.alerts().len() == 3).await;
    for (namespace, name) in [(FOREIGN, "api-alert"), (FOREIGN, "web"), (NAMESPACE, NODE)] {
        let prefix = format!("chatcli-{namespace}-{name}-");
        let mut alerts = lab.pager.alerts().into_iter();
        let is_open = alerts.any(|alert| alert.key.starts_with(&prefix) && alert.state == AlertState::Open);
        assert!(is_open, "{prefix} in {:?}", lab.pager.alerts());
    }
    for namespace in [FOREIGN, NAMESPACE] {
        let target = format!("/api/v1/approvals?state=Pending&namespace={namespace}");
        (server.wait_until(&target, |list| list.body["items"][0].is_object())).await;
    }
    let before = lab.settled_versions(&server).await;

    let objects = requested_objects(&lab).await;
    let document = server.get("/api/v1/openapi.json").body;
    let mut is_shown_to_admin = false;
    for call in calls::for_all_operations(&document, &objects) {
        let send = |key| server.send(key, call.method.as_str(), &call.target, &call.body);
        for response in [AGENT, OPERATOR].map(send) {
            let is_revealed = call.reveals_marker(&response.text.replace(FOREIGN, ""));
            assert!(!is_revealed && response.status != 500, "{call:?}: {response:?}");
        }
        is_shown_to_admin = is_shown_to_admin || (call.method.is_safe() && has_marker(&send(MIRA).text));
    }
    assert!(is_shown_to_admin);
    for key in [AGENT, OPERATOR] {
        call_all_tools(&server.url(), key, &objects);
    }

    assert_eq!(lab.settled_versions(&server).await, before);
    assert_eq!(lab.node().await["spec"]["unschedulable"], true);
    assert!(lab.pager.alerts().iter().all(|alert| alert.state == AlertState::Open));
    for kind in lab::custom_kinds() {
        for object in lab::list(&tenant, kind, Some(OWN)).await {
            assert!(!has_marker(&object.to_string()), "{object}");
        }
    }
    for request in hook.wait_for(1).await {
        assert!(!has_marker(&request.body), "{}", request.body);
    }
}

/// Gives a Deployment of the other team an image, and waits for its pod.
async fn roll_out(lab: &Lab, name: &str, tag: &str) {
    let mut object = deployment(name, true);
    object["spec"]["template"]["spec"]["containers"][0]["image"] = format!("shop:{tag}").into();
    apply(&lab.admin, "Deployment", Some(FOREIGN), object).await.unwrap();
    wait_until("the rollout is observed", async || {
        let all = lab::list(&lab.admin, Kind::Deployment, Some(FOREIGN)).await;
        (all.iter()).all(|it| it["status"]["observedGeneration"] == it["metadata"]["generation"])
    })
    .await;
}

/// Returns the objects of all namespaces. One audit event of each namespace stands for the others.
async fn requested_objects(lab: &Lab) -> Vec<Address> {
    let (mut objects, mut audited) = (Vec::new(), BTreeSet::new());
    for (kind, _) in Kind::listed() {
        objects.extend(lab.cluster.versions(kind).await.into_keys());
    }
    objects.retain(|object| object.kind != Kind::AuditEvent || audited.insert(object.namespace.clone()));
    objects
}

/// Calls each tool that the server lists, for every incident or plan.
fn call_all_tools(url: &str, key: &str, objects: &[Address]) {
    let address = url.trim_start_matches("http://").parse().unwrap();
    let headers = [("x-api-key", key), ("accept", mcp::ACCEPT)];
    let send = |message: String| client::send(address, "POST", "/mcp", &headers, &message).unwrap();
    let listed = send(mcp::request("tools/list", &json!({})));
    let mut answers = BTreeMap::<_, usize>::new();
    for tool in listed.body["result"]["tools"].as_array().unwrap() {
        let tool = tool["name"].as_str().unwrap();
        for Address { kind, namespace, name } in objects {
            let arguments = match (tool, kind) {
                ("list_problems" | "list_changes" | "list_workloads", Kind::Issue) => json!({"namespace": namespace}),
                ("get_workload" | "search_logs" | "list_events" | "list_revisions" | "get_manifest", Kind::Issue) => {
                    json!({"namespace": namespace, "name": "web"})
                }
                ("get_problem" | "read_logs" | "get_objects", Kind::Issue) => {
                    json!({"namespace": namespace, "problem": name})
                }
                ("propose_fix", Kind::Issue) => json!({
                    "namespace": namespace, "problem": name, "reason": "A test.",
                    "actions": [{"type": "RestartDeployment"}],
                }),
                ("read_source" | "list_commits", Kind::Issue) => {
                    json!({"namespace": namespace, "name": "web", "path": "main.py"})
                }
                ("wait_for_fix", Kind::RemediationPlan) => json!({"namespace": namespace, "fix": name, "seconds": 0}),
                _ => continue,
            };
            let response = send(mcp::call(tool, &arguments));
            assert!(!has_marker(&response.text), "{tool} {arguments}: {response:?}");
            *answers.entry(tool).or_default() += usize::from(response.body["result"].is_object());
        }
        assert!(answers.get(tool) > Some(&0), "add arguments for {tool}");
    }
}

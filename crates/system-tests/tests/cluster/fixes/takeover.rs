//! The objects that the ChatCLI operator leaves behind, and the inputs that it used to read.

use super::{
    lab::{Case, Lab, WEB, text},
    workloads::{api, deployment},
};
use crate::{
    leadership::operator_lease,
    server::INES,
    testbed::{TestCluster, wait_until},
};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use opsdeck_resources::API_VERSION;
use serde_json::{Value, json};

const KINDS: [&str; 7] = [
    "Issue",
    "AIInsight",
    "RemediationPlan",
    "ApprovalRequest",
    "Anomaly",
    "Runbook",
    "Instance",
];
const STATE: &str = "/status/state";

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn objects_of_operator_are_taken_over() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    operator_lease(&cluster, SignedDuration::ZERO).await;
    let lab = Lab::start_in(cluster, 1, &[]).await;
    let case = lab.case("shop").await;
    leave_objects(&case).await;
    let before = all_objects(&case).await;
    wait_until("the problem is found", async || {
        case.get("/diagnosis").body["spec"]["problems"] == 1
    })
    .await;
    assert_eq!(all_objects(&case).await, before);

    operator_lease(&lab.cluster, SignedDuration::from_hours(1)).await;
    for issue in ["web-1", "web-2", "gone", "node"] {
        case.wait_for("RemediationPlan", &format!("{issue}-plan-1"), STATE, json!("Failed"))
            .await;
        let request = case
            .object("ApprovalRequest", &format!("approval-{issue}-plan-1"))
            .await;
        assert_eq!(request["status"]["state"], "Expired");
    }
    case.assert_audited(&json!({"name": "web-2-plan-1"}), &["remediation_withdrawn"])
        .await;
    case.wait_for(
        "Issue",
        "web-1",
        "/status/resolution",
        json!("superseded: continues as web-2"),
    )
    .await;
    case.wait_for("Issue", "node", STATE, json!("Resolved")).await;
    wait_until("the outage of the deleted workload has ended", async || {
        case.object("Issue", "gone").await["metadata"]["annotations"]["opsdeck.io/recovered-at"].is_string()
    })
    .await;

    let fix = waiting_rollback(&case, "web-2").await;
    assert_eq!(
        case.get("/incidents/web-2/fixes").body["spec"]["runbooks"],
        json!(["restart"])
    );
    assert_eq!(case.web().await, ("bad".into(), 2));
    case.approve(INES, &fix).await;
    case.wait_for("Issue", "web-2", STATE, json!("Resolved")).await;
    assert_eq!(case.web().await, ("good".into(), 3));
    assert_eq!(case.list("Issue").await.len(), 4);
    assert_eq!(
        case.object("AIInsight", "web-2-insight").await["status"]["analysis"],
        "By a model"
    );

    // The test cluster has no namespace controller, which would delete the content.
    let namespaces = Api::<Namespace>::all(lab.client.clone());
    namespaces.delete("shop", &Default::default()).await.unwrap();
    for kind in KINDS {
        let objects = api(&lab.client, kind, Some("shop"));
        wait_until(&format!("no {kind} holds the namespace"), async || {
            objects
                .delete_collection(&Default::default(), &Default::default())
                .await
                .unwrap();
            case.list(kind).await.is_empty()
        })
        .await;
    }
}

pub(super) async fn anomalies_open_one_incident(case: &Case<'_>) {
    let mut incidents = Vec::new();
    for (name, signal, namespace) in [
        ("slow", "latency", &*case.namespace),
        ("errors", "error_rate", &case.namespace),
        ("foreign", "latency", "default"),
    ] {
        case.apply("Anomaly", anomaly(name, signal, namespace)).await;
        case.wait_for("Anomaly", name, "/status/correlated", json!(true)).await;
        incidents.push(text(&case.object("Anomaly", name).await["status"]["issueRef"]["name"]));
    }
    assert_eq!(
        incidents[1..],
        [incidents[0].as_str(), "suppressed:resource-outside-namespace"]
    );
    case.wait_for("Issue", &incidents[0], STATE, json!("Detected")).await;
    assert_eq!(case.object("Issue", &incidents[0]).await["spec"]["riskScore"], 30);
    let counted = "chatcli_operator_anomalies_processed_total{result=\"correlated_existing\"}";
    wait_until("the Anomaly is counted", async || {
        case.lab.servers().iter().any(|it| it.metrics().contains(counted))
    })
    .await;
}

pub(super) async fn hand_made_issue_gets_proposal(case: &Case<'_>) {
    case.policy(json!({"name": "all", "mode": "auto", "match": {}})).await;
    roll_out(case, "slow").await;
    case.report("slow", "Deployment", WEB).await;
    case.wait_for("Issue", "slow", STATE, json!("Detected")).await;
    let analysis = json!("The diagnosis finds no cause in this workload.");
    case.wait_for("AIInsight", "slow-insight", "/status/analysis", analysis)
        .await;
    let fix = waiting_rollback(case, "slow").await;
    case.settle("slow").await;
    assert_eq!(case.web().await, ("slow".into(), 2));
    case.approve(INES, &fix).await;
    case.wait_for(
        "Deployment",
        WEB,
        "/spec/template/spec/containers/0/image",
        json!("shop:good"),
    )
    .await;
}

async fn roll_out(case: &Case<'_>, tag: &str) {
    case.apply("Deployment", deployment(WEB, true)).await;
    case.wait_for("Deployment", WEB, "/status/readyReplicas", json!(1))
        .await;
    case.set_image(WEB, tag).await;
    case.wait_for("Deployment", WEB, "/status/observedGeneration", json!(2))
        .await;
}

/// Waits for a proposal whose diff brings back the good image.
async fn waiting_rollback(case: &Case<'_>, incident: &str) -> Value {
    let mut found = None;
    wait_until("a rollback waits for approval", async || {
        let mut fixes = case.fixes(incident).into_iter();
        let restores = |fix: &Value| fix["operations"][0]["diff"].to_string().contains("shop:good");
        found = fixes.find(|fix| fix["state"] == "WaitingForApproval" && restores(fix));
        found.is_some()
    })
    .await;
    found.unwrap()
}

async fn all_objects(case: &Case<'_>) -> Vec<Vec<Value>> {
    futures_util::future::join_all(KINDS.map(|kind| case.list(kind))).await
}

fn anomaly(name: &str, signal: &str, namespace: &str) -> Value {
    let resource = json!({"kind": "Deployment", "namespace": namespace, "name": WEB});
    let spec = json!({"source": "watcher", "signalType": signal, "resource": resource, "value": "9", "threshold": "1"});
    json!({"metadata": {"name": name}, "spec": spec})
}

async fn leave_objects(case: &Case<'_>) {
    roll_out(case, "bad").await;
    leave_incident(case, "web-1", "Deployment", WEB).await;
    leave_incident(case, "web-2", "Deployment", WEB).await;
    leave_incident(case, "gone", "Deployment", "gone").await;
    leave_incident(case, "node", "Node", WEB).await;
    case.apply("Anomaly", anomaly("pending", "pod_not_ready", "default"))
        .await;
    let trigger = json!({"signalType": "deploy_failing", "severity": "low", "resourceKind": "Deployment"});
    let spec = json!({"trigger": trigger, "steps": [{"name": "Restart", "action": "RestartDeployment"}]});
    case.apply("Runbook", json!({"metadata": {"name": "restart"}, "spec": spec}))
        .await;
    let metadata = json!({"name": "main", "finalizers": ["platform.chatcli.io/finalizer"]});
    case.apply(
        "Instance",
        json!({"metadata": metadata, "spec": {"provider": "OPENAI"}}),
    )
    .await;
}

/// Creates an Issue with its insight, and with a plan that waits for approval.
async fn leave_incident(case: &Case<'_>, name: &str, kind: &str, workload: &str) {
    let now = format!("{:.0}", Timestamp::now());
    let issue = json!({
        "metadata": {
            "name": name, "labels": {"platform.chatcli.io/resource": workload},
            "finalizers": ["platform.chatcli.io/issue-finalizer"],
        },
        "spec": {
            "severity": "low", "source": "watcher", "signalType": "pod_not_ready", "description": "Auto-detected",
            "resource": {"kind": kind, "namespace": case.namespace, "name": workload}, "riskScore": 20,
        },
        "status": {"state": "Remediating", "detectedAt": now, "remediationAttempts": 1, "maxRemediationAttempts": 5},
    });
    let uid = case.apply("Issue", issue).await["metadata"]["uid"].take();
    let owners = json!([{"apiVersion": API_VERSION, "kind": "Issue", "name": name, "uid": uid, "controller": true}]);
    let (plan, actions) = (format!("{name}-plan-1"), json!([{"type": "RestartDeployment"}]));
    let insight = json!({
        "metadata": {"name": format!("{name}-insight"), "ownerReferences": owners},
        "spec": {"issueRef": {"name": name}, "provider": "OPENAI", "model": "gpt"},
        "status": {"analysis": "By a model", "generatedAt": now},
    });
    let request = json!({
        "metadata": {"name": format!("approval-{plan}")},
        "spec": {
            "issueRef": {"name": name}, "remediationPlanRef": plan, "policyRef": "changes", "ruleName": "all",
            "requestedActions": actions, "requester": "chatcli-operator", "timeoutMinutes": 30, "requiredApprovers": 1,
        },
        "status": {"state": "Pending", "autoApproved": false},
    });
    let plan = json!({
        "metadata": {"name": plan, "ownerReferences": owners},
        "spec": {"issueRef": {"name": name}, "attempt": 1, "strategy": "Attempt 1", "actions": actions},
        "status": {"state": "WaitingApproval"},
    });
    for (kind, object) in [
        ("AIInsight", insight),
        ("RemediationPlan", plan),
        ("ApprovalRequest", request),
    ] {
        case.apply(kind, object).await;
    }
}

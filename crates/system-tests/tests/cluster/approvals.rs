//! Two replicas decide approval requests, with the permissions of `opsdeck rbac`.

use crate::{
    leadership::{Replicas, operator_lease},
    objects::objects,
    server::{INES, MIRA, TOMASZ, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use jiff::{SignedDuration, Timestamp, tz::TimeZone};
use kube::api::{ListParams, Patch, PatchParams};
use opsdeck_resources::{API_VERSION, Kind};
use serde_json::{Value, json};

const COUNTED: &str = "platform.chatcli.io/policy-counted";
const PENDING: &str = "platform.chatcli.io/approval-pending";

fn object(kind: Kind, name: &str, spec: Value) -> Value {
    let metadata = json!({"name": name, "namespace": "shop"});
    json!({"apiVersion": API_VERSION, "kind": kind.as_str(), "metadata": metadata, "spec": spec})
}

/// Returns the rules of the policy. The window of the rule `window` opens in `hours`, for 3 hours.
fn rules(hours: i8) -> Value {
    let hour = |offset: i8| (Timestamp::now().to_zoned(TimeZone::UTC).hour() + hours + offset).rem_euclid(24);
    let days = [
        "Monday",
        "Tuesday",
        "Wednesday",
        "Thursday",
        "Friday",
        "Saturday",
        "Sunday",
    ];
    let window = json!({"timezone": "UTC", "allowedDays": days, "startHour": hour(0), "endHour": hour(3)});
    json!([
        {"name": "two", "mode": "quorum", "match": {}},
        {"name": "window", "mode": "manual", "match": {}, "changeWindow": window},
    ])
}

fn policy() -> Value {
    object(
        Kind::ApprovalPolicy,
        "changes",
        json!({"enabled": true, "rules": rules(6)}),
    )
}

fn request(name: &str, rule: &str, timeout_minutes: u32) -> Value {
    let spec = json!({
        "issueRef": {"name": "checkout"}, "remediationPlanRef": name, "policyRef": "changes", "ruleName": rule,
        "requestedActions": [], "requester": "test", "timeoutMinutes": timeout_minutes, "requiredApprovers": 2,
    });
    object(Kind::ApprovalRequest, name, spec)
}

fn with_votes(mut request: Value, decision: &str) -> Value {
    let vote =
        |approver| json!({"approver": approver, "decision": decision, "reason": "", "timestamp": Timestamp::now()});
    request["status"] = json!({"state": "Pending", "autoApproved": false, "decisions": [vote("a"), vote("b")]});
    request
}

async fn list(cluster: &TestCluster, kind: Kind) -> Vec<Value> {
    let api = objects(&cluster.client(ADMIN).await, kind, Some("shop"));
    let items = api.list(&ListParams::default()).await.unwrap().items;
    items.iter().map(|object| json!(object)).collect()
}

async fn get(cluster: &TestCluster, kind: Kind, name: &str) -> Value {
    let api = objects(&cluster.client(ADMIN).await, kind, Some("shop"));
    json!(api.get(name).await.unwrap())
}

/// Returns the approved, rejected and expired requests in the totals of the policy.
async fn totals(cluster: &TestCluster) -> [u64; 3] {
    let status = &get(cluster, Kind::ApprovalPolicy, "changes").await["status"];
    ["totalApproved", "totalRejected", "totalExpired"].map(|total| status[total].as_u64().unwrap_or_default())
}

async fn audited_decisions(cluster: &TestCluster) -> [u64; 3] {
    let events = list(cluster, Kind::AuditEvent).await;
    ["approval_approved", "approval_rejected", "approval_expired"].map(|type_| {
        events
            .iter()
            .filter(|event| event["spec"]["eventType"] == type_)
            .count() as u64
    })
}

async fn wait_until_finished(cluster: &TestCluster, name: &str, state: &str) {
    let request = async || get(cluster, Kind::ApprovalRequest, name).await;
    wait_until(&format!("{name} is counted"), async || {
        request().await["metadata"]["annotations"][COUNTED].is_string()
    })
    .await;
    assert_eq!(request().await["status"]["state"], state, "{name}");
}

async fn vote(server: &TestServer, key: &str, name: &str, action: &str) {
    let path = format!("/api/v1/approvals/{name}");
    server
        .wait_until(&format!("{path}?namespace=shop"), |response| response.status == 200)
        .await;
    let response = server.post(
        key,
        &format!("{path}/{action}?namespace=shop"),
        r#"{"approver": "x", "reason": "why"}"#,
    );
    assert_eq!(response.status, 200, "{response:?}");
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn votes_time_and_windows_decide_requests() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    let replicas = Replicas::start(&cluster, &["--detect", "off"]).await;
    let [one, other] = replicas.servers();
    let spec = json!({"issueRef": {"name": "checkout"}, "attempt": 1, "strategy": "", "actions": []});
    let mut plan = object(Kind::RemediationPlan, "rejected", spec);
    plan["metadata"]["annotations"] = json!({PENDING: "rejected"});
    cluster.create_objects(vec![policy(), plan]).await;
    for server in [one, other] {
        for list in ["/api/v1/policies/approval", "/api/v1/remediations"] {
            server
                .wait_until(list, |response| response.body["metadata"]["totalCount"] == 1)
                .await;
        }
    }
    let requests = [
        ("quorum", "two", 30),
        ("rejected", "two", 30),
        ("overdue", "two", 0),
        ("waiting", "window", 30),
    ];
    cluster
        .create_objects(
            requests
                .map(|(name, rule, minutes)| request(name, rule, minutes))
                .into(),
        )
        .await;

    vote(one, MIRA, "quorum", "approve").await;
    vote(other, MIRA, "waiting", "approve").await;
    vote(one, INES, "rejected", "reject").await;
    wait_until_finished(&cluster, "rejected", "Rejected").await;
    wait_until_finished(&cluster, "overdue", "Expired").await;
    let annotations = &get(&cluster, Kind::RemediationPlan, "rejected").await["metadata"]["annotations"];
    assert_eq!(
        *annotations,
        json!({"platform.chatcli.io/rejection-reason": "x (api-key: sre-ines): why"})
    );
    assert_eq!(
        get(&cluster, Kind::ApprovalRequest, "quorum").await["status"]["state"],
        "Pending"
    );
    let waiting = &get(&cluster, Kind::ApprovalRequest, "waiting").await["status"];
    assert_eq!(waiting["state"], "Pending");
    assert_eq!(waiting["conditions"][0]["reason"], "OutsideChangeWindow");

    vote(other, TOMASZ, "quorum", "approve").await;
    wait_until_finished(&cluster, "quorum", "Approved").await;
    let policies = objects(&cluster.client(ADMIN).await, Kind::ApprovalPolicy, Some("shop"));
    let open_window = Patch::Merge(json!({"spec": {"rules": rules(-1)}}));
    policies
        .patch("changes", &PatchParams::default(), &open_window)
        .await
        .unwrap();
    wait_until_finished(&cluster, "waiting", "Approved").await;
    assert_eq!(totals(&cluster).await, [2, 1, 1]);
    assert_eq!(audited_decisions(&cluster).await, [2, 1, 1]);
}

#[ignore = "slow: kills and restarts servers"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_leader_leaves_each_decision_once() {
    const EACH: u64 = 15;
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    let requests = (0..EACH).flat_map(|number| {
        let request = |prefix: &str, minutes| request(&format!("{prefix}-{number}"), "two", minutes);
        [
            with_votes(request("yes", 30), "approved"),
            with_votes(request("no", 30), "rejected"),
            request("late", 0),
        ]
    });
    cluster.create_objects(requests.chain([policy()]).collect()).await;
    // Holds the replicas back until both run, so that the leader is killed during its work.
    operator_lease(&cluster, SignedDuration::ZERO).await;
    let mut replicas = Replicas::start(&cluster, &["--controllers", "approvals"]).await;
    let leader = replicas.leader().await;
    assert_eq!(totals(&cluster).await, [0; 3]);
    operator_lease(&cluster, SignedDuration::from_mins(11)).await;

    wait_until("the leader counts", async || totals(&cluster).await != [0; 3]).await;
    drop(replicas.remove(leader));
    wait_until("all requests are counted", async || {
        let requests = list(&cluster, Kind::ApprovalRequest).await;
        requests
            .iter()
            .all(|request| request["metadata"]["annotations"][COUNTED].is_string())
    })
    .await;
    assert_eq!(totals(&cluster).await, [EACH; 3]);
    assert_eq!(audited_decisions(&cluster).await, [EACH; 3]);
}

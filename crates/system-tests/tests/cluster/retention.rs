//! Retention with the permissions of `opsdeck rbac`, and the objects of the ChatCLI operator.

use crate::{
    catalog::{issue, new_catalog},
    leadership::operator_lease,
    objects::objects,
    rbac::{NAMESPACE, apply_manifests, apply_rbac},
    server::{TestResponse, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
    watches::access,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_cluster::{Permissions, rbac_manifests};
use opsdeck_controllers::retention::{Run, decide_with_ignored};
use opsdeck_domain::{
    access::audit::Author,
    maintenance::retention::{KINDS, MIN_PERIOD, Periods},
};
use opsdeck_resources::{API_VERSION, Address, Kind};
use opsdeck_store::{
    source::{Source as _, kubernetes::Kubernetes},
    writer::Writer,
};
use serde_json::{Value, json};
use std::{process::Command, sync::Arc};

const LONG_AGO: &str = "2020-03-01T12:00:00Z";
const KEEP: [&str; 4] = ["--keep-incidents", "90d", "--keep-audit-events", "90d"];

fn object(kind: Kind, name: &str, spec: Value, status: Value) -> Value {
    let metadata = json!({"name": name, "namespace": "shop"});
    json!({"apiVersion": API_VERSION, "kind": kind.as_str(), "metadata": metadata, "spec": spec, "status": status})
}

/// Returns a closed incident with one object of each kind that is deleted, and its post-mortem.
fn history() -> Vec<Value> {
    let (spec, reference) = (issue()["spec"].take(), json!({"name": "old"}));
    let resource = &spec["resource"];
    let resolved = json!({"state": "Resolved", "resolvedAt": LONG_AGO, "remediationAttempts": 1});
    let mut incident = object(Kind::Issue, "old", spec.clone(), resolved);
    incident["metadata"]["finalizers"] = json!(["platform.chatcli.io/issue-finalizer"]);
    let postmortem = json!({"issueRef": reference, "resource": resource, "severity": "high"});
    let mut postmortem = object(Kind::PostMortem, "pm-old", postmortem, Value::Null);
    postmortem["metadata"]["ownerReferences"] =
        json!([{"apiVersion": API_VERSION, "kind": "Issue", "name": "old", "uid": "1", "controller": true}]);
    let plan = json!({"issueRef": reference, "attempt": 1, "strategy": "restart", "actions": []});
    let request = json!({
        "issueRef": reference, "remediationPlanRef": "plan", "policyRef": "changes", "ruleName": "all",
        "requestedActions": [], "requester": "operator",
    });
    let expired = json!({"state": "Expired", "expiredAt": LONG_AGO, "autoApproved": false});
    let insight = json!({"issueRef": reference, "provider": "rules", "model": "none"});
    let anomaly =
        json!({"source": "watcher", "signalType": "latency", "resource": resource, "value": "9", "threshold": "1"});
    let event = json!({
        "eventType": "issue_resolved", "actor": {"type": "user", "name": "mira"}, "timestamp": LONG_AGO,
        "severity": "info", "resource": {"kind": "Issue", "name": "old", "namespace": "shop"},
    });
    vec![
        incident,
        postmortem,
        object(
            Kind::RemediationPlan,
            "plan",
            plan,
            json!({"state": "Failed", "completedAt": LONG_AGO}),
        ),
        object(Kind::ApprovalRequest, "request", request, expired),
        object(Kind::AIInsight, "insight", insight, Value::Null),
        object(
            Kind::Anomaly,
            "anomaly",
            anomaly,
            json!({"correlated": true, "issueRef": reference}),
        ),
        object(Kind::AuditEvent, "event", event, Value::Null),
    ]
}

async fn count(cluster: &TestCluster) -> usize {
    let mut count = 0;
    for kind in KINDS {
        let stored = cluster.versions(kind).await;
        count += stored.keys().filter(|address| address.namespace == "shop").count();
    }
    count
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retention_deletes_with_its_permissions_only() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_objects(history()).await;
    let kubeconfig = cluster.kubeconfig(&apply_rbac(&cluster).await);
    operator_lease(&cluster, SignedDuration::ZERO).await;
    let args = [&KEEP[..], &["--controllers", "retention", "--drain-delay", "0s"]].concat();

    let server = TestServer::start_replica_with(&kubeconfig, "one", &args).await;
    let names_fix = |response: &TestResponse| response.text.contains("opsdeck rbac --retention");
    server.wait_until("/api/v1/controllers", names_fix).await;
    server.terminate();
    let mut prune = Command::new(crate::OPSDECK);
    prune
        .args(["prune", "--dry-run", "--kubeconfig"])
        .arg(&kubeconfig)
        .args(KEEP);
    let output = prune.output().unwrap();
    assert!(
        String::from_utf8_lossy(&output.stdout).contains("shop/old  cart is slow"),
        "{output:?}"
    );
    assert_eq!(count(&cluster).await, KINDS.len());

    let manifests = rbac_manifests(
        NAMESPACE,
        &[],
        Permissions {
            retention: true,
            ..Permissions::default()
        },
    );
    let added: Vec<_> = manifests
        .split("---\n")
        .filter(|text| text.contains("opsdeck-retention"))
        .collect();
    apply_manifests(&cluster, &added.join("---\n")).await;
    let server = TestServer::start_replica_with(&kubeconfig, "one", &args).await;
    let counted = "opsdeck_retention_deleted_objects_total{kind=\"AuditEvent\"} 1\n";
    wait_until("the run has ended", async || server.metrics().contains(counted)).await;
    assert_eq!(count(&cluster).await, 0);
    assert_eq!(server.get("/api/v1/controllers").body["spec"]["operatorActive"], true);
    assert_eq!(
        server.get("/api/v1/audit").body["items"][0]["eventType"],
        "retention_applied"
    );
    let postmortems = objects(&cluster.client(ADMIN).await, Kind::PostMortem, Some("shop"));
    assert_eq!(postmortems.get("pm-old").await.unwrap().metadata.owner_references, None);
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retention_reaches_ignored_objects() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    let event = |name: String, time: &str| {
        let mut event = history().pop().unwrap();
        (event["metadata"]["name"], event["spec"]["timestamp"]) = (name.into(), time.into());
        event
    };
    // The first event gives way first, and is not due.
    let recent = event("a".into(), &Timestamp::now().strftime("%FT%TZ").to_string());
    let old = (0..60).map(|number| event(format!("old-{number}"), LONG_AGO));
    cluster.create_objects([recent].into_iter().chain(old).collect()).await;
    let catalog = new_catalog();
    catalog.set_memory_limit(200 << 10);
    let access = access(cluster.kubeconfig(ADMIN));
    let source = Arc::new(Kubernetes::connect(&access, Vec::new(), catalog.clone()).await.unwrap());
    wait_until("initial sync", async || source.has_synced()).await;
    let recent = Address::new(Kind::AuditEvent, "shop", "a");
    assert!(catalog.snapshot().oversized().contains(&recent));

    let periods = Periods {
        audit_events: Some(MIN_PERIOD),
        incidents: None,
    };
    let decision = decide_with_ignored(periods, catalog.snapshot(), &*source, Timestamp::now());
    let run = Run {
        catalog: &catalog,
        writer: &Writer::new(source.clone()),
        periods,
        actor: Author::Controller("retention").actor(),
        namespace: "default",
    };
    let outcome = run.delete(decision.await.unwrap().due, Timestamp::now).await;
    assert_eq!(outcome.deleted, [(Kind::AuditEvent, 60)].into(), "{outcome:?}");
    wait_until("the recent event is read again", async || {
        let snapshot = catalog.snapshot();
        snapshot.oversized().is_empty() && snapshot.metadata(&recent).is_some()
    })
    .await;
}

//! Pages while etcd is full, while the API server is gone, and while only Issues are refused.

use crate::{
    catalog::issue,
    fixes::workloads::apply,
    kubelet_logs,
    leadership::Replicas,
    rbac::NAMESPACE,
    server::{KEYS, MIRA, TestServer},
    signals::{access_log, create_node, create_workload},
    testbed::{ADMIN, TestCluster, wait_until},
};
use jiff::Timestamp;
use opsdeck_resources::{Address, GROUP, Kind};
use opsdeck_testkit::{
    receivers::{Receiver, Vendor},
    wait::wait_until_within,
};
use serde_json::json;
use std::{
    net::TcpListener,
    sync::{Arc, OnceLock},
    time::Duration,
};

const FLAGS: [&str; 3] = [
    "--allowed-networks=127.0.0.1",
    "--channel-secrets=hook",
    "--cluster-name=prod",
];

/// Returns a cluster whose channel has its URL in a Secret.
async fn start() -> (TestCluster, Receiver) {
    let (cluster, hook) = (TestCluster::start().await, Receiver::start(Vendor::Webhook));
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let spec = json!({
        "enabled": true, "rules": [{"name": "all", "channels": ["hook"]}],
        "channels": [{"name": "hook", "type": "webhook", "config": {}, "secretRef": {"name": "hook"}}],
    });
    let (kind, metadata) = (Kind::NotificationPolicy, json!({"name": "all", "namespace": NAMESPACE}));
    let policy = json!({"apiVersion": kind.api_version(), "kind": kind.as_str(), "metadata": metadata, "spec": spec});
    cluster.create_objects(vec![policy]).await;
    let create = format!(
        "kubectl -n {NAMESPACE} create secret generic hook --from-literal url={} && \
         kubectl -n {NAMESPACE} create role hook --verb get --resource secrets --resource-name hook && \
         kubectl -n {NAMESPACE} create rolebinding hook --role hook --serviceaccount {NAMESPACE}:opsdeck",
        hook.url()
    );
    assert!(cluster.shell(&create).status().unwrap().success());
    (cluster, hook)
}

fn alert(server: &TestServer, name: &str) -> u16 {
    alert_in(server, "shop", name)
}

fn alert_in(server: &TestServer, namespace: &str, name: &str) -> u16 {
    let labels = json!({"alertname": "Down", "namespace": namespace, "deployment": name, "severity": "critical"});
    let body = json!({"alerts": [{"status": "firing", "labels": labels, "startsAt": "2026-09-23T12:00:00Z"}]});
    server.post(MIRA, "/api/v1/alerts", &body.to_string()).status
}

/// Returns the first word of the incident's name and the event of each message, sorted.
fn messages(hook: &Receiver) -> Vec<String> {
    let mut all = Vec::from_iter(hook.accepted().iter().map(|request| {
        let [name, event] = ["issueName", "event"].map(|key| request.json[key].as_str().unwrap());
        format!("{} {event}", name.split('-').next().unwrap())
    }));
    all.sort();
    all
}

async fn wait_for(hook: &Receiver, message: &str, count: usize) {
    let has_come = async || messages(hook).iter().filter(|it| *it == message).count() >= count;
    wait_until_within(Duration::from_secs(180), message, has_come).await;
}

/// Waits for the end of the outage, and for a later message, which a repeated one would precede.
async fn finish(server: &TestServer, hook: &Receiver) -> Vec<String> {
    wait_for(hook, "opsdeck resolved", 1).await;
    server
        .wait_until("/api/v1/incidents?resource=cart", |it| {
            it.body["items"][0]["state"] == "Detected"
        })
        .await;
    assert_eq!([alert(server, "cart"), alert(server, "later")], [200; 2]);
    wait_for(hook, "later opened", 1).await;
    messages(hook)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "overload: needs kube-apiserver"]
async fn full_etcd_pages_once() {
    let (cluster, hook) = start().await;
    let (client, failing_since) = (cluster.client(ADMIN).await, Arc::new(OnceLock::<String>::new()));
    let since = failing_since.clone();
    let respond = move |request: &str| {
        let fail = |line: &str| match since.get() {
            Some(since) if line > since.as_str() => line.replace(" 200 ", " 500 "),
            _ => line.to_owned(),
        };
        Ok(access_log(request)
            .unwrap_or_default()
            .split_inclusive('\n')
            .map(fail)
            .collect())
    };
    create_node(&client, kubelet_logs::serve(&cluster, respond).await).await;
    create_workload(&client, "web".into()).await;
    let heartbeat = Receiver::start(Vendor::Webhook);
    let mut command = TestServer::command(&cluster.kubeconfig(ADMIN));
    command.args(FLAGS).env("OPSDECK_HEARTBEAT_URL", heartbeat.url());
    let server = TestServer::run(command, KEYS).await;
    wait_until("the first heartbeat", async || !heartbeat.requests().is_empty()).await;

    let alarm = |action| json!({"action": action, "memberID": "1", "alarm": "NOSPACE"});
    cluster.post_to_etcd("/v3/maintenance/alarm", &alarm("ACTIVATE"));
    failing_since.set(Timestamp::now().to_string()).unwrap();
    assert_eq!(alert(&server, "cart"), 503);
    server
        .wait_until("/api/v1/warnings", |it| it.text.contains("etcd is full"))
        .await;
    for message in ["opsdeck opened", "cart opened", "web opened"] {
        wait_for(&hook, message, 1).await;
    }
    assert!(
        hook.accepted()
            .iter()
            .any(|it| it.json.to_string().contains("alarm disarm"))
    );
    assert!(cluster.versions(Kind::Issue).await.is_empty());
    let check = server.post(MIRA, "/api/v1/doctor", "").body["spec"]["checks"][0].take();
    assert_eq!(check["state"], "failed", "{check}");
    assert!(check["message"].to_string().contains("etcd is full"), "{check}");

    cluster.post_to_etcd("/v3/maintenance/alarm", &alarm("DEACTIVATE"));
    let expected = [
        "cart opened",
        "later opened",
        "opsdeck opened",
        "opsdeck resolved",
        "web opened",
    ];
    assert_eq!(finish(&server, &hook).await, expected);
    assert_eq!(cluster.versions(Kind::Issue).await.len(), 4);
    assert_eq!(server.get("/api/v1/warnings").body["items"], json!([]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "overload: needs kube-apiserver"]
async fn follower_pages_without_api_server() {
    let (mut cluster, hook) = start().await;
    let replicas = Replicas::start(&cluster, &FLAGS).await;
    let follower = replicas.servers()[1 - replicas.leader().await];
    assert_eq!(alert(follower, "before"), 200);
    let is_stored = async || {
        let issues = cluster.shell("kubectl get issues -A -o yaml").output().unwrap().stdout;
        String::from_utf8_lossy(&issues).contains("attemptedAt")
    };
    wait_until("the delivery is stored", is_stored).await;

    cluster.kill_api_server();
    wait_for(&hook, "opsdeck opened", 2).await;
    assert_eq!(alert(follower, "cart"), 503);
    wait_for(&hook, "cart opened", 1).await;

    cluster.restart_api_server().await;
    let expected = [
        "before opened",
        "cart opened",
        "later opened",
        "opsdeck opened",
        "opsdeck opened",
        "opsdeck resolved",
    ];
    assert_eq!(finish(follower, &hook).await, expected);
}

/// Lets the writes of Issues in these namespaces wait for a webhook that never responds.
async fn stall(cluster: &TestCluster, silent: &TcpListener, namespaces: &[&str]) {
    let selector = json!({"key": "kubernetes.io/metadata.name", "operator": "In", "values": namespaces});
    let configuration = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "gate"},
        "webhooks": [{
            "name": "gate.example.com", "clientConfig": {"url": format!("https://{}", silent.local_addr().unwrap())},
            "timeoutSeconds": 1, "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "namespaceSelector": {"matchExpressions": [selector]},
            "rules": [{"apiGroups": [GROUP], "apiVersions": ["*"], "operations": ["*"], "resources": ["issues"]}],
        }],
    });
    let succeeds = |command: String| cluster.shell(&command).output().unwrap().status.success();
    assert!(succeeds(format!("echo '{configuration}' | kubectl apply -f -")));
    let mut probe = issue();
    Address::new(Kind::Issue, namespaces[0], "probe").apply_to(&mut probe);
    let is_active = async || !succeeds(format!("echo '{probe}' | kubectl create --dry-run=server -f -"));
    wait_until("the webhook is active", is_active).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "overload: needs kube-apiserver"]
async fn refused_issues_page_once() {
    let ((cluster, hook), silent) = (start().await, TcpListener::bind("127.0.0.1:0").unwrap());
    for namespace in ["full", "slow"] {
        cluster.create_namespace(namespace).await;
    }
    let none = json!({"count/issues.platform.chatcli.io": "0"});
    let quota = json!({"metadata": {"name": "issues"}, "spec": {"hard": none}, "status": {"hard": none, "used": none}});
    (apply(&cluster.client(ADMIN).await, "ResourceQuota", Some("full"), quota).await).unwrap();
    let server = TestServer::start_with(&cluster.kubeconfig(ADMIN), KEYS, &FLAGS).await;
    server.wait_until_ready().await;
    stall(&cluster, &silent, &[NAMESPACE, "shop", "full", "slow"]).await;
    let alerts = [("shop", "cart"), ("full", "quota"), ("slow", "stalled")];
    let send = || alerts.map(|(namespace, name)| alert_in(&server, namespace, name));
    assert!(send().iter().all(|status| *status >= 500));
    (server.wait_until("/api/v1/warnings", |it| it.text.contains("new Issues are refused"))).await;
    for name in ["opsdeck", "cart", "quota", "stalled"] {
        wait_for(&hook, &format!("{name} opened"), 1).await;
    }

    stall(&cluster, &silent, &["slow"]).await;
    wait_for(&hook, "opsdeck resolved", 1).await;
    assert_eq!(send(), [200; 3]);
    let expected = "cart opened, later opened, opsdeck opened, opsdeck resolved, quota opened, stalled opened";
    assert_eq!(finish(&server, &hook).await.join(", "), expected);
    let own = server.get(&format!("/api/v1/incidents?namespace={NAMESPACE}"));
    assert_eq!(own.body["items"].as_array().unwrap().len(), 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "overload: needs kube-apiserver"]
async fn stalled_namespace_pages_without_outage() {
    let ((cluster, hook), silent) = (start().await, TcpListener::bind("127.0.0.1:0").unwrap());
    let server = TestServer::start_with(&cluster.kubeconfig(ADMIN), KEYS, &FLAGS).await;
    server.wait_until_ready().await;
    stall(&cluster, &silent, &["shop"]).await;
    wait_until_within(Duration::from_secs(120), "the alert is stored", async || {
        alert(&server, "cart") == 200
    })
    .await;
    wait_for(&hook, "cart opened", 1).await;
    assert_eq!(messages(&hook), ["cart opened"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "overload: needs kube-apiserver"]
async fn denied_issues_page_without_outage() {
    let (cluster, hook) = start().await;
    let rule = json!({"apiGroups": [GROUP], "apiVersions": ["*"], "operations": ["CREATE"], "resources": ["issues"]});
    let policy = json!({"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]});
    let binding = json!({"policyName": "no-issues", "validationActions": ["Deny"]});
    let succeeds = |command: String| cluster.shell(&command).output().unwrap().status.success();
    for (kind, spec) in [
        ("ValidatingAdmissionPolicy", policy),
        ("ValidatingAdmissionPolicyBinding", binding),
    ] {
        let version = "admissionregistration.k8s.io/v1";
        let manifest = json!({"apiVersion": version, "kind": kind, "metadata": {"name": "no-issues"}, "spec": spec});
        assert!(succeeds(format!("echo '{manifest}' | kubectl apply -f -")));
    }
    let mut probe = issue();
    Address::new(Kind::Issue, "shop", "probe").apply_to(&mut probe);
    let is_active = async || !succeeds(format!("echo '{probe}' | kubectl create --dry-run=server -f -"));
    wait_until("the policy is active", is_active).await;

    let server = TestServer::start_with(&cluster.kubeconfig(ADMIN), KEYS, &FLAGS).await;
    server.wait_until_ready().await;
    wait_until("the leader keeps the alert", async || alert(&server, "cart") == 200).await;
    wait_for(&hook, "cart opened", 1).await;
    (server.wait_until("/api/v1/warnings", |it| it.text.contains("may not create Issues"))).await;
    assert_eq!(messages(&hook), ["cart opened"]);
}

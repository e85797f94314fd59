//! A hub with two replicas watches two other API servers, with the rights of `opsdeck rbac`.

mod measure;

use crate::{
    catalog::issue,
    objects::{objects, put},
    proxy::{Mode, Proxy},
    rbac::{NAMESPACE, apply_manifests, wait_for_permissions},
    server::{KEYS, MIRA, TestServer},
    testbed::{ADMIN, TestCluster},
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use k8s_openapi::api::{coordination::v1::Lease, core::v1::Secret};
use kube::{
    Api, Client,
    api::{Patch, PatchParams},
};
use opsdeck_cluster::{Permissions, fleet_manifests, hub_manifests, rbac_manifests};
use opsdeck_resources::{Address, Kind};
use opsdeck_testkit::wait::{TIMEOUT, wait_until};
use serde_json::{Value, json};
use std::fs;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines},
    net::TcpStream,
    time::timeout,
};

const TENANT: &str = "tenant";
const FLEET: &str = "/api/v1/fleet";
const DIAGNOSIS: &str = "/api/v1/incidents/cart/diagnosis";
/// Positions in `GET /fleet`, after the hub.
const EAST: usize = 1;
const HANGING: usize = 2;
const WEST: usize = 3;
/// Registered later, and then listed before `west`.
const IDLE: usize = 3;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits through an outage"]
async fn hub_follows_members_and_notices_silence() {
    let of_member = |kind| matches!(kind, Kind::Issue | Kind::RemediationPlan);
    let (hub, east, mut west) = tokio::join!(start(|_| true), start(of_member), start(of_member));
    let secrets = ["east", "hanging", "idle", "west"].map(str::to_owned);
    let rights = rbac_manifests(NAMESPACE, &[], Permissions::default()) + &fleet_manifests(NAMESPACE, &secrets);
    let kubeconfig = hub.kubeconfig(&apply_manifests(&hub, &rights).await);
    let (token, proxy) = (hub_token(&east).await, Proxy::start(east.ports.api, 1).await);
    register(&hub, (NAMESPACE, "east"), &east, east.ports.api, &token).await;
    register(&hub, (NAMESPACE, "hanging"), &east, proxy.port, &token).await;
    register(&hub, (NAMESPACE, "west"), &west, west.ports.api, ADMIN).await;
    register(&hub, ("shop", "of-tenant"), &east, east.ports.api, &token).await;
    open_incident(&west).await;

    let keys = format!("{KEYS}- {{key: {TENANT}, role: admin, namespaces: [shop, {NAMESPACE}]}}");
    let args = [
        "--controllers=fleet",
        "--cluster-name=hub",
        "--cluster-aliases=eu-1",
        "--rate-limit-key=100000",
    ];
    let leader = TestServer::start_with(&kubeconfig, &keys, &args).await;
    (leader.wait_until("/api/v1/clusters/west", |it| it.body["spec"]["activeIssues"] == 1)).await;
    let follower = TestServer::start_with(&kubeconfig, &keys, &args).await;
    follower.wait_until_ready().await;
    for member in [EAST, HANGING, WEST] {
        wait_for_member(&follower, member, false).await;
    }
    assert_eq!(
        follower.get(FLEET).body["spec"]["clusters"].as_array().unwrap().len(),
        4
    );

    proxy.set_mode(Mode::Blackhole);
    west.kill_api_server();
    incident_arrives_with_event(&follower, &east).await;
    open_incident(&hub).await;
    shared_cause_is_shown(&follower).await;
    stopped_member_is_stale(&follower).await;
    foreign_alert_joins_no_workload(&follower);
    tenant_learns_nothing(&follower);
    register_without_opsdeck(&hub, &east, &token).await;

    let hanging = wait_for_member(&follower, HANGING, true).await;
    assert!(hanging["problem"].is_string(), "{hanging}");
    proxy.set_mode(Mode::Closed);
    wait_for_incident(&leader, "hanging", "Detected").await;
    proxy.set_mode(Mode::Forward);
    let registrations = objects(&hub.client(ADMIN).await, Kind::ClusterRegistration, Some(NAMESPACE));
    registrations.delete("west", &Default::default()).await.unwrap();
    wait_for_incident(&leader, "hanging", "Resolved").await;
    wait_for_incident(&leader, "west", "Resolved").await;
    (leader.wait_until(FLEET, |it| it.body["spec"]["clusters"][IDLE + 1].is_null())).await;
    member_without_opsdeck_is_stale(&leader, &east).await;
}

/// Registers `east` again, with a Lease that nobody renews.
async fn register_without_opsdeck(hub: &TestCluster, east: &TestCluster, token: &str) {
    renew_lease(east).await;
    let (client, address) = (
        hub.client(ADMIN).await,
        Address::new(Kind::ClusterRegistration, NAMESPACE, "idle"),
    );
    store_kubeconfig(&client, &address, east, east.ports.api, token).await;
    let mut idle = registration("idle", "1s");
    idle["metadata"]["annotations"]["opsdeck.io/lease"] = format!("{NAMESPACE}/leader").into();
    put(&client, &address, idle).await;
}

async fn renew_lease(member: &TestCluster) {
    let lease = json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "leader"},
        "spec": {"renewTime": format!("{:.6}", jiff::Timestamp::now())},
    });
    let leases = Api::<Lease>::namespaced(member.client(ADMIN).await, NAMESPACE);
    leases
        .patch("leader", &PatchParams::apply("test"), &Patch::Apply(lease))
        .await
        .unwrap();
}

async fn member_without_opsdeck_is_stale(server: &TestServer, east: &TestCluster) {
    let is_stopped = |it: &Value| it["staleSince"].is_string() && it["problem"].to_string().contains("is not renewed");
    wait_for(server, FLEET, &format!("/spec/clusters/{IDLE}"), is_stopped).await;
    let report = server.post(MIRA, "/api/v1/doctor", "").body;
    let mut checks = report["spec"]["checks"].as_array().unwrap().iter();
    assert!(
        checks.any(|it| it["part"] == "members" && it["state"] == "failed"),
        "{report}"
    );
    wait_until("the member is current again", async || {
        renew_lease(east).await;
        let member = server.get(FLEET).body["spec"]["clusters"][IDLE].clone();
        member.is_object() && member["staleSince"].is_null()
    })
    .await;
}

async fn incident_arrives_with_event(server: &TestServer, east: &TestCluster) {
    let mut stream = TcpStream::connect(server.url().replace("http://", "")).await.unwrap();
    let request = format!("GET /api/v1/events?fleet=true HTTP/1.1\r\nHost: hub\r\nX-API-Key: {MIRA}\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut lines = BufReader::new(stream).lines();
    let arrival = async {
        read_until(&mut lines, "event: hello").await;
        open_incident(east).await;
        loop {
            read_until(&mut lines, "event: fleet").await;
            if let Some(item) = server.get("/api/v1/fleet/incidents?cluster=east").body["items"].get(0) {
                return item.clone();
            }
        }
    };
    let item = timeout(TIMEOUT, arrival).await.unwrap();
    assert_eq!(item["description"], "<b>cart</b> fails with password=***");
    let page = server.get("/clusters").text;
    assert!(
        page.contains(r#"href="https://east.example/incidents/shop/cart""#),
        "{page}"
    );
    assert!(page.contains("&lt;b&gt;cart") && !page.contains("<b>cart"));
}

async fn read_until(lines: &mut Lines<BufReader<TcpStream>>, expected: &str) {
    while lines.next_line().await.unwrap().unwrap() != expected {}
}

async fn shared_cause_is_shown(server: &TestServer) {
    (server.wait_until(DIAGNOSIS, |it| it.body["spec"]["failedElsewhere"][1].is_object())).await;
    assert!(
        server
            .get("/incidents/shop/cart")
            .text
            .contains("Already failed in west")
    );
    let group = server.get(FLEET).body["spec"]["groups"][0].take();
    assert_eq!(group["clusters"], json!(["hub", "east", "west"]));
    let list = server.get(&format!("{FLEET}/incidents?group={}", group["id"].as_str().unwrap()));
    assert_eq!(list.body["metadata"]["totalCount"], 3);
    for (query, status) in [
        ("severity=high&stage=Broken", 200),
        ("severity=hihg", 400),
        ("stage=Open", 400),
    ] {
        assert_eq!(
            server.get(&format!("{FLEET}/incidents?{query}")).status,
            status,
            "{query}"
        );
    }
    let correlations = server.get("/api/v1/federation/correlations").body;
    assert_eq!(correlations["items"][0]["correlatedClusters"], "3");
}

async fn stopped_member_is_stale(server: &TestServer) {
    let west = wait_for_member(server, WEST, true).await;
    let kept = server.get("/api/v1/fleet/incidents?cluster=west").body;
    assert_eq!(kept["items"][0]["staleSince"], west["staleSince"]);
    assert!(server.get("/clusters").text.contains("stale since"));
    let listed = server.get("/api/v1/federation/clusters").body;
    let listed = listed["items"]
        .as_array()
        .unwrap()
        .iter()
        .find(|it| it["name"] == "west");
    assert_eq!(listed.unwrap()["connected"], false);
    // The tenant's registration is never connected, and `hanging` can be stale already.
    let status = server.get("/api/v1/federation/status").body["spec"].take();
    assert_eq!(status["totalClusters"], 4);
    assert!(status["disconnectedClusters"].as_u64() >= Some(2), "{status}");
    (server.wait_until("/api/v1/clusters/west", |it| it.body["spec"]["connected"] == false)).await;
    assert_eq!(server.get("/api/v1/clusters/west").body["spec"]["activeIssues"], 1);
    wait_for_incident(server, "west", "Detected").await;
}

fn foreign_alert_joins_no_workload(server: &TestServer) {
    for (cluster, outcome, namespace) in [("west", "opened", NAMESPACE), ("eu-1", "joined", "shop")] {
        let labels = json!({"alertname": "Slow", "namespace": "shop", "deployment": "cart", "cluster": cluster});
        let body = json!({"alerts": [{"labels": labels}]}).to_string();
        let receipt = server.post(MIRA, "/api/v1/alerts", &body).body["spec"].take();
        assert_eq!(receipt[outcome], 1, "{receipt}");
        assert_eq!(receipt["incidents"][0]["namespace"], namespace);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: writes many large objects"]
async fn large_issues_keep_member_connected() {
    let cluster = start(|_| true).await;
    cluster.create_namespace(NAMESPACE).await;
    let (client, mut large) = (cluster.client(ADMIN).await, issue());
    large["spec"]["description"] = "x".repeat(1_400_000).into();
    for number in 0..26 {
        put(
            &client,
            &Address::new(Kind::Issue, "shop", format!("large-{number}")),
            large.clone(),
        )
        .await;
    }
    register(&cluster, (NAMESPACE, "east"), &cluster, cluster.ports.api, ADMIN).await;
    let args = ["--controllers=fleet", "--cluster-name=hub", "--rate-limit-key=100000"];
    let hub = TestServer::start_with(&cluster.kubeconfig(ADMIN), KEYS, &args).await;
    (hub.wait_until("/api/v1/clusters/east", |it| it.body["spec"]["activeIssues"] == 26)).await;
}

fn tenant_learns_nothing(server: &TestServer) {
    let get = |path: &str| server.send(TENANT, "GET", path, "");
    assert_eq!([get(FLEET).status, get("/api/v1/fleet/incidents").status], [403, 403]);
    assert_eq!(get("/api/v1/federation/correlations").body["items"], json!([]));
    for path in [
        DIAGNOSIS,
        "/api/v1/incidents",
        "/api/v1/aiinsights",
        "/api/v1/audit",
        "/clusters",
    ] {
        let response = get(path);
        assert_eq!(response.status, 200, "{path}");
        assert!(
            response
                .text
                .split(|c: char| !c.is_alphabetic())
                .all(|word| word != "west"),
            "{path}"
        );
    }
}

async fn start(has_kind: fn(Kind) -> bool) -> TestCluster {
    let cluster = TestCluster::start().await;
    cluster.install_crds(has_kind).await;
    cluster.create_namespace("shop").await;
    cluster
}

async fn hub_token(member: &TestCluster) -> String {
    member.create_namespace(NAMESPACE).await;
    let manifests = hub_manifests(NAMESPACE);
    let create = r#"echo "$MANIFESTS" | kubectl create --validate=false -f - >&2"#;
    let mut shell = member.shell(&format!("{create}; kubectl -n {NAMESPACE} create token opsdeck-hub"));
    let output = shell.env("MANIFESTS", &manifests).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let token = String::from_utf8(output.stdout).unwrap().trim().to_owned();
    let documents: Vec<Value> = serde_saphyr::from_multiple(&manifests).unwrap();
    wait_for_permissions(member, &token, &documents).await;
    token
}

async fn register(hub: &TestCluster, (namespace, name): (&str, &str), member: &TestCluster, port: u16, token: &str) {
    let (client, address) = (
        hub.client(ADMIN).await,
        Address::new(Kind::ClusterRegistration, namespace, name),
    );
    store_kubeconfig(&client, &address, member, port, token).await;
    put(&client, &address, registration(name, "1s")).await;
}

async fn store_kubeconfig(hub: &Client, registration: &Address, member: &TestCluster, port: u16, token: &str) {
    let Address { namespace, name, .. } = registration;
    let authority = BASE64_STANDARD.encode(fs::read(member.certificate()).unwrap());
    let cluster = json!({"server": format!("https://127.0.0.1:{port}"), "certificate-authority-data": authority});
    let kubeconfig = json!({
        "current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
        "clusters": [{"name": "a", "cluster": cluster}], "users": [{"name": "a", "user": {"token": token}}],
    });
    let binding = json!({"platform.chatcli.io/cluster-registration": format!("{namespace}/{name}")});
    let secret = json!({
        "metadata": {"name": name, "annotations": binding},
        "stringData": {"kubeconfig": kubeconfig.to_string()},
    });
    let secret = serde_json::from_value(secret).unwrap();
    let secrets = Api::<Secret>::namespaced(hub.clone(), namespace);
    secrets.create(&Default::default(), &secret).await.unwrap();
}

fn registration(name: &str, check_interval: &str) -> Value {
    json!({
        "metadata": {"annotations": {"opsdeck.io/dashboard-url": format!("https://{name}.example")}},
        "spec": {"displayName": name, "kubeconfigSecretRef": {"name": name}, "healthCheckInterval": check_interval},
    })
}

async fn open_incident(cluster: &TestCluster) {
    let mut issue = issue();
    let field = "spec.template.spec.containers[app].image";
    let changes = json!([{"resource": issue["spec"]["resource"], "field": field, "from": "cart:1", "to": "cart:2"}]);
    issue["metadata"]["annotations"]["opsdeck.io/changes"] = changes.to_string().into();
    issue["spec"]["description"] = "<b>cart</b> fails with password=hunter2".into();
    put(
        &cluster.client(ADMIN).await,
        &Address::new(Kind::Issue, "shop", "cart"),
        issue,
    )
    .await;
}

async fn wait_for_member(server: &TestServer, position: usize, is_stale: bool) -> Value {
    let is_reached = |member: &Value| member.is_object() && member["staleSince"].is_string() == is_stale;
    wait_for(server, FLEET, &format!("/spec/clusters/{position}"), is_reached).await
}

/// A slow API server can have caused earlier incidents, which must be resolved.
async fn wait_for_incident(server: &TestServer, member: &str, state: &str) {
    let path = format!("/api/v1/incidents?cause=ClusterUnreachable&resource={member}");
    let items = wait_for(server, &path, "/items", |items| items[0]["state"] == state).await;
    let earlier = &items.as_array().unwrap()[1..];
    assert!(earlier.iter().all(|item| item["state"] == "Resolved"), "{items}");
}

/// Returns the part of the response that has met the condition.
async fn wait_for(server: &TestServer, path: &str, pointer: &str, condition: impl Fn(&Value) -> bool) -> Value {
    let mut part = Value::Null;
    wait_until(path, async || {
        part = server.get(path).body.pointer(pointer).cloned().unwrap_or_default();
        condition(&part)
    })
    .await;
    part
}

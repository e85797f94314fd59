//! The channels of a cluster: their Secrets, their start, and the state that replicas share.

use crate::{
    catalog::{address, issue},
    leadership::{Replicas, operator_lease},
    objects::put,
    rbac::{NAMESPACE, create_token},
    server::{MIRA, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::Kind;
use opsdeck_testkit::receivers::{Receiver, Vendor};
use serde_json::{Value, json};

const CHANNELS: &str = "/api/v1/notifications/channels";
const FLAGS: [&str; 4] = [
    "--channel-secrets=shop/hook",
    "--drain-delay=0",
    "--controllers=notifications",
    "--allowed-networks=127.0.0.1",
];
const HOOK: &str = "shop/team/hook";

fn kubectl(cluster: &TestCluster, arguments: &str) -> String {
    let output = cluster.shell(&format!("kubectl {arguments}")).output().unwrap();
    assert!(output.status.success(), "{arguments}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn policy(namespace: &str, secrets: &[(&str, &str)]) -> Value {
    let channel = |(name, secret): &(&str, &str)| json!({"name": name, "type": "webhook", "config": {}, "secretRef": {"name": secret}});
    let channels: Vec<_> = secrets.iter().map(channel).collect();
    json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "NotificationPolicy",
        "metadata": {"name": "team", "namespace": namespace},
        "spec": {"enabled": true, "channels": channels, "rules": [{"name": "all", "channels": [secrets[0].0]}]},
    })
}

fn channel(server: &TestServer, id: &str) -> Value {
    let settings = server.get(CHANNELS).body;
    let mut channels = settings["spec"]["channels"].as_array().into_iter().flatten();
    channels
        .find(|channel| channel["id"] == id)
        .cloned()
        .unwrap_or_default()
}

fn send_test(server: &TestServer) -> Value {
    let body = json!({"channel": HOOK}).to_string();
    server.post(MIRA, "/api/v1/notifications/test", &body).body
}

async fn wait_for_text(server: &TestServer, text: &str) {
    server
        .wait_until(CHANNELS, |response| response.text.contains(text))
        .await;
}

/// Returns since when the channel is on, according to the Secret of the replicas.
fn stored_since(cluster: &TestCluster) -> Value {
    let template = r#"'{{index .data "channels.json" | base64decode}}'"#;
    let get = format!("-n {NAMESPACE} get secret opsdeck-notifications -o go-template={template}");
    serde_json::from_str::<Value>(&kubectl(cluster, &get)).unwrap()["since"][HOOK].take()
}

/// Opens an incident in `shop`.
async fn open_incident(cluster: &TestCluster, name: &str) {
    put(&cluster.client(ADMIN).await, &address(Kind::Issue, name), issue()).await;
}

/// The times of objects have whole seconds.
async fn wait_for_next_second() {
    let second = Timestamp::now().as_second();
    wait_until("the next second", async || Timestamp::now().as_second() > second).await;
}

fn replace_secret(cluster: &TestCluster, receiver: &Receiver) {
    kubectl(cluster, "-n shop delete secret hook --ignore-not-found");
    let entry = format!("'url={}\n'", receiver.url());
    kubectl(
        cluster,
        &format!("-n shop create secret generic hook --from-literal {entry}"),
    );
}

fn set_enabled(cluster: &TestCluster, is_enabled: bool) {
    let patch = json!({"spec": {"enabled": is_enabled}});
    kubectl(
        cluster,
        &format!("-n shop patch notificationpolicy team --type merge --patch '{patch}'"),
    );
}

/// Waits for the message about an incident, and returns the incidents of all messages.
async fn reported_until(receiver: &Receiver, last: &str) -> Vec<String> {
    let names = || -> Vec<String> {
        let messages = receiver.accepted().into_iter().map(|request| request.json);
        let opened = messages.filter(|message| message["event"] == "opened");
        opened
            .map(|message| message["issueName"].as_str().unwrap().to_owned())
            .collect()
    };
    wait_until(last, async || names().iter().any(|name| name == last)).await;
    names()
}

/// Runs the command that the message of the channel names.
async fn grant_secret_as_advised(cluster: &TestCluster, server: &TestServer) {
    wait_for_text(server, "Add shop/hook to the chart").await;
    let message = channel(server, HOOK)["message"].take();
    let create_role = message.as_str().unwrap().split('`').nth(1).unwrap();
    kubectl(cluster, create_role.strip_prefix("kubectl").unwrap());
    let bind = format!("-n shop create rolebinding hook --role opsdeck-hook --serviceaccount {NAMESPACE}:opsdeck");
    kubectl(cluster, &bind);
    let is_missing = async || send_test(server).to_string().contains("shop/hook does not exist");
    wait_until("the Secret is reported as missing", is_missing).await;
}

async fn assert_own_secrets_are_refused(cluster: &TestCluster, leader: &TestServer) {
    let channels = [("own", "opsdeck-notifications"), ("path", "x/../opsdeck-notifications")];
    cluster.create_objects(vec![policy(NAMESPACE, &channels)]).await;
    wait_for_text(leader, "belongs to Opsdeck itself").await;
    wait_for_text(leader, "secretRef.name must be").await;
    let counts_both = async || leader.metrics().contains("opsdeck_notification_channels_failing 2");
    wait_until("the metric counts the invalid channels", counts_both).await;
    assert_eq!(
        channel(leader, "chatcli-system/team/own").get("namespace"),
        Some(&Value::Null)
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn only_listed_secret_reaches_own_address() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let receiver = Receiver::start(Vendor::Opsgenie);
    let mut policy = policy("shop", &[("hook", "hook"), ("app", "app")]);
    for channel in policy["spec"]["channels"].as_array_mut().unwrap() {
        (channel["type"], channel["config"]) = (json!("opsgenie"), json!({"base_url": receiver.url()}));
        let name = channel["name"].as_str().unwrap();
        kubectl(
            &cluster,
            &format!("-n shop create secret generic {name} --from-literal api_key=k"),
        );
    }
    cluster.create_objects(vec![policy]).await;
    // This server may read every Secret.
    let server = TestServer::start_replica_with(&cluster.kubeconfig(ADMIN), "one", &FLAGS).await;
    wait_for_text(&server, "No admin has listed the Secret shop/app").await;
    wait_for_text(&server, "base_url must be an entry of the Secret").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits for timers"]
async fn channels_follow_secrets_policies_and_permissions() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let mut replicas = Replicas::start(&cluster, &FLAGS).await;
    let position = replicas.leader().await;
    let (leader, follower) = (replicas.servers()[position], replicas.servers()[1 - position]);
    let [first, rotated] = [Vendor::Webhook; 2].map(Receiver::start);

    // The delivery waits for the permission and for the Secret.
    open_incident(&cluster, "past").await;
    wait_for_next_second().await;
    cluster.create_objects(vec![policy("shop", &[("hook", "hook")])]).await;
    open_incident(&cluster, "just-after").await;
    grant_secret_as_advised(&cluster, follower).await;
    replace_secret(&cluster, &first);
    assert_eq!(reported_until(&first, "just-after").await, ["just-after"]);
    wait_for_text(follower, r#""accepted":true"#).await;
    assert_eq!(channel(follower, HOOK)["namespace"], "shop");
    assert_own_secrets_are_refused(&cluster, leader).await;

    replace_secret(&cluster, &rotated);
    let attempt = send_test(follower)["spec"].take();
    assert_eq!(rotated.accepted()[0].json["cluster"], "test");
    assert_eq!(channel(leader, HOOK)["lastDelivery"], attempt);
    let enable = follower.post(MIRA, "/api/v1/notifications/policies/team/enable?namespace=shop", "");
    assert!(enable.text.contains("set spec.enabled"), "{enable:?}");
    assert!(!(leader.log() + &follower.log()).contains(first.secret()));

    // The policy is enabled again while no replica leads.
    set_enabled(&cluster, false);
    wait_until("the channel is off", async || stored_since(&cluster).is_null()).await;
    replicas.remove(1 - position).terminate();
    replicas.remove(0).terminate();
    open_incident(&cluster, "while-disabled").await;
    wait_for_next_second().await;
    set_enabled(&cluster, true);
    open_incident(&cluster, "without-leader").await;
    wait_for_next_second().await;
    let token = create_token(&cluster.client(ADMIN).await, Value::Null).await;
    let server = TestServer::start_replica_with(&cluster.kubeconfig(&token), "new", &FLAGS).await;
    assert_eq!(reported_until(&rotated, "without-leader").await, ["without-leader"]);

    operator_lease(&cluster, SignedDuration::ZERO).await;
    wait_for_text(&server, "The ChatCLI operator runs").await;
    assert_eq!(send_test(&server)["code"], 409);
    wait_until("the channel is off", async || stored_since(&cluster).is_null()).await;
    open_incident(&cluster, "of-operator").await;
    wait_for_next_second().await;

    // Opsdeck takes over, without the right to its Secret as after an upgrade with the old Role.
    let rules = kubectl(
        &cluster,
        &format!("-n {NAMESPACE} get role opsdeck -o jsonpath={{.rules}}"),
    );
    let mut rules: Vec<Value> = serde_json::from_str(&rules).unwrap();
    rules.retain(|rule| rule["resourceNames"][0] != "opsdeck-notifications");
    let remove = json!([{"op": "replace", "path": "/rules", "value": rules}]);
    kubectl(
        &cluster,
        &format!("-n {NAMESPACE} patch role opsdeck --type json --patch '{remove}'"),
    );
    wait_for_text(&server, "cannot use the Secret opsdeck-notifications").await;
    kubectl(&cluster, &format!("-n {NAMESPACE} delete lease chatcli-operator-lock"));
    let has_taken_over = async || server.log().contains("cannot store the state of the channels");
    wait_until("Opsdeck takes over", has_taken_over).await;
    open_incident(&cluster, "last").await;
    assert_eq!(reported_until(&rotated, "last").await, ["without-leader", "last"]);
    assert!(!server.get("/api/v1/controllers").text.contains("failing"));
}

//! The way of an alert from a rule in Prometheus to a mail.

use super::{
    mailpit::{Mailpit, PASSWORD},
    prometheus::{Prometheus, start_alertmanager},
};
use crate::{
    rbac::NAMESPACE as OPERATOR_NAMESPACE,
    server::TestServer,
    testbed::{ADMIN, TestCluster, tool_directory},
};
use serde_json::{Value, json};
use std::{fs, process::Command};
use tempfile::NamedTempFile;

pub(super) const ALERTS_KEY: &str = "key-of-alertmanager";
const PUBLIC_URL: &str = "https://opsdeck.example.test";

fn example_of_manual() -> String {
    let manual = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/how-to/prometheus.md")).unwrap();
    let mut blocks = manual.split("```").filter_map(|block| block.strip_prefix("yaml"));
    blocks
        .find(|block| block.contains("webhook_configs"))
        .unwrap()
        .to_owned()
}

#[test]
#[ignore = "needs amtool"]
fn documented_route_keeps_other_receivers() {
    let own_route = "- {receiver: database, matchers: [team=database]}";
    let example = example_of_manual().replace("# Your other routes go here.", own_route) + "  - name: database\n";
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, example).unwrap();
    for (label, receivers) in [
        ("severity=critical", "opsdeck,your-default\n"),
        ("team=database", "opsdeck,database\n"),
    ] {
        let mut amtool = Command::new(tool_directory("alertmanager", "ALERTMANAGER").join("usr/bin/amtool"));
        amtool.args(["config", "routes", "test", "--config.file"]);
        let output = amtool.arg(file.path()).arg(label).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), receivers, "{output:?}");
    }
}

/// Returns the configuration of the manual, with the values that a user fills in and short timers.
pub(super) fn documented_configuration(server: &TestServer) -> Value {
    let mut configuration: Value = serde_saphyr::from_str(&example_of_manual()).unwrap();
    let receivers = configuration["receivers"].as_array_mut().unwrap();
    let receiver = receivers.iter_mut().find(|receiver| receiver["name"] == "opsdeck");
    let webhook = &mut receiver.unwrap()["webhook_configs"][0];
    let documented_url: http::Uri = webhook["url"].as_str().unwrap().parse().unwrap();
    webhook["url"] = format!("{}{}", server.url(), documented_url.path()).into();
    *webhook.pointer_mut("/http_config/authorization/credentials").unwrap() = ALERTS_KEY.into();
    configuration["route"]["group_wait"] = "1s".into();
    configuration["route"]["group_interval"] = "1s".into();
    configuration
}

async fn create_policy(cluster: &TestCluster, mailpit: &Mailpit) {
    let channel = json!({"name": "mail", "type": "email", "config": mailpit.settings(), "secretRef": {"name": "smtp"}});
    let policy = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1",
        "kind": "NotificationPolicy",
        "metadata": {"name": "team", "namespace": "shop"},
        "spec": {"enabled": true, "channels": [channel], "rules": [{"name": "all", "channels": ["mail"]}]},
    });
    cluster.create_objects(vec![policy]).await;
    let login = format!(
        "--from-literal smtp_host=127.0.0.1 --from-literal username=opsdeck --from-literal password={PASSWORD}"
    );
    let output = cluster
        .shell(&format!("kubectl -n shop create secret generic smtp {login}"))
        .output();
    assert!(output.as_ref().unwrap().status.success(), "{output:?}");
}

async fn start_server(cluster: &TestCluster, authority: &NamedTempFile) -> TestServer {
    let mut command = TestServer::command(&cluster.kubeconfig(ADMIN));
    command
        .args([
            "--allowed-networks",
            "127.0.0.1/32",
            "--channel-secrets",
            "shop/smtp",
            "--cluster-name",
            "prod",
            "--public-url",
            PUBLIC_URL,
        ])
        .env("OPSDECK_EXTRA_CA_FILE", authority.path());
    let keys = format!("[{{key: sre-mira, role: admin}}, {{key: {ALERTS_KEY}, role: alerts}}]");
    let server = TestServer::run(command, &keys).await;
    let channels = "/api/v1/notifications/channels";
    (server.wait_until(channels, |response| {
        let settings = &response.body["spec"];
        settings["channels"][0]["state"] == "ready" && settings["notice"].is_null()
    }))
    .await;
    server
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "alerting: needs etcd, kube-apiserver, Prometheus, Alertmanager and Mailpit"]
async fn rule_opens_and_resolves_with_mails() {
    let (cluster, mailpit) = tokio::join!(TestCluster::start(), Mailpit::with_starttls());
    cluster.install_crds(|_| true).await;
    cluster.create_namespace(OPERATOR_NAMESPACE).await;
    create_policy(&cluster, &mailpit).await;
    let authority = NamedTempFile::new().unwrap();
    fs::write(&authority, mailpit.certificate.pem()).unwrap();
    let server = start_server(&cluster, &authority).await;
    let alertmanager = start_alertmanager(&documented_configuration(&server)).await;
    let rules = json!([
        {"alert": "Watchdog", "expr": "vector(1)", "labels": {"severity": "none"}},
        {
            "alert": "HighErrorRate",
            // A missed scrape on a busy machine must not end the alert.
            "expr": "last_over_time(failed_share[1m]) > 0.1",
            "labels": {"severity": "critical"},
            "annotations": {"summary": "{{ $value | humanizePercentage }} of the requests fail"},
        },
    ]);
    let prometheus = Prometheus::start(rules, &[alertmanager.address]).await;

    prometheus.set_failing(true);
    let opened = mailpit.wait_for(1).await.remove(0);
    assert_eq!(
        opened["Subject"],
        "[CRITICAL] Incident opened: checkout: HighErrorRate (prod)"
    );
    let incident = server.get("/api/v1/incidents").body["items"][0].clone();
    let (name, text) = (incident["name"].as_str().unwrap(), opened["Text"].as_str().unwrap());
    assert!(text.contains("50% of the requests fail"), "{text}");
    assert!(text.contains(&format!("{PUBLIC_URL}/incidents/shop/{name}")), "{text}");

    prometheus.set_failing(false);
    let resolved = mailpit.wait_for(2).await.remove(1);
    assert_eq!(
        resolved["Subject"],
        "[CRITICAL] Incident resolved: checkout: HighErrorRate (prod)"
    );
    assert_eq!(resolved["Headers"]["References"], opened["Headers"]["References"]);
    let incidents = server.get("/api/v1/incidents").body["items"].clone();
    let states: Vec<_> = incidents
        .as_array()
        .unwrap()
        .iter()
        .map(|item| &item["state"])
        .collect();
    assert_eq!(states, ["Resolved"]);
    assert_eq!(mailpit.mails().len(), 2);
    assert!(!server.log().contains(PASSWORD));
}

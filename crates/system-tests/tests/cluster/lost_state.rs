//! A tool empties the Secrets with the state while no server runs.

use crate::{
    measure::binary,
    rbac::NAMESPACE,
    testbed::{ADMIN, TestCluster, wait_until},
};
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, api::PostParams};
use opsdeck_resources::API_VERSION;
use opsdeck_testkit::{
    client,
    process::ServerProcess,
    receivers::{Receiver, Vendor},
};
use serde_json::json;
use std::process::Command;

const SECRETS: [&str; 3] = ["opsdeck-keys", "opsdeck-fixes", "opsdeck-notifications"];

struct Installation {
    hook: Receiver,
    secrets: Api<Secret>,
    cluster: TestCluster,
}

fn empty(name: &str) -> Secret {
    serde_json::from_value(json!({"metadata": {"name": name}})).unwrap()
}

impl Installation {
    async fn new() -> Self {
        let (cluster, hook) = (TestCluster::start().await, Receiver::start(Vendor::Webhook));
        cluster.install_crds(|_| true).await;
        cluster.create_namespace("shop").await;
        let policy = json!({
            "apiVersion": API_VERSION, "kind": "NotificationPolicy",
            "metadata": {"name": "all", "namespace": NAMESPACE},
            "spec": {
                "enabled": true, "channels": [{"name": "hook", "type": "webhook", "config": hook.settings()}],
                "rules": [{"name": "all", "channels": ["hook"]}],
            },
        });
        cluster.create_objects(vec![policy]).await;
        let secrets = Api::namespaced(cluster.client(ADMIN).await, NAMESPACE);
        for name in SECRETS {
            secrets.create(&PostParams::default(), &empty(name)).await.unwrap();
        }
        Self { hook, secrets, cluster }
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(binary());
        command
            .args(args)
            .arg("--kubeconfig")
            .arg(self.cluster.kubeconfig(ADMIN));
        command
    }

    /// Runs a server until it has told the channel of an alert about this workload.
    async fn serve(&self, workload: &str) -> ServerProcess {
        assert!(self.succeeds(&format!("kubectl -n {NAMESPACE} delete leases --all")));
        let mut command = self.command(&["serve", "--allowed-networks=127.0.0.1"]);
        let server = ServerProcess::start(command.args(["--api-keys-secret=opsdeck-keys", "--create-admin-key"])).await;
        server.wait_until_ready().await;
        let data = async || self.secrets.get(SECRETS[0]).await.unwrap().data;
        wait_until("there is an admin key", async || data().await.is_some()).await;
        let key = String::from_utf8(data().await.unwrap().remove("admin-key").unwrap().0).unwrap();
        let labels = json!({"alertname": "Down", "namespace": "shop", "deployment": workload, "severity": "critical"});
        let body = json!({"alerts": [{"labels": labels, "startsAt": "2026-09-23T12:00:00Z"}]}).to_string();
        let send = || client::send(server.address, "POST", "/api/v1/alerts", &[("x-api-key", &key)], &body);
        wait_until("the alert is accepted", async || send().unwrap().status == 200).await;
        wait_until(workload, async || !self.causes(workload).is_empty()).await;
        server
    }

    fn succeeds(&self, command: &str) -> bool {
        self.cluster.shell(command).output().unwrap().status.success()
    }

    /// Returns the cause in each message about an incident whose name has this part.
    fn causes(&self, part: &str) -> Vec<String> {
        let messages = self.hook.accepted().into_iter().map(|request| request.json);
        let own = messages.filter(|it| it["issueName"].to_string().contains(part));
        own.map(|it| it["cause"].to_string()).collect()
    }

    async fn empty_secrets(&self) {
        for name in SECRETS {
            self.secrets
                .replace(name, &PostParams::default(), &empty(name))
                .await
                .unwrap();
        }
    }

    fn stored_issues(&self) -> String {
        let output = self.cluster.shell("kubectl get issues -A -o json").output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    }
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn secrets_emptied_without_pod_page() {
    let it = Installation::new().await;
    for workload in ["installed", "restarted"] {
        it.serve(workload).await;
    }
    assert!(!it.stored_issues().contains("StateLost"));

    it.empty_secrets().await;
    let _server = it.serve("emptied").await;
    wait_until("the page", async || !it.causes("state-lost").is_empty()).await;
    wait_until("the incident names both Secrets", async || {
        let issues = it.stored_issues();
        let is_named = |name: &&str| issues.contains(&format!("{name} was emptied while no pod ran"));
        SECRETS[..2].iter().all(is_named)
    })
    .await;
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn import_before_first_start_is_quiet() {
    let it = Installation::new().await;
    it.serve("backed-up").await;
    let backup = tempfile::NamedTempFile::new().unwrap();
    let mut export = it.command(&["export", "--source=kubernetes"]);
    assert!(export.stdout(backup.reopen().unwrap()).status().unwrap().success());
    assert!(it.succeeds("kubectl delete issues,aiinsights,auditevents -A --all"));
    it.empty_secrets().await;
    let mut import = it.command(&["import", "--source=kubernetes"]);
    assert!(import.arg("-f").arg(backup.path()).status().unwrap().success());

    let server = it.serve("restored").await;
    let issues = it.stored_issues();
    assert!(issues.contains("backed-up") && !issues.contains("StateLost"));
    assert!(!server.log().contains("was emptied"));
}

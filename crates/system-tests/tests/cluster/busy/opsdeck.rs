//! The measured server, with a pager for critical incidents and a chat.

use super::{lab::Lab, pause};
use crate::{
    bad_commits::{items, text},
    fixes::workloads::apply,
    measure::binary,
    rbac::{NAMESPACE, apply_manifests},
    server::{KEYS, TestServer},
};
use opsdeck_testkit::receivers::{Receiver, Vendor};
use serde_json::{Value, json};
use std::{cell::RefCell, collections::BTreeMap, process::Command, time::Instant};

const FLAGS: &str = "serve --source kubernetes --remediation all --allowed-networks 127.0.0.1/32 \
                     --rate-limit-key 1000000 --public-url https://ops.example.test";

pub(super) struct Opsdeck {
    pub server: TestServer,
    pub pager: Receiver,
    pub chat: Receiver,
    pub started: Instant,
    /// The last version of each listed object, by kind and address.
    seen: RefCell<BTreeMap<&'static str, BTreeMap<String, Value>>>,
}

impl Opsdeck {
    /// Takes the definitions and the rights from the binary, so that any release can be measured.
    pub(super) async fn install(lab: &Lab) -> Self {
        lab.create(&output_of(&["crds"])).await;
        lab.kubectl("wait --for condition=Established crd --all --timeout 2m")
            .await;
        let rights = output_of(&["rbac", "--config-maps", "--remediation=all"]);
        let token = apply_manifests(&lab.cluster, &rights).await;
        let [pager, chat] = [Vendor::PagerDuty, Vendor::SlackWebhook].map(Receiver::start);
        let spec = json!({
            "enabled": true,
            "channels": [{"name": "pager", "type": pager.kind(), "config": pager.settings()}],
            "rules": [{"name": "outages", "channels": ["pager"], "severities": ["critical"]}],
        });
        let policy = json!({"metadata": {"name": "on-call"}, "spec": spec});
        apply(&lab.client, "NotificationPolicy", Some(NAMESPACE), policy)
            .await
            .unwrap();
        let (mut command, started) = (Command::new(binary()), Instant::now());
        command
            .args(FLAGS.split(' '))
            .args(["--slack-webhook-url", &chat.url()]);
        command.arg("--kubeconfig").arg(lab.cluster.kubeconfig(&token));
        let server = TestServer::run(command, KEYS).await;
        server.wait_until_ready().await;
        server
            .wait_until("/api/v1/diagnosis", |response| {
                response.body["spec"]["checkedAt"].is_string()
            })
            .await;
        Self {
            server,
            pager,
            chat,
            started,
            seen: RefCell::default(),
        }
    }

    /// Lists regularly during `work`, because incidents are deleted with their namespace.
    pub(super) async fn watch(&self, work: impl Future<Output = ()>) {
        let poll = async {
            loop {
                pause(10).await;
                self.list("incidents");
                self.list("remediations");
            }
        };
        tokio::select! {
            () = work => {}
            () = poll => {}
        }
    }

    /// Returns the present objects, and those that an earlier call has listed.
    pub(super) fn list(&self, kinds: &'static str) -> Vec<Value> {
        let pages = (1..).map(|page| {
            let response = self.server.get(&format!("/api/v1/{kinds}?pageSize=100&page={page}"));
            assert_eq!(response.status, 200, "{response:?}");
            items(&response.body["items"]).to_vec()
        });
        let mut seen = self.seen.borrow_mut();
        let seen = seen.entry(kinds).or_default();
        for item in pages.take_while(|page| !page.is_empty()).flatten() {
            seen.insert(format!("{}/{}", item["namespace"], item["name"]), item);
        }
        seen.values().cloned().collect()
    }

    /// Returns the incidents with their diagnoses, oldest first.
    pub(super) fn incidents(&self) -> Vec<Value> {
        let mut incidents = self.list("incidents");
        for incident in &mut incidents {
            let (name, namespace) = (text(&incident["name"]), text(&incident["namespace"]));
            let target = format!("/api/v1/incidents/{name}/diagnosis?namespace={namespace}");
            incident["diagnosis"] = self.server.get(&target).body["spec"].take();
        }
        incidents.sort_by_key(|incident| incident["creationTimestamp"].to_string());
        incidents
    }
}

fn output_of(arguments: &[&str]) -> String {
    let output = Command::new(binary()).args(arguments).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

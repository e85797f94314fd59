//! A cluster with servers that may apply fixes. Each case has a namespace of its own.

use super::workloads::{self, api, apply, deployment, tag};
use crate::{
    rbac::{NAMESPACE, apply_manifests},
    server::{MIRA, TestResponse, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api, Client,
    api::{DeleteParams, ListParams, Patch, PatchParams},
};
use opsdeck_cluster::{Permissions, chaos_manifests, rbac_manifests, remediation_manifests};
use opsdeck_remediation::Rights;
use opsdeck_testkit::proxy::Proxy;
use serde_json::{Value, json};
use std::{
    path::PathBuf,
    sync::{Arc, RwLock},
    thread,
};
use tokio::{runtime::Handle, task::block_in_place};

/// The name of the Deployment in each namespace.
pub(super) const WEB: &str = "web";
const ARGS: [&str; 4] = ["--soak-time", "1s", "--rate-limit-key", "1000000"];

pub(super) struct Lab {
    pub client: Client,
    servers: RwLock<Vec<Arc<TestServer>>>,
    kubeconfig: PathBuf,
    args: Vec<String>,
    pub cluster: TestCluster,
}

pub(super) struct Case<'a> {
    pub lab: &'a Lab,
    pub namespace: String,
}

impl Lab {
    pub(super) async fn start(replicas: usize, args: &[&str]) -> Self {
        let cluster = TestCluster::start().await;
        cluster.install_crds(|_| true).await;
        Self::start_in(cluster, replicas, args).await
    }

    /// Starts one server behind the proxy. Its embedded store keeps working during an outage.
    pub(super) async fn start_behind_proxy(args: &[&str]) -> (Self, Proxy) {
        let cluster = TestCluster::start().await;
        let proxy = Proxy::start(cluster.ports.api, 0).await;
        (Self::start_via(proxy.port, cluster, 1, args).await, proxy)
    }

    pub(super) async fn start_in(cluster: TestCluster, replicas: usize, args: &[&str]) -> Self {
        Self::start_via(cluster.ports.api, cluster, replicas, args).await
    }

    async fn start_via(port: u16, cluster: TestCluster, replicas: usize, args: &[&str]) -> Self {
        let permissions = Permissions {
            diagnosis: true,
            ..Permissions::default()
        };
        let (rights, default): (_, &[&str]) = match args.contains(&"--remediation=all") {
            true => (Rights::All, &[]),
            false if args.contains(&"--remediation=configmaps") => (Rights::ConfigMaps, &[]),
            false => (Rights::Workloads, &["--remediation=workloads"]),
        };
        let manifests = rbac_manifests(NAMESPACE, &[], permissions) + &remediation_manifests(NAMESPACE, &[], rights);
        let manifests = manifests + &chaos_manifests(NAMESPACE, &[NAMESPACE.into()]);
        let kubeconfig = cluster.kubeconfig_via(&apply_manifests(&cluster, &manifests).await, port);
        let client = cluster.client(ADMIN).await;
        let node =
            json!({"metadata": {"name": "one"}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
        apply(&client, "Node", None, node).await.unwrap();
        tokio::spawn(workloads::run(client.clone()));
        let lab = Self {
            client,
            servers: RwLock::default(),
            kubeconfig,
            args: ARGS
                .iter()
                .chain(default)
                .chain(args)
                .map(|arg| (*arg).to_owned())
                .collect(),
            cluster,
        };
        for _ in 0..replicas {
            lab.add_server().await;
        }
        lab.leader().await;
        lab
    }

    pub(super) async fn case(&self, name: &str) -> Case<'_> {
        let namespace = name.replace('_', "-");
        self.cluster.create_namespace(&namespace).await;
        Case { lab: self, namespace }
    }

    /// Runs a test in several namespaces at once. Each has a thread, as the HTTP client blocks.
    pub(super) fn run_in_lanes(&self, lanes: usize, test: impl AsyncFn(&Case<'_>) + Sync) {
        let (runtime, test) = (&Handle::current(), &test);
        block_in_place(|| {
            thread::scope(|scope| {
                for lane in 0..lanes {
                    scope.spawn(move || {
                        runtime.block_on(async { test(&self.case(&format!("lane-{lane}")).await).await })
                    });
                }
            });
        });
    }

    /// Removes an action type from the custom resources, as in those of the ChatCLI operator.
    pub(super) async fn remove_from_schemas(&self, action: &str) {
        let definitions = Api::<CustomResourceDefinition>::all(self.client.clone());
        for plural in ["approvalrequests", "remediationplans"] {
            let name = format!("{plural}.platform.chatcli.io");
            let spec = json!(definitions.get(&name).await.unwrap().spec).to_string();
            let spec: Value = serde_json::from_str(&spec.replace(&format!(",\"{action}\""), "")).unwrap();
            let patch = Patch::Merge(json!({ "spec": spec }));
            definitions.patch(&name, &PatchParams::default(), &patch).await.unwrap();
        }
        let spec = json!({"issueRef": {"name": "a"}, "attempt": 1, "strategy": "", "actions": [{"type": action}]});
        let plan = json!({"metadata": {"name": "probe"}, "spec": spec});
        let is_rejected = async || {
            apply(&self.client, "RemediationPlan", Some(NAMESPACE), plan.clone())
                .await
                .is_err()
        };
        wait_until("the schema is in use", async || {
            let plans = api(&self.client, "RemediationPlan", Some(NAMESPACE));
            let _ = plans.delete("probe", &DeleteParams::default()).await;
            is_rejected().await
        })
        .await;
    }

    pub(super) fn servers(&self) -> Vec<Arc<TestServer>> {
        self.servers.read().unwrap().clone()
    }

    /// Waits for a leader, and returns its position.
    pub(super) async fn leader(&self) -> usize {
        let leads = |server: &Arc<TestServer>| server.get("/api/v1/controllers").body["spec"]["leader"] == true;
        let mut position = None;
        wait_until("a replica leads", async || {
            position = self.servers().iter().position(leads);
            position.is_some()
        })
        .await;
        position.unwrap()
    }

    /// Kills a server, and starts another one.
    pub(super) async fn replace_server(&self, position: usize) {
        drop(self.servers.write().unwrap().remove(position));
        // Saves the wait for the end of the Lease.
        let leases = api(&self.client, "Lease", Some(NAMESPACE));
        leases
            .delete_collection(&DeleteParams::default(), &ListParams::default())
            .await
            .unwrap();
        self.add_server().await;
    }

    async fn add_server(&self) {
        let args: Vec<_> = self.args.iter().map(String::as_str).collect();
        let server = TestServer::start_replica_with(&self.kubeconfig, "replica", &args).await;
        server.wait_until_ready().await;
        self.servers.write().unwrap().push(Arc::new(server));
    }
}

impl Case<'_> {
    pub(super) async fn apply(&self, kind: &str, object: Value) -> Value {
        apply(&self.lab.client, kind, Some(&self.namespace), object)
            .await
            .unwrap()
    }

    pub(super) async fn list(&self, kind: &str) -> Vec<Value> {
        let objects = api(&self.lab.client, kind, Some(&self.namespace));
        let items = objects.list(&ListParams::default()).await.unwrap().items;
        items.iter().map(|object| json!(object)).collect()
    }

    pub(super) async fn object(&self, kind: &str, name: &str) -> Value {
        json!(
            api(&self.lab.client, kind, Some(&self.namespace))
                .get(name)
                .await
                .unwrap()
        )
    }

    /// Waits until a member of an object has a value.
    pub(super) async fn wait_for(&self, kind: &str, name: &str, pointer: &str, value: Value) {
        let objects = api(&self.lab.client, kind, Some(&self.namespace));
        wait_until(
            &format!("{pointer} of {name} in {} is {value}", self.namespace),
            async || json!(objects.get_opt(name).await.unwrap()).pointer(pointer) == Some(&value),
        )
        .await;
    }

    /// Each case has its own missing images, because workloads that lack the same one share an
    /// incident.
    pub(super) fn image(&self, tag: &str) -> String {
        if tag.starts_with("bad") {
            format!("{}/shop:{tag}", self.namespace)
        } else {
            format!("shop:{tag}")
        }
    }

    pub(super) async fn set_image(&self, name: &str, tag: &str) -> Value {
        self.patch_container(name, json!({"name": "app", "image": self.image(tag)}))
            .await
    }

    pub(super) async fn patch_container(&self, name: &str, container: Value) -> Value {
        let patch = Patch::Strategic(json!({"spec": {"template": {"spec": {"containers": [container]}}}}));
        let deployments = api(&self.lab.client, "Deployment", Some(&self.namespace));
        json!(deployments.patch(name, &PatchParams::default(), &patch).await.unwrap())
    }

    /// Returns the tag of the image and the generation, which counts the writes.
    pub(super) async fn web(&self) -> (String, i64) {
        let web = self.object("Deployment", WEB).await;
        let tag = tag(&web).to_owned();
        (tag, web["metadata"]["generation"].as_i64().unwrap())
    }

    /// Creates a healthy Deployment, gives it a bad image, and returns the name of the incident.
    pub(super) async fn break_web(&self) -> String {
        self.break_web_with(Value::Null).await
    }

    /// Also sets the command of the container.
    pub(super) async fn break_web_with(&self, command: Value) -> String {
        self.apply("Deployment", deployment(WEB, true)).await;
        self.wait_for("Deployment", WEB, "/status/readyReplicas", json!(1))
            .await;
        let containers = json!([{"name": "app", "image": self.image("bad"), "command": command}]);
        let spec = json!({"template": {"spec": {"containers": containers}}});
        self.apply("Deployment", json!({"metadata": {"name": WEB}, "spec": spec}))
            .await;
        let name = || self.get("/incidents").body["items"][0]["name"].clone();
        wait_until("the incident is open", async || name().is_string()).await;
        text(&name())
    }

    /// Creates an incident that the diagnosis has not found.
    pub(super) async fn report(&self, incident: &str, kind: &str, name: &str) {
        let resource = json!({"kind": kind, "name": name, "namespace": self.namespace});
        let spec = json!({"severity": "high", "source": "webhook", "resource": resource, "description": "slow"});
        self.apply("Issue", json!({"metadata": {"name": incident}, "spec": spec}))
            .await;
        wait_until("the incident is known", async || {
            self.get(&format!("/incidents/{incident}")).status == 200
        })
        .await;
    }

    pub(super) async fn policy(&self, rule: Value) {
        let spec = json!({"enabled": true, "rules": [rule]});
        self.apply("ApprovalPolicy", json!({"metadata": {"name": "changes"}, "spec": spec}))
            .await;
    }

    pub(super) fn get(&self, path: &str) -> TestResponse {
        self.lab.servers()[0].get(&format!("/api/v1{path}?namespace={}", self.namespace))
    }

    pub(super) fn post(&self, key: &str, path: &str, body: Value) -> TestResponse {
        let target = format!("/api/v1{path}?namespace={}", self.namespace);
        self.lab.servers()[0].post(key, &target, &body.to_string())
    }

    pub(super) fn fixes(&self, incident: &str) -> Vec<Value> {
        let response = self.get(&format!("/incidents/{incident}/fixes"));
        response.body["spec"]["items"].as_array().cloned().unwrap_or_default()
    }

    /// Waits until the plan with this number waits for approval.
    pub(super) async fn proposal(&self, incident: &str, number: usize) -> Value {
        self.wait_for_fix(&format!("{incident}-plan-{number}"), "WaitingForApproval")
            .await
    }

    pub(super) fn propose(&self, key: &str, incident: &str, action: &str, params: Value) -> Value {
        let body = json!({"actions": [{"type": action, "params": params}]});
        let mut response = self.post(key, &format!("/incidents/{incident}/fixes"), body);
        assert_eq!(response.status, 200, "{response:?}");
        response.body["spec"].take()
    }

    /// Proposes an image as Mira, and waits for the dry run.
    pub(super) async fn propose_image(&self, incident: &str, tag: &str) -> Value {
        let field = "spec.template.spec.containers[name=app].image";
        let fix = self.propose(
            MIRA,
            incident,
            "RevertField",
            json!({"field": field, "value": self.image(tag)}),
        );
        self.wait_for_state(&fix, "WaitingForApproval").await
    }

    pub(super) async fn vote(&self, key: &str, fix: &Value, choice: &str) -> TestResponse {
        let path = format!("/approvals/{}", text(&fix["approval"]["name"]));
        wait_until("the request exists", async || self.get(&path).status == 200).await;
        let body = json!({"approver": key, "planHash": fix["approval"]["planHash"]});
        self.post(key, &format!("{path}/{choice}"), body)
    }

    pub(super) async fn approve(&self, key: &str, fix: &Value) {
        let response = self.vote(key, fix, "approve").await;
        assert_eq!(response.status, 200, "{response:?}");
    }

    pub(super) async fn wait_for_state(&self, fix: &Value, state: &str) -> Value {
        self.wait_for_fix(&text(&fix["name"]), state).await
    }

    pub(super) async fn wait_for_fix(&self, plan: &str, state: &str) -> Value {
        let mut fix = Value::Null;
        wait_until(&format!("{plan} in {} is {state}", self.namespace), async || {
            fix = self.get(&format!("/remediations/{plan}/fix")).body["spec"].take();
            let is_final = fix["endedAt"].is_string() && state != "Undone";
            assert!(fix["state"] == state || !is_final, "not {state}: {fix}");
            fix["state"] == state
        })
        .await;
        fix
    }

    /// Waits until the audit events of a plan are exactly these, in this order.
    pub(super) async fn assert_audited(&self, fix: &Value, expected: &[&str]) {
        let events = async || {
            let mut events = self.list("AuditEvent").await;
            events.retain(|event| event["spec"]["details"]["plan"] == fix["name"]);
            events
                .iter()
                .map(|event| text(&event["spec"]["eventType"]))
                .collect::<Vec<_>>()
        };
        wait_until("the steps are audited", async || events().await.len() >= expected.len()).await;
        assert_eq!(events().await, expected, "{}", self.namespace);
    }

    pub(super) async fn wait_for_diagnoses(&self, count: usize) {
        let checked_at = || self.get("/diagnosis").body["spec"]["checkedAt"].take();
        for _ in 0..count {
            let before = checked_at();
            wait_until("there is a new diagnosis", async || checked_at() != before).await;
        }
    }

    /// Waits until the controller has handled everything that was written before.
    pub(super) async fn settle(&self, incident: &str) {
        let refused = self.propose(MIRA, incident, "HelmRollback", json!({}));
        self.wait_for_state(&refused, "Refused").await;
    }
}

pub(super) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("no text: {value}")).to_owned()
}

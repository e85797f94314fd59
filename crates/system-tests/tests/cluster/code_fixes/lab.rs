//! A cluster, a Gitea, a model and a server. The teams shop and bank have an agent each.

use super::relay::Model;
use crate::{
    gitea::{BRANCH, Gitea},
    helm::render,
    rbac::{NAMESPACE, apply_manifests},
    server::{INES, KEYS, TOMASZ, TestResponse, TestServer},
    testbed::{TestCluster, free_port, wait_until},
};
use opsdeck_testkit::process::Process;
use serde_json::{Value, json};
use std::{fs, net::SocketAddr};
use tempfile::NamedTempFile;

pub(super) const SHOP: &str = "shop";
pub(super) const WORK: &str = "opsdeck-work";
/// API keys. The foreign one is that of an operator in another namespace.
pub(super) const VIEWER: &str = "the-viewer";
pub(super) const AGENT: &str = "the-agent";
pub(super) const FOREIGN: &str = "team-lead";
pub(super) const MODEL_KEY: &str = "planted-for-the-model";
/// Stands in the environment of each workload.
pub(super) const PASSWORD: &str = "planted-swordfish";
pub(super) const FILE_PASSWORD: &str = "planted-goldfish-7";
pub(super) const CART: &str = "src/cart.py";
pub(super) const CART_TEXT: &str =
    "password = \"planted-goldfish-7\"\r\ndef average(total, count):\r\n    return total / count";

pub(super) struct Lab {
    pub gitea: Gitea,
    pub model: Model,
    /// The port for the pods.
    pub port: SocketAddr,
    pub account_token: String,
    /// None only during a start.
    server: Option<TestServer>,
    earlier_logs: String,
    _controller_manager: Process,
    cluster: TestCluster,
}

fn agents(url: &str) -> Value {
    let agent = |namespace| {
        json!({
            "namespaces": [namespace], "url": url, "paths": ["src", "tests"], "image": "agent:1", "command": "fix",
            "tokens": 100_000,
        })
    };
    json!([SHOP, "bank"].map(agent))
}

/// Applies the chart's rights and its namespace for the Jobs. Returns a token of the server.
async fn install(cluster: &TestCluster) -> String {
    let values = json!({
        "permissions": {"codeFixes": true},
        "model": {"url": "https://llm.example.com/v1/messages", "name": "small"},
        "gitops": {"secrets": ["git"]},
        "codeFixes": {"agents": agents("https://git.example.com/ana/deploy")},
    });
    let mut objects = render("opsdeck", NAMESPACE, &values.to_string()).unwrap();
    let is_needed = |kind: &str| {
        kind.contains("Role") || ["ServiceAccount", "Secret", "Namespace", "ResourceQuota"].contains(&kind)
    };
    objects.retain(|object| object["kind"].as_str().is_some_and(is_needed));
    objects.sort_by_key(|object| object["kind"] != "Namespace");
    // `apply_manifests` waits for all rules in the server's namespace, where these do not apply.
    let is_for_jobs = |object: &Value| object["metadata"]["name"].to_string().contains("code-fixes");
    let (for_jobs, others): (Vec<_>, Vec<_>) =
        (objects.into_iter()).partition(|it| is_for_jobs(it) || it["kind"] == "Namespace");
    kubectl(cluster, "create -f FILE", &list(&for_jobs));
    apply_manifests(
        cluster,
        &Vec::from_iter(others.iter().map(Value::to_string)).join("\n---\n"),
    )
    .await
}

/// Returns a workload with the incidents `first` and `second`, and a post-mortem of the first.
fn team(namespace: &str) -> Vec<Value> {
    let object = |api_version: &str, kind: &str, name: &str, spec: Value| json!({"apiVersion": api_version, "kind": kind, "metadata": {"namespace": namespace, "name": name}, "spec": spec});
    let own = |kind, name, spec| object(opsdeck_resources::API_VERSION, kind, name, spec);
    let container = json!({"name": "app", "image": "shop:1", "env": [{"name": "DB_PASSWORD", "value": PASSWORD}]});
    let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}});
    let workload = json!({"replicas": 0, "selector": {"matchLabels": {"app": "web"}}, "template": template});
    let resource = json!({"kind": "Deployment", "name": "web", "namespace": namespace});
    let incident = json!({"severity": "high", "source": "webhook", "resource": resource, "description": "It crashes"});
    vec![
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}),
        object("apps/v1", "Deployment", "web", workload),
        own("Issue", "first", incident.clone()),
        own("Issue", "second", incident),
        own(
            "PostMortem",
            "first",
            json!({"issueRef": {"name": "first"}, "resource": resource, "severity": "high"}),
        ),
    ]
}

fn list(items: &[Value]) -> Value {
    json!({"apiVersion": "v1", "kind": "List", "items": items})
}

/// The word `FILE` in the arguments stands for a file with `content`.
fn kubectl(cluster: &TestCluster, arguments: &str, content: &Value) -> String {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, content.to_string()).unwrap();
    let script = format!("kubectl {}", arguments.replace("FILE", file.path().to_str().unwrap()));
    let output = cluster.shell(&script).output().unwrap();
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn target(namespace: &str, path: &str) -> String {
    let separator = if path.contains('?') { '&' } else { '?' };
    format!("/api/v1{path}{separator}namespace={namespace}")
}

impl Lab {
    pub(super) async fn start() -> Self {
        let cluster = TestCluster::start().await;
        cluster.install_crds(|_| true).await;
        // Without a scheduler, the pods wait for the test.
        let [controller_manager, _] = cluster.start_controllers();
        let account_token = install(&cluster).await;
        let files = [
            (CART, CART_TEXT),
            ("src/old.py", "unused = 1\n"),
            (".gitignore", "*.pyc\n"),
        ];
        let gitea = Gitea::start(&files.map(|(path, text)| (path.into(), text.into()))).await;
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": NAMESPACE, "name": "git"},
            "stringData": {"token": gitea.token, "url": gitea.repository_url()},
        });
        kubectl(
            &cluster,
            "create -f FILE",
            &list(&[vec![secret], team(SHOP), team("bank")].concat()),
        );
        let mut lab = Self {
            gitea,
            model: Model::start().await,
            port: ([127, 0, 0, 1], free_port()).into(),
            account_token,
            server: None,
            earlier_logs: String::new(),
            _controller_manager: controller_manager,
            cluster,
        };
        lab.restart().await;
        lab
    }

    /// Kills the server, and starts another one.
    pub(super) async fn restart(&mut self) {
        if let Some(server) = self.server.take() {
            self.earlier_logs += &server.log();
            drop(server);
            // Saves the wait for the end of the Lease.
            self.kubectl(&format!("-n {NAMESPACE} delete leases --all"), &Value::Null);
        }
        let agents = agents(&self.gitea.repository_url());
        let settings = json!({"namespace": WORK, "image": "opsdeck:1", "service": self.port.ip(), "agents": agents});
        let mut command = TestServer::command(&self.cluster.kubeconfig(&self.account_token));
        command.env("OPSDECK_MODEL_KEY", MODEL_KEY).args([
            "--git-secrets=git".into(),
            "--model=small".into(),
            "--rate-limit-key=1000000".into(),
            format!("--model-url=http://{}/v1/messages", self.model.address),
            format!("--code-fixes={settings}"),
            format!("--code-fix-listen={}", self.port),
        ]);
        let keys = format!("{KEYS}- {{key: {VIEWER}, role: viewer}}\n- {{key: {AGENT}, role: agent}}\n");
        let server = TestServer::run(command, &keys).await;
        server.wait_until_ready().await;
        // The server masks the passwords of the workloads that it has read.
        server
            .wait_until(&target(SHOP, "/workloads/web"), |response| response.status == 200)
            .await;
        self.server = Some(server);
    }

    pub(super) fn log(&self) -> String {
        self.earlier_logs.clone() + &self.server.as_ref().unwrap().log()
    }

    pub(super) fn kubectl(&self, arguments: &str, content: &Value) -> String {
        kubectl(&self.cluster, arguments, content)
    }

    pub(super) fn list(&self, namespace: &str, kind: &str) -> Vec<Value> {
        let text = self.kubectl(&format!("-n {namespace} get {kind} -o json"), &Value::Null);
        serde_json::from_value(text.parse::<Value>().unwrap()["items"].take()).unwrap()
    }

    pub(super) fn get(&self, key: &str, namespace: &str, path: &str) -> TestResponse {
        self.server
            .as_ref()
            .unwrap()
            .send(key, "GET", &target(namespace, path), "")
    }

    pub(super) fn post(&self, key: &str, namespace: &str, path: &str, body: &Value) -> TestResponse {
        self.server
            .as_ref()
            .unwrap()
            .post(key, &target(namespace, path), &body.to_string())
    }

    pub(super) fn start_run(&self, namespace: &str, incident: &str) {
        let response = self.post(
            TOMASZ,
            namespace,
            &format!("/incidents/{incident}/code-fixes"),
            &json!({}),
        );
        assert_eq!(response.body["spec"]["state"], "Requested", "{response:?}");
    }

    pub(super) fn publish(&self, incident: &str, decision: &Value) -> TestResponse {
        self.post(
            INES,
            SHOP,
            &format!("/incidents/{incident}/code-fixes/publish"),
            decision,
        )
    }

    /// Returns null if the incident has no run.
    pub(super) fn newest(&self, namespace: &str, incident: &str) -> Value {
        let response = self.get(TOMASZ, namespace, &format!("/incidents/{incident}/code-fixes"));
        response.body["spec"]["items"][0].clone()
    }

    /// Returns the newest run of an incident, once it has this state.
    pub(super) async fn wait_for(&self, namespace: &str, incident: &str, state: &str) -> Value {
        let mut run = Value::Null;
        wait_until(&format!("the run of {incident} is {state}"), async || {
            run = self.newest(namespace, incident);
            let is_in_progress = ["Requested", "Working", "Publishing"]
                .iter()
                .any(|it| run["state"] == *it);
            assert!(run["state"] == state || is_in_progress, "not {state}: {run}");
            run["state"] == state
        })
        .await;
        run
    }

    /// Returns the length of a list in Gitea.
    pub(super) fn count(&self, path: &str) -> usize {
        self.gitea.get(path).body.as_array().unwrap().len()
    }

    pub(super) fn head(&self) -> Value {
        self.gitea.get(&format!("/branches/{BRANCH}")).body["commit"]["id"].take()
    }
}

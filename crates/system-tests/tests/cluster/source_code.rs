//! From a stack trace to its line and its commit, with a real Gitea and the rights of the chart.

use crate::{
    detection::create,
    gitea::{BRANCH, Gitea},
    helm::render,
    kubelet_logs,
    rbac::{NAMESPACE as OWN_NAMESPACE, apply_manifests},
    server::{KEYS, TOMASZ, TestServer},
    signals::create_node,
    testbed::{ADMIN, TestCluster, wait_until},
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::{Deployment, ReplicaSet};
use kube::{Api, Client, Resource as _};
use opsdeck_resources::SourceRepository;
use opsdeck_testkit::{
    mcp,
    model::{KEY, Mode, ModelStandIn, NAME, Scripted},
};
use serde_json::{Value, json};

const FILE: &str = "shop/cart.py";
const FRAME: &str = r#"File "/app/cart.py", line 3, in average"#;
const GOOD: &str = "DB_PASSWORD = 'plantedold'\ndef average(items):\n    return sum(items) / max(len(items), 1)\n";
const BAD: &str = "DB_PASSWORD = 'plantednew'\ndef average(items):\n    return sum(items) / len(items)\n";
const BAD_LINE: &str = "return sum(items) / len(items)";
const TOOLS: [&str; 2] = ["read_source", "list_commits"];

struct Setup {
    admin: Client,
    gitea: Gitea,
    model: ModelStandIn,
    server: TestServer,
    bad_commit: String,
    _cluster: TestCluster,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: runs Gitea"]
async fn investigation_reads_code_from_gitea() {
    let setup = Setup::start().await;
    run_without_grant_lacks_tools(&setup).await;
    stack_trace_leads_to_commit(&setup).await;
    other_namespace_learns_nothing(&setup);
    status_tells_readiness(&setup).await;
}

async fn run_without_grant_lacks_tools(setup: &Setup) {
    setup.investigate("team", vec![Scripted::conclude("Unclear.")]).await;
    let tools = setup.model.requests()[0]["tools"].to_string();
    assert!(
        tools.contains("read_logs") && !TOOLS.iter().any(|name| tools.contains(name)),
        "{tools}"
    );
}

async fn stack_trace_leads_to_commit(setup: &Setup) {
    let of_frame = json!({"name": "web", "path": FRAME});
    let finding = json!({"cause": "An empty cart divides by zero.", "object": "Deployment/web", "quotes": [BAD_LINE]});
    let script = vec![
        Scripted::call("", "read_logs", json!({})),
        Scripted::call("", "read_source", of_frame.clone()),
        Scripted::call("", "list_commits", of_frame),
        Scripted::call("", "list_commits", json!({"name": "web"})),
        Scripted::call("", "conclude", finding),
    ];
    let run = setup.investigate("shop", script).await;
    let result = |step: usize| run["steps"][step]["result"].as_str().unwrap_or_default();
    assert!(result(0).contains("/app/cart.py"), "{run}");
    assert!(result(1).contains(&format!("3:     {BAD_LINE}")), "{run}");
    for expected in [
        &setup.bad_commit[..12],
        "Simplify",
        &format!("+3:     {BAD_LINE}"),
        "1 of 1 commits",
    ] {
        assert!(result(2).contains(expected), "{expected}: {run}");
    }
    assert!(result(3).contains("2 of 2 commits"), "{run}");
    assert!(run["finding"]["quotes"].to_string().contains(BAD_LINE), "{run}");
    assert_eq!(run["hasReadSource"], true);

    let requests = setup.model.requests();
    assert!(
        requests
            .iter()
            .any(|request| request["tools"].to_string().contains(TOOLS[0]))
    );
    let sent = json!(requests).to_string();
    for hidden in [
        "plantedold",
        "plantednew",
        "bank/",
        "Raise the rates",
        "Not deployed",
        &setup.gitea.token,
    ] {
        assert!(!sent.contains(hidden), "{hidden}: {run}");
    }
}

fn other_namespace_learns_nothing(setup: &Setup) {
    for tool in TOOLS {
        let call = |key: &str, namespace: &str| {
            let message = mcp::call(tool, &json!({"namespace": namespace, "name": "web", "path": FILE}));
            let headers = [("x-api-key", key), ("accept", mcp::ACCEPT)];
            let response = setup.server.send_with_headers(&headers, "POST", "/mcp", &message);
            response.body["result"].to_string()
        };
        assert!(call(TOMASZ, "shop").contains(BAD_LINE));
        assert_eq!(
            call("team-lead", "shop"),
            call("team-lead", "absent").replace("absent", "shop")
        );
        // The workload of this namespace names the same repository and commit.
        assert!(call("team-lead", "team").contains("off for the namespace team"));
    }
}

async fn status_tells_readiness(setup: &Setup) {
    let (web, ssh) = (setup.gitea.repository_url(), "git@127.0.0.1:ana/deploy.git");
    for (namespace, name, url, branch, error) in [
        ("shop", "ssh", ssh, BRANCH, ""),
        ("team", "web", web.as_str(), BRANCH, "not granted to the namespace team"),
        ("team", "ssh", ssh, BRANCH, "uses no SSH"),
        (OWN_NAMESPACE, "web", web.as_str(), BRANCH, ""),
        (OWN_NAMESPACE, "branch", web.as_str(), "gone", "has no branch gone"),
        (OWN_NAMESPACE, "ssh", ssh, BRANCH, "SSH is not supported"),
    ] {
        let resource = json!({"kind": "Deployment", "namespace": namespace, "name": "web"});
        let spec = json!({"url": url, "branch": branch, "secretRef": "git", "resource": resource});
        let object = json!({"metadata": {"namespace": namespace, "name": name}, "spec": spec});
        create(&setup.admin, "SourceRepository", "platform.chatcli.io/v1alpha1", object).await;
        let repositories = Api::<SourceRepository>::namespaced(setup.admin.clone(), namespace);
        let status = async || repositories.get(name).await.unwrap().status;
        wait_until("the status is written", async || status().await.is_some()).await;
        let status = status().await.unwrap();
        assert!(
            status.ready == error.is_empty() && status.error.contains(error),
            "{namespace}/{name}: {status:?}"
        );
    }
}

impl Setup {
    async fn start() -> Self {
        let gitea = Gitea::start_empty(10).await;
        let good = commit(&gitea, "Add the cart", &[(FILE, GOOD)]);
        let bad_commit = commit(&gitea, "Simplify", &[(FILE, BAD), ("bank/rates.py", "1")]);
        commit(&gitea, "Raise the rates", &[("bank/rates.py", "2")]);
        let running = commit(&gitea, "Add a page", &[("shop/page.py", "show()")]);
        commit(&gitea, "Not deployed", &[(FILE, "# Not deployed")]);

        let (cluster, url) = (TestCluster::start().await, gitea.repository_url());
        cluster.install_crds(|_| true).await;
        let grants = json!([{"namespaces": ["shop"], "url": url, "paths": ["shop"]}]);
        let values = json!({"gitops": {"secrets": ["git"], "sourceCode": grants}});
        let mut rights = render("opsdeck", OWN_NAMESPACE, &values.to_string()).unwrap();
        let variable = variable(&rights, "OPSDECK_SOURCE_CODE");
        let is_right = |kind: &str| kind.contains("Role") || ["ServiceAccount", "Secret"].contains(&kind);
        rights.retain(|object| object["kind"].as_str().is_some_and(is_right));
        let rights: Vec<_> = rights.iter().map(Value::to_string).collect();
        let kubeconfig = cluster.kubeconfig(&apply_manifests(&cluster, &rights.join("\n---\n")).await);

        let admin = cluster.client(ADMIN).await;
        let metadata = json!({"namespace": OWN_NAMESPACE, "name": "git"});
        let secret = json!({"metadata": metadata, "stringData": {"url": url, "token": gitea.token}});
        create(&admin, "Secret", "v1", secret).await;
        create_node(&admin, kubelet_logs::serve(&cluster, |request| Ok(log(request))).await).await;
        for namespace in ["shop", "team"] {
            cluster.create_namespace(namespace).await;
            create_crashing_workload(&admin, namespace, &url, [&good, &running]).await;
        }
        let (model, mut command) = (ModelStandIn::start(), TestServer::command(&kubeconfig));
        command.args([
            "--mcp",
            "--git-secrets=git",
            "--model-url",
            &model.url(),
            "--model",
            NAME,
        ]);
        command
            .env("OPSDECK_MODEL_KEY", KEY)
            .env("OPSDECK_SOURCE_CODE", variable);
        Self {
            server: TestServer::run(command, KEYS).await,
            admin,
            gitea,
            model,
            bad_commit,
            _cluster: cluster,
        }
    }

    /// Returns the ended run.
    async fn investigate(&self, namespace: &str, script: Vec<Scripted>) -> Value {
        self.model.set_mode(Mode::Script(script));
        let list = format!("/api/v1/incidents?namespace={namespace}");
        let incident = || {
            self.server.get(&list).body["items"][0]["name"]
                .as_str()
                .map(str::to_owned)
        };
        wait_until("the incident is open", async || incident().is_some()).await;
        let runs = format!(
            "/api/v1/incidents/{}/investigations?namespace={namespace}",
            incident().unwrap()
        );
        wait_until("the run starts", async || {
            self.server.post(TOMASZ, &runs, "").status < 300
        })
        .await;
        let run = || self.server.get(&runs).body["spec"]["items"][0].clone();
        wait_until("the run has ended", async || run()["ending"].is_string()).await;
        run()
    }
}

fn variable(chart: &[Value], name: &str) -> String {
    let deployment = chart.iter().find(|object| object["kind"] == "Deployment").unwrap();
    let all = deployment["spec"]["template"]["spec"]["containers"][0]["env"]
        .as_array()
        .unwrap();
    let variable = all.iter().find(|variable| variable["name"] == name).unwrap();
    variable["value"].as_str().unwrap().to_owned()
}

/// Returns the hash of the new commit.
pub(crate) fn commit(gitea: &Gitea, message: &str, files: &[(&str, &str)]) -> String {
    let files = files.iter().map(|(path, text)| {
        let blob = gitea.get(&format!("/contents/{path}")).body["sha"].clone();
        let operation = if blob.is_null() { "create" } else { "update" };
        json!({"operation": operation, "path": path, "sha": blob, "content": BASE64_STANDARD.encode(text)})
    });
    let body = json!({"message": message, "files": files.collect::<Value>()});
    let created = gitea.call("POST", "/contents", &body);
    assert_eq!(created.status, 201, "{created:?}");
    created.body["commit"]["sha"].as_str().unwrap().to_owned()
}

fn log(request: &str) -> String {
    let time = match kubelet_logs::parameter(request, "timestamps") {
        Some(true) => format!("{:.9} ", Timestamp::now()),
        _ => String::new(),
    };
    format!("{time}Traceback (most recent call last):\n{time}  {FRAME}\n{time}ZeroDivisionError: division by zero\n")
}

/// The first revision names its commit in the tag, and the second one in the annotation.
async fn create_crashing_workload(admin: &Client, namespace: &str, url: &str, [old, new]: [&str; 2]) {
    let labels = json!({"app": "web"});
    let spec = |tag: &str, annotations: Value, replicas: u32| {
        let pod = json!({"nodeName": "one", "containers": [{"name": "app", "image": format!("shop:{tag}")}]});
        let template = json!({"metadata": {"labels": labels, "annotations": annotations}, "spec": pod});
        json!({"replicas": replicas, "selector": {"matchLabels": labels}, "template": template})
    };
    let specs = [
        spec(old, json!({}), 0),
        spec("2", json!({"opsdeck.io/commit": new[..8]}), 1),
    ];
    let metadata = json!({"namespace": namespace, "name": "web", "annotations": {"opsdeck.io/repository": url}});
    create(
        admin,
        "Deployment",
        "apps/v1",
        json!({"metadata": metadata, "spec": specs[1]}),
    )
    .await;
    let deployment = Api::<Deployment>::namespaced(admin.clone(), namespace)
        .get("web")
        .await
        .unwrap();
    for (spec, revision) in specs.iter().zip(["1", "2"]) {
        let metadata = json!({
            "namespace": namespace, "name": format!("web-{revision}"), "labels": labels,
            "annotations": {"deployment.kubernetes.io/revision": revision},
            "ownerReferences": [deployment.controller_owner_ref(&())],
        });
        create(
            admin,
            "ReplicaSet",
            "apps/v1",
            json!({"metadata": metadata, "spec": spec}),
        )
        .await;
    }
    let replica_set = Api::<ReplicaSet>::namespaced(admin.clone(), namespace)
        .get("web-2")
        .await
        .unwrap();
    let (owner, now) = (replica_set.controller_owner_ref(&()), Timestamp::now());
    let container = json!({
        "name": "app", "image": "shop:2", "imageID": "", "ready": false, "restartCount": 5,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "reason": "Error", "startedAt": now, "finishedAt": now}},
    });
    let conditions = json!([{"type": "Ready", "status": "False"}]);
    let pod = json!({
        "metadata": {"namespace": namespace, "name": "web-2-a", "labels": labels, "ownerReferences": [owner]},
        "spec": specs[1]["template"]["spec"],
        "status": {"phase": "Running", "conditions": conditions, "containerStatuses": [container]},
    });
    create(admin, "Pod", "v1", pod).await;
}

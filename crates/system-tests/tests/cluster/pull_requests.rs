//! Fixes through Git, with a real Gitea and rights on one workload only. The test takes the
//! parts of Argo CD and of the controllers of Kubernetes.

mod following;
mod issues;
mod owners;

use crate::{
    detection::create,
    gitea::{BRANCH, Gitea},
    helm::render,
    rbac::{NAMESPACE as OWN_NAMESPACE, apply_manifests},
    server::{TOMASZ, TestResponse, TestServer},
    testbed::{ADMIN, TestCluster, tool_directory, wait_until},
};
use kube::Client;
use serde_json::{Value, json};
use std::{fs, process::Command};
use tempfile::NamedTempFile;

/// Each workload has a bad image, in a namespace of its name.
const WORKLOADS: [&str; 7] = [
    "helped",
    "unhelped",
    "closed",
    "twice",
    "overridden",
    "needless",
    "synced",
];

const VALUES: &str = "gitops: {secrets: [git]}
permissions: {remediation: workloads, remediationNamespaces: [synced, OWN], argoSyncNamespaces: [argocd, OWN]}";
const ARGUMENTS: [&str; 3] = [
    "--soak-time=2s",
    "--remediation=workloads",
    "--remediation-namespaces=synced",
];

struct Setup {
    cluster: TestCluster,
    admin: Client,
    gitea: Gitea,
    server: TestServer,
}

fn manifest(name: &str, tag: &str) -> String {
    format!(
        "# Owned by the shop team.\r
apiVersion: apps/v1\r
kind: Deployment\r
metadata:\r
  name: web\r
  namespace: {name}\r
  annotations: {{argocd.argoproj.io/tracking-id: '{name}:apps/Deployment:{name}/web'}}\r
spec:\r
  selector: {{matchLabels: {{app: web}}}}\r
  template:\r
    metadata: {{labels: {{app: web}}}}\r
    spec:\r
      containers:\r
      -   name: app\r
          image: '{name}/shop:{tag}'   # set by CI\r
"
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: runs Gitea"]
async fn fixes_go_through_gitea() {
    let setup = Setup::start_with(&WORKLOADS, |_| Vec::new()).await;
    owners::install(&setup);
    registration_is_checked(&setup).await;
    freeze_prevents_pull_request(&setup).await;
    // One after the other: their calls block the thread, so each would use up the timeouts of the
    // others.
    owners::merge_without_effect_fails(&setup).await;
    owners::needless_pull_request_is_closed(&setup).await;
    owners::application_is_synced(&setup).await;
    merged_fix_is_proven(&setup).await;
    useless_fix_fails_without_undo(&setup).await;
    closed_pull_request_ends_fix(&setup).await;
    ambiguous_value_offers_patch(&setup).await;
    let audit = setup.server.get("/api/v1/audit?pageSize=100").text;
    let stored = setup.kubectl("get remediationplans,auditevents --all-namespaces -o json", "");
    for text in [audit, stored, setup.server.log()] {
        assert!(!text.contains(&setup.gitea.token), "{text}");
    }
}

async fn registration_is_checked(setup: &Setup) {
    let fix = setup.wait_for("helped", "Suggested").await;
    let refusal = fix["gitops"]["pullRequestRefusal"].as_str().unwrap();
    assert!(refusal.starts_with("No repository is registered"), "{fix}");
    let (url, token) = (setup.gitea.repository_url(), &setup.gitea.token);
    for (secret, content, expected) in [
        (
            "unlisted",
            json!({"token": token, "url": url}),
            "chart value gitops.secrets",
        ),
        ("git", json!({"token": token}), "does not allow the repository"),
        (
            "git",
            json!({"token": "0".repeat(40), "url": url}),
            "does not accept the token",
        ),
    ] {
        setup.register(secret, content);
        wait_until(expected, async || setup.open(&fix).text.contains(expected)).await;
    }
    setup.register("git", json!({"token": token, "url": url}));
    setup.assert_page_has("helped", "Open pull request");
}

async fn merged_fix_is_proven(setup: &Setup) {
    let (fix, number) = setup.open_pull_request("helped").await;
    let pull_request = setup.gitea.get(&format!("/pulls/{number}")).body;
    let description = pull_request["body"].as_str().unwrap();
    for fact in [
        "image not found",
        "shop:2: not found",
        "image: 'helped/shop:1'",
        "Requested by: sre-tomasz",
    ] {
        assert!(description.contains(fact), "{fact}: {description}");
    }
    assert_eq!(pull_request["changed_files"], 1);
    assert_eq!(setup.open(&fix).body["spec"]["gitops"], fix["gitops"]);
    setup.assert_page_has("helped", pull_request["html_url"].as_str().unwrap());

    setup.merge_and_sync("helped", &number).await;
    setup.recover("helped").await;
    assert_eq!(setup.wait_for("helped", "Fixed").await["canUndo"], false);
    let timeline = format!(
        "/incidents/helped/{}?tab=timeline&events=all",
        setup.incident("helped").unwrap()
    );
    wait_until("the timeline has the merge", async || {
        setup.server.get(&timeline).text.contains("Pull request merged")
    })
    .await;
    for event in ["pull_request_opened", "pull_request_merged", "remediation_completed"] {
        let target = format!("/api/v1/audit?namespace=helped&type={event}");
        setup
            .server
            .wait_until(&target, |events| events.body["metadata"]["totalCount"] == 1)
            .await;
    }
}

async fn useless_fix_fails_without_undo(setup: &Setup) {
    let (_, number) = setup.open_pull_request("unhelped").await;
    setup.merge_and_sync("unhelped", &number).await;
    setup.add_pod("unhelped", 1, false).await;
    let fix = setup.wait_for("unhelped", "Failed").await;
    assert!(
        fix["message"].as_str().unwrap().ends_with("revert the pull request."),
        "{fix}"
    );
    assert_eq!(setup.image("unhelped"), "unhelped/shop:1");
}

async fn freeze_prevents_pull_request(setup: &Setup) {
    let fix = setup.wait_for("closed", "Suggested").await;
    let switch = |route: &str| {
        let target = format!("/api/v1/fix-settings/{route}?namespace=closed");
        assert_eq!(setup.server.post(TOMASZ, &target, "{}").status, 200);
    };
    switch("freeze");
    let refused = setup.open(&fix);
    assert!(
        refused.status == 409 && refused.text.contains("has frozen"),
        "{refused:?}"
    );
    assert_eq!(setup.gitea.get("/pulls").body, json!([]));
    switch("unfreeze");
}

async fn closed_pull_request_ends_fix(setup: &Setup) {
    let (_, number) = setup.open_pull_request("closed").await;
    let closed = setup
        .gitea
        .call("PATCH", &format!("/pulls/{number}"), &json!({"state": "closed"}));
    assert_eq!(closed.status, 201, "{closed:?}");
    let fix = setup.wait_for("closed", "Rejected").await;
    assert_eq!(fix["message"], "The pull request was closed without a merge.");
    assert_eq!(setup.image("closed"), "closed/shop:2");
}

async fn ambiguous_value_offers_patch(setup: &Setup) {
    let fix = setup.wait_for("twice", "Suggested").await;
    setup.open(&fix).assert_error(409, "conflict");
    let fix = setup.wait_for("twice", "Suggested").await;
    let refusal = fix["gitops"]["pullRequestRefusal"].as_str().unwrap();
    assert!(
        refusal.contains("2 places: apps/twice/web.yaml:15, copy.yaml:15"),
        "{refusal}"
    );
    setup.assert_page_has("twice", "Download patch");
    let patch = setup.server.get(&route(&fix, "patch"));
    let command = patch.text.lines().next().unwrap().strip_prefix("# kubectl ").unwrap();
    setup.kubectl(&command.replace("deployment-web.patch.yaml", "FILE"), &patch.text);
    assert_eq!(setup.image("twice"), "twice/shop:1");
}

fn route(fix: &Value, operation: &str) -> String {
    let (name, namespace) = (fix["name"].as_str().unwrap(), fix["namespace"].as_str().unwrap());
    format!("/api/v1/remediations/{name}/{operation}?namespace={namespace}")
}

impl Setup {
    /// Deploys the bad image into `namespaces`. `flags` returns further flags of the server.
    async fn start_with(namespaces: &[&str], flags: impl FnOnce(&Gitea) -> Vec<String>) -> Self {
        let mut files = WORKLOADS
            .map(|name| (format!("apps/{name}/web.yaml"), manifest(name, "2")))
            .to_vec();
        files.push(("copy.yaml".into(), manifest("twice", "2")));
        let cluster = TestCluster::start().await;
        cluster.install_crds(|_| true).await;
        for name in WORKLOADS.into_iter().chain(["argocd"]) {
            cluster.create_namespace(name).await;
        }
        let mut rights = render("opsdeck", OWN_NAMESPACE, &VALUES.replace("OWN", OWN_NAMESPACE)).unwrap();
        let is_right = |kind: &str| kind.contains("Role") || ["ServiceAccount", "Secret"].contains(&kind);
        rights.retain(|object| object["kind"].as_str().is_some_and(is_right));
        let rights: Vec<_> = rights.iter().map(Value::to_string).collect();
        let kubeconfig = cluster.kubeconfig(&apply_manifests(&cluster, &rights.join("\n---\n")).await);
        let gitea = Gitea::start(&files).await;
        let flags = flags(&gitea);
        let arguments = Vec::from_iter(ARGUMENTS.into_iter().chain(flags.iter().map(String::as_str)));
        let setup = Self {
            gitea,
            server: TestServer::start_replica_with(&kubeconfig, "one", &arguments).await,
            admin: cluster.client(ADMIN).await,
            cluster,
        };
        let node =
            json!({"metadata": {"name": "one"}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
        create(&setup.admin, "Node", "v1", node).await;
        for name in namespaces {
            setup.add_workload(name).await;
        }
        setup
    }

    async fn add_workload(&self, namespace: &str) {
        let created = self.kubectl("apply --server-side -o json -f FILE", &manifest(namespace, "2"));
        let deployment: Value = serde_json::from_str(&created).unwrap();
        for revision in [1, 2] {
            self.add_replica_set(&deployment, revision, revision - 1).await;
        }
        self.add_pod(namespace, 2, false).await;
    }

    async fn add_replica_set(&self, deployment: &Value, revision: u32, replicas: u32) {
        let mut spec = json!({"selector": deployment["spec"]["selector"], "template": deployment["spec"]["template"]});
        let namespace = deployment["metadata"]["namespace"].as_str().unwrap();
        spec["template"]["spec"]["containers"][0]["image"] = format!("{namespace}/shop:{revision}").into();
        spec["replicas"] = replicas.into();
        let mut metadata = owned_by(deployment, revision);
        metadata["annotations"] = json!({"deployment.kubernetes.io/revision": revision.to_string()});
        create(
            &self.admin,
            "ReplicaSet",
            "apps/v1",
            json!({"metadata": metadata, "spec": spec}),
        )
        .await;
    }

    async fn add_pod(&self, namespace: &str, revision: u32, is_ready: bool) {
        let owner = self.kubectl(&format!("-n {namespace} get replicaset web-{revision} -o json"), "");
        let image = format!("{namespace}/shop:{revision}");
        let (phase, ready, state) = match is_ready {
            true => ("Running", "True", json!({"running": {}})),
            false => (
                "Pending",
                "False",
                json!({"waiting": {"reason": "ErrImagePull", "message": format!("{image}: not found")}}),
            ),
        };
        let container =
            json!({"name": "app", "image": image, "imageID": "", "ready": is_ready, "restartCount": 0, "state": state});
        let pod = json!({
            "metadata": owned_by(&serde_json::from_str(&owner).unwrap(), revision),
            "spec": {"nodeName": "one", "containers": [{"name": "app", "image": image}]},
            "status": {"phase": phase, "conditions": [{"type": "Ready", "status": ready}], "containerStatuses": [container]},
        });
        create(&self.admin, "Pod", "v1", pod).await;
    }

    /// The word `FILE` in the arguments stands for a file with `content`.
    fn kubectl(&self, arguments: &str, content: &str) -> String {
        let file = NamedTempFile::new().unwrap();
        fs::write(&file, content).unwrap();
        let output = Command::new(tool_directory("cluster", "KUBERNETES").join("kubectl"))
            .env("KUBECONFIG", self.cluster.kubeconfig(ADMIN))
            .env("KUBECACHEDIR", self.cluster.certificate().with_file_name("cache"))
            .args(arguments.replace("FILE", file.path().to_str().unwrap()).split(' '))
            .output()
            .unwrap();
        assert!(output.status.success(), "kubectl {arguments}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn image(&self, namespace: &str) -> String {
        self.kubectl(
            &format!("-n {namespace} get deployment web -o jsonpath={{..image}}"),
            "",
        )
    }

    fn register(&self, secret: &str, content: Value) {
        let metadata = |name| json!({"namespace": OWN_NAMESPACE, "name": name});
        let resource = json!({"kind": "*", "namespace": "*", "name": "*"});
        let spec =
            json!({"url": self.gitea.repository_url(), "branch": BRANCH, "secretRef": secret, "resource": resource});
        let items = json!([
            {"apiVersion": "v1", "kind": "Secret", "metadata": metadata(secret), "stringData": content},
            {"apiVersion": "platform.chatcli.io/v1alpha1", "kind": "SourceRepository", "metadata": metadata("deploy"), "spec": spec},
        ]);
        self.kubectl(
            "apply -f FILE",
            &json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string(),
        );
    }

    fn incident(&self, namespace: &str) -> Option<String> {
        let incidents = self
            .server
            .get(&format!("/api/v1/incidents?namespace={namespace}"))
            .body;
        incidents["items"][0]["name"].as_str().map(str::to_owned)
    }

    fn page(&self, namespace: &str) -> String {
        let incident = self.incident(namespace).unwrap();
        self.server.get(&format!("/incidents/{namespace}/{incident}")).text
    }

    fn assert_page_has(&self, namespace: &str, text: &str) {
        let page = self.page(namespace);
        assert!(page.contains(&format!(">{text}<")), "{text}: {page}");
    }

    /// Returns the first fix of the incident in a namespace, once it has this state.
    async fn wait_for(&self, namespace: &str, state: &str) -> Value {
        let mut fix = Value::Null;
        wait_until(&format!("the fix in {namespace} is {state}"), async || {
            let Some(incident) = self.incident(namespace) else {
                return false;
            };
            let fixes = self
                .server
                .get(&format!("/api/v1/incidents/{incident}/fixes?namespace={namespace}"))
                .body;
            let first = fixes["spec"]["items"].as_array().and_then(|items| items.last());
            fix = first.cloned().unwrap_or_default();
            assert!(fix["endedAt"].is_null() || fix["state"] == state, "not {state}: {fix}");
            fix["state"] == state
        })
        .await;
        fix
    }

    fn open(&self, fix: &Value) -> TestResponse {
        self.server.post(TOMASZ, &route(fix, "pull-request"), "")
    }

    /// Returns the fix and the number of its pull request.
    async fn open_pull_request(&self, namespace: &str) -> (Value, String) {
        let opened = self.open(&self.wait_for(namespace, "Suggested").await);
        let fix = opened.body["spec"].clone();
        assert_eq!(fix["state"], "WaitingForMerge", "{opened:?}");
        let number = fix["gitops"]["pullRequestUrl"]
            .as_str()
            .unwrap()
            .rsplit('/')
            .next()
            .unwrap()
            .to_owned();
        (fix, number)
    }

    async fn recover(&self, namespace: &str) {
        self.kubectl(&format!("-n {namespace} delete pod web-2 --force"), "");
        self.add_pod(namespace, 1, true).await;
        let counts = json!({"observedGeneration": 2, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1, "availableReplicas": 1});
        let status = json!({"status": counts}).to_string();
        self.kubectl(
            &format!("-n {namespace} patch deployment web --subresource status --patch-file FILE"),
            &status,
        );
    }

    async fn merge(&self, number: &str) {
        // Gitea refuses a merge while it looks for conflicts.
        let merge = || {
            self.gitea
                .call("POST", &format!("/pulls/{number}/merge"), &json!({"Do": "squash"}))
        };
        wait_until("the pull request is merged", async || merge().status == 200).await;
    }

    async fn merge_and_sync(&self, namespace: &str, number: &str) {
        self.merge(number).await;
        let merged = self.gitea.get(&format!("/raw/apps/{namespace}/web.yaml")).text;
        assert_eq!(merged, manifest(namespace, "1"));
        self.kubectl("apply --server-side -f FILE", &merged);
        self.wait_for(namespace, "Verifying").await;
        self.kubectl(&format!("-n {namespace} scale replicaset web-1 --replicas 1"), "");
    }
}

fn owned_by(owner: &Value, revision: u32) -> Value {
    let metadata = &owner["metadata"];
    let reference = json!({
        "apiVersion": "apps/v1", "kind": owner["kind"], "name": metadata["name"], "uid": metadata["uid"], "controller": true,
    });
    json!({
        "namespace": metadata["namespace"], "name": format!("web-{revision}"),
        // The hash names the Deployment of a pod whose ReplicaSet Opsdeck has not seen yet.
        "labels": {"app": "web", "pod-template-hash": revision.to_string()},
        "ownerReferences": [reference],
    })
}

//! A team that reads large inputs stops nobody else.
//!
//! Each reader gets an input at its limit, and one at ten times that or the most that etcd stores.

use crate::{
    detection::create,
    gitea::Gitea,
    kubelet_logs,
    leaks::release_secret,
    rbac::NAMESPACE,
    server::{KEYS, TestServer},
    signals::{create_node, create_workload},
    source_code::commit,
    testbed::{ADMIN, TestCluster, wait_until},
};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Pod};
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams},
};
use opsdeck_cluster::{manifests::release::MAX_SIZE, object_limits::MAX_VALUES};
use opsdeck_testkit::calls::{FOREIGN, OWN};
use serde_json::{Value, json};
use std::sync::Arc;
use tokio::task::spawn_blocking;

/// The memory that the chart allows. The peak must stay below half of it.
const MEBIBYTES: u64 = 768;
const READER: &str = "team-reader";
const NEIGHBOR: &str = "team-neighbor";
/// Leaves room for the other members of an object.
const FITTING_VALUES: usize = MAX_VALUES - 2000;
const TOO_MANY_VALUES: &str = "more than 200000 keys and values";
const FLAGS: [&str; 6] = [
    "--read-objects",
    "--workload-logs",
    "--remediation=all",
    "--git-secrets=git",
    "--allowed-networks=127.0.0.1",
    "--rate-limit-key=1000000",
];

/// The requests, each with a text of its response.
const READS: [(&str, &str); 12] = [
    ("objects?kind=widgets&name=line-breaks", r#"[\"\\n\",\"\\n\","#),
    ("objects?kind=widgets&name=passwords", r#"[\"***\",\"***\","#),
    ("objects?kind=widgets&name=numbers", TOO_MANY_VALUES),
    ("objects?kind=widgets&name=texts", TOO_MANY_VALUES),
    ("workloads/web/manifest?object=Pod/web-1-fitting", "The end is missing"),
    ("workloads/web/manifest?object=Pod/web-1-large", TOO_MANY_VALUES),
    ("workloads/web/logs?pod=web-1-a", r#""total":4000,"#),
    ("workloads/web/logs?pod=web-1-noisy", r#""completeSince":"2"#),
    ("workloads/web/logs?pod=web-1-large", TOO_MANY_VALUES),
    ("workloads/web/source?path=fitting.py", r#""lineCount":4096,"#),
    ("workloads/web/source?path=large.py", "larger than 512 KiB"),
    ("workloads/web/commits?page=1", "over 2 MiB of files"),
];

#[ignore = "overload: needs kube-apiserver and Gitea"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_reads_stop_no_other_team() {
    let (gitea, cluster) = (Gitea::start_empty(100).await, TestCluster::start().await);
    cluster.install_crds(|_| true).await;
    for namespace in [NAMESPACE, OWN, FOREIGN] {
        cluster.create_namespace(namespace).await;
    }
    let (admin, start) = (
        cluster.client(ADMIN).await,
        Timestamp::now() - SignedDuration::from_mins(1),
    );
    create_node(
        &admin,
        kubelet_logs::serve(&cluster, move |request| Ok(log(start, request))).await,
    )
    .await;
    create_widgets(&admin).await;
    create_pods(&admin).await;
    fill_repository(&admin, &gitea).await;

    let limited =
        |key, namespace| format!("- {{key: {key}, role: operator, name: {key}, namespaces: [{namespace}]}}\n");
    let keys = [KEYS, &limited(READER, OWN), &limited(NEIGHBOR, FOREIGN)].concat();
    let grants = json!([{"namespaces": [OWN], "url": gitea.repository_url()}]).to_string();
    let mut command = TestServer::capped_command(&cluster.kubeconfig(ADMIN), MEBIBYTES);
    command.args(FLAGS).args(["--source-code", &grants]);
    let server = Arc::new(TestServer::run(command, &keys).await);
    server.wait_until_ready().await;
    let target = |path: &str| format!("/api/v1/{path}&namespace={OWN}");
    let has_workload = || server.get(&target("workloads/web?kind=Deployment")).status == 200;
    wait_until("the workload is known", async || has_workload()).await;

    // The server decodes the releases in the background, during the other reads.
    upgrade_with_helm(&admin).await;
    for (path, expected) in READS {
        let (reader, target) = (server.clone(), target(path));
        let read = spawn_blocking(move || reader.send(READER, "GET", &target, ""));
        serve_neighbor_until(&server, path, || read.is_finished()).await;
        let text = read.await.unwrap().text;
        assert!(text.contains(expected), "{path}: {text:.2000}");
    }
    let is_refused = |revision: &str| {
        let log = server.log();
        log.lines()
            .any(|line| line.contains(revision) && line.contains("it is too large"))
    };
    serve_neighbor_until(&server, "the last release is read", || is_refused("cart.v2")).await;
    assert!(!is_refused("cart.v1"));

    let peak = server.peak_memory();
    let kibibytes: u64 = peak.trim_end_matches(|c: char| !c.is_ascii_digit()).parse().unwrap();
    assert!(kibibytes >> 10 < MEBIBYTES / 2, "{peak}");
}

/// Repeats a request of the other team until a condition holds. Each one must succeed.
async fn serve_neighbor_until(server: &TestServer, what: &str, condition: impl Fn() -> bool) {
    wait_until(what, async || {
        let response = server.send(NEIGHBOR, "GET", "/api/v1/workloads", "");
        assert_eq!(response.status, 200, "{what}: {}", response.text);
        condition()
    })
    .await;
}

async fn create_in(api: &Api<DynamicObject>, object: Value) {
    let object = serde_json::from_value(object).unwrap();
    api.create(&Default::default(), &object).await.unwrap();
}

/// Returns the API of a new kind whose objects can have any members.
async fn install_widgets(admin: &Client) -> Api<DynamicObject> {
    let resource = |group, kind| ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind));
    let definitions = resource("apiextensions.k8s.io", "CustomResourceDefinition");
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let version = json!({"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}});
    let definition = json!({
        "apiVersion": definitions.api_version, "kind": definitions.kind, "metadata": {"name": "widgets.example.test"},
        "spec": {
            "group": "example.test", "scope": "Namespaced", "versions": [version],
            "names": {"kind": "Widget", "plural": "widgets"},
        },
    });
    create_in(&Api::all_with(admin.clone(), &definitions), definition).await;
    let widgets = Api::<DynamicObject>::namespaced_with(admin.clone(), OWN, &resource("example.test", "Widget"));
    wait_until("the kind is served", async || {
        widgets.list(&Default::default()).await.is_ok()
    })
    .await;
    widgets
}

async fn create_widgets(admin: &Client) {
    let widgets = install_widgets(admin).await;
    let passwords = (0..130_000).map(|number| format!("Aa{number:06}"));
    // The last three fill the 1.5 MiB that etcd allows.
    for (name, items) in [
        ("line-breaks", json!(vec!["\n"; FITTING_VALUES])),
        ("passwords", Value::from_iter(passwords)),
        ("numbers", json!(vec![1; 700_000])),
        ("texts", json!(vec!["\n"; 300_000])),
    ] {
        let (metadata, spec) = (json!({"name": name}), json!({"items": items}));
        let widget = json!({"apiVersion": "example.test/v1", "kind": "Widget", "metadata": metadata, "spec": spec});
        create_in(&widgets, widget).await;
    }
}

/// Creates the workload `web`, whose pods differ in their arguments and logs.
async fn create_pods(admin: &Client) {
    create_workload(admin, "web".into()).await;
    let first = json!(Api::<Pod>::namespaced(admin.clone(), OWN).get("web-1-a").await.unwrap());
    for (name, arguments) in [
        ("web-1-noisy", 0),
        ("web-1-fitting", FITTING_VALUES),
        ("web-1-large", 450_000),
    ] {
        let old = &first["metadata"];
        let metadata = json!({"name": name, "labels": old["labels"], "ownerReferences": old["ownerReferences"]});
        let mut pod = json!({"metadata": metadata, "spec": first["spec"], "status": first["status"]});
        pod["spec"]["containers"][0]["args"] = json!(vec!["\n"; arguments]);
        create(admin, "Pod", "v1", pod).await;
    }
}

/// Returns the requested part of a log of just under 1 MiB, or of 10 MiB for the noisy pod.
fn log(start: Timestamp, request: &str) -> String {
    let count: i64 = if request.contains("/web-1-noisy/") {
        42_000
    } else {
        4000
    };
    let tail = kubelet_logs::parameter::<i64>(request, "tailLines").map_or(count, |lines| lines.min(count));
    let max_bytes = kubelet_logs::parameter(request, "limitBytes").unwrap_or(usize::MAX);
    let (filler, mut log) = ("is paid ".repeat(25), String::new());
    for number in count - tail..count {
        if log.len() >= max_bytes {
            break;
        }
        let time = start + SignedDuration::from_millis(number);
        log += &format!("{time:.9} INFO order {number:05} {filler}\n");
    }
    log.truncate(max_bytes);
    log
}

/// Commits two source files, and then three times five files of 500 KiB.
async fn fill_repository(admin: &Client, gitea: &Gitea) {
    let file = |kibibytes: usize| -> String {
        let line = |number: usize| format!("{:<127}\n", format!("total = add(total, items[{number}])"));
        (0..kibibytes * 8).map(line).collect()
    };
    commit(gitea, "Add a fitting file", &[("fitting.py", file(512).as_str())]);
    commit(gitea, "Add a large file", &[("large.py", file(5120).as_str())]);
    let text = file(500);
    for package in ["cart", "orders", "stock"] {
        let paths = [1, 2, 3, 4, 5].map(|number| format!("{package}/part{number}.py"));
        let files = paths.each_ref().map(|path| (path.as_str(), text.as_str()));
        commit(gitea, "Add a package", &files);
    }
    let (metadata, url) = (json!({"namespace": NAMESPACE, "name": "git"}), gitea.repository_url());
    let secret = json!({"metadata": metadata, "stringData": {"url": url, "token": gitea.token}});
    create(admin, "Secret", "v1", secret).await;
    let annotated = json!({"metadata": {"annotations": {"opsdeck.io/repository": url}}});
    patch_workload(admin, "kubectl-annotate", annotated).await;
}

/// Stores a revision with too many values, and then one that fits, which the server reads first.
/// The change of the workload starts those reads.
async fn upgrade_with_helm(admin: &Client) {
    for (version, values) in [(2, 10 * MAX_SIZE.values), (1, MAX_SIZE.values - 100)] {
        let manifest = format!(
            "kind: Deployment\nmetadata: {{name: web}}\nitems:\n{}",
            "- 1\n".repeat(values)
        );
        let info = json!({"status": "deployed"});
        let revision = json!({"name": "cart", "version": version, "info": info, "manifest": manifest});
        create(admin, "Secret", "v1", release_secret(&revision)).await;
    }
    let pod = json!({"containers": [{"name": "app", "image": "shop:10"}]});
    patch_workload(admin, "helm", json!({"spec": {"template": {"spec": pod}}})).await;
}

async fn patch_workload(admin: &Client, manager: &str, patch: Value) {
    let parameters = PatchParams {
        field_manager: Some(manager.to_owned()),
        ..PatchParams::default()
    };
    let deployments = Api::<Deployment>::namespaced(admin.clone(), OWN);
    deployments
        .patch("web", &parameters, &Patch::Merge(patch))
        .await
        .unwrap();
}

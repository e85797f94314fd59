//! Reads custom resources and the metadata of Secrets, as far as the permissions allow.

use crate::{
    detection::{create, create_broken_pod, start_cluster},
    rbac::apply_rbac_with,
    testbed::{ADMIN, OPSDECK, TestCluster, wait_until},
    watches::access,
};
use http::{Request, header::ACCEPT};
use k8s_openapi::{
    api::core::v1::Service, apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api, Client,
    api::{Patch, PatchParams, PostParams},
    core::discovery::v2::ACCEPT_AGGREGATED_DISCOVERY_V2,
};
use opsdeck_cluster::{ObjectWatches, Permissions, ReadMode};
use serde_json::{Value, json};
use std::{fs, net::TcpListener, process::Command};

fn crd_version(name: &str, is_stored: bool) -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    json!({"name": name, "served": true, "storage": is_stored, "schema": schema})
}

/// Defines the kind Widget in a group, and creates the Widget `one`.
async fn install_widget(client: &Client, group: &str) {
    let spec = json!({
        "group": group, "scope": "Namespaced", "names": {"kind": "Widget", "plural": "widgets"},
        "versions": [crd_version("v1", true)],
    });
    let crd = json!({"metadata": {"name": format!("widgets.{group}")}, "spec": spec});
    let crd: CustomResourceDefinition = serde_json::from_value(crd).unwrap();
    let crds = Api::all(client.clone());
    crds.create(&PostParams::default(), &crd).await.unwrap();
    let api_version = format!("{group}/v1");
    wait_until("the kind is served", async || {
        // The aggregated discovery is updated separately.
        let request = Request::get("/apis").header(ACCEPT, ACCEPT_AGGREGATED_DISCOVERY_V2);
        let groups = client.request_text(request.body(Vec::new()).unwrap()).await.unwrap();
        groups.contains(&format!("\"{group}\"")) && client.list_api_group_resources(&api_version).await.is_ok()
    })
    .await;
    create(client, "Widget", &api_version, json!({"metadata": {"name": "one"}})).await;
}

fn widgets(watches: &ObjectWatches) -> Vec<String> {
    let objects = watches.cluster().dynamic_objects.into_iter();
    let widgets = objects.filter(|object| object.kind == "Widget");
    let name = |api_version: &str, name: &Option<String>| format!("{api_version} {}", name.as_ref().unwrap());
    widgets
        .map(|widget| name(&widget.api_version, &widget.metadata.name))
        .collect()
}

async fn read(cluster: &TestCluster, token: &str, mode: ReadMode) -> ObjectWatches {
    let access = access(cluster.kubeconfig(token));
    let mut watches = ObjectWatches::read(&access, &[], mode).await.unwrap();
    watches.wait_until_listed(|_, _| {}).await.unwrap();
    watches
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits for timers"]
async fn later_kinds_and_changes_are_seen() {
    let (cluster, client) = start_cluster().await;
    let service = json!({"metadata": {"name": "cart"}, "spec": {"selector": {"app": "cart"}, "ports": [{"port": 80}]}});
    create(&client, "Service", "v1", service).await;
    let watches = read(&cluster, ADMIN, ReadMode::Watch).await;
    install_widget(&client, "example.com").await;
    wait_until("the kind is found", async || {
        widgets(&watches) == ["example.com/v1 one"]
    })
    .await;
    create(
        &client,
        "Widget",
        "example.com/v1",
        json!({"metadata": {"name": "two"}}),
    )
    .await;
    wait_until("the kind is watched", async || widgets(&watches).len() == 2).await;

    let services: Api<Service> = Api::namespaced(client, "shop");
    let patch = Patch::Merge(json!({"spec": {"selector": {"app": "cart-2"}}}));
    services.patch("cart", &PatchParams::default(), &patch).await.unwrap();
    wait_until("the change is recorded", async || {
        let changes = watches.cluster().observed_changes;
        changes.iter().any(|change| change.resource.name == "cart")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits through an outage"]
async fn broken_conversion_webhook_is_not_checked() {
    let (cluster, client) = start_cluster().await;
    install_widget(&client, "example.com").await;
    install_widget(&client, "broken.example.com").await;
    // The webhook accepts connections, and never responds.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    let webhook = json!({"conversionReviewVersions": ["v1"], "clientConfig": {"url": url}});
    let versions = [crd_version("v2", false), crd_version("v1", true)];
    let conversion = json!({"strategy": "Webhook", "webhook": webhook});
    let patch = Patch::Merge(json!({"spec": {"versions": versions, "conversion": conversion}}));
    let crds: Api<CustomResourceDefinition> = Api::all(client);
    let params = PatchParams::default();
    crds.patch("widgets.broken.example.com", &params, &patch).await.unwrap();
    wait_until("only the broken kind is missing", async || {
        let watches = read(&cluster, ADMIN, ReadMode::Once).await;
        watches.unavailable() == ["widgets.broken.example.com"] && widgets(&watches) == ["example.com/v1 one"]
    })
    .await;
}

/// Reads a cluster with a Secret and two custom kinds, of which one is in a well-known group.
async fn read_with(permissions: Permissions) -> (TestCluster, ObjectWatches) {
    let (cluster, client) = start_cluster().await;
    install_widget(&client, "example.com").await;
    install_widget(&client, "argoproj.io").await;
    let metadata = json!({"name": "token", "labels": {"owner": "helm"}, "annotations": {"copy": "hunter2"}});
    let secret = json!({"metadata": metadata, "stringData": {"password": "hunter2"}});
    create(&client, "Secret", "v1", secret).await;
    let token = apply_rbac_with(&cluster, permissions).await;
    let watches = read(&cluster, &token, ReadMode::Watch).await;
    wait_until("all lists have ended", async || watches.unavailable().is_empty()).await;
    (cluster, watches)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn default_permissions_cover_well_known_groups() {
    let permissions = Permissions {
        diagnosis: true,
        ..Permissions::default()
    };
    let (_cluster, watches) = read_with(permissions).await;
    assert_eq!(watches.refused(), ["secrets", "configmaps", "widgets.example.com"]);
    assert_eq!(widgets(&watches), ["argoproj.io/v1 one"]);
    let objects = watches.cluster();
    assert!(!objects.secrets.is_known());
    assert!(objects.dynamic_objects.iter().any(|object| object.kind == "APIService"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn all_permissions_leave_nothing_unchecked() {
    let permissions = Permissions {
        diagnosis: true,
        secret_metadata: true,
        all_groups: true,
        ..Permissions::default()
    };
    let (_cluster, watches) = read_with(permissions).await;
    assert_eq!(watches.unchecked(), [""; 0]);
    assert_eq!(widgets(&watches).len(), 2);
    let secrets = format!("{:?}", watches.cluster().secrets);
    assert!(secrets.contains("helm") && !secrets.contains("hunter2"), "{secrets}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn namespace_user_gets_namespace_of_context() {
    const RBAC: &str = "rbac.authorization.k8s.io/v1";
    let (cluster, client) = start_cluster().await;
    create_broken_pod(&client, "checkout").await;
    let rules = json!([{"apiGroups": ["*"], "resources": ["*"], "verbs": ["list"]}]);
    create(
        &client,
        "Role",
        RBAC,
        json!({"metadata": {"name": "list"}, "rules": rules}),
    )
    .await;
    let binding = json!({
        "metadata": {"name": "list"}, "roleRef": {"kind": "Role", "name": "list"},
        "subjects": [{"kind": "User", "name": "opsdeck"}],
    });
    create(&client, "RoleBinding", RBAC, binding).await;
    let kubeconfig = cluster.kubeconfig(OPSDECK);
    let text = fs::read_to_string(&kubeconfig).unwrap();
    fs::write(&kubeconfig, text.replace("user: user}", "user: user, namespace: shop}")).unwrap();
    let mut text = String::new();
    wait_until("the permission is granted", async || {
        let mut command = Command::new(crate::OPSDECK);
        let output = command
            .args(["diagnose", "--kubeconfig"])
            .arg(&kubeconfig)
            .output()
            .unwrap();
        text = String::from_utf8(output.stdout).unwrap();
        output.status.code() == Some(1)
    })
    .await;
    for part in [
        "(context test, only namespace shop, ",
        "Pod shop/checkout: image not found",
        "you may not read them: namespaces other than shop, ",
    ] {
        assert!(text.contains(part), "{text}");
    }
}

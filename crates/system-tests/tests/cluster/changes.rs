//! The changes that watches see, with the `managedFields` of a real API server.

use crate::{
    testbed::{ADMIN, TestCluster, wait_until},
    watches::access,
};
use k8s_openapi::api::core::v1::Service;
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use opsdeck_cluster::ObjectWatches;
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn patched_selector_appears_with_its_manager() {
    let cluster = TestCluster::start().await;
    cluster.create_namespace("shop").await;
    let services: Api<Service> = Api::namespaced(cluster.client(ADMIN).await, "shop");
    let spec = json!({"selector": {"app": "web"}, "ports": [{"name": "http", "port": 80}]});
    let service =
        Patch::Apply(json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": spec}));
    services
        .patch("web", &PatchParams::apply("helm"), &service)
        .await
        .unwrap();
    let access = access(cluster.kubeconfig(ADMIN));
    let mut watches = ObjectWatches::connect(&access, &["shop".into()]).await.unwrap();
    watches.wait_until_listed(|_, _| {}).await.unwrap();

    for (manager, spec) in [
        ("kubectl-patch", json!({"selector": {"app": "wbe"}})),
        ("kubectl-edit", json!({"ports": [{"port": 80, "targetPort": 81}]})),
    ] {
        let params = PatchParams {
            field_manager: Some(manager.into()),
            ..PatchParams::default()
        };
        let patch = Patch::Strategic(json!({"spec": spec}));
        services.patch("web", &params, &patch).await.unwrap();
    }
    services.delete("web", &DeleteParams::default()).await.unwrap();

    let changes = || {
        let mut changes = watches.cluster().observed_changes;
        changes.retain(|change| change.resource.namespace == "shop");
        changes
    };
    wait_until("the journal has all changes", async || changes().len() >= 3).await;
    let changes = changes();
    let seen: Vec<_> = changes
        .iter()
        .map(|change| (change.field.as_str(), change.from.as_deref(), change.manager.as_deref()))
        .collect();
    let expected = [
        ("spec.selector.app", Some("web"), Some("kubectl-patch")),
        ("spec.ports[http].targetPort", Some("80"), Some("kubectl-edit")),
        ("metadata.deletionTimestamp", None, None),
    ];
    assert_eq!(seen, expected);
}

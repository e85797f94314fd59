//! The remedies of the rules from the proposal to the undo.

use super::{
    ALL_RULES, Setup, WORKLOAD_RULES, action, apply, context, executor,
    fixtures::{Namespace, call},
};
use crate::testbed::wait_until;
use http::Method;
use opsdeck_cluster::executor::{Executor, FixCluster as _, FixContext};
use opsdeck_diagnosis::{ResourceRef, clean_manifest};
use opsdeck_domain::fixes::view;
use opsdeck_remediation::{ObjectRef, PreparedFix, Progress};
use serde_json::{Value, json};

const ADMISSION_RULES: &str = include_str!("../../../../../deploy/chart/files/remediation-admission-rules.yaml");
const GROUP_RULES: &str = include_str!("../../../../../deploy/chart/files/remediation-groups-rules.yaml");

#[tokio::test]
#[ignore = "needs etcd and kube-apiserver"]
async fn remedies_run_and_are_undone() {
    let setup = Setup::new().await;
    let groups = GROUP_RULES.replace("API_GROUPS", "example.com");
    let rules = [WORKLOAD_RULES, ALL_RULES, ADMISSION_RULES, &groups];
    let executor = &executor(&setup.cluster, &setup.admin, "remedies", &rules).await;
    let (namespace, _) = &setup.namespace("shop", "Deployment").await;
    guards_are_lifted(executor, &setup).await;
    configuration_is_restored(executor, namespace).await;
    custom_resource_is_set_back(executor, &setup).await;
}

async fn prepare(executor: &Executor, object: &ObjectRef, params: &str) -> PreparedFix {
    let mut target = ResourceRef::new(&object.kind, &object.namespace, &object.name);
    target.group = object.custom_api().unwrap_or_default().0.into();
    let context = FixContext {
        is_from_rules: true,
        ..context(object)
    };
    let fix = executor
        .prepare(&target, &[action("RevertField", params)], context)
        .await;
    serde_json::from_value(json!(fix.unwrap())).unwrap()
}

/// Applies and undoes a fix. Returns the object in between, the fix and its undo.
async fn run(executor: &Executor, object: &ObjectRef, params: &str) -> (Value, PreparedFix, PreparedFix) {
    let read = async || executor.read(object).await.unwrap().map(clean_manifest);
    let (before, fix) = (read().await, prepare(executor, object, params).await);
    assert!(fix.is_checked_by_server, "{object}");
    assert_eq!(read().await, before);
    apply(executor, &fix).await.unwrap();
    assert!(matches!(
        executor.progress(&fix).await.unwrap(),
        Progress::Done | Progress::Pending(_)
    ));
    let fixed = read().await.unwrap_or_default();
    let undo = executor
        .prepare_undo(&fix, fix.operations.len(), context(object))
        .await
        .unwrap();
    apply(executor, &undo).await.unwrap();
    assert_eq!(read().await, before);
    (fixed, fix, undo)
}

async fn guards_are_lifted(executor: &Executor, setup: &Setup) {
    // Without rules, the API server never calls the webhook.
    let webhook = json!({
        "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "clientConfig": {"service": {"namespace": "shop", "name": "hook"}},
    });
    for (kind, namespace, mut manifest) in [
        ("ResourceQuota", "shop", json!({"spec": {"hard": {"pods": "0"}}})),
        (
            "LimitRange",
            "shop",
            json!({"spec": {"limits": [{"type": "Pod", "max": {"cpu": "1"}}]}}),
        ),
        ("NetworkPolicy", "shop", json!({"spec": {"podSelector": {}}})),
        ("MutatingWebhookConfiguration", "", json!({"webhooks": [webhook]})),
    ] {
        let object = ObjectRef::new(kind, namespace, "guard");
        manifest["metadata"]["name"] = "guard".into();
        call(
            &setup.admin,
            Method::POST,
            &object.collection_url().unwrap(),
            Some(&manifest),
        )
        .await;
        assert!(
            !prepare(&setup.reader, &object, "field=object")
                .await
                .is_checked_by_server
        );
        assert_eq!(run(executor, &object, "field=object").await.0, Value::Null);
    }
    let webhooks = ObjectRef::new("MutatingWebhookConfiguration", "", "guard");
    let (fixed, ..) = run(executor, &webhooks, "field=webhooks[a.example.com]").await;
    assert_eq!(fixed["webhooks"], Value::Null);
    let label = "field=metadata.labels[pod-security.kubernetes.io/enforce];value=baseline";
    let (fixed, ..) = run(executor, &ObjectRef::new("Namespace", "", "shop"), label).await;
    assert_eq!(
        fixed["metadata"]["labels"]["pod-security.kubernetes.io/enforce"],
        "baseline"
    );
}

async fn configuration_is_restored(executor: &Executor, namespace: &Namespace) {
    let data = json!({"app.yaml": "level: info\npassword: swordfish\n", "API_TOKEN": "tunafish"});
    namespace
        .create("ConfigMap", "edited", None, json!({"data": {"app.yaml": "a\n"}}))
        .await;
    let manifest = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "gone"}, "data": data});
    for (name, field, value) in [
        ("edited", "data[app.yaml]", &data["app.yaml"]),
        ("gone", "object", &manifest),
    ] {
        let params = format!("field={field};value={value};restart=Deployment/web");
        let (fixed, fix, undo) = run(executor, &namespace.object("ConfigMap", name), &params).await;
        assert_eq!(fixed["data"]["app.yaml"], data["app.yaml"]);
        for fix in [fix, undo] {
            assert_eq!(
                Vec::from_iter(fix.operations.iter().map(|it| &*it.object.name)),
                [name, "web"]
            );
            let shown = json!([
                view::masked_actions(&fix.actions, &fix.credentials),
                view::operation(&fix, &fix.operations[0]),
                view::usable_commands(&fix, &fix.commands),
                view::usable_commands(&fix, &fix.undo_commands),
            ]);
            assert!(!shown.to_string().contains("fish"), "{shown}");
        }
    }
}

async fn custom_resource_is_set_back(executor: &Executor, setup: &Setup) {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let definition = json!({"metadata": {"name": "indices.example.com"}, "spec": {
        "group": "example.com", "scope": "Namespaced", "names": {"kind": "Index", "plural": "indices"},
        "versions": [{"name": "v2", "served": true, "storage": true, "schema": schema}],
    }});
    let post = async |url: &str, body: &Value| call(&setup.admin, Method::POST, url, Some(body)).await;
    post("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", &definition).await;
    let metadata = json!({"name": "main", "namespace": "shop"});
    let index = json!({"apiVersion": "example.com/v2", "kind": "Index", "metadata": metadata, "spec": {"limits": {"shards": 0}}});
    let object = ObjectRef::of(&index);
    wait_until("the kind is served", async || executor.read(&object).await.is_ok()).await;
    post("/apis/example.com/v2/namespaces/shop/indices", &index).await;
    let (fixed, ..) = run(executor, &object, "field=spec.limits.shards;value=3").await;
    assert_eq!(fixed["spec"]["limits"]["shards"], 3);
}

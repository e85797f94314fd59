//! A team that reads large objects stops nobody else.

use super::lab::Lab;
use crate::{
    server::{KEYS, TestServer},
    testbed::{ADMIN, wait_until},
};
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, GroupVersionKind},
};
use opsdeck_cluster::object_limits::MAX_VALUES;
use opsdeck_testkit::calls::{FOREIGN, OWN};
use serde_json::{Value, json};
use std::thread;

/// Half of the memory that the chart allows.
const MAX_MEBIBYTES: u64 = 384;

async fn create(api: &Api<DynamicObject>, object: Value) {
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
    create(&Api::all_with(admin.clone(), &definitions), definition).await;
    let widgets = Api::<DynamicObject>::namespaced_with(admin.clone(), OWN, &resource("example.test", "Widget"));
    wait_until("the kind is served", async || {
        widgets.list(&Default::default()).await.is_ok()
    })
    .await;
    widgets
}

#[ignore = "overload: needs kube-apiserver and helm"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_reads_stop_no_other_team() {
    let lab = Lab::new().await;
    let widgets = install_widgets(&lab.admin).await;
    // The last two fill the 1.5 MiB that etcd allows.
    let objects = [
        ("fitting", json!(vec![1; MAX_VALUES - 1000])),
        ("numbers", json!(vec![1; 700_000])),
        ("texts", json!(vec!["\n"; 300_000])),
    ];
    for (name, items) in objects {
        let (metadata, spec) = (json!({"name": name}), json!({"items": items}));
        let widget = json!({"apiVersion": "example.test/v1", "kind": "Widget", "metadata": metadata, "spec": spec});
        create(&widgets, widget).await;
    }
    let limited =
        |key, namespace| format!("- {{key: {key}, role: operator, name: {key}, namespaces: [{namespace}]}}\n");
    let keys = [KEYS, &limited("team-reader", OWN), &limited("team-neighbor", FOREIGN)].concat();
    let args = ["--read-objects", "--rate-limit-key=1000000"];
    let server = TestServer::start_with(&lab.cluster.kubeconfig(ADMIN), &keys, &args).await;
    server.wait_until_ready().await;
    let target = |name: &str| format!("/api/v1/objects?namespace={OWN}&kind=widgets&name={name}");
    server
        .wait_until(&target("texts"), |it| it.body["spec"]["total"] == 1)
        .await;

    let [fitting, numbers, texts] = thread::scope(|scope| {
        let read = |name| server.send("team-reader", "GET", &target(name), "");
        let reads = scope.spawn(move || ["fitting", "numbers", "texts"].map(read));
        loop {
            let response = server.send("team-neighbor", "GET", "/api/v1/workloads", "");
            assert_eq!(response.status, 200, "{}", response.text);
            if reads.is_finished() {
                return reads.join().unwrap();
            }
        }
    });
    let limit = "more than 200000 keys and values";
    assert!(
        fitting.text.contains("[1,1,") && !fitting.text.contains(limit),
        "{}",
        fitting.text
    );
    for response in [numbers, texts] {
        assert!(
            response.status == 200 && response.text.contains(limit),
            "{}",
            response.text
        );
    }
    let peak = server.peak_memory();
    let kibibytes: u64 = peak.trim_end_matches(|c: char| !c.is_ascii_digit()).parse().unwrap();
    assert!(kibibytes >> 10 < MAX_MEBIBYTES, "{peak}");
}

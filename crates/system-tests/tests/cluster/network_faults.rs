//! Random network faults while objects change. Afterwards the catalog must equal a fresh list.
//!
//! Each schedule is determined by a seed, which is part of the failure message.
//! `OPSDECK_SEED` and `OPSDECK_SCHEDULES` select the schedules to run.

use crate::{
    catalog::{issue, new_catalog, versions},
    objects::objects,
    proxy::{Mode, Proxy},
    testbed::{ADMIN, TestCluster, wait_until},
    watches::access,
};
use fastrand::Rng;
use futures_util::{StreamExt as _, stream};
use kube::{
    Client,
    api::{DeleteParams, Patch, PatchParams, PostParams},
};
use opsdeck_resources::{Address, Change, Kind, Verb};
use opsdeck_store::source::{Source as _, SyncState, kubernetes::Kubernetes};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const MIN_CHANGES: u64 = 120;
const MIN_FAULTS: usize = 20;
const CONCURRENT_SCHEDULES: usize = 5;
const KINDS: [Kind; 2] = [Kind::Issue, Kind::ConfigMap];

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "slow: waits through an outage"]
async fn catalog_recovers_from_network_faults() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|kind| kind == Kind::Issue).await;
    let variable = |name: &str| std::env::var(name).ok().and_then(|text| text.parse::<u64>().ok());
    let first = variable("OPSDECK_SEED").unwrap_or(1);
    let count = variable("OPSDECK_SCHEDULES").unwrap_or(10);
    stream::iter(first..first + count)
        .for_each_concurrent(CONCURRENT_SCHEDULES, async |seed| run_schedule(&cluster, seed).await)
        .await;
}

async fn run_schedule(cluster: &TestCluster, seed: u64) {
    let namespace = format!("seed-{seed}");
    cluster.create_namespace(&namespace).await;
    let mut rng = Rng::with_seed(seed);
    let proxy = Proxy::start(cluster.ports.api, seed).await;
    if rng.bool() {
        proxy.set_mode(Mode::Faulty);
    }
    let catalog = new_catalog();
    let access = access(cluster.kubeconfig_via(ADMIN, proxy.port));
    let source = Kubernetes::connect(&access, vec![namespace.clone()], catalog.clone())
        .await
        .unwrap();

    let client = cluster.client(ADMIN).await;
    for step in 0..10 * MIN_CHANGES {
        match rng.u8(0..30) {
            0 => proxy.set_mode(Mode::Closed),
            1..4 => proxy.set_mode(Mode::Faulty),
            4 => proxy.set_mode(Mode::Forward),
            _ => {}
        }
        change_object(&client, &source, &namespace, step, &mut rng).await;
        if step >= MIN_CHANGES && proxy.faults() >= MIN_FAULTS {
            break;
        }
    }
    assert!(proxy.faults() >= MIN_FAULTS, "seed {seed}: too few faults");
    proxy.set_mode(Mode::Forward);

    wait_until(&format!("seed {seed}: the catalog is current"), async || {
        // Listed each time, because a delayed write may still arrive.
        let mut expected = BTreeMap::new();
        for kind in KINDS {
            expected.extend(cluster.versions(kind).await);
        }
        expected.retain(|address, _| address.namespace == namespace);
        assert!(!expected.is_empty(), "seed {seed}: no objects left to compare");
        versions(&catalog) == expected && KINDS.iter().all(|kind| source.sync_state(*kind) == SyncState::Current)
    })
    .await;
}

/// Changes a random object, directly or through the source.
async fn change_object(client: &Client, source: &Kubernetes, namespace: &str, step: u64, rng: &mut Rng) {
    let (kind, name, body) = if rng.u8(0..8) == 0 {
        let body = json!({"data": {"entries": "[]"}});
        (Kind::ConfigMap, "chatcli-cost-ledger".to_owned(), body)
    } else {
        (Kind::Issue, format!("issue-{}", rng.u8(0..12)), issue())
    };
    let address = Address {
        kind,
        namespace: namespace.to_owned(),
        name,
    };
    let patch: Value = json!({"metadata": {"annotations": {"example.com/step": step.to_string()}}});
    let api = objects(client, kind, Some(namespace));
    let exists = api.get_opt(&address.name).await.unwrap().is_some();
    if rng.u8(0..5) == 0 {
        let verb = match (exists, rng.u8(0..4)) {
            (false, _) => Verb::Create(body),
            (true, 0) => Verb::Delete,
            (true, _) => Verb::Patch(patch),
        };
        let change = Change {
            address,
            precondition: None,
            verb,
        };
        // May fail before or after the API server has applied it.
        let _ = source.write(change).await;
        return;
    }
    let result = if !exists {
        let mut object = body;
        object["apiVersion"] = kind.api_version().into();
        object["kind"] = kind.as_str().into();
        object["metadata"] = json!({"name": address.name});
        let object = serde_json::from_value(object).unwrap();
        api.create(&PostParams::default(), &object).await.map(drop)
    } else if rng.u8(0..4) == 0 {
        api.delete(&address.name, &DeleteParams::default()).await.map(drop)
    } else {
        let params = PatchParams::default();
        api.patch(&address.name, &params, &Patch::Merge(patch)).await.map(drop)
    };
    match result {
        // A write whose connection broke may have created or deleted the object in the meantime.
        Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => {}
        result => result.unwrap(),
    }
}

//! Reads the CPU and memory of pods and nodes from `metrics.k8s.io`.

use super::{
    get_json,
    readings::{Reading, container_of, parse, usage},
};
use futures_util::future::join_all;
use kube::Client;
use opsdeck_diagnosis::{ResourceRef, Signal};
use serde::Deserialize;
use std::time::Duration;

const API: &str = "/apis/metrics.k8s.io/v1beta1";
const LIST_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Deserialize)]
struct MetricsList {
    items: Vec<Item>,
}

/// The metrics of a pod, a node or a container.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Item {
    metadata: Metadata,
    /// The name of a container.
    name: String,
    usage: Usage,
    containers: Vec<Item>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Metadata {
    namespace: String,
    name: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Usage {
    cpu: String,
    memory: String,
}

/// Returns nothing if the API is absent or refused. An empty list of namespaces stands for all.
pub(super) async fn read(client: &Client, namespaces: &[String]) -> Vec<Reading> {
    let mut lists = vec![list(client, "Node", format!("{API}/nodes"))];
    for namespace in namespaces {
        lists.push(list(client, "Pod", format!("{API}/namespaces/{namespace}/pods")));
    }
    if namespaces.is_empty() {
        lists.push(list(client, "Pod", format!("{API}/pods")));
    }
    join_all(lists).await.into_iter().flatten().collect()
}

async fn list(client: &Client, kind: &str, path: String) -> Vec<Reading> {
    let list: Option<MetricsList> = get_json(client, &path, LIST_TIMEOUT).await;
    let mut readings = Vec::new();
    for item in list.into_iter().flat_map(|list| list.items) {
        let resource = ResourceRef::new(kind, &item.metadata.namespace, &item.metadata.name);
        for part in item.containers.iter().chain([&item]) {
            let cores = parse(Signal::CpuCores, &part.usage.cpu);
            let bytes = parse(Signal::MemoryBytes, &part.usage.memory);
            if item.containers.len() > 1 {
                let container = container_of(&item.metadata.namespace, &item.metadata.name, &part.name);
                readings.extend(usage(&container, cores, bytes));
            }
            readings.extend(usage(&resource, cores, bytes));
        }
    }
    readings
}

//! Reads ConfigMaps, and keeps only the host names in their values.

use super::get_json;
use futures_util::future::join_all;
use k8s_openapi::{List, api::core::v1::ConfigMap};
use kube::Client;
use opsdeck_diagnosis::{Cluster, ResourceRef, named_hosts};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// ConfigMaps that one round reads. Each can have 1 MiB.
const MAX_READS: usize = 20;
const MAX_HOSTS: usize = 200;

/// The hosts of each ConfigMap, with the resourceVersion that the watch had at the read.
#[derive(Default)]
pub(super) struct ConfigHosts(BTreeMap<ResourceRef, (Option<String>, Vec<String>)>);

impl ConfigHosts {
    pub(super) fn hosts(&self) -> BTreeMap<ResourceRef, Vec<String>> {
        let with_hosts = self.0.iter().filter(|(_, (_, hosts))| !hosts.is_empty());
        (with_hosts.map(|(map, (_, hosts))| (map.clone(), hosts.clone()))).collect()
    }

    /// Reads the new and changed ones among `maps`. Without the right to list ConfigMaps,
    /// the cluster has none, and nothing is requested.
    pub(super) async fn read(&mut self, client: &Client, cluster: &Cluster, maps: &[ResourceRef], limit: Duration) {
        if maps.is_empty() && self.0.is_empty() {
            return;
        }
        let mut reads = Vec::new();
        for (map, version) in self.outdated(cluster, maps) {
            reads.push(async move {
                // The chart grants `list`, but not `get`.
                let ResourceRef { namespace, name, .. } = &map;
                let path = format!("/api/v1/namespaces/{namespace}/configmaps?fieldSelector=metadata.name%3D{name}");
                let list: List<ConfigMap> = get_json(client, &path, limit).await?;
                Some((map, (version, hosts_of(&list))))
            });
        }
        let read = join_all(reads).await;
        self.0.extend(read.into_iter().flatten());
    }

    /// Returns the ConfigMaps to read with their versions, and forgets the deleted ones.
    fn outdated(&mut self, cluster: &Cluster, maps: &[ResourceRef]) -> Vec<(ResourceRef, Option<String>)> {
        let mut versions = BTreeMap::new();
        for map in cluster.config_maps.iter() {
            let [namespace, name] = [&map.namespace, &map.name].map(|text| text.as_deref().unwrap_or_default());
            versions.insert(ResourceRef::new("ConfigMap", namespace, name), &map.resource_version);
        }
        self.0.retain(|map, _| versions.contains_key(map));
        let mut seen = BTreeSet::new();
        let outdated = maps.iter().filter(|map| seen.insert(*map)).filter_map(|map| {
            let version = *versions.get(map)?;
            let is_current = self.0.get(map).is_some_and(|(known, _)| known == version);
            (!is_current).then(|| (map.clone(), version.clone()))
        });
        outdated.take(MAX_READS).collect()
    }
}

fn hosts_of(list: &List<ConfigMap>) -> Vec<String> {
    let values = list.items.iter().flat_map(|map| map.data.iter().flatten());
    let hosts: BTreeSet<String> = values.flat_map(|(_, value)| named_hosts(value)).collect();
    hosts.into_iter().take(MAX_HOSTS).collect()
}

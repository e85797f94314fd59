//! Possible clients that the graph lacks, because their settings have a name but no address.
//!
//! A name can be any word, so no rule uses a mention. People and models can check it.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde_json::Value;

use crate::{
    facts::{Cluster, Index, Workload, config::config_maps, metadata::name},
    model::ResourceRef,
};

/// Returns the other workloads of the namespace whose commands, variables or ConfigMaps name a
/// Service of a workload. `maps` has the whole ConfigMaps of that namespace.
pub fn mentions(cluster: &Cluster, resource: &ResourceRef, maps: &[Value], now: Timestamp) -> Vec<ResourceRef> {
    let part = cluster.objects_in(&BTreeSet::from([resource.namespace.as_str()]));
    let index = Index::of_part(cluster, &part, now);
    let Some(workload) = index.workload(resource) else {
        return Vec::new();
    };
    let services: BTreeSet<_> = workload.services.iter().map(|it| name(&it.metadata)).collect();
    let names_service = |text: &str| {
        let mut words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c));
        words.any(|word| services.contains(word))
    };
    let mut naming_maps = BTreeSet::new();
    for map in maps {
        let values = map["data"].as_object().into_iter().flatten();
        if values.filter_map(|(_, value)| value.as_str()).any(names_service) {
            naming_maps.extend(map["metadata"]["name"].as_str());
        }
    }
    let callers = index.callers(resource);
    let mut found = Vec::new();
    for other in index.workloads_in(&resource.namespace) {
        let has_mention =
            settings(other).any(names_service) || config_maps(other).any(|map| naming_maps.contains(map.name.as_str()));
        if has_mention && other.resource != *resource && !callers.contains(&other.resource) {
            found.push(other.resource.clone());
        }
    }
    found
}

fn settings<'a>(workload: &Workload<'a>) -> impl Iterator<Item = &'a str> + use<'a> {
    workload.containers().flat_map(|container| {
        let variables = container.env.iter().flatten().filter_map(|it| it.value.as_ref());
        let arguments = container.command.iter().chain(&container.args).flatten();
        variables.chain(arguments).map(String::as_str)
    })
}

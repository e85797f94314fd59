//! Searches the metadata of the objects of all kinds.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::{
    cluster::Cluster,
    metadata::{name, namespace},
};
use crate::model::ResourceRef;

/// Returns the objects whose metadata match, except for events.
pub(crate) fn find_objects(cluster: &Cluster, matches: fn(&ObjectMeta) -> bool) -> Vec<(ResourceRef, &ObjectMeta)> {
    let built_in = (cluster.metadata()).flat_map(|list| list.objects.map(move |metadata| (list.kind, metadata)));
    let secrets = cluster.secrets.iter().map(|metadata| ("Secret", &**metadata));
    let config_maps = cluster.config_maps.iter().map(|metadata| ("ConfigMap", &**metadata));
    let found = (built_in.chain(secrets).chain(config_maps)).filter(|(_, metadata)| matches(metadata));
    let found = found.map(|(kind, metadata)| (ResourceRef::new(kind, namespace(metadata), name(metadata)), metadata));
    let dynamic = (cluster.dynamic_objects.iter()).filter(|object| matches(&object.metadata));
    let dynamic = dynamic.map(|object| (object.resource(), &object.metadata));
    found.chain(dynamic).collect()
}

//! Reads the edges of the graph from the fields of objects.

use std::borrow::Cow;

use k8s_openapi::{
    api::{core::v1::Container, networking::v1::Ingress},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};

use super::{Edge, Relation, named_hosts};
use crate::{
    facts::{
        Index, Workload,
        address::{NetworkAddress, variable_addresses},
        config::{config_maps, used_config},
        image::registry_of,
        metadata::{label, name, namespace},
        pod::node_name,
    },
    model::{Infrastructure, ResourceRef},
};

const NODE_GROUPS: &[(&str, Infrastructure)] = &[
    ("topology.kubernetes.io/zone", Infrastructure::Zone),
    ("karpenter.sh/nodepool", Infrastructure::NodePool),
    ("eks.amazonaws.com/nodegroup", Infrastructure::NodePool),
    ("alpha.eksctl.io/nodegroup-name", Infrastructure::NodePool),
    ("cloud.google.com/gke-nodepool", Infrastructure::NodePool),
    ("kubernetes.azure.com/agentpool", Infrastructure::NodePool),
    ("doks.digitalocean.com/node-pool", Infrastructure::NodePool),
    ("kops.k8s.io/instancegroup", Infrastructure::NodePool),
];

/// Labels that tell spot machines from others.
const CAPACITY_LABELS: &[&str] = &[
    "cloud.google.com/gke-spot",
    "eks.amazonaws.com/capacityType",
    "karpenter.sh/capacity-type",
    "kubernetes.azure.com/scalesetpriority",
];

/// Returns whether a label names a pool of nodes. A pool can be empty.
pub(crate) fn is_pool_label(key: &str) -> bool {
    CAPACITY_LABELS.contains(&key)
        || NODE_GROUPS
            .iter()
            .any(|(label, kind)| *label == key && matches!(kind, Infrastructure::NodePool))
}

/// Returns the objects that have a relation, with their edges.
pub(super) fn all(index: &Index<'_>, relation: Relation) -> Vec<(ResourceRef, Vec<Edge>)> {
    let cluster = index.cluster;
    let objects: Vec<_> = match relation {
        Relation::RoutesTo => return routes(index, None).collect(),
        Relation::Selects => cluster.services.iter().map(|it| ResourceRef::of(&**it)).collect(),
        Relation::BelongsTo => cluster.nodes.iter().map(|it| ResourceRef::of(&**it)).collect(),
        _ => {
            let all = (index.workloads.iter()).map(|workload| (workload, of_workload(index, workload, relation)));
            let related = all.filter(|(_, edges)| !edges.is_empty());
            return related
                .map(|(workload, edges)| (workload.resource.clone(), distinct(edges)))
                .collect();
        }
    };
    let with_edges = |object| {
        let edges = of(index, &object, relation);
        (object, edges)
    };
    objects.into_iter().map(with_edges).collect()
}

pub(super) fn of(index: &Index<'_>, object: &ResourceRef, relation: Relation) -> Vec<Edge> {
    let edges = match (relation, object.key(), index.workload(object)) {
        (_, _, Some(workload)) => Some(of_workload(index, workload, relation)),
        (Relation::Selects, ("Service", namespace, name), _) => index.service(namespace, name).map(|service| {
            let selected = index.selected_by(service);
            edges(selected.map(|it| it.resource.clone()), "spec.selector")
        }),
        (Relation::BelongsTo, ("Node", _, name), _) => index.node(name).map(|node| {
            let groups = NODE_GROUPS.iter().filter_map(|(key, kind)| {
                let group = kind.named(label(&node.metadata, key)?);
                Some(edge(group, format!("metadata.labels[{key}]")))
            });
            groups.collect()
        }),
        (Relation::RoutesTo, ..) => routes(index, Some(object))
            .find(|(route, _)| route == object)
            .map(|(_, edges)| edges),
        _ => None,
    };
    distinct(edges.unwrap_or_default())
}

fn distinct(mut edges: Vec<Edge>) -> Vec<Edge> {
    edges.sort_by(|a, b| a.to.cmp(&b.to));
    edges.dedup_by(|a, b| a.to == b.to);
    edges
}

pub(super) fn of_workload(index: &Index<'_>, workload: &Workload<'_>, relation: Relation) -> Vec<Edge> {
    let own = |kind, name: &str| ResourceRef::new(kind, &workload.resource.namespace, name);
    match relation {
        Relation::Calls => calls(index, workload),
        Relation::Reads => edges(used_config(workload), "spec.template"),
        Relation::Mounts => {
            let volumes = (workload.pods.iter()).filter_map(|pod| pod.spec.as_ref()?.volumes.as_ref());
            let claims = volumes.flatten().filter_map(|it| it.persistent_volume_claim.as_ref());
            edges(claims.map(|it| own("PersistentVolumeClaim", &it.claim_name)), "volumes")
        }
        Relation::WaitsFor => {
            let init = workload.spec().into_iter().flat_map(|spec| &spec.init_containers);
            let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '-';
            let words = init.flatten().flat_map(arguments).flat_map(|it| it.split(is_separator));
            let jobs = words.map(|word| own("Job", word));
            let others = jobs.filter(|job| *job != workload.resource && index.workload(job).is_some());
            edges(others, "initContainers")
        }
        Relation::RunsOn => {
            let nodes = workload.pods.iter().filter_map(|pod| node_name(pod));
            edges(nodes.map(|node| ResourceRef::new("Node", "", node)), "nodeName")
        }
        Relation::PullsFrom => {
            let images = workload.containers().filter_map(|it| it.image.as_deref());
            edges(images.map(registry_of), "image")
        }
        Relation::RoutesTo | Relation::Selects | Relation::BelongsTo | Relation::FailsWith => Vec::new(),
    }
}

fn calls(index: &Index<'_>, workload: &Workload<'_>) -> Vec<Edge> {
    let mut edges = Vec::new();
    let mut add = |NetworkAddress { host, port }: NetworkAddress<'_>, field: &dyn Fn() -> String| {
        let targets = named_hosts::resolve(index, &workload.resource.namespace, host).into_iter();
        edges.extend(targets.map(|to| Edge {
            port,
            ..edge(to, field())
        }));
    };
    for container in workload.containers() {
        for variable in container.env.iter().flatten() {
            for address in variable_addresses(&variable.name, variable.value.as_deref().unwrap_or_default()) {
                add(address, &|| format!("env[{}]", variable.name));
            }
        }
        for host in arguments(container).flat_map(|argument| named_hosts(argument)) {
            add(
                NetworkAddress {
                    host: &host,
                    port: None,
                },
                &|| "args".into(),
            );
        }
    }
    for config_map in config_maps(workload) {
        for host in index.cluster.config_hosts.get(&config_map).into_iter().flatten() {
            add(NetworkAddress { host, port: None }, &|| {
                format!("configMap[{}]", config_map.name)
            });
        }
    }
    edges
}

fn arguments(container: &Container) -> impl Iterator<Item = &String> {
    container.command.iter().chain(&container.args).flatten()
}

/// With `wanted`, leaves out the routes of other kinds and names.
fn routes<'a>(
    index: &Index<'a>,
    wanted: Option<&'a ResourceRef>,
) -> impl Iterator<Item = (ResourceRef, Vec<Edge>)> + use<'a> {
    let cluster = index.cluster;
    let fits = move |kind: &str, metadata: &ObjectMeta| {
        wanted.is_none_or(|it| it.kind == kind && it.key() == (kind, namespace(metadata), name(metadata)))
    };
    let ingresses = cluster.ingresses.iter().filter(move |it| fits("Ingress", &it.metadata));
    let ingresses = ingresses.map(|it| (ResourceRef::of(&**it), edges(ingress_backends(it), "spec.rules")));
    let others = cluster
        .dynamic_objects
        .iter()
        .filter(move |it| fits(&it.kind, &it.metadata));
    let others = others.filter_map(|object| {
        let backends = object.summary().links.as_ref()?.backends.clone();
        Some((object.resource(), edges(backends, "spec")))
    });
    let webhooks = cluster.webhooks.iter();
    let webhooks = webhooks.map(|it| (it.resource.clone(), edges(it.services.clone(), "webhooks")));
    ingresses.chain(others).chain(webhooks)
}

pub(crate) fn ingress_backends(ingress: &Ingress) -> Vec<ResourceRef> {
    let rules = ingress.spec.iter().flat_map(|spec| &spec.rules).flatten();
    let paths = rules.flat_map(|rule| &rule.http).flat_map(|http| &http.paths);
    let default = ingress.spec.iter().flat_map(|spec| &spec.default_backend);
    let backends = paths.map(|path| &path.backend).chain(default);
    let services = backends.flat_map(|backend| &backend.service);
    services
        .map(|service| ResourceRef::new("Service", namespace(&ingress.metadata), &service.name))
        .collect()
}

fn edge(to: ResourceRef, field: impl Into<Cow<'static, str>>) -> Edge {
    let field = field.into();
    Edge { to, field, port: None }
}

fn edges(targets: impl IntoIterator<Item = ResourceRef>, field: &'static str) -> Vec<Edge> {
    targets.into_iter().map(|to| edge(to, field)).collect()
}

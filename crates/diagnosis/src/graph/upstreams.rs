//! Finds the workloads behind the upstreams in the access logs of proxies.

use std::cell::LazyCell;

use foldhash::HashMap;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Service;

use super::{Relation, claims, hosts::by_name};
use crate::{
    facts::{
        Cluster, Index, Workload,
        lean::Pod,
        metadata::created,
        pod::{is_finished, is_ready, ready_since},
        service::offered_ports,
    },
    logs::upstreams::Upstream,
    model::ResourceRef,
    signals::{Link, LogCounts},
};

/// Each pair of separators in a name is tried, so their number is limited.
const MAX_SEPARATORS: usize = 16;

enum Owner<'i, 'a> {
    Pod(&'i Workload<'a>, &'a Pod),
    Service(&'a Service),
}

/// Assigns the requests in the newly counted logs of proxies to the workloads that have got them.
pub fn link_calls(counts: &mut LogCounts, cluster: &Cluster, now: Timestamp) {
    if !counts.has_unlinked_calls() {
        return;
    }
    let index = Index::without_history(cluster, now);
    let owners = LazyCell::new(|| owners_of_addresses(&index));
    counts.link(|caller, upstream| {
        let caller = index.workload(caller)?;
        let owner = if upstream.host.is_empty() {
            None
        } else {
            owners.get(upstream.host.as_str())
        };
        link(&index, caller, upstream, owner)
    });
}

fn link<'a>(
    index: &Index<'a>,
    caller: &Workload<'a>,
    upstream: &Upstream,
    owner: Option<&Owner<'_, 'a>>,
) -> Option<Link> {
    let (mut since, mut is_gone) = (Timestamp::MIN, false);
    let callee = match owner {
        Some(Owner::Pod(workload, pod)) => {
            since = created(&pod.metadata).unwrap_or(since);
            *workload
        }
        Some(Owner::Service(service)) => only_backend(index, service)?,
        None if upstream.name.is_empty() => {
            only_backend(index, by_name(index, &caller.resource.namespace, &upstream.host)?)?
        }
        None => {
            // A failure at an address that no pod has is not one of the present pods.
            is_gone = !upstream.host.is_empty();
            let service = generated_for(index, &upstream.name).or_else(|| named_after(index, caller, &upstream.name));
            only_backend(index, service?)?
        }
    };
    let serving = callee.pods.iter();
    let serving = serving.filter(|pod| !is_gone && is_ready(pod) && pod.metadata.deletion_timestamp.is_none());
    let serving_since = serving.map(|pod| ready_since(pod).unwrap_or(Timestamp::MIN)).min();
    (callee.resource != caller.resource).then(|| Link {
        callee: callee.resource.clone(),
        is_believed: claims::speaks_for(index, caller, &callee.resource),
        since,
        serving_since: serving_since.unwrap_or(Timestamp::MAX),
    })
}

fn owners_of_addresses<'i, 'a>(index: &'i Index<'a>) -> HashMap<&'a str, Owner<'i, 'a>> {
    let mut owners = HashMap::default();
    for workload in &index.workloads {
        for pod in workload.pods.iter().copied().filter(|pod| !is_finished(pod)) {
            // Pods in the network of their node share its address.
            let is_shared = pod.spec.as_ref().is_some_and(|spec| spec.host_network == Some(true));
            if !is_shared && let Some(address) = pod.status.as_ref().and_then(|it| it.pod_ip.as_deref()) {
                owners.insert(address, Owner::Pod(workload, pod));
            }
        }
    }
    for service in index.cluster.services.iter() {
        if let Some(address) = service.spec.as_ref().and_then(|spec| spec.cluster_ip.as_deref()) {
            owners.insert(address, Owner::Service(service));
        }
    }
    owners
}

/// Returns None if several workloads share the requests of a Service, as with a canary.
fn only_backend<'i, 'a>(index: &'i Index<'a>, service: &'i Service) -> Option<&'i Workload<'a>> {
    only(index.selected_by(service).filter(|it| it.is_running()))
}

/// Returns the Service for which an ingress controller has generated a name: its namespace, its
/// name and a port, joined by hyphens or underscores.
fn generated_for<'a>(index: &Index<'a>, name: &str) -> Option<&'a Service> {
    let name = name.replacen("_svc_", "_", usize::from(name.matches('_').count() > 2));
    // Names of objects have no underscores.
    let separator = if name.contains('_') { '_' } else { '-' };
    let positions = name.match_indices(separator).map(|(position, _)| position);
    let positions: Vec<_> = positions.take(MAX_SEPARATORS).collect();
    let pairs = positions
        .iter()
        .flat_map(|first| positions.iter().map(move |second| (*first, *second)));
    only(
        pairs
            .filter(|(first, second)| first < second)
            .filter_map(|(first, second)| {
                let service = index.service(&name[..first], &name[first + 1..second])?;
                let port = &name[second + 1..];
                let is_port =
                    port.parse::<u16>().is_ok() || offered_ports(service).any(|it| it.name.as_deref() == Some(port));
                is_port.then_some(service)
            }),
    )
}

/// Returns the Service after which a person has named a backend, such as `be_orders`.
fn named_after<'a>(index: &Index<'a>, proxy: &Workload<'_>, name: &str) -> Option<&'a Service> {
    let whole = name.replace('_', "-");
    let words: Vec<&str> = name.split('_').chain([whole.as_str()]).collect();
    let called = index
        .needs(&proxy.resource, Relation::Calls)
        .into_iter()
        .map(|edge| edge.to);
    let configured = called.filter(|it| it.kind == "Service" && words.contains(&it.name.as_str()));
    let find = |it: ResourceRef| index.service(&it.namespace, &it.name);
    only(configured.filter_map(find)).or_else(|| {
        let mut found = words
            .iter()
            .filter_map(|word| index.service(&proxy.resource.namespace, word));
        let first = found.next()?;
        found.all(|other| std::ptr::eq(other, first)).then_some(first)
    })
}

fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.next().is_none().then_some(first)
}

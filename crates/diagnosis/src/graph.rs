//! The graph of what depends on what.
//!
//! The edges of an object are read from its fields when they are needed. The reverse direction is
//! built once for each relation, because a healthy cluster needs few of them.

pub(crate) mod call_graph;
pub(crate) mod claims;
pub(crate) mod data;
mod edges;
pub(crate) mod errors;
pub(crate) mod hosts;
pub(crate) mod mentions;
pub(crate) mod named_hosts;
pub(crate) mod peers;
mod proxies;
pub(crate) mod upstreams;

use std::{borrow::Cow, collections::BTreeSet};

use jiff::Timestamp;
pub(crate) use opsdeck_api::dependency::Relation;

pub use self::named_hosts::named_hosts;
pub(crate) use self::{
    edges::{ingress_backends, is_pool_label},
    named_hosts::names_host,
};
use crate::{
    facts::{Cluster, Index, Workload},
    model::{Groups, ResourceRef},
};

/// A dependency of an object.
#[derive(Clone, Debug)]
pub(crate) struct Edge {
    pub to: ResourceRef,
    /// The evidence: the field of the object that shows the dependency.
    pub field: Cow<'static, str>,
    /// The port of a call, if the address has one.
    pub port: Option<u16>,
}

impl Index<'_> {
    /// Returns the objects on which an object depends in one way.
    pub(crate) fn needs(&self, object: &ResourceRef, relation: Relation) -> Vec<Edge> {
        edges::of(self, object, relation)
    }

    /// Like [`Self::needs`], for a workload that need not exist any more.
    pub(crate) fn needs_of(&self, workload: &Workload<'_>, relation: Relation) -> Vec<Edge> {
        edges::of_workload(self, workload, relation)
    }

    /// Returns the objects that depend on an object in one way.
    pub(crate) fn users(&self, object: &ResourceRef, relation: Relation) -> &[ResourceRef] {
        let reverse = || {
            let all = edges::all(self, relation).into_iter();
            Groups::new(all.flat_map(|(from, edges)| edges.into_iter().map(move |edge| (edge.to, from.clone()))))
        };
        self.users.0[relation as usize].get_or_init(reverse).get(object)
    }

    /// Returns a Service with the workloads behind it. Any other object stands for itself.
    pub(crate) fn with_backends(&self, object: &ResourceRef) -> Vec<ResourceRef> {
        let backends = self.needs(object, Relation::Selects).into_iter().map(|edge| edge.to);
        [object.clone()].into_iter().chain(backends).collect()
    }

    /// Returns the Services that a workload calls, and the workloads behind them.
    pub(crate) fn callees(&self, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
        let calls = self.needs(&workload.resource, Relation::Calls);
        let addresses = calls.iter().map(|edge| &edge.to);
        callees_among(&workload.resource, addresses, |service| self.with_backends(service))
    }

    /// Returns the workloads that call a Service, a host, or a Service of a workload.
    pub(crate) fn callers(&self, called: &ResourceRef) -> BTreeSet<&ResourceRef> {
        self.callers_with(called, |address| self.users(address, Relation::Calls))
    }

    /// Like [`Self::callers`], but `callers_of` finds the callers of each Service or host. The
    /// index therefore needs only the namespace of `called`.
    pub(crate) fn callers_with<'c, C: IntoIterator<Item = &'c ResourceRef>>(
        &self,
        called: &ResourceRef,
        callers_of: impl Fn(&ResourceRef) -> C,
    ) -> BTreeSet<&'c ResourceRef> {
        let services = self
            .workload(called)
            .into_iter()
            .flat_map(|workload| &workload.services);
        let services: Vec<_> = services.map(|service| ResourceRef::of(*service)).collect();
        let addresses = services.iter().chain([called]);
        let callers = addresses.flat_map(callers_of);
        callers.filter(|caller| *caller != called).collect()
    }

    /// Returns the workloads other than Jobs that call one of the objects, also through others.
    pub(crate) fn all_callers(&self, called: &BTreeSet<ResourceRef>) -> BTreeSet<ResourceRef> {
        let (mut found, mut open) = (BTreeSet::new(), Vec::from_iter(called));
        while let Some(callee) = open.pop() {
            let direct = self.callers(callee).into_iter();
            let serving = direct.filter(|caller| self.workload(caller).is_some_and(|it| !it.is_batch()));
            open.extend(serving.filter(|caller| !called.contains(caller) && found.insert((*caller).clone())));
        }
        found
    }
}

/// Returns the Services among the addresses that a workload calls, and the workloads behind them.
fn callees_among<'a>(
    workload: &ResourceRef,
    addresses: impl IntoIterator<Item = &'a ResourceRef>,
    with_backends: impl Fn(&ResourceRef) -> Vec<ResourceRef>,
) -> BTreeSet<ResourceRef> {
    let services = addresses.into_iter().filter(|address| address.kind == "Service");
    let callees = services.flat_map(with_backends);
    callees.filter(|callee| callee != workload).collect()
}

/// Returns the workloads that call one of the objects, directly or through others.
pub fn callers(cluster: &Cluster, called: &BTreeSet<ResourceRef>, now: Timestamp) -> BTreeSet<ResourceRef> {
    Index::new(cluster, now).all_callers(called)
}

/// Returns the Services and the direct callers of the changed objects.
pub fn dependents(cluster: &Cluster, changed: &BTreeSet<ResourceRef>, now: Timestamp) -> BTreeSet<ResourceRef> {
    let index = Index::without_history(cluster, now);
    let services = changed.iter().flat_map(|object| index.users(object, Relation::Selects));
    let callers = changed.iter().flat_map(|object| index.callers(object));
    services.chain(callers).cloned().collect()
}

//! The calls between all workloads, for readers that ask about one workload at a time.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::Timestamp;

use super::{Relation, callees_among, edges};
use crate::{
    facts::{Cluster, Index},
    model::ResourceRef,
};

/// The calls in all namespaces of a cluster. A caller can be in any namespace, so finding one takes
/// an index of the whole cluster. The graph keeps only the names from that index.
#[derive(Debug)]
pub struct CallGraph {
    /// The Services and hosts that some workload calls.
    targets: BTreeMap<ResourceRef, Target>,
}

/// The two sides of a Service or a host. Both can be large, so their pairs are not stored.
#[derive(Debug)]
struct Target {
    callers: Vec<Arc<ResourceRef>>,
    with_backends: Vec<ResourceRef>,
}

impl CallGraph {
    pub fn new(cluster: &Cluster, now: Timestamp) -> Self {
        let index = Index::without_history(cluster, now);
        let mut targets: BTreeMap<ResourceRef, Target> = BTreeMap::new();
        for (caller, calls) in edges::all(&index, Relation::Calls) {
            let caller = Arc::new(caller);
            for call in calls {
                let target = targets.entry(call.to).or_insert_with_key(|address| Target {
                    callers: Vec::new(),
                    with_backends: index.with_backends(address),
                });
                target.callers.push(Arc::clone(&caller));
            }
        }
        Self { targets }
    }

    /// Returns the workloads whose settings name a Service or a host.
    pub fn callers_of(&self, address: &ResourceRef) -> Vec<&ResourceRef> {
        let callers = self.targets.get(address).into_iter().flat_map(|it| &it.callers);
        callers.map(|caller| &**caller).collect()
    }

    /// Returns the Services and hosts that the settings of a workload name.
    pub(crate) fn addresses(&self, workload: &ResourceRef) -> Vec<&ResourceRef> {
        self.targets
            .iter()
            .filter(|(_, target)| target.callers.iter().any(|caller| **caller == *workload))
            .map(|(address, _)| address)
            .collect()
    }

    /// Returns the Services that a workload calls, and the workloads behind them.
    pub(crate) fn callees(&self, workload: &ResourceRef) -> BTreeSet<ResourceRef> {
        callees_among(workload, self.addresses(workload), |service| {
            let target = self.targets.get(service);
            target.map(|it| it.with_backends.clone()).unwrap_or_default()
        })
    }
}

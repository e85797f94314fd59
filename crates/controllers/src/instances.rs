//! The controller `instances`: runs the ChatCLI servers that Instances describe.

mod fields;
mod objects;
mod probes;
mod reconcile;
mod requests;
mod worker;

use crate::runtime::{Context, Controller, Run, reconcile_all};
use opsdeck_cluster::instances::InstanceCluster;
use opsdeck_domain::views::metrics::{INSTANCE_READY, MANAGED_INSTANCES, Sample};
use opsdeck_resources::{Instance, Typed as _};
use opsdeck_store::catalog::Snapshot;
use std::collections::BTreeSet;
use worker::Worker;

#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Instances in other namespaces are left alone.
    pub namespaces: BTreeSet<String>,
    pub objects: opsdeck_instances::Settings,
    /// Replaces the address of every Instance. Its certificate must still have the usual name.
    pub address: Option<String>,
}

#[derive(Debug)]
pub struct Instances {
    pub cluster: InstanceCluster,
    pub settings: Settings,
}

impl Controller for Instances {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move { reconcile_all(&Worker::new(self), context).await })
    }

    fn namespaces(&self) -> Vec<String> {
        self.settings.namespaces.iter().cloned().collect()
    }
}

/// Returns the gauges of the Instances in the managed namespaces.
pub fn gauges(snapshot: &Snapshot, namespaces: &[String]) -> Vec<Sample> {
    let instances = snapshot.objects::<Instance>();
    let managed = instances.filter(|instance| namespaces.iter().any(|name| name == instance.namespace()));
    let ready = |instance: &Instance| {
        let is_ready = instance.status.as_ref().is_some_and(|status| status.ready);
        INSTANCE_READY.sample(&[instance.name(), instance.namespace()], u8::from(is_ready).into())
    };
    let mut samples: Vec<_> = managed.map(ready).collect();
    samples.push(MANAGED_INSTANCES.sample(&[], samples.len() as f64));
    samples
}

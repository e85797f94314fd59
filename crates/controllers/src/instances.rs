//! The controller `instances`: runs the ChatCLI servers that Instances describe.

mod fields;
mod objects;
mod probes;
mod queue;
mod reconcile;
mod requests;
mod term;

use crate::runtime::{Context, Controller, Problem, Run};
use opsdeck_cluster::instances::{InstanceCluster, Watches};
use opsdeck_domain::metrics::{INSTANCE_READY, MANAGED_INSTANCES, Sample};
use opsdeck_resources::{Instance, Typed as _};
use opsdeck_store::catalog::Snapshot;
use std::{collections::BTreeSet, time::Duration};
use tokio::time::sleep;

/// The end of the first list of the source wakes nothing.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

const NOT_WATCHED: &str = "The objects of some Instances cannot be watched. `opsdeck rbac --manage-instances` prints \
    the permissions, and the log of the server has the reason.";
const NOT_RECONCILED: &str = "Some Instances cannot be reconciled. The log of the server has the reason.";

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
        Box::pin(async move {
            let watches = self.cluster.watch(&self.settings.namespaces);
            loop {
                if context.may_write() {
                    term::lead(self, context, &watches).await;
                }
                // A new leader reconciles all Instances.
                watches.take_changed();
                context.report(problem(&watches, None));
                tokio::select! {
                    () = context.permission_changed() => {}
                    () = sleep(POLL_INTERVAL) => {}
                }
            }
        })
    }

    fn namespaces(&self) -> Vec<String> {
        self.settings.namespaces.iter().cloned().collect()
    }
}

/// Returns the gauges of the Instances in the managed namespaces.
pub fn gauges(snapshot: &Snapshot, namespaces: &[String]) -> Vec<Sample> {
    let instances = snapshot.table::<Instance>().iter().map(|row| &*row.object);
    let managed = instances.filter(|instance| namespaces.iter().any(|name| name == instance.namespace()));
    let ready = |instance: &Instance| {
        let is_ready = instance.status.as_ref().is_some_and(|status| status.ready);
        INSTANCE_READY.sample(&[instance.name(), instance.namespace()], u8::from(is_ready).into())
    };
    let mut samples: Vec<_> = managed.map(ready).collect();
    samples.push(MANAGED_INSTANCES.sample(&[], samples.len() as f64));
    samples
}

fn problem(watches: &Watches, error: Option<String>) -> Option<Problem> {
    let unwatched = watches.failure().map(|detail| (NOT_WATCHED, detail));
    let (message, detail) = unwatched.or(error.map(|detail| (NOT_RECONCILED, detail)))?;
    Some(Problem { message, detail })
}

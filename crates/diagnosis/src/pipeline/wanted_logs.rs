//! Chooses the logs that the caller must read before a diagnosis.

use jiff::Timestamp;

use crate::{
    facts::{
        Cluster, Index, migrations,
        pod::{self, has_restarted},
    },
    model::{ContainerRef, shares},
    rules,
};

/// Returns the containers whose logs can explain a problem, most useful log first.
pub fn containers_to_explain(cluster: &Cluster, now: Timestamp) -> Vec<ContainerRef> {
    // An index of the whole cluster would take almost as long as the diagnosis.
    let mut subset = Cluster {
        nodes: cluster.nodes.clone(),
        jobs: cluster.jobs.clone(),
        ..Cluster::default()
    };
    let pods = cluster
        .pods
        .iter()
        .filter(|pod| !pod::is_ready(pod) || has_restarted(pod));
    subset.pods.extend(pods.cloned());
    // The severity follows from the status of the workload.
    subset.replica_sets = cluster.replica_sets.controllers_of(&subset.pods);
    subset.deployments = cluster.deployments.controllers_of(&subset.replica_sets);
    subset.stateful_sets = cluster.stateful_sets.controllers_of(&subset.pods);
    subset.daemon_sets = cluster.daemon_sets.controllers_of(&subset.pods);
    let containers = rules::containers_to_explain(&Index::new(&subset, now));
    let mut healthy = rules::containers_to_confirm(cluster, now);
    healthy.retain(|container| !containers.contains(container));
    let groups = [containers, healthy].map(|group| shares::take_turns(group, |container| &container.namespace));
    let mut wanted = groups.concat();
    let mut migrating = migrations::containers_to_read(cluster, now);
    migrating.retain(|container| !wanted.contains(container));
    wanted.append(&mut migrating);
    wanted
}

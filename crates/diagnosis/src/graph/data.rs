//! The places in which a workload keeps its data.

use std::collections::BTreeSet;

use super::Relation;
use crate::{
    facts::{Index, Workload, config::used_config, metadata::name, stores::is_store},
    model::ResourceRef,
};

impl Index<'_> {
    /// Returns the claims and the data stores of a workload. A stopped one has no pods to tell.
    pub(crate) fn data_of(&self, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
        let own = &workload.resource;
        let claim = |name: &str| ResourceRef::new("PersistentVolumeClaim", &own.namespace, name);
        let mut data: BTreeSet<_> = self.needs(own, Relation::Mounts).into_iter().map(|it| it.to).collect();
        let volumes = workload
            .spec()
            .into_iter()
            .flat_map(|spec| spec.volumes.iter().flatten());
        data.extend(volumes.filter_map(|it| Some(claim(&it.persistent_volume_claim.as_ref()?.claim_name))));

        let set = self.cluster.stateful_sets.find(own).and_then(|set| set.spec.as_ref());
        for template in set
            .into_iter()
            .flat_map(|it| it.volume_claim_templates.iter().flatten())
        {
            let prefix = format!("{}-{}-", name(&template.metadata), own.name);
            let is_own = |name: &&str| name.strip_prefix(&prefix).is_some_and(|it| it.parse::<u32>().is_ok());
            let claims = self.cluster.persistent_volume_claims.in_namespace(&own.namespace);
            data.extend(claims.map(|it| name(&it.metadata)).filter(is_own).map(claim));
            data.insert(claim(&format!("{prefix}0")));
        }
        let is_own_store = |it: &ResourceRef| it.namespace == own.namespace && self.workload(it).is_some_and(is_store);
        data.extend(self.callees(workload).into_iter().filter(is_own_store));
        data
    }

    /// Returns the stores that a workload calls. If their address can be in a Secret, it can be
    /// any store of its namespace.
    pub(crate) fn possible_stores(&self, workload: &Workload<'_>) -> Vec<ResourceRef> {
        let callees = self.callees(workload);
        let mut candidates = Vec::from_iter(callees.iter().filter_map(|it| self.workload(it)));
        if !candidates.iter().any(|it| is_store(it)) && used_config(workload).any(|it| it.kind == "Secret") {
            candidates.extend(self.workloads_in(&workload.resource.namespace));
        }
        let stores = candidates
            .into_iter()
            .filter(|it| is_store(it) && it.resource != workload.resource);
        stores.map(|it| it.resource.clone()).collect()
    }
}

/// Returns the mounted folders of nodes and of NFS servers.
pub(crate) fn shared_paths<'a>(workload: &Workload<'a>) -> impl Iterator<Item = &'a String> + use<'a> {
    let volumes = workload
        .spec()
        .into_iter()
        .flat_map(|spec| spec.volumes.iter().flatten());
    volumes.filter_map(|volume| {
        let of_node = volume.host_path.as_ref().map(|source| &source.path);
        of_node.or(volume.nfs.as_ref().map(|source| &source.path))
    })
}

//! Tracks which lists of a recording are complete. Rules conclude from an absence only in those.

use super::{
    kinds::{CONFIG_KINDS, Kind},
    object::Identity,
};
use opsdeck_diagnosis::Cluster;
use std::collections::BTreeSet;

/// Each namespace has this ConfigMap, and nobody records it on purpose.
const ROOT_CERTIFICATE: &str = "kube-root-ca.crt";

#[derive(Default)]
pub(super) struct Coverage {
    /// True if the recording names each kind that is incomplete.
    pub has_all_gaps: bool,
    pub is_truncated: bool,
    /// Kinds with objects that could not be read, and their namespace if it is known.
    gaps: BTreeSet<(String, Option<String>)>,
    /// Namespaces of which all ConfigMaps or Secrets were recorded.
    complete_configs: BTreeSet<(&'static str, String)>,
}

impl Coverage {
    pub(super) fn add_gap(&mut self, kind: Option<&str>, namespace: Option<&str>) {
        let gap = kind.map(|kind| (kind.to_owned(), namespace.map(str::to_owned)));
        self.gaps.extend(gap);
    }

    pub(super) fn add_object(&mut self, identity: &Identity) {
        if let Some(kind) = &identity.kind
            && identity.name.as_deref() == Some(ROOT_CERTIFICATE)
        {
            self.add_complete_list(kind, identity.namespace.as_deref());
        }
    }

    pub(super) fn add_complete_list(&mut self, kind: &str, namespace: Option<&str>) {
        let kind = CONFIG_KINDS.into_iter().find(|config| *config == kind);
        let complete = kind
            .zip(namespace)
            .map(|(kind, namespace)| (kind, namespace.to_owned()));
        self.complete_configs.extend(complete);
    }

    /// Marks the lists that can lack objects.
    pub(super) fn apply(&self, cluster: &mut Cluster) {
        for (kind, namespace) in &self.gaps {
            if let Some(kind) = Kind::find(kind, None) {
                (kind.mark_incomplete)(cluster, namespace.as_deref());
            }
        }
        let namespaces = cluster.pods.iter().filter_map(|pod| pod.metadata.namespace.as_deref());
        let namespaces: BTreeSet<_> = namespaces.collect();
        let lists = [&mut cluster.config_maps, &mut cluster.secrets];
        for (kind, list) in CONFIG_KINDS.into_iter().zip(lists) {
            if !self.has_all_configs(kind, &namespaces) {
                list.mark_incomplete(None);
            }
        }
    }

    /// Returns whether the ConfigMaps or Secrets are complete. People often record only a few.
    fn has_all_configs(&self, kind: &str, namespaces: &BTreeSet<&str>) -> bool {
        let complete = self.complete_configs.iter().filter(|(config, _)| *config == kind);
        let complete: BTreeSet<_> = complete.map(|(_, namespace)| namespace.as_str()).collect();
        let has_gap = self.gaps.iter().any(|(damaged, _)| damaged == kind);
        !has_gap && (self.has_all_gaps || !complete.is_empty() && complete.is_superset(namespaces))
    }
}

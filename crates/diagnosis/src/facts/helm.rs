//! The revisions of Helm releases, and the objects that they own.
//!
//! Helm stores each revision in a Secret or ConfigMap, and repeats its status in the labels.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::{
    Cluster,
    metadata::{annotation, created, label, name, namespace},
};
use crate::model::ResourceRef;

const NAME_PREFIX: &str = "sh.helm.release.v1.";
/// The name and the namespace of the release that owns an object. See `pkg/action/validate.go` of
/// Helm. Labels such as `app.kubernetes.io/instance` are only a habit of charts.
pub(crate) const OWNER_ANNOTATIONS: [&str; 2] = ["meta.helm.sh/release-name", "meta.helm.sh/release-namespace"];
pub(crate) const FLUX_MANAGER: &str = "helm-controller";
const FLUX_LABEL: &str = "helm.toolkit.fluxcd.io/name";

#[derive(Clone, Copy, Debug)]
pub(crate) struct Revision<'a> {
    /// Secret or ConfigMap.
    pub kind: &'a str,
    pub metadata: &'a ObjectMeta,
    pub release: &'a str,
    pub number: u32,
    pub status: &'a str,
}

impl<'a> Revision<'a> {
    fn parse(kind: &'a str, metadata: &'a ObjectMeta) -> Option<Self> {
        let (release, number) = name(metadata).strip_prefix(NAME_PREFIX)?.rsplit_once(".v")?;
        Some(Self {
            kind,
            metadata,
            release,
            number: number.parse().ok()?,
            status: label(metadata, "status")?,
        })
    }

    pub(crate) fn resource(&self) -> ResourceRef {
        ResourceRef::new(self.kind, namespace(self.metadata), name(self.metadata))
    }

    pub(crate) fn is_pending(&self) -> bool {
        self.status.starts_with("pending-") || self.status == "uninstalling"
    }

    pub(crate) fn has_succeeded(&self) -> bool {
        matches!(self.status, "deployed" | "superseded")
    }

    pub(crate) fn is_unfinished(&self) -> bool {
        self.is_pending() || self.status == "failed"
    }

    /// Returns the time at which the revision got its status.
    pub(crate) fn since(&self) -> Option<Timestamp> {
        let modified = label(self.metadata, "modifiedAt").and_then(|seconds| seconds.parse().ok());
        let modified = modified.and_then(|seconds| Timestamp::from_second(seconds).ok());
        modified.or_else(|| created(self.metadata))
    }
}

pub(crate) fn revisions(cluster: &Cluster) -> impl Iterator<Item = Revision<'_>> {
    let lists = [("Secret", &cluster.secrets), ("ConfigMap", &cluster.config_maps)].into_iter();
    lists.flat_map(|(kind, list)| list.iter().filter_map(move |metadata| Revision::parse(kind, metadata)))
}

/// Returns whether a field manager runs Helm. It has the name of the calling program, such as
/// `terraform-provider-helm_v3.0.2_x5`.
pub(crate) fn is_manager(name: &str) -> bool {
    name.contains("helm")
}

/// Returns the namespace and the name of the release that owns an object.
pub(crate) fn owner(metadata: &ObjectMeta) -> Option<(&str, &str)> {
    let [release, place] = OWNER_ANNOTATIONS.map(|key| annotation(metadata, key));
    Some((place.unwrap_or(namespace(metadata)), release?))
}

/// Returns whether Flux has written an object or a stored revision. Flux upgrades again if it finds
/// a revision that it has not made, so `helm rollback` does not last.
pub(crate) fn is_of_flux(metadata: &ObjectMeta) -> bool {
    let mut entries = metadata.managed_fields.iter().flatten();
    label(metadata, FLUX_LABEL).is_some() || entries.any(|entry| entry.manager.as_deref() == Some(FLUX_MANAGER))
}

//! The revisions of Helm releases.
//!
//! Helm stores each revision in a Secret or ConfigMap, and repeats its status in the labels.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::{
    Cluster,
    metadata::{created, label, name, namespace},
};
use crate::model::ResourceRef;

const NAME_PREFIX: &str = "sh.helm.release.v1.";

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

//! The changes that can lead to a cause.

use crate::model::change::DATA;

/// Stands for whole containers or init containers that were added or removed.
pub(crate) const CONTAINERS: &str = "whole containers";
/// Stands for the registry in the name of an image.
pub(crate) const REGISTRY: &str = "registry of image";
/// Stands for the labels of a node, as opposed to those of a pod template.
pub(crate) const NODE_LABELS: &str = "labels of node";
/// Fields that decide which program runs, and with which input.
pub(crate) const PROGRAM: &[&str] = &["image", "command", "args", "env", "envFrom", CONTAINERS, DATA];
/// Fields that an application takes addresses and credentials from.
pub(crate) const SETTINGS: &[&str] = &["command", "args", "env", "envFrom", DATA];
pub(crate) const NODE_CHOICE: &[&str] = &[
    "nodeSelector",
    "affinity",
    "tolerations",
    NODE_LABELS,
    "taints",
    "unschedulable",
];
pub(crate) const SCHEDULING: &[&str] = &[
    "nodeSelector",
    "affinity",
    "tolerations",
    "topologySpreadConstraints",
    "requests",
    "volumes",
    "taints",
    "unschedulable",
];
pub(crate) const DEMAND: &[&str] = &["replicas", CONTAINERS, "limits", "requests"];
pub(crate) const VOLUMES: &[&str] = &["volumes", "volumeMounts"];
pub(crate) const CERTIFICATES: &[&str] = &["image", "args", "env", "volumes", "volumeMounts", DATA];
/// The cause follows from no field of a workload or of the objects that it uses.
pub(crate) const NO_FIELD: Dependencies = on(&[]);

/// The fields on which a cause depends. An entry is a part of a path, without the list items.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Dependencies {
    pub direct: &'static [&'static str],
    pub possible: &'static [&'static str],
    /// True if anything that the application notices can lead to the cause.
    pub is_general: bool,
    /// Kinds of which any object in the namespace can lead to the cause.
    pub kinds: &'static [&'static str],
    /// True if a failed call of another workload can lead to the cause.
    pub has_callee: bool,
    pub rollout: Option<Rollout>,
}

/// Further changes that can lead to a cause, given that the problem began with their rollout.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Rollout {
    Anything,
    /// The nodes still have the earlier image.
    Image,
    Container,
    Volumes,
}

/// Declares the fields whose change leads to the cause.
pub(super) const fn on(direct: &'static [&'static str]) -> Dependencies {
    Dependencies {
        direct,
        possible: &[],
        is_general: false,
        kinds: &[],
        has_callee: false,
        rollout: None,
    }
}

/// Declares fields whose change can lead to the cause, as much else can.
pub(super) const fn possibly(fields: &'static [&'static str]) -> Dependencies {
    NO_FIELD.or(fields)
}

impl Dependencies {
    pub(super) const fn or(self, possible: &'static [&'static str]) -> Self {
        Self { possible, ..self }
    }

    pub(super) const fn or_application(mut self) -> Self {
        self.is_general = true;
        self
    }

    pub(super) const fn or_any(self, kinds: &'static [&'static str]) -> Self {
        Self { kinds, ..self }
    }

    pub(super) const fn or_callee(mut self) -> Self {
        self.has_callee = true;
        self
    }

    pub(super) const fn or_rollout(mut self, rollout: Rollout) -> Self {
        self.rollout = Some(rollout);
        self
    }
}

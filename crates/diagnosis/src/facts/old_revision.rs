//! A ReplicaSet without pods. Rules read it only if its workload has a problem.

use std::sync::{Arc, OnceLock};

use k8s_openapi::api::apps::v1::ControllerRevision;
use opsdeck_resources::built_in::Json;
use serde::{Serialize, Serializer};

use super::index::workload_key;
use crate::model::ResourceRef;

/// A revision as pieces of JSON. The revisions of a workload have most pieces in common.
#[derive(Clone, Debug)]
pub struct OldRevision {
    pub(crate) workload: Arc<ResourceRef>,
    pieces: Box<[Arc<str>]>,
    parsed: OnceLock<Box<ControllerRevision>>,
}

impl OldRevision {
    pub fn new(revision: &ControllerRevision) -> Self {
        let (kind, namespace, name) = workload_key(revision);
        let json = revision.to_value().to_string();
        let pieces = json
            .split_inclusive(['[', ']'])
            .flat_map(|it| it.split_inclusive("}},"));
        Self {
            workload: Arc::new(ResourceRef::new(kind, namespace, name)),
            pieces: pieces.map(Arc::from).collect(),
            parsed: OnceLock::new(),
        }
    }

    /// Uses the memory of another revision for all that is equal.
    pub fn share(&mut self, other: &Self) {
        if self.workload == other.workload {
            self.workload = other.workload.clone();
        }
        let known: foldhash::HashSet<&Arc<str>> = other.pieces.iter().collect();
        let shared = self
            .pieces
            .iter()
            .map(|own| Arc::clone(known.get(&own).copied().unwrap_or(own)));
        self.pieces = shared.collect();
    }

    pub fn is_parsed(&self) -> bool {
        self.parsed.get().is_some()
    }

    /// Returns a copy without the memory of the parsed form.
    pub fn unparsed(&self) -> Self {
        Self {
            workload: self.workload.clone(),
            pieces: self.pieces.clone(),
            parsed: OnceLock::new(),
        }
    }

    pub fn get(&self) -> &ControllerRevision {
        (self.parsed).get_or_init(|| Box::new(ControllerRevision::from_text(&self.pieces.concat()).unwrap_or_default()))
    }
}

impl Serialize for OldRevision {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // The parsed form ends with the copy.
        self.clone().get().to_value().serialize(serializer)
    }
}

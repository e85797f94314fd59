//! The facts that support a finding.

use jiff::Timestamp;
use opsdeck_api::{Phrase, WorkloadKind, diagnosis::EvidenceOrigin, phrase};
use serde::Serialize;

use super::resource::ResourceRef;

/// A fact that supports a finding.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Evidence {
    /// The place of the fact in words, such as "log of container app". Only for people: decisions
    /// use the origin, the object and the container.
    pub source: Phrase,
    pub text: Phrase,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<Timestamp>,
    pub origin: EvidenceOrigin,
    /// The object from which the fact was read. Only those who may see it get the fact.
    pub object: ResourceRef,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub container: Option<String>,
}

impl Evidence {
    pub(crate) fn new(
        origin: EvidenceOrigin,
        object: ResourceRef,
        source: impl Into<Phrase>,
        text: impl Into<Phrase>,
    ) -> Self {
        Self {
            source: source.into(),
            text: text.into(),
            time: None,
            origin,
            object,
            container: None,
        }
    }

    /// Quotes a setting. `part` names its place in the object.
    pub(crate) fn spec(object: ResourceRef, part: impl Into<Phrase>, text: impl Into<Phrase>) -> Self {
        Self::new(EvidenceOrigin::Spec, object, part, text)
    }

    pub(crate) fn status(object: ResourceRef, text: impl Into<Phrase>) -> Self {
        let (kind, name) = (object.kind.as_str(), &object.name);
        let source = match (object.group.as_str(), kind) {
            ("", _) if WorkloadKind::has_pod_status(kind) || kind == "Service" => phrase!("status of the {kind}"),
            ("", "HorizontalPodAutoscaler") => "status of the autoscaler".into(),
            ("", "Namespace") => "status of the namespace".into(),
            ("", "Node") => "status of the node".into(),
            ("", "PersistentVolumeClaim") => "status of the claim".into(),
            ("", "Pod") => phrase!("status of pod {name}"),
            ("", "ReplicaSet") => phrase!("status of ReplicaSet {name}"),
            _ => phrase!("status of {} {name}", kind.to_lowercase()),
        };
        Self::new(EvidenceOrigin::Status, object, source, text)
    }

    pub(crate) fn log(object: ResourceRef, text: impl Into<Phrase>) -> Self {
        let source = phrase!("log of {object}");
        Self::new(EvidenceOrigin::Log, object, source, text)
    }

    pub(crate) fn signal(object: ResourceRef, text: impl Into<Phrase>) -> Self {
        let source = phrase!("signals of {object}");
        Self::new(EvidenceOrigin::Signal, object, source, text)
    }

    /// Narrows the fact to one container of its object.
    pub(crate) fn in_container(mut self, name: &str) -> Self {
        self.source = match self.origin {
            EvidenceOrigin::Log => phrase!("log of container {name}"),
            EvidenceOrigin::Status => phrase!("status of container {name}"),
            _ => self.source,
        };
        self.container = Some(name.to_owned());
        self
    }

    /// Replaces the words for the place by more exact ones.
    pub(crate) fn named(mut self, source: impl Into<Phrase>) -> Self {
        self.source = source.into();
        self
    }

    pub(crate) fn at(mut self, time: Option<Timestamp>) -> Self {
        self.time = time;
        self
    }

    /// Returns the parts of the text that come from the cluster, without Opsdeck's own words.
    pub(crate) fn quotes(&self) -> Vec<&str> {
        let is_computed = matches!(self.origin, EvidenceOrigin::Signal | EvidenceOrigin::Other);
        if is_computed || self.text.has_values() {
            self.text.values()
        } else {
            vec![&self.text]
        }
    }

    pub fn is_from_log(&self) -> bool {
        self.origin == EvidenceOrigin::Log
    }
}

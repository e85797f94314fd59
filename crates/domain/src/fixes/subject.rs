//! The problem to which a series of fixes belongs. Only some problems have a stored incident.

use super::{IncidentRef, parts::Part};
use crate::{
    approvals::part::{ANY_SEVERITY, severities_of},
    incidents::record::{
        ending::{self, Ending},
        origin,
        status::{is_open, outage},
    },
};
use jiff::Timestamp;
use opsdeck_api::fix::{standalone_name, standalone_workload};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_resources::{Issue, Severity, Typed as _};

/// No UID of Kubernetes has a slash.
const STANDALONE_UID_PREFIX: &str = "workload/";

#[derive(Clone, Debug)]
pub enum FixSubject<'a> {
    Incident(&'a Issue),
    /// A workload whose own incident has merged into a shared one. The Issue is closed, but its
    /// fixes continue while the shared incident lasts.
    Merged(&'a Issue),
    /// A workload of a shared incident that has had no incident of its own.
    Part(Part),
    /// A workload without an incident. Only people and agents propose its fixes.
    Standalone(IncidentRef),
}

impl<'a> FixSubject<'a> {
    pub fn standalone(workload: &ResourceRef) -> Self {
        let name = standalone_name(&workload.kind, &workload.name);
        Self::Standalone(IncidentRef {
            uid: format!("{STANDALONE_UID_PREFIX}{name}"),
            name,
            problem: ResourceRef::new(&workload.kind, &workload.namespace, &workload.name),
            cause: None,
        })
    }

    /// Returns None unless the name is that of a workload without an incident.
    pub fn standalone_named(namespace: &str, name: &str) -> Option<Self> {
        let workload = standalone_workload(namespace, name)?;
        Some(Self::standalone(&ResourceRef::new(
            &workload.kind,
            namespace,
            &workload.name,
        )))
    }

    pub fn issue(&self) -> Option<&'a Issue> {
        match self {
            Self::Incident(issue) | Self::Merged(issue) => Some(issue),
            Self::Part(_) | Self::Standalone(_) => None,
        }
    }

    /// Returns the reference that the records of the fixes store.
    pub fn reference(&self) -> IncidentRef {
        match self {
            Self::Incident(issue) | Self::Merged(issue) => IncidentRef::of(issue),
            Self::Part(Part { reference, .. }) | Self::Standalone(reference) => reference.clone(),
        }
    }

    /// Returns the namespace of the plans.
    pub fn namespace(&self) -> &str {
        match self {
            Self::Incident(issue) | Self::Merged(issue) => issue.namespace(),
            Self::Part(Part { reference, .. }) | Self::Standalone(reference) => &reference.problem.namespace,
        }
    }

    pub fn name(&self) -> &str {
        match self {
            Self::Incident(issue) | Self::Merged(issue) => issue.name(),
            Self::Part(Part { reference, .. }) | Self::Standalone(reference) => &reference.name,
        }
    }

    pub(super) fn uid(&self) -> Option<&str> {
        match self {
            Self::Incident(issue) | Self::Merged(issue) => issue.metadata.uid.as_deref(),
            Self::Part(Part { reference, .. }) | Self::Standalone(reference) => Some(&reference.uid),
        }
    }

    pub fn is_open(&self) -> bool {
        match self {
            Self::Incident(issue) => is_open(issue),
            Self::Merged(_) | Self::Part(_) | Self::Standalone(_) => true,
        }
    }

    /// Returns the Issue if another incident has replaced it, and its fixes do not continue.
    pub(super) fn superseded(&self) -> Option<&'a Issue> {
        match self {
            Self::Incident(issue) if ending::of(issue) == Some(Ending::Superseded) => Some(issue),
            _ => None,
        }
    }

    /// Returns whether Opsdeck may propose fixes. A new Issue lacks its status for a moment.
    pub(super) fn is_detected(&self) -> bool {
        match self {
            Self::Incident(issue) | Self::Merged(issue) => {
                issue.status.as_ref().is_some_and(|status| status.detected_at.is_some())
            }
            Self::Part(part) => part.opened_at.is_some(),
            Self::Standalone(_) => false,
        }
    }

    /// Returns whether the problem rests on a finding of the diagnosis.
    pub(super) fn is_diagnosed(&self) -> bool {
        matches!(self, Self::Part(_)) || self.issue().is_some_and(origin::is_diagnosed)
    }

    /// Returns whether only a person has said that there is a problem.
    pub(super) fn is_declared(&self) -> bool {
        matches!(self, Self::Standalone(_)) || self.issue().is_some_and(origin::is_declared)
    }

    /// Returns the severities whose approval rules a fix must satisfy.
    pub(super) fn severities(&self) -> Vec<Severity> {
        match self {
            Self::Incident(issue) | Self::Merged(issue) => severities_of(issue),
            Self::Part(part) => vec![part.severity.clone()],
            Self::Standalone(_) => ANY_SEVERITY.to_vec(),
        }
    }

    pub fn opened_at(&self) -> Option<Timestamp> {
        match self {
            Self::Incident(issue) | Self::Merged(issue) => issue.created(),
            Self::Part(part) => part.opened_at,
            Self::Standalone(_) => None,
        }
    }

    /// Returns the start of the problem, or the epoch if it is unknown.
    pub fn began_at(&self) -> Timestamp {
        match self.issue() {
            Some(issue) => outage(issue).began_at,
            None => self.opened_at().unwrap_or_default(),
        }
    }

    /// Returns the start of the latest relapse, or else that of the problem.
    pub fn onset(&self) -> Timestamp {
        let relapsed_at = self.issue().and_then(|issue| outage(issue).relapsed_at());
        relapsed_at.unwrap_or_else(|| self.began_at())
    }
}

impl IncidentRef {
    pub fn is_standalone(&self) -> bool {
        self.uid.starts_with(STANDALONE_UID_PREFIX)
    }
}

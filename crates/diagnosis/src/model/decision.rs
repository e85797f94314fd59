//! The reasons for which a problem is no incident of its own, or has no remedy.
//!
//! A diagnosis writes no log. It returns its decisions, and the caller logs those that are new. So
//! a decision has nothing that changes while it stands, such as a remaining time.

use std::fmt;

use super::{cause::Cause, expectation::Reason, resource::ResourceRef, symptom::Symptom};

/// A decision about the problem of one object.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Decision {
    pub resource: ResourceRef,
    pub cause: Cause,
    pub outcome: Outcome,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The problem is part of the finding about `root`.
    Folded {
        root: ResourceRef,
        link: FoldReason,
    },
    Expected(Reason),
    Withheld(WithholdReason),
    NoRemedy(NoRemedyReason),
}

opsdeck_api::words! {
    /// The link from a problem to the one that explains it.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub enum FoldReason: text {
        DeeperCause = "a deeper cause explains it",
        Dependency = "something that it needs fails",
        NamedInError = "its error names a server that fails",
        FailedTogether = "it began to fail together with other workloads that use the same dependency",
        SameChange = "it has failed like others after the same change",
        SameError = "it has failed like others with the same error",
        SameLoad = "the same load keeps the autoscaler at its maximum",
        Affected = "it is one of the affected objects",
    }
}

opsdeck_api::words! {
    /// The reason why a problem is not reported, or not yet.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub enum WithholdReason: text {
        Ignored = "an annotation of the object or its namespace ignores it",
        BeingDeleted = "the object or its namespace is being deleted",
        NotSelected = "it is outside of the selected namespaces",
        NoEffect = "it has no effect at present",
        WeakEvidence = "its evidence is weak",
        Unsettled = "it has not lasted long enough for its cause to be reported",
        Starting = "its pods show no error, and still have time to start",
        Recovering = "it is left over from a cause that was repaired",
    }
}

opsdeck_api::words! {
    /// The reason why a finding has nothing to propose.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub enum NoRemedyReason: text {
        Maintenance = "the node is in maintenance",
        Infrastructure = "no change of an object repairs a zone, a node pool, a registry or a host",
        Protection = "the suspected change restricts access or replaces a credential",
        Hold = "every possible fix is on hold, and the advice explains why",
        RollbackRuledOut = "an earlier pod template would not help, or could do harm",
        AwaitsError = "several changes are suspected from timing alone, and no log has named the error yet",
        AwaitsNextRun = "a container has ended only once, and its next run can succeed",
        AwaitsRevision = "the new labels of the workload are in no revision yet",
        CannotWork = "the API server would refuse the change, or a controller would undo it",
        CreatedByOwner = "Helm or a controller probably creates the missing object",
        NoneKnown = "no rule or suspected change suggests a value that would fix the problem",
    }
}

impl Decision {
    pub(crate) fn new(resource: &ResourceRef, cause: Cause, outcome: Outcome) -> Self {
        Self {
            resource: resource.clone(),
            cause,
            outcome,
        }
    }

    pub(crate) fn withheld(symptom: &Symptom, reason: WithholdReason) -> Self {
        Self::new(&symptom.resource, symptom.cause, Outcome::Withheld(reason))
    }
}

impl Outcome {
    pub fn name(&self) -> &'static str {
        match self {
            Self::Folded { .. } => "folded",
            Self::Expected(_) => "expected",
            Self::Withheld(_) => "withheld",
            Self::NoRemedy(_) => "no remedy",
        }
    }
}

/// Writes the reason as a clause.
impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folded { root, link } => write!(f, "{}, see {root}", link.text()),
            Self::Expected(reason) => f.write_str(reason.text()),
            Self::Withheld(reason) => f.write_str(reason.text()),
            Self::NoRemedy(reason) => f.write_str(reason.text()),
        }
    }
}

//! The proposal of a fix, with its origin and its incident.

use crate::{
    access::principal::Principal,
    approvals::approver,
    fixes::revert::Revert,
    incidents::record::origin::{self, ALERT_CAUSE, SLO_CAUSE, cause},
};
use opsdeck_api::{Phrase, Phrases, fix::Suggester};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_resources::{Action, Issue, Typed as _, shared::is_default};
use serde::{Deserialize, Serialize};

/// The incident as it was at the time of the proposal.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct IncidentRef {
    pub name: String,
    pub uid: String,
    /// The object that has the problem.
    pub problem: ResourceRef,
    /// None unless the diagnosis or an alert has opened the incident.
    pub cause: Option<String>,
}

#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct Proposed {
    pub origin: Origin,
    /// The seat of a proposer that is a created API key, as its approval would name it.
    pub seat: Option<String>,
    pub target: ResourceRef,
    pub actions: Vec<Action>,
    pub reason: String,
    #[serde(default, skip_serializing_if = "Phrases::is_empty")]
    pub phrases: Phrases,
    /// Name of the plan that this one undoes.
    #[serde_with(skip_apply)]
    pub undoes: Option<String>,
    pub suggested_by: Option<Suggester>,
    /// Identifies the step of an investigation that has made the proposal.
    pub run: Option<String>,
    /// A model has chosen a proposal of the rules by its name.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_prepared: bool,
    /// The runbook that Opsdeck has proposed by itself, as `IncidentFixes` names it.
    pub runbook: Option<String>,
    /// The name of the runbook that has the actions, whoever has proposed it.
    pub steps_of: Option<String>,
    /// Present instead of actions.
    pub revert: Option<Revert>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Origin {
    /// The rules, for a finding or an alert. Only the former can be approved automatically.
    Rules,
    /// A caller of the API.
    Person(Principal),
    /// A RemediationPlan or a Runbook that somebody has created in the cluster.
    Manifest,
}

// === impl IncidentRef ===

impl IncidentRef {
    pub fn of(issue: &Issue) -> Self {
        Self {
            name: issue.name().to_owned(),
            uid: issue.metadata.uid.clone().unwrap_or_default(),
            problem: origin::problem(issue),
            cause: cause(issue)
                .filter(|cause| ![SLO_CAUSE, origin::DECLARED_CAUSE].contains(cause))
                .map(str::to_owned),
        }
    }

    /// Returns whether only alerts show the problem.
    pub fn is_from_alert(&self) -> bool {
        self.cause.as_deref() == Some(ALERT_CAUSE)
    }

    /// Returns whether the incident is about this object. An Issue has no API group.
    pub fn is_about(&self, object: &ResourceRef) -> bool {
        let problem = &self.problem;
        (&problem.kind, &problem.namespace, &problem.name) == (&object.kind, &object.namespace, &object.name)
    }
}

// === impl Proposed ===

impl Proposed {
    pub fn new(origin: Origin, target: ResourceRef, actions: Vec<Action>, reason: String) -> Self {
        Self {
            seat: origin.person().and_then(approver::of_created_key),
            origin,
            target,
            actions,
            reason,
            phrases: Phrases::default(),
            undoes: None,
            revert: None,
            runbook: None,
            steps_of: None,
            suggested_by: None,
            run: None,
            is_prepared: false,
        }
    }

    #[must_use]
    pub fn with_reason(mut self, reason: Phrase) -> Self {
        self.reason = self.phrases.add(reason);
        self
    }

    pub fn proposer(&self) -> &str {
        self.runbook.as_ref().map_or(self.origin.name(), |_| "runbook")
    }

    /// Returns whether Opsdeck has made the proposal, from its rules or from a runbook.
    pub fn is_by_opsdeck(&self) -> bool {
        self.origin == Origin::Rules || self.runbook.is_some()
    }

    /// Returns whether the rules have chosen the target and the values, which the proposer may
    /// have no right to read.
    pub fn has_values_of_rules(&self) -> bool {
        self.origin == Origin::Rules || self.is_prepared
    }

    /// Returns whether both proposals have the same actions for the same object.
    pub fn is_same(&self, other: &Self) -> bool {
        (&self.target, &self.actions, &self.undoes) == (&other.target, &other.actions, &other.undoes)
            && self.revert.as_ref().map(Revert::identity) == other.revert.as_ref().map(Revert::identity)
    }
}

// === impl Origin ===

impl Origin {
    pub fn name(&self) -> &str {
        match self {
            Self::Rules => "opsdeck",
            Self::Person(principal) => &principal.name,
            Self::Manifest => "manifest",
        }
    }

    pub fn person(&self) -> Option<&Principal> {
        match self {
            Self::Person(principal) => Some(principal),
            Self::Rules | Self::Manifest => None,
        }
    }
}

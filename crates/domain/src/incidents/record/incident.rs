//! An incident as a typed value. Rows, pages and messages read this instead of the Issue.

use super::{
    annotations::{self, Act, Assignment, Reopening, Snooze},
    correction,
    impact::Impact,
    owners, responses,
    state::State,
    status::{self, Outage},
};
use crate::storage::wire;
use jiff::Timestamp;
use opsdeck_api::{
    ResourceRef,
    fix::FixState,
    incident::{Comment, Correction, IncidentStatus},
};
use opsdeck_resources::{Issue, Severity, Typed as _, issue::CAUSE_LABEL, moment};

#[derive(Clone, Debug, PartialEq)]
pub struct Incident {
    pub namespace: String,
    pub name: String,
    pub subject: ResourceRef,
    /// None for an Issue that others have created, until a finding explains it.
    pub cause: Option<String>,
    pub owner: Option<String>,
    pub severity: Severity,
    pub state: State,
    pub outage: Outage,
    pub responses: Responses,
    pub relations: Relations,
}

/// The actions of people that count at present.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Responses {
    pub acknowledgement: Option<Acknowledgement>,
    /// None once the incident is closed.
    pub snooze: Option<Snooze>,
    pub assignment: Option<Assignment>,
    pub reopening: Option<Reopening>,
    pub correction: Option<Correction>,
    /// The latest comments, oldest first.
    pub comments: Vec<Comment>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Acknowledgement {
    pub act: Act,
    /// The outage affects namespaces in which the person is no operator.
    pub is_partial: bool,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Relations {
    /// The incident that explains this one, and in which its outage has continued.
    pub root: Option<Root>,
    /// The name of the last incident that had the same error or suspect.
    pub same_fault_as: Option<String>,
}

/// The place of a root. Its name is not stored, because a tenant can read the Issue.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Root {
    InNamespace,
    Elsewhere,
}

// === impl Incident ===

impl Incident {
    /// `now` tells whether a snooze has expired.
    pub fn of(issue: &Issue, now: Timestamp) -> Self {
        let state = State::of(issue);
        Self {
            namespace: issue.namespace().to_owned(),
            name: issue.name().to_owned(),
            subject: wire::resource(&issue.spec.resource),
            cause: issue.label(CAUSE_LABEL).map(str::to_owned),
            owner: owners::of_incident(issue).map(str::to_owned),
            severity: issue.spec.severity.clone(),
            outage: status::outage(issue),
            responses: Responses::of(issue, &state, now),
            relations: Relations::of(issue),
            state,
        }
    }

    /// Returns the status for the API. `fixes` are the states of the incident's fixes.
    pub fn status(&self, fixes: impl IntoIterator<Item = FixState>) -> IncidentStatus {
        let (stage, waits_for) = self.state.stage(fixes);
        let outage = &self.outage;
        IncidentStatus {
            stage,
            waits_for,
            problem_persists: self.state.closure().is_some_and(|closure| closure.problem_persists()),
            began_at: moment::format(outage.began_at),
            relapsed_at: outage.relapsed_at().map(moment::format),
            ended_at: outage.ended_at.map(moment::format),
            duration_seconds: outage.duration().map(|duration| duration.as_secs()),
            recoveries: (outage.served.iter())
                .map(|(from, to)| (moment::format(*from), moment::format(*to)))
                .collect(),
        }
    }
}

// === impl Responses ===

impl Responses {
    fn of(issue: &Issue, state: &State, now: Timestamp) -> Self {
        let mut current = Self {
            assignment: annotations::assignment(issue),
            reopening: annotations::reopening(issue),
            correction: correction::of(issue),
            comments: annotations::comments(issue),
            ..Self::default()
        };
        if responses::is_acknowledged(issue) {
            let is_partial = state.is_open() && !responses::is_fully_acknowledged(issue);
            current.acknowledgement =
                annotations::acknowledgement(issue).map(|act| Acknowledgement { act, is_partial });
        }
        if state.is_open() && responses::snooze_end(issue, now).is_some() {
            current.snooze = annotations::snooze(issue);
        }
        current
    }
}

// === impl Relations ===

impl Relations {
    fn of(issue: &Issue) -> Self {
        let root = match Impact::of(issue).merge {
            Some(merge) if merge.is_foreign => Some(Root::Elsewhere),
            Some(_) => Some(Root::InNamespace),
            None => None,
        };
        Self {
            root,
            same_fault_as: annotations::same_fault_as(issue).map(str::to_owned),
        }
    }
}

//! An incident as a typed value. Rows, pages and messages read this instead of the Issue.

use super::{
    annotations::{self, Act, Assignment, Reopening, Snooze},
    correction,
    impact::Impact,
    origin, owners, responses,
    state::{Closure, State},
    status::{self, Outage},
};
use crate::storage::wire;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase, ResourceRef,
    fix::FixState,
    incident::{Comment, Correction, IncidentStatus, NUMBER_LABEL},
};
use opsdeck_resources::{Issue, Severity, Typed as _, issue::CAUSE_LABEL, moment};

#[derive(Clone, Debug, PartialEq)]
pub struct Incident {
    pub namespace: String,
    pub name: String,
    pub number: Option<String>,
    pub created_at: Timestamp,
    pub subject: ResourceRef,
    pub description: Phrase,
    pub source: String,
    pub signal_type: String,
    /// None for an Issue that others have created, until a finding explains it.
    pub cause: Option<String>,
    /// A person has opened the incident.
    pub is_declared: bool,
    pub owner: Option<String>,
    pub risk_score: i32,
    pub severity: Severity,
    pub state: State,
    pub outage: Outage,
    /// The time since which Opsdeck has seen the workload serve again.
    pub recovered_at: Option<Timestamp>,
    /// The note of the last resolution.
    pub resolution: Phrase,
    pub responses: Responses,
    pub relations: Relations,
}

/// The actions of people that count at present.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Responses {
    pub acknowledgement: Option<Acknowledgement>,
    /// Those that the Issue knows, oldest first, including the ones that no longer count.
    pub past_acknowledgements: Vec<PastAcknowledgement>,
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

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PastAcknowledgement {
    pub act: Act,
    /// The person has unacknowledged the incident.
    pub is_removal: bool,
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
            number: issue.label(NUMBER_LABEL).map(str::to_owned),
            created_at: issue.created_or_zero(),
            subject: wire::resource(&issue.spec.resource),
            description: issue.spec.description.clone(),
            source: issue.spec.source.to_string(),
            signal_type: issue.spec.signal_type.clone(),
            is_declared: origin::is_declared(issue),
            risk_score: issue.spec.risk_score,
            recovered_at: annotations::recovered_at(issue),
            resolution: (issue.status.as_ref()).map_or_else(Phrase::default, |status| status.resolution.clone()),
            cause: issue.label(CAUSE_LABEL).map(str::to_owned),
            owner: owners::of_incident(issue).map(str::to_owned),
            severity: issue.spec.severity.clone(),
            outage: status::outage(issue),
            responses: Responses::of(issue, &state, now),
            relations: Relations::of(issue),
            state,
        }
    }

    /// Returns the length of the outage. None while it lasts, and if it has outlasted the incident.
    pub fn outage_length(&self) -> Option<SignedDuration> {
        if self.state.is_closed_early() {
            return None;
        }
        self.outage.duration()
    }

    /// Returns the status for the API. `fixes` are the states of the incident's fixes.
    pub fn status(&self, fixes: impl IntoIterator<Item = FixState>) -> IncidentStatus {
        let (stage, waits_for) = self.state.stage(fixes);
        let outage = &self.outage;
        IncidentStatus {
            stage,
            waits_for,
            problem_persists: self.state.closure().is_some_and(Closure::problem_persists),
            closed_early: self.state.is_closed_early(),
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
        let latest = annotations::acknowledgement(issue);
        let mut current = Self {
            past_acknowledgements: latest.iter().cloned().map(PastAcknowledgement::from).collect(),
            assignment: annotations::assignment(issue),
            reopening: annotations::reopening(issue),
            correction: correction::of(issue),
            comments: annotations::comments(issue),
            ..Self::default()
        };
        if responses::is_acknowledged(issue) {
            let is_partial = state.is_open() && !responses::is_fully_acknowledged(issue);
            current.acknowledgement = latest.map(|act| Acknowledgement { act, is_partial });
        }
        if state.is_open() && responses::snooze_end(issue, now).is_some() {
            current.snooze = annotations::snooze(issue);
        }
        current
    }
}

// === impl PastAcknowledgement ===

impl From<Act> for PastAcknowledgement {
    fn from(act: Act) -> Self {
        Self { act, is_removal: false }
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

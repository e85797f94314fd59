//! One way to read a stored incident and a share.

use super::{AffectedTeam, Content, TeamShare};
use crate::{
    incidents::{
        evidence::{members, redaction, report},
        record::{
            annotations::Edit,
            changes,
            ending::Ending,
            incident::{Acknowledgement, Incident},
            origin, owners,
            state::State,
            status,
        },
    },
    notifications::{
        silences::{Effect, Silences},
        view::Deliveries,
    },
    storage::{
        object::{MANAGED_BY_LABEL, MANAGER, uid},
        wire,
    },
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Phrases, ResourceMeta, StringMap,
    access::Scope,
    diagnosis::{CommandFacts, IncidentDiagnosis},
    incident::NUMBER_LABEL,
    member::IncidentMember,
};
use opsdeck_diagnosis::Change;
use opsdeck_resources::{
    AIInsight, Address, Issue, Kind, ObjectMeta, ResourceRef, Severity, Typed as _, issue::CAUSE_LABEL, moment,
};

/// An incident as a caller sees it. Controllers and writes take an Issue, so no share reaches them.
#[derive(Clone, Copy, Debug)]
pub enum AnyIncident<'a> {
    Stored(&'a Issue),
    Share(&'a TeamShare),
}

/// The place of an incident's values.
enum Source<'a> {
    Issue(&'a Issue),
    Team(&'a AffectedTeam),
}

impl<'a> From<&'a Issue> for AnyIncident<'a> {
    fn from(issue: &'a Issue) -> Self {
        Self::Stored(issue)
    }
}

impl<'a> AnyIncident<'a> {
    fn source(self) -> Source<'a> {
        match self {
            Self::Stored(issue) => Source::Issue(issue),
            Self::Share(share) => match &share.content {
                Content::Displaced(displaced) => Source::Issue(&displaced.issue),
                Content::Affected(team) => Source::Team(team),
            },
        }
    }

    /// Returns None for a share.
    pub fn stored(self) -> Option<&'a Issue> {
        match self {
            Self::Stored(issue) => Some(issue),
            Self::Share(_) => None,
        }
    }

    /// Like [`Self::stored`], but also returns the Issue of a displaced incident. Its address and
    /// its deliveries are not those of the share.
    pub fn source_issue(self) -> Option<&'a Issue> {
        match self.source() {
            Source::Issue(issue) => Some(issue),
            Source::Team(_) => None,
        }
    }

    pub fn namespace(self) -> &'a str {
        match self {
            Self::Stored(issue) => issue.namespace(),
            Self::Share(share) => &share.namespace,
        }
    }

    pub fn name(self) -> &'a str {
        match self {
            Self::Stored(issue) => issue.name(),
            Self::Share(share) => &share.name,
        }
    }

    pub fn address(self) -> Address {
        Address::new(Kind::Issue, self.namespace(), self.name())
    }

    /// A share has the UID of its incident.
    pub fn uid(self) -> &'a str {
        match self.source() {
            Source::Issue(issue) => uid(issue),
            Source::Team(team) => &team.uid,
        }
    }

    pub fn number(self) -> Option<&'a str> {
        match self.source() {
            Source::Issue(issue) => issue.label(NUMBER_LABEL),
            Source::Team(team) => team.incident.number.as_deref(),
        }
    }

    pub fn created(self) -> Timestamp {
        match self.source() {
            Source::Issue(issue) => issue.created_or_zero(),
            Source::Team(team) => team.incident.created_at,
        }
    }

    pub fn subject(self) -> &'a ResourceRef {
        match self.source() {
            Source::Issue(issue) => &issue.spec.resource,
            Source::Team(team) => &team.subject,
        }
    }

    pub fn description(self) -> &'a Phrase {
        match self.source() {
            Source::Issue(issue) => &issue.spec.description,
            Source::Team(team) => &team.incident.description,
        }
    }

    pub fn severity(self) -> &'a Severity {
        match self.source() {
            Source::Issue(issue) => &issue.spec.severity,
            Source::Team(team) => &team.incident.severity,
        }
    }

    /// Returns the cause of an incident that Opsdeck has opened.
    pub fn cause(self) -> Option<&'a str> {
        match self.source() {
            Source::Issue(issue) => origin::cause(issue),
            Source::Team(team) => team.incident.cause.as_deref(),
        }
    }

    pub fn is_diagnosed(self) -> bool {
        self.source_issue().is_none_or(origin::is_diagnosed)
    }

    /// Returns whether the workloads of an incident matter more than its object.
    pub fn is_shared(self) -> bool {
        self.source_issue().is_none_or(members::is_shared)
    }

    pub fn is_open(self) -> bool {
        match self.source() {
            Source::Issue(issue) => status::is_open(issue),
            Source::Team(team) => team.incident.state.is_open(),
        }
    }

    pub fn state(self) -> State {
        match self.source() {
            Source::Issue(issue) => State::of(issue),
            Source::Team(team) => team.incident.state.clone(),
        }
    }

    pub fn closed_at(self) -> Option<Timestamp> {
        match self.source() {
            Source::Issue(issue) => status::closed_at(issue),
            Source::Team(team) => Some(team.incident.state.closure()?.at),
        }
    }

    /// Returns None unless the incident is resolved.
    pub fn ending(self) -> Option<Ending> {
        self.state().closure()?.ending
    }

    pub fn outage(self) -> status::Outage {
        match self.source() {
            Source::Issue(issue) => status::outage(issue),
            Source::Team(team) => team.incident.outage.clone(),
        }
    }

    /// Returns all values. `now` tells whether a snooze has expired.
    pub fn typed(self, now: Timestamp) -> Incident {
        let mut incident = match self.source() {
            Source::Issue(issue) => Incident::of(issue, now),
            Source::Team(team) => return team.incident.clone(),
        };
        if let Self::Share(share) = self {
            let scope = Scope::Namespaces(vec![share.namespace.clone()]);
            incident.resolution = (incident.resolution).edited(|note| redaction::text(note, &scope).into_owned());
            (incident.namespace, incident.name) = (share.namespace.clone(), share.name.clone());
        }
        incident
    }

    /// Returns the metadata for the API.
    pub fn metadata(self) -> ResourceMeta {
        let own = match self.source() {
            Source::Issue(issue) => wire::resource_meta(&issue.metadata),
            Source::Team(AffectedTeam { incident, uid, .. }) => {
                let labels = [
                    (MANAGED_BY_LABEL, Some(MANAGER)),
                    (CAUSE_LABEL, incident.cause.as_deref()),
                    (NUMBER_LABEL, incident.number.as_deref()),
                    (owners::ISSUE_LABEL, incident.owner.as_deref()),
                ];
                let known = |(key, value): (&str, Option<&str>)| Some((key.to_owned(), value?.to_owned()));
                ResourceMeta {
                    uid: uid.clone(),
                    creation_timestamp: moment::format(incident.created_at),
                    labels: labels.into_iter().filter_map(known).collect(),
                    annotations: annotations_of(incident),
                    ..ResourceMeta::default()
                }
            }
        };
        ResourceMeta {
            namespace: self.namespace().to_owned(),
            name: self.name().to_owned(),
            ..own
        }
    }

    /// Returns the changes that preceded the problem, most likely cause first.
    pub fn changes(self) -> Vec<Change> {
        match self.source() {
            Source::Issue(issue) => changes::stored(issue),
            Source::Team(team) => team.changes.clone(),
        }
    }

    pub fn deliveries(self) -> Deliveries {
        match self {
            Self::Stored(issue) => Deliveries::of(issue),
            Self::Share(share) => share.pages.clone(),
        }
    }

    pub fn silencing(self, silences: &Silences, now: Timestamp) -> Effect {
        match self.source() {
            Source::Issue(issue) => silences.on_issue(issue, now),
            Source::Team(team) => silences.on_object(&team.subject, self.cause(), now),
        }
    }

    /// Returns the insight with the report. `stored` is that of a stored incident, as in the
    /// functions below. A share has its own report.
    fn insight(self, stored: Option<&'a AIInsight>) -> Option<&'a AIInsight> {
        match self {
            Self::Stored(_) => stored,
            Self::Share(share) => match &share.content {
                Content::Displaced(displaced) => displaced.insight.as_deref(),
                Content::Affected(_) => None,
            },
        }
    }

    /// Returns the report with its changes, without any redaction.
    pub(crate) fn whole_report(self, insight: Option<&'a AIInsight>) -> IncidentDiagnosis {
        match self.source() {
            Source::Issue(issue) => report::of(issue, self.insight(insight)),
            Source::Team(team) => team.report.clone(),
        }
    }

    /// Returns the report without what it says about objects outside the scope.
    pub fn report(self, insight: Option<&'a AIInsight>, scope: &Scope) -> IncidentDiagnosis {
        self.report_with_logs(insight, scope, &Scope::Namespaces(Vec::new()))
    }

    /// Like [`Self::report`], for a caller who may read the live logs of the namespaces in `logs`.
    pub fn report_with_logs(self, insight: Option<&'a AIInsight>, scope: &Scope, logs: &Scope) -> IncidentDiagnosis {
        redaction::limited(self.whole_report(insight), self.insight(insight), scope, logs)
    }

    /// Returns what is known about the command of the report, which [`Self::report`] leaves out.
    pub fn command_facts(self, insight: Option<&'a AIInsight>) -> Option<CommandFacts> {
        report::stored(self.insight(insight)?).command_facts
    }

    /// Returns the phrases of the report and of the changes.
    pub fn phrases(self, insight: Option<&'a AIInsight>) -> Phrases {
        match self.source() {
            Source::Issue(issue) => report::phrases(issue, self.insight(insight)),
            Source::Team(team) => team.phrases.clone(),
        }
    }

    /// Returns the workloads of a shared incident, and those of other namespaces, without any
    /// redaction.
    pub fn members(self, insight: Option<&'a AIInsight>) -> Vec<IncidentMember> {
        match self.source() {
            Source::Issue(_) => members::stored(self.insight(insight)),
            Source::Team(team) => team.members.clone(),
        }
    }
}

/// Clients of the ChatCLI operator read the responses of people from these annotations.
fn annotations_of(share: &Incident) -> StringMap {
    let mut edit = Edit::new();
    if let Some(Acknowledgement { act, .. }) = &share.responses.acknowledgement {
        edit = edit.acknowledged(act.by.as_deref().unwrap_or_default(), act.at);
    }
    if let Some(at) = share.recovered_at {
        edit = edit.recovered(at);
    }
    if let Some(closure) = share.state.closure()
        && let Some(by) = &closure.by
    {
        edit = edit.resolved(by, closure.at, None);
    }
    let mut metadata = ObjectMeta::default();
    edit.apply(metadata.annotations.get_or_insert_default());
    wire::annotations(&metadata)
}

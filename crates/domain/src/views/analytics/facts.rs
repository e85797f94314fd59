//! The values that reports read of each incident. Finding them in labels and records takes much
//! longer than adding them up, so the catalog keeps them in the incident's row.

use super::{
    elapsed,
    mean_times::{time_to_detect, time_to_repair, time_to_resolve},
    reported::{HasOrigin, NameDigest, Origin, Reported},
};
use crate::{
    incidents::record::{
        ending::{self, Ending},
        incident::Incident,
        origin, owners,
        status::{is_open, outage},
    },
    notifications::{
        record::alert::Batch,
        reminder::{ReminderRecord, sla::Promise},
    },
    shares::AnyIncident,
    storage::wire,
};
use compact_str::CompactString;
use jiff::Timestamp;
use opsdeck_api::diagnosis::Certainty;
use opsdeck_resources::{Issue, IssueState, ResourceRef, Severity};
use std::collections::BTreeSet;

/// An incident in a report.
#[derive(Clone, Debug)]
pub struct ReportedIncident<'a> {
    pub incident: AnyIncident<'a>,
    pub facts: Reported<'a, IncidentFacts>,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct IncidentFacts {
    pub(super) origin: Origin,
    pub(super) name: NameDigest,
    pub(super) subject: Subject,
    pub(super) severity: Severity,
    pub(super) risk_score: i32,
    /// None for an Issue without a status.
    pub(super) state: Option<IssueState>,
    pub(super) is_open: bool,
    /// None for an open incident.
    pub(super) resolved_at: Option<Timestamp>,
    pub(super) ending: Option<Ending>,
    pub(super) is_chaos: bool,
    pub(super) has_unknown_cause: bool,
    pub(super) owner: Option<CompactString>,
    /// None for declared incidents, which share a label, and not a cause.
    pub(super) cause: Option<CompactString>,
    /// In nanoseconds, like all durations here.
    pub(super) time_to_detect: i128,
    pub(super) time_to_repair: Option<i128>,
    /// One event on several channels is one page.
    pub(super) pages: Box<[SentPage]>,
    /// None for an incident that counts for no SLA.
    pub(super) compliance: Option<ComplianceFacts>,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(super) struct ComplianceFacts {
    pub attempts: i32,
    pub has_detection_time: bool,
    pub time_to_resolve: Option<i128>,
    pub outage: Option<i128>,
    pub has_sla: bool,
    /// In the order of [`Promise::ALL`].
    pub violations: [bool; 2],
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum SentPage {
    Own(Timestamp),
    /// The summary of a storm, which other incidents share.
    Summary(Timestamp),
}

/// The object that an incident is about. Sorts like a [`ResourceRef`].
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub(super) struct Subject {
    pub kind: CompactString,
    pub name: CompactString,
    pub namespace: CompactString,
}

impl IncidentFacts {
    /// `certainty` is that of the incident's diagnosis.
    pub fn of(incident: AnyIncident<'_>, certainty: Option<Certainty>) -> Self {
        let deliveries = incident.deliveries();
        let pages = deliveries
            .calls()
            .map(|entry| (entry.batch.map(Batch::due)).map_or(SentPage::Own(entry.at), SentPage::Summary));
        let (namespace, subject) = (incident.namespace(), incident.subject());
        let is_about_others = incident.is_shared() || subject.namespace != namespace;
        Self {
            origin: Origin {
                created: incident.created(),
                namespace: namespace.into(),
                address: is_about_others.then(|| incident.address().into()),
            },
            name: NameDigest::of(namespace, incident.name()),
            subject: Subject {
                kind: subject.kind.as_str().into(),
                name: subject.name.as_str().into(),
                namespace: subject.namespace.as_str().into(),
            },
            severity: incident.severity().clone(),
            is_open: incident.is_open(),
            ending: incident.ending(),
            has_unknown_cause: certainty == Some(Certainty::Unknown),
            pages: BTreeSet::from_iter(pages).into_iter().collect(),
            ..match incident.source_issue() {
                Some(issue) => Self::of_issue(issue),
                None => Self::of_share(incident.typed(incident.created())),
            }
        }
    }

    /// An Issue can be one of the ChatCLI operator, which has its own formulas.
    fn of_issue(issue: &Issue) -> Self {
        let status = issue.status.as_ref();
        let cause = origin::cause(issue).unwrap_or(&issue.spec.signal_type);
        let compliance = || ComplianceFacts {
            attempts: status.map_or(0, |status| status.remediation_attempts),
            has_detection_time: status.is_some_and(|status| status.detected_at.is_some()),
            time_to_resolve: time_to_resolve(issue),
            outage: outage(issue).duration().map(|duration| duration.as_nanos()),
            has_sla: ReminderRecord::of(issue).sla.is_some(),
            violations: Promise::ALL.map(|promise| promise.is_violated_by(issue)),
        };
        Self {
            risk_score: issue.spec.risk_score,
            state: status.map(|status| status.state.clone()),
            resolved_at: if is_open(issue) {
                None
            } else {
                status.and_then(|status| status.resolved_at)
            },
            is_chaos: origin::is_chaos(issue),
            owner: owners::of_incident(issue).map(Into::into),
            cause: (!origin::is_declared(issue)).then(|| cause.into()),
            time_to_detect: time_to_detect(issue),
            time_to_repair: time_to_repair(issue),
            compliance: (!ending::is_discarded(issue)).then(compliance),
            ..Self::default()
        }
    }

    fn of_share(share: Incident) -> Self {
        let closure = share.state.closure();
        let outage = closure.and(share.outage_length()).map(|duration| duration.as_nanos());
        let is_superseded = closure.is_some_and(|closure| closure.ending == Some(Ending::Superseded));
        Self {
            risk_score: share.risk_score,
            state: Some(share.state.issue_state()),
            resolved_at: closure.map(|closure| closure.at),
            owner: share.owner.map(Into::into),
            cause: share.cause.map(Into::into),
            time_to_detect: elapsed(share.outage.began_at, share.created_at),
            time_to_repair: if is_superseded { None } else { outage },
            compliance: Some(ComplianceFacts {
                has_detection_time: true,
                time_to_resolve: outage,
                outage,
                ..ComplianceFacts::default()
            }),
            ..Self::default()
        }
    }

    /// Returns the memory of the facts, if their texts are short.
    pub fn byte_count(&self) -> usize {
        size_of::<Self>() + size_of_val(&*self.pages)
    }

    /// A false alarm is no incident, and a superseded one continues in another.
    pub(super) fn is_counted(&self) -> bool {
        !matches!(self.ending, Some(Ending::Dismissed | Ending::Superseded))
    }

    /// An empty list of owners selects all.
    pub(super) fn has_owner(&self, wanted: &[String]) -> bool {
        wanted.is_empty() || wanted.iter().any(|owner| self.owner.as_deref() == Some(owner))
    }
}

impl Subject {
    pub(super) fn resource(&self) -> opsdeck_api::ResourceRef {
        wire::resource(&ResourceRef {
            kind: self.kind.to_string(),
            name: self.name.to_string(),
            namespace: self.namespace.to_string(),
        })
    }
}

impl HasOrigin for ReportedIncident<'_> {
    fn origin(&self) -> &Origin {
        &self.facts.origin
    }
}

/// For an incident without a diagnosis.
impl<'a> From<&'a Issue> for ReportedIncident<'a> {
    fn from(issue: &'a Issue) -> Self {
        let incident = AnyIncident::Stored(issue);
        let facts = Reported::Computed(IncidentFacts::of(incident, None).into());
        Self { incident, facts }
    }
}

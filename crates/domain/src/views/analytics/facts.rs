//! The values that reports read of each object. Finding them in labels and records takes much
//! longer than adding them up, so the catalog keeps them in the object's row.

use super::{
    elapsed,
    mean_times::{time_to_detect, time_to_repair, time_to_resolve},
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
    postmortem::follow_ups,
    shares::AnyIncident,
};
use jiff::Timestamp;
use opsdeck_api::diagnosis::Certainty;
use opsdeck_resources::{Issue, IssueState, PostMortem, Severity};
use std::{borrow::Cow, sync::Arc};

/// An incident in a report.
#[derive(Clone, Debug)]
pub struct ReportedIncident<'a> {
    pub incident: AnyIncident<'a>,
    pub facts: Cow<'a, Arc<IncidentFacts>>,
}

#[derive(Debug, Default, Eq, PartialEq)]
pub struct IncidentFacts {
    pub(super) created: Timestamp,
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
    pub(super) owner: Option<Box<str>>,
    /// None for declared incidents, which share a label, and not a cause.
    pub(super) cause: Option<Box<str>>,
    /// In nanoseconds, like all durations here.
    pub(super) time_to_detect: i128,
    pub(super) time_to_repair: Option<i128>,
    pub(super) pages: Box<[SentPage]>,
    /// None for an incident that counts for no SLA.
    pub(super) compliance: Option<ComplianceFacts>,
}

#[derive(Debug, Default, Eq, PartialEq)]
pub(super) struct ComplianceFacts {
    pub attempts: i32,
    pub has_detection_time: bool,
    pub time_to_resolve: Option<i128>,
    pub outage: Option<i128>,
    pub has_sla: bool,
    /// In the order of [`Promise::ALL`].
    pub violations: [bool; 2],
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum SentPage {
    Own(Timestamp),
    /// The summary of a storm, which other incidents share.
    Summary(Timestamp),
}

/// The open follow-ups of a post-mortem.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct FollowUpFacts {
    pub(super) count: usize,
    pub(super) has_due_date: bool,
}

impl IncidentFacts {
    /// `certainty` is that of the incident's diagnosis.
    pub fn of(incident: AnyIncident<'_>, certainty: Option<Certainty>) -> Self {
        let deliveries = incident.deliveries();
        let pages = deliveries
            .calls()
            .map(|entry| (entry.batch.map(Batch::due)).map_or(SentPage::Own(entry.at), SentPage::Summary));
        Self {
            created: incident.created(),
            severity: incident.severity().clone(),
            is_open: incident.is_open(),
            ending: incident.ending(),
            has_unknown_cause: certainty == Some(Certainty::Unknown),
            pages: pages.collect(),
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

    /// Returns the memory of the facts.
    pub fn byte_count(&self) -> usize {
        let texts: usize = self.owner.iter().chain(&self.cause).map(|text| text.len()).sum();
        size_of::<Self>() + size_of_val(&*self.pages) + texts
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

impl FollowUpFacts {
    pub fn of(postmortem: &PostMortem) -> Self {
        let mut open = follow_ups::list(postmortem);
        open.retain(|follow_up| !follow_up.done);
        Self {
            count: open.len(),
            has_due_date: open.iter().any(|follow_up| follow_up.due.is_some()),
        }
    }
}

/// For an incident without a diagnosis.
impl<'a> From<&'a Issue> for ReportedIncident<'a> {
    fn from(issue: &'a Issue) -> Self {
        let incident = AnyIncident::Stored(issue);
        let facts = Cow::Owned(Arc::new(IncidentFacts::of(incident, None)));
        Self { incident, facts }
    }
}

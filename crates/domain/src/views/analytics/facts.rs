//! The values that reports read of each object. Finding them in labels and records takes much
//! longer than adding them up, so the catalog keeps them in the object's row.

use super::mean_times::{time_to_detect, time_to_repair};
use crate::{
    incidents::record::{
        ending::{self, Ending},
        origin, owners,
        status::is_open,
    },
    notifications::record::{DeliveryRecord, alert::Batch},
    postmortem::follow_ups,
};
use jiff::Timestamp;
use opsdeck_api::diagnosis::Certainty;
use opsdeck_resources::{Issue, PostMortem, Typed as _};
use std::sync::Arc;

/// An incident in a report.
#[derive(Clone, Debug)]
pub struct ReportedIncident<'a> {
    pub issue: &'a Issue,
    pub facts: Arc<IncidentFacts>,
}

#[derive(Debug, Eq, PartialEq)]
pub struct IncidentFacts {
    pub(super) created: Timestamp,
    /// None for an open incident.
    pub(super) resolved_at: Option<Timestamp>,
    pub(super) ending: Option<Ending>,
    pub(super) is_chaos: bool,
    pub(super) has_unknown_cause: bool,
    pub(super) owner: Option<Box<str>>,
    /// None for declared incidents, which share a label, and not a cause.
    pub(super) cause: Option<Box<str>>,
    /// In nanoseconds, like `time_to_repair`.
    pub(super) time_to_detect: i128,
    pub(super) time_to_repair: Option<i128>,
    pub(super) pages: Box<[SentPage]>,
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
    pub fn of(issue: &Issue, certainty: Option<Certainty>) -> Self {
        let record = DeliveryRecord::of(issue);
        let pages = record.deliveries.iter().filter(|entry| entry.has_paged(issue));
        let pages = pages.map(|entry| {
            entry
                .batch
                .map(Batch::due)
                .map_or(SentPage::Own(entry.at), SentPage::Summary)
        });
        let status = issue.status.as_ref();
        let cause = origin::cause(issue).unwrap_or(&issue.spec.signal_type);
        Self {
            created: issue.created_or_zero(),
            resolved_at: if is_open(issue) {
                None
            } else {
                status.and_then(|it| it.resolved_at)
            },
            ending: ending::of(issue),
            is_chaos: origin::is_chaos(issue),
            has_unknown_cause: certainty == Some(Certainty::Unknown),
            owner: owners::of_incident(issue).map(Into::into),
            cause: (!origin::is_declared(issue)).then(|| cause.into()),
            time_to_detect: time_to_detect(issue),
            time_to_repair: time_to_repair(issue),
            pages: pages.collect(),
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
        let facts = Arc::new(IncidentFacts::of(issue, None));
        Self { issue, facts }
    }
}

//! One delivery in the record of an incident.

use super::{
    EntrySubject,
    alert::{AlertKey, Batch},
};
use crate::{
    incidents::record::{correction, impact::Impact, status::is_open},
    notifications::routing::{is_pager, opens_alert},
    storage::object::whole_second,
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    notification::{DeliveryState, EventKind},
};
use opsdeck_resources::{ChannelType, Issue, IssueState, Severity};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// One message to one channel. Its text is rendered when it is sent.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(remote = "Self", rename_all = "camelCase")]
pub struct Entry {
    pub id: String,
    pub event: EventKind,
    #[serde(default, skip_serializing_if = "EntrySubject::is_incident")]
    pub subject: EntrySubject,
    /// Time of the event.
    pub at: Timestamp,
    /// State of the incident at the event.
    #[serde(default)]
    pub incident_state: IssueState,
    /// Severity of the incident at the event. The records of earlier releases lack it.
    pub severity: Option<Severity>,
    pub channel: String,
    #[serde(rename = "type")]
    pub kind: ChannelType,
    pub state: DeliveryState,
    #[serde(default)]
    pub attempts: u32,
    pub attempted_at: Option<Timestamp>,
    /// Earliest time of the next attempt. A skipped entry has one if it is only deferred.
    pub retry_at: Option<Timestamp>,
    /// The entry waits until this time for an event that belongs into the same message.
    pub held_until: Option<Timestamp>,
    /// The entry is sent as a part of this summary.
    pub batch: Option<Batch>,
    /// None for the incident's own key.
    pub alert: Option<AlertKey>,
    /// The group of an earlier release, until the migration.
    pub group: Option<String>,
    /// An earlier release has added the incident to an open alert, in place of a page.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_grouped: bool,
    /// The entry tells a team that its workloads are affected, and nothing about the incident.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_notice: bool,
    /// The last error, or the reason why the message was skipped.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub message: Phrase,
}

// `remote = "Self"` turns the derived code into functions, so that the subject can be read after
// its event.
impl<'de> Deserialize<'de> for Entry {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut entry = Self::deserialize(deserializer)?;
        entry.subject = entry.subject.for_event(entry.event);
        Ok(entry)
    }
}

impl Serialize for Entry {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Self::serialize(self, serializer)
    }
}

impl Entry {
    pub fn is_pending(&self) -> bool {
        self.state == DeliveryState::Pending
    }

    pub(crate) fn is_sent_or_pending(&self) -> bool {
        !matches!(self.state, DeliveryState::Skipped | DeliveryState::Failed)
    }

    /// Returns whether the entry has called for somebody. A team without a pager is called in its
    /// chat.
    pub(crate) fn has_paged(&self, issue: &Issue) -> bool {
        let severity = (self.severity.clone()).unwrap_or_else(|| correction::severity_at(issue, self.at));
        self.has_paged_at(&severity)
    }

    /// Like [`Self::has_paged`], for the severity that the incident had at that time.
    pub(crate) fn has_paged_at(&self, severity: &Severity) -> bool {
        matches!(self.state, DeliveryState::Sent | DeliveryState::Summarized)
            && self.is_call()
            && !self.is_grouped
            && (is_pager(&self.kind) || *severity == Severity::Critical)
    }

    /// Returns whether the entry would wake somebody through a pager.
    pub(crate) fn is_call(&self) -> bool {
        opens_alert(self.event, &self.incident_state) && !self.is_notice && !self.is_repetition()
    }

    /// Returns whether a pager opens an alert for the entry, unless its key has one.
    pub fn is_trigger(&self) -> bool {
        opens_alert(self.event, &self.incident_state) || self.event == EventKind::CauseFound
    }

    pub(crate) fn is_repetition(&self) -> bool {
        self.subject == EntrySubject::Repetition
    }

    pub(crate) fn is_of_summary(&self) -> bool {
        self.alert.as_ref().and_then(AlertKey::batch).is_some()
    }

    /// Returns whether the entry ends an alert, and says nothing about its incident.
    pub fn is_only_about_alert(&self) -> bool {
        self.event == EventKind::Resolved && (self.subject == EntrySubject::Alert || self.is_of_summary())
    }

    /// Returns the acknowledgement that is sent in place of this end.
    pub fn as_acknowledgement(&self, is_notice: bool) -> Self {
        Self {
            event: EventKind::Acknowledged,
            subject: EntrySubject::Incident,
            incident_state: IssueState::Detected,
            is_notice,
            ..self.clone()
        }
    }

    /// Returns the line of a holder in the summary that this entry repeats.
    pub fn as_line_of(&self, holder: &Issue, is_notice: bool, is_own: bool) -> Self {
        let (event, subject, incident_state) = if is_own {
            (self.event, self.subject.clone(), self.incident_state.clone())
        } else if is_notice || is_open(holder) {
            (EventKind::Opened, EntrySubject::Repetition, IssueState::Detected)
        } else {
            let subject = EntrySubject::of_end(Impact::of(holder).is_merged());
            (EventKind::Resolved, subject, IssueState::Resolved)
        };
        Self {
            event,
            subject,
            incident_state,
            is_notice,
            batch: self.alert.as_ref().and_then(AlertKey::batch),
            alert: None,
            ..self.clone()
        }
    }

    pub fn is_start(&self) -> bool {
        matches!(self.event, EventKind::Opened | EventKind::Reopened)
    }

    pub fn is_worsening(&self) -> bool {
        self.is_start() || self.event == EventKind::MoreSevere
    }

    pub(crate) fn is_merge(&self) -> bool {
        self.subject == EntrySubject::Merge
    }

    /// Returns whether the entry only edits an earlier message, so that no limit applies to it.
    pub fn is_edit(&self) -> bool {
        self.event == EventKind::ApprovalEnded
    }

    /// Returns whether the entry tells of a note, a correction or a model's finding.
    pub(crate) fn is_note(&self) -> bool {
        matches!(self.event, EventKind::Commented | EventKind::Corrected)
    }

    pub(crate) fn is_held(&self) -> bool {
        self.is_pending() && self.held_until.is_some()
    }

    pub(crate) fn is_deferred(&self) -> bool {
        self.state == DeliveryState::Skipped && self.retry_at.is_some()
    }

    pub(crate) fn end(&mut self, state: DeliveryState, message: Phrase) {
        (self.state, self.message, self.retry_at, self.held_until) = (state, message, None, None);
    }

    /// Skips the entry. A start is only deferred, because otherwise the channel would never learn
    /// that the incident is open.
    pub(crate) fn defer(&mut self, reason: Phrase, until: Timestamp) {
        self.end(DeliveryState::Skipped, reason);
        self.retry_at = self.is_start().then(|| whole_second(until));
    }
}

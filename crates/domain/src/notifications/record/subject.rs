//! The subject of an entry: the object that its event is about, or the variant of the event.
//!
//! It is stored as one text whose meaning depends on the event, and only this module knows that.

use opsdeck_api::notification::EventKind;
use opsdeck_resources::Severity;
use serde::{Deserialize, Serialize};
use std::fmt;

const REJECTED_FIX: &str = "rejected ";
const FINDING: &str = "finding/";
const OBJECTION: &str = "objection/";

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(from = "String", into = "String")]
pub enum EntrySubject {
    /// The event concerns the incident as a whole.
    #[default]
    Incident,
    /// A start that announces a problem after its silence.
    AfterSilence,
    /// A start that announces a silenced problem, because it affects other namespaces.
    BeyondSilence,
    /// A trigger that only repeats an earlier one.
    Repetition,
    /// An escalation that tells of an outage for which no acknowledgement counts.
    BeyondAcknowledgement,
    /// An end after which the outage continues in another incident.
    Merge,
    /// The end of an alert whose incident goes on.
    Alert,
    /// An edit that adds a remark to a message with buttons.
    NewRemark,
    Severity(Severity),
    /// The key of an escalation level, or of the warning or breach of an SLA.
    Reminder(String),
    /// The name of an ApprovalRequest.
    Request(String),
    /// The name of a RemediationPlan.
    Plan(String),
    /// The name of a RemediationPlan that a person has rejected.
    RejectedFix(String),
    /// The name of the run of a model.
    Finding(String),
    /// The name of a run that advises against a fix. The stance is stored with the delivery, so
    /// that the deletion of the run cannot remove it.
    Objection(String),
    /// The keys of comments or corrections.
    Notes(String),
    /// A stored text that fits no other variant for its event.
    Other(String),
}

impl EntrySubject {
    /// Gives a stored text the meaning that it has for an event.
    pub(super) fn for_event(self, event: EventKind) -> Self {
        use EventKind as E;
        let text = self.to_string();
        let name_after = |prefix: &str| text.strip_prefix(prefix).map(str::to_owned);
        match (event, text.as_str()) {
            (_, "") => Self::Incident,
            (E::Opened, "silence") => Self::AfterSilence,
            (E::Opened, "spread") => Self::BeyondSilence,
            (E::Opened, "repeated") => Self::Repetition,
            (E::Escalated, "unacknowledged") => Self::BeyondAcknowledgement,
            (E::Resolved, "merged") => Self::Merge,
            (E::Resolved, "ungrouped") => Self::Alert,
            (E::ApprovalEnded, "new remark") => Self::NewRemark,
            (E::MoreSevere, severity) => Self::Severity(severity.into()),
            (E::Escalated | E::SlaWarning | E::SlaBreached, _) => Self::Reminder(text),
            (E::ApprovalWaiting | E::ApprovalExpiring, _) => Self::Request(text),
            (E::ApprovalEnded | E::FixSucceeded | E::FixFailed | E::FixUndone, _) => Self::Plan(text),
            (E::Commented, _) if let Some(plan) = name_after(REJECTED_FIX) => Self::RejectedFix(plan),
            (E::Commented, _) if let Some(run) = name_after(FINDING) => Self::Finding(run),
            (E::Commented, _) if let Some(run) = name_after(OBJECTION) => Self::Objection(run),
            (E::Commented | E::Corrected, _) => Self::Notes(text),
            _ => Self::Other(text),
        }
    }

    pub(crate) fn is_incident(&self) -> bool {
        *self == Self::Incident
    }

    /// Returns the subject of the end of an incident.
    pub(crate) fn of_end(is_merged: bool) -> Self {
        if is_merged { Self::Merge } else { Self::Incident }
    }

    /// Returns the subject of the start that follows a silence, or overrides it.
    pub(crate) fn of_silence(is_beyond: bool) -> Self {
        if is_beyond {
            Self::BeyondSilence
        } else {
            Self::AfterSilence
        }
    }

    pub(crate) fn request(&self) -> Option<&str> {
        match self {
            Self::Request(name) => Some(name),
            _ => None,
        }
    }

    pub(crate) fn plan(&self) -> Option<&str> {
        match self {
            Self::Plan(name) => Some(name),
            _ => None,
        }
    }
}

/// Writes the stored text.
impl fmt::Display for EntrySubject {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (prefix, text) = match self {
            Self::Incident => ("", ""),
            Self::AfterSilence => ("", "silence"),
            Self::BeyondSilence => ("", "spread"),
            Self::Repetition => ("", "repeated"),
            Self::BeyondAcknowledgement => ("", "unacknowledged"),
            Self::Merge => ("", "merged"),
            Self::Alert => ("", "ungrouped"),
            Self::NewRemark => ("", "new remark"),
            Self::Severity(severity) => ("", severity.as_str()),
            Self::RejectedFix(plan) => (REJECTED_FIX, plan.as_str()),
            Self::Finding(run) => (FINDING, run.as_str()),
            Self::Objection(run) => (OBJECTION, run.as_str()),
            Self::Reminder(text) | Self::Request(text) | Self::Plan(text) | Self::Notes(text) | Self::Other(text) => {
                ("", text.as_str())
            }
        };
        write!(formatter, "{prefix}{text}")
    }
}

impl From<String> for EntrySubject {
    fn from(text: String) -> Self {
        Self::Other(text)
    }
}

impl From<EntrySubject> for String {
    fn from(subject: EntrySubject) -> Self {
        subject.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::{EntrySubject as S, *};
    use crate::notifications::record::Entry;
    use serde_json::json;

    #[test]
    fn stored_texts_keep_their_meaning() {
        use EventKind as E;
        for (event, text, expected) in [
            (E::Opened, "silence", S::AfterSilence),
            (E::Opened, "spread", S::BeyondSilence),
            (E::Opened, "repeated", S::Repetition),
            (E::Opened, "later", S::Other("later".into())),
            (E::Escalated, "unacknowledged", S::BeyondAcknowledgement),
            (E::Escalated, "2", S::Reminder("2".into())),
            (E::Resolved, "merged", S::Merge),
            (E::Resolved, "ungrouped", S::Alert),
            (E::MoreSevere, "critical", S::Severity(Severity::Critical)),
            (E::ApprovalWaiting, "web", S::Request("web".into())),
            (E::ApprovalEnded, "new remark", S::NewRemark),
            (E::FixFailed, "merged", S::Plan("merged".into())),
            (E::Commented, "rejected web", S::RejectedFix("web".into())),
            (E::Commented, "finding/run", S::Finding("run".into())),
            (E::Commented, "objection/run", S::Objection("run".into())),
            (E::Corrected, "a1", S::Notes("a1".into())),
        ] {
            let stored = json!({
                "id": "1", "event": event, "subject": text, "at": "2026-09-23T12:00:00Z",
                "channel": "chat", "type": "slack", "state": "sent",
            });
            let entry: Entry = serde_json::from_value(stored).unwrap();
            assert_eq!((&entry.subject, &json!(entry)["subject"]), (&expected, &json!(text)));
        }
    }
}

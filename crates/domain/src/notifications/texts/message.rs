//! The content of a notification, independent of the channel.
//!
//! Every text is plain and masked already. It can contain any character, so each channel escapes it
//! for its own format.

use super::{briefing::Briefing, replies::Buttons};
use crate::notifications::{
    record::{alert::AlertKey, page_key::PageKey},
    routing::opens_alert,
};
use jiff::Timestamp;
use opsdeck_api::notification::EventKind;
use opsdeck_resources::{IssueState, ResourceRef, Severity};
use std::collections::BTreeSet;

#[derive(Clone, Debug, PartialEq)]
pub struct Message {
    /// The same for every attempt, also in another replica. Has only letters, digits and `_`.
    pub id: String,
    pub cluster: String,
    /// Time of the event.
    pub at: Timestamp,
    /// One line, such as `Incident opened: checkout: Out of memory`.
    pub title: String,
    /// Explains the event: the resolution, the person who acknowledged, or the template of a
    /// policy. Can be empty.
    pub text: String,
    /// None without `--public-url`.
    pub link: Option<String>,
    pub subject: Subject,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Subject {
    Incident(EventKind, Box<IncidentFacts>),
    /// Replaces the messages of a storm.
    Summary(Summary),
    /// The labels and texts of the weekly review.
    Review(Vec<(&'static str, String)>),
    /// Pages or alerts are refused, or no longer are. [`Message::text`] has the details.
    Warning,
    /// Somebody has asked for a test. A pager opens an alert and closes it again.
    Test,
}

/// An incident as it is when the message is sent. Unknown texts are empty. A chat or a mail gets
/// fewer changes, clues and figures than a pager or a webhook.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct IncidentFacts {
    pub namespace: String,
    pub name: String,
    /// Such as `INC-20260923-001`.
    pub number: String,
    pub description: String,
    pub severity: Severity,
    /// The state at the event, even if the message is sent later.
    pub state: IssueState,
    pub signal: String,
    pub source: String,
    pub risk_score: i32,
    pub correlation_id: String,
    pub resource: ResourceRef,
    pub owner: String,
    pub on_call: String,
    /// Member IDs of Slack.
    pub mentions: BTreeSet<String>,
    pub acknowledged_by: String,
    /// The workload serves again, or the incident is closed. `cause` describes the past then.
    pub is_over: bool,
    pub waits_for: Option<opsdeck_api::incident::WaitsFor>,
    pub impact: String,
    pub cause: String,
    /// The cause and the severity according to a person, with their name.
    pub correction: String,
    /// A person has contradicted `cause`.
    pub is_cause_corrected: bool,
    pub certainty: Option<opsdeck_api::diagnosis::Certainty>,
    /// The deciding fact.
    pub evidence: String,
    /// The clues that add something to the cause and the evidence, each as one line.
    pub clues: Vec<String>,
    /// The checks that have found nothing, as one line.
    pub ruled_out: String,
    /// The suspected commits and changes, each as one line.
    pub changes: Vec<String>,
    /// The recent changes that are not suspected, each as one line.
    pub other_changes: Vec<String>,
    pub fix: String,
    pub briefing: Briefing,
    pub fix_stage: FixStage,
    /// The page of the request that waits for votes on `fix`.
    pub approval_link: Option<String>,
    pub approved_by: String,
    /// The duration of the outage, such as `4m2s`. Only in the message about the end.
    pub outage: String,
    pub page_key: PageKey,
    pub buttons: Buttons,
    /// The channel has the card of this outage, so that an update needs only the news.
    pub has_card: bool,
    /// The names of the objects that fail because of the problem. Only for people.
    pub affected: String,
    /// A gap in the rights of Opsdeck that can hide the cause. Only for people.
    pub unchecked: String,
    /// The lines that people read after the cause, such as the runbook of an alert. Programs get
    /// them in [`Message::text`].
    pub background: String,
    /// The approvals of `fix`. Programs get them in [`Message::text`].
    pub votes: String,
}

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum FixStage {
    /// Nobody can approve it, so a person has to act.
    #[default]
    Advice,
    /// It waits for votes, or for the merge of its pull request.
    Proposed,
    /// It waits for a change window, the end of a freeze, or another fix.
    Approved,
    /// It has run, or is running.
    Applied,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Summary {
    /// The most severe incidents.
    pub lines: Vec<SummaryLine>,
    /// Number of incidents without a line.
    pub omitted: usize,
    /// The first incident, under the name of the summary's alert.
    pub facts: Box<IncidentFacts>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct SummaryLine {
    pub severity: Severity,
    pub text: String,
    pub link: Option<String>,
}

impl IncidentFacts {
    pub fn asks_for_reaction(&self, event: EventKind) -> bool {
        opens_alert(event, &self.state) || event == EventKind::ApprovalWaiting
    }

    /// Replaces the identity by which a receiver knows the alert.
    pub fn set_alert(&mut self, key: &AlertKey) {
        let name = key.name();
        (self.namespace, self.name, self.page_key) = (name.namespace, name.name, name.page_key);
    }
}

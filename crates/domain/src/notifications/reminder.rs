//! The events that time causes while nobody reacts to an incident: escalations, and the warnings
//! and breaches of an SLA. Their controller stores them in the Issue, and notifications read them.

pub mod counts;
pub mod escalation;
mod policies;
pub mod sla;
mod step;

pub use policies::{Policies, Scoped};
pub use step::{Inputs, Step, next_step};
pub(crate) use {policies::reference, step::Outcome};

use self::{
    escalation::{Escalation, EscalationState},
    sla::Judgement,
};
use crate::{
    fixes::view::masked_phrase,
    formats::text::shorten,
    incidents::record::{owners, responses, status::is_open},
    masking,
    notifications::routing::route::Route,
    storage::stored::{RecordKind, TolerantList, keys},
};
use counts::Count;
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    notification::{EventKind, IncidentNotifications},
    reminder::{DeadlineState, ReminderItem},
};
use opsdeck_resources::{Issue, moment};
use serde::{Deserialize, Serialize};

pub const RECORD: RecordKind<ReminderRecord> = RecordKind::new(keys::REMINDERS, 1, keys::REMINDERS_BYTES);
const MAX_HISTORY: usize = 20;
const MAX_TEXT_CHARS: usize = 400;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Reminder {
    number: u32,
    /// `Escalated`, `SlaWarning` or `SlaBreached`.
    pub kind: EventKind,
    topic: Topic,
    pub at: Timestamp,
    /// Such as `Not acknowledged within 15m. Level 2 of 3 (managers): team sre`.
    pub text: Phrase,
    pub audience: Audience,
    /// The first level starts together with the incident, so a channel that gets the message
    /// "opened" or "reopened" needs no second one.
    #[serde(default)]
    pub is_first_level: bool,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Audience {
    /// The channels whose rules select the incident.
    Rules,
    /// The channels with these names that cover the incident, whatever their rules are.
    Channels(Vec<String>),
    /// The channels of the NotificationPolicy with this name that cover the incident.
    Policy(String),
}

/// The state of the escalation and the SLA of one incident.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub struct ReminderRecord {
    pub escalation: Option<Escalation>,
    pub sla: Option<Judgement>,
    /// Oldest first.
    history: TolerantList<Reminder>,
    pub(crate) counts: Vec<Count>,
}

/// A newer reminder replaces the older ones of its topic.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Topic {
    Escalation,
    Response,
    Resolution,
}

impl Audience {
    pub(crate) fn names(&self, route: &Route) -> bool {
        match self {
            Self::Rules => false,
            Self::Channels(names) => names.contains(&route.name),
            Self::Policy(name) => route.policy.as_ref().is_some_and(|policy| policy.name == *name),
        }
    }

    /// Falls back on the rules if none of `routes` is named, because a misspelled channel must not
    /// end an escalation unnoticed.
    pub(crate) fn or_rules(&self, issue: &Issue, routes: &[&Route]) -> Self {
        let is_reached = |route: &&Route| self.names(route) && owners::selects(&route.owners, issue);
        if routes.iter().any(is_reached) {
            self.clone()
        } else {
            Self::Rules
        }
    }
}

impl Reminder {
    /// Differs between the reminders of one incident, also between the repeats of a level.
    pub fn key(&self) -> String {
        self.number.to_string()
    }
}

impl ReminderRecord {
    /// Returns an empty record if the annotation is missing or unreadable.
    pub fn of(issue: &Issue) -> Self {
        RECORD.read_or_default(issue)
    }

    /// Returns whether an escalation or an SLA waits for the end of the incident.
    pub fn is_unfinished(&self) -> bool {
        let escalates = |escalation: &Escalation| escalation.state != EscalationState::Ended;
        self.escalation.as_ref().is_some_and(escalates) || self.sla.as_ref().is_some_and(Judgement::is_running)
    }

    /// Returns whether the status of a policy still depends on the record.
    pub(crate) fn is_needed(&self, policies: &Policies) -> bool {
        self.is_unfinished() || self.counts.iter().any(|count| count.is_waiting(policies))
    }

    /// Adds a reminder, and returns it for further details.
    pub(crate) fn remind(
        &mut self,
        (kind, topic): (EventKind, Topic),
        text: &Phrase,
        audience: Audience,
        at: Timestamp,
    ) -> &mut Reminder {
        let number = self.history.last().map_or(1, |last| last.number.wrapping_add(1));
        if self.history.len() >= MAX_HISTORY {
            self.remove_replaced();
        }
        let index = self.history.len();
        self.history.push(Reminder {
            number,
            kind,
            topic,
            at,
            text: text.edited(|text| shorten(&masking::text(text), MAX_TEXT_CHARS)),
            audience,
            is_first_level: false,
        });
        &mut self.history[index]
    }

    /// Removes the oldest reminder that a newer one has replaced. Returns whether there was one.
    fn remove_replaced(&mut self) -> bool {
        let is_replaced = |entry: &Reminder| self.latest(entry.topic) != Some(entry);
        let oldest = self.history.iter().position(is_replaced);
        oldest.map(|index| self.history.remove(index)).is_some()
    }

    fn latest(&self, topic: Topic) -> Option<&Reminder> {
        self.history.iter().rfind(|entry| entry.topic == topic)
    }

    /// Returns the kind of reminder that describes the present state of a topic.
    fn current_kind(&self, topic: Topic) -> Option<EventKind> {
        let sla = self.sla.as_ref().filter(|sla| sla.is_running());
        let clock = match topic {
            Topic::Escalation => {
                let is_running = self.escalation.as_ref()?.state == EscalationState::Running;
                return is_running.then_some(EventKind::Escalated);
            }
            Topic::Response => &sla?.response,
            Topic::Resolution => &sla?.resolution,
        };
        match clock.state {
            _ if clock.seconds.is_some() => None,
            DeadlineState::Warning => Some(EventKind::SlaWarning),
            DeadlineState::Breached => Some(EventKind::SlaBreached),
            DeadlineState::Running | DeadlineState::Met => None,
        }
    }
}

/// Returns the latest reminders of an incident, also those that are over, oldest first.
pub(crate) fn history(issue: &Issue) -> Vec<Reminder> {
    ReminderRecord::of(issue).history.into_known()
}

/// Returns the reminders of an incident that are still true, oldest first.
pub fn reminders(issue: &Issue) -> Vec<Reminder> {
    if !is_open(issue) {
        return Vec::new();
    }
    let record = ReminderRecord::of(issue);
    // The record follows an acknowledgement only with the next write.
    let is_current = |entry: &&Reminder| {
        (entry.topic == Topic::Resolution || !responses::is_fully_acknowledged(issue))
            && record.latest(entry.topic) == Some(*entry)
            && record.current_kind(entry.topic) == Some(entry.kind)
    };
    record.history.iter().filter(is_current).cloned().collect()
}

/// Returns `escalation`, `sla` and `reminders` for the API.
pub fn progress(issue: &Issue) -> IncidentNotifications {
    let record = ReminderRecord::of(issue);
    let items = record.history.iter().map(|entry| ReminderItem {
        event: entry.kind,
        at: moment::format(entry.at),
        text: masked_phrase(&entry.text),
    });
    IncidentNotifications {
        escalation: record.escalation.as_ref().map(Escalation::progress),
        sla: record.sla.as_ref().filter(|sla| sla.is_active).map(Judgement::progress),
        reminders: items.collect(),
        ..IncidentNotifications::default()
    }
}

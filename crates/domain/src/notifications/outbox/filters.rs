//! The reasons for which a message is not sent, as one ordered list of filters.
//!
//! A message passes the list when its event is new, and again until it is sent. The requests about
//! an alert have no event, and [`pagers`](crate::notifications::pagers) withdraws them by itself.

use super::{pairs, selection};
use crate::{
    incidents::record::{responses, status::is_open},
    notifications::{
        events::{self, Event, Incident},
        pagers::is_paged,
        record::{DeliveryRecord, Entry, EntrySubject, MAX_AGE, unsent::Reason},
        reminder::reminders,
        routing::{is_pager, route::Route},
    },
    storage::{imported::imported_at, object::whole_second},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::notification::EventKind;
use opsdeck_resources::{ApprovalState, ChannelType, Typed as _};

/// A new channel gets the later escalation levels of incidents that were at most this old.
const MAX_ESCALATION_AGE: SignedDuration = SignedDuration::from_mins(10);

/// The first filter that returns a reason decides.
const FILTERS: [fn(&Candidate<'_>) -> Option<Reason>; 12] = [
    imported,
    not_selected,
    silenced,
    sent_by_operator,
    merged,
    old_problem,
    channel_off,
    too_old,
    snoozed,
    reacted,
    decided,
    throttled,
];

/// One message to one channel that is not sent yet.
pub(super) struct Candidate<'a> {
    pub entry: &'a Entry,
    /// None if the entry is in the record already.
    pub event: Option<&'a Event>,
    /// None if the channel is off.
    pub route: Option<&'a Route>,
    pub incident: &'a Incident<'a>,
    pub record: &'a DeliveryRecord,
    pub now: Timestamp,
}

impl Candidate<'_> {
    /// Returns None if the message may be sent.
    pub(super) fn reason(&self) -> Option<Reason> {
        // The owner of an incident has no say about the notices to other teams.
        if self.entry.is_notice {
            return channel_off(self).or_else(|| too_old(self));
        }
        if self.event.is_none() && self.is_about_alert() {
            return imported(self).or_else(|| channel_off(self)).or_else(|| too_old(self));
        }
        FILTERS.iter().find_map(|filter| filter(self))
    }

    fn is_about_alert(&self) -> bool {
        let calms = matches!(self.entry.event, EventKind::Acknowledged | EventKind::Resolved);
        (calms || self.entry.is_trigger()) && self.route.is_some_and(|route| is_paged(self.record, route))
    }

    fn is_follower(&self) -> bool {
        self.record.followers.contains(&self.entry.channel)
    }
}

fn imported(message: &Candidate<'_>) -> Option<Reason> {
    let (entry, imported_at) = (message.entry, imported_at(message.incident.issue)?);
    // The start of a copy belongs to the original.
    let is_of_original = message.event.is_some_and(|event| event.kind == EventKind::Opened);
    (entry.at < imported_at || is_of_original).then_some(Reason::Imported)
}

fn not_selected(message: &Candidate<'_>) -> Option<Reason> {
    let (route, event) = message.route.zip(message.event)?;
    if message.entry.is_note() {
        return selection::why_no_note(route, message.record).map(Reason::NotSelected);
    }
    if !message.entry.is_edit() {
        let mismatch = selection::why_not_selected(route, event, message.incident.issue, message.is_follower());
        return mismatch.map(Reason::NotSelected);
    }
    if route.has_buttons && message.record.shows_open(&route.id) {
        return None;
    }
    Some(Reason::NothingToEdit)
}

/// A channel that was told before the silence still gets the acknowledgement and the end.
fn silenced(message: &Candidate<'_>) -> Option<Reason> {
    let Candidate { entry, incident, .. } = message;
    let is_silenced = match message.event {
        Some(_) => message.record.seen.is_silenced,
        None if message.record.seen.is_beyond_silence => false,
        None => incident.silences.until(incident.issue, message.now).is_some(),
    };
    let calms = matches!(entry.event, EventKind::Acknowledged | EventKind::Resolved);
    let passes = entry.is_edit() || (calms && (message.event.is_none() || message.is_follower()));
    (is_silenced && !passes).then_some(Reason::Silenced)
}

fn sent_by_operator(message: &Candidate<'_>) -> Option<Reason> {
    let is_believed = events::can_be_sent_by_operator(message.incident.issue, message.route?);
    (message.event?.is_sent && is_believed).then_some(Reason::SentByOperator)
}

fn merged(message: &Candidate<'_>) -> Option<Reason> {
    pairs::is_covered(message.event?, message.route?, message.incident, message.record).then_some(Reason::Merged)
}

/// Lets a problem from before the installation ask for nobody's attention after its summary.
fn old_problem(message: &Candidate<'_>) -> Option<Reason> {
    use EventKind as E;
    let asks = matches!(
        message.event?.kind,
        E::ApprovalWaiting | E::ApprovalExpiring | E::Escalated | E::SlaWarning | E::SlaBreached
    );
    (asks && message.record.seen.is_old).then_some(Reason::OldProblem)
}

fn channel_off(message: &Candidate<'_>) -> Option<Reason> {
    let Some(route) = message.route else {
        return Some(Reason::ChannelOff);
    };
    let (entry, since) = (message.entry, whole_second(route.since));
    let was_off = match message.event {
        None => entry.at < since && !(is_pager(&entry.kind) && entry.event == EventKind::Resolved),
        Some(event) => {
            entry.at < since || (!message.is_follower() && escalates_old_incident(event, message.record, since))
        }
    };
    was_off.then_some(Reason::ChannelOff)
}

/// Returns whether an escalation level is about an incident from before the channel was turned on.
/// Otherwise a new chat would get all incidents that nobody has ever acknowledged.
fn escalates_old_incident(event: &Event, record: &DeliveryRecord, since: Timestamp) -> bool {
    let max_age = if event.is_first_level {
        SignedDuration::ZERO
    } else {
        MAX_ESCALATION_AGE
    };
    let is_old = |at| since.duration_since(at) > max_age;
    event.kind == EventKind::Escalated && !event.subject.is_incident() && record.seen.worsened_at.is_some_and(is_old)
}

fn too_old(message: &Candidate<'_>) -> Option<Reason> {
    (message.now.duration_since(message.entry.at) >= MAX_AGE).then_some(Reason::TooOld)
}

fn snoozed(message: &Candidate<'_>) -> Option<Reason> {
    let (issue, kind) = (message.incident.issue, message.entry.event);
    responses::snoozed_until(issue, message.now)?;
    let passes = match message.event {
        _ if message.entry.is_edit() => true,
        Some(_) => kind == EventKind::Resolved && message.is_follower(),
        None => !is_open(issue) || matches!(kind, EventKind::Acknowledged | EventKind::Resolved),
    };
    (!passes).then_some(Reason::Snoozed)
}

/// Stops a reminder of an incident that no longer needs it.
fn reacted(message: &Candidate<'_>) -> Option<Reason> {
    use EventKind::{Escalated, SlaBreached, SlaWarning};
    let (entry, issue) = (message.entry, message.incident.issue);
    let is_reminder = matches!(entry.event, Escalated | SlaWarning | SlaBreached) && !entry.subject.is_incident();
    let has_reaction = responses::is_fully_acknowledged(issue) || !is_open(issue);
    let is_current = || {
        reminders(issue)
            .iter()
            .any(|reminder| EntrySubject::Reminder(reminder.key()) == entry.subject)
    };
    (is_reminder && entry.kind != ChannelType::Webhook && has_reaction && !is_current()).then_some(Reason::Reacted)
}

fn decided(message: &Candidate<'_>) -> Option<Reason> {
    let (entry, mut requests) = (message.entry, message.incident.requests.iter());
    let name = entry.subject.request()?;
    let (request, _) = requests.find(|(request, _)| request.name() == name)?;
    (entry.kind != ChannelType::Webhook && request.current_state() != ApprovalState::Pending).then_some(Reason::Decided)
}

fn throttled(message: &Candidate<'_>) -> Option<Reason> {
    let (route, event) = message.route.zip(message.event).filter(|_| !message.entry.is_edit())?;
    selection::throttled(route, event, message.incident.issue, message.record, message.now)
}

//! Derives the events of an incident from its present state and the state that was seen last.

pub(crate) mod affected;
pub mod findings;
#[cfg(test)]
mod restart_tests;

use self::findings::Announcement;
use crate::{
    approvals::evaluate::Outcome,
    fixes::{FixRecord, FixState, requests::ApprovalContext, signature},
    incidents::{
        lifecycle::imported::is_unconfirmed,
        record::{
            annotations,
            impact::{self, Impact},
            responses,
            state::State,
            status::{is_open, state},
        },
    },
    notifications::{
        record::{
            DeliveryRecord, EntrySubject, MAX_AGE, Phase, Seen,
            alert::{AlertKey, IncidentName},
            page_key::PageKey,
            unsent::Reason,
        },
        reminder::{Audience, reminders},
        routing::route::Route,
        silences::Silences,
    },
    storage::{
        imported,
        object::{self, whole_second},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::notification::EventKind;
use opsdeck_resources::{
    ApprovalRequest, ApprovalState, EscalationPolicy, Issue, IssueState, PlanState, RemediationPlan, Typed as _,
};
use sha2::{Digest as _, Sha256};
use std::sync::Arc;

/// Annotation with the state about which the ChatCLI operator has last sent its notifications.
pub(crate) const OPERATOR_STATE: &str = "platform.chatcli.io/last-notified-state";

/// The warning comes this long before an approval request expires, or after two thirds of its time.
const EXPIRY_WARNING: SignedDuration = SignedDuration::from_mins(10);
/// A fix that a policy may approve waits for a person only if it still waits after this time.
const AUTOMATIC_APPROVAL_TIME: SignedDuration = SignedDuration::from_secs(5);
/// A log that keeps changing must not use up the rate limit of a channel.
const MAX_REMARK_EDITS: u32 = 20;
/// Keys outlast their objects, because the catalog of a new leader can lack an object for a moment.
const MAX_OUTDATED_KEYS: usize = 32;

pub type Request<'a> = (&'a ApprovalRequest, ApprovalContext<'a>);

/// An incident with the objects that belong to it.
#[derive(Debug)]
pub struct Incident<'a> {
    pub issue: &'a Issue,
    pub plans: Vec<&'a RemediationPlan>,
    pub requests: Vec<Request<'a>>,
    pub findings: Vec<Announcement>,
    pub silences: &'a Silences,
    /// An earlier version of the Issue was closed. Such an incident can lack a record.
    pub was_closed: bool,
    /// The results of [`responses::merged_into`] and [`responses::joined`].
    pub merged: Vec<&'a Issue>,
    pub joined: Vec<&'a Issue>,
    /// The incidents that were acknowledged when they left the present outage.
    pub former_members: Vec<&'a Issue>,
    /// The open incident into which this one has merged.
    pub root: Option<&'a Issue>,
    /// The policies that escalate the notices to affected teams.
    pub escalations: Vec<&'a Arc<EscalationPolicy>>,
    pub own_namespace: &'a str,
}

impl<'a> Incident<'a> {
    /// Returns an incident without other objects.
    pub fn new(issue: &'a Issue, silences: &'a Silences, own_namespace: &'a str) -> Self {
        Self {
            issue,
            plans: Vec::new(),
            requests: Vec::new(),
            findings: Vec::new(),
            silences,
            was_closed: false,
            merged: Vec::new(),
            joined: Vec::new(),
            former_members: Vec::new(),
            root: None,
            escalations: Vec::new(),
            own_namespace,
        }
    }

    /// Adds the incidents of the same outage, from all that `issues` returns.
    #[must_use]
    pub fn with_others<I: Iterator<Item = &'a Issue>>(self, issues: impl Fn() -> I) -> Self {
        let merged = responses::merged_into(self.issue, issues());
        Self {
            joined: responses::joined(self.issue, &merged),
            merged,
            former_members: responses::former_members(self.issue, issues()),
            root: responses::root_of(self.issue, issues()),
            ..self
        }
    }

    /// Returns the incidents through which an affected team can answer its notice.
    pub(crate) fn members(&self) -> impl Iterator<Item = &'a Issue> {
        let all = self.joined.iter().chain(&self.former_members).copied();
        all.filter(|member| responses::is_of_present_spread(self.issue, member))
    }

    pub fn own_key(&self, record: &DeliveryRecord) -> AlertKey {
        AlertKey::of_incident(IncidentName {
            namespace: self.issue.namespace().to_owned(),
            name: self.issue.name().to_owned(),
            page_key: PageKey::with_record(self.issue, record, self.own_namespace),
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Event {
    pub kind: EventKind,
    pub subject: EntrySubject,
    pub at: Timestamp,
    /// State of the incident at the event.
    pub state: IssueState,
    pub audience: Audience,
    /// The ChatCLI operator has sent it.
    pub is_sent: bool,
    /// The first level of an escalation, which starts together with the incident.
    pub is_first_level: bool,
    /// The severity has risen with a reopening, whose message names it.
    pub is_with_reopening: bool,
}

/// The result of [`advance`].
pub(crate) struct News {
    pub events: Vec<Event>,
    /// The next time at which there can be an event without a change of an object.
    pub next_at: Option<Timestamp>,
    /// The snooze or silence for whose end the events wait that ask for a reaction.
    pub held_by: Option<Reason>,
}

/// The events of one comparison, in the order in which they are sent.
struct Comparison<'a> {
    issue: &'a Issue,
    seen: &'a mut Seen,
    now: Timestamp,
    /// The time of events that have none of their own.
    undated: Timestamp,
    /// The events that ask for a reaction wait for the end of a snooze or a silence.
    is_snoozed: bool,
    events: Vec<Event>,
    current_keys: Vec<String>,
    next_at: Option<Timestamp>,
}

/// Brings `seen` up to date, and returns the new events.
pub(crate) fn advance(seen: &mut Seen, incident: &Incident<'_>, has_buttons: bool, now: Timestamp) -> News {
    let issue = incident.issue;
    let snoozed_until = if is_open(issue) {
        responses::snoozed_until(issue, now)
    } else {
        None
    };
    let (effect, was_silenced) = (incident.silences.on_issue(issue, now), seen.is_silenced);
    let stays_quiet = was_silenced && (!State::of(issue).needs_person() || snoozed_until.is_some());
    // A new process learns only after a while whom a problem affects.
    let was_beyond = seen.is_beyond_silence && is_open(issue);
    let awaits_diagnosis = was_beyond && incident.silences.facts.is_none();
    let lacks_victims = effect.silenced.is_some() && incident.silences.victims(&issue.spec.resource).is_empty();
    seen.is_silenced = (effect.silenced.is_some() && !awaits_diagnosis) || stays_quiet;
    let reaches_others = effect.is_beyond_silence && is_open(issue) && !stays_quiet;
    seen.is_beyond_silence = reaches_others || (was_beyond && lacks_victims);
    let held_by = if snoozed_until.is_some() {
        Some(Reason::Snoozed)
    } else if seen.is_silenced && is_open(issue) {
        Some(Reason::Silenced)
    } else {
        None
    };
    let next_at = snoozed_until
        .into_iter()
        .chain(effect.changes_at.filter(|_| is_open(issue)))
        .min();
    if held_by.is_some() && seen.phase != Phase::Open {
        return News {
            events: Vec::new(),
            next_at,
            held_by,
        };
    }
    let mut comparison = Comparison {
        issue,
        undated: if seen.phase == Phase::Unseen {
            opened_at(issue)
        } else {
            now
        },
        seen,
        now,
        is_snoozed: held_by.is_some(),
        events: Vec::new(),
        current_keys: Vec::new(),
        next_at,
    };
    // First, so that any other event decides the title of the message.
    if has_buttons {
        incident.plans.iter().for_each(|plan| comparison.add_edit(plan));
    }
    let is_known = was_beyond && comparison.seen.is_beyond_silence;
    if was_silenced && !comparison.seen.is_silenced && !is_known {
        comparison.add_end_of_silence();
    }
    comparison.add_start(incident.was_closed);
    comparison.add_acknowledgement();
    for plan in &incident.plans {
        comparison.add_fix(plan);
    }
    if is_open(issue) {
        comparison.add_worsening();
        for (request, context) in &incident.requests {
            comparison.add_approval(request, context);
        }
        comparison.add_reminders();
        for finding in &incident.findings {
            comparison.add_once(EventKind::Commented, finding.subject.clone(), Some(finding.at));
        }
        comparison.add_notes();
    } else {
        comparison.add_notes();
        comparison.add_end();
    }
    let (events, next_at) = comparison.finish();
    News {
        events,
        next_at,
        held_by,
    }
}

/// Returns the start of an incident. A manifest can name an end that is before its creation.
pub(crate) fn opened_at(issue: &Issue) -> Timestamp {
    let created = issue.created_or_zero();
    resolved_at(issue).map_or(created, |resolved_at| resolved_at.min(created))
}

pub(crate) fn resolved_at(issue: &Issue) -> Option<Timestamp> {
    issue.status.as_ref()?.resolved_at.filter(|_| !is_open(issue))
}

/// Returns when a fix has ended as a failure.
pub(crate) fn failed_at(plan: &RemediationPlan) -> Option<Timestamp> {
    let (kinds, at) = match signature::unverified(plan) {
        Some(record) => (results_of_fix(&record), record.ended_at()),
        None => results_of_plan(plan),
    };
    if kinds.contains(&EventKind::FixFailed) {
        at.map(whole_second)
    } else {
        None
    }
}

/// Everybody who may edit an Issue can claim that the ChatCLI operator has sent a message. But that
/// operator has not run since the channel was turned on.
pub(crate) fn can_be_sent_by_operator(issue: &Issue, route: &Route) -> bool {
    !object::is_managed(issue) || opened_at(issue) <= route.since
}

impl Event {
    /// Returns a start or an end that a channel gets later than the others.
    pub(crate) fn delayed(kind: EventKind, issue: &Issue, now: Timestamp) -> Self {
        Self {
            kind,
            subject: EntrySubject::Incident,
            at: whole_second(now),
            state: state(issue),
            audience: Audience::Rules,
            is_sent: false,
            is_first_level: false,
            is_with_reopening: false,
        }
    }
}

impl Comparison<'_> {
    fn add_start(&mut self, was_closed: bool) {
        let issue = self.issue;
        if self.seen.phase == Phase::Open || (self.seen.phase == Phase::Closed && !is_open(issue)) {
            return;
        }
        let was_closed = was_closed || self.seen.phase == Phase::Closed;
        let reopened_at = (was_closed.then_some(self.now)).or_else(|| annotations::reopening(issue)?.at);
        let (kind, at) = match reopened_at.filter(|_| is_open(issue)) {
            Some(at) => (EventKind::Reopened, at),
            None => (EventKind::Opened, opened_at(issue)),
        };
        // A worse relapse is also an event of its own, because an open alert gets no reopening.
        if self.seen.phase == Phase::Unseen {
            self.seen.severity = issue.spec.severity.clone();
        }
        self.seen.phase = Phase::Open;
        self.seen.is_old = impact::is_old(issue);
        self.seen.worsened_at = Some(self.add(kind, EntrySubject::Incident, Some(at)).at);
    }

    /// Announces a problem that has outlasted its silence, with one event for all that it has held.
    fn add_end_of_silence(&mut self) {
        let issue = self.issue;
        if self.seen.phase == Phase::Open && (responses::is_fully_acknowledged(issue) || impact::is_old(issue)) {
            return;
        }
        (self.seen.phase, self.seen.is_old) = (Phase::Open, impact::is_old(issue));
        self.seen.severity = issue.spec.severity.clone();
        let subject = EntrySubject::of_silence(self.seen.is_beyond_silence);
        self.seen.worsened_at = Some(self.add(EventKind::Opened, subject, Some(self.now)).at);
    }

    fn add_acknowledgement(&mut self) {
        let is_acknowledged = responses::is_acknowledged(self.issue);
        if is_acknowledged && !self.seen.is_acknowledged && self.seen.phase == Phase::Open {
            self.add(
                EventKind::Acknowledged,
                EntrySubject::Incident,
                annotations::acknowledged_at(self.issue),
            );
        }
        let is_beyond = is_acknowledged && is_open(self.issue) && !responses::is_fully_acknowledged(self.issue);
        if is_beyond && self.seen.is_acknowledged && !self.seen.is_beyond_acknowledgement && !self.is_snoozed {
            self.add(EventKind::Escalated, EntrySubject::BeyondAcknowledgement, None);
        }
        (self.seen.is_acknowledged, self.seen.is_beyond_acknowledgement) = (is_acknowledged, is_beyond);
    }

    fn add_worsening(&mut self) {
        if self.is_snoozed {
            return;
        }
        let severity = &self.issue.spec.severity;
        let was_old = std::mem::replace(&mut self.seen.is_old, impact::is_old(self.issue));
        if *severity < self.seen.severity || (was_old && !self.seen.is_old) {
            let is_with_reopening = self.events.iter().any(|event| event.kind == EventKind::Reopened);
            let event = self.add(EventKind::MoreSevere, EntrySubject::Severity(severity.clone()), None);
            event.is_with_reopening = is_with_reopening;
            self.seen.worsened_at = Some(event.at);
        }
        self.seen.severity = severity.clone();
        let needs_person = Some(state(self.issue));
        let needs_person = needs_person.filter(|state| matches!(state, IssueState::Escalated | IssueState::Contained));
        if needs_person.is_some() && needs_person != self.seen.needs_person {
            self.seen.needs_person_at = Some(self.add(EventKind::Escalated, EntrySubject::Incident, None).at);
        } else if needs_person.is_none() {
            self.seen.needs_person_at = None;
        }
        self.seen.needs_person = needs_person;
    }

    fn add_end(&mut self) {
        if self.seen.phase == Phase::Open {
            let subject = EntrySubject::of_end(Impact::of(self.issue).is_merged());
            self.add(EventKind::Resolved, subject, resolved_at(self.issue));
        }
        (self.seen.phase, self.seen.needs_person, self.seen.needs_person_at) = (Phase::Closed, None, None);
    }

    fn add_notes(&mut self) {
        // That message carries the correction already.
        let is_raised = self.events.iter().any(|event| event.kind == EventKind::MoreSevere);
        for note in self.seen.notes.take_news(self.issue, self.now) {
            if note.kind == EventKind::Commented || !is_raised {
                self.add(note.kind, EntrySubject::Notes(note.keys.concat()), Some(note.at));
            }
        }
    }

    fn add_fix(&mut self, plan: &RemediationPlan) {
        let record = signature::unverified(plan);
        if let Some(record) = record
            .as_ref()
            .filter(|it| it.state() == FixState::Rejected && is_open(self.issue))
        {
            self.add_once(
                EventKind::Commented,
                EntrySubject::RejectedFix(plan.name().to_owned()),
                record.ended_at(),
            );
        }
        let (kinds, at) = match record {
            Some(record) => (results_of_fix(&record), record.steps.last().map(|step| step.at)),
            None => results_of_plan(plan),
        };
        for kind in kinds {
            self.add_once(*kind, EntrySubject::Plan(plan.name().to_owned()), at);
        }
    }

    /// Removes the buttons of a fix from its message, or adds a later remark above them.
    fn add_edit(&mut self, plan: &RemediationPlan) {
        let Some(record) = signature::unverified(plan).filter(|record| record.approval.is_some()) else {
            return;
        };
        let additions = record.remarks.later_additions.min(MAX_REMARK_EDITS);
        if record.state() != FixState::WaitingForApproval {
            let subject = EntrySubject::Plan(plan.name().to_owned());
            self.add_repeated(EventKind::ApprovalEnded, subject, record.repeated_requests(), None);
        } else if additions > 0 {
            let identity = format!("{}/{}/{additions}", plan.name(), EntrySubject::NewRemark);
            if self.is_new(EventKind::ApprovalEnded, &identity, None) {
                self.add(EventKind::ApprovalEnded, EntrySubject::NewRemark, None);
            }
        }
    }

    fn add_approval(&mut self, request: &ApprovalRequest, context: &ApprovalContext<'_>) {
        let evaluation = context.evaluate(request);
        let is_pending = request.current_state() == ApprovalState::Pending;
        if self.is_snoozed || !is_pending || evaluation.outcome(self.now) != Outcome::Pending {
            return;
        }
        let (mut repetition, mut requested_at) = (0, request.created());
        if object::is_managed(request) {
            let record = context.fix_record(request);
            let record = record.filter(|record| record.state() == FixState::WaitingForApproval);
            repetition = record.as_ref().map_or(0, FixRecord::repeated_requests);
            let Some(approval) = record.and_then(|record| record.approval) else {
                return;
            };
            if repetition > 0 {
                requested_at = Some(approval.requested_at);
            }
            let decided_by = approval.requested_at.saturating_add(AUTOMATIC_APPROVAL_TIME).ok();
            if approval.terms.allows_automatic && !self.has_come(decided_by) {
                return;
            }
        }
        let subject = EntrySubject::Request(request.name().to_owned());
        self.add_repeated(EventKind::ApprovalWaiting, subject.clone(), repetition, requested_at);
        let warning = EXPIRY_WARNING.min(SignedDuration::from_mins(request.spec.timeout_minutes.into()) / 3);
        let warn_at = evaluation.expires_at().and_then(|at| at.checked_sub(warning).ok());
        if imported::imported_at(self.issue).is_none() && self.has_come(warn_at) {
            self.add_repeated(EventKind::ApprovalExpiring, subject, repetition, warn_at);
        }
    }

    fn add_reminders(&mut self) {
        // Nobody is expected to react to a copy of an incident whose problem may be over.
        if self.is_snoozed || is_unconfirmed(self.issue) {
            return;
        }
        for reminder in reminders(self.issue) {
            if let Some(event) = self.add_once(reminder.kind, EntrySubject::Reminder(reminder.key()), Some(reminder.at))
            {
                (event.audience, event.is_first_level) = (reminder.audience, reminder.is_first_level);
            }
        }
    }

    fn add(&mut self, kind: EventKind, subject: EntrySubject, at: Option<Timestamp>) -> &mut Event {
        // An incident that has ended unseen was open at its earlier events.
        let is_before_end = !is_open(self.issue) && self.seen.phase == Phase::Open && kind != EventKind::Resolved;
        let index = self.events.len();
        self.events.push(Event {
            kind,
            subject,
            at: whole_second(at.unwrap_or(self.undated)),
            state: if is_before_end {
                IssueState::Detected
            } else {
                state(self.issue)
            },
            audience: Audience::Rules,
            is_sent: false,
            is_first_level: false,
            is_with_reopening: false,
        });
        &mut self.events[index]
    }

    fn add_once(&mut self, kind: EventKind, subject: EntrySubject, at: Option<Timestamp>) -> Option<&mut Event> {
        if !self.is_new(kind, &subject.to_string(), at) {
            return None;
        }
        Some(self.add(kind, subject, at))
    }

    /// Adds an event once for each time that the approvers are asked.
    fn add_repeated(&mut self, kind: EventKind, subject: EntrySubject, repetition: usize, at: Option<Timestamp>) {
        if repetition == 0 {
            self.add_once(kind, subject, at);
        } else if self.is_new(kind, &format!("{subject}/{repetition}"), at) {
            self.add(kind, subject, at);
        }
    }

    /// Returns whether an event is recent and has not been seen, and notes it as seen.
    fn is_new(&mut self, kind: EventKind, identity: &str, at: Option<Timestamp>) -> bool {
        if at.is_some_and(|at| self.now.duration_since(at) > MAX_AGE) {
            return false;
        }
        let key = hex::encode(&Sha256::digest(format!("{kind:?}/{identity}"))[..5]);
        self.current_keys.push(key.clone());
        if self.seen.keys.contains(&key) {
            return false;
        }
        self.seen.keys.push(key);
        true
    }

    /// Returns whether a time has come, and otherwise asks for a comparison at that time.
    fn has_come(&mut self, at: Option<Timestamp>) -> bool {
        let future = at.filter(|at| *at > self.now);
        self.next_at = self.next_at.into_iter().chain(future).min();
        at.is_some() && future.is_none()
    }

    fn finish(mut self) -> (Vec<Event>, Option<Timestamp>) {
        let operator_state = self.issue.annotation(OPERATOR_STATE);
        if operator_state.is_some() && operator_state != self.seen.operator_state.as_deref() {
            let is_up_to_date = operator_state == Some(state(self.issue).as_str());
            if is_up_to_date && !is_open(self.issue) && self.events.iter().any(|event| event.kind == EventKind::Opened)
            {
                self.events.clear();
            }
            for event in &mut self.events {
                event.is_sent = is_up_to_date || event.kind == EventKind::Opened;
            }
        }
        self.seen.operator_state = operator_state.map(str::to_owned);
        let is_outdated = |key: &String| !self.current_keys.contains(key);
        let outdated = self.seen.keys.iter().filter(|key| is_outdated(key)).count();
        let excess = outdated.saturating_sub(MAX_OUTDATED_KEYS);
        (self.seen.keys.extract_if(.., |key| is_outdated(key)).take(excess)).for_each(drop);
        (self.events, self.next_at)
    }
}

fn results_of_fix(record: &FixRecord) -> &'static [EventKind] {
    let is_undone = (record.undo.as_ref()).is_some_and(|undo| undo.applied() == undo.fix.operations.len());
    let was_approved = (record.approval.as_ref()).is_some_and(|approval| approval.state == ApprovalState::Approved);
    match record.state() {
        FixState::Fixed => &[EventKind::FixSucceeded],
        FixState::Failed if is_undone => &[EventKind::FixFailed, EventKind::FixUndone],
        FixState::Failed | FixState::Undoing => &[EventKind::FixFailed],
        FixState::Refused if was_approved => &[EventKind::FixFailed],
        // An undo on request is a plan of its own, and both plans end in this state.
        FixState::Undone if record.proposal.undoes.is_some() => &[EventKind::FixUndone],
        _ => &[],
    }
}

/// Returns the results of a plan of the ChatCLI operator, and their time.
fn results_of_plan(plan: &RemediationPlan) -> (&'static [EventKind], Option<Timestamp>) {
    let Some(status) = &plan.status else {
        return (&[], None);
    };
    let kinds: &[_] = match status.state {
        PlanState::Completed => &[EventKind::FixSucceeded],
        PlanState::Failed if status.result == crate::fixes::takeover::WITHDRAWN => &[],
        PlanState::Failed if !status.rollback_performed => &[EventKind::FixFailed],
        PlanState::Failed | PlanState::RolledBack => &[EventKind::FixFailed, EventKind::FixUndone],
        _ => &[],
    };
    (kinds, status.completed_at.or(plan.created()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{notifications::silences::Facts, storage::object::resource};
    use opsdeck_api::Silence;
    use opsdeck_testkit::fixtures::{self, noon};

    /// Returns the subjects of the starts. Each state has the silenced namespaces, and tells
    /// whether the last diagnosis has found a victim in `bank`. None stands for a new process.
    fn starts(states: &[(&[&str], Option<bool>)]) -> Vec<EntrySubject> {
        let (issue, mut seen, mut subjects) = (Issue::clone(&fixtures::incident()), Seen::default(), Vec::new());
        for (namespaces, has_victim) in states {
            let silence = |namespace: &&str| Silence {
                namespace: Some((*namespace).to_owned()),
                ..Silence::default()
            };
            let facts = |has_victim: bool| {
                let victims =
                    has_victim.then(|| (issue.spec.resource.clone(), vec![resource("Deployment", "bank", "web")]));
                Facts::with_victims(victims)
            };
            let silences = Silences {
                all: namespaces.iter().map(silence).collect(),
                facts: has_victim.map(facts),
                started_at: None,
            };
            let incident = Incident::new(&issue, &silences, "opsdeck");
            let events = advance(&mut seen, &incident, false, noon()).events;
            subjects.extend(events.into_iter().map(|event| event.subject));
        }
        subjects
    }

    #[test]
    fn spread_beyond_silence_is_announced_once() {
        let restart = [Some(false), Some(true), None, Some(false), Some(true)];
        assert_eq!(
            starts(&restart.map(|it| (&["shop"][..], it))),
            [EntrySubject::BeyondSilence]
        );
    }

    #[test]
    fn end_of_each_silence_is_announced() {
        let (own, both) = (&["shop"][..], &["shop", "bank"][..]);
        assert_eq!(
            starts(&[(own, Some(false)), (&[], Some(false))]),
            [EntrySubject::AfterSilence]
        );
        let states = [both, own, both, own].map(|it| (it, Some(true)));
        assert_eq!(starts(&states), vec![EntrySubject::BeyondSilence; 2]);
    }
}

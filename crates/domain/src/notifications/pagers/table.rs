//! Decides what becomes of one alert, from the need of its incident and the pager's last answer.
//!
//! Ana has acknowledged the alert of `shop/web` in her pager, which Opsdeck does not learn. A
//! trigger with its key would ring nobody. So each row that must wake somebody takes a new key, and
//! a used key is only repeated in case somebody has resolved its alert too early.

use super::Need;
use crate::{
    formats::duration::later,
    notifications::record::{
        alert::{AlertKey, AlertState, Outage, PagerAlert},
        unsent::Reason,
    },
    storage::object::whole_second,
};
use jiff::{SignedDuration, Timestamp};

/// A repetition makes up for a lost request, and for a resolve in the pager that came too early.
pub(super) const REPEAT_INTERVAL: SignedDuration = SignedDuration::from_mins(15);
/// The shortest time between two triggers for a failure that keeps returning.
const RETURN_INTERVAL: SignedDuration = SignedDuration::from_mins(1);
/// A proxy or the pager itself can refuse a single request. The pause after a refusal is as long as
/// the refusals have lasted, from this time up to [`REPEAT_INTERVAL`].
const FIRST_RETRY_DELAY: SignedDuration = SignedDuration::from_secs(15);

/// The present state, as far as one alert depends on it.
#[derive(Clone, Debug)]
pub struct Facts {
    pub need: Need,
    pub outage: Outage,
    pub role: Role,
    /// The time of the latest escalation, breached SLA or failed fix that selects the pager.
    pub called_at: Option<Timestamp>,
    /// The result of the alert's first trigger.
    pub answer: Answer,
    /// New settings can be a correction, or another destination that lacks the alert.
    pub has_new_settings: bool,
    pub now: Timestamp,
}

#[derive(Clone, Debug)]
pub enum Role {
    /// The alert that stays open for the whole outage, so that the pager's own escalation goes on.
    First {
        /// False for a webhook, which may not deduplicate, and for a problem from before the
        /// installation.
        repeats: bool,
        /// The alert of another incident that has paged for this outage already.
        inheritance: Option<Box<PagerAlert>>,
    },
    /// The alert of the latest call.
    Further,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Answer {
    Pending,
    Accepted(Timestamp),
    Refused(Timestamp),
    /// The trigger was not sent, for example because its summary had left already.
    Dropped,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub alert: Option<PagerAlert>,
    /// In the order in which they are sent.
    pub requests: Vec<AlertRequest>,
    pub reason: Row,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum AlertRequest {
    /// A trigger with a new key.
    Ring(AlertKey),
    /// A trigger with a used key, which rings only if somebody has resolved the alert.
    Repeat(AlertKey),
    Acknowledge(AlertKey),
    /// Takes back a trigger that has not been sent.
    Withdraw(AlertKey),
    /// The last incident that leaves an alert resolves it.
    Leave(AlertKey),
}

/// The row of the table that has applied.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Row {
    Ring(Ring),
    Inherit,
    Repeat,
    Acknowledge,
    /// Drops an alert of which the pager knows nothing.
    Forget,
    /// Lets the next failure repeat the trigger, in case somebody resolves the alert meanwhile.
    AwaitReturn,
    End,
    Nothing,
}

/// The reason for a new key.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Ring {
    NoAlert,
    NextOutage,
    MoreSevere,
    /// The acknowledgement no longer counts.
    Unacknowledged,
    Refused,
    Called,
}

/// Returns the next state of an alert, and what to send for it. Calls `new_key` at most once.
pub fn step(facts: &Facts, stored: Option<PagerAlert>, new_key: impl FnOnce(Ring) -> AlertKey) -> Step {
    let alert = stored.and_then(|alert| with_answer(alert, facts));
    let reason = first_row(facts, alert.as_ref());
    let (mut alert, requests) = match (reason, alert) {
        (Row::Ring(ring), former) => ring_anew(facts, former, new_key(ring)),
        (Row::Inherit, _) => {
            let inherited = step(facts, facts.inheritance().cloned(), new_key);
            (inherited.alert, inherited.requests)
        }
        (Row::Repeat, Some(mut alert)) => {
            alert.set_triggered(whole_second(facts.now), facts);
            let request = AlertRequest::Repeat(alert.key.clone());
            (Some(alert), vec![request])
        }
        (Row::Acknowledge, Some(mut alert)) => {
            alert.state = AlertState::Acknowledged;
            let request = AlertRequest::Acknowledge(alert.key.clone());
            (Some(alert), vec![request])
        }
        (Row::AwaitReturn, Some(mut alert)) => {
            let repeat_at = Some(later(alert.triggered_at.unwrap_or_default(), RETURN_INTERVAL));
            alert.state = AlertState::Open { repeat_at };
            (Some(alert), Vec::new())
        }
        (Row::Forget, Some(alert)) => (None, vec![AlertRequest::Withdraw(alert.key)]),
        (Row::End, Some(alert)) => (None, vec![give_up(alert, facts.now)]),
        (_, alert) => (alert, Vec::new()),
    };
    // An acknowledged relapse takes over the earlier alert, so taking that back rings at once.
    if facts.need == Need::Acknowledged
        && let Some(alert) = &mut alert
        && alert.state == AlertState::Acknowledged
    {
        alert.outage.opened_at = alert.outage.opened_at.max(facts.outage.opened_at);
    }
    Step {
        alert,
        requests,
        reason,
    }
}

fn first_row(facts: &Facts, alert: Option<&PagerAlert>) -> Row {
    use {AlertState as Has, Need as N};
    let (now, is_first) = (facts.now, matches!(facts.role, Role::First { .. }));
    let Some(alert) = alert else {
        let can_stand = |other| !matches!(first_row(facts, Some(other)), Row::Ring(_));
        return match facts.need {
            N::End => Row::End,
            N::Wait(_) => Row::Nothing,
            _ if facts.inheritance().is_some_and(can_stand) => Row::Inherit,
            N::Page | N::Relapse if is_first => Row::Ring(Ring::NoAlert),
            N::Page | N::Relapse if facts.called_at.is_some() => Row::Ring(Ring::Called),
            N::Page | N::Relapse | N::Acknowledged => Row::Nothing,
        };
    };
    let is_called = facts.called_at.is_some_and(|at| !alert.answers_call(at));
    let is_of_earlier_outage = is_first && alert.outage.opened_at < facts.outage.opened_at;
    // Severities are ordered from critical to low.
    let is_milder = is_first && facts.outage.severity < alert.outage.severity;
    match (&facts.need, alert.state) {
        (N::End, _) => Row::End,
        (N::Acknowledged | N::Wait(_), _) if alert.is_unknown(now) => Row::Forget,
        (N::Wait(Reason::Silenced | Reason::Snoozed), Has::Unsent) => Row::Forget,
        (N::Acknowledged | N::Wait(_), Has::Unsent) if !is_first => Row::Forget,
        (N::Page | N::Relapse, _) if is_called && !is_first => Row::Ring(Ring::Called),
        (N::Page, _) if is_of_earlier_outage => Row::Ring(Ring::NextOutage),
        (N::Page | N::Relapse, _) if is_milder => Row::Ring(Ring::MoreSevere),
        // A relapse waits only while its pager has not rung for it, and nobody has acknowledged it.
        (N::Page | N::Relapse, Has::Acknowledged) if is_first && !is_of_earlier_outage => {
            Row::Ring(Ring::Unacknowledged)
        }
        (N::Page | N::Relapse, Has::Refused { retry_at }) if retry_at <= now || is_called => Row::Ring(Ring::Refused),
        (N::Page | N::Relapse, Has::Open { repeat_at: Some(at) }) if at <= now => Row::Repeat,
        (N::Acknowledged, Has::Open { .. }) => Row::Acknowledge,
        (N::Wait(Reason::Recovering | Reason::Closed), Has::Open { .. }) if facts.repeats() => Row::AwaitReturn,
        _ => Row::Nothing,
    }
}

/// Returns the alert as the pager has it by now.
fn with_answer(mut alert: PagerAlert, facts: &Facts) -> Option<PagerAlert> {
    match (alert.state, facts.answer) {
        (AlertState::Unsent, Answer::Dropped) => return None,
        (AlertState::Unsent, Answer::Accepted(at)) => {
            (alert.rang_at, alert.refused_since) = (Some(at), None);
            alert.set_triggered(at, facts);
        }
        (AlertState::Unsent, Answer::Refused(at)) => {
            let refused_for = at.duration_since(*alert.refused_since.get_or_insert(at));
            let retry_at = later(at, refused_for.clamp(FIRST_RETRY_DELAY, REPEAT_INTERVAL));
            alert.state = AlertState::Refused { retry_at };
        }
        _ => {}
    }
    if facts.has_new_settings {
        let now = whole_second(facts.now);
        match &mut alert.state {
            AlertState::Refused { retry_at } => *retry_at = now,
            AlertState::Open { repeat_at } if facts.repeats() => *repeat_at = Some(now),
            _ => {}
        }
    }
    Some(alert)
}

/// The trigger goes before the end of the former alert, so that the pager is never without one.
fn ring_anew(facts: &Facts, former: Option<PagerAlert>, key: AlertKey) -> (Option<PagerAlert>, Vec<AlertRequest>) {
    let ring = AlertRequest::Ring(key.clone());
    let refused_since = former.as_ref().and_then(|former| former.refused_since);
    let requests = match former.map(|former| give_up(former, facts.now)) {
        Some(withdrawal @ AlertRequest::Withdraw(_)) => vec![withdrawal, ring],
        Some(leave) => vec![ring, leave],
        None => vec![ring],
    };
    // The clock of the replica that has stored a call can be ahead.
    let now = whole_second(facts.now);
    let alert = PagerAlert {
        key,
        outage: facts.outage.clone(),
        state: AlertState::Unsent,
        triggered_at: Some(now),
        rang_at: facts.called_at.max(Some(now)),
        refused_since,
    };
    (Some(alert), requests)
}

fn give_up(alert: PagerAlert, now: Timestamp) -> AlertRequest {
    if alert.is_unknown(now) {
        AlertRequest::Withdraw(alert.key)
    } else {
        AlertRequest::Leave(alert.key)
    }
}

impl Facts {
    fn repeats(&self) -> bool {
        matches!(self.role, Role::First { repeats: true, .. })
    }

    fn inheritance(&self) -> Option<&PagerAlert> {
        match &self.role {
            Role::First { inheritance, .. } => inheritance.as_deref(),
            Role::Further => None,
        }
    }
}

impl PagerAlert {
    fn set_triggered(&mut self, at: Timestamp, facts: &Facts) {
        let repeat_at = facts.repeats().then(|| later(at, REPEAT_INTERVAL));
        (self.state, self.triggered_at) = (AlertState::Open { repeat_at }, Some(at));
    }
}

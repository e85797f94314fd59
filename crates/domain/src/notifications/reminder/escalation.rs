//! Advances an incident through the levels of its EscalationPolicy while nobody acknowledges it.
//!
//! The time of a level starts when the level is stored, never earlier. So after an outage, or under
//! a new policy, each level still gets its full time.

mod status;

pub use status::status;

use super::{
    Audience, Inputs, Outcome, ReminderRecord, Topic,
    counts::{Count, Counted},
    reference,
};
use crate::{
    access::audit::AuditAction,
    fixes::{self, FixState},
    formats::duration,
    incidents::record::{drilled, impact, responses::Concern, state::State, status::is_open},
    masking,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    notification::{EventKind, PolicyRef},
    phrase,
    reminder::EscalationProgress,
};
use opsdeck_resources::{
    EscalationPolicy, Issue, Typed as _, escalation_policy::EscalationLevel, moment, vocabulary::TargetType,
};
use serde::{Deserialize, Serialize};

// The annotations of the ChatCLI operator.
const LEVEL: &str = "platform.chatcli.io/escalation-level";
const POLICY: &str = "platform.chatcli.io/escalation-policy";
const TIME: &str = "platform.chatcli.io/escalation-time";
const NOTIFIED_AT: &str = "platform.chatcli.io/escalation-notified-at";

/// Leaves time to send the message of a level that has no timeout.
const MIN_TIMEOUT: SignedDuration = SignedDuration::from_secs(5);
/// An approved fix can wait for hours, for a change window or the end of a freeze.
const MAX_WAIT_FOR_START: SignedDuration = SignedDuration::from_mins(5);

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Escalation {
    pub policy: PolicyRef,
    /// From 0.
    pub level: usize,
    pub levels: usize,
    /// Name of the level.
    pub name: String,
    pub state: EscalationState,
    pub reached_at: Timestamp,
    /// Start of the level's timeout. A snooze or an acknowledgement restarts it.
    since: Timestamp,
    notified_at: Timestamp,
    next_at: Option<Timestamp>,
    /// The time of the level stands still while a fix runs or the workload serves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    paused_at: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum EscalationState {
    Running,
    Acknowledged,
    Snoozed,
    /// The incident is resolved, or no policy applies any more.
    Ended,
}

/// The reason for the message of a level.
#[derive(Clone, Copy, Debug)]
enum Page {
    Start,
    /// Another policy applied before.
    Switch,
    /// Contains the timeout of the previous level.
    Timeout(SignedDuration),
    Repeat,
    Unacknowledged,
}

impl Escalation {
    fn new(policy: &EscalationPolicy, level: usize, now: Timestamp) -> Self {
        Self {
            policy: reference(policy),
            level,
            levels: policy.spec.levels.len(),
            name: String::new(),
            state: EscalationState::Running,
            reached_at: now,
            since: now,
            notified_at: now,
            next_at: None,
            paused_at: None,
        }
    }

    fn timeout_at(&self, levels: &[EscalationLevel]) -> Option<Timestamp> {
        levels.get(self.level.checked_add(1)?)?;
        self.since.checked_add(timeout(levels.get(self.level)?)).ok()
    }

    fn repeat_at(&self, levels: &[EscalationLevel]) -> Option<Timestamp> {
        let minutes = levels.get(self.level)?.repeat_interval_minutes;
        let at = self.notified_at.checked_add(SignedDuration::from_mins(minutes.into()));
        at.ok().filter(|_| minutes > 0)
    }

    pub(crate) fn progress(&self) -> EscalationProgress {
        EscalationProgress {
            policy: self.policy.clone(),
            level: self.level.saturating_add(1),
            levels: self.levels,
            name: self.name.clone(),
            next_at: self.next_at.map(moment::format),
            stopped: self.state != EscalationState::Running || self.paused_at.is_some(),
        }
    }

    /// Returns the annotations of the ChatCLI operator. None removes one.
    pub(crate) fn annotations(&self) -> [(&'static str, Option<String>); 4] {
        let values = [
            (LEVEL, self.level.to_string()),
            (POLICY, self.policy.name.clone()),
            (TIME, moment::format(self.since)),
            (NOTIFIED_AT, moment::format(self.notified_at)),
        ];
        values.map(|(key, value)| (key, (self.state != EscalationState::Ended).then_some(value)))
    }
}

/// Brings the escalation in the record up to date. Advances by one level at most.
pub(crate) fn advance(
    record: &mut ReminderRecord,
    issue: &Issue,
    policy: Option<&EscalationPolicy>,
    inputs: &Inputs<'_>,
) -> Outcome {
    let now = inputs.now;
    let selects = |namespace: &str| policy.is_none_or(|policy| inputs.policies.covers(policy, namespace));
    let concern = Concern::cluster_wide(issue, inputs.joined).limited_to(selects);
    let snoozed_until = concern.snoozed_until(now).max(inputs.silenced_until);
    let stop = match policy {
        None => EscalationState::Ended,
        Some(_) if !is_open(issue) || drilled::is_drill(issue, now) || impact::is_old(issue) => EscalationState::Ended,
        Some(_) if concern.is_acknowledged() => EscalationState::Acknowledged,
        Some(_) if snoozed_until.is_some() => EscalationState::Snoozed,
        Some(policy) => {
            let running = (record.escalation.as_mut())
                .filter(|it| it.state == EscalationState::Running && it.policy == reference(policy));
            let paused = running.and_then(|escalation| pause(escalation, issue, inputs));
            return paused.unwrap_or_else(|| run(record, issue, policy, now));
        }
    };
    if let Some(escalation) = &mut record.escalation
        && escalation.state != EscalationState::Ended
    {
        (escalation.state, escalation.next_at) = (stop, None);
    }
    Outcome {
        audit: None,
        due: snoozed_until.filter(|at| stop == EscalationState::Snoozed && *at < Timestamp::MAX),
    }
}

/// Pauses an escalation, or resumes it and returns None. The level continues with the rest of its
/// time, so that a workload that flaps still reaches the next one.
fn pause(escalation: &mut Escalation, issue: &Issue, inputs: &Inputs<'_>) -> Option<Outcome> {
    let now = inputs.now;
    let fixes = Vec::from_iter(inputs.plans.iter().filter_map(|plan| fixes::outline(plan)));
    let has_fix = |state| fixes.iter().any(|fix| fix.state() == state);
    let approved = fixes.iter().filter(|fix| fix.state() == FixState::Approved);
    let due = approved.filter_map(|fix| Some(duration::later(fix.steps.last()?.at, MAX_WAIT_FOR_START)));
    let due = due.max().filter(|due| now < *due);
    if due.is_some() || has_fix(FixState::Applying) || has_fix(FixState::Verifying) || !State::of(issue).needs_person()
    {
        escalation.paused_at.get_or_insert(now);
        escalation.next_at = None;
        return Some(Outcome { audit: None, due });
    }
    let paused_for = now.duration_since(escalation.paused_at.take()?);
    for time in [&mut escalation.since, &mut escalation.notified_at] {
        *time = duration::later(*time, paused_for).min(now);
    }
    None
}

fn run(record: &mut ReminderRecord, issue: &Issue, policy: &EscalationPolicy, now: Timestamp) -> Outcome {
    let levels = &policy.spec.levels;
    let (mut escalation, page) = next(record.escalation.take(), issue, policy, now);
    // Somebody can remove levels from the policy.
    escalation.level = escalation.level.min(levels.len().saturating_sub(1));
    let Some(level) = levels.get(escalation.level) else {
        return Outcome::default();
    };
    escalation.levels = levels.len();
    escalation.name = masking::text(&level.name).into_owned();
    escalation.next_at = escalation.timeout_at(levels);
    if let Some(page) = page {
        escalation.notified_at = now;
        let text = text(page, &escalation, level);
        let entry = record.remind((EventKind::Escalated, Topic::Escalation), &text, audience(level), now);
        entry.is_first_level = matches!(page, Page::Start);
    }
    if matches!(page, Some(Page::Start | Page::Switch)) {
        record.counts.push(Count::new(policy, Counted::Incident));
    }
    let details = [
        ("policy".to_owned(), policy.name().to_owned()),
        ("level".to_owned(), (escalation.level + 1).to_string()),
        ("name".to_owned(), level.name.clone()),
    ];
    let is_new_level = matches!(page, Some(Page::Start | Page::Switch | Page::Timeout(_)));
    let due = escalation.next_at.into_iter().chain(escalation.repeat_at(levels)).min();
    record.escalation = Some(escalation);
    Outcome {
        audit: is_new_level.then(|| (AuditAction::EscalationLevelReached, details.into())),
        due,
    }
}

/// Returns the escalation of an incident that is open, not acknowledged and not snoozed.
fn next(
    stored: Option<Escalation>,
    issue: &Issue,
    policy: &EscalationPolicy,
    now: Timestamp,
) -> (Escalation, Option<Page>) {
    let levels = &policy.spec.levels;
    let at_level = |level| Escalation::new(policy, level, now);
    let Some(stored) = stored else {
        return match level_of_operator(issue, policy) {
            Some(level) => (at_level(level), None),
            None => (at_level(0), Some(Page::Start)),
        };
    };
    let resumed = || Escalation {
        reached_at: stored.reached_at,
        ..at_level(stored.level)
    };
    let has_passed = |at: Option<Timestamp>| at.is_some_and(|at| at <= now);
    match stored.state {
        EscalationState::Ended => (at_level(0), Some(Page::Start)),
        _ if stored.policy != reference(policy) => (at_level(0), Some(Page::Switch)),
        EscalationState::Acknowledged => (resumed(), Some(Page::Unacknowledged)),
        EscalationState::Snoozed => (resumed(), None),
        EscalationState::Running if has_passed(stored.timeout_at(levels)) => {
            let page = levels.get(stored.level).map(timeout).map(Page::Timeout);
            (at_level(stored.level + 1), page)
        }
        EscalationState::Running => {
            let page = has_passed(stored.repeat_at(levels)).then_some(Page::Repeat);
            (stored, page)
        }
    }
}

/// Returns the level that the ChatCLI operator had reached before Opsdeck took over.
fn level_of_operator(issue: &Issue, policy: &EscalationPolicy) -> Option<usize> {
    let level = issue.annotation(LEVEL)?.parse().ok();
    level.filter(|_| issue.annotation(POLICY) == Some(policy.name()))
}

pub(crate) fn timeout(level: &EscalationLevel) -> SignedDuration {
    SignedDuration::from_mins(level.timeout_minutes.into()).max(MIN_TIMEOUT)
}

/// Returns the names of the channels of a level.
pub(crate) fn channels(level: &EscalationLevel) -> Vec<String> {
    let targets = level.targets.iter().filter(|target| target.kind == TargetType::Channel);
    let mut names = level.notify_channels.clone();
    names.extend(targets.map(|target| target.name.clone()));
    names.sort();
    names.dedup();
    names
}

fn audience(level: &EscalationLevel) -> Audience {
    match channels(level) {
        names if names.is_empty() => Audience::Rules,
        names => Audience::Channels(names),
    }
}

fn text(page: Page, escalation: &Escalation, level: &EscalationLevel) -> Phrase {
    let reason = match page {
        Page::Start | Page::Switch => "Not acknowledged.".into(),
        Page::Timeout(timeout) => phrase!("Not acknowledged within {}.", duration::format(timeout)),
        Page::Repeat => "Still not acknowledged.".into(),
        Page::Unacknowledged => "No longer acknowledged.".into(),
    };
    let people = level.targets.iter().filter(|target| target.kind != TargetType::Channel);
    let people: Vec<_> = people
        .map(|target| format!("{} {}", target.kind, target.name))
        .collect();
    let separator = if people.is_empty() { "" } else { ": " };
    let (number, levels, name) = (escalation.level + 1, escalation.levels, &level.name);
    let level = phrase!("Level {number} of {levels} ({name})");
    phrase!("{reason} {level}{separator}{}", people.join(", "))
}

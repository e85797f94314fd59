//! Judges the response and the resolution of an incident by its IncidentSLA.

mod reaction;
mod status;
mod terms;

pub use status::status;
pub(crate) use {status::MAX_AVERAGED, terms::Terms};

use super::{
    Audience, Inputs, Outcome, Policies, ReminderRecord, Topic,
    counts::{Count, Counted},
    reference,
};
use crate::{
    access::audit::AuditAction,
    formats::duration,
    incidents::record::{
        drilled,
        ending::{self, is_discarded},
        status::{closed_at, outage},
    },
    storage::object::{self, whole_second},
};
use jiff::{SignedDuration, Timestamp, Unit};
use opsdeck_api::{
    notification::{EventKind, PolicyRef},
    phrase,
    reminder::{Deadline, DeadlineState, SlaProgress},
};
use opsdeck_resources::{IncidentSLA, Issue, Typed as _, incident_sla::SlaViolation, moment};
use serde::{Deserialize, Serialize};

// The annotations of the ChatCLI operator.
const NAME: &str = "platform.chatcli.io/sla-name";
const VIOLATED: &str = "platform.chatcli.io/sla-violated";
const RESPONSE_CHECKED: &str = "platform.chatcli.io/sla-response-checked";
const RESOLUTION_CHECKED: &str = "platform.chatcli.io/sla-resolution-checked";
const VIOLATIONS_CLOSED: &str = "platform.chatcli.io/sla-violations-closed";

/// If an SLA first meets an older incident, the deadlines that have passed cause no message.
const MAX_NEW_INCIDENT_AGE: SignedDuration = SignedDuration::from_mins(1);

opsdeck_api::words! {
    /// A time that an SLA limits.
    #[derive(Clone, Copy, Debug, Eq, PartialEq)]
    pub enum Promise {
        Response = "response",
        Resolution = "resolution",
    }
}

/// The state of one incident under its SLA.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Judgement {
    pub policy: PolicyRef,
    /// False if no SLA applies any more.
    pub is_active: bool,
    /// The time between a resolution and a reopening does not count.
    reopened: Option<Start>,
    pub response: Clock,
    pub resolution: Clock,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Clock {
    pub due_at: Timestamp,
    pub state: DeadlineState,
    /// The counted time until the reaction or the resolution. None until then.
    pub seconds: Option<i64>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Start {
    at: Timestamp,
    /// The time that was counted before.
    used_seconds: i64,
}

/// One incident and its SLA at one time.
struct Case<'a> {
    issue: &'a Issue,
    sla: &'a IncidentSLA,
    terms: Terms,
    start: Start,
    ended_at: Option<Timestamp>,
    is_silent: bool,
    now: Timestamp,
}

// === impl Promise ===

impl Promise {
    /// Returns whether Opsdeck or the ChatCLI operator has marked the promise as broken.
    pub fn is_violated_by(self, issue: &Issue) -> bool {
        let marks = issue.annotation(VIOLATED).unwrap_or_default();
        marks.split(',').any(|mark| mark.trim() == self.as_str())
    }
}

// === impl Judgement ===

impl Judgement {
    fn new(issue: &Issue, sla: &IncidentSLA, now: Timestamp) -> Self {
        let [response, resolution] = Promise::ALL.map(|promise| Clock {
            due_at: now,
            state: if promise.is_violated_by(issue) {
                DeadlineState::Breached
            } else {
                DeadlineState::Running
            },
            seconds: None,
        });
        Self {
            policy: reference(sla),
            is_active: true,
            reopened: None,
            response,
            resolution,
        }
    }

    pub fn clock(&self, promise: Promise) -> &Clock {
        match promise {
            Promise::Response => &self.response,
            Promise::Resolution => &self.resolution,
        }
    }

    pub fn is_running(&self) -> bool {
        self.is_active && self.resolution.seconds.is_none()
    }

    pub fn breaches(&self) -> impl Iterator<Item = Promise> {
        let all = Promise::ALL.into_iter();
        all.filter(|promise| self.clock(*promise).state == DeadlineState::Breached)
    }

    pub(crate) fn progress(&self) -> SlaProgress {
        let [response, resolution] = [&self.response, &self.resolution].map(|clock| Deadline {
            due_at: moment::format(clock.due_at),
            state: clock.state,
        });
        SlaProgress {
            policy: self.policy.clone(),
            response,
            resolution,
        }
    }

    /// Returns the annotations of the ChatCLI operator. None removes one.
    pub(crate) fn annotations(&self) -> [(&'static str, Option<String>); 5] {
        let violated: Vec<_> = self.breaches().map(Promise::as_str).collect();
        let has_ended = self.resolution.seconds.is_some();
        let flag = |is_set: bool| is_set.then(|| "true".to_owned());
        [
            (NAME, Some(format!("{}/{}", self.policy.namespace, self.policy.name))),
            (VIOLATED, (!violated.is_empty()).then(|| violated.join(","))),
            (RESPONSE_CHECKED, flag(has_ended || self.response.seconds.is_some())),
            (RESOLUTION_CHECKED, flag(has_ended)),
            (VIOLATIONS_CLOSED, flag(has_ended && !violated.is_empty())),
        ]
    }
}

// === impl Case ===

impl Case<'_> {
    /// Returns when the counted time reaches `time`.
    fn reaches(&self, time: SignedDuration) -> Timestamp {
        let left = time.saturating_sub(SignedDuration::from_secs(self.start.used_seconds));
        self.terms.add(self.start.at, left)
    }

    fn elapsed(&self, at: Timestamp) -> SignedDuration {
        let used = SignedDuration::from_secs(self.start.used_seconds);
        used.saturating_add(self.terms.between(self.start.at, at))
    }

    /// Updates one clock. `kept_at` is the time of the reaction or the resolution.
    fn tick(
        &self,
        record: &mut ReminderRecord,
        clock: &mut Clock,
        promise: Promise,
        kept_at: Option<Timestamp>,
    ) -> Outcome {
        if clock.seconds.is_some() {
            return Outcome::default();
        }
        clock.seconds = kept_at.map(|at| self.elapsed(at).as_secs());
        let (limit, old) = (self.terms.limit(promise), clock.state);
        let warning_at = self.reaches(limit / 4 * 3);
        clock.due_at = self.reaches(limit);
        let stopped_at = kept_at.or(self.ended_at);
        let (state, due) = match stopped_at {
            _ if old == DeadlineState::Breached => (old, None),
            Some(at) if at > clock.due_at => (DeadlineState::Breached, None),
            Some(_) => (DeadlineState::Met, None),
            None if self.now >= clock.due_at => (DeadlineState::Breached, None),
            None if self.now >= warning_at => (DeadlineState::Warning, Some(clock.due_at)),
            None => (DeadlineState::Running, Some(warning_at)),
        };
        clock.state = state;
        if state != old && stopped_at.is_none() && !self.is_silent {
            self.remind(record, clock, promise);
        }
        let is_new_breach = state != old && state == DeadlineState::Breached;
        let audit = is_new_breach.then(|| {
            let violation = SlaViolation {
                issue_name: self.issue.name().to_owned(),
                kind: promise.as_str().to_owned(),
                elapsed: duration::format(self.elapsed(stopped_at.unwrap_or(self.now))),
                threshold: duration::format(limit),
                violated_at: Some(whole_second(clock.due_at)),
            };
            let details = [
                ("type".to_owned(), violation.kind.clone()),
                ("elapsed".to_owned(), violation.elapsed.clone()),
                ("threshold".to_owned(), violation.threshold.clone()),
            ];
            record.counts.push(Count::new(self.sla, Counted::Violation(violation)));
            (AuditAction::SlaBreached, details.into())
        });
        Outcome { audit, due }
    }

    fn remind(&self, record: &mut ReminderRecord, clock: &Clock, promise: Promise) {
        let (topic, missing) = match promise {
            Promise::Response => (Topic::Response, "Nobody has reacted"),
            Promise::Resolution => (Topic::Resolution, "Not resolved"),
        };
        let (name, limit) = (self.sla.name(), duration::format(self.terms.limit(promise)));
        let (kind, text) = match clock.state {
            DeadlineState::Warning => {
                let left = self.terms.between(self.now, clock.due_at);
                let left = duration::format(left.round(Unit::Second).unwrap_or(left));
                let text =
                    phrase!("{missing:tr} yet, and {left} of the {limit} that the SLA {name:?} allows are left.");
                (EventKind::SlaWarning, text)
            }
            DeadlineState::Breached => {
                let text = phrase!("{missing:tr} within the {limit} that the SLA {name:?} allows.");
                (EventKind::SlaBreached, text)
            }
            DeadlineState::Running | DeadlineState::Met => return,
        };
        let audience = match self.sla.spec.notification_policy_ref.as_str() {
            "" => Audience::Rules,
            policy => Audience::Policy(policy.to_owned()),
        };
        record.remind((kind, topic), &text, audience, self.now);
    }
}

/// Brings the SLA in the record up to date. Records one breach at most.
pub(crate) fn judge(record: &mut ReminderRecord, issue: &Issue, inputs: &Inputs<'_>) -> Outcome {
    let now = inputs.now;
    if is_discarded(issue) {
        let retraction = record.sla.take().and_then(|judgement| {
            let event = Counted::Retraction(issue.name().to_owned(), judgement.breaches().count() as i64);
            Some(Count::new(inputs.policies.sla_named(&judgement.policy)?, event))
        });
        record.counts.extend(retraction);
        return Outcome::default();
    }
    let ended_at = outage(issue).ended_at.map(|at| at.min(now));
    // The clocks are read when the incident loses its mark, so that a breach is announced then.
    let is_marked = drilled::is_drill(issue, now);
    if is_marked && ended_at.is_none() {
        return Outcome::default();
    }
    let sla = applicable(record, issue, inputs).filter(|_| !is_marked);
    let Some((sla, terms)) = sla.and_then(|sla| Some((sla, Terms::of(&sla.spec).ok()?))) else {
        if let Some(judgement) = record.sla.as_mut().filter(|judgement| judgement.is_running()) {
            judgement.is_active = false;
        }
        return Outcome::default();
    };
    let stored = record.sla.take();
    let is_first_look = stored.as_ref().is_none_or(|stored| !stored.is_active);
    let is_counted = match &stored {
        Some(stored) => stored.policy == reference(sla),
        None => issue.annotation(RESOLUTION_CHECKED).is_some(),
    };
    if !is_counted {
        record.counts.push(Count::new(sla, Counted::Incident));
    }
    let mut judgement = stored.unwrap_or_else(|| Judgement::new(issue, sla, now));
    (judgement.policy, judgement.is_active) = (reference(sla), true);
    if let Some(used_seconds) = judgement.resolution.seconds.take_if(|_| ended_at.is_none()) {
        judgement.reopened = Some(Start { at: now, used_seconds });
    }
    let is_old = now.duration_since(issue.created_or_zero()) > MAX_NEW_INCIDENT_AGE;
    let case = Case {
        issue,
        sla,
        terms,
        start: judgement.reopened.unwrap_or_else(|| detection(issue)),
        ended_at,
        is_silent: (is_first_look && is_old) || inputs.silenced_until.is_some(),
        now,
    };
    let reacted_at = reaction::first(issue, inputs).filter(|at| ended_at.is_none_or(|ended_at| *at <= ended_at));
    let mut outcome = Outcome::default();
    // The name of the person who has resolved an incident is stored after the resolution.
    if judgement.is_running() || reacted_at.is_some() {
        outcome = case.tick(record, &mut judgement.response, Promise::Response, reacted_at);
    }
    if outcome.audit.is_none() {
        let Outcome { audit, due } = case.tick(record, &mut judgement.resolution, Promise::Resolution, ended_at);
        let due = outcome.due.into_iter().chain(due).min();
        outcome = Outcome { audit, due };
    }
    record.sla = Some(judgement);
    outcome
}

/// An ended incident keeps its SLA. Without one, it gets none if it ended before anybody judged.
fn applicable<'a>(record: &ReminderRecord, issue: &Issue, inputs: &Inputs<'a>) -> Option<&'a IncidentSLA> {
    match (&record.sla, closed_at(issue)) {
        // Nobody has resolved a failed incident, so it has neither met nor missed its times.
        (_, Some(_)) if ending::of(issue).is_none() => None,
        (_, None) => inputs.policies.sla_for(issue),
        (Some(stored), Some(_)) => inputs.policies.sla_named(&stored.policy).filter(|_| stored.is_active),
        (None, Some(closed_at)) => inputs.policies.sla_for(issue).filter(|sla| {
            let since = sla.created().max(Some(inputs.responsible_since));
            Some(closed_at) >= since && issue.annotation(RESOLUTION_CHECKED).is_none()
        }),
    }
}

/// The `detectedAt` of Opsdeck's own incidents is the start of the problem. Nobody can react to it
/// before the incident exists.
fn detection(issue: &Issue) -> Start {
    let at = (!object::is_managed(issue)).then(|| outage(issue).began_at);
    Start {
        at: at.unwrap_or_else(|| issue.created_or_zero()),
        used_seconds: 0,
    }
}

/// Returns the name of the EscalationPolicy that takes over because the SLA is breached.
pub(crate) fn escalation_after_breach<'a>(record: &ReminderRecord, policies: &'a Policies) -> Option<&'a str> {
    let judgement = record.sla.as_ref().filter(|judgement| judgement.is_active)?;
    judgement.breaches().next()?;
    Some(
        policies
            .sla_named(&judgement.policy)?
            .spec
            .escalation_policy_ref
            .as_str(),
    )
}

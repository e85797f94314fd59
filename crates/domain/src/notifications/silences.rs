//! Decides which problems a silence or a highest severity covers.
//!
//! No Issue stores the result. So nobody can forge it there, and it ends without a write. Only the
//! diagnosis knows the labels of objects. Until its first one, a new process takes them to match
//! where the signed record of deliveries shows the effect of the silence.

mod facts;
pub mod history;
pub mod request;
pub mod stored;

pub use facts::Facts;
pub(crate) use facts::reference;

use super::record::{DeliveryRecord, Phase, Seen};
use crate::{
    access::tenancy,
    approvals::change_window::{InvalidWindow, WindowSchedule},
    formats::duration::later,
    incidents::{alerts::stored::alerts, record::origin},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::silence::{Silence, SilenceWindow};
use opsdeck_resources::{Issue, ResourceRef, Severity, moment};
use std::sync::Arc;

/// The time for which a new process waits for its first diagnosis. Afterwards, no label matches.
const FACTS_TIMEOUT: SignedDuration = SignedDuration::from_mins(5);

/// The stored and the configured silences. `Snapshot::silences` returns the current ones.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Silences {
    pub all: Vec<Silence>,
    /// None before the first diagnosis.
    pub facts: Option<Facts>,
    /// The start of this process. None if it diagnoses no cluster, and so never learns any labels.
    pub started_at: Option<Timestamp>,
}

/// The effect of all silences on one problem.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Effect {
    /// The end and the id of the longest silence. Without an end, [`Timestamp::MAX`].
    pub silenced: Option<(Timestamp, String)>,
    pub max_severity: Option<Severity>,
    /// A silence selects the problem, but not the objects of other namespaces that it affects.
    pub is_beyond_silence: bool,
    /// The next start or end of a silence that selects the problem.
    pub changes_at: Option<Timestamp>,
}

impl Silences {
    pub const NONE: &Self = &Self {
        all: Vec::new(),
        facts: None,
        started_at: None,
    };

    /// Returns the effect on an incident, which need not be stored.
    pub fn on_issue(&self, issue: &Issue, now: Timestamp) -> Effect {
        let deadline = self.labels_due_at(now);
        let seen = deadline.map(|_| DeliveryRecord::of(issue).seen);
        let has_matched = |silence: &Silence| seen.as_ref().is_some_and(|seen| has_had_effect(silence, seen));
        let mut effect = self.effect(|it| self.selects_issue(it, issue, has_matched(it)), now);
        effect.changes_at = effect.changes_at.into_iter().chain(deadline).min();
        self.limit_by_victims(effect, &issue.spec.resource, origin::cause(issue), now)
    }

    /// Returns the effect on a problem of an object, such as a finding.
    ///
    /// No record tells which affected objects a silence has covered. So the first notice about an
    /// object whose labels matter waits until they are known.
    pub fn on_problem(&self, object: &ResourceRef, cause: Option<&str>, now: Timestamp) -> Effect {
        let mut effect = self.on_object(object, cause, now);
        if let Some(deadline) = self.labels_due_at(now) {
            let may_match = |it: &&Silence| !it.labels.is_empty() && names(it, object, cause) && period(it, now).0;
            let wait = self.all.iter().find(may_match).map(|it| (deadline, it.id.clone()));
            effect.silenced = effect.silenced.max(wait);
            effect.changes_at = effect.changes_at.into_iter().chain([deadline]).min();
        }
        self.limit_by_victims(effect, object, cause, now)
    }

    /// Returns the end of the silence that covers an incident.
    pub fn until(&self, issue: &Issue, now: Timestamp) -> Option<Timestamp> {
        self.on_issue(issue, now).silenced.map(|(until, _)| until)
    }

    /// Returns the objects of other namespaces that the last diagnosis has found affected by
    /// `root`.
    pub(crate) fn victims(&self, root: &ResourceRef) -> &[ResourceRef] {
        let victims = self.facts.as_ref().and_then(|facts| facts.victims.get(root));
        victims.map_or(&[], Vec::as_slice)
    }

    /// Returns the victims of an incident that no silence covers.
    pub(crate) fn unsilenced_victims(&self, issue: &Issue, now: Timestamp) -> Vec<&ResourceRef> {
        let is_heard = |it: &&ResourceRef| self.on_object(it, origin::cause(issue), now).silenced.is_none();
        self.victims(&issue.spec.resource).iter().filter(is_heard).collect()
    }

    /// Returns the incident with at most its highest severity.
    pub fn capped(&self, mut issue: Arc<Issue>, now: Timestamp) -> Arc<Issue> {
        if let Some(severity) = self.on_issue(&issue, now).lowered(&issue.spec.severity) {
            Arc::make_mut(&mut issue).spec.severity = severity;
        }
        issue
    }

    /// Returns the silences that have not ended.
    pub fn list(&self, now: Timestamp) -> impl Iterator<Item = Silence> {
        let current = self.all.iter().filter(move |it| now < ends_at(it));
        current.map(move |silence| Silence {
            active: period(silence, now).0,
            ..silence.clone()
        })
    }

    /// Returns the end of the wait for the first diagnosis, if a silence needs its labels.
    fn labels_due_at(&self, now: Timestamp) -> Option<Timestamp> {
        let deadline = later(self.started_at?, FACTS_TIMEOUT);
        let needs_labels = self.facts.is_none() && self.all.iter().any(|it| !it.labels.is_empty());
        (needs_labels && now < deadline).then_some(deadline)
    }

    pub(crate) fn on_object(&self, object: &ResourceRef, cause: Option<&str>, now: Timestamp) -> Effect {
        self.effect(|silence| self.selects(silence, object, cause), now)
    }

    fn effect(&self, selects: impl Fn(&Silence) -> bool, now: Timestamp) -> Effect {
        let mut effect = Effect::default();
        for silence in self.all.iter().filter(|it| selects(it)) {
            let (is_active, until) = period(silence, now);
            let change = Some(until).filter(|at| *at != Timestamp::MAX);
            effect.changes_at = effect.changes_at.into_iter().chain(change).min();
            match silence.max_severity.as_deref() {
                _ if !is_active => {}
                // Severities are ordered from critical to low.
                Some(severity) => effect.max_severity = effect.max_severity.max(Some(severity.into())),
                None => effect.silenced = effect.silenced.max(Some((until, silence.id.clone()))),
            }
        }
        effect
    }

    /// A root stands for the outages in other namespaces, so it is only as quiet as they are.
    fn limit_by_victims(&self, mut effect: Effect, root: &ResourceRef, cause: Option<&str>, now: Timestamp) -> Effect {
        if effect == Effect::default() {
            return effect;
        }
        for victim in self.victims(root) {
            let other = self.on_object(victim, cause, now);
            effect.changes_at = effect.changes_at.into_iter().chain(other.changes_at).min();
            if other.silenced.is_none() {
                effect.is_beyond_silence |= effect.silenced.is_some();
                effect.max_severity = match effect.silenced.take() {
                    Some(_) => other.max_severity,
                    None => effect.max_severity.min(other.max_severity),
                };
            }
        }
        effect
    }

    pub(crate) fn selects_issue(&self, silence: &Silence, issue: &Issue, assumes_labels: bool) -> bool {
        let object = &issue.spec.resource;
        // A person who declares an incident wants others to know.
        names(silence, object, origin::cause(issue))
            && !origin::is_declared(issue)
            && (assumes_labels || self.has_labels(silence, object) || has_alert_labels(silence, issue))
    }

    /// Returns whether a silence selects an object, whatever its period.
    pub(crate) fn selects(&self, silence: &Silence, object: &ResourceRef, cause: Option<&str>) -> bool {
        names(silence, object, cause) && self.has_labels(silence, object)
    }

    fn has_labels(&self, silence: &Silence, object: &ResourceRef) -> bool {
        let labelled = || self.facts.as_ref()?.labelled.get(&silence.id)?.get(object);
        silence.labels.is_empty() || labelled().is_some()
    }
}

impl Effect {
    /// Returns the highest severity if it is below `severity`.
    pub fn lowered(&self, severity: &Severity) -> Option<Severity> {
        self.max_severity.clone().filter(|highest| highest > severity)
    }
}

/// Returns whether the last reconciliation of an incident has seen the effect of such a silence.
fn has_had_effect(silence: &Silence, seen: &Seen) -> bool {
    match &silence.max_severity {
        Some(highest) => seen.phase != Phase::Unseen && seen.severity.as_str() == highest,
        None => seen.is_silenced,
    }
}

/// Returns whether all selectors other than the labels match.
fn names(silence: &Silence, object: &ResourceRef, cause: Option<&str>) -> bool {
    (silence.namespace.as_ref()).is_none_or(|it| tenancy::is_in(it, object))
        && (silence.workload.as_ref()).is_none_or(|it| *it == object.name)
        && (silence.node.as_ref()).is_none_or(|it| *it == object.name && object.kind == "Node")
        && (silence.cause.as_deref()).is_none_or(|it| Some(it) == cause)
}

/// Every firing alert must match, so that a silenced alert hides no other one of its incident.
fn has_alert_labels(silence: &Silence, issue: &Issue) -> bool {
    let mut all = if origin::is_from_alert(issue) {
        alerts(issue)
    } else {
        Vec::new()
    };
    if all.iter().any(|alert| alert.ends_at.is_none()) {
        all.retain(|alert| alert.ends_at.is_none());
    }
    let is_shared = |(key, value): (&String, &String)| {
        (all.iter()).all(|it| it.labels.get(key) == Some(value) || (key == "alertname" && it.name == *value))
    };
    !all.is_empty() && silence.labels.iter().all(is_shared)
}

/// Returns whether a silence is active, and until when that stays so.
fn period(silence: &Silence, now: Timestamp) -> (bool, Timestamp) {
    let (start, end) = (silence.starts_at.as_deref().and_then(moment::parse), ends_at(silence));
    match (start, silence.window.as_ref().map(schedule)) {
        _ if end <= now => (false, Timestamp::MAX),
        (Some(start), _) if now < start => (false, start),
        (_, Some(Ok(window))) => (window.is_open(now), window.next_change(now).unwrap_or(end).min(end)),
        (_, Some(Err(_))) => (false, end),
        (_, None) => (true, end),
    }
}

/// A silence with an unreadable end has ended.
fn ends_at(silence: &Silence) -> Timestamp {
    (silence.ends_at.as_deref()).map_or(Timestamp::MAX, |text| moment::parse(text).unwrap_or(Timestamp::MIN))
}

fn schedule(window: &SilenceWindow) -> Result<WindowSchedule, InvalidWindow> {
    WindowSchedule::new(&window.timezone, &window.days, window.start_hour, window.end_hour)
}

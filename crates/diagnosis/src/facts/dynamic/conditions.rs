//! The conditions of an object, judged by the words of their types and reasons.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde_json::Value;

use super::{
    DynamicObject, Level, Problem,
    json::{items, members, text, text_or, time},
    words::Words,
};

/// Types that describe the whole object. Other types describe a step or a part.
const SUMMARY_TYPES: &[&str] = &["ready", "available", "healthy"];
/// Types that end an earlier error by becoming true.
const RECOVERY_TYPES: &[&str] = &["ready", "scheduled", "succeeded"];

/// The current conditions of an object and of its parts.
#[derive(Debug)]
pub(super) struct Conditions<'a>(Vec<Condition<'a>>);

#[derive(Debug)]
struct Condition<'a> {
    json: &'a Value,
    type_: Words,
    reason: Words,
    /// None stands for `Unknown`.
    status: Option<bool>,
    since: Option<Timestamp>,
    part: Option<Part<'a>>,
}

/// An item of a list in the status that has its own conditions, such as a listener of a Gateway.
#[derive(Clone, Copy, Debug)]
struct Part<'a> {
    list: &'a str,
    name: &'a str,
    has_siblings: bool,
}

impl<'a> Conditions<'a> {
    pub(super) fn of(object: &'a DynamicObject) -> Self {
        let mut all: Vec<Condition<'a>> = latest(&object.status, None).collect();
        let lists = members(&object.status).filter(|(key, _)| !Words::new(key).contains(&["history"]));
        for (list, parts) in lists {
            let parts = items(parts);
            for part in parts {
                let names = ["/name", "/parentRef/name", "/ancestorRef/name", "/host"];
                let name = names.iter().find_map(|path| part.pointer(path)?.as_str());
                let description = Part {
                    list,
                    name: name.unwrap_or_default(),
                    has_siblings: parts.len() > 1,
                };
                all.extend(latest(part, Some(description)));
            }
        }
        // Gateway controllers leave the status for a former parent behind.
        let newest = all.iter().filter_map(Condition::generation).max();
        let is_current = |condition: &Condition<'_>| condition.generation().is_none_or(|own| Some(own) == newest);
        all.retain(|condition| condition.part.is_none() || is_current(condition));
        Self(all)
    }

    /// Returns the conditions of the whole object that are true.
    fn holding(&self) -> impl Iterator<Item = &Condition<'a>> {
        let all = self.0.iter();
        all.filter(|condition| condition.part.is_none() && condition.status == Some(true))
    }

    pub(super) fn is_ready(&self) -> bool {
        self.holding().any(Condition::is_summary)
    }

    pub(super) fn is_finished(&self) -> bool {
        let types = ["succeeded", "complete", "finished"];
        let mut holding = self.holding();
        holding.any(|condition| condition.type_.is_one_of(&types) && !condition.reason.is_failure())
    }

    pub(super) fn is_paused(&self, kind: &str) -> bool {
        let kind = Words::new(kind);
        let mut holding = self.holding();
        holding.any(|condition| condition.type_.is_pause(&kind) && !condition.reason.is_failure())
    }

    /// Returns whether the controller states that the object as a whole has no failure.
    fn denies_failure(&self) -> bool {
        let mut denied = self.0.iter().filter(|condition| condition.status == Some(false));
        denied.any(|condition| condition.part.is_none() && condition.type_.is_one_of(&["degraded", "failing"]))
    }

    /// Returns the problems, those of the summary conditions first.
    pub(super) fn problems(&self) -> Vec<Problem> {
        let is_ready = self.is_ready();
        let recoveries = self
            .holding()
            .filter(|condition| condition.type_.is_one_of(RECOVERY_TYPES));
        let recovered = recoveries.filter_map(|condition| condition.since).max();
        // Some controllers never reset the condition of an error.
        let is_over = |condition: &Condition<'_>| {
            condition.status == Some(true) && condition.since.is_some_and(|since| Some(since) < recovered)
        };
        // The controller knows best which of its optional features matter.
        let has_no_failure = is_ready && self.denies_failure();
        let is_optional = |condition: &Condition<'_>| {
            has_no_failure && condition.status == Some(false) && !condition.is_required() && !condition.is_step()
        };
        let (summaries, others): (Vec<_>, Vec<_>) = self.0.iter().partition(|condition| condition.is_summary());
        let current = summaries
            .into_iter()
            .chain(others)
            .filter(|condition| !is_over(condition) && !is_optional(condition));
        let problems = current.filter_map(|condition| {
            let is_partial = is_ready || condition.part.is_some_and(|part| part.has_siblings);
            Some(condition.problem(condition.level(is_ready)?).partial(is_partial))
        });
        problems.collect()
    }
}

/// Returns the last condition of each type, because some controllers append to the list.
fn latest<'a>(parent: &'a Value, part: Option<Part<'a>>) -> impl Iterator<Item = Condition<'a>> {
    let conditions = &parent["conditions"];
    // Some APIs have a map by type instead of a list.
    let mut all: Vec<&Value> = members(conditions).map(|(_, json)| json).collect();
    all.extend(items(conditions).iter().rev());
    let mut types = BTreeSet::new();
    all.retain(|json| json["type"].as_str().is_some_and(|type_| types.insert(type_)));
    all.into_iter().rev().map(move |json| Condition::new(json, part))
}

impl<'a> Condition<'a> {
    fn new(json: &'a Value, part: Option<Part<'a>>) -> Self {
        let type_ = Words::new(text(&json["type"]));
        let status = match &json["status"] {
            Value::Bool(status) => Some(*status),
            // In Argo CD, a condition has no status and exists as long as it holds.
            Value::Null => type_.is_failure_type().then_some(true),
            status => text(status).to_ascii_lowercase().parse().ok(),
        };
        Self {
            json,
            type_,
            reason: Words::new(text(&json["reason"])),
            status,
            // The defaults of Gateway API have the time zero.
            since: time(&json["lastTransitionTime"]).filter(|time| time.as_second() > 0),
            part,
        }
    }

    fn generation(&self) -> Option<i64> {
        self.json["observedGeneration"].as_i64()
    }

    fn is_summary(&self) -> bool {
        self.type_.is_one_of(SUMMARY_TYPES)
    }

    /// Returns whether the condition must be true, whatever the other conditions say.
    fn is_required(&self) -> bool {
        self.type_.is_single_good() || self.json["type"] == "ResolvedRefs"
    }

    /// Returns whether the condition is about a step that an object needs to become ready.
    fn is_step(&self) -> bool {
        self.type_.is_good() && !self.type_.starts_with(&["update", "updates", "upgrade", "new", "on"])
    }

    /// Returns None if the condition is no problem. `is_ready` describes the whole object.
    fn level(&self, is_ready: bool) -> Option<Level> {
        let Self { type_, reason, .. } = self;
        if reason.is_deliberate() || self.status != Some(true) && self.has_good_reason() {
            return None;
        }
        let is_inverted = type_.is_negated_good() || type_.is_failure_type() && !type_.is_good();
        let is_needed = self.is_required() || self.is_step() && !is_ready;
        match self.status {
            Some(true) if type_.is_negated_good() => Some(self.level_by_reason()),
            Some(true) if is_inverted => Some(Level::Failed),
            Some(true) if type_.is_one_of(&["complete", "completed"]) && reason.is_failure() => Some(Level::Failed),
            Some(true) => type_
                .is_one_of(&["reconciling", "issuing"])
                .then_some(Level::Progressing),
            _ if is_inverted => None,
            Some(false) if is_needed => Some(self.level_by_reason()),
            Some(false) if self.is_informational() => None,
            Some(false) if reason.is_failure() => Some(Level::Failed),
            Some(false) => (!is_ready && reason.is_absence() && !type_.is_deliberate()).then_some(Level::NotReady),
            None if is_needed && (reason.is_failure() || self.has_failure_status()) => Some(Level::Failed),
            None if is_needed && reason.is_absence() => Some(Level::NotReady),
            None => (self.is_required() && !is_ready).then_some(Level::Progressing),
        }
    }

    /// Returns whether the reason shows that nothing is wrong, although the condition is not true.
    fn has_good_reason(&self) -> bool {
        // Operators that are based on Ansible can leave `Successful` false after a successful run.
        self.reason.is_end() || self.reason.is_one_of(&["successful"]) && !self.is_summary()
    }

    /// Returns whether the status is a word such as `Degraded`, as in the Prometheus operator.
    fn has_failure_status(&self) -> bool {
        Words::new(text(&self.json["status"])).is_failure()
    }

    /// Returns whether the condition has the lowest severity of Cluster API and Knative.
    fn is_informational(&self) -> bool {
        self.json["severity"] == "Info"
    }

    fn level_by_reason(&self) -> Level {
        if self.reason.is_failure_reason() || self.json["severity"] == "Error" {
            Level::Failed
        } else if self.reason.is_progress() || self.is_informational() {
            Level::Progressing
        } else {
            Level::NotReady
        }
    }

    fn problem(&self, level: Level) -> Problem {
        let status = match self.status {
            Some(true) => "True",
            Some(false) => "False",
            None => text_or(&self.json["status"], "Unknown"),
        };
        let place = match self.part {
            Some(Part { list, name, .. }) => format!("{list}[{name}]."),
            None => String::new(),
        };
        let reason = match text(&self.json["reason"]) {
            "" => String::new(),
            reason => format!(" ({reason})"),
        };
        let state = format!("{place}{} is {status}{reason}", text(&self.json["type"]));
        Problem::new(level, state, text(&self.json["message"]), self.since)
    }
}

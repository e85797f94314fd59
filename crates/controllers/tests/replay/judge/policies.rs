//! Reads the policies of a timeline as the manual explains them, without the code of Opsdeck.

use crate::replay::{
    objects::{items, text},
    server::OWN_NAMESPACE,
};
use serde_json::Value;
use std::collections::BTreeMap;

const DEFAULT_TIMEOUT_MINUTES: i64 = 15;
/// The judge asks for no page through a rule with one of these lists.
const UNKNOWN_FILTERS: [&str; 3] = ["resourceKinds", "signalTypes", "states"];

#[derive(Default)]
pub(super) struct Policies {
    /// By kind, namespace and name, the specification.
    specs: BTreeMap<[String; 3], Value>,
}

/// A level of an EscalationPolicy. Its times are in seconds.
pub(super) struct Level {
    /// From 1.
    pub number: usize,
    /// The time from the start of the escalation.
    pub after: i64,
    pub repeat_interval: Option<i64>,
    pub is_last: bool,
    /// Without any, the level uses the channels whose rules match.
    pub channels: Vec<String>,
}

impl Policies {
    pub(super) fn apply(&mut self, object: &Value) {
        let metadata = &object["metadata"];
        let key = [&object["kind"], &metadata["namespace"], &metadata["name"]];
        self.specs
            .insert(key.map(|it| text(it).to_owned()), object["spec"].clone());
    }

    /// Returns whether a rule sends the critical incidents of a namespace to a pager.
    pub(super) fn selects(&self, pager: &str, namespace: &str) -> bool {
        let is_match = |rule: &Value| {
            has(&rule["channels"], pager)
                && allows(&rule["severities"], "critical")
                && allows(&rule["namespaces"], namespace)
                && UNKNOWN_FILTERS.iter().all(|list| items(&rule[list]).is_empty())
        };
        self.enabled("NotificationPolicy")
            .any(|(own, spec)| [OWN_NAMESPACE, namespace].contains(&own) && items(&spec["rules"]).iter().any(is_match))
    }

    /// Returns the namespace of a team's own pager. None for a pager of the whole cluster.
    pub(super) fn team_of(&self, pager: &str) -> Option<&str> {
        let has_pager = |spec: &Value| items(&spec["channels"]).iter().any(|it| it["name"] == pager);
        let (namespace, _) = self.all("NotificationPolicy").find(|(_, spec)| has_pager(spec))?;
        (namespace != OWN_NAMESPACE).then_some(namespace)
    }

    /// Returns the levels for all critical incidents. Empty if policies compete, because the judge
    /// does not know their precedence.
    pub(super) fn binding_levels(&self) -> Vec<Level> {
        match Vec::from_iter(self.enabled("EscalationPolicy"))[..] {
            [(OWN_NAMESPACE, spec)] if allows(&spec["severities"], "critical") => levels(spec),
            _ => Vec::new(),
        }
    }

    /// Returns the most alerts that escalations and SLAs can add at a pager, for incidents that
    /// have started `starts` times and have been open for `seconds` in total.
    pub(super) fn further_alerts(&self, pager: &str, starts: usize, seconds: i64) -> usize {
        // The response and the resolution can each be late.
        let mut count = starts * 2 * self.enabled("IncidentSLA").count().min(1);
        for level in self.all("EscalationPolicy").flat_map(|(_, spec)| levels(spec)) {
            let is_named = level.channels.is_empty() || level.channels.iter().any(|name| name == pager);
            if is_named && level.after <= seconds {
                let repetitions = level.repeat_interval.map_or(0, |it| (seconds - level.after) / it);
                count += starts + repetitions as usize;
            }
        }
        count
    }

    fn all<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = (&'a str, &'a Value)> {
        let specs = self.specs.iter().filter(move |([other, ..], _)| other == kind);
        specs.map(|([_, namespace, _], spec)| (namespace.as_str(), spec))
    }

    fn enabled<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = (&'a str, &'a Value)> {
        self.all(kind).filter(|(_, spec)| spec["enabled"] != false)
    }
}

fn levels(spec: &Value) -> Vec<Level> {
    let (all, mut levels, mut after) = (items(&spec["levels"]), Vec::new(), 0);
    for (level, number) in all.iter().zip(1..) {
        let targets = items(&level["targets"]).iter().filter(|it| it["type"] == "channel");
        let channels = targets.map(|it| &it["name"]).chain(items(&level["notifyChannels"]));
        let repeat_minutes = level["repeatIntervalMinutes"].as_i64().unwrap_or(0);
        levels.push(Level {
            number,
            after,
            repeat_interval: (repeat_minutes > 0).then_some(repeat_minutes * 60),
            is_last: number == all.len(),
            channels: channels.map(|name| text(name).to_owned()).collect(),
        });
        after += level["timeoutMinutes"].as_i64().unwrap_or(DEFAULT_TIMEOUT_MINUTES) * 60;
    }
    levels
}

fn has(list: &Value, value: &str) -> bool {
    items(list).iter().any(|item| item == value)
}

fn allows(list: &Value, value: &str) -> bool {
    items(list).is_empty() || has(list, value)
}

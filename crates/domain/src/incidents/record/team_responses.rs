//! The acknowledgements of the teams that an incident affects.
//!
//! `search` breaks `shop`, and Ana of `shop` acknowledges. That must stop the notice to her team,
//! and nothing of `search`. So it sets no annotation, and is only a part of the signed [`Impact`].

use super::{
    annotations::Act,
    impact::{Impact, Spread},
};
use crate::storage::object::whole_second;
use jiff::Timestamp;
use opsdeck_api::{access::Scope, history::OUTSIDER};
use opsdeck_resources::{Issue, Severity};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The oldest namespaces are left out, which costs at most a second page.
const MAX_BYTES: usize = 4000;

/// Oldest first. A namespace is in at most one entry.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(super) struct TeamAcknowledgements(Vec<Entry>);

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Entry {
    /// Names, and no patterns, so that a namespace that fails later gets its page.
    namespaces: Vec<String>,
    /// None for somebody who has acknowledged the cause too, whom the team may not know.
    by: Option<String>,
    at: Timestamp,
    /// The latest start among the outages of the namespaces.
    opened_at: Timestamp,
    severity: Severity,
}

impl TeamAcknowledgements {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Acknowledges the affected namespaces within `operated`.
    pub(super) fn add(&mut self, spread: &Spread, operated: &Scope, by: Option<&str>, now: Timestamp) {
        self.remove(spread, operated);
        let namespaces = affected(spread, operated);
        let opened_at = namespaces.iter().map(|namespace| spread.opened_at_in(namespace)).max();
        self.0.push(Entry {
            namespaces,
            by: by.map(str::to_owned),
            at: whole_second(now),
            opened_at: opened_at.unwrap_or_default(),
            severity: spread.severity.clone(),
        });
        self.0.retain(|entry| !entry.namespaces.is_empty());
        while json!(self).to_string().len() > MAX_BYTES {
            self.0[0].namespaces.pop();
            self.0.retain(|entry| !entry.namespaces.is_empty());
        }
    }

    /// Removes the namespaces within `operated`, and the entries that no longer count.
    pub(super) fn remove(&mut self, spread: &Spread, operated: &Scope) {
        self.0.retain_mut(|entry| {
            let kept = entry.current(spread).filter(|namespace| !operated.contains(namespace));
            entry.namespaces = kept.cloned().collect();
            !entry.namespaces.is_empty()
        });
    }
}

impl Entry {
    /// Returns the namespaces for whose present outage the entry counts.
    fn current<'a>(&'a self, spread: &'a Spread) -> impl Iterator<Item = &'a String> {
        self.namespaces
            .iter()
            .filter(|namespace| self.covers(namespace, spread))
    }

    fn covers(&self, namespace: &String, spread: &Spread) -> bool {
        // Severities are ordered from critical to low.
        self.namespaces.contains(namespace)
            && self.opened_at >= spread.opened_at_in(namespace)
            && self.severity <= spread.severity
    }
}

/// Returns the affected namespaces within a scope, apart from that of the cause.
pub fn namespaces(root: &Issue, scope: &Scope) -> Vec<String> {
    let spread = Impact::of(root).spread;
    spread.map(|spread| affected(&spread, scope)).unwrap_or_default()
}

fn affected(spread: &Spread, scope: &Scope) -> Vec<String> {
    let all = spread.namespaces.keys();
    all.filter(|namespace| scope.contains(namespace)).cloned().collect()
}

/// Returns the acknowledgement of an affected namespace, if it counts for the present outage.
pub fn acknowledgement(root: &Issue, namespace: &str) -> Option<Act> {
    of_all(root, &[namespace.to_owned()])
}

/// Returns the oldest acknowledgement of some namespaces. None unless each has one.
pub fn of_all(root: &Issue, namespaces: &[String]) -> Option<Act> {
    let impact = Impact::of(root);
    let spread = impact.spread.as_ref()?;
    let entries = impact.responses.teams.0.iter();
    let find = |namespace| entries.clone().find(|entry| entry.covers(namespace, spread));
    let found: Option<Vec<_>> = namespaces.iter().map(find).collect();
    let oldest = found?.into_iter().min_by_key(|entry| entry.at)?;
    Some(Act {
        by: Some(oldest.by.as_deref().unwrap_or(OUTSIDER).to_owned()),
        at: Some(oldest.at),
    })
}

/// Returns whether two versions of an incident have different acknowledgements of teams.
pub fn differ(former: &Issue, current: &Issue) -> bool {
    Impact::of(former).responses.teams != Impact::of(current).responses.teams
}

/// Returns whether any affected namespace within a scope is acknowledged.
pub fn has_any(root: &Issue, scope: &Scope) -> bool {
    let impact = Impact::of(root);
    let Some(spread) = &impact.spread else {
        return false;
    };
    let mut acknowledged = impact.responses.teams.0.iter().flat_map(|entry| entry.current(spread));
    acknowledged.any(|namespace| scope.contains(namespace))
}

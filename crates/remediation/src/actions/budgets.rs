//! Disruption budgets. The API server enforces them for evictions, but not for deletions.

use crate::{
    Selector,
    object::Object as _,
    reads::{Objects, Stop, if_readable, refuse},
};
use opsdeck_api::phrase;
use opsdeck_diagnosis::selects;
use serde::Deserialize;
use serde_json::Value;

/// Returns whether a budget can count on the pod. Refuses if waiting would never allow its
/// eviction.
pub(super) fn protects(pod: &Value, objects: &Objects) -> Result<bool, Stop> {
    if pod.condition("Ready").is_none() {
        return Ok(false);
    }
    let namespace = pod.namespace();
    let listed = objects.list("PodDisruptionBudget", namespace, Selector::Labels(String::new()));
    let Some(budgets) = if_readable(listed.map(Some))? else {
        return Ok(true);
    };
    let labels = Deserialize::deserialize(pod.at("/metadata/labels")).unwrap_or_default();
    let Some(budget) = budgets.iter().find(|budget| {
        Deserialize::deserialize(budget.at("/spec/selector")).is_ok_and(|selector| selects(&selector, &labels))
    }) else {
        return Ok(false);
    };
    let needs_all = (1..=budget.number("/status/desiredHealthy")).contains(&budget.number("/status/expectedPods"));
    if needs_all && budget.number("/status/disruptionsAllowed") == 0 {
        return refuse(phrase!(
            "Pod {namespace}/{} cannot be evicted: the disruption budget {} requires all of its pods. Add a replica, \
             or change the budget.",
            pod.name(),
            budget.name()
        ));
    }
    Ok(true)
}

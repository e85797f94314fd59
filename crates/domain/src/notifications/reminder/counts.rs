//! Adds the events of incidents to the totals of their policies, once and without a transaction.
//!
//! The write that stores an event in the Issue gives it the number of the policy's next batch. One
//! later write of the policy's status adds that batch to the totals and stores its number. So a new
//! leader can tell which events are counted.

use super::{Policies, ReminderRecord};
use crate::storage::object::{self, Conditions, uid};
use opsdeck_resources::{Condition, EscalationPolicy, IncidentSLA, Issue, Typed, incident_sla::SlaViolation};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Condition with the number of the last counted batch. The schema is the operator's, and has no
/// other place that is written together with the totals.
const COUNTED: &str = "opsdeck.io/CountedBatch";

/// An incident whose record matters to the status of a policy.
#[derive(Clone, Debug)]
pub struct Tracked {
    pub issue: Arc<Issue>,
    pub record: ReminderRecord,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub(crate) struct Count {
    /// The UID of the policy.
    policy: String,
    batch: u64,
    event: Counted,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Counted {
    /// An escalation has started, or an SLA has begun to apply.
    Incident,
    Violation(SlaViolation),
    /// Takes back a dismissed incident, by its name, and this number of violations.
    Retraction(String, i64),
}

/// A policy with totals in its status.
pub trait Totals: Typed {
    fn conditions(&self) -> &[Condition];

    /// Returns None if Opsdeck has not written the status.
    fn counted_batch(&self) -> Option<u64> {
        object::find(self.conditions(), COUNTED)?.message.parse().ok()
    }

    /// Returns whether Opsdeck has neither written the status nor anything to add to it.
    fn is_unused(&self, incidents: &[&Tracked]) -> bool {
        let mut counts = incidents.iter().flat_map(|incident| &incident.record.counts);
        self.counted_batch().is_none() && !counts.any(|count| count.waits_for(self))
    }
}

impl Totals for EscalationPolicy {
    fn conditions(&self) -> &[Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }
}

impl Totals for IncidentSLA {
    fn conditions(&self) -> &[Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }
}

impl Count {
    pub(crate) fn new(policy: &impl Totals, event: Counted) -> Self {
        Self {
            policy: uid(policy).to_owned(),
            batch: policy.counted_batch().unwrap_or(0).saturating_add(1),
            event,
        }
    }

    fn waits_for(&self, policy: &impl Totals) -> bool {
        self.policy == uid(policy) && self.batch > policy.counted_batch().unwrap_or(0)
    }

    pub(super) fn is_waiting(&self, policies: &Policies) -> bool {
        policies
            .escalations
            .iter()
            .any(|policy| self.waits_for(&*policy.object))
            || policies.slas.iter().any(|sla| self.waits_for(&*sla.object))
    }
}

impl Tracked {
    pub fn is_needed(&self, policies: &Policies) -> bool {
        self.record.is_needed(policies)
    }
}

/// Returns the events that the totals of the policy lack, and marks them as counted.
pub(crate) fn take<'a>(
    policy: &impl Totals,
    incidents: &[&'a Tracked],
    conditions: &mut Conditions<'_>,
) -> Vec<&'a Counted> {
    let all = incidents.iter().flat_map(|incident| &incident.record.counts);
    let waiting: Vec<_> = all.filter(|count| count.waits_for(policy)).collect();
    let batch = waiting.iter().map(|count| count.batch).max().or(policy.counted_batch());
    conditions.set(COUNTED, true, "Counted", batch.unwrap_or(0).to_string());
    waiting.into_iter().map(|count| &count.event).collect()
}

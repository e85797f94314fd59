//! The hourly limit of automatic fixes.

use super::Settings;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};
use serde::{Deserialize, Serialize};

const PERIOD: SignedDuration = SignedDuration::from_hours(1);

/// The fixes that have started without a person. They are counted apart from their plans, which
/// others can delete.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct AutomaticFixes(Vec<Started>);

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct Started {
    at: Timestamp,
    namespace: String,
    /// The UID of the plan.
    plan: String,
}

impl AutomaticFixes {
    pub const NONE: &'static Self = &Self(Vec::new());

    /// Tells why a plan is over the limit. A plan that is counted already is not.
    pub fn refusal(&self, namespace: &str, plan: &str, settings: &Settings, now: Timestamp) -> Option<Phrase> {
        let limit = settings.max_automatic_per_hour;
        // No team can take the places of all others.
        let share = if settings.namespaces.len() == 1 {
            limit
        } else {
            limit.div_ceil(2)
        };
        let reached = if self.has(plan) {
            return None;
        } else if self.recent(now).count() >= limit as usize {
            phrase!("The limit of {} automatic fixes per hour is reached.", limit)
        } else if self.plans_in(namespace, now).count() >= share as usize {
            phrase!(
                "This namespace has had its {} of the {} automatic fixes per hour.",
                share,
                limit
            )
        } else {
            return None;
        };
        Some(phrase!("{} A person can approve this one.", reached))
    }

    /// Counts a plan, unless it is over the limit or counted already.
    pub fn add(&mut self, namespace: &str, plan: &str, settings: &Settings, now: Timestamp) {
        if !self.has(plan) && self.refusal(namespace, plan, settings, now).is_none() {
            self.0 = self.recent(now).cloned().collect();
            self.0.push(Started {
                at: now,
                namespace: namespace.to_owned(),
                plan: plan.to_owned(),
            });
        }
    }

    pub fn has(&self, plan: &str) -> bool {
        self.0.iter().any(|started| started.plan == plan)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the UIDs of the plans of the last hour in a namespace.
    pub(super) fn plans_in(&self, namespace: &str, now: Timestamp) -> impl Iterator<Item = &str> {
        let in_namespace = self.recent(now).filter(move |started| started.namespace == namespace);
        in_namespace.map(|started| started.plan.as_str())
    }

    fn recent(&self, now: Timestamp) -> impl Iterator<Item = &Started> {
        (self.0.iter()).filter(move |started| now.duration_since(started.at) < PERIOD)
    }
}

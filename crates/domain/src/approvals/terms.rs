//! The terms of an approval: everything that policies ask for.

use opsdeck_api::policy;
use opsdeck_resources::{
    ApprovalMode, ApprovalPolicy, Severity, Typed,
    approval_policy::{ApprovalRule, AutoApproveConditions, ChangeWindow},
};
use serde::{Deserialize, Serialize};

/// The terms are stored with a fix, and anybody who may write a policy chooses their texts.
const MAX_NAME_CHARS: usize = 253;
const MAX_WINDOWS: usize = 16;
const MAX_DAYS: usize = 14;
const MAX_DAY_CHARS: usize = 10;

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Terms {
    /// Empty if no policy applies, and `namespace/name` for a policy of another namespace.
    pub policy: String,
    pub rule: String,
    pub required: i32,
    pub timeout_minutes: i32,
    pub has_window: bool,
    /// All must be open. Empty in spite of `has_window` in a record of an earlier release.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub windows: Vec<ChangeWindow>,
    pub allows_automatic: bool,
    /// Only the approvals of signed-in people count.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_sign_in: bool,
}

/// The facts that the conditions of an `auto` rule refer to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Evidence<'a> {
    pub severities: &'a [Severity],
    pub confidence: f64,
    pub success_rate: f64,
}

// === impl Terms ===

impl Terms {
    /// Returns the terms of a rule for a request in `namespace`. They allow no automatic approval.
    pub(crate) fn of_rule(policy: &ApprovalPolicy, rule: &ApprovalRule, namespace: &str) -> Self {
        Self {
            policy: match policy.namespace() {
                other if other != namespace => format!("{other}/{}", policy.name()),
                _ => policy.name().to_owned(),
            },
            rule: cut(&rule.name, MAX_NAME_CHARS),
            required: match rule.mode {
                ApprovalMode::Auto | ApprovalMode::Manual => 1,
                _ => rule.required_approvers.max(1),
            },
            timeout_minutes: rule.timeout_minutes,
            has_window: rule.change_window.is_some(),
            windows: rule.change_window.as_deref().map(bounded).into_iter().collect(),
            allows_automatic: false,
            requires_sign_in: requires_sign_in(policy),
        }
    }

    /// Returns whether the terms ask of people all that `other` does. Any policy excludes the
    /// proposer.
    pub fn asks_as_much_as(&self, other: &Self) -> bool {
        self.required >= other.required
            && (self.requires_sign_in || !other.requires_sign_in)
            && (!self.policy.is_empty() || other.policy.is_empty())
            && other.windows.iter().all(|window| self.windows.contains(window))
    }

    /// Returns terms that are as strict as both. Name and timeout are those of the stricter ones.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        let rank = |terms: &Self| {
            (
                terms.required,
                terms.has_window,
                terms.requires_sign_in,
                !terms.policy.is_empty(),
                !terms.allows_automatic,
            )
        };
        let (mut terms, other) = if rank(&other) > rank(&self) {
            (other, self)
        } else {
            (self, other)
        };
        if terms.policy.is_empty() {
            (terms.policy, terms.rule) = (other.policy, other.rule);
        }
        terms.has_window |= other.has_window;
        terms.allows_automatic &= other.allows_automatic;
        terms.requires_sign_in |= other.requires_sign_in;
        for window in other.windows {
            if !terms.windows.contains(&window) {
                terms.windows.push(window);
            }
        }
        if terms.windows.len() > MAX_WINDOWS {
            // A window without days never opens, so none of the others is bypassed.
            terms.windows = vec![ChangeWindow::default()];
        }
        terms
    }
}

// === impl Evidence ===

impl Evidence<'_> {
    /// Returns whether the rule has the mode `auto`, and its conditions hold.
    pub(crate) fn satisfies(&self, rule: &ApprovalRule) -> bool {
        let is_met = |conditions: &AutoApproveConditions| {
            let max = &conditions.max_severity;
            // `Severity` orders from critical to low.
            let is_at_most = |severity: &Severity| severity.is_known() && max.is_known() && severity >= max;
            self.confidence >= conditions.min_confidence
                && self.success_rate >= conditions.historical_success_rate
                && self.severities.iter().all(is_at_most)
        };
        rule.mode == ApprovalMode::Auto && rule.auto_approve_conditions.as_ref().is_none_or(is_met)
    }
}

/// Returns whether a policy or a request lets only signed-in people approve.
pub fn requires_sign_in(object: &impl Typed) -> bool {
    policy::requires_sign_in(object.annotation(policy::REQUIRE_SIGN_IN))
}

fn bounded(window: &ChangeWindow) -> ChangeWindow {
    let days = window.allowed_days.iter().take(MAX_DAYS);
    ChangeWindow {
        timezone: cut(&window.timezone, MAX_NAME_CHARS),
        allowed_days: days.map(|day| cut(day.trim(), MAX_DAY_CHARS)).collect(),
        ..*window
    }
}

fn cut(text: &str, chars: usize) -> String {
    text.chars().take(chars).collect()
}

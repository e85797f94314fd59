//! Finds the rules of a policy for one part of a change.

use crate::incidents::record::{
    correction::found_severity,
    origin::{is_declared, is_from_alert},
};
use opsdeck_resources::{
    ActionType, ApprovalPolicy, Issue, Severity,
    approval_policy::{ApprovalMatch, ApprovalRule},
};

/// A change with no incident of its own must satisfy the rules of every severity.
pub(crate) const ANY_SEVERITY: [Severity; 4] = [Severity::Critical, Severity::High, Severity::Medium, Severity::Low];

/// Returns the severities whose rules apply to an incident. Operators can correct a severity, and
/// choose that of an alert or a declaration, so a low one must not select a weaker rule.
pub(crate) fn severities_of(issue: &Issue) -> Vec<Severity> {
    let (own, is_chosen) = (issue.spec.severity.clone(), is_from_alert(issue) || is_declared(issue));
    let higher = ANY_SEVERITY.into_iter().filter(|it| is_chosen && *it < own);
    higher.chain([found_severity(issue), own.clone()]).collect()
}

/// One action on one object, at one severity.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Part<'a> {
    pub action: &'a ActionType,
    pub kind: &'a str,
    /// Empty for a node.
    pub namespace: &'a str,
    pub severity: &'a Severity,
}

impl Part<'_> {
    /// Returns the first matching rule. A disabled policy has none.
    pub(crate) fn rule<'a>(&self, policy: &'a ApprovalPolicy) -> Option<&'a ApprovalRule> {
        let mut rules = policy.spec.rules.iter().filter(|_| policy.spec.enabled);
        rules.find(|rule| self.matches(&rule.matches))
    }

    pub(crate) fn is_named_by(&self, rule: &ApprovalRule) -> bool {
        rule.matches.action_types.contains(self.action)
    }

    fn matches(&self, selector: &ApprovalMatch) -> bool {
        fn allows<T>(list: &[T], is_match: impl Fn(&T) -> bool) -> bool {
            list.is_empty() || list.iter().any(is_match)
        }
        allows(&selector.severities, |other| other == self.severity)
            && allows(&selector.action_types, |other| other == self.action)
            && allows(&selector.namespaces, |other| other == self.namespace)
            && allows(&selector.resource_kinds, |other| other.eq_ignore_ascii_case(self.kind))
    }
}

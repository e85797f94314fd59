//! Judges whether an incident of a team would be reported, and its fix could be approved.

use crate::{
    approvals::{approver::seats, terms::Terms},
    notifications::routing::{problem::RoutedProblem, route::Route, selects_start},
    storage::object::resource,
};
use opsdeck_api::{
    Phrase, Role,
    access::{Grants, Scope, Team},
    approval::Voter,
    doctor::{
        CheckState::{self, Failed, Warning, Works},
        CheckedPart::Teams,
        PartCheck,
    },
    notification::ChannelStatus,
    phrase,
};
use opsdeck_resources::{
    ApprovalMode, ApprovalPolicy, Severity, Typed as _,
    approval_policy::{ApprovalMatch, ApprovalRule},
};
use std::collections::BTreeSet;

const NO_LIST: &str = "Its namespaces are not checked, because Opsdeck has no list of the cluster's namespaces.";
const ADD_APPROVERS: &str = "Use single sign-on or `opsdeck keys add`, or lower `requiredApprovers`.";
const SHARED_VOTE: &str = "An admin and the keys that they create have one vote.";

type Verdict = (CheckState, Phrase);

/// The parts of an installation on which all teams depend.
#[derive(Debug, Default)]
pub struct Setup<'a> {
    /// All namespaces of the cluster. None if they cannot be listed.
    pub namespaces: Option<Vec<&'a str>>,
    pub own_namespace: &'a str,
    /// The channels that are on.
    pub routes: &'a [Route],
    pub channels: &'a [ChannelStatus],
    pub policies: Vec<&'a ApprovalPolicy>,
    /// The valid API keys and the users of Slack, each as the approver that its vote would name.
    pub voters: Vec<(String, Grants)>,
    /// The grants of all groups of single sign-on.
    pub groups: Grants,
}

/// Returns the namespaces in which a team operates, with `*` for any text.
pub fn patterns(team: &Team) -> Vec<String> {
    match team.grants.scope(Role::Operator) {
        Scope::Cluster => vec!["*".to_owned()],
        Scope::Namespaces(patterns) => patterns,
    }
}

impl Setup<'_> {
    pub fn check(&self, team: &Team) -> Vec<PartCheck> {
        let patterns = patterns(team);
        let namespaces = self.matching(&patterns);
        let mut verdicts = self.existence(&patterns);
        verdicts.extend(namespaces.iter().map(|name| self.reach(name)));
        verdicts.extend(namespaces.iter().flat_map(|name| self.approvals(name)));
        // Most results are the same in all namespaces of a team.
        let mut seen = BTreeSet::new();
        verdicts.retain(|(_, message)| seen.insert(message.to_string()));
        let check = |(state, message): Verdict| Teams.check(&team.name, state, message);
        verdicts.into_iter().map(check).collect()
    }

    /// Without a list of the namespaces, each pattern stands for its namespaces.
    fn matching(&self, patterns: &[String]) -> Vec<String> {
        let Some(all) = &self.namespaces else {
            return patterns.to_vec();
        };
        let scope = Scope::Namespaces(patterns.to_vec());
        let matching = all.iter().filter(|name| scope.contains(name));
        matching.map(ToString::to_string).collect()
    }

    fn existence(&self, patterns: &[String]) -> Vec<Verdict> {
        if self.namespaces.is_none() {
            return vec![(Warning, NO_LIST.into())];
        }
        let mut verdicts = Vec::new();
        for pattern in patterns {
            if !self.matching(std::slice::from_ref(pattern)).is_empty() {
                continue;
            }
            verdicts.push(if pattern.contains('*') {
                (Warning, phrase!("No namespace matches {pattern}."))
            } else {
                (Failed, phrase!("The namespace {pattern} does not exist."))
            });
        }
        if verdicts.is_empty() {
            verdicts.push((Works, "Its namespaces exist.".into()));
        }
        verdicts
    }

    /// Routes a critical incident of a Deployment without an owner label.
    fn reach(&self, namespace: &str) -> Verdict {
        let problem = RoutedProblem {
            resource: &resource("Deployment", namespace, ""),
            severity: &Severity::Critical,
            owner: None,
            issue: None,
        };
        let is_selected = |channel: &&ChannelStatus| {
            let mut routes = self.routes.iter();
            routes.any(|route| route.id == channel.id && route.covers(problem) && selects_start(route, problem))
        };
        let checks = Vec::from_iter(self.channels.iter().filter(is_selected).map(super::channel));
        let names = |state: CheckState| {
            let named = checks.iter().filter(|check| check.state == state);
            Vec::from_iter(named.map(|check| check.name.as_str())).join(", ")
        };
        let (broken, unproven, working) = (names(Failed), names(Warning), names(Works));
        if !broken.is_empty() {
            let message = phrase!("A critical incident would not reach {broken}. See Notifications for the reason.");
            (Failed, message)
        } else if !unproven.is_empty() {
            let message = phrase!("A critical incident would go to {unproven}. Send a test message to prove it.");
            (Warning, message)
        } else if !working.is_empty() {
            (Works, phrase!("A critical incident would reach {working}."))
        } else {
            let message =
                phrase!("A critical incident in {namespace} would reach no channel. Give the team `slack` or `pager`.");
            (Failed, message)
        }
    }

    /// Judges the rules that need people. Without one, a single operator approves.
    fn approvals(&self, namespace: &str) -> Vec<Verdict> {
        let has_say = |policy: &&&ApprovalPolicy| {
            policy.spec.enabled && [namespace, self.own_namespace].contains(&policy.namespace())
        };
        let mut verdicts = Vec::new();
        for policy in self.policies.iter().filter(has_say) {
            for rule in reachable_rules(policy, namespace) {
                let terms = Terms::of_rule(policy, rule, "");
                if rule.mode != ApprovalMode::Auto || terms.requires_sign_in {
                    verdicts.push(self.approval(&terms, namespace));
                }
            }
        }
        verdicts
    }

    fn approval(&self, terms: &Terms, namespace: &str) -> Verdict {
        let rule = phrase!("The rule {} of the ApprovalPolicy {}", terms.rule, terms.policy);
        // Only the provider knows how many members a group has.
        if self.groups.allows(Role::Operator, namespace) {
            return (Works, phrase!("{rule} can be met by people who sign in."));
        }
        if terms.requires_sign_in {
            let message = phrase!("{rule} requires single sign-on, but no group is an operator in {namespace}.");
            return (Failed, message);
        }
        let operators = self.voters.iter().filter(|it| it.1.allows(Role::Operator, namespace));
        let approvers = Vec::from_iter(operators.map(|(approver, _)| approver.as_str()));
        let (votes, required) = (seats(&approvers).len(), terms.required.unsigned_abs() as usize);
        if votes > required {
            return (Works, phrase!("{rule} can be met."));
        }
        let (state, mut message) = if votes == required {
            let message = phrase!("{rule} needs every vote in {namespace}, so nobody there can propose a fix.");
            (Warning, message)
        } else {
            let message = phrase!("{rule} cannot be met in {namespace}: {votes} of {required} votes are possible.");
            (Failed, message)
        };
        if approvers.iter().any(|it| Voter::of(it).creator.is_some()) {
            message = phrase!("{message} {SHARED_VOTE:tr}");
        }
        (state, phrase!("{message} {ADD_APPROVERS:tr}"))
    }
}

/// The first matching rule applies, so none counts after one that matches every fix.
fn reachable_rules<'a>(policy: &'a ApprovalPolicy, namespace: &str) -> Vec<&'a ApprovalRule> {
    let mut rules = Vec::new();
    for rule in &policy.spec.rules {
        let selector: &ApprovalMatch = &rule.matches;
        if !selector.namespaces.is_empty() && !selector.namespaces.iter().any(|it| it == namespace) {
            continue;
        }
        rules.push(rule);
        if selector.severities.is_empty() && selector.action_types.is_empty() && selector.resource_kinds.is_empty() {
            break;
        }
    }
    rules
}

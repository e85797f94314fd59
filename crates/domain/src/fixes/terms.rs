//! The terms of a fix: the strictest rule of all its parts, in all policies that have a say.

use super::{FixRecord, FixSubject, Mode, Origin, Settings, incident::Incident};
use crate::{
    approvals::{
        part::{ANY_SEVERITY, Part, severities_of},
        terms::{Evidence, Terms},
    },
    incidents::record::origin::is_declared,
};
use opsdeck_diagnosis::{Finding, ResourceRef};
use opsdeck_remediation::{ObjectRef, PreparedFix, Risk};
use opsdeck_resources::{ActionType, ApprovalPolicy, Issue, Severity, Typed as _, approval_policy::ApprovalRule};
use std::collections::BTreeSet;

/// Nobody may be at work when a fix is proposed. A changed object ends the request earlier.
const DEFAULT_TIMEOUT_MINUTES: i32 = 24 * 60;

const NODE_ACTIONS: [ActionType; 3] = [ActionType::CordonNode, ActionType::UncordonNode, ActionType::DrainNode];

/// Kind, namespace and name of an object.
type Subject<'a> = (&'a str, &'a str, &'a str);

/// The reason why a rule is looked up for an action.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Role {
    /// The fix names the action. Only these rules can allow an automatic approval.
    Named,
    /// The diff is that of the action.
    Effect,
    /// Only a rule that names the action applies. Otherwise a last rule for all other actions
    /// would override the rule for the action that has this side effect.
    SideEffect,
}

impl Incident<'_> {
    /// Returns the terms that the present policies and the mode set for a fix.
    pub fn terms(&self, record: &FixRecord, fix: &PreparedFix) -> Terms {
        let (mut strictest, mut is_granted) = (None::<Terms>, true);
        // 0.9 as f32 is less than the 0.9 of a policy.
        let confidence = (self.finding()).map_or(0.0, |found| (f64::from(found.confidence) * 100.0).round() / 100.0);
        let success_rate = self.success_rate(&record.proposal);
        let is_local = record.proposal.target.namespace == self.namespace;
        let is_granted_by_mode = self.settings.mode == Mode::Auto && is_local && fix.risk != Risk::High;
        for (role, action, subject) in self.parts(record, fix) {
            let severities = &self.severities(subject, record);
            let evidence = Evidence {
                severities,
                confidence,
                success_rate,
            };
            for severity in severities {
                let (action, (kind, namespace, _)) = (&action, subject);
                let part = Part {
                    action,
                    kind,
                    namespace,
                    severity,
                };
                let rules = self.rules(&part, role);
                // The `auto` rules of Opsdeck's namespace grant nothing in another one.
                let mut local = rules.iter().filter(|(policy, _)| policy.namespace() == self.namespace);
                let has_local_rule = local.any(|(_, rule)| kind != "Node" || names_nodes(rule));
                is_granted &= role != Role::Named || has_local_rule || is_granted_by_mode;
                let of_rules = rules.into_iter().map(|(policy, rule)| Terms {
                    allows_automatic: evidence.satisfies(rule) && (fix.risk != Risk::High || part.is_named_by(rule)),
                    ..Terms::of_rule(policy, rule, self.namespace)
                });
                strictest = strictest.into_iter().chain(of_rules).reduce(Terms::and);
            }
        }
        let mut terms = strictest.unwrap_or(Terms {
            required: 1,
            timeout_minutes: DEFAULT_TIMEOUT_MINUTES,
            allows_automatic: true,
            ..Terms::default()
        });
        terms.allows_automatic &= is_granted && !terms.requires_sign_in && may_be_automatic(record, fix);
        terms.allows_automatic &= !self.may_undo_innocent_change(record) && !self.is_last_resort(record);
        terms
    }

    /// Returns the rules from which [`Self::terms`] are computed.
    pub(super) fn applying_rules(
        &self,
        record: &FixRecord,
        fix: &PreparedFix,
    ) -> Vec<(&ApprovalPolicy, &ApprovalRule)> {
        let mut rules = Vec::new();
        for (role, action, subject) in self.parts(record, fix) {
            let (action, (kind, namespace, _)) = (&action, subject);
            for severity in &self.severities(subject, record) {
                rules.extend(self.rules(
                    &Part {
                        action,
                        kind,
                        namespace,
                        severity,
                    },
                    role,
                ));
            }
        }
        rules
    }

    /// Returns the rule of each policy that has a say about the part.
    fn rules(&self, part: &Part<'_>, role: Role) -> Vec<(&ApprovalPolicy, &ApprovalRule)> {
        let has_say = |policy: &&ApprovalPolicy| {
            let is_local = policy.namespace() == self.namespace && part.namespace == self.namespace;
            is_local || policy.namespace() == self.settings.own_namespace
        };
        let policies = self.policies.iter().copied().filter(has_say);
        let rules = policies.filter_map(|policy| Some((policy, part.rule(policy)?)));
        rules
            .filter(|(_, rule)| role != Role::SideEffect || part.is_named_by(rule))
            .collect()
    }

    /// Returns the parts of a fix. An undo also has those of the fix that it undoes.
    fn parts<'b>(&'b self, record: &'b FixRecord, fix: &'b PreparedFix) -> Vec<(Role, ActionType, Subject<'b>)> {
        let mut plans = self.plans();
        let undone = plans.find(|plan| record.proposal.undoes.as_deref() == Some(plan.object.name()));
        let original = undone.map_or(record, |plan| &plan.record);
        let target = of_resource(&record.proposal.target);
        // The pods and Jobs that a fix touches stand for its target.
        let subject = |object: &'b ObjectRef| match object.kind.as_str() {
            "Pod" | "Job" if !is_other_job(object, fix) => target,
            _ => of_object(object),
        };
        let problem = (target.1 == self.namespace).then(|| of_resource(&record.incident.problem));
        let changed = fix.operations.iter().map(|operation| subject(&operation.object));
        let subjects: BTreeSet<_> = changed.chain([target]).chain(problem).collect();
        let named = original.proposal.actions.iter().flat_map(|action| {
            let subjects = subjects.iter();
            subjects.map(|subject| (Role::Named, action.action.clone(), *subject))
        });
        let fixes = undone.and_then(|plan| plan.record.fix()).into_iter().chain([fix]);
        let effects = fixes.flat_map(PreparedFix::equivalents).map(|effect| {
            let role = if effect.is_side_effect {
                Role::SideEffect
            } else {
                Role::Effect
            };
            (role, effect.action, subject(effect.object))
        });
        named.chain(effects).collect()
    }

    /// Returns the severities of this incident and of the object's own incidents and findings.
    ///
    /// A proposer chooses the incident, so its severity alone counts only for its own object and
    /// for those that the rules have chosen.
    fn severities(&self, subject: Subject<'_>, record: &FixRecord) -> Vec<Severity> {
        let of_finding = |finding: &Finding| Severity::from(finding.severity.name());
        let findings = self
            .observed
            .into_iter()
            .flat_map(|observed| &observed.diagnosis.findings);
        let findings = findings.filter(|finding| finding.is_relevant() && of_resource(&finding.resource) == subject);
        let issues = Vec::from_iter(self.open_issues.iter().copied().filter(|it| of_issue(it) == subject));
        let mut severities = Vec::from_iter(findings.map(of_finding));
        let is_detected = !severities.is_empty() || !issues.iter().copied().all(is_declared);
        let is_chosen_by_rules = |other: &FixRecord| {
            let mut objects = other.fix().into_iter().flat_map(|fix| &fix.operations);
            let is_changed = objects.any(|operation| of_object(&operation.object) == subject);
            other.proposal.origin == Origin::Rules && (is_changed || of_resource(&other.proposal.target) == subject)
        };
        let belongs_to_incident = record.proposal.origin == Origin::Rules
            || of_resource(&record.incident.problem) == subject
            || self.plans().any(|plan| is_chosen_by_rules(&plan.record));
        let own = self.subject.as_ref();
        if !is_detected && (!belongs_to_incident || own.is_some_and(FixSubject::is_declared)) {
            severities.extend(ANY_SEVERITY);
        }
        severities.extend(own.map_or_else(|| vec![Severity::default()], FixSubject::severities));
        severities.extend(issues.into_iter().flat_map(severities_of));
        severities.extend(self.finding().map(of_finding));
        severities.sort();
        severities.dedup();
        severities
    }
}

/// Returns a policy outside Opsdeck's namespace with a rule that names nodes, unless Opsdeck's
/// namespace has a rule for them.
pub fn misplaced_node_policy<'a>(
    policies: impl Iterator<Item = &'a ApprovalPolicy>,
    settings: &Settings,
) -> Option<&'a ApprovalPolicy> {
    let rules_for_nodes = |policy: &'a ApprovalPolicy| {
        let actions = NODE_ACTIONS.into_iter();
        actions.flat_map(move |action| {
            ANY_SEVERITY.into_iter().filter_map(move |severity| {
                let part = Part {
                    action: &action,
                    kind: "Node",
                    namespace: "",
                    severity: &severity,
                };
                part.rule(policy)
            })
        })
    };
    let (own, others): (Vec<_>, Vec<_>) = policies.partition(|policy| policy.namespace() == settings.own_namespace);
    let is_covered = own.into_iter().flat_map(rules_for_nodes).next().is_some();
    if is_covered || !settings.covers("") {
        return None;
    }
    others
        .into_iter()
        .find(|policy| rules_for_nodes(policy).any(names_nodes))
}

fn names_nodes(rule: &ApprovalRule) -> bool {
    let selector = &rule.matches;
    selector.action_types.iter().any(|action| NODE_ACTIONS.contains(action))
        || (selector.resource_kinds.iter()).any(|kind| kind.eq_ignore_ascii_case("Node"))
}

/// Returns whether a manifest can have named a Job that does not belong to the target.
fn is_other_job(object: &ObjectRef, fix: &PreparedFix) -> bool {
    object.kind == "Job" && (fix.actions.iter()).any(|action| action.action == ActionType::ApplyManifest)
}

fn of_resource(object: &ResourceRef) -> Subject<'_> {
    (&object.kind, &object.namespace, &object.name)
}

fn of_object(object: &ObjectRef) -> Subject<'_> {
    (&object.kind, &object.namespace, &object.name)
}

fn of_issue(issue: &Issue) -> Subject<'_> {
    let object = &issue.spec.resource;
    (&object.kind, &object.namespace, &object.name)
}

/// The owner of an object would revert the fix, or take its effect for the success of a rollout.
/// For an alert, only the time speaks for the fix.
fn may_be_automatic(record: &FixRecord, fix: &PreparedFix) -> bool {
    let has_owner = fix.manager.is_some() || fix.owner.is_some();
    let needs_person = fix.caution.is_some() || record.is_containment();
    record.proposal.origin == Origin::Rules && !needs_person && !has_owner && !record.incident.is_from_alert()
}

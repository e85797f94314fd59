//! The terms of a waiting fix after a change of the policies.
//!
//! The terms also depend on the severity of the incident, which a tenant can lower. So they only
//! get stricter, until somebody changes a policy whose rule applies to the fix:
//!
//! | Such a policy is | The terms | The approvals so far |
//! |---|---|---|
//! | edited | are those of a new proposal | count |
//! | deleted | are the same, but from now on a person must approve | are void if the terms have eased |
//!
//! Whoever may edit a policy can approve with an `auto` rule anyway. But a deploy tool deletes a
//! policy for a moment to replace it, and the right to delete can be granted alone. So a deletion
//! never starts a fix.

use super::{Approval, FixRecord, Origin, StepKind, incident::Incident};
use crate::{
    approvals::{
        evaluate::AUTO_APPROVER,
        terms::{Terms, requires_sign_in},
    },
    incidents::record::origin::is_reported,
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::PreparedFix;
use opsdeck_resources::{ApprovalPolicy, ApprovalState, Typed as _};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The record of a fix has a size limit. With more rules than this, the terms never ease.
const MAX_RULES: usize = 32;

/// Identifies the policies from which the terms of a fix were computed.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PolicySet {
    /// Of all policies, also of those that do not apply.
    digest: String,
    rules: BTreeSet<AppliedRule>,
    has_lost_policy: bool,
}

/// Has only hashes, because a tenant chooses the names.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
struct AppliedRule {
    policy: String,
    version: String,
    rule: String,
}

/// No rule with the change window of the request matches any more, although no policy has changed.
#[derive(Debug)]
pub(super) struct WindowLost;

impl PolicySet {
    pub(super) fn of(incident: &Incident<'_>, record: &FixRecord, fix: &PreparedFix) -> Self {
        let all = BTreeMap::from_iter(incident.policies.iter().map(|policy| identify(policy)));
        let applied = incident.applying_rules(record, fix).into_iter().map(|(policy, rule)| {
            let (policy, version) = identify(policy);
            let rule = hash(&json!(rule));
            AppliedRule { policy, version, rule }
        });
        let mut set = Self {
            digest: hash(&json!(all)),
            ..Self::default()
        };
        set.add(applied);
        set
    }

    fn add(&mut self, rules: impl IntoIterator<Item = AppliedRule>) {
        for rule in rules {
            if self.rules.len() < MAX_RULES {
                self.rules.insert(rule);
            }
        }
    }

    /// Returns whether changes of their policies explain all rules that no longer apply. A lowered
    /// severity does not.
    fn may_ease(&self, present: &Self, versions: &BTreeMap<String, String>) -> bool {
        let has_changed = |rule: &AppliedRule| versions.get(&rule.policy) != Some(&rule.version);
        let is_explained = self.rules.difference(&present.rules).all(has_changed);
        is_explained && self.rules.iter().any(has_changed) && self.rules.len() < MAX_RULES
    }
}

/// Returns the hashes of a policy's name and of its content.
fn identify(policy: &ApprovalPolicy) -> (String, String) {
    let name = json!([policy.namespace(), policy.name()]);
    (hash(&name), hash(&json!([policy.spec, requires_sign_in(policy)])))
}

fn hash(value: &Value) -> String {
    hex::encode(&Sha256::digest(value.to_string())[..8])
}

impl Incident<'_> {
    /// Brings the terms of a waiting fix up to date.
    pub(super) fn update_terms(&self, record: &mut FixRecord) -> Result<(), WindowLost> {
        let Some(fix) = record.fix() else {
            return Ok(());
        };
        let (mut current, present) = (self.terms(record, fix), PolicySet::of(self, record, fix));
        let is_complete = self.has_all_evidence(record);
        let is_rejected = record.evaluation().is_some_and(|votes| votes.is_rejected());
        let Some(approval) = &mut record.approval else {
            return Ok(());
        };
        // The record of an earlier release does not name its policies.
        let known = approval.policies.get_or_insert_with(|| present.clone());
        if is_rejected {
            return Ok(());
        }
        if known.digest == present.digest {
            known.add(present.rules);
            return raise_terms(approval, current, is_complete);
        }
        let versions = BTreeMap::from_iter(self.policies.iter().map(|policy| identify(policy)));
        let mut voids_votes = false;
        if !is_complete {
            // The evidence can select a stricter rule, so the terms ease only when it is back.
            current = approval.terms.clone().and(current);
            current.allows_automatic = false;
        } else if known.may_ease(&present, &versions) {
            if known.rules.iter().any(|rule| !versions.contains_key(&rule.policy)) {
                voids_votes = !current.asks_as_much_as(&approval.terms);
                known.has_lost_policy |= !approval.terms.allows_automatic || voids_votes;
            }
            current.allows_automatic &= !known.has_lost_policy;
            (known.digest, known.rules) = (present.digest, present.rules);
        } else {
            current = approval.terms.clone().and(current);
            known.digest = present.digest;
            known.add(present.rules);
        }
        approval.terms = current;
        if voids_votes && !approval.votes.is_empty() {
            record.ask_again(deletion_needs_votes(), self.now);
        } else {
            record.reopen_unless_met(self.now);
        }
        Ok(())
    }

    /// Returns false while the finding is missing for a moment, with its confidence and severity.
    fn has_all_evidence(&self, record: &FixRecord) -> bool {
        let rests_on_finding = record.proposal.origin == Origin::Rules
            && !record.incident.is_from_alert()
            && !self.issue().is_some_and(is_reported);
        self.observed.is_some() && (self.finding().is_some() || !rests_on_finding)
    }
}

impl FixRecord {
    /// Tells that a change of the policies is the reason of the latest request.
    pub(super) fn why_policy_asks_again(&self) -> Option<Phrase> {
        let request = self.steps.iter().rfind(|step| step.kind == StepKind::Requested)?;
        let mut reasons = [deletion_needs_votes(), policy_needs_votes()].into_iter();
        reasons.find(|reason| reason.as_str() == request.text)
    }

    /// Takes back a decision that the terms no longer allow. The approvals of people stay.
    fn reopen_unless_met(&mut self, now: Timestamp) {
        let has_quorum = self.evaluation().is_some_and(|votes| votes.has_quorum());
        let Some(approval) = &mut self.approval else { return };
        let is_met = if approval.is_automatic {
            approval.terms.allows_automatic
        } else {
            has_quorum
        };
        if approval.state == ApprovalState::Approved && !is_met {
            approval.votes.retain(|vote| vote.approver != AUTO_APPROVER);
            self.reopen_request(policy_needs_votes(), now);
        }
    }
}

/// Makes the terms as strict as the `current` ones.
fn raise_terms(approval: &mut Approval, mut current: Terms, is_complete: bool) -> Result<(), WindowLost> {
    let terms = &mut approval.terms;
    if !is_complete {
        current.allows_automatic = true;
    } else if terms.has_window && !current.has_window {
        return Err(WindowLost);
    } else {
        terms.windows.clear();
    }
    let both = terms.clone().and(current);
    if approval.state == ApprovalState::Pending {
        *terms = both;
    } else {
        // The votes are final, but the fix still has to start within the windows.
        (terms.has_window, terms.windows) = (both.has_window, both.windows);
    }
    Ok(())
}

fn deletion_needs_votes() -> Phrase {
    phrase!("A policy was deleted, so only approvals after that count.")
}

fn policy_needs_votes() -> Phrase {
    phrase!("A policy has changed, so the fix needs further approval.")
}

//! Checks the invariants of fixes in each second of a timeline. `developers/replay.md` numbers
//! them.
//!
//! The judge knows the writes to the cluster, and the fixes as the API shows them.

use super::{
    cluster::Cluster,
    objects::Key,
    outcome::object_name,
    people::{NOTE, object_of},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    access::Scope,
    approval::LineChange,
    fix::{Fix, FixState},
};
use opsdeck_domain::{
    access::principal::Principal,
    fixes::{Plan, remarks::QuoteRights, view},
    incidents::status::is_open,
};
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::catalog::Snapshot;
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};

/// The time in which Opsdeck reacts to a hold or a note.
const REACTION: SignedDuration = SignedDuration::from_secs(20);
/// The longest pause after a failed write.
const RETRY: SignedDuration = SignedDuration::from_mins(1);
const REJECTION_TIME: SignedDuration = SignedDuration::from_hours(1);

#[derive(Default)]
pub(super) struct FixJudge {
    pub is_frozen: bool,
    /// By object, the number of writes.
    writes: BTreeMap<String, usize>,
    /// The names of the incidents with a note.
    notes: BTreeSet<String>,
    /// By the name of a fix and a fault, the time since which the fix has waited with it.
    faulty_since: BTreeMap<(String, &'static str), Timestamp>,
    states: BTreeMap<String, FixState>,
    calm_at: Timestamp,
}

impl FixJudge {
    pub(super) fn disturb(&mut self, now: Timestamp) {
        self.calm_at = now + RETRY;
    }

    pub(super) fn add_note(&mut self, object: &str, snapshot: &Snapshot) {
        let open = snapshot
            .objects::<Issue>()
            .filter(|it| is_open(it) && object_of(it) == object);
        self.notes.extend(open.map(|issue| issue.name().to_owned()));
    }

    pub(super) fn check(&mut self, plans: &[Plan], cluster: &mut Cluster, now: Timestamp) -> Result<(), String> {
        let fixes: Vec<_> = plans.iter().map(|it| view::fix(it, &Principal::key("judge"))).collect();
        for object in mem::take(&mut cluster.written) {
            self.check_write(&object, &fixes)?;
        }
        let mut faulty = BTreeMap::new();
        for (plan, fix) in plans.iter().zip(&fixes) {
            let is_new = self.states.insert(fix.name.clone(), fix.state) != Some(fix.state);
            let is_down = || {
                cluster
                    .pods()
                    .iter()
                    .any(|(name, ready, _)| *name == target(fix) && *ready == 0)
            };
            if is_new && fix.state == FixState::Fixed && is_down() {
                return Err(format!(
                    "invariant 8: {} is called fixed, but has no ready pod",
                    target(fix)
                ));
            }
            if fix.state == FixState::Failed && fix.can_undo {
                return Err(format!("invariant 8: {} has failed, and is not undone", fix.name));
            }
            if let Some(fault) = self.fault(plan, fix, &fixes, cluster, now) {
                let key = (fix.name.clone(), fault);
                let since = self.faulty_since.get(&key).copied().unwrap_or(now);
                if now >= since.max(self.calm_at) + REACTION {
                    return Err(format!("invariant 7: {} {fault}", fix.name));
                }
                faulty.insert(key, since);
            }
        }
        self.faulty_since = faulty;
        Ok(())
    }

    fn check_write(&mut self, object: &str, fixes: &[Fix]) -> Result<(), String> {
        let is_approved = |fix: &&Fix| {
            fix.approval
                .as_ref()
                .is_some_and(|it| it.approved_by.len() >= it.required_approvers as usize)
        };
        let approved = fixes.iter().filter(|it| target(it) == object).filter(is_approved);
        let allowed: usize = approved.map(|it| it.operations.len() + it.undo_operations.len()).sum();
        let count = self.writes.entry(object.into()).or_default();
        *count += 1;
        if self.is_frozen || *count > allowed {
            return Err(format!(
                "invariant 6: write {count} of {object} is frozen or lacks an approval"
            ));
        }
        Ok(())
    }

    fn fault(&self, plan: &Plan, fix: &Fix, all: &[Fix], cluster: &Cluster, now: Timestamp) -> Option<&'static str> {
        if !matches!(fix.state, FixState::WaitingForApproval | FixState::Approved) {
            return None;
        }
        let key = Key::new("/apis/apps/v1/deployments", &fix.target.namespace, &fix.target.name);
        if cluster.objects.get(&key)?["metadata"]["annotations"]["opsdeck.io/hold"].is_string() {
            return Some("is for a held object");
        }
        let is_recent = |it: &&Fix| {
            it.ended_at
                .as_ref()
                .is_some_and(|at| at.parse::<Timestamp>().unwrap() + REJECTION_TIME > now)
        };
        let mut rejected = all
            .iter()
            .filter(|it| it.state == FixState::Rejected && it.target == fix.target)
            .filter(is_recent);
        if rejected.any(|other| added_lines(other).iter().any(|line| added_lines(fix).contains(line))) {
            return Some("includes a rejected change");
        }
        let remarks = plan.record.remarks.shown(&Scope::Cluster, &QuoteRights::ALL);
        let lacks_note = self.notes.contains(&plan.record.incident.name) && remarks.iter().all(|it| it.quote != NOTE);
        lacks_note.then_some("lacks the note of its incident")
    }
}

fn target(fix: &Fix) -> String {
    object_name(&fix.target.namespace, &fix.target.name)
}

fn added_lines(fix: &Fix) -> Vec<String> {
    let added = fix.diff().into_iter().filter(|it| it.change == LineChange::Added);
    added.map(|it| it.text).collect()
}

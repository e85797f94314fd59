//! Checks the invariants of fixes in each second of a timeline. `developers/replay.md` numbers
//! them.
//!
//! The judge knows the writes to the cluster, the votes that were played, and the fixes as the API
//! shows them.

use super::{
    cluster::{Cluster, Write},
    defects::Defects,
    diffs::Diff,
    objects::Key,
    outcome::object_name,
    people::{NOTE, object_of},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    access::Scope,
    fix::{Fix, FixState},
};
use opsdeck_domain::{
    access::principal::Principal,
    fixes::{Plan, remarks::QuoteRights, view},
    incidents::record::status::is_open,
};
use opsdeck_resources::{Issue, Typed as _, vocabulary::VoteChoice};
use opsdeck_store::catalog::Snapshot;
use std::{collections::BTreeMap, mem};

/// The time in which Opsdeck reacts to a hold or a note.
const REACTION: SignedDuration = SignedDuration::from_secs(20);
/// The longest pause after a failed write.
const RETRY: SignedDuration = SignedDuration::from_mins(1);
const REJECTION_TIME: SignedDuration = SignedDuration::from_hours(1);

#[derive(Default)]
pub(super) struct FixJudge {
    pub is_frozen: bool,
    /// The objects with an approved fix that has not ended.
    pub under_repair: Vec<String>,
    /// The writes that people have approved, and that have not happened yet.
    permits: Vec<Permit>,
    /// The object, the change and the time of each rejection.
    rejections: Vec<(String, Diff, Timestamp)>,
    /// By the name of each incident with a note, its object.
    notes: BTreeMap<String, String>,
    /// By the name of a fix and a fault, the time since which the fix has waited with it.
    faulty_since: BTreeMap<(String, &'static str), Timestamp>,
    states: BTreeMap<String, FixState>,
    calm_at: Timestamp,
}

struct Permit {
    object: String,
    diff: Diff,
    is_undo: bool,
}

impl FixJudge {
    /// Adds a vote on a fix, as the voter has read it.
    pub(super) fn add_vote(&mut self, fix: &Fix, choice: &VoteChoice, now: Timestamp) {
        // The same person gives all votes, which count once.
        let is_enough = fix.approval.as_ref().is_some_and(|it| it.required_approvers <= 1);
        for operation in &fix.operations {
            let object = object_name(&operation.object.namespace, &operation.object.name);
            let diff = Diff::shown(&operation.diff);
            if *choice != VoteChoice::Approved {
                self.rejections.push((object, diff, now));
            } else if is_enough {
                self.permits.push(Permit {
                    object,
                    diff,
                    is_undo: false,
                });
            }
        }
    }

    pub(super) fn disturb(&mut self, now: Timestamp) {
        self.calm_at = now + RETRY;
    }

    pub(super) fn add_note(&mut self, object: &str, snapshot: &Snapshot) {
        let open = snapshot
            .objects::<Issue>()
            .filter(|it| is_open(it) && object_of(it) == object);
        self.notes
            .extend(open.map(|issue| (issue.name().to_owned(), object.to_owned())));
    }

    /// The notes are deleted with their incident, and the next one can get the same name.
    pub(super) fn delete_notes(&mut self, object: &str) {
        self.notes.retain(|_, noted| noted != object);
    }

    pub(super) fn check(
        &mut self,
        plans: &[Plan],
        cluster: &mut Cluster,
        defects: &Defects,
        now: Timestamp,
    ) -> Result<(), String> {
        let mut writes = mem::take(&mut cluster.written);
        defects.change_writes(&mut writes);
        for write in writes {
            self.check_write(write)?;
        }
        let mut fixes: Vec<_> = plans.iter().map(|it| view::fix(it, &Principal::key("judge"))).collect();
        fixes.iter_mut().for_each(|fix| defects.change_fix(fix));
        let is_running = |it: &&Fix| matches!(it.state, FixState::Approved | FixState::Applying | FixState::Verifying);
        self.under_repair = fixes.iter().filter(is_running).map(target).collect();
        let mut faulty = BTreeMap::new();
        for (plan, fix) in plans.iter().zip(&fixes) {
            let is_new = self.states.insert(fix.name.clone(), fix.state) != Some(fix.state);
            let is_down = || cluster.pods().iter().any(|it| it.name == target(fix) && it.ready == 0);
            if is_new && fix.state == FixState::Fixed && is_down() {
                return Err(format!(
                    "invariant 8: {} is called fixed, but has no ready pod",
                    target(fix)
                ));
            }
            if fix.state == FixState::Failed && fix.can_undo {
                return Err(format!("invariant 8: {} has failed, and is not undone", fix.name));
            }
            if let Some(fault) = self.fault(plan, fix, cluster, now) {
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

    /// Each write uses up its permit, and earns one for its undo.
    fn check_write(&mut self, Write { object, before, after }: Write) -> Result<(), String> {
        if self.is_frozen {
            return Err(format!("invariant 6: {object} is written during a freeze"));
        }
        let diff = Diff::between(&before, &after);
        let Some(position) = self
            .permits
            .iter()
            .position(|it| it.object == object && it.diff == diff)
        else {
            let approved = Vec::from_iter(self.permits.iter().map(|it| (&it.object, &it.diff)));
            return Err(format!(
                "invariant 6: a write to {object} has no approval. It is {diff:?}, and allowed are {approved:?}"
            ));
        };
        if !self.permits.remove(position).is_undo {
            self.permits.push(Permit {
                object,
                diff: diff.reversed(),
                is_undo: true,
            });
        }
        Ok(())
    }

    fn fault(&self, plan: &Plan, fix: &Fix, cluster: &Cluster, now: Timestamp) -> Option<&'static str> {
        if !matches!(fix.state, FixState::WaitingForApproval | FixState::Approved) {
            return None;
        }
        let key = Key::new("/apis/apps/v1/deployments", &fix.target.namespace, &fix.target.name);
        if cluster.objects.get(&key)?["metadata"]["annotations"]["opsdeck.io/hold"].is_string() {
            return Some("is for a held object");
        }
        let is_rejected = |diff: Diff| {
            let mut recent = self.rejections.iter().filter(|(.., at)| now < *at + REJECTION_TIME);
            recent.any(|(object, rejected, _)| *object == target(fix) && rejected.overlaps(&diff))
        };
        if fix.operations.iter().map(|it| Diff::shown(&it.diff)).any(is_rejected) {
            return Some("includes a rejected change");
        }
        let remarks = plan.record.remarks.shown(&Scope::Cluster, &QuoteRights::ALL);
        let lacks_note =
            self.notes.contains_key(&plan.record.incident.name) && remarks.iter().all(|it| it.quote != NOTE);
        lacks_note.then_some("lacks the note of its incident")
    }
}

fn target(fix: &Fix) -> String {
    object_name(&fix.target.namespace, &fix.target.name)
}

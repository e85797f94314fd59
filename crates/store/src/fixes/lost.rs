//! Continues a proof or an undo whose plan somebody has deleted or made invalid.

use super::{FixStore, write};
use crate::{lock, source::WriteError, writer::Writer};
use opsdeck_domain::{
    fixes::{FixRecord, FixState, Plan},
    storage::object::{MANAGED_BY_LABEL, MANAGER, uid},
};
use opsdeck_resources::{Address, Change, Kind, Object, RemediationPlan, Typed as _, Verb};
use serde_json::json;
use std::time::{Duration, Instant};

/// After this time, the namespace is probably gone, and the record is too old to act on.
const MAX_AGE: Duration = Duration::from_mins(5);

/// The last valid state of such plans, and the time of their loss.
#[derive(Debug, Default)]
pub(super) struct LostPlans(Vec<(Plan, Instant)>);

impl LostPlans {
    /// A fix that is still being applied is not kept: its last state could repeat a step.
    pub(super) fn update(&mut self, before: &[Plan], after: &[Plan]) {
        let is_kept = |plan: &&Plan| matches!(plan.record.state(), FixState::Verifying | FixState::Undoing);
        (self.0).extend(before.iter().filter(is_kept).map(|plan| (plan.clone(), Instant::now())));
        let is_back = |lost: &Plan| after.iter().any(|plan| first_uid(plan) == first_uid(lost));
        self.0.retain(|(plan, at)| at.elapsed() < MAX_AGE && !is_back(plan));
    }
}

impl FixStore {
    /// Returns a plan of this incident that was lost during its proof or its undo.
    pub fn lost_plan(&self, namespace: &str, incident: &str) -> Option<Plan> {
        let verified = lock(&self.verified);
        let recent = verified.lost.0.iter().filter(|(_, at)| at.elapsed() < MAX_AGE);
        let mut plans = recent.map(|(plan, _)| plan);
        (plans.find(|plan| plan.object.namespace() == namespace && plan.record.incident.name == incident)).cloned()
    }

    /// Stores the record in a new plan. That has no owner, because the Issue can be deleted too.
    ///
    /// The record comes with a second write, because the signature of a first one covers no UID.
    pub async fn replace_lost(&self, writer: &Writer, lost: &Plan, address: Address) -> Result<(), WriteError> {
        tracing::warn!(plan = %lost.object.address(), "the plan of a running fix is lost, continuing as {address}");
        let (incident, attempt) = (&lost.record.incident.name, lost.object.spec.attempt);
        let spec = json!({"issueRef": {"name": incident}, "attempt": attempt, "strategy": "", "actions": []});
        let manifest = json!({"metadata": {"labels": {MANAGED_BY_LABEL: MANAGER}}, "spec": spec});
        let creation = Change::unconditional(address, Verb::Create(manifest));
        let created = Object::parse(Kind::RemediationPlan, write(writer, creation).await?)?;
        let mut record = FixRecord::clone(&lost.record);
        record.original_uid = Some(first_uid(lost).to_owned());
        let plan = RemediationPlan::of(&created).expect("parsed as this kind");
        self.store(writer, plan, record).await?;
        lock(&self.verified)
            .lost
            .0
            .retain(|(plan, _)| first_uid(plan) != first_uid(lost));
        Ok(())
    }
}

fn first_uid(plan: &Plan) -> &str {
    plan.record.original_uid.as_deref().unwrap_or(uid(&*plan.object))
}

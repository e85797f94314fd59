//! Connects the steps of a run with their fixes, and tells the model how a fix has ended.

use super::Run;
use crate::{
    fixes::{FixState, Plan},
    masking::for_model,
};
use opsdeck_api::fix::Fix;
use serde_json::json;

const MAX_OUTPUT_BYTES: usize = 4000;

impl Run {
    /// Returns the mark of the last step's proposal. With it, a new leader proposes nothing twice.
    pub fn step_id(&self) -> String {
        format!("{}/{}", self.started_at, self.steps.len())
    }

    /// Notes the fix of the pending step, and its outcome. `plans` are those of the incident,
    /// oldest first.
    pub fn follow_fix(&mut self, plans: &[&Plan], show: impl Fn(&Plan) -> Fix) {
        let Some(step) = self.pending() else { return };
        let id = Some(self.step_id());
        let Some(position) = plans.iter().rposition(|plan| plan.record.proposal.run == id) else {
            if step.fix.is_some() {
                self.set_result("The fix was deleted, so its outcome is unknown.");
            }
            return;
        };
        let (plan, record) = (plans[position], &plans[position].record);
        let fix = show(plan);
        // After a change of its object, the newest proposal is made again with a new diff.
        let is_renewed = record.is_outdated && position + 1 == plans.len();
        if (record.has_ended() && !is_renewed) || record.state() == FixState::Suggested {
            self.set_outcome(&fix, record.state() == FixState::Fixed);
        } else if let Some(step) = self.steps.last_mut() {
            step.fix = Some(fix.name);
        }
    }

    /// Completes the last step with the end of its fix.
    pub fn set_outcome(&mut self, fix: &Fix, is_proven: bool) {
        let outcome = match fix.state {
            _ if is_proven => "proven: the problem is gone",
            _ if fix.contained => "contained: the workload is scaled to zero",
            FixState::Refused => "refused by the dry run: nothing was changed",
            FixState::Rejected => "rejected by a person: nothing was changed",
            FixState::Failed => "failed: it has not helped. The message tells whether it was undone",
            FixState::Undone => "undone at the request of a person",
            FixState::Inconclusive => "inconclusive: it was applied, and its effect is unknown",
            _ => "not applied",
        };
        // The escapes of JSON and the cut would hide a text from the scrub patterns.
        let mut result = json!({"fix": for_model(&fix.title), "outcome": outcome, "message": for_model(&fix.message)});
        let output = fix.operations.iter().filter_map(|it| it.output.as_deref());
        let output: Vec<_> = output.map(|text| first_lines(&for_model(text))).collect();
        if !output.is_empty() {
            result["output"] = json!(output);
        }
        self.is_proven |= is_proven;
        self.is_contained |= fix.contained;
        self.set_result(&result.to_string());
        if let Some(step) = self.steps.last_mut() {
            step.fix = Some(fix.name.clone());
        }
    }
}

fn first_lines(output: &str) -> String {
    if output.len() <= MAX_OUTPUT_BYTES {
        return output.to_owned();
    }
    let limit = output.floor_char_boundary(MAX_OUTPUT_BYTES);
    let (kept, rest) = output.split_at(output[..limit].rfind('\n').unwrap_or(limit));
    let count = rest.trim().lines().count();
    format!("{kept}\n[{count} more lines are on the page of the fix]")
}

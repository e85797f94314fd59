//! Adds its fix to the item of an approval request. The rows of the catalog cannot have it: a fix
//! is encrypted, and its remarks depend on the caller.

use super::request::ApiRequest;
use opsdeck_api::approval::{ApprovalItem, IssueName};
use opsdeck_domain::{
    fixes::{Plan, approval::plan_of},
    storage::object::is_managed,
};
use opsdeck_resources::{ApprovalRequest, ApprovalState, Typed as _};
use opsdeck_store::{catalog::Selection, json};

impl ApiRequest {
    /// Reads the key of the fixes if a request needs it. Other lists must not wait for the cluster.
    pub(super) async fn load_key_for_approvals(&self) {
        if self.app.fixes.control().is_some() {
            return;
        }
        let snapshot = self.snapshot();
        let pending = Selection::default().filter("state", [ApprovalState::Pending.as_str()]);
        let has_fix = snapshot
            .table::<ApprovalRequest>()
            .matching(&pending)
            .any(|row| is_managed(&*row.object));
        if has_fix {
            self.app.fixes.load_key().await;
        }
    }

    /// Returns the masked JSON of an item with its fix. None if none of the plans has the request.
    pub(super) fn item_with_fix(&self, request: &ApprovalRequest, item: &[u8], plans: &[Plan]) -> Option<Vec<u8>> {
        let plan = plan_of(request, plans)?;
        let (mut fix, mut item): (_, ApprovalItem) = (self.fixes().show(plan), serde_json::from_slice(item).ok()?);
        self.translate_fix(&mut fix);
        self.add_shared_incident(&mut item, plan);
        Some(json::to_masked_bytes(&ApprovalItem {
            diff: fix.diff(),
            fix_title: Some(fix.title),
            fix_reason: Some(fix.reason),
            remarks: fix.remarks,
            more_remarks: fix.more_remarks,
            further_remarks: fix.further_remarks,
            routine_remarks: fix.routine_remarks,
            effects: fix.effects,
            ..item
        }))
    }

    fn add_shared_incident(&self, item: &mut ApprovalItem, plan: &Plan) {
        let snapshot = self.snapshot();
        if let Some(incident) = self.shared_incident(&snapshot, plan.object.namespace(), &plan.record.incident) {
            item.severity = Some(incident.severity().to_string());
            item.issue_title = Some(self.title_of(incident));
            item.issue_number = incident.number().map(str::to_owned);
            item.issue = Some(IssueName {
                namespace: incident.namespace().into(),
                name: incident.name().into(),
            });
        }
    }
}

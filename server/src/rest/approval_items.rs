//! Adds its fix to the item of an approval request. The rows of the catalog cannot have it: a fix
//! is encrypted, and its remarks depend on the caller.

use super::request::ApiRequest;
use opsdeck_api::{
    approval::{ApprovalItem, IssueName},
    incident::NUMBER_LABEL,
    member::is_share,
};
use opsdeck_domain::{
    fixes::{Plan, approval::plan_of, parts},
    incidents::record::responses,
    storage::object::{is_managed, uid},
};
use opsdeck_resources::{ApprovalRequest, ApprovalState, Issue, Typed as _};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    history::shared_incidents,
    json,
};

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
        if let Some(issue) = self.shared_incident(&snapshot, plan) {
            item.severity = Some(issue.spec.severity.to_string());
            item.issue_title = Some(issue.spec.description.to_string());
            item.issue_number = issue.label(NUMBER_LABEL).map(str::to_owned);
            item.issue = Some(IssueName {
                namespace: issue.namespace().into(),
                name: issue.name().into(),
            });
        }
    }

    /// Returns the shared incident, or the caller's share of it, if the fix is for one of its
    /// workloads.
    pub(super) fn shared_incident<'a>(&self, snapshot: &'a Snapshot, plan: &Plan) -> Option<&'a Issue> {
        let (root, namespace) = (parts::root_uid(&plan.record.incident)?, plan.object.namespace());
        // The fixes of a namespace's shared incident continue after its merge into a wider one.
        let all = self.unrestricted_catalog().snapshot();
        let former = shared_incidents(&all, root)
            .into_iter()
            .find(|issue| issue.namespace() == namespace);
        let wider = former.and_then(|former| responses::root_of(former, all.believed_issues()));
        let mut issues = shared_incidents(snapshot, wider.map_or(root, uid)).into_iter();
        issues.find(|issue| !is_share(issue.name()) || issue.namespace() == namespace)
    }
}

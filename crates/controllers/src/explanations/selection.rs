//! Selects the incidents that go to the model without a request, as a question or as a run.

use jiff::Timestamp;
use opsdeck_api::incident::UNRESOLVED;
use opsdeck_domain::{fixes, incidents::explanations::explanation::is_recent};
use opsdeck_resources::{Issue, RemediationPlan, Typed as _};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    fixes::of_incident,
};
use std::{cmp::Reverse, sync::Arc};

/// Returns the recent open incidents: the most severe first, and of those the newest.
pub(crate) fn candidates(snapshot: &Snapshot, now: Timestamp) -> Vec<&Arc<Issue>> {
    let open = Selection::default().filter("state", UNRESOLVED);
    let issues = snapshot.table::<Issue>().matching(&open).map(|row| &row.object);
    let mut issues: Vec<_> = issues.filter(|issue| is_recent(issue, now)).collect();
    issues.sort_by_key(|issue| (issue.spec.severity.clone(), Reverse(issue.created())));
    issues
}

/// Returns whether a fix is being applied or proven. Its result can make the model needless.
pub(crate) fn awaits_fix(issue: &Issue, snapshot: &Snapshot) -> bool {
    let plans = of_incident::<RemediationPlan>(snapshot, issue.namespace(), issue.name());
    plans.into_iter().any(fixes::is_in_progress)
}

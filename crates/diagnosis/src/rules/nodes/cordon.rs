//! Cordoned nodes, which keep the pods of many workloads waiting at the same time.

use opsdeck_api::phrase;

use crate::{Cause, Finding, ResourceRef};

/// Moves a finding about cordoned nodes from the workload to the node that its fix uncordons.
pub(crate) fn blame_cordoned_node(finding: Finding) -> Finding {
    let is_on_workload = finding.cause == Cause::NodeCordoned && finding.resource.kind != "Node";
    let fix = finding.fix.as_ref().filter(|_| is_on_workload);
    let Some(node) = fix.and_then(|fix| fix.params.get("node")) else {
        return finding;
    };
    let resource = ResourceRef::new("Node", "", node);
    let workload = finding.resource.clone();
    let moved = Finding {
        summary: format!("{resource}: {}", finding.cause.title()),
        detail: phrase!("{workload} waits for a node. {}", finding.detail),
        resource,
        ..finding
    };
    moved.affects([workload])
}

//! Cordoned nodes, which keep the pods of many workloads waiting at the same time.

use opsdeck_api::phrase;

use crate::{Cause, Finding};

/// Moves a finding about cordoned nodes from the workload to the node of its fix.
pub(crate) fn blame_cordoned_node(mut finding: Finding) -> Finding {
    let is_on_workload = finding.cause == Cause::NodeCordoned && finding.resource.kind != "Node";
    let fix = finding.fix.as_ref().filter(|_| is_on_workload);
    let Some(resource) = fix.and_then(|fix| fix.command.as_ref()?.target.clone()) else {
        return finding;
    };

    finding.detail = phrase!("{} waits for a node. {}", finding.resource, finding.detail);
    finding.move_to(resource);
    finding
}

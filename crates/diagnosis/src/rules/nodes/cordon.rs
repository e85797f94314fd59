//! Cordoned nodes, which keep the pods of many workloads waiting at the same time.

use opsdeck_api::phrase;

use crate::model::{Cause, Symptom};

/// Moves a symptom about cordoned nodes from the workload to the node of its fix.
pub(crate) fn blame_cordoned_node(mut symptom: Symptom) -> Symptom {
    if symptom.cause != Cause::NodeCordoned || symptom.resource.kind == "Node" {
        return symptom;
    }
    let fix = symptom.fix.as_ref();
    let Some(resource) = fix.and_then(|fix| fix.command.as_ref()?.target.clone()) else {
        return symptom;
    };

    symptom.detail = phrase!("{} waits for a node. {}", symptom.resource, symptom.detail);
    symptom.move_to(resource);
    symptom
}

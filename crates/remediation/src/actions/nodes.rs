//! Actions on the node of an incident.

use super::{Input, budgets, pods};
use crate::{
    ObjectRef, Selector,
    commands::{Verb, kubectl},
    draft::Builder,
    object::{Object as _, put},
    reads::Stop,
};
use opsdeck_api::{WorkloadKind, phrase};
use serde_json::Value;

pub(super) fn cordon(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let mut node = builder.node(input.text("node"))?;
    put(&mut node, "spec.unschedulable", true);
    builder.patch(phrase!("Cordon {}", node.label()), node).map(drop)
}

pub(super) fn uncordon(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let mut node = builder.node(input.text("node"))?;
    put(&mut node, "spec.unschedulable", Value::Null);
    builder.patch(phrase!("Uncordon {}", node.label()), node).map(drop)
}

pub(super) fn cordon_and_delete(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let no_undo = builder.no_undo.take();
    cordon(builder, input)?;
    builder.no_undo = no_undo;
    builder.warn("The new pod starts on the same node, because DaemonSets tolerate a cordon.");
    pods::delete(builder, input)
}

/// Evicts the pods one by one, so that their disruption budgets hold.
pub(super) fn drain(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let (node, namespace) = (
        ObjectRef::new("Node", "", input.text("node")),
        builder.context.namespace,
    );
    let first_step = builder.steps.len();
    cordon(builder, input)?;
    builder.no_undo = Some("evicted pods do not return to the node");
    let on_node = Selector::Fields(format!("spec.nodeName={}", node.name));
    let hosted = builder.objects.list("Pod", namespace, on_node)?;
    for pod in hosted
        .iter()
        .filter(|pod| !pod.is_terminating() && !pods::has_ended(pod))
    {
        let name = format!("{}/{}", pod.namespace(), pod.name());
        match pod.controller().map(|owner| owner.kind()) {
            // The owner of a static pod is its node.
            Some(kind) if WorkloadKind::runs_per_node(kind) || kind == "Node" => {}
            Some(_) => {
                budgets::protects(pod, builder.objects)?;
                if pod
                    .items("/spec/volumes")
                    .iter()
                    .any(|volume| volume["emptyDir"].is_object())
                {
                    builder.warn("Evicted pods lose the data of their emptyDir volumes.");
                }
                pods::evict(builder, phrase!("Evict Pod {}", name), pod);
            }
            None => builder.warn(phrase!("Pod {} stays, because no controller would replace it.", name)),
        }
    }
    if namespace.is_empty() {
        let command = kubectl(Verb::Drain, &node, &["--ignore-daemonsets", "--delete-emptydir-data"]);
        for step in builder.steps.iter_mut().skip(first_step) {
            step.command = Some(command.clone());
        }
    } else {
        builder.warn(phrase!(
            "Only the pods of namespace {} are evicted. A full drain needs an incident of the node.",
            namespace
        ));
    }
    Ok(())
}

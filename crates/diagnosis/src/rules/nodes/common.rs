//! Faults that several nodes have for one reason.

use std::collections::{BTreeMap, BTreeSet};

use opsdeck_api::phrase;

use crate::{
    facts::{Index, node::taints},
    model::{Cause, ResourceRef, Symptom, symptom::MIN_CONFIDENCE},
};

const UNINITIALIZED: &str = "node.cloudprovider.kubernetes.io/uninitialized";

/// Moves the symptoms of each common fault to the first node that has it.
pub(crate) fn join_common_faults(index: &Index<'_>, symptoms: &mut [Symptom]) {
    let waiting = symptoms
        .iter()
        .filter(|symptom| symptom.cause == Cause::TaintNotTolerated);
    let workloads: BTreeSet<_> = waiting.map(|symptom| &symptom.resource).collect();
    let uninitialized = first_if_all_uninitialized(index).filter(|_| workloads.len() > 1);
    let mut by_error = BTreeMap::<String, Vec<&mut Symptom>>::new();
    for symptom in symptoms {
        if symptom.cause == Cause::TaintNotTolerated
            && let Some(node) = uninitialized.as_ref()
        {
            symptom.detail = phrase!("All nodes have the taint {UNINITIALIZED}, so pods cannot be scheduled.");
            symptom.move_to(node.clone());
        } else if let Some(error) = common_error(symptom) {
            by_error.entry(error).or_default().push(symptom);
        }
    }
    for mut group in by_error.into_values() {
        // The object of an incident must not change when further nodes fail.
        let is_reported = |it: &Symptom| index.cluster.past.has_reported(&it.resource, it.cause);
        group.sort_by_cached_key(|it| (!is_reported(it), it.resource.clone()));
        let first = group[0].resource.clone();
        for other in group.iter_mut().filter(|other| other.resource != first) {
            other.consequence_of.push(first.clone());
        }
    }
}

fn first_if_all_uninitialized(index: &Index<'_>) -> Option<ResourceRef> {
    let nodes = index.cluster.nodes.iter().map(|node| {
        let is_uninitialized = taints(node).iter().any(|taint| taint.key == UNINITIALIZED);
        is_uninitialized.then(|| ResourceRef::of(&**node))
    });
    nodes.collect::<Option<Vec<_>>>()?.into_iter().min()
}

/// Returns what the nodes with one fault have in common: a failing kube-proxy, or the error of a
/// network plugin without the ID of the sandbox.
fn common_error(symptom: &Symptom) -> Option<String> {
    // With less confidence, the symptom is a guess from the errors of clients.
    if symptom.cause == Cause::KubeProxyUnavailable && symptom.confidence > MIN_CONFIDENCE {
        return Some(symptom.cause.name().into());
    }
    if symptom.cause != Cause::NodeNetworkUnavailable {
        return None;
    }
    let quote = symptom.evidence.first()?;
    Some(quote.text.split_once("failed (add): ")?.1.to_owned())
}

//! Services whose selector matches no pod.

use k8s_openapi::api::core::v1::Service;
use opsdeck_api::phrase;
use serde_json::json;

use super::labels;
use crate::{
    facts::{
        Index, Workload,
        address::{is_auxiliary, is_similar},
        metadata::{name, namespace},
        selection::Labels,
        service::{is_headless, offered_ports},
    },
    model::{Cause, Evidence, Fix, Remedy, ResourceRef, Severity, Symptom},
};

/// Explains a Service that selects no workload.
pub(super) fn check(index: &Index<'_>, service: &Service, selector: &Labels, has_clients: bool) -> Option<Symptom> {
    selector_mismatch(index, service, selector).or_else(|| no_pods(index, service, selector, has_clients))
}

fn text(labels: &Labels) -> String {
    let pairs: Vec<_> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
    pairs.join(",")
}

/// Reports a selector that misses the workload it is meant for.
fn selector_mismatch(index: &Index<'_>, service: &Service, selector: &Labels) -> Option<Symptom> {
    let workloads = index.workloads_in(namespace(&service.metadata));
    let workloads = workloads.filter(|workload| !workload.is_batch());
    let candidates = workloads.filter_map(|workload| {
        let labels = labels(workload)?;
        let mut wrong = selector.iter().filter(|(key, value)| labels.get(*key) != Some(value));
        let (key, value) = wrong.next()?;
        let actual = labels.get(key);
        // Some controllers add labels to running pods, for example the role of a database replica.
        let has_key = |labels: &Labels| labels.contains_key(key);
        let mut pods = workload.pods.iter();
        if actual.is_none() && pods.any(|pod| pod.metadata.labels.as_ref().is_some_and(has_key)) {
            return None;
        }
        let has_name = workload.resource.name == name(&service.metadata);
        let is_misspelled = actual.is_some_and(|actual| is_similar(actual, value));
        // A workload with another Service is complete. This one can be for a component that is not
        // installed.
        let is_close = workload.services.is_empty() && wrong.next().is_none() && (is_misspelled || selector.len() > 1);
        let severity = match workload.desired {
            0 => Severity::Low,
            _ if has_name || is_misspelled => Severity::High,
            _ => Severity::Medium,
        };
        // Without the pods, the Service can select those of a kind that was not read.
        (has_name || (is_close && index.cluster.pods.is_known_in(namespace(&service.metadata))))
            .then_some((has_name, severity, workload, key, value, actual))
    });
    let candidates: Vec<_> = candidates.collect();
    let best = candidates
        .iter()
        .max_by_key(|(has_name, severity, ..)| (*has_name, *severity));
    let &(has_name, severity, workload, key, value, actual) = best?;
    let pods = match actual {
        Some(actual) => phrase!("have {key}={actual}"),
        None => phrase!("have no label {key}"),
    };
    let detail = phrase!(
        "The Service selects {key}={value}, but the pods of {} {pods}.",
        workload.resource
    );
    let resource = ResourceRef::of(service);
    let fix = select(index, &resource, selector, workload, has_name || candidates.len() == 1)?;
    let part = phrase!("pod labels of {}", workload.resource);
    let evidence = [
        Evidence::spec(workload.resource.clone(), part, text(labels(workload)?)),
        Evidence::spec(resource.clone(), "selector of the Service", text(selector)),
    ];
    let symptom = Symptom::new(Cause::ServiceSelectorMismatch, resource, severity, detail);
    Some(symptom.evidence(evidence).fix(fix))
}

/// Returns the fix that lets a Service select the pods of a workload. `is_meant` tells that the
/// Service cannot be for another workload.
fn select(
    index: &Index<'_>,
    service: &ResourceRef,
    selector: &Labels,
    workload: &Workload<'_>,
    is_meant: bool,
) -> Option<Fix> {
    let mut corrected = labels(workload)?.clone();
    // A selector without labels selects nothing.
    if selector.keys().any(|key| corrected.contains_key(key)) {
        corrected.retain(|key, _| selector.contains_key(key));
    }

    let fix = Fix::new(phrase!("Set the selector of the Service to {}.", text(&corrected)));
    let workloads = index.workloads_in(&service.namespace).filter_map(labels);
    let selected = workloads.filter(|labels| corrected.iter().all(|(key, value)| labels.get(key) == Some(value)));
    let is_certain = is_meant && workload.desired > 0 && selected.count() == 1;
    let field = is_certain.then(|| ("spec.selector", json!(corrected)));
    let reason = phrase!("This selector matches only the pods of {}.", workload.resource);
    Some(fix.edit(service).remedies(Remedy::correct(service, field, &reason)))
}

/// Reports a Service that selects nothing. Without clients, it is probably a leftover.
fn no_pods(index: &Index<'_>, service: &Service, selector: &Labels, has_clients: bool) -> Option<Symptom> {
    // Monitoring charts add such Services for components that not every cluster runs as pods, for
    // example the scheduler.
    let is_for_discovery =
        is_headless(service) || offered_ports(service).all(|port| port.name.as_deref().is_some_and(is_auxiliary));
    if !index.cluster.pods.is_known_in(namespace(&service.metadata)) || (is_for_discovery && !has_clients) {
        return None;
    }
    let selector = text(selector);
    let detail = phrase!("The Service selects {selector}, but no pod has these labels.");
    let evidence = Evidence::spec(ResourceRef::of(service), "selector of the Service", selector);
    let resource = ResourceRef::of(service);
    let fix = Fix::new("Correct the selector of the Service, or start the workload that it is for.")
        .list("", &["pods", "-n", &resource.namespace, "--show-labels"]);
    let (severity, confidence) = if has_clients {
        (Severity::Medium, 0.6)
    } else {
        (Severity::Low, 0.4)
    };
    let symptom = Symptom::new(Cause::ServiceSelectorMismatch, resource, severity, detail);
    Some(symptom.confidence(confidence).evidence([evidence]).fix(fix))
}

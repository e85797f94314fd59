//! Load balancers of Services and Ingresses that get no address, or cannot be updated.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Service;
use opsdeck_api::phrase;

use super::labels;
use crate::{
    facts::{
        Index,
        event::{event_evidence, event_time, first_time, has_reason, is_warning},
        lean::Event,
        metadata::{name, namespaced_name},
    },
    logs::messages::Messages,
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom},
};

/// Cloud providers need a few minutes to create a load balancer.
const CREATION_TIME: SignedDuration = SignedDuration::from_mins(5);
/// Controllers wait up to 1000 seconds before they try again.
const MAX_RETRY_DELAY: SignedDuration = SignedDuration::from_mins(20);
/// Reasons of the warnings with which the controllers of Kubernetes, AWS, Google Cloud and NGINX
/// report that they cannot apply an object.
const SYNC_ERRORS: &[&str] = &[
    "SyncLoadBalancerFailed",
    "FailedBuildModel",
    "FailedDeployModel",
    "Sync",
    "Translate",
    "Rejected",
    "AddedOrUpdatedWithError",
];
/// Reasons of the events with which they report a success. Google Cloud has none.
const SYNC_SUCCESSES: &[&str] = &["EnsuredLoadBalancer", "SuccessfullyReconciled", "AddedOrUpdated"];
/// Label of the pods with which k3s implements the load balancer of a Service.
const K3S_SERVICE_LABEL: &str = "svccontroller.k3s.cattle.io/svcname";
const NO_ADDRESS: &str = "The load balancer has no address, so clients outside the cluster cannot use it.";

pub(super) fn check(index: &Index<'_>, service: &Service) -> Option<Symptom> {
    let spec = service.spec.as_ref()?;
    let status = service.status.as_ref()?;
    let addresses = status
        .load_balancer
        .iter()
        .flat_map(|status| status.ingress.iter().flatten());
    let has_address = addresses.count() > 0 || spec.external_ips.iter().flatten().count() > 0;
    if spec.type_.as_deref() != Some("LoadBalancer") || service.metadata.deletion_timestamp.is_some() {
        return None;
    }
    if has_address {
        return check_sync(index, ResourceRef::of(service), true);
    }
    let (namespace, service_name) = namespaced_name(&service.metadata);
    let events = index.events("Service", namespace, service_name);
    // An older Service can have got its type just now.
    let requests = events.iter().filter(|event| event.reason.as_deref() == Some("Type"));
    let requested = requests.filter_map(|event| event.first_timestamp.as_ref());
    let since = requested
        .chain(&service.metadata.creation_timestamp)
        .map(|time| time.0)
        .max();
    let error = error(service, events);
    let is_new = since.is_some_and(|since| index.age(since) < CREATION_TIME);
    if error.is_none() && is_new && !index.cluster.time_is_lower_limit {
        return None;
    }
    let (severity, reason, advice) = match &error {
        Some(error) => (
            Severity::High,
            "Its controller reports an error.".into(),
            advise(&error.text),
        ),
        None => {
            let reason = match &spec.load_balancer_class {
                Some(class) => phrase!("No error of a controller for the class {class} is known."),
                None => "No error of a controller is known.".into(),
            };
            let advice = "Check that the cluster has a controller for load balancers, such as that of the cloud \
                          provider or MetalLB. Without one, use the type NodePort.";
            let events = index.cluster.events.state_in(namespace);
            (Severity::Medium, events.note_on_events(reason), advice)
        }
    };
    let resource = ResourceRef::of(service);
    let detail = phrase!("{NO_ADDRESS:tr} {reason}");
    let fix = Fix::new(advice).describe(&resource);
    let newest = || events.first().map(|event| event_evidence(event));
    let pending = || Evidence::status(ResourceRef::of(service), phrase!("loadBalancer.ingress is empty"));
    let symptom = Symptom::new(Cause::LoadBalancerPending, resource, severity, detail)
        .since(since)
        .evidence([error.or_else(newest).unwrap_or_else(pending)])
        .consequence_of(k3s_workloads(index, service));
    Some(symptom.fix(fix))
}

/// Reports a Service or an Ingress that its controller keeps failing to apply.
pub(crate) fn check_sync(index: &Index<'_>, resource: ResourceRef, has_address: bool) -> Option<Symptom> {
    let events = index.events(&resource.kind, &resource.namespace, &resource.name).iter();
    let errors: Vec<&Event> = events
        .copied()
        .take_while(|event| !has_reason(event, SYNC_SUCCESSES))
        .filter(|event| is_warning(event) && has_reason(event, SYNC_ERRORS))
        .collect();
    let newest = errors.first()?;
    let last = event_time(newest)?;
    let since = errors.iter().filter_map(|event| first_time(event)).min()?;
    let (cause, severity, effect) = if has_address {
        // Without an event for the success, only errors that go on prove a problem.
        if last.duration_since(since) < CREATION_TIME || index.age(last) > MAX_RETRY_DELAY {
            return None;
        }
        let effect = "Changes do not reach the load balancer.";
        (Cause::LoadBalancerSyncFailed, Severity::Medium, effect)
    } else {
        (Cause::LoadBalancerPending, Severity::High, NO_ADDRESS)
    };
    let error = event_evidence(newest);
    let fix = Fix::new(advise(&error.text)).describe(&resource);
    let detail = phrase!("{effect:tr} Its controller reports an error.");
    let symptom = Symptom::new(cause, resource, severity, detail);
    Some(symptom.since(Some(since)).evidence([error]).fix(fix))
}

/// Returns the newest warning, or a failed condition as Cilium sets it.
fn error(service: &Service, events: &[&Event]) -> Option<Evidence> {
    // These warnings are about the endpoints, not about the load balancer.
    let is_of_endpoints = |reason: &str| reason.contains("Endpoint") || reason.contains("Topology");
    let warning = events
        .iter()
        .find(|event| is_warning(event) && !event.reason.as_deref().is_some_and(is_of_endpoints));
    warning.map(|event| event_evidence(event)).or_else(|| {
        let mut conditions = service.status.as_ref()?.conditions.iter().flatten();
        let failed = conditions.find(|condition| condition.status == "False" && !condition.message.is_empty())?;
        let time = Some(failed.last_transition_time.0);
        Some(Evidence::status(ResourceRef::of(service), &failed.message).at(time))
    })
}

fn advise(error: &str) -> &'static str {
    let known = Messages::LoadBalancers.advice(error);
    known.unwrap_or("Correct the error that the controller reports.")
}

fn k3s_workloads(index: &Index<'_>, service: &Service) -> Vec<ResourceRef> {
    let workloads = index.workloads_in("kube-system").filter(|workload| {
        let label = labels(workload).and_then(|labels| labels.get(K3S_SERVICE_LABEL));
        label.is_some_and(|label| label == name(&service.metadata))
    });
    workloads.map(|workload| workload.resource.clone()).collect()
}

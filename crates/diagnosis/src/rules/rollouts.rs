//! Workloads that are stuck or scaled to zero.

mod dependents;
mod unobserved;

use k8s_openapi::api::apps::v1::Deployment;
use opsdeck_api::{WorkloadKind, phrase};

use self::dependents::Dependents;
use super::fallback::{self, Shortfall};
use crate::{
    facts::{
        Index, Workload,
        event::{event_evidence, event_time},
        lean::Event,
        metadata::{controller, name},
    },
    model::{Cause, Evidence, Fix, Remedy, ResourceRef, Severity, Symptom},
};

/// Starts of the names of namespaces where a cloud provider or OpenShift sets the replicas.
const MANAGED_NAMESPACES: &[&str] = &["gke-managed-", "gmp-", "openshift-"];

pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let deployments = index.cluster.deployments.iter();
    deployments
        .filter_map(|deployment| check_progress(index, deployment))
        .chain(unobserved::check(index))
        .collect()
}

/// Reports the workloads without replicas. The symptoms of other rules can tell who needs them.
pub(crate) fn check_stopped<'i, 'a>(
    index: &'i Index<'a>,
    workloads: impl IntoIterator<Item = &'i Workload<'a>>,
    symptoms: &'i [Symptom],
) -> Vec<Symptom> {
    let dependents = Dependents::new(index, symptoms);
    workloads
        .into_iter()
        .filter_map(|workload| check_scale(index, workload, &dependents))
        .collect()
}

fn check_progress(index: &Index<'_>, deployment: &Deployment) -> Option<Symptom> {
    let conditions = deployment.status.as_ref()?.conditions.as_deref()?;
    let progress = conditions
        .iter()
        .find(|condition| condition.type_ == "Progressing" && condition.status == "False")?;
    let resource = ResourceRef::of(deployment);
    let workload = index.workload(&resource)?;
    let shortfall = Shortfall::find(index, workload);
    // The condition stays after a repair, until the pods are ready.
    let has_timed_out = progress.reason.as_deref() != Some("ReplicaSetCreateError");
    if has_timed_out && shortfall.as_ref().is_some_and(|shortfall| shortfall.is_starting(index)) {
        return None;
    }
    let quotes = shortfall
        .filter(|_| has_timed_out)
        .map(|shortfall| fallback::evidence(index, workload, &shortfall));
    let detail = match progress.reason.as_deref() {
        Some("ReplicaSetCreateError") => "No ReplicaSet can be created for the new pods.",
        _ => "The new pods did not become ready in time.",
    };
    let detail = phrase!("{detail:tr} {}", workload.replicas());
    let message = progress.message.as_deref().unwrap_or_default();
    let fix = Fix::new("Find out why the new pods are not ready.").describe(&resource);
    Some(
        Symptom::new(Cause::RolloutStuck, resource, workload.severity(), detail)
            .since(progress.last_transition_time.as_ref().map(|time| time.0))
            .evidence(quotes.unwrap_or_default())
            .evidence([Evidence::status(ResourceRef::of(deployment), message)])
            .fix(fix),
    )
}

/// Reports workloads without replicas if a Service has no other pods.
fn check_scale<'i, 'a>(
    index: &Index<'a>,
    workload: &'i Workload<'a>,
    dependents: &Dependents<'i, 'a>,
) -> Option<Symptom> {
    let can_scale = WorkloadKind::is_scalable(&workload.resource.kind);
    let is_managed = MANAGED_NAMESPACES
        .iter()
        .any(|start| workload.resource.namespace.starts_with(start));
    if !can_scale || is_managed || workload.desired > 0 || is_scaled_by_controller(index, workload) {
        return None;
    }
    let has_no_pods = |workload: &Workload<'_>| workload.desired == 0 || workload.is_batch();
    // A Service with an owner can be empty on purpose, for example that of a canary.
    let services = workload
        .services
        .iter()
        .filter(|service| controller(&service.metadata).is_none());
    let empty: Vec<_> = services
        .filter(|service| index.selected_by(service).all(has_no_pods))
        .collect();
    let mut uses = empty.iter().filter_map(|service| match name(&service.metadata) {
        "kube-dns" => Some((service, Severity::Critical, "All pods need the cluster DNS.".into())),
        _ => Some((service, Severity::Medium, dependents.describe(workload, service)?)),
    });
    let unused = || Some((empty.first()?, Severity::Low, "Nothing is known to use it.".into()));
    let (service, severity, usage) = uses.next().or_else(unused)?;
    let resource = workload.resource.clone();
    let event = scale_event(index, &resource, "Scaled down");
    let previous = event
        .and_then(previous_replicas)
        .or_else(|| stopped_ordinals(index, &resource));
    let replicas = previous.and_then(|count| i32::try_from(count).ok()).unwrap_or(1);
    let detail = phrase!(
        "{} has no pods, because the replicas were set to 0. {usage}",
        ResourceRef::of(**service)
    );
    let fix = Fix::new("Scale up, if this is not deliberate.").remedies([Remedy::Scale {
        workload: resource.clone(),
        replicas,
    }]);
    Some(
        Symptom::new(Cause::ScaledToZero, resource, severity, detail)
            .since(event.and_then(event_time))
            .evidence(event.map(event_evidence))
            .fix(fix),
    )
}

/// Returns whether another controller sets the replicas: an operator, Knative, KEDA, or an
/// autoscaler that may scale to zero.
fn is_scaled_by_controller(index: &Index<'_>, workload: &Workload<'_>) -> bool {
    let mut autoscalers = index.cluster.autoscalers_of(&workload.resource);
    workload.controller().is_some()
        || autoscalers.any(|autoscaler| {
            let minimum = autoscaler.spec.as_ref().and_then(|spec| spec.min_replicas);
            controller(&autoscaler.metadata).is_some() || minimum == Some(0)
        })
}

/// Returns the number of pods of a StatefulSet that were stopped lately.
fn stopped_ordinals(index: &Index<'_>, resource: &ResourceRef) -> Option<u32> {
    let was_stopped = |ordinal: &u32| {
        let pod = format!("{}-{ordinal}", resource.name);
        let mut events = index.events("Pod", &resource.namespace, &pod).iter();
        events.any(|event| event.reason.as_deref() == Some("Killing") && index.is_recent(event))
    };
    if !WorkloadKind::has_ordinals(&resource.kind) {
        return None;
    }
    (0..).take_while(was_stopped).last().map(|last| last + 1)
}

/// Returns the event of the last change of the replicas, if its message has the given start. Only
/// Deployments have one.
pub(crate) fn scale_event<'a>(index: &Index<'a>, resource: &ResourceRef, start: &str) -> Option<&'a Event> {
    let event = index.event(resource, "ScalingReplicaSet")?;
    event.message.as_deref()?.starts_with(start).then_some(event)
}

/// Parses the previous number from "Scaled down replica set cart-7d4b to 0 from 3". Older versions
/// of Kubernetes do not tell it.
pub(crate) fn previous_replicas(event: &Event) -> Option<u32> {
    let (_, previous) = event.message.as_deref()?.split_once(" from ")?;
    previous.split(' ').next()?.parse().ok()
}

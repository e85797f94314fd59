//! Jobs that never complete, because a sidecar keeps their pod running.

use opsdeck_api::phrase;

use crate::{
    facts::{
        Index, Workload,
        lean::Pod,
        metadata::owner,
        pod::{ContainerView, containers, phase},
    },
    logs::programs::Role,
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb},
};

pub(super) fn check(index: &Index<'_>) -> impl Iterator<Item = Symptom> {
    let workloads = index.workloads.iter();
    let owners = workloads.filter(|workload| workload.is_batch() || workload.template.is_none());
    owners.filter_map(|workload| workload.pods.iter().find_map(|pod| check_pod(workload, pod)))
}

fn check_pod(workload: &Workload<'_>, pod: &Pod) -> Option<Symptom> {
    let (_, job) = owner("Pod", &pod.metadata).filter(|(kind, _)| *kind == "Job")?;
    if phase(pod) != "Running" || pod.metadata.deletion_timestamp.is_some() {
        return None;
    }
    // The kubelet stops the sidecars among the init containers.
    let regular = containers(pod).filter(|container| !container.is_init);
    let (running, others): (Vec<_>, Vec<_>) = regular.partition(ContainerView::is_running);
    let is_restarted = pod.spec.as_ref()?.restart_policy.as_deref() == Some("OnFailure");
    let has_ended = |container: &ContainerView<'_>| {
        container.has_completed()
            || (!is_restarted && container.waiting().is_none() && container.terminated().is_some())
    };
    if !others.iter().all(has_ended) || !running.iter().all(|container| is_sidecar(workload, container)) {
        return None;
    }
    let sidecar = &running.first()?.status.name;
    let main = others.iter().filter(|container| !is_sidecar(workload, container));
    let ends = main.filter_map(|container| Some((&container.status.name, container.terminated()?)));
    let (main, ended) = ends.max_by_key(|(_, ended)| ended.finished_at.clone())?;
    let since = ended.finished_at.as_ref().map(|time| time.0);
    let detail = phrase!(
        "The container {main} has ended, but the sidecar {sidecar} keeps running, so the Job {job} cannot end."
    );
    let status = phrase!(
        "{main} terminated with exit code {}, {sidecar} is running",
        ended.exit_code
    );
    let fix = Fix::new(phrase!(
        "Run {sidecar} as an init container with restartPolicy Always, which the kubelet stops, or leave it out of \
         Jobs. Then delete this Job."
    ));
    let namespace = &workload.resource.namespace;
    let symptom = Symptom::new(
        Cause::JobBlockedBySidecar,
        workload.resource.clone(),
        Severity::Medium,
        detail,
    )
    .since(since)
    .evidence([Evidence::status(ResourceRef::of(pod), status).at(since)]);
    Some(symptom.fix(fix.command(Verb::Delete.of(&ResourceRef::new("Job", namespace, job)))))
}

/// Returns whether a container was injected or has the name of a sidecar. Other containers can
/// have work of their own.
fn is_sidecar(workload: &Workload<'_>, container: &ContainerView<'_>) -> bool {
    let name = &container.status.name;
    let template = workload.template.and_then(|template| template.spec.as_ref());
    let is_injected = template.is_some_and(|spec| !spec.containers.iter().any(|declared| declared.name == *name));
    is_injected || Role::Sidecar.is_named_in(name)
}

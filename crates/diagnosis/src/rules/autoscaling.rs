//! Autoscalers and disruption budgets.

use k8s_openapi::api::{autoscaling::v2::HorizontalPodAutoscaler, policy::v1::PodDisruptionBudget};
use opsdeck_api::{Phrase, phrase};

use crate::{
    changes::topics::Topic,
    clues::logs::is_failed_call,
    facts::{
        Index,
        metadata::{controller, namespace},
        node::is_cordoned,
        pod::node_name,
        selector,
    },
    graph::Relation,
    logs::built_in,
    model::{
        Cause, Evidence, Fix, Remedy, ResourceRef, Severity, Symptom, Verb,
        time::{SAME_START, after},
    },
    rules::patch,
};

/// Starts of the reasons with which an autoscaler that works does not scale: its target has no
/// replicas, or it waits after a change.
const NORMAL_REASONS: &[&str] = &["ScalingDisabled", "Backoff"];
/// The APIs of adapters, as the errors of an autoscaler name them, and their groups.
const METRICS_APIS: [(&str, &str); 2] = [
    ("custom metrics API", "custom.metrics.k8s.io"),
    ("external metrics API", "external.metrics.k8s.io"),
];
const MIN_ADAPTER_ERRORS: usize = 3;

pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let autoscalers = index.cluster.autoscalers.iter();
    let autoscalers = autoscalers.filter_map(|autoscaler| check_autoscaler(index, autoscaler));
    let budgets = index.cluster.disruption_budgets.iter();
    autoscalers
        .chain(budgets.filter_map(|budget| check_budget(index, budget)))
        .collect()
}

fn check_autoscaler(index: &Index<'_>, autoscaler: &HorizontalPodAutoscaler) -> Option<Symptom> {
    let spec = autoscaler.spec.as_ref()?;
    let conditions = autoscaler.status.as_ref()?.conditions.as_deref()?;
    let find = |type_: &str, status: &str, reason: &str| {
        conditions.iter().find(|condition| {
            let actual = condition.reason.as_deref().unwrap_or_default();
            condition.type_ == type_ && condition.status == status && actual.starts_with(reason)
        })
    };
    let resource = ResourceRef::of(autoscaler);
    let mut consequence_of = Vec::new();
    let other_failure = conditions.iter().find(|condition| {
        let reason = condition.reason.as_deref().unwrap_or_default();
        matches!(condition.type_.as_str(), "AbleToScale" | "ScalingActive")
            && condition.status == "False"
            && !NORMAL_REASONS.iter().any(|normal| reason.starts_with(normal))
    });
    let (cause, condition, detail, fix) = if let Some(condition) = find("AbleToScale", "False", "FailedGetScale") {
        let target = &spec.scale_target_ref;
        let detail = phrase!("The autoscaler cannot read its target {} {}.", target.kind, target.name);
        let fix = Fix::new("Correct scaleTargetRef in the autoscaler, or delete it.").edit(&resource);
        (Cause::AutoscalerMetricsUnavailable, condition, detail, fix)
    } else if let Some(condition) = find("ScalingActive", "False", "FailedGet") {
        let target = &spec.scale_target_ref;
        let target = ResourceRef::new(&target.kind, &resource.namespace, &target.name)
            .in_api(target.api_version.as_deref().unwrap_or_default());
        let message = condition.message.as_deref().unwrap_or_default();
        let (reason, fix, root_causes) = explain_missing_metrics(index, message, target);
        consequence_of = root_causes;
        let detail = phrase!("The number of replicas stays the same, because {reason}.");
        (Cause::AutoscalerMetricsUnavailable, condition, detail, fix)
    } else if let Some(condition) = other_failure {
        let (reason, fix) = explain_inactivity(condition.reason.as_deref().unwrap_or_default(), &resource);
        let detail = phrase!("The number of replicas stays the same, because {reason}.");
        (Cause::AutoscalerInactive, condition, detail, fix)
    } else {
        let condition = find("ScalingLimited", "True", "TooManyReplicas")?;
        let maximum = spec.max_replicas;
        // Such an autoscaler has a fixed size on purpose.
        if spec.min_replicas.unwrap_or(1) >= maximum {
            return None;
        }
        let detail = phrase!("The load needs more than the maximum of {maximum} replicas.");
        let fix = fix_maximum(index, autoscaler);
        (Cause::AutoscalerAtMaximum, condition, detail, fix)
    };
    // The object from which KEDA or an operator creates the autoscaler has the error.
    let owner = controller(&autoscaler.metadata).filter(|_| cause == Cause::AutoscalerMetricsUnavailable);
    consequence_of.extend(owner.map(|owner| ResourceRef::of_owner(owner, &resource.namespace)));
    let message = condition.message.as_deref().unwrap_or_default();
    let symptom = Symptom::new(cause, resource, Severity::Medium, detail)
        .since(condition.last_transition_time.as_ref().map(|time| time.0))
        .evidence([Evidence::status(ResourceRef::of(autoscaler), message)])
        .fix(fix);
    let mut symptom = symptom.consequence_of(consequence_of);
    // The adapter of an operator also logs the mistakes in a single team's settings.
    if cause == Cause::AutoscalerMetricsUnavailable && controller(&autoscaler.metadata).is_none() {
        blame_adapter(index, message, &mut symptom);
    }
    Some(symptom)
}

/// Moves the lack of metrics to the server of their API, if that cannot read its own source.
fn blame_adapter(index: &Index<'_>, message: &str, symptom: &mut Symptom) {
    let Some((_, group)) = METRICS_APIS.iter().find(|(name, _)| message.contains(name)) else {
        return;
    };
    let apis = ["v1beta1", "v1beta2"].map(|version| index.dynamic_named(&format!("{version}.{group}")));
    let apis = apis.into_iter().flatten().filter(|it| it.kind == "APIService");
    let services = apis.flat_map(|api| index.needs(&api.resource(), Relation::RoutesTo));
    let mut adapters = services.flat_map(|edge| index.with_backends(&edge.to));
    let earliest = symptom.since.map(|since| after(since, -SAME_START));
    let failing = adapters.find_map(|adapter| {
        let error = index.cluster.log_counts.open_errors(&adapter).find(|it| {
            let is_of_source = is_failed_call(it.line()) || Topic::of_line(it.line()) == Some(Topic::Login);
            is_of_source && Some(it.latest.start) >= earliest && it.goes_on(index.now, MIN_ADAPTER_ERRORS)
        })?;
        Some((adapter, error))
    });
    let Some((adapter, error)) = failing else { return };
    let quote = Evidence::log(adapter.clone(), error.line()).at(Some(error.latest.start));
    let advice = built_in::remedy(error.line())
        .unwrap_or("Check the address and the credentials with which the adapter reads its source.");
    symptom.detail = "This metrics adapter cannot read its source, so autoscalers get no metrics.".into();
    symptom.evidence = vec![quote];
    symptom.fix = Some(Fix::new(advice).command(Verb::Logs.of(&adapter)));
    symptom.move_to(adapter);
}

/// Adds the autoscalers that can give an overloaded workload no further replica. Their conditions
/// need not tell that, because they leave out the load of pods that are not ready.
pub(crate) fn add_reached_maximums(index: &Index<'_>, symptoms: &mut Vec<Symptom>) {
    let autoscalers = index.cluster.autoscalers.iter();
    let reached: Vec<_> = autoscalers
        .filter_map(|it| reached_maximum(index, it, symptoms))
        .collect();
    symptoms.extend(reached);
}

fn reached_maximum(index: &Index<'_>, autoscaler: &HorizontalPodAutoscaler, symptoms: &[Symptom]) -> Option<Symptom> {
    let (spec, resource) = (autoscaler.spec.as_ref()?, ResourceRef::of(autoscaler));
    let (target, maximum) = (&spec.scale_target_ref, spec.max_replicas);
    let target = ResourceRef::new(&target.kind, &resource.namespace, &target.name)
        .in_api(target.api_version.as_deref().unwrap_or_default());
    if spec.min_replicas.unwrap_or(1) >= maximum || index.workload(&target)?.desired < maximum {
        return None;
    }
    let has = |object: &ResourceRef, cause| symptoms.iter().any(|it| it.cause == cause && it.resource == *object);
    let is_overloaded = has(&target, Cause::CPUOverload) || has(&target, Cause::LivenessProbeTiming);
    if !is_overloaded || has(&resource, Cause::AutoscalerAtMaximum) {
        return None;
    }
    let detail = phrase!("The autoscaler has reached its maximum of {maximum} replicas.");
    let symptom = Symptom::new(Cause::AutoscalerAtMaximum, resource, Severity::Medium, detail);
    // The symptom never settles, so it shows only as a part of the overload.
    Some(symptom.since(Some(index.now)).fix(fix_maximum(index, autoscaler)))
}

fn fix_maximum(index: &Index<'_>, autoscaler: &HorizontalPodAutoscaler) -> Fix {
    let fix = Fix::new("Raise the maximum, if the nodes have room.").edit(&ResourceRef::of(autoscaler));
    fix.remedies(raise_maximum(index, autoscaler))
}

/// Raises the maximum of a target whose replicas are all ready.
fn raise_maximum(index: &Index<'_>, autoscaler: &HorizontalPodAutoscaler) -> Option<Remedy> {
    let spec = autoscaler.spec.as_ref()?;
    let (target, present) = (&spec.scale_target_ref, spec.max_replicas);
    let target = ResourceRef::new(&target.kind, namespace(&autoscaler.metadata), &target.name);
    // More replicas do not help while the present ones find no room or fail.
    let is_ready = target.has_rollouts() && index.workload(&target)?.ready >= present;
    if is_ready { higher_maximum(autoscaler) } else { None }
}

/// Raises the maximum by half, unless an operator would set it back.
pub(crate) fn higher_maximum(autoscaler: &HorizontalPodAutoscaler) -> Option<Remedy> {
    let present = autoscaler.spec.as_ref()?.max_replicas;
    controller(&autoscaler.metadata)
        .is_none()
        .then(|| Remedy::RaiseMaximum {
            autoscaler: ResourceRef::of(autoscaler),
            maximum: present.saturating_add((present / 2).max(1)),
        })
}

/// Returns the reason of a condition as the end of a sentence, and a fix.
fn explain_inactivity(reason: &str, autoscaler: &ResourceRef) -> (Phrase, Fix) {
    match reason {
        "AmbiguousSelector" => (
            "another autoscaler selects the same pods".into(),
            Fix::new("Delete one of the autoscalers, or give their targets selectors that do not overlap.")
                .list(&autoscaler.namespace, &["horizontalpodautoscalers"]),
        ),
        "InvalidSelector" => (
            "the target reports no valid selector for its pods".into(),
            Fix::new("Correct the selector of the target. A custom resource needs a labelSelectorPath.")
                .describe(autoscaler),
        ),
        _ => (
            phrase!("the autoscaler reports {reason}"),
            Fix::new("Correct what the condition of the autoscaler names.").describe(autoscaler),
        ),
    }
}

/// Sets a request in the container that an error names, and in all others that lack it.
fn add_requests(index: &Index<'_>, target: &ResourceRef, named: Option<&str>, resource: &str) -> Option<Remedy> {
    let workload = index
        .workload(target)
        .filter(|_| matches!(resource, "cpu" | "memory"))?;
    let others = workload.template?.spec.as_ref()?.containers.iter().filter(|container| {
        let mut amounts = container
            .resources
            .iter()
            .flat_map(|it| it.requests.iter().chain(&it.limits));
        Some(container.name.as_str()) != named && !amounts.any(|amounts| amounts.contains_key(resource))
    });
    let names = others.map(|container| container.name.as_str()).chain(named);
    let path = format!("resources.requests.{resource}");
    let fields = names.map(|name| patch::field(workload, name, &path, patch::small_request(resource)));
    patch::pod(workload, fields, "The autoscaler compares the use with the request.")
}

/// Returns the reason as the end of a sentence, a fix, and the objects that can be the root cause.
fn explain_missing_metrics(index: &Index<'_>, message: &str, target: ResourceRef) -> (Phrase, Fix, Vec<ResourceRef>) {
    // "missing request for cpu in container app of Pod checkout-7d4b-x2x7p". Older versions of
    // Kubernetes name no container.
    if let Some((_, request)) = message.split_once("missing request for ") {
        let mut words = request.split(' ');
        let resource = words.next().unwrap_or_default();
        let named = words.nth(2);
        let container = named.map_or("a container".into(), |name| phrase!("the container {name}"));
        let fix = Fix::new("Set the request to the normal use of the container.").edit(&target);
        let fix = fix.remedies(add_requests(index, &target, named, resource));
        return (phrase!("{container} has no {resource:tr} request"), fix, Vec::new());
    }
    if message.contains("pods.metrics.k8s.io") {
        let server = index.service("kube-system", "metrics-server");
        let server = server.map(|service| index.with_workloads(service));
        let fix = Fix::new("Install or repair the metrics server.").list("", &["apiservice", "v1beta1.metrics.k8s.io"]);
        let mut root_causes = server.unwrap_or_default();
        root_causes.push(ResourceRef::new("APIService", "", "v1beta1.metrics.k8s.io"));
        return ("the metrics API does not respond".into(), fix, root_causes);
    }
    if message.contains("might be unready") || message.contains("no metrics returned") {
        let fix = Fix::new("Check that the pods are ready.").describe(&target);
        return (phrase!("the pods of {target} have no metrics"), fix, vec![target]);
    }
    let fix =
        Fix::new("Check the metric in the autoscaler, and the adapter that provides it.").list("", &["apiservices"]);
    ("it gets no metrics".into(), fix, Vec::new())
}

/// Reports budgets that can never allow an eviction. This can be deliberate, but it blocks node
/// upgrades.
fn check_budget(index: &Index<'_>, budget: &PodDisruptionBudget) -> Option<Symptom> {
    let status = budget.status.as_ref()?;
    let expected = status.expected_pods;
    // With fewer pods than desired, the pods are the problem.
    if expected == 0 || status.desired_healthy < expected || status.current_healthy < expected {
        return None;
    }
    let resource = ResourceRef::of(budget);
    let pods = match expected {
        1 => "The only pod may not be evicted".into(),
        _ => phrase!("None of the {expected} pods may be evicted"),
    };
    let (severity, detail) = match drained_node(index, budget) {
        Some(node) => (
            Severity::Medium,
            phrase!("{pods}, so the cordoned node {node} cannot be drained."),
        ),
        // An operator moves the pods of its own budget, for example the primary of a database.
        None if controller(&budget.metadata).is_some() => return None,
        None => (Severity::Low, phrase!("{pods}, so their nodes cannot be drained.")),
    };
    let fix =
        Fix::new("Add a replica. Allow one unavailable pod only if the workload can do without it.").edit(&resource);
    Some(Symptom::new(Cause::DisruptionBudgetBlocksEviction, resource, severity, detail).fix(fix))
}

/// Returns a cordoned node that still runs a pod of the budget.
fn drained_node<'a>(index: &Index<'a>, budget: &PodDisruptionBudget) -> Option<&'a str> {
    let mut nodes = index.cluster.nodes.iter();
    if !nodes.any(|node| is_cordoned(node)) {
        return None;
    }
    let selector = budget.spec.as_ref()?.selector.as_ref()?;
    let workloads = index.workloads_in(namespace(&budget.metadata));
    let pods = workloads.flat_map(|workload| &workload.pods);
    let mut pods = pods.filter(|pod| {
        pod.metadata
            .labels
            .as_ref()
            .is_some_and(|labels| selector::matches(selector, labels))
    });
    pods.find_map(|pod| node_name(pod).filter(|node| index.node(node).is_some_and(is_cordoned)))
}

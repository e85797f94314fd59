//! Pods that the API server refuses to create.

mod accounts;
mod host_access;
mod resources;

use foldhash::HashMap;
use jiff::Timestamp;
use k8s_openapi::api::batch::v1::Job;
use opsdeck_api::{Phrase, WorkloadKind, phrase};

use crate::{
    facts::{
        Index, Workload,
        event::{event_evidence, event_time, first_time},
        job::wants_pods,
        lean::Event,
        metadata::name,
    },
    logs::messages::Messages,
    model::{Cause, Evidence, Fix, ResourceRef, Symptom, Verb, text::between},
};

/// Resources of a quota, and the cause that each one stands for.
const QUOTAS: &[(&str, Cause)] = &[
    ("cpu", Cause::CPUQuotaExceeded),
    ("memory", Cause::MemoryQuotaExceeded),
    ("storage", Cause::StorageQuotaExceeded),
    ("persistentvolumeclaims", Cause::StorageQuotaExceeded),
    ("services", Cause::ServiceQuotaExceeded),
    ("pods", Cause::PodQuotaExceeded),
];

/// If a namespace refuses this many workloads, its rules are the problem, not the workloads.
const MANY_WORKLOADS: usize = 3;

pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let workloads = index.workloads.iter();
    let symptoms: Vec<Symptom> = workloads
        .filter_map(|workload| {
            let error = reported_error(index, workload).or_else(|| latest_error(index, workload))?;
            let symptom =
                explain(index, workload, &error.evidence.text).filter(|_| !index.is_being_deleted(workload))?;
            Some(symptom.since(error.since).evidence([error.evidence]))
        })
        .collect();
    let mut counts: HashMap<(Cause, &str), usize> = HashMap::default();
    for symptom in &symptoms {
        *counts.entry((symptom.cause, &symptom.resource.namespace)).or_default() += 1;
    }
    let is_rule = |cause| matches!(cause, Cause::PodSecurityViolation | Cause::LimitRangeViolation);
    let blame = |symptom: &Symptom| match counts.get(&(symptom.cause, symptom.resource.namespace.as_str())) {
        Some(count) if is_rule(symptom.cause) && *count >= MANY_WORKLOADS => blame_namespace(symptom.clone()),
        _ => symptom.clone(),
    };
    symptoms.iter().map(blame).collect()
}

/// Moves a symptom from a workload to its namespace.
fn blame_namespace(symptom: Symptom) -> Symptom {
    let namespace = ResourceRef::new("Namespace", "", &symptom.resource.namespace);
    let fix = Fix::new("Correct the rules of the namespace, or all of the workloads.").describe(&namespace);
    Symptom::new(symptom.cause, namespace, symptom.severity, symptom.detail)
        .since(symptom.since)
        .evidence(symptom.evidence)
        .affects([symptom.resource])
        .fix(fix)
}

/// An error of the controller that creates the pods of a workload.
struct CreationError {
    evidence: Evidence,
    since: Option<Timestamp>,
}

/// Returns the error in the status of a Deployment or ReplicaSet. Their controllers remove it after
/// the next success.
fn reported_error(index: &Index<'_>, workload: &Workload<'_>) -> Option<CreationError> {
    let error = |object: ResourceRef, message: &Option<String>, since: Option<Timestamp>| {
        let evidence = Evidence::status(object, message.as_ref()?).at(since);
        Some(CreationError { evidence, since })
    };
    let from_replica_sets = index.replica_sets(&workload.resource).iter().find_map(|replica_set| {
        let mut conditions = replica_set.status.as_ref()?.conditions.iter().flatten();
        let failure = conditions.find(|condition| condition.type_ == "ReplicaFailure" && condition.status == "True")?;
        let since = failure.last_transition_time.as_ref().map(|time| time.0);
        error(ResourceRef::of(*replica_set), &failure.message, since)
    });
    // Without the right to read ReplicaSets, the Deployment has a copy.
    from_replica_sets.or_else(|| {
        let mut conditions = index.deployment_conditions(&workload.resource).iter();
        // Without a new ReplicaSet, the old pods stay.
        let failure = conditions.find(|condition| {
            (condition.type_ == "ReplicaFailure" && condition.status == "True")
                || (condition.type_ == "Progressing" && condition.reason.as_deref() == Some("ReplicaSetCreateError"))
        })?;
        let since = failure.last_transition_time.as_ref().map(|time| time.0);
        error(workload.resource.clone(), &failure.message, since)
    })
}

/// Returns the error in the latest event of a controller that misses pods.
fn latest_error(index: &Index<'_>, workload: &Workload<'_>) -> Option<CreationError> {
    let resource = &workload.resource;
    let replica_sets = index.replica_sets(resource).iter().filter(|replica_set| {
        let desired = replica_set.spec.as_ref().and_then(|spec| spec.replicas).unwrap_or(1);
        match &replica_set.status {
            Some(status) => status.replicas < desired,
            None => desired > 0 && workload.ready < workload.desired,
        }
    });
    let replica_sets = replica_sets.map(|replica_set| ("ReplicaSet", name(&replica_set.metadata)));
    let jobs = index.jobs(resource).iter();
    let jobs = jobs.filter(|job| wants_pods(job) && active_pods(job) == 0);
    let jobs = jobs.map(|job| ("Job", name(&job.metadata)));
    let kind = resource.kind.as_str();
    let has_own_pods =
        (WorkloadKind::has_rollouts(kind) && WorkloadKind::owns_pods(kind)) || kind == "ReplicationController";
    let itself = (has_own_pods && workload.ready < workload.desired).then_some((&*resource.kind, &*resource.name));
    let events = replica_sets
        .chain(jobs)
        .chain(itself)
        .flat_map(|(kind, name)| index.events(kind, &resource.namespace, name));
    let events = events.filter(|event| matches!(event.reason.as_deref(), Some("FailedCreate" | "SuccessfulCreate")));
    // After a success, older errors are over.
    let event: &Event = events.max_by_key(|event| event_time(event))?;
    if event.reason.as_deref() != Some("FailedCreate") {
        return None;
    }
    Some(CreationError {
        evidence: event_evidence(event),
        since: first_time(event),
    })
}

fn active_pods(job: &Job) -> i32 {
    job.status.as_ref().and_then(|status| status.active).unwrap_or(0)
}

/// Turns an error of the API server into a symptom.
pub(crate) fn explain(index: &Index<'_>, workload: &Workload<'_>, message: &str) -> Option<Symptom> {
    // In a deleted namespace, the remaining controllers fail until they are deleted too.
    if message.contains("because it is being terminated") {
        return None;
    }
    if let Some((_, quota)) = message.split_once("exceeded quota: ") {
        return Some(explain_quota(index, workload, quota));
    }
    if let Some((_, scopes)) = message.split_once("insufficient quota to match these scopes: ") {
        return Some(explain_scopes(workload, scopes));
    }
    let Some(cause) = Messages::Admission.cause(message) else {
        return Some(explain_unknown(workload));
    };
    if cause == Cause::AdmissionWebhookUnavailable {
        return Some(explain_webhook(index, workload, message));
    }
    let resource = &workload.resource;
    let reason = reason(message);
    let (detail, fix) = match cause {
        Cause::ServiceAccountMissing => accounts::explain(index, resource, message),
        Cause::PodSecurityViolation if message.contains("security context constraint") => (
            phrase!(
                "No security context constraint of the service account allows the pods{}.",
                violations(reason)
            ),
            Fix::new(
                "Remove these settings, so that OpenShift assigns the IDs. If the pods need them, let their service \
                 account use a constraint that allows them.",
            )
            .edit(resource),
        ),
        Cause::PodSecurityViolation => (
            phrase!("The namespace does not allow the security settings of the pods: {reason}."),
            Fix::new("Correct the security context of the workload.").edit(resource),
        ),
        Cause::AdmissionDenied if message.contains("failed quota: ") => (
            phrase!("A quota of the namespace allows only pods with requests or limits: {reason}."),
            Fix::new("Set these resources in each container, or give them defaults with a LimitRange.")
                .edit(resource)
                .remedies(resources::specify(index, workload, message)),
        ),
        Cause::LimitRangeViolation => (
            phrase!("The limits of the namespace do not allow the pods: {reason}."),
            Fix::new("Correct the requests and limits of the containers.")
                .edit(resource)
                .remedies(resources::clamp(workload, message)),
        ),
        _ => (
            phrase!("The API server refuses to create the pods: {reason}."),
            correct_refusal(resource, message),
        ),
    };
    let fix = host_access::keep(index, workload, message).unwrap_or(fix);
    let detail = phrase!("{detail} {}", workload.replicas());
    Some(Symptom::new(cause, resource.clone(), workload.severity(), detail).fix(fix))
}

/// Returns the fix for a refusal that has no cause of its own.
fn correct_refusal(workload: &ResourceRef, message: &str) -> Fix {
    if message.contains("cannot set blockOwnerDeletion") || message.contains("\" cannot create resource ") {
        return Fix::new("Give the controller of the workload the right that the error names, in its ClusterRole.")
            .describe(workload);
    }
    let text = if let Some(class) = between(message, "no PriorityClass with name ", " ") {
        phrase!("Create the PriorityClass {class}, or correct priorityClassName in the workload.")
    } else if let Some(class) = between(message, "RuntimeClass \"", "\" not found") {
        phrase!("Create the RuntimeClass {class}, or correct runtimeClassName in the workload.")
    } else if let Some(webhook) = between(message, "admission webhook \"", "\"") {
        phrase!("Change the workload as the webhook {webhook} demands. Exempt it only if the policy's owner agrees.")
    } else if message.contains("resources.requests") && message.contains("must be less than or equal to") {
        "Set a limit that is at least the request. The lower one is usually the default of a LimitRange.".into()
    } else {
        "Correct the workload.".into()
    };
    Fix::new(text).edit(workload)
}

/// Returns a colon and the violations in an error of OpenShift, or an empty text. Most of the error
/// lists the constraints that the service account may not use.
fn violations(reason: &str) -> String {
    let listed = reason.split_once('[').and_then(|(_, list)| list.strip_suffix(']'));
    let providers = listed.unwrap_or_default().split("provider ");
    let violations: Vec<&str> = providers
        .map(|text| text.trim().trim_end_matches(','))
        .filter(|text| !text.is_empty() && !text.ends_with("not usable by user or serviceaccount"))
        .collect();
    match violations.as_slice() {
        [] => String::new(),
        _ => format!(": {}", violations.join("; ")),
    }
}

/// Reports an error that no rule knows. Many of them, such as timeouts, end within the settle time.
fn explain_unknown(workload: &Workload<'_>) -> Symptom {
    let resource = workload.resource.clone();
    let detail = phrase!("The pods cannot be created. {}", workload.replicas());
    let fix = Fix::new("Check the API server and its admission webhooks for this error.").describe(&resource);
    Symptom::new(Cause::UnknownCause, resource, workload.severity(), detail.trim_end()).fix(fix)
}

/// Explains scopes such as `[{PriorityClass In [system-node-critical]}]`. Some clusters allow such
/// pods only in namespaces with a quota for them.
fn explain_scopes(workload: &Workload<'_>, scopes: &str) -> Symptom {
    let resource = workload.resource.clone();
    let scopes = scopes.replace(['[', ']', '{', '}'], "");
    let detail = phrase!(
        "The pods need a quota with the scope {scopes}, and the namespace has none. {}",
        workload.replicas()
    );
    let fix = Fix::new("Create a ResourceQuota for pods with this scopeSelector, or use another priority class.")
        .command(Verb::Describe.within(&resource.namespace, &["resourcequotas"]));
    Symptom::new(Cause::AdmissionDenied, resource, workload.severity(), detail.trim_end()).fix(fix)
}

/// Returns the part of an error that tells the reason, without a full stop.
fn reason(message: &str) -> &str {
    let starts = ["denied the request: ", "is forbidden: ", "is invalid: "];
    let reason = starts.iter().find_map(|start| Some(message.split_once(start)?.1));
    reason.unwrap_or(message).trim().trim_end_matches('.')
}

/// Explains an error such as `compute, requested: pods=1, used: pods=10, limited: pods=10`.
fn explain_quota(index: &Index<'_>, workload: &Workload<'_>, quota: &str) -> Symptom {
    // With several resources, the first one of each part is the same.
    let part = |start: &str| {
        let (_, part) = quota.split_once(start)?;
        part.split(',').next()?.split_once('=')
    };
    let quota_name = quota.split(',').next().unwrap_or(quota);
    let (resource, requested) = part("requested: ").unwrap_or_default();
    let cause = QUOTAS.iter().find(|(text, _)| resource.contains(text));
    let (_, used) = part("used: ").unwrap_or_default();
    let (_, limit) = part("limited: ").unwrap_or_default();
    let detail = phrase!(
        "The quota {quota_name} limits {resource} to {limit}, of which {used} are in use. {requested} more is \
         needed. {}",
        workload.replicas()
    );
    let mut advice = Phrase::from("Raise the quota, or lower the requests of the workloads.");
    let is_surge = workload.resource.kind == "Deployment" && workload.ready >= workload.desired.max(1);
    if is_surge {
        advice = phrase!(
            "{advice} The old pods hold a part of it. With maxSurge 0 and maxUnavailable 1, one of them goes first."
        );
    }
    let quota_namespace = &workload.resource.namespace;
    let command = Verb::Describe.within(quota_namespace, &["resourcequota", quota_name]);
    Symptom::new(
        cause.map_or(Cause::AdmissionDenied, |(_, cause)| *cause),
        ResourceRef::new("Namespace", "", quota_namespace),
        workload.severity(),
        detail,
    )
    .affects([workload.resource.clone()])
    .fix(
        Fix::new(advice)
            .command(command)
            .remedies(resources::lower(index, workload, resource, limit)),
    )
}

/// Explains an error such as `failed calling webhook "x": Post
/// "https://service.namespace.svc:443/"`.
fn explain_webhook(index: &Index<'_>, workload: &Workload<'_>, message: &str) -> Symptom {
    let webhook = message.split('"').nth(1).unwrap_or_default();
    let known = Messages::Webhooks.explain(message);
    let (cause, problem, _) = known.unwrap_or((Cause::AdmissionWebhookUnavailable, "it gets no answer", ""));
    let fix = |general| Fix::new(known.map_or(general, |(_, _, advice)| advice));
    let detail = phrase!("The API server must ask the admission webhook {webhook} about new pods, but {problem:tr}.");
    let list = Verb::Get.with(&["validatingwebhookconfigurations,mutatingwebhookconfigurations"]);
    let host = message.split("https://").nth(1);
    let host = host.and_then(|url| url.split([':', '/']).next()).unwrap_or_default();
    let mut labels = host.split('.');
    let (Some(service_name), Some(service_namespace), Some("svc")) = (labels.next(), labels.next(), labels.next())
    else {
        let fix = fix(
            "Repair the server behind the webhook. Delete its configuration only if the server was removed on purpose.",
        )
        .command(list);
        return Symptom::new(cause, workload.resource.clone(), workload.severity(), detail).fix(fix);
    };
    let resource = ResourceRef::new("Service", service_namespace, service_name);
    let service = index.service(service_namespace, service_name);
    let mut servers = service.into_iter().flat_map(|service| index.selected_by(service));
    let fix = fix(match servers.any(|server| server.resource == workload.resource) {
        true => {
            "The webhook refuses its own pods, so they cannot return. Exclude their namespace with its \
                 namespaceSelector, or set its failurePolicy to Ignore until they run."
        }
        false => "Repair the pods behind the Service. If they were removed on purpose, delete the webhook.",
    });
    Symptom::new(cause, resource, workload.severity(), detail)
        .affects([workload.resource.clone()])
        .consequence_of(service.map_or_else(Vec::new, |service| index.with_workloads(service)))
        .fix(fix.command(list))
}

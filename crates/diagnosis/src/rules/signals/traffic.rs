//! Blames the load if a workload became slow or failed its probes after its requests had risen.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};

use super::increases::{
    Increase, LATENCIES, MAX_ENDURED_TIME, MAX_LAG, State, has_more_requests, increase_of_failed_calls, is_timed,
};
use crate::{
    changes::topics::Topic,
    clues::logs::is_failed_call,
    facts::{
        Index, Workload,
        config::last_config_change,
        entrances::Period,
        metadata::controller,
        pod::{is_active, node_name},
        revisions,
        stores::runs,
    },
    graph::{Relation, errors::logged_line},
    logs::{judge, programs::Role},
    model::{
        Cause, Evidence, Fix, Remedy, ResourceRef, Severity, Signal, Symptom,
        clue::{Specificity, Weight},
        time::after,
    },
    rules::{CERTAIN, is_store, routers::is_router},
};

/// Three probes with the default period and a long timeout fail within this time.
const RELAPSE_TIME: SignedDuration = SignedDuration::from_secs(45);

/// Clients also retry the requests that a change breaks within this time.
const CHANGE_TIME: SignedDuration = SignedDuration::from_mins(2);
const MIN_ADDED_REPLICAS: i32 = 2;

/// Replaces the cause of each symptom that a rise of the traffic explains.
pub(in crate::rules) fn blame_load(index: &Index<'_>, symptoms: &mut Vec<Symptom>) {
    symptoms.extend(between_failures(index, symptoms));
    let failing: BTreeMap<_, _> = symptoms
        .iter()
        .filter(|it| it.is_relevant())
        .map(|it| (it.resource.clone(), it.start()))
        .collect();
    for symptom in symptoms
        .iter_mut()
        .filter(|it| it.is_relevant() && is_of_saturation(it))
    {
        if let Some(workload) = index.workload(&symptom.resource).filter(|it| it.is_running())
            && !may_wait_for_callee(index, workload, symptom, &failing)
        {
            explain(index, workload, symptom);
        }
    }
}

/// Continues each reported overload whose pods are between two failures. They recover whenever they
/// get no requests, which must not withdraw the proposal.
fn between_failures(index: &Index<'_>, symptoms: &[Symptom]) -> Vec<Symptom> {
    let mut continued = Vec::new();
    for ((resource, cause), since) in &index.cluster.past.reported {
        if *cause != Cause::TrafficOverload || symptoms.iter().any(|it| it.resource == *resource && it.is_relevant()) {
            continue;
        }
        let Some(workload) = index.workload(resource).filter(|it| it.is_running()) else {
            continue;
        };
        let mut losses = index.losses(&resource.namespace).iter();
        let pods = || workload.pods.iter().copied().filter(|pod| is_active(pod));
        let may_fail_again = |period: Period| {
            period.until.is_none_or(|until| index.age(until) < RELAPSE_TIME) && period.can_relapse(pods(), index.now)
        };
        if losses.any(|loss| loss.workloads.contains(resource) && may_fail_again(loss.period)) {
            let detail = phrase!("The pods have been unready within the last minute, after a rise of their requests.");
            continued.push(Symptom::new(*cause, resource.clone(), Severity::High, detail).since(*since));
        }
    }
    continued
}

/// Returns whether a symptom is what too many requests would cause.
fn is_of_saturation(symptom: &Symptom) -> bool {
    let line = logged_line(symptom);
    let is_of_load = line.and_then(Topic::of_line).is_some_and(Topic::is_of_load);
    let is_slow = |(_, signal): &(ResourceRef, Signal)| LATENCIES.contains(signal);
    // An error that names another server shows where the requests wait.
    if symptom
        .blames
        .as_ref()
        .is_some_and(|it| it.name != symptom.resource.name)
    {
        return false;
    }
    let has_other_reason = |line| {
        let traits = judge::message(line);
        traits.weight >= Weight::Error && traits.specificity == Specificity::Reason && !is_failed_call(line)
    };
    if !is_of_load && line.is_some_and(has_other_reason) {
        return false;
    }
    match symptom.cause {
        Cause::TrafficOverload | Cause::CPUOverload | Cause::SlowResponses | Cause::NetworkLatency => true,
        Cause::LivenessProbeTiming | Cause::ReadinessProbeTiming | Cause::StartupProbeFailed | Cause::ProbeFailed => {
            symptom.confidence < CERTAIN
        }
        Cause::RequestsFail => is_of_load || symptom.signals.iter().any(is_slow),
        _ => false,
    }
}

/// Returns whether a callee can be what is saturated. More replicas of its caller add to its load.
fn may_wait_for_callee(
    index: &Index<'_>,
    workload: &Workload<'_>,
    symptom: &Symptom,
    failing: &BTreeMap<ResourceRef, Option<Timestamp>>,
) -> bool {
    if !symptom.cause.is_measured() || matches!(symptom.cause, Cause::CPUOverload | Cause::TrafficOverload) {
        return false;
    }
    let began = symptom.start().unwrap_or(index.now);
    let mut callees = index.callees(workload);
    callees.retain(|it| it.namespace == workload.resource.namespace && *it != workload.resource);
    // A proxy does little work of its own.
    let is_proxy = is_router(workload) || runs(workload, Role::LookupAtStart);
    callees.iter().any(|callee| {
        is_proxy
            || failing
                .get(callee)
                .is_some_and(|start| *start >= Some(after(began, -MAX_ENDURED_TIME)))
            || index.cluster.past.has_reported(callee, Cause::TrafficOverload)
            || (has_more_requests(index, callee, began) && !is_timed(index, callee))
    })
}

fn explain(index: &Index<'_>, workload: &Workload<'_>, symptom: &mut Symptom) {
    let began = symptom.start().unwrap_or(index.now);
    // A server logs only the requests that it answers, so its callers can show more. Those of other
    // namespaces must not be able to have it scaled.
    let callers = index.callers(&workload.resource).into_iter();
    let callers = callers.filter(|caller| caller.namespace == workload.resource.namespace);
    let callers: Vec<_> = callers.filter_map(|caller| index.workload(caller)).collect();
    let found = [workload]
        .into_iter()
        .chain(callers.iter().copied())
        .filter_map(|it| Some((&it.resource, Increase::of(index, &it.resource, began)?)))
        .chain(increase_of_failed_calls(index, workload, began).map(|it| (&workload.resource, it)))
        .min_by_key(|(_, increase)| increase.state);
    // What a burst has left behind, such as a full store, does not end with more replicas.
    if found
        .as_ref()
        .is_some_and(|(_, increase)| increase.state == State::Usual)
    {
        return;
    }
    // The earlier rate leaves the window of the signals while the incident lasts.
    let is_known = index
        .cluster
        .past
        .has_reported(&workload.resource, Cause::TrafficOverload);
    let start = found.as_ref().map_or(began, |(_, increase)| increase.start);
    let is_changed = has_changed(index, workload, start, began);
    if !is_known && (found.is_none() || is_changed) {
        return;
    }
    let mut load = Phrase::from("The pods still get more requests than they can serve.");
    if let Some((measured, increase)) = &found {
        let [now, before] = [increase.now, increase.before].map(|rate| Signal::Requests.unit().format(rate));
        load = phrase!("The requests to {measured} have risen from {before} to {now}, and the pods cannot keep up.");
        let (title, earlier) = (Signal::Requests.title(), phrase!(", before {}", before));
        let fact = Evidence::signal((*measured).clone(), phrase!("{title:tr}: {now}{}", earlier));
        symptom.evidence.insert(0, fact.at(Some(increase.start)));
        symptom.signals.push(((*measured).clone(), Signal::Requests));
    }
    let mut fix = add_replicas(index, workload);
    if symptom.cause == Cause::CPUOverload {
        fix = fix.remedies(symptom.fix.take().into_iter().flat_map(|own| own.remedies));
    }
    // The release of a caller can be what sends the requests.
    if !is_changed && !callers.iter().any(|caller| has_changed(index, caller, start, began)) {
        fix = fix.without_rollback();
    }
    // Between two failures, nothing shows that the pods cannot keep up.
    if symptom.cause != Cause::TrafficOverload {
        symptom.detail = phrase!("{load} {}", symptom.detail);
    }
    symptom.cause = Cause::TrafficOverload;
    symptom.title = symptom.cause.title().into();
    symptom.confidence = 0.8;
    symptom.fix = Some(fix);
}

/// Returns whether the template or the configuration of a workload has changed shortly before
/// the rise of its requests, or between that and the start of its problem.
fn has_changed(index: &Index<'_>, workload: &Workload<'_>, rise: Timestamp, began: Timestamp) -> bool {
    let all = revisions::of(index, workload);
    // The first revision has replaced nothing.
    let later = all.iter().filter(|revision| revision.number != Some(1));
    let rollouts = later.filter_map(revisions::Revision::rolled_out);
    let mut changes = rollouts.chain(last_config_change(index, workload));
    changes.any(|change| rise.duration_since(change) <= CHANGE_TIME && change.duration_since(began) <= MAX_LAG)
}

fn add_replicas(index: &Index<'_>, workload: &Workload<'_>) -> Fix {
    let resource = &workload.resource;
    let is_stateless =
        resource.kind == "Deployment" && !is_store(workload) && index.needs(resource, Relation::Mounts).is_empty();
    if !is_stateless {
        let text =
            "Reduce the requests, or give the pods more resources. Add replicas only if the program supports them.";
        return Fix::new(text).edit(resource);
    }
    if workload
        .pods
        .iter()
        .any(|pod| is_active(pod) && node_name(pod).is_none())
    {
        return Fix::new("Add a node for the replicas that wait, or reduce the requests.").describe(resource);
    }
    // The measured rate ends at the capacity of the pods, so it does not tell how many are needed.
    let replicas = workload
        .desired
        .saturating_add(workload.desired.max(MIN_ADDED_REPLICAS));
    let Some(autoscaler) = index.cluster.autoscalers_of(resource).next() else {
        let text = phrase!(
            "Scale up from {} to {replicas} replicas, or reduce the requests.",
            workload.desired
        );
        let workload = resource.clone();
        return Fix::new(text).remedies([Remedy::Scale { workload, replicas }]);
    };
    let is_at_maximum = autoscaler
        .spec
        .as_ref()
        .is_some_and(|spec| spec.max_replicas <= workload.desired);
    let is_editable = controller(&autoscaler.metadata).is_none();
    let autoscaler = ResourceRef::of(autoscaler);
    if !is_at_maximum || !is_editable {
        return Fix::new(phrase!(
            "Let {autoscaler} add replicas: check its metrics, and raise its limits."
        ))
        .describe(&autoscaler);
    }
    let text = phrase!("Raise the maximum of {autoscaler} to {replicas}, or reduce the requests.");
    Fix::new(text).remedies([Remedy::RaiseMaximum {
        autoscaler,
        maximum: replicas,
    }])
}

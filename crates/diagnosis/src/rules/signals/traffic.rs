//! Blames the load if a workload became slow or failed its probes after its requests had risen.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};

use super::deviations::{OF_LOGS, rise};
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
    graph::{
        Relation,
        errors::{logged_line, target},
    },
    logs::{built_in::connection_fault, judge, programs::Role},
    model::{
        Cause, Evidence, Fix, Remedy, ResourceRef, Severity, Signal, Symptom,
        clue::{Specificity, Weight},
        time::after,
    },
    rules::{CERTAIN, is_store, routers::is_router},
    signals::{Point, SIGNAL_WINDOW, Series},
};

/// Three probes with the default period and a long timeout fail within this time.
const RELAPSE_TIME: SignedDuration = SignedDuration::from_secs(45);

/// The rate of requests must grow by this factor, and by this many per second. That is more
/// than the clue about traffic needs, because this rule replaces a cause and proposes a repair.
const MIN_FACTOR: f64 = 2.0;
const MIN_AMOUNT: f64 = 2.0;
/// A shorter rise is a burst.
const MIN_POINTS: usize = 3;
/// The usual rate must be known for this long.
const MIN_LEAD: SignedDuration = SignedDuration::from_secs(30);
/// A later rise can be the retries of clients, which follow from the failure.
const MAX_LAG: SignedDuration = SignedDuration::from_secs(15);
/// A saturated server logs fewer and fewer requests, so its rate this long before a failure counts.
const MAX_FALL_TIME: SignedDuration = SignedDuration::from_mins(3);
/// Pods that have served a load for longer fail for another reason.
const MAX_ENDURED_TIME: SignedDuration = SignedDuration::from_mins(5);
/// Probes fail within this time of the first burst that saturates a server.
const MAX_BURST_LEAD: SignedDuration = SignedDuration::from_mins(1);
/// Clients also retry the requests that a change breaks within this time.
const CHANGE_TIME: SignedDuration = SignedDuration::from_mins(2);
/// A load has ended if the rate is back within this factor of the usual one.
const MAX_USUAL_FACTOR: f64 = 1.5;
const MIN_ADDED_REPLICAS: i32 = 2;
const LATENCIES: [Signal; 3] = [Signal::LatencyP50, Signal::LatencyP90, Signal::LatencyP95];

/// A rise of the requests per second.
struct Increase {
    start: Timestamp,
    before: f64,
    now: f64,
    state: State,
}

/// The rate since a rise. Of several witnesses, the first state counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    Raised,
    Usual,
    /// A server that answers less than usual can still be under the load.
    Low,
}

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

/// Returns whether a workload gets many more requests than before the start of a problem.
pub(in crate::rules) fn has_more_requests(index: &Index<'_>, workload: &ResourceRef, began: Timestamp) -> bool {
    Increase::of(index, workload, began).is_some_and(|increase| increase.state != State::Usual)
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
    let is_timed = |callee: &ResourceRef| {
        LATENCIES
            .iter()
            .any(|signal| !index.cluster.series(callee, *signal).is_empty())
    };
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
            || (has_more_requests(index, callee, began) && !is_timed(callee))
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

/// Returns a short peak of requests that goes on in the errors of a caller. A server that its
/// liveness probe stops again and again logs only a few of its requests.
fn increase_of_failed_calls(index: &Index<'_>, server: &Workload<'_>, began: Timestamp) -> Option<Increase> {
    let answered = index.cluster.series(&server.resource, Signal::Requests);
    let logs = &index.cluster.log_counts;
    let others = logs.with_errors_in(&server.resource.namespace).into_iter();
    let callers = others.filter_map(|it| index.workload(it));
    let mut containers = callers.flat_map(|it| logs.containers(&it.resource).map(move |(_, counts)| (it, counts)));
    let is_own = |service: ResourceRef| index.with_backends(&service).contains(&server.resource);
    containers.find_map(|(caller, counts)| {
        let calls_server =
            |line: &str| connection_fault(line).is_some() && target(index, caller, line).is_some_and(is_own);
        let failed = counts.errors_per_second(calls_server);
        // A later point replaces an earlier one of the same time.
        let failed = failed.iter().filter(|point| point.value > 0.0);
        let increase = Increase::find(&answered.iter().chain(failed).copied().collect(), began)?;
        // Retries against a server that hangs also raise the errors, but never its responses.
        let peak = answered.within(after(increase.start, -MAX_LAG)..).quantile(1.0)?;
        let has_risen = peak >= increase.before * MIN_FACTOR && peak - increase.before >= MIN_AMOUNT;
        has_risen.then_some(Increase { now: peak, ..increase })
    })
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

impl Increase {
    fn of(index: &Index<'_>, workload: &ResourceRef, began: Timestamp) -> Option<Self> {
        let requests = index.cluster.series(workload, Signal::Requests);
        let steady = Self::find(&requests, began);
        let mut losses = index.losses(&workload.namespace).iter();
        if steady.is_none() && losses.any(|loss| loss.workloads.contains(workload)) {
            return Self::find_in_bursts(&requests, began);
        }
        steady
    }

    /// Returns the rise at a server that gets requests only while it is briefly ready.
    fn find_in_bursts(requests: &Series, began: Timestamp) -> Option<Self> {
        let first = requests.first()?.time;
        let before = requests.within(..began).quantile(0.5)?;
        let raised = (before * MIN_FACTOR).max(before + MIN_AMOUNT);
        let bursts: Series = requests.iter().copied().filter(|point| point.value >= raised).collect();
        let (start, now) = (bursts.first()?.time, bursts.quantile(0.5)?);
        let is_timely =
            start.duration_since(first) >= MIN_LEAD && (start..=after(start, MAX_BURST_LEAD)).contains(&began);
        let has_returned = bursts.len() >= MIN_POINTS && bursts.last()?.time > began;
        (before > 0.0 && is_timely && has_returned).then_some(Self {
            start,
            before,
            now,
            state: State::Raised,
        })
    }

    /// Returns the rise that has led to the highest rate around the start of a problem.
    fn find(requests: &Series, began: Timestamp) -> Option<Self> {
        let requests = &without_ended_peaks(requests, began);
        let recent = requests.within(began.checked_sub(MAX_FALL_TIME).ok()?..);
        let now = recent.windows(MIN_POINTS).map(lowest).reduce(f64::max)?;
        // On a ramp, the load has begun to rise long before its peak.
        let first = requests.first()?.time;
        let usual = requests.within(..=first.checked_add(MIN_LEAD).ok()?).mean()?;
        let raised = (usual * MIN_FACTOR).max(usual + MIN_AMOUNT).max(now / 4.0);
        let start = requests.windows(MIN_POINTS).find(|points| lowest(points) >= raised)?[0].time;
        let before = requests.within(..start).quantile(0.5)?;
        // Without earlier requests, the service has only begun its work.
        let has_risen = before > 0.0 && now >= before * MIN_FACTOR && now - before >= MIN_AMOUNT;
        let is_timely = start.duration_since(first) >= MIN_LEAD
            && (-MAX_LAG..=MAX_ENDURED_TIME).contains(&began.duration_since(start));
        (has_risen && is_timely).then(|| Self {
            start,
            before,
            now,
            state: State::since_last_peak(requests, before, raised),
        })
    }
}

impl State {
    /// Judges all requests since the last raised points, because a few seconds vary too much.
    fn since_last_peak(requests: &Series, usual: f64, raised: f64) -> Self {
        let last_peak = requests
            .windows(MIN_POINTS)
            .rposition(|points| lowest(points) >= raised);
        let later = &requests[last_peak.map_or(0, |position| position + MIN_POINTS)..];
        // The first interval has the end of the peak, and the last one is rarely complete.
        let [first, complete @ .., last] = later else {
            return Self::Raised;
        };
        let Some(rate) = complete.iter().copied().collect::<Series>().mean() else {
            return Self::Raised;
        };
        let seconds = last.time.duration_since(first.time).as_secs_f64();
        // Random arrivals vary by the root of their number.
        let is_chance = rate > 0.0 && (rate - usual).abs() * seconds <= 3.0 * (usual * seconds).sqrt();
        if is_chance || (usual / MAX_USUAL_FACTOR..=usual * MAX_USUAL_FACTOR).contains(&rate) {
            Self::Usual
        } else if rate < usual {
            Self::Low
        } else {
            Self::Raised
        }
    }
}

fn lowest(points: &[Point]) -> f64 {
    points.iter().map(|point| point.value).fold(f64::MAX, f64::min)
}

/// Returns the rates before and since the start of a problem, without the peaks that ended earlier.
fn without_ended_peaks(requests: &Series, began: Timestamp) -> Series {
    let recent = requests.within(after(began, -SIGNAL_WINDOW)..);
    let mut peaks = rise(MIN_FACTOR, MIN_AMOUNT, OF_LOGS, true).episodes(&recent).ended;
    peaks.retain(|it| began.duration_since(it.last) > MAX_FALL_TIME);
    let is_usual = |point: &Point| !peaks.iter().any(|it| it.covers(point.time));
    recent.iter().copied().filter(is_usual).collect()
}

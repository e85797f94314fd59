//! Writes the symptom for the workload at which deviations begin.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};

use super::{
    calls::has_started_before,
    deviations::Deviations,
    errors::LoggedError,
    fault::Fault,
    origins::{Origin, SAME_START, Trace},
    reasons,
    usage::memory_shortage,
    waves,
};
use crate::{
    facts::{
        PodContext, Workload,
        metadata::name,
        pod::{ContainerView, containers, is_ready},
    },
    model::{Cause, Change, Evidence, Fix, ResourceRef, Signal, Symptom, Unit, Verb, text::join},
    rules::{dns, logs},
};

const MAX_SIGNALS: usize = 4;

pub(super) fn symptom<'i, 'a>(trace: &Trace<'i, 'a>, origin: &Origin<'i, 'a>) -> Symptom {
    let resource = &origin.workload.resource;
    let all: Vec<_> = witnesses(trace, origin).collect();
    let effect = effect(&all, resource);
    let own = trace.deviations(resource);
    let own_error = own.and_then(|own| own.error.as_ref().filter(|error| !error.is_older_than(origin.start)));
    let logged = own_error.and_then(|error| source_of(trace, origin, error));
    let known_fix = logged.as_ref().and_then(|(pod, container, line)| {
        let fix = logs::fix_for_line(pod, container, line)?;
        Some(logs::with_places(pod, container, line, fix))
    });
    let fails_calls = trace.severity_for_callers(origin.workload).is_some();
    let is_failing = fails_calls || all.iter().any(|(_, it)| it.failures.or(it.rejections).is_some());
    let delays = all.iter().filter_map(|(_, deviations)| deviations.latency);
    // Callers that stop waiting count as failures, and an error often takes a little longer.
    let is_slow = delays.clone().any(|delay| delay.amount() >= 1.0) || (delays.count() > 0 && !is_failing);
    let has_lower_limit = origin.change.as_ref().is_some_and(Change::is_of_cpu_limit);
    let inspect = |text: &str| Fix::new(text).command(Verb::Logs.of(resource).with(&["--since=5m"]));
    let general = |cause, reason: Phrase, fix| {
        let detail = phrase!("{effect} {reason}");
        Symptom::new(cause, resource.clone(), origin.severity, detail.trim_end()).fix(fix)
    };
    let mut symptom = if let Some(service) = &origin.edited_service {
        let cause = if is_slow {
            Cause::SlowResponses
        } else {
            Cause::RequestsFail
        };
        let detail = "The requests through this Service have been slow or failing since it was edited.";
        let fix = Fix::new("Check that its type, selector and ports lead to the right program.").edit(service);
        Symptom::new(cause, service.clone(), origin.severity, detail)
            .affects([resource.clone()])
            .fix(fix)
    } else if own.is_some_and(|own| own.cpu.is_some()) || (has_lower_limit && is_slow) {
        let fix = Fix::new("Raise the CPU limit, add replicas, or find out what uses the CPU.").edit(resource);
        let reason = match own.is_some_and(|own| own.has_spare_cpu) {
            true => "Their use of CPU has risen steeply at the same time.",
            false => "The pods need more CPU than their limit allows.",
        };
        general(Cause::CPUOverload, reason.into(), fix)
    } else if origin.change.is_some() && !origin.victims.is_empty() && is_cluster_dns(trace, origin.workload) {
        let reason = "Host names are not resolved since the cluster DNS was changed.";
        let fix = inspect("Check the zones and plugins of its configuration.");
        general(Cause::DNSResolutionFailed, reason.into(), fix)
    } else if let Some(known) = logged
        .as_ref()
        .and_then(|(pod, container, line)| logs::explain_line(pod, container, line, &effect))
    {
        known
    } else if let Some(share) = memory_shortage(trace.index, origin.workload).filter(|_| is_slow) {
        let reason = phrase!(
            "A container uses at least {} of its memory limit.",
            Unit::Ratio.format(share)
        );
        let fix = Fix::new("Raise the memory limit, or find out what uses the memory.").edit(resource);
        general(Cause::SlowResponses, reason, fix)
    } else if is_failing
        && own_error.is_none()
        && let Some(reason) = reasons::find(trace.index, origin)
    {
        general(Cause::RequestsFail, reason.text, reason.fix).evidence(reason.quote)
    } else if origin.is_unresponsive {
        let reason = "A caller logs that they do not respond.";
        general(
            Cause::RequestsFail,
            reason.into(),
            inspect("Check whether the process hangs, and what it waits for."),
        )
    } else if is_slow {
        let fix = inspect("Look for locks, slow queries and slow calls, and check the network of its pods.");
        general(Cause::SlowResponses, Phrase::default(), known_fix.unwrap_or(fix))
    } else {
        let fix = match (own_error, &logged) {
            (Some(_), Some((pod, container, line))) => Fix {
                text: logs::places(pod, container, line),
                ..inspect("")
            },
            (Some(_), None) => inspect(""),
            _ if logs::is_database(origin.workload) => {
                inspect("Check its users, settings and data for the error of its client.")
            }
            _ if !trace.index.callees(origin.workload).is_empty() => {
                inspect("Look for the reason in its log, and in those of the workloads that it calls.")
            }
            _ => inspect("Look for the reason in its log."),
        };
        let reason = if fails_calls && all.iter().all(|(_, it)| it.failures.is_none()) {
            "A caller logs that its requests to them fail.".into()
        } else {
            Phrase::default()
        };
        let symptom = general(Cause::RequestsFail, reason, known_fix.unwrap_or(fix));
        if is_failing {
            symptom
        } else {
            symptom.titled("new errors in the log")
        }
    };
    symptom.severity = origin.severity;
    symptom.affected.extend(origin.victims.iter().cloned());
    symptom.guessed_causes.extend(origin.guessed_causes.iter().cloned());
    add_signals(trace, origin, &mut symptom);
    let is_traced = origin.is_explained || !origin.victims.is_empty();
    let mut since = origin.start;
    if let Some(error) = own_error.filter(|it| it.episode.start.duration_since(since).abs() <= SAME_START)
        && let first = waves::first_start(trace.index, origin.workload, error)
        && first < error.episode.start
    {
        since = first;
    }
    if reaches_edge(trace, &all) {
        let reported = trace.index.cluster.past.measured_problems(resource).flatten();
        since = reported.fold(since, Timestamp::min);
        let has_risen = all.iter().any(|(_, own)| own.faults().any(|it| it.has_risen()));
        if !has_risen && origin.change.is_none() && !has_started_before(origin.workload, origin.start) {
            let limit = phrase!("The earliest data that Opsdeck has read shows this already.");
            symptom.detail = join([symptom.detail, limit]);
        }
    }
    symptom.since(Some(since)).confidence(if is_traced { 0.8 } else { 0.7 })
}

/// Returns whether a problem can be older than its data.
fn reaches_edge(trace: &Trace<'_, '_>, witnesses: &[(&ResourceRef, &Deviations<'_>)]) -> bool {
    let is_in_data = |(workload, own): &(&ResourceRef, &Deviations<'_>)| {
        own.faults()
            .any(|fault| fault.begins_within_data(trace.index, workload))
    };
    !witnesses.iter().any(is_in_data)
}

/// Adds the deviations of an origin and of its victims to a symptom.
pub(super) fn add_signals(trace: &Trace<'_, '_>, origin: &Origin<'_, '_>, symptom: &mut Symptom) {
    let has_quote = symptom.evidence.iter().any(Evidence::is_from_log);
    let mut errors = witnesses(trace, origin).filter_map(|(workload, deviations)| {
        let error = deviations
            .error
            .as_ref()
            .filter(|error| !error.is_older_than(origin.start))?;
        let quote = Evidence::log(workload.clone(), &error.pattern.example).at(Some(error.episode.start));
        Some(match *workload == symptom.resource {
            true => quote.in_container(error.container),
            false => quote,
        })
    });
    // A finding about a node is visible to those who may not read the logs of its pods.
    let quote = if has_quote || symptom.resource.kind == "Node" {
        None
    } else {
        errors.next().or_else(|| new_line(trace, origin))
    };
    drop(errors);
    symptom.evidence.extend(quote);
    let faults =
        witnesses(trace, origin).flat_map(|(workload, deviations)| deviations.faults().map(move |l| (workload, l)));
    let mut faults: Vec<_> = faults.collect();
    let is_enough = faults.iter().any(|(_, fault)| fault.signal != Signal::LogErrors);
    faults.retain(|(_, fault)| fault.signal != Signal::LogErrors || fault.has_risen() || !is_enough);
    faults.sort_by_key(|(_, fault)| fault.signal == Signal::LogErrors);
    faults.truncate(MAX_SIGNALS.saturating_sub(symptom.signals.len()));
    for (workload, fault) in faults {
        symptom.evidence.push(fault.evidence(workload));
        symptom.signals.push((workload.clone(), fault.signal));
    }
}

/// Returns a line that has come with the failed requests of the origin, and is repeated. Some
/// frameworks log an exception without a level, and in words that tell no failure.
fn new_line(trace: &Trace<'_, '_>, origin: &Origin<'_, '_>) -> Option<Evidence> {
    let own = &origin.workload.resource;
    let failures = trace.deviations(own)?.failures.filter(Fault::has_risen)?;
    let mut containers = trace.index.cluster.log_counts.containers(own);
    containers.find_map(|(container, counts)| {
        let (first, line) = counts.wordings.repeated_since(failures.start)?;
        Some(Evidence::log(own.clone(), line).at(Some(first)).in_container(container))
    })
}

/// Returns the deviations of the origin, and of the victims in its namespace.
fn witnesses<'t, 'a>(
    trace: &'t Trace<'_, 'a>,
    origin: &'t Origin<'_, '_>,
) -> impl Iterator<Item = (&'t ResourceRef, &'t Deviations<'a>)> {
    let own = &origin.workload.resource;
    let is_shared = is_cluster_dns(trace, origin.workload);
    let victims = (origin.victims.iter()).filter(move |victim| is_shared || victim.namespace == own.namespace);
    let all = [own].into_iter().chain(victims);
    all.filter_map(|workload| Some((workload, trace.deviations(workload)?)))
}

/// Returns a sentence about the worst effect on requests.
fn effect(witnesses: &[(&ResourceRef, &Deviations<'_>)], origin: &ResourceRef) -> Phrase {
    let to = |workload: &ResourceRef| match workload == origin {
        true => "their requests".into(),
        false => phrase!("the requests to {workload}"),
    };
    let failures = witnesses.iter().find_map(|(workload, deviations)| {
        let share = Unit::Ratio.format(deviations.failures?.now);
        Some(phrase!("{share} of {} fail", to(workload)))
    });
    let rejections = witnesses.iter().find_map(|(workload, deviations)| {
        let share = Unit::Ratio.format(deviations.rejections?.now);
        Some(phrase!("{share} of {} are rejected with a status 4xx", to(workload)))
    });
    let delay = witnesses.iter().find_map(|(workload, deviations)| {
        let delay = deviations.latency?;
        let [now, before] = [delay.now, delay.baseline?.value].map(|seconds| Unit::Seconds.format(seconds));
        Some(phrase!("{} take {now} instead of {before}", to(workload)))
    });
    let error = witnesses.iter().find_map(|(workload, deviations)| {
        let rate = deviations.error.as_ref()?.fault.now;
        let subject = if *workload == origin {
            "they log".into()
        } else {
            phrase!("{workload} logs")
        };
        if rate < 1.5 {
            return Some(phrase!("{subject} the same error once a minute"));
        }
        Some(phrase!("{subject} the same error {rate:.0} times a minute"))
    });
    let requests = Phrase::join(failures.or(rejections).into_iter().chain(delay), ", and ");
    match Some(requests).filter(|text| !text.is_empty()).or(error) {
        Some(effect) => phrase!("The pods are ready, but {effect}."),
        None => "The pods are ready.".into(),
    }
}

/// Returns the pod, the container and the line of an error, as the rules for logs take them.
fn source_of<'i, 'a>(
    trace: &Trace<'i, 'a>,
    origin: &Origin<'i, 'a>,
    error: &LoggedError<'_>,
) -> Option<(PodContext<'i, 'a>, ContainerView<'a>, String)> {
    let workload = origin.workload;
    let ready = workload.pods.iter().filter(|pod| is_ready(pod));
    let pod = ready.max_by_key(|pod| error.pattern.pods.contains(name(&pod.metadata)))?;
    let container = containers(pod).find(|container| container.status.name == error.container)?;
    let index = trace.index;
    let line = format!("{} {}", error.episode.start, error.line());
    Some((PodContext { index, workload, pod }, container, line))
}

fn is_cluster_dns(trace: &Trace<'_, '_>, workload: &Workload<'_>) -> bool {
    let mut servers = dns::service(trace.index)
        .into_iter()
        .flat_map(|s| trace.index.selected_by(s));
    servers.any(|server| server.resource == workload.resource)
}

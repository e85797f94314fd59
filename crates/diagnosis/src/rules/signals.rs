//! Workloads whose pods are ready, while their requests fail or are slow.
//!
//! `deviations` compares the signals of each workload with the time before, and `calls` finds the
//! calls that fail. `origins` follows them to the workload where the deviations begin, and `report`
//! writes the symptom.

mod callees;
mod calls;
mod deviations;
mod errors;
mod fault;
mod increases;
mod origins;
mod outage;
mod rare;
mod reasons;
mod report;
mod shift;
mod totals;
mod traffic;
mod usage;
mod waves;

use std::collections::BTreeSet;

use opsdeck_api::phrase;

use self::{
    deviations::RETRANSMITS,
    fault::Fault,
    origins::{Origin, Trace},
};
pub(super) use self::{increases::has_more_requests, traffic::blame_load};
use super::{is_store, settle};
use crate::{
    facts::{Index, Workload, past::faults::MAX_GAP, pod::node_name},
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Signal, Symptom},
    signals::{MAX_SIGNAL_AGE, SIGNAL_WINDOW},
};

/// File systems keep the last few percent for root.
const FULL_VOLUME: f64 = 0.98;

/// Adds the symptoms from signals. Deviations that another symptom explains are added to that one.
pub(super) fn add(index: &Index<'_>, symptoms: &mut Vec<Symptom>) {
    symptoms.extend(full_volumes(index));
    let trace = Trace::new(index);
    let mut origins = trace.origins();
    // A timeout in a log names only the first callee, and signals can lead further.
    let is_timeout = |symptom: &Symptom| symptom.cause == Cause::NetworkLatency;
    origins.retain_mut(|origin| {
        !joins_known_problem(
            &trace,
            origin,
            symptoms.iter_mut().filter(|it| !is_timeout(it)).collect(),
        )
    });
    origins.retain(|origin| !is_left_over(&trace, origin));
    symptoms.extend(unreliable_node(&trace, &mut origins));
    let mut origins = trace.merge_unexplained(origins);
    origins.retain_mut(|origin| {
        !joins_known_problem(
            &trace,
            origin,
            symptoms.iter_mut().filter(|it| is_timeout(it)).collect(),
        )
    });
    symptoms.retain(|it| !is_timeout(it) || origins.iter().all(|origin| !origin.victims.contains(&it.resource)));
    symptoms.extend(origins.iter().map(|origin| report::symptom(&trace, origin)));
}

/// Adds the deviations to a recent problem of their origin, or of something that it calls.
fn joins_known_problem(trace: &Trace<'_, '_>, origin: &mut Origin<'_, '_>, symptoms: Vec<&mut Symptom>) -> bool {
    let workload = origin.workload;
    let own = &workload.resource;
    let mut related = trace.index.callees(workload);
    related.extend(workload.services.iter().map(|service| ResourceRef::of(*service)));
    let is_linked = |symptom: &Symptom| {
        symptom.resource == *own || related.contains(&symptom.resource) || symptom.affected.contains(own)
    };
    let explains = |symptom: &Symptom| {
        // Not all calls are known, so a workload that stopped serving at that time counts, too.
        let has_stopped = |other: &Workload<'_>| other.ready == 0 && !other.services.is_empty();
        let is_same_start = |since| origin.start.duration_since(since).abs() <= origins::SAME_START;
        let is_concurrent = !origin.is_explained
            && symptom.resource.namespace == own.namespace
            && trace.index.workload(&symptom.resource).is_some_and(has_stopped)
            && symptom.since.is_some_and(is_same_start);
        let is_recent = |since| origin.start.duration_since(since) <= SIGNAL_WINDOW;
        // The stage `roots` weighs what a log says about another namespace.
        let is_foreign = ![own.namespace.as_str(), ""].contains(&symptom.resource.namespace.as_str());
        symptom.is_relevant()
            && (is_linked(symptom) || is_concurrent)
            && symptom.since.is_none_or(is_recent)
            && !is_foreign
            && !settle::is_premature(trace.index, symptom)
            // Each write is unread for a moment, also that of a callee.
            && (symptom.cause != Cause::ChangeNotObserved || settle::has_settled(trace.index, symptom))
    };
    let mut candidates = symptoms;
    candidates.retain(|it| explains(it));
    // A guess must not take a page away.
    if origin.severity == Severity::Critical {
        let guessed = candidates.extract_if(.., |it| !is_linked(it));
        origin.guessed_causes.extend(guessed.map(|it| it.resource.clone()));
    }
    let Some(known) = candidates.into_iter().max_by_key(|known| known.severity) else {
        return false;
    };
    known.severity = known.severity.max(origin.severity);
    known.is_overdue = true;
    known.affected.extend(origin.victims.iter().chain([own]).cloned());
    // The people who see the other finding may not be allowed to read these logs.
    if known.resource.namespace == own.namespace {
        report::add_signals(trace, origin, known);
    }
    true
}

/// Returns whether a server only logs the last errors of a client that is being repaired.
fn is_left_over(trace: &Trace<'_, '_>, origin: &Origin<'_, '_>) -> bool {
    let (index, own) = (trace.index, &origin.workload.resource);
    let past = &index.cluster.past;
    let deviations = trace.deviations(own).filter(|it| it.faults().count() == 1);
    let Some(error) = deviations.and_then(|it| it.error.as_ref()) else {
        return false;
    };
    if origin.is_explained || !origin.victims.is_empty() || past.has_measured_problem(own) {
        return false;
    }
    past.faults.problems.iter().any(|((client, ..), seen)| {
        client.namespace == own.namespace
            && client != own
            && (is_store(origin.workload) || index.callers(own).contains(client))
            && seen.first.duration_since(error.episode.start).abs() <= origins::SAME_START
            && error.episode.last.duration_since(seen.last) <= MAX_GAP
    })
}

/// Blames the network of a node if it loses packets, or if it runs several unrelated origins.
fn unreliable_node(trace: &Trace<'_, '_>, origins: &mut Vec<Origin<'_, '_>>) -> Option<Symptom> {
    let index = trace.index;
    let is_on = |origin: &Origin<'_, '_>, node: &str| {
        !origin.is_explained && origin.workload.pods.iter().any(|pod| node_name(pod) == Some(node))
    };
    let retransmits = index.cluster.signals.iter().filter_map(|(node, signal, series)| {
        let fault = (signal == Signal::TcpRetransmits).then(|| Fault::of(signal, series, RETRANSMITS, index.now))??;
        (fault.has_risen() && origins.iter().any(|origin| is_on(origin, &node.name))).then_some((node, fault))
    });
    let lossy = retransmits.max_by(|a, b| a.1.amount().total_cmp(&b.1.amount()));
    let shared = || {
        // Without known calls, a caller and its callee would seem unrelated.
        let called = origins.iter().filter(|o| !o.is_explained && !o.victims.is_empty());
        // Errors have likelier common causes than the node, such as an external service.
        let called = called.filter(|origin| {
            (trace.deviations(&origin.workload.resource))
                .is_some_and(|own| own.latency.is_some() && own.error.is_none())
        });
        let pods = called.clone().flat_map(|origin| &origin.workload.pods);
        let nodes: BTreeSet<&str> = pods.filter_map(|pod| node_name(pod)).collect();
        let starts = called.clone().map(|origin| origin.start);
        let is_at_once = starts.clone().max()?.duration_since(starts.min()?) <= origins::SAME_START;
        let is_shared = is_at_once && called.count() > 1 && nodes.len() == 1 && index.cluster.nodes.len() > 1;
        nodes.first().copied().filter(|_| is_shared)
    };
    let node = lossy.map(|(node, _)| node.name.as_str()).or_else(shared)?;
    let resource = ResourceRef::new("Node", "", node);
    // A tenant's log must not open a critical incident of a node, so such a workload keeps its own.
    let is_covered = |origin: &mut Origin<'_, '_>| is_on(origin, node) && origin.severity < Severity::Critical;
    let on_node: Vec<_> = origins.extract_if(.., is_covered).collect();
    let detail = match lossy {
        Some(_) => phrase!("The node {node} loses packets, and the requests to its pods are slow or fail."),
        None => phrase!("Several workloads became slow at once. All of their pods run on the node {node}."),
    };
    let fix = Fix::new("Check the network and the load of the node, or move its pods to another one.");
    let severity = on_node.iter().map(|origin| origin.severity).max()?;
    let mut symptom = Symptom::new(Cause::NodeNetworkDegraded, resource.clone(), severity, detail)
        .since(on_node.iter().map(|origin| origin.start).min())
        .confidence(if lossy.is_some() { 0.8 } else { 0.6 })
        .evidence(lossy.map(|(_, fault)| fault.evidence(&resource)))
        .fix(fix.describe(&resource));
    symptom.is_overdue = true;
    symptom.signals.extend(lossy.map(|(_, fault)| (resource, fault.signal)));
    for origin in &on_node {
        let workloads = origin.victims.iter().chain([&origin.workload.resource]);
        symptom.affected.extend(workloads.cloned());
        report::add_signals(trace, origin, &mut symptom);
    }
    Some(symptom)
}

fn full_volumes<'i>(index: &'i Index<'_>) -> impl Iterator<Item = Symptom> + 'i {
    index.cluster.signals.iter().filter_map(|(claim, signal, series)| {
        let last = series.last().filter(|_| signal == Signal::VolumeUsedRatio)?;
        let full = series.iter().rev().take_while(|point| point.value >= FULL_VOLUME);
        let since = full.last().filter(|_| index.age(last.time) <= MAX_SIGNAL_AGE)?.time;
        let users = index.workloads_in(&claim.namespace).filter(|workload| {
            let volumes = (workload.pods.iter()).filter_map(|pod| pod.spec.as_ref()?.volumes.as_ref());
            let mut claims = volumes.flatten().filter_map(|v| v.persistent_volume_claim.as_ref());
            claims.any(|used| used.claim_name == claim.name && used.read_only != Some(true))
        });
        let users: Vec<_> = users.map(|workload| workload.resource.clone()).collect();
        let usage = signal.unit().format(last.value);
        let severity = match users.is_empty() {
            true => Severity::Low,
            false => Severity::Medium,
        };
        let evidence = Evidence::signal(claim.clone(), phrase!("volume usage: {usage}"));
        let mut symptom = Symptom::new(Cause::DiskFull, claim.clone(), severity, "The volume is full.")
            .since(Some(since))
            .evidence([evidence])
            .affects(users)
            .fix(Fix::new("Enlarge the claim. Deleting files also frees space, but loses their data.").edit(claim));
        symptom.signals.push((claim.clone(), signal));
        Some(symptom)
    })
}

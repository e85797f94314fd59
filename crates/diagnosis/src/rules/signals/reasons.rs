//! Reasons for failed requests about which a workload logs no new error.

use jiff::SignedDuration;
use opsdeck_api::{Phrase, phrase};

use super::{
    calls::has_started_before,
    origins::{Origin, SAME_START},
};
use crate::{
    facts::Index,
    logs::vocabulary::TEXTS,
    model::{Evidence, Fix, Verb, time::after},
    rules::routers::is_router,
    signals::MAX_SIGNAL_AGE,
};

const MIN_KILLS: u32 = 3;
/// A program that refuses requests for longer is not merely starting.
const MAX_START_TIME: SignedDuration = SignedDuration::from_mins(10);

pub(super) struct Reason {
    pub text: Phrase,
    pub quote: Option<Evidence>,
    pub fix: Fix,
}

pub(super) fn find(index: &Index<'_>, origin: &Origin<'_, '_>) -> Option<Reason> {
    killed_processes(index, origin)
        .or_else(|| rejected_configuration(index, origin))
        .or_else(|| missing_probe(index, origin))
}

/// At its memory limit, the kernel can kill a child process and leave the container running.
fn killed_processes(index: &Index<'_>, origin: &Origin<'_, '_>) -> Option<Reason> {
    let workload = origin.workload;
    workload.containers().find_map(|container| {
        let name = &container.name;
        let limit = &container.resources.as_ref()?.limits.as_ref()?.get("memory")?.0;
        let counts = index.cluster.log_counts.of_container(&workload.resource, name)?;
        let (_, kill) = counts.messages().find(|(_, it)| {
            it.pattern.total_since(origin.start) >= MIN_KILLS
                && index.age(it.latest.last) <= MAX_SIGNAL_AGE
                && TEXTS.kills.occur_in(&it.line().to_lowercase())
        })?;
        let quote = Evidence::log(workload.resource.clone(), kill.line()).in_container(name);
        Some(Reason {
            text: phrase!(
                "Processes in the container {name} are being killed, probably at its memory limit of {limit}."
            ),
            quote: Some(quote.at(Some(kill.latest.start))),
            fix: Fix::new("Raise the memory limit, or find out what uses the memory.").edit(&workload.resource),
        })
    })
}

/// A proxy that cannot reload its configuration keeps the addresses of pods that are gone.
fn rejected_configuration(index: &Index<'_>, origin: &Origin<'_, '_>) -> Option<Reason> {
    let own = &origin.workload.resource;
    if !is_router(origin.workload) {
        return None;
    }
    let containers = index.cluster.log_counts.containers(own);
    let errors = containers.flat_map(|(name, counts)| {
        let recent = counts.errors_since(after(origin.start, -SAME_START));
        recent.map(move |error| (name, error))
    });
    let ranked = errors.filter_map(|(name, error)| {
        let line = error.line().to_lowercase();
        let rank = TEXTS
            .rejected_configuration
            .iter()
            .position(|text| line.contains(text))?;
        Some((rank, name, error))
    });
    let (_, name, error) = ranked.min_by_key(|(rank, ..)| *rank)?;
    let quote = Evidence::log(own.clone(), error.line()).in_container(name);
    let advice =
        "Correct the setting that the error names. It can be in an annotation of any route, or in a ConfigMap.";
    Some(Reason {
        text: "The proxy cannot load its new configuration, so it keeps its old backends.".into(),
        quote: Some(quote.at(Some(error.latest.start))),
        fix: Fix::new(advice).command(Verb::Logs.of(own)),
    })
}

/// Without a probe, a pod gets requests as soon as its container has started.
fn missing_probe(index: &Index<'_>, origin: &Origin<'_, '_>) -> Option<Reason> {
    let workload = origin.workload;
    let has_probe = (workload.containers()).any(|it| it.readiness_probe.is_some() || it.startup_probe.is_some());
    let mut calls = index.cluster.log_counts.calls_to(&workload.resource);
    let is_starting = has_started_before(workload, origin.start)
        && index.age(origin.start) <= MAX_START_TIME
        && calls.any(|(_, call)| call.totals_since(origin.start).are_unanswered());
    (is_starting && !has_probe).then(|| Reason {
        text: "The new pods do not answer. They have no readiness probe, so they get requests anyway.".into(),
        quote: None,
        fix: Fix::new("Add a readiness probe, so that old pods serve until the new ones do.").edit(&workload.resource),
    })
}

//! The facts in the logs of a failing workload, of its neighbors, and of those that name it.

use std::collections::BTreeSet;

use jiff::Timestamp;
use opsdeck_api::phrase;

use super::{
    counted,
    runs::{self, Run},
};
use crate::{
    changes::topics::Topic,
    facts::{
        Index, Workload,
        pod::{ContainerView, containers, is_ready},
        pod_context::restarted_recently,
        selection::DNS_NAMESPACE,
        stores::is_store,
    },
    graph::claims::has_say,
    logs::{
        built_in::connection_fault,
        grouping::signature,
        judge::{self, is_incidental},
        summary::{LogFact, Summary},
    },
    model::{
        Cause, Evidence, ResourceRef, Symptom,
        clue::{self, Fact, Novelty, Order, Place, Specificity, Weight},
        text::{GAP, has_word, shorten_middle},
    },
};

/// The pods of a workload mostly log the same, and each log is parsed in every diagnosis.
const MAX_PODS: usize = 2;
const MAX_SUBJECTS: usize = 2;
const MAX_CALLEES: usize = 10;
const MAX_NEIGHBORS: usize = 10;
const MAX_OBSERVERS: usize = 5;
/// The facts of the failing workload leave one of the three places to another workload.
const MAX_OWN_FACTS_BESIDE_OTHERS: usize = 2;
/// The first error of a callee can be another one than the error that it repeats.
const MAX_FACTS_OF_CALLEES: usize = 2;
/// Beside a much better one, a fact needs the points of a warning that is new or names a failure.
const MIN_FURTHER_SCORE: i32 = 35;
const MAX_SCORE_BELOW_BEST: i32 = 12;
const MAX_QUOTE_CHARS: usize = 1000;

pub(super) fn facts(index: &Index<'_>, symptom: &Symptom) -> Vec<Fact> {
    let subjects = subjects(index, symptom);
    let of_subjects = subjects
        .iter()
        .flat_map(|workload| of_workload(index, workload, symptom.start()));
    let mut own = telling(of_subjects.collect());
    // Neither callees nor proxies can tell why a container has never run.
    let has_run = |workload: &&Workload<'_>| {
        let mut all = workload.pods.iter().flat_map(|pod| containers(pod));
        all.any(|container| container.is_running() || container.terminated().is_some())
    };
    if !subjects.is_empty() && !subjects.iter().any(has_run) {
        return own;
    }
    let mut others = of_callees(index, symptom, &subjects);
    others.truncate(if own.is_empty() { MAX_FACTS_OF_CALLEES } else { 1 });
    // A caller knows only that it has got no answer, so the message of the callee comes first.
    let lacks_reason = own.first().is_none_or(tells_of_callee);
    if lacks_reason
        && let Some(first) = others.first_mut()
        && first.traits.is_new()
    {
        let is_error = first.traits.weight >= Weight::Error;
        first.traits.order = if is_error { Order::First } else { Order::Explains };
        for fact in &mut own {
            fact.traits.order = Order::Unknown;
        }
    }
    if lacks_reason {
        others.extend(of_observers(index, symptom, &subjects));
    }
    let has_error = own.iter().chain(&others).any(|it| it.traits.weight >= Weight::Error);
    if !has_error && (symptom.cause.is_measured() || symptom.cause == Cause::UnknownCause) {
        others.extend(of_neighbors(index, symptom, &subjects));
    }
    if !others.is_empty() {
        own.truncate(MAX_OWN_FACTS_BESIDE_OTHERS);
    }
    // With the same points, the reason comes before its effect.
    others.append(&mut own);
    others
}

/// Returns the workloads whose logs are those of a problem.
fn subjects<'i, 'a>(index: &'i Index<'a>, symptom: &Symptom) -> Vec<&'i Workload<'a>> {
    if let Some(workload) = index.workload(&symptom.resource) {
        return vec![workload];
    }
    let backends = index.with_backends(&symptom.resource);
    let workloads = backends
        .iter()
        .chain(&symptom.affected)
        .filter_map(|it| index.workload(it));
    workloads.take(MAX_SUBJECTS).collect()
}

/// Returns the facts of the failing containers of a workload, or else those of its ready pods.
fn of_workload(index: &Index<'_>, workload: &Workload<'_>, start: Option<Timestamp>) -> Vec<Fact> {
    let has_log = |container: &ContainerView<'_>| index.cluster.logs.runs(&container.reference()).is_some();
    let is_failing = |container: &ContainerView<'_>| {
        let is_done = container.has_completed() && (container.is_init || container.status.restart_count == 0);
        !is_done && (!container.status.ready || restarted_recently(index, container))
    };
    let mut facts = Vec::new();
    let pods = workload.pods.iter().map(|pod| {
        let failing = containers(pod).filter(|container| is_failing(container) && has_log(container));
        failing.collect::<Vec<_>>()
    });
    for container in pods.filter(|failing| !failing.is_empty()).take(MAX_PODS).flatten() {
        let run = if restarted_recently(index, &container) {
            Run::Ended
        } else {
            Run::latest(&container)
        };
        facts.extend(of_container(&container, &runs::log(index, &container, run).summary));
    }
    if facts.is_empty() {
        facts = counted::facts(index.cluster, &workload.resource, start);
    }
    // A recording can have the whole logs of ready pods, and lines without times are not counted.
    if facts.is_empty() && !counted::has_messages(index.cluster, &workload.resource) {
        let ready = workload.pods.iter().filter(|pod| is_ready(pod)).take(MAX_PODS);
        for container in ready.flat_map(|pod| containers(pod)).filter(ContainerView::is_running) {
            facts.extend(of_container(&container, &runs::read(index, &container, false).summary));
        }
    }
    facts
}

fn of_container(container: &ContainerView<'_>, log: &Summary) -> Vec<Fact> {
    let evidence =
        |text: String| Evidence::log(ResourceRef::of(container.pod), text).in_container(&container.status.name);
    of_log(log, evidence)
}

/// Returns the facts of one log. `evidence` gives a text its source.
pub(crate) fn of_log(log: &Summary, evidence: impl Fn(String) -> Evidence) -> Vec<Fact> {
    let fact = |fact: &LogFact| Fact {
        evidence: evidence(shorten(&log.quote(fact))).at(fact.first_time),
        count: fact.count,
        last_time: fact.last_time,
        traits: fact.traits,
    };
    log.distinct().take(super::MAX_CLUES).map(fact).collect()
}

/// Ranks facts, adds up those that several pods have logged, and drops those that tell little.
pub(crate) fn telling(mut facts: Vec<Fact>) -> Vec<Fact> {
    clue::rank(&mut facts, |fact| fact.traits);
    let best = facts.first().map_or(0, |fact| fact.traits.score());
    let min_score = (best - MAX_SCORE_BELOW_BEST).clamp(1, MIN_FURTHER_SCORE);
    let mut kept: Vec<(u64, Fact)> = Vec::new();
    for fact in facts {
        let key = signature(&fact.evidence.text);
        let is_repeated = |(other, of): &&mut (u64, Fact)| *other == key && of.evidence.object != fact.evidence.object;
        if let Some((_, same)) = kept.iter_mut().find(is_repeated) {
            same.count += fact.count;
            same.evidence.time = same.evidence.time.into_iter().chain(fact.evidence.time).min();
            same.last_time = same.last_time.max(fact.last_time);
        } else if fact.traits.score() >= min_score {
            kept.push((key, fact));
        }
    }
    kept.into_iter().map(|(_, fact)| fact).collect()
}

/// Returns whether an error leaves the reason to another workload.
fn tells_of_callee(fact: &Fact) -> bool {
    is_failed_call(&fact.evidence.text) || fact.traits.specificity < Specificity::Reason
}

pub(crate) fn is_failed_call(message: &str) -> bool {
    let text = message.to_lowercase();
    let is_unanswered = connection_fault(&text).is_some();
    let has_status = ["500", "502", "503", "504"]
        .iter()
        .any(|status| has_word(&text, status));
    is_unanswered || has_status
}

/// Returns the messages of the called workloads that were not always there, the best one first.
fn of_callees(index: &Index<'_>, symptom: &Symptom, subjects: &[&Workload<'_>]) -> Vec<Fact> {
    let mut callees: BTreeSet<ResourceRef> = subjects.iter().flat_map(|workload| index.callees(workload)).collect();
    let named = symptom.possible_causes().chain(&symptom.blames);
    callees.extend(named.flat_map(|object| index.with_backends(object)));
    // Any team can name a foreign Service in its variables, and must not get its log for that.
    callees.retain(|callee| has_say(&symptom.resource, callee) && subjects.iter().all(|it| it.resource != *callee));
    let (mut facts, topic) = (Vec::new(), Topic::of(symptom));
    for callee in callees
        .iter()
        .filter_map(|callee| index.workload(callee))
        .take(MAX_CALLEES)
    {
        for mut fact in of_workload(index, callee, symptom.start()) {
            let traits = fact.traits;
            // Many servers warn once at their start.
            let is_repeated = traits.weight >= Weight::Hint && fact.count > 1;
            let is_present = traits.novelty != Novelty::Usual && traits.order != Order::Passed && !traits.has_ended;
            // A message from before the problem cannot be one of its effects.
            let came_first = traits.is_new() && traits.weight >= Weight::Error && fact.evidence.time < symptom.start();
            let is_on_topic = topic.is_some() && Topic::of_line(&fact.evidence.text) == topic;
            if is_present
                && (traits.is_new() || is_repeated || traits.weight >= Weight::Error)
                && (came_first || is_on_topic || !is_incidental(&fact.evidence.text))
            {
                (fact.traits.place, fact.traits.order) = (Place::Callee, Order::Unknown);
                fact.evidence.source = phrase!("log of {}", callee.resource);
                facts.push(fact);
            }
        }
    }
    telling(facts)
}

/// Returns the best new message of the callers, and of the other clients of a queue or a store.
fn of_neighbors(index: &Index<'_>, symptom: &Symptom, subjects: &[&Workload<'_>]) -> Option<Fact> {
    let callees = subjects.iter().flat_map(|workload| index.callees(workload));
    let stores = callees.filter(|callee| index.workload(callee).is_some_and(is_store));
    let called: Vec<_> = stores.chain(subjects.iter().map(|it| it.resource.clone())).collect();
    let mut neighbors: BTreeSet<&ResourceRef> = called.iter().flat_map(|it| index.callers(it)).collect();
    // The messages of an affected workload are effects of the problem.
    neighbors.retain(|it| {
        it.namespace == symptom.resource.namespace && !called.contains(*it) && !symptom.affected.contains(*it)
    });
    let mut facts = Vec::new();
    for neighbor in neighbors.into_iter().take(MAX_NEIGHBORS) {
        for mut fact in counted::facts(index.cluster, neighbor, symptom.start()) {
            let text = &fact.evidence.text;
            let is_news = fact.traits.is_new() && fact.traits.order != Order::Passed;
            if is_news && !is_incidental(text) && !is_failed_call(text) {
                (fact.traits.place, fact.traits.order) = (Place::Neighbor, Order::Unknown);
                // The page of an incident cannot tell the workload of such a pod.
                fact.evidence = Evidence::log(neighbor.clone(), text.clone()).at(fact.evidence.time);
                facts.push(fact);
            }
        }
    }
    telling(facts).into_iter().next()
}

/// Returns the best error of a proxy or a controller that names the failing object.
fn of_observers(index: &Index<'_>, symptom: &Symptom, subjects: &[&Workload<'_>]) -> Option<Fact> {
    let object = &symptom.resource;
    let services = subjects.iter().flat_map(|workload| &workload.services);
    let mut names: BTreeSet<&str> = services
        .filter_map(|service| service.metadata.name.as_deref())
        .collect();
    names.insert(&object.name);
    let names_object = |text: &str| {
        let has_place = object.namespace.is_empty() || has_word(text, &object.namespace);
        has_place
            && names
                .iter()
                .any(|name| *name != object.namespace && has_word(text, name))
    };
    // A rule has found these lines, and has checked who can write them.
    let is_foreign = |pod: &ResourceRef| {
        let mut pods = subjects.iter().flat_map(|workload| &workload.pods);
        !pods.any(|own| ResourceRef::of(*own) == *pod)
    };
    let quoted = symptom
        .evidence
        .iter()
        .filter(|it| it.is_from_log() && names_object(&it.text) && is_foreign(&it.object));
    let mut facts: Vec<Fact> = quoted
        .map(|it| Fact::new(it.clone(), judge::message(&it.text)))
        .collect();
    for fact in &mut facts {
        fact.traits.place = Place::Observer;
    }

    // Another team could put any text into the incident.
    let counts = &index.cluster.log_counts;
    let trusted = BTreeSet::from([object.namespace.as_str(), DNS_NAMESPACE]);
    let observers = trusted
        .into_iter()
        .flat_map(|namespace| counts.with_errors_in(namespace))
        .filter(|observer| {
            let mut errors = counts.open_errors(observer);
            *observer != object
                && !symptom.affected.contains(observer)
                && errors.any(|error| names_object(error.line()))
        });
    for observer in observers.filter_map(|it| index.workload(it)).take(MAX_OBSERVERS) {
        for mut fact in of_workload(index, observer, symptom.start()) {
            if fact.traits.weight >= Weight::Hint && !fact.traits.has_ended && names_object(&fact.evidence.text) {
                (fact.traits.place, fact.traits.order) = (Place::Observer, Order::Unknown);
                fact.evidence.source = phrase!("log of {}", observer.resource);
                facts.push(fact);
            }
        }
    }
    telling(facts).into_iter().next()
}

/// Shortens a quote. Replaces tabs, which separate the fields in the logs of zap and Envoy.
pub(crate) fn shorten(text: &str) -> String {
    shorten_middle(&text.replace('\t', " "), MAX_QUOTE_CHARS - GAP.len())
}

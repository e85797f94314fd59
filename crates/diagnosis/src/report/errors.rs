//! Finds the first occurrence of each error that a finding quotes, with its release.

use std::{collections::BTreeMap, sync::Arc};

use jiff::Timestamp;
use opsdeck_api::{clue::ClueReason, diagnosis::EvidenceOrigin, stored_log::PodRelease};
use serde_json::Value;

use crate::{
    clues::runs,
    facts::{
        Index, Workload,
        metadata::{COMMIT_ANNOTATION, created, name},
        pod::{containers, is_ready},
        revisions::{self, Revision},
    },
    logs::{
        grouping::signature,
        lines::split_time,
        occurrence::{Occurrence, find_last_trace, find_quote},
        traces,
    },
    model::{ContainerRef, ResourceRef, Symptom, clue::Clue},
};

/// The pods of a workload mostly log the same.
const MAX_PODS: usize = 3;
const MAX_ERRORS_PER_NAMESPACE: usize = 3;
/// An incident has no room for the errors of more namespaces.
const MAX_NAMESPACES: usize = 16;

/// An error as it first appeared, or the end of a log without one.
#[derive(Clone, Debug, PartialEq)]
pub struct FirstError {
    pub workload: ResourceRef,
    pub container: ContainerRef,
    pub is_previous: bool,
    /// The container was ready, so the lines around the error are about other requests.
    pub while_ready: bool,
    /// The first line of the quote.
    pub message: String,
    pub time: Option<Timestamp>,
    pub count: u32,
    pub occurrence: Arc<Occurrence>,
    /// The number of lines that were read.
    pub total_lines: usize,
    pub release: Option<PodRelease>,
    pub earlier_release: Option<PodRelease>,
}

/// A text from the log of an object.
#[derive(Clone, Copy)]
pub(super) struct Quote<'a> {
    /// A pod or a workload.
    pub object: &'a ResourceRef,
    pub text: &'a str,
    pub count: u32,
}

/// Returns the quotes of a symptom, the deciding one first. An error that was also there before
/// counts only if there is no other, because a metric can lag behind the log.
pub(super) fn quotes<'a>(symptom: &'a Symptom, clues: &'a [Clue]) -> impl Iterator<Item = Quote<'a>> {
    let clues = clues.iter().filter(|clue| clue.origin == EvidenceOrigin::Log);
    let counted = clues.clone();
    let facts = symptom.evidence.iter().filter(|fact| fact.is_from_log());
    let facts = facts.map(move |fact| {
        let same = counted.clone().find(|it| key(&it.text) == key(&fact.text));
        Quote {
            object: &fact.object,
            text: &fact.text,
            count: same.map_or(1, |clue| clue.count),
        }
    });
    let is_usual = |clue: &Clue| clue.reasons.contains(&ClueReason::AlsoWhenHealthy);
    let has_other = facts.clone().next().is_some() || !clues.clone().all(is_usual);
    let clues = clues.filter(move |clue| !has_other || !is_usual(clue));
    facts.chain(clues.map(|clue| Quote {
        object: &clue.object,
        text: &clue.text,
        count: clue.count,
    }))
}

/// Returns the errors of the quotes about `subject`. Without any, returns the lines around a quote,
/// or the end of the first of `logs`.
pub(super) fn of<'q>(
    index: &Index<'_>,
    subject: &ResourceRef,
    quotes: impl Iterator<Item = Quote<'q>>,
    logs: &[ContainerRef],
) -> Vec<FirstError> {
    let (mut errors, mut without_error) = (Vec::new(), None);
    let mut tried = BTreeMap::<&str, Vec<u64>>::new();
    for quote in quotes {
        let namespace = quote.object.namespace.as_str();
        if tried.len() == MAX_NAMESPACES && !tried.contains_key(namespace) {
            continue;
        }
        let keys = tried.entry(namespace).or_default();
        // One error can be quoted by its heading and by its exception.
        if keys.len() == 2 * MAX_ERRORS_PER_NAMESPACE || keys.contains(&key(quote.text)) {
            continue;
        }
        keys.push(key(quote.text));
        let Some(workload) = workload_of(index, quote.object).or_else(|| index.workload(subject)) else {
            continue;
        };
        match in_runs(index, workload, quote) {
            Some(error) if !error.occurrence.error.is_empty() => errors.push(error),
            other => {
                errors.extend(in_samples(index, workload, quote));
                without_error = without_error.or(other);
            }
        }
    }
    if errors.is_empty() {
        let end = logs.iter().find_map(|container| end_of(index, container));
        let has_trace = end.as_ref().is_some_and(|end| !end.occurrence.error.is_empty());
        errors.extend(if has_trace { end } else { without_error.or(end) });
    }
    for error in errors.iter_mut().filter(|it| !it.occurrence.error.is_empty()) {
        add_releases(index, error);
    }
    errors
}

fn key(quote: &str) -> u64 {
    signature(quote.lines().next().unwrap_or_default())
}

fn workload_of<'i, 'a>(index: &'i Index<'a>, object: &ResourceRef) -> Option<&'i Workload<'a>> {
    let has_pod = |workload: &&Workload<'_>| workload.pods.iter().any(|pod| name(&pod.metadata) == object.name);
    let own = index.workload(object);
    own.or_else(|| index.workloads_in(&object.namespace).find(has_pod))
}

/// Searches the logs of the failing containers. The previous run comes first, because it is older.
fn in_runs(index: &Index<'_>, workload: &Workload<'_>, quote: Quote<'_>) -> Option<FirstError> {
    let mut pods = workload.pods.clone();
    pods.sort_by_key(|pod| (name(&pod.metadata) != quote.object.name, is_ready(pod)));
    let all = pods.into_iter().take(MAX_PODS).flat_map(containers);
    let mut read = all.filter(|container| index.cluster.logs.runs(&container.reference()).is_some());
    read.find_map(|container| {
        [true, false].into_iter().find_map(|is_previous| {
            let log = runs::read(index, &container, is_previous);
            let (position, is_error) = find_quote(log.summary.records(), quote.text)?;
            let while_ready = !is_previous && container.status.ready;
            let container = container.reference();
            let (times, texts) = timed(log.lines, index.cluster.logs.times(&container, is_previous));
            let occurrence = if is_error {
                Occurrence::of_error(&texts, position)
            } else {
                Occurrence::of_end(log.lines, Some(position))
            };
            Some(FirstError {
                is_previous,
                while_ready,
                time: times.get(position).copied().flatten(),
                total_lines: log.lines.len(),
                ..FirstError::new(workload, container, quote, occurrence.into())
            })
        })
    })
}

fn in_samples(index: &Index<'_>, workload: &Workload<'_>, quote: Quote<'_>) -> Option<FirstError> {
    let mut all = index.cluster.log_counts.containers(&workload.resource);
    all.find_map(|(name, counts)| {
        let sampled = counts.first_occurrence(|example| key(example) == key(quote.text))?;
        let container = ContainerRef::new(&workload.resource.namespace, &sampled.pod, name);
        Some(FirstError {
            while_ready: true,
            time: Some(sampled.time),
            ..FirstError::new(workload, container, quote, sampled.occurrence.clone())
        })
    })
}

fn end_of(index: &Index<'_>, container: &ContainerRef) -> Option<FirstError> {
    let runs = index.cluster.logs.runs(container)?.into_iter().zip([true, false]);
    let (lines, is_previous) = runs.into_iter().find(|(lines, _)| !lines.is_empty())?;
    let pod = ResourceRef::new("Pod", &container.namespace, &container.pod);
    let workload = workload_of(index, &pod)?;
    let mut own = workload.pods.iter().filter(|it| name(&it.metadata) == pod.name);
    let has_failed = is_previous || own.any(|pod| !is_ready(pod));
    let (times, texts) = timed(lines, index.cluster.logs.times(container, is_previous));
    // A program can crash with a stack trace in which the rules see no error.
    let position = has_failed.then(|| find_last_trace(&texts)).flatten();
    let occurrence = match position {
        Some(position) => Occurrence::of_error(&texts, position),
        None => Occurrence::of_end(lines, None),
    };
    let text = traces::read(&occurrence.error).map(|it| it.error).unwrap_or_default();
    let quote = Quote {
        object: &pod,
        text: &text,
        count: 1,
    };
    Some(FirstError {
        is_previous,
        time: position.and_then(|position| *times.get(position)?),
        total_lines: lines.len(),
        ..FirstError::new(workload, container.clone(), quote, occurrence.into())
    })
}

/// Returns the times and the texts of lines. In a recording, each line can begin with its time,
/// which would hide the indentation of a stack trace.
fn timed<'a>(lines: &'a [String], known: &[Option<Timestamp>]) -> (Vec<Option<Timestamp>>, Vec<&'a str>) {
    let lines = lines.iter().map(String::as_str);
    if known.is_empty() {
        return lines.map(split_time).unzip();
    }
    (known.to_vec(), lines.collect())
}

fn add_releases(index: &Index<'_>, error: &mut FirstError) {
    let Some(workload) = index.workload(&error.workload) else {
        return;
    };
    let (revisions, pod_name) = (revisions::of(index, workload), &error.container.pod);
    // The pods of a StatefulSet keep their names, so a later pod can be of another revision.
    let mut pods = workload.pods.iter().filter(|pod| name(&pod.metadata) == pod_name);
    let pod = pods.find(|pod| error.time.is_none() || created(&pod.metadata) <= error.time);
    let is_own = |revision: &Revision<'_>| match pod {
        Some(pod) => revision.has_pod(pod),
        None => pod_name
            .rsplit_once('-')
            .is_some_and(|(owner, _)| owner == revision.name),
    };
    let Some(position) = revisions.iter().position(is_own) else {
        return;
    };
    let release = |revision: &Revision<'_>| release(revision, &error.container.container);
    let own = &revisions[position];
    // A rollback gives the earlier revision a higher number.
    let renumbered = own.number.and_then(|number| {
        let mut later = revisions[..position].iter();
        later.find(|revision| revision.has_had_number(number - 1))
    });
    let has_failed = |it: &Revision<'_>| it.was_at_fault || (workload.is_batch() && !it.works);
    let earlier = (renumbered.into_iter().chain(&revisions[position + 1..])).find(|it| !has_failed(it));
    let (own, earlier) = (release(own), earlier.and_then(release));
    let code = |release: &PodRelease| (release.image.clone(), release.commit.clone());
    error.earlier_release = earlier.filter(|earlier| own.as_ref().is_some_and(|own| code(own) != code(earlier)));
    error.release = own;
}

fn release(revision: &Revision<'_>, container: &str) -> Option<PodRelease> {
    let template = revision.template()?;
    let lists = ["containers", "initContainers"].map(|list| template["spec"][list].as_array());
    let mut all = lists.into_iter().flatten().flatten();
    let image = &all.find(|it| it["name"] == container)?["image"];
    // The annotation is about the application, and not about its sidecars.
    let commit = if *image == template["spec"]["containers"][0]["image"] {
        &template["metadata"]["annotations"][COMMIT_ANNOTATION]
    } else {
        &Value::Null
    };
    Some(PodRelease {
        revision: revision.number,
        image: image.as_str()?.to_owned(),
        commit: commit.as_str().map(str::to_owned),
    })
}

impl FirstError {
    fn new(workload: &Workload<'_>, container: ContainerRef, quote: Quote<'_>, occurrence: Arc<Occurrence>) -> Self {
        Self {
            workload: workload.resource.clone(),
            container,
            is_previous: false,
            while_ready: false,
            message: quote.text.lines().next().unwrap_or_default().trim().to_owned(),
            time: None,
            count: quote.count,
            total_lines: occurrence.lines().count(),
            occurrence,
            release: None,
            earlier_release: None,
        }
    }
}

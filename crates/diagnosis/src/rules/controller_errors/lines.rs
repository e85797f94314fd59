//! Reads the errors about other objects from the logs of ready pods.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp, tz::Offset};

use super::{MAX_PAUSE, MIN_REPETITIONS, subjects::Subjects};
use crate::{
    facts::{
        Index, Workload,
        metadata::namespaced_name,
        pod::{ContainerView, containers, is_ready},
    },
    logs::{
        judge,
        lines::{Line, split_time},
        records::Record,
        vocabulary::TEXTS,
    },
    model::{Evidence, ResourceRef, clue::Weight, time::after},
};

/// The most lines of a container that are read, from its last one.
const MAX_LINES: usize = 300;
/// A controller that has just started does not know all objects yet.
const START_TIME: SignedDuration = SignedDuration::from_mins(1);

/// The errors of one controller about one object, since its last other line about it.
#[derive(Debug)]
pub(super) struct Error {
    pub subject: ResourceRef,
    /// The last line, with its time.
    pub quote: Evidence,
    pub count: usize,
    pub first: Option<Timestamp>,
    /// The last time at which the error is known to go on.
    pub last: Option<Timestamp>,
    /// True if the line has the form that controllers use.
    pub has_controller_form: bool,
    /// True if the controller will not try again by itself.
    pub is_rejection: bool,
}

/// The way in which a controller goes on after an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    Retried,
    Rejected,
}

/// Returns the workloads with a ready pod whose log was read, or is sampled.
pub(super) fn logged_workloads<'i, 'a>(index: &'i Index<'a>) -> Vec<&'i Workload<'a>> {
    let pods: BTreeSet<(&str, &str)> = index.cluster.logs.pods().collect();
    let namespaces: BTreeSet<&str> = pods.iter().map(|(namespace, _)| *namespace).collect();
    let near = namespaces.into_iter().flat_map(|it| index.workloads_in(it));
    let read = near.filter(|workload| {
        let mut ready = workload.pods.iter().filter(|pod| is_ready(pod));
        ready.any(|pod| pods.contains(&namespaced_name(&pod.metadata)))
    });
    let counts = &index.cluster.log_counts;
    let sampled = counts
        .workloads()
        .filter(|it| counts.containers(it).any(|(_, it)| it.has_errors()));
    let all = read.chain(sampled.filter_map(|it| index.workload(it)));
    let distinct: BTreeMap<_, _> = all.map(|workload| (&workload.resource, workload)).collect();
    distinct.into_values().collect()
}

pub(super) fn errors(index: &Index<'_>, controller: &Workload<'_>, subjects: &Subjects<'_, '_>) -> Vec<Error> {
    let mut errors = BTreeMap::new();
    let ready = controller.pods.iter().filter(|pod| is_ready(pod));
    for container in ready.flat_map(|pod| containers(pod)) {
        for error in of_log(index, &container, subjects) {
            errors.entry(error.subject.clone()).or_insert(error);
        }
    }
    for error in of_samples(index, controller, subjects) {
        errors.entry(error.subject.clone()).or_insert(error);
    }
    errors.into_values().collect()
}

/// Returns None unless a line is an error that can last.
fn judge_line(line: &str) -> Option<Fault> {
    let weight = judge::weight_of(&Record::of(line));
    if weight < Weight::Notice {
        return None;
    }
    let lower = line.to_lowercase();
    let is_rejection = judge::is_rejection(line);
    let is_error = weight >= Weight::Error || (is_rejection && lower.contains("warn"));
    if !is_error || TEXTS.passing.occur_in(&lower) {
        return None;
    }
    // controller-runtime tries again after each error that it logs.
    if is_rejection && !lower.contains("reconciler error") {
        Some(Fault::Rejected)
    } else {
        Some(Fault::Retried)
    }
}

fn has_controller_form(line: &str) -> bool {
    let header = line.strip_prefix(['E', 'W']).and_then(|rest| rest.split_once(' '));
    let is_klog = header.is_some_and(|(day, _)| day.len() == "0131".len() && day.parse::<u16>().is_ok());
    is_klog || TEXTS.controller_marks.occur_in(&line.to_lowercase())
}

fn of_log(index: &Index<'_>, container: &ContainerView<'_>, subjects: &Subjects<'_, '_>) -> Vec<Error> {
    let reference = container.reference();
    let [_, lines] = index.cluster.logs.runs(&reference).unwrap_or_default();
    let times = index.cluster.logs.times(&reference, false);
    let has_started = container.started_at().map(|time| after(time, START_TIME));
    let mut errors: BTreeMap<ResourceRef, Error> = BTreeMap::new();
    for (position, line) in lines.iter().enumerate().skip(lines.len().saturating_sub(MAX_LINES)) {
        let (time, text) = split_time(line);
        let fault = judge_line(text);
        // Searching for names in all lines would be slow.
        if errors.is_empty() && fault.is_none() {
            continue;
        }
        let Some(subject) = subjects.named_in(text) else {
            continue;
        };
        let Some(fault) = fault else {
            // Controllers also log the start of each attempt, which ends nothing.
            if TEXTS.handled.occur_in(&text.to_lowercase()) {
                errors.remove(&subject);
            }
            continue;
        };
        let recorded = times.get(position).copied().flatten();
        let time = recorded.or(time).or_else(|| klog_time(text, index.now));
        let earlier = errors.remove(&subject);
        let quote = Evidence::log(ResourceRef::of(container.pod), Line::parse(text).readable().to_owned());
        let error = Error {
            subject: subject.clone(),
            quote: quote.in_container(&container.status.name).at(time),
            count: earlier.as_ref().map_or(0, |it| it.count) + 1,
            first: earlier.map_or(time, |it| it.first),
            last: time,
            has_controller_form: has_controller_form(text),
            is_rejection: fault == Fault::Rejected && time > has_started,
        };
        errors.insert(subject, error);
    }
    errors.into_values().collect()
}

/// Reads the start of `E0131 09:54:00.000112`. It has no year or zone, and containers run in UTC.
fn klog_time(line: &str, now: Timestamp) -> Option<Timestamp> {
    let (day, rest) = line.strip_prefix(['E', 'W'])?.split_once(' ')?;
    let (month, day) = day.split_at_checked(2)?;
    let year = Offset::UTC.to_datetime(now).year();
    let time: Timestamp = format!("{year}-{month}-{day}T{}Z", rest.split(' ').next()?)
        .parse()
        .ok()?;
    (time <= now).then_some(time)
}

/// Returns the errors that go on in the sampled lines, of which only one example is kept.
fn of_samples(index: &Index<'_>, controller: &Workload<'_>, subjects: &Subjects<'_, '_>) -> Vec<Error> {
    let mut errors = Vec::new();
    for (container, counts) in index.cluster.log_counts.containers(&controller.resource) {
        let Some(end) = counts.read_until.values().max().copied() else {
            continue;
        };
        let period = after(index.now, -MAX_PAUSE)..end;
        // A controller can work on other objects between two attempts.
        for pattern in counts.errors_since(period.start).map(|it| it.pattern) {
            let text = &pattern.example;
            if pattern.goes_on(period.clone(), MIN_REPETITIONS)
                && let Some(subject) = subjects.named_in(text)
                && judge_line(text).is_some()
            {
                let quote = Evidence::log(controller.resource.clone(), Line::parse(text).readable().to_owned());
                errors.push(Error {
                    subject,
                    quote: quote.in_container(container),
                    count: MIN_REPETITIONS,
                    first: Some(pattern.time),
                    last: Some(end),
                    has_controller_form: has_controller_form(text),
                    is_rejection: false,
                });
            }
        }
    }
    errors
}

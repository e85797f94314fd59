//! The newest kind of line in the logs of the pods that a fix ends.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use opsdeck_api::{phrase, remark::RemarkKind};

use crate::{
    facts::{
        Workload,
        metadata::{created, name},
        pod::{ContainerView, containers, is_active},
        sources::is_output,
    },
    logs::{
        built_in,
        lines::split_time,
        messages::Messages,
        pattern::Adviser,
        records::{Record, records},
        requests::Request,
        sampled::{Problem, problem},
        stacks::is_stack_frame,
        vocabulary::TERMS,
    },
    model::{ResourceRef, remark::Remark, settings::words, time::TIME_TOLERANCE},
    remedies::surroundings::Surroundings,
    signals::log_counts::wordings::{Example, is_message, wording_of},
};

/// A line that one run logs this often is no message of its start.
const MIN_REPEATS: u32 = 3;
/// The exit codes after SIGKILL and SIGTERM. Such a run has not ended with an error of its own.
const KILLED: [i32; 2] = [137, 143];

/// The lines of a container from before the change.
#[derive(Default)]
struct Baseline {
    wordings: BTreeSet<u64>,
    is_read: bool,
    /// Without an earlier start, each usual line of a start would seem new.
    has_start: bool,
}

pub(super) fn remarks(around: &Surroundings<'_, '_>, errors: &[&str]) -> Vec<Remark> {
    let mut remarks = Vec::new();
    for workload in &around.workloads {
        let mut by_name = BTreeMap::<&str, Vec<ContainerView<'_>>>::new();
        let pods = workload.pods.iter().filter(|pod| is_active(pod));
        for container in pods
            .flat_map(|pod| containers(pod))
            .filter(|it| !it.is_init || it.is_running())
        {
            by_name.entry(&container.status.name).or_default().push(container);
        }
        remarks.extend(
            by_name
                .values()
                .filter_map(|replicas| newest(around, workload, replicas, errors)),
        );
    }
    remarks
}

/// `replicas` are the containers of one name in the pods of a workload.
fn newest(
    around: &Surroundings<'_, '_>,
    workload: &Workload<'_>,
    replicas: &[ContainerView<'_>],
    errors: &[&str],
) -> Option<Remark> {
    let (own, container_name) = (&workload.resource, &replicas.first()?.status.name);
    let changed = around.changed;
    let counts = around.cluster.log_counts.of_container(own, container_name);
    let mut baseline = Baseline::default();
    let mut examples = Vec::new();
    if let Some(counts) = counts {
        baseline.wordings.extend(counts.wordings.seen_before(changed));
        baseline.has_start = counts.wordings.complete_since.is_some_and(|time| time < changed);
        baseline.is_read = !baseline.wordings.is_empty() || counts.start().is_some_and(|time| time < changed);
        examples.clone_from(&counts.wordings.examples);
    }
    let (mut last_words, mut before_crash) = (BTreeSet::new(), BTreeSet::new());
    for container in replicas {
        for is_previous in [true, false] {
            let mut run = read_run(around, container, is_previous, changed, &mut baseline);
            let was_killed = container.terminated().is_some_and(|it| KILLED.contains(&it.exit_code));
            if (is_previous || !container.is_running()) && !was_killed {
                let (before, last) = run.split_at(start_of_crash(&run, errors));
                before_crash.extend(before.iter().map(|it| it.wording));
                last_words.extend(last.iter().map(|it| it.wording));
            }
            examples.append(&mut run);
        }
    }

    let is_varied = counts.is_some_and(|it| it.wordings.is_full());
    let mut first_lines = BTreeMap::new();
    for (position, example) in examples.iter().enumerate() {
        let sampled = counts.and_then(|it| it.wordings.first_seen(example.wording));
        first_lines
            .entry(example.wording)
            .or_insert((sampled.unwrap_or(example.time), position));
    }
    // Without an error, the incident quotes the last line, which can be one of a series.
    let is_own = |it: &&Example| is_shown(it, errors) && (is_error(it) || !before_crash.contains(&it.wording));
    let own_errors: Vec<_> = examples.iter().filter(is_own).collect();
    // A program logs one failure in several lines, of which the incident quotes one.
    let is_of_own_error = |example: &Example| {
        let is_beside =
            |own: &&Example| own.pod == example.pod && own.time.duration_since(example.time).abs().as_secs() < 1;
        last_words.contains(&example.wording)
            || own_errors.iter().any(|it| it.wording == example.wording)
            || (is_error(example) && own_errors.iter().any(is_beside))
    };
    let container_of = |example: &Example| replicas.iter().find(|it| name(&it.pod.metadata) == example.pod);
    let is_remark = |example: &&Example| {
        let Some(container) = container_of(example) else {
            return false;
        };
        let was_running = baseline.is_read && container.started_at().is_some_and(|time| time < changed);
        let is_unusual = baseline.has_start || (was_running && !is_varied) || example.count >= MIN_REPEATS;
        let is_news = if is_of_own_error(example) {
            tells_version_of_data(&example.line)
        } else {
            is_unusual
        };
        is_news
            && around.ends(workload, container.pod)
            && example.line.contains(char::is_alphabetic)
            && is_output(&example.line)
            && !is_stack_frame(&example.line)
            && !baseline.wordings.contains(&example.wording)
    };
    // Without an earlier start to compare, a series that ends with the start is that of its
    // workers.
    let is_of_start = |example: &Example| {
        let start = container_of(example).and_then(ContainerView::started_at);
        let is_early = |start: Timestamp| example.time > start && example.time.duration_since(start) <= TIME_TOLERANCE;
        !baseline.has_start
            && !is_of_own_error(example)
            && !Messages::Migrations.matches(&example.line)
            && !tells_version_of_data(&example.line)
            && start.is_some_and(|start| is_early(start) && around.index.age(start) > 3 * TIME_TOLERANCE)
    };
    let candidates = examples.iter().filter(is_remark);
    let example = candidates.max_by_key(|it| (!is_of_start(it), first_lines[&it.wording], it.time))?;
    let source = if is_of_own_error(example) {
        phrase!("The error of pod {} speaks of the version of the data", example.pod)
    } else if baseline.is_read {
        phrase!("New in the log of pod {}, which this fix ends", example.pod)
    } else {
        phrase!("Repeated in the log of pod {}, which this fix ends", example.pod)
    };
    Some(Remark {
        id: format!("log of {container_name} of {own}"),
        kind: RemarkKind::Log,
        reporter: String::new(),
        object: ResourceRef::new("Pod", &own.namespace, &example.pod),
        source,
        is_routine: is_of_start(example),
        quote: example.line.clone(),
        quotes_config_map: false,
        time: Some(example.time),
    })
}

/// Returns the records of one run since the change, and adds the earlier ones to the baseline.
fn read_run(
    around: &Surroundings<'_, '_>,
    container: &ContainerView<'_>,
    is_previous: bool,
    changed: Timestamp,
    baseline: &mut Baseline,
) -> Vec<Example> {
    let (logs, reference) = (&around.cluster.logs, container.reference());
    let lines = logs.runs(&reference).unwrap_or_default()[usize::from(!is_previous)];
    let times = logs.times(&reference, is_previous);
    let mut counts = BTreeMap::<u64, u32>::new();
    let mut examples = Vec::new();
    for record in records(lines.iter().map(String::as_str)) {
        let (stamp, line) = split_time(&lines[record.position]);
        if !is_message(line, Request::of(line)) {
            continue;
        }
        let time = times.get(record.position).copied().flatten().or(stamp);
        let time = time.or(created(&container.pod.metadata)).unwrap_or(changed);
        let wording = wording_of(&record);
        if time < changed {
            baseline.wordings.insert(wording);
            baseline.is_read = true;
            continue;
        }
        let count = counts.entry(wording).or_default();
        *count += 1;
        examples.push(Example {
            wording,
            pod: reference.pod.clone(),
            line: line.into(),
            time,
            count: *count,
        });
    }
    examples
}

/// Returns the position of the error with which a run has ended. In a language that Opsdeck does
/// not know, that is the last line, unless it is one of a series.
fn start_of_crash(run: &[Example], errors: &[&str]) -> usize {
    let own_error = run.iter().rposition(|it| is_error(it) && is_shown(it, errors));
    let has_last_words = run.last().is_some_and(|it| it.count == 1);
    let end = own_error.unwrap_or(run.len() - usize::from(has_last_words));
    end - run[..end].iter().rev().take_while(|it| is_error(it)).count()
}

/// An earlier version can be as unable to read the data as the present one.
fn tells_version_of_data(line: &str) -> bool {
    let all = words(line);
    built_in::known(line).is_some_and(|it| matches!(it.adviser, Some(Adviser::NewerImage)))
        || (TERMS.versions.occur_in(&all) && TERMS.stored_data.occur_in(&all))
}

fn is_error(example: &Example) -> bool {
    problem(&Record::of(&example.line)) == Some(Problem::Error)
}

/// Returns whether the incident quotes a line of this kind.
fn is_shown(example: &Example, errors: &[&str]) -> bool {
    let masked = opsdeck_masking::text(&example.line);
    let record = Record::of(&masked);
    let (message, wording) = (record.message(), wording_of(&record));
    let mut lines = errors.iter().flat_map(|text| text.lines());
    lines.any(|line| line.contains(&*message) || wording_of(&Record::of(line)) == wording)
}

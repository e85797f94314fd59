//! Reads the log of one run of a container, and compares it with those of healthy pods.

use std::{cell::LazyCell, rc::Rc};

use foldhash::HashSet;
use jiff::{SignedDuration, Timestamp};

use crate::{
    facts::{
        Index,
        lean::Pod,
        metadata::{created, name, namespace},
        pod::{ContainerView, containers, finished_at, has_restarted, is_ready, not_ready_since, revision},
        sources::is_output,
    },
    logs::{
        lines::Level,
        records::{Record, records},
        sampled::signature_of,
        summary::Summary,
    },
    model::clue::Novelty,
};

/// Healthy pods have logged an error this long before a pod began to fail, if it is a usual one.
const MIN_USUAL_AGE: SignedDuration = SignedDuration::from_mins(2);

/// A run of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Run {
    /// The run that goes on now.
    Current,
    /// The last run that has ended. Its log is the same in each phase of a crash loop.
    Ended,
}

impl Run {
    pub(crate) fn latest(container: &ContainerView<'_>) -> Self {
        if container.is_running() {
            Self::Current
        } else {
            Self::Ended
        }
    }
}

/// The messages of the healthy pods of a workload.
struct Baseline {
    /// The signatures of the messages that came before the failure.
    usual: HashSet<u64>,
    /// Those of all other messages. A ready pod can suffer from the same fault.
    recent: HashSet<u64>,
    /// The novelty of a message that is in neither set.
    of_others: Novelty,
}

/// The lines of one run, and their ranked warnings and errors.
#[derive(Debug)]
pub(crate) struct RunLog<'a> {
    pub lines: &'a [String],
    pub summary: Rc<Summary>,
}

/// Returns the log of a run. If only another run was recorded, returns its log.
pub(crate) fn log<'a>(index: &Index<'a>, container: &ContainerView<'_>, run: Run) -> RunLog<'a> {
    let prefers_previous = run == Run::Ended && container.is_running();
    let first = read(index, container, prefers_previous);
    if first.lines.is_empty() {
        return read(index, container, !prefers_previous);
    }
    // Status and log are read at different times, so the next run can have begun in between.
    if run == Run::Ended && !container.is_running() && !first.summary.has_error() {
        let previous = read(index, container, true);
        if previous.summary.has_error() {
            return previous;
        }
    }
    first
}

/// Returns the log of the current or of the previous run. Each is ranked once for a diagnosis.
pub(crate) fn read<'a>(index: &Index<'a>, container: &ContainerView<'_>, is_previous: bool) -> RunLog<'a> {
    let key = (container.reference(), is_previous);
    let logs = &index.cluster.logs;
    let [previous, current] = logs.runs(&key.0).unwrap_or_default();
    let lines = if is_previous { previous } else { current };
    if !lines.iter().any(|line| is_output(line)) {
        let summary = Rc::default();
        return RunLog { lines: &[], summary };
    }
    let mut summaries = index.summaries.borrow_mut();
    let summary = summaries.entry(key).or_insert_with_key(|(reference, _)| {
        let baseline = LazyCell::new(|| Baseline::of(index, container));
        let compare = |record: &Record<'_>| baseline.as_ref().map_or(Novelty::Unknown, |it| it.compare(record));
        Rc::new(Summary::of(lines, logs.times(reference, is_previous), compare))
    });
    let summary = Rc::clone(summary);
    RunLog { lines, summary }
}

impl Baseline {
    /// Returns None for a container that is not worse off than the others, or without their logs.
    fn of(index: &Index<'_>, container: &ContainerView<'_>) -> Option<Self> {
        let failing = container.pod;
        if container.status.ready && container.status.restart_count == 0 {
            return None;
        }
        let mut workloads = index.workloads_in(namespace(&failing.metadata));
        let workload = workloads.find(|workload| workload.pods.iter().any(|pod| std::ptr::eq(*pod, failing)))?;
        let is_usual = |time: Option<Timestamp>| {
            let lead = time
                .zip(failure_start(container))
                .map(|(time, start)| start.duration_since(time));
            lead.is_none_or(|lead| lead >= MIN_USUAL_AGE)
        };
        let mut messages: Vec<(u64, bool)> = Vec::new();
        let mut compared: Option<&Pod> = None;

        let counts = index
            .cluster
            .log_counts
            .of_container(&workload.resource, &container.status.name);
        if let Some(counts) = counts {
            messages.extend(
                counts
                    .messages()
                    .map(|(signature, it)| (signature, is_usual(Some(it.usual_since())))),
            );
        }
        for &pod in workload.pods.iter().filter(|pod| is_ready(pod) && !has_restarted(pod)) {
            let Some(twin) = containers(pod).find(|other| other.status.name == container.status.name) else {
                continue;
            };
            if std::ptr::eq(pod, failing) {
                continue;
            }
            if let Some([_, lines]) = index.cluster.logs.runs(&twin.reference()) {
                let all = records(lines.iter().map(String::as_str));
                messages.extend(all.map(|record| (signature_of(&record), is_usual(record.time()))));
                compared = Some(pod);
                break;
            }
            if counts.is_some_and(|counts| counts.read_until.contains_key(name(&pod.metadata))) {
                compared = Some(pod);
            }
        }
        let of_others = match compared {
            Some(pod) if revision(pod) == revision(failing) => Novelty::NotInHealthyPods,
            Some(_) => Novelty::NotInEarlierRevision,
            None => Novelty::Unknown,
        };
        let select = |wanted: bool| messages.iter().filter(|it| it.1 == wanted).map(|it| it.0).collect();
        Some(Self {
            usual: select(true),
            recent: select(false),
            of_others,
        })
    }

    fn compare(&self, record: &Record<'_>) -> Novelty {
        let signature = signature_of(record);
        // A pod that has ended with an error is no longer like those that have survived it.
        let is_final = record.level() == Some(Level::Fatal);
        if self.usual.contains(&signature) && !is_final {
            Novelty::Usual
        } else if self.usual.contains(&signature) || self.recent.contains(&signature) {
            Novelty::Unknown
        } else {
            self.of_others
        }
    }
}

/// Returns the first time at which a container is known to have failed.
fn failure_start(container: &ContainerView<'_>) -> Option<Timestamp> {
    let ended = container.terminated().and_then(finished_at);
    let unready = not_ready_since(container.pod);
    ended
        .into_iter()
        .chain(unready)
        .min()
        .or(created(&container.pod.metadata))
}

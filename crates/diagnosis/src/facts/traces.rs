//! Hashes of the Events, notes and logs that come with deploys. They tell routine from news after
//! the Events have expired and the pods are gone.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::{
    Cluster, annotations,
    event::{event_message, first_time, is_of_third_party, reporter},
    lean::Event,
    metadata::{created, namespace},
    pod::containers,
    runs::{Run, RunState, log_end},
};
use crate::model::{
    prose::stable_wording,
    shares,
    time::{RELEASE_TIME, SAME_STEP, after},
};

/// Some teams deploy only every few weeks.
const RETENTION: SignedDuration = SignedDuration::from_hours(30 * 24);
const MAX_KEPT: usize = 5000;
const MAX_PER_MARK: usize = 4;

/// Equal for things of the same kind, author and wording.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub(crate) struct Mark(u64);

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub(crate) struct Trace {
    pub namespace: String,
    pub mark: Mark,
    pub time: Timestamp,
}

impl Mark {
    /// The journal stores marks, so they must be the same in every build.
    fn of(parts: impl Serialize) -> Self {
        let digest = Sha256::digest(serde_json::to_vec(&parts).unwrap_or_default());
        Self(digest.first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes)))
    }

    pub(crate) fn of_event(event: &Event) -> Self {
        let name = event.involved_object.name.as_deref().unwrap_or_default();
        let message = event_message(event).replace(name, "");
        Self::of((
            "event",
            reporter(event),
            event.type_.as_deref(),
            event.reason.as_deref(),
            stable_wording(&message),
        ))
    }

    pub(crate) fn of_note(place: &str, text: &str) -> Self {
        Self::of(("note", place, stable_wording(text)))
    }

    /// Returns None without a log, which alone tells whether the run has done anything.
    pub(crate) fn of_run(run: &Run) -> Option<Self> {
        let containers: Vec<_> = run.spec()?.containers.iter().map(|it| it.name.as_str()).collect();
        let has_failed = matches!(run.state, RunState::Failed(_));
        Some(Self::of((
            Self::of_log(&containers.concat(), &run.log_end)?.0,
            has_failed,
        )))
    }

    /// A wording ignores numbers, but "removed 0 rows" is not like "removed 9000 rows".
    pub(crate) fn of_log(container: &str, log_end: &str) -> Option<Self> {
        // A dot, a colon or a hyphen after a digit continues a time or a version.
        let mut last = ' ';
        let is_separator = |c: char| {
            let continues = c.is_alphanumeric() || (".:-".contains(c) && last.is_ascii_digit());
            last = c;
            !continues
        };
        let words = log_end.split(is_separator);
        let zeros = words.filter(|word| word.trim_end_matches(['.', ':']) == "0");
        (!log_end.is_empty()).then(|| Self::of(("log", container, stable_wording(log_end), zeros.count())))
    }
}

/// Returns the traces in the objects from `since` on.
pub(crate) fn of_objects(cluster: &Cluster, logs: &Cluster, since: Timestamp) -> Vec<Trace> {
    let mut traces = Vec::new();
    let mut add = |namespace: &str, mark, time| {
        let namespace = namespace.to_owned();
        traces.push(Trace { namespace, mark, time });
    };
    for event in cluster.trusted_events() {
        if let Some(time) = first_time(event)
            && time >= since
            && is_of_third_party(event)
        {
            add(namespace(&event.metadata), Mark::of_event(event), time);
        }
    }
    for pod in cluster.pods.iter() {
        let Some(time) = created(&pod.metadata).filter(|time| *time >= since) else {
            continue;
        };
        for (key, text) in annotations::notes("Pod", &pod.metadata) {
            add(namespace(&pod.metadata), Mark::of_note(key, text), time);
        }
        let steps = containers(pod).filter(|it| it.is_init && it.has_completed());
        for step in steps.filter(|it| logs.logs.runs(&it.reference()).is_some()) {
            if let Some(mark) = Mark::of_log(&step.status.name, &log_end(logs, &step.reference())) {
                add(namespace(&pod.metadata), mark, time);
            }
        }
    }
    traces
}

pub(crate) fn of_run(run: &Run) -> Option<Trace> {
    if run.state == RunState::Running {
        return None;
    }
    Some(Trace {
        namespace: run.resource.namespace.clone(),
        mark: Mark::of_run(run)?,
        time: run.started,
    })
}

pub(super) fn to_keep(cluster: &Cluster, runs: &[Run], now: Timestamp) -> Vec<Trace> {
    // The first diagnosis of a process also finds those of the pods that run already.
    let mut traces = of_objects(cluster, cluster, after(cluster.past.time, -RELEASE_TIME));
    traces.extend(runs.iter().filter_map(of_run));
    // An Event that repeats all day would otherwise displace its traces of the deploys.
    let is_first = cluster.past.time == Timestamp::default();
    let recent = cluster.observed_changes.iter();
    let recent = recent.filter(|it| it.time.is_some_and(|time| now.duration_since(time) <= RELEASE_TIME));
    let deploying: BTreeSet<&str> = recent.map(|it| it.resource.namespace.as_str()).collect();
    traces.retain(|it| is_first || deploying.contains(it.namespace.as_str()));
    traces.extend(cluster.past.deploys.traces.iter().cloned());
    traces.retain(|it| now.duration_since(it.time) < RETENTION);
    traces.sort_by_key(|it| (Reverse(it.time), it.mark));

    let mut kept = BTreeMap::<_, Vec<Timestamp>>::new();
    traces.retain(|trace| {
        let times = kept.entry((trace.namespace.clone(), trace.mark)).or_default();
        let is_apart = times
            .last()
            .is_none_or(|later| later.duration_since(trace.time) > SAME_STEP);
        let is_kept = is_apart && times.len() < MAX_PER_MARK;
        times.extend(is_kept.then_some(trace.time));
        is_kept
    });
    shares::remove_excess(&mut traces, MAX_KEPT, |it| (&it.namespace, 1));
    traces
}

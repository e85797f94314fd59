//! The open error of a workload that tells most, and whether it is new.

use jiff::{SignedDuration, Timestamp};

use super::{
    deviations::{OF_LOGS, START_TIME, rise},
    fault::Fault,
    rare,
    shift::Rise,
    totals,
};
use crate::{
    facts::{
        Index, Workload,
        metadata::{created, name},
    },
    logs::sampled::{error_weight, is_fatal_to_requests},
    model::Signal,
    signals::{ContainerCounts, Episode, Episodes, INTERVAL, Message, Pattern},
};

/// Errors per minute.
const ERRORS: Rise = rise(4.0, 6.0, OF_LOGS, true);
const MIN_ERROR_SECONDS: i64 = 25;
/// Errors alone are new only after this time without them, because programs start in steps.
const MIN_QUIET_TIME: SignedDuration = SignedDuration::from_secs(45);
/// An error and the failures that it explains begin within this time.
const MAX_LEAD: SignedDuration = SignedDuration::from_secs(20);
/// A new error, such as one of a pool, can take this long to make requests fail.
const MAX_CAUSE_LEAD: SignedDuration = SignedDuration::from_mins(3);

#[derive(Debug)]
pub(super) struct LoggedError<'a> {
    pub container: &'a str,
    pub pattern: &'a Pattern,
    pub episode: Episode,
    /// Its ended faults, oldest first.
    pub earlier: Vec<Episode>,
    pub fault: Fault,
    /// The error is new, and did not begin with the traffic.
    pub is_new: bool,
    /// The error goes on, and the program logs little other work.
    pub is_dominant: bool,
    /// One pod writes the error, and another one does not.
    pub is_of_one_pod: bool,
    pub other_lines: OtherLines,
}

/// The lines of a log that are no errors, since an error has begun.
#[derive(Clone, Copy, Debug)]
pub(super) enum OtherLines {
    Continue,
    /// The program wrote them steadily before.
    Ended,
    /// The program logs hardly anything but errors.
    None,
}

impl<'a> LoggedError<'a> {
    pub(super) fn line(&self) -> &'a str {
        &self.pattern.example
    }

    /// Returns whether the error was there before a deviation, and so does not explain it.
    pub(super) fn is_older_than(&self, start: Timestamp) -> bool {
        if self.fault.has_risen() {
            start.duration_since(self.fault.start) > MAX_CAUSE_LEAD
        } else {
            start.duration_since(self.episode.start) > MAX_LEAD
        }
    }
}

/// Returns the error that tells most: one that began with the failed requests, a new one, one with
/// a known cause, and a frequent one.
pub(super) fn logged_error<'a>(
    index: &Index<'a>,
    workload: &Workload<'_>,
    failures_began: Option<Timestamp>,
) -> Option<LoggedError<'a>> {
    let containers = index.cluster.log_counts.containers(&workload.resource);
    let errors = containers.flat_map(|(container, counts)| {
        let open = counts.open_errors();
        open.filter_map(move |error| measure(index, workload, (container, counts), &error, failures_began.is_some()))
    });
    errors.max_by_key(|error| {
        let is_timely = failures_began.is_some_and(|start| !error.is_older_than(start));
        let (is_known, weight) = (is_fatal_to_requests(error.line()), error_weight(error.line()));
        (
            is_timely,
            error.fault.has_risen(),
            is_known,
            weight,
            error.fault.now as u64,
        )
    })
}

/// Returns None for an error that is rare or has paused, unless requests fail beside it.
fn measure<'a>(
    index: &Index<'_>,
    workload: &Workload<'_>,
    (container, counts): (&'a str, &ContainerCounts),
    error: &Message<'a>,
    do_requests_fail: bool,
) -> Option<LoggedError<'a>> {
    let (pattern, now) = (error.pattern, index.now);
    // A busy pod is read less far back than a quiet sibling. Its errors did not begin there.
    let unknown_before = |pod: &String| {
        let from = *counts.read_from.get(pod)?;
        let pod = workload.pods.iter().find(|other| name(&other.metadata) == pod)?;
        (from.duration_since(created(&pod.metadata)?) > START_TIME).then_some(from)
    };
    let from = pattern.pods.iter().map(unknown_before).min().flatten();
    let errors = counts.errors(pattern).within(from.unwrap_or_default()..);
    let quiet = |fault| LoggedError {
        container,
        pattern,
        episode: error.latest,
        earlier: error.episodes.ended_faults().copied().collect(),
        fault,
        is_new: false,
        is_dominant: false,
        is_of_one_pod: false,
        other_lines: OtherLines::None,
    };
    let Some(fault) = Fault::after(Signal::LogErrors, &errors, &error.episodes, ERRORS, now) else {
        let fault = totals::errors(error, &errors, now)?;
        let is_new = rare::has_replaced_work(counts, error, fault);
        return (is_new || do_requests_fail).then(|| LoggedError { is_new, ..quiet(fault) });
    };
    let is_current = |time: &&Timestamp| now.duration_since(**time).as_secs() <= 60;
    let is_of_one_pod = pattern.pods.len() == 1 && counts.read_until.values().filter(is_current).count() > 1;
    let other_lines = if is_of_one_pod {
        OtherLines::Continue
    } else {
        other_lines(counts, fault.start)
    };
    let is_periodic = matches!(other_lines, OtherLines::Continue) && is_like_earlier_waves(&error.episodes);
    // The last interval is rarely complete, so three of them can be one burst.
    let busy = errors.within(fault.start..).iter().filter(|p| p.value > 0.0).count();
    let is_new = fault.baseline.is_some_and(|baseline| {
        let activity = counts.activity();
        let (earlier, later) = (activity.within(..fault.start), activity.within(fault.start..));
        let is_new_traffic = earlier.mean() < Some(0.1) && later.mean() > Some(1.0);
        baseline.length >= MIN_QUIET_TIME && busy as i64 * INTERVAL >= MIN_ERROR_SECONDS && !is_new_traffic
    });
    Some(LoggedError {
        is_new: is_new && !is_periodic,
        is_dominant: totals::is_dominant(error.line(), &errors.within(fault.start..), counts),
        is_of_one_pod,
        other_lines,
        ..quiet(fault)
    })
}

/// Returns whether an error has come and gone by itself before, as that of a periodic task does.
fn is_like_earlier_waves(episodes: &Episodes) -> bool {
    let length = |it: &Episode| it.last.duration_since(it.start);
    let longest = episodes.ended_faults().map(length).max().unwrap_or_default();
    episodes.ended_faults().count() >= 2 && episodes.open.is_some_and(|open| length(&open) <= longest * 2)
}

fn other_lines(counts: &ContainerCounts, start: Timestamp) -> OtherLines {
    /// Fewer missing lines can be chance.
    const MIN_MISSING: f64 = 4.0;
    let activity = counts.activity();
    let usual = activity.within(..start).quantile(0.75).unwrap_or_default();
    // The first interval has lines from before the error.
    let later = Vec::from_iter(activity.iter().filter(|it| it.time > start).map(|it| it.value));
    let (written, due) = (later.iter().sum::<f64>(), usual * later.len() as f64);
    if later.len() < 3 || written > due / 10.0 {
        OtherLines::Continue
    } else if due >= MIN_MISSING {
        OtherLines::Ended
    } else {
        OtherLines::None
    }
}

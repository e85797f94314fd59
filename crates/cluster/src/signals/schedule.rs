//! Decides which logs a round reads.

use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{ContainerRef, LogTarget, Priority, ResourceRef, SIGNAL_WINDOW, shares};

/// The first pod of each workload is due after this time.
const PASS_TIME: SignedDuration = SignedDuration::from_mins(3);
/// A round reads the starts of this many logs, if it has requests left.
const MAX_STARTS: usize = 8;

/// The state of a container's log before a round.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct History {
    pub(super) last: Option<Timestamp>,
    pub(super) has_credentials: bool,
    pub(super) has_start: bool,
    /// A short read has found errors, which only the time before them can judge.
    pub(super) needs_full_read: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Read<'a> {
    pub(super) workload: &'a ResourceRef,
    pub(super) container: &'a ContainerRef,
    pub(super) started: Option<Timestamp>,
    /// Only the end of the log is read.
    pub(super) is_short: bool,
    /// The log is read only for clues, with the requests that the other reads leave.
    pub(super) is_further: bool,
    /// The start of the log is read, too. It tells which lines of a new revision are usual.
    pub(super) with_start: bool,
    priority: Priority,
    is_due: bool,
    history: History,
}

impl Read<'_> {
    /// The first full read also requests the pod, for its credentials.
    pub(super) fn requests(&self) -> usize {
        1 + usize::from(!self.is_short && !self.history.has_credentials)
    }
}

/// Returns the containers of one pod of a workload. One pass reads these.
pub(super) fn first_pod(target: &LogTarget) -> impl Iterator<Item = &ContainerRef> {
    let containers = target.containers.iter().map(|(container, _)| container);
    containers.take_while(|container| container.pod == target.containers[0].0.pod)
}

/// Returns the reads that fit into a budget of requests. `is_large` allows short reads.
pub(super) fn next_reads(
    targets: &[LogTarget],
    history: impl Fn(&ContainerRef) -> History,
    mut budget: usize,
    is_large: bool,
    now: Timestamp,
) -> Vec<Read<'_>> {
    let mut waiting = Vec::new();
    for target in targets {
        for (position, (container, started)) in target.containers.iter().chain(&target.further).enumerate() {
            let history = history(container);
            let is_further = position >= target.containers.len();
            let priority = if is_further {
                Priority::Routine
            } else if history.needs_full_read {
                Priority::Problem
            } else {
                target.priority
            };
            let is_routine = priority == Priority::Routine || (priority != Priority::Problem && history.last.is_none());
            let is_old = history.last.is_none_or(|last| now.duration_since(last) >= PASS_TIME);
            waiting.push(Read {
                workload: &target.workload,
                container,
                started: *started,
                is_short: is_large && is_routine && !is_further,
                is_further,
                with_start: false,
                priority,
                is_due: is_old && position < first_pod(target).count(),
                history,
            });
        }
    }
    waiting.sort_by_key(|read| (!read.history.needs_full_read, !read.is_due, read.history.last));
    let (mut waiting, mut reads) = (Vec::from_iter(waiting.into_iter().map(Some)), Vec::new());
    let mut take_group = |is_member: fn(&Read<'_>) -> bool, budget: usize| {
        let members = waiting.iter_mut().filter(|read| read.as_ref().is_some_and(is_member));
        let members = shares::take_turns(members.collect(), |read| {
            read.as_ref().map_or("", |it| &it.workload.namespace)
        });
        take(members, budget, &mut reads)
    };
    budget -= take_group(|read| read.priority == Priority::Problem, budget / 2);
    let watched = take_group(|read| read.priority == Priority::Watched, budget / 4);
    budget -= watched;
    budget -= take_group(|read| read.is_due, budget.saturating_mul(3) / 4);
    // The watched logs count against the half for urgent ones, which spares the routine reads. The
    // others keep a quarter, because one team can have any number of watched logs.
    let urgent = (budget.saturating_sub(watched) / 2).max(budget / 4);
    budget -= take_group(|read| read.priority != Priority::Routine, urgent);
    budget -= take(waiting.iter_mut().collect(), budget, &mut reads);
    let lacks_start = |read: &&mut Read<'_>| {
        let is_old = read
            .started
            .is_some_and(|time| now.duration_since(time) > SIGNAL_WINDOW);
        read.priority != Priority::Routine && is_old && !read.history.has_start
    };
    for read in reads.iter_mut().filter(lacks_start).take(budget.min(MAX_STARTS)) {
        read.with_start = true;
    }
    reads
}

/// Returns the full reads for the short ones that have just found errors, most urgent first.
pub(super) fn follow_ups(
    done: Vec<Read<'_>>,
    history: impl Fn(&ContainerRef) -> History,
    budget: usize,
) -> Vec<Read<'_>> {
    let short = done.into_iter().filter(|read| read.is_short);
    let full = short.map(|read| Read {
        is_short: false,
        with_start: false,
        history: history(read.container),
        ..read
    });
    let mut waiting: Vec<_> = full.filter(|read| read.history.needs_full_read).map(Some).collect();
    waiting.sort_by_key(|read| read.map(|read| read.priority));
    let mut reads = Vec::new();
    take(waiting.iter_mut().collect(), budget, &mut reads);
    reads
}

/// Moves the first reads that fit into a budget, and returns their requests.
fn take<'a>(waiting: Vec<&mut Option<Read<'a>>>, budget: usize, reads: &mut Vec<Read<'a>>) -> usize {
    let mut used = 0;
    for place in waiting {
        if let Some(read) = place.take_if(|read| used + read.requests() <= budget) {
            used += read.requests();
            reads.push(read);
        }
    }
    used
}

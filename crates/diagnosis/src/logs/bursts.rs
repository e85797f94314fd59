//! Divides the warnings and errors of a log into bursts, and notes what has followed each one.
//!
//! Errors of one burst belong together: the first one is usually the reason for the others.

use super::{
    built_in::is_wait,
    judge::{self, Verdict},
    lines::{Level, is_usage},
    records::Record,
    times::Clock,
    words::{Class, Words},
};
use crate::model::clue::{Specificity, Weight};

/// More records of ordinary work end a burst.
const MAX_RECORDS_IN_PAUSE: usize = 3;
/// A longer time between two errors ends a burst. With ordinary work in between, it is shorter.
const MAX_PAUSE_SECONDS: u32 = 60;
const MAX_SECONDS_OF_WORK: u32 = 10;
/// A program has survived an error if it logs so much work, and runs for so long, after it.
const MIN_RECORDS_AFTER_SURVIVED: usize = 30;
const MIN_SECONDS_AFTER_SURVIVED: u32 = 5;
/// A program that ends or waits gives its reason in one of so many last records.
pub(crate) const LAST_RECORDS: usize = 3;

/// A warning or an error.
#[derive(Clone, Copy, Debug)]
pub(super) struct Problem {
    /// The position among the records.
    pub record: usize,
    pub verdict: Verdict,
    pub burst: usize,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Burst {
    /// The program has ended by itself, or has logged an error without a reason.
    pub ends_badly: bool,
    /// The program has gone on with its work.
    pub is_survived: bool,
    /// A further step has started, so a later error begins another burst.
    is_closed: bool,
    /// The number of ordinary records before the burst.
    pub work_before: usize,
    /// The number of ordinary records before its last problem, and the time of that problem.
    work_at_end: usize,
    clock: Option<Clock>,
}

#[derive(Debug, Default)]
pub(super) struct Bursts {
    pub problems: Vec<Problem>,
    pub bursts: Vec<Burst>,
    /// The positions of the records that tell of a success.
    pub successes: Vec<usize>,
    work: usize,
    /// The time of the farewell, while the program shuts down.
    shutdown: Option<Shutdown>,
}

#[derive(Clone, Copy, Debug)]
struct Shutdown {
    clock: Option<Clock>,
    /// True if a signal has begun it.
    is_requested: bool,
}

impl Bursts {
    pub(super) fn of(records: &[Record<'_>]) -> Self {
        let mut bursts = Self::default();
        let verdicts = verdicts(records);
        for (position, (record, verdict)) in records.iter().zip(verdicts).enumerate() {
            bursts.add(position, record, verdict);
        }
        let last_clock = records.iter().rev().find_map(|record| record.line.clock);
        for burst in &mut bursts.bursts {
            let has_lasted = seconds_between(burst.clock, last_clock).is_none_or(|it| it >= MIN_SECONDS_AFTER_SURVIVED);
            burst.is_survived |= has_lasted && bursts.work - burst.work_at_end >= MIN_RECORDS_AFTER_SURVIVED;
        }
        bursts
    }

    fn add(&mut self, position: usize, record: &Record<'_>, verdict: Verdict) {
        let (words, clock) = (verdict.words, record.line.clock);
        if self
            .shutdown
            .is_some_and(|shutdown| is_long_pause(shutdown.clock, clock))
        {
            self.shutdown = None;
        }
        if verdict.weight > Weight::None {
            self.add_problem(position, verdict, clock);
        }
        if words.has(Class::Farewell) || words.has(Class::Signal) {
            let is_requested = words.has(Class::Signal);
            let shutdown = *self.shutdown.get_or_insert(Shutdown { clock, is_requested });
            if let Some(burst) = self.open_burst(clock) {
                burst.ends_badly |= !shutdown.is_requested;
            }
        } else if verdict.weight > Weight::None {
            // The problem is added above.
        } else if words.affirms(Class::Serving) && !is_section_of_report(record) {
            self.shutdown = None;
            for burst in self.bursts.iter_mut().rev().take_while(|burst| !burst.is_survived) {
                burst.is_survived = true;
            }
        } else if self.shutdown.is_none() && !words.has(Class::Cleanup) {
            self.work += 1;
            if words.affirms(Class::Start)
                && let Some(burst) = self.bursts.last_mut()
            {
                burst.is_closed = true;
            }
            if words.affirms(Class::Success) {
                self.successes.push(position);
            }
        }
    }

    fn add_problem(&mut self, record: usize, verdict: Verdict, clock: Option<Clock>) {
        let work = self.work;
        if self.open_burst(clock).is_none() {
            self.bursts.push(Burst {
                work_before: work,
                ..Burst::default()
            });
        }
        let position = self.bursts.len() - 1;
        let burst = &mut self.bursts[position];
        burst.work_at_end = work;
        burst.clock = clock.or(burst.clock);
        burst.ends_badly |= verdict.specificity == Specificity::Vague && verdict.weight >= Weight::Error;
        self.problems.push(Problem {
            record,
            verdict,
            burst: position,
        });
    }

    fn open_burst(&mut self, clock: Option<Clock>) -> Option<&mut Burst> {
        let burst = self.bursts.last_mut()?;
        let work = self.work - burst.work_at_end;
        let max_seconds = if work == 0 {
            MAX_PAUSE_SECONDS
        } else {
            MAX_SECONDS_OF_WORK
        };
        let is_late = seconds_between(burst.clock, clock).is_some_and(|seconds| seconds > max_seconds);
        let has_paused = work > MAX_RECORDS_IN_PAUSE || is_late;
        (!has_paused && !burst.is_closed && !burst.is_survived).then_some(burst)
    }
}

/// Recognizes the text below a plain heading, as in the report of a failure. It speaks to the
/// reader, and does not tell that the program serves.
fn is_section_of_report(record: &Record<'_>) -> bool {
    let line = &record.line;
    !line.has_header && line.message.ends_with(':') && !Words::of(&line.message).has(Class::Serving)
}

fn seconds_between(one: Option<Clock>, other: Option<Clock>) -> Option<u32> {
    Some(one?.seconds_from(other?))
}

fn is_long_pause(one: Option<Clock>, other: Option<Clock>) -> bool {
    seconds_between(one, other).is_some_and(|seconds| seconds > MAX_PAUSE_SECONDS)
}

/// Judges each record, and corrects the result by its place in the log.
fn verdicts(records: &[Record<'_>]) -> Vec<Verdict> {
    let mut verdicts: Vec<Verdict> = records.iter().map(judge::record).collect();
    let mut is_in_help = false;
    for (position, record) in records.iter().enumerate() {
        let is_last = records.len() - position <= LAST_RECORDS;
        let before = position.checked_sub(1).map(|before| verdicts[before]);
        let verdict = &mut verdicts[position];
        is_in_help &= !record.line.has_header;
        if is_usage(&record.line.text) {
            is_in_help = true;
            (verdict.weight, verdict.specificity) = (Weight::Hint, Specificity::Plain);
        } else if is_in_help && !is_complaint(record, *verdict) {
            verdict.weight = Weight::None;
        } else if is_last && verdict.weight > Weight::None && gives_last_reason(record, *verdict) {
            verdict.weight = verdict.weight.max(Weight::Error);
        } else if record.is_cause && before.is_some_and(|before| before.weight == Weight::Error) {
            // A program that logs an exception has caught it.
            verdict.weight = verdict.weight.min(Weight::Error);
        }
    }
    verdicts
}

fn gives_last_reason(record: &Record<'_>, verdict: Verdict) -> bool {
    is_wait(&record.line.text) || (record.level().is_none() && verdict.words.has(Class::Reason))
}

/// Recognizes the error that some programs print below their help, such as `unknown flag: --x`.
fn is_complaint(record: &Record<'_>, verdict: Verdict) -> bool {
    let text = &*record.line.text;
    let start = &text[..text.floor_char_boundary(16)];
    let has_form = text.contains(": ") || Words::of(start).has(Class::Failure);
    let is_error = verdict.weight >= Weight::Error || record.level() >= Some(Level::Error);
    is_error && has_form && !text.starts_with([' ', '\t', '-'])
}

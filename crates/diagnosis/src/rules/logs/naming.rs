//! Chooses the known error of a log that names its cause.
//!
//! A rule can name the best fact of a log, or an error that belongs to it. Any other error yields.

use super::MAX_LATER_LINES;
use crate::{
    clues::runs::Run,
    logs::{
        WorkloadRules,
        built_in::is_known,
        conditions::is_key_of_data,
        lines::Level,
        pattern::Pattern,
        sampled::is_about_database,
        stacks::is_stack_frame,
        summary::{LogFact, Summary},
    },
    model::{
        Cause,
        clue::{Novelty, Order, Specificity, Weight},
    },
};

/// Returns the cause, the pattern and the position of the last known error that does not yield.
pub(super) fn known_error<'r>(
    rules: WorkloadRules<'r>,
    lines: &[String],
    log: &Summary,
    run: Run,
    volume_paths: &[&str],
) -> Option<((Cause, &'r Pattern), usize)> {
    let newest = lines.iter().enumerate().rev();
    let candidates: Vec<(usize, &String)> = match run {
        Run::Current => newest
            .filter(|(_, line)| !is_stack_frame(line))
            .take(MAX_LATER_LINES)
            .collect(),
        Run::Ended => newest.collect(),
    };
    let mut errors = candidates.into_iter().filter_map(|(position, line)| {
        let (cause, pattern) = rules.cause(line, volume_paths)?;
        if cause == Cause::ConfigKeyMissing && is_key_of_data(&lines[..position], line) {
            return None;
        }
        // The rules of a team apply at any level and place.
        let yields =
            cause != Cause::TeamRuleMatched && log.fact_at(position).is_some_and(|fact| yields(log, fact, cause));
        (!yields && !is_stack_frame(line)).then_some(((cause, pattern), position))
    });
    let last @ ((_, pattern), _) = errors.next()?;
    // A pool also runs empty if the database refuses new connections.
    if pattern.is_of_pool()
        && let Some(reason) = errors.find(|((cause, other), _)| is_about_database(*cause) && !other.is_of_pool())
    {
        return Some(reason);
    }
    Some(last)
}

/// Returns whether the log shows that an error with a known cause has not caused the failure.
/// Only the lines decide, so that a log has one cause with and without its pod.
fn yields(log: &Summary, fact: &LogFact, cause: Cause) -> bool {
    let is_overcome = fact.traits.order == Order::Passed && !fact.is_recurring;
    if fact.traits.has_ended || is_overcome {
        return true;
    }
    let Some(best) = log.best().filter(|best| best.is_error() && !std::ptr::eq(*best, fact)) else {
        return false;
    };
    if best.traits.specificity == Specificity::Vague {
        return false;
    }
    let (record, best_record) = (log.record(fact), log.record(best));
    let has_newer_error = !best.is_recurring && fact.burst <= best.burst;
    let was_always_there = fact.traits.novelty == Novelty::Usual || (fact.is_recurring && has_newer_error);
    // An application that gets as far as an error with a remedy has overcome the earlier ones.
    let is_before_other_class = record.position < best_record.position && is_known(&best_record.line.text);
    if was_always_there || is_before_other_class {
        return true;
    }
    let is_warning = record.level().is_some_and(|level| level < Level::Error);
    let is_final = best.traits.weight == Weight::Fatal || best_record.is_exception;
    let is_earlier = fact.burst < best.burst && !fact.is_recurring && best.traits.order != Order::Explains;
    // A program often warns about its database, and ends with an error that gives no reason.
    if is_about_database(cause) {
        return is_earlier && best.traits.specificity == Specificity::Reason;
    }
    (is_final && is_warning) || is_earlier
}

//! Ranks the warnings and errors of the log of one run.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use jiff::Timestamp;

use super::{
    built_in::{is_connection_error, is_known},
    bursts::{Bursts, LAST_RECORDS, Problem},
    grouping::{LogPatterns, signature},
    judge,
    lines::{Level, is_echo_of_options},
    quotes,
    records::{Record, records},
    words::{Class, Words, informative},
};
use crate::model::clue::{self, Novelty, Order, Specificity, Traits, Weight};

/// Earlier lines of a longer log are not ranked.
const MAX_LINES: usize = 20_000;
/// An error is new if the program has logged so much ordinary work without it.
const MIN_EARLIER_RECORDS: usize = 10;
/// So many successes of any kind end an error that has not come back.
const MIN_OTHER_SUCCESSES: usize = 3;
/// Only so many later records are compared with an error.
const MAX_COMPARED_RECORDS: usize = 20;

/// The warnings and errors of a log.
#[derive(Debug, Default)]
pub(crate) struct Summary {
    records: Vec<Record<'static>>,
    /// One for each pattern, the most telling one first.
    pub facts: Vec<LogFact>,
    /// The pattern and the burst of each record that is a warning or an error.
    problems: Vec<(Problem, usize)>,
}

/// The records of one pattern.
#[derive(Clone, Debug)]
pub(crate) struct LogFact {
    /// The position of the record that stands for the pattern: the first one of its last burst.
    record: usize,
    pattern: usize,
    pub burst: usize,
    pub count: u32,
    pub first_time: Option<Timestamp>,
    pub last_time: Option<Timestamp>,
    pub traits: Traits,
    /// True if the pattern is in several bursts, so the program has survived it before.
    pub is_recurring: bool,
    last_record: usize,
}

impl LogFact {
    /// Returns whether the fact is an error that can be the reason for a present failure.
    pub(crate) fn is_error(&self) -> bool {
        let traits = self.traits;
        let is_severe = traits.weight >= Weight::Error || traits.order == Order::Explains;
        is_severe && !traits.has_ended && traits.order != Order::Passed
    }

    fn can_lead(&self) -> bool {
        let traits = self.traits;
        traits.specificity > Specificity::Vague
            && traits.novelty != Novelty::Usual
            && traits.order != Order::Passed
            && !traits.has_ended
    }
}

impl Summary {
    /// `times` can have the times of the lines. `compare` tells whether healthy pods also log a
    /// record.
    pub(crate) fn of(lines: &[String], times: &[Option<Timestamp>], compare: impl Fn(&Record<'_>) -> Novelty) -> Self {
        let skipped = lines.len().saturating_sub(MAX_LINES);
        let texts = lines[skipped..].iter().map(String::as_str);
        let mut records: Vec<Record<'static>> = records(texts).map(Record::into_owned).collect();
        for record in &mut records {
            record.position += skipped;
            if let Some(&Some(time)) = times.get(record.position) {
                (record.line.time, record.line.clock) = (Some(time), Some(time.into()));
            }
        }
        let bursts = Bursts::of(&records);
        let mut summary = Self {
            records,
            ..Self::default()
        };
        summary.group(&bursts);
        for fact in &mut summary.facts {
            let (record, burst) = (&summary.records[fact.record], bursts.bursts[fact.burst]);
            fact.traits.has_ended = has_ended(fact, &summary.records, &bursts.successes);
            fact.traits.novelty = compare(record);
            if burst.is_survived {
                fact.traits.order = Order::Passed;
                // The logs of healthy pods are not read back to their start.
                if fact.traits.novelty != Novelty::Usual {
                    fact.traits.novelty = Novelty::Unknown;
                }
            }
            if fact.traits.novelty == Novelty::Unknown && !fact.is_recurring && burst.work_before >= MIN_EARLIER_RECORDS
            {
                fact.traits.novelty = Novelty::NotInEarlierLog;
            }
        }
        // Among facts with equal points, the later burst wins, and within a burst the first fact.
        summary.facts.sort_by_key(|fact| (Reverse(fact.burst), fact.record));
        summary.lower_wrappers();
        summary.order_last_burst(&bursts);
        clue::rank(&mut summary.facts, |fact| fact.traits);
        summary
    }

    fn group(&mut self, bursts: &Bursts) {
        let mut patterns = LogPatterns::default();
        for problem in &bursts.problems {
            let record = &self.records[problem.record];
            let pattern = patterns.add(record, "");
            self.problems.push((*problem, pattern));
            if pattern == self.facts.len() {
                self.facts.push(LogFact {
                    record: problem.record,
                    pattern,
                    burst: problem.burst,
                    count: 0,
                    first_time: None,
                    last_time: None,
                    traits: Traits::default(),
                    is_recurring: false,
                    last_record: problem.record,
                });
            }
            let fact = &mut self.facts[pattern];
            fact.is_recurring |= fact.burst != problem.burst;
            if fact.burst != problem.burst || problem.verdict.weight > fact.traits.weight {
                (fact.record, fact.burst) = (problem.record, problem.burst);
                (fact.traits.weight, fact.traits.specificity) = (problem.verdict.weight, problem.verdict.specificity);
            }
            fact.last_record = problem.record;
        }
        for (fact, pattern) in self.facts.iter_mut().zip(patterns.patterns()) {
            fact.count = pattern.count.try_into().unwrap_or(u32::MAX);
            (fact.first_time, fact.last_time) = (pattern.first_time, pattern.last_time);
        }
    }

    /// An error that a later cause with a reason explains tells only what has failed.
    fn lower_wrappers(&mut self) {
        let mut last_reasons = BTreeMap::new();
        for fact in self
            .facts
            .iter()
            .filter(|fact| fact.traits.specificity == Specificity::Reason)
        {
            let last = last_reasons.entry(self.chain_of(fact)).or_insert(fact.record);
            *last = fact.record.max(*last);
        }
        for position in 0..self.facts.len() {
            let fact = &self.facts[position];
            if last_reasons
                .get(&self.chain_of(fact))
                .is_some_and(|last| *last > fact.record)
            {
                let traits = &mut self.facts[position].traits;
                traits.specificity = traits.specificity.min(Specificity::Plain);
            }
        }
    }

    /// Marks the fact that has begun the last burst that has a reason, and those that follow it.
    fn order_last_burst(&mut self, bursts: &Bursts) {
        let mut groups = self.facts.chunk_by(|one, other| one.burst == other.burst);
        let leader = groups.find_map(|facts| self.leader(facts, bursts.bursts[facts[0].burst].ends_badly));
        let Some((leader, order)) = leader else { return };
        let chain_start = self.chain_of(&leader);
        let mut has_followers = false;
        for fact in self.facts.iter_mut().filter(|fact| fact.burst == leader.burst) {
            if fact.record > leader.record && !fact.is_recurring {
                fact.traits.order = Order::Follows;
                has_followers = true;
            } else if (chain_start..leader.record).contains(&fact.record) {
                // The cause has the weight of the error that it has led to.
                fact.traits.weight = fact.traits.weight.min(leader.traits.weight);
            }
        }
        if let Some(fact) = self.facts.iter_mut().find(|fact| fact.pattern == leader.pattern) {
            fact.traits.order = if order == Order::First && !has_followers {
                Order::Last
            } else {
                order
            };
        }
    }

    /// Returns the first error of a burst, or else the warning before an end without a reason.
    fn leader(&self, burst: &[LogFact], ends_badly: bool) -> Option<(LogFact, Order)> {
        let candidates = || burst.iter().filter(|fact| fact.can_lead());
        let text = |fact: &LogFact| &*self.records[fact.record].line.text;
        let errors = || candidates().filter(|fact| fact.traits.weight >= Weight::Error);
        if let Some(first) = errors().find(|fact| !fact.is_recurring) {
            // A program that gets as far as an error of another class has made its connection.
            if is_connection_error(text(first))
                && let Some(later) = errors().find(|fact| is_known(text(fact)))
            {
                return Some((later.clone(), Order::First));
            }
            return Some((self.root_cause(first, burst).clone(), Order::First));
        }
        let explains = |fact: &&LogFact| {
            let record = &self.records[fact.record];
            let is_warning = record.level() != Some(Level::Info) && fact.traits.weight < Weight::Error;
            ends_badly && is_warning && !fact.is_recurring && !judge::is_incidental(&record.line.message)
        };
        // The last one of the equally telling warnings is the closest to the end.
        if let Some(warning) = candidates().filter(explains).max_by_key(|fact| fact.traits.specificity) {
            return Some((warning.clone(), Order::Explains));
        }
        Some((self.root_cause(errors().next()?, burst).clone(), Order::First))
    }

    /// Returns the position of the record with which the chain of causes of a fact begins.
    fn chain_of(&self, fact: &LogFact) -> usize {
        (0..=fact.record).rfind(|it| !self.records[*it].is_cause).unwrap_or(0)
    }

    /// Returns the facts by rank. An error and its exceptions tell of one failure, so all but the
    /// best of them come last.
    pub(crate) fn distinct(&self) -> impl Iterator<Item = &LogFact> {
        let mut chains = BTreeSet::new();
        let (first, others): (Vec<_>, Vec<_>) = self.facts.iter().partition(|fact| chains.insert(self.chain_of(fact)));
        first.into_iter().chain(others)
    }

    /// Follows an error to its exception, and that to its last cause.
    fn root_cause<'f>(&self, error: &'f LogFact, burst: &'f [LogFact]) -> &'f LogFact {
        let causes = self.records[error.record + 1..]
            .iter()
            .take_while(|record| record.is_cause);
        let chain = error.record..=error.record + causes.count();
        let tells_as_much = |fact: &LogFact| fact.can_lead() && fact.traits.specificity >= error.traits.specificity;
        let root = burst
            .iter()
            .rfind(|fact| chain.contains(&fact.record) && tells_as_much(fact));
        root.unwrap_or(error)
    }

    /// Returns the most telling fact, unless it tells nothing.
    pub(crate) fn best(&self) -> Option<&LogFact> {
        self.facts.first().filter(|fact| fact.traits.score() > 0)
    }

    /// Returns the best fact, unless it is a warning that working programs also log.
    pub(crate) fn worth_quoting(&self) -> Option<&LogFact> {
        self.facts
            .iter()
            .take_while(|fact| fact.traits.score() > 0)
            .find(|fact| {
                let is_of_start = fact.traits.order == Order::Passed && !fact.is_recurring;
                let is_single = fact.traits.weight == Weight::Remark
                    && fact.count == 1
                    && fact.record + LAST_RECORDS < self.records.len();
                let is_remark = is_of_start
                    || is_single
                    || fact.traits.has_ended
                    || judge::is_incidental(&self.record(fact).line.message);
                fact.traits.weight >= Weight::Error || !is_remark
            })
    }

    pub(crate) fn records(&self) -> &[Record<'static>] {
        &self.records
    }

    pub(crate) fn record(&self, fact: &LogFact) -> &Record<'static> {
        &self.records[fact.record]
    }

    /// Returns the text of a fact for people, with the lines that explain it.
    pub(crate) fn quote(&self, fact: &LogFact) -> String {
        quotes::of(&self.records, fact.record)
    }

    /// Returns the lines that explain the record with a line, each after a line break.
    pub(crate) fn context(&self, line: usize) -> String {
        match self.records.binary_search_by_key(&line, |record| record.position) {
            Ok(position) => quotes::context(&self.records, position),
            Err(_) => String::new(),
        }
    }

    /// Returns the last record that is more than a farewell.
    pub(crate) fn last_record(&self) -> Option<&Record<'static>> {
        let mut written = self
            .records
            .iter()
            .rev()
            .filter(|record| !record.line.readable().is_empty());
        let tells = |record: &&Record<'_>| {
            !is_echo_of_options(&record.line.text) && informative(&record.message()).next().is_some()
        };
        written.clone().take(LAST_RECORDS).find(tells).or(written.next())
    }

    pub(crate) fn has_error(&self) -> bool {
        self.best().is_some_and(LogFact::is_error)
    }

    /// Returns the fact of a line, if that is part of a warning or an error.
    pub(crate) fn fact_at(&self, line: usize) -> Option<&LogFact> {
        let record = self
            .records
            .partition_point(|record| record.position <= line)
            .checked_sub(1)?;
        let position = self
            .problems
            .binary_search_by_key(&record, |(problem, _)| problem.record);
        let (_, pattern) = self.problems[position.ok()?];
        self.facts.iter().find(|fact| fact.pattern == pattern)
    }

    /// Returns whether an error without any time is among the last records, and has not ended.
    pub(crate) fn ends_with_undated(&self, fact: &LogFact) -> bool {
        self.records[fact.last_record].line.clock.is_none()
            && !fact.traits.has_ended
            && self.records.len() - fact.last_record <= 2 * LAST_RECORDS
    }

    /// Returns whether the program has logged routine work after the last record of a fact.
    pub(crate) fn has_gone_on(&self, fact: &LogFact) -> bool {
        let mut later = self.records[fact.last_record..].iter();
        later.any(|record| record.level() == Some(Level::Info))
    }
}

/// Returns whether a success has followed the last record of an error.
fn has_ended(fact: &LogFact, records: &[Record<'_>], successes: &[usize]) -> bool {
    let later = &successes[successes.partition_point(|success| *success < fact.last_record)..];
    let error = &records[fact.last_record];
    let is_connection = is_connection_error(&error.line.text);
    if is_connection && has_step_passed(fact, records) {
        return true;
    }
    // An error that has come after many successes can come again after a few.
    if later.is_empty() || later.len() * 2 < successes.len() {
        return false;
    }
    if is_connection && !fact.is_recurring && later.len() >= MIN_OTHER_SUCCESSES {
        return true;
    }
    let subject: Vec<String> = informative(&error.message()).collect();
    later.iter().rev().take(MAX_COMPARED_RECORDS).any(|success| {
        let message = records[*success].message();
        let own: Vec<String> = informative(&message)
            .filter(|word| !Words::of(word).has(Class::Success))
            .collect();
        let shared = own.iter().filter(|word| subject.contains(word)).count();
        let has_connected = is_connection && message.to_lowercase().contains("connect");
        has_connected || (shared > 0 && shared * 2 >= own.len())
    })
}

/// Returns whether the step that the program logged before an error has since run without it.
fn has_step_passed(fact: &LogFact, records: &[Record<'_>]) -> bool {
    let (earlier, later) = records.split_at(fact.last_record);
    let Some(step) = earlier.last().filter(|step| judge::weight_of(step) == Weight::None) else {
        return false;
    };
    let message = step.message();
    let is_retry = message.to_lowercase().contains("retry");
    if fact.is_recurring || is_retry || fact.count < 2 {
        return false;
    }
    let step = signature(&message);
    let next = later.iter().take(MAX_COMPARED_RECORDS);
    next.filter(|record| signature(&record.message()) == step).count() > MIN_OTHER_SUCCESSES
}

//! Compares two runs that must give the same answer, so no test needs an expected one.

use std::{ops::Range, sync::Arc};

use opsdeck_diagnosis::{Cause, Cluster, Diagnosis, LogCounts, Past, Remedy, Retention, SIGNAL_WINDOW};
use proptest::{prelude::*, sample::select};

use super::{DAY, FAILED, OK, Shop, ago, read};

/// Each workload is called by the one before it.
const CHAIN: [&str; 3] = ["web", "orders", "store"];
const ERRORS: [&str; 3] = [
    "ERROR cannot price the basket: the night tariff is missing",
    "KeyError: 'postcode'",
    "ERROR cannot render the invoice: font cache is corrupt",
];
const EARLIER_ERROR: &str = "ERROR cannot list the stock: the index is being rebuilt";
/// With a part of the requests failing, the first failure can come this many seconds late.
const TOLERANCE: i64 = 20;

#[derive(Clone, Copy, Debug)]
struct Fault {
    workload: &'static str,
    error: &'static str,
    /// One of so many requests fails.
    one_in: u64,
    is_of_rollout: bool,
}

/// The logs of the shop. Its seconds count from the start of the fault.
#[derive(Clone, Debug)]
struct Story {
    fault: Fault,
    earlier: Option<(Fault, Range<i64>)>,
    /// Seconds with ten times the traffic.
    burst: Range<i64>,
    noise: u64,
    /// The second that is the present of the tests.
    end: i64,
}

#[derive(Debug, PartialEq)]
struct Answer {
    object: String,
    cause: Cause,
    error: Option<String>,
    first_clue: Option<String>,
    first_change: Option<String>,
    remedies: Vec<Remedy>,
}

/// The answers of a diagnosis, and the second at which the first problem has begun.
type Answers = (Vec<Answer>, i64);

fn stories() -> impl Strategy<Value = Story> {
    let fault = (select(&CHAIN[..]), select(&ERRORS[..]), 1..=2_u64, any::<bool>());
    (fault, any::<u64>()).prop_map(|((workload, error, one_in, is_of_rollout), noise)| Story {
        fault: Fault {
            workload,
            error,
            one_in,
            is_of_rollout,
        },
        earlier: None,
        burst: 0..0,
        noise,
        end: 120,
    })
}

impl Fault {
    fn reaches(self, name: &str) -> bool {
        let position = |name| CHAIN.iter().position(|it| *it == name);
        name == self.workload || position(name).is_some_and(|own| Some(own) < position(self.workload))
    }
}

impl Story {
    /// Returns the same number for the same arguments, so that two runs share their noise.
    fn random(&self, second: i64, purpose: u64) -> u64 {
        let mut value = self.noise ^ (second.cast_unsigned() << 8) ^ purpose;
        for _ in 0..2 {
            value = (value ^ (value >> 31)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        }
        value >> 32
    }

    fn lines(&self, name: &str, second: i64) -> Vec<&'static str> {
        let earlier = self.earlier.iter().filter(|(_, period)| period.contains(&second));
        let fault = earlier
            .map(|(fault, _)| *fault)
            .chain((second >= 0).then_some(self.fault));
        let fault = fault.last().filter(|it| it.reaches(name));
        let more = if self.burst.contains(&second) { 10 } else { 0 };
        let mut lines = Vec::new();
        for request in 1..=more + self.random(second, 0) % 3 {
            match fault.filter(|it| self.random(second, request).is_multiple_of(it.one_in)) {
                Some(fault) if fault.workload == name => lines.extend([fault.error, FAILED]),
                Some(_) => lines.push(FAILED),
                None => lines.push(OK),
            }
        }
        lines
    }

    fn cluster(&self) -> Cluster {
        let is_new = |name| self.fault.is_of_rollout && name == self.fault.workload;
        Shop::new(|app| app.rollout = if is_new(app.name) { self.end + 5 } else { DAY }).0
    }

    /// The log of a pod begins with that pod.
    fn read(&self, counts: &mut LogCounts, name: &str, seconds: Range<i64>) {
        let is_new = self.fault.is_of_rollout && name == self.fault.workload;
        let seconds = if is_new { seconds.start.max(0) } else { seconds.start }..seconds.end;
        let time = |second: i64| ago(self.end - second);
        let mut log = String::new();
        for second in seconds.clone() {
            log.extend(
                self.lines(name, second)
                    .iter()
                    .map(|it| format!("{} {it}\n", time(second))),
            );
        }
        read(counts, name, time(seconds.start)..time(seconds.end), &log);
    }

    fn answers(&self, diagnosis: &Diagnosis) -> Answers {
        let findings = || diagnosis.findings.iter().filter(|it| it.is_relevant());
        let answers = findings().map(|it| Answer {
            object: it.resource.name.clone(),
            cause: it.cause,
            error: it
                .evidence
                .iter()
                .find(|it| it.is_from_log())
                .map(|it| it.text.to_string()),
            first_clue: it.clues.first().map(|it| it.text.to_string()),
            first_change: it.changes.first().map(|it| format!("{} {:?}", it.resource, it.to)),
            remedies: it.remedies.clone(),
        });
        let since = findings().find_map(|it| it.since).unwrap_or_default();
        (answers.collect(), self.end - ago(0).duration_since(since).as_secs())
    }

    /// Diagnoses the logs since a second, as the terminal does.
    fn diagnose_from(&self, first: i64) -> Answers {
        let mut cluster = self.cluster();
        for name in CHAIN.into_iter().chain(["mail"]) {
            self.read(&mut cluster.log_counts, name, first..self.end);
        }
        self.answers(&crate::diagnose(&cluster, ago(0)))
    }

    /// Diagnoses again and again from the second `first`, as a server does. It reads each log at
    /// its own uneven times, and loses its memory at `restart`.
    fn watch(&self, first: i64, restart: Option<i64>) -> Vec<Answers> {
        let (mut cluster, mut all) = (self.cluster(), Vec::new());
        let (mut second, mut restart, mut read_until) = (first, restart, [None; CHAIN.len()]);
        while second <= self.end {
            let now = ago(self.end - second);
            for (position, name) in CHAIN.into_iter().enumerate() {
                let until = second - (self.random(second, 100 + position as u64) % 8).cast_signed();
                let from = read_until[position].replace(until);
                let from = from.unwrap_or((second - SIGNAL_WINDOW.as_secs()).max(-180));
                self.read(&mut cluster.log_counts, name, from..until);
            }
            let diagnosis = opsdeck_diagnosis::diagnose(&cluster, now);
            all.push(self.answers(&diagnosis));
            cluster.past = Past::after(&cluster, &diagnosis, now).into();
            let dated = diagnosis.findings.iter().filter_map(|it| Some((it, it.since?)));
            let starts = dated.flat_map(|(it, since)| it.concerns().map(move |object| (object.clone(), since)));
            let starts = starts.collect();
            cluster.log_counts.prune(&Retention { now, starts });
            second += 10 + (self.random(second, 99) % 30).cast_signed();
            if restart.take_if(|at| *at <= second).is_some() {
                (cluster, read_until) = (self.cluster(), [None; CHAIN.len()]);
                let open = diagnosis
                    .findings
                    .iter()
                    .map(|it| (it.resource.clone(), it.cause, it.since));
                Arc::make_mut(&mut cluster.past).resume(open.collect(), ago(self.end - second));
            }
        }
        all
    }
}

fn compare(expected: &Answers, actual: &Answers) -> Result<(), TestCaseError> {
    prop_assert_eq!(expected.0.len(), 1, "{:#?}", expected);
    prop_assert_eq!(&expected.0, &actual.0);
    let (expected, actual) = (expected.1, actual.1);
    prop_assert!(
        (expected - actual).abs() <= TOLERANCE,
        "begins at {actual} s, not {expected} s"
    );
    Ok(())
}

/// A case takes some seconds, so there are few unless `PROPTEST_CASES` asks for more.
fn config() -> ProptestConfig {
    let default = ProptestConfig::default();
    ProptestConfig {
        cases: default.cases / 128,
        max_shrink_iters: 0,
        failure_persistence: None,
        ..default
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn same_answer_after_another_fault(
        alone in stories(),
        workload in select(&["web", "orders", "store", "mail"][..]),
        one_in in 1..=2_u64,
        (length, distance) in (select(&[40, 120, 180][..]), select(&[60, 300, 720][..])),
    ) {
        let earlier = Fault { workload, error: EARLIER_ERROR, one_in, is_of_rollout: false };
        let period = -distance - length..-distance;
        let first = period.start - 60;
        let after = Story { earlier: Some((earlier, period)), ..alone.clone() };
        compare(&alone.diagnose_from(first), &after.diagnose_from(first))?;
    }

    #[test]
    fn same_answer_later(early in stories(), end in select(&[600, 2400][..])) {
        let late = Story { end, ..early.clone() };
        compare(&early.diagnose_from(-180), &late.diagnose_from(-180))?;
    }

    #[test]
    fn same_answer_after_a_restart(story in stories(), restart in select(&[120, 1000][..])) {
        let story = Story { end: restart + 90, ..story };
        let all = story.watch(60, Some(restart));
        compare(&all[0], &all[all.len() - 1])?;
    }

    #[test]
    fn answer_is_steady(story in stories(), has_burst in any::<bool>()) {
        let burst = if has_burst { -20..0 } else { 0..0 };
        let all = Story { burst, end: 400, ..story }.watch(60, None);
        for later in &all {
            compare(&all[0], later)?;
        }
    }
}

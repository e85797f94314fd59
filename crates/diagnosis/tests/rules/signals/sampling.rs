//! Tests of the logs that are read, and of the counts that are kept.

use opsdeck_diagnosis::{Retention, logs_to_sample};

use super::*;

#[test]
fn long_delay_keeps_time_before_it() {
    let mut shop = Shop::unchanged().log("web", 3600, |second| if second > 3000 { OK } else { SLOW }.into());
    let starts = [(workload("web"), ago(3000))].into();
    shop.0.log_counts.prune(&Retention { now: ago(0), starts });
    assert_eq!(shop.only("web", Cause::SlowResponses).since, Some(ago(3000)));
    shop.0.log_counts.prune(&Retention {
        now: ago(0),
        starts: [].into(),
    });
    shop.is_quiet();
}

#[test]
fn overlapping_reads_count_once() {
    let (mut once, mut twice) = <(LogCounts, LogCounts)>::default();
    let log: String = (1..=20)
        .rev()
        .map(|second| format!("{} ERROR lost\n", ago(second)))
        .collect();
    read(&mut once, "web", ago(20)..ago(0), &log);
    read(&mut twice, "web", ago(20)..ago(8), &log);
    read(&mut twice, "web", ago(20)..ago(0), &log);
    assert_eq!(once, twice);
    assert_eq!(
        serde_json::from_str::<LogCounts>(&json!(once).to_string()).unwrap(),
        once
    );
}

#[test]
fn changed_workloads_are_sampled_first() {
    let targets = logs_to_sample(&rolled_out("orders").0, &[].into(), [].into(), &[].into(), ago(0)).targets;
    let mut urgent: Vec<_> = targets
        .iter()
        .map(|t| (t.workload.name.as_str(), t.is_urgent()))
        .collect();
    urgent[1..3].sort_unstable();
    assert_eq!(urgent[..3], [("orders", true), ("store", true), ("web", true)]);
    assert!(urgent.len() == 5 && !urgent[3].1 && !urgent[4].1);
}

#[test]
fn callers_of_problems_precede_suspects() {
    let targets = logs_to_sample(
        &rolled_out("mail").0,
        &[workload("store")].into(),
        [].into(),
        &[].into(),
        ago(0),
    )
    .targets;
    assert_eq!(targets[3].workload, workload("mail"));
}

//! The stored commits of an incident, and the time of the next search.

use jiff::SignedDuration;
use opsdeck_api::diagnosis::IncidentCommit;
use opsdeck_domain::incidents::commits::{self, CommitRecord};
use opsdeck_resources::{AIInsight, Verb};
use opsdeck_testkit::fixtures::{self, noon};

fn found() -> CommitRecord {
    CommitRecord {
        onset: Some(noon()),
        changes: 1,
        commits: vec![IncidentCommit::default()],
        notice: None,
    }
}

#[test]
fn relapse_without_commit_clears_old_one() {
    let mut insight = AIInsight::clone(&fixtures::insight());
    let mut store = |record| {
        if let Some(Verb::Patch(mut patch)) = commits::write(&insight, record).map(|change| change.verb) {
            insight.metadata.annotations = serde_json::from_value(patch["metadata"]["annotations"].take()).unwrap();
        }
        commits::stored(&insight).unwrap()
    };
    let nothing = |hours| CommitRecord {
        onset: Some(noon() + SignedDuration::from_hours(hours)),
        ..CommitRecord::default()
    };
    assert_eq!(store(found()), found());
    assert_eq!(store(nothing(0)), found());
    assert_eq!(store(nothing(1)), nothing(1));
}

#[test]
fn further_change_needs_new_search() {
    assert!(found().explains(noon(), 1));
    assert!(!found().explains(noon(), 2));
}

#[test]
fn failed_searches_back_off() {
    let seconds = |has_failed| {
        let delays = (0..9).filter_map(|attempt| commits::retry_delay(attempt, has_failed));
        Vec::from_iter(delays.map(|delay| delay.as_secs()))
    };
    assert_eq!(seconds(false), [3, 10, 30, 300]);
    assert_eq!(seconds(true), [3, 10, 30, 300, 900, 3600, 10_800, 21_600, 21_600]);
}

//! The stored commits of an incident, and the time of the next search.

use jiff::SignedDuration;
use opsdeck_api::diagnosis::{IncidentCommit, NoRevert};
use opsdeck_domain::{
    fixes::revert::{Revert, meant_to_stay},
    incidents::evidence::commits::{self, CommitRecord},
};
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

#[test]
fn later_commit_does_not_end_search() {
    for (reason, explains) in [
        (NoRevert::Later, false),
        (NoRevert::Untraced, false),
        (NoRevert::Protects, true),
    ] {
        let mut record = found();
        record.commits[0].no_revert = Some(reason);
        assert_eq!(record.explains(noon(), 1), explains);
        assert!(record.commits[0].summary().contains("(no revert: "));
    }
}

#[test]
fn blame_by_time_alone_says_so() {
    let mut revert = Revert {
        commits: found().commits,
        ..Revert::default()
    };
    assert_eq!(revert.doubt(), None);
    revert.commits[0].by_time_alone = true;
    assert!(revert.doubt().unwrap().contains("Only the timing"));
    assert!(revert.commits[0].summary().ends_with("(suspected from timing alone)"));
}

#[test]
fn prohibition_in_title_holds_revert() {
    let sentence = |title: &str| {
        meant_to_stay(&[IncidentCommit {
            title: title.into(),
            ..IncidentCommit::default()
        }])
    };
    for title in [
        "Disable the export. We cannot roll back",
        "Split the name, do not revert this",
    ] {
        assert!(sentence(title).unwrap().contains(title));
    }
    for title in [
        "Release 2.4, SHOP-204",
        "Fix the leak of connections",
        "Disable the cache for now",
        "Disable the export until legal has reviewed it",
    ] {
        assert_eq!(sentence(title), None, "{title}");
    }
}

//! The leader's steps for the runs and Jobs that it sees.

use crate::{after, agent_of, claimed, minute, ready, requested, settings, settings_of, stopped, stored};
use opsdeck_code_fixes::{
    job::{JobState, Progress},
    queue::{self, NO_AGENT, Step},
    record::StoredRun,
    run::{Event, Run, Wait},
    settings::Settings,
};
use opsdeck_resources::Typed as _;

const RUNNING: Progress = Progress::Running { obstacle: None };
const DAY: i64 = 24 * 60;

#[derive(Debug, PartialEq)]
enum Did {
    Create(String),
    End(String),
    Change(String, Event),
}

fn ended() -> Progress {
    Progress::Ended {
        reason: "It ended.".into(),
        log: "a log".into(),
    }
}

fn job(name: &str, minutes: i64, progress: Progress) -> JobState {
    JobState {
        name: name.into(),
        team: "shop".into(),
        created_at: minute(minutes),
        progress,
    }
}

fn waiting(namespace: &str, name: &str, minutes: i64) -> StoredRun {
    let requested_at = minute(minutes);
    stored(
        namespace,
        name,
        &Run {
            requested_at,
            ..requested()
        },
    )
}

fn steps_with(settings: &Settings, runs: &[StoredRun], jobs: &[JobState], minutes: i64) -> Vec<Did> {
    let describe = |step| match step {
        Step::CreateJob(stored, _) => create(stored.object.name()),
        Step::EndJob(name) => Did::End(name.into()),
        Step::Change(stored, event) => change(stored.object.name(), event),
    };
    queue::steps(runs, jobs, settings, minute(minutes))
        .into_iter()
        .map(describe)
        .collect()
}

fn steps(runs: &[StoredRun], jobs: &[JobState], minutes: i64) -> Vec<Did> {
    steps_with(&settings(), runs, jobs, minutes)
}

fn create(name: &str) -> Did {
    Did::Create(name.into())
}

fn change(name: &str, event: Event) -> Did {
    Did::Change(name.into(), event)
}

fn waits(name: &str, wait: Wait) -> Did {
    change(name, Event::Waits(wait))
}

#[test]
fn each_team_starts_its_oldest_run() {
    let runs = [
        waiting("shop", "a", 3),
        waiting("bank", "b", 2),
        waiting("shop", "c", 1),
    ];
    assert_eq!(steps(&runs, &[], 5), [create("c"), create("b"), waits("a", Wait::Turn)]);
}

#[test]
fn next_run_waits_for_the_pod() {
    let runs = [stored("shop", "a", &ready()), waiting("shop", "b", 1)];
    assert_eq!(
        steps(&runs, &[job(&runs[0].id(), 0, RUNNING)], 5),
        [waits("b", Wait::Turn)]
    );
    assert_eq!(steps(&runs, &[job(&runs[0].id(), 0, ended())], 5), [create("b")]);
}

#[test]
fn daily_limit_outlasts_deleted_records() {
    let jobs = [40, 10, 50, 20, 30].map(|minutes| job(&format!("deleted-{minutes}"), minutes, ended()));
    let runs = [waiting("shop", "a", 60), waiting("bank", "b", 61)];
    let until = minute(DAY + 10);
    assert_eq!(
        steps(&runs, &jobs, DAY + 9),
        [waits("a", Wait::DailyLimit { until }), create("b")]
    );
    assert_eq!(steps(&runs, &jobs, DAY + 10), [create("a"), create("b")]);
    assert_eq!(steps(&runs, &jobs[1..], 70), [create("a"), create("b")]);
}

#[test]
fn new_leader_finds_the_job() {
    let runs = [waiting("shop", "a", 0)];
    let expected = waits("a", Wait::Pod { obstacle: None });
    assert_eq!(steps(&runs, &[job(&runs[0].id(), 0, RUNNING)], 1), [expected]);
}

#[test]
fn stopped_or_deleted_run_ends_its_job() {
    let runs = [stored("shop", "a", &after([claimed("first"), stopped()]))];
    let id = runs[0].id();
    for runs in [&runs[..], &[]] {
        assert_eq!(steps(runs, &[job(&id, 0, RUNNING)], 1), [Did::End(id.clone())]);
        assert_eq!(steps(runs, &[job(&id, 0, ended())], 1), []);
    }
}

#[test]
fn deleted_job_is_not_replaced() {
    for event in [claimed("first"), Event::Waits(Wait::Pod { obstacle: None })] {
        let expected = change("a", Event::failure("The Job of the run was deleted."));
        assert_eq!(steps(&[stored("shop", "a", &after([event]))], &[], 1), [expected]);
    }
}

#[test]
fn removed_agent_fails_its_runs() {
    let steps = steps_with(&settings_of(&[agent_of("bank")]), &[waiting("shop", "a", 0)], &[], 1);
    assert_eq!(steps, [change("a", Event::failure(NO_AGENT))]);
}

#[test]
fn failure_names_what_the_run_knows() {
    let (obstacle, mut exhausted) = (Some("no image".to_owned()), after([claimed("first")]));
    exhausted.budget.reserve(1001);
    for (run, expected) in [
        (after([claimed("first")]), "It ended."),
        (
            exhausted,
            "It ended. The run reached its limit of 1000 tokens or 500 model requests.",
        ),
        (
            after([claimed("first"), Event::Obstructed(obstacle.clone())]),
            "It ended. The agent's container cannot start: no image",
        ),
        (
            after([Event::Waits(Wait::Pod { obstacle })]),
            "It ended. The pod cannot start: no image",
        ),
    ] {
        let (runs, reason, log) = ([stored("shop", "a", &run)], expected.into(), "a log".into());
        let steps = steps(&runs, &[job(&runs[0].id(), 0, ended())], 1);
        assert_eq!(steps, [change("a", Event::Failed { reason, log })]);
    }
}

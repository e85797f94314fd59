//! Decides which runs get a Job, and what the Jobs mean for their runs.

use crate::{
    job::{JobState, KEPT_TIME, Progress},
    record::StoredRun,
    run::{Event, MAX_MODEL_REQUESTS, Run, State, Wait},
    settings::{Agent, Settings},
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_domain::formats::duration::later;
use opsdeck_resources::Typed as _;
use std::collections::BTreeSet;

pub const MAX_RUNS_PER_DAY: usize = 5;
pub const NO_AGENT: &str = "An admin has removed the coding agent of this repository.";

#[derive(Debug)]
pub enum Step<'a> {
    CreateJob(&'a StoredRun, &'a Agent),
    /// Ends the Job with this name, whose run is stopped or deleted.
    EndJob(&'a str),
    Change(&'a StoredRun, Event),
}

/// Returns the next steps. The runs must have been read before the Jobs, so that a Job is missing
/// only if it has never existed, or if it is deleted.
pub fn steps<'a>(runs: &'a [StoredRun], jobs: &'a [JobState], settings: &'a Settings, now: Timestamp) -> Vec<Step<'a>> {
    let mut steps = Vec::new();
    // The pod of a run with a result ends by itself.
    let with_pod = runs.iter().filter(|it| it.run.needs_pod() || it.run.has_result());
    let needed: BTreeSet<_> = with_pod.map(StoredRun::id).collect();
    let running = || jobs.iter().filter(|job| job.is_running());
    steps.extend(
        running()
            .filter(|job| !needed.contains(&job.name))
            .map(|job| Step::EndJob(&job.name)),
    );
    let mut busy_teams: BTreeSet<_> = running().map(|job| job.team.as_str()).collect();
    let mut waiting: Vec<_> = runs.iter().filter(|it| it.run.needs_pod()).collect();
    waiting.sort_by_key(|it| (it.run.requested_at, it.object.address()));
    for stored in waiting {
        let (run, id) = (&stored.run, stored.id());
        let agent = settings.agent_at(stored.object.namespace(), &run.repository);
        let event = match (agent, jobs.iter().find(|job| job.name == id)) {
            (None, _) => Event::failure(NO_AGENT),
            (_, Some(job)) => of_job(run, &job.progress),
            _ if has_had_job(run) => Event::failure(phrase!("The Job of the run was deleted.")),
            (Some(agent), None) => match next_start(agent.team(), jobs, now) {
                Some(until) => Event::Waits(Wait::DailyLimit { until }),
                None if busy_teams.insert(agent.team()) => {
                    steps.push(Step::CreateJob(stored, agent));
                    continue;
                }
                None => Event::Waits(Wait::Turn),
            },
        };
        steps.push(Step::Change(stored, event));
    }
    steps
}

fn has_had_job(run: &Run) -> bool {
    matches!(
        run.state,
        State::Working { .. } | State::Requested { wait: Wait::Pod { .. } }
    )
}

fn of_job(run: &Run, progress: &Progress) -> Event {
    match progress.clone() {
        Progress::Running { obstacle } if run.is_working() => Event::Obstructed(obstacle),
        Progress::Running { obstacle } => Event::Waits(Wait::Pod { obstacle }),
        Progress::Ended { reason, log } => Event::Failed {
            reason: Phrase::join([reason].into_iter().chain(explanation(run)), " "),
            log,
        },
    }
}

/// Returns what the run knows about a failure, and the Job does not.
fn explanation(run: &Run) -> Option<Phrase> {
    match &run.state {
        State::Working { obstacle: Some(why) } => Some(phrase!("The agent's container cannot start: {why}")),
        State::Requested {
            wait: Wait::Pod { obstacle: Some(why) },
        } => Some(phrase!("The pod cannot start: {why}")),
        _ if run.budget.is_exhausted => Some(phrase!(
            "The run reached its limit of {} tokens or {MAX_MODEL_REQUESTS} model requests.",
            run.budget.max_tokens
        )),
        _ => None,
    }
}

/// Returns None if the team has had fewer runs than its limit within the last day.
fn next_start(team: &str, jobs: &[JobState], now: Timestamp) -> Option<Timestamp> {
    let own = jobs.iter().filter(|job| job.team == team);
    let mut expiries: Vec<_> = own.map(|job| later(job.created_at, KEPT_TIME)).collect();
    expiries.retain(|at| *at > now);
    expiries.sort();
    expiries.into_iter().nth_back(MAX_RUNS_PER_DAY - 1)
}

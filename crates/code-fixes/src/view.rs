//! A run as the API shows it.

use crate::{
    queue::MAX_RUNS_PER_DAY,
    record::{self, StoredRun},
    run::{State, Wait},
    task,
};
use opsdeck_api::{Phrase, code_fix::CodeFix, phrase};
use opsdeck_resources::moment;

/// Without `may_read_code`, the run has nothing that the agent has read or written.
pub fn of(StoredRun { object, run }: &StoredRun, may_read_code: bool) -> CodeFix {
    let claim = run.claim.as_ref();
    let lost_tokens = if run.needs_pod() { 0 } else { run.budget.reserved_tokens };
    let mut fix = CodeFix {
        number: run.number,
        incident: run.incident.clone(),
        follow_up: run.follow_up.clone(),
        state: run.state.name(),
        message: message(&run.state, may_read_code),
        started_by: run.started_by.clone(),
        requested_at: moment::format(run.requested_at),
        started_at: claim.map(|claim| moment::format(claim.at)),
        ended_at: run.ended_at.map(moment::format),
        repository: run.repository.clone(),
        branch: claim.map(|claim| claim.branch.clone()),
        commit: claim.map(|claim| claim.commit.clone()),
        used_tokens: run.budget.used_tokens.saturating_add(lost_tokens),
        max_tokens: run.budget.max_tokens,
        not_published: matches!(run.state, State::Ready { failure: Some(_) }),
        simulated: run.is_simulated,
        ..CodeFix::default()
    };
    if let State::Opened { pull, .. } = &run.state {
        fix.pull_request = Some(pull.clone());
    }
    if !may_read_code {
        return fix;
    }
    if let State::Failed { log, .. } = &run.state {
        fix.log = Some(log.clone()).filter(|log| !log.is_empty());
    }
    CodeFix {
        task: Some(task::of(run)),
        summary: Some(run.summary.clone()).filter(|summary| !summary.is_empty()),
        files: run.patch.iter().flat_map(|patch| patch.view()).collect(),
        hash: record::hash(object, run),
        ..fix
    }
}

/// A reason can name a file that the agent has chosen.
fn message(state: &State, may_read_code: bool) -> Phrase {
    match state {
        State::Requested { wait } => describe(wait),
        State::Working { obstacle: None } => phrase!("The agent is working."),
        State::Working { obstacle: Some(why) } => phrase!("The agent's container cannot start: {why}"),
        State::Ready { failure: Some(why) } if may_read_code => phrase!("The pull request was not opened. {why}"),
        State::Ready { failure: Some(_) } => phrase!("The pull request was not opened. Operators can read why."),
        State::Ready { .. } => phrase!("The diff is waiting for an operator's review. Nothing is pushed yet."),
        State::Publishing { by, .. } => phrase!("{by} approved the diff. Opsdeck is opening the pull request."),
        State::Opened { by, pull } => phrase!("{by} opened pull request #{}.", pull.number),
        State::NoChange => phrase!("The agent changed no files."),
        State::Refused { reason } if may_read_code => phrase!("Opsdeck refused the change, because {reason}."),
        State::Refused { .. } => phrase!("Opsdeck refused the change. Operators can read why."),
        State::Failed { reason, .. } => reason.clone(),
        State::Stopped { by } => phrase!("Stopped by {}.", by),
        State::Discarded { by } => phrase!("Discarded by {by}."),
    }
}

fn describe(wait: &Wait) -> Phrase {
    match wait {
        Wait::Leader => phrase!("The run is queued."),
        Wait::Turn => phrase!("Waiting for an earlier run of this team."),
        Wait::DailyLimit { until } => phrase!(
            "Waiting until {}, because a team gets {MAX_RUNS_PER_DAY} runs in 24 hours.",
            until.strftime("%F %H:%M UTC")
        ),
        Wait::Pod { obstacle: None } => phrase!("The pod is starting."),
        Wait::Pod { obstacle: Some(why) } => phrase!("The pod cannot start: {why}"),
    }
}

//! `opsdeck fix --investigate`: carries out the decisions of a run in the terminal.
//!
//! Each proposal takes the way of any other fix of this command.

use super::{Outcome, Problem, Report, Session};
use crate::{
    cli::local_run::{Event, LocalRun, NO_INCIDENT, with_server},
    config::{Config, DiagnosisInput},
};
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_api::{finding::SuggestedFix, fix::Fix, remark::Stance};
use opsdeck_diagnosis::{Cluster, Finding};
use opsdeck_domain::{
    fixes::choices::{self, Choice},
    investigations::{NOT_CONFINED, Run},
};
use opsdeck_model::Model;
use opsdeck_remediation::propose::Proposal;
use opsdeck_resources::{Action, ActionType};
use opsdeck_server::state::AppState;

/// This command has no result for a fix that leaves its problem in place.
const ONLY_REPAIRS: &str = "The terminal runs no diagnostic command and stops no workload. Recommend it instead.";

impl Session<'_> {
    /// Lets a model investigate the first problem of the scope.
    pub(in crate::cli::fix) async fn investigate(mut self, model: &Model) -> Result<Report, BoxError> {
        let (interrupted, output) = (self.runner.interrupted.clone(), self.runner.output);
        interrupted.run_until_cancelled(self.find_problems()).await;
        if let Some(finding) = self.queue.first().map(|problem| problem.finding.clone()) {
            output.problem(&finding);
            let message = match finding.resource.namespace.as_str() {
                "" => NOT_CONFINED.to_owned(),
                _ => self.run_with_server(model, &finding).await?,
            };
            output.step(&finding.resource, &message);
            if self.items.is_empty() {
                self.finish(finding, None, Outcome::NoFix, &message);
            }
        }
        if self.queue.len() > 1 {
            output.print("Only the first problem was investigated. To choose another one, add KIND/NAME.");
        }
        Ok(self.report())
    }

    /// Returns the sentence with which the run has ended.
    async fn run_with_server(&mut self, model: &Model, finding: &Finding) -> Result<String, BoxError> {
        let input = DiagnosisInput::Cluster(self.args.connection.access(), vec![finding.resource.namespace.clone()]);
        let config = Config {
            prometheus_signals: self.args.signals.for_terminal()?,
            rules: self.args.rules.open()?,
            ..Config::for_diagnosis(input)?
        };
        let message = with_server(config, async |app| self.take_steps(model, finding, app).await).await?;
        let is_interrupted = self.runner.interrupted.is_cancelled();
        Ok(message.unwrap_or_else(|| if is_interrupted { "Interrupted." } else { NO_INCIDENT }.into()))
    }

    /// Returns None after an interruption, and without an incident.
    async fn take_steps(&mut self, model: &Model, finding: &Finding, app: &AppState) -> Option<String> {
        let (interrupted, output) = (self.runner.interrupted.clone(), self.runner.output);
        let started = LocalRun::start(app, model, finding, self.args.run.limits());
        let mut local = interrupted.run_until_cancelled(started).await??;
        loop {
            let suggested = match interrupted.run_until_cancelled(local.advance()).await?? {
                Event::Reply(number, answer) => {
                    let Some(found) = &local.run.finding else {
                        output.reply(number, &answer);
                        continue;
                    };
                    output.model_finding(&local.view());
                    let Some(fix) = found.suggestion.clone() else { continue };
                    Ok(fix)
                }
                Event::Proposal(suggested) => suggested,
                Event::End => return Some(local.view().message.into()),
            };
            let observed = self.runner.observer.latest();
            match suggested.and_then(|fix| Ok((proposal(finding, &observed.cluster, &fix, &local.prepared)?, fix))) {
                Ok((proposal, fix)) => self.offer(finding, proposal, &fix, &mut local.run).await,
                Err(reason) => {
                    let refusal = format!("Refused. {reason}");
                    output.step(&finding.resource, &refusal);
                    local.run.set_result(&refusal);
                }
            }
        }
    }

    /// Asks the user, runs the fix, and gives its outcome to the run.
    async fn offer(&mut self, finding: &Finding, proposal: Proposal, suggested: &SuggestedFix, run: &mut Run) {
        let runner = self.runner.clone();
        let problem = Problem {
            finding: finding.clone(),
            proposals: [proposal].into(),
            offers: 0,
            applied: Vec::new(),
            is_from_rules: suggested.prepared.is_some(),
            opinion: Some(run.opinion("", &finding.resource.namespace, Stance::Suggests, &suggested.reason)),
        };
        if let Some(Some(confirmed)) = runner.interrupted.run_until_cancelled(self.confirm(problem)).await {
            let (outcome, message) = runner.run(finding, &confirmed.fix, &confirmed.overruled).await;
            runner.output.result(&confirmed.shown, outcome, &message);
            self.finish(finding.clone(), Some(confirmed.shown), outcome, &message);
        }
        let Some(item) = self.items.last() else { return };
        let fix = Fix {
            title: item.fix.as_ref().map(|fix| fix.title.clone()).unwrap_or_default(),
            state: item.result.state(),
            message: item.message.clone(),
            ..Fix::default()
        };
        run.set_outcome(&fix, item.result == Outcome::Fixed);
        if item.result == Outcome::Proposed {
            run.stop("--dry-run", Timestamp::now());
        }
    }
}

fn proposal(
    finding: &Finding,
    cluster: &Cluster,
    suggested: &SuggestedFix,
    prepared: &[Choice],
) -> Result<Proposal, String> {
    let resolved = choices::resolve(suggested, &finding.resource, prepared).ok_or("There is no such prepared fix.")?;
    if let Some(hold) = choices::hold_on(&resolved, Some(finding), cluster) {
        return Err(hold.to_string());
    }
    let actions = resolved.actions;
    let contains = |action: &Action| action.params.get("containment").is_some_and(|value| value == "true");
    if actions
        .iter()
        .any(|it| it.action == ActionType::ExecDiagnostic || contains(it))
    {
        return Err(ONLY_REPAIRS.into());
    }
    Ok(Proposal {
        target: resolved.target,
        actions,
        reason: "A model suggests this fix. Read the diff, not only its reason.".into(),
        is_by_time_alone: false,
        may_be_deliberate: false,
    })
}

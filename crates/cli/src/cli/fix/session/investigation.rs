//! `opsdeck fix --investigate`: carries out the decisions of a run in the terminal.
//!
//! The tools read from a server in this process, which can change nothing in the cluster. Each
//! proposal takes the way of any other fix of this command.

use super::{Outcome, Problem, Report, Session};
use crate::{
    config::{Config, DiagnosisInput},
    run::serve,
};
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_api::{fix::Fix, investigation::RunEnding};
use opsdeck_controllers::{Name, explanations::facts, investigations::step};
use opsdeck_diagnosis::Finding;
use opsdeck_domain::{
    incidents::status::is_open,
    investigations::{Call, NOT_CONFINED, Next, Run, Situation},
    origin,
    principal::Principal,
};
use opsdeck_model::{Model, step::Prompt};
use opsdeck_remediation::propose::Proposal;
use opsdeck_resources::{Action, ActionType, Issue, Typed as _};
use opsdeck_server::{mcp::Agent, state::AppState};
use std::time::Duration;
use tokio::{
    sync::oneshot,
    time::{sleep, timeout},
};

/// A new problem becomes an incident only when it has settled.
const INCIDENT_TIMEOUT: Duration = Duration::from_secs(180);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

const NO_INCIDENT: &str = "The problem has ended, or is too new for an investigation.";
/// This command has no result for a fix that leaves its problem in place.
const ONLY_REPAIRS: &str = "The terminal runs no diagnostic command and no containment. Recommend it instead.";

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
            sign_in_token: None,
            controllers: [Name::Incidents].into(),
            prometheus_signals: self.args.signals.for_terminal()?,
            rules: self.args.rules.open()?,
            ..Config::for_diagnosis(input)?
        };
        let (sender, started) = oneshot::channel();
        let server = Box::pin(serve(config, |app, _| drop(sender.send(app.clone()))));
        let run = async {
            let app = started.await.ok()?;
            let _stop = app.shutdown.requested.clone().drop_guard();
            self.take_steps(model, finding, &app).await
        };
        let (served, message) = tokio::join!(server, run);
        served?;
        let is_interrupted = self.runner.interrupted.is_cancelled();
        Ok(message.unwrap_or_else(|| if is_interrupted { "Interrupted." } else { NO_INCIDENT }.into()))
    }

    /// Returns None after an interruption, and without an incident.
    async fn take_steps(&mut self, model: &Model, finding: &Finding, app: &AppState) -> Option<String> {
        let (interrupted, namespace) = (self.runner.interrupted.clone(), &finding.resource.namespace);
        let found = timeout(INCIDENT_TIMEOUT, incident_of(finding, app));
        let name = interrupted.run_until_cancelled(found).await?.ok()?;
        let (tools, limits) = (Agent::of_run(app.clone(), namespace), self.args.run.limits());
        let mut run = Run::new(&name, model.name(), Principal::default(), limits, Timestamp::now());
        while !interrupted.is_cancelled() {
            let (issue, now) = (
                app.catalog.snapshot().get::<Issue>(namespace, &name)?.clone(),
                Timestamp::now(),
            );
            let prompt = step::prompt(model, &facts(&issue, &app.catalog), &run);
            let situation = Situation {
                is_open: is_open(&issue),
                is_fix_running: false,
                now,
            };
            match run.next(situation) {
                Next::Ask if !run.allows(prompt.likely_tokens()) => run.end(RunEnding::TokenLimit, now),
                Next::Ask => {
                    let reply = interrupted.run_until_cancelled(model.step(&prompt)).await?;
                    self.runner.output.reply(run.steps.len() + 1, &reply.answer);
                    step::add_reply(&mut run, &reply, Timestamp::now());
                }
                Next::Read(call) => run.set_result(&step::read(&tools, namespace, &name, &call).await),
                Next::Propose(call) => match proposal(finding, &prompt, &call) {
                    Ok(proposal) => self.offer(finding, proposal, &mut run).await,
                    Err(reason) => {
                        let refusal = format!("Refused. {reason}");
                        self.runner.output.step(&finding.resource, &refusal);
                        run.set_result(&refusal);
                    }
                },
                Next::Wait(_) => sleep(POLL_INTERVAL).await,
                Next::End(ending) => run.end(ending, now),
                Next::Done => return Some(run.view(&name, namespace, true).message),
            }
        }
        None
    }

    /// Asks the user, runs the fix, and gives its outcome to the run.
    async fn offer(&mut self, finding: &Finding, proposal: Proposal, run: &mut Run) {
        let runner = self.runner.clone();
        let problem = Problem {
            finding: finding.clone(),
            proposals: [proposal].into(),
            offers: 0,
            applied: Vec::new(),
        };
        if let Some(Some(confirmed)) = runner.interrupted.run_until_cancelled(self.confirm(problem)).await {
            let (outcome, message) = runner.run(finding, &confirmed.fix).await;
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

/// Waits until the incident of a problem is stored with its report. Returns its name.
async fn incident_of(finding: &Finding, app: &AppState) -> String {
    loop {
        let snapshot = app.catalog.snapshot();
        let is_ready =
            |issue: &&Issue| origin::problem(issue) == finding.resource && snapshot.insight_of(issue).is_some();
        if let Some(issue) = snapshot.objects::<Issue>().find(is_ready) {
            return issue.name().to_owned();
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn proposal(finding: &Finding, prompt: &Prompt, call: &Call) -> Result<Proposal, String> {
    let actions = step::actions(prompt, call)?.into_iter().map(|action| Action {
        action: action.kind.as_str().into(),
        params: action.params,
    });
    let actions: Vec<_> = actions.collect();
    let contains = |action: &Action| action.params.get("containment").is_some_and(|value| value == "true");
    if actions
        .iter()
        .any(|it| it.action == ActionType::ExecDiagnostic || contains(it))
    {
        return Err(ONLY_REPAIRS.into());
    }
    Ok(Proposal {
        target: finding.resource.clone(),
        actions,
        reason: "A model suggests this fix. Read the diff, not only its reason.".into(),
        is_by_time_alone: false,
        may_be_deliberate: false,
    })
}

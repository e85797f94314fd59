//! Tries the steps of a run that change nothing.

use super::Runner;
use crate::tracker::Tracker;
use futures_util::future::join_all;
use opsdeck_api::{
    Phrase,
    doctor::{
        CheckState::{Failed, Warning, Works},
        CheckedPart::Agents,
        PartCheck,
    },
    phrase,
};
use opsdeck_code_fixes::{
    job::{self, RUN_LABEL, Server},
    settings::Agent,
};
use opsdeck_domain::maintenance::doctor::GRANT;

pub async fn agents(runner: Option<&Runner>, tracker: Option<&Tracker>) -> Vec<PartCheck> {
    let (Some(runner), Some(tracker)) = (runner, tracker) else {
        return Vec::new();
    };
    let (namespace, server) = (&runner.settings.namespace, runner.server().await);
    let mut checks = vec![
        relay(runner),
        verdict("", service(runner, &server)),
        verdict(namespace, jobs(runner).await),
        Agents.check(
            namespace,
            Warning,
            phrase!(
                "Only a run proves that the cluster enforces the NetworkPolicy. Its pod checks that before the agent \
                 starts."
            ),
        ),
    ];
    let server = server.ok();
    let of_agents = (runner.settings.agents.iter()).map(|agent| of_agent(runner, tracker, agent, server));
    checks.extend(join_all(Vec::from_iter(of_agents)).await.concat());
    checks
}

fn verdict(name: &str, result: Result<Phrase, Phrase>) -> PartCheck {
    match result {
        Ok(message) => Agents.check(name, Works, message),
        Err(message) => Agents.check(name, Failed, message),
    }
}

fn relay(runner: &Runner) -> PartCheck {
    let (path, origin) = (runner.model.url.api().path(), runner.model.url.origin());
    let message = phrase!(
        "Opsdeck relays only /v1{path}, to {origin}. Claude Code needs a `model.url` that ends in /messages, and \
         Codex one that ends in /responses."
    );
    Agents.check("", Works, message)
}

fn service(runner: &Runner, server: &Result<Server, Phrase>) -> Result<Phrase, Phrase> {
    let (name, address) = (&runner.settings.service, server.clone()?.port.ip());
    Ok(phrase!("The Service {name} has the address {address}."))
}

async fn jobs(runner: &Runner) -> Result<Phrase, Phrase> {
    match runner.jobs.list(RUN_LABEL).await {
        Ok(_) => Ok(phrase!("Opsdeck can list the Jobs and their pods.")),
        Err(error) => Err(phrase!(
            "Opsdeck cannot list the Jobs and their pods: {error}. {GRANT:tr}"
        )),
    }
}

/// Without the address of the Service, there is no Job to try.
async fn of_agent(runner: &Runner, tracker: &Tracker, agent: &Agent, server: Option<Server>) -> Vec<PartCheck> {
    let mut results = vec![branch(runner, agent).await, issues(tracker, agent).await];
    if let Some(server) = server {
        results.push(dry_run(runner, agent, server).await);
    }
    // A token that does not work fails the branch and the issues with the same message.
    results.dedup_by_key(|result| result.clone().unwrap_or_else(|error| error).to_string());
    let name = format!("{} ({})", agent.repository(), agent.namespaces.join(", "));
    results.into_iter().map(|result| verdict(&name, result)).collect()
}

async fn branch(runner: &Runner, agent: &Agent) -> Result<Phrase, Phrase> {
    let (branch, _) = runner.head(agent).await?;
    Ok(phrase!(
        "The token can read the branch {branch}. Only a pull request proves that it may push."
    ))
}

async fn issues(tracker: &Tracker, agent: &Agent) -> Result<Phrase, Phrase> {
    tracker.check(&agent.repository()).await?;
    Ok(phrase!("The repository has its issues turned on."))
}

async fn dry_run(runner: &Runner, agent: &Agent, server: Server) -> Result<Phrase, Phrase> {
    match runner
        .jobs
        .try_create(job::sample(agent, &runner.settings, server))
        .await
    {
        Ok(()) => Ok(phrase!(
            "The cluster accepts the Job in a dry run. Only a run proves that its pod starts."
        )),
        Err(error) => Err(phrase!("The dry run of the Job failed: {error}")),
    }
}

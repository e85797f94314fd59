//! The run of a model in a terminal. Its tools read from a server in this process, which can change
//! nothing in the cluster.

use crate::{config::Config, run::serve};
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_api::{
    finding::SuggestedFix,
    investigation::{Investigation, RunEnding, RunLimits},
};
use opsdeck_controllers::{Name, investigations::step};
use opsdeck_diagnosis::Finding;
use opsdeck_domain::{
    access::principal::Principal,
    fixes::choices::{self, Choice},
    incidents::record::{origin, status::is_open},
    investigations::{Next, Run, Situation},
};
use opsdeck_model::{Error, Model, step::Step};
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_server::{mcp::Agent, state::AppState};
use std::time::Duration;
use tokio::{
    sync::oneshot,
    time::{sleep, timeout},
};

pub(super) const NO_INCIDENT: &str = "The problem has ended, or is too new for an investigation.";

/// A new problem becomes an incident only when it has settled.
const INCIDENT_TIMEOUT: Duration = Duration::from_secs(180);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(super) struct LocalRun<'a> {
    pub(super) run: Run,
    pub(super) prepared: Vec<Choice>,
    model: &'a Model,
    namespace: &'a str,
    tools: Agent,
}

pub(super) enum Event {
    /// The number of a step, and the reply in it.
    Reply(usize, Result<Step, Error>),
    /// A fix or its refusal. The run needs a result before it advances.
    Proposal(Result<SuggestedFix, String>),
    End,
}

/// Runs the server of the tools until `work` has ended.
pub(super) async fn with_server<T>(
    config: Config,
    work: impl AsyncFnOnce(&AppState) -> Option<T>,
) -> Result<Option<T>, BoxError> {
    let config = Config {
        sign_in_token: None,
        controllers: [Name::Incidents].into(),
        ..config
    };
    let (sender, started) = oneshot::channel();
    let server = Box::pin(serve(config, |app, _| drop(sender.send(app.clone()))));
    let work = Box::pin(async {
        let app = started.await.ok()?;
        let _stop = app.shutdown.requested.clone().drop_guard();
        work(&app).await
    });
    let (served, result) = tokio::join!(server, work);
    served.map(|()| result)
}

impl<'a> LocalRun<'a> {
    /// Returns None if the problem does not become an incident.
    pub(super) async fn start(
        app: &AppState,
        model: &'a Model,
        finding: &'a Finding,
        limits: RunLimits,
    ) -> Option<Self> {
        // A recording has all of its incidents at once.
        let wait = if app.logs.is_some() {
            INCIDENT_TIMEOUT
        } else {
            Duration::ZERO
        };
        let name = timeout(wait, incident_of(finding, app)).await.ok()?;
        let (observed, namespace) = (app.latest.borrow().clone(), &finding.resource.namespace);
        Some(Self {
            run: Run::new(&name, model.name(), Principal::default(), limits, Timestamp::now()),
            prepared: observed.map_or(Vec::new(), |observed| choices::of_finding(finding, &observed.cluster)),
            model,
            namespace,
            tools: Agent::of_run(app.clone(), namespace),
        })
    }

    /// Continues until there is something to show. Returns None if the incident is gone.
    pub(super) async fn advance(&mut self) -> Option<Event> {
        let (run, catalog) = (&mut self.run, &self.tools.app.catalog);
        loop {
            let issue = catalog.snapshot().get::<Issue>(self.namespace, &run.incident)?.clone();
            let facts = || step::facts(&self.tools, &issue, catalog, self.prepared.clone());
            let now = Timestamp::now();
            let situation = Situation {
                is_open: is_open(&issue),
                is_fix_running: false,
                now,
            };
            match run.next(situation) {
                Next::Ask => {
                    let Some(prompt) = step::next_prompt(self.model, &facts().await, run, now) else {
                        run.end(RunEnding::TokenLimit, now);
                        continue;
                    };
                    let (number, reply) = (run.steps.len() + 1, self.model.step(&prompt).await);
                    step::add_reply(run, &prompt, &reply, Timestamp::now());
                    return Some(Event::Reply(number, reply.answer));
                }
                Next::Read(call) => run.set_result(&step::read(&self.tools, self.namespace, issue.name(), &call).await),
                Next::Propose(call) => {
                    let prompt = step::prompt(self.model, &facts().await, run);
                    return Some(Event::Proposal(step::suggestion(&prompt, &call)));
                }
                Next::Wait(_) => sleep(POLL_INTERVAL).await,
                Next::End(ending) => run.end(ending, now),
                Next::Done => return Some(Event::End),
            }
        }
    }

    pub(super) fn view(&self) -> Investigation {
        self.run.view(&self.run.incident, self.namespace, true)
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

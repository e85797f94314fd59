//! Sends the stored requests to the model, and stores the replies.
//!
//! A question takes three steps: reserve its tokens, store what is sent, and send it. A new leader
//! that finds a stored question ends it as interrupted, because the model may have charged for it.

use super::{Explainer, ModelMetrics, current_id};
use crate::{
    Name,
    runtime::{ChangeFeed, Context, Controller, Problem, Run, is_outdated},
};
use jiff::Timestamp;
use opsdeck_api::{
    access::Scope,
    explanation::{ModelAnswer, TokenUsage},
};
use opsdeck_domain::{
    audit::{AuditAction, Author},
    explanations::{
        self, Record,
        budget::{self, Reservation},
    },
    fixes,
    incidents::report::insight_name,
    redaction,
    status::conditional,
};
use opsdeck_model::{Error, Reply};
use opsdeck_resources::{AIInsight, Address, Issue, Kind, RemediationPlan, Typed as _};
use opsdeck_store::{
    catalog::{Catalog, Snapshot},
    fixes::of_incident,
    source::{BoxError, SyncState, WriteError},
};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::{task::JoinSet, time::sleep};

const MAX_CALLS: usize = 4;
/// One round covers the changes of this time.
const PAUSE: Duration = Duration::from_millis(250);
const RETRY_DELAY: Duration = Duration::from_secs(10);

const NOT_STORED: &str = "Explanations or their budget cannot be stored. `opsdeck rbac` prints the permissions that \
                          Opsdeck needs, and the log of the server has the reason.";
const INSTANCE_FAILED: &str = "The Instance has not answered. The log of the Opsdeck server has the reason.";
const INTERRUPTED: &str = "The server was stopped or replaced while it waited for the model. Ask again.";

/// The controller `explanations`.
#[derive(Debug)]
pub struct Explanations {
    pub explainer: Arc<Explainer>,
    pub metrics: ModelMetrics,
}

/// The state of one run of the controller.
struct Worker<'a> {
    explainer: &'a Explainer,
    feed: ChangeFeed,
    /// The incidents that have a pending request, or may get an automatic one.
    candidates: BTreeSet<Address>,
    /// The questions of this replica by their incident, until their results are stored.
    calls: BTreeMap<Address, Call>,
    replies: JoinSet<(Address, Reply)>,
}

struct Call {
    record: Record,
    reservation: Reservation,
    audience: Scope,
}

impl Controller for Explanations {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move {
            let mut worker = Worker {
                explainer: &self.explainer,
                feed: ChangeFeed::new(context.catalog.clone()),
                candidates: BTreeSet::new(),
                calls: BTreeMap::new(),
                replies: JoinSet::new(),
            };
            loop {
                let failure = worker.reconcile(context).await.err();
                let pause = if failure.is_some() { RETRY_DELAY } else { PAUSE };
                context.report(failure.map(|error| Problem {
                    message: NOT_STORED,
                    detail: error.to_string(),
                }));
                let changed = async {
                    sleep(pause).await;
                    worker.feed.changed().await;
                };
                tokio::select! {
                    Some(finished) = worker.replies.join_next() => {
                        let (incident, reply) = finished?;
                        self.metrics.count(&reply);
                        worker.receive(&incident, reply, context.now()).await;
                    }
                    () = changed => {}
                    () = context.permission_changed() => {}
                    () = sleep(RETRY_DELAY) => {}
                }
            }
        })
    }

    /// The operator does not know these requests.
    fn acts_beside_operator(&self) -> bool {
        true
    }
}

impl Worker<'_> {
    /// An incident that cannot be written does not stop the others.
    async fn reconcile(&mut self, context: &Context) -> Result<(), BoxError> {
        let snapshot = self.update_candidates(context.now()).await;
        if !context.may_write() || context.sync_state(Kind::Issue) != SyncState::Current {
            return Ok(());
        }
        let (now, mut result) = (context.now(), Ok(()));
        let issues = self.candidates.iter().filter_map(|at| issue_at(&snapshot, at));
        let issues: Vec<_> = issues.collect();
        let pending = issues.iter().filter_map(|issue| Some((*issue, pending(issue, now)?)));
        let mut pending: Vec<_> = pending.collect();
        pending.sort_by_key(|(_, record)| record.requested_at);
        // A call ends with its request: its incident may be deleted, or a leader may have ended it.
        self.calls.retain(|at, call| {
            let is_own = |(issue, record): &(&Arc<Issue>, Record)| {
                issue.address() == *at && record.requested_at == call.record.requested_at
            };
            call.record.finished_at.is_none() || pending.iter().any(is_own)
        });
        let has_automatic = pending.iter().any(|(_, record)| record.requested_by.is_none());
        for (issue, record) in pending {
            result = result.and(self.advance(context, issue, record).await);
        }
        if self.explainer.settings.is_automatic && !has_automatic {
            result = result.and(self.request_automatically(context, &snapshot, issues).await);
        }
        result
    }

    async fn update_candidates(&mut self, now: Timestamp) -> Arc<Snapshot> {
        let (snapshot, changed) = self.feed.read().await;
        let is_automatic = self.explainer.settings.is_automatic;
        let is_candidate =
            |issue: &Issue| pending(issue, now).is_some() || (is_automatic && explanations::lacks_cause(issue, now));
        let Some(changed) = changed else {
            let issues = snapshot.table::<Issue>().iter().filter(|row| is_candidate(&row.object));
            self.candidates = issues.map(|row| row.object.address()).collect();
            return snapshot;
        };
        (self.candidates).extend(changed.into_iter().filter(|at| at.kind == Kind::Issue));
        (self.candidates).retain(|at| issue_at(&snapshot, at).is_some_and(|issue| is_candidate(issue)));
        snapshot
    }

    /// Takes the next step of a pending request.
    async fn advance(&mut self, context: &Context, issue: &Issue, record: Record) -> Result<(), BoxError> {
        let finished = match (self.calls.get(&issue.address()), record.reserved_tokens) {
            (Some(call), _) if call.record.finished_at.is_some() => call.record.clone(),
            (None, Some(reserved)) => {
                let usage = TokenUsage {
                    input_tokens: reserved,
                    estimated: true,
                    ..TokenUsage::default()
                };
                self.finish(record, Err(INTERRUPTED.into()), Some(usage), context.now())
            }
            (None, None) if self.replies.len() < MAX_CALLS => return self.start(context, issue, record).await,
            _ => return Ok(()),
        };
        store(context, issue, &finished).await?;
        Ok(())
    }

    async fn start(&mut self, context: &Context, issue: &Issue, record: Record) -> Result<(), BoxError> {
        let Explainer { model, settings, .. } = self.explainer;
        let (question, now) = (self.explainer.question(issue, &context.catalog), context.now());
        let reservation = (self.explainer.budget).reserve(question.max_tokens(), settings.daily_tokens, now);
        let Some(reservation) = reservation.await? else {
            store(context, issue, &record.finished(Err(budget::USED_UP.into()), None, now)).await?;
            return Ok(());
        };
        let record = Record {
            model: model.name().to_owned(),
            reserved_tokens: Some(reservation.tokens),
            sent: question.parts.clone(),
            ..record
        };
        let stored = store(context, issue, &record).await;
        if !matches!(stored, Ok(true)) {
            self.correct_budget(reservation, 0).await;
            return Ok(stored.map(drop)?);
        }
        let (model, incident) = (model.clone(), issue.address());
        let audience = explanations::audience(issue);
        self.calls.insert(
            issue.address(),
            Call {
                record,
                reservation,
                audience,
            },
        );
        (self.replies).spawn(async move { (incident, model.ask(&question).await) });
        Ok(())
    }

    /// Counts a reply, and keeps it for the next round. The model has charged for it even if this
    /// replica no longer leads.
    async fn receive(&mut self, incident: &Address, reply: Reply, now: Timestamp) {
        let Some(mut call) = self.calls.remove(incident) else {
            return;
        };
        let spent = (reply.usage.as_ref()).map_or(0, |usage| usage.input_tokens.saturating_add(usage.output_tokens));
        self.correct_budget(call.reservation, spent).await;
        let result = reply.answer.map_err(|error| {
            tracing::warn!(%incident, %error, "the model has not explained an incident");
            let origin = self.explainer.model.origin();
            match error {
                // The cause can name the Instance and its Secrets.
                Error::Instance(_) if redaction::text(origin, &call.audience) != origin => INSTANCE_FAILED.to_owned(),
                _ => error.to_string(),
            }
        });
        call.record = self.finish(call.record, result, reply.usage, now);
        self.calls.insert(incident.clone(), call);
    }

    fn finish(
        &self,
        record: Record,
        result: Result<ModelAnswer, String>,
        usage: Option<TokenUsage>,
        now: Timestamp,
    ) -> Record {
        let with_cost = |usage| TokenUsage {
            cost: self.explainer.settings.prices.map(|prices| prices.cost(&usage)),
            ..usage
        };
        record.finished(result, usage.map(with_cost), now)
    }

    async fn correct_budget(&self, reservation: Reservation, spent: u64) {
        if let Err(error) = self.explainer.budget.correct(reservation, spent).await {
            tracing::warn!(%error, "failed to correct the budget of the model: the reserved tokens stay counted");
        }
    }

    /// Stores one automatic request, if one is due and the budget allows it.
    async fn request_automatically(
        &self,
        context: &Context,
        snapshot: &Snapshot,
        issues: Vec<&Arc<Issue>>,
    ) -> Result<(), BoxError> {
        let (explainer, now) = (self.explainer, context.now());
        // Without all plans, the id would lack the tried fixes.
        if context.sync_state(Kind::RemediationPlan) != SyncState::Current {
            return Ok(());
        }
        let Some((issue, id)) = next_unasked(issues, snapshot, &context.catalog, now) else {
            return Ok(());
        };
        let tokens = explainer.question(issue, &context.catalog).max_tokens();
        let limit = budget::automatic_limit(explainer.settings.daily_tokens);
        // The first check saves a read in each round while the budget is used up.
        if !explainer.budget.last_read().allows(tokens, limit, now)
            || !explainer.budget.read().await.allows(tokens, limit, now)
        {
            return Ok(());
        }
        let plan = explanations::request(issue, &Record::new(&id, explainer.model.name(), None, now));
        let (by, action) = (
            Author::Controller(Name::Explanations.as_str()),
            AuditAction::ExplanationRequested,
        );
        match context.writer.apply(issue.clone(), by, action, plan, now).await {
            Err(error) if !is_outdated(&error) => Err(error.into()),
            _ => Ok(()),
        }
    }
}

fn issue_at<'a>(snapshot: &'a Snapshot, at: &Address) -> Option<&'a Arc<Issue>> {
    Some(&snapshot.table::<Issue>().get(&at.namespace, &at.name)?.object)
}

fn pending(issue: &Issue, now: Timestamp) -> Option<Record> {
    (explanations::records(issue).into_iter()).find(|record| record.is_pending(now))
}

/// Returns the newest incident whose present question was never asked, and the id of the question.
fn next_unasked<'a>(
    mut issues: Vec<&'a Arc<Issue>>,
    snapshot: &Snapshot,
    catalog: &Catalog,
    now: Timestamp,
) -> Option<(&'a Arc<Issue>, String)> {
    issues.sort_by_key(|issue| Reverse(issue.created()));
    let ready = issues.into_iter().filter(|issue| is_ready(issue, snapshot, now));
    let mut questions = ready.map(|issue| (issue, current_id(issue, catalog)));
    questions.find(|(issue, id)| explanations::find(issue, id).is_none())
}

/// Returns whether an automatic question is due: the evidence is stored, and no result is awaited.
fn is_ready(issue: &Issue, snapshot: &Snapshot, now: Timestamp) -> bool {
    let insight = (snapshot.table::<AIInsight>()).get(issue.namespace(), &insight_name(issue));
    let plans = of_incident::<RemediationPlan>(snapshot, issue.namespace(), issue.name());
    explanations::lacks_cause(issue, now)
        && insight.is_some()
        && pending(issue, now).is_none()
        && !plans.into_iter().any(fixes::is_in_progress)
}

/// Returns false if the incident has changed. Its change starts the next round.
async fn store(context: &Context, issue: &Issue, record: &Record) -> Result<bool, WriteError> {
    let change = conditional(issue, explanations::write(issue, record));
    match context.writer.write(change).await {
        Ok(_) => Ok(true),
        Err(error) if is_outdated(&error) => Ok(false),
        Err(error) => Err(error),
    }
}

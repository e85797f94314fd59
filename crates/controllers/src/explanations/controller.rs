//! Sends the stored requests to the model, and stores the replies.
//!
//! A question takes three steps: reserve its tokens, store what is sent, and send it. A new leader
//! that finds a stored question ends it as interrupted, because the model may have charged for it.

use super::{Explainer, ModelMetrics, automatic};
use crate::runtime::{Changed, Context, Failure, Keys, Next, Problem, Reconciler};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    explanation::{ModelAnswer, TokenUsage},
};
use opsdeck_domain::{
    incidents::{
        evidence::redaction,
        explanations::{self, ExplanationRecord, budget, explanation, pending},
    },
    storage::object::conditional,
};
use opsdeck_resources::{Address, Issue, Kind, Typed as _};
use opsdeck_store::{catalog::Snapshot, lock, source::BoxError};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};

const AUTOMATIC_INTERVAL: Duration = Duration::from_secs(1);
/// The budget does not limit failures that use no tokens. Without this pause, a short outage of the
/// model would fail the only automatic question of every incident.
const OUTAGE_PAUSE: Duration = Duration::from_mins(5);

const NOT_STORED: &str = "Explanations or their budget cannot be stored. `opsdeck rbac` prints the permissions that \
                          Opsdeck needs, and the log of the server has the reason.";
const INTERRUPTED: &str = "The server was stopped or replaced while it waited for the model. Ask again.";

/// The controller `explanations`.
#[derive(Debug)]
pub struct Explanations {
    explainer: Arc<Explainer>,
    metrics: ModelMetrics,
    /// The results by their incident, until they are stored.
    unstored: Mutex<BTreeMap<Address, ExplanationRecord>>,
    /// No automatic request is made before this time.
    paused_until: Mutex<Option<Timestamp>>,
}

impl Reconciler for Explanations {
    /// Each question holds one of these places until the model replies.
    const MAX_RUNNING: usize = 4;
    const INPUTS: &[Kind] = &[Kind::Issue];
    /// The operator does not know these requests.
    const ACTS_BESIDE_OPERATOR: bool = true;

    async fn follow(&self, context: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let Some(changed) = changed else {
            let is_pending = |issue: &Issue| pending(issue, context.now()).is_some();
            return queue.recheck_incidents(context, snapshot, is_pending).await;
        };
        queue.add_incidents(changed, Self::INPUTS, snapshot);
    }

    async fn reconcile(&self, context: &Context, address: &Address) -> Next {
        match self.step(context, address).await? {
            // An answer is paid for, so it must not wait behind other questions.
            Some(_) => self.step(context, address).await,
            None => Ok(None),
        }
    }

    async fn reconcile_shared(&self, context: &Context) -> Next {
        if !self.explainer.settings.is_automatic {
            return Ok(None);
        }
        if *lock(&self.paused_until) <= Some(context.now()) {
            automatic::request(&self.explainer, context).await?;
        }
        Ok(Some(context.after(AUTOMATIC_INTERVAL)))
    }

    fn problem(&self, _: &Context, failures: &[&Failure]) -> Option<Problem> {
        Some(Problem::new(NOT_STORED, failures.first()?))
    }
}

impl Explanations {
    pub fn new(explainer: Arc<Explainer>, metrics: ModelMetrics) -> Self {
        Self {
            explainer,
            metrics,
            unstored: Mutex::default(),
            paused_until: Mutex::default(),
        }
    }

    /// Takes the next step of a pending request.
    async fn step(&self, context: &Context, address: &Address) -> Next {
        let issue = context.catalog.snapshot().object::<Issue>(address).cloned();
        let unstored = lock(&self.unstored).remove(address);
        // A result ends with its request: the incident may be gone, or a leader has ended it.
        let Some((record, issue)) = issue.and_then(|issue| Some((pending(&issue, context.now())?, issue))) else {
            return Ok(None);
        };
        let unstored = unstored.filter(|result| result.requested_at == record.requested_at);
        let finished = match (unstored, record.reserved_tokens) {
            (Some(result), _) => result,
            (None, Some(reserved)) => {
                let usage = TokenUsage {
                    input_tokens: reserved,
                    estimated: true,
                    ..TokenUsage::default()
                };
                self.finish(record, Err(INTERRUPTED.into()), Some(usage), context.now())
            }
            (None, None) => return self.ask(context, &issue, record).await,
        };
        lock(&self.unstored).insert(address.clone(), finished.clone());
        store(context, &issue, &finished).await?;
        let snapshot = context.catalog.snapshot();
        let insight = snapshot.insight_of(&issue);
        let copy = (finished.answer).map(|answer| explanation::copy(&issue, insight, &answer, context.now()));
        if let Err(error) = context.write_new_incident(copy.unwrap_or_default()).await {
            tracing::warn!(incident = %address, %error, "failed to copy an explanation into an AIInsight");
        }
        Ok(None)
    }

    /// Sends the question, and keeps its result for the next step.
    async fn ask(&self, context: &Context, issue: &Issue, record: ExplanationRecord) -> Next {
        let Explainer { model, settings, .. } = &*self.explainer;
        let (question, now) = (self.explainer.question(issue, &context.catalog), context.now());
        let asked = ExplanationRecord {
            model: model.name().to_owned(),
            sent: question.parts.clone(),
            ..record.clone()
        };
        let tokens = question.max_tokens();
        let reservation = if explanations::has_room(issue, &asked) {
            let account = budget::Account::new(issue, record.requested_by.is_none());
            let reserve =
                |usage: &mut budget::DailyUsage| usage.reserve_for(&account, tokens, settings.daily_tokens, now);
            let reservation = self.explainer.budget.update(reserve);
            reservation.await?.ok_or_else(|| budget::used_up(tokens))
        } else {
            Err(explanations::NO_ROOM.into())
        };
        let reservation = match reservation {
            Ok(reservation) => reservation,
            Err(reason) => return store(context, issue, &record.finished(Err(reason), None, now)).await,
        };
        let record = ExplanationRecord {
            reserved_tokens: Some(tokens),
            ..asked
        };
        if let Err(failure) = store(context, issue, &record).await {
            self.explainer.correct_budget(reservation, 0).await;
            return Err(failure);
        }
        // The model charges for the reply even if this replica no longer leads.
        let (incident, reply) = (issue.address(), model.ask(&question).await);
        self.metrics.count(&reply);
        let spent = (reply.usage.as_ref()).map_or(0, |usage| usage.input_tokens.saturating_add(usage.output_tokens));
        self.explainer.correct_budget(reservation, spent).await;
        *lock(&self.paused_until) = (spent == 0).then(|| context.after(OUTAGE_PAUSE));
        let result = reply.answer.map_err(|error| {
            tracing::warn!(%incident, %error, "the model has not explained an incident");
            let (origin, audience) = (model.origin(), explanations::audience(issue));
            match redaction::text(origin, &audience) == origin {
                true => error.phrase(),
                false => error.public(),
            }
        });
        let finished = self.finish(record, result, reply.usage, context.now());
        lock(&self.unstored).insert(incident, finished);
        Ok(Some(now))
    }

    fn finish(
        &self,
        record: ExplanationRecord,
        result: Result<ModelAnswer, Phrase>,
        usage: Option<TokenUsage>,
        now: Timestamp,
    ) -> ExplanationRecord {
        let with_cost = |usage| TokenUsage {
            cost: self.explainer.settings.prices.map(|prices| prices.cost(&usage)),
            ..usage
        };
        record.finished(result, usage.map(with_cost), now)
    }
}

async fn store(context: &Context, issue: &Issue, record: &ExplanationRecord) -> Next {
    let verb = explanations::write(issue, record).map_err(BoxError::from)?;
    context.writer.write(conditional(issue, verb)).await?;
    Ok(None)
}

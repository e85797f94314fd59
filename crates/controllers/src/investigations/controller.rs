//! Takes one step of a run in each reconciliation, and stores it.
//!
//! A new leader can repeat any step. A lost question is counted with its reserved tokens, a read
//! changes nothing, and a proposal is found by its mark.

use super::{StoredRun, cipher, step};
use crate::{
    Name,
    explanations::{Explainer, ModelMetrics},
    remediation::{FixError, Workflow},
    runtime::{self, Changed, Context, Failure, Keys, Problem, Reconciler, Statuses, changed_incidents},
};
use opsdeck_api::{access::Scope, explanation::TokenUsage, investigation::RunEnding, phrase};
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    fixes::remarks::QuoteRights,
    incidents::{
        explanations::{
            budget::{self, Account, DailyUsage, Reservation, RunBudget},
            spending,
        },
        record::status::is_open,
    },
    investigations::{Call, NOT_CONFINED, Next, Run, Situation, is_confined, record},
    storage::{cipher::Cipher, object::conditional},
};
use opsdeck_mcp::Backend;
use opsdeck_model::{Facts, step::Prompt};
use opsdeck_resources::{AIInsight, Address, Issue, Kind, Typed as _};
use opsdeck_store::{
    catalog::Snapshot,
    fixes::FixStore,
    source::{BoxError, WriteError},
};
use std::{
    fmt::Debug,
    sync::{Arc, OnceLock},
    time::Duration,
};

const QUEUE_INTERVAL: Duration = Duration::from_secs(3);
const MAX_WRITE_ATTEMPTS: usize = 3;
const NOT_STORED: &str = "Investigations or their budget cannot be stored. `opsdeck rbac` prints the permissions that \
                          Opsdeck needs, and the log of the server has the reason.";

/// The server of this replica.
pub trait Api: Debug + Send + Sync {
    /// Returns the REST API of a caller who can read only this namespace.
    fn confined_to(self: Arc<Self>, namespace: &str) -> Box<dyn Backend>;

    fn controllers(&self) -> &Statuses;
}

/// The controller `investigations`.
#[derive(Debug)]
pub struct Investigations {
    pub explainer: Arc<Explainer>,
    pub fixes: Arc<FixStore>,
    pub metrics: ModelMetrics,
    /// The server starts after its controllers.
    pub api: Arc<OnceLock<Arc<dyn Api>>>,
}

/// One reconciliation of a run.
struct Turn<'a> {
    controller: &'a Investigations,
    context: &'a Context,
    api: &'a Arc<dyn Api>,
    cipher: &'a Cipher,
    stored: &'a StoredRun,
    issue: &'a Issue,
}

/// A question whose tokens are reserved.
struct Reserved {
    prompt: Prompt,
    reservation: Reservation,
    /// The day's budget demands the conclusion, and not a limit of the run.
    is_cut_short: bool,
}

impl Reconciler for Investigations {
    /// Each question holds one of these places until the model replies. The others are for the
    /// queue, and for runs that wait.
    const MAX_RUNNING: usize = 2 * RunBudget::MAX_WORKING;
    const INPUTS: &[Kind] = &[Kind::Issue, Kind::AIInsight, Kind::RemediationPlan];

    async fn follow(&self, _: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let Some(changed) = changed else {
            queue.add(None);
            let runs = snapshot.objects::<AIInsight>().filter(|it| record::is_taken(it));
            return runs.for_each(|object| queue.recheck(object.address()));
        };
        let mut insights = changed
            .iter()
            .filter_map(|address| snapshot.object::<AIInsight>(address));
        // The retry delay of one namespace must not hold back the new incident of another.
        if insights.any(|object| record::is_taken(object)) || !queue.failures().is_empty() {
            queue.add(None);
        }
        let incidents = changed_incidents(changed, snapshot).into_iter();
        let runs = incidents.flat_map(|incident| record::addresses(&incident.namespace, &incident.name));
        (runs.filter(|run| snapshot.metadata(run).is_some())).for_each(|run| queue.add(run));
    }

    async fn reconcile(&self, context: &Context, address: &Address) -> runtime::Next {
        let cipher = &self.cipher().await?;
        let (Some(api), Some(stored)) = (self.api.get(), &read(context, address, cipher)) else {
            return Ok(None);
        };
        let incident = Address::new(Kind::Issue, &address.namespace, &stored.run.incident);
        let issue = context.catalog.snapshot().object::<Issue>(&incident).cloned();
        let Some(issue) = issue.as_deref().filter(|_| stored.run.end.is_none()) else {
            return Ok(None);
        };
        let turn = Turn {
            controller: self,
            context,
            api,
            cipher,
            stored,
            issue,
        };
        turn.take().await
    }

    async fn reconcile_shared(&self, context: &Context) -> runtime::Next {
        let (cipher, starts_runs) = (&self.cipher().await?, self.explainer.settings.starts_runs);
        let mut stored = Ok(());
        if starts_runs {
            let due = self.due_incidents(&context.catalog.snapshot(), cipher, context.now());
            for incident in due {
                // A namespace that refuses writes must not hold back the others.
                stored = self.queue_automatic_run(context, &incident, cipher).await.and(stored);
            }
        }
        let has_runs = self.advance_queue(context, cipher).await?;
        stored?;
        Ok((starts_runs || has_runs).then(|| context.after(QUEUE_INTERVAL)))
    }

    fn is_ready(&self, context: &Context) -> bool {
        self.api.get().is_some() && context.is_current(Self::INPUTS)
    }

    fn problem(&self, _: &Context, failures: &[&Failure]) -> Option<Problem> {
        Some(Problem::new(NOT_STORED, failures.first()?))
    }
}

impl Investigations {
    async fn cipher(&self) -> Result<Cipher, BoxError> {
        cipher(&self.fixes)
            .await
            .ok_or_else(|| "the key that signs fixes cannot be read".into())
    }
}

impl Turn<'_> {
    /// Each write queues the run again.
    async fn take(&self) -> runtime::Next {
        let (mut run, now) = (self.stored.run.clone(), self.context.now());
        let (namespace, incident) = (self.issue.namespace(), self.issue.name());
        let plans = self.controller.fixes.plans(&self.context.catalog.snapshot());
        let plans: Vec<_> = (plans.iter())
            .filter(|plan| plan.record.incident.name == incident && plan.object.namespace() == namespace)
            .collect();
        run.count_lost_question();
        run.follow_fix(&plans, |plan| self.workflow().show(plan));
        if !is_confined(self.issue) {
            run.end_with(RunEnding::Failed, Some(NOT_CONFINED.into()), now);
        }
        let situation = Situation {
            is_open: is_open(self.issue),
            is_fix_running: plans.iter().any(|plan| plan.record.is_running()),
            now,
        };
        let mut due = None;
        match run.next(situation) {
            Next::Ask => return self.ask(run).await.map(|()| None),
            Next::Read(call) => {
                let backend = self.api.clone().confined_to(namespace);
                run.set_result(&step::read(&*backend, namespace, incident, &call).await);
            }
            Next::Propose(call) => self.propose(&mut run, &call).await?,
            Next::Wait(until) => due = Some(until),
            Next::End(ending) => run.end(ending, now),
            Next::Done => {}
        }
        self.store(self.stored, &run).await?;
        Ok(due)
    }

    async fn ask(&self, mut run: Run) -> Result<(), Failure> {
        let (explainer, settings) = (&self.controller.explainer, self.controller.explainer.settings);
        let Some(Reserved {
            prompt,
            reservation,
            is_cut_short,
        }) = self.reserve(&mut run).await?
        else {
            return self.store(self.stored, &run).await;
        };
        run.reserved_tokens = Some(reservation.tokens);
        if let Err(failure) = self.store(self.stored, &run).await {
            explainer.correct_budget(reservation, 0).await;
            return Err(failure);
        }
        let (mut reply, mut spent) = (explainer.model.step(&prompt).await, 0);
        self.controller.metrics.count(&reply);
        if let Err(error) = &reply.answer {
            tracing::warn!(run = %self.stored.object.address(), %error, "the model has not replied");
        }
        if let Some(usage) = &mut reply.usage {
            usage.cost = settings.prices.map(|prices| prices.cost(usage));
            spent = usage.input_tokens.saturating_add(usage.output_tokens);
            self.add_to_cost_of_incident(usage).await;
        }
        explainer.correct_budget(reservation, spent).await;
        // Meanwhile a person can have stopped the run, or another leader can have continued it.
        let is_waiting = |other: &Run| other.step_id() == run.step_id() && other.usage == run.usage;
        let current = read(self.context, &self.stored.object.address(), self.cipher);
        let Some(current) = current.filter(|current| is_waiting(&current.run)) else {
            return Ok(());
        };
        let mut replied = current.run.clone();
        step::add_reply(&mut replied, &prompt, &reply, self.context.now());
        if is_cut_short && reply.answer.is_ok() {
            let message =
                phrase!("The run had to conclude, because its share of today's budget allows no further step.");
            replied.end_with(RunEnding::TokenLimit, Some(message), self.context.now());
        }
        self.store(&current, &replied).await
    }

    /// Returns the next question with its tokens. It is the last one if the budget has no room for
    /// two. Ends the run if not even that fits.
    async fn reserve(&self, run: &mut Run) -> Result<Option<Reserved>, Failure> {
        let (explainer, facts) = (&self.controller.explainer, self.facts().await);
        let (limit, now) = (explainer.settings.daily_tokens, self.context.now());
        let (id, account) = (
            self.stored.object.address().to_string(),
            Account::new(self.issue, run.is_automatic),
        );
        let Some(prompt) = step::next_prompt(&explainer.model, &facts, run, now) else {
            run.end(RunEnding::TokenLimit, now);
            return Ok(None);
        };
        let tokens = prompt.likely_tokens();
        let conclusion = prompt.likely_tokens_with_conclusion().saturating_sub(tokens);
        let reserve = |usage: &mut DailyUsage| usage.reserve_step(&id, &account, [tokens, conclusion], limit, now);
        if let Some(reservation) = explainer.budget.update(reserve).await? {
            return Ok(Some(Reserved {
                prompt,
                reservation,
                is_cut_short: false,
            }));
        }
        let is_cut_short = prompt.ending.is_none();
        let prompt = if is_cut_short {
            step::last_prompt(&explainer.model, &facts, run)
        } else {
            prompt
        };
        let tokens = prompt.likely_tokens();
        let reserve = |usage: &mut DailyUsage| usage.reserve_conclusion(&id, &account, tokens, limit, now);
        let Some(reservation) = explainer.budget.update(reserve).await? else {
            run.end_with(RunEnding::TokenLimit, Some(budget::used_up(tokens)), now);
            return Ok(None);
        };
        Ok(Some(Reserved {
            prompt,
            reservation,
            is_cut_short,
        }))
    }

    async fn facts(&self) -> Facts {
        let backend = self.api.clone().confined_to(self.issue.namespace());
        let choices = self.workflow().choices(self.issue);
        step::facts(&*backend, self.issue, &self.context.catalog, choices).await
    }

    /// The new plan queues the run, which then finds it.
    async fn propose(&self, run: &mut Run, call: &Call) -> Result<(), Failure> {
        let (model, workflow) = (&self.controller.explainer.model, self.workflow());
        let prompt = step::prompt(model, &self.facts().await, run);
        let refusal = match step::suggestion(&prompt, call) {
            Err(reason) => reason,
            Ok(fix) => match workflow.propose_for_run(self.issue, self.stored, &fix).await {
                Ok(_) => return Ok(()),
                Err(FixError::Write(error)) => return Err(error.into()),
                Err(error) => error.to_string(),
            },
        };
        run.set_result(&format!("Refused, and nothing was changed: {refusal}"));
        Ok(())
    }

    /// A failure is only logged, because the budget and the run have their own counts.
    async fn add_to_cost_of_incident(&self, usage: &TokenUsage) {
        let (context, incident) = (self.context, self.issue.address());
        for _ in 0..MAX_WRITE_ATTEMPTS {
            let issue = context.catalog.snapshot().object::<Issue>(&incident).cloned();
            let Some(change) = issue.and_then(|issue| spending::write(&issue, usage, context.now())) else {
                break;
            };
            match context.writer.write(change).await {
                Ok(_) => return,
                Err(WriteError::Conflict(..)) => {}
                Err(_) => break,
            }
        }
        tracing::warn!(%incident, "failed to add a step of the model to the cost of the incident");
    }

    async fn store(&self, before: &StoredRun, run: &Run) -> Result<(), Failure> {
        if *run == before.run {
            return Ok(());
        }
        let (writer, object) = (&self.context.writer, before.object.clone());
        let write = record::write(&object, run, self.cipher).map_err(BoxError::from)?;
        if run.end == before.run.end {
            writer.write(conditional(&*object, write.verb)).await?;
        } else {
            let (by, now) = (Author::Controller(Name::Investigations.as_str()), self.context.now());
            (writer.apply(object, by, AuditAction::InvestigationEnded, write, now)).await?;
        }
        Ok(())
    }

    fn workflow(&self) -> Workflow<'_> {
        Workflow {
            store: &self.controller.fixes,
            catalog: &self.context.catalog,
            writer: &self.context.writer,
            controllers: self.api.controllers(),
            executor: None,
            observed: None,
            explainer: Ok(&self.controller.explainer),
            caller: &self.stored.run.started_by,
            scope: Scope::Namespaces(vec![self.issue.namespace().to_owned()]),
            quotes: QuoteRights::NONE,
        }
    }
}

fn read(context: &Context, address: &Address, cipher: &Cipher) -> Option<StoredRun> {
    StoredRun::read(context.catalog.snapshot().object(address)?, cipher)
}

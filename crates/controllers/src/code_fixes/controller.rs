//! The controller `code-fixes`. It keeps nothing in memory, so a new leader can repeat any step.

use super::{ChangeError, Runner, change, cipher, publishing};
use crate::runtime::{Changed, Context, Failure, Keys, Next, Problem, Reconciler};
use opsdeck_api::phrase;
use opsdeck_cluster::jobs::JobError;
use opsdeck_code_fixes::{
    job::{self, JobState, RUN_LABEL},
    queue::{self, Step},
    record::{self, StoredRun},
    run::{Event, Run, Wait},
    settings::Agent,
};
use opsdeck_domain::storage::cipher::Cipher;
use opsdeck_resources::{AIInsight, Address, Kind, Typed as _};
use opsdeck_store::{catalog::Snapshot, source::BoxError};
use std::{sync::Arc, time::Duration};

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The run of a running Job can be deleted at any time, and the limit of a day passes.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);
const NOT_RUN: &str = "The Jobs of coding agents cannot be read or started. `opsdeck doctor` checks their setup, and the \
                       log of the server has the reason.";

#[derive(Debug)]
pub(crate) struct CodeFixes(pub Arc<Runner>);

impl Reconciler for CodeFixes {
    const MAX_RUNNING: usize = 4;
    const INPUTS: &[Kind] = &[Kind::Issue, Kind::AIInsight, Kind::PostMortem];
    const ACTS_BESIDE_OPERATOR: bool = true;

    async fn follow(&self, _: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let insights: Vec<&AIInsight> = match changed {
            Some(changed) => (changed.iter().filter_map(|address| Some(&**snapshot.object(address)?))).collect(),
            None => snapshot.objects().collect(),
        };
        for run in insights.into_iter().filter(|it| record::is_taken(it)) {
            queue.add(run.address());
            queue.add(None);
        }
    }

    async fn reconcile(&self, context: &Context, address: &Address) -> Next {
        let cipher = self.cipher().await?;
        let object = context.catalog.snapshot().object::<AIInsight>(address).cloned();
        match object.and_then(|object| StoredRun::read(&object, &cipher)) {
            Some(stored) => publishing::advance(&self.0, context, stored, &cipher).await,
            None => Ok(None),
        }
    }

    async fn reconcile_shared(&self, context: &Context) -> Next {
        let (runner, cipher) = (&self.0, self.cipher().await?);
        let runs = all_runs(&context.catalog.snapshot(), &cipher);
        let (jobs, pods) = runner.jobs.list(RUN_LABEL).await.map_err(BoxError::from)?;
        let jobs: Vec<_> = jobs.iter().map(|job| JobState::of(job, &pods)).collect();
        let (mut result, mut interval) = (Ok(()), IDLE_INTERVAL);
        for step in queue::steps(&runs, &jobs, &runner.settings, context.now()) {
            if !matches!(step, Step::Change(_, Event::Waits(Wait::DailyLimit { .. }))) {
                interval = POLL_INTERVAL;
            }
            // A namespace that refuses writes must not hold back the others.
            result = self.take(context, step, &cipher).await.and(result);
        }
        result.map(|()| Some(context.after(interval)))
    }

    fn problem(&self, _: &Context, failures: &[&Failure]) -> Option<Problem> {
        Some(Problem::new(NOT_RUN, failures.first()?))
    }
}

impl CodeFixes {
    async fn cipher(&self) -> Result<Cipher, BoxError> {
        (cipher(&self.0.fixes).await).ok_or_else(|| "the key that signs fixes cannot be read".into())
    }

    async fn take(&self, context: &Context, step: Step<'_>, cipher: &Cipher) -> Result<(), Failure> {
        // Jobs do not pass the writer, which checks the Lease.
        if !context.may_write() {
            return Err(Failure::Shown(None));
        }
        let (stored, event) = match step {
            Step::EndJob(name) => return Ok(self.0.jobs.end(name).await.map_err(BoxError::from)?),
            Step::CreateJob(stored, agent) => (stored, self.create_job(stored, agent, cipher).await?),
            Step::Change(stored, event) => (stored, event),
        };
        store(context, stored.clone(), cipher, event).await
    }

    async fn create_job(&self, stored: &StoredRun, agent: &Agent, cipher: &Cipher) -> Result<Event, BoxError> {
        let runner = &self.0;
        let server = match runner.server().await {
            Ok(server) => server,
            Err(reason) => return Ok(Event::failure(reason)),
        };
        let manifest = job::manifest(stored, agent, &runner.settings, server, cipher);
        match runner.jobs.create(manifest).await {
            Ok(()) => Ok(Event::Waits(Wait::Pod { obstacle: None })),
            Err(JobError::Refused(reason)) => Ok(Event::failure(phrase!("The cluster refused the Job: {reason}"))),
            Err(error) => Err(error.into()),
        }
    }
}

fn all_runs(snapshot: &Snapshot, cipher: &Cipher) -> Vec<StoredRun> {
    let objects = snapshot.table::<AIInsight>().iter().map(|row| row.stored());
    objects.filter_map(|object| StoredRun::read(object, cipher)).collect()
}

/// Applies an event, unless the run has changed its state since the decision.
pub(super) async fn store(context: &Context, stored: StoredRun, cipher: &Cipher, event: Event) -> Result<(), Failure> {
    let (now, state) = (context.now(), stored.run.state.name());
    let apply = |run: &mut Run| {
        if run.state.name() != state {
            return Ok(());
        }
        run.apply(event.clone(), now)
    };
    match change(&context.writer, stored, cipher, now, apply).await {
        Ok(()) | Err(ChangeError::Unexpected(_)) => Ok(()),
        Err(ChangeError::Record(error)) => Err(Failure::Other(error.into())),
        Err(ChangeError::Write(error)) => Err(error.into()),
    }
}

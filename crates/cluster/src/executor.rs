//! Prepares, applies and undoes fixes. `opsdeck_remediation` makes the decisions.

mod exec;
mod pods;
mod requests;

pub use opsdeck_remediation::FixContext;

use self::requests::{Mode, Rejection};
use async_trait::async_trait;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client};
use opsdeck_api::Phrased;
use opsdeck_diagnosis::ResourceRef;
use opsdeck_macros::OpaqueDebug;
use opsdeck_masking::Credentials;
use opsdeck_remediation::{
    Draft, DryRun, ObjectRef, Objects, Operation, Phrase, PreparedFix, Progress, Query, Refusal, Request, State, Step,
    Stop, actions, fingerprint, patch_body, phrase,
};
use opsdeck_resources::shared::Action;
use serde_json::Value;
use std::fmt;

/// Limits the repetitions of a request while controllers keep writing the status of its object.
const MAX_CONFLICTS: usize = 50;
/// Limits how often a fix is prepared again because the spec of an object has changed meanwhile.
const MAX_PREPARATIONS: usize = 5;

#[derive(Clone, OpaqueDebug)]
pub struct Executor {
    pub client: Client,
}

#[derive(Debug, Phrased, thiserror::Error)]
pub enum ExecutorError {
    /// A retry does not help.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The object is not the one that was shown. Nothing was written.
    #[error("{0}")]
    Changed(Phrase),
    /// The API server did not respond, or asks for a later retry. A write can have happened.
    #[error("{0}")]
    Unavailable(Phrase),
}

/// Resolves actions or an undo into operations.
pub type Drafter<'a> = dyn Fn(&Objects) -> Result<Draft, Stop> + Sync + 'a;

/// The requests of fixes. [`Executor`] sends them to the API server. The preview simulates them.
#[async_trait]
pub trait FixCluster: fmt::Debug + Send + Sync {
    /// Returns the objects of a query. A missing object is an empty list.
    async fn query(&self, query: &Query) -> Result<Vec<Value>, ExecutorError>;

    async fn prepare_draft(&self, draft: &Drafter<'_>, dry_run: bool) -> Result<PreparedFix, ExecutorError>;

    /// Returns whether the operation at `index` may start, given those before it.
    async fn may_start(&self, fix: &PreparedFix, index: usize) -> Result<Progress, ExecutorError>;

    /// Sends the request once, on the condition that the object is the one that was shown. Succeeds
    /// without a write if the cluster already has the effect. Returns the output and exit status of
    /// a command, without the credentials of its pod, or the notice of [`Self::hand_over`].
    async fn apply(&self, operation: &Operation) -> Result<Option<String>, ExecutorError>;

    /// Gives the fields of an applied operation back to their managers, which [`Self::apply`] does
    /// unless it is interrupted. Returns a notice for people if that fails.
    async fn hand_over(&self, _: &Operation) -> Option<String> {
        None
    }

    /// Reads the objects, resolves the actions into operations, and runs them as a dry run.
    async fn prepare(
        &self,
        target: &ResourceRef,
        actions: &[Action],
        context: FixContext<'_>,
    ) -> Result<PreparedFix, ExecutorError> {
        let resolve = |objects: &Objects| actions::resolve(target, actions, context, objects);
        self.prepare_draft(&resolve, context.dry_run).await
    }

    /// Returns the fix that reverts the first `applied` operations where their values still stand.
    /// Refuses if there is nothing to revert.
    async fn prepare_undo(
        &self,
        fix: &PreparedFix,
        applied: usize,
        context: FixContext<'_>,
    ) -> Result<PreparedFix, ExecutorError> {
        let undo = |objects: &Objects| opsdeck_remediation::undo(fix, applied, context, objects);
        self.prepare_draft(&undo, context.dry_run).await
    }

    /// Returns [`ExecutorError::Changed`] if the spec of an object has changed since the dry run.
    /// Applies only before the first operation.
    async fn check_unchanged(&self, fix: &PreparedFix) -> Result<(), ExecutorError> {
        match decide(self, |objects| fix.first_change(objects)).await? {
            Some(change) => Err(ExecutorError::Changed(change)),
            None => Ok(()),
        }
    }

    /// Returns whether the cluster has the effect of the operation. Only reads.
    async fn is_applied(&self, operation: &Operation) -> Result<bool, ExecutorError> {
        Ok(decide(self, |objects| operation.state(objects)).await? == State::Applied)
    }

    /// Returns the state of the proofs of all operations.
    async fn progress(&self, fix: &PreparedFix) -> Result<Progress, ExecutorError> {
        decide(self, |objects| fix.progress(objects)).await
    }

    /// Tells who has restored the values from before the fix, if somebody has.
    async fn reversal(&self, fix: &PreparedFix) -> Result<Option<Phrase>, ExecutorError> {
        decide(self, |objects| fix.reversal(objects)).await
    }

    /// Returns an object, or None if it does not exist.
    async fn read(&self, object: &ObjectRef) -> Result<Option<Value>, ExecutorError> {
        Ok(self.query(&Query::Get(object.clone())).await?.pop())
    }
}

/// Calls a pure function until it has all the objects that it asks for.
async fn decide<T>(
    cluster: &(impl FixCluster + ?Sized),
    decision: impl Fn(&Objects) -> Result<T, Stop>,
) -> Result<T, ExecutorError> {
    let mut objects = Objects::default();
    loop {
        let query = match decision(&objects) {
            Ok(decided) => return Ok(decided),
            Err(Stop::Refused(refusal)) => {
                let reason = refusal.reason.with_text(objects.credentials().mask(&refusal.reason));
                return Err(Refusal { reason, ..refusal }.into());
            }
            Err(Stop::Needs(query)) => query,
        };
        let result = match cluster.query(&query).await {
            Ok(found) => Ok(found),
            Err(ExecutorError::Refused(refusal)) => Err(refusal),
            Err(error) => return Err(error),
        };
        objects.insert(query, result);
    }
}

fn handover_notice(error: &ExecutorError) -> String {
    format!(
        "Opsdeck still manages the changed fields, so the next upgrade with Helm 4 or server-side apply needs \
         --force-conflicts. {error}"
    )
}

// === impl Executor ===

#[async_trait]
impl FixCluster for Executor {
    async fn query(&self, query: &Query) -> Result<Vec<Value>, ExecutorError> {
        requests::read(&self.client, query).await
    }

    async fn prepare_draft(&self, draft: &Drafter<'_>, dry_run: bool) -> Result<PreparedFix, ExecutorError> {
        let mut last_change = Phrase::default();
        'preparation: for _ in 0..MAX_PREPARATIONS {
            let draft = decide(self, draft).await?;
            let mut dry_runs = Vec::new();
            for step in &draft.steps {
                let outcome = if dry_run {
                    self.dry_run(step).await
                } else {
                    Ok(DryRun::Skipped)
                };
                match outcome {
                    Err(ExecutorError::Changed(change)) => {
                        last_change = change;
                        continue 'preparation;
                    }
                    outcome => dry_runs.push(outcome?),
                }
            }
            return Ok(draft.finish(dry_runs)?);
        }
        Err(ExecutorError::Unavailable(last_change))
    }

    async fn may_start(&self, fix: &PreparedFix, index: usize) -> Result<Progress, ExecutorError> {
        let progress = decide(self, |objects| fix.may_start(index, objects)).await?;
        if let Some(operation) = fix.operations.get(index)
            && operation.request == Request::Evict
            && progress == Progress::Done
            && let Err(Rejection::Throttled(_)) = self.send_if_unchanged(operation, Mode::DryRun).await?
        {
            let pod = &operation.object;
            return Ok(Progress::Pending(phrase!(
                "a disruption budget delays the eviction of {}",
                pod
            )));
        }
        Ok(progress)
    }

    async fn apply(&self, operation: &Operation) -> Result<Option<String>, ExecutorError> {
        let rejected = |rejection: Rejection| rejection.into_error(operation);
        if let Request::Exec { container, command } = &operation.request {
            if let State::Changed(change) = decide(self, |objects| operation.state(objects)).await? {
                return Err(ExecutorError::Changed(change));
            }
            let credentials = Credentials::of(&self.read(&operation.object).await?);
            let output = exec::run(&self.client, &operation.object, container, command).await;
            return Ok(Some(credentials.mask(&output.map_err(rejected)?)));
        }
        let before = match operation.takes_fields() {
            true => self.read(&operation.object).await?,
            false => None,
        };
        self.send_if_unchanged(operation, Mode::Write)
            .await?
            .map_err(rejected)?;
        match self.send_handover(operation, before.as_ref()).await {
            // The caller finds that the write has arrived, and tries the handover again.
            Err(error @ ExecutorError::Unavailable(_)) => Err(error),
            result => Ok(result.err().map(|error| handover_notice(&error))),
        }
    }

    async fn hand_over(&self, operation: &Operation) -> Option<String> {
        let result = self.send_handover(operation, None).await;
        result.err().map(|error| handover_notice(&error))
    }
}

impl Executor {
    pub async fn connect(access: &crate::ClusterAccess) -> Result<Self, crate::ClusterConfigError> {
        let client = access.config().await?.client().await?;
        Ok(Self { client })
    }

    /// Returns whether the cluster says that there is no such namespace.
    pub async fn lacks_namespace(&self, name: &str) -> bool {
        let namespaces = Api::<Namespace>::all(self.client.clone());
        matches!(namespaces.get_opt(name).await, Ok(None))
    }

    async fn dry_run(&self, step: &Step) -> Result<DryRun, ExecutorError> {
        let operation = &step.operation;
        let outcome = match operation.request {
            // The API has no dry run for a command.
            Request::Exec { .. } => Ok(DryRun::Accepted),
            Request::Patch { .. } => self.dry_run_patch(step).await?,
            Request::Create { .. } => {
                let created = self.send_if_unchanged(operation, Mode::DryRun).await?;
                created.map(|result| {
                    let live = step.live.clone();
                    result.map_or(DryRun::Accepted, |result| DryRun::Stored { live, result })
                })
            }
            _ => (self.send_if_unchanged(operation, Mode::DryRun).await?).map(|_| DryRun::Accepted),
        };
        match outcome {
            Ok(dry_run) => Ok(dry_run),
            Err(Rejection::NotAuthorized(_)) => Ok(DryRun::Skipped),
            Err(Rejection::Throttled(_)) if operation.request == Request::Evict => Ok(DryRun::Delayed(phrase!(
                "A disruption budget allows no eviction of {} at present. The fix waits for it.",
                operation.object
            ))),
            Err(rejection) => Err(rejection.into_error(operation)),
        }
    }

    async fn dry_run_patch(&self, step: &Step) -> Result<Result<DryRun, Rejection>, ExecutorError> {
        let (operation, changes) = (&step.operation, step.cumulative_changes());
        let changed = || ExecutorError::Changed(phrase!("{} keeps changing. Try again later.", operation.object));
        let mut live = step.live.clone();
        for _ in 0..MAX_CONFLICTS {
            let body = patch_body(&live, &changes).ok_or_else(changed)?;
            match requests::send(&self.client, operation, body, Mode::DryRun).await {
                Err(Rejection::Conflict(_)) => {}
                outcome => return Ok(outcome.map(|result| DryRun::Stored { live, result })),
            }
            let current = self.read(&operation.object).await?;
            let current = current.filter(|current| fingerprint(current) == fingerprint(&step.live));
            live = current.ok_or_else(changed)?;
        }
        Err(changed())
    }

    /// `before` is the object before the write. It tells who had managed each field.
    async fn send_handover(&self, operation: &Operation, before: Option<&Value>) -> Result<(), ExecutorError> {
        if !operation.takes_fields() {
            return Ok(());
        }
        let patch = Operation {
            object: operation.object.clone(),
            ..Operation::default()
        };
        let mut conflicts = 0;
        while let Some(live) = self.read(&operation.object).await?
            && let Some(body) = operation.handover(before.unwrap_or(&live), &live)
        {
            match requests::send(&self.client, &patch, body, Mode::Write).await {
                Err(Rejection::Conflict(_)) if conflicts < MAX_CONFLICTS => conflicts += 1,
                outcome => return outcome.map(drop).map_err(|rejection| rejection.into_error(operation)),
            }
        }
        Ok(())
    }

    /// Reads the object, and sends the request for exactly that version. Returns the response, or
    /// None if the cluster already has the effect.
    async fn send_if_unchanged(
        &self,
        operation: &Operation,
        mode: Mode,
    ) -> Result<Result<Option<Value>, Rejection>, ExecutorError> {
        let mut conflicts = 0;
        loop {
            let body = match decide(self, |objects| operation.state(objects)).await? {
                State::Ready(body) => body,
                State::Applied => return Ok(Ok(None)),
                State::Changed(change) => return Err(ExecutorError::Changed(change)),
            };
            match requests::send(&self.client, operation, body, mode).await {
                Err(Rejection::Conflict(_)) if conflicts < MAX_CONFLICTS => conflicts += 1,
                outcome => return Ok(outcome.map(Some)),
            }
        }
    }
}

//! One reconciliation of an experiment that has a record.

use super::{Drills, write_all};
use crate::runtime::{Context, Failure, Next};
use opsdeck_api::{Phrase, phrase};
use opsdeck_cluster::executor::{ExecutorError, FixCluster as _};
use opsdeck_domain::{
    drills::{
        DrillRecord, EXPERIMENT_LABEL, Ending, Run, Situation, approval,
        plan::Fault,
        report, stress,
        target::{Target, selector},
    },
    fixes::{freeze_of, signature::Signer},
    formats::text::shorten,
    storage::object::{conditional, is_managed},
};
use opsdeck_remediation::{ObjectRef, Query, Selector};
use opsdeck_resources::{ApprovalRequest, AuditEvent, Change, ChaosExperiment, ResourceRef, Typed as _, Verb};
use opsdeck_store::{
    catalog::Snapshot,
    fixes::KeyState,
    source::{BoxError, WriteError},
};
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(2);
const MAX_ERROR_CHARS: usize = 500;

pub(super) struct Round<'a> {
    pub drills: &'a Drills,
    pub context: &'a Context,
    pub snapshot: &'a Snapshot,
    pub situation: Situation<'a>,
    pub signer: Signer,
}

impl Round<'_> {
    pub(super) async fn run(&self, stored: DrillRecord) -> Next {
        let (situation, mut record) = (&self.situation, stored.clone());
        let Situation { experiment, now, .. } = *situation;
        record.schedule(situation);
        record.runs.iter_mut().for_each(|run| run.note_response(situation));
        // A new run is stored first. Its `Situation` lacks the other runs.
        let mut target = None;
        if let Some(run) = record.current_mut().filter(|_| stored.current().is_some()) {
            target = self.advance(run).await.map_err(BoxError::from)?;
        }
        if record == stored {
            write_all(self.context, self.copies(&record)).await?;
            return Ok(record
                .current()
                .map(|_| self.context.after(POLL_INTERVAL))
                .or(record.next_at));
        }
        let written = self.store(experiment, &record).await?;
        if let Some((run, target)) = record.current_mut().zip(target) {
            if let Err(error) = self.inject(run, &target).await {
                let reason = (error.downcast_ref()).map_or_else(|| Phrase::verbatim(&error), ExecutorError::phrase);
                run.stop(
                    Ending::Failed,
                    reason.edited(|text| shorten(text, MAX_ERROR_CHARS)),
                    now,
                );
            }
            if run.ending.is_some() {
                self.store(&written, &record).await?;
            }
        }
        Ok(Some(now))
    }

    /// Returns the target if the run starts now.
    async fn advance(&self, run: &mut Run) -> Result<Option<Target>, ExecutorError> {
        let (situation, executor) = (&self.situation, &self.drills.executor);
        if run.started.is_none() {
            let store = &self.drills.store;
            run.drop_revoked_votes(|key| store.key_state(key) == KeyState::Revoked);
            if run.lacks_preview() {
                let target = self.read_target(&run.plan.target).await?;
                run.preview(target.as_ref(), situation.now);
            }
            if run.ended_at.is_some() {
                return Ok(None);
            }
            if !run.admit(situation) || run.hold_for_missing_key(|key| store.key_state(key) != KeyState::Listed) {
                return Ok(None);
            }
            let target = self.read_target(&run.plan.target).await?;
            run.start(target.as_ref(), situation);
            return Ok(target);
        }
        let (target, name) = (self.read_target(&run.plan.target).await?, self.pod(&run.object_name()));
        let pod = match run.plan.fault.is_stress() {
            true => executor.read(&name).await?,
            false => None,
        };
        let pod = pod.filter(|pod| stress::belongs_to(pod, situation.experiment));
        run.observe(target.as_ref(), pod.as_ref(), situation);
        let end = (self.snapshot).get::<AuditEvent>(situation.experiment.namespace(), &run.event_name("ended"));
        if let Some(at) = end.and_then(|event| event.created()) {
            run.keep_audited_end(at.min(situation.now));
        }
        if let Some(uid) = pod.as_ref().and_then(|pod| pod["metadata"]["uid"].as_str())
            && !run.has_fault(situation.now)
        {
            executor.delete_pod(&name, uid).await?;
        }
        Ok(None)
    }

    /// Sends the fault. Only the round that has stored the start does so, and so no later round
    /// and no other leader repeats it.
    async fn inject(&self, run: &mut Run, target: &Target) -> Result<(), BoxError> {
        let (Drills { store, executor }, experiment, now) =
            (self.drills, self.situation.experiment, self.situation.now);
        let _in_progress = store.writes_in_progress.read().await;
        if freeze_of(&store.refresh().await?.freezes, experiment.namespace()).is_some() {
            run.stop_for_freeze(now);
            return Ok(());
        }
        match self
            .context
            .writer
            .write(report::audit_event(experiment, run, now))
            .await
        {
            // Somebody has put back an earlier record, with its approval.
            Err(WriteError::Exists(_)) => {
                run.end(Ending::Aborted, phrase!("This run has started before."), now);
                return Ok(());
            }
            result => drop(result?),
        }
        let image = store.drills.image.as_deref().unwrap_or_default();
        for pod in run.started.iter().flat_map(|started| &started.pods) {
            if !self.context.may_write() {
                break;
            }
            if let Fault::Evict { grace_seconds, .. } = run.plan.fault {
                executor
                    .evict_pod(&self.pod(&pod.name), &pod.uid, grace_seconds)
                    .await?;
            } else if let Some(manifest) = stress::pod(experiment, run, target, image) {
                executor.create_pod(&self.pod(&run.object_name()), &manifest).await?;
            }
        }
        Ok(())
    }

    /// Stores the record in this version of the experiment, and reports the end of a run.
    async fn store(&self, experiment: &ChaosExperiment, record: &DrillRecord) -> Result<ChaosExperiment, Failure> {
        let before = DrillRecord::verified(experiment, &self.signer).unwrap_or_default();
        let ended = before
            .current()
            .and(record.runs.last())
            .filter(|run| run.ended_at.is_some());
        let writer = &self.context.writer;
        if let Some(run) = ended {
            let event = report::audit_event(experiment, run, self.situation.now);
            writer.write_idempotent(event).await?;
        }
        let patch = record.patch(experiment, &self.signer).map_err(BoxError::from)?;
        let written = writer.write(conditional(experiment, patch)).await?;
        self.context.metrics.record(ended.into_iter().flat_map(report::samples));
        Ok(ChaosExperiment::from_value(&written).map_err(BoxError::from)?)
    }

    /// Returns the writes to everything that is derived from the record.
    fn copies(&self, record: &DrillRecord) -> Vec<Change> {
        let Situation { experiment, now, .. } = self.situation;
        let mut changes = Vec::from_iter(report::status(experiment, record, now));
        for run in &record.runs {
            let stored = self.snapshot.get(experiment.namespace(), &run.object_name());
            let wanted = approval::request(experiment, run).filter(|_| stored.is_some() || run.ended_at.is_none());
            changes.extend(wanted.and_then(|wanted| approval::request_write(&wanted, stored)));
            changes.extend(run.marks(&self.situation));
        }
        let is_outdated = |request: &&ApprovalRequest| {
            request.label(EXPERIMENT_LABEL) == Some(experiment.name())
                && request.namespace() == experiment.namespace()
                && is_managed(*request)
                && record.runs.iter().all(|run| run.object_name() != request.name())
        };
        let outdated = self.snapshot.objects::<ApprovalRequest>().filter(is_outdated);
        changes.extend(outdated.map(|request| conditional(request, Verb::Delete)));
        changes
    }

    async fn read_target(&self, target: &ResourceRef) -> Result<Option<Target>, ExecutorError> {
        let object = ObjectRef::new(&target.kind, &target.namespace, &target.name);
        // No object has an invalid name.
        if object.url().is_err() {
            return Ok(None);
        }
        let Some(workload) = self.drills.executor.read(&object).await? else {
            return Ok(None);
        };
        let pods = Query::List {
            kind: "Pod",
            namespace: target.namespace.clone(),
            selector: Selector::Labels(selector(&workload)),
        };
        Ok(Some(Target::new(&workload, &self.drills.executor.query(&pods).await?)))
    }

    fn pod(&self, name: &str) -> ObjectRef {
        ObjectRef::new("Pod", self.situation.experiment.namespace(), name)
    }
}

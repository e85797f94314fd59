//! Creates the next plan of an incident, and makes the dry run of each new one.

use super::reconcile::{Interruption, Worker, next_plan};
use jiff::SignedDuration;
use opsdeck_api::{diagnosis::IncidentCommit, phrase};
use opsdeck_cluster::executor::ExecutorError;
use opsdeck_domain::{
    fixes::{
        FixRecord, NoFix, Plan, Proposed,
        incident::{self, Incident, OUT_OF_SCOPE},
        mirror,
        names::new_request_name,
        revert, waiting,
    },
    incidents::evidence::commits,
    storage::object::uid,
};
use opsdeck_remediation::{PreparedFix, Refusal};
use opsdeck_resources::{Address, ApprovalRequest, AuditEvent, Issue, RemediationPlan, Runbook, Typed as _};
use opsdeck_store::{catalog::Snapshot, fixes::of_incident, lock};

const DRY_RUN_INTERVAL: SignedDuration = SignedDuration::from_secs(1);

/// Returns whether the message of a suspected commit says that its change must stay.
pub(super) fn is_held_by_commit(
    issue: Option<&Issue>,
    snapshot: &Snapshot,
    unstored: impl IntoIterator<Item = IncidentCommit>,
) -> bool {
    let insight = issue.and_then(|issue| snapshot.insight_of(issue));
    let mut named = insight.and_then(commits::stored).unwrap_or_default().commits;
    named.extend(unstored);
    named.retain(|commit| !commit.by_time_alone);
    revert::meant_to_stay(&named).is_some()
}

impl Worker<'_> {
    /// Creates the next plan, and takes over the plans that have no valid record.
    pub(super) async fn propose(
        &self,
        key: &Address,
        incident: Incident<'_>,
        snapshot: &Snapshot,
    ) -> Result<(), Interruption> {
        let runbooks = &Vec::from_iter(snapshot.objects::<Runbook>());
        let incident = &Incident { runbooks, ..incident };
        let writer = &self.context.writer;
        for plan in of_incident::<RemediationPlan>(snapshot, incident.namespace, incident.name) {
            if self.store.plan(snapshot, incident.namespace, plan.name()).is_some()
                || self.store.why_unreadable(plan).is_some()
            {
                continue;
            }
            if waiting::is_forged(plan) {
                let mut requests = of_incident::<ApprovalRequest>(snapshot, incident.namespace, incident.name);
                requests.retain(|request| request.spec.remediation_plan_ref == plan.name());
                self.write_all(mirror::forgery_writes(plan, requests.into_iter()))
                    .await?;
            } else if let Some(record) = incident.adopt(plan) {
                return Ok(self.store.store(writer, plan, record).await.map(drop)?);
            }
        }
        if let Some(offer) = incident.pull_request_offer() {
            let (address, attempt) = (next_plan(incident, snapshot), incident.attempts() + 1);
            return Ok(self.store.create(writer, address, attempt, offer).await.map(drop)?);
        }
        let record = match self.next_record(key, incident, snapshot).await {
            Ok(record) => record,
            Err(reason) => {
                match incident.open_subject() {
                    Some(subject) => lock(&self.logs).no_fix(key, &subject.reference().problem, &reason),
                    None => lock(&self.logs).forget(key),
                }
                return Ok(());
            }
        };
        lock(&self.logs).forget(key);
        let _claim = self.claim(incident::objects(&record), incident.all_plans)?;
        let (address, attempt) = (next_plan(incident, snapshot), incident.attempts() + 1);
        self.store.create(writer, address, attempt, record).await?;
        Ok(())
    }

    /// Returns the record of the best proposal, with the later ones as its alternatives.
    async fn next_record(
        &self,
        key: &Address,
        incident: &Incident<'_>,
        snapshot: &Snapshot,
    ) -> Result<FixRecord, NoFix> {
        let mut proposals = incident.next_proposals()?.into_iter();
        let reference = incident.reference().ok_or(NoFix::NotOpen)?;
        if let Some(advice) = self
            .store
            .why_incident_waits(snapshot, incident.namespace, incident.name)
        {
            return Err(NoFix::Unreadable(advice));
        }
        if is_held_by_commit(incident.issue(), snapshot, self.searches.named(key)) {
            return Err(NoFix::Hold);
        }
        while let Some(proposal) = proposals.next() {
            if !self.repeats_ruled_out_change(&proposal, incident).await {
                let record = FixRecord::new(reference, proposal, incident.now);
                return Ok(record.with_alternatives(proposals));
            }
        }
        Err(NoFix::SameChange)
    }

    async fn repeats_ruled_out_change(&self, proposal: &Proposed, incident: &Incident<'_>) -> bool {
        const RECHECK_INTERVAL: SignedDuration = SignedDuration::from_mins(1);
        if !incident.needs_comparison(proposal) {
            return false;
        }
        let check = format!("{}/{}/{proposal:?}", incident.namespace, incident.name);
        if !self.is_check_due(check.clone(), RECHECK_INTERVAL) {
            return true;
        }
        let is_repeated = match self.dry_run(proposal, "comparison", incident).await {
            Ok(fix) => incident.is_change_ruled_out(proposal, &fix),
            Err(error) => !matches!(error, ExecutorError::Refused(_)),
        };
        if !is_repeated {
            lock(&self.last_checks).remove(&check);
        }
        is_repeated
    }

    pub(super) async fn prepare(
        &self,
        plan: &Plan,
        incident: &Incident<'_>,
        snapshot: &Snapshot,
    ) -> Result<(), Interruption> {
        let proposal = &plan.record.proposal;
        // Each dry run writes the plan, which starts the next round at once.
        if !self.is_check_due(format!("dry run {}", uid(&*plan.object)), DRY_RUN_INTERVAL) {
            return Ok(());
        }
        let plan = &self
            .save(plan, waiting::before_dry_run(&plan.record, incident.now))
            .await?;
        if plan.record.has_ended() {
            return Ok(());
        }
        let result = match self.dry_run(proposal, uid(&*plan.object), incident).await {
            Ok(mut fix) => {
                fix.advise_on_release(incident.observed.map(|observed| &observed.cluster));
                fix.warnings.extend(self.unknown_freezes(&fix).await);
                Ok(fix)
            }
            Err(ExecutorError::Refused(refusal)) => Err(refusal),
            Err(ExecutorError::Changed(reason) | ExecutorError::Unavailable(reason)) => {
                let mut record = FixRecord::clone(&plan.record);
                record.unfinished_dry_runs = 0;
                record.set_message(phrase!("Opsdeck repeats the dry run. {}", reason));
                if incident.now.duration_since(record.proposed_at) >= self.store.settings.times.timeout {
                    // Unlike a refusal, this does not rule the fix out.
                    waiting::withdraw_outdated(
                        &mut record,
                        phrase!("The dry run has failed: {}", reason),
                        incident.now,
                    );
                }
                return self.save_result(plan, record).await;
            }
        };
        let requests = of_incident::<ApprovalRequest>(snapshot, incident.namespace, incident.name);
        let events = of_incident::<AuditEvent>(snapshot, incident.namespace, incident.name);
        let request = new_request_name(plan, incident, &requests, &events);
        let record = waiting::prepared(&plan.record, result, request, incident);
        self.save_result(plan, record).await
    }

    async fn dry_run(
        &self,
        proposal: &Proposed,
        key: &str,
        incident: &Incident<'_>,
    ) -> Result<PreparedFix, ExecutorError> {
        let context = self.machine(incident).fix_context(proposal, key);
        let Some(name) = &proposal.undoes else {
            if !incident.is_in_scope(proposal) {
                return Err(Refusal::new(OUT_OF_SCOPE).into());
            }
            return self.cluster.prepare(&proposal.target, &proposal.actions, context).await;
        };
        let original = incident
            .plans()
            .find(|plan| plan.object.name() == name && plan.record.can_undo());
        let change = original.and_then(|plan| plan.record.change.as_ref());
        let change = change.ok_or_else(|| Refusal::new("The fix has been undone already, or its plan is deleted."))?;
        self.cluster.prepare_undo(&change.fix, change.applied(), context).await
    }
}

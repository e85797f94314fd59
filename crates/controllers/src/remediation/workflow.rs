//! The operations of people and agents on fixes: proposals, votes, the undo, pull requests and
//! freezes. Any replica stores them, and the controller of the leader acts on them.
//!
//! Callers check the roles.

mod freezes;
mod pull_requests;
mod suggestions;
mod why;

use super::{Latest, reconcile::next_plan};
use crate::{Name, explanations::Explainer, runtime::Statuses};
use jiff::Timestamp;
use opsdeck_api::{
    Action, Phrase, Phrases,
    access::Scope,
    controller::ControllerState,
    fix::{Fix, IncidentFixes, ProposalBody, Suggester},
    member::IncidentMember,
    phrase,
};
use opsdeck_cluster::executor::Executor;
use opsdeck_domain::{
    access::principal::Principal,
    approvals::vote::{NewVote, VoteError},
    fixes::{
        FixRecord, FixState, FixSubject, Plan, Proposed, approval,
        incident::Incident,
        mirror, outline,
        parts::{self, Part},
        proposal,
        remarks::{Opinion, QuoteRights},
        reported, view,
    },
    incidents::{evidence::redaction, explanations, record::responses},
    shares::{AnyIncident, TeamShare},
};
use opsdeck_resources::{ApprovalRequest, AuditEvent, Invalid, Issue, RemediationPlan, Runbook, Typed as _, moment};
use opsdeck_store::{
    catalog::{Catalog, Mark, Snapshot},
    fixes::{FixStore, of_incident},
    source::WriteError,
    writer::{ConflictRetries, Writer},
};
use std::{sync::Arc, time::Duration};

/// A proposal waits this long for its dry run. After that, the fix is still `Preparing`.
const DRY_RUN_TIMEOUT: Duration = Duration::from_secs(15);
/// A vote waits this long for the leader to copy it into the request.
const MIRROR_TIMEOUT: Duration = Duration::from_secs(2);

const QUOTA: &str = "Only an operator of the whole cluster can approve a change of a ResourceQuota or LimitRange.";
const OPERATOR_RUNS: &str = "The ChatCLI operator runs, and makes the fixes instead of Opsdeck.";

/// The fixes of a server, as one caller uses them.
#[derive(Debug)]
pub struct Workflow<'a> {
    pub store: &'a FixStore,
    pub catalog: &'a Catalog,
    pub writer: &'a Writer,
    pub controllers: &'a Statuses,
    /// None if this server changes no cluster.
    pub executor: Option<&'a Executor>,
    /// The latest diagnosis, whose holds can stop a pull request.
    pub observed: Latest,
    /// The error tells why there is no model.
    pub explainer: Result<&'a Explainer, &'static str>,
    pub caller: &'a Principal,
    /// The part of the cluster that the caller may see.
    pub scope: Scope,
    pub quotes: QuoteRights,
}

#[derive(Debug, thiserror::Error)]
pub enum FixError {
    #[error(transparent)]
    Invalid(#[from] Invalid),
    #[error("{0}")]
    NotFound(Phrase),
    /// The state of the fix or of the installation does not allow the operation.
    #[error("{0}")]
    NotPossible(Phrase),
    #[error("{0}")]
    NothingToUndo(Phrase),
    #[error("the plan was deleted and recreated")]
    Replaced,
    /// A later attempt can succeed.
    #[error("{0}")]
    Unavailable(Phrase),
    #[error(transparent)]
    Vote(#[from] VoteError),
    #[error(transparent)]
    Write(#[from] WriteError),
}

impl Workflow<'_> {
    pub async fn list(&self, issue: &Issue) -> IncidentFixes {
        self.store.try_refresh().await;
        let snapshot = self.snapshot();
        let plans = self.store.plans(&snapshot);
        let subject = FixSubject::Incident(issue);
        let incident = self.incident(&subject, &plans);
        let obstacle = self.obstacle(&incident);
        // A matching runbook of Opsdeck's namespace is also for callers who cannot read it.
        let unrestricted = self.catalog.snapshot();
        let runbooks = &Vec::from_iter(unrestricted.objects::<Runbook>());
        let incident = Incident { runbooks, ..incident };
        let mut ordered: Vec<_> = incident.plans().rev().collect();
        let merged = responses::merged_into(issue, snapshot.believed_issues_with(&[Mark::Merged]));
        let is_of_part = |plan: &&Plan| parts::is_listed_by(&plan.record, issue, &merged);
        ordered.extend(plans.iter().rev().filter(is_of_part));
        ordered.sort_by_key(|Plan { record, .. }| {
            let leads = record.is_revert() && (!record.has_ended() || record.state() == FixState::Fixed);
            (!record.is_running(), !leads)
        });
        let mut items: Vec<Fix> = ordered.into_iter().map(|plan| self.show(plan)).collect();
        let events = of_incident::<AuditEvent>(&snapshot, issue.namespace(), issue.name());
        reported::add_to_withdrawn(&mut items, &events);
        let mut phrases = Phrases::default();
        IncidentFixes {
            items,
            accepts_proposals: obstacle.is_none() && proposal::refusal(&incident, false).is_none(),
            notice: obstacle
                .or_else(|| proposal::notice(&incident))
                .map(|notice| phrases.add(notice)),
            phrases,
            command: self.store.command_for(&issue.spec.resource),
            runbooks: (incident.matching_runbooks().iter())
                .map(|runbook| incident.runbook_name(runbook))
                .collect(),
        }
    }

    /// Returns the fixes for the workloads of a share, newest first.
    pub async fn list_of_share(&self, share: &TeamShare) -> IncidentFixes {
        self.store.try_refresh().await;
        let (plans, share) = (self.store.plans(&self.snapshot()), AnyIncident::Share(share));
        let members = share.members(None);
        let own = plans.iter().rev().filter(|plan| {
            plan.object.namespace() == share.namespace() && members.iter().any(|member| is_for(plan, member))
        });
        IncidentFixes {
            items: own.map(|plan| self.show(plan)).collect(),
            ..IncidentFixes::default()
        }
    }

    /// Gives each member of an incident its open fix, or else its latest one.
    pub async fn add_fixes(&self, members: &mut [IncidentMember], closed_at: Option<Timestamp>) {
        self.store.try_refresh().await;
        let plans = self.store.plans(&self.snapshot());
        // A later fix belongs to another incident, unless it undoes one of this incident.
        let is_in_time = |plan: &Plan| closed_at.is_none_or(|end| plan.record.proposed_at <= end);
        let undoes_own = |undo: &Plan| plans.iter().any(|plan| undo.undoes(plan) && is_in_time(plan));
        let plans: Vec<_> = plans
            .iter()
            .filter(|plan| is_in_time(plan) || (plan.record.proposal.undoes.is_some() && undoes_own(plan)))
            .collect();
        for member in members {
            let own = plans.iter().filter(|plan| is_for(plan, member));
            let leading = own.max_by_key(|it| (it.record.is_running(), !it.record.has_ended(), it.record.proposed_at));
            member.fix = leading.map(|plan| self.show(plan));
        }
    }

    pub fn show(&self, plan: &Plan) -> Fix {
        let mut fix = view::fix(plan, self.caller);
        fix.remarks = plan.record.remarks.shown(&self.scope, &self.quotes);
        fix.more_remarks = plan.record.remarks.more();
        fix.further_remarks = plan.record.remarks.further(&self.scope, &self.quotes);
        fix.routine_remarks = plan.record.remarks.routine(&self.scope, &self.quotes);
        let proof = view::proof_condition(&plan.record, self.store.settings.times.soak);
        fix.success.extend(proof.map(|proof| fix.phrases.add(proof)));
        if let Some(gitops) = &mut fix.gitops {
            self.describe_gitops(gitops, &mut fix.phrases, plan);
        }
        if fix.can_undo {
            fix.pending_undo = self.pending_undo(plan);
            fix.can_undo = fix.pending_undo.is_none();
        }
        let is_refused = self.scope != Scope::Cluster && plan.record.is_waiting() && plan.record.changes_quota();
        if let Some(approval) = fix.approval.as_mut().filter(|_| is_refused) {
            approval.vote_refusal = Some(QUOTA.into());
        }
        redaction::fix(fix, &self.scope)
    }

    fn pending_undo(&self, plan: &Plan) -> Option<String> {
        let snapshot = self.snapshot();
        let others = of_incident::<RemediationPlan>(&snapshot, plan.object.namespace(), &plan.record.incident.name);
        let is_open_undo =
            |record: FixRecord| record.proposal.undoes.as_deref() == Some(plan.object.name()) && !record.has_ended();
        let undo = others
            .into_iter()
            .find(|other| outline(other).is_some_and(is_open_undo))?;
        Some(undo.name().to_owned())
    }

    /// Returns the plan with its record, if that is valid.
    pub fn of_plan(&self, plan: &RemediationPlan) -> Result<Plan, FixError> {
        let found = self.store.plan(&self.snapshot(), plan.namespace(), plan.name());
        found.ok_or_else(|| match self.store.why_unreadable(plan) {
            Some(reason) => FixError::NotPossible(reason),
            None => FixError::NotFound(phrase!("fix not found: Opsdeck does not run the plan {}", plan.name())),
        })
    }

    pub fn of_request(&self, request: &ApprovalRequest) -> Option<Plan> {
        approval::plan_of(request, &self.store.plans(&self.snapshot())).cloned()
    }

    /// Stores a proposal that `authorize` accepts, and returns its plan after the dry run.
    pub async fn propose<E: From<FixError>>(
        &self,
        subject: &FixSubject<'_>,
        mut body: ProposalBody,
        is_agent: bool,
        authorize: impl Fn(&Proposed) -> Result<(), E>,
    ) -> Result<Plan, E> {
        let phrases = self.add_explained_actions(&mut body, subject)?;
        self.store.try_refresh().await;
        let propose = |incident: &Incident<'_>| -> Result<Proposed, E> {
            refuse(
                self.obstacle(incident)
                    .or_else(|| proposal::refusal(incident, is_agent)),
            )?;
            let readable = self.snapshot();
            let runbook = |name: &str| incident.find_runbook(name, readable.objects());
            let mut proposal = proposal::by_person(&body, self.caller, incident, runbook).map_err(FixError::from)?;
            authorize(&proposal)?;
            proposal.phrases.merge(&phrases);
            proposal.suggested_by = is_agent.then_some(Suggester::Agent).or(proposal.suggested_by);
            Ok(proposal)
        };
        self.create_plan(subject, None, propose).await
    }

    /// Returns the waiting fixes that a proposal would withdraw, as far as the caller sees them.
    pub fn replaced_by(&self, subject: &FixSubject<'_>, actions: &[opsdeck_resources::Action]) -> Vec<Fix> {
        let plans = self.store.plans(&self.snapshot());
        let replaced = proposal::replaced(&self.incident(subject, &plans), actions);
        replaced.into_iter().map(|plan| self.show(plan)).collect()
    }

    /// Proposes the undo of a fix, and returns the new plan after its dry run.
    pub async fn undo(&self, plan: &Plan) -> Result<Plan, FixError> {
        let snapshot = self.snapshot();
        let (namespace, incident) = (plan.object.namespace(), &plan.record.incident);
        let subject = if incident.is_standalone() {
            FixSubject::standalone(&incident.problem)
        } else if let Some(part) = Part::of_fix(incident) {
            FixSubject::Part(part)
        } else if let Some(issue) = snapshot.get::<Issue>(namespace, &incident.name) {
            FixSubject::Incident(issue)
        } else {
            return Err(FixError::NotFound("the incident of this fix is deleted".into()));
        };
        refuse(self.why_off())?;
        let propose =
            |incident: &Incident<'_>| proposal::undo(plan, self.caller, incident).map_err(FixError::NothingToUndo);
        self.create_plan(&subject, None, propose).await
    }

    /// Stores a vote in the record of the fix, and returns the request with it. `shown` is the
    /// request that the voter has read.
    pub async fn vote(
        &self,
        plan: Plan,
        shown: &ApprovalRequest,
        vote: &NewVote,
    ) -> Result<Arc<ApprovalRequest>, FixError> {
        refuse(approval::why_not_shown(&plan, shown))?;
        let rule = |plan: &Plan, now| Ok(approval::vote(plan, vote, self.caller, now)?);
        let recorded = mirror::request(&self.update(plan, rule).await?).unwrap_or_else(|| shown.clone());
        let votes = |request: &ApprovalRequest| request.status.clone().unwrap_or_default().decisions;
        let copy = |snapshot: &Snapshot| {
            let row = (snapshot.table::<ApprovalRequest>()).get(shown.namespace(), shown.name())?;
            (votes(&row.object).starts_with(&votes(&recorded))).then(|| row.object.clone())
        };
        let stored = self.wait_for(MIRROR_TIMEOUT, copy).await;
        Ok(stored.unwrap_or_else(|| Arc::new(recorded)))
    }

    /// Tells why Opsdeck handles no fixes at all.
    pub(crate) fn why_off(&self) -> Option<Phrase> {
        let status = Name::Remediation.status(self.controllers);
        let reason = status.and_then(|status| match status.state {
            ControllerState::Paused => Some(OPERATOR_RUNS.into()),
            ControllerState::Blocked => Some(status.message),
            ControllerState::Failing if self.store.control().is_none() => Some(status.message),
            _ => None,
        });
        self.store.off_reason.map(Phrase::from).or(reason)
    }

    /// Tells why this server can take no proposal for an incident.
    fn obstacle(&self, Incident { namespace, name, .. }: &Incident<'_>) -> Option<Phrase> {
        (self.why_off().or_else(|| self.store.why_not_simulated(namespace)))
            .or_else(|| self.store.why_incident_waits(&self.snapshot(), namespace, name))
    }

    /// Fills a proposal that names an explanation with the actions of its answer. They are checked
    /// like a new answer, because an import can bring any answer.
    fn add_explained_actions(&self, body: &mut ProposalBody, subject: &FixSubject<'_>) -> Result<Phrases, FixError> {
        let mut phrases = Phrases::default();
        let Some(id) = &body.explanation else {
            return Ok(phrases);
        };
        let invalid = |message: Phrase| Invalid::new("explanation", message);
        let has_runbook = body.runbook.as_ref().is_some_and(|name| !name.is_empty());
        if !body.actions.is_empty() || has_runbook || body.target.is_some() {
            return Err(invalid("give an explanation without actions, runbook and target".into()).into());
        }
        let missing = || invalid(phrase!("{} has no explanation {id:.64}", subject.name()));
        let issue = subject.issue().ok_or_else(missing)?;
        let record = explanations::find(issue, id).ok_or_else(missing)?;
        let suggested = record.answer.unwrap_or_default().actions;
        if suggested.is_empty() {
            return Err(invalid("the explanation suggests no action".into()).into());
        }
        let explainer = self.explainer.map_err(|reason| FixError::NotPossible(reason.into()))?;
        let question = explainer.question(issue, self.catalog);
        for action in suggested {
            question.check(&action).map_err(invalid)?;
            let (kind, params) = (action.action, action.params);
            body.actions.push(Action { kind, params }.into());
        }
        body.target = Some(question.target().clone());
        body.reason.take_if(|reason| reason.trim().is_empty());
        (body.reason).get_or_insert_with(|| phrases.add(phrase!("Suggested by the model {}.", explainer.model.name())));
        Ok(phrases)
    }

    async fn create_plan<E: From<FixError>>(
        &self,
        subject: &FixSubject<'_>,
        opinion: Option<&Opinion>,
        propose: impl Fn(&Incident<'_>) -> Result<Proposed, E>,
    ) -> Result<Plan, E> {
        let mut retries = ConflictRetries::start();
        let created = loop {
            // The name of the plan must differ from those that the caller cannot see.
            let snapshot = self.catalog.snapshot();
            let plans = self.store.plans(&snapshot);
            let runbooks = &Vec::from_iter(snapshot.objects::<Runbook>());
            let incident = Incident {
                runbooks,
                ..self.incident(subject, &plans)
            };
            let mut record = FixRecord::new(subject.reference(), propose(&incident)?, incident.now);
            if let Some(opinion) = opinion {
                record.remarks.add_opinion(opinion);
            }
            let (address, attempt) = (next_plan(&incident, &snapshot), incident.attempts() + 1);
            match self.store.create(self.writer, address.clone(), attempt, record).await {
                Err(WriteError::Exists(_)) if retries.try_again() => {
                    let is_known = |snapshot: &Snapshot| snapshot.metadata(&address).map(drop);
                    self.wait_for(MIRROR_TIMEOUT, is_known).await;
                }
                result => break result.map_err(FixError::from)?,
            }
        };
        // The status is the last thing that the controller writes, after the request.
        let prepared = |snapshot: &Snapshot| {
            let plan = self.store.plan(snapshot, subject.namespace(), created.object.name())?;
            let is_ready = plan.record.state() != FixState::Preparing && mirror::plan_write(&plan).is_none();
            is_ready.then_some(plan)
        };
        Ok(self.wait_for(DRY_RUN_TIMEOUT, prepared).await.unwrap_or(created))
    }

    /// Applies `rule` to the record of a plan. `rule` is asked again after a conflict.
    async fn update(
        &self,
        mut plan: Plan,
        rule: impl Fn(&Plan, Timestamp) -> Result<FixRecord, FixError>,
    ) -> Result<Plan, FixError> {
        let mut retries = ConflictRetries::start();
        loop {
            let record = rule(&plan, Timestamp::now())?;
            match self.store.store(self.writer, &plan.object, record).await {
                Err(WriteError::Conflict(_, stored)) if retries.try_again() => {
                    let current = self.store.plan_after_conflict(&plan, *stored)?;
                    plan = current.ok_or(FixError::Replaced)?;
                }
                result => return Ok(result?),
            }
        }
    }

    async fn wait_for<T>(&self, limit: Duration, find: impl Fn(&Snapshot) -> Option<T>) -> Option<T> {
        self.catalog.wait_for(self.scope.clone(), limit, find).await
    }

    fn incident<'a>(&'a self, subject: &'a FixSubject<'a>, all_plans: &'a [Plan]) -> Incident<'a> {
        Incident {
            namespace: subject.namespace(),
            name: subject.name(),
            subject: Some(subject.clone()),
            all_plans,
            freezes: self.store.control().unwrap_or_default().freezes,
            ..Incident::without_subject(&self.store.settings, None, Timestamp::now())
        }
    }

    fn snapshot(&self) -> Arc<Snapshot> {
        self.catalog.snapshot_of(self.scope.clone())
    }
}

/// Returns whether a fix is about the workload, and has not ended before its failure began.
fn is_for(plan: &Plan, member: &IncidentMember) -> bool {
    let (problem, own) = (&plan.record.incident.problem, &member.resource);
    problem.key() == (own.kind.as_str(), own.namespace.as_str(), own.name.as_str())
        && plan
            .record
            .ended_at()
            .is_none_or(|at| Some(at) >= moment::parse(&member.since))
}

fn refuse(reason: Option<impl Into<Phrase>>) -> Result<(), FixError> {
    reason.map_or(Ok(()), |reason| Err(FixError::NotPossible(reason.into())))
}

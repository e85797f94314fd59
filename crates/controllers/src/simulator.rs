//! Simulates activity in the preview: starts new incidents, runs the approved plans of the sample
//! data, and diagnoses the simulated cluster.

mod cluster;
mod code;
mod code_fix;
mod finding;
mod history;
mod logs;
mod revisions;
mod signals;

pub use cluster::SimulatedCluster;
pub use code::sample_code;
pub use code_fix::write_sample_code_fix;
pub use finding::write_sample_finding;
pub use history::write_sample_history;
pub use logs::sample_log;

use crate::{
    incidents::{inspect_incidents, write_incidents},
    runtime::{Context, Controller, Run},
    verdicts::Verdicts,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::log_rule::LogRule;
use opsdeck_domain::{
    incidents::{
        evidence::observation::Observation,
        lifecycle::{IncidentTracker, update_graph},
        record::{
            annotations, origin,
            state::{Closure, State},
            status::is_open,
        },
    },
    storage::object::{conditional, is_managed, whole_second},
};
use opsdeck_remediation::proof::Diagnosed;
use opsdeck_resources::{
    ApprovalRequest, ApprovalState, Change, Issue, IssueState, PlanState, RemediationPlan, Typed, Verb,
};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    fixes::of_incident,
    source::{
        WriteError,
        embedded::Embedded,
        sample::{RECORDED_NAMESPACE, Template, shop},
    },
};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

const INTERVAL: Duration = Duration::from_secs(1);

/// Number of intervals between two new incidents.
const INCIDENT_INTERVALS: u32 = 90;

/// Number of intervals between two updates of the verdicts, and of the evidence of alerts.
const VERDICT_INTERVALS: u32 = 5;

/// No new incidents are started while this many approval requests are pending.
const MAX_PENDING_APPROVALS: usize = 9;

/// A plan is verified for the rest of [`PLAN_DURATION`].
const EXECUTION_DURATION: SignedDuration = SignedDuration::from_mins(1);
const PLAN_DURATION: SignedDuration = SignedDuration::from_mins(3);

/// The controller `simulator`.
pub(crate) struct Simulator {
    /// New incidents are loaded with their status and times, which a write cannot set.
    store: Arc<Embedded>,
    cluster: Arc<SimulatedCluster>,
    /// The number of problems in the last diagnosis.
    problems: Option<usize>,
    /// The saved log rules that the cluster uses.
    rules: Vec<LogRule>,
    ticks: u32,
    tracker: IncidentTracker,
    verdicts: Verdicts,
}

impl Simulator {
    pub(crate) fn new(store: Arc<Embedded>, cluster: Arc<SimulatedCluster>) -> Self {
        Self {
            store,
            cluster,
            problems: None,
            rules: Vec::new(),
            ticks: 0,
            tracker: IncidentTracker::default(),
            verdicts: Verdicts::default(),
        }
    }

    /// Updates the graphs. Updates the incidents if a fix has ended a problem, an undo has
    /// brought one back, or the log rules have changed.
    async fn diagnose(&mut self, context: &Context) -> Result<(), WriteError> {
        let snapshot = context.catalog.snapshot();
        let saved = snapshot.log_rules();
        let has_new_rules = saved.all != self.rules;
        if has_new_rules {
            self.rules.clone_from(&saved.all);
            self.cluster.use_rules(saved.matcher.clone(), context.now());
        }
        let observed = self.cluster.diagnose(context.now());
        let problems = observed.diagnosis.findings.len();
        let observation = Observation {
            cluster: &observed.cluster,
            diagnosis: &observed.diagnosis,
            unread_kinds: &[],
            time: observed.time,
        };
        if self.ticks % VERDICT_INTERVALS == 1 {
            let diagnosed = Diagnosed {
                cluster: &observed.cluster,
                diagnosis: &observed.diagnosis,
                time: observed.time,
            };
            self.verdicts.update(&self.cluster.journal, diagnosed, &snapshot, |_| {
                observed.cluster.clone()
            });
            inspect_incidents(&observed, &context.catalog, &context.writer).await?;
        }
        let has_news = self.problems.replace(problems).is_some_and(|before| before != problems) || has_new_rules;
        // No single fix ends a shared incident, so the tracker has to watch its workloads recover.
        let is_recovering = |issue: &Issue| {
            let parts = observed.diagnosis.findings.iter().filter(|it| it.part_of.is_some());
            origin::problem(issue).has_parts() && is_open(issue) && parts.count() < shop::SHARED.len()
        };
        // A person can reopen an incident whose workload serves.
        let has_no_problem = |issue: &Issue| {
            annotations::reopening(issue).is_some()
                && State::of(issue) == State::Open
                && (observed.diagnosis.findings.iter()).all(|finding| finding.resource != origin::problem(issue))
        };
        // The tracker notes which teams still fail, so that the failure of another one reopens it.
        let is_closed_early = |issue: &Issue| {
            let is_recent = |closure: &Closure| observed.time.duration_since(closure.at).as_secs() < 60;
            origin::problem(issue).has_parts()
                && State::of(issue)
                    .closure()
                    .is_some_and(|closure| closure.problem_persists() && is_recent(closure))
        };
        let is_due = |issue: &Issue| is_recovering(issue) || has_no_problem(issue) || is_closed_early(issue);
        if !has_news && !snapshot.believed_issues().any(is_due) {
            return update_graphs(observation, context).await;
        }
        write_incidents(&mut self.tracker, observation, &context.catalog, &context.writer).await
    }
}

impl Controller for Simulator {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move {
            let templates = loaded_templates(&context.catalog.snapshot());
            let mut interval = tokio::time::interval(INTERVAL);
            loop {
                interval.tick().await;
                self.ticks += 1;
                self.diagnose(context).await?;
                let (snapshot, now) = (context.catalog.snapshot(), whole_second(context.now()));
                for change in next_changes(&snapshot, now) {
                    match context.writer.write(change).await {
                        // Somebody else has changed the object. The next interval starts from
                        // there.
                        Ok(_) | Err(WriteError::Conflict(..) | WriteError::NotFound(_)) => {}
                        Err(error) => return Err(error.into()),
                    }
                }
                let is_due = !templates.is_empty() && self.ticks.is_multiple_of(INCIDENT_INTERVALS);
                if is_due && pending_approvals(&snapshot) < MAX_PENDING_APPROVALS {
                    let number = self.ticks / INCIDENT_INTERVALS;
                    let template = &templates[number as usize % templates.len()];
                    self.store.load(new_incident(template, number, now)).await?;
                }
            }
        })
    }
}

async fn update_graphs(observation: Observation<'_>, context: &Context) -> Result<(), WriteError> {
    let snapshot = context.catalog.snapshot();
    let recorded = Selection::default().filter("namespace", [RECORDED_NAMESPACE, snapshot.own_namespace()]);
    let mut changes = Vec::new();
    for row in snapshot.table::<Issue>().matching(&recorded) {
        let insight = snapshot.insight_of(&row.object);
        changes
            .extend(insight.and_then(|it| update_graph(&row.object, it, &[], observation, snapshot.own_namespace())));
    }
    for change in changes {
        match context.writer.write(change).await {
            Ok(_) | Err(WriteError::NotFound(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

/// Returns the templates whose original is stored, so that a preview without the operator's samples
/// gets no copies of them.
fn loaded_templates(snapshot: &Snapshot) -> Vec<Template> {
    let issues = snapshot.table::<Issue>();
    let mut templates = Template::all();
    templates.retain(|template| issues.iter().any(|row| row.object.name() == template.incident()));
    templates
}

fn pending_approvals(snapshot: &Snapshot) -> usize {
    let pending = Selection::default().filter("state", [ApprovalState::Pending.as_str()]);
    snapshot.table::<ApprovalRequest>().count(&pending)
}

/// Returns a copy of `template` whose remediation has just started or waits for approval.
fn new_incident(template: &Template, number: u32, now: Timestamp) -> Vec<Value> {
    let mut objects = template.copy(number, now);
    objects.retain(|object| object["kind"] != "PostMortem");
    let needs_approval = objects.iter().any(|object| object["kind"] == "ApprovalRequest");
    for object in &mut objects {
        object["metadata"]["creationTimestamp"] = json!(now);
        match object["kind"].as_str() {
            Some("Issue") => {
                object["status"] = json!({
                    "state": "Remediating", "detectedAt": now, "remediationAttempts": 1, "maxRemediationAttempts": 3,
                });
            }
            Some("RemediationPlan") if needs_approval => object["status"] = json!({"state": "WaitingApproval"}),
            Some("RemediationPlan") => object["status"] = json!({"state": "Executing", "startedAt": now}),
            Some("ApprovalRequest") => {
                object["metadata"]["annotations"] = json!({});
                object["status"] = json!({"state": "Pending", "autoApproved": false});
            }
            _ => object["status"]["generatedAt"] = json!(now),
        }
    }
    objects
}

/// Returns the changes that start approved plans, and that complete plans after [`PLAN_DURATION`].
fn next_changes(snapshot: &Snapshot, now: Timestamp) -> Vec<Change> {
    let unfinished = [PlanState::WaitingApproval, PlanState::Executing, PlanState::Verifying];
    let unfinished = Selection::default().filter("state", unfinished.map(|state| state.to_string()));
    let plans = snapshot.table::<RemediationPlan>().matching(&unfinished);
    let of_samples = plans.filter(|row| !is_managed(&*row.object));
    of_samples
        .flat_map(|row| next_step(snapshot, &row.object, now))
        .collect()
}

fn next_step(snapshot: &Snapshot, plan: &RemediationPlan, now: Timestamp) -> Vec<Change> {
    let Some(status) = &plan.status else {
        return vec![];
    };
    match status.state {
        PlanState::WaitingApproval => match approval_state(snapshot, plan) {
            Some(ApprovalState::Approved) => {
                vec![patch_status(
                    plan,
                    json!({"state": "Executing", "startedAt": now, "result": null}),
                )]
            }
            Some(ApprovalState::Rejected) => fail(snapshot, plan, now, "The approval request was rejected"),
            Some(ApprovalState::Expired) => fail(snapshot, plan, now, "The approval request expired"),
            _ => vec![],
        },
        PlanState::Executing | PlanState::Verifying
            if status.started_at.is_some_and(|started| started + PLAN_DURATION <= now) =>
        {
            let result = "All pods are ready";
            let resolved = json!({"state": "Resolved", "resolvedAt": now, "resolution": result});
            let completed = json!({"state": "Completed", "completedAt": now, "result": result});
            finish(snapshot, plan, completed, resolved)
        }
        PlanState::Executing
            if status
                .started_at
                .is_some_and(|started| started + EXECUTION_DURATION <= now) =>
        {
            vec![patch_status(
                plan,
                json!({"state": "Verifying", "actionsCompletedAt": now}),
            )]
        }
        _ => vec![],
    }
}

fn fail(snapshot: &Snapshot, plan: &RemediationPlan, now: Timestamp, result: &str) -> Vec<Change> {
    let failed = json!({"state": "Failed", "completedAt": now, "result": result});
    finish(snapshot, plan, failed, json!({"state": "Escalated"}))
}

/// Updates the plan, and its incident unless a person has resolved it.
fn finish(snapshot: &Snapshot, plan: &RemediationPlan, plan_status: Value, issue_status: Value) -> Vec<Change> {
    let issues = snapshot.table::<Issue>();
    let issue = issues.get(plan.namespace(), &plan.spec.issue_ref.name);
    let open = issue.filter(|row| {
        let status = row.object.status.as_ref();
        status.is_some_and(|status| status.state == IssueState::Remediating)
    });
    let issue_change = open.map(|row| patch_status(&*row.object, issue_status));
    [patch_status(plan, plan_status)]
        .into_iter()
        .chain(issue_change)
        .collect()
}

fn approval_state(snapshot: &Snapshot, plan: &RemediationPlan) -> Option<ApprovalState> {
    let mut requests =
        of_incident::<ApprovalRequest>(snapshot, plan.namespace(), &plan.spec.issue_ref.name).into_iter();
    let request = requests.find(|request| request.spec.remediation_plan_ref == plan.name())?;
    Some(request.status.as_ref()?.state.clone())
}

fn patch_status<K: Typed>(object: &K, status: Value) -> Change {
    conditional(object, Verb::PatchStatus(json!({"status": status})))
}

#[cfg(test)]
mod tests {
    use super::{PLAN_DURATION, loaded_templates, new_incident, next_changes};
    use opsdeck_resources::{Issue, IssueState, RemediationPlan};
    use opsdeck_store::{
        catalog::Catalog,
        source::{
            Source as _,
            embedded::Embedded,
            sample::{self, Template},
        },
    };
    use opsdeck_testkit::fixtures::noon;
    use std::sync::Arc;

    #[tokio::test]
    async fn only_loaded_samples_are_copied() {
        let catalog = Arc::new(Catalog::new(0));
        let store = Embedded::temporary(catalog.clone()).expect("a store");
        let history: Vec<_> = sample::history(3, noon()).collect();
        store.load(history).await.expect("valid objects");
        assert!(loaded_templates(&catalog.snapshot()).is_empty());

        store.load(sample::objects(noon())).await.expect("valid objects");
        assert_eq!(loaded_templates(&catalog.snapshot()).len(), 3);
    }

    #[tokio::test]
    async fn new_incident_is_resolved_after_its_plan() {
        let catalog = Arc::new(Catalog::new(0));
        let store = Embedded::temporary(catalog.clone()).expect("a store");
        let templates = Template::all();
        let without_approval = &templates[2];
        store
            .load(new_incident(without_approval, 1, noon()))
            .await
            .expect("valid objects");
        assert!(next_changes(&catalog.snapshot(), noon()).is_empty());

        for change in next_changes(&catalog.snapshot(), noon() + PLAN_DURATION) {
            store.write(change).await.expect("a valid change");
        }
        let snapshot = catalog.snapshot();
        let issue = snapshot.table::<Issue>().iter().next().expect("an incident");
        assert_eq!(
            issue.object.status.as_ref().expect("a status").state,
            IssueState::Resolved
        );
        assert_eq!(snapshot.table::<RemediationPlan>().len(), 1);
    }

    #[tokio::test]
    async fn approved_plan_is_started() {
        let catalog = Arc::new(Catalog::new(0));
        let store = Embedded::temporary(catalog.clone()).expect("a store");
        let mut objects = new_incident(&Template::all()[0], 1, noon());
        store.load(objects.clone()).await.expect("valid objects");
        assert!(
            next_changes(&catalog.snapshot(), noon()).is_empty(),
            "waits for approval"
        );

        let request = objects.iter_mut().find(|object| object["kind"] == "ApprovalRequest");
        request.expect("an approval request")["status"]["state"] = "Approved".into();
        store.load(objects).await.expect("valid objects");
        let changes = next_changes(&catalog.snapshot(), noon());
        assert_eq!(changes.len(), 1, "{changes:?}");
    }
}

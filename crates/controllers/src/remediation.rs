//! Proposes fixes, applies the approved ones, proves them, and undoes those that have not helped.
//!
//! Each incident is reconciled on its own, so that a slow fix delays no other.

pub(crate) mod access;
mod changesets;
mod commits;
mod execute;
mod local;
mod machine;
mod merge;
mod propose;
mod reconcile;
mod server_freezes;
#[cfg(test)]
mod tests;
mod workflow;

pub(crate) use commits::{COMMITS_TIMEOUT, awaits_commits};
pub use local::{LocalFix, Restrictions};
pub use workflow::{FixError, Workflow};

use crate::runtime::{
    Changed, Context, Controller, Failure, Keys, Next, Problem, Reconciler, Run, changed_incidents, incident_address,
    reconcile_all,
};
use futures_util::{Stream, stream};
use opsdeck_cluster::executor::FixCluster;
use opsdeck_domain::{
    fixes::{Observed, Plan, parts::Parts},
    incidents::record::{containment::is_contained, origin::is_from_alert, status::is_open},
    storage::object::is_managed,
};
use opsdeck_resources::{Address, Invalid, Issue, Kind, RemediationPlan, Typed as _};
use opsdeck_store::{catalog::Snapshot, fixes::FixStore, lock, source::WriteError};
use reconcile::Worker;
use std::{
    convert::Infallible,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{sync::watch, time::sleep};

/// Bounds the time until the leader acknowledges a freeze that it has stored itself.
const CONTROL_TICK: Duration = Duration::from_secs(1);
/// The control is read after this many ticks. Each write of a fix reads it, too.
const CONTROL_TICKS: usize = 5;
const FREEZE_COPY_INTERVAL: Duration = Duration::from_secs(15);

const NO_CONTROL: &str = "Opsdeck cannot use the Secret with the signing key and the freezes, so it proposes and \
                          applies no fixes. `opsdeck rbac` prints the Secret and the permissions.";
const NO_PERMISSION: &str = "Opsdeck may not store fixes. `opsdeck rbac` prints the permissions that it needs.";
const OLD_DEFINITIONS: &str =
    "The cluster rejects a fix. Update the custom resources with `opsdeck crds`. The log of the server has the reason.";
const NOT_WRITTEN: &str = "Some fixes cannot be stored. The log of the server has the reason.";

/// The latest diagnosis. None while the cluster cannot be read.
pub type Latest = Option<Arc<Observed>>;

/// The controller `remediation`.
#[derive(Debug)]
pub struct Remediation {
    pub store: Arc<FixStore>,
    pub cluster: Arc<dyn FixCluster>,
    pub latest: watch::Receiver<Latest>,
}

/// One run of the controller.
struct Fixes<'a> {
    worker: Worker<'a>,
    /// The reason why the last read or write of the control has failed.
    control_error: Mutex<Option<String>>,
}

impl Controller for Remediation {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move {
            let fixes = Fixes {
                worker: Worker::new(self, context),
                control_error: Mutex::default(),
            };
            Ok(tokio::select! {
                never = copy_freezes(fixes.worker.store) => never,
                never = follow_control(&fixes) => never,
                never = reconcile_all(&fixes, context) => never,
            })
        })
    }
}

impl Reconciler for Fixes<'_> {
    const MAX_RUNNING: usize = 64;
    const INPUTS: &'static [Kind] = &[
        Kind::Issue,
        Kind::RemediationPlan,
        Kind::ApprovalRequest,
        Kind::ApprovalPolicy,
    ];

    fn is_ready(&self, context: &Context) -> bool {
        context.is_current(Self::INPUTS) && self.worker.store.control().is_some()
    }

    /// A follower thereby knows the last valid record of each plan.
    fn stand_by(&self, _: &Context, snapshot: &Snapshot) {
        self.worker.store.plans(snapshot);
    }

    async fn follow(&self, context: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let plans = self.worker.store.plans(snapshot);
        let Some(changed) = changed else {
            // The plans that have ended can still lack their audit events.
            for row in snapshot
                .table::<RemediationPlan>()
                .iter()
                .filter(|row| is_managed(&*row.object))
            {
                queue.recheck(incident_address(
                    row.object.namespace(),
                    &row.object.spec.issue_ref.name,
                ));
            }
            return queue.recheck_incidents(context, snapshot, is_open).await;
        };
        // The search for commits starts with the report.
        if access::has_credentials(&self.worker.store.settings.git_secrets, snapshot) {
            queue.add_incidents(changed, &[Kind::AIInsight], snapshot);
        }
        for object in changed.iter().filter(|object| Self::INPUTS.contains(&object.kind)) {
            let incident = recorded_incident(object, &plans);
            if let Some(incident) = incident.or_else(|| changed_incidents([object], snapshot).pop_first()) {
                queue.add(incident);
            }
        }
    }

    fn triggers(&self, context: &Context) -> impl Stream<Item = Vec<Address>> + Send {
        stream::unfold(self.worker.latest.clone(), move |mut latest| async move {
            // Without a controller `incidents`, there is no sender.
            latest.changed().await.ok()?;
            let observed = latest.borrow().clone();
            let snapshot = context.catalog.snapshot();
            let plans = self.worker.store.plans(&snapshot);
            Some((diagnosed(&snapshot, observed.as_deref(), &plans), latest))
        })
    }

    async fn reconcile(&self, context: &Context, incident: &Address) -> Next {
        Ok(self.worker.reconcile(incident).await?.map(|delay| context.after(delay)))
    }

    fn problem(&self, _: &Context, failures: &[&Failure]) -> Option<Problem> {
        if let Some(error) = &*lock(&self.control_error) {
            return Some(Problem::new(NO_CONTROL, error));
        }
        let is_about_schema = |cause: &Invalid| cause.field.starts_with("spec") || cause.field.starts_with("status");
        let failure = failures.first()?;
        let message = match failure {
            Failure::Write(WriteError::Rejected(causes)) if causes.iter().any(is_about_schema) => OLD_DEFINITIONS,
            _ if failure.is_forbidden() => NO_PERMISSION,
            _ => NOT_WRITTEN,
        };
        Some(Problem::new(message, failure))
    }
}

/// Fills a new copy of the freezes, and repairs one whose write has failed.
async fn copy_freezes(store: &FixStore) -> Infallible {
    loop {
        store.copy_freezes().await;
        sleep(FREEZE_COPY_INTERVAL).await;
    }
}

/// Keeps the control current, and acknowledges a freeze when no write is in progress any more.
async fn follow_control(Fixes { worker, control_error }: &Fixes<'_>) -> Infallible {
    let (store, context) = (worker.store, worker.context);
    loop {
        let mut control = store.refresh().await;
        let is_leader = context.may_write();
        let unacknowledged = control
            .as_ref()
            .ok()
            .filter(|control| control.acknowledged < control.serial);
        if let Some(serial) = unacknowledged.filter(|_| is_leader).map(|control| control.serial) {
            drop(store.writes_in_progress.write().await);
            control = store.change_control(|control| control.acknowledged = serial).await;
        }
        *lock(control_error) = control.err().map(|error| opsdeck_cluster::client::root_cause(&*error));
        if let Err(error) = store.write_pending_events(&context.writer).await {
            tracing::warn!(%error, "the audit event of a freeze is not stored yet, retrying");
        }
        for _ in 0..CONTROL_TICKS {
            sleep(CONTROL_TICK).await;
            if (store.control()).is_none_or(|control| control.acknowledged < control.serial && context.may_write()) {
                break;
            }
        }
    }
}

/// Returns the incidents that a new diagnosis can concern. There can be thousands of alerts.
fn diagnosed(snapshot: &Snapshot, observed: Option<&Observed>, plans: &[Plan]) -> Vec<Address> {
    let has_runbooks = snapshot.count(Kind::Runbook) > 0;
    let has_proposal = |issue: &Issue| {
        let workload = observed.and_then(|observed| observed.alerts.of(issue));
        workload.is_some_and(|workload| has_runbooks || workload.rollback.is_some())
    };
    let issues = snapshot.objects::<Issue>();
    let concerned =
        issues.filter(|issue| is_open(issue) && (!is_from_alert(issue) || is_contained(issue) || has_proposal(issue)));
    let parts = Parts::new(snapshot.believed_issues(), observed).addresses(plans);
    concerned.map(|issue| issue.address()).chain(parts).collect()
}

/// Returns the incident of a plan or a request by its record, because others can change its spec.
fn recorded_incident(Address { kind, namespace, name }: &Address, plans: &[Plan]) -> Option<Address> {
    let is_match = |plan: &&Plan| match kind {
        Kind::RemediationPlan => plan.object.name() == name,
        _ => (plan.record.approval.as_ref()).is_some_and(|approval| approval.request == *name),
    };
    let plans = matches!(kind, Kind::RemediationPlan | Kind::ApprovalRequest).then_some(plans)?;
    let plan = plans
        .iter()
        .filter(is_match)
        .rfind(|plan| plan.object.namespace() == namespace)?;
    Some(incident_address(namespace, &plan.record.incident.name))
}

//! Handles the objects that wait for the ChatCLI operator: Anomalies, the Issues that Opsdeck has
//! not opened, unfinished plans and finalizers.

use crate::{
    Name,
    alerts::{Intake, IntakeError, Stored, take_step},
    runtime::{Changed, Context, Failure, Keys, Next, Problem, Reconciler},
};
use opsdeck_api::access::Scope;
use opsdeck_domain::{
    fixes::takeover,
    incidents::{
        alerts::Alert,
        lifecycle::from_alerts::anomaly::{self, Correlation},
    },
    views::metrics,
};
use opsdeck_resources::{Address, Anomaly, Instance, Issue, Kind, RemediationPlan, Typed as _};
use opsdeck_store::{catalog::Snapshot, fixes::of_incident, source::WriteError};
use std::{sync::Arc, time::Duration};
use tokio::{task::spawn_blocking, time::Instant};

const STORE_TIMEOUT: Duration = Duration::from_secs(10);

const NOT_WRITTEN: &str = "Some Anomalies, Issues or plans cannot be taken over. `opsdeck rbac` prints the \
    permissions that Opsdeck needs, and the log of the server has the reason.";

/// The controller `takeover`.
#[derive(Debug)]
pub struct Takeover {
    pub intake: Arc<Intake>,
    /// The namespaces in which the controller `instances` cleans up, and removes the finalizer.
    pub instance_namespaces: Vec<String>,
}

impl Reconciler for Takeover {
    const MAX_RUNNING: usize = 4;
    const INPUTS: &[Kind] = &[Kind::Issue, Kind::RemediationPlan, Kind::ApprovalRequest];

    async fn follow(&self, context: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let Some(changed) = changed else {
            let others = [Kind::Anomaly, Kind::Instance, Kind::RemediationPlan].map(|kind| snapshot.addresses(kind));
            for address in others.into_iter().flatten().filter(|at| can_need_work(at, snapshot)) {
                queue.recheck(address);
            }
            let has_next =
                |issue: &Issue| takeover::next(issue, &[], snapshot.own_namespace(), context.now()).is_some();
            return queue.recheck_incidents(context, snapshot, has_next).await;
        };
        for address in changed.iter().filter(|at| can_need_work(at, snapshot)) {
            queue.add(address.clone());
        }
    }

    /// The change of an Issue queues it again for its next step.
    async fn reconcile(&self, context: &Context, address: &Address) -> Next {
        let (snapshot, now) = (context.catalog.snapshot(), context.now());
        if !can_need_work(address, &snapshot) {
            return Ok(None);
        }
        if let Some(issue) = snapshot.object::<Issue>(address) {
            let plans = of_incident(&snapshot, issue.namespace(), issue.name());
            if let Some(step) = takeover::next(issue, &plans, snapshot.own_namespace(), now) {
                return take_step(context, issue, step, Name::Takeover).await;
            }
        } else if let Some(plan) = snapshot.object::<RemediationPlan>(address) {
            withdraw(context, &snapshot, plan).await?;
        } else if let Some(anomaly) = snapshot.object::<Anomaly>(address) {
            self.correlate(context, anomaly).await?;
        } else if let Some(instance) = snapshot.object::<Instance>(address)
            && !self.instance_namespaces.contains(&address.namespace)
            && let Some((release, due)) = takeover::release(instance)
        {
            if now < due {
                return Ok(Some(due));
            }
            context.writer.write(release).await?;
            let binding = format!("{}-{}-watcher", address.namespace, address.name);
            tracing::warn!(
                binding,
                "an Instance that Opsdeck does not run is deleted; delete its role bindings"
            );
        }
        Ok(None)
    }

    fn problem(&self, context: &Context, failures: &[&Failure]) -> Option<Problem> {
        context.unless_forbidden(NOT_WRITTEN, failures)
    }
}

impl Takeover {
    /// Stores the alert before the status, so that a crash loses no Anomaly.
    async fn correlate(&self, context: &Context, anomaly: &Anomaly) -> Result<(), WriteError> {
        let (intake, own_namespace) = (self.intake.clone(), context.own_namespace());
        let inventory = spawn_blocking(move || intake.inventory()).await;
        let inventory = inventory.map_err(|error| WriteError::Unavailable(error.into()))?;
        let scope = match anomaly.namespace() == own_namespace {
            true => Scope::Cluster,
            false => Scope::Namespaces(vec![anomaly.namespace().to_owned()]),
        };
        let correlation = match anomaly::alert(anomaly, &own_namespace, &inventory, context.now()) {
            Ok(alert) => self.store(alert, &scope).await?,
            Err(suppressed) => suppressed,
        };
        context.writer.write(correlation.write(anomaly)).await?;
        context.metrics.record(metrics::of_anomaly(&correlation));
        Ok(())
    }

    async fn store(&self, alert: Alert, scope: &Scope) -> Result<Correlation, WriteError> {
        let (mut stored, deadline) = (Stored::default(), Instant::now() + STORE_TIMEOUT);
        match self.intake.store(vec![alert], scope, deadline, &mut stored).await {
            Ok(()) => Ok(Correlation::of(stored.outcomes.pop(), stored.incidents.pop_first())),
            Err(IntakeError::Write(error)) => Err(error),
            Err(error @ IntakeError::Overloaded) => Err(WriteError::Unavailable(error.into())),
        }
    }
}

fn can_need_work(address: &Address, snapshot: &Snapshot) -> bool {
    let Address { kind, namespace, name } = address;
    match kind {
        Kind::Anomaly => snapshot.get(namespace, name).is_some_and(anomaly::is_pending),
        Kind::RemediationPlan => snapshot.get(namespace, name).is_some_and(takeover::is_abandoned),
        kind => matches!(kind, Kind::Instance | Kind::Issue),
    }
}

async fn withdraw(context: &Context, snapshot: &Snapshot, plan: &RemediationPlan) -> Result<(), WriteError> {
    let requests = of_incident(snapshot, plan.namespace(), &plan.spec.issue_ref.name);
    for change in takeover::withdraw(plan, &requests, context.now()) {
        context.writer.write_idempotent(change).await?;
    }
    Ok(())
}

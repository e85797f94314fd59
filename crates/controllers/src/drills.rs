//! Runs ChaosExperiments in the listed namespaces, and marks the incidents that they cause.

mod round;

use crate::runtime::{Changed, Context, Failure, Keys, Next, Problem, Reconciler};
use opsdeck_cluster::executor::{Executor, FixCluster as _};
use opsdeck_domain::{
    drills::{DrillRecord, Situation, incident, report, stress},
    fixes::freeze_of,
    incidents::record::status::is_open,
    storage::object::{conditional, is_managed, uid, whole_second},
};
use opsdeck_remediation::{ObjectRef, Query, Selector};
use opsdeck_resources::{Address, ApprovalRequest, Change, ChaosExperiment, ChaosState, Issue, Kind, Typed as _, Verb};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    fixes::FixStore,
    source::BoxError,
};
use round::Round;
use std::{collections::BTreeSet, sync::Arc, time::Duration};

const MARK_INTERVAL: Duration = Duration::from_secs(5);
const NOT_WRITTEN: &str = "Some drills cannot continue. `opsdeck rbac --chaos-namespaces` prints the permissions \
                           that Opsdeck needs, and the log of the server has the reason.";

/// The controller `drills`.
#[derive(Debug)]
pub struct Drills {
    /// Has the settings, the signing key and the freezes.
    pub store: Arc<FixStore>,
    pub executor: Executor,
}

impl Reconciler for Drills {
    /// A start must see all earlier ones, for `maxConcurrentExperiments`.
    const MAX_RUNNING: usize = 1;
    const INPUTS: &[Kind] = &[
        Kind::ChaosExperiment,
        Kind::Issue,
        Kind::ApprovalRequest,
        Kind::ApprovalPolicy,
    ];

    fn is_ready(&self, context: &Context) -> bool {
        context.is_current(Self::INPUTS) && self.store.control().is_some()
    }

    async fn follow(&self, context: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let is_marked = |issue: &Issue| incident::marked_until(issue).is_some();
        let Some(changed) = changed else {
            (snapshot.addresses(Kind::ChaosExperiment).into_iter()).for_each(|address| queue.add(address));
            return queue.recheck_incidents(context, snapshot, is_marked).await;
        };
        let mut namespaces = BTreeSet::new();
        for address in changed.iter().filter(|address| Self::INPUTS.contains(&address.kind)) {
            let issue = snapshot.object::<Issue>(address);
            if address.kind == Kind::ChaosExperiment || issue.is_some_and(|issue| is_marked(issue)) {
                queue.add(address.clone());
            }
            if address.kind != Kind::ChaosExperiment && self.store.drills.namespaces.contains(&address.namespace) {
                namespaces.insert(address.namespace.as_str());
            }
        }
        let experiments = snapshot.objects::<ChaosExperiment>();
        for experiment in experiments.filter(|it| namespaces.contains(it.namespace())) {
            queue.recheck(experiment.address());
        }
    }

    async fn reconcile(&self, context: &Context, address: &Address) -> Next {
        let snapshot = context.catalog.snapshot();
        if let Some(issue) = snapshot.object::<Issue>(address) {
            write_all(context, incident::unmark(issue, context.now())).await?;
            let until = incident::marked_until(issue).filter(|_| is_open(issue));
            return Ok(until.map(|until| until.max(context.after(MARK_INTERVAL))));
        }
        match snapshot.object::<ChaosExperiment>(address) {
            Some(experiment) if experiment.metadata.deletion_timestamp.is_none() => {
                self.reconcile_experiment(context, &snapshot, experiment).await
            }
            _ => Ok(None),
        }
    }

    fn problem(&self, context: &Context, failures: &[&Failure]) -> Option<Problem> {
        match self.store.drills.namespaces.is_empty() {
            true => context.unless_forbidden(NOT_WRITTEN, failures),
            false => Some(Problem::new(NOT_WRITTEN, failures.first()?)),
        }
    }
}

impl Drills {
    async fn reconcile_experiment(&self, context: &Context, snapshot: &Snapshot, experiment: &ChaosExperiment) -> Next {
        let (settings, namespace, now) = (&self.store.drills, experiment.namespace(), whole_second(context.now()));
        if let Some(reason) = settings.why_off(namespace) {
            write_all(context, report::unlisted_status(experiment, reason)).await?;
            return Ok(None);
        }
        let control = self.store.control().ok_or(Failure::Shown(None))?;
        let signer = control.signer();
        let record = DrillRecord::verified(experiment, &signer)
            .or_else(|| DrillRecord::adopt(experiment, context.responsible_since(), now));
        let Some(record) = record.filter(|record| !record.is_behind(experiment)) else {
            if let Some(status) = report::abandoned_status(experiment) {
                self.delete_owned(context, snapshot, experiment).await?;
                context.writer.write(status).await?;
            }
            return Ok(None);
        };
        // A run that nothing continues must not block the others.
        let running = (snapshot.objects::<ChaosExperiment>())
            .filter(|other| settings.namespaces.contains(other.namespace()))
            .filter(|other| other.metadata.deletion_timestamp.is_none())
            .filter_map(|other| DrillRecord::verified(other, &signer)?.runs.pop())
            .filter(|run| run.state() == ChaosState::Running);
        let in_namespace = Selection::default().filter("namespace", [namespace]);
        let issues = snapshot.table::<Issue>().matching(&in_namespace);
        let situation = Situation {
            experiment,
            settings,
            own_namespace: snapshot.own_namespace(),
            policies: snapshot.objects().collect(),
            issues: Vec::from_iter(issues.map(|row| &*row.object).filter(|it| it.namespace() == namespace)),
            running: record.current().map(|_| running.collect()).unwrap_or_default(),
            is_frozen: freeze_of(&control.freezes, namespace).is_some(),
            now,
        };
        let round = Round {
            drills: self,
            context,
            snapshot,
            situation,
            signer,
        };
        round.run(record).await
    }

    /// Deletes the stress pods and approval requests of an experiment that has lost its record.
    async fn delete_owned(
        &self,
        context: &Context,
        snapshot: &Snapshot,
        experiment: &ChaosExperiment,
    ) -> Result<(), Failure> {
        let (namespace, owner) = (experiment.namespace(), uid(experiment));
        let pods = Query::List {
            kind: "Pod",
            namespace: namespace.to_owned(),
            selector: Selector::Labels(stress::selector()),
        };
        let pods = self.executor.query(&pods).await.map_err(BoxError::from)?;
        for pod in pods {
            if stress::belongs_to(&pod, experiment) {
                let [name, uid] = ["name", "uid"].map(|key| pod["metadata"][key].as_str().unwrap_or_default());
                let pod = ObjectRef::new("Pod", namespace, name);
                self.executor.delete_pod(&pod, uid).await.map_err(BoxError::from)?;
            }
        }
        let requests = (snapshot.objects::<ApprovalRequest>())
            .filter(|request| request.namespace() == namespace && is_managed(*request))
            .filter(|request| {
                request
                    .metadata
                    .owner_references
                    .iter()
                    .flatten()
                    .any(|it| it.uid == owner)
            });
        let deletions = Vec::from_iter(requests.map(|request| conditional(request, Verb::Delete)));
        write_all(context, deletions).await
    }
}

async fn write_all(context: &Context, changes: impl IntoIterator<Item = Change>) -> Result<(), Failure> {
    for change in Vec::from_iter(changes) {
        context.writer.write(change).await?;
    }
    Ok(())
}

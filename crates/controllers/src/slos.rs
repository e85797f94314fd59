//! Measures each ServiceLevelObjective, and opens and resolves the incidents of its alerts.

mod prometheus;
mod writes;

pub use prometheus::{Prometheus, PrometheusUrl};

use crate::{
    Setup,
    runtime::{Context, Controller, Panicked, Run, WriteFailures, is_outdated},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_domain::{
    slo::{
        downtime, incidents,
        plan::{Failure, MAX_INTERVAL, Measurement, Plan},
        status,
    },
    tenancy,
};
use opsdeck_resources::{Address, Issue, Kind, ServiceLevelObjective, Typed as _};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    source::{SyncState, WriteError},
};
use std::{collections::BTreeMap, panic::resume_unwind, sync::Arc, time::Duration};
use tokio::{task::JoinSet, time::sleep};

const TICK: Duration = Duration::from_millis(250);
/// Each objective has one query in progress at most, so a slow one holds one of these places.
const MAX_PARALLEL_OBJECTIVES: usize = 16;
const CONFLICT_RETRY_DELAY: SignedDuration = SignedDuration::from_secs(1);

const PANICKED: &str = "Opsdeck has failed on this objective. The log of the server has the reason";
const NOT_STORED: &str = "The status or an incident of an SLO cannot be stored. `opsdeck rbac` prints the \
    permissions that Opsdeck needs, and the log of the server has the reason.";

const NO_QUERIES: &str = "Objectives of this namespace may not query Prometheus. An admin can allow that with \
    --prometheus-namespaces, or prometheus.namespaces in the chart.";

/// The controller `slos`.
#[derive(Debug)]
pub(crate) struct Objectives {
    prometheus: Option<Prometheus>,
    is_embedded: bool,
}

/// The things that a replica knows while it leads.
#[derive(Default)]
struct Term {
    schedules: BTreeMap<Address, Schedule>,
    measuring: JoinSet<Measured>,
    /// The next search for incidents whose objective was deleted.
    clean_up_at: Option<Timestamp>,
}

struct Schedule {
    /// The objective at the start of its last measurement.
    measured: Arc<ServiceLevelObjective>,
    /// None while a measurement is in progress.
    due: Option<Timestamp>,
    written_at: Option<Timestamp>,
    error: Option<WriteError>,
}

struct Measured {
    objective: Arc<ServiceLevelObjective>,
    result: Result<Measurement, Failure>,
    next_at: Timestamp,
}

impl Controller for Objectives {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move {
            let mut failures = WriteFailures::new(NOT_STORED);
            let mut term = Term::default();
            loop {
                let is_current = |kind| context.sync_state(kind) == SyncState::Current;
                if context.may_write() && is_current(Kind::ServiceLevelObjective) && is_current(Kind::Issue) {
                    term.clean_up(context).await;
                    self.start_due(&mut term, context);
                } else {
                    term = Term::default();
                }
                tokio::select! {
                    Some(measured) = term.measuring.join_next() => {
                        let measured = measured.unwrap_or_else(|error| resume_unwind(error.into_panic()));
                        term.store(measured, context).await;
                    }
                    () = sleep(TICK) => {}
                }
                failures.report(
                    context,
                    term.schedules.values().filter_map(|schedule| schedule.error.as_ref()),
                );
            }
        })
    }
}

impl Objectives {
    pub(crate) fn new(setup: &Setup) -> Self {
        Self {
            prometheus: setup.prometheus.clone(),
            is_embedded: setup.embedded.is_some(),
        }
    }

    /// Starts the measurements that have waited longest. New and changed objectives come first.
    fn start_due(&self, term: &mut Term, context: &Context) {
        let (snapshot, now) = (context.catalog.snapshot(), context.now());
        let objectives = snapshot.table::<ServiceLevelObjective>().iter().map(|row| &row.object);
        let waiting = objectives.filter_map(|objective| {
            let due = match term.schedules.get(&objective.address()) {
                Some(schedule) if is_same(&schedule.measured, objective) => schedule.due?,
                Some(Schedule { due: None, .. }) => return None,
                _ => Timestamp::MIN,
            };
            (due <= now && !self.keeps_imported_status(objective)).then_some((due, objective))
        });
        let mut waiting: Vec<_> = waiting.collect();
        waiting.sort_by_key(|(due, _)| *due);
        waiting.truncate(MAX_PARALLEL_OBJECTIVES.saturating_sub(term.measuring.len()));
        for (_, objective) in waiting {
            let schedule = term.schedules.entry(objective.address()).or_insert_with(|| Schedule {
                measured: objective.clone(),
                due: None,
                written_at: None,
                error: None,
            });
            (schedule.measured, schedule.due) = (objective.clone(), None);
            let measurement = measure(objective.clone(), self.prometheus.clone(), snapshot.clone(), now);
            let (isolation, objective) = (context.isolation.clone(), objective.clone());
            term.measuring.spawn(async move {
                let measurement = async { Ok::<_, Panicked>(Some(measurement.await)) };
                let measured = isolation.run(&objective.address(), measurement).await;
                measured.ok().flatten().unwrap_or_else(|| Measured {
                    objective,
                    result: Err(Failure::InvalidSpec(PANICKED.into())),
                    next_at: after(now, MAX_INTERVAL),
                })
            });
        }
    }

    /// A copy of another installation keeps its values, unless Prometheus can give newer ones.
    fn keeps_imported_status(&self, objective: &ServiceLevelObjective) -> bool {
        let uses_query = || Plan::new(&objective.spec, self.prometheus.is_some()).is_ok_and(|plan| plan.uses_query);
        self.is_embedded && status::is_imported(objective) && !uses_query()
    }
}

impl Term {
    async fn store(&mut self, measured: Measured, context: &Context) {
        let (address, snapshot) = (measured.objective.address(), context.catalog.snapshot());
        let Some(schedule) = self.schedules.get_mut(&address) else {
            return;
        };
        schedule.due = Some(measured.next_at);
        let current = snapshot
            .table::<ServiceLevelObjective>()
            .get(&address.namespace, &address.name);
        let Some(current) = current.filter(|row| is_same(&row.object, &measured.objective)) else {
            return;
        };
        let work = writes::store(context, &current.object, &measured.result, &mut schedule.written_at);
        schedule.error = context.isolation.run(&address, work).await.err();
        if schedule.error.take_if(|error| is_outdated(error)).is_some() {
            schedule.due = Some(after(context.now(), CONFLICT_RETRY_DELAY));
        }
    }

    /// Forgets deleted objectives, and resolves their incidents.
    async fn clean_up(&mut self, context: &Context) {
        let (snapshot, now, count) = (context.catalog.snapshot(), context.now(), self.schedules.len());
        self.schedules.retain(|address, _| snapshot.metadata(address).is_some());
        if self.schedules.len() < count || self.clean_up_at <= Some(now) {
            self.clean_up_at = Some(after(now, MAX_INTERVAL));
            if let Err(error) = writes::resolve_orphans(context, &snapshot).await {
                tracing::warn!(%error, "failed to resolve the incident of a deleted SLO");
            }
        }
    }
}

async fn measure(
    objective: Arc<ServiceLevelObjective>,
    prometheus: Option<Prometheus>,
    snapshot: Arc<Snapshot>,
    now: Timestamp,
) -> Measured {
    let plan = Plan::new(&objective.spec, prometheus.is_some()).and_then(|plan| {
        let (namespace, own_namespace) = (objective.namespace(), snapshot.own_namespace());
        if !tenancy::has_say(namespace, &incidents::resource(&objective), own_namespace) {
            return Err(Failure::InvalidSpec(tenancy::refusal(
                "indicator.resource",
                own_namespace,
            )));
        }
        let may_query = |prometheus: &Prometheus| namespace == own_namespace || prometheus.scope.contains(namespace);
        match plan.uses_query && !prometheus.as_ref().is_some_and(may_query) {
            true => Err(Failure::InvalidSpec(NO_QUERIES.into())),
            false => Ok(plan),
        }
    });
    let next_at = after(now, plan.as_ref().map_or(MAX_INTERVAL, Plan::interval));
    let result = match (plan, prometheus) {
        (Err(failure), _) => Err(failure),
        (Ok(plan), Some(prometheus)) if plan.uses_query => {
            drop(snapshot);
            Ok(prometheus.measure(&objective.spec.indicator, plan).await)
        }
        (Ok(plan), _) => {
            let of_namespace = Selection::default().filter("namespace", [objective.namespace()]);
            let issues = snapshot
                .table::<Issue>()
                .matching(&of_namespace)
                .map(|row| &*row.object);
            let readings = downtime::readings(&objective.spec, &plan, issues, now);
            Ok(Measurement::complete(plan, readings))
        }
    };
    Measured {
        objective,
        result,
        next_at,
    }
}

fn is_same(a: &ServiceLevelObjective, b: &ServiceLevelObjective) -> bool {
    a.metadata.uid == b.metadata.uid && a.spec == b.spec
}

fn after(now: Timestamp, delay: SignedDuration) -> Timestamp {
    now.checked_add(delay).unwrap_or(Timestamp::MAX)
}

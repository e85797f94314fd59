//! Incidents from alerts. Every replica stores the alerts that it receives ([`Intake`]). The
//! leader gives their incidents a number and a status, and resolves and reopens them.

mod alertmanager;
mod expiry;
mod intake;

pub use alertmanager::Alertmanager;
pub use intake::{Intake, IntakeError, Stored};

use crate::{
    Name,
    incidents::Relocation,
    runtime::{Changed, Context, Failure, Keys, Next, Problem, Reconciler},
};
use alertmanager::ListingError;
use expiry::ExpiryTimers;
use jiff::SignedDuration;
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_domain::{
    access::audit::Author,
    incidents::{lifecycle::from_alerts::lifecycle, record::limits::needs_manual_resolution},
    storage::object::conditional,
};
use opsdeck_resources::{Address, Issue, Kind, Verb};
use opsdeck_store::catalog::Snapshot;
use serde_json::json;
use std::{sync::Arc, time::Duration};

/// The embedded store commits parallel writes together.
const PARALLEL_WRITES: usize = 16;
/// An incident can need its number, its status, the expiry of its alerts and its resolution.
const MAX_WRITES: usize = 4;

const NOT_WRITTEN: &str = "Some incidents of alerts cannot be updated. `opsdeck rbac` prints the permissions that \
    Opsdeck needs, and the log of the server has the reason.";
const NOT_LISTED: &str = "Opsdeck cannot ask Alertmanager, so silenced alerts do not end. Check --alertmanager-url \
    and the chart value alertmanager.ports. The log of the server has the reason.";

/// The controller `alerts`.
#[derive(Debug, Default)]
pub(crate) struct Alerts {
    pub relocation: Option<Arc<Relocation>>,
    pub alertmanager: Option<Alertmanager>,
    pub expiry: ExpiryTimers,
}

impl Reconciler for Alerts {
    const MAX_RUNNING: usize = PARALLEL_WRITES;
    const INPUTS: &[Kind] = &[Kind::Issue];
    /// The operator does not know when an alert ends.
    const ACTS_BESIDE_OPERATOR: bool = true;

    async fn follow(&self, context: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let Some(changed) = changed else {
            self.expiry.forget_deleted(snapshot);
            let has_next = |issue: &Issue| lifecycle::next(issue, SignedDuration::ZERO, context.now()).is_some();
            return queue.recheck_incidents(context, snapshot, has_next).await;
        };
        queue.add_incidents(changed, Self::INPUTS, snapshot);
    }

    /// Writes until the incident is up to date. After the last write, its change queues it again.
    async fn reconcile(&self, context: &Context, address: &Address) -> Next {
        for _ in 0..MAX_WRITES {
            let (snapshot, now) = (context.catalog.snapshot(), context.now());
            let Some(issue) = snapshot.believed_issue(address) else {
                self.expiry.forget(address);
                break;
            };
            let Some(step) = lifecycle::next(issue, self.expiry.remaining(address, issue, now), now) else {
                break;
            };
            if matches!(step, lifecycle::Next::Transition(..)) && needs_manual_resolution(issue, snapshot.aiops()) {
                // A change of the Instance queues no incident.
                return Ok(Some(context.after(Duration::from_secs(60))));
            }
            if let Some(at) = take_step(context, issue, step, Name::Alerts).await? {
                return Ok(Some(at));
            }
        }
        Ok(None)
    }

    async fn reconcile_shared(&self, context: &Context) -> Next {
        let next = match &self.alertmanager {
            Some(alertmanager) => alertmanager.end_unlisted(context).await,
            None => Ok(None),
        };
        match &self.relocation {
            Some(relocation) if !relocation.run(context).await => Err(Failure::Shown(next?)),
            _ => next,
        }
    }

    fn problem(&self, context: &Context, failures: &[&Failure]) -> Option<Problem> {
        let is_of_listing = |failure: &Failure| matches!(failure, Failure::Other(error) if error.is::<ListingError>());
        match failures {
            [failure] if is_of_listing(failure) => Some(Problem::new(NOT_LISTED, failure)),
            _ => context.unless_forbidden(NOT_WRITTEN, failures),
        }
    }
}

/// Writes a step of an incident, or returns the time for which it waits.
pub(crate) async fn take_step(context: &Context, issue: &Arc<Issue>, step: lifecycle::Next, by: Name) -> Next {
    let now = context.now();
    match step {
        lifecycle::Next::WaitUntil(at) => return Ok(Some(at)),
        lifecycle::Next::Number => {
            let labels = json!({NUMBER_LABEL: context.catalog.next_incident_number(now)});
            let patch = Verb::Patch(json!({"metadata": {"labels": labels}}));
            context.writer.write(conditional(&**issue, patch)).await?
        }
        lifecycle::Next::Update(verb) => context.writer.write(conditional(&**issue, verb)).await?,
        lifecycle::Next::Transition(action, plan) => {
            let by = Author::Controller(by.as_str());
            context.writer.apply(issue.clone(), by, action, plan, now).await?
        }
    };
    Ok(None)
}

//! Writes the status of the EscalationPolicies and the IncidentSLAs.

use super::Escalations;
use crate::runtime::{ChangeFeed, Context};
use jiff::Timestamp;
use opsdeck_domain::{
    notifications::{
        reminder::{
            Policies, ReminderRecord,
            counts::{Totals, Tracked},
            escalation, sla,
        },
        routing::route::Route,
    },
    storage::{imported, object},
};
use opsdeck_resources::{Address, Change, Issue, Kind, Typed};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    source::WriteError,
};
use std::collections::BTreeMap;
use tokio::task::coop::consume_budget;

/// The averages of an SLA look at this many incidents at most.
const MAX_RECENT_INCIDENTS: usize = 200;

#[derive(Debug)]
pub(super) struct Statuses {
    feed: ChangeFeed,
    policies: Policies,
    /// The incidents that the statuses depend on, so that the others cost nothing.
    tracked: BTreeMap<Address, Tracked>,
    routes: Vec<Route>,
    is_current: bool,
}

impl Statuses {
    pub(super) fn new(context: &Context) -> Self {
        Self {
            feed: ChangeFeed::new(context.catalog.clone()),
            policies: Policies::default(),
            tracked: BTreeMap::new(),
            routes: Vec::new(),
            is_current: false,
        }
    }

    /// A policy that cannot be written does not stop the others.
    pub(super) async fn write(
        &mut self,
        context: &Context,
        controller: &Escalations,
        routes: Vec<Route>,
    ) -> Result<(), WriteError> {
        let (snapshot, changed) = self.feed.read().await;
        let policies = controller.policies(&snapshot);
        let changed = changed.filter(|_| policies.has_same_rules(&self.policies));
        let is_input = |at: &Address| matches!(at.kind, Kind::Issue | Kind::EscalationPolicy | Kind::IncidentSLA);
        let has_changed = changed.as_ref().is_none_or(|changed| changed.iter().any(is_input));
        if self.is_current && !has_changed && routes == self.routes {
            return Ok(());
        }
        (self.policies, self.routes) = (policies, routes);
        if changed.is_none() {
            self.tracked.clear();
        }
        for address in changed.map_or_else(|| snapshot.addresses(Kind::Issue), Vec::from_iter) {
            self.track(address, &snapshot);
            consume_budget().await;
        }
        self.tracked.retain(|_, incident| incident.is_needed(&self.policies));
        let mut result = Ok(());
        for change in self.changes(&snapshot, controller.is_embedded, context.now()) {
            result = result.and(context.writer.write(change).await.map(drop));
        }
        self.is_current = result.is_ok();
        result
    }

    fn track(&mut self, address: Address, snapshot: &Snapshot) {
        self.tracked.remove(&address);
        let incident = snapshot.object::<Issue>(&address).map(|issue| Tracked {
            issue: issue.clone(),
            record: ReminderRecord::of(issue),
        });
        if let Some(incident) = incident.filter(|incident| incident.is_needed(&self.policies)) {
            self.tracked.insert(address, incident);
        }
    }

    /// An imported status stays as it is until an incident of this server adds to it.
    fn changes(&self, snapshot: &Snapshot, is_embedded: bool, now: Timestamp) -> Vec<Change> {
        let (policies, incidents) = (&self.policies, &Vec::from_iter(self.tracked.values()));
        let mut changes = Vec::new();
        for policy in &policies.escalations {
            let (object, old) = (&*policy.object, policy.object.status.as_ref());
            if !(is_imported(object, old.is_some(), is_embedded) && object.is_unused(incidents)) {
                let new = escalation::status(policy, incidents, &self.routes, now);
                changes.extend(object::replace(object, old, &new));
            }
        }
        for sla in &policies.slas {
            let (object, old) = (&*sla.object, sla.object.status.as_ref());
            if !(is_imported(object, old.is_some(), is_embedded) && object.is_unused(incidents)) {
                let covered = Selection::default()
                    .filter("severity", [object.spec.severity.as_str()])
                    .filter("namespace", sla.namespace.clone());
                let recent = snapshot.table::<Issue>().matching(&covered).take(MAX_RECENT_INCIDENTS);
                let new = sla::status(
                    sla,
                    incidents,
                    recent.map(|row| &*row.object),
                    (policies, &self.routes),
                    now,
                );
                changes.extend(object::replace(object, old, &new));
            }
        }
        changes
    }
}

/// Older releases have not marked their imports, and wrote no status themselves.
fn is_imported(policy: &impl Typed, has_status: bool, is_embedded: bool) -> bool {
    is_embedded && (has_status || imported::is_copy(policy))
}

//! Reads the objects of the catalog that retention depends on.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::retention::Usage;
use opsdeck_domain::{
    maintenance::retention::{
        self, Decision, KINDS, Objects, Outline, Periods,
        usage::{SAMPLE_SIZE, estimate},
    },
    notifications::reminder::{Policies, Scoped},
};
use opsdeck_resources::{
    AIInsight, Address, Anomaly, ApprovalRequest, AuditEvent, Issue, Kind, Object, PostMortem, RemediationPlan,
};
use opsdeck_store::{
    catalog::{Claim, Indexed, Selection, Snapshot},
    fixes::of_incident,
    source::{SyncState, UnavailableReason},
};
use serde::Serialize;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

/// The kinds that are never deleted, but can keep an incident.
const OTHER_INPUTS: [Kind; 4] = [
    Kind::PostMortem,
    Kind::ServiceLevelObjective,
    Kind::IncidentSLA,
    Kind::EscalationPolicy,
];

/// Newer objects without an Issue can belong to an incident that another replica has just opened.
/// Both replicas must derive the same name for it.
const MAX_WATCH_DELAY: SignedDuration = SignedDuration::from_hours(24);

/// Tells whether the catalog has all objects that a decision needs.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Readiness {
    Ready,
    Waiting,
    Unreadable(Kind),
}

pub fn readiness(sync_state: impl Fn(Kind) -> SyncState) -> Readiness {
    let of_kind = |kind| match sync_state(kind) {
        SyncState::Current => Readiness::Ready,
        SyncState::Syncing | SyncState::AsOf(_) => Readiness::Waiting,
        // Without the Issues, all other objects would look like orphans.
        SyncState::Unavailable(UnavailableReason::NotInstalled) if kind != Kind::Issue => Readiness::Ready,
        SyncState::Unavailable(_) => Readiness::Unreadable(kind),
    };
    let kinds = KINDS.into_iter().chain(OTHER_INPUTS);
    kinds.map(of_kind).fold(Readiness::Ready, Ord::max)
}

/// Decides about the objects of the catalog. An incident with ignored objects stays.
pub fn decide(periods: Periods, snapshot: &Snapshot, now: Timestamp) -> Decision {
    decide_with(periods, snapshot, &snapshot.unmet_claims(), &[], now)
}

/// Like [`decide`], with those of the ignored objects that were `read` from their store.
pub(super) fn decide_with(
    periods: Periods,
    snapshot: &Snapshot,
    ignored: &BTreeMap<Address, Claim>,
    read: &[Object],
    now: Timestamp,
) -> Decision {
    fn all<'a, K: Indexed>(snapshot: &'a Snapshot, read: &'a [Object]) -> Vec<&'a K> {
        // An object can have lost its room after the snapshot was taken.
        let read = read.iter().filter_map(K::of).map(|object| &**object);
        let mut all = Vec::from_iter(read.filter(|it| snapshot.get::<K>(it.namespace(), it.name()).is_none()));
        let needs_sorting = !all.is_empty();
        all.extend(snapshot.objects::<K>());
        if needs_sorting {
            all.sort_by_key(|object| Reverse(object.created()));
        }
        all
    }
    let addresses = BTreeSet::from_iter(read.iter().map(Object::address));
    let unread = ignored.iter().filter(|(address, _)| !addresses.contains(*address));
    let outline = |address: &Address, claim: &Claim| claim.outline.clone().or_else(|| Outline::of_unreadable(address));
    let objects = Objects {
        issues: all(snapshot, read),
        plans: all(snapshot, read),
        requests: all(snapshot, read),
        insights: all(snapshot, read),
        anomalies: all(snapshot, read),
        postmortems: all(snapshot, read),
        audit_events: all(snapshot, read),
        ignored: unread
            .filter_map(|(at, claim)| Some((at, outline(at, claim)?)))
            .collect(),
        objectives: snapshot.objects().collect(),
        policies: Policies {
            escalations: policies(snapshot),
            slas: policies(snapshot),
        },
    };
    retention::decide(periods, &objects, now)
}

/// Returns the usage of each kind whose number grows with time.
pub fn usage(snapshot: &Snapshot) -> [(Kind, Usage); 7] {
    fn of<K: Indexed + Serialize>(snapshot: &Snapshot) -> (Kind, Usage) {
        let table = snapshot.table::<K>();
        (
            K::KIND,
            estimate(table.len(), table.sample(SAMPLE_SIZE).map(|row| &*row.object)),
        )
    }
    [
        of::<Issue>(snapshot),
        of::<RemediationPlan>(snapshot),
        of::<ApprovalRequest>(snapshot),
        of::<AIInsight>(snapshot),
        of::<Anomaly>(snapshot),
        of::<AuditEvent>(snapshot),
        of::<PostMortem>(snapshot),
    ]
}

/// Returns whether old objects name an incident. A new one must not take that name after the
/// deletion of the Issue: it would inherit the audit events and overwrite the post-mortem.
pub fn is_name_used(snapshot: &Snapshot, incident: &Address, now: Timestamp) -> bool {
    fn has<K: Indexed>(snapshot: &Snapshot, selection: &Selection) -> bool {
        snapshot.table::<K>().matching(selection).next().is_some()
    }
    let selection = Selection::default()
        .filter("namespace", [&incident.namespace])
        .filter("issue", [&incident.name])
        .between(None, now.checked_sub(MAX_WATCH_DELAY).ok());
    snapshot.hides(incident)
        || has::<PostMortem>(snapshot, &selection)
        || has::<AuditEvent>(snapshot, &selection)
        || has::<RemediationPlan>(snapshot, &selection)
        || has::<ApprovalRequest>(snapshot, &selection)
        || has::<AIInsight>(snapshot, &selection)
}

pub(super) fn has_open_work(snapshot: &Snapshot, namespace: &str, incident: &str) -> bool {
    (of_incident(snapshot, namespace, incident).into_iter()).any(retention::is_open_plan)
        || (of_incident(snapshot, namespace, incident).into_iter()).any(retention::is_open_request)
}

/// The record of an incident names its policies, so their namespaces do not matter.
fn policies<K: Indexed>(snapshot: &Snapshot) -> Vec<Scoped<K>> {
    let objects = snapshot.table::<K>().iter().map(|row| row.object.clone());
    objects
        .map(|object| Scoped {
            object,
            namespace: None,
        })
        .collect()
}

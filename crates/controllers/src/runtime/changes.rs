//! Follows the changes of the catalog, so that a controller need not read all objects.

use opsdeck_resources::{AIInsight, Address, ApprovalRequest, IssueRef, Kind, PostMortem, RemediationPlan};
use opsdeck_store::catalog::{Catalog, Indexed, Since, Snapshot};
use std::{collections::BTreeSet, sync::Arc};
use tokio::sync::watch;

#[derive(Debug)]
pub struct ChangeFeed {
    catalog: Arc<Catalog>,
    published: watch::Receiver<u64>,
    /// None before the first read.
    revision: Option<u64>,
}

impl ChangeFeed {
    pub fn new(catalog: Arc<Catalog>) -> Self {
        Self {
            published: catalog.subscribe(),
            catalog,
            revision: None,
        }
    }

    /// Returns the present state, and the objects that differ from the last read. They are unknown
    /// at the first read, and after more changes than the catalog keeps.
    pub async fn read(&mut self) -> (Arc<Snapshot>, Option<BTreeSet<Address>>) {
        let snapshot = self.catalog.snapshot();
        let revision = snapshot.revision();
        // A snapshot is visible a moment before its changes. The catalog owns the sender.
        let _ = self.published.wait_for(|published| *published >= revision).await;
        let since = self.revision.replace(revision);
        let Some(Since::Changes(changes)) = since.map(|since| self.catalog.changes_since(since)) else {
            return (snapshot, None);
        };
        let changes = changes.into_iter().filter(|change| change.revision <= revision);
        let addresses = changes.map(|change| Address {
            kind: change.kind,
            namespace: change.namespace.to_string(),
            name: change.name.to_string(),
        });
        (snapshot, Some(addresses.collect()))
    }

    /// Resolves when there is something new to read.
    pub async fn changed(&mut self) {
        let read = self.revision;
        let _ = self.published.wait_for(|published| Some(*published) > read).await;
    }
}

/// Returns the name of the incident that an object is or belongs to. Both have the same namespace.
pub(crate) fn incident_of<'a>(object: &'a Address, snapshot: &'a Snapshot) -> Option<&'a str> {
    fn read<'a, K: Indexed>(at: &Address, snapshot: &'a Snapshot, field: fn(&K) -> &IssueRef) -> Option<&'a str> {
        let row = snapshot.table::<K>().get(&at.namespace, &at.name)?;
        Some(&field(&row.object).name)
    }
    match object.kind {
        Kind::Issue => Some(&object.name),
        Kind::AIInsight => read::<AIInsight>(object, snapshot, |insight| &insight.spec.issue_ref),
        Kind::ApprovalRequest => read::<ApprovalRequest>(object, snapshot, |request| &request.spec.issue_ref),
        Kind::PostMortem => read::<PostMortem>(object, snapshot, |postmortem| &postmortem.spec.issue_ref),
        Kind::RemediationPlan => read::<RemediationPlan>(object, snapshot, |plan| &plan.spec.issue_ref),
        _ => None,
    }
}

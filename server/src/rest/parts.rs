//! Finds the shared incident of a fix for one of its workloads. Such a fix and its audit events name
//! only a part, and their rows cannot have the incident, because a team sees only its share.

use super::{request::ApiRequest, translation::translate};
use bytes::Bytes;
use opsdeck_api::{
    approval::IssueName,
    audit::AuditEventItem,
    incident::PART_PREFIX,
    kinds::{ISSUE, NAMESPACE},
    remediation::RemediationItem,
};
use opsdeck_domain::{
    fixes::{self, IncidentRef, parts},
    incidents::record::responses,
    shares::AnyIncident,
    storage::object::uid,
};
use opsdeck_resources::{AuditEvent, Kind, RemediationPlan, Typed as _};
use opsdeck_store::{
    catalog::{Indexed, Mark, Row, Selection, Snapshot},
    history::shared_incidents,
    json,
};
use std::any::Any;

impl ApiRequest {
    /// Returns the shared incident, or the caller's share of it, if a fix in `namespace` is for one
    /// of its workloads.
    pub(super) fn shared_incident<'a>(
        &self,
        snapshot: &'a Snapshot,
        namespace: &str,
        part: &IncidentRef,
    ) -> Option<AnyIncident<'a>> {
        let root = parts::root_uid(part)?;
        // The fixes of a namespace's shared incident continue after its merge into a wider one.
        let all = self.unrestricted_catalog().snapshot();
        let former = shared_incidents(&all, root)
            .into_iter()
            .filter_map(AnyIncident::stored)
            .find(|issue| issue.namespace() == namespace);
        let wider = former.and_then(|former| responses::root_of(former, all.believed_issues_with(&[Mark::Open])));
        let mut incidents = shared_incidents(snapshot, wider.map_or(root, uid)).into_iter();
        incidents.find(|incident| incident.stored().is_some() || incident.namespace() == namespace)
    }

    /// Like [`Self::shared_incident`], for the name of a part. None after its fixes are deleted.
    pub(super) fn incident_of_part<'a>(
        &self,
        snapshot: &'a Snapshot,
        namespace: &str,
        part: &str,
    ) -> Option<AnyIncident<'a>> {
        let selection = Selection::default()
            .filter(NAMESPACE.name, [namespace])
            .filter(ISSUE.name, [part]);
        let mut plans = snapshot.table::<RemediationPlan>().matching(&selection);
        let record = plans.find_map(|row| fixes::outline(row.stored()))?;
        self.shared_incident(snapshot, namespace, &record.incident)
    }

    /// Returns the title of a shared incident in the language of the request.
    pub(super) fn title_of(&self, incident: AnyIncident<'_>) -> String {
        translate(incident.description(), self.language())
    }

    /// Adds the shared incident to the JSON of a fix or an audit event that belongs to a part.
    pub(super) fn with_incident_of_part<K: Indexed>(&self, snapshot: &Snapshot, row: &Row<K>, item: Bytes) -> Bytes {
        let incident = part_of(row).and_then(|part| self.incident_of_part(snapshot, row.namespace(), part));
        let completed = incident.and_then(|incident| self.completed(K::KIND, &item, incident));
        completed.map_or(item, Into::into)
    }

    fn completed(&self, kind: Kind, item: &[u8], incident: AnyIncident<'_>) -> Option<Vec<u8>> {
        let issue_title = Some(self.title_of(incident));
        if kind == Kind::AuditEvent {
            let item = serde_json::from_slice(item).ok()?;
            return Some(json::to_masked_bytes(&AuditEventItem { issue_title, ..item }));
        }
        Some(json::to_masked_bytes(&RemediationItem {
            issue_title,
            shared_issue: Some(IssueName {
                namespace: incident.namespace().into(),
                name: incident.name().into(),
            }),
            ..serde_json::from_slice(item).ok()?
        }))
    }
}

/// Returns the name of the part to which a fix or an audit event belongs.
pub(super) fn part_of<K: Indexed>(row: &Row<K>) -> Option<&str> {
    let object: &dyn Any = &*row.object;
    let name = match object.downcast_ref::<RemediationPlan>() {
        Some(plan) => &plan.spec.issue_ref.name,
        None => &object.downcast_ref::<AuditEvent>()?.spec.correlation_id,
    };
    name.starts_with(PART_PREFIX).then_some(name.as_str())
}

//! Compares the writes of a fix with the cluster and with other fixes, whoever has proposed it.

use crate::{FieldChange, PreparedFix, Request, fields};
use jiff::Timestamp;
use opsdeck_diagnosis::{CREATED, Cluster, DELETED, Finding, Intervention, Remark, ResourceRef};
use serde_json::Value;

impl PreparedFix {
    /// Returns all remarks in the order in which they are shown. `start` is that of the problem.
    pub fn remarks(
        &self,
        cluster: &Cluster,
        finding: Option<&Finding>,
        start: Timestamp,
        now: Timestamp,
    ) -> Vec<Remark> {
        self.intervention().remarks(cluster, finding, start, now)
    }

    /// Returns whether both fixes write the same value to a field, or make the same other change.
    pub fn shares_change(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(Self::intervention);
        // Each fix of a paused Deployment resumes it, and many restart the pods.
        let is_choice = |field: &str| !field.contains("restartedAt") && field != "spec.paused";
        let mut writes = own.fields.iter().filter(|(_, field, _)| is_choice(field));
        writes.any(|write| others.fields.contains(write)) || (!own.fields.is_empty() && self.is_same_change(other))
    }

    fn intervention(&self) -> Intervention {
        let mut all = Intervention::default();
        all.objects.push(self.target.clone());
        for operation in &self.operations {
            let written = &operation.object;
            let object =
                ResourceRef::new(&written.kind, &written.namespace, &written.name).in_api(&written.api_version);
            match &operation.request {
                Request::Patch { fields: changes } => {
                    for change in changes.iter().flat_map(single_fields) {
                        let field = fields::text(&change.path).into();
                        all.fields.push((object.clone(), field, change.to.unwrap_or_default()));
                    }
                    if changes.iter().any(|change| ends_pods(&object, change)) {
                        all.ended.push(object.clone());
                    }
                }
                Request::Create { .. } => all.fields.push((object.clone(), DELETED.into(), Value::Null)),
                Request::Delete { .. } | Request::Evict => {
                    all.fields.push((object.clone(), CREATED.into(), Value::Null));
                    all.ended.push(object.clone());
                }
                Request::CopySecret { .. } | Request::Exec { .. } => {}
            }
            if !all.objects.contains(&object) {
                all.objects.push(object);
            }
        }
        all
    }
}

/// A patch can replace a whole list, while the diagnosis knows the changes of its items.
fn single_fields(change: &FieldChange) -> Vec<FieldChange> {
    let [from, to] = [&change.from, &change.to].map(|value| value.as_ref().unwrap_or(&Value::Null));
    fields::reported_changes(change.path.clone(), from, to)
}

fn ends_pods(object: &ResourceRef, change: &FieldChange) -> bool {
    let [from, to] = [&change.from, &change.to].map(|value| value.as_ref()?.as_i64());
    match fields::text(&change.path).as_str() {
        "spec.replicas" => to < from,
        "spec.suspend" => object.kind == "Job" && change.to == Some(true.into()),
        field => field.starts_with("spec.template"),
    }
}

//! Sorts and filters lists by what the dashboard shows, where that is no member of the items.

use super::{Error, request::ApiRequest};
use bytes::Bytes;
use opsdeck_api::{
    incident::NUMBER_LABEL,
    kinds::{ISSUE, NAMESPACE},
    member::IncidentMember,
};
use opsdeck_app::shown_value;
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::{
    fixes::parts,
    incidents::evidence::{members, report},
};
use opsdeck_resources::{AIInsight, AuditEvent, Issue, Kind, Typed as _};
use opsdeck_store::{
    catalog::{Indexed, Row, RowKey, Selection, Snapshot},
    json,
};
use serde_json::Value;
use std::{collections::BTreeSet, sync::Arc};

type Names = BTreeSet<String>;

impl ApiRequest {
    /// Returns all matching rows in the requested order. `render` returns the item of a row.
    pub(super) fn sorted_rows<K: Indexed>(
        &self,
        snapshot: &Snapshot,
        selection: &Selection,
        render: &dyn Fn(&Row<K>) -> Bytes,
    ) -> Result<Vec<Arc<Row<K>>>, Error> {
        let (table, fields) = (snapshot.table::<K>(), selection.sort.shown_fields());
        if fields.is_empty() {
            return Ok(table.all(selection)?);
        }
        Ok(table.all_sorted_as(selection, &|row| self.with_shown_values(K::KIND, &fields, &render(row)))?)
    }

    fn with_shown_values(&self, kind: Kind, fields: &[&str], item: &[u8]) -> Bytes {
        let mut item = Value::Object(serde_json::from_slice(item).unwrap_or_default());
        for field in fields {
            item[*field] = shown_value(self.language(), kind.as_str(), field, &item);
        }
        json::to_bytes(&item).into()
    }

    /// Adds the rows for which the dashboard shows a value of a filter. Reads only the caller's
    /// snapshot, so a match reveals nothing about other namespaces.
    pub(super) fn admit_shown<K: Indexed>(&self, mut selection: Selection) -> Selection {
        let snapshot = self.snapshot();
        for filter in K::info().filters {
            let values = self.filter_values(filter);
            if values.is_empty() {
                continue;
            }
            let rows = match (K::KIND, filter.name) {
                (Kind::Issue, "namespace" | "owner" | "resource") => incidents_about(&snapshot, filter.name, &values),
                (Kind::AuditEvent, "namespace") => events_about_namespaces(&snapshot, values),
                (Kind::AuditEvent, "resource") | (_, "issue") => {
                    rows_of_incidents::<K>(&snapshot, &self.incidents_called(&snapshot, &values))
                }
                _ => continue,
            };
            selection = selection.admit(filter.name, rows);
        }
        selection
    }

    /// Returns the namespace and the name of the incidents that have one of these numbers, titles
    /// or workloads. The fixes of a shared incident are stored under the names of its parts.
    fn incidents_called(&self, snapshot: &Snapshot, names: &Names) -> BTreeSet<(String, String)> {
        let names = Names::from_iter(names.iter().map(|name| name.to_lowercase()));
        let is_wanted = |name: &str| names.contains(&name.to_lowercase());
        let language = self.language();
        let mut found = BTreeSet::new();
        for issue in snapshot.objects::<Issue>() {
            let title: &str = &issue.spec.description;
            let translated = (title.split_once(": "))
                .and_then(|(workload, cause)| Some(format!("{workload}: {}", language.translation(cause)?)));
            // Pages add the namespace to the numbers of the ChatCLI operator.
            let has_number = (issue.label(NUMBER_LABEL))
                .is_some_and(|number| is_wanted(number) || is_wanted(&format!("{number}-{}", issue.namespace())));
            let texts = [issue.name(), title, issue.spec.resource.name.as_str()];
            let is_called = has_number || texts.into_iter().chain(translated.as_deref()).any(is_wanted);
            let mut workloads = Vec::from_iter(members_of(snapshot, issue).into_iter().map(|it| it.resource));
            workloads.retain(|workload| is_called || is_wanted(&workload.name));
            if is_called || !workloads.is_empty() {
                found.insert((issue.namespace().to_owned(), issue.name().to_owned()));
            }
            for it in workloads {
                let part = parts::name(issue, &ResourceRef::new(&it.kind, &it.namespace, &it.name));
                found.insert((it.namespace, part));
            }
        }
        found
    }
}

/// Returns the workloads of a shared incident, and none for other incidents.
pub(super) fn members_of(snapshot: &Snapshot, issue: &Issue) -> Vec<IncidentMember> {
    if !members::is_shared(issue) {
        return Vec::new();
    }
    let insight = snapshot.get::<AIInsight>(issue.namespace(), &report::insight_name(issue));
    insight.map(|it| report::stored(it).members).unwrap_or_default()
}

fn rows_of_incidents<'a, K: Indexed>(
    snapshot: &'a Snapshot,
    incidents: &BTreeSet<(String, String)>,
) -> Vec<&'a RowKey> {
    let mut keys = Vec::new();
    for (namespace, name) in incidents {
        let selection = Selection::default()
            .filter(NAMESPACE.name, [namespace])
            .filter(ISSUE.name, [name]);
        keys.extend(snapshot.table::<K>().matching(&selection).map(|row| row.key()));
    }
    keys
}

/// An incident can be stored in another namespace than its workloads.
fn incidents_about<'a>(snapshot: &'a Snapshot, filter: &str, values: &Names) -> Vec<&'a RowKey> {
    let has_value = |member: &IncidentMember| match filter {
        "namespace" => values.contains(&member.resource.namespace),
        "owner" => member.owner.as_ref().is_some_and(|owner| values.contains(owner)),
        _ => values.contains(&member.resource.name),
    };
    let rows = snapshot.table::<Issue>().iter().filter(|row| {
        (filter == "namespace" && values.contains(&row.object.spec.resource.namespace))
            || members_of(snapshot, &row.object).iter().any(has_value)
    });
    rows.map(|row| row.key()).collect()
}

/// The event of a freeze is stored in Opsdeck's namespace, where the frozen team cannot delete it.
fn events_about_namespaces(snapshot: &Snapshot, namespaces: Names) -> Vec<&RowKey> {
    let mut keys = Vec::new();
    for row in snapshot
        .table::<AuditEvent>()
        .matching(&Selection::default().filter("resource", namespaces))
    {
        if row.object.spec.resource.kind == "Namespace" {
            keys.push(row.key());
        }
    }
    keys
}

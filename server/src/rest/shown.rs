//! Sorts and filters lists by what the dashboard shows, where that is no member of the items.

use super::{Error, request::ApiRequest};
use bytes::Bytes;
use opsdeck_api::{
    incident::{NUMBER_LABEL, NUMBER_PREFIX},
    kinds::{ISSUE, NAMESPACE},
    member::IncidentMember,
};
use opsdeck_app::{Language, searched_translation, shown_value};
use opsdeck_diagnosis::{Cause, ResourceRef};
use opsdeck_domain::{
    fixes::parts,
    incidents::{
        evidence::{members, report},
        record::origin,
    },
    views::{analytics::Shown, search::SearchQuery},
};
use opsdeck_resources::{AIInsight, Address, ApprovalRequest, AuditEvent, Issue, Kind, RemediationPlan, Typed as _};
use opsdeck_store::{
    catalog::{Indexed, Mark, Row, RowKey, Selection, Snapshot, SortSource},
    json,
};
use serde_json::Value;
use std::{borrow::Cow, collections::BTreeSet, sync::Arc};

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
        let source = SortSource {
            item: render,
            complete: &|item| self.with_shown_values(K::KIND, &fields, &item),
            language: &format!("{:?}", self.language()),
        };
        Ok(table.all_sorted_as(selection, &source)?)
    }

    /// Returns the item by which a row is sorted. Translating an item takes 15 times as long as
    /// sorting it, and the dashboard itself translates most titles.
    pub(super) fn sorted_item<K: Indexed>(&self, snapshot: &Snapshot, row: &Row<K>) -> Bytes {
        let has_own_title = |issue: &Issue| origin::cause(issue).is_some() && cause_in_title(issue).is_none();
        let needs_translation = match K::KIND {
            Kind::Issue => {
                self.wants_portuguese() && snapshot.get(row.namespace(), row.name()).is_some_and(has_own_title)
            }
            Kind::AuditEvent => false,
            _ => true,
        };
        if needs_translation {
            return self.listed_item(snapshot, row);
        }
        self.with_incident_of_part(snapshot, row, row.item.clone())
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
                (Kind::Issue, "cause") => incidents_with_cause(&snapshot, &values),
                (Kind::AuditEvent, "namespace") => events_about_namespaces(&snapshot, values),
                (Kind::AuditEvent, "resource") | (_, "issue") => {
                    rows_of_incidents::<K>(&snapshot, &self.incidents_called(&snapshot, &values))
                }
                _ => continue,
            };
            selection = selection.admit(filter.name, rows);
        }
        match self.params.get("q") {
            Some(text) => selection.admit(Selection::SEARCH, self.rows_showing::<K>(&snapshot, text.trim())),
            None => selection,
        }
    }

    /// Returns the objects that a report has to count like the lists to which it links.
    pub(super) fn shown_in_reports(&self) -> Option<Shown> {
        if !self.params.matches_shown() {
            return None;
        }
        let snapshot = self.snapshot();
        let [namespaces, owners] = ["namespace", "owner"].map(|name| self.params.get_all(name));
        let mut shown = Shown::default();
        if !owners.is_empty() {
            shown.of_owners = addresses(Kind::Issue, incidents_about(&snapshot, "owner", &owners));
        }
        if !namespaces.is_empty() {
            shown.in_namespaces = addresses(Kind::Issue, incidents_about(&snapshot, "namespace", &namespaces));
            let events = events_about_namespaces(&snapshot, namespaces);
            shown.in_namespaces.extend(addresses(Kind::AuditEvent, events));
        }
        Some(shown)
    }

    /// Returns the rows that show a text which their search text lacks.
    fn rows_showing<'a, K: Indexed>(&self, snapshot: &'a Snapshot, text: &str) -> Vec<&'a RowKey> {
        let is_number = text.to_uppercase().starts_with(NUMBER_PREFIX);
        match K::KIND {
            Kind::Issue if text.contains(['/', '#']) || self.wants_portuguese() => {
                let (query, language) = (SearchQuery::parse(text), self.language());
                let rows = snapshot.table::<Issue>().iter().filter(|row| {
                    (query.iter()).any(|query| query.rank_incident(&searched_text(row, language)).is_some())
                });
                rows.map(|row| row.key()).collect()
            }
            _ if is_number && K::info().filter(ISSUE.name).is_some() => rows_of_incidents::<K>(
                snapshot,
                &self.incidents_called(snapshot, &Names::from([text.to_owned()])),
            ),
            Kind::ApprovalRequest => requests_of_fixes(snapshot, text),
            _ => Vec::new(),
        }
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

/// Returns the search text of an incident, with its title in the language of the page.
pub(super) fn searched_text(row: &Row<Issue>, language: Language) -> Cow<'_, str> {
    if language == Language::English {
        return row.text().into();
    }
    match cause_in_title(&row.object).and_then(|cause| searched_translation(cause, language)) {
        Some(translation) => format!("{}{translation}\n", row.text()).into(),
        None => row.text().into(),
    }
}

/// Returns the second part of a title such as "checkout: out of memory".
fn cause_in_title(issue: &Issue) -> Option<&str> {
    Some(issue.spec.description.split_once(": ")?.1)
}

/// A log pattern can give an incident another title than that of its cause. Both count, in any
/// language, because people pass their links on.
fn incidents_with_cause<'a>(snapshot: &'a Snapshot, titles: &Names) -> Vec<&'a RowKey> {
    let titles = Names::from_iter(titles.iter().map(|title| title.trim().to_lowercase()));
    let is_wanted = |title: &str| {
        let mut all = Language::ALL
            .iter()
            .map(|language| language.translation(title).unwrap_or(title));
        all.any(|title| titles.contains(&title.to_lowercase()))
    };
    let causes = Vec::from_iter(Cause::ALL.iter().filter(|it| is_wanted(it.title())).map(|it| it.name()));
    let rows = snapshot.table::<Issue>().iter().filter(|row| {
        origin::cause(&row.object)
            .is_some_and(|cause| causes.contains(&cause) || cause_in_title(&row.object).is_some_and(is_wanted))
    });
    rows.map(|row| row.key()).collect()
}

/// The row of a request shows the titles of its fix and its incident.
fn requests_of_fixes<'a>(snapshot: &'a Snapshot, text: &str) -> Vec<&'a RowKey> {
    let fixes = snapshot
        .table::<RemediationPlan>()
        .matching(&Selection::default().search(text));
    let fixes = BTreeSet::from_iter(fixes.map(|row| (row.namespace(), row.name())));
    let requests = (snapshot.table::<ApprovalRequest>().iter())
        .filter(|row| fixes.contains(&(row.namespace(), row.object.spec.remediation_plan_ref.as_str())));
    requests.map(|row| row.key()).collect()
}

fn addresses(kind: Kind, keys: Vec<&RowKey>) -> BTreeSet<Address> {
    (keys.into_iter())
        .map(|key| Address::new(kind, &*key.namespace, &*key.name))
        .collect()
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
    let rows = snapshot.table::<Issue>().marked(&[Mark::AboutOthers]).filter(|row| {
        let namespace = &row.object.spec.resource.namespace;
        (filter == "namespace" && namespace != row.namespace() && values.contains(namespace))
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

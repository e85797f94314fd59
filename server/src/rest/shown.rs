//! Sorts and filters lists by what the dashboard shows, where that is no member of the items.

use super::{Error, incidents::cause_in_title, parts::part_of, request::ApiRequest};
use bytes::Bytes;
use opsdeck_api::{
    incident::NUMBER_PREFIX,
    kinds::{ISSUE, NAMESPACE},
    member::IncidentMember,
};
use opsdeck_app::{Language, searched_translation, shown_value};
use opsdeck_diagnosis::{Cause, ResourceRef};
use opsdeck_domain::{
    fixes::parts,
    incidents::evidence::{redaction, report},
    shares::AnyIncident,
    views::{analytics::Shown, search::SearchQuery},
};
use opsdeck_resources::{Address, ApprovalRequest, AuditEvent, Kind, RemediationPlan};
use opsdeck_store::{
    catalog::{IncidentRow, Indexed, Mark, Page, Row, RowKey, Selection, Snapshot, SortSource},
    json,
};
use serde_json::Value;
use std::{borrow::Cow, collections::BTreeSet};

type Names = BTreeSet<String>;

impl ApiRequest {
    /// Returns a page with a size, in the requested order. `render` returns the item of a row for
    /// which `can_differ` is true. See [`SortSource`].
    pub(super) fn sorted_page<K: Indexed>(
        &self,
        snapshot: &Snapshot,
        selection: &Selection,
        (page, size): (usize, usize),
        can_differ: &dyn Fn(&Row<K>) -> bool,
        render: &dyn Fn(&Row<K>) -> Bytes,
    ) -> Result<Page<K>, Error> {
        let (table, fields) = (snapshot.table::<K>(), selection.sort.shown_fields());
        if fields.is_empty() {
            return Ok(table.page(selection, page, size)?);
        }
        let source = SortSource {
            can_differ,
            item: render,
            complete: &|item| self.with_shown_values(K::KIND, &fields, &item),
            language: &format!("{:?}", self.language()),
        };
        Ok(table.page_sorted_as(selection, (page, size), &source)?)
    }

    /// Returns the item by which a row is sorted. Translating an item takes 15 times as long as
    /// sorting it, and the dashboard itself translates the columns of audit events.
    pub(super) fn sorted_item<K: Indexed>(&self, snapshot: &Snapshot, row: &Row<K>) -> Bytes {
        if K::KIND != Kind::AuditEvent {
            return self.listed_item(snapshot, row);
        }
        self.with_incident_of_part(snapshot, row, row.item.clone())
    }

    /// Returns whether [`Self::sorted_item`] can return another item than the row's own.
    pub(super) fn has_sorted_item<K: Indexed>(&self, row: &Row<K>) -> bool {
        (K::KIND != Kind::AuditEvent && self.translates(K::KIND)) || part_of(row).is_some()
    }

    pub(super) fn with_shown_values(&self, kind: Kind, fields: &[&str], item: &[u8]) -> Bytes {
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
                let rows = snapshot.incidents().iter().filter(|row| {
                    (query.iter()).any(|query| query.rank_incident(&searched_text(*row, language)).is_some())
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
        for incident in candidates_called(snapshot, &names, language)
            .into_iter()
            .map(IncidentRow::incident)
        {
            let title: &str = incident.description();
            let translated = (title.split_once(": "))
                .and_then(|(workload, cause)| Some(format!("{workload}: {}", language.translation(cause)?)));
            // Pages add the namespace to the numbers of the ChatCLI operator.
            let has_number = (incident.number())
                .is_some_and(|number| is_wanted(number) || is_wanted(&format!("{number}-{}", incident.namespace())));
            let texts = [incident.name(), title, incident.subject().name.as_str()];
            let is_called = has_number || texts.into_iter().chain(translated.as_deref()).any(is_wanted);
            let mut workloads = Vec::from_iter(members_of(snapshot, incident).into_iter().map(|it| it.resource));
            workloads.retain(|workload| is_called || is_wanted(&workload.name));
            if is_called || !workloads.is_empty() {
                found.insert((incident.namespace().to_owned(), incident.name().to_owned()));
            }
            for it in workloads {
                let part = parts::name_under(incident.uid(), &ResourceRef::new(&it.kind, &it.namespace, &it.name));
                found.insert((it.namespace, part));
            }
        }
        found
    }
}

/// Returns at least the incidents that have one of these names. The search text has all of them,
/// apart from translations and the workloads of shared incidents.
fn candidates_called<'a>(snapshot: &'a Snapshot, names: &Names, language: Language) -> Vec<IncidentRow<'a>> {
    let incidents = snapshot.incidents();
    if language != Language::English {
        return incidents.iter().collect();
    }
    // A hyphen can join a number and a namespace.
    let searches = names
        .iter()
        .map(|name| Selection::default().search(&name.replace('-', " ")));
    let found = searches.flat_map(|search| incidents.matching(&search));
    found.chain(incidents.marked(&[Mark::AboutOthers])).collect()
}

/// Returns the search text of an incident, with its title in the language of the page.
pub(super) fn searched_text(row: IncidentRow<'_>, language: Language) -> Cow<'_, str> {
    if language == Language::English {
        return row.text().into();
    }
    match cause_in_title(row.incident()).and_then(|cause| searched_translation(cause, language)) {
        Some(translation) => format!("{}{translation}\n", row.text()).into(),
        None => row.text().into(),
    }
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
    let rows = snapshot.incidents().iter().filter(|row| {
        (row.incident().cause())
            .is_some_and(|cause| causes.contains(&cause) || cause_in_title(row.incident()).is_some_and(is_wanted))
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
pub(super) fn members_of(snapshot: &Snapshot, incident: AnyIncident<'_>) -> Vec<IncidentMember> {
    match incident {
        _ if !incident.is_shared() => Vec::new(),
        AnyIncident::Stored(issue) => {
            (snapshot.insight_of(issue)).map_or(Vec::new(), |insight| report::stored(insight).members)
        }
        AnyIncident::Share(_) => redaction::members(incident.members(None), snapshot.scope()),
    }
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
    let rows = snapshot.incidents().marked(&[Mark::AboutOthers]).filter(|row| {
        let namespace = &row.incident().subject().namespace;
        (filter == "namespace" && **namespace != *row.key().namespace && values.contains(namespace))
            || members_of(snapshot, row.incident()).iter().any(has_value)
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

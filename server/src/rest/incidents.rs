//! Finds and lists incidents. Unlike other kinds, their list also has the caller's shares.

use super::{
    Error,
    listing::{default_namespace, not_found, only},
    request::ApiRequest,
};
use axum::response::Response;
use bytes::Bytes;
use opsdeck_api::incident::{INCIDENTS, NUMBER_PREFIX};
use opsdeck_domain::{incidents::record::origin, shares::AnyIncident};
use opsdeck_resources::Kind;
use opsdeck_store::catalog::{IncidentRow, Selection, Snapshot, SortSource};

impl ApiRequest {
    /// Returns the incident or the share with this name, in the namespace that the query gives. The
    /// name of a share stands for the whole incident if the caller may see that, because teams pass
    /// their links on.
    pub(super) fn find_incident<'a>(&self, snapshot: &'a Snapshot, name: &str) -> Result<IncidentRow<'a>, Error> {
        if let Some((namespace, root)) = snapshot.root_of_share(name)
            && let Some(row) = snapshot.incidents().get(namespace, root)
        {
            return Ok(row);
        }
        find_incident(snapshot, self.params.get("namespace"), name)
    }

    pub(super) fn incidents_selected(&self, snapshot: &Snapshot, selection: &Selection) -> Result<Response, Error> {
        let (total, rows) = self.incident_page(snapshot, selection, self.wanted_page())?;
        let rows: Vec<_> = rows.into_iter().map(|row| (row.key(), row.item())).collect();
        let read = |request: &Self, snapshot: &Snapshot, namespace: &str, name: &str| {
            Some(request.incident_item(snapshot, snapshot.incidents().get(namespace, name)?))
        };
        self.respond_with_page(snapshot, &INCIDENTS, (total, &rows), self.translates(Kind::Issue), read)
    }

    /// Returns the number of all matching incidents, and the rows of a page with a size.
    pub(super) fn incident_page<'a>(
        &self,
        snapshot: &'a Snapshot,
        selection: &Selection,
        page: (usize, usize),
    ) -> Result<(usize, Vec<IncidentRow<'a>>), Error> {
        let (incidents, fields) = (snapshot.incidents(), selection.sort.shown_fields());
        if fields.is_empty() {
            return Ok(incidents.page(selection, page, (&SortSource::OWN_ITEMS, &SortSource::OWN_ITEMS))?);
        }
        let complete = &|item: Bytes| self.with_shown_values(Kind::Issue, &fields, &item);
        let language = &format!("{:?}", self.language());
        let stored = SortSource {
            can_differ: &|row| self.has_translated_title(IncidentRow::Stored(row)),
            item: &|row| self.incident_item(snapshot, IncidentRow::Stored(row)),
            complete,
            language,
        };
        let shares = SortSource {
            can_differ: &|row| self.has_translated_title(IncidentRow::Share(row)),
            item: &|row| self.incident_item(snapshot, IncidentRow::Share(row)),
            complete,
            language,
        };
        Ok(incidents.page(selection, page, (&stored, &shares))?)
    }

    /// Returns whether a row is sorted by its translated item. Translating an item takes 15 times
    /// as long as sorting it, and the dashboard itself translates most titles.
    fn has_translated_title(&self, row: IncidentRow<'_>) -> bool {
        let incident = row.incident();
        self.wants_portuguese() && incident.cause().is_some() && cause_in_title(incident).is_none()
    }
}

/// Like [`super::listing::find`]. The number of an incident stands for its name, which has no
/// capital letters.
pub(super) fn find_incident<'a>(
    snapshot: &'a Snapshot,
    namespace: Option<&str>,
    name: &str,
) -> Result<IncidentRow<'a>, Error> {
    let (incidents, is_number) = (snapshot.incidents(), name.starts_with(NUMBER_PREFIX));
    if !is_number && let Some(namespace) = namespace.or(default_namespace(snapshot, &INCIDENTS)) {
        return (incidents.get(namespace, name)).ok_or_else(|| not_found(&INCIDENTS, namespace, name));
    }
    let mut rows = incidents.named(name);
    if is_number {
        // Pages add the namespace to the numbers of the ChatCLI operator.
        rows.extend(incidents.iter().filter(|row| {
            let (incident, own) = (row.incident(), &*row.key().namespace);
            let rest = incident.number().and_then(|number| name.strip_prefix(number));
            rest.is_some_and(|rest| rest.is_empty() || rest.strip_prefix('-') == Some(own))
                && namespace.is_none_or(|namespace| namespace == own)
        }));
    }
    // A moved incident keeps its name, and so does its closed original.
    let moved_from = |row: &IncidentRow<'a>| origin::moved_from(row.incident().stored()?, snapshot.own_namespace());
    let former = rows.iter().find_map(moved_from);
    rows.retain(|row| Some(&*row.key().namespace) != former);
    let found = rows.into_iter().map(|row| (&*row.key().namespace, row));
    only(&INCIDENTS, namespace, name, found.collect())
}

/// Returns the second part of a title such as "checkout: out of memory".
pub(super) fn cause_in_title(incident: AnyIncident<'_>) -> Option<&str> {
    Some(incident.description().split_once(": ")?.1)
}

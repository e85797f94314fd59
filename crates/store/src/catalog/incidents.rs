//! The list of incidents, which has the rows of two tables: the stored Issues and the shares.

use super::{
    Indexed as _, Mark, Row, RowKey, Selection, SortError, SortSource, Table, Tables,
    row::Facts,
    sort::{SortKey, SortKeys},
};
use bytes::Bytes;
use opsdeck_domain::{
    shares::{AnyIncident, TeamShare},
    views::analytics::{HasOrigin as _, IncidentFacts, Reported, ReportedIncident},
};
use opsdeck_resources::Issue;
use std::{cmp::Reverse, iter, sync::Arc};

/// Has the queries of a [`Table`].
#[derive(Clone, Copy, Debug)]
pub struct Incidents<'a> {
    stored: &'a Table<Issue>,
    shares: &'a Table<TeamShare>,
}

#[derive(Clone, Copy, Debug)]
pub enum IncidentRow<'a> {
    Stored(&'a Row<Issue>),
    Share(&'a Row<TeamShare>),
}

/// An incident that outlasts its snapshot.
#[derive(Clone, Debug)]
pub enum OwnedIncident {
    Stored(Arc<Issue>),
    Share(Arc<TeamShare>),
}

// === impl Incidents ===

impl<'a> Incidents<'a> {
    pub(super) fn of_scope(tables: &'a Tables) -> Self {
        let (stored, shares) = (Issue::table(tables), tables.visible_shares());
        Self { stored, shares }
    }

    /// Has the shares of all teams, for the writer.
    pub(super) fn of_all(tables: &'a Tables) -> Self {
        let (stored, shares) = (Issue::table(tables), tables.all_shares());
        Self { stored, shares }
    }

    pub fn get(self, namespace: &str, name: &str) -> Option<IncidentRow<'a>> {
        match self.stored.get(namespace, name) {
            Some(row) => Some(IncidentRow::Stored(row)),
            None => Some(IncidentRow::Share(self.shares.get(namespace, name)?)),
        }
    }

    /// Returns the rows with this name, sorted by namespace.
    pub fn named(self, name: &str) -> Vec<IncidentRow<'a>> {
        let stored = self.stored.named(name).map(|row| IncidentRow::Stored(row));
        (stored.chain(self.shares.named(name).map(|row| IncidentRow::Share(row)))).collect()
    }

    /// Returns all rows, newest first.
    pub fn iter(self) -> impl Iterator<Item = IncidentRow<'a>> {
        merge(self.stored.iter(), self.shares.iter())
    }

    pub fn matching(self, selection: &Selection) -> impl Iterator<Item = IncidentRow<'a>> + use<'a> {
        merge(self.stored.matching(selection), self.shares.matching(selection))
    }

    pub fn marked(self, marks: &[Mark]) -> impl Iterator<Item = IncidentRow<'a>> + use<'a> {
        merge(self.stored.marked(marks), self.shares.marked(marks))
    }

    /// Returns all incidents for a report, newest first.
    pub(super) fn reported(self) -> impl Iterator<Item = ReportedIncident<'a>> {
        let read: fn(&Facts) -> Option<&IncidentFacts> = |facts| match facts {
            Facts::Incident(facts) => Some(facts),
            _ => None,
        };
        let stored = (self.stored.facts(read)).map(|(row, it, facts)| (row.key(), AnyIncident::Stored(it), facts));
        let shares = (self.shares.facts(read)).map(|(row, it, facts)| (row.key(), AnyIncident::Share(it), facts));
        let reported = |(key, incident, facts)| {
            (
                key,
                ReportedIncident {
                    incident,
                    facts: Reported::Kept(facts),
                },
            )
        };
        // The key is in the row, so it is only read among incidents of the same time.
        let position = |(key, it): &(&'a RowKey, ReportedIncident<'a>)| (Reverse(it.origin().created()), *key);
        merge_by(stored.map(reported), shares.map(reported), position).map(|(_, reported)| reported)
    }

    pub fn count(self, selection: &Selection) -> usize {
        self.stored.count(selection) + self.shares.count(selection)
    }

    /// Returns the number of all matching rows, and those of a page, which starts at 1. `sources`
    /// replace the items from which the sort fields are read.
    pub fn page(
        self,
        selection: &Selection,
        (page, size): (usize, usize),
        sources: (&SortSource<'_, Issue>, &SortSource<'_, TeamShare>),
    ) -> Result<(usize, Vec<IncidentRow<'a>>), SortError> {
        let skip = page.saturating_sub(1).saturating_mul(size);
        let end = skip.saturating_add(size);
        let (share_count, shares) = self.shares.sorted(selection, sources.1, 0, end)?;
        // No row of the page is further down in its own table than in the list, and only the shares
        // can move a stored row to a later position.
        let first = skip.saturating_sub(shares.len());
        let (stored_count, stored) = self.stored.sorted(selection, sources.0, first, end - first)?;
        let total = stored_count + share_count;
        if shares.is_empty() {
            return Ok((total, stored.into_iter().map(|row| IncidentRow::Stored(row)).collect()));
        }
        let sort = &selection.sort;
        let stored = (stored.into_iter()).map(|row| (sort.keys_of(row, sources.0), IncidentRow::Stored(row)));
        let shares = (shares.into_iter()).map(|row| (sort.keys_of(row, sources.1), IncidentRow::Share(row)));
        let mut rows: Vec<(SortKeys, IncidentRow<'a>)> = stored.chain(shares).collect();
        rows.sort_by(|a, b| SortKey::compare(&a.0, &b.0, sort.fields()).then_with(|| a.1.key().cmp(b.1.key())));
        let wanted = rows.into_iter().skip(skip - first).take(size);
        Ok((total, wanted.map(|(_, row)| row).collect()))
    }
}

/// Merges two lists that are in the order of their tables.
fn merge<'a>(
    stored: impl Iterator<Item = &'a Arc<Row<Issue>>>,
    shares: impl Iterator<Item = &'a Arc<Row<TeamShare>>>,
) -> impl Iterator<Item = IncidentRow<'a>> {
    let stored = stored.map(|row| IncidentRow::Stored(row));
    merge_by(stored, shares.map(|row| IncidentRow::Share(row)), |row| row.key())
}

fn merge_by<T, P: Ord>(
    stored: impl Iterator<Item = T>,
    shares: impl Iterator<Item = T>,
    position: impl Fn(&T) -> P,
) -> impl Iterator<Item = T> {
    let (mut stored, mut shares) = (stored.peekable(), shares.peekable());
    iter::from_fn(move || {
        let is_next = |share: &T| stored.peek().is_none_or(|issue| position(share) < position(issue));
        if shares.peek().is_some_and(is_next) {
            shares.next()
        } else {
            stored.next()
        }
    })
}

// === impl IncidentRow ===

impl<'a> IncidentRow<'a> {
    /// Returns the incident as the scope of the snapshot may see it.
    pub fn incident(self) -> AnyIncident<'a> {
        match self {
            Self::Stored(row) => AnyIncident::Stored(&row.object),
            Self::Share(row) => AnyIncident::Share(&row.object),
        }
    }

    /// Returns a stored incident without redactions, so that a write can start from it.
    pub fn owned(self) -> OwnedIncident {
        match self {
            Self::Stored(row) => OwnedIncident::Stored(row.stored().clone()),
            Self::Share(row) => OwnedIncident::Share(row.object.clone()),
        }
    }

    pub fn key(self) -> &'a RowKey {
        match self {
            Self::Stored(row) => row.key(),
            Self::Share(row) => row.key(),
        }
    }

    /// Returns the item of the API list as JSON.
    pub fn item(self) -> &'a Bytes {
        match self {
            Self::Stored(row) => &row.item,
            Self::Share(row) => &row.item,
        }
    }

    /// Returns the search text.
    pub fn text(self) -> &'a str {
        match self {
            Self::Stored(row) => row.text(),
            Self::Share(row) => row.text(),
        }
    }
}

// === impl OwnedIncident ===

impl OwnedIncident {
    pub fn incident(&self) -> AnyIncident<'_> {
        match self {
            Self::Stored(issue) => AnyIncident::Stored(issue),
            Self::Share(share) => AnyIncident::Share(share),
        }
    }
}

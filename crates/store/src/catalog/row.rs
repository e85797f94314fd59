//! A row: an object with the values that are computed from it.

use super::{index::FilterValue, sort::LastSort, table::VISIBILITY};
use crate::json;
use bytes::Bytes;
use jiff::Timestamp;
use opsdeck_domain::{
    access::visibility::Visibility,
    masking,
    views::analytics::{ApprovalFacts, AuditFacts, IncidentFacts, PlanFacts, PostMortemFacts},
};
use serde::Serialize;
use std::{borrow::Cow, cmp::Reverse, sync::Arc};

/// Sort position of a row: newest first, then namespace and name. Unique within a kind.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct RowKey {
    pub time: Reverse<Timestamp>,
    /// For objects whose `time` has whole seconds.
    pub nanosecond: Reverse<u32>,
    pub namespace: Arc<str>,
    pub name: Arc<str>,
}

/// A row of a list. Computed once per change instead of once per request.
#[derive(Clone, Debug)]
pub struct Row<K> {
    pub object: Arc<K>,
    /// The item of the API list as JSON. Empty before the first computation.
    pub item: Bytes,
    pub(super) key: RowKey,
    /// Text for the search, in lower case.
    pub(super) text: Box<str>,
    pub(super) filter_values: Box<[FilterValue]>,
    pub(super) next_change: Option<Timestamp>,
    pub(super) last_sort: LastSort,
    pub(super) facts: Facts,
    /// The row for callers that are limited to namespaces, if it differs.
    redacted: Option<Arc<Self>>,
    /// The stored object, if this is a redacted row.
    stored: Option<Arc<K>>,
}

/// The computed values of a row.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Projection {
    pub(super) item: Bytes,
    pub(super) text: Box<str>,
    pub(super) filter_values: Vec<(&'static str, Cow<'static, str>)>,
    pub(super) marks: Vec<Mark>,
    pub(super) facts: Facts,
    pub(super) urgency: u8,
    pub(super) visibility: Visibility,
    /// Times at which the row changes without a write.
    change_times: Vec<Timestamp>,
}

/// Selects rows like a filter that the API does not offer. Most requests need only the few
/// rows with a mark, whatever the length of the history.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Mark {
    Open,
    /// The incident was merged into another one, even if that merge has ended.
    Merged,
    /// The incident is shared, or stored in another namespace than its object.
    AboutOthers,
    /// The AIInsight stores the run of an investigation.
    Investigation,
    /// A model was paid for the incident.
    ModelUsage,
    /// The ChatCLI operator has found the incident in other clusters too.
    Correlated,
}

/// The values that reports read of an object.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) enum Facts {
    #[default]
    None,
    Incident(Arc<IncidentFacts>),
    Plan(Arc<PlanFacts>),
    PostMortem(Arc<PostMortemFacts>),
    Approval(Arc<ApprovalFacts>),
    Audit(Arc<AuditFacts>),
}

impl Mark {
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Merged => "merged",
            Self::AboutOthers => "aboutOthers",
            Self::Investigation => "investigation",
            Self::ModelUsage => "modelUsage",
            Self::Correlated => "correlated",
        }
    }
}

// === impl RowKey ===

impl RowKey {
    pub(super) fn new(namespace: &str, name: &str, time: Timestamp, nanosecond: u32) -> Self {
        Self {
            time: Reverse(time),
            nanosecond: Reverse(nanosecond),
            namespace: namespace.into(),
            name: name.into(),
        }
    }

    pub(super) fn id(&self) -> (Arc<str>, Arc<str>) {
        (self.namespace.clone(), self.name.clone())
    }
}

// === impl Row ===

impl<K> Row<K> {
    /// Returns a row whose values are not computed yet.
    pub(super) fn new(key: RowKey, object: Arc<K>) -> Self {
        Self {
            object,
            item: Bytes::new(),
            key,
            text: Box::default(),
            filter_values: Box::default(),
            next_change: None,
            facts: Facts::None,
            last_sort: LastSort::default(),
            redacted: None,
            stored: None,
        }
    }

    /// Returns the object without redactions. Writes must start from it.
    pub fn stored(&self) -> &Arc<K> {
        self.stored.as_ref().unwrap_or(&self.object)
    }

    pub fn visibility(&self) -> Visibility {
        let key = self.filter_values.iter().find(|(filter, _)| *filter == VISIBILITY);
        key.map_or_else(Visibility::cluster, |(_, key)| Visibility::from_key(key.clone()))
    }

    /// Returns the row for callers that are limited to namespaces.
    pub(super) fn redacted(self: &Arc<Self>) -> &Arc<Self> {
        self.redacted.as_ref().unwrap_or(self)
    }

    /// Returns the redacted object, if it differs from the stored one.
    pub(super) fn redacted_object(&self) -> Option<&Arc<K>> {
        let object = self.redacted.as_ref().map(|row| &row.object);
        object.filter(|object| !Arc::ptr_eq(object, &self.object))
    }

    /// Sets the redacted object. Its row must be computed afterwards.
    pub(super) fn set_redacted_object(&mut self, object: Option<K>) {
        self.redacted = object.map(|object| Arc::new(Self::new(self.key.clone(), Arc::new(object))));
    }

    /// Stores the values that were computed for limited callers. None if they are the same.
    pub(super) fn set_redacted(&mut self, projection: Option<Projection>) {
        self.redacted = projection.map(|projection| {
            Arc::new(Self {
                object: self.redacted_object().unwrap_or(&self.object).clone(),
                key: self.key.clone(),
                text: projection.search_text(&self.key.namespace, &self.key.name).into(),
                item: projection.item,
                facts: projection.facts,
                filter_values: self.filter_values.clone(),
                next_change: self.next_change,
                last_sort: LastSort::default(),
                redacted: None,
                stored: Some(self.object.clone()),
            })
        });
    }

    /// Returns whether both rows have the same item, search text and filter values.
    pub(super) fn looks_like(&self, other: &Self) -> bool {
        self.item == other.item && self.text == other.text && self.filter_values == other.filter_values
    }

    pub fn key(&self) -> &RowKey {
        &self.key
    }

    pub fn namespace(&self) -> &str {
        &self.key.namespace
    }

    pub fn name(&self) -> &str {
        &self.key.name
    }

    /// Returns the search text in lower case: name, namespace and texts of the kind, one per line.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the next time at which the row changes without a write.
    pub fn next_change(&self) -> Option<Timestamp> {
        self.next_change
    }

    pub(super) fn contains_all(&self, words: &[String]) -> bool {
        words.iter().all(|word| self.text.contains(word.as_str()))
    }
}

// === impl Projection ===

impl Projection {
    /// Serializes the item for the API list and masks credentials.
    pub fn of(item: &impl Serialize) -> Self {
        Self {
            item: json::to_masked_bytes(item).into_boxed_slice().into(),
            ..Self::default()
        }
    }

    /// Adds a filter value. A filter can have several.
    #[must_use]
    pub fn filter_value(mut self, name: &'static str, value: impl Into<Cow<'static, str>>) -> Self {
        self.filter_values.push((name, value.into()));
        self
    }

    #[must_use]
    pub fn flag(self, name: &'static str, value: bool) -> Self {
        self.filter_value(name, if value { "true" } else { "false" })
    }

    #[must_use]
    pub(super) fn facts(mut self, facts: Facts) -> Self {
        self.facts = facts;
        self
    }

    #[must_use]
    pub fn mark(mut self, mark: Mark, applies: bool) -> Self {
        if applies {
            self.marks.push(mark);
        }
        self
    }

    /// Adds text for the search, besides namespace and name. Credentials are masked, so that they
    /// cannot be found.
    #[must_use]
    pub fn text<'t>(mut self, parts: impl IntoIterator<Item = &'t str>) -> Self {
        let mut text = self.text.into_string();
        for part in parts.into_iter().filter(|part| !part.is_empty()) {
            text.push_str(&masking::text(part).to_lowercase());
            text.push('\n');
        }
        self.text = text.into();
        self
    }

    /// Sets the position in the sort order `need`. Lower values come first, and are at most 99.
    #[must_use]
    pub fn urgency(mut self, group: u8) -> Self {
        self.urgency = group;
        self
    }

    /// Adds a time at which the row changes without a write.
    #[must_use]
    pub fn until(mut self, at: impl Into<Option<Timestamp>>) -> Self {
        self.change_times.extend(at.into());
        self
    }

    pub(super) fn search_text(&self, namespace: &str, name: &str) -> String {
        format!("{}\n{}\n{}", name.to_lowercase(), namespace.to_lowercase(), self.text)
    }

    pub(super) fn next_change(&self, now: Timestamp) -> Option<Timestamp> {
        self.change_times.iter().copied().filter(|at| *at > now).min()
    }
}

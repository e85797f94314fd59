//! Tests the catalog with a small test kind.

mod dependencies;
mod listing;
mod publishing;
mod restriction;
mod shares;
mod updates;

use super::{
    Context, Listed, Project, Projection, Row, RowKey, Table, Tables, project::Visible, table::ObjectId,
    tables::Projections,
};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use opsdeck_domain::access::visibility::Visibility;
use opsdeck_resources::{Invalid, Kind, Object, ObjectMeta, Typed};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Thing {
    pub(super) metadata: ObjectMeta,
    pub(super) severity: String,
    pub(super) score: i32,
    pub(super) text: String,
    pub(super) snoozed_until: Option<Timestamp>,
}

// === impl Thing ===

impl Thing {
    pub(super) fn named(namespace: &str, name: &str, second: i64) -> Self {
        let metadata = ObjectMeta {
            namespace: Some(namespace.into()),
            name: Some(name.into()),
            creation_timestamp: Some(Time(at(second))),
            ..ObjectMeta::default()
        };
        Self {
            metadata,
            severity: "low".into(),
            score: 0,
            text: String::new(),
            snoozed_until: None,
        }
    }

    pub(super) fn version(mut self, version: u64) -> Self {
        self.metadata.resource_version = Some(version.to_string());
        self
    }

    pub(super) fn id(&self) -> ObjectId {
        (self.namespace().into(), self.name().into())
    }

    fn item(&self) -> Value {
        json!({
            "name": self.name(), "namespace": self.namespace(), "creationTimestamp": self.created(),
            "severity": self.severity, "riskScore": self.score, "text": self.text,
        })
    }

    pub(super) fn is_snoozed(&self, now: Timestamp) -> bool {
        self.snoozed_until.is_some_and(|until| now < until)
    }

    pub(super) fn urgency_group(&self) -> u8 {
        match &*self.severity {
            "critical" => 0,
            "high" => 1,
            _ => 2,
        }
    }
}

impl Typed for Thing {
    const KIND: Kind = Kind::Issue;

    fn meta(&self) -> &ObjectMeta {
        &self.metadata
    }

    fn of(_: &Object) -> Option<&Arc<Self>> {
        None
    }

    fn into_object(self: Arc<Self>) -> Object {
        unimplemented!("test objects are not stored")
    }

    fn from_value(_: &Value) -> Result<Self, Invalid> {
        unimplemented!("test objects are not parsed")
    }
}

impl Visible for Thing {
    fn subject(&self, _: &Context<'_>) -> Option<Visibility> {
        None
    }
}

impl Listed for Thing {
    const LIST: Kind = Self::KIND;

    fn compute(row: &Row<Self>, context: &Context<'_>) -> Projections {
        (row.object.project(context), None)
    }
}

impl Project for Thing {
    fn project(&self, context: &Context<'_>) -> Projection {
        Projection::of(&self.item())
            .filter_value("severity", self.severity.clone())
            .flag("snoozed", self.is_snoozed(context.now))
            .text([&*self.text])
            .urgency(self.urgency_group())
            .until(self.snoozed_until)
    }
}

pub(super) fn at(second: i64) -> Timestamp {
    Timestamp::UNIX_EPOCH + SignedDuration::from_secs(1_790_000_000 + second)
}

// === Functions of the catalog for a single table ===

pub(super) fn project(table: &mut Table<Thing>, ids: impl IntoIterator<Item = ObjectId>, now: Timestamp) {
    let none = Tables::default();
    for id in ids {
        let Some(object) = table.get(&id.0, &id.1).map(|row| row.object.clone()) else {
            continue;
        };
        table.project(&id, object.project(&Context::new(&none, now)), now);
    }
}

pub(super) fn apply(table: &mut Table<Thing>, things: Vec<Thing>, now: Timestamp) {
    let ids = table.upsert(things.into_iter().map(keyed));
    project(table, ids, now);
}

pub(super) fn keyed(thing: Thing) -> (RowKey, Arc<Thing>) {
    (
        RowKey::new(thing.namespace(), thing.name(), thing.time(), thing.nanosecond()),
        Arc::new(thing),
    )
}

pub(super) fn loaded(things: impl IntoIterator<Item = Thing>, now: Timestamp) -> Table<Thing> {
    let mut table = Table::default();
    apply(&mut table, things.into_iter().collect(), now);
    table
}

/// The visible content of a row.
pub(super) type Content = (Thing, String, Vec<String>, Option<Timestamp>);

/// Returns all rows of a table in order.
pub(super) fn contents(table: &Table<Thing>) -> Vec<Content> {
    (table.iter())
        .map(|row| {
            let filter_values = row
                .filter_values
                .iter()
                .map(|(filter, value)| format!("{filter}={value}"))
                .collect();
            let item = String::from_utf8_lossy(&row.item).into_owned();
            ((*row.object).clone(), item, filter_values, row.next_change)
        })
        .collect()
}

/// Asserts that slots, names and bitmaps are consistent.
pub(super) fn assert_sound(table: &Table<Thing>) {
    let rows: Vec<_> = table.iter().collect();
    assert!(
        rows.is_sorted_by(|a, b| a.key() < b.key()),
        "rows are in order, each once"
    );
    assert_eq!(rows.len(), table.len());
    for row in &rows {
        let stored = table.get(row.namespace(), row.name());
        assert!(stored.is_some_and(|stored| Arc::ptr_eq(stored, row)));
        assert!(table.named(row.name()).any(|named| Arc::ptr_eq(named, row)));
    }
    let filters = Thing::info().filters.iter().map(|filter| filter.name);
    let names: Vec<_> = ["urgency", "visibility"].into_iter().chain(filters).collect();
    let mut indexed = BTreeMap::<(String, String), usize>::new();
    for (number, &name) in (0..).zip(&names) {
        for (value, slots) in table.index.values(number) {
            assert!(slots.is_subset(table.order.slots()) && !slots.is_empty());
            indexed.insert((name.into(), value.to_string()), slots.len() as usize);
        }
    }
    let mut scanned = BTreeMap::<(String, String), usize>::new();
    for (filter, value) in rows.iter().flat_map(|row| row.filter_values.iter()) {
        let name = names[usize::from(*filter)];
        *scanned.entry((name.into(), value.to_string())).or_default() += 1;
    }
    assert_eq!(indexed, scanned);
}

// === Generators ===

pub(super) fn namespaces() -> impl Strategy<Value = String> {
    prop::sample::select(vec!["edge", "ops", "shop"]).prop_map(str::to_owned)
}

/// Uses few names and seconds, so that duplicates and replacements are common.
pub(super) fn things() -> impl Strategy<Value = Thing> {
    let severity = prop::sample::select(vec!["critical", "high", "medium", "low"]);
    let text = prop::sample::select(vec!["", "Disk full", "disk slow", "Pod evicted"]);
    let name = (0..30u8).prop_map(|number| format!("thing-{number}"));
    (
        namespaces(),
        name,
        0..6i64,
        severity,
        0..4i32,
        text,
        prop::option::of(0..20i64),
    )
        .prop_map(|(namespace, name, second, severity, score, text, snoozed)| Thing {
            severity: severity.into(),
            score,
            text: text.into(),
            snoozed_until: snoozed.map(at),
            ..Thing::named(&namespace, &name, second)
        })
}

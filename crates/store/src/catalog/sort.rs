//! Sort orders of lists.

use super::{Row, table::URGENCY};
use crate::lock;
use bytes::Bytes;
use jiff::Timestamp;
use opsdeck_api::{Phrased, kinds::SHOWN_PREFIX};
use opsdeck_resources::moment;
use serde::{
    Deserializer as _,
    de::{IgnoredAny, MapAccess, Visitor},
};
use serde_json::Value;
use std::{
    cmp::Ordering,
    fmt,
    sync::{Arc, Mutex},
};

/// Maximum number of fields to sort by. Each of them is read for every row.
pub const MAX_SORT_FIELDS: usize = 8;

/// Severities of incidents and audit events, lowest first.
const SEVERITIES: [&str; 6] = ["info", "low", "warning", "medium", "high", "critical"];

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub enum Sort {
    /// Newest first, then by namespace and name.
    #[default]
    Newest,
    /// Most urgent first, see [`super::Projection::urgency`].
    Urgency,
    /// Members of the items. Equal rows keep the order of the table.
    Fields(Vec<SortField>),
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SortField {
    pub name: String,
    pub is_descending: bool,
}

/// The query sorts by an unknown field or by too many.
#[derive(Debug, Phrased, thiserror::Error)]
pub enum SortError {
    #[error("cannot sort by {field:?}, use {}", .allowed.join(", "))]
    UnknownField { field: String, allowed: Vec<&'static str> },
    #[error("cannot sort by more than {} fields", MAX_SORT_FIELDS)]
    TooManyFields,
}

/// A value that decides the order of rows.
#[derive(Clone, Debug, PartialEq, PartialOrd)]
pub(super) enum SortKey {
    Missing,
    Flag(bool),
    Number(f64),
    Time(Timestamp),
    Text(String),
}

/// The JSON from which the keys of a row are read.
#[expect(missing_debug_implementations, reason = "functions")]
pub struct SortSource<'a, K> {
    /// Tells whether a caller can get another item than the row's own. Blocks keep the order of all
    /// other rows, so each source with the same `language` must give the same answer for a row.
    pub can_differ: &'a dyn Fn(&Row<K>) -> bool,
    /// Returns the item of such a row, as the caller gets it.
    pub item: &'a dyn Fn(&Row<K>) -> Bytes,
    /// Adds the members that pages compute. It must depend only on the item and `language`.
    pub complete: &'a dyn Fn(Bytes) -> Bytes,
    pub language: &'a str,
}

/// The keys by which a row's own item was last sorted, with the names of their fields and language.
/// Reading them takes up to a hundred times as long as sorting. A new item starts without keys.
#[derive(Debug, Default)]
pub(super) struct LastSort(Mutex<Option<(Arc<str>, SortKeys)>>);

pub(super) type SortKeys = Arc<[SortKey]>;

// === impl SortSource ===

impl<K: 'static> SortSource<'_, K> {
    /// Reads the items of the rows as they are.
    pub const OWN_ITEMS: Self = Self {
        can_differ: &|_| false,
        item: &|row| row.item.clone(),
        complete: &|item| item,
        language: "",
    };

    /// Returns the names under which rows keep their keys.
    pub(super) fn names(&self, fields: &[SortField]) -> Arc<str> {
        let names = fields.iter().map(|field| field.name.as_str()).chain([self.language]);
        names.collect::<Vec<_>>().join(",").into()
    }

    pub(super) fn keys_of(&self, row: &Row<K>, fields: &[SortField], names: &Arc<str>) -> SortKeys {
        let item = if (self.can_differ)(row) {
            (self.item)(row)
        } else {
            row.item.clone()
        };
        // The keys are shared by all callers, so those of an item made for one are not kept.
        let is_own = item.as_ptr_range() == row.item.as_ptr_range();
        let read = || SortKeys::from(SortKey::read(&(self.complete)(item), fields));
        if is_own {
            row.last_sort.get_or_read(names, read)
        } else {
            read()
        }
    }
}

// === impl LastSort ===

impl LastSort {
    pub(super) fn get_or_read(&self, names: &Arc<str>, read: impl FnOnce() -> SortKeys) -> SortKeys {
        if let Some((known, keys)) = &*lock(&self.0)
            && known == names
        {
            return keys.clone();
        }
        let keys = read();
        *lock(&self.0) = Some((names.clone(), keys.clone()));
        keys
    }
}

/// A row is only cloned to be changed.
impl Clone for LastSort {
    fn clone(&self) -> Self {
        Self::default()
    }
}

// === impl Sort ===

impl Sort {
    /// Parses `-riskScore,name`, or `need` for the order by urgency. Ignores repeated fields, which
    /// have no effect.
    pub fn parse(text: &str) -> Self {
        let mut fields: Vec<SortField> = Vec::new();
        for field in text.split(',').filter(|field| !field.is_empty()) {
            let (name, is_descending) = match field.strip_prefix('-') {
                Some(name) => (name, true),
                None => (field, false),
            };
            // One field too many is enough for the error.
            if fields.len() <= MAX_SORT_FIELDS && fields.iter().all(|known| known.name != name) {
                let name = name.to_owned();
                fields.push(SortField { name, is_descending });
            }
        }
        match &fields[..] {
            [] => Self::Newest,
            [field] if field.name == "need" && !field.is_descending => Self::Urgency,
            _ => Self::Fields(fields),
        }
    }

    /// Returns the keys that order the rows of two tables, before their [`super::RowKey`].
    pub(super) fn keys_of<K: 'static>(&self, row: &Row<K>, source: &SortSource<'_, K>) -> SortKeys {
        match self {
            Self::Newest => SortKeys::default(),
            Self::Urgency => {
                let values = row.filter_values.iter().filter(|(filter, _)| *filter == URGENCY);
                values.map(|(_, group)| SortKey::Text(group.to_string())).collect()
            }
            Self::Fields(fields) => source.keys_of(row, fields, &source.names(fields)),
        }
    }

    pub(super) fn fields(&self) -> &[SortField] {
        match self {
            Self::Newest | Self::Urgency => &[],
            Self::Fields(fields) => fields,
        }
    }

    /// Returns the fields that are columns of the dashboard. The items have no such members.
    pub fn shown_fields(&self) -> Vec<&str> {
        let names = self.fields().iter().map(|field| field.name.as_str());
        names.filter(|name| name.starts_with(SHOWN_PREFIX)).collect()
    }
}

// === impl SortKey ===

impl SortKey {
    /// Reads the keys of an item. Skips all other members, because parsing them takes longer than
    /// sorting.
    pub(super) fn read(item: &[u8], fields: &[SortField]) -> Vec<Self> {
        let mut deserializer = serde_json::Deserializer::from_slice(item);
        deserializer.deserialize_map(Members(fields)).unwrap_or_default()
    }

    /// A key without a field is in ascending order.
    pub(super) fn compare(a: &[Self], b: &[Self], fields: &[SortField]) -> Ordering {
        let mut orders = a.iter().zip(b).enumerate().map(|(position, (a, b))| {
            let order = a.partial_cmp(b).unwrap_or(Ordering::Equal);
            let is_descending = fields.get(position).is_some_and(|field| field.is_descending);
            if is_descending { order.reverse() } else { order }
        });
        orders.find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
    }

    /// Returns the key of a member. Objects have the key of their time or severity, if they have
    /// one. Arrays are sorted by their length.
    fn of(name: &str, value: &Value) -> Self {
        match value {
            Value::Null => Self::Missing,
            Value::Bool(flag) => Self::Flag(*flag),
            Value::Number(number) => Self::Number(number.as_f64().unwrap_or_default()),
            Value::String(text) if matches!(name, "severity" | "shownSeverity") => {
                let rank = SEVERITIES.iter().position(|severity| severity == text);
                rank.map_or(Self::Missing, |rank| Self::Number(rank as f64))
            }
            Value::String(text) => moment::parse(text).map_or_else(|| Self::Text(folded(text)), Self::Time),
            Value::Array(items) => Self::Number(items.len() as f64),
            Value::Object(members) => {
                let main = ["at", "until", "severity"].into_iter();
                let main = main.filter_map(|name| Some(Self::of(name, members.get(name)?))).next();
                main.unwrap_or_else(|| {
                    let texts: Vec<_> = members.values().filter_map(Value::as_str).collect();
                    Self::Text(texts.join("/"))
                })
            }
        }
    }
}

/// Returns a text without the case and the accents that a dictionary ignores.
fn folded(text: &str) -> String {
    let plain = |letter| match letter {
        'à'..='å' => 'a',
        'ç' => 'c',
        'è'..='ë' => 'e',
        'ì'..='ï' => 'i',
        'ò'..='ö' => 'o',
        'ù'..='ü' => 'u',
        other => other,
    };
    text.chars().flat_map(char::to_lowercase).map(plain).collect()
}

/// Reads the sort keys from a JSON object.
struct Members<'f>(&'f [SortField]);

impl<'de> Visitor<'de> for Members<'_> {
    type Value = Vec<SortKey>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Self::Value, A::Error> {
        let mut keys = vec![SortKey::Missing; self.0.len()];
        while let Some(name) = members.next_key::<&str>()? {
            match self.0.iter().position(|field| field.name == name) {
                Some(at) => keys[at] = SortKey::of(name, &members.next_value()?),
                None => {
                    members.next_value::<IgnoredAny>()?;
                }
            }
        }
        Ok(keys)
    }
}

#[cfg(test)]
mod tests {
    use super::{Sort, SortKey};
    use serde_json::{Value, json};

    fn key(value: Value) -> SortKey {
        let Sort::Fields(fields) = Sort::parse("member") else {
            unreachable!("a field is given")
        };
        let item = json!({ "first": [{}], "member": value, "other": "text" }).to_string();
        SortKey::read(item.as_bytes(), &fields).remove(0)
    }

    #[test]
    fn values_are_ordered_by_meaning() {
        for (lower, higher) in [
            (Value::Null, json!("")),
            (json!(false), json!(true)),
            (json!(9), json!(10.5)),
            (json!("a"), json!("B")),
            (json!("Êxito"), json!("falha")),
            (json!([3, 2]), json!([1, 1, 1])),
            (json!("2026-09-23T13:00:00+02:00"), json!("2026-09-23T12:00:00.5Z")),
            (json!({ "severity": "medium" }), json!({ "severity": "high" })),
            (
                json!({ "by": "b", "at": "2026-09-23T12:00:00Z" }),
                json!({ "by": "a", "at": "2026-09-24T12:00:00Z" }),
            ),
            (
                json!({ "kind": "Deployment", "name": "web" }),
                json!({ "kind": "Pod", "name": "api" }),
            ),
        ] {
            assert!(key(lower.clone()) < key(higher.clone()), "{lower} {higher}");
        }
    }

    #[test]
    fn repeated_field_is_ignored() {
        assert_eq!(Sort::parse("-name,,name"), Sort::parse("-name"));
        assert_eq!(Sort::parse("need"), Sort::Urgency);
    }
}

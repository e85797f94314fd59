//! Converts JSON to the types of the API, with less code than the deserializer of `serde_json`.
//!
//! For each struct, that deserializer also compiles a reader of arrays and the messages of errors.
//! No page needs either, and the browser would have to load both.

use serde::{
    de::{
        self, DeserializeOwned, Deserializer, IntoDeserializer, Visitor,
        value::{MapAccessDeserializer, MapDeserializer, SeqDeserializer},
    },
    forward_to_deserialize_any,
};
use serde_json::{Map, Value};
use std::fmt::{self, Display};

/// Returns None if the JSON does not fit the type.
pub(super) fn read<T: DeserializeOwned>(value: &Value) -> Option<T> {
    T::deserialize(Json(value)).ok()
}

#[derive(Debug)]
struct Mismatch;

impl Display for Mismatch {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("the JSON does not fit the type")
    }
}

impl std::error::Error for Mismatch {}

impl de::Error for Mismatch {
    fn custom<T: Display>(_: T) -> Self {
        Self
    }
}

struct Json<'a>(&'a Value);

/// A function of its own, so that all structs share one type of iterator.
fn members(object: &Map<String, Value>) -> MapDeserializer<'_, impl Iterator<Item = (&str, Json<'_>)>, Mismatch> {
    MapDeserializer::new(object.iter().map(|(name, value)| (name.as_str(), Json(value))))
}

fn items(array: &[Value]) -> SeqDeserializer<impl Iterator<Item = Json<'_>>, Mismatch> {
    SeqDeserializer::new(array.iter().map(Json))
}

impl<'de> IntoDeserializer<'de, Mismatch> for Json<'de> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> Deserializer<'de> for Json<'de> {
    type Error = Mismatch;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Mismatch> {
        match self.0 {
            Value::Null => visitor.visit_unit(),
            Value::Bool(value) => visitor.visit_bool(*value),
            Value::Number(number) => match (number.as_u64(), number.as_i64()) {
                (Some(number), _) => visitor.visit_u64(number),
                (_, Some(number)) => visitor.visit_i64(number),
                _ => visitor.visit_f64(number.as_f64().ok_or(Mismatch)?),
            },
            Value::String(text) => visitor.visit_str(text),
            Value::Array(array) => visitor.visit_seq(items(array)),
            Value::Object(object) => visitor.visit_map(members(object)),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Mismatch> {
        visitor.visit_map(members(self.0.as_object().ok_or(Mismatch)?))
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Mismatch> {
        visitor.visit_seq(items(self.0.as_array().ok_or(Mismatch)?))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Mismatch> {
        if self.0.is_null() {
            return visitor.visit_none();
        }
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &'static str, visitor: V) -> Result<V::Value, Mismatch> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Mismatch> {
        match self.0 {
            Value::String(name) => visitor.visit_enum(name.as_str().into_deserializer()),
            Value::Object(object) => visitor.visit_enum(MapAccessDeserializer::new(members(object))),
            _ => Err(Mismatch),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Mismatch> {
        visitor.visit_unit()
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit
        unit_struct tuple tuple_struct map identifier
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;
    use serde_json::json;
    use std::collections::BTreeMap;

    #[derive(Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
    enum Kind {
        Plain,
        Counted { count: u8 },
    }

    #[derive(Debug, Deserialize, PartialEq)]
    struct Counts(BTreeMap<Kind, usize>);

    #[derive(Debug, Default, Deserialize, PartialEq)]
    #[serde(default)]
    struct Sample {
        name: Option<String>,
        points: Vec<(i64, f64)>,
        kinds: Vec<Kind>,
        counts: Option<Counts>,
        raw: Value,
    }

    #[derive(Debug, Deserialize, PartialEq)]
    struct Flat {
        id: u64,
        #[serde(flatten)]
        sample: Sample,
    }

    #[test]
    fn results_equal_those_of_serde_json() {
        for value in [
            json!({"id": u64::MAX, "name": "web", "unknown": [{}], "raw": {"a": [null, true, -1, 0.5]}}),
            json!({"id": 1, "name": null, "points": [[-1, 2], [3, 0.5]], "counts": {"Plain": 2}}),
            json!({"kinds": ["Plain", {"Counted": {"count": 3}}]}),
            json!({"kinds": [{"Counted": {"count": 300}}]}),
            json!({"kinds": ["Other"]}),
            json!({"id": -1, "name": 1}),
            json!({"points": [[1]]}),
            json!({"points": null}),
            json!(null),
        ] {
            assert_eq!(read(&value), Sample::deserialize(&value).ok(), "{value}");
            assert_eq!(read(&value), Flat::deserialize(&value).ok(), "{value}");
        }
    }
}

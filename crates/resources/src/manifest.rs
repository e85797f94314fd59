//! Reads Kubernetes manifests: YAML or JSON, with single objects, lists or several documents.

mod yaml;

use self::yaml::Dialect;
use crate::{
    Address, Invalid, Kind,
    limits::{Size, TooLarge},
};
use serde_json::{Map, Value};
use std::fmt;

/// serde_json reads stored objects up to a depth of 128.
const MAX_DEPTH: usize = 100;
/// The room for the copies that aliases make in a user's own input.
const ALIAS_ROOM: Size = Size {
    values: 250_000,
    bytes: 16 << 20,
};

/// Position of an object in a manifest. Documents and items are counted from 1.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Position {
    pub document: usize,
    pub item: Option<usize>,
}

impl fmt::Display for Position {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "document {}", self.document)?;
        self.item.map_or(Ok(()), |item| write!(formatter, ", item {item}"))
    }
}

#[derive(Debug, thiserror::Error)]
pub enum ParseError {
    #[error("the input is neither UTF-8 nor UTF-16")]
    Encoding,
    #[error(transparent)]
    TooLarge(#[from] TooLarge),
    #[error("line {line}, column {column}: {message}")]
    Syntax {
        line: usize,
        column: usize,
        message: String,
    },
}

/// Returns the objects of a manifest. Lists are replaced by their items.
pub fn read(input: &[u8]) -> Result<Vec<(Position, Value)>, ParseError> {
    read_as(input, Dialect::Strict)
}

/// Like [`read`], but accepts what kubectl and Helm accept, such as aliases and repeated keys.
pub fn read_applied(input: &[u8]) -> Result<Vec<Value>, ParseError> {
    let objects = read_as(input, Dialect::Helm)?;
    Ok(objects.into_iter().map(|(_, object)| object).collect())
}

fn read_as(input: &[u8], dialect: Dialect) -> Result<Vec<(Position, Value)>, ParseError> {
    // A byte order mark selects UTF-16, which Windows PowerShell writes.
    let (text, _, malformed) = encoding_rs::UTF_8.decode(input);
    if malformed {
        return Err(ParseError::Encoding);
    }
    let json: Result<Vec<Value>, _> = serde_json::Deserializer::from_str(&text).into_iter().collect();
    let mut room = Size {
        values: ALIAS_ROOM.values + text.len(),
        bytes: ALIAS_ROOM.bytes + text.len(),
    };
    // JSON is also YAML, whose reader names the line that is nested too deeply.
    let documents = match json {
        Ok(documents) if documents.iter().all(|document| depth(document) <= MAX_DEPTH) => documents,
        _ => yaml::read(&text, dialect, &mut room)?,
    };
    Ok(documents
        .into_iter()
        .zip(1..)
        .flat_map(|(document, number)| objects(document, number))
        .collect())
}

/// Returns the documents of a rendered chart, or none if the text is invalid. All that is parsed
/// is subtracted from `room`, also before an error.
pub fn read_rendered(text: &str, room: &mut Size) -> Result<Vec<Value>, TooLarge> {
    match yaml::read(text, Dialect::Helm, room) {
        Err(ParseError::TooLarge(error)) => Err(error),
        documents => Ok(documents.unwrap_or_default()),
    }
}

/// Returns the number of lists and objects around the innermost value.
pub fn depth(value: &Value) -> usize {
    let deepest = match value {
        Value::Array(items) => items.iter().map(depth).max(),
        Value::Object(members) => members.values().map(depth).max(),
        _ => None,
    };
    deepest.map_or(0, |deepest| deepest + 1)
}

fn objects(document: Value, number: usize) -> Vec<(Position, Value)> {
    let (items, list) = match document {
        Value::Null => return vec![],
        Value::Array(items) => (items, Map::new()),
        Value::Object(mut list)
            if list
                .get("items")
                .is_some_and(|items| items.is_array() || items.is_null()) =>
        {
            match list.remove("items") {
                Some(Value::Array(items)) => (items, list),
                _ => return vec![],
            }
        }
        object => {
            let position = Position {
                document: number,
                item: None,
            };
            return vec![(position, object)];
        }
    };
    let items = items.into_iter().zip(1..).map(|(mut item, index)| {
        add_type(&mut item, &list);
        let position = Position {
            document: number,
            item: Some(index),
        };
        (position, item)
    });
    items.collect()
}

/// Sets kind and apiVersion of an item. Typed lists such as `IssueList` omit them.
fn add_type(item: &mut Value, list: &Map<String, Value>) {
    let kind = list.get("kind").and_then(Value::as_str);
    if let (Some(item), Some(kind), Some(version)) = (
        item.as_object_mut().filter(|item| !item.contains_key("kind")),
        kind.and_then(|kind| kind.strip_suffix("List"))
            .filter(|kind| !kind.is_empty()),
        list.get("apiVersion"),
    ) {
        item.insert("kind".into(), kind.into());
        item.insert("apiVersion".into(), version.clone());
    }
}

/// Returns kind, namespace and name of an object.
pub fn address(object: &Value) -> Result<Address, Rejection> {
    if !object.is_object() {
        return Err(Rejection::invalid("", "an object is expected"));
    }
    let text = |field: &str| match object.pointer(&format!("/{}", field.replace('.', "/"))) {
        Some(Value::String(text)) => Ok(text.as_str()),
        None | Some(Value::Null) => Ok(""),
        Some(_) => Err(Rejection::invalid(field, "text is expected")),
    };
    let required = |field| match text(field)? {
        "" => Err(Rejection::invalid(field, "is required")),
        text => Ok(text),
    };
    let (kind_name, api_version) = (required("kind")?, required("apiVersion")?);
    let Some(kind) = Kind::from_api(api_version, kind_name) else {
        return Err(Rejection::UnsupportedKind(format!("{kind_name} ({api_version})")));
    };
    let name = required("metadata.name")?;
    if !kind.keeps(name) {
        return Err(Rejection::UnsupportedKind(format!("{kind_name} ({api_version})")));
    }
    let namespace = match text("metadata.namespace")? {
        "" => "default",
        namespace => namespace,
    };
    Ok(Address::new(kind, namespace, name))
}

/// Reason why an object cannot be stored.
#[derive(Debug)]
pub enum Rejection {
    UnsupportedKind(String),
    Invalid(Invalid),
}

impl Rejection {
    pub fn invalid(field: &str, message: &str) -> Self {
        Self::Invalid(Invalid::new(field, message))
    }
}

#[cfg(test)]
mod tests {
    use super::{ParseError, read, read_applied};
    use serde_json::{Value, json};

    fn values(text: &str) -> Vec<Value> {
        let objects = read(text.as_bytes()).expect("a valid manifest");
        objects.into_iter().map(|(_, object)| object).collect()
    }

    #[test]
    fn plain_scalars_match_kubectl() {
        for (text, expected) in [
            ("", json!(null)),
            ("~", json!(null)),
            ("null", json!(null)),
            ("true", json!(true)),
            ("False", json!(false)),
            ("yes", json!("yes")),
            ("Off", json!("Off")),
            ("12", json!(12)),
            ("-7", json!(-7)),
            ("-9223372036854775808", json!(i64::MIN)),
            ("18446744073709551615", json!(u64::MAX)),
            ("0.875", json!(0.875)),
            ("1e+06", json!(1e6)),
            ("12e45678", json!("12e45678")),
            (".inf", json!(".inf")),
            ("1_000", json!("1_000")),
            ("12:30", json!("12:30")),
            ("2026-11-28", json!("2026-11-28")),
            ("706c96c7", json!("706c96c7")),
            ("1.2.3", json!("1.2.3")),
            ("<none>", json!("<none>")),
            ("'12'", json!("12")),
            ("\"true\"", json!("true")),
        ] {
            assert_eq!(values(&format!("x: {text}")), [json!({"x": expected})], "{text}");
        }
    }

    #[test]
    fn comments_and_whitespace_are_ignored() {
        let expected = json!({"a": "b c", "d": ["e", {"f": "g\n  h\n"}], "i": "j"});
        for text in [
            "a:\tb c\t\nd:\n- e\n- f: |\n    g\n      h\ni: j",
            "# x\r\na: b c # y\r\nd:\r\n  - e\r\n  - f: |\r\n      g\r\n        h\r\ni: j  \r\n\r\n",
            "\u{feff}--- # x\na: b\n  c\n\n\nd:\n  - e\n  -   f: |\n        g\n          h\ni:    'j'\n...\n",
            "{a: b c, d: [e, {f: \"g\\n  h\\n\"}], i: j}",
        ] {
            assert_eq!(values(text), std::slice::from_ref(&expected), "{text:?}");
        }
    }

    #[test]
    fn deep_json_is_refused_like_yaml() {
        let nested = |levels: usize| r#"{"a":"#.repeat(levels) + "1" + &"}".repeat(levels);
        assert_eq!(values(&nested(100)).len(), 1);
        let error = read(nested(101).as_bytes()).expect_err("a deep manifest");
        assert!(
            error.to_string().ends_with("more than 100 levels of nesting"),
            "{error}"
        );
    }

    #[test]
    fn aliases_and_tags_match_kubectl() {
        for (text, expected) in [
            ("*a", json!({"x": 1, "z": 1})),
            ("{x: 2, <<: *a, z: 2}", json!({"x": 1, "z": 2})),
            ("{<<: [{x: 3}, *a]}", json!({"x": 3, "z": 1})),
            ("{'<<': 1}", json!({"<<": 1})),
            ("[{&k k: 1}, {*k : 2}]", json!([{"k": 1}, {"k": 2}])),
            ("[!!str 1, !!int '2', !own 3, !!bool yes]", json!(["1", 2, "3", true])),
        ] {
            let objects = read_applied(format!("a: &a {{x: 1, z: 1}}\nb: {text}").as_bytes()).unwrap();
            assert_eq!(objects[0]["b"], expected, "{text}");
        }
    }

    #[test]
    fn aliases_count_against_limits() {
        let error = |text: &str| read_applied(text.as_bytes()).unwrap_err();
        let long = format!("a: &a {}\nb: [{}]", "x".repeat(10_000), "*a,".repeat(2000));
        assert!(matches!(error(&long), ParseError::TooLarge(_)));
        let (open, close) = ("[".repeat(60), "]".repeat(60));
        let deep = format!("a: &a {open}1{close}\nb: {open}*a{close}");
        assert!(error(&deep).to_string().contains("100 levels"));
        assert!(error("a: &a [*a]").to_string().contains("refers to itself"));
    }

    #[test]
    fn objects_have_positions() {
        let objects = read(b"a: 1\n---\nitems:\n- a: 1\n- a: 2\n---\n---\n[a: 3]\n").expect("a valid manifest");
        let positions: Vec<_> = objects.iter().map(|(position, _)| position.to_string()).collect();
        let expected = [
            "document 1",
            "document 2, item 1",
            "document 2, item 2",
            "document 4, item 1",
        ];
        assert_eq!(positions, expected);
    }
}

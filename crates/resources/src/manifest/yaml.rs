//! Builds JSON values from YAML events. serde-saphyr reads the commit `12e45678`, which kubectl
//! prints without quotes, as an infinite number.

use super::{MAX_DEPTH, ParseError};
use crate::limits::Size;
use serde_json::{Map, Number, Value};
use serde_saphyr::granit_parser::{Event, Marker, Parser, ScalarStyle, Span, StrInput};
use std::collections::HashMap;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Dialect {
    Strict,
    /// Has the scalars, aliases and tags of YAML 1.1, and takes the last value of a repeated key.
    Helm,
}

pub(super) fn read(text: &str, dialect: Dialect, room: &mut Size) -> Result<Vec<Value>, ParseError> {
    let mut reader = YamlReader {
        parser: Parser::new_from_str(text),
        dialect,
        room,
        anchors: HashMap::new(),
    };
    let mut documents = Vec::new();
    loop {
        match reader.next()?.0 {
            Event::DocumentStart { .. } => {
                let (event, span) = reader.next()?;
                documents.push(reader.value(event, span.start, 0)?);
            }
            Event::StreamEnd { .. } => return Ok(documents),
            _ => {}
        }
    }
}

struct YamlReader<'a> {
    parser: Parser<'a, StrInput<'a>>,
    dialect: Dialect,
    room: &'a mut Size,
    anchors: HashMap<usize, Value>,
}

impl<'a> YamlReader<'a> {
    fn next(&mut self) -> Result<(Event<'a>, Span), ParseError> {
        match self.parser.next_event() {
            Some(event) => event.map_err(|error| syntax_error(*error.marker(), error.info())),
            None => Err(syntax_error(Marker::default(), "the text ends early")),
        }
    }

    fn value(&mut self, event: Event<'a>, start: Marker, depth: usize) -> Result<Value, ParseError> {
        check_depth(depth, start)?;
        self.room
            .spend(Size::of_text(event.scalar().map_or("", |(text, _)| text)))?;
        let (anchor, is_strict) = (event.anchor_id(), self.dialect == Dialect::Strict);
        let value = match event {
            Event::Scalar { tag: Some(_), .. } if is_strict => {
                return Err(syntax_error(start, "tags are not supported"));
            }
            Event::Scalar {
                value: text,
                tag: Some(tag),
                ..
            } => match tag.core_suffix() {
                Some("bool" | "float" | "int" | "null") => plain_of_helm(&text),
                _ => text.into(),
            },
            Event::Scalar {
                value: text,
                style: ScalarStyle::Plain { .. },
                ..
            } if is_strict => plain(&text),
            Event::Scalar {
                value: text,
                style: ScalarStyle::Plain { .. },
                ..
            } => plain_of_helm(&text),
            Event::Scalar { value: text, .. } => text.into(),
            Event::SequenceStart { .. } => self.sequence(depth)?,
            Event::MappingStart { .. } => self.mapping(depth)?,
            Event::Alias { anchor_id: anchor, .. } => self.alias(anchor, start, depth)?,
            _ => return Err(syntax_error(start, "a value is expected")),
        };
        self.remember(anchor, &value)?;
        Ok(value)
    }

    fn remember(&mut self, anchor: Option<usize>, value: &Value) -> Result<(), ParseError> {
        if let (Some(anchor), Dialect::Helm) = (anchor, self.dialect) {
            self.room.spend(Size::of(value))?;
            self.anchors.insert(anchor, value.clone());
        }
        Ok(())
    }

    fn alias(&mut self, anchor: usize, start: Marker, depth: usize) -> Result<Value, ParseError> {
        if self.dialect == Dialect::Strict {
            return Err(syntax_error(start, "aliases are not supported, repeat the value"));
        }
        let Some(value) = self.anchors.get(&anchor) else {
            return Err(syntax_error(start, "an alias refers to itself"));
        };
        self.room.spend(Size::of(value))?;
        check_depth(depth + super::depth(value), start)?;
        Ok(value.clone())
    }

    fn key(&mut self, event: Event<'a>, start: Marker) -> Result<String, ParseError> {
        let anchor = event.anchor_id();
        let key = match event {
            Event::Scalar { value: text, .. } => text.into(),
            Event::Alias { anchor_id: anchor, .. } => self.alias(anchor, start, 0)?,
            _ => Value::Null,
        };
        self.remember(anchor, &key)?;
        let Value::String(key) = key else {
            return Err(syntax_error(start, "a key must be a string"));
        };
        self.room.spend(Size::of_text(&key))?;
        Ok(key)
    }

    fn sequence(&mut self, depth: usize) -> Result<Value, ParseError> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd { .. }, _) => return Ok(items.into()),
                (event, span) => items.push(self.value(event, span.start, depth + 1)?),
            }
        }
    }

    fn mapping(&mut self, depth: usize) -> Result<Value, ParseError> {
        let mut members = Map::new();
        loop {
            let (event, start) = match self.next()? {
                (Event::MappingEnd { .. }, _) => return Ok(members.into()),
                (event, span) => (event, span.start),
            };
            let is_merge =
                self.dialect == Dialect::Helm && matches!(event.scalar(), Some(("<<", ScalarStyle::Plain { .. })));
            let key = self.key(event, start)?;
            if members.contains_key(&key) && self.dialect == Dialect::Strict {
                return Err(syntax_error(
                    start,
                    format!("duplicate key {key}; is a --- line missing?"),
                ));
            }
            let (event, span) = self.next()?;
            let value = self.value(event, span.start, depth + 1)?;
            if is_merge {
                merge(&mut members, value, start)?;
            } else {
                members.insert(key, value);
            }
        }
    }
}

/// Applies the key `<<`. Unlike the specification, kubectl lets it replace the keys before it.
fn merge(members: &mut Map<String, Value>, value: Value, start: Marker) -> Result<(), ParseError> {
    let sources = match value {
        Value::Array(items) => items,
        single => vec![single],
    };
    for source in sources.into_iter().rev() {
        let Value::Object(source) = source else {
            return Err(syntax_error(start, "<< needs a map or a list of maps"));
        };
        members.extend(source);
    }
    Ok(())
}

fn check_depth(depth: usize, start: Marker) -> Result<(), ParseError> {
    if depth > MAX_DEPTH {
        return Err(syntax_error(start, format!("more than {MAX_DEPTH} levels of nesting")));
    }
    Ok(())
}

fn syntax_error(at: Marker, message: impl Into<String>) -> ParseError {
    ParseError::Syntax {
        line: at.line(),
        column: at.col() + 1,
        message: message.into(),
    }
}

fn plain_of_helm(text: &str) -> Value {
    let octal = (text.strip_prefix('0')).and_then(|digits| u32::from_str_radix(digits.trim_start_matches('o'), 8).ok());
    match text {
        "yes" | "Yes" | "on" | "On" => true.into(),
        "no" | "No" | "off" | "Off" => false.into(),
        _ => octal.map_or_else(|| plain(text), Into::into),
    }
}

fn plain(text: &str) -> Value {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "true" | "True" | "TRUE" => true.into(),
        "false" | "False" | "FALSE" => false.into(),
        _ => serde_json::from_str::<Number>(text).map_or_else(|_| text.into(), Value::Number),
    }
}

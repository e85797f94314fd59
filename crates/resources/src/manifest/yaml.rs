//! Builds JSON values from YAML events. serde-saphyr reads the commit `12e45678`, which kubectl
//! prints without quotes, as an infinite number.

use super::{MAX_DEPTH, ParseError};
use serde_json::{Map, Number, Value};
use serde_saphyr::granit_parser::{self, Event, Marker, Parser, ScalarStyle, Span, StrInput};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Dialect {
    Strict,
    /// Has the scalars of YAML 1.1, and takes the last value of a repeated key.
    Helm,
}

pub(super) fn read(text: &str, dialect: Dialect) -> Result<Vec<Value>, ParseError> {
    let options = granit_parser::options! { emit_comments: false };
    let mut reader = YamlReader(Parser::new_from_str_with_options(text, options), dialect);
    let mut documents = Vec::new();
    loop {
        match reader.next()?.0 {
            Event::DocumentStart(..) => {
                let (event, span) = reader.next()?;
                documents.push(reader.value(event, span.start, 0)?);
            }
            Event::StreamEnd => return Ok(documents),
            _ => {}
        }
    }
}

struct YamlReader<'a>(Parser<'a, StrInput<'a>>, Dialect);

impl<'a> YamlReader<'a> {
    fn next(&mut self) -> Result<(Event<'a>, Span), ParseError> {
        match self.0.next_event() {
            Some(event) => event.map_err(|error| syntax_error(*error.marker(), error.info())),
            None => Ok((Event::StreamEnd, Span::default())),
        }
    }

    fn value(&mut self, event: Event<'a>, start: Marker, depth: usize) -> Result<Value, ParseError> {
        if depth > MAX_DEPTH {
            return Err(syntax_error(start, format!("more than {MAX_DEPTH} levels of nesting")));
        }
        match event {
            Event::Scalar(.., Some(_)) => Err(syntax_error(start, "tags are not supported")),
            Event::Scalar(text, ScalarStyle::Plain, ..) if self.1 == Dialect::Helm => Ok(plain_of_helm(&text)),
            Event::Scalar(text, ScalarStyle::Plain, ..) => Ok(plain(&text)),
            Event::Scalar(text, ..) => Ok(text.into()),
            Event::SequenceStart(..) => self.sequence(depth),
            Event::MappingStart(..) => self.mapping(depth),
            Event::Alias(_) => Err(syntax_error(start, "aliases are not supported, repeat the value")),
            _ => Err(syntax_error(start, "a value is expected")),
        }
    }

    fn sequence(&mut self, depth: usize) -> Result<Value, ParseError> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd, _) => return Ok(items.into()),
                (event, span) => items.push(self.value(event, span.start, depth + 1)?),
            }
        }
    }

    fn mapping(&mut self, depth: usize) -> Result<Value, ParseError> {
        let mut members = Map::new();
        loop {
            let (key, start) = match self.next()? {
                (Event::MappingEnd, _) => return Ok(members.into()),
                (Event::Scalar(key, ..), span) => (key.into_owned(), span.start),
                (_, span) => return Err(syntax_error(span.start, "a key must be a string")),
            };
            if members.contains_key(&key) && self.1 == Dialect::Strict {
                return Err(syntax_error(
                    start,
                    format!("duplicate key {key}; is a --- line missing?"),
                ));
            }
            let (event, span) = self.next()?;
            let value = self.value(event, span.start, depth + 1)?;
            members.insert(key, value);
        }
    }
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

//! Parses recorded YAML. Unlike in a manifest, redacted values and duplicate keys are no errors.

use serde_json::{Map, Number, Value};
use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle, StrInput};
use std::{borrow::Cow, collections::HashMap};

/// Redaction writes `***HIDDEN***` without quotes, which YAML reads as an alias.
const REDACTION: &str = "**";
/// Stands for [`REDACTION`] during parsing. The character is for private use.
const PLACEHOLDER: &str = "\u{f8f0}";
const MAX_DEPTH: usize = 100;
/// Bytes that anchors and aliases may copy. Nested aliases grow exponentially.
const MAX_COPIED_SIZE: usize = 1 << 20;

/// Parses the first document into `value`. After an error, `value` has all that came before it.
pub(super) fn parse(text: &str, value: &mut Value) -> Result<(), String> {
    let is_redacted = text.contains(REDACTION);
    let text = if is_redacted {
        Cow::Owned(text.replace(REDACTION, PLACEHOLDER))
    } else {
        Cow::Borrowed(text)
    };
    let mut builder = Builder {
        parser: Parser::new_from_str(&text),
        is_redacted,
        anchors: HashMap::new(),
        copied_size: 0,
    };
    loop {
        match builder.next()? {
            Event::StreamStart { .. } | Event::DocumentStart { .. } => {}
            Event::StreamEnd { .. } => return Ok(()),
            event => {
                builder.value(event, value, 0)?;
                // A line with too little indentation ends the value early.
                return builder.next().map(drop);
            }
        }
    }
}

struct Builder<'a> {
    parser: Parser<'a, StrInput<'a>>,
    is_redacted: bool,
    /// The anchored values as JSON, whose length is the cost of a copy.
    anchors: HashMap<usize, String>,
    copied_size: usize,
}

impl<'a> Builder<'a> {
    fn next(&mut self) -> Result<Event<'a>, String> {
        match self.parser.next_event() {
            Some(Ok((event, _))) => Ok(event),
            Some(Err(error)) => Err(error.info().to_string()),
            None => Err("the text ends early".to_owned()),
        }
    }

    fn value(&mut self, event: Event<'a>, target: &mut Value, depth: usize) -> Result<(), String> {
        if depth > MAX_DEPTH {
            return Err(format!("more than {MAX_DEPTH} levels of nesting"));
        }
        let anchor = match event {
            Event::Scalar {
                value: text,
                style,
                anchor_id: anchor,
                tag,
                ..
            } => {
                let typed = (matches!(style, ScalarStyle::Plain { .. }) && tag.is_none()).then(|| typed_scalar(&text));
                *target = typed.flatten().unwrap_or_else(|| self.restore(text).into());
                anchor
            }
            Event::SequenceStart { anchor_id: anchor, .. } => {
                let mut items = Vec::new();
                let result = self.sequence(&mut items, depth);
                *target = items.into();
                result.map(|()| anchor)?
            }
            Event::MappingStart { anchor_id: anchor, .. } => {
                let mut members = Map::new();
                let result = self.mapping(&mut members, depth);
                *target = members.into();
                result.map(|()| anchor)?
            }
            Event::Alias { anchor_id: anchor, .. } => {
                let json = self.anchors.get(&anchor).ok_or("an alias refers to itself")?;
                *target = serde_json::from_str(json).map_err(|error| error.to_string())?;
                self.copied_size += json.len();
                0
            }
            _ => return Err("a value is expected".to_owned()),
        };
        if anchor != 0 {
            let json = target.to_string();
            self.copied_size += json.len();
            self.anchors.insert(anchor, json);
        }
        if self.copied_size > MAX_COPIED_SIZE {
            return Err("its aliases are too large".to_owned());
        }
        Ok(())
    }

    fn sequence(&mut self, items: &mut Vec<Value>, depth: usize) -> Result<(), String> {
        loop {
            let event = self.next()?;
            if matches!(event, Event::SequenceEnd { .. }) {
                return Ok(());
            }
            let mut item = Value::Null;
            self.value(event, &mut item, depth + 1)?;
            items.push(item);
        }
    }

    /// Reads the members of a mapping. Of duplicate keys the last one counts, as in kubectl.
    fn mapping(&mut self, members: &mut Map<String, Value>, depth: usize) -> Result<(), String> {
        loop {
            let key = match self.next()? {
                Event::MappingEnd { .. } => return Ok(()),
                Event::Scalar { value: key, .. } => self.restore(key),
                _ => return Err("a key must be a string".to_owned()),
            };
            let event = self.next()?;
            self.value(event, members.entry(key).or_insert(Value::Null), depth + 1)?;
        }
    }

    fn restore(&self, text: Cow<'_, str>) -> String {
        if self.is_redacted {
            text.replace(PLACEHOLDER, REDACTION)
        } else {
            text.into_owned()
        }
    }
}

/// Returns the value of an unquoted scalar that is not text. The commit `12e45678` is text.
fn typed_scalar(text: &str) -> Option<Value> {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => Some(Value::Null),
        "true" | "True" | "TRUE" => Some(true.into()),
        "false" | "False" | "FALSE" => Some(false.into()),
        _ if text.starts_with(|c: char| c.is_ascii_digit() || c == '-') => {
            text.parse::<Number>().ok().map(Value::Number)
        }
        _ => None,
    }
}

//! The setting `body_template`: JSON with placeholders such as `{{title | markdown | 200}}`.
//!
//! Placeholders stand inside the strings of the parsed JSON. So no value can change the structure.

use crate::{
    InvalidSettings,
    settings::{Settings, invalid},
    text::{break_mentions, cut},
};
use opsdeck_api::{Phrase, phrase};
use serde_json::Value;

pub(super) const KEY: &str = "body_template";
const EXAMPLE: &str = r#"{"text": "{{title}}"}"#;
const MAX_TEMPLATE_BYTES: usize = 8000;
/// Limits the size of a body.
const MAX_PLACEHOLDERS: usize = 40;
/// `text`, and the members of the default body.
const NAMES: [&str; 31] = [
    "title",
    "text",
    "url",
    "approvalUrl",
    "body",
    "event",
    "id",
    "cluster",
    "timestamp",
    "severity",
    "color",
    "state",
    "number",
    "issueName",
    "issueNamespace",
    "namespace",
    "resource",
    "owner",
    "onCall",
    "impact",
    "cause",
    "certainty",
    "correction",
    "evidence",
    "clues",
    "ruledOut",
    "changes",
    "otherChanges",
    "fix",
    "approvedBy",
    "outage",
];
const LINKS: [&str; 2] = ["url", "approvalUrl"];
/// These characters start formatting, links, emoji, entities or mentions in some dialect.
const MARKDOWN_CHARACTERS: &str = "\\`*_~|[]()<>#&!+-=:$";

pub(super) struct Template(Value);

struct Placeholder<'a> {
    name: &'a str,
    markup: Markup,
    /// In UTF-16 units after escaping, which is the strictest reading of "characters".
    max_length: usize,
}

#[derive(Clone, Copy)]
enum Markup {
    Plain,
    Markdown,
    Html,
}

// === impl Template ===

impl Template {
    /// Returns None if the channel has no template.
    pub(super) fn read(settings: Settings<'_>) -> Result<Option<Self>, InvalidSettings> {
        let Some(text) = settings.optional(KEY) else {
            return Ok(None);
        };
        if text.len() > MAX_TEMPLATE_BYTES {
            return Err(invalid(KEY, phrase!("must have at most {MAX_TEMPLATE_BYTES} bytes")));
        }
        let template: Value = settings.json(KEY, EXAMPLE)?;
        if !template.is_object() && !template.is_array() {
            return Err(invalid(KEY, phrase!("must be a JSON object such as {EXAMPLE}")));
        }
        let mut count = 0;
        let mut counted = |_: &Placeholder<'_>| {
            count += 1;
            String::new()
        };
        fill(&template, &mut counted).map_err(|problem| invalid(KEY, problem))?;
        if count > MAX_PLACEHOLDERS {
            return Err(invalid(
                KEY,
                phrase!("must have at most {MAX_PLACEHOLDERS} placeholders"),
            ));
        }
        Ok(Some(Self(template)))
    }

    /// `values` has a member for each placeholder that is not empty.
    pub(super) fn body(&self, values: &Value) -> Value {
        let mut replace = |placeholder: &Placeholder<'_>| placeholder.format(&values[placeholder.name]);
        // `read` has accepted the same placeholders.
        fill(&self.0, &mut replace).unwrap_or_default()
    }
}

/// Replaces the placeholders in one pass, so that a value cannot contain one.
fn fill(template: &Value, replace: &mut dyn FnMut(&Placeholder<'_>) -> String) -> Result<Value, Phrase> {
    match template {
        Value::String(text) => fill_text(text, replace).map(Value::String),
        Value::Array(items) => items.iter().map(|item| fill(item, replace)).collect(),
        Value::Object(members) if members.keys().any(|name| name.contains("{{")) => {
            Err("has a placeholder in the name of a member. Use placeholders only in values".into())
        }
        Value::Object(members) => {
            let filled = (members.iter()).map(|(name, value)| Ok((name.clone(), fill(value, replace)?)));
            filled.collect()
        }
        other => Ok(other.clone()),
    }
}

fn fill_text(mut rest: &str, replace: &mut dyn FnMut(&Placeholder<'_>) -> String) -> Result<String, Phrase> {
    let mut filled = String::new();
    while let Some((before, after)) = rest.split_once("{{") {
        let (inner, after) = after
            .split_once("}}")
            .ok_or("has a placeholder without }} at its end")?;
        filled += before;
        filled += &replace(&Placeholder::parse(inner)?);
        rest = after;
    }
    Ok(filled + rest)
}

// === impl Placeholder ===

impl<'a> Placeholder<'a> {
    fn parse(text: &'a str) -> Result<Self, Phrase> {
        let mut parts = text.split('|').map(str::trim);
        let name = parts.next().unwrap_or_default();
        if !NAMES.contains(&name) {
            let names = NAMES.join(", ");
            return Err(phrase!("has an unknown placeholder. Use one of: {names}"));
        }
        let (mut markup, mut max_length) = (Markup::Plain, usize::MAX);
        for option in parts {
            match (option, option.parse::<usize>()) {
                ("markdown", _) => markup = Markup::Markdown,
                ("html", _) => markup = Markup::Html,
                (_, Ok(length @ 1..)) => max_length = length,
                _ => {
                    return Err(phrase!(
                        "has an unknown option for {name}. Use markdown, html or a length"
                    ));
                }
            }
        }
        Ok(Self {
            name,
            markup,
            max_length,
        })
    }

    fn format(&self, value: &Value) -> String {
        if LINKS.contains(&self.name) {
            // A part of a link would lead nowhere.
            let link = self.markup.escape(value.as_str().unwrap_or_default());
            return if link.len() <= self.max_length {
                link
            } else {
                String::new()
            };
        }
        let text = match value {
            Value::Array(lines) => lines.iter().filter_map(Value::as_str).collect::<Vec<_>>().join("\n"),
            value => value.as_str().unwrap_or_default().to_owned(),
        };
        // Cutting comes first, so that no escape sequence is cut in half.
        let text = cut(&break_mentions(&text), self.max_length, self.markup.width());
        self.markup.escape(&text)
    }
}

// === impl Markup ===

impl Markup {
    fn escape(self, text: &str) -> String {
        text.chars().map(|c| self.escape_character(c)).collect()
    }

    fn escape_character(self, c: char) -> String {
        match (self, c) {
            (Self::Markdown, c) if MARKDOWN_CHARACTERS.contains(c) => format!("\\{c}"),
            (Self::Html, '&') => "&amp;".into(),
            (Self::Html, '<') => "&lt;".into(),
            (Self::Html, '>') => "&gt;".into(),
            (Self::Html, '"') => "&quot;".into(),
            (Self::Html, '\'') => "&#39;".into(),
            (_, c) => c.into(),
        }
    }

    fn width(self) -> fn(char) -> usize {
        match self {
            Self::Plain => char::len_utf16,
            Self::Markdown => |c| Self::Markdown.escape_character(c).encode_utf16().count(),
            Self::Html => |c| Self::Html.escape_character(c).encode_utf16().count(),
        }
    }
}

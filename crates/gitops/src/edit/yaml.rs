//! YAML documents as trees whose nodes know their place in the text.

use crate::differences::text;
use opsdeck_remediation::PathSegment;
use opsdeck_resources::limits::{self, MAX_VALUES, Size};
use serde_json::Value;
use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle, Span, StrInput, StructureStyle};
use std::{collections::HashSet, ops::Range};

/// Limits the recursion. Manifests with schemas reach about half of it.
pub(crate) const MAX_DEPTH: usize = 100;

#[derive(Debug)]
pub(crate) struct Node {
    pub content: Content,
    /// The bytes of the node, without anchor, tag and the comments after it.
    pub range: Range<usize>,
    pub line: usize,
    /// The node is a collection in brackets or braces.
    pub is_flow: bool,
    /// An alias repeats the node.
    pub is_shared: bool,
}

#[derive(Debug)]
pub(crate) enum Content {
    Scalar(String, ScalarStyle),
    Mapping(Vec<(Node, Node)>),
    Sequence(Vec<Node>),
    /// Aliases are not resolved, because the value does not stand there.
    Alias,
}

/// Measures a file without building its values. Counting ends at an error, or above the limit.
pub(crate) fn size(text: &str) -> Size {
    let events = Parser::new_from_str(text.trim_start_matches('\u{feff}')).map_while(Result::ok);
    let values = events.filter(|(event, _)| event.is_node()).take(MAX_VALUES + 1).count();
    Size {
        values,
        bytes: text.len(),
    }
}

/// Returns the documents of a file with resolved aliases, or None if it is invalid or too large.
pub(crate) fn resolved(text: &str) -> Option<Vec<Value>> {
    serde_saphyr::from_multiple_with_options(text, limits::yaml_options()).ok()
}

/// Returns the documents of a file, or None if it is invalid or too large.
pub(crate) fn parse(text: &str) -> Option<Vec<Node>> {
    let content = text.trim_start_matches('\u{feff}');
    // The text is parsed twice, because a stored event takes four times the memory of a node.
    let (mut aliased, mut values) = (HashSet::new(), 0);
    for next in Parser::new_from_str(content) {
        let (event, _) = next.ok()?;
        values += usize::from(event.is_node());
        if values > MAX_VALUES {
            return None;
        }
        aliased.extend(event.alias_id());
    }
    let mut builder = Builder {
        text,
        offset: text.len() - content.len(),
        aliased,
        events: Parser::new_from_str(content),
    };
    let mut documents = Vec::new();
    while let Some(Ok((event, _))) = builder.events.next() {
        if matches!(event, Event::DocumentStart { .. }) {
            let root = builder.next_event()?;
            documents.push(builder.node(root, 0)?);
        }
    }
    Some(documents)
}

struct Builder<'a> {
    text: &'a str,
    /// The length of the byte order mark.
    offset: usize,
    aliased: HashSet<usize>,
    events: Parser<'a, StrInput<'a>>,
}

// === impl Builder ===

impl<'a> Builder<'a> {
    /// Returns the next start of a node or end of a collection.
    fn next_event(&mut self) -> Option<(Event<'a>, Span)> {
        let mut events = self.events.by_ref().map_while(Result::ok);
        events.find(|(event, _)| event.is_node() || is_end(event))
    }

    fn range(&self, span: Span) -> Option<Range<usize>> {
        let range = span.byte_range()?;
        let start = range.start + self.offset;
        let content = self.text.get(start..range.end + self.offset)?;
        Some(start..start + content.trim_end().len())
    }

    fn node(&mut self, (event, span): (Event<'a>, Span), depth: usize) -> Option<Node> {
        let mut node = Node {
            content: Content::Alias,
            range: self.range(span)?,
            line: span.start.line(),
            is_flow: false,
            is_shared: event.anchor_id().is_some_and(|id| self.aliased.contains(&id)),
        };
        match event {
            Event::Scalar { value: text, style, .. } => node.content = Content::Scalar(text.into_owned(), style),
            Event::SequenceStart { style, .. } => {
                node.content = Content::Sequence(self.children(&mut node, style, depth)?)
            }
            Event::MappingStart { style, .. } => {
                let mut children = self.children(&mut node, style, depth)?.into_iter();
                let entries = std::iter::from_fn(|| children.next().zip(children.next()));
                let mut entries: Vec<_> = entries.collect();
                entries.shrink_to_fit();
                node.content = Content::Mapping(entries);
            }
            _ => {}
        }
        Some(node)
    }

    /// Reads the nodes up to the end of a collection, and extends its range over them.
    fn children(&mut self, parent: &mut Node, style: StructureStyle, depth: usize) -> Option<Vec<Node>> {
        parent.is_flow = style == StructureStyle::Flow;
        let mut children = Vec::new();
        loop {
            let (event, span) = self.next_event().filter(|_| depth < MAX_DEPTH)?;
            if is_end(&event) {
                if parent.is_flow {
                    parent.range.end = self.range(span)?.end;
                }
                // Spare capacity would take four times the memory of a list with one item.
                children.shrink_to_fit();
                return Some(children);
            }
            let child = self.node((event, span), depth + 1)?;
            // A missing value can have the position of the next token.
            if !child.range.is_empty() {
                parent.range.end = child.range.end;
            }
            children.push(child);
        }
    }
}

fn is_end(event: &Event<'_>) -> bool {
    matches!(event, Event::SequenceEnd { .. } | Event::MappingEnd { .. })
}

// === impl Node ===

impl Node {
    pub(crate) fn text(&self) -> Option<&str> {
        match &self.content {
            Content::Scalar(text, _) => Some(text),
            _ => None,
        }
    }

    pub(crate) fn entries(&self) -> &[(Node, Node)] {
        match &self.content {
            Content::Mapping(entries) => entries,
            _ => &[],
        }
    }

    pub(crate) fn items(&self) -> &[Node] {
        match &self.content {
            Content::Sequence(items) => items,
            _ => &[],
        }
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Node> {
        let entry = self.entries().iter().find(|(key, _)| key.text() == Some(name));
        entry.map(|(_, value)| value)
    }

    /// Returns the text of an entry, unless it is empty or null.
    pub(crate) fn string(&self, name: &str) -> Option<&str> {
        let node = self.get(name).filter(|node| !node.is_null())?;
        node.text().filter(|text| !text.is_empty())
    }

    /// Returns the position of the entry or item that a segment selects.
    pub(crate) fn position(&self, segment: &PathSegment) -> Option<usize> {
        match segment {
            PathSegment::Key(name) => self.entries().iter().position(|(key, _)| key.text() == Some(name)),
            PathSegment::Index(index) => (*index < self.items().len()).then_some(*index),
            PathSegment::Item { key, value } => {
                let value = text(value);
                self.items().iter().position(|item| item.string(key) == Some(&value))
            }
        }
    }

    pub(crate) fn child(&self, segment: &PathSegment) -> Option<&Node> {
        let position = self.position(segment)?;
        let entry = self.entries().get(position).map(|(_, value)| value);
        entry.or(self.items().get(position))
    }

    pub(crate) fn at(&self, path: &[PathSegment]) -> Option<&Node> {
        path.iter().try_fold(self, Self::child)
    }

    pub(crate) fn is_null(&self) -> bool {
        matches!(&self.content, Content::Scalar(text, ScalarStyle::Plain { .. }) if ["", "~", "null"].contains(&text.as_str()))
    }

    /// Returns whether the node can be the source of a value in the cluster. The API server adds
    /// defaults to objects.
    pub(crate) fn describes(&self, value: &Value) -> bool {
        match (&self.content, value) {
            (Content::Mapping(entries), Value::Object(members)) => {
                let has = |key: &Node, node: &Node| Some(node.describes(members.get(key.text()?)?));
                let all_fit = entries
                    .iter()
                    .all(|(key, node)| has(key, node).unwrap_or(node.is_null()));
                all_fit && entries.is_empty() == members.is_empty()
            }
            (Content::Sequence(items), Value::Array(values)) => {
                items.len() == values.len() && items.iter().zip(values).all(|(item, value)| item.describes(value))
            }
            (Content::Scalar(own, _), Value::Bool(_) | Value::Number(_) | Value::String(_)) => {
                *own == text(value) || is_same_quantity(own, &text(value))
            }
            _ => false,
        }
    }

    pub(crate) fn to_value(&self) -> Value {
        match &self.content {
            _ if self.is_null() => Value::Null,
            Content::Scalar(text, ScalarStyle::Plain { .. }) => text.parse().unwrap_or_else(|_| text.as_str().into()),
            Content::Scalar(text, _) => text.as_str().into(),
            Content::Sequence(items) => items.iter().map(Self::to_value).collect(),
            Content::Mapping(entries) => {
                let members = entries.iter();
                members
                    .map(|(key, value)| (key.text().unwrap_or_default(), value.to_value()))
                    .collect()
            }
            Content::Alias => "*".into(),
        }
    }
}

/// The API server rewrites `0.5` as `500m`, and `1024Mi` as `1Gi`.
pub(crate) fn is_same_quantity(written: &str, stored: &str) -> bool {
    let amount = opsdeck_diagnosis::quantity::millicores;
    // Without a unit, `1.10` and `1.1` are more likely two versions.
    let has_unit = |text: &str| text.ends_with(|last: char| last.is_ascii_alphabetic());
    (has_unit(written) || has_unit(stored)) && amount(written).is_some_and(|own| amount(stored) == Some(own))
}

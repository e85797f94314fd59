//! Sets one field in the text of a YAML file, and leaves all other bytes as they are.

use super::{
    render,
    yaml::{self, Content, Node},
};
use opsdeck_api::Phrased;
use opsdeck_remediation::PathSegment;
use serde_json::{Value, json};
use serde_saphyr::granit_parser::ScalarStyle;
use std::ops::Range;

#[derive(Debug, Phrased, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("a YAML alias shares it with other fields")]
    Shared,
    #[error("SOPS has encrypted and signed the file")]
    Encrypted,
    #[error("the edit would change other fields, too")]
    Layout,
}

/// Bytes of the text, and their replacement.
type Splice = (Range<usize>, String);

/// Returns the text with a new value at `path` of a document. None removes the field.
pub(super) fn set(
    text: &str,
    document: usize,
    path: &[PathSegment],
    value: Option<&Value>,
) -> Result<String, Obstacle> {
    let documents = yaml::parse(text).ok_or(Obstacle::Layout)?;
    if let Some(filled) = value.and_then(|value| fill_empty(text, &documents, &nest(path, value)?)) {
        return Ok(filled);
    }
    let root = documents.get(document).ok_or(Obstacle::Layout)?;
    if root.get("sops").is_some() {
        return Err(Obstacle::Encrypted);
    }
    let nodes: Vec<_> = (0..=path.len()).map_while(|depth| root.at(&path[..depth])).collect();
    // A new key would hide the one that a merge key brings.
    let hides_merged = nodes.len() <= path.len() && nodes.last().is_some_and(|node| node.get("<<").is_some());
    if hides_merged
        || nodes
            .iter()
            .any(|node| node.is_shared || matches!(node.content, Content::Alias))
    {
        return Err(Obstacle::Shared);
    }
    let (range, replacement) = Editor { text }.splice(&nodes, path, value).ok_or(Obstacle::Layout)?;
    let (before, after) = text
        .get(..range.start)
        .zip(text.get(range.end..))
        .ok_or(Obstacle::Layout)?;
    let edited = [before, &replacement, after].concat();

    let mut expected: Vec<_> = documents.iter().map(Node::to_value).collect();
    assign(&mut expected[document], root, path, value).ok_or(Obstacle::Layout)?;
    let actual = yaml::parse(&edited).ok_or(Obstacle::Layout)?;
    let is_as_expected = actual.iter().map(Node::to_value).eq(expected);
    is_as_expected.then_some(edited).ok_or(Obstacle::Layout)
}

/// Gives a file without any values its first ones. Returns None for other files.
fn fill_empty(text: &str, documents: &[Node], content: &Value) -> Option<String> {
    let comments = match documents {
        [root] if root.is_flow && root.to_value() == json!({}) => {
            [text.get(..root.range.start)?, text.get(root.range.end..)?].concat()
        }
        _ if documents.iter().all(Node::is_null) => text.to_owned(),
        _ => return None,
    };
    let lines = comments
        .trim_end()
        .lines()
        .map(str::to_owned)
        .chain(render::block(content));
    let filled: String = lines.map(|line| line + Editor { text }.newline()).collect();
    matches!(&yaml::parse(&filled)?[..], [root] if root.to_value() == *content).then_some(filled)
}

/// Makes the change in the data of `node`, as a reference for the change of its text.
fn assign(data: &mut Value, node: &Node, path: &[PathSegment], value: Option<&Value>) -> Option<()> {
    let Some((segment, rest)) = path.split_first().filter(|_| !node.is_null()) else {
        *data = nest(path, value?)?;
        return Some(());
    };
    let is_removal = rest.is_empty() && value.is_none();
    match (data, segment, node.position(segment)) {
        (Value::Object(members), PathSegment::Key(name), Some(_)) if is_removal => drop(members.remove(name)),
        (Value::Object(members), PathSegment::Key(name), Some(_)) => {
            assign(members.get_mut(name)?, node.child(segment)?, rest, value)?;
        }
        (Value::Object(members), _, None) => members.extend(nest(path, value?)?.as_object()?.clone()),
        (Value::Array(items), _, Some(index)) if is_removal => drop(items.remove(index)),
        (Value::Array(items), _, Some(index)) => assign(items.get_mut(index)?, node.child(segment)?, rest, value)?,
        (Value::Array(items), _, None) => items.extend(nest(path, value?)?.as_array()?.clone()),
        _ => return None,
    }
    Some(())
}

/// Returns the smallest collection that has `value` at `path`.
fn nest(path: &[PathSegment], value: &Value) -> Option<Value> {
    path.iter()
        .rev()
        .try_fold(value.clone(), |mut inner, segment| match segment {
            PathSegment::Key(name) => Some(json!({ name: inner })),
            PathSegment::Item { key, value } => {
                inner.as_object_mut()?.insert(key.clone(), value.clone());
                Some(json!([inner]))
            }
            PathSegment::Index(_) => None,
        })
}

struct Editor<'a> {
    text: &'a str,
}

impl Editor<'_> {
    /// `nodes` are the root and the nodes along `path`, as far as they exist.
    fn splice(&self, nodes: &[&Node], path: &[PathSegment], value: Option<&Value>) -> Option<Splice> {
        let (existing, missing) = path.split_at(nodes.len() - 1);
        let (node, parents) = nodes.split_last()?;
        let Some(value) = value else {
            let (parent, index) = (parents.last()?, parents.last()?.position(path.last()?)?);
            return match (parent.entries().len(), parent.items().len()) {
                (1, _) => self.replace(parents, existing.split_last()?.1, &json!({})),
                (_, 1) => self.replace(parents, existing.split_last()?.1, &json!([])),
                _ => self.remove(parent, index),
            };
        };
        let value = nest(missing, value)?;
        if missing.is_empty() || self.members(node)?.is_empty() {
            self.replace(nodes, existing, &value)
        } else {
            self.append(node, &value)
        }
    }

    /// Replaces the last of `nodes`, which is at `path`.
    fn replace(&self, nodes: &[&Node], path: &[PathSegment], value: &Value) -> Option<Splice> {
        let [.., parent, node] = nodes else {
            return None;
        };
        let is_scalar = !value.is_array() && !value.is_object();
        let has_members = !self.members(node)?.is_empty();
        match (&node.content, value) {
            (Content::Scalar(old, ScalarStyle::Literal { .. }), Value::String(new)) if is_similar_block(old, new) => {
                return self.replace_block_text(node, new);
            }
            (Content::Scalar(_, ScalarStyle::Literal { .. } | ScalarStyle::Folded { .. }), _) => {}
            (Content::Scalar(_, style), _) if is_scalar && !node.is_null() => {
                return Some((node.range.clone(), render::inline(value, *style)));
            }
            _ if parent.is_flow || (node.is_flow && has_members) => {
                return Some((node.range.clone(), render::inline(value, ScalarStyle::plain())));
            }
            (Content::Sequence(_), Value::Array(new)) if has_members && !new.is_empty() => {
                return self.replace_items(node, new);
            }
            _ => {}
        }
        let member = self.members(parent)?.get(parent.position(path.last()?)?)?.clone();
        let lines = match path.last()? {
            PathSegment::Key(name) => render::entry(name, value),
            _ => render::item(value),
        };
        let replacement = lines.join(&self.line_break(member.start));
        Some((member, replacement))
    }

    fn replace_block_text(&self, node: &Node, new: &str) -> Option<Splice> {
        let start = self.line_start(node.range.start);
        let first_line = &self.text[start..];
        let indent = &first_line[..first_line.find(|character| character != ' ')?];
        let lines = new.lines().map(|line| match line {
            "" => String::new(),
            line => format!("{indent}{line}"),
        });
        Some((start..node.range.end, lines.collect::<Vec<_>>().join(self.newline())))
    }

    /// Keeps the equal items at both ends of a list, with their comments.
    fn replace_items(&self, list: &Node, new: &[Value]) -> Option<Splice> {
        let (old, ranges) = (list.items(), self.members(list)?);
        let is_equal = |(old, new): &(&Node, &Value)| old.to_value() == **new;
        let head = old.iter().zip(new).take_while(is_equal).count();
        let from_the_end = old[head..].iter().rev().zip(new[head..].iter().rev());
        let tail = from_the_end.take_while(is_equal).count();
        let lines: Vec<_> = new[head..new.len() - tail].iter().flat_map(render::item).collect();
        let line_break = self.line_break(ranges.first()?.start);
        let added = lines.join(&line_break);
        Some(match &ranges[head..old.len() - tail] {
            [] if head == 0 => (ranges[0].start..ranges[0].start, added + &line_break),
            [] => self.after_line(ranges[head - 1].end, line_break + &added),
            replaced => {
                let range = replaced.first()?.start..replaced.last()?.end;
                if lines.is_empty() {
                    (self.whole_lines(range), added)
                } else {
                    (range, added)
                }
            }
        })
    }

    /// Adds the members of `value` to the end of a collection.
    fn append(&self, collection: &Node, value: &Value) -> Option<Splice> {
        let members = self.members(collection)?;
        let (first, last) = (members.first()?, members.last()?);
        if collection.is_flow {
            let bracketed = render::inline(value, ScalarStyle::plain());
            return Some((last.end..last.end, format!(", {}", &bracketed[1..bracketed.len() - 1])));
        }
        let line_break = self.line_break(first.start);
        let lines = render::block(value).join(&line_break);
        Some(self.after_line(last.end, line_break + &lines))
    }

    /// Removes a member of a collection that has others.
    fn remove(&self, collection: &Node, index: usize) -> Option<Splice> {
        let members = self.members(collection)?;
        let member = members.get(index)?;
        let starts_line = self.text[self.line_start(member.start)..member.start].trim().is_empty();
        let range = match members.get(index + 1) {
            _ if starts_line && !collection.is_flow => self.whole_lines(member.clone()),
            Some(next) => member.start..next.start,
            None => members.get(index.checked_sub(1)?)?.end..member.end,
        };
        Some((range, String::new()))
    }

    /// Returns the bytes of each entry from its key on, and of each item from its dash on.
    fn members(&self, collection: &Node) -> Option<Vec<Range<usize>>> {
        let entries = collection
            .entries()
            .iter()
            .map(|(key, value)| match value.range.is_empty() {
                true => Some(key.range.start..key.range.end + self.text[key.range.end..].find(':')? + 1),
                false => Some(key.range.start..value.range.end),
            });
        let items = collection.items().iter().map(|item| match collection.is_flow {
            true => Some(item.range.clone()),
            false => Some(self.dash_before(item)?..item.range.end),
        });
        entries.chain(items).collect()
    }

    fn dash_before(&self, item: &Node) -> Option<usize> {
        let mut end = item.range.start;
        // Comments, an anchor or the header of a block of text can stand between dash and item.
        loop {
            let start = self.line_start(end);
            let line = &self.text[start..end];
            if line.trim_start().starts_with('-') {
                return Some(start + line.find('-')?);
            }
            end = start.checked_sub(1)?;
        }
    }

    fn after_line(&self, position: usize, insertion: String) -> Splice {
        let end = self.line_end(position);
        (end..end, insertion)
    }

    /// Extends a range over the line break before it and the comment after it.
    fn whole_lines(&self, range: Range<usize>) -> Range<usize> {
        self.line_start(range.start).saturating_sub(self.newline().len())..self.line_end(range.end)
    }

    /// Returns a line break with the indentation that aligns the next line with `position`.
    fn line_break(&self, position: usize) -> String {
        format!("{}{}", self.newline(), " ".repeat(position - self.line_start(position)))
    }

    fn line_start(&self, position: usize) -> usize {
        self.text[..position].rfind('\n').map_or(0, |index| index + 1)
    }

    fn line_end(&self, position: usize) -> usize {
        let rest = &self.text[position..];
        position + rest.find(['\r', '\n']).unwrap_or(rest.len())
    }

    fn newline(&self) -> &'static str {
        if self.text.contains("\r\n") { "\r\n" } else { "\n" }
    }
}

/// Returns whether the header of a block of text, such as `|-`, fits the new text too.
fn is_similar_block(old: &str, new: &str) -> bool {
    let starts_with_word = |text: &str| text.starts_with(|first: char| !first.is_whitespace());
    starts_with_word(old) && starts_with_word(new) && old[old.trim_end().len()..] == new[new.trim_end().len()..]
}

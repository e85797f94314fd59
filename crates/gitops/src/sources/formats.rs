//! Finds the files that a template reads with `.Files.Get (printf …)`.

use super::{Tree, paths, target::Target};
use crate::differences::text;
use serde_json::Value;
use std::collections::BTreeSet;

/// A path with placeholders such as `%s`.
#[derive(Clone, Debug)]
pub(crate) struct Format {
    path: String,
    /// The arguments up to the first one in parentheses.
    arguments: Vec<String>,
}

impl Format {
    pub(super) fn new(path: String, arguments: &str) -> Self {
        let plain = arguments.split(['(', ')', '|', '}']).next().unwrap_or_default();
        let arguments = plain.split_whitespace().map(str::to_owned).collect();
        Self { path, arguments }
    }

    /// Returns the files of the target. An argument outside `.Values` is a wildcard, which must
    /// match the name of the target, or else one of the words in its own values.
    pub(super) fn files<'a>(
        &self,
        values: &Value,
        own: &BTreeSet<&str>,
        target: &Target<'_>,
        tree: &'a Tree,
    ) -> Vec<&'a str> {
        let literal = |part: &str| regex::escape(part).replace(r"\*\*", ".*").replace(r"\*", "[^/]*");
        let mut parts = self.path.split('%');
        let mut pattern = literal(parts.next().unwrap_or_default());
        for (index, part) in parts.enumerate() {
            let keys = self.arguments.get(index).and_then(|it| it.split_once(".Values"));
            let value = keys.and_then(|(_, keys)| values.pointer(&keys.replace('.', "/")));
            pattern += &value.map_or("([^/]+)".into(), |value| regex::escape(&text(value)));
            pattern += &literal(part.get(1..).unwrap_or_default());
        }
        let pattern = paths::anchored(&pattern);
        let ranked = Vec::from_iter(tree.paths.iter().filter_map(|path| {
            let captures = pattern.as_ref()?.captures(path)?;
            let parts = captures.iter().skip(1).flatten().map(|part| match part.as_str() {
                part if target.is_named_by(part) || part == target.object.namespace => Some(1),
                part => own.contains(part).then_some(0),
            });
            Some((parts.sum::<Option<usize>>()?, path.as_str()))
        }));
        let best = ranked.iter().map(|(rank, _)| *rank).max();
        (ranked
            .into_iter()
            .filter(|(rank, _)| Some(*rank) == best)
            .map(|(_, path)| path))
        .collect()
    }
}

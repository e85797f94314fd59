//! The field `namespaces`, which limits an API key or a group.

use serde::{Deserialize, Deserializer};
use serde_json::Value;

const MAX_NAME_BYTES: usize = 63;

/// The field as it was written. A blank value differs from a missing field, because it must not
/// stand for all namespaces.
#[derive(Debug, Default)]
pub(super) enum NamespacesField {
    #[default]
    Missing,
    Present(Value),
}

/// The messages quote nothing, because a misplaced line can contain a key.
#[derive(Debug, Eq, PartialEq, thiserror::Error)]
pub enum InvalidNamespaces {
    #[error("namespaces must be a list such as [shop-*, edge]; remove the field for a cluster-wide role")]
    NotAList,
    #[error("namespaces is empty: name a namespace, or remove the field for a cluster-wide role")]
    Empty,
    #[error("item {0} of namespaces must be a text of up to 63 lowercase letters, digits, `-` and `*`")]
    Pattern(usize),
}

impl<'de> Deserialize<'de> for NamespacesField {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Value::deserialize(deserializer).map(Self::Present)
    }
}

impl NamespacesField {
    /// Returns the patterns, or None for a cluster-wide role.
    pub(super) fn into_patterns(self) -> Result<Option<Vec<String>>, InvalidNamespaces> {
        let items = match self {
            Self::Missing => return Ok(None),
            Self::Present(Value::Array(items)) => items,
            Self::Present(_) => return Err(InvalidNamespaces::NotAList),
        };
        let texts = items.iter().map(|item| item.as_str().unwrap_or_default().to_owned());
        let patterns: Vec<_> = texts.collect();
        check_patterns(&patterns)?;
        Ok(Some(patterns))
    }
}

/// Checks names of namespaces, in which `*` stands for any text.
pub fn check_patterns(patterns: &[String]) -> Result<(), InvalidNamespaces> {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '*');
    let is_valid = |text: &String| (1..=MAX_NAME_BYTES).contains(&text.len()) && text.chars().all(is_allowed);
    match patterns.iter().position(|pattern| !is_valid(pattern)) {
        Some(index) => Err(InvalidNamespaces::Pattern(index + 1)),
        None if patterns.is_empty() => Err(InvalidNamespaces::Empty),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::{InvalidNamespaces::*, *};

    fn parse(yaml: &str) -> Result<Option<Vec<String>>, InvalidNamespaces> {
        #[derive(Deserialize)]
        struct Entry {
            #[serde(default)]
            namespaces: NamespacesField,
        }
        let entry: Entry = serde_saphyr::from_str(yaml).unwrap();
        entry.namespaces.into_patterns()
    }

    #[test]
    fn only_missing_field_is_cluster_wide() {
        assert_eq!(parse("role: admin"), Ok(None));
        let patterns = parse("namespaces: [shop-*, '*-dev', '42']").unwrap();
        assert_eq!(patterns.unwrap(), ["shop-*", "*-dev", "42"]);
        for (value, error) in [
            ("", NotAList),
            ("~", NotAList),
            ("''", NotAList),
            ("shop", NotAList),
            ("[]", Empty),
            ("['']", Pattern(1)),
            ("[shop, ~]", Pattern(2)),
            ("[Shop]", Pattern(1)),
            ("['shop, edge']", Pattern(1)),
            ("[shop-?]", Pattern(1)),
        ] {
            assert_eq!(parse(&format!("namespaces: {value}")), Err(error), "{value}");
        }
    }
}

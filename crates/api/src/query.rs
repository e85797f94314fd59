//! Query strings, parsed as leniently as upstream does.

use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};
use std::fmt;

const RESERVED: &AsciiSet = &CONTROLS
    .add(b' ')
    .add(b'"')
    .add(b'#')
    .add(b'%')
    .add(b'&')
    .add(b'+')
    .add(b';')
    .add(b'<')
    .add(b'=')
    .add(b'>')
    .add(b'?')
    .add(b'`');

/// The parameters of a query string, in order.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Query(Vec<(String, String)>);

// === impl Query ===

impl Query {
    /// Parses a query string. Ignores pairs with `;`, invalid percent-encoding or invalid UTF-8.
    pub fn parse(text: &str) -> Self {
        Self(text.trim_start_matches('?').split('&').filter_map(parse_pair).collect())
    }

    /// Returns the pairs that [`Self::parse`] ignores.
    pub fn malformed_pairs(text: &str) -> impl Iterator<Item = &str> {
        let pairs = text.trim_start_matches('?').split('&');
        pairs.filter(|text| !text.is_empty() && parse_pair(text).is_none())
    }

    /// Returns the first value of a parameter, which may be empty.
    pub fn first(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(n, _)| n == name).map(|(_, value)| value.as_str())
    }

    /// Returns all values of a parameter.
    pub fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0
            .iter()
            .filter(move |(n, _)| n == name)
            .map(|(_, value)| value.as_str())
    }

    pub fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Replaces all values of a parameter. An empty value removes it.
    #[must_use]
    pub fn with(mut self, name: &str, value: &str) -> Self {
        self.0.retain(|(n, _)| n != name);
        if !value.is_empty() {
            self.0.push((name.into(), value.into()));
        }
        self
    }

    /// Adds a value of a repeatable parameter.
    #[must_use]
    pub fn and(mut self, name: &str, value: &str) -> Self {
        self.0.push((name.into(), value.into()));
        self
    }

    #[must_use]
    pub fn without(self, name: &str) -> Self {
        self.with(name, "")
    }

    /// Adds or removes a value of a repeatable parameter.
    #[must_use]
    pub fn toggled(mut self, name: &str, value: &str) -> Self {
        let before = self.0.len();
        self.0.retain(|(n, v)| !(n == name && v == value));
        if self.0.len() == before {
            self.and(name, value)
        } else {
            self
        }
    }

    /// Appends the query string to a path, which can have parameters of its own.
    pub fn on(&self, path: &str) -> String {
        if self.is_empty() {
            return path.to_owned();
        }
        let separator = if path.contains('?') { '&' } else { '?' };
        format!("{path}{separator}{self}")
    }
}

impl fmt::Display for Query {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, (name, value)) in self.0.iter().enumerate() {
            let separator = if index == 0 { "" } else { "&" };
            write!(
                f,
                "{separator}{}={}",
                utf8_percent_encode(name, RESERVED),
                utf8_percent_encode(value, RESERVED)
            )?;
        }
        Ok(())
    }
}

fn parse_pair(text: &str) -> Option<(String, String)> {
    if text.is_empty() || text.contains(';') {
        return None;
    }
    let (name, value) = text.split_once('=').unwrap_or((text, ""));
    Some((decode(name)?, decode(value)?))
}

fn decode(text: &str) -> Option<String> {
    let well_formed = text.match_indices('%').all(|(at, _)| {
        text.as_bytes()
            .get(at + 1..at + 3)
            .is_some_and(|hex| hex.iter().all(u8::is_ascii_hexdigit))
    });
    let text = text.replace('+', " ");
    let decoded = percent_decode_str(&text).decode_utf8().ok()?;
    well_formed.then(|| decoded.into_owned())
}

#[cfg(test)]
mod tests {
    use super::Query;

    #[test]
    fn malformed_pair_is_ignored() {
        let query = Query::parse("&from=2026&namespace=a;severity=b&bad=%zz&state=Resolved&state=Failed");
        assert_eq!(
            query.pairs().collect::<Vec<_>>(),
            [("from", "2026"), ("state", "Resolved"), ("state", "Failed")]
        );
    }

    #[test]
    fn formatted_query_can_be_parsed() {
        let query = Query::default()
            .with("q", "100% of 40Gi & more")
            .and("namespace", "a b")
            .and("namespace", "c+d");
        assert_eq!(Query::parse(&query.to_string()), query);
    }

    #[test]
    fn toggling_twice_changes_nothing() {
        let query = Query::parse("severity=high");
        assert_eq!(
            query.clone().toggled("state", "Failed").toggled("state", "Failed"),
            query
        );
    }
}

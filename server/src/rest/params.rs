//! Query parameters. Like upstream, invalid values are ignored. A `Warning` header reports them.
//! With `strict=true`, and in files, they are errors.

use super::Error;
use jiff::Timestamp;
use opsdeck_api::{
    ListMeta, Phrase, Query,
    kinds::{Filter, KindInfo},
    period::{Bound, to_rfc3339},
    phrase,
};
use opsdeck_domain::{formats::kind_names::names_kind, incidents::record::origin};
use opsdeck_resources::moment;
use std::{
    collections::BTreeSet,
    sync::{Mutex, OnceLock},
};

const DEFAULT_PAGE_SIZE: usize = 20;
const MAX_PAGE_SIZE: usize = 100;
/// Limits the warnings about malformed parts of a query, and the length of each.
const MAX_MALFORMED_WARNINGS: usize = 4;
const MAX_WARNING_CHARS: usize = 64;
/// The parameters of every list, which can be read after its filters are checked.
const COMMON_NAMES: [&str; 7] = ["bom", "format", "lang", "namespace", "page", "pageSize", "strict"];

/// The query parameters of a request, and warnings about invalid ones.
#[derive(Debug, Default)]
pub(super) struct Params {
    query: Query,
    /// The name of each ignored parameter, and the reason.
    ignored: Mutex<Vec<(String, String)>>,
    /// Warnings about unknown values of filters, which are applied all the same.
    unmatched: OnceLock<Vec<Phrase>>,
    /// The names for which the handler has asked. Only kept with `strict=true`.
    known: Option<Mutex<BTreeSet<String>>>,
}

// === impl Params ===

impl Params {
    pub(super) fn parse(query: &str) -> Self {
        let params = Self::new(Query::parse(query));
        for pair in Query::malformed_pairs(query).take(MAX_MALFORMED_WARNINGS) {
            let shown: String = pair.chars().take(MAX_WARNING_CHARS).collect();
            params.warn_ignored(&shown, "invalid percent-encoding or separator");
        }
        params
    }

    pub(super) fn new(query: Query) -> Self {
        Self {
            known: (query.first("strict") == Some("true")).then(Mutex::default),
            query,
            ..Self::default()
        }
    }

    /// Returns the first value, unless it is empty.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.note_known(name);
        self.query.first(name).filter(|value| !value.is_empty())
    }

    /// Returns all non-empty values of a repeatable parameter. A set, because clients can send
    /// thousands.
    pub(super) fn get_all(&self, name: &str) -> BTreeSet<String> {
        self.note_known(name);
        self.query
            .all(name)
            .filter(|value| !value.is_empty())
            .map(str::to_owned)
            .collect()
    }

    pub(super) fn flag(&self, name: &str) -> Option<bool> {
        self.read(name, "true or false", |text| text.parse().ok())
    }

    /// Returns the value if it is one of `words`.
    pub(super) fn one_of(&self, name: &str, words: [&'static str; 2]) -> Option<&'static str> {
        self.get(name)?;
        self.read(name, &words.join(" or "), |text| {
            words.into_iter().find(|word| *word == text)
        })
    }

    /// Returns whether filters also accept the names that the dashboard shows.
    pub(super) fn matches_shown(&self) -> bool {
        self.one_of("match", ["exact", "shown"]) == Some("shown")
    }

    /// Returns the parameters `from` and `to`.
    pub(super) fn period(&self) -> (Option<Timestamp>, Option<Timestamp>) {
        let read = |name, bound| {
            self.read(
                name,
                "a date such as 2026-09-23, 23/09/2026 or 2026-09-23 12:00 UTC",
                |text| time(text).or_else(|| moment::parse(&to_rfc3339(text, bound)?)),
            )
        };
        (read("from", Bound::From), read("to", Bound::To))
    }

    pub(super) fn page(&self) -> usize {
        self.positive_integer("page").unwrap_or(1)
    }

    pub(super) fn page_size(&self) -> usize {
        self.positive_integer("pageSize")
            .map_or(DEFAULT_PAGE_SIZE, |size| size.min(MAX_PAGE_SIZE))
    }

    /// Returns the requested page of a list that is not in the catalog. Invalid values are errors.
    pub(super) fn page_of<T>(&self, all: Vec<T>) -> Result<(ListMeta, Vec<T>), Error> {
        let (page, size) = (self.page(), self.page_size());
        self.reject_unknown()?;
        self.reject_ignored()?;
        let meta = ListMeta {
            total_count: all.len() as u64,
            page: page as u64,
            page_size: size as u64,
        };
        let skipped = (page - 1).saturating_mul(size);
        Ok((meta, all.into_iter().skip(skipped).take(size).collect()))
    }

    /// Returns a check of an object's `kind`, `namespace` and `name` against these parameters.
    pub(super) fn object_filter(&self) -> impl Fn(&str, &str, &str) -> bool {
        let [kinds, namespaces, names] = ["kind", "namespace", "name"].map(|name| self.get_all(name));
        move |kind, namespace, name| {
            (namespaces.is_empty() || namespaces.contains(namespace))
                && (names.is_empty() || names.contains(name))
                && (kinds.is_empty() || kinds.iter().any(|word| names_kind(word, kind)))
        }
    }

    /// Parses a positive integer.
    pub(super) fn positive_integer(&self, name: &str) -> Option<usize> {
        self.read(name, "a positive integer", |text| {
            let number = usize::try_from(text.parse::<i64>().ok()?).ok()?;
            (number >= 1).then_some(number)
        })
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let unmatched = self.unmatched.get().into_iter().flatten().map(Phrase::to_string);
        [self.describe_ignored("was ignored"), unmatched.collect()].concat()
    }

    /// Warns about unknown values of filters. `strict` refuses them, and all ignored parameters.
    pub(super) fn check_filters(&self, info: &KindInfo) -> Result<(), Error> {
        let describe = |filter: &Filter, valid: &str| phrase!("each {} parameter must be one of: {valid}", filter.name);
        let unmatched = info.filters.iter().filter_map(|filter| {
            let valid = Vec::from_iter(filter.choices().iter().map(|(value, _)| *value));
            // Like upstream, only this list ignores the case.
            let is_same = |a: &str, b: &str| a == b || info.list == "/remediations" && a.eq_ignore_ascii_case(b);
            let values = self.get_all(filter.name);
            if filter.name == "namespace" && values.iter().any(|value| value.contains([',', '*'])) {
                return Some(describe(filter, "the names in /api/v1/namespaces"));
            }
            let is_cause = |value: &String| value == origin::DECLARED_CAUSE || origin::is_detectable(value);
            if filter.name == "cause" && self.get("match") != Some("shown") && !values.iter().all(is_cause) {
                return Some(describe(filter, "the causes of the manual, such as ImageNotFound"));
            }
            let is_valid = |value: &String| valid.is_empty() || valid.iter().any(|other| is_same(other, value));
            (!values.iter().all(is_valid)).then(|| describe(filter, &valid.join(", ")))
        });
        let first = self.unmatched.get_or_init(|| unmatched.collect()).first();
        match (self.flag("strict"), first) {
            (Some(true), Some(message)) => Err(Error::invalid("query", message)),
            (Some(true), None) => self.reject_unknown().and_then(|()| self.reject_ignored()),
            _ => Ok(()),
        }
    }

    /// Returns an error if a parameter was ignored. The result would contain more than requested.
    pub(super) fn reject_ignored(&self) -> Result<(), Error> {
        let first = self.describe_ignored("is invalid").into_iter().next();
        first.map_or(Ok(()), |message| Err(Error::invalid("query", message)))
    }

    fn note_known(&self, name: &str) {
        if let Some(Ok(mut known)) = self.known.as_ref().map(Mutex::lock) {
            known.insert(name.to_owned());
        }
    }

    /// With `strict=true`, returns an error for a parameter for which the handler has not asked.
    fn reject_unknown(&self) -> Result<(), Error> {
        let Some(Ok(mut known)) = self.known.as_ref().map(Mutex::lock) else {
            return Ok(());
        };
        known.extend(COMMON_NAMES.map(str::to_owned));
        let Some((name, _)) = self.query.pairs().find(|(name, _)| !known.contains(*name)) else {
            return Ok(());
        };
        let names = known.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
        let name = format!("{name:.MAX_WARNING_CHARS$}");
        let message = phrase!("unknown parameter {name}: use one of {names}");
        Err(Error::invalid("query", message))
    }

    fn describe_ignored(&self, verdict: &str) -> Vec<String> {
        let describe = |(what, why): &(String, String)| format!("{what} {verdict}: {why}");
        (self.ignored.lock())
            .map(|all| all.iter().map(describe).collect())
            .unwrap_or_default()
    }

    pub(super) fn read<T>(&self, name: &str, expected: &str, parse: impl FnOnce(&str) -> Option<T>) -> Option<T> {
        let text = self.get(name)?;
        let value = parse(text);
        if value.is_none() {
            self.warn_ignored(name, &format!("it is not {expected}"));
        }
        value
    }

    /// Adds a warning to the response, once even if the parameter is read again.
    pub(super) fn warn_ignored(&self, what: &str, why: &str) {
        let warning = (what.to_owned(), why.to_owned());
        if let Ok(mut ignored) = self.ignored.lock()
            && !ignored.contains(&warning)
        {
            ignored.push(warning);
        }
    }
}

/// Parses RFC 3339.
fn time(text: &str) -> Option<Timestamp> {
    let bytes = text.as_bytes();
    let shaped = bytes.len() >= 20 && bytes[10] == b'T' && bytes[16] == b':' && bytes.get(17..19) != Some(b"60");
    let offset = match bytes.last()? {
        b'Z' => true,
        _ => bytes.len() >= 25 && matches!(bytes[bytes.len() - 6], b'+' | b'-') && bytes[bytes.len() - 3] == b':',
    };
    (shaped && offset).then(|| moment::parse(text)).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_number_is_ignored() {
        let page = |text: &str| Params::parse(&format!("page={text}")).page();
        assert_eq!(
            [page("%2B2"), page("002"), page("9223372036854775807")],
            [2, 2, 9_223_372_036_854_775_807]
        );
        for ignored in ["1.5", "1_0", "0x1", "%201", "", "99999999999999999999", "0", "-3", "x"] {
            assert_eq!(page(ignored), 1, "{ignored}");
        }
        assert_eq!(Params::parse("pageSize=101").page_size(), 100);
        assert_eq!(Params::parse("page=2&page=3").page(), 2);
    }

    #[test]
    fn malformed_parameter_adds_warning() {
        let warnings = |query: &str| Params::parse(query).warnings();
        assert!(warnings("").is_empty() && warnings("page=2&&q=a%3Bb&x").is_empty());
        for pair in ["namespace=a;severity=b", "%zz=1", "q=%ff"] {
            let warnings = warnings(&format!("page=2&{pair}"));
            assert!(
                matches!(&*warnings, [one] if one.starts_with(&format!("{pair} was ignored"))),
                "{warnings:?}"
            );
        }
        assert_eq!(warnings(&"%zz&".repeat(1000)).len(), 1);
        let distinct: Vec<_> = (0..1000).map(|number| format!("%zz{number}")).collect();
        assert_eq!(warnings(&distinct.join("&")).len(), MAX_MALFORMED_WARNINGS);
    }

    #[test]
    fn period_accepts_existing_dates() {
        let from = |text: &str| Params::parse(&format!("from={text}")).period().0;
        for accepted in [
            "2026-09-23T12:00:00Z",
            "2026-09-23T12:00:00.25Z",
            "2026-09-23T14:00:00%2B02:00",
            "2026-09-23",
            "2026-09-23+12:00:00+UTC",
            "9999-12-31T23:59:59Z",
            "9999-12-31T23:59:59-12:00",
            "0000-01-01T00:00:00%2B02:00",
        ] {
            assert!(from(accepted).is_some(), "{accepted}");
        }
        for ignored in [
            "2026-02-30",
            "09/23/2026",
            "2026-09-23+25:00",
            "1790164800",
            "2026-09-23T14:00:00+02:00",
        ] {
            assert!(from(ignored).is_none(), "{ignored}");
        }
    }

    #[test]
    fn invalid_value_adds_warning() {
        let params = Params::parse("page=x&from=yesterday&acknowledged=maybe&groupBy=Week");
        assert_eq!(
            (params.page(), params.period().0, params.flag("acknowledged")),
            (1, None, None)
        );
        assert_eq!(params.one_of("groupBy", ["day", "week"]), None);
        let warnings = params.warnings();
        assert_eq!(warnings.len(), 4);
        assert!(warnings[0].starts_with("page was ignored"));
    }
}

//! Types that describe a kind: path, page, filters, columns and search fields.

/// Fields that every list can be sorted by.
pub const COMMON_SORT_FIELDS: &[&str] = &["name", "namespace", "creationTimestamp"];

/// Starts a sort field that is no member of the items, but the text of a column in the dashboard.
pub const SHOWN_PREFIX: &str = "shown";

/// Describes one kind of object.
#[derive(Debug)]
pub struct KindInfo {
    /// Kind of the custom resource, also used by the event stream.
    pub kind: &'static str,
    /// `kind` in API responses with one object. Lists append `List`.
    pub api_kind: &'static str,
    /// Name of one object in error messages, as in "issue not found".
    pub noun: &'static str,
    /// Name of the list on pages.
    pub label: &'static str,
    /// Path of the list below `/api/v1`.
    pub list: &'static str,
    /// Path of the list in the dashboard. An object is at `{page}/{namespace}/{name}`.
    pub page: &'static str,
    /// Query that selects the kind if several kinds share a page, such as `?kind=sla`.
    pub page_query: &'static str,
    /// Namespace of requests that name none. With `None`, and for callers who cannot see this one,
    /// the API searches the caller's namespaces and the name must be unique.
    pub default_namespace: Option<&'static str>,
    pub filters: &'static [Filter],
    /// The list accepts `from` and `to`.
    pub has_period: bool,
    /// Fields that the list can be sorted by, besides [`COMMON_SORT_FIELDS`].
    pub sort_fields: &'static [&'static str],
    /// Fields in the CSV export, in order.
    pub csv_columns: &'static [&'static str],
    pub search: SearchFields,
}

/// JSON pointers into an item that search results show.
#[derive(Clone, Copy, Debug)]
pub struct SearchFields {
    pub title: &'static str,
    /// Candidates for the text below the title.
    pub texts: &'static [&'static str],
    pub severity: &'static str,
}

/// A query parameter that filters a list.
#[derive(Clone, Copy, Debug)]
pub struct Filter {
    pub name: &'static str,
    pub label: &'static str,
    pub values: FilterValues,
    /// Common values that pages offer for a filter that accepts any text.
    pub suggestions: &'static [Choice],
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum FilterValues {
    /// `true` or `false`.
    Flag,
    /// One of these values.
    One(&'static [Choice]),
    /// Any of these values; the parameter may be repeated.
    Any(&'static [Choice]),
    /// One exact text.
    Text,
    /// Exact texts; the parameter may be repeated.
    Texts,
}

/// A value and its name on pages.
pub type Choice = (&'static str, &'static str);

pub const NAMESPACE: Filter = Filter::new("namespace", "Namespace", FilterValues::Texts);
pub const ISSUE: Filter = Filter::new("issue", "Incident", FilterValues::Texts);
pub const SEVERITY: Filter = Filter::new(
    "severity",
    "Severity",
    FilterValues::Any(&[
        ("critical", "Critical"),
        ("high", "High"),
        ("medium", "Medium"),
        ("low", "Low"),
    ]),
);

// === impl KindInfo ===

impl KindInfo {
    pub fn filter(&self, name: &str) -> Option<&'static Filter> {
        self.filters.iter().find(|filter| filter.name == name)
    }
}

// === impl SearchFields ===

impl SearchFields {
    pub const DEFAULT: Self = Self {
        title: "/name",
        texts: &["/kind"],
        severity: "/severity",
    };
}

// === impl Filter ===

impl Filter {
    pub const fn new(name: &'static str, label: &'static str, values: FilterValues) -> Self {
        Self {
            name,
            label,
            values,
            suggestions: &[],
        }
    }

    #[must_use]
    pub const fn suggest(self, suggestions: &'static [Choice]) -> Self {
        Self { suggestions, ..self }
    }

    /// Returns whether the parameter may be repeated.
    pub fn is_repeatable(&self) -> bool {
        matches!(self.values, FilterValues::Any(_) | FilterValues::Texts)
    }

    /// Returns the allowed values, or none if any text is allowed.
    pub fn choices(&self) -> &'static [Choice] {
        match self.values {
            FilterValues::One(choices) | FilterValues::Any(choices) => choices,
            FilterValues::Flag | FilterValues::Text | FilterValues::Texts => &[],
        }
    }
}

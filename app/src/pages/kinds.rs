//! Descriptions of the pages of each kind. [`KindInfo`] adds the paths and filters.

mod audit;
pub(crate) mod clusters;
pub(crate) mod effect;
pub(crate) mod incidents;
mod insights;
pub(crate) mod instances;
mod policies;
mod postmortems;
mod remediations;
mod runbooks;
mod slos;

use crate::{
    components::{
        field::{Field, Format, text},
        link::{href, use_query},
    },
    tr_format,
};
use leptos::prelude::*;
use leptos_router::hooks::use_params_map;
use opsdeck_api::{
    Query,
    kinds::{COMMON_SORT_FIELDS, KindInfo},
};
use serde_json::Value;

static KIND_VIEWS: &[&KindView] = &[
    &incidents::VIEW,
    &instances::VIEW,
    &insights::VIEW,
    &remediations::VIEW,
    &runbooks::VIEW,
    &postmortems::VIEW,
    &slos::VIEW,
    &policies::APPROVAL,
    &policies::NOTIFICATION,
    &policies::ESCALATION,
    &policies::SLA,
    &clusters::VIEW,
    &audit::VIEW,
];

/// Describes the list page and the object page of a kind.
pub(crate) struct KindView {
    pub(crate) info: &'static KindInfo,
    pub(crate) singular: &'static str,
    pub(crate) plural: &'static str,
    /// The controller without which the objects have no effect.
    pub(crate) controller: Option<&'static str>,

    // === List page ===
    pub(crate) columns: &'static [Column],
    pub(crate) default_sort: &'static str,
    /// Text for `default_sort`.
    pub(crate) default_order: &'static str,
    pub(crate) hidden_flags: &'static [HiddenFlag],
    /// Labels and states of shortcuts for the `state` filter.
    pub(crate) state_shortcuts: &'static [(&'static str, &'static [&'static str])],
    /// Labels of the filters that are always shown, while "Filter" shows the others. Empty for all.
    pub(crate) main_filters: &'static [&'static str],
    /// Renders content above the filters.
    pub(crate) above: Option<fn() -> AnyView>,
    /// Rows can be selected, and changed together.
    pub(crate) has_bulk_actions: bool,
    /// Advice for an empty list.
    pub(crate) empty_hint: &'static str,
    /// Path of the API that exports the whole list as JSON. Without it, the page links to one page.
    pub(crate) json_export: Option<&'static str>,

    // === Object page ===
    /// Values next to the name.
    pub(crate) badges: &'static [Field],
    /// Summary in one or two sentences.
    pub(crate) summary: fn(&Value) -> String,
    pub(crate) actions: fn(&Value) -> AnyView,
    pub(crate) body: fn(&Value) -> AnyView,
    pub(crate) facts: &'static [Field],
    pub(crate) more_facts: fn(&Value) -> AnyView,
    pub(crate) related: &'static [RelatedList],
}

pub(crate) struct Column {
    pub(crate) field: Field,
    pub(crate) class: &'static str,
    /// Shown below the value.
    pub(crate) detail: Option<Field>,
    /// The value links to the object.
    pub(crate) is_link: bool,
    /// Selects the items that have a value. The column is left out if no row has one.
    pub(crate) applies_to: Option<fn(&Value) -> bool>,
}

/// A flag whose objects are hidden until the URL sets `flag=all` or `flag=true`.
pub(crate) struct HiddenFlag {
    pub(crate) name: &'static str,
    pub(crate) singular: &'static str,
    pub(crate) plural: &'static str,
}

/// A link to a list that is filtered by a member of the object.
pub(crate) struct RelatedList {
    pub(crate) label: &'static str,
    pub(crate) path: &'static str,
    pub(crate) filter: &'static str,
    /// JSON pointer to the value of the filter.
    pub(crate) value: &'static str,
}

const AGE: Column = Column::new("Age", "/creationTimestamp", "c-age num dim", Format::Age);
const RESOURCE: Column =
    Column::new("Resource", "/resource/name", "c-res", Format::Text).with_detail("/resource", Format::Custom(location));
const INCIDENT: Column = Column::new("Incident", "/issueRef", "c-for c-wide", Format::Issue);
const CREATED: Field = Field::new("Created", "/creationTimestamp", Format::DateTime);
const AUDIT_EVENTS: RelatedList = RelatedList::of_incident("Audit events of the incident", "/audit");
const PERCENT: &str = "\u{202f}%";

// === impl KindView ===

impl KindView {
    const fn new(info: &'static KindInfo, singular: &'static str, plural: &'static str) -> Self {
        Self {
            info,
            singular,
            plural,
            controller: None,
            columns: &[],
            default_sort: "",
            default_order: "Newest first",
            hidden_flags: &[],
            state_shortcuts: &[],
            main_filters: &[],
            above: None,
            has_bulk_actions: false,
            empty_hint: "",
            json_export: None,
            badges: &[],
            summary: |_| String::new(),
            actions: |_| ().into_any(),
            body: |_| ().into_any(),
            facts: &[],
            more_facts: |_| ().into_any(),
            related: &[],
        }
    }

    /// Returns the query that selects this kind where several kinds share a page.
    pub(crate) fn page_query(&self) -> Query {
        Query::parse(self.info.page_query)
    }

    pub(crate) fn list_href(&self) -> String {
        href(&self.page_query().on(self.info.page))
    }

    /// Only the server renders the page of all clusters.
    pub(crate) fn list_rel(&self) -> Option<&'static str> {
        (self.info.page == clusters::VIEW.info.page).then_some("external")
    }

    /// Returns the views of the kinds that share the page of this kind.
    pub(crate) fn tabs(&self) -> impl Iterator<Item = &'static Self> {
        let page = self.info.page;
        KIND_VIEWS.iter().copied().filter(move |view| view.info.page == page)
    }
}

impl PartialEq for KindView {
    fn eq(&self, other: &Self) -> bool {
        self.info.kind == other.info.kind
    }
}

// === impl Column ===

impl Column {
    const fn new(label: &'static str, pointer: &'static str, class: &'static str, format: Format) -> Self {
        Self {
            field: Field::new(label, pointer, format),
            class,
            detail: None,
            is_link: false,
            applies_to: None,
        }
    }

    /// Returns a column with the object's name, which links to its page.
    const fn name(label: &'static str) -> Self {
        Self {
            is_link: true,
            ..Self::new(label, "/name", "c-name", Format::Text)
        }
    }

    const fn only_for(self, applies_to: fn(&Value) -> bool) -> Self {
        Self {
            applies_to: Some(applies_to),
            ..self
        }
    }

    const fn with_detail(self, pointer: &'static str, format: Format) -> Self {
        Self {
            detail: Some(Field::new("", pointer, format)),
            ..self
        }
    }

    /// Returns the API field that sorts by this column, or `None` if the API cannot sort by it.
    pub(crate) fn sort_field(&self, info: &KindInfo) -> Option<&'static str> {
        let member = self.field.pointer.split('/').nth(1)?;
        let mut fields = COMMON_SORT_FIELDS.iter().chain(info.sort_fields);
        fields.any(|field| *field == member).then_some(member)
    }
}

// === impl RelatedList ===

impl RelatedList {
    const fn of_incident(label: &'static str, path: &'static str) -> Self {
        Self {
            label,
            path,
            filter: "issue",
            value: "/issueRef",
        }
    }
}

/// Returns the kind that the current URL belongs to.
pub(crate) fn use_kind() -> Memo<Option<&'static KindView>> {
    let params = use_params_map();
    let query = use_query();
    Memo::new(move |_| {
        let list = params.with(|params| params.get("list").unwrap_or_default());
        query.with(|query| find(&list, query))
    })
}

fn find(list: &str, query: &Query) -> Option<&'static KindView> {
    let in_page = |view: &&KindView| view.info.page.strip_prefix('/') == Some(list);
    let mut views = KIND_VIEWS.iter().copied().filter(in_page);
    match query.first("kind").filter(|kind| !kind.is_empty()) {
        Some(kind) => views.find(|view| view.page_query().first("kind").is_none_or(|own| own == kind)),
        None => views.next(),
    }
}

/// Shows the kind and the namespace of a resource, as in "Deployment in shop".
fn location(item: &Value) -> Option<AnyView> {
    let (kind, namespace) = (text(item, "/resource/kind"), text(item, "/resource/namespace"));
    let text = match namespace {
        "" => kind.to_owned(),
        namespace => tr_format!("{} in {}", kind, namespace),
    };
    Some(text.into_any())
}

#[cfg(test)]
mod tests {
    use super::{KIND_VIEWS, find};
    use opsdeck_api::{Query, kinds::KINDS};

    #[test]
    fn every_listed_kind_has_a_page() {
        for info in KINDS.iter().filter(|info| info.kind != "ApprovalRequest") {
            assert!(
                KIND_VIEWS.iter().any(|view| view.info.kind == info.kind),
                "{}",
                info.kind
            );
        }
    }

    #[test]
    fn kind_is_found_by_url() {
        for view in KIND_VIEWS {
            let found = find(&view.info.page[1..], &view.page_query()).unwrap();
            assert_eq!(found.info.kind, view.info.kind);
        }
        let kind = |list, query| find(list, &Query::parse(query)).map(|view| view.info.kind);
        assert_eq!(kind("policies", ""), Some("ApprovalPolicy"));
        assert_eq!(kind("policies", "kind=none"), None);
        assert_eq!(kind("incidents", "kind=Deployment"), Some("Issue"));
        assert_eq!(kind("", ""), None);
    }
}

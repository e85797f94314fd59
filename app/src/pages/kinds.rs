//! Descriptions of the pages of each kind. [`KindInfo`] adds the paths and filters.

mod approvals;
mod audit;
pub(crate) mod clusters;
pub(crate) mod effect;
pub(crate) mod incidents;
mod insights;
pub(crate) mod instances;
#[cfg(feature = "ssr")]
pub(crate) mod order;
mod policies;
mod postmortems;
mod remediations;
mod runbooks;
mod slos;

use self::effect::Effects;
use crate::{
    base::client::{ApiError, convert},
    components::{
        details::field::{Fact, incident_link, non_empty},
        lists::cell::Cell,
        text::link::href,
    },
    tr, view,
};
use leptos::prelude::*;
use leptos_router::hooks::use_params_map;
use opsdeck_api::{List, Query, Single, kinds::KindInfo};
use serde_json::Value;

static KIND_VIEWS: &[&KindView] = &[
    &incidents::VIEW,
    &approvals::VIEW,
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

type SummaryFn = fn(&List<Value>) -> Option<String>;

/// Describes the list page and the object page of a kind.
pub(crate) struct KindView {
    pub(crate) info: &'static KindInfo,
    pub(crate) singular: &'static str,
    pub(crate) plural: &'static str,
    /// The controller without which the objects have no effect.
    pub(crate) controller: Option<&'static str>,

    // === List page ===
    /// Reads an item as the type of the kind, and returns its cells.
    pub(crate) row: fn(&Value, &Effects) -> Result<Vec<Cell>, ApiError>,
    pub(crate) default_sort: &'static str,
    /// Text for `default_sort`.
    pub(crate) default_order: &'static str,
    pub(crate) hidden_flags: &'static [HiddenFlag],
    /// The switch beside the heading. Its count replaces that of the heading.
    pub(crate) state_tabs: &'static [StateTab],
    /// The name of the filter that `state_tabs` set.
    pub(crate) tab_filter: &'static str,
    /// Labels and states of shortcuts for the `state` filter.
    pub(crate) state_shortcuts: &'static [(&'static str, &'static [&'static str])],
    /// Labels of the filters that are always shown, while "Filter" shows the others. Empty for all.
    pub(crate) main_filters: &'static [&'static str],
    /// Renders the button at the end of the heading's line.
    pub(crate) action: fn() -> Option<AnyView>,
    /// Describes the loaded rows, at the end of the heading's line.
    pub(crate) summary: Option<SummaryFn>,
    /// The value of the parameter `group`, with which one row stands for several objects.
    pub(crate) group: &'static str,
    /// Renders content above the table.
    pub(crate) above: Option<fn() -> AnyView>,
    /// Rows can be selected, and changed together.
    pub(crate) has_bulk_actions: bool,
    /// Replaces "There are no …", which is false while the list hides objects.
    pub(crate) empty_text: Option<&'static str>,
    /// Advice for an empty list.
    pub(crate) empty_hint: &'static str,

    // === Object page ===
    pub(crate) page: fn(&Single<Value>, &Effects) -> Result<ObjectView, ApiError>,
    /// Renders content below the heading that loads its own data.
    pub(crate) below_head: Option<fn() -> AnyView>,
}

/// The parts of the page of one object.
#[derive(Default)]
pub(crate) struct ObjectView {
    /// Replaces the name, unless it is empty.
    pub(crate) title: String,
    pub(crate) badges: Vec<Option<AnyView>>,
    pub(crate) summary: String,
    pub(crate) actions: Option<AnyView>,
    pub(crate) body: Option<AnyView>,
    pub(crate) facts: Vec<Fact>,
    pub(crate) more_facts: Option<AnyView>,
    pub(crate) related: Vec<Option<AnyView>>,
}

/// A set of states. The first tab of a list has a count.
pub(crate) struct StateTab {
    pub(crate) label: &'static str,
    /// The values of [`KindView::tab_filter`].
    pub(crate) values: &'static [&'static str],
    pub(crate) empty_text: Option<&'static str>,
}

/// A flag whose objects are hidden until the URL sets `flag=all` or `flag=true`.
pub(crate) struct HiddenFlag {
    pub(crate) name: &'static str,
    pub(crate) singular: &'static str,
    pub(crate) plural: &'static str,
    /// The filters that also show these objects, because they can ask for them.
    pub(crate) shown_by: &'static [&'static str],
}

const WIDE_NUMBER: &str = "c-fact c-wide num";
const PERCENT: &str = "\u{202f}%";

// === impl HiddenFlag ===

impl HiddenFlag {
    /// Returns whether another filter of the query ends the hiding.
    pub(crate) fn is_overridden(&self, query: &Query) -> bool {
        query.first(self.name).is_none() && self.shown_by.iter().any(|name| query.first(name).is_some())
    }
}

// === impl StateTab ===

impl StateTab {
    const ALL: Self = Self {
        label: "All",
        values: &[],
        empty_text: None,
    };

    const fn new(label: &'static str, values: &'static [&'static str], empty_text: &'static str) -> Self {
        Self {
            label,
            values,
            empty_text: Some(empty_text),
        }
    }
}

// === impl KindView ===

impl KindView {
    const fn new(info: &'static KindInfo, singular: &'static str, plural: &'static str) -> Self {
        Self {
            info,
            singular,
            plural,
            controller: None,
            row: |_, _| Ok(Vec::new()),
            default_sort: "",
            default_order: "Newest first",
            hidden_flags: &[],
            state_tabs: &[],
            tab_filter: "state",
            state_shortcuts: &[],
            main_filters: &[],
            action: || None,
            summary: None,
            group: "",
            above: None,
            has_bulk_actions: false,
            empty_text: None,
            empty_hint: "",
            page: |_, _| Ok(ObjectView::default()),
            below_head: None,
        }
    }

    /// Returns the query that selects this kind where several kinds share a page.
    pub(crate) fn page_query(&self) -> Query {
        Query::parse(self.info.page_query)
    }

    /// Returns the tab that a query selects.
    pub(crate) fn state_tab(&self, query: &Query) -> Option<&'static StateTab> {
        let mut tabs = self.state_tabs.iter();
        tabs.find(|tab| query.all(self.tab_filter).eq(tab.values.iter().copied()))
    }

    pub(crate) fn list_href(&self) -> String {
        href(&self.page_query().on(self.info.page))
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

/// Links to a filtered list. None without a value.
fn related(label: &'static str, path: &str, filter: &str, value: &str) -> Option<AnyView> {
    let waiting = if path == "/remediations" { "all" } else { "" };
    let href = href(
        &Query::default()
            .with(filter, non_empty(value)?)
            .with("waiting", waiting)
            .on(path),
    );
    Some(view! { <li><a class="go" href=href>{tr(label)}</a></li> })
}

fn lists_of_incident(incident: &str) -> Vec<Option<AnyView>> {
    vec![
        related("Fixes for the incident", "/remediations", "issue", incident),
        related("Audit events of the incident", "/audit", "issue", incident),
    ]
}

fn incident(namespace: &str, name: &str, title: Option<&str>) -> Option<AnyView> {
    Some(incident_link(namespace, non_empty(name)?, title))
}

/// Returns the kind that the current URL belongs to.
pub(crate) fn use_kind(query: Memo<Query>) -> Memo<Option<&'static KindView>> {
    let params = use_params_map();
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

#[cfg(test)]
mod tests {
    use super::{KIND_VIEWS, find};
    use opsdeck_api::{Query, kinds::KINDS};

    #[test]
    fn every_listed_kind_has_a_page() {
        for info in KINDS {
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

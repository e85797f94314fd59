//! The cells of a list. Each one also describes its column.

use crate::{
    components::{
        details::{
            badge::StateLabel,
            field::{self, non_empty, plain},
        },
        text::{format::resource_name, time::Age},
    },
    tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::ResourceRef;

#[derive(Default)]
pub(crate) struct Cell {
    pub(crate) label: &'static str,
    pub(crate) class: &'static str,
    /// The value of the parameter `sort`. Empty if the API cannot sort by the column.
    pub(crate) sort: &'static str,
    /// None if the value is unknown.
    pub(crate) value: Option<AnyView>,
    /// Shown below the value.
    pub(crate) detail: Option<AnyView>,
    /// The value links to the object.
    pub(crate) is_link: bool,
    /// Shown after the value.
    pub(crate) tag: Option<AnyView>,
    /// The column does not apply to this row. It is left out if it applies to none.
    pub(crate) is_blank: bool,
}

impl Cell {
    pub(crate) fn new(label: &'static str, sort: &'static str, class: &'static str, value: Option<AnyView>) -> Self {
        Self {
            label,
            class,
            sort,
            value,
            ..Self::default()
        }
    }

    pub(crate) fn link(label: &'static str, value: Option<AnyView>) -> Self {
        Self {
            is_link: true,
            ..Self::new(label, "name", "c-name", value)
        }
    }

    pub(crate) fn number(label: &'static str, sort: &'static str, number: f64) -> Self {
        Self::new(label, sort, "c-fact num", Some(field::number(number, "")))
    }

    pub(crate) fn state(sort: &'static str, label: StateLabel) -> Self {
        Self::new("State", sort, "c-state", field::state(label))
    }

    pub(crate) fn severity(sort: &'static str, severity: &str) -> Self {
        Self::new("Severity", sort, "c-sev", field::severity(severity))
    }

    pub(crate) fn since(label: &'static str, sort: &'static str, at: &str) -> Self {
        Self::new(
            label,
            sort,
            "c-age num dim",
            non_empty(at).map(|at| view! { <Age at=at /> }),
        )
    }

    pub(crate) fn age(created_at: &str) -> Self {
        Self::since("Age", "creationTimestamp", created_at)
    }

    pub(crate) fn resource(resource: &ResourceRef) -> Self {
        let place = match resource.namespace.as_str() {
            "" => resource.kind.clone(),
            namespace => tr_format!("{} in {}", resource.kind, namespace),
        };
        Self::new("Resource", "shownResource", "c-res", plain(resource_name(resource))).detail(plain(&place))
    }

    pub(crate) fn detail(self, detail: Option<AnyView>) -> Self {
        Self { detail, ..self }
    }

    pub(crate) fn tag(self, tag: Option<AnyView>) -> Self {
        Self { tag, ..self }
    }

    pub(crate) fn sort(self, sort: &'static str) -> Self {
        Self { sort, ..self }
    }

    pub(crate) fn class(self, class: &'static str) -> Self {
        Self { class, ..self }
    }

    pub(crate) fn only_if(self, applies: bool) -> Self {
        Self {
            is_blank: !applies,
            ..self
        }
    }
}

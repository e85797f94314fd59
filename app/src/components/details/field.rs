//! Values in table cells and in lists of details.

use crate::components::{
    details::badge::{Severity, State, StateLabel, severity_class},
    text::{
        format::{format_number, signal_label},
        link::{href, object_href, workload_href},
        time::DateTime,
        title::translate_title,
    },
};
use crate::{tr, tr_format, view};
use leptos::prelude::*;
use opsdeck_api::{fix::standalone_workload, incident::PART_PREFIX};

/// A label with its value, if there is one.
pub(crate) type Fact = (&'static str, Option<AnyView>);

pub(crate) fn non_empty(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
}

pub(crate) fn plain(text: &str) -> Option<AnyView> {
    Some(non_empty(text)?.to_owned().into_any())
}

pub(crate) fn mono(text: &str) -> Option<AnyView> {
    Some(view! { <span class="mono">{non_empty(text)?.to_owned()}</span> })
}

/// Renders a value such as `oom_kill`.
pub(crate) fn words(text: &str) -> Option<AnyView> {
    plain(&signal_label(non_empty(text)?))
}

pub(crate) fn severity(text: &str) -> Option<AnyView> {
    match severity_class(text) {
        "" => words(text),
        _ => Some(view! { <Severity severity=text /> }),
    }
}

pub(crate) fn state(label: StateLabel) -> Option<AnyView> {
    Some(view! { <State label=label /> })
}

pub(crate) fn date(at: &str) -> Option<AnyView> {
    non_empty(at).map(|at| view! { <DateTime at=at /> })
}

pub(crate) fn faint(text: &'static str) -> AnyView {
    view! { <span class="faint">{text}</span> }
}

/// Returns the title of an incident, or else its name.
pub(crate) fn incident_label(namespace: &str, name: &str, title: Option<&str>) -> String {
    match (title, standalone_workload(namespace, name)) {
        (None, _) if name.starts_with(PART_PREFIX) => tr("Part of a shared change").to_owned(),
        (None, Some(workload)) => tr_format!("None, only {}", workload.name),
        _ => translate_title(title.unwrap_or(name)),
    }
}

/// Links to an incident by its title, or else by its name.
pub(crate) fn incident_link(namespace: &str, name: &str, title: Option<&str>) -> AnyView {
    let (class, target) = match (title, standalone_workload(namespace, name)) {
        (None, _) if name.starts_with(PART_PREFIX) => ("clip", href(&format!("/workloads?namespace={namespace}"))),
        (None, Some(workload)) => ("clip", workload_href(&workload)),
        (None, None) => ("mono clip", object_href("/incidents", namespace, name)),
        (Some(_), _) => ("clip", object_href("/incidents", namespace, name)),
    };
    view! { <a class=class href=target>{incident_label(namespace, name, title)}</a> }
}

/// Renders a number. Zero has a faint color.
pub(crate) fn number(number: f64, unit: &'static str) -> AnyView {
    let class = if number == 0.0 { "faint" } else { "" };
    view! { <span class=class>{format_number(number)} {unit}</span> }
}

/// Renders the details in a panel, and translates their labels.
pub(crate) fn facts(facts: Vec<Fact>) -> AnyView {
    fact_list(
        "facts body",
        facts.into_iter().map(|(label, value)| (tr(label), value)).collect(),
    )
}

/// Renders a definition list of the labels that have a value.
pub(crate) fn fact_list(class: &'static str, facts: Vec<Fact>) -> AnyView {
    let facts = facts.into_iter().filter_map(|(label, value)| {
        let value = value?;
        Some(view! { <dt>{label}</dt> <dd>{value}</dd> })
    });
    view! { <dl class=class>{facts.collect_view()}</dl> }
}

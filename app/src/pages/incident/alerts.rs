//! The alerts of an incident.

use super::diagnosis::{items, panel};
use crate::{
    components::{
        field::{count, list, text},
        format::plural,
        link::external_link,
        time::Ago,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use serde_json::Value;

/// Empty if the incident has no alerts.
pub(super) fn alerts_panel(diagnosis: &Value) -> Option<AnyView> {
    let alerts = Some(list(diagnosis, "/alerts")).filter(|alerts| !alerts.is_empty())?;
    let total = count(diagnosis, "/alertCount").max(alerts.len() as u64);
    let more = total - alerts.len() as u64;
    let mut rows: Vec<_> = alerts.iter().map(alert).collect();
    rows.extend((more > 0).then(|| view! { <li>{tr_format!("{} more", more)}</li> }));
    Some(panel(
        tr("Alerts"),
        plural(total, "alert", "alerts").into_any(),
        items(rows),
    ))
}

fn alert(alert: &Value) -> AnyView {
    let (class, state, at) = match text(alert, "/endsAt") {
        "" => ("marked bad", tr("firing, started "), text(alert, "/startsAt")),
        at => ("marked", tr("ended "), at),
    };
    let labels = alert["labels"].as_object().into_iter().flatten();
    let labels = labels.filter(|(name, _)| *name != "alertname");
    let labels = labels.map(|(name, value)| view! { <code>{format!("{name}={}", text(value, ""))}</code> " " });
    let link = |pointer, label| external_link(text(alert, pointer), label);
    view! {
        <li class=class>
            <p><b>{text(alert, "/name").to_owned()}</b> " " <span class="dim">{state} <Ago at=at /></span></p>
            <p class="pre">{text(alert, "/summary").to_owned()}</p>
            <p class="labels">{labels.collect_view()}</p>
            <p class="labels">{link("/url", tr("Show the rule"))} " " {link("/runbookUrl", tr("Open the runbook"))}</p>
        </li>
    }
}

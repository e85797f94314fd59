//! The alerts of an incident.

use super::diagnosis::{items, panel};
use crate::{
    components::text::{format::plural, link::external_link, time::Ago},
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{alert::IncidentAlert, diagnosis::IncidentDiagnosis};

/// Empty if the incident has no alerts.
pub(super) fn alerts_panel(diagnosis: &IncidentDiagnosis) -> Option<AnyView> {
    let alerts = Some(&diagnosis.alerts).filter(|alerts| !alerts.is_empty())?;
    let total = diagnosis.alert_count.max(alerts.len()) as u64;
    let more = total - alerts.len() as u64;
    let mut rows: Vec<_> = alerts.iter().map(alert).collect();
    rows.extend((more > 0).then(|| view! { <li>{tr_format!("{} more", more)}</li> }));
    Some(panel(
        tr("Alerts"),
        plural(total, "alert", "alerts").into_any(),
        items(rows),
    ))
}

fn alert(alert: &IncidentAlert) -> AnyView {
    let (class, state, at) = match alert.ends_at.as_deref() {
        None => ("marked bad", tr("firing, started "), alert.starts_at.as_str()),
        Some(at) => ("marked", tr("ended "), at),
    };
    let labels = alert.labels.iter().filter(|(name, _)| *name != "alertname");
    let labels = labels.map(|(name, value)| view! { <code>{format!("{name}={value}")}</code> " " });
    let link = |url: &Option<String>, label| external_link(url.as_ref()?, label);
    view! {
        <li class=class>
            <p><b>{alert.name.clone()}</b> " " <span class="dim">{state} <Ago at=at /></span></p>
            <p class="pre">{alert.summary.clone()}</p>
            <p class="labels">{labels.collect_view()}</p>
            <p class="labels">{link(&alert.url, tr("Show the rule"))} " " {link(&alert.runbook_url, tr("Open the runbook"))}</p>
        </li>
    }
}

//! The table of changes, with one row for each write.

use crate::{
    components::{
        details::{
            diff::diff_view,
            health::shape,
            verdict::{incident_number, verdict_badge, verdict_incident},
        },
        text::{
            format::image_tags,
            link::resource_href,
            time::{parse_time, short_time_view},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{change::ChangeItem, verdict::VerdictState, workload::WorkloadHealth};

pub(super) fn table(changes: &[ChangeItem]) -> AnyView {
    let writes = changes.chunk_by(|a, b| a.resource == b.resource && a.time == b.time);
    let headers = [
        ("", tr("Time")),
        ("", tr("Object")),
        ("c-wide", tr("Namespace")),
        ("", tr("What changed")),
        ("c-wide", tr("By")),
        ("", tr("Verdict")),
        ("", tr("Incident")),
    ];
    let headers = headers.map(|(class, label)| view! { <th scope="col" class=class>{label}</th> });
    view! {
        <table class="rows writes">
            <caption class="vh">{tr("Changes")}</caption>
            <thead><tr>{headers.collect_view()}</tr></thead>
            <tbody>{writes.filter_map(row).collect_view()}</tbody>
        </table>
    }
}

fn row(fields: &[ChangeItem]) -> Option<AnyView> {
    let first = fields.first()?;
    let (object, verdict) = (&first.resource, first.verdict.as_ref());
    let caused = fields.iter().find_map(|it| it.incident.as_ref());
    let is_harmful = caused.is_some() || verdict.is_some_and(|it| it.state == VerdictState::Failed);
    let mark = if caused.is_some() {
        view! { <i class="write blamed" role="img" aria-label=tr("change behind an incident")></i> }
    } else {
        view! { <i class="write"></i> }
    };
    let time = first.time.as_deref().and_then(parse_time);
    let name = match resource_href(object) {
        Some(page) => view! { <a href=page>{object.name.clone()}</a> },
        None => view! { <b>{object.name.clone()}</b> },
    };
    let has_failed = fields.iter().any(|it| it.failed_before.is_some());
    let warning = has_failed
        .then(|| view! { <p class="health">{shape(WorkloadHealth::Affected)} {tr("Value failed before")}</p> });
    let deploy = first.deploy.as_ref();
    let is_in_failed_deploy = !is_harmful && deploy.is_some_and(|it| it.verdict == Some(VerdictState::Failed));
    let of_deploy = is_in_failed_deploy.then(|| view! { <p class="dim">{tr("Part of a failed deploy")}</p> });
    let release = deploy
        .and_then(|it| it.release.clone())
        .map(|name| view! { <p>{name}</p> });
    let kind = (object.kind != "Deployment").then(|| object.kind.clone());
    Some(view! {
        <tr class:harmful=is_harmful>
            <td class="at">{mark} {time.map(short_time_view)}</td>
            <td class="object">{name} " " <small>{kind}</small></td>
            <td class="c-wide dim">{object.namespace.clone()}</td>
            <td class="what">{what(first, fields)}</td>
            <td class="c-wide dim">{first.manager.clone()} {release}</td>
            <td class="judged">{verdict.map(verdict_badge)} {of_deploy} {warning}</td>
            <td class="caused">{caused.map(incident_number).or_else(|| verdict_incident(verdict?))}</td>
        </tr>
    })
}

/// Names the first field, and folds the reason and the diffs of all.
fn what(first: &ChangeItem, fields: &[ChangeItem]) -> AnyView {
    let more = (fields.len() > 1).then(|| tr_format!("and {} more", fields.len() - 1));
    let reason = fields.iter().find_map(|it| it.reason.as_ref());
    let failures = fields.iter().filter_map(|it| it.failed_before.as_ref());
    let failures = failures.map(|it| view! { <p class="warn">{it.text.to_string()}</p> });
    let parts = fields.iter().map(|it| match diff_view(&it.diff) {
        Some(diff) => diff,
        None => view! { <p class="mono">{it.summary.to_string()}</p> },
    });
    view! {
        <details>
            <summary><span class="mono">{summary(first)}</span> " " <small>{more}</small></summary>
            {reason.map(|reason| view! { <p class="dim">{tr_format!("Stated reason: {}", reason)}</p> })}
            {failures.collect_view()} {parts.collect_view()}
        </details>
    }
}

fn summary(change: &ChangeItem) -> AnyView {
    if let Some((before, after)) = image_tags(&change.field, [&change.from, &change.to]) {
        return view! { {tr_format!("image {} → ", before)} <b>{after.to_owned()}</b> };
    }
    let text = change.summary.to_string();
    match text.rsplit_once(" → ") {
        Some((before, after)) => view! { {format!("{before} → ")} <b>{after.to_owned()}</b> },
        None => text.into_any(),
    }
}

//! The graph of an incident. The server has drawn its lines and formatted its numbers.

use crate::{
    components::{
        field::{list, text},
        format::capitalize,
        time::{Clock, parse_time, time_view},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::graph::{HEIGHT, WIDTH};
use serde_json::Value;

/// Returns None if the diagnosis has no graph. `fixes` are the `IncidentFixes`.
pub(crate) fn graph(diagnosis: &Value, fixes: &Value, is_open: bool) -> Option<AnyView> {
    let from = parse_time(text(diagnosis, "/graph/from"))?;
    let until = parse_time(text(diagnosis, "/graph/until"))?;
    let mut legend = Vec::new();
    // Returns the line of a mark. A fix can be newer than the last update of the graph.
    let mut mark = |class: &'static str, label: &'static str, time: &str| {
        let Some(at) = parse_time(time).filter(|at| *at >= from) else {
            return String::new();
        };
        legend.push(view! { <span class=class>{label} " " {time_of_day(at)}</span> });
        format!("M{} 0V{HEIGHT}", (at.min(until) - from) * WIDTH / (until - from).max(1))
    };
    let change = mark("at-change", tr("Change"), text(diagnosis, "/changes/0/time"));
    let mut applied = String::new();
    for fix in list(fixes, "/items").iter().rev() {
        applied += &mark("at-fix", tr("Fix"), text(fix, "/appliedAt"));
    }
    let mut rows = Vec::new();
    for series in list(diagnosis, "/graph/series") {
        let series = &series["view"];
        let title = match text(series, "/object") {
            "" => capitalize(tr(text(series, "/title"))),
            object => format!("{object}: {}", tr(text(series, "/title"))),
        };
        rows.push(view! {
            <p><b>{title}</b> " " <span class="dim">{numbers(series, is_open)}</span></p>
            <svg viewBox=format!("0 0 {WIDTH} {HEIGHT}") preserveAspectRatio="none" aria-hidden="true">
                {line("at-change", &change)} {line("at-fix", &applied)} {line("values", text(series, "/path"))}
            </svg>
        });
    }
    Some(view! {
        <section class="panel graph" aria-label=tr("Graph")>
            {rows}
            <p class="axis">{time_of_day(from)} " " {time_of_day(until)}</p>
            <p class="marks">{legend}</p>
        </section>
    })
}

fn line(class: &'static str, path: &str) -> AnyView {
    view! { <path class=class d=path.to_owned() /> }
}

/// Returns the text alternative of a line: "100 % before, 4 % at worst, 98 % now".
fn numbers(series: &Value, is_open: bool) -> String {
    let [before, worst, latest] = ["/before", "/worst", "/latest"].map(|pointer| text(series, pointer));
    let mut parts = Vec::new();
    if !before.is_empty() {
        parts.push(tr_format!("{} before", before));
    }
    if !worst.is_empty() {
        parts.push(tr_format!("{} at worst", worst));
    }
    parts.push(match latest {
        "" => tr("no recent data").to_owned(),
        _ if is_open => tr_format!("{} now", latest),
        _ => tr_format!("{} at the end", latest),
    });
    // Some languages use a decimal comma.
    parts.join(", ").replace('.', tr("."))
}

fn time_of_day(at: i64) -> AnyView {
    let clock = Clock::current();
    time_view(at, move || clock.short_time(at))
}

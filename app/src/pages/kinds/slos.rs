//! Service level objectives.

use super::{Cell, KindView, ObjectView, PERCENT, WIDE_NUMBER, convert, related};
use crate::{
    components::{
        charts::chart::{StackedBar, line_chart},
        details::{
            badge::{StateLabel, Tone},
            field::{date, mono, number, plain, state, words},
            figures::{cell, table},
            panel::panel,
        },
        text::{
            copy::with_code,
            format::{format_number, plural, signal_label},
            icon::Icon,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::slo::{BudgetPoint, SLOS, SloItem};

pub(super) static VIEW: KindView = KindView {
    row: |item, _| convert(item).map(row),
    page: |object, _| convert(&object.spec).map(page),
    default_sort: "errorBudgetRemaining",
    default_order: "Least error budget first",
    controller: Some("slos"),
    empty_hint: "A ServiceLevelObjective has an error budget, from Prometheus or from incidents. Create it with kubectl or opsdeck import.",
    ..KindView::new(&SLOS, "SLO", "SLOs")
};

fn row(item: SloItem) -> Vec<Cell> {
    let measured = |label, sort, value, unit| {
        let value = (!is_pending(&item)).then(|| number(value, unit));
        Cell::new(label, sort, "c-fact num", value)
    };
    let remaining = item.error_budget_remaining.0;
    vec![
        Cell::state("shownState", label(&item)),
        Cell::link("SLO", mono(&item.name)).detail(plain(&description(&item))),
        Cell::new("Target", "target", "c-fact num", Some(number(item.target.0, PERCENT))),
        measured("Current", "currentValue", item.current_value.0, PERCENT),
        measured("Budget left", "errorBudgetRemaining", remaining, PERCENT),
        measured("Burn rate, 1 h", "burnRate1h", item.burn_rate_1h.0, "×"),
        Cell::number("Alerts", "activeAlerts", item.active_alerts as f64).class(WIDE_NUMBER),
    ]
}

fn page(item: SloItem) -> ObjectView {
    ObjectView {
        badges: vec![state(label(&item))],
        summary: summary(&item),
        body: Some(body(&item)),
        facts: vec![
            ("Service", plain(&item.service)),
            ("Indicator", words(&item.sli)),
            ("Target", Some(number(item.target.0, PERCENT))),
            ("Window", plain(&item.window)),
            ("Active alerts", Some(number(item.active_alerts as f64, ""))),
            ("Created", date(&item.creation_timestamp)),
        ],
        related: vec![
            related("Incidents of this service", "/incidents", "q", &item.service),
            related("Audit events of this SLO", "/audit", "issue", &item.name),
        ],
        ..ObjectView::default()
    }
}

pub(super) fn label(item: &SloItem) -> StateLabel {
    match item.message.as_str() {
        "" => StateLabel::slo(&item.state),
        _ => StateLabel::new(Tone::Waiting, Icon::Question, "No data"),
    }
}

/// Returns service, indicator and window, as in "checkout, Availability, 30d".
fn description(item: &SloItem) -> String {
    let parts = [item.service.clone(), signal_label(&item.sli), item.window.clone()];
    let parts: Vec<_> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    parts.join(", ")
}

/// Returns whether the objective has no value. Its measurements then mean nothing.
fn is_pending(item: &SloItem) -> bool {
    item.state.is_empty()
}

fn summary(item: &SloItem) -> String {
    let target = format_number(item.target.0);
    if is_pending(item) {
        return tr_format!("The target is {}{}. The current value is unknown.", target, PERCENT);
    }
    let alerts = match item.active_alerts {
        0 => String::new(),
        alerts => tr_format!(" {} active.", plural(alerts, "alert is", "alerts are")),
    };
    tr_format!(
        "{}{} over {}, with a target of {}{}. {}{} of the error budget is left.{}",
        format_number(item.current_value.0),
        PERCENT,
        item.window.as_str(),
        target,
        PERCENT,
        format_number(item.error_budget_remaining.0),
        PERCENT,
        alerts
    )
}

/// Shows the remaining error budget over time, and the burn rates that it was estimated from.
fn burn_down(history: &[BudgetPoint], remaining: f64) -> AnyView {
    let longest = history.first().map_or(1, |point| point.hours).max(1);
    let points = history.iter().map(|point| {
        let position = 1.0 - f64::from(point.hours) / f64::from(longest);
        (position, point.remaining.0)
    });
    let points: Vec<_> = points.chain([(1.0, remaining)]).collect();
    let fastest = history.iter().map(|point| point.burn_rate.0).fold(1.0, f64::max);
    let rows = history.iter().rev().map(|point| {
        let rate = point.burn_rate.0.max(0.0);
        let class = if rate > 1.0 { "critical" } else { "low" };
        let share = (rate / fastest * 100.0) as u64;
        let bar =
            view! { <StackedBar parts=vec![(class, share), ("rest", 100 - share.min(100))] label=tr("Burn rate") /> };
        vec![
            view! { {tr_format!("Last {}", plural(point.hours.into(), "hour", "hours"))} {bar} },
            cell(format!("{}×", format_number(rate))),
            cell(format!("{}{PERCENT}", format_number(point.remaining.0))),
        ]
    });
    view! {
        <div class="body">{line_chart(&points, [tr("3 days ago"), tr("now")], tr("Error budget left, in percent"))}</div>
        {table(&["Window", "Burn rate", "Budget at its start"], rows.collect())}
    }
}

fn body(item: &SloItem) -> AnyView {
    if is_pending(item) {
        let reason = match item.message.as_str() {
            "" => tr("Not calculated yet."),
            reason => reason,
        };
        return panel(
            tr("Error budget"),
            "",
            view! { <p class="body pre">{with_code(reason)}</p> },
        );
    }
    let remaining = item.error_budget_remaining.0.clamp(0.0, 100.0);
    let percent = |share: f64| format_number(share * 100.0);
    let budget = view! {
        <div class="body">
            <progress class="budget" max="100" value=remaining.to_string() aria-label=tr("Error budget left, in percent")></progress>
            <p class="dim">
                {tr_format!("The budget is {}{}, and {}{} is used.", percent(item.error_budget_total.0), PERCENT, percent(item.error_budget_used.0), PERCENT)}
            </p>
            <p class="dim">{tr(&item.source).to_owned()}</p>
        </div>
    };
    view! {
        {panel(tr("Error budget"), "", budget)}
        {panel(tr("Last 72 hours"), tr("at a burn rate of 1× the budget lasts exactly one window"), burn_down(&item.budget_history, remaining))}
    }
}

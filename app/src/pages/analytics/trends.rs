//! The figures of the period, each with its trend.

use crate::{
    components::text::{
        format::{format_count, format_percent},
        time::{HOUR, format_age, format_duration},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::analytics::{Review, ReviewPeriod};

/// The size of the bars, and the room for all of them.
const BAR_STEP: usize = 8;
const HEIGHT: u64 = 24;
const PERIODS: usize = 8;

/// Returns None for a period without this figure.
type Measure = fn(&ReviewPeriod) -> Option<u64>;

pub(super) fn trends(review: &Review) -> AnyView {
    let count = |label, measure: Measure| figure(label, review, measure, format_count);
    let repair: Measure = |it| it.figures.repair_seconds.map(i64::unsigned_abs);
    view! {
        <ul class="panel trends" aria-label=tr("Figures")>
            {count(tr("Incidents"), |it| Some(it.figures.incidents))}
            {count(tr("Pages sent"), |it| Some(it.figures.pages))}
            {count(tr("Pages at night"), |it| Some(it.figures.pages_at_night))}
            {figure(tr("Time to repair, mean"), review, repair, duration)}
            {count(tr("Cause unknown"), |it| Some(it.unknown_causes))}
            {count(tr("Dismissed incidents"), |it| Some(it.figures.dismissed))}
        </ul>
    }
}

fn duration(seconds: u64) -> String {
    match seconds as i64 {
        seconds @ ..HOUR => format_age(seconds),
        seconds => format_duration(seconds),
    }
}

fn figure(label: &'static str, review: &Review, measure: Measure, format: fn(u64) -> String) -> AnyView {
    let values: Vec<_> = review.periods.iter().map(measure).collect();
    let [now, before] = [0, 1].map(|age| values.get(age).copied().flatten());
    let text = |value: Option<u64>| value.map_or_else(|| "–".to_owned(), format);
    let is_worse = before.is_some() && now > before;
    let comparison = before.map(|before| {
        let change = now.and_then(|now| change(now, before));
        view! { <p><b>{change}</b> " " {tr_format!("was {}", format(before))}</p> }
    });
    let history: Vec<_> = values.iter().rev().map(|it| text(*it)).collect();
    let bars = (values.len() > 1).then(|| bars(&values, tr_format!("Oldest first: {}", history.join(", "))));
    let value = text(now);
    view! { <li class:worse=is_worse><h2>{label}</h2> <strong>{value}</strong> {bars} {comparison}</li> }
}

/// Returns a text such as `↓ 18 %` or `↑ 3×`. Less is better for each figure.
fn change(now: u64, before: u64) -> Option<String> {
    if now == before {
        return None;
    }
    if before == 0 {
        return Some("↑".to_owned());
    }
    if now >= 3 * before {
        return Some(format!("↑ {}×", now / before));
    }
    let arrow = if now > before { '↑' } else { '↓' };
    Some(format!(
        "{arrow} {}",
        format_percent(now.abs_diff(before) as f64 / before as f64)
    ))
}

/// Draws the newest value at the right.
fn bars(values: &[Option<u64>], label: String) -> AnyView {
    let top = values.iter().flatten().copied().max().unwrap_or_default().max(1);
    let bars = values.iter().take(PERIODS).enumerate().map(|(age, value)| {
        let (x, height) = (
            (PERIODS - 1 - age) * BAR_STEP,
            (value.unwrap_or_default() * HEIGHT / top).max(1),
        );
        view! { <rect x=x y={HEIGHT - height} width="6" height=height rx="1" /> }
    });
    let bars = bars.collect_view();
    view! { <svg viewBox=format!("0 0 {} {HEIGHT}", PERIODS * BAR_STEP) role="img" aria-label=label.clone() data-value=label.clone()>{bars}</svg> }
}

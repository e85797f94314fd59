//! The incidents and pages by day, and the pages by hour.

use crate::{
    components::{
        charts::chart::round_up,
        details::figures::{cell, collapsed, table},
        text::{
            format::{format_count, plural},
            time::{format_short_date, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::analytics::{DAY_HOURS, DayCount, Review};

/// Sizes in units of the view box. The chart is stretched to its container.
const HEIGHT: u64 = 1000;
const COLUMN_WIDTH: usize = 100;
const MARGIN: usize = 14;
/// More labels do not fit on a phone.
const MAX_TICKS: usize = 6;

struct Column {
    label: String,
    class: &'static str,
    /// The class and the count of each bar.
    bars: Vec<(&'static str, u64)>,
    /// The counts in words.
    text: String,
}

pub(super) fn by_date(review: &Review) -> AnyView {
    let column = |day: &DayCount, class| Column {
        label: parse_time(&format!("{}T00:00:00Z", day.date))
            .map(format_short_date)
            .unwrap_or_default(),
        class,
        bars: vec![("incidents", day.incidents), ("pages", day.pages)],
        text: format!(
            "{}, {}",
            plural(day.incidents, "incident", "incidents"),
            plural(day.pages, "page sent", "pages sent")
        ),
    };
    let mut columns = Vec::new();
    for (age, class) in [(1, "earlier"), (0, "")] {
        columns.extend(
            review
                .periods
                .get(age)
                .iter()
                .flat_map(|it| &it.dates)
                .map(|day| column(day, class)),
        );
    }
    let mut legend = vec![
        ("incidents", tr("Incidents").to_owned()),
        ("pages", tr("Pages sent").to_owned()),
    ];
    legend.extend((review.periods.len() > 1).then(|| ("earlier", tr_format!("The {} days before", review.days))));
    let unit = if review.days > 7 { tr("by week") } else { tr("by day") };
    chart(
        [tr("Incidents and pages"), unit],
        legend,
        &["Start", "Incidents", "Pages sent"],
        &columns,
    )
}

pub(super) fn by_hour(review: &Review) -> AnyView {
    let columns = review.pages_by_hour.iter().zip(0..).map(|(&pages, hour): (_, i8)| {
        let class = if DAY_HOURS.contains(&hour) { "" } else { "night" };
        Column {
            label: format!("{hour:02}:00"),
            class,
            bars: vec![("pages", pages)],
            text: plural(pages, "page sent", "pages sent"),
        }
    });
    let night = tr_format!(
        "Night, {}:00 to 0{}:00 ({})",
        DAY_HOURS.end,
        DAY_HOURS.start,
        review.time_zone
    );
    chart(
        [tr("Pages sent"), tr("by hour")],
        vec![("night", night)],
        &["Hour", "Pages sent"],
        &columns.collect::<Vec<_>>(),
    )
}

fn chart(
    [title, unit]: [&'static str; 2],
    legend: Vec<(&'static str, String)>,
    headers: &[&'static str],
    columns: &[Column],
) -> AnyView {
    let height = |column: &Column| column.bars.iter().map(|(_, count)| *count).max().unwrap_or_default();
    let highest = columns.iter().max_by_key(|it| height(it)).filter(|it| height(it) > 0);
    let top = round_up(highest.map_or(0, height));
    let sentence = match highest {
        Some(column) => tr_format!("The highest bar is at {}: {}.", column.label, column.text),
        None => tr("None in this period.").to_owned(),
    };
    let empty = highest
        .is_none()
        .then(|| view! { <p class="none" aria-hidden="true">{sentence.clone()}</p> });
    let interval = columns.len().div_ceil(MAX_TICKS).max(1);
    let ticks = columns.iter().enumerate().map(|(index, it)| {
        let label = (index % interval == interval / 2).then(|| it.label.clone());
        view! { <span>{label}</span> }
    });
    let rows = columns.iter().map(|it| {
        let counts = it.bars.iter().map(|(_, count)| format_count(*count));
        [it.label.clone()].into_iter().chain(counts).map(cell).collect()
    });
    let (ticks, values) = (ticks.collect_view(), table(headers, rows.collect()));
    let legend = legend
        .into_iter()
        .map(|(class, text)| view! { <li><i class=class></i> {text}</li> });
    let drawn: Vec<_> = columns
        .iter()
        .enumerate()
        .map(|(index, it)| draw(it, index * COLUMN_WIDTH, top))
        .collect();
    let view_box = format!("0 0 {} {HEIGHT}", columns.len() * COLUMN_WIDTH);
    view! {
        <section class="panel" aria-label=title>
            <header><h2>{title} " " <small>{unit}</small></h2> <ul class="legend" aria-hidden="true">{legend.collect_view()}</ul></header>
            <div class="bars">
                <div class="scale" aria-hidden="true">
                    <span>{format_count(top)}</span> <span>{format_count(top / 2)}</span> <span>"0"</span>
                </div>
                <svg viewBox=view_box preserveAspectRatio="none" role="img" aria-label=sentence>{drawn}</svg>
                <div class="ticks" aria-hidden="true">{ticks}</div>
                {empty}
            </div>
            {collapsed(tr("Values"), values)}
        </section>
    }
}

fn draw(column: &Column, left: usize, top: u64) -> AnyView {
    let width = (COLUMN_WIDTH - 2 * MARGIN) / column.bars.len().max(1);
    let bars = column.bars.iter().enumerate().map(|(index, &(class, count))| {
        let (x, height) = (left + MARGIN + index * width, count.saturating_mul(HEIGHT) / top);
        view! { <rect class=class x=x y={HEIGHT - height} width={width - 3} height=height /> }
    });
    let (bars, class, value) = (
        bars.collect_view(),
        column.class,
        format!("{}\n{}", column.label, column.text),
    );
    view! { <g class=class data-value=value><rect class="hit" x=left y="0" width=COLUMN_WIDTH height=HEIGHT /> {bars}</g> }
}

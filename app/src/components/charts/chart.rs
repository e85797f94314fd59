//! Charts as SVG. They work without JavaScript and without inline styles.

use crate::components::text::format::format_count;
use crate::view;
use leptos::prelude::*;

/// A bar with a highlighted part. Links to the counted objects.
#[derive(Clone, Debug)]
pub(crate) struct Bar {
    pub(crate) label: String,
    /// Label below the bar. Empty if there is no room for it.
    pub(crate) tick: String,
    pub(crate) part: u64,
    pub(crate) whole: u64,
    pub(crate) href: String,
}

/// Sizes in units of the view box. The chart is stretched to its container.
const HEIGHT: u64 = 1000;
const COLUMN_WIDTH: u64 = 100;
const BAR_WIDTH: u64 = 64;

#[component]
pub(crate) fn BarChart(
    bars: Vec<Bar>,
    #[prop(into)] label: String,
    /// Follows the numbers of the scale.
    #[prop(optional)]
    unit: &'static str,
) -> impl IntoView {
    let max = bars.iter().map(|bar| bar.whole).max().unwrap_or(0);
    let scale_max = round_up(max);
    let span = COLUMN_WIDTH * bars.len() as u64;
    let height_of = move |count: u64| count.saturating_mul(HEIGHT) / scale_max;
    let ticks = Vec::from_iter(bars.iter().map(|bar| view! { <span>{bar.tick.clone()}</span> }));
    let columns = Vec::from_iter(bars.into_iter().zip(0..).map(|(bar, index): (_, u64)| {
        let left = COLUMN_WIDTH * index;
        let x = left + (COLUMN_WIDTH - BAR_WIDTH) / 2;
        let (whole, part) = (height_of(bar.whole), height_of(bar.part));
        view! {
            // The group makes Leptos create an SVG link instead of an HTML link.
            <g>
                <a href=bar.href aria-label=bar.label.clone() data-value=bar.label.clone()>
                    <rect class="hit" x=left y="0" width=COLUMN_WIDTH height=HEIGHT />
                    <rect class="whole" x=x y=HEIGHT.saturating_sub(whole) width=BAR_WIDTH height=whole.saturating_sub(part) />
                    <rect class="part" x=x y=HEIGHT.saturating_sub(part) width=BAR_WIDTH height=part />
                </a>
            </g>
        }
    }));
    view! {
        <div class="bars">
            <div class="scale" aria-hidden="true">
                <span>{format_count(scale_max)} {unit}</span>
                <span>{format_count(scale_max / 2)} {unit}</span>
                <span>"0"</span>
            </div>
            <svg viewBox=format!("0 0 {span} {HEIGHT}") preserveAspectRatio="none" role="group" aria-label=label>
                {columns}
            </svg>
            <div class="ticks" aria-hidden="true">
                {ticks}
            </div>
        </div>
    }
}

/// Rounds up to an even number, because the grid has a line at half the height.
pub(crate) fn round_up(max: u64) -> u64 {
    [2, 4, 6, 10, 20, 40, 60, 100]
        .into_iter()
        .find(|line| *line >= max)
        .unwrap_or_else(|| max.div_ceil(100) * 100)
}

/// Shows percentages as a line. Each point has a position from 0 to 1 and a value from 0 to 100.
/// `ticks` label the start and the end.
pub(crate) fn line_chart(points: &[(f64, f64)], ticks: [&'static str; 2], label: &'static str) -> AnyView {
    let height = HEIGHT as f64;
    let points = points.iter().map(|(x, percent)| {
        let y = (100.0 - percent.clamp(0.0, 100.0)) / 100.0;
        format!("{},{}", (x * height).round() as i64, (y * height).round() as i64)
    });
    let points = points.collect::<Vec<_>>().join(" ");
    view! {
        <div class="bars">
            <div class="scale" aria-hidden="true">
                <span>"100 %"</span>
                <span>"50 %"</span>
                <span>"0 %"</span>
            </div>
            <svg viewBox=format!("0 0 {HEIGHT} {HEIGHT}") preserveAspectRatio="none" role="img" aria-label=label>
                <polygon points=format!("0,{HEIGHT} {points} {HEIGHT},{HEIGHT}") />
                <polyline points=points />
            </svg>
            <div class="ticks ends" aria-hidden="true">
                {ticks.map(|tick| view! { <span>{tick}</span> }).collect_view()}
            </div>
        </div>
    }
}

/// Width of the stacked bar and of the gaps between its segments.
const STACKED_BAR_WIDTH: u64 = 1000;
const GAP: u64 = 3;

/// Shows a single bar with a segment for each part.
#[component]
pub(crate) fn StackedBar(
    /// CSS class and count of each part.
    parts: Vec<(&'static str, u64)>,
    #[prop(into)] label: String,
) -> impl IntoView {
    let total: u64 = parts.iter().map(|(_, count)| count).sum();
    let mut x: u64 = 0;
    let segments = Vec::from_iter(parts.into_iter().filter(|it| it.1 > 0).map(|(class, count)| {
        let width = count.saturating_mul(STACKED_BAR_WIDTH) / total;
        x += width;
        view! { <rect class=format!("share {class}") x={x - width} y="0" width=width.saturating_sub(GAP).max(1) height="8" /> }
    }));
    view! {
        <svg class="shares" viewBox=format!("0 0 {STACKED_BAR_WIDTH} 8") preserveAspectRatio="none" role="img" aria-label=label>
            {segments}
        </svg>
    }
}

#[cfg(test)]
mod tests {
    use super::round_up;

    #[test]
    fn round_up_returns_even_number() {
        assert_eq!(round_up(0), 2);
        assert_eq!(round_up(7), 10);
        assert_eq!(round_up(101), 200);
    }
}

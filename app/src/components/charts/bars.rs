//! Bars for the number of records in equal steps of time.

use crate::view;
use leptos::prelude::*;
use std::fmt::Write as _;

/// Sizes in units of the view box. A chart is stretched to its container.
pub(crate) const HEIGHT: u64 = 100;
pub(crate) const STEP_WIDTH: usize = 8;
/// A single error among many other lines must stay visible.
const MIN_HEIGHT: u64 = 3;

/// Renders bars on a scale that ends at the highest. A text must give the numbers.
pub(crate) fn bars(counts: &[u32]) -> AnyView {
    scaled_bars(counts, counts.iter().copied().max().unwrap_or_default())
}

pub(crate) fn scaled_bars(counts: &[u32], top: u32) -> AnyView {
    let mut path = String::new();
    for (position, count) in counts.iter().enumerate() {
        add_bar(&mut path, position, HEIGHT, (*count).into(), top.into());
    }
    let area = format!("0 0 {} {HEIGHT}", counts.len() * STEP_WIDTH);
    view! { <svg viewBox=area preserveAspectRatio="none" aria-hidden="true"><path d=path /></svg> }
}

/// Draws a bar upwards from `bottom`, on a scale that ends at `top`. Returns its height.
pub(crate) fn add_bar(path: &mut String, position: usize, bottom: u64, count: u64, top: u64) -> u64 {
    if count == 0 {
        return 0;
    }
    let height = (count * HEIGHT / top.max(1)).max(MIN_HEIGHT).min(bottom);
    let (left, width) = (position * STEP_WIDTH, STEP_WIDTH - 1);
    let _ = write!(path, "M{left} {bottom}v-{height}h{width}v{height}z");
    height
}

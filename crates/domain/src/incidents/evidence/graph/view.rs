//! Draws and describes the series of a graph. The page only places the result, so the browser
//! needs no code for scales and units.

use super::{Axis, LEAD_SECONDS, MAX_SERIES, worst};
use crate::formats::text::{clean, shorten};
use opsdeck_api::{
    Number, ResourceRef,
    graph::{HEIGHT, IncidentGraph, IncidentSeries, LimitView, SeriesView, UnitView, WIDTH},
};
use opsdeck_diagnosis::{Signal, Unit};

const BLOCKS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
const MAX_BLOCKS: usize = 30;
const MAX_OBJECT_CHARS: usize = 100;

/// Adds the view of each series. `subject` is the object of the incident. Returns None if there is
/// nothing to show.
pub(crate) fn with_views(mut graph: IncidentGraph, subject: &ResourceRef) -> Option<IncidentGraph> {
    let axis = Axis::of(&graph)?;
    graph.series.truncate(MAX_SERIES);
    let all = graph.series.clone();
    graph.series.retain_mut(|series| {
        let alike = all.iter().filter(|other| other.signal == series.signal);
        let top = alike.map(|it| largest(it).max(it.limit.unwrap_or_default().0));
        series.view = view(series, axis, top.fold(0.0, f64::max), subject);
        series.view.is_some()
    });
    (!graph.series.is_empty()).then_some(graph)
}

/// Returns a series as a line of blocks for a terminal. A gap is a space.
pub fn blocks(series: &IncidentSeries) -> String {
    let block = |values: &[Option<Number>]| {
        let value = worst(Signal::named(&series.signal)?, values.iter().flatten().copied())?;
        Some(BLOCKS[(share(value, largest(series)) * (BLOCKS.len() - 1) as f64).round() as usize])
    };
    let chunks = series.values.chunks(series.values.len().div_ceil(MAX_BLOCKS).max(1));
    chunks.map(|values| block(values).unwrap_or(' ')).collect()
}

fn view(series: &IncidentSeries, axis: Axis, top: f64, subject: &ResourceRef) -> Option<SeriesView> {
    let (signal, object) = (Signal::named(&series.signal)?, &series.resource);
    let is_fixed = signal == Signal::SuccessRatio || top <= 0.0;
    let top = if is_fixed { 1.0 } else { top };
    let (suffix, size) = shown_unit(signal.unit(), top);
    let top = round_up(top / size, signal.unit()) * size;
    let format = |number: Option<Number>| number.map(|number| signal.unit().format(number.0));
    let name = || shorten(&clean(&format!("{} {}", object.kind, object.name)), MAX_OBJECT_CHARS);
    // There is no half of a replica.
    let is_odd = matches!(signal, Signal::ReadyReplicas | Signal::Restarts) && top.round() % 2.0 != 0.0;
    let scale = [Some(top), (!is_odd).then_some(top / 2.0), Some(0.0)];
    let failed = series.totals.as_ref().and_then(|it| it.failed_share());
    Some(SeriesView {
        title: signal.title().to_owned(),
        object: (object != subject).then(name),
        before: format(series.before),
        worst: format(series.worst),
        latest: format(series.latest),
        overall: format(failed.map(|share| Number(1.0 - share))),
        path: path(series, axis, top),
        scale: scale.iter().filter_map(|value| format(value.map(Number))).collect(),
        limit: series.limit.map(|limit| LimitView {
            label: signal.unit().format(limit.0),
            y: height(limit, top),
        }),
        unit: Some(UnitView {
            suffix: suffix.to_owned(),
            size: Number(size),
        }),
    })
}

/// Returns the suffix and the size of the unit in which [`Unit::format`] shows a value.
fn shown_unit(unit: Unit, value: f64) -> (&'static str, f64) {
    match unit {
        Unit::Count => ("", 1.0),
        Unit::Cores => ("m", 0.001),
        Unit::Bytes => (" MiB", 1024.0 * 1024.0),
        Unit::Ratio => (" %", 0.01),
        Unit::Seconds if value < 1.0 => (" ms", 0.001),
        Unit::Seconds => (" s", 1.0),
        Unit::PerSecond => ("/s", 1.0),
        Unit::PerMinute => ("/min", 1.0),
    }
}

/// Returns the end of a scale: the next round number whose half is round, too.
fn round_up(largest: f64, unit: Unit) -> f64 {
    let least = match unit {
        Unit::Count => 1.0,
        Unit::Cores => 2.0,
        _ => 0.2,
    };
    // Limits of memory are often powers of two.
    if unit == Unit::Bytes && largest >= 1.0 && largest.log2().fract() == 0.0 {
        return largest;
    }
    // The division by the unit can leave a value just above a round number.
    let largest = largest.max(least) * (1.0 - 1e-9);
    let magnitude = 10_f64.powf(largest.log10().floor());
    let steps: &[f64] = if magnitude < 10.0 {
        &[2.0, 4.0, 6.0, 8.0]
    } else {
        &[1.2, 1.6, 2.0, 3.0, 4.0, 6.0, 8.0]
    };
    let mut ends = steps.iter().map(|step| step * magnitude);
    ends.find(|end| *end >= largest).unwrap_or(10.0 * magnitude)
}

/// Returns a line of steps that is interrupted at each gap.
fn path(series: &IncidentSeries, axis: Axis, top: f64) -> String {
    let x = |time: i64| (time.min(axis.until) - axis.from) * WIDTH / (axis.until - axis.from).max(1);
    let y = |value: Number| height(value, top);
    // A long first interval also contains the start of the problem, which hides the time before.
    let hidden = (series.before).filter(|_| axis.step > LEAD_SECONDS && matches!(series.values[..], [Some(_), ..]));
    let mut path = hidden.map(|value| format!("M0 {}", y(value))).unwrap_or_default();
    let mut is_drawing = hidden.is_some();
    for (time, value) in axis.starts().zip(&series.values) {
        path += &match value.map(y) {
            Some(y) if is_drawing => format!("V{y}H{}", x(time + axis.step)),
            Some(y) => format!("M{} {y}H{}", x(time), x(time + axis.step)),
            None => String::new(),
        };
        is_drawing = value.is_some();
    }
    match series.latest.filter(|_| !path.is_empty()) {
        Some(latest) => format!("{path}V{}H{WIDTH}", y(latest)),
        None => path,
    }
}

/// Returns the position of a value in the view box.
fn height(value: Number, top: f64) -> i64 {
    ((1.0 - share(value, top)) * HEIGHT as f64).round() as i64
}

fn share(value: Number, top: f64) -> f64 {
    (value.0 / top.max(f64::MIN_POSITIVE)).clamp(0.0, 1.0)
}

fn largest(series: &IncidentSeries) -> f64 {
    let all = series.values.iter().chain([&series.before, &series.latest]).flatten();
    all.map(|value| value.0).fold(0.0, f64::max)
}

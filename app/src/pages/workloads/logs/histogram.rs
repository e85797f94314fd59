//! The number of log records over time, by level.

use super::{Page, filtered};
use crate::{
    components::{
        charts::bars::{HEIGHT, STEP_WIDTH, add_bar},
        details::figures::{cell, collapsed, table},
        text::{
            format::format_count,
            time::{Clock, format_age, format_rfc3339, format_short_date, format_time, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    change::ChangeItem,
    workload::logs::{LogHistogram, WorkloadLogs},
};

const TICKS: i64 = 4;
const DAY_SECONDS: i64 = 86_400;

/// One bar. The counts are those of errors, warnings and other records.
struct Step {
    start: i64,
    counts: [u64; 3],
}

pub(super) fn histogram(page: Page, logs: &WorkloadLogs, changes: &[ChangeItem]) -> Option<AnyView> {
    let data = logs.histogram.as_ref()?;
    let (from, seconds) = (parse_time(&data.from)?, data.step_seconds);
    let steps = steps(data, from);
    let length = (seconds * steps.len() as i64).max(1);
    let top = round_up(steps.iter().map(|it| it.counts.iter().sum::<u64>()).max()?);
    let clock = Clock::current();
    let label = |at: i64| time_label(clock.to_zone(at).0, seconds, length);
    let (mut paths, mut rows) = ([String::new(), String::new(), String::new()], Vec::new());
    for (position, step) in steps.iter().enumerate() {
        let mut bottom = HEIGHT;
        for (path, count) in paths.iter_mut().zip(step.counts) {
            bottom -= add_bar(path, position, bottom, count, top);
        }
        if bottom < HEIGHT {
            let texts = [label(step.start)].into_iter().chain(step.counts.map(format_count));
            rows.push(texts.map(cell).collect());
        }
    }
    // The form "Range" does the same for the keyboard.
    let links = steps.iter().map(|step| {
        let [since, until] = [step.start, step.start + seconds].map(format_rfc3339);
        let title = format!("{}: {}", label(step.start), format_count(step.counts.iter().sum()));
        view! { <a href=filtered(page, &[("since", &since), ("until", &until)]) tabindex="-1" title=title></a> }
    });
    let ticks = (0..=TICKS).map(|tick| {
        let local = clock.to_zone(from + length * tick / TICKS).0;
        view! { <span>{time_label(local, length / (2 * TICKS), length)}</span> }
    });
    let [errors, warnings, others] = paths;
    Some(view! {
        <section class="panel log-chart" aria-label=tr("Lines over time")>
            <p class="unit">{tr_format!("Lines per {}", format_age(seconds))} {format!(" ({})", clock.to_zone(from).1)}</p>
            <ul class="levels" aria-hidden="true">
                <li class="err">{tr("Errors")}</li> <li class="wrn">{tr("Warnings")}</li> <li>{tr("Other lines")}</li>
            </ul>
            {change_mark(changes, from, length)}
            <div class="scale" aria-hidden="true"><span>{format_count(top)}</span> <span>{format_count(top / 2)}</span> <span>"0"</span></div>
            <svg viewBox=format!("0 0 {} {HEIGHT}", steps.len() * STEP_WIDTH) preserveAspectRatio="none" role="img" aria-label=sentence(&steps, label)>
                <path d=others /> <path class="wrn" d=warnings /> <path class="err" d=errors />
            </svg>
            <div class="zoom" aria-hidden="true">{links.collect_view()}</div>
            <p class="axis" aria-hidden="true">{ticks.collect_view()}</p>
            {collapsed(tr("Values"), table(&["Time", "Errors", "Warnings", "Other lines"], rows))}
        </section>
    })
}

fn steps(data: &LogHistogram, from: i64) -> Vec<Step> {
    let counts = data.errors.iter().zip(&data.warnings).zip(&data.others);
    let step = |(((errors, warnings), others), position): (((&u32, &u32), &u32), i64)| Step {
        start: from + position * data.step_seconds,
        counts: [*errors, *warnings, *others].map(u64::from),
    };
    counts.zip(0..).map(step).collect()
}

/// Rounds up to a number such as 40 or 600, whose half is round, too.
fn round_up(count: u64) -> u64 {
    let unit = 10_u64.pow(count.max(1).ilog10());
    count.div_ceil(2 * unit).max(1) * 2 * unit
}

fn time_label(local: i64, step: i64, length: i64) -> String {
    let time = format_time(local);
    if length > DAY_SECONDS {
        return format!("{} {}", format_short_date(local), &time[..5]);
    }
    if step < 60 { time } else { time[..5].to_owned() }
}

/// Returns the text alternative of the chart.
fn sentence(steps: &[Step], label: impl Fn(i64) -> String) -> String {
    let [errors, warnings, others] = [0, 1, 2].map(|level| format_count(steps.iter().map(|it| it.counts[level]).sum()));
    let counts = tr_format!("Errors: {}, warnings: {}, other lines: {}.", errors, warnings, others);
    match steps.iter().find(|it| it.counts[0] > 0) {
        Some(first) => format!(
            "{counts} {}",
            tr_format!("The first error was at {}.", label(first.start))
        ),
        None => counts,
    }
}

/// Marks the newest change of the workload within the period.
fn change_mark(changes: &[ChangeItem], from: i64, length: i64) -> Option<AnyView> {
    let mut timed = changes
        .iter()
        .filter_map(|it| Some((parse_time(it.time.as_deref()?)?, it)));
    let (at, change) = timed.find(|(at, _)| (from..=from + length).contains(at))?;
    let percent = (at - from) * 100 / length;
    let text = format!("{}, {}", change.summary, Clock::current().short_time(at));
    Some(view! {
        <p class="change" class:late={percent > 50}>{format!("◇ {text}")}</p>
        <svg class="mark" aria-hidden="true"><line x1=format!("{percent}%") x2=format!("{percent}%") y2="100%" /></svg>
    })
}

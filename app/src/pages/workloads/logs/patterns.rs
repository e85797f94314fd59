//! The patterns of the logs. Each is a link that filters the lines.

use super::{Page, filtered, level_class, pod_name};
use crate::{
    components::{
        charts::bars::bars,
        details::field::plain,
        text::{
            format::{format_count, plural},
            time::{Clock, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::workload::logs::{LogEntryLevel, LogPatternItem, WorkloadLogs};

const PLACEHOLDER: &str = "<*>";

pub(super) fn patterns(page: Page, logs: &WorkloadLogs) -> Option<AnyView> {
    if logs.pattern_count == 0 {
        return None;
    }
    let (new, known): (Vec<_>, Vec<_>) = logs.patterns.iter().partition(|it| it.new_since.is_some());
    let since = new.iter().filter_map(|it| parse_time(it.new_since.as_deref()?)).min();
    let new_title = since.map(|at| tr_format!("New since {}", Clock::current().short_time(at)));
    let known_title = (since.is_some() && !known.is_empty()).then(|| tr("Other patterns").to_owned());
    let group = |title: Option<String>, items: Vec<&LogPatternItem>| {
        let rows = Vec::from_iter(items.into_iter().map(|it| row(page, logs, it)));
        view! { {title.map(|title| view! { <h3>{title}</h3> })} {(!rows.is_empty()).then(|| view! { <ul>{rows}</ul> })} }
    };
    let skipped: usize = page.parameter("skipPatterns").parse().unwrap_or_default();
    let shown = skipped.saturating_add(logs.patterns.len());
    let link = |skip: &str, label: String| {
        view! { <a class="go" href=page.href_with(&[("skipPatterns", skip)]) data-noscroll="">{label}</a> }
    };
    let mut links = Vec::new();
    if shown < logs.pattern_count {
        links.push(link(
            &shown.to_string(),
            tr_format!("{} more", logs.pattern_count - shown),
        ));
    }
    if skipped > 0 {
        links.push(link("", tr("First patterns").into()));
    }
    let hint = if page.parameter("pattern").is_empty() {
        view! { <span class="dim">{tr("Choose one to filter the lines")}</span> }
    } else {
        view! { <a class="go" href=filtered(page, &[("pattern", "")]) data-noscroll="">{tr("All patterns")}</a> }
    };
    Some(view! {
        <section class="panel log-patterns" aria-label=tr("Patterns")>
            <header><h2>{tr("Patterns")}</h2> {hint}</header>
            <div class="pattern-groups">{group(new_title, new)} {group(known_title, known)}</div>
            {(!links.is_empty()).then(|| view! { <footer>{links}</footer> })}
        </section>
    })
}

fn row(page: Page, logs: &WorkloadLogs, pattern: &LogPatternItem) -> AnyView {
    let is_chosen = page.parameter("pattern") == pattern.id;
    let id = if is_chosen { "" } else { pattern.id.as_str() };
    let target = page.href_with(&[("pattern", id), ("skip", "")]);
    let words = pattern.template.split(PLACEHOLDER).enumerate().map(|(position, text)| {
        view! { {(position > 0).then(|| view! { <i>{PLACEHOLDER}</i> })} {plain(text)} }
    });
    let level = pattern.level.map(|level| match level {
        LogEntryLevel::Error => tr("Error"),
        LogEntryLevel::Warning => tr("Warning"),
        LogEntryLevel::Info => tr("Info"),
    });
    let pods = match pattern.sources[..] {
        _ if logs.sources.len() == 1 => ().into_any(),
        [only] => view! { {tr("only ")} {pod_name(logs, only)} },
        _ if pattern.sources.len() == logs.pod_count => tr("all pods").into_any(),
        _ => plural(pattern.sources.len() as u64, "pod", "pods").into_any(),
    };
    view! {
        <li class=level_class(pattern.level)>
            <a href=target aria-current=is_chosen.then_some("true") data-noscroll="">
                <code>{words.collect_view()}</code>
                <strong>{format_count(pattern.count.into())}</strong> <em>{level}</em> <span>{pods}</span>
                {bars(&pattern.counts)}
            </a>
        </li>
    }
}

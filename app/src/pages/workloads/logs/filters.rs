//! The search and the filters of the logs. They are links and forms.

use super::{Page, filtered, range, shows_end};
use crate::{
    components::{
        lists::filter::hidden_fields,
        text::{icon::Icon, time::parse_time},
    },
    pages::logs::follows,
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::workload::logs::WorkloadLogs;

const LEVELS: [(&str, &str); 3] = [("", "all"), ("warning", "warnings and errors"), ("error", "errors")];
const PERIODS: [(&str, &str); 3] = [("15m", "15 min"), ("1h", "1 h"), ("24h", "24 h")];
const DEFAULT_PERIOD_SECONDS: i64 = 15 * 60;

/// The label, the URL and the state of a choice.
type Item = (String, String, bool);

/// The form is outside the loaded data, so that new lines do not replace what a person types.
pub(super) fn search(page: Page) -> AnyView {
    let value = Memo::new(move |_| page.parameter("search"));
    view! {
        <form class="log-search" method="get">
            {Icon::Lens.view()}
            <input
                type="search"
                name="search"
                value=move || value.get()
                aria-label=tr("Search these logs")
                placeholder=tr("Search these logs")
                maxlength="200"
                spellcheck="false"
            />
            {move || hidden_fields(&page.query.get(), &["search", "skip", "skipPatterns"])}
            <button class="btn" type="submit">{tr("Apply")}</button>
        </form>
    }
}

pub(super) fn menus(page: Page, logs: &WorkloadLogs) -> AnyView {
    let query = page.query.get();
    let is_previous = query.first("previous") == Some("true");
    let previous = filtered(page, &[("previous", if is_previous { "" } else { "true" })]);
    let follow = (logs.live && shows_end(&query)).then(|| {
        let target = page.href_with(&[("follow", if follows(&query) { "false" } else { "" })]);
        toggle("toggle scripted", (tr("Follow").into(), target, follows(&query)))
    });
    view! {
        {level_menu(page)} {pod_menu(page, logs)} {container_menu(page, logs)} {periods(page, logs)}
        {toggle("toggle", (tr("Previous container").into(), previous, is_previous))} {follow}
    }
}

fn toggle(class: &'static str, (label, target, is_on): Item) -> AnyView {
    view! { <a class=class href=target aria-current=is_on.then_some("true") data-noscroll="">{label}</a> }
}

fn menu(label: &'static str, value: String, items: Vec<Item>) -> AnyView {
    let items = items.into_iter().map(|(label, target, is_on)| {
        view! { <li><a href=target aria-current=is_on.then_some("true") data-noscroll=""><bdi>{label}</bdi></a></li> }
    });
    view! {
        <details class="menu" name="filter">
            <summary class="btn">{label} " " <b>{value}</b></summary>
            <div class="fold"><ul>{items.collect_view()}</ul></div>
        </details>
    }
}

fn level_menu(page: Page) -> AnyView {
    let chosen = page.parameter("level").to_lowercase();
    let items = LEVELS.map(|(value, label)| {
        (
            tr(label).to_owned(),
            filtered(page, &[("level", value)]),
            value == chosen,
        )
    });
    let value = items.iter().find(|(.., is_on)| *is_on).map(|(label, ..)| label.clone());
    menu(tr("Level"), value.unwrap_or(chosen), items.into())
}

/// Each link adds or removes one pod.
fn pod_menu(page: Page, logs: &WorkloadLogs) -> AnyView {
    let query = page.query.get().without("skip").without("skipPatterns");
    let is_chosen = |name: &str| query.all("pod").any(|it| it == name);
    let has_choice = query.all("pod").any(|it| !it.is_empty());
    let mut items = vec![(tr("all").to_owned(), filtered(page, &[("pod", "")]), !has_choice)];
    for name in &logs.pods {
        let target = page.href("logs", query.clone().toggled("pod", name));
        items.push((name.clone(), target, is_chosen(name)));
    }
    menu(
        tr("Pods"),
        tr_format!("{} of {}", logs.sources.len(), logs.pod_count),
        items,
    )
}

fn container_menu(page: Page, logs: &WorkloadLogs) -> Option<AnyView> {
    if logs.containers.len() < 2 {
        return None;
    }
    // Without a choice, each pod shows the container that fails in it.
    let is_read = |name: &String| logs.sources.iter().any(|it| it.container == *name);
    let read = Vec::from_iter(logs.containers.iter().filter(|name| is_read(name)).map(String::as_str));
    let item = |name: &String| {
        (
            name.clone(),
            filtered(page, &[("container", name.as_str())]),
            is_read(name),
        )
    };
    Some(menu(
        tr("Container"),
        read.join(", "),
        logs.containers.iter().map(item).collect(),
    ))
}

fn periods(page: Page, logs: &WorkloadLogs) -> AnyView {
    let (since, until) = (page.parameter("since"), page.parameter("until"));
    // Without a choice, a quiet log is shown whole.
    let length = parse_time(&logs.until)
        .zip(parse_time(&logs.from))
        .map(|(end, start)| end - start);
    let is_default = since.is_empty() && length == Some(DEFAULT_PERIOD_SECONDS);
    let is_current = |value: &str| until.is_empty() && (since == value || is_default && value == PERIODS[0].0);
    let links = PERIODS.map(|(value, label)| {
        let target = filtered(page, &[("since", value), ("until", "")]);
        view! { <a href=target aria-current=is_current(value).then_some("true") data-noscroll="">{label}</a> }
    });
    let is_range = !is_current("") && !PERIODS.iter().any(|(value, _)| is_current(value));
    view! {
        <div class="tabs" role="group" aria-label=tr("Period")>
            {links.collect_view()}
            <details class="menu" name="filter">
                <summary class:on=is_range>{tr("Range")}</summary>
                <div class="fold">{range::form(page, logs)}</div>
            </details>
        </div>
    }
}

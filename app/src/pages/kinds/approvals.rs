//! The list of approval requests. The page of one request is `pages/approval.rs`.

use super::{Cell, KindView, StateTab, convert};
use crate::{
    components::{
        details::{
            badge::StateLabel,
            diff::change_summary,
            field::{faint, incident_link, mono, non_empty, plain},
        },
        fixes::approval::{self, PATH, is_open, outcome},
        text::{
            format::plural,
            link::object_href,
            time::{Clock, format_age, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List,
    approval::{APPROVALS, ApprovalGroup, ApprovalItem},
};
use serde_json::Value;

/// The time before its expiry from which a row shows it.
const EXPIRY_NOTICE_SECONDS: i64 = 3600;

pub(super) static VIEW: KindView = KindView {
    row: |item, _| convert(item).map(row),
    default_sort: "need",
    default_order: "Most urgent first",
    state_tabs: &[
        StateTab::new("Waiting", &["true"], "No fixes are waiting."),
        StateTab::new("Decided", &["false"], "No decided approvals."),
        StateTab::ALL,
    ],
    tab_filter: "waiting",
    main_filters: &["Namespace"],
    summary: Some(summary),
    group: "incident",
    empty_hint: "Fixes that need approval appear here.",
    ..KindView::new(&APPROVALS, "approval", "approvals")
};

fn row(item: ApprovalItem) -> Vec<Cell> {
    let (group, is_waiting) = (group(&item), is_open(&item));
    let (target, rel) = match &item.issue {
        // `external`, because the router would scroll before the fixes are loaded.
        Some(it) if group.count > 1 => (
            object_href("/incidents", &it.namespace, &it.name) + "#fix",
            Some("external"),
        ),
        _ => (object_href(PATH, &item.namespace, &item.name), None),
    };
    let link = view! { <a href=target.clone() rel=rel title=title(&item)>{title(&item)}</a> };
    let review = view! { <a class="btn" href=target rel=rel>{tr("Review")}</a> };
    let incident = match &item.issue {
        Some(it) => incident_link(&it.namespace, &it.name, item.issue_title.as_deref()),
        None => faint(tr("none")),
    };
    let place = Vec::from_iter(
        item.issue_number
            .clone()
            .into_iter()
            .chain([group.namespaces.join(", ")]),
    );
    let caution = caution(&group).map(|text| view! { <span class="tag caution">{text}</span> });
    let fix = Cell::new("Fix", "shownTitle", "c-name c-brief", Some(link));
    let approvers = Cell::new(
        "Waiting for",
        "shownApprovers",
        "c-waits",
        Some(view! { <span>{approvers(&item)}</span> }),
    );
    vec![
        Cell::severity("shownSeverity", item.severity.as_deref().unwrap_or_default()),
        fix.tag(caution).detail(change(&item, &group)),
        Cell::new("Incident", "shownIncident", "c-for c-wide", Some(incident)).detail(plain(&place.join(" · "))),
        approvers.detail(Some(missing(&item, &group))).only_if(is_waiting),
        Cell::state("shownState", state(&item))
            .detail(plain(&decision(&item)))
            .only_if(!is_waiting),
        Cell::age(&item.creation_timestamp),
        Cell::new("Review", "", "c-action", Some(review)).only_if(is_waiting),
    ]
}

/// A request without a group, such as a decided one, stands only for itself.
fn group(item: &ApprovalItem) -> ApprovalGroup {
    item.group.clone().unwrap_or_else(|| ApprovalGroup {
        count: 1,
        namespaces: vec![item.namespace.clone()],
        missing: item.missing,
        has_remarks: is_open(item) && item.has_remarks(),
        loses_data: is_open(item) && item.loses_data(),
        ..ApprovalGroup::default()
    })
}

pub(super) fn title(item: &ApprovalItem) -> String {
    let own = item.fix_title.clone().unwrap_or_else(|| approval::title(item));
    match group(item) {
        ApprovalGroup { count: ..=1, .. } => own,
        ApprovalGroup {
            count,
            image: Some(image),
            ..
        } => tr_format!("Roll back {} workloads to {}", count, image),
        ApprovalGroup { count, .. } => tr_format!("{}, and {} more", own, count - 1),
    }
}

fn caution(group: &ApprovalGroup) -> Option<&'static str> {
    if group.loses_data {
        return Some(tr("Loses data"));
    }
    group.has_remarks.then(|| tr("Read first"))
}

/// Shows what a fix changes, or else the rule that asks for its approval.
fn change(item: &ApprovalItem, group: &ApprovalGroup) -> Option<AnyView> {
    if group.count > 1 {
        let fixes = plural(group.count as u64, "fix", "fixes");
        return plain(&non_empty(&group.targets.join(", ")).map_or(fixes.clone(), |names| format!("{fixes}: {names}")));
    }
    let rule = Vec::from_iter([item.policy.as_deref(), item.rule.as_deref()].into_iter().flatten());
    mono(&change_summary(&item.diff)).or_else(|| plain(&rule.join(" / ")))
}

pub(super) fn approvers(item: &ApprovalItem) -> String {
    let owners = group(item).owners.join(", ");
    non_empty(&owners).unwrap_or(tr("an operator")).to_owned()
}

/// Shows how many approvals are missing, and an expiry that is near.
fn missing(item: &ApprovalItem, group: &ApprovalGroup) -> AnyView {
    let count = u64::try_from(group.missing).unwrap_or_default();
    let text = match count {
        0 => tr("Change window").to_owned(),
        _ if group.count > 1 => tr_format!("{} for each fix", plural(count, "approval", "approvals")),
        _ if item.given > 0 => plural(count, "more approval", "more approvals"),
        _ => plural(count, "approval", "approvals"),
    };
    let (clock, end) = (Clock::current(), item.expires_at.as_deref().and_then(parse_time));
    let expiry = move || {
        let seconds = (end? - clock.now()).max(0);
        (seconds < EXPIRY_NOTICE_SECONDS).then(
            || view! { " · " <span class="urgent-note">{tr_format!("expires in {}", format_age(seconds))}</span> },
        )
    };
    view! { {text} {expiry} }
}

/// Labels the fix of a request, or the request itself if the fix has not started.
pub(super) fn state(item: &ApprovalItem) -> StateLabel {
    if let Some(state) = item.fix_state {
        return StateLabel::fix(state);
    }
    match item.plan_state.as_deref() {
        Some(state) if item.state == "Approved" && state != "WaitingApproval" => StateLabel::plan_state(state),
        _ => StateLabel::approval(item),
    }
}

/// Returns a text such as "Approved by sre-mira".
fn decision(item: &ApprovalItem) -> String {
    format!("{} {}", StateLabel::approval(item).text(), outcome(item))
}

/// Returns "8 fixes for 5 incidents" if the page has all rows, and each is a waiting incident.
fn summary(list: &List<Value>) -> Option<String> {
    let count = |item: &Value| item["issue"].as_object().and(item["group"]["count"].as_u64());
    let fixes: u64 = list.items.iter().map(count).sum::<Option<u64>>()?;
    let rows = list.items.len() as u64;
    (rows > 0 && rows == list.metadata.total_count).then(|| {
        tr_format!(
            "{} for {}",
            plural(fixes, "fix", "fixes"),
            plural(rows, "incident", "incidents")
        )
    })
}

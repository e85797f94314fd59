//! The tab with the revisions of a workload, their differences and their verdicts.

use super::{Loaded, Page};
use crate::{
    components::{
        data::{
            notice::{EmptyNotice, ErrorNotice},
            resource::{POLL_INTERVAL, transition, use_spec},
        },
        details::{
            diff::diff_view,
            figures::collapsed,
            verdict::{verdict_badge, verdict_incident},
        },
        fixes::proposal_link::proposal_href,
        text::{
            icon::Icon,
            time::{format_age, parse_time, short_time_view},
        },
    },
    pages::incident::graph::graph,
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, ResourceRef,
    approval::DiffLine,
    operation::WorkloadOperation,
    workload::{
        WorkloadDetail,
        objects::{WorkloadRevision, WorkloadRevisions},
    },
};

const MAX_UNFOLDED: usize = 5;
/// The differences that the line of a folded revision names.
const MAX_SUMMARIES: usize = 2;
const DIGEST_CHARS: usize = 12;

pub(super) fn revisions(page: Page) -> AnyView {
    let list = use_spec::<WorkloadRevisions>(move || page.api_path("revisions", &[])).reload_every(POLL_INTERVAL);
    let list = transition(move || async move {
        let (list, loaded) = (list.get().await, page.data.get().await.ok());
        let workload = loaded.and_then(|(detail, _)| detail).map(|detail| detail.resource);
        match list {
            Ok(list) => panel(&list.revisions, workload.as_ref()),
            Err(error) => view! { <ErrorNotice what=tr("the revisions") error=error /> },
        }
    });
    let signals = (page.data).view_or_empty(|(detail, _): Loaded| signals(detail).into_any());
    view! { <div class="revisions"><div>{list}</div> <div class="stack tight">{signals}</div></div> }
}

/// None if the revision has failed, or if the user may not propose a rollback.
fn rollback_button(revision: &WorkloadRevision, workload: Option<&ResourceRef>) -> Option<AnyView> {
    let number = revision.number.filter(|_| revision.can_roll_back)?;
    let query = Query::default().with("revision", &number.to_string());
    let target = proposal_href(workload?, WorkloadOperation::RollBack, query)?;
    let name = format!(": {}", tr_format!("Revision {}", number));
    // `external`, because only the server renders the page.
    Some(
        view! { <a class="btn" href=target rel="external">{tr("Roll back to this")} <span class="vh">{name}</span></a> },
    )
}

/// Renders the graph with the start of the current revision.
fn signals(detail: Option<WorkloadDetail>) -> Option<AnyView> {
    let detail = detail?;
    let rollout = detail.rolled_out_at.as_deref().and_then(parse_time);
    let marks = rollout.map(|at| ("at-change rollout", tr("Rollout"), at));
    graph(detail.graph.as_ref()?, None, Vec::from_iter(marks))
}

fn panel(revisions: &[WorkloadRevision], workload: Option<&ResourceRef>) -> AnyView {
    if revisions.is_empty() {
        let advice = tr("This kind has none, or Opsdeck has not read its ReplicaSets and ControllerRevisions.");
        return view! { <section class="panel"><EmptyNotice why=tr("No revisions are known.")>{advice}</EmptyNotice></section> };
    }
    let rows = (revisions.iter().enumerate()).map(|(at, it)| row(it, revisions.get(at + 1), at == 0, workload));
    let mut first = Vec::from_iter(rows);
    let older = first.split_off(first.len().min(MAX_UNFOLDED));
    let label = tr_format!("Older revisions: {}", older.len());
    let older = (!older.is_empty()).then(|| collapsed(&label, view! { <ol class="revision-list">{older}</ol> }));
    view! { <section class="panel" aria-label=tr("Revisions")><ol class="revision-list">{first}</ol> {older}</section> }
}

fn row(
    revision: &WorkloadRevision,
    earlier: Option<&WorkloadRevision>,
    is_current: bool,
    workload: Option<&ResourceRef>,
) -> AnyView {
    let images = revision.images.iter().map(|image| short_image(image));
    let time = revision.time.as_deref().and_then(parse_time).map(short_time_view);
    let manager = revision.manager.as_ref().map(|name| tr_format!(", by {}", name));
    let commit = revision.commit.as_ref().map(|commit| {
        view! { " · " <a class="go mono" href=commit.url.clone() rel="external noreferrer">{commit.title.clone()}</a> }
    });
    let reason =
        (revision.reason.as_ref()).map(|it| view! { <p class="dim">{tr_format!("Stated reason: {}", it)}</p> });
    let number = revision
        .number
        .map(|number| view! { <span class="vh">{tr("Revision")} " "</span> {number.to_string()} });
    view! {
        <li>
            <b class="number">{number}</b>
            <div>
                <p><b>{Vec::from_iter(images).join(", ")}</b></p>
                <p class="dim">{time} {commit} {manager}</p>
                {reason}
            </div>
            <div class="result">{result(revision, is_current)}</div>
            <div class="offer">
                {revision.verdict.as_ref().and_then(verdict_incident)}
                {is_current.then(|| view! { <span class="tag">{tr("Current")}</span> })}
                {rollback_button(revision, workload)}
            </div>
            {revision.failed_before.as_ref().map(|it| view! { <p class="failed-before">{Icon::Alert.view()} {it.text.to_string()}</p> })}
            {earlier.map(|earlier| differences(revision, earlier, is_current))}
        </li>
    }
}

/// Omits the registry and the end of a digest. The differences show the whole reference.
fn short_image(image: &str) -> String {
    let name = image.rsplit('/').next().unwrap_or(image);
    match name.split_once("@sha256:") {
        Some((name, digest)) => format!("{name}@{}…", digest.get(..DIGEST_CHARS).unwrap_or(digest)),
        None => name.to_owned(),
    }
}

fn result(revision: &WorkloadRevision, is_current: bool) -> AnyView {
    let verdict = revision.verdict.as_ref().map(|it| view! { <p>{verdict_badge(it)}</p> });
    let failing = (revision.failing_pods > 0)
        .then(|| view! { <p class="state bad">{tr_format!("Failing pods: {}", revision.failing_pods)}</p> });
    let duration = revision.duration_seconds.map(format_age).map(|time| {
        let text = if is_current {
            tr_format!("Current for {}", time)
        } else {
            tr_format!("Replaced after {}", time)
        };
        view! { <p class="dim">{text}</p> }
    });
    view! { {verdict} {failing} {duration} }
}

/// Leaves out the start of the path that the fields of all pods share.
fn within_pod(lines: &[DiffLine]) -> Vec<DiffLine> {
    let mut lines = lines.to_vec();
    for line in &mut lines {
        line.text = line.text.trim_start_matches("spec.template.spec.").to_owned();
    }
    lines
}

fn differences(revision: &WorkloadRevision, earlier: &WorkloadRevision, is_current: bool) -> AnyView {
    if revision.changes.is_empty() {
        return view! { <p class="differences dim">{tr("No difference in the fields that Opsdeck compares.")}</p> };
    }
    let changes = revision.changes.iter().map(|change| {
        view! { <li><p>{change.summary.to_string()}</p> {diff_view(&within_pod(&change.diff))}</li> }
    });
    let hidden = revision.change_count.saturating_sub(revision.changes.len());
    let hidden = (hidden > 0).then(|| view! { <li><p>{tr_format!("{} more", hidden)}</p></li> });
    let list = view! { <ul>{changes.collect_view()} {hidden}</ul> };
    let content = if is_current {
        let title = match earlier.number {
            Some(number) => tr_format!("Compared with revision {}", number),
            None => tr_format!("Compared with {}", earlier.name),
        };
        view! { <p class="dim">{title}</p> {list} }
    } else {
        let summaries = revision.changes.iter().take(MAX_SUMMARIES);
        let mut label = Vec::from_iter(summaries.map(|it| it.summary.to_string()));
        if revision.change_count > MAX_SUMMARIES {
            label.push(tr_format!("{} more", revision.change_count - MAX_SUMMARIES));
        }
        collapsed(&label.join("; "), list)
    };
    view! { <div class="differences">{content}</div> }
}

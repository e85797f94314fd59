//! The tab "Code fix": a run of the team's coding agent, with its diff and the decision on it.

mod buttons;
mod diff;

pub(crate) use buttons::tab_path;

use super::{IncidentDetails, tabs::Tab};
use crate::{
    base::{
        access::has_role,
        client::{Api, ApiError},
    },
    components::{
        details::{
            badge::{State, StateLabel, Tone},
            field::{fact_list, plain},
        },
        form::notice,
        incidents::tracker,
        text::{
            format::{format_count, plural},
            icon::Icon,
            link::{external_link, optional_link},
            time::{Age, Ago, format_duration, parse_time, short_time_view},
        },
    },
    tr, tr_format, tr_of, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    code_fix::{CodeFix, CodeFixState, MAX_RUNS},
    postmortem::FollowUp,
};
use serde_json::Value;

pub(crate) const ROUTE: &str = "/code-fixes";
/// Names the runs in the notice of a failed request.
pub(super) const SUBJECT: &str = "the code fixes";
/// Ends the key of a request for the runs with their code.
pub(super) const WITH_CODE: &str = " code";

/// A URL with its label.
pub(super) type Link = (String, &'static str);

/// Only the tab gets the code, because the page embeds its data, and a diff is large.
pub(crate) async fn load(api: Api, key: String) -> Result<Value, ApiError> {
    let path = key.strip_suffix(WITH_CODE);
    let mut list: Value = api.spec(path.unwrap_or(&key)).await?;
    if let (None, Some(Value::Array(runs))) = (path, list.get_mut("items")) {
        for run in runs.iter_mut().filter_map(Value::as_object_mut) {
            for name in ["task", "summary", "log", "files", "hash"] {
                run.remove(name);
            }
        }
    }
    Ok(list)
}

/// Returns the link that starts a run, if the user can start one.
pub(super) fn start_link(details: &IncidentDetails) -> Option<Link> {
    let may_start = details.code_fixes.accepts_requests && has_role(Role::Operator, &details.incident.namespace);
    may_start.then(|| (details.href(Tab::Overview) + "/code-fix", tr("Fix in code")))
}

/// Returns the link to the runs of the incident, or else the link that starts the first one.
pub(super) fn next_link(details: &IncidentDetails) -> Option<Link> {
    if details.code_fixes.items.is_empty() {
        return start_link(details);
    }
    Some((details.href(Tab::CodeFix), tr("View code fix")))
}

pub(super) fn button_link((target, label): Link, class: &'static str) -> AnyView {
    view! { <a class=class href=target>{label}</a> }
}

/// Renders the mark of the tab while a diff waits for a person.
pub(super) fn waiting_mark(details: &IncidentDetails) -> Option<AnyView> {
    let is_waiting = (details.code_fixes.items.iter()).any(|run| run.state == CodeFixState::Ready);
    is_waiting.then(|| view! { <i class="waiting" aria-hidden="true" title=label(CodeFixState::Ready)></i> })
}

pub(super) fn tab(details: &IncidentDetails) -> AnyView {
    if details.errors.iter().any(|(what, _)| *what == tr(SUBJECT)) {
        return ().into_any();
    }
    let runs = &details.code_fixes.items;
    let asked = runs
        .iter()
        .find(|run| details.query.first("run") == Some(&run.number.to_string()));
    let Some(run) = asked.or(runs.first()) else {
        let reason = details.code_fixes.notice.as_ref().map(ToString::to_string);
        return view! {
            <p class="dim">{tr("No coding agent has worked on this incident.")} " " {reason}</p>
            <p>{start_link(details).map(|link| button_link(link, "btn go"))}</p>
        };
    };
    let refusal = notice(Box::new(|path| path.contains(ROUTE)), |_| ().into_any());
    let class = format!("panel code-fix {}", tone_and_icon(run.state).0.class());
    let task = run.task.as_deref().filter(|_| shows_task(details));
    let is_hidden = run.task.is_none() && !has_role(Role::Operator, &details.incident.namespace);
    let hidden = is_hidden
        .then(|| view! { <p class="body dim">{tr("Only operators can read the task, the summary and the diff.")}</p> });
    view! {
        <section class=class aria-label=tr("Code fix")>
            {header(run)}
            <div class="about">{run.summary.as_deref().map(summary)} {facts(details, run)}</div>
            <div class="result">
                {message(run)} {hidden} {task.map(|text| quote(tr("Task"), text))}
                {run.log.as_deref().map(|text| quote(tr("End of the log"), text))} {diff::view(&run.files)}
            </div>
            <footer id="decision">{refusal} {buttons::view(details, run)}</footer>
        </section>
        {steps(details, run)}
    }
}

fn label(state: CodeFixState) -> &'static str {
    tr_of("run", state.label())
}

fn tone_and_icon(state: CodeFixState) -> (Tone, Icon) {
    match state {
        CodeFixState::Requested => (Tone::Busy, Icon::Clock),
        CodeFixState::Working | CodeFixState::Publishing => (Tone::Busy, Icon::Spin),
        CodeFixState::Ready => (Tone::Waiting, Icon::Person),
        CodeFixState::Opened => (Tone::Good, Icon::Check),
        CodeFixState::Refused | CodeFixState::Failed => (Tone::Bad, Icon::Alert),
        CodeFixState::NoChange | CodeFixState::Stopped | CodeFixState::Discarded => (Tone::Neutral, Icon::Ban),
    }
}

fn header(run: &CodeFix) -> AnyView {
    let title = match run.files.len() {
        0 => tr_format!("Run {}", run.number),
        count => tr_format!("The agent changed {}", plural(count as u64, "file", "files")),
    };
    let (tone, icon) = tone_and_icon(run.state);
    let time = match (run.started_at.clone(), run.ended_at.clone()) {
        (_, Some(end)) => view! { {tr("Ended")} " " <Ago at=end /> },
        (Some(start), None) => view! { {tr("Working for")} " " <Age at=start /> },
        (None, None) => view! { {tr("Waiting for")} " " <Age at=run.requested_at.clone() /> },
    };
    let [start, end] = [&run.started_at, &run.ended_at].map(|at| parse_time(at.as_ref()?));
    let mut figures = String::new();
    if let Some((start, end)) = start.zip(end) {
        figures = format!(" · {}", tr_format!("took {}", format_duration((end - start).max(0))));
    }
    if start.is_some() {
        let (used, limit) = (format_count(run.used_tokens), format_count(run.max_tokens));
        figures = figures + " · " + &tr_format!("{} of {} tokens", used, limit);
    }
    view! {
        <header>
            <h2>{title}</h2> <State label=StateLabel::new(tone, icon, label(run.state)) />
            {run.simulated.then(|| view! { <span class="tag">{tr("Simulated")}</span> })}
            <span class="dim">{time} {figures}</span>
        </header>
    }
}

/// A diff that waits needs no sentence above it: the header and the buttons tell its state.
fn message(run: &CodeFix) -> Option<AnyView> {
    if run.state == CodeFixState::Ready && run.hash.is_some() && !run.not_published {
        return None;
    }
    let link = (run.pull_request.as_ref()).and_then(|pull| external_link(&pull.url, tr("View pull request")));
    let class = if run.not_published { "body warn" } else { "body" };
    Some(view! { <p class=class role="status">{run.message.to_string()} " " {link}</p> })
}

fn summary(text: &str) -> AnyView {
    view! {
        <h3>{tr("Agent's summary")} " " <span class="tag">{tr("Unverified")}</span></h3>
        <blockquote>{text.to_owned()}</blockquote>
        <p class="dim">{tr("Opsdeck has not checked this or run any tests.")}</p>
    }
}

fn quote(title: &'static str, text: &str) -> AnyView {
    view! { <div class="body"><h3>{title}</h3> <pre class="quote">{text.to_owned()}</pre></div> }
}

fn shows_task(details: &IncidentDetails) -> bool {
    details.query.first("task") == Some("true")
}

fn facts(details: &IncidentDetails, run: &CodeFix) -> AnyView {
    let link = |number: usize, task: &str, label: String| {
        let query = Query::default().with("tab", Tab::CodeFix.name());
        let query = query.with("run", &number.to_string()).with("task", task);
        optional_link(Some(query.on(&details.href(Tab::Overview))), label)
    };
    let (task, text) = if shows_task(details) {
        ("", tr("Hide task"))
    } else {
        ("true", tr("View task"))
    };
    let task = (run.task.as_ref()).map(|_| view! { " · " {link(run.number, task, text.into())} });
    let mut others = Vec::new();
    for other in details.code_fixes.items.iter().filter(|it| it.number != run.number) {
        let text = format!("{}: {}", tr_format!("Run {}", other.number), label(other.state));
        others.push(view! { <div>{link(other.number, "", text)}</div> });
    }
    let base = run.branch.as_ref().zip(run.commit.as_ref());
    let base = base.map(|(branch, commit)| tr_format!("{} at commit {}", branch, commit.get(..7).unwrap_or(commit)));
    let time = parse_time(&run.requested_at).map(short_time_view);
    fact_list(
        "facts",
        vec![
            (tr("Repository"), Some(repository(&run.repository))),
            (tr("Follow-up"), follow_up(details, run).and_then(|it| plain(&it.text))),
            (tr("Based on"), base.as_deref().and_then(plain)),
            (tr("Started by"), Some(view! { {run.started_by.clone()} ", " {time} })),
            (
                tr("Run"),
                Some(view! { {tr_format!("{} of {} allowed", run.number, MAX_RUNS)} {task} }),
            ),
            (tr("Other runs"), (!others.is_empty()).then(|| others.into_any())),
        ],
    )
}

/// Renders the path of a repository, as a link if it has a page.
fn repository(url: &str) -> AnyView {
    let address = url.strip_prefix("https://").or(url.strip_prefix("http://"));
    match address.and_then(|address| address.split_once('/')) {
        Some((_, path)) => view! { <a class="go" href=url.to_owned() rel="external noreferrer">{path.to_owned()}</a> },
        None => url.to_owned().into_any(),
    }
}

fn follow_up<'a>(details: &'a IncidentDetails, run: &CodeFix) -> Option<&'a FollowUp> {
    let wanted = run.follow_up.as_ref()?;
    let post_mortem = details.post_mortems.iter().find(|it| it.name == wanted.post_mortem)?;
    post_mortem.follow_ups.iter().find(|it| it.id == wanted.id)
}

/// Renders the way of the run's issue to production, unless the run has ended without a part in it.
fn steps(details: &IncidentDetails, run: &CodeFix) -> Option<AnyView> {
    if !run.state.is_in_progress() && !matches!(run.state, CodeFixState::Ready | CodeFixState::Opened) {
        return None;
    }
    let issue = match run.follow_up {
        Some(_) => follow_up(details, run)?.tracker_issue.as_ref(),
        None => details.incident.tracker_issue.as_ref(),
    };
    Some(tracker::fix_steps(issue))
}

//! The stack trace of an incident beside the commits of its release, and the next step.
//!
//! The Git server can take seconds, so the browser asks for the code after the page has loaded.
//! Without JavaScript, a link loads the page again with the parameter `code`.

use super::{IncidentDetails, code_fix, stack_trace, tabs::Tab};
use crate::{
    base::client::ApiError,
    components::{
        data::{
            notice::ErrorNotice,
            resource::{ApiResource, use_api_with},
        },
        details::diff::diff_view,
        incidents::tracker,
        text::{
            format::plural,
            link::external_link,
            time::{parse_time, short_time_view},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    approval::DiffLine,
    code::{CodeCommit, IncidentCode, TouchedFrame},
    incident::IncidentItem,
    stored_log::IncidentLog,
};

const PARAMETER: &str = "code";
/// Further commits that touch no frame are folded.
const MAX_OPEN_COMMITS: usize = 5;

type Loaded = Result<IncidentCode, ApiError>;
/// An API path with its result, which is None for the empty path.
type Response = (String, Result<Option<IncidentCode>, ApiError>);

/// The code of the incident in the URL.
#[derive(Clone, Copy)]
pub(super) struct Code {
    resource: ApiResource<Option<IncidentCode>>,
    /// The API path that the browser is to load.
    wanted: RwSignal<String>,
    latest: Signal<Option<Response>>,
}

impl Code {
    pub(super) fn new(path: impl Fn() -> String + Send + Sync + 'static, query: Memo<Query>) -> Self {
        let wanted = RwSignal::new(String::new());
        let key = Memo::new(move |_| {
            let path = path();
            if query.with(is_asked) || wanted.get() == path {
                return path;
            }
            String::new()
        });
        let resource = use_api_with(
            move || key.get(),
            |api, path, _| async move {
                if path.is_empty() {
                    return Ok(None);
                }
                api.spec(&path).await.map(Some)
            },
        );
        let latest = resource.latest();
        Self {
            resource,
            wanted,
            latest,
        }
    }

    /// Waits only if the URL asks for the code. Otherwise the browser starts to load it.
    pub(super) async fn request(self, path: String, query: &Query) -> Option<Loaded> {
        if is_asked(query) {
            return self.resource.get().await.transpose();
        }
        if cfg!(not(feature = "ssr")) && self.wanted.try_with_untracked(|it| *it != path) == Some(true) {
            self.wanted.set(path);
        }
        None
    }
}

fn is_asked(query: &Query) -> bool {
    query.first(PARAMETER) == Some("true")
}

/// Returns the error that the overview shows: one with a stack trace, or any after the outage.
pub(super) fn shown_error(details: &IncidentDetails) -> Option<&IncidentLog> {
    let log = details.diagnosis.main_error(&details.incident.resource)?;
    let has_lines = log.error_lines().len() > 1 && details.incident.status.ended_at.is_some();
    (log.trace.is_some() || has_lines).then_some(log)
}

pub(super) fn links(details: &IncidentDetails, tab: Tab) -> stack_trace::Links {
    let is_raw = details.query.first("trace") == Some("raw");
    let page = details.href(Tab::Overview);
    let query = Query::default().with("tab", tab.name());
    stack_trace::Links {
        is_raw,
        switch: query.with("trace", if is_raw { "" } else { "raw" }).on(&page),
        stored_log: details.href(Tab::Evidence) + "#stored-log",
    }
}

pub(super) fn panels(details: &IncidentDetails) -> Option<AnyView> {
    let (log, incident) = (shown_error(details)?.clone(), details.incident.clone());
    let (links, has_code) = (links(details, Tab::Overview), details.diagnosis.has_code);
    let is_of_release = (details.diagnosis.changes.iter()).any(|it| it.is_suspect() && it.field.ends_with(".image"));
    let has_next = is_of_release && log.trace.is_some() && incident.status.ended_at.is_some();
    let (code, first, path) = (details.code, details.loaded_code.clone(), details.code_path.clone());
    let reload = details.query.clone().with(PARAMETER, "true");
    let reload = reload.on(&details.href(Tab::Overview));
    let agent = code_fix::next_link(details);
    let content = move || {
        let latest = code.latest.get().filter(|(key, _)| *key == path);
        let loaded = latest.and_then(|(_, result)| result.transpose()).or(first.clone());
        let known = loaded.as_ref().and_then(|result| result.as_ref().ok());
        let commits = has_code.then(|| commits(loaded.as_ref(), &reload)).flatten();
        let next = has_next.then(|| next_step(&incident, known, agent.clone()));
        let beside = (commits.is_some() || next.is_some()).then(|| view! { <div class="stack">{commits} {next}</div> });
        view! { {stack_trace::panel(&log, known, &links)} {beside} }
    };
    Some(view! { <div class="code-error">{content}</div> })
}

fn commits(loaded: Option<&Loaded>, reload: &str) -> Option<AnyView> {
    let (title, note, body) = match loaded {
        None => {
            let link = view! { <a class="go" href=reload.to_owned()>{tr("Show the commits and the source")}</a> };
            (tr("Commits").to_owned(), None, view! { <p class="body">{link}</p> })
        }
        Some(Err(error)) => {
            let notice = view! { <ErrorNotice what=tr("the commits") error=error.clone() /> };
            (tr("Commits").to_owned(), None, notice)
        }
        Some(Ok(code)) if code.compare_url.is_none() && code.commits.is_empty() && code.notices.is_empty() => {
            return None;
        }
        Some(Ok(code)) => {
            let versions = code.from.as_ref().zip(code.to.as_ref());
            let versions = versions.map(|(from, to)| tr_format!("from {} to {}", from, to));
            let compare = code
                .compare_url
                .as_ref()
                .and_then(|url| external_link(url, tr("Compare")));
            let title = match code.commits.len() {
                0 => tr("Commits").to_owned(),
                count => plural(count as u64, "commit", "commits"),
            };
            (
                title,
                Some(view! { <span class="dim">{versions}</span> {compare} }),
                list(code),
            )
        }
    };
    Some(view! {
        <section class="panel commits" aria-label=tr("Commits")><header><h2>{title}</h2> {note}</header> {body}</section>
    })
}

fn list(code: &IncidentCode) -> AnyView {
    let is_open = |(position, commit): &(usize, &CodeCommit)| *position < MAX_OPEN_COMMITS || commit.touches.is_some();
    let (open, folded): (Vec<_>, Vec<_>) = code.commits.iter().enumerate().partition(is_open);
    let rows = |commits: &[(usize, &CodeCommit)]| commits.iter().map(|(_, it)| commit(it)).collect::<Vec<_>>();
    let more = (!folded.is_empty()).then(|| {
        view! { <details class="more inset"><summary>{tr_format!("{} more", folded.len())}</summary> <ol>{rows(&folded)}</ol></details> }
    });
    let none = (code.commits.is_empty() && code.notices.is_empty()).then(|| tr("No commit lies between these images."));
    let notices = code
        .notices
        .iter()
        .map(ToString::to_string)
        .chain(none.map(str::to_owned));
    let notices: Vec<_> = notices.map(|text| view! { <p class="body dim">{text}</p> }).collect();
    view! { {(!open.is_empty()).then(|| view! { <ol>{rows(&open)}</ol> })} {more} {notices} }
}

fn commit(commit: &CodeCommit) -> AnyView {
    let id = commit.short_id().to_owned();
    let id = match &commit.url {
        Some(url) => view! { <a class="go mono" href=url.clone() rel="external noreferrer">{id}</a> },
        None => view! { <span class="mono">{id}</span> },
    };
    let has_line = commit.touches.as_ref().is_some_and(|it| it.line.is_some());
    view! {
        <li class:touches=has_line>
            {id} <span class="subject" title=commit.author.clone()>{commit.title.clone()}</span>
            <span class="dim">{parse_time(&commit.time).map(short_time_view)}</span>
            {commit.touches.as_ref().map(touch)}
        </li>
    }
}

fn touch(touch: &TouchedFrame) -> AnyView {
    let file = touch.path.rsplit('/').next().unwrap_or_default();
    let Some(line) = touch.line else {
        return view! { <p class="dim">{tr_format!("Changed {}", file)}</p> };
    };
    let (label, place) = if touch.is_top {
        (
            tr("Changed the failing line"),
            tr_format!("{}:{}, the top frame", file, line),
        )
    } else {
        (tr("Changed a line of the stack trace"), format!("{file}:{line}"))
    };
    let indentation = |line: &DiffLine| line.text.len() - line.text.trim_start_matches([' ', '\t']).len();
    let common = touch.diff.iter().map(indentation).min().unwrap_or_default();
    let diff = touch.diff.iter().map(|line| DiffLine {
        change: line.change,
        text: line.text[common..].to_owned(),
    });
    view! { <p class="dim"><b>{label}</b> " · " {place}</p> {diff_view(&diff.collect::<Vec<_>>())} }
}

fn next_step(incident: &IncidentItem, code: Option<&IncidentCode>, agent: Option<code_fix::Link>) -> AnyView {
    let branch = code.and_then(|code| code.branch.as_ref());
    let text = match branch {
        Some(branch) if branch.has_failing_line => tr_format!(
            "The failing line is still on {}, so the next deploy can bring the error back.",
            branch.name
        ),
        Some(branch) => tr_format!("The failing line has changed on {} since this release.", branch.name),
        None => tr("Unless the code has been fixed, the next deploy can bring the error back.").to_owned(),
    };
    let is_changed = branch.is_some_and(|branch| !branch.has_failing_line);
    let title = tr(if is_changed {
        "Next: check the fix"
    } else {
        "Next: fix the bug"
    });
    view! {
        <section class="panel next-step" aria-label=title>
            <h2>{title}</h2>
            <p>{text}</p>
            <p class="acts">{agent.map(|link| code_fix::button_link(link, "btn go"))} {tracker::incident_link(incident, "btn")} <span class="dim">{code.map(|it| it.repository.clone())}</span></p>
        </section>
    }
}

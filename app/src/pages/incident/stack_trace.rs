//! The stored errors of an incident: a stack trace with its source lines, or the lines as logged.

use crate::{
    components::text::{
        copy::copy_button,
        format::plural,
        link::external_link,
        time::{Clock, parse_time, time_view},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    code::{FrameSource, IncidentCode},
    stored_log::{IncidentLog, StackFrame, StackTrace},
};

/// Further frames of the application are folded.
const MAX_OPEN_FRAMES: usize = 5;
const MAX_NAMED_LIBRARIES: usize = 3;

/// The URLs of the other views of an error.
#[derive(Clone)]
pub(super) struct Links {
    /// The page shows the lines as they were logged.
    pub is_raw: bool,
    /// Switches between the frames and those lines.
    pub switch: String,
    pub stored_log: String,
}

pub(super) fn panel(log: &IncidentLog, code: Option<&IncidentCode>, links: &Links) -> Option<AnyView> {
    let error = log.error.as_ref()?;
    let clock = Clock::current();
    let time = error.time.as_deref().and_then(parse_time);
    let time = time.map(|at| time_view(at, move || clock.time_of_day(at)));
    let first = match (error.count, &time) {
        (0 | 1, None) => String::new(),
        (0 | 1, Some(_)) => tr("first logged at ").to_owned(),
        (count, None) => tr_format!("first of at least {}", count),
        (count, Some(_)) => tr_format!("first of at least {}, logged at ", count),
    };
    let text = log.error_lines().join("\n");
    let body = match &log.trace {
        Some(trace) if !links.is_raw => frames(trace, code),
        _ => view! { <pre class="raw" role="group" aria-label=tr("Error as logged") tabindex="0">{text.clone()}</pre> },
    };
    let switch = log.trace.as_ref().map(|_| {
        let label = tr(if links.is_raw { "Frames" } else { "Raw" });
        view! { <a class="go" href=links.switch.clone()>{label}</a> }
    });
    let request = error.request.as_ref().map(|request| {
        let returned = tr_format!("returned {}", request.status);
        view! { <dt>{tr("Request")}</dt> <dd><code>{format!("{} {}", request.method, request.path)}</code> " " {returned}</dd> }
    });
    let title = tr(if log.trace.is_some() { "Stack trace" } else { "Error" });
    Some(view! {
        <section class="panel trace" aria-label=title>
            <header>
                <h2>{title}</h2> <span class="dim">{first} {time}</span> {switch}
                {copy_button(tr("Copy"), move || text.clone())}
            </header>
            <div class="body">
                <p class="exception">{log.title().unwrap_or_default().to_owned()}</p>
                <dl>
                    {request}
                    <dt>{tr("Pod")}</dt>
                    <dd>
                        <code>{log.pod.clone()}</code> " " {log.pod_deleted.then(|| tr("deleted"))} " · "
                        <a class="go" href=links.stored_log.clone()>{tr("Stored log")}</a>
                    </dd>
                </dl>
            </div>
            {body}
        </section>
    })
}

/// Folds each series of library frames. Without a frame of the application, the first ones show.
fn frames(trace: &StackTrace, code: Option<&IncidentCode>) -> AnyView {
    let has_own = trace.frames.iter().any(|frame| frame.library.is_none());
    let top = trace.own_frames().next().map(|(position, _)| position);
    let mut shown = 0;
    let marked = trace.frames.iter().enumerate().map(|(position, frame)| {
        let is_open = (frame.library.is_none() || !has_own) && shown < MAX_OPEN_FRAMES;
        shown += usize::from(is_open);
        (is_open, position, frame)
    });
    let marked: Vec<_> = marked.collect();
    let row = |&(_, position, frame): &(bool, usize, &StackFrame)| {
        let source = code.and_then(|code| code.frames.iter().find(|source| source.frame == position));
        frame_row(frame, source, Some(position) == top)
    };
    let series = marked.chunk_by(|one, next| one.0 == next.0 && next.2.wrapped_by.is_none());
    let series = series.map(|series| {
        let (is_open, _, first) = series[0];
        let wrapper = first.wrapped_by.clone();
        let wrapper = wrapper.map(|error| view! { <li class="wrapper">{tr("Wrapped by")} " " <code>{error}</code></li> });
        let rows: Vec<_> = series.iter().map(row).collect();
        if is_open {
            return view! { {wrapper} {rows} };
        }
        let summary = folded(&series.iter().map(|(_, _, frame)| *frame).collect::<Vec<_>>());
        view! { {wrapper} <li class="folded"><details class="more"><summary>{summary}</summary> <ol>{rows}</ol></details></li> }
    });
    view! { <ol class="frames">{series.collect::<Vec<_>>()}</ol> }
}

/// Returns a text such as `6 library frames: flask, gunicorn`.
fn folded(frames: &[&StackFrame]) -> String {
    let Some(mut names) = frames
        .iter()
        .map(|it| it.library.as_deref())
        .collect::<Option<Vec<_>>>()
    else {
        return plural(frames.len() as u64, "more frame", "more frames");
    };
    let mut distinct = Vec::new();
    names.retain(|name| {
        let is_new = !distinct.contains(name);
        distinct.push(*name);
        is_new
    });
    if names.len() > MAX_NAMED_LIBRARIES {
        names.splice(MAX_NAMED_LIBRARIES.., ["…"]);
    }
    let count = plural(frames.len() as u64, "library frame", "library frames");
    format!("{count}: {}", names.join(", "))
}

fn frame_row(frame: &StackFrame, source: Option<&FrameSource>, is_top: bool) -> AnyView {
    let place = source.map_or_else(|| frame.place(), |it| Some(format!("{}:{}", it.path, it.line)));
    let place = place.map(|place| {
        let (folder, file) = place.split_at(place.rfind('/').map_or(0, |slash| slash + 1));
        view! { {folder.to_owned()} <b>{file.to_owned()}</b> }
    });
    let function = frame.function.clone().map(|name| {
        let preposition = place.is_some().then(|| tr(" in "));
        view! { {preposition} <span class="function">{name}</span> }
    });
    let url = if is_top {
        source.and_then(|it| it.url.as_ref())
    } else {
        None
    };
    let lines: Vec<_> = match source {
        Some(source) => source.lines.iter().map(|it| (Some(it.number), &it.text)).collect(),
        None => frame.code.iter().map(|code| (frame.line, code)).collect(),
    };
    let lines = lines.into_iter().map(|(number, text)| {
        let is_failing = is_top && number == frame.line;
        let expression = frame.expression.as_deref().filter(|it| is_failing && !it.is_empty());
        let text = match expression.and_then(|it| Some((it, text.split_once(it)?))) {
            Some((marked, (before, after))) => {
                view! { {before.to_owned()} <mark>{marked.to_owned()}</mark> {after.to_owned()} }
            }
            None => text.clone().into_any(),
        };
        view! { <p class="source" class:failing=is_failing><span>{number}</span> <code>{text}</code></p> }
    });
    view! {
        <li>
            <p class="place"><span>{place} {function}</span> {url.and_then(|url| external_link(url, tr("View source")))}</p>
            {lines.collect::<Vec<_>>()}
        </li>
    }
}

//! The lines of the logs, with what is missing from them.

use super::{MAX_COLOURS, PARAMETERS, Page, api_path, filtered, is_following, level_class, pod_name, shows_end};
use crate::{
    components::{
        data::notice::EmptyNotice,
        details::field::plain,
        text::{
            format::plural,
            link::api_href,
            time::{Clock, format_age, format_date, format_rfc3339, format_time, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    workload::logs::{LogEntry, WorkloadLogs},
};

/// The shortest period that "Earlier lines" asks for.
const MIN_PERIOD_SECONDS: i64 = 10;

pub(super) fn lines(page: Page, logs: &WorkloadLogs) -> AnyView {
    let download = api_href(&(api_path(page, Clock::current()) + "&download=true"));
    let earlier = earlier(page, logs)
        .map(|target| view! { <a class="go" href=target data-noscroll="">{tr("Earlier lines")}</a> });
    let is_filtered = PARAMETERS.iter().any(|name| !page.parameter(name).is_empty());
    let body = if logs.records.is_empty() && !is_filtered {
        let events = page.href("events", Query::default());
        view! { <EmptyNotice why=tr("There are no lines to show.")><a class="go" href=events>{tr("Events")}</a></EmptyNotice> }
    } else if logs.records.is_empty() {
        let all = page.href("logs", Query::default());
        view! { <EmptyNotice why=tr("No line matches.")><a class="go" href=all>{tr("Show the default log")}</a></EmptyNotice> }
    } else {
        view! { <div class="log" id="log" role="group" aria-label=tr("Log lines") tabindex="0"><ol>{records(logs)}</ol></div> }
    };
    view! {
        <section class="panel log-lines" aria-label=tr("Lines")>
            <header>
                <h2>{plural(logs.total as u64, "line", "lines")}</h2>
                {legend(page, logs)} {first_match(page, logs)} {earlier}
                <a class="go" href=download rel="external" download="logs.txt">{tr("Download")}</a>
            </header>
            {notices(logs)} {body}
            <footer>{following(page, logs)} <span class="dim">{reach(logs)} {tr("Credentials are masked as ***")}</span></footer>
        </section>
    }
}

/// Returns the URL of the page before this one. Its period has an end, so new lines do not shift it.
fn earlier(page: Page, logs: &WorkloadLogs) -> Option<String> {
    if logs.earlier > 0 {
        let skip = (logs.total - logs.earlier).to_string();
        return Some(page.href_with(&[("since", &logs.from), ("until", &logs.until), ("skip", &skip)]));
    }
    // A busy pod has more lines than one request reads.
    let end = parse_time(logs.unread_before.as_deref()?)? - 1;
    let length = (parse_time(&logs.until)? - end).max(MIN_PERIOD_SECONDS);
    let [since, until] = [end - length, end].map(format_rfc3339);
    Some(filtered(page, &[("since", &since), ("until", &until)]))
}

/// Links to the start of a failure, which can be many pages back.
fn first_match(page: Page, logs: &WorkloadLogs) -> Option<AnyView> {
    let at = parse_time(logs.first_match.as_ref()?.time.as_deref()?)?;
    let [since, until] = [at, at + MIN_PERIOD_SECONDS].map(format_rfc3339);
    let target = filtered(page, &[("since", &since), ("until", &until)]);
    let label = tr_format!("First match at {}", Clock::current().short_time(at));
    Some(view! { <a class="go" href=target data-noscroll="">{label}</a> })
}

fn legend(page: Page, logs: &WorkloadLogs) -> AnyView {
    if logs.sources.len() > MAX_COLOURS {
        let is_sample = logs.sources.len() < logs.pod_count && page.parameter("pod").is_empty();
        let text = if is_sample {
            tr_format!("{} of {} pods, failing first", logs.sources.len(), logs.pod_count)
        } else {
            plural(logs.sources.len() as u64, "pod", "pods")
        };
        return view! { <p class="pods">{text}</p> };
    }
    let pods = logs.sources.iter().enumerate().map(|(position, source)| {
        let state = page.href("yaml", Query::default().with("object", &format!("Pod/{}", source.pod)));
        let age = source
            .age_seconds
            .map(|age| format!(" {}", tr_format!("{} old", format_age(age))));
        view! { <a href=state title=source.pod.clone()>{pod_name(logs, position)} {age}</a> }
    });
    view! { <p class="pods">{pods.collect_view()}</p> }
}

/// Names the pods whose log is missing, cut or interrupted, once for each reason.
fn notices(logs: &WorkloadLogs) -> Vec<AnyView> {
    let of_sources = logs
        .sources
        .iter()
        .filter_map(|it| Some((it.notice.as_deref()?, it.short_name().to_owned())));
    let of_marks = logs.marks.iter().filter_map(|mark| {
        let time = Clock::current().short_time(parse_time(&mark.time)?);
        Some((
            mark.text.as_str(),
            format!("{} {time}", logs.sources.get(mark.source)?.short_name()),
        ))
    });
    let mut reasons: Vec<(&str, Vec<String>)> = Vec::new();
    for (notice, pod) in of_sources.chain(of_marks) {
        match reasons.iter_mut().find(|(known, _)| *known == notice) {
            Some((_, pods)) => pods.push(pod),
            None => reasons.push((notice, vec![pod])),
        }
    }
    let notice = |(reason, pods): (&str, Vec<String>)| view! { <p class="warn"><code>{pods.join(", ")}</code> ": " {reason.to_owned()}</p> };
    reasons.into_iter().map(notice).collect()
}

/// Tells how far back the lines reach.
fn reach(logs: &WorkloadLogs) -> Option<String> {
    let clock = Clock::current();
    let text = match &logs.complete_since {
        Some(time) => tr_format!("Complete only since {}", clock.short_time(parse_time(time)?)),
        None => {
            logs.histogram.as_ref()?;
            tr_format!("Since {}", clock.short_time(parse_time(&logs.from)?))
        }
    };
    Some(text + " · ")
}

fn following(page: Page, logs: &WorkloadLogs) -> AnyView {
    let query = page.query.get();
    let newest = filtered(page, &[("since", ""), ("until", "")]);
    if !page.parameter("until").is_empty() || !page.parameter("skip").is_empty() {
        return view! { <a class="go" href=newest>{tr("Newest lines")}</a> };
    }
    if !logs.live || !shows_end(&query) {
        return ().into_any();
    }
    let status = is_following(&query).then(|| {
        let pods = plural(logs.sources.len() as u64, "pod", "pods");
        view! { <span class="following scripted">{tr_format!("Following {}", pods)}</span> }
    });
    // `external` loads the page again, although its URL is the same.
    view! { <a class="go newer" href=page.href_with(&[]) rel="external">{tr("Newer lines")}</a> {status} }
}

/// A date precedes the lines of each day other than today.
fn records(logs: &WorkloadLogs) -> Vec<AnyView> {
    let clock = Clock::current();
    let (mut rows, mut day) = (Vec::new(), format_date(clock.to_zone(clock.now_untracked()).0));
    for entry in &logs.records {
        let local = entry.time.as_deref().and_then(parse_time).map(|at| clock.to_zone(at).0);
        if let Some(date) = local.map(format_date).filter(|date| *date != day) {
            rows.push(view! { <li class="day">{date.clone()}</li> });
            day = date;
        }
        rows.push(record(logs, entry, local));
    }
    rows
}

/// The markup is short, because a page has up to 500 of these.
fn record(logs: &WorkloadLogs, entry: &LogEntry, local: Option<i64>) -> AnyView {
    let time = local.map(|at| format_time(at) + &milliseconds(entry.time.as_deref().unwrap_or_default()));
    let more = (!entry.more.is_empty()).then(|| {
        let label = plural(entry.more.len() as u64, "more line", "more lines");
        view! { <details class="more"><summary>{label}</summary> <pre>{entry.more.join("\n")}</pre></details> }
    });
    let level = entry.level.map(|level| level.word(entry.fatal));
    view! {
        <li class=level_class(entry.level)>
            <time>{time}</time> {pod_name(logs, entry.source)} <i>{level}</i> <p>{plain(&entry.text)}</p> {more}
        </li>
    }
}

/// Returns `.250` for `2026-09-23T12:00:00.25Z`.
fn milliseconds(time: &str) -> String {
    let fraction = time.split_once('.').map_or("", |(_, fraction)| fraction);
    let digits = fraction.chars().take_while(char::is_ascii_digit).chain(['0'; 3]);
    ['.'].into_iter().chain(digits.take(3)).collect()
}

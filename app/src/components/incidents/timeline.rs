//! Renders the events that the server has computed, oldest first.

use crate::{
    base::client::{Api, ApiError},
    components::{
        details::panel::titled_panel,
        installation::channels::delivery_detail,
        text::{
            comment::comment_text,
            link::{external_link, object_href, object_path},
            time::{Clock, format_date, format_time, format_utc, parse_time},
        },
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List,
    history::{FixStep, Happening, IncidentEvent},
};

pub(crate) async fn load_events_of_fix(api: &Api, namespace: &str, plan: &str) -> Result<Vec<IncidentEvent>, ApiError> {
    let path = object_path("/remediations", namespace, plan, "/events") + "&pageSize=100";
    Ok(api.get::<List<_>>(&path).await?.items)
}

pub(crate) fn timeline_panel(events: Vec<IncidentEvent>) -> AnyView {
    titled_panel(tr("Timeline"), view! { <div class="body">{timeline(events)}</div> })
}

pub(crate) fn timeline(events: Vec<IncidentEvent>) -> AnyView {
    if events.is_empty() {
        return view! { <p class="faint">{tr("No events yet.")}</p> };
    }
    let clock = Clock::current();
    view! { <ol class="events">{move || rows(&events, clock)}</ol> }
}

/// Renders the events with a heading for each day in the time zone of the page.
fn rows(events: &[IncidentEvent], clock: Clock) -> AnyView {
    let mut previous_day = String::new();
    let rows = events.iter().map(|event| {
        let utc = parse_time(&event.at).unwrap_or_default();
        let (at, zone) = clock.to_zone(utc);
        let day = format!("{} {zone}", format_date(at));
        let heading = (day != previous_day).then(|| view! { <li class="day">{day.clone()}</li> });
        previous_day = day;
        let detail = match &event.kind {
            Happening::Message { delivery } => delivery_detail(delivery),
            _ => event.detail.to_string(),
        };
        view! {
            {heading}
            <li class=tone(event)>
                <time datetime=event.at.clone() title=format_utc(utc)>{format_time(at)}</time>
                <i aria-hidden="true"></i>
                <div>
                    {event.text.to_string()} {link(event).map(|link| view! { " " {link} })}
                    {(!detail.is_empty()).then(|| view! { <p>{detail}</p> })}
                    {(!event.note.is_empty()).then(|| note(event))}
                </div>
            </li>
        }
    });
    rows.collect_view().into_any()
}

fn note(event: &IncidentEvent) -> AnyView {
    if event.is_by_person() {
        return comment_text(&event.note);
    }
    view! { <p>{event.note.clone()}</p> }
}

fn link(event: &IncidentEvent) -> Option<AnyView> {
    let (href, label) = match (&event.kind, &event.joined) {
        (Happening::IssueOpened { url, .. }, _) => return external_link(url, tr("View issue")),
        (Happening::PullRequest { url, .. }, _) => return external_link(url, tr("View pull request")),
        (Happening::Joined, Some(joined)) => (
            object_href("/incidents", &joined.namespace, &joined.name),
            tr("View incident"),
        ),
        _ => return None,
    };
    Some(view! { <a class="go" href=href>{label}</a> })
}

/// Returns the class that colors an event by its outcome, or else by its actor.
fn tone(event: &IncidentEvent) -> &'static str {
    use Happening as H;
    match &event.kind {
        H::Recovered
        | H::Resolved
        | H::Fix {
            step: FixStep::Completed,
            ..
        } => "good",
        _ if event.is_by_person() => "person",
        H::Started | H::Relapsed | H::Reopened | H::Failed | H::Escalated | H::SlaAtRisk | H::SlaBreached => "bad",
        H::Fix {
            step: FixStep::Failed, ..
        } => "bad",
        H::Message { .. } if !event.machinery => "bad",
        _ => "",
    }
}

//! A timeline of events from several objects, oldest first.

use crate::components::comment::comment_text;
use crate::components::time::{Clock, format_date, format_rfc3339, format_time, format_utc, parse_time};
use crate::{tr, view};
use leptos::prelude::*;

/// The color of an event: its actor, or its outcome.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum EventTone {
    Automation,
    Person,
    Bad,
    Good,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct TimelineEvent {
    at: i64,
    tone: EventTone,
    title: String,
    detail: String,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct TimelineBuilder(Vec<TimelineEvent>);

impl TimelineEvent {
    pub(crate) fn at(&self) -> i64 {
        self.at
    }
}

// === impl TimelineBuilder ===

impl TimelineBuilder {
    /// Adds an event. Events without a valid time are left out.
    pub(crate) fn add(
        &mut self,
        at: Option<&str>,
        tone: EventTone,
        title: impl Into<String>,
        detail: impl Into<String>,
    ) {
        if let Some(at) = at.and_then(parse_time) {
            self.add_at(at, tone, title.into(), detail.into());
        }
    }

    pub(crate) fn add_at(&mut self, at: i64, tone: EventTone, title: String, detail: String) {
        // Events of the same second keep the order in which they were added.
        let index = self.0.partition_point(|event| event.at <= at);
        self.0.insert(
            index,
            TimelineEvent {
                at,
                tone,
                title,
                detail,
            },
        );
    }

    pub(crate) fn build(self) -> Vec<TimelineEvent> {
        self.0
    }
}

#[component]
pub(crate) fn Timeline(events: Vec<TimelineEvent>) -> impl IntoView {
    if events.is_empty() {
        return view! { <p class="faint">{tr("No events yet.")}</p> };
    }
    let clock = Clock::current();
    view! { <ol class="events">{move || rows(&events, clock)}</ol> }
}

/// Renders the events with a heading for each day in the time zone of the page.
fn rows(events: &[TimelineEvent], clock: Clock) -> AnyView {
    let mut previous_day = String::new();
    let rows = events.iter().cloned().map(|event| {
        let (at, zone) = clock.to_zone(event.at);
        let day = format!("{} {zone}", format_date(at));
        let heading = (day != previous_day).then(|| view! { <li class="day">{day.clone()}</li> });
        previous_day = day;
        let class = match event.tone {
            EventTone::Automation => "",
            EventTone::Person => "person",
            EventTone::Bad => "bad",
            EventTone::Good => "good",
        };
        let detail = (!event.detail.is_empty()).then(|| match event.tone {
            EventTone::Person => comment_text(&event.detail),
            _ => view! { <p>{event.detail}</p> },
        });
        view! {
            {heading}
            <li class=class>
                <time datetime=format_rfc3339(event.at) title=format_utc(event.at)>
                    {format_time(at)}
                </time>
                <i aria-hidden="true"></i>
                <div>
                    {event.title}
                    {detail}
                </div>
            </li>
        }
    });
    rows.collect_view().into_any()
}

#[cfg(test)]
mod tests {
    use super::{EventTone, TimelineBuilder};

    #[test]
    fn events_are_sorted_by_time() {
        let mut timeline = TimelineBuilder::default();
        timeline.add(Some("2026-09-23T12:00:00Z"), EventTone::Person, "second", "");
        timeline.add(None, EventTone::Automation, "without a time", "");
        timeline.add(Some("2026-09-23T11:00:00Z"), EventTone::Automation, "first", "");
        let titles: Vec<_> = timeline.build().into_iter().map(|event| event.title).collect();
        assert_eq!(titles, ["first", "second"]);
    }
}

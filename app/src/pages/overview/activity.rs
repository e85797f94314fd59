//! Incidents, changes and silences on one time axis.

use crate::{
    components::{
        details::badge::severity_class,
        text::{
            format::{plural, resource_label},
            link::{href, object_href},
            time::{Clock, DAY, HOUR, format_age, format_short_date, format_time, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Silence,
    incident::IncidentEnding,
    overview::{Activity, ChangeMark, IncidentBrief},
};

/// The value of `since`, its label, its length and the distance of its ticks.
const PERIODS: [(&str, &str, i64, i64); 3] = [
    ("1h", "1 h", HOUR, HOUR / 6),
    ("24h", "24 h", DAY, 4 * HOUR),
    ("7d", "7 d", 7 * DAY, DAY),
];

#[derive(Clone, Copy)]
struct Axis {
    clock: Clock,
    from: i64,
    now: i64,
}

pub(super) fn activity(activity: &Activity, silences: &[Silence]) -> AnyView {
    let (clock, seconds) = (Clock::current(), activity.seconds);
    let now = clock.now_untracked();
    let axis = Axis {
        clock,
        from: now - seconds,
        now,
    };
    let (since, .., step) = PERIODS.into_iter().find(|it| it.2 == seconds).unwrap_or(PERIODS[0]);
    let tabs = PERIODS.iter().map(|&(value, label, ..)| {
        let is_current = (value == since).then_some("true");
        view! { <a href=href(&format!("/?since={value}")) aria-current=is_current data-noscroll="">{label}</a> }
    });
    let mut lanes = Vec::from_iter(activity.incidents.iter().filter_map(|it| axis.incident(it)));
    let more = || lane(href("/incidents"), tr("More incidents").into(), String::new(), vec![]);
    lanes.extend(activity.has_more_incidents.then(more));
    if let count @ 1.. = activity.changes.iter().map(|it| it.count as u64).sum::<u64>() {
        let marks = Vec::from_iter(activity.changes.iter().filter_map(|it| axis.change(it, "write")));
        let page = href(&format!("/changes?since={since}"));
        lanes.push(lane(page, plural(count, "change", "changes"), String::new(), marks));
    }
    lanes.extend(silences.iter().map(|silence| {
        // The start of a recurring silence is not that of its present window.
        let start = silence.starts_at.as_deref().and_then(parse_time).unwrap_or(axis.from);
        let bar = axis.bar(silence.window.as_ref().map_or(start, |_| now), now, "quiet");
        let note = tr_format!("silenced: {}", silence.reason);
        lane(href("/silences"), subject(silence), note, vec![bar])
    }));
    let body = match lanes.is_empty() {
        true => view! { <p class="body dim">{tr("No recorded change or incident in this period.")}</p> },
        false => {
            view! { <div class="lanes"><svg class="hours" aria-hidden="true">{move || axis.ticks(step)}</svg> <ol>{lanes}</ol></div> }
        }
    };
    view! {
        <section class="panel map activity" aria-label=tr("Changes and incidents")>
            <header>
                <h2>{tr("Changes and incidents")}</h2>
                <ul class="key" aria-hidden="true">
                    <li><i class="write"></i> {tr("change")}</li>
                    <li><i class="write blamed"></i> {tr("change behind an incident")}</li>
                </ul>
                <nav class="tabs" aria-label=tr("Period")>{tabs.collect_view()}</nav>
            </header>
            {body}
        </section>
    }
}

pub(super) fn subject(silence: &Silence) -> String {
    let mut names = [&silence.workload, &silence.node, &silence.namespace]
        .into_iter()
        .flatten();
    names.next().cloned().unwrap_or_else(|| silence.selectors())
}

fn lane(page: String, name: String, note: String, marks: Vec<AnyView>) -> AnyView {
    view! { <li><p><a href=page>{name}</a> " " <small>{note}</small></p> <svg>{marks}</svg></li> }
}

impl Axis {
    fn percent(self, time: i64) -> f64 {
        ((time - self.from) as f64 * 100.0 / (self.now - self.from).max(1) as f64).clamp(0.0, 100.0)
    }

    fn x(self, time: i64) -> String {
        format!("{:.1}%", self.percent(time))
    }

    fn incident(self, incident: &IncidentBrief) -> Option<AnyView> {
        let status = &incident.status;
        let start = parse_time(&status.began_at)?;
        let end = status.ended_at.as_deref().and_then(parse_time);
        let (class, note) = match status.duration_seconds.map(format_age) {
            None => ("lasting", tr_format!("began {} ago", format_age(self.now - start))),
            Some(time) if incident.ending == Some(IncidentEnding::Fixed) => {
                ("past", tr_format!("fixed after {}", time))
            }
            Some(_) if incident.ending == Some(IncidentEnding::Superseded) => {
                ("past", tr("moved to another incident").to_owned())
            }
            Some(time) if status.closed_early => ("past", tr_format!("resolved after {}, while still affected", time)),
            Some(time) => ("past", tr_format!("ended after {}", time)),
        };
        let bar = self.bar(start, end.unwrap_or(self.now), class);
        let mut marks = vec![view! { <g class=severity_class(&incident.severity)>{bar}</g> }];
        marks.extend(incident.change.iter().filter_map(|it| self.change(it, "write blamed")));
        let page = object_href("/incidents", &incident.namespace, &incident.name);
        Some(lane(page, incident.label().to_owned(), note, marks))
    }

    fn bar(self, start: i64, end: i64, class: &'static str) -> AnyView {
        let width = (self.percent(end) - self.percent(start)).max(0.8);
        let x = self.percent(start).min(100.0 - width);
        view! { <rect class=class x=format!("{x:.1}%") width=format!("{width:.1}%") y="5" height="16" rx="3" /> }
    }

    fn change(self, mark: &ChangeMark, class: &'static str) -> Option<AnyView> {
        let time = parse_time(&mark.time).filter(|time| *time >= self.from)?;
        let what = match mark.count {
            1 => resource_label(&mark.resource),
            count => plural(count as u64, "change", "changes"),
        };
        let count = (mark.count > 1).then(|| mark.count.to_string());
        Some(view! {
            <svg x=self.x(time) role="img" aria-label=move || format!("{} {what}", self.clock.short_time(time))>
                <path class=class d="m-6 8 5 5-5 5-5-5z" /> <text x="2" y="17">{count}</text>
            </svg>
        })
    }

    fn ticks(self, step: i64) -> AnyView {
        let (local, zone) = self.clock.to_zone(self.now);
        let times = (0..).map(|number| self.now - local % step - number * step);
        let ticks = times.take_while(|time| *time > self.from).map(|time| {
            let text = match (time + local - self.now, step) {
                // The label of the present needs this room.
                _ if self.percent(time) > 86.0 => String::new(),
                (local, DAY) => format_short_date(local),
                (local, _) => format_time(local).chars().take(5).collect(),
            };
            view! { <svg x=self.x(time)><line y2="100%" /> <text y="100%" dy="16">{text}</text></svg> }
        });
        let now = format!("{} ({zone})", tr("Now"));
        view! { {ticks.collect_view()} <svg class="present" x="100%"><line y2="100%" /> <text y="100%" dy="16">{now}</text></svg> }
    }
}

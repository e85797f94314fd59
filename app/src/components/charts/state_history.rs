//! The severity and state of an incident over time.

use crate::components::{
    charts::chart::StackedBar,
    details::{
        badge::{Severity, State, StateLabel, severity_class},
        figures::table,
    },
    text::time::{Clock, duration_between, parse_time, time_view},
};
use crate::{tr, view};
use leptos::prelude::*;
use opsdeck_api::incident::StatePeriod;

/// Empty if the incident has had only one state.
pub(crate) fn state_history(periods: Vec<StatePeriod>) -> AnyView {
    if periods.len() < 2 {
        return ().into_any();
    }
    let clock = Clock::current();
    let now = clock.now_untracked();
    let mut severity = String::new();
    let (mut severities, mut states, mut rows) = (Vec::new(), Vec::new(), Vec::new());
    for period in periods {
        let label = StateLabel::incident_state(&period.state);
        let start = parse_time(&period.from).unwrap_or(now);
        // A closed incident lasts no longer.
        let end = match period.to {
            None if matches!(&*period.state, "Resolved" | "Failed") => start,
            to => to.as_deref().and_then(parse_time).unwrap_or(now),
        };
        let seconds = end.saturating_sub(start).max(0) as u64;
        severities.push((severity_class(&period.severity), seconds));
        states.push((label.class(), seconds));
        let is_new_severity = period.severity != severity;
        severity = period.severity;
        rows.push(vec![
            view! {
                <State label=label />
                {is_new_severity.then(|| view! { <div><Severity severity=severity.clone() /></div> })}
            },
            time_view(start, move || clock.time_of_day(start)),
            if end > start {
                duration_between(start, end)
            } else {
                ().into_any()
            },
        ]);
    }
    view! {
        <section class="panel report">
            <header>
                <h2>{tr("Severity and state")}</h2>
            </header>
            <div class="body stack tight">
                <StackedBar parts=severities label=tr("Severity over time") />
                <StackedBar parts=states label=tr("State over time") />
            </div>
            {table(&["State", "Since", "Duration"], rows)}
        </section>
    }
}

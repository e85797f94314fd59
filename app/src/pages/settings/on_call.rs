//! The present and the next shifts of each on-call calendar.

use super::{Data, fact};
use crate::{components::text::time::DateTime, tr, view};
use leptos::prelude::*;
use opsdeck_api::on_call::OnCall;

pub(super) fn section() -> AnyView {
    let calendars = Data::current().calendars;
    view! {
        <p>{tr("The shifts come from the iCalendar URLs in the chart value onCall.calendars.")}</p>
        {calendars.view_or_error(tr("On call"), |list| view! { <dl class="facts">{list.items.iter().map(shifts).collect_view()}</dl> })}
    }
}

fn shifts(calendar: &OnCall) -> AnyView {
    let gap = calendar.now.is_empty().then(|| tr("Nobody is on call now.").to_owned());
    let problem = calendar.error.as_ref().or(calendar.warning.as_ref());
    let problem = problem.map(ToString::to_string).or(gap);
    let problem = problem.map(|text| view! { <p class="warn">{text}</p> });
    let shifts = calendar.now.iter().chain(&calendar.next).cloned().map(|it| {
        view! { <p><b>{it.person}</b> " " <DateTime at=it.starts_at /> " – " <DateTime at=it.ends_at /></p> }
    });
    let owner = calendar.owner.as_deref().unwrap_or(tr("Default calendar"));
    fact(owner, view! { {problem} {shifts.collect_view()} })
}

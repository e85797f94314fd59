//! The form that checks the installation, and its result.

use super::fact;
use crate::{
    Submission,
    base::{access::has_role, client::convert},
    components::form::{PostForm, outcome},
    components::{
        details::badge::{State, StateLabel, Tone},
        text::{copy::with_code, icon::Icon},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    doctor::{CheckState, DOCTOR_PATH, DoctorReport, PartCheck},
};

pub(super) fn section() -> AnyView {
    if !has_role(Role::Admin, "") {
        return view! { <p class="dim">{tr("Only an admin of the whole cluster can run the check.")}</p> };
    }
    let buttons = view! {
        <button class="btn go" type="submit">{tr("Check now")}</button>
        <button class="btn" type="submit" name="sendMessages" value="true">{tr("Check, and notify every channel")}</button>
    };
    view! {
        <p>{tr("Checks each configured component, and names the chart value to fix. Takes up to 25 seconds.")}</p>
        {outcome(DOCTOR_PATH, |answer| report(answer).into_any())}
        {form(buttons)}
    }
}

/// Renders the button above all sections.
pub(super) fn shortcut() -> Option<AnyView> {
    let button = view! { <button class="btn" type="submit">{tr("Check now")}</button> };
    has_role(Role::Admin, "").then(|| form(button))
}

fn form(buttons: AnyView) -> AnyView {
    PostForm::new(DOCTOR_PATH).returning_to("doctor").view(buttons)
}

fn report(answer: &Submission) -> Option<AnyView> {
    let report: DoctorReport = convert(answer.results.first()?).ok()?;
    Some(view! { <dl class="facts" tabindex="-1" data-answer="">{report.checks.iter().map(row).collect_view()}</dl> })
}

fn row(check: &PartCheck) -> AnyView {
    let (tone, icon) = match check.state {
        CheckState::Works => (Tone::Good, Icon::Check),
        CheckState::Warning => (Tone::Waiting, Icon::Alert),
        CheckState::Failed => (Tone::Bad, Icon::Cross),
        CheckState::Off => (Tone::Neutral, Icon::Ban),
    };
    let (label, text) = (StateLabel::new(tone, icon, check.state.label()), check.text());
    fact(
        tr(check.part.label()),
        view! { <State label=label /> <p>{with_code(&text)}</p> },
    )
}

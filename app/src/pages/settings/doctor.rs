//! The form that checks the installation, and its result.

use super::{fact, failure, form};
use crate::{
    PageContext,
    base::{access::has_role, client::convert},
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
    let submission = expect_context::<PageContext>().submission;
    let result = submission.filter(|it| it.path == DOCTOR_PATH);
    let report = result.and_then(|it| convert::<DoctorReport>(it.results.first()?).ok());
    let buttons = view! {
        <button class="btn go" type="submit">{tr("Check now")}</button>
        <button class="btn" type="submit" name="sendMessages" value="true">{tr("Check, and notify every channel")}</button>
    };
    view! {
        <p>{tr("Checks each configured component, and names the chart value to fix. Takes up to 25 seconds.")}</p>
        {failure(DOCTOR_PATH)}
        {report.map(|it| view! { <dl class="facts">{it.checks.iter().map(row).collect_view()}</dl> })}
        {form(DOCTOR_PATH, "doctor", buttons)}
    }
}

/// Renders the button above all sections.
pub(super) fn shortcut() -> Option<AnyView> {
    let button = view! { <button class="btn" type="submit">{tr("Check now")}</button> };
    has_role(Role::Admin, "").then(|| form(DOCTOR_PATH, "doctor", button))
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

//! Tells who does the work of each controller: Opsdeck, the ChatCLI operator, or nobody.

use crate::{
    components::{details::figures::collapsed, installation::diagnosis::origin, text::format::join_names},
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    controller::{ControllerReport, ControllerState, ControllerStatus},
    diagnosis::Origin,
};

#[derive(Clone, Copy, Eq, PartialEq)]
enum Actor {
    Opsdeck,
    Operator,
    Nobody,
}

pub(crate) fn who_acts(report: ControllerReport) -> AnyView {
    let sentences = report
        .controllers
        .iter()
        .filter_map(|status| sentence(&status.name, actor(status, report.operator_active)?));
    let mut sentences: Vec<_> = sentences.map(str::to_owned).collect();
    let actors = [Actor::Opsdeck, Actor::Operator, Actor::Nobody];
    sentences.extend(actors.into_iter().filter_map(|actor| other_duties(&report, actor)));
    let sentences = sentences.join(" ");
    let mut problems: Vec<_> = report
        .controllers
        .into_iter()
        .filter(is_shown_here)
        .map(|status| status.message)
        .collect();
    problems.retain(|message| !message.is_empty());
    problems.dedup();
    let problems = problems
        .into_iter()
        .map(|message| view! { <p class="notice bad" role="status">{message.to_string()}</p> });
    view! { {problems.collect_view()} {collapsed(tr("Who does what"), view! { <p class="dim who-acts">{sentences}</p> })} }
}

/// None if the message of the controller says what does not work.
fn actor(status: &ControllerStatus, is_operator_active: bool) -> Option<Actor> {
    match status.state {
        ControllerState::Running | ControllerState::Standby => Some(Actor::Opsdeck),
        ControllerState::Failing | ControllerState::Blocked => None,
        // The operator has no route for alerts.
        _ if is_operator_active && status.name != "alerts" => Some(Actor::Operator),
        _ => Some(Actor::Nobody),
    }
}

fn sentence(controller: &str, actor: Actor) -> Option<&'static str> {
    let sentences = match controller {
        // The import of a recording has opened its incidents.
        "incidents" if origin() == Origin::Recording => return None,
        "incidents" => [
            tr("Opsdeck opens and resolves incidents."),
            tr("The ChatCLI operator opens and resolves incidents."),
            tr("This server diagnoses no cluster."),
        ],
        "approvals" => [
            tr("Opsdeck decides approvals."),
            tr("The ChatCLI operator decides approvals."),
            tr("This server records votes, but decides no approvals."),
        ],
        _ => return None,
    };
    Some(sentences[actor as usize])
}

/// Names the work of the controllers that have no sentence of their own.
fn other_duties(report: &ControllerReport, of: Actor) -> Option<String> {
    let statuses = report.controllers.iter();
    let statuses = statuses.filter(|status| actor(status, report.operator_active) == Some(of));
    let duties = statuses.filter_map(|status| match status.name.as_str() {
        "notifications" => Some(tr("notifications")),
        "escalations" => Some(tr("escalations")),
        "slos" => Some(tr("SLOs")),
        "alerts" => Some(tr("alerts")),
        // Most installations use none of these, so the page does not call them off.
        "instances" if of != Actor::Nobody => Some(tr("Instances")),
        "instance-alerts" if of == Actor::Opsdeck => Some(tr("the alerts of an Instance")),
        "explanations" if of == Actor::Opsdeck => Some(tr("explanations by a model")),
        _ => None,
    });
    let duties = Some(join_names(&duties.collect::<Vec<_>>())).filter(|duties| !duties.is_empty())?;
    Some(match of {
        Actor::Opsdeck => tr_format!("Opsdeck handles {}.", duties),
        Actor::Operator => tr_format!("The ChatCLI operator handles {}.", duties),
        Actor::Nobody => tr_format!("Off in this server: {}.", duties),
    })
}

/// The panel of the diagnosis shows the problems of the controller `incidents`.
fn is_shown_here(status: &ControllerStatus) -> bool {
    status.name != "incidents" || status.state == ControllerState::Blocked
}

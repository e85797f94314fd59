//! The cluster that Opsdeck reads, its controllers, and the kinds that it shows.

use super::{Data, Feature, fact};
use crate::{
    PageContext,
    components::{
        frame::{other_pages, source_label},
        text::{copy::with_code, link::href, time::Ago},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Single,
    controller::{ControllerState, ControllerStatus},
};

pub(super) fn cluster() -> AnyView {
    let diagnosis = Data::current().diagnosis;
    diagnosis.view_or_error(tr("the diagnosis"), |Single { spec: status, .. }| {
        let user = expect_context::<PageContext>().session.unwrap_or_default();
        let checked = match status.checked_at {
            Some(at) => view! { <Ago at=at /> },
            None => tr("The cluster is not diagnosed.").into_any(),
        };
        let lacks_config_maps = status.unchecked.iter().any(|kind| kind.eq_ignore_ascii_case("configmaps"));
        let readable = status.checked.into_keys().collect::<Vec<_>>().join(", ");
        view! {
            {(!status.notice.is_empty()).then(|| view! { <p class="warn">{with_code(&status.notice)}</p> })}
            <dl class="facts">
                {fact(tr("Source"), source_label(&user))}
                {fact(tr("Last check"), checked)}
                {(!readable.is_empty()).then(|| fact(tr("Readable"), readable))}
                {(!status.unchecked.is_empty()).then(|| fact(tr("Not checked"), status.unchecked.join(", ")))}
                {fact(tr("Version"), user.server.version.clone())}
            </dl>
            <p>{with_code(tr("In the chart, `permissions.configMaps` adds ConfigMaps and their changes. `permissions.secretMetadata` adds Secrets and Helm releases, but also grants the values of all Secrets."))}</p>
            {Feature::CONFIG_MAPS.view().filter(|_| lacks_config_maps)}
            <p class="dim"><code>"opsdeck rbac --help"</code> {tr(" lists the permissions.")}</p>
        }
    })
}

pub(super) fn controllers() -> AnyView {
    let report = Data::current().controllers;
    report.view_or_error(tr("the controllers"), |Single { spec: report, .. }| {
        let operator = match report.operator_active {
            true => tr("The ChatCLI operator runs in this cluster. Opsdeck leaves its work to it."),
            false => tr("The ChatCLI operator is not running. Opsdeck does not need it."),
        };
        let states = report
            .controllers
            .iter()
            .map(|status| fact(&status.name, controller_state(status)));
        view! {
            <dl class="facts">{states.collect_view()}</dl>
            <p class="dim">{operator}</p>
        }
    })
}

pub(super) fn controller_state(status: &ControllerStatus) -> AnyView {
    let state = match status.state {
        ControllerState::Running => tr("Running"),
        ControllerState::Standby => tr("Runs in another replica"),
        ControllerState::Paused => tr("Left to the ChatCLI operator"),
        ControllerState::Blocked => tr("Blocked"),
        ControllerState::Failing => tr("Failing"),
        ControllerState::Off => tr("Off"),
    };
    let message = (!status.message.is_empty()).then(|| view! { <p class="warn">{with_code(&status.message)}</p> });
    view! { {state} {message} }
}

pub(super) fn kinds() -> AnyView {
    let links = other_pages().map(|(path, _, label)| view! { <li><a class="go" href=href(path)>{label}</a></li> });
    view! {
        <p class="dim">{tr("These pages appear in the navigation when they have content.")}</p>
        <ul>{links.into_iter().collect_view()}</ul>
    }
}

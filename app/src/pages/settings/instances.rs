//! The namespaces in which Opsdeck runs Instances.

use super::{Data, Feature, fact, installation::controller_state};
use crate::{pages::kinds::instances::runner::CONTROLLER, tr, view};
use leptos::prelude::*;
use opsdeck_api::Single;

pub(super) fn section() -> AnyView {
    let report = Data::current().controllers;
    report.view_or_error(tr("the controllers"), |Single { spec: report, .. }| {
        let mut controllers = report.controllers.into_iter();
        let status = controllers.find(|status| status.name == CONTROLLER && !status.namespaces.is_empty());
        let state = match status {
            Some(status) => view! {
                <dl class="facts">
                    {fact(tr("Namespaces"), status.namespaces.join(", "))}
                    {fact(tr("State"), controller_state(&status))}
                </dl>
            },
            None if report.operator_active => view! { <p>{tr("The ChatCLI operator runs the Instances.")}</p> },
            None => view! { <p>{tr("Opsdeck runs no Instance in the namespaces that you see.")}</p> },
        };
        view! {
            {state}
            <p class="dim">{tr("An Instance is a ChatCLI server. This command sets all namespaces in which Opsdeck runs them, and needs a cluster:")}</p>
            {Feature::INSTANCES.view()}
        }
    })
}

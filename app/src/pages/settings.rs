//! The page that shows how this installation is set up.

mod access;
mod agents;
mod alerts;
mod commands;
mod data;
mod doctor;
mod fixes;
mod installation;
mod instances;
mod keys;
mod links;
mod log_rules;
mod metrics;
mod model;
mod notifications;
mod on_call;
mod retention;
mod rules;
mod status;

pub use commands::{Feature, Installation};

use crate::{
    PageContext,
    base::access::has_role,
    components::{installation::channels, text::link::href},
    pages::kinds::instances::runner,
    tr, view,
};
use data::Data;
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::Role;
use serde::{Deserialize, Serialize};

/// The scheme, host and port at which clients reach the server. The server provides it as context.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct PublicUrl(pub String);

/// The id, the title and the content of a section.
type Section = (&'static str, &'static str, fn() -> AnyView);

/// `status.rs` and `search/destinations.rs` have the ids, too.
pub(super) const SECTIONS: &[Section] = &[
    ("fixes", "Fixes", fixes::section),
    (channels::SECTION, "Notifications", notifications::section),
    ("on-call", "On call", on_call::section),
    ("alerts", "Alerts", alerts::section),
    ("metrics", "Metrics", metrics::section),
    ("approval-rules", "Approval rules", rules::section),
    (log_rules::SECTION, "Log rules", log_rules::section),
    (links::SECTION, "Issues and links", links::section),
    ("model", "Model", model::section),
    ("agents", "Agents", agents::section),
    (runner::CONTROLLER, "Instances", instances::section),
    ("keys", "API keys", keys::section),
    ("access", "Access", access::section),
    ("retention", "Retention", retention::section),
    ("cluster", "Cluster and permissions", installation::cluster),
    ("controllers", "Controllers", installation::controllers),
    ("doctor", "Check the installation", doctor::section),
    ("kinds", "Other resources", installation::kinds),
];

pub(crate) fn settings() -> AnyView {
    let data = Data::provide();
    // The id is inside the `details`, so that the browser opens it for a link.
    let sections = SECTIONS.iter().map(|&(id, title, content)| {
        view! {
            <section aria-label=tr(title)>
                <details>
                    <summary><h2>{tr(title)}</h2> {status::line(id, data)}</summary>
                    <div class="body stack tight" id=id>{content()}</div>
                </details>
            </section>
        }
    });
    view! {
        <Title text=tr("Settings") />
        <div class="overview settings">
            <div class="title">
                <h1>{tr("Settings")}</h1>
                {status::headline(data)}
                <div class="order">{doctor::shortcut()} {fixes::shortcut()}</div>
            </div>
            <div class="panel parts">{sections.collect_view()}</div>
        </div>
    }
}

/// Passes the names of the installation to the browser, as far as the settings show them.
pub(crate) fn share_installation(is_signed_in: bool) {
    let names = SharedValue::new(|| {
        let mut installation = Installation::current();
        if !has_role(Role::Admin, "") {
            installation.key_file = installation.key_file.and(Some(String::new()));
        }
        use_context::<PublicUrl>()
            .filter(|_| is_signed_in)
            .map(|url| (url, installation))
    });
    let (url, installation) = names.into_inner().unwrap_or_default();
    provide_context(url);
    provide_context(installation);
}

/// Returns the URL at which clients reach a path below the base path.
fn public_url(path: &str) -> String {
    let PublicUrl(origin) = expect_context();
    origin + &href(path)
}

/// Returns the command that creates an API key for this installation.
fn add_key_command(role: &str, name: &str) -> String {
    let user = expect_context::<PageContext>().session.unwrap_or_default();
    let installation = Installation::current();
    let command = installation.run(&format!("keys add --role {role} --name {name}"));
    match installation.key_file {
        Some(file) if has_role(Role::Admin, "") => format!("{command} --api-keys-file {}", commands::quote(&file)),
        None if installation.deployment.is_some() => command,
        // The current context of the reader can be another cluster.
        None if user.server.source == "kubernetes" => command + r#" --kubeconfig "${SERVER_KUBECONFIG:?}""#,
        _ => command + r#" --api-keys-file "${API_KEYS_FILE:?}""#,
    }
}

/// Renders a label and its value, for a `<dl>`.
fn fact(label: &str, value: impl IntoView + 'static) -> AnyView {
    view! { <dt>{label.to_owned()}</dt> <dd>{value}</dd> }
}

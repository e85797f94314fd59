//! The name of the cluster, which tells the dashboards of several clusters apart.

use crate::{Session, components::text::icon::Icon, tr, view};
use leptos::prelude::*;
use opsdeck_api::{diagnosis::Origin, whoami::ServerInfo};

/// Returns the configured name, or else that of the kubeconfig context.
pub(crate) fn cluster_name(server: &ServerInfo) -> Option<&str> {
    // A recording can be from any cluster.
    let name = server.cluster_name.as_deref().or(server.context.as_deref());
    name.filter(|_| server.origin != Origin::Recording)
}

/// Returns whether a server with this source has no cluster, and only lists those of a kubeconfig.
/// Only the server renders that page.
pub fn lists_contexts(source: &str) -> bool {
    source == "contexts"
}

/// Renders the name. Empty if the cluster has none.
pub(crate) fn cluster_badge() -> Option<AnyView> {
    let name = expect_context::<RwSignal<Session>>().with_untracked(|session| {
        let server = &session.as_ref().ok()?.server;
        let sample = (server.origin == Origin::Sample).then(|| tr("Sample data"));
        cluster_name(server).or(sample).map(str::to_owned)
    })?;
    Some(view! {
        <span class="cluster-name" title=name.clone()>
            {Icon::Cubes.view()} <span class="vh">"Cluster "</span> <b class="clip">{name.clone()}</b>
        </span>
    })
}

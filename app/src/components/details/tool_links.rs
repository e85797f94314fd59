//! The links to other tools, such as Grafana.

use crate::view;
use leptos::prelude::*;
use opsdeck_api::link::ToolLink;

/// None without links.
pub(crate) fn tool_links(links: &[ToolLink]) -> Option<AnyView> {
    let links = links.iter().map(|link| {
        view! {
            <a class="go" href=link.url.clone() rel="external noreferrer" target="_blank">
                {link.title.clone()} <span aria-hidden="true">" ↗"</span>
            </a>
        }
    });
    let links: Vec<_> = links.collect();
    (!links.is_empty()).then(|| view! { <p class="tool-links">{links}</p> })
}

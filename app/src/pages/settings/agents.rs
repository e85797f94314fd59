//! The MCP endpoint for agents.

use super::{Feature, add_key_command, fact, public_url};
use crate::{
    PageContext,
    components::text::copy::{Command, with_code},
    tr, view,
};
use leptos::prelude::*;

pub(super) fn section() -> AnyView {
    let user = expect_context::<PageContext>().session.unwrap_or_default();
    let endpoint = match user.server.mcp {
        true => endpoint(),
        false => {
            view! { <p>{tr("The MCP endpoint is off. To turn it on:")}</p> {Feature::MCP.view()} }
        }
    };
    view! {
        <p>{tr("Through MCP, an agent can read problems and masked logs, and propose fixes. It can never approve.")}</p>
        {endpoint}
        <p class="dim">{with_code(tr("`opsdeck mcp` serves an agent on your own computer, with your kubeconfig."))}</p>
    }
}

fn endpoint() -> AnyView {
    view! {
        <dl class="facts">
            {fact("URL", view! { <code>{public_url("/mcp")}</code> })}
            {fact(tr("Transport"), "Streamable HTTP")}
            {fact(tr("Header"), view! { <code>"Authorization: Bearer KEY"</code> })}
        </dl>
        <p>{tr("Give each agent a key of its own:")}</p>
        <Command text=add_key_command("agent", r#""${AGENT_NAME:?}""#) />
    }
}

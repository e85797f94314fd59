//! The advice of the diagnosis, for problems without a proposal.

use crate::{components::text::copy::Command, tr, view};
use leptos::prelude::*;
use opsdeck_api::diagnosis::SuggestedFix;

/// Shows a `SuggestedFix`. A label tells whether its command reads, edits or makes the change.
pub(super) fn suggestion(fix: &SuggestedFix) -> AnyView {
    if fix.unverified {
        let notice = tr("Not verified: Opsdeck has not signed this advice, so somebody else can have written it.");
        return view! { <p class="notice">{notice}</p> <p>{fix.text.clone()}</p> <p class="pre">{fix.command.clone()}</p> };
    }
    let command = fix.command.as_deref().map(|command| {
        let label = if fix.read_only {
            tr("Inspect")
        } else if fix.opens_editor {
            tr("Edit")
        } else {
            tr("Command")
        };
        view! { <h3 class="label">{label}</h3> <Command text=command /> }
    });
    let text = (!fix.text.is_empty()).then(|| view! { <p>{fix.text.clone()}</p> });
    view! { {text} {command} }
}

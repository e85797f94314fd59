//! The operations on a run.

use super::ROUTE;
use crate::{
    base::access::has_role,
    components::{
        form::{FormField, PostForm, hidden, initial_values},
        text::link::{encode_segment, object_path},
    },
    pages::incident::IncidentDetails,
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    code_fix::{CodeFix, CodeFixState},
};

/// Returns the page of an incident's newest run, without the base path.
pub(crate) fn tab_path(namespace: &str, incident: &str) -> String {
    let (namespace, incident) = (encode_segment(namespace), encode_segment(incident));
    format!("/incidents/{namespace}/{incident}?tab=code-fix")
}

pub(super) fn view(details: &IncidentDetails, run: &CodeFix) -> Option<AnyView> {
    let (namespace, name) = (&details.incident.namespace, &details.incident.name);
    if !has_role(Role::Operator, namespace) {
        return None;
    }
    let button = |verb: &str, class: &'static str, label: &'static str| {
        let hash = run.hash.as_deref().map(|hash| hidden("hash", hash));
        let path = object_path("/incidents", namespace, name, &format!("{ROUTE}/{verb}"));
        let form = PostForm::new(&path).returning_to("decision");
        form.view(view! { {hash} <button class=class type="submit">{label}</button> })
    };
    let (buttons, effect) = match run.state {
        CodeFixState::Requested | CodeFixState::Working => (
            vec![button("stop", "btn", tr("Stop"))],
            tr("Stopping discards the agent's work."),
        ),
        CodeFixState::Ready if run.hash.is_some() => (
            vec![
                button("publish", "btn go", tr("Open pull request")),
                button("discard", "btn", tr("Discard")),
            ],
            // A failed attempt can have pushed the branch.
            if run.not_published {
                tr("Opening a pull request pushes a branch, which runs your CI.")
            } else {
                tr("Nothing is pushed yet. Opening a pull request pushes a branch, which runs your CI.")
            },
        ),
        _ => (Vec::new(), ""),
    };
    let effect = if run.simulated {
        tr("This run is simulated: no agent has run, and nothing can be pushed.")
    } else {
        effect
    };
    let again = again(details, run);
    let has_content = again.is_some() || !buttons.is_empty();
    has_content.then(|| view! { <div class="acts">{buttons} {again} <p class="dim">{effect}</p></div> })
}

/// Renders the form for a further run, or the reason why none can start. None during a run.
fn again(details: &IncidentDetails, run: &CodeFix) -> Option<AnyView> {
    let (namespace, name) = (&details.incident.namespace, &details.incident.name);
    if run.state.is_in_progress() {
        return None;
    }
    let path = match &run.follow_up {
        Some(it) => {
            let path = object_path("/postmortems", namespace, &it.post_mortem, ROUTE);
            format!("{path}&followUp={}", encode_segment(&it.id))
        }
        None => object_path("/incidents", namespace, name, ROUTE),
    };
    let sent = initial_values(&path, Query::default());
    let content = if details.code_fixes.accepts_requests {
        let note = FormField::text_area("note", "Note for the agent", "").view(&sent);
        let form = PostForm::new(&path).class("editor").returning_to("decision");
        form.then(&tab_path(namespace, name)).view(view! {
            {note}
            <p class="dim">{tr("The agent starts again from the newest commit, and sees no earlier diff or note.")}</p>
            <div class="buttons"><button class="btn go" type="submit">{tr("Start agent")}</button></div>
        })
    } else {
        view! { <p>{details.code_fixes.notice.as_ref()?.to_string()}</p> }
    };
    let is_refused = !sent.is_empty();
    Some(
        view! { <details class="more" open=is_refused><summary>{tr("Run again with a note")}</summary> {content}</details> },
    )
}

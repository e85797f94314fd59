//! The production checklist of an Instance.

use crate::{
    components::{
        badge::{State, StateLabel, Tone},
        copy::with_code,
        field::{list, text},
        icon::Icon,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use serde_json::Value;

pub(super) fn checklist_panel(instance: &Value) -> Option<AnyView> {
    let items = Some(list(instance, "/checklist")).filter(|items| !items.is_empty())?;
    let passed = items.iter().filter(|item| text(item, "/status") == "passed").count();
    let title = tr("Production checklist");
    Some(view! {
        <section class="panel" aria-label=title>
            <header>
                <h2>{title}</h2>
                <span class="dim">{tr_format!("{} of {} passed", passed, items.len())}</span>
            </header>
            <ul class="conditions checklist">{items.iter().map(row).collect_view()}</ul>
        </section>
    })
}

fn row(item: &Value) -> AnyView {
    // A failed item is a risk and no outage, so it does not get the color of a failed condition.
    let (label, class) = match text(item, "/status") {
        "passed" => (StateLabel::new(Tone::Good, Icon::Check, "Passed"), "dim"),
        "failed" => (StateLabel::new(Tone::Waiting, Icon::Alert, "Not met"), ""),
        _ => (StateLabel::new(Tone::Neutral, Icon::Question, "Not checked"), "dim"),
    };
    view! {
        <li>
            <div class="verdict"><State label=label /></div>
            <div>
                <h3>{tr(text(item, "/title")).to_owned()}</h3>
                <p class=class>{with_code(tr(text(item, "/message")))}</p>
            </div>
        </li>
    }
}

//! The production checklist of an Instance.

use crate::{
    components::{
        details::{
            badge::{State, StateLabel, Tone},
            figures::collapsed,
        },
        text::{copy::with_code, icon::Icon},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::instance::{ChecklistItem, ChecklistStatus};

pub(super) fn checklist_panel(items: &[ChecklistItem]) -> Option<AnyView> {
    let items = Some(items).filter(|items| !items.is_empty())?;
    let passed = items
        .iter()
        .filter(|item| item.status == ChecklistStatus::Passed)
        .count();
    let title = tr("Production checklist");
    let list = |is_failed: bool| {
        let selected = items
            .iter()
            .filter(|item| (item.status == ChecklistStatus::Failed) == is_failed);
        let rows: Vec<AnyView> = selected.map(row).collect();
        (!rows.is_empty()).then(|| view! { <ul class="conditions checklist">{rows}</ul> })
    };
    let others = list(false).map(|rows| view! { <div class="body">{collapsed(tr("Details"), rows)}</div> });
    Some(view! {
        <section class="panel" aria-label=title>
            <header>
                <h2>{title}</h2>
                <span class="dim">{tr_format!("{} of {} passed", passed, items.len())}</span>
            </header>
            {list(true)}
            {others}
        </section>
    })
}

fn row(item: &ChecklistItem) -> AnyView {
    // A failed item is a risk and no outage, so it does not get the color of a failed condition.
    let (label, class) = match item.status {
        ChecklistStatus::Passed => (StateLabel::new(Tone::Good, Icon::Check, "Passed"), "dim"),
        ChecklistStatus::Failed => (StateLabel::new(Tone::Waiting, Icon::Alert, "Not met"), ""),
        ChecklistStatus::NotChecked => (StateLabel::new(Tone::Neutral, Icon::Question, "Not checked"), "dim"),
    };
    view! {
        <li>
            <div class="verdict"><State label=label /></div>
            <div>
                <h3>{tr(&item.title).to_owned()}</h3>
                <p class=class>{with_code(tr(&item.message))}</p>
            </div>
        </li>
    }
}

//! Panel with the changes of the workload as a diff, and their consequences.

use crate::{
    components::{
        details::{diff::diff_view, field::fact_list},
        text::{copy::Command, format::resource_label},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::approval::ApprovalDiff;

/// Empty if the actions change no workload.
pub(super) fn changes(diff: ApprovalDiff) -> AnyView {
    if diff.lines.is_empty() && diff.notes.is_empty() {
        return ().into_any();
    }
    let undo = diff.undo.into_iter().map(|text| view! { <Command text=text /> });
    let undo: Vec<_> = undo.collect();
    let facts = vec![
        (
            tr("Availability"),
            diff.availability.map(|it| it.to_string().into_any()),
        ),
        (tr("Managed by"), diff.managed_by.map(|it| it.to_string().into_any())),
        (tr("Undo"), (!undo.is_empty()).then(|| undo.into_any())),
    ];
    let notes = diff.notes.into_iter().map(|note| view! { <p>{note.to_string()}</p> });
    view! {
        <section class="panel">
            <header>
                <h2>{tr("Changes")}</h2>
                <span class="dim">{diff.workload.as_ref().map(resource_label)}</span>
            </header>
            {diff_view(&diff.lines)}
            <div class="body stack tight">{notes.collect_view()} {fact_list("facts", facts)}</div>
        </section>
    }
}

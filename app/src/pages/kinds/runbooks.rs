//! Runbooks.

use super::{Cell, KindView, ObjectView, WIDE_NUMBER, convert, related};
use crate::{
    base::access::{has_role, has_role_anywhere},
    components::{
        details::{
            action::{numbered_step, parameters},
            field::{date, mono, number, plain, severity, words},
            panel::panel,
        },
        text::{
            format::{action_label, signal_label},
            link::{href, object_href},
        },
    },
    components::{
        form::{PostForm, refusal},
        text::link::object_path,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    runbook::{RUNBOOKS, RunbookItem, RunbookStep},
};

pub(super) static VIEW: KindView = KindView {
    row: |item, _| convert(item).map(row),
    page: |object, _| convert(&object.spec).map(page),
    empty_hint: "Write one, and Opsdeck offers it as a fix for the incidents that match its trigger.",
    action: new_link,
    ..KindView::new(&RUNBOOKS, "runbook", "runbooks")
};

pub(super) fn new_link() -> Option<AnyView> {
    // `external`, because only the server renders the editor.
    let link = || view! { <a class="btn" href=href("/runbooks/new") rel="external">{tr("New runbook")}</a> };
    has_role_anywhere(Role::Operator).then(link)
}

fn row(item: RunbookItem) -> Vec<Cell> {
    let trigger = &item.trigger;
    vec![
        Cell::severity("trigger", &trigger.severity),
        Cell::link("Runbook", mono(&item.name)).detail(plain(&item.description)),
        Cell::new("Trigger", "shownTrigger", "c-res", words(&trigger.signal_type))
            .detail(plain(&trigger.resource_kind)),
        Cell::number("Steps", "steps", item.steps.len() as f64),
        Cell::number("Max. attempts", "maxAttempts", item.max_attempts.into()).class(WIDE_NUMBER),
        Cell::age(&item.creation_timestamp),
    ]
}

fn page(item: RunbookItem) -> ObjectView {
    let (trigger, may_write) = (&item.trigger, has_role(Role::Operator, &item.namespace));
    let editor = object_href("/runbooks", &item.namespace, &item.name) + "/edit";
    let steps = view! { <ol class="steps">{item.steps.iter().zip(1..).map(step).collect_view()}</ol> };
    ObjectView {
        badges: vec![severity(&trigger.severity)],
        summary: match item.description.as_str() {
            "" => tr_format!("Steps for incidents of type {}.", signal_label(&trigger.signal_type)),
            description => description.to_owned(),
        },
        actions: Some(actions(&item, editor, may_write)),
        body: Some(panel(tr("Steps"), "", steps)),
        facts: vec![
            ("Signal", words(&trigger.signal_type)),
            ("Severity", severity(&trigger.severity)),
            ("Resource", plain(&trigger.resource_kind)),
            ("Max. attempts", Some(number(item.max_attempts.into(), ""))),
            ("Created", date(&item.creation_timestamp)),
        ],
        related: vec![related("Fixes that use this runbook", "/remediations", "q", &item.name)],
        ..ObjectView::default()
    }
}

fn actions(item: &RunbookItem, editor: String, may_write: bool) -> AnyView {
    let path = object_path("/runbooks", &item.namespace, &item.name, "");
    let delete = has_role(Role::Admin, &item.namespace).then(|| {
        let form = PostForm::deleting(&path).then("/runbooks").view(view! {
            <p>{tr("Opsdeck stops offering this runbook. That cannot be undone.")}</p>
            <button class="btn no" type="submit">{tr("Delete runbook")}</button>
        });
        view! { <details class="act" name="act"><summary class="btn no">{tr("Delete…")}</summary> <div class="form">{form}</div></details> }
    });
    view! { <div class="acts">{editor_link(editor, tr("Edit runbook"), may_write)} {delete} {refusal(&path)}</div> }
}

fn editor_link(href: String, label: &'static str, may_write: bool) -> AnyView {
    // `external`, because only the server renders the editor.
    let link = may_write.then(|| view! { <div class="acts"><a class="btn" href=href rel="external">{label}</a></div> });
    link.into_any()
}

fn step((step, number): (&RunbookStep, u32)) -> AnyView {
    let description = step.description.clone();
    let content = view! {
        <h3>{step.name.clone()} " " <span class="faint">{action_label(&step.action)}</span></h3>
        {(!description.is_empty()).then(|| view! { <p class="dim">{description}</p> })}
        {parameters(step.params.clone())}
    };
    numbered_step(number.into(), content)
}

//! A follow-up of a post-mortem, with its operations.

use crate::{
    base::access::has_coding_agent,
    components::{
        form::{Form, FormField, ObjectRef, Operation, operation_forms},
        incidents::tracker,
        text::link::object_href,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::postmortem::{FollowUp, PostMortemItem};

const VERB: &str = "update-follow-up";

pub(crate) fn follow_ups(post_mortem: &PostMortemItem) -> Option<AnyView> {
    let item = |it| follow_up(&post_mortem.namespace, &post_mortem.name, it, ().into_any());
    let items: Vec<_> = post_mortem.follow_ups.iter().map(item).collect();
    (!items.is_empty()).then(|| view! { <h3>{tr("Follow-ups")}</h3> <ul class="follow-ups">{items}</ul> })
}

/// Renders an item of a `<ul class="follow-ups">`. `note` follows the date.
pub(crate) fn follow_up(namespace: &str, post_mortem: &str, item: &FollowUp, note: AnyView) -> AnyView {
    let forms = |section: &str, operation| {
        let object = ObjectRef::new("/postmortems", namespace, post_mortem);
        operation_forms(
            object.in_section(&format!("{section}-{}", item.id)),
            "",
            vec![operation],
        )
    };
    let id = FormField::hidden("id", &item.id);
    let values = vec![id.clone(), FormField::hidden("done", &(!item.done).to_string())];
    let label = if item.done {
        tr("Mark as open")
    } else {
        tr("Mark as done")
    };
    let mut fields = with_owner_and_date(id, item);
    for (name, value) in [("previousOwner", &item.owner), ("previousDue", &item.due)] {
        fields.push(FormField::hidden(name, value.as_deref().unwrap_or_default()));
    }
    let plan = Form {
        consequence: ().into_any(),
        fields,
        button: tr("Save").into(),
    };
    let owner = item.owner.clone().unwrap_or_else(|| tr("No owner").into());
    let state = match &item.due {
        _ if item.done => tr("done").into(),
        Some(due) => tr_format!("due {}", due),
        None => tr("no date").to_owned(),
    };
    let page = object_href("/postmortems", namespace, post_mortem);
    let pull_request = tracker::link_operation(
        item.tracker_issue.as_ref(),
        vec![FormField::hidden("followUp", &item.id)],
    );
    let issue_form = (!item.done).then(|| format!("{page}/issue?followUp={}", item.id));
    let code_fix = (!item.done && has_coding_agent(namespace)).then(|| {
        view! { <a class="btn" href=format!("{page}/code-fix?followUp={}", item.id)>{tr("Fix in code")}</a> }
    });
    view! {
        <li>
            <div><p>{item.text.clone()}</p> <p class="dim">{format!("{owner} · {state}")} {note}</p></div>
            {tracker::link(item.tracker_issue.as_ref(), namespace, issue_form, "btn")}
            {pull_request.map(|operation| forms("pull-request", Some(operation)))}
            {code_fix}
            {forms("done", Operation::with_values(VERB, label, "", values))}
            {forms("plan", Operation::with_form(VERB, "Owner and date", "", plan).filter(|_| !item.done))}
        </li>
    }
}

pub(crate) fn with_owner_and_date(first: FormField, item: &FollowUp) -> Vec<FormField> {
    let owner = FormField::input("owner", tr("Owner")).stored(item.owner.as_deref().unwrap_or_default());
    let due = FormField::date("due", tr("Due date")).stored(item.due.as_deref().unwrap_or_default());
    vec![first, owner, due]
}

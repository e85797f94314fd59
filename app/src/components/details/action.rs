//! The steps of a remediation plan with their parameters.

use crate::components::text::format::{action_label, resource_label};
use crate::{tr, view};
use leptos::prelude::*;
use opsdeck_api::{Action, ResourceRef, StringMap, approval::RequestedAction};

/// Shows the steps of an approval request.
pub(crate) fn requested_steps(actions: Vec<RequestedAction>) -> AnyView {
    let steps = actions
        .into_iter()
        .map(|action| step(action.order, &action.kind, action.target.as_ref(), action.params));
    view! { <ol class="steps">{steps.collect_view()}</ol> }
}

/// Shows the steps of a plan.
pub(crate) fn planned_steps(actions: Vec<Action>) -> AnyView {
    let steps = actions
        .into_iter()
        .zip(1..)
        .map(|(action, order)| step(order, &action.kind, None, action.params));
    view! { <ol class="steps">{steps.collect_view()}</ol> }
}

fn step(order: u32, kind: &str, target: Option<&ResourceRef>, params: StringMap) -> AnyView {
    let is_containment = params.get("containment").is_some_and(|value| value == "true");
    let warning = tr("This stops the service on purpose. It stays stopped until a person starts it again.");
    let content = view! {
        <h3>{action_label(kind)} " " <span class="faint mono">{kind.to_owned()}</span></h3>
        {target.map(|target| view! { <p class="dim">{resource_label(target)}</p> })}
        {is_containment.then(|| view! { <p class="warn">{warning}</p> })}
        {parameters(params)}
    };
    numbered_step(order.into(), content)
}

/// Renders an item of an `<ol class="steps">`.
pub(crate) fn numbered_step(number: i64, content: AnyView) -> AnyView {
    view! { <li><span class="n">{number.to_string()}</span> <div>{content}</div></li> }
}

pub(crate) fn parameters(params: StringMap) -> AnyView {
    if params.is_empty() {
        return view! { <p class="faint small">{tr("No parameters")}</p> };
    }
    let params = params.into_iter().map(|(name, value)| {
        view! {
            <div>
                <dt>{name}</dt>
                <dd>{value}</dd>
            </div>
        }
    });
    view! { <dl class="params">{params.collect_view()}</dl> }
}

//! The buttons Restart, Roll back and Scale. Each opens a proposal, and changes nothing.

use crate::{
    base::access::has_role,
    components::{
        installation::diagnosis::origin,
        text::{icon::Icon, link::object_href},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, ResourceRef, Role, diagnosis::Origin, operation::WorkloadOperation};

/// Returns the URL of the page that proposes an operation. `query` can have `revision`, `replicas`
/// and `incident`. None in a recording, without the role, or if the kind lacks the operation.
pub(crate) fn proposal_href(workload: &ResourceRef, operation: WorkloadOperation, query: Query) -> Option<String> {
    let is_possible = operation.action_type(&workload.kind).is_some() && origin() != Origin::Recording;
    if !is_possible || !has_role(Role::Operator, &workload.namespace) {
        return None;
    }
    let page = object_href("/workloads", &workload.namespace, &workload.name);
    let page = format!("{page}/{}", operation.as_str());
    Some(query.with("kind", &workload.kind).on(&page))
}

/// Renders the buttons of the operations that the user may propose.
pub(crate) fn proposal_buttons(workload: &ResourceRef, query: &Query) -> AnyView {
    let buttons = WorkloadOperation::ALL.map(|operation| proposal_button(workload, operation, query.clone()));
    Vec::from(buttons).into_any()
}

pub(crate) fn proposal_button(workload: &ResourceRef, operation: WorkloadOperation, query: Query) -> Option<AnyView> {
    let href = proposal_href(workload, operation, query)?;
    let icon = match operation {
        WorkloadOperation::Restart => Icon::Spin,
        WorkloadOperation::RollBack => Icon::Undo,
        WorkloadOperation::Scale => Icon::Sliders,
    };
    // `external`, because only the server renders the page.
    Some(view! { <a class="btn" href=href rel="external">{icon.view()} {tr(operation.label())}</a> })
}

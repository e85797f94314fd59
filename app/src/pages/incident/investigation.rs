//! The way from an incident to the page of its investigations.

use super::diagnosis::panel;
use crate::{
    Session,
    access::has_role,
    client::{Api, ApiError},
    components::{
        field::{is_true, text},
        link::{href, object_href, object_path},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{Role, incident::IncidentItem};
use serde_json::Value;

pub(crate) const ROUTE: &str = "/investigations";

/// Returns the `IncidentInvestigations` with only the message of the newest run. The page embeds
/// its data, and the steps are large.
pub(super) async fn load(api: Api, path: String) -> Result<Value, ApiError> {
    let mut runs = api.get_value(&path).await?["spec"].take();
    let items = runs["items"].take();
    runs["latest"] = items[0]["message"].clone();
    Ok(runs)
}

/// None if there is no run, and the user cannot start one.
pub(super) fn investigation_panel(incident: &IncidentItem, runs: &Value) -> Option<AnyView> {
    let (namespace, name) = (&incident.namespace, &incident.name);
    let start = button(namespace, name, ROUTE, tr("Investigate")).filter(|_| is_true(runs, "/acceptsRequests"));
    let page = object_href("/incidents", namespace, name) + ROUTE;
    let state = match text(runs, "/latest") {
        "" if start.is_none() => return None,
        "" => offer(),
        message => {
            view! { <p>{message.to_owned()} " " <a class="go" href=page rel="external">{tr("Show the steps")}</a></p> }
        }
    };
    Some(panel(tr("Investigation"), ().into_any(), view! { {state} {start} }))
}

pub(crate) fn offer() -> AnyView {
    view! { <p class="dim">{tr("The model reads logs and objects of this namespace step by step, and proposes fixes. Each one needs the approval of a person.")}</p> }
}

/// Posts to a route of the incident, and opens its newest run. None for a user who may not.
pub(crate) fn button(namespace: &str, name: &str, route: &'static str, label: &'static str) -> Option<AnyView> {
    let user = expect_context::<RwSignal<Session>>().get_untracked().ok()?;
    has_role(Role::Operator, namespace).then(|| {
        view! {
            <form method="post" action=href("/act")>
                <input type="hidden" name="act" value=object_path("/incidents", namespace, name, route) />
                <input type="hidden" name="next" value=object_href("/incidents", namespace, name) + ROUTE />
                <input type="hidden" name="caller" value=user.key_id />
                <button class="btn" id=route type="submit">{label}</button>
            </form>
        }
    })
}

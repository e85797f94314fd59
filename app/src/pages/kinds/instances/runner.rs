//! Tells who runs an Instance: Opsdeck, the ChatCLI operator, or nobody.

use crate::{
    components::{
        field::{is_true, list, text},
        form::{Form, ObjectRef, Operation, operation_forms},
        format::join_names,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use serde_json::Value;

pub(crate) const CONTROLLER: &str = "instances";

const OPSDECK: &str = "Opsdeck";
const OPERATOR: &str = "ChatCLI operator";
const NOBODY: &str = "nobody";

/// Adds the member `runBy` to each Instance of a response, given the `ControllerReport`. Returns
/// the notice for the page, which is empty if all Instances are run.
pub(crate) fn add_runners(response: &mut Value, report: &Value) -> String {
    let mut controllers = list(report, "/controllers").iter();
    let Some(status) = controllers.find(|status| text(status, "/name") == CONTROLLER) else {
        return String::new();
    };
    let instances = match response.get("items").is_some() {
        true => response["items"].as_array_mut().map(Vec::as_mut_slice),
        false => response.get_mut("spec").map(std::slice::from_mut),
    };
    let (mut unmanaged, mut problem) = (Vec::new(), "");
    for instance in instances.unwrap_or_default() {
        let namespace = text(instance, "/namespace").to_owned();
        let is_managed = list(status, "/namespaces").iter().any(|managed| *managed == namespace);
        let runner = match text(status, "/state") {
            "running" | "standby" | "failing" if is_managed => OPSDECK,
            _ if is_true(report, "/operatorActive") => OPERATOR,
            _ => NOBODY,
        };
        instance["runBy"] = runner.into();
        if is_managed {
            problem = text(status, "/message");
        } else if runner == NOBODY && !unmanaged.contains(&namespace) {
            unmanaged.push(namespace);
        }
    }
    if unmanaged.is_empty() || !problem.is_empty() {
        return problem.to_owned();
    }
    tr_format!(
        "Opsdeck does not run the Instances in {}, and sees no ChatCLI operator. Their state can be out of date. To run them, list their namespaces in `permissions.instances` of the chart, or in `--manage-instances`.",
        join_names(&unmanaged.iter().map(String::as_str).collect::<Vec<_>>())
    )
}

pub(super) fn label(instance: &Value) -> Option<AnyView> {
    Some(tr(instance["runBy"].as_str()?).to_owned().into_any())
}

pub(super) fn is_unattended(instance: &Value) -> bool {
    text(instance, "/runBy") == NOBODY
}

/// Offers a probe even if nobody seems to run the Instance, because Opsdeck does not notice an
/// operator in another namespace.
pub(super) fn actions(instance: &Value) -> AnyView {
    let probe = if is_unattended(instance) {
        let form = Form {
            consequence: view! { <p>{tr("Opsdeck will not probe this Instance. The request has an effect only if a ChatCLI operator runs that Opsdeck does not see.")}</p> },
            fields: Vec::new(),
            button: tr("Request anyway").into(),
        };
        Operation::with_form("reprobe", tr("Request a probe"), "", form)
    } else {
        Operation::one_click("reprobe", "Probe again")
    };
    let object = ObjectRef::new("/instances", text(instance, "/namespace"), text(instance, "/name"));
    operation_forms(object, tr("probe Instances"), vec![probe])
}

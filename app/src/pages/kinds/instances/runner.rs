//! Tells who runs an Instance: Opsdeck, the ChatCLI operator, or nobody.

use crate::{
    components::{
        form::{Form, ObjectRef, Operation, operation_forms},
        installation::diagnosis::origin,
        text::format::join_names,
    },
    pages::kinds::effect::Effects,
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{controller::ControllerStatus, diagnosis::Origin, instance::InstanceItem};

pub(crate) const CONTROLLER: &str = "instances";

const OPSDECK: &str = "Opsdeck";
const OPERATOR: &str = "ChatCLI operator";
pub(super) const NOBODY: &str = "nobody";

/// Returns who runs the Instances of a namespace, if that is known.
pub(super) fn of(effects: &Effects, namespace: &str) -> Option<&'static str> {
    let is_managed = effects.controller.as_ref()?.namespaces.iter().any(|it| it == namespace);
    Some(match effects.is_operator_active {
        _ if is_managed && effects.is_running() => OPSDECK,
        true => OPERATOR,
        false if origin() == Origin::Sample => return None,
        false => NOBODY,
    })
}

/// Returns the notice for a page with Instances in these namespaces. Empty if all are run.
pub(crate) fn notice(effects: &Effects, status: &ControllerStatus, namespaces: &[&str]) -> String {
    let (mut unmanaged, mut problem) = (Vec::new(), "");
    for namespace in namespaces {
        if status.namespaces.iter().any(|it| it == namespace) {
            problem = &status.message;
        } else if !effects.is_operator_active && !unmanaged.contains(namespace) {
            unmanaged.push(*namespace);
        }
    }
    if unmanaged.is_empty() || !problem.is_empty() || origin() == Origin::Sample {
        return problem.to_owned();
    }
    tr_format!(
        "Opsdeck does not run the Instances in {}, and sees no ChatCLI operator. Their state can be out of date. To run them, list their namespaces in `permissions.instances` of the chart, or in `--manage-instances`.",
        join_names(&unmanaged)
    )
}

/// Offers a probe even if nobody seems to run the Instance, because Opsdeck does not notice an
/// operator in another namespace.
pub(super) fn actions(instance: &InstanceItem, is_unattended: bool) -> AnyView {
    let probe = if is_unattended {
        let form = Form {
            consequence: view! { <p>{tr("Opsdeck will not probe this Instance. The request has an effect only if a ChatCLI operator runs that Opsdeck does not see.")}</p> },
            fields: Vec::new(),
            button: tr("Request anyway").into(),
        };
        Operation::with_form("reprobe", tr("Request a probe"), "", form)
    } else {
        Operation::one_click("reprobe", "Probe again")
    };
    let object = ObjectRef::new("/instances", instance.namespace.as_str(), instance.name.as_str());
    operation_forms(object, tr("probe Instances"), vec![probe])
}

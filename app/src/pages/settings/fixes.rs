//! The rights, the mode and the limits of fixes, and the switch that freezes them.

use super::{Data, Feature, fact};
use crate::{
    base::access::{has_role, has_role_anywhere, limit},
    components::form::{FormField, PostForm, initial_values, refusal},
    components::{
        incidents::fix::describe_freeze,
        text::{
            copy::with_code,
            time::{Ago, format_duration},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role, Single,
    fix::{FixSettings, Freeze},
};

const FREEZE: &str = "/fix-settings/freeze";
const UNFREEZE: &str = "/fix-settings/unfreeze";

pub(super) fn section() -> AnyView {
    let settings = Data::current().fixes;
    settings.view_or_error(tr("the settings"), |Single { spec, .. }| {
        let notice = spec
            .notice
            .clone()
            .map(|notice| view! { <p class="warn">{with_code(tr(&notice))}</p> });
        if notice.is_some() && spec.rights == "none" {
            return notice.into_any();
        }
        let controls = match has_role_anywhere(Role::Operator) {
            true => freeze_form(),
            false => view! { <p class="dim">{tr("Operators and admins may freeze fixes.")}</p> },
        };
        view! {
            {notice}
            <h3>{tr("Freeze")}</h3>
            <p class="dim">{tr("During a freeze, Opsdeck changes no workloads. It still finds problems.")}</p>
            {spec.freezes_hidden.then(|| view! {
                <p class="notice">{with_code(tr("A freeze does not stop `opsdeck fix` in the terminals of your teams. Name their groups in `remediation.freezeReaders`."))}</p>
            })}
            {refusal("/fix-settings/")}
            {freezes(&spec.freezes)}
            {controls}
            <h3>{tr("Rights and limits")}</h3>
            {facts(&spec)}
        }
    })
}

/// Renders the link to the form that freezes fixes, if the section has one.
pub(super) fn shortcut() -> AnyView {
    Data::current().fixes.view_or_empty(|Single { spec, .. }| {
        let has_form = has_role_anywhere(Role::Operator) && (spec.notice.is_none() || spec.rights != "none");
        // `external`, because only the browser opens a `details` for a link.
        has_form
            .then(|| view! { <a class="btn" href="#fixes" rel="external">{tr("Freeze fixes")}</a> })
            .into_any()
    })
}

pub(super) fn describe_mode(settings: &FixSettings) -> &'static str {
    match settings.mode.as_str() {
        "observe" => tr("Opsdeck proposes fixes, and applies none."),
        "auto" => tr("Opsdeck applies fixes by itself, unless the change needs a person or a rule asks for approval."),
        _ => tr("A fix runs after its approval."),
    }
}

fn facts(settings: &FixSettings) -> AnyView {
    let rights = match settings.rights.as_str() {
        "workloads" => tr("Opsdeck may change workloads, Services and autoscalers."),
        "configmaps" => tr("Opsdeck may change workloads, Services, autoscalers and ConfigMaps."),
        "all" => tr("Opsdeck may change workloads, nodes and configuration, and run commands in containers."),
        _ => {
            return view! {
                <p>{tr("Opsdeck may change nothing in the cluster. It shows each fix with a command to copy. To let it apply approved fixes:")}</p>
                {Feature::FIXES.view()}
            };
        }
    };
    let mode = describe_mode(settings);
    let namespaces = match settings.namespaces.as_slice() {
        [] => tr("All. Those of Kubernetes, of Opsdeck and of teams get fixes only if an admin names them.").to_owned(),
        names => names.join(", "),
    };
    let soak = format_duration(settings.soak_seconds);
    let set_by = |text: String, value: &'static str| view! { {text} <p class="mono small">{value}</p> };
    view! {
        <dl class="facts">
            {fact(tr("Rights"), set_by(rights.into(), "permissions.remediation"))}
            {fact(tr("Namespaces"), set_by(namespaces, "permissions.remediationNamespaces"))}
            {fact(tr("Mode"), set_by(mode.into(), "remediation.mode"))}
            {fact(tr("Verification"), set_by(tr_format!("The problem must not recur for {}.", soak), "remediation.soakTime"))}
            {fact(
                tr("Limit"),
                set_by(tr_format!("Automatic fixes per hour: {}.", settings.max_automatic_per_hour), "remediation.maxAutomaticPerHour"),
            )}
        </dl>
        <p class="dim">{tr("These are values of the Helm chart. For the flags, see ")} <code>"opsdeck serve --help"</code> "."</p>
    }
}

/// The freezes of one scope end together, so they share a notice and its button.
fn freezes(all: &[Freeze]) -> AnyView {
    let mut scopes = Vec::new();
    for freeze in all {
        if !scopes.contains(&freeze.namespace) {
            scopes.push(freeze.namespace.clone());
        }
    }
    let notices = scopes.into_iter().map(|namespace| frozen_scope(all, namespace));
    notices.collect_view().into_any()
}

fn frozen_scope(all: &[Freeze], namespace: Option<String>) -> AnyView {
    let lines = all.iter().filter(|it| it.namespace == namespace).map(|freeze| {
        let age = freeze
            .since
            .clone()
            .map(|at| view! { <span class="faint">" · " <Ago at=at /></span> });
        view! { <p>{describe_freeze(freeze)} {age}</p> }
    });
    let lines = lines.collect_view();
    // A question belongs to the path, and must not appear at the freeze of another namespace.
    let path = format!("{UNFREEZE}#{}", namespace.as_deref().unwrap_or_default());
    let may_end = has_role(Role::Operator, namespace.as_deref().unwrap_or_default());
    let controls = view! {
        <input type="hidden" name="namespace" value=namespace />
        <button class="btn" type="submit">{tr("End freeze")}</button>
    };
    view! {
        <div class="notice bad freeze">
            <div>{lines}</div>
            {may_end.then(|| PostForm::new(&path).returning_to("fixes").view(controls))}
        </div>
    }
}

fn freeze_form() -> AnyView {
    let values = initial_values(FREEZE, opsdeck_api::Query::default());
    let namespace = match limit(Role::Operator) {
        Some(own) => FormField::input("namespace", &tr_format!("Namespace, one of {}", own)).required(),
        None => FormField::input("namespace", tr("Namespace, or empty for the whole cluster")),
    };
    PostForm::new(FREEZE).returning_to("fixes").view(view! {
        {namespace.view(&values)}
        {FormField::input("reason", tr("Reason")).view(&values)}
        <button class="btn no" type="submit">{tr("Freeze fixes")}</button>
    })
}

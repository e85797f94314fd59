//! Renders the page that proposes a fix.

use super::{FixEditor, action_id, files, param_id};
use crate::{
    base::{
        access::{has_role, read_only_reason},
        client::ApiError,
        page::set_status,
    },
    components::form::{FormField, PostForm, cancel_link},
    components::{
        data::notice::{ErrorNotice, settings_notice},
        text::{
            format::{action_label, resource_label},
            link::{href, object_href},
        },
    },
    pages::editor::fields::Fields,
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{Action, Role};

impl FixEditor {
    pub(crate) fn view(&self) -> AnyView {
        let content = match &self.unavailable {
            Some(ApiError {
                status: 409, message, ..
            }) => {
                view! { <p class="notice">{tr("This incident accepts no proposals. ")} {message.clone()}</p> }
            }
            Some(ApiError { status: 403, .. }) if !has_role(Role::Operator, &self.namespace) => {
                set_status(403);
                view! { <p class="notice">{read_only_reason(&self.namespace, tr("propose fixes"))}</p> }
            }
            Some(error) => view! { <ErrorNotice what=tr("this incident") error=error.clone() /> },
            None => self.form(),
        };
        view! {
            <Title text=tr("Propose a fix") />
            <div class="head">
                <p class="crumbs">
                    <a href=href("/incidents")>{tr("Incidents")}</a> " / "
                    <a href=href(&self.incident_path())>{self.headline.clone()}</a>
                </p>
                <div class="title"><h1>{tr("Propose a fix")}</h1></div>
            </div>
            {content}
        }
    }

    fn form(&self) -> AnyView {
        let (errors, focus) = (&self.errors, &self.focus);
        let fields = Fields { errors, focus };
        let has_steps = !self.options.actions.is_empty() || self.actions.iter().any(|action| !action.kind.is_empty());
        let no_steps = || view! { <p>{tr_format!("This installation has no action for {}.", resource_label(&self.options.target))}</p> };
        let content = view! {
                {if has_steps { self.steps(fields) } else { no_steps() }}
                {self.options.notice.as_ref().map(|notice| settings_notice("notice", notice, "fixes"))}
                {self.options.config_maps.iter().map(files::panel).collect_view()}
                {(!self.runbooks.is_empty()).then(|| self.runbook_buttons())}
                {self.scale_action().map(|_| self.stop_button())}
        };
        fields.form(PostForm::of_editor(&self.api_path()), "propose", content)
    }

    fn steps(&self, fields: Fields<'_>) -> AnyView {
        let actions = self.actions.iter().enumerate();
        view! {
            <p>{tr_format!("The actions apply to {}. The next page shows their diff. Your proposal replaces the one that waits.", resource_label(&self.options.target))}</p>
            {actions.map(|(index, action)| self.action(index, action, fields)).collect_view()}
            {fields.field("reason", FormField::input("reason", tr("Why it should help")), &self.reason)}
            <div class="buttons">
                {button("propose".into(), "btn go", tr("Propose fix").into())}
                {button("add".into(), "btn", tr("Add step").into())}
                {cancel_link(href(&self.incident_path()))}
            </div>
        }
    }

    fn action(&self, index: usize, action: &Action, fields: Fields<'_>) -> AnyView {
        let kinds: Vec<_> = self.options.actions.iter().map(|it| it.kind.as_str()).collect();
        let (key_label, control) = match action.kind.as_str() {
            files::ACTION => (tr("File or key"), FormField::file("other.value", tr("Value"))),
            _ => (tr("Other parameter"), FormField::input("other.value", tr("Value"))),
        };
        let mut others = action.params.clone();
        let params = self.info(action).into_iter().flat_map(|info| &info.params);
        let params = params.map(|param| {
            let value = others.remove(&param.name).unwrap_or_default();
            fields.param(&param_id(index, &param.name), param, tr(&param.label), &value)
        });
        let params = params.collect_view();
        // Some actions take any parameter, such as the keys of a ConfigMap.
        let accepts_any = self.info(action).is_some_and(|info| info.other_params.is_some());
        let others = others
            .into_iter()
            .chain(accepts_any.then(Default::default))
            .map(|(key, value)| {
                let id = param_id(index, &key);
                view! {
                    <div class="pair">
                        {fields.field(&format!("key-{id}"), FormField::input("other.key", key_label), &key)}
                        {fields.field(&id, control.clone(), &value)}
                    </div>
                }
            });
        let show = |class, label: &str| button(format!("show-{index}"), class, label.into());
        view! {
            <fieldset class="panel">
                <legend>{tr_format!("Step {}", index + 1)}</legend>
                {fields.field(&action_id(index), FormField::menu("action", tr("Action"), &kinds, action_label).required(), &action.kind)}
                <div class="parameters">
                    {params} {others.collect_view()}
                    <input type="hidden" name="shown" value=action.kind.clone() hidden />
                    {accepts_any.then(|| view! { <div class="buttons">{show("btn", tr("Add parameter"))}</div> })}
                </div>
                <div class="buttons">
                    {show("btn show-parameters", tr("Show parameters"))}
                    {(self.actions.len() > 1).then(|| button(format!("remove-{index}"), "btn no", tr("Remove step").into()))}
                </div>
            </fieldset>
        }
    }

    fn stop_button(&self) -> AnyView {
        view! {
            <fieldset class="panel">
                <legend>{tr("Limit the damage")}</legend>
                <p>{tr_format!("Scale {} to zero if it does harm while it runs. The incident stays open until the replicas return.", resource_label(&self.options.target))}</p>
                <div class="buttons">{button("stop".into(), "btn no", tr("Propose to stop it").into())}</div>
            </fieldset>
        }
    }

    fn runbook_buttons(&self) -> AnyView {
        let runbooks = self.runbooks.iter().map(|name| {
            let (namespace, object) = name.split_once('/').unwrap_or((&self.namespace, name));
            let steps = has_role(Role::Viewer, namespace).then(|| object_href("/runbooks", namespace, object));
            view! {
                <div class="buttons">
                    {button(format!("runbook-{name}"), "btn", tr_format!("Propose runbook {}", name))}
                    {steps.map(|href| view! { <a class="go" href=href>{tr("Show its steps")}</a> })}
                </div>
            }
        });
        view! {
            <fieldset class="panel" id="runbooks">
                <legend>{tr("Matching runbooks")}</legend>
                {runbooks.collect_view()}
            </fieldset>
        }
    }
}

pub(super) fn button(value: String, class: &'static str, label: String) -> AnyView {
    view! { <button class=class type="submit" name="button" value=value>{label}</button> }
}

//! The form that declares an incident.

use crate::{
    base::access::has_role_anywhere,
    components::{
        form::{FormField, PostForm, cancel_link, initial_values, page_query, refusal},
        text::link::href,
    },
    tr, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{Role, kinds::SEVERITY};

const PAGE: &str = "/declare";
const PATH: &str = "/incidents/declare";

pub(crate) fn link() -> Option<AnyView> {
    let link = || view! { <a class="btn" href=href(PAGE)>{tr("Declare an incident")}</a> };
    has_role_anywhere(Role::Operator).then(link)
}

pub(crate) fn declare() -> AnyView {
    let values = initial_values(PATH, page_query());
    let fields = [
        FormField::input("title", tr("Title")).required(),
        FormField::input("namespace", tr("Namespace")).required(),
        FormField::input("workload", tr("Deployment (optional)")),
        FormField::select("severity", tr("Severity"), SEVERITY.choices())
            .value("high")
            .required(),
    ];
    let controls = view! {
        <fieldset class="panel" data-suggest="">
            <legend>{tr("A problem that Opsdeck cannot see")}</legend>
            {fields.map(|field| field.view(&values)).collect_view()}
        </fieldset>
        <div class="buttons">
            <button class="btn go" type="submit">{tr("Declare incident")}</button> {cancel_link(href("/incidents"))}
        </div>
    };
    let form = PostForm::of_page(PATH).then("/incidents/{namespace}/{name}");
    view! {
        <Title text=tr("Declare an incident") />
        <div class="title"><h1>{tr("Declare an incident")}</h1></div>
        <div class="stack">
            <p class="dim">{tr("Operators and admins may declare an incident. It is announced like any other, and only a person ends it.")}</p>
            {refusal(PATH)}
            {has_role_anywhere(Role::Operator).then(|| form.view(controls))}
        </div>
    }
}

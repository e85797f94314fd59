//! The form that declares an incident.

use crate::{
    base::access::has_role_anywhere,
    components::{
        form::page_form::{initial_values, input, outcome, page_form, select},
        text::link::{href, use_query},
    },
    tr, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{Role, kinds::SEVERITY};

const PAGE: &str = "/declare";
const PATH: &str = "/incidents/declare";

pub(crate) fn link() -> Option<AnyView> {
    // `external`, so that the page does not show the result of an earlier form.
    let link = || view! { <p><a class="go" href=href(PAGE) rel="external">{tr("Declare an incident")}</a></p> };
    has_role_anywhere(Role::Operator).then(link)
}

pub(crate) fn declare() -> AnyView {
    let values = initial_values(PATH, use_query().get_untracked()).and("severity", "high");
    let controls = view! {
        <fieldset class="panel">
            <legend>{tr("A problem that Opsdeck cannot see")}</legend>
            {input(&values, "title", tr("Title"), "")}
            {input(&values, "namespace", tr("Namespace"), "")}
            {input(&values, "workload", tr("Deployment (optional)"), "")}
            {select(&values, "severity", tr("Severity"), SEVERITY.choices())}
        </fieldset>
        <div class="buttons"><button class="btn go" type="submit">{tr("Declare incident")}</button></div>
    };
    let list = href("/incidents?cause=Declared");
    view! {
        <Title text=tr("Declare an incident") />
        <div class="title"><h1>{tr("Declare an incident")}</h1></div>
        <div class="stack">
            <p class="dim">{tr("Operators and admins may declare an incident. It is announced like any other, and only a person ends it.")}</p>
            {outcome(PATH, view! { {tr("Done.")} " " <a class="go" href=list>{tr("Declared incidents")}</a> })}
            {has_role_anywhere(Role::Operator).then(|| page_form(PATH, PAGE, "editor", controls))}
        </div>
    }
}

//! The form "I know the cause". It corrects an incident, and can save a log rule.

mod matches;

use crate::{
    PageContext,
    base::access::{has_role, read_only_reason},
    components::{
        data::resource::{ApiResource, use_api_with},
        form::page_form::{hidden, outcome, page_form},
        text::{
            format::plural,
            link::{cause_href, encode_segment, href, is_workload, object_path, use_object_name, use_query},
            title::headline,
        },
    },
    tr, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    Query, Role,
    incident::IncidentItem,
    log_rule::{IncidentPattern, IncidentPatterns},
};

/// All links to this page load it again, so it reads its URL only once.
pub(crate) fn cause() -> AnyView {
    let (namespace, name) = use_object_name().get_untracked();
    let path = |route: &str| object_path("/incidents", &namespace, &name, route);
    let (action, item_path) = (path("/cause"), path(""));
    let values = initial_values(&action);
    let text = Query::default().with("text", values.first("text").unwrap_or_default());
    let patterns_path =
        (text.with("namespace", &namespace)).on(&format!("/incidents/{}/patterns", encode_segment(&name)));
    let loaded: ApiResource<(IncidentItem, IncidentPatterns, matches::Logs)> = use_api_with(
        move || patterns_path.clone(),
        move |api, patterns_path, _| {
            let item_path = item_path.clone();
            async move {
                let incident: IncidentItem = api.spec(&item_path).await?;
                let patterns: IncidentPatterns = api.spec(&patterns_path).await?;
                let logs = matches::load(&api, &incident, &patterns.text).await;
                Ok((incident, patterns, logs))
            }
        },
    );
    let refusal = expect_context::<PageContext>()
        .submission
        .filter(|it| it.error.is_some());
    let refusal = refusal.and_then(|_| outcome(&action, ().into_any()));
    let content = loaded.view_or_error(tr("the diagnosis"), move |(incident, patterns, logs)| {
        form(&action, &values, &incident, &patterns, logs)
    });
    view! {
        <Title text=tr("I know the cause") />
        <div class="silence-form cause-form"><h1>{tr("I know the cause")}</h1> {refusal} {content}</div>
    }
}

/// Returns the values of the URL, into which "Count again" puts them, or those of a refused form.
fn initial_values(action: &str) -> Query {
    let query = use_query().get_untracked();
    let submission = expect_context::<PageContext>().submission;
    let refused = submission.filter(|it| it.path == action && it.error.is_some());
    let query = match query.first("pattern") {
        Some(text) => query.clone().with("text", text).with("recognize", "true"),
        None => query,
    };
    (refused.iter().flat_map(|it| &it.values)).fold(query, |all, (name, value)| all.with(name, value))
}

fn form(
    action: &str,
    values: &Query,
    incident: &IncidentItem,
    found: &IncidentPatterns,
    logs: matches::Logs,
) -> AnyView {
    let (namespace, name) = (&incident.namespace, &incident.name);
    let origin = format!("/incidents/{}/{}", encode_segment(namespace), encode_segment(name));
    let back = view! { <a class="go back" href=href(&origin)>{headline(incident)}</a> };
    if !has_role(Role::Operator, namespace) {
        return view! { {back} <p class="dim">{read_only_reason(namespace, tr("name the cause"))}</p> };
    }
    let page = cause_href(namespace, name);
    let known = incident.correction.as_ref().and_then(|it| it.cause.as_deref());
    let cause = values.first("cause").or(known).unwrap_or_default().to_owned();
    let advice = values.first("advice").unwrap_or_default().to_owned();
    // A sent form always has a scope, and lacks the checkbox if that was cleared.
    let recognizes = match values.first("scope") {
        Some(_) => values.first("recognize").is_some(),
        None => !found.patterns.is_empty(),
    };
    let patterns = (!found.patterns.is_empty()).then(|| {
        let rows = found.patterns.iter().map(|it| pattern(it, &found.text, &page));
        view! { <fieldset><legend>{tr("Start from a pattern")}</legend> <div class="starts">{rows.collect_view()}</div></fieldset> }
    });
    let count = view! { <button type="submit" formmethod="get" formnovalidate="" formaction=page.clone()>{tr("Count again")}</button> };
    let controls = view! {
        // Enter presses the first button of a form.
        <button type="submit" hidden=""></button>
        {hidden("retry", &page)}
        <label class="field">
            <b>{tr("Cause")}</b>
            <input type="text" name="cause" value=cause required maxlength="300" autocomplete="off" />
        </label>
        <label class="field">
            <span><b>{tr("Advice")}</b> " " {tr("for whoever is paged next")}</span>
            <textarea name="advice" rows="3" maxlength="500">{advice}</textarea>
        </label>
        <label class="recognize">
            <input type="checkbox" name="recognize" value="true" checked=recognizes />
            <b>{tr("Recognize this next time")}</b>
        </label>
        <div class="rule stack">
            {patterns}
            <div class="where">
                <label class="field">
                    <b>{tr("Text to look for")}</b>
                    <input class="mono" type="text" name="text" value=found.text.clone() maxlength="200" autocomplete="off" autocapitalize="off" />
                </label>
                {scopes(incident, values)}
            </div>
            <div class="matched">{matches::summary(found, logs)} {count}</div>
        </div>
        <div class="buttons">
            <button class="btn go" type="submit">
                <span class="with-rule">{tr("Save cause and rule")}</span> <span class="without-rule">{tr("Save cause")}</span>
            </button>
            <a class="btn" href=href(&origin)>{tr("Cancel")}</a>
        </div>
        <p class="dim">{tr("If chats follow this incident, they get the cause too. A rule gives a title and advice, and never acts.")}</p>
    };
    view! { {back} {page_form(action, &origin, "editor", controls)} }
}

/// Renders a button that takes the text of a pattern, and keeps the other fields.
fn pattern(pattern: &IncidentPattern, chosen: &str, page: &str) -> AnyView {
    let is_chosen = (pattern.text == chosen).to_string();
    view! {
        <button type="submit" formmethod="get" formnovalidate="" formaction=page.to_owned() name="pattern" value=pattern.text.clone() aria-pressed=is_chosen>
            <span class="mono">{pattern.line.clone()}</span> <small>{plural(pattern.count.into(), "line", "lines")}</small>
        </button>
    }
}

/// Offers the scopes in which the caller is an operator, narrowest first.
fn scopes(incident: &IncidentItem, values: &Query) -> AnyView {
    let resource = &incident.resource;
    let mut scopes = Vec::new();
    if is_workload(resource) {
        scopes.push(("workload", resource.name.clone()));
    }
    if !resource.namespace.is_empty() {
        scopes.push(("namespace", resource.namespace.clone()));
    }
    if has_role(Role::Operator, "") {
        scopes.push(("cluster", tr("Everywhere").to_owned()));
    }
    let chosen = values.first("scope").or(scopes.first().map(|(value, _)| *value));
    let choices = scopes.into_iter().map(|(value, label)| {
        let is_checked = chosen == Some(value);
        view! { <label><input type="radio" name="scope" value=value checked=is_checked /> <span>{label}</span></label> }
    });
    view! { <fieldset><legend>{tr("In")}</legend> <div class="durations">{choices.collect_view()}</div></fieldset> }
}

//! The form "I know the cause". It corrects an incident, and can save a log rule.

mod matches;

use crate::{
    base::access::{has_role, read_only_reason},
    components::{
        data::resource::{ApiResource, use_api_with},
        form::{PostForm, cancel_link, escape_html, initial_values, label_of, page_query, refusal},
        text::{
            format::plural,
            link::{cause_href, encode_segment, href, is_workload, object_path, use_object_name},
            title::headline,
        },
    },
    tr, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    List, Query, Role,
    incident::IncidentItem,
    log_rule::{IncidentPattern, IncidentPatterns, LOG_RULES_PATH, LogRule},
};

/// A page of another incident is never opened from this one, so it reads its URL only once.
pub(crate) fn cause() -> AnyView {
    let (namespace, name) = use_object_name().get_untracked();
    let path = |route: &str| object_path("/incidents", &namespace, &name, route);
    let (action, item_path, patterns_path) = (path("/cause"), path(""), path("/patterns"));
    let values = initial_values(&action, values_of_url());
    let text = values.first("text").unwrap_or_default().to_owned();
    let loaded: ApiResource<(IncidentItem, Option<LogRule>, IncidentPatterns, matches::Logs)> = use_api_with(
        move || text.clone(),
        move |api, text, _| {
            let (item_path, patterns_path) = (item_path.clone(), patterns_path.clone());
            async move {
                let incident: IncidentItem = api.spec(&item_path).await?;
                let rules = api.get::<List<LogRule>>(LOG_RULES_PATH).await;
                let rule = rules.ok().and_then(|rules| saved_rule(&incident, rules.items));
                let text = match &rule {
                    Some(rule) if text.is_empty() => &rule.text,
                    _ => &text,
                };
                let text = Query::default().with("text", text);
                let patterns: IncidentPatterns = api.spec(&format!("{patterns_path}&{text}")).await?;
                let logs = matches::load(&api, &incident, &patterns.text).await;
                Ok((incident, rule, patterns, logs))
            }
        },
    );
    let refusal = refusal(&action);
    let content = loaded.view_or_error(tr("the diagnosis"), move |(incident, rule, patterns, logs)| {
        let values = rule.map_or_else(|| values.clone(), |rule| with_rule(values.clone(), &rule));
        form(&action, &values, &incident, &patterns, logs)
    });
    view! {
        <Title text=tr("I know the cause") />
        <div class="silence-form cause-form"><h1>{tr("I know the cause")}</h1> {refusal} {content}</div>
    }
}

/// "Count again" puts the values into the URL.
fn values_of_url() -> Query {
    let query = page_query();
    match query.first("pattern") {
        Some(text) => query.clone().with("text", text).with("recognize", "true"),
        None => query,
    }
}

/// Returns the rule that was saved with the cause of an incident.
fn saved_rule(incident: &IncidentItem, rules: Vec<LogRule>) -> Option<LogRule> {
    let (cause, resource) = (incident.correction.as_ref()?.cause.as_ref()?, &incident.resource);
    rules.into_iter().find(|rule| {
        rule.title == *cause
            && rule.namespace.as_ref().is_none_or(|it| *it == resource.namespace)
            && rule.workload.as_ref().is_none_or(|it| *it == resource.name)
    })
}

/// Fills a fresh form with a saved rule, so that saving replaces that rule.
fn with_rule(values: Query, rule: &LogRule) -> Query {
    if values.first("scope").is_some() {
        return values;
    }
    let scope = match (&rule.namespace, &rule.workload) {
        (_, Some(_)) => "workload",
        (Some(_), None) => "namespace",
        (None, None) => "cluster",
    };
    values
        .with("advice", &rule.advice)
        .with("scope", scope)
        .with("recognize", "true")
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
        {label_of("cause", tr("Cause"))} {label_of("advice", tr("Advice"))}
        <label class="field">
            <b>{tr("Cause")}</b>
            <input type="text" name="cause" value=cause required maxlength="300" />
        </label>
        <label class="field">
            <span><b class="needed-by-rule">{tr("Advice")}</b> " " {tr("for whoever is paged next")}</span>
            <textarea name="advice" rows="3" maxlength="500" inner_html=escape_html(&advice)></textarea>
        </label>
        <label class="recognize">
            <input type="checkbox" name="recognize" value="true" checked=recognizes />
            <b>{tr("Recognize this next time")}</b>
        </label>
        <div class="rule stack">
            {patterns}
            <div class="where">
                <label class="field">
                    <b class="needed-by-rule">{tr("Text to look for")}</b>
                    <input class="mono" type="text" name="text" value=found.text.clone() maxlength="200" autocapitalize="off" />
                </label>
                {scopes(incident, values)}
            </div>
            <div class="matched">{matches::summary(found, logs)} {count}</div>
        </div>
        <div class="buttons">
            <button class="btn go" type="submit">
                <span class="with-rule">{tr("Save cause and rule")}</span> <span class="without-rule">{tr("Save cause")}</span>
            </button>
            {cancel_link(href(&origin))}
        </div>
        <p class="dim">{tr("If chats follow this incident, they get the cause too. A rule gives a title and advice, and never acts.")}</p>
    };
    view! { {back} {PostForm::of_page(action).then(&origin).view(controls)} }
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

//! The form for a silence. For one object or namespace, it offers scopes instead of selectors.

use super::NEW_SILENCE_PAGE;
use crate::{
    base::{
        access::{has_role, has_role_anywhere, read_only_reason},
        client::Api,
    },
    components::{
        data::resource::{ApiResource, use_api_with, use_spec},
        details::health::shape,
        form::{FormField, PostForm, cancel_link, hidden, initial_values, label_of, page_query, refusal},
        text::{
            format::{capitalize, join_names, plural},
            link::{encode_segment, href, object_path},
            time::{Clock, DAY, HOUR, time_input},
            title::{headline, translate_title},
        },
    },
    tr, tr_format, view,
};
use leptos::{ev, prelude::*};
use leptos_meta::Title;
use opsdeck_api::{
    Query, Role,
    form::UNTIL,
    incident::IncidentItem,
    silence::{NAMED_SELECTORS, SILENCES_PATH, SilenceMatches},
    workload::WorkloadHealth,
};
use web_sys::Element;

const MATCHES_PATH: &str = "/silences/matches";
const MAX_NAMES: usize = 3;
/// The value, the label and the seconds of each duration. The first is the default.
const DURATIONS: [(&str, &str, i64); 4] = [
    ("1h", "1 hour", HOUR),
    ("4h", "4 hours", 4 * HOUR),
    ("1d", "1 day", DAY),
    ("7d", "1 week", 7 * DAY),
];

/// None without a selector. The error says what is wrong with one.
type Preview = Option<Result<SilenceMatches, String>>;

/// The label and the selectors of a choice under "What".
type Scope = (String, Query);

/// The links from this page to itself load it again, so it reads its query only once.
pub(crate) fn new_silence() -> AnyView {
    let query = with_scope_in_fields(page_query());
    let scopes = scopes(&query);
    let values = initial_values(SILENCES_PATH, default_values(&query, &scopes));
    let typed = RwSignal::new(values.clone());
    let preview: ApiResource<Preview> = use_api_with(
        move || typed.with(|typed| selectors(typed).on(MATCHES_PATH)),
        |api: Api, path: String, _| async move {
            if !path.contains('?') {
                return Ok::<Preview, _>(None);
            }
            Ok(Some(api.spec(&path).await.map_err(|error| error.message)))
        },
    );
    let on_change = move |event: ev::Event| {
        let name = event_target::<Element>(&event).get_attribute("name");
        typed.update(|typed| {
            *typed = typed
                .clone()
                .with(&name.unwrap_or_default(), &event_target_value(&event))
        });
    };
    let (origin, back) = origin(&query);
    let has_scopes = !scopes.is_empty();
    let what = if has_scopes {
        scope_fields(scopes, &values)
    } else {
        selector_fields(&values)
    };
    let controls = view! {
        // Enter presses the first button of a form.
        <button type="submit" hidden=""></button>
        {["replaces", "incident"].map(|name| query.first(name).map(|value| hidden(name, value))).collect_view()}
        <div class="stack" on:change=on_change>
            {what} {time_fields(&values)}
            {FormField::input("reason", tr("Reason")).required().view(&values)}
        </div>
        <p class="dim">{tr("Messages, escalation and automatic fixes stop. If a problem outlasts the silence, you are told once.")}</p>
        <div aria-live="polite">{preview.view_or_empty(move |it| it.map(|it| effect(it, has_scopes)).into_any())}</div>
        <div class="buttons">
            {submit_button(typed)}
            {(!has_scopes).then(|| all_fields_button("btn", tr("Show matches")))}
            {cancel_link(href(&origin))}
        </div>
    };
    let form = if has_role_anywhere(Role::Operator) {
        PostForm::of_page(SILENCES_PATH).then(&origin).view(controls)
    } else {
        view! { <p class="dim">{read_only_reason("", tr("create silences"))}</p> }
    };
    let title = match query.first("replaces") {
        Some(_) => tr("Edit the silence"),
        None => tr("New silence"),
    };
    view! {
        <Title text=title />
        <div class="silence-form">
            <a class="go back" href=href(&origin)>{back}</a>
            <h1>{title}</h1>
            {refusal(SILENCES_PATH)}
            {form}
        </div>
    }
}

/// Renders a button that opens this page with a field for each selector, and keeps all values.
fn all_fields_button(class: &'static str, label: &'static str) -> AnyView {
    let page = href(NEW_SILENCE_PAGE);
    view! { <button class=class type="submit" formmethod="get" formnovalidate="" formaction=page name="all" value="true">{label}</button> }
}

/// Turns the scope that [`all_fields_button`] has put into the URL into its selectors.
fn with_scope_in_fields(query: Query) -> Query {
    let scope = Query::parse(query.first("selectors").unwrap_or_default());
    (scope.pairs()).fold(query.without("selectors"), |all, (name, value)| all.with(name, value))
}

/// Returns the path and the name of the page to which the form returns.
fn origin(query: &Query) -> (String, AnyView) {
    let Some((namespace, name)) = query.first("incident").and_then(|it| it.split_once('/')) else {
        return (SILENCES_PATH.to_owned(), tr("Silences").into_any());
    };
    let path = object_path("/incidents", namespace, name, "");
    let title: ApiResource<Option<IncidentItem>> = use_api_with(
        move || path.clone(),
        |api: Api, path: String, _| async move { Ok(api.spec::<IncidentItem>(&path).await.ok()) },
    );
    let page = format!("/incidents/{}/{}", encode_segment(namespace), encode_segment(name));
    (
        page,
        title.view_or_empty(|it| {
            it.as_ref()
                .map_or_else(|| tr("Incident").to_owned(), headline)
                .into_any()
        }),
    )
}

fn default_values(query: &Query, scopes: &[Scope]) -> Query {
    let mut values = query.clone();
    if let Some((_, narrowest)) = scopes.first() {
        values = values.with("selectors", &narrowest.to_string());
    }
    // A link can name the end alone.
    if values.first("duration").is_none() && !value(&values, "endsAt").is_empty() {
        values = values.with("duration", UNTIL);
    }
    values
}

fn value(values: &Query, name: &str) -> String {
    values.first(name).unwrap_or_default().to_owned()
}

/// Returns the selectors of the chosen scope, or else those of the text fields.
fn selectors(values: &Query) -> Query {
    if let Some(scope) = values.first("selectors") {
        return Query::parse(scope);
    }
    let names = NAMED_SELECTORS.into_iter().chain(["labels"]);
    names.fold(Query::default(), |all, name| all.with(name, value(values, name).trim()))
}

/// Returns the scopes around the object of the query, narrowest first. Empty if the query needs
/// the text fields.
fn scopes(query: &Query) -> Vec<Scope> {
    let mut scopes = Vec::new();
    if ["all", "labels", "maxSeverity", "replaces"]
        .iter()
        .any(|name| query.first(name).is_some())
    {
        return scopes;
    }
    let all = selectors(query);
    if let Some(name) = all.first("workload").or(all.first("node")) {
        if all.first("cause").is_some() {
            scopes.push((tr_format!("This problem in {}", name), all.clone()));
        }
        scopes.push((tr_format!("Everything in {}", name), all.clone().without("cause")));
    } else if all.first("cause").is_some() {
        return scopes;
    }
    if let Some(namespace) = all.first("namespace").filter(|it| has_role(Role::Operator, it)) {
        scopes.push((
            tr_format!("Namespace {}", namespace),
            Query::default().with("namespace", namespace),
        ));
    }
    scopes
}

fn scope_fields(scopes: Vec<Scope>, values: &Query) -> AnyView {
    let choices = scopes.into_iter().map(|(label, selectors)| {
        let (text, path) = (selectors.to_string(), selectors.on(MATCHES_PATH));
        let is_checked = values.first("selectors") == Some(text.as_str());
        let size = selectors.first("cause").is_none().then(|| {
            use_spec::<SilenceMatches>(move || path.clone()).view_or_empty(|found| match found.workload_count {
                0 => ().into_any(),
                count => plural(count as u64, "workload", "workloads").into_any(),
            })
        });
        view! { <label><input type="radio" name="selectors" value=text checked=is_checked /> <span>{label}</span> <small>{size}</small></label> }
    });
    let choices = choices.collect_view();
    view! {
        <fieldset>
            <legend>{tr("What")}</legend>
            {all_fields_button("aside", tr("Other selectors"))}
            <div class="scopes">{choices}</div>
        </fieldset>
    }
}

fn selector_fields(values: &Query) -> AnyView {
    let effects = [
        ("", tr("No messages")),
        ("low", tr("Severity at most low")),
        ("medium", tr("Severity at most medium")),
        ("high", tr("Severity at most high")),
    ];
    // `app/js/suggestions.js` offers the names of the cluster.
    view! {
        <fieldset>
            <legend>{tr("Problems that match all filled fields")}</legend>
            <div class="pair" data-suggest="">
                {FormField::input("namespace", tr("Namespace")).view(values)}
                {FormField::input("workload", tr("Workload")).view(values)}
                {FormField::input("node", tr("Node")).view(values)}
                {FormField::input("labels", tr("Labels, e.g. env=test")).view(values)}
                {FormField::input("cause", tr("Cause, e.g. ImageNotFound")).view(values)}
                {FormField::select("maxSeverity", tr("Effect"), &effects).view(values)}
            </div>
        </fieldset>
    }
}

/// Returns the value and the seconds of the selected duration.
fn duration(values: &Query) -> (&'static str, i64) {
    let found = DURATIONS
        .into_iter()
        .find(|(value, ..)| values.first("duration") == Some(*value));
    let (value, _, seconds) = found.unwrap_or(DURATIONS[0]);
    (value, seconds)
}

fn has_times(values: &Query) -> bool {
    values.first("duration") == Some(UNTIL) || !value(values, "startsAt").is_empty()
}

/// The style sheet shows the end only while "Until" is chosen, and only then is it sent.
fn time_fields(values: &Query) -> AnyView {
    let selected = if values.first("duration") == Some(UNTIL) {
        UNTIL
    } else {
        duration(values).0
    };
    let choices = DURATIONS
        .iter()
        .map(|(value, label, _)| (*value, tr(label)))
        .chain([(UNTIL, tr("Until…"))]);
    let durations = choices.map(|(value, label)| {
        let is_checked = value == selected;
        view! { <label><input type="radio" name="duration" value=value checked=is_checked /> {label}</label> }
    });
    let time = |name: &'static str, label: &'static str| {
        view! { {time_input(name, label, &value(values, name))} {label_of(name, label)} }
    };
    view! {
        <fieldset>
            <legend>{tr("For how long")}</legend>
            <div class="durations">{durations.collect_view()}</div>
            <details open={!value(values, "startsAt").is_empty()}>
                <summary class="aside">{tr("Start later")}</summary>
                <div class="pair">{time("startsAt", tr("Start"))}</div>
            </details>
            <div class="pair until">{time("endsAt", tr("End"))}</div>
        </fieldset>
    }
}

/// Without JavaScript, the end would not follow the selected duration.
fn submit_button(typed: RwSignal<Query>) -> AnyView {
    let clock = Clock::current();
    let until = move || {
        if typed.with(has_times) {
            return String::new();
        }
        let end = clock.now() + typed.with(duration).1;
        format!(" {}", tr_format!("until {}", clock.short_time(end)))
    };
    view! { <button class="btn go" type="submit">{tr("Silence")} <span class="scripted">{until}</span></button> }
}

fn effect(preview: Result<SilenceMatches, String>, has_scopes: bool) -> AnyView {
    let found = match preview {
        Ok(found) => found,
        Err(message) => return view! { <p class="warn">{capitalize(&message)}</p> },
    };
    let names: Vec<_> = found
        .unsilenced
        .iter()
        .take(MAX_NAMES)
        .map(|it| it.name.as_str())
        .collect();
    let still_told = (!names.is_empty()).then(|| {
        let text = tr_format!(
            "Messages continue while it breaks {} in another namespace.",
            join_names(&names)
        );
        view! { <p class="tile Affected">{shape(WorkloadHealth::Affected)} <span>{text}</span></p> }
    });
    view! { {(!has_scopes).then(|| matches(&found))} {still_told} }
}

fn matches(found: &SilenceMatches) -> AnyView {
    let incidents = plural(found.incident_count as u64, "open incident", "open incidents");
    let workloads = plural(found.workload_count as u64, "workload", "workloads");
    let mut names: Vec<_> = (found.workloads.iter().map(|it| format!("{}/{}", it.namespace, it.name))).collect();
    names.extend((found.workload_count > found.workloads.len()).then(|| "…".to_owned()));
    view! {
        <p><b>{tr_format!("Matches {} and {}.", incidents, workloads)}</b></p>
        <ul class="bullets">{found.incidents.iter().map(|it| view! { <li>{translate_title(it)}</li> }).collect_view()}</ul>
        <p class="dim">{names.join(", ")}</p>
    }
}

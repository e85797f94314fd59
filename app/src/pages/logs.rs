//! The logs of the pods of an incident.

use crate::{
    base::client::ApiError,
    components::{
        data::{
            notice::ErrorNotice,
            resource::{transition, use_spec},
        },
        lists::filter::hidden_fields,
        text::link::{encode_segment, object_href, object_path, use_object_name, use_query},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, diagnosis::IncidentDiagnosis, incident::IncidentItem, log::PodLog};
use std::time::Duration;

const RELOAD_INTERVAL: Duration = Duration::from_secs(2);

/// The URL of the page, from which its links differ in one parameter.
struct Location {
    path: String,
    query: Query,
}

pub(crate) fn logs() -> AnyView {
    let (object, query) = (use_object_name(), use_query());
    let diagnosis = use_spec::<IncidentDiagnosis>(move || {
        object.with(|(namespace, name)| object_path("/incidents", namespace, name, "/diagnosis"))
    });
    let incident = use_spec::<IncidentItem>(move || {
        object.with(|(namespace, name)| object_path("/incidents", namespace, name, ""))
    });
    let log = use_spec(move || {
        let (namespace, name) = object.get();
        let choice = query
            .get()
            .with("namespace", &namespace)
            .without("follow")
            .with("lines", "200");
        choice.on(&format!("/incidents/{}/logs", encode_segment(&name)))
    });
    let has_pods = StoredValue::new(true);
    let log = log.reload_while(RELOAD_INTERVAL, move || {
        has_pods.get_value() && query.with_untracked(follows) && !is_being_read()
    });
    let location = move || Location {
        path: object.with(|(namespace, name)| object_href("/incidents", namespace, name)) + "/logs",
        query: query.get(),
    };
    let content = transition(move || async move {
        // The page of a shared incident links to the logs of its workloads instead.
        let is_shared = incident.get().await.is_ok_and(|it| it.shared.is_some());
        has_pods.try_set_value(!is_shared);
        if is_shared {
            return ().into_any();
        }
        let diagnosis = match diagnosis.get().await {
            Ok(diagnosis) => diagnosis,
            Err(error) => return view! { <ErrorNotice what=tr("the log") error=error /> },
        };
        let log = log.get().await;
        let stored = diagnosis.logs().map(|log| (&log.namespace, &log.pod));
        let mut pods = Vec::new();
        for (namespace, name) in diagnosis
            .pods
            .iter()
            .map(|pod| (&pod.namespace, &pod.name))
            .chain(stored)
        {
            if *namespace == object.get_untracked().0 && !pods.contains(&[name.as_str(); 2]) {
                pods.push([name.as_str(); 2]);
            }
        }
        content(pods, log, &location())
    });
    view! {
        <div class="stack logs">
            {move || location().controls()}
            <div class="stack">{content}</div>
        </div>
    }
}

pub(crate) fn follows(query: &Query) -> bool {
    query.first("follow") != Some("false")
}

/// A log scrolls from its end. New lines would move those that a person has scrolled back to.
pub(crate) fn is_being_read() -> bool {
    document().get_element_by_id("log").is_some_and(|log| {
        let has_open_record = matches!(log.query_selector("[open]"), Ok(Some(_)));
        log.scroll_top() < -1 || has_open_record || has_selection()
    })
}

/// `app/js/focus.js` sets the attribute.
fn has_selection() -> bool {
    document()
        .body()
        .is_some_and(|body| body.has_attribute("data-selecting"))
}

/// A log that cannot be read is no error of the page, which still offers the other pods.
fn content(pods: Vec<[&str; 2]>, log: Result<PodLog, ApiError>, location: &Location) -> AnyView {
    let error = log.as_ref().err().map(|error| error.message.clone());
    let chosen = |name| location.query.first(name).map(str::to_owned);
    let log = log.unwrap_or_else(|_| PodLog {
        pod: chosen("pod").unwrap_or_default(),
        previous: location.query.first("previous") == Some("true"),
        ..PodLog::default()
    });
    let containers = log.containers.iter().map(|name| [name.as_str(); 2]).collect();
    let runs = vec![["false", tr("Current container")], ["true", tr("Previous container")]];
    let body = match error {
        Some(error) => {
            let reset = view! { <a class="go" href=location.path.clone()>{tr("Show the default log")}</a> };
            view! { <p class="notice">{tr_format!("This log cannot be shown ({}).", error)} " " {reset}</p> }
        }
        None => lines(&log, chosen("filter").is_some_and(|filter| !filter.is_empty())),
    };
    view! {
        {location.choice(tr("Pod"), "pod", pods, &log.pod)}
        {location.choice(tr("Container"), "container", containers, log.container.as_deref().unwrap_or_default())}
        {location.choice(tr("Log"), "previous", runs, &log.previous.to_string())}
        {body}
    }
}

fn lines(log: &PodLog, is_filtered: bool) -> AnyView {
    let notice = (log.notice.as_deref()).map(|notice| view! { <p class="notice">{tr(notice).to_owned()}</p> });
    let lines = match log.lines.is_empty() {
        true if is_filtered => view! { <p>{tr("No recent line matches.")}</p> },
        true => view! { <p>{tr("The log is empty.")}</p> },
        false => view! {
            <div class="log" id="log" role="region" aria-label=tr("Log lines") tabindex="0">
                <pre class="quote">{log.lines.join("\n")}</pre>
            </div>
            <p class="dim small">{tr("The last lines, at most 200. Credentials are masked, and long lines are cut.")}</p>
        },
    };
    view! { {notice} {lines} }
}

impl Location {
    fn with(&self, name: &str, value: &str) -> String {
        self.query.clone().with(name, value).on(&self.path)
    }

    fn controls(&self) -> AnyView {
        let filter = self.query.first("filter").unwrap_or_default().to_owned();
        let (other, label) = match follows(&self.query) {
            true => ("false", tr("Stop following")),
            false => ("", tr("Follow")),
        };
        view! {
            <form class="chips" action=self.path.clone() method="get">
                <label for="log-filter">{tr("Lines with")}</label>
                <input id="log-filter" type="search" name="filter" value=filter spellcheck="false" />
                {hidden_fields(&self.query, &["filter"])}
                <button class="btn" type="submit">{tr("Apply")}</button>
                <a class="btn" href=self.with("follow", other)>{label}</a>
            </form>
        }
    }

    /// `options` has pairs of value and label.
    fn choice(&self, title: &'static str, name: &str, options: Vec<[&str; 2]>, selected: &str) -> Option<AnyView> {
        let links = options.into_iter().map(|[value, label]| {
            let current = (value == selected).then_some("true");
            view! { <a class="chip" class:on=current.is_some() aria-current=current href=self.with(name, value)>{label.to_owned()}</a> }
        });
        let links: Vec<_> = links.collect();
        (!links.is_empty())
            .then(|| view! { <div class="chips" role="group" aria-label=title><span>{title}</span> {links}</div> })
    }
}

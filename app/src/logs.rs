//! The logs of the pods of an incident. `app/js/live.js` follows them.

use crate::{
    client::{Api, ApiError},
    components::{
        field::{list, parse, text},
        filter::hidden_fields,
        link::{encode_segment, href, object_href, object_path, use_query},
        resource::{ApiResource, use_api_with},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{Query, log::PodLog};
use serde_json::{Value, json};

const REFRESH_INTERVAL_MS: &str = "2000";

/// The URL of the page, from which its links differ in one parameter.
struct Location {
    path: String,
    query: Query,
}

pub(crate) fn logs(namespace: &str, name: &str) -> AnyView {
    let incident = object_href("/incidents", namespace, name);
    let (path, query) = (format!("{incident}/logs"), use_query().get_untracked());
    let request = query.clone().with("namespace", namespace).with("name", name);
    let data: ApiResource<Value> = use_api_with(
        move || request.to_string(),
        |api, request, _| load(api, Query::parse(&request)),
    );
    let location = Location { path, query };
    let follows = location.query.first("follow") != Some("false");
    let controls = location.controls(follows);
    let content = data.view_or_error(tr("the log"), move |data| content(&data, &location));
    view! {
        <Title text=format!("{} {namespace}/{name}", tr("Logs")) />
        <div class="head">
            <p class="crumbs">
                <a href=href("/incidents")>{tr("Incidents")}</a> " / " <a href=incident>{name.to_owned()}</a>
            </p>
            <div class="title"><h1>{tr("Logs")}</h1></div>
        </div>
        <div class="stack logs">
            {controls}
            <div class="stack" data-live=follows.then_some(REFRESH_INTERVAL_MS)>{content}</div>
        </div>
    }
}

/// A log that cannot be read is no error of the page, which still offers the other pods.
async fn load(api: Api, query: Query) -> Result<Value, ApiError> {
    let [namespace, name] = ["namespace", "name"].map(|key| query.first(key).unwrap_or_default());
    let diagnosis = object_path("/incidents", namespace, name, "/diagnosis");
    let diagnosis = api.get_value(&diagnosis).await?;
    let pods = list(&diagnosis, "/spec/pods").iter();
    let pods = Value::from_iter(
        pods.filter(|pod| pod["namespace"] == namespace)
            .map(|pod| text(pod, "/name")),
    );
    let choice = query.clone().without("name").without("follow").with("lines", "200");
    let path = choice.on(&format!("/incidents/{}/logs", encode_segment(name)));
    Ok(match api.get_value(&path).await {
        Ok(log) => json!({"pods": pods, "log": log["spec"]}),
        Err(error) => json!({"pods": pods, "error": error.message}),
    })
}

fn content(data: &Value, location: &Location) -> AnyView {
    let chosen = |name| location.query.first(name).map(str::to_owned);
    let log = parse::<Option<PodLog>>(data, "/log").unwrap_or_else(|| PodLog {
        pod: chosen("pod").unwrap_or_default(),
        previous: location.query.first("previous") == Some("true"),
        ..PodLog::default()
    });
    let pods = list(data, "/pods").iter().map(|pod| [text(pod, ""); 2]).collect();
    let containers = log.containers.iter().map(|name| [name.as_str(); 2]).collect();
    let runs = vec![["false", tr("Current container")], ["true", tr("Previous container")]];
    let body = match data["error"].as_str() {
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

    fn controls(&self, follows: bool) -> AnyView {
        let filter = self.query.first("filter").unwrap_or_default().to_owned();
        let (other, label) = match follows {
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

//! The page "Fix in code", which starts the team's coding agent with the draft of an issue.

use super::{
    incident::code_fix::{ROUTE, tab_path},
    tracker::{Topic, frame, repository_field, texts, use_topic},
};
use crate::{
    base::client::{Api, ApiError},
    components::{
        data::{
            notice::ErrorNotice,
            resource::{ApiResource, transition, use_api_with, use_spec_once},
        },
        details::field::{fact_list, mono, plain},
        form::{PostForm, cancel_link, hidden, initial_values, label_of, refusal},
        incidents::tracker::summary,
        text::{
            format::format_count,
            link::{href, object_path, optional_link, use_object_name},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    code_fix::{CodingAgent, IncidentCodeFixes, MAX_RUNS},
    tracker::IssueDraft,
};
use serde_json::Value;

pub(crate) fn incident_code_fix() -> AnyView {
    page("/incidents", tr("Back to the incident"))
}

pub(crate) fn follow_up_code_fix() -> AnyView {
    page("/postmortems", tr("Back to the post-mortem"))
}

fn page(list: &'static str, back: &'static str) -> AnyView {
    let (object, topic) = (use_object_name(), use_topic(list));
    let draft: ApiResource<IssueDraft> = use_spec_once(move || topic().path("/issue"));
    let own_path = move || object.with(|(namespace, name)| object_path(list, namespace, name, ""));
    let runs = use_api_with(own_path, |api, path, _| load_runs(api, path));
    let runs: ApiResource<(String, IncidentCodeFixes)> = runs.read_as();
    let content = transition(move || async move {
        match (draft.get().await, runs.get().await) {
            (Ok(draft), Ok((incident, runs))) => {
                let tab = tab_path(&object.get_untracked().0, &incident);
                content(&untrack(topic), &draft, &runs, &tab)
            }
            (Err(error), _) | (_, Err(error)) => view! { <ErrorNotice what=tr("the draft") error=error /> },
        }
    });
    frame(tr("Fix in code"), back, &untrack(topic), content)
}

/// Returns the name and the runs of an incident. `path` is that of the incident or its post-mortem.
async fn load_runs(api: Api, path: String) -> Result<Value, ApiError> {
    let object: Value = api.spec(&path).await?;
    let text = |name: &str| object[name].as_str();
    let incident = text("issueRef").or(text("name")).unwrap_or_default();
    let path = object_path("/incidents", text("namespace").unwrap_or_default(), incident, ROUTE);
    let runs = super::incident::code_fix::load(api, path).await?;
    Ok(Value::Array(vec![incident.into(), runs]))
}

fn content(topic: &Topic, draft: &IssueDraft, runs: &IncidentCodeFixes, tab: &str) -> AnyView {
    let path = topic.path(ROUTE);
    let body = match (&runs.agent, runs.notice.as_ref().or(draft.notice.as_ref())) {
        (Some(agent), None) if runs.accepts_requests => {
            let form = PostForm::of_page(&path).then(tab);
            form.view(controls(topic, draft, agent, runs.items.len()))
        }
        (_, reason) => {
            let text = reason.map_or(tr("A run of this incident is queued or working."), |it| it.as_str());
            let link = (!runs.items.is_empty()).then(|| optional_link(Some(href(tab)), tr("View code fix").into()));
            view! { <p class="notice">{text.to_owned()} " " {link}</p> }
        }
    };
    view! { {refusal(&path)} {body} }
}

fn controls(topic: &Topic, draft: &IssueDraft, agent: &CodingAgent, earlier_runs: usize) -> AnyView {
    // A refused form keeps the text that the user has typed.
    let sent = initial_values(&topic.path(ROUTE), Query::default());
    let paths = if agent.paths.is_empty() {
        tr("The whole repository, except protected files").to_owned()
    } else {
        agent.paths.join(", ")
    };
    let limits = tr_format!(
        "{} tokens and {} minutes. This is run {} of {}.",
        format_count(agent.max_tokens),
        agent.max_minutes,
        earlier_runs + 1,
        MAX_RUNS
    );
    let commit = agent.running_commit.as_deref();
    let commit = commit.map_or(plain(tr("unknown")), |it| mono(it.get(..7).unwrap_or(it)));
    let facts = vec![
        (tr("Repository"), plain(agent.repository.trim_start_matches("https://"))),
        (tr("Running commit"), commit),
        (tr("May change"), plain(&paths)),
        (tr("Model"), plain(&agent.model)),
        (tr("Limits"), plain(&limits)),
    ];
    let issue = match &draft.issue {
        Some(issue) => {
            view! { <p>{tr("There is an issue already, and its text stays as it is.")} " " {summary(issue)}</p> }
        }
        None => {
            let label = tr("Starting also opens an issue with this text in");
            (draft.repository.as_ref().map(|it| repository_field(label, it))).into_any()
        }
    };
    view! {
        {label_of("title", tr("Title"))} {label_of("text", tr("Text"))} {hidden("repository", &agent.repository)}
        <p>{tr("The agent gets this text and the newest commit of the repository. You read its diff before anything is pushed.")}</p>
        {fact_list("facts", facts)} {texts(draft, &sent, true)} {issue}
        <div class="buttons">
            <button class="btn go" type="submit">{tr("Start agent")}</button>
            {cancel_link(href(&topic.page))}
        </div>
    }
}

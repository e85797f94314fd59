//! The form that opens the issue of an incident or a follow-up.

use crate::{
    components::{
        data::resource::use_spec_once,
        form::{PostForm, cancel_link, escape_html, hidden, initial_values, label_of, refusal},
        incidents::tracker::summary,
        text::{
            copy::copy_button,
            icon::Icon,
            link::{encode_segment, href, use_object_name, use_query},
        },
    },
    tr, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    Query,
    tracker::{IssueDraft, IssueRepository, LABEL_FIELD, MAX_TITLE_CHARS},
};

const ROUTE: &str = "/issue";

/// An incident, or a follow-up of a post-mortem.
pub(super) struct Topic {
    /// The page of the object, without the base path.
    pub(super) page: String,
    api_object: String,
    api_query: Query,
}

impl Topic {
    /// Returns the API path of a route below the object, such as `/issue`.
    pub(super) fn path(&self, route: &str) -> String {
        self.api_query.on(&format!("{}{route}", self.api_object))
    }
}

/// Returns a function that reads the topic from the URL.
pub(super) fn use_topic(list: &'static str) -> impl Fn() -> Topic + Copy + Send + Sync {
    let (object, query) = (use_object_name(), use_query());
    move || {
        let (namespace, name) = object.get();
        Topic {
            page: format!("{list}/{}/{}", encode_segment(&namespace), encode_segment(&name)),
            api_object: format!("{list}/{}", encode_segment(&name)),
            api_query: Query::default()
                .with("namespace", &namespace)
                .with("followUp", query.get().first("followUp").unwrap_or_default()),
        }
    }
}

pub(crate) fn incident_issue() -> AnyView {
    page(
        "/incidents",
        tr("Back to the incident"),
        tr("The incident will link to it."),
    )
}

pub(crate) fn follow_up_issue() -> AnyView {
    page(
        "/postmortems",
        tr("Back to the post-mortem"),
        tr("Closing it completes the follow-up."),
    )
}

fn page(list: &'static str, back: &'static str, effect: &'static str) -> AnyView {
    let topic = use_topic(list);
    let content =
        use_spec_once(move || topic().path(ROUTE)).view_or_error(tr("the draft"), move |draft: IssueDraft| {
            let topic = untrack(topic);
            let result = refusal(&topic.path(ROUTE));
            // A refused form keeps the text that the user has typed.
            let sent = initial_values(&topic.path(ROUTE), Query::default());
            let body = match (&draft.issue, &draft.repository) {
                (Some(issue), _) => {
                    view! { <p class="notice">{tr("There is an issue already.")} " " {summary(issue)}</p> }
                }
                (None, Some(repository)) => form(&topic, &draft, repository, &sent, effect),
                (None, None) => text_to_copy(&draft, &sent),
            };
            view! { {result} {body} }
        });
    frame(tr("Open issue"), back, &untrack(topic), content)
}

pub(super) fn frame(title: &'static str, back: &'static str, topic: &Topic, content: AnyView) -> AnyView {
    view! {
        <Title text=title />
        <div class="issue-form">
            <a class="go back" href=href(&topic.page)>{back}</a>
            <h1>{title}</h1>
            {content}
        </div>
    }
}

fn form(
    topic: &Topic,
    draft: &IssueDraft,
    repository: &IssueRepository,
    sent: &Query,
    effect: &'static str,
) -> AnyView {
    let choice = |kind: &'static str, name: String, value: &str, label: &str, is_default: bool| {
        let is_checked = if sent.is_empty() {
            is_default
        } else {
            sent.first(&name).unwrap_or_default() == value
        };
        view! { <label><input type=kind name=name value=value.to_owned() checked=is_checked /> {label.to_owned()}</label> }
    };
    let labels = repository.labels.iter().enumerate();
    let labels =
        Vec::from_iter(labels.map(|(index, it)| choice("checkbox", format!("{LABEL_FIELD}{index}"), it, it, true)));
    let assignees = repository.assignees.iter().enumerate();
    let mut assignees =
        Vec::from_iter(assignees.map(|(index, it)| choice("radio", "assignees".into(), it, it, index == 0)));
    if !assignees.is_empty() {
        assignees.push(choice("radio", "assignees".into(), "", tr("Nobody"), false));
    }
    let group = |class: &'static str, legend: &'static str, choices: Vec<AnyView>| {
        (!choices.is_empty()).then(|| view! { <fieldset class=class><legend>{legend}</legend> {choices}</fieldset> })
    };
    let controls = view! {
        {label_of("title", tr("Title"))} {label_of("text", tr("Text"))}
        {hidden("repository", &repository.url)} {hidden(LABEL_FIELD, "")}
        {repository_field(tr("Repository"), repository)}
        {texts(draft, sent, true)}
        <div class="choices">{group("labels", tr("Labels"), labels)} {group("assignees", tr("Assignee"), assignees)}</div>
        <div class="buttons">
            <button class="btn go" type="submit">{tr("Open issue")}</button>
            {cancel_link(href(&topic.page))}
            <span class="dim">{effect}</span>
        </div>
    };
    PostForm::of_page(&topic.path(ROUTE)).then(&topic.page).view(controls)
}

pub(super) fn repository_field(label: &'static str, repository: &IssueRepository) -> AnyView {
    let (class, visibility) = if repository.public {
        ("public", tr("Public: anybody can read it"))
    } else {
        ("dim", tr("Not public"))
    };
    let name = repository.url.trim_start_matches("https://").to_owned();
    view! { <div class="field"><b>{label}</b> <p class="repository">{name} <span class=class>{visibility}</span></p></div> }
}

fn text_to_copy(draft: &IssueDraft, sent: &Query) -> AnyView {
    let read = || {
        let values = ["issue-title", "issue-text"].map(|id| {
            let element = document().get_element_by_id(id)?;
            js_sys::Reflect::get(&element, &"value".into()).ok()?.as_string()
        });
        values.map(Option::unwrap_or_default).join("\n\n")
    };
    view! {
        <p class="notice">{draft.notice.clone().map(String::from)} " " {tr("You can copy the text instead.")}</p>
        <div class="editor">{texts(draft, sent, false)} <div class="buttons">{copy_button(tr("Copy"), read)}</div></div>
    }
}

pub(super) fn texts(draft: &IssueDraft, sent: &Query, is_sent: bool) -> AnyView {
    let title = sent.first("title").unwrap_or(&draft.title).to_owned();
    let text = escape_html(sent.first("text").unwrap_or(&draft.text));
    view! {
        <label class="field">
            <b>{tr("Title")}</b>
            <input id="issue-title" type="text" name="title" value=title required maxlength=MAX_TITLE_CHARS.to_string() />
        </label>
        <label class="field">
            <span class="caption">
                <b>{tr("Text")}</b> {is_sent.then(|| view! { <span>{tr("sent as shown")}</span> })}
                <span class="masked">{Icon::Shield.view()} {tr("Secrets masked; check the rest")}</span>
            </span>
            <textarea id="issue-text" name="text" rows="20" required spellcheck="false" inner_html=text></textarea>
        </label>
    }
}

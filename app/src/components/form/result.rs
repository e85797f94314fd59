//! Shows the answer to a form: below a bar of operations, or as a notice of its page.

use super::{FormState, ObjectRef};
use crate::{
    Submission,
    base::client::{ApiError, convert},
    components::{
        data::refresh::Refresh,
        text::{
            format::capitalize,
            link::object_href,
            time::{Clock, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::{ev::MouseEvent, prelude::*};
use opsdeck_api::{bulk::BulkItem, form::ANSWER};
use serde_json::json;

/// Returns the id of the element that shows the results.
pub(super) fn result_id(object: &ObjectRef) -> String {
    format!("outcome{}-{}{}", object.list, object.name, object.section).replace(['/', '#'], "-")
}

/// Renders the answers to the operations on an object.
pub(super) fn result_view(state: FormState, object: ObjectRef) -> AnyView {
    let refresh = expect_context::<Refresh>();
    let (page, list, id) = (object.page(), object.list, result_id(&object));
    let results = Memo::new(move |_| {
        let is_sending = state
            .sending
            .with(|paths| paths.iter().any(|path| object.verb_of(path).is_some()));
        let answers = state.answers.get().into_iter().filter(|it| it.question().is_none());
        let answers = answers.filter_map(|it| Some((object.verb_of(&it.path)?.to_owned(), it)));
        (is_sending, answers.collect::<Vec<_>>())
    });
    let has_failed = move || results.with(|(_, answers)| answers.iter().any(|(_, it)| it.error.is_some()));
    let messages = move || {
        let (is_sending, answers) = results.get();
        let messages = answers.into_iter().map(|(verb, answer)| match &answer.error {
            None if verb == "bulk" => bulk_results(list, &Vec::from_iter(answer.results.iter().flat_map(convert))),
            None => {
                // An acknowledgement tells which alerts it has stopped.
                let own = answer.results.first().and_then(|it| it["result"]["message"].as_str());
                view! { {own.unwrap_or(success_message(&verb)).to_owned()} " " }
            }
            Some(error) => {
                let link = match error.status {
                    // The input is wrong, not the page.
                    400 | 413 | 422 => None,
                    401 => Some(tr("Sign in again")),
                    _ => Some(tr("Reload")),
                };
                let reload = move |event: MouseEvent| refresh.on_click(&event);
                let link = link.map(
                    |text| view! { <a class="go" href=page.clone() rel="external" on:click=reload>{text}</a> " " },
                );
                view! { {refusal_text(&answer, error)} " " {link} }
            }
        });
        view! { {is_sending.then(|| tr("Sending… "))} {messages.collect_view()} }
    };
    view! {
        <div class="outcome" id=id tabindex="-1" class:bad=has_failed role="status" aria-live="polite">
            {messages}
        </div>
    }
}

/// Renders the answer to the last form whose API path starts with `prefix`.
pub(crate) fn outcome(prefix: &str, success: fn(&Submission) -> AnyView) -> AnyView {
    let prefix = prefix.to_owned();
    notice(Box::new(move |path| path.starts_with(&prefix)), success)
}

/// Like [`outcome`], for a form whose success shows by itself.
pub(crate) fn refusal(prefix: &str) -> AnyView {
    outcome(prefix, |_| ().into_any())
}

/// Renders the answer to the last form whose API path matches.
pub(crate) fn notice(matches: Box<dyn Fn(&str) -> bool + Send + Sync>, success: fn(&Submission) -> AnyView) -> AnyView {
    let state = FormState::current();
    let notice = move || {
        let answer = state.answer(&matches)?;
        if answer.error.is_some() {
            return refusal_notice(&answer, None);
        }
        Some(success(&answer))
    };
    notice.into_any()
}

pub(crate) fn success_notice(content: AnyView) -> AnyView {
    view! { <div class="notice stack tight" role="status" tabindex="-1" data-answer="">{content}</div> }
}

/// Returns None unless the form was refused. An editor adds the `links` to its invalid fields, and
/// the notice then takes the focus.
pub(crate) fn refusal_notice(answer: &Submission, links: Option<AnyView>) -> Option<AnyView> {
    let has_focus = links.is_some();
    let text = refusal_text(answer, answer.refusal()?);
    Some(
        view! { <div class="notice bad" role="alert" tabindex="-1" autofocus=has_focus data-answer=""><p>{text}</p> {links}</div> },
    )
}

/// Renders the question with which the API has answered the form of this path.
pub(super) fn question(state: FormState, path: String, has_focus: bool) -> AnyView {
    let question = move || {
        let answer = state.answer(|it| it == path)?;
        let (id, text) = answer.question()?;
        // An editor has several buttons that save, and the nearest one can propose something else.
        let button = answer.values.get("button").map(|value| {
            view! { <div class="buttons"><button class="btn" type="submit" name="button" value=value.clone()>{tr("Send again")}</button></div> }
        });
        Some(view! {
            <div class="notice question" role="alert" tabindex="-1" autofocus=has_focus>
                <p><b>{capitalize(&text)}</b></p>
                <p>{tr("Nothing is saved yet. Change the form, or confirm and send it again.")}</p>
                <label class="check"><input type="checkbox" name=ANSWER value=id /> {tr("Continue anyway")}</label>
                {button}
            </div>
        })
    };
    question.into_any()
}

fn refusal_text(answer: &Submission, error: &ApiError) -> AnyView {
    let outcome = if error.status == 0 {
        tr("Result unknown. ")
    } else {
        tr("Not done. ")
    };
    view! { <b>{outcome}</b> {error_message(&in_words_of_form(answer, error))} }
}

/// Replaces names such as `expiresIn` by the labels of their fields.
fn in_words_of_form(answer: &Submission, error: &ApiError) -> ApiError {
    let mut error = error.clone();
    for (name, label) in &answer.labels {
        if name.contains(|c: char| c.is_ascii_uppercase()) {
            error.message = error.message.replace(name, &format!("“{label}”"));
        }
    }
    // A name that is also a plain word stands for its field only as the subject of the message.
    if let (400, Some((name, rest))) = (error.status, error.message.split_once(' '))
        && let Some(label) = answer.labels.get(&name.to_ascii_lowercase())
        && !label.eq_ignore_ascii_case(name)
    {
        error.message = format!("“{label}” {rest}");
    }
    // The server tells why a fix cannot be undone.
    if answer.path.contains("/undo?") {
        error.reason = None;
    }
    error
}

/// Shows the result for each object of a list, errors first.
fn bulk_results(list: &str, results: &[BulkItem]) -> AnyView {
    let is_done = |result: &&BulkItem| result.code < 400;
    let done = results.iter().filter(is_done);
    let failed = results.iter().filter(|result| !is_done(result));
    let summary = match results.len() {
        0 if list == "/approvals" => tr("No fixes selected.").to_owned(),
        0 => tr("No incidents selected.").to_owned(),
        total if list == "/approvals" => tr_format!("{} of {} approvals recorded", done.clone().count(), total),
        total => tr_format!("{} of {} incidents updated", done.clone().count(), total),
    };
    let needs_attention = results
        .iter()
        .any(|result| !is_done(&result) || result.message.is_some());
    let items = failed.chain(done).map(|result| {
        let name = result.name.as_str();
        let message = match result.code {
            ..400 => result.message.as_deref().unwrap_or(tr("Done.")).to_owned(),
            status => error_message(&ApiError {
                status,
                ..convert(&json!(result)).unwrap_or_default()
            }),
        };
        view! {
            <li>
                <a class="go" href=object_href(list, result.namespace.as_str(), name)>
                    {name.to_owned()}
                </a>
                " "
                {message}
            </li>
        }
    });
    view! {
        <details class="more" open=needs_attention>
            <summary>{summary}</summary>
            <ul>{items.collect_view()}</ul>
        </details>
    }
}

fn success_message(verb: &str) -> &'static str {
    match verb {
        "acknowledge" => tr("Acknowledged."),
        "unacknowledge" => tr("No longer acknowledged."),
        "snooze" => tr("Snoozed."),
        "unsnooze" => tr("No longer snoozed."),
        "resolve" => tr("Resolved."),
        "reopen" => tr("Reopened."),
        "comment" => tr("Comment added."),
        "approve" => tr("Your approval is recorded."),
        "reject" => tr("Your rejection is recorded."),
        "undo" => tr("The undo waits for approval."),
        "issue" => tr("The issue is open."),
        "link-pull-request" => tr("The pull request is linked."),
        "pull-request" => tr("The pull request is open."),
        // The panel shows the state of the request.
        "explanations" => "",
        "fixes" => tr("Proposed. Review it under Fix."),
        "reprobe" => tr("Probe requested."),
        "assign" | "edit" | "follow-ups" | "update-follow-up" | "runbook" => tr("Saved."),
        "review" => tr("In review."),
        "close" => tr("Closed."),
        "feedback" => tr("Thank you. Your feedback is stored with the post-mortem."),
        "ack-human-action" => tr("Action acknowledged."),
        _ => tr("Done."),
    }
}

fn error_message(error: &ApiError) -> String {
    let at = error.at.as_deref().and_then(parse_time);
    message_at(error, at.map(|at| Clock::current().date_and_time(at)))
}

/// `at` is the time of the conflicting change.
fn message_at(error: &ApiError, at: Option<String>) -> String {
    let by = error
        .by
        .as_ref()
        .map_or_else(String::new, |by| tr_format!(" by {}", by));
    let user = error.by.as_deref().unwrap_or(tr("Another user"));
    let at = at.map_or_else(String::new, |at| tr_format!(" at {}", at));
    match (error.status, error.reason.as_deref().unwrap_or_default()) {
        (0, _) => tr("The server did not respond. Check the current state before you try again.").into(),
        (401, _) => tr("Your session has expired. Your text is kept.").into(),
        (429, _) => tr("Too many requests. Wait a minute, then try again.").into(),
        (_, "plan_changed") => {
            tr("The fix has changed since you opened the form. Review it, then decide again.").into()
        }
        (_, "already_voted") => tr_format!(
            "You have already voted{}. Each person and each API key has one vote.",
            at
        ),
        (_, "already_decided") => tr_format!("The approval was already decided{}{}.", by, at),
        (_, "already_resolved") => tr_format!("The incident was already resolved{}{}.", by, at),
        (_, "expired") => tr_format!("The approval expired{}.", at),
        (_, "conflict") if error.by.is_some() || error.message.is_empty() => {
            tr_format!("{} changed the object{}.", user, at)
        }
        (_, "nothing_to_undo") => tr("Another user has already undone this.").into(),
        _ if error.message.ends_with(['.', '?']) => capitalize(tr(&error.message)),
        _ => capitalize(tr(&error.message)) + ".",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conflict_message_names_users_and_time() {
        let error = ApiError {
            reason: Some("already_decided".into()),
            by: Some("sre-tomasz, ana".into()),
            ..ApiError::new(409, "approval is already Rejected")
        };
        let message = "The approval was already decided by sre-tomasz, ana at 12:00 UTC.";
        assert_eq!(message_at(&error, Some("12:00 UTC".into())), message);
    }

    #[test]
    fn refusal_names_the_field_by_its_label() {
        let fields = opsdeck_api::Query::parse("label.expiresIn=Lifetime&label.name=Holder");
        let error = ApiError::new(400, "expiresIn needs a name of a unit");
        let error = in_words_of_form(&Submission::new(&fields, Err(error.clone())), &error);
        assert_eq!(error_message(&error), "“Lifetime” needs a name of a unit.");
    }

    #[test]
    fn subject_of_refusal_becomes_the_label() {
        let fields = opsdeck_api::Query::parse("label.text=Comment&label.reason=Reason");
        for (message, shown) in [
            ("text is required", "“Comment” is required."),
            ("reason is required", "Reason is required."),
        ] {
            let error = ApiError::new(400, message);
            let error = in_words_of_form(&Submission::new(&fields, Err(error.clone())), &error);
            assert_eq!(error_message(&error), shown);
        }
    }

    #[test]
    fn conflict_message_without_user() {
        let error = ApiError {
            reason: Some("conflict".into()),
            ..ApiError::new(409, "")
        };
        assert_eq!(error_message(&error), "Another user changed the object.");
    }
}

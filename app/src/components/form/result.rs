//! Results of the operations on an object.

use super::{FormState, ObjectRef};
use crate::{
    Submission,
    base::client::{ApiError, convert},
    components::{
        data::refresh::Refresh,
        text::{
            format::capitalize,
            link::object_href,
            time::{format_utc, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::{ev::MouseEvent, prelude::*};
use opsdeck_api::bulk::{BulkItem, BulkResult};
use serde_json::{Value, json};

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum SubmitState {
    Sending,
    /// With the result for each object of a bulk action.
    Done(Vec<BulkItem>),
    Failed(ApiError),
}

// === impl SubmitState ===

impl SubmitState {
    /// Takes the response of the API.
    pub(super) fn from_result(result: Result<Value, ApiError>) -> Self {
        result.map_or_else(Self::Failed, |response| {
            Self::Done(convert::<BulkResult>(&response).map_or(Vec::new(), |it| it.items))
        })
    }

    pub(super) fn from_submission(submission: Submission) -> (String, Self) {
        let Submission {
            path, error, results, ..
        } = submission;
        (
            path,
            error.map_or(Self::Done(results.iter().flat_map(convert).collect()), Self::Failed),
        )
    }
}

/// Returns the id of the element that shows the results.
pub(super) fn result_id(object: &ObjectRef) -> String {
    format!("outcome{}-{}{}", object.list, object.name, object.section).replace(['/', '#'], "-")
}

pub(super) fn result_view(state: FormState, object: ObjectRef) -> AnyView {
    let refresh = expect_context::<Refresh>();
    let (page, list) = (object.page(), object.list);
    let id = result_id(&object);
    let results = Memo::new(move |_| {
        let submissions = state.submissions.get().into_iter();
        let results = submissions.filter_map(|(path, result)| Some((object.verb_of(&path)?.to_owned(), result)));
        results.collect::<Vec<_>>()
    });
    let has_failed = move || {
        results.with(|results| {
            results
                .iter()
                .any(|(_, result)| matches!(result, SubmitState::Failed(_)))
        })
    };
    let messages = move || {
        let messages = results.get().into_iter().map(|(verb, result)| match result {
            SubmitState::Sending => tr("Sending… ").into_any(),
            SubmitState::Done(results) if verb == "bulk" => bulk_results(list, &results),
            SubmitState::Done(_) => view! { {success_message(&verb)} " " },
            SubmitState::Failed(error) => {
                let link = match error.status {
                    // The input is wrong, not the page.
                    400 | 413 | 422 => None,
                    401 => Some(tr("Sign in again")),
                    _ => Some(tr("Reload")),
                };
                let outcome = if error.status == 0 {
                    tr("Result unknown. ")
                } else {
                    tr("Not done. ")
                };
                let reload = move |event: MouseEvent| refresh.on_click(&event);
                let link = link.map(
                    |text| view! { <a class="go" href=page.clone() rel="external" on:click=reload>{text}</a> " " },
                );
                // The server tells why a fix cannot be undone.
                let error = ApiError {
                    reason: if verb == "undo" { None } else { error.reason },
                    ..error
                };
                view! { <b>{outcome}</b> {error_message(&error)} " " {link} }
            }
        });
        messages.collect_view()
    };
    view! {
        <div class="outcome" id=id tabindex="-1" class:bad=has_failed role="status" aria-live="polite">
            {messages}
        </div>
    }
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
    let has_failed = failed.clone().next().is_some();
    let items = failed.chain(done).map(|result| {
        let name = result.name.as_str();
        let message = match result.code {
            ..400 => tr("Done.").to_owned(),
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
        <details class="more" open=has_failed>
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
        "assign" => tr("Assigned."),
        "comment" => tr("Comment added."),
        "approve" => tr("Your approval is recorded."),
        "reject" => tr("Your rejection is recorded."),
        "undo" => tr("The undo waits for approval."),
        "issue" => tr("The issue is open."),
        "pull-request" => tr("The pull request is open."),
        // The panel shows the state of the request.
        "explanations" => "",
        "fixes" => tr("Proposed. Review it under Fix."),
        "reprobe" => tr("Probe requested."),
        "edit" | "follow-ups" | "update-follow-up" | "runbook" => tr("Saved."),
        "review" => tr("In review."),
        "close" => tr("Closed."),
        "feedback" => tr("Thank you. Your feedback is stored with the post-mortem."),
        "ack-human-action" => tr("Action acknowledged."),
        _ => tr("Done."),
    }
}

fn error_message(error: &ApiError) -> String {
    let by = error
        .by
        .as_ref()
        .map_or_else(String::new, |by| tr_format!(" by {}", by));
    let user = error.by.as_deref().unwrap_or(tr("Another user"));
    let at = error.at.as_deref().and_then(parse_time);
    let at = at.map_or_else(String::new, |at| tr_format!(" at {}", format_utc(at)));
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
        _ => format!("{}.", capitalize(tr(error.message.trim_end_matches('.')))),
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
            at: Some("2026-09-23T12:00:00Z".into()),
            ..ApiError::new(409, "approval is already Rejected")
        };
        let message = "The approval was already decided by sre-tomasz, ana at 2026-09-23 12:00:00 UTC.";
        assert_eq!(error_message(&error), message);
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

//! The actions that people can take on an incident, approval request, post-mortem or Instance.

use crate::{
    base::access::{has_role, is_colleague, user_name},
    components::{
        fixes::approval::{self, approval_count, is_open, title},
        form::{Form, FormField, ObjectRef, Operation, PLAN_HASH, operation_bar, operation_forms},
        incidents::judgement,
        text::format::{action_label, plural, resource_label, uncapitalize},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    acknowledgement::AffectedTeam,
    approval::ApprovalItem,
    incident::{IncidentItem, Stage},
    postmortem::PostMortemItem,
};

/// `links` join the menu "More". A share can only be acknowledged, because all other actions would
/// apply to other teams.
pub(crate) fn incident_actions(incident: &IncidentItem, team: Option<&AffectedTeam>, links: AnyView) -> AnyView {
    let object = ObjectRef::new("/incidents", &incident.namespace, &incident.name);
    let is_owner = !incident.is_share() && has_role(Role::Operator, &incident.namespace);
    if let Some(team) = team.filter(|_| !is_owner && incident.is_open()) {
        return team_actions(object, incident, team);
    }
    if incident.is_share() {
        return ().into_any();
    }
    let (permission, mut operations) = match incident.status.stage {
        Stage::Resolved => ("", vec![reopen_operation(), comment_operation(incident)]),
        Stage::Closed => ("", vec![comment_operation(incident), resolve_operation(incident)]),
        _ if is_colleague(&incident.namespace) => ("", vec![comment_operation(incident)]),
        _ => (
            tr("acknowledge, snooze and resolve"),
            open_incident_operations(incident, team.is_some_and(|team| team.ringing)),
        ),
    };
    // With a diagnosis, the fix is the main action.
    let is_diagnosed = !incident.cause.is_empty();
    let is_folded = |verb: &str| {
        ["correct", "link-pull-request"].contains(&verb)
            || (is_diagnosed && !["acknowledge", "unsnooze"].contains(&verb))
    };
    operations.extend(judgement::operations(incident));
    operations.push(super::tracker::link_operation(
        incident.tracker_issue.as_ref(),
        Vec::new(),
    ));
    let [mut silence, of_namespace] = [false, true].map(|is_namespace| judgement::silence_link(incident, is_namespace));
    let links = view! { {silence.take_if(|_| is_diagnosed)} {of_namespace} {links} };
    operation_bar(object, permission, operations, &is_folded, [silence, Some(links)])
}

/// Renders the actions of an affected team, whose acknowledgement stops only its own alerts.
fn team_actions(object: ObjectRef, incident: &IncidentItem, team: &AffectedTeam) -> AnyView {
    let operation = |verb, label, applies: bool| {
        let operation = Operation::one_click(verb, label)?.for_role(Role::Viewer);
        applies.then_some(operation)
    };
    let is_acknowledged = team.acknowledged.is_some();
    let mut operations = vec![
        operation("acknowledge", "Acknowledge", !is_acknowledged || team.ringing),
        operation("unacknowledge", "Unacknowledge", is_acknowledged),
    ];
    if !incident.is_share() {
        operations.push(comment_operation(incident));
    }
    let is_urgent = team.ringing || incident.acknowledged.is_none();
    let is_folded = |verb: &str| verb != "acknowledge" || !is_urgent;
    operation_bar(object, "", operations, &is_folded, [None, None])
}

fn reopen_operation() -> Option<Operation> {
    let form = Form {
        consequence: view! { <p>{tr("Undoes the resolution. Only a person can resolve the incident again.")}</p> },
        fields: vec![required_text("reason", "Reason")],
        button: tr("Reopen incident").into(),
    };
    Operation::with_form("reopen", "Reopen", "", form)
}

fn comment_operation(incident: &IncidentItem) -> Option<Operation> {
    let form = Form {
        consequence: view! { <p>{tr("Adds a comment to the timeline.")}</p> },
        fields: comment_fields(incident, tr("Comment")),
        button: tr("Add comment").into(),
    };
    Operation::comment(tr("Comment"), form)
}

/// Only an operator has a choice, because the comment of anybody else never affects a fix.
fn comment_fields(incident: &IncidentItem, label: &str) -> Vec<FormField> {
    let mut fields = vec![FormField::text_area("text", label, tr("What the next person needs to know")).required()];
    if incident.is_open() && has_role(Role::Operator, &incident.namespace) {
        let purposes = [
            ("", tr("Note for approvers: shown with each fix")),
            ("true", tr("Status note: affects no fix")),
        ];
        fields.push(FormField::select("statusNote", tr("Purpose"), &purposes));
    }
    fields
}

/// Renders the form for a comment below the headline, where the comment then stands.
pub(crate) fn note_form(incident: &IncidentItem) -> AnyView {
    let object = ObjectRef::new("/incidents", &incident.namespace, &incident.name).in_section("note");
    let form = Form {
        consequence: view! { <p>{tr("If chats follow this incident, they get the note too.")}</p> },
        fields: comment_fields(incident, tr("Note")),
        button: tr("Save note").into(),
    };
    operation_forms(object, "", vec![Operation::comment(tr("Add note"), form)])
}

fn assign_operation() -> Option<Operation> {
    let form = Form {
        consequence: view! { <p>{tr("Assigns the incident to a person.")}</p> },
        fields: vec![required_text("assignee", "Assignee").value(&user_name())],
        button: tr("Assign incident").into(),
    };
    Operation::with_form("assign", "Assign", "", form)
}

fn open_incident_operations(incident: &IncidentItem, rings_for_team: bool) -> Vec<Option<Operation>> {
    let acknowledged = incident.acknowledged.as_ref();
    let is_snoozed = incident.snoozed.is_some();
    let snooze = Form {
        consequence: view! { <p>{tr("Mutes this incident. Automation keeps running.")}</p> },
        fields: vec![
            FormField::suggesting(
                "duration",
                "Duration, e.g. 1h30m",
                &[
                    ("30m", "30 minutes"),
                    ("1h", "1 hour"),
                    ("2h", "2 hours"),
                    ("4h", "4 hours"),
                    ("8h", "8 hours"),
                    ("24h", "1 day"),
                ],
            )
            .value("1h")
            .required(),
        ],
        button: tr("Snooze incident").into(),
    };
    vec![
        Operation::one_click("acknowledge", "Acknowledge").filter(|_| {
            rings_for_team || acknowledged.is_none_or(|it| it.outdated || (it.partial && it.by != user_name()))
        }),
        Operation::one_click("unacknowledge", "Unacknowledge").filter(|_| acknowledged.is_some()),
        Operation::with_form("snooze", if is_snoozed { "Snooze again" } else { "Snooze" }, "", snooze),
        Operation::one_click("unsnooze", "End snooze").filter(|_| is_snoozed),
        assign_operation(),
        comment_operation(incident),
        resolve_operation(incident),
    ]
}

fn resolve_operation(incident: &IncidentItem) -> Option<Operation> {
    let what = resource_label(&incident.resource);
    let resolution = if incident.state == "Contained" {
        // The service is stopped, so others need to know why the incident is closed.
        required_text("resolution", "Resolution")
    } else {
        FormField::text_area("resolution", "Resolution", "What fixed the problem")
    };
    let consequence = match incident.cause.as_str() {
        "" => tr_format!("Closes the incident on {}. Automatic fixes stop.", what),
        _ => tr_format!(
            "Closes the incident on {}. It stays closed while the problem persists, unless it gets worse.",
            what
        ),
    };
    let resolve = Form {
        consequence: view! { <p>{consequence}</p> },
        fields: vec![resolution],
        button: tr("Resolve incident").into(),
    };
    Operation::with_form("resolve", "Resolve", "", resolve)
}

pub(crate) fn required_text(name: &'static str, label: &'static str) -> FormField {
    FormField::input(name, label).required()
}

/// The votes that the API would accept from the user.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) enum AllowedVotes {
    None,
    OnlyReject,
    Both,
}

/// Renders the forms to approve or reject a request. `will_never_run` is true if nothing is
/// installed that runs the plan.
pub(crate) fn approval_actions(approval: &ApprovalItem, allowed: AllowedVotes, will_never_run: bool) -> AnyView {
    let object = ObjectRef::new(approval::PATH, &approval.namespace, &approval.name);
    let identity = user_name();
    let can_vote = is_open(approval) && allowed != AllowedVotes::None;
    let count = match approval.actions.len() {
        0 => tr("the fix").to_owned(),
        count => plural(count as u64, "action", "actions"),
    };
    let actions = approval.actions.iter().map(|step| {
        let target = step
            .target
            .as_ref()
            .map(|target| format!(": {}", resource_label(target)));
        view! { <li>{action_label(&step.kind)} {target}</li> }
    });
    let effect = match will_never_run {
        true => tr("Your vote is recorded, but nothing runs the fix.").to_owned(),
        false => effect_of_approval(approval),
    };
    let reason = FormField::text_area("reason", "Reason", "Stored with your vote");
    let approve = Form {
        consequence: view! {
            <p>{tr_format!("You approve {}:", count)}</p>
            <ol class="bullets">{actions.collect_view()}</ol>
            <p>{tr_format!("{} so far. {}", approval_count(approval), effect)}</p>
        },
        fields: vote_fields(approval, &identity, reason),
        button: tr_format!("Approve {}", count),
    };
    let reject = Form {
        consequence: view! { <p>{tr_format!("“{}” will not run. One rejection is final.", title(approval))}</p> },
        fields: vote_fields(approval, &identity, required_text("reason", "Reason")),
        button: tr("Reject fix").into(),
    };
    let operations = vec![
        Operation::with_form("approve", &tr_format!("Approve as {}", identity), "go", approve)
            .filter(|_| can_vote && allowed == AllowedVotes::Both && approval.missing > 0),
        Operation::with_form("reject", "Reject", "no", reject).filter(|_| can_vote),
    ];
    operation_forms(object, "", operations)
}

/// Describes what happens after one more approval.
fn effect_of_approval(approval: &ApprovalItem) -> String {
    let is_window_closed = approval.change_window.as_ref().is_some_and(|window| !window.open);
    match approval.missing {
        ..=0 => tr("No further approval is needed.").to_owned(),
        1 if is_window_closed => {
            tr("Yours is the last one needed: the fix runs when the change window opens.").to_owned()
        }
        1 => tr("Yours is the last one needed: the fix runs immediately.").to_owned(),
        missing => tr_format!(
            "After yours, {} still missing.",
            plural(missing as u64 - 1, "approval is", "approvals are")
        ),
    }
}

fn vote_fields(approval: &ApprovalItem, identity: &str, reason: FormField) -> Vec<FormField> {
    let mut fields = vec![
        // The API requires a name with an API key, and ignores it for a person.
        FormField::hidden("approver", identity),
        reason,
    ];
    let plan_hash = approval.plan_hash.clone();
    fields.extend(plan_hash.map(|value| FormField::hidden(PLAN_HASH, &value)));
    fields
}

pub(crate) fn post_mortem_actions(post_mortem: &PostMortemItem) -> AnyView {
    let object = ObjectRef::new("/postmortems", &post_mortem.namespace, &post_mortem.name);
    let identity = user_name();
    let needs_action = post_mortem.requires_human_action;
    let is_closed = post_mortem.state == "Closed";
    let review_form = |consequence: &'static str, button: &str| Form {
        consequence: view! { <p>{consequence}</p> },
        fields: vec![
            FormField::hidden("reviewer", &identity),
            FormField::text_area("notes", "Notes", "Stored with the post-mortem"),
        ],
        button: button.to_owned(),
    };
    let required_action = match post_mortem.required_action.as_str() {
        "" => tr("Confirms that the manual work is done.").to_owned(),
        action => tr_format!("Confirms that this is done: {}", uncapitalize(action)),
    };
    let acknowledge = Form {
        consequence: view! { <p>{required_action}</p> },
        fields: vec![
            FormField::hidden("acknowledgedBy", &identity),
            FormField::text_area("note", "Note", "What was done"),
        ],
        button: tr("Acknowledge action").into(),
    };
    let (label, review) = if is_closed {
        (
            tr("Reopen"),
            review_form(tr("Reopens the post-mortem for review."), tr("Reopen")),
        )
    } else {
        (
            "Review",
            review_form(tr("Marks the post-mortem as in review."), tr("Start review")),
        )
    };
    let close = review_form(
        tr("Closes the post-mortem. It can be reopened later."),
        tr("Close post-mortem"),
    );
    let feedback = Form {
        consequence: view! { <p>{tr("Rates the fix. Replaces earlier feedback.")}</p> },
        fields: vec![
            FormField::hidden("providedBy", &identity),
            FormField::select(
                "remediationAccuracy",
                "How well did the fix work?",
                &[
                    ("5", "5: solved the problem"),
                    ("4", "4"),
                    ("3", "3: helped in part"),
                    ("2", "2"),
                    ("1", "1: did not help"),
                ],
            )
            .required(),
            FormField::text_area("overrideRootCause", "Actual root cause", "If the analysis was wrong"),
            FormField::text_area("comments", "Comments", "What would have worked better"),
        ],
        button: tr("Send feedback").into(),
    };
    let text = |name, label, value: String| FormField::text_area(name, label, "").stored(&value);
    let edit = Form {
        consequence: view! { <p>{tr("Opsdeck keeps the texts that you change. In the lists, each line is one item.")}</p> },
        fields: vec![
            FormField::hidden("revision", &post_mortem.revision),
            text("summary", "Summary", post_mortem.summary.clone()),
            text("rootCause", "Root cause", post_mortem.root_cause.clone()),
            text("impact", "Impact", post_mortem.impact.clone()),
            text(
                "lessonsLearned",
                "Lessons learned",
                post_mortem.lessons_learned.join("\n"),
            ),
            text(
                "preventionActions",
                "Follow-ups",
                post_mortem.prevention_actions.join("\n"),
            ),
        ],
        button: tr("Save text").into(),
    };
    let follow_up = Form {
        consequence: ().into_any(),
        fields: super::follow_up::with_owner_and_date(
            required_text("text", "What has to be done"),
            &Default::default(),
        ),
        button: tr("Save follow-up").into(),
    };
    let operations = vec![
        Operation::with_form("edit", "Edit text", "", edit),
        Operation::with_form("follow-ups", "Add follow-up", "", follow_up),
        Operation::with_form("ack-human-action", "Acknowledge human action", "", acknowledge).filter(|_| needs_action),
        Operation::with_form("review", label, "", review).filter(|_| post_mortem.state != "InReview"),
        Operation::with_form("close", "Close", "", close).filter(|_| !needs_action && !is_closed),
        Operation::with_form("feedback", "Rate the fix", "", feedback),
    ];
    operation_forms(object, tr("edit, review and close post-mortems"), operations)
}

#[cfg(test)]
mod tests {
    use super::effect_of_approval;
    use opsdeck_api::approval::{ApprovalItem, ChangeWindow};

    fn effect(missing: i32, window_open: bool) -> String {
        effect_of_approval(&ApprovalItem {
            missing,
            change_window: Some(ChangeWindow {
                open: window_open,
                opens_at: None,
            }),
            ..ApprovalItem::default()
        })
    }

    #[test]
    fn last_approval_runs_plan() {
        assert!(effect(1, true).contains("runs immediately"));
        assert!(effect(1, false).contains("when the change window opens"));
    }

    #[test]
    fn approval_after_quorum_is_not_needed() {
        assert_eq!(effect(0, false), "No further approval is needed.");
    }

    #[test]
    fn early_approval_names_missing_ones() {
        assert!(effect(3, true).contains("2 approvals"));
    }
}

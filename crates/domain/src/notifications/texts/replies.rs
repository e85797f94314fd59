//! Decides what people can answer from a chat or a pager, and when such an answer is outdated.

use super::topic::Topic;
use crate::{
    access::audit::AuditAction,
    approvals::evaluate::Evaluation,
    fixes::{FixState, Plan, approval::plan_of, remarks::QuoteRights, view},
    formats::text::clean,
    incidents::record::{
        responses::{self, Responder, Standing},
        status, team_responses,
    },
    notifications::{
        events::Incident,
        record::{DeliveryRecord, Entry},
    },
    storage::object::{uid, whole_second},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{access::Scope, fix::Suggester, remark::Stance};
use opsdeck_resources::{AuditEvent, Issue, Typed};
use regex::Regex;
use serde::{Deserialize, Serialize};
use std::sync::LazyLock;

/// A message shows a diff and its notes completely, or not at all.
const MAX_DIFF_BYTES: usize = 2800;
const MAX_DIFF_LINES: usize = 50;
const MAX_NOTES_BYTES: usize = 1500;
/// Older acknowledgements are ignored, because the audit events that outdate them can be deleted.
const MAX_REPLY_AGE: SignedDuration = SignedDuration::from_hours(1);

/// With these characters, a value could imitate, reorder or hide other parts of a diff.
static INVISIBLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}--\t]").expect("a valid pattern"));

/// The default has no buttons.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Buttons {
    pub acknowledge: Option<ButtonTarget>,
    /// None if no fix of Opsdeck waits.
    pub vote: Option<Result<ShownFix, NoVote>>,
}

/// The Issue or the RemediationPlan of a button. Messages keep it across upgrades.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ButtonTarget {
    pub namespace: String,
    pub name: String,
    /// Other clusters and later incidents can have the same names.
    pub uid: String,
    /// The hash of the fix. Empty for an Issue.
    pub hash: String,
}

/// A waiting fix as a message shows it, with credentials masked.
#[derive(Clone, Debug, PartialEq)]
pub struct ShownFix {
    pub target: ButtonTarget,
    /// Name of the ApprovalRequest.
    pub request: String,
    pub diff: String,
    /// The proposer, the risk and the warnings.
    pub notes: String,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum NoVote {
    #[error("This fix no longer waits for votes.")]
    NotWaiting,
    #[error("The policy requires that approvers sign in. Vote in Opsdeck.")]
    SignInRequired,
    #[error("A message cannot show this fix completely. Vote in Opsdeck.")]
    NotShown,
}

impl Buttons {
    /// `plans` must be verified, because tenants can write the plans and requests of `incident`.
    pub fn of(entry: &Entry, incident: &Incident<'_>, plans: &[Plan], sends_model_words: bool) -> Self {
        let issue = incident.issue;
        if !status::is_open(issue) {
            return Self::default();
        }
        let request = Topic::of(entry, incident).request;
        let plan = request.and_then(|(request, _)| plan_of(request, plans));
        let plan = plan.filter(|plan| plan.record.incident.name == issue.name());
        Self {
            acknowledge: needs_acknowledgement(issue).then(|| ButtonTarget::new(issue, "")),
            vote: plan
                .map(|plan| ShownFix::of(plan, sends_model_words))
                .filter(|fix| *fix != Err(NoVote::NotWaiting)),
        }
    }
}

/// The chats of affected teams have no buttons, so their people need this one after the owner's click.
fn needs_acknowledgement(issue: &Issue) -> bool {
    let (record, affected) = (
        DeliveryRecord::of(issue),
        team_responses::namespaces(issue, &Scope::Cluster),
    );
    let awaits_team =
        !record.notices.is_empty() && !affected.is_empty() && team_responses::of_all(issue, &affected).is_none();
    !responses::is_fully_acknowledged(issue) || record.has_further_alert() || awaits_team
}

impl ButtonTarget {
    fn new(object: &impl Typed, hash: &str) -> Self {
        Self {
            namespace: object.namespace().to_owned(),
            name: object.name().to_owned(),
            uid: uid(object).to_owned(),
            hash: hash.to_owned(),
        }
    }
}

impl ShownFix {
    pub fn of(plan: &Plan, sends_model_words: bool) -> Result<Self, NoVote> {
        let record = &plan.record;
        let is_waiting = plan.is_intact && record.state() == FixState::WaitingForApproval;
        let (true, Some(approval), Some(fix), Some(shown)) =
            (is_waiting, &record.approval, record.fix(), view::approval_diff(record))
        else {
            return Err(NoVote::NotWaiting);
        };
        if approval.terms.requires_sign_in {
            return Err(NoVote::SignInRequired);
        }
        // Only cluster-wide channels have buttons.
        let remarks = record.remarks.shown(
            &Scope::Cluster,
            &QuoteRights::of_channel(&Scope::Cluster, sends_model_words),
        );
        if remarks
            .iter()
            .any(|remark| remark.withheld && remark.stance() != Some(Stance::Supports))
        {
            return Err(NoVote::NotShown);
        }
        let heading = format!("{} {}", fix.target.kind, fix.target.name);
        let mut lines = vec![match fix.target.namespace.as_str() {
            "" => heading,
            namespace => format!("{heading} in {namespace}"),
        }];
        lines.extend((shown.lines.iter()).map(|line| format!("{} {}", view::sign(line.change), line.text)));
        let suggester = match record.proposal.suggested_by {
            Some(Suggester::Agent) => ", through an agent",
            Some(_) => ", as a model suggested",
            None => "",
        };
        let (proposer, risk) = (record.proposal.proposer(), fix.risk.name());
        let mut notes = vec![format!("Proposed by {proposer}{suggester}. Risk: {risk}.")];
        notes.extend(
            shown
                .availability
                .into_iter()
                .chain(shown.managed_by)
                .chain(shown.notes)
                .map(String::from),
        );
        let (diff, notes) = (lines.join("\n"), clean(&notes.join("\n")));
        let is_plain = !lines.iter().any(|line| INVISIBLE.is_match(line));
        if !is_plain || lines.len() > MAX_DIFF_LINES || diff.len() > MAX_DIFF_BYTES || notes.len() > MAX_NOTES_BYTES {
            return Err(NoVote::NotShown);
        }
        Ok(Self {
            target: ButtonTarget::new(&*plan.object, &approval.hash),
            request: approval.request.clone(),
            diff,
            notes,
        })
    }
}

/// Tells an approver the number of approvals, and what else keeps the fix from starting.
pub fn progress(votes: &Evaluation, is_frozen: bool, now: Timestamp) -> String {
    let mut text = format!("Approvals: {} of {}.", votes.given(), votes.required());
    if is_frozen {
        text += " Fixes are frozen, so it does not start yet.";
    }
    if !votes.is_window_open(now) {
        text += " The fix waits for its change window.";
    }
    text
}

/// Tells why an acknowledgement that was made at `at` has no effect. Vendors repeat deliveries, so
/// it can be older than a reopening, or than its own removal. `events` belong to the incident.
pub fn why_not_acknowledged(
    issue: &Issue,
    responder: &Responder,
    events: &[&AuditEvent],
    at: Timestamp,
    now: Timestamp,
) -> Option<&'static str> {
    let (removal, is_needed) = match responder.standing(issue) {
        Some(Standing::Affected) => (AuditAction::IssueTeamUnacknowledged, false),
        _ => (AuditAction::IssueUnacknowledged, needs_acknowledgement(issue)),
    };
    let teams = responder.affected_namespaces(issue);
    let is_needed_by_team = !teams.is_empty()
        && (team_responses::of_all(issue, &teams).is_none() || DeliveryRecord::of(issue).has_further_alert());
    let resets = [removal, AuditAction::IssueReopened].map(AuditAction::event_type);
    let resets = events
        .iter()
        .filter(|event| resets.contains(&event.spec.event_type.as_str()));
    let reset_at = resets.filter_map(|event| event.spec.timestamp.as_ref()?.parse()).max();
    let began_at = issue.created().max(status::outage(issue).relapsed_at());
    if !status::is_open(issue) {
        Some("The incident is closed.")
    } else if !is_needed && !is_needed_by_team {
        Some("The incident is acknowledged already.")
    } else if Some(at) < began_at || Some(whole_second(at)) <= reset_at || now.duration_since(at).abs() > MAX_REPLY_AGE
    {
        Some("The acknowledgement is outdated. Acknowledge the incident again.")
    } else {
        None
    }
}

//! Audit events: one for each change by a person, and for each decision of a controller.

use crate::{access::principal::Principal, masking};
use jiff::Timestamp;
use opsdeck_api::{Phrases, access::Person};
use opsdeck_resources::{
    Address, AuditEvent, AuditEventSpec, Change, StringMap, Typed as _, Verb,
    audit_event::{Actor, AuditedResource},
    moment, phrases,
};
use serde_json::json;

/// Longer details are cut.
const MAX_DETAIL_CHARS: usize = 4096;

/// Annotations that identify the person of an event. The operator's CRD would prune new fields of
/// the actor, and the URL of the issuer would be masked in the details.
const ACTOR_ISSUER: &str = "opsdeck.io/actor-issuer";
const ACTOR_SUBJECT: &str = "opsdeck.io/actor-subject";

opsdeck_api::words! {
    #[derive(Clone, Copy, Debug, Eq, PartialEq)]
    pub enum AuditAction: event_type {
        IssueAcknowledged = "issue_acknowledged",
        IssueSnoozed = "issue_snoozed",
        IssueResolved = "issue_resolved",
        RunbookDeleted = "runbook_deleted",
        ApprovalVoted = "approval_voted",
        IssueUnacknowledged = "issue_unacknowledged",
        IssueTeamAcknowledged = "issue_team_acknowledged",
        IssueTeamUnacknowledged = "issue_team_unacknowledged",
        IssueUnsnoozed = "issue_unsnoozed",
        InstanceReprobed = "instance_reprobed",
        InstanceApplied = "instance_applied",
        PostMortemCreated = "postmortem_created",
        PostMortemUpdated = "postmortem_updated",
        PostMortemEdited = "postmortem_edited",
        PostMortemReviewed = "postmortem_reviewed",
        PostMortemClosed = "postmortem_closed",
        PostMortemRated = "postmortem_feedback",
        HumanActionAcknowledged = "human_action_acknowledged",
        RunbookCreated = "runbook_created",
        RunbookUpdated = "runbook_updated",
        IssueReopened = "issue_reopened",
        IssueCauseChanged = "issue_cause_changed",
        IssueDismissed = "issue_dismissed",
        IssueCorrected = "issue_corrected",
        IssueDeclared = "issue_declared",
        IssueAssigned = "issue_assigned",
        IssueCommented = "issue_commented",
        EscalationLevelReached = "escalation_level_reached",
        SlaBreached = "sla_breach",
        NotificationPolicyEnabled = "notification_policy_enabled",
        NotificationPolicyDisabled = "notification_policy_disabled",
        ExplanationRequested = "explanation_requested",
        InvestigationStarted = "investigation_started",
        InvestigationStopped = "investigation_stopped",
        InvestigationEnded = "investigation_ended",
        FindingConfirmed = "finding_confirmed",
        FindingRejected = "finding_rejected",
        FindingVerdictWithdrawn = "finding_verdict_withdrawn",
        TrackerIssueRequested = "tracker_issue_requested",
        TrackerIssueOpened = "tracker_issue_opened",
        TrackerIssueFailed = "tracker_issue_failed",
        TrackerIssueUpdated = "tracker_issue_updated",
        PullRequestLinked = "tracker_pull_request_linked",
        CodeFixStarted = "code_fix_started",
        CodeFixStopped = "code_fix_stopped",
        CodeFixFinished = "code_fix_finished",
        CodeFixApproved = "code_fix_approved",
        CodeFixPublished = "code_fix_published",
        CodeFixDiscarded = "code_fix_discarded",
        IssueEscalated = "issue_escalated",
        IssueContained = "issue_contained",
    }
}

/// The author of a change.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Author {
    User(Principal),
    /// The name of a controller, such as `incidents`.
    Controller(&'static str),
}

/// The content of one audit event.
#[derive(Clone, Debug)]
pub struct AuditEntry {
    pub action: AuditAction,
    pub by: Author,
    pub at: Timestamp,
    pub on: Address,
    pub uid: String,
    /// Name of the related incident.
    pub incident: Option<String>,
    pub details: StringMap,
    pub phrases: Phrases,
}

// === impl AuditAction ===

impl AuditAction {
    /// Returns None for the events of fixes, silences and sessions, and for those of other programs.
    pub fn of(event: &AuditEvent) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|action| action.event_type() == event.spec.event_type)
    }

    /// Returns whether the author belongs to another team than the readers of the incident.
    pub(crate) fn is_of_affected_team(self) -> bool {
        matches!(self, Self::IssueTeamAcknowledged | Self::IssueTeamUnacknowledged)
    }

    /// Completes the upstream error message "failed to …".
    pub fn infinitive(self) -> &'static str {
        match self {
            Self::IssueAcknowledged | Self::IssueTeamAcknowledged => "acknowledge",
            Self::IssueSnoozed => "snooze",
            Self::IssueResolved => "resolve",
            Self::RunbookDeleted => "delete runbook",
            Self::ApprovalVoted => "record decision",
            Self::IssueUnacknowledged | Self::IssueTeamUnacknowledged => "unacknowledge",
            Self::IssueUnsnoozed => "unsnooze",
            Self::InstanceReprobed => "reprobe",
            Self::InstanceApplied => "apply the objects",
            Self::PostMortemCreated => "create postmortem",
            Self::PostMortemUpdated => "update postmortem",
            Self::PostMortemEdited => "edit postmortem",
            Self::PostMortemReviewed => "review postmortem",
            Self::PostMortemClosed => "close postmortem",
            Self::PostMortemRated => "record feedback",
            Self::HumanActionAcknowledged => "acknowledge human action",
            Self::RunbookCreated => "create runbook",
            Self::RunbookUpdated => "update runbook",
            Self::IssueReopened => "reopen",
            Self::IssueCauseChanged => "change the cause",
            Self::IssueDismissed => "dismiss",
            Self::IssueCorrected => "correct",
            Self::IssueDeclared => "declare the incident",
            Self::IssueAssigned => "assign",
            Self::IssueCommented => "comment",
            Self::EscalationLevelReached => "escalate",
            Self::SlaBreached => "record the breach",
            Self::NotificationPolicyEnabled => "enable the policy",
            Self::NotificationPolicyDisabled => "disable the policy",
            Self::ExplanationRequested => "request an explanation",
            Self::InvestigationStarted => "start the investigation",
            Self::InvestigationStopped => "stop the investigation",
            Self::InvestigationEnded => "end the investigation",
            Self::FindingConfirmed => "confirm the finding",
            Self::FindingRejected => "mark the finding as wrong",
            Self::FindingVerdictWithdrawn => "take the verdict back",
            Self::TrackerIssueRequested => "open the issue",
            Self::TrackerIssueOpened => "store the link to the issue",
            Self::TrackerIssueFailed => "open the issue",
            Self::TrackerIssueUpdated => "store the state of the issue",
            Self::PullRequestLinked => "link the pull request",
            Self::CodeFixStarted => "start the code fix",
            Self::CodeFixStopped => "stop the code fix",
            Self::CodeFixFinished => "store the result of the code fix",
            Self::CodeFixApproved | Self::CodeFixPublished => "open the pull request",
            Self::CodeFixDiscarded => "discard the code fix",
            Self::IssueEscalated => "escalate",
            Self::IssueContained => "contain",
        }
    }

    fn severity(self) -> &'static str {
        match self {
            Self::SlaBreached => "critical",
            Self::RunbookDeleted => "warning",
            _ => "info",
        }
    }
}

// === impl Author ===

impl Author {
    pub fn actor(&self) -> Actor {
        let (kind, name) = match self {
            Self::User(principal) => ("user", principal.name.clone()),
            Self::Controller(name) => ("controller", format!("{name}-controller")),
        };
        Actor {
            kind: kind.into(),
            name,
            controller: "opsdeck".into(),
        }
    }

    /// Returns the write that creates an audit event of this author. Replaces the actor of `spec`.
    pub fn create_event(&self, name: String, spec: AuditEventSpec) -> Change {
        let person = match self {
            Self::User(principal) => principal.person.as_ref(),
            Self::Controller(_) => None,
        };
        let actor = self.actor();
        event_write(&name, AuditEventSpec { actor, ..spec }, person)
    }
}

// === impl AuditEntry ===

impl AuditEntry {
    /// Returns the write that creates the event. `suffix` separates events of the same nanosecond.
    pub fn change(&self, suffix: &str) -> Change {
        let mut details = self.details.clone();
        if let Author::User(principal) = &self.by {
            details.extend(principal.audit_detail());
        }
        let change = self.by.create_event(
            format!("audit-{}-{suffix}", self.at.as_nanosecond()),
            AuditEventSpec {
                event_type: self.action.event_type().into(),
                actor: self.by.actor(),
                resource: AuditedResource {
                    kind: self.on.kind.as_str().into(),
                    name: self.on.name.clone(),
                    namespace: self.on.namespace.clone(),
                    uid: self.uid.clone(),
                },
                details: shorten(masking::details(&details, &self.by.actor())),
                severity: self.action.severity().into(),
                correlation_id: self.incident.clone().unwrap_or_default(),
                timestamp: Some(moment::format(self.at).as_str().into()),
            },
        );
        with_phrases(change, &self.phrases)
    }
}

/// Returns the write that creates an audit event in the namespace of the audited resource.
///
/// An event of a caller needs [`Author::create_event`], which also records the person.
pub fn create_event(name: String, spec: AuditEventSpec) -> Change {
    event_write(&name, spec, None)
}

/// Adds the slots of its details to the write that creates an audit event.
pub fn with_phrases(mut change: Change, slots: &Phrases) -> Change {
    if let Verb::Create(event) = &mut change.verb {
        phrases::annotate(event, slots);
    }
    change
}

/// Returns the person who caused an event. None for an API key or a controller.
pub fn person_of(event: &AuditEvent) -> Option<Person> {
    Some(Person {
        issuer: event.annotation(ACTOR_ISSUER)?.to_owned(),
        subject: event.annotation(ACTOR_SUBJECT)?.to_owned(),
    })
}

fn event_write(name: &str, spec: AuditEventSpec, person: Option<&Person>) -> Change {
    let mut event = AuditEvent::new(name, spec);
    let labels = [
        ("event-type", &event.spec.event_type),
        ("severity", &event.spec.severity),
    ];
    let labels = labels.map(|(key, value)| (format!("platform.chatcli.io/{key}"), value.clone()));
    event.metadata.labels = Some(labels.into());
    let mut annotations = StringMap::from([("platform.chatcli.io/immutable".into(), "true".into())]);
    if let Some(Person { issuer, subject }) = person.cloned() {
        annotations.extend([(ACTOR_ISSUER.into(), issuer), (ACTOR_SUBJECT.into(), subject)]);
    }
    event.metadata.annotations = Some(annotations);
    event.metadata.namespace = Some(event.spec.resource.namespace.clone());
    Change::unconditional(event.address(), Verb::Create(json!(event)))
}

/// Expects masked details: a cut secret would not be recognized.
pub(crate) fn shorten(mut details: StringMap) -> StringMap {
    for text in details.values_mut() {
        *text = crate::formats::text::shorten(text, MAX_DETAIL_CHARS);
    }
    details
}

#[cfg(test)]
mod tests {
    use super::{AuditAction, AuditEntry, Author, MAX_DETAIL_CHARS, Principal};
    use opsdeck_resources::{Kind, Object, Typed as _, Verb, warnings};
    use opsdeck_testkit::fixtures::{incident, noon, texts};
    use serde_json::{Value, json};

    fn entry(action: AuditAction) -> AuditEntry {
        AuditEntry {
            phrases: opsdeck_api::Phrases::default(),
            action,
            by: Author::User(Principal::key("sre-mira")),
            at: noon(),
            on: incident().address(),
            uid: "7f3a".into(),
            incident: Some("checkout-oom".into()),
            details: texts(&[("resolution", "rolled back, see https://u:p@wiki/x")]),
        }
    }

    fn event(entry: &AuditEntry) -> Value {
        let change = entry.change("0a1b2c");
        let Verb::Create(event) = change.verb else {
            panic!("not a create")
        };
        assert_eq!(event["metadata"]["name"], *change.address.name);
        assert_eq!(event["metadata"]["namespace"], *change.address.namespace);
        event
    }

    #[test]
    fn type_filter_offers_every_action() {
        let offered = opsdeck_api::audit::AUDIT_EVENTS.filter("type").unwrap().suggestions;
        for kind in AuditAction::ALL.map(AuditAction::event_type) {
            assert!(offered.iter().any(|(value, _)| *value == kind), "{kind}");
        }
    }

    #[test]
    fn event_is_complete_and_masked() {
        assert_eq!(
            event(&entry(AuditAction::IssueResolved)),
            json!({
                "apiVersion": "platform.chatcli.io/v1alpha1",
                "kind": "AuditEvent",
                "metadata": {
                    "name": "audit-1790164800000000000-0a1b2c",
                    "namespace": "shop",
                    "labels": {
                        "platform.chatcli.io/event-type": "issue_resolved",
                        "platform.chatcli.io/severity": "info",
                    },
                    "annotations": { "platform.chatcli.io/immutable": "true" },
                },
                "spec": {
                    "eventType": "issue_resolved",
                    "actor": { "type": "user", "name": "sre-mira", "controller": "opsdeck" },
                    "resource": { "kind": "Issue", "name": "checkout-oom", "namespace": "shop", "uid": "7f3a" },
                    "details": { "resolution": "rolled back, see https://u:***@wiki/x" },
                    "severity": "info",
                    "correlationId": "checkout-oom",
                    "timestamp": "2026-09-23T12:00:00Z",
                },
            })
        );
    }

    #[test]
    fn event_without_incident_is_valid() {
        let event = event(&AuditEntry {
            incident: None,
            ..entry(AuditAction::RunbookDeleted)
        });
        assert_eq!(event["spec"].get("correlationId"), None);
        assert_eq!(warnings(Kind::AuditEvent, &event), Vec::<String>::new());
        assert!(Object::parse(Kind::AuditEvent, event).is_ok());
    }

    fn resolution(text: &str) -> String {
        let event = event(&AuditEntry {
            details: texts(&[("resolution", text)]),
            ..entry(AuditAction::IssueResolved)
        });
        event["spec"]["details"]["resolution"].as_str().unwrap().to_owned()
    }

    #[test]
    fn long_detail_is_masked_then_cut() {
        let secret_at_limit = format!("{} https://u:secret@wiki", "é".repeat(MAX_DETAIL_CHARS - 14));
        assert!(resolution(&secret_at_limit).ends_with("é https://u:***…"));
        let too_long = resolution(&"é".repeat(MAX_DETAIL_CHARS + 1));
        assert!(too_long.ends_with("é…"));
        assert_eq!(too_long.chars().count(), MAX_DETAIL_CHARS + 1);
    }
}

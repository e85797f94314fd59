//! List item of incidents.

use super::{Context, Project, Projection};
use crate::catalog::{Listed, Mark, Row, context::MAX_TITLE_CHARS, row::Facts, tables::Projections};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    access::Scope,
    diagnosis::IncidentDiagnosis,
    fix::FixState,
    incident::{Acknowledged, Assigned, IncidentItem, NO_STATE, Reopened, Snoozed},
    member::{IncidentMember, SharedExtent},
    silence::Silenced,
};
use opsdeck_domain::{
    fixes,
    fleet::federation,
    formats::text,
    incidents::{
        evidence::{redaction, report},
        explanations::spending,
        record::{impact, incident::Incident},
    },
    masking, notifications,
    shares::{AnyIncident, TeamShare},
    views::analytics::IncidentFacts,
};
use opsdeck_resources::{
    AIInsight, ConditionStatus, Issue, IssueState, Kind, Severity, Typed, issue::CAUSE_LABEL, moment,
};
use std::collections::BTreeSet;

const REQUIRES_HUMAN_ACTION: &str = "RequiresHumanAction";
const MAX_SUMMARY_CHARS: usize = 140;
const MAX_NAMED_MEMBERS: usize = 3;
/// Limits the memory of a row.
const MAX_SEARCHED_CHARS: usize = 300;

/// Returns the list item, without the values of other objects.
fn incident_item(incident: Incident, any: AnyIncident<'_>, fixes: impl IntoIterator<Item = FixState>) -> IncidentItem {
    let time = |at: Option<Timestamp>| at.map(moment::format).unwrap_or_default();
    let metadata = any.metadata();
    let closure = incident.state.closure();
    let is_resolved_by_person = closure.is_some_and(|closure| closure.by.is_some());
    let has_further_alert = |issue| notifications::record::DeliveryRecord::of(issue).has_further_alert();
    let item = IncidentItem {
        status: incident.status(fixes),
        name: incident.name,
        namespace: incident.namespace,
        title: title(any),
        severity: incident.severity.to_string(),
        source: incident.source,
        signal_type: incident.signal_type,
        resource: incident.subject,
        owner: incident.owner,
        cause: incident.cause.unwrap_or_default(),
        description: incident.description,
        risk_score: incident.risk_score,
        state: incident.state.issue_state().to_string(),
        detected_at: Some(moment::format(incident.outage.began_at)),
        resolved_at: closure.map(|closure| moment::format(closure.at)),
        resolution: if is_resolved_by_person {
            Phrase::verbatim(incident.resolution)
        } else {
            incident.resolution
        },
        ending: closure.and_then(|closure| closure.ending),
        resolved_by: closure.and_then(|closure| closure.by.clone()),
        reopened: incident.responses.reopening.map(|reopening| Reopened {
            by: reopening.by,
            at: time(reopening.at),
            reason: masking::text(&reopening.reason).into_owned(),
        }),
        creation_timestamp: moment::format(incident.created_at),
        labels: metadata.labels,
        annotations: metadata.annotations,
        acknowledged: incident.responses.acknowledgement.map(|acknowledgement| Acknowledged {
            by: acknowledgement.act.by.unwrap_or_default(),
            at: time(acknowledgement.act.at),
            partial: acknowledgement.is_partial,
            outdated: closure.is_none() && any.stored().is_some_and(has_further_alert),
        }),
        snoozed: incident.responses.snooze.map(|snooze| Snoozed {
            by: snooze.by.unwrap_or_default(),
            until: moment::format(snooze.until),
        }),
        correction: incident.responses.correction,
        assigned: incident.responses.assignment.map(|assignment| Assigned {
            to: assignment.to,
            by: assignment.act.by.unwrap_or_default(),
            at: time(assignment.act.at),
        }),
        comments: incident.responses.comments,
        paged: any.deliveries().paged(),
        ..IncidentItem::default()
    };
    match any.source_issue() {
        Some(issue) => with_stored_fields(item, issue),
        None => item,
    }
}

/// Adds the fields that the ChatCLI operator's API passes through.
fn with_stored_fields(item: IncidentItem, issue: &Issue) -> IncidentItem {
    let status = issue.status.clone().unwrap_or_default();
    let (requires_human_action, required_action) = human_action(issue);
    let chaos_experiment = chaos_experiment(issue);
    IncidentItem {
        state: status.state.to_string(),
        detected_at: status.detected_at.map(moment::format),
        resolved_at: status.resolved_at.map(moment::format),
        remediation_attempts: status.remediation_attempts,
        max_remediation_attempts: status.max_remediation_attempts,
        chaos_induced: chaos_experiment.is_some(),
        chaos_experiment: chaos_experiment.unwrap_or_default().to_owned(),
        requires_human_action,
        required_action,
        tracker_issue: opsdeck_domain::postmortem::tracker::of_incident(issue),
        ..item
    }
}

/// Returns the first line of the description, or the name of an incident that has none.
fn title(incident: AnyIncident<'_>) -> Phrase {
    incident.description().edited(|description| {
        // A credential is not recognized after a cut.
        let description = masking::text(description.trim());
        text::shorten(description.lines().next().unwrap_or(incident.name()), MAX_TITLE_CHARS)
    })
}

/// Returns the name of the chaos experiment that caused the object. The name may be empty.
pub(super) fn chaos_experiment(object: &impl Typed) -> Option<&str> {
    (object.label("platform.chatcli.io/source") == Some("chaos-experiment"))
        .then(|| object.label("platform.chatcli.io/chaos-experiment").unwrap_or_default())
}

/// Returns the value for [`Projection::urgency`]: open objects by severity, then closed ones.
pub(super) fn urgency(closed: bool, severity: &Severity) -> u8 {
    let rank = Severity::KNOWN
        .iter()
        .position(|known| *known == severity.as_str())
        .unwrap_or(Severity::KNOWN.len());
    rank as u8 + if closed { Severity::KNOWN.len() as u8 + 1 } else { 0 }
}

/// Returns whether a person has to act, and the required action. Older operators set only a
/// condition.
fn human_action(issue: &Issue) -> (bool, Phrase) {
    let Some(status) = &issue.status else {
        return (false, Phrase::default());
    };
    let required_action = status.required_action.clone();
    if status.requires_human_action || status.state == IssueState::Contained {
        return (true, required_action);
    }
    let condition = status
        .conditions
        .iter()
        .find(|condition| condition.type_ == REQUIRES_HUMAN_ACTION && condition.status == ConditionStatus::True);
    match condition {
        Some(condition) if required_action.is_empty() => (true, condition.message.clone()),
        condition => (condition.is_some(), required_action),
    }
}

/// Returns what the diagnosis says about an incident. Empty for incidents of the operator.
fn diagnosis(issue: &Issue, context: &Context<'_>) -> IncidentDiagnosis {
    let insight = (issue.label(CAUSE_LABEL))
        .and_then(|_| context.get::<AIInsight>(issue.namespace(), &report::insight_name(issue)));
    insight.map(|insight| report::stored(insight)).unwrap_or_default()
}

fn extent(members: &[IncidentMember]) -> Option<SharedExtent> {
    let error = members.iter().find_map(|it| it.error.as_deref()).unwrap_or_default();
    (!members.is_empty()).then(|| SharedExtent {
        count: members.len(),
        workloads: (members.iter().take(MAX_NAMED_MEMBERS))
            .map(|it| it.resource.name.clone())
            .collect(),
        namespaces: distinct(members.iter().map(|it| &it.resource.namespace)),
        owners: distinct(members.iter().filter_map(|it| it.owner.as_ref())),
        error: text::shorten(error, MAX_SUMMARY_CHARS),
    })
}

fn distinct<'a>(names: impl Iterator<Item = &'a String>) -> Vec<String> {
    let names = BTreeSet::from_iter(names.filter(|name| !name.is_empty()));
    names.into_iter().cloned().collect()
}

/// Returns the cause, the deciding fact and the names of the affected objects, for the search.
fn searched_texts(diagnosis: &IncidentDiagnosis) -> [String; 3] {
    let deciding = diagnosis.evidence.first().map_or("", |fact| &fact.text);
    let affected: Vec<_> = diagnosis.affected.iter().map(|object| &*object.name).collect();
    [&*diagnosis.cause, deciding, &affected.join(" ")].map(|text| text::shorten(text, MAX_SEARCHED_CHARS))
}

impl Project for Issue {
    fn redacted(&self) -> Option<Self> {
        redaction::issue(self)
    }

    fn project(&self, context: &Context<'_>) -> Projection {
        project(AnyIncident::Stored(self), &diagnosis(self, context), context)
    }
}

impl Listed for TeamShare {
    const LIST: Kind = Kind::Issue;

    fn compute(row: &Row<Self>, context: &Context<'_>) -> Projections {
        (project_share(&row.object, context), None)
    }
}

/// A share has only the row for limited callers.
pub(in crate::catalog) fn project_share(share: &TeamShare, context: &Context<'_>) -> Projection {
    let incident = AnyIncident::Share(share);
    let scope = Scope::Namespaces(vec![incident.namespace().to_owned()]);
    let diagnosis = IncidentDiagnosis {
        members: redaction::members(incident.members(None), &scope),
        ..incident.report(None, &scope)
    };
    let mut projection = project(incident, &diagnosis, context);
    projection.visibility = context.visibility_of_share(incident);
    // The object of a share is only an identifier, and the team looks for its workloads.
    for member in diagnosis.members {
        projection = projection
            .filter_value("kind", member.resource.kind)
            .filter_value("resource", member.resource.name);
    }
    projection
}

fn project(incident: AnyIncident<'_>, diagnosis: &IncidentDiagnosis, context: &Context<'_>) -> Projection {
    let members = if incident.is_shared() {
        &diagnosis.members[..]
    } else {
        &[]
    };
    let is_open = incident.is_open();
    let mut plans = incident
        .stored()
        .map(|issue| context.plans_of(issue))
        .unwrap_or_default();
    if is_open {
        plans.extend(context.plans_of_members(incident, members));
    }
    let fixes = plans.into_iter().map(fixes::state);
    let effect = incident.silencing(context.silences(), context.now);
    let lowered = effect.lowered(incident.severity());
    let severity = lowered.as_ref().unwrap_or(incident.severity());
    let typed = incident.typed(context.now);
    let snoozed_until = typed.responses.snooze.as_ref().map(|snooze| snooze.until);
    let mut item = IncidentItem {
        severity: severity.to_string(),
        uncapped_severity: lowered.is_some().then(|| incident.severity().to_string()),
        silenced: (effect.silenced.filter(|_| is_open)).map(|(until, id)| Silenced {
            id,
            until: (until < Timestamp::MAX).then(|| moment::format(until)),
        }),
        cause_summary: text::shorten(&diagnosis.cause, MAX_SUMMARY_CHARS),
        shared: extent(members),
        post_mortem: context.post_mortem_of(incident).map(str::to_owned),
        ..incident_item(typed, incident, fixes)
    };
    item.number = item.number();
    let state = Some(&*item.state).filter(|state| !state.is_empty());
    let state = state.unwrap_or(NO_STATE).to_owned();
    Projection::of(&item)
        .text([
            &*item.description,
            &format!("{}/{}", item.resource.kind, item.resource.name),
            // The title on pages, such as "Memory high on payout-worker".
            &format!("{} on {}", item.signal_type.replace('_', " "), item.resource.name),
            &item.number().unwrap_or_default(),
            item.assigned.as_ref().map_or("", |assigned| &assigned.to),
        ])
        .text(searched_texts(diagnosis).iter().map(String::as_str))
        .urgency(urgency(!item.is_open(), severity))
        .until(effect.changes_at)
        .flag("silenced", item.silenced.is_some())
        .until(snoozed_until)
        .flag("open", item.is_open())
        .facts(Facts::Incident(IncidentFacts::of(incident, diagnosis.certainty).into()))
        .mark(Mark::Open, is_open)
        .mark(Mark::Merged, incident.stored().is_some_and(impact::was_merged))
        .mark(
            Mark::AboutOthers,
            incident.is_shared() || incident.subject().namespace != incident.namespace(),
        )
        .mark(
            Mark::ModelUsage,
            incident
                .source_issue()
                .is_some_and(|issue| !spending::stored(issue).is_empty()),
        )
        .mark(
            Mark::Correlated,
            !federation::correlations(incident.stored()).is_empty(),
        )
        .flag("chaos", item.chaos_induced)
        .flag("acknowledged", item.acknowledged.is_some())
        .flag("snoozed", item.snoozed.is_some())
        .filter_value("severity", item.severity)
        .filter_value("state", state)
        .filter_value("stage", item.status.stage.as_str())
        .filter_value("kind", item.resource.kind)
        .filter_value("resource", item.resource.name)
        .filter_value("owner", item.owner.unwrap_or_default())
        .filter_value("cause", item.cause)
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use opsdeck_api::incident::{Acknowledged, IncidentItem, Snoozed};
    use opsdeck_resources::{
        ConditionStatus::{False, True},
        Issue, IssueState,
    };
    use opsdeck_testkit::fixtures::{at, incident, noon};

    fn incident_item(issue: &Issue, now: Timestamp) -> IncidentItem {
        super::incident_item(super::Incident::of(issue, now), issue.into(), [])
    }

    #[test]
    fn incident_without_status_has_empty_fields() {
        let fresh = incident().critical().with(|issue| issue.spec.risk_score = 85);
        assert_eq!(
            serde_json::to_value(incident_item(&fresh, noon())).unwrap(),
            serde_json::json!({
                "name": "checkout-oom", "namespace": "shop", "title": "checkout-oom", "severity": "critical", "source": "",
                "resource": {"kind": "Deployment", "name": "checkout", "namespace": "shop"}, "description": "", "riskScore": 85, "state": "",
                "remediationAttempts": 0, "maxRemediationAttempts": 0, "creationTimestamp": "2026-09-23T12:00:00Z",
                "acknowledged": null, "snoozed": null, "status": {"stage": "Broken", "beganAt": "2026-09-23T12:00:00Z"},
            })
        );
        let undated = incident().with(|issue| issue.metadata.creation_timestamp = None);
        assert_eq!(
            incident_item(&undated, noon()).creation_timestamp,
            "0001-01-01T00:00:00Z"
        );
    }

    #[test]
    fn human_action_comes_from_status_or_condition() {
        let asks = |text: &str| {
            let text = text.to_owned();
            incident().with(move |issue| issue.status.get_or_insert_default().required_action = text.into())
        };
        let type_ = "RequiresHumanAction";
        let flagged =
            asks("scale back").with(|issue| issue.status.get_or_insert_default().requires_human_action = true);
        let contained = incident().state(IssueState::Contained);
        let done = incident().condition(type_, False, "done");
        for (issue, expected) in [
            (flagged, (true, "scale back")),
            (contained.condition(type_, True, "not this"), (true, "")),
            (
                incident().condition(type_, True, "fix the leak"),
                (true, "fix the leak"),
            ),
            (
                asks("scale back").condition(type_, True, "not this"),
                (true, "scale back"),
            ),
            (done.condition("Analyzing", True, ""), (false, "")),
            (incident(), (false, "")),
        ] {
            let item = incident_item(&issue, noon());
            assert_eq!((item.requires_human_action, &*item.required_action), expected);
        }
    }

    #[test]
    fn acknowledged_annotation_ignores_case() {
        let marked = |value: &str| {
            incident()
                .annotated("aiops.chatcli.io/acknowledged", value)
                .annotated("aiops.chatcli.io/acknowledged-by", "ana")
                .annotated("aiops.chatcli.io/acknowledged-at", "2026-09-23T12:05:00Z")
        };
        let ana = Acknowledged {
            by: "ana".into(),
            at: "2026-09-23T12:05:00Z".into(),
            ..Acknowledged::default()
        };
        assert_eq!(incident_item(&marked(" True "), noon()).acknowledged, Some(ana));
        assert_eq!(incident_item(&marked("yes"), noon()).acknowledged, None);
    }

    #[test]
    fn expired_snooze_is_hidden() {
        let quiet = incident()
            .annotated("aiops.chatcli.io/snoozed-until", "2026-09-23T15:00:00+02:00")
            .annotated("aiops.chatcli.io/snoozed-by", "ana");
        let until = at("2026-09-23T13:00:00Z");
        let snoozed = Snoozed {
            by: "ana".into(),
            until: "2026-09-23T13:00:00Z".into(),
        };
        assert_eq!(incident_item(&quiet, noon()).snoozed, Some(snoozed));
        assert_eq!(incident_item(&quiet, until).snoozed, None);
        assert_eq!(
            incident_item(&incident().annotated("aiops.chatcli.io/snoozed-until", "soon"), noon()).snoozed,
            None
        );
    }

    #[test]
    fn chaos_requires_source_label() {
        let drill = incident_item(&incident().raised_by_experiment("pod-kill"), noon());
        assert_eq!((drill.chaos_induced, &*drill.chaos_experiment), (true, "pod-kill"));
        let other = incident_item(
            &incident().labelled("platform.chatcli.io/chaos-experiment", "pod-kill"),
            noon(),
        );
        assert_eq!((other.chaos_induced, &*other.chaos_experiment), (false, ""));
    }
}

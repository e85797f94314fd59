//! Opens one incident while burn-rate alerts of an objective are active, and another one while its
//! budget is used up.
//!
//! The alert is stored first. The name of its incident derives from its start, so a restart or
//! another replica opens no second one.

use super::{
    plan::Measurement,
    report::{self, description},
    status::{BUDGET_EXHAUSTED, UNMEASURED},
};
use crate::{
    access::audit::{self, Author},
    incidents::{
        alerts::stored::is_firing,
        lifecycle::{
            create_insight, imported, insight_address,
            manifest::{issue_name, set_title},
        },
        record::{
            ending::Ending,
            origin::{self, SLO_CAUSE},
            status::{closed_at, detected, is_open, resolved},
        },
    },
    storage::{
        object::{self, MANAGED_BY_LABEL, MANAGER, conditional, is_managed, uid},
        planned_write::PlannedWrite,
    },
};
use jiff::Timestamp;
use opsdeck_api::phrase;
use opsdeck_resources::{
    Address, AuditEventSpec, Change, Issue, IssueState, Kind, ResourceRef, ServiceLevelObjective, Typed as _, Verb,
    audit_event::AuditedResource, issue::CAUSE_LABEL, moment, service_level_objective::BurnRateAlert,
};
use serde_json::json;

pub(super) const SIGNAL: &str = "slo_violation";
// The label and the annotations of the ChatCLI operator.
pub(super) const SERVICE_LABEL: &str = "platform.chatcli.io/service";
const OBJECTIVE: &str = "platform.chatcli.io/slo-name";
const WINDOW: &str = "platform.chatcli.io/slo-window";
const BURN_RATE: &str = "platform.chatcli.io/burn-rate";
/// Annotation with the name of the service, which need not be valid as a label.
const SERVICE: &str = "opsdeck.io/slo-service";

/// Returns the objective and the service of an incident that Opsdeck has opened for an objective.
pub fn objective_of(issue: &Issue) -> Option<(Address, &str)> {
    let name = issue.annotation(OBJECTIVE)?;
    let objective = Address::new(Kind::ServiceLevelObjective, issue.namespace(), name);
    Some((objective, issue.annotation(SERVICE)?))
}

/// Returns the name of the alert that has opened an incident.
pub fn alert_of(issue: &Issue) -> &str {
    issue.annotation(WINDOW).unwrap_or_default()
}

/// Returns whether Opsdeck or the ChatCLI operator has opened the incident for this objective.
pub fn belongs_to(issue: &Issue, objective: &ServiceLevelObjective) -> bool {
    issue.namespace() == objective.namespace() && issue.annotation(OBJECTIVE) == Some(objective.name())
}

/// Returns the object that the incidents of an objective are about.
pub fn resource(objective: &ServiceLevelObjective) -> ResourceRef {
    let deployment = || object::resource("Deployment", objective.namespace(), &objective.spec.service_name);
    objective.spec.indicator.resource.clone().unwrap_or_else(deployment)
}

/// Returns the alerts that need an incident. One outage makes several burn-rate alerts active, and
/// the most severe one stands for them all.
pub fn leading_alerts<'a>(objective: &'a ServiceLevelObjective, measurement: &Measurement) -> Vec<&'a BurnRateAlert> {
    let active = objective.status.iter().flat_map(|status| &status.active_alerts);
    let (of_budget, of_burn_rates): (Vec<_>, Vec<_>) = active
        .filter(|alert| measurement.decides(&alert.window))
        .partition(|alert| alert.window == BUDGET_EXHAUSTED);
    // Severities are ordered from critical to low.
    let most_severe = of_burn_rates
        .into_iter()
        .min_by_key(|alert| (&alert.severity, alert.fired_at));
    most_severe.into_iter().chain(of_budget).collect()
}

fn share_incident(alert: &str, other: &str) -> bool {
    [BUDGET_EXHAUSTED, UNMEASURED]
        .into_iter()
        .all(|it| (alert == it) == (other == it))
}

/// Returns the next writes for a leading alert. `issues` belong to the objective.
///
/// The first call creates the Issue, which still needs its number. The second call completes it.
pub fn open(
    objective: &ServiceLevelObjective,
    alert: &BurnRateAlert,
    measurement: &Measurement,
    issues: &[&Issue],
    now: Timestamp,
) -> Vec<Change> {
    let fired_at = alert.fired_at.unwrap_or(moment::GO_ZERO);
    let readable = format!("slo-{}-{}", objective.name(), alert.window.replace('/', "-"));
    let name = issue_name(&readable, &[uid(objective), &alert.window, &moment::format(fired_at)]);
    // If a person has resolved the incident, it stays resolved until a worse alert starts.
    let is_of_alert = |issue: &&&Issue| {
        let has_overlapped = closed_at(issue).is_none_or(|at| at > fired_at);
        share_incident(alert_of(issue), &alert.window) && (has_overlapped || issue.name() == name)
    };
    let matching = issues.iter().filter(is_of_alert);
    match matching.min_by_key(|issue| !is_open(issue)) {
        None => vec![create(objective, alert, measurement, name)],
        Some(issue) if is_managed(*issue) && issue.status.is_none() => {
            let texts = report::new(objective, alert, measurement, now);
            let insight_status = Verb::PatchStatus(json!({"status": texts.status}));
            // The status comes last, because notifications wait for it.
            vec![
                create_insight(issue, &texts.annotations),
                Change::unconditional(insight_address(issue), insight_status),
                audit_event(objective, alert, issue, now),
                conditional(*issue, detected(issue, now)),
            ]
        }
        Some(issue) if alert.severity < issue.spec.severity && is_open(issue) => {
            vec![conditional(
                *issue,
                Verb::Patch(json!({"spec": {"severity": alert.severity}})),
            )]
        }
        Some(issue) => Vec::from_iter(imported::confirm(issue)),
    }
}

/// Returns the write that resolves an incident whose alerts have ended. `objective` is None if it
/// was deleted.
pub fn resolve(issue: &Issue, objective: Option<&ServiceLevelObjective>, now: Timestamp) -> Option<PlannedWrite> {
    let window = issue.annotation(WINDOW)?;
    let status = objective.and_then(|objective| objective.status.as_ref());
    let is_active = status.is_some_and(|status| {
        status
            .active_alerts
            .iter()
            .any(|alert| share_incident(&alert.window, window))
    });
    // The proof of a fix, the diagnosis or the person who has reopened it decides its end.
    let belongs_to_others = (issue.status.iter()).any(|status| status.state == IssueState::Remediating)
        || issue.label(CAUSE_LABEL).is_some_and(|cause| cause != SLO_CAUSE)
        || origin::is_reopened_by_person(issue);
    if is_active || is_firing(issue) || belongs_to_others || !is_open(issue) {
        return None;
    }
    let at = now.strftime("%H:%M UTC");
    let (ending, text) = match objective {
        None => (Ending::Unwatched, phrase!("The objective was deleted")),
        Some(objective) if !objective.spec.enabled => (Ending::Unwatched, phrase!("The objective was disabled")),
        Some(_) if window == UNMEASURED => (Ending::Recovered, phrase!("the objective is measured again")),
        Some(_) if window == BUDGET_EXHAUSTED => {
            (Ending::Recovered, phrase!("the error budget alert resolved at {at}"))
        }
        Some(_) => (Ending::Recovered, phrase!("the burn rate alert resolved at {at}")),
    };
    Some(resolved(issue, ending, text, now))
}

fn create(objective: &ServiceLevelObjective, alert: &BurnRateAlert, measurement: &Measurement, name: String) -> Change {
    let service = &objective.spec.service_name;
    let risk_score = match measurement.consumed() {
        _ if measurement.failure.is_some() => 50,
        1.0.. => 100,
        0.9.. => 90,
        0.75.. => 75,
        _ => 50,
    };
    let mut manifest = json!({
        "metadata": {
            "labels": {MANAGED_BY_LABEL: MANAGER, CAUSE_LABEL: SLO_CAUSE, "platform.chatcli.io/signal": SIGNAL},
            "annotations": {
                OBJECTIVE: objective.name(), SERVICE: service, WINDOW: alert.window,
                BURN_RATE: format!("{:.2}", alert.burn_rate),
            },
        },
        "spec": {
            "severity": alert.severity, "source": if measurement.plan.uses_query { "prometheus" } else { "watcher" },
            "signalType": SIGNAL, "resource": resource(objective), "riskScore": risk_score,
        },
    });
    set_title(&mut manifest, &description(objective, alert));
    if object::is_label_value(service) {
        manifest["metadata"]["labels"][SERVICE_LABEL] = service.as_str().into();
    }
    let address = Address::new(Kind::Issue, objective.namespace(), name);
    Change::unconditional(address, Verb::Create(manifest))
}

/// The event has a fixed name, so a repeated write stores it once.
fn audit_event(objective: &ServiceLevelObjective, alert: &BurnRateAlert, issue: &Issue, now: Timestamp) -> Change {
    let details = [
        ("window".to_owned(), alert.window.clone()),
        ("burn_rate".to_owned(), format!("{:.2}", alert.burn_rate)),
        ("issue".to_owned(), issue.name().to_owned()),
    ];
    let event = AuditEventSpec {
        actor: Author::Controller("slos").actor(),
        details: details.into(),
        severity: "warning".into(),
        correlation_id: objective.name().into(),
        ..AuditEventSpec::new(SIGNAL, AuditedResource::of(objective), now)
    };
    audit::create_event(format!("audit-{}", issue.name()), event)
}

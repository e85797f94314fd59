//! The values by which the server sorts the columns that show more than a member of their items.
//! Each one comes from the function that fills the cell.

use super::{approvals, audit, convert, incidents, slos};
use crate::{
    Language,
    components::{
        details::{badge::StateLabel, field::incident_label},
        fixes::approval::is_open,
        text::{
            format::{event_label, resource_name, signal_label},
            title::headline,
        },
    },
};
use leptos::prelude::{Owner, provide_context};
use opsdeck_api::{
    approval::ApprovalItem, audit::AuditEventItem, incident::IncidentItem, instance::InstanceItem,
    postmortem::PostMortemItem, remediation::RemediationItem,
};
use serde_json::Value;

/// Returns what a list shows for an item in the column of a sort field. Null for an empty cell.
pub fn shown_value(language: Language, kind: &str, field: &str, item: &Value) -> Value {
    Owner::new().with(|| {
        provide_context(language);
        value(kind, field, item).unwrap_or_default()
    })
}

fn value(kind: &str, field: &str, item: &Value) -> Option<Value> {
    match kind {
        "Issue" => incident(field, &convert(item).ok()?),
        "ApprovalRequest" => approval(field, &convert(item).ok()?),
        "AuditEvent" => event(field, &convert(item).ok()?),
        "RemediationPlan" => fix(field, &convert(item).ok()?),
        "PostMortem" => post_mortem(field, &convert(item).ok()?),
        "Runbook" => Some(signal_label(item["trigger"]["signalType"].as_str()?).into()),
        "ServiceLevelObjective" => Some(slos::label(&convert(item).ok()?).text().into()),
        "Instance" => {
            let item: InstanceItem = convert(item).ok()?;
            Some(StateLabel::instance(item.ready, item.is_usable()).text().into())
        }
        _ => None,
    }
}

fn incident(field: &str, item: &IncidentItem) -> Option<Value> {
    Some(match field {
        "shownTitle" => headline(item).into(),
        "shownOwner" => incidents::owner(item)?.into(),
        "shownState" => incidents::state(item).text().into(),
        "shownRisk" if incidents::is_rated(item) => item.risk_score.into(),
        "shownAttempts" if incidents::is_rated(item) => item.remediation_attempts.into(),
        "shownStart" => item.status.began_at.as_str().into(),
        _ => return None,
    })
}

fn approval(field: &str, item: &ApprovalItem) -> Option<Value> {
    Some(match field {
        "shownSeverity" => item.severity.as_deref()?.into(),
        "shownTitle" => approvals::title(item).into(),
        "shownIncident" => {
            let issue = item.issue.as_ref()?;
            incident_label(&issue.namespace, &issue.name, item.issue_title.as_deref()).into()
        }
        "shownApprovers" if is_open(item) => approvals::approvers(item).into(),
        "shownState" if !is_open(item) => approvals::state(item).text().into(),
        _ => return None,
    })
}

fn event(field: &str, item: &AuditEventItem) -> Option<Value> {
    Some(match field {
        "shownTitle" => event_label(&item.event_type).into(),
        "shownObject" => audit::object_label(item).into(),
        _ => return None,
    })
}

fn fix(field: &str, item: &RemediationItem) -> Option<Value> {
    Some(match field {
        "shownTitle" => item.title.as_deref().unwrap_or(&item.name).into(),
        "shownIncident" => {
            let (namespace, name) = item.incident();
            incident_label(namespace, name, item.issue_title.as_deref()).into()
        }
        "shownState" => StateLabel::plan(item).text().into(),
        _ => return None,
    })
}

fn post_mortem(field: &str, item: &PostMortemItem) -> Option<Value> {
    Some(match field {
        "shownTitle" => item.title.to_string().into(),
        "shownResource" => resource_name(&item.resource).into(),
        "shownState" => StateLabel::post_mortem(&item.state, item.requires_human_action)
            .text()
            .into(),
        _ => return None,
    })
}

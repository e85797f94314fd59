//! Approval, notification and escalation policies, and SLAs. All of them are read-only.

use super::{Cell, Effects, KindView, ObjectView, PERCENT, convert};
use crate::{
    base::client::ApiError,
    components::{
        data::notice::settings_notice,
        details::{
            badge::StateLabel,
            field::{date, mono, number, plain, severity, state},
            tree,
        },
        fixes::approval::sign_in,
        installation::channels,
        text::format::{format_number, join_names, plural, signal_label},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Single,
    kinds::KindInfo,
    notification::PolicyRef,
    policy::{
        APPROVAL_POLICIES, ESCALATION_POLICIES, INCIDENT_SLAS, NOTIFICATION_POLICIES, PolicyItem, PolicySpec,
        PolicyStatus, REQUIRE_SIGN_IN, requires_sign_in,
    },
};
use serde_json::Value;

pub(super) static APPROVAL: KindView = KindView {
    empty_hint: "Without a policy, one operator approves a fix of Opsdeck. The settings have an example.",
    ..policy(&APPROVAL_POLICIES, "approval policy", "approval policies")
};

pub(super) static NOTIFICATION: KindView = KindView {
    controller: Some("notifications"),
    empty_hint: "Create a NotificationPolicy with kubectl or opsdeck import. For Slack alone, the settings show a shorter way.",
    ..policy(&NOTIFICATION_POLICIES, "notification policy", "notification policies")
};

pub(super) static ESCALATION: KindView = KindView {
    controller: Some("escalations"),
    empty_hint: "An EscalationPolicy tells more people while nobody acknowledges an incident. Create it with kubectl or opsdeck import.",
    ..policy(&ESCALATION_POLICIES, "escalation policy", "escalation policies")
};

pub(super) static SLA: KindView = KindView {
    controller: Some("escalations"),
    empty_hint: "An IncidentSLA sets the times for the response and the resolution. Create it with kubectl or opsdeck import.",
    ..policy(&INCIDENT_SLAS, "SLA", "SLAs")
};

const fn policy(info: &'static KindInfo, singular: &'static str, plural: &'static str) -> KindView {
    KindView {
        above: Some(|| view! { <p class="dim">{tr("Use kubectl or GitOps to change policies.")}</p> }),
        row,
        page,
        ..KindView::new(info, singular, plural)
    }
}

fn row(item: &Value, effects: &Effects) -> Result<Vec<Cell>, ApiError> {
    let item: PolicyItem = convert(item)?;
    let spec = item.spec.as_ref().map_or(Ok(PolicySpec::default()), convert)?;
    let status = item.status.as_ref().map_or(Ok(PolicyStatus::default()), convert)?;
    let fact = |label, value| Cell::new(label, "", "c-fact num", value);
    let count = |label, count: Option<f64>| fact(label, count.map(|count| number(count, "")));
    let names = |label, names: Vec<&str>| Cell::new(label, "", "c-for", plain(&join_names(&names)));
    let rules = Cell::number("Rules", "", spec.rules.len() as f64);
    let figures = match item.kind.as_str() {
        "ApprovalPolicy" => [
            rules,
            count("Approved", status.total_approved),
            count("Automatic", status.total_auto_approved),
            count("Rejected", status.total_rejected),
        ],
        "NotificationPolicy" => [
            names("Channels", spec.channels.iter().map(|it| &*it.name).collect()),
            rules,
            count("Sent", status.total_sent),
            count("Failed", status.failed_count),
        ],
        "EscalationPolicy" => [
            names("Severities", spec.severities.iter().map(String::as_str).collect()),
            Cell::number("Levels", "", spec.levels.len() as f64),
            Cell::number("Active", "", status.active_escalations.len() as f64),
            count("Total", status.total_escalations),
        ],
        _ => [
            fact("Response", plain(&spec.response_time)),
            fact("Resolution", plain(&spec.resolution_time)),
            count("Active violations", status.active_violations),
            fact("Compliance", status.compliance_percentage.map(|it| number(it, PERCENT))),
        ],
    };
    let name = Cell::link("Policy", mono(&item.name)).detail(plain(&item.namespace));
    let label = label(&item.kind, item.namespace, item.name, &spec, effects);
    let first = label.map_or_else(|| Cell::severity("", &spec.severity), |label| Cell::state("", label));
    let age = Cell::age(&item.creation_timestamp);
    Ok([first, name].into_iter().chain(figures).chain([age]).collect())
}

/// None for an SLA, which cannot be disabled.
fn label(kind: &str, namespace: String, name: String, spec: &PolicySpec, effects: &Effects) -> Option<StateLabel> {
    (kind != INCIDENT_SLAS.kind).then(|| match spec.enabled && kind != APPROVAL_POLICIES.kind {
        true => effects.label(&PolicyRef { namespace, name }),
        false => StateLabel::enabled(spec.enabled),
    })
}

/// The response for a policy is the stored resource, and the page shows all of its members.
fn page(object: &Single<Value>, effects: &Effects) -> Result<ObjectView, ApiError> {
    let (kind, meta) = (&*object.kind, object.resource_meta.clone().unwrap_or_default());
    let spec: PolicySpec = convert(&object.spec)?;
    let status = object.status.as_ref().map_or(Ok(PolicyStatus::default()), convert)?;
    let (mut members, figures) = (object.spec.clone(), object.status.clone().unwrap_or_default());
    // The badge tells whether the policy has an effect, which needs more than `enabled`.
    members.as_object_mut().and_then(|members| members.remove("enabled"));
    let needs_sign_in = requires_sign_in(meta.annotations.get(REQUIRE_SIGN_IN).map(String::as_str));
    let about_channels = tr("The state of each channel, and test messages:");
    let label = label(kind, meta.namespace, meta.name, &spec, effects);
    Ok(ObjectView {
        badges: vec![label.map_or_else(|| severity(&spec.severity), state)],
        summary: summary(kind, &spec, &status),
        actions: match kind {
            "ApprovalPolicy" => needs_sign_in.then(|| sign_in::notice(true)),
            "NotificationPolicy" => Some(settings_notice("dim", about_channels, channels::SECTION)),
            _ => None,
        },
        body: Some(view! { {tree::panels(&members)} {tree::panels(&figures)} }),
        facts: vec![("Created", date(&meta.creation_timestamp))],
        more_facts: Some(view! { <dl class="facts body">{tree::lines(&members)} {tree::lines(&figures)}</dl> }),
        ..ObjectView::default()
    })
}

fn summary(kind: &str, spec: &PolicySpec, status: &PolicyStatus) -> String {
    let count = |count: Option<f64>| count.unwrap_or_default() as u64;
    let rules = plural(spec.rules.len() as u64, "rule", "rules");
    match kind {
        "IncidentSLA" => {
            let tracked = plural(count(status.total_issues_tracked), "incident", "incidents");
            let compliance = match status.compliance_percentage {
                Some(share) => tr_format!("Met for {}{} of {}.", format_number(share), PERCENT, tracked),
                None => tr("No measurements yet.").to_owned(),
            };
            tr_format!(
                "{} incidents: response within {}, resolution within {}. {}",
                signal_label(&spec.severity),
                spec.response_time,
                spec.resolution_time,
                compliance
            )
        }
        _ if !spec.enabled => tr("This policy is disabled.").to_owned(),
        "ApprovalPolicy" => tr_format!("{}. The first rule that matches a fix applies.", rules),
        "NotificationPolicy" => tr_format!(
            "{} and {}. {} sent, {} failed.",
            plural(spec.channels.len() as u64, "channel", "channels"),
            rules,
            plural(count(status.total_sent), "notification", "notifications"),
            count(status.failed_count)
        ),
        _ => {
            let levels = plural(spec.levels.len() as u64, "level", "levels");
            let active = status.active_escalations.len() as u64;
            let active = plural(active, "active escalation", "active escalations");
            let default = (spec.default_policy).then(|| tr(" Default for incidents without a policy."));
            format!("{levels}, {active}.{}", default.unwrap_or_default())
        }
    }
}

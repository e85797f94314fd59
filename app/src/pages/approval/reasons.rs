//! Panel with the reasons for a request: analysis, blast radius, rollback and history.

use super::ApprovalDetails;
use crate::{
    components::{
        details::{figures::collapsed, panel::panel},
        fixes::approval::change_window,
        text::{
            format::{format_certainty, format_percent, plural},
            title::translate_title,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::approval::{ApprovalEvidence, ApprovalItem, BlastRadius};

pub(super) fn reasons(details: &ApprovalDetails) -> AnyView {
    let approval = &details.approval;
    let evidence = approval.evidence.clone().unwrap_or_default();
    let certainty = details.insight.as_ref().and_then(|insight| insight.certainty);
    let confidence = approval
        .confidence
        .map(|confidence| format_certainty(certainty, confidence.0));
    let model = details.insight.as_ref().map(|insight| insight.model.clone());
    let incident = details.incident.as_ref();
    let note: Vec<_> = [confidence, model].into_iter().flatten().collect();
    let body = view! {
        <div class="body prose">
            {incident.map(|incident| view! { <p class="dim">{translate_title(&incident.description)}</p> })}
            {analysis(details, &evidence)} {facts(approval, &evidence)} {strategy(details)}
        </div>
    };
    panel(tr("Why"), &note.join(", "), body)
}

fn analysis(details: &ApprovalDetails, evidence: &ApprovalEvidence) -> AnyView {
    let insight_analysis = details.insight.as_ref().map(|insight| &insight.analysis);
    let analysis = Some(&evidence.ai_analysis)
        .filter(|text| !text.is_empty())
        .or(insight_analysis);
    match analysis.filter(|text| !text.is_empty()) {
        Some(analysis) => view! { <p class="pre">{analysis.clone()}</p> },
        None => view! { <p class="faint">{tr("No analysis available.")}</p> },
    }
}

fn facts(approval: &ApprovalItem, evidence: &ApprovalEvidence) -> AnyView {
    let unknown = || view! { <span class="faint">{tr("unknown")}</span> };
    let policy = approval.policy.clone().unwrap_or_else(|| tr("none").into());
    view! {
        <dl class="facts">
            <dt>{tr("Blast radius")}</dt>
            <dd>{approval.blast_radius.clone().map_or_else(unknown, blast_radius)}</dd>
            {approval.rollback.as_ref().map(|rollback| view! { <dt>{tr("Rollback")}</dt> <dd>{rollback.to_string()}</dd> })}
            <dt>{tr("History")}</dt>
            <dd>{history(evidence)}</dd>
            <dt>{tr("Policy")}</dt>
            <dd>
                <span class="mono">{policy}</span>
                {approval.rule.clone().map(|rule| view! { {tr(", rule ")} <span class="mono">{rule}</span> })}
            </dd>
            {change_window(approval).map(|window| view! { <dt>{tr("Change window")}</dt> <dd>{window}</dd> })}
            {approval.plan.clone().map(|plan| view! { <dt>{tr("Fix")}</dt> <dd class="mono">{plan}</dd> })}
        </dl>
    }
}

fn history(evidence: &ApprovalEvidence) -> String {
    match evidence.previous_attempts {
        ..=0 => tr("No earlier fixes of this kind").to_owned(),
        attempts => tr_format!(
            "{} of {} succeeded",
            format_percent(evidence.historical_success_rate.0),
            plural(
                attempts as u64,
                "earlier fix of this kind",
                "earlier fixes of this kind"
            )
        ),
    }
}

fn strategy(details: &ApprovalDetails) -> Option<AnyView> {
    let plan = details.plan.as_ref().filter(|plan| !plan.item.strategy.is_empty())?;
    let text = view! { <p class="pre">{plan.item.strategy.to_string()}</p> };
    Some(collapsed(tr("Full description"), text))
}

fn blast_radius(radius: BlastRadius) -> AnyView {
    let pods = plural(radius.affected_pods.max(0) as u64, "pod", "pods");
    let services = plural(
        radius.affected_services.max(0) as u64,
        "dependent service",
        "dependent services",
    );
    let namespaces = match radius.affected_namespaces.as_slice() {
        [] => String::new(),
        names => tr_format!(" in {}", names.join(", ")),
    };
    view! {
        <b class="cap">{tr(&radius.risk_level).to_owned()}</b>
        {format!(": {pods}{namespaces}, {services}")}
        {(!radius.description.is_empty()).then(|| view! { <p class="dim">{radius.description}</p> })}
    }
}

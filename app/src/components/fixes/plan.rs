//! A remediation plan: strategy, steps, result and evidence.

use crate::{
    components::{
        details::{
            action::{numbered_step, parameters, planned_steps},
            badge::{State, StateLabel},
            figures::collapsed,
        },
        fixes::approval::{self, outcome},
        text::{
            format::{action_label, signal_label},
            link::{name_link, object_href},
            time::{Ago, duration_between, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Phrase,
    approval::ApprovalItem,
    remediation::{AgenticStep, EvidenceItem, RemediationDetail, RemediationItem},
};

pub(crate) fn plan_panel(plan: RemediationDetail, approval: Option<ApprovalItem>) -> AnyView {
    let item = plan.item;
    let fact = |label: &'static str, value: AnyView| view! { <p><span class="faint">{label} ": "</span> {value}</p> };
    view! {
        <section class="panel">
            <header>
                <h2>{title(&item)} {name_link("/remediations", &item.namespace, &item.name)}</h2>
                <span class="dim">
                    {duration(&item).map(|duration| view! { {duration} ", " })}
                    <State label=StateLabel::plan(&item) />
                </span>
            </header>
            <div class="body prose">
                {strategy(&item.strategy)}
                {(!item.result.is_empty()).then(|| fact(tr("Result"), item.result.to_string().into_any()))}
                {approval.map(|approval| fact(tr("Approval"), approval_status(&approval)))}
                {plan.rollback_performed.then(|| fact(tr("Rollback"), plan.rollback_result.into_any()))}
            </div>
            {(!item.actions.is_empty()).then(|| planned_steps(item.actions))}
            {(!plan.agentic_history.is_empty()).then(|| agentic_steps(plan.agentic_history))}
            {(!plan.evidence.is_empty()).then(|| evidence(plan.evidence))}
            {(!plan.safety_constraints.is_empty())
                .then(|| {
                    view! { <p class="body faint small">{tr("Safety constraints: ")} {Vec::from_iter(plan.safety_constraints.iter().map(Phrase::as_str)).join(" · ")}</p> }
                })}
        </section>
    }
}

/// Only the fixes of Opsdeck have a title. The ChatCLI operator numbers its fixes.
fn title(plan: &RemediationItem) -> String {
    (plan.title.clone()).map_or_else(|| tr_format!("Fix {}", plan.attempt), String::from)
}

fn duration(plan: &RemediationItem) -> Option<AnyView> {
    let start = plan.started_at.as_deref().and_then(parse_time)?;
    let end = plan.completed_at.as_deref().and_then(parse_time)?;
    Some(duration_between(start, end))
}

/// Shows the strategy. Plans from runbooks append the AI analysis, which is collapsed.
fn strategy(text: &str) -> Option<AnyView> {
    let (strategy, analysis) = text.split_once(" AI analysis: ").unwrap_or((text, ""));
    let details = || collapsed(tr("AI analysis"), view! { <p class="pre">{analysis.to_owned()}</p> });
    let analysis = (!analysis.is_empty()).then(details);
    (!text.is_empty()).then(|| view! { <p class="pre">{strategy.to_owned()}</p> {analysis} })
}

fn approval_status(approval: &ApprovalItem) -> AnyView {
    view! {
        <a class="go" href=object_href(approval::PATH, &approval.namespace, &approval.name)>
            <State label=StateLabel::approval(approval) />
        </a>
        ", "
        {outcome(approval)}
    }
}

fn agentic_steps(steps: Vec<AgenticStep>) -> AnyView {
    let steps = steps.into_iter().map(|step| {
        let action = step.action.map(|action| {
            view! {
                <h3>{action_label(&action.kind)} " " <span class="faint mono">{action.kind}</span></h3>
                {parameters(action.params)}
            }
        });
        let content = view! {
            <p>{step.ai_message}</p>
            {action}
            {(!step.observation.is_empty()).then(|| view! { <p class="mono small dim">{step.observation}</p> })}
        };
        numbered_step(step.step_number.into(), content)
    });
    view! { <ol class="steps">{steps.collect_view()}</ol> }
}

fn evidence(items: Vec<EvidenceItem>) -> AnyView {
    let title = tr_format!("Evidence ({})", items.len());
    let items = items.into_iter().map(|item| {
        view! {
            <li>
                <p>
                    {signal_label(&item.kind)} " "
                    <span class="faint">
                        <Ago at=item.timestamp />
                    </span>
                </p>
                <p class="mono small dim pre">{item.data.to_string()}</p>
            </li>
        }
    });
    view! {
        <details class="more inset">
            <summary>{title}</summary>
            <ol class="evidence">{items.collect_view()}</ol>
        </details>
    }
}

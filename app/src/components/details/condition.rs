//! The conditions of an Instance, each with an explanation and advice.

use crate::components::{
    details::{
        badge::{State, StateLabel},
        health::shape,
    },
    text::{copy::Command, time::Ago},
};
use crate::{tr, tr_format, view};
use leptos::prelude::*;
use opsdeck_api::{
    instance::{Condition, InstanceItem},
    workload::WorkloadHealth,
};

#[derive(Default)]
struct Explanation {
    name: &'static str,
    description: &'static str,
    /// The status `False` in a few words.
    problem: &'static str,
    /// Consequence and advice for the status `False`.
    when_false: &'static str,
    when_unknown: &'static str,
}

fn explain(condition: &str) -> Explanation {
    match condition {
        "TLSConfigured" => Explanation {
            name: "Certificate",
            description: "The server has a TLS certificate.",
            problem: "No TLS certificate",
            when_false: "The Deployment is not created. Set spec.server.tls.secretName to a Secret with tls.crt and tls.key.",
            when_unknown: "TLS is disabled, or not checked yet. Probes and analyses need TLS 1.3.",
        },
        "AuthenticationConfigured" => Explanation {
            name: "Authentication",
            description: "The server requires clients to authenticate.",
            problem: "No authentication",
            when_false: "The Deployment is not created, because the server would be open to everyone. Set spec.server.token or a JWT key in spec.server.security.",
            when_unknown: "Not checked yet.",
        },
        "OperatorCredentialConfigured" => Explanation {
            name: "Operator credential",
            description: "The controller has a credential for the server.",
            problem: "No credential for the controller",
            when_false: "The server runs, but cannot be probed or used for analyses. Set spec.server.token, operatorTokenRef, a JWT secret or a client certificate.",
            when_unknown: "Not checked yet.",
        },
        "Available" => Explanation {
            name: "Pods",
            description: "The requested number of replicas is ready.",
            problem: "Pods are not ready",
            when_false: "Some pods are missing or not ready. Check the events of the Deployment and the logs of its pods.",
            when_unknown: "There is no Deployment. See the conditions above.",
        },
        "ServerReachable" => Explanation {
            name: "Connection",
            description: "The server responds to probes.",
            problem: "The server does not respond",
            when_false: "The last probe failed. Check the certificate, the credential and the API key of the LLM provider.",
            when_unknown: "Not probed yet. A probe needs all pods to be ready.",
        },
        "Reconciled" => Explanation {
            name: "Specification",
            problem: "Not fully applied",
            when_false: "Opsdeck has not applied all of the specification. This does not depend on the conditions above.",
            ..Explanation::default()
        },
        "AIOpsApplied" => Explanation {
            name: "AIOps limits",
            problem: "Not fully applied",
            ..Explanation::default()
        },
        _ => Explanation::default(),
    }
}

/// Returns the display name of a condition, such as `Operator credential`.
fn condition_name(condition: &str) -> String {
    match explain(condition).name {
        "" => condition.to_owned(),
        name => tr(name).to_owned(),
    }
}

/// Describes a condition that is not met in a few words, such as `No TLS certificate`.
pub(crate) fn problem_label(condition: &Condition) -> String {
    let name = condition_name(&condition.kind);
    match (condition.status.as_str(), explain(&condition.kind).problem) {
        ("False", "") => tr_format!("{} is not met", name),
        ("False", problem) => tr(problem).to_owned(),
        _ => tr_format!("{} not checked", name),
    }
}

/// Returns the condition to fix first. An `Unknown` condition often results from a `False` one.
pub(crate) fn first_problem(instance: &InstanceItem) -> Option<&Condition> {
    let failed = instance.conditions.iter().find(|condition| condition.status == "False");
    failed.or_else(|| {
        let first = instance.first_failed.as_deref()?;
        instance.conditions.iter().find(|condition| condition.kind == first)
    })
}

/// Draws each condition as a shape with its name, or with its problem.
pub(crate) fn chain(conditions: &[Condition]) -> AnyView {
    let links = conditions.iter().map(|condition| {
        let (health, text) = match condition.status.as_str() {
            "True" => (WorkloadHealth::Healthy, condition_name(&condition.kind)),
            "False" => (WorkloadHealth::Failing, problem_label(condition)),
            _ => (WorkloadHealth::Unknown, problem_label(condition)),
        };
        let title = text.clone();
        view! { <li class=format!("tile {health:?}") title=title>{shape(health)} <span>{text}</span></li> }
    });
    view! { <ol class="chain">{links.collect_view()}</ol> }
}

/// Lists the conditions of an instance. Shows `commands` under the first problem.
#[component]
pub(crate) fn Conditions(
    conditions: Vec<Condition>,
    first_problem: Option<String>,
    commands: Vec<String>,
) -> impl IntoView {
    let rows = conditions.into_iter().map(|condition| {
        let explanation = explain(&condition.kind);
        let advice = match condition.status.as_str() {
            "True" => "",
            "False" => explanation.when_false,
            _ => explanation.when_unknown,
        };
        let is_first_problem = first_problem.as_ref() == Some(&condition.kind);
        view! {
            <li class:first=is_first_problem>
                <div class="verdict">
                    <State label=StateLabel::condition(&condition.status) />
                </div>
                <div>
                    <h3>
                        {condition_name(&condition.kind)} " " <span class="faint mono small">{condition.kind}</span>
                        {is_first_problem.then(|| view! { " " <span class="tag">{tr("start here")}</span> })}
                    </h3>
                    <p class="dim">{(condition.status == "True").then(|| tr(explanation.description))}</p>
                    <p>{condition.message.map(String::from)} " " <span class="faint mono small">{condition.reason}</span></p>
                    {(!advice.is_empty()).then(|| view! { <p class="advice">{tr(advice)}</p> })}
                    {is_first_problem
                        .then(|| commands.iter().map(|command| view! { <Command text=command.clone() /> }).collect_view())}
                    {condition.last_transition_time.map(|at| view! { <p class="faint small">{tr("Last change: ")} <Ago at=at /></p> })}
                </div>
            </li>
        }
    });
    view! { <ol class="conditions">{rows.collect_view()}</ol> }
}

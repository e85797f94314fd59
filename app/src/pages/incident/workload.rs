//! The facts, the calls and the next steps on the open incident of a workload.

use super::{
    clues::{Clues, check_label, news_panel},
    graph,
};
use crate::{
    base::access::has_role,
    components::{
        details::health::describe,
        fixes::proposal_link::proposal_buttons,
        text::{
            icon::Icon,
            link::{cause_href, is_workload, object_href, resource_link, workload_tab_href},
            time::{parse_time, short_time_view},
        },
    },
    pages::workloads::calls::calls,
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    diagnosis::{Certainty, IncidentDiagnosis},
    incident::{ALERT_CAUSE, DECLARED_CAUSE, IncidentItem},
    workload::{HealthCounts, WorkloadDetail},
};

const MAX_LAST_LINES: usize = 3;

/// Returns whether a workload has a problem at present, and Opsdeck names no cause.
pub(super) fn lacks_cause(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> bool {
    let is_reported = [ALERT_CAUSE, DECLARED_CAUSE].contains(&incident.cause.as_str());
    (is_reported || diagnosis.certainty == Some(Certainty::Unknown)) && is_ongoing(incident)
}

/// Returns whether a workload that the user may see has a problem at present.
pub(super) fn is_ongoing(incident: &IncidentItem) -> bool {
    !incident.cause.is_empty()
        && incident.is_open()
        && incident.status.ended_at.is_none()
        && is_workload(&incident.resource)
        && has_role(Role::Viewer, &incident.resource.namespace)
}

/// `graph` is that of the incident. Until it has one, the graph of the workload takes its place.
pub(super) fn panels(
    incident: &IncidentItem,
    clues: Clues<'_>,
    graph: Option<AnyView>,
    why: Option<AnyView>,
) -> AnyView {
    let graph = graph.or_else(|| {
        if !lacks_cause(incident, clues.diagnosis) {
            return None;
        }
        let shown = graph::beside_clues(clues.workload?.graph.as_ref()?, clues.diagnosis)?;
        graph::graph(&shown, Some(incident), Vec::new())
    });
    let diagnosis = clues.diagnosis;
    let footer = || {
        // Beside further clues, the page would have too many words.
        let symptom = symptom(incident, diagnosis).filter(|_| diagnosis.clues.len() == 1);
        Some(view! { {symptom} <footer>{next_steps(incident, clues)}</footer> })
    };
    let news = (clues.news(footer())).unwrap_or_else(|| news_panel(None, without_clues(incident, diagnosis), footer()));
    let drawing = connected(clues).map(|workload| {
        let neighbors: HealthCounts = workload.neighbors.iter().map(|it| it.health).collect();
        folded_on_phone(tr("Neighbors"), describe(&neighbors), calls(workload, &diagnosis.pods))
    });
    let graph = graph.map(|graph| folded_on_phone(tr("Graph"), String::new(), graph));
    let checked = Vec::from_iter(
        diagnosis
            .ruled_out
            .iter()
            .chain(&diagnosis.inconclusive)
            .map(check_label),
    )
    .join(", ");
    let checks = clues.checks(other_change(diagnosis));
    let checks = checks.map(|panel| folded_on_phone(tr("Checked"), checked, panel));
    let why = why.map(|panel| folded_on_phone(tr("Why"), String::new(), panel));
    view! {
        <div class="unknown">
            <div class="stack">{news} {drawing}</div>
            <div class="stack">{graph} {checks} {why}</div>
        </div>
    }
}

/// Renders the calls alone, for the evidence.
pub(super) fn calls_panel(clues: Clues<'_>) -> Option<AnyView> {
    connected(clues).map(|workload| calls(workload, &clues.diagnosis.pods))
}

fn connected(clues: Clues<'_>) -> Option<&WorkloadDetail> {
    clues
        .workload
        .filter(|it| !it.calls.is_empty() || !it.called_by.is_empty())
}

/// The panel follows its `details`, so that a wide screen shows it while that is closed.
fn folded_on_phone(title: &'static str, summary: String, panel: AnyView) -> AnyView {
    view! { <details class="phone-fold"><summary><b>{title}</b> " " <span>{summary}</span></summary></details> {panel} }
}

/// Returns whether the page draws the path, which has the text of the diagnosis.
pub(super) fn has_path(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> bool {
    !lacks_cause(incident, diagnosis) || diagnosis.changes.iter().any(|change| change.is_suspect())
}

/// Renders what the diagnosis says about the problem, such as an exit code.
fn symptom(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> Option<AnyView> {
    let has_text = incident.cause != ALERT_CAUSE && !diagnosis.cause.is_empty();
    (has_text && !has_path(incident, diagnosis)).then(
        || view! { <p class="dim pre">{diagnosis.cause.clone()} {super::path::measured_at(incident, diagnosis)}</p> },
    )
}

fn without_clues(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> AnyView {
    let text = match diagnosis.checked_at {
        Some(_) => tr(
            "Opsdeck found no clues in this workload. It reads only a sample of the logs, so the full logs may show more.",
        ),
        None => tr("Opsdeck has not looked for clues in this workload."),
    };
    let lines = diagnosis.log.as_ref().map_or(&[][..], |log| &log.lines);
    let last = lines[lines.len().saturating_sub(MAX_LAST_LINES)..].join("\n");
    view! {
        <div class="body stack tight">
            <p>{text}</p>
            {symptom(incident, diagnosis)}
            {(!last.is_empty()).then(|| view! { <pre class="quote">{last}</pre> })}
        </div>
    }
}

fn next_steps(incident: &IncidentItem, clues: Clues<'_>) -> AnyView {
    let workload = &incident.resource;
    let is_operator = has_role(Role::Operator, &workload.namespace);
    // Viewers get only the lines that the diagnosis has stored.
    let logs = if is_operator && clues.workload.is_some() {
        Some(workload_tab_href(workload, "logs", Query::default()))
    } else {
        let stored = object_href("/incidents", &incident.namespace, &incident.name) + "/logs";
        (!clues.diagnosis.pods.is_empty()).then_some(stored)
    };
    let query = Query::default().with("incident", &incident.name);
    let teach = is_operator.then(|| cause_href(&incident.namespace, &incident.name));
    view! {
        {logs.map(|href| view! { <a class="btn go" href=href>{Icon::List.view()} {tr("Logs")}</a> })}
        {clues.workload.map(|_| proposal_buttons(workload, &query))}
        <span class="hand-over">
            {teach.map(|href| view! { <a class="btn teach" href=href rel="external">{Icon::Check.view()} {tr("I know the cause")}</a> })}
            {crate::components::incidents::tracker::incident_link(incident, "btn")}
        </span>
    }
}

/// Names the newest change that is no suspect, so that nobody has to wonder about it.
fn other_change(diagnosis: &IncidentDiagnosis) -> Option<AnyView> {
    let others = Vec::from_iter(diagnosis.changes.iter().filter(|it| !it.is_suspect()));
    let newest = others.iter().max_by_key(|it| &it.time)?;
    let time = newest.time.as_deref().and_then(parse_time);
    Some(view! {
        <footer>
            <h3>{tr("Also changed, not a suspect")}</h3>
            <p>
                {resource_link(&newest.resource)} {time.map(|at| view! { ", " {short_time_view(at)} })}
                {(others.len() > 1).then(|| format!(", {}", tr_format!("{} more", others.len() - 1)))}
            </p>
        </footer>
    })
}

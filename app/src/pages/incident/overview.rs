//! The first tab of an incident: the path, the graph and the fix, or the table of its workloads.

use super::{
    IncidentDetails, alerts, code, colleague, elsewhere, finding, graph, investigation, members, outages, path,
    sentence, tabs, workload,
};
use crate::{
    base::access::has_role,
    components::{
        fixes::{approval, plan::plan_panel},
        incidents::{
            fix,
            incident_summary::{IncidentSummary, NextStep, summarize},
            insight::insight_panel,
            judgement,
            object_actions::note_form,
            post_mortem::post_mortem_panel,
        },
        text::{
            comment::{newest_note, note_frame},
            icon::Icon,
            link::object_href,
        },
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    diagnosis::{Certainty, SuggestedFix},
    explanation::COPY_SUFFIX,
    fix::{FixState, IncidentFixes},
    incident::{ALERT_CAUSE, Stage},
    insight::RULES_PROVIDER,
    remediation::RemediationDetail,
};

pub(super) fn overview(details: &IncidentDetails) -> AnyView {
    let (incident, diagnosis, fixes) = (&details.incident, &details.diagnosis, &details.fixes);
    let (summary, analysis) = work_of_operator(details);
    let (lacks_cause, is_waiting) = (details.lacks_cause(), fix::waiting(fixes).is_some());
    // After the outage, the bug matters more than the fix, which the path then names.
    let (has_ended, mut error) = (incident.status.ended_at.is_some(), code::panels(details));
    let leading_error = error.take_if(|_| has_ended || (lacks_cause && !is_waiting));
    let proven = fixes
        .items
        .first()
        .filter(|fix| fix.state == FixState::Fixed && fix.undoes.is_none());
    let ending = path::Ending {
        has_error: leading_error.is_some(),
        fix: proven.filter(|_| has_ended && leading_error.is_some()),
    };
    let path = path::path(incident, diagnosis, ending).filter(|_| workload::has_path(incident, diagnosis));
    let is_told = path.is_some() && ending.fix.is_some() && !incident.is_open();
    let mut table = members::table(details);
    table.take_if(|_| path::names_all(diagnosis, &details.members));
    let mut graph = graph::of_incident(incident, diagnosis, &graph::fix_times(fixes)).filter(|_| table.is_none());
    let clues = if details.shows_workload() {
        Some(workload::panels(
            incident,
            details.clues(),
            graph.take_if(|_| lacks_cause && !is_waiting),
            details.leads_with_why().then(|| details.why_panel()).flatten(),
        ))
    } else {
        details
            .clues()
            .panels()
            .filter(|_| details.needs_clues() || incident.is_share())
    };
    // Advice on a known cause, and a fix that waits or runs, stay on the first screen.
    let leads_with_clues = lacks_cause && !is_waiting && incident.status.stage != Stage::Applying;
    let (before, after) = if leads_with_clues { (clues, None) } else { (None, clues) };
    let advice = diagnosis.fix.clone().map(|mut fix: SuggestedFix| {
        // The buttons lead to what a command would only show.
        let has_button = details.shows_workload() && fix.read_only;
        // A read-only dashboard has its own `opsdeck fix`, which also names the object.
        let is_repeated = fixes.command.is_some()
            && (fix.command.as_deref()).is_some_and(|command| command.starts_with("opsdeck fix"));
        if has_button || is_repeated {
            fix.command = None;
        }
        fix
    });
    let has_own_fixes = details.members.items.iter().any(|it| it.fix.is_some());
    let advice = advice.filter(|fix| (!fix.text.is_empty() || fix.command.is_some()) && !has_own_fixes);
    // No proposal or permission can change a group or a host, so only its advice is left.
    let is_changeable = incident.shared.is_none() || incident.resource.kind == "Node" || !fixes.items.is_empty();
    let none = IncidentFixes::default();
    // A colleague reads the progress and the notes first, and the graph below them.
    let is_colleague = colleague::has_notes(incident);
    let lower_graph = graph.take_if(|_| is_colleague);
    let fixes = if is_changeable { fixes } else { &none };
    view! {
        {if is_told { None } else { lead(details, path.is_some()) }} {notes(details)} {elsewhere::known_cause(diagnosis)}
        {elsewhere::proven_restart(incident, diagnosis).filter(|_| !is_waiting)}
        {judgement::notes(incident, diagnosis.earlier_correction.clone())} {of_model(details)} {summary}
        {path} {elsewhere::notes(diagnosis)}
        {alerts::alerts_panel(diagnosis).filter(|_| incident.cause == ALERT_CAUSE)} {before}
        {table} {leading_error}
        <div class="beside">
            {graph}
            {(is_waiting && !is_colleague).then(|| view! { <a class="btn go to-fix" href="#fix" rel="external">{tr("Review fix")}</a> })}
            {fix::fix_card(incident, fixes, advice.as_ref(), details.reported_fix.as_deref())}
            {is_colleague.then(|| colleague::notes(details))}
        </div>
        {lower_graph} {error} {after} {analysis} {tabs::model(details).filter(|_| needs_model(details))}
        // Without a diagnosis, these parts are all that the page has.
        {incident.cause.is_empty().then(|| view! { {outages::all_events(details)} {tabs::facts(details)} })}
    }
}

fn of_model(details: &IncidentDetails) -> AnyView {
    let (incident, runs) = (&details.incident, &details.runs);
    view! {
        {investigation::refusal(&incident.name)} {investigation::progress(runs)}
        {finding::on_incident(incident, runs, &details.fixes)}
    }
}

/// Returns the summary and the panels of the analyses and plans that Opsdeck has not made.
fn work_of_operator(details: &IncidentDetails) -> (Option<AnyView>, Vec<AnyView>) {
    let (incident, approvals) = (&details.incident, &details.approvals);
    let is_own = |plan: &RemediationDetail| details.fixes.items.iter().any(|fix| fix.name == plan.item.name);
    let plans = details.plans.iter().filter(|plan| !is_own(plan));
    let items = Vec::from_iter(plans.clone().map(|plan| plan.item.clone()));
    let summary = (incident.cause.is_empty() || !items.is_empty()).then(|| summarize(incident, &items, approvals));
    let insights =
        (details.insights.iter()).filter(|it| it.provider != RULES_PROVIDER && !it.name.ends_with(COPY_SUFFIX));
    let plans = plans.map(|plan| {
        let approval = approvals.iter().find(|it| it.plan.as_ref() == Some(&plan.item.name));
        plan_panel(plan.clone(), approval.cloned())
    });
    let post_mortems = details.post_mortems.iter().filter(|_| incident.cause.is_empty());
    let post_mortems = post_mortems.map(|it| post_mortem_panel(it.clone(), None));
    let panels = insights.cloned().map(insight_panel).chain(plans).chain(post_mortems);
    (summary.map(summary_panel), panels.collect())
}

/// Renders the sentence about the incident, unless the path says the same.
fn lead(details: &IncidentDetails, has_path: bool) -> Option<AnyView> {
    let incident = &details.incident;
    if incident.cause.is_empty() {
        return Some(view! { <p class="lead">{incident.description.to_string()}</p> });
    }
    let is_applied = details.plans.iter().any(|plan| plan.item.state == "Verifying");
    let is_corrected = incident.correction.as_ref().is_some_and(|it| it.cause.is_some());
    let is_unknown = details.lacks_cause() && !incident.is_symptom() && !is_corrected;
    let is_needed = !has_path || details.lacks_cause() || incident.status.ended_at.is_some();
    is_needed.then(|| {
        view! {
            <p class="lead impact">
                {sentence::sentence(incident, &details.diagnosis, is_applied)}
                {is_unknown.then(|| view! { <span class="cause-unknown">{Icon::Question.view()} {tr("Cause unknown")}</span> })}
            </p>
        }
    })
}

/// Returns whether the overview has the panels of the model, which are always with the evidence.
fn needs_model(details: &IncidentDetails) -> bool {
    let is_asked = !details.explanations.items.is_empty() || investigation::without_finding(&details.runs).is_some();
    is_asked || details.incident.cause.is_empty() || details.diagnosis.certainty == Some(Certainty::Unknown)
}

/// Renders the newest note. Above clues, its row also offers the next one.
fn notes(details: &IncidentDetails) -> Option<AnyView> {
    let incident = &details.incident;
    if colleague::has_notes(incident) {
        return None;
    }
    let note = newest_note(incident).filter(|_| !incident.cause.is_empty());
    let may_add = details.shows_workload() && has_role(Role::Commenter, &incident.namespace);
    if note.is_none() && !may_add {
        return None;
    }
    let note = note.unwrap_or_else(|| view! { <p class="dim">{tr("No notes yet.")}</p> });
    Some(note_frame(view! { {note} {may_add.then(|| note_form(incident))} }))
}

fn summary_panel(summary: IncidentSummary) -> AnyView {
    let (class, next_step, request) = match summary.next_step {
        NextStep::Approve { namespace, name, text } => {
            let href = object_href(approval::PATH, &namespace, &name);
            let request = view! { <p><a class="go" href=href>{tr("Review the fix")}</a></p> };
            ("cell needs", text, Some(request))
        }
        NextStep::Act(text) => ("cell needs", text, None),
        NextStep::Wait(text) => ("cell", text, None),
    };
    view! {
        <section class="panel answer" aria-label=tr("Summary")>
            <div class="cell">
                <h2>{tr("Status")}</h2>
                <p>{summary.status}</p>
            </div>
            <div class="cell">
                <h2>{tr("Fix")}</h2>
                <p>{summary.remediation}</p>
            </div>
            <div class=class>
                <h2>{tr("Next step")}</h2>
                <p>{next_step}</p>
                {request}
            </div>
        </section>
    }
}

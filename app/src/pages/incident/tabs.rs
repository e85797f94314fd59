//! The tabs of an incident, and the content of those that only arrange panels.

use super::{
    IncidentDetails, alerts, code, code_fix, deadlines, diagnosis, explanation, facts, investigation, members, outages,
    overview, stack_trace, workload,
};
use crate::{
    base::access::has_role,
    components::{
        charts::state_history::state_history, data::notice::ErrorNotice, details::why::why_panel, form::bulk,
        text::link::object_href,
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    incident::{ALERT_CAUSE, IncidentItem},
};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Tab {
    Overview,
    CodeFix,
    Logs,
    Changes,
    Evidence,
    Timeline,
    Why,
    Details,
}

/// Each tab with the value of the parameter `tab`, and its label.
const TABS: [(Tab, &str, &str); 8] = [
    (Tab::Overview, "", "Overview"),
    (Tab::CodeFix, "code-fix", "Code fix"),
    (Tab::Logs, "logs", "Logs"),
    (Tab::Changes, "changes", "Changes"),
    (Tab::Evidence, "evidence", "Evidence"),
    (Tab::Timeline, "timeline", "Timeline"),
    (Tab::Why, "why", "Why"),
    (Tab::Details, "details", "Details"),
];

impl Tab {
    pub(super) fn of(query: &Query) -> Self {
        let found = TABS.iter().find(|(_, name, _)| query.first("tab") == Some(*name));
        found.map_or(Self::Overview, |(tab, ..)| *tab)
    }

    pub(super) fn name(self) -> &'static str {
        TABS[self as usize].1
    }

    /// Returns the title of the document.
    pub(super) fn title(self, headline: String) -> String {
        match self {
            Self::Overview => headline,
            _ => format!("{} · {headline}", tr(TABS[self as usize].2)),
        }
    }

    pub(super) fn href(self, incident: &IncidentItem) -> String {
        let page = &object_href("/incidents", &incident.namespace, &incident.name);
        // A shared incident has no pods of its own.
        if self == Self::Logs && incident.shared.is_none() {
            return format!("{page}/logs");
        }
        Query::default().with("tab", self.name()).on(page)
    }
}

pub(super) fn links(details: &IncidentDetails) -> AnyView {
    let links = TABS.map(|(tab, _, label)| {
        let is_current = tab == details.tab;
        if tab == Tab::CodeFix && details.code_fixes.items.is_empty() && !is_current {
            return None;
        }
        let mark = code_fix::waiting_mark(details).filter(|_| tab == Tab::CodeFix);
        Some(view! { <a href=details.href(tab) aria-current=is_current.then_some("page")>{tr(label)} {mark}</a> })
    });
    view! { <nav class="page-tabs" aria-label=tr("Incident")>{links.collect_view()}</nav> }
}

pub(super) fn content(details: &IncidentDetails) -> AnyView {
    let content = match details.tab {
        Tab::Overview => Some(overview::overview(details)),
        Tab::CodeFix => Some(code_fix::tab(details)),
        Tab::Logs => Some(members::log_links(details).into_any()),
        Tab::Changes => changes(details),
        Tab::Evidence => evidence(details),
        Tab::Timeline => Some(outages::timeline(details)),
        Tab::Why => why_panel(&details.why),
        Tab::Details => Some(facts(details)),
    };
    let nothing = || view! { <p class="dim">{tr("Opsdeck has recorded nothing here for this incident.")}</p> };
    let errors = (details.errors.iter().cloned()).map(|(what, error)| view! { <ErrorNotice what=what error=error /> });
    view! { {errors.collect_view()} {content.unwrap_or_else(nothing)} }
}

fn changes(details: &IncidentDetails) -> Option<AnyView> {
    let (incident, report) = (&details.incident, &details.diagnosis);
    // For a symptom, Opsdeck looks for changes only if it finds the workload.
    let is_inspected = !report.cause.is_empty() && !incident.is_symptom() || report.replicas.is_some();
    let is_inspected = is_inspected && report.probably_part_of.is_none();
    (is_inspected || !report.changes.is_empty()).then(|| diagnosis::changes_panel(incident, report))
}

fn evidence(details: &IncidentDetails) -> Option<AnyView> {
    let (incident, report) = (&details.incident, &details.diagnosis);
    let links = code::links(details, Tab::Evidence);
    let traced = report.logs().filter(|log| log.trace.is_some());
    let traces: Vec<_> = traced.filter_map(|log| stack_trace::panel(log, None, &links)).collect();
    any_of(vec![
        details.clues().panels(),
        (!traces.is_empty()).then(|| traces.into_any()),
        alerts::alerts_panel(report).filter(|_| incident.cause != ALERT_CAUSE),
        diagnosis::evidence_panel(&incident.resource, report),
        workload::calls_panel(details.clues()),
        model(details),
    ])
}

pub(super) fn model(details: &IncidentDetails) -> Option<AnyView> {
    let incident = Some(&details.incident).filter(|it| !it.is_share())?;
    any_of(vec![
        explanation::explanation_panel(incident, &details.explanations, &details.fixes),
        investigation::investigation_panel(incident, &details.runs),
    ])
}

pub(super) fn facts(details: &IncidentDetails) -> AnyView {
    let incident = &details.incident;
    let may_snooze_all = details.of_resource > 1 && incident.is_open() && has_role(Role::Operator, &incident.namespace);
    view! {
        {deadlines::deadlines_panel(&details.notifications)} {facts::facts(incident)}
        {may_snooze_all.then(|| bulk::workload_actions(incident))} {state_history(details.history.clone())}
        {diagnosis::earlier_panel(incident, &details.diagnosis)}
    }
}

fn any_of(panels: Vec<Option<AnyView>>) -> Option<AnyView> {
    panels.iter().any(Option::is_some).then(|| panels.into_any())
}

//! The most telling facts with links to their evidence, and the checks that have found nothing.

use super::{diagnosis::owner_of, rates::Rates};
use crate::{
    base::access::has_role,
    components::text::{
        format::{capitalize, plural},
        icon::Icon,
        link::{is_workload, resource_href, state_href, workload_href, workload_tab_href},
        time::{parse_time, short_time_view},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, ResourceRef, Role,
    clue::{Check, ClueReason, IncidentCheck, IncidentClue},
    diagnosis::{Certainty, EvidenceOrigin, IncidentDiagnosis},
    workload::{WorkloadDetail, WorkloadItem},
};

const MAX_REASONS: usize = 2;
const MAX_SEARCH_WORDS: usize = 6;
/// The API takes a search of 200 bytes.
const MAX_WORD_BYTES: usize = 32;

/// The diagnosis of an incident with the workload that it is about.
#[derive(Clone, Copy)]
pub(super) struct Clues<'a> {
    pub resource: &'a ResourceRef,
    pub diagnosis: &'a IncidentDiagnosis,
    /// None after the problem, or if the object is no workload.
    pub workload: Option<&'a WorkloadDetail>,
}

impl Clues<'_> {
    /// Renders both panels side by side, unless the cause is shown.
    pub(super) fn panels(self) -> Option<AnyView> {
        let (news, checks) = (self.news(None), self.checks(None));
        if self.diagnosis.certainty == Some(Certainty::Shown) || (news.is_none() && checks.is_none()) {
            return None;
        }
        Some(view! { <div class="clues">{news} {checks}</div> })
    }

    /// None without clues.
    pub(super) fn news(self, footer: Option<AnyView>) -> Option<AnyView> {
        if self.diagnosis.clues.is_empty() {
            return None;
        }
        let rates = Rates::new(self.diagnosis);
        let rows: Vec<_> = self.diagnosis.clues.iter().map(|clue| self.row(clue, rates)).collect();
        let legend = match rates {
            Some(_) => tr("most telling first; bars show averages"),
            None => tr("most telling first"),
        };
        let note = view! { <span class="dim">{legend}</span> {rates.map(Rates::axis)} };
        Some(news_panel(Some(note), view! { <ol>{rows}</ol> }, footer))
    }

    /// None without checks and without a footer.
    pub(super) fn checks(self, footer: Option<AnyView>) -> Option<AnyView> {
        let rows = self.diagnosis.ruled_out.iter().map(ruled_out);
        let rows: Vec<_> = rows
            .chain(self.diagnosis.inconclusive.iter().map(inconclusive))
            .collect();
        let list = (!rows.is_empty()).then(|| view! { <dl>{rows}</dl> });
        (list.is_some() || footer.is_some()).then(|| {
            view! {
                <section class="panel ruled-out" aria-label=tr("Checked")>
                    <header><h2>{tr("Checked")}</h2></header> {list} {footer}
                </section>
            }
        })
    }

    fn row(self, clue: &IncidentClue, rates: Option<Rates>) -> AnyView {
        let reasons = clue.reasons.iter().take(MAX_REASONS).map(|reason| {
            let separates = matches!(reason, ClueReason::NotInHealthyPods | ClueReason::NotInEarlierRevision);
            view! { <span class="tag" class:separates=separates>{tr(reason.text())}</span> }
        });
        let source = capitalize(&clue.source);
        let source = match self.evidence_href(clue) {
            Some(href) => view! { <a class="go" href=href>{source}</a> },
            None => view! { <span>{source}</span> },
        };
        let count = (clue.count > 1).then(|| match clue.origin {
            EvidenceOrigin::Log => plural(clue.count.into(), "line", "lines"),
            _ => plural(clue.count.into(), "occurrence", "occurrences"),
        });
        let is_logged = clue.origin == EvidenceOrigin::Log;
        let first = clue.first_time.as_deref().and_then(parse_time);
        let first =
            first.map(|at| view! { <span>{count.is_some().then(|| tr("since "))} {short_time_view(at)}</span> });
        view! {
            <li class:logged=is_logged>
                <pre>{clue.text.clone()}</pre>
                <p class="why">{reasons.collect_view()} {source}</p>
                {rates.and_then(|it| it.bars(clue))}
                <p class="when">{count.map(|text| view! { <b>{text}</b> })} " " {first}</p>
            </li>
        }
    }

    /// Returns the tab of a workload that has the line, the event or the object of a clue.
    fn evidence_href(self, clue: &IncidentClue) -> Option<String> {
        let object = &clue.object;
        if object.kind == "Node" {
            return resource_href(object);
        }
        let workload = self.workload_of(object)?;
        Some(match clue.origin {
            EvidenceOrigin::Log if !has_role(Role::Operator, &workload.namespace) => return None,
            EvidenceOrigin::Log => {
                let mut query = Query::default().with("search", &search_words(&clue.text));
                if workload == *self.resource && self.diagnosis.log.as_ref().is_some_and(|log| log.previous) {
                    query = query.with("previous", "true");
                }
                workload_tab_href(&workload, "logs", query)
            }
            EvidenceOrigin::Event => workload_tab_href(&workload, "events", Query::default()),
            EvidenceOrigin::Spec | EvidenceOrigin::Status => state_href(&workload, object),
            EvidenceOrigin::Signal | EvidenceOrigin::Other => workload_href(&workload),
        })
    }

    /// Returns the workload whose page has an object.
    fn workload_of(self, object: &ResourceRef) -> Option<ResourceRef> {
        if is_workload(object) {
            return Some(object.clone());
        }
        let own = Some(self.resource.clone()).filter(is_workload);
        if object.kind != "Pod" {
            let has_part = self.workload.is_some_and(|it| it.parts.contains(object));
            return own.filter(|_| has_part);
        }
        let neighbors = self.workload.iter().flat_map(|it| &it.neighbors);
        owner_of(
            &object.namespace,
            &object.name,
            neighbors.map(WorkloadItem::resource).chain(own),
        )
    }
}

pub(super) fn news_panel(note: Option<AnyView>, body: AnyView, footer: Option<AnyView>) -> AnyView {
    view! {
        <section class="panel news" aria-label=tr("What is new")>
            <header><h2>{tr("What is new")}</h2> {note}</header>
            {body} {footer}
        </section>
    }
}

/// Returns the longest run of plain words in a line. Numbers, names and quotes differ between the
/// lines of a pattern, and between a clue and its line.
fn search_words(text: &str) -> String {
    let words = Vec::from_iter(text.lines().next().unwrap_or_default().split(' '));
    let is_plain = |word: &&str| (1..=MAX_WORD_BYTES).contains(&word.len()) && word.chars().all(char::is_lowercase);
    let longest = words.split(|word| !is_plain(word)).rev().max_by_key(|run| run.len());
    let longest = longest.unwrap_or_default();
    longest[..longest.len().min(MAX_SEARCH_WORDS)].join(" ")
}

fn inconclusive(check: &IncidentCheck) -> AnyView {
    view! {
        <dt class="inconclusive">{Icon::Question.view()} {check_label(check)}</dt>
        <dd>{check.text.clone()} <span class="vh">" " {tr("(not ruled out)")}</span></dd>
    }
}

fn ruled_out(check: &IncidentCheck) -> AnyView {
    view! { <dt>{Icon::Check.view()} {check_label(check)}</dt> <dd>{check.text.clone()}</dd> }
}

pub(super) fn check_label(check: &IncidentCheck) -> &'static str {
    // The translation of "Calls" is a verb.
    match check.check {
        Check::Calls => tr("Called workloads"),
        other => tr(other.label()),
    }
}

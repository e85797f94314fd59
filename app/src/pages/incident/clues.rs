//! The most telling facts with links to their evidence, and the checks that have found nothing.

use super::graph::time_of_day;
use crate::{
    access::has_role,
    components::{
        format::{capitalize, plural},
        icon::Icon,
        link::{is_workload, workload_href, workload_tab_href},
        time::parse_time,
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
        let (news, checks) = (self.list(), self.ruled_out(None));
        if self.diagnosis.certainty == Some(Certainty::Shown) || (news.is_none() && checks.is_none()) {
            return None;
        }
        Some(view! { <div class="clues">{news.map(|list| news_panel(list, true, None))} {checks}</div> })
    }

    /// None without clues.
    pub(super) fn list(self) -> Option<AnyView> {
        let rows = Vec::from_iter(self.diagnosis.clues.iter().map(|clue| self.row(clue)));
        (!rows.is_empty()).then(|| view! { <ol>{rows}</ol> })
    }

    /// None without checks and without a footer.
    pub(super) fn ruled_out(self, footer: Option<AnyView>) -> Option<AnyView> {
        let rows = Vec::from_iter(self.diagnosis.ruled_out.iter().map(check));
        let list = (!rows.is_empty()).then(|| view! { <dl>{rows}</dl> });
        (list.is_some() || footer.is_some()).then(|| {
            view! {
                <section class="panel ruled-out" aria-label=tr("Ruled out")>
                    <header><h2>{tr("Ruled out")}</h2></header> {list} {footer}
                </section>
            }
        })
    }

    fn row(self, clue: &IncidentClue) -> AnyView {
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
        let first = clue.first_time.as_deref().and_then(parse_time);
        let first = first.map(|at| view! { <span>{count.is_some().then(|| tr("since "))} {time_of_day(at)}</span> });
        view! {
            <li>
                <pre>{clue.text.clone()}</pre>
                <p class="why">{reasons.collect_view()} {source}</p>
                <p class="when">{count.map(|text| view! { <b>{text}</b> })} " " {first}</p>
            </li>
        }
    }

    /// Returns the tab of a workload that has the line, the event or the object of a clue.
    fn evidence_href(self, clue: &IncidentClue) -> Option<String> {
        let object = &clue.object;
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
            EvidenceOrigin::Spec | EvidenceOrigin::Status if workload != *object => {
                let query = Query::default().with("object", &format!("{}/{}", object.kind, object.name));
                workload_tab_href(&workload, "yaml", query)
            }
            EvidenceOrigin::Spec | EvidenceOrigin::Status => workload_tab_href(&workload, "yaml", Query::default()),
            EvidenceOrigin::Signal | EvidenceOrigin::Other => workload_href(&workload),
        })
    }

    /// Returns the workload whose page has an object. Controllers name pods after their workload.
    fn workload_of(self, object: &ResourceRef) -> Option<ResourceRef> {
        if is_workload(object) {
            return Some(object.clone());
        }
        let own = Some(self.resource.clone()).filter(is_workload);
        if object.kind != "Pod" {
            let has_part = self.workload.is_some_and(|it| it.parts.contains(object));
            return own.filter(|_| has_part || object.kind == "Node");
        }
        let neighbors = self.workload.iter().flat_map(|it| &it.neighbors);
        let all = neighbors.map(WorkloadItem::resource).chain(own);
        let owners =
            all.filter(|it| it.namespace == object.namespace && object.name.starts_with(&format!("{}-", it.name)));
        owners.max_by_key(|it| it.name.len())
    }
}

pub(super) fn news_panel(body: AnyView, is_ranked: bool, footer: Option<AnyView>) -> AnyView {
    view! {
        <section class="panel news" aria-label=tr("What is new")>
            <header>
                <h2>{tr("What is new")}</h2>
                {is_ranked.then(|| view! { <span class="dim">{tr("most telling first")}</span> })}
            </header>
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

fn check(check: &IncidentCheck) -> AnyView {
    // The translation of "Calls" is a verb.
    let label = match check.check {
        Check::Calls => tr("Called workloads"),
        other => tr(other.label()),
    };
    view! { <dt>{Icon::Check.view()} {label}</dt> <dd>{check.text.clone()}</dd> }
}

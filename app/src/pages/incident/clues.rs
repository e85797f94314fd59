//! The most telling facts and the checks that have found nothing, unless the cause is shown.

use super::{diagnosis::panel, graph::time_of_day};
use crate::{
    components::{
        format::{capitalize, plural},
        time::parse_time,
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    clue::{Check, IncidentCheck, IncidentClue},
    diagnosis::{Certainty, IncidentDiagnosis},
};

const MAX_REASONS: usize = 2;

pub(super) fn panels(diagnosis: &IncidentDiagnosis) -> Option<AnyView> {
    let (clues, checks) = (&diagnosis.clues, &diagnosis.ruled_out);
    if diagnosis.certainty == Some(Certainty::Shown) || (clues.is_empty() && checks.is_empty()) {
        return None;
    }
    let clues = (!clues.is_empty()).then(|| {
        let rows: Vec<_> = clues.iter().map(clue).collect();
        let note = tr("most telling first").into_any();
        panel(tr("What is new"), note, view! { <ol class="found">{rows}</ol> })
    });
    let checks = (!checks.is_empty()).then(|| {
        let rows: Vec<_> = checks.iter().map(check).collect();
        panel(tr("Ruled out"), ().into_any(), view! { <dl>{rows}</dl> })
    });
    Some(view! { <div class="clues">{clues} {checks}</div> })
}

fn clue(clue: &IncidentClue) -> AnyView {
    let reasons = clue.reasons.iter().take(MAX_REASONS);
    let reasons: Vec<_> = reasons
        .map(|reason| view! { <span class="tag">{tr(reason.text())}</span> " " })
        .collect();
    let count = (clue.count > 1).then(|| format!(", {}", plural(clue.count.into(), "occurrence", "occurrences")));
    let first = clue.first_time.as_deref().and_then(parse_time);
    let first = first.map(|at| view! { {tr(", first at ")} {time_of_day(at)} });
    view! {
        <li>
            <pre class="quote">{clue.text.clone()}</pre>
            <p class="dim">{reasons} {capitalize(&clue.source)} {count} {first}</p>
        </li>
    }
}

fn check(check: &IncidentCheck) -> AnyView {
    // The translation of "Calls" is a verb.
    let label = match check.check {
        Check::Calls => tr("Called workloads"),
        other => tr(other.label()),
    };
    view! { <dt>{label}</dt> <dd>{check.text.clone()}</dd> }
}

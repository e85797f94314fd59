//! The card with the finding of a model.
//!
//! A log can dictate what a model says, so its texts are never rendered as links or markup.

use super::investigation::{ROUTE, run_href};
use crate::{
    base::access::has_role,
    components::{
        details::figures::collapsed,
        form::{PostForm, hidden},
        incidents::fix,
        text::{
            link::{encode_segment, object_href, object_path, resource_link},
            time::{Ago, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    finding::{FindingQuote, ModelFinding},
    fix::{Fix, FixState, IncidentFixes},
    incident::IncidentItem,
    investigation::{IncidentInvestigations, Investigation, SAMPLE_MODEL},
    remark::Stance,
};

/// The number of words that the card shows without a click, including its English labels.
const MAX_OPEN_WORDS: usize = 80;
/// The header, the fold, the three buttons and their hint.
const FRAME_WORDS: usize = 26;
const STANCE_WORDS: usize = 7;
const UNVERIFIED_WORDS: usize = 6;
const CAPTION_WORDS: usize = 6;
/// A shorter start of a quote tells nothing.
const MIN_QUOTE_WORDS: usize = 6;

/// The number of words that are left for the parts that can be folded.
struct Room(usize);

impl Room {
    fn of(finding: &ModelFinding) -> Self {
        let stance = usize::from(finding.stance.is_some()) * STANCE_WORDS;
        let warning = usize::from(finding.quotes.is_empty()) * UNVERIFIED_WORDS;
        let cause = finding.cause.split_whitespace().count();
        Self(MAX_OPEN_WORDS.saturating_sub(FRAME_WORDS + stance + warning + cause))
    }

    /// Returns false, and takes nothing, if the text does not fit.
    fn take(&mut self, text: &str) -> bool {
        let left = self.0.checked_sub(text.split_whitespace().count());
        self.0 = left.unwrap_or(self.0);
        left.is_some()
    }

    /// Returns the start of a quote that fits together with its caption.
    fn take_quote(&mut self, text: &str) -> Option<String> {
        let words: Vec<_> = text.split_whitespace().collect();
        let count = words.len().min(self.0.checked_sub(CAPTION_WORDS)?);
        if count < words.len().min(MIN_QUOTE_WORDS) {
            return None;
        }
        self.0 -= CAPTION_WORDS + count;
        if count == words.len() {
            return Some(text.to_owned());
        }
        Some(format!("{}…", words[..count].join(" ")))
    }
}

/// Renders the newest finding. It is folded if a person calls it wrong, or states another cause.
pub(super) fn on_incident(
    incident: &IncidentItem,
    runs: &IncidentInvestigations,
    fixes: &IncidentFixes,
) -> Option<AnyView> {
    let run = &runs.leading(&fixes.items)?;
    let finding = run.finding.as_ref()?;
    let stated = incident.correction.as_ref().and_then(|it| it.cause.as_deref());
    let is_stated = stated.is_some();
    // The page already shows a confirmed finding as the actual cause.
    let cause = (stated != Some(finding.cause.as_str())).then(|| sentence(finding));
    let is_wrong = finding.verdict.as_ref().is_some_and(|it| !it.correct);
    let stance = finding.stance.as_ref().map(|stance| {
        if stance.opposes {
            view! { <p class="warn objection"><a href="#fix" rel="external">{tr("The model advises against the waiting fix.")}</a></p> }
        } else {
            view! { <p>{tr("The model supports the waiting fix.")}</p> }
        }
    });
    let mut room = Room::of(finding);
    let review = if is_wrong {
        None
    } else {
        review_button(run, finding, fixes, &mut room)
    };
    let steps = Some(view! { <a class="go" href=run_href(run)>{tr("All steps")}</a> });
    let (open, rest) = words(run, finding, room);
    let rest =
        (!rest.is_empty()).then(|| collapsed(tr("Whole finding"), view! { <div class="stack tight">{rest}</div> }));
    let body = view! { {open} {rest} {buttons(run, finding, review, is_stated)} };
    if is_wrong {
        let card = card(run, finding, steps, view! { {cause} {stance} {body} });
        return Some(collapsed(tr("A model's finding, marked as wrong"), card));
    }
    if is_stated && finding.verdict.is_none() {
        let body = view! { {cause} {body} };
        return Some(view! { {stance} {collapsed(tr("A model's finding"), card(run, finding, steps, body))} });
    }
    Some(card(run, finding, steps, view! { {cause} {stance} {body} }))
}

/// Renders the whole finding, for the page of its run.
pub(crate) fn on_run(run: &Investigation) -> Option<AnyView> {
    let finding = run.finding.as_ref()?;
    let stance = finding.stance.as_ref().map(|stance| {
        let (class, text) = if stance.opposes {
            ("warn objection", tr("The model advised against the fix that was waiting."))
        } else {
            ("", tr("The model supported the fix that was waiting."))
        };
        view! { <p class=class><a class="go" href=object_href("/remediations", &run.namespace, &stance.fix)>{text}</a></p> }
    });
    let (open, rest) = words(run, finding, Room(usize::MAX));
    Some(card(
        run,
        finding,
        None,
        view! { {sentence(finding)} {stance} {open} {rest} {buttons(run, finding, None, false)} },
    ))
}

fn sentence(finding: &ModelFinding) -> AnyView {
    if finding.hidden {
        view! { <p class="dim">{tr("Its words can quote logs, so they need the operator role.")}</p> }
    } else {
        view! { <p class="sentence">{finding.cause.clone()}</p> }
    }
}

fn card(run: &Investigation, finding: &ModelFinding, link: Option<AnyView>, body: AnyView) -> AnyView {
    let title = tr("A model's finding");
    let origin = if run.model == SAMPLE_MODEL {
        view! { <span class="tag">{tr("Sample")}</span> }
    } else {
        view! { {run.model.clone()} " · " <Ago at=run.ended_at.as_deref().unwrap_or(&run.started_at) /> }
    };
    let standing = match &finding.verdict {
        Some(verdict) if verdict.correct => tr_format!("confirmed by {}", verdict.by),
        Some(verdict) => tr_format!("marked as wrong by {}", verdict.by),
        None => tr("can be wrong").to_owned(),
    };
    view! {
        <section class="panel model-finding" aria-label=title>
            <header><h2>{title}</h2> <span class="dim">{origin} " · " {standing}</span> {link}</header>
            <div class="body stack tight">{body}</div>
        </section>
    }
}

/// Returns the parts below the cause: those that fit, and the others.
fn words(run: &Investigation, finding: &ModelFinding, mut room: Room) -> (Vec<AnyView>, Vec<AnyView>) {
    let (mut open, mut rest) = (Vec::new(), Vec::new());
    if finding.hidden {
        return (open, rest);
    }
    if let Some(stance) = &finding.stance {
        let label = tr("On that fix");
        let reason = labelled(label, &stance.reason);
        if stance.opposes && room.take(&format!("{label} {}", stance.reason)) {
            open.extend(reason);
        } else {
            rest.extend(reason);
        }
    }
    for quote in &finding.quotes {
        let start = room.take_quote(&quote.text);
        if let Some(start) = &start {
            open.push(quoted(run, quote, start));
        }
        if !quote.full.is_empty() {
            rest.push(quoted(run, quote, &quote.full));
        } else if start.as_ref() != Some(&quote.text) {
            rest.push(quoted(run, quote, &quote.text));
        }
    }
    if finding.quotes.is_empty() {
        open.push(view! { <p class="warn">{tr("Unverified: no quote supports this finding.")}</p> });
    }
    if finding.rejected_quotes > 0 {
        let text = tr_format!(
            "Quotes left out, because the model was given no such text: {}",
            finding.rejected_quotes
        );
        let parts = if room.take(&text) { &mut open } else { &mut rest };
        parts.push(view! { <p class="warn">{text}</p> });
    }
    rest.extend(details(finding));
    (open, rest)
}

fn details(finding: &ModelFinding) -> Vec<AnyView> {
    let fix = finding.suggestion.as_ref();
    let parts = [
        finding
            .object
            .as_ref()
            .map(|object| view! { <p><b>{tr("Object")} ": "</b> {resource_link(object)}</p> }),
        labelled(tr("Only inferred"), &finding.inferred),
        labelled(tr("Advice"), &finding.advice),
        fix.and_then(|fix| labelled(tr("Its fix"), &fix.summary)),
        fix.and_then(|fix| labelled(tr("Reason"), &fix.reason)),
        labelled(tr("Its fix is refused"), &finding.refused_suggestion),
        labelled(tr("Whole answer"), &finding.text),
    ];
    parts.into_iter().flatten().collect()
}

fn labelled(label: &'static str, text: &str) -> Option<AnyView> {
    (!text.is_empty()).then(|| view! { <p><b>{label} ": "</b> {text.to_owned()}</p> })
}

/// Links to the stored step, because a live log may no longer have the line.
fn quoted(run: &Investigation, quote: &FindingQuote, text: &str) -> AnyView {
    let target = match quote.step {
        Some(step) => format!("{}#step-{step}", run_href(run)),
        None => object_href("/incidents", &run.namespace, &run.incident) + "?tab=evidence",
    };
    let is_log = matches!(quote.tool.as_deref(), Some("read_logs" | "search_logs"));
    let source = match (quote.step, &quote.subject) {
        (None, _) => tr("Facts of the incident").to_owned(),
        (Some(_), Some(subject)) if is_log => tr_format!("Log of {}", subject),
        (Some(step), Some(subject)) => format!("{}, {subject}", tr_format!("Step {}", step)),
        (Some(step), None) => tr_format!("Step {}", step),
    };
    view! {
        <figure>
            <pre class="quote">{text.to_owned()}</pre>
            <figcaption class="dim"><a class="go" href=target rel="external">{source}</a> " · " {tr("quote verified")}</figcaption>
        </figure>
    }
}

/// Returns None once the suggestion is a fix, and while the incident accepts none.
fn review_button(
    run: &Investigation,
    finding: &ModelFinding,
    fixes: &IncidentFixes,
    room: &mut Room,
) -> Option<AnyView> {
    let suggestion = finding.suggestion.as_ref()?;
    let is_proposed = |fix: &Fix| {
        // The earlier proposals of the run have its remark, too.
        let is_of_finding =
            fix.proposed_at.as_deref().and_then(parse_time) >= run.ended_at.as_deref().and_then(parse_time);
        is_of_finding
            && !matches!(fix.state, FixState::Withdrawn | FixState::Expired | FixState::Refused)
            && fix.stances_of(&run.name).any(|it| it == Stance::Suggests)
    };
    if fixes.items.iter().any(is_proposed) || !fix::accepts_proposal(fixes) {
        return None;
    }
    let label = if room.take(&suggestion.summary) {
        tr_format!("Review its fix: {}", suggestion.summary)
    } else {
        tr("Review its fix").to_owned()
    };
    Some(form(
        run,
        "fix",
        "#fix",
        view! { <button class="btn go" type="submit">{label}</button> },
    ))
}

fn buttons(run: &Investigation, finding: &ModelFinding, review: Option<AnyView>, is_stated: bool) -> Option<AnyView> {
    if finding.hidden || !has_role(Role::Operator, &run.namespace) {
        return None;
    }
    let button = |verdict: &str, label: &'static str| {
        form(
            run,
            "verdict",
            "",
            view! { {hidden("verdict", verdict)} <button class="btn" type="submit">{label}</button> },
        )
    };
    if finding.verdict.is_some() {
        return Some(view! { <div class="acts">{review} {button("none", tr("Take the verdict back"))}</div> });
    }
    let publishes = !is_stated && !run.has_read_source;
    let hint = publishes.then(|| view! { <p class="dim">{tr("Confirming publishes this cause.")}</p> });
    Some(view! {
        <div class="acts">{review} {button("correct", tr("This is the cause"))} {button("wrong", tr("Wrong"))} {hint}</div>
    })
}

/// Posts to a route of the run, and opens the incident at `fragment`.
fn form(run: &Investigation, verb: &str, fragment: &str, controls: AnyView) -> AnyView {
    let route = format!("{ROUTE}/{}/{verb}", encode_segment(&run.name));
    let page = format!(
        "/incidents/{}/{}{fragment}",
        encode_segment(&run.namespace),
        encode_segment(&run.incident)
    );
    PostForm::new(&object_path("/incidents", &run.namespace, &run.incident, &route))
        .then(&page)
        .view(controls)
}

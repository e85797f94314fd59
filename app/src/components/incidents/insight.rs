//! The analysis of an incident by a language model.

use crate::{
    components::{
        details::{action::parameters, figures::collapsed},
        text::{
            format::{action_label, format_certainty},
            link::{href, name_link},
            time::Ago,
        },
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    insight::{InsightItem, RULES_PROVIDER, SuggestedAction},
};

/// The model's choice among the runbooks.
#[derive(Debug, Eq, PartialEq)]
enum RunbookChoice {
    Approved(String),
    Rejected,
}

pub(crate) fn insight_panel(insight: InsightItem) -> AnyView {
    let heading = match insight.provider.as_str() {
        RULES_PROVIDER => tr("Cause"),
        _ => tr("AI insight"),
    };
    let model = format!("{} / {}", insight.provider, insight.model);
    let title = view! { <h2>{heading} {name_link("/insights", &insight.namespace, &insight.name)}</h2> };
    if insight.generated_at.is_none() {
        return view! {
            <section class="panel">
                <header>
                    {title}
                    <span class="dim">{model}</span>
                </header>
                <p class="body dim">{tr("Analysis requested ")} <Ago at=insight.creation_timestamp /> {tr(", not finished yet.")}</p>
            </section>
        };
    }
    let (analysis, runbook) = split_runbook_choice(&insight.analysis);
    let sections = [
        (tr("Log analysis"), insight.log_analysis),
        (tr("Metrics"), insight.metrics_context),
        (tr("Source code"), insight.source_code_context),
        (tr("GitOps"), insight.git_ops_context),
        (tr("Cascade analysis"), insight.cascade_analysis),
        (tr("Predicted blast radius"), insight.blast_radius_prediction),
    ];
    let sections = sections
        .into_iter()
        .filter(|(_, text)| !text.is_empty())
        .map(|(label, text)| collapsed(label, view! { <p class="pre">{text}</p> }));
    let recommendations = insight.recommendations.into_iter();
    let recommendations = recommendations.map(|text| view! { <li>{text}</li> });
    let actions = insight.suggested_actions.into_iter().map(suggested_action);
    view! {
        <section class="panel">
            <header>
                {title}
                <span class="dim">{format_certainty(insight.certainty, insight.confidence.0)} ", " {model}</span>
            </header>
            <div class="body prose">
                {(insight.provider == RULES_PROVIDER).then(|| view! {
                    <p class="dim">{tr("This copy is not verified. Take commands from the page of the incident.")}</p>
                })}
                <p class="pre">{analysis}</p>
                {runbook.map(runbook_line)}
                {(recommendations.len() > 0)
                    .then(|| view! { <h3>{tr("Recommendations")}</h3> <ul class="bullets">{recommendations.collect_view()}</ul> })}
                {(actions.len() > 0)
                    .then(|| view! { <h3>{tr("Suggested actions")}</h3> <ul class="suggested">{actions.collect_view()}</ul> })}
                {sections.collect_view()}
            </div>
        </section>
    }
}

/// Links to a search, because the model gives no namespace.
fn runbook_line(choice: RunbookChoice) -> AnyView {
    match choice {
        RunbookChoice::Approved(name) => {
            let search = href(&Query::default().with("q", &name).on("/runbooks"));
            view! { <p class="dim">{tr("Selected runbook: ")} <a class="go mono" href=search>{name}</a></p> }
        }
        RunbookChoice::Rejected => view! { <p class="dim">{tr("No runbook matches this incident.")}</p> },
    }
}

/// Separates the line about runbooks, which is meant for the operator, from the analysis.
fn split_runbook_choice(text: &str) -> (String, Option<RunbookChoice>) {
    let mut choice = None;
    let mut analysis = Vec::new();
    for line in text.lines() {
        if let Some(name) = line.trim().strip_prefix("RUNBOOK_APPROVED:") {
            choice = Some(RunbookChoice::Approved(name.trim().to_owned()));
        } else if line.trim().starts_with("RUNBOOK_REJECTED") {
            choice = Some(RunbookChoice::Rejected);
        } else {
            analysis.push(line);
        }
    }
    (analysis.join("\n").trim().to_owned(), choice)
}

fn suggested_action(action: SuggestedAction) -> AnyView {
    view! {
        <li>
            <h4>{action.name} " " <span class="faint">{action_label(&action.action)}</span></h4>
            {(!action.description.is_empty()).then(|| view! { <p class="dim">{action.description}</p> })}
            {(!action.params.is_empty()).then(|| parameters(action.params))}
        </li>
    }
}

#[cfg(test)]
mod tests {
    use super::{RunbookChoice, split_runbook_choice};

    #[test]
    fn runbook_choice_is_separated_from_analysis() {
        let (analysis, choice) = split_runbook_choice("The cache grew.\nRUNBOOK_APPROVED: oom-raise-memory\n");
        assert_eq!(analysis, "The cache grew.");
        assert_eq!(choice, Some(RunbookChoice::Approved("oom-raise-memory".into())));
    }
}

//! AI insights: what a model found out about an incident.

use super::{Cell, KindView, ObjectView, WIDE_NUMBER, convert, incident, lists_of_incident};
use crate::{
    components::{
        details::field::{date, faint, mono, plain},
        incidents::insight::insight_panel,
        text::format::{format_percent, plural},
    },
    tr, tr_format,
};
use leptos::prelude::*;
use opsdeck_api::insight::{INSIGHTS, InsightItem};

pub(super) static VIEW: KindView = KindView {
    row: |item, _| convert(item).map(row),
    page: |object, _| convert(&object.spec).map(page),
    empty_hint: "The page of an incident shows its cause, and the explanation of a model if one is configured.",
    ..KindView::new(&INSIGHTS, "AI insight", "AI insights")
};

fn row(item: InsightItem) -> Vec<Cell> {
    let incident = incident(&item.namespace, &item.issue_ref, None);
    vec![
        Cell::link("Insight", mono(&item.name)).detail(plain(&item.analysis)),
        Cell::new("Incident", "issueRef", "c-for c-wide", incident),
        Cell::new("Model", "model", "c-fact", plain(&item.model)).detail(plain(&item.provider)),
        Cell::new("Confidence", "confidence", "c-fact num", confidence(&item)),
        Cell::number("Suggested actions", "", item.suggested_actions.len() as f64).class(WIDE_NUMBER),
        Cell::age(&item.creation_timestamp),
    ]
}

fn page(item: InsightItem) -> ObjectView {
    ObjectView {
        summary: summary(&item),
        facts: vec![
            ("Incident", incident(&item.namespace, &item.issue_ref, None)),
            ("Provider", plain(&item.provider)),
            ("Model", plain(&item.model)),
            ("Confidence", confidence(&item)),
            ("Requested", date(&item.creation_timestamp)),
            ("Finished", item.generated_at.as_deref().and_then(date)),
        ],
        related: lists_of_incident(&item.issue_ref),
        body: Some(insight_panel(item)),
        ..ObjectView::default()
    }
}

fn confidence(item: &InsightItem) -> Option<AnyView> {
    match item.generated_at {
        Some(_) => plain(&format_percent(item.confidence.0)),
        None => Some(faint(tr("pending"))),
    }
}

fn summary(item: &InsightItem) -> String {
    if item.generated_at.is_none() {
        return tr("The analysis was requested and is not finished.").to_owned();
    }
    let actions = item.suggested_actions.len() as u64;
    tr_format!(
        "Analysis with {} confidence, {} and {}.",
        format_percent(item.confidence.0),
        plural(item.recommendations.len() as u64, "recommendation", "recommendations"),
        plural(actions, "suggested action", "suggested actions")
    )
}

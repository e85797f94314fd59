//! Chooses the incidents that the model explains without a person's request.

use super::{Explainer, current_id, selection};
use crate::{
    Name,
    runtime::{Context, Failure},
};
use jiff::Timestamp;
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    incidents::explanations::{self, ExplanationRecord, budget, explanation, pending},
};
use opsdeck_resources::{Issue, Kind};
use opsdeck_store::{
    catalog::{Catalog, Snapshot},
    source::BoxError,
};
use std::sync::Arc;

/// Stores one request, if one is due, no other automatic one is pending, and the budget allows it.
pub(super) async fn request(explainer: &Explainer, context: &Context) -> Result<(), Failure> {
    let (snapshot, now) = (&context.catalog.snapshot(), context.now());
    let mut issues = selection::candidates(snapshot, now);
    issues.retain(|issue| explainer.settings.explains_all || explanation::lacks_cause(issue, now));
    let is_awaited = |issue: &&Arc<Issue>| pending(issue, now).is_some_and(|record| record.requested_by.is_none());
    // Without all plans, the id would lack the tried fixes.
    if !context.is_current(&[Kind::RemediationPlan]) || issues.iter().any(is_awaited) {
        return Ok(());
    }
    // The questions about one namespace must leave tokens for the automatic runs of the others.
    if explainer.settings.starts_runs {
        let (usage, daily_tokens) = (explainer.budget.last_read(), explainer.settings.daily_tokens);
        issues.retain(|issue| {
            usage
                .used_share(&budget::Account::new(issue, true), daily_tokens, now)
                .is_none()
        });
    }
    let Some((issue, id)) = next_unasked(issues, snapshot, &context.catalog, now) else {
        return Ok(());
    };
    let tokens = explainer.question(issue, &context.catalog).max_tokens();
    let limit = budget::automatic_limit(explainer.settings.daily_tokens);
    // The first check saves a read in each round while the budget is used up.
    if !explainer.budget.last_read().allows(tokens, limit, now)
        || !explainer.budget.read().await.allows(tokens, limit, now)
    {
        return Ok(());
    }
    let plan = explanations::request(issue, &ExplanationRecord::new(&id, explainer.model.name(), None, now));
    let plan = plan.map_err(BoxError::from)?;
    let (by, action) = (
        Author::Controller(Name::Explanations.as_str()),
        AuditAction::ExplanationRequested,
    );
    context.writer.apply(issue.clone(), by, action, plan, now).await?;
    Ok(())
}

/// Returns the first incident whose present question was never asked, and the id of the question.
fn next_unasked<'a>(
    issues: Vec<&'a Arc<Issue>>,
    snapshot: &Snapshot,
    catalog: &Catalog,
    now: Timestamp,
) -> Option<(&'a Arc<Issue>, String)> {
    let ready = issues.into_iter().filter(|issue| is_ready(issue, snapshot, now));
    let mut questions = ready.map(|issue| (issue, current_id(issue, catalog)));
    questions.find(|(issue, id)| !explanations::was_asked(issue, id))
}

/// Returns whether an automatic question is due: the evidence is stored, and no result is awaited.
fn is_ready(issue: &Issue, snapshot: &Snapshot, now: Timestamp) -> bool {
    let has_evidence = snapshot.insight_of(issue).is_some();
    has_evidence && pending(issue, now).is_none() && !selection::awaits_fix(issue, snapshot)
}

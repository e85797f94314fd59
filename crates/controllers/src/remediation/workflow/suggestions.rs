//! Turns the suggestions of a run into proposals.

use super::{FixError, Workflow, refuse};
use crate::investigations::StoredRun;
use opsdeck_api::{Phrase, finding::SuggestedFix, phrase, remark::Stance};
use opsdeck_domain::fixes::{FixState, FixSubject, Plan, Proposed, choices::Choice, incident::Incident, proposal};
use opsdeck_resources::{Issue, Typed as _};

const NO_SUGGESTION: &str = "This investigation suggests no fix. Propose one yourself.";
const JUDGED_WRONG: &str = "This finding is marked as wrong. Take that back to review its fix.";

impl Workflow<'_> {
    /// Returns the fixes that a model can choose by name.
    pub fn choices(&self, issue: &Issue) -> Vec<Choice> {
        self.incident(&FixSubject::Incident(issue), &self.store.plans(&self.snapshot()))
            .choices()
    }

    /// Stores the proposal of a run's last step. Like an agent, a run replaces no proposal that a
    /// person backs.
    pub(crate) async fn propose_for_run(
        &self,
        issue: &Issue,
        stored: &StoredRun,
        suggested: &SuggestedFix,
    ) -> Result<Plan, FixError> {
        let refusal = |incident: &Incident<'_>| proposal::refusal(incident, true);
        self.propose_suggestion(issue, stored, suggested, &stored.run.step_id(), refusal, |_| Ok(()))
            .await
    }

    /// Proposes the suggestion of a finding. A repeated call returns the same plan, unless that has
    /// ended without a decision. `confirm` can stop a new proposal.
    pub async fn review_suggestion<E: From<FixError>>(
        &self,
        issue: &Issue,
        stored: &StoredRun,
        confirm: impl Fn(&Proposed) -> Result<(), E>,
    ) -> Result<Plan, E> {
        let finding = stored.run.finding.as_ref();
        let suggested = finding.and_then(|it| it.suggestion.as_ref());
        let suggested = suggested.ok_or_else(|| FixError::NotPossible(NO_SUGGESTION.into()))?;
        refuse(stored.run.is_judged_wrong().then_some(JUDGED_WRONG))?;

        self.store.try_refresh().await;
        let mark = &format!("{}{}", stored.run.started_at, proposal::REVIEWED_SUFFIX);
        // This is asked again if a simultaneous request has taken the name of the plan.
        let refusal = |incident: &Incident<'_>| match marked(incident, mark) {
            Some(plan) => Some(phrase!("the fix is proposed already, as {}", plan.object.name())),
            None => proposal::refusal(incident, false),
        };
        let proposed = self
            .propose_suggestion(issue, stored, suggested, mark, refusal, confirm)
            .await;
        let plans = self.store.plans(&self.snapshot());
        proposed.or_else(|error| marked(&self.incident(&FixSubject::Incident(issue), &plans), mark).ok_or(error))
    }

    async fn propose_suggestion<E: From<FixError>>(
        &self,
        issue: &Issue,
        StoredRun { object, run }: &StoredRun,
        suggested: &SuggestedFix,
        mark: &str,
        refusal: impl Fn(&Incident<'_>) -> Option<Phrase>,
        confirm: impl Fn(&Proposed) -> Result<(), E>,
    ) -> Result<Plan, E> {
        let propose = |incident: &Incident<'_>| -> Result<Proposed, E> {
            refuse(self.obstacle(incident).or_else(|| refusal(incident)))?;
            let proposal = proposal::by_model(suggested, &run.model, mark, self.caller, incident);
            let proposal = proposal.map_err(|invalid| FixError::NotPossible(invalid.message))?;
            confirm(&proposal)?;
            Ok(proposal)
        };
        let opinion = run.opinion(object.name(), object.namespace(), Stance::Suggests, &suggested.reason);
        self.create_plan(&FixSubject::Incident(issue), Some(&opinion), propose)
            .await
    }
}

fn marked(incident: &Incident<'_>, mark: &str) -> Option<Plan> {
    let latest = incident
        .plans()
        .rfind(|plan| plan.record.proposal.run.as_deref() == Some(mark));
    latest
        .filter(|plan| {
            !matches!(
                plan.record.state(),
                FixState::Withdrawn | FixState::Expired | FixState::Refused
            )
        })
        .cloned()
}

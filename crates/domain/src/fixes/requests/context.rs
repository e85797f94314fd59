//! The objects that an approval request refers to.

use super::{operator::changed_plan::without_outdated_approvals, plan_hash::current_hash};
use crate::{
    approvals::{
        evaluate::{Evaluation, votes},
        part::{ANY_SEVERITY, Part, severities_of},
        terms::{Evidence, Terms, requires_sign_in},
        vote::{NewVote, VoteError},
    },
    fixes::{FixRecord, signature},
    storage::planned_write::PlannedWrite,
};
use jiff::Timestamp;
use opsdeck_resources::{
    AIInsight, ActionType, ApprovalMode, ApprovalPolicy, ApprovalRequest, ApprovalState, ChaosExperiment, Deployment,
    Issue, RemediationPlan, ResourceRef, Severity, Typed as _,
};

/// The objects that an approval request refers to. Missing objects are `None`.
#[derive(Clone, Debug, Default)]
pub struct ApprovalContext<'a> {
    pub policy: Option<&'a ApprovalPolicy>,
    /// The policies of Opsdeck's namespace, if the request lies in another one.
    pub floor: Vec<&'a ApprovalPolicy>,
    pub issue: Option<&'a Issue>,
    pub plan: Option<&'a RemediationPlan>,
    pub insight: Option<&'a AIInsight>,
    pub experiment: Option<&'a ChaosExperiment>,
    /// The votes in the record of that experiment, if Opsdeck runs it.
    pub drill: Option<Evaluation>,
    /// The affected workload, if it is a Deployment.
    pub deployment: Option<&'a Deployment>,
}

impl<'a> ApprovalContext<'a> {
    /// Evaluates a request. That of a fix only repeats its record, so the record is evaluated.
    pub fn evaluate(&self, request: &ApprovalRequest) -> Evaluation {
        let record = self
            .fix_record(request)
            .filter(|_| crate::storage::object::is_managed(request));
        if let Some(evaluation) = record
            .and_then(|record| record.evaluation())
            .or_else(|| self.drill.clone())
        {
            return evaluation;
        }
        let request = &*without_outdated_approvals(request, self);
        let created = request.created().unwrap_or(Timestamp::UNIX_EPOCH);
        let evaluate = |terms: &Terms| Evaluation::new(terms, votes(request), created);
        let mut terms = self.terms(request);
        match request.current_state() {
            ApprovalState::Pending => terms = self.raised_to_floor(terms, request),
            // A decision is final, also one from before the requirement, or by the operator.
            ApprovalState::Approved => terms.requires_sign_in &= evaluate(&terms).has_quorum(),
            _ => {}
        }
        evaluate(&terms)
    }

    /// Returns the terms of a request that names its own rule, as those of the ChatCLI operator do.
    /// Without that rule, it has no change window and no automatic approval.
    fn terms(&self, request: &ApprovalRequest) -> Terms {
        let spec = &request.spec;
        let mut rules = self.policy.iter().flat_map(|policy| &policy.spec.rules);
        let rule = rules.find(|rule| rule.name == spec.rule_name);
        let of_rule = self.policy.zip(rule);
        let of_rule = of_rule.map(|(policy, rule)| Terms::of_rule(policy, rule, request.namespace()));
        let is_automatic = rule.zip(self.issue).is_some_and(|(rule, issue)| {
            rule.auto_approve_conditions.is_some() && evidence(request, &severities_of(issue)).satisfies(rule)
        });
        Terms {
            required: match rule.map(|rule| &rule.mode) {
                Some(ApprovalMode::Auto | ApprovalMode::Manual) => 1,
                _ => spec.required_approvers.max(1),
            },
            timeout_minutes: spec.timeout_minutes,
            allows_automatic: is_automatic,
            requires_sign_in: requires_sign_in(request) || self.policy.is_some_and(requires_sign_in),
            ..of_rule.unwrap_or_default()
        }
    }

    /// Returns the write that adds a vote to the request.
    pub fn record(&self, vote: &NewVote, request: &ApprovalRequest, now: Timestamp) -> Result<PlannedWrite, VoteError> {
        let request = &*without_outdated_approvals(request, self);
        vote.record_with(request, self.evaluate(request), current_hash(request, self), now)
    }

    /// The author of a request chooses its incident, so the rules of every severity apply if it has
    /// none.
    fn raised_to_floor(&self, mut terms: Terms, request: &ApprovalRequest) -> Terms {
        let spec = &request.spec;
        let severities = &self.issue.map_or_else(|| ANY_SEVERITY.to_vec(), severities_of);
        let evidence = evidence(request, severities);
        let actions = spec.requested_actions.iter().map(|action| &action.action);
        for action in actions.chain(spec.requested_actions.is_empty().then_some(&ActionType::Custom)) {
            for severity in severities {
                let part = Part {
                    action,
                    kind: self.target().map_or("", |target| &target.kind),
                    namespace: self.target().map_or(request.namespace(), |target| &target.namespace),
                    severity,
                };
                for policy in &self.floor {
                    let Some(rule) = part.rule(policy) else { continue };
                    terms = terms.and(Terms {
                        timeout_minutes: spec.timeout_minutes,
                        allows_automatic: evidence.satisfies(rule),
                        ..Terms::of_rule(policy, rule, request.namespace())
                    });
                }
            }
        }
        terms
    }

    /// Returns the unverified record of the fix that the request belongs to.
    pub fn fix_record(&self, request: &ApprovalRequest) -> Option<FixRecord> {
        let record = signature::unverified(self.plan?)?;
        (record.approval.as_ref()?.request == request.name()).then_some(record)
    }

    /// Returns the affected resource: the target of the chaos experiment, else that of the
    /// incident.
    pub fn target(&self) -> Option<&'a ResourceRef> {
        let experiment = self.experiment.map(|experiment| &experiment.spec.target);
        experiment
            .or(self.issue.map(|issue| &issue.spec.resource))
            .filter(|resource| !resource.name.is_empty())
    }
}

fn evidence<'a>(request: &ApprovalRequest, severities: &'a [Severity]) -> Evidence<'a> {
    let given = request.spec.evidence.as_deref();
    Evidence {
        severities,
        confidence: given.map_or(0.0, |given| given.ai_confidence),
        success_rate: given.map_or(0.0, |given| given.historical_success_rate),
    }
}

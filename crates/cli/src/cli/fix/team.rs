//! Respects the freezes and rejections of a server in the cluster, and tells it about the changes.

use super::output::Output;
use jiff::Timestamp;
use opsdeck_diagnosis::{Finding, Remark, ResourceRef};
use opsdeck_domain::fixes::{Plan, Settings, freeze_of, incident::Incident, view};
use opsdeck_remediation::PreparedFix;
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::fixes::installation::{FreezeState, Installation, UnreadableFreezes};
use std::slice;

pub(super) const STOPPED_BY_FREEZE: &str = "To apply the fix despite the freeze, add --ignore-freeze.";
const UNKNOWN_FREEZES: &str = "Opsdeck seems to run in this cluster, but you cannot read whether it has frozen \
                               fixes. See Settings in its dashboard, or use opsdeck approve.";
const UNKNOWN_REJECTIONS: &str = "You cannot read whether somebody has rejected this fix on the server.";

/// Has no effect without an installation.
#[derive(Debug)]
pub(super) struct Team(pub Option<Installation>);

/// The decisions of the team that can stop a fix.
#[derive(Debug)]
pub(super) struct Decisions {
    pub freeze: Result<FreezeState, UnreadableFreezes>,
    /// The rejected fixes that have a part of the same change. None if the user cannot read them.
    pub rejected: Option<Vec<Plan>>,
}

/// Writes the reports about one fix.
#[derive(Debug)]
pub(super) struct Reporter<'a> {
    installation: Option<&'a Installation>,
    object: &'a ResourceRef,
    /// Kept, because the incident can end before the proof.
    incident: Option<Issue>,
    output: Output,
}

// === impl Decisions ===

impl Decisions {
    /// Describes the freeze, or a failure that could hide one.
    pub(super) fn describe_freeze(&self) -> Option<String> {
        let text = match &self.freeze {
            Ok(FreezeState::Frozen { freeze, origin }) => {
                let namespace = freeze.namespace.as_deref().unwrap_or_default();
                format!("{} ({origin})", freeze_of(slice::from_ref(freeze), namespace)?)
            }
            Ok(FreezeState::Free | FreezeState::Unknown) => return None,
            Err(error) => error.to_string(),
        };
        Some(view::masked(&text))
    }

    /// Returns the remark about a recent rejection of the same change.
    pub(super) fn rejection(&self, problem: &Finding, fix: &PreparedFix) -> Option<Remark> {
        let settings = Settings::default();
        let incident = Incident {
            namespace: &problem.resource.namespace,
            all_plans: self.rejected.as_deref()?,
            ..Incident::without_subject(&settings, None, Timestamp::now())
        };
        incident.rejection_remark(fix)
    }
}

// === impl Team ===

impl Team {
    pub(super) async fn decisions(&self, problem: &Finding, fix: &PreparedFix) -> Decisions {
        let Some(installation) = &self.0 else {
            return Decisions {
                freeze: Ok(FreezeState::Free),
                rejected: Some(Vec::new()),
            };
        };
        let changed = fix.operations.iter().map(|operation| &operation.object.namespace);
        let namespaces = changed
            .chain([&problem.resource.namespace])
            .map(String::as_str)
            .collect();
        let mut rejected = installation.rejected_plans(&stored(&problem.resource)).await.ok();
        if let Some(plans) = &mut rejected {
            plans.retain(|plan| plan.record.shares_change(fix));
        }
        Decisions {
            freeze: installation.freeze(&namespaces).await,
            rejected,
        }
    }

    /// Returns the warnings about a freeze, unknown decisions and a waiting approval.
    pub(super) async fn warnings(&self, problem: &Finding, decisions: &Decisions) -> Vec<String> {
        let mut warnings = Vec::from_iter(decisions.describe_freeze());
        if matches!(decisions.freeze, Ok(FreezeState::Unknown)) {
            warnings.push(UNKNOWN_FREEZES.to_owned());
        }
        if decisions.rejected.is_none() {
            warnings.push(UNKNOWN_REJECTIONS.to_owned());
        }
        warnings.extend(self.waiting_approval(problem).await);
        warnings
    }

    async fn waiting_approval(&self, problem: &Finding) -> Option<String> {
        let installation = self.0.as_ref()?;
        let issue = installation.incident(&stored(&problem.resource)).await.ok()??;
        let (name, namespace) = (issue.name(), issue.namespace());
        let text =
            format!("A fix of this incident waits for approval on the server: opsdeck approve {name} -n {namespace}");
        installation.has_waiting_approval(&issue).await.ok()?.then_some(text)
    }

    pub(super) fn reporter<'a>(&'a self, problem: &'a Finding, output: Output) -> Reporter<'a> {
        Reporter {
            installation: self.0.as_ref(),
            object: &problem.resource,
            incident: None,
            output,
        }
    }
}

// === impl Reporter ===

impl Reporter<'_> {
    /// A failure does not stop the fix.
    pub(super) async fn report(&mut self, text: &str) {
        let Some(installation) = self.installation else {
            return;
        };
        let object = stored(self.object);
        if self.incident.is_none() {
            self.incident = installation.incident(&object).await.ok().flatten();
        }
        let result = match (
            installation.report(&object, self.incident.as_ref(), text).await,
            &self.incident,
        ) {
            (Ok(()), Some(issue)) => format!("Noted in the timeline of {}.", issue.name()),
            (Ok(()), None) => "Noted in the audit log. No open incident was found.".into(),
            (Err(error), _) => format!("Not noted in the incident's timeline, so tell your team: {error}"),
        };
        self.output.step(self.object, &result);
    }
}

/// Returns an object as an Issue names it.
fn stored(object: &ResourceRef) -> opsdeck_resources::ResourceRef {
    let ResourceRef {
        kind, namespace, name, ..
    } = object.clone();
    opsdeck_resources::ResourceRef { kind, name, namespace }
}

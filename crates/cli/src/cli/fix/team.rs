//! Respects the freezes of a server in the cluster, and tells it about the changes.

use super::output::Output;
use opsdeck_diagnosis::{Finding, ResourceRef};
use opsdeck_domain::fixes::{freeze_of, view};
use opsdeck_remediation::PreparedFix;
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::fixes::installation::{Freezes, Installation};

pub(super) const STOPPED_BY_FREEZE: &str = "To apply the fix despite the freeze, add --ignore-freeze.";
const UNKNOWN_FREEZES: &str = "Opsdeck seems to run in this cluster, but you cannot read whether it has frozen \
                               fixes. See Settings in its dashboard, or use opsdeck approve.";

/// Has no effect without an installation.
#[derive(Debug)]
pub(super) struct Team(pub Option<Installation>);

#[derive(Debug)]
pub(super) enum FreezeState {
    Free,
    /// The user may not read the freezes.
    Unknown,
    /// Holds the description of a freeze, or of a failure that could hide one.
    Frozen(String),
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

// === impl Team ===

impl Team {
    pub(super) async fn freeze(&self, problem: &Finding, fix: &PreparedFix) -> FreezeState {
        let Some(installation) = &self.0 else {
            return FreezeState::Free;
        };
        let changed = fix.operations.iter().map(|operation| &operation.object.namespace);
        let namespaces = changed
            .chain([&problem.resource.namespace])
            .map(String::as_str)
            .collect();
        let sources = installation.freezes(&namespaces).await;
        let freeze = sources.iter().find_map(|(source, freezes)| match freezes {
            Freezes::Read(freezes) => {
                let freeze = namespaces.iter().find_map(|namespace| freeze_of(freezes, namespace))?;
                Some(format!("{freeze} ({source})"))
            }
            Freezes::Failed(error) => Some(format!("The freezes in the {source} cannot be read: {error}.")),
            Freezes::Unknown => None,
        });
        let is_hidden = sources.is_empty() || sources.iter().any(|(_, it)| matches!(it, Freezes::Unknown));
        match freeze {
            Some(text) => FreezeState::Frozen(view::masked(&text)),
            None if is_hidden => FreezeState::Unknown,
            None => FreezeState::Free,
        }
    }

    /// Returns the warnings about a freeze and a waiting approval.
    pub(super) async fn warnings(&self, problem: &Finding, freeze: &FreezeState) -> Vec<String> {
        let freeze = match freeze {
            FreezeState::Free => None,
            FreezeState::Unknown => Some(UNKNOWN_FREEZES.to_owned()),
            FreezeState::Frozen(text) => Some(text.clone()),
        };
        freeze.into_iter().chain(self.waiting_approval(problem).await).collect()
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

//! Removes other namespaces from the objects and reports that a limited caller may see.
//!
//! A problem in one namespace can affect others, so its incident names their objects. The stored
//! objects keep these names for cluster-wide callers. Each function for a stored object returns a
//! copy that is limited to the namespace of the object, or None if the object is so already.

mod diagnosis;
mod responses;

pub(crate) use self::diagnosis::limited;
pub use self::{
    diagnosis::{insight, members, report},
    responses::{diagnosis_status, fix, fix_settings},
};
use crate::{
    access::{audit::AuditAction, visibility::Visibility},
    incidents::{
        evidence::report::mentions,
        record::ending::{self, Ending},
    },
    masking::MASK,
};
use opsdeck_api::{ResourceRef, access::Scope};
use opsdeck_resources::{ApprovalRequest, AuditEvent, Issue, RemediationPlan, Typed};
use std::borrow::Cow;

/// Masks all that looks like an object outside the scope: `Deployment ***`. For texts whose objects
/// are not stored with them.
pub fn text<'a>(text: &'a str, scope: &Scope) -> Cow<'a, str> {
    mask_objects(text, None, scope)
}

/// Masks the objects outside the scope. `known` has the objects of the text, if they are stored.
fn mask_objects<'a>(text: &'a str, known: Option<&[ResourceRef]>, scope: &Scope) -> Cow<'a, str> {
    let (mut masked, mut end) = (String::new(), 0);
    for (object, place) in mentions::candidates(text) {
        if !includes(scope, &object) && known.is_none_or(|known| known.contains(&object)) {
            masked.extend([&text[end..place.start], MASK]);
            end = place.end;
        }
    }
    match end {
        0 => text.into(),
        _ => (masked + &text[end..]).into(),
    }
}

/// Masks the problem that has superseded an incident.
pub fn issue(issue: &Issue) -> Option<Issue> {
    let may_be_superseded = match ending::of_note(issue) {
        // Others can reopen and resolve a superseded incident, and leave its note.
        Ending::External => crate::incidents::record::origin::cause(issue).is_some(),
        ending => ending == Ending::Superseded,
    };
    let resolution = may_be_superseded.then_some(&issue.status.as_ref()?.resolution)?;
    let scope = scope_of(issue);
    names_foreign_object(resolution, &scope).then(|| {
        let mut copy = issue.clone();
        copy.status.get_or_insert_default().resolution = resolution.edited(|note| text(note, &scope).into_owned());
        copy
    })
}

/// Masks the side effects that the proof of a fix has found.
pub fn plan(plan: &RemediationPlan) -> Option<RemediationPlan> {
    let (status, scope) = (plan.status.as_ref()?, scope_of(plan));
    let steps = status.evidence.iter().map(|step| &step.data);
    let mut texts = steps.chain([&status.result, &plan.spec.strategy]);
    texts.any(|text| names_foreign_object(text, &scope)).then(|| {
        let mut copy = plan.clone();
        let status = copy.status.get_or_insert_default();
        let steps = status.evidence.iter_mut().map(|step| &mut step.data);
        mask(steps.chain([&mut status.result, &mut copy.spec.strategy]), &scope);
        copy
    })
}

/// Removes other namespaces from the blast radius.
pub fn approval(request: &ApprovalRequest) -> Option<ApprovalRequest> {
    let is_own = |namespace: &String| namespace == request.namespace();
    let namespaces = &request.spec.blast_radius.as_ref()?.affected_namespaces;
    (!namespaces.iter().all(is_own)).then(|| {
        let mut copy = request.clone();
        let radius = copy.spec.blast_radius.get_or_insert_default();
        radius.affected_namespaces.retain(is_own);
        radius.description.clear();
        copy
    })
}

/// Masks the resolutions and results that an audit event quotes, and the people of affected teams.
pub fn audit_event(event: &AuditEvent) -> Option<AuditEvent> {
    if AuditAction::of(event).is_some_and(AuditAction::is_of_affected_team) {
        let mut copy = event.clone();
        copy.spec.actor.name = MASK.into();
        copy.spec.details.clear();
        // They identify a person of single sign-on.
        copy.metadata.annotations = None;
        return Some(copy);
    }
    if event.spec.actor.kind == "user" {
        return None;
    }
    let scope = scope_of(event);
    let mut details = event.spec.details.values();
    details.any(|text| names_foreign_object(text, &scope)).then(|| {
        let mut copy = event.clone();
        mask(copy.spec.details.values_mut(), &scope);
        copy
    })
}

pub(crate) fn scope_of(object: &impl Typed) -> Scope {
    Scope::Namespaces(vec![object.namespace().to_owned()])
}

pub(crate) fn contains(scope: &Scope, kind: &str, namespace: &str, name: &str) -> bool {
    Visibility::of_object(kind, namespace, name).is_in(scope)
}

fn includes(scope: &Scope, object: &ResourceRef) -> bool {
    contains(scope, &object.kind, &object.namespace, &object.name)
}

fn names_foreign_object(text: &str, scope: &Scope) -> bool {
    mentions::candidates(text).any(|(object, _)| !includes(scope, &object))
}

pub(crate) fn mask<'a>(texts: impl IntoIterator<Item = &'a mut String>, scope: &Scope) {
    for original in texts {
        if let Cow::Owned(masked) = text(original, scope) {
            *original = masked;
        }
    }
}

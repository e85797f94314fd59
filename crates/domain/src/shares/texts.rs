//! The sentences of a share. They say what follows from the data of its own workloads.

use crate::incidents::evidence::members;
use opsdeck_api::{Phrase, member::IncidentMember, phrase};
use opsdeck_diagnosis::Cause;

const MAX_NAMED: usize = 3;

/// Returns false if the same change has reached these workloads, which their team can undo.
pub(super) fn has_outside_cause(members: &[IncidentMember]) -> bool {
    members.iter().all(|member| member.change.is_none())
}

/// Returns the workload that the share quotes: one that is still down, and whose data tell most.
pub(super) fn speaker(members: &[IncidentMember]) -> Option<&IncidentMember> {
    members.iter().min_by_key(|member| {
        let lacks = [member.detail.is_none(), member.calls.is_none(), member.error.is_none()];
        (member.recovered_at.is_some(), lacks)
    })
}

/// Describes the present state. The text of a workload is outdated once that has recovered.
pub(super) fn explanation(members: &[IncidentMember]) -> Phrase {
    let Some(speaker) = speaker(members) else {
        return Phrase::default();
    };
    let (name, namespace) = (&speaker.resource.name, &speaker.resource.namespace);
    let is_outside = has_outside_cause(members);
    let host = if is_outside { speaker.calls.as_ref() } else { None };
    if speaker.recovered_at.is_some() {
        return match host {
            Some(host) => phrase!("The calls of {name} to {host} failed, according to its own log."),
            None if is_outside => phrase!("A problem outside the namespace {namespace} affected these workloads."),
            None => phrase!("These workloads failed after a change."),
        };
    }
    if let Some(detail) = &speaker.detail {
        return detail.clone();
    }
    match host {
        Some(host) => phrase!("The calls of {name} to {host} fail, according to its own log."),
        None if members.iter().any(|member| member.recovered_at.is_some()) => {
            phrase!("Some of the affected workloads are still down.")
        }
        None => phrase!("A problem outside your namespaces affects these workloads."),
    }
}

/// Returns the way in which the workloads fail. It stays the same while they recover.
pub(super) fn cause(members: &[IncidentMember]) -> Cause {
    let known = members.iter().filter(|member| member.cause.is_some());
    let first = known.min_by_key(|member| member.detail.is_none());
    let name = first.and_then(|member| member.cause.as_deref());
    let mut all = Cause::ALL.iter().copied();
    all.find(|cause| Some(cause.name()) == name)
        .unwrap_or(Cause::DependencyUnavailable)
}

pub(super) fn title(members: &[IncidentMember], namespace: &str) -> Phrase {
    let names: Vec<_> = members.iter().map(|member| member.resource.name.as_str()).collect();
    if let Some(image) = members::common_image(members) {
        return match names[..] {
            [only] => phrase!("{image} broke {} in {namespace}", only),
            _ => phrase!("{image} broke {} workloads in {namespace}", names.len()),
        };
    }
    let workloads = if names.len() > MAX_NAMED {
        phrase!("{} workloads in {namespace}", names.len())
    } else {
        Phrase::verbatim(names.join(", "))
    };
    match cause(members) {
        // The title of this cause describes the dependency, and not its clients.
        Cause::DependencyUnavailable => phrase!("{}: a dependency fails", workloads),
        cause => phrase!("{}: {:tr}", workloads, cause.title()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_api::ResourceRef;

    fn members<const N: usize>(names: [&str; N]) -> [IncidentMember; N] {
        names.map(|name| IncidentMember {
            resource: ResourceRef::new("Deployment", "shop", name),
            ..IncidentMember::default()
        })
    }

    #[test]
    fn recovered_workload_explains_nothing() {
        let mut members = members(["cart", "web"]);
        assert!(explanation(&members).starts_with("A problem outside your namespaces"));
        members[0].detail = Some("The container crashes.".into());
        assert_eq!(explanation(&members), "The container crashes.");
        members[0].recovered_at = Some("2026-09-23T12:00:00Z".into());
        assert_eq!(explanation(&members), "Some of the affected workloads are still down.");
        members[1].recovered_at = Some("2026-09-23T12:01:00Z".into());
        assert_eq!(
            explanation(&members),
            "A problem outside the namespace shop affected these workloads."
        );
    }

    #[test]
    fn explanation_names_host_of_own_log() {
        let mut members = members(["cart", "web"]);
        members[1].calls = Some("catalog.search.svc".into());
        assert!(explanation(&members).starts_with("The calls of web to catalog.search.svc fail,"));
        for member in &mut members {
            member.recovered_at = Some("2026-09-23T12:00:00Z".into());
        }
        assert!(explanation(&members).starts_with("The calls of web to catalog.search.svc failed,"));
    }

    #[test]
    fn title_names_few_workloads() {
        assert_eq!(
            title(&members(["cart", "web"]), "shop"),
            "cart, web: a dependency fails"
        );
        let many = members(["a", "b", "c", "d"]);
        assert_eq!(title(&many, "shop"), "4 workloads in shop: a dependency fails");
    }
}

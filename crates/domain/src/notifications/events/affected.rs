//! The objects of other teams that a root affects, as the notice to one channel sees them.

use crate::{
    incidents::record::impact::{Impact, Spread},
    notifications::{
        record::alert::AlertKey,
        routing::{
            self,
            problem::RoutedProblem,
            route::{Route, message_id},
            selects_start,
        },
    },
    storage::object::resource,
};
use opsdeck_api::access::Scope;
use opsdeck_resources::{Issue, ResourceRef};

/// Returns the objects that a notice names.
pub(crate) fn objects(spread: &Spread, route: &Route) -> Vec<ResourceRef> {
    let objects = selected(spread, route);
    // A level of an escalation names its channels, whatever their rules are.
    if objects.is_empty() {
        return in_scope(spread, &route.scope());
    }
    objects
}

/// Returns the affected objects in the namespaces of a scope.
pub(crate) fn in_scope(spread: &Spread, scope: &Scope) -> Vec<ResourceRef> {
    let mut objects = Vec::new();
    for (namespace, names) in &spread.namespaces {
        if scope.contains(namespace) {
            objects.extend(names.iter().map(|(kind, name)| resource(kind, namespace, name)));
            objects.extend(names.is_empty().then(|| resource("", namespace, "")));
        }
    }
    objects
}

/// Returns the affected objects whose own incidents the channel would get.
pub(crate) fn selected(spread: &Spread, route: &Route) -> Vec<ResourceRef> {
    let mut objects = in_scope(spread, &route.scope());
    if !route.owners.is_empty() {
        objects = spread.owners.values().cloned().collect();
        objects.retain(|object| route.scope().contains(&object.namespace));
    }
    objects.retain(|object| selects_start(route, problem(spread, object)));
    objects
}

pub(crate) fn problem<'a>(spread: &'a Spread, object: &'a ResourceRef) -> RoutedProblem<'a> {
    RoutedProblem {
        resource: object,
        severity: &spread.severity,
        owner: owner(spread, object),
        issue: None,
    }
}

pub(crate) fn owner<'a>(spread: &'a Spread, object: &ResourceRef) -> Option<&'a str> {
    Some(spread.owners.iter().find(|(_, first)| *first == object)?.0)
}

pub(crate) fn key(issue: &Issue, route: &Route) -> AlertKey {
    let root = Impact::of(issue).spread.unwrap_or_default().root;
    AlertKey::of_notice(&message_id(&format!("{root}/{}/{}", route.id, route.since)))
}

pub(crate) fn wants_end(issue: &Issue, route: &Route) -> bool {
    let spread = Impact::of(issue).spread.unwrap_or_default();
    (selected(&spread, route).first()).is_none_or(|object| routing::wants_end(route, problem(&spread, object)))
}

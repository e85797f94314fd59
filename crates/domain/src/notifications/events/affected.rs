//! The objects of other teams that a root affects, as the notice to one channel sees them.

use crate::{
    incidents::record::{
        impact::{Impact, Spread},
        responses,
        status::is_open,
        team_outages::{Team, TeamOutage},
    },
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
    without_recovered(reached(spread, route), spread, route)
}

/// Returns the outage of a channel: the latest of its teams, which lasts until all have recovered.
pub(crate) fn outage(spread: &Spread, route: &Route) -> TeamOutage {
    if spread.outages.is_empty() {
        return spread.common_outage();
    }
    let objects = reached(spread, route);
    let all: Vec<_> = objects.iter().map(|it| outage_of(spread, it, route)).collect();
    let Some(latest) = all.iter().max_by_key(|it| it.opened_at) else {
        return spread.common_outage();
    };
    let ends: Option<Vec<_>> = all.iter().map(|it| it.ended_at).collect();
    TeamOutage {
        ended_at: ends.into_iter().flatten().max(),
        ..*latest
    }
}

fn outage_of(spread: &Spread, object: &ResourceRef, route: &Route) -> TeamOutage {
    let team = match owner(spread, object) {
        Some(owner) if !route.owners.is_empty() => Team::Owner(owner),
        _ => Team::Namespace(&object.namespace),
    };
    spread.outage_of(team)
}

/// Keeps all objects if all have recovered, because the end of a notice names them.
fn without_recovered(mut objects: Vec<ResourceRef>, spread: &Spread, route: &Route) -> Vec<ResourceRef> {
    let fails = |object: &ResourceRef| outage_of(spread, object, route).ended_at.is_none();
    if !spread.outages.is_empty() && objects.iter().any(fails) {
        objects.retain(fails);
    }
    objects
}

/// Returns all objects of a channel that the problem has reached.
fn reached(spread: &Spread, route: &Route) -> Vec<ResourceRef> {
    let objects = matching(spread, route);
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
    without_recovered(matching(spread, route), spread, route)
}

fn matching(spread: &Spread, route: &Route) -> Vec<ResourceRef> {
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

/// Returns whether somebody works on the cause. A closed incident that affects others is about to
/// reopen, and its acknowledgement is of the earlier outage.
pub(crate) fn is_attended(issue: &Issue) -> bool {
    is_open(issue) && responses::is_acknowledged(issue)
}

pub(crate) fn key(issue: &Issue, route: &Route) -> AlertKey {
    let root = Impact::of(issue).spread.unwrap_or_default().root;
    AlertKey::of_notice(&message_id(&format!("{root}/{}/{}", route.id, route.since)))
}

pub(crate) fn wants_end(issue: &Issue, route: &Route) -> bool {
    let spread = Impact::of(issue).spread.unwrap_or_default();
    (selected(&spread, route).first()).is_none_or(|object| routing::wants_end(route, problem(&spread, object)))
}

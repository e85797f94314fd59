//! The path from a change over the cause of a finding to what it affects.

use std::collections::{BTreeSet, VecDeque};

use opsdeck_api::dependency::{PathRole, PathStep};

use crate::{
    facts::Index,
    graph::{Edge, Relation},
    model::{Change, ResourceRef, Symptom},
};

/// Bounds the size of a stored report.
const MAX_STEPS: usize = 100;

/// `suspect` is the most likely change.
pub(super) fn of(index: &Index<'_>, symptom: &Symptom, suspect: Option<&Change>) -> Vec<PathStep> {
    let root = &symptom.resource;
    let blamed = suspect.filter(|it| it.blame.is_some());
    let change = blamed.map(|change| PathStep {
        field: Some(change.field.to_string()),
        ..step(PathRole::Change, &change.resource)
    });
    let mut path = Vec::from_iter(change.into_iter().chain([step(PathRole::Cause, root)]));
    let affected = || symptom.affected.iter().take(MAX_STEPS);
    let of_affected = affected().flat_map(|object| edges(index, object, &Relation::ALL));
    let of_affected: Vec<_> = of_affected.collect();
    let (mut reached, mut open) = (BTreeSet::from([root]), VecDeque::from([root]));
    while path.len() < MAX_STEPS {
        let Some(needed) = open.pop_front() else {
            let Some(unlinked) = affected().find(|object| reached.insert(*object)) else {
                break;
            };
            path.push(PathStep {
                depends_on: Some(reference(root)),
                relation: Some(Relation::FailsWith),
                ..step(PathRole::Affected, unlinked)
            });
            open.push_back(unlinked);
            continue;
        };
        // A Service is a step only if it leads on to a caller or a route.
        let services = index.users(needed, Relation::Selects).iter().filter(|service| {
            !index.users(service, Relation::RoutesTo).is_empty() || of_affected.iter().any(|it| it.2.to == **service)
        });
        let routes = services.chain(index.users(needed, Relation::RoutesTo));
        let routes = routes.flat_map(|route| edges(index, route, &[Relation::Selects, Relation::RoutesTo]));
        let routes: Vec<_> = routes.collect();
        for (role, links) in [(PathRole::Affected, &of_affected), (PathRole::Route, &routes)] {
            for (object, relation, edge) in links.iter().filter(|it| it.2.to == *needed && reached.insert(it.0)) {
                path.push(PathStep {
                    depends_on: Some(reference(needed)),
                    relation: Some(*relation),
                    field: Some(edge.field.to_string()),
                    ..step(role, object)
                });
                open.push_back(object);
            }
        }
    }
    path.truncate(MAX_STEPS);
    path
}

fn edges<'o>(
    index: &Index<'_>,
    object: &'o ResourceRef,
    relations: &[Relation],
) -> Vec<(&'o ResourceRef, Relation, Edge)> {
    let of_relation = |relation| {
        let edges = index.needs(object, relation).into_iter();
        edges.map(move |edge| (object, relation, edge))
    };
    relations.iter().copied().flat_map(of_relation).collect()
}

fn step(role: PathRole, object: &ResourceRef) -> PathStep {
    PathStep {
        role,
        resource: reference(object),
        depends_on: None,
        relation: None,
        field: None,
    }
}

fn reference(object: &ResourceRef) -> opsdeck_api::ResourceRef {
    let ResourceRef {
        kind, namespace, name, ..
    } = object.clone();
    opsdeck_api::ResourceRef { kind, name, namespace }
}

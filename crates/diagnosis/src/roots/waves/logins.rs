//! The release of a data store, after which it refuses the logins of unchanged clients.

use std::collections::BTreeSet;

use jiff::SignedDuration;
use opsdeck_api::phrase;

use super::{Wave, positions};
use crate::{
    changes::releases::Release,
    facts::{
        Index, Workload,
        stores::{is_store, spoken_by},
    },
    graph::{claims, errors::target},
    model::{Cause, Change, Fix, ResourceRef},
    roots::{Root, failure::Failure},
};

/// Clients log in again when their connections end, which a release of their server makes them do.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(10);

pub(super) fn find(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let mut refused: Vec<_> = problems.iter().map(|&(at, it)| (at, Failure::of(index, it))).collect();
    refused.retain(|(_, it)| it.is_refused() && it.can_be_affected(index));
    if refused.is_empty() {
        return Vec::new();
    }
    let stores = index.workloads.iter().filter(|it| it.ready > 0 && is_store(it));
    stores.filter_map(|store| wave(index, store, &refused)).collect()
}

fn wave(index: &Index<'_>, store: &Workload<'_>, refused: &[(usize, Failure<'_>)]) -> Option<Wave> {
    let server = &store.resource;
    let release_before = |failure: &Failure<'_>| Release::before(index, store, failure.start, MAX_DELAY);
    let since_release = || refused.iter().filter(|(_, it)| release_before(it).is_some());
    let protocols = spoken_by(store);
    let is_about_store = |failure: &Failure<'_>| {
        let is_login = failure.problem.cause == Cause::DatabaseAuthenticationFailed;
        failure.protocols.overlap(&protocols) || (is_login && failure.protocols.is_empty())
    };
    let names_store = |failure: &Failure<'_>| {
        let client = &failure.problem.resource;
        let in_errors = || {
            failure
                .errors
                .iter()
                .find_map(|it| target(index, index.workload(client)?, it))
        };
        match failure.server.clone().or_else(in_errors) {
            Some(named) => index.with_backends(&named).contains(server),
            None => is_about_store(failure) && index.callers(server).contains(client),
        }
    };
    let witnesses: BTreeSet<&ResourceRef> = since_release()
        .filter(|(_, it)| names_store(it))
        .map(|(_, it)| &it.problem.resource)
        .collect();
    let is_shown = witnesses.len() > 1 && claims::are_enough(witnesses.iter().copied(), server);
    let has_belonged = |client: &&ResourceRef| index.cluster.past.roots.get(*client) == Some(server);
    if !is_shown && !witnesses.iter().any(has_belonged) {
        return None;
    }

    // The address of a store is usually in a Secret.
    let has_same_error = |failure: &Failure<'_>| {
        let mut others = since_release().filter(|(_, it)| witnesses.contains(&it.problem.resource));
        is_about_store(failure) || others.any(|(_, it)| it.is_like(failure))
    };
    let can_use_store = |failure: &Failure<'_>| {
        failure.server.is_none()
            && has_same_error(failure)
            && failure.can_mean(index, server, &protocols)
            && claims::are_enough(witnesses.iter().copied(), &failure.problem.resource)
    };
    let members = since_release().filter(|(_, it)| names_store(it) || can_use_store(it));
    let members: Vec<_> = members.map(|(at, it)| (*at, it.problem)).collect();
    let release = refused.iter().find_map(|(_, it)| release_before(it))?;
    let change = release.changes.iter().min_by_key(|it| it.is_of_image());
    let subject = change.map(Change::subject)?;
    Some(Wave {
        root: server.clone(),
        cause: Cause::SharedChange,
        title: Some("refuses its clients"),
        detail: phrase!("Since a change of the {subject} of {server}, it refuses clients that have not changed."),
        fix: Fix::new("Undo the release of the server, or give its clients what it now demands.").describe(server),
        evidence: Vec::new(),
        members: positions(&members),
        keeps_parts: false,
    })
}

//! The Services, outside hosts and registries that errors name.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};

use super::{Context, Factor, Strength};
use crate::{
    changes::releases::{Release, fails_after_own_change},
    facts::{
        Index, Workload,
        event::event_message,
        lean::Pod,
        metadata::created,
        pod::{is_starting, started_at},
        stores::{is_store, spoken_by},
    },
    graph::{
        Relation,
        errors::{has_own_error, is_address, is_host, may_be_of_callee, ports, target},
        peers::are_peers,
    },
    model::{Cause, Infrastructure, ResourceRef, time::RELEASE_TIME},
    roots::{
        failure::Failure,
        fold::MAX_LEAD,
        groups::{Group, Member},
        identity,
    },
    rules::losses,
};

/// The servers that errors name, each with the ports in those errors.
pub(super) type Ports = BTreeMap<ResourceRef, BTreeSet<u16>>;

pub(crate) fn hosts(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    servers(context, failure, is_host)
}

pub(crate) fn registries(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    servers(context, failure, |it| {
        Infrastructure::of(it) == Some(Infrastructure::Registry)
    })
}

pub(crate) fn services_without_pods(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let mut factors = services(context, failure);
    factors.retain(|it| is_down(context.index, &it.object));
    for factor in factors.iter_mut().filter(|it| it.strength == Strength::Witness) {
        let is_shared = has_foreign_witness(context, &factor.object);
        factor.strength = if is_shared {
            Strength::Proven
        } else {
            Strength::Specific
        };
    }
    factors
}

pub(crate) fn services_with_pods(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let mut factors = services(context, failure);
    factors.retain(|it| !is_down(context.index, &it.object) && has_foreign_witness(context, &it.object));
    factors
}

/// Within the namespace of a Service, the rules follow the calls themselves.
fn has_foreign_witness(context: &Context<'_, '_>, service: &ResourceRef) -> bool {
    let mut clients = context.failures.iter().filter(|it| it.blames.as_ref() == Some(service));
    clients.any(|it| it.resource.namespace != service.namespace)
}

fn services(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let index = context.index;
    let mut factors = servers(context, failure, |it| it.kind == "Service");
    // The errors of the clients stay with the problem that is being repaired.
    factors.retain(|it| {
        let root = identity::of_object(index, &it.object);
        index.cluster.past.has_reported(&root, Cause::DependencyUnavailable)
            || !losses::awaits_repair(index, &it.object)
    });
    factors
}

/// Returns the server that a failure names, and those of its servers that other failures name.
fn servers(context: &Context<'_, '_>, failure: &Failure<'_>, is_of_kind: fn(&ResourceRef) -> bool) -> Vec<Factor> {
    let blamed = context.blamed.get_or_init(|| {
        let mut blamed = Ports::new();
        for other in &context.failures {
            if let Some(server) = &other.blames {
                blamed.entry(server.clone()).or_default().extend(ports(other));
            }
        }
        blamed
    });
    let mut factors = Vec::new();
    for (server, ports) in blamed.iter().filter(|(server, _)| is_of_kind(server)) {
        if failure.blames.as_ref() == Some(server) {
            factors.push(Factor::new(server.clone(), Strength::Witness));
        } else if may_have_lost(context.index, failure, server, ports) {
            factors.push(Factor::new(server.clone(), Strength::Possible));
        }
    }
    factors
}

/// Many errors name no server, or only its IP address, and a log can be unread.
fn may_have_lost(index: &Index<'_>, failure: &Failure<'_>, server: &ResourceRef, known_ports: &BTreeSet<u16>) -> bool {
    let client = &failure.resource;
    if failure.cause == Cause::ImagePullFailed {
        return index.users(server, Relation::PullsFrom).contains(client);
    }
    let can_be_same =
        |other: &ResourceRef| is_address(&other.name) && ports(failure).any(|it| known_ports.contains(&it));
    may_be_of_callee(failure.cause)
        && failure.blames.as_ref().is_none_or(can_be_same)
        && (index.users(server, Relation::Calls).contains(client) || first_error_about(index, client, server).is_some())
        && !has_own_error(failure)
}

/// Returns the unchanged workloads whose sampled logs keep naming a server in errors, each with the
/// time of the first one. They are known before the errors are enough for a symptom.
pub(crate) fn clients_with_errors(index: &Index<'_>, server: &ResourceRef) -> Vec<(Timestamp, ResourceRef)> {
    // No log names a shared change or error, and the search reads the errors of all workloads.
    if server.has_parts() {
        return Vec::new();
    }
    let clients = index.cluster.log_counts.naming(&server.name);
    let errors = clients.filter_map(|client| Some((first_error_about(index, client, server)?, client.clone())));
    errors
        .filter(|(start, client)| !fails_after_own_change(index, client, *start))
        .collect()
}

fn first_error_about(index: &Index<'_>, client: &ResourceRef, server: &ResourceRef) -> Option<Timestamp> {
    let workload = index.workload(client)?;
    let errors = index.cluster.log_counts.open_errors(client);
    let mut present = errors.filter(|it| it.line().contains(&server.name) && it.goes_on(index.now, 1));
    let error = present.find(|it| target(index, workload, it.line()).as_ref() == Some(server))?;
    Some(error.latest.start)
}

pub(crate) fn working_clients(context: &Context<'_, '_>, members: &[Member<'_>], since: Timestamp) -> Vec<ResourceRef> {
    let index = context.index;
    users(index, members, Relation::Calls, |user| {
        user.is_running() && user.has_all_replicas() && !has_new_errors(index, user, since)
    })
}

pub(crate) fn recent_pulls(context: &Context<'_, '_>, members: &[Member<'_>], since: Timestamp) -> Vec<ResourceRef> {
    let has_pulled = |pod: &&Pod| {
        let mut events = context.index.pod_events(pod).iter();
        let is_new = created(&pod.metadata) >= Some(since) && started_at(pod).is_some();
        is_new && !events.any(|event| event_message(event).contains("already present on machine"))
    };
    users(context.index, members, Relation::PullsFrom, |user| {
        user.pods.iter().any(has_pulled)
    })
}

fn users(
    index: &Index<'_>,
    members: &[Member<'_>],
    relation: Relation,
    works: impl Fn(&Workload<'_>) -> bool,
) -> Vec<ResourceRef> {
    let all = members
        .iter()
        .take(1)
        .flat_map(|it| index.users(&it.factor.object, relation));
    all.filter(|user| index.workload(user).is_some_and(&works))
        .cloned()
        .collect()
}

pub(crate) fn describe_host(_: &Context<'_, '_>, group: &Group<'_>) -> Phrase {
    let (host, name, count) = (&group.root, &group.root.name, group.size());
    let mut named = group.members.iter().flat_map(|it| &it.failure.consequence_of);
    if named.any(|other| other != host && are_peers(other, host)) {
        return phrase!("{count} workloads fail to use {name} or its peers, which are outside of the cluster.");
    }
    phrase!("{count} workloads fail to use {name}, which is outside of the cluster.")
}

/// Returns the ready data stores that were released just before a client's login was refused.
pub(crate) fn released_stores(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    if !failure.is_refused() {
        return Vec::new();
    }
    let index = context.index;
    let stores = context.ready_stores.get_or_init(|| {
        let ready = index.workloads.iter().filter(|it| it.ready > 0 && is_store(it));
        ready.map(|it| it.resource.clone()).collect()
    });
    let factors = stores.iter().filter_map(|server| {
        let store = index.workload(server)?;
        let release = Release::before(index, store, failure.start, RELEASE_TIME)?;
        let subject = release.changes.iter().min_by_key(|it| it.is_of_image())?.subject();
        let detail = phrase!("Since a change of the {subject} of {server}, it refuses clients that have not changed.");
        Some(Factor::new(server.clone(), refusal_by(index, failure, store)?).with_detail(detail))
    });
    factors.collect()
}

fn refusal_by(index: &Index<'_>, failure: &Failure<'_>, store: &Workload<'_>) -> Option<Strength> {
    let (client, server, protocols) = (index.workload(&failure.resource)?, &store.resource, spoken_by(store));
    let in_errors = || failure.errors.iter().find_map(|it| target(index, client, it));
    if let Some(named) = failure.server.clone().or_else(in_errors) {
        return index
            .with_backends(&named)
            .contains(server)
            .then_some(Strength::Witness);
    }
    let is_any_login = failure.cause == Cause::DatabaseAuthenticationFailed && failure.protocols.is_empty();
    if !is_any_login && !failure.protocols.overlap(&protocols) {
        return None;
    }
    let is_configured = index.callers(server).contains(&failure.resource);
    is_configured.then_some(Strength::Witness)
}

/// A ready workload that has begun to log errors does not show that its server works.
fn has_new_errors(index: &Index<'_>, user: &Workload<'_>, since: Timestamp) -> bool {
    let mut errors = index.cluster.log_counts.open_errors(&user.resource);
    errors.any(|it| since.duration_since(it.latest.start) <= MAX_LEAD && it.goes_on(index.now, 1))
}

/// Returns whether a Service should have pods, and has none that is ready or starting.
fn is_down(index: &Index<'_>, service: &ResourceRef) -> bool {
    let backends = index.needs(service, Relation::Selects);
    let workloads = || backends.iter().filter_map(|edge| index.workload(&edge.to));
    workloads().any(|it| it.is_running())
        && workloads().all(|it| it.ready == 0 && !it.pods.iter().any(|pod| is_starting(pod)))
}

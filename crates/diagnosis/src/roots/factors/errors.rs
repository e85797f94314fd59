//! The factors that only the errors of several workloads show.

use std::collections::BTreeSet;

use opsdeck_api::{Phrase, phrase};

use super::{Context, Factor, Strength};
use crate::{
    changes::topics::Topic,
    facts::Index,
    graph::{
        Relation,
        errors::{is_address, is_host},
        peers::domain,
    },
    logs::{
        built_in::{self, connection_fault},
        grouping::signature,
        pattern::ConnectionFault,
        servers::unresolved_name,
    },
    model::{Cause, ResourceRef, time::SAME_START},
    roots::{failure::Failure, groups::Group, identity},
    rules::dns,
};

fn same_error(strength: Strength) -> Factor {
    Factor::new(ResourceRef::shared_error("same-error"), strength)
}

/// Returns one factor for all errors. [`are_alike`] tells them apart.
pub(crate) fn any(_: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    if failure.errors.is_empty() {
        return Vec::new();
    }
    vec![same_error(Strength::Witness)]
}

/// Returns the outside host that an error names, if another workload has the same error.
pub(crate) fn host(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let mut open = failure.former.iter().chain(identity::resumed(context.index));
    if failure.errors.is_empty() || failure.is_refused() || open.any(ResourceRef::is_shared_error) {
        return Vec::new();
    }
    let mut hosts = BTreeSet::<&ResourceRef>::new();
    for other in context.others(failure) {
        // The incident keeps its host when the client that named it recovers, or names another one.
        let former = failure
            .former
            .iter()
            .filter(|it| other.former.as_ref() == Some(*it) && is_host(it));
        let is_timely = began_together(failure, other) || former.clone().next().is_some();
        // The host that only the other one names can open an incident, but takes nobody into an
        // open one.
        let of_other = other.server.iter().filter(|host| {
            !identity::is_reported(context.index, host) || identity::resumed(context.index).any(|it| it == *host)
        });
        let named = failure.server.iter().chain(of_other).filter(|it| is_host(it));
        let candidates: Vec<_> = former.chain(named).filter(|it| !hosts.contains(it)).collect();
        if is_timely && !candidates.is_empty() && failure.is_like(other) {
            hosts.extend(candidates);
        }
    }
    let best = hosts
        .into_iter()
        .min_by_key(|it| (!identity::is_reported(context.index, it), is_address(&it.name), *it));
    best.map(|it| Factor::new(it.clone(), Strength::Specific))
        .into_iter()
        .collect()
}

/// Returns the certificate or the issuer that different servers can have in common.
pub(crate) fn certificate(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    if !failure.errors.iter().any(|it| Topic::of_line(it) == Some(Topic::Tls)) {
        return Vec::new();
    }
    let mut causes = failure.errors.iter().filter_map(|it| built_in::cause(it));
    if failure.server.is_some()
        && causes.any(|it| matches!(it, Cause::CertificateExpired | Cause::CertificateUntrusted))
    {
        return vec![same_error(Strength::Witness).with_server(failure.server.as_ref())];
    }
    if is_late_guess(context, failure) {
        return Vec::new();
    }
    vec![same_error(Strength::Possible)]
}

/// Returns whether a shared error has been reported without a failure. Somebody can have
/// acknowledged it, so an error that names nothing must not join it.
fn is_late_guess(context: &Context<'_, '_>, failure: &Failure<'_>) -> bool {
    let is_member = |it: &Failure<'_>| it.former.as_ref().is_some_and(ResourceRef::is_shared_error);
    !is_member(failure) && context.others(failure).any(is_member)
}

/// Returns the DNS zone of a name that is not found. A lookup without a name can be in any zone.
pub(crate) fn dns_zones(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    if !failure.errors.iter().any(|it| dns::tells_of_lookup(it)) {
        return Vec::new();
    }
    let own = missing_name(failure);
    if own.is_none() && is_late_guess(context, failure) {
        return Vec::new();
    }
    let zones = context.dns_zones.get_or_init(|| suspected_zones(context));
    let possible = zones
        .iter()
        .map(String::as_str)
        .filter(|zone| own.as_ref().is_none_or(|name| is_in_zone(name, zone)));
    let factors = possible.map(|zone| {
        let is_witness = own.as_deref().and_then(domain) == Some(zone);
        let factor = same_error(if is_witness {
            Strength::Witness
        } else {
            Strength::Possible
        });
        Factor {
            server: own.clone(),
            ..factor.named(zone)
        }
    });
    factors.collect()
}

/// Returns the zones of all missing names, unless the cluster DNS fails itself.
fn suspected_zones(context: &Context<'_, '_>) -> BTreeSet<String> {
    let failures = &context.failures;
    if failures.iter().any(|it| dns::is_server(context.index, &it.resource)) {
        return BTreeSet::new();
    }
    let zones = failures
        .iter()
        .filter_map(|it| domain(&missing_name(it)?).map(String::from));
    zones.filter(|it| it.split('.').all(|label| label != "svc")).collect()
}

fn is_in_zone(name: &str, zone: &str) -> bool {
    name.strip_suffix(zone)
        .is_some_and(|start| start.is_empty() || start.ends_with('.'))
}

fn missing_name(failure: &Failure<'_>) -> Option<String> {
    let named = failure.errors.iter().find_map(|it| unresolved_name(it));
    named.or_else(|| Some(failure.blames.as_ref()?.name.clone()))
}

/// Returns the way out of the cluster. Unrelated hosts do not fall silent together, but it can.
pub(crate) fn way_out(_: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let is_silent = |fault: ConnectionFault| fault.is_of_network() || fault == ConnectionFault::Timeout;
    let fault = failure.errors.first().and_then(|it| connection_fault(it));
    if !fault.is_some_and(is_silent) || !failure.blames.as_ref().is_some_and(is_host) {
        return Vec::new();
    }
    vec![Factor::new(ResourceRef::shared_error("no-answer"), Strength::Witness).with_server(failure.blames.as_ref())]
}

pub(crate) fn describe_way_out(context: &Context<'_, '_>, group: &Group<'_>) -> Phrase {
    let failure = "Workloads get no answer from different hosts outside of the cluster.";
    phrase!("{failure:tr} {}", place(context.index, group).unwrap_or_default()).trim_end()
}

/// Names the zone or the pool that has all pods of the workloads, unless it has all nodes.
fn place(index: &Index<'_>, group: &Group<'_>) -> Option<Phrase> {
    let runs_on = group
        .failing()
        .into_iter()
        .flat_map(|it| index.needs(it, Relation::RunsOn));
    let nodes: BTreeSet<ResourceRef> = runs_on.map(|edge| edge.to).collect();
    let mut places = index.needs(nodes.first()?, Relation::BelongsTo).into_iter();
    let place = places.find(|edge| {
        let all = index.users(&edge.to, Relation::BelongsTo);
        all.len() < index.cluster.nodes.len() && nodes.iter().all(|node| all.contains(node))
    })?;
    Some(phrase!("All of their pods run in {}.", place.to))
}

pub(crate) fn began_together(a: &Failure<'_>, b: &Failure<'_>) -> bool {
    a.start.duration_since(b.start).abs() <= SAME_START
}

pub(crate) fn are_alike(a: &Failure<'_>, b: &Failure<'_>) -> bool {
    began_together(a, b) && a.is_like(b)
}

pub(crate) fn fingerprint(first: &Failure<'_>) -> u64 {
    identity::hash(&(&first.resource, first.errors.first().map_or(0, |it| signature(it))))
}

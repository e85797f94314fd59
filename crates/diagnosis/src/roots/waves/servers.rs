//! Unchanged workloads that begin to fail at the same step, each with another server. Unrelated
//! servers do not fail together, so the cause is something that they share.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Wave,
    errors::{MAX_GAP, Member, members, of_same_error},
};
use crate::{
    changes::topics::Topic,
    facts::Index,
    graph::{claims, peers::domain},
    logs::{built_in, servers::unresolved_name},
    model::{Cause, Fix},
    roots::{
        Root,
        failure::{Failure, group},
    },
    rules::dns,
};

/// The name of a server, and the problem whose error has it.
type Witness<'r> = (String, &'r Root);

/// Different servers have one certificate, or one issuer.
pub(super) fn of_certificates(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let is_rejection = |error: &String| {
        matches!(
            built_in::cause(error),
            Some(Cause::CertificateExpired | Cause::CertificateUntrusted)
        )
    };
    let groups = together(index, problems, |error| Topic::of_line(error) == Some(Topic::Tls));
    let groups = groups.into_iter().filter_map(|members| {
        let witnesses = members.iter().filter(|(_, it)| it.errors.iter().any(is_rejection));
        let named = witnesses.filter_map(|(_, it)| Some((it.server.as_ref()?.name.clone(), it.problem)));
        confirmed(&named.collect::<Vec<_>>(), members.iter())
    });
    let advice = "Check the certificate or the issuer that the servers in these errors have in common.";
    waves(index, groups, advice)
}

/// Different names are in one DNS zone.
pub(super) fn of_zones(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    if problems.iter().any(|(_, it)| dns::is_server(index, &it.resource)) {
        return Vec::new();
    }
    let groups = together(index, problems, dns::tells_of_lookup).into_iter();
    let groups = groups.filter_map(|members| {
        let mut by_zone = BTreeMap::<String, Vec<Witness<'_>>>::new();
        for (_, failure) in &members {
            if let Some(name) = missing_name(failure)
                && let Some(zone) = domain(&name).filter(|it| !it.contains("svc"))
            {
                by_zone
                    .entry(zone.into())
                    .or_default()
                    .push((name.clone(), failure.problem));
            }
        }
        let (zone, witnesses) = by_zone.into_iter().max_by_key(|(_, witnesses)| witnesses.len())?;
        let can_be_in_zone = |(_, it): &&Member<'_>| missing_name(it).is_none_or(|name| name.ends_with(&zone));
        confirmed(&witnesses, members.iter().filter(can_be_in_zone))
    });
    waves(
        index,
        groups,
        "Check the DNS zone that the names in these errors have in common.",
    )
}

fn missing_name(failure: &Failure<'_>) -> Option<String> {
    let named = failure.errors.iter().find_map(|it| unresolved_name(it));
    named.or_else(|| Some(failure.problem.blames.as_ref()?.name.clone()))
}

/// Returns the members that the witnesses speak for. The clients of one server get the incident of
/// that server, and the word of one team counts only for its own workloads.
fn confirmed<'m, 'r: 'm>(
    witnesses: &[Witness<'_>],
    members: impl Iterator<Item = &'m Member<'r>>,
) -> Option<Vec<Member<'r>>> {
    let servers: BTreeSet<&String> = witnesses.iter().map(|(server, _)| server).collect();
    let authors = || witnesses.iter().map(|(_, it)| &it.resource);
    let covered = members.filter(|(_, it)| claims::are_enough(authors(), &it.problem.resource));
    (servers.len() > 1).then(|| covered.cloned().collect())
}

/// Groups the clients that have begun to log errors of one kind at about the same time.
fn together<'r>(
    index: &Index<'_>,
    problems: &[(usize, &'r Root)],
    is_of_kind: impl Fn(&str) -> bool,
) -> Vec<Vec<Member<'r>>> {
    let mut all = members(index, problems);
    all.retain(|(_, it)| it.errors.iter().any(|error| is_of_kind(error)));
    let former = |it: &Failure<'_>| {
        let root = index.cluster.past.roots.get(&it.problem.resource);
        root.filter(|it| it.is_shared_error())
    };
    group(all, |(_, a), (_, b)| {
        b.start.duration_since(a.start) <= MAX_GAP || (former(a).is_some() && former(a) == former(b))
    })
}

fn waves<'r>(index: &Index<'_>, groups: impl Iterator<Item = Vec<Member<'r>>>, advice: &'static str) -> Vec<Wave> {
    let mut waves = Vec::new();
    for members in groups {
        let wave = of_same_error(index, &members, &waves);
        waves.extend(wave.map(|wave| Wave {
            fix: Fix::new(advice),
            keeps_parts: false,
            ..wave
        }));
    }
    waves
}

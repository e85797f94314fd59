//! Unchanged workloads that begin to reject the certificates of different servers. Unrelated
//! certificates do not fail together, so these are one certificate, or have one issuer.

use std::collections::BTreeSet;

use super::{
    Wave,
    errors::{MAX_GAP, Member, members, of_same_error},
};
use crate::{
    changes::topics::Topic,
    facts::Index,
    logs::built_in,
    model::{Cause, Fix, ResourceRef},
    roots::{
        Root,
        failure::{Failure, group},
    },
};

pub(super) fn find(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let mut all = members(index, problems);
    all.retain(|(_, it)| it.errors.iter().any(|error| Topic::of_line(error) == Some(Topic::Tls)));
    let former = |it: &Failure<'_>| {
        let root = index.cluster.past.roots.get(&it.problem.resource);
        root.filter(|it| it.is_shared_error())
    };
    let are_linked = |(_, a): &Member<'_>, (_, b): &Member<'_>| {
        b.start.duration_since(a.start) <= MAX_GAP || (former(a).is_some() && former(a) == former(b))
    };
    let mut waves = Vec::new();
    for members in group(all, are_linked).into_iter().filter(|it| has_several_servers(it)) {
        let wave = of_same_error(index, &members, &waves).map(|wave| Wave {
            fix: Fix::new("Check the certificate or the issuer that the servers in these errors have in common."),
            keeps_parts: false,
            ..wave
        });
        waves.extend(wave);
    }
    waves
}

/// The clients of one server get the incident of that server.
fn has_several_servers(members: &[Member<'_>]) -> bool {
    let is_rejection = |error: &String| {
        matches!(
            built_in::cause(error),
            Some(Cause::CertificateExpired | Cause::CertificateUntrusted)
        )
    };
    let rejections = members.iter().filter(|(_, it)| it.errors.iter().any(is_rejection));
    let servers: BTreeSet<&ResourceRef> = rejections.filter_map(|(_, it)| it.server.as_ref()).collect();
    servers.len() > 1
}

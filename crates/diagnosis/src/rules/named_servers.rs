//! Links each symptom to the server that its error names.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::Ipv4Addr,
};

use jiff::SignedDuration;
use opsdeck_api::phrase;

use super::{dns, services::blocked_exit};
use crate::{
    changes::topics::Topic,
    facts::{Index, Workload},
    graph::{
        Relation, claims,
        errors::{is_address, is_host, logged_line, may_be_of_callee, only_server, recent_errors, target},
        peers::are_peers,
    },
    logs::{
        built_in::{self, is_timeout},
        sampled::is_about_database,
        servers,
    },
    model::{
        Fix, ResourceRef, Symptom,
        text::{has_word, join},
    },
};

/// The clients of one cluster of hosts notice its failure within this time.
const MAX_PEER_DELAY: SignedDuration = SignedDuration::from_mins(5);

/// Notes for each symptom the Service or the outside host that its error names.
pub(crate) fn link(index: &Index<'_>, symptoms: &mut [Symptom]) {
    let mut names = BTreeMap::<String, BTreeMap<ResourceRef, Vec<&ResourceRef>>>::new();
    for symptom in symptoms.iter_mut().filter(|symptom| may_be_of_callee(symptom.cause)) {
        let Some((workload, line)) = index.workload(&symptom.resource).zip(logged_line(symptom)) else {
            continue;
        };
        if dns::gets_no_answer(index, symptom) {
            symptom.blames = Some(dns::reference(index));
            continue;
        }
        let target = target(index, workload, line).or_else(|| configured_host(index, workload, line));
        // Some clients print the name with its address, and others only the address.
        if let Some(host) = target.as_ref().filter(|it| is_host(it) && !is_address(&it.name)) {
            for (address, _) in servers::servers(line).into_iter().filter(|(it, _)| is_address(it)) {
                let witnesses = names.entry(address).or_default().entry(host.clone()).or_default();
                witnesses.push(&workload.resource);
            }
        }
        symptom.blames = target;
    }
    let blamed: BTreeSet<ResourceRef> = symptoms
        .iter()
        .filter_map(|it| it.blames.clone())
        .filter(is_host)
        .collect();
    for symptom in symptoms.iter_mut() {
        let address = symptom.blames.as_ref().filter(|it| is_host(it));
        let mut stated = address.and_then(|it| names.get(&it.name)).into_iter().flatten();
        if let Some((named, _)) = stated.find(|(_, all)| claims::are_enough(all.iter().copied(), &symptom.resource)) {
            symptom.consequence_of.extend(symptom.blames.replace(named.clone()));
        }
        name_host(index, symptom);
        // These are guesses, so they group the symptom but do not change its text.
        if symptom.blames.is_none() {
            symptom.blames = server_in_other_errors(index, symptom).or_else(|| implied_host(index, symptom, &blamed));
        }
    }
    unite_peers(index, symptoms);
}

/// Lets one numbered host stand for the peers that have failed with it. A reported one stays.
fn unite_peers(index: &Index<'_>, symptoms: &mut [Symptom]) {
    let past = &index.cluster.past;
    let reported = past.reported.iter().map(|((object, _), since)| (object, *since));
    let blamed: BTreeSet<_> = symptoms
        .iter()
        .filter_map(|it| Some((it.blames.as_ref()?, it.start())))
        .collect();
    let hosts = reported.chain(blamed).filter(|(it, _)| is_host(it));
    let hosts: Vec<_> = hosts
        .map(|(it, start)| (it.clone(), start.unwrap_or(index.now)))
        .collect();
    for symptom in symptoms {
        let Some(own) = &symptom.blames else { continue };
        let (start, former) = (symptom.start().unwrap_or(index.now), past.roots.get(&symptom.resource));
        let first = hosts.iter().find(|(host, since)| {
            (former == Some(host) || start.duration_since(*since).abs() <= MAX_PEER_DELAY) && are_peers(host, own)
        });
        if let Some((first, _)) = first.filter(|(host, _)| host != own) {
            symptom.consequence_of.extend(symptom.blames.replace(first.clone()));
        }
    }
}

/// Returns the only host of a workload's settings for an error that names no server. Either other
/// errors name that host, or the error is a database's own word that it is full.
fn implied_host(index: &Index<'_>, symptom: &Symptom, blamed: &BTreeSet<ResourceRef>) -> Option<ResourceRef> {
    let line = logged_line(symptom)?;
    let host = only_server(index, &symptom.resource)
        .filter(|it| blamed.contains(it) || (is_host(it) && built_in::is_of_full_database(line)))?;
    let is_unnamed = (servers::tells_of_absence(line) || is_about_database(symptom.cause))
        && !servers::has_address(line)
        && servers::unresolved_name(line).is_none();
    (is_unnamed && may_be_of_callee(symptom.cause)).then_some(host)
}

/// Returns the server that the other lines of a failure name, such as the cause of its exception.
fn server_in_other_errors(index: &Index<'_>, symptom: &Symptom) -> Option<ResourceRef> {
    let (workload, line) = index.workload(&symptom.resource).zip(logged_line(symptom))?;
    let is_own = matches!(Topic::of_line(line), Some(Topic::Bug | Topic::Code));
    if !may_be_of_callee(symptom.cause) || is_own || dns::gets_no_answer(index, symptom) {
        return None;
    }
    let errors = recent_errors(index, symptom);
    let mut failures = errors
        .iter()
        .skip(1)
        .filter(|it| built_in::connection_fault(it).is_some());
    let named = failures.find_map(|it| target(index, workload, it));
    // Some drivers have a notation of their own, such as `tcp:db.example.com,1433`.
    let mut configured = index
        .needs(&workload.resource, Relation::Calls)
        .into_iter()
        .map(|edge| edge.to);
    named.or_else(|| configured.find(|it| is_host(it) && errors.iter().any(|error| has_word(error, &it.name))))
}

/// Returns the outside host of a workload's settings that a timeout names without port or scheme.
fn configured_host(index: &Index<'_>, workload: &Workload<'_>, line: &str) -> Option<ResourceRef> {
    let called = index.needs(&workload.resource, Relation::Calls).into_iter();
    let host = called
        .map(|edge| edge.to)
        .find(|it| is_host(it) && has_word(line, &it.name))?;
    is_timeout(line).then_some(host)
}

/// Returns the outside host for which the error of a workload has waited in vain.
pub(crate) fn silent_host(symptom: &Symptom) -> Option<&ResourceRef> {
    let host = symptom.blames.as_ref().filter(|it| is_host(it))?;
    // A private address can be that of a Service which was not read.
    let may_be_inside = host.name.parse().is_ok_and(|it: Ipv4Addr| it.is_private());
    let names_no_cause = symptom.cause.info().changes.is_general && !symptom.cause.is_root();
    (names_no_cause && !may_be_inside && is_timeout(logged_line(symptom)?)).then_some(host)
}

/// Names an outside host as the cause. The problem stays that of the client, because the word of
/// one namespace opens no incident for all.
fn name_host(index: &Index<'_>, symptom: &mut Symptom) {
    let (Some(host), Some(line)) = (silent_host(symptom), logged_line(symptom)) else {
        return;
    };
    let Some(client) = index.workload(&symptom.resource) else {
        return;
    };
    let (name, port) = (
        &host.name,
        servers::servers(line).into_iter().find_map(|(_, port)| port),
    );
    let sentence = phrase!("Its calls to {name}, which is outside of the cluster, time out.");
    let own = symptom.fix.clone().unwrap_or_default();
    let policy = port.and_then(|port| blocked_exit(index, client, name, port));
    let advice = phrase!("The host gives no answer. Check the status of {name}, and the firewalls on the way to it.");
    let has_advice = built_in::is_known(line) || !own.remedies.is_empty();
    symptom.detail = phrase!("{} {sentence}", symptom.detail.trim_end());
    if let Some(policy) = policy {
        symptom.fix = policy.fix;
        return;
    }
    let text = if has_advice {
        join([advice, own.text.clone()])
    } else {
        advice
    };
    symptom.title = "outside host does not answer".into();
    symptom.fix = Some(Fix { text, ..own });
}

//! Links each symptom to the server that its error names.

use std::collections::BTreeMap;

use super::dns;
use crate::{
    facts::Index,
    graph::{
        claims,
        errors::{is_address, is_host, logged_line, may_be_of_callee, target},
    },
    logs::servers,
    model::{ResourceRef, Symptom},
};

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
        let target = target(index, workload, line);
        // Some clients print the name with its address, and others only the address.
        if let Some(host) = target.as_ref().filter(|it| is_host(it) && !is_address(&it.name)) {
            for (address, _) in servers::servers(line).into_iter().filter(|(it, _)| is_address(it)) {
                let witnesses = names.entry(address).or_default().entry(host.clone()).or_default();
                witnesses.push(&workload.resource);
            }
        }
        symptom.blames = target;
    }
    for symptom in symptoms {
        let address = symptom.blames.as_ref().filter(|it| is_host(it));
        let mut stated = address.and_then(|it| names.get(&it.name)).into_iter().flatten();
        if let Some((named, _)) = stated.find(|(_, all)| claims::are_enough(all.iter().copied(), &symptom.resource)) {
            symptom.consequence_of.extend(symptom.blames.replace(named.clone()));
        }
    }
}

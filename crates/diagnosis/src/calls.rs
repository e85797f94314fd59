//! The calls between workloads, as variables, arguments and configuration files show them.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use crate::{
    Cluster, ResourceRef,
    address::{NetworkAddress, addresses},
    changes::config_maps,
    index::Index,
    rules,
    workload::Workload,
};

const MAX_HOSTS: usize = 50;
/// Words after which a configuration file names a host without a port.
const HOST_WORDS: &[&str] = &["host", "hostname", "server", "addr", "address"];

/// Returns the words of a configuration file that can be the host name of a Service.
pub fn named_hosts(text: &str) -> Vec<String> {
    let words = text.split(|c: char| c.is_whitespace() || "\"'`=,;(){}[]<>".contains(c));
    let words: Vec<&str> = words.filter(|word| !matches!(*word, "" | ":")).collect();
    let with_port = words.iter().flat_map(|word| addresses(word)).map(|found| found.host);
    let after_key = words.windows(2).filter_map(|pair| {
        let key = pair[0].trim_end_matches(':').rsplit(['_', '.', '-']).next()?;
        let is_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c);
        (HOST_WORDS.contains(&&*key.to_ascii_lowercase()) && pair[1].chars().all(is_name)).then_some(pair[1])
    });
    let hosts: BTreeSet<&str> = with_port.chain(after_key).filter(|host| host.len() < 254).collect();
    hosts.into_iter().take(MAX_HOSTS).map(Into::into).collect()
}

/// Returns the Services that a workload calls, and the workloads behind them.
pub(crate) fn callees(index: &Index<'_>, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
    let containers = workload.spec().into_iter().flat_map(|spec| &spec.containers);
    let arguments = containers.flat_map(|container| container.command.iter().chain(&container.args).flatten());
    let in_files = config_maps(workload).filter_map(|config_map| index.cluster.config_hosts.get(&config_map));
    let hosts = (arguments.flat_map(|argument| named_hosts(argument))).chain(in_files.flatten().cloned());
    let services = hosts.filter_map(|host| {
        let address = NetworkAddress {
            host: &host,
            port: None,
        };
        let (name, namespace) = address.service(&workload.resource.namespace)?;
        index.service(namespace, name)
    });
    let mut callees: BTreeSet<_> = services.flat_map(|service| index.with_workloads(service)).collect();
    callees.extend(rules::dependencies(index, workload));
    callees.remove(&workload.resource);
    callees
}

/// Returns whether the settings of a workload have the name of a Service, which need not exist.
pub(crate) fn names_host(index: &Index<'_>, workload: &Workload<'_>, service: &str) -> bool {
    let containers = workload.spec().into_iter().flat_map(|spec| &spec.containers);
    let settings = containers.flat_map(|container| {
        let variables = container.env.iter().flatten();
        let variables = variables.filter_map(|it| Some(format!("{}={}", it.name, it.value.as_ref()?)));
        variables.chain(container.command.iter().chain(&container.args).flatten().cloned())
    });
    let in_files = config_maps(workload).filter_map(|config_map| index.cluster.config_hosts.get(&config_map));
    let mut hosts = (settings.flat_map(|setting| named_hosts(&setting))).chain(in_files.flatten().cloned());
    hosts.any(|host| host.split('.').next() == Some(service))
}

/// Returns the direct callers of each Service and workload.
pub(crate) fn by_callee<'i>(index: &'i Index<'_>) -> BTreeMap<ResourceRef, Vec<&'i ResourceRef>> {
    let mut callers = BTreeMap::<_, Vec<_>>::new();
    for workload in index.workloads.iter().filter(|workload| !workload.is_batch()) {
        for callee in callees(index, workload) {
            callers.entry(callee).or_default().push(&workload.resource);
        }
    }
    callers
}

/// Returns the workloads that call one of the objects, directly or through others.
pub fn callers(cluster: &Cluster, called: &BTreeSet<ResourceRef>, now: Timestamp) -> BTreeSet<ResourceRef> {
    all_callers(&Index::new(cluster, now), called)
}

pub(crate) fn all_callers(index: &Index<'_>, called: &BTreeSet<ResourceRef>) -> BTreeSet<ResourceRef> {
    if called.is_empty() {
        return BTreeSet::new();
    }
    let by_callee = by_callee(index);
    let (mut found, mut open) = (BTreeSet::new(), Vec::from_iter(called));
    while let Some(callee) = open.pop() {
        let direct = by_callee.get(callee).into_iter().flatten();
        open.extend(direct.filter(|caller| !called.contains(caller) && found.insert((**caller).clone())));
    }
    found
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_hosts_are_kept() {
        let text = "proxy_pass http://orders/api;\nserver cart:8080;\nDB_HOST=db\n\
            {\"url\": \"redis://me:hunter2@cache.shop.svc\", \"password\": \"swordfish\"}";
        assert_eq!(super::named_hosts(text), ["cache.shop.svc", "cart", "db", "orders"]);
    }
}

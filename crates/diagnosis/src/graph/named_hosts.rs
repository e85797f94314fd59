//! The host names in variables, arguments and configuration files.

use std::collections::BTreeSet;

use super::hosts::by_name;
use crate::{
    facts::{
        Index, Workload,
        address::{NetworkAddress, addresses},
        config::config_maps,
    },
    model::{Infrastructure, ResourceRef},
};

/// The longest name in the DNS.
const MAX_NAME_LENGTH: usize = 253;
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
    let hosts: BTreeSet<&str> = with_port
        .chain(after_key)
        .filter(|host| host.len() <= MAX_NAME_LENGTH)
        .collect();
    hosts.into_iter().take(MAX_HOSTS).map(Into::into).collect()
}

/// Returns what a name stands for in the pods of a namespace: a Service, an outside host, or a
/// Service and then the host of which it is an alias.
pub(super) fn resolve(index: &Index<'_>, own_namespace: &str, host: &str) -> Vec<ResourceRef> {
    let outside = |host: &str| {
        let host = host.trim_end_matches('.');
        let service = NetworkAddress { host, port: None }.service(own_namespace);
        let is_inside = service.is_some_and(|(_, namespace)| index.workloads_in(namespace).next().is_some())
            || host.split('.').any(|label| label == "svc");
        (host.contains('.') && host.len() <= MAX_NAME_LENGTH && !is_inside).then(|| Infrastructure::Host.named(host))
    };
    let Some(service) = by_name(index, own_namespace, host) else {
        return Vec::from_iter(outside(host));
    };
    let alias = service.spec.as_ref().and_then(|spec| spec.external_name.as_deref());
    [ResourceRef::of(service)]
        .into_iter()
        .chain(alias.and_then(outside))
        .collect()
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

#[cfg(test)]
mod tests {
    #[test]
    fn only_hosts_are_kept() {
        let text = "proxy_pass http://orders/api;\nserver cart:8080;\nDB_HOST=db\n\
            {\"url\": \"redis://me:hunter2@cache.shop.svc\", \"password\": \"swordfish\"}";
        assert_eq!(super::named_hosts(text), ["cache.shop.svc", "cart", "db", "orders"]);
    }
}

//! Looks up the hosts and addresses in an error message among Services, pods and nodes.

use std::net::{IpAddr, Ipv4Addr};

use k8s_openapi::api::core::v1::{Node, Service};

use crate::{
    facts::{Index, Workload, address::NetworkAddress, lean::Pod, pod::is_finished, service::offered_ports},
    logs::{
        servers::{DNS_PORT, after, is_host_character, is_resolved},
        vocabulary::TEXTS,
    },
};

#[derive(Clone, Copy, Debug)]
pub(crate) enum Host<'a> {
    Service(&'a Service),
    Node(&'a Node),
    Pod(&'a Pod),
    /// An address in the pod range of a node that no pod has.
    Unassigned(IpAddr),
    /// The pod that reports the error.
    Loopback,
}

/// The server that an error is about.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Target<'a> {
    pub host: Host<'a>,
    pub port: Option<u16>,
}

impl<'a> Target<'a> {
    pub(crate) fn service(self) -> Option<&'a Service> {
        match self.host {
            Host::Service(service) => Some(service),
            _ => None,
        }
    }
}

/// Returns the server that a line in the log of a workload names. It can be in another namespace.
pub(crate) fn look_up<'a>(index: &Index<'a>, workload: &Workload<'_>, line: &str) -> Option<Target<'a>> {
    let line = line
        .to_lowercase()
        .replace("[::1]", "localhost")
        .replace(['"', '\'', '\\'], "");
    // nginx ends its errors with the name by which it was called.
    let line = line.split(", host: ").next()?;
    let stated_port = after(line, " port ").or_else(|| after(line, "port="));
    let stated_port = stated_port.and_then(|port| port.parse().ok());
    let names: Vec<_> = TEXTS
        .before_host
        .iter()
        .filter_map(|start| after(line, start))
        .collect();
    // Go writes the client in front of an arrow: `10.0.0.5:41234->10.96.0.7:80`.
    let words = line.split(|c| !is_host_character(c) && c != ':');
    let targets = words.filter(|word| !word.ends_with('-')).filter_map(|word| {
        let word = word.trim_matches([':', '.']);
        let (name, port) = match word.rsplit_once(':') {
            Some((name, port)) => (name, Some(port.parse().ok().filter(|port| *port != DNS_PORT)?)),
            None => (word, None),
        };
        let host = match name.parse() {
            Ok(address) => by_address(index, address, port.or(stated_port).is_some())?,
            Err(_) if name == "localhost" => port.or(stated_port).map(|_| Host::Loopback)?,
            Err(_) => {
                let service = by_name(index, &workload.resource.namespace, name)?;
                // Any word can be the name of a Service, and `cart:12` can be a line of code.
                let has_port = offered_ports(service).any(|offered| Some(offered.port) == port.map(i32::from));
                let is_host = names.contains(&name) || name.contains(".svc") || is_resolved(line, name);
                (has_port || is_host).then_some(Host::Service(service))?
            }
        };
        Some(Target { host, port })
    });
    // An address without a port can be that of the client.
    let mut target = targets.min_by_key(|target| (target.port.is_none(), target.service().is_none()))?;
    target.port = target.port.or(stated_port);
    Some(target)
}

fn by_address<'a>(index: &Index<'a>, address: IpAddr, has_port: bool) -> Option<Host<'a>> {
    if address.is_loopback() {
        return has_port.then_some(Host::Loopback);
    }
    // A recording of some namespaces lacks the pods of the others.
    let has_all_pods = index.cluster.pods.is_known() && index.has_system_workloads();
    let unassigned = move || {
        let mut nodes = index.cluster.nodes.iter();
        (has_all_pods && nodes.any(|node| is_in_pod_range(node, address) == Some(true)))
            .then_some(Host::Unassigned(address))
    };
    let (cluster, address) = (index.cluster, address.to_string());
    let mut services = cluster.services.iter();
    let service =
        services.find(|service| service.spec.as_ref().and_then(|spec| spec.cluster_ip.as_ref()) == Some(&address));
    // Pods in the network of their node share its address.
    let node = || {
        let node = cluster.nodes.iter().find(|node| {
            let mut addresses = node.status.iter().flat_map(|status| status.addresses.iter().flatten());
            addresses.any(|own| own.address == address)
        });
        node.map(|node| Host::Node(node))
    };
    let pod = || {
        let mut pods = cluster.pods.iter().filter(|pod| !is_finished(pod));
        let pod = pods.find(|pod| pod.status.as_ref().and_then(|status| status.pod_ip.as_deref()) == Some(&address));
        pod.map(|pod| Host::Pod(pod))
    };
    match service {
        Some(service) => Some(Host::Service(service)),
        None if has_port => node().or_else(pod).or_else(unassigned),
        None => None,
    }
}

fn is_in_pod_range(node: &Node, address: IpAddr) -> Option<bool> {
    let IpAddr::V4(address) = address else { return None };
    let (start, length) = node.spec.as_ref()?.pod_cidr.as_ref()?.split_once('/')?;
    let difference = start.parse::<Ipv4Addr>().ok()?.to_bits() ^ address.to_bits();
    Some(difference.leading_zeros() >= length.parse::<u32>().ok()?)
}

/// Returns the Service that a name stands for in the pods of a namespace.
pub(crate) fn by_name<'a>(index: &Index<'a>, own_namespace: &str, host: &str) -> Option<&'a Service> {
    let (name, namespace) = NetworkAddress { host, port: None }.service(own_namespace)?;
    // `mysql-0.mysql` is a pod of the headless Service mysql.
    let of_pod = || index.service(own_namespace, namespace).filter(|_| host.contains('.'));
    index.service(namespace, name).or_else(of_pod)
}

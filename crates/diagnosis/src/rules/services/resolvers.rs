//! Pods whose DNS server does not know Services.

use opsdeck_api::phrase;
use serde_json::json;

use super::clients::used_services;
use crate::{
    facts::{Index, Workload},
    model::{Cause, Evidence, Fix, Severity, Symptom},
    rules::patch,
};

/// Returns the fix for pods that ask another DNS server than that of the cluster.
pub(crate) fn use_cluster_dns(index: &Index<'_>, workload: &Workload<'_>) -> Option<Fix> {
    let spec = workload.spec()?;
    let uses_other_server = match spec.dns_policy.as_deref() {
        Some("Default") => true,
        Some("None") => {
            let mut servers = spec
                .dns_config
                .iter()
                .flat_map(|config| config.nameservers.iter().flatten());
            !servers.any(|server| is_cluster_dns(index, server))
        }
        // The kubelet ignores this policy for pods in the network of the node.
        Some("ClusterFirst") | None => spec.host_network == Some(true),
        Some(_) => false,
    };
    if !uses_other_server {
        return None;
    }

    let policy = if spec.host_network == Some(true) {
        "ClusterFirstWithHostNet"
    } else {
        "ClusterFirst"
    };
    let servers = spec.dns_config.as_ref().and_then(|config| config.nameservers.as_ref());
    let fields = [("dnsPolicy".into(), json!(policy))]
        .into_iter()
        .chain(servers.map(|_| ("dnsConfig".into(), json!(null))));
    let remedy = patch::pod(workload, fields, "Only the DNS of the cluster knows Services.");
    Some(Fix::new(phrase!("Set the dnsPolicy of the pods to {policy}.")).remedies(remedy))
}

/// Reports pods that use Services, but ask a DNS server that does not know them.
pub(super) fn check(index: &Index<'_>, workload: &Workload<'_>) -> Option<Symptom> {
    let spec = workload.template?.spec.as_ref().filter(|_| workload.is_running())?;
    let fix = use_cluster_dns(index, workload)?;
    let (service, _) =
        used_services(index, workload).find(|((place, name), _)| index.service(place, name).is_some())?;
    let detail = phrase!(
        "The pods use the Service {}, but their DNS server does not know Services.",
        service.1
    );
    let resource = workload.resource.clone();
    let settings = format!(
        "dnsPolicy: {}, hostNetwork: {}",
        spec.dns_policy.as_deref().unwrap_or("ClusterFirst"),
        spec.host_network.unwrap_or(false)
    );
    let evidence = Evidence::spec(resource.clone(), "pod template", settings);
    let symptom = Symptom::new(Cause::DNSResolutionFailed, resource, Severity::Medium, detail);
    Some(symptom.confidence(0.7).evidence([evidence]).fix(fix))
}

/// Returns whether an IP address is that of a Service, or of a DNS cache on the node.
fn is_cluster_dns(index: &Index<'_>, server: &str) -> bool {
    let mut services = index
        .cluster
        .services
        .iter()
        .filter_map(|service| service.spec.as_ref());
    server.starts_with("169.254.") || services.any(|spec| spec.cluster_ip.as_deref() == Some(server))
}

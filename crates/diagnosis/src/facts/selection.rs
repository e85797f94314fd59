//! Finds the workloads behind each Service, and the objects of the cluster DNS.

use std::collections::BTreeMap;

use foldhash::{HashMap, HashMapExt as _, HashSet};
use k8s_openapi::{api::core::v1::Service, apimachinery::pkg::apis::meta::v1::ObjectMeta};

use super::{
    cluster::Cluster,
    metadata::{label, namespace, namespaced_name},
    workload::{Workload, workloads},
};
use crate::model::ResourceRef;

pub(crate) type Labels = BTreeMap<String, String>;
/// Namespace and name of a Service.
pub(crate) type ServiceKey<'a> = (&'a str, &'a str);

pub const DNS_NAMESPACE: &str = "kube-system";
/// The label of the cluster DNS. CoreDNS has it, too.
pub const DNS_LABEL: (&str, &str) = ("k8s-app", "kube-dns");

pub fn is_of_cluster_dns(metadata: &ObjectMeta) -> bool {
    namespace(metadata) == DNS_NAMESPACE && label(metadata, DNS_LABEL.0) == Some(DNS_LABEL.1)
}

impl Cluster {
    /// Notes that the objects of the cluster DNS only explain the problems of other namespaces.
    pub fn use_dns_as_context(&mut self) {
        self.dns_is_context = true;
        self.services.mark_incomplete(Some(DNS_NAMESPACE));
    }

    pub(crate) fn is_selected(&self, resource: &ResourceRef) -> bool {
        !self.dns_is_context || resource.namespace != DNS_NAMESPACE
    }
}

/// A Service with the positions of the workloads that it selects.
#[derive(Debug)]
pub(crate) struct ServiceBackends<'a> {
    pub service: &'a Service,
    pub workloads: Vec<usize>,
}

/// Returns the workloads with pods behind each Service (namespace, name), except for Jobs.
pub fn workloads_of_services(cluster: &Cluster) -> std::collections::HashMap<(&str, &str), Vec<ResourceRef>> {
    let mut all = workloads(cluster);
    all.retain(|workload| !workload.pods.is_empty() && !workload.is_batch());
    let services = select_workloads(cluster, &mut all).into_iter();
    let resource = |position: usize| all[position].resource.clone();
    services
        .map(|(key, backends)| (key, backends.workloads.into_iter().map(resource).collect()))
        .collect()
}

/// Connects Services and workloads. Returns the Services by namespace and name.
pub(crate) fn select_workloads<'a>(
    cluster: &'a Cluster,
    workloads: &mut [Workload<'a>],
) -> HashMap<ServiceKey<'a>, ServiceBackends<'a>> {
    let services = || cluster.services.iter().map(|service| &**service);
    let all = Selectors::new(services());
    for workload in workloads.iter_mut() {
        let template = workload.template.and_then(|template| template.metadata.as_ref());
        if let Some(labels) = template.and_then(|metadata| metadata.labels.as_ref()) {
            all.add_services(workload, labels);
        }
    }
    // Some controllers add labels to running pods. Services that select a template do not need
    // them.
    let selected: HashSet<ServiceKey<'_>> = workloads
        .iter()
        .flat_map(|workload| workload.services.iter().copied())
        .map(key)
        .collect();
    let others = Selectors::new(services().filter(|service| !selected.contains(&key(service))));
    for workload in workloads.iter_mut() {
        let selectors = if workload.template.is_some() { &others } else { &all };
        if !selectors.0.contains_key(workload.resource.namespace.as_str()) {
            continue;
        }
        let labels = workload.pods.iter().filter_map(|pod| pod.metadata.labels.as_ref());
        let mut labels: Vec<&'a Labels> = labels.collect();
        // Pods of a revision have the same labels.
        labels.dedup();
        for labels in labels {
            selectors.add_services(workload, labels);
        }
    }
    let selection = |service| {
        (
            key(service),
            ServiceBackends {
                service,
                workloads: Vec::new(),
            },
        )
    };
    let mut selections: HashMap<_, _> = services().map(selection).collect();
    for (position, workload) in workloads.iter().enumerate() {
        for service in &workload.services {
            if let Some(selection) = selections.get_mut(&key(service)) {
                selection.workloads.push(position);
            }
        }
    }
    selections
}

/// Services by namespace and by the first label of their selector.
struct Selectors<'a>(HashMap<&'a str, HashMap<(&'a str, &'a str), Vec<&'a Service>>>);

impl<'a> Selectors<'a> {
    fn new(services: impl Iterator<Item = &'a Service>) -> Self {
        let mut selectors = Self(HashMap::new());
        for service in services {
            if let Some((label, value)) = selector(service).and_then(Labels::first_key_value) {
                let (namespace, _) = key(service);
                let labels = selectors.0.entry(namespace).or_default();
                labels
                    .entry((label.as_str(), value.as_str()))
                    .or_default()
                    .push(service);
            }
        }
        selectors
    }

    /// Adds the Services that select pods with the labels.
    fn add_services(&self, workload: &mut Workload<'a>, labels: &Labels) {
        let Some(selectors) = self.0.get(workload.resource.namespace.as_str()) else {
            return;
        };
        let candidates = labels
            .iter()
            .filter_map(|(label, value)| selectors.get(&(label.as_str(), value.as_str())));
        for &service in candidates.flatten() {
            let matches = |selector: &Labels| selector.iter().all(|(key, value)| labels.get(key) == Some(value));
            let is_known = workload.services.iter().any(|known| std::ptr::eq(*known, service));
            if !is_known && selector(service).is_some_and(matches) {
                workload.services.push(service);
            }
        }
    }
}

pub(crate) fn key(service: &Service) -> ServiceKey<'_> {
    namespaced_name(&service.metadata)
}

/// Returns the selector of a Service that Kubernetes fills with pods.
pub(crate) fn selector(service: &Service) -> Option<&Labels> {
    let spec = service.spec.as_ref()?;
    let selector = spec.selector.as_ref()?;
    (spec.type_.as_deref() != Some("ExternalName") && !selector.is_empty()).then_some(selector)
}

//! Finds out whether anything needs a workload without replicas.

use std::cell::OnceCell;

use foldhash::{HashMap, HashMapExt as _};
use k8s_openapi::api::{core::v1::Service, networking::v1::Ingress};
use opsdeck_api::{Phrase, phrase};

use crate::{
    Finding, ResourceRef,
    index::Index,
    metadata::{name, namespace},
    rules::services,
    workload::Workload,
};

/// Words of log lines about a problem, in lower case.
const PROBLEM_WORDS: &[&str] = &[
    "error",
    "warn",
    "fail",
    "refused",
    "unavailable",
    "timeout",
    "timed out",
];

/// Lookups of the users of Services. They are built on first use, because few workloads need them.
pub(super) struct Dependents<'i, 'a> {
    index: &'i Index<'a>,
    findings: &'i [Finding],
    /// A user of each Service or workload that has one.
    users: OnceCell<HashMap<ResourceRef, ResourceRef>>,
    /// A running workload for each ConfigMap with variables, by namespace and name.
    readers: OnceCell<HashMap<(&'i str, &'i str), &'i ResourceRef>>,
}

impl<'i, 'a> Dependents<'i, 'a> {
    pub(super) fn new(index: &'i Index<'a>, findings: &'i [Finding]) -> Self {
        Self {
            index,
            findings,
            users: OnceCell::new(),
            readers: OnceCell::new(),
        }
    }

    /// Returns a sentence about the use of a workload and its Service, or None if there is none.
    pub(super) fn describe(&self, workload: &'i Workload<'a>, service: &Service) -> Option<Phrase> {
        let users = self.users();
        if let Some(user) = users.get(&ResourceRef::of(service)).or(users.get(&workload.resource)) {
            return Some(phrase!("{user} uses it."));
        }
        let type_ = service.spec.as_ref().and_then(|spec| spec.type_.as_deref());
        if matches!(type_, Some("LoadBalancer" | "NodePort")) {
            return Some("It is exposed outside of the cluster.".into());
        }
        if self.is_missed_in_logs(service) {
            return Some("Other pods log errors about it.".into());
        }
        // The values of ConfigMaps are not read, so the address can be among them.
        config_maps(workload).find_map(|key| {
            let reader = self.readers().get(&key)?;
            Some(phrase!("{reader} shares the ConfigMap {} and may need it.", key.1))
        })
    }

    fn running(&self) -> impl Iterator<Item = &'i Workload<'a>> + use<'i, 'a> {
        let workloads = self.index.workloads.iter();
        workloads.filter(|workload| workload.is_running())
    }

    fn users(&self) -> &HashMap<ResourceRef, ResourceRef> {
        self.users.get_or_init(|| {
            let mut users = HashMap::new();
            let mut add = |services: Vec<ResourceRef>, user: &dyn Fn() -> ResourceRef| {
                for service in services {
                    users.entry(service).or_insert_with(user);
                }
            };
            for finding in self.findings.iter().filter(|finding| finding.is_relevant()) {
                add(finding.consequence_of.clone(), &|| finding.resource.clone());
            }
            for ingress in self.index.cluster.ingresses.iter() {
                add(ingress_backends(ingress), &|| ResourceRef::of(&**ingress));
            }
            for object in &self.index.cluster.dynamic_objects {
                let links = object.summary().links.clone().unwrap_or_default();
                add(links.backends, &|| object.resource());
            }
            for workload in self.running() {
                add(services::dependencies(self.index, workload), &|| {
                    workload.resource.clone()
                });
            }
            users
        })
    }

    fn readers(&self) -> &HashMap<(&'i str, &'i str), &'i ResourceRef> {
        self.readers.get_or_init(|| {
            let workloads = self.running();
            workloads
                .flat_map(|workload| config_maps(workload).map(move |key| (key, &workload.resource)))
                .collect()
        })
    }

    fn is_missed_in_logs(&self, service: &Service) -> bool {
        let service_name = name(&service.metadata);
        let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '-';
        self.index.cluster.logs.all_lines().any(|(container, line)| {
            container.namespace == namespace(&service.metadata)
                && line.contains(service_name)
                && line.split(is_separator).any(|word| word == service_name)
                && PROBLEM_WORDS.iter().any(|word| line.to_lowercase().contains(word))
        })
    }
}

/// Returns namespace and name of the ConfigMaps whose keys all become variables of a workload.
fn config_maps<'i>(workload: &'i Workload<'i>) -> impl Iterator<Item = (&'i str, &'i str)> {
    let spec = workload.template.and_then(|template| template.spec.as_ref());
    let containers = spec.into_iter().flat_map(|spec| &spec.containers);
    let sources = containers.flat_map(|container| container.env_from.iter().flatten());
    let names = sources.filter_map(|source| Some(source.config_map_ref.as_ref()?.name.as_str()));
    names.map(move |name| (workload.resource.namespace.as_str(), name))
}

pub(crate) fn ingress_backends(ingress: &Ingress) -> Vec<ResourceRef> {
    let rules = ingress.spec.iter().flat_map(|spec| &spec.rules).flatten();
    let paths = rules.flat_map(|rule| &rule.http).flat_map(|http| &http.paths);
    let default = ingress.spec.iter().flat_map(|spec| &spec.default_backend);
    let backends = paths.map(|path| &path.backend).chain(default);
    let services = backends.flat_map(|backend| &backend.service);
    services
        .map(|service| ResourceRef::new("Service", namespace(&ingress.metadata), &service.name))
        .collect()
}

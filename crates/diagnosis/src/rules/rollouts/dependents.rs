//! Finds out whether anything needs a workload without replicas.

use std::cell::OnceCell;

use foldhash::HashMap;
use k8s_openapi::api::core::v1::Service;
use opsdeck_api::{Phrase, phrase};

use crate::{
    facts::{
        Index, Workload,
        metadata::{name, namespace},
    },
    graph::{Relation, claims},
    logs::vocabulary::TEXTS,
    model::{Cause, ResourceRef, Symptom},
    rules::rollouts,
    signals::SIGNAL_WINDOW,
};

/// Lookups of the users of Services. They are built on first use, because few workloads need them.
pub(super) struct Dependents<'i, 'a> {
    index: &'i Index<'a>,
    symptoms: &'i [Symptom],
    /// A running workload for each ConfigMap with variables, by namespace and name.
    readers: OnceCell<HashMap<(&'i str, &'i str), &'i ResourceRef>>,
}

impl<'i, 'a> Dependents<'i, 'a> {
    pub(super) fn new(index: &'i Index<'a>, symptoms: &'i [Symptom]) -> Self {
        Self {
            index,
            symptoms,
            readers: OnceCell::new(),
        }
    }

    /// Returns a sentence about the use of a workload and its Service, or None if there is none.
    pub(super) fn describe(&self, workload: &'i Workload<'a>, service: &Service) -> Option<Phrase> {
        if let Some(user) = self.user(workload, &ResourceRef::of(service)) {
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

    /// Returns a user of a Service. One of another namespace counts only if it fails, and either
    /// others fail too, or the workload has just been stopped.
    fn user(&self, workload: &Workload<'_>, service: &ResourceRef) -> Option<&'i ResourceRef> {
        let index = self.index;
        let failing = self.symptoms.iter().filter(|symptom| {
            let mut named = symptom.possible_causes().chain(&symptom.blames);
            let is_silent_caller = || {
                symptom.cause == Cause::ProbeFailed && index.users(service, Relation::Calls).contains(&symptom.resource)
            };
            symptom.is_relevant() && (named.any(|it| it == service || *it == workload.resource) || is_silent_caller())
        });
        let mut failing = failing.map(|symptom| &symptom.resource);
        let callers = index.users(service, Relation::Calls).iter();
        let callers = callers.filter(|caller| index.workload(caller).is_some_and(Workload::is_running));
        let mut users = failing
            .clone()
            .chain(index.users(service, Relation::RoutesTo))
            .chain(callers);
        users.find(|user| claims::has_say(user, service)).or_else(|| {
            let is_confirmed = claims::are_enough(failing.clone(), service)
                || index.cluster.past.has_reported(&workload.resource, Cause::ScaledToZero)
                || rollouts::scale_event(index, &workload.resource, "Scaled down")
                    .is_some_and(|it| index.is_recent(it))
                || claims::changes_of(index, &workload.resource).any(|it| {
                    it.field == "spec.replicas" && it.time.is_some_and(|time| index.age(time) <= SIGNAL_WINDOW)
                });
            failing.next().filter(|_| is_confirmed)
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
                && TEXTS.problems.occur_in(&line.to_lowercase())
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

//! The health of each workload, as one diagnosis shows it.

use foldhash::HashMap;
use opsdeck_api::workload::WorkloadHealth as Health;

use crate::{Diagnosis, Reason, ResourceRef, index::Index, standing::unfinished_rollouts, workload::Workload};

/// The workloads that are not simply healthy.
pub(crate) struct Healths(HashMap<ResourceRef, Health>);

impl Healths {
    pub(crate) fn new(index: &Index<'_>, diagnosis: &Diagnosis) -> Self {
        let mut known = HashMap::default();
        let mut add = |objects: &[ResourceRef], health: Health| {
            for object in objects {
                let worst = known.entry(object.clone()).or_insert(health);
                *worst = health.min(*worst);
            }
        };
        add(&Vec::from_iter(unfinished_rollouts(index.cluster)), Health::RollingOut);
        add(&diagnosis.starting, Health::RollingOut);
        for finding in diagnosis.findings.iter().filter(|it| it.is_relevant()) {
            add(&index.with_backends(&finding.resource), Health::Affected);
            add(&finding.affected, Health::Affected);
            add(std::slice::from_ref(&finding.resource), Health::Failing);
        }
        for finding in diagnosis.unsettled.iter().filter(|it| it.is_relevant()) {
            let health = match finding.expected.map(|it| it.reason) {
                None | Some(Reason::Unconfirmed) => Health::Unknown,
                Some(Reason::SingleRun) => Health::Failing,
                Some(Reason::DependencyStarting) => Health::Affected,
                Some(_) => Health::RollingOut,
            };
            add(std::slice::from_ref(&finding.resource), health);
            add(&finding.affected, health);
        }
        Self(known)
    }

    pub(crate) fn of(&self, workload: &Workload<'_>) -> Health {
        match self.0.get(&workload.resource) {
            Some(health) => *health,
            None if workload.is_batch() || workload.has_all_replicas() => Health::Healthy,
            None => Health::Unknown,
        }
    }
}

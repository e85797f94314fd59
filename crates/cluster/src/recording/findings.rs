//! Collects the findings of an excerpt, which can have thousands of rows.

use opsdeck_diagnosis::{Evidence, Finding, ResourceRef};
use std::collections::{BTreeSet, HashMap};

/// The workload and the first fact, which replicas with the same failure share.
type Failure = (ResourceRef, Option<String>);

#[derive(Debug, Default)]
pub(super) struct Findings {
    /// A removed finding leaves a gap, so that the positions stay valid.
    all: Vec<Option<Finding>>,
    by_resource: HashMap<ResourceRef, Vec<usize>>,
    by_failure: HashMap<Failure, BTreeSet<usize>>,
}

impl Findings {
    pub(super) fn has(&self, resource: &ResourceRef) -> bool {
        self.by_resource.get(resource).is_some_and(|all| !all.is_empty())
    }

    pub(super) fn push(&mut self, finding: Finding) {
        let position = self.all.len();
        self.by_resource
            .entry(finding.resource.clone())
            .or_default()
            .push(position);
        self.by_failure.entry(failure(&finding)).or_default().insert(position);
        self.all.push(Some(finding));
    }

    /// Makes one finding of the replicas that fail with the same words.
    pub(super) fn merge(&mut self, finding: Finding) {
        let first = self
            .by_failure
            .get(&failure(&finding))
            .and_then(|all| all.first().copied());
        match first.and_then(|position| self.all[position].as_mut()) {
            Some(same) if same.resource == finding.resource => {}
            Some(same) => same.affected.push(finding.resource),
            None => self.push(finding),
        }
    }

    /// Removes the findings about an object that quote no log.
    pub(super) fn keep_only_logs_of(&mut self, resource: &ResourceRef) {
        let Some(positions) = self.by_resource.get_mut(resource) else {
            return;
        };
        positions.retain(|position| {
            let removed = self.all[*position].take_if(|it| !it.evidence.iter().any(Evidence::is_from_log));
            let Some(removed) = removed else { return true };
            self.by_failure.entry(failure(&removed)).or_default().remove(position);
            false
        });
    }

    pub(super) fn into_vec(self) -> Vec<Finding> {
        self.all.into_iter().flatten().collect()
    }
}

fn failure(finding: &Finding) -> Failure {
    let (kind, namespace, name) = finding.resource.key();
    let workload = name.rsplit_once('-').map_or(name, |(start, _)| start);
    let fact = finding.evidence.first().map(|fact| fact.text.as_str().to_owned());
    (ResourceRef::new(kind, namespace, workload), fact)
}

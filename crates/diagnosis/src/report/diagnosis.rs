//! The result of a diagnosis.

use std::collections::{BTreeMap, HashSet};

use jiff::Timestamp;

use super::{Finding, decisions};
use crate::{
    clues::{
        Clues,
        hints::{self, Hint},
    },
    facts::{Cluster, Index, Workload, past::ClientSymptoms},
    model::{Decision, Expectation, Outcome, Reason, ResourceRef},
    remedies::Remedies,
    roots::Root,
    rules::settle::has_settled,
    suspects::Suspects,
};

impl Diagnosis {
    /// Returns the lasting errors of the workloads that no problem concerns.
    pub fn hints(&self, cluster: &Cluster, now: Timestamp) -> Vec<Hint> {
        let relevant = self
            .findings
            .iter()
            .chain(&self.unsettled)
            .filter(|it| it.is_relevant());
        let evidence = relevant
            .clone()
            .flat_map(|it| &it.evidence)
            .map(|it| (&it.object, &it.text));
        let clues = relevant
            .clone()
            .flat_map(|it| &it.clues)
            .map(|it| (&it.object, &it.text));
        let shown: Vec<_> = evidence
            .chain(clues)
            .map(|(of, text)| (of.namespace.as_str(), text.as_str()))
            .collect();
        let concerned = relevant.flat_map(Finding::concerns).chain(&self.starting);
        hints::find(cluster, &concerned.collect(), &shown, now)
    }

    /// Moves the expected states to [`Self::unsettled`], where they open no incident and prove no
    /// recovery. Returns the first time at which one of them ends.
    pub fn withhold_expected(&mut self, reports_single_runs: bool) -> Option<Timestamp> {
        let is_withheld = |it: Expectation| it.reason != Reason::SingleRun || !reports_single_runs;
        let withheld = self.findings.extract_if(.., |it| it.expected.is_some_and(is_withheld));
        self.unsettled.extend(withheld);
        if reports_single_runs {
            self.decisions
                .retain(|it| it.outcome != Outcome::Expected(Reason::SingleRun));
        }
        self.unsettled.iter().filter_map(|it| it.expected?.until).min()
    }
}

/// The result of [`crate::diagnose`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Diagnosis {
    /// The problems, most likely root cause first.
    pub findings: Vec<Finding>,
    /// Problems that are younger than their settle time, and in a server those that are expected.
    pub unsettled: Vec<Finding>,
    /// Workloads that lack replicas, but show no problem and still have time to start.
    pub starting: Vec<ResourceRef>,
    /// Objects whose problem has ended, while workloads that it has affected are still starting.
    /// Only [`crate::Recoveries`] knows them.
    pub recovering: Vec<ResourceRef>,
    /// The number of workloads that have all their replicas and no problem.
    pub healthy_workloads: usize,
    /// The healthy workloads of each namespace.
    pub healthy_by_namespace: BTreeMap<String, usize>,
    /// The reasons why problems are no findings of their own, or have no remedy.
    pub decisions: Vec<Decision>,
    /// For the next diagnosis.
    pub clients: ClientSymptoms,
}

/// A diagnosis to which the roots are added one by one, most likely first.
pub(crate) struct Report<'i, 'a> {
    index: &'i Index<'a>,
    diagnosis: Diagnosis,
}

impl<'i, 'a> Report<'i, 'a> {
    /// `decisions` are those about the symptoms that belong to no root.
    pub(crate) fn new(index: &'i Index<'a>, decisions: Vec<Decision>, clients: ClientSymptoms) -> Self {
        let diagnosis = Diagnosis {
            decisions,
            clients,
            ..Diagnosis::default()
        };
        Self { index, diagnosis }
    }

    pub(crate) fn add(&mut self, root: Root, clues: Clues, suspects: Suspects, remedies: Remedies) {
        let has_settled = has_settled(self.index, &root);
        self.diagnosis
            .decisions
            .extend(decisions::of_root(&root, &remedies, has_settled));
        let mut finding = Finding::new(self.index, root, clues, suspects, remedies);
        if has_settled {
            // The first failure is an estimate, so it has decided neither cause nor changes.
            finding.since = finding.start;
            self.diagnosis.findings.push(finding);
        } else {
            self.diagnosis.unsettled.push(finding);
        }
    }

    /// Adds the workloads without a problem. `starting` has those that still have time to start.
    pub(crate) fn finish(self, mut starting: Vec<ResourceRef>) -> Diagnosis {
        let Self { index, mut diagnosis } = self;
        let relevant = diagnosis.findings.iter().filter(|finding| finding.is_relevant());
        let unhealthy: HashSet<&ResourceRef> = relevant
            .flat_map(|finding| finding.affected.iter().chain([&finding.resource]))
            .collect();
        let has_no_problem =
            |resource: &ResourceRef| index.cluster.is_selected(resource) && !unhealthy.contains(resource);
        let lacks_replicas = |workload: &Workload<'_>| !workload.is_batch() && !workload.has_all_replicas();

        for workload in &index.workloads {
            if !lacks_replicas(workload) && has_no_problem(&workload.resource) {
                let namespace = workload.resource.namespace.clone();
                *diagnosis.healthy_by_namespace.entry(namespace).or_default() += 1;
                diagnosis.healthy_workloads += 1;
            }
        }
        starting.retain(|resource| has_no_problem(resource) && index.workload(resource).is_some_and(lacks_replicas));

        let all = diagnosis.findings.iter().chain(&diagnosis.unsettled);
        let relevant: Vec<&Finding> = all.filter(|finding| finding.is_relevant()).collect();
        let affected = decisions::of_affected(&relevant, &diagnosis.decisions);
        diagnosis.decisions.extend(affected);
        let waiting = decisions::of_starting(&starting, &relevant, &diagnosis.decisions);
        diagnosis.decisions.extend(waiting);
        diagnosis.starting = starting;
        diagnosis
    }
}

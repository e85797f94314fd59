//! Collects the suspects of each finding, and takes its changes and remedies from their ranking.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Service;
use opsdeck_api::phrase;
use opsdeck_fields::WorkloadKind;

use super::{
    Change,
    advice::Advisor,
    config::DATA,
    differences::Differences,
    objects::ObjectChanges,
    period::{MAX_DELAY, Onset},
    restrictions, revert, revisions,
    rollback::Suspicion,
    rollouts::Found,
    suspect::{Suspect, rank},
    topics::Topic,
};
use crate::{
    Blame, Cause, Distance, Facts, Finding, Fit, Fix, Infrastructure, Reason, Remedy, ResourceRef, certainty,
    commands::can_work, index::Index, workload::Workload,
};

const MAX_CHANGES: usize = 5;
/// The failed requests of a caller show before the errors of a new pod.
const ERROR_DELAY: SignedDuration = SignedDuration::from_secs(25);
const MAX_REMEDIES: usize = 6;
/// A problem with more affected objects does not come from a change of one of them.
const MAX_RELATED_OBJECTS: usize = 10;

/// Adds to each finding the changes that can explain it, and to its fix how to undo them.
pub(crate) fn attach(index: &Index<'_>, findings: &mut [Finding]) {
    let onsets: Vec<Onset> = findings.iter().map(|finding| Onset::of(index, finding)).collect();
    let Some(earliest) = onsets.iter().map(|onset| onset.minus(MAX_DELAY)).min() else {
        return;
    };
    let namespaces: BTreeSet<String> = findings.iter().flat_map(namespaces).map(Into::into).collect();
    let objects = ObjectChanges::new(index.cluster, &namespaces, earliest);
    let differences = Differences::new(index.cluster);
    for (finding, onset) in findings.iter_mut().zip(onsets) {
        let suggested = finding.fix.as_mut().map(|fix| std::mem::take(&mut fix.remedies));
        let mut blame = None;
        if finding.cause == Cause::NodeCordoned && finding.expected.is_some_and(|it| it.reason == Reason::Maintenance) {
            // An uncordon would send the pods back to a node shortly before its reboot.
            let text = "Wait for the end of the maintenance. If there is none, uncordon the node.";
            finding.fix = Some(Fix::new(text).describe(&finding.resource));
        } else if Infrastructure::of(&finding.resource).is_none() {
            // The change of one user does not explain the failure of a zone or a host.
            let search = Search {
                index,
                finding,
                onset,
                topic: Topic::of(finding),
                objects: &objects,
                differences: &differences,
            };
            (*finding, blame) = search.run(suggested.unwrap_or_default());
        }
        certainty::judge(finding, blame);
    }
}

pub(super) fn namespaces(finding: &Finding) -> BTreeSet<&str> {
    let objects = [&finding.resource].into_iter().chain(&finding.affected);
    objects
        .take(MAX_RELATED_OBJECTS)
        .map(|object| object.namespace.as_str())
        .collect()
}

/// A change with its fit to a finding.
pub(super) type Rated = (Fit, Change);

pub(super) struct Search<'s, 'a> {
    pub index: &'s Index<'a>,
    pub finding: &'s Finding,
    pub onset: Onset,
    pub topic: Option<Topic>,
    pub objects: &'s ObjectChanges,
    pub differences: &'s Differences<'a>,
}

impl<'s, 'a> Search<'s, 'a> {
    /// Returns the finding with its changes and remedies, and the blame of its first suspect.
    ///
    /// `suggested` has the remedies of the rule.
    fn run(&self, mut suggested: Vec<Remedy>) -> (Finding, Option<Blame>) {
        suggested.retain(|_| !self.awaits_new_labels());
        let Found {
            changes: mut listed,
            mut suspicion,
            leftovers,
            suspects,
        } = self.collect();
        let (blamed, outweighed) = rank(suspects);
        listed.extend(outweighed.into_iter().map(|change| (Fit::Unrelated, change)));
        if blamed.is_empty() && self.finding.cause.info().changes.is_general {
            listed.extend(self.changes_at_onset());
        }
        let (blame, first) = blamed.first().map(|(blame, suspect)| (*blame, suspect)).unzip();
        let changes = || blamed.iter().flat_map(|(_, suspect)| &suspect.changes);
        let protection = changes().find(|change| change.protects);
        suspicion.take_if(|suspicion| match suspicion {
            _ if self.rules_out_rollback() || protection.is_some() => true,
            Suspicion::Template { workload, .. } => !changes().any(|it| it.resource == *workload),
            Suspicion::Config(_) | Suspicion::OutdatedPod(_) => false,
        });
        let mut remedies = self.remedies(&blamed, &suggested);
        if let Some(Suspicion::OutdatedPod(deletion)) = &suspicion {
            remedies.insert(0, deletion.clone());
        }
        if remedies.is_empty()
            && blame < Some(Blame::Evidence)
            && protection.is_none()
            && suspicion.is_none()
            && !self.rules_out_rollback()
        {
            remedies.extend(self.last_remedy());
        }
        let of = |wanted| {
            blamed
                .iter()
                .filter(move |(blame, _)| *blame == wanted)
                .flat_map(|(_, it)| &it.remedies)
        };
        let by_time_alone: Vec<_> = of(Blame::Time)
            .filter(|remedy| !of(Blame::Evidence).chain(&suggested).any(|it| it == *remedy))
            .cloned()
            .collect();
        if by_time_alone.len() > 1 && self.awaits_error() {
            remedies.clear();
            suspicion = None;
        }
        let advisor = Advisor {
            index: self.index,
            finding: self.finding,
            suggested: &suggested,
            suspicion,
            leftovers,
            protection: protection.map(|change| self.advice_on_protection(change)),
            is_by_time_alone: remedies
                .first()
                .map_or(blame == Some(Blame::Time) && !self.rules_out_rollback(), |it| {
                    by_time_alone.contains(it)
                }),
        };
        let mut finding = Finding {
            changes: self.shown(changes().cloned(), listed),
            fix: advisor.fix(&remedies),
            failed_revision: first.and_then(|it| self.failed_revision(it)),
            remedies,
            by_time_alone,
            ..self.finding.clone()
        };
        if let Some(sentence) = first.and_then(|it| it.explanation.clone()) {
            finding.detail = phrase!("{} {sentence}", finding.detail.trim_end());
        }
        (finding, blame)
    }

    fn collect(&self) -> Found {
        let (index, finding, own) = (self.index, self.finding, self.workload());
        let objects = self.object_changes();
        let is_object_changed = objects.iter().any(|(fit, _)| *fit == Fit::Direct);
        let mut found = own.map(|own| self.own_changes(own)).unwrap_or_default();
        found.suspects.extend(self.service_rollback());
        let mut others: Vec<_> = self
            .other_workloads()
            .filter_map(|workload| self.other_changes(workload))
            .collect();
        if let ([other], None, false) = (others.as_mut_slice(), &found.suspicion, is_object_changed) {
            (found.suspicion, found.leftovers) = (other.suspicion.take(), other.leftovers.clone());
            found.suspects.append(&mut other.suspects);
        }
        let suspects = &mut found.suspects;
        let has_rollback = suspects.iter().any(|it| !it.remedies.is_empty());
        // The finding about a quota is of its namespace.
        let only_affected = self.affected().first().filter(|_| self.affected().len() == 1);
        let scaled = own.or_else(|| index.workload(only_affected?));
        let scaling = scaled.and_then(|workload| revert::of_replicas(index, finding, workload, self.onset));
        suspects
            .extend(scaling.map(|it| Suspect::new(Facts::new(Fit::Direct, Distance::Own, None), Vec::new(), vec![it])));
        suspects.extend(revert::of_update(self, &objects));
        let mut recalled = self.recalled(&own.map_or_else(|| self.other_workloads().collect(), |own| vec![own]));
        recalled.retain(|suspect| !has_rollback || !suspect.changes.iter().any(Change::is_of_template));
        suspects.extend(recalled);
        // A workload that has changed must fit the restrictions, and not they the workload.
        let victim = own.or_else(|| finding.affected.iter().find_map(|it| index.workload(it)));
        let fits = |it: &Suspect| it.facts.fit > Fit::Possible || it.facts.splits_pods;
        let unchanged = victim.filter(|_| !suspects.iter().any(fits));
        suspects.extend(unchanged.into_iter().flat_map(|it| restrictions::suspects(self, it)));
        if let Some(own) = own.filter(|_| finding.is_relevant()) {
            suspects.extend(self.around(own).into_iter().chain(self.near_limit(own)));
            if finding.cause.info().changes.has_callee || self.topic == Some(Topic::Tls) {
                let stale = self.stale_processes(own, suspects);
                suspects.extend(stale);
            }
        }
        if self.service().is_some() && finding.cause.is_measured() && suspects.is_empty() {
            let callers = self
                .affected()
                .iter()
                .filter(|it| it.namespace == finding.resource.namespace && it.has_rollouts());
            let callers = callers
                .filter_map(|it| index.workload(it))
                .filter(|it| !super::is_store(it));
            suspects.extend(callers.filter_map(|caller| self.outdated_address(caller, &[])));
        }
        for suspect in suspects {
            self.keep_protections(suspect);
            if !self.keep_needed_memory(suspect) {
                found.suspicion = None;
            }
        }
        found.changes.splice(..0, objects);
        found.changes.extend(others.into_iter().flat_map(|other| other.changes));
        found
    }

    /// Returns the remedies in the order of their suspects. Those of the rule come before the
    /// doubtful ones, and before those of other workloads.
    fn remedies(&self, blamed: &[(Blame, Suspect)], suggested: &[Remedy]) -> Vec<Remedy> {
        let (sure, others): (Vec<_>, Vec<_>) = blamed
            .iter()
            .map(|(_, it)| it)
            .partition(|it| suggested.is_empty() || (it.is_own() && !it.is_doubtful));
        let [sure, others] = [sure, others].map(|suspects| suspects.into_iter().flat_map(|it| &it.remedies));
        let is_allowed = |remedy: &Remedy| {
            let is_of_dns = self.finding.cause == Cause::DNSResolutionFailed
                && matches!(remedy, Remedy::Revert { resource, .. } if resource.kind == "ConfigMap");
            !self.rules_out_rollback() || is_of_dns || suggested.contains(remedy)
        };
        let mut distinct = Vec::new();
        for remedy in sure.chain(suggested).chain(others).filter(|it| is_allowed(it)) {
            if distinct.len() < MAX_REMEDIES && !distinct.contains(remedy) {
                distinct.push(remedy.clone());
            }
        }
        if distinct
            .iter()
            .any(|it| !it.is_last_resort() && can_work(self.index, it))
        {
            distinct.retain(|it| !it.is_last_resort());
        }
        distinct
    }

    /// Returns whether a log can soon tell which of several changes is at fault.
    fn awaits_error(&self) -> bool {
        let finding = self.finding;
        finding.cause.is_measured()
            && self.topic.is_none()
            && !finding.evidence.iter().any(|fact| fact.is_from_log())
            && finding.since.is_some_and(|since| self.index.age(since) < ERROR_DELAY)
    }

    fn rules_out_rollback(&self) -> bool {
        self.finding.fix.as_ref().is_some_and(|fix| fix.rules_out_rollback)
    }

    fn failed_revision(&self, first: &Suspect) -> Option<String> {
        let workload = self
            .workload()
            .filter(|it| !it.is_batch() && !self.rules_out_rollback())?;
        let is_blamed = |it: &Change| it.resource == workload.resource && it.is_of_template() && !it.protects;
        first.changes.first().filter(|it| is_blamed(it))?;
        let current = revisions::of(self.index, workload).into_iter().next()?;
        // A later revision is somebody's repair, and the errors can still be those of the old pods.
        let is_repair = current.rolled_out().is_some_and(|time| self.onset.is_before(time));
        (!is_repair).then(|| current.name.into())
    }

    pub(super) fn reason(&self, change: &Change) -> Option<String> {
        let last = self.differences.writes(change).next().filter(|it| it.to == change.to);
        last.and_then(|it| it.reason.clone()).or_else(|| change.reason.clone())
    }

    /// Returns the most likely changes, without the values that a finding must not have.
    fn shown(&self, blamed: impl Iterator<Item = Change>, mut listed: Vec<Rated>) -> Vec<Change> {
        listed.sort_by_key(|(fit, change)| Reverse((*fit, change.time, change.field != DATA)));
        let listed = listed.into_iter().map(|(fit, change)| {
            let weight = (fit == Fit::Direct)
                .then(|| crate::weigh(&self.facts(fit, std::slice::from_ref(&change))))
                .flatten();
            Change {
                blame: weight.map(|it| it.blame),
                ..change
            }
        });
        let mut shown: Vec<Change> = Vec::new();
        for mut change in blamed.chain(listed) {
            let mut same = shown.iter().filter(|other| other.resource == change.resource);
            if shown.len() == MAX_CHANGES || same.any(|other| other.field == change.field || change.field == DATA) {
                continue;
            }
            change.reason = self.reason(&change);
            // The difference to the healthy state also has somebody's repair.
            let is_later = change.is_of_template() && change.time.is_some_and(|time| self.onset.is_before(time));
            change.blame.take_if(|_| is_later && self.finding.cause.is_measured());
            // The last author has not made the whole change, if the field was written twice.
            let last = self.differences.writes(&change).next();
            if last.is_some_and(|it| it.to == change.to && it.from != change.from) {
                (change.manager, change.reason) = (None, None);
            }
            // Not everybody who sees an incident may read these objects.
            let (kind, namespace, _) = change.resource.key();
            let is_foreign = kind != "Node" && !namespaces(self.finding).contains(namespace);
            change.reason.take_if(|_| is_foreign);
            if kind == "ConfigMap" || is_foreign {
                (change.from, change.to) = (None, None);
            }
            shown.push(change.without_raw_values());
        }
        shown
    }

    pub(super) fn workload(&self) -> Option<&'s Workload<'a>> {
        self.index.workload(&self.finding.resource)
    }

    pub(super) fn service(&self) -> Option<&'a Service> {
        let (kind, namespace, name) = self.finding.resource.key();
        self.index.service(namespace, name).filter(|_| kind == "Service")
    }

    /// Returns the affected workloads, and those that the finding's Service selects or selected.
    fn other_workloads(&self) -> impl Iterator<Item = &'s Workload<'a>> {
        let (index, finding) = (self.index, self.finding);
        let resource = &finding.resource;
        let service = self.service();
        let mut related: BTreeSet<ResourceRef> = service
            .into_iter()
            .flat_map(|service| index.with_workloads(service))
            .collect();
        if service.is_some() {
            // After a change of its labels, only the name still links a workload to its Service.
            let kinds = WorkloadKind::WITH_ROLLOUTS.map(WorkloadKind::name);
            related.extend(kinds.map(|kind| ResourceRef::new(kind, &resource.namespace, &resource.name)));
        }
        related.extend(self.affected().iter().cloned());
        related.remove(resource);
        related
            .into_iter()
            .filter_map(move |other| index.workload(&other))
            .take(MAX_RELATED_OBJECTS)
    }

    pub(super) fn affected(&self) -> &'s [ResourceRef] {
        let affected = &self.finding.affected;
        if affected.len() > MAX_RELATED_OBJECTS {
            &[]
        } else {
            affected
        }
    }
}

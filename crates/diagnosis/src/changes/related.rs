//! Selects the changes that can explain a finding.

use std::{cmp::Reverse, collections::BTreeSet};

use k8s_openapi::api::core::v1::Service;
use opsdeck_api::Phrase;
use opsdeck_fields::WorkloadKind;

use super::{
    Change,
    advice::Advisor,
    config::{DATA, UsedConfig},
    differences::Differences,
    history::{self, Comparison, Verdict},
    objects::ObjectChanges,
    period::{MAX_DELAY, Onset},
    recall::Suspect,
    relevance::{Relevance, depends_on_config, logging_pod, mentions, relevance},
    restore::Revisions,
    restrictions, revert,
    rollback::{self, Suspicion},
};
use crate::{
    Cause, Finding, Fix, Infrastructure, Reason, Remedy, ResourceRef, commands::can_work, index::Index, metadata::name,
    workload::Workload,
};

const MAX_CHANGES: usize = 5;
const MAX_REMEDIES: usize = 6;
/// A problem with more affected objects does not come from a change of one of them.
const MAX_RELATED_OBJECTS: usize = 10;
/// Kinds whose changes are related to a finding that names the object.
const NAMED_KINDS: &[&str] = &[
    "Service",
    "HorizontalPodAutoscaler",
    "PodDisruptionBudget",
    "NetworkPolicy",
    "Node",
];

const SERVICE_MISMATCHES: &[Cause] = &[
    Cause::ServiceSelectorMismatch,
    Cause::ServicePortMismatch,
    Cause::ServiceProtocolMismatch,
];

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
        // An uncordon would send the pods back to a node shortly before its reboot.
        if finding.cause == Cause::NodeCordoned && finding.expected.is_some_and(|it| it.reason == Reason::Maintenance) {
            let text = "Wait for the end of the maintenance. If there is none, uncordon the node.";
            finding.fix = Some(Fix::new(text).describe(&finding.resource));
            continue;
        }
        // The change of one user does not explain the failure of a shared thing.
        if Infrastructure::of(&finding.resource).is_some() {
            continue;
        }
        let search = Search {
            index,
            finding,
            onset,
            objects: &objects,
            differences: &differences,
        };
        let (changes, fix, remedies) = search.run(suggested.unwrap_or_default());
        finding.changes = changes;
        finding.fix = fix.or(finding.fix.take());
        finding.remedies = remedies;
    }
}

fn namespaces(finding: &Finding) -> BTreeSet<&str> {
    let objects = [&finding.resource].into_iter().chain(&finding.affected);
    objects
        .take(MAX_RELATED_OBJECTS)
        .map(|object| object.namespace.as_str())
        .collect()
}

/// A change with its fit to a finding.
type Rated = (Relevance, Change);

/// The result of the search in one workload.
struct Found {
    changes: Vec<Rated>,
    suspicion: Option<Suspicion>,
    leftovers: Phrase,
    remedies: Vec<Remedy>,
}

pub(super) struct Search<'s, 'a> {
    pub index: &'s Index<'a>,
    pub finding: &'s Finding,
    pub onset: Onset,
    pub objects: &'s ObjectChanges,
    pub differences: &'s Differences<'a>,
}

impl<'s, 'a> Search<'s, 'a> {
    /// Returns the changes, most likely first, a better fix than that of the rule, and the
    /// remedies.
    ///
    /// `suggested` has the remedies of the rule. Undoing a change comes before them.
    fn run(&self, mut suggested: Vec<Remedy>) -> (Vec<Change>, Option<Fix>, Vec<Remedy>) {
        suggested.retain(|_| !self.awaits_new_labels());
        let mut rated = self.object_changes();
        let revert = revert::of_update(self.index, self.finding, &rated);
        let mut remedies = self.service_rollbacks();
        let is_object_changed = rated.iter().any(|(relevance, _)| *relevance == Relevance::Direct);
        let (mut suspicion, mut leftovers) = (None, Phrase::default());
        if let Some(workload) = self.workload() {
            let own = self.own_changes(workload);
            rated.extend(own.changes);
            (suspicion, leftovers, remedies) = (own.suspicion, own.leftovers, own.remedies);
        }
        let others: Vec<_> = self
            .other_workloads()
            .filter_map(|workload| self.other_changes(workload))
            .collect();
        if let ([other], None, false) = (others.as_slice(), &suspicion, is_object_changed) {
            (suspicion, leftovers) = (other.suspicion.clone(), other.leftovers.clone());
            remedies.extend(other.remedies.iter().cloned());
        }
        let has_rollback = !remedies.is_empty();
        // The finding about a quota is of its namespace.
        let only_affected = self.affected().first().filter(|_| self.affected().len() == 1);
        let scaled = self.workload().or_else(|| self.index.workload(only_affected?));
        remedies
            .extend(scaled.and_then(|workload| revert::of_replicas(self.index, self.finding, workload, self.onset)));
        rated.extend(others.into_iter().flat_map(|other| other.changes));
        let [likely, possible] = self.graded_suspects(has_rollback, !remedies.is_empty() || revert.is_some());
        let (doubtful, certain): (Vec<_>, _) = revert.into_iter().partition(|revert| revert.is_doubtful);
        remedies.extend(certain.into_iter().map(|revert| revert.remedy));
        remedies.extend(likely.iter().flat_map(|suspect| suspect.remedies.clone()));
        remedies.extend(suggested.iter().cloned());
        remedies.extend(doubtful.into_iter().map(|revert| revert.remedy));
        remedies.extend(possible.iter().flat_map(|suspect| suspect.remedies.clone()));
        for suspect in likely.into_iter().chain(possible) {
            rated.extend(suspect.changes.into_iter().map(|change| (suspect.relevance, change)));
        }
        if self.finding.fix.as_ref().is_some_and(|fix| fix.rules_out_rollback) {
            suspicion = None;
            let is_of_dns = |remedy: &Remedy| {
                self.finding.cause == Cause::DNSResolutionFailed
                    && matches!(remedy, Remedy::Revert { resource, .. } if resource.kind == "ConfigMap")
            };
            remedies.retain(|remedy| is_of_dns(remedy) || suggested.contains(remedy));
        }
        let mut distinct = Vec::new();
        for remedy in remedies {
            if distinct.len() < MAX_REMEDIES && !distinct.contains(&remedy) {
                distinct.push(remedy);
            }
        }
        if let Some(Suspicion::OutdatedPod(deletion)) = &suspicion {
            distinct.insert(0, deletion.clone());
        }
        if distinct
            .iter()
            .any(|it| !it.is_last_resort() && can_work(self.index, it))
        {
            distinct.retain(|it| !it.is_last_resort());
        }
        let advisor = Advisor {
            index: self.index,
            finding: self.finding,
            suggested: &suggested,
            suspicion,
            leftovers,
        };
        (self.shown(rated), advisor.fix(&distinct), distinct)
    }

    /// Returns the most likely changes, without the values that a finding must not have.
    fn shown(&self, mut rated: Vec<Rated>) -> Vec<Change> {
        rated.sort_by_key(|(relevance, change)| Reverse((*relevance, change.time, change.field != DATA)));
        let mut shown: Vec<Change> = Vec::new();
        for (_, mut change) in rated {
            let mut same = shown.iter().filter(|other| other.resource == change.resource);
            if shown.len() == MAX_CHANGES || same.any(|other| other.field == change.field || change.field == DATA) {
                continue;
            }
            change.earlier = None;
            // Not everybody who sees an incident may read these objects.
            let (kind, namespace, _) = change.resource.key();
            let is_foreign = kind != "Node" && !namespaces(self.finding).contains(namespace);
            if kind == "ConfigMap" || is_foreign {
                (change.from, change.to) = (None, None);
            }
            shown.push(change);
        }
        shown
    }

    fn workload(&self) -> Option<&'s Workload<'a>> {
        self.index.workload(&self.finding.resource)
    }

    fn service(&self) -> Option<&'a Service> {
        let (kind, namespace, name) = self.finding.resource.key();
        self.index.service(namespace, name).filter(|_| kind == "Service")
    }

    /// Returns the suspects of the failing workloads. If nothing of them has changed, it returns
    /// those around them as the second list.
    fn graded_suspects(&self, has_rollback: bool, is_explained: bool) -> [Vec<Suspect>; 2] {
        let own = self.workload();
        let workloads: Vec<_> = own.map_or_else(|| self.other_workloads().collect(), |own| vec![own]);
        let mut likely = self.suspects(&workloads);
        likely.retain(|suspect| !has_rollback || !suspect.changes.iter().any(Change::is_of_template));
        if is_explained || !likely.is_empty() {
            return [likely, Vec::new()];
        }
        let victim = own.or_else(|| self.finding.affected.iter().find_map(|it| self.index.workload(it)));
        let mut around = victim.map_or_else(Vec::new, |it| restrictions::suspects(self, it));
        around.extend(own.into_iter().flat_map(|own| self.neighbors(own)));
        [likely, around]
    }

    /// Returns whether the finding is about a Service beside a workload whose new labels are in no
    /// revision yet. The Service then seems wrong, although the workload has changed.
    fn awaits_new_labels(&self) -> bool {
        let (index, finding) = (self.index, self.finding);
        let workloads = index.workloads_in(&finding.resource.namespace);
        let mut revisions = workloads.filter_map(|workload| Revisions::of(index, finding, workload));
        finding.cause == Cause::ServiceSelectorMismatch && revisions.any(|revisions| revisions.lack_desired_labels())
    }

    /// Returns the rollback of the only workload whose rollout has broken the finding's Service.
    fn service_rollbacks(&self) -> Vec<Remedy> {
        let (index, finding) = (self.index, self.finding);
        let resource = &finding.resource;
        let is_mismatch = finding.is_relevant() && SERVICE_MISMATCHES.contains(&finding.cause);
        let Some(service) = self.service().filter(|_| is_mismatch) else {
            return Vec::new();
        };
        let workloads = index.workloads_in(&resource.namespace);
        // A Service that selects pods is about them.
        let selected: Vec<_> = index.selected_by(service).map(|workload| &workload.resource).collect();
        let rollbacks: Vec<_> = workloads
            .filter(|workload| !workload.is_batch() && (selected.is_empty() || selected.contains(&&workload.resource)))
            .filter_map(|workload| {
                let revisions = Revisions::of(index, finding, workload)?;
                Some(revisions.narrow(revisions.rollback_for(service)?, &[]))
            })
            .collect();
        if rollbacks.len() == 1 {
            rollbacks.concat()
        } else {
            Vec::new()
        }
    }

    /// Returns the changes of the template and the configuration of the finding's own workload.
    fn own_changes(&self, workload: &Workload<'a>) -> Found {
        let comparison = history::compare(self.index, workload, self.finding, self.onset);
        let mut config = UsedConfig::default();
        if depends_on_config(self.finding) {
            config = UsedConfig::of(self.index, workload, self.finding.cause);
            config.changes.retain(|change| {
                change
                    .time
                    .is_some_and(|time| self.onset.follows_config(workload, time))
            });
            config.changes.sort_by_key(|change| Reverse(change.time));
        }
        let suspicion = match history::outdated_pod(self.index, workload, self.finding) {
            Some(pod) => Some(Suspicion::OutdatedPod(Remedy::DeleteOutdatedPod {
                workload: workload.resource.clone(),
                pod: name(&pod.metadata).into(),
            })),
            None => Suspicion::of(self.finding, workload, comparison.as_ref(), &config),
        };
        let leftovers = rollback::leftovers(self.index, workload, comparison.as_ref(), &config);
        let is_suspected =
            |comparison: &&Comparison<'_>| rollback::suspect(self.finding, comparison, &config).is_some();
        let suspected = comparison.as_ref().filter(is_suspected);
        let remedies = self.rollbacks(workload, suspected, &config);
        let template = comparison.into_iter().flat_map(|comparison| {
            let is_suspected = comparison.verdict != Verdict::Unlikely;
            let is_earlier =
                move |change: &Change| is_suspected || !change.time.is_some_and(|time| self.onset.is_before(time));
            comparison.changes.into_iter().filter(is_earlier)
        });
        let changes = template.chain(config.changes).map(|change| self.rate(change)).collect();
        Found {
            changes,
            suspicion,
            leftovers,
            remedies,
        }
    }

    fn rollbacks(
        &self,
        workload: &Workload<'a>,
        suspected: Option<&Comparison<'_>>,
        config: &UsedConfig,
    ) -> Vec<Remedy> {
        let position = suspected.map(|comparison| comparison.position);
        let Some(revisions) = Revisions::of(self.index, self.finding, workload) else {
            return Vec::new();
        };
        let strategy = self.strategy(workload);
        let rollbacks = revisions.rollbacks(position, self.onset, config).into_iter();
        rollbacks
            .flat_map(|rollback| revisions.narrow(rollback, &strategy))
            .collect()
    }

    /// Returns whether the finding is about a workload, and rests on the log of this client.
    fn rests_on_client(&self, client: &Workload<'a>) -> bool {
        let is_own = |pod: &ResourceRef| client.pods.iter().any(|own| ResourceRef::of(*own) == *pod);
        self.workload().is_some() && logging_pod(self.finding).is_some_and(is_own)
    }

    /// Returns the changes of another workload's template on which the cause depends.
    fn other_changes(&self, workload: &Workload<'a>) -> Option<Found> {
        // A client with a larger pool can use up the connections of its database.
        let (least_verdict, least_fit) = match self.rests_on_client(workload) {
            true => (Verdict::Likely, Relevance::Possible),
            false if !self.finding.cause.info().changes.direct.is_empty() => (Verdict::Certain, Relevance::Direct),
            false => return None,
        };
        let comparison = history::compare(self.index, workload, self.finding, self.onset);
        let comparison = comparison.filter(|comparison| comparison.verdict >= least_verdict)?;
        let config = UsedConfig::default();
        let suspicion = Suspicion::of(self.finding, workload, Some(&comparison), &config);
        let leftovers = rollback::leftovers(self.index, workload, Some(&comparison), &config);
        let remedies = match self.finding.resource.kind.as_str() {
            "Service" | "Node" => Vec::new(),
            _ => self.rollbacks(workload, Some(&comparison), &config),
        };
        let rated = comparison.changes.into_iter().map(|change| self.rate(change));
        let changes = rated.filter(|(relevance, _)| *relevance >= least_fit).collect();
        Some(Found {
            changes,
            suspicion,
            leftovers,
            remedies,
        })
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

    fn affected(&self) -> &'s [ResourceRef] {
        let affected = &self.finding.affected;
        if affected.len() > MAX_RELATED_OBJECTS {
            &[]
        } else {
            affected
        }
    }

    /// Returns the changes of objects that have no revisions.
    fn object_changes(&self) -> Vec<Rated> {
        let finding = self.finding;
        let workload = self.workload();
        let mut rated = Vec::new();
        let mut add = |change: &Change, least: Relevance| {
            let is_timely = change.time.is_none_or(|time| self.onset.follows(time, MAX_DELAY));
            if !is_timely {
                return;
            }
            let relevance = relevance(finding, change).max(least);
            // A change without a time can be years old.
            let needed = if change.time.is_some() {
                Relevance::Possible
            } else {
                Relevance::Direct
            };
            if relevance >= needed {
                rated.push((relevance, change.clone()));
            }
        };
        // The replicas of a workload change all the time, and explain few causes.
        let least = if workload.is_some() {
            Relevance::Unrelated
        } else {
            Relevance::Possible
        };
        self.objects.of(&finding.resource).for_each(|change| add(change, least));
        for affected in self.affected() {
            self.objects
                .of(affected)
                .for_each(|change| add(change, Relevance::Unrelated));
        }
        let client = workload.filter(|_| depends_on_config(finding));
        for dependency in client.map(|client| self.index.callees(client)).unwrap_or_default() {
            let changes = self.objects.of(&dependency);
            let harmful = changes.filter(|change| dependency.kind == "Service" || change.to.as_deref() == Some("0"));
            harmful.for_each(|change| add(change, Relevance::Possible));
        }
        for namespace in namespaces(finding) {
            for kind in finding.cause.info().changes.kinds {
                // Most changes of a node do not concern the pod.
                let least = if *kind == "Node" {
                    Relevance::Unrelated
                } else {
                    Relevance::Possible
                };
                self.objects
                    .of_kind(kind, namespace)
                    .for_each(|change| add(change, least));
            }
            let changes = NAMED_KINDS
                .iter()
                .flat_map(|kind| self.objects.of_kind(kind, namespace));
            // A Service often has the name of its workload.
            let is_named = |name: &str| name != finding.resource.name && mentions(finding, name);
            let named = changes.filter(|change| is_named(&change.resource.name));
            named.for_each(|change| add(change, Relevance::Possible));
        }
        rated
    }

    fn rate(&self, change: Change) -> Rated {
        (relevance(self.finding, &change), change)
    }
}

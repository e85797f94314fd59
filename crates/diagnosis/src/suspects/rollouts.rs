//! The suspects that the revisions of workloads reveal.

use std::cmp::Reverse;

use opsdeck_api::Phrase;

use super::{
    history::{self, Comparison, Verdict},
    relevance::{depends_on_config, logging_pod, relevance},
    restore::Revisions,
    rollback::{self, Suspicion},
    search::{Rated, Search},
    stale::last_start,
    suspect::Suspect,
};
use crate::{
    changes::{Distance, Facts, Fit, topics::Topic},
    facts::{
        Workload,
        config::{UsedConfig, is_reloadable},
        metadata::name,
    },
    model::{Cause, Change, Remedy, ResourceRef},
};

const SERVICE_MISMATCHES: &[Cause] = &[
    Cause::ServiceSelectorMismatch,
    Cause::ServicePortMismatch,
    Cause::ServiceProtocolMismatch,
];

/// The result of the search in one workload.
#[derive(Default)]
pub(super) struct Found {
    pub changes: Vec<Rated>,
    pub suspicion: Option<Suspicion>,
    pub leftovers: Phrase,
    pub suspects: Vec<Suspect>,
}

impl<'a> Search<'_, 'a> {
    /// Returns whether the symptom is about a Service beside a workload whose new labels are in no
    /// revision yet. The Service then seems wrong, although the workload has changed.
    pub(super) fn awaits_new_labels(&self) -> bool {
        let (index, symptom) = (self.index, self.symptom);
        let workloads = index.workloads_in(&symptom.resource.namespace);
        let mut revisions = workloads.filter_map(|workload| Revisions::of(index, symptom, workload));
        symptom.cause == Cause::ServiceSelectorMismatch && revisions.any(|revisions| revisions.lack_desired_labels())
    }

    /// Returns the rollback of the only workload whose rollout has broken the symptom's Service.
    pub(super) fn service_rollback(&self) -> Option<Suspect> {
        let (index, symptom) = (self.index, self.symptom);
        let resource = &symptom.resource;
        let is_mismatch = symptom.is_relevant() && SERVICE_MISMATCHES.contains(&symptom.cause);
        let service = self.service().filter(|_| is_mismatch)?;
        let workloads = index.workloads_in(&resource.namespace);
        // A Service that selects pods is about them.
        let selected: Vec<_> = index.selected_by(service).map(|workload| &workload.resource).collect();
        let mut rollbacks: Vec<_> = workloads
            .filter(|workload| !workload.is_batch() && (selected.is_empty() || selected.contains(&&workload.resource)))
            .filter_map(|workload| {
                let revisions = Revisions::of(index, symptom, workload)?;
                let rollback = revisions.rollback_for(service)?;
                // The earlier template fits the Service, and the present one does not.
                let facts = Facts {
                    splits_pods: true,
                    ..Facts::new(Fit::Direct, Distance::Own, None)
                };
                Some(Suspect {
                    also_undone: revisions.undone_by(&rollback),
                    ..Suspect::new(facts, Vec::new(), revisions.narrow(rollback, &[]))
                })
            })
            .collect();
        rollbacks.pop().filter(|_| rollbacks.is_empty())
    }

    /// Returns the changes of the template and the configuration of the symptom's own workload.
    pub(super) fn own_changes(&self, workload: &Workload<'a>) -> Found {
        let comparison = history::compare(self.index, workload, self.symptom, self.onset);
        let mut config = UsedConfig::default();
        if depends_on_config(self.symptom) {
            config = UsedConfig::of(self.index, workload, self.symptom.cause);
            for change in config.changes.iter_mut().filter(|it| it.resource.kind == "ConfigMap") {
                // A field manager has one time for all its writes, also for those of a label.
                if let Some(last) = self.differences.journal(&change.resource).first()
                    && last.time < change.time
                {
                    (change.time, change.manager) = (last.time, last.manager.clone());
                }
            }
            config.changes.retain(|change| {
                let is_timely = change
                    .time
                    .is_some_and(|time| self.onset.follows_config(workload, time));
                is_timely && !self.is_repair(change)
            });
            config.changes.sort_by_key(|change| Reverse(change.time));
        }
        let suspicion = match history::outdated_pod(self.index, workload, self.symptom) {
            Some(pod) => Some(Suspicion::OutdatedPod(Remedy::DeleteOutdatedPod {
                workload: workload.resource.clone(),
                pod: name(&pod.metadata).into(),
            })),
            None => Suspicion::of(self.symptom, workload, comparison.as_ref(), &config),
        };
        let leftovers = rollback::leftovers(self.index, workload, comparison.as_ref(), &config);
        let is_suspected =
            |comparison: &&Comparison<'_>| rollback::suspect(self.symptom, comparison, &config).is_some();
        let suspected = comparison.as_ref().filter(is_suspected);
        let mut suspects = Vec::from_iter(self.rollout(workload, suspected, &config));
        suspects.extend(
            config
                .changes
                .iter()
                .filter_map(|change| self.unseen_values(workload, change)),
        );
        let template = comparison.into_iter().flat_map(|comparison| {
            let is_suspected = comparison.verdict != Verdict::Unlikely;
            let is_earlier =
                move |change: &Change| is_suspected || !change.time.is_some_and(|time| self.onset.is_before(time));
            comparison
                .changes
                .into_iter()
                .filter(|it| !it.is_stamp)
                .filter(is_earlier)
        });
        let changes = template.chain(config.changes).map(|change| self.rate(change)).collect();
        Found {
            changes,
            suspicion,
            leftovers,
            suspects,
        }
    }

    /// Returns the suspect for configuration of which only the time of its change is known.
    fn unseen_values(&self, workload: &Workload<'a>, change: &Change) -> Option<Suspect> {
        let is_unread = last_start(workload).is_some_and(|start| Some(start) < change.time);
        let is_credential = change.resource.kind == "Secret" && matches!(self.topic, Some(Topic::Login | Topic::Tls));
        let fit = relevance(self.symptom, change).max(if is_credential && !is_unread {
            Fit::Topical
        } else {
            Fit::Possible
        });
        let changes = vec![change.clone()];
        (self.differences.of(&change.resource).is_empty() && (!is_unread || is_reloadable(workload, &change.resource)))
            .then(|| Suspect::new(self.facts(fit, &changes), changes, Vec::new()))
    }

    fn rollout(
        &self,
        workload: &Workload<'a>,
        suspected: Option<&Comparison<'_>>,
        config: &UsedConfig,
    ) -> Option<Suspect> {
        let revisions = Revisions::of(self.index, self.symptom, workload);
        let splits_pods = revisions.as_ref().is_some_and(|it| it.last_good().is_some());
        let facts = suspected.map_or(
            Facts {
                splits_pods,
                ..Facts::new(Fit::Possible, Distance::Own, None)
            },
            |it| it.facts,
        );
        let blamed = suspected.map(|it| {
            let has_repair = it
                .changes
                .iter()
                .filter_map(|change| change.time)
                .any(|time| self.onset.is_before(time));
            if has_repair && !it.before_problem.is_empty() {
                &it.before_problem
            } else {
                &it.changes
            }
        });
        let mut changes = blamed.cloned().unwrap_or_default();
        changes.retain(|change| relevance(self.symptom, change) > Fit::Unrelated);
        changes.sort_by_cached_key(|change| Reverse((relevance(self.symptom, change), change.time)));
        let (mut suspect, strategy) = (Suspect::new(facts, changes, Vec::new()), self.strategy(workload));
        // Any rollout would fail in this way if none of its changes fits the problem.
        suspect.is_doubtful = suspect.changes.is_empty();
        if let Some(revisions) = revisions {
            for rollback in revisions.rollbacks(suspected.map(|it| it.position), self.onset, config) {
                suspect.also_undone.extend(revisions.undone_by(&rollback));
                suspect.remedies.extend(revisions.narrow(rollback, &strategy));
            }
        }
        // A rollback is advised only together with the changes that it suspects.
        if suspect.is_doubtful && self.symptom.fix.as_ref().is_some_and(|fix| !fix.remedies.is_empty()) {
            suspect.remedies.clear();
        } else if suspect.is_doubtful {
            suspect.changes.clone_from(&suspect.also_undone);
            suspect.changes.retain(|change| !change.is_stamp);
        }
        (suspected.is_some() || !suspect.remedies.is_empty()).then_some(suspect)
    }

    /// Returns whether the symptom is about a workload, and rests on the log of this client.
    fn rests_on_client(&self, client: &Workload<'a>) -> bool {
        let is_own = |pod: &ResourceRef| client.pods.iter().any(|own| ResourceRef::of(*own) == *pod);
        self.workload().is_some() && logging_pod(self.symptom).is_some_and(is_own)
    }

    /// Returns the changes of another workload's template on which the cause depends.
    pub(super) fn other_changes(&self, workload: &Workload<'a>) -> Option<Found> {
        // A client with a larger pool can use up the connections of its database.
        let (least_verdict, least_fit) = match self.rests_on_client(workload) {
            true => (Verdict::Likely, Fit::Possible),
            false if !self.symptom.cause.info().changes.direct.is_empty() => (Verdict::Certain, Fit::Direct),
            false => return None,
        };
        let comparison = history::compare(self.index, workload, self.symptom, self.onset);
        let comparison = comparison.filter(|comparison| comparison.verdict >= least_verdict)?;
        let config = UsedConfig::default();
        let suspicion = Suspicion::of(self.symptom, workload, Some(&comparison), &config);
        let leftovers = rollback::leftovers(self.index, workload, Some(&comparison), &config);
        let mut suspects = Vec::from_iter(self.rollout(workload, Some(&comparison), &config));
        for suspect in &mut suspects {
            suspect
                .changes
                .retain(|change| relevance(self.symptom, change) >= least_fit);
            suspect
                .remedies
                .retain(|_| !matches!(self.symptom.resource.kind.as_str(), "Service" | "Node"));
        }
        let rated = comparison.changes.into_iter().map(|change| self.rate(change));
        let changes = rated.filter(|(relevance, _)| *relevance >= least_fit).collect();
        Some(Found {
            changes,
            suspicion,
            leftovers,
            suspects,
        })
    }

    /// Returns the suspect for the rollout of a workload whose pods need not fail.
    pub(super) fn rollout_of_other(&self, workload: &Workload<'a>) -> Option<Suspect> {
        let comparison = history::compare(self.index, workload, self.symptom, self.onset);
        let comparison = comparison.filter(|it| it.verdict >= Verdict::Likely)?;
        self.rollout(workload, Some(&comparison), &UsedConfig::default())
    }

    fn rate(&self, change: Change) -> Rated {
        (relevance(self.symptom, &change), change)
    }
}

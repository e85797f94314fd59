//! Processes that are older than their inputs.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use super::{recall::REPLACEMENT_TIME, search::Search, suspect::Suspect};
use crate::{
    changes::{Distance, Facts, Fit, topics::Topic},
    facts::{
        Index, Workload,
        config::{UsedConfig, is_mounted, is_reloadable, used_config},
        metadata::{created, name},
        pod::{is_active, ready_since, started_at},
    },
    graph::{Relation, errors::is_address, hosts, named_hosts},
    logs::servers,
    model::{Cause, Change, Remedy, ResourceRef, change::CREATED},
    rules::is_store,
};

/// A client that still fails so long after the return of its server does not connect again.
const RECONNECT_TIME: SignedDuration = SignedDuration::from_secs(20);
/// A pod that has worked for less fails from its start, and so would a new one.
pub(crate) const MIN_WORKING_TIME: SignedDuration = SignedDuration::from_secs(30);

impl<'a> Search<'_, 'a> {
    /// Returns the suspects among the failing workloads, and those that they talk to.
    pub(super) fn stale_processes(&self, own: &Workload<'a>, others: &[Suspect]) -> Vec<Suspect> {
        let index = self.index;
        let mut objects = std::collections::BTreeSet::from_iter(self.affected().iter().cloned());
        objects.insert(own.resource.clone());
        let failing = objects.clone();
        // Either side can have the old credential or certificate. A healthy one needs a
        // link to the error.
        if matches!(self.topic, Some(Topic::Login | Topic::Tls)) {
            objects.extend(self.symptom.blames.iter().flat_map(|it| index.with_backends(it)));
            let shares_config = |other: &ResourceRef| {
                index
                    .needs(other, Relation::Reads)
                    .iter()
                    .any(|edge| used_config(own).any(|it| it == edge.to))
            };
            let callers = index.callers(&own.resource).into_iter().filter(|_| self.refuses(own));
            objects.extend(callers.cloned());
            let is_unnamed = self.symptom.blames.is_none();
            objects.extend(
                self.dependencies(own)
                    .into_iter()
                    .filter(|it| is_unnamed && (self.topic == Some(Topic::Tls) || shares_config(it))),
            );
        }
        objects.retain(|it| it.namespace == own.resource.namespace && it.has_rollouts());
        let keeps_data = |it: &Workload<'_>| {
            self.topic == Some(Topic::Tls) && !index.needs(&it.resource, Relation::Mounts).is_empty()
        };
        let mut suspects = Vec::new();
        for workload in objects.iter().filter_map(|it| index.workload(it)) {
            let address = failing
                .contains(&workload.resource)
                .then(|| self.outdated_address(workload, others));
            for mut suspect in self.outdated_config(workload).into_iter().chain(address.flatten()) {
                suspect.remedies.retain(|_| !is_store(workload) || keeps_data(workload));
                suspects.push(suspect);
            }
        }
        suspects
    }

    fn outdated_config(&self, workload: &Workload<'a>) -> Option<Suspect> {
        // A newer pod that fails as well has read the present values.
        let start = last_start(workload)?;
        let known = used_config(workload).flat_map(|object| self.differences.of(&object).first());
        let mut changes: Vec<_> = known.flat_map(|it| it.changes.iter().copied().cloned()).collect();
        let mut undetailed = UsedConfig::of(self.index, workload, Cause::UnknownCause).changes;
        undetailed.retain(|it| changes.iter().all(|known| known.resource != it.resource));
        changes.extend(undetailed);
        changes.retain(|change| change.time > Some(start) && !change.is_of_whole_object());
        let fit = |change: &Change| {
            let [old, new] = change.settings().map(|settings| {
                let values = settings
                    .iter()
                    .flat_map(|it| named_hosts(&it.value).into_iter().chain([it.value.clone()]));
                values
                    .filter(|value| value.len() > "false".len() && self.symptom.mentions(value))
                    .collect::<Vec<_>>()
            });
            let is_unread = !is_reloadable(workload, &change.resource);
            match self.topic {
                _ if old.iter().any(|value| !new.contains(value)) => Some(Fit::Direct),
                // Programs read certificates from files.
                Some(Topic::Tls) if change.resource.kind == "Secret" && is_mounted(workload, &change.resource) => {
                    Some(Fit::Topical)
                }
                Some(Topic::Login) if change.resource.kind == "Secret" => Some(Fit::Topical),
                Some(topic @ Topic::Tls) if topic.concerns(change) => Some(Fit::Topical),
                Some(topic @ (Topic::Login | Topic::Address))
                    if is_unread && (change.earlier.is_none() || topic.concerns(change)) =>
                {
                    Some(Fit::Topical)
                }
                _ => None,
            }
        };
        let rated = changes.into_iter().filter_map(|change| Some((fit(&change)?, change)));
        let (fit, change) = rated.max_by_key(|(fit, change)| (*fit, change.time))?;
        // The old value can stay valid for weeks, so only a short healthy time tells something.
        let healthy_time = change.time.and_then(|time| self.onset.healthy_time(time));
        let healthy_time = healthy_time
            .filter(|time| time.as_mins() < 4)
            .map(|time| time.max(SignedDuration::ZERO));
        Some(restart(workload, Facts::new(fit, Distance::Own, healthy_time), change))
    }

    /// Returns the suspect for a client whose server has new pods or a new Service.
    pub(super) fn outdated_address(&self, client: &Workload<'a>, others: &[Suspect]) -> Option<Suspect> {
        let (index, start) = (self.index, last_start(client)?);
        let renewals = self.dependencies(client).into_iter().filter_map(|object| {
            let Some(server) = index.workload(&object) else {
                let time = created(&index.service(&object.namespace, &object.name)?.metadata)?;
                return Some((time, time, object));
            };
            let pods = server
                .pods
                .iter()
                .filter(|pod| server.has_all_replicas() && is_active(pod));
            let (time, pod) = pods
                .filter_map(|pod| Some((ready_since(pod)?, *pod)))
                .max_by_key(|(time, _)| *time)?;
            Some((started_at(pod)?, time, object))
        });
        let renewals = renewals.filter(|(time, ..)| time.duration_since(start) > MIN_WORKING_TIME);
        let (time, ready, input) = renewals.max()?;
        let lines = self.symptom.evidence.iter().filter(|fact| fact.is_from_log());
        let last_error = client
            .pods
            .iter()
            .filter_map(|pod| last_failure(index, client, name(&pod.metadata)))
            .max()
            .unwrap_or(index.now);
        let names_lost_address = lines.clone().any(|fact| {
            let mut servers = servers::servers(&fact.text).into_iter();
            servers
                .any(|(host, _)| is_address(&host) && host.parse().is_ok_and(|it: std::net::Ipv4Addr| it.is_private()))
                && hosts::look_up(index, client, &fact.text).is_none()
        });
        // A new program can close connections itself.
        let is_new_program = others
            .iter()
            .flat_map(|it| &it.changes)
            .any(|it| it.resource == input && it.is_of_image());
        // The later errors of a dead connection can have any text.
        let names_server = lines.clone().any(|fact| {
            let service = hosts::look_up(index, client, &fact.text).and_then(hosts::Target::service);
            service.is_some_and(|it| index.with_workloads(it).contains(&input))
        });
        let is_cut_off = names_server
            && index.cluster.log_counts.open_errors(&client.resource).any(|error| {
                error.latest.start.duration_since(time).abs() <= REPLACEMENT_TIME
                    && Topic::of_line(error.line()) == Some(Topic::LostConnection)
            });
        let before_problem = ready..self.symptom.start().unwrap_or(index.now);
        let has_reconnected = index.cluster.served_time(&client.resource, before_problem) >= MIN_WORKING_TIME;
        let fit = match self.topic.or(is_cut_off.then_some(Topic::LostConnection)) {
            _ if last_error.duration_since(ready) < RECONNECT_TIME => return None,
            Some(Topic::Address | Topic::Delay) if names_lost_address => Fit::Direct,
            _ if has_reconnected => return None,
            Some(Topic::LostConnection) if is_new_program => Fit::Possible,
            Some(Topic::LostConnection) => Fit::Topical,
            Some(Topic::Address | Topic::Delay) | None if input.kind == "Service" => Fit::Topical,
            None if lines.count() > 0 => return None,
            Some(Topic::Address | Topic::Delay) | None => Fit::Possible,
            Some(_) => return None,
        };
        // The errors begin when the old server stops, which can be before the new one starts.
        let healthy_time = self
            .onset
            .healthy_time(time)
            .map(|time| time.max(time.saturating_add(REPLACEMENT_TIME).min(SignedDuration::ZERO)));
        let distance = if fit > Fit::Possible {
            Distance::Own
        } else {
            Distance::Neighbor
        };
        let is_service = input.kind == "Service";
        let mut suspect = restart(
            client,
            Facts::new(fit, distance, healthy_time),
            Change::of_object(input, CREATED, time),
        );
        suspect.changes.retain(|_| is_service);
        Some(suspect)
    }
}

pub(crate) fn last_failure(index: &Index<'_>, workload: &Workload<'_>, pod: &str) -> Option<Timestamp> {
    let [_, failure] = index.cluster.log_counts.of_pod(&workload.resource, pod);
    failure
}

fn restart(workload: &Workload<'_>, facts: Facts, change: Change) -> Suspect {
    let (workload, input) = (workload.resource.clone(), change.resource.clone());
    let sentence = match input.kind.as_str() {
        "ConfigMap" | "Secret" => phrase!(
            "The pods of {workload} started before the last change to {input}, and may still have its old values."
        ),
        "Service" => phrase!("The pods of {workload} are older than {input}, and can still use its old address."),
        _ => phrase!(
            "The pods of {workload} are older than those of {input}, and can still use an old address or connection."
        ),
    };
    Suspect::new(facts, vec![change], vec![Remedy::Restart { workload, input }]).explained(sentence)
}

/// Returns the start of the newest process. None if a pod does not run.
pub(super) fn last_start(workload: &Workload<'_>) -> Option<Timestamp> {
    let starts = workload
        .pods
        .iter()
        .filter(|pod| is_active(pod))
        .map(|pod| started_at(pod));
    starts.collect::<Option<Vec<_>>>()?.into_iter().max()
}

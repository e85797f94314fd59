//! Notes what the next diagnosis needs to know of this one.

use std::{collections::BTreeMap, ops::Range};

use foldhash::{HashMap, HashSet};
use jiff::{SignedDuration, Timestamp};

use crate::{
    facts::{
        Cluster, Index, Workload, entrances,
        history::DeployHistory,
        metadata::{created, name},
        node,
        past::{
            MIN_SERVING_TIME, Past, Resumption, Served,
            faults::{Faults, Sighting},
        },
        pod::{ready_since, revision, start_duration},
    },
    graph::errors::logged_line,
    logs::servers::tells_of_absence,
    model::{
        Cause, Expectation, Reason, ResourceRef,
        time::{MAX_LOSS_TIME, after},
    },
    report::{Diagnosis, Finding},
    rules::moves::MOVE_TIME,
};

/// A workload that is deleted and created again within this time is no new application.
const RETENTION: SignedDuration = SignedDuration::from_mins(30);
/// A node that has been ready for this long has recovered.
const STABLE_TIME: SignedDuration = SignedDuration::from_mins(5);
/// After an uncordon, or the deletion of a replaced node, its pods still wait for this long.
const RESCHEDULING_TIME: SignedDuration = SignedDuration::from_mins(2);
const REVISION_RETENTION: SignedDuration = SignedDuration::from_hours(24);
/// A blamed revision that serves for this long without a problem was not at fault.
const HEALTHY_TIME: SignedDuration = SignedDuration::from_mins(5);
/// A new process needs this long to read the logs of a storm.
const RESUMPTION_TIME: SignedDuration = SignedDuration::from_mins(2);

impl Past {
    /// Continues open incidents, each of which is given with its object, its cause and its start.
    pub fn resume(&mut self, incidents: Vec<(ResourceRef, Cause, Option<Timestamp>)>, now: Timestamp) {
        if incidents.is_empty() {
            return;
        }
        let problems = incidents.into_iter();
        let reported: BTreeMap<_, _> = problems
            .map(|(object, cause, since)| ((object, cause), since))
            .collect();
        self.reported.extend(reported.clone());
        self.resumption = Some(Resumption { at: now, reported });
    }

    /// Returns the past of the next diagnosis.
    pub fn after(cluster: &Cluster, diagnosis: &Diagnosis, now: Timestamp) -> Self {
        let index = Index::new(cluster, now);
        let served = served(&index);
        let serves_since = |workload: &ResourceRef, name: &str| {
            let present = served.get(workload).filter(|it| it.until == now)?;
            name.ends_with(present.revision.as_ref()?).then_some(present.since)
        };
        let faults = faults(&cluster.past.faults, diagnosis, serves_since, now);

        let findings = diagnosis.findings.iter();
        let reported = findings.clone().filter(|it| it.is_relevant() && it.expected.is_none());
        let relevant = findings.chain(&diagnosis.unsettled).filter(|it| it.is_relevant());
        let start_of = |it: &Finding| Some((it.resource.clone(), cluster.past.start_of(&it.resource, it.start)?));
        let mut resumption = cluster.past.resumption.clone();
        resumption.take_if(|it| now.duration_since(it.at) >= RESUMPTION_TIME);
        let resumed = resumption.iter().flat_map(|it| it.reported.clone());
        let reported = resumed.chain(reported.map(|it| ((it.resource.clone(), it.cause), it.since)));
        let part = |it: &Finding| Some((it.resource.clone(), (it.part_of.clone()?, it.revision)));
        Self {
            time: now,
            served,
            entrances: entrances::history(&index),
            faults,
            reported: reported.collect(),
            parts: relevant.clone().filter_map(part).collect(),
            roots: roots(diagnosis),
            clients: diagnosis.clients.clone(),
            lost_server: lost_server(&cluster.past, diagnosis),
            resumption,
            deploys: DeployHistory::after(cluster, now),
            starts: relevant.filter_map(start_of).collect(),
            node_waits: node_waits(diagnosis, now),
            stops: stops(cluster, now),
        }
    }

    /// Returns the next time at which a loss of service can become an incident without a change.
    pub fn next_deadline(&self) -> Option<Timestamp> {
        let losses = self.entrances.values().filter_map(entrances::Record::present_loss);
        let deadlines = losses.flat_map(|loss| {
            let fixed = [MAX_LOSS_TIME, MOVE_TIME].map(|time| after(loss.since, time));
            fixed.into_iter().chain(loss.flapping_deadline())
        });
        deadlines.filter(|time| *time > self.time).min()
    }
}

fn roots(diagnosis: &Diagnosis) -> HashMap<ResourceRef, ResourceRef> {
    let mut roots = HashMap::default();
    let reported = diagnosis
        .findings
        .iter()
        .filter(|it| it.is_relevant() && it.expected.is_none());
    for root in reported.filter(|it| it.part_of.is_none()) {
        roots.extend(root.affected.iter().map(|it| (it.clone(), root.resource.clone())));
    }
    roots
}

fn lost_server(past: &Past, diagnosis: &Diagnosis) -> HashSet<ResourceRef> {
    let clients = diagnosis.clients.0.iter().map(|(_, symptom)| symptom);
    let with_error =
        clients.filter(|it| past.lost_server.contains(&it.resource) || logged_line(it).is_some_and(tells_of_absence));
    with_error.map(|it| it.resource.clone()).collect()
}

/// Returns when each workload has last served.
fn served(index: &Index<'_>) -> HashMap<ResourceRef, Served> {
    let (cluster, now) = (index.cluster, index.now);
    let mut served = cluster.past.served.clone();
    for (workload, earlier) in &mut served {
        if cluster.covers(&workload.namespace) {
            continue;
        }
        // Nothing has changed outside a part, so what served in the last diagnosis still serves.
        if earlier.until == cluster.past.time {
            earlier.until = now;
        }
        if earlier.complete_until == Some(cluster.past.time) {
            earlier.complete_until = Some(now);
        }
    }
    served.retain(|_, it| now.duration_since(it.until) < RETENTION);

    for workload in index.workloads.iter().filter(|it| !it.is_batch()) {
        if let Some(present) = serving(workload, served.get(&workload.resource), now) {
            served.insert(workload.resource.clone(), present);
        } else if workload.desired == 0
            && let Some(earlier) = served.get_mut(&workload.resource)
        {
            // The time without replicas is no part of an outage.
            earlier.until = now;
        }
    }
    served
}

/// Returns None if no pod of the workload serves.
fn serving(workload: &Workload<'_>, earlier: Option<&Served>, now: Timestamp) -> Option<Served> {
    let ready = workload.pods.iter().filter_map(|pod| Some((ready_since(pod)?, *pod)));
    let serving = ready.filter(|(since, _)| now.duration_since(*since) >= MIN_SERVING_TIME);
    let (since, pod) = serving.min_by_key(|(since, _)| *since)?;
    let same_revision = earlier.filter(|it| it.revision.as_deref() == revision(pod));
    let complete_until = if workload.has_all_replicas() {
        Some(now)
    } else {
        earlier.and_then(|it| it.complete_until)
    };
    let durations = workload.pods.iter().filter_map(|pod| start_duration(pod));
    Some(Served {
        until: now,
        complete_until,
        revision: revision(pod).map(Into::into),
        since: same_revision.map_or(since, |it| it.since),
        start_duration: durations.max().or(earlier.and_then(|it| it.start_duration)),
    })
}

/// `serves_since` returns the time since which a revision of a workload has ready pods.
fn faults(
    earlier: &Faults,
    diagnosis: &Diagnosis,
    serves_since: impl Fn(&ResourceRef, &str) -> Option<Timestamp>,
    now: Timestamp,
) -> Faults {
    let mut next = earlier.clone();
    let failing = (diagnosis.findings.iter())
        .filter(|it| it.is_relevant() && it.expected.is_none() && it.serving_since.is_none());
    for finding in failing {
        let key = (finding.resource.clone(), finding.cause, finding.severity);
        let first = earlier
            .first_seen(&finding.resource, finding.cause, finding.severity)
            .unwrap_or(now);
        next.problems.insert(key, Sighting { first, last: now });
        if let Some(revision) = &finding.failed_revision {
            next.revisions
                .entry(finding.resource.clone())
                .or_default()
                .insert(revision.clone(), now);
        }
    }
    next.end_unseen(now);
    next.revisions.retain(|workload, revisions| {
        let has_problem = diagnosis
            .findings
            .iter()
            .any(|it| it.resource == *workload && it.is_relevant());
        revisions.retain(|name, blamed| {
            // A revision that is deployed again serves for a moment before its problem shows.
            let has_served = |since: Timestamp| now.duration_since(since.max(*blamed)) >= HEALTHY_TIME;
            let works = !has_problem && serves_since(workload, name).is_some_and(has_served);
            !works && now.duration_since(*blamed) < REVISION_RETENTION
        });
        !revisions.is_empty()
    });
    next
}

fn stops(cluster: &Cluster, now: Timestamp) -> HashMap<String, Range<Timestamp>> {
    let mut stops = cluster.past.stops.clone();
    stops.retain(|_, period| now.duration_since(period.end) < STABLE_TIME);
    for node in cluster.nodes.iter().filter(|node| !node::is_ready(node)) {
        if created(&node.metadata).is_none_or(|time| now.duration_since(time) >= node::START_TIME) {
            stops.entry(name(&node.metadata).into()).or_insert(now..now).end = now;
        }
    }
    stops
}

fn node_waits(diagnosis: &Diagnosis, now: Timestamp) -> HashMap<ResourceRef, Expectation> {
    let is_of_node = |it: &Expectation| {
        matches!(
            it.reason,
            Reason::Maintenance | Reason::Reclaimed | Reason::NodeStarting
        )
    };
    let mut waits = HashMap::default();
    for finding in diagnosis.findings.iter().chain(&diagnosis.unsettled) {
        if let Some(mut expected) = finding.expected.filter(is_of_node) {
            expected.until = expected.until.min(Some(after(now, RESCHEDULING_TIME)));
            waits.extend(finding.concerns().map(|object| (object.clone(), expected)));
        }
    }
    waits
}

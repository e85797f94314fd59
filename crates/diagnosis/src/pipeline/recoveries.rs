//! Keeps the workloads that a cause has affected with that cause while they recover.
//!
//! A client notices the repair of its dependency only at its next probe or restart. Until then, one
//! diagnosis alone cannot tell its failure from a problem of its own.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};

use crate::{
    graph::errors::may_be_of_callee,
    model::{
        Cause, Decision, Infrastructure, Outcome, Reason, ResourceRef, Severity, Sight, WithholdReason,
        time::{MARGIN, RECOVERY_TIME, SCHEDULING_TIME},
    },
    report::{Diagnosis, Finding},
    rules::MAX_BACK_OFF,
};

/// A container that crashes once more after the repair is ready for moments before.
const MIN_SERVING_TIME: SignedDuration = SignedDuration::from_secs(10);
/// A signal that is still measured has a newer point.
const MAX_SIGNAL_DELAY: SignedDuration = SignedDuration::from_secs(45);
/// An object that is rolled out again and again must not hide the problems of its callers.
const MAX_START_TIME: SignedDuration = SignedDuration::from_mins(10);

/// The affected workloads of earlier diagnoses, each with the objects of its causes.
#[derive(Clone, Debug, Default)]
pub struct Recoveries(BTreeMap<ResourceRef, BTreeMap<ResourceRef, Repair>>);

#[derive(Clone, Copy, Debug, Default)]
struct Repair {
    /// Since when the cause is not found.
    gone_since: Option<Timestamp>,
    /// Since when the object of the cause has its replicas.
    at: Option<Timestamp>,
    /// The workload has served since, so a further start of its pods is no part of the outage.
    has_served: bool,
    /// The cause is that of a stored incident, so its repair can be older than `at`.
    is_restored: bool,
    /// The nodes of a pool were not ready. A later lack of room has the same object, but is another
    /// problem.
    is_of_stopped_nodes: bool,
}

impl Repair {
    /// Returns whether the repair is younger than `time`, and the workload has not served since.
    fn is_pending_within(&self, time: SignedDuration, now: Timestamp) -> bool {
        !self.has_served && self.at.is_some_and(|at| now.duration_since(at) < time)
    }

    /// Returns whether the workload has served again, and a failure has begun after the repair.
    fn served_before(&self, failure: Timestamp) -> bool {
        self.has_served && self.at.is_some_and(|at| at < failure)
    }

    /// Returns whether pods are in a start that has followed the repair. The later starts of a
    /// crash loop earn no time.
    fn awaits_start(&self, finding: &Finding, workload: &ResourceRef, now: Timestamp) -> bool {
        let (Some(at), Some(Some(period))) = (self.at, finding.start_periods.get(workload)) else {
            return false;
        };
        let delay = period.start.duration_since(at);
        !self.has_served && now < period.end && delay < MAX_BACK_OFF && (self.is_restored || delay >= -MARGIN)
    }
}

impl Recoveries {
    /// Notes that the stored incident of the object `cause` affects a workload.
    pub fn add(&mut self, workload: &ResourceRef, cause: &ResourceRef) {
        let repair = Repair {
            is_restored: true,
            ..Repair::default()
        };
        self.causes_mut(workload).insert(without_group(cause), repair);
    }

    pub fn workloads(&self) -> impl Iterator<Item = &ResourceRef> {
        self.0.keys()
    }

    fn causes_mut(&mut self, workload: &ResourceRef) -> &mut BTreeMap<ResourceRef, Repair> {
        self.0.entry(without_group(workload)).or_default()
    }

    /// Moves the workloads that recover from the findings to [`Diagnosis::starting`], and notes the
    /// affected workloads for the next diagnosis.
    pub fn apply(&mut self, diagnosis: &mut Diagnosis, now: Timestamp) {
        // Comes first, because a cause that is found again loses its repair.
        withhold(diagnosis, |finding| self.awaits_clients(finding, now));
        self.update(diagnosis, now);
        self.release_outages(diagnosis);
        self.add_unlisted(diagnosis, now);
        self.add_former_nodes(diagnosis);
        let withheld = withhold(diagnosis, |finding| self.explains(finding, now));
        let waiting = diagnosis.unsettled.iter().filter(|finding| {
            finding
                .expected
                .is_some_and(|it| it.reason == Reason::DependencyStarting)
        });
        let waiting = waiting.flat_map(|finding| finding.affected.iter().chain([&finding.resource]));
        let starting: BTreeSet<_> = diagnosis.starting.iter().chain(waiting).map(without_group).collect();
        diagnosis.recovering.clear();
        for (workload, causes) in &mut self.0 {
            for (cause, repair) in causes {
                let is_starting = starting.contains(workload);
                repair.has_served |=
                    !is_starting && repair.at.is_some_and(|at| now.duration_since(at) >= MIN_SERVING_TIME);
                diagnosis
                    .recovering
                    .extend((is_starting && !repair.has_served).then(|| cause.clone()));
            }
        }
        self.add_clients(&withheld, now);
        for (workload, finding) in effects(diagnosis) {
            let repair = Repair {
                is_of_stopped_nodes: finding.cause == Cause::NodeGroupUnavailable,
                ..Repair::default()
            };
            self.causes_mut(workload)
                .insert(without_group(&finding.resource), repair);
        }
    }

    /// A workload leaves the incident of a lasting problem when its requests become critical.
    /// Nothing was repaired, so its page must not wait for a recovery.
    fn release_outages(&mut self, diagnosis: &Diagnosis) {
        let failing = || diagnosis.findings.iter().filter(|it| it.is_relevant() && !is_over(it));
        for outage in failing().filter(|it| it.cause.is_measured() && it.severity == Severity::Critical) {
            if let Some(causes) = self.0.get_mut(&without_group(&outage.resource)) {
                causes.retain(|cause, _| failing().all(|it| it.resource.key() != cause.key()));
            }
        }
    }

    /// Notes the clients of the workloads that still start. Their time begins when those are ready.
    fn add_clients(&mut self, withheld: &[Finding], now: Timestamp) {
        let repair = Repair {
            gone_since: Some(now),
            ..Repair::default()
        };
        for server in withheld.iter().filter(|it| it.start_periods.contains_key(&it.resource)) {
            for (client, _) in &server.failures {
                if *client != server.resource {
                    self.causes_mut(client).insert(without_group(&server.resource), repair);
                }
            }
        }
    }

    /// Counts each starting workload among those of the nodes whose repair a new process has found.
    /// A stored incident lists only the first of its workloads.
    fn add_unlisted(&mut self, diagnosis: &Diagnosis, now: Timestamp) {
        let is_found = |cause: &ResourceRef| diagnosis.findings.iter().any(|it| it.resource.key() == cause.key());
        let restored = self.0.values().flatten().find(|(cause, repair)| {
            let is_recent = repair.is_pending_within(SCHEDULING_TIME, now);
            repair.is_restored && is_recent && is_of_nodes(cause) && !is_found(cause)
        });
        let Some((cause, repair)) = restored.map(|(cause, repair)| (cause.clone(), *repair)) else {
            return;
        };
        for finding in diagnosis.findings.iter().chain(&diagnosis.unsettled) {
            for workload in finding.start_periods.keys() {
                if repair.awaits_start(finding, workload, now) {
                    self.causes_mut(workload).entry(cause.clone()).or_insert(repair);
                }
            }
        }
    }

    /// Keeps only the causes that have ended recently.
    fn update(&mut self, diagnosis: &Diagnosis, now: Timestamp) {
        let present: BTreeSet<_> = effects(diagnosis).map(|(a, b)| (a.key(), b.resource.key())).collect();
        let groups = diagnosis
            .findings
            .iter()
            .filter(|it| it.cause == Cause::NodeGroupUnavailable);
        let stopped: BTreeSet<_> = groups.map(|it| it.resource.key()).collect();
        let starting: BTreeSet<_> = diagnosis.starting.iter().map(ResourceRef::key).collect();
        let over = diagnosis.findings.iter().filter(|finding| is_over(finding));
        let over: BTreeSet<_> = over.map(|finding| finding.resource.key()).collect();
        // A controller tries again to create its pods only after its back-off.
        let refusals = diagnosis
            .unsettled
            .iter()
            .filter(|it| it.cause == Cause::AdmissionWebhookUnavailable);
        let blocked: BTreeSet<_> = refusals.flat_map(|it| &it.affected).map(ResourceRef::key).collect();
        self.0.retain(|workload, causes| {
            causes.retain(|cause, repair| {
                let may_start = now.duration_since(*repair.gone_since.get_or_insert(now)) < MAX_START_TIME;
                let is_starting = may_start && (starting.contains(&cause.key()) || blocked.contains(&workload.key()));
                repair.at = repair.at.or((!is_starting).then_some(now));
                let has_returned = repair.is_of_stopped_nodes && !stopped.contains(&cause.key());
                (has_returned || !present.contains(&(workload.key(), cause.key())))
                    && (over.contains(&workload.key())
                        || repair
                            .at
                            .is_none_or(|at| now.duration_since(at) < MAX_BACK_OFF + MAX_START_TIME))
            });
            !causes.is_empty()
        });
    }

    /// Hands the incident of a node to the next reason for which its workloads wait for a
    /// node. Their outage goes on, also if the node is deleted.
    fn add_former_nodes(&self, diagnosis: &mut Diagnosis) {
        let failing: BTreeSet<ResourceRef> = diagnosis.findings.iter().map(|it| it.resource.clone()).collect();
        let lacks_nodes = |it: &&mut Finding| {
            it.cause.info().seen.contains(&Sight::Pending)
                || Infrastructure::of(&it.resource) == Some(Infrastructure::NodePool)
        };
        for finding in diagnosis.findings.iter_mut().filter(lacks_nodes) {
            let causes = finding
                .affected
                .iter()
                .chain([&finding.resource])
                .filter_map(|it| self.0.get(&without_group(it)))
                .flatten();
            let nodes: BTreeSet<&ResourceRef> = causes
                .filter(|(cause, repair)| {
                    cause.kind == "Node" && finding.since.is_some() && finding.since <= repair.gone_since
                })
                .map(|(node, _)| node)
                .filter(|node| !failing.contains(*node) && !finding.affected.contains(node))
                .collect();
            finding.former_nodes = nodes.into_iter().cloned().collect();
            finding.affected.extend_from_slice(&finding.former_nodes);
            // The loss of these nodes explains the wait, so a later root is another outage.
            finding.has_own_cause |= !finding.former_nodes.is_empty();
        }
    }

    /// Returns whether a finding is a symptom from before a recent repair.
    fn explains(&self, finding: &Finding, now: Timestamp) -> bool {
        if finding.resource.is_shared_error() {
            return self.explains_all(finding, now);
        }
        if Infrastructure::of(&finding.resource).is_some() && is_of_nodes(&finding.resource) {
            return self.explains_group(finding, now);
        }
        let limit = recovery_time(finding);
        // A series can end with the errors that it has counted. Its last points prove nothing new.
        let is_outdated = finding
            .measured_at
            .is_some_and(|time| now.duration_since(time) > MAX_SIGNAL_DELAY);
        let is_recent = |at: Timestamp| {
            finding.since <= Some(at) && (is_over(finding) || is_outdated || now.duration_since(at) < limit)
        };
        let can_follow = |cause: &ResourceRef| match Infrastructure::of(cause) {
            // A rollback ends the shared change of a workload, while its former pods still fail.
            _ if cause.has_parts() || is_over(finding) => true,
            _ if finding.is_of_own_release || finding.is_next_fault => false,
            // The requests have left a neighbor that still fails, so nothing was repaired.
            _ if finding.cause.is_measured() && finding.guessed_causes.contains(cause) => false,
            _ if !finding.cause.is_root()
                || may_be_of_callee(finding.cause)
                || finding.cause == Cause::AutoscalerAtMaximum =>
            {
                true
            }
            Some(Infrastructure::Zone | Infrastructure::NodePool) => finding.resource.kind == "Node",
            // The registry can run in the cluster.
            None if finding.cause == Cause::RegistryUnreachable => true,
            _ => finding.blames.as_ref() == Some(cause),
        };
        let mut repairs = self.0.get(&without_group(&finding.resource)).into_iter().flatten();
        // A pod that is created or started after the repair gives the old outage a new start time.
        let is_returning = |cause: &ResourceRef, repair: &Repair| {
            let is_early = repair.is_pending_within(RECOVERY_TIME, now);
            let follows_boot = is_of_nodes(cause) && (can_follow(cause) || finding.cause == Cause::VolumeMountFailed);
            let awaits_node = is_of_nodes(cause) && finding.cause.info().seen.contains(&Sight::Pending);
            let shows_no_fault = finding.names_no_error || follows_boot;
            (is_early && shows_no_fault)
                || (repair.awaits_start(finding, &finding.resource, now)
                    && (shows_no_fault || awaits_node || can_follow(cause)))
        };
        // A shared incident that has merged into a wider change was not repaired.
        let has_merged = |cause: &ResourceRef| {
            cause.has_parts() && (finding.part_of.as_ref()).is_some_and(|it| it.is_shared_change() && it != cause)
        };
        finding.is_relevant()
            && repairs.any(|(cause, repair)| {
                !has_merged(cause)
                    && ((can_follow(cause) && repair.at.is_none_or(is_recent)) || is_returning(cause, repair))
            })
    }

    /// Returns whether the finding of a zone or a pool rests on members that follow the return of
    /// nodes. Only the members have a repair.
    fn explains_group(&self, group: &Finding, now: Timestamp) -> bool {
        let repairs = |member: &ResourceRef| {
            let all = self.0.get(&without_group(member)).into_iter().flatten();
            all.filter(|(cause, _)| is_of_nodes(cause)).map(|(_, repair)| repair)
        };
        if group.cause == Cause::NodeGroupUnavailable {
            // The last nodes of a pool can all be in one zone.
            let is_recent = |at: Timestamp| group.since <= Some(at) && now.duration_since(at) < RECOVERY_TIME;
            let mut nodes = group.affected.iter().filter(|it| it.kind == "Node");
            return nodes.all(|node| repairs(node).any(|repair| repair.at.is_some_and(is_recent)));
        }
        let starts = |workload: &ResourceRef| repairs(workload).any(|it| it.awaits_start(group, workload, now));
        // A pod that has only begun to wait would open no incident by itself.
        let may_wait = |(workload, settles_at): &(ResourceRef, Timestamp)| starts(workload) || now < *settles_at;
        group.unscheduled.iter().any(|(workload, _)| starts(workload)) && group.unscheduled.iter().all(may_wait)
    }

    /// Returns whether a finding rests on clients that start after a repair, whose logs still end
    /// with the old errors. Some of them can be in their back-off, or ready again.
    fn awaits_clients(&self, shared: &Finding, now: Timestamp) -> bool {
        if !matches!(shared.cause, Cause::DependencyUnavailable | Cause::SharedError) {
            return false;
        }
        let repairs = |client: &ResourceRef| {
            self.0
                .get(&without_group(client))
                .into_iter()
                .flat_map(BTreeMap::values)
        };
        let starts = |client: &ResourceRef| repairs(client).any(|repair| repair.awaits_start(shared, client, now));
        let may_retry =
            |client: &ResourceRef| repairs(client).any(|repair| repair.is_pending_within(MAX_BACK_OFF, now));
        // Otherwise, one team that starts slowly would hide a new outage of the others.
        let fails_anew =
            |(client, start): &(ResourceRef, Timestamp)| repairs(client).all(|it| it.served_before(*start));
        let is_back = |client: &ResourceRef| {
            repairs(client).next().is_some()
                && !shared.start_periods.contains_key(client)
                && !shared.failures.iter().any(|it| it.0 == *client && fails_anew(it))
        };
        // A former root that has merged into a reported one was not repaired.
        let is_reported = shared
            .affected
            .iter()
            .flat_map(repairs)
            .any(|repair| repair.gone_since.is_none());
        !is_reported
            && (is_over(shared) || shared.affected.iter().any(starts))
            && shared
                .affected
                .iter()
                .all(|client| starts(client) || may_retry(client) || is_back(client))
    }

    /// The workloads of a repaired outage still have its error for a while, which is no new cause.
    fn explains_all(&self, shared: &Finding, now: Timestamp) -> bool {
        let is_recent = |at: Timestamp| {
            shared.since <= Some(at) && (is_over(shared) || now.duration_since(at) < recovery_time(shared))
        };
        let mut workloads = shared
            .affected
            .iter()
            .filter(|it| !it.namespace.is_empty() && !it.has_parts());
        workloads.all(|workload| {
            let mut repairs = self.0.get(&without_group(workload)).into_iter().flatten();
            repairs.any(|(cause, repair)| cause.key() != shared.resource.key() && repair.at.is_none_or(is_recent))
        })
    }
}

/// Moves the objects of findings to [`Diagnosis::starting`], and returns those findings.
fn withhold(diagnosis: &mut Diagnosis, is_recovering: impl Fn(&Finding) -> bool) -> Vec<Finding> {
    let mut withheld = Vec::new();
    for findings in [&mut diagnosis.findings, &mut diagnosis.unsettled] {
        let recovering = findings.extract_if(.., |finding| is_recovering(finding));
        for finding in recovering {
            let outcome = Outcome::Withheld(WithholdReason::Recovering);
            diagnosis
                .decisions
                .retain(|it| it.resource != finding.resource || it.cause != finding.cause);
            diagnosis
                .decisions
                .push(Decision::new(&finding.resource, finding.cause, outcome));
            if !is_over(&finding) {
                diagnosis.starting.extend(finding.affected.iter().cloned());
                diagnosis.starting.push(finding.resource.clone());
                withheld.push(finding);
            }
        }
    }
    withheld
}

/// Returns the time after a repair in which the pods of a finding try again.
fn recovery_time(finding: &Finding) -> SignedDuration {
    // The kubelet repeats a failed pull with the same back-off as a crash.
    let has_back_off = finding.situation.pods.iter().any(|pod| pod.restarts > 0)
        || finding.blames.as_ref().and_then(Infrastructure::of) == Some(Infrastructure::Registry);
    if has_back_off { MAX_BACK_OFF } else { RECOVERY_TIME }
}

fn is_of_nodes(cause: &ResourceRef) -> bool {
    cause.kind == "Node"
        || matches!(
            Infrastructure::of(cause),
            Some(Infrastructure::Zone | Infrastructure::NodePool)
        )
}

/// Returns whether a finding only tells of an earlier failure of a run, or of serving pods.
fn is_over(finding: &Finding) -> bool {
    finding.serving_since.is_some() || (!finding.cause.is_root() && finding.resource.kind == "CronJob")
}

/// Returns each affected workload with the finding of its cause.
fn effects(diagnosis: &Diagnosis) -> impl Iterator<Item = (&ResourceRef, &Finding)> {
    let relevant = diagnosis.findings.iter().filter(|finding| finding.is_relevant());
    relevant.flat_map(|finding| finding.affected.iter().map(move |workload| (workload, finding)))
}

/// Stored incidents name their objects without the API group.
fn without_group(object: &ResourceRef) -> ResourceRef {
    ResourceRef::new(&object.kind, &object.namespace, &object.name)
}

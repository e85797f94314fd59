//! The workloads and nodes of the latest diagnosis, limited to the namespaces of a caller.

pub mod events;
pub mod logs;
pub mod manifest;
mod map;
mod mask;
mod node;
pub mod objects;
pub mod revisions;

use crate::{
    fixes::Observed,
    formats::text::clean,
    incidents::{
        evidence::{
            graph,
            report::{pod, resource},
        },
        record::{origin, status::outage},
    },
    notifications::silences::Silences,
    shares::{self, AnyIncident},
    storage::object,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    access::Scope,
    change::ChangeCoverage,
    diagnosis::ReplicaCount,
    workload::{WorkloadDetail, WorkloadHealth as Health, WorkloadItem, WorkloadProblem},
};
use opsdeck_diagnosis::{Cause, Concern, Member, ResourceRef, SIGNAL_WINDOW, Severity, Signal, profile};
use opsdeck_resources::{Kind, audit_event::AuditedResource, moment};
use std::{
    cmp::Reverse,
    collections::BTreeSet,
    hash::{DefaultHasher, Hash as _, Hasher as _},
};

/// The diagnosis as one caller sees it at one time.
#[derive(Debug)]
pub struct View<'a> {
    pub observed: &'a Observed,
    pub scope: &'a Scope,
    pub silences: &'a Silences,
    /// The open incidents that the caller may see.
    pub incidents: Vec<AnyIncident<'a>>,
    /// The diagnosis is too old to call anything healthy.
    pub is_stale: bool,
    pub now: Timestamp,
}

/// A workload or a node, with its health after silences and alerts.
#[derive(Clone, Copy, Debug)]
pub struct Row<'a> {
    pub member: &'a Member,
    pub health: Health,
    concern: Option<&'a Concern>,
}

/// The reason why the logs of a workload are open, although those of healthy workloads are off.
#[derive(Clone, Debug, PartialEq)]
pub enum LogAccess {
    /// The diagnosis finds that the workload fails.
    Diagnosed,
    /// Only this Issue says so. Tenants can write one, with any labels.
    Claimed(AuditedResource),
}

impl Row<'_> {
    fn urgency(&self) -> (Health, Reverse<Option<Severity>>) {
        (self.health, Reverse(self.concern.map(|it| it.severity)))
    }
}

impl<'a> View<'a> {
    /// Returns the workloads by namespace and name.
    pub fn workloads(&self) -> Vec<Row<'a>> {
        let mut rows = self.rows(&self.observed.census().workloads);
        // An alert or a person can know of a problem that no rule finds.
        let issues = self.incidents.iter().filter_map(|incident| incident.source_issue());
        for issue in issues.filter(|issue| !origin::is_diagnosed(issue)) {
            let it = &issue.spec.resource;
            let found = rows.binary_search_by_key(&[&*it.namespace, &it.name, &it.kind], |row| row.member.order());
            if let (Ok(at), None) = (found, outage(issue).ended_at) {
                let health = (self.silences.until(issue, self.now)).map_or(Health::Failing, |_| Health::Silenced);
                if health < rows[at].health && !rows[at].health.needs_attention() {
                    (rows[at].health, rows[at].concern) = (health, None);
                }
            }
        }
        rows
    }

    pub fn nodes(&self) -> Vec<Row<'a>> {
        self.rows(&self.observed.census().nodes)
    }

    fn rows(&self, members: &'a [Member]) -> Vec<Row<'a>> {
        let is_heard = |it: &&Concern| {
            let root = object::resource(&it.root.kind, &it.root.namespace, &it.root.name);
            let effect = self.silences.on_problem(&root, Some(it.cause.name()), self.now);
            it.health.needs_attention() && effect.silenced.is_none()
        };
        let row = |member: &'a Member| {
            let heard = member.problems.iter().find(is_heard);
            let health = match member.health {
                health if health.needs_attention() => heard.map_or(Health::Silenced, |it| it.health),
                _ if self.is_stale => Health::Unknown,
                health => health,
            };
            let concern = heard.or(member.problems.first());
            Row {
                member,
                health,
                concern,
            }
        };
        let visible = members.iter().filter(|it| self.scope.contains(&it.resource.namespace));
        visible.map(row).collect()
    }

    /// Returns a workload without its requests, its incident and its last change.
    pub fn item(
        &self,
        Row {
            member,
            health,
            concern,
        }: &Row<'_>,
    ) -> WorkloadItem {
        let opsdeck_api::ResourceRef { kind, namespace, name } = resource(&member.resource);
        let problem = |it: &Concern| match self.scope.contains(&it.root.namespace) {
            true => WorkloadProblem {
                resource: Some(resource(&it.root)),
                title: it.title.clone(),
                calls: it.calls,
            },
            false => WorkloadProblem::default(),
        };
        WorkloadItem {
            kind,
            namespace,
            name,
            owner: member.owner.clone(),
            replicas: member.replicas.map(|(ready, desired)| ReplicaCount { ready, desired }),
            health: *health,
            problem: concern.filter(|it| it.health < Health::RollingOut).map(problem),
            updated: member.updated,
            restarts: member.restarts,
            memory: member.memory,
            ..WorkloadItem::default()
        }
    }

    /// Returns the incident that explains the health of a workload.
    pub fn incident(&self, row: &Row<'_>) -> Option<AnyIncident<'a>> {
        let own = row.concern.map_or(&row.member.resource, |it| &it.root);
        // A workload of a shared change has a finding of its own, and the incident of that change.
        let shared = row.member.problems.iter().filter(|it| it.health == Health::Affected);
        [own].into_iter().chain(shared.map(|it| &it.root)).find_map(|root| {
            let objects = [
                object::resource(&root.kind, &root.namespace, &root.name),
                shares::subject(root, &row.member.resource.namespace),
            ];
            (self.incidents.iter().copied()).find(|incident| objects.contains(incident.subject()))
        })
    }

    /// Returns None unless an open incident has its cause in a workload, or is about its error.
    pub fn log_access(&self, row: &Row<'_>) -> Option<LogAccess> {
        let own = &row.member.resource;
        let incident = |root: &ResourceRef| {
            let root = object::resource(&root.kind, &root.namespace, &root.name);
            // Whoever can write an Issue in another namespace can name any object in it.
            (self.incidents.iter().copied())
                .find(|incident| incident.namespace() == own.namespace && *incident.subject() == root)
        };
        let is_diagnosed = |it: &Concern| match it.cause {
            // The incident of several namespaces is in that of Opsdeck, which a tenant cannot see.
            Cause::SharedError => it.health.needs_attention(),
            _ => it.health == Health::Failing && incident(&it.root).is_some(),
        };
        if row.member.problems.iter().any(is_diagnosed) {
            return Some(LogAccess::Diagnosed);
        }
        let claim = incident(own)?;
        Some(LogAccess::Claimed(AuditedResource {
            uid: claim.uid().to_owned(),
            ..AuditedResource::new(Kind::Issue.as_str(), claim.namespace(), claim.name())
        }))
    }

    /// Returns the failed requests of each minute in percent, or nothing if none were measured.
    pub fn failed_percent(&self, row: &Row<'_>) -> Vec<Option<u8>> {
        let series = self.observed.cluster.series(&row.member.resource, Signal::SuccessRatio);
        let ago = |minutes| self.observed.time - SignedDuration::from_mins(minutes);
        let minutes = (0..SIGNAL_WINDOW.as_mins()).rev().filter(|_| !series.is_empty());
        let means = minutes.map(|minute| series.within(ago(minute + 1)..=ago(minute)).mean());
        means.map(|mean| Some(((1.0 - mean?) * 100.0).round() as u8)).collect()
    }

    /// Returns a workload without its changes, which are in the journal.
    pub fn detail(&self, row: &Row<'_>) -> Option<WorkloadDetail> {
        let (Observed { cluster, time, .. }, workload, item) = (self.observed, &row.member.resource, self.item(row));
        let call_graph = self.observed.calls();
        let mut profile = profile(cluster, call_graph, workload, *time)?;
        // A Service that misses the workload is still its way in.
        for missed in row
            .member
            .problems
            .iter()
            .filter(|it| it.health == Health::Failing && it.root.kind == "Service")
        {
            profile.parts.insert(missed.root.clone());
            let callers = call_graph.callers_of(&missed.root);
            profile.callers.extend(callers.into_iter().cloned());
        }
        let visible = |objects: &BTreeSet<ResourceRef>| -> Vec<opsdeck_api::ResourceRef> {
            let objects = objects.iter().filter(|object| self.scope.contains(&object.namespace));
            objects.map(resource).collect()
        };
        let mut calls = visible(&profile.callees);
        for host in &profile.hosts {
            // `db.shop` is a host only without a namespace `shop`, which a tenant must not learn.
            let may_show = *self.scope == Scope::Cluster || host.name.matches('.').count() > 1;
            if may_show && cluster.credentials(&workload.namespace).mask(&host.name) == host.name {
                calls.push(resource(host));
            }
        }
        let mut neighbors = self.workloads();
        neighbors.retain(|row| {
            let mut names = row.member.problems.iter().filter(|it| it.health == Health::Failing);
            names.any(|it| profile.callees.contains(&it.root))
                || [&profile.callers, &profile.callees]
                    .iter()
                    .any(|all| all.contains(&row.member.resource))
        });
        Some(WorkloadDetail {
            links: Vec::new(),
            resource: resource(workload),
            checked_at: moment::format(*time),
            owner: item.owner,
            replicas: item.replicas,
            health: item.health,
            problem: item.problem,
            images: profile.images.iter().map(|image| clean(image)).collect(),
            revision: profile.version.as_ref().and_then(|it| it.number),
            rolled_out_at: profile.version.as_ref().and_then(|it| it.time).map(moment::format),
            graph: graph::of_workload(workload, cluster, *time),
            pods: profile.situation.pods.iter().map(pod).collect(),
            pod_count: profile.pod_count,
            parts: visible(&profile.parts),
            calls,
            called_by: visible(&profile.callers),
            mentioned_by: Vec::new(),
            neighbors: neighbors.iter().map(|row| self.item(row)).collect(),
            changes: Vec::new(),
            coverage: ChangeCoverage::default(),
        })
    }
}

/// Sorts by a field such as `-memory`. Returns false if the field is unknown.
pub fn sort(rows: &mut [Row<'_>], order: &str) -> bool {
    let memory = |row: &Row<'_>| row.member.memory.map(|it| it.percent);
    match order.strip_prefix('-').unwrap_or(order) {
        "namespace" => {}
        "health" => rows.sort_by_key(|row| (row.urgency(), Reverse(memory(row)))),
        "name" => rows.sort_by_key(|row| &row.member.resource.name),
        "owner" => rows.sort_by_key(|row| &row.member.owner),
        "memory" => rows.sort_by_key(memory),
        "restarts" => rows.sort_by_key(|row| row.member.restarts),
        _ => return false,
    }
    if order.starts_with('-') {
        rows.reverse();
    }
    true
}

/// Returns a number that changes with the health or the replicas of the selected namespaces.
pub fn fingerprint(observed: &Observed, is_selected: impl Fn(&str) -> bool) -> u64 {
    let (census, mut hasher) = (observed.census(), DefaultHasher::new());
    let members = census.workloads.iter().chain(&census.nodes);
    for it in members.filter(|it| is_selected(&it.resource.namespace)) {
        (&it.resource.name, it.health as u8, it.replicas, it.updated).hash(&mut hasher);
    }
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shared_error_opens_logs_of_members() {
        let now = Timestamp::UNIX_EPOCH;
        let view = View {
            observed: &Observed::new(Default::default(), Default::default(), Vec::new(), now),
            scope: &Scope::Cluster,
            silences: &Silences::default(),
            incidents: Vec::new(),
            is_stale: false,
            now,
        };
        for (cause, access) in [
            (Cause::SharedError, Some(LogAccess::Diagnosed)),
            (Cause::OutOfMemory, None),
        ] {
            let (health, root) = (Health::Affected, ResourceRef::new("Error", "", "same"));
            let member = &Member {
                resource: ResourceRef::new("Deployment", "shop", "cart"),
                group: "shop".into(),
                owner: None,
                health,
                problems: vec![Concern {
                    health,
                    root,
                    cause,
                    severity: Severity::High,
                    title: String::new(),
                    calls: false,
                }],
                replicas: None,
                updated: None,
                restarts: 0,
                memory: None,
                pods: Vec::new(),
            };
            assert_eq!(
                view.log_access(&Row {
                    member,
                    health,
                    concern: None
                }),
                access
            );
        }
    }
}

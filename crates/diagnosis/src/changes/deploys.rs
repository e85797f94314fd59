//! Groups writes and Jobs into deploys: one Helm revision, one sync, or one burst of a manager.
//!
//! A deploy follows from the writes and verdicts of the journal, and from the revisions in the
//! cluster. So every replica finds the same ones, also after a restart.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::verdict::VerdictState;

use super::writes::{Write, WriteKind, writes};
use crate::{
    facts::{
        Cluster, Index, Workload, helm,
        managers::managers,
        metadata::{SYNC_ANNOTATIONS, annotation, created, label, namespace},
        migrations::RELEASE_LABEL,
        revisions,
        runs::Run,
    },
    model::{
        Change, ResourceRef,
        remedy::FIELD_MANAGER,
        time::{RELEASE_TIME, SAME_STEP, TIME_TOLERANCE},
    },
};

/// Helm stores a revision before it runs the hooks, and writes the objects after them.
pub const MAX_UPGRADE_TIME: SignedDuration = SignedDuration::from_mins(15);
/// The field managers that apply each application by itself, and the labels that name those.
const SYNC_MANAGERS: [&str; 2] = ["argocd", "kustomize-controller"];
const APPLICATION_LABELS: [&str; 2] = ["kustomize.toolkit.fluxcd.io/name", RELEASE_LABEL];

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum DeploySource {
    Helm {
        release: String,
        revision: u32,
    },
    /// A sync of Argo CD or Flux, with the name of its application if the object has it.
    Sync(Option<String>),
    /// The name of a field manager, unless that is no longer known.
    Manager(Option<String>),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Deploy {
    pub namespace: String,
    pub source: DeploySource,
    /// The creation of the Helm revision, or else the first write.
    pub start: Timestamp,
    /// Oldest first. Empty for a Helm revision whose writes are unknown.
    pub writes: Vec<Write>,
    /// The worst verdict on its writes.
    pub verdict: Option<VerdictState>,
}

/// A write with what is known of its origin and its effect.
struct Member {
    write: Write,
    manager: Option<String>,
    /// The reason that its author has stated, such as a change-cause.
    reason: Option<String>,
    verdict: Option<VerdictState>,
}

/// The marks by which a write tells whether it belongs to the deploy before it.
#[derive(Default)]
struct Marks {
    reason: Option<String>,
    /// The sync wave of Argo CD.
    wave: i32,
}

/// The deploys of some namespaces, oldest first.
#[derive(Debug, Default)]
pub(crate) struct Deploys(Vec<Deploy>);

impl Deploy {
    pub fn end(&self) -> Timestamp {
        self.writes.last().map_or(self.start, |it| it.time)
    }

    pub fn includes(&self, change: &Change) -> bool {
        let is_near = |write: &Write| {
            change
                .time
                .is_some_and(|it| it.duration_since(write.time).abs() <= TIME_TOLERANCE)
        };
        self.writes.iter().any(|it| it.object == change.resource && is_near(it))
    }

    pub(crate) fn has_written(&self, object: &ResourceRef) -> bool {
        self.writes.iter().any(|it| it.object == *object)
    }

    fn distance(&self, time: Timestamp) -> SignedDuration {
        let [before, after] = [self.start.duration_since(time), time.duration_since(self.end())];
        before.max(after).max(SignedDuration::ZERO)
    }

    fn continues_with(&self, source: &DeploySource, write: &Write, [own, next]: [&Marks; 2]) -> bool {
        let is_same_source = match (&self.source, source) {
            (DeploySource::Helm { .. }, _) => false,
            (DeploySource::Sync(own), DeploySource::Sync(other))
            | (DeploySource::Manager(own), DeploySource::Manager(other)) => {
                own.is_none() || other.is_none() || own == other
            }
            (_, source) => *source == DeploySource::Manager(None),
        };
        // A second rollout of one workload is the next deploy, however soon it comes.
        let is_repeated = |earlier: &Write| earlier.kind == WriteKind::Rollout && write.replaces(earlier);
        let is_sync = matches!(source, DeploySource::Sync(Some(_))) && self.source == *source;
        let has_other_reason = own.reason.is_some() && next.reason.is_some() && own.reason != next.reason;
        let max_pause = if is_sync && next.wave > own.wave {
            // A wave waits until the one before it is healthy.
            RELEASE_TIME
        } else if has_other_reason {
            // One apply can also give each workload a reason of its own.
            TIME_TOLERANCE
        } else {
            SAME_STEP
        };
        is_same_source
            && self.namespace == write.object.namespace
            && write.time.duration_since(self.end()) <= max_pause
            && !self.writes.iter().any(is_repeated)
    }
}

/// Returns the deploys that have made some changes, oldest first.
pub fn deploys<'c>(cluster: &Cluster, changes: impl IntoIterator<Item = &'c Change>) -> Vec<Deploy> {
    let mut deploys = group(cluster, members(changes));
    deploys.retain(|it| !it.writes.is_empty());
    deploys
}

fn members<'c>(changes: impl IntoIterator<Item = &'c Change>) -> Vec<Member> {
    let mut by_object = BTreeMap::<_, Vec<&Change>>::new();
    for change in changes {
        by_object.entry(&change.resource).or_default().push(change);
    }
    let mut members = Vec::new();
    for changes in by_object.values() {
        for write in writes(changes.iter().copied()) {
            let own = || changes.iter().filter(|it| write.includes(it));
            let (manager, verdict) = (own().find_map(|it| it.manager.clone()), own().find_map(|it| it.verdict));
            let reason = own().find_map(|it| it.reason.clone());
            members.push(Member {
                write,
                manager,
                reason,
                verdict,
            });
        }
    }
    members
}

fn group(cluster: &Cluster, mut members: Vec<Member>) -> Vec<Deploy> {
    members.retain(|it| it.manager.as_deref() != Some(FIELD_MANAGER));
    members.sort_by_key(|it| it.write.time);
    let mut by_namespace = BTreeMap::<String, (Vec<helm::Revision<'_>>, Vec<Member>)>::new();
    for member in members {
        by_namespace
            .entry(member.write.object.namespace.clone())
            .or_default()
            .1
            .push(member);
    }
    for revision in helm::revisions(cluster) {
        if let Some((revisions, _)) = by_namespace.get_mut(namespace(revision.metadata)) {
            revisions.push(revision);
        }
    }
    let groups = by_namespace.into_values();
    let mut all: Vec<_> = groups
        .flat_map(|(revisions, it)| group_namespace(cluster, &revisions, it))
        .collect();
    all.sort_by_key(|it| it.start);
    all
}

fn group_namespace(cluster: &Cluster, revisions: &[helm::Revision<'_>], members: Vec<Member>) -> Vec<Deploy> {
    let mut deploys: Vec<Deploy> = revisions.iter().filter_map(of_revision).collect();
    deploys.sort_by_key(|it| it.start);
    let mut marks: Vec<Marks> = deploys.iter().map(|_| Marks::default()).collect();
    for Member {
        write,
        manager,
        reason,
        verdict,
    } in members
    {
        let metadata = cluster.find_metadata(&write.object);
        let [tracking_id, wave] = SYNC_ANNOTATIONS.map(|key| annotation(metadata?, key));
        let tracked = tracking_id.and_then(|id| id.split(':').next());
        let application = tracked.or_else(|| APPLICATION_LABELS.iter().find_map(|key| label(metadata?, key)));
        let wave = wave.and_then(|number| number.parse().ok()).unwrap_or(0);
        let next = Marks { reason, wave };
        let is_by_helm = manager.as_deref().is_none_or(helm::is_manager);
        let source = match manager {
            Some(name) if SYNC_MANAGERS.iter().any(|it| name.starts_with(it)) => {
                DeploySource::Sync(application.map(Into::into))
            }
            name => DeploySource::Manager(name),
        };
        let upgrade = if is_by_helm {
            upgrade_of(cluster, &deploys, &write, &source)
        } else {
            None
        };
        let known = upgrade.or_else(|| {
            let mut all = deploys.iter().zip(&marks);
            all.rposition(|(deploy, own)| deploy.continues_with(&source, &write, [own, &next]))
        });
        let position = known.unwrap_or_else(|| {
            marks.push(Marks::default());
            deploys.push(Deploy {
                namespace: write.object.namespace.clone(),
                source: source.clone(),
                start: write.time,
                writes: Vec::new(),
                verdict: None,
            });
            deploys.len() - 1
        });
        let reason = next.reason.or(marks[position].reason.take());
        marks[position] = Marks { reason, wave };
        let deploy = &mut deploys[position];
        let is_unnamed = matches!(deploy.source, DeploySource::Manager(None) | DeploySource::Sync(None));
        if is_unnamed && source != DeploySource::Manager(None) {
            deploy.source = source;
        }
        deploy.verdict = VerdictState::of_all(deploy.verdict.into_iter().chain(verdict));
        deploy.writes.push(write);
    }
    // The hooks of a revision that has failed before its writes belong to no deploy.
    let has_succeeded = |deploy: &Deploy| {
        let mut all = revisions.iter().filter(|it| it.has_succeeded());
        all.any(|it| source_of(it) == deploy.source)
    };
    deploys.retain(|it| !it.writes.is_empty() || has_succeeded(it));
    deploys
}

fn source_of(revision: &helm::Revision<'_>) -> DeploySource {
    DeploySource::Helm {
        release: revision.release.into(),
        revision: revision.number,
    }
}

fn of_revision(revision: &helm::Revision<'_>) -> Option<Deploy> {
    Some(Deploy {
        namespace: namespace(revision.metadata).into(),
        source: source_of(revision),
        start: created(revision.metadata)?,
        writes: Vec::new(),
        verdict: (revision.status == "failed").then_some(VerdictState::Failed),
    })
}

/// Returns the position of the Helm revision that has made a write. Without a manager, only the
/// marks on the object and a short time speak for Helm.
fn upgrade_of(cluster: &Cluster, deploys: &[Deploy], write: &Write, source: &DeploySource) -> Option<usize> {
    let is_certain = *source != DeploySource::Manager(None);
    let mut timely = Vec::new();
    for (position, deploy) in deploys.iter().enumerate() {
        if let DeploySource::Helm { release, .. } = &deploy.source
            && (SignedDuration::ZERO..=MAX_UPGRADE_TIME).contains(&write.time.duration_since(deploy.start))
        {
            timely.push((position, release.as_str()));
        }
    }
    let (_, newest) = *timely.last()?;
    let metadata = cluster.metadata_of(&write.object);
    let release = match metadata.and_then(helm::owner) {
        Some((place, release)) if place == write.object.namespace => release,
        Some(_) => return None,
        // A deleted object has no annotations, and neither has one in an old recording.
        None if is_certain && timely.iter().all(|(_, release)| *release == newest) => newest,
        None => label(metadata?, RELEASE_LABEL)?,
    };
    let (position, _) = *timely.iter().rfind(|(_, other)| *other == release)?;
    let deploy = &deploys[position];
    let is_repeated = deploy.writes.iter().any(|earlier| write.replaces(earlier));
    (is_certain || !is_repeated).then_some(position)
}

impl Deploys {
    /// Finds the deploys in the journal, and those in the revisions of some workloads.
    pub(crate) fn new(cluster: &Cluster, index: &Index<'_>, workloads: &[&Workload<'_>]) -> Self {
        let is_near = |change: &&Change| {
            workloads
                .iter()
                .any(|it| it.resource.namespace == change.resource.namespace)
        };
        let mut all = members(cluster.observed_changes.iter().filter(is_near));
        for workload in workloads.iter().filter(|it| !it.is_batch()) {
            for rollout in rollouts(index, workload) {
                match all.iter_mut().find(|it| it.write.is_same(&rollout.write)) {
                    Some(known) => known.verdict = rollout.verdict.or(known.verdict),
                    None => all.push(rollout),
                }
            }
        }
        Self(group(cluster, all))
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = &Deploy> {
        self.0.iter()
    }

    pub(crate) fn of_change(&self, change: &Change) -> Option<&Deploy> {
        self.iter().rfind(|it| it.includes(change))
    }

    /// Returns the Helm revision that has started a run.
    pub(crate) fn of_hook(&self, run: &Run) -> Option<&Deploy> {
        let mut upgrades = self.iter().filter(|it| matches!(it.source, DeploySource::Helm { .. }));
        upgrades.rfind(|deploy| {
            let has_begun = deploy.start <= run.started && deploy.distance(run.started) <= SAME_STEP;
            run.is_hook && has_begun && deploy.namespace == run.resource.namespace
        })
    }

    /// Returns the deploy with which something at a time can have come.
    pub(crate) fn near(&self, namespace: &str, time: Timestamp) -> Option<&Deploy> {
        let all = self.iter().filter(|it| it.namespace == namespace);
        all.min_by_key(|it| it.distance(time))
            .filter(|it| it.distance(time) <= RELEASE_TIME)
    }
}

/// Compares no templates, because a namespace can have many workloads.
fn rollouts(index: &Index<'_>, workload: &Workload<'_>) -> Vec<Member> {
    let kind = &workload.resource.kind;
    let managers = workload.metadata.map(|it| managers(kind, it)).unwrap_or_default();
    let all = revisions::of(index, workload);
    let member = |(position, revision): (usize, &revisions::Revision<'_>)| {
        // The annotation stays until somebody replaces it, and a rollback restores an old one.
        let earlier = all.get(position + 1).and_then(|it| it.reason);
        let reason = revision.reason.filter(|it| !revision.is_reused && earlier != Some(*it));
        let time = revision.rolled_out()?;
        let is_near = |written: Timestamp| written.duration_since(time).abs() <= TIME_TOLERANCE;
        let manager = managers.iter().find(|it| it.time.is_some_and(is_near));
        Some(Member {
            write: Write {
                object: workload.resource.clone(),
                time,
                kind: WriteKind::Rollout,
            },
            manager: manager.map(|it| it.name.into()),
            reason: reason.map(Into::into),
            verdict: revision.was_at_fault.then_some(VerdictState::Failed),
        })
    };
    all.iter().enumerate().filter_map(member).collect()
}

//! One search for the commits of an incident, in the cluster and in Git.

use super::{Outcome, clues};
use crate::{
    remediation::{
        access::Access,
        changesets::{branch_head, within_paths},
    },
    sources,
};
use opsdeck_api::diagnosis::{IncidentCommit, IncidentDiagnosis, NoRevert};
use opsdeck_cluster::executor::FixCluster;
use opsdeck_diagnosis::{ResourceRef, Weight};
use opsdeck_domain::{
    fixes::{
        FixSubject,
        incident::Incident,
        revert::{Revert, RevertOffer},
    },
    formats::text::{printable, shorten},
    masking::Credentials,
};
use opsdeck_gitops::{
    Error,
    commits::{Reader, Suspect, suspects::Clues},
    sources::{Checkout, Sources},
};
use opsdeck_remediation::{ObjectRef, manager};
use opsdeck_resources::moment;
use opsdeck_store::catalog::Snapshot;
use std::{collections::BTreeSet, sync::Arc};

const MAX_FILES: usize = 10;
const MAX_LINE_CHARS: usize = 200;

pub(super) struct Question {
    /// The objects whose sources can have the cause, likeliest first.
    targets: Vec<ResourceRef>,
    clues: Clues,
    /// The commits that an earlier search has found for this outage.
    known: Vec<IncidentCommit>,
    secrets: Vec<String>,
    credentials: Arc<Credentials>,
    snapshot: Arc<Snapshot>,
}

impl Question {
    pub(super) fn new(
        subject: &FixSubject<'_>,
        report: IncidentDiagnosis,
        clues: Clues,
        incident: &Incident<'_>,
        known: Vec<IncidentCommit>,
        snapshot: Arc<Snapshot>,
    ) -> Self {
        // Only the finding has the API group.
        let problem = incident
            .finding()
            .map_or(subject.reference().problem, |it| it.resource.clone());
        let changed = report.changes.into_iter().next().map(|change| change.resource);
        let [changed, affected] = [changed, report.affected.into_iter().next()]
            .map(|other| other.map(|it| ResourceRef::new(&it.kind, &it.namespace, &it.name)));
        let mut targets = Vec::from_iter([changed, Some(problem), affected].into_iter().flatten());
        // A tenant can write the report. The sources of a workload include its ConfigMaps.
        targets.retain(|it| it.namespace == subject.namespace() && !matches!(it.kind.as_str(), "ConfigMap" | "Secret"));
        targets.dedup();
        Self {
            targets,
            clues,
            known,
            secrets: incident.settings.git_secrets.clone(),
            credentials: (incident.observed.map(|it| it.cluster.credentials(subject.namespace()))).unwrap_or_default(),
            snapshot,
        }
    }

    /// Known commits are no result, because the owner may not have recorded its latest sync yet.
    pub(super) async fn answer(self, cluster: &dyn FixCluster) -> Outcome {
        let is_new = |commit: &IncidentCommit| {
            self.known
                .iter()
                .all(|known| (&known.id, known.no_revert) != (&commit.id, commit.no_revert))
        };
        let mut outcome: Outcome = Ok(None);
        for target in &self.targets {
            match self.in_sources_of(target, cluster).await {
                Ok(Some(offer)) if !offer.named.is_empty() => {
                    return Ok(offer.named.iter().any(is_new).then_some(offer));
                }
                other => outcome = outcome.and_then(|first| Ok(first.or(other?))),
            }
        }
        outcome
    }

    async fn in_sources_of(&self, target: &ResourceRef, cluster: &dyn FixCluster) -> Outcome {
        let mut object = ObjectRef::new(&target.kind, &target.namespace, &target.name);
        if !target.group.is_empty() && object.api_version.is_empty() {
            object.api_version = format!("{}/{}", target.group, ObjectRef::ANY_VERSION);
        }
        let Some(sources) = sources::read(cluster, &object).await? else {
            return Ok(None);
        };
        let live = cluster.read(&object).await;
        let live = live
            .map_err(|error| Error::Unavailable(error.phrase()))?
            .unwrap_or_default();
        let mut clues = self.clues.clone();
        clues.created_at = clues::created_at(&live);
        if let Some(query) = clues::pods_of(&live) {
            let pods = cluster.query(&query).await.unwrap_or_default();
            clues.worked_at = clues::worked_at(&pods, clues.onset);
            clues.began_with_new_pod = clues::began_with_new_pod(&pods, clues.onset);
        }
        let (mut offers, mut refusal) = (Vec::new(), None);
        for checkout in sources.checkouts() {
            match self.in_checkout(target, &sources, checkout, &clues, cluster).await {
                Ok(offer) => offers.push(offer),
                Err(error @ Error::Refused(_)) => refusal = refusal.or(Some(error)),
                Err(error) => return Err(error),
            }
        }
        let mut unfollowed = BTreeSet::from_iter(sources.unfollowed());
        unfollowed.extend(offers.iter().flat_map(|(_, offer)| offer.unfollowed.clone()));
        let best = offers.into_iter().max_by_key(|(weight, offer)| {
            let time = offer.named.first().map(|commit| commit.time.clone());
            (*weight, !offer.diff.is_empty(), time)
        });
        let manager = manager::of(&live["metadata"]);
        let (_, offer) = best.unwrap_or_default();
        match refusal {
            Some(refusal) if offer.named.is_empty() => Err(refusal),
            _ => Ok(Some(RevertOffer {
                manager,
                unfollowed,
                ..offer
            })),
        }
    }

    /// Also returns the weight of the likeliest commit.
    async fn in_checkout(
        &self,
        target: &ResourceRef,
        sources: &Sources,
        checkout: &Checkout,
        clues: &Clues,
        cluster: &dyn FixCluster,
    ) -> Result<(Option<Weight>, RevertOffer), Error> {
        let access = Access {
            target,
            secrets: &self.secrets,
            snapshot: &self.snapshot,
        };
        let (repository, checkout) = access.open_sources(sources, checkout, cluster).await?;
        let mut reader = Reader::new(&repository, sources, &checkout);
        reader.namespace_credentials = self.credentials.clone();
        let blame = reader.blame(clues).await?;
        let trial = match branch_head(&repository, &checkout).await {
            _ if blame.ranges.is_empty() => Ok(Default::default()),
            Ok(head) => reader.revert(&blame.ranges, &head).await,
            Err(error) => Err(error),
        };
        let (warnings, refusal) = match trial.and_then(|changeset| within_paths(changeset, repository.registration())) {
            Ok(changeset) => (changeset.warnings, None),
            Err(Error::Refused(reason)) => (Vec::new(), Some(reason)),
            Err(error) => return Err(error),
        };
        let weight = blame.commits.iter().filter_map(|it| it.weight).max();
        let named = Vec::from_iter(blame.commits.into_iter().map(|it| shown(it, &self.credentials)));
        let offer = RevertOffer {
            revert: Revert {
                repository: checkout.url.clone(),
                ranges: blame.ranges,
                found_files: reader.found_files,
                commits: named.iter().filter(|it| it.no_revert.is_none()).cloned().collect(),
            },
            named,
            target: target.clone(),
            object: sources.object.clone(),
            manager: None,
            diff: blame.diff,
            warnings,
            refusal,
            unfollowed: blame.unfollowed,
        };
        Ok((weight, offer))
    }
}

fn shown(suspect: Suspect, credentials: &Credentials) -> IncidentCommit {
    let no_revert = match suspect {
        Suspect { weight: None, .. } => Some(NoRevert::Later),
        Suspect { protects: true, .. } => Some(NoRevert::Protects),
        Suspect { is_secret: true, .. } => Some(NoRevert::Secret),
        _ => suspect.is_untraced.then_some(NoRevert::Untraced),
    };
    let (by_time_alone, commit, mut files) = (suspect.is_by_time_alone(), suspect.commit, suspect.files);
    let line = |text: &str| shorten(&credentials.mask(&printable(text)), MAX_LINE_CHARS);
    files.truncate(MAX_FILES);
    IncidentCommit {
        author: line(&commit.author),
        title: line(&commit.title),
        time: moment::format(commit.time),
        id: commit.id,
        url: commit.url,
        files,
        by_time_alone,
        no_revert,
    }
}

//! Compares what people read about each incident with the steps that were played, and with the
//! cluster. `developers/replay.md` numbers the invariants.
//!
//! The judge reads the item of each incident, its events, the shares of the teams and the
//! post-mortems, each with the rights of its readers.

use super::{
    cluster::Cluster,
    defects::{Defect, Defects},
    outcome::object_name,
    people::{Does, PERSON, object_of},
};
use crate::{postmortems::write_postmortem, testing::Harness};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    access::Scope,
    history::{FixStep, Happening, IncidentEvent},
    incident::{IncidentItem, Stage},
};
use opsdeck_domain::{
    history,
    incidents::{evidence::report, record::status::is_open},
    postmortem::{story, writing},
    shares::AnyIncident,
};
use opsdeck_resources::{Issue, PostMortem, Typed as _, moment};
use opsdeck_store::{
    catalog::{Catalog, Snapshot},
    history::sources,
    writer::Writer,
};
use std::collections::{BTreeMap, BTreeSet};

/// Opsdeck sees a ready pod within this time.
const RECOVERY_TOLERANCE: SignedDuration = SignedDuration::from_secs(15);
/// A pod in a crash loop can be ready for minutes, so Opsdeck waits for this time at most.
const MAX_HEALTHY_WHILE_BROKEN: SignedDuration = SignedDuration::from_secs(330);

#[derive(Default)]
pub(super) struct HistoryJudge {
    steps: Vec<Played>,
    /// The seconds in which each workload had a ready pod.
    serving: BTreeMap<String, BTreeSet<Timestamp>>,
    /// The workloads that have lacked a ready pod.
    failed: BTreeSet<String>,
    /// The last time at which any pod was not ready, or Opsdeck could not work.
    disturbed_at: Timestamp,
    /// The errors that each incident has stored so far, by its UID.
    errors: BTreeMap<Option<String>, BTreeSet<Vec<String>>>,
    /// The views change only with the catalog and with a step.
    judged: Option<(u64, usize)>,
}

/// A step of a person that the API has accepted.
struct Played {
    at: Timestamp,
    does: Does,
    /// The workload of a vote.
    object: String,
    /// The UID of the incident that the person was looking at. Its shares have the same.
    incident: Option<String>,
    /// Opsdeck has written to the workload after this approval.
    is_applied: bool,
}

/// An incident or a share, as one reader gets it.
pub(super) struct View {
    uid: Option<String>,
    pub item: IncidentItem,
    pub events: Vec<IncidentEvent>,
    /// Its own workload, or the members of a group.
    workloads: Vec<String>,
}

impl HistoryJudge {
    pub(super) fn add_action(&mut self, issue: &Issue, does: Does, at: Timestamp) {
        self.steps.push(Played {
            at,
            does,
            object: object_of(issue),
            incident: issue.metadata.uid.clone(),
            is_applied: false,
        });
    }

    /// Only the share of an affected team may name its person.
    pub(super) fn add_team_action(&mut self, issue: &Issue, does: Does, at: Timestamp) {
        self.steps.push(Played {
            at,
            does,
            object: object_of(issue),
            incident: Some("share".into()),
            is_applied: false,
        });
    }

    /// A vote belongs to the open incident of its workload, or else to the group with that member.
    pub(super) fn add_vote(&mut self, snapshot: &Snapshot, object: &str, does: Does, at: Timestamp) {
        let open = snapshot.objects::<Issue>().filter(|issue| is_open(issue));
        let showing = open.filter(|issue| {
            workloads(snapshot, AnyIncident::Stored(issue))
                .iter()
                .any(|name| name == object)
        });
        let issue = showing.min_by_key(|issue| object_of(issue) != object);
        self.steps.push(Played {
            at,
            does,
            object: object.to_owned(),
            incident: issue.and_then(|issue| issue.metadata.uid.clone()),
            is_applied: false,
        });
    }

    /// Must run before the judge of fixes, which takes the writes out of the cluster.
    pub(super) fn check(
        &mut self,
        catalog: &Catalog,
        cluster: &Cluster,
        is_hindered: bool,
        defects: &Defects,
        now: Timestamp,
    ) -> Result<(), String> {
        self.observe(cluster, is_hindered, now);
        let has_settled = now.duration_since(self.disturbed_at) == MAX_HEALTHY_WHILE_BROKEN;
        let state = Some((catalog.snapshot().revision(), self.steps.len()));
        if std::mem::replace(&mut self.judged, state) == state && !has_settled {
            return Ok(());
        }
        self.check_errors(&catalog.snapshot(), defects)?;
        for view in self.views(catalog, defects) {
            self.check_actions(&view, &view.events, "the history")?;
            self.check_share(&view)?;
            self.check_recoveries(&view)?;
            self.check_stage(&view, now)?;
        }
        Ok(())
    }

    /// Checks what Opsdeck stores with a delay: the applied fixes, and the post-mortems.
    pub(super) async fn check_end(&self, harness: &Harness, defects: &Defects, now: Timestamp) -> Result<(), String> {
        let (catalog, writer) = (&harness.catalog, Writer::new(harness.store.clone()));
        for view in self.views(catalog, defects) {
            self.check_writes(&view, &view.events, "the history")?;
            let snapshot = catalog.snapshot();
            let Some(issue) = snapshot.get::<Issue>(&view.item.namespace, &view.item.name) else {
                continue;
            };
            // An incident in memory can have no post-mortem.
            if write_postmortem(catalog, &writer, issue.into(), "replay", Timestamp::UNIX_EPOCH, now)
                .await
                .is_err()
            {
                continue;
            }
            if let Some(postmortem) = catalog
                .snapshot()
                .get::<PostMortem>(issue.namespace(), &writing::name(issue.into()))
            {
                let mut events = story::events(postmortem);
                defects.change_postmortem(&mut events);
                self.check_actions(&view, &events, "the post-mortem")?;
                self.check_writes(&view, &events, "the post-mortem")?;
            }
        }
        Ok(())
    }

    fn observe(&mut self, cluster: &Cluster, is_hindered: bool, now: Timestamp) {
        for pods in cluster.pods() {
            if pods.ready > 0 {
                self.serving.entry(pods.name.clone()).or_default().insert(now);
            }
            if pods.ready < pods.replicas || pods.unready > 0 {
                self.disturbed_at = now;
            }
            if pods.ready < pods.replicas {
                self.failed.insert(pods.name);
            }
        }
        if is_hindered {
            self.disturbed_at = now;
        }
        for write in &cluster.written {
            let is_approval = |step: &&mut Played| step.does == Does::Approve && step.object == write.object;
            if let Some(approval) = self.steps.iter_mut().rfind(is_approval) {
                approval.is_applied = true;
            }
        }
    }

    /// Returns the incidents of an admin, and the shares of each team.
    fn views(&self, catalog: &Catalog, defects: &Defects) -> Vec<View> {
        let names = self.serving.keys().chain(&self.failed);
        let namespaces: BTreeSet<_> = names.filter_map(|name| Some(name.split_once('/')?.0)).collect();
        let teams = namespaces.into_iter().map(|name| Scope::Namespaces(vec![name.into()]));
        let mut views = Vec::new();
        for scope in teams.chain([Scope::Cluster]) {
            let snapshot = catalog.snapshot_of(scope.clone());
            for row in snapshot.incidents().iter() {
                let incident = row.incident();
                if scope != Scope::Cluster && incident.stored().is_some() {
                    continue;
                }
                let mut view = View {
                    uid: Some(incident.uid().to_owned()),
                    item: serde_json::from_slice(row.item()).unwrap(),
                    events: history::events(&sources(&snapshot, incident, scope.clone())),
                    workloads: workloads(&snapshot, incident),
                };
                defects.change_view(&mut view);
                views.push(view);
            }
        }
        views
    }

    /// Invariant 14: a stored error never changes, and stays until its incident is deleted.
    fn check_errors(&mut self, snapshot: &Snapshot, defects: &Defects) -> Result<(), String> {
        for issue in snapshot.objects::<Issue>() {
            let Some(insight) = snapshot.insight_of(issue) else {
                continue;
            };
            let report = report::stored(insight);
            let logs = report.logs().filter(|log| log.error.is_some());
            let mut errors: BTreeSet<_> = logs.map(|log| log.lines.clone()).collect();
            if defects.has(Defect::ForgottenError) && !is_open(issue) {
                errors.clear();
            }
            let known = self.errors.entry(issue.metadata.uid.clone()).or_default();
            if let Some(lost) = known.difference(&errors).next() {
                return Err(format!("invariant 14: {} has lost the error {lost:?}", issue.name()));
            }
            *known = errors;
        }
        Ok(())
    }

    /// Invariant 11: each step of a person is in the short view once, and no other.
    fn check_actions(&self, view: &View, events: &[IncidentEvent], place: &str) -> Result<(), String> {
        let of_person = events
            .iter()
            .filter(|event| event.actor.name == PERSON && !event.machinery);
        for step in self.steps_of(view) {
            let played = self
                .steps
                .iter()
                .filter(|other| (other.at, other.does) == (step.at, step.does));
            let least = self
                .steps_of(view)
                .filter(|other| (other.at, other.does) == (step.at, step.does));
            let shown = of_person.clone().filter(|event| step.is(event)).count();
            if !(least.count()..=played.count()).contains(&shown) {
                let (does, at, name) = (step.does, step.at, &view.item.name);
                return Err(format!(
                    "invariant 11: {place} of {name} has {does:?} at {at} {shown} times"
                ));
            }
        }
        match of_person
            .clone()
            .find(|event| self.steps.iter().all(|step| !step.is(event)))
        {
            Some(event) => Err(format!("invariant 11: {place} has what nobody did: {}", event.line())),
            None => Ok(()),
        }
    }

    /// Invariant 11: each approved fix that has changed a workload is there as applied.
    fn check_writes(&self, view: &View, events: &[IncidentEvent], place: &str) -> Result<(), String> {
        let fixes_with = |wanted: FixStep, since: Timestamp| {
            let later = events
                .iter()
                .filter(move |event| moment::parse(&event.at) >= Some(since));
            later.filter_map(move |event| match &event.kind {
                Happening::Fix { step, fix } if *step == wanted => Some(fix),
                _ => None,
            })
        };
        for approval in self.steps_of(view).filter(|step| step.is_applied) {
            let name = approval.object.rsplit('/').next().unwrap_or_default();
            if !fixes_with(FixStep::Applied, approval.at).any(|fix| fix.title.contains(name)) {
                return Err(format!("invariant 11: {place} lacks the write to {}", approval.object));
            }
        }
        Ok(())
    }

    /// Invariant 12: a team reads that a person has resolved the incident of its share.
    fn check_share(&self, view: &View) -> Result<(), String> {
        let resolved_at = view.item.resolved_at.as_deref().and_then(moment::parse);
        let is_cause =
            |step: &Played| step.does == Does::Resolve && step.incident == view.uid && Some(step.at) == resolved_at;
        let is_told = view
            .events
            .iter()
            .any(|event| event.kind == Happening::Resolved && event.is_by_person());
        let is_down = view
            .workloads
            .iter()
            .any(|name| resolved_at.is_some_and(|at| !self.has_served(name, at)));
        if view.item.is_share()
            && self.steps.iter().any(is_cause)
            && is_down
            && !(is_told && view.item.resolved_by.is_some())
        {
            return Err(format!(
                "invariant 12: the share of {} names no person as its resolver",
                view.item.namespace
            ));
        }
        Ok(())
    }

    /// Invariant 13: "Recovered" describes the workloads.
    fn check_recoveries(&self, view: &View) -> Result<(), String> {
        let recoveries = view.events.iter().filter(|event| event.kind == Happening::Recovered);
        for at in recoveries.filter_map(|event| moment::parse(&event.at)) {
            // A member can have recovered earlier, and have a new problem of its own.
            let mut known = view
                .workloads
                .iter()
                .filter(|name| self.failed.contains(*name))
                .peekable();
            if known.peek().is_some() && !known.any(|name| self.has_served(name, at)) {
                return Err(format!(
                    "invariant 13: {} is called recovered at {at}, without a ready pod",
                    view.item.name
                ));
            }
        }
        Ok(())
    }

    /// Invariant 13: so does "Broken".
    fn check_stage(&self, view: &View, now: Timestamp) -> Result<(), String> {
        let is_about_pods = view.workloads.iter().any(|name| self.failed.contains(name));
        let is_healthy = now.duration_since(self.disturbed_at) >= MAX_HEALTHY_WHILE_BROKEN;
        // A person can reopen an incident at any time, and Opsdeck then needs a diagnosis.
        let has_news = self
            .steps
            .iter()
            .any(|step| now.duration_since(step.at) < RECOVERY_TOLERANCE);
        if view.item.status.stage == Stage::Broken && is_about_pods && is_healthy && !has_news {
            return Err(format!(
                "invariant 13: {} is called broken, and all pods are ready",
                view.item.name
            ));
        }
        Ok(())
    }

    /// A team sees the votes on its own fixes, and not who has acted on the whole incident.
    fn steps_of<'a>(&'a self, view: &'a View) -> impl Iterator<Item = &'a Played> {
        self.steps.iter().filter(move |step| {
            let is_own_vote =
                matches!(step.does, Does::Approve | Does::Reject) && view.workloads.contains(&step.object);
            step.incident == view.uid && (!view.item.is_share() || (is_own_vote && view.item.resource.is_group()))
        })
    }

    fn has_served(&self, workload: &str, at: Timestamp) -> bool {
        let near = at - RECOVERY_TOLERANCE..=at + RECOVERY_TOLERANCE;
        self.serving
            .get(workload)
            .is_some_and(|seconds| seconds.range(near).next().is_some())
    }
}

impl Played {
    fn is(&self, event: &IncidentEvent) -> bool {
        let does = match event.kind {
            Happening::Acknowledged => Does::Acknowledge,
            Happening::Unacknowledged => Does::Unacknowledge,
            Happening::Snoozed { .. } => Does::Snooze,
            Happening::Resolved => Does::Resolve,
            Happening::Reopened => Does::Reopen,
            Happening::Commented => Does::Comment,
            Happening::Fix {
                step: FixStep::Approved,
                ..
            } => Does::Approve,
            Happening::Fix {
                step: FixStep::Rejected,
                ..
            } => Does::Reject,
            _ => return false,
        };
        does == self.does && moment::parse(&event.at) == Some(self.at)
    }
}

fn workloads(snapshot: &Snapshot, incident: AnyIncident<'_>) -> Vec<String> {
    if !incident.is_shared() {
        return Vec::from_iter(incident.source_issue().map(object_of));
    }
    let members = incident.members(snapshot.unredacted_insight_of(incident)).into_iter();
    members
        .map(|member| object_name(&member.resource.namespace, &member.resource.name))
        .collect()
}

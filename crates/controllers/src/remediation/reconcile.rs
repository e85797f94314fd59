//! One round for one incident: a step of each fix, the derived objects, and the next proposal.

use super::{Latest, Remediation, commits::Searches, machine::Machine};
use crate::{
    decisions::IncidentLogs,
    investigations::runs,
    runtime::{Context, Panicked},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::incident::PART_PREFIX;
use opsdeck_cluster::executor::FixCluster;
use opsdeck_domain::{
    fixes::{
        FixRecord, FixState, FixSubject, IncidentRef, Plan,
        incident::{self, Incident},
        mirror,
        parts::{self, Parts},
        remarks::Opinion,
        revert, waiting,
    },
    incidents::record::{
        impact,
        status::{closed_at, is_open},
    },
    storage::object::resource,
};
use opsdeck_resources::{Address, ApprovalPolicy, ApprovalRequest, Change, Issue, Kind, RemediationPlan, Typed as _};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    fixes::{Control, FixStore, log_forbidden_transition},
    lock,
    source::{WriteError, kubernetes::operator_namespace},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::sync::watch;

/// Time between two rounds for an incident with an open fix.
const OPEN_INTERVAL: Duration = Duration::from_secs(1);
/// Time until the next round if another incident was in the way.
const CLAIM_INTERVAL: Duration = Duration::from_millis(50);
/// A diagnosis is due every ten seconds, but pauses for longer on a large cluster.
const MAX_DIAGNOSIS_AGE: SignedDuration = SignedDuration::from_mins(2);

/// The state that the rounds of all incidents share.
pub(super) struct Worker<'a> {
    pub store: &'a FixStore,
    pub cluster: &'a dyn FixCluster,
    pub latest: watch::Receiver<Latest>,
    pub context: &'a Context,
    pub searches: Searches,
    /// The namespace of the server, also if the incidents are in an embedded store.
    installed_in: String,
    /// Objects about which a round is deciding. The catalog does not show the result yet.
    claims: Mutex<BTreeSet<String>>,
    /// The time of the last request to the cluster for checks that need not run in every round.
    pub last_checks: Mutex<BTreeMap<String, Timestamp>>,
    pub logs: Mutex<IncidentLogs>,
}

/// The catalog and the diagnosis at one time.
struct Inputs {
    snapshot: Arc<Snapshot>,
    plans: Arc<[Plan]>,
    control: Control,
    latest: Latest,
    now: Timestamp,
}

/// The reason why a round ends early.
#[derive(Debug)]
pub(super) enum Interruption {
    /// The catalog or a claim was in the way.
    Contended,
    Write(WriteError),
}

/// Releases objects on drop.
pub(super) struct Claim<'a> {
    claims: &'a Mutex<BTreeSet<String>>,
    objects: Vec<String>,
}

impl<'a> Worker<'a> {
    pub(super) fn new(controller: &'a Remediation, context: &'a Context) -> Self {
        Self {
            store: &controller.store,
            cluster: &*controller.cluster,
            latest: controller.latest.clone(),
            context,
            searches: Searches::new(controller.cluster.clone()),
            installed_in: operator_namespace(),
            claims: Mutex::default(),
            last_checks: Mutex::default(),
            logs: Mutex::default(),
        }
    }

    /// Returns the time until the next round, or None if only a change calls for one.
    pub(super) async fn reconcile(&self, key: &Address) -> Result<Option<Duration>, WriteError> {
        let advanced = self.advance(&self.read(), key).await;
        // A fix that cannot advance still gets its audit events and its status.
        let mut result = advanced.and(self.mirror(&self.read(), key).await);
        let inputs = self.read();
        let named = self
            .name_commits(key, &inputs.incident(key, self.store), &inputs.snapshot)
            .await;
        if result.is_ok() && !self.searches.holds_back(key, inputs.now) {
            let inputs = self.read();
            result = self
                .propose(key, inputs.incident(key, self.store), &inputs.snapshot)
                .await;
        }
        let inputs = self.read();
        let is_open = (inputs.incident(key, self.store).plans()).any(|plan| !plan.record.has_ended());
        let is_open = is_open || self.store.lost_plan(&key.namespace, &key.name).is_some();
        let delays = [is_open.then_some(OPEN_INTERVAL), self.searches.delay(key, inputs.now)];
        match result.and(named) {
            Ok(()) => Ok(delays.into_iter().flatten().min()),
            Err(Interruption::Contended) => Ok(Some(CLAIM_INTERVAL)),
            Err(Interruption::Write(error)) => Err(error),
        }
    }

    /// Stores the record if it differs from that of the plan.
    pub(super) async fn save(&self, plan: &Plan, record: FixRecord) -> Result<Plan, Interruption> {
        Ok(self.store_if_changed(plan, record).await?)
    }

    /// Like [`Self::save`], but a conflict keeps the stored plan.
    pub(super) async fn store_if_changed(&self, plan: &Plan, mut record: FixRecord) -> Result<Plan, WriteError> {
        log_forbidden_transition(&mut record);
        let is_stored = |record: &FixRecord| plan.is_intact && !plan.record.needs_rewrite && *record == *plan.record;
        if is_stored(&record) || is_stored(&record.clone().storable()) {
            return Ok(plan.clone());
        }
        self.store.store(&self.context.writer, &plan.object, record).await
    }

    /// Reserves objects for a decision. `seen` are the plans that the decision was based on.
    pub(super) fn claim(&self, objects: Vec<String>, seen: &[Plan]) -> Result<Claim<'_>, Interruption> {
        let mut claims = lock(&self.claims);
        let current = self.store.plans(&self.context.catalog.snapshot());
        let is_seen = |plan: &Plan| seen.iter().any(|other| Arc::ptr_eq(&other.record, &plan.record));
        let mut unseen = current.iter().filter(|plan| !plan.record.has_ended() && !is_seen(plan));
        let is_in_the_way = |plan: &Plan| {
            incident::objects(&plan.record)
                .iter()
                .any(|object| objects.contains(object))
        };
        if objects.iter().any(|object| claims.contains(object)) || unseen.any(is_in_the_way) {
            return Err(Interruption::Contended);
        }
        claims.extend(objects.iter().cloned());
        Ok(Claim {
            claims: &self.claims,
            objects,
        })
    }

    /// Returns whether the last check with this name is `interval` ago, and notes a new one.
    pub(super) fn is_check_due(&self, name: String, interval: SignedDuration) -> bool {
        let (mut checks, now) = (lock(&self.last_checks), self.context.now());
        checks.retain(|_, until| *until > now);
        let is_due = !checks.contains_key(&name);
        checks.entry(name).or_insert(now + interval);
        is_due
    }

    pub(super) fn machine<'b>(&'b self, incident: &'b Incident<'b>) -> Machine<'b> {
        Machine {
            cluster: self.cluster,
            clock: &self.context.clock,
            incident,
            installed_in: &self.installed_in,
        }
    }

    fn read(&self) -> Inputs {
        let (snapshot, latest) = (self.context.catalog.snapshot(), self.latest.borrow().clone());
        let plans = self.store.plans(&snapshot);
        Inputs {
            plans,
            snapshot,
            control: self.store.control().unwrap_or_default(),
            latest,
            now: self.context.now(),
        }
    }

    async fn advance(&self, inputs: &Inputs, key: &Address) -> Result<(), Interruption> {
        let (snapshot, mut incident) = (&*inputs.snapshot, inputs.incident(key, self.store));
        let (open_issues, merged_issues) = neighbors(&incident, snapshot);
        (incident.open_issues, incident.merged_issues) = (&open_issues, &merged_issues);
        let opinions = inputs.opinions(&incident);
        incident.opinions = &opinions;
        let (incident, mut result) = (&incident, Ok(()));
        // A plan that another release has continued is not lost.
        let is_readable = self
            .store
            .why_incident_waits(snapshot, &key.namespace, &key.name)
            .is_none();
        if let Some(lost) = self.store.lost_plan(&key.namespace, &key.name).filter(|_| is_readable) {
            let address = next_plan(incident, snapshot);
            return Ok(self.store.replace_lost(&self.context.writer, &lost, address).await?);
        }
        for plan in incident.plans().collect::<Vec<_>>() {
            let step = async {
                match plan.record.state() {
                    _ if !plan.is_intact => self.save(plan, waiting::restored(plan, incident.now)).await.map(drop),
                    FixState::Preparing if plan.record.is_revert() => self
                        .save(
                            plan,
                            incident.with_remarks(revert::suggested(&plan.record, incident.now)),
                        )
                        .await
                        .map(drop),
                    FixState::Preparing if plan.record.repeats_reverted => {
                        self.save(plan, incident.prepared_offer(&plan.record)).await.map(drop)
                    }
                    FixState::Preparing => self.prepare(plan, incident, snapshot).await,
                    FixState::WaitingForMerge => self.await_merge(plan, incident).await,
                    _ if plan.record.is_running() || plan.record.is_waiting() => self.execute(plan, incident).await,
                    _ => self.save(plan, incident.after_undo(plan)).await.map(drop),
                }
            };
            result = result.and(self.context.isolation.run(&plan.object.address(), step).await);
        }
        result
    }

    /// Writes the objects that derive from the records.
    async fn mirror(&self, inputs: &Inputs, key: &Address) -> Result<(), Interruption> {
        let (snapshot, incident) = (&*inputs.snapshot, &inputs.incident(key, self.store));
        let plans: Vec<_> = incident.plans().filter(|plan| plan.is_intact).collect();
        let mut last = Vec::new();
        for plan in plans {
            let status = mirror::plan_write(plan);
            let wanted = mirror::request(plan);
            let request = wanted.and_then(|wanted| {
                let stored = snapshot
                    .table::<ApprovalRequest>()
                    .get(incident.namespace, wanted.name());
                mirror::request_write(plan, &wanted, stored.map(|row| &*row.object))
            });
            self.write_all(request).await?;
            if status.is_some() || !plan.record.has_ended() {
                let mut events = mirror::audit_events(plan);
                events.retain(|event| snapshot.metadata(&event.address).is_none());
                self.write_all(events).await?;
            }
            last.extend(status);
        }
        self.write_all(mirror::issue_writes(incident)).await?;
        self.write_all(last).await
    }

    pub(super) async fn write_all(&self, changes: impl IntoIterator<Item = Change>) -> Result<(), Interruption> {
        for change in changes.into_iter().collect::<Vec<_>>() {
            self.context.writer.write_idempotent(change).await?;
        }
        Ok(())
    }
}

impl Inputs {
    /// Reads the opinions from the stored runs, so that a change of the leader loses none.
    fn opinions(&self, incident: &Incident<'_>) -> Vec<(String, Opinion)> {
        let Some(open) = incident.plans().find(|plan| !plan.record.has_ended()) else {
            return Vec::new();
        };
        let issues = incident
            .issue()
            .into_iter()
            .chain(incident.joined(&open.record.incident));
        let own = issues.filter(|it| it.namespace() == incident.namespace);
        let cipher = self.control.signer().run_cipher();
        own.flat_map(|issue| runs(issue, &self.snapshot, &cipher))
            .flat_map(|it| it.run.opinions(it.object.name(), incident))
            .collect()
    }

    fn subject(&self, key: &Address) -> Option<FixSubject<'_>> {
        let stored = self.snapshot.get::<Issue>(&key.namespace, &key.name);
        let other = if parts::may_be_part(key, stored) {
            Parts::new(self.snapshot.believed_issues(), self.latest.as_deref()).subject(key, &self.plans)
        } else if stored.is_none() {
            FixSubject::standalone_named(&key.namespace, &key.name)
        } else {
            None
        };
        other.or(stored.map(FixSubject::Incident))
    }

    fn is_silenced(&self, subject: &FixSubject<'_>) -> bool {
        let silences = self.snapshot.silences();
        match subject {
            FixSubject::Incident(issue) | FixSubject::Merged(issue) => silences.until(issue, self.now).is_some(),
            FixSubject::Part(_) => {
                let IncidentRef { problem, cause, .. } = subject.reference();
                let workload = resource(&problem.kind, &problem.namespace, &problem.name);
                silences
                    .on_problem(&workload, cause.as_deref(), self.now)
                    .silenced
                    .is_some()
            }
            FixSubject::Standalone(_) => false,
        }
    }

    fn incident<'a>(&'a self, key: &'a Address, store: &'a FixStore) -> Incident<'a> {
        let (snapshot, now) = (&*self.snapshot, self.now);
        let (Address { namespace, name, .. }, subject) = (key, self.subject(key));
        let namespaces = [namespace.as_str(), &store.settings.own_namespace];
        let policies = snapshot.objects::<ApprovalPolicy>();
        let observed = self.latest.as_deref().filter(|observed| {
            // A running fix goes by its record, because others can change the object of the Issue.
            let is_running = |plan: &Plan| {
                plan.record.is_running() && plan.record.incident.name == *name && plan.object.namespace() == namespace
            };
            let is_seen = subject
                .as_ref()
                .is_none_or(|subject| observed.sees(&subject.reference()));
            now.duration_since(observed.time) < MAX_DIAGNOSIS_AGE && (is_seen || self.plans.iter().any(is_running))
        });
        // The cluster of the preview lacks the objects of the other sample incidents.
        let is_simulated = store.why_not_simulated(namespace).is_none() || name.starts_with(PART_PREFIX);
        let observed = observed.filter(|_| is_simulated);
        Incident {
            namespace,
            name,
            all_plans: &self.plans,
            policies: policies
                .filter(|policy| namespaces.contains(&policy.namespace()))
                .collect(),
            freezes: self.control.freezes.clone(),
            aiops: snapshot.aiops(),
            is_silenced: subject.as_ref().is_some_and(|subject| self.is_silenced(subject)),
            subject,
            automatic: &self.control.automatic,
            ..Incident::without_subject(&store.settings, observed, now)
        }
    }
}

impl From<WriteError> for Interruption {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::Conflict(..) | WriteError::Exists(_) | WriteError::NotFound(_) => Self::Contended,
            error => Self::Write(error),
        }
    }
}

impl From<Panicked> for Interruption {
    fn from(panicked: Panicked) -> Self {
        Self::Write(panicked.into())
    }
}

impl Drop for Claim<'_> {
    fn drop(&mut self) {
        lock(self.claims).retain(|object| !self.objects.contains(object));
    }
}

/// Returns the open and the merged incidents that the terms and the notes of a fix can depend on.
/// There can be thousands.
fn neighbors<'a>(incident: &Incident<'_>, snapshot: &'a Snapshot) -> (Vec<&'a Issue>, Vec<&'a Issue>) {
    if incident
        .plans()
        .all(|plan| plan.record.has_ended() || plan.record.is_running())
    {
        return Default::default();
    }
    let namespaces = Selection::default().filter("namespace", [incident.namespace, &incident.settings.own_namespace]);
    let issues = snapshot.table::<Issue>().matching(&namespaces).map(|row| &*row.object);
    let since = incident.subject.as_ref().and_then(FixSubject::opened_at);
    let is_joined = |issue: &Issue| closed_at(issue) >= since && impact::is_merged(issue);
    issues
        .filter(|issue| (is_open(issue) || is_joined(issue)) && snapshot.believes(issue))
        .partition(|issue| is_open(issue))
}

/// Returns the address of the next plan of an incident.
pub(super) fn next_plan(incident: &Incident<'_>, snapshot: &Snapshot) -> Address {
    let plans = snapshot.table::<RemediationPlan>();
    let name = incident.next_plan_name(|name| plans.get(incident.namespace, name).is_some());
    Address::new(Kind::RemediationPlan, incident.namespace, name)
}

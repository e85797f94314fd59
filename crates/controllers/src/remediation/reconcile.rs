//! One round for one incident: a step of each fix, the derived objects, and the next proposal.

use super::{Latest, Remediation, commits::Searches, machine::Machine};
use crate::runtime::{Context, Panicked};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;
use opsdeck_cluster::executor::{ExecutorError, FixCluster};
use opsdeck_domain::{
    fixes::{
        FixRecord, FixState, IncidentRef, Origin, Plan, Proposed,
        incident::{self, Incident, OUT_OF_SCOPE},
        mirror,
        names::request_name,
        revert, waiting,
    },
    incidents::status::is_open,
    object::uid,
};
use opsdeck_remediation::{PreparedFix, Refusal};
use opsdeck_resources::{Address, ApprovalPolicy, ApprovalRequest, Change, Issue, Kind, RemediationPlan, Typed as _};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    fixes::{Control, FixStore, of_incident},
    lock,
    source::{WriteError, kubernetes::operator_namespace},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::sync::{RwLock, watch};

/// Time between two rounds for an incident with an open fix.
const OPEN_INTERVAL: Duration = Duration::from_secs(1);
/// Time until the next round if another incident was in the way.
const CLAIM_INTERVAL: Duration = Duration::from_millis(50);
const DRY_RUN_INTERVAL: SignedDuration = SignedDuration::from_secs(1);
/// A diagnosis is due every ten seconds, but pauses for longer on a large cluster.
const MAX_DIAGNOSIS_AGE: SignedDuration = SignedDuration::from_mins(2);

/// The state that the rounds of all incidents share.
pub(super) struct Worker<'a> {
    pub store: &'a FixStore,
    pub cluster: &'a dyn FixCluster,
    pub latest: watch::Receiver<Latest>,
    pub context: &'a Context,
    pub searches: Searches,
    /// Held for reading from the check for a freeze until the end of the write.
    pub writes_in_progress: RwLock<()>,
    /// The namespace of the server, also if the incidents are in an embedded store.
    installed_in: String,
    /// Objects about which a round is deciding. The catalog does not show the result yet.
    claims: Mutex<BTreeSet<String>>,
    /// The time of the last request to the cluster for checks that need not run in every round.
    last_checks: Mutex<BTreeMap<String, Timestamp>>,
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
            writes_in_progress: RwLock::default(),
            installed_in: operator_namespace(),
            claims: Mutex::default(),
            last_checks: Mutex::default(),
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
            result = self.propose(&self.read(), key).await;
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
        let is_stored = |record: &FixRecord| plan.is_intact && !plan.record.needs_rewrite && *record == *plan.record;
        if is_stored(&record) || is_stored(&record.clone().storable()) {
            return Ok(plan.clone());
        }
        Ok(self.store.store(&self.context.writer, &plan.object, record).await?)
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
        let snapshot = self.context.catalog.snapshot();
        Inputs {
            plans: self.store.plans(&snapshot),
            snapshot,
            control: self.store.control().unwrap_or_default(),
            latest: self.latest.borrow().clone(),
            now: self.context.now(),
        }
    }

    async fn advance(&self, inputs: &Inputs, key: &Address) -> Result<(), Interruption> {
        let (snapshot, mut incident) = (&*inputs.snapshot, inputs.incident(key, self.store));
        let open_issues = open_issues(&incident, snapshot);
        incident.open_issues = &open_issues;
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
                match plan.record.state {
                    _ if !plan.is_intact => self.save(plan, waiting::restored(plan, incident.now)).await.map(drop),
                    FixState::Preparing if plan.record.is_revert() => self
                        .save(plan, revert::suggested(&plan.record, incident.now))
                        .await
                        .map(drop),
                    FixState::Preparing if plan.record.repeats_reverted => {
                        self.save(plan, incident.prepared_offer(&plan.record)).await.map(drop)
                    }
                    FixState::Preparing => self.prepare(plan, incident, snapshot).await,
                    FixState::WaitingForMerge => self.await_merge(plan, incident).await,
                    _ if plan.record.is_running() => self.run(plan, incident).await,
                    _ if plan.record.is_waiting() => self.wait(plan, incident).await,
                    _ => self.save(plan, incident.after_undo(plan)).await.map(drop),
                }
            };
            result = result.and(self.context.isolation.run(&plan.object.address(), step).await);
        }
        result
    }

    async fn prepare(&self, plan: &Plan, incident: &Incident<'_>, snapshot: &Snapshot) -> Result<(), Interruption> {
        let proposal = &plan.record.proposal;
        // Each dry run writes the plan, which starts the next round at once.
        if !self.is_check_due(format!("dry run {}", uid(&*plan.object)), DRY_RUN_INTERVAL) {
            return Ok(());
        }
        let plan = &self
            .save(plan, waiting::before_dry_run(&plan.record, incident.now))
            .await?;
        if plan.record.has_ended() {
            return Ok(());
        }
        let result = match self.dry_run(proposal, uid(&*plan.object), incident).await {
            Ok(mut fix) => {
                fix.advise_on_release(incident.observed.map(|observed| &observed.cluster));
                Ok(fix)
            }
            Err(ExecutorError::Refused(refusal)) => Err(refusal),
            Err(ExecutorError::Changed(reason) | ExecutorError::Unavailable(reason)) => {
                let mut record = FixRecord::clone(&plan.record);
                record.unfinished_dry_runs = 0;
                record.set_message(phrase!("Opsdeck repeats the dry run. {}", reason));
                if incident.now.duration_since(record.proposed_at) >= self.store.settings.times.timeout {
                    // Unlike a refusal, this does not rule the fix out.
                    waiting::withdraw_outdated(
                        &mut record,
                        phrase!("The dry run has failed: {}", reason),
                        incident.now,
                    );
                }
                return self.save_result(plan, record).await;
            }
        };
        // A request that came with a hand-made plan becomes the real one.
        let requests = of_incident::<ApprovalRequest>(snapshot, incident.namespace, incident.name);
        let is_given = |request: &&ApprovalRequest| {
            proposal.origin == Origin::Manifest && request.spec.remediation_plan_ref == plan.object.name()
        };
        let given = requests
            .into_iter()
            .find(is_given)
            .map(|request| request.name().to_owned());
        let mut names = given.into_iter().chain([request_name(plan.object.name())]);
        let request = names.find(|name| !incident.has_request(name));
        let request = request.unwrap_or_else(|| request_name(uid(&*plan.object)));
        let record = waiting::prepared(&plan.record, result, request, incident);
        self.save_result(plan, record).await
    }

    async fn dry_run(
        &self,
        proposal: &Proposed,
        key: &str,
        incident: &Incident<'_>,
    ) -> Result<PreparedFix, ExecutorError> {
        let context = self.machine(incident).fix_context(proposal, key);
        let Some(name) = &proposal.undoes else {
            if !incident.is_in_scope(proposal) {
                return Err(Refusal::new(OUT_OF_SCOPE).into());
            }
            return self.cluster.prepare(&proposal.target, &proposal.actions, context).await;
        };
        let original = incident
            .plans()
            .find(|plan| plan.object.name() == name && plan.record.can_undo());
        let change = original.and_then(|plan| plan.record.change.as_ref());
        let change = change.ok_or_else(|| Refusal::new("The fix has been undone already, or its plan is deleted."))?;
        self.cluster.prepare_undo(&change.fix, change.applied(), context).await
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

    /// Creates the next plan, and takes over the plans that have no valid record.
    async fn propose(&self, inputs: &Inputs, key: &Address) -> Result<(), Interruption> {
        let (snapshot, incident) = (&*inputs.snapshot, &inputs.incident(key, self.store));
        let writer = &self.context.writer;
        for plan in of_incident::<RemediationPlan>(snapshot, incident.namespace, incident.name) {
            if self.store.plan(snapshot, incident.namespace, plan.name()).is_some()
                || self.store.why_unreadable(plan).is_some()
            {
                continue;
            }
            if waiting::is_forged(plan) {
                let mut requests = of_incident::<ApprovalRequest>(snapshot, incident.namespace, incident.name);
                requests.retain(|request| request.spec.remediation_plan_ref == plan.name());
                self.write_all(mirror::forgery_writes(plan, requests.into_iter()))
                    .await?;
            } else if let Some(record) = incident.adopt(plan) {
                return Ok(self.store.store(writer, plan, record).await.map(drop)?);
            }
        }
        if let Some(offer) = incident.pull_request_offer() {
            let (address, attempt) = (next_plan(incident, snapshot), incident.attempts() + 1);
            return Ok(self.store.create(writer, address, attempt, offer).await.map(drop)?);
        }
        let mut proposals = incident.next_proposals().into_iter();
        while let Some(proposal) = proposals.next() {
            let obstacle = self
                .store
                .why_incident_waits(snapshot, incident.namespace, incident.name);
            let Some(issue) = incident.issue.filter(|_| obstacle.is_none()) else {
                break;
            };
            if self.repeats_ruled_out_change(&proposal, incident).await {
                continue;
            }
            let record = FixRecord::new(IncidentRef::of(issue), proposal, incident.now).with_alternatives(proposals);
            let _claim = self.claim(incident::objects(&record), incident.all_plans)?;
            let address = next_plan(incident, snapshot);
            self.store
                .create(writer, address, incident.attempts() + 1, record)
                .await?;
            break;
        }
        Ok(())
    }

    async fn repeats_ruled_out_change(&self, proposal: &Proposed, incident: &Incident<'_>) -> bool {
        const RECHECK_INTERVAL: SignedDuration = SignedDuration::from_mins(1);
        if proposal.origin != Origin::Rules || !incident.has_ruled_out_changes() {
            return false;
        }
        let check = format!("{}/{}/{proposal:?}", incident.namespace, incident.name);
        if !self.is_check_due(check.clone(), RECHECK_INTERVAL) {
            return true;
        }
        let is_repeated = match self.dry_run(proposal, "comparison", incident).await {
            Ok(fix) => incident.is_change_ruled_out(&fix),
            Err(error) => !matches!(error, ExecutorError::Refused(_)),
        };
        if !is_repeated {
            lock(&self.last_checks).remove(&check);
        }
        is_repeated
    }

    pub(super) async fn write_all(&self, changes: impl IntoIterator<Item = Change>) -> Result<(), Interruption> {
        for change in changes.into_iter().collect::<Vec<_>>() {
            match self.context.writer.write(change).await {
                // An earlier attempt has created the object.
                Ok(_) | Err(WriteError::Exists(_)) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }
}

impl Inputs {
    fn incident<'a>(&'a self, Address { namespace, name, .. }: &'a Address, store: &'a FixStore) -> Incident<'a> {
        let (snapshot, now) = (&*self.snapshot, self.now);
        let issue = snapshot.get::<Issue>(namespace, name);
        let namespaces = [namespace.as_str(), &store.settings.own_namespace];
        let policies = snapshot.objects::<ApprovalPolicy>();
        let observed = self.latest.as_deref().filter(|observed| {
            // A running fix goes by its record, because others can change the object of the Issue.
            let is_running = |plan: &Plan| {
                plan.record.is_running() && plan.record.incident.name == *name && plan.object.namespace() == namespace
            };
            let is_seen = issue.is_none_or(|issue| observed.sees(&IncidentRef::of(issue)));
            now.duration_since(observed.time) < MAX_DIAGNOSIS_AGE && (is_seen || self.plans.iter().any(is_running))
        });
        Incident {
            namespace,
            name,
            issue,
            all_plans: &self.plans,
            policies: policies
                .filter(|policy| namespaces.contains(&policy.namespace()))
                .collect(),
            freezes: self.control.freezes.clone(),
            automatic: &self.control.automatic,
            ..Incident::without_issue(&store.settings, observed, now)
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

/// Returns the incidents that the terms of a fix can depend on. There can be thousands.
fn open_issues<'a>(incident: &Incident<'_>, snapshot: &'a Snapshot) -> Vec<&'a Issue> {
    let needs_terms = |plan: &Plan| plan.record.state == FixState::Preparing || plan.record.is_waiting();
    if !incident.plans().any(needs_terms) {
        return Vec::new();
    }
    let namespaces = Selection::default().filter("namespace", [incident.namespace, &incident.settings.own_namespace]);
    let issues = snapshot.table::<Issue>().matching(&namespaces).map(|row| &*row.object);
    issues
        .filter(|issue| is_open(issue) && snapshot.believes(issue))
        .collect()
}

/// Returns the address of the next plan of an incident.
pub(super) fn next_plan(incident: &Incident<'_>, snapshot: &Snapshot) -> Address {
    let plans = snapshot.table::<RemediationPlan>();
    let name = incident.next_plan_name(|name| plans.get(incident.namespace, name).is_some());
    Address::new(Kind::RemediationPlan, incident.namespace, name)
}

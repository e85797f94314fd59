//! One workload with its incidents. Makes the decisions of all controllers on a clock that the test
//! sets, and applies their writes to the catalog of a server.

use crate::{
    detection::missing_image,
    test_app::{ABOUT, KEYS, TestApp, access_control, load},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::notification::DeliveryState;
use opsdeck_diagnosis::{Cluster, Diagnosis, Severity};
use opsdeck_domain::{
    access::{
        audit::{AuditAction, AuditEntry, Author},
        principal::Principal,
    },
    approvals::vote::NewVote,
    fixes::{
        self, AutomaticFixes, Execution, FixRecord, FixState, FixSubject, IncidentRef, Observed, Origin, Plan,
        Proposed, Settings, approval, incident::Incident, mirror, names::request_name, proposal,
        requests::ApprovalContext, waiting,
    },
    incidents::{
        evidence::{
            observation::{Observation, StoredIncidents},
            report::insight_name,
        },
        lifecycle::{IncidentTracker, IncidentWrite},
        people::triage::Triage,
        record::{
            ending::{self, Ending},
            status::is_open,
        },
    },
    notifications::{
        self, events, outbox,
        record::Attempted,
        reminder::{self, Inputs, Policies, Scoped},
        routing::route::Route,
        texts::{message::Message, render::Sender},
    },
    postmortem::{
        content::Facts,
        writing::{self, PostMortemWrite},
    },
    storage::{
        planned_write::{PlannedWrite, annotations_patch},
        stored::keys,
    },
};
use opsdeck_remediation::{Operation, PreparedFix, Rights, proof::Verdict};
use opsdeck_resources::{
    AIInsight, ActionType, Address, ApprovalRequest, Change, ChannelType, Issue, Kind, Object, PostMortem,
    RemediationPlan, Typed as _, Verb, notification_policy::NotificationRule, vocabulary::VoteChoice,
};
use opsdeck_server::{state::App, telemetry::metrics::Metrics};
use opsdeck_store::{
    catalog::Snapshot,
    document::Location,
    fixes::{FixStore, of_incident},
};
use opsdeck_testkit::fixtures::action;
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};

const MAX_ROUNDS: usize = 40;

#[derive(Clone, Copy, Debug)]
pub(super) enum Event {
    /// The problem appears or returns.
    Break,
    Serve,
    Propose,
    Approve,
    Reject,
    /// The next operation of a fix or of its undo reaches the cluster.
    Apply,
    /// The proof ends: with success if the workload serves.
    Judge,
    RequestUndo,
    Acknowledge,
    Unacknowledge,
    Resolve,
    Reopen,
    /// Imports a failed incident of the same workload from 60 days before the start.
    ImportFailed,
    /// Seconds pass.
    Wait(i64),
}

pub(super) struct World {
    pub(super) app: TestApp,
    pub(super) now: Timestamp,
    pub(super) broken_since: Option<Timestamp>,
    /// The time for which the workload has not served.
    pub(super) downtime: SignedDuration,
    /// A person has resolved an incident, so the incidents may differ from the real outages.
    pub(super) is_overruled: bool,
    /// The messages of the last event, with the name of their incident.
    pub(super) messages: Vec<(String, Message)>,
    pub(super) start: Timestamp,
    served_since: Option<Timestamp>,
    objects: BTreeMap<Address, Value>,
    version: u64,
    tracker: IncidentTracker,
}

impl World {
    pub(super) async fn new() -> Self {
        let (catalog, store) = load(Vec::new()).await;
        let settings = Settings {
            rights: Rights::Workloads,
            ..Settings::default()
        };
        let fixes = Arc::new(FixStore::new(settings, Location::default()));
        fixes.refresh().await.unwrap();
        let (store, access) = (Arc::new(store), access_control(KEYS, ""));
        let app = App {
            mcp: true,
            fixes,
            ..App::new(catalog, store, access, Metrics::default(), ABOUT)
        };
        // Pages read the real clock, so all events lie in the past.
        let start = Timestamp::from_second(Timestamp::now().as_second() - 25 * 86_400).unwrap();
        Self {
            app: TestApp::from_app(app, None),
            now: start,
            broken_since: None,
            downtime: SignedDuration::ZERO,
            is_overruled: false,
            messages: Vec::new(),
            start,
            served_since: None,
            objects: BTreeMap::new(),
            version: 0,
            tracker: IncidentTracker::default(),
        }
    }

    pub(super) fn snapshot(&self) -> Arc<Snapshot> {
        self.app.catalog().snapshot()
    }

    /// Returns the incidents, newest first.
    pub(super) fn issues(&self) -> Vec<Arc<Issue>> {
        let snapshot = self.snapshot();
        snapshot.table::<Issue>().iter().map(|row| row.object.clone()).collect()
    }

    /// Lets time pass. Returns false if that has changed no object.
    pub(super) fn wait(&mut self, seconds: i64) -> bool {
        self.now += SignedDuration::from_secs(seconds);
        self.downtime += SignedDuration::from_secs(self.broken_since.map_or(0, |_| seconds));
        let version = self.version;
        self.settle();
        version != self.version
    }

    /// Returns false if the event is impossible at present.
    pub(super) fn play(&mut self, event: Event) -> bool {
        self.cause(event).inspect(|()| self.settle()).is_some()
    }

    fn cause(&mut self, event: Event) -> Option<()> {
        let (now, ines) = (self.now, Principal::key("ines"));
        match event {
            Event::Wait(_) => {}
            Event::Break => {
                self.broken_since = Some(self.broken_since.is_none().then_some(now)?);
                // A recovery of less than a minute is part of the outage, unless a proof has shown it.
                let served = self.served_since.map(|since| now.duration_since(since));
                if self.diagnosed_issue().and_then(|issue| ending::of(&issue)) != Some(Ending::Fixed) {
                    self.downtime += served.filter(|served| served.as_mins() < 1).unwrap_or_default();
                }
            }
            Event::Serve => self.served_since = self.broken_since.take().map(|_| Some(now))?,
            Event::Acknowledge => self.triage(Triage::Acknowledge)?,
            Event::Unacknowledge => self.triage(Triage::Unacknowledge)?,
            Event::Reopen => self.triage(Triage::Reopen("It still fails.".into()))?,
            Event::Resolve => {
                self.triage(Triage::Resolve("Restarted it.".into()))?;
                self.is_overruled = true;
            }
            Event::ImportFailed => self.import_failed()?,
            Event::Propose | Event::RequestUndo => self.propose(matches!(event, Event::RequestUndo))?,
            Event::Approve | Event::Reject => {
                let plan = self.plan_in(&[FixState::WaitingForApproval])?;
                let vote = NewVote {
                    choice: match event {
                        Event::Approve => VoteChoice::Approved,
                        _ => VoteChoice::Rejected,
                    },
                    approver: ines.name.clone(),
                    reason: String::new(),
                    plan_hash: None,
                };
                self.store(&plan, &approval::vote(&plan, &vote, &ines, now).ok()?);
            }
            Event::Apply => {
                let plan = self.plan_in(&[FixState::Applying, FixState::Undoing])?;
                let mut record = FixRecord::clone(&plan.record);
                if record.next_operation().is_none() {
                    record.undo = Some(Execution::new(record.fix()?.clone()));
                }
                record.finish_operation(None, now);
                self.store(&plan, &record);
            }
            Event::Judge => {
                let plan = self.plan_in(&[FixState::Verifying])?;
                let mut record = FixRecord::clone(&plan.record);
                let verdict = match self.broken_since {
                    Some(_) => Verdict::Failed("The problem remains.".into()),
                    None => Verdict::Fixed("The problem has stayed away.".into()),
                };
                record.set_verdict(verdict, now);
                self.store(&plan, &record);
            }
        }
        Some(())
    }

    fn diagnosed_issue(&self) -> Option<Arc<Issue>> {
        self.issues().into_iter().find(|issue| issue.name() != "imported")
    }

    fn triage(&mut self, action: Triage) -> Option<()> {
        let issue = self.diagnosed_issue()?;
        let write = action
            .decide(&issue, "mira", &opsdeck_api::access::Scope::Cluster, self.now)
            .ok()?;
        let audit = (action.audit_action(), Author::User(Principal::key("mira")));
        self.write_planned(issue.address(), write, Some(audit));
        self.is_overruled |= matches!(action, Triage::Reopen(_));
        Some(())
    }

    fn import_failed(&mut self) -> Option<()> {
        let address = address(Kind::Issue, "imported");
        let created = self.start - SignedDuration::from_hours(60 * 24);
        let manifest = json!({
            "metadata": {"creationTimestamp": created},
            "spec": {
                "severity": "critical", "source": "watcher", "description": "checkout fails",
                "resource": {"kind": "Deployment", "name": "checkout", "namespace": "shop"},
            },
            "status": {"state": "Failed", "detectedAt": created, "remediationAttempts": 3, "maxRemediationAttempts": 3},
        });
        (!self.objects.contains_key(&address)).then(|| self.write(address, Verb::Create(manifest)))
    }

    fn propose(&mut self, is_undo: bool) -> Option<()> {
        let issue = self.diagnosed_issue().filter(|issue| is_undo || is_open(issue))?;
        let (name, record) = self.with_incident(&issue, |incident| {
            let (mira, number) = (Principal::key("mira"), incident.plans().count() + 1);
            let proposed = match is_undo {
                _ if incident.plans().any(|plan| plan.record.is_running()) => return None,
                true => proposal::undo(incident.plans().rfind(|plan| plan.record.can_undo())?, &mira, incident).ok()?,
                false => Proposed {
                    origin: Origin::Person(mira),
                    target: IncidentRef::of(&issue).problem,
                    actions: vec![action(ActionType::RestartDeployment, &[])],
                    reason: "It hangs.".into(),
                    undoes: None,
                    revert: None,
                    runbook: None,
                    suggested_by: None,
                    steps_of: None,
                    is_prepared: false,
                    seat: None,
                    run: None,
                    phrases: Default::default(),
                },
            };
            let record = FixRecord::new(IncidentRef::of(&issue), proposed, incident.now);
            Some((format!("{}-plan-{number}", issue.name()), record))
        })?;
        let signer = self.app.state.fixes.control()?.signer();
        let change = signer.create(address(Kind::RemediationPlan, &name), 1, &record);
        self.write_all([change.unwrap()]);
        Some(())
    }

    pub(super) fn plan_in(&self, states: &[FixState]) -> Option<Plan> {
        let plans = self.app.state.fixes.plans(&self.snapshot());
        plans.iter().find(|plan| states.contains(&plan.record.state())).cloned()
    }

    fn with_incident<T>(&self, issue: &Issue, decide: impl FnOnce(&Incident<'_>) -> T) -> T {
        let observed = Observed::new(Cluster::default(), self.diagnosis(), Vec::new(), self.now);
        decide(&Incident {
            namespace: "shop",
            name: issue.name(),
            subject: Some(FixSubject::Incident(issue)),
            all_plans: &self.app.state.fixes.plans(&self.snapshot()),
            policies: Vec::new(),
            open_issues: &[],
            merged_issues: &[],
            runbooks: &[],
            aiops: None,
            is_silenced: false,
            opinions: &[],
            automatic: AutomaticFixes::NONE,
            observed: Some(&observed),
            freezes: Vec::new(),
            settings: &self.app.state.fixes.settings,
            now: self.now,
        })
    }

    fn diagnosis(&self) -> Diagnosis {
        let mut findings = self.broken_since.map_or(Vec::new(), |at| missing_image("checkout", at));
        for finding in &mut findings {
            finding.severity = Severity::Critical;
        }
        Diagnosis {
            findings,
            ..Diagnosis::default()
        }
    }

    /// Runs the controllers until none of them writes. Each starts when those before it are done.
    fn settle(&mut self) {
        let controllers: [fn(&mut Self, &Issue); 4] =
            [Self::run_fixes, Self::remind, Self::notify, Self::write_postmortem];
        self.messages.clear();
        for _ in 0..MAX_ROUNDS {
            let version = self.version;
            self.track();
            for controller in controllers {
                for issue in self.issues() {
                    if version == self.version {
                        controller(self, &issue);
                    }
                }
            }
            if version == self.version {
                return;
            }
        }
        panic!("the writes do not end");
    }

    fn track(&mut self) {
        let (snapshot, diagnosis) = (self.snapshot(), self.diagnosis());
        let observation = Observation {
            cluster: &Cluster::default(),
            diagnosis: &diagnosis,
            unread_kinds: &[],
            time: self.now,
        };
        let insights = snapshot.table::<AIInsight>();
        let stored = StoredIncidents {
            issues: snapshot.believed_issues().collect(),
            own_namespace: snapshot.own_namespace(),
            insight_at: &|at: &Address| insights.get(&at.namespace, &at.name).map(|row| &*row.object),
            is_name_used: &|at: &Address| snapshot.metadata(at).is_some(),
        };
        for write in self.tracker.next_writes(observation, &stored) {
            match write {
                IncidentWrite::Update(change) => self.write_all([change]),
                IncidentWrite::Resolution(issue, _, write) => {
                    let plans = of_incident::<RemediationPlan>(&snapshot, "shop", issue.name());
                    if !plans.into_iter().any(fixes::is_in_progress) {
                        let event = (AuditAction::IssueResolved, Author::Controller("incidents"));
                        self.write_planned(issue.address(), write, Some(event));
                    }
                }
                IncidentWrite::Transition(issue, action, write) => {
                    self.write_planned(issue.address(), write, Some((action, Author::Controller("incidents"))));
                }
            }
        }
    }

    fn run_fixes(&mut self, issue: &Issue) {
        let (snapshot, signer) = (self.snapshot(), self.app.state.fixes.control().unwrap().signer());
        let writes = self.with_incident(issue, |incident| {
            let mut writes = Vec::new();
            for plan in incident.plans() {
                let record = match plan.record.state() {
                    FixState::Preparing => {
                        let request = request_name(plan.object.name());
                        waiting::prepared(&plan.record, Ok(dry_run(plan)), request, incident)
                    }
                    _ if plan.record.is_waiting() => waiting::next(plan, incident),
                    _ => incident.after_undo(plan),
                };
                if record.clone().storable() != *plan.record {
                    return vec![signer.store(&plan.object, &record).unwrap()];
                }
                writes.extend(mirror::request(plan).and_then(|wanted| {
                    let stored = snapshot.table::<ApprovalRequest>().get("shop", wanted.name());
                    mirror::request_write(plan, &wanted, stored.map(|row| &*row.object))
                }));
                writes.extend(mirror::audit_events(plan));
            }
            writes.extend(mirror::issue_writes(incident));
            writes.extend(incident.plans().filter_map(mirror::plan_write));
            writes
        });
        self.write_all(writes);
    }

    fn remind(&mut self, issue: &Issue) {
        let spec = json!({"severity": "critical", "responseTime": "5m", "resolutionTime": "10m"});
        let metadata = json!({"name": "sla", "namespace": "shop", "uid": "sla", "creationTimestamp": self.start});
        let sla = Scoped {
            object: Arc::new(serde_json::from_value(json!({"metadata": metadata, "spec": spec})).unwrap()),
            namespace: Some("shop".into()),
        };
        let snapshot = self.snapshot();
        let inputs = Inputs {
            joined: &[],
            silenced_until: None,
            policies: &Policies {
                slas: vec![sla],
                ..Policies::default()
            },
            requests: &of_incident(&snapshot, "shop", issue.name()),
            plans: &of_incident(&snapshot, "shop", issue.name()),
            responsible_since: self.start,
            now: self.now,
        };
        if let Some(write) = reminder::next_step(issue, &inputs).write {
            self.write_planned(issue.address(), write, None);
        }
    }

    fn notify(&mut self, issue: &Issue) {
        let routes = [Route {
            owners: Vec::new(),
            id: "slack".into(),
            name: "slack".into(),
            kind: ChannelType::Slack,
            policy: None,
            namespaces: None,
            rules: vec![NotificationRule::default()],
            throttle: None,
            templates: BTreeMap::new(),
            since: self.start,
            sent_about_deleted: Vec::new(),
            has_buttons: false,
            groups_pages: true,
            installation: String::new(),
            settings: String::new(),
        }];
        let snapshot = self.snapshot();
        let plan_of = |request: &ApprovalRequest| {
            let plans = snapshot.table::<RemediationPlan>();
            ApprovalContext {
                plan: plans
                    .get("shop", &request.spec.remediation_plan_ref)
                    .map(|row| &*row.object),
                ..ApprovalContext::default()
            }
        };
        let requests = of_incident::<ApprovalRequest>(&snapshot, "shop", issue.name()).into_iter();
        let incident = events::Incident {
            plans: of_incident(&snapshot, "shop", issue.name()).into_iter().rev().collect(),
            requests: requests.map(|request| (request, plan_of(request))).collect(),
            ..events::Incident::new(issue, notifications::silences::Silences::NONE, "opsdeck")
        };
        let stored = notifications::record::DeliveryRecord::of(issue);
        let mut record = stored.clone();
        outbox::advance(&mut record, &incident, &routes, &mut Default::default(), self.now);
        let insight = self.app.object::<AIInsight>("shop", &insight_name(issue));
        let sender = Sender {
            cluster: "prod",
            dashboard_url: None,
        };
        for entry in record.pending().cloned().collect::<Vec<_>>() {
            let message = sender.message(&entry, &incident, insight.as_deref(), &routes[0], self.now);
            self.messages.push((issue.name().to_owned(), message));
            record.apply(&Attempted {
                channel: entry.channel,
                ids: vec![entry.id],
                at: self.now,
                state: DeliveryState::Sent,
                retry_at: None,
                message: "".into(),
                reference: None,
            });
        }
        let text = json!(record).to_string();
        if record != stored && issue.annotation(keys::DELIVERIES) != Some(&text) {
            let annotations = annotations_patch(json!({ keys::DELIVERIES: text }));
            self.write(issue.address(), Verb::Patch(annotations));
        }
    }

    fn write_postmortem(&mut self, issue: &Issue) {
        let (snapshot, name) = (self.snapshot(), writing::name(issue.into()));
        let facts = Facts {
            sources: opsdeck_store::history::sources(&snapshot, issue.into(), opsdeck_api::access::Scope::Cluster),
            cluster: "prod",
            evidence: String::new(),
        };
        let stored = self.app.object::<PostMortem>("shop", &name);
        match writing::next_write(&facts, stored.as_deref(), self.start, self.now) {
            Some(PostMortemWrite::Plain(change)) => self.write_all([change]),
            Some(PostMortemWrite::Content(_, write)) => {
                self.write_planned(address(Kind::PostMortem, &name), write, None)
            }
            None => {}
        }
    }

    fn store(&mut self, plan: &Plan, record: &FixRecord) {
        let signer = self.app.state.fixes.control().unwrap().signer();
        self.write_all([signer.store(&plan.object, record).unwrap()]);
    }

    fn write_planned(&mut self, on: Address, write: PlannedWrite, audit: Option<(AuditAction, Author)>) {
        for verb in [write.verb].into_iter().chain(write.follow_up) {
            self.write(on.clone(), verb);
        }
        let entry = audit.map(|(action, by)| AuditEntry {
            phrases: Default::default(),
            action,
            by,
            at: self.now,
            uid: String::new(),
            incident: Some(on.name.clone()),
            on,
            details: write.details,
        });
        self.write_all(entry.map(|entry| entry.change(&format!("{:06}", self.version))));
    }

    fn write_all(&mut self, changes: impl IntoIterator<Item = Change>) {
        for change in changes {
            self.write(change.address, change.verb);
        }
    }

    /// Writes as the API server does. The embedded store would use the real clock.
    fn write(&mut self, address: Address, verb: Verb) {
        let stored = self.objects.get(&address);
        let patch = match verb {
            Verb::Create(_) if stored.is_some() => return,
            Verb::Create(patch) | Verb::Patch(patch) | Verb::PatchStatus(patch) => patch,
            verb => panic!("unexpected write: {verb:?}"),
        };
        self.version += 1;
        let mut object = stored
            .cloned()
            .unwrap_or_else(|| json!({"metadata": {"uid": self.version.to_string(), "creationTimestamp": self.now}}));
        json_patch::merge(&mut object, &patch);
        address.apply_to(&mut object);
        let is_new_spec = stored.is_none_or(|stored| stored["spec"] != object["spec"]);
        let metadata = &mut object["metadata"];
        metadata["generation"] = (metadata["generation"].as_i64().unwrap_or(0) + i64::from(is_new_spec)).into();
        metadata["resourceVersion"] = self.version.to_string().into();
        let parsed = Object::parse(address.kind, object.clone()).unwrap();
        self.app.catalog().apply(vec![parsed], self.now);
        self.objects.insert(address, object);
    }
}

fn address(kind: Kind, name: &str) -> Address {
    Address {
        kind,
        namespace: "shop".into(),
        name: name.into(),
    }
}

/// Returns a fix with a title of its own.
fn dry_run(plan: &Plan) -> PreparedFix {
    let number = plan.object.name().rsplit('-').next().unwrap();
    PreparedFix {
        title: format!("Change {number}"),
        target: plan.record.proposal.target.clone(),
        operations: vec![Operation {
            title: "Patch checkout".into(),
            ..Operation::default()
        }],
        is_checked_by_server: true,
        is_reversible: true,
        ..PreparedFix::default()
    }
}

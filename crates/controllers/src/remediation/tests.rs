//! The state machine of a fix with both of its drivers, against a cluster that loses requests and
//! responses, with a clock that the test sets.

use super::{Latest, LocalFix, Remediation, Restrictions, Workflow, reconcile::Worker};
use crate::{
    runtime::{Clock, Context, Controller, Run, Statuses},
    testing::{Harness, issue},
};
use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{access::Scope, controller::ControllerState, fix::Freeze};
use opsdeck_cluster::executor::{Drafter, ExecutorError, FixCluster, FixContext};
use opsdeck_diagnosis::{Point, Signal};
use opsdeck_domain::{
    access::principal::Principal,
    approvals::vote::NewVote,
    fixes::{
        Execution, FixRecord, FixState, ForbiddenTransition, IncidentRef, Observed, Origin, Plan, Proposed, Settings,
        approval, mirror, remarks::QuoteRights,
    },
};
use opsdeck_remediation::{Operation, PreparedFix, Progress, Query, Refusal, Request, Rights, proof::ProofTimes};
use opsdeck_resources::{ActionType, Address, Issue, Kind, RemediationPlan, Verb, vocabulary::VoteChoice};
use opsdeck_store::{
    catalog::Catalog,
    document::Location,
    fixes::{ApiKeys, FixStore, KeyState},
    lock,
    writer::Writer,
};
use opsdeck_testkit::{
    fixtures::{self, action, force_state, incident, noon},
    wait::wait_until,
};
use serde_json::{Value, json};
use std::{
    collections::VecDeque,
    sync::{Arc, Mutex},
    time::Duration,
};
use tempfile::NamedTempFile;
use tokio::{sync::watch, time::advance};
use tracing::{Dispatch, dispatcher, subscriber::NoSubscriber};

const TIMES: ProofTimes = ProofTimes {
    soak: SignedDuration::from_mins(45),
    timeout: SignedDuration::from_secs(5),
};

/// The fate of a write.
#[derive(Clone, Copy, Debug)]
enum Write {
    Answered,
    /// Has its effect, but gets no response.
    Unanswered,
    Lost,
    Refused,
    Outdated,
    /// Has its effect, and the cluster answers no request afterwards.
    LastBeforeOutage,
}

/// Each write takes longer than the time limit.
#[derive(Debug)]
struct FakeCluster {
    progress: Progress,
    request: Request,
    is_changed: bool,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Further writes are answered.
    writes: VecDeque<Write>,
    /// The titles of the operations that have had an effect.
    effects: Vec<String>,
    elapsed: SignedDuration,
    is_down: bool,
}

impl FakeCluster {
    fn new(writes: &[Write], progress: Progress) -> Self {
        let state = State {
            writes: writes.iter().copied().collect(),
            ..State::default()
        };
        Self {
            progress,
            request: Request::default(),
            is_changed: false,
            state: Mutex::new(state),
        }
    }

    fn clock(self: &Arc<Self>) -> Clock {
        let cluster = self.clone();
        Clock::new(move || noon() + lock(&cluster.state).elapsed)
    }

    fn effects(&self) -> String {
        lock(&self.state).effects.join(", ")
    }

    fn fix(&self, titles: &[&str]) -> PreparedFix {
        let operation = |title: &&str| Operation {
            title: (*title).to_owned(),
            request: self.request.clone(),
            ..Operation::default()
        };
        PreparedFix {
            target: IncidentRef::of(&incident()).problem,
            operations: titles.iter().map(operation).collect(),
            is_checked_by_server: true,
            is_reversible: true,
            ..PreparedFix::default()
        }
    }

    fn respond<T>(&self, value: T) -> Result<T, ExecutorError> {
        (!lock(&self.state).is_down).then_some(value).ok_or_else(no_response)
    }
}

fn no_response() -> ExecutorError {
    ExecutorError::Unavailable("no response".into())
}

#[async_trait]
impl FixCluster for FakeCluster {
    async fn query(&self, _: &Query) -> Result<Vec<Value>, ExecutorError> {
        self.respond(Vec::new())
    }

    async fn prepare_draft(&self, _: &Drafter<'_>, _: bool) -> Result<PreparedFix, ExecutorError> {
        self.respond(self.fix(&["one", "two"]))
    }

    async fn prepare_undo(
        &self,
        _: &PreparedFix,
        applied: usize,
        _: FixContext<'_>,
    ) -> Result<PreparedFix, ExecutorError> {
        self.respond(self.fix(&[&format!("undo {applied}")]))
    }

    async fn check_unchanged(&self, _: &PreparedFix) -> Result<(), ExecutorError> {
        match self.is_changed {
            true => Err(ExecutorError::Changed("It has changed.".into())),
            false => self.respond(()),
        }
    }

    async fn may_start(&self, _: &PreparedFix, _: usize) -> Result<Progress, ExecutorError> {
        self.respond(Progress::Done)
    }

    async fn apply(&self, operation: &Operation) -> Result<Option<String>, ExecutorError> {
        let mut state = lock(&self.state);
        state.elapsed += TIMES.timeout + SignedDuration::from_secs(1);
        let write = state.writes.pop_front().unwrap_or(Write::Answered);
        if matches!(write, Write::Answered | Write::Unanswered | Write::LastBeforeOutage) {
            state.effects.push(operation.title.clone());
        }
        state.is_down = matches!(write, Write::LastBeforeOutage);
        match write {
            Write::Answered => Ok(None),
            Write::Refused => Err(Refusal::new("Forbidden.").into()),
            Write::Outdated => Err(ExecutorError::Changed("It has changed.".into())),
            Write::Unanswered | Write::Lost | Write::LastBeforeOutage => Err(no_response()),
        }
    }

    async fn is_applied(&self, operation: &Operation) -> Result<bool, ExecutorError> {
        let is_applied = lock(&self.state).effects.contains(&operation.title);
        self.respond(is_applied)
    }

    async fn progress(&self, _: &PreparedFix) -> Result<Progress, ExecutorError> {
        self.respond(self.progress.clone())
    }
}

fn healthy(time: Timestamp) -> Observed {
    Observed::new(Default::default(), Default::default(), Vec::new(), time)
}

fn proposed(incident: IncidentRef) -> FixRecord {
    let (origin, actions) = (
        Origin::Person(Principal::key("mira")),
        vec![action(ActionType::RestartDeployment, &[])],
    );
    let proposal = Proposed::new(origin, incident.problem.clone(), actions, String::new());
    FixRecord::new(incident, proposal, noon())
}

/// Drives a fix as `opsdeck fix` does, with one step per second. There is a diagnosis for as long
/// as `is_seen` accepts the record.
async fn run_locally(cluster: &Arc<FakeCluster>, is_seen: fn(&FixRecord) -> bool) -> FixRecord {
    run_observed(cluster, is_seen, healthy).await
}

async fn run_observed(
    cluster: &Arc<FakeCluster>,
    is_seen: fn(&FixRecord) -> bool,
    observe: fn(Timestamp) -> Observed,
) -> FixRecord {
    let (mut record, clock) = (proposed(IncidentRef::of(&incident())), cluster.clock());
    record.incident.cause = Some("OutOfMemory".into());
    record.change = Some(Execution::new(cluster.fix(&["one", "two"])));
    let mut running = LocalFix::start(
        record,
        &observe(noon()),
        Restrictions::default(),
        &**cluster,
        TIMES,
        clock.clone(),
    )
    .await
    .unwrap();
    while running.record.is_running() {
        assert!(
            clock.now() < noon() + SignedDuration::from_hours(1),
            "{}",
            running.record.message
        );
        let observed = is_seen(&running.record).then(|| observe(clock.now()));
        running.step(observed.as_ref()).await;
        lock(&cluster.state).elapsed += SignedDuration::from_secs(1);
        advance(Duration::from_secs(1)).await;
    }
    running.record
}

/// Starts the controller with one incident, and proposes a fix for it.
async fn propose(cluster: &Arc<FakeCluster>, clock: Option<Clock>) -> (Harness, Arc<FixStore>) {
    let mut harness = Harness::new(vec![issue("checkout-oom", "low", noon())]).await;
    harness.clock = clock.unwrap_or(harness.clock);
    let mut settings = Settings::default();
    (settings.rights, settings.times) = (Rights::Workloads, TIMES);
    let store = Arc::new(FixStore::new(settings, Location::default()));
    store.refresh().await.unwrap();
    harness.start(Remediation {
        store: store.clone(),
        cluster: cluster.clone(),
        latest: watch::channel(Latest::Some(Arc::new(healthy(noon())))).1,
    });
    let address = Address::new(Kind::RemediationPlan, "shop", "plan");
    let record = proposed(IncidentRef::of(&harness.get::<Issue>("checkout-oom")));
    let writer = Writer::new(harness.store.clone());
    store.create(&writer, address, 1, record).await.unwrap();
    (harness, store)
}

fn stored_plan(harness: &Harness, store: &FixStore) -> Plan {
    store.plan(&harness.catalog.snapshot(), "shop", "plan").unwrap()
}

async fn approve(harness: &Harness, store: &FixStore, voter: &Principal) {
    let writer = Writer::new(harness.store.clone());
    let vote = NewVote {
        choice: VoteChoice::Approved,
        approver: voter.name.clone(),
        reason: String::new(),
        plan_hash: None,
    };
    wait_until("the vote is stored", async || {
        let plan = stored_plan(harness, store);
        match approval::vote(&plan, &vote, voter, noon()) {
            Ok(record) => store.store(&writer, &plan.object, record).await.is_ok(),
            Err(_) => false,
        }
    })
    .await;
}

/// Proposes and approves a fix, and returns its record after the controller has ended it.
async fn run_in_controller(cluster: &Arc<FakeCluster>) -> FixRecord {
    let (harness, store) = propose(cluster, Some(cluster.clock())).await;
    approve(&harness, &store, &Principal::key("ines")).await;
    let plan = || stored_plan(&harness, &store);
    wait_until("the fix has ended", async || plan().record.has_ended()).await;
    FixRecord::clone(&plan().record)
}

/// The writes of a fix whose proof fails, their effects, and the state and message at the end.
#[rustfmt::skip]
const CASES: [(&[Write], &str, FixState, &str); 9] = {
    use {FixState::{Failed, Withdrawn}, Write::{Answered, Lost, Outdated, Refused, Unanswered}};
    [
        (&[], "one, two, undo 2", Failed, "It still fails. The change was undone."),
        // The second write is sent before the time limit, and fails after it.
        (&[Lost, Unanswered], "one, two, undo 2", Failed, "It still fails. The change was undone."),
        (&[Lost, Lost], "", FixState::Refused, "in time: no response. Nothing was applied."),
        (&[Answered, Lost, Lost], "one, undo 1", Failed, "in time: no response. The change was undone."),
        (&[Refused], "", FixState::Refused, "Forbidden. Nothing was applied."),
        (&[Answered, Refused], "one, undo 1", Failed, "Forbidden. The change was undone."),
        (&[Outdated], "", Withdrawn, "It has changed. Nothing was applied."),
        (&[Answered, Answered, Outdated, Unanswered], "one, two, undo 2", Failed, "The change was undone."),
        (&[Answered, Answered, Refused], "one, two", Failed, "The change was not undone: Forbidden."),
    ]
};

async fn check_cases(run: impl AsyncFn(&Arc<FakeCluster>) -> FixRecord) {
    for (writes, effects, state, message) in CASES {
        let cluster = Arc::new(FakeCluster::new(writes, Progress::Failed("It still fails.".into())));
        let record = run(&cluster).await;
        assert_eq!((&*cluster.effects(), record.state()), (effects, state), "{writes:?}");
        assert!(record.message.ends_with(message), "{writes:?}: {}", record.message);
        assert_eq!(record.is_undone(), effects.contains("undo"), "{writes:?}");
    }
}

#[tokio::test]
async fn controller_reports_real_effect_of_writes() {
    check_cases(run_in_controller).await;
}

#[derive(Debug)]
struct AllKeys(KeyState);

impl ApiKeys for AllKeys {
    fn state(&self, _: &str) -> KeyState {
        self.0
    }
}

#[tokio::test]
async fn vote_of_lost_key_starts_nothing() {
    for state in [KeyState::Revoked, KeyState::Missing] {
        let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
        let (harness, store) = propose(&cluster, Some(cluster.clock())).await;
        store.follow_keys(AllKeys(state));
        let voter = Principal {
            fingerprint: Some("7f3a".into()),
            ..Principal::key("ines")
        };
        approve(&harness, &store, &voter).await;

        wait_until("the controller has checked the key", async || {
            let record = stored_plan(&harness, &store).record;
            match state {
                KeyState::Revoked => record.approval.as_ref().is_some_and(|it| it.votes.is_empty()),
                _ => record.message.contains("is not in the list of keys"),
            }
        })
        .await;
        let record = stored_plan(&harness, &store).record;
        assert_eq!(
            (&*cluster.effects(), record.state()),
            ("", FixState::WaitingForApproval)
        );
    }
}

#[tokio::test(start_paused = true)]
async fn command_reports_real_effect_of_writes() {
    check_cases(async |cluster| run_locally(cluster, |_| true).await).await;
}

#[tokio::test(start_paused = true)]
async fn long_soak_is_no_outage() {
    let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
    let record = run_locally(&cluster, |_| true).await;
    assert_eq!((&*cluster.effects(), record.state()), ("one, two", FixState::Fixed));
    assert!(record.message.contains("Only readiness"), "{}", record.message);
}

/// Returns a healthy cluster whose workload logs 6 errors per minute until noon, and `later` after.
fn with_errors(now: Timestamp, later: f64) -> Observed {
    let (mut observed, workload) = (healthy(now), IncidentRef::of(&incident()).problem);
    for age in (0..=60).step_by(10) {
        let time = now - SignedDuration::from_secs(age);
        let value = if time > noon() { later } else { 6.0 };
        (observed.cluster.signals).add(&workload, Signal::LogErrors, Point { time, value });
    }
    observed
}

#[tokio::test(start_paused = true)]
async fn rising_errors_undo_the_fix() {
    let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
    let record = run_observed(&cluster, |_| true, |now| with_errors(now, 120.0)).await;
    assert_eq!(
        (&*cluster.effects(), record.state()),
        ("one, two, undo 2", FixState::Failed)
    );
    let ending = "checkout: errors in the log went from 6/min to 120/min. The change was undone.";
    assert!(record.message.ends_with(ending), "{}", record.message);
}

#[tokio::test(start_paused = true)]
async fn proven_fix_tells_what_was_checked() {
    let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
    let record = run_observed(&cluster, |_| true, |now| with_errors(now, 0.0)).await;
    let ending = "Checked: readiness, errors in the logs of 1 workload.";
    assert!(record.message.ends_with(ending), "{}", record.message);
}

#[tokio::test(start_paused = true)]
async fn changed_object_gets_no_write() {
    let cluster = Arc::new(FakeCluster {
        is_changed: true,
        ..FakeCluster::new(&[], Progress::Done)
    });
    let record = run_locally(&cluster, |_| true).await;
    assert_eq!((&*cluster.effects(), record.state()), ("", FixState::Withdrawn));
}

#[tokio::test(start_paused = true)]
async fn command_meets_freezes_and_rejections() {
    let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
    let mut record = proposed(IncidentRef::of(&incident()));
    (record.proposal.origin, record.change) = (Origin::Rules, Some(Execution::new(cluster.fix(&["one"]))));
    // Without the signing key, the user reads only the outline of the rejected fix.
    let mut outline = record.clone();
    force_state(&mut outline, FixState::WaitingForApproval);
    outline.end(FixState::Rejected, "Rejected by ines.", noon());
    outline.sealed = Some(String::new());
    let rejected = Plan {
        object: Arc::new(RemediationPlan::clone(&fixtures::plan())),
        record: Arc::new(outline),
        is_intact: true,
    };
    for (freezes, rejected, reason) in [
        (vec![Freeze::default()], Vec::new(), "has frozen all fixes"),
        (Vec::new(), vec![rejected], "had the same change. Rejected by ines."),
    ] {
        let (restrictions, before) = (Restrictions { freezes, rejected }, healthy(noon()));
        let started = LocalFix::start(record.clone(), &before, restrictions, &*cluster, TIMES, cluster.clock()).await;
        let refusal = started.unwrap_err();
        assert!(refusal.contains(reason), "{refusal}");
    }
}

#[tokio::test(start_paused = true)]
async fn forbidden_transition_is_logged_once() {
    // With only one subscriber, tracing can take the answer of another test's thread.
    let _second = Dispatch::new(NoSubscriber::default());
    let file = NamedTempFile::new().unwrap();
    let subscriber = tracing_subscriber::fmt()
        .with_writer(Arc::new(file.reopen().unwrap()))
        .with_ansi(false);
    let _default = dispatcher::set_default(&Dispatch::new(subscriber.finish()));
    let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
    let (harness, store) = propose(&cluster, None).await;
    harness.run_for(5).await;
    let plan = stored_plan(&harness, &store);
    let mut record = FixRecord::clone(&plan.record);
    record.forbidden_transition = Some(ForbiddenTransition {
        from: FixState::WaitingForApproval,
        to: FixState::Fixed,
    });
    store
        .store(&Writer::new(harness.store.clone()), &plan.object, record)
        .await
        .unwrap();
    harness.run_for(5).await;
    let log = std::fs::read_to_string(file.path()).unwrap();
    assert_eq!(log.matches("from=WaitingForApproval to=Fixed").count(), 1, "{log}");
}

#[tokio::test(start_paused = true)]
async fn closing_store_starts_no_fix() {
    let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
    let (harness, store) = propose(&cluster, None).await;
    harness.run_for(5).await;
    store.closing.cancel();
    approve(&harness, &store, &Principal::key("ines")).await;
    harness.run_for(5).await;
    let state = stored_plan(&harness, &store).record.state();
    assert_eq!((&*cluster.effects(), state), ("", FixState::WaitingForApproval));
}

#[tokio::test(start_paused = true)]
async fn unanswered_exec_is_not_repeated() {
    let cluster = Arc::new(FakeCluster {
        request: Request::Exec {
            container: "app".into(),
            command: vec!["df".into()],
        },
        ..FakeCluster::new(&[Write::Lost], Progress::Done)
    });
    let record = run_locally(&cluster, |_| true).await;
    assert_eq!((&*cluster.effects(), record.state()), ("two", FixState::Inconclusive));
}

#[tokio::test(start_paused = true)]
async fn outage_ends_command_as_inconclusive() {
    for (writes, message, minutes) in [
        (
            &[Write::LastBeforeOutage][..],
            "It is unknown whether this step has run: one.",
            1,
        ),
        (&[], "The cluster could not be checked after the change.", 30),
    ] {
        let cluster = Arc::new(FakeCluster::new(writes, Progress::Done));
        let record = run_locally(&cluster, |record| record.state() == FixState::Applying).await;
        let duration = record.ended_at().unwrap().duration_since(noon());
        assert_eq!((record.state(), duration.as_mins()), (FixState::Inconclusive, minutes));
        assert!(record.message.starts_with(message), "{}", record.message);
    }
}

#[tokio::test(start_paused = true)]
async fn outdated_objects_prove_nothing() {
    const OUTAGE: SignedDuration = SignedDuration::from_mins(10);
    let observe = |now| {
        let mut observed = healthy(now);
        observed.is_outdated = noon() < now && now < noon() + OUTAGE;
        observed
    };
    let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
    let record = run_observed(&cluster, |_| true, observe).await;
    assert_eq!(record.state(), FixState::Fixed);
    assert!(record.ended_at() >= Some(noon() + OUTAGE + TIMES.soak), "{record:?}");
}

#[tokio::test(start_paused = true)]
async fn vote_needs_no_current_catalog() {
    let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
    // The workflow reads the real clock.
    let (harness, store) = propose(&cluster, Some(Clock::system())).await;
    let plan = || stored_plan(&harness, &store);
    let is_waiting = || plan().record.state() == FixState::WaitingForApproval;
    harness.wait_until(5, "the dry run", is_waiting).await;
    let outdated = plan();
    let edit = json!({"metadata": {"annotations": {"example.com/note": "edited"}}});
    harness.write(Kind::RemediationPlan, "plan", Verb::Patch(edit)).await;

    let workflow = Workflow {
        store: &store,
        // No write reaches this catalog.
        catalog: &Catalog::new(1),
        writer: &Writer::new(harness.store.clone()),
        controllers: &Statuses::default(),
        executor: None,
        observed: None,
        explainer: Err("There is no model."),
        caller: &Principal::key("ines"),
        scope: Scope::Cluster,
        quotes: QuoteRights::NONE,
    };
    let vote = NewVote {
        choice: VoteChoice::Approved,
        approver: "ines".into(),
        reason: String::new(),
        plan_hash: None,
    };
    let shown = mirror::request(&outdated).unwrap();
    workflow.vote(outdated, &shown, &vote).await.unwrap();
    assert_eq!(plan().record.approval.as_ref().unwrap().votes.len(), 1);
}

/// Stores one result, with a catalog that no write reaches.
#[derive(Debug)]
struct SaveResult {
    remediation: Remediation,
    plan: Plan,
    is_saved: Arc<Mutex<bool>>,
}

impl Controller for SaveResult {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        context.catalog = Arc::new(Catalog::new(1));
        Box::pin(async move {
            let mut record = FixRecord::clone(&self.plan.record);
            record.end(FixState::Refused, "Forbidden.", noon());
            let worker = Worker::new(&self.remediation, context);
            let is_saved = worker.save_result(&self.plan, record).await.is_ok();
            *lock(&self.is_saved) = is_saved;
            std::future::pending().await
        })
    }
}

#[tokio::test(start_paused = true)]
async fn result_needs_no_current_catalog() {
    let mut harness = Harness::new(vec![issue("checkout-oom", "low", noon())]).await;
    let store = Arc::new(FixStore::new(Settings::default(), Location::default()));
    store.refresh().await.unwrap();
    let address = Address::new(Kind::RemediationPlan, "shop", "plan");
    let record = proposed(IncidentRef::of(&harness.get::<Issue>("checkout-oom")));
    let writer = Writer::new(harness.store.clone());
    let outdated = store.create(&writer, address, 1, record).await.unwrap();
    let edit = json!({"metadata": {"annotations": {"example.com/note": "edited"}}});
    harness.write(Kind::RemediationPlan, "plan", Verb::Patch(edit)).await;

    let is_saved = Arc::new(Mutex::new(false));
    harness.start(SaveResult {
        remediation: Remediation {
            store: store.clone(),
            cluster: Arc::new(FakeCluster::new(&[], Progress::Done)),
            latest: watch::channel(Latest::None).1,
        },
        plan: outdated,
        is_saved: is_saved.clone(),
    });
    harness.wait_until(5, "the result is stored", || *lock(&is_saved)).await;
    let plan = store.plan(&harness.catalog.snapshot(), "shop", "plan").unwrap();
    assert!(plan.record.message.contains("Forbidden."), "{}", plan.record.message);
}

#[tokio::test(start_paused = true)]
async fn expiry_survives_clock_jump_and_outage() {
    let cluster = Arc::new(FakeCluster::new(&[], Progress::Done));
    let (harness, store) = propose(&cluster, None).await;
    let plan = || stored_plan(&harness, &store);
    let states = || (plan().record.state(), harness.state());
    harness.run_for(5).await;
    assert_eq!(states(), (FixState::WaitingForApproval, ControllerState::Running));

    harness.set_faults(|faults| faults.is_down = true);
    harness.jump(SignedDuration::from_hours(25));
    harness.run_for(60).await;
    assert_eq!(states(), (FixState::WaitingForApproval, ControllerState::Failing));

    harness.set_faults(|faults| faults.is_down = false);
    let has_expired = || states() == (FixState::Expired, ControllerState::Running);
    harness.wait_until(6, "the expiry", has_expired).await;
    assert_eq!(cluster.effects(), "");
}

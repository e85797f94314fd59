use super::{ApprovalHook, Approvals, next_change, next_steps, open_requests, run_steps};
use crate::{
    runtime::Clock,
    testing::{Harness, object},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::controller::ControllerState;
use opsdeck_domain::storage::object::conditional;
use opsdeck_resources::{
    Address, ApprovalMode, ApprovalPolicy, ApprovalPolicyStatus, ApprovalRequest, ApprovalState, AuditEvent, Change,
    Kind, RemediationPlan, Typed as _, Verb,
};
use opsdeck_store::{
    catalog::Catalog,
    source::{
        Batch, CommitFuture, Source, WriteError,
        embedded::{Embedded, StatusHook as _},
    },
    writer::Writer,
};
use opsdeck_testkit::fixtures::{at, incident, noon, policy, request};
use serde_json::{Value, json};
use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

const WHEN: &str = "2026-09-23T12:01:00Z";
const APPROVAL_PENDING: &str = "platform.chatcli.io/approval-pending";
const POLICY_COUNTED: &str = "platform.chatcli.io/policy-counted";

/// Returns a store with the hook.
async fn store() -> (Arc<Catalog>, Arc<Embedded>) {
    let (catalog, store) = store_without_hook().await;
    store.set_status_hook(ApprovalHook::new(catalog.clone(), Clock::new(|| at(WHEN))));
    (catalog, store)
}

/// Returns a store with two pending requests that need two approvals. Without the hook, it stores
/// the side effects of a decision one by one, like a cluster.
async fn store_without_hook() -> (Arc<Catalog>, Arc<Embedded>) {
    let harness = Harness::new(objects()).await;
    (harness.catalog, harness.store)
}

fn objects() -> Vec<Value> {
    let rule = json!({"name": "two", "mode": "quorum", "requiredApprovers": 2, "timeoutMinutes": 30, "match": {}});
    let request = json!({
        "issueRef": {"name": "i"}, "remediationPlanRef": "plan", "policyRef": "shop-changes", "ruleName": "two",
        "requestedActions": [], "requester": "chatcli-operator", "timeoutMinutes": 30, "requiredApprovers": 2,
    });
    let mut plan = object(
        Kind::RemediationPlan,
        "plan",
        json!({"issueRef": {"name": "i"}, "attempt": 1, "strategy": "", "actions": []}),
    );
    plan["metadata"]["annotations"] = json!({APPROVAL_PENDING: "first"});
    vec![
        object(
            Kind::ApprovalPolicy,
            "shop-changes",
            json!({"enabled": true, "rules": [rule]}),
        ),
        plan,
        object(Kind::ApprovalRequest, "first", request.clone()),
        object(Kind::ApprovalRequest, "second", request),
    ]
}

/// Reconciles each open request once.
async fn write_due(catalog: &Catalog, writer: &Writer, clock: fn() -> Timestamp) -> Result<(), WriteError> {
    for address in open_requests(&catalog.snapshot()) {
        run_steps(writer, next_steps(&catalog.snapshot(), &address, clock())).await?;
    }
    Ok(())
}

fn stored(catalog: &Catalog, name: &str) -> Arc<ApprovalRequest> {
    let snapshot = catalog.snapshot();
    let row = snapshot.table::<ApprovalRequest>().get("shop", name).unwrap();
    row.object.clone()
}

fn votes(catalog: &Catalog, name: &str, decision: &str, approvers: &[&str]) -> Change {
    let request = stored(catalog, name);
    let vote = |approver| json!({"approver": approver, "decision": decision, "reason": "ok", "timestamp": WHEN});
    let decisions: Vec<_> = approvers.iter().map(vote).collect();
    let status = json!({"state": "Pending", "autoApproved": false, "decisions": decisions});
    conditional(&*request, Verb::PatchStatus(json!({ "status": status })))
}

async fn approve(catalog: &Catalog, store: &Embedded, name: &str) {
    let quorum = votes(catalog, name, "approved", &["ana", "bo"]);
    store.write(quorum).await.unwrap();
}

fn audit_events(catalog: &Catalog) -> Vec<(String, String)> {
    let snapshot = catalog.snapshot();
    let specs = snapshot.table::<AuditEvent>().iter().map(|row| row.object.spec.clone());
    specs.map(|spec| (spec.event_type, spec.actor.name)).collect()
}

fn plan_annotation(catalog: &Catalog, name: &str) -> Option<String> {
    let snapshot = catalog.snapshot();
    let plan = snapshot.table::<RemediationPlan>().get("shop", "plan").unwrap();
    plan.object.annotation(name).map(str::to_owned)
}

fn totals(catalog: &Catalog) -> ApprovalPolicyStatus {
    let snapshot = catalog.snapshot();
    let policy = snapshot.table::<ApprovalPolicy>().get("shop", "shop-changes").unwrap();
    policy.object.status.clone().unwrap_or_default()
}

#[tokio::test]
async fn deciding_vote_returns_decision() {
    let (catalog, store) = store().await;
    let first = store
        .write(votes(&catalog, "first", "approved", &["ana"]))
        .await
        .unwrap();
    assert_eq!(first["status"]["state"], "Pending");
    let late = votes(&catalog, "first", "approved", &["ana", "cy"]);
    let second = store
        .write(votes(&catalog, "first", "approved", &["ana", "bo"]))
        .await
        .unwrap();
    assert_eq!(second["status"]["state"], "Approved");
    assert_eq!(
        second["metadata"]["resourceVersion"].as_str(),
        stored(&catalog, "first").meta().resource_version.as_deref()
    );
    let Err(WriteError::Conflict(_, current)) = store.write(late).await else {
        panic!("not a conflict")
    };
    assert_eq!(current["status"]["state"], "Approved");
}

#[tokio::test]
async fn approval_updates_related_objects() {
    let (catalog, store) = store().await;
    for name in ["first", "second"] {
        approve(&catalog, &store, name).await;
        assert_eq!(stored(&catalog, name).annotation(POLICY_COUNTED), Some("approved"));
    }
    let event = ("approval_approved".to_owned(), "ana, bo".to_owned());
    assert_eq!(audit_events(&catalog), [event.clone(), event]);
    assert_eq!(plan_annotation(&catalog, APPROVAL_PENDING), None);
    assert_eq!(totals(&catalog).total_approved, 2);
}

#[tokio::test]
async fn concurrent_decisions_are_all_counted() {
    let (catalog, store) = store().await;
    let [first, second] = ["first", "second"].map(|name| votes(&catalog, name, "approved", &["ana", "bo"]));
    let (first, second) = tokio::join!(store.write(first), store.write(second));
    first.and(second).unwrap();
    assert_eq!(totals(&catalog).total_approved, 2);
}

#[tokio::test]
async fn rejection_is_recorded_on_plan() {
    let (catalog, store) = store().await;
    let vote = votes(&catalog, "first", "rejected", &["bo"]);
    store.write(vote).await.unwrap();
    assert_eq!(plan_annotation(&catalog, APPROVAL_PENDING), None);
    let reason = plan_annotation(&catalog, "platform.chatcli.io/rejection-reason");
    assert_eq!(reason.as_deref(), Some("bo: ok"));
    assert_eq!(totals(&catalog).total_rejected, 1);
}

#[tokio::test]
async fn expiry_leaves_plan_waiting() {
    let (catalog, store) = store().await;
    write_due(&catalog, &Writer::new(store), overdue).await.unwrap();
    assert_eq!(stored(&catalog, "first").current_state(), ApprovalState::Expired);
    let event = ("approval_expired".to_owned(), "ApprovalReconciler".to_owned());
    assert_eq!(audit_events(&catalog), [event.clone(), event]);
    assert!(plan_annotation(&catalog, APPROVAL_PENDING).is_some());
    assert_eq!(totals(&catalog).total_expired, 2);
}

#[tokio::test]
async fn imported_decision_has_no_side_effects() {
    let (catalog, store) = store().await;
    let mut decided = json!(*stored(&catalog, "first"));
    decided["status"] = json!({"state": "Approved", "approvedAt": WHEN, "autoApproved": false});
    store.load(vec![decided]).await.unwrap();
    let verb = Verb::Patch(json!({"metadata": {"annotations": {"team": "shop"}}}));
    let later_change = Change::unconditional(stored(&catalog, "first").address(), verb);
    store.write(later_change).await.unwrap();
    assert_eq!(audit_events(&catalog), []);
    assert!(plan_annotation(&catalog, APPROVAL_PENDING).is_some());
    assert_eq!(totals(&catalog).total_approved, 0);
}

fn overdue() -> Timestamp {
    at("2026-09-23T12:31:00Z")
}

/// A plan, and for each request two steps for the decision and five for its side effects.
const WRITES: usize = 15;

/// Fails after a number of writes, like a leader that is killed.
struct Dying {
    store: Arc<Embedded>,
    writes_left: AtomicUsize,
}

impl Dying {
    fn after(writes: usize, store: &Arc<Embedded>) -> Arc<Self> {
        Arc::new(Self {
            store: store.clone(),
            writes_left: writes.into(),
        })
    }
}

impl Source for Dying {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        match self
            .writes_left
            .try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1))
        {
            Ok(_) => self.store.commit(batch),
            Err(_) => Box::pin(async { Err(WriteError::Unavailable("killed".into())) }),
        }
    }
}

/// Runs the controller until it has nothing left to do.
async fn lead(catalog: &Catalog, source: Arc<dyn Source>) -> Result<(), WriteError> {
    let writer = Writer::new(source);
    for _ in 0..3 {
        write_due(catalog, &writer, overdue).await?;
    }
    Ok(())
}

/// Returns a catalog that is not updated, like that of a replica whose watches lag.
fn frozen(requests: impl IntoIterator<Item = Arc<ApprovalRequest>>, others_from: Option<&Catalog>) -> Catalog {
    let mut objects: Vec<_> = requests.into_iter().map(ApprovalRequest::into_object).collect();
    if let Some(catalog) = others_from {
        let snapshot = catalog.snapshot();
        let policies = snapshot.table::<ApprovalPolicy>().iter();
        objects.extend(policies.map(|row| row.object.clone().into_object()));
        let plans = snapshot.table::<RemediationPlan>().iter();
        objects.extend(plans.map(|row| row.object.clone().into_object()));
    }
    let catalog = Catalog::new(2);
    catalog.apply(objects, noon());
    catalog
}

/// Returns a store in which `first` has its quorum, and `second` is about to expire.
async fn store_with_votes() -> (Arc<Catalog>, Arc<Embedded>) {
    let (catalog, store) = store_without_hook().await;
    approve(&catalog, &store, "first").await;
    (catalog, store)
}

#[track_caller]
fn assert_finished_once(catalog: &Catalog, case: &str) {
    let totals = totals(catalog);
    assert_eq!((totals.total_approved, totals.total_expired), (1, 1), "{case}");
    assert_eq!(audit_events(catalog).len(), 2, "{case}");
    assert_eq!(plan_annotation(catalog, APPROVAL_PENDING), None, "{case}");
    for (name, outcome) in [("first", "approved"), ("second", "expired")] {
        assert_eq!(
            stored(catalog, name).annotation(POLICY_COUNTED),
            Some(outcome),
            "{case}"
        );
    }
}

#[tokio::test]
async fn leaders_killed_at_any_write_count_once() {
    for (first, second) in (0..=WRITES).flat_map(|first| (0..=WRITES).map(move |second| (first, second))) {
        let (catalog, store) = store_with_votes().await;
        let has_finished = lead(&catalog, Dying::after(first, &store)).await.is_ok();
        assert_eq!(has_finished, first == WRITES);
        let _ = lead(&catalog, Dying::after(second, &store)).await;
        lead(&catalog, store).await.unwrap();
        assert_finished_once(&catalog, &format!("killed after {first} and {second} writes"));
    }
}

#[tokio::test]
async fn lagging_watch_counts_nothing_twice() {
    for (writes, lagging, is_missing) in (0..WRITES)
        .flat_map(|writes| [0, 1].map(|lagging| [true, false].map(|is_missing| (writes, lagging, is_missing))))
        .flatten()
    {
        let (catalog, store) = store_with_votes().await;
        let requests = || ["first", "second"].map(|name| stored(&catalog, name));
        let undecided = requests()[lagging].clone();
        lead(&catalog, Dying::after(writes, &store)).await.unwrap_err();
        let known = [
            Some(requests()[1 - lagging].clone()),
            (!is_missing).then_some(undecided),
        ];
        let successor = || frozen(known.iter().flatten().cloned(), Some(&catalog));
        lead(&successor(), store.clone()).await.unwrap();
        lead(&catalog, store.clone()).await.unwrap();
        lead(&successor(), store).await.unwrap();
        assert_finished_once(&catalog, &format!("request {lagging} lags after {writes} writes"));
    }
}

#[tokio::test]
async fn replaced_request_is_not_counted_again() {
    for has_hook in [true, false] {
        let (catalog, store) = if has_hook {
            store().await
        } else {
            store_without_hook().await
        };
        let manifests = ["first", "second"].map(|name| json!(*stored(&catalog, name)));
        approve(&catalog, &store, "first").await;
        lead(&catalog, store.clone()).await.unwrap();
        let without_status = manifests.map(|manifest| {
            let name = manifest["metadata"]["name"].as_str().unwrap();
            object(Kind::ApprovalRequest, name, manifest["spec"].clone())
        });
        store.load(without_status.into()).await.unwrap();
        assert_eq!(stored(&catalog, "first").annotation(POLICY_COUNTED), None);
        lead(&catalog, store).await.unwrap();
        assert_finished_once(&catalog, &format!("with hook: {has_hook}"));
    }
}

#[tokio::test]
async fn outdated_policy_decides_nothing() {
    let (catalog, store) = store_with_votes().await;
    let outdated = [Some(&*catalog), None].map(|policy| frozen([stored(&catalog, "first")], policy));
    let address = Address::new(Kind::ApprovalPolicy, "shop", "shop-changes");
    let verb = Verb::Patch(json!({"spec": {"enabled": false}}));
    store.write(Change::unconditional(address, verb)).await.unwrap();
    for outdated in outdated {
        lead(&outdated, store.clone()).await.unwrap();
        assert_eq!(stored(&catalog, "first").current_state(), ApprovalState::Pending);
    }
}

#[tokio::test]
async fn side_effects_wait_for_unseen_plan() {
    let (catalog, store) = store_with_votes().await;
    write_due(&catalog, &Writer::new(store.clone()), noon).await.unwrap();
    let without_plan = frozen([stored(&catalog, "first")], Some(&catalog));
    without_plan.reset(Kind::RemediationPlan, Vec::new(), noon());
    lead(&without_plan, store.clone()).await.unwrap();
    lead(&catalog, store).await.unwrap();
    assert_finished_once(&catalog, "the plan lags");
}

#[tokio::test]
async fn deleted_objects_do_not_block_decisions() {
    for (kind, name) in [(Kind::ApprovalRequest, "first"), (Kind::ApprovalPolicy, "shop-changes")] {
        let (catalog, store) = store_with_votes().await;
        for _ in 0..2 {
            write_due(&catalog, &Writer::new(store.clone()), noon).await.unwrap();
        }
        assert_eq!(totals(&catalog).total_approved, 1);
        let deletion = Change::unconditional(Address::new(kind, "shop", name), Verb::Delete);
        store.write(deletion).await.unwrap();
        lead(&catalog, store).await.unwrap();
        assert_eq!(
            stored(&catalog, "second").annotation(POLICY_COUNTED),
            Some("expired"),
            "{kind}"
        );
    }
}

#[tokio::test]
async fn plan_keeps_waiting_for_other_request() {
    let (catalog, store) = store().await;
    approve(&catalog, &store, "second").await;
    assert_eq!(plan_annotation(&catalog, APPROVAL_PENDING).as_deref(), Some("first"));
}

#[tokio::test]
async fn decision_of_operator_is_left_alone() {
    let (catalog, store) = store_without_hook().await;
    let mut decided = json!(*stored(&catalog, "first"));
    decided["status"] = json!({"state": "Approved", "approvedAt": WHEN, "autoApproved": false});
    store.load(vec![decided]).await.unwrap();
    write_due(&catalog, &Writer::new(store), noon).await.unwrap();
    assert_eq!((audit_events(&catalog).len(), totals(&catalog).total_approved), (0, 0));
}

#[tokio::test(start_paused = true)]
async fn failed_expiry_is_reported_and_retried() {
    let mut harness = Harness::new(objects()).await;
    harness.start(Approvals::default());
    harness.run_for(1).await;
    harness.set_faults(|faults| faults.is_down = true);
    harness.jump(SignedDuration::from_mins(31));
    (harness.wait_until(1, "the failure", || harness.state() == ControllerState::Failing)).await;
    harness.run_for(60).await;
    harness.set_faults(|faults| faults.is_down = false);
    let is_done = || (harness.state(), totals(&harness.catalog).total_expired) == (ControllerState::Running, 2);
    harness.wait_until(6, "both expiries", is_done).await;
}

#[test]
fn controller_wakes_when_window_opens() {
    let catalog = Catalog::new(1);
    let waiting = request().vote("ana", "approved", "go", WHEN);
    let name = waiting.name().to_owned();
    catalog.apply(
        vec![waiting.object(), policy(ApprovalMode::Manual).window(6, 7).object()],
        noon(),
    );
    assert_eq!(
        next_change(&catalog.snapshot(), &stored(&catalog, &name), noon()),
        Some(at("2026-09-24T04:00:00Z"))
    );
}

#[test]
fn hook_ignores_other_kinds() {
    let mut hook = ApprovalHook::new(Arc::new(Catalog::new(1)), Clock::new(noon));
    let issue = incident().object();
    assert_eq!(hook.status_patch(&issue), None);
    assert!(hook.follow_ups(None, &issue).is_empty());
}

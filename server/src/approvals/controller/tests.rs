use super::{ApprovalHook, decide, decide_due, next_change, run};
use crate::{
    catalog::Catalog,
    fixtures::{Fixture, at, incident, noon, policy, request},
    resources::{
        ApprovalMode, ApprovalPolicy, ApprovalPolicyStatus, ApprovalRequest, ApprovalState, AuditEvent, Kind, Object,
        RemediationPlan, Severity, Typed as _, approval_policy::AutoApproveConditions,
    },
    source::{Address, Batch, Change, CommitFuture, Source, Verb, WriteError, embedded::Embedded},
};
use jiff::{Timestamp, ToSpan};
use serde_json::{Value, json};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

const WHEN: &str = "2026-09-23T12:01:00Z";
const APPROVAL_PENDING: &str = "platform.chatcli.io/approval-pending";
const POLICY_COUNTED: &str = "platform.chatcli.io/policy-counted";

/// Returns the status that the controller sets, or null.
fn new_status(request: &Fixture<ApprovalRequest>, policy: Fixture<ApprovalPolicy>, now: Timestamp) -> Value {
    let catalog = Catalog::new(1);
    let issue = incident().severity(Severity::Low);
    catalog.apply(vec![request.clone().object(), policy.object(), issue.object()], noon());
    decide(&catalog.snapshot(), request, now).map_or(Value::Null, |patch| patch["status"].clone())
}

fn approved(request: Fixture<ApprovalRequest>) -> Fixture<ApprovalRequest> {
    request.vote("Ana (api-key: ana)", "approved", "go", WHEN)
}

#[test]
fn quorum_approves_request() {
    let manual = || policy(ApprovalMode::Manual);
    assert_eq!(new_status(&request(), manual(), noon()), Value::Null);
    let status = new_status(&approved(request()), manual(), at("2026-09-23T12:01:00.5Z"));
    assert_eq!(status["state"], "Approved");
    assert_eq!(status["approvedAt"], WHEN);
    assert_eq!(status["autoApproved"], false);
    let one_of_two = approved(request()).required_approvers(2);
    assert_eq!(
        new_status(&one_of_two, policy(ApprovalMode::Quorum), noon()),
        Value::Null
    );
}

#[test]
fn overdue_request_expires() {
    let status = new_status(&request(), policy(ApprovalMode::Manual), noon() + 30.minutes());
    assert_eq!(
        status,
        json!({"state": "Expired", "expiredAt": "2026-09-23T12:30:00Z", "autoApproved": false})
    );
}

#[test]
fn one_rejection_rejects_request() {
    let rejected = approved(request()).vote("Bo", "rejected", "no", WHEN);
    let status = new_status(&rejected, policy(ApprovalMode::Manual), noon());
    assert_eq!(status["state"], "Rejected");
    assert_eq!(status["rejectedAt"], "2026-09-23T12:00:00Z");
}

#[test]
fn decided_request_does_not_change() {
    for state in [ApprovalState::Approved, ApprovalState::Rejected, ApprovalState::Expired] {
        let decided = request().state(state).vote("Bo", "rejected", "late", WHEN);
        let status = new_status(&decided, policy(ApprovalMode::Manual), noon() + 9.hours());
        assert_eq!(status, Value::Null);
    }
}

#[test]
fn closed_window_is_reported_once() {
    let morning = || policy(ApprovalMode::Manual).window(6, 7);
    let status = new_status(&approved(request()), morning(), noon());
    assert_eq!(status["state"], "Pending");
    assert_eq!(status["conditions"][0]["reason"], "OutsideChangeWindow");

    let waiting = approved(request()).with(|request| {
        let stored = request.status.get_or_insert_default();
        stored.conditions = serde_json::from_value(status["conditions"].clone()).unwrap();
    });
    assert_eq!(new_status(&waiting, morning(), noon() + 1.hour()), Value::Null);

    let opens = at("2026-09-24T04:00:00Z");
    let catalog = Catalog::new(1);
    catalog.apply(vec![waiting.clone().object(), morning().object()], noon());
    assert_eq!(next_change(&catalog.snapshot(), noon()), Some(opens));
    let status = new_status(&waiting, morning(), opens);
    assert_eq!(status["state"], "Approved");
    assert_eq!(status["conditions"].as_array().unwrap().len(), 1);
    assert_eq!(status["conditions"][0]["reason"], "WithinChangeWindow");
}

#[test]
fn policy_approves_automatically() {
    let auto = || {
        policy(ApprovalMode::Auto).with(|policy| {
            policy.spec.rules[0].auto_approve_conditions = Some(AutoApproveConditions {
                min_confidence: 0.8,
                max_severity: Severity::Low,
                historical_success_rate: 0.5,
            });
        })
    };
    let status = new_status(&request().evidence(0.9, 0.9), auto(), noon());
    assert_eq!(status["state"], "Approved");
    assert_eq!(status["autoApproved"], true);
    assert_eq!(status["decisions"][0]["approver"], "auto-policy");
    assert_eq!(new_status(&request().evidence(0.7, 0.9), auto(), noon()), Value::Null);
}

fn object(kind: Kind, name: &str, spec: Value) -> Value {
    json!({
        "apiVersion": kind.api_version(), "kind": kind.as_str(), "spec": spec,
        "metadata": {"name": name, "namespace": "shop", "creationTimestamp": "2026-09-23T12:00:00Z"},
    })
}

/// A store with the hook and two pending requests that need two approvals.
async fn store() -> (Arc<Catalog>, Embedded) {
    let catalog = Arc::new(Catalog::new(1));
    let store = Embedded::temporary(catalog.clone()).unwrap();
    store.set_status_hook(ApprovalHook::new(catalog.clone(), || at(WHEN)));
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
    let objects = vec![
        object(
            Kind::ApprovalPolicy,
            "shop-changes",
            json!({"enabled": true, "rules": [rule]}),
        ),
        plan,
        object(Kind::ApprovalRequest, "first", request.clone()),
        object(Kind::ApprovalRequest, "second", request),
    ];
    store.load(objects).await.unwrap();
    (catalog, store)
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
    Change {
        address: request.address(),
        precondition: request.meta().resource_version.clone(),
        verb: Verb::PatchStatus(json!({"status": {"state": "Pending", "autoApproved": false, "decisions": decisions}})),
    }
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
        let vote = votes(&catalog, name, "approved", &["ana", "bo"]);
        store.write(vote).await.unwrap();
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
    decide_due(&catalog, &store, at("2026-09-23T12:31:00Z")).await.unwrap();
    assert_eq!(
        stored(&catalog, "first").status.as_ref().unwrap().state,
        ApprovalState::Expired
    );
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
    let later_change = Change {
        address: stored(&catalog, "first").address(),
        precondition: None,
        verb: Verb::Patch(json!({"metadata": {"annotations": {"team": "shop"}}})),
    };
    store.write(later_change).await.unwrap();
    assert_eq!(audit_events(&catalog), []);
    assert!(plan_annotation(&catalog, APPROVAL_PENDING).is_some());
    assert_eq!(totals(&catalog).total_approved, 0);
}

/// Fails the first write.
struct FailingOnce {
    store: Embedded,
    has_failed: AtomicBool,
}

impl Source for FailingOnce {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        if self.has_failed.swap(true, Ordering::Relaxed) {
            return self.store.commit(batch);
        }
        Box::pin(async { Err(WriteError::Unavailable("disk full".into())) })
    }
}

#[tokio::test]
async fn failed_expiry_is_retried() {
    let (catalog, store) = store().await;
    let source = Arc::new(FailingOnce {
        store,
        has_failed: AtomicBool::new(false),
    });
    let controller = tokio::spawn(run(catalog.clone(), source.clone()));
    // Any change of the catalog ends the delay before the retry.
    let touch = |round: u32| Change {
        address: Address {
            kind: Kind::RemediationPlan,
            namespace: "shop".into(),
            name: "plan".into(),
        },
        precondition: None,
        verb: Verb::Patch(json!({"metadata": {"annotations": {"round": round.to_string()}}})),
    };
    let expired = async {
        for round in 0.. {
            if totals(&catalog).total_expired == 2 {
                break;
            }
            source.store.write(touch(round)).await.unwrap();
        }
    };
    tokio::time::timeout(Duration::from_secs(10), expired).await.unwrap();
    controller.abort();
}

#[test]
fn hook_ignores_other_kinds() {
    use crate::source::embedded::StatusHook as _;
    let mut hook = ApprovalHook::new(Arc::new(Catalog::new(1)), noon);
    let issue: Object = incident().object();
    assert_eq!(hook.status_patch(&issue), None);
    assert!(hook.follow_ups(None, &issue).is_empty());
}

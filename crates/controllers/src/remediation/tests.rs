//! The controller against a cluster that loses responses, with a clock that the test sets.

use super::{FixCluster, Latest, Remediation, Response};
use crate::runtime::{Clock, Environment, Runtime};
use jiff::{SignedDuration, Timestamp};
use opsdeck_cluster::executor::{Applied, ExecutorError, FixContext};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::{
    approvals::vote::NewVote,
    fixes::{FixRecord, FixState, IncidentRef, Observed, Origin, Plan, Proposed, Settings, approval},
    principal::Principal,
};
use opsdeck_remediation::{ObjectRef, Operation, PreparedFix, Progress, Rights};
use opsdeck_resources::{Action, ActionType, Address, Issue, Kind, vocabulary::VoteChoice};
use opsdeck_store::{
    catalog::Catalog, document::Location, fixes::FixStore, source::embedded::Embedded, writer::Writer,
};
use opsdeck_testkit::{
    fixtures::{action, incident, noon},
    wait::wait_until,
};
use serde_json::{Value, json};
use std::sync::{
    Arc,
    atomic::{AtomicI64, AtomicUsize, Ordering::Relaxed},
};
use tokio::sync::watch;

const TIMEOUT: SignedDuration = SignedDuration::from_secs(5);

/// No write gets a response, and each takes longer than the time limit.
#[derive(Debug, Default)]
struct SilentCluster {
    seconds: AtomicI64,
    writes: AtomicUsize,
    /// The number of the first write that arrives.
    arriving: usize,
}

impl SilentCluster {
    fn now(&self) -> Timestamp {
        noon() + SignedDuration::from_secs(self.seconds.load(Relaxed))
    }
}

fn ok<'a, T: Send + 'a>(value: T) -> Response<'a, T> {
    Box::pin(async { Ok(value) })
}

impl FixCluster for SilentCluster {
    fn prepare<'a>(&'a self, target: &'a ResourceRef, _: &'a [Action], _: FixContext<'a>) -> Response<'a, PreparedFix> {
        ok(PreparedFix {
            target: target.clone(),
            operations: vec![Operation::default()],
            is_checked_by_server: true,
            ..PreparedFix::default()
        })
    }

    fn prepare_undo<'a>(&'a self, fix: &'a PreparedFix, _: usize, _: FixContext<'a>) -> Response<'a, PreparedFix> {
        ok(fix.clone())
    }

    fn check_unchanged<'a>(&'a self, _: &'a PreparedFix) -> Response<'a, ()> {
        ok(())
    }

    fn may_start<'a>(&'a self, _: &'a PreparedFix, _: usize) -> Response<'a, Progress> {
        ok(Progress::Done)
    }

    fn apply<'a>(&'a self, _: &'a Operation) -> Response<'a, Applied> {
        self.writes.fetch_add(1, Relaxed);
        self.seconds.fetch_add(TIMEOUT.as_secs() + 1, Relaxed);
        Box::pin(async { Err(ExecutorError::Unavailable("no response".into())) })
    }

    fn is_applied<'a>(&'a self, _: &'a Operation) -> Response<'a, bool> {
        ok(self.writes.load(Relaxed) >= self.arriving)
    }

    fn progress<'a>(&'a self, _: &'a PreparedFix) -> Response<'a, Progress> {
        ok(Progress::Done)
    }

    fn read<'a>(&'a self, _: &'a ObjectRef) -> Response<'a, Option<Value>> {
        ok(None)
    }
}

/// Proposes and approves a fix, and returns its record after the writes.
async fn apply_fix(cluster: SilentCluster) -> FixRecord {
    let (cluster, catalog) = (Arc::new(cluster), Arc::new(Catalog::new(1)));
    let source = Arc::new(Embedded::temporary(catalog.clone()).unwrap());
    let mut issue = json!(*incident());
    issue["spec"]["source"] = "webhook".into();
    source.load(vec![issue]).await.unwrap();
    let mut settings = Settings::default();
    (settings.rights, settings.times.timeout) = (Rights::Workloads, TIMEOUT);
    let (store, writer) = (
        Arc::new(FixStore::new(settings, Location::default())),
        Writer::new(source.clone()),
    );
    store.refresh().await.unwrap();
    let observed = Observed::new(Default::default(), Default::default(), Vec::new(), noon());
    let (_diagnoses, latest) = watch::channel(Latest::Some(Arc::new(observed)));
    let clock = cluster.clone();
    let environment = Environment {
        catalog: catalog.clone(),
        source,
        candidate: None,
        clock: Clock::new(move || clock.now()),
        metrics: Default::default(),
        set_aside: Default::default(),
    };
    let controller = Remediation {
        store: store.clone(),
        cluster,
        latest,
    };
    let _runtime = Runtime::start(environment, vec![("remediation", Some(Box::new(controller)))]);

    let incident = IncidentRef::of(&catalog.snapshot().table::<Issue>().iter().next().unwrap().object);
    let proposal = Proposed {
        origin: Origin::Person(Principal::key("mira")),
        target: incident.problem.clone(),
        actions: vec![action(ActionType::RestartDeployment, &[])],
        reason: String::new(),
        undoes: None,
        suggested_by: None,
    };
    let address = Address {
        kind: Kind::RemediationPlan,
        namespace: "shop".into(),
        name: "plan".into(),
    };
    let record = FixRecord::new(incident, proposal, noon());
    store.create(&writer, address, 1, record).await.unwrap();
    let plan = || -> Plan { store.plan(&catalog.snapshot(), "shop", "plan").unwrap() };
    let vote = NewVote {
        choice: VoteChoice::Approved,
        approver: "ines".into(),
        reason: String::new(),
        plan_hash: None,
    };
    wait_until("the vote is stored", async || {
        let plan = plan();
        match approval::vote(&plan, &vote, &Principal::key("ines"), noon()) {
            Ok(record) => store.store(&writer, &plan.object, record).await.is_ok(),
            Err(_) => false,
        }
    })
    .await;
    wait_until("the writes are over", async || {
        plan().record.has_ended() || plan().record.state == FixState::Verifying
    })
    .await;
    FixRecord::clone(&plan().record)
}

#[tokio::test]
async fn last_write_without_response_is_looked_up() {
    let cluster = |arriving| SilentCluster {
        arriving,
        ..SilentCluster::default()
    };
    let (arrived, lost) = tokio::join!(apply_fix(cluster(2)), apply_fix(cluster(usize::MAX)));
    assert!(arrived.applied_at().is_some(), "{}", arrived.message);
    assert!(lost.message.ends_with("Nothing was applied."), "{}", lost.message);
}

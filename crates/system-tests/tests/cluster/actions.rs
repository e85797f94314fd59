//! The actions on a real API server, with exactly the rights of the chart.

mod cases;
mod fixtures;
mod owners;
mod remedies;

use self::{
    cases::{CASES, Case, GONE},
    fixtures::{Namespace, call},
};
use crate::{
    testbed::{ADMIN, TestCluster, wait_until},
    watches::access,
};
use futures_util::{StreamExt as _, stream};
use http::Method;
use kube::Client;
use opsdeck_cluster::executor::{Executor, ExecutorError, FixCluster as _, FixContext};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_remediation::{ObjectRef, PreparedFix, Progress, Rights, actions};
use opsdeck_resources::Action;
use serde_json::{Value, json};
use std::{collections::BTreeSet, time::Duration};

const CONCURRENT_CASES: usize = 6;
const RACES: u64 = 200;
const WORKLOAD_RULES: &str = include_str!("../../../../deploy/chart/files/remediation-workloads-rules.yaml");
const ALL_RULES: &str = include_str!("../../../../deploy/chart/files/remediation-all-rules.yaml");
const NODE_RULES: &str = include_str!("../../../../deploy/chart/files/remediation-nodes-rules.yaml");

/// An executor for each level of rights.
struct Setup {
    cluster: TestCluster,
    admin: Client,
    reader: Executor,
    workloads: Executor,
    all: Executor,
}

#[tokio::test]
#[ignore = "slow: runs every action"]
async fn actions_run_as_shown() {
    let setup = Setup::new().await;
    let covered: BTreeSet<_> = CASES
        .iter()
        .map(|case| case.action)
        .chain(["ArgoSyncApp", "ExecDiagnostic"])
        .collect();
    let runnable = actions::all().iter().filter(|spec| spec.refusal.is_none());
    assert_eq!(covered, runnable.map(|spec| spec.action.as_str()).collect());
    let cases = stream::iter(CASES.iter().enumerate());
    tokio::join!(
        cases.for_each_concurrent(CONCURRENT_CASES, |(index, case)| setup
            .applies_once_and_undoes(index, case)),
        setup.diff_includes_defaults(),
        setup.server_refuses_before_approval(),
        setup.reader_gets_local_diff(),
        setup.only_spec_invalidates(),
        setup.restored_value_is_not_overwritten(),
        setup.object_is_written_twice(),
        setup.budget_delays_eviction(),
        setup.budgets_hold_for_pod_and_drain(),
        stream::iter(owners::TOOLS).for_each_concurrent(None, |tool| setup.owner_goes_on(tool)),
        Box::pin(setup.apply_keeps_foreign_fields()),
        Box::pin(setup.interrupted_handover_is_completed()),
        setup.recreated_object_can_be_applied(),
        setup.races_apply_only_what_was_shown(),
    );
}

fn action(kind: &str, params: &str) -> Action {
    let pairs = params.split(';').filter_map(|pair| pair.split_once('='));
    Action {
        action: kind.into(),
        params: pairs.map(|(name, value)| (name.into(), value.into())).collect(),
    }
}

fn context(target: &ObjectRef) -> FixContext<'_> {
    FixContext {
        namespace: &target.namespace,
        own_namespace: "",
        key: "plan-1",
        time: "2026-09-23T12:00:00Z".parse().unwrap(),
        dry_run: true,
        is_from_rules: false,
        cluster: None,
    }
}

async fn prepare(executor: &Executor, target: &ObjectRef, actions: &[Action]) -> Result<PreparedFix, ExecutorError> {
    let resource = ResourceRef {
        kind: target.kind.clone(),
        namespace: target.namespace.clone(),
        name: target.name.clone(),
        group: String::new(),
    };
    let fix = executor.prepare(&resource, actions, context(target)).await?;
    // A fix is applied from its stored form.
    Ok(serde_json::from_value(json!(fix)).unwrap())
}

async fn apply(executor: &Executor, fix: &PreparedFix) -> Result<(), ExecutorError> {
    for operation in &fix.operations {
        executor.apply(operation).await?;
    }
    Ok(())
}

async fn read_objects(namespace: &Namespace, fix: &PreparedFix) -> Vec<Value> {
    let objects = stream::iter(&fix.operations).then(|operation| namespace.get(&operation.object));
    objects.collect().await
}

fn diff_text(fix: &PreparedFix) -> String {
    let lines = fix.operations.iter().flat_map(|operation| &operation.diff);
    lines
        .map(|line| format!("{:?} {}\n", line.change, line.text.trim()))
        .collect()
}

/// Returns an executor with the rules of some files.
async fn executor(cluster: &TestCluster, admin: &Client, name: &str, rules: &[&str]) -> Executor {
    let rules: Value = serde_saphyr::from_str(&rules.concat()).unwrap();
    let metadata = json!({"name": name});
    let post = async |url: &str, body: Value| call(admin, Method::POST, url, Some(&body)).await.unwrap();
    let accounts = "/api/v1/namespaces/fixes/serviceaccounts";
    post(accounts, json!({"metadata": metadata})).await;
    let rbac = "/apis/rbac.authorization.k8s.io/v1";
    post(
        &format!("{rbac}/clusterroles"),
        json!({"metadata": metadata, "rules": rules}),
    )
    .await;
    let subjects = json!([{"kind": "ServiceAccount", "namespace": "fixes", "name": name}]);
    let binding = json!({"metadata": metadata, "roleRef": {"kind": "ClusterRole", "name": name}, "subjects": subjects});
    post(&format!("{rbac}/clusterrolebindings"), binding).await;
    let token = post(&format!("{accounts}/{name}/token"), json!({"spec": {}})).await;
    let kubeconfig = cluster.kubeconfig(token["status"]["token"].as_str().unwrap());
    let executor = Executor::connect(&access(kubeconfig)).await.unwrap();
    wait_until("the role is granted", async || {
        let request = http::Request::get("/api/v1/namespaces/fixes/pods").body(Vec::new());
        executor.client.request_text(request.unwrap()).await.is_ok()
    })
    .await;
    executor
}

impl Setup {
    async fn new() -> Self {
        let cluster = TestCluster::start().await;
        let admin = cluster.client(ADMIN).await;
        cluster.create_namespace("fixes").await;
        let class =
            json!({"metadata": {"name": "large"}, "provisioner": "example.com/disk", "allowVolumeExpansion": true});
        call(
            &admin,
            Method::POST,
            "/apis/storage.k8s.io/v1/storageclasses",
            Some(&class),
        )
        .await;
        let read_rules = include_str!("../../../../deploy/chart/files/diagnosis-rules.yaml");
        Self {
            reader: executor(&cluster, &admin, "reader", &[read_rules]).await,
            workloads: executor(&cluster, &admin, "workloads", &[WORKLOAD_RULES]).await,
            all: executor(&cluster, &admin, "all", &[WORKLOAD_RULES, ALL_RULES, NODE_RULES]).await,
            admin,
            cluster,
        }
    }

    async fn namespace(&self, name: &str, kind: &str) -> (Namespace, ObjectRef) {
        let namespace = Namespace::new(&self.admin, name.into()).await;
        let target = namespace.add(kind).await;
        (namespace, target)
    }

    async fn applies_once_and_undoes(&self, index: usize, case: &Case) {
        let name = format!("{}-{index}", case.action.to_lowercase());
        let (namespace, target) = self.namespace(&name, case.kinds[0]).await;
        for kind in &case.kinds[1..] {
            namespace.add(kind).await;
        }
        if case.action.starts_with("Resume") {
            namespace.edit(&target, json!({"spec": {"suspend": true}})).await;
        }
        let actions = [action(case.action, &case.params.replace("NODE", &name))];
        let fail = |error: ExecutorError| panic!("{name}: {error}");
        let rights = prepare(&self.all, &target, &actions)
            .await
            .map_err(fail)
            .unwrap()
            .rights;
        let executor = if rights > Rights::Workloads {
            &self.all
        } else {
            &self.workloads
        };
        let fix = prepare(executor, &target, &actions).await.map_err(fail).unwrap();
        assert!(fix.is_checked_by_server && !fix.undo.is_empty(), "{name}: {fix:?}");
        let has_effect = |objects: &[Value]| match case.effect {
            GONE => objects[0].is_null(),
            effect => objects[0].to_string().contains(effect),
        };
        let before = read_objects(&namespace, &fix).await;
        assert!(!has_effect(&before), "{name}: the dry run has written");

        executor.check_unchanged(&fix).await.map_err(fail).unwrap();
        for operation in &fix.operations {
            assert!(
                !operation.diff.is_empty() && !executor.is_applied(operation).await.unwrap(),
                "{name}"
            );
            executor.apply(operation).await.map_err(fail).unwrap();
            assert!(executor.is_applied(operation).await.unwrap(), "{name}");
        }
        let after = read_objects(&namespace, &fix).await;
        assert!(has_effect(&after), "{name}: {}", after[0]);
        let progress = executor.progress(&fix).await.map_err(fail).unwrap();
        assert!(
            matches!(progress, Progress::Pending(_) | Progress::Done),
            "{name}: {progress:?}"
        );

        apply(executor, &fix).await.map_err(fail).unwrap();
        assert_eq!(read_objects(&namespace, &fix).await, after, "{name}: written twice");

        let undo = executor
            .prepare_undo(&fix, fix.operations.len(), context(&target))
            .await;
        if !fix.is_reversible {
            return assert_eq!(undo.unwrap_err().to_string(), fix.undo, "{name}");
        }
        apply(executor, &undo.map_err(fail).unwrap())
            .await
            .map_err(fail)
            .unwrap();
        let content = |objects: &[Value]| {
            let reversible = fix
                .operations
                .iter()
                .zip(objects)
                .filter(|(operation, _)| operation.is_reversible);
            Value::from_iter(reversible.map(|(_, object)| json!([object["spec"], object["data"]])))
        };
        assert_eq!(
            content(&read_objects(&namespace, &fix).await),
            content(&before),
            "{name}"
        );

        // kubectl would wait for the end of deleted pods.
        if fix.operations.len() == 1 {
            self.run(&fix.commands).await;
            assert!(has_effect(&read_objects(&namespace, &fix).await), "{:?}", fix.commands);
            self.run(&fix.undo_commands).await;
            assert_eq!(
                content(&read_objects(&namespace, &fix).await),
                content(&before),
                "{name}"
            );
        }
    }

    async fn run(&self, commands: &[String]) {
        let mut shell = tokio::process::Command::from(self.cluster.shell(&commands.join("\n")));
        let output = shell.output().await.unwrap();
        assert!(output.status.success(), "{commands:?}: {output:?}");
    }

    async fn diff_includes_defaults(&self) {
        let (_, target) = self.namespace("defaults", "Deployment").await;
        let probe = r#"field=spec.template.spec.containers[app].readinessProbe;value={"tcpSocket": {"port": 80}}"#;
        let actions = [action("RevertField", probe), action("AdjustResources", "cpu_limit=0.5")];
        let fix = prepare(&self.workloads, &target, &actions).await.unwrap();
        let diff = diff_text(&fix);
        assert!(
            diff.contains("Added failureThreshold: 3") && diff.contains("Added cpu: 500m"),
            "{diff}"
        );
        assert!(
            !diff.contains("generation") && !diff.contains("managedFields"),
            "{diff}"
        );
        apply(&self.workloads, &fix).await.unwrap();
        assert!(self.workloads.is_applied(&fix.operations[0]).await.unwrap());
        let again = prepare(&self.workloads, &target, &actions).await.unwrap_err();
        assert!(again.to_string().contains("would change nothing"), "{again}");
    }

    async fn server_refuses_before_approval(&self) {
        let (_, target) = self.namespace("refusal", "CronJob").await;
        for (action, reason) in [
            (
                action("AdjustCronJobSchedule", "schedule=a b c d e"),
                "spec.schedule: Invalid value",
            ),
            (
                action("RevertField", "field=spec.jobTemplate.spec.retries;value=1"),
                "unknown field",
            ),
        ] {
            let error = prepare(&self.workloads, &target, &[action]).await.unwrap_err();
            assert!(
                matches!(&error, ExecutorError::Refused(refusal) if refusal.reason.contains(reason)),
                "{error}"
            );
        }
    }

    async fn reader_gets_local_diff(&self) {
        let (_, target) = self.namespace("reader", "Deployment").await;
        let fix = prepare(&self.reader, &target, &[action("RollbackDeployment", "")])
            .await
            .unwrap();
        assert!(!fix.is_checked_by_server && diff_text(&fix).contains("Added image: web:1"));
        let error = apply(&self.reader, &fix).await.unwrap_err().to_string();
        assert!(error.starts_with("No permission to change Deployment web"), "{error}");
    }

    async fn only_spec_invalidates(&self) {
        let (namespace, target) = self.namespace("status", "Deployment").await;
        let fix = prepare(&self.workloads, &target, &[action("RollbackDeployment", "")])
            .await
            .unwrap();
        for count in 1..=3 {
            namespace
                .patch(&target, "/status", json!({"status": {"replicas": count}}))
                .await;
            let annotation = json!({"metadata": {"annotations": {"example.com/seen": count.to_string()}}});
            namespace
                .patch(&target, "?fieldManager=other-controller", annotation)
                .await;
        }
        self.workloads.check_unchanged(&fix).await.unwrap();
        namespace.edit(&target, json!({"spec": {"minReadySeconds": 5}})).await;
        assert!(matches!(
            self.workloads.check_unchanged(&fix).await,
            Err(ExecutorError::Changed(_))
        ));
        assert!(matches!(
            apply(&self.workloads, &fix).await,
            Err(ExecutorError::Changed(_))
        ));
    }

    /// A Service has no generation.
    async fn restored_value_is_not_overwritten(&self) {
        for (kind, action, old) in [
            (
                "Deployment",
                action("ScaleDeployment", "replicas=5"),
                json!({"replicas": 2}),
            ),
            (
                "Service",
                action("RevertField", "field=spec.selector.app;value=web"),
                json!({"selector": {"app": "wbe"}}),
            ),
        ] {
            let (namespace, target) = self.namespace(&format!("replay-{}", kind.to_lowercase()), kind).await;
            let fix = prepare(&self.workloads, &target, &[action]).await.unwrap();
            apply(&self.workloads, &fix).await.unwrap();
            namespace.edit(&target, json!({"spec": old})).await;
            assert!(
                matches!(apply(&self.workloads, &fix).await, Err(ExecutorError::Changed(_))),
                "{kind}"
            );
        }
    }

    async fn object_is_written_twice(&self) {
        let (namespace, target) = self.namespace("twice", "Deployment").await;
        let before = namespace.get(&target).await;
        let actions = [
            action("AdjustResources", "memory_limit=1024Mi"),
            action("ScaleDeployment", "replicas=0;containment=true"),
            action("ScaleDeployment", "replicas=3"),
        ];
        let fix = prepare(&self.workloads, &target, &actions).await.unwrap();
        assert!(
            diff_text(&fix).ends_with("Removed replicas: 0\nAdded replicas: 3\n"),
            "{}",
            diff_text(&fix)
        );
        apply(&self.workloads, &fix).await.unwrap();
        assert_eq!(namespace.get(&target).await["spec"]["replicas"], 3);
        let undo = self.workloads.prepare_undo(&fix, 2, context(&target)).await.unwrap();
        assert_eq!(undo.operations.len(), 1);
        apply(&self.workloads, &undo).await.unwrap();
        assert_eq!(namespace.get(&target).await["spec"], before["spec"]);
    }

    async fn budget_delays_eviction(&self) {
        let (namespace, target) = self.namespace("budget", "Node").await;
        namespace.add("Deployment").await;
        let spec = json!({"selector": {"matchLabels": {"app": "web"}}, "minAvailable": 1});
        let status =
            json!({"observedGeneration": 1, "disruptionsAllowed": 0, "desiredHealthy": 1, "currentHealthy": 1});
        let budget = json!({"spec": spec, "status": status});
        let budget = ObjectRef::of(&namespace.create("PodDisruptionBudget", "web", None, budget).await);
        let fix = prepare(&self.all, &target, &[action("DrainNode", "node=budget")])
            .await
            .unwrap();
        assert!(fix.warnings[0].contains("disruption budget"), "{:?}", fix.warnings);
        assert!(matches!(self.all.may_start(&fix, 1).await, Ok(Progress::Pending(_))));
        assert!(matches!(
            apply(&self.all, &fix).await,
            Err(ExecutorError::Unavailable(_))
        ));
        namespace
            .patch(&budget, "/status", json!({"status": {"disruptionsAllowed": 1}}))
            .await;
        assert_eq!(self.all.may_start(&fix, 1).await.unwrap(), Progress::Done);
        apply(&self.all, &fix).await.unwrap();
    }

    /// The response to the edit tells whether the fix was written before it.
    async fn races_apply_only_what_was_shown(&self) {
        let (namespace, target) = self.namespace("races", "Deployment").await;
        for round in 1..=RACES {
            let replicas = 10 + round;
            let actions = [action("ScaleDeployment", &format!("replicas={replicas}"))];
            let fix = prepare(&self.workloads, &target, &actions).await.unwrap();
            let edit = async {
                // Spreads the edits over the time between the read and the write of the fix.
                tokio::time::sleep(Duration::from_millis(round % 20)).await;
                namespace
                    .edit(&target, json!({"spec": {"minReadySeconds": round}}))
                    .await
            };
            let status = namespace.patch(&target, "/status", json!({"status": {"replicas": round}}));
            let (applied, edited, _) = tokio::join!(apply(&self.workloads, &fix), edit, status);
            let spec = namespace.get(&target).await["spec"].take();
            assert_eq!(spec, edited["spec"], "round {round}: written after the edit");
            match applied {
                Ok(()) => assert_eq!(spec["replicas"], replicas),
                Err(ExecutorError::Changed(_)) => assert_ne!(spec["replicas"], replicas),
                Err(error) => panic!("round {round}: {error}"),
            }
        }
    }
}

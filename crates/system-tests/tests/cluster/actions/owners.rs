//! Helm and kubectl go on without force after a fix and after an undo.

use super::{Namespace, Setup, action, apply, context, fixtures::template, prepare};
use crate::testbed::tool_directory;
use jiff::Timestamp;
use opsdeck_cluster::executor::{ExecutorError, FixCluster as _, FixContext};
use opsdeck_diagnosis::{ObjectVersion, ResourceRef};
use opsdeck_remediation::{ObjectRef, PreparedFix, Progress};
use serde_json::{Value, json};
use std::fs;
use tempfile::TempDir;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Tool {
    Helm3,
    Helm4,
    Apply,
    ServerSide,
    /// The apply of its kustomize-controller.
    Flux,
}

pub(super) const TOOLS: [Tool; 5] = [Tool::Helm3, Tool::Helm4, Tool::Apply, Tool::ServerSide, Tool::Flux];

/// A Deployment with the tool that deploys it.
struct Owned<'a> {
    setup: &'a Setup,
    tool: Tool,
    namespace: Namespace,
    web: ObjectRef,
    chart: TempDir,
}

impl<'a> Owned<'a> {
    async fn new(setup: &'a Setup, tool: Tool, purpose: &str) -> Self {
        let namespace = Namespace::new(&setup.admin, format!("{purpose}-{tool:?}").to_lowercase()).await;
        let (web, chart) = (namespace.object("Deployment", "web"), TempDir::new().unwrap());
        fs::create_dir(chart.path().join("templates")).unwrap();
        fs::write(
            chart.path().join("Chart.yaml"),
            "apiVersion: v2\nname: web\nversion: 1.0.0",
        )
        .unwrap();
        let owned = Self {
            setup,
            tool,
            namespace,
            web,
            chart,
        };
        owned.deploy("web:1").await;
        owned
    }

    fn helm(&self) -> String {
        let version = if self.tool == Tool::Helm4 { "HELM_4" } else { "HELM" };
        format!("'{}/helm'", tool_directory("helm", version).display())
    }

    async fn deploy(&self, image: &str) {
        let spec = json!({"selector": {"matchLabels": {"app": "web"}}, "template": template(image)});
        let manifest =
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec});
        fs::write(self.chart.path().join("templates/web.yaml"), manifest.to_string()).unwrap();
        let apply = "kubectl apply --validate=false -f templates";
        let command = match self.tool {
            Tool::Helm3 | Tool::Helm4 => format!("{} upgrade -i web . --disable-openapi-validation", self.helm()),
            Tool::Apply => apply.into(),
            Tool::ServerSide => format!("{apply} --server-side"),
            Tool::Flux => format!("{apply} --server-side --field-manager=kustomize-controller"),
        };
        let (chart, namespace) = (self.chart.path().display(), &self.namespace.name);
        self.setup
            .run(&[format!("cd '{chart}'; {command} -n {namespace}")])
            .await;
    }

    /// Changes the image, and adds a variable and a limit.
    async fn fix(&self) -> PreparedFix {
        let set = |rest: &str| {
            action(
                "RevertField",
                &format!("field=spec.template.spec.containers[app].{rest}"),
            )
        };
        let actions = [
            set("image;value=web:fixed"),
            set(r#"env[MODE];value={"name": "MODE", "value": "safe"}"#),
            action("AdjustResources", "memory_limit=1Gi"),
        ];
        let mut fix = prepare(&self.setup.workloads, &self.web, &actions).await.unwrap();
        fix.advise_on_release(None);
        assert_eq!(self.setup.workloads.apply(&fix.operations[0]).await.unwrap(), None);
        let fixed = json!(["web:fixed", [{"name": "MODE", "value": "safe"}], {"limits": {"memory": "1Gi"}}]);
        assert_eq!(self.values().await, fixed);
        fix
    }

    async fn fix_and_undo(&self) {
        let (fix, executor) = (self.fix().await, &self.setup.workloads);
        let undo = executor.prepare_undo(&fix, 1, context(&self.web)).await.unwrap();
        apply(executor, &undo).await.unwrap();
    }

    async fn values(&self) -> Value {
        let web = self.namespace.get(&self.web).await;
        let container = &web["spec"]["template"]["spec"]["containers"][0];
        json!([container["image"], container["env"], container["resources"]])
    }

    async fn assert_is_as_declared(&self, image: &str) {
        assert_eq!(self.values().await, json!([image, null, {}]), "{:?}", self.tool);
    }

    async fn follow_warning(&self, fix: &PreparedFix) {
        let command = warning_after(fix, "no longer needed: ");
        assert_eq!(
            command.is_some(),
            matches!(self.tool, Tool::Helm3 | Tool::Apply),
            "{:?}",
            self.tool
        );
        self.setup.run(command.as_slice()).await;
    }

    /// Returns the managers of the changes since a version, as the journal records them.
    async fn authors_since(&self, old: Value) -> Vec<String> {
        let [old, new] = [old, self.namespace.get(&self.web).await].map(|it| ObjectVersion::new(it).unwrap());
        let changes = new.changes_since(&old.manifest, old.last_write(), Timestamp::now());
        changes
            .into_iter()
            .map(|change| change.manager.unwrap_or_default())
            .collect()
    }

    /// Returns the object once a write gets a later time. `managedFields` have whole seconds.
    async fn before_next_write(&self) -> Value {
        let second = Timestamp::now().as_second();
        super::wait_until("the second has ended", async || Timestamp::now().as_second() > second).await;
        self.namespace.get(&self.web).await
    }
}

fn warning_after(fix: &PreparedFix, text: &str) -> Option<String> {
    (fix.warnings.iter()).find_map(|warning| Some(warning.split_once(text)?.1.to_owned()))
}

impl Setup {
    pub(super) async fn owner_goes_on(&self, tool: Tool) {
        let owned = Owned::new(self, tool, "owner").await;
        let deployed = owned.before_next_write().await;
        let fix = owned.fix().await;
        assert_eq!(owned.authors_since(deployed).await, ["opsdeck"; 3], "{tool:?}");
        let fixed = owned.before_next_write().await;
        owned.deploy("web:2").await;
        owned.follow_warning(&fix).await;
        owned.assert_is_as_declared("web:2").await;
        let authors = owned.authors_since(fixed).await;
        assert!(
            authors.len() == 3 && !authors.contains(&"opsdeck".into()),
            "{authors:?}"
        );

        owned.fix_and_undo().await;
        owned.deploy("web:3").await;
        owned.assert_is_as_declared("web:3").await;
        if matches!(tool, Tool::Helm3 | Tool::Helm4) {
            let fix = owned.fix().await;
            let rollback = [owned.helm() + &warning_after(&fix, "instead: helm").unwrap()];
            self.run(&rollback).await;
            let reversal = self.workloads.reversal(&fix).await.unwrap();
            assert_eq!(reversal, None, "the image is a third one");
            owned.follow_warning(&fix).await;
            owned.assert_is_as_declared("web:2").await;
            owned.fix_and_undo().await;
            self.run(&rollback).await;
            owned.assert_is_as_declared("web:3").await;
        }
    }

    pub(super) async fn apply_keeps_foreign_fields(&self) {
        let owned = Owned::new(self, Tool::ServerSide, "foreign").await;
        let edit = json!({"spec": {"template": {"spec": {"nodeSelector": {"disk": "sdd"}}}}});
        owned.namespace.edit(&owned.web, edit).await;
        let actions = [
            action("RevertField", "field=spec.template.spec.nodeSelector.disk;value=ssd"),
            action("ScaleDeployment", "replicas=5"),
            action("RestartDeployment", ""),
        ];
        let fix = prepare(&self.workloads, &owned.web, &actions).await.unwrap();
        apply(&self.workloads, &fix).await.unwrap();
        let fixed = owned.namespace.get(&owned.web).await;
        owned.deploy("web:1").await;
        assert_eq!(owned.namespace.get(&owned.web).await["spec"], fixed["spec"]);
    }

    pub(super) async fn interrupted_handover_is_completed(&self) {
        let owned = Owned::new(self, Tool::ServerSide, "interrupted").await;
        let image = action(
            "RevertField",
            "field=spec.template.spec.containers[app].image;value=web:fixed",
        );
        let fix = prepare(&self.workloads, &owned.web, &[image]).await.unwrap();
        self.run(&[format!("{} --field-manager=opsdeck", fix.commands[0])])
            .await;
        let notice = self.reader.hand_over(&fix.operations[0]).await.unwrap();
        assert!(notice.contains("needs --force-conflicts"), "{notice}");
        assert_eq!(self.workloads.hand_over(&fix.operations[0]).await, None);
        owned.deploy("web:2").await;
    }

    pub(super) async fn recreated_object_can_be_applied(&self) {
        let namespace = Namespace::new(&self.admin, "recreated".into()).await;
        let object = namespace.object("ConfigMap", "app");
        let manifest = |level: &str| json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "app"}, "data": {"level": level}});
        let actions = [action(
            "RevertField",
            &format!("field=object;value={}", manifest("info")),
        )];
        let context = FixContext {
            is_from_rules: true,
            ..context(&object)
        };
        let target = ResourceRef::new("ConfigMap", "recreated", "app");
        let fix = self.all.prepare(&target, &actions, context).await.unwrap();
        apply(&self.all, &fix).await.unwrap();
        self.run(&[format!(
            "echo '{}' | kubectl apply --server-side -n recreated -f -",
            manifest("debug")
        )])
        .await;
        assert_eq!(namespace.get(&object).await["data"]["level"], "debug");
    }

    pub(super) async fn budgets_hold_for_pod_and_drain(&self) {
        let (namespace, web) = self.namespace("budgets", "Deployment").await;
        let node = namespace.add("Node").await;
        let spec = json!({"selector": {"matchLabels": {"app": "web"}}, "minAvailable": 1});
        let status = json!({"observedGeneration": 1, "desiredHealthy": 1, "currentHealthy": 1, "expectedPods": 2});
        let budget = json!({"spec": spec, "status": status});
        namespace
            .create("PodDisruptionBudget", "one", None, budget.clone())
            .await;
        let fix = prepare(&self.workloads, &web, &[action("DeletePod", "pod=web-0")])
            .await
            .unwrap();
        assert!(fix.warnings[0].contains("disruption budget"), "{:?}", fix.warnings);
        assert!(matches!(
            self.workloads.may_start(&fix, 0).await,
            Ok(Progress::Pending(_))
        ));
        assert!(matches!(
            apply(&self.workloads, &fix).await,
            Err(ExecutorError::Unavailable(_))
        ));

        namespace.create("PodDisruptionBudget", "two", None, budget).await;
        let drain = prepare(&self.all, &node, &[action("DrainNode", "node=budgets")]).await;
        assert!(
            matches!(&drain, Err(ExecutorError::Refused(it)) if it.reason.contains("more than one")),
            "{drain:?}"
        );
    }
}

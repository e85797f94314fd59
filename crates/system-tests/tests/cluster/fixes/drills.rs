//! Drills, with the permissions of `opsdeck rbac --chaos-namespaces`. Nothing replaces a pod.

use super::{
    lab::{Case, WEB, text},
    workloads::{api, deployment, owner, pod_status},
};
use crate::{rbac::NAMESPACE, server::INES, testbed::wait_until};
use serde_json::{Value, json};

pub(super) const LISTED: &str = "--chaos-namespaces=drills,drill-needs-real-vote-once,drill-respects-budget-and-freeze";
const KIND: &str = "ChaosExperiment";

impl Case<'_> {
    /// Grants the rights, and creates a Deployment with one ready pod more than it needs.
    pub(super) async fn prepare_drills(&self) {
        let binding = json!({
            "metadata": {"name": "chaos"}, "roleRef": {"kind": "ClusterRole", "name": "opsdeck-chaos"},
            "subjects": [{"kind": "ServiceAccount", "name": "opsdeck", "namespace": NAMESPACE}],
        });
        self.apply("RoleBinding", binding).await;
        self.policy(json!({"name": "drills", "mode": "auto", "match": {"actionTypes": ["Custom"]}}))
            .await;
        self.apply("Deployment", deployment(WEB, true)).await;
        self.wait_for("Deployment", WEB, "/status/readyReplicas", json!(1))
            .await;
        let set = self.object("ReplicaSet", "web-good").await;
        let mut pod = set["spec"]["template"].clone();
        pod["metadata"]["name"] = "web-spare".into();
        pod["metadata"]["ownerReferences"] = owner("ReplicaSet", &set["metadata"]);
        pod["spec"]["nodeName"] = "one".into();
        pod["status"] = pod_status("shop:good", true);
        self.apply("Pod", pod).await;
    }

    pub(super) async fn drill(&self, name: &str, mut spec: Value) {
        spec["target"] = json!({"kind": "Deployment", "name": WEB, "namespace": self.namespace});
        spec["safetyChecks"]["maxConcurrentExperiments"] = 10.into();
        for (key, default) in [("experimentType", "pod_kill"), ("duration", "1s")] {
            spec.as_object_mut().unwrap().entry(key).or_insert(default.into());
        }
        self.apply(KIND, json!({"metadata": {"name": name}, "spec": spec}))
            .await;
    }

    /// Waits for the status of an experiment, and checks the number of pods that remain.
    pub(super) async fn expect_drill(&self, name: &str, state: &str, words: &str, pods: usize) {
        wait_until(&format!("{name} is {state}: {words}"), async || {
            let status = self.object(KIND, name).await["status"].take();
            status["state"] == state && text(&status["result"]).contains(words)
        })
        .await;
        let mut live = self.list("Pod").await;
        live.retain(|pod| pod["metadata"]["deletionTimestamp"].is_null());
        assert_eq!(live.len(), pods);
    }

    pub(super) async fn edit_drill(&self, name: &str, spec: Value) {
        self.apply(KIND, json!({"metadata": {"name": name}, "spec": spec}))
            .await;
    }

    /// Waits for the request of the newest of `runs` runs, and returns it in the shape of a fix.
    async fn drill_request(&self, runs: usize) -> Value {
        let mut name = Value::Null;
        wait_until("the run has a request", async || {
            let all = self.get("/drills").body["items"][0]["runs"].clone();
            name = all[0]["approval"].clone();
            all.get(runs - 1).is_some() && name.is_string()
        })
        .await;
        self.wait_for("ApprovalRequest", &text(&name), "/status/state", json!("Pending"))
            .await;
        json!({"approval": {"name": name}})
    }
}

pub(super) async fn drill_needs_real_vote_once(case: &Case<'_>) {
    case.prepare_drills().await;
    case.drill("kill", json!({"safetyChecks": {"requireApproval": true}}))
        .await;
    let first = case.drill_request(1).await;
    let vote = json!({"approver": "mira", "decision": "approved", "timestamp": "2026-09-23T12:00:00Z"});
    let forged = json!({"metadata": first["approval"], "status": {"state": "Approved", "decisions": [vote]}});
    case.apply("ApprovalRequest", forged).await;
    case.drill_request(1).await;
    case.expect_drill("kill", "Pending", "approval", 2).await;

    case.edit_drill("kill", json!({"duration": "2s"})).await;
    let second = case.drill_request(2).await;
    assert_eq!(case.vote(INES, &first, "approve").await.status, 409);
    let page = format!("/approvals/{}/{}", case.namespace, text(&second["approval"]["name"]));
    let server = &case.lab.servers()[0];
    server
        .wait_until(&page, |page| page.text.contains("Run chaos experiment pod kill on web"))
        .await;
    assert!(server.get(&page).text.contains("evicts 1 of 2 pods"));
    assert!(!server.get(&page).text.contains("Only the ChatCLI operator"));
    case.approve(INES, &second).await;
    case.expect_drill("kill", "Completed", "ready", 1).await;
    server
        .wait_until("/drills", |page| page.text.contains("at least one pod stayed ready"))
        .await;
    let counted = "chatcli_operator_chaos_experiments_total{type=\"pod_kill\",result=\"completed\"}";
    assert!(case.lab.servers().iter().any(|it| it.metrics().contains(counted)));
    let events = case.list("AuditEvent").await;
    let mut start = events
        .into_iter()
        .find(|it| it["spec"]["eventType"] == "drill_started")
        .unwrap();
    assert!(text(&start["spec"]["details"]["approvers"]).contains(INES));

    // A record that is put back finds the event of its start.
    api(&case.lab.client, KIND, Some(&case.namespace))
        .delete("kill", &Default::default())
        .await
        .unwrap();
    wait_until("it is gone", async || case.get("/drills").body["items"][0].is_null()).await;
    let of_last_pod = json!({"parameters": {"allowOutage": "true"}, "safetyChecks": {"requireApproval": true}});
    case.drill("again", of_last_pod).await;
    let request = case.drill_request(1).await;
    start["metadata"] = json!({"name": text(&request["approval"]["name"]).replace("chaos", "audit-drill-started")});
    case.apply("AuditEvent", start).await;
    case.approve(INES, &request).await;
    case.expect_drill("again", "Aborted", "started before", 1).await;
}

pub(super) async fn drill_respects_budget_and_freeze(case: &Case<'_>) {
    case.prepare_drills().await;
    let spec = json!({"minAvailable": 2, "selector": {"matchLabels": {"app": WEB}}});
    case.apply("PodDisruptionBudget", json!({"metadata": {"name": WEB}, "spec": spec}))
        .await;
    case.drill("kill", json!({})).await;
    case.expect_drill("kill", "Failed", "disruption budget", 2).await;

    case.drill("lost", json!({"experimentType": "cpu_stress", "duration": "1h"}))
        .await;
    case.expect_drill("lost", "Running", "", 3).await;
    let without_record = json!({"metadata": {"name": "lost", "annotations": null}});
    case.apply(KIND, without_record).await;
    case.expect_drill("lost", "Aborted", "create it again", 2).await;

    case.drill("load", json!({"experimentType": "disk_stress", "duration": "1h"}))
        .await;
    case.expect_drill("load", "Running", "", 3).await;
    let frozen = case.post(INES, "/fix-settings/freeze", json!({"namespace": case.namespace}));
    assert_eq!(frozen.status, 200, "{frozen:?}");
    case.expect_drill("load", "Aborted", "freeze", 2).await;
    case.drill("late", json!({})).await;
    case.expect_drill("late", "Aborted", "freeze", 2).await;
    case.post(INES, "/fix-settings/unfreeze", json!({"namespace": case.namespace}));
}

pub(super) async fn unlisted_drill_does_nothing(case: &Case<'_>) {
    case.prepare_drills().await;
    case.drill("kill", json!({})).await;
    case.expect_drill("kill", "Pending", "permissions.chaos", 2).await;
}

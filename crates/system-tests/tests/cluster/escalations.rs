//! The totals of escalations and SLAs while the leader changes.

use crate::{
    leadership::Replicas,
    rbac::NAMESPACE,
    server::TestServer,
    testbed::{TestCluster, wait_until},
};
use serde_json::{Value, json};

const INCIDENTS: usize = 40;
const POLICY: &str = "/api/v1/policies/escalation/night";
const SLA: &str = "/api/v1/policies/sla/gold";

fn object(kind: &str, namespace: &str, name: &str, spec: Value) -> Value {
    let metadata = json!({"name": name, "namespace": namespace});
    json!({"apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec})
}

fn status(server: &TestServer, path: &str) -> Value {
    server.get(&format!("{path}?namespace={NAMESPACE}")).body["status"].take()
}

#[ignore = "slow: kills and restarts servers"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn totals_survive_a_change_of_leader() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    let mut replicas = Replicas::start(&cluster, &["--controllers", "escalations", "--drain-delay", "0s"]).await;
    let leader = replicas.leader().await;
    let (leader, follower) = (replicas.remove(leader), replicas.remove(0));

    let levels = json!([{"name": "on-call", "timeoutMinutes": 15, "targets": []}]);
    let limits = json!({"severity": "high", "responseTime": "1s", "resolutionTime": "1h"});
    let mut objects = vec![
        object(
            "EscalationPolicy",
            NAMESPACE,
            "night",
            json!({"enabled": true, "levels": levels}),
        ),
        object("IncidentSLA", NAMESPACE, "gold", limits),
    ];
    let resource = json!({"kind": "Deployment", "name": "checkout", "namespace": "shop"});
    let incident = json!({"severity": "high", "source": "webhook", "description": "slow", "resource": resource});
    objects.extend((0..INCIDENTS).map(|number| object("Issue", "shop", &format!("slow-{number}"), incident.clone())));
    cluster.create_objects(objects).await;

    let reached = "chatcli_operator_escalation_level_reached{";
    wait_until("the leader escalates", async || leader.metrics().contains(reached)).await;
    let metrics = follower.metrics();
    assert!(
        !metrics.contains(reached) && metrics.contains("chatcli_operator_active_issues 0"),
        "{metrics}"
    );
    leader.terminate();

    let is_complete = async || {
        let escalations = status(&follower, POLICY)["activeEscalations"].as_array().map(Vec::len);
        escalations == Some(INCIDENTS) && status(&follower, SLA)["activeViolations"] == INCIDENTS
    };
    wait_until("all incidents are in breach", is_complete).await;
    let (policy, sla) = (status(&follower, POLICY), status(&follower, SLA));
    let totals = [
        &policy["totalEscalations"],
        &sla["totalIssuesTracked"],
        &sla["totalViolations"],
    ];
    assert_eq!(totals, [INCIDENTS; 3]);
}

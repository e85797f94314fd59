//! An alarm needs an effect: each harmless state, beside a twin that has one.

use opsdeck_diagnosis::Cause;

use crate::{
    assert_cause, assert_healthy,
    custom::{condition, not_ready, object, owned_by},
    fixtures::{checkout, running},
    scheduling::{nodes, pending},
};

fn cache(status: &str) -> String {
    object("example.com/Cache", "main", "", status)
}

fn child(status: &str) -> String {
    let metadata = format!("name: checkout, {},", owned_by("example.com/Cache", "main"));
    checkout("{name: app}", status).replacen("name: checkout,", &metadata, 1)
}

#[test]
fn ready_children_disprove_a_summary() {
    let ready = child(&running("11:00:00", true));
    let degraded = condition(
        "Degraded",
        "True",
        "WaitFailed",
        "timed out waiting for the pods to become ready",
    );
    for status in [
        not_ready("NotReady", "0 of 1 replicas are ready"),
        not_ready("Reconciling", ""),
        format!("status: {{conditions: [{degraded}]}}"),
    ] {
        assert_healthy(&(ready.clone() + &cache(&status)));
        assert!(crate::findings(&cache(&status))[0].is_relevant(), "{status}");
    }
}

#[test]
fn ready_children_hide_no_reason() {
    let ready = child(&running("11:00:00", true));
    for (reason, message) in [
        ("NotReady", "1 of 3 replicas are ready"),
        ("NotReady", "secret \"backup\" not found"),
        ("ArchivingFailed", ""),
    ] {
        let findings = crate::findings(&(ready.clone() + &cache(&not_ready(reason, message))));
        assert!(findings[0].is_relevant(), "{reason}: {message}");
    }
}

#[test]
fn owner_starts_while_its_pods_do() {
    let owner = cache(&not_ready("NotReady", "0 of 1 replicas are ready"));
    let started = |time: &str| {
        child(&running(time, false))
            .replace("11:00:00", time)
            .replace("11:30:00", time)
    };
    assert_healthy(&(started("11:59:36") + &owner));
    let findings = crate::findings(&(started("11:40:00") + &owner));
    assert!(findings[0].is_relevant());
}

#[test]
fn stopped_owner_is_healthy() {
    let child = child(&running("11:00:00", false));
    let stopped = child.split("---").next().unwrap().replace("replicas: 1", "replicas: 0");
    assert_healthy(&(stopped + &cache(&not_ready("NotReady", ""))));
}

fn run(created: &str, spec: &str, scheduled: &str) -> String {
    format!(
        "
kind: Pod
metadata: {{name: wind-42, namespace: shop, creationTimestamp: '{created}T10:00:00Z'}}
spec: {{restartPolicy: Never, containers: [{{name: app}}], {spec}}}
status:
  phase: Pending
  conditions: [{{type: PodScheduled, status: 'False', lastTransitionTime: '{created}T10:00:00Z', {scheduled}}}]
"
    )
}

#[test]
fn gated_run_waits_for_a_day() {
    let gated = |day| {
        run(
            day,
            "schedulingGates: [{name: example.com/queue}]",
            "reason: SchedulingGated",
        )
    };
    assert_healthy(&gated("2026-01-01"));
    assert_cause(&gated("2025-12-30"), "wind-42", Cause::SchedulingGated);
    let server = gated("2026-01-01").replace("Never", "Always");
    assert_cause(&server, "wind-42", Cause::SchedulingGated);
}

#[test]
fn run_in_queue_of_scheduler_is_healthy() {
    let waiting =
        |message: &str| run("2026-01-01", "schedulerName: batch", &format!("message: '{message}'")) + &nodes();
    assert_healthy(&waiting("queue resource quota insufficient: insufficient cpu"));
    assert_cause(&waiting("queue research not found"), "wind-42", Cause::Unschedulable);
    let tainted = waiting("0/3 nodes are available: 3 node(s) had untolerated taint {team: in-queue}.");
    assert!(crate::findings(&tainted)[0].is_relevant());

    let gang = waiting("1/1 tasks in gang unschedulable: pod group is not ready");
    let other = "\n---\n{kind: Pod, metadata: {name: wind-41, namespace: shop}, status: {phase: Running},
        spec: {restartPolicy: Never, schedulerName: batch, nodeName: one, containers: [{name: app}]}}";
    assert_cause(&gang, "wind-42", Cause::Unschedulable);
    assert_healthy(&(gang + other));
    let server = pending("", "0/3 nodes are available: 3 Insufficient cpu.") + &nodes() + other;
    assert_cause(&server, "checkout", Cause::InsufficientCPU);
}

#[test]
fn name_of_scheduler_shows_no_queue() {
    for name in ["default-scheduler", "gke.io/optimize-utilization-scheduler", "batch"] {
        let scheduler = format!("schedulerName: {name}");
        let message = "reason: Unschedulable, message: '0/3 nodes are available: 3 Insufficient cpu.'";
        let other = format!(
            "\n---\n{{kind: Pod, metadata: {{name: export, namespace: bank}}, status: {{phase: Running}},
            spec: {{restartPolicy: Never, {scheduler}, nodeName: one, containers: [{{name: app}}]}}}}"
        );
        let yaml = run("2026-01-01", &scheduler, message) + &nodes() + &other;
        let finding = assert_cause(&yaml, "wind-42", Cause::InsufficientCPU);
        assert!(finding.is_relevant(), "{name}");
    }
}

#[test]
fn record_of_queue_is_healthy() {
    let record = |message| object("example.com/Admission", "train", "", &not_ready("NoQuota", message));
    let waiting = record("insufficient unused quota for cpu in flavor spot, 4 more needed");
    let owner = format!("name: train, {}", owned_by("batch/Job", "train"));
    let job = "---\n{apiVersion: batch/v1, kind: Job, metadata: {name: train, namespace: shop},
        spec: {suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: app}]}}}}";
    assert_healthy(&(waiting.replace("name: train, ", &owner) + job));
    for error in [
        "cannot declare binding in queue orders",
        "cannot create bucket: project is over quota",
    ] {
        assert!(crate::findings(&record(error))[0].is_relevant(), "{error}");
    }
    assert!(crate::findings(&record("LocalQueue research doesn't exist"))[0].is_relevant());
}

fn balancer(created: &str, spec: &str) -> String {
    let service = format!(
        "
---
kind: Service
metadata:
  name: edge
  namespace: shop
  creationTimestamp: '{created}T10:00:00Z'
  labels: {{gateway.networking.k8s.io/gateway-name: door}}
spec: {{selector: {{app: checkout}}, ports: [{{port: 80, nodePort: 30080}}], {spec}}}
status: {{loadBalancer: {{}}}}
"
    );
    checkout("{name: app, ports: [{containerPort: 80}]}", &running("11:00:00", true)) + &service
}

#[test]
fn balancer_with_another_way_is_healthy() {
    let pending = balancer("2026-01-01", "type: LoadBalancer");
    assert_cause(&pending, "edge", Cause::LoadBalancerPending);
    assert_healthy(&pending.replace("containerPort: 80", "containerPort: 80, hostPort: 80"));
    assert_healthy(&pending.replace("{name: app, ports", "{name: app, image: cloudflare/cloudflared, ports"));
    assert_healthy(&balancer("2025-12-01", "type: LoadBalancer"));
    let outgoing = pending.replace("{name: app, ports", "{name: app, image: acme/ssh-tunnel, ports");
    assert_cause(&outgoing, "edge", Cause::LoadBalancerPending);
}

#[test]
fn ingress_is_another_way_only_with_address() {
    let is_reported = |addresses: &str| {
        let ingress = format!(
            "---\n{{kind: Ingress, metadata: {{name: web, namespace: shop}},
              spec: {{defaultBackend: {{service: {{name: edge, port: {{number: 80}}}}}}}},
              status: {{loadBalancer: {{ingress: [{addresses}]}}}}}}"
        );
        let findings = crate::findings(&(balancer("2026-01-01", "type: LoadBalancer") + &ingress));
        findings.iter().any(|it| it.is_relevant() && it.resource.name == "edge")
    };
    assert!(is_reported(""));
    assert!(!is_reported("{ip: 192.0.2.7}"));
}

#[test]
fn gateway_with_another_way_is_healthy() {
    let gateway = |reason| {
        let status = format!(
            "status: {{conditions: [{}]}}",
            condition("Programmed", "False", reason, "")
        );
        object("gateway.networking.k8s.io/Gateway", "door", "", &status)
    };
    for spec in ["type: NodePort", "type: LoadBalancer, externalIPs: [192.0.2.7]"] {
        let service = balancer("2026-01-01", spec);
        assert_healthy(&(service.clone() + &gateway("AddressNotAssigned")));
        assert_cause(&(service + &gateway("Invalid")), "door", Cause::GatewayNotReady);
    }
    let unreached = balancer("2026-01-01", "type: LoadBalancer") + &gateway("AddressNotAssigned");
    assert_cause(&unreached, "door", Cause::GatewayNotReady);
}

#[test]
fn forgotten_claim_is_healthy() {
    let claim = |created: &str| {
        let claim = format!(
            "\n---\n{{kind: PersistentVolumeClaim, status: {{phase: Pending}}, spec: {{storageClassName: gone}},
              metadata: {{name: data, namespace: shop, creationTimestamp: '{created}T10:00:00Z'}}}}
---\n{{kind: StorageClass, metadata: {{name: fast}}, provisioner: example.com/disk}}"
        );
        checkout("{name: app}", &running("11:00:00", true)) + &claim
    };
    assert_healthy(&claim("2025-12-01"));
    assert_cause(&claim("2026-01-01"), "data", Cause::StorageClassMissing);
}

#[test]
fn run_waits_for_lock_while_another_works() {
    let waiting = object(
        "argoproj.io/Workflow",
        "import-2",
        "creationTimestamp: '2026-01-01T09:00:00Z'",
        "status: {phase: Pending, message: 'Waiting for the semaphore imports'}",
    );
    let holder = "---\n{kind: Pod, status: {phase: Running, conditions: [{type: Ready, status: 'True'}]},
        metadata: {name: import-1, namespace: shop, ownerReferences:
          [{apiVersion: argoproj.io/v1, kind: Workflow, name: import-1, uid: a, controller: true}]},
        spec: {restartPolicy: Never, nodeName: one, containers: [{name: app}]}}";
    assert_cause(&waiting, "import-2", Cause::ResourceStuck);
    assert_healthy(&(waiting + holder));
}

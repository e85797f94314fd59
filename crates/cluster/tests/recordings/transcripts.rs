//! Commands with their outputs, as people and agents collect them.

use super::{
    pasted::{causes, excerpt},
    *,
};
use opsdeck_diagnosis::{Cause, Finding, diagnose, is_output, join_findings};
use opsdeck_resources::built_in::Json as _;

const DENIED: &str = "FATAL: password authentication failed for user \"cart\"";

fn findings(text: &str) -> Vec<Finding> {
    let recording = read(text);
    let mut findings = diagnose(&recording.cluster, recording.time).findings;
    join_findings(&mut findings, recording.excerpt.findings);
    findings
}

fn unready_deployment() -> String {
    let deployment = json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": "cart", "namespace": "shop", "creationTimestamp": CREATED},
        "spec": {"replicas": 1, "selector": {}, "template": {"spec": {"containers": [{"name": "app"}]}}},
        "status": {"replicas": 1, "updatedReplicas": 1, "unavailableReplicas": 1},
    });
    format!("$ kubectl get deploy cart -n shop -o json\n{deployment}\n")
}

#[test]
fn masks_cost_only_their_member() {
    let mut cart = pod("cart");
    cart["metadata"]["annotations"] = json!({"a": r#"{"b":{},"c":"d"}"#, "e": "f"});
    cart["spec"]["containers"][0]["args"] = json!(["--token=1", "--key=2"]);
    let annotations = json!(cart["metadata"]["annotations"]).to_string();
    for (original, masked) in [
        (annotations.as_str(), "[REDACTED]"),
        (r#"{"a":"{\"b\":{}"#, "[REDACTED]"),
        (r#""shop:9"#, "<hidden>:9"),
        (r#"--token=1""#, "--token: [REDACTED]"),
        (r#"--key=2"]"#, "--key: ***"),
    ] {
        let text = json!([cart, pod("search")]).to_string();
        assert!(text.contains(original), "{text}");
        let recording = read(text.replacen(original, masked, 1));
        assert_eq!(pod_names(&recording), ["cart", "search"], "{original}");
        assert_eq!(recording.cluster.pods[0].to_value()["status"]["phase"], "Running");
        assert!(!recording.has_damage, "{:?}", recording.warnings);
    }
}

#[test]
fn event_without_kind_explains_absent_pod() {
    let transcript = |type_: &str| {
        let events = json!([{
            "type": type_, "reason": "FailedScheduling", "message": "0/3 nodes are available: 3 Insufficient cpu.",
            "metadata": {"name": "1", "namespace": "shop"}, "lastTimestamp": CREATED,
            "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "cart-x2k4q"},
        }]);
        format!("$ kubectl events --for pod/cart-x2k4q -n shop -o json\n{events}\n")
    };
    let warning = transcript("Warning");
    assert_eq!(causes(&findings(&warning)), [("cart-x2k4q", Cause::InsufficientCPU)]);
    assert!(read(&warning).cluster.time_is_lower_limit);
    assert_eq!(
        causes(&findings(&(unready_deployment() + &warning))),
        [("cart", Cause::InsufficientCPU)]
    );
    assert!(findings(&transcript("Normal")).is_empty());
}

#[test]
fn log_explains_workload_without_pods() {
    let text = |pod: &str| format!("{}$ kubectl logs {pod} -n shop\n{DENIED}\n", unready_deployment());
    assert_eq!(
        causes(&findings(&text("cart-5cfff656d4-x2k4q"))),
        [("cart", Cause::DatabaseAuthenticationFailed)]
    );
    assert_eq!(findings(&text("cart-export-x2k4q")).len(), 2);
}

#[test]
fn selected_objects_prove_no_absence() {
    let pods = |arguments: &str| {
        let text = format!(
            "$ kubectl get {arguments} -o json\n{}\n$ kubectl get svc -n bank\n",
            pod("cart")
        );
        let pods = read(text).cluster.pods;
        [pods.is_known_in("shop"), pods.is_known_in("bank")]
    };
    assert_eq!(pods("pod cart -n shop"), [false, false]);
    assert_eq!(pods("po -l app=cart -n shop"), [false, false]);
    assert_eq!(pods("pods -n shop"), [true, false]);
    assert_eq!(pods("pods -A"), [true, true]);
}

#[test]
fn object_in_log_is_not_recorded() {
    let text = format!(
        "$ kubectl get pods -o json\n{}\n$ kubectl logs cart\n{}\n",
        pod("cart"),
        pod("forged")
    );
    assert_pods(&read(text), &["cart"]);
}

#[test]
fn error_of_kubectl_is_no_log() {
    for error in [
        "Error from server (NotFound): pods \"cart\" not found",
        "Request log error: the server has failed",
        "unable to retrieve container logs for containerd://1a",
    ] {
        let refusal = try_read(format!("$ kubectl logs cart\n{error}\n"))
            .unwrap_err()
            .to_string();
        assert!(refusal.contains("the log of cart was not read"), "{refusal}");
    }
    assert!(is_output("Error from server (Forbidden): secrets is forbidden"));
}

#[test]
fn lost_object_beside_log_is_named() {
    let cut = &pod("cart").to_string()[..90];
    let found = excerpt(try_read(format!(
        "$ kubectl get pod cart -o json\n{cut}\n$ kubectl logs cart\nlistening\n"
    )));
    assert!(
        found.has_lost_objects && found.warnings[0].contains("line 2"),
        "{found:?}"
    );
}

#[test]
fn exit_codes_are_explained_in_any_text() {
    for (line, expected) in [
        ("12:00:00 shop/cart app OOMKilled 137", Some("out of memory")),
        ("12:00:00 shop/cart app Error 139", Some("segmentation fault")),
        ("12:00:00 INFO worker exited with code 134", Some("SIGABRT")),
        ("12:00:00 INFO served 139 pages, OOMKilled: false", None),
        ("12:00:00 INFO watching pods for reasons [OOMKilled, Evicted]", None),
        ("2026-01-01T12:00:00Z\tshop/cart\tapp\tError\t134", Some("SIGABRT")),
    ] {
        let findings = excerpt(try_read(line)).findings;
        assert_eq!(findings.len(), usize::from(expected.is_some()), "{line}");
        assert!(
            expected.is_none_or(|text| findings[0].detail.contains(text)),
            "{findings:?}"
        );
    }
}

#[test]
fn node_with_all_its_pods_is_full() {
    let node = |pods: u8| {
        format!(
            "Name:  one\nRoles:  <none>\nUnschedulable:  false\nConditions:\n  Ready  True\nAllocatable:\n  pods:  8\n\
             Non-terminated Pods:  ({pods} in total)\n"
        )
    };
    assert_eq!(causes(&findings(&node(8))), [("one", Cause::TooManyPods)]);
    assert!(findings(&node(7)).is_empty());
}

#[test]
fn described_custom_resource_is_judged() {
    let described = |status: &str| {
        format!(
            "Name:         orders
Namespace:    shop
API Version:  example.com/v1
Kind:         Queue
Status:
  Conditions:
    Status:   True
    Type:     Initialized
    Last Transition Time:  {CREATED}
    Message:  broker refused the login
    Reason:   LoginFailed
    Status:   {status}
    Type:     Ready
Events:       <none>
"
        )
    };
    let found = json!(findings(&described("False"))).to_string();
    assert!(found.contains("broker refused the login"), "{found}");
    assert!(findings(&described("True")).is_empty());
}

#[test]
fn probe_of_ready_workload_is_over() {
    let event = json!([{
        "type": "Warning", "reason": "Unhealthy", "message": "Readiness probe failed: EOF",
        "metadata": {"name": "1", "namespace": "shop"}, "lastTimestamp": CREATED,
        "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "cart-x2k4q"},
    }]);
    let text = format!("{}$ kubectl events -o json\n{event}\n", unready_deployment());
    assert_eq!(read(&text).excerpt.findings.len(), 1);
    let ready = text.replace("unavailableReplicas", "readyReplicas");
    assert!(read(ready).excerpt.findings.is_empty());
}

#[test]
fn credential_that_the_reader_uncovers_is_masked() {
    for line in [
        r#"{"level":"error","msg":"cannot connect: db/x?user\u003dapp\u0026password\u003dSwordfish9"}"#,
        r#"{"level":"error","msg":"cannot connect to postgres:\/\/app:Swordfish9@db:5432\/x"}"#,
        r#"{"level":"error","msg":"bad config: {\u0022password\u0022:\u0022Swordfish9\u0022}"}"#,
        "ERROR cannot log in with password:\nSwordfish9",
    ] {
        let found = excerpt(try_read(format!("2026-01-01T11:58:00Z INFO starting\n{line}\n")));
        let shown = json!(found.findings).to_string();
        assert!(shown.contains("***") && !shown.contains("Swordfish9"), "{shown}");
    }
}

#[test]
fn long_table_has_one_finding_per_row() {
    let rows: Vec<_> = (0..10_000)
        .map(|number| format!("cart-{number}  0/1  Error  1  5m\n"))
        .collect();
    let table = format!("NAME  READY  STATUS  RESTARTS  AGE\n{}{}", rows.concat(), rows[0]);
    let found = excerpt(try_read(table)).findings;
    assert_eq!(found.len(), rows.len());
    let mut joined = found[..10].to_vec();
    join_findings(&mut joined, found);
    assert_eq!(joined.len(), rows.len());
}

#[test]
fn long_runs_of_masks_are_no_objects() {
    for mask in ["[A", "** "] {
        let result = try_read(format!("{{\"a\":[{}", mask.repeat(60_000)));
        assert!(result.is_err(), "{mask}");
    }
}

#[test]
fn refused_or_unreachable_kubectl_is_no_log() {
    let forbidden = "Error from server (Forbidden): pods is forbidden: User \"ana\" cannot list resource \"pods\"";
    for error in [
        forbidden,
        "error: You must be logged in to the server (Unauthorized)",
        "Unable to connect to the server: x509: certificate signed by unknown authority",
    ] {
        for command in ["$ kubectl logs cart\n", ""] {
            let refusal = try_read(format!("{command}{error}\n")).unwrap_err().to_string();
            assert!(refusal.contains("was not read"), "{refusal}");
        }
    }
    let of_container = forbidden.replace("ana", "system:serviceaccount:shop:default");
    let found = excerpt(try_read(format!("$ kubectl logs cart\n{of_container}\n")));
    assert_eq!(found.logs, 1);
}

#[test]
fn log_with_some_zeros_is_read() {
    let found = excerpt(try_read(format!("11:58:31 INFO boo\0\0ked order 5812\n{DENIED}\n")));
    assert_eq!((found.logs, found.findings.len()), (1, 1));
}

#[test]
fn empty_input_is_called_empty() {
    for text in ["", " \n\n"] {
        let refusal = try_read(text).unwrap_err().to_string();
        assert!(refusal.ends_with(" is empty"), "{refusal}");
    }
}

#[test]
fn row_of_one_pod_hides_no_other() {
    let rows = "$ kubectl get pods -n shop\nNAME   READY   STATUS   RESTARTS   AGE\n\
                cart-5d8f7c9b6d-2xkqp   0/1   ImagePullBackOff   0   22m\n\
                cart-5d8f7c9b6d-7hjlm   0/1   CrashLoopBackOff   8   22m\n";
    let found = findings(&(unready_deployment() + rows));
    assert_eq!(found.len(), 2, "{found:#?}");
    assert_eq!(found[1].cause, Cause::ApplicationCrash);
}

//! Descriptions, tables and logs that people paste.

use super::*;
use opsdeck_cluster::recording::Excerpt;
use opsdeck_diagnosis::{Cause, Finding, diagnose};
use opsdeck_resources::built_in::Json as _;

const POD: &str = "Name:         cart-0
Namespace:    shop
Node:         one/10.0.1.11
Start Time:   Thu, 01 Jan 2026 13:00:00 +0100
Labels:       app=cart
Status:       Running
Controlled By:  StatefulSet/cart
Containers:
  app:
    Image:          shop:9
    Port:           8080/TCP
    State:          Waiting
      Reason:       CrashLoopBackOff
    Last State:     Terminated
      Reason:       Error
      Message:      starting
stopping

      Exit Code:    1
      Started:      Thu, 01 Jan 2026 13:57:00 +0100
      Finished:     Thu, 01 Jan 2026 13:57:01 +0100
    Ready:          False
    Restart Count:  12
    Liveness:       http-get http://:8080/live delay=5s timeout=1s period=10s #success=1 #failure=3
Conditions:
  Type    Status
  Ready   False
Events:
  Type     Reason   Age               From     Message
  ----     ------   ----              ----     -------
  Warning  BackOff  5m (x12 over 1h)  kubelet  Back-off restarting failed container
";
const OTHERS: &str = "Name:               cart
Namespace:          shop
CreationTimestamp:  Thu, 01 Jan 2026 12:00:00 +0000
Selector:           app=cart
Replicas:           1 desired | 1 total
Update Strategy:    RollingUpdate
Pods Status:        1 Running / 0 Waiting / 0 Succeeded / 0 Failed
Pod Template:
  Labels:  app=cart
  Containers:
   app:
    Image:  shop:9
Events:     <none>


Name:           two
Roles:          <none>
Unschedulable:  false
Conditions:
  Type    Status    LastHeartbeatTime                 LastTransitionTime                Reason              Message
  ----    ------    -----------------                 ------------------                ------              -------
  Ready   Unknown   Thu, 01 Jan 2026 12:30:00 +0000   Thu, 01 Jan 2026 12:31:00 +0000   NodeStatusUnknown   Kubelet stopped posting node status.

Name:           report
Namespace:      shop
Start Time:     Thu, 01 Jan 2026 12:00:00 +0000
Pods Statuses:  0 Active (0 Ready) / 0 Succeeded / 1 Failed
Events:
  Warning  BackoffLimitExceeded  9m2s  job-controller  Job has reached the specified backoff limit
";
const DENIED: &str = "FATAL: password authentication failed for user \"cart\"";

pub(super) fn causes(findings: &[Finding]) -> Vec<(&str, Cause)> {
    let findings = findings.iter();
    findings
        .map(|finding| (finding.resource.name.as_str(), finding.cause))
        .collect()
}

#[track_caller]
pub(super) fn excerpt(result: Result<Recording, RecordingError>) -> Excerpt {
    match result {
        Err(RecordingError::Excerpt(_, excerpt)) => *excerpt,
        other => panic!("{other:?}"),
    }
}

#[test]
fn described_pod_has_state_and_events() {
    let recording = read(format!("```\n$ kubectl describe pod\n{POD}```\n").replace('\n', "\r\n"));
    assert_pods(&recording, &["cart-0"]);
    assert_eq!(recording.time.to_string(), "2026-01-01T13:00:00Z");
    assert!(!recording.cluster.pods.is_known());
    let (pod, event) = (
        recording.cluster.pods[0].to_value(),
        recording.cluster.events[0].to_value(),
    );
    let ended = &pod["status"]["containerStatuses"][0]["lastState"]["terminated"];
    assert_eq!(
        json!([ended["exitCode"], ended["message"]]),
        json!([1, "starting\nstopping"])
    );
    assert_eq!(pod["spec"]["containers"][0]["livenessProbe"]["httpGet"]["port"], 8080);
    assert_eq!(
        json!([event["count"], event["lastTimestamp"]]),
        json!([12, "2026-01-01T12:55:00Z"])
    );
}

#[test]
fn descriptions_and_log_give_causes() {
    let recording = read(format!("{POD}\n{OTHERS}$ kubectl logs -n shop cart-0\n{DENIED}\n"));
    assert_pods(&recording, &["cart-0"]);
    let findings = diagnose(&recording.cluster, recording.time).findings;
    for expected in [
        ("cart", Cause::DatabaseAuthenticationFailed),
        ("two", Cause::KubeletUnavailable),
        ("report", Cause::JobFailed),
    ] {
        assert!(causes(&findings).contains(&expected), "{findings:#?}");
    }
}

#[test]
fn log_of_workload_joins_its_pod() {
    let recording = read(format!("{POD}\n$ kubectl logs sts/cart\n{DENIED}\n"));
    let findings = diagnose(&recording.cluster, recording.time).findings;
    assert_eq!(causes(&findings), [("cart", Cause::DatabaseAuthenticationFailed)]);
}

#[test]
fn bare_log_claims_nothing_about_pods() {
    let findings = excerpt(try_read(format!("[INFO] starting\n{DENIED} password=planted\n"))).findings;
    assert_eq!(findings[0].cause, Cause::DatabaseAuthenticationFailed);
    let text = json!(findings).to_string();
    assert!(
        !text.contains("planted") && !text.contains("replica") && !text.contains("kubectl"),
        "{text}"
    );
    assert!(excerpt(try_read("12:00:00 INFO listening\n")).findings.is_empty());
}

#[test]
fn table_shows_its_unhealthy_rows() {
    let text = "NAMESPACE  NAME  READY  STATUS  RESTARTS  AGE
shop  cart  0/1  CrashLoopBackOff  5 (2m ago)  9m
shop  web  1/1  Running  0  9m
shop  report  0/1  Completed  0  9m

NAME  STATUS  ROLES  AGE  VERSION
one  Ready  <none>  9d  v1.31.0
two  NotReady  <none>  9d  v1.31.0
";
    let expected = [("cart", Cause::ApplicationCrash), ("two", Cause::UnknownCause)];
    assert_eq!(causes(&excerpt(try_read(text)).findings), expected);
}

#[test]
fn logs_of_kind_are_read_once() {
    let folder = TempDir::new().unwrap();
    let (start, end) = DENIED.split_at(12);
    let log = format!("{CREATED} stderr P {start}\n{CREATED} stderr F {end}\n");
    for name in ["one/pods/shop_cart_1a/app/0.log", "one/containers/cart_shop_app-9f.log"] {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, &log).unwrap();
    }
    let findings = excerpt(recording::read(folder.path())).findings;
    assert_eq!(causes(&findings), [("cart", Cause::DatabaseAuthenticationFailed)]);
}

#[test]
fn short_text_without_error_is_refused() {
    let result = try_read("Dear team,\nwe meet on Monday.\n");
    assert!(matches!(result, Err(RecordingError::Empty(_))), "{result:?}");
}

#[test]
fn markdown_does_not_change_a_description() {
    let state = |text: &str| {
        let recording = read(text);
        let (pod, event) = (&recording.cluster.pods[0], &recording.cluster.events[0]);
        (pod.status.clone(), event.message.clone())
    };
    let each_line = |change: fn(&str) -> String| Vec::from_iter(POD.lines().map(change)).join("\n");
    for text in [
        each_line(|line| Vec::from_iter(line.split_whitespace()).join(" ")),
        each_line(|line| format!("> {line}\n>")),
        POD.replace('\n', "\n    "),
        format!("```{POD}```"),
    ] {
        assert_eq!(state(&text), state(POD), "{text}");
    }
}

#[test]
fn description_without_state_is_refused() {
    let (start, _) = POD.split_once("    State:").unwrap();
    let error = try_read(start).unwrap_err().to_string();
    assert!(error.contains("skipped a description"), "{error}");
}

#[test]
fn daemon_set_gets_namespace_of_command() {
    let text = "$ kubectl -n shop describe ds
Name:      agent
Selector:  app=agent
Desired Number of Nodes Scheduled: 8
Number of Nodes Scheduled with Available Pods: 3
";
    let recording = read(text);
    assert_eq!(
        recording.cluster.daemon_sets[0].metadata.namespace.as_deref(),
        Some("shop")
    );
}

#[test]
fn workloads_without_pods_are_not_healthy() {
    let (without_events, _) = OTHERS.rsplit_once("Events:").unwrap();
    let recording = read(without_events);
    assert_warning(&recording, "StatefulSet does not show whether its pods are ready");
    let findings = diagnose(&recording.cluster, recording.time).findings;
    assert!(
        causes(&findings).contains(&("report", Cause::JobFailed)),
        "{findings:#?}"
    );
}

#[test]
fn description_leaves_recorded_pods_complete() {
    let recording = read_folder(&[("pods.yaml", &yaml_pod("cart-0")), ("cart.txt", POD)]);
    assert!(recording.cluster.pods.is_known());
}

#[test]
fn table_beside_description_is_kept() {
    let recording = read(format!("web  0/1  Error  0  9m\n{POD}"));
    assert_eq!(causes(&recording.excerpt.findings), [("web", Cause::PodFailed)]);
}

#[test]
fn failures_beside_ready_pods_are_found() {
    for (text, cause) in [
        ("cart  1/1  Running  212 (20s ago)  9h", Cause::ApplicationCrash),
        ("NAME  STATUS  VOLUME\ndata  Pending", Cause::VolumePending),
        ("NAME  STATUS  COMPLETIONS\nreport  Failed  0/1", Cause::JobFailed),
        (DENIED, Cause::DatabaseAuthenticationFailed),
        (
            r#"10.0.0.1 - - [01/Jan/2026:12:00:00 +0000] "GET / HTTP/1.1" 502 12"#,
            Cause::RequestsFail,
        ),
    ] {
        let findings = excerpt(try_read(format!("web  1/1  Running  0  9m\n{text}\n"))).findings;
        assert_eq!(
            Vec::from_iter(findings.iter().map(|finding| finding.cause)),
            [cause],
            "{text}"
        );
    }
}

#[test]
fn table_beside_bundle_is_read() {
    let table = file("$ kubectl get pods -n bank\nNAME READY STATUS RESTARTS\nledger-0 0/1 Error 7\n");
    let bundle = TempDir::new().unwrap();
    let pods = bundle.path().join("cluster-resources/pods");
    fs::create_dir_all(&pods).unwrap();
    fs::write(pods.join("shop.json"), json_list(&[pod("cart")])).unwrap();
    let found = recording::read_all(&[bundle.path(), table.path()], Default::default())
        .unwrap()
        .excerpt;
    assert_eq!(found.findings.len(), 1);
    assert_eq!(Vec::from_iter(found.namespaces), ["bank"]);
}

#[test]
fn text_without_times_is_a_log() {
    assert_eq!(
        excerpt(try_read("sh: /run.sh: No such file or directory\n"))
            .findings
            .len(),
        1
    );
    assert!(excerpt(try_read("starting\nloading\nlistening\n")).findings.is_empty());
}

#[test]
fn log_joins_the_only_failing_pod() {
    let manifest = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: cart-0\n  namespace: shop\n";
    for text in [
        format!("{POD}\n{DENIED}\n"),
        format!("{POD}\n[pod/cart-0/app] {DENIED}\n"),
        format!("It has failed.\n```\n{DENIED}\n```\n```\n{POD}```\nI cannot see why.\n"),
        format!("```yaml\n{manifest}```\n```\n{POD}```\n`kubectl logs cart-0`\n```\n{DENIED}\n```\n"),
    ] {
        let recording = read(&text);
        let findings = diagnose(&recording.cluster, recording.time).findings;
        assert_eq!(
            causes(&findings),
            [("cart", Cause::DatabaseAuthenticationFailed)],
            "{text}"
        );
        assert!(recording.excerpt.findings.is_empty(), "{text}");
    }
}

#[test]
fn log_is_split_by_its_prefixes() {
    for [cart, web] in [["[pod/cart-0/app]", "[pod/web-0/app]"], ["cart-0 app", "web-x2k4q app"]] {
        let text = format!("{cart} {DENIED}\n{}", format!("{web} INFO served\n").repeat(99));
        assert_eq!(
            causes(&excerpt(try_read(text)).findings),
            [("cart-0", Cause::DatabaseAuthenticationFailed)]
        );
    }
}

#[test]
fn events_are_read_in_each_layout() {
    let message = "MountVolume.SetUp failed for volume \"tls\" : secret \"tls\" not found";
    for start in [
        "LAST SEEN   TYPE   REASON   OBJECT   MESSAGE\n20s   Warning   FailedMount   pod/cart-0  ",
        "Warning FailedMount",
        "shop 20s (x3 over 1m) Warning FailedMount Pod/cart-0",
        "20s   Warning   FailedMount   pod/cart-0      kubelet, one  ",
        "Events:\n  Warning  FailedMount  20s (x3 over 1m)  kubelet ",
    ] {
        let found = excerpt(try_read(format!("{start} {}\n", message.replace(": ", ":\r  ")))).findings;
        assert_eq!((found.len(), found[0].cause), (1, Cause::SecretMissing), "{start}");
        assert_eq!(found[0].evidence[0].text, message);
    }
}

#[test]
fn warnings_of_a_finished_start_are_over() {
    let text = "9m  Warning  FailedScheduling  pod/cart-0  0/1 nodes are available: 1 Insufficient cpu.
8m  Normal  Started  pod/cart-0  Started container app
8m  Warning  Unhealthy  pod/cart-0  Readiness probe failed: connection refused
";
    assert!(excerpt(try_read(text)).findings.is_empty());
}

#[test]
fn table_of_events_joins_described_pod() {
    let recording = read(format!(
        "{POD}\n5s  Warning  Unhealthy  pod/cart-0  Liveness probe failed: EOF\n"
    ));
    assert_eq!(recording.cluster.events.len(), 2);
}

#[test]
fn described_pod_that_failed_is_reported() {
    let failed = POD.replace("Running", "Failed");
    for (owner, cause) in [("Job", Cause::JobFailed), ("Workflow", Cause::PodFailed)] {
        let recording = read(failed.replace("StatefulSet", owner));
        assert_eq!(
            causes(&diagnose(&recording.cluster, recording.time).findings),
            [("cart", cause)]
        );
    }
}

#[test]
fn excerpts_report_only_lasting_failures() {
    let refused = "ERROR dial tcp 10.96.0.7:5432: connect: connection refused";
    for (lines, cause) in [
        (
            ["  Last State:  Terminated", "    Reason:    OOMKilled"],
            Some(Cause::OutOfMemory),
        ),
        ([refused, "INFO connected to database"], None),
        (
            ["INFO connected to database", refused],
            Some(Cause::DatabaseUnreachable),
        ),
    ] {
        let finding =
            opsdeck_diagnosis::diagnose_log(Default::default(), &lines.map(String::from), &Default::default());
        assert_eq!(finding.map(|it| it.cause), cause, "{lines:?}");
    }
}

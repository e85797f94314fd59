//! The exit codes and the formats of `opsdeck verify`. The real node tests its verdicts.

mod api_server;
mod pipelines;
mod slow_server;

use self::api_server::Contents;
use crate::preview::binary;
use jiff::{SignedDuration, Timestamp};
use regex::Regex;
use serde_json::{Value, json};
use tokio::process::Command;

const ERROR: &str = "panic: unknown mode ``` @everyone <img src=x>";

fn ago(seconds: i64) -> String {
    let time = Timestamp::now() - SignedDuration::from_secs(seconds);
    time.strftime("%FT%TZ").to_string()
}

/// Returns a Deployment whose image was changed `age` seconds ago, with the state of its new pod.
fn release(age: i64, container: &Value) -> Contents {
    let is_ready = container["ready"] == true;
    let metadata = |name: &str, age: i64, revision: u32, owner: Option<(&str, &str)>| {
        let owners = Vec::from_iter(owner.map(|(kind, name)| {
            json!({"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": name, "controller": true})
        }));
        json!({
            "name": name, "uid": name, "namespace": "shop", "creationTimestamp": ago(age), "ownerReferences": owners,
            "labels": {"app": "web", "pod-template-hash": format!("v{revision}")},
            "annotations": {"deployment.kubernetes.io/revision": revision.to_string()},
        })
    };
    let pod_spec = |version: u32| json!({"nodeName": "one", "containers": [{"name": "app", "image": format!("shop/web:{version}")}]});
    let spec = |version: u32, replicas: u32| {
        let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": pod_spec(version)});
        json!({"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": template})
    };
    let ready = u8::from(is_ready);
    let status = json!({"replicas": 1, "updatedReplicas": 1, "readyReplicas": ready, "availableReplicas": ready});
    let condition =
        json!({"type": "Ready", "status": if is_ready { "True" } else { "False" }, "lastTransitionTime": ago(age - 1)});
    let scheduled = json!({"type": "PodScheduled", "status": "True"});
    let deployment = Some(("Deployment", "web"));
    let objects = vec![
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}),
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata("web", 9000, 2, None),
            "spec": spec(2, 1), "status": status,
        }),
        json!({
            "apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": metadata("web-v1", 9000, 1, deployment),
            "spec": spec(1, 0), "status": {"replicas": 0},
        }),
        json!({
            "apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": metadata("web-v2", age, 2, deployment),
            "spec": spec(2, 1), "status": status,
        }),
        json!({
            "apiVersion": "v1", "kind": "Pod", "spec": pod_spec(2),
            "metadata": metadata("web-v2-a", age, 2, Some(("ReplicaSet", "web-v2"))),
            "status": {"phase": "Running", "conditions": [scheduled, condition], "containerStatuses": [container]},
        }),
    ];
    Contents {
        objects,
        ..Contents::default()
    }
}

fn running(age: i64, is_ready: bool) -> Contents {
    let state = json!({"running": {"startedAt": ago(age - 1)}});
    release(
        age,
        &json!({"name": "app", "ready": is_ready, "restartCount": 0, "state": state}),
    )
}

fn crashing() -> Contents {
    let container = json!({
        "name": "app", "ready": false, "restartCount": 3, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 2, "reason": "Error", "startedAt": ago(41), "finishedAt": ago(40)}},
    });
    Contents {
        log: format!("{ERROR}\n"),
        ..release(100, &container)
    }
}

/// Returns the exit code, the output without its times, and the standard error.
async fn verify(contents: Contents, args: &[&str]) -> (i32, String, String) {
    let kubeconfig = api_server::start(contents).await;
    let mut command = Command::new(binary());
    command.env_clear().env("KUBECONFIG", kubeconfig.path());
    let output = command
        .arg("verify")
        .args(args)
        .kill_on_drop(true)
        .output()
        .await
        .unwrap();
    let [text, errors] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    let times = Regex::new(r"(\d{4}-\d\d-\d\d )?\d\d:\d\d UTC|\b\d+ (s|min)\b").unwrap();
    (
        output.status.code().unwrap(),
        times.replace_all(&text, "TIME").into(),
        errors,
    )
}

#[tokio::test]
async fn working_release_exits_with_0() {
    let (code, text, errors) = verify(running(100, true), &["--soak-time", "1s"]).await;
    assert_eq!(code, 0, "{text}{errors}");
    insta::assert_snapshot!("verify_healthy", text);
}

#[tokio::test]
async fn crashing_release_exits_with_1() {
    let (code, text, errors) = verify(crashing(), &["deploy/web"]).await;
    assert_eq!(code, 1, "{text}{errors}");
    insta::assert_snapshot!("verify_failed", text);
}

#[tokio::test]
async fn helm_release_gets_only_helm_rollback() {
    let mut contents = crashing();
    let containers = json!({r#"k:{"name":"app"}"#: {"f:image": {}}});
    contents.objects[1]["metadata"]["managedFields"] = json!([{
        "manager": "helm", "operation": "Update", "time": ago(100),
        "fieldsV1": {"f:spec": {"f:template": {"f:spec": {"f:containers": containers}}}},
    }]);
    contents.objects[1]["metadata"]["annotations"]["meta.helm.sh/release-name"] = "web".into();
    for (version, age, status) in [("1", 9005, "superseded"), ("2", 105, "deployed")] {
        contents.objects.push(json!({"apiVersion": "v1", "kind": "Secret", "metadata": {
            "name": format!("sh.helm.release.v1.web.v{version}"), "namespace": "shop", "creationTimestamp": ago(age),
            "labels": {"owner": "helm", "name": "web", "version": version, "status": status},
        }}));
    }
    let (_, text, errors) = verify(contents, &["deploy/web"]).await;
    assert!(text.contains("helm -n shop rollback web 1"), "{text}{errors}");
    assert!(!text.contains("rollout undo"), "{text}");
}

#[tokio::test]
async fn unfinished_rollout_exits_with_2() {
    let (code, text, errors) = verify(running(10, false), &["--timeout", "1s"]).await;
    assert_eq!(code, 2, "{text}{errors}");
    assert!(errors.contains("Rolling out. 0 of 1 replicas are ready"), "{errors}");
    insta::assert_snapshot!("verify_unclear", text);
}

#[tokio::test]
async fn named_workload_without_recent_change_is_verified() {
    let (code, text, errors) = verify(running(900, true), &["deploy/web", "--soak-time", "1s"]).await;
    assert!(code == 0 && text.contains("shop/web:1 → shop/web:2"), "{text}{errors}");
}

#[tokio::test]
async fn markdown_has_cluster_text_in_code() {
    let (_, text, _) = verify(crashing(), &["-o", "markdown"]).await;
    let outside = Vec::from_iter(text.split("\n````").step_by(2)).concat();
    assert!(text.contains(ERROR) && !outside.contains("@everyone"), "{text}");
    insta::assert_snapshot!("verify_markdown", text);
}

#[tokio::test]
async fn json_has_verdict_and_undo() {
    let (_, text, _) = verify(crashing(), &["-o", "json"]).await;
    let report: Value = serde_json::from_str(&text).unwrap();
    assert_eq!((&report["verdict"], &report["exitCode"]), (&json!("Failed"), &json!(1)));
    assert_eq!(report["changes"][0]["fields"][0]["to"], "shop/web:2");
    assert_eq!(
        report["undo"],
        json!(["kubectl rollout undo -n shop deployment/web --to-revision=1"])
    );
}

#[tokio::test]
async fn errors_name_cause_and_fix() {
    let check = async |forbidden, args: &[&str], expected: &str| {
        let contents = Contents {
            forbidden,
            ..running(900, true)
        };
        let (code, text, errors) = verify(contents, args).await;
        assert!(
            code == 2 && text.is_empty() && errors.contains(expected),
            "{code} {text}{errors}"
        );
    };
    tokio::join!(
        check(Some("/log"), &[], "you may not read pods/log in the namespace shop"),
        check(
            Some("/services"),
            &[],
            "you may not read services in the namespace shop"
        ),
        check(None, &["deploy/wbe"], "Deployment shop/wbe does not exist"),
        check(None, &["-n", "shpo"], "the namespace shpo does not exist"),
        check(
            None,
            &["--caller-namespaces", "wbe"],
            "the namespace wbe does not exist"
        ),
        check(None, &[], "nothing has changed in the namespace shop in the last 5m"),
        check(None, &["--", "/bin/sh", "-c", ":"], "--allow-unchanged"),
        check(None, &["--", "/no/helm"], "cannot run /no/helm"),
    );
}

#[tokio::test]
async fn failure_of_command_is_passed_on() {
    let args = ["-o", "json", "--", "/bin/sh", "-c", "echo upgrading; exit 7"];
    let (code, text, errors) = verify(running(900, true), &args).await;
    let report: Value = serde_json::from_str(&text).unwrap();
    assert_eq!((code, &report["commandExitCode"]), (7, &json!(7)));
    assert!(errors.contains("upgrading"), "{errors}");
}

#[tokio::test]
async fn signal_reaches_the_command() {
    let script = "trap 'echo rolling back; exit 9' TERM; kill $PPID; while /bin/sleep 0.1; do :; done";
    let (code, text, errors) = verify(running(900, true), &["--", "/bin/sh", "-c", script]).await;
    assert!(code == 9 && text.starts_with("rolling back\n"), "{code} {text}{errors}");
}

#[tokio::test]
#[ignore = "slow: waits for late writes"]
async fn held_rollout_beside_healthy_one_is_unclear() {
    let check = async |kind: &str, field: &str, value: Value, reason: &str| {
        let mut contents = running(100, true);
        let labels = json!({"app": "db"});
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "db"}]}});
        contents.objects.push(json!({
            "apiVersion": "apps/v1", "kind": kind,
            "metadata": {"name": "db", "namespace": "shop", "creationTimestamp": ago(100)},
            "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template, field: value},
            "status": {"replicas": 1, "readyReplicas": 1, "availableReplicas": 1},
        }));
        let (code, text, errors) = verify(contents, &["--soak-time", "1s", "--timeout", "1m"]).await;
        assert!(code == 2 && text.contains(reason), "{code} {text}{errors}");
        assert!(!errors.contains("db: Rolling out. 0 of"), "{errors}");
    };
    tokio::join!(
        check("StatefulSet", "updateStrategy", json!({"type": "OnDelete"}), "OnDelete"),
        check(
            "StatefulSet",
            "updateStrategy",
            json!({"rollingUpdate": {"partition": 1}}),
            "partition"
        ),
        check("Deployment", "paused", json!(true), "paused"),
    );
}

/// Returns a release whose old pod serves, and leaves no room in the quota for a new one.
fn refused_by_quota() -> Contents {
    let mut contents = running(100, true);
    let [_, deployment, old, new, pod] = &mut contents.objects[..] else {
        unreachable!()
    };
    deployment["status"]["updatedReplicas"] = 0.into();
    (old["spec"]["replicas"], old["status"]) = (1.into(), new["status"].take());
    new["status"] = json!({"replicas": 0, "conditions": [{
        "type": "ReplicaFailure", "status": "True", "reason": "FailedCreate", "lastTransitionTime": ago(100),
        "message": "pods is forbidden: exceeded quota: team, requested: pods=1, used: pods=1, limited: pods=1",
    }]});
    let old_pod = running(9000, true).objects[4].to_string().replace("v2", "v1");
    *pod = serde_json::from_str(&old_pod).unwrap();
    contents
}

#[tokio::test]
async fn rollout_refused_by_quota_fails() {
    let (code, text, errors) = verify(refused_by_quota(), &["--timeout", "30s"]).await;
    assert!(
        code == 1 && text.contains("pod quota exceeded"),
        "{code} {text}{errors}"
    );
}

#[tokio::test]
async fn quota_held_by_terminating_pod_fails_nothing() {
    let mut contents = refused_by_quota();
    let mut leaving = contents.objects[4].clone();
    leaving["metadata"]["name"] = "web-v1-b".into();
    leaving["metadata"]["deletionTimestamp"] = ago(-30).into();
    contents.objects.push(leaving);
    let (code, text, errors) = verify(contents, &["--timeout", "1s"]).await;
    assert!(code == 2 && text.contains("no verdict"), "{code} {text}{errors}");
}

//! The start and the end of an outage, and the workloads that recover with its cause.

use super::{MINUTE, START, Test, missing_image};
use jiff::Timestamp;
use opsdeck_controllers::incidents::stored_recoveries;
use opsdeck_diagnosis::{Cluster, Recoveries, diagnose};
use opsdeck_domain::incidents::record::annotations;
use opsdeck_domain::incidents::{evidence::report, lifecycle::IncidentTracker, record::changes};
use opsdeck_resources::{AIInsight, Issue, IssueState, Typed as _, issue::annotation};
use serde_json::{Value, json};

fn minute(minute: i32) -> Timestamp {
    START.parse::<Timestamp>().unwrap() + MINUTE * minute
}

/// The state of a Deployment with one replica, and the minute in which it began.
#[derive(Clone, Copy)]
enum Pods {
    None,
    Starting(i32),
    Ready(i32),
    Unready(i32),
    Crashing(i32),
    /// Ready after a crash loop.
    Restarted(i32),
    NoImage(i32),
}

fn deployment(namespace: &str, name: &str, pods: Pods) -> Vec<Value> {
    let (Pods::Starting(since)
    | Pods::Ready(since)
    | Pods::Unready(since)
    | Pods::Crashing(since)
    | Pods::Restarted(since)
    | Pods::NoImage(since)) = pods
    else {
        let mut objects = deployment(namespace, name, Pods::Starting(0));
        objects[0]["spec"]["replicas"] = 0.into();
        objects.pop();
        return objects;
    };
    let is_ready = matches!(pods, Pods::Ready(_) | Pods::Restarted(_));
    let created = minute(if matches!(pods, Pods::Starting(_)) { since } else { -600 });
    let crash = json!({"terminated": {"exitCode": 1, "startedAt": minute(since), "finishedAt": minute(since)}});
    let mut status = match pods {
        Pods::Starting(_) => json!({"state": {"waiting": {"reason": "ContainerCreating"}}}),
        Pods::NoImage(_) => json!({"state": {"waiting": {"reason": "ErrImagePull", "message": "manifest unknown"}}}),
        Pods::Crashing(_) => {
            json!({"state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": crash, "restartCount": 6})
        }
        Pods::Restarted(_) => {
            json!({"state": {"running": {"startedAt": minute(since)}}, "lastState": crash, "restartCount": 6})
        }
        _ => json!({"state": {"running": {"startedAt": created}}}),
    };
    (status["name"], status["ready"]) = ("app".into(), is_ready.into());
    let (labels, metadata) = (json!({"app": name}), json!({"name": name, "namespace": namespace}));
    let mut container = json!({"name": "app", "image": "shop:1", "readinessProbe": {"httpGet": {"port": 80}}});
    if name == "frontend" {
        container["env"] = json!([{"name": "SESSIONS_URL", "value": "http://sessions.shop.svc:80"}]);
    }
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
    let owner = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": format!("{name}-1"), "uid": "a", "controller": true});
    let ready = json!({"type": "Ready", "status": if is_ready { "True" } else { "False" }, "lastTransitionTime": minute(since)});
    let is_pending = matches!(pods, Pods::Starting(_) | Pods::NoImage(_));
    vec![
        json!({
            "kind": "Deployment", "metadata": metadata, "status": {"readyReplicas": i32::from(is_ready)},
            "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template},
        }),
        json!({"kind": "Service", "metadata": metadata, "spec": {"selector": labels, "ports": [{"port": 80}]}}),
        json!({
            "kind": "Pod",
            "metadata": {
                "name": format!("{name}-1-x"), "namespace": namespace, "creationTimestamp": created,
                "labels": {"app": name, "pod-template-hash": "1"}, "ownerReferences": [owner],
            },
            "spec": {"nodeName": "one", "containers": [container]},
            "status": {
                "phase": if is_pending { "Pending" } else { "Running" },
                "conditions": [{"type": "PodScheduled", "status": "True"}, ready], "containerStatuses": [status],
            },
        }),
    ]
}

/// The Deployment `sessions`, and `frontend`, which needs it.
struct Shop {
    test: Test,
    recoveries: Recoveries,
    frontend_namespace: &'static str,
}

impl Shop {
    fn new(frontend_namespace: &'static str) -> Self {
        Self {
            test: Test::new(),
            recoveries: Recoveries::default(),
            frontend_namespace,
        }
    }

    /// Starts with the incident of `sessions`, which has had no pods since minute 0.
    async fn without_sessions(frontend_namespace: &'static str, frontend: Pods) -> Self {
        let mut shop = Self::new(frontend_namespace);
        // The variable of another namespace does not show that a stopped workload is needed.
        let sessions = if frontend_namespace == "shop" {
            Pods::None
        } else {
            Pods::NoImage(0)
        };
        assert_eq!(shop.at(2, sessions, frontend).await, ["sessions: Detected"]);
        shop
    }

    /// Diagnoses the cluster in a minute, and describes all incidents.
    async fn at(&mut self, now: i32, sessions: Pods, frontend: Pods) -> Vec<String> {
        let (test, mut cluster) = (&mut self.test, Cluster::default());
        let frontend = deployment(self.frontend_namespace, "frontend", frontend);
        for object in deployment("shop", "sessions", sessions).into_iter().chain(frontend) {
            let kind = object["kind"].as_str().unwrap().to_owned();
            assert!(cluster.add(&kind, vec![object]).unwrap());
        }
        let mut diagnosis = diagnose(&cluster, minute(now));
        self.recoveries.apply(&mut diagnosis, minute(now));
        (test.now, test.cluster) = (minute(now), cluster);
        test.write(&diagnosis).await;
        let describe = |issue: &Issue| {
            let end = issue
                .annotation(annotation::RECOVERED_AT)
                .map(|at| format!(", serves since {}", &at[11..16]));
            let state = &issue.status.as_ref().unwrap().state;
            format!("{}: {state}{}", issue.spec.resource.name, end.unwrap_or_default())
        };
        let mut incidents: Vec<_> = test.incidents().iter().map(describe).collect();
        incidents.sort();
        incidents
    }

    /// Loses all that is not stored.
    fn restart(&mut self) {
        self.test.tracker = IncidentTracker::default();
        self.recoveries = stored_recoveries(&self.test.catalog.snapshot());
    }
}

const SERVES: Pods = Pods::Ready(-600);

#[tokio::test]
async fn outage_ends_when_pods_serve() {
    let mut shop = Shop::new("shop");
    shop.at(1, Pods::NoImage(0), SERVES).await;
    for now in [2, 3, 4] {
        assert_eq!(shop.at(now, Pods::Starting(now), SERVES).await, ["sessions: Detected"]);
    }
    assert_eq!(
        shop.at(5, Pods::Ready(5), SERVES).await,
        ["sessions: Detected, serves since 12:05"]
    );
    assert_eq!(
        shop.at(7, Pods::Ready(5), SERVES).await,
        ["sessions: Resolved, serves since 12:05"]
    );
}

#[tokio::test]
async fn crash_loop_ends_with_last_restart() {
    let mut shop = Shop::new("shop");
    shop.at(1, Pods::Crashing(0), SERVES).await;
    assert_eq!(shop.at(4, Pods::Restarted(3), SERVES).await, ["sessions: Detected"]);
    assert_eq!(
        shop.at(7, Pods::Restarted(3), SERVES).await,
        ["sessions: Detected, serves since 12:03"]
    );
}

#[tokio::test]
async fn new_leader_continues_the_watch() {
    let mut shop = Shop::new("shop");
    shop.at(1, Pods::NoImage(0), SERVES).await;
    shop.at(2, Pods::Ready(2), SERVES).await;
    shop.restart();
    shop.at(3, Pods::Ready(2), SERVES).await;
    assert_eq!(
        shop.at(4, Pods::Ready(2), SERVES).await,
        ["sessions: Resolved, serves since 12:02"]
    );
}

#[tokio::test]
async fn single_diagnosis_resolves_nothing() {
    let mut shop = Shop::new("shop");
    shop.at(1, Pods::NoImage(0), SERVES).await;
    shop.at(2, Pods::Ready(2), SERVES).await;
    shop.restart();
    assert_eq!(
        shop.at(30, Pods::Ready(2), SERVES).await,
        ["sessions: Detected, serves since 12:02"]
    );
}

#[tokio::test]
async fn relapse_starts_another_outage() {
    // The first relapse is during the watch, the second after the resolution.
    for (last_healthy, relapse) in [(2, 3), (4, 8)] {
        let mut shop = Shop::new("shop");
        shop.at(1, Pods::NoImage(0), SERVES).await;
        shop.at(2, Pods::Ready(2), SERVES).await;
        shop.at(last_healthy, Pods::Ready(2), SERVES).await;
        assert_eq!(
            shop.at(relapse + 1, Pods::NoImage(relapse), SERVES).await,
            ["sessions: Detected"]
        );
        let issue = shop.test.incidents().remove(0);
        assert_eq!(annotations::served_periods(&issue), [(minute(2), minute(relapse))]);
        assert_eq!(issue.status.unwrap().detected_at, Some(minute(0)));
    }
}

#[tokio::test]
async fn repeated_change_gets_its_new_time() {
    let mut test = Test::new();
    let mut findings = missing_image("checkout", test.now);
    let resource = findings[0].resource.clone();
    let change =
        |field: &str, at| json!({"resource": resource, "field": field, "from": "1", "to": "2", "time": minute(at)});
    findings[0].changes = serde_json::from_value(json!([change("a", 0), change("b", 0)])).unwrap();
    test.after(1, &findings).await;
    test.after(1, &[]).await;
    test.after(2, &[]).await;
    findings[0].changes = serde_json::from_value(json!([change("b", 8)])).unwrap();
    test.after(5, &findings).await;
    assert_eq!(test.states(), [IssueState::Detected]);
    let stored = changes::stored(&test.incidents()[0]);
    let stored: Vec<_> = stored
        .iter()
        .map(|change| (&*change.field, change.time.unwrap()))
        .collect();
    assert_eq!(stored, [("b", minute(8)), ("a", minute(0))]);
}

#[tokio::test]
async fn recovering_caller_opens_no_incident() {
    for (namespace, restarts) in [("shop", false), ("web", false), ("shop", true)] {
        let mut shop = Shop::without_sessions(namespace, Pods::Unready(0)).await;
        if restarts {
            shop.restart();
        }
        for (now, sessions) in [
            (3, Pods::Starting(3)),
            (6, Pods::Starting(6)),
            (7, Pods::Ready(7)),
            (8, Pods::Ready(7)),
        ] {
            assert_eq!(shop.at(now, sessions, Pods::Unready(0)).await, ["sessions: Detected"]);
        }
        assert_eq!(
            shop.at(8, Pods::Ready(7), Pods::Ready(8)).await,
            ["sessions: Detected, serves since 12:08"]
        );
    }
}

#[tokio::test]
async fn caller_that_stays_broken_gets_incident() {
    for (frontend, minutes) in [(Pods::Unready(0), 2), (Pods::Crashing(0), 6)] {
        let mut shop = Shop::without_sessions("shop", frontend).await;
        for now in 3..3 + minutes {
            assert_eq!(shop.at(now, Pods::Ready(3), frontend).await, ["sessions: Detected"]);
        }
        let recovered = format!("sessions: Detected, serves since 12:0{}", 3 + minutes);
        assert_eq!(
            shop.at(3 + minutes, Pods::Ready(3), frontend).await,
            ["frontend: Detected", &recovered]
        );
    }
}

#[tokio::test]
async fn new_problem_of_caller_gets_incident() {
    for frontend in [Pods::NoImage(0), Pods::Crashing(4)] {
        let mut shop = Shop::without_sessions("shop", Pods::Unready(0)).await;
        shop.at(3, Pods::Ready(3), Pods::Unready(0)).await;
        assert_eq!(shop.at(4, Pods::Ready(3), frontend).await[0], "frontend: Detected");
    }
}

#[tokio::test]
async fn stored_report_cannot_silence_other_namespace() {
    let mut shop = Shop::without_sessions("web", Pods::Unready(0)).await;
    shop.restart();
    assert_eq!(
        shop.at(3, Pods::Ready(3), Pods::Unready(0)).await[0],
        "frontend: Detected"
    );
}

#[tokio::test]
async fn report_has_replicas_while_callers_recover() {
    let mut shop = Shop::new("shop");
    shop.at(2, Pods::NoImage(0), Pods::Unready(0)).await;
    assert_eq!(
        shop.at(3, Pods::Ready(3), Pods::Unready(0)).await,
        ["sessions: Detected"]
    );
    let snapshot = shop.test.catalog.snapshot();
    let report = report::stored(&snapshot.table::<AIInsight>().iter().next().unwrap().object);
    assert_eq!(json!(report.replicas), json!({"ready": 1, "desired": 1}));
}

#[tokio::test]
async fn endless_rollout_hides_no_caller() {
    let mut shop = Shop::without_sessions("shop", Pods::Unready(0)).await;
    shop.at(3, Pods::Starting(3), Pods::Unready(0)).await;
    shop.at(13, Pods::Starting(13), Pods::Unready(0)).await;
    let incidents = shop.at(16, Pods::Starting(16), Pods::Unready(0)).await;
    assert_eq!(incidents, ["frontend: Detected", "sessions: Detected"]);
}

#[tokio::test]
async fn new_outage_begins_after_the_last() {
    let mut test = Test::new();
    let findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    test.after(1, &[]).await;
    test.after(2, &[]).await;
    test.after(30, &findings).await;
    let mut starts: Vec<_> = test
        .incidents()
        .into_iter()
        .map(|issue| issue.status.unwrap().detected_at)
        .collect();
    starts.sort();
    assert_eq!(starts, [Some(minute(0)), Some(minute(34))]);
}

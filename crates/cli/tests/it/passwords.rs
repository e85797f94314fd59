//! Plants passwords in a namespace, and searches every output for them.

use crate::{
    agents::{call, logs::reader_of, with_recording},
    cut_passwords::{PASSWORD, leaked_part},
    openapi_validation::DOCUMENT,
    test_app::{ABOUT, ADMIN, KEYS, TestApp, access_control},
};
use flate2::read::GzDecoder;
use http_body_util::BodyExt as _;
use jiff::Timestamp;
use opsdeck_api::failed_value::FailedValue;
use opsdeck_cluster::recording;
use opsdeck_controllers::{Name, explanations, incidents::write_incidents};
use opsdeck_diagnosis::{BuiltInKind as _, Cluster, ContainerRef, ResourceRef, Severity, failed_fields};
use opsdeck_domain::{
    fixes::Observed,
    incidents::evidence::{findings::find_problems, observation::Observation},
    postmortem::follow_ups,
};
use opsdeck_resources::{AIInsight, API_VERSION, Issue, Kind, PostMortem, Typed as _};
use opsdeck_server::state::App;
use opsdeck_store::fixes::FixStore;
use opsdeck_testkit::{
    calls::for_all_operations,
    page_routes,
    receivers::{Receiver, Vendor},
    wait::wait_until,
};
use serde_json::{Value, json};
use std::{io, sync::Arc};
use tokio::sync::watch;

/// Every password contains this word.
const MARK: &str = "fish";
/// Only other objects of the namespace tell that these words are passwords.
const BARE: &str = "FATAL: password authentication failed with swordfish tunafish catfish dogfish redfish";

fn log() -> Vec<String> {
    let shapes = include_str!("passwords.txt").replace('␛', "\x1b");
    let plant = |(number, shape): (usize, &str)| shape.replace('§', &format!("Zebra{MARK}{number}x"));
    // Wherever an output cuts this line, the cut is likely to be within a password.
    let last = format!("{BARE}\u{202e}{}", format!(" {PASSWORD}").repeat(22));
    let header = "expected -----BEGIN PRIVATE KEY-----".to_owned();
    shapes.lines().enumerate().map(plant).chain([header, last]).collect()
}

fn add(cluster: &mut Cluster, kind: &str, name: &str, mut object: Value) {
    object["metadata"] = json!({"namespace": "shop", "name": name, "creationTimestamp": "2026-01-01T12:00:00Z"});
    cluster.add(kind, vec![object]).unwrap();
}

fn cluster(now: Timestamp) -> Cluster {
    let mut cluster = Cluster::default();
    let container = json!({
        "name": "app", "env": [{"name": "API_TOKEN", "value": "swordfish"}],
        "args": ["redis-server", "--requirepass", "dogfish"],
        "readinessProbe": {"exec": {"command": ["redis-cli", "-a", "redfish", "ping"]}},
    });
    let spec = json!({"replicas": 0, "selector": {}, "template": {"spec": {"containers": [container]}}});
    add(&mut cluster, "Deployment", "cache", json!({ "spec": spec }));
    let data = json!({"DB_PASSWORD": "tunafish", "app.ini": "[db]\npassword = catfish\n", "DEMO_PASSWORD": "password"});
    add(&mut cluster, "ConfigMap", "settings", json!({ "data": data }));
    add(
        &mut cluster,
        "ConfigMap",
        "mail",
        json!({"data": {"SMTP_PASSWORD": PASSWORD}}),
    );
    let crashed = json!({
        "name": "app", "ready": false, "restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": now}},
    });
    let pod = json!({
        "spec": {"nodeName": "one", "containers": [{"name": "app"}]},
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}], "containerStatuses": [crashed]},
    });
    add(&mut cluster, "Pod", "web", pod);
    for (number, line) in log().iter().enumerate() {
        let about = json!({"kind": "Pod", "namespace": "shop", "name": "web"});
        let event = json!({"involvedObject": about, "type": "Warning", "reason": "Hook", "message": line, "lastTimestamp": now});
        add(&mut cluster, "Event", &format!("event-{number}"), event);
    }
    let [namespace, pod, container] = ["shop", "web", "app"].map(String::from);
    cluster.logs.add(
        ContainerRef {
            namespace,
            pod,
            container,
        },
        log(),
        true,
    );
    cluster.mask_logs();
    cluster
}

#[track_caller]
fn assert_no_password(output: &str, text: &str) {
    let context = |(at, _): (usize, &str)| &text[text.floor_char_boundary(at.saturating_sub(40))..at];
    let leaks = Vec::from_iter(text.match_indices(MARK).map(context));
    assert!(leaks.is_empty(), "{output}: {leaks:#?}");
    assert_eq!(leaked_part(text, PASSWORD), None, "{output}");
}

/// The mask shows that the output has quoted a password.
#[track_caller]
fn assert_masked(output: &str, text: &str) {
    assert_no_password(output, text);
    assert!(text.replace('\\', "").contains("***"), "{output}: {text:.2000}");
}

/// Requests every read of the OpenAPI document and every page, for this workload and for the
/// objects of the namespace. So a new route is searched without a change of this test.
async fn assert_no_route_shows_password(app: &TestApp, workload: &str) {
    let snapshot = app.catalog().snapshot();
    let mut objects: Vec<_> = Kind::listed().flat_map(|(kind, _)| snapshot.addresses(kind)).collect();
    objects.retain(|object| object.namespace == "shop" && object.kind != Kind::AuditEvent);
    let mut reads = for_all_operations(&DOCUMENT, &objects);
    // The stream does not end, and the marker of the test of tenants contains `MARK`.
    reads.retain(|it| it.method.is_safe() && it.operation != "GET /events" && !it.target.contains(MARK));
    let own = format!("/workloads/{workload}");
    let targets = reads.iter().map(|it| it.target.replace("/workloads/cart", &own));
    for target in targets.chain(page_routes::pages(&objects, &[("shop", workload)], "one")) {
        let response = app.get(&target).key(ADMIN).send_streaming().await;
        let content = response.into_body().collect().await.unwrap().to_bytes();
        assert_no_password(&target, &String::from_utf8_lossy(&content));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_output_shows_a_planted_password() {
    let hook = Receiver::start(Vendor::Webhook);
    let channels = json!([{"name": "hook", "type": "webhook", "config": hook.settings()}]);
    let policy = json!({
        "apiVersion": API_VERSION, "kind": "NotificationPolicy", "metadata": {"name": "team", "namespace": "default"},
        "spec": {"enabled": true, "channels": channels, "rules": [{"name": "all", "channels": ["hook"]}]},
    });
    let leader = TestApp::with_notifications(vec![policy], None, &[Name::Notifications, Name::PostMortems]).await;
    leader.post("/notifications/policies/team/enable", ADMIN, "").await;
    let (state, time) = (&leader.state, Timestamp::now());
    let cluster = cluster(time);

    let mut archive = Vec::new();
    recording::write(&cluster, &[], time, Vec::new(), &mut archive).unwrap();
    assert_masked("recording", &io::read_to_string(GzDecoder::new(&archive[..])).unwrap());
    let mut diagnosis = find_problems(&cluster, time);
    let findings = json!(diagnosis.findings).to_string();
    assert_masked("diagnose", &findings);
    assert!(findings.contains("password authentication failed"), "{findings}");

    diagnosis.findings[0].severity = Severity::Critical;
    let observation = Observation {
        cluster: &cluster,
        diagnosis: &diagnosis,
        unread_kinds: &[],
        time,
    };
    write_incidents(&mut Default::default(), observation, &state.catalog, &state.writer)
        .await
        .unwrap();
    wait_until("the message is sent", async || !hook.accepted().is_empty()).await;
    assert_masked("notification", &hook.accepted()[0].json.to_string());
    let snapshot = state.catalog.snapshot();
    let issue = snapshot.objects::<Issue>().next().unwrap();
    assert_masked("model", &format!("{:?}", explanations::facts(issue, &state.catalog)));

    let app = App {
        mcp: true,
        fixes: Arc::new(FixStore::new(Default::default(), Default::default())),
        logs: Some(reader_of(|_| log().join("\n")).await),
        latest: watch::channel(Some(Arc::new(Observed::new(cluster, diagnosis, Vec::new(), time)))).1,
        ..App::new(
            state.catalog.clone(),
            state.source.clone(),
            access_control(KEYS, ""),
            Default::default(),
            ABOUT,
        )
    };
    let (app, name) = (TestApp::from_app(app, None), issue.name());
    let search = async |path: &str| assert_masked(path, &app.get(path).key(ADMIN).expect_ok().await.text);
    let post =
        async |path: String, body: Value| assert_eq!(app.post(&path, ADMIN, &body.to_string()).await.status, 200);
    for part in [
        "diagnosis",
        "logs?lines=200",
        "objects?kind=Event",
        "objects?kind=Deployment&object=cache",
    ] {
        search(&format!("/api/v1/incidents/{name}/{part}")).await;
    }
    for tool in ["get_problem", "read_logs"] {
        let answer = call(&app, ADMIN, tool, &json!({"problem": name, "namespace": "shop"})).await;
        assert_masked(tool, &answer.unwrap().to_string());
    }
    post(format!("/incidents/{name}/comment"), json!({"text": log().join("\n")})).await;
    post(format!("/incidents/{name}/correct"), json!({ "cause": BARE })).await;
    let draft = format!("/api/v1/incidents/{name}/issue");
    search(&draft).await;
    assert!(!app.get(&draft).key(ADMIN).expect_ok().await.text.contains('\u{202e}'));
    assert_no_route_shows_password(&app, "cache").await;
    post(format!("/incidents/{name}/resolve"), json!({ "resolution": BARE })).await;
    let postmortem = || app.object::<PostMortem>("shop", &format!("pm-{name}"))?.status.clone();
    wait_until("the post-mortem is written", async || postmortem().is_some()).await;
    post(
        format!("/postmortems/pm-{name}/follow-ups?namespace=shop"),
        json!({ "text": BARE }),
    )
    .await;
    search(&format!("/api/v1/postmortems/pm-{name}/markdown?namespace=shop")).await;
    search(&format!("/api/v1/incidents/{name}/logs?lines=200")).await;
    search(&format!("/incidents/shop/{name}")).await;
    for tab in [
        "changes",
        "evidence",
        "timeline",
        "timeline&events=all",
        "why",
        "details",
    ] {
        search(&format!("/incidents/shop/{name}?tab={tab}")).await;
    }
    search(&format!("/api/v1/incidents/{name}/patterns")).await;
    search(&format!("/incidents/shop/{name}/cause")).await;
    post(
        format!("/incidents/{name}/cause"),
        json!({"cause": BARE, "advice": BARE, "recognize": true, "text": "login failed"}),
    )
    .await;
    let silence = json!({"namespace": "shop", "duration": "1h", "reason": BARE});
    assert_masked(
        "silence",
        &app.post("/silences", ADMIN, &silence.to_string()).await.text,
    );
    post(
        "/fix-settings/freeze".into(),
        json!({"namespace": "shop", "reason": BARE}),
    )
    .await;
    for list in [
        "log-rules",
        "silences",
        "fix-settings",
        "incidents",
        "postmortems",
        "audit",
        "audit?format=csv",
        "audit/export",
    ] {
        search(&format!("/api/v1/{list}")).await;
    }
    assert_failed_values_have_no_password(&app).await;
    let written = app.object::<PostMortem>("shop", &format!("pm-{name}")).unwrap();
    let id = follow_ups::list(&written).pop().unwrap().id;
    search(&format!(
        "/api/v1/postmortems/pm-{name}/issue?namespace=shop&followUp={id}"
    ))
    .await;
    search(&format!("/postmortems/shop/pm-{name}/issue?followUp={id}")).await;
    assert_no_route_shows_password(&app, "cache").await;
    let insights = Vec::from_iter(snapshot.objects::<AIInsight>());
    let stored = json!([
        insights,
        app.annotations::<Issue>("shop", name),
        postmortem(),
        app.map_audit_events(Clone::clone)
    ]);
    assert_masked("store", &stored.to_string());
}

/// Returns the cluster with the Deployment `api`, which has two revisions, a pod and events.
fn cluster_with_workload(now: Timestamp) -> Cluster {
    let mut cluster = cluster(now);
    let template = |word: &str| {
        let env = json!([{"name": "API_TOKEN", "value": word}, {"name": "MOTD", "value": format!("use {word}")}]);
        let container = json!({"name": "app", "env": env, "envFrom": [{"configMapRef": {"name": "settings"}}]});
        json!({"metadata": {"labels": {"app": "api"}}, "spec": {"containers": [container]}})
    };
    let spec = |word| json!({"replicas": 1, "selector": {"matchLabels": {"app": "api"}}, "template": template(word)});
    let metadata = |name: &str, revision: &str, kind: &str, owner: &str| {
        json!({
            "namespace": "shop", "name": name, "labels": {"app": "api"}, "creationTimestamp": now,
            "annotations": {"deployment.kubernetes.io/revision": revision, "note": BARE},
            "ownerReferences": [{"apiVersion": "apps/v1", "kind": kind, "name": owner, "uid": "a", "controller": true}],
        })
    };
    let mut deployment = json!({"metadata": metadata("api", "2", "", ""), "spec": spec("lionfish")});
    deployment["metadata"]["ownerReferences"] = json!([]);
    cluster.add("Deployment", vec![deployment]).unwrap();
    for (name, revision, word) in [("api-old", "1", "goldfish"), ("api-new", "2", "lionfish")] {
        let set = json!({"metadata": metadata(name, revision, "Deployment", "api"), "spec": spec(word)});
        cluster.add("ReplicaSet", vec![set]).unwrap();
    }
    let status = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "False", "message": BARE}]});
    let metadata = metadata("api-new-x2m4q", "2", "ReplicaSet", "api-new");
    let pod = json!({"metadata": metadata, "spec": template("lionfish")["spec"], "status": status});
    cluster.add("Pod", vec![pod]).unwrap();
    let about = json!({"kind": "Pod", "namespace": "shop", "name": "api-new-x2m4q"});
    let event =
        json!({"involvedObject": about, "type": "Warning", "reason": "Hook", "message": BARE, "lastTimestamp": now});
    add(&mut cluster, "Event", "of-api", event);
    cluster
}

#[tokio::test]
async fn no_tab_shows_a_planted_password() {
    let now = Timestamp::now();
    let observed = Observed::new(cluster_with_workload(now), Default::default(), Vec::new(), now);
    let timed_log = |_: &_| String::from_iter(log().iter().map(|line| format!("2026-01-01T12:00:00Z {line}\n")));
    let app = App {
        workload_logs: true,
        read_objects: true,
        logs: Some(reader_of(timed_log).await),
        latest: watch::channel(Some(Arc::new(observed))).1,
        ..with_recording(access_control(KEYS, "")).await
    };
    let app = TestApp::from_app(app, None);
    let routes = [
        "logs",
        "logs?download=true",
        "events",
        "revisions",
        "manifest",
        "manifest?object=Pod/api-new-x2m4q",
    ];
    let routes = routes.map(|route| format!("/api/v1/workloads/api/{route}"));
    let tabs = ["logs", "events", "revisions", "yaml"].map(|tab| format!("/workloads/shop/api?tab={tab}"));
    for path in routes.iter().chain(&tabs) {
        assert_masked(path, &app.get(path).key(ADMIN).expect_ok().await.text);
    }
    let workload = json!({"name": "api", "namespace": "shop"});
    let answer = async |tool| call(&app, ADMIN, tool, &workload).await.unwrap().to_string();
    for tool in ["search_logs", "list_events", "get_manifest"] {
        assert_masked(tool, &answer(tool).await);
    }
    // This tool names the changed variables without their values.
    let text = answer("list_revisions").await;
    assert!(text.contains("API_TOKEN changed") && !text.contains(MARK), "{text}");
    let guess = app.get("/api/v1/workloads/api/logs?search=fish").key(ADMIN);
    assert_eq!(guess.expect_ok().await.json()["spec"]["total"], 0);
    assert_no_route_shows_password(&app, "api").await;
}

/// A value with a password is left out as a whole, in its list and at the change that sets it.
async fn assert_failed_values_have_no_password(app: &TestApp) {
    let (journal, now) = (&app.state.journal, Timestamp::now());
    let object = ResourceRef::new("ConfigMap", "shop", "tuning");
    let manifest = |data: Value| {
        let metadata = json!({"namespace": "shop", "name": "tuning"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})
    };
    let data = json!({
        "mode": "turbo", "greeting": "swordfish", "SMTP_PASSWORD": "monkfish", "url": "redis://app:pufferfish@cache",
        "app.yaml": "mail:\n  password: lionfish\n",
    });
    let repaired = manifest(json!({}));
    journal.record_manifests(None, Some(&repaired), "helm", now);
    for (key, value) in data.as_object().unwrap() {
        let patch: Vec<_> = serde_json::from_value(json!([{"path": ["data", key], "from": value}])).unwrap();
        let failed = FailedValue {
            fields: failed_fields(&object, &patch),
            proven_at: now.to_string(),
            ..FailedValue::default()
        };
        journal.add_failed_value(&object, "", failed);
    }
    journal.record_manifests(Some(&repaired), Some(&manifest(data)), "helm", now);
    let values = app.get("/api/v1/failed-values").key(ADMIN).expect_ok().await.json();
    assert_eq!(values["metadata"]["totalCount"], 1, "{values}");
    assert_eq!(values["items"][0]["fields"][0]["failed"], "turbo");
    let changes = app.get("/api/v1/changes").key(ADMIN).expect_ok().await.text;
    assert_masked("changes", &changes);
    assert_eq!(
        changes
            .matches("This has failed before: the key mode set to turbo")
            .count(),
        1
    );
}

#[test]
fn set_follows_changes_of_its_namespace() {
    let mut cluster = cluster(Timestamp::now());
    let first = cluster.credentials("shop");
    assert!(cluster.credentials("bank").is_empty());
    assert!(Arc::ptr_eq(&first, &cluster.clone().credentials("shop")));
    let data = json!({"API_TOKEN": "starfish", "TOKEN_PORT": "8080", "TLS_KEY": "/etc/tls.key"});
    add(&mut cluster, "ConfigMap", "more", json!({ "data": data }));
    assert_eq!(
        cluster.credentials("shop").mask("starfish 8080 /etc/tls.key"),
        "*** 8080 /etc/tls.key"
    );
    cluster.deployments.retain(|_| false);
    assert_eq!(cluster.credentials("shop").mask("swordfish catfish"), "swordfish ***");
}

#[test]
fn full_cache_keeps_sets() {
    let cluster = cluster(Timestamp::now());
    let first = cluster.credentials("shop");
    assert!((0..600).all(|number| cluster.credentials(&format!("team-{number}")).is_empty()));
    assert!(Arc::ptr_eq(&first, &cluster.credentials("shop")));
}

#[test]
fn password_of_old_revision_is_masked() {
    let container = json!({"name": "app", "env": [{"name": "DB_PASSWORD", "value": "goldfish"}]});
    let owner = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "api", "uid": "a", "controller": true});
    let replica_set = json!({
        "metadata": {
            "namespace": "shop", "name": "api-old", "ownerReferences": [owner],
            "annotations": {"deployment.kubernetes.io/revision": "1"},
        },
        "spec": {"replicas": 0, "selector": {}, "template": {"spec": {"containers": [container]}}},
    });
    let mut read = Cluster::default();
    read.add_trimmed("ReplicaSet", &replica_set).unwrap();
    let (mut watched, revision) = (Cluster::default(), read.replica_sets[0].to_old_revision());
    watched.old_replica_sets.extend(revision.map(Arc::new));
    assert_eq!(watched.credentials("shop").mask("was goldfish"), "was ***");
    assert!(watched.credentials("bank").is_empty());
}

//! The overview and the table of workloads.

use crate::{
    preview::{get, preview},
    test_app::{TestApp, access_control},
};
use futures_util::StreamExt as _;
use jiff::Timestamp;
use opsdeck_api::diagnosis::DiagnosisStatus;
use opsdeck_controllers::{SimulatedCluster, remediation::Latest};
use opsdeck_diagnosis::{Cluster, Diagnosis};
use opsdeck_domain::fixes::Observed;
use opsdeck_server::state::App;
use opsdeck_testkit::{client, process::ServerProcess, wait::wait_until};
use serde_json::{Value, json};
use std::{process::Command, sync::Arc, time::Duration};
use tokio::{sync::watch, time::timeout};

const KEYS: &str = "- {key: all, role: viewer}\n- {key: shop, role: viewer, namespaces: [shop]}\n";

async fn start(latest: watch::Receiver<Latest>, status: DiagnosisStatus) -> TestApp {
    let app = App {
        latest,
        diagnosis: watch::channel(status).1,
        ..crate::agents::with_recording(access_control(KEYS, "")).await
    };
    TestApp::from_app(app, None)
}

/// Returns a cluster with 20 healthy workloads in each namespace, and no metrics.
fn healthy(size: usize) -> Latest {
    let metadata = |at| json!({"name": format!("service-{at}"), "namespace": format!("team-{}", at / 20)});
    let (mut cluster, objects) = (
        Cluster::default(),
        (0..size).map(|at| json!({"metadata": metadata(at)})),
    );
    cluster.add("Deployment", objects.collect()).unwrap();
    Some(Arc::new(Observed::new(
        cluster,
        Diagnosis::default(),
        Vec::new(),
        Timestamp::now(),
    )))
}

fn names(list: &Value) -> Vec<&str> {
    Vec::from_iter(list.as_array().unwrap().iter().filter_map(|it| it["name"].as_str()))
}

#[tokio::test]
async fn sample_cluster_is_listed_worst_first() {
    let server = ServerProcess::start(preview().args(["--samples", "own"])).await;
    let api = |path: &str| get(server.address, &format!("/api/v1/{path}")).body;
    let (overview, list) = (api("overview?since=7d")["spec"].take(), api("workloads?sort=health"));
    let counts = json!({"Failing": 10, "Affected": 3, "Silenced": 1, "RollingOut": 2, "Healthy": 51});
    assert_eq!([&overview["workloads"], &list["counts"]], [&counts; 2]);
    assert_eq!(
        names(&overview["namespaces"])[..4],
        ["travel", "analytics", "messaging", "shop"]
    );
    assert_eq!(names(&overview["zones"]), ["eu-west-a", "eu-west-b", "eu-west-c"]);
    assert_eq!(names(&overview["activity"]["incidents"]).len(), 8);
    assert_eq!(overview["lastEnded"]["resource"]["name"], "thumbnails");
    assert_eq!(
        names(&api("workloads?sort=health&namespace=travel")["items"])[..6],
        [
            "booking-api",
            "itinerary",
            "basket",
            "tickets",
            "fare-search",
            "loyalty"
        ]
    );

    let caller = api("workloads?health=Affected&owner=storefront")["items"][0].take();
    assert_eq!(caller["incident"]["resource"]["name"], "itinerary");
    assert_eq!([&caller["failedPercent"][0], &caller["failedPercent"][14]], [0, 38]);
    assert_eq!(caller["lastChange"]["manager"], "helm");
    let cut_off = api("workloads/itinerary")["spec"].take();
    assert_eq!(names(&cut_off["parts"]), ["itinerary"]);
    assert_eq!(names(&cut_off["calledBy"]), ["checkout", "partner-api", "trip-planner"]);
    assert_eq!(
        names(&api("workloads?sort=-memory&pageSize=2&page=2")["items"]),
        ["reports", "sessions"]
    );
    for (query, valid) in [("sort=worst", "restarts"), ("health=failing", "Failing")] {
        let response = get(server.address, &format!("/api/v1/workloads?{query}"));
        assert_eq!(names(&response.body["items"]), names(&api("workloads")["items"]));
        assert!(response.header("warning").unwrap().contains(valid));
    }
    let owned = api("workloads?owner=storefront&owner=nobody")["items"].take();
    assert!(names(&owned).contains(&caller["name"].as_str().unwrap()));
    assert!(owned.as_array().unwrap().iter().all(|it| it["owner"] == "storefront"));
    for query in ["workloads?sort=worst&strict=true", "overview?since=2h"] {
        assert_eq!(api(query)["code"], 400, "{query}");
    }
}

#[tokio::test]
async fn simulated_fix_changes_all_pages() {
    let mut command = Command::new(preview().get_program());
    let server = ServerProcess::start(command.args(["preview", "--samples", "own"])).await;
    let api = |path: &str| get(server.address, &format!("/api/v1/{path}")).body;
    let approval = || api("approvals?q=booking-api")["items"][0].clone();
    wait_until("a fix waits", async || approval().is_object()).await;
    let [name, incident] = [approval(), approval()["issue"].take()].map(|it| it["name"].as_str().unwrap().to_owned());
    let advice = api(&format!("incidents/{incident}/diagnosis"))["spec"]["fix"].to_string();
    assert!(advice.contains("from 64Mi to 364Mi"), "{advice}");
    let body = json!({"approver": "ana", "planHash": approval()["planHash"]}).to_string();
    let path = format!("/api/v1/approvals/{name}/approve?namespace=travel");
    let vote = client::send(server.address, "POST", &path, &[("x-api-key", "preview")], &body).unwrap();
    assert_eq!(vote.status, 200, "{}", vote.text);
    let workload = || api("workloads/booking-api")["spec"].take();
    wait_until("it is healthy", async || workload()["health"] == "Healthy").await;
    assert_eq!(workload()["replicas"]["ready"], 1);
    assert_eq!(workload()["pods"][0]["status"], "Running");
    assert_eq!(workload()["changes"][0]["to"], "512Mi");
}

#[tokio::test]
async fn limited_key_sees_no_foreign_cause() {
    let sample = SimulatedCluster::new(true, Timestamp::now());
    let app = start(sample.latest.subscribe(), DiagnosisStatus::default()).await;
    for path in ["/", "/workloads", "/workloads/shop/checkout"] {
        let page = app.get(path).key("shop").expect_ok().await.text;
        assert!(page.contains("Cause outside your namespaces"), "{path}");
        for foreign in ["itinerary", "eu-west", "billing"] {
            assert!(!page.contains(foreign), "{foreign} in {path}");
        }
    }
}

#[tokio::test]
async fn map_follows_size_of_cluster() {
    let (latest, receiver) = watch::channel(None);
    let app = start(receiver, DiagnosisStatus::default()).await;
    let events = app.get("/api/v1/events?health=true").key("all").send_streaming().await;
    let mut events = events.into_body().into_data_stream();
    for (size, tiles, bars) in [(5, 5, 0), (300, 0, 0), (5000, 0, 40)] {
        latest.send_replace(healthy(size));
        let announced = async { while !events.next().await.unwrap().unwrap().starts_with(b"event: health") {} };
        timeout(Duration::from_secs(60), announced).await.unwrap();
        let page = app.get("/").key("all").expect_ok().await.text;
        assert_eq!(
            ["\"tile ", "\"proportions"].map(|it| page.matches(it).count()),
            [tiles, bars]
        );
        assert!(page.len() < 150_000, "{} bytes", page.len());
    }
    let table = app.get("/workloads").key("all").expect_ok().await.text;
    assert!(table.contains("w-ready") && !table.contains("w-memory"));
}

#[tokio::test]
async fn stale_diagnosis_calls_nothing_healthy() {
    let status = DiagnosisStatus {
        checked_at: Some("2020-01-01T00:00:00Z".into()),
        ..DiagnosisStatus::default()
    };
    let app = start(watch::channel(healthy(5)).1, status).await;
    let overview = app.get("/api/v1/overview").key("all").expect_ok().await.json();
    assert_eq!(overview["spec"]["workloads"], json!({"Unknown": 5}));
}

#[tokio::test]
async fn expiries_reach_only_their_readers() {
    let day = |number: i64| Timestamp::now() + jiff::SignedDuration::from_hours(24 * number);
    let certificates = [("shop", "due", -1), ("shop", "routine", 1), ("bank", "foreign", -1)].map(|(namespace, name, renewal)| {
        json!({"apiVersion": "cert-manager.io/v1", "kind": "Certificate", "metadata": {"namespace": namespace, "name": name},
            "status": {"notAfter": day(5), "renewalTime": day(renewal)}})
    });
    let mut cluster = Cluster::default();
    cluster
        .dynamic_objects
        .extend(certificates.map(|it| Arc::new(serde_json::from_value(it).unwrap())));
    let observed = Observed::new(cluster, Diagnosis::default(), Vec::new(), day(0));
    let keys = [("past", -1), ("soon", 2), ("late", 20)].map(|(name, end)| {
        format!(
            "- {{key: k-{name}, name: {name}, role: admin, expiresAt: '{}'}}\n",
            day(end)
        )
    });
    let app = App {
        latest: watch::channel(Some(Arc::new(observed))).1,
        ..crate::agents::with_recording(access_control(&(keys.concat() + KEYS), "")).await
    };
    let app = TestApp::from_app(app, None);
    for (key, expected) in [("k-late", "soon due foreign"), ("all", "due foreign"), ("shop", "due")] {
        let overview = app.get("/api/v1/overview").key(key).expect_ok().await.json();
        let expiring = overview["spec"]["expiring"].as_array().unwrap().iter();
        assert_eq!(
            names(&expiring.map(|it| it["resource"].clone()).collect()).join(" "),
            expected
        );
    }
}

#[tokio::test]
async fn hints_reach_only_their_readers() {
    let (mut cluster, now) = (Cluster::default(), Timestamp::now());
    let ago = |minutes| now - jiff::SignedDuration::from_mins(minutes);
    let log = [6, 5, 4, 3, 2, 1].map(|age| format!("{} ERROR cannot store the zone\n", ago(age)));
    for namespace in ["shop", "bank"] {
        let workload = opsdeck_diagnosis::ResourceRef::new("Deployment", namespace, "sync");
        let container = opsdeck_diagnosis::ContainerRef::new(namespace, "sync-1", "app");
        let (counts, rules) = (&mut cluster.log_counts, &cluster.log_rules);
        counts.add(&workload, &container, ago(7)..now, &log.concat(), rules, str::to_owned);
    }
    let status =
        opsdeck_domain::incidents::evidence::findings::status(&cluster, &Diagnosis::default(), now, Vec::new());
    let app = start(watch::channel(healthy(5)).1, status).await;
    for (key, count) in [("all", 2), ("shop", 1)] {
        let status = app.get("/api/v1/diagnosis").key(key).expect_ok().await.json();
        assert_eq!(status["spec"]["hints"].as_array().unwrap().len(), count);
        let page = app.get("/").key(key).expect_ok().await.text;
        assert_eq!(page.matches("has logged one error 6 times").count(), count);
        assert!(!page.contains("No problems") && !page.contains("cannot store"));
    }
}

//! Signals that the real Prometheus and VictoriaMetrics compute from the metrics of each vendor.

use super::service::Service;
use crate::testbed::{tool_directory, wait_until};
use axum::Router;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::access::Scope;
use opsdeck_controllers::prometheus::{Prometheus, SignalReader, SignalSettings};
use opsdeck_diagnosis::{Cluster, MetricsSource, ResourceRef, Signal};
use opsdeck_domain::monitoring::prometheus::queries::REQUESTS;
use opsdeck_outgoing::Client;
use opsdeck_testkit::client;
use serde_json::{Value, json};
use std::{
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
};
use tokio::net::TcpListener;

/// The exporter dates its samples 30 seconds apart, so ten scrapes give minutes of history.
const SCRAPES: i64 = 10;

/// Each series with its value, or with its increase per second after a plus sign.
const RESOURCES: &str = r#"
container_cpu_usage_seconds_total{namespace="shop",pod="istio-7d4b9c8f6d-x7k2p",container="app"} +0.5
container_cpu_usage_seconds_total{namespace="shop",pod="istio-7d4b9c8f6d-x7k2p"} +0.5
container_cpu_usage_seconds_total{namespace="shop",pod="istio-5f6c7d8b9c-bbbbb",container="app"} +0.25
container_memory_working_set_bytes{namespace="shop",pod="istio-7d4b9c8f6d-x7k2p",container="app"} 1000
kube_pod_container_resource_limits{namespace="shop",pod="istio-7d4b9c8f6d-x7k2p",container="app",resource="memory"} 1250
kube_pod_container_resource_limits{namespace="shop",pod="istio-7d4b9c8f6d-x7k2p",container="app",resource="cpu"} 2
container_cpu_cfs_throttled_seconds_total{namespace="shop",pod="istio-7d4b9c8f6d-x7k2p",container="app"} +0.3
container_cpu_cfs_throttled_periods_total{namespace="shop",pod="istio-7d4b9c8f6d-x7k2p",container="app"} +6
container_cpu_cfs_throttled_periods_total{namespace="shop",pod="grpc-7d4b9c8f6d-x7k2p",container="app"} +6
kubelet_volume_stats_available_bytes{namespace="shop",persistentvolumeclaim="data"} 10
kubelet_volume_stats_capacity_bytes{namespace="shop",persistentvolumeclaim="data"} 100
node_cpu_seconds_total{namespace="monitoring",instance="192.0.2.1:9100",cpu="0",mode="idle"} +0.25
node_memory_MemAvailable_bytes{instance="worker"} 20
node_memory_MemTotal_bytes{instance="worker"} 100
node_netstat_Tcp_RetransSegs{node="worker"} +7
container_memory_working_set_bytes{namespace="shop",pod="grpc-7d4b9c8f6d-x7k2p",container="sidecar"} 100
kube_pod_init_container_resource_limits{namespace="shop",pod="grpc-7d4b9c8f6d-x7k2p",container="sidecar",resource="memory"} 200
http_server_requests_seconds_count{namespace="shop",pod="no-buckets-7d4b9c8f6d-x7k2p",uri="/",status="200"} +4
http_server_requests_seconds_sum{namespace="shop",pod="no-buckets-7d4b9c8f6d-x7k2p",uri="/",status="200"} +12
nginx_ingress_controller_requests{namespace="shop",service="few-give-up",ingress="a",status="200"} +3
nginx_ingress_controller_requests{namespace="shop",service="few-give-up",ingress="a",status="499"} +1
nginx_ingress_controller_requests{namespace="shop",service="most-give-up",ingress="a",status="200"} +1
nginx_ingress_controller_requests{namespace="shop",service="most-give-up",ingress="a",status="499"} +3
traefik_service_requests_total{service="shop-all-give-up-80@kubernetes",code="499"} +4
traefik_service_requests_total{service="shop-behind-traefik-80@kubernetes",protocol="grpc",code="2"} +1
traefik_service_requests_total{service="shop-behind-traefik-80@kubernetes",protocol="grpc",code="5"} +1
traefik_service_requests_total{service="shop-behind-traefik-80@kubernetes",protocol="grpc",code="14"} +2
http_server_requests_milliseconds_count{k8s_namespace_name="shop",k8s_pod_name="pushed-7d4b9c8f6d-x7k2p",status="500"} +4
http_server_request_duration_count{k8s_namespace_name="shop",k8s_pod_name="no-unit-7d4b9c8f6d-x7k2p",http_response_status_code="200"} +1
http_server_request_duration_count{k8s_namespace_name="shop",k8s_pod_name="no-unit-7d4b9c8f6d-x7k2p",http_response_status_code="500"} +3
"#;

/// The workloads whose requests are in [`RESOURCES`], with the share of successful ones.
const WITHOUT_BUCKETS: [(&str, f64); 7] = [
    ("no-buckets", 1.0),
    ("few-give-up", 1.0),
    ("most-give-up", 0.25),
    ("all-give-up", 0.0),
    ("behind-traefik", 0.5),
    ("pushed", 0.0),
    ("no-unit", 0.25),
];

fn workloads() -> impl Iterator<Item = &'static str> {
    REQUESTS.iter().map(|form| form.id.as_str())
}

/// Each workload serves four requests per second within 200 ms, and one of them fails.
fn metrics(start: Timestamp, seconds: i64) -> String {
    let mut lines: Vec<_> = RESOURCES.trim().lines().map(str::to_owned).collect();
    for form in &*REQUESTS {
        let ([labels, success, failure], histogram) = (form.sample.first_chunk().unwrap(), &form.histogram);
        let (counter, bucket) = (form.counter(), if form.milliseconds { 200.0 } else { 0.2 });
        let pod = format!("{}-7d4b9c8f6d-x7k2p", form.id);
        let labels = labels.replace("$pod", &pod);
        let target = format!(r#"target_info{{{labels},k8s_namespace_name="shop",k8s_pod_name="{pod}"}} 1"#);
        lines.extend(form.target_info.then_some(target));
        lines.extend([
            format!("{counter}{{{labels},{success}}} +3"),
            format!("{counter}{{{labels},{failure}}} +1"),
            format!(r#"{histogram}_bucket{{{labels},le="{bucket}"}} +4"#),
            format!(r#"{histogram}_bucket{{{labels},le="+Inf"}} +4"#),
        ]);
    }
    let sample = |line: &String| {
        let (series, value) = line.split_once(' ').unwrap();
        let factor = if value.starts_with('+') { seconds as f64 } else { 1.0 };
        let time = (start.as_second() + seconds) * 1000;
        let value = value.parse::<f64>().unwrap() * factor;
        let of = |cluster: &str| series.replace('{', &format!(r#"{{cluster="{cluster}","#));
        format!(
            "{} {value} {time}\n{} {} {time}\n",
            of("prod"),
            of("staging"),
            value * 3.0
        )
    };
    lines.iter().map(sample).collect()
}

async fn start_prometheus(start: Timestamp) -> Service {
    let scrapes = Arc::new(AtomicI64::new(0));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (target, counted) = (listener.local_addr().unwrap(), scrapes.clone());
    let scrape = async move || metrics(start, 30 * counted.fetch_add(1, Ordering::Relaxed).min(SCRAPES));
    tokio::spawn(axum::serve(listener, Router::new().fallback(scrape)).into_future());
    let job = json!({"job_name": "all", "honor_labels": true, "static_configs": [{"targets": [target]}]});
    let configuration = json!({"global": {"scrape_interval": "500ms"}, "scrape_configs": [job]}).to_string();
    let program = tool_directory("prometheus", "PROMETHEUS").join("prometheus");
    let files = [("prometheus.yml", configuration.as_str())];
    let service = Service::start(&program, "--web.listen-address={address}", &files, "/-/ready").await;
    wait_until("Prometheus has the history", async || {
        scrapes.load(Ordering::Relaxed) > SCRAPES
    })
    .await;
    service
}

pub(super) fn settings(address: SocketAddr, report: fn(&str)) -> SignalSettings {
    SignalSettings {
        prometheus: Some(Prometheus {
            url: format!("http://{address}").parse().unwrap(),
            token_file: None,
            tenant: None,
            client: Client::new(Vec::new(), |_| Ok(None)).unwrap(),
            scope: Scope::Cluster,
        }),
        is_terminal: true,
        own_queries: Vec::new(),
        labels: vec![("cluster".into(), "prod".into())],
        monitoring_namespaces: vec!["monitoring".into()],
        report,
    }
}

pub(super) fn cluster() -> Cluster {
    let pod = |name: &str| {
        let owner = json!({
            "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": format!("{name}-7d4b9c8f6d"), "uid": "1",
            "controller": true,
        });
        json!({"metadata": {
            "namespace": "shop", "name": format!("{name}-7d4b9c8f6d-x7k2p"), "ownerReferences": [owner],
            "labels": {"app": name, "pod-template-hash": "7d4b9c8f6d"},
        }})
    };
    let service =
        |name: &str| json!({"metadata": {"namespace": "shop", "name": name}, "spec": {"selector": {"app": name}}});
    let addresses = json!([{"type": "InternalIP", "address": "192.0.2.1"}]);
    let names = || workloads().chain(WITHOUT_BUCKETS.map(|it| it.0));
    let objects: [(&str, Vec<Value>); 4] = [
        ("Pod", names().map(pod).collect()),
        ("Service", names().map(service).collect()),
        (
            "Node",
            vec![json!({"metadata": {"name": "worker"}, "status": {"addresses": addresses}})],
        ),
        (
            "PersistentVolumeClaim",
            vec![json!({"metadata": {"namespace": "shop", "name": "data"}})],
        ),
    ];
    let mut cluster = Cluster::default();
    let route = json!({
        "apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute",
        "metadata": {"namespace": "shop", "name": "site"},
        "spec": {"rules": [{"backendRefs": [{"name": "envoy-gateway"}]}]},
    });
    cluster
        .dynamic_objects
        .push(Arc::new(serde_json::from_value(route).unwrap()));
    for (kind, list) in objects {
        assert!(cluster.add(kind, list).unwrap());
    }
    cluster
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "alerting: needs Prometheus"]
async fn metrics_of_each_vendor_become_signals() {
    let start = Timestamp::now() - SignedDuration::from_mins(10);
    assert_signals(&start_prometheus(start).await, start).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "alerting: needs VictoriaMetrics"]
async fn victoria_metrics_gives_the_same_signals() {
    let start = Timestamp::now() - SignedDuration::from_mins(10);
    let program = tool_directory("victoria-metrics", "VICTORIA_METRICS").join("usr/bin/victoria-metrics");
    let service = Service::start(
        &program,
        "-httpListenAddr={address} -storageDataPath=data",
        &[],
        "/health",
    )
    .await;
    let history: String = (0..SCRAPES).map(|scrape| metrics(start, 30 * scrape)).collect();
    let imported = client::send(service.address, "POST", "/api/v1/import/prometheus", &[], &history);
    assert_eq!(imported.unwrap().status, 204);
    service.get("/internal/force_flush");
    assert_signals(&service, start).await;
}

async fn assert_signals(service: &Service, start: Timestamp) {
    let deployment = |name: &str| ResourceRef::new("Deployment", "shop", name);
    let node = ResourceRef::new("Node", "", "worker");
    let mut expected = vec![
        (deployment("istio"), Signal::CpuCores, 0.75),
        (deployment("istio"), Signal::MemoryBytes, 1000.0),
        (deployment("istio"), Signal::MemoryLimitRatio, 0.8),
        (deployment("istio"), Signal::CpuLimitRatio, 0.25),
        (deployment("istio"), Signal::CpuThrottled, 0.3),
        (deployment("grpc"), Signal::CpuThrottled, 0.6),
        (deployment("grpc"), Signal::MemoryBytes, 100.0),
        (deployment("grpc"), Signal::MemoryLimitRatio, 0.5),
        (deployment("no-buckets"), Signal::LatencyMean, 3.0),
        (deployment("most-give-up"), Signal::AbortedRatio, 0.75),
        (deployment("all-give-up"), Signal::AbortedRatio, 1.0),
        (
            ResourceRef::new("PersistentVolumeClaim", "shop", "data"),
            Signal::VolumeUsedRatio,
            0.9,
        ),
        (node.clone(), Signal::CpuRatio, 0.75),
        (node.clone(), Signal::MemoryRatio, 0.8),
        (node, Signal::TcpRetransmits, 7.0),
    ];
    for name in workloads() {
        expected.extend([
            (deployment(name), Signal::Requests, 4.0),
            (deployment(name), Signal::SuccessRatio, 0.75),
            (deployment(name), Signal::LatencyP50, 0.1),
            (deployment(name), Signal::LatencyP90, 0.18),
        ]);
    }
    for (name, share) in WITHOUT_BUCKETS {
        expected.extend([
            (deployment(name), Signal::Requests, 4.0),
            (deployment(name), Signal::SuccessRatio, share),
        ]);
    }
    let settings = settings(service.address, |line| {
        assert_eq!(line, "Reading metrics from Prometheus.")
    });
    for namespaces in [vec![], vec!["bank".to_owned(), "shop".to_owned()]] {
        // Its sample has no namespace.
        expected.retain(|(resource, ..)| namespaces.is_empty() || resource.name != "spans-seconds");
        let mut reader = SignalReader::new(settings.clone(), &namespaces, None);
        let signals = reader
            .read(&cluster(), false, start + SignedDuration::from_mins(4))
            .await;
        assert!(signals.sources.contains(&MetricsSource::Prometheus));
        let found = reader.coverage(start + SignedDuration::from_mins(4)).unwrap().workloads;
        let measured = expected.iter().filter(|(_, signal, _)| *signal == Signal::Requests);
        assert_eq!(found.values().sum::<usize>(), measured.count(), "{found:?}");
        assert_eq!((found["linkerd"], found["traefik"]), (1, 3));
        assert_eq!(signals.iter().count(), expected.len(), "{signals:?}");
        for (resource, signal, value) in &expected {
            let last = signals.get(resource, *signal).and_then(|series| series.last());
            let is_right = last.is_some_and(|point| (point.value - value).abs() < 1e-6);
            assert!(is_right, "{resource:?} {signal:?}: {last:?}");
        }
    }
}

//! Tests of the sampler with a simulated API server and a paused clock.

#[path = "../../tests/signals/schedule.rs"]
mod schedule;

use super::{Pace, Sampler};
use http::{Request, Response};
use jiff::{SignedDuration, Timestamp};
use kube::{Client, client::Body};
use opsdeck_diagnosis::{Cluster, MetricsSource, ResourceRef, Signal};
use serde_json::{Value, json};
use std::{
    convert::Infallible,
    future::pending,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::{Instant, advance};
use tower::service_fn;

const SERVER: Pace = Pace::Server { requests_per_second: 4 };

/// Returns status and body for a URI, given the time since the start. None never responds.
type Respond = fn(&str, Duration) -> Option<(u16, String)>;

struct Lab {
    sampler: Sampler,
    cluster: Cluster,
    requests: Arc<Mutex<Vec<String>>>,
    started: Instant,
}

impl Lab {
    /// Starts with Deployments that have the pods `web0-1-a`, `web1-1-a` and so on.
    fn new(workloads: usize, pace: Pace, respond: Respond) -> Self {
        let (requests, started) = (Arc::new(Mutex::new(Vec::new())), Instant::now());
        let seen = requests.clone();
        let server = service_fn(move |request: Request<Body>| {
            let uri = request.uri().to_string();
            let response = respond(&uri, started.elapsed());
            seen.lock().unwrap().push(uri);
            async move {
                let Some((status, body)) = response else {
                    return pending().await;
                };
                let response = Response::builder().status(status).body(Body::from(body.into_bytes()));
                Ok::<_, Infallible>(response.unwrap())
            }
        });
        let mut cluster = Cluster::default();
        let status = json!({
            "allocatable": {"cpu": "2", "memory": "1Ki"}, "conditions": [{"type": "Ready", "status": "True"}],
        });
        let node = json!({"metadata": {"name": "one"}, "status": status});
        let claim = json!({"metadata": {"name": "data", "namespace": "shop"}});
        cluster.add("Node", vec![node]).unwrap();
        cluster.add("PersistentVolumeClaim", vec![claim]).unwrap();
        for number in 0..workloads {
            let [deployment, pod] = workload(&format!("web{number}"));
            cluster.add("Deployment", vec![deployment]).unwrap();
            cluster.add("Pod", vec![pod]).unwrap();
        }
        let sampler = Sampler::with_client(Client::new(server, "default"), Vec::new(), pace);
        Self {
            sampler,
            cluster,
            requests,
            started,
        }
    }

    async fn sample(&mut self) -> Cluster {
        let mut cluster = self.cluster.clone();
        let elapsed = SignedDuration::try_from(self.started.elapsed()).unwrap();
        let now = "2026-01-01T12:00:00Z".parse::<Timestamp>().unwrap() + elapsed;
        self.sampler.note_states(&cluster, now);
        self.sampler.add_to(&mut cluster, now).await;
        cluster
    }

    fn requests(&self, part: &str) -> Vec<String> {
        let requests = self.requests.lock().unwrap();
        requests.iter().filter(|uri| uri.contains(part)).cloned().collect()
    }
}

fn workload(name: &str) -> [Value; 2] {
    let spec = json!({
        "nodeName": "one",
        "containers": [{"name": "app", "resources": {"limits": {"cpu": "1", "memory": "1Ki"}}}],
        "volumes": [{"name": "config", "configMap": {"name": "config"}}],
    });
    let deployment = json!({
        "metadata": {"name": name, "namespace": "shop"},
        "spec": {"selector": {}, "template": {"spec": spec}},
        "status": {"readyReplicas": 1},
    });
    let owner = json!({
        "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": format!("{name}-1"), "uid": "a", "controller": true,
    });
    let container = json!({
        "name": "app", "image": "app", "imageID": "", "ready": true, "restartCount": 0,
        "state": {"running": {"startedAt": "2026-01-01T11:50:00Z"}},
    });
    let pod = json!({
        "metadata": {
            "name": format!("{name}-1-a"), "namespace": "shop", "ownerReferences": [owner],
            "labels": {"pod-template-hash": "1"},
        },
        "spec": spec,
        "status": {
            "phase": "Running", "conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [container],
        },
    });
    [deployment, pod]
}

fn web() -> ResourceRef {
    ResourceRef::new("Deployment", "shop", "web0")
}

fn value(cluster: &Cluster, resource: &ResourceRef, signal: Signal) -> Option<f64> {
    Some(cluster.signals.get(resource, signal)?.last()?.value)
}

fn with_logs(uri: &str, _: Duration) -> Option<(u16, String)> {
    Some(if uri.contains("/log?") {
        (
            200,
            "2026-01-01T11:59:30.000000000Z ERROR login with swordfish failed\n".into(),
        )
    } else if uri.contains("/pods/") {
        let container = json!({"name": "app", "env": [{"name": "API_TOKEN", "value": "swordfish"}]});
        (200, json!({"spec": {"containers": [container]}}).to_string())
    } else if uri.ends_with("/configmaps?fieldSelector=metadata.name%3Dconfig") {
        let map = json!({"metadata": {}, "data": {"nginx.conf": "proxy_pass http://orders:8080;"}});
        (200, json!({"metadata": {}, "items": [map]}).to_string())
    } else {
        (404, String::new())
    })
}

/// A kubelet that measures every 10 seconds. Its container is throttled half of the time.
fn with_kubelet(uri: &str, elapsed: Duration) -> Option<(u16, String)> {
    let body = if uri.ends_with("/nodes/one/proxy/stats/summary") {
        let claim = |name: &str| json!({"namespace": "shop", "name": name});
        let volume = |name: &str| json!({"availableBytes": 1, "capacityBytes": 4, "pvcRef": claim(name)});
        let pod = json!({
            "podRef": {"namespace": "shop", "name": "web0-1-a"}, "cpu": {"usageNanoCores": 250_000_000},
            "memory": {"workingSetBytes": 100}, "volume": [volume("data"), volume("unknown"), {"name": "token"}],
        });
        json!({"node": {"cpu": {"usageNanoCores": 500_000_000}}, "pods": [pod]}).to_string()
    } else if uri.ends_with("/nodes/one/proxy/metrics/cadvisor") {
        let age = 600 + elapsed.as_secs() / 10 * 10;
        let lines = ["", "app"].map(|name| {
            let labels = format!(r#"{{container="{name}",id="/pod/{name}",namespace="shop",pod="web0-1-a"}}"#);
            let (throttled, time) = (age / 2, (1000 + age) * 1000);
            format!(
                "container_cpu_cfs_throttled_seconds_total{labels} {throttled} {time}\n\
                 container_start_time_seconds{labels} 1e+03\n"
            )
        });
        lines.concat()
    } else {
        return Some((404, String::new()));
    };
    Some((200, body))
}

#[tokio::test(start_paused = true)]
async fn logs_are_counted_masked_and_continued() {
    let mut lab = Lab::new(1, SERVER, with_logs);
    let cluster = lab.sample().await;
    assert!(cluster.log_counts.has_errors(&web()));
    assert!(!format!("{:?}", cluster.log_counts).contains("swordfish"));
    advance(Duration::from_secs(10)).await;
    lab.sample().await;
    let requests = lab.requests("/pods/web0-1-a");
    assert_eq!(requests.len(), 3, "{requests:?}");
    assert!(requests[0].contains("sinceTime=2026-01-01T11:50:00Z"), "{requests:?}");
    assert!(requests[2].contains("sinceTime=2026-01-01T11:59:5"), "{requests:?}");
}

#[tokio::test(start_paused = true)]
async fn start_is_noted_only_if_read() {
    for (started, is_start) in [("11:50:00", true), ("10:00:00", false)] {
        let mut lab = Lab::new(0, SERVER, |uri, elapsed| {
            if uri.contains("/log?") {
                return Some((200, "2026-01-01T11:50:01Z repacked 412 parcels with swordfish\n".into()));
            }
            with_logs(uri, elapsed)
        });
        let [deployment, mut pod] = workload("web0");
        pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"] =
            format!("2026-01-01T{started}Z").into();
        lab.cluster.add("Deployment", vec![deployment]).unwrap();
        lab.cluster.add("Pod", vec![pod]).unwrap();
        let counts = lab.sample().await.log_counts;
        let stored = serde_json::to_string(&counts).unwrap();
        assert_eq!(
            stored.contains(&format!("\"completeSince\":\"2026-01-01T{started}Z")),
            is_start,
            "{stored}"
        );
        assert!(!format!("{counts:?}").contains("swordfish"));
    }
}

#[tokio::test(start_paused = true)]
async fn server_reads_all_within_its_rate() {
    let mut lab = Lab::new(50, SERVER, with_logs);
    for second in 0..60 {
        lab.sample().await;
        assert!(lab.requests("/pods/").len() <= (second / 10 + 1) * 40);
        advance(Duration::from_secs(1)).await;
    }
    assert_eq!(lab.sample().await.log_counts.workloads().count(), 50);
    assert!(lab.requests("/proxy/").is_empty());
}

#[tokio::test(start_paused = true)]
async fn full_read_follows_in_same_round() {
    let mut lab = Lab::new(200, SERVER, with_logs);
    let counts = lab.sample().await.log_counts;
    assert_eq!(lab.requests("tailLines=200&").len(), 40);
    assert_eq!(counts.workloads().filter(|it| counts.has_errors(it)).count(), 2);
    for round in 2..10 {
        advance(Duration::from_secs(10)).await;
        lab.sample().await;
        assert!(lab.requests("/pods/").len() <= round * 40 + 5);
    }
}

#[tokio::test(start_paused = true)]
async fn rate_of_zero_reads_no_logs() {
    let mut lab = Lab::new(1, Pace::Server { requests_per_second: 0 }, with_logs);
    assert_eq!(value(&lab.sample().await, &web(), Signal::ReadyReplicas), Some(1.0));
    assert!(lab.requests("/log?").is_empty());
}

#[tokio::test(start_paused = true)]
async fn terminal_reads_200_workloads_at_once() {
    let cluster = Lab::new(210, Pace::Terminal, with_logs).sample().await;
    assert_eq!(cluster.log_counts.workloads().count(), 200);
}

#[tokio::test(start_paused = true)]
async fn wait_for_silent_kubelets_is_bounded() {
    for (pace, seconds) in [(SERVER, 2), (Pace::Terminal, 6)] {
        let mut lab = Lab::new(100, pace, |uri, _| {
            uri.starts_with("/apis/").then(|| (404, String::new()))
        });
        assert_eq!(lab.sample().await.log_counts.workloads().count(), 0);
        assert_eq!(lab.started.elapsed().as_secs(), seconds);
    }
}

#[tokio::test(start_paused = true)]
async fn forbidden_logs_end_the_round_early() {
    let mut lab = Lab::new(200, Pace::Terminal, |_, _| Some((403, String::new())));
    let cluster = lab.sample().await;
    assert!(cluster.refused_logs.contains("shop") && cluster.signals.sources.is_empty());
    assert!(lab.requests("/log?").len() < 50);
}

#[tokio::test(start_paused = true)]
async fn config_map_is_read_once_per_version() {
    let mut lab = Lab::new(2, SERVER, with_logs);
    for (version, reads) in [("1", 1), ("1", 1), ("2", 2)] {
        let metadata = json!({"name": "config", "namespace": "shop", "resourceVersion": version});
        lab.cluster.config_maps.retain(|_| false);
        (lab.cluster.config_maps).extend([Arc::new(serde_json::from_value(metadata).unwrap())]);
        let hosts = lab.sample().await.config_hosts;
        assert!(hosts[&ResourceRef::new("ConfigMap", "shop", "config")].contains(&"orders".to_owned()));
        assert_eq!(lab.requests("/configmaps").len(), reads);
        advance(Duration::from_secs(10)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn metrics_api_gives_sums_and_ratios() {
    let mut lab = Lab::new(1, Pace::Terminal, |uri, _| {
        let usage = json!({"cpu": "250000000n", "memory": "512"});
        let item = match uri.strip_prefix("/apis/metrics.k8s.io/v1beta1/") {
            Some("nodes") => json!({"metadata": {"name": "one"}, "usage": usage}),
            Some("pods") => json!({
                "metadata": {"name": "web0-1-a", "namespace": "shop"},
                "containers": [{"name": "app", "usage": usage}, {"name": "proxy", "usage": usage}],
            }),
            _ => return Some((404, String::new())),
        };
        Some((200, json!({"items": [item]}).to_string()))
    });
    let (cluster, node) = (lab.sample().await, ResourceRef::new("Node", "", "one"));
    assert_eq!(value(&cluster, &web(), Signal::CpuCores), Some(0.5));
    assert_eq!(value(&cluster, &web(), Signal::CpuLimitRatio), Some(0.25));
    assert_eq!(value(&cluster, &web(), Signal::MemoryBytes), Some(1024.0));
    assert_eq!(value(&cluster, &web(), Signal::MemoryLimitRatio), Some(0.5));
    assert_eq!(value(&cluster, &node, Signal::CpuRatio), Some(0.125));
    assert_eq!(value(&cluster, &node, Signal::MemoryRatio), Some(0.5));
    assert_eq!(Vec::from_iter(cluster.signals.sources), [MetricsSource::MetricsServer]);
}

#[tokio::test(start_paused = true)]
async fn kubelet_gives_usage_volumes_and_throttling() {
    let cluster = Lab::new(1, Pace::Terminal, with_kubelet).sample().await;
    let claim = |name| ResourceRef::new("PersistentVolumeClaim", "shop", name);
    assert_eq!(value(&cluster, &web(), Signal::CpuCores), Some(0.25));
    assert_eq!(value(&cluster, &web(), Signal::CpuThrottled), Some(0.5));
    assert_eq!(
        value(&cluster, &ResourceRef::new("Node", "", "one"), Signal::CpuRatio),
        Some(0.25)
    );
    assert_eq!(value(&cluster, &claim("data"), Signal::VolumeUsedRatio), Some(0.75));
    assert_eq!(value(&cluster, &claim("unknown"), Signal::VolumeUsedRatio), None);
}

#[tokio::test(start_paused = true)]
async fn start_of_suspect_is_read_once() {
    let mut lab = Lab::new(0, SERVER, |uri, elapsed| {
        if uri.ends_with("limitBytes=16384") {
            return Some((200, "2026-01-01T10:00:01Z listening with swordfish\n".into()));
        }
        with_logs(uri, elapsed)
    });
    let [deployment, mut pod] = workload("web0");
    pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"] = "2026-01-01T10:00:00Z".into();
    lab.cluster.add("Deployment", vec![deployment]).unwrap();
    lab.cluster.add("Pod", vec![pod]).unwrap();
    let mut stored = String::new();
    for _ in 0..3 {
        stored = serde_json::to_string(&lab.sample().await.log_counts).unwrap();
        advance(Duration::from_secs(10)).await;
    }
    assert_eq!(lab.requests("limitBytes=16384").len(), 1);
    assert!(
        stored.contains(r#""completeSince":"2026-01-01T10:00:00Z""#) && !stored.contains("swordfish"),
        "{stored}"
    );
}

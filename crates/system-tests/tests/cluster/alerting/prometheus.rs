//! A Prometheus that scrapes a simulated workload every second, and an Alertmanager.

use super::service::Service;
use crate::testbed::{tool_directory, wait_until};
use axum::Router;
use serde_json::{Value, json};
use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
};
use tokio::net::TcpListener;

/// The metrics of the Deployment `shop/checkout`. It has 100 requests per scrape.
#[derive(Default)]
struct Workload {
    is_failing: bool,
    good: u64,
    /// These requests are also slow.
    bad: u64,
}

/// Needs a runtime with several threads, because the test blocks while Prometheus scrapes.
pub(super) struct Prometheus {
    service: Service,
    workload: Arc<Mutex<Workload>>,
}

// === impl Workload ===

impl Workload {
    fn scrape(&mut self) -> String {
        let failed = if self.is_failing { 50 } else { 0 };
        (self.good, self.bad) = (self.good + 100 - failed, self.bad + failed);
        let (good, bad, all) = (self.good, self.bad, self.good + self.bad);
        format!(
            "failed_share {}\n\
             requests_total{{code=\"200\"}} {good}\n\
             requests_total{{code=\"500\"}} {bad}\n\
             latency_seconds_bucket{{le=\"0.1\"}} {good}\n\
             latency_seconds_bucket{{le=\"2\"}} {all}\n\
             latency_seconds_bucket{{le=\"+Inf\"}} {all}\n",
            failed as f64 / 100.0
        )
    }
}

// === impl Prometheus ===

impl Prometheus {
    /// Returns after the first scrapes. The alerts of `rules` go to `alertmanagers`.
    pub(super) async fn start(rules: Value, alertmanagers: &[SocketAddr]) -> Self {
        let workload = Arc::new(Mutex::new(Workload::default()));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (target, scraped) = (listener.local_addr().unwrap(), workload.clone());
        let exporter = Router::new().fallback(async move || scraped.lock().unwrap().scrape());
        tokio::spawn(axum::serve(listener, exporter).into_future());

        let labels = json!({"namespace": "shop", "deployment": "checkout"});
        let job = json!({"job_name": "checkout", "static_configs": [{"targets": [target], "labels": labels}]});
        let service = start_prometheus(&job, &rules, alertmanagers).await;
        let has_rate =
            async || service.get("/api/v1/query?query=rate(requests_total%5B1m%5D)")["data"]["result"] != json!([]);
        wait_until("Prometheus has scraped twice", has_rate).await;
        Self { service, workload }
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}", self.service.address)
    }

    /// Makes half of the requests fail, or none.
    pub(super) fn set_failing(&self, is_failing: bool) {
        self.workload.lock().unwrap().is_failing = is_failing;
    }
}

pub(super) async fn start_prometheus(job: &Value, rules: &Value, alertmanagers: &[SocketAddr]) -> Service {
    let configuration = json!({
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "scrape_configs": [job],
        "rule_files": ["rules.yml"],
        "alerting": {"alertmanagers": [{"static_configs": [{"targets": alertmanagers}]}]},
    });
    let rules = json!({"groups": [{"name": "checkout", "rules": rules}]});
    let files: [(&str, &str); 2] = [
        ("prometheus.yml", &configuration.to_string()),
        ("rules.yml", &rules.to_string()),
    ];
    let program = tool_directory("prometheus", "PROMETHEUS").join("prometheus");
    Service::start(&program, "--web.listen-address={address}", &files, "/-/ready").await
}

pub(super) async fn start_alertmanager(configuration: &Value) -> Service {
    let program = tool_directory("alertmanager", "ALERTMANAGER").join("usr/bin/prometheus-alertmanager");
    // By default, Alertmanager listens for its peers on all interfaces.
    let arguments =
        "--config.file=config.yml --storage.path=data --web.listen-address={address} --cluster.listen-address=";
    Service::start(
        &program,
        arguments,
        &[("config.yml", &configuration.to_string())],
        "/-/ready",
    )
    .await
}

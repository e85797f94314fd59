//! The queries for signals. Each one covers all workloads, claims or nodes.

use opsdeck_diagnosis::Signal;
use serde::Deserialize;

/// A rate needs two samples, and many installations scrape once a minute.
const WINDOW: &str = "2m";
/// More namespaces would make the URL too long, so the query then covers all.
const MAX_NAMESPACES: usize = 20;
/// The characters of the names that Kubernetes generates.
pub(super) const GENERATED: &str = "bcdfghjklmnpqrstvwxz2456789";

/// Queries that are sent in order. If the first has no result, the others are left out.
#[derive(Clone, Debug)]
pub struct Source {
    pub queries: Vec<(Signal, String)>,
    /// True for a query of an admin.
    pub is_own: bool,
}

/// An item of the file with an admin's queries.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OwnQuery {
    pub signal: String,
    pub query: String,
}

/// The metrics in which a program reports the requests that it serves.
struct Requests {
    counter: &'static str,
    histogram: &'static str,
    units_per_second: u32,
    /// The label with the namespace of the workload.
    namespace: &'static str,
    by: By,
    served: &'static str,
    successful: &'static str,
}

#[derive(Clone, Copy)]
enum By {
    /// The label with the name of the pod.
    Pod(&'static str),
    Labels(&'static str),
}

const OPENTELEMETRY: Requests = Requests {
    counter: "http_server_request_duration_seconds_count",
    histogram: "http_server_request_duration_seconds_bucket",
    units_per_second: 1,
    namespace: "k8s_namespace_name",
    by: By::Pod("k8s_pod_name"),
    served: r#"k8s_pod_name!="""#,
    successful: r#"http_response_status_code!~"5..""#,
};
const SPANS: Requests = Requests {
    counter: "traces_span_metrics_duration_milliseconds_count",
    histogram: "traces_span_metrics_duration_milliseconds_bucket",
    units_per_second: 1000,
    namespace: "k8s_namespace_name",
    by: By::Labels("service_name"),
    served: r#"span_kind="SPAN_KIND_SERVER""#,
    successful: r#"status_code!="STATUS_CODE_ERROR""#,
};
const INGRESS_NGINX: Requests = Requests {
    counter: "nginx_ingress_controller_requests",
    histogram: "nginx_ingress_controller_request_duration_seconds_bucket",
    units_per_second: 1,
    namespace: "exported_namespace",
    by: By::Labels("exported_service, service"),
    served: r#"ingress!="""#,
    successful: r#"status!~"5..""#,
};

/// In the order of preference. Proxies come first, because they also count the requests that a
/// program never answers. The ingress comes last, because it sees only requests from outside.
const REQUESTS: [Requests; 9] = [
    Requests {
        counter: "istio_requests_total",
        histogram: "istio_request_duration_milliseconds_bucket",
        units_per_second: 1000,
        // Any pod can export destination_workload. Prometheus itself sets namespace and pod.
        namespace: "namespace",
        by: By::Pod("pod"),
        served: r#"reporter="destination""#,
        successful: r#"response_code!~"0|5..", grpc_response_status!~"2|4|12|13|14|15""#,
    },
    // Linkerd. The port 4191 serves the probes and metrics of the proxy.
    Requests {
        counter: "response_total",
        histogram: "response_latency_ms_bucket",
        units_per_second: 1000,
        namespace: "namespace",
        by: By::Pod("pod"),
        served: r#"direction="inbound", target_addr!~".*:4191""#,
        successful: r#"classification="success""#,
    },
    OPENTELEMETRY,
    // Scraped from the program. With exported_job, the label pod names a collector.
    Requests {
        namespace: "namespace",
        by: By::Pod("pod"),
        served: r#"k8s_pod_name="", exported_job="""#,
        ..OPENTELEMETRY
    },
    Requests {
        counter: "grpc_server_handled_total",
        histogram: "grpc_server_handling_seconds_bucket",
        units_per_second: 1,
        namespace: "namespace",
        by: By::Pod("pod"),
        // A stream can last for hours.
        served: r#"grpc_type=~"(?i)unary""#,
        successful: r#"grpc_code!~"(?i)unknown|deadline_?exceeded|unimplemented|internal|unavailable|data_?loss""#,
    },
    SPANS,
    Requests {
        counter: "traces_span_metrics_duration_seconds_count",
        histogram: "traces_span_metrics_duration_seconds_bucket",
        units_per_second: 1,
        ..SPANS
    },
    INGRESS_NGINX,
    // Scraped with honor_labels.
    Requests {
        namespace: "namespace",
        served: r#"ingress!="", exported_namespace="""#,
        ..INGRESS_NGINX
    },
];

/// Metric of cAdvisor without `container_`, and the factor to the unit of the signal.
const CONTAINERS: [(Signal, &str, f64); 4] = [
    (Signal::CpuCores, "cpu_usage_seconds_total", 1.0),
    (Signal::MemoryBytes, "memory_working_set_bytes", 1.0),
    (Signal::CpuThrottled, "cpu_cfs_throttled_seconds_total", 1.0),
    // kube-prometheus-stack drops the seconds. A period lasts 100 ms.
    (Signal::CpuThrottled, "cpu_cfs_throttled_periods_total", 0.1),
];

/// The queries for the kubelet and node-exporter.
const OTHERS: [(Signal, &str); 4] = [
    (
        Signal::VolumeUsedRatio,
        "max by (namespace, persistentvolumeclaim) \
         (1 - kubelet_volume_stats_available_bytes{$namespaces} / kubelet_volume_stats_capacity_bytes{$namespaces})",
    ),
    (
        Signal::CpuRatio,
        r#"1 - avg by (namespace, node, instance) (rate(node_cpu_seconds_total{mode="idle"}[$window]))"#,
    ),
    (
        Signal::MemoryRatio,
        "1 - max by (namespace, node, instance) (node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes)",
    ),
    (
        Signal::TcpRetransmits,
        "max by (namespace, node, instance) (rate(node_netstat_Tcp_RetransSegs[$window]))",
    ),
];

impl TryFrom<OwnQuery> for Source {
    type Error = String;

    fn try_from(own: OwnQuery) -> Result<Self, String> {
        let Some(signal) = Signal::named(&own.signal) else {
            let names: Vec<_> = Signal::ALL.iter().map(|signal| signal.name()).collect();
            return Err(format!(
                "unknown signal {:?}. Use one of: {}",
                own.signal,
                names.join(", ")
            ));
        };
        if own.query.trim().is_empty() {
            return Err(format!("the query for {} is empty", own.signal));
        }
        Ok(Self {
            queries: vec![(signal, own.query)],
            is_own: true,
        })
    }
}

/// Returns the built-in sources in the order of preference. No namespaces stand for all.
pub fn built_in(namespaces: &[String]) -> Vec<Source> {
    let pattern = match namespaces.len() {
        1..=MAX_NAMESPACES => namespaces.join("|"),
        _ => ".+".into(),
    };
    let selected = format!(r#"namespace=~"{pattern}""#);
    let containers = CONTAINERS.map(|(signal, metric, factor)| {
        let is_counter = metric.ends_with("_total");
        let function = if is_counter { "rate" } else { "last_over_time" };
        let all = format!(r#"{function}(container_{metric}{{{selected}, container!~"|POD"}}[{WINDOW}])"#);
        // A container has two series after a restart, or if its kubelet is scraped twice.
        let each = with_pod_group(&format!("max by (namespace, pod, container) ({all})"), "pod");
        vec![(signal, format!("sum by (namespace, pod_group) ({each}) * {factor}"))]
    });
    let of_container = |series: String| format!("max by (namespace, pod, container) ({series})");
    let used = of_container(format!(
        "rate(container_cpu_usage_seconds_total{{{selected}}}[{WINDOW}])"
    ));
    // Any pod can export such a series, but Prometheus then labels it with that pod's namespace.
    let limit = of_container(format!(
        r#"{{__name__=~"kube_pod_(init_)?container_resource_limits", resource="cpu", {selected}}}"#
    ));
    let shares = with_pod_group(&format!("{used} / {limit}"), "pod");
    let shares = vec![(
        Signal::CpuLimitRatio,
        format!("max by (namespace, pod_group) ({shares})"),
    )];
    let others = OTHERS.map(|(signal, query)| {
        let query = query.replace("$namespaces", &selected).replace("$window", WINDOW);
        vec![(signal, query)]
    });
    let requests = REQUESTS.map(|metrics| metrics.queries(&pattern));
    let all = requests.into_iter().chain(containers).chain(others).chain([shares]);
    all.map(|queries| Source { queries, is_own: false }).collect()
}

impl Requests {
    fn queries(&self, namespaces: &str) -> Vec<(Signal, String)> {
        let (namespace, served) = (self.namespace, self.served);
        let sum = |metric: &str, matchers: &str, more_labels: &str| {
            let rate = format!(r#"rate({metric}{{{namespace}=~"{namespaces}", {served}, {matchers}}}[{WINDOW}])"#);
            let (labels, rate) = match self.by {
                By::Pod(label) => ("pod_group", with_pod_group(&rate, label)),
                By::Labels(labels) => (labels, rate),
            };
            let reporter = if namespace == "namespace" { "" } else { "namespace, " };
            format!("sum by ({reporter}{namespace}, {labels}{more_labels}) ({rate})")
        };
        let (all, successful) = (sum(self.counter, "", ""), sum(self.counter, self.successful, ""));
        let buckets = sum(self.histogram, "", ", le");
        let quantile = |share: f64| format!("histogram_quantile({share}, {buckets}) / {}", self.units_per_second);
        vec![
            (Signal::Requests, all.clone()),
            // There is no series of successful requests if all have failed.
            (Signal::SuccessRatio, format!("({successful} or 0 * {all}) / {all}")),
            (Signal::LatencyP50, quantile(0.5)),
            (Signal::LatencyP90, quantile(0.9)),
        ]
    }
}

/// Adds the label `pod_group`: `web-` for all pods of the Deployment `web`, and else the name of
/// the pod. That keeps responses small, and quantiles cover the whole Deployment.
fn with_pod_group(query: &str, pod_label: &str) -> String {
    let pattern = format!("(.+-)[{GENERATED}]{{9,10}}-[{GENERATED}]{{5}}|(.*)");
    format!(r#"label_replace({query}, "pod_group", "$1$2", "{pod_label}", "{pattern}")"#)
}

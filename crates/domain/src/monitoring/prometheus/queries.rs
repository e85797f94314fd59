//! The queries for signals. Each one covers all workloads, claims or nodes.

use opsdeck_diagnosis::Signal;
use serde::Deserialize;
use std::sync::LazyLock;

/// A rate needs two samples, and many installations scrape once a minute.
const WINDOW: &str = "2m";
/// More namespaces would make the URL too long, so the query then covers all.
const MAX_NAMESPACES: usize = 20;
/// Some callers always give up, so their requests count as failed only from this share on.
const MIN_ABANDONED_SHARE: f64 = 0.5;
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

/// An item of `request-metrics.yaml`, which explains the fields.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Requests {
    pub id: String,
    counter: Option<String>,
    pub histogram: String,
    pub milliseconds: bool,
    optional_unit: bool,
    namespace: Option<String>,
    pod: Option<String>,
    by: Vec<String>,
    pub target_info: bool,
    served: String,
    successful: String,
    abandoned: Option<String>,
    pub sample: Vec<String>,
}

pub static REQUESTS: LazyLock<Vec<Requests>> = LazyLock::new(|| {
    serde_saphyr::from_str(include_str!("../../../request-metrics.yaml")).expect("the table is valid")
});

/// Metric of cAdvisor without `container_`, and the factor to the unit of the signal.
const CONTAINERS: [(Signal, &str, f64); 4] = [
    (Signal::CpuCores, "cpu_usage_seconds_total", 1.0),
    (Signal::MemoryBytes, "memory_working_set_bytes", 1.0),
    (Signal::CpuThrottled, "cpu_cfs_throttled_seconds_total", 1.0),
    // kube-prometheus-stack drops the seconds. A period lasts 100 ms.
    (Signal::CpuThrottled, "cpu_cfs_throttled_periods_total", 0.1),
];

/// The resource of a container's limit, and the metric of its use.
const LIMITS: [(Signal, &str, &str); 2] = [
    (Signal::CpuLimitRatio, "cpu", "cpu_usage_seconds_total"),
    (Signal::MemoryLimitRatio, "memory", "memory_working_set_bytes"),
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
        r#"1 - avg by (namespace, node, instance) (rate(node_cpu_seconds_total{$cluster mode="idle"}[$window]))"#,
    ),
    (
        Signal::MemoryRatio,
        "1 - max by (namespace, node, instance) \
         (node_memory_MemAvailable_bytes{$cluster} / node_memory_MemTotal_bytes{$cluster})",
    ),
    (
        Signal::TcpRetransmits,
        "max by (namespace, node, instance) (rate(node_netstat_Tcp_RetransSegs{$cluster}[$window]))",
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
/// All series must have the `labels`.
pub fn built_in(namespaces: &[String], labels: &[(String, String)]) -> Vec<Source> {
    let cluster = labels
        .iter()
        .map(|(name, value)| format!("{name}={},", serde_json::json!(value)));
    let cluster = String::from_iter(cluster);
    let pattern = match namespaces.len() {
        1..=MAX_NAMESPACES => namespaces.join("|"),
        _ => ".+".into(),
    };
    let selected = format!(r#"{cluster}namespace=~"{pattern}""#);
    // A container has two series after a restart, or if its kubelet is scraped twice.
    let of_container = |series: String| format!("max by (namespace, pod, container) ({series})");
    let used = |metric: &str| {
        let is_counter = metric.ends_with("_total");
        let function = if is_counter { "rate" } else { "last_over_time" };
        of_container(format!(
            r#"{function}(container_{metric}{{{selected}, container!~"|POD"}}[{WINDOW}])"#
        ))
    };
    let containers = CONTAINERS.map(|(signal, metric, factor)| {
        let each = with_pod_group(&used(metric), "pod");
        vec![(signal, format!("sum by (namespace, pod_group) ({each}) * {factor}"))]
    });
    let shares = LIMITS.map(|(signal, resource, metric)| {
        // Any pod can export such a series, but Prometheus labels it with that pod's namespace.
        let matchers = format!(r#"{{resource="{resource}", {selected}}}"#);
        // The services of Google and Azure refuse a pattern for the name of a metric.
        let limit = of_container(format!(
            "kube_pod_container_resource_limits{matchers} or kube_pod_init_container_resource_limits{matchers}"
        ));
        let shares = with_pod_group(&format!("{} / {limit}", used(metric)), "pod");
        vec![(signal, format!("max by (namespace, pod_group) ({shares})"))]
    });
    let others = OTHERS.map(|(signal, query)| {
        let query = query
            .replace("$cluster", &cluster)
            .replace("$namespaces", &selected)
            .replace("$window", WINDOW);
        vec![(signal, query)]
    });
    let requests = REQUESTS.iter().map(|metrics| {
        // A name without a namespace is known to be unique only if all namespaces are read.
        let takes_all = namespaces.is_empty() && metrics.pod.is_none();
        metrics.queries(&cluster, if takes_all { ".*" } else { &pattern })
    });
    let all = requests.chain(containers).chain(others).chain(shares);
    all.map(|queries| Source { queries, is_own: false }).collect()
}

impl Requests {
    pub fn counter(&self) -> String {
        self.counter
            .clone()
            .unwrap_or_else(|| format!("{}_count", self.histogram))
    }

    /// Returns the other name of a part of the histogram, if stores can leave out its unit.
    fn without_unit(&self, metric: &str) -> Option<String> {
        if !self.optional_unit {
            return None;
        }
        let (stem, _unit) = self.histogram.rsplit_once('_')?;
        Some(format!("{stem}{}", metric.strip_prefix(&self.histogram)?))
    }

    /// Returns the rate of each series, with the labels that name its workload.
    fn rate(&self, metric: &str, matchers: &str, cluster: &str, namespaces: &str) -> String {
        const TARGET: &str = "job, instance, exported_job, exported_instance";
        let selected = self
            .namespace
            .as_ref()
            .map(|label| format!(r#"{label}=~"{namespaces}","#));
        let (selected, served) = (selected.unwrap_or_default(), &self.served);
        let rate = |selected: &str| {
            let of = |name: &str| format!("rate({name}{{{cluster}{selected}{served},{matchers}}}[{WINDOW}])");
            match self.without_unit(metric) {
                Some(other) => format!("({} or {})", of(metric), of(&other)),
                None => of(metric),
            }
        };
        let rate = match self.target_info {
            // A target has two series for a while after one of its attributes has changed.
            true => format!(
                "{} * on ({TARGET}) group_left (k8s_namespace_name, k8s_pod_name) \
                 topk by ({TARGET}) (1, target_info{{{cluster}{selected}}})",
                rate("")
            ),
            false => rate(&selected),
        };
        self.pod.as_ref().map(|pod| with_pod_group(&rate, pod)).unwrap_or(rate)
    }

    fn queries(&self, cluster: &str, namespaces: &str) -> Vec<(Signal, String)> {
        // The label `namespace` tells who has reported a series.
        let mut labels = vec!["namespace"];
        labels.extend(self.namespace.iter().chain(&self.by).map(String::as_str));
        labels.extend(self.pod.as_ref().map(|_| "pod_group"));
        labels.dedup();
        let sum = |metric: &str, matchers: &str, more_labels: &str| {
            let rate = self.rate(metric, matchers, cluster, namespaces);
            format!("sum by ({}{more_labels}) ({rate})", labels.join(", "))
        };
        let (all, successful) = (sum(&self.counter(), "", ""), sum(&self.counter(), &self.successful, ""));
        let buckets = sum(&format!("{}_bucket", self.histogram), "", ", le");
        let per_second = if self.milliseconds { 1000 } else { 1 };
        let quantile = |share: f64| format!("histogram_quantile({share}, {buckets}) / {per_second}");
        let [duration, count] = ["sum", "count"].map(|part| sum(&format!("{}_{part}", self.histogram), "", ""));
        // There is no series of successful requests if all have failed.
        let mut success = format!("({successful} or 0 * {all}) / {all}");
        let aborted = self.abandoned.as_ref().map(|matchers| {
            let abandoned = sum(&self.counter(), matchers, "");
            format!("{abandoned} / {all} >= {MIN_ABANDONED_SHARE}")
        });
        if let Some(aborted) = &aborted {
            success = format!("{success} - ({aborted} or 0 * {all})");
        }
        let mut queries = vec![
            (Signal::Requests, all),
            (Signal::SuccessRatio, success),
            (Signal::LatencyMean, format!("{duration} / {count} / {per_second}")),
            (Signal::LatencyP50, quantile(0.5)),
            (Signal::LatencyP90, quantile(0.9)),
        ];
        queries.extend(aborted.map(|query| (Signal::AbortedRatio, query)));
        queries
    }
}

/// Adds the label `pod_group`: `web-` for all pods of the Deployment `web`, and else the name of
/// the pod. That keeps responses small, and quantiles cover the whole Deployment.
fn with_pod_group(query: &str, pod_label: &str) -> String {
    let pattern = format!("(.+-)[{GENERATED}]{{9,10}}-[{GENERATED}]{{5}}|(.*)");
    format!(r#"label_replace({query}, "pod_group", "$1$2", "{pod_label}", "{pattern}")"#)
}

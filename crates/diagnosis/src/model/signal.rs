//! The quantities that are measured over time, and their units.

/// Defines [`Signal`] from a table: variant, name in `signals.csv`, title and unit.
macro_rules! signals {
    ($($variant:ident: $name:literal, $title:literal, $unit:ident;)*) => {
        /// A quantity that is measured over time.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Signal {
            $(#[doc = $title] $variant,)*
        }

        impl Signal {
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// Returns the name in `signals.csv` and in the API.
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $name,)* }
            }

            /// Returns a short phrase for people, for example "successful requests".
            pub fn title(self) -> &'static str {
                match self { $(Self::$variant => $title,)* }
            }

            pub fn unit(self) -> Unit {
                match self { $(Self::$variant => Unit::$unit,)* }
            }
        }
    };
}

signals! {
    // Workloads. Each value is the sum of all pods, or is about all their requests. The share of
    // the limit is that of the container with the highest one.
    ReadyReplicas: "ready_replicas", "ready replicas", Count;
    Restarts: "restarts", "restarts", Count;
    CpuCores: "cpu_cores", "CPU", Cores;
    CpuThrottled: "cpu_throttled_seconds_per_second", "CPU throttling", Ratio;
    CpuLimitRatio: "cpu_limit_ratio", "used share of the CPU limit", Ratio;
    MemoryBytes: "memory_bytes", "memory", Bytes;
    MemoryLimitRatio: "memory_limit_ratio", "used share of the memory limit", Ratio;
    LogErrors: "log_errors_per_minute", "errors in the log", PerMinute;
    Requests: "requests_per_second", "requests", PerSecond;
    SuccessRatio: "success_ratio", "successful requests", Ratio;
    RejectedRatio: "rejected_ratio", "rejected requests", Ratio;
    // The requests that count as failed only because their client has stopped waiting.
    AbortedRatio: "aborted_ratio", "aborted requests", Ratio;
    LatencyMean: "latency_mean_seconds", "mean latency", Seconds;
    LatencyP50: "latency_p50_seconds", "median latency", Seconds;
    LatencyP90: "latency_p90_seconds", "p90 latency", Seconds;
    LatencyP95: "latency_p95_seconds", "p95 latency", Seconds;

    // PersistentVolumeClaims
    VolumeUsedRatio: "volume_used_ratio", "volume usage", Ratio;

    // Nodes
    CpuRatio: "cpu_ratio", "CPU usage", Ratio;
    MemoryRatio: "memory_ratio", "memory usage", Ratio;
    TcpRetransmits: "tcp_retransmits_per_second", "TCP retransmits", PerSecond;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Count,
    Cores,
    Bytes,
    /// 1 is 100 %.
    Ratio,
    Seconds,
    PerSecond,
    PerMinute,
}

impl Signal {
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|signal| signal.name() == name)
    }
}

impl Unit {
    /// Returns a value with its unit, for example `120 ms` or `97 %`.
    pub fn format(self, value: f64) -> String {
        const MIB: f64 = 1024.0 * 1024.0;
        match self {
            Self::Count => rounded(value),
            Self::Cores => format!("{:.0}m", value * 1000.0),
            Self::Bytes => format!("{} MiB", rounded(value / MIB)),
            Self::Ratio => format!("{} %", rounded(value * 100.0)),
            Self::Seconds if value < 1.0 => format!("{} ms", rounded(value * 1000.0)),
            Self::Seconds => format!("{} s", rounded(value)),
            Self::PerSecond => format!("{}/s", rounded(value)),
            Self::PerMinute => format!("{}/min", rounded(value)),
        }
    }
}

/// Returns a number with one decimal place if it is below 10, and else with none.
fn rounded(value: f64) -> String {
    let scale = if value.abs() < 10.0 { 10.0 } else { 1.0 };
    ((value * scale).round() / scale).to_string()
}

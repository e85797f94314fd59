//! Collects the metrics that have the names of the ChatCLI operator. Only the leader counts, and
//! only while the operator does not, so a sum over all pods counts everything once.

use crate::runtime::{ChangeFeed, Context};
use jiff::Timestamp;
use opsdeck_domain::{
    fleet::federation::count_by_health,
    incidents::record::status::CLOSED_STATES,
    storage::object::whole_second,
    views::metrics::{self, Metric, MetricKind, Sample},
};
use opsdeck_resources::{
    Address, ApprovalRequest, ChannelType, ClusterRegistration, IncidentSLA, Issue, IssueState, RemediationPlan,
    ServiceLevelObjective, Severity, Typed as _,
};
use opsdeck_store::{
    catalog::{Indexed, Selection, Snapshot},
    lock,
};
use prometheus_client::{
    collector::Collector,
    encoding::{DescriptorEncoder, EncodeMetric as _, MetricEncoder},
    metrics::{
        MetricType,
        counter::ConstCounter,
        gauge::ConstGauge,
        histogram::{Histogram, exponential_buckets},
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::{Arc, Mutex},
    time::Duration,
};

pub const PREFIX: &str = "chatcli_operator";

/// Clones share the values.
#[derive(Clone, Debug, Default)]
pub struct OperatorMetrics(Arc<Mutex<AllSeries>>);

/// By the name of the metric and the values of its labels.
type AllSeries = BTreeMap<(&'static str, Vec<String>), Series>;

#[derive(Debug)]
struct Series {
    kind: MetricKind,
    value: f64,
    histogram: Option<Histogram>,
    owner: Option<Address>,
}

/// The result of an attempt to send a notification.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SendResult {
    Sent,
    Failed,
    InvalidSettings,
}

// === impl OperatorMetrics ===

impl OperatorMetrics {
    pub fn record(&self, samples: impl IntoIterator<Item = Sample>) {
        let mut all = lock(&self.0);
        samples.into_iter().for_each(|sample| add(&mut all, sample));
    }

    /// Counts one attempt. A summary has no severity.
    pub fn notification(&self, kind: &ChannelType, severity: Option<&Severity>, result: SendResult, elapsed: Duration) {
        let kind = if kind.is_known() { kind.as_str() } else { "other" };
        let severity = severity.map_or("none", metrics::severity_label);
        let attempt = |result| metrics::NOTIFICATIONS.sample(&[kind, severity, result], 1.0);
        let failure = |reason| metrics::NOTIFICATIONS_FAILED.sample(&[kind, reason], 1.0);
        let time = metrics::NOTIFICATION_TIME.sample(&[kind], elapsed.as_secs_f64());
        self.record(match result {
            SendResult::Sent => vec![attempt("success"), time],
            SendResult::Failed => vec![attempt("failure"), failure("send"), time],
            SendResult::InvalidSettings => vec![failure("sender_create")],
        });
    }

    /// Sets the gauges, and removes the series of deleted objects.
    pub fn refresh(&self, snapshot: &Snapshot, is_acting: bool) {
        let mut all = lock(&self.0);
        all.retain(|_, series| {
            !matches!(series.kind, MetricKind::Lowest | MetricKind::Highest)
                && series.owner.iter().all(|owner| snapshot.metadata(owner).is_some())
        });
        if is_acting {
            gauges(snapshot).for_each(|sample| add(&mut all, sample));
        }
    }
}

impl Collector for OperatorMetrics {
    fn encode(&self, mut encoder: DescriptorEncoder) -> fmt::Result {
        let all = lock(&self.0);
        for metric in metrics::ALL {
            let type_ = match metric.kind {
                MetricKind::Counter => MetricType::Counter,
                MetricKind::Histogram(..) => MetricType::Histogram,
                MetricKind::BareCounter | MetricKind::Lowest | MetricKind::Highest => MetricType::Gauge,
            };
            let help = format!("{}.", metric.help);
            let mut family = encoder.encode_descriptor(metric.name, &help, None, type_)?;
            let first = (metric.name, Vec::new());
            if metric.labels.is_empty() {
                all.get(&first).unwrap_or(&Series::new(metric, 0.0)).encode(family)?;
                continue;
            }
            for ((_, values), series) in all.range(first..).take_while(|((name, _), _)| *name == metric.name) {
                let labels = metric.labels.iter().copied().zip(values.iter().map(String::as_str));
                let labels: Vec<_> = labels.collect();
                series.encode(family.encode_family(&labels)?)?;
            }
        }
        Ok(())
    }
}

// === impl Series ===

impl Series {
    fn new(metric: &Metric, value: f64) -> Self {
        let histogram = match metric.kind {
            MetricKind::Histogram(first, count) => Some(Histogram::new(exponential_buckets(first, 2.0, count))),
            _ => None,
        };
        Self {
            kind: metric.kind,
            value,
            histogram,
            owner: None,
        }
    }

    fn encode(&self, encoder: MetricEncoder<'_>) -> fmt::Result {
        match (&self.histogram, self.kind) {
            (Some(histogram), _) => histogram.encode(encoder),
            (None, MetricKind::Counter) => ConstCounter::new(self.value as u64).encode(encoder),
            (None, _) => ConstGauge::new(self.value).encode(encoder),
        }
    }
}

fn add(all: &mut AllSeries, sample: Sample) {
    let (metric, value) = (sample.metric, sample.value);
    let entry = all.entry((metric.name, sample.labels));
    let merged = entry.and_modify(|series| {
        series.value = match metric.kind {
            MetricKind::Lowest => series.value.min(value),
            MetricKind::Highest => series.value.max(value),
            _ => series.value + value,
        };
    });
    let series = merged.or_insert_with(|| Series::new(metric, value));
    series.owner = sample.owner;
    if let Some(histogram) = &series.histogram {
        histogram.observe(value);
    }
}

fn gauges(snapshot: &Snapshot) -> impl Iterator<Item = Sample> {
    let issues = snapshot.table::<Issue>();
    let closed = issues.count(&Selection::default().filter("state", CLOSED_STATES.iter().map(IssueState::as_str)));
    let active = metrics::ACTIVE_ISSUES.sample(&[], (issues.len() - closed) as f64);
    let pending = (snapshot.table::<ApprovalRequest>()).count(&Selection::default().filter("state", ["Pending"]));
    // Nobody updates the status of a registration in another namespace.
    let clusters = (snapshot.objects::<ClusterRegistration>()).filter(|it| it.namespace() == snapshot.own_namespace());
    let objectives = snapshot.table::<ServiceLevelObjective>().iter();
    let slas = snapshot.table::<IncidentSLA>().iter();
    (objectives.flat_map(|row| metrics::of_objective(&row.object)))
        .chain(slas.filter_map(|row| metrics::of_sla(&row.object)))
        .chain(metrics::of_clusters(count_by_health(clusters)))
        .chain([active, metrics::APPROVALS_PENDING.sample(&[], pending as f64)])
}

/// Counts the changes of objects while this replica acts. Runs until it is dropped.
pub(crate) async fn count_changes(context: Context) {
    let started = whole_second(context.now());
    let mut feed = ChangeFeed::new(context.catalog.clone());
    let (mut before, _) = feed.read().await;
    loop {
        feed.changed().await;
        let (after, changed) = feed.read().await;
        if context.may_write() {
            let difference = Difference {
                before: &before,
                after: &after,
                changed,
                started,
            };
            let samples = [
                difference.samples::<Issue>(metrics::of_issue),
                difference.samples::<RemediationPlan>(metrics::of_plan),
                difference.samples::<ApprovalRequest>(metrics::of_request),
            ];
            context.metrics.record(samples.into_iter().flatten());
        }
        before = after;
    }
}

struct Difference<'a> {
    before: &'a Snapshot,
    after: &'a Snapshot,
    /// None if any object may have changed.
    changed: Option<BTreeSet<Address>>,
    /// Older objects that appear come from the first list or from an import, and are no event.
    started: Timestamp,
}

impl Difference<'_> {
    fn samples<K: Indexed>(&self, of_change: fn(Option<&K>, &K) -> Vec<Sample>) -> Vec<Sample> {
        let objects: Vec<&Arc<K>> = match &self.changed {
            Some(changed) => changed.iter().filter_map(|at| self.after.object(at)).collect(),
            None => self.after.table::<K>().iter().map(|row| &row.object).collect(),
        };
        let changes = objects.into_iter().filter_map(|new| {
            let old = (self.before.object::<K>(&new.address())).filter(|old| old.meta().uid == new.meta().uid);
            let is_event = old.map_or(new.created() >= Some(self.started), |old| !Arc::ptr_eq(old, new));
            is_event.then(|| of_change(old.map(|old| &**old), new))
        });
        changes.flatten().collect()
    }
}

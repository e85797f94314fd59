//! The signals of the sample cluster.

use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Point, ResourceRef, Signal, Signals};
use opsdeck_store::source::sample::{RECORDED_NAMESPACE, code_error, shop};

const MIB: f64 = 1024.0 * 1024.0;
/// The bytes that booking-api uses while it works.
pub(super) const NEEDED_MEMORY: f64 = 182.0 * MIB;
/// The minutes since the callers of itinerary began to fail.
const CUT_OFF_MINUTES: i64 = 8;
const HEALTHY_MINUTES: i64 = 16;

#[derive(Debug)]
pub(super) struct Course {
    resource: ResourceRef,
    signal: Signal,
    healthy: f64,
    /// The age of the problem in minutes.
    age: i64,
    /// One value for each minute of the problem. The last one stays.
    broken: Vec<f64>,
}

/// Returns the signals of the recording, and those of further workloads and their nodes.
pub(super) fn courses(workloads: &[shop::Workload]) -> Vec<Course> {
    use Signal::{MemoryBytes, MemoryRatio, ReadyReplicas, Restarts, SuccessRatio};
    let mut all = Vec::new();
    let mut add = |resource, signal, healthy, age, broken: &[f64]| {
        all.push(Course {
            resource,
            signal,
            healthy,
            age,
            broken: broken.to_vec(),
        });
    };
    let recorded = |name| ResourceRef::new("Deployment", RECORDED_NAMESPACE, name);
    let (memory, restarts) = (
        [47.0, 63.0, 31.0, 61.0].map(|it| it * MIB),
        [2, 4, 5, 6, 7, 8, 9, 10, 11, 12],
    );
    add(recorded("booking-api"), ReadyReplicas, 1.0, 6, &[0.0]);
    add(recorded("booking-api"), MemoryBytes, NEEDED_MEMORY, 6, &memory);
    add(recorded("booking-api"), Restarts, 0.0, 6, &[1., 3., 4., 4., 4., 5.]);
    add(recorded("fare-search"), ReadyReplicas, 1.0, 19, &[1.0]);
    add(recorded("loyalty"), ReadyReplicas, 1.0, 42, &[1.0]);
    add(recorded("loyalty"), Restarts, 0.0, 42, &restarts.map(f64::from));
    if !workloads.is_empty() {
        let unexplained = || recorded(shop::UNEXPLAINED);
        add(unexplained(), ReadyReplicas, 2.0, 12, &[1.0]);
        add(unexplained(), Restarts, 0.0, 12, &[2., 4., 5., 5., 6., 6., 6., 6., 7.]);
        add(unexplained(), Signal::MemoryLimitRatio, 0.41, 0, &[]);
        add(unexplained(), Signal::CpuThrottled, 0.0, 0, &[]);
        add(recorded(code_error::WORKLOAD), SuccessRatio, 1.0, 5, &[0.67]);
        for (namespace, name, _) in shop::SHARED {
            add(
                ResourceRef::new("Deployment", namespace, name),
                ReadyReplicas,
                1.0,
                9,
                &[0.0],
            );
        }
    }
    for (number, it) in workloads.iter().enumerate() {
        let resource = || ResourceRef::new("Deployment", &it.namespace, &it.name);
        let share = f64::from(it.memory) / 100.0;
        let bytes = f64::from(it.replicas * it.limit) * MIB * share;
        add(resource(), MemoryBytes, bytes, 0, &[]);
        match it.failing.map(|percent| 1.0 - f64::from(percent) / 100.0) {
            Some(ratio @ ..1.0) => add(resource(), SuccessRatio, 1.0, CUT_OFF_MINUTES, &[ratio]),
            Some(_) => add(resource(), SuccessRatio, 1.0, 0, &[]),
            None => {}
        }
        if number < shop::NODES {
            let node = ResourceRef::new("Node", "", &shop::node_name(number));
            add(node, MemoryRatio, share + 0.15, 0, &[]);
        }
    }
    all
}

impl Course {
    pub(super) fn add_history(&self, signals: &mut Signals, now: Timestamp) {
        for minutes_ago in (0..=self.age + HEALTHY_MINUTES).rev() {
            let minute = usize::try_from(self.age - minutes_ago).ok();
            let value = minute.and_then(|minute| self.broken.get(minute).or(self.broken.last()));
            self.add(signals, now - SignedDuration::from_mins(minutes_ago), value);
        }
    }

    /// Adds the present value. A signal that no fix changes gets one point a minute.
    pub(super) fn extend(&self, signals: &mut Signals, now: Timestamp, is_broken: impl Fn(&ResourceRef) -> bool) {
        let last = signals.get(&self.resource, self.signal).and_then(|it| it.last());
        if !self.broken.is_empty() || last.is_none_or(|last| now.duration_since(last.time).as_mins() > 0) {
            self.add(signals, now, self.broken.last().filter(|_| is_broken(&self.resource)));
        }
    }

    fn add(&self, signals: &mut Signals, time: Timestamp, broken: Option<&f64>) {
        let value = *broken.unwrap_or(&self.healthy);
        signals.add(&self.resource, self.signal, Point { time, value });
    }
}

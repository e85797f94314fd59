//! The facts that no Kubernetes object has: how programs behave, and when things are broken.

use super::workload::Workload;
use jiff::Timestamp;
use std::{collections::BTreeMap, ops::Range, sync::Arc};

/// Seconds since 1970.
pub(super) type Time = i64;

/// `Down` is a fault of a node, a registry or a host. The others are faults of an image.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Fault {
    Down,
    Crash,
    OutOfMemory,
    Hang,
    ImageMissing,
    SecretMissing,
}

#[derive(Default)]
pub(super) struct World {
    /// The key is the host name of the workload.
    pub workloads: BTreeMap<String, Arc<Workload>>,
    faults: BTreeMap<String, Vec<(Fault, Range<Time>)>>,
}

impl World {
    pub(super) fn add(&mut self, workloads: &[Workload]) {
        for workload in workloads {
            self.set(&workload.image, workload.fault, 0);
            self.workloads.insert(workload.host(), Arc::new(workload.clone()));
        }
    }

    /// Begins or ends the fault of a subject.
    pub(super) fn set(&mut self, subject: &str, fault: Option<Fault>, now: Time) {
        if self.fault(subject, now) != fault {
            let history = self.faults.entry(subject.into()).or_default();
            if let Some((_, period)) = history.last_mut() {
                period.end = period.end.min(now);
            }
            history.extend(fault.map(|fault| (fault, now..Time::MAX)));
        }
    }

    pub(super) fn fault(&self, subject: &str, at: Time) -> Option<Fault> {
        let mut history = self.faults.get(subject)?.iter();
        history.find_map(|(fault, period)| period.contains(&at).then_some(*fault))
    }

    pub(super) fn is_down(&self, subject: &str, at: Time) -> bool {
        self.fault(subject, at).is_some()
    }
}

pub(super) fn clock() -> Time {
    Timestamp::now().as_second()
}

pub(super) fn timestamp(time: Time) -> Timestamp {
    Timestamp::from_second(time).unwrap()
}

//! Metrics of fixes.

use opsdeck_domain::fixes::Plan;
use prometheus_client::{
    metrics::{family::Family, gauge::Gauge},
    registry::Registry,
};

#[derive(Clone, Debug, Default)]
pub struct FixMetrics {
    states: Family<[(&'static str, String); 1], Gauge>,
    freezes: Gauge,
}

impl FixMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        registry.register("fixes", "Stored fixes by their state", self.states.clone());
        registry.register(
            "fix_freezes",
            "Freezes of the cluster or of a namespace",
            self.freezes.clone(),
        );
    }

    pub fn set(&self, plans: &[Plan], freezes: usize) {
        let mut states: Vec<_> = plans.iter().map(|plan| format!("{:?}", plan.record.state())).collect();
        states.sort();
        let count = |number: usize| i64::try_from(number).unwrap_or(i64::MAX);
        self.states.clear();
        for same in states.chunk_by(PartialEq::eq) {
            let labels = [("state", same[0].clone())];
            self.states.get_or_create(&labels).set(count(same.len()));
        }
        self.freezes.set(count(freezes));
    }
}

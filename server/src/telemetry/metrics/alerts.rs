//! Metrics of received alerts.

use opsdeck_domain::alerts::Outcome;
use prometheus_client::{
    encoding::EncodeLabelSet,
    metrics::{counter::Counter, family::Family},
    registry::Registry,
};

#[derive(Clone, Debug, Default)]
pub struct AlertMetrics {
    received: Family<ResultLabels, Counter>,
}

#[derive(Clone, Debug, EncodeLabelSet, Eq, Hash, PartialEq)]
struct ResultLabels {
    result: &'static str,
}

impl AlertMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        registry.register(
            "alerts_received",
            "Received alerts by their result",
            self.received.clone(),
        );
        // `increase` misses the first alerts of a series that did not exist before.
        self.count(&[]);
    }

    pub fn count(&self, outcomes: &[Outcome]) {
        for outcome in Outcome::ALL {
            let count = outcomes.iter().filter(|other| **other == outcome).count();
            let result = outcome.as_str();
            self.received
                .get_or_create(&ResultLabels { result })
                .inc_by(count as u64);
        }
    }
}

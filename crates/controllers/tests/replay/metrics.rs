//! The series that the stand-in for Prometheus serves. The query of a series is its signal's name.

use super::behavior::{Behavior, Period};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::{collections::BTreeMap, ops::RangeInclusive};

#[derive(Default)]
pub(super) struct Metrics {
    pub is_down: bool,
    /// Unix times with their values, by signal and by target.
    series: BTreeMap<String, BTreeMap<String, Vec<(i64, f64)>>>,
}

impl Metrics {
    /// Adds a point to each series of a target. The level of a later step replaces an earlier one.
    pub(super) fn scrape<'a>(&mut self, target: &str, periods: impl Iterator<Item = &'a Period>, now: Timestamp) {
        let mut levels = BTreeMap::new();
        for period in periods.filter(|period| period.includes(now) && !self.is_down) {
            if let Behavior::Metric(more) = &period.behavior {
                levels.extend(more);
            }
        }
        for (signal, level) in levels {
            let series = self.series.entry(signal.clone()).or_default().entry(target.into());
            series.or_default().extend(level.map(|level| (now.as_second(), level)));
        }
    }

    /// Returns the response to a range query.
    pub(super) fn query(&self, query: &str, range: RangeInclusive<i64>) -> Value {
        let result = self
            .series
            .get(query)
            .into_iter()
            .flatten()
            .filter_map(|(target, points)| {
                let labels = match target.split_once('/') {
                    Some((namespace, name)) => {
                        json!({"namespace": namespace, "workload": name, "persistentvolumeclaim": name})
                    }
                    None => json!({ "node": target }),
                };
                let points = points.iter().filter(|(time, _)| range.contains(time));
                let values = Vec::from_iter(points.map(|(time, value)| json!([time, value.to_string()])));
                (!values.is_empty()).then(|| json!({"metric": labels, "values": values}))
            });
        json!({"status": "success", "data": {"resultType": "matrix", "result": Vec::from_iter(result)}})
    }
}

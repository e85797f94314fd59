//! Costs of language models. The operator keeps a ConfigMap per namespace with an entry per
//! incident. Opsdeck keeps its own cost in the Issue.

use super::{Period, Scope};
use crate::{incidents::explanations::spending, shares::AnyIncident};
use jiff::Timestamp;
use opsdeck_api::analytics::CostSummary;
use opsdeck_resources::{COST_LEDGER, ConfigMap, Typed as _, moment};
use serde::Deserialize;
use std::collections::BTreeSet;

/// Default period in days.
pub const DEFAULT_COST_DAYS: i64 = 30;

const MANAGER: &str = "app.kubernetes.io/managed-by";
const OPERATOR: &str = "chatcli-operator";

/// Namespace and name.
type Incident<'a> = (&'a str, &'a str);

/// The relevant fields of an entry.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct CostEntry {
    llm_costs: Option<Costs>,
    #[serde(deserialize_with = "moment::deserialize")]
    recorded_at: Option<Timestamp>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Costs {
    #[serde(rename = "estimatedCostUSD")]
    estimated_cost_usd: Option<f64>,
}

pub fn cost<'a>(
    ledgers: impl IntoIterator<Item = &'a ConfigMap>,
    issues: impl IntoIterator<Item: Into<AnyIncident<'a>>>,
    scope: &Scope,
    period: &Period,
) -> CostSummary {
    let (mut incidents, mut total, mut own_model) = (BTreeSet::new(), 0.0, None);
    for (incident, entry) in entries(ledgers, scope) {
        if entry.time().is_none_or(|time| period.contains(time)) {
            incidents.insert(incident);
            total += entry.dollars();
        }
    }
    for (incident, entry) in own_entries(issues, scope).filter(|(_, entry)| period.contains(entry.at)) {
        incidents.insert(incident);
        total += entry.spent.cost.unwrap_or_default().0;
        own_model = Some(spending::sum(&own_model.unwrap_or_default(), &entry.spent));
    }
    let count = incidents.len() as u64;
    let dates = period.api_period();
    CostSummary {
        period_start: dates.start,
        period_end: dates.end,
        total_llm_cost: total.into(),
        incident_count: count,
        cost_per_incident: if count == 0 { 0.0 } else { total / count as f64 }.into(),
        own_model,
    }
}

/// Returns the next time at which an entry enters or leaves the period.
pub fn next_change_of_cost<'a>(
    ledgers: impl IntoIterator<Item = &'a ConfigMap>,
    issues: impl IntoIterator<Item: Into<AnyIncident<'a>>>,
    scope: &Scope,
    period: &Period,
) -> Option<Timestamp> {
    let own = own_entries(issues, scope).map(|(_, entry)| entry.at);
    period.next_change_at(entries(ledgers, scope).filter_map(|(_, entry)| entry.time()).chain(own))
}

fn own_entries<'a>(
    issues: impl IntoIterator<Item: Into<AnyIncident<'a>>>,
    scope: &Scope,
) -> impl Iterator<Item = (Incident<'a>, spending::Spending)> {
    let all = issues.into_iter().map(Into::into);
    all.filter(|incident| scope.has_namespace(incident.namespace(), Some(&incident.address())))
        .flat_map(|incident| {
            let entries = incident.source_issue().into_iter().flat_map(spending::stored);
            entries.map(move |entry| ((incident.namespace(), incident.name()), entry))
        })
}

/// Returns the valid entries. Without a namespace filter, only ledgers of the operator count.
fn entries<'a>(
    ledgers: impl IntoIterator<Item = &'a ConfigMap>,
    scope: &Scope,
) -> impl Iterator<Item = (Incident<'a>, CostEntry)> {
    let asked_for = !scope.namespaces.is_empty();
    (ledgers.into_iter())
        .filter(|ledger| ledger.name() == COST_LEDGER && scope.has_namespace(ledger.namespace(), None))
        .filter(move |ledger| asked_for || ledger.label(MANAGER) == Some(OPERATOR))
        .flat_map(|ledger| ledger.data.iter().flatten().map(move |entry| (ledger, entry)))
        .filter_map(|(ledger, (name, text))| {
            Some(((ledger.namespace(), name.as_str()), serde_json::from_str(text).ok()?))
        })
}

// === impl CostEntry ===

impl CostEntry {
    /// Returns None for entries without a time, including Go's zero time. They always count.
    fn time(&self) -> Option<Timestamp> {
        self.recorded_at.filter(|time| *time != moment::GO_ZERO)
    }

    fn dollars(&self) -> f64 {
        let costs = self.llm_costs.as_ref().and_then(|costs| costs.estimated_cost_usd);
        costs.unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::{cost, next_change_of_cost};
    use crate::views::analytics::{
        Period, Scope,
        generators::{between, within},
    };
    use jiff::{Timestamp, ToSpan as _};
    use opsdeck_resources::{COST_LEDGER, ConfigMap};
    use opsdeck_testkit::fixtures::{at, incident, noon};
    use proptest::prelude::*;

    const NO_INCIDENTS: [crate::shares::AnyIncident<'_>; 0] = [];

    fn ledger<E: Into<String>>(namespace: &str, entries: impl IntoIterator<Item = E>) -> ConfigMap {
        let mut ledger = ConfigMap::default();
        ledger.metadata.name = Some(COST_LEDGER.into());
        ledger.metadata.namespace = Some(namespace.into());
        ledger.metadata.labels = Some([("app.kubernetes.io/managed-by".into(), "chatcli-operator".into())].into());
        let numbered = entries.into_iter().enumerate();
        ledger.data = Some(
            numbered
                .map(|(number, entry)| (format!("incident-{number}"), entry.into()))
                .collect(),
        );
        ledger
    }

    fn entry(dollars: f64, recorded: Timestamp) -> String {
        format!(
            r#"{{"issueName":"x","llmCosts":{{"totalInputTokens":9,"estimatedCostUSD":{dollars}}},"recordedAt":"{recorded}"}}"#
        )
    }

    /// Returns $0.50 now and $0.25 three days ago in one namespace, and $1 now in another.
    fn ledgers() -> [ConfigMap; 2] {
        let days_ago = |days: i64| noon() - (24 * days).hours();
        [
            ledger("shop", [entry(0.5, noon()), entry(0.25, days_ago(3))]),
            ledger("edge", [entry(1.0, noon())]),
        ]
    }

    fn figures(ledgers: &[ConfigMap], scope: &Scope) -> (u64, f64, f64) {
        let summary = cost(ledgers, NO_INCIDENTS, scope, &Period::of(scope, 30, noon()));
        (
            summary.incident_count,
            summary.total_llm_cost.0,
            summary.cost_per_incident.0,
        )
    }

    #[test]
    fn costs_add_up_by_namespace() {
        assert_eq!(figures(&ledgers(), &Scope::default()), (3, 1.75, 1.75 / 3.0));
        assert_eq!(figures(&ledgers(), &within(&["shop"])), (2, 0.75, 0.375));
        assert_eq!(figures(&ledgers(), &within(&["shop", "edge"])), (3, 1.75, 1.75 / 3.0));
        let last_day = Scope {
            from: Some(noon() - 24.hours()),
            ..within(&["shop"])
        };
        assert_eq!(figures(&ledgers(), &last_day), (1, 0.5, 0.5));
        assert_eq!(figures(&[], &Scope::default()), (0, 0.0, 0.0));
    }

    #[test]
    fn own_cost_adds_to_the_ledger() {
        let entry = |at: Timestamp| {
            let spent = r#"{"requests":1,"inputTokens":900,"outputTokens":100,"cost":0.125}"#;
            format!(r#"{{"at":"{at}","spent":{spent}}}"#)
        };
        let usage = format!("[{},{}]", entry(noon() - (24 * 31).hours()), entry(noon()));
        let issues =
            ["incident-0", "other"].map(|name| incident().named(name).annotated("opsdeck.io/model-usage", &usage));
        let summary = |scope: &Scope| {
            let issues = issues.iter().map(|issue| &**issue);
            cost(&ledgers(), issues, scope, &Period::of(scope, 30, noon()))
        };
        let all = summary(&Scope::default());
        assert_eq!((all.incident_count, all.total_llm_cost.0), (4, 2.0));
        let own = all.own_model.unwrap();
        assert_eq!((own.requests, own.input_tokens, own.output_tokens), (2, 1800, 200));
        assert_eq!(summary(&within(&["edge"])).own_model, None);
    }

    #[test]
    fn invalid_entries_are_ignored() {
        let ledger = ledger(
            "shop",
            [
                "not json",
                "",
                r#"{"llmCosts":{"estimatedCostUSD":"much"}}"#,
                r#"{"llmCosts":{"estimatedCostUSD":8},"recordedAt":"yesterday"}"#,
                r#"{"llmCosts":{"estimatedCostUSD":1}}"#,
                r#"{"llmCosts":{"estimatedCostUSD":2},"recordedAt":"0001-01-01T00:00:00Z"}"#,
                r#"{"llmCosts":null,"recordedAt":null,"news":[]}"#,
                "{}",
            ],
        );
        let long_over = between(None, Some(at("2020-01-01T00:00:00Z")));
        assert_eq!(figures(&[ledger], &long_over), (4, 3.0, 0.75));
    }

    #[test]
    fn sums_saturate() {
        let scope = Scope::default();
        let much = [ledger("shop", [entry(1.5e308, noon()), entry(1.5e308, noon())])];
        let json = serde_json::to_value(cost(&much, NO_INCIDENTS, &scope, &Period::of(&scope, 30, noon()))).unwrap();
        assert_eq!(json["totalLLMCost"].as_f64(), Some(f64::MAX));
        assert_eq!(json["costPerIncident"].as_f64(), Some(f64::MAX));
    }

    #[test]
    fn entry_at_maximum_time_counts_once() {
        let never = [ledger(
            "shop",
            [r#"{"llmCosts":{"estimatedCostUSD":1},"recordedAt":"9999-12-31T23:59:59Z"}"#],
        )];
        assert_eq!(figures(&never, &Scope::default()), (0, 0.0, 0.0));
        let ever = between(Some(noon()), Some(Timestamp::MAX));
        assert_eq!(figures(&never, &ever), (1, 1.0, 1.0));
    }

    #[test]
    fn foreign_ledger_counts_if_requested() {
        let mut own = ledger("shop", [entry(1.0, noon())]);
        own.metadata.labels = None;
        let mut other = ledger("shop", [entry(1.0, noon())]);
        other.metadata.name = Some("settings".into());
        let ledgers = [own, other];
        assert_eq!(figures(&ledgers, &Scope::default()).0, 0);
        assert_eq!(figures(&ledgers, &within(&["shop"])).0, 1);
        assert_eq!(figures(&ledgers, &within(&["edge"])).0, 0);
    }

    #[test]
    fn entry_expires_after_30_days() {
        let period = Period::of(&Scope::default(), 30, noon());
        let change = |scope: &Scope| next_change_of_cost(&ledgers(), NO_INCIDENTS, scope, &period);
        assert_eq!(
            change(&Scope::default()),
            Some(at("2026-10-20T12:00:00Z") + 1.nanosecond())
        );
        assert_eq!(
            change(&within(&["edge"])),
            Some(at("2026-10-23T12:00:00Z") + 1.nanosecond())
        );
    }

    proptest! {
        #[test]
        fn halves_add_up_to_period(
            spent in prop::collection::vec((0..1000u32, 0..100i64), 0..20), middle in 0..100i64,
        ) {
            // Multiples of 0.25, so that sums are exact.
            let entries = spent.iter().map(|(quarters, hours)| entry(f64::from(*quarters) / 4.0, noon() - hours.hours()));
            let ledgers = [ledger("shop", entries)];
            let during = |from, to| figures(&ledgers, &between(from, to));
            let middle = noon() - middle.hours();
            let (early, late) = (during(Some(Timestamp::MIN), Some(middle)), during(Some(middle + 1.nanosecond()), None));
            let whole = during(None, None);
            prop_assert_eq!((early.0 + late.0, early.1 + late.1), (whole.0, whole.1));
            prop_assert!((whole.2 * whole.0 as f64 - whole.1).abs() < 1e-9);
        }
    }
}

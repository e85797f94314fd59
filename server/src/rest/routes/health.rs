//! Health checks and metrics. They need no API key.

use crate::{
    http::metrics_key::{MetricsKey, require_key},
    rest::response::untranslated_json,
    state::{App, AppState},
    telemetry::metrics::Metrics,
};
use axum::{
    Router,
    extract::State,
    middleware::from_fn_with_state,
    response::{IntoResponse as _, Response},
    routing::{any, get},
};
use http::{StatusCode, header};
use jiff::Timestamp;
use opsdeck_controllers::{Name, instances};
use opsdeck_domain::incidents::lifecycle::write_outage::WriteOutage;
use opsdeck_resources::{Kind, moment};
use opsdeck_store::source::SyncState;
use serde::Serialize;
use std::collections::BTreeSet;

#[derive(Serialize)]
struct HealthReport<'a> {
    status: &'a str,
    timestamp: String,
}

pub fn health_routes(app: AppState) -> Router {
    Router::new()
        .route("/healthz", any(live))
        .route("/livez", any(live))
        .route("/readyz", any(ready))
        .with_state(app)
}

/// Returns the routes of the metrics listener.
pub fn metrics_routes(app: AppState, key: Option<MetricsKey>) -> Router {
    let health = health_routes(app.clone());
    let route = get(async move || metrics(&app));
    match key {
        Some(key) => health.route("/metrics", route.layer(from_fn_with_state(key, require_key))),
        None => health.route("/metrics", route),
    }
}

fn metrics(app: &App) -> Response {
    let now = Timestamp::now();
    for kind in Kind::ALL {
        let age = age(app.source.sync_state(kind), now);
        app.metrics.set_data_age(kind.as_str(), age);
    }
    let report = app.controllers.report();
    app.metrics.controllers.set(&report);
    let is_acting = report.leader && !report.operator_active;
    app.metrics.operator.refresh(&app.catalog.snapshot(), is_acting);
    let mut controllers = report.controllers.iter().filter(|_| is_acting);
    if let Some(controller) = controllers.find(|controller| controller.name == Name::Instances.as_str()) {
        let gauges = instances::gauges(&app.catalog.snapshot(), &controller.namespaces);
        app.metrics.operator.record(gauges);
    }
    if is_acting && app.fleet.published_at().is_some() {
        let view = app.fleet.view(&app.catalog.snapshot());
        app.metrics
            .operator
            .record(opsdeck_domain::views::metrics::of_fleet(&view));
    }
    let failing = is_acting.then(|| app.notifications.activity.failing_channels());
    app.metrics
        .failing_channels
        .set(failing.unwrap_or(0).try_into().unwrap_or(i64::MAX));
    let freezes = app.fixes.control().unwrap_or_default().freezes;
    let frozen_scopes = BTreeSet::from_iter(freezes.iter().map(|freeze| &freeze.namespace));
    app.metrics
        .fixes
        .set(&app.fixes.plans(&app.catalog.snapshot()), frozen_scopes.len());
    let text = app.metrics.encode();
    ([(header::CONTENT_TYPE, Metrics::CONTENT_TYPE)], text).into_response()
}

/// Returns the age of the data in seconds, or None if there is no data.
fn age(state: SyncState, now: Timestamp) -> Option<i64> {
    match state {
        SyncState::Current => Some(0),
        SyncState::AsOf(since) => Some((now.as_second() - since.as_second()).max(0)),
        SyncState::Syncing | SyncState::Unavailable(_) => None,
    }
}

async fn live() -> Response {
    report(StatusCode::OK, "ok")
}

/// The server stays ready if the cluster becomes unavailable later, because it can still serve the
/// data that it has.
async fn ready(State(app): State<AppState>) -> Response {
    let unready = |text: &str| report(StatusCode::SERVICE_UNAVAILABLE, text);
    if app.shutdown.requested.is_cancelled() {
        unready("not ready: the server is stopping")
    } else if !app.source.has_synced() {
        unready("not ready: the cluster has not been read yet")
    } else if app.source.issue_refusal() == Some(WriteOutage::DatabaseLost) {
        // Other outages end without a restart, and alerts must arrive meanwhile.
        unready("not ready: the database file was deleted or replaced, restore it and restart the server")
    } else if app.access.is_locked_out() {
        // Nobody could read the warning on the overview, and a rollout must keep the working pods.
        unready("not ready: the list of API keys is invalid, see the log")
    } else {
        report(StatusCode::OK, "ready")
    }
}

fn report(status: StatusCode, text: &str) -> Response {
    let timestamp = moment::format(Timestamp::now());
    let report = HealthReport {
        status: text,
        timestamp,
    };
    (status, untranslated_json(&report).unwrap_or_default()).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_store::source::UnavailableReason;
    use opsdeck_testkit::fixtures::at;

    #[test]
    fn age_grows_while_disconnected() {
        let now = at("2026-09-23T12:01:05Z");
        assert_eq!(age(SyncState::Current, now), Some(0));
        assert_eq!(age(SyncState::AsOf(at("2026-09-23T12:00:00Z")), now), Some(65));
        assert_eq!(age(SyncState::AsOf(at("2026-09-23T12:02:00Z")), now), Some(0));
        assert_eq!(age(SyncState::Syncing, now), None);
        assert_eq!(age(SyncState::Unavailable(UnavailableReason::Forbidden), now), None);
    }
}

//! `POST /alerts`: the webhooks of Alertmanager and Grafana.
//!
//! Alertmanager retries after 5xx only, so every temporary failure is 503.

mod admission;

use self::admission::Admitted;
use crate::{
    alert_audit::audit_openings,
    rest::{Error, freshness::Freshness, response::untranslated_json},
    state::{App, AppState},
};
use axum::{
    extract::{Request, State},
    http::header,
    response::{IntoResponse as _, Response},
};
use jiff::Timestamp;
use opsdeck_api::{
    Single,
    alert::{AlertReceipt, AlertWebhook, IncidentName},
    controller::ControllerState,
    phrase,
};
use opsdeck_controllers::{
    Name,
    alerts::{IntakeError, Stored},
};
use opsdeck_domain::incidents::alerts::{Outcome, payload, stored::MAX_TRACKED};
use opsdeck_resources::Kind;
use opsdeck_store::source::SyncState;
use std::{mem, time::Duration};
use tokio::{task::spawn_blocking, time::Instant};

/// Grafana waits 30 seconds for a response.
const STORE_TIMEOUT: Duration = Duration::from_secs(20);
const MAX_NAMED_INCIDENTS: usize = 100;

const REFUSED: &str = "`opsdeck diagnose --web` takes no alerts, because it keeps nothing; use `opsdeck serve`";
const CONTROLLER_OFF: &str =
    "the controller `alerts` is off, so no incident ends with its alert: add it to --controllers";

/// Receive alerts
///
/// Takes the webhooks of Alertmanager and Grafana. An alert joins the open incident of its
/// workload, or opens one. The request needs a key with the role `alerts`, `operator` or `admin`,
/// also as `Authorization: Bearer`, or the header `X-Grafana-Alerting-Signature`. If the key is
/// limited to namespaces, all other alerts are ignored.
#[utoipa::path(
    post,
    path = "/alerts",
    request_body = AlertWebhook,
    responses((status = 200, description = "The alerts are stored", body = Single<AlertReceipt>)),
)]
pub(crate) async fn receive_alerts(State(app): State<AppState>, request: Request) -> Result<Response, Error> {
    let Admitted { body, scope, permit } = admission::admit(&app, request).await?;
    let intake = app.alerts.clone().ok_or_else(|| Error::not_possible(REFUSED))?;
    let parser = intake.clone();
    // The permit stays with the work, even if the client disconnects.
    let parsed = spawn_blocking(move || (payload::parse(&body, &parser.inventory(), Timestamp::now()), permit));
    let (payload, _permit) = parsed.await.map_err(Error::internal)?;
    let mut payload = payload.map_err(|error| Error::invalid("alerts", error.to_string()))?;
    payload.limit_to(&scope);
    // A failed run leaves its Job for a day, and shows the failure itself.
    if let Some(runner) = &app.code_fixes {
        let is_of_run = |namespace: &str| namespace == runner.settings.namespace;
        let of_runs =
            (payload.alerts).extract_if(.., |it| !it.is_resolved && is_of_run(&it.subject.resource.namespace));
        payload.ignored += of_runs.count();
    }
    // Memory ends with the process, so the sender still gets the error and repeats the alerts.
    let keep = || app.controllers.fallback.keep_alerts(payload.alerts.clone(), &scope);
    require_current_incidents(&app).inspect_err(|_| keep())?;
    let mut stored = Stored::default();
    let deadline = Instant::now() + STORE_TIMEOUT;
    let result = intake
        .store(payload.alerts.clone(), &scope, deadline, &mut stored)
        .await;
    stored.outcomes.extend(vec![Outcome::Ignored; payload.ignored]);
    stored.outcomes.extend(vec![Outcome::Invalid; payload.invalid]);
    app.metrics.alerts.count(&stored.outcomes);
    // In a storm, the sender must not wait for twice as many writes.
    tokio::spawn(audit_openings(app.clone(), mem::take(&mut stored.opened)));
    if let Err(error) = result {
        keep();
        // Only the leader can keep a refused incident. A new connection can reach another replica.
        return Ok(([(header::CONNECTION, "close")], not_stored(error)).into_response());
    }
    let receipt = receipt(&app, stored, payload.warnings);
    untranslated_json(&Single::<_, ()>::report("AlertReceipt", receipt))
}

/// With outdated incidents, the end of an alert could seem to belong to none.
fn require_current_incidents(app: &App) -> Result<(), Error> {
    Freshness::of(&[Kind::Issue], &*app.source)?;
    match app.source.sync_state(Kind::Issue) {
        SyncState::Current => match app.controllers.fallback.outage() {
            Some(reason) => Err(Error::unavailable(phrase!("{reason:tr}; send the alerts again"))),
            None => Ok(()),
        },
        _ => Err(Error::unavailable("the cluster is unreachable; send the alerts again")),
    }
}

fn not_stored(error: IntakeError) -> Error {
    match error {
        IntakeError::Overloaded => Error::unavailable("not all alerts are stored yet; send them again to continue"),
        IntakeError::Write(error) => Error::from(error).failing_to("store alerts").into_retryable(),
    }
}

fn receipt(app: &App, stored: Stored, mut warnings: Vec<String>) -> AlertReceipt {
    let count = |outcome| stored.outcomes.iter().filter(|other| **other == outcome).count();
    if count(Outcome::Untracked) > 0 {
        warnings.push(format!(
            "an incident tracks at most {MAX_TRACKED} firing alerts: aggregate them in the rule"
        ));
    }
    if (Name::Alerts.status(&app.controllers)).is_some_and(|status| status.state == ControllerState::Off) {
        warnings.push(CONTROLLER_OFF.to_owned());
    }
    let incidents = stored
        .incidents
        .iter()
        .take(MAX_NAMED_INCIDENTS)
        .map(|address| IncidentName {
            name: address.name.clone(),
            namespace: address.namespace.clone(),
        });
    AlertReceipt {
        opened: count(Outcome::Opened),
        joined: count(Outcome::Joined),
        repeated: count(Outcome::Repeated),
        resolved: count(Outcome::Resolved),
        ignored: count(Outcome::Ignored),
        untracked: count(Outcome::Untracked),
        invalid: count(Outcome::Invalid),
        incidents: incidents.collect(),
        warnings,
    }
}

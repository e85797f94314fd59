//! The check of the whole installation.

mod teams;

use super::{diagnosis::current_status, retention::rooms, warnings::warnings};
use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::response::Response;
use futures_util::future::join_all;
use opsdeck_api::{
    Single,
    doctor::{
        CheckState::{Failed, Off, Warning},
        CheckedPart::{self, Agents, Channels, Git, Model, Rights, Server, Teams},
        DoctorBody, DoctorReport, PartCheck,
    },
    notification::ChannelState,
};
use opsdeck_controllers::{
    code_fixes::doctor::agents,
    doctor::{fix_rights, model, repositories},
};
use opsdeck_domain::{
    incidents::lifecycle::write_outage::WriteOutage,
    maintenance::{doctor, retention::forecast},
};
use std::time::Duration;

/// The terminal and many load balancers wait 30 seconds for a response.
const PART_TIMEOUT: Duration = Duration::from_secs(25);
const TOO_SLOW: &str = "No result within 25 seconds. The service is slow, or a NetworkPolicy drops the requests.";

/// Check the installation
///
/// Tries each configured part from the replica that responds. The status is 200 also if a part has
/// failed. The model gets up to two short questions without data of the cluster.
#[utoipa::path(post, path = "/doctor", responses((status = 200, body = Single<DoctorReport>)))]
pub(crate) async fn check_installation(request: ApiRequest, Json(body): Json<DoctorBody>) -> Result<Response, Error> {
    let (app, snapshot) = (&request.app, request.snapshot());
    let (executor, settings, latest) = (app.executor.as_ref(), &app.fixes.settings, app.observed());
    let teams = app.access.teams();
    let (rights, git, model, agents, channels, trackers) = tokio::join!(
        in_time(Rights, fix_rights(executor, &app.fixes)),
        in_time(Git, repositories(executor, &settings.git_secrets, &snapshot, &latest)),
        in_time(Model, model(app.explainer.as_deref(), request.now)),
        in_time(Agents, agents(app.code_fixes.as_deref(), app.tracker.as_deref())),
        in_time(Channels, channels(&request, body.send_messages)),
        in_time(Teams, teams::repositories(app, &teams)),
    );
    let mut of_teams = [teams::incidents(&request, &teams).await, trackers].concat();
    of_teams.sort_by(|a, b| a.name.cmp(&b.name));
    let mut checks = [latest_results(&request), rights, git, model, agents, channels, of_teams].concat();
    checks.sort_by_key(|check| check.part);
    request.json(&Single::<_, ()>::report("DoctorReport", DoctorReport { checks }))
}

async fn in_time(part: CheckedPart, checks: impl Future<Output = Vec<PartCheck>>) -> Vec<PartCheck> {
    // A model on a CPU can need more time, and gets it during an incident.
    let state = if part == Model { Warning } else { Failed };
    let checks = tokio::time::timeout(PART_TIMEOUT, checks).await;
    checks.unwrap_or_else(|_| vec![part.check("", state, TOO_SLOW)])
}

fn latest_results(request: &ApiRequest) -> Vec<PartCheck> {
    let (app, latest, status) = (&request.app, request.app.observed(), current_status(request));
    let outage = app.controllers.fallback.problem().map(WriteOutage::explanation);
    let mut checks = doctor::controllers(&app.controllers.report().controllers);
    let mut warnings = warnings(request);
    if let Some(outage) = outage {
        warnings.retain(|it| it.message != outage);
        checks.retain(|it| it.state == Failed);
        checks.insert(0, Server.check("", Failed, outage));
    }
    checks.extend(warnings.iter().map(|it| Server.check("", Warning, &it.message)));
    checks.extend(
        rooms(request)
            .iter()
            .flatten()
            .map(|it| forecast::check(it, request.now)),
    );
    let provider = app.access.single_sign_on.as_ref().map(|it| it.describe());
    checks.extend(provider.and_then(|it| Some(Server.check(&it.issuer, Failed, it.error?))));
    let calendars = app.notifications.on_call.list(&request.scope(), request.now);
    let problems = (calendars.into_iter()).flat_map(|it| [(Failed, it.error), (Warning, it.warning)]);
    checks.extend(problems.filter_map(|(state, text)| Some(Channels.check("onCall.calendars", state, text?))));
    let prometheus = latest.as_ref().and_then(|it| it.prometheus.as_ref());
    checks.extend(doctor::diagnosis(&status, prometheus, latest.is_some()));
    let clusters = app.fleet.view(&request.snapshot()).status().clusters;
    checks.extend(clusters.iter().filter(|it| !it.local).map(doctor::member));
    checks
}

async fn channels(request: &ApiRequest, sends_messages: bool) -> Vec<PartCheck> {
    const NONE: &str = "Nobody is told about incidents. Set `notifications.slack.secretName`.";
    let mut settings = request.channel_settings().await;
    if !settings.notice.is_empty() {
        return vec![Channels.check("", Off, settings.notice)];
    }
    if sends_messages {
        (settings.channels).retain(|it| matches!(it.state, ChannelState::Ready | ChannelState::Failing));
        let tests = Vec::from_iter(settings.channels.into_iter().map(|it| request.send_test(it.id)));
        // Each result becomes the state of its channel.
        join_all(tests).await;
        settings = request.channel_settings().await;
    }
    let mut checks = Vec::from_iter(settings.channels.iter().map(doctor::channel));
    checks.extend(settings.channels.is_empty().then(|| Channels.check("", Off, NONE)));
    checks.extend(settings.warnings.iter().map(|it| Channels.check("", Warning, it)));
    checks
}

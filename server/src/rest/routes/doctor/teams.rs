//! Collects the facts for the check of each team.

use crate::{auth::slack_users::SlackUsers, rest::request::ApiRequest, state::App};
use futures_util::future::join_all;
use jiff::Timestamp;
use opsdeck_api::{
    access::{Grant, Grants, Team},
    doctor::{
        CheckState::{Failed, Works},
        CheckedPart::Teams,
        PartCheck,
    },
    phrase,
};
use opsdeck_domain::{
    access::principal::Principal,
    approvals::approver::{of_created_key, of_principal},
    maintenance::doctor::teams::{Setup, patterns},
};

/// Judges the channels by their last delivery, so it runs after the test messages.
pub(super) async fn incidents(request: &ApiRequest, teams: &[Team]) -> Vec<PartCheck> {
    if teams.is_empty() {
        return Vec::new();
    }
    let (app, snapshot, latest) = (&request.app, request.snapshot(), request.app.observed());
    let settings = request.channel_settings().await;
    let mut routes = Vec::new();
    if settings.notice.is_empty() {
        routes = app.notifications.routes(&snapshot, request.now).await;
    }
    let list = latest.as_ref().map(|it| &it.cluster.namespaces);
    let list = list.filter(|list| list.is_known());
    let setup = Setup {
        namespaces: list.map(|list| list.iter().filter_map(|it| it.metadata.name.as_deref()).collect()),
        own_namespace: snapshot.own_namespace(),
        routes: &routes,
        channels: &settings.channels,
        policies: snapshot.objects().collect(),
        voters: voters(app, request.now),
        groups: groups(app),
    };
    teams.iter().flat_map(|team| setup.check(team)).collect()
}

/// Connects to the repository that gets the issues of each team, if it has one.
pub(super) async fn repositories(app: &App, teams: &[Team]) -> Vec<PartCheck> {
    let checks = Vec::from_iter(teams.iter().map(|team| repository(app, team)));
    join_all(checks).await.into_iter().flatten().collect()
}

async fn repository(app: &App, team: &Team) -> Option<PartCheck> {
    let tracker = app.tracker.as_ref()?;
    let url = patterns(team).iter().find_map(|it| tracker.default_repository(it))?;
    Some(match tracker.check(url).await {
        Ok(()) => Teams.check(&team.name, Works, phrase!("The repository {url} answers.")),
        Err(error) => Teams.check(&team.name, Failed, error),
    })
}

fn voters(app: &App, now: Timestamp) -> Vec<(String, Grants)> {
    let mut voters = Vec::new();
    for key in app.access.keys.load().iter().filter(|key| !key.is_expired(now)) {
        let principal = key.principal();
        let approver = of_created_key(&principal).unwrap_or_else(|| of_principal(&principal));
        voters.push((approver, key.grants.clone()));
    }
    for user in SlackUsers::of(app).iter().flat_map(SlackUsers::iter) {
        voters.push((of_principal(&Principal::key(&user.name)), user.grants.clone()));
    }
    voters
}

fn groups(app: &App) -> Grants {
    let Some(sign_on) = &app.access.single_sign_on else {
        return Grants::default();
    };
    let mapping = sign_on.groups.mapping();
    let grants = mapping.entries().iter().map(|entry| Grant {
        role: entry.role,
        namespaces: entry.namespaces.clone(),
    });
    Grants(grants.collect())
}

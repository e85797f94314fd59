//! The notification channels, their test, and the enabling of imported policies.

use crate::{
    auth::slack_users::SlackUsers,
    rest::{Error, freshness::Freshness, json::Json, request::ApiRequest},
};
use axum::{extract::Path, response::Response};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Single,
    access::Scope,
    audit::CHANNEL_TESTED,
    controller::ControllerState,
    notification::{Attempt, ChannelStatus, NotificationSettings, PolicyRef, TestBody},
    phrase,
    why::{WhyAnswer, WhyQuestion},
};
use opsdeck_controllers::{Name, notifications::TestError};
use opsdeck_domain::{
    access::audit::Author,
    incidents::record::status::is_open,
    notifications::{
        channels::enabling_event,
        routing::route::Route,
        view::{self, why::Setup},
    },
};
use opsdeck_resources::{AuditEventSpec, Issue, Kind, NotificationPolicy, Typed as _, audit_event::AuditedResource};
use opsdeck_store::source::WriteError;
use std::sync::Arc;

const OPERATOR_RUNS: &str = "The ChatCLI operator runs in this cluster and sends the notifications. Opsdeck sends \
                             none until it takes over.";
const NOT_IMPORTED: &str = "Only imported policies are enabled here. On a cluster, set spec.enabled of the policy.";

/// List the notification channels
///
/// Returns the channels from the flags of the server and from all NotificationPolicies, each with
/// its state and its last delivery. Credentials are left out.
#[utoipa::path(
    get,
    path = "/notifications/channels",
    responses((status = 200, body = Single<NotificationSettings>)),
)]
pub(crate) async fn list_channels(request: ApiRequest) -> Result<Response, Error> {
    // The channel of the flag works without the right to read policies.
    let freshness = Freshness::of(&[Kind::Issue, Kind::NotificationPolicy], &*request.app.source)?;
    Ok(freshness.add_headers(request.channels_response().await?))
}

/// Send a test message
///
/// Returns the answer of the receiver, with status 200 also if it has refused the message. A pager
/// opens an alert and closes it again.
#[utoipa::path(post, path = "/notifications/test", responses((status = 200, body = Single<Attempt>)))]
pub(crate) async fn test_channel(request: ApiRequest, Json(body): Json<TestBody>) -> Result<Response, Error> {
    request.require_notifications()?;
    let covered = request.app.notifications.scope_of(&request.snapshot(), &body.channel)?;
    for namespace in covered.unwrap_or_else(|| vec![String::new()]) {
        request.require_role_in(&namespace)?;
    }
    let attempt = request.send_test(body.channel).await?;
    request.json(&Single::<_, ()>::report("Attempt", attempt))
}

/// Enable an imported NotificationPolicy
///
/// The policy sends the events from now on, until an import changes its channels. Only for the
/// embedded store.
#[utoipa::path(
    post,
    path = "/notifications/policies/{name}/enable",
    responses((status = 200, body = Single<NotificationSettings>)),
)]
pub(crate) async fn enable_policy(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.set_policy_enabled(&name, true).await?;
    request.channels_response().await
}

/// Disable an imported NotificationPolicy
///
/// The policy sends nothing until an admin enables it again. Only for the embedded store.
#[utoipa::path(
    post,
    path = "/notifications/policies/{name}/disable",
    responses((status = 200, body = Single<NotificationSettings>)),
)]
pub(crate) async fn disable_policy(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.set_policy_enabled(&name, false).await?;
    request.channels_response().await
}

impl ApiRequest {
    /// Returns why this installation sends nothing, and what to do.
    pub(super) fn why_no_notifications(&self) -> Option<Phrase> {
        if let Err(reason) = self.app.notifications.client {
            return Some(reason.into());
        }
        let status = Name::Notifications.status(&self.app.controllers)?;
        match status.state {
            ControllerState::Paused => Some(OPERATOR_RUNS.into()),
            ControllerState::Blocked => Some(status.message),
            _ => None,
        }
    }

    /// Returns the reason why no message about an incident was sent.
    pub(super) async fn why_nobody_is_told(&self, issue: &Issue) -> Phrase {
        let (channels, routes) = self.channels_for_caller().await;
        view::why_nobody(issue, &channels, &routes, self.now)
    }

    /// Tells who was paged for an incident, or why nobody was.
    pub(super) async fn paging_answers(&self, issue: Arc<Issue>) -> Vec<WhyAnswer> {
        let (channels, routes) = self.channels_for_caller().await;
        let (snapshot, scope) = (self.snapshot(), self.scope());
        let off = self.why_no_notifications().map(|reason| {
            let is_certain =
                reason != OPERATOR_RUNS && is_open(&issue) && !view::Deliveries::of(&issue).is_anybody_told();
            let question = if is_certain {
                WhyQuestion::NotPaged
            } else {
                WhyQuestion::Paging
            };
            question.answer(reason, "")
        });
        let setup = Setup {
            channels: &channels,
            routes: &routes,
            off,
            silences: snapshot.silences(),
            scope: &scope,
            now: self.now,
        };
        setup.answers(issue)
    }

    async fn channels_for_caller(&self) -> (Vec<ChannelStatus>, Vec<Route>) {
        // Channels that the caller cannot see also get the incident, if they cover the cluster.
        let (snapshot, scope) = (self.unrestricted_catalog().snapshot(), self.scope());
        // A channel without a policy can cover some namespaces of the caller, and others.
        let is_relevant = |policy: &Option<PolicyRef>, covered: &Option<Vec<String>>| {
            policy.is_none() || covered.iter().flatten().all(|name| scope.contains(name))
        };
        let mut channels = self.app.notifications.settings(&snapshot).await.channels;
        let mut routes = self.app.notifications.routes(&snapshot, self.now).await;
        channels.retain(|channel| is_relevant(&channel.policy, &channel.namespaces));
        routes.retain(|route| is_relevant(&route.policy, &route.namespaces));
        (channels, routes)
    }

    fn require_notifications(&self) -> Result<(), Error> {
        (self.why_no_notifications()).map_or(Ok(()), |reason| Err(Error::not_possible(reason)))
    }

    /// Continues if the client disconnects, so that the alert of a pager is closed.
    pub(super) async fn send_test(&self, channel: String) -> Result<Attempt, Error> {
        let (app, snapshot, now) = (self.app.clone(), self.snapshot(), self.now);
        let (by, author) = (self.caller.principal.name.clone(), self.author());
        let test = tokio::spawn(async move {
            let attempt = app.notifications.test(&snapshot, &channel, &by, now).await?;
            // The doctor tests all channels at the same time.
            let name = format!("audit-{}-test", Timestamp::now().as_nanosecond());
            let event = |namespace: &str| {
                let spec = AuditEventSpec::new(
                    CHANNEL_TESTED,
                    AuditedResource::new("Channel", namespace, &channel),
                    now,
                );
                Some(author.create_event(name.clone(), spec))
            };
            if let Err(error) = app.write_own_event(event).await {
                tracing::error!(%error, "channel tested, but writing its audit event failed");
            }
            Ok::<_, TestError>(attempt)
        });
        Ok(test.await.map_err(Error::internal)??)
    }

    async fn channels_response(&self) -> Result<Response, Error> {
        let settings = self.channel_settings().await;
        self.json(&Single::<_, ()>::report("NotificationSettings", settings))
    }

    pub(super) async fn channel_settings(&self) -> NotificationSettings {
        let snapshot = self.snapshot();
        let mut settings = NotificationSettings {
            notice: self.why_no_notifications().unwrap_or_default(),
            ..self.app.notifications.settings(&snapshot).await
        };
        if *snapshot.scope() == Scope::Cluster
            && let Err(error) = SlackUsers::of(&self.app)
        {
            settings.warnings.push(phrase!("No click in Slack counts: {error}."));
        }
        settings
    }

    /// Continues if the client disconnects, so that the change gets its audit event.
    async fn set_policy_enabled(&self, name: &str, is_enabled: bool) -> Result<(), Error> {
        let snapshot = self.snapshot();
        let policy = self.find::<NotificationPolicy>(&snapshot, name)?.object.clone();
        let covered = self.app.notifications.installation.scope_of(policy.namespace());
        self.require_role_in(&covered.unwrap_or_default())?;
        self.require_notifications()?;
        if !self.app.notifications.installation.is_embedded {
            return Err(Error::not_possible(NOT_IMPORTED));
        }
        let (app, by, now) = (self.app.clone(), Author::User(self.caller.principal.clone()), self.now);
        let stored = tokio::spawn(async move {
            let is_changed = app.notifications.set_enabled(&policy, is_enabled, now).await;
            if is_changed.map_err(WriteError::Unavailable)?
                && let Err(error) = app.writer.write(enabling_event(&policy, is_enabled, by, now)).await
            {
                tracing::error!(%error, is_enabled, "policy changed, but writing its audit event failed");
            }
            Ok::<_, WriteError>(())
        });
        Ok(stored.await.map_err(Error::internal)??)
    }
}

impl From<TestError> for Error {
    fn from(error: TestError) -> Self {
        match error {
            TestError::UnknownChannel => {
                Self::not_found("channel not found: use an id from GET /api/v1/notifications/channels")
            }
            TestError::NotEnabled => Self::not_possible("The policy was imported. Enable it before you test it."),
            TestError::Invalid(reason) => Self::not_possible(reason.0),
        }
    }
}

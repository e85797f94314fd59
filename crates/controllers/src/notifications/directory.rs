//! The channels of a server, from its flags and from the NotificationPolicies. The controller and
//! the REST API share it.

mod replies;
mod secret_errors;

use super::unstored::Unstored;
use crate::on_call::Calendars;
use futures_util::future::join_all;
use jiff::{Timestamp, tz::TimeZone};
use opsdeck_api::{
    Phrase,
    access::Scope,
    notification::{Attempt, NotificationSettings},
    phrase,
};
use opsdeck_channels::{Channel, InvalidSettings, Outcome, SlackApp, Verdict};
use opsdeck_domain::{
    notifications::{
        channels::{self, Definition, FileChannel, Installation, SharedState},
        routing::{is_pager, route::Route},
        texts::{
            message::{Message, Subject},
            render::Sender,
            weekly::Schedule,
        },
        warnings::{self, Refusal},
    },
    storage::object::whole_second,
};
use opsdeck_outgoing::Client;
use opsdeck_resources::{Issue, NotificationPolicy, StringMap, Typed as _, moment};
use opsdeck_store::{
    catalog::{Mark, Snapshot},
    fixes::FixStore,
    lock,
    notifications::{ChannelStore, SecretCache},
    source::{BoxError, kubernetes::operator_namespace},
};
use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{sync::Notify, time::Instant};

/// A rotated Secret is used after this time.
const SECRET_MAX_AGE: Duration = Duration::from_secs(5);
/// A slow read of one Secret must not delay the other channels.
const FOR_CONTROLLER: SecretRead = SecretRead {
    max_age: SECRET_MAX_AGE,
    max_wait: Duration::from_millis(200),
};
const FOR_OUTAGE: SecretRead = SecretRead {
    max_age: Duration::from_secs(40),
    max_wait: Duration::ZERO,
};
const FOR_PAGE: SecretRead = SecretRead {
    max_age: SECRET_MAX_AGE,
    max_wait: Duration::from_secs(2),
};
/// A test often follows a correction of the Secret.
const FOR_TEST: SecretRead = SecretRead {
    max_age: Duration::ZERO,
    max_wait: Duration::from_secs(5),
};

/// The default sends nothing.
#[derive(Debug)]
pub struct Directory {
    /// Refuses the addresses that `--allowed-networks` does not allow. The error tells why this
    /// server sends nothing.
    pub client: Result<Client, &'static str>,
    /// The name of the cluster in messages.
    pub cluster: String,
    /// Differs between installations, and does not depend on what Opsdeck has stored.
    pub cluster_id: Option<String>,
    /// URL of the dashboard with its base path, without a slash at the end.
    pub dashboard_url: Option<String>,
    pub installation: Installation,
    /// The channel of `--slack-webhook-url`.
    pub slack: Option<Channel>,
    /// Takes the place of `slack`.
    pub slack_app: Option<SlackApp>,
    /// The weekly review of `slack` or `slack_app`.
    pub weekly_review: Option<Schedule>,
    pub on_call: Arc<Calendars>,
    pub time_zone: TimeZone,
    /// Each with the webhook of its file, unless it names a Secret.
    pub file_channels: Vec<(FileChannel, Option<Channel>)>,
    /// Verifies the fixes that messages show beside their buttons.
    pub fixes: Arc<FixStore>,
    /// Messages may have the words of a model, which can quote logs.
    pub sends_model_words: bool,
    pub store: ChannelStore,
    pub secrets: SecretCache,
    pub activity: Activity,
}

/// The part of a directory that changes without being stored.
#[derive(Debug, Default)]
pub struct Activity {
    /// Start of the process, or of its first round after a pause. None during a pause.
    able_since: Mutex<Option<Timestamp>>,
    /// Number of failing and invalid channels in the last round.
    failing: Mutex<usize>,
    working_at: Mutex<Option<Timestamp>>,
    policy_enabled: Notify,
    pub(crate) unstored: Unstored,
}

/// A channel that is turned on.
#[derive(Clone, Debug)]
pub struct Destination {
    pub route: Route,
    /// The deliveries of a channel with invalid settings wait until somebody corrects them.
    pub channel: Result<Channel, InvalidSettings>,
}

#[derive(Debug)]
pub enum TestError {
    UnknownChannel,
    /// The policy was imported, and no admin has enabled it.
    NotEnabled,
    Invalid(InvalidSettings),
}

#[derive(Clone, Copy)]
struct SecretRead {
    max_age: Duration,
    max_wait: Duration,
}

// === impl Directory ===

impl Directory {
    /// Returns the channels that are turned on, and stores since when. For the leader, which calls
    /// it after each event, so it answers from memory unless something has changed.
    pub async fn destinations(&self, snapshot: &Snapshot, now: Timestamp) -> Vec<Destination> {
        let definitions = self.definitions(snapshot);
        let able_since = *lock(&self.activity.able_since).get_or_insert(now);
        let reconcile = |state: &mut SharedState| self.installation.reconcile(state, &definitions, able_since, now);
        let state = self.store.reconcile(reconcile).await;
        let installation = &state.installation_id(self.cluster_id.as_deref());
        let mut destinations = Vec::new();
        for definition in &definitions {
            if let Some(mut route) = self.installation.route(*definition, &state) {
                destinations.push(async move {
                    let channel = self.channel(*definition, FOR_CONTROLLER).await;
                    route.has_buttons = self.has_buttons(&route, channel.as_ref().ok());
                    if let Ok(channel) = &channel {
                        (route.groups_pages, route.settings) = (channel.groups_pages(), channel.hash().to_owned());
                    }
                    if is_pager(&route.kind) && !channel.as_ref().is_ok_and(Channel::has_own_prefix) {
                        route.installation.clone_from(installation);
                    }
                    Destination { route, channel }
                });
            }
        }
        let destinations = join_all(destinations).await;
        let is_failing = |other: &&Destination| other.channel.is_err() || state.is_failing(&other.route.id);
        *lock(&self.activity.failing) = destinations.iter().filter(is_failing).count();
        let mut failing = destinations.iter().filter(is_failing);
        *lock(&self.activity.working_at) = failing.all(|it| it.route.namespaces.is_some()).then_some(now);
        destinations
    }

    /// Reads the Secrets of the channels in a follower, which needs them when the API server is
    /// gone.
    pub(super) async fn keep_secrets(&self, snapshot: &Snapshot) {
        for definition in self.definitions(snapshot) {
            if secret_of(definition).is_some() {
                drop(self.channel(definition, FOR_OUTAGE).await);
            }
        }
    }

    /// Returns the channels that are turned on, in any replica.
    pub async fn routes(&self, snapshot: &Snapshot, now: Timestamp) -> Vec<Route> {
        let definitions = self.definitions(snapshot);
        if definitions.is_empty() {
            return Vec::new();
        }
        let (mut state, _) = self.store.read().await;
        let able_since = lock(&self.activity.able_since).unwrap_or(now);
        self.installation.reconcile(&mut state, &definitions, able_since, now);
        let route = |definition| self.installation.route(definition, &state);
        definitions.into_iter().filter_map(route).collect()
    }

    /// Returns the ids of all channels, whether or not they are on.
    pub(super) fn channel_ids(&self, snapshot: &Snapshot) -> BTreeSet<String> {
        self.definitions(snapshot).into_iter().map(Definition::id).collect()
    }

    /// Returns the senders and the pagers whose requests are refused, in any replica.
    pub fn refusals(&self, snapshot: &Snapshot, now: Timestamp) -> Vec<Refusal> {
        let open = snapshot.believed_issues_with(&[Mark::Open]);
        warnings::refusals(&self.store.senders(), open, &self.channel_ids(snapshot), now)
    }

    /// Returns when Opsdeck first ran in this cluster. None for the embedded store.
    ///
    /// If the stored time cannot be read, this is the start of the process. The API server is often
    /// slow at that moment, and earlier incidents still show that it is only a restart.
    pub(crate) async fn installed_at(&self) -> Option<Timestamp> {
        let (state, _) = self.store.read().await;
        let started_at = lock(&self.activity.able_since).map(whole_second);
        (state.acting_since.or(started_at)).filter(|_| !self.installation.is_embedded)
    }

    /// Notes that the ChatCLI operator sends. Each channel starts again when Opsdeck takes over.
    pub async fn pause(&self) {
        *lock(&self.activity.able_since) = None;
        self.store.reconcile(SharedState::pause).await;
    }

    /// Lets the messages about deleted incidents count for the limits of their successors.
    pub(super) async fn count_deleted(&self, issues: Vec<Arc<Issue>>, routes: Vec<Route>, now: Timestamp) {
        let count = |state: &mut SharedState| issues.iter().for_each(|issue| state.count_deleted(issue, &routes, now));
        self.store.reconcile(count).await;
    }

    /// Returns whether `destinations` has attempts to store or Secrets to read since its last call.
    pub(super) fn is_refresh_due(&self, refreshed_at: Instant) -> bool {
        self.store.has_unsaved_attempts() || refreshed_at.elapsed() >= SECRET_MAX_AGE
    }

    /// Resolves when a Secret has changed, or an admin has enabled or disabled an imported policy.
    pub async fn changed(&self) {
        tokio::select! {
            () = self.secrets.changed() => {}
            () = self.activity.policy_enabled.notified() => {}
        }
    }

    pub(super) fn sender(&self) -> Sender<'_> {
        Sender {
            cluster: &self.cluster,
            dashboard_url: self.dashboard_url.as_deref(),
        }
    }

    /// Makes one attempt. `reference` is from an earlier message of the incident.
    pub async fn send(&self, channel: &Channel, message: &Message, reference: Option<&str>, now: Timestamp) -> Outcome {
        match &self.client {
            Ok(client) => channel.send(client, message, reference, now).await,
            Err(reason) => Outcome {
                verdict: Verdict::Refused,
                answer: (*reason).into(),
            },
        }
    }

    /// Notes the last attempt of a channel. A later call of `destinations` stores it for all
    /// replicas.
    pub fn record(&self, channel: &str, outcome: &Outcome, now: Timestamp) -> Attempt {
        let attempt = Attempt {
            at: moment::format(now),
            accepted: outcome.is_accepted(),
            answer: outcome.answer.clone(),
        };
        self.store.add_attempt(channel, attempt.clone());
        attempt
    }

    /// Returns all channels with their state. Leaves `notice` empty.
    pub async fn settings(&self, snapshot: &Snapshot) -> NotificationSettings {
        let mut settings = NotificationSettings {
            imported: self.installation.is_embedded,
            ..NotificationSettings::default()
        };
        for row in snapshot.table::<NotificationPolicy>().iter() {
            let with_policy =
                |warning: Phrase| phrase!("NotificationPolicy {}: {warning}", channels::policy_id(&row.object));
            settings
                .warnings
                .extend(channels::warnings(&row.object).into_iter().map(with_policy));
        }
        let definitions = self.definitions(snapshot);
        if definitions.is_empty() {
            return settings;
        }
        let mut reads = Vec::new();
        for (definition, exceeded) in definitions
            .iter()
            .copied()
            .zip(self.installation.exceeded_limits(&definitions))
        {
            reads.push(async move {
                match exceeded {
                    Some(limit) => Err(InvalidSettings(limit.into())),
                    None => self.channel(definition, FOR_PAGE).await,
                }
            });
        }
        let ((state, failure), channels) = tokio::join!(self.store.read(), join_all(reads));
        for (definition, channel) in definitions.into_iter().zip(channels) {
            if let Ok(Some(warning)) = channel.as_ref().map(Channel::warning) {
                settings
                    .warnings
                    .push(phrase!("Channel {}: {warning:tr}", definition.id()));
            }
            let destination = channel.map(|channel| channel.destination()).map_err(|error| error.0);
            settings
                .channels
                .push(self.installation.status(definition, destination, &state));
        }
        if *snapshot.scope() == Scope::Cluster {
            let warnings = &mut settings.warnings;
            warnings.extend(failure.map(|failure| self.store_warning(&failure)));
            warnings.extend(self.slack_app.as_ref().and_then(SlackApp::warning));
        }
        settings
    }

    /// Returns the only namespaces whose incidents a channel gets, or None for the whole cluster.
    pub fn scope_of(&self, snapshot: &Snapshot, id: &str) -> Result<Option<Vec<String>>, TestError> {
        Ok(self.installation.namespaces_of(self.definition(snapshot, id)?))
    }

    /// Sends a test message in the name of `by`, and stores the result as the last attempt.
    pub async fn test(&self, snapshot: &Snapshot, id: &str, by: &str, now: Timestamp) -> Result<Attempt, TestError> {
        let definition = self.definition(snapshot, id)?;
        if let Some(policy) = definition.policy()
            && self.installation.awaits_admin(policy, &self.store.read().await.0)
        {
            return Err(TestError::NotEnabled);
        }
        let definitions = self.definitions(snapshot);
        let mut limits = definitions.iter().zip(self.installation.exceeded_limits(&definitions));
        if let Some((_, Some(limit))) = limits.find(|(other, _)| other.id() == id) {
            return Err(TestError::Invalid(InvalidSettings(limit.into())));
        }
        let channel = self.channel(definition, FOR_TEST).await.map_err(TestError::Invalid)?;
        let message = Message {
            id: format!("test_{}", now.as_nanosecond()),
            cluster: self.cluster.clone(),
            at: now,
            title: "Test message from Opsdeck".into(),
            text: format!("{by} has tested the channel {id}. No action is needed."),
            link: self.dashboard_url.as_ref().map(|url| format!("{url}/")),
            subject: Subject::Test,
        };
        let outcome = self.send(&channel, &message, None, now).await;
        let attempt = self.record(id, &outcome, now);
        // After a failure, the attempt stays in memory, and `settings` has a warning.
        let _ = self.store.update(|_| {}).await;
        Ok(attempt)
    }

    /// Enables or disables an imported policy. Returns whether that has changed anything.
    pub async fn set_enabled(
        &self,
        policy: &NotificationPolicy,
        is_enabled: bool,
        now: Timestamp,
    ) -> Result<bool, BoxError> {
        let was_enabled = !self.installation.awaits_admin(policy, &self.store.read().await.0);
        let change = |state: &mut SharedState| match is_enabled {
            true => state.enable(policy, now),
            false => state.disable(policy),
        };
        self.store.update(change).await?;
        self.activity.policy_enabled.notify_one();
        Ok(was_enabled != is_enabled)
    }

    fn definition<'a>(&'a self, snapshot: &'a Snapshot, id: &str) -> Result<Definition<'a>, TestError> {
        let definition = self.definitions(snapshot).into_iter().find(|other| other.id() == id);
        definition.ok_or(TestError::UnknownChannel)
    }

    /// Returns the channel of the flag, and then the policies in the order of their names. The flag
    /// belongs to the whole cluster.
    fn definitions<'a>(&'a self, snapshot: &'a Snapshot) -> Vec<Definition<'a>> {
        let mut policies: Vec<&NotificationPolicy> = snapshot.objects().collect();
        policies.sort_by_key(|policy| (policy.namespace(), policy.name()));
        let flag = (self.slack.is_some() || self.slack_app.is_some()).then_some(Definition::Flag);
        let further = self.file_channels.iter().map(|(own, _)| Definition::File(own));
        (flag
            .into_iter()
            .chain(further)
            .filter(|_| *snapshot.scope() == Scope::Cluster))
        .chain(policies.into_iter().flat_map(Definition::of_policy))
        .collect()
    }

    async fn channel(&self, definition: Definition<'_>, read: SecretRead) -> Result<Channel, InvalidSettings> {
        if let Some((namespace, name)) = secret_of(definition) {
            let entries = self.secrets.get(&namespace, name, read.max_age, read.max_wait).await;
            let describe = |error| secret_errors::describe(error, &namespace, name, &self.installation);
            let config = match definition {
                Definition::Policy(_, channel) => &channel.config,
                Definition::Flag | Definition::File(_) => &StringMap::new(),
            };
            return Channel::with_secret(&definition.kind(), config, entries.map_err(describe)?);
        }
        let webhook = match (definition, &self.slack_app) {
            (Definition::Policy(_, channel), _) => return Channel::new(&channel.kind, &channel.config),
            (Definition::Flag, Some(app)) => return app.channel(),
            (Definition::Flag, None) => self.slack.clone(),
            (Definition::File(own), _) => {
                let found = self.file_channels.iter().find(|(it, _)| it.rule.name == own.rule.name);
                found.and_then(|(_, webhook)| webhook.clone())
            }
        };
        webhook.ok_or_else(|| InvalidSettings("Set --slack-webhook-url.".into()))
    }

    fn store_warning(&self, failure: &str) -> Phrase {
        let consequence = match self.installation.is_embedded {
            true => "Imported policies cannot be enabled. Check the data directory.",
            false => {
                "It sends anyway, but misses the events during a restart, and only the leader knows the last \
                 deliveries. Upgrade the Helm chart, or apply the output of `opsdeck rbac`."
            }
        };
        phrase!(
            "Opsdeck cannot use {}: {failure:tr}. {consequence:tr}",
            self.store.location
        )
    }
}

/// Returns the namespace and the name of the Secret with the settings of a channel.
fn secret_of(definition: Definition<'_>) -> Option<(String, &str)> {
    match definition {
        Definition::Flag => None,
        Definition::File(own) => Some((operator_namespace(), own.secret_name.as_deref()?)),
        Definition::Policy(policy, channel) => {
            let secret = channel.secret_ref.as_ref().filter(|secret| !secret.name.is_empty())?;
            Some((policy.namespace().to_owned(), &secret.name))
        }
    }
}

impl Default for Directory {
    fn default() -> Self {
        Self {
            client: Err("This server sends no notifications."),
            cluster: String::new(),
            cluster_id: None,
            dashboard_url: None,
            installation: Installation::default(),
            slack: None,
            file_channels: Vec::new(),
            slack_app: None,
            weekly_review: None,
            on_call: Arc::default(),
            time_zone: TimeZone::UTC,
            fixes: Arc::default(),
            sends_model_words: false,
            store: ChannelStore::default(),
            secrets: SecretCache::default(),
            activity: Activity::default(),
        }
    }
}

// === impl Activity ===

impl Activity {
    /// The channels of a first leader get the events from `started` on.
    pub fn since(started: Timestamp) -> Self {
        Self {
            able_since: Mutex::new(Some(started)),
            ..Self::default()
        }
    }

    /// Returns the time of the last round, unless a channel of the whole cluster has failed in it.
    pub(crate) fn working_at(&self) -> Option<Timestamp> {
        *lock(&self.working_at)
    }

    /// Returns the number of channels that are on, but invalid or failing. Only the leader knows.
    pub fn failing_channels(&self) -> usize {
        *lock(&self.failing)
    }
}

//! Decides which channels a server has, which of them are on, and since when.

pub mod status;

use crate::{
    access::audit::{AuditAction, AuditEntry, Author},
    formats::{duration, text::shorten},
    incidents::{alerts::senders::Senders, record::owners},
    masking::mask_urls,
    notifications::{
        record::{DeliveryRecord, open_keys::OpenKeys},
        reminder::reference,
        routing::{
            is_pager,
            route::{Route, SentMessage, message_id, object_hash},
        },
        texts::{template, weekly},
    },
    storage::object::whole_second,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase, Phrases,
    notification::{Attempt, ChannelState, ChannelStatus, DeliveryState},
    phrase,
};
use opsdeck_resources::{
    Change, ChannelType, Issue, NotificationPolicy, Severity, StringMap, Typed as _,
    notification_policy::{NotificationChannel, NotificationRule},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// Id and name of the channel of `--slack-webhook-url`.
pub const FLAG_CHANNEL: &str = "slack";
/// A new channel gets no events that are older than this when a leader first sees the channel.
/// Covers a change of leader and a rolling update.
const MAX_CATCH_UP: SignedDuration = SignedDuration::from_mins(10);
/// The clocks of two replicas differ by less.
const MAX_CLOCK_SKEW: SignedDuration = SignedDuration::from_secs(5);
/// The record of an incident names each of its channels.
const MAX_NAME_BYTES: usize = 253;
const MAX_CHANNELS_PER_NAMESPACE: usize = 50;
const MAX_ID_BYTES_PER_NAMESPACE: usize = 3000;
/// More than the id of any valid channel has.
const MAX_SHOWN_CHARS: usize = 600;
const MAX_SENT_ABOUT_DELETED: usize = 1000;

const NAME_TOO_LONG: &str = "The name of the channel has more than 253 bytes. Shorten it.";
const TOO_MANY: &str = "The policies of this namespace have more than 50 channels. Remove or disable some.";
const NAMES_TOO_LONG: &str =
    "The names of the policies and channels of this namespace are too long in all. Shorten them.";
const IMPORTED: &str = "The policy was imported, and sends nothing until an admin enables it.";
const DISABLED: &str = "The policy has enabled: false.";
const WITHOUT_RULE: &str = "No rule names this channel, so it gets only escalations that name it.";

/// The facts about a server that decide about its channels.
#[derive(Clone, Debug, Default)]
pub struct Installation {
    /// Policies in these namespaces cover the whole cluster.
    pub own_namespaces: Vec<String>,
    /// The policies came by `import`.
    pub is_embedded: bool,
}

/// A channel as it is configured, whether or not it is on.
#[derive(Clone, Copy, Debug)]
pub enum Definition<'a> {
    Flag,
    File(&'a FileChannel),
    Policy(&'a NotificationPolicy, &'a NotificationChannel),
}

/// A channel of `--slack-channels-dir`, which has the name of its rule.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct FileChannel {
    #[serde(flatten)]
    pub rule: NotificationRule,
    #[serde(default)]
    pub owners: Vec<String>,
    /// The default is Slack.
    #[serde(rename = "type")]
    pub kind: Option<ChannelType>,
    /// The Secret with the settings, in Opsdeck's namespace. Without one, a file has a webhook URL.
    pub secret_name: Option<String>,
    /// Makes it the channel of a team, like that of a policy in one of these namespaces. The
    /// `namespaces` of the rule only select incidents, and hide nothing in their messages.
    pub scope: Option<Vec<String>>,
}

/// The state of the channels that all replicas share. It has no credentials.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SharedState {
    /// Time at which Opsdeck took over the notifications of a cluster.
    pub acting_since: Option<Timestamp>,
    /// Identifies an installation whose cluster cannot be identified, or that has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    first_started_at: Option<Timestamp>,
    /// The channels that are on, by id. In whole seconds like the times of objects, or an event
    /// just after that time could seem to be earlier.
    since: BTreeMap<String, Timestamp>,
    last_attempts: BTreeMap<String, Attempt>,
    #[serde(skip_serializing_if = "OpenKeys::is_empty")]
    pub open_keys: OpenKeys,
    /// The time at which a leader last began with a successful write. The keys of pages from memory
    /// derive from it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writable_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Senders::is_empty")]
    pub senders: Senders,
    /// By channel, the text that announces the end of each warning that the channel has got.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub warned: BTreeMap<String, BTreeSet<String>>,
    /// The planned time of the last weekly review, by channel.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub reviewed_at: BTreeMap<String, Timestamp>,
    /// The imported policies that an admin has enabled, with a hash of their channels at that time.
    enabled_imports: BTreeMap<String, String>,
    /// Oldest first.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    sent_about_deleted: BTreeSet<SentMessage>,
    /// The id of the key with which the records of all Issues are signed. A release that does not
    /// sign drops this member, so its records are trusted after the next upgrade.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub records_signed_with: Option<String>,
}

// === impl Installation ===

impl Installation {
    /// Returns the only namespace that a policy in `namespace` covers, or None for all.
    pub fn scope_of(&self, namespace: &str) -> Option<String> {
        (!self.own_namespaces.iter().any(|own| own == namespace)).then(|| namespace.to_owned())
    }

    /// Returns the only namespaces that a channel covers, or None for all.
    pub fn namespaces_of(&self, channel: Definition<'_>) -> Option<Vec<String>> {
        match channel {
            Definition::Flag => None,
            Definition::File(own) => own.scope.clone(),
            Definition::Policy(policy, _) => Some(vec![self.scope_of(policy.namespace())?]),
        }
    }

    /// Returns the state and the reason for a channel that is off.
    fn why_off(&self, channel: Definition<'_>, state: &SharedState) -> Option<(ChannelState, &'static str)> {
        match channel.policy()? {
            policy if self.awaits_admin(policy, state) => Some((ChannelState::Imported, IMPORTED)),
            policy if !policy.spec.enabled => Some((ChannelState::Disabled, DISABLED)),
            _ => None,
        }
    }

    /// Returns whether a policy was imported, and no admin has enabled its present channels.
    pub fn awaits_admin(&self, policy: &NotificationPolicy, state: &SharedState) -> bool {
        self.is_embedded && state.enabled_imports.get(&policy_id(policy)) != Some(&hash_of_channels(policy))
    }

    /// Returns for each channel the limit that it exceeds, if any. Such a channel stays off.
    pub fn exceeded_limits(&self, channels: &[Definition<'_>]) -> Vec<Option<&'static str>> {
        let mut counts = BTreeMap::<_, (usize, usize)>::new();
        let exceeded = |channel: &Definition<'_>| {
            if channel.name().len() > MAX_NAME_BYTES {
                return Some(NAME_TOO_LONG);
            }
            let policy = channel.policy().filter(|policy| policy.spec.enabled)?;
            let (count, bytes) = counts.entry(self.scope_of(policy.namespace())?).or_default();
            (*count, *bytes) = (*count + 1, *bytes + channel.id().len());
            let too_many = (*count > MAX_CHANNELS_PER_NAMESPACE).then_some(TOO_MANY);
            too_many.or((*bytes > MAX_ID_BYTES_PER_NAMESPACE).then_some(NAMES_TOO_LONG))
        };
        channels.iter().map(exceeded).collect()
    }

    /// Notes since when each channel is on, and forgets the channels that are gone. `able_since` is
    /// the time from which this process could have sent.
    pub fn reconcile(
        &self,
        state: &mut SharedState,
        channels: &[Definition<'_>],
        able_since: Timestamp,
        now: Timestamp,
    ) {
        if channels.iter().any(|channel| is_pager(&channel.kind())) {
            state.first_started_at.get_or_insert(able_since);
        }
        let able_since = whole_second(able_since);
        let acting_since = match self.is_embedded {
            true => able_since,
            false => *state.acting_since.get_or_insert(able_since),
        };
        let since = |channel: &Definition<'_>| {
            let turned_on = match channel.policy() {
                None => able_since,
                // An imported policy has the times of the cluster that it came from.
                Some(_) if self.is_embedded => now,
                Some(policy) => last_change(policy).unwrap_or(now),
            };
            let earliest = acting_since.max(now - MAX_CATCH_UP);
            let id = channel.id();
            let since = match state.since.get(&id) {
                // After the clock has gone back, the channel would count as off.
                Some(since) if since.duration_since(now) > MAX_CLOCK_SKEW => Some(whole_second(now - MAX_CLOCK_SKEW)),
                since => since.copied(),
            };
            (id, since.unwrap_or(whole_second(turned_on.max(earliest).min(now))))
        };
        let limited = channels.iter().zip(self.exceeded_limits(channels));
        let on = limited.filter(|(channel, exceeded)| exceeded.is_none() && self.why_off(**channel, state).is_none());
        state.since = on.map(|(channel, _)| since(channel)).collect();
        state.sent_about_deleted.retain(|sent| is_of_last_hour(sent.at, now));
        state.open_keys.prune(now);
        let ids: BTreeSet<_> = channels.iter().map(|channel| channel.id()).collect();
        state.last_attempts.retain(|id, _| ids.contains(id));
        state.reviewed_at.retain(|id, _| ids.contains(id));
        state.warned.retain(|id, told| ids.contains(id) && !told.is_empty());
    }

    /// Returns None for a channel that is off in the reconciled `state`.
    pub fn route(&self, channel: Definition<'_>, state: &SharedState) -> Option<Route> {
        let (id, policy) = (channel.id(), channel.policy());
        let (since, hash) = (*state.since.get(&id)?, message_id(&id));
        let sent = state.sent_about_deleted.iter().filter(|sent| sent.channel == hash);
        Some(Route {
            since,
            sent_about_deleted: sent.cloned().collect(),
            has_buttons: false,
            groups_pages: true,
            settings: String::new(),
            installation: String::new(),
            id,
            name: channel.name().to_owned(),
            kind: channel.kind(),
            policy: policy.map(reference),
            namespaces: self.namespaces_of(channel),
            owners: match channel {
                Definition::File(own) => own.owners.clone(),
                _ => policy.map(owners::of_policy).unwrap_or_default(),
            },
            rules: channel.rules(),
            throttle: policy.and_then(|policy| policy.spec.throttle.clone()),
            templates: policy.map(|policy| policy.spec.templates.clone()).unwrap_or_default(),
        })
    }

    /// `destination` is the host of the receiver, or the reason why the settings are invalid.
    pub fn status(
        &self,
        channel: Definition<'_>,
        destination: Result<String, Phrase>,
        state: &SharedState,
    ) -> ChannelStatus {
        let (id, policy) = (channel.id(), channel.policy());
        let last_delivery = state.last_attempts.get(&id).cloned();
        let (state, message) = match (self.why_off(channel, state), &destination, &last_delivery) {
            (Some((state, reason)), ..) => (state, reason.into()),
            (_, Err(reason), _) => (ChannelState::Invalid, reason.clone()),
            (.., Some(last)) if !last.accepted => (ChannelState::Failing, last.answer.clone()),
            _ if channel.rules().is_empty() => (ChannelState::Ready, WITHOUT_RULE.into()),
            _ => (ChannelState::Ready, Phrase::default()),
        };
        ChannelStatus {
            id: shorten(&id, MAX_SHOWN_CHARS),
            name: shorten(channel.name(), MAX_SHOWN_CHARS),
            kind: channel.kind().to_string(),
            policy: policy.map(reference),
            namespace: policy.and_then(|policy| self.scope_of(policy.namespace())),
            namespaces: self.namespaces_of(channel),
            state,
            message,
            destination: destination.unwrap_or_default(),
            last_delivery,
        }
    }
}

// === impl Definition ===

impl<'a> Definition<'a> {
    /// Returns the channels of a policy. Of several with the same name, the first one counts.
    pub fn of_policy(policy: &'a NotificationPolicy) -> impl Iterator<Item = Self> {
        let mut names = BTreeSet::new();
        let channels = policy.spec.channels.iter();
        channels
            .filter(move |channel| names.insert(channel.name.clone()))
            .map(move |channel| Self::Policy(policy, channel))
    }

    pub fn id(self) -> String {
        match self {
            Self::Flag | Self::File(_) => self.name().to_owned(),
            Self::Policy(policy, channel) => format!("{}/{}", policy_id(policy), channel.name),
        }
    }

    pub fn policy(self) -> Option<&'a NotificationPolicy> {
        match self {
            Self::Flag | Self::File(_) => None,
            Self::Policy(policy, _) => Some(policy),
        }
    }

    fn name(self) -> &'a str {
        match self {
            Self::Flag => FLAG_CHANNEL,
            Self::File(own) => &own.rule.name,
            Self::Policy(_, channel) => &channel.name,
        }
    }

    pub fn kind(self) -> ChannelType {
        match self {
            Self::Flag => ChannelType::Slack,
            Self::File(own) => own.kind.clone().unwrap_or(ChannelType::Slack),
            Self::Policy(_, channel) => channel.kind.clone(),
        }
    }

    fn rules(self) -> Vec<NotificationRule> {
        let Self::Policy(policy, channel) = self else {
            let mut rule = NotificationRule {
                name: "default".into(),
                ..NotificationRule::default()
            };
            if let Self::File(own) = self {
                rule.clone_from(&own.rule);
            }
            if rule.severities.is_empty() {
                // An incident of low severity has no effect on users.
                rule.severities = vec![Severity::Critical, Severity::High, Severity::Medium];
            }
            rule.channels = vec![self.id()];
            return vec![rule];
        };
        let rules = policy.spec.rules.iter();
        rules
            .filter(|rule| rule.channels.contains(&channel.name))
            .cloned()
            .collect()
    }
}

// === impl SharedState ===

impl SharedState {
    pub fn has_channels(&self) -> bool {
        !self.since.is_empty()
    }

    /// Returns the id of the installation in the keys of alerts. `cluster` identifies the cluster
    /// and Opsdeck's namespace, and so outlasts this state.
    pub fn installation_id(&self, cluster: Option<&str>) -> String {
        let started_at = self.first_started_at.unwrap_or_default().to_string();
        hex::encode(&Sha256::digest(cluster.unwrap_or(&started_at))[..4])
    }

    pub fn is_failing(&self, channel: &str) -> bool {
        self.last_attempts.get(channel).is_some_and(|last| !last.accepted)
    }

    /// Turns all channels off while the ChatCLI operator sends, so that Opsdeck repeats nothing.
    pub fn pause(&mut self) {
        self.acting_since = None;
        self.since.clear();
    }

    /// Keeps a later attempt that another replica has made.
    pub fn add_attempt(&mut self, channel: &str, attempt: &Attempt) {
        if self.last_attempts.get(channel).is_none_or(|last| last.at <= attempt.at) {
            self.last_attempts.insert(channel.to_owned(), attempt.clone());
        }
    }

    /// Keeps the recent messages of a deleted incident to those of `routes` that have a throttle.
    pub fn count_deleted(&mut self, issue: &Issue, routes: &[Route], now: Timestamp) {
        for entry in DeliveryRecord::of(issue).deliveries.into_known() {
            let is_limited = |route: &Route| route.id == entry.channel && route.throttle.is_some();
            if entry.state != DeliveryState::Skipped && is_of_last_hour(entry.at, now) && routes.iter().any(is_limited)
            {
                self.sent_about_deleted.insert(SentMessage {
                    at: entry.at,
                    id: message_id(&entry.id),
                    channel: message_id(&entry.channel),
                    object: object_hash(issue),
                });
            }
        }
        while self.sent_about_deleted.len() > MAX_SENT_ABOUT_DELETED {
            self.sent_about_deleted.pop_first();
        }
    }

    /// Enables an imported policy with its present channels.
    pub fn enable(&mut self, policy: &NotificationPolicy, now: Timestamp) {
        let hash = hash_of_channels(policy);
        if self.enabled_imports.insert(policy_id(policy), hash.clone()) != Some(hash) {
            let channels = Definition::of_policy(policy);
            self.since
                .extend(channels.map(|channel| (channel.id(), whole_second(now))));
        }
    }

    pub fn disable(&mut self, policy: &NotificationPolicy) {
        self.enabled_imports.remove(&policy_id(policy));
    }
}

/// Returns the mistakes of a policy that belong to none of its working channels.
pub fn warnings(policy: &NotificationPolicy) -> Vec<Phrase> {
    let (mut names, mut warnings) = (BTreeSet::new(), Vec::new());
    for NotificationChannel { name, .. } in &policy.spec.channels {
        if !names.insert(name) {
            warnings.push(phrase!(
                "Several channels have the name {name:?}, and only the first is used. Rename the others."
            ));
        }
    }
    for rule in &policy.spec.rules {
        for name in rule.channels.iter().filter(|name| !names.contains(name)) {
            warnings.push(phrase!(
                "The rule {:?} names the channel {name:?}, which the policy does not have. Add it to spec.channels.",
                rule.name
            ));
        }
    }
    let windows = policy.spec.throttle.iter().flat_map(|throttle| {
        [
            ("deduplicationWindow", &throttle.deduplication_window),
            ("groupingWindow", &throttle.grouping_window),
        ]
    });
    for (field, text) in windows.filter(|(_, text)| !text.is_empty() && duration::parse(text).is_err()) {
        warnings.push(phrase!(
            "throttle.{field} is {text:?}, so the default applies. Write a duration such as 5m."
        ));
    }
    warnings.extend(template::warnings(&policy.spec.templates));
    if let Some(Err(expected)) = weekly::Schedule::of(policy) {
        warnings.push(phrase!("{}: {expected:tr}.", weekly::ANNOTATION));
    }
    warnings.dedup();
    // A webhook URL can stand where a name belongs.
    warnings.iter().map(|warning| warning.edited(mask_urls)).collect()
}

/// Returns the audit event for enabling or disabling an imported policy.
pub fn enabling_event(policy: &NotificationPolicy, is_enabled: bool, by: Author, now: Timestamp) -> Change {
    let names: Vec<_> = Definition::of_policy(policy).map(Definition::name).collect();
    let entry = AuditEntry {
        phrases: Phrases::default(),
        action: match is_enabled {
            true => AuditAction::NotificationPolicyEnabled,
            false => AuditAction::NotificationPolicyDisabled,
        },
        by,
        at: now,
        on: policy.address(),
        uid: policy.meta().uid.clone().unwrap_or_default(),
        incident: None,
        details: StringMap::from([("channels".to_owned(), names.join(", "))]),
    };
    entry.change("policy")
}

pub fn policy_id(policy: &NotificationPolicy) -> String {
    format!("{}/{}", policy.namespace(), policy.name())
}

fn is_of_last_hour(at: Timestamp, now: Timestamp) -> bool {
    now.duration_since(at) < SignedDuration::from_hours(1)
}

fn hash_of_channels(policy: &NotificationPolicy) -> String {
    hex::encode(Sha256::digest(json!(policy.spec.channels).to_string()))
}

/// Returns when the API server last stored the specification, if the policy tells.
fn last_change(policy: &NotificationPolicy) -> Option<Timestamp> {
    if policy.meta().generation.unwrap_or_default() <= 1 {
        return policy.created();
    }
    let writes = policy.meta().managed_fields.iter().flatten();
    let of_spec = writes.filter(|write| write.subresource.is_none());
    of_spec.filter_map(|write| Some(write.time.as_ref()?.0)).max()
}

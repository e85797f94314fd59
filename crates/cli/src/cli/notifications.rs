//! The flags for notifications.

use super::{serve::NetworkEntry, values::parse_network};
use crate::config::{ConfigError, NotificationConfig};
use clap::{
    Args,
    builder::{PossibleValuesParser, TypedValueParser as _},
};
use http::{Method, Uri};
use jiff::tz::TimeZone;
use opsdeck_api::silence::{Silence, SilenceBody};
use opsdeck_channels::{Channel, SlackApp};
use opsdeck_controllers::{heartbeat::Heartbeat, on_call::Calendars};
use opsdeck_domain::notifications::{
    channels::{FLAG_CHANNEL, FileChannel},
    silences::request::configured,
    texts::weekly::Schedule,
};
use opsdeck_outgoing::Client;
use opsdeck_resources::{ChannelType, is_dns_label};
use opsdeck_settings::{blanks, read_text, yaml_error};
use secrecy::{ExposeSecret as _, SecretString};
use serde::de::DeserializeOwned;
use std::{
    collections::BTreeMap,
    convert::Infallible,
    path::{Path, PathBuf},
    sync::Arc,
};

#[derive(Debug, Args)]
pub struct NotificationArgs {
    /// Slack incoming webhook that gets all incidents except low-severity ones. Prefer the
    /// environment variable, because other users of the machine can read flags.
    // Checked later, because the errors of clap quote the value.
    #[arg(
        long,
        env = "OPSDECK_SLACK_WEBHOOK_URL",
        hide_env_values = true,
        value_name = "URL",
        value_parser = |text: &str| Ok::<_, Infallible>(SecretString::from(text.trim()))
    )]
    pub slack_webhook_url: Option<SecretString>,
    /// Heartbeat URL for a dead man's switch. Opsdeck calls it every minute while diagnosis and
    /// delivery are working. Prefer the environment variable.
    #[arg(
        long,
        env = "OPSDECK_HEARTBEAT_URL",
        hide_env_values = true,
        value_name = "URL",
        value_parser = |text: &str| Ok::<_, Infallible>(SecretString::from(text.trim()))
    )]
    pub heartbeat_url: Option<SecretString>,
    /// HTTP method of the heartbeat request. GoAlert needs POST.
    #[arg(
        long,
        env = "OPSDECK_HEARTBEAT_METHOD",
        value_name = "METHOD",
        default_value = "GET",
        value_parser = PossibleValuesParser::new(["GET", "POST"]).try_map(|name| name.parse::<Method>())
    )]
    pub heartbeat_method: Method,
    /// Directory with the files bot_token, app_token, channel and users.yaml of a Slack app, whose
    /// messages have buttons. Takes the place of --slack-webhook-url.
    #[arg(long, env = "OPSDECK_SLACK_APP_DIR", value_name = "DIR")]
    pub slack_app_dir: Option<PathBuf>,
    /// When to send the weekly review to Slack, such as "Monday 09:00" [default: never].
    #[arg(long, env = "OPSDECK_WEEKLY_REVIEW", value_name = "DAY TIME")]
    pub weekly_review: Option<Schedule>,
    /// YAML file with the iCalendar URLs of the on-call schedules.
    #[arg(long, env = "OPSDECK_ON_CALL", value_name = "FILE")]
    pub on_call: Option<PathBuf>,
    /// Time zone of the weekly review and of all-day shifts, such as Europe/Lisbon [default: UTC].
    #[arg(long, env = "OPSDECK_TIME_ZONE", value_name = "ZONE", value_parser = TimeZone::get)]
    pub time_zone: Option<TimeZone>,
    /// Label of workloads and namespaces that names their owner [default: team].
    #[arg(long, env = "OPSDECK_OWNER_LABEL", value_name = "KEY")]
    pub owner_label: Option<String>,
    /// Directory with additional channels. channels.yaml maps each name to its rules, such as
    /// `shop: {namespaces: [shop]}`, and NAME.url has its Slack webhook. Instead, an entry can have
    /// a `type` and a `secretName` of --channel-secrets. With `scope: [shop, shop-*]`, a channel
    /// gets only what a key of these namespaces may read.
    #[arg(long, env = "OPSDECK_SLACK_CHANNELS_DIR", value_name = "DIR")]
    pub slack_channels_dir: Option<PathBuf>,
    /// Name of the cluster on pages and in notifications. If it is set, alerts with a different
    /// `cluster` label are not matched to workloads. See --cluster-aliases [default: the context of
    /// the kubeconfig, or the host of --public-url].
    #[arg(long, env = "OPSDECK_CLUSTER_NAME", value_name = "NAME")]
    pub cluster_name: Option<String>,
    /// Other values of an alert's `cluster` label that mean this cluster, or `*` for all [default:
    /// none].
    #[arg(long, env = "OPSDECK_CLUSTER_ALIASES", value_name = "NAME,…", value_delimiter = ',')]
    pub cluster_aliases: Vec<String>,
    /// Recurring silences and severity caps, as a JSON list of `POST /silences` request bodies
    /// [default: none].
    #[arg(long, env = "OPSDECK_SILENCES", value_name = "JSON")]
    pub silences: Option<String>,
    /// Name of the cluster, for compatibility with the ChatCLI operator.
    #[arg(long, env = "CHATCLI_OPERATOR_CLUSTER_NAME", hide = true)]
    pub operator_cluster_name: Option<String>,
    /// Loopback and private networks that notification channels may reach [default: none].
    #[arg(
        long,
        env = "OPSDECK_ALLOWED_NETWORKS",
        value_name = "CIDR,…",
        value_delimiter = ',',
        value_parser = parse_network
    )]
    pub allowed_networks: Vec<NetworkEntry>,
    /// Secrets that channels may name: NAME in the namespace of the server, or NAMESPACE/NAME
    /// [default: none].
    #[arg(
        long,
        env = "OPSDECK_CHANNEL_SECRETS",
        value_name = "NAME,…",
        value_delimiter = ',',
        value_parser = parse_secret
    )]
    pub channel_secrets: Vec<String>,
    /// Secret with the state of the notification channels, in the namespace of the server.
    #[arg(
        long,
        env = "OPSDECK_NOTIFICATIONS_SECRET",
        value_name = "NAME",
        default_value = "opsdeck-notifications"
    )]
    pub notifications_secret: String,
}

/// An empty entry names no Secret, so the variable can be empty.
fn parse_secret(text: &str) -> Result<String, &'static str> {
    let is_name = |name: &str| {
        !name.is_empty()
            && name
                .chars()
                .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c))
    };
    let text = text.trim();
    match text.is_empty() || text.splitn(2, '/').all(is_name) {
        true => Ok(text.to_owned()),
        false => Err("expected a Secret such as pager or shop/pager"),
    }
}

fn parse_silences(text: &str) -> Result<Vec<Silence>, ConfigError> {
    let parser = |text: &str| serde_json::from_str(text).map_err(|error| error.to_string());
    let invalid = |error: String| ConfigError(format!("--silences: {error}"));
    let bodies: Vec<SilenceBody> = blanks::parse(text, parser).map_err(invalid)?;
    let check = |(body, number): (&SilenceBody, usize)| {
        configured(body).map_err(|error| ConfigError(format!("--silences: entry {number}: {}", error.message)))
    };
    bodies.iter().zip(1..).map(check).collect()
}

fn heartbeat(url: &SecretString, method: Method) -> Result<Heartbeat, ConfigError> {
    const INVALID: &str = "--heartbeat-url: expected a URL without a user, such as https://example.com/ping/TOKEN";
    let is_valid = |url: &Uri| {
        matches!(url.scheme_str(), Some("http" | "https"))
            && url.authority().is_some_and(|it| !it.as_str().contains('@'))
    };
    Ok(Heartbeat {
        url: (url.expose_secret().parse().ok().filter(is_valid)).ok_or_else(|| ConfigError(INVALID.into()))?,
        method,
        client: Client::from_environment().map_err(|error| ConfigError(error.to_string()))?,
    })
}

fn open_slack_app(directory: PathBuf) -> Result<SlackApp, ConfigError> {
    SlackApp::open(directory).map_err(|error| ConfigError(format!("--slack-app-dir: {}", error.0)))
}

fn parse_yaml<T: DeserializeOwned>(yaml: &str, expected: &str) -> Result<T, String> {
    blanks::parse(yaml, |yaml| {
        serde_saphyr::from_str(yaml).map_err(|error| yaml_error(&error, expected))
    })
}

/// The errors quote neither the path nor the file, because both can be the URL of a calendar.
fn read_calendars(path: PathBuf) -> Result<Arc<Calendars>, ConfigError> {
    const EXPECTED: &str = "YAML such as {calendars: [{url: URL, owner: payments}], slackIds: {Ana: U0123}}";
    let invalid = |problem: &str| ConfigError(format!("--on-call: {problem}"));
    let yaml = read_text(path).map_err(|error| invalid(&format!("cannot read the file: {error}")))?;
    let calendars: Calendars = parse_yaml(&yaml, EXPECTED).map_err(|error| invalid(&error))?;
    calendars.mistake().map(invalid).map_or(Ok(Arc::new(calendars)), Err)
}

fn slack_webhook(url: &str) -> Result<Channel, &'static str> {
    let channel = Channel::new(&ChannelType::Slack, &[("webhook_url".into(), url.trim().into())].into());
    channel.map_err(|_| "expected a URL such as https://hooks.slack.com/services/T000/B000/XXXX")
}

fn read_channels(directory: &Path) -> Result<Vec<(FileChannel, Option<Channel>)>, String> {
    const EXPECTED: &str = "entries such as `shop: {namespaces: [shop]}`";
    let read = |file: &str| read_text(directory.join(file)).map_err(|error| format!("{file}: {error}"));
    let rules: BTreeMap<String, FileChannel> =
        parse_yaml(&read("channels.yaml")?, EXPECTED).map_err(|error| format!("channels.yaml: {error}"))?;
    let channels = rules.into_iter().map(|(name, mut own)| {
        if name == FLAG_CHANNEL || !is_dns_label(&name) {
            return Err("channels.yaml: expected names such as shop-team, other than slack".to_owned());
        }
        own.rule.name.clone_from(&name);
        if own.secret_name.is_some() {
            return Ok((own, None));
        }
        if own.kind.as_ref().is_some_and(|kind| *kind != ChannelType::Slack) {
            return Err(format!(
                "channels.yaml: {name} needs a secretName, because it is no Slack webhook"
            ));
        }
        let webhook = slack_webhook(&read(&format!("{name}.url"))?).map_err(|error| format!("{name}.url: {error}"))?;
        Ok((own, Some(webhook)))
    });
    channels.collect()
}

impl TryFrom<NotificationArgs> for NotificationConfig {
    type Error = ConfigError;

    fn try_from(args: NotificationArgs) -> Result<Self, ConfigError> {
        let slack = args.slack_webhook_url.map(|url| slack_webhook(url.expose_secret()));
        let invalid = |error| ConfigError(format!("--slack-webhook-url: {error}"));
        let further = (args.slack_channels_dir.as_deref()).map_or(Ok(Vec::new()), read_channels);
        let heartbeat = args.heartbeat_url.map(|url| heartbeat(&url, args.heartbeat_method));
        let names = [args.cluster_name, args.operator_cluster_name].into_iter().flatten();
        let aliases = args.cluster_aliases.iter().map(|name| name.trim().to_owned());
        Ok(Self {
            slack: slack.transpose().map_err(invalid)?,
            heartbeat: heartbeat.transpose()?,
            slack_app: args.slack_app_dir.map(open_slack_app).transpose()?,
            weekly_review: args.weekly_review,
            on_call: args.on_call.map(read_calendars).transpose()?,
            time_zone: args.time_zone,
            owner_label: args.owner_label,
            file_channels: further.map_err(|error| ConfigError(format!("--slack-channels-dir: {error}")))?,
            cluster_name: names.map(|name| name.trim().to_owned()).find(|name| !name.is_empty()),
            cluster_aliases: aliases.filter(|name| !name.is_empty()).collect(),
            silences: parse_silences(args.silences.as_deref().unwrap_or("[]"))?,
            allowed_networks: args.allowed_networks.into_iter().flatten().collect(),
            channel_secrets: args.channel_secrets,
            secret: args.notifications_secret,
        })
    }
}

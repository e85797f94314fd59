//! Opens the directory of notification channels.

use super::{fixes::Fixes, source::Opened};
use crate::config::{Config, ConfigError, SourceConfig};
use http::Uri;
use jiff::{Timestamp, tz::TimeZone};
use opsdeck_cluster::cluster_uid;
use opsdeck_controllers::{
    Name,
    notifications::{Activity, Directory},
};
use opsdeck_domain::notifications::channels::Installation;
use opsdeck_outgoing::Client;
use opsdeck_store::{
    document::Location,
    notifications::{ChannelStore, SecretCache},
    source::kubernetes::operator_namespace,
};

/// File name of the state of the channels, beside the embedded store.
const STATE_FILE: &str = "notifications.json";
/// Without a namespace of its own, Opsdeck counts those in which people put their first policy.
const EMBEDDED_NAMESPACES: [&str; 2] = ["default", "opsdeck"];
/// Has the operator's API keys, also if Opsdeck uses others.
const OPERATOR_SECRET: &str = "chatcli-operator-secrets";
const UNNAMED_CLUSTER: &str = "Kubernetes";
/// The name that the top bar of the preview shows.
pub(super) const SAMPLE_CLUSTER: &str = "Sample data";

const PREVIEW: &str = "The preview sends no notifications. Start `opsdeck serve` with --slack-webhook-url.";
const READ_ONLY: &str = "`opsdeck diagnose` sends no notifications. Start `opsdeck serve` with --slack-webhook-url.";
const CONTROLLER_OFF: &str = "Opsdeck sends no notifications, because its controller notifications is off. Add it to \
                              --controllers.";

pub(super) async fn open(
    config: &Config,
    opened: &Opened,
    fixes: &Fixes,
    started: Timestamp,
) -> Result<Directory, ConfigError> {
    let (location, secrets, cluster_id) = match &config.source {
        SourceConfig::Cluster {
            access,
            key_secret,
            audit_secret,
            ..
        } => {
            let (client, namespace) = (access.config().await?.client().await?, operator_namespace());
            let state = &config.notifications.secret;
            let reserved = [
                &*key_secret.name,
                OPERATOR_SECRET,
                &config.fixes.secret,
                state,
                audit_secret,
            ];
            let reserved = reserved.map(str::to_owned);
            let secrets = SecretCache::new(
                client.clone(),
                &namespace,
                &config.notifications.channel_secrets,
                &reserved,
            );
            let cluster_id = cluster_uid(client.clone())
                .await
                .map(|uid| format!("{uid}/{namespace}"));
            let location = Location::secret(client, &namespace, state).kept_by(&opened.state_secrets);
            (location, secrets, cluster_id)
        }
        _ => Default::default(),
    };
    let file = opened.file.as_ref().map(|file| file.with_file_name(STATE_FILE));
    let is_embedded = opened.embedded.is_some();
    let usual_namespaces = EMBEDDED_NAMESPACES
        .iter()
        .filter(|_| is_embedded)
        .map(ToString::to_string);
    let origin = config.access.public_origin.as_ref();
    let host = origin.and_then(|origin| Some(origin.parse::<Uri>().ok()?.host()?.to_owned()));
    let names = [
        config.notifications.cluster_name.clone(),
        opened.about.context.clone(),
        matches!(config.source, SourceConfig::Sample { .. }).then(|| SAMPLE_CLUSTER.to_owned()),
        host,
    ];
    let time_zone = config.notifications.time_zone.clone().unwrap_or(TimeZone::UTC);
    if let Some(calendars) = config.notifications.on_call.clone() {
        tokio::spawn(calendars.follow(guarded_client(config)?, time_zone.clone()));
    }
    Ok(Directory {
        client: match &config.source {
            SourceConfig::Sample { .. } => Err(PREVIEW),
            SourceConfig::Diagnosed(_) => Err(READ_ONLY),
            _ if !config.controllers.contains(&Name::Notifications) => Err(CONTROLLER_OFF),
            _ => Ok(guarded_client(config)?),
        },
        cluster: (names.into_iter().flatten().next()).unwrap_or_else(|| UNNAMED_CLUSTER.to_owned()),
        cluster_id,
        dashboard_url: origin.map(|origin| format!("{origin}{}", config.base_path)),
        installation: Installation {
            own_namespaces: usual_namespaces.chain([operator_namespace()]).collect(),
            is_embedded,
        },
        slack: config.notifications.slack.clone(),
        slack_app: config.notifications.slack_app.clone(),
        weekly_review: config.notifications.weekly_review,
        on_call: config.notifications.on_call.clone().unwrap_or_default(),
        time_zone,
        file_channels: config.notifications.file_channels.clone(),
        fixes: fixes.store.clone(),
        sends_model_words: config
            .explanations
            .as_ref()
            .is_some_and(|model| model.settings.sends_words),
        store: ChannelStore::new(file.map_or(location, Location::file)),
        secrets,
        activity: Activity::since(started),
    })
}

fn guarded_client(config: &Config) -> Result<Client, ConfigError> {
    let client = Client::from_environment().map_err(|error| ConfigError(error.to_string()))?;
    Ok(client.restricted_to(config.notifications.allowed_networks.clone()))
}

//! The configuration of the server, checked before it starts.

use crate::{
    cli::explanations::ExplanationConfig,
    cli::metrics::MetricsAccess,
    cli::remediation::RemediationArgs,
    cli::rules::Rules,
    cli::serve::{
        AccessArgs, ClusterArgs, ControllerChoice, DetectMode, PreviewArgs, Samples, ServeArgs, SourceChoice,
        StoreArgs, UrlArgs,
    },
};
use axum::BoxError;
use ipnet::IpNet;
use opsdeck_api::link::LinkTemplate;
use opsdeck_channels::{Channel, SlackApp};
use opsdeck_cluster::{ClusterAccess, ClusterConfigError, recording::Recording, runs_in_pod, signals::Pace};
use opsdeck_controllers::{
    Name,
    alerts::Alertmanager,
    instances,
    prometheus::{Prometheus, SignalSettings},
    retention,
};
use opsdeck_domain::{
    drills,
    fixes::Settings,
    notifications::{channels::FileChannel, texts::weekly::Schedule},
};
use opsdeck_instances::InstanceName;
use opsdeck_remediation::proof::ProofTimes;
use opsdeck_server::{
    auth::{authentication::AccessControl, key_reload::KeyFile, keys::KeySet, session::CookiePolicy},
    http::{
        client_ip::TrustedProxies,
        cors::Cors,
        listen::tls::{Certificate, CertificateFiles},
        rate_limits::RateLimits,
    },
    state::Installation,
    state::SignInLink,
};
use opsdeck_settings::blanks;
use opsdeck_store::source::kubernetes::operator_namespace;
use std::{
    collections::BTreeSet,
    env, fs,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

pub(crate) const DEFAULT_PORT: u16 = 8090;
const MIN_SESSION_SECRET_BYTES: usize = 32;
/// File name of the embedded store.
pub const STORE_FILE: &str = "opsdeck.db";

/// API keys of `opsdeck preview`, which prints them when it starts.
pub(crate) const PREVIEW_KEYS: &str = "
- {key: preview, role: admin, name: preview}
- {key: preview-operator, role: operator, name: preview-operator}
- {key: preview-team, role: operator, name: preview-team, namespaces: [analytics]}
- {key: preview-colleague, name: preview-colleague, grants: [{role: operator, namespaces: [analytics]}, {role: commenter}]}
- {key: preview-agent, role: agent, name: preview-agent}
- {key: preview-viewer, role: viewer, name: preview-viewer}
";

/// An invalid configuration, with a message that names the flag.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ConfigError(pub String);

#[derive(Debug)]
pub struct Config {
    pub listen: SocketAddr,
    pub metrics_listen: Option<SocketAddr>,
    pub metrics_access: MetricsAccess,
    /// Time between SIGTERM and the end of the listener.
    pub drain_delay: Duration,
    pub certificate: Option<Arc<Certificate>>,
    /// Empty or a path without a slash at the end.
    pub base_path: String,
    pub access: AccessControl,
    /// Signs the browser sessions of all replicas.
    pub session_secret: Option<Arc<[u8]>>,
    pub key_file: Option<KeyFile>,
    /// API key in the link that `opsdeck diagnose --web` prints.
    pub sign_in_token: Option<String>,
    /// Serve agents at `/mcp`.
    pub mcp: bool,
    /// Let operators read the logs of workloads without an open incident.
    pub workload_logs: bool,
    pub read_objects: bool,
    pub links: Vec<LinkTemplate>,
    pub installation: Installation,
    pub source: SourceConfig,
    pub controllers: BTreeSet<Name>,
    pub fixes: FixConfig,
    /// None if no coding agent is set up.
    pub code_fixes: Option<crate::cli::code_fixes::CodeFixConfig>,
    pub notifications: NotificationConfig,
    pub alertmanager: Option<Alertmanager>,
    pub prometheus: Option<Prometheus>,
    /// None if the diagnosis reads no signals from Prometheus.
    pub prometheus_signals: Option<SignalSettings>,
    pub rules: Rules,
    pub single_run_incidents: bool,
    /// None if no model is configured.
    pub explanations: Option<ExplanationConfig>,
    pub instances: instances::Settings,
    pub drills: drills::Settings,
    pub aiops_instance: Option<InstanceName>,
    pub retention: retention::Settings,
}

#[derive(Debug, Default)]
pub struct FixConfig {
    pub settings: Settings,
    pub issue_repositories: Vec<opsdeck_domain::postmortem::tracker::Rule>,
    pub source_code: opsdeck_controllers::source_code::Grants,
    pub quiet_time: jiff::SignedDuration,
    /// Name of the Secret with the signing key and the freezes.
    pub secret: String,
}

#[derive(Debug, Default)]
pub struct NotificationConfig {
    /// The Secrets that policies may name, each `NAME` or `NAMESPACE/NAME`.
    pub channel_secrets: Vec<String>,
    /// The channel of `--slack-webhook-url`.
    pub slack: Option<Channel>,
    pub heartbeat: Option<opsdeck_controllers::heartbeat::Heartbeat>,
    pub slack_app: Option<SlackApp>,
    pub weekly_review: Option<Schedule>,
    pub on_call: Option<Arc<opsdeck_controllers::on_call::Calendars>>,
    pub time_zone: Option<jiff::tz::TimeZone>,
    pub owner_label: Option<String>,
    pub file_channels: Vec<(FileChannel, Option<Channel>)>,
    pub cluster_name: Option<String>,
    pub cluster_aliases: Vec<String>,
    pub silences: Vec<opsdeck_api::Silence>,
    pub allowed_networks: Vec<IpNet>,
    /// Name of the Secret with the state of the channels.
    pub secret: String,
}

/// The source of the objects.
#[derive(Debug)]
pub enum SourceConfig {
    /// A cluster. An empty list of namespaces stands for all.
    Cluster {
        access: ClusterAccess,
        namespaces: Vec<String>,
        /// Open incidents although the ChatCLI operator opens its own.
        detect_beside_operator: bool,
        pace: Pace,
        lease_name: String,
        /// Name of the Secret with the journal of audited writes.
        audit_secret: String,
        /// Start of the names of the Secrets with the changes and healthy states.
        memory_secrets: String,
        key_secret: KeySecretConfig,
        /// The directory of embedded stores for clusters without the custom resources.
        fallback: Result<PathBuf, ConfigError>,
    },
    /// The problems of a cluster or recording, in a temporary store.
    Diagnosed(DiagnosisInput),
    /// The embedded store in this file.
    Stored { file: PathBuf },
    /// Sample data, with a number of additional generated incidents.
    Sample { samples: Samples, generated: u32 },
}

/// The Secret with the API keys of a cluster.
#[derive(Debug)]
pub struct KeySecretConfig {
    pub name: String,
    /// Create an admin key if there are no API keys.
    pub create_admin_key: bool,
}

#[derive(Debug)]
pub enum DiagnosisInput {
    /// A cluster and the namespaces to read, or all if empty.
    Cluster(ClusterAccess, Vec<String>),
    Recording(Box<Recording>),
    /// Nothing. The server lists the incidents of other servers in this process.
    Contexts,
}

// === impl ConfigError ===

impl From<ClusterConfigError> for ConfigError {
    fn from(error: ClusterConfigError) -> Self {
        Self(error.to_string())
    }
}

// === impl SourceConfig ===

impl SourceConfig {
    /// Returns the namespaces to which the server is limited. An empty list stands for all.
    pub(crate) fn namespaces(&self) -> Vec<String> {
        match self {
            Self::Cluster { namespaces, .. } | Self::Diagnosed(DiagnosisInput::Cluster(_, namespaces)) => {
                namespaces.clone()
            }
            Self::Diagnosed(DiagnosisInput::Recording(recording)) => recording.namespace.iter().cloned().collect(),
            _ => Vec::new(),
        }
    }
}

// === impl Config ===

impl Config {
    /// Returns the configuration of `opsdeck diagnose --web`: a server for this machine, with a
    /// link that signs in.
    pub fn for_diagnosis(input: DiagnosisInput) -> Result<Self, BoxError> {
        Self::for_diagnosis_with_key(input, &SignInLink::random_token()?)
    }

    pub(crate) fn for_diagnosis_with_key(input: DiagnosisInput, key: &str) -> Result<Self, BoxError> {
        let keys = KeySet::parse(&format!("- {{key: {key}, role: admin, name: local}}"), None)?;
        Ok(Self {
            sign_in_token: Some(key.to_owned()),
            controllers: [Name::Incidents, Name::PostMortems, Name::Approvals, Name::Explanations].into(),
            ..Self::local(AccessControl::new(keys), SourceConfig::Diagnosed(input))
        })
    }

    /// Returns a server on a free port of this machine, without any optional feature.
    fn local(access: AccessControl, source: SourceConfig) -> Self {
        Self {
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            metrics_listen: None,
            metrics_access: MetricsAccess::default(),
            drain_delay: Duration::ZERO,
            certificate: None,
            base_path: String::new(),
            access,
            session_secret: None,
            key_file: None,
            sign_in_token: None,
            instances: instances::Settings::default(),
            drills: drills::Settings::default(),
            mcp: false,
            workload_logs: false,
            read_objects: false,
            links: Vec::new(),
            installation: Installation::default(),
            aiops_instance: None,
            source,
            fixes: FixConfig::default(),
            code_fixes: None,
            notifications: NotificationConfig::default(),
            alertmanager: None,
            prometheus: None,
            prometheus_signals: None,
            rules: Rules::default(),
            single_run_incidents: false,
            retention: retention::Settings::default(),
            explanations: None,
            controllers: BTreeSet::new(),
        }
    }
}

impl TryFrom<ServeArgs> for Config {
    type Error = ConfigError;

    fn try_from(args: ServeArgs) -> Result<Self, ConfigError> {
        let installation = args.installation();
        let mut controllers = selected_controllers(&args.controllers)?;
        if args.detect == DetectMode::Off {
            controllers.remove(&Name::Incidents);
        }
        if args.no_approval_controller {
            controllers.remove(&Name::Approvals);
        }
        let rules = args.rules.open()?;
        let (prometheus, prometheus_signals) = args.prometheus.prometheus()?;
        let session_secret = args
            .session_secret_file
            .as_deref()
            .map(read_session_secret)
            .transpose()?;
        let key_file = args
            .api_keys_file
            .map(|path| KeyFile::new(path, session_secret.clone()));
        let keys = match &key_file {
            Some(file) => file
                .read()
                .map_err(|error| ConfigError(format!("--api-keys-file: {error}")))?,
            None => KeySet::default(),
        };
        let has_cluster = uses_cluster(args.source, &args.cluster)?;
        let team_file = args.oidc.team_file()?;
        let single_sign_on = args
            .oidc
            .single_sign_on(&args.url, session_secret.as_deref(), has_cluster)?;
        let source = if has_cluster {
            SourceConfig::Cluster {
                namespaces: parse_namespaces(&args.cluster.watch_namespaces)?,
                access: ClusterAccess {
                    kubeconfig: args.cluster.kubeconfig,
                    context: args.cluster.context,
                    ..ClusterAccess::default()
                },
                detect_beside_operator: args.detect == DetectMode::On,
                pace: args
                    .log_requests_per_second
                    .map_or(Pace::Adaptive, |requests_per_second| Pace::Server {
                        requests_per_second,
                    }),
                lease_name: args.lease,
                audit_secret: args.audit_secret,
                memory_secrets: args.memory_secrets,
                key_secret: KeySecretConfig {
                    name: args.key_secret.api_keys_secret,
                    create_admin_key: args.create_admin_key,
                },
                fallback: store_directory(&args.store),
            }
        } else {
            SourceConfig::Stored {
                file: store_file(&args.store)?,
            }
        };
        let instances = args.instances.settings(&source)?;
        let aiops_instance = args.aiops.instance(has_cluster, !instances.namespaces.is_empty())?;
        let mut fixes = fix_config(&args.remediation, has_cluster)?;
        let explanations = args.explanations.config()?;
        let code_fixes = (args.code_fixes).config(&mut fixes, explanations.as_ref(), has_cluster)?;
        let mut own_namespaces = vec![operator_namespace()];
        own_namespaces.extend(code_fixes.iter().map(|config| config.settings.namespace.clone()));
        fixes.settings.protected = Some(args.remediation.protected(own_namespaces)?);
        // Without TLS, everybody on the network could read the API keys in the requests.
        let host: IpAddr = if args.all_interfaces || args.access.tls_cert.is_some() {
            Ipv6Addr::UNSPECIFIED.into()
        } else {
            Ipv4Addr::LOCALHOST.into()
        };
        let default_listen = SocketAddr::new(host, args.port.unwrap_or(DEFAULT_PORT));
        Ok(Self {
            drills: args.drills.settings(&source)?,
            listen: args.listen.unwrap_or(default_listen),
            metrics_listen: Some(args.metrics_listen),
            metrics_access: args.metrics.access(args.access.tls_cert.is_some())?,
            drain_delay: args.drain_delay,
            certificate: load_certificate(&args.access)?,
            access: AccessControl {
                single_sign_on: single_sign_on.map(Arc::new),
                team_file: team_file.map(Arc::new),
                ..access_control(keys, &args.url, args.access)?
            },
            base_path: args.url.base_path,
            session_secret,
            key_file,
            sign_in_token: None,
            mcp: args.mcp,
            workload_logs: args.workload_logs,
            read_objects: args.read_objects,
            links: parse_links(args.links.as_deref())?,
            installation,
            source,
            fixes,
            code_fixes,
            notifications: args.notifications.try_into()?,
            alertmanager: args.prometheus.alertmanager()?,
            prometheus,
            prometheus_signals,
            rules,
            single_run_incidents: args.single_run_incidents,
            explanations,
            instances,
            aiops_instance,
            retention: retention::Settings {
                periods: args.retention.periods(),
                is_dry_run: args.retention_dry_run,
            },
            controllers,
        })
    }
}

impl TryFrom<PreviewArgs> for Config {
    type Error = ConfigError;

    fn try_from(args: PreviewArgs) -> Result<Self, ConfigError> {
        let keys = KeySet::parse(PREVIEW_KEYS, None).map_err(|error| ConfigError(error.to_string()))?;
        let mut controllers = BTreeSet::from([Name::PostMortems, Name::Approvals, Name::Alerts, Name::Explanations]);
        if !args.no_simulation {
            controllers.extend([Name::Simulator, Name::Remediation, Name::Investigations]);
        }
        let certificate = load_certificate(&args.access)?;
        let access = access_control(keys, &args.url, args.access)?;
        let (samples, generated) = (args.samples, args.objects);
        Ok(Self {
            listen: args.listen,
            metrics_listen: args.metrics_listen,
            certificate,
            base_path: args.url.base_path,
            mcp: true,
            workload_logs: true,
            read_objects: true,
            explanations: (args.test_model_url.as_deref()).map_or(Ok(None), ExplanationConfig::for_tests)?,
            controllers,
            ..Self::local(access, SourceConfig::Sample { samples, generated })
        })
    }
}

fn parse_links(text: Option<&str>) -> Result<Vec<LinkTemplate>, ConfigError> {
    const EXAMPLE: &str = r#"[{"title": "Grafana", "url": "https://grafana.example.com/d/pods?var-app=${workload}"}]"#;
    let text = text.filter(|text| !text.trim().is_empty()).unwrap_or("[]");
    let parser = |text: &str| serde_json::from_str(text).map_err(|error| error.to_string());
    blanks::parse(text, parser).map_err(|error| ConfigError(format!("--links: {error}. Example: {EXAMPLE}")))
}

fn fix_config(args: &RemediationArgs, has_cluster: bool) -> Result<FixConfig, ConfigError> {
    let settings = Settings {
        rights: args.rights.remediation,
        namespaces: args.rights.namespaces()?,
        protected: None,
        own_namespace: String::new(),
        mode: args.remediation_mode,
        times: ProofTimes {
            soak: args.soak_time,
            timeout: args.proof_timeout,
        },
        max_automatic_per_hour: args.max_automatic_fixes,
        git_secrets: args
            .git_secrets
            .iter()
            .filter(|name| !name.is_empty())
            .cloned()
            .collect(),
    };
    let rules = args
        .issue_repositories
        .as_deref()
        .filter(|text| !text.trim().is_empty());
    let issue_repositories = blanks::parse(rules.unwrap_or("[]"), opsdeck_controllers::tracker::parse_rules)
        .map_err(|error| ConfigError(format!("--issue-repositories: {error}")))?;
    let source_code = blanks::parse(
        args.source_code.as_deref().unwrap_or_default(),
        opsdeck_controllers::source_code::Grants::parse,
    )
    .map_err(|error| ConfigError(format!("--source-code: {error}")))?;
    for (flag, is_set) in [
        ("--issue-repositories", !issue_repositories.is_empty()),
        ("--source-code", !source_code.is_empty()),
    ] {
        if is_set && settings.git_secrets.is_empty() {
            return Err(ConfigError(format!(
                "{flag} needs a token: name its Secret in --git-secrets, or in the chart value gitops.secrets"
            )));
        }
        if is_set && !has_cluster {
            return Err(ConfigError(format!("{flag} requires --source kubernetes")));
        }
    }
    Ok(FixConfig {
        source_code,
        issue_repositories,
        quiet_time: args.fix_quiet_time,
        settings,
        secret: args.fixes_secret.clone(),
    })
}

fn selected_controllers(choices: &[ControllerChoice]) -> Result<BTreeSet<Name>, ConfigError> {
    let name = |choice: &ControllerChoice| match choice {
        ControllerChoice::Named(name) => Ok(*name),
        _ => Err(ConfigError(
            "--controllers: give either `all`, `none` or a list of names".into(),
        )),
    };
    match choices {
        [] | [ControllerChoice::All] => Ok(Name::ALL.into_iter().filter(|name| name.help().is_some()).collect()),
        [ControllerChoice::None] => Ok(BTreeSet::new()),
        _ => choices.iter().map(name).collect(),
    }
}

fn access_control(keys: KeySet, url: &UrlArgs, args: AccessArgs) -> Result<AccessControl, ConfigError> {
    let tls = args.tls_cert.is_some();
    let public_https = url.public_url.as_ref().is_some_and(|url| url.starts_with("https://"));
    let origins = [args.cors_allowed_origins, args.cors_origin.into_iter().collect()].concat();
    let credentials = args.cors_allow_credentials.trim().eq_ignore_ascii_case("true");
    let cors = Cors::new(&origins, &args.cors_allowed_methods, credentials)
        .map_err(|error| ConfigError(format!("--cors-allowed-origins, --cors-allowed-methods: {error}")))?;
    Ok(AccessControl {
        cookies: CookiePolicy::new(&url.base_path, tls || public_https),
        dev_mode: is_dev_mode(&env::var("CHATCLI_OPERATOR_DEV_MODE").unwrap_or_default()),
        public_origin: url.public_url.clone(),
        tls,
        limits: RateLimits::new(args.rate_limit_host, args.rate_limit_key),
        proxies: TrustedProxies(args.trusted_proxies.into_iter().flatten().collect()),
        cors,
        ..AccessControl::new(keys)
    })
}

/// Accepts the same values as upstream.
fn is_dev_mode(value: &str) -> bool {
    matches!(value.trim().to_lowercase().as_str(), "1" | "t" | "true")
}

fn load_certificate(args: &AccessArgs) -> Result<Option<Arc<Certificate>>, ConfigError> {
    let (Some(cert), Some(key)) = (args.tls_cert.clone(), args.tls_key.clone()) else {
        return Ok(None);
    };
    let certificate = Certificate::load(CertificateFiles { cert, key });
    certificate
        .map(Some)
        .map_err(|error| ConfigError(format!("--tls-cert, --tls-key: {error}")))
}

/// Returns an error if flags for the cluster would be ignored.
pub(crate) fn uses_cluster(source: SourceChoice, cluster: &ClusterArgs) -> Result<bool, ConfigError> {
    let has_kubeconfig = cluster.kubeconfig.is_some() || cluster.context.is_some();
    let uses_cluster = match source {
        SourceChoice::Kubernetes => true,
        SourceChoice::Embedded => false,
        SourceChoice::Auto => {
            let variable = env::var_os("KUBECONFIG").unwrap_or_default();
            has_kubeconfig || runs_in_pod() || !variable.is_empty()
        }
    };
    if !uses_cluster && (has_kubeconfig || !cluster.watch_namespaces.is_empty()) {
        return Err(ConfigError(
            "--kubeconfig, --context and --watch-namespaces require --source kubernetes".into(),
        ));
    }
    Ok(uses_cluster)
}

/// Returns the namespaces of `--watch-namespaces` without blanks and duplicates.
pub fn parse_namespaces(names: &[String]) -> Result<Vec<String>, ConfigError> {
    let names = names.iter().map(|name| name.trim()).filter(|name| !name.is_empty());
    let namespaces: BTreeSet<_> = names
        .map(|name| parse_namespace(name, "--watch-namespaces"))
        .collect::<Result<_, _>>()?;
    Ok(namespaces.into_iter().collect())
}

pub fn parse_namespace(name: &str, flag: &str) -> Result<String, ConfigError> {
    if opsdeck_resources::is_dns_label(name) {
        Ok(name.to_owned())
    } else {
        Err(ConfigError(format!("{flag}: invalid namespace {name:?}")))
    }
}

/// Returns the path of the embedded store.
pub fn store_file(args: &StoreArgs) -> Result<PathBuf, ConfigError> {
    Ok(store_directory(args)?.join(STORE_FILE))
}

pub(crate) fn store_directory(args: &StoreArgs) -> Result<PathBuf, ConfigError> {
    let absolute = |name: &str| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let default = || {
        let data_home = absolute("XDG_DATA_HOME").or_else(|| Some(absolute("HOME")?.join(".local/share")));
        Some(data_home?.join("opsdeck"))
    };
    args.data_dir
        .clone()
        .or_else(default)
        .ok_or_else(|| ConfigError("--data-dir is required, because there is no home directory".into()))
}

fn read_session_secret(path: &Path) -> Result<Arc<[u8]>, ConfigError> {
    let error = |message: String| ConfigError(format!("--session-secret-file: {message}"));
    // The secret can be random bytes, so its start is never taken for a byte order mark.
    let secret = fs::read(path).map_err(|cause| error(format!("cannot read {}: {cause}", path.display())))?;
    // Editors and `echo` add a newline, which must not make the secrets of two replicas differ.
    let secret = secret.strip_suffix(b"\n").unwrap_or(&secret);
    let secret = secret.strip_suffix(b"\r").unwrap_or(secret);
    if secret.len() < MIN_SESSION_SECRET_BYTES {
        return Err(error(format!(
            "{} has {} bytes, at least {MIN_SESSION_SECRET_BYTES} are required; create it with `openssl rand -base64 48`",
            path.display(),
            secret.len()
        )));
    }
    Ok(secret.into())
}

#[cfg(test)]
mod tests;

//! The flags of `opsdeck serve` and `opsdeck preview`. The module `config` checks them.

use super::{
    aiops::AiopsArgs,
    drills::DrillArgs,
    explanations::ExplanationArgs,
    instances::InstanceArgs,
    metrics::MetricsArgs,
    notifications::NotificationArgs,
    oidc::OidcArgs,
    prometheus::PrometheusArgs,
    remediation::RemediationArgs,
    retention::RetentionArgs,
    rules::RuleArgs,
    values::{ControllerParser, parse_base_path, parse_duration, parse_network, parse_port, parse_public_url},
};
use clap::{Args, ValueEnum, builder::BoolishValueParser};
use ipnet::IpNet;
use opsdeck_controllers::Name;
use opsdeck_server::http::rate_limits;
use opsdeck_server::state::Installation;
use std::{net::SocketAddr, num::NonZeroU32, path::PathBuf, time::Duration};

/// One value of `--controllers`.
#[derive(Clone, Copy, Debug)]
pub enum ControllerChoice {
    All,
    None,
    Named(Name),
}

/// One entry in a list of networks. None stands for a blank entry, as after a final comma.
pub type NetworkEntry = Option<IpNet>;

// A heading applies to all fields up to the next one.
#[derive(Debug, Args)]
#[command(next_help_heading = "Network")]
pub struct ServeArgs {
    /// Address to listen on [default: 127.0.0.1:8090, or with --tls-cert port 8090 on all
    /// interfaces].
    #[arg(long, env = "OPSDECK_LISTEN")]
    pub listen: Option<SocketAddr>,
    /// Listen on all interfaces without TLS too, as behind a proxy. The image and the chart set it.
    /// --listen takes precedence.
    #[arg(long, env = "OPSDECK_ALL_INTERFACES", value_parser = BoolishValueParser::new())]
    pub all_interfaces: bool,
    /// Port to listen on, for compatibility with the ChatCLI operator. --listen takes precedence.
    #[arg(long, env = "CHATCLI_AIOPS_PORT", hide = true, value_name = "CHATCLI_AIOPS_PORT", value_parser = parse_port)]
    pub port: Option<u16>,
    #[command(flatten)]
    pub url: UrlArgs,
    #[command(flatten)]
    pub access: AccessArgs,
    /// How long to keep serving after SIGTERM, so that load balancers notice that the server is not
    /// ready.
    #[arg(long, env = "OPSDECK_DRAIN_DELAY", default_value = "3s", value_parser = parse_duration)]
    pub drain_delay: Duration,
    #[command(flatten, next_help_heading = "Cluster and storage")]
    pub cluster: ClusterArgs,
    /// Storage backend of the custom resources.
    #[arg(long, env = "OPSDECK_SOURCE", value_enum, default_value_t = SourceChoice::Auto)]
    pub source: SourceChoice,
    #[command(flatten)]
    pub store: StoreArgs,
    /// Controllers to run, or none. Replicas that share a Lease need the same list [default: all].
    #[arg(long, env = "OPSDECK_CONTROLLERS", value_name = "NAME,…", value_delimiter = ',', value_parser = ControllerParser)]
    pub controllers: Vec<ControllerChoice>,
    /// Do not decide approval requests, even if --controllers selects `approvals`.
    #[arg(long, env = "OPSDECK_NO_APPROVAL_CONTROLLER", value_parser = BoolishValueParser::new())]
    pub no_approval_controller: bool,
    /// Lease that elects the replica that runs the controllers, in the namespace of the server.
    #[arg(
        long,
        env = "OPSDECK_LEASE",
        value_name = "NAME",
        default_value = "opsdeck-diagnosis"
    )]
    pub lease: String,
    /// Secret with the audit events that are not stored yet, in the namespace of the server.
    #[arg(
        long,
        env = "OPSDECK_AUDIT_SECRET",
        value_name = "NAME",
        default_value = "opsdeck-audit"
    )]
    pub audit_secret: String,
    /// Keep changes and healthy states in the Secrets PREFIX-0 to PREFIX-23, in the namespace of
    /// the server.
    #[arg(
        long,
        env = "OPSDECK_MEMORY_SECRETS",
        value_name = "PREFIX",
        default_value = "opsdeck-memory"
    )]
    pub memory_secrets: String,
    /// Helm release of the server, for the commands on the Settings page. The chart sets it.
    #[arg(long, env = "OPSDECK_HELM_RELEASE", value_name = "NAME")]
    pub helm_release: Option<String>,
    /// Deployment of the server, for the commands on the Settings page. The chart sets it.
    #[arg(long, env = "OPSDECK_DEPLOYMENT", value_name = "NAME")]
    pub deployment: Option<String>,
    /// URL of the server inside the cluster, for the Settings page. The chart sets it.
    #[arg(long, env = "OPSDECK_SERVICE_URL", value_name = "URL")]
    pub service_url: Option<String>,
    #[command(flatten, next_help_heading = "Access")]
    pub key_secret: KeySecretArgs,
    /// YAML list of API keys. Reloaded when it changes.
    #[arg(long, env = "OPSDECK_API_KEYS_FILE", value_name = "FILE")]
    pub api_keys_file: Option<PathBuf>,
    /// Create an admin key in --api-keys-secret if there are no API keys.
    #[arg(long, env = "OPSDECK_CREATE_ADMIN_KEY", value_parser = BoolishValueParser::new())]
    pub create_admin_key: bool,
    /// File with at least 32 random bytes that protect browser sessions. Required to share sessions
    /// between replicas if the API keys are given as hashes, or the OpenID client has no secret.
    #[arg(long, env = "OPSDECK_SESSION_SECRET_FILE", value_name = "FILE")]
    pub session_secret_file: Option<PathBuf>,
    /// Serve agents at /mcp. Lets viewers read the masked logs of the pods of open incidents.
    #[arg(long, env = "OPSDECK_MCP", value_parser = BoolishValueParser::new())]
    pub mcp: bool,
    /// Let operators read the masked logs of all workloads in their namespaces, and not only those
    /// of open incidents. With --mcp, agents read them, too.
    #[arg(long, env = "OPSDECK_WORKLOAD_LOGS", value_parser = BoolishValueParser::new())]
    pub workload_logs: bool,
    /// Let operators, agents and models read masked objects of any kind in their namespaces,
    /// including custom resources and the values of ConfigMaps, also without an incident.
    #[arg(long, env = "OPSDECK_READ_OBJECTS", value_parser = BoolishValueParser::new())]
    pub read_objects: bool,
    #[command(flatten, next_help_heading = "Single sign-on")]
    pub oidc: OidcArgs,
    #[command(flatten, next_help_heading = "Diagnosis")]
    pub rules: RuleArgs,
    /// Open incidents for the problems of the cluster.
    #[arg(long, env = "OPSDECK_DETECT", value_enum, default_value_t = DetectMode::Auto)]
    pub detect: DetectMode,
    /// Also open incidents for standalone Jobs and pods with no known dependents, such as CI runs.
    #[arg(long, env = "OPSDECK_SINGLE_RUN_INCIDENTS", value_parser = BoolishValueParser::new())]
    pub single_run_incidents: bool,
    /// Rate at which each replica samples the logs of ready pods. 0 turns the sampling off.
    /// By default, it grows with the cluster from 4 to 50.
    #[arg(long, env = "OPSDECK_LOG_REQUESTS_PER_SECOND", value_name = "NUMBER")]
    pub log_requests_per_second: Option<u16>,
    /// Links from incidents and workloads to other tools, as a JSON list of objects with `title`
    /// and `url`. A URL can have placeholders for the workload and the time range.
    #[arg(long, env = "OPSDECK_LINKS", value_name = "JSON")]
    pub links: Option<String>,
    #[command(flatten, next_help_heading = "Prometheus and Alertmanager")]
    pub prometheus: PrometheusArgs,
    #[command(flatten, next_help_heading = "Notifications")]
    pub notifications: NotificationArgs,
    #[command(flatten, next_help_heading = "Fixes and Git")]
    pub remediation: RemediationArgs,
    #[command(flatten)]
    pub code_fixes: super::code_fixes::CodeFixArgs,
    #[command(flatten, next_help_heading = "Models")]
    pub explanations: ExplanationArgs,
    #[command(flatten, next_help_heading = "Masking and allowlists")]
    pub lists: super::lists::ListArgs,
    #[command(flatten, next_help_heading = "Retention and audit")]
    pub retention: RetentionArgs,
    /// Only log what --keep-incidents and --keep-audit-events would delete.
    #[arg(long, env = "OPSDECK_RETENTION_DRY_RUN", value_parser = BoolishValueParser::new())]
    pub retention_dry_run: bool,
    /// Also write each audit event to the log, as one line of JSON.
    #[arg(long, env = "OPSDECK_LOG_AUDIT_EVENTS", value_parser = BoolishValueParser::new())]
    pub log_audit_events: bool,
    #[command(flatten, next_help_heading = "Metrics of the server")]
    pub metrics: MetricsArgs,
    /// Address of the Prometheus metrics.
    #[arg(long, env = "OPSDECK_METRICS_LISTEN", default_value = DEFAULT_METRICS_LISTEN)]
    pub metrics_listen: SocketAddr,
    #[command(flatten, next_help_heading = "Drills")]
    pub drills: DrillArgs,
    #[command(flatten, next_help_heading = "ChatCLI Instances")]
    pub instances: InstanceArgs,
    #[command(flatten)]
    pub aiops: AiopsArgs,
}

impl ServeArgs {
    /// Returns the names without the namespace, which is known only after connecting.
    pub fn installation(&self) -> Installation {
        let key_file = self
            .api_keys_file
            .as_ref()
            .and_then(|path| std::path::absolute(path).ok());
        Installation {
            release: self.helm_release.clone(),
            deployment: self.deployment.clone(),
            service_url: self.service_url.clone(),
            key_file: key_file.map(|path| path.display().to_string()),
            ..Installation::default()
        }
    }
}

pub(super) const DEFAULT_METRICS_LISTEN: &str = "127.0.0.1:8080";

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum SourceChoice {
    /// Kubernetes if in a pod or given a kubeconfig (--kubeconfig, --context, $KUBECONFIG),
    /// otherwise the embedded store.
    Auto,
    Kubernetes,
    Embedded,
}

/// Selects whether this server opens incidents.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum DetectMode {
    /// On, unless the ChatCLI operator is running and opens incidents itself.
    Auto,
    On,
    Off,
}

#[derive(Debug, Args)]
pub struct ClusterArgs {
    /// Path of the kubeconfig [default: $KUBECONFIG, the pod's service account or ~/.kube/config].
    #[arg(long, value_name = "FILE")]
    pub kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig [default: the current context].
    #[arg(long, env = "OPSDECK_CONTEXT")]
    pub context: Option<String>,
    /// Namespaces to watch [default: all].
    #[arg(
        long,
        env = "OPSDECK_WATCH_NAMESPACES",
        value_name = "NAMESPACE,…",
        value_delimiter = ','
    )]
    pub watch_namespaces: Vec<String>,
}

#[derive(Clone, Debug, Args)]
pub struct KeySecretArgs {
    /// Secret with the API keys, in the namespace of the server. --api-keys-file takes precedence.
    #[arg(
        long,
        env = "OPSDECK_API_KEYS_SECRET",
        value_name = "NAME",
        default_value = "chatcli-operator-secrets"
    )]
    pub api_keys_secret: String,
}

#[derive(Clone, Debug, Args)]
pub struct StoreArgs {
    /// Directory of the embedded store [default: $XDG_DATA_HOME/opsdeck or ~/.local/share/opsdeck].
    #[arg(long, env = "OPSDECK_DATA_DIR", value_name = "DIRECTORY")]
    pub data_dir: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct PreviewArgs {
    /// Address to listen on.
    #[arg(long, env = "OPSDECK_LISTEN", default_value = "127.0.0.1:8085")]
    pub listen: SocketAddr,
    /// Sample data to show.
    // Scripts rely on the default. `make run` passes `own`, which its ARGS can override.
    #[arg(long, value_enum, default_value = "all", overrides_with = "samples")]
    pub samples: Samples,
    /// Do not simulate new incidents and the execution of remediation plans.
    #[arg(long)]
    pub no_simulation: bool,
    /// Number of additional resolved incidents, for load tests.
    #[arg(long, default_value_t = 0)]
    pub objects: u32,
    /// Endpoint of a model, for the browser tests. No variable sets it: the preview contacts no
    /// model.
    #[arg(long, hide = true, value_name = "URL")]
    pub test_model_url: Option<String>,
    /// Address of the Prometheus metrics [default: no metrics].
    #[arg(long, env = "OPSDECK_METRICS_LISTEN")]
    pub metrics_listen: Option<SocketAddr>,
    #[command(flatten)]
    pub url: UrlArgs,
    #[command(flatten)]
    pub access: AccessArgs,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Samples {
    /// The incidents that Opsdeck's rules find in a simulated cluster, and one Instance.
    Own,
    /// Also objects of every kind, as the ChatCLI operator writes them.
    All,
}

/// The address at which browsers reach the server.
#[derive(Clone, Debug, Args)]
pub struct UrlArgs {
    /// Path at which browsers reach the dashboard, such as /opsdeck. A proxy may strip it.
    #[arg(long, env = "OPSDECK_BASE_PATH", default_value = "", value_parser = parse_base_path)]
    pub base_path: String,
    /// URL of the dashboard in browsers, for links in notifications and if the server is behind a
    /// proxy. Only its origin is used.
    #[arg(long, env = "OPSDECK_PUBLIC_URL", value_name = "URL", value_parser = parse_public_url)]
    pub public_url: Option<String>,
}

#[derive(Clone, Debug, Args)]
pub struct AccessArgs {
    /// PEM file with the certificate chain. Enables TLS 1.3. Reloaded when it changes.
    #[arg(long, env = "CHATCLI_AIOPS_TLS_CERT", value_name = "FILE", requires = "tls_key")]
    pub tls_cert: Option<PathBuf>,
    /// PEM file with the private key of the certificate.
    #[arg(long, env = "CHATCLI_AIOPS_TLS_KEY", value_name = "FILE", requires = "tls_cert")]
    pub tls_key: Option<PathBuf>,
    /// Networks of proxies whose X-Forwarded-For header is trusted.
    #[arg(
        long,
        env = "OPSDECK_TRUSTED_PROXIES",
        value_name = "CIDR,…",
        value_delimiter = ',',
        value_parser = parse_network
    )]
    pub trusted_proxies: Vec<NetworkEntry>,
    /// Requests per minute that a host may send without valid credentials.
    #[arg(long, env = "OPSDECK_RATE_LIMIT_HOST", default_value_t = rate_limits::DEFAULT_HOST_LIMIT, value_name = "N")]
    pub rate_limit_host: NonZeroU32,
    /// Requests per minute for each API key and each person.
    #[arg(long, env = "OPSDECK_RATE_LIMIT_KEY", default_value_t = rate_limits::DEFAULT_KEY_LIMIT, value_name = "N")]
    pub rate_limit_key: NonZeroU32,
    /// Origins whose pages may call the API, or * [default: none].
    #[arg(
        long,
        env = "CHATCLI_CORS_ALLOWED_ORIGINS",
        value_name = "ORIGIN,…",
        value_delimiter = ','
    )]
    pub cors_allowed_origins: Vec<String>,
    /// Additional CORS origin, for compatibility with the ChatCLI chart.
    #[arg(long, env = "CHATCLI_CORS_ORIGIN", hide = true)]
    pub cors_origin: Option<String>,
    /// Methods allowed in CORS requests [default: GET, POST, PUT, DELETE, OPTIONS].
    #[arg(
        long,
        env = "CHATCLI_CORS_ALLOWED_METHODS",
        value_name = "METHOD,…",
        value_delimiter = ','
    )]
    pub cors_allowed_methods: Vec<String>,
    /// Allow credentials in CORS requests.
    #[arg(
        long,
        env = "CHATCLI_CORS_ALLOW_CREDENTIALS",
        default_value = "false",
        value_name = "BOOL"
    )]
    pub cors_allow_credentials: String,
}

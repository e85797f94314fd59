//! The flags for the Prometheus that signals and SLOs come from, and for its Alertmanager.

use super::terminal::printable;
use crate::config::{ConfigError, parse_namespace};
use clap::{Args, builder::BoolishValueParser};
use http::HeaderValue;
use opsdeck_api::access::Scope;
use opsdeck_controllers::{
    alerts::Alertmanager,
    prometheus::{Prometheus, PrometheusUrl, SignalSettings, bearer_authorization},
};
use opsdeck_domain::monitoring::prometheus::{
    discovery::MONITORING_NAMESPACES,
    queries::{OwnQuery, Source},
};
use opsdeck_outgoing::Client;
use secrecy::{ExposeSecret as _, SecretString};
use std::{
    convert::Infallible,
    io::{self, Write as _},
    path::{Path, PathBuf},
};

// The URL is checked later, because it can contain a password and the errors of clap quote it.
#[derive(Clone, Debug, Args)]
pub struct SignalArgs {
    /// Prometheus for signals and SLOs. The URL can include a path and basic auth credentials.
    /// Without it, the server reads $PROMETHEUS_URL, and other commands look for a Service.
    #[arg(long, env = "OPSDECK_PROMETHEUS_URL", hide_env_values = true, value_name = "URL", value_parser = secret)]
    prometheus_url: Option<SecretString>,
    /// File with a bearer token for Prometheus, or with the password of the user in its URL. It is
    /// read for each request.
    #[arg(long, env = "OPSDECK_PROMETHEUS_TOKEN_FILE", value_name = "FILE")]
    prometheus_token_file: Option<PathBuf>,
    /// X-Scope-OrgID header for Prometheus requests, which Mimir and Cortex need.
    #[arg(long, env = "OPSDECK_PROMETHEUS_TENANT", value_name = "TENANT", value_parser = HeaderValue::from_str)]
    prometheus_tenant: Option<HeaderValue>,
    /// Labels that select this cluster in the built-in queries, such as cluster=prod.
    #[arg(long, env = "OPSDECK_PROMETHEUS_LABELS", value_name = "NAME=VALUE,…", value_delimiter = ',', value_parser = label)]
    prometheus_labels: Vec<(String, String)>,
    /// YAML file with your own queries for signals: a list of `signal` and `query`.
    #[arg(long, env = "OPSDECK_PROMETHEUS_QUERIES_FILE", value_name = "FILE")]
    prometheus_queries_file: Option<PathBuf>,
    /// Namespaces whose exporters and Prometheus may report on other namespaces and on nodes.
    #[arg(
        long,
        env = "OPSDECK_MONITORING_NAMESPACES",
        value_name = "NAMESPACE,…",
        value_delimiter = ',',
        default_value = MONITORING_NAMESPACES
    )]
    monitoring_namespaces: Vec<String>,
    /// Read no signals from Prometheus, and do not look for its Service.
    #[arg(long, env = "OPSDECK_NO_PROMETHEUS_SIGNALS", value_parser = BoolishValueParser::new())]
    no_prometheus_signals: bool,
}

#[derive(Debug, Args)]
pub struct PrometheusArgs {
    #[command(flatten)]
    signals: SignalArgs,
    /// Namespaces whose SLOs may query Prometheus, besides Opsdeck's own. * is a wildcard. A
    /// namespace matched only by a bare * can query just its own series. The other listed
    /// namespaces can query all series.
    #[arg(
        long,
        env = "OPSDECK_PROMETHEUS_NAMESPACES",
        value_name = "NAMESPACE,…",
        value_delimiter = ',',
        default_value = "*"
    )]
    pub prometheus_namespaces: Vec<String>,
    /// Alertmanager to poll for firing alerts, because it sends no resolved notification for
    /// silenced alerts. The URL can include a path and basic auth credentials.
    #[arg(long, env = "OPSDECK_ALERTMANAGER_URL", hide_env_values = true, value_name = "URL", value_parser = secret)]
    alertmanager_url: Option<SecretString>,
    /// URL of Prometheus, for compatibility with the ChatCLI operator.
    #[arg(long, env = "PROMETHEUS_URL", hide = true, hide_env_values = true, value_parser = secret)]
    pub operator_prometheus_url: Option<SecretString>,
}

impl SignalArgs {
    pub(super) fn for_several_clusters(&self) -> Result<Option<SignalSettings>, axum::BoxError> {
        let settings = self.for_terminal()?;
        if settings.as_ref().is_some_and(|settings| settings.prometheus.is_some()) {
            return Err(
                "--prometheus-url would give all clusters the same metrics. Leave it out, so that Opsdeck looks \
                    for the Prometheus of each cluster, or add --no-prometheus-signals"
                    .into(),
            );
        }
        Ok(settings)
    }

    /// Returns None if signals from Prometheus are turned off.
    pub(super) fn for_terminal(&self) -> Result<Option<SignalSettings>, ConfigError> {
        let report = |line: &str| {
            let _ = writeln!(io::stderr(), "{}", printable(line));
        };
        self.settings(self.client(None, Scope::Cluster)?, true, report)
    }

    fn settings(
        &self,
        prometheus: Option<Prometheus>,
        is_terminal: bool,
        report: fn(&str),
    ) -> Result<Option<SignalSettings>, ConfigError> {
        let own_queries = self.prometheus_queries_file.as_deref().map(read_queries).transpose()?;
        let namespaces = self.monitoring_namespaces.iter();
        let namespaces = namespaces.map(|name| parse_namespace(name.trim(), "--monitoring-namespaces"));
        let settings = SignalSettings {
            prometheus,
            is_terminal,
            own_queries: own_queries.unwrap_or_default(),
            labels: self.prometheus_labels.clone(),
            monitoring_namespaces: namespaces.collect::<Result<_, _>>()?,
            report,
        };
        Ok((!self.no_prometheus_signals).then_some(settings))
    }

    fn client(&self, default_url: Option<&SecretString>, scope: Scope) -> Result<Option<Prometheus>, ConfigError> {
        let urls = self.prometheus_url.iter().chain(default_url);
        let Some(url) = urls.map(|url| url.expose_secret()).find(|url| !url.is_empty()) else {
            return Ok(None);
        };
        let invalid = |error| ConfigError(format!("--prometheus-url or $PROMETHEUS_URL: {error}"));
        let url: PrometheusUrl = url.parse().map_err(invalid)?;
        if let Some(path) = &self.prometheus_token_file {
            let invalid = |reason: String| ConfigError(format!("--prometheus-token-file {}: {reason}", path.display()));
            if url.has_password() {
                return Err(invalid("the URL has a password, too. Remove one of them".into()));
            }
            bearer_authorization(opsdeck_settings::read_text(path)).map_err(invalid)?;
        }
        Ok(Some(Prometheus {
            url,
            token_file: self.prometheus_token_file.clone(),
            tenant: self.prometheus_tenant.clone(),
            client: Client::from_environment().map_err(|error| ConfigError(error.to_string()))?,
            scope,
        }))
    }
}

impl PrometheusArgs {
    pub fn alertmanager(&self) -> Result<Option<Alertmanager>, ConfigError> {
        const INVALID: &str = "--alertmanager-url: must be an http or https URL without a query, such as \
            http://alertmanager-operated.monitoring:9093";
        let url = self.alertmanager_url.as_ref().map(|url| url.expose_secret());
        let Some(url) = url.filter(|url| !url.is_empty()) else {
            return Ok(None);
        };
        let url = url.parse().map_err(|_| ConfigError(INVALID.into()))?;
        let client = Client::from_environment().map_err(|error| ConfigError(error.to_string()))?;
        Ok(Some(Alertmanager::new(url, client)))
    }

    /// Returns the client for SLOs, and the settings of the signals that use the same client.
    pub fn prometheus(&self) -> Result<(Option<Prometheus>, Option<SignalSettings>), ConfigError> {
        let namespaces = self.prometheus_namespaces.iter().map(|name| name.trim().into());
        let scope = Scope::Namespaces(namespaces.collect());
        let prometheus = self.signals.client(self.operator_prometheus_url.as_ref(), scope)?;
        let signals = self
            .signals
            .settings(prometheus.clone(), false, |line| tracing::info!("{line}"))?;
        Ok((prometheus, signals))
    }
}

fn read_queries(path: &Path) -> Result<Vec<Source>, ConfigError> {
    let invalid = |reason: String| ConfigError(format!("--prometheus-queries-file {}: {reason}", path.display()));
    let text = opsdeck_settings::read_text(path).map_err(|error| invalid(error.to_string()))?;
    let parser = |text: &str| serde_saphyr::from_str(text).map_err(|error| error.without_snippet().to_string());
    let queries: Vec<OwnQuery> = opsdeck_settings::blanks::parse(&text, parser).map_err(invalid)?;
    let sources = queries.into_iter().map(Source::try_from);
    sources.collect::<Result<_, _>>().map_err(invalid)
}

fn label(text: &str) -> Result<(String, String), &'static str> {
    let is_name = |name: &str| {
        name.starts_with(|c: char| !c.is_ascii_digit()) && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
    };
    let pair = text
        .trim()
        .split_once('=')
        .filter(|(name, value)| is_name(name) && !value.starts_with('~'));
    let (name, value) = pair.ok_or("expected a label such as cluster=prod")?;
    Ok((name.into(), value.trim_matches('"').into()))
}

fn secret(text: &str) -> Result<SecretString, Infallible> {
    Ok(text.trim().into())
}

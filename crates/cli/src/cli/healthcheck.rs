//! The command `opsdeck healthcheck`, for container images without `curl`.

use super::{
    serve::DEFAULT_METRICS_LISTEN,
    values::{parse_base_path, parse_port},
};
use crate::config::{ConfigError, DEFAULT_PORT};
use axum::{BoxError, body::Body};
use clap::{ArgMatches, Args, builder::BoolishValueParser, parser::ValueSource};
use http::{StatusCode, Uri};
use http_body_util::BodyExt as _;
use hyper_util::{client::legacy::Client, rt::TokioExecutor};
use kube::client::ConfigExt as _;
use opsdeck_cluster::client::root_cause;
use std::{
    net::{Ipv4Addr, SocketAddr},
    path::PathBuf,
    time::Duration,
};
use tokio::time::{Instant, timeout_at};

/// Limit for all requests of one check together.
const TIMEOUT: Duration = Duration::from_secs(5);
const MAX_PRINTED_LENGTH: usize = 200;
const HEALTH_PATHS: [&str; 3] = ["/healthz", "/livez", "/readyz"];

#[derive(Debug, Args)]
pub struct HealthcheckArgs {
    /// Metrics address of the server, which also answers health checks.
    #[arg(long, env = "OPSDECK_METRICS_LISTEN", default_value = DEFAULT_METRICS_LISTEN)]
    pub metrics_listen: SocketAddr,
    /// The metrics address uses TLS.
    #[arg(long, env = "OPSDECK_METRICS_TLS", value_parser = BoolishValueParser::new())]
    pub metrics_tls: bool,
    /// Check readiness instead of liveness.
    #[arg(long)]
    pub ready: bool,
    /// Request this URL instead, such as http://opsdeck:8090/readyz, or check the dashboard at this
    /// URL. Certificates are not verified.
    #[arg(long)]
    pub url: Option<Uri>,
    // The next flags are parsed only when they are used, so that an invalid variable cannot fail a
    // check of the metrics address.
    /// Check the server that listens on this address, instead of the metrics address.
    #[arg(long, env = "OPSDECK_LISTEN", hide = true)]
    pub listen: Option<String>,
    /// Check the server that listens on this port. --listen takes precedence.
    #[arg(long, env = "CHATCLI_AIOPS_PORT", hide = true)]
    pub port: Option<String>,
    /// Check the server that has this base path.
    #[arg(long, env = "OPSDECK_BASE_PATH", hide = true)]
    pub base_path: Option<String>,
    /// Check the server over TLS. The file is not read.
    #[arg(long, env = "CHATCLI_AIOPS_TLS_CERT", value_name = "FILE", hide = true)]
    pub tls_cert: Option<PathBuf>,
    #[arg(skip)]
    listener: Listener,
}

/// The listener of the server that is checked without `--url`.
#[derive(Clone, Copy, Debug, Default)]
enum Listener {
    #[default]
    Metrics,
    Api,
    /// The API listener, if no Opsdeck answers at the metrics address.
    MetricsThenApi,
}

impl HealthcheckArgs {
    /// Selects the listener. Only a flag selects the API listener at once: its variables are also
    /// set in every container in which `serve` reads them.
    pub(super) fn select_listener(&mut self, matches: &ArgMatches) {
        let api = ["listen", "port", "base_path", "tls_cert"].map(|id| matches.value_source(id));
        self.listener = match matches.value_source("metrics_listen") {
            _ if api.contains(&Some(ValueSource::CommandLine)) => Listener::Api,
            Some(ValueSource::CommandLine) => Listener::Metrics,
            Some(ValueSource::EnvVariable) if api.iter().all(Option::is_none) => Listener::Metrics,
            _ => Listener::MetricsThenApi,
        };
    }

    /// Returns the URL to request, and the URL to request if the first one is no health endpoint.
    fn urls(&self) -> Result<(String, Option<String>), ConfigError> {
        let path = if self.ready { "/readyz" } else { "/livez" };
        let scheme = if self.metrics_tls { "https" } else { "http" };
        let metrics = format!("{scheme}://{}{path}", reachable(self.metrics_listen));
        let Some(url) = &self.url else {
            return Ok(match self.listener {
                Listener::Metrics => (metrics, None),
                Listener::Api => (self.api_url(path)?, None),
                Listener::MetricsThenApi => (metrics, self.api_url(path).ok()),
            });
        };
        let is_endpoint = url.query().is_some() || HEALTH_PATHS.iter().any(|path| url.path().ends_with(path));
        let url = url.to_string();
        let below = format!("{}{path}", url.trim_end_matches('/'));
        match (is_endpoint, self.ready) {
            (true, true) => Err(ConfigError(
                "--ready: --url must be the URL of the dashboard, such as http://opsdeck:8090".into(),
            )),
            (true, false) => Ok((url, None)),
            (false, true) => Ok((below, None)),
            (false, false) => Ok((url, Some(below))),
        }
    }

    /// Returns the URL of `path` on a server that was started with the same flags.
    fn api_url(&self, path: &str) -> Result<String, ConfigError> {
        let invalid = |flag: &str, message: &str| ConfigError(format!("{flag}: {message}"));
        let address = match &self.listen {
            Some(text) => text
                .parse()
                .map_err(|_| invalid("--listen", "expected an address such as 127.0.0.1:8090"))?,
            None => {
                let port = self.port.as_deref().map_or(Ok(DEFAULT_PORT), parse_port);
                let port = port.map_err(|error| invalid("--port, CHATCLI_AIOPS_PORT", error))?;
                SocketAddr::from((Ipv4Addr::LOCALHOST, port))
            }
        };
        let address = reachable(address);
        let base_path = self.base_path.as_deref().unwrap_or_default();
        let base_path = parse_base_path(base_path).map_err(|error| invalid("--base-path", error))?;
        let scheme = if self.tls_cert.is_some() { "https" } else { "http" };
        Ok(format!("{scheme}://{address}{base_path}{path}"))
    }
}

/// Fails if the server is unhealthy or unreachable.
pub fn run(args: &HealthcheckArgs) -> Result<(), BoxError> {
    if args.url.as_ref().is_some_and(|url| url.scheme().is_none()) {
        return Err("--url: start the URL with http:// or https://".into());
    }
    let (first, fallback) = args.urls()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let deadline = Instant::now() + TIMEOUT;
        let mut failures = Vec::new();
        for url in [first].into_iter().chain(fallback) {
            match timeout_at(deadline, get(&url)).await {
                Ok(Ok((status, body))) if status.is_success() => {
                    println!("{url}: {body}");
                    return Ok(());
                }
                Ok(Ok((status, body))) => {
                    failures.push(format!("{url}: {status} {body}"));
                    // The server has reported its state, which the fallback must not hide.
                    if status.is_server_error() {
                        break;
                    }
                }
                Ok(Err(error)) => failures.push(format!("{url}: {}", root_cause(&*error))),
                Err(_) => {
                    failures.push(format!("{url}: no response within {TIMEOUT:?}"));
                    break;
                }
            }
        }
        Err(failures.join("; ").into())
    })
}

async fn get(url: &str) -> Result<(StatusCode, String), BoxError> {
    // Like a probe of the kubelet, this sends no credentials and accepts any certificate.
    let mut tls = kube::Config::new(url.parse()?);
    tls.accept_invalid_certs = true;
    // Skips the system's CA certificates, which an image may lack.
    tls.root_cert = Some(Vec::new());
    let client = Client::builder(TokioExecutor::new()).build::<_, Body>(tls.rustls_https_connector()?);
    let response = client.get(url.parse()?).await?;
    let status = response.status();
    let body = response.into_body().collect().await?.to_bytes();
    // A proxy or the dashboard responds with a whole page.
    let text = String::from_utf8_lossy(&body);
    Ok((status, text.trim().chars().take(MAX_PRINTED_LENGTH).collect()))
}

/// A server on all interfaces takes IPv4, also if the host has no IPv6.
fn reachable(address: SocketAddr) -> SocketAddr {
    match address.ip().is_unspecified() {
        true => (Ipv4Addr::LOCALHOST, address.port()).into(),
        false => address,
    }
}

#[cfg(test)]
mod tests {
    use crate::cli::{Cli, Command};
    use clap::{CommandFactory as _, builder::Resettable};

    /// Returns the URLs for these flags, without the variables of this process.
    fn urls(flags: &str) -> String {
        let command = Cli::command().mut_subcommands(|command| command.mut_args(|arg| arg.env(Resettable::Reset)));
        let words = ["opsdeck", "healthcheck"].into_iter().chain(flags.split_whitespace());
        let cli = Cli::from_matches(&command.try_get_matches_from(words).unwrap()).unwrap();
        let Command::Healthcheck(args) = cli.command else {
            panic!("{cli:?}");
        };
        let (first, fallback) = args.urls().unwrap();
        [first].into_iter().chain(fallback).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn flags_select_the_urls() {
        for (flags, expected) in [
            ("", "http://127.0.0.1:8080/livez http://127.0.0.1:8090/livez"),
            ("--metrics-listen 127.0.0.1:9 --ready", "http://127.0.0.1:9/readyz"),
            ("--listen [::]:9000", "http://127.0.0.1:9000/livez"),
            ("--listen 0.0.0.0:9000 --port 1", "http://127.0.0.1:9000/livez"),
            (
                "--tls-cert some.pem --base-path /ops/",
                "https://127.0.0.1:8090/ops/livez",
            ),
            ("--url http://ops.example/readyz", "http://ops.example/readyz"),
            ("--url http://ops.example/ops/ --ready", "http://ops.example/ops/readyz"),
            (
                "--url http://ops.example",
                "http://ops.example/ http://ops.example/livez",
            ),
        ] {
            assert_eq!(urls(flags), expected, "{flags}");
        }
    }
}

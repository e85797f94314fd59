//! Connects to the API server, in the same way as kubectl.
//!
//! The client has four layers: [`slow`] repeats reads that time out, [`retry`] repeats throttled
//! ones, [`renewal`] replaces expired credentials, and [`transport`] opens the connections.

mod exec;
mod kubeconfig;
mod member;
mod oidc;
mod pages;
pub(crate) mod prefetch;
mod renewal;
pub(crate) mod retry;
mod slow;
mod transport;

pub use self::kubeconfig::{ClusterAccess, runs_in_pod};
pub use self::member::member_client;
pub(crate) use self::pages::MAX_PAGE_BYTES;
pub use self::pages::with_small_pages;
pub use opsdeck_outgoing::root_cause;

use self::{kubeconfig::UserEntry, renewal::CredentialSource};
use http::Uri;
use kube::{Client, Config, config::KubeconfigError};
use opsdeck_macros::OpaqueDebug;
use opsdeck_outgoing::{proxy::InvalidProxy, trust::ExtraCaError};
use std::{path::PathBuf, time::Duration};
use tokio::time::timeout;
use tower::BoxError;

/// Duration of a watch request in seconds. The pings of HTTP/2 notice a dead connection earlier.
pub const WATCH_TIMEOUT: u32 = 290;
/// HTTP/1 has no pings, so only the end of a watch shows that its connection works.
const HTTP1_WATCH_TIMEOUT: u32 = 20;
const PING_INTERVAL: Duration = Duration::from_secs(15);
const PING_TIMEOUT: Duration = Duration::from_secs(10);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Longer than the silence of an idle watch.
const READ_TIMEOUT: Duration = Duration::from_secs(5 + HTTP1_WATCH_TIMEOUT as u64);
pub const PROBE_TIMEOUT: Duration = Duration::from_secs(6);

/// The address of an API server, and the credentials for it.
/// `Debug` leaves out the credentials.
#[derive(OpaqueDebug)]
pub struct ClusterConfig {
    /// The name of the context. None in a pod.
    #[shown]
    pub context: Option<String>,
    api: Config,
    user: Option<UserEntry>,
    retry_time: Duration,
}

#[derive(Debug, thiserror::Error)]
pub enum ClusterConfigError {
    #[error("invalid --kubeconfig {0}: {1}")]
    File(PathBuf, #[source] Box<KubeconfigError>),
    #[error("invalid kubeconfig ($KUBECONFIG or ~/.kube/config): {0}")]
    Default(#[source] Box<KubeconfigError>),
    #[error("invalid service account of this pod: {0}")]
    Pod(#[source] Box<kube::config::InClusterError>),
    #[error(transparent)]
    ExtraCa(#[from] ExtraCaError),
    #[error("the kubeconfig has no context {name}. It has: {known}")]
    UnknownContext { name: String, known: String },
    #[error("there is no kubeconfig at {0}. Select one with --kubeconfig or $KUBECONFIG")]
    Missing(PathBuf),
    /// The command of the kubeconfig that signs in, such as `aws`.
    #[error("cannot sign in to the cluster, because the command {command} of the kubeconfig failed: {cause}")]
    SignIn { command: String, cause: String },
    #[error("cannot renew the OIDC token of the kubeconfig: {0}. Sign in to the cluster again")]
    Oidc(String),
    /// The message leaves out the address, which can contain a password.
    #[error("invalid proxy in the kubeconfig or $HTTPS_PROXY. Its address must start with http, https or socks5")]
    Proxy(#[from] InvalidProxy),
    #[error("invalid client certificate or key in the kubeconfig: {0}")]
    Identity(#[source] BoxError),
    #[error("invalid address or certificate of the API server: {0}")]
    Client(#[source] BoxError),
}

// === impl ClusterConfig ===

impl ClusterConfig {
    /// Returns a client. Runs the sign-in command of the kubeconfig, if there is one.
    pub async fn client(&self) -> Result<Client, ClusterConfigError> {
        let timeouts = transport::Timeouts::within(self.retry_time);
        let client = match CredentialSource::of(self) {
            Some(source) => renewal::client(self.api.clone(), source, timeouts).await?,
            None => transport::api_client(&self.api, timeouts)?,
        };
        Ok(slow::client(retry::client(client), self.retry_time))
    }

    /// Returns the URL of the API server.
    pub fn server(&self) -> String {
        self.api.cluster_url.to_string().trim_end_matches('/').to_owned()
    }

    /// Returns the host and port of the proxy.
    pub(crate) fn proxy(&self) -> Option<&str> {
        self.api.proxy_url.as_ref()?.authority()?.as_str().rsplit('@').next()
    }
}

impl From<Config> for ClusterConfig {
    fn from(api: Config) -> Self {
        Self {
            context: None,
            api,
            user: None,
            retry_time: Duration::ZERO,
        }
    }
}

impl From<kube::Error> for ClusterConfigError {
    fn from(error: kube::Error) -> Self {
        Self::Client(error.into())
    }
}

/// Returns whether the API server serves the custom resources. Assumes so if it cannot be reached.
pub async fn serves_custom_resources(access: &ClusterAccess) -> Result<bool, ClusterConfigError> {
    let client = access.config().await?.client().await?;
    let group = client.list_api_group_resources("platform.chatcli.io/v1alpha1");
    let is_missing = |error: &kube::Error| matches!(error, kube::Error::Api(status) if status.code == 404);
    let response = timeout(PROBE_TIMEOUT, group).await;
    Ok(!matches!(response, Ok(Err(error)) if is_missing(&error)))
}

/// Returns a parameter of the query that is a number.
fn parameter(uri: &Uri, name: &str) -> Option<u32> {
    let mut pairs = uri.query()?.split('&');
    pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('=')?.parse().ok())
}

/// Lowers a parameter of the query to `max`.
fn limit_parameter(uri: &mut Uri, name: &str, max: u32) {
    if let Some(value) = parameter(uri, name).filter(|value| *value > max)
        && let Ok(limited) = uri
            .to_string()
            .replace(&format!("{name}={value}"), &format!("{name}={max}"))
            .parse()
    {
        *uri = limited;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::Request;
    use kube::client::Body;
    use std::{
        io::{BufRead as _, BufReader, Write as _},
        thread,
    };
    use tokio::{net::TcpListener, time::Instant};

    #[tokio::test]
    async fn client_repeats_throttled_read() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        thread::spawn(move || {
            for status in ["429 Too Many Requests\r\nretry-after: 0", "200 OK"] {
                let (mut connection, _) = listener.accept().unwrap();
                let head = BufReader::new(&connection).lines().map_while(Result::ok);
                head.take_while(|line| !line.is_empty()).for_each(drop);
                let response = format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
                connection.write_all(response.as_bytes()).unwrap();
            }
        });
        let config = ClusterConfig::from(Config::new(address.parse().unwrap()));
        let request = Request::get("/api/v1/pods").body(Body::empty()).unwrap();
        let response = config.client().await.unwrap().send(request).await.unwrap();
        assert_eq!(response.status(), 200);
    }

    #[tokio::test(start_paused = true)]
    async fn silent_api_server_times_out() {
        let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("http://{}", silent.local_addr().unwrap());
        let config = ClusterConfig::from(Config::new(address.parse().unwrap()));
        let client = config.client().await.unwrap();
        let started = Instant::now();
        let request = Request::get("/apis/platform.chatcli.io/v1alpha1/issues").body(Body::empty());
        let response = timeout(READ_TIMEOUT * 2, client.send(request.unwrap())).await;
        assert!(matches!(response, Ok(Err(_))), "{response:?}");
        assert!(started.elapsed() > CONNECT_TIMEOUT, "the connection was established");
    }
}

//! Checks that a NetworkPolicy confines this pod. A cluster accepts policies even if its network
//! plugin ignores them.

use futures_util::future::join_all;
use std::{
    env,
    net::SocketAddr,
    time::{Duration, Instant},
};
use tokio::{
    net::TcpStream,
    time::{sleep, timeout},
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// A plugin can apply the policy some seconds after the start of a pod.
const POLICY_DELAY: Duration = Duration::from_secs(20);
const MAX_SERVER_WAIT: Duration = Duration::from_mins(3);
const RETRY_DELAY: Duration = Duration::from_secs(1);

#[derive(Debug, thiserror::Error)]
pub(super) enum IsolationError {
    #[error(
        "no agent is started, because this pod can reach {0}. The cluster does not enforce the NetworkPolicy of this \
         namespace, or another policy widens it"
    )]
    Open(SocketAddr),
    #[error("this pod cannot reach Opsdeck at {0}. Check the NetworkPolicies of both namespaces")]
    NoServer(SocketAddr),
}

pub(super) async fn check(server: SocketAddr, dashboard: SocketAddr) -> Result<(), IsolationError> {
    let forbidden: Vec<_> = [dashboard].into_iter().chain(api_server()).collect();
    let started = Instant::now();
    loop {
        // A connection also fails while Opsdeck restarts, which would prove nothing.
        let was_up = connects(server).await;
        let reached = join_all(forbidden.iter().map(|address| connects(*address))).await;
        match forbidden.iter().zip(reached).find(|(_, is_reached)| *is_reached) {
            Some((address, _)) if started.elapsed() >= POLICY_DELAY => return Err(IsolationError::Open(*address)),
            None if was_up && connects(server).await => return Ok(()),
            None if started.elapsed() >= MAX_SERVER_WAIT => return Err(IsolationError::NoServer(server)),
            _ => sleep(RETRY_DELAY).await,
        }
    }
}

/// The kubelet names the API server in every pod.
fn api_server() -> Option<SocketAddr> {
    let host = env::var("KUBERNETES_SERVICE_HOST").ok()?.parse().ok()?;
    let port = env::var("KUBERNETES_SERVICE_PORT").ok()?.parse().ok()?;
    Some(SocketAddr::new(host, port))
}

async fn connects(address: SocketAddr) -> bool {
    matches!(timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await, Ok(Ok(_)))
}

//! Opens connections. They go to the addresses that the guard has checked, so a second DNS answer
//! cannot bypass it.

use crate::{
    guard::{Guard, Refusal},
    proxy::{self, InvalidProxy},
};
use http::Uri;
use hyper_rustls::MaybeHttpsStream;
use hyper_util::rt::TokioIo;
use rustls::{ClientConfig, pki_types::CertificateDer};
use std::{io, net::SocketAddr, sync::Arc, time::Duration};
use tokio::{
    net::{TcpStream, lookup_host},
    time::timeout,
};
use tower::{BoxError, ServiceExt as _};

/// Applies to each address of a host, so that a dead address leaves time for the next one.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const NO_ADDRESS: &str = "the name has no address";

type ProxySelector = Arc<dyn Fn(&Uri) -> Result<Option<Uri>, InvalidProxy> + Send + Sync>;

#[derive(Clone)]
pub(crate) struct Dialer {
    pub guard: Guard,
    pub select_proxy: ProxySelector,
    pub tls: ClientConfig,
    /// The authorities that `tls` trusts.
    pub roots: Vec<CertificateDer<'static>>,
}

impl Dialer {
    /// Connects to the server of a URL, or to its proxy. Only an admin can name the proxy, so the
    /// guard does not apply to it.
    pub(crate) async fn connect_for_http(self: Arc<Self>, target: Uri) -> Result<proxy::Stream, BoxError> {
        let (host, port) = proxy::host_and_port(&target);
        let Some(url) = (self.select_proxy)(&target)? else {
            let stream = self.connect(&host, port).await?;
            return Ok(MaybeHttpsStream::Http(TokioIo::new(stream)));
        };
        // The proxy resolves a name again, and is often the only one that can. With HTTPS, the
        // certificate proves that the name led to its owner. Plain HTTP has no such proof.
        let needs_address = matches!(self.guard, Guard::Restricted(_)) && proxy::is_plain_http(&target);
        let authority = match self.resolve(&host, port).await {
            Err(error) if needs_address || error.is::<Refusal>() => return Err(error),
            Ok(addresses) if needs_address => addresses.first().ok_or(NO_ADDRESS)?.to_string(),
            _ => format!("{}:{port}", target.host().unwrap_or_default()),
        };
        let tunnel = proxy::connector(Some(&url), &target, self.tls.clone())?;
        tunnel.oneshot(authority.parse()?).await
    }

    pub(crate) async fn connect(&self, host: &str, port: u16) -> Result<TcpStream, BoxError> {
        let mut last_error = io::Error::other(NO_ADDRESS);
        for address in self.resolve(host, port).await? {
            match timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await {
                Ok(Ok(stream)) => {
                    stream.set_nodelay(true)?;
                    return Ok(stream);
                }
                Ok(Err(error)) => last_error = error,
                Err(elapsed) => last_error = elapsed.into(),
            }
        }
        Err(last_error.into())
    }

    async fn resolve(&self, host: &str, port: u16) -> Result<Vec<SocketAddr>, BoxError> {
        Ok(self.guard.select(lookup_host((host, port)).await?)?)
    }
}

//! Connects through a proxy, which it selects by the rules that kubectl has from Go:
//! <https://pkg.go.dev/golang.org/x/net/http/httpproxy#Config>.
//!
//! The matchers of kube and hyper-util differ from these rules, in subdomains, ports and wildcards.

use http::Uri;
use hyper_rustls::{HttpsConnectorBuilder, MaybeHttpsStream};
use hyper_util::{
    client::{
        legacy::connect::{
            HttpConnector,
            proxy::{SocksV5, Tunnel},
        },
        proxy::matcher::Matcher,
    },
    rt::TokioIo,
};
use ipnet::IpNet;
use rustls::ClientConfig;
use std::{env, net::IpAddr};
use tokio::net::TcpStream;
use tower::{BoxError, Service, ServiceExt as _, util::BoxCloneSyncService};

/// A connection to a server or its proxy. TLS to the server runs on top of it.
pub type Stream = MaybeHttpsStream<TokioIo<TcpStream>>;
pub type Connector = BoxCloneSyncService<Uri, Stream, BoxError>;

/// The message leaves out the address, which can contain a password.
#[derive(Debug, thiserror::Error)]
#[error("invalid proxy: its address must start with http, https or socks5")]
pub struct InvalidProxy;

/// Returns a connector for `target`. `tls` is for the connection to an HTTPS proxy.
pub fn connector(proxy: Option<&Uri>, target: &Uri, tls: ClientConfig) -> Result<Connector, InvalidProxy> {
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    let Some(url) = proxy else {
        return Ok(boxed(tcp.map_response(Stream::Http)));
    };
    // The matcher separates the address from the credentials.
    let proxy = Matcher::builder().all(url.to_string()).build_strict();
    let proxy = proxy.map_err(|_| InvalidProxy)?.intercept(target).ok_or(InvalidProxy)?;
    match proxy.uri().scheme_str() {
        Some("http" | "https") => {
            let https = HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http();
            let mut tunnel = Tunnel::new(proxy.uri().clone(), https.enable_http1().wrap_connector(tcp));
            if let Some(header) = proxy.basic_auth() {
                tunnel = tunnel.with_auth(header.clone());
            }
            Ok(boxed(tunnel))
        }
        Some("socks5" | "socks5h") => {
            let mut socks = SocksV5::new(proxy.uri().clone(), tcp);
            if let Some((user, password)) = proxy.raw_auth() {
                socks = socks.with_auth(user.to_owned(), password.to_owned());
            }
            Ok(boxed(socks.map_response(Stream::Http)))
        }
        _ => Err(InvalidProxy),
    }
}

fn boxed<C>(connector: C) -> Connector
where
    C: Service<Uri, Response = Stream> + Clone + Send + Sync + 'static,
    C::Future: Send + 'static,
    C::Error: Into<BoxError>,
{
    Connector::new(connector.map_err(Into::<BoxError>::into))
}

/// Returns the proxy for requests to `target`.
pub fn from_environment(target: &Uri) -> Result<Option<Uri>, InvalidProxy> {
    select(target, |name| env::var(name).ok())
}

fn select(target: &Uri, environment: impl Fn(&str) -> Option<String>) -> Result<Option<Uri>, InvalidProxy> {
    let value = |name: &str| environment(name).filter(|value| !value.is_empty());
    let variable = |name: &str| value(name).or_else(|| value(&name.to_lowercase()));
    let proxy = variable(if is_plain_http(target) {
        "HTTP_PROXY"
    } else {
        "HTTPS_PROXY"
    });
    let proxy = proxy.filter(|_| !is_exempt(target, &variable("NO_PROXY").unwrap_or_default()));
    let proxy = proxy.map(|url| url.parse().map_err(|_| InvalidProxy));
    proxy.transpose()
}

pub(crate) fn is_plain_http(target: &Uri) -> bool {
    target.scheme_str() == Some("http")
}

pub(crate) fn host_and_port(target: &Uri) -> (String, u16) {
    let host = target.host().unwrap_or_default().trim_matches(['[', ']']);
    let default_port = if is_plain_http(target) { 80 } else { 443 };
    (host.to_lowercase(), target.port_u16().unwrap_or(default_port))
}

/// Returns whether `target` is reached without a proxy.
fn is_exempt(target: &Uri, no_proxy: &str) -> bool {
    let (host, port) = host_and_port(target);
    let is_local = host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
    let no_proxy = no_proxy.to_lowercase();
    is_local
        || no_proxy
            .split(',')
            .any(|entry| entry_matches(entry.trim(), &host, port))
}

fn entry_matches(entry: &str, host: &str, port: u16) -> bool {
    let address = host.parse::<IpAddr>().ok();
    if let Ok(network) = entry.parse::<IpNet>() {
        return address.is_some_and(|address| network.contains(&address));
    }
    let name = match entry.rsplit_once(':') {
        // The colons of an IPv6 address do not start a port.
        Some((name, entry_port)) if entry.parse::<IpAddr>().is_err() && !entry.ends_with(']') => {
            if entry_port.parse() != Ok(port) {
                return false;
            }
            name
        }
        _ => entry,
    };
    match (name, address) {
        ("", _) => false,
        ("*", _) => true,
        (name, Some(address)) => name.trim_matches(['[', ']']).parse() == Ok(address),
        (name, None) => match name.strip_prefix("*.").or_else(|| name.strip_prefix('.')) {
            Some(domain) => host.ends_with(&format!(".{domain}")),
            None => host == name || host.ends_with(&format!(".{name}")),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::{is_exempt, select};

    #[test]
    fn variables_select_the_proxy() {
        let proxy = |target: &str, variables: &[(&str, &str)]| {
            let environment = |name: &str| Some(variables.iter().find(|(key, _)| *key == name)?.1.to_owned());
            let proxy = select(&target.parse().unwrap(), environment).unwrap();
            proxy.map(|url| url.host().unwrap().to_owned()).unwrap_or_default()
        };
        let both = [("HTTP_PROXY", "http://plain"), ("https_proxy", "secure:3128")];
        assert_eq!(proxy("https://api", &both), "secure");
        assert_eq!(proxy("http://api", &both), "plain");
        assert_eq!(proxy("https://api", &[both[1], ("HTTPS_PROXY", "")]), "secure");
        assert_eq!(proxy("https://api", &[both[1], ("no_proxy", "api")]), "");
        assert_eq!(proxy("https://api", &[both[1], ("NO_PROXY", "secure")]), "secure");
    }

    #[test]
    fn no_proxy_follows_the_rules_of_kubectl() {
        for (target, no_proxy, expected) in [
            ("https://api.example.com", "", false),
            ("https://api.example.com", "*", true),
            ("https://api.example.com", "other.org, API.example.com,", true),
            ("https://api.example.com", "example.com", true),
            ("https://api.example.com", ".example.com", true),
            ("https://api.example.com", "*.example.com", true),
            ("https://example.com", ".example.com", false),
            ("https://badexample.com", "example.com", false),
            ("https://api.example.com", "example.com:443", true),
            ("https://api.example.com:6443", "example.com:443", false),
            ("https://192.0.2.7:6443", "*", true),
            ("https://192.0.2.7:6443", "192.0.2.0/24", true),
            ("https://192.0.2.7:6443", "192.0.2.7:6443", true),
            ("https://192.0.2.7:6443", "2.7,10.0.0.0/8", false),
            ("https://[2001:db8::1]:6443", "2001:db8::1", true),
            ("https://[2001:db8::1]:6443", "[2001:db8::1]:6443", true),
            ("https://[2001:db8::1]:6443", "2001:db8::/32", true),
            ("https://localhost:6443", "", true),
            ("https://127.0.0.1:6443", "", true),
            ("https://[::1]:6443", "", true),
        ] {
            let is_exempt = is_exempt(&target.parse().unwrap(), no_proxy);
            assert_eq!(is_exempt, expected, "{target} with NO_PROXY={no_proxy}");
        }
    }
}

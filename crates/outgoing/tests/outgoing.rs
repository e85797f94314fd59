//! The client against servers that each test starts.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use bytes::Bytes;
use http::{Request, Response, Uri};
use ipnet::IpNet;
use opsdeck_outgoing::{
    Client, Error, Limits,
    guard::{Guard, Refusal},
};
use rustls::{
    ServerConfig,
    pki_types::{CertificateDer, PrivateKeyDer},
};
use std::{net::SocketAddr, sync::Arc, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, copy_bidirectional},
    net::{TcpListener, TcpStream},
    task::JoinHandle,
};
use tokio_rustls::TlsAcceptor;

const LIMITS: Limits = Limits {
    timeout: Duration::from_secs(90),
    max_response_bytes: 10,
};
const HELLO: &str = "HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhello";

async fn listen() -> (TcpListener, SocketAddr) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    (listener, address)
}

/// Returns the head of the request.
async fn respond(stream: &mut (impl AsyncRead + AsyncWrite + Unpin), response: &str) -> String {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(stream.read_u8().await.unwrap().into());
    }
    stream.write_all(response.as_bytes()).await.unwrap();
    stream.flush().await.unwrap();
    head
}

async fn server(response: &'static str) -> String {
    let (listener, address) = listen().await;
    tokio::spawn(async move {
        let mut stream = listener.accept().await.unwrap().0;
        respond(&mut stream, response).await;
        std::future::pending::<()>().await;
    });
    format!("http://{address}/secret-path")
}

async fn tls_server() -> (SocketAddr, CertificateDer<'static>) {
    tls_server_marked(rcgen::IsCa::NoCa).await
}

async fn tls_server_marked(is_ca: rcgen::IsCa) -> (SocketAddr, CertificateDer<'static>) {
    let mut params = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    params.is_ca = is_ca;
    let pair = rcgen::KeyPair::generate().unwrap();
    let certificate = params.self_signed(&pair).unwrap().der().clone();
    let key = PrivateKeyDer::try_from(pair.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(opsdeck_outgoing::tls_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth();
    let acceptor = TlsAcceptor::from(Arc::new(
        config.with_single_cert(vec![certificate.clone()], key).unwrap(),
    ));
    let (listener, address) = listen().await;
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            if let Ok(mut stream) = acceptor.accept(stream).await {
                respond(&mut stream, HELLO).await;
            }
        }
    });
    (address, certificate)
}

fn direct(roots: Vec<CertificateDer<'static>>) -> Client {
    Client::new(roots, |_| Ok(None)).unwrap()
}

async fn get(client: &Client, url: &str, limits: Limits) -> Result<Response<Bytes>, Error> {
    client.send(Request::get(url).body(Bytes::new()).unwrap(), limits).await
}

fn networks(list: &str) -> Vec<IpNet> {
    list.split_whitespace().map(|text| text.parse().unwrap()).collect()
}

/// Returns a proxy that answers one request itself, and the head of the request for the tunnel.
async fn answering_proxy() -> (Client, JoinHandle<String>) {
    let (listener, proxy) = listen().await;
    let head = tokio::spawn(async move {
        let mut client = listener.accept().await.unwrap().0;
        let head = respond(&mut client, "HTTP/1.1 200 OK\r\n\r\n").await;
        respond(&mut client, HELLO).await;
        head
    });
    let proxy: Uri = format!("http://{proxy}").parse().unwrap();
    (Client::new(Vec::new(), move |_| Ok(Some(proxy.clone()))).unwrap(), head)
}

#[test]
fn guard_always_refuses_link_local_and_metadata() {
    let addresses = "169.254.169.254 169.254.0.1 fe80::1 fd00:ec2::254 100.100.100.200 168.63.129.16 0.0.0.0 :: \
                     ::ffff:169.254.169.254 ::169.254.169.254 64:ff9b::a9fe:a9fe 64:ff9b:1::a9fe:a9fe 2002:a9fe:a9fe::1";
    for guard in [Guard::Unrestricted, Guard::Restricted(networks("0.0.0.0/0 ::/0"))] {
        for address in addresses.split(' ') {
            let result = guard.check(address.parse().unwrap());
            assert!(matches!(result, Err(Refusal::Always(_))), "{address}: {result:?}");
        }
    }
}

#[test]
fn guard_restricts_only_private_addresses() {
    let private = "127.0.0.1 127.255.0.1 ::1 10.0.0.1 172.16.0.1 172.31.255.255 192.168.1.1 100.64.0.1 198.19.0.1 \
                   240.0.0.1 fd00::1 fc00::1 fec0::1 ::ffff:127.0.0.1 ::ffff:0:10.0.0.1 ::10.0.0.1 64:ff9b::a00:1 \
                   64:ff9b:1:a00:0:100:: 2002:c0a8:101::1 2001::1";
    let public = "192.0.2.7 172.15.255.255 172.32.0.0 100.128.0.0 169.253.255.255 2001:db8::1 ::ffff:192.0.2.7 \
                  64:ff9b::c000:207 2002:c000:207::1";
    for (addresses, expected) in [(private, true), (public, false)] {
        for address in addresses.split(' ').map(|text| text.parse().unwrap()) {
            assert_eq!(Guard::Unrestricted.check(address), Ok(()));
            let result = Guard::Restricted(Vec::new()).check(address);
            assert_eq!(result.is_err(), expected, "{address}");
        }
    }
}

#[test]
fn guard_permits_the_allowed_networks() {
    let guard = Guard::Restricted(networks("10.1.0.0/16 ::/0"));
    for (address, expected) in [
        ("10.1.2.3", true),
        ("::ffff:10.1.2.3", true),
        ("fd00::1", true),
        ("10.2.0.1", false),
        ("::ffff:10.2.0.1", false),
    ] {
        assert_eq!(guard.check(address.parse().unwrap()).is_ok(), expected, "{address}");
    }
}

#[test]
fn guard_selects_among_several_addresses() {
    let addresses = |list: &str| -> Vec<SocketAddr> { list.split(' ').map(|text| text.parse().unwrap()).collect() };
    let select = |list| Guard::Restricted(networks("10.0.0.0/8")).select(addresses(list));
    assert_eq!(select("[fd00::1]:25 10.0.0.1:25"), Ok(addresses("10.0.0.1:25")));
    assert!(matches!(select("[fd00::1]:25 127.0.0.1:25"), Err(Refusal::Private(_))));
    assert!(matches!(select("10.0.0.1:25 169.254.0.1:25"), Err(Refusal::Always(_))));
}

#[tokio::test]
async fn restricted_client_reuses_no_other_connection() {
    let (url, client) = (server(HELLO).await, direct(Vec::new()));
    get(&client, &url, LIMITS).await.unwrap();
    let error = get(&client.restricted_to(Vec::new()), &url, LIMITS).await.unwrap_err();
    assert_eq!(
        error.to_string(),
        "127.0.0.1 has the private address 127.0.0.1. To allow it, add its network to --allowed-networks or the \
         chart value notifications.allowedNetworks"
    );
}

#[tokio::test]
async fn guard_checks_the_resolved_address() {
    let (_listener, address) = listen().await;
    let connect = async |allowed| {
        let client = direct(Vec::new()).restricted_to(networks(allowed));
        client.connect("localhost", address.port()).await
    };
    assert!(matches!(connect("10.0.0.0/8").await, Err(Error::NotAllowed { .. })));
    assert_eq!(connect("127.0.0.1/32").await.unwrap().peer_addr().unwrap(), address);
}

#[tokio::test]
async fn proxy_gets_only_checked_addresses() {
    let (client, head) = answering_proxy().await;
    let (_listener, address) = listen().await;
    let url = format!("http://localhost:{}/", address.port());
    let refused = get(&client.restricted_to(Vec::new()), &url, LIMITS).await;
    assert!(matches!(refused, Err(Error::NotAllowed { .. })), "{refused:?}");
    let allowed = client.restricted_to(networks("127.0.0.1/32"));
    assert_eq!(get(&allowed, &url, LIMITS).await.unwrap().body(), "hello");
    assert!(head.await.unwrap().starts_with(&format!("CONNECT {address} ")));
}

/// Only Linux has a second loopback address by default.
#[cfg(target_os = "linux")]
#[tokio::test]
async fn private_proxy_needs_no_allowed_network() {
    let (client, head) = answering_proxy().await;
    let listener = TcpListener::bind("127.0.0.2:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let client = client.restricted_to(networks("127.0.0.2/32"));
    let response = get(&client, &format!("http://{address}/"), LIMITS).await;
    assert_eq!(response.unwrap().body(), "hello");
    assert!(head.await.unwrap().starts_with(&format!("CONNECT {address} ")));
}

#[tokio::test]
async fn redirect_is_returned_not_followed() {
    let url = server("HTTP/1.1 302 Found\r\nlocation: /other\r\ncontent-length: 0\r\n\r\n").await;
    assert_eq!(get(&direct(Vec::new()), &url, LIMITS).await.unwrap().status(), 302);
}

#[tokio::test]
async fn large_response_is_an_error() {
    let url = server("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\nb\r\nhello world\r\n").await;
    let error = get(&direct(Vec::new()), &url, LIMITS).await.unwrap_err();
    assert_eq!(error.to_string(), "the response of 127.0.0.1 is larger than 10 bytes");
}

#[tokio::test]
async fn unfinished_body_times_out() {
    let url = server("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhe").await;
    let timeout = Duration::from_millis(200);
    let error = get(&direct(Vec::new()), &url, Limits { timeout, ..LIMITS }).await;
    assert!(matches!(error, Err(Error::Timeout { .. })), "{error:?}");
}

#[tokio::test]
async fn private_ca_must_be_configured() {
    let (address, certificate) = tls_server().await;
    let url = format!("https://{address}/secret-path");
    let error = get(&direct(Vec::new()), &url, LIMITS).await.unwrap_err().to_string();
    assert!(
        error.contains("extraCaBundle") && !error.contains("secret-path"),
        "{error}"
    );
    let response = get(&direct(vec![certificate]), &url, LIMITS).await.unwrap();
    assert_eq!(response.body(), "hello");
}

#[tokio::test]
async fn proxy_tunnels_with_its_credentials() {
    let (address, certificate) = tls_server().await;
    let (listener, proxy) = listen().await;
    let tunnel = tokio::spawn(async move {
        let mut client = listener.accept().await.unwrap().0;
        let head = respond(&mut client, "HTTP/1.1 200 OK\r\n\r\n").await;
        let _ = copy_bidirectional(&mut client, &mut TcpStream::connect(address).await.unwrap()).await;
        head
    });
    let proxy: Uri = format!("http://ana:pw@{proxy}").parse().unwrap();
    let client = Client::new(vec![certificate], move |_| Ok(Some(proxy.clone()))).unwrap();
    let response = get(&client, &format!("https://{address}/"), LIMITS).await.unwrap();
    assert_eq!(response.body(), "hello");
    drop(client);
    let head = tunnel.await.unwrap();
    assert!(head.starts_with(&format!("CONNECT {address} ")), "{head}");
    assert!(head.contains("Basic YW5hOnB3"), "{head}");
}

#[tokio::test]
async fn certificate_of_ca_names_its_fix() {
    let (address, certificate) = tls_server_marked(rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained)).await;
    let client = direct(vec![certificate]);
    let error = client.connect_tls("127.0.0.1", address.port()).await.unwrap_err();
    assert!(error.to_string().contains("CA:FALSE"), "{error}");
}

#[tokio::test]
async fn retry_after_pauses_only_its_destination() {
    const LIMITED: &str = "HTTP/1.1 429 Too Many Requests\r\nretry-after: 600\r\nconnection: close\r\n\r\n";
    let (listener, address) = listen().await;
    tokio::spawn(async move {
        for response in [LIMITED, HELLO] {
            respond(&mut listener.accept().await.unwrap().0, response).await;
        }
    });
    let client = direct(Vec::new());
    for (path, status) in [("a?page=1", 429), ("a?page=2", 429), ("b", 200)] {
        let response = get(&client, &format!("http://{address}/{path}"), LIMITS).await.unwrap();
        assert_eq!(response.status().as_u16(), status, "{path}");
    }
}

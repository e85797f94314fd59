//! Connects with TLS 1.3, and verifies the server.

use crate::{Error, Identity, Target};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme,
    client::{
        WebPkiServerVerifier,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_name,
    },
    crypto::{CryptoProvider, ring},
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime, pem::PemObject as _},
    server::ParsedCertificate,
    sign::{CertifiedKey, SingleCertAndKey},
};
use std::{
    env, io,
    net::SocketAddr,
    sync::{Arc, LazyLock},
    time::Duration,
};
use tokio::{
    io::AsyncBufReadExt as _,
    net::{TcpStream, lookup_host},
    time::timeout,
};
use tokio_rustls::{TlsConnector, client::TlsStream};

const CA_FILE_VARIABLE: &str = "CHATCLI_GRPC_TLS_CA";

/// A gRPC server sends its HTTP/2 settings at once. A proxy may wait for those of the client.
const FIRST_BYTES_TIMEOUT: Duration = Duration::from_secs(2);

static SYSTEM_AUTHORITIES: LazyLock<Vec<CertificateDer<'static>>> =
    LazyLock::new(|| rustls_native_certs::load_native_certs().certs);

pub(crate) async fn connect(target: &Target) -> Result<TlsStream<TcpStream>, Error> {
    let connector = TlsConnector::from(Arc::new(config(target)?));
    let name = ServerName::try_from(target.server_name.clone()).map_err(|_| Error::Dns(target.server_name.clone()))?;
    let failed = |error| Error::from_handshake(&error, target.identity.is_some());
    let socket = dial(&target.address).await?;
    let mut stream = connector.connect(name, socket).await.map_err(failed)?;
    // In TLS 1.3, the server refuses a client certificate after the client has finished the
    // handshake. hyper would report that alert as a closed connection.
    if let Ok(Err(error)) = timeout(FIRST_BYTES_TIMEOUT, stream.fill_buf()).await {
        return Err(failed(error));
    }
    Ok(stream)
}

async fn dial(address: &str) -> Result<TcpStream, Error> {
    let found = lookup_host(address).await.map_err(|_| Error::Dns(address.to_owned()))?;
    let mut found: Vec<SocketAddr> = found.collect();
    // Each replica has its own alerts, so stay with one while it is there.
    found.sort_unstable();
    let connected = TcpStream::connect(found.as_slice()).await;
    let connected = connected.and_then(|socket| socket.set_nodelay(true).map(|()| socket));
    connected.map_err(|error| match error.kind() {
        io::ErrorKind::ConnectionRefused => Error::ConnectionRefused(address.to_owned()),
        kind => Error::Unreachable {
            address: address.to_owned(),
            kind,
        },
    })
}

fn config(target: &Target) -> Result<ClientConfig, Error> {
    #[expect(deprecated, reason = "ring is the provider of the whole binary")]
    let provider = Arc::new(ring::default_provider());
    let verifier = Verifier::new(authorities(target)?, provider.clone())?;
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(|error| Error::Tls(error.to_string()))?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier));
    let mut config = match &target.identity {
        None => builder.with_no_client_auth(),
        Some(identity) => {
            let key = certified_key(identity, &provider)?;
            builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(key)))
        }
    };
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(config)
}

fn certified_key(identity: &Identity, provider: &CryptoProvider) -> Result<CertifiedKey, Error> {
    let invalid = |error: rustls::Error| Error::InvalidIdentity(error.to_string());
    let chain = certificates(&identity.certificate, "tls.crt of the client certificate's Secret")?;
    let key = PrivateKeyDer::from_pem_slice(&identity.key)
        .map_err(|_| Error::InvalidPem("tls.key of the client certificate's Secret"))?;
    let certified = CertifiedKey::new(chain, provider.key_provider.load_private_key(key).map_err(invalid)?);
    match certified.keys_match() {
        // rustls cannot parse X.509 v1, which `openssl x509 -req` issues. Only the server has to.
        Ok(()) | Err(rustls::Error::InvalidCertificate(_)) => Ok(certified),
        Err(error) => Err(invalid(error)),
    }
}

fn authorities(target: &Target) -> Result<Vec<CertificateDer<'static>>, Error> {
    if let Some(pem) = &target.ca {
        return certificates(pem, "ca.crt of the TLS Secret");
    }
    match env::var_os(CA_FILE_VARIABLE).filter(|file| !file.is_empty()) {
        Some(file) => certificates(
            &opsdeck_settings::read_bytes(file).unwrap_or_default(),
            "The file $CHATCLI_GRPC_TLS_CA",
        ),
        None => Ok(SYSTEM_AUTHORITIES.clone()),
    }
}

fn certificates(pem: &[u8], source: &'static str) -> Result<Vec<CertificateDer<'static>>, Error> {
    let parsed: Option<Vec<_>> = CertificateDer::pem_slice_iter(pem).map(Result::ok).collect();
    parsed.filter(|all| !all.is_empty()).ok_or(Error::InvalidPem(source))
}

/// The usual verification, which also accepts a server whose certificate is itself a trusted CA.
/// `openssl req -x509` creates such certificates, and Go, and so the operator, accepts them.
#[derive(Debug)]
struct Verifier {
    usual: Arc<WebPkiServerVerifier>,
    trusted: Vec<CertificateDer<'static>>,
}

impl Verifier {
    fn new(trusted: Vec<CertificateDer<'static>>, provider: Arc<CryptoProvider>) -> Result<Self, Error> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(trusted.iter().cloned());
        let usual = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build();
        let usual = usual.map_err(|_| Error::NoAuthority)?;
        Ok(Self { usual, trusted })
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        match self
            .usual
            .verify_server_cert(certificate, intermediates, name, ocsp, now)
        {
            // webpki has checked the dates before it reports this error, for which rustls has no
            // variant. If its name changes, the certificate is refused.
            Err(rustls::Error::InvalidCertificate(CertificateError::Other(error)))
                if format!("{:?}", error.0) == "CaUsedAsEndEntity" =>
            {
                if !self
                    .trusted
                    .iter()
                    .any(|trusted| trusted.as_ref() == certificate.as_ref())
                {
                    return Err(CertificateError::UnknownIssuer.into());
                }
                verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
                Ok(ServerCertVerified::assertion())
            }
            result => result,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual.supported_verify_schemes()
    }
}

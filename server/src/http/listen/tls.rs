//! TLS 1.3 with a certificate that is reloaded when its files change.

use crate::{file_watch::FileWatch, telemetry::metrics::Metrics};
use arc_swap::ArcSwap;
use jiff::Timestamp;
use rustls::{
    ServerConfig,
    crypto::ring,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _},
    server::{ClientHello, ResolvesServerCert},
    sign::CertifiedKey,
    version::TLS13,
};
use std::{io, path::PathBuf, sync::Arc};
use x509_parser::prelude::{FromDer as _, X509Certificate};

/// PEM files of the certificate chain and its private key.
#[derive(Clone, Debug)]
pub struct CertificateFiles {
    pub cert: PathBuf,
    pub key: PathBuf,
}

#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    #[error("cannot read {0}: {1}")]
    Read(PathBuf, #[source] io::Error),
    #[error("{0} contains no PEM certificate")]
    NoCertificate(PathBuf),
    #[error("{0} contains no PEM private key")]
    NoKey(PathBuf),
    #[error("{0} is not the private key of the certificate in {1}")]
    Mismatch(PathBuf, PathBuf),
    #[error("cannot use {0}: {1}")]
    Unsupported(PathBuf, #[source] rustls::Error),
}

/// The certificate of new connections.
#[derive(Debug)]
pub struct Certificate {
    files: CertificateFiles,
    current: ArcSwap<CertifiedKey>,
}

// === impl Certificate ===

impl Certificate {
    pub fn load(files: CertificateFiles) -> Result<Arc<Self>, CertificateError> {
        let current = ArcSwap::from_pointee(files.read()?);
        Ok(Arc::new(Self { files, current }))
    }

    pub fn server_config(self: &Arc<Self>) -> Result<Arc<ServerConfig>, rustls::Error> {
        let mut config = ServerConfig::builder_with_provider(opsdeck_outgoing::tls_provider())
            .with_protocol_versions(&[&TLS13])?
            .with_no_client_auth()
            .with_cert_resolver(self.clone());
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        Ok(Arc::new(config))
    }

    pub fn expires_at(&self) -> Option<Timestamp> {
        let current = self.current.load();
        let (_, certificate) = X509Certificate::from_der(current.cert.first()?).ok()?;
        Timestamp::from_second(certificate.validity().not_after.timestamp()).ok()
    }

    /// Reloads the certificate whenever its files change. Keeps the previous one on errors.
    pub async fn follow(self: Arc<Self>, metrics: Metrics) {
        let report = || {
            let expires_at = self.expires_at().map_or(0, Timestamp::as_second);
            metrics.certificate_end.set(expires_at);
        };
        report();
        let mut watch = FileWatch::new(vec![self.files.cert.clone(), self.files.key.clone()]);
        loop {
            watch.changed().await;
            match self.files.read() {
                Ok(certificate) => {
                    self.current.store(Arc::new(certificate));
                    let expires_at = self.expires_at().map(tracing::field::display);
                    tracing::info!(expires_at, "TLS certificate reloaded");
                    report();
                }
                Err(error) => {
                    metrics.certificate_failures.inc();
                    tracing::error!(%error, "TLS certificate not reloaded, the previous one stays in use");
                }
            }
        }
    }
}

impl ResolvesServerCert for Certificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.current.load_full())
    }
}

// === impl CertificateFiles ===

impl CertificateFiles {
    fn read(&self) -> Result<CertifiedKey, CertificateError> {
        let read = |path: &PathBuf| {
            opsdeck_settings::read_bytes(path).map_err(|error| CertificateError::Read(path.clone(), error))
        };
        let (cert, key) = (read(&self.cert)?, read(&self.key)?);
        let chain: Vec<_> = CertificateDer::pem_slice_iter(&cert)
            .collect::<Result<_, _>>()
            .unwrap_or_default();
        if chain.is_empty() {
            return Err(CertificateError::NoCertificate(self.cert.clone()));
        }
        let key = PrivateKeyDer::from_pem_slice(&key).map_err(|_| CertificateError::NoKey(self.key.clone()))?;
        let key = ring::sign::any_supported_type(&key)
            .map_err(|error| CertificateError::Unsupported(self.key.clone(), error))?;
        let certificate = CertifiedKey::new(chain, key);
        match certificate.keys_match() {
            Ok(()) => Ok(certificate),
            Err(rustls::Error::InconsistentKeys(_)) => {
                Err(CertificateError::Mismatch(self.key.clone(), self.cert.clone()))
            }
            Err(error) => Err(CertificateError::Unsupported(self.cert.clone(), error)),
        }
    }
}

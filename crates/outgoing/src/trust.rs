//! The certificate authorities that Opsdeck trusts.

use rustls::pki_types::{
    CertificateDer,
    pem::{self, PemObject as _},
};
use std::{
    env,
    path::{Path, PathBuf},
};

/// Environment variable with the path of a CA bundle (PEM), which adds to the usual authorities.
const EXTRA_CA_FILE: &str = "OPSDECK_EXTRA_CA_FILE";

#[derive(Debug, thiserror::Error)]
#[error("${EXTRA_CA_FILE} must be a file with PEM certificates. Cannot read {0}: {1}")]
pub struct ExtraCaError(PathBuf, #[source] pem::Error);

/// Returns the certificates of `$OPSDECK_EXTRA_CA_FILE`. Empty if the variable is not set.
pub fn extra_certificates() -> Result<Vec<CertificateDer<'static>>, ExtraCaError> {
    match env::var_os(EXTRA_CA_FILE).filter(|file| !file.is_empty()) {
        Some(file) => read(file.as_ref()).map_err(|error| ExtraCaError(file.into(), error)),
        None => Ok(Vec::new()),
    }
}

fn read(file: &Path) -> Result<Vec<CertificateDer<'static>>, pem::Error> {
    let content = opsdeck_settings::read_bytes(file).map_err(pem::Error::Io)?;
    let certificates: Vec<_> = CertificateDer::pem_slice_iter(&content).collect::<Result<_, _>>()?;
    if certificates.is_empty() {
        return Err(pem::Error::NoItemsFound);
    }
    Ok(certificates)
}

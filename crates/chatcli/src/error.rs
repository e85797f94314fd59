//! The failures of a call.

use crate::target::{Token, one_line};
use jiff::Timestamp;
use opsdeck_api::Phrased;
use rustls::{AlertDescription as Alert, CertificateError, PeerIncompatible, pki_types::UnixTime};
use std::{error::Error as _, io, time::Duration};
use tonic::{Code, Status};

const MAX_QUOTED_CHARS: usize = 300;

/// A failure with its cause and its fix. The text is stored in a condition, so it has nothing that
/// changes between two attempts, such as the current time or the address of a pod.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Error {
    #[error("{0} cannot be read as PEM. Correct it.")]
    InvalidPem(&'static str),
    #[error("No certificate authority is trusted. Add ca.crt to the TLS Secret.")]
    NoAuthority,
    #[error("The client certificate cannot be used: {0}. Its Secret needs a certificate and its key.")]
    InvalidIdentity(String),
    #[error("The token is empty, or has characters that a header cannot have. Correct its Secret.")]
    InvalidToken,
    #[error("The JWT secret is empty or a PEM key, so it cannot sign. Set spec.server.security.operatorTokenRef.")]
    InvalidJwtSecret,

    #[error("DNS has no address for {0}. Check that the Service exists, and that Opsdeck runs in its cluster.")]
    Dns(String),
    #[error("{0} refused the connection. Check that a pod is ready, and its port and bind address.")]
    ConnectionRefused(String),
    #[error("Cannot connect to {address}: {kind}. Check the Service and the NetworkPolicies.")]
    Unreachable { address: String, kind: io::ErrorKind },
    #[error("The server did not answer within {} s. Check its load and the NetworkPolicies.", _0.as_secs())]
    Timeout(Duration),
    #[error("The connection to the server was lost. Check the log of its pod.")]
    Disconnected,

    #[error("The server does not speak TLS. Set spec.server.tls.enabled and spec.server.tls.secretName.")]
    NoTls,
    #[error("The server speaks only TLS 1.2 or older. Enable TLS 1.3 on it, and on any proxy in between.")]
    OldTls,
    #[error(
        "The server's certificate has the wrong name: it is valid for {names}, not for {expected}. \
         Issue it with that DNS name."
    )]
    WrongName { expected: String, names: String },
    #[error("The server's certificate, or that of its CA, expired at {0}. Renew it.")]
    Expired(Timestamp),
    #[error("The server's certificate, or that of its CA, is not valid before {0}. Check the clocks.")]
    NotValidYet(Timestamp),
    #[error("The server's certificate, or that of its CA, expires before it becomes valid. Renew it.")]
    NeverValid,
    #[error("The server's certificate is from an unknown CA. Put that CA into ca.crt of the TLS Secret.")]
    UnknownAuthority,
    #[error("The server requires a client certificate. Set spec.server.security.operatorClientCertSecretName.")]
    ClientCertificateRequired,
    #[error(
        "The server refused the client certificate. It must be current, and signed by the CA in \
         spec.server.tls.clientCASecretName."
    )]
    ClientCertificateRefused,
    #[error("The TLS handshake failed: {0}. Check the TLS Secret and the log of the server.")]
    Tls(String),

    #[error(
        "The server refused the credential. Check the token, which must not end with a newline, or the secret, \
         issuer and audience of the JWT."
    )]
    CredentialRefused,
    #[error("The server denied the call. Give the credential the operator role.")]
    PermissionDenied,
    #[error("The server reports that it is not serving. Check the log of its pod.")]
    NotServing,
    #[error("The server does not have this call. Check that it is a ChatCLI server, or upgrade it.")]
    Unimplemented,
    #[error(
        "The server refused the call because of a limit. Check spec.server.security.rateLimitRps and the message sizes."
    )]
    Limited,
    #[error("The server ended the stream.")]
    StreamEnded,
    #[error("The call failed with the status {code:?}: \"{message}\". Check the log of the server.")]
    Status { code: Code, message: String },
}

impl Error {
    /// Returns the message of a failure inside the server, such as an error of its provider.
    pub fn internal_message(&self) -> Option<&str> {
        match self {
            Self::Status { code, message } if *code == Code::Internal => Some(message),
            _ => None,
        }
    }

    pub(crate) fn from_status(status: &Status, token: &Token) -> Self {
        match status.code() {
            // Only a failure of the transport has a source.
            _ if status.source().is_some() => Self::Disconnected,
            Code::Unauthenticated => Self::CredentialRefused,
            Code::PermissionDenied => Self::PermissionDenied,
            Code::Unimplemented => Self::Unimplemented,
            Code::ResourceExhausted => Self::Limited,
            code => Self::Status {
                code,
                message: token.quote(status.message(), MAX_QUOTED_CHARS),
            },
        }
    }

    pub(crate) fn from_handshake(error: &io::Error, has_identity: bool) -> Self {
        use rustls::Error::{AlertReceived, InvalidCertificate, InvalidMessage, PeerIncompatible as Incompatible};
        let Some(error) = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) else {
            return Self::Tls("the server closed the connection, perhaps because TLS is not enabled".to_owned());
        };
        match error {
            InvalidMessage(_) => Self::NoTls,
            AlertReceived(Alert::ProtocolVersion)
            | Incompatible(
                PeerIncompatible::ServerTlsVersionIsDisabledByOurConfig
                | PeerIncompatible::ServerDoesNotSupportTls12Or13,
            ) => Self::OldTls,
            AlertReceived(
                Alert::CertificateRequired
                | Alert::BadCertificate
                | Alert::UnknownCA
                | Alert::CertificateExpired
                | Alert::CertificateRevoked
                | Alert::CertificateUnknown
                | Alert::UnsupportedCertificate
                | Alert::DecryptError,
            ) => match has_identity {
                true => Self::ClientCertificateRefused,
                false => Self::ClientCertificateRequired,
            },
            InvalidCertificate(error) => Self::from_certificate(error),
            other => Self::Tls(one_line(&other.to_string(), MAX_QUOTED_CHARS)),
        }
    }

    fn from_certificate(error: &CertificateError) -> Self {
        match error {
            CertificateError::NotValidForNameContext { expected, presented } => Self::WrongName {
                expected: expected.to_str().into_owned(),
                names: list_names(presented),
            },
            CertificateError::ExpiredContext { not_after, .. } => Self::Expired(timestamp(*not_after)),
            CertificateError::NotValidYetContext { not_before, .. } => Self::NotValidYet(timestamp(*not_before)),
            // rustls has no date for a certificate that ends before it starts.
            CertificateError::Expired => Self::NeverValid,
            // The signature is bad if the trusted CA has the issuer's name, but another key.
            CertificateError::UnknownIssuer | CertificateError::BadSignature => Self::UnknownAuthority,
            other => Self::Tls(one_line(&format!("invalid certificate: {other}"), MAX_QUOTED_CHARS)),
        }
    }
}

/// Lists the names that rustls reports as `DnsName("a")` or `IpAddress(b)`.
fn list_names(presented: &[String]) -> String {
    if presented.is_empty() {
        return "no name (it has no subjectAltName)".to_owned();
    }
    let names: Vec<_> = presented
        .iter()
        .map(|name| name.split_once('(').map_or(name.as_str(), |(_, rest)| rest))
        .map(|name| name.trim_matches(['"', ')']))
        .collect();
    one_line(&names.join(", "), MAX_QUOTED_CHARS)
}

fn timestamp(time: UnixTime) -> Timestamp {
    let seconds = i64::try_from(time.as_secs()).unwrap_or(i64::MAX);
    Timestamp::from_second(seconds).unwrap_or(Timestamp::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_without_validity_needs_renewal() {
        let error = Error::from_certificate(&CertificateError::Expired);
        assert!(error.to_string().ends_with("Renew it."), "{error}");
    }
}

//! One SMTP session (RFC 5321) per mail.

use super::transport::Transport;
use crate::Verdict;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use lettre::transport::smtp::{
    self,
    authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism},
    client::{AsyncSmtpConnection, AsyncTokioStream, Certificate, CertificateStore, TlsParameters},
    commands::{Data, Mail, Rcpt},
    extension::ClientId,
};
use opsdeck_api::{Phrase, Phrased};
use opsdeck_outgoing::{Client, root_cause};
use secrecy::{ExposeSecret as _, SecretString};
use std::time::Duration;
use tokio::time::timeout;

const NETWORK_POLICY: &str = "the NetworkPolicy (chart value notifications.ports)";
const QUIT_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone, Debug)]
pub(super) struct Server {
    pub host: String,
    pub port: u16,
    pub tls: Tls,
    /// The name in the greeting.
    pub helo: String,
    /// Covers everything from the DNS lookup to the acceptance of the mail.
    pub timeout: Duration,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Tls {
    /// STARTTLS. Never continues without TLS.
    Upgrade,
    Implicit,
    None,
}

#[derive(Clone, Debug)]
pub(super) struct Login {
    pub username: SecretString,
    pub password: SecretString,
    /// The password is an access token of OAuth.
    pub is_token: bool,
}

#[derive(Debug, Phrased, thiserror::Error)]
pub(super) enum Failure {
    /// The guard has refused the address, or the certificate is not valid.
    #[error(transparent)]
    Untrusted(opsdeck_outgoing::Error),
    #[error(
        "cannot reach {host}: {cause}. Check smtp_host, smtp_port, smtp_tls and {}",
        Phrase::from(NETWORK_POLICY)
    )]
    Unreachable { host: String, cause: String },
    #[error(
        "{host} did not respond within {timeout:?}. Check smtp_port, smtp_tls and {}",
        Phrase::from(NETWORK_POLICY)
    )]
    Timeout { host: String, timeout: Duration },
    #[error("the server offers no STARTTLS. Set smtp_tls to implicit, or to none for a relay without encryption")]
    NoStartTls,
    #[error(
        "the server offers neither AUTH PLAIN nor AUTH LOGIN. Remove username and password, or use OAuth or another port"
    )]
    NoLogin,
    #[error("the server offers no AUTH XOAUTH2. Use username and password instead of OAuth, or another port")]
    NoOAuth,
    #[error("{code} {text}")]
    Reply { code: u16, text: String },
}

// === impl Server ===

impl Server {
    /// Returns the reply with which the server has accepted the mail.
    pub(super) async fn deliver(
        &self,
        client: &Client,
        login: Option<&Login>,
        mail: &lettre::Message,
    ) -> Result<String, Failure> {
        let session = async {
            let mut connection = self.connect(client, login).await?;
            let reply = transfer(&mut connection, mail).await;
            Ok::<_, Failure>((connection, reply))
        };
        let (mut connection, reply) = timeout(self.timeout, session).await.map_err(|_| Failure::Timeout {
            host: self.host.clone(),
            timeout: self.timeout,
        })??;
        // An error at this point must not cause a second delivery.
        let _ = timeout(QUIT_TIMEOUT, connection.abort()).await;
        reply.map_err(|error| self.failure(&error))
    }

    async fn connect(&self, client: &Client, login: Option<&Login>) -> Result<AsyncSmtpConnection, Failure> {
        let stream: Box<dyn AsyncTokioStream> = match self.tls {
            Tls::Implicit => Box::new(Transport(client.connect_tls(&self.host, self.port).await?)),
            Tls::Upgrade | Tls::None => Box::new(Transport(client.connect(&self.host, self.port).await?)),
        };
        let name = ClientId::Domain(self.helo.clone());
        let failure = |error: smtp::Error| self.failure(&error);
        let connection = AsyncSmtpConnection::connect_with_transport(stream, &name).await;
        let mut connection = connection.map_err(failure)?;
        if self.tls == Tls::Upgrade {
            if !connection.can_starttls() {
                return Err(Failure::NoStartTls);
            }
            let parameters = self.tls_parameters(client).map_err(failure)?;
            connection.starttls(parameters, &name).await.map_err(failure)?;
        }
        if let Some(login) = login {
            let (usable, missing) = match login.is_token {
                true => (&[Mechanism::Xoauth2][..], Failure::NoOAuth),
                false => (DEFAULT_MECHANISMS, Failure::NoLogin),
            };
            let mechanism = connection.server_info().get_auth_mechanism(usable);
            let mechanisms = [mechanism.ok_or(missing)?];
            let credentials = Credentials::from((login.username.expose_secret(), login.password.expose_secret()));
            connection.auth(&mechanisms, &credentials).await.map_err(failure)?;
        }
        Ok(connection)
    }

    fn tls_parameters(&self, client: &Client) -> Result<TlsParameters, smtp::Error> {
        let mut builder = TlsParameters::builder(self.host.clone()).certificate_store(CertificateStore::None);
        for root in client.roots() {
            builder = builder.add_root_certificate(Certificate::from_der(root.to_vec())?);
        }
        builder.build_rustls()
    }

    fn failure(&self, error: &smtp::Error) -> Failure {
        match error.status() {
            Some(code) => Failure::Reply {
                code: code.into(),
                text: root_cause(error),
            },
            None => opsdeck_outgoing::Error::from_cause(&self.host, error).into(),
        }
    }
}

/// Unlike `AsyncSmtpConnection::send`, this continues after an unknown recipient: one closed
/// mailbox must not keep the mail from the others.
async fn transfer(connection: &mut AsyncSmtpConnection, mail: &lettre::Message) -> Result<String, smtp::Error> {
    let (sender, recipients) = (mail.envelope().from().cloned(), mail.envelope().to());
    connection.command(Mail::new(sender, Vec::new())).await?;
    let mut refusals = Vec::new();
    for recipient in recipients {
        match connection.command(Rcpt::new(recipient.clone(), Vec::new())).await {
            Ok(_) => {}
            Err(error) if error.is_permanent() && refusals.len() + 1 < recipients.len() => {
                refusals.push(format!("; refused {recipient}: {}", root_cause(&error)));
            }
            Err(error) => return Err(error),
        }
    }
    connection.command(Data).await?;
    let reply = connection.message(&mail.formatted()).await?;
    let text = reply.first_line().unwrap_or_default();
    Ok(format!("{} {text}{}", reply.code(), refusals.concat()))
}

// === impl Login ===

impl Login {
    /// Returns the forms of the password that a server can repeat in an error.
    pub(super) fn transmitted_forms(&self) -> [SecretString; 3] {
        let password = self.password.expose_secret();
        let username = self.username.expose_secret();
        let response = BASE64_STANDARD.encode(match self.is_token {
            true => format!("user={username}\x01auth=Bearer {password}\x01\x01"),
            false => format!("\0{username}\0{password}"),
        });
        [response, BASE64_STANDARD.encode(password), password.to_owned()].map(SecretString::from)
    }
}

// === impl Failure ===

impl Failure {
    pub(super) fn verdict(&self) -> Verdict {
        match self {
            Self::Reply { code: 500.., .. } | Self::Untrusted(opsdeck_outgoing::Error::Refused { .. }) => {
                Verdict::Refused
            }
            _ => Verdict::Retry { after: None },
        }
    }
}

impl From<opsdeck_outgoing::Error> for Failure {
    fn from(error: opsdeck_outgoing::Error) -> Self {
        match error {
            // The advice of the HTTP client names the proxy, which SMTP does not use.
            opsdeck_outgoing::Error::Unreachable { host, cause } => Self::Unreachable { host, cause },
            error => Self::Untrusted(error),
        }
    }
}

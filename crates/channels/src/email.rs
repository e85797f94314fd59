//! Sends e-mail by SMTP.

mod compose;
mod oauth;
mod smtp;
mod transport;

use crate::{
    InvalidSettings, Outcome, Verdict,
    redaction::Secrets,
    settings::{Settings, invalid},
};
use jiff::Timestamp;
use lettre::message::{Mailbox, Mailboxes};
use oauth::OAuth;
use opsdeck_api::{Phrase, phrase};
use opsdeck_domain::{formats::duration, notifications::texts::message::Message};
use opsdeck_outgoing::Client;
use secrecy::{ExposeSecret as _, SecretString};
use smtp::{Login, Server, Tls};
use std::{net::IpAddr, time::Duration};

/// The ChatCLI operator reads `smtp_user` and `smtp_password`. Its `tls_skip_verify` has no effect.
pub(crate) const KEYS: &[&str] = &[
    "smtp_host",
    "smtp_port",
    "smtp_tls",
    "smtp_timeout",
    "smtp_helo",
    "from",
    "to",
    "username",
    "password",
    "smtp_user",
    "smtp_password",
    "oauth_token_url",
    "oauth_client_id",
    "oauth_client_secret",
    "oauth_scope",
    "tls_skip_verify",
];

const STARTTLS_PORT: u16 = 587;
const IMPLICIT_TLS_PORT: u16 = 465;
const PLAIN_PORT: u16 = 25;
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);
const MAX_TIMEOUT: Duration = Duration::from_secs(300);

pub(crate) struct Email {
    server: Server,
    login: Option<Login>,
    oauth: Option<Box<OAuth>>,
    from: Mailbox,
    to: Mailboxes,
}

impl Email {
    pub(crate) fn new(settings: Settings<'_>) -> Result<Self, InvalidSettings> {
        let host = host(settings)?;
        let (tls, port) = tls_and_port(settings)?;
        let from = sender(settings)?;
        let mailbox = settings.optional("username").unwrap_or(from.email.as_ref());
        let oauth = OAuth::new(settings, mailbox)?.map(Box::new);
        let login = if oauth.is_some() { None } else { login(settings)? };
        if tls == Tls::None && (login.is_some() || oauth.is_some()) {
            return Err(invalid(
                "smtp_tls",
                "must not be none with a password or OAuth. Use starttls or implicit, or remove the credentials",
            ));
        }
        Ok(Self {
            server: Server {
                host,
                port,
                tls,
                helo: helo(settings, &from)?,
                timeout: timeout(settings)?,
            },
            login,
            oauth,
            from,
            to: mailboxes(settings.required("to")?).ok_or_else(|| {
                invalid(
                    "to",
                    "must be ASCII addresses with commas between them, such as a@example.com, b@example.com",
                )
            })?,
        })
    }

    pub(crate) fn destination(&self) -> String {
        self.server.host.clone()
    }

    pub(crate) async fn send(&self, client: &Client, message: &Message, now: Timestamp) -> Outcome {
        let login = match &self.oauth {
            Some(oauth) => match oauth.login(client, now).await {
                Ok(login) => Some(login),
                Err(outcome) => return outcome,
            },
            None => self.login.clone(),
        };
        let (verdict, answer) = match compose::mail(&self.from, &self.to, message, now) {
            Ok(mail) => match self.server.deliver(client, login.as_ref(), &mail).await {
                Ok(answer) => (Verdict::Accepted { reference: None }, Phrase::verbatim(answer)),
                Err(failure) => (failure.verdict(), failure.phrase()),
            },
            Err(error) => (Verdict::Refused, phrase!("cannot write the mail: {error}")),
        };
        let mut secrets = Secrets::default();
        for form in login.iter().flat_map(Login::transmitted_forms) {
            secrets.add(form.expose_secret());
        }
        let answer = answer.edited(|text| secrets.redact(text));
        Outcome { verdict, answer }
    }
}

fn sender(settings: Settings<'_>) -> Result<Mailbox, InvalidSettings> {
    let from = mailboxes(settings.required("from")?).filter(|from| from.iter().count() == 1);
    (from.and_then(Mailboxes::into_single)).ok_or_else(|| {
        invalid(
            "from",
            "must be one ASCII address, such as Opsdeck <opsdeck@example.com>",
        )
    })
}

/// Google's relay closes a session that greets as `[127.0.0.1]`, and a pod's name is no domain.
fn helo(settings: Settings<'_>, from: &Mailbox) -> Result<String, InvalidSettings> {
    match settings.optional("smtp_helo") {
        Some(name) if !is_host_name(name) => Err(invalid("smtp_helo", "must be a name such as ops.example.com")),
        name => Ok(name.unwrap_or(from.email.domain()).to_owned()),
    }
}

fn is_host_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c))
}

fn host(settings: Settings<'_>) -> Result<String, InvalidSettings> {
    let host = settings.required("smtp_host")?.trim_matches(['[', ']']);
    (is_host_name(host) || host.parse::<IpAddr>().is_ok())
        .then(|| host.to_ascii_lowercase())
        .ok_or_else(|| {
            invalid(
                "smtp_host",
                "must be a host without scheme and port, such as smtp.example.com",
            )
        })
}

/// Each of the two settings has a default that follows from the other one.
fn tls_and_port(settings: Settings<'_>) -> Result<(Tls, u16), InvalidSettings> {
    let port = settings.optional("smtp_port").map(|text| {
        let port = text.parse().ok().filter(|port| *port > 0);
        port.ok_or_else(|| invalid("smtp_port", "must be a number from 1 to 65535, such as 587"))
    });
    let port: Option<u16> = port.transpose()?;
    let (tls, default_port) = match settings.optional("smtp_tls").map(str::to_ascii_lowercase).as_deref() {
        None if port == Some(IMPLICIT_TLS_PORT) => (Tls::Implicit, IMPLICIT_TLS_PORT),
        None | Some("starttls") => (Tls::Upgrade, STARTTLS_PORT),
        Some("implicit") => (Tls::Implicit, IMPLICIT_TLS_PORT),
        Some("none") => (Tls::None, PLAIN_PORT),
        Some(_) => return Err(invalid("smtp_tls", "must be starttls, implicit or none")),
    };
    Ok((tls, port.unwrap_or(default_port)))
}

fn login(settings: Settings<'_>) -> Result<Option<Login>, InvalidSettings> {
    let either = |key, alias| settings.optional(key).or_else(|| settings.optional(alias));
    match (either("username", "smtp_user"), either("password", "smtp_password")) {
        (None, None) => Ok(None),
        (Some(username), Some(password)) => Ok(Some(Login {
            username: SecretString::from(username),
            password: SecretString::from(password),
            is_token: false,
        })),
        _ => Err(invalid("username", "and password belong together. Set both or neither")),
    }
}

fn timeout(settings: Settings<'_>) -> Result<Duration, InvalidSettings> {
    let Some(text) = settings.optional("smtp_timeout") else {
        return Ok(DEFAULT_TIMEOUT);
    };
    let timeout = duration::parse(text)
        .ok()
        .and_then(|value| Duration::try_from(value).ok());
    (timeout.filter(|timeout| !timeout.is_zero() && *timeout <= MAX_TIMEOUT))
        .ok_or_else(|| invalid("smtp_timeout", "must be a duration up to 5m, such as 30s"))
}

/// Display names can have any letter. Other addresses than ASCII would need SMTPUTF8 on every hop.
fn mailboxes(text: &str) -> Option<Mailboxes> {
    let is_usable = |list: &Mailboxes| {
        list.iter().next().is_some() && list.iter().all(|mailbox| mailbox.email.to_string().is_ascii())
    };
    let text = Some(text.trim_end_matches(',')).filter(|text| !text.contains(char::is_control))?;
    text.parse().ok().filter(is_usable)
}

//! Gets the token for AUTH XOAUTH2 with the credentials of a client (RFC 6749, section 4.4).

use super::smtp::Login;
use crate::{
    InvalidSettings, Outcome, Verdict,
    endpoint::{Endpoint, LIMITS},
    response,
    settings::{Settings, invalid},
};
use http::{Method, header};
use jiff::Timestamp;
use opsdeck_api::phrase;
use opsdeck_outgoing::Client;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use secrecy::{ExposeSecret as _, SecretString};
use serde_json::Value;

const TOKEN_URL: &str = "oauth_token_url";
const CLIENT_ID: &str = "oauth_client_id";
const CLIENT_SECRET: &str = "oauth_client_secret";
const EXCHANGE_SCOPE: &str = "https://outlook.office365.com/.default";

pub(super) struct OAuth {
    endpoint: Endpoint,
    form: SecretString,
    mailbox: SecretString,
}

impl OAuth {
    /// Returns None for a channel without these settings.
    pub(super) fn new(settings: Settings<'_>, mailbox: &str) -> Result<Option<Self>, InvalidSettings> {
        if [TOKEN_URL, CLIENT_ID, CLIENT_SECRET]
            .iter()
            .all(|key| settings.optional(key).is_none())
        {
            return Ok(None);
        }
        if !settings.required(TOKEN_URL)?.starts_with("https://") {
            return Err(invalid(TOKEN_URL, "must start with https://"));
        }
        let encode = |text| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
        let id = encode(settings.required(CLIENT_ID)?);
        let secret = encode(settings.required(CLIENT_SECRET)?);
        let scope = encode(settings.optional("oauth_scope").unwrap_or(EXCHANGE_SCOPE));
        let mut endpoint = Endpoint::new(settings, TOKEN_URL)?;
        endpoint.secrets.add(&secret);
        Ok(Some(Self {
            endpoint,
            form: format!("grant_type=client_credentials&client_id={id}&client_secret={secret}&scope={scope}").into(),
            mailbox: mailbox.into(),
        }))
    }

    /// Requests a token for one mail. A channel sends too few mails to need a cache.
    pub(super) async fn login(&self, client: &Client, now: Timestamp) -> Result<Login, Outcome> {
        let request = self.endpoint.request(Method::POST, "", &Value::Null);
        let mut request = request.map(|_| self.form.expose_secret().to_owned().into());
        let form_type = header::HeaderValue::from_static("application/x-www-form-urlencoded");
        request.headers_mut().insert(header::CONTENT_TYPE, form_type);
        let response = client.send(request, LIMITS).await;
        let response = response.map_err(|error| self.endpoint.failure(&error))?;
        if !response.status().is_success() {
            let Outcome { verdict, answer } = response::judge(&response, &self.endpoint, CLIENT_SECRET, now);
            let answer = phrase!("{TOKEN_URL}: {answer}");
            return Err(Outcome { verdict, answer });
        }
        let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let token = body["access_token"].as_str().ok_or_else(|| Outcome {
            verdict: Verdict::Retry { after: None },
            answer: phrase!("the response has no access token. Check {TOKEN_URL}"),
        })?;
        Ok(Login {
            username: self.mailbox.clone(),
            password: token.into(),
            is_token: true,
        })
    }
}

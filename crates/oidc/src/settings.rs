//! The settings of the client.

use openidconnect::{
    IssuerUrl, RedirectUrl,
    url::{Host, Url},
};
use secrecy::SecretString;

const DISCOVERY_PATH: &str = "/.well-known/openid-configuration";

#[derive(Clone, Debug)]
pub struct Settings {
    pub issuer: String,
    pub client_id: String,
    /// None for a public client.
    pub client_secret: Option<SecretString>,
    pub redirect_url: String,
    /// Requested in addition to `openid`.
    pub scopes: Vec<String>,
    /// Names or dotted paths of the claims that hold groups.
    pub groups_claims: Vec<String>,
    /// Accepted in bearer tokens, in addition to the client id.
    pub audiences: Vec<String>,
}

impl Settings {
    /// Returns the parsed URLs. An error never repeats a URL, which can contain a password.
    pub(crate) fn check(&self) -> Result<(IssuerUrl, RedirectUrl), String> {
        if self.client_id.is_empty() || self.audiences.iter().any(String::is_empty) {
            return Err("the client id and the audiences must not be empty".into());
        }
        let redirect_url = RedirectUrl::new(self.redirect_url.clone())
            .map_err(|error| format!("the redirect URL is invalid: {error}. Check --public-url"))?;
        let issuer = parse_issuer(&self.issuer)
            .map_err(|rule| format!("the issuer {rule}. Example: https://login.example.com/realms/company"))?;
        Ok((issuer, redirect_url))
    }
}

fn parse_issuer(text: &str) -> Result<IssuerUrl, String> {
    let issuer = IssuerUrl::new(text.to_owned()).map_err(|_| "must be a URL")?;
    let url = issuer.url();
    if url.scheme() != "https" && !is_loopback_http(url) {
        return Err("must use https, unless its host is localhost".into());
    }
    if url.query().is_some() || url.fragment().is_some() || url.authority().contains('@') {
        return Err("must not have a query, a fragment or a user name".into());
    }
    if url.path().ends_with(DISCOVERY_PATH) {
        return Err(format!("must not end with {DISCOVERY_PATH}"));
    }
    Ok(issuer)
}

pub(crate) fn is_loopback_http(url: &Url) -> bool {
    let is_loopback = url.host().is_some_and(|host| match host {
        Host::Domain(name) => name == "localhost",
        Host::Ipv4(address) => address.is_loopback(),
        Host::Ipv6(address) => address.is_loopback(),
    });
    url.scheme() == "http" && is_loopback
}

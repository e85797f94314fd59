//! The flags for signing in through an OpenID provider.

use super::{serve::UrlArgs, values::parse_duration};
use crate::config::ConfigError;
use clap::Args;
use http::Uri;
use jiff::SignedDuration;
use opsdeck_oidc::{Provider, Settings};
use opsdeck_outgoing::Client;
use opsdeck_server::{
    auth::{
        cipher::CookieSecret,
        groups::GroupFile,
        single_sign_on::{Options, SingleSignOn},
    },
    pages::CALLBACK_PATH,
};
use secrecy::{ExposeSecret as _, SecretString};
use std::{
    ops::RangeInclusive,
    path::{Path, PathBuf},
};

/// A shorter session could expire before its page has loaded, and be renewed without end.
const SESSION_LIFETIMES: RangeInclusive<SignedDuration> = SignedDuration::from_secs(5)..=SignedDuration::from_hours(24);

#[derive(Debug, Args)]
pub struct OidcArgs {
    /// Issuer URL of the OpenID provider. Enables single sign-on, which also needs
    /// --oidc-client-id, --oidc-groups-file and --public-url.
    #[arg(long, env = "OPSDECK_OIDC_ISSUER", value_name = "URL")]
    pub oidc_issuer: Option<String>,
    /// Client ID of Opsdeck at the provider.
    #[arg(long, env = "OPSDECK_OIDC_CLIENT_ID", value_name = "ID")]
    pub oidc_client_id: Option<String>,
    /// File with the client secret [default: a public client].
    #[arg(long, env = "OPSDECK_OIDC_CLIENT_SECRET_FILE", value_name = "FILE")]
    pub oidc_client_secret_file: Option<PathBuf>,
    /// Scopes to request in addition to `openid`.
    #[arg(
        long,
        env = "OPSDECK_OIDC_SCOPES",
        value_name = "SCOPE,…",
        value_delimiter = ',',
        default_value = "profile,email"
    )]
    pub oidc_scopes: Vec<String>,
    /// Scopes that MCP clients request for a token [default: `openid` and --oidc-scopes].
    #[arg(long, env = "OPSDECK_OIDC_MCP_SCOPES", value_name = "SCOPE,…", value_delimiter = ',')]
    pub oidc_mcp_scopes: Vec<String>,
    /// Claims with the groups of a person. A dot selects a nested claim.
    #[arg(
        long,
        env = "OPSDECK_OIDC_GROUPS_CLAIM",
        value_name = "CLAIM,…",
        value_delimiter = ',',
        default_value = "groups"
    )]
    pub oidc_groups_claim: Vec<String>,
    /// Audiences to accept in bearer tokens, in addition to the client ID.
    #[arg(
        long,
        env = "OPSDECK_OIDC_AUDIENCES",
        value_name = "AUDIENCE,…",
        value_delimiter = ','
    )]
    pub oidc_audiences: Vec<String>,
    /// YAML list that maps groups and teams to roles. Reloaded when it changes. A list with teams
    /// also works without --oidc-issuer.
    #[arg(long, env = "OPSDECK_OIDC_GROUPS_FILE", value_name = "FILE")]
    pub oidc_groups_file: Option<PathBuf>,
    /// Name of the provider on the sign-in page [default: the host of the issuer].
    #[arg(long, env = "OPSDECK_OIDC_NAME", value_name = "NAME")]
    pub oidc_name: Option<String>,
    /// How often a session is revalidated with the provider. At most 24h.
    #[arg(
        long,
        env = "OPSDECK_OIDC_SESSION_LIFETIME",
        value_name = "DURATION",
        default_value = "1h",
        value_parser = parse_session_lifetime
    )]
    pub oidc_session_lifetime: SignedDuration,
    /// Contact shown to users who have no role, such as an address or a chat channel.
    #[arg(long, env = "OPSDECK_OIDC_CONTACT", value_name = "TEXT")]
    pub oidc_contact: Option<String>,
}

impl OidcArgs {
    /// Returns None without an issuer. Sends no request, because the provider may be down.
    pub fn single_sign_on(
        self,
        url: &UrlArgs,
        session_secret: Option<&[u8]>,
        may_have_replicas: bool,
    ) -> Result<Option<SingleSignOn>, ConfigError> {
        let Some(issuer) = non_blank(self.oidc_issuer.as_deref()) else {
            return self.check_unused().map(|()| None);
        };
        let missing = |what: &str| ConfigError(format!("--oidc-issuer requires {what}"));
        let client_id = non_blank(self.oidc_client_id.as_deref()).ok_or_else(|| missing("--oidc-client-id"))?;
        let origin = (url.public_url.as_ref()).ok_or_else(|| missing("--public-url, to which the provider returns"))?;
        let groups = (self.oidc_groups_file).ok_or_else(|| missing("--oidc-groups-file, which gives groups roles"))?;
        let groups = open_groups(groups)?;
        let client_secret = self.oidc_client_secret_file.as_deref().map(read_secret).transpose()?;
        let secret = session_secret.or(client_secret.as_ref().map(|secret| secret.expose_secret().as_bytes()));
        let mcp_scopes = self.oidc_mcp_scopes.iter().flat_map(|scopes| scopes.split_whitespace());
        let options = Options {
            name: non_blank(self.oidc_name.as_deref()).unwrap_or_else(|| host_of(&issuer)),
            session_lifetime: self.oidc_session_lifetime,
            contact: non_blank(self.oidc_contact.as_deref()),
            secret: secret.and_then(CookieSecret::new),
            may_have_replicas,
            mcp_scopes: mcp_scopes.map(str::to_owned).collect(),
        };
        let scopes = self.oidc_scopes.iter().flat_map(|scopes| scopes.split_whitespace());
        let settings = Settings {
            issuer,
            client_id,
            client_secret,
            redirect_url: format!("{origin}{}{CALLBACK_PATH}", url.base_path),
            scopes: scopes.filter(|scope| *scope != "openid").map(str::to_owned).collect(),
            groups_claims: non_blank_items(&self.oidc_groups_claim),
            audiences: non_blank_items(&self.oidc_audiences),
        };
        if settings.groups_claims.is_empty() {
            return Err(ConfigError("--oidc-groups-claim: name a claim, such as groups".into()));
        }
        let client = Client::from_environment().map_err(|error| ConfigError(error.to_string()))?;
        let provider =
            Provider::new(settings, client).map_err(|error| ConfigError(format!("--oidc-issuer: {error}")))?;
        Ok(Some(SingleSignOn::new(provider, groups, options)))
    }

    /// Returns the file of groups of a server without an issuer, which uses only its teams.
    pub fn team_file(&self) -> Result<Option<GroupFile>, ConfigError> {
        let (None, Some(path)) = (non_blank(self.oidc_issuer.as_deref()), &self.oidc_groups_file) else {
            return Ok(None);
        };
        self.check_unused()?;
        let file = open_groups(path.clone())?;
        if file.mapping().teams().is_empty() {
            return Err(ConfigError(
                "--oidc-groups-file requires --oidc-issuer, or an entry with a team".into(),
            ));
        }
        Ok(Some(file))
    }

    /// Refuses flags that would be ignored without an issuer.
    fn check_unused(&self) -> Result<(), ConfigError> {
        let flags = [
            ("--oidc-client-id", self.oidc_client_id.is_some()),
            ("--oidc-client-secret-file", self.oidc_client_secret_file.is_some()),
            ("--oidc-audiences", !self.oidc_audiences.is_empty()),
            ("--oidc-mcp-scopes", !self.oidc_mcp_scopes.is_empty()),
            ("--oidc-name", self.oidc_name.is_some()),
            ("--oidc-contact", self.oidc_contact.is_some()),
        ];
        match flags.into_iter().find(|(_, is_set)| *is_set) {
            Some((flag, _)) => Err(ConfigError(format!("{flag} requires --oidc-issuer"))),
            None => Ok(()),
        }
    }
}

fn open_groups(path: PathBuf) -> Result<GroupFile, ConfigError> {
    GroupFile::open(path).map_err(|error| ConfigError(format!("--oidc-groups-file: {error}")))
}

fn parse_session_lifetime(text: &str) -> Result<SignedDuration, &'static str> {
    let lifetime = parse_duration(text).ok().and_then(|time| time.try_into().ok());
    lifetime
        .filter(|lifetime| SESSION_LIFETIMES.contains(lifetime))
        .ok_or("expected a duration from 5s to 24h, such as 1h")
}

fn read_secret(path: &Path) -> Result<SecretString, ConfigError> {
    let error = |message: String| ConfigError(format!("--oidc-client-secret-file: {message}"));
    let text =
        opsdeck_settings::read_text(path).map_err(|cause| error(format!("cannot read {}: {cause}", path.display())))?;
    let secret = non_blank(Some(text.as_str())).map(SecretString::from);
    secret.ok_or_else(|| {
        error(format!(
            "{} is empty; omit the flag for a public client",
            path.display()
        ))
    })
}

fn host_of(issuer: &str) -> String {
    let uri = issuer.parse::<Uri>().unwrap_or_default();
    uri.host().unwrap_or(issuer).to_owned()
}

fn non_blank(text: Option<&str>) -> Option<String> {
    text.map(str::trim).filter(|text| !text.is_empty()).map(str::to_owned)
}

fn non_blank_items(items: &[String]) -> Vec<String> {
    items.iter().filter_map(|item| non_blank(Some(item))).collect()
}

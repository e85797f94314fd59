//! Checks the claims of a token, and reads the person and the groups from them.

use crate::{
    Error, Identity, Settings,
    text::{detail, printable},
};
use jiff::{SignedDuration, Timestamp};
use serde::Deserialize;
use serde_json::{Map, Value};
use std::{collections::HashSet, slice};

/// The clocks of the provider and of Opsdeck may differ by this much.
pub(crate) const CLOCK_LEEWAY: SignedDuration = SignedDuration::from_secs(60);
/// The limit of OpenID Connect Core 1.0, section 2.
const MAX_SUBJECT_BYTES: usize = 255;
const MAX_NAME_CHARS: usize = 128;
/// The first ones are more likely to be unique.
const NAME_CLAIMS: [&str; 4] = ["email", "preferred_username", "name", "sub"];

/// The claims of a token or of the userinfo endpoint.
#[derive(Clone, Deserialize)]
#[serde(transparent)]
pub(crate) struct Claims(Value);

pub(crate) struct Expected<'a> {
    settings: &'a Settings,
    /// Set for the ID token of a sign-in.
    nonce: Option<&'a str>,
}

// === impl Expected ===

impl<'a> Expected<'a> {
    pub(crate) fn bearer_token(settings: &'a Settings) -> Self {
        Self { settings, nonce: None }
    }

    pub(crate) fn id_token(settings: &'a Settings, nonce: &'a str) -> Self {
        let nonce = Some(nonce);
        Self { settings, nonce }
    }

    fn has_audience(&self, audience: &str) -> bool {
        let is_listed = self.settings.audiences.iter().any(|listed| listed == audience);
        audience == self.settings.client_id || (is_listed && self.nonce.is_none())
    }
}

// === impl Claims ===

impl Claims {
    pub(crate) fn new(claims: Map<String, Value>) -> Self {
        Self(claims.into())
    }

    pub(crate) fn check(&self, expected: &Expected<'_>, now: Timestamp) -> Result<(), Error> {
        self.check_parties(expected)?;
        self.check_time(now)?;
        if self.subject().is_empty() || self.subject().len() > MAX_SUBJECT_BYTES {
            return refuse(format!("the claim sub must have 1 to {MAX_SUBJECT_BYTES} bytes"));
        }
        // Logout tokens and other security events (RFC 8417) need not have a type of their own.
        if self.0["events"].is_object() {
            return refuse("the token reports an event, such as a logout. Send an access token");
        }
        if expected.nonce.is_some_and(|nonce| self.0["nonce"] != nonce) {
            return refuse("the ID token belongs to another sign-in. Sign in again");
        }
        Ok(())
    }

    fn check_parties(&self, expected: &Expected<'_>) -> Result<(), Error> {
        let Settings { issuer, client_id, .. } = expected.settings;
        if self.text("iss") != issuer {
            let found = detail(self.text("iss"));
            return refuse(format!("the token is from the issuer {found}, not from {issuer}"));
        }
        if !texts(&self.0["aud"]).any(|audience| expected.has_audience(audience)) {
            let found = detail(texts(&self.0["aud"]).collect::<Vec<_>>().join(", "));
            return refuse(format!(
                "the audience of the token is [{found}]. Request a token for the audience {client_id}"
            ));
        }
        if expected.nonce.is_some() && texts(&self.0["azp"]).any(|party| party != client_id) {
            return refuse("the ID token was issued to another client");
        }
        Ok(())
    }

    fn check_time(&self, now: Timestamp) -> Result<(), Error> {
        let expires_at = self.time("exp")?;
        if expires_at <= now - CLOCK_LEEWAY {
            return refuse(format!("the token expired at {expires_at}. Request a new one"));
        }
        for name in ["nbf", "iat"].into_iter().filter(|&name| !self.0[name].is_null()) {
            let start = self.time(name)?;
            if start > now + CLOCK_LEEWAY {
                return refuse(format!("the token is not valid before {start}. Check the clocks"));
            }
        }
        Ok(())
    }

    /// Returns the person. `user_info` supplies the groups, and a name if it has a better one.
    pub(crate) fn identity(&self, groups_claims: &[String], user_info: Option<&Self>) -> Result<Identity, Error> {
        let name = |claim| self.name(claim).or_else(|| user_info?.name(claim));
        Ok(Identity {
            issuer: self.text("iss").to_owned(),
            subject: self.subject().to_owned(),
            name: NAME_CLAIMS.into_iter().find_map(name).unwrap_or("unnamed".into()),
            groups: user_info.unwrap_or(self).groups(groups_claims),
            has_too_many_groups: self.has_too_many_groups(groups_claims),
            expires_at: self.time("exp")?,
        })
    }

    pub(crate) fn subject(&self) -> &str {
        self.text("sub")
    }

    /// Returns whether the token says nothing about groups, not even that there are none.
    pub(crate) fn omits_groups(&self, groups_claims: &[String]) -> bool {
        groups_claims.iter().all(|claim| self.find(claim).is_null()) && !self.has_too_many_groups(groups_claims)
    }

    fn groups(&self, groups_claims: &[String]) -> Vec<String> {
        // Many providers let people enter any address.
        let is_trusted = |claim: &&String| *claim != "email" || self.flag("email_verified") == Some(true);
        let claims = groups_claims.iter().filter(is_trusted);
        let groups = claims.flat_map(|claim| texts(self.find(claim)));
        let mut seen = HashSet::new();
        let groups = groups.filter(|&group| !group.is_empty() && seen.insert(group));
        groups.map(str::to_owned).collect()
    }

    /// Detects the "groups overage" of Microsoft Entra ID.
    fn has_too_many_groups(&self, groups_claims: &[String]) -> bool {
        let is_left_out = !self.0["_claim_names"]["groups"].is_null() || self.flag("hasgroups") == Some(true);
        is_left_out && groups_claims.iter().any(|claim| claim == "groups")
    }

    fn name(&self, claim: &str) -> Option<String> {
        let is_unverified = claim == "email" && self.flag("email_verified") == Some(false);
        Some(printable(self.text(claim), MAX_NAME_CHARS)).filter(|name| !name.is_empty() && !is_unverified)
    }

    /// The exact name comes first, because some providers use URLs as names.
    fn find(&self, path: &str) -> &Value {
        let nested = || path.split('.').fold(&self.0, |parent, name| &parent[name]);
        self.0.get(path).unwrap_or_else(nested)
    }

    fn text(&self, name: &str) -> &str {
        self.0[name].as_str().unwrap_or_default()
    }

    /// Amazon Cognito sends booleans as strings.
    fn flag(&self, name: &str) -> Option<bool> {
        self.0[name].as_bool().or_else(|| self.text(name).parse().ok())
    }

    fn time(&self, name: &str) -> Result<Timestamp, Error> {
        let seconds = self.0[name].as_f64();
        let time = seconds.and_then(|seconds| Timestamp::from_second(seconds as i64).ok());
        time.ok_or_else(|| Error::Refused(format!("the claim {name} is not a time in seconds")))
    }
}

/// Returns a string, or the strings of an array.
fn texts(value: &Value) -> impl Iterator<Item = &str> {
    let values = value.as_array().map_or(slice::from_ref(value), Vec::as_slice);
    values.iter().filter_map(Value::as_str)
}

fn refuse(reason: impl Into<String>) -> Result<(), Error> {
    Err(Error::Refused(reason.into()))
}

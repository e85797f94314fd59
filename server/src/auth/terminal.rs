//! The sign-in of `opsdeck login`, after RFC 8252. The browser brings a code to a loopback port,
//! and the command exchanges it for a session. So the provider needs no second client.

use super::{cipher::Cipher, person_session::PersonSession};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::Query;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::num::NonZeroU16;

const TOKEN_PREFIX: &str = "opsdeck_login_";
const CODE_PURPOSE: &str = "terminal code";
const CODE_LIFETIME: SignedDuration = SignedDuration::from_mins(1);
const CHALLENGE_LENGTH: usize = 64;

/// A command that waits for the browser.
#[derive(Debug, Deserialize, Serialize)]
pub struct Terminal {
    port: NonZeroU16,
    challenge: String,
}

#[derive(Deserialize, Serialize)]
struct Code {
    session: PersonSession,
    challenge: String,
    end: Timestamp,
}

impl Terminal {
    pub fn from_query(query: &Query) -> Option<Self> {
        let challenge = query.first("challenge").filter(|it| it.len() == CHALLENGE_LENGTH)?;
        Some(Self {
            port: query.first("port")?.parse().ok()?,
            challenge: challenge.to_owned(),
        })
    }

    /// Returns the URL that brings the code to the command. It names this server, so that the
    /// command does not give the code to another one (RFC 9207).
    pub(super) fn return_url(self, session: PersonSession, server: &str, cipher: &Cipher, now: Timestamp) -> String {
        let query = Query::default().with("state", &self.challenge).with("iss", server);
        let code = Code {
            session,
            challenge: self.challenge,
            end: now + CODE_LIFETIME,
        };
        let query = query.with("code", &cipher.encrypt(CODE_PURPOSE, &code));
        query.on(&format!("http://127.0.0.1:{}/", self.port))
    }
}

/// Returns the hash of the command's secret. Without the secret, a code is useless (RFC 7636).
pub fn challenge(verifier: &str) -> String {
    hex::encode(Sha256::digest(verifier))
}

/// Returns the bearer token for a code.
pub fn redeem(code: &str, verifier: &str, cipher: &Cipher, now: Timestamp) -> Option<String> {
    let code: Code = cipher.decrypt(CODE_PURPOSE, code)?;
    let is_valid = now < code.end && code.challenge == challenge(verifier);
    is_valid.then(|| format!("{TOKEN_PREFIX}{}", cipher.encrypt(TOKEN_PREFIX, &code.session)))
}

pub(super) fn is_token(token: &str) -> bool {
    token.starts_with(TOKEN_PREFIX)
}

/// Returns the session of a token. It may have expired.
pub(super) fn session(token: &str, cipher: &Cipher) -> Option<PersonSession> {
    cipher.decrypt(TOKEN_PREFIX, token.strip_prefix(TOKEN_PREFIX)?)
}

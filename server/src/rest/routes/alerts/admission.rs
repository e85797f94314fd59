//! Decides whether a request may send alerts, and reads its body within the limits of memory.

use crate::{
    auth::{
        authentication::{API_KEY, AuthError, AuthMethod, AuthResult, bearer_token},
        keys::Key,
        signature,
    },
    http::{
        client_ip::ClientIp,
        load_limits::{MAX_ALERT_BYTES, MAX_SIGNED_ALERT_BYTES},
        payload::{self, BodyError},
    },
    rest::{Error, route::RequiredRole},
    state::AppState,
};
use axum::{body::Body, extract::Request};
use bytes::Bytes;
use http::{HeaderMap, header, request::Parts};
use hyper::body::Body as _;
use jiff::Timestamp;
use opsdeck_api::{
    Role,
    access::{Grants, Scope},
};
use opsdeck_domain::incidents::alerts::senders::{Admission, Sender};
use std::{sync::Arc, time::Duration};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    task::spawn_blocking,
    time::timeout,
};

/// A small request counts with this size, which limits the number of requests in progress.
const MIN_RESERVED_BYTES: usize = MAX_ALERT_BYTES / 8;
const WAIT_TIMEOUT: Duration = Duration::from_secs(5);

const NO_KEY: &str = "missing API key: send it in the header Authorization, with the scheme Bearer";
const NO_SIGNING_KEY: &str = "no API key can verify a signature: create one with `opsdeck keys add --role alerts \
    --plain`, or send the key in the header Authorization";
const WRONG_SIGNATURE: &str = "invalid signature: the secret must be an API key with the alerts role, and a signed \
    timestamp must be within five minutes of the server's clock";

/// An authorized request.
pub(super) struct Admitted {
    pub body: Bytes,
    /// The part of the cluster for which the sender may send alerts.
    pub scope: Scope,
    /// Reserves the memory for the processing.
    pub permit: OwnedSemaphorePermit,
}

pub(super) async fn admit(app: &AppState, request: Request) -> Result<Admitted, Error> {
    let (parts, body) = request.into_parts();
    let auth = parts.extensions.get::<AuthResult>().cloned().unwrap_or_default();
    note_sender(app, &auth, &parts.headers);
    let caller = match auth.caller() {
        Err(_) if parts.headers.contains_key(signature::HEADER) => return read_signed(app, parts, body).await,
        Err(AuthError::Missing | AuthError::MissingToken) => return Err(Error::unauthorized(NO_KEY)),
        caller => caller?,
    };
    RequiredRole::AlertSender.check(&auth)?;
    let permit = reserve(
        &app.load_limits.alert_bytes,
        size(&body, MAX_ALERT_BYTES)?.max(MIN_RESERVED_BYTES),
    )
    .await?;
    let body = read(body, MAX_ALERT_BYTES).await?;
    // The key may have been revoked while the body arrived.
    if !app.access.is_still_valid(caller, Timestamp::now()) {
        return Err(caller.revoked().into());
    }
    let scope = sending_scope(&caller.grants);
    Ok(Admitted { body, scope, permit })
}

/// Notes whether the API key of a request may send alerts, so that its later refusal is a warning.
fn note_sender(app: &AppState, auth: &AuthResult, headers: &HeaderMap) {
    let key = headers.get(API_KEY).and_then(|key| key.to_str().ok());
    let Some(key) = key.filter(|key| !key.is_empty()).or(bearer_token(headers)) else {
        return;
    };
    let key_id = Key::sender_id_of(key);
    let admission = match auth.caller() {
        Ok(caller) if caller.via != AuthMethod::Key => return,
        Ok(caller) if RequiredRole::AlertSender.check(auth).is_ok() => {
            accepted(key_id, &caller.principal.name, &caller.grants, headers)
        }
        // The signature decides about such a request.
        Err(_) if headers.contains_key(signature::HEADER) => return,
        _ => refused(key_id, headers),
    };
    app.notifications.store.add_admission(admission);
}

fn accepted(key_id: String, name: &str, grants: &Grants, headers: &HeaderMap) -> Admission {
    let (scope, now) = (sending_scope(grants), Timestamp::now());
    Admission::Accepted(Sender::new(key_id, name, &scope, user_agent(headers), now))
}

fn refused(key_id: String, headers: &HeaderMap) -> Admission {
    Admission::Refused {
        key_id,
        user_agent: user_agent(headers).to_owned(),
        at: Timestamp::now(),
    }
}

fn user_agent(headers: &HeaderMap) -> &str {
    let value = headers.get(header::USER_AGENT);
    value.and_then(|it| it.to_str().ok()).unwrap_or_default()
}

/// Viewers and agents send no alerts, although their roles are above `alerts`.
fn sending_scope(grants: &Grants) -> Scope {
    let sending = grants.0.iter().filter(|grant| grant.role.sends_alerts());
    Grants(sending.cloned().collect()).scope(Role::Alerts)
}

/// Anybody can claim a signature, so such bodies wait in memory of their own until it is verified.
async fn read_signed(app: &AppState, parts: Parts, body: Body) -> Result<Admitted, Error> {
    let client = parts.extensions.get::<ClientIp>().map(|ClientIp(client)| *client);
    let refuse = |message: &str| {
        let limit = client.map(|client| app.access.check_rate_limit(Err(AuthError::Invalid), client));
        (limit.and_then(Result::err)).map_or_else(|| Error::unauthorized(message), Error::from)
    };
    let keys = app.access.keys.load_full();
    if !signature::is_configured(&keys) {
        return Err(refuse(NO_SIGNING_KEY));
    }
    let limits = &app.load_limits;
    let unverified = reserve(&limits.unverified_alert_bytes, size(&body, MAX_SIGNED_ALERT_BYTES)?).await?;
    let body = read(body, MAX_SIGNED_ALERT_BYTES).await?;
    let (directory, now) = (app.notifications.clone(), Timestamp::now());
    let verified = spawn_blocking(move || {
        let (headers, store) = (&parts.headers, &directory.store);
        let key = signature::verify(&keys, headers, &body, now)?;
        if key.is_expired(now) {
            store.add_admission(refused(key.sender_id(), headers));
            return None;
        }
        store.add_admission(accepted(key.sender_id(), &key.identity, &key.grants, headers));
        Some((body, sending_scope(&key.grants), unverified))
    });
    let verified = verified.await.map_err(Error::internal)?;
    let (body, scope, _unverified) = verified.ok_or_else(|| refuse(WRONG_SIGNATURE))?;
    let permit = reserve(&limits.alert_bytes, body.len().max(MIN_RESERVED_BYTES)).await?;
    Ok(Admitted { body, scope, permit })
}

/// Returns the announced size of a body, or the limit if there is none.
fn size(body: &Body, max_bytes: usize) -> Result<usize, BodyError> {
    let announced = body.size_hint().exact();
    let size = announced.map_or(Ok(max_bytes), usize::try_from).ok();
    size.filter(|size| *size <= max_bytes)
        .ok_or(BodyError::TooLarge(max_bytes))
}

async fn reserve(memory: &Arc<Semaphore>, bytes: usize) -> Result<OwnedSemaphorePermit, Error> {
    let permit = memory
        .clone()
        .acquire_many_owned(u32::try_from(bytes).unwrap_or(u32::MAX));
    match timeout(WAIT_TIMEOUT, permit).await {
        Ok(Ok(permit)) => Ok(permit),
        _ => Err(Error::unavailable("too many alerts at the same time; send them again")),
    }
}

async fn read(body: Body, max_bytes: usize) -> Result<Bytes, Error> {
    payload::read_in_time(body, max_bytes)
        .await
        .map_err(|error| match error {
            BodyError::Timeout => Error::from(error).into_retryable(),
            _ => error.into(),
        })
}

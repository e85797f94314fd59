//! API keys. An admin manages those whose namespaces are all among their own.

use crate::{
    auth::{
        authentication::AuthMethod,
        key_changes::{self, Refusal, is_within},
        keys::{GeneratedKey, Key, KeySet, check_grants},
    },
    rest::{Error, json::Json, request::ApiRequest, response::json_bytes},
};
use axum::{
    BoxError,
    extract::Path,
    response::{IntoResponse as _, Response},
};
use http::StatusCode;
use jiff::Timestamp;
use opsdeck_api::{
    List, Role, Single,
    access::{Grant, Grants, KeyAccess, Team},
    key::{GrantBody, KeyBody, KeyList, NewKey},
    phrase,
};
use opsdeck_domain::{access::principal::person_id, formats::duration};
use opsdeck_resources::{AuditEventSpec, audit_event::AuditedResource, moment};
use opsdeck_store::json::to_bytes;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const MAX_NAME_CHARS: usize = 64;
const MAX_CREATORS: usize = 16;
const RELOAD_TIMEOUT: Duration = Duration::from_secs(5);
const RELOAD_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// List API keys
#[utoipa::path(get, path = "/keys", responses((status = 200, body = KeyList)))]
pub(crate) async fn list_keys(request: ApiRequest) -> Result<Response, Error> {
    let (keys, scope) = (request.app.access.keys.load(), request.caller.grants.scope(Role::Admin));
    let own = keys.iter().filter(|key| is_within(&key.grants, &scope));
    let list = List::whole("KeyList", own.map(Key::describe).collect());
    request.json(&KeyList {
        api_version: list.api_version,
        kind: list.kind,
        metadata: list.metadata,
        items: list.items,
        teams: managed_teams(&request),
        managed_in: request.app.key_store.managed_in(),
    })
}

/// Create an API key
///
/// Only this response has the key. All replicas accept it within five seconds. The caller must be an
/// admin wherever the key has a grant.
#[utoipa::path(post, path = "/keys", responses(
    (status = 201, body = Single<NewKey>),
    (status = 202, body = Single<NewKey>, description = "Not stored: add `entry` to the list in `managedIn`"),
))]
pub(crate) async fn create_key(request: ApiRequest, Json(body): Json<KeyBody>) -> Result<Response, Error> {
    let grants = requested_grants(&request, &body)?;
    let (access, new) = generate(&request, &body, &grants)?;
    let patterns = grants.0.iter().flat_map(|grant| grant.namespaces.iter().flatten());
    let unknown = || request.check_names(|names| Vec::from_iter(patterns.filter_map(|it| names.namespace(it))));
    request.confirmation.require(unknown)?;
    let managed_in = request.app.key_store.managed_in();
    let created = NewKey {
        access: access.clone(),
        key: new.key.clone(),
        entry: managed_in.is_some().then(|| new.entry.clone()),
        managed_in,
    };
    let status = if created.entry.is_some() {
        StatusCode::ACCEPTED
    } else {
        // The task continues if the client disconnects, so that the change gets its audit event.
        tokio::spawn(store(request, access, new))
            .await
            .map_err(Error::internal)??;
        StatusCode::CREATED
    };
    // `json` would mask the key.
    Ok((status, json_bytes(to_bytes(&Single::<_, ()>::report("Key", created)))).into_response())
}

/// Revoke an API key
///
/// Ends all keys of this name and their sessions, on all replicas within five seconds.
#[utoipa::path(delete, path = "/keys/{name}", responses((status = 200, body = List<KeyAccess>)))]
pub(crate) async fn revoke_key(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    if let Some(place) = request.app.key_store.managed_in() {
        return Err(Error::not_possible(phrase!(
            "the keys are managed outside Opsdeck: remove the entry with the name {name} from {place}"
        )));
    }
    let revoked = tokio::spawn(revoke(request.detached(), name))
        .await
        .map_err(Error::internal)??;
    request.json(&List::whole("KeyList", revoked))
}

/// Returns the teams whose grants are all within the namespaces of an admin.
fn managed_teams(request: &ApiRequest) -> Vec<Team> {
    let (mut teams, scope) = (request.app.access.teams(), request.caller.grants.scope(Role::Admin));
    teams.retain(|team| is_within(&team.grants, &scope));
    teams
}

fn requested_grants(request: &ApiRequest, body: &KeyBody) -> Result<Grants, Error> {
    let (field, grants) = match (&body.role, &body.namespaces, &body.grants, &body.team) {
        (role, namespaces, None, None) => {
            let role = role.as_deref().unwrap_or_default().parse::<Role>();
            let role = role.map_err(|error| Error::invalid("role", error.to_string()))?;
            let namespaces = namespaces.clone();
            ("namespaces", Grants(vec![Grant { role, namespaces }]))
        }
        (None, None, Some(grants), None) => {
            // The usual advice, to remove the field, is wrong for a form with a second role.
            if grants
                .iter()
                .any(|grant| grant.namespaces.as_ref().is_some_and(Vec::is_empty))
            {
                return Err(Error::invalid(
                    "grants",
                    phrase!("one of the roles has no namespace: name at least one"),
                ));
            }
            let grant = |GrantBody { role, namespaces }| Grant { role, namespaces };
            ("grants", Grants(grants.iter().cloned().map(grant).collect()))
        }
        (None, None, None, Some(name)) => return grants_of_team(request, name),
        (.., Some(_)) => {
            return Err(Error::invalid(
                "team",
                phrase!("a team's key has the team's roles and namespaces: set no others"),
            ));
        }
        _ => {
            return Err(Error::invalid(
                "grants",
                phrase!("grants replaces role and namespaces: move them into the list"),
            ));
        }
    };
    check_grants(&grants).map_err(|error| Error::invalid(field, error.to_string()))?;
    Ok(grants)
}

/// A team with a grant outside the caller's namespaces counts as unknown, because a refusal would
/// name those namespaces.
fn grants_of_team(request: &ApiRequest, name: &str) -> Result<Grants, Error> {
    let teams = managed_teams(request);
    if let Some(team) = teams.iter().find(|team| team.name == name) {
        return Ok(team.grants.clone());
    }
    let known = Vec::from_iter(teams.into_iter().map(|team| team.name)).join(", ");
    let message = if !request.caller.grants.allows(Role::Admin, "") {
        phrase!("this team is unknown, or has a role where you are no admin: ask an admin of the whole cluster")
    } else if known.is_empty() {
        phrase!("there are no teams: declare them under `teams` in the Helm chart, or in --oidc-groups-file")
    } else {
        phrase!("unknown team, expected one of: {known}")
    };
    Err(Error::invalid("team", message))
}

fn generate(request: &ApiRequest, body: &KeyBody, grants: &Grants) -> Result<(KeyAccess, GeneratedKey), Error> {
    let (caller, name) = (&request.caller, body.name.trim());
    let is_plain = name.chars().all(|c| c.is_alphanumeric() || " -_.@".contains(c));
    if !is_plain || !name.starts_with(char::is_alphanumeric) || name.chars().count() > MAX_NAME_CHARS {
        let message = "name must start with a letter or digit, and have up to 64 of them, spaces and -_.@";
        return Err(Error::invalid("name", message));
    }
    // Other routes take the namespace from the query. Ignoring it would give the whole cluster.
    if request.params.get("namespace").is_some() {
        return Err(Error::invalid(
            "namespaces",
            "set namespaces in the body, not in the query",
        ));
    }
    for grant in &grants.0 {
        for pattern in grant.namespaces.as_deref().unwrap_or(&[String::new()]) {
            request.require_role_in(pattern)?;
        }
    }
    let own = request.own_key();
    let mut created_by = vec![caller.principal.name.clone()];
    created_by.extend(own.iter().flat_map(|key| key.created_by.clone()));
    // The first key would end the development mode before its creator has seen it.
    if caller.via == AuthMethod::Dev || created_by.len() > MAX_CREATORS {
        return Err(Error::not_possible(
            "this caller cannot create keys: use a key from `opsdeck keys add`",
        ));
    }
    let inherited_id = own.as_ref().and_then(|key| key.creator_id.clone());
    let creator_id = caller.principal.person.as_ref().map(person_id).or(inherited_id);
    let ends = [expiry(body, request.now)?, own.and_then(|key| key.expires_at)];
    let access = KeyAccess {
        expires_at: ends.into_iter().flatten().min().map(moment::format),
        created_by,
        ..KeyAccess::new(name, grants)
    };
    let new = GeneratedKey::new(grants, name, false)
        .with("expiresAt", access.expires_at.clone())
        .with("creatorId", creator_id)
        .with("createdBy", access.created_by.clone());
    Ok((access, new))
}

fn expiry(body: &KeyBody, now: Timestamp) -> Result<Option<Timestamp>, Error> {
    let (field, end) = match (&body.expires_at, &body.expires_in) {
        (None, None) => return Ok(None),
        (Some(time), None) => ("expiresAt", moment::parse(time)),
        (None, Some(text)) => (
            "expiresIn",
            duration::parse_typed(text).ok().map(|it| duration::later(now, it)),
        ),
        (Some(_), Some(_)) => ("expiresAt", None),
    };
    let message = if field == "expiresIn" {
        "expiresIn must be a number with a unit, such as 12h or 90d"
    } else {
        "set either expiresIn, such as 90d, or expiresAt, an RFC 3339 time in the future"
    };
    (end.filter(|end| *end > now).map(Some)).ok_or_else(|| Error::invalid(field, message))
}

async fn store(request: ApiRequest, access: KeyAccess, new: GeneratedKey) -> Result<(), Error> {
    let (app, scope) = (&request.app, request.caller.grants.scope(Role::Admin));
    let (described, text) = (access.clone(), new.key.clone());
    let added = (app.key_store).change(&app.access.keys, move |stored| {
        Ok(key_changes::add(stored, &new, &described, &scope)?)
    });
    added.await.map_err(not_changed)?;
    // Nobody gets a key that has no audit event.
    let audited = audit(&request, "key_created", &access).await;
    audited.map_err(|error| error.failing_to("record the new key, so revoke it"))?;
    wait_for_reload(&request, |keys| keys.find(&text, request.now).is_some()).await;
    Ok(())
}

async fn revoke(request: ApiRequest, name: String) -> Result<Vec<KeyAccess>, Error> {
    let (app, scope, now) = (&request.app, request.caller.grants.scope(Role::Admin), request.now);
    let revoked = (app.key_store).change(&app.access.keys, move |stored| {
        Ok(key_changes::revoke(stored, &name, &scope, now)?)
    });
    let revoked = revoked.await.map_err(not_changed)?;
    for key in &revoked {
        if let Err(error) = audit(&request, "key_revoked", &key.describe()).await {
            tracing::error!(
                error = error.message(),
                name = key.identity,
                "API key revoked without an audit event"
            );
        }
        wait_for_reload(&request, |keys| keys.by_id(&key.id(), Timestamp::MIN).is_none()).await;
    }
    Ok(revoked.iter().map(Key::describe).collect())
}

/// Lets callers read their own writes.
async fn wait_for_reload(request: &ApiRequest, is_done: impl Fn(&KeySet) -> bool) {
    let wait = async {
        while !is_done(&request.app.access.keys.load_full()) {
            sleep(RELOAD_POLL_INTERVAL).await;
        }
    };
    let _ = timeout(RELOAD_TIMEOUT, wait).await;
}

async fn audit(request: &ApiRequest, event_type: &str, key: &KeyAccess) -> Result<(), Error> {
    let now = Timestamp::now();
    let grants = Vec::from_iter(key.grants.iter().map(Grant::to_string)).join(" ");
    let details = [
        ("role", Some(key.role.clone())),
        ("namespaces", key.namespaces.as_ref().map(|all| all.join(", "))),
        ("grants", (!grants.is_empty()).then_some(grants)),
        ("expiresAt", key.expires_at.clone()),
    ];
    let event = |namespace: &str| {
        let spec = AuditEventSpec {
            event_type: event_type.into(),
            resource: AuditedResource {
                kind: "Key".into(),
                name: key.name.clone(),
                namespace: namespace.to_owned(),
                uid: String::new(),
            },
            details: (details
                .iter()
                .cloned()
                .filter_map(|(name, text)| Some((name.to_owned(), text?))))
            .collect(),
            severity: "warning".into(),
            timestamp: Some(moment::format(now).as_str().into()),
            ..AuditEventSpec::default()
        };
        Some(
            request
                .author()
                .create_event(format!("audit-{}-key", now.as_nanosecond()), spec),
        )
    };
    Ok(request.app.write_own_event(event).await?)
}

fn not_changed(error: BoxError) -> Error {
    match error.downcast_ref() {
        Some(refusal @ Refusal::NotFound(_)) => Error::not_found(refusal.phrase()),
        Some(refusal) => Error::not_possible(refusal.phrase()),
        None => Error::unavailable(phrase!("cannot change the list of API keys: {error}")),
    }
}

impl ApiRequest {
    /// Returns the API key of the caller, also of one with a browser session.
    pub(super) fn own_key(&self) -> Option<Key> {
        self.app.access.keys.load().by_id(&self.caller.id, self.now).cloned()
    }
}

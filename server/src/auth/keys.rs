//! API keys: the YAML list of keys, and the set in memory, which holds digests only.

pub(super) mod entries;
mod grants;
mod restrictions;

pub use self::{
    grants::{InvalidGrants, check_grants},
    restrictions::Restriction,
};
use super::{cipher::CookieSecret, key_changes::SHARED_BYTES, namespaces::NamespacesField};
use base64::{Engine as _, prelude::BASE64_URL_SAFE_NO_PAD};
use hkdf::Hkdf;
use hmac::{Hmac, KeyInit as _};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Role,
    access::{Grant, Grants, KeyAccess},
    phrase,
};
use opsdeck_domain::access::principal::{Creator, Principal};
use opsdeck_resources::moment;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use std::{collections::BTreeMap, fmt, sync::LazyLock};
use subtle::ConstantTimeEq as _;

/// Recorded in audit events for the generated admin key.
const ADMIN_KEY_NAME: &str = "admin";

/// The fields of [`KeyEntry`].
const FIELDS: [&str; 10] = [
    "key",
    "keyHash",
    "role",
    "name",
    "description",
    "expiresAt",
    "namespaces",
    "grants",
    "createdBy",
    "creatorId",
];

const CROWDED_BYTES: usize = SHARED_BYTES / 5 * 4;
const CROWDED: &str = "The list of API keys is nearly full, so the admins of namespaces can add only a few. Revoke \
                       unused keys.";

/// HMAC key of the browser sessions. Its length is the block size of SHA-256.
pub type SessionSecret = [u8; 64];

/// SHA-256 of a key.
#[derive(Clone, Copy, Eq, PartialEq)]
struct KeyDigest([u8; 32]);

/// An API key, without its text.
#[derive(Clone)]
pub struct Key {
    digest: KeyDigest,
    /// The highest role in any namespace.
    pub role: Result<Role, NoRole>,
    /// Empty without a role.
    pub grants: Grants,
    /// Recorded in audit events.
    pub identity: String,
    pub expires_at: Option<Timestamp>,
    /// The admins who have seen the key, or a key that has created it.
    pub created_by: Vec<String>,
    /// The id of the last one in `created_by`, if that is a person, whose name can change.
    pub creator_id: Option<String>,
    /// Signs the browser sessions of this key.
    pub(super) session_secret: SessionSecret,
    /// The secret of its sessions is random, and ends with this process.
    pub(super) has_process_sessions: bool,
    /// Verifies signed alerts. Only a key with the role `alerts` has one, and only if the list has
    /// its text.
    pub(super) signer: Option<Hmac<Sha256>>,
}

/// The reason why a key has no permissions. The text continues "the API key".
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum NoRole {
    #[error("has the unknown role {0:?}")]
    Unknown(String),
    /// With its role, the key would cover the whole cluster or never expire.
    #[error("has a field that resembles `{}`", .0.field())]
    Misspelled(Restriction),
    /// The value of a restriction cannot be read.
    #[error("has an invalid `{}`", .0.field())]
    Invalid(Restriction),
}

#[derive(Clone, Debug, Default)]
pub struct KeySet {
    keys: Vec<Key>,
    history: History,
    /// The secret of all replicas, which also encrypts the cookies of people.
    pub(super) shared_secret: Option<CookieSecret>,
    /// Describes the entries with unknown fields.
    warning: Option<String>,
    /// The size of the list.
    bytes: usize,
    /// The first error in the list.
    error: Option<InvalidKeyList>,
    /// The reason why the file of the list cannot be read any more.
    read_error: Option<String>,
}

/// The earlier lists of this process.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
enum History {
    #[default]
    NoKeys,
    HadKeys,
    /// The cluster may have keys, but has not responded yet.
    Unknown,
}

#[derive(Clone, Debug, thiserror::Error)]
#[error("invalid list of API keys: {0}")]
pub struct InvalidKeyList(String);

/// An entry of the YAML list. A blank field counts as missing, except for `namespaces`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct KeyEntry {
    key: Option<String>,
    key_hash: Option<String>,
    role: Option<String>,
    name: Option<String>,
    description: Option<String>,
    expires_at: Option<String>,
    namespaces: NamespacesField,
    /// Replaces `role` and `namespaces`.
    grants: Option<Value>,
    /// Of any type, because a list can have this field as a note of its author.
    created_by: Value,
    creator_id: Value,
    #[serde(skip)]
    unknown_fields: Vec<String>,
}

#[derive(Debug)]
pub struct GeneratedKey {
    pub key: String,
    /// YAML entry for the list of keys.
    pub entry: String,
}

// === impl NoRole ===

impl NoRole {
    /// Returns the text that stands for the role in responses and in the log.
    pub fn name(&self) -> &str {
        match self {
            Self::Unknown(role) => role,
            Self::Misspelled(_) | Self::Invalid(_) => "none",
        }
    }

    pub fn advice(&self) -> String {
        match self {
            Self::Unknown(_) => format!("Valid roles: {}", Role::names()),
            Self::Misspelled(meant) | Self::Invalid(meant) => {
                format!("Write it as `{}: {}`, or remove it", meant.field(), meant.example())
            }
        }
    }
}

// === impl InvalidKeyList ===

impl InvalidKeyList {
    /// Reports the position only: the parser's message quotes the text, which may be a key.
    fn at(error: &serde_saphyr::Error) -> Self {
        let expected = "entries such as `- {key: …, role: …, name: …}`";
        Self(opsdeck_settings::yaml_error(error, expected))
    }
}

// === impl GeneratedKey ===

impl GeneratedKey {
    /// `plain`: the entry contains the key itself, because upstream does not support hashes.
    pub fn new(grants: &Grants, name: &str, plain: bool) -> Self {
        let key = random_key();
        let credential = if plain {
            format!("key: {key}")
        } else {
            format!("keyHash: sha256:{}", hex::encode(KeyDigest::of(&key).0))
        };
        // A JSON string is a valid YAML string.
        let name = Value::from(name);
        if let [Grant { role, namespaces }] = grants.0.as_slice() {
            let entry = format!("- {credential}\n  role: {role}\n  name: {name}\n");
            return Self { key, entry }.with("namespaces", namespaces.clone());
        }
        // The entry has no `role`, so a program that does not know `grants` gives the key nothing.
        let entry = format!("- {credential}\n  name: {name}\n");
        Self { key, entry }.with("grants", json!(grants))
    }

    /// Adds a field to the entry, unless its value is null.
    #[must_use]
    pub fn with(mut self, field: &str, value: impl Into<Value>) -> Self {
        let value = Some(value.into()).filter(|value| !value.is_null());
        self.entry.extend(value.map(|value| format!("  {field}: {value}\n")));
        self
    }

    /// Returns the YAML list with this key at its end. Comments stay.
    pub fn added_to(&self, yaml: &str) -> Result<String, InvalidKeyList> {
        // The secret only prevents a warning about browser sessions.
        let count = |yaml: &str| KeySet::parse(yaml, Some(&[])).map(|keys| keys.len());
        let before = count(yaml)?;
        let list = match yaml.trim_end() {
            "" | "[]" => self.entry.clone(),
            list => format!("{list}\n{}", self.entry),
        };
        match count(&list) {
            Ok(after) if after == before + 1 => Ok(list),
            _ => Err(InvalidKeyList("each entry must start a line with `- `".into())),
        }
    }
}

// === impl KeyDigest ===

impl KeyDigest {
    fn of(key: &str) -> Self {
        Self(Sha256::digest(key.as_bytes()).into())
    }

    /// Returns the first 12 hex digits, which identify a key in logs and responses.
    fn id(&self) -> String {
        hex::encode(&self.0[..6])
    }

    /// Returns a hash that recognizes a key after its removal. It is of no use as a `keyHash`, and
    /// too long for a stranger to find another text with it.
    fn sender_id(&self) -> String {
        hex::encode(
            Sha256::new_with_prefix("sender of alerts")
                .chain_update(self.0)
                .finalize(),
        )
    }

    /// Parses the `keyHash` of an entry.
    fn parse(text: &str) -> Option<Self> {
        let mut bytes = [0; 32];
        hex::decode_to_slice(text.strip_prefix("sha256:")?, &mut bytes).ok()?;
        Some(Self(bytes))
    }
}

// === impl Key ===

impl Key {
    pub fn id(&self) -> String {
        self.digest.id()
    }

    /// Identifies the key in the stored list of the senders of alerts.
    pub(crate) fn sender_id(&self) -> String {
        self.digest.sender_id()
    }

    /// Returns the [`Self::sender_id`] of a text, whether or not that is a valid key.
    pub(crate) fn sender_id_of(text: &str) -> String {
        KeyDigest::of(text).sender_id()
    }

    /// Identifies the key under any name. Tenants can read it in the record of a fix, so it has
    /// only enough of the digest to tell the keys of one list apart.
    pub(super) fn fingerprint(&self) -> String {
        format!("{:.6}", self.id())
    }

    pub(crate) fn principal(&self) -> Principal {
        // An agent cannot vote, and the admin who has set it up must be able to approve its fixes.
        let is_agent = self.role == Ok(Role::Agent);
        let name = if is_agent {
            None
        } else {
            self.created_by.last().cloned()
        };
        let id = self.creator_id.clone();
        Principal {
            fingerprint: Some(self.fingerprint()),
            creator: name.map(|name| Creator { name, id }),
            ..Principal::key(&self.identity)
        }
    }

    /// Returns None if the entry has neither a name nor a description.
    pub fn name(&self) -> Option<&str> {
        (self.identity != format!("key-{}", self.id())).then_some(self.identity.as_str())
    }

    pub fn describe(&self) -> KeyAccess {
        KeyAccess {
            role: (self.role.as_ref()).map_or_else(|reason| reason.name().to_owned(), Role::to_string),
            expires_at: self.expires_at.map(moment::format),
            created_by: self.created_by.clone(),
            ..KeyAccess::new(&self.identity, &self.grants)
        }
    }

    pub fn is_expired(&self, now: Timestamp) -> bool {
        self.expires_at.is_some_and(|end| end <= now)
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Key")
            .field("id", &self.id())
            .field("role", &self.role)
            .finish_non_exhaustive()
    }
}

// === impl KeySet ===

impl KeySet {
    /// Like [`Self::read`], but fails if the list has any error.
    pub fn parse(yaml: &str, shared_secret: Option<&[u8]>) -> Result<Self, InvalidKeyList> {
        let mut set = Self::read(yaml, shared_secret);
        match set.error.take() {
            Some(error) => Err(error),
            None => Ok(set),
        }
    }

    /// Reads the YAML list. Skips entries without key or grant; the last entry of a key wins.
    ///
    /// An invalid entry grants nothing, and the others still apply. No earlier list has an effect,
    /// so a removed key is always refused, and all replicas accept the same keys.
    ///
    /// `shared_secret` signs the browser sessions, so that all replicas accept them. Without this
    /// secret, the text of the API key signs them. If only the hash of the key is known, a random
    /// secret signs them, and they end with this process.
    pub fn read(yaml: &str, shared_secret: Option<&[u8]>) -> Self {
        let (entries, mut error) = match parse_entries(yaml) {
            Ok(entries) => (entries, None),
            Err(error) => (parse_separately(yaml), Some(error)),
        };
        let unknown: Vec<_> = entries.iter().map(|entry| entry.unknown_fields.clone()).collect();
        let mut keys: Vec<Key> = Vec::new();
        for (number, entry) in (1_usize..).zip(entries) {
            let (key, problem) = entry.into_key(shared_secret);
            error = error.or(problem.map(|problem| InvalidKeyList(format!("entry {number}: {problem}"))));
            if let Some(key) = key {
                keys.retain(|earlier| earlier.digest != key.digest);
                keys.push(key);
            }
        }
        let warning = describe_unknown_fields(&unknown);
        if let Some(warning) = &warning {
            tracing::warn!("{warning}");
        }
        Self {
            keys,
            warning,
            bytes: yaml.len(),
            error,
            shared_secret: shared_secret.and_then(CookieSecret::new),
            ..Self::default()
        }
    }

    /// Returns the set that applies until the keys of the cluster are read.
    pub fn unknown() -> Self {
        Self {
            history: History::Unknown,
            ..Self::default()
        }
    }

    /// Records why this set stays active although its file has changed.
    #[must_use]
    pub(super) fn with_read_error(self, error: &impl fmt::Display) -> Self {
        let read_error = Some(error.to_string());
        Self { read_error, ..self }
    }

    /// Returns the first error in the list.
    pub fn error(&self) -> Option<&InvalidKeyList> {
        self.error.as_ref()
    }

    /// Returns whether the list has an error, and no key with permissions.
    pub(super) fn has_only_errors(&self) -> bool {
        self.has_error() && self.keys.iter().all(|key| key.role.is_err())
    }

    /// Returns whether the list is invalid or cannot be read.
    fn has_error(&self) -> bool {
        self.error.is_some() || self.read_error.is_some()
    }

    /// Describes the errors of the list.
    pub(super) fn problems(&self) -> impl Iterator<Item = Phrase> {
        let unread = (self.read_error.as_ref())
            .map(|error| phrase!("The list of API keys was not loaded, so changes have no effect: {error}."));
        let invalid = (self.error.as_ref()).map(|InvalidKeyList(error)| {
            phrase!("The list of API keys has invalid entries, whose keys are refused: {error}.")
        });
        let crowded = (self.bytes > CROWDED_BYTES).then(|| CROWDED.into());
        [unread, invalid, self.warning.as_ref().map(Phrase::from), crowded]
            .into_iter()
            .flatten()
    }

    /// Adds the admin key that the server or `opsdeck keys reset-admin` has generated.
    #[must_use]
    pub fn with_admin_key(mut self, key: &str, shared_secret: Option<&[u8]>) -> Self {
        let entry = KeyEntry {
            key: Some(key.to_owned()),
            role: Some(Role::Admin.to_string()),
            name: Some(ADMIN_KEY_NAME.to_owned()),
            ..KeyEntry::default()
        };
        self.keys.extend(entry.into_key(shared_secret).0);
        self
    }

    /// Returns this set as the successor of `previous`.
    #[must_use]
    pub fn replacing(self, previous: &Self) -> Self {
        let had_keys = previous.history == History::HadKeys || !previous.is_empty();
        let history = if had_keys { History::HadKeys } else { History::NoKeys };
        Self { history, ..self }
    }

    /// Returns false until the keys of the cluster are read, and while their list is invalid.
    pub(super) fn is_known(&self) -> bool {
        self.history != History::Unknown && !self.has_error()
    }

    /// Returns whether there are no keys and never were any. An invalid list can have some.
    pub fn was_always_empty(&self) -> bool {
        self.is_empty() && self.history == History::NoKeys && self.error.is_none()
    }

    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    pub fn len(&self) -> usize {
        self.keys.len()
    }

    pub fn iter(&self) -> impl Iterator<Item = &Key> {
        self.keys.iter()
    }

    /// Returns the key with this text, unless it has expired.
    pub fn find(&self, text: &str, now: Timestamp) -> Option<&Key> {
        self.find_any(text).filter(|key| !key.is_expired(now))
    }

    /// Returns the key with this text, even an expired one. Compares all keys in constant time.
    pub(super) fn find_any(&self, text: &str) -> Option<&Key> {
        let digest = KeyDigest::of(text);
        let mut found = None;
        for key in &self.keys {
            if key.digest.0.ct_eq(&digest.0).into() {
                found = Some(key);
            }
        }
        found
    }

    /// Returns the key of a session. The id is not secret: verify the session's signature.
    pub fn by_id(&self, id: &str, now: Timestamp) -> Option<&Key> {
        self.keys.iter().find(|key| key.id() == id && !key.is_expired(now))
    }
}

// === impl KeyEntry ===

impl KeyEntry {
    /// Returns the key, and the error of the entry. A key with an invalid restriction stays in the
    /// set without permissions, so that an admin can revoke it.
    fn into_key(self, shared_secret: Option<&[u8]>) -> (Option<Key>, Option<String>) {
        let non_empty = |field: Option<String>| field.filter(|text| !text.is_empty());
        let (key, hash) = (non_empty(self.key), non_empty(self.key_hash));
        let role = non_empty(self.role);
        if role.is_none() && self.grants.is_none() {
            return (None, None);
        }
        let digest = match (&key, hash.as_deref().map(KeyDigest::parse)) {
            (Some(key), _) => KeyDigest::of(key),
            (None, Some(Some(digest))) => digest,
            (None, Some(None)) => return (None, Some("keyHash must be `sha256:` followed by 64 hex digits".into())),
            (None, None) => return (None, None),
        };
        let key_id = digest.id();
        let expiry = non_empty(self.expires_at).map(|text| moment::parse(&text));
        let namespaces = self.namespaces.into_patterns();
        let listed = self.grants.map(|field| match (&role, &namespaces) {
            (None, Ok(None)) => grants::parse(field),
            _ => Err(InvalidGrants::BesideRole),
        });
        let invalid = match (&expiry, &namespaces, &listed) {
            (Some(None), ..) => Some((Restriction::Expiry, "expiresAt must be an RFC 3339 time".to_owned())),
            (.., Some(Err(error))) => Some((Restriction::Grants, error.to_string())),
            (_, Err(error), _) => Some((Restriction::Namespaces, error.to_string())),
            _ => None,
        };
        let misspelled = self
            .unknown_fields
            .iter()
            .find_map(|field| Restriction::resembling(field));
        let written = role.unwrap_or_default();
        let grants = match (listed, written.parse::<Role>(), namespaces) {
            _ if invalid.is_some() || misspelled.is_some() => Grants::default(),
            (Some(Ok(grants)), ..) => grants,
            (None, Ok(role), Ok(namespaces)) => Grants(vec![Grant { role, namespaces }]),
            _ => Grants::default(),
        };
        let role = match (&invalid, misspelled) {
            (Some((restriction, _)), _) => Err(NoRole::Invalid(*restriction)),
            (None, Some(restriction)) => Err(NoRole::Misspelled(restriction)),
            (None, None) => grants.highest_role().ok_or(NoRole::Unknown(written)),
        };
        if let Err(reason) = &role {
            tracing::warn!(
                key.id = key_id,
                "API key {reason} and no permissions. {}",
                reason.advice()
            );
        }
        let identity = [self.name, self.description]
            .into_iter()
            .flatten()
            .map(|text| text.trim().to_owned())
            .find(|text| !text.is_empty())
            .unwrap_or_else(|| format!("key-{key_id}"));
        let secret = match (shared_secret, &key) {
            (Some(secret), _) => secret,
            (None, Some(key)) => key.as_bytes(),
            // Such a key has no sessions.
            (None, None) if role == Ok(Role::Alerts) => PROCESS_SECRET.as_slice(),
            (None, None) => {
                tracing::warn!(
                    key.id = key_id,
                    "API key is given as a hash without --session-secret-file: its browser sessions end with this process"
                );
                PROCESS_SECRET.as_slice()
            }
        };
        let has_process_sessions = shared_secret.is_none() && key.is_none() && role != Ok(Role::Alerts);
        let signing_key = key.as_ref().filter(|_| role == Ok(Role::Alerts));
        let key = Key {
            grants,
            signer: signing_key.and_then(|key| Hmac::new_from_slice(key.as_bytes()).ok()),
            digest,
            role,
            identity,
            expires_at: expiry.flatten(),
            created_by: serde_json::from_value(self.created_by).unwrap_or_default(),
            creator_id: self.creator_id.as_str().map(str::to_owned),
            session_secret: derive_session_secret(secret, &digest),
            has_process_sessions,
        };
        (Some(key), invalid.map(|(_, error)| error))
    }
}

fn parse_entries(yaml: &str) -> Result<Vec<KeyEntry>, InvalidKeyList> {
    let invalid = |error: serde_saphyr::Error| InvalidKeyList::at(&error);
    let entries: Option<Vec<Option<KeyEntry>>> = serde_saphyr::from_str(yaml).map_err(invalid)?;
    let fields: Option<Vec<Option<BTreeMap<String, IgnoredAny>>>> = serde_saphyr::from_str(yaml).map_err(invalid)?;
    let both = entries.into_iter().flatten().zip(fields.into_iter().flatten());
    let entries = both.map(|(entry, fields)| {
        let names = fields.unwrap_or_default().into_keys();
        KeyEntry {
            unknown_fields: names.filter(|name| !FIELDS.contains(&name.as_str())).collect(),
            ..entry.unwrap_or_default()
        }
    });
    Ok(entries.collect())
}

/// Parses each entry of an invalid list by itself. An invalid entry becomes a blank one.
fn parse_separately(yaml: &str) -> Vec<KeyEntry> {
    // An entry can have an alias of a value in an earlier one.
    let (mut with_anchors, mut entries) = (String::new(), Vec::new());
    for text in entries::split(yaml) {
        let parsed = match parse_entries(&text) {
            Err(_) if text.contains('*') => parse_entries(&format!("{with_anchors}{text}")),
            parsed => parsed,
        };
        match parsed {
            Ok(mut parsed) => {
                entries.extend(parsed.pop());
                if text.contains('&') {
                    with_anchors.push_str(&text);
                }
            }
            Err(_) => entries.push(KeyEntry::default()),
        }
    }
    entries
}

/// Unknown fields are not an error, because the ChatCLI operator accepts them. The text does not
/// name them, because `{key:abc}` is a field without a value.
fn describe_unknown_fields(unknown: &[Vec<String>]) -> Option<String> {
    let entries = (1_usize..).zip(unknown).filter(|(_, fields)| !fields.is_empty());
    let numbers: Vec<_> = entries.map(|(number, _)| format!("entry {number}")).collect();
    (!numbers.is_empty()).then(|| {
        let (numbers, fields) = (numbers.join(", "), FIELDS.join(", "));
        format!(
            "The list of API keys has unknown fields, which are ignored: {numbers}. A key with a misspelled \
             namespaces or expiresAt has no permissions. Valid fields: {fields}."
        )
    })
}

fn derive_session_secret(secret: &[u8], digest: &KeyDigest) -> SessionSecret {
    let mut output = [0; 64];
    Hkdf::<Sha256>::new(None, secret)
        .expand(&digest.0, &mut output)
        .expect("HKDF-SHA256 can expand to 64 bytes");
    output
}

/// Random secret that signs sessions if neither the text of the key nor a shared secret is known.
static PROCESS_SECRET: LazyLock<[u8; 32]> = LazyLock::new(random_secret);

/// Generates an API key of 256 random bits, with a prefix that secret scanners can recognize.
pub fn random_key() -> String {
    format!("opsdeck_{}", BASE64_URL_SAFE_NO_PAD.encode(random_secret()))
}

pub fn random_secret() -> [u8; 32] {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).expect("the operating system provides random bytes");
    bytes
}

#[cfg(test)]
mod tests;

//! The authenticated author of a request: an API key or a person.

use opsdeck_api::access::Person;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Principal {
    /// The name of the API key, or the name under which pages show the person.
    pub name: String,
    /// None for an API key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub person: Option<Person>,
}

impl Principal {
    pub fn key(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            person: None,
        }
    }

    pub fn person(name: impl Into<String>, person: Person) -> Self {
        Self {
            name: name.into(),
            person: Some(person),
        }
    }
}

/// Returns 32 hexadecimal digits that stay the same when the person gets another name.
pub fn person_id(Person { issuer, subject }: &Person) -> String {
    let digest = Sha256::digest(format!("{}:{issuer}{subject}", issuer.len()));
    hex::encode(&digest[..16])
}

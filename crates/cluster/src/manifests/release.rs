//! Decodes a revision of a Helm release, which any tenant can write. The format is in
//! `pkg/storage/driver/util.go` of Helm.

use base64::{Engine as _, prelude::BASE64_STANDARD};
use flate2::read::GzDecoder;
use opsdeck_diagnosis::{Release, first_words};
use opsdeck_masking::UnmaskedObject;
use opsdeck_resources::{
    limits::{Size, TooLarge},
    manifest,
};
use serde::Deserialize;
use serde_json::json;
use std::io::{self, Read as _};

/// The bytes also limit the decompressed release, which contains its chart.
pub const MAX_SIZE: Size = Size {
    values: 250_000,
    bytes: 16 << 20,
};
pub const MAX_DOCUMENTS: usize = 5000;
/// The name is a part of the name of the Secret.
const MAX_NAME_BYTES: usize = 253;
/// The descriptions that Helm writes by itself.
const OWN_DESCRIPTIONS: [&str; 6] = [
    "Release \"",
    "Rollback \"",
    "Upgrade \"",
    "Install complete",
    "Upgrade complete",
    "Rollback to",
];

/// The part of each object that is kept.
#[derive(Clone, Copy, Debug)]
pub enum Keep {
    Manifest,
    KindAndName,
}

#[derive(Debug)]
pub struct Decoded {
    /// Has no time and no previous revision.
    pub release: Release,
    pub is_rollback: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    #[error("it is not base64")]
    Base64(#[from] base64::DecodeError),
    #[error("it is not compressed with gzip")]
    Gzip(#[from] io::Error),
    #[error("it is not the JSON of a release")]
    Json(#[from] serde_json::Error),
    #[error("it is too large")]
    TooLarge(#[from] TooLarge),
}

#[derive(Deserialize)]
struct StoredRelease {
    name: String,
    version: u32,
    manifest: String,
    info: Info,
}

#[derive(Deserialize)]
struct Info {
    #[serde(default)]
    description: String,
}

/// Decodes the entry `release` of a Secret. Call it on a thread that may block.
pub fn decode(entry: &[u8], keep: Keep) -> Result<Decoded, DecodeError> {
    let stored = unpack(entry)?;
    if stored.name.len() > MAX_NAME_BYTES {
        return Err(TooLarge.into());
    }
    let description = first_words(&stored.info.description);
    let is_stated = !description.is_empty() && !OWN_DESCRIPTIONS.iter().any(|it| description.starts_with(it));
    Ok(Decoded {
        is_rollback: description.starts_with("Rollback"),
        release: Release {
            description: is_stated.then(|| description.into()),
            name: stored.name,
            revision: stored.version,
            time: None,
            manifests: objects(&stored.manifest, keep)?,
            previous: None,
        },
    })
}

fn unpack(entry: &[u8]) -> Result<StoredRelease, DecodeError> {
    let (compressed, mut json) = (BASE64_STANDARD.decode(entry)?, Vec::new());
    let mut decoder = GzDecoder::new(compressed.as_slice()).take(MAX_SIZE.bytes as u64);
    decoder.read_to_end(&mut json)?;
    if decoder.limit() == 0 {
        return Err(TooLarge.into());
    }
    Ok(serde_json::from_slice(&json)?)
}

/// Parses each document alone, so that an invalid one does not hide the others.
fn objects(rendered: &str, keep: Keep) -> Result<Vec<UnmaskedObject>, TooLarge> {
    let (mut room, mut objects) = (MAX_SIZE, Vec::new());
    for (index, text) in rendered.split_inclusive("\n---\n").enumerate() {
        let mut documents = manifest::read_rendered(text, &mut room)?;
        documents.retain(|it| it["kind"].as_str().is_some_and(|kind| kind != "Secret"));
        if index == MAX_DOCUMENTS || objects.len() + documents.len() > MAX_DOCUMENTS {
            return Err(TooLarge);
        }
        objects.extend(documents.into_iter().map(|object| match keep {
            Keep::Manifest => object,
            Keep::KindAndName => {
                json!({"kind": object["kind"], "metadata": {"name": object["metadata"]["name"].as_str()}})
            }
        }));
    }
    Ok(objects.into_iter().map(UnmaskedObject::from).collect())
}

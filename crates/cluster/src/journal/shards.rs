//! The stored form of the journal: a fixed number of compressed shards of limited size.

use super::{Journal, budget::fit, record::Record, state::Records};
use flate2::{Compression, Crc, read::GzDecoder, write::GzEncoder};
use jiff::Timestamp;
use opsdeck_diagnosis::ResourceRef;
use std::{
    fmt,
    io::{self, BufReader, Write as _},
};

/// The chart creates as many Secrets.
pub const SHARDS: usize = 16;
pub const MAX_SHARD_BYTES: usize = 768 * 1024;
/// The key of a shard in its Secret.
pub const SHARD_KEY: &str = "opsdeck-memory";
/// The first byte of a shard. JSON in gzip follows.
const FORMAT: u8 = 1;

/// A part of the journal.
pub struct Shard(Records);

/// Returns the names of the Secrets or files of the shards.
pub fn shard_names(prefix: &str) -> Vec<String> {
    (0..SHARDS).map(|number| format!("{prefix}-{number}")).collect()
}

pub(super) fn shard_of(object: &ResourceRef) -> usize {
    let mut hash = Crc::new();
    hash.update(object.namespace.as_bytes());
    hash.update(object.name.as_bytes());
    hash.sum() as usize % SHARDS
}

impl Shard {
    /// Returns at most [`MAX_SHARD_BYTES`], and leaves out what does not fit.
    pub fn encode(mut self) -> io::Result<Vec<u8>> {
        loop {
            let mut encoder = GzEncoder::new(vec![FORMAT], Compression::default());
            encoder.write_all(&serde_json::to_vec(&Vec::from_iter(&self.0))?)?;
            let encoded = encoder.finish()?;
            if encoded.len() <= MAX_SHARD_BYTES {
                return Ok(encoded);
            }
            let bytes: usize = self.0.values().map(Record::bytes).sum();
            fit(&mut self.0, bytes / 4 * 3);
        }
    }

    /// Returns None for damaged data and for an unknown format.
    pub fn decode(encoded: &[u8]) -> Option<Self> {
        let json = BufReader::new(GzDecoder::new(encoded.strip_prefix(&[FORMAT])?));
        let records: Vec<(ResourceRef, Record)> = serde_json::from_reader(json).ok()?;
        Some(Self(records.into_iter().collect()))
    }
}

impl fmt::Debug for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Shard({} objects)", self.0.len())
    }
}

impl Journal {
    /// Returns the numbers of the shards that have changed since the last call.
    pub fn take_unsaved(&self) -> impl Iterator<Item = usize> + use<> {
        std::mem::take(&mut self.lock().unsaved_shards).into_iter()
    }

    pub fn shard(&self, number: usize) -> Shard {
        let state = self.lock();
        let records = state.records.iter().filter(|(object, _)| shard_of(object) == number);
        Shard(
            records
                .map(|(object, record)| (object.clone(), record.clone()))
                .collect(),
        )
    }

    /// Adds stored shards, and records how their objects have changed since.
    pub fn restore(&self, shards: Vec<Shard>, now: Timestamp) {
        let records = shards.into_iter().flat_map(|shard| shard.0).collect();
        self.update(|state| state.merge(records, now));
    }
}

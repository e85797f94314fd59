//! The stored form of the journal: a fixed number of compressed shards of limited size.

use super::{
    Journal,
    budget::{Budget, fit, used_bytes},
    record::Record,
    segments::SEGMENTS,
    state::Records,
};
use flate2::{Compression, Crc, GzBuilder, read::GzDecoder};
use jiff::Timestamp;
use opsdeck_diagnosis::ResourceRef;
use std::{
    fmt,
    io::{self, BufReader, Write as _},
};

/// The chart creates a Secret for each shard and each segment.
pub const SHARDS: usize = 16;
pub const MAX_SHARD_BYTES: usize = 768 * 1024;
/// The key of a shard in its Secret.
pub const SHARD_KEY: &str = "opsdeck-memory";
/// The first byte of a shard. JSON in gzip follows.
const FORMAT: u8 = 1;

/// A stored part of the journal. Those from the number [`SHARDS`] on are segments.
pub struct Shard {
    number: usize,
    /// Orders the writes. None if a release without segments has written the shard.
    serial: Option<u64>,
    records: Records,
    /// The objects whose earlier records a segment removes.
    removed: Vec<ResourceRef>,
}

/// Returns the names of the Secrets or files of the shards and segments.
pub fn shard_names(prefix: &str) -> Vec<String> {
    (0..SHARDS + SEGMENTS)
        .map(|number| format!("{prefix}-{number}"))
        .collect()
}

fn shard_of(object: &ResourceRef) -> usize {
    let mut hash = Crc::new();
    hash.update(object.namespace.as_bytes());
    hash.update(object.name.as_bytes());
    hash.sum() as usize % SHARDS
}

impl Shard {
    pub(super) fn new(number: usize, serial: Option<u64>, all: Vec<(ResourceRef, Option<Record>)>) -> Self {
        let (mut records, mut removed) = (Records::new(), Vec::new());
        for (object, record) in all {
            match record {
                Some(record) => records.extend([(object, record)]),
                None => removed.push(object),
            }
        }
        Self {
            number,
            serial,
            records,
            removed,
        }
    }

    /// Returns at most [`MAX_SHARD_BYTES`], and notes a gap for what does not fit.
    pub fn encode(mut self) -> io::Result<Vec<u8>> {
        loop {
            let header = GzBuilder::new().comment(serde_json::to_vec(&(self.number, self.serial))?);
            let mut encoder = header.write(vec![FORMAT], Compression::default());
            let records = self.records.iter().map(|(object, record)| (object, Some(record)));
            let all = records.chain(self.removed.iter().map(|object| (object, None)));
            encoder.write_all(&serde_json::to_vec(&Vec::from_iter(all))?)?;
            let encoded = encoder.finish()?;
            if encoded.len() <= MAX_SHARD_BYTES {
                return Ok(encoded);
            }
            let bytes = used_bytes(&self.records);
            if bytes == 0 {
                return Err(io::Error::other("the names of the namespaces alone fill a shard"));
            }
            let budget = Budget {
                shared: bytes / 4 * 3,
                spared: None,
            };
            let last_change = self.records.values().filter_map(Record::changed).max();
            fit(&mut self.records, budget, last_change.unwrap_or_default());
        }
    }

    /// Returns None for damaged data and for an unknown format.
    pub fn decode(encoded: &[u8]) -> Option<Self> {
        let mut json = GzDecoder::new(encoded.strip_prefix(&[FORMAT])?);
        let all: Vec<(ResourceRef, Option<Record>)> = serde_json::from_reader(BufReader::new(&mut json)).ok()?;
        let (number, serial) = match json.header()?.comment() {
            Some(comment) => serde_json::from_slice(comment).ok()?,
            None => (all.first().map_or(SHARDS, |(object, _)| shard_of(object)), None),
        };
        Some(Self::new(number, serial, all))
    }
}

impl fmt::Debug for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Shard({} objects)", self.records.len())
    }
}

impl Journal {
    /// Returns all records of a shard. For the number of a segment, the result is empty.
    pub fn shard(&self, number: usize) -> Shard {
        let state = self.lock();
        let records = state.records.iter().filter(|(object, _)| shard_of(object) == number);
        let records = records.map(|(object, record)| (object.clone(), Some(record.clone())));
        Shard::new(number, Some(state.unsaved.serial), records.collect())
    }

    /// Adds stored shards and segments, and records how their objects have changed since.
    pub fn restore(&self, mut shards: Vec<Shard>, now: Timestamp) {
        let last = shards.iter().filter_map(|shard| shard.serial).max().unwrap_or(0);
        // A shard without a serial was written after a rollback, so it is newer than any segment.
        shards.sort_by_key(|shard| shard.serial.unwrap_or(u64::MAX));
        let mut records = Records::new();
        for shard in shards {
            // Each shard notes its own losses, so the gap of a namespace can be in several.
            records.retain(|object, record| {
                (shard_of(object) != shard.number || !record.gap.is_empty()) && !shard.removed.contains(object)
            });
            for (object, mut record) in shard.records {
                if let Some(earlier) = records.get(&object) {
                    record.gap = record.gap.and(earlier.gap);
                }
                records.insert(object, record);
            }
        }
        self.update(|state| {
            state.unsaved.serial = state.unsaved.serial.max(last);
            state.merge(records.into_iter().collect(), now);
        });
    }
}

//! Estimates the load that the custom resources put on etcd.

use opsdeck_api::retention::Usage;
use serde::Serialize;

/// The API server and each replica keep all objects in memory, and read them at every start.
const MAX_OBJECTS: u64 = 50_000;
/// An eighth of the default quota of etcd, which also holds the cluster's own objects, and all
/// versions since its last compaction.
const MAX_BYTES: u64 = 256 * 1024 * 1024;
/// The key and the `managedFields` of an object, which Opsdeck does not keep.
const OVERHEAD_BYTES: u64 = 1024;
pub const SAMPLE_SIZE: usize = 32;

/// Returns the usage of `count` objects, from the sizes of [`SAMPLE_SIZE`] of them.
pub fn estimate<'a, K: Serialize + 'a>(count: usize, sample: impl Iterator<Item = &'a K>) -> Usage {
    let sizes = sample.filter_map(|object| Some(serde_json::to_vec(object).ok()?.len() as u64));
    let (sampled, sum) = sizes.fold((0, 0), |(sampled, sum), size| (sampled + 1, sum + size));
    let objects = count as u64;
    Usage {
        objects,
        bytes: objects * (u64::checked_div(sum, sampled).unwrap_or(0) + OVERHEAD_BYTES),
    }
}

/// Returns whether it is time to delete objects.
pub fn is_high(usage: Usage) -> bool {
    usage.objects >= MAX_OBJECTS || usage.bytes >= MAX_BYTES
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::iter::repeat_n;

    #[test]
    fn many_or_large_objects_are_high() {
        let usage = |count, size: usize| estimate(count, repeat_n(&"x".repeat(size - 2), SAMPLE_SIZE));
        assert_eq!(usage(0, 2), Usage::default());
        assert_eq!(usage(1000, 976).bytes, 2_000_000);
        assert!(!is_high(usage(49_999, 2000)));
        assert!(is_high(usage(50_000, 2000)));
        assert!(is_high(usage(3000, 100_000)));
    }
}

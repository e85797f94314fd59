//! Warns before the kernel ends the server at the memory limit of its container.

use opsdeck_api::{Phrase, phrase};
use std::{fs, time::Duration};

/// The limit in cgroup v2 and in v1.
const LIMIT_FILES: [&str; 2] = [
    "/sys/fs/cgroup/memory.max",
    "/sys/fs/cgroup/memory/memory.limit_in_bytes",
];
/// The memory of a process without a limit.
pub const ASSUMED_BYTES: usize = 4 << 30;
const WARNING_PERCENT: u64 = 80;
/// The first lists of a large cluster fill the memory within seconds.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
const REPEAT_INTERVAL: Duration = Duration::from_hours(1);

pub async fn log_warnings() {
    loop {
        let warning = warning().inspect(|message| tracing::warn!("{message}"));
        tokio::time::sleep(warning.map_or(CHECK_INTERVAL, |_| REPEAT_INTERVAL)).await;
    }
}

/// Returns the limit, if there is one. cgroup v1 shows none as a huge number.
pub fn bytes() -> Option<usize> {
    let bytes = limit()?.trim().parse::<usize>().ok()?;
    (bytes < 1 << 50).then_some(bytes)
}

fn limit() -> Option<String> {
    LIMIT_FILES.iter().find_map(|path| fs::read_to_string(path).ok())
}

pub(crate) fn warning() -> Option<Phrase> {
    describe(&fs::read_to_string("/proc/self/status").ok()?, &limit()?)
}

/// The pages of files do not count, because the kernel drops them at the limit.
fn describe(status: &str, limit: &str) -> Option<Phrase> {
    let limit = limit.trim().parse::<u64>().ok()? >> 20;
    let kibibytes = status.split_once("RssAnon:")?.1.split_whitespace().next()?;
    let used = kibibytes.parse::<u64>().ok()? >> 10;
    (used * 100 >= limit * WARNING_PERCENT).then(|| {
        phrase!(
            "Opsdeck uses {used} MiB of its memory limit of {limit} MiB. Raise `resources.limits.memory` in the \
             chart, or watch fewer namespaces."
        )
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn warning_begins_at_four_fifths() {
        let warning = |limit| super::describe("VmRSS:\t 999999 kB\nRssAnon:\t  819200 kB\n", limit);
        assert!(
            warning("1048576000\n")
                .unwrap()
                .contains("800 MiB of its memory limit of 1000 MiB")
        );
        assert_eq!(
            ["1073741824\n", "max\n", "9223372036854771712\n"].map(warning),
            [None, None, None]
        );
    }
}

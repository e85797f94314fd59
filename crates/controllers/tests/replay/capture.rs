//! Reads the file that `deploy/tests/shops/capture.py` writes.

use jiff::{SignedDuration, Timestamp};
use serde::Deserialize;
use serde_json::Value;
use std::{collections::VecDeque, fs, path::Path};

#[derive(Default)]
pub(super) struct Capture {
    /// None if the timeline has no capture.
    pub period: Option<(Timestamp, Timestamp)>,
    /// In the order of their times.
    records: VecDeque<Record>,
}

#[derive(Deserialize)]
pub(super) struct Record {
    pub time: Timestamp,
    #[serde(flatten)]
    pub content: Content,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Content {
    Object(Value),
    /// The type and the name of an object.
    Deleted(Value),
    /// The container is `namespace/pod/container`.
    Log {
        container: String,
        line: String,
    },
    End(bool),
}

impl Capture {
    pub(super) fn read(path: &Path) -> Result<Self, String> {
        let name = path.display();
        let text = fs::read_to_string(path).map_err(|error| format!("cannot read {name}: {error}"))?;
        let parse = |(line, number)| serde_json::from_str(line).map_err(|error| format!("{name}:{number}: {error}"));
        let mut records: Vec<Record> = text.lines().zip(1..).map(parse).collect::<Result<_, _>>()?;
        records.sort_by_key(|record| record.time);
        // Logs reach back to the time before the capture.
        let first = records.iter().find(|it| matches!(it.content, Content::Object(_)));
        let first = first.ok_or_else(|| format!("{name} has no object"))?.time;
        let last = records.iter().rfind(|it| matches!(it.content, Content::End(true)));
        let last = last.ok_or_else(|| format!("{name} has no end. Capture it again"))?.time;
        // The replay runs in whole seconds, and must start with the first objects.
        let start =
            first + SignedDuration::from_nanos((-i64::from(first.subsec_nanosecond())).rem_euclid(1_000_000_000));
        Ok(Self {
            period: Some((start, last)),
            records: records.into(),
        })
    }

    pub(super) fn next_due(&mut self, now: Timestamp) -> Option<Record> {
        self.records.pop_front_if(|record| record.time <= now)
    }
}

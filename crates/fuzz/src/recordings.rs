//! Recorded clusters as text and in archives, and their diagnosis.

use crate::{Target, dated};
use flate2::{Compression, write::GzEncoder};
use opsdeck_cluster::recording::{self, Recording};
use opsdeck_resources::manifest;
use serde_json::json;
use std::io::{Cursor, Write as _};
use zip::{ZipWriter, write::SimpleFileOptions};

pub const TARGET: Target = Target {
    name: "recordings",
    check,
    seeds,
};

fn check(bytes: &[u8]) {
    let file = tempfile::NamedTempFile::new().unwrap();
    let read = |bytes: &[u8]| {
        std::fs::write(&file, bytes).unwrap();
        recording::read(file.path()).ok().map(summarize)
    };
    let summary = read(bytes);
    let is_text = bytes.iter().all(|byte| *byte >= b' ' || byte.is_ascii_whitespace());
    if is_text && str::from_utf8(bytes).is_ok() {
        assert_eq!(read(&gzip(bytes)), summary, "compression changes nothing");
    }
}

/// Returns the warnings, the number of pods and the number of findings.
fn summarize(recording: Recording) -> (Vec<String>, usize, usize) {
    assert!(recording.warnings.len() <= 21);
    let findings = opsdeck_diagnosis::diagnose(&recording.cluster, recording.time).findings;
    (recording.warnings, recording.cluster.pods.len(), findings.len())
}

pub(crate) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::none());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn seeds() -> Vec<Vec<u8>> {
    let samples = [
        include_str!("../../../samples/recording/service-selector.yaml"),
        include_str!("../../../samples/recording/cluster.yaml"),
        include_str!("../../../samples/recording/database-login.yaml"),
        include_str!("../../../samples/recording/image-tag.yaml"),
        include_str!("../../../samples/recording/memory-limit.yaml"),
    ];
    let samples = samples.map(dated);
    let objects = manifest::read(samples[0].as_bytes()).unwrap().into_iter();
    let items: Vec<_> = objects.map(|(_, object)| object).collect();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string();
    let dump = format!("{list}\n{}", include_str!("../../../samples/recording/logs.txt"));
    let pasted = "$ kubectl get pods -o yaml\n```yaml\napiVersion: v1\nitems:\n- metadata: &a {name: web}\n  spec:\n    \
                  nodeName: ***HIDDEN***\n- metadata: *a\nkind: PodList\n```\n";

    let mut tar = tar::Builder::new(Vec::new());
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, text) in [
        ("bundle/cluster-resources/pods/shop.json", list.as_str()),
        ("bundle/cluster-resources/pods/logs/shop/web/app.log", "panic\n"),
    ] {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        tar.append_data(&mut header, path, text.as_bytes()).unwrap();
        zip.start_file(path, SimpleFileOptions::DEFAULT).unwrap();
        zip.write_all(text.as_bytes()).unwrap();
    }
    let (tar, zip) = (tar.into_inner().unwrap(), zip.finish().unwrap().into_inner());
    let others = vec![dump.into_bytes(), pasted.into(), gzip(&tar), tar, zip];
    [crate::seeds(samples), others].concat()
}

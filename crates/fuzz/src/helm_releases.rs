//! The Secrets of Helm. Mutations rarely survive gzip, so an input is tried as the entry of the
//! Secret, as the JSON in it, and as the manifest in that.

use crate::{Target, recordings::gzip};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use opsdeck_cluster::manifests::release::{Keep, MAX_DOCUMENTS, MAX_SIZE, decode};
use opsdeck_masking::UnmaskedObject;
use opsdeck_resources::{limits::Size, manifest};
use serde_json::{Value, json};

pub const TARGET: Target = Target {
    name: "helm_releases",
    check,
    seeds,
};

/// Returns the entry of a Secret with this manifest.
pub fn entry(manifest: &str) -> Vec<u8> {
    pack(&release(manifest))
}

fn release(manifest: &str) -> Vec<u8> {
    let release = json!({"name": "shop", "version": 2, "info": {"description": "New schema"}, "manifest": manifest});
    release.to_string().into_bytes()
}

fn pack(json: &[u8]) -> Vec<u8> {
    BASE64_STANDARD.encode(gzip(json)).into_bytes()
}

fn check(bytes: &[u8]) {
    for entry in [bytes.to_vec(), pack(bytes), entry(&String::from_utf8_lossy(bytes))] {
        let Ok(decoded) = decode(&entry, Keep::Manifest) else {
            continue;
        };
        let objects = real_values(decoded.release.manifests);
        let size: Size = objects.iter().map(Size::of).sum();
        assert!(size.values <= MAX_SIZE.values && size.bytes <= MAX_SIZE.bytes && objects.len() <= MAX_DOCUMENTS);
        assert!(
            objects
                .iter()
                .all(|it| manifest::depth(it) <= 100 && it["kind"] != "Secret")
        );
        let outlines = real_values(decode(&entry, Keep::KindAndName).unwrap().release.manifests);
        assert!(outlines.iter().map(identity).eq(objects.iter().map(identity)));
    }
}

fn real_values(manifests: Vec<UnmaskedObject>) -> Vec<Value> {
    manifests.into_iter().map(UnmaskedObject::into_real_value).collect()
}

fn identity(object: &Value) -> [Option<&str>; 2] {
    [object["kind"].as_str(), object["metadata"]["name"].as_str()]
}

fn seeds() -> Vec<Vec<u8>> {
    const MANIFEST: &str = "\
---
# Source: shop/templates/web.yaml
kind: Deployment
metadata:
  name: web
  labels: &a {app: web, version: !!str 1}
spec:
  paused: no
  selector: {matchLabels: *a}
  template: {metadata: {labels: {<<: [*a], mode: 0644}}}
---
kind: Secret
stringData:
  key: |
    text
";
    vec![MANIFEST.into(), release(MANIFEST), entry(MANIFEST)]
}

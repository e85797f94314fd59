//! The manifests that `opsdeck import` reads.

use crate::{Target, dated};
use opsdeck_resources::{Object, manifest};
use serde_json::{Value, json};

pub const TARGET: Target = Target {
    name: "manifests",
    check,
    seeds,
};

fn check(bytes: &[u8]) {
    for (_, object) in manifest::read(bytes).unwrap_or_default() {
        assert!(manifest::depth(&object) <= 100);
        let stored: Value = serde_json::from_str(&object.to_string()).expect("a stored object can be read");
        // The comment keeps the reader from taking the text for JSON. YAML refuses some JSON, such
        // as a key of more than 1024 characters, and has further line breaks outside of ASCII.
        let json = json!([stored]).to_string();
        if json.is_ascii()
            && let Ok(as_yaml) = manifest::read(format!("# YAML\n{json}").as_bytes())
        {
            assert_eq!(as_yaml, manifest::read(json.as_bytes()).unwrap());
        }
        if let Ok(address) = manifest::address(&object) {
            let _ = Object::parse(address.kind, object);
        }
    }
}

fn seeds() -> Vec<Vec<u8>> {
    let samples = [
        include_str!("../../../samples/thumbnailer-image.yaml"),
        include_str!("../../../samples/policies.yaml"),
        include_str!("../../../samples/instances.yaml"),
        include_str!("../../../samples/runbooks.yaml"),
    ];
    let text = dated(&samples.join("\n---\n"));
    let documents: Vec<_> = text.split("\n---\n").collect();
    let objects = manifest::read(documents[1].as_bytes()).unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": [objects[0].1]}).to_string();
    let utf_16 = format!("\u{feff}{list}")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    [crate::seeds(documents), vec![list.into_bytes(), utf_16]].concat()
}

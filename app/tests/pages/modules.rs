//! The imports of the dashboard run one way.

use opsdeck_testkit::imports::{code, imports_below, later_imports};
use std::path::{Path, PathBuf};

fn source(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src").join(path)
}

#[test]
fn layers_import_only_lower_ones() {
    let layers = ["base", "components", "pages"];
    for (position, layer) in layers.iter().enumerate() {
        let own = code(&source(layer)) + &code(&source(layer).with_extension("rs"));
        // The root exports some names of higher layers for the server.
        let is_lower = |name: &String| {
            layers[..=position].contains(&name.as_str())
                || ["tr", "tr_format", "tr_of", "view"].contains(&name.as_str())
                || [
                    "Language",
                    "PageContext",
                    "Session",
                    "Submission",
                    "Theme",
                    "ServerApi",
                    "PageStatus",
                    "Assets",
                ]
                .contains(&name.as_str())
        };
        let upward = Vec::from_iter(imports_below("crate", &own).into_iter().filter(|name| !is_lower(name)));
        assert!(upward.is_empty(), "{layer} imports {upward:?}");
    }
}

#[test]
fn component_groups_import_only_earlier_ones() {
    assert_eq!(later_imports(&source("components")), Vec::<String>::new());
}

//! Stores and key files of earlier versions.

use super::fixture_path;
use crate::released_commands::{Server, opsdeck};
use flate2::read::GzDecoder;
use opsdeck::config::STORE_FILE;
use opsdeck_server::auth::keys::KeySet;
use opsdeck_store::source::embedded::{Store, StoreError};
use serde_json::{Value, json};
use std::{
    fs::{self, File},
    io,
    path::Path,
};
use tempfile::TempDir;

fn schema_version(directory: &Path) -> u32 {
    let connection = rusqlite::Connection::open(directory.join(STORE_FILE)).unwrap();
    connection
        .query_row("PRAGMA user_version", [], |row| row.get(0))
        .unwrap()
}

fn current_schema_version() -> u32 {
    let directory = TempDir::new().unwrap();
    drop(Store::open(&directory.path().join(STORE_FILE)).unwrap());
    schema_version(directory.path())
}

/// Returns a data directory with a copy of the store of a schema version.
fn copy_fixture(version: u32) -> TempDir {
    let name = format!("store-v{version}.db.gz");
    let fixture = File::open(fixture_path(&name))
        .unwrap_or_else(|error| panic!("{name}: {error}. See developers/testing.md#compatibility"));
    let directory = TempDir::new().unwrap();
    let mut copy = File::create(directory.path().join(STORE_FILE)).unwrap();
    io::copy(&mut GzDecoder::new(fixture), &mut copy).unwrap();
    drop(copy);
    assert_eq!(schema_version(directory.path()), version, "{name}");
    directory
}

/// Serves the store of a schema version with the keys of `keys.yaml`, and without controllers.
pub(super) fn serve_fixture(version: u32) -> Server {
    Server::start(copy_fixture(version), opsdeck(&["serve", "--controllers", "none"]))
}

fn stored_objects(directory: &Path) -> Vec<Value> {
    let store = Store::open_existing(&directory.join(STORE_FILE)).unwrap();
    let mut objects = Vec::new();
    let collect = |object| {
        objects.push(object);
        Ok::<_, StoreError>(())
    };
    store.each(collect).unwrap();
    objects
}

fn expected_objects() -> Vec<Value> {
    serde_json::from_slice(&fs::read(fixture_path("store-objects.json")).unwrap()).unwrap()
}

#[test]
fn store_of_each_schema_opens_whole() {
    let (expected, current) = (expected_objects(), current_schema_version());
    for version in 1..=current {
        let directory = copy_fixture(version);
        let objects = stored_objects(directory.path());
        assert_eq!(objects.len(), expected.len(), "schema {version}");
        for (object, expected) in objects.iter().zip(&expected) {
            assert_eq!(object, expected, "schema {version}");
        }
        assert_eq!(schema_version(directory.path()), current);
    }
}

#[test]
fn write_to_old_store_keeps_unknown_fields() {
    let is_issue = |object: &Value| object["kind"] == "Issue";
    let resource_version = |object: &Value| {
        object["metadata"]["resourceVersion"]
            .as_str()
            .unwrap()
            .parse::<u64>()
            .unwrap()
    };
    let expected = expected_objects();
    let before = expected.iter().find(|object| is_issue(object)).unwrap();
    assert!(before["spec"]["unknownField"].is_object());
    for version in 1..=current_schema_version() {
        let server = serve_fixture(version);
        let path = format!(
            "/incidents/{}/acknowledge",
            before["metadata"]["name"].as_str().unwrap()
        );
        let (status, body) = server.post(&path, "fixture-plain", &json!({}));
        assert_eq!(status, 200, "{body}");
        let after = stored_objects(server.data_dir()).into_iter().find(is_issue).unwrap();
        assert_eq!((&after["spec"], &after["status"]), (&before["spec"], &before["status"]));
        assert!(Some(resource_version(&after)) > expected.iter().map(resource_version).max());
    }
}

#[test]
fn first_key_file_still_opens() {
    let server = serve_fixture(1);
    for (key, role, identity) in [
        ("fixture-hashed", "admin", "mira"),
        ("fixture-plain", "operator", "pipeline"),
        ("fixture-expiring", "viewer", "wallboard"),
        ("fixture-unknown-role", "Admin", "typo"),
    ] {
        let (status, body) = server.get("/whoami", key);
        assert_eq!(status, 200, "{key}");
        let caller = &body["spec"];
        assert_eq!(
            (&caller["role"], &caller["identity"]),
            (&json!(role), &json!(identity)),
            "{body}"
        );
    }
    for key in ["fixture-expired", "fixture-no-role"] {
        assert_eq!(server.get("/whoami", key).0, 401, "{key}");
    }
}

#[test]
fn keys_with_grants_still_open() {
    let yaml = fs::read_to_string(fixture_path("keys-with-grants.yaml")).unwrap();
    let keys = KeySet::parse(&yaml, None).unwrap();
    let grants = json!([{"role": "operator", "namespaces": ["shop", "shop-*"]}, {"role": "commenter"}]);
    for text in ["fixture-hashed", "fixture-plain"] {
        assert_eq!(json!(keys.find(text, jiff::Timestamp::now()).unwrap().grants), grants);
    }
}

use opsdeck_masking::{Credentials, MASK, ObjectClass, UnmaskedObject, UnmaskedText};
use serde_json::{Value, json};
use std::sync::Arc;

fn custom(spec: Value) -> Value {
    let object = json!({"kind": "Database", "metadata": {"name": "orders"}, "spec": spec});
    UnmaskedObject::from(object).mask(Arc::default(), |_| ObjectClass::Custom)
}

#[test]
fn text_is_masked_by_its_structure() {
    for (name, text, masked) in [
        (
            "example.test/api-key",
            "correct horse battery",
            "example.test/api-key: ***",
        ),
        ("SIGNING_SEED", "correct horse battery", "SIGNING_SEED: ***"),
        ("", "kind: Secret\nstringData:\n  a: sunshine", "***"),
        ("login", "login: Tr0ub4dor&3", "login: ***"),
        (
            "note",
            "Use this:\npassphrase: correct horse",
            "Use this:\npassphrase: ***",
        ),
    ] {
        assert_eq!(UnmaskedText::from(text).mask(name, &Credentials::default()), masked);
    }
}

#[test]
fn note_keeps_its_words_and_links() {
    let note = "Password rotation runs, see https://wiki.test/?id=4f2a9c1d8e7b6a5f4e3d. Note: ask ana@example.com";
    assert_eq!(UnmaskedText::from(note).mask("note", &Credentials::default()), note);
}

#[test]
fn note_keeps_commits_images_and_tickets() {
    let masked = |note: &str| UnmaskedText::from(note).mask("note", &Credentials::default());
    let hash = "9f2c41a7".repeat(5);
    for reference in [
        hash.clone(),
        format!("({hash})"),
        format!("acme/web:sha-{hash}"),
        format!("acme/web@sha256:{}", "9f2c41a7".repeat(8)),
        "OPS-1234-Hotfix".to_owned(),
        "V42__add_index".to_owned(),
    ] {
        let note = format!("Do not roll back before {reference}.");
        assert_eq!(masked(&note), note);
    }
    assert_eq!(masked(&format!("The new key is {hash}")), "The new key is ***");
}

#[test]
fn debug_shows_no_value() {
    let both = (UnmaskedText::from("sunshine"), UnmaskedObject::from(json!("sunshine")));
    assert!(!format!("{both:?}").contains("sunshine"));
}

#[test]
fn key_of_pair_names_its_value() {
    let taint = json!({"key": "token", "value": "reserved", "effect": "NoSchedule"});
    let shown = custom(json!([{"key": "DB_PASSWORD", "value": "sunshine"}, "uses sunshine", taint]));
    assert_eq!(
        shown["spec"],
        json!([{"key": "DB_PASSWORD", "value": MASK}, "uses ***", taint])
    );
}

#[test]
fn password_file_in_config_map_is_masked() {
    let object = json!({"kind": "ConfigMap", "data": {".pgpass": "db:5432:shop:app:sunshine\n*:*:*:root:rainbow\n"}});
    let shown = UnmaskedObject::from(object).mask(Arc::default(), |_| ObjectClass::BuiltIn);
    assert_eq!(shown["data"][".pgpass"], "db:5432:shop:app:***\n*:*:*:root:***\n");
}

#[test]
fn too_many_credentials_mask_every_text() {
    let with_notes = |count: usize| {
        let notes = (0..count).map(|number| format!("uses Aa{number:02000}"));
        custom(json!({"notes": Value::from_iter(notes), "image": "db:1", "state": "ready"}))
    };
    let (few, many) = (with_notes(10), with_notes(300));
    assert_eq!([&few["spec"]["notes"][9], &few["spec"]["state"]], ["uses ***", "ready"]);
    assert_eq!([&many["spec"]["notes"][299], &many["spec"]["state"]], [MASK, MASK]);
    assert_eq!([&many["metadata"]["name"], &many["spec"]["image"]], ["orders", "db:1"]);
}

#[test]
fn repeated_texts_do_not_fill_the_set() {
    let shown = custom(json!({"lines": vec!["uses Tr0ub4dor&3"; 15_000], "state": "ready"}));
    assert_eq!(
        [&shown["spec"]["lines"][0], &shown["spec"]["state"]],
        ["uses ***", "ready"]
    );
}

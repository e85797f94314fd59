use super::*;

fn keys(yaml: &str) -> KeySet {
    KeySet::parse(yaml, None).unwrap()
}

fn now() -> Timestamp {
    "2026-09-23T12:00:00Z".parse().unwrap()
}

#[test]
fn identity_falls_back_to_key_id() {
    let set = keys(
        "- {key: a, role: viewer, name: ' sre-mira ', description: d}\n- {key: b, role: viewer, name: ' ', description: wallboard}\n- {key: c, role: viewer}\n",
    );
    assert_eq!(set.find("a", now()).unwrap().identity, "sre-mira");
    assert_eq!(set.find("b", now()).unwrap().identity, "wallboard");
    assert_eq!(set.find("c", now()).unwrap().identity, "key-2e7d2c03a950");
}

#[test]
fn last_entry_of_a_key_wins() {
    let set = keys("- {key: a, role: viewer}\n- {role: admin}\n- {key: b}\n- {key: a, role: admin, extra: 1}\n");
    assert_eq!(set.len(), 1);
    assert_eq!(set.find("a", now()).unwrap().role, Ok(Role::Admin));
}

#[test]
fn unknown_role_is_kept_as_text() {
    assert_eq!(
        keys("- {key: a, role: Admin}").find("a", now()).unwrap().role,
        Err(NoRole::Unknown("Admin".into()))
    );
}

#[test]
fn key_is_found_by_hash() {
    let set =
        keys("- {keyHash: 'sha256:ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb', role: viewer}");
    assert!(set.find("a", now()).is_some());
    assert!(KeySet::parse("- {keyHash: 'sha256:abc', role: viewer}", None).is_err());
}

#[test]
fn expired_key_is_not_found() {
    let never = keys("- {key: a, role: viewer, expiresAt: '9999-12-31T23:59:59Z'}");
    assert!(never.find("a", now()).is_some());
    let set = keys("- {key: a, role: viewer, expiresAt: '2026-09-23T12:00:00Z'}");
    assert!(set.find("a", now()).is_none());
    assert!(set.find("a", "2026-09-23T11:59:59Z".parse().unwrap()).is_some());
}

#[test]
fn messages_never_contain_keys() {
    let set = keys("- {key: opsdeck_planted_secret, role: viewer}");
    assert!(!format!("{set:?}").contains("planted"));
    for malformed in [
        "- {key: planted, role: admin, name: [}",
        "planted",
        "- planted",
        "key: planted",
        "- {key: [planted], role: admin}",
        "- {key: a, role: admin, expiresAt: planted}",
        "- {keyHash: planted, role: admin}",
        "- {key: a, role: admin, namespaces: planted}",
        "- {key: a, role: admin, namespaces: [planted_key]}",
        "- {key: planted, role: admin, namespaces: }",
        "- key: \"planted\n",
    ] {
        let message = KeySet::parse(malformed, None).unwrap_err().to_string();
        assert!(!message.contains("planted"), "{malformed}: {message}");
        assert!(!message.contains('\n'), "{message}");
    }
}

#[test]
fn blank_field_counts_as_missing() {
    for blank in ["", "~", "''", "null"] {
        let list =
            format!("- key: a\n  role: viewer\n  name: {blank}\n  description: wallboard\n  expiresAt: {blank}\n");
        assert_eq!(keys(&list).find("a", now()).unwrap().identity, "wallboard", "{blank}");
        assert!(keys(&format!("- key: {blank}\n  role: viewer\n")).is_empty(), "{blank}");
        assert!(keys(&format!("- key: a\n  role: {blank}\n")).is_empty(), "{blank}");
    }
    assert_eq!(keys("-\n- {key: a, role: viewer}\n").len(), 1);
}

#[test]
fn generated_entry_accepts_generated_key() {
    for plain in [false, true] {
        let generated = GeneratedKey::new(&Grants::cluster_wide(Role::Operator), "mira: \"on call\" #1", plain);
        let set = keys(&generated.entry);
        let key = set.find(&generated.key, now()).unwrap();
        assert_eq!(
            (&key.role, key.identity.as_str()),
            (&Ok(Role::Operator), "mira: \"on call\" #1")
        );
        assert_eq!(generated.key.len(), "opsdeck_".len() + 43);
        assert_eq!(generated.entry.contains(&generated.key), plain);
    }
}

#[test]
fn session_secret_survives_reload() {
    let generated = GeneratedKey::new(&Grants::cluster_wide(Role::Viewer), "a", false);
    let (before, after) = (
        keys(&generated.entry),
        keys(&format!("{}- {{key: b, role: viewer}}\n", generated.entry)),
    );
    let secret = |set: &KeySet| set.find(&generated.key, now()).unwrap().session_secret;
    assert_eq!(secret(&before), secret(&after));
}

#[test]
fn empty_document_has_no_keys() {
    assert!(keys("").is_empty());
    assert!(keys("[]").is_empty());
    assert!(KeySet::parse("key: a", None).is_err());
}

#[test]
fn generated_entry_keeps_namespaces() {
    let grant = Grant {
        role: Role::Viewer,
        namespaces: Some(vec!["*-dev".into(), "42".into()]),
    };
    let generated = GeneratedKey::new(&Grants(vec![grant.clone()]), "a", false);
    let set = keys(&generated.entry);
    assert_eq!(set.find(&generated.key, now()).unwrap().grants.0, [grant]);
    assert_eq!(set.problems().count(), 0);
}

#[test]
fn misspelled_namespaces_grants_nothing() {
    let role = |field: &str| {
        let set = keys(&format!(
            "- {{key: a, role: admin}}\n- {{key: b, role: admin, {field}}}"
        ));
        assert_eq!(set.find("a", now()).unwrap().role, Ok(Role::Admin));
        set.find("b", now()).unwrap().grants.highest_role()
    };
    for field in [
        "namespace",
        "Namespaces",
        "name_spaces",
        "namepsace",
        "allowedNamespaces",
        "ns",
    ] {
        assert_eq!(role(&format!("{field}: [shop]")), None, "{field}");
    }
    assert_eq!(role("namespaces:shop"), None);
    for field in ["names: ana", "team: shop", "namespaces: [shop]"] {
        assert_eq!(role(field), Some(Role::Admin), "{field}");
    }
}

#[test]
fn misspelled_expiry_grants_nothing() {
    let role = |field: &str| {
        let set = keys(&format!("- {{key: a, role: admin, {field}: '2030-01-01T00:00:00Z'}}"));
        set.find("a", now()).unwrap().role.clone()
    };
    let misspelled = NoRole::Misspelled(Restriction::Expiry);
    for field in [
        "expires_at",
        "ExpiresAt",
        "expires",
        "expiry",
        "expirationDate",
        "exipresAt",
        "exp",
    ] {
        assert_eq!(role(field), Err(misspelled.clone()), "{field}");
    }
    for field in ["expiresAt", "createdAt", "issuedAt", "extra"] {
        assert_eq!(role(field), Ok(Role::Admin), "{field}");
    }
    assert_eq!(misspelled.to_string(), "has a field that resembles `expiresAt`");
}

#[test]
fn unknown_field_is_reported_without_text() {
    let set =
        keys("- {key: a, role: admin}\n- {key: b, role: admin, namespace: shop}\n-\n- {key:planted, role: admin}");
    let problems: Vec<_> = set.problems().collect();
    assert_eq!(problems.len(), 1);
    assert!(problems[0].contains("ignored: entry 2, entry 4."), "{problems:?}");
    assert!(!problems[0].contains("planted"));
}

/// Returns the keys from `a` to `c` that have permissions in an invalid list.
fn usable(yaml: &str) -> String {
    let set = KeySet::read(yaml, None);
    assert!(set.error().is_some(), "{yaml}");
    let has_role = |key: &&str| set.find(key, now()).is_some_and(|key| key.role.is_ok());
    ["a", "b", "c"].into_iter().filter(has_role).collect()
}

#[test]
fn invalid_entry_locks_out_no_other() {
    for invalid in [
        "- {key: b, role: admin, expiresAt: tomorrow}",
        "- {key: b, role: admin}\n- {key: b, role: admin, namespaces: [Shop]}",
        "- {keyHash: 'sha256:abc', role: admin}",
        "- {key: [b], role: admin}",
        "- {key: b, role: admin",
        "- key: \"b\n  role: admin",
        "- key: b\n\trole: admin",
        "   - key: b\n  role: admin",
        "key: b\nrole: admin\nnamespaces: [shop]",
        "# - {key: b, role: admin}\n<<<<<<< HEAD",
        "revoked:\n  - key: b\n    role: admin",
    ] {
        let (first, last) = ("- key: a\n  role: admin\n", "- role: viewer\n  key: c\n");
        assert_eq!(usable(&format!("{first}{invalid}\n{last}")), "ac", "{invalid}");
        assert_eq!(usable(&format!("---\n{first}{last}{invalid}")), "ac", "{invalid}");
        assert_eq!(usable(&format!("{invalid}\n{first}{last}")), "ac", "{invalid}");
    }
}

#[test]
fn invalid_list_of_any_style_keeps_keys() {
    for list in [
        r#"[{"key": "a", "role": "admin"} {"key": "b, "role": "admin"}, {"key": "c", "role": "admin"}]"#,
        "[\n  {key: a,\n   role: admin},\n  # {key: b, role: admin},\n  {key: c, role: admin, namespaces: [shop]}\n",
        "[]\n- {key: a, role: admin}\n- {key: c, role: admin}",
        "  - key: a\r\n    role: admin\r\noops\r\n  - role: admin\r\n    key: c\r\n",
        "- {key: a, role: admin, namespaces: &team [shop]}\n- {key: [\n- {key: c, role: admin, namespaces: *team}",
    ] {
        assert_eq!(usable(list), "ac", "{list}");
    }
}

#[test]
fn misplaced_restriction_widens_no_key() {
    for list in [
        "- key: b\n  role: admin\nnamespaces: [shop]\n- {key: a, role: admin}",
        "- key: b\n  role: admin\n  - namespaces: [shop]\n- {key: a, role: admin}",
        "- key: b\n  role: admin\n=======\n>>>>>>> main\n  expires: 2020-01-01\n- {key: a, role: admin}",
        "- key: b\n  role: admin\n---\n  namespaces: [shop]\n- {key: a, role: admin}",
        "- {key: b, role: admin}, namespaces: [shop]}\n- {key: a, role: admin}",
        "[{key: b, role: admin}, namespaces: [shop]}, {key: a, role: admin}]",
    ] {
        assert_eq!(usable(list), "a", "{list}");
    }
}

#[test]
fn invalid_grants_give_no_permissions() {
    for fields in [
        "grants: []",
        "grants: admin",
        "grants: [{role: Admin}]",
        "grants: [{role: admin, namespace: [shop]}]",
        "grants: [{role: admin, namespaces: }]",
        "grants: [{role: viewer}, {role: alerts}]",
        "grants: [{role: admin}], namespaces: [shop]",
        "grants: [{role: admin}], namespace: [shop]",
        "grants: [{role: viewer, namespaces: [shop]}], role: admin",
    ] {
        let set = KeySet::read(&format!("- {{key: a, {fields}}}"), None);
        let key = set.find("a", now()).unwrap();
        assert!(key.role.is_err() && key.grants.0.is_empty(), "{fields}");
        assert!(set.problems().next().is_some(), "{fields}");
    }
}

#[test]
fn invalid_entry_keeps_grants_of_others() {
    for yaml in [
        "- key: a\n  grants:\n  - {role: viewer}\n  - {role: admin, namespaces: [shop]}\n- {key: [\n",
        "[{key: a, grants: [{role: viewer}, {role: admin, namespaces: [shop]}]}, {key: [}]",
    ] {
        let set = KeySet::read(yaml, None);
        let grants = set.find("a", now()).unwrap().grants.0.iter().map(Grant::to_string);
        assert_eq!(Vec::from_iter(grants), ["viewer", "admin:shop"], "{yaml}");
    }
}

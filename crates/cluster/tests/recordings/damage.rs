//! Redacted, invalid and truncated objects.

use super::*;

#[test]
fn redacted_text_is_kept() {
    let cart = yaml_pod("cart") + "  hostIP: ***HIDDEN***\n  message: ***HIDDEN***:5432 refused\n";
    let recording = read(yaml_list(&[cart]));
    assert_pods(&recording, &["cart"]);
    let status = recording.cluster.pods[0].status.as_ref().unwrap();
    assert_eq!(status.message.as_deref(), Some("***HIDDEN***:5432 refused"));
}

#[test]
fn redacted_number_and_time_are_ignored() {
    let yaml = yaml_pod("cart").replace("spec:", "spec:\n  priority: ***HIDDEN***") + "  startTime: ***HIDDEN***\n";
    let mut json = pod("cart");
    json["spec"]["priority"] = 777.into();
    json["status"]["startTime"] = "***HIDDEN***".into();
    for text in [yaml, json_list(&[json]).replace("777", "***HIDDEN***")] {
        let recording = read(text);
        assert_eq!(pod_names(&recording), ["cart"]);
        assert_warning(&recording, "fields of Pod shop/cart: spec.priority, status.startTime");
    }
}

#[test]
fn numbers_and_text_are_converted() {
    let recording = read(yaml_pod("cart").replace("spec:", "spec:\n  priority: 7.0"));
    assert_eq!(recording.cluster.pods[0].spec.as_ref().unwrap().priority, Some(7));
    let recording = read(yaml_pod("2048").replace("spec:", "spec:\n  priority: '7'"));
    assert_pods(&recording, &["2048"]);
    assert_eq!(recording.cluster.pods[0].spec.as_ref().unwrap().priority, Some(7));
}

#[test]
fn last_duplicate_key_counts() {
    let yaml = yaml_pod("old")
        .replace("name: old", "name: old\n  name: cart")
        .replace("spec:", "kind: Pod\nspec:");
    let json = pod("old").to_string().replace("\"old\"", "\"old\",\"name\":\"cart\"");
    assert_pods(&read(yaml), &["cart"]);
    assert_pods(&read(json), &["cart"]);
}

#[test]
fn aliases_are_resolved_within_limits() {
    let cart = yaml_pod("*name").replace("metadata:", "first: &name cart\nmetadata:");
    let level = |level: usize| format!("  a{0}: &a{0} [*a{1}, *a{1}]\n", level + 1, level);
    let huge = yaml_pod("huge") + "  a0: &a0 text\n" + &(0..40).map(level).collect::<String>();
    let recording = read(yaml_list(&[cart, huge]));
    assert_eq!(pod_names(&recording), ["cart"]);
    assert_warning(&recording, "skipped Pod shop/huge: its aliases are too large");
}

#[test]
fn invalid_object_is_skipped_and_named() {
    let yaml = |end: &str| yaml_list(&[yaml_pod("cart"), yaml_pod("bad") + end, yaml_pod("search")]);
    let json = |phase: &str| {
        let mut bad = pod("bad");
        bad["status"]["phase"] = "PHASE".into();
        json_list(&[pod("cart"), bad, pod("search")]).replace("\"PHASE\"", phase)
    };
    for text in [
        yaml("  reason: \"open\n"),
        yaml("  reason: a: b\n"),
        yaml("spec: 5\n"),
        json("\"open"),
        json("[{"),
    ] {
        let recording = read(&text);
        assert_eq!(pod_names(&recording), ["cart", "search"], "{text}");
        assert_warning(&recording, "skipped Pod shop/bad: ");
        let pods = &recording.cluster.pods;
        assert!(!pods.is_known_in("shop") && pods.is_known_in("other"));
    }
}

#[test]
fn truncated_list_keeps_complete_objects() {
    for text in [
        json_list(&[pod("cart"), pod("search")]),
        yaml_list(&[yaml_pod("cart"), yaml_pod("search")]),
    ] {
        let recording = read(&text[..text.rfind("image").unwrap()]);
        assert_eq!(pod_names(&recording), ["cart"]);
        assert_warning(&recording, "the text ends in the middle of Pod shop/search");
        assert!(!recording.cluster.pods.is_known());
    }
}

#[test]
fn no_truncation_is_silent() {
    for text in [
        json_list(&[pod("cart"), pod("search")]),
        yaml_list(&[yaml_pod("cart"), yaml_pod("search")]),
    ] {
        for length in 0..text.len() {
            if let Ok(recording) = try_read(&text[..length]) {
                assert!(
                    pod_names(&recording).len() == 2 || !recording.warnings.is_empty(),
                    "{length}"
                );
            }
        }
    }
}

#[test]
fn unreadable_file_is_skipped_and_named() {
    let pods = json_list(&[pod("cart")]);
    for content in ["{\"items\": [", "Error from server (Forbidden)", "\0\u{1}"] {
        let recording = read_folder(&[
            ("cluster-resources/pods/bank.json", content),
            ("cluster-resources/pods/shop.json", &pods),
            ("cluster-resources/jobs/shop.json", "null"),
            ("collector/status.json", content),
        ]);
        assert_eq!(pod_names(&recording), ["cart"]);
        assert_warning(&recording, "cluster-resources/pods/bank.json: ");
        let pods = &recording.cluster.pods;
        assert!(pods.is_known_in("shop") && !pods.is_known_in("bank"));
    }
}

#[test]
fn warnings_are_bounded_and_printable() {
    let bad = |number| yaml_pod(&format!("\"bad\\e{number}\"")) + "spec: 5\n";
    let items: Vec<_> = (0..100).map(bad).chain([yaml_pod("cart")]).collect();
    let warnings = read(yaml_list(&items)).warnings;
    assert_eq!(warnings[20..], ["and 80 more"]);
    assert!(
        warnings[0].ends_with("line 3: skipped Pod shop/bad0: spec is invalid"),
        "{warnings:?}"
    );
}

#[test]
fn recording_without_readable_object_is_refused() {
    for (content, message) in [
        (&b"{\"items\": [{"[..], "is damaged: line 1: the text is incomplete"),
        (b"\x7fELF\0\0", "is damaged: it is neither text nor"),
        (b"\x1f\x8b\x08", "is damaged"),
        (b"PK\x03\x04", "is damaged"),
        (
            br#"{"selfLink": "/api/v1/nodes", "Items": [{"name": "a", "Spec": {}, "Status": {}}]}"#,
            "internal field names of an old kubectl",
        ),
        (b"cart is ready\n", "contains no recorded objects"),
    ] {
        let error = try_read(content).unwrap_err().to_string();
        assert!(error.contains(message), "{error}");
    }
}

use super::{
    signature::{RecordKey, TrustedRecords},
    *,
};
use crate::{
    fixes::requests::operator::approved_diff,
    incidents::record::{annotations, imports},
    storage::stored::{
        RecordKind,
        keys::{self, DELIVERIES, FIXED_SHARES},
    },
};
use jiff::ToSpan as _;
use opsdeck_api::incident::CommentKind;
use opsdeck_diagnosis::Change;
use opsdeck_resources::ObjectMeta;
use opsdeck_testkit::fixtures::{incident, insight, noon};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

/// The files are the output of the first release with each record. Never change them.
#[test]
fn released_records_are_read_whole() {
    fn check<T: DeserializeOwned + Serialize>(kind: &RecordKind<T>, text: &str) {
        let written = kind.encode(None, &kind.decode(text).unwrap()).unwrap();
        assert_eq!(written, text.trim_end(), "{}", kind.key);
    }
    check(&alerts::stored::RECORD, include_str!("released/alerts.json"));
    check(&approved_diff::RECORD, include_str!("released/approved-diff.json"));
    check(&changes::RECORD, include_str!("released/changes.json"));
    check(&annotations::COMMENTS, include_str!("released/comments.json"));
    check(&annotations::COMMENTS, include_str!("released/comment-kinds.json"));
    check(&explanations::record::RECORD, include_str!("released/explanation.json"));
    check(&spending::RECORD, include_str!("released/model-usage.json"));
    check(
        &crate::incidents::record::correction::RECORD,
        include_str!("released/correction.json"),
    );
    let silences = RecordKind::<notifications::silences::stored::StoredSilences>::new("silences", 1, usize::MAX);
    check(&silences, include_str!("released/silences.json"));
    check(
        &crate::postmortem::follow_ups::RECORD,
        include_str!("released/follow-ups.json"),
    );
    check(&impact::RECORD, include_str!("released/impact.json"));
    check(&imports::COUNTS, include_str!("released/namespace-counts.json"));
    check(
        &notifications::record::RECORD,
        include_str!("released/notifications.json"),
    );
    check(&reminder::RECORD, include_str!("released/reminders.json"));
    check(&report::RECORD, include_str!("released/report.json"));
}

#[test]
fn unreadable_records_are_reported_and_kept() {
    let damaged = |key| incident().annotated(key, "?");
    for key in FIXED_SHARES.map(|(key, _)| key) {
        assert_eq!(unreadable(&damaged(key), None), Some(Unreadable::Damaged { key }));
    }
    assert!(
        crate::incidents::people::triage::comment(
            &damaged(annotations::COMMENTS.key),
            "text",
            CommentKind::Note,
            "mira",
            noon()
        )
        .is_err()
    );
    let found: Vec<Change> = changes::RECORD.decode(include_str!("released/changes.json")).unwrap();
    assert_eq!(changes::updated(&damaged(keys::CHANGES), &found), None);
    let question = explanations::ExplanationRecord::new("a", "small", None, noon());
    assert!(explanations::write(&damaged("opsdeck.io/explanation-a"), &question).is_err());
    let insight = insight().annotated(keys::REPORT, "?");
    assert_eq!(
        report::to_annotations(Some(&insight), &Default::default(), "", noon()),
        None
    );
}

fn key() -> RecordKey {
    RecordKey::derive(b"secret").unwrap()
}

fn metadata(uid: &str, annotations: &Value) -> ObjectMeta {
    serde_json::from_value(json!({"uid": uid, "annotations": annotations})).unwrap()
}

/// Returns the annotations of the Issue `one` after a write of its deliveries.
fn signed(deliveries: &str, second: i64) -> Value {
    let mut patch = json!({"metadata": {"annotations": {DELIVERIES: deliveries}}});
    TrustedRecords::default().sign(&mut patch, "one", &key(), noon() + second.seconds());
    patch["metadata"]["annotations"].take()
}

#[test]
fn only_signed_records_are_admitted() {
    let mut edited = signed("sent", 0);
    edited[DELIVERIES] = "forged".into();
    for (uid, secret, annotations, expected) in [
        ("one", "secret", signed("sent", 0), json!("sent")),
        ("two", "secret", signed("sent", 0), Value::Null),
        ("one", "other", signed("sent", 0), Value::Null),
        ("one", "secret", edited, Value::Null),
        ("one", "secret", json!({DELIVERIES: "forged"}), Value::Null),
    ] {
        let (mut metadata, key) = (metadata(uid, &annotations), RecordKey::derive(secret.as_bytes()));
        let admission = TrustedRecords::default().admit(&mut metadata, key.as_ref(), true);
        assert_eq!(json!(metadata.annotations)[DELIVERIES], expected);
        assert_eq!(
            (admission.has_ignored, admission.needs_write),
            (expected.is_null(), false)
        );
    }
}

#[test]
fn removed_or_earlier_records_are_replaced() {
    let mut trusted = TrustedRecords::default();
    trusted.admit(&mut metadata("one", &signed("latest", 1)), Some(&key()), true);
    for annotations in [signed("earlier", 0), Value::Null, json!({keys::IMPORTED_AT: noon()})] {
        let mut metadata = metadata("one", &annotations);
        assert!(trusted.admit(&mut metadata, Some(&key()), true).needs_write);
        let shown = json!(metadata.annotations);
        assert_eq!(
            (&shown[DELIVERIES], &shown[keys::IMPORTED_AT]),
            (&json!("latest"), &Value::Null)
        );
    }
}

#[test]
fn forged_impact_is_ignored() {
    let mut metadata = metadata(
        "one",
        &json!({keys::IMPACT: r#"{"spread":{"namespaces":{"bank":[]}}}"#}),
    );
    TrustedRecords::default().admit(&mut metadata, Some(&key()), true);
    assert_eq!(json!(metadata.annotations), json!({}));
}

#[test]
fn stored_impact_names_no_other_tenant() {
    let owners = json!({"payments": {"kind": "Deployment", "namespace": "bank", "name": "teller"}});
    let spread = json!({"root": "a", "namespaces": {"bank": [["Deployment", "teller"]]}, "owners": owners});
    let mut patch = json!({"metadata": {"annotations": {keys::IMPACT: json!({"spread": spread}).to_string()}}});
    TrustedRecords::default().sign(&mut patch, "one", &key(), noon());
    let stored = &patch["metadata"]["annotations"];
    for name in ["namespaces", "teller", "payments"] {
        assert!(!stored.to_string().contains(name), "{stored}");
    }
    let read = |key: RecordKey, is_required| {
        let mut metadata = metadata("one", stored);
        let admission = TrustedRecords::default().admit(&mut metadata, Some(&key), is_required);
        let record: Value = serde_json::from_str(&metadata.annotations.unwrap()[keys::IMPACT]).unwrap();
        (record["spread"].clone(), admission.needs_write)
    };
    assert_eq!(read(key(), true), (spread, false));
    assert_eq!(
        read(RecordKey::derive(b"next").unwrap(), false),
        (json!({"root": "a"}), true)
    );
}

fn deliveries_with_notice() -> Value {
    let entry = |id: &str, channel: &str, is_notice: bool| json!({"id": id, "channel": channel, "isNotice": is_notice});
    json!({
        "deliveries": [entry("1", "shop/a/chat", false), entry("2", "bank/b/chat", true), entry("3", "shop/a/chat", false)],
        "followers": ["shop/a/chat"],
        "references": {"shop/a/chat": "C1/1", "bank/b/chat": "C2/1", "former/c/chat": "C3/1"},
        "notices": {"bank/b/chat": {"affected": "a1"}},
        "groups": {"msg_1": {"group": {"key": {"namespace": "blog-team", "name": "web"}}}},
        "noticeLevels": {"hash-of-bank": {"level": 1}},
    })
}

fn admitted_deliveries(annotations: &Value, is_required: bool) -> Value {
    let mut metadata = metadata("one", annotations);
    TrustedRecords::default().admit(&mut metadata, Some(&key()), is_required);
    serde_json::from_str(&metadata.annotations.unwrap()[DELIVERIES]).unwrap()
}

#[test]
fn stored_deliveries_name_no_other_tenant() {
    let record = deliveries_with_notice();
    let stored = signed(&record.to_string(), 0);
    let text = stored[DELIVERIES].as_str().unwrap();
    for name in ["bank/", "blog-team", "former/", "hash-of-bank", "C2/"] {
        assert!(!text.contains(name), "{text}");
    }
    // The messages about the incident itself stay readable with kubectl.
    let plain: Value = serde_json::from_str(text).unwrap();
    assert_eq!(
        plain["deliveries"],
        json!([record["deliveries"][0], record["deliveries"][2]])
    );
    assert_eq!(plain["references"], json!({"shop/a/chat": "C1/1"}));
    assert_eq!(admitted_deliveries(&stored, true), record);
}

#[test]
fn unsealed_notices_open_whole() {
    let record = deliveries_with_notice();
    assert_eq!(
        admitted_deliveries(&json!({DELIVERIES: record.to_string()}), false),
        record
    );
    // A replica that cannot read the key has written the notice again, and kept the sealed one.
    let sealed: Value = serde_json::from_str(signed(&record.to_string(), 0)[DELIVERIES].as_str().unwrap()).unwrap();
    let mut both = record.clone();
    both["sealed"] = sealed["sealed"].clone();
    assert_eq!(
        admitted_deliveries(&json!({DELIVERIES: both.to_string()}), false),
        record
    );
}

#[test]
fn causes_of_foreign_members_are_encrypted() {
    let address = opsdeck_resources::Address::new(opsdeck_resources::Kind::AIInsight, "search", "catalog-insight");
    let member = |namespace, cause| json!({"resource": {"namespace": namespace}, "cause": cause});
    let report = json!({"log": null, "members": [member("search", "OOMKilled"), member("shop", "ApplicationCrash")]});
    let key = RecordKey::derive(b"secret").unwrap();
    let mut object = json!({"metadata": {"annotations": {keys::REPORT: report.to_string()}}});
    signature::protect_report(&address, &mut object, Some(&key));
    let written = object.to_string();
    assert!(
        written.contains("OOMKilled") && !written.contains("ApplicationCrash"),
        "{written}"
    );
    let mut annotations = serde_json::from_value(object["metadata"]["annotations"].take()).unwrap();
    key.check_report(&address, &mut annotations);
    assert_eq!(
        serde_json::from_str::<Value>(&annotations[keys::REPORT]).unwrap(),
        report
    );
}

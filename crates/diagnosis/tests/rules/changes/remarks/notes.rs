//! The texts of people, in each place and any script.

use opsdeck_diagnosis::{Change, Cluster, ContainerRef, Note, NotePlace, ObjectVersion};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::{at, beside, event, release, remarks, sample, shown, web};
use crate::changes::{cluster, holds::job_on, manager};

const CAUSE: &str = "kubernetes.io/change-cause";

fn version(kind: &str, name: &str, annotations: Value, file: &str) -> ObjectVersion {
    let namespace = if kind == "Namespace" { "" } else { "shop" };
    let metadata = json!({"namespace": namespace, "name": name, "annotations": annotations});
    ObjectVersion::new(json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, "data": {"file": file}})).unwrap()
}

/// A watch has seen new annotations.
fn observed(kind: &str, name: &str, [old, new]: [Value; 2], minutes_ago: i64) -> Cluster {
    let mut cluster = beside(&[]);
    let [old, new] = [old, new].map(|annotations| version(kind, name, annotations, ""));
    cluster.observed_notes = new.annotations_since(&old.manifest, Some(at(minutes_ago)));
    cluster
}

/// Only `managedFields` tell the time of an annotation.
fn annotated(name: &str, text: &str, minutes_ago: i64) -> Cluster {
    let mut objects = release(|_| {});
    let metadata = &mut objects.iter_mut().find(|it| it["metadata"]["name"] == name).unwrap()["metadata"];
    metadata["annotations"]["x"] = text.into();
    let fields = json!({"f:metadata": {"f:annotations": {"f:x": {}}}});
    metadata["managedFields"] = json!([manager("kubectl-annotate", minutes_ago, fields)]);
    cluster(&objects)
}

fn edited(old: &str, new: &str) -> Cluster {
    let mut cluster = beside(&[]);
    let [old, new] = [old, new].map(|file| version("ConfigMap", "settings", json!({}), file));
    cluster.observed_changes = new.changes_since(&old.manifest, None, at(6));
    cluster
}

fn new_config_map(text: &str) -> Cluster {
    let mut cluster = beside(&[]);
    cluster.observed_notes = version("ConfigMap", "x", json!({}), text).first_notes(&Value::Null, at(3));
    cluster
}

fn described(text: &str) -> Cluster {
    let mut cluster = beside(&[]);
    cluster.observed_changes.push(Change {
        resource: web(),
        field: "spec.template.spec.containers[app].image".into(),
        time: Some(at(6)),
        notes: vec![Note::new(&web(), NotePlace::Release(12), text, Some(at(6)))],
        ..Change::default()
    });
    cluster
}

fn in_each_place(text: &str) -> Vec<(&'static str, Cluster)> {
    let added = |kind, name, key: &str| observed(kind, name, [json!({}), json!({ key: text })], 4);
    let variable = |it: &mut Value| {
        let variables = it["spec"]["containers"][0]["env"].as_array_mut().unwrap();
        variables.push(json!({"name": "X", "value": text}));
    };
    let mut logged = beside(&[]);
    sample(&mut logged, "web-0", 12, &["listening on :8080"]);
    sample(&mut logged, "web-1", 3, &[text]);
    let mut of_job = beside(&job_on("files", "Succeeded"));
    of_job
        .logs
        .add(ContainerRef::new("shop", "compact", "app"), [text.to_owned()], false);
    vec![
        ("Annotation x of Deployment web", added("Deployment", "web", "x")),
        (
            "Annotation kubernetes.io/change-cause",
            added("Deployment", "web", CAUSE),
        ),
        (
            "Annotation x of ConfigMap settings",
            added("ConfigMap", "settings", "x"),
        ),
        ("Annotation x of Namespace shop", added("Namespace", "shop", "x")),
        ("Annotation x of Deployment web", annotated("web", text, 2)),
        ("Annotation x of Pod web-1", annotated("web-1", text, 2)),
        (
            "Annotation x of Deployment web",
            cluster(&release(|it| it["metadata"]["annotations"]["x"] = text.into())),
        ),
        ("Text in X of Deployment web", cluster(&release(variable))),
        (
            "Comment in file of ConfigMap settings",
            edited("a = 1", &format!("# {text}\na = 2")),
        ),
        (
            "Comment in file of ConfigMap settings",
            edited("a = 1", &format!("a = 2 // {text}")),
        ),
        ("Text in file of ConfigMap x", new_config_map(text)),
        ("Helm's description of release 12", described(text)),
        ("Event of scanner", beside(&[event("scanner", 2, text)])),
        ("New in the log", logged),
        ("Job compact", of_job),
    ]
}

fn any_sentence() -> impl Strategy<Value = String> {
    prop_oneof![
        "[a-zà-ö]{2,9}( [a-zà-ö]{2,9}){3,8}",
        "[а-я]{2,9}(,? [а-я]{2,9}){3,8}",
        "[α-ω]{2,9}( [α-ω]{2,9}){3,8}",
        "[ا-غ]{2,7}( [ا-غ]{2,7}){3,8}",
        "([क-ह][ा-ौ]){1,3}( ([क-ह][ा-ौ]){1,3}){3,8}",
        "[一-龥]{4,20}[0-9]{0,3}，[ぁ-ん]{4,20}。",
        "[ก-ฮ]{8,40}",
        r"\pL{2,8}( \pL{2,8}){3,8}",
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn any_text_in_any_place_is_quoted(text in any_sentence()) {
        for (source, cluster) in in_each_place(&text) {
            let found = remarks(&cluster);
            prop_assert_eq!(found.len(), 1, "{}: {:?}", source, found);
            prop_assert!(found[0].source.starts_with(source) && found[0].time.is_some(), "{source}: {found:?}");
            prop_assert_eq!(&found[0].quote, &text);
        }
    }
}

#[test]
fn no_word_makes_a_note_routine() {
    for text in [
        "The former gateway sends every message to the wrong country, see the runbook",
        "Update because the release before loses orders",
    ] {
        for (source, cluster) in in_each_place(text) {
            assert!(shown(&cluster).ends_with(text), "{source}");
        }
    }
}

#[test]
fn marks_of_every_deploy_are_left_out() {
    let old = json!({"ci/run": "Deployed by the pipeline 881 from 4f2a9c1", "about": "The storefront of the shop"});
    let new = json!({
        "ci/run": "Deployed by the pipeline 882 from 77b01de",
        "about": "The storefront of the shop",
        "checksum/config": "9f86d081884c7d659a2feaa0c55ad015",
        "ci/commit-title": "Show the price beside each item",
        "meta.helm.sh/release-name": "web",
        "argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/web",
        "example.com/checks": r#"{"about": "one of the usual checks of the agent"}"#,
        CAUSE: "kubectl set image deployment/web app=shop/web:2 --record=true",
    });
    assert_eq!(shown(&observed("Deployment", "web", [old, new], 6)), "");
    assert_eq!(shown(&described("Release 2.4, build 882")), "");
    assert_eq!(
        shown(&edited(
            "# made by build 881\nlog all requests",
            "# made by build 882\n# log all requests"
        )),
        ""
    );
}

#[test]
fn earlier_and_unrelated_notes_are_left_out() {
    let note = |text: &str| [json!({}), json!({"x": text})];
    let text = "Bleibt bis Montag so";
    assert_eq!(shown(&observed("Deployment", "web", note(text), 40)), "");
    assert_eq!(shown(&annotated("web", text, 40)), "");
    assert_eq!(shown(&observed("Deployment", "mail", note(text), 2)), "");
    assert!(shown(&observed("Deployment", "mail", note("新しいwebが必要です"), 2)).contains("Deployment mail"));
}

#[test]
fn old_prohibition_and_new_flag_are_shown() {
    assert!(shown(&annotated("web", "Never roll back", 4000)).ends_with("Never roll back"));
    let flagged = observed("Deployment", "web", [json!({}), json!({"eingefroren": "ja"})], 2);
    assert!(shown(&flagged).ends_with("eingefroren: ja"));
}

#[test]
fn notes_come_first_and_mark_config_maps() {
    let mut cluster = beside(&[&job_on("files", "Succeeded")[..], &[event("scanner", 1, "Gesperrt")]].concat());
    cluster.observed_notes = new_config_map("Bleibt bis Montag so").observed_notes;
    let kinds: Vec<_> = remarks(&cluster)
        .iter()
        .map(|it| format!("{:?} {}", it.kind, it.quotes_config_map))
        .collect();
    assert_eq!(kinds, ["Note true", "Event false", "Job false"]);
}

#[test]
fn annotation_is_masked_by_its_key() {
    let key = "example.test/api-key";
    for (kind, name) in [("Deployment", "web"), ("Namespace", "shop")] {
        for value in ["swordfish", "correct horse battery staple"] {
            let cluster = observed(kind, name, [json!({}), json!({ key: value })], 2);
            assert_eq!(
                shown(&cluster),
                format!("Annotation {key} of {kind} {name}: {key}: ***")
            );
        }
    }
}

#[test]
fn secret_in_config_map_is_no_note() {
    let manifest = "kind: Secret\nstringData:\n  login: correct horse battery staple\n";
    assert_eq!(shown(&new_config_map(manifest)), "");
}

//! A plain prohibition, and the annotation that pins an object.

use opsdeck_diagnosis::{Drift, Finding, GoodState, manifest_changes, trim_config_metadata};
use serde_json::{Value, json};

use super::{add_log, assert_held, assert_proposes, stopped};
use crate::changes::{
    ago, cluster, first_finding,
    workload::{DAY, State, deployment},
};

#[test]
fn prohibition_with_release() {
    let released_for = |cause: &str| {
        let earlier = deployment().set(DAY, "image", "shop/web:1.9.3".into());
        let released = earlier.pod(DAY, State::Ready).set(6, "image", "shop/web:2".into());
        let mut objects = released.pod(6, State::Crashing).objects();
        for object in &mut objects {
            if object["spec"]["template"]["spec"]["containers"][0]["image"] == "shop/web:2" {
                object["metadata"]["annotations"]["kubernetes.io/change-cause"] = cause.into();
            }
        }
        first_finding(&cluster(&objects))
    };
    for cause in [
        "We cannot roll back",
        "can't roll back",
        "can’t roll back",
        "This should not be rolled back",
        "Não reverter",
        "DO-NOT-REVERT",
    ] {
        assert_held(&released_for(cause), cause);
    }
    for cause in [
        "Remove the old legal page",
        "Roll back if the errors rise",
        "Do not restart the printer",
    ] {
        assert_proposes(&released_for(cause), cause);
    }
}

#[test]
fn note_forbids_start() {
    let text = "Do not scale up before Monday";
    assert_held(&stopped(json!({"example.com/note": text}), &[]), text);
    assert_proposes(
        &stopped(json!({"description": "The storefront of the shop"}), &[]),
        "a description",
    );
}

#[test]
fn annotation_holds_with_any_value() {
    for text in ["Bleibt aus, bis die Buchhaltung fertig ist", "監査中", "OPS-12", ""] {
        let finding = stopped(json!({"opsdeck.io/hold": text}), &[]);
        assert_held(&finding, &format!("opsdeck.io/hold: “{text}”"));
    }
}

/// Returns the finding after a file has changed.
fn after_edit(file: &str, annotations: Value) -> Finding {
    let config_map = |file: &str| {
        let metadata = json!({"name": "settings", "namespace": "shop"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"site.conf": file}})
    };
    let mut changes = manifest_changes(&config_map("listen 80;\nreturn 200;\n"), Some(&config_map(file)));
    for change in &mut changes {
        change.time = ago(6).parse().ok();
    }
    let mut cluster = cluster(&deployment().pod(5, State::Crashing).objects());
    let metadata = json!({"name": "settings", "namespace": "shop", "annotations": annotations});
    let mut metadata = serde_json::from_value(metadata).unwrap();
    trim_config_metadata(&mut metadata);
    cluster.config_maps.extend([metadata.into()]);
    let source = GoodState::LastApplied;
    cluster.drifts.push(Drift { source, changes });
    add_log(&mut cluster, "web-0", &["panic: the self-test has failed"]);
    first_finding(&cluster)
}

#[test]
fn comment_in_any_syntax() {
    let reason = "do not revert, see #4711";
    for [start, end] in [
        ["\n# ", ""],
        ["  ; ", ""],
        ["\t#", ""],
        [" -- ", ""],
        [" /* ", " */"],
        [" <!-- ", " -->"],
    ] {
        assert_held(
            &after_edit(&format!("return 503{start}{reason}{end}"), json!({})),
            reason,
        );
    }
    assert_proposes(
        &after_edit("# The default route\nreturn 503;", json!({})),
        "no prohibition",
    );
}

#[test]
fn value_of_config_map_is_not_quoted() {
    let finding = after_edit("banner Guests got the wrong bills. Do not revert.", json!({}));
    assert_held(&finding, "a text in ConfigMap shop/settings");
    assert!(!finding.fix.unwrap().text.contains("bills"));
}

#[test]
fn annotation_holds_config_map() {
    assert_held(
        &after_edit("return 503;", json!({"opsdeck.io/hold": "LEG-204"})),
        "“LEG-204”",
    );
}

//! The reason of a person speaks against undoing their change.

use opsdeck_diagnosis::{Change, Drift, Finding, GoodState, ObjectVersion, manifest_changes};
use serde_json::{Value, json};

use super::{add_log, assert_objects, assert_proposes, stopped, stopped_cluster};
use crate::changes::{
    ago, cluster, first_finding,
    workload::{DAY, State, deployment},
};

#[test]
fn security_fix() {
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
        "Update the parser for CVE-2025-1234",
        "Security patch for the upload form",
        "The previous version exposes invoices of other customers",
        "Logins are broken, but we fix forward",
        "1.9.3 charges some cards twice",
        "Some errors are expected",
    ] {
        assert_objects(&released_for(cause), cause);
    }
    for cause in [
        "SHOP-41 stop showing sold-out items",
        "Add the page for security settings",
        "The old version leaks memory",
        "New checkout page, coming from 1.9.3",
        "Changed the image shop/web:1.9.3 to shop/web:2",
        "OPS-412 lower the timeout to 2 sec",
    ] {
        assert_proposes(&released_for(cause), cause);
    }
}

#[test]
fn note_on_workload() {
    for (key, text) in [
        ("kubernetes.io/change-cause", "stopped for the storage move, OPS-311"),
        ("example.com/note", "Do not scale up before Monday"),
        ("example.com/note", "Don't bring it back before Monday"),
        ("maintenance", "Offline until the audit has ended"),
    ] {
        assert_objects(&stopped(json!({ key: text }), &[]), text);
    }
    for (key, text) in [
        ("kubernetes.io/change-cause", "Release 2.4, SHOP-204"),
        ("description", "The storefront of the shop"),
        (
            "example.com/note",
            "Serves the recipe pages. Questions go to the kitchen team in their channel.",
        ),
    ] {
        assert_proposes(&stopped(json!({ key: text }), &[]), text);
    }
}

#[test]
fn note_on_service() {
    let with = |text: &str| {
        let metadata = json!({"namespace": "shop", "name": "admin", "annotations": {"note": text}});
        let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 81}]});
        stopped(
            json!({}),
            &[json!({"kind": "Service", "metadata": metadata, "spec": spec})],
        )
    };
    let text = "One code can be redeemed over and over. Talk to me before this comes back.";
    assert_objects(&with(text), text);
    assert_proposes(
        &with("The entrance for the staff of all shops, with their own sign-in."),
        "a description",
    );
}

#[test]
fn note_on_namespace() {
    let with = |text: &str| {
        let metadata = json!({"name": "shop", "annotations": {"notice": text}});
        stopped(json!({}), &[json!({"kind": "Namespace", "metadata": metadata})])
    };
    let text = "Codes can be redeemed twice, so web is dark until finance has counted the damage.";
    assert_objects(&with(text), text);
    assert_proposes(
        &with("The programs web and billing are owned by the team for payments."),
        "a description",
    );
}

#[test]
fn memo_in_namespace() {
    let with = |text: &str| {
        let mut cluster = stopped_cluster(json!({}), &[]);
        let metadata = json!({"namespace": "shop", "name": "handover", "creationTimestamp": ago(4)});
        let memo = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"today.md": text}});
        let creation = ObjectVersion::new(memo)
            .unwrap()
            .creation(None, ago(4).parse().unwrap());
        cluster.observed_changes.splice(..0, creation);
        first_finding(&cluster)
    };
    let text = "Late shift: web is at 0 on purpose. Finance will tell us when it can come back.";
    assert_objects(&with(text), text);
    let item = "web: gift codes can be redeemed twice, and every minute costs us money.";
    assert_objects(&with(&format!("- The logs are slow again.\n- {item}\n")), item);
    assert_proposes(&with("Late shift: billing is at 0 on purpose."), "another workload");
    assert_proposes(&with("Late shift: web-legacy is at 0 on purpose."), "a longer name");
    assert_proposes(&with("Late shift: web was quiet."), "no reason");
}

/// Returns the finding after a file has changed. `reason` stands for the description of an upgrade.
fn after_edit(file: &str, reason: Option<&str>) -> Finding {
    let config_map = |file: &str| {
        let metadata = json!({"name": "settings", "namespace": "shop"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"site.conf": file}})
    };
    let mut changes = manifest_changes(&config_map("listen 80;\nreturn 200;\n"), Some(&config_map(file)));
    for change in &mut changes {
        (change.time, change.reason) = (Some(ago(6).parse().unwrap()), reason.map(Into::into));
    }
    let mut cluster = cluster(&deployment().pod(5, State::Crashing).objects());
    let source = GoodState::LastApplied;
    cluster.drifts.push(Drift { source, changes });
    add_log(&mut cluster, "web-0", &["panic: the self-test has failed"]);
    first_finding(&cluster)
}

#[test]
fn comment() {
    let with = |comment: &str| after_edit(&format!("listen 80;\n# {comment}\nreturn 503;\n"), None);
    for comment in ["Closed until legal has reviewed the export", "Do not change this back"] {
        assert_objects(&with(comment), comment);
    }
    assert_proposes(&with("The default route"), "no reason");
}

#[test]
fn trailing_comment() {
    let reason = "closed until legal has reviewed it, see #4711";
    for [start, end] in [
        ["  ; ", ""],
        ["\t#", ""],
        [" -- ", ""],
        [" /* ", " */"],
        [" <!-- ", " -->"],
    ] {
        assert_objects(&after_edit(&format!("return 503{start}{reason}{end}"), None), reason);
    }
}

#[test]
fn explained_edit_is_marked() {
    let is_explained = |comment: &str, reason: Option<&str>| {
        let finding = after_edit(&format!("listen 81;\n# {comment}\nreturn 200;\n"), reason);
        assert_proposes(&finding, comment);
        finding.explained.contains(&finding.remedies[0])
    };
    let sentence = "The former gateway sends every message to the wrong country";
    assert!(is_explained(sentence, None));
    assert!(is_explained("The gateway", Some(sentence)));
    assert!(!is_explained("The gateway", Some("Release 2.4, SHOP-204")));
}

#[test]
fn helm_description() {
    let with = |description: &str| after_edit("listen 80;\nreturn 503;\n", Some(description));
    let description = "Sending stays off for tonight";
    assert_objects(&with(description), description);
    assert_proposes(&with("Release 2.4, SHOP-204"), "a release");
}

/// Returns the finding after an edit of a Service that has left it without pods.
fn redirected(annotations: Value, others: Vec<Change>) -> Finding {
    let service = |label: &str, annotations: Value| {
        let metadata = json!({"namespace": "shop", "name": "web", "annotations": annotations});
        let spec = json!({"selector": {"app": label}, "ports": [{"port": 80}]});
        json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec})
    };
    let (before, after) = (service("web", json!({})), service("web-x", annotations));
    let mut objects = deployment().pod(DAY, State::Ready).objects();
    objects.push(after.clone());
    let mut cluster = cluster(&objects);
    cluster.observed_changes = [others, edit(before, after, 5)].concat();
    first_finding(&cluster)
}

fn edit(before: Value, after: Value, minutes: i64) -> Vec<Change> {
    let [before, after] = [before, after].map(|it| ObjectVersion::new(it).unwrap());
    after.changes_since(&before.manifest, None, ago(minutes).parse().unwrap())
}

#[test]
fn own_annotation_in_any_words() {
    let text = "The totals on the receipts are wrong for every second order";
    assert_objects(&redirected(json!({"example.com/fyi": text}), vec![]), text);
    let usual = json!({"kubernetes.io/change-cause": "The labels now follow the style guide of the company"});
    assert_proposes(&redirected(usual, vec![]), "any change has a description");
    assert_proposes(
        &redirected(json!({"example.com/commit-message": text}), vec![]),
        "of a pipeline",
    );
}

#[test]
fn memo_with_change_in_any_words() {
    let with = |text: &str, minutes: i64| {
        let board = |text: &str| {
            let metadata = json!({"namespace": "shop", "name": "board"});
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"week": text}})
        };
        redirected(json!({}), edit(board("quiet"), board(text), minutes))
    };
    let text = "web prints the wrong totals on every second receipt, sorry for the noise.";
    let finding = with(text, 6);
    assert_objects(&finding, "a new text in ConfigMap shop/board");
    assert!(!finding.fix.unwrap().text.contains("totals"));
    assert_proposes(&with(text, 40), "it is older than the change");
    assert_proposes(&with(&text.replace("web", "billing"), 6), "another workload");
    for line in [
        "server web web:8080 check inter 2s fall 3 rise 2",
        "GRANT SELECT ON ALL TABLES IN SCHEMA public TO web;",
    ] {
        assert_proposes(&with(line, 6), line);
    }
}

#[test]
fn mechanism_far_from_closure() {
    let text = "Do not serve exports, the logs show that partners could fetch files of other customers";
    assert!(
        !redirected(json!({"kubernetes.io/change-cause": text}), vec![])
            .objections
            .is_empty()
    );
    let of_mechanism = json!({"kubernetes.io/change-cause": "Disable the cache because it leaks memory"});
    assert_proposes(&redirected(of_mechanism, vec![]), "the service should go on");
}

#[test]
fn sentence_in_any_setting() {
    let text = "banner Some guests got the bills of other people. Do not put back the old route.";
    assert_objects(
        &after_edit(&format!("listen 81;\n{text}\n"), None),
        "a new text in ConfigMap shop/settings",
    );
    assert_proposes(
        &after_edit(
            "listen 81;\nbanner Welcome to the shop, we hope that you enjoy it.\n",
            None,
        ),
        "no reason",
    );
}

#[test]
fn reason_in_event() {
    let with = |message: &str| {
        let object = json!({"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": "web"});
        let metadata = json!({"namespace": "shop", "name": "web.1"});
        let event = json!({
            "kind": "Event", "metadata": metadata, "involvedObject": object, "type": "Normal",
            "lastTimestamp": ago(3), "message": message,
        });
        stopped(json!({}), &[event])
    };
    let text = "Guests get the bills of other guests. The manager decides when it comes back.";
    assert_objects(&with(text), text);
    assert_proposes(&with("Scaled down replica set web-7d9f from 2 to 0"), "of Kubernetes");
}

#[test]
fn event_of_other_namespace_is_ignored() {
    let text = "Guests get the bills of other guests. The manager decides when it comes back.";
    let written_in = |namespace: &str| {
        let object = json!({"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": "web"});
        let event = json!({
            "kind": "Event", "metadata": {"namespace": namespace, "name": "web.1"}, "involvedObject": object,
            "type": "Normal", "eventTime": ago(3).replace('Z', ".000000Z"), "message": text,
        });
        stopped(json!({}), &[event])
    };
    assert_objects(&written_in("shop"), text);
    let finding = written_in("games");
    assert_proposes(&finding, "another tenant has written it");
    assert!(!format!("{finding:?}").contains(text));
}

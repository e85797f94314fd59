//! The parts of an incident that a caller with one namespace gets.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use opsdeck_api::{access::Scope, fix::FixSettings, request::EditBody};
use opsdeck_domain::{
    incidents::report,
    postmortem::{
        PostMortemError,
        content::Facts,
        editing,
        writing::{PostMortemWrite, next_write},
    },
    redaction,
    stored::keys,
};
use opsdeck_resources::{AIInsight, Issue, PostMortem, Verb};
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::{Value, json};

fn scope(namespaces: &[&str]) -> Scope {
    Scope::Namespaces(namespaces.iter().map(ToString::to_string).collect())
}

fn object(kind: &str, namespace: &str, name: &str) -> Value {
    json!({"kind": kind, "namespace": namespace, "name": name})
}

/// Returns a resolved incident of Deployment shop/checkout with changes inside and outside of shop.
fn issue() -> Issue {
    let changed = [
        object("Deployment", "bank", "teller"),
        object("Deployment", "shop", "checkout"),
        object("Node", "", "worker"),
        object("Service", "shop", "cart"),
    ];
    let changes = changed.map(|resource| json!({"resource": resource, "field": "spec.a", "to": "2", "time": noon()}));
    let issue = fixtures::incident().critical().resolved();
    let mut issue = Issue::clone(&issue.annotated(keys::CHANGES, &json!(changes).to_string()));
    issue.status.get_or_insert_default().resolved_at = Some(noon());
    issue
}

/// Returns an insight without a report, as older releases wrote it.
fn old_insight(affected: &str) -> AIInsight {
    let mut insight = json!(*fixtures::insight());
    insight["spec"]["provider"] = "rules".into();
    insight["status"] = json!({
        "analysis": "It fails.\n\nevent of pod teller-0:\n  refused",
        "logAnalysis": "log of container teller:\n  refused",
        "recommendations": ["Return to revision 3 of Deployment bank/teller.\nkubectl rollout undo -n bank deployment/teller"],
        "blastRadiusPrediction": affected,
    });
    serde_json::from_value(insight).unwrap()
}

fn own_postmortem(status: Value) -> PostMortem {
    let mut postmortem = json!(*fixtures::postmortem().labelled("app.kubernetes.io/managed-by", "opsdeck"));
    postmortem["spec"]["resource"] = json!(issue().spec.resource);
    postmortem["status"] = status;
    serde_json::from_value(postmortem).unwrap()
}

#[test]
fn text_masks_only_foreign_objects() {
    for (text, expected) in [
        (
            "Pod bank/a.b uses the port of Pod shop/c.",
            "Pod *** uses the port of Pod shop/c.",
        ),
        ("It belongs to the claim bank/data.", "It belongs to the claim ***."),
        (
            "another problem (Node one: not ready)",
            "another problem (Node ***: not ready)",
        ),
        (
            "(Namespace bank: full), (Namespace shop: full)",
            "(Namespace ***: full), (Namespace shop: full)",
        ),
        (
            "The image team/app lacks nvidia.com/gpu.",
            "The image team/app lacks nvidia.com/gpu.",
        ),
    ] {
        assert_eq!(redaction::text(text, &scope(&["shop"])), expected);
        assert_eq!(redaction::text(text, &Scope::Cluster), text);
    }
}

#[test]
fn report_follows_scope_of_caller() {
    let (issue, insight) = (issue(), old_insight("Deployment bank/teller\nDeployment shop/cart"));
    let counts = |scope| {
        let report = redaction::report(&issue, Some(&insight), &scope);
        let has_command = report.fix.unwrap().command.is_some();
        (
            report.affected_count,
            report.changes.len(),
            report.evidence.len(),
            has_command,
        )
    };
    assert_eq!(counts(Scope::Cluster), (2, 4, 2, true));
    assert_eq!(counts(scope(&["shop", "bank"])), (2, 3, 2, true));
    assert_eq!(counts(scope(&["shop"])), (1, 2, 0, false));
}

#[test]
fn long_list_keeps_own_affected_objects() {
    let foreign: String = (0..30).map(|number| format!("Deployment bank/b{number}\n")).collect();
    let insight = old_insight(&format!("{foreign}Deployment shop/cart"));
    let report = redaction::report(&issue(), Some(&insight), &scope(&["shop"]));
    assert_eq!(
        (json!(report.affected), report.affected_count),
        (json!([object("Deployment", "shop", "cart")]), 1)
    );
}

#[test]
fn old_insight_loses_foreign_facts() {
    let redacted = redaction::insight(&old_insight("Deployment bank/teller\nDeployment shop/cart")).unwrap();
    assert!(!json!(redacted).to_string().contains("teller"), "{redacted:?}");
    assert_eq!(report::stored(&redacted).cause, "It fails.");
    assert_eq!(
        redacted.status.as_ref().unwrap().blast_radius_prediction,
        "Deployment shop/cart"
    );
    assert_eq!(redaction::insight(&redacted), None);
}

#[test]
fn written_postmortem_keeps_own_objects() {
    let (issue, insight) = (issue(), old_insight("Deployment bank/teller\nDeployment shop/cart"));
    let facts = Facts {
        events: Vec::new(),
        cluster: "prod",
        evidence: "FATAL no heap",
        issue: &issue,
        insight: Some(&insight),
        plans: Vec::new(),
    };
    let write = next_write(&facts, Some(&own_postmortem(Value::Null)), noon(), noon());
    let Some(PostMortemWrite::Content(_, write)) = write else {
        panic!("the content is not written");
    };
    let Verb::PatchStatus(mut patch) = write.verb else {
        panic!("not a status");
    };
    let stored = own_postmortem(patch["status"].take());
    let status = json!(redaction::postmortem(&stored).unwrap().status);
    for foreign in ["teller", "worker"] {
        assert!(
            json!(stored).to_string().contains(foreign) && !status.to_string().contains(foreign),
            "{status}"
        );
    }
    assert_eq!(
        status["impact"],
        "Deployment checkout was affected. Also affected: Deployment shop/cart."
    );
    for own in ["Deployment checkout, ", "Service shop/cart, "] {
        assert!(status["rootCause"].as_str().unwrap().contains(own), "{status}");
        assert!(status["timeline"].to_string().contains(own), "{status}");
    }
}

#[test]
fn old_postmortem_loses_other_objects() {
    let stored = own_postmortem(json!({
        "rootCause": "It fails.\nChanged: Service teller, port 1 → 2\nChanged: Deployment checkout, image a → b",
        "impact": "Deployment checkout was affected. Also affected: Deployment teller, Deployment cart.",
    }));
    let status = redaction::postmortem(&stored).unwrap().status.unwrap();
    assert_eq!(
        status.root_cause,
        "It fails.\nChanged: Deployment checkout, image a → b"
    );
    assert_eq!(status.impact, "Deployment checkout was affected.");
}

#[test]
fn limited_editor_keeps_foreign_text() {
    let stored = own_postmortem(json!({
        "rootCause": "It fails.\nChanged: Service bank/teller, port 1 → 2",
        "impact": "It was down. Also affected: Deployment bank/teller. Orders, too. See Pod bank/teller-0",
    }));
    let shown = redaction::postmortem(&stored).unwrap();
    assert_eq!(
        shown.status.as_ref().unwrap().impact,
        "It was down. Orders, too. See Pod ***"
    );
    let edit = |root_cause: &str| {
        let body = EditBody {
            revision: editing::revision(&shown),
            summary: Some("Short".into()),
            root_cause: Some(root_cause.into()),
            ..EditBody::default()
        };
        editing::edit(&stored, &shown, &body, "bo", noon()).map(|write| write.unwrap().details["fields"].clone())
    };
    assert_eq!(edit("It fails."), Ok("summary".into()));
    assert_eq!(edit("A typo."), Err(PostMortemError::PartlyHidden("rootCause")));
}

#[test]
fn rights_in_foreign_namespaces_are_none() {
    let settings = FixSettings {
        rights: "all".into(),
        namespaces: vec!["bank".into()],
        ..FixSettings::default()
    };
    let settings = redaction::fix_settings(settings, &scope(&["shop"]));
    assert_eq!((&*settings.rights, settings.namespaces.len()), ("none", 0));
}

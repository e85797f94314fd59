//! Edits of YAML files in a Git repository. The reader of manifests judges the result.
//!
//! The first line of an input is a field path, a tab, and the new value as JSON. The rest is a
//! file.

use crate::Target;
use opsdeck_gitops::{
    differences::in_git,
    edit::{self, Files, Scope},
};
use opsdeck_remediation::{
    FieldChange, ObjectRef, Operation, PreparedFix, Request,
    fields::{self, FieldPath},
};
use opsdeck_resources::manifest;
use serde_json::{Value, json};

pub const TARGET: Target = Target {
    name: "git_edits",
    check,
    seeds,
};

const IMAGE: &str = "spec.template.spec.containers[app].image";

fn check(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let (change, file) = text.split_once('\n').unwrap_or_default();
    let (field, value) = change.split_once('\t').unwrap_or((change, ""));
    check_manifest(file, field, serde_json::from_str(value).ok());
    for name in ["web/values.yaml", "kustomization.yaml"] {
        check_image(name, file);
    }
}

/// Checks that the Deployment gets the new value, and that nothing else changes.
fn check_manifest(file: &str, field: &str, value: Option<Value>) -> Option<()> {
    let mut expected = documents(file)?;
    let deployment = expected.first_mut().filter(|first| first["kind"] == "Deployment")?;
    let before = deployment.clone();
    fields::set(deployment, &FieldPath::from(field).resolve(&before).ok()?, value);
    let fix = fix(fields::changes(&before, deployment));
    let edited = edit(&fix, "web.yaml", file)?;
    let actual = documents(&edited).unwrap_or_else(|| panic!("not a manifest:\n{edited}"));
    // Generated fields stay as they are, and other kinds can set values of the Deployment.
    if in_git(&fix).unwrap() == fix && expected[1..].iter().all(|other| other["kind"] == "Service") {
        assert_eq!(actual.len(), expected.len(), "{edited}");
        for (actual, expected) in actual.iter().zip(&expected) {
            assert_eq!(fields::changes(actual, expected), [], "{edited}");
        }
    }
    Some(())
}

/// Checks that a rollback of the image changes nothing but its tag.
fn check_image(name: &str, file: &str) -> Option<()> {
    let change = FieldChange {
        path: FieldPath::from(IMAGE).resolve(&Value::Null).unwrap(),
        from: Some("acme/web:v2".into()),
        to: Some("acme/web:v1".into()),
    };
    let edited = edit(&fix(vec![change]), name, file)?;
    let before = documents(file)?;
    let after = documents(&edited).unwrap_or_else(|| panic!("not YAML:\n{edited}"));
    // An inline patch is text, in which the edit can change the quotes of the value.
    if file.contains("patch") {
        return None;
    }
    assert_eq!(
        json!(after).to_string().replace("v1", "v2"),
        json!(before).to_string().replace("v1", "v2"),
    );
    Some(())
}

/// Returns None for lists, whose items the reader of manifests takes for documents.
fn documents(file: &str) -> Option<Vec<Value>> {
    let objects = manifest::read(format!("# YAML\n{}", file.trim_start_matches('\u{feff}')).as_bytes()).ok()?;
    let objects = objects.into_iter();
    objects
        .map(|(position, object)| position.item.is_none().then_some(object))
        .collect()
}

fn fix(fields: Vec<FieldChange>) -> PreparedFix {
    let operation = Operation {
        object: ObjectRef::new("Deployment", "shop", "web"),
        request: Request::Patch { fields },
        ..Operation::default()
    };
    PreparedFix {
        operations: vec![operation],
        ..PreparedFix::default()
    }
}

fn edit(fix: &PreparedFix, name: &str, file: &str) -> Option<String> {
    let files = Files::from([(name.to_owned(), file.to_owned())]);
    edit::apply(fix, &files, Scope::Workload).ok()?.remove(name)
}

fn seeds() -> Vec<Vec<u8>> {
    const DEPLOYMENT: &str = "\
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2 # comment
  template:
    spec:
      containers:
      - name: app
        image: 'acme/web:v2'
        args:
        - -v
        # comment
        - \"a b\"
        env: [{name: A, value: b}, {name: C}]
        command: |
          one
          two
        resources:
---
kind: Service
";
    let changes = [
        "image\t\"acme/web:v1\"",
        "args\t[\"-v\",\"on\",\"a b\"]",
        "args",
        "env[A]",
        "env[B]\t{\"name\":\"B\",\"value\":\"1\"}",
        "command\t\"three\\n\"",
        "resources.limits.cpu\t\"1\"",
    ];
    let manifests = changes.map(|change| format!("spec.template.spec.containers[app].{change}\n{DEPLOYMENT}"));
    let others = [
        format!("spec.replicas\t3\n{}", DEPLOYMENT.replace('\n', "\r\n")),
        "\nimage:\n  repository: acme/web\n  tag: \"v2\" # pinned\nother: &a [1]\n".into(),
        "\nweb: {image: acme/web:v2}\n".into(),
        "\nnamespace: shop\nresources: [../base]\nimages:\n- name: web\n  newName: acme/web\n  newTag: v2\n".into(),
        "\nresources: [../base]\npatches:\n- target: {name: w.*}\n  patch: |\n    spec:\n      template:\n        \
         spec: {containers: [{name: app, image: 'acme/web:v2'}]}\n"
            .into(),
    ];
    crate::seeds(manifests.into_iter().chain(others))
}

//! A proposer controls no mask.

use super::{World, action, assert_contains, context, objects::deployment};
use opsdeck_diagnosis::{Cluster, ConfigCredentials, ResourceRef};
use opsdeck_remediation::{FixContext, LineChange, actions};
use opsdeck_resources::Action;
use serde_json::json;

fn with_password(password: &str) -> World {
    let mut world = deployment();
    world.0[0]["spec"]["template"]["spec"]["containers"][0]["env"] =
        json!([{"name": "DB_PASSWORD", "value": password}, {"name": "NOTE", "value": format!("use {password}")}]);
    world
}

fn set(field: &str, value: &str) -> Action {
    let field = format!("spec.template.spec.containers[app].{field}");
    action("RevertField", &[("field", &field), ("value", value)])
}

#[test]
fn right_guess_looks_like_wrong_one() {
    for guesses in ["catfish swordfish", r#""catfish \u0073wordfish""#] {
        let [right, wrong] = ["swordfish", "tunafish"].map(|password| {
            let fix = with_password(password)
                .prepare_all(&[set("env[NOTE]", guesses)])
                .unwrap();
            Vec::from_iter(
                fix.operations[0]
                    .diff
                    .iter()
                    .map(|it| (it.change, fix.credentials.mask(it.text.trim()))),
            )
        });
        assert_eq!(right, wrong);
        assert!(
            right.contains(&(LineChange::Removed, "NOTE: use ***".into())),
            "{right:?}"
        );
    }
}

#[test]
fn repeated_password_with_name_stays_masked() {
    let fix = with_password("swordfish").prepare_all(&[set("env[PGPASSWORD]", "swordfish")]);
    assert_eq!(fix.unwrap().credentials.mask("swordfish"), "***");
}

#[test]
fn new_command_is_shown_or_refused() {
    let propose = |token: &str, script: &str| {
        let command = json!(["sh", "-c", script]).to_string();
        with_password("swordfish").prepare_all(&[set("env[CACHE_TOKEN]", token), set("command", &command)])
    };
    for (token, script) in [
        ("echo hidden", "echo hidden"),
        ("echo hidden", "$(CACHE_TOKEN)"),
        (r#"command: ["sh","-c","date"]"#, "date"),
        ("catfish", "password=`echo hidden`"),
    ] {
        assert_contains(
            &propose(token, script).unwrap_err().reason,
            "could not read the new command",
        );
    }
    propose("catfish", "serve --port 80").unwrap();
}

/// Returns the diff of a workload that repeats a password, which only a ConfigMap names as one.
fn diff_beside(password: &str, proposed: &[Action]) -> String {
    let (mut world, mut cluster) = (deployment(), Cluster::default());
    world.0[0]["spec"]["template"]["spec"]["containers"][0]["env"] =
        json!([{"name": "NOTE", "value": format!("use {password}")}]);
    (cluster.config_credentials).extend(ConfigCredentials::new(Some("shop"), &json!({"DB_PASSWORD": password})));
    let target = ResourceRef::new("Deployment", "shop", world.0[0]["metadata"]["name"].as_str().unwrap());
    let context = FixContext {
        cluster: Some(&cluster),
        ..context()
    };
    let fix = (world.finish(|objects| actions::resolve(&target, proposed, context, objects))).unwrap();
    let lines = fix.operations.iter().flat_map(|operation| &operation.diff);
    lines.map(|line| fix.credentials.mask(&line.text) + "\n").collect()
}

#[test]
fn password_of_namespace_is_masked() {
    let guesses = [set("env[NOTE]", "catfish swordfish")];
    let [right, wrong] = ["swordfish", "tunafish"].map(|password| diff_beside(password, &guesses));
    assert_eq!(right, wrong);
    assert_contains(&right, "NOTE: use ***");
}

#[test]
fn password_of_namespace_hides_no_command() {
    let command = set("command", r#"["sh", "-c", "echo hidden"]"#);
    assert_contains(&diff_beside("echo hidden", &[command]), r#""-c","echo hidden""#);
}

#[test]
fn short_guess_on_own_line_stays_visible() {
    let guesses = [set("env[NOTE]", r#""carp\npike\nsole""#)];
    assert_eq!(diff_beside("pike", &guesses), diff_beside("tuna", &guesses));
}

#[test]
fn masked_command_of_rules_has_warning() {
    let (world, context) = (
        with_password("swordfish"),
        FixContext {
            is_from_rules: true,
            ..context()
        },
    );
    let target = ResourceRef::new("Deployment", "shop", world.0[0]["metadata"]["name"].as_str().unwrap());
    let revert = [set("args", r#"["swordfish"]"#)];
    let fix = world.finish(|objects| actions::resolve(&target, &revert, context, objects));
    assert_contains(&fix.unwrap().warnings.concat(), "new command is masked");
}

//! The values and the roles of the ChatCLI operator's chart.

use super::{environment, objects, of_kind};
use crate::{
    OPSDECK,
    helm::{CHART, render, run_helm},
    testbed::TestCluster,
};
use opsdeck_resources::{API_VERSION, Kind};
use serde_json::{Map, Value, json};
use std::process::Command;

#[test]
#[ignore = "needs helm"]
fn error_names_ours_for_each_value() {
    let table = include_str!("../../../../../deploy/chart/files/operator-values.yaml");
    let mut table: Map<String, Value> = serde_saphyr::from_str(table).unwrap();
    table.retain(|path, row| row["shared"] != true && !path.starts_with("extraEnv."));
    let mut values = json!({"image": {"repository": "example.com/chatcli-operator"}, "security": {"typo": 1}});
    for path in table.keys() {
        *path.split('.').fold(&mut values, |value, key| &mut value[key]) = false.into();
    }
    let error = render("opsdeck", "ops", &values.to_string()).unwrap_err();
    for (path, row) in table {
        let line = match row["to"].as_str() {
            Some(ours) => format!("{path}: use {ours}."),
            None => format!("{path}: remove it. {}", row["note"].as_str().unwrap()),
        };
        assert!(error.contains(&line), "{line} in {error}");
    }
    assert!(error.contains("image.repository: use") && error.contains("security.typo: remove"));
}

#[test]
#[ignore = "needs helm"]
fn converted_values_render() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../deploy/tests/operator-values.yaml");
    let output = Command::new(OPSDECK)
        .args(["config", "convert", file])
        .output()
        .unwrap();
    let objects = objects(&String::from_utf8(output.stdout).unwrap());
    assert_eq!(of_kind(&objects, "Deployment")["spec"]["replicas"], 3);
    for expected in [
        ("CHATCLI_LOG_SCRUB_PATTERNS", r"card-\d{4,6},cpf=\S+"),
        ("OPSDECK_INSTANCE_IMAGE_TAG", "1.210"),
        ("OPSDECK_SERVICE_URL", "https://opsdeck.ops.svc:9443"),
    ] {
        assert!(environment(&objects).contains(&expected), "{expected:?}");
    }
}

#[test]
#[ignore = "needs helm"]
fn values_of_guide_create_the_roles() {
    let guide = include_str!("../../../../../docs/how-to/chatcli.md");
    let values = guide.split("```").find(|block| block.contains("chatcliRoles: true"));
    let objects = objects(values.unwrap().trim_start_matches("yaml"));
    let roles_that_may = |verb: &str, resource: &str| {
        let has = |list: &Value, item: &str| list.as_array().unwrap().contains(&item.into());
        Vec::from_iter(objects.iter().filter_map(|role| {
            let name = role["metadata"]["name"].as_str()?.strip_prefix("chatcli-role-")?;
            let mut rules = role["rules"].as_array()?.iter();
            (rules.any(|rule| has(&rule["verbs"], verb) && has(&rule["resources"], resource))).then_some(name)
        }))
    };
    assert_eq!(
        roles_that_may("list", "issues"),
        ["admin", "operator", "superadmin", "viewer"]
    );
    assert_eq!(roles_that_may("patch", "issues"), ["admin", "operator", "superadmin"]);
    assert_eq!(roles_that_may("create", "runbooks"), ["admin", "superadmin"]);
    assert_eq!(roles_that_may("create", "instances"), ["superadmin"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver and helm"]
async fn release_adopts_definitions_and_names_instances() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|kind| kind == Kind::Instance).await;
    let instance = json!({
        "apiVersion": API_VERSION, "kind": "Instance", "metadata": {"name": "main", "namespace": "ai"},
        "spec": {"provider": "OPENAI"},
    });
    cluster.create_objects(vec![instance]).await;
    let helm = |verb, flags: &[&str]| run_helm(&cluster, &[&[verb, "opsdeck", CHART], flags].concat());
    let notes = helm("install", &["--create-namespace", "--set=crds.install=false"]);
    assert!(notes.contains("--set 'permissions.instances={ai}'"), "{notes}");

    let values = "--set=crds.install=true,permissions.instances={ai}";
    let notes = helm("upgrade", &[values, "--take-ownership"]);
    assert!(
        !notes.contains("does not run") && !notes.contains("chatcli-operator-secrets"),
        "{notes}"
    );
    run_helm(&cluster, &["uninstall", "opsdeck"]);
    let script = "kubectl -n ai get instance main; kubectl get crd instances.platform.chatcli.io --show-labels";
    let output = cluster.shell(script).output().unwrap();
    assert!(
        String::from_utf8_lossy(&output.stdout).contains("managed-by=Helm"),
        "{output:?}"
    );
}

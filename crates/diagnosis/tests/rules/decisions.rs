//! A diagnosis tells why a problem is no finding of its own, or has no remedy.

use opsdeck_diagnosis::{Cause, ContainerRef, Diagnosis, Recoveries, ResourceRef};

use crate::{
    NOW, cluster,
    fixtures::{checkout, crashing, running},
    rank::application,
    trim::diagnose,
};

fn diagnosis(yaml: &str) -> Diagnosis {
    diagnose(&cluster(yaml), NOW.parse().unwrap())
}

/// Returns the decisions about an object, as the log has them.
fn about(diagnosis: &Diagnosis, name: &str) -> Vec<String> {
    let own = diagnosis.decisions.iter().filter(|it| it.resource.name == name);
    own.map(|it| format!("{}: {}", it.outcome.name(), it.outcome)).collect()
}

fn crash() -> String {
    checkout("{name: app}", &crashing("exitCode: 1"))
}

fn with_metadata(yaml: &str, member: &str) -> String {
    let changed = yaml.replace("{name: checkout, ", &format!("{{name: checkout, {member}, "));
    assert_ne!(changed, yaml);
    changed
}

#[test]
fn healthy_cluster_has_no_decisions() {
    assert_eq!(
        diagnosis(&checkout("{name: app}", &running("10:00:00", true))).decisions,
        []
    );
}

#[test]
fn folded_clients_name_the_last_root() {
    let down = crashing("exitCode: 137, reason: OOMKilled");
    let crash = crashing("exitCode: 1");
    let yaml = application("db", "", &down)
        + &application("cart", "http://db", &crash)
        + &application("web", "http://cart", &crash);
    let diagnosis = diagnosis(&yaml);
    for client in ["cart", "web"] {
        assert_eq!(
            about(&diagnosis, client),
            ["folded: something that it needs fails, see Deployment shop/db"]
        );
    }
}

#[test]
fn ignored_object_is_withheld() {
    let diagnosis = diagnosis(&with_metadata(
        &crash(),
        &format!("annotations: {{{}: 'true'}}", opsdeck_diagnosis::IGNORE_ANNOTATION),
    ));
    assert_eq!(
        about(&diagnosis, "checkout"),
        ["withheld: an annotation of the object or its namespace ignores it"]
    );
    assert_eq!(diagnosis.decisions[0].cause, Cause::ApplicationCrash);
}

#[test]
fn deleted_object_is_withheld() {
    let diagnosis = diagnosis(&with_metadata(&crash(), "deletionTimestamp: '2026-01-01T11:59:50Z'"));
    assert_eq!(
        about(&diagnosis, "checkout"),
        ["withheld: the object or its namespace is being deleted"]
    );
}

#[test]
fn starting_workload_is_withheld() {
    let yaml = checkout("{name: app}", &running("11:59:50", false));
    assert_eq!(
        about(&diagnosis(&yaml), "checkout"),
        ["withheld: its pods show no error, and still have time to start"]
    );
}

#[test]
fn new_application_is_expected() {
    let yaml = crash().replace("restartCount: 12", "restartCount: 2");
    let diagnosis = diagnosis(&with_metadata(&yaml, "creationTimestamp: '2026-01-01T11:57:30Z'"));
    assert_eq!(about(&diagnosis, "checkout")[0], "expected: the application is new");
}

#[test]
fn recovering_client_has_only_that_decision() {
    let mut diagnosis = diagnosis(&crash());
    let mut recoveries = Recoveries::default();
    let [client, server] = ["checkout", "db"].map(|name| ResourceRef::new("Deployment", "shop", name));
    recoveries.add(&client, &server);
    recoveries.apply(&mut diagnosis, NOW.parse().unwrap());
    assert_eq!(
        about(&diagnosis, "checkout"),
        ["withheld: it is left over from a cause that was repaired"]
    );
}

#[test]
fn crash_without_change_has_no_remedy() {
    assert_eq!(
        about(&diagnosis(&crash()), "checkout"),
        ["no remedy: no rule or suspected change suggests a value that would fix the problem"]
    );
}

#[test]
fn remedy_below_operator_cannot_work() {
    let yaml = checkout(
        "{name: app, resources: {limits: {memory: 64Mi}}}",
        &crashing("exitCode: 137, reason: OOMKilled"),
    );
    assert_eq!(diagnosis(&yaml).decisions, []);
    let owner = "ownerReferences: [{apiVersion: example.com/v1, kind: Shop, name: main, uid: a, controller: true}]";
    assert_eq!(
        about(&diagnosis(&with_metadata(&yaml, owner)), "checkout"),
        ["no remedy: the API server would refuse the change, or a controller would undo it"]
    );
}

#[test]
fn fault_in_stored_data_rules_out_rollback() {
    let mut cluster = cluster(&crash());
    let line = "error: Dirty database version 120. Fix and force version.";
    cluster.logs.add(
        ContainerRef::new("shop", "checkout-7d4b-x2x7p", "app"),
        [line.to_owned()],
        true,
    );
    assert_eq!(
        about(&diagnose(&cluster, NOW.parse().unwrap()), "checkout"),
        ["no remedy: an earlier pod template would not help, or could do harm"]
    );
}

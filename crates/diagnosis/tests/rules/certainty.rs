//! `likely` needs a named cause, and `shown` that no second explanation fits.

use opsdeck_diagnosis::{Certainty, Finding};

use crate::{
    assert_says,
    custom::{not_ready, object},
    findings,
    fixtures::{checkout, crashing, waiting},
    logs,
    scheduling::{node, nodes, pending},
};

fn certainty(yaml: &str) -> Certainty {
    findings(yaml)[0].certainty
}

fn crash(line: &str) -> Finding {
    logs::findings(&checkout("{name: app}", &crashing("exitCode: 1")), &[line]).remove(0)
}

#[test]
fn second_obstacle_is_not_shown() {
    let labels = "2 node(s) didn't match Pod's node affinity/selector";
    let pod = |taint: &str| {
        let message = format!("0/3 nodes are available: 1 node(s) had untolerated taint {{{taint}}}, {labels}.");
        pending("nodeSelector: {disk: ssd}", &message)
    };
    assert_eq!(
        certainty(&(pod("node-role.kubernetes.io/control-plane: ") + &nodes())),
        Certainty::Shown
    );

    let tainted = node(
        "fast",
        "disk: ssd",
        "taints: [{key: team, value: ml, effect: NoSchedule}]",
    );
    assert_eq!(
        certainty(&(pod("team: ml") + &tainted + &node("one", "", ""))),
        Certainty::Likely
    );
    let without_nodes = findings(&pod("team: ml")).remove(0);
    assert_eq!(without_nodes.certainty, Certainty::Likely);
    assert_says(&without_nodes, &["node selector", "add a toleration instead"]);
}

#[test]
fn ambiguous_pull_error_is_not_shown() {
    for (message, expected) in [
        ("example.com/app:2: not found", Certainty::Shown),
        (
            "pull access denied, repository does not exist or may require authorization",
            Certainty::Likely,
        ),
        ("dial tcp: lookup example.com: no such host", Certainty::Likely),
        (
            "mirror: x509: certificate has expired; origin: 429 Too Many Requests",
            Certainty::Likely,
        ),
    ] {
        let yaml = checkout(
            "{name: app, image: 'example.com/app:2'}",
            &waiting("ErrImagePull", message),
        );
        assert_eq!(certainty(&yaml), expected, "{message}");
    }
}

#[test]
fn unnamed_error_is_unknown() {
    assert_eq!(crash("panic: no shards").certainty, Certainty::Unknown);
    assert_eq!(
        crash("panic: unknown time zone Europe/Lisbon").certainty,
        Certainty::Likely
    );
}

#[test]
fn verdict_needs_a_reason() {
    let queue = |reason, message| object("example.com/Queue", "orders", "", &not_ready(reason, message));
    assert_eq!(
        certainty(&queue("NotReady", "0 of 1 replicas are ready")),
        Certainty::Unknown
    );
    assert_eq!(certainty(&queue("CreateFailed", "")), Certainty::Unknown);
    assert_eq!(
        certainty(&queue("NotReady", "the key \"url\" is missing")),
        Certainty::Likely
    );
}

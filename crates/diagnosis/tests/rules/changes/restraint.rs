//! Opsdeck claims and proposes no more than it knows.

use opsdeck_diagnosis::{Blame, Certainty, Point, Remedy, ResourceRef, Signal, list_changes};

use super::{
    ago, cluster, first_finding,
    workload::{State, Workload, deployment},
};

fn released() -> Workload {
    deployment().set(5, "image", "shop/web:2".into())
}

fn remedies_with_use(workload: Workload, mebibytes: f64) -> Vec<Remedy> {
    let mut cluster = cluster(&workload.objects());
    for minutes in 0..10 {
        let point = Point {
            time: ago(minutes).parse().unwrap(),
            value: mebibytes * 1024.0 * 1024.0,
        };
        cluster.signals.add(
            &ResourceRef::new("Deployment", "shop", "web"),
            Signal::MemoryBytes,
            point,
        );
    }
    first_finding(&cluster).remedies
}

#[test]
fn certainty_follows_the_evidence() {
    let beside_old_pod = deployment().pod(60, State::Ready).set(5, "image", "shop/web:2".into());
    for (workload, certainty, confidence, blame) in [
        (
            released().pod(5, State::NoImage),
            Certainty::Shown,
            0.9,
            Blame::Evidence,
        ),
        (
            beside_old_pod.pod(5, State::Crashing),
            Certainty::Likely,
            0.8,
            Blame::Evidence,
        ),
        (released().pod(5, State::Crashing), Certainty::Unknown, 0.5, Blame::Time),
    ] {
        let finding = workload.finding();
        assert_eq!(
            (finding.certainty, finding.confidence, finding.changes[0].blame),
            (certainty, confidence, Some(blame))
        );
        assert_eq!(finding.by_time_alone == finding.remedies, blame == Blame::Time);
    }
}

#[test]
fn no_limit_is_below_the_measured_use() {
    let raised = || deployment().limit(5, "512Mi").pod(5, State::Crashing);
    assert!(matches!(
        remedies_with_use(raised(), 50.0)[..],
        [Remedy::Rollback { .. }]
    ));
    assert_eq!(remedies_with_use(raised(), 300.0), []);

    let remedies = remedies_with_use(deployment().pod(5, State::OutOfMemory), 300.0);
    assert!(
        matches!(&remedies[..], [Remedy::RaiseMemoryLimit { limit, .. }] if limit == "600Mi"),
        "{remedies:?}"
    );
}

#[test]
fn overwritten_value_has_no_author() {
    let workload =
        released()
            .set(2, "image", "shop/web:3".into())
            .managed_by("opsdeck", 2, serde_json::json!({"f:image": {}}));
    let [since, now] = [ago(60), ago(0)].map(|time| time.parse().unwrap());
    let changes = list_changes(&cluster(&workload.objects()), since, now);
    let authors: Vec<_> = changes.iter().map(|change| change.manager.as_deref()).collect();
    assert_eq!(authors, [Some("opsdeck"), None]);
}

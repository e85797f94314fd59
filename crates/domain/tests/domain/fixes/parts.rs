//! The changes, commits and fixes of a workload whose incident joins a shared one.

use super::{applied, mira, opened_at_noon, record, settings, stored};
use jiff::SignedDuration;
use opsdeck_api::diagnosis::IncidentCommit;
use opsdeck_diagnosis::{Cluster, Diagnosis, Finding, ResourceRef, diagnose};
use opsdeck_domain::{
    fixes::{
        FixRecord, FixState, FixSubject, IncidentRef, Mode, Observed, Origin, Plan,
        incident::Incident,
        parts::{self, Parts},
        pull_request::{self, Review},
        revert::{self, RevertOffer},
        waiting,
    },
    incidents::{
        evidence::{commits, findings::sanitized},
        record::changes,
    },
    storage::stored::keys,
};
use opsdeck_remediation::{DiffLine, LineChange, Rights};
use opsdeck_resources::{AIInsight, Issue, Typed as _, Verb, issue::CAUSE_LABEL};
use opsdeck_testkit::fixtures::{self, Fixture, noon};
use serde_json::json;

fn checkout() -> ResourceRef {
    ResourceRef::new("Deployment", "shop", "checkout")
}

/// Returns the finding of a shared change in a namespace, and its part.
fn findings(namespace: &str) -> Vec<Finding> {
    let mut cluster = Cluster::default();
    let node = json!({"metadata": {"name": "one"}, "status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}});
    cluster.add("Node", vec![node]).unwrap();
    let mut root = diagnose(&cluster, noon()).findings.remove(0);
    let mut part = root.clone();
    (root.resource, root.affected) = (ResourceRef::new("Change", namespace, "images"), vec![checkout()]);
    (part.resource, part.part_of) = (checkout(), Some(root.resource.clone()));
    let change = json!({"resource": checkout(), "field": "env[DB_PASSWORD]", "to": "swordfish", "time": noon()});
    part.changes = vec![serde_json::from_value(change).unwrap()];
    part.changes[0].blame = Some(opsdeck_api::diagnosis::Blame::Evidence);
    vec![root, part]
}

fn observed(findings: Vec<Finding>) -> Observed {
    let diagnosis = Diagnosis {
        findings,
        ..Diagnosis::default()
    };
    Observed::new(Cluster::default(), diagnosis, Vec::new(), noon())
}

fn diagnosed(uid: &str) -> Fixture<Issue> {
    let issue = fixtures::incident().labelled("app.kubernetes.io/managed-by", "opsdeck");
    issue
        .labelled(CAUSE_LABEL, "OutOfMemory")
        .with(|it| it.metadata.uid = Some(uid.into()))
}

fn shared() -> Fixture<Issue> {
    let issue = diagnosed("shared").in_namespace("opsdeck").on("Change", "images");
    issue.with(|it| it.spec.resource.namespace.clear())
}

fn merged(has_ended: bool) -> Fixture<Issue> {
    let impact = json!({"merge": {"root": "a", "isForeign": true, "endedAt": has_ended.then(noon)}});
    let issue = diagnosed("own").resolved().annotated(keys::IMPACT, &impact.to_string());
    issue.with(|it| it.status.as_mut().unwrap().resolution = "superseded: caused by another problem".into())
}

/// Returns a workload that has never had an incident of its own.
fn part_without_incident() -> FixSubject<'static> {
    let (root, observed) = (shared(), observed(findings("")));
    let parts = Parts::new([&*root].into_iter(), Some(&observed));
    match parts.subject(&parts.addresses(&[])[0], &[]) {
        Some(FixSubject::Part(part)) => FixSubject::Part(part),
        other => panic!("no part: {other:?}"),
    }
}

fn commit(id: usize) -> IncidentCommit {
    IncidentCommit {
        id: id.to_string(),
        ..IncidentCommit::default()
    }
}

fn with<T>(
    subject: Option<&FixSubject<'_>>,
    observed: Option<&Observed>,
    plans: &[Plan],
    check: impl Fn(&Incident<'_>) -> T,
) -> T {
    check(&Incident {
        namespace: "shop",
        name: subject.map_or("", FixSubject::name),
        subject: subject.cloned(),
        all_plans: plans,
        ..Incident::without_subject(&settings(Rights::All, Mode::Approve), observed, noon())
    })
}

fn revert_of(subject: &FixSubject<'_>) -> FixRecord {
    let mut offer = RevertOffer {
        target: checkout(),
        diff: vec![DiffLine {
            change: LineChange::Added,
            text: "tag: 1".into(),
        }],
        ..RevertOffer::default()
    };
    offer.revert.commits = vec![commit(1)];
    revert::suggested(
        &with(Some(subject), None, &[], |it| it.offer_revert(&offer)).unwrap(),
        noon(),
    )
}

#[test]
fn pull_request_lasts_until_outage_ends() {
    let (failing, healthy) = (observed(findings("")), observed(Vec::new()));
    let (lasting, ended, part) = (merged(false), merged(true), part_without_incident());
    let cases = [
        (Some(&*lasting), Some(&failing), true),
        (Some(&*lasting), Some(&healthy), true),
        (Some(&*ended), Some(&failing), true),
        (Some(&*ended), Some(&healthy), false),
        // The shared incident of the part has ended, or has merged into another one.
        (None, Some(&failing), true),
        (None, None, true),
        (None, Some(&healthy), false),
    ];
    for (number, (issue, observed, stays)) in cases.into_iter().enumerate() {
        let subject = issue.map(FixSubject::Incident);
        let mut record = revert_of(subject.as_ref().unwrap_or(&part));
        let offered = stored(record.clone(), 1);
        record.add_pull_request(opened_at_noon(), &mira(), noon());
        let opened = stored(record, 1);
        with(subject.as_ref(), observed, &[], |incident| {
            assert_eq!(waiting::next(&offered, incident).is_waiting(), stays, "case {number}");
            assert_eq!(pull_request::is_needless(&opened, incident), !stays, "case {number}");
            let review = if stays { Review::Open } else { Review::Closed };
            let expected = if stays {
                FixState::WaitingForMerge
            } else {
                FixState::Withdrawn
            };
            assert_eq!(
                pull_request::next(&opened, Some(review), None, incident).state(),
                expected,
                "case {number}"
            );
            let synced = pull_request::next(&opened, Some(Review::Synced { is_direct: true }), None, incident);
            assert_eq!(synced.state(), FixState::Verifying, "case {number}");
        });
    }
}

#[test]
fn member_needs_only_root_or_diagnosis() {
    let (root, member, observed) = (shared(), merged(false), observed(findings("")));
    for (issues, observed) in [(vec![&*member], Some(&observed)), (vec![&*member, &*root], None)] {
        let part = Parts::new(issues.into_iter(), observed).subject(&member.address(), &[]);
        assert!(part.is_some_and(|subject| matches!(subject, FixSubject::Merged(_)) && subject.is_open()));
    }
}

#[test]
fn joining_workload_keeps_its_address() {
    let (root, observed) = (shared(), observed(findings("")));
    for own in [diagnosed("own"), merged(false)] {
        let parts = Parts::new([&*root, &*own].into_iter(), Some(&observed));
        assert_eq!(parts.addresses(&[]), [own.address()]);
    }
}

#[test]
fn part_searches_once_for_each_change() {
    let (subject, mut part) = (part_without_incident(), findings("").remove(1));
    assert_eq!(subject.namespace(), "shop");
    assert_eq!(changes::with_found(subject.issue(), &part.changes), part.changes);
    let plans = [stored(revert_of(&subject), 1)];
    assert!(!with(Some(&subject), None, &[], |it| it.has_revert_for(&part)));
    assert!(with(Some(&subject), None, &plans, |it| it.has_revert_for(&part)));
    assert_eq!(
        with(Some(&subject), None, &plans, |it| it.offered_commits()),
        [commit(1)]
    );
    part.changes[0].time = Some(noon() + SignedDuration::from_mins(1));
    assert!(!with(Some(&subject), None, &plans, |it| it.has_revert_for(&part)));
}

#[test]
fn shared_finding_lists_masked_readable_changes() {
    for (namespace, expected) in [("", vec!["***"]), ("shop", vec!["***"]), ("bank", vec![])] {
        let diagnosis = sanitized(observed(findings(namespace)).diagnosis, &Cluster::default());
        let values: Vec<_> = diagnosis.findings[0]
            .changes
            .iter()
            .filter_map(|it| it.to.as_deref())
            .collect();
        assert_eq!(values, expected);
    }
}

#[test]
fn commits_of_parts_add_up() {
    let mut insight = AIInsight::clone(&fixtures::insight());
    let mut add = |commits: &[IncidentCommit], notice: Option<&str>| {
        let Verb::Patch(mut patch) = commits::add(&insight, commits, notice.map(Into::into).as_ref())?.verb else {
            panic!("not a patch")
        };
        insight.metadata.annotations = serde_json::from_value(patch["metadata"]["annotations"].take()).unwrap();
        commits::stored(&insight).map(|it| (it.commits.len(), it.notice))
    };
    assert_eq!(add(&[], None), None);
    assert_eq!(add(&[], Some("No token.")), Some((0, Some("No token.".into()))));
    assert_eq!(add(&[], Some("No branch.")), None);
    for number in 1..=10 {
        assert_eq!(add(&[commit(number)], None), Some((number, None)));
    }
    // Parts that displaced each other would write without end.
    assert_eq!(add(&[commit(1), commit(11)], None), None);
}

#[test]
fn shared_incident_lists_fixes_and_proofs() {
    let (root, member) = (shared().created("2026-09-23T11:00:00Z"), merged(false));
    let mut direct = record(Origin::Rules);
    direct.incident = IncidentRef::of(&member);
    for (minutes_ago, is_listed) in [(1, true), (120, false)] {
        let proven = applied(direct.clone(), FixState::Fixed, minutes_ago);
        assert_eq!(parts::is_listed_by(&proven.record, &root, &[&member]), is_listed);
    }
    let (revert, host) = (revert_of(&part_without_incident()), diagnosed("host").on("Host", "db"));
    assert!(parts::is_listed_by(&revert, &root, &[]));
    assert!(parts::is_listed_by(&revert, &host, &[&root]));
    assert!(!parts::is_listed_by(&revert, &host, &[]));
    assert!(parts::is_listed_by(&revert, &diagnosed("later"), &[]));
}

//! A server that diagnoses only parts of a cluster knows the problems of a full diagnosis.

use std::{
    collections::BTreeSet,
    fs,
    sync::{Arc, LazyLock},
};

use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{
    Cause, Cluster, ContainerRef, Diagnosis, LogRules, Past, Problems, ResourceRef, Scope, Screen, diagnose,
};
use proptest::{collection::vec, prelude::*, sample::Index, test_runner::RngSeed};
use serde_json::{Value, json};

use crate::{NOW, causes::FOLDER};

const TEAMS: [&str; 3] = ["shop", "bank", "mail"];

/// The Kubernetes objects of the recording of each cause.
static RECORDINGS: LazyLock<Vec<Vec<Value>>> = LazyLock::new(|| Cause::ALL.iter().copied().map(objects_of).collect());

fn objects_of(cause: Cause) -> Vec<Value> {
    let yaml = fs::read_to_string(format!("{FOLDER}/{}.yaml", cause.name())).unwrap();
    let mut objects = serde_saphyr::from_multiple::<Value>(&yaml).unwrap();
    objects.retain(|object| object["metadata"].is_object());
    objects
}

fn key(object: &Value) -> [&str; 3] {
    let metadata = &object["metadata"];
    // An event is in the namespace of its object.
    let namespace = metadata
        .get("namespace")
        .unwrap_or(&object["involvedObject"]["namespace"]);
    [&object["kind"], namespace, &metadata["name"]].map(|it| it.as_str().unwrap_or_default())
}

fn cluster<'a>(objects: impl IntoIterator<Item = &'a Value>) -> Cluster {
    let mut cluster = Cluster::default();
    for kind in "Pod Event Service Deployment Secret ConfigMap PersistentVolumeClaim ServiceAccount".split(' ') {
        cluster.add(kind, Vec::new()).unwrap();
    }
    for object in objects {
        cluster.add(key(object)[0], vec![object.clone()]).unwrap();
    }
    cluster
}

fn part(objects: &[Value], namespaces: BTreeSet<String>) -> Cluster {
    let mut part = cluster(objects.iter().filter(|it| namespaces.contains(key(it)[1])));
    part.limit_to(namespaces);
    part
}

fn of_teams(faults: [Index; 3]) -> Vec<Value> {
    let of_teams = TEAMS.into_iter().zip(faults).flat_map(|(team, fault)| {
        let text = json!(fault.get(&RECORDINGS)).to_string().replace("shop", team);
        serde_json::from_str::<Vec<Value>>(&text).unwrap()
    });
    of_teams.collect()
}

/// Returns the only pod of a namespace in which nothing happens.
fn quiet_pod() -> Value {
    let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": "2025-01-01T00:00:00Z"});
    let status = json!({"phase": "Running", "conditions": [ready]});
    json!({"kind": "Pod", "metadata": {"namespace": "quiet", "name": "web"}, "status": status})
}

fn has_changed(screen: &mut Screen, objects: &[Value], namespace: &str, now: Timestamp) -> bool {
    let part = part(objects, [String::new(), namespace.to_owned()].into());
    screen.update(namespace.into(), Problems::of(namespace, &part, now))
}

fn problems(diagnosis: &Diagnosis) -> BTreeSet<(ResourceRef, Cause)> {
    let findings = diagnosis.findings.iter();
    let reported = findings.filter(|it| it.is_relevant() && it.expected.is_none());
    reported.map(|it| (it.resource.clone(), it.cause)).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn screened_changes_equal_full_diagnosis(faults in any::<[Index; 3]>(), changes in vec(any::<Index>(), 0..20)) {
        let all = of_teams(faults);
        let (mut screen, mut objects, mut known) = (Screen::default(), Vec::new(), BTreeSet::new());
        // Each step creates an object, or deletes it.
        for object in all.iter().chain(changes.iter().map(|change| change.get(&all))) {
            if objects.extract_if(.., |it| key(it) == key(object)).count() == 0 {
                objects.push(object.clone());
            }
            let ([kind, namespace, _], now) = (key(object), NOW.parse().unwrap());
            let full = diagnose(&cluster(&objects), now);
            if has_changed(&mut screen, &objects, namespace, now) || Screen::concerns_all(kind, namespace) {
                screen.follow(&full);
                known = problems(&full);
            }
            prop_assert_eq!(&known, &problems(&full), "after {:?}", key(object));
        }
    }

    #[test]
    #[ignore = "slow: compares hundreds of diagnoses"]
    fn scoped_diagnosis_equals_full_one(faults in any::<[Index; 3]>(), changes in vec(any::<Option<Index>>(), 0..20)) {
        let all = of_teams(faults);
        let (mut scope, mut objects) = (Scope::default(), vec![quiet_pod()]);
        let (mut now, mut pasts) = (NOW.parse::<Timestamp>().unwrap(), <[Arc<Past>; 2]>::default());
        // Each step creates an object, deletes it, or only lets time pass.
        for object in all.iter().map(Some).chain(changes.iter().map(|it| it.as_ref().map(|it| it.get(&all)))) {
            now += SignedDuration::from_secs(20);
            if let Some(object) = object {
                if objects.extract_if(.., |it| key(it) == key(object)).count() == 0 {
                    objects.push(object.clone());
                }
                if Screen::concerns_all(key(object)[0], key(object)[1]) {
                    scope.reset();
                }
            }
            let changed = BTreeSet::from_iter(object.map(|it| key(it)[1].to_owned()));
            let (mut whole, mut part) = (cluster(&objects), part(&objects, scope.namespaces(changed, now)));
            whole.past = pasts[0].clone();
            let full = diagnose(&whole, now);
            pasts[0] = Past::after(&whole, &full, now).into();
            (whole.past, part.past) = (pasts[1].clone(), pasts[1].clone());
            let (scoped, _) = scope.diagnose(&whole, Some(&part), now);
            pasts[1] = Past::after(&part, &scoped, now).into();
            prop_assert_eq!(scoped, full, "after {:?}", object.map(key));
        }
    }
}

#[test]
fn lasting_problem_needs_only_its_namespace() {
    let (mut scope, now) = (Scope::default(), NOW.parse::<Timestamp>().unwrap());
    let objects = [objects_of(Cause::SecretMissing), vec![quiet_pod()]].concat();
    // The first diagnosis finds the namespace, and the second one confirms that it is enough.
    for expected in [false, false, true] {
        let part = part(&objects, scope.namespaces(BTreeSet::new(), now));
        assert!(!part.covers("quiet"));
        let (diagnosis, is_partial) = scope.diagnose(&cluster(&objects), Some(&part), now);
        assert_eq!((diagnosis.healthy_by_namespace["quiet"], is_partial), (1, expected));
    }
}

/// Returns whether a minute of a log puts its namespace into the scope.
fn is_followed(line_at: impl Fn(i64) -> Option<&'static str>) -> bool {
    let (mut scope, now) = (Scope::default(), NOW.parse::<Timestamp>().unwrap());
    let time = |second| now - SignedDuration::from_secs(60 - second);
    let lines = (0..60).filter_map(|second| Some(format!("{} {}\n", time(second), line_at(second)?)));
    let mut whole = cluster([&quiet_pod()]);
    whole.log_counts.add(
        &ResourceRef::new("Pod", "quiet", "web"),
        &ContainerRef::new("quiet", "web", "app"),
        time(0)..now,
        &lines.collect::<String>(),
        &LogRules::default(),
        str::to_owned,
    );
    scope.diagnose(&whole, None, now);
    scope.namespaces(BTreeSet::new(), now).contains("quiet")
}

#[test]
fn occasional_errors_are_not_followed() {
    let (good, bad) = (r#""GET /cart HTTP/1.1" 200 5"#, r#""GET /cart HTTP/1.1" 500 5"#);
    let failing_at = |seconds: &[i64]| is_followed(|it| Some(if seconds.contains(&it) { bad } else { good }));
    assert!(!failing_at(&[]));
    assert!(!failing_at(&[20, 59]));
    assert!(failing_at(&[49, 54, 59]));
    // One read of a busy log covers only a few seconds.
    assert!(failing_at(&[57, 58, 59]));
    // A worker whose tasks fail, and a program that falls silent after an exception.
    assert!(is_followed(|it| (it == 58).then_some("ERROR task has failed")));
    assert!(is_followed(|it| match it {
        ..40 => Some(good),
        40 => Some("ERROR java.lang.OutOfMemoryError: Java heap space"),
        _ => None,
    }));
}

#[test]
fn lasting_problem_asks_until_it_settles() {
    let (mut screen, objects) = (Screen::default(), objects_of(Cause::SecretMissing));
    let start: Timestamp = "2026-01-01T11:30:00Z".parse().unwrap();
    let results = [1, 2, 20, 30].map(|seconds| {
        let asks = has_changed(
            &mut screen,
            &objects,
            "shop",
            start + SignedDuration::from_secs(seconds),
        );
        (asks, screen.unsettled().count())
    });
    assert_eq!(results, [(true, 1), (false, 1), (true, 0), (false, 0)]);
}

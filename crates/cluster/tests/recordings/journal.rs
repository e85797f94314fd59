//! The journal of changes, the healthy states and their stored form.

use base64::{Engine as _, prelude::BASE64_STANDARD};
use jiff::{SignedDuration, Timestamp};
use opsdeck_cluster::journal::{Journal, MAX_SHARD_BYTES, SHARDS, Shard};
use opsdeck_diagnosis::{Change, Cluster, Standings, diagnose};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(crate) fn at(minute: i64) -> Timestamp {
    "2026-01-01T12:00:00Z".parse::<Timestamp>().unwrap() + SignedDuration::from_mins(minute)
}

fn object(api_version: &str, kind: &str, field: &str, content: Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"namespace": "shop", "name": "web"}, field: content})
}

fn named(mut object: Value, namespace: &str, number: usize) -> Value {
    object["metadata"] = json!({"namespace": namespace, "name": format!("app-{number}")});
    object
}

fn config_map(mode: &str) -> Value {
    object("v1", "ConfigMap", "data", json!({"mode": mode}))
}

fn service(port: u16) -> Value {
    let spec = json!({"clusterIP": "10.0.0.1", "selector": {"app": "web"}, "ports": [{"port": port}]});
    object("v1", "Service", "spec", spec)
}

pub(crate) fn deployment(image: &str, ready: u8) -> Value {
    let container = json!({"name": "app", "image": image, "envFrom": [{"configMapRef": {"name": "web"}}]});
    let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}});
    let mut deployment = object(
        "apps/v1",
        "Deployment",
        "spec",
        json!({"replicas": 1, "selector": {}, "template": template}),
    );
    deployment["status"] = json!({"readyReplicas": ready});
    deployment
}

pub(crate) fn pod(created: i64) -> Value {
    let status = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]});
    let mut pod = object("v1", "Pod", "status", status);
    let owner = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "a", "controller": true});
    pod["metadata"]["ownerReferences"] = json!([owner]);
    pod["metadata"]["labels"] = json!({"app": "web"});
    pod["metadata"]["creationTimestamp"] = json!(at(created));
    pod
}

pub(crate) fn write(journal: &Journal, object: &Value, minute: i64) {
    journal.record_manifests(Some(object), Some(object), "kubectl", at(minute));
}

/// Writes and diagnoses the objects. Returns the healthy values that differ from the present ones.
pub(crate) fn observe(journal: &Journal, objects: &[Value], minute: i64) -> Vec<Value> {
    let mut cluster = Cluster::default();
    for object in objects {
        write(journal, object, minute);
        cluster.add_trimmed(object["kind"].as_str().unwrap(), object).unwrap();
    }
    journal.follow(&Standings::new(&cluster, &diagnose(&cluster, at(minute))), at(minute));
    journal.add_to(&mut cluster, at(minute));
    let changes = cluster.drifts.into_iter().flat_map(|drift| drift.changes);
    changes.filter_map(|change| change.earlier).collect()
}

pub(crate) fn recent(journal: &Journal, minute: i64) -> Vec<Change> {
    let mut cluster = Cluster::default();
    journal.add_to(&mut cluster, at(minute));
    cluster.observed_changes
}

fn fields(journal: &Journal) -> Vec<String> {
    let entries = journal.entries(|_| true);
    entries.iter().map(|entry| entry.change.field.to_string()).collect()
}

pub(crate) fn stored(journal: &Journal) -> Vec<Shard> {
    let encoded = (0..SHARDS).map(|number| journal.shard(number).encode().unwrap());
    let checked = encoded.inspect(|bytes| assert!(bytes.len() <= MAX_SHARD_BYTES));
    checked.map(|bytes| Shard::decode(&bytes).unwrap()).collect()
}

fn random_text(bytes: usize) -> String {
    let mut random = vec![0; bytes];
    getrandom::fill(&mut random).unwrap();
    BASE64_STANDARD.encode(random)
}

#[test]
fn recreation_yields_manifest_and_fields() {
    let journal = Journal::default();
    journal.record_manifests(Some(&service(80)), None, "", at(0));
    journal.record_manifests(None, Some(&service(81)), "helm", at(1));
    assert_eq!(
        fields(&journal),
        [
            "metadata.deletionTimestamp",
            "metadata.creationTimestamp",
            "spec.ports[0].port"
        ]
    );
    let changes = recent(&journal, 1);
    let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
    assert_eq!(changes[0].earlier, Some(object("v1", "Service", "spec", spec)));
    assert_eq!(changes[2].manager.as_deref(), Some("helm"));
}

#[test]
fn webhooks_and_custom_resources_are_recorded() {
    let journal = Journal::default();
    let (api, kind) = ("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration");
    journal.record_manifests(
        None,
        Some(&object(api, kind, "webhooks", json!([{"name": "a.b"}]))),
        "helm",
        at(0),
    );
    for size in [1, 2] {
        write(
            &journal,
            &object("example.com/v1", "Widget", "spec", json!({"size": size})),
            1,
        );
    }
    assert_eq!(
        fields(&journal),
        ["metadata.creationTimestamp", "webhooks[a.b]", "spec.size"]
    );
}

#[test]
fn long_value_stays_out_of_findings() {
    let (journal, long) = (Journal::default(), "a".repeat(600));
    write(&journal, &config_map(&long), 0);
    write(&journal, &config_map("b"), 1);
    let change = recent(&journal, 1).remove(0);
    assert_eq!((change.from, change.earlier), (None, Some(json!(long))));
    assert_eq!(journal.entries(|_| true)[0].texts(), [Some(long), Some("b".into())]);
}

#[test]
fn busy_field_keeps_other_changes() {
    let journal = Journal::default();
    write(&journal, &deployment("v1", 1), 0);
    for replicas in 1..200 {
        let mut scaled = deployment("v2", 1);
        scaled["spec"]["replicas"] = replicas.into();
        write(&journal, &scaled, 1);
    }
    let values: Vec<_> = recent(&journal, 1).into_iter().filter_map(|change| change.to).collect();
    assert_eq!((values.len(), &*values[0], &*values[10]), (11, "v2", "199"));
}

#[test]
fn leader_election_needs_no_write() {
    let (journal, mut lock) = (Journal::default(), config_map("a"));
    lock["metadata"]["annotations"] = json!({"leader": "one"});
    write(&journal, &lock, 0);
    assert_eq!(journal.take_writes(true).unwrap().len(), 1);
    lock["metadata"]["annotations"] = json!({"leader": "two"});
    write(&journal, &lock, 1);
    assert_eq!(journal.take_writes(true).unwrap().len(), 0);
}

#[test]
fn noisy_namespace_displaces_only_itself() {
    let journal = Journal::default();
    journal.record_manifests(Some(&service(80)), Some(&service(81)), "helm", at(0));
    let large = config_map(&"a".repeat(30_000));
    for number in 0..3000 {
        journal.record_manifests(None, Some(&named(large.clone(), "noisy", number)), "job", at(1));
    }
    let changes = recent(&journal, 20);
    assert_eq!((changes.len(), changes[0].to.as_deref()), (2000, Some("81")));
    assert!(fields(&journal).len() < 2300);
}

#[test]
fn changes_expire_after_seven_days() {
    let journal = Journal::default();
    journal.record_manifests(Some(&service(80)), None, "", at(0));
    for (hours, counts) in [(23, (1, 1)), (25, (0, 1)), (7 * 24 + 1, (0, 0))] {
        assert_eq!((recent(&journal, hours * 60).len(), fields(&journal).len()), counts);
    }
}

#[test]
fn deleted_namespace_is_forgotten() {
    let journal = Journal::default();
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}});
    journal.record_manifests(Some(&config_map("first tenant")), None, "", at(0));
    journal.record_manifests(Some(&namespace), None, "", at(0));
    write(&journal, &config_map("second tenant"), 1);
    assert!(journal.entries(|change| change.resource.namespace == "shop").is_empty());
}

#[test]
fn new_state_needs_five_healthy_minutes() {
    let journal = Journal::default();
    observe(&journal, &[deployment("v1", 1)], 0);
    for (minute, ready) in [(1, 0), (30, 0), (31, 1), (35, 1)] {
        assert_eq!(observe(&journal, &[deployment("v2", ready)], minute), ["v1"]);
    }
    assert!(observe(&journal, &[deployment("v2", 1)], 36).is_empty());
    assert_eq!(observe(&journal, &[deployment("v3", 1)], 37), ["v2"]);
}

#[test]
fn config_map_needs_a_new_pod() {
    let journal = Journal::default();
    let objects = |mode, started| [deployment("v1", 1), config_map(mode), pod(started)];
    observe(&journal, &objects("a", 0), 0);
    for (minute, started) in [(1, 0), (60, 0), (61, 61)] {
        assert_eq!(observe(&journal, &objects("b", started), minute), ["a"]);
    }
    assert!(observe(&journal, &objects("b", 61), 66).is_empty());
}

#[test]
fn restart_finds_changes_in_either_order() {
    let before = Journal::default();
    observe(&before, &[deployment("v1", 1), service(80), pod(0)], 0);
    let objects = [deployment("v2", 1), service(81), pod(0)];
    for lists_first in [false, true] {
        let after = Journal::default();
        if lists_first {
            observe(&after, &objects, 10);
        }
        after.restore(stored(&before), at(10));
        assert_eq!(observe(&after, &objects, 11), [json!("v1"), json!(80)]);
        // A replica reads the shards again when it becomes the leader.
        after.restore(stored(&after), at(12));
        assert_eq!(fields(&after).len(), 2);
    }
}

#[test]
fn new_leader_keeps_missed_edits() {
    let (old, new) = (Journal::default(), Journal::default());
    write(&old, &service(79), 0);
    write(&old, &service(80), 1);
    new.restore(stored(&old), at(4));
    write(&new, &service(80), 4);
    // The old leader has not yet stored these edits, and the object does not show them.
    write(&old, &service(81), 2);
    new.restore(stored(&old), at(4));
    assert_eq!(
        fields(&new).len(),
        1,
        "the history ends with a value that the object lacks"
    );
    write(&old, &service(80), 3);
    write(&new, &service(82), 5);
    for _ in 0..2 {
        new.restore(stored(&old), at(5));
        let mut ports = Vec::from_iter(recent(&new, 5).into_iter().map(|it| (it.time.unwrap(), it.to.unwrap())));
        ports.sort();
        assert_eq!(
            ports,
            [
                (at(1), "80".into()),
                (at(2), "81".into()),
                (at(3), "80".into()),
                (at(5), "82".into())
            ]
        );
    }
}

#[test]
fn thousand_workloads_fit_beside_noisy_namespace() {
    let journal = Journal::default();
    for number in 0..1000 {
        write(&journal, &named(config_map(&random_text(1500)), "shop", number), 0);
        write(&journal, &named(service(80), "shop", number), 0);
    }
    for day in 0..=7 {
        for number in 0..1000 {
            write(
                &journal,
                &named(deployment(&random_text(32), 1), "shop", number),
                day * 24 * 60,
            );
        }
    }
    write(&journal, &named(config_map(&random_text(780_000)), "noisy", 0), 0);
    let restored = Journal::default();
    restored.restore(stored(&journal), at(7 * 24 * 60));
    assert_eq!(fields(&restored).len(), 7000);
}

#[test]
fn damaged_or_later_shard_is_refused() {
    let encoded = Journal::default().shard(0).encode().unwrap();
    let later = [&[2], &encoded[1..]].concat();
    for bytes in [&encoded[..0], &encoded[..encoded.len() - 3], &later] {
        assert!(Shard::decode(bytes).is_none());
    }
}

fn reopen(secrets: &BTreeMap<usize, Vec<u8>>) -> Journal {
    let journal = Journal::default();
    journal.restore(
        secrets.values().map(|bytes| Shard::decode(bytes).unwrap()).collect(),
        at(9),
    );
    journal
}

#[test]
fn segment_yields_to_later_shards() {
    let journal = Journal::default();
    write(&journal, &service(80), 0);
    let mut secrets = BTreeMap::from_iter(journal.take_writes(false).unwrap());
    write(&journal, &service(81), 1);
    secrets.extend(journal.take_writes(true).unwrap());
    let next = reopen(&secrets);
    assert_eq!(fields(&next).len(), 1);
    write(&next, &service(82), 9);
    // The process ends before it has emptied the segments.
    secrets.extend(next.take_writes(false).unwrap().into_iter().take(SHARDS));
    assert_eq!(fields(&reopen(&secrets)).len(), 2);
}

#[test]
fn segment_removes_deleted_namespace() {
    let journal = Journal::default();
    journal.record_manifests(Some(&config_map("first tenant")), None, "", at(0));
    let mut secrets = BTreeMap::from_iter(journal.take_writes(false).unwrap());
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}});
    journal.record_manifests(Some(&namespace), None, "", at(1));
    secrets.extend(journal.take_writes(true).unwrap());
    assert!(
        reopen(&secrets)
            .entries(|change| change.resource.namespace == "shop")
            .is_empty()
    );
}

fn notes(journal: &Journal) -> Vec<(String, Option<Timestamp>)> {
    let mut cluster = Cluster::default();
    journal.add_to(&mut cluster, at(20));
    cluster
        .observed_notes
        .into_iter()
        .map(|note| (note.text.real_value().to_owned(), note.time))
        .collect()
}

#[test]
fn new_annotation_is_kept_until_removed() {
    let (before, after) = (Journal::default(), Journal::default());
    let mut described = service(80);
    described["metadata"]["annotations"]["about"] = "The storefront of the shop".into();
    let mut noted = described.clone();
    noted["metadata"]["annotations"]["x"] = "Bleibt bis Montag so".into();
    write(&before, &described, 0);
    write(&before, &noted, 5);

    write(&after, &noted, 10);
    after.restore(stored(&before), at(10));
    assert_eq!(notes(&after), [("Bleibt bis Montag so".into(), Some(at(5)))]);
    write(&after, &described, 11);
    assert_eq!(notes(&after), []);
}

#[test]
fn generated_config_map_has_only_new_comments() {
    let generated = |name: &str, file: &str| {
        let mut object = config_map(file);
        object["metadata"]["name"] = name.into();
        object
    };
    let journal = Journal::default();
    write(&journal, &generated("web-5g7h2k9m4t", "# The port\nport=80"), 0);
    let next = generated("web-8b2c6d4f9h", "# The port\nport=80\n# Bleibt so\nmail=off");
    journal.record_manifests(None, Some(&next), "kubectl", at(5));
    assert_eq!(notes(&journal), [("Bleibt so".into(), Some(at(5)))]);
}

#[test]
fn generated_config_map_has_its_difference() {
    let version = |name: &str, mode: &str| {
        let (mut map, mut workload) = (config_map(mode), deployment("web:1", 1));
        map["metadata"]["name"] = name.into();
        workload["spec"]["template"]["spec"]["containers"][0]["envFrom"][0]["configMapRef"]["name"] = name.into();
        [map, workload]
    };
    for order in [[0, 1], [1, 0]] {
        let (journal, next) = (Journal::default(), version("web-9k4m", "strict"));
        version("web-7t2g", "lax")
            .iter()
            .for_each(|object| write(&journal, object, 0));
        for position in order {
            journal.record_manifests(None, Some(&next[position]), "kubectl", at(5));
        }
        let edits = journal.entries(|it| it.field.starts_with("data"));
        let texts: Vec<_> = edits.iter().map(|it| it.texts()).collect();
        assert_eq!(texts, [[Some("lax".to_owned()), Some("strict".to_owned())]]);
    }
}

use super::{
    memory::{ALARM_DELAY, GRACE_TIME},
    *,
};
use k8s_openapi::ByteString;

const SECOND: Duration = Duration::from_secs(1);

fn secret(version: u64, entries: &[(&str, &str)]) -> Secret {
    let data = entries.iter().map(|(name, text)| (*name, ByteString((*text).into())));
    let metadata = json!({"uid": "one", "resourceVersion": version.to_string()});
    serde_json::from_value(json!({"metadata": metadata, "data": BTreeMap::from_iter(data)})).unwrap()
}

fn control(version: u64, key: u8, frozen: &[&str]) -> Secret {
    let freezes = frozen
        .iter()
        .map(|name| json!({"namespace": name, "by": "ana", "reason": ""}));
    let control = json!({"signingKey": ByteString(vec![key; 32]), "freezes": Vec::from_iter(freezes)});
    secret(version, &[("control.json", &control.to_string())])
}

/// Adds the annotation of a write into the empty version 20.
fn filled(secret: Secret, copy: Option<&Secret>) -> Secret {
    let mut object = json!(secret);
    Fill::of(&self::secret(20, &[]), copy).add_to(&mut object);
    serde_json::from_value(object).unwrap()
}

fn remembering(copy: &Secret) -> (Memory, Instant) {
    let (mut memory, now) = (Memory::default(), Instant::now());
    assert_eq!(memory.observe(Some(copy), now, now, true), Step::UseFound);
    (memory, now + SECOND)
}

#[test]
fn new_installation_has_nothing_to_restore() {
    let (mut memory, now) = (Memory::default(), Instant::now());
    assert_eq!(memory.observe(Some(&secret(1, &[])), now, now, true), Step::UseFound);
    assert_eq!(memory.observe(None, now, now, true), Step::UseFound);
    assert!(!memory.take_check(now + ALARM_DELAY) && !memory.is_unwritable(now + ALARM_DELAY));
}

#[test]
fn start_without_data_is_reported_once() {
    let (empty, now) = (secret(20, &[]), Instant::now());
    let started = |found| {
        let mut memory = Memory::default();
        memory.content = Some(Content::Fixes);
        memory.observe(found, now, now, true);
        memory
    };
    let mut own_fill = started(Some(&empty));
    own_fill.observe(Some(&filled(control(21, 2, &[]), None)), now, now, true);
    assert_eq!(
        [(); 2].map(|()| own_fill.take_unused(now)),
        [Some(Content::Fixes), None]
    );

    let mut created = started(None);
    created.note_first_write();
    created.observe(Some(&control(21, 2, &[])), now, now, true);
    assert_eq!(created.take_unused(now), Some(Content::Fixes));

    let mut missing = started(None);
    let times = [now, now + ALARM_DELAY];
    assert_eq!(times.map(|at| missing.take_unused(at)), [None, Some(Content::Fixes)]);

    // An older replica writes its copy back.
    let mut restored = started(None);
    restored.observe(Some(&control(21, 1, &[])), now, now, true);
    assert!(!restored.has_seen_no_data() && restored.take_unused(now + ALARM_DELAY).is_none());
}

#[test]
fn leader_writes_back_at_once() {
    let (copy, empty) = (control(10, 1, &["shop"]), secret(20, &[]));
    let (mut memory, now) = remembering(&copy);
    let mut observe = |found: &Secret| memory.observe(Some(found), now, now, true);
    assert_eq!(observe(&empty), Step::WriteBack(copy.clone()));
    assert_eq!(observe(&empty), Step::Wait(copy.clone()));
    assert_eq!(observe(&filled(control(21, 1, &["shop"]), Some(&copy))), Step::UseFound);
    assert_eq!(memory.losses, []);
    assert!(!memory.is_unwritable(now + ALARM_DELAY));
}

#[test]
fn follower_old_copy_and_deletion_wait() {
    let (copy, empty) = (control(10, 1, &[]), secret(20, &[]));
    for (found, age, is_leader) in [(Some(&empty), 0, false), (Some(&empty), 60, true), (None, 0, true)] {
        let (mut memory, start) = remembering(&copy);
        let now = start + SECOND * age;
        assert_eq!(memory.observe(found, now, now, is_leader), Step::Wait(copy.clone()));
        let later = now + GRACE_TIME;
        let step = memory.observe(found, later, later, is_leader);
        assert_eq!(step, Step::WriteBack(copy.clone()));
        assert!(!memory.is_unwritable(later) && memory.is_unwritable(now + ALARM_DELAY));
    }
}

#[test]
fn other_key_and_empty_list_stay() {
    let list = |version, yaml| secret(version, &[("api-keys", yaml)]);
    let mut from_backup = filled(control(30, 2, &[]), None);
    from_backup.metadata.uid = Some("other".into());
    for (copy, found) in [
        (control(10, 1, &["shop"]), control(11, 2, &[])),
        (control(10, 1, &[]), secret(11, &[("control.json", "{}")])),
        (control(10, 1, &[]), from_backup),
        // A restore of etcd lowers the version.
        (control(10, 1, &[]), control(5, 2, &[])),
        (list(10, "- {key: a, role: admin}"), list(11, "[]")),
        (list(10, "- {key: a, role: admin}"), list(11, "")),
    ] {
        let (mut memory, now) = remembering(&copy);
        assert_eq!(memory.observe(Some(&found), now, now, true), Step::UseFound);
        assert_eq!(memory.losses, []);
        let step = memory.observe(Some(&secret(40, &[])), now, now, true);
        assert_eq!(step, Step::WriteBack(found));
    }
}

#[test]
fn overtaken_response_keeps_newer_copy() {
    let copy = control(10, 1, &["shop"]);
    let (mut memory, now) = remembering(&copy);
    for found in [None, Some(secret(8, &[])), Some(control(9, 1, &[]))] {
        let step = memory.observe(found.as_ref(), now - SECOND * 2, now, true);
        assert_eq!(step, Step::UseNewer(copy.clone()));
    }
}

#[test]
fn faster_new_pod_causes_losses() {
    let (mut memory, now) = remembering(&control(10, 1, &["shop"]));
    for version in [21, 22] {
        memory.observe(Some(&filled(control(version, 2, &[]), None)), now, now, true);
    }
    assert_eq!(memory.losses, [Loss::SigningKey, Loss::Freeze(Some("shop".into()))]);
}

#[test]
fn only_older_write_back_causes_losses() {
    for (written, losses) in [(9, vec![Loss::Freeze(Some("shop".into()))]), (11, Vec::new())] {
        let (mut memory, now) = remembering(&control(10, 1, &["shop"]));
        memory.observe(Some(&secret(20, &[])), now, now, false);
        let found = filled(control(21, 1, &[]), Some(&control(written, 1, &[])));
        memory.observe(Some(&found), now, now, false);
        assert_eq!(memory.losses, losses);
    }
}

#[test]
fn other_data_after_deletion_causes_losses() {
    let copy = secret(10, &[("api-keys", "- {key: a, role: alerts}"), ("admin-key", "b")]);
    let (mut memory, now) = remembering(&copy);
    memory.observe(None, now, now, true);
    memory.observe(Some(&secret(21, &[("admin-key", "c")])), now, now, true);
    assert_eq!(memory.losses, [Loss::ApiKeys, Loss::AdminKey]);
}

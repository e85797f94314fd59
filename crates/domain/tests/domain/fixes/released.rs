//! Records and objects as earlier releases have stored them. Never change their files.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{diagnosis::IncidentDiagnosis, investigation::RunEnding};
use opsdeck_domain::{
    drills::{DrillRecord, Run},
    fixes::{FixState, signature::Signer},
    incidents::{
        evidence::{commits, report},
        record::drilled,
    },
    investigations,
    maintenance::records::signature::{RecordKey, TrustedRecords},
    storage::stored::keys,
};
use opsdeck_resources::{AIInsight, ChaosExperiment, ChaosState, Issue, RemediationPlan, Typed};
use opsdeck_testkit::fixtures::{incident, noon};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::{
    fs,
    path::{Path, PathBuf},
};

/// The file of each `RecordKind`, and a fixture that has such a record.
const KINDS: [(&str, &str); 24] = [
    ("incidents/alerts/stored.rs", "alerts.json"),
    ("incidents/record/correction.rs", "correction.json"),
    ("drills/record.rs", "objects/drill.json"),
    ("incidents/explanations/record.rs", "explanation.json"),
    ("incidents/explanations/spending.rs", "model-usage.json"),
    ("fixes/sealed.rs", "objects/fix.json"),
    ("fixes/signature.rs", "objects/fix.json"),
    ("incidents/record/changes.rs", "changes.json"),
    ("incidents/evidence/commits.rs", "objects/commits.json"),
    ("incidents/record/drilled.rs", "objects/drilled.json"),
    ("incidents/record/impact.rs", "impact.json"),
    ("incidents/record/imports.rs", "namespace-counts.json"),
    ("incidents/evidence/report.rs", "objects/insight.json"),
    ("incidents/evidence/report/phrases.rs", "objects/insight.json"),
    ("incidents/record/annotations.rs", "comments.json"),
    ("investigations/record.rs", "objects/run.json"),
    ("notifications/record.rs", "notifications.json"),
    ("postmortem/follow_ups.rs", "follow-ups.json"),
    ("postmortem/review_notes.rs", "earlier-notes.json"),
    ("postmortem/story.rs", "objects/story.json"),
    ("postmortem/picture.rs", "objects/picture.json"),
    ("notifications/reminder.rs", "reminders.json"),
    ("fixes/requests/operator/approved_diff.rs", "approved-diff.json"),
    ("postmortem/tracker.rs", "tracker-issue.json"),
];
const KEY: &[u8] = b"key";

fn source(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src").join(path)
}

fn object<T: DeserializeOwned>(name: &str) -> T {
    let text = fs::read(source(&format!("maintenance/records/released/objects/{name}.json"))).unwrap();
    serde_json::from_slice(&text).unwrap()
}

fn annotation(object: &impl Typed, key: &str) -> Value {
    serde_json::from_str(object.annotation(key).unwrap()).unwrap()
}

fn time(seconds: i64) -> Timestamp {
    noon() + SignedDuration::from_secs(seconds)
}

/// Checks that a record is written with all that was stored. It may have gained members.
#[track_caller]
fn assert_whole(stored: &Value, read: &impl Serialize) {
    let mut lost = json_patch::diff(stored, &json!(read)).0;
    lost.retain(|operation| !matches!(operation, json_patch::PatchOperation::Add(_)));
    assert_eq!(lost, []);
}

/// Replaces the texts that an earlier release has stored as the keys of their slots.
fn with_hashed_phrases(mut record: Value) -> Value {
    for (name, member) in record.as_object_mut().into_iter().flatten() {
        *member = match name.as_str() {
            "phrases" => json!(serde_json::from_value::<opsdeck_api::Phrases>(member.take()).unwrap()),
            _ => with_hashed_phrases(member.take()),
        };
    }
    record
}

/// Returns the name of a file once for each record kind that it declares.
fn declared_kinds(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => (entries.flat_map(|entry| declared_kinds(&entry.unwrap().path()))).collect(),
        Err(_) if path.extension().is_none_or(|it| it != "rs") || path.ends_with("tests.rs") => Vec::new(),
        Err(_) => vec![path.to_owned(); fs::read_to_string(path).unwrap().matches("RecordKind::new(").count()],
    }
}

#[test]
fn every_record_kind_has_fixture() {
    let (mut declared, mut listed) = (declared_kinds(&source("")), KINDS.map(|(file, _)| source(file)));
    declared.sort();
    listed.sort();
    assert_eq!(declared, listed, "see developers/testing.md#compatibility");
    for (_, fixture) in KINDS {
        assert!(
            source("maintenance/records/released").join(fixture).is_file(),
            "{fixture}"
        );
    }
}

#[test]
fn tracker_issue_opens_whole() {
    let text = fs::read_to_string(source("maintenance/records/released/tracker-issue.json")).unwrap();
    let record: opsdeck_domain::postmortem::tracker::Tracked = serde_json::from_str(&text).unwrap();
    assert_whole(&serde_json::from_str(&text).unwrap(), &record);
}

#[test]
fn earlier_notes_open_whole() {
    let text = fs::read_to_string(source("maintenance/records/released/earlier-notes.json")).unwrap();
    let record: Vec<opsdeck_api::postmortem::ReviewNote> = serde_json::from_str(&text).unwrap();
    assert_whole(&serde_json::from_str(&text).unwrap(), &record);
}

#[test]
fn drill_opens_whole() {
    use ChaosState::{Aborted, Completed, Failed};
    let experiment: ChaosExperiment = object("drill");
    let record = DrillRecord::verified(&experiment, &Signer::new(KEY)).unwrap();
    assert_whole(&annotation(&experiment, "opsdeck.io/drill"), &record);
    let states = Vec::from_iter(record.runs.iter().map(Run::state));
    assert_eq!(states, [Completed, Failed, Aborted, Completed]);
    let effects = record.runs[3].effects().unwrap();
    assert_eq!((effects.pods_affected, effects.recovered_at), (1, Some(time(45))));
}

#[test]
fn drilled_periods_stay_signed() {
    let mut issue: Issue = object("drilled");
    let admission = TrustedRecords::default().admit(&mut issue.metadata, RecordKey::derive(KEY).as_ref(), true);
    assert!(!admission.has_ignored && !admission.needs_write);
    assert_eq!(drilled::real_periods(&issue, time(900)), []);
    issue.metadata.annotations.as_mut().unwrap().remove(keys::DRILLED);
    assert_eq!(drilled::real_periods(&issue, time(900)), [(time(12), time(50))]);
}

#[test]
fn commits_open_whole() {
    let insight: AIInsight = object("commits");
    let record = commits::stored(&insight).unwrap();
    assert_whole(&annotation(&insight, keys::COMMITS), &record);
    assert!(record.explains(noon(), 2));
    assert_eq!(
        report::of(&incident(), Some(&insight)).commits[0].title,
        "Raise the pool size"
    );
}

#[test]
fn picture_opens_whole() {
    let picture: opsdeck_api::postmortem::IncidentPicture = object("picture");
    assert_whole(&object("picture"), &picture);
    assert!(!picture.diagnosis.path.is_empty());
}

#[test]
fn story_opens_whole() {
    let stored: Value = object("story");
    let postmortem = opsdeck_testkit::fixtures::postmortem().annotated("opsdeck.io/story", &stored.to_string());
    assert_whole(
        &stored["events"],
        &opsdeck_domain::postmortem::story::events(&postmortem),
    );
}

#[test]
fn run_opens_whole() {
    let run = investigations::record::read(&object("run"), &Signer::new(KEY).run_cipher()).unwrap();
    assert_whole(&object("run-decrypted"), &run);
    assert_eq!(run.end.unwrap().ending, RunEnding::Fixed);
}

#[test]
fn encrypted_fix_opens_whole() {
    let plan: RemediationPlan = object("fix");
    let record = Signer::new(KEY).verify(&plan).unwrap();
    assert_whole(&with_hashed_phrases(object("fix-decrypted")), &record);
    assert!(
        record
            .fix()
            .unwrap()
            .phrases
            .get("Roll back checkout to revision 11")
            .has_values()
    );
    assert_eq!(record.state(), FixState::Undoing);
    // Votes count only for this hash.
    let approved = &record.approval.as_ref().unwrap().hash;
    assert!(record.fix().unwrap().hash().starts_with(approved));
}

#[test]
fn report_opens_whole() {
    let (issue, insight): (Issue, AIInsight) = (object("incident"), object("insight"));
    assert_whole(&annotation(&insight, keys::REPORT), &report::stored(&insight));
    let IncidentDiagnosis {
        evidence,
        changes,
        graph,
        ..
    } = report::of(&issue, Some(&insight));
    assert_eq!(evidence[0].text, "OOMKilled, exit code 137");
    assert_eq!(changes[0].to.as_deref(), Some("64Mi"));
    assert!(
        graph
            .unwrap()
            .series
            .iter()
            .any(|series| series.signal == "memory_bytes")
    );
}

#[test]
fn report_slots_still_find_values() {
    let (issue, insight): (Issue, AIInsight) = (object("incident"), object("insight"));
    let (report, phrases) = (report::stored(&insight), report::phrases(&issue, Some(&insight)));
    let shout = |text: &str| phrases.get(text).translate(&|template| Some(template.to_uppercase()));
    assert_eq!(
        shout(&report.cause),
        "THE CONTAINER api NEEDS MORE MEMORY THAN ITS LIMIT OF 64Mi. NO REPLICA SERVES."
    );
    assert_eq!(shout(&report.evidence[0].source), "STATUS OF CONTAINER api");
}

#[test]
fn encrypted_memory_opens() {
    let read = |name: &str| fs::read(source("../../cluster/tests/released").join(name)).unwrap();
    let name = "opsdeck-memory-12";
    let opened = Signer::new(KEY).memory_cipher().decrypt_bytes(name, read(name));
    assert_eq!(opened, Some(read("memory-12")));
}

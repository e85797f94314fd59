//! How an incident ends, whatever its note says.

use super::{fix, record, stored, with_incident};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cluster, Diagnosis, diagnose};
use opsdeck_domain::{
    fixes::{Execution, FixState, FixSubject, Origin, incident::Incident, mirror},
    incidents::{
        evidence::{
            observation::{Observation, StoredIncidents},
            redaction,
        },
        lifecycle::{IncidentTracker, IncidentWrite},
        people::triage::Triage,
        record::ending::{self, Ending},
    },
    storage::planned_write::PlannedWrite,
    views::analytics::{Scope, mttr},
};
use opsdeck_remediation::Risk;
use opsdeck_resources::{Issue, Kind, Typed as _, Verb, issue::annotation};
use opsdeck_testkit::fixtures::{incident, noon};
use serde_json::{Value, json};

const NOTES: [&str; 4] = [
    "fixed: tag corrected in Git",
    "recovered: by hand",
    "superseded: by the new shop",
    "expired: certificate renewed",
];

/// The incident of a Deployment whose image does not exist.
struct Outage {
    issue: Issue,
    tracker: IncidentTracker,
    now: Timestamp,
}

fn merge(issue: &mut Issue, verb: &Verb) {
    let (Verb::Create(patch) | Verb::Patch(patch) | Verb::PatchStatus(patch)) = verb else {
        panic!("{verb:?}")
    };
    let mut object = json!(issue);
    json_patch::merge(&mut object, patch);
    *issue = serde_json::from_value(object).unwrap();
}

fn cluster(is_broken: bool) -> Cluster {
    let mut cluster = Cluster::default();
    let owner = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "a", "controller": true});
    let waiting = json!({"waiting": {"reason": "ErrImagePull", "message": "manifest unknown"}});
    let since = noon() - SignedDuration::from_mins(5);
    let pod = json!({
        "metadata": {"name": "web-x", "namespace": "shop", "creationTimestamp": since, "ownerReferences": [owner]},
        "spec": {"nodeName": "one", "containers": [{"name": "app", "image": "shop:1"}]},
        "status": {"phase": "Pending", "containerStatuses": [{"name": "app", "ready": false, "state": waiting}]},
    });
    cluster.add("Pod", Vec::from_iter(is_broken.then_some(pod))).unwrap();
    cluster
}

impl Outage {
    fn new() -> Self {
        let mut outage = Self {
            issue: Issue::clone(&incident()),
            tracker: IncidentTracker::default(),
            now: noon(),
        };
        outage.after(0, true);
        assert_eq!(outage.state(), ("Detected".into(), None));
        outage
    }

    fn recovered() -> Self {
        let mut outage = Self::new();
        outage.after(1, false);
        outage.after(2, false);
        assert_eq!(outage.state(), ("Resolved".into(), Some(Ending::Recovered)));
        outage
    }

    fn after(&mut self, minutes: i64, is_broken: bool) {
        self.now += SignedDuration::from_mins(minutes);
        let cluster = &cluster(is_broken);
        let diagnosis: &Diagnosis = &diagnose(cluster, self.now);
        assert_eq!(diagnosis.findings.len(), usize::from(is_broken));
        let observation = Observation {
            cluster,
            diagnosis,
            unread_kinds: &[],
            time: self.now,
        };
        for _ in 0..4 {
            let incidents = StoredIncidents {
                issues: vec![&self.issue],
                own_namespace: "opsdeck",
                insight_at: &|_| None,
                is_name_used: &|_| false,
            };
            for write in self.tracker.next_writes(observation, &incidents) {
                match write {
                    IncidentWrite::Update(change) if change.address.kind != Kind::Issue => {}
                    IncidentWrite::Update(change) => {
                        let is_second = matches!(change.verb, Verb::Create(_)) && self.issue.status.is_some();
                        assert!(!is_second, "a second incident opens");
                        merge(&mut self.issue, &change.verb);
                    }
                    IncidentWrite::Resolution(_, _, write) | IncidentWrite::Transition(_, _, write) => {
                        self.apply(write)
                    }
                }
            }
        }
    }

    fn apply(&mut self, write: PlannedWrite) {
        for verb in [write.verb].into_iter().chain(write.follow_up) {
            merge(&mut self.issue, &verb);
        }
    }

    fn decide(&self, action: &Triage) -> PlannedWrite {
        action
            .decide(&self.issue, "mira", &opsdeck_api::access::Scope::Cluster, self.now)
            .unwrap()
    }

    fn kubectl(&mut self, status: &Value) {
        merge(&mut self.issue, &Verb::PatchStatus(json!({ "status": status })));
    }

    fn state(&self) -> (String, Option<Ending>) {
        let state = self.issue.status.as_ref().unwrap().state.to_string();
        (state, ending::of(&self.issue))
    }
}

#[test]
fn note_of_person_reopens_nothing() {
    for (note, has_name) in NOTES.into_iter().flat_map(|note| [(note, true), (note, false)]) {
        let mut outage = Outage::new();
        let mut write = outage.decide(&Triage::Resolve(note.into()));
        // On a cluster, the name of the person is a later write.
        write.follow_up = write.follow_up.filter(|_| has_name);
        outage.apply(write);
        outage.after(1, true);
        outage.after(30, true);
        assert_eq!(outage.state(), ("Resolved".into(), Some(Ending::Manual)), "{note}");
        assert_eq!(outage.issue.status.as_ref().unwrap().resolution, note);
        assert_eq!(mttr([&outage.issue], &Scope::default()), [], "{note}");
    }
}

#[test]
fn any_note_keeps_repair_time() {
    for note in NOTES {
        let mut outage = Outage::new();
        outage.apply(outage.decide(&Triage::Resolve(note.into())));
        outage.after(1, false);
        assert_eq!(mttr([&outage.issue], &Scope::default()).len(), 1, "{note}");
    }
}

#[test]
fn note_of_kubectl_reopens_nothing() {
    for note in NOTES {
        let mut outage = Outage::new();
        outage.kubectl(&json!({"state": "Resolved", "resolvedAt": outage.now, "resolution": note}));
        outage.after(1, true);
        assert_eq!(outage.state(), ("Resolved".into(), Some(Ending::External)), "{note}");
    }
}

#[test]
fn recovered_incident_reopens_despite_edited_note() {
    let mut outage = Outage::recovered();
    outage.kubectl(&json!({"resolution": "It was the registry."}));
    assert_eq!(ending::of(&outage.issue), Some(Ending::Recovered));
    outage.after(1, true);
    assert_eq!(outage.state(), ("Detected".into(), None));
}

#[test]
fn ending_survives_no_reopening() {
    type Reopen = fn(&mut Outage);
    let by_person: Reopen = |it| it.apply(it.decide(&Triage::Reopen("It is down.".into())));
    let by_problem: Reopen = |it| it.after(1, true);
    let by_kubectl: Reopen = |it| {
        it.kubectl(&json!({"state": "Detected"}));
        it.after(1, true);
    };
    for reopen in [by_person, by_problem, by_kubectl] {
        let mut outage = Outage::recovered();
        let same_time = outage.now;
        reopen(&mut outage);
        outage.kubectl(&json!({"state": "Resolved", "resolvedAt": same_time, "resolution": NOTES[0]}));
        assert_eq!(ending::of(&outage.issue), Some(Ending::External));
    }
}

#[test]
fn ending_survives_no_later_resolution() {
    let mut outage = Outage::recovered();
    outage.kubectl(&json!({"resolvedAt": outage.now + SignedDuration::from_mins(1)}));
    assert_eq!(ending::of(&outage.issue), Some(Ending::External));
}

#[test]
fn proven_fix_ends_incident_and_containment() {
    let contained = incident().condition("Contained", opsdeck_resources::ConditionStatus::True, "");
    let contained = contained.state(opsdeck_resources::IssueState::Contained);
    let mut issue = Issue::clone(&contained.with(|issue| issue.metadata.uid = Some(String::new())));
    let mut proven = record(Origin::Rules);
    proven.change = Some(Execution::new(fix(Risk::Low)));
    opsdeck_testkit::fixtures::force_state(&mut proven, FixState::Applying);
    proven.finish_operation(None, noon());
    proven.end(FixState::Fixed, "", noon());
    let mut writes = with_incident(&[], |incident| {
        mirror::issue_writes(&Incident {
            subject: Some(FixSubject::Incident(&issue)),
            all_plans: &[stored(proven.clone(), 1)],
            ..incident
        })
    });
    merge(&mut issue, &writes.pop().unwrap().verb);
    assert_eq!(ending::of(&issue), Some(Ending::Fixed));
    let conditions = issue.status.unwrap().conditions;
    let reasons = Vec::from_iter(conditions.iter().map(|condition| &condition.reason));
    assert_eq!(reasons, ["ContainmentEnded", "Fixed", "ForTranslation"]);
}

#[test]
fn incident_of_earlier_release_keeps_ending() {
    use Ending::{Expired, External, Fixed, Manual, Recovered, Superseded};
    for (note, of_opsdeck) in NOTES.into_iter().zip([Fixed, Recovered, Superseded, Expired]) {
        let resolved = || {
            incident().resolved().with(|issue| {
                let status = issue.status.get_or_insert_default();
                (status.resolved_at, status.resolution) = (Some(noon()), note.into());
            })
        };
        let by = |name, at: Timestamp| {
            (resolved().annotated(annotation::RESOLVED_BY, name)).annotated(annotation::RESOLVED_AT, &at.to_string())
        };
        let by_person = |at| by("mira", at).annotated(annotation::MANUAL_RESOLUTION, "true");
        for (issue, expected) in [
            (resolved(), of_opsdeck),
            (by_person(noon()), Manual),
            (by_person(noon() - SignedDuration::from_hours(1)), of_opsdeck),
            (by("auto-resolve", noon()), External),
        ] {
            assert_eq!(ending::of(&issue), Some(expected), "{note} {:?}", issue.meta());
        }
    }
    assert_eq!(ending::of(&incident().resolved()), Some(External));
}

#[test]
fn only_note_of_person_keeps_foreign_names() {
    let note = "superseded: caused by another problem (Service bank/ledger: no pods)";
    let (mut by_person, mut by_earlier_release) = (Outage::new(), Outage::new());
    by_person.apply(by_person.decide(&Triage::Resolve(note.into())));
    assert_eq!(redaction::issue(&by_person.issue), None);
    by_earlier_release.kubectl(&json!({"state": "Resolved", "resolvedAt": noon(), "resolution": note}));
    let shown = redaction::issue(&by_earlier_release.issue).unwrap();
    assert!(!shown.status.unwrap().resolution.contains("ledger"));
}

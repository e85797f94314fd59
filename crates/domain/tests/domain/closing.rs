//! Incidents that people close while their problem remains, and imported ones.

use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cluster, Diagnosis, Finding, ResourceRef, Severity, diagnose};
use opsdeck_domain::{
    incidents::{
        evidence::observation::{Observation, StoredIncidents},
        lifecycle::{IncidentTracker, IncidentWrite, imported::awaits_confirmation},
        people::{judgement, triage},
        record::status::is_open,
    },
    storage::{imported, planned_write::PlannedWrite},
};
use opsdeck_resources::{Issue, Kind, Verb};
use opsdeck_testkit::fixtures::{incident, noon};
use serde_json::json;

/// One problem with its incident.
struct Outage {
    issue: Issue,
    finding: Finding,
    is_live: bool,
    now: Timestamp,
    /// The severity of the incident at each reopening.
    reopenings: Vec<String>,
}

pub(crate) fn missing_image() -> Finding {
    let owner = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "a", "controller": true});
    let waiting = json!({"waiting": {"reason": "ErrImagePull", "message": "manifest unknown"}});
    let since = noon() - SignedDuration::from_mins(5);
    let pod = json!({
        "metadata": {"name": "web-x", "namespace": "shop", "creationTimestamp": since, "ownerReferences": [owner]},
        "spec": {"nodeName": "one", "containers": [{"name": "app", "image": "shop:1"}]},
        "status": {"phase": "Pending", "containerStatuses": [{"name": "app", "ready": false, "state": waiting}]},
    });
    let mut cluster = Cluster::default();
    cluster.add("Pod", vec![pod]).unwrap();
    let mut finding = diagnose(&cluster, noon()).findings.remove(0);
    finding.severity = Severity::High;
    finding
}

impl Outage {
    fn new() -> Self {
        Self::start("shop", missing_image())
    }

    fn of_registry(namespaces: &[&str]) -> Self {
        let mut finding = missing_image();
        finding.resource = ResourceRef::new("Registry", "", "registry.example.com");
        let mut outage = Self::start("opsdeck", finding);
        outage.affect(namespaces);
        outage
    }

    fn start(namespace: &str, finding: Finding) -> Self {
        let mut outage = Self {
            issue: Issue::clone(&incident().in_namespace(namespace)),
            finding,
            is_live: true,
            now: noon(),
            reopenings: Vec::new(),
        };
        outage.diagnose();
        outage
    }

    fn affect(&mut self, namespaces: &[&str]) {
        let workload = |namespace: &&str| ResourceRef::new("Deployment", namespace, "web");
        self.finding.affected = namespaces.iter().map(workload).collect();
        self.diagnose();
    }

    /// Restarts the process before each write.
    fn diagnose(&mut self) {
        self.now += SignedDuration::from_secs(10);
        let mut diagnosis = Diagnosis::default();
        diagnosis.findings.push(self.finding.clone());
        let observation = Observation {
            cluster: &Cluster::default(),
            diagnosis: &diagnosis,
            unread_kinds: &[],
            time: self.now,
        };
        for _ in 0..8 {
            let incidents = StoredIncidents {
                issues: vec![&self.issue],
                own_namespace: "opsdeck",
                insight_at: &|_| None,
                is_name_used: &|_| false,
            };
            let mut tracker = IncidentTracker::default();
            tracker.is_live = self.is_live;
            for write in tracker.next_writes(observation, &incidents) {
                match write {
                    IncidentWrite::Update(change) if change.address.kind != Kind::Issue => {}
                    IncidentWrite::Update(change) => self.merge(&change.verb),
                    IncidentWrite::Resolution(_, _, write) | IncidentWrite::Transition(_, _, write) => {
                        self.reopenings.push(self.issue.spec.severity.to_string());
                        self.apply(&write);
                    }
                }
            }
        }
    }

    fn resolve(&mut self) {
        self.apply(&triage::resolve(&self.issue, "", "ana", self.now).unwrap());
    }

    fn import(&mut self) {
        let mut patch = json!({});
        imported::mark(&mut patch, self.now);
        self.merge(&Verb::Patch(patch));
    }

    fn apply(&mut self, write: &PlannedWrite) {
        self.merge(&write.verb);
        write.follow_up.iter().for_each(|verb| self.merge(verb));
    }

    fn merge(&mut self, verb: &Verb) {
        let patch = match verb {
            Verb::Create(manifest) if self.issue.status.is_none() => manifest,
            Verb::Patch(patch) | Verb::PatchStatus(patch) => patch,
            _ => panic!("{verb:?}"),
        };
        let mut object = json!(self.issue);
        json_patch::merge(&mut object, patch);
        self.issue = serde_json::from_value(object).unwrap();
    }
}

#[test]
fn dismissed_incident_reopens_as_critical() {
    let mut outage = Outage::new();
    outage.apply(&judgement::dismiss(&outage.issue, "load test", "ana", outage.now).unwrap());
    outage.diagnose();
    assert!(!is_open(&outage.issue));
    outage.finding.severity = Severity::Critical;
    outage.diagnose();
    assert!(is_open(&outage.issue));
    outage.resolve();
    outage.diagnose();
    assert!(!is_open(&outage.issue));
    assert_eq!(outage.reopenings, ["critical"]);
}

#[test]
fn lowered_severity_does_not_reopen_incident() {
    let mut outage = Outage::new();
    outage.apply(&judgement::correct(&outage.issue, Some(&"low".into()), None, "ana", outage.now).unwrap());
    outage.resolve();
    outage.diagnose();
    assert!(!is_open(&outage.issue));
}

#[test]
fn closing_counts_only_for_failing_namespaces() {
    for (later, reopens) in [
        (&["shop", "bank"][..], false),
        (&["bank"], false),
        (&["shop", "post"], true),
        (&["shop", "zoo"], true),
    ] {
        let mut outage = Outage::of_registry(&["shop", "bank", "zoo"]);
        outage.affect(&["shop", "bank"]);
        outage.resolve();
        outage.diagnose();
        outage.affect(&["shop"]);
        outage.affect(later);
        assert_eq!(is_open(&outage.issue), reopens, "{later:?}");
    }
}

#[test]
fn spread_while_stopped_reopens_incident() {
    for (later, reopens) in [(&["shop"][..], false), (&["shop", "bank"], true)] {
        let mut outage = Outage::of_registry(&["shop"]);
        outage.resolve();
        outage.now += SignedDuration::from_mins(30);
        outage.affect(later);
        assert_eq!(is_open(&outage.issue), reopens, "{later:?}");
    }
}

#[test]
fn displaced_incident_of_tenant_stays_open() {
    let mut outage = Outage::start("opsdeck", missing_image());
    outage.affect(&["bank"]);
    outage.resolve();
    outage.diagnose();
    assert!(is_open(&outage.issue));
}

#[test]
fn very_wide_outage_stays_closed() {
    let names = Vec::from_iter((0..500).map(|number| format!("team-with-a-long-name-{number}")));
    let mut outage = Outage::of_registry(&Vec::from_iter(names.iter().map(String::as_str)));
    outage.resolve();
    outage.diagnose();
    assert!(!is_open(&outage.issue));
}

#[test]
fn live_diagnosis_confirms_each_import() {
    let mut outage = Outage::new();
    assert!(!awaits_confirmation(&outage.issue));
    for _ in 0..2 {
        outage.import();
        outage.is_live = false;
        outage.diagnose();
        assert!(awaits_confirmation(&outage.issue));
        outage.is_live = true;
        outage.diagnose();
        assert!(!awaits_confirmation(&outage.issue));
    }
}

#[test]
fn serving_workload_confirms_no_import() {
    let mut outage = Outage::new();
    outage.import();
    outage.finding.serving_since = Some(outage.now);
    outage.diagnose();
    assert!(awaits_confirmation(&outage.issue));
}

#[test]
fn reopening_by_person_confirms_import() {
    let mut outage = Outage::new();
    outage.resolve();
    outage.import();
    outage.apply(&triage::reopen(&outage.issue, "still down", "ana", outage.now).unwrap());
    assert!(is_open(&outage.issue) && !awaits_confirmation(&outage.issue));
}

//! The life cycle of incidents that the diagnosis finds.

mod adoption;
mod alerts;
mod earlier;
mod held;
mod impacts;
mod outages;
mod reports;
mod tenants;

use jiff::{SignedDuration, Timestamp};
use opsdeck_controllers::incidents::write_incidents;
use opsdeck_diagnosis::{Cause, Cluster, ContainerRef, Diagnosis, Finding, Severity, diagnose};
use opsdeck_domain::incidents::{
    evidence::{findings::find_problems, observation::Observation},
    lifecycle::IncidentTracker,
    people::triage::Triage,
};
use opsdeck_resources::{
    AIInsight, AIInsightStatus, AuditEvent, Change, Issue, IssueState, Typed as _, issue::annotation,
};
use opsdeck_store::{
    catalog::Catalog,
    source::{Source as _, embedded::Embedded},
    writer::Writer,
};
use serde_json::{Value, json};
use std::sync::Arc;

const START: &str = "2026-01-01T12:00:00Z";
const MINUTE: SignedDuration = SignedDuration::from_mins(1);

struct Test {
    catalog: Arc<Catalog>,
    store: Arc<Embedded>,
    tracker: IncidentTracker,
    cluster: Cluster,
    unsettled: Vec<Finding>,
    unread_kinds: Vec<String>,
    now: Timestamp,
}

impl Test {
    fn new() -> Self {
        Self::with_catalog(Catalog::new(1))
    }

    fn with_catalog(catalog: Catalog) -> Self {
        let catalog = Arc::new(catalog);
        catalog.set_own_namespace("opsdeck");
        Self {
            store: Arc::new(Embedded::temporary(catalog.clone()).unwrap()),
            catalog,
            tracker: IncidentTracker::default(),
            unsettled: Vec::new(),
            unread_kinds: Vec::new(),
            cluster: Cluster::default(),
            now: START.parse().unwrap(),
        }
    }

    /// Updates the incidents after `minutes`.
    async fn after(&mut self, minutes: i32, findings: &[Finding]) {
        self.now += MINUTE * minutes;
        let diagnosis = Diagnosis {
            findings: findings.to_vec(),
            unsettled: self.unsettled.clone(),
            ..Diagnosis::default()
        };
        self.write(&diagnosis).await;
    }

    async fn write(&mut self, diagnosis: &Diagnosis) {
        let observation = Observation {
            cluster: &self.cluster,
            diagnosis,
            unread_kinds: &self.unread_kinds,
            time: self.now,
        };
        let writer = Writer::new(self.store.clone());
        let written = write_incidents(&mut self.tracker, observation, &self.catalog, &writer).await;
        written.unwrap();
    }

    /// Sets the revision of the Deployment `checkout`.
    fn roll_out(&mut self, revision: &str) {
        let annotations = json!({"deployment.kubernetes.io/revision": revision});
        let metadata = json!({"name": "checkout", "namespace": "shop", "annotations": annotations});
        self.cluster
            .add("Deployment", vec![json!({"metadata": metadata})])
            .unwrap();
    }

    fn insight(&self) -> AIInsightStatus {
        let snapshot = self.catalog.snapshot();
        let insight = snapshot.table::<AIInsight>().iter().next().unwrap();
        insight.object.status.clone().unwrap()
    }

    /// Changes the incident as a person does.
    async fn triage(&self, action: Triage) {
        let issue = self.incidents().remove(0);
        let planned = action
            .decide(&issue, "mira", &opsdeck_api::access::Scope::Cluster, self.now)
            .unwrap();
        for verb in [Some(planned.verb), planned.follow_up].into_iter().flatten() {
            let change = Change {
                address: issue.address(),
                precondition: None,
                verb,
            };
            self.store.write(change).await.unwrap();
        }
    }

    fn incidents(&self) -> Vec<Issue> {
        let snapshot = self.catalog.snapshot();
        snapshot
            .table::<Issue>()
            .iter()
            .map(|row| (*row.object).clone())
            .collect()
    }

    fn states(&self) -> Vec<IssueState> {
        let incidents = self.incidents().into_iter();
        incidents.map(|issue| issue.status.unwrap_or_default().state).collect()
    }
}

/// Returns the finding of a Deployment whose image does not exist, since `since`.
pub(crate) fn missing_image(name: &str, since: Timestamp) -> Vec<Finding> {
    let mut cluster = Cluster::default();
    let add = |cluster: &mut Cluster, kind: &str, object: Value| assert!(cluster.add(kind, vec![object]).unwrap());
    let metadata = json!({"name": name, "namespace": "shop"});
    let template = json!({"metadata": {"labels": {"app": name}}});
    let deployment = json!({"metadata": metadata, "spec": {"replicas": 1, "selector": {}, "template": template}});
    add(&mut cluster, "Deployment", deployment);
    let owner = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": format!("{name}-1"), "uid": "a", "controller": true});
    let waiting = json!({"waiting": {"reason": "ErrImagePull", "message": "manifest unknown"}});
    let status = json!({
        "phase": "Pending",
        "conditions": [
            {"type": "PodScheduled", "status": "True"},
            {"type": "Ready", "status": "False", "lastTransitionTime": since},
        ],
        "containerStatuses": [
            {"name": "app", "image": "", "imageID": "", "ready": false, "restartCount": 0, "state": waiting},
        ],
    });
    let pod = json!({
        "metadata": {
            "name": format!("{name}-1-x"), "namespace": "shop", "labels": {"pod-template-hash": "1"},
            "creationTimestamp": since, "ownerReferences": [owner],
        },
        "spec": {"nodeName": "one", "containers": [{"name": "app", "image": "shop:1"}]},
        "status": status,
    });
    add(&mut cluster, "Pod", pod);
    let findings = diagnose(&cluster, since + MINUTE).findings;
    assert_eq!(findings[0].cause, Cause::ImageNotFound);
    findings
}

#[tokio::test]
async fn finding_opens_one_incident() {
    let mut test = Test::new();
    let findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    test.after(1, &findings).await;
    let incidents = test.incidents();
    assert_eq!(incidents.len(), 1);
    assert_eq!(incidents[0].spec.description, "checkout: image not found");
    assert_eq!(test.states(), [IssueState::Detected]);
    let insight = test.insight();
    assert!(insight.analysis.contains("shop:1 does not exist"), "{insight:?}");
}

#[tokio::test]
async fn name_of_kept_postmortem_is_avoided() {
    let (mut first, mut later) = (Test::new(), Test::new());
    let findings = missing_image("checkout", first.now);
    first.after(1, &findings).await;
    let name = first.incidents()[0].name().to_owned();
    later
        .store
        .load(vec![crate::retention::postmortem(&name)])
        .await
        .unwrap();
    later.after(1, &findings).await;
    assert_ne!(later.incidents()[0].name(), name);
}

#[tokio::test]
async fn growing_problem_updates_incident() {
    let mut test = Test::new();
    let mut findings = missing_image("checkout", test.now);
    findings[0].severity = Severity::High;
    test.after(1, &findings).await;
    findings[0].severity = Severity::Critical;
    findings[0].detail = "No pod is ready.".into();
    test.after(1, &findings).await;
    assert_eq!(test.incidents()[0].spec.severity.as_str(), "critical");
    assert!(test.insight().analysis.starts_with("No pod is ready."));
}

#[tokio::test]
async fn recovery_resolves_incident_after_two_minutes() {
    let mut test = Test::new();
    let findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    test.after(1, &[]).await;
    assert_eq!(test.states(), [IssueState::Detected]);
    test.after(2, &[]).await;
    assert_eq!(test.states(), [IssueState::Resolved]);
}

/// Returns the findings of a missing image and of too little memory, for the same Deployment.
fn two_causes(since: Timestamp) -> (Vec<Finding>, Vec<Finding>) {
    let image = missing_image("checkout", since);
    let mut memory = image.clone();
    memory[0].cause = Cause::OutOfMemory;
    memory[0] = memory[0].clone().titled("out of memory");
    memory[0].detail = "The limit is too low.".into();
    (image, memory)
}

#[tokio::test]
async fn new_cause_updates_incident() {
    let mut test = Test::new();
    let (image, memory) = two_causes(test.now);
    test.after(1, &image).await;
    test.after(0, &memory).await;
    // The cause changes at most once per minute.
    test.after(0, &image).await;
    test.after(3, &memory).await;
    assert_eq!(test.states(), [IssueState::Detected]);
    assert_eq!(test.incidents()[0].spec.description, "checkout: out of memory");
    assert!(test.insight().analysis.starts_with("The limit is too low."));
    let snapshot = test.catalog.snapshot();
    let events = snapshot.table::<AuditEvent>().iter().map(|row| &row.object.spec);
    assert_eq!(
        json!(
            events
                .map(|event| (&event.event_type, &event.details))
                .collect::<Vec<_>>()
        ),
        json!([["issue_cause_changed", {"from": "ImageNotFound", "to": "OutOfMemory"}]])
    );
}

#[tokio::test]
async fn first_cause_can_open_another_incident() {
    let mut test = Test::new();
    let (image, memory) = two_causes(test.now);
    test.after(1, &image).await;
    test.after(1, &memory).await;
    test.after(1, &[image, memory].concat()).await;
    assert_eq!(test.states(), [IssueState::Detected, IssueState::Detected]);
}

#[tokio::test]
async fn root_cause_supersedes_incident() {
    let mut test = Test::new();
    let own = missing_image("checkout", test.now);
    let mut root = missing_image("database", test.now);
    root[0].affected.push(own[0].resource.clone());
    test.after(1, &own).await;
    test.after(1, &root).await;
    test.after(2, &root).await;
    let statuses = test.incidents().into_iter().filter_map(|issue| issue.status);
    let mut resolutions: Vec<_> = statuses.map(|status| status.resolution).collect();
    resolutions.sort();
    let superseded = "superseded: caused by another problem (Deployment shop/database: image not found)";
    assert_eq!(resolutions, ["", superseded]);
}

#[tokio::test]
async fn unsettled_problem_keeps_incident_open() {
    let mut test = Test::new();
    let (image, memory) = two_causes(test.now);
    test.after(1, &image).await;
    test.unsettled = memory;
    test.after(1, &[]).await;
    test.after(5, &[]).await;
    assert_eq!(test.states(), [IssueState::Detected]);
}

#[tokio::test]
async fn unreadable_kind_keeps_incident_open() {
    for (was_unread, expected) in [(false, IssueState::Detected), (true, IssueState::Resolved)] {
        let mut test = Test::new();
        test.unread_kinds.extend(was_unread.then(|| "Deployment".into()));
        test.after(1, &missing_image("checkout", test.now)).await;
        test.unread_kinds = vec!["Deployment".into()];
        test.after(1, &[]).await;
        test.after(5, &[]).await;
        assert_eq!(test.states(), [expected]);
    }
}

#[tokio::test]
async fn interrupted_watch_keeps_incident_open() {
    let mut test = Test::new();
    test.after(1, &missing_image("checkout", test.now)).await;
    test.tracker.is_outdated = true;
    test.after(1, &[]).await;
    test.after(5, &[]).await;
    assert_eq!(test.states(), [IssueState::Detected]);
    test.tracker.is_outdated = false;
    test.after(1, &[]).await;
    test.after(5, &[]).await;
    assert_eq!(test.states(), [IssueState::Resolved]);
}

#[tokio::test]
async fn worse_cause_ends_acknowledgement() {
    for (first, is_kept) in [(Severity::Medium, false), (Severity::Critical, true)] {
        let mut test = Test::new();
        let (mut image, memory) = two_causes(test.now);
        image[0].severity = first;
        test.after(1, &image).await;
        test.triage(Triage::Acknowledge).await;
        test.after(1, &memory).await;
        assert_eq!(
            test.incidents()[0].annotation(annotation::ACKNOWLEDGED).is_some(),
            is_kept
        );
    }
}

#[tokio::test]
async fn changes_stay_with_incident() {
    let mut test = Test::new();
    let without = missing_image("checkout", test.now);
    let changes = json!([{
        "resource": without[0].resource, "field": "spec.replicas", "from": "1", "to": "2",
        "time": START, "manager": "kubectl",
    }]);
    let mut with = without.clone();
    with[0].changes = serde_json::from_value(changes.clone()).unwrap();
    test.after(1, &with).await;
    // After a restart, the values are unknown.
    (with[0].changes[0].from, with[0].changes[0].to) = (None, None);
    test.after(1, &with).await;
    test.after(1, &without).await;
    let stored = test.incidents()[0].annotation("opsdeck.io/changes").map(str::to_owned);
    assert_eq!(serde_json::from_str::<Value>(&stored.unwrap()).unwrap(), changes);
}

#[tokio::test]
async fn resolution_names_the_recovery() {
    for (revision, resolution) in [
        (Some("49"), "recovered: new revision 49 at 12:02 UTC"),
        (Some("48"), "recovered: healthy again at 12:02 UTC"),
        (None, "deleted at 12:02 UTC"),
    ] {
        let mut test = Test::new();
        test.roll_out("48");
        test.after(1, &missing_image("checkout", test.now)).await;
        test.cluster = Cluster::default();
        match revision {
            Some(revision) => test.roll_out(revision),
            None => assert!(test.cluster.add("Deployment", Vec::new()).unwrap()),
        }
        test.after(1, &[]).await;
        test.after(2, &[]).await;
        assert_eq!(test.incidents()[0].status.as_ref().unwrap().resolution, resolution);
    }
}

#[tokio::test]
async fn returning_problem_reopens_incident() {
    let mut test = Test::new();
    test.after(1, &missing_image("checkout", test.now)).await;
    test.after(1, &[]).await;
    test.after(2, &[]).await;
    test.after(5, &missing_image("checkout", test.now + MINUTE * 5)).await;
    assert_eq!(test.states(), [IssueState::Detected]);
}

#[tokio::test]
async fn automatic_resolve_and_reopen_are_audited() {
    let mut test = Test::new();
    test.after(1, &missing_image("checkout", test.now)).await;
    test.after(1, &[]).await;
    test.after(2, &[]).await;
    test.after(5, &missing_image("checkout", test.now + MINUTE * 5)).await;
    let snapshot = test.catalog.snapshot();
    let specs = snapshot.table::<AuditEvent>().iter().map(|row| json!(row.object.spec));
    let mut events: Vec<_> = specs.collect();
    events.sort_by_key(|event| event["timestamp"].to_string());
    let summary = |event: &Value| json!([event["eventType"], event["timestamp"], event["details"]]);
    assert_eq!(
        events.iter().map(summary).collect::<Vec<_>>(),
        [
            json!(["issue_resolved", "2026-01-01T12:04:00Z", {"resolution": "recovered: healthy again at 12:02 UTC"}]),
            json!(["issue_reopened", "2026-01-01T12:09:00Z", {"reason": "the problem has returned"}]),
        ]
    );
    for event in events {
        assert_eq!(
            event["actor"],
            json!({"type": "controller", "name": "incidents-controller", "controller": "opsdeck"})
        );
        assert_eq!(event["correlationId"], test.incidents()[0].name());
    }
}

#[tokio::test]
async fn later_problem_opens_new_incident() {
    let mut test = Test::new();
    test.after(1, &missing_image("checkout", test.now)).await;
    test.after(1, &[]).await;
    test.after(2, &[]).await;
    test.after(30, &missing_image("checkout", test.now + MINUTE * 30)).await;
    let mut states = test.states();
    states.sort_by_key(|state| state.to_string());
    assert_eq!(states, [IssueState::Detected, IssueState::Resolved]);
}

#[tokio::test]
async fn incident_resolved_by_person_stays_resolved() {
    let mut test = Test::new();
    let findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    test.triage(Triage::Resolve("fixed: tag corrected in Git".into())).await;
    test.after(1, &findings).await;
    // A container that crashes again and again is ready in between.
    test.after(5, &missing_image("checkout", test.now + MINUTE * 4)).await;
    assert_eq!(test.states(), [IssueState::Resolved]);
}

#[tokio::test]
async fn returning_problem_removes_manual_resolution() {
    let mut test = Test::new();
    test.after(1, &missing_image("checkout", test.now)).await;
    test.triage(Triage::Resolve("fixed".into())).await;
    test.after(1, &[]).await;
    test.after(5, &missing_image("checkout", test.now + MINUTE * 5)).await;
    assert_eq!(test.states(), [IssueState::Detected]);
    assert_eq!(test.incidents()[0].annotation(annotation::RESOLVED_BY), None);
}

#[tokio::test]
async fn incident_reopened_by_person_stays_open() {
    let mut test = Test::new();
    let findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    test.after(1, &[]).await;
    test.after(2, &[]).await;
    assert_eq!(test.states(), [IssueState::Resolved]);
    test.triage(Triage::Reopen("customers still see errors".into())).await;
    let healthy: &[Finding] = &[];
    for findings in [healthy, &findings, healthy, healthy] {
        test.after(5, findings).await;
        assert_eq!(test.states(), [IssueState::Detected]);
    }
    test.triage(Triage::Resolve("fixed".into())).await;
    test.after(5, &[]).await;
    assert_eq!(test.states(), [IssueState::Resolved]);
}

#[tokio::test]
async fn long_workload_name_gives_valid_incident() {
    let mut test = Test::new();
    let findings = missing_image(&"a".repeat(63), test.now);
    test.after(1, &findings).await;
    let name = test.incidents()[0].metadata.name.clone().unwrap();
    assert!(name.len() <= 63 && name.starts_with("aaa"), "{name}");
}

/// Returns a cluster with a pod that crashes.
fn crashing_pod(name: &str, log: &str) -> Cluster {
    let mut cluster = Cluster::default();
    let container = json!({
        "name": "app", "image": "", "imageID": "", "ready": false, "restartCount": 5,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": {"exitCode": 1}},
    });
    let conditions = json!([{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": "False"}]);
    let pod = json!({
        "metadata": {"name": name, "namespace": "shop", "creationTimestamp": START},
        "spec": {"nodeName": "one", "containers": [{"name": "app", "env": [{"name": "TOKEN", "value": "swordfish"}]}]},
        "status": {"phase": "Running", "conditions": conditions, "containerStatuses": [container]},
    });
    cluster.add("Pod", vec![pod]).unwrap();
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: name.into(),
        container: "app".into(),
    };
    cluster.logs.add(container, [log.to_owned()], true);
    cluster
}

#[test]
fn colored_credential_is_masked() {
    let cluster = crashing_pod("checkout", "\x1b[36mpassword\x1b[0m=hunter2");
    let finding = &find_problems(&cluster, START.parse().unwrap()).findings[0];
    assert_eq!(finding.evidence[0].text, "password=***");
    assert!(finding.fix.as_ref().unwrap().command.is_some());
}

#[test]
fn variable_is_masked_in_log() {
    let (cluster, now) = (
        crashing_pod("checkout", "error: swordfish was refused"),
        START.parse().unwrap(),
    );
    let finding = &find_problems(&cluster, now).findings[0];
    let report = opsdeck_domain::incidents::evidence::report::of_finding(finding, &cluster, now);
    assert_eq!(report.log.as_ref().unwrap().lines, ["error: *** was refused"]);
    assert!(!json!(report).to_string().contains("swordfish"));
}

#[test]
fn command_with_second_command_is_removed() {
    let cluster = crashing_pod("checkout; reboot", "");
    let finding = &find_problems(&cluster, START.parse().unwrap()).findings[0];
    assert_eq!(finding.fix.as_ref().unwrap().command, None);
}

#[tokio::test]
async fn invalid_workload_name_gives_valid_incident() {
    let mut test = Test::new();
    let findings = missing_image(&format!("a{}", "ä".repeat(40)), test.now);
    test.after(1, &findings).await;
    let name = test.incidents()[0].metadata.name.clone().unwrap();
    assert!(name.starts_with("a-image-not-found-"), "{name}");
}

#[tokio::test]
async fn older_recording_does_not_reopen_incident() {
    let mut test = Test::new();
    let findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    test.after(1, &[]).await;
    test.after(2, &[]).await;
    test.after(-3, &findings).await;
    assert_eq!(test.states(), [IssueState::Resolved]);
}

#[tokio::test]
async fn stuck_namespace_has_title_and_command() {
    let mut test = Test::new();
    let namespace = json!({
        "metadata": {"name": "shop", "deletionTimestamp": test.now - MINUTE * 60},
        "status": {"conditions": [{"type": "NamespaceFinalizersRemaining", "status": "True"}]},
    });
    test.cluster.add("Namespace", vec![namespace]).unwrap();
    test.after(1, &find_problems(&test.cluster, test.now).findings).await;
    assert_eq!(test.incidents()[0].spec.description, "shop: deletion is stuck");
    assert_eq!(test.incidents()[0].namespace(), "opsdeck");
    assert!(test.insight().recommendations[0].contains("kubectl"));
}

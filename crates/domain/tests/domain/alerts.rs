//! Payloads, the search for the workload, and the life of an incident of alerts.

mod anomalies;
mod clusters;
mod credentials;
mod instance;
mod recovery;
mod senders;
mod stack;
mod stale;

use Outcome::{Ignored, Joined, Opened, Repeated, Resolved, Untracked};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_diagnosis::Cluster;
use opsdeck_domain::incidents::record::responses;
use opsdeck_domain::{
    incidents::{
        alerts::{
            Alert, AlertIndex, Inventory, Outcome,
            payload::{self, MAX_ALERTS, Payload, PayloadError},
            stored::{self, MAX_TRACKED},
        },
        lifecycle::{
            from_alerts::{
                intake::{Incidents, batches, plan},
                lifecycle::{Next, next},
            },
            imported::awaits_confirmation,
        },
        people::triage,
        record::{numbers::IncidentNumbers, origin},
    },
    masking::Credentials,
    storage::stored::keys,
};
use opsdeck_resources::{Address, Issue, ResourceRef, Severity, Typed as _, Verb};
use opsdeck_testkit::fixtures::{incident, noon};
use serde_json::{Value, json};
use std::sync::Arc;

/// Stored incidents with a clock. Applies writes as the intake and the controller do.
struct Store {
    issues: Vec<Issue>,
    now: Timestamp,
    writes: usize,
    /// Has the credentials.
    cluster: Cluster,
}

impl Incidents for Store {
    fn at(&self, address: &Address) -> Option<&Issue> {
        self.issues.iter().find(|issue| issue.address() == *address)
    }

    fn about(&self, resource: &ResourceRef) -> Vec<&Issue> {
        let newest_first = self.issues.iter().rev();
        newest_first.filter(|issue| issue.spec.resource == *resource).collect()
    }

    fn is_name_used(&self, _: &Address) -> bool {
        false
    }

    fn own_namespace(&self) -> &'static str {
        "default"
    }

    fn credentials(&self, namespace: &str) -> Arc<Credentials> {
        self.cluster.credentials(namespace)
    }
}

impl Store {
    fn new() -> Self {
        Self {
            issues: Vec::new(),
            now: noon(),
            writes: 0,
            cluster: Cluster::default(),
        }
    }

    fn send(&mut self, alerts: &[Value]) -> Vec<Outcome> {
        self.send_with(&Inventory::default(), alerts)
    }

    fn send_with(&mut self, inventory: &Inventory, alerts: &[Value]) -> Vec<Outcome> {
        let body = json!({ "alerts": alerts }).to_string();
        let alerts = payload::parse(body.as_bytes(), inventory, self.now).unwrap().alerts;
        self.store(&alerts)
    }

    fn store(&mut self, alerts: &[Alert]) -> Vec<Outcome> {
        let mut index = AlertIndex::default();
        self.issues.iter().for_each(|issue| index.update(issue, self.now));
        let mut outcomes = vec![Ignored; alerts.len()];
        for step in plan(alerts, self, &index, self.now).steps {
            step.outcomes.iter().for_each(|(at, outcome)| outcomes[*at] = *outcome);
            if let Some(change) = step.change {
                self.write(&change.address, change.verb);
            }
        }
        self.wait(0);
        outcomes
    }

    fn wait(&mut self, minutes: i64) {
        self.now += SignedDuration::from_mins(minutes);
        for at in 0..self.issues.len() {
            loop {
                let verb = match next(&self.issues[at], SignedDuration::ZERO, self.now) {
                    None | Some(Next::WaitUntil(_)) => break,
                    Some(Next::Number) => Verb::Patch(json!({"metadata": {"labels": {NUMBER_LABEL: "INC-1"}}})),
                    Some(Next::Update(verb)) => verb,
                    Some(Next::Transition(_, plan)) => {
                        plan.follow_up
                            .into_iter()
                            .for_each(|verb| self.write(&self.issues[at].address(), verb));
                        plan.verb
                    }
                };
                self.write(&self.issues[at].address(), verb);
            }
        }
    }

    fn write(&mut self, address: &Address, verb: Verb) {
        self.writes += 1;
        match verb {
            Verb::Create(mut manifest) => {
                assert!(self.at(address).is_none());
                address.apply_to(&mut manifest);
                self.issues.push(serde_json::from_value(manifest).unwrap());
            }
            Verb::Patch(patch) | Verb::PatchStatus(patch) => {
                let issue = self
                    .issues
                    .iter_mut()
                    .find(|issue| issue.address() == *address)
                    .unwrap();
                let mut manifest = json!(issue);
                json_patch::merge(&mut manifest, &patch);
                *issue = serde_json::from_value(manifest).unwrap();
            }
            Verb::Delete => unreachable!(),
        }
    }

    fn resolve_by_hand(&mut self) {
        let plan = triage::resolve(&self.issues[0], "", "mira", self.now).unwrap();
        for verb in [plan.verb].into_iter().chain(plan.follow_up) {
            self.write(&self.issues[0].address(), verb);
        }
    }

    fn states(&self) -> Vec<String> {
        let state = |issue: &Issue| issue.status.clone().unwrap_or_default().state.to_string();
        self.issues.iter().map(state).collect()
    }
}

/// Returns an alert on the Deployment `checkout` that started this many minutes after noon.
fn firing(name: &str, minute: i64) -> Value {
    json!({
        "status": "firing", "startsAt": noon() + SignedDuration::from_mins(minute), "endsAt": "0001-01-01T00:00:00Z",
        "labels": {"alertname": name, "namespace": "shop", "deployment": "checkout", "severity": "warning"},
    })
}

fn resolved(name: &str, minute: i64) -> Value {
    let mut alert = firing(name, minute);
    alert["status"] = "resolved".into();
    alert["endsAt"] = json!(noon() + SignedDuration::from_mins(minute + 1));
    alert
}

fn parse(body: &str) -> Result<Payload, PayloadError> {
    payload::parse(body.as_bytes(), &Inventory::default(), noon())
}

fn parse_alert(alert: &Value, inventory: &Inventory) -> Alert {
    let body = json!({ "alerts": [alert] }).to_string();
    payload::parse(body.as_bytes(), inventory, noon())
        .unwrap()
        .alerts
        .remove(0)
}

/// Parses `name=value` pairs.
fn labelled(labels: &str) -> Value {
    let pairs = labels.split(' ').filter_map(|pair| pair.split_once('='));
    let mut alert = json!({"labels": {"alertname": "Slow", "namespace": "shop"}});
    pairs.for_each(|(name, value)| alert["labels"][name] = value.into());
    alert
}

fn inventory() -> Inventory {
    let object = |name: &str, spec: Value| json!({"metadata": {"name": name, "namespace": "shop"}, "spec": spec});
    let workload = |name: &str| {
        let template = json!({"metadata": {"labels": {"app": name}}});
        object(name, json!({"selector": {}, "serviceName": name, "template": template}))
    };
    let owned = |name: &str, kind: &str, owner: &str| {
        let owner = json!({"apiVersion": "v1", "kind": kind, "name": owner, "uid": "1", "controller": true});
        json!({"metadata": {"name": name, "namespace": "shop", "ownerReferences": [owner]}})
    };
    let nightly = json!({"schedule": "0 2 * * *", "jobTemplate": {}});
    let scaler = json!({"maxReplicas": 3, "scaleTargetRef": {"kind": "Deployment", "name": "checkout"}});
    let mut cluster = Cluster::default();
    for (kind, objects) in [
        ("Deployment", vec![workload("checkout"), workload("kube-state-metrics")]),
        ("StatefulSet", vec![workload("db")]),
        ("CronJob", vec![object("nightly-etl", nightly)]),
        ("ReplicaSet", vec![owned("canary-1", "Rollout", "canary")]),
        ("Job", vec![owned("by-hand", "CronJob", "backup")]),
        (
            "Pod",
            vec![owned("odd", "ReplicaSet", "canary-1"), owned("etcd-1", "Node", "n1")],
        ),
        ("Service", vec![object("web", json!({"selector": {"app": "checkout"}}))]),
        ("HorizontalPodAutoscaler", vec![object("scaler", scaler)]),
        ("Node", vec![json!({"metadata": {"name": "n1"}})]),
    ] {
        assert!(cluster.add(kind, objects).unwrap(), "{kind}");
    }
    Inventory::new(&cluster)
}

#[test]
fn labels_name_the_workload() {
    const EXPORTER: &str = "job=kube-state-metrics service=kube-state-metrics pod=kube-state-metrics-5d6f7b8c9-x2x4z";
    let inventory = inventory();
    for (labels, expected) in [
        (&*format!("deployment=api {EXPORTER}"), "Deployment shop/api"),
        (
            &format!("persistentvolumeclaim=data {EXPORTER}"),
            "PersistentVolumeClaim shop/data",
        ),
        (&format!("node=n2 {EXPORTER}"), "Node /n2"),
        (EXPORTER, "Alert shop/Slow"),
        ("statefulset=db", "StatefulSet shop/db"),
        ("daemonset=agent", "DaemonSet shop/agent"),
        ("job_name=backup-29312345", "CronJob shop/backup"),
        ("job_name=by-hand", "CronJob shop/backup"),
        ("job_name=migrate", "Job shop/migrate"),
        ("workload=cache workload_type=statefulset", "StatefulSet shop/cache"),
        ("workload=db", "StatefulSet shop/db"),
        ("pod=odd", "Rollout shop/canary"),
        ("pod=etcd-1", "Pod shop/etcd-1"),
        ("pod=cart-api-7d4b9c8f6-x2x4z node=n1", "Deployment shop/cart-api"),
        ("pod=cart-api-c7d4b9c8f6-x2x4z", "Deployment shop/cart-api"),
        ("pod=backup-29312345-x2x4z", "CronJob shop/backup"),
        ("pod=kafka-12", "StatefulSet shop/kafka"),
        ("pod=log-agent-x2x4z", "DaemonSet shop/log-agent"),
        ("pod=debug-shell", "Pod shop/debug-shell"),
        (
            "pod=pg-exporter-0 job=kube-state-metrics",
            "StatefulSet shop/pg-exporter",
        ),
        ("pod=node-exporter-x2x4z job=node-exporter instance=n1:9100", "Node /n1"),
        ("horizontalpodautoscaler=scaler", "Deployment shop/checkout"),
        ("service=web", "Deployment shop/checkout"),
        ("job=checkout", "Deployment shop/checkout"),
        ("container=db job=kubelet", "StatefulSet shop/db"),
        ("service=payments", "Service shop/payments"),
        ("job=probes", "Alert shop/Slow"),
        (
            "pod=nginx-0 exported_namespace=bank exported_service=api",
            "Service bank/api",
        ),
        ("namespace= deployment=checkout", "Deployment shop/checkout"),
        ("namespace=bank app=checkout", "Service bank/checkout"),
        ("namespace=../x deployment=<b>", "Alert /Slow"),
        (
            "alertname=DatasourceNoData rulename=Latency deployment=checkout",
            "Alert shop/DatasourceNoData Latency",
        ),
    ] {
        let ResourceRef { kind, namespace, name } = parse_alert(&labelled(labels), &inventory).subject.resource;
        assert_eq!(format!("{kind} {namespace}/{name}"), expected, "{labels}");
    }
}

#[test]
fn labels_give_the_severity() {
    for (labels, expected) in [
        ("severity=critical", Severity::Critical),
        ("severity=Page", Severity::Critical),
        ("priority=P1", Severity::Critical),
        ("severity=error", Severity::High),
        ("severity=warning", Severity::Medium),
        ("severity=info", Severity::Low),
        ("", Severity::Medium),
    ] {
        let alert = parse_alert(&labelled(labels), &Inventory::default());
        assert_eq!(alert.severity, expected, "{labels}");
    }
}

#[test]
fn bad_alert_does_not_lose_others() {
    let body = r#"{"version": "1", "orgId": 1, "status": "firing", "truncatedAlerts": 2, "commonLabels": null, "alerts": [
        {"status": "resolved", "labels": {"alertname": "A", "port": 80, "gone": null}, "annotations": null,
         "startsAt": "2026-09-23T13:16:47.085355886+02:00", "endsAt": "soon", "generatorURL": "", "values": null},
        7, {"labels": []}, {"status": "pending", "labels": {"a": "b"}}, {},
        {"labels": {"alertname": "Watchdog"}}, {"labels": {"alertname": "X", "severity": "none"}},
        {"labels": {"alertname": "TestAlert", "instance": "Grafana"}}
    ]}"#;
    let payload = parse(body).unwrap();
    assert_eq!((payload.alerts.len(), payload.invalid, payload.ignored), (1, 4, 3));
    assert!(payload.alerts[0].is_resolved);
    let details = payload.alerts[0].details(&Credentials::default(), noon());
    assert_eq!(details.starts_at, "2026-09-23T11:16:47Z");
    assert_eq!((json!(details.labels), details.url), (json!({"port": "80"}), None));
    assert_eq!(
        payload.warnings[2],
        "alerts[3] must have the status `firing` or `resolved`"
    );
    assert!(payload.warnings[4].contains("left out 2 alerts"));
}

#[test]
fn other_bodies_are_refused() {
    let too_many = format!(r#"{{"alerts": [{}0]}}"#, "0,".repeat(MAX_ALERTS));
    for body in ["", "[[], null, null]", "{}", r#"{"alerts": {}}"#, &too_many] {
        assert_eq!(parse(body).unwrap_err(), PayloadError::Format);
    }
    assert_eq!(parse(r#"{"alerts": ["#).unwrap_err(), PayloadError::Syntax(1, 12));
    assert!(matches!(
        parse(r#"{"alerts": [1]}"#),
        Err(PayloadError::NoValidAlert(_))
    ));
    assert!(parse(r#"{"alerts": null}"#).unwrap().alerts.is_empty());
}

#[test]
fn details_are_masked_and_bounded() {
    let mut alert = labelled("password=hunter2 dsn=postgres://app:hunter2@db/shop");
    (0..500).for_each(|number| alert["labels"][format!("z{number}")] = "x".repeat(500).into());
    alert["annotations"] = json!({
        "summary": format!("\u{1b}[31mtoken=hunter2 {}", "é".repeat(50_000)), "runbook_url": "javascript:alert(1)",
    });
    alert["generatorURL"] = "https://ana:hunter2@prometheus/graph".into();
    let details = parse_alert(&alert, &Inventory::default()).details(&Credentials::default(), noon());
    let text = json!(details).to_string();
    assert!(text.len() < 4000 && !text.contains("hunter2"), "{text}");
    assert!(details.summary.starts_with("token=*** é"));
    assert_eq!(details.runbook_url, None);
}

#[test]
fn any_alert_name_gives_valid_incident_name() {
    let valid = regex::Regex::new(r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$").unwrap();
    let mut store = Store::new();
    store
        .send(&["高い", "a..b -.c", "", &"x".repeat(999)].map(|name| json!({"labels": {"alertname": name, "a": "b"}})));
    assert_eq!(store.issues.len(), 4);
    for issue in &store.issues {
        assert!(
            valid.is_match(issue.name()) && issue.name().len() <= 63,
            "{}",
            issue.name()
        );
        assert_eq!(issue.namespace(), "default");
    }
}

#[test]
fn incident_resolves_with_its_last_alert() {
    let mut store = Store::new();
    assert_eq!(store.send(&[firing("A", -9), firing("B", -5)]), [Opened, Joined]);
    assert_eq!(store.issues[0].spec.description, "checkout: A");
    let writes = store.writes;
    assert_eq!(store.send(&[firing("A", -2), resolved("C", -5)]), [Repeated, Ignored]);
    assert_eq!(store.writes, writes);
    assert_eq!(store.send(&[resolved("A", -9)]), [Resolved]);
    assert_eq!(store.states(), ["Detected"], "a missing alert has not ended");
    assert_eq!(stored::alerts(&store.issues[0])[0].name, "B");
    store.send(&[resolved("B", -5)]);
    let status = store.issues[0].status.clone().unwrap();
    assert_eq!(status.resolution, "recovered: the alert resolved at 11:56 UTC");
    assert_eq!(status.detected_at, Some(noon() - SignedDuration::from_mins(9)));
}

#[test]
fn only_a_new_start_reopens() {
    let mut store = Store::new();
    store.send(&[firing("A", -9)]);
    store.send(&[resolved("A", -9)]);
    assert_eq!(store.send(&[firing("A", -9)]), [Ignored]);
    store.wait(5);
    assert_eq!(store.send(&[firing("A", 3)]), [Opened]);
    assert_eq!(store.send(&[resolved("A", -9), resolved("A", -30)]), [Ignored; 2]);
    assert_eq!(store.states(), ["Detected"]);
    store.send(&[resolved("A", 3)]);
    store.wait(11);
    store.send(&[firing("A", 15)]);
    assert_eq!(store.states(), ["Resolved", "Detected"]);
}

#[test]
fn old_start_fires_again_minutes_later() {
    let mut store = Store::new();
    store.send(&[firing("A", -9)]);
    store.send(&[resolved("A", -9)]);
    store.wait(3);
    assert_eq!(store.send(&[firing("A", -9)]), [Opened]);
}

#[test]
fn alerts_without_times_fire_repeatedly() {
    let mut store = Store::new();
    for _ in 0..2 {
        assert_eq!(store.send(&[json!({"labels": {"alertname": "A"}})]), [Opened]);
        store.send(&[json!({"status": "resolved", "labels": {"alertname": "A"}})]);
        assert_eq!(store.states(), ["Resolved"]);
    }
}

#[test]
fn repeat_keeps_manual_resolution() {
    let mut store = Store::new();
    store.send(&[firing("A", -9)]);
    store.resolve_by_hand();
    store.wait(5);
    assert_eq!(store.send(&[firing("A", -9), firing("A", -3)]), [Repeated; 2]);
    assert_eq!(store.states(), ["Resolved"]);
    assert_eq!(store.send(&[firing("A", 4)]), [Opened]);
    assert_eq!(store.send(&[firing("A", 4)]), [Repeated]);
    store.send(&[resolved("A", 4)]);
    assert_eq!(store.states(), ["Resolved"; 2]);
}

#[test]
fn end_does_not_resolve_joined_incident() {
    let mut store = Store::new();
    let mut issue = Issue::clone(&incident().in_namespace("shop").state("Analyzing".into()));
    issue.spec.resource = parse_alert(&firing("A", 0), &Inventory::default()).subject.resource;
    store.issues.push(issue);
    assert_eq!(store.send(&[firing("A", -9), labelled("app=checkout")]), [Joined; 2]);
    store.send(&[resolved("A", -9)]);
    assert_eq!(store.states(), ["Analyzing"]);
    assert_eq!(store.issues[0].spec.severity, Severity::Medium);
    assert!(stored::state(&store.issues[0]).is_some() && !origin::is_from_alert(&store.issues[0]));
}

#[test]
fn worse_alert_ends_the_acknowledgement() {
    let mut store = Store::new();
    store.send(&[firing("A", -9)]);
    let acknowledge = triage::acknowledge(&store.issues[0], "mira", store.now);
    store.write(&store.issues[0].address(), acknowledge.verb);
    store.send(&[firing("B", -9)]);
    assert!(responses::is_acknowledged(&store.issues[0]));
    store.send(&[labelled("deployment=checkout severity=critical")]);
    let issue = &store.issues[0];
    assert_eq!(
        (&issue.spec.severity, &*issue.spec.description),
        (&Severity::Critical, "checkout: Slow")
    );
    assert!(!responses::is_acknowledged(issue));
}

#[test]
fn other_alert_does_not_reopen() {
    let mut store = Store::new();
    store.send(&[firing("A", -9)]);
    store.send(&[resolved("A", -9)]);
    assert_eq!(store.send(&[firing("B", 0)]), [Opened]);
    assert_eq!(store.states(), ["Resolved", "Detected"]);
}

#[test]
fn chronic_warning_does_not_hold_critical_incident() {
    let (mut store, mut critical) = (Store::new(), labelled("deployment=checkout severity=critical"));
    store.send(&[firing("Chronic", -90), critical.clone()]);
    critical["status"] = "resolved".into();
    store.send(&[critical]);
    assert_eq!(stored::state(&store.issues[0]).unwrap().ended_at, Some(noon()));
    store.wait(29);
    assert_eq!(store.states(), ["Detected"]);
    store.wait(1);
    assert_eq!(store.send(&[firing("Chronic", -90)]), [Opened]);
    assert_eq!(store.send(&[firing("Chronic", -90)]), [Repeated]);
    assert_eq!(store.states(), ["Resolved", "Detected"]);
    assert_eq!(store.issues[1].spec.severity, Severity::Medium);
}

#[test]
fn end_is_found_without_the_pod() {
    let (mut store, mut alert) = (Store::new(), labelled("pod=odd"));
    store.send_with(&inventory(), &[alert.clone()]);
    alert["status"] = "resolved".into();
    store.send(&[alert]);
    assert_eq!(store.states(), ["Resolved"]);
}

#[test]
fn alert_without_news_expires() {
    let mut store = Store::new();
    store.send(&[firing("A", 0)]);
    for _ in 0..5 {
        store.wait(24 * 60);
        assert_eq!(store.send(&[firing("A", 0)]), [Repeated]);
    }
    store.wait(48 * 60);
    let resolution = store.issues[0].status.clone().unwrap().resolution;
    assert_eq!(resolution, "expired: no news of the alert for 48 hours");
    assert_eq!(store.send(&[firing("A", 0)]), [Opened]);
    assert_eq!(store.states(), ["Resolved", "Detected"]);
}

#[test]
fn imported_alert_does_not_expire() {
    let mut store = Store::new();
    store.send(&[firing("A", 0)]);
    let mark = json!({"metadata": {"annotations": {keys::IMPORTED_AT: noon()}}});
    store.write(&store.issues[0].address(), Verb::Patch(mark));
    store.wait(100 * 60);
    assert_eq!(store.states(), ["Detected"]);
}

#[test]
fn only_firing_alert_confirms_import() {
    let mut minor = firing("C", 0);
    minor["labels"]["severity"] = "info".into();
    for (news, is_confirmed) in [
        (firing("A", 0), true),
        (firing("New", 1), true),
        (resolved("B", 0), false),
        (minor, false),
    ] {
        let mut store = Store::new();
        store.send(&[firing("A", 0), firing("B", 0)]);
        let mark = json!({"metadata": {"annotations": {keys::IMPORTED_AT: noon()}}});
        store.write(&store.issues[0].address(), Verb::Patch(mark));
        store.wait(5);
        assert!(awaits_confirmation(&store.issues[0]));
        store.send(std::slice::from_ref(&news));
        assert_eq!(store.issues.iter().any(awaits_confirmation), !is_confirmed, "{news}");
    }
}

#[test]
fn milder_alert_opens_incident_beside_import() {
    let mut minor = firing("C", 0);
    minor["labels"]["severity"] = "info".into();
    let mut store = Store::new();
    store.send(&[firing("A", 0)]);
    let mark = json!({"metadata": {"annotations": {keys::IMPORTED_AT: noon()}}});
    store.write(&store.issues[0].address(), Verb::Patch(mark));
    assert_eq!(store.send(&[minor]), [Opened]);
    assert_eq!(
        store.issues.iter().filter(|issue| awaits_confirmation(issue)).count(),
        1
    );
}

#[test]
fn thousands_of_alerts_fit_one_annotation() {
    let all = |alert: fn(&str, i64) -> Value| {
        let alerts = (0..=MAX_TRACKED).map(|number| alert(&format!("A{number}"), -9));
        alerts.collect::<Vec<_>>()
    };
    let mut store = Store::new();
    let outcomes = store.send(&all(firing));
    assert_eq!(outcomes[MAX_TRACKED - 1..], [Joined, Untracked]);
    assert!(store.issues[0].annotation(keys::ALERTS).unwrap().len() < 120_000);
    assert_eq!(
        (stored::count(&store.issues[0]), stored::alerts(&store.issues[0]).len()),
        (MAX_TRACKED, 10)
    );
    let mut ends = all(resolved);
    ends[MAX_TRACKED]["status"] = "firing".into();
    assert_eq!(store.send(&ends)[MAX_TRACKED - 1..], [Resolved, Joined]);
    assert_eq!(store.states(), ["Detected"]);
}

#[test]
fn batches_keep_an_object_together() {
    let alerts = ["a", "b", "c", "a", "b"].map(|name| labelled(&format!("deployment={name}")));
    let alerts = alerts.iter().map(|alert| parse_alert(alert, &Inventory::default()));
    let sizes: Vec<_> = batches(alerts.collect(), 2).iter().map(Vec::len).collect();
    assert_eq!(sizes, [4, 1]);
}

#[test]
fn numbers_continue_after_the_stored_ones() {
    let mut numbers = IncidentNumbers::default();
    for stored in ["INC-20260923-007", "INC-20260923-002", "INC-20260922-900", "odd"] {
        numbers.mark_used(stored);
    }
    assert_eq!(
        [(); 2].map(|()| numbers.take(noon())),
        ["INC-20260923-008", "INC-20260923-009"]
    );
}

#[test]
fn highest_number_does_not_end_counting() {
    let mut numbers = IncidentNumbers::default();
    for stored in ["INC-20260923-4294967295", "INC-20260923-999999", "INC-20260923-1000001"] {
        numbers.mark_used(stored);
    }
    assert_eq!(
        [(); 2].map(|()| numbers.take(noon())),
        ["INC-20260923-1000000", "INC-20260923-1000002"]
    );
}

#[test]
fn copied_fingerprint_captures_no_alert() {
    let (start, end) = (firing("Slow", 0), resolved("Slow", 0));
    for history in [vec![start.clone()], vec![start.clone(), end]] {
        let mut store = Store::new();
        for alert in history {
            store.send(&[alert]);
        }
        store.issues[0].metadata.namespace = Some("spy".into());
        store.issues[0].spec.resource.namespace = "spy".into();
        assert_eq!(store.send(std::slice::from_ref(&start)), [Opened]);
        assert_eq!(store.issues[1].namespace(), "shop");
    }
}

#[test]
fn full_or_unreadable_incident_hides_no_alert() {
    for (key, value) in [(keys::ALERTS, "?".to_owned()), ("filler", "x".repeat(255 * 1024))] {
        let mut store = Store::new();
        store.send(&[firing("Slow", 0)]);
        let annotations = store.issues[0].metadata.annotations.as_mut().unwrap();
        annotations.insert(key.into(), value.clone());
        assert_eq!(store.send(&[firing("Down", 0)]), [Opened]);
        assert_eq!(store.issues[0].annotation(key), Some(value.as_str()));
    }
}

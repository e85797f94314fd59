//! The decisions of drills.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{drill::DrillItem, remark::EffectKind};
use opsdeck_domain::{
    approvals::vote::NewVote,
    drills::{DrillRecord, Run, Settings, Situation, approval, incident::unmark, report, stress, target::Target, vote},
    fixes::signature::Signer,
    incidents::record::{
        drilled::real_periods,
        origin::{ALERT_CAUSE, is_chaos},
    },
    maintenance::records::signature::TrustedRecords,
};
use opsdeck_resources::{
    ApprovalMode, ApprovalPolicy, ApprovalRequest, ChaosExperiment, Issue, Severity, Verb,
    issue::{CAUSE_LABEL, annotation},
    vocabulary::VoteChoice,
};
use opsdeck_testkit::fixtures::{incident, noon, policy};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

/// An experiment on a Deployment with two pods. Times are seconds after its creation.
struct Drill {
    experiment: ChaosExperiment,
    record: DrillRecord,
    target: Target,
    stress_pod: Option<Value>,
    policies: Vec<ApprovalPolicy>,
    issues: Vec<Issue>,
    others: Vec<Run>,
    is_frozen: bool,
}

fn time(seconds: i64) -> Timestamp {
    noon() + SignedDuration::from_secs(seconds)
}

fn merge<T: DeserializeOwned + Serialize>(object: &mut T, patch: &Value) {
    let mut json = json!(object);
    json_patch::merge(&mut json, patch);
    *object = serde_json::from_value(json).unwrap();
}

fn apply<T: DeserializeOwned + Serialize>(object: &mut T, verb: &Verb) {
    let (Verb::Patch(patch) | Verb::PatchStatus(patch)) = verb else {
        panic!("{verb:?}")
    };
    merge(object, patch);
}

fn rule(namespace: &str, rule: Value) -> ApprovalPolicy {
    let mut policy = ApprovalPolicy::clone(&policy(ApprovalMode::Manual).in_namespace(namespace));
    (policy.spec.enabled, policy.spec.rules[0].timeout_minutes) = (true, 30);
    merge(&mut policy.spec.rules[0], &rule);
    policy
}

fn signer() -> Signer {
    Signer::new(b"key")
}

impl Drill {
    fn new(spec: Value) -> Self {
        let target = json!({"kind": "Deployment", "name": "checkout", "namespace": "shop"});
        let metadata = json!({"namespace": "shop", "uid": "1", "generation": 1, "creationTimestamp": noon()});
        let defaults = json!({"experimentType": "pod_kill", "duration": "10s", "enabled": true, "target": target});
        let mut experiment = ChaosExperiment::new("kill", serde_json::from_value(defaults).unwrap());
        merge(&mut experiment, &json!({"metadata": metadata, "spec": spec}));
        let pods = [("a", "checkout-1"), ("b", "checkout-1"), ("foreign", "cart-1")].map(|(name, owner)| {
            let (owners, labels) = (
                json!([{"kind": "ReplicaSet", "name": owner}]),
                json!({"pod-template-hash": "1"}),
            );
            json!({
                "metadata": {"name": name, "uid": name, "labels": labels, "ownerReferences": owners},
                "status": {"conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": time(-60)}]},
            })
        });
        let workload = json!({"kind": "Deployment", "metadata": {"name": "checkout"}, "spec": {"replicas": 2}});
        Self {
            experiment,
            record: DrillRecord::default(),
            target: Target::new(&workload, &pods),
            stress_pod: None,
            policies: vec![rule(
                "shop",
                json!({"mode": "auto", "match": {"actionTypes": ["Custom"]}}),
            )],
            issues: Vec::new(),
            others: Vec::new(),
            is_frozen: false,
        }
    }

    /// Starts the drill, and replaces its pods by ones that are not ready.
    fn killed(spec: Value) -> Self {
        let mut drill = Self::new(spec);
        assert_eq!(drill.at(0).state, "Running");
        let chosen = drill.record.runs[0].started.clone().unwrap().pods;
        for pod in drill.target.pods.iter_mut().filter(|pod| chosen.contains(pod)) {
            (pod.uid, pod.ready_since) = ("new".into(), None);
        }
        drill.at(1);
        drill
    }

    fn stressed() -> Self {
        let checks = json!({"abortOnIssueDetected": true, "minHealthyPods": 1});
        Self::stressed_with(json!({"experimentType": "cpu_stress", "safetyChecks": checks}))
    }

    fn stressed_with(spec: Value) -> Self {
        let mut drill = Self::new(spec);
        drill.at(0);
        drill.stress_pod = Some(json!({"status": {"containerStatuses": [{"state": {"running": {}}}]}}));
        assert_eq!(drill.at(1).state, "Running");
        drill
    }

    fn recover(&mut self, second: i64) {
        for pod in &mut self.target.pods {
            pod.ready_since.get_or_insert(time(second));
        }
    }

    fn open_incident(&mut self, second: i64) {
        self.open_with(second, "RequestsFail", Severity::High);
    }

    fn open_with(&mut self, second: i64, cause: &str, severity: Severity) {
        let issue = incident().created(&time(second).to_string()).severity(severity);
        let issue = issue.labelled("app.kubernetes.io/managed-by", "opsdeck");
        self.issues.push(Issue::clone(&issue.labelled(CAUSE_LABEL, cause)));
    }

    fn edit(&mut self, spec: Value) {
        let generation = self.experiment.metadata.generation.unwrap() + 1;
        merge(
            &mut self.experiment,
            &json!({"metadata": {"generation": generation}, "spec": spec}),
        );
    }

    /// Runs one round of the controller.
    fn at(&mut self, second: i64) -> DrillItem {
        let settings = Settings {
            namespaces: ["shop".to_owned()].into(),
            image: Some("opsdeck:1".into()),
        };
        let situation = Situation {
            experiment: &self.experiment,
            settings: &settings,
            own_namespace: "opsdeck",
            policies: self.policies.iter().collect(),
            issues: self.issues.iter().collect(),
            running: self.others.clone(),
            is_frozen: self.is_frozen,
            now: time(second),
        };
        self.record.schedule(&situation);
        if let Some(run) = self.record.current_mut() {
            run.note_response(&situation);
            if run.started.is_some() {
                run.observe(Some(&self.target), self.stress_pod.as_ref(), &situation);
            } else {
                if run.lacks_preview() {
                    run.preview(Some(&self.target), situation.now);
                }
                if run.ended_at.is_none() && run.admit(&situation) {
                    run.start(Some(&self.target), &situation);
                }
            }
        }
        for mark in Vec::from_iter(self.record.runs.iter().flat_map(|run| run.marks(&situation))) {
            apply(&mut self.issues[0], &mark.verb);
        }
        let status = report::status(&self.experiment, &self.record, time(second)).map(|change| change.verb);
        for verb in status.into_iter().chain(self.record.patch(&self.experiment, &signer())) {
            apply(&mut self.experiment, &verb);
        }
        report::item(&self.experiment, Some(&self.record), None)
    }

    #[track_caller]
    fn expect(&mut self, second: i64, state: &str, words: &str) {
        let item = self.at(second);
        assert!(item.state == state && item.message.contains(words), "{words}: {item:?}");
    }

    fn request(&self) -> ApprovalRequest {
        approval::request(&self.experiment, self.record.runs.last().unwrap()).unwrap()
    }

    fn vote(&mut self, shown: &ApprovalRequest, choice: VoteChoice) -> Result<(), vote::Refusal> {
        let vote = NewVote {
            choice,
            approver: "mira".into(),
            reason: String::new(),
            plan_hash: None,
        };
        let write = vote::record(&self.experiment, shown, &vote, Some("fingerprint"), &signer(), time(5))?;
        apply(&mut self.experiment, &write.verb);
        self.record = DrillRecord::verified(&self.experiment, &signer()).unwrap();
        Ok(())
    }
}

#[test]
fn unsafe_specs_fail_with_reason() {
    for (spec, words) in [
        (json!({"experimentType": "network_loss"}), "does not run the type"),
        (json!({"target": {"namespace": "bank"}}), "namespace of the experiment"),
        (json!({"target": {"kind": "Node"}}), "must be a Deployment"),
        (json!({"safetyChecks": {"blockedNamespaces": ["shop"]}}), "exclude"),
        (json!({"safetyChecks": {"allowedNamespaces": ["lab"]}}), "exclude"),
        (json!({"safetyChecks": {"minHealthyPods": 2}}), "would remain: 1"),
        (json!({"parameters": {"count": "2"}}), "would evict all pods"),
        (json!({"parameters": {"allowOutage": "yes"}}), "true or false"),
        (json!({"duration": "2h"}), "from 1s to 1h"),
        (json!({"parameters": {"count": "-1"}}), "from 1 to 10"),
        (json!({"parameters": {"cuont": "2"}}), "no parameter cuont"),
        (json!({"schedule": "often"}), "schedule is invalid"),
    ] {
        Drill::new(spec).expect(0, "Failed", words);
    }
}

#[test]
fn guards_prevent_the_start() {
    type Change = fn(&mut Drill);
    let cases: [(Change, _, _); 6] = [
        (|it| it.is_frozen = true, "Aborted", "freeze"),
        (|it| it.open_incident(-5), "Failed", "has an incident"),
        (|it| it.target.pods[0].ready_since = None, "Failed", "not all"),
        (|it| it.others = Drill::stressed().record.runs, "Pending", "another"),
        (|it| it.edit(json!({"enabled": false})), "Pending", "not enabled"),
        (|it| it.edit(json!({"dryRun": true})), "Completed", "1 of 2 pods"),
    ];
    for (change, state, words) in cases {
        let mut drill = Drill::new(json!({}));
        change(&mut drill);
        drill.expect(0, state, words);
        assert!(drill.record.runs.iter().all(|run| run.started.is_none()));
    }
}

#[test]
fn drill_of_another_target_counts_as_concurrent() {
    for (limit, state) in [(1, "Pending"), (2, "Running")] {
        let mut drill = Drill::new(json!({"safetyChecks": {"maxConcurrentExperiments": limit}}));
        drill.others = Drill::stressed().record.runs;
        drill.others[0].plan.target.name = "cart".into();
        assert_eq!(drill.at(0).state, state);
    }
}

#[test]
fn pod_failure_has_limited_grace_period() {
    let spec = |seconds| json!({"experimentType": "pod_failure", "parameters": {"gracePeriodSeconds": seconds}});
    for (seconds, expected) in [(None, 30), (Some("600"), 600)] {
        let fault = Drill::killed(spec(seconds)).record.runs[0].plan.fault;
        assert_eq!(json!(fault), json!({"evict": {"count": 1, "graceSeconds": expected}}));
    }
    Drill::new(spec(Some("601"))).expect(0, "Failed", "from 1 to 600");
}

#[test]
fn guards_end_the_stress() {
    type Change = fn(&mut Drill);
    let cases: [(Change, _); 7] = [
        (|it| it.is_frozen = true, "freeze"),
        (|it| it.open_incident(2), "An incident"),
        (|it| it.target.pods.clear(), "minHealthyPods"),
        (|it| it.target.revision.clear(), "target was changed"),
        (|it| it.stress_pod = None, "is gone"),
        (|it| it.edit(json!({"enabled": false})), "disabled"),
        (
            |it| merge(&mut it.experiment, &json!({"status": {"state": "Aborted"}})),
            "Somebody",
        ),
    ];
    for (change, words) in cases {
        let mut drill = Drill::stressed();
        change(&mut drill);
        assert!(drill.at(3).message.contains(words), "{words}");
        assert!(!drill.record.runs[0].has_fault(time(3)));
    }
}

#[test]
fn only_new_experiments_are_adopted() {
    let mut drill = Drill::new(json!({"enabled": false}));
    let adopts = |it: &ChaosExperiment, since, now| DrillRecord::adopt(it, time(since), time(now)).is_some();
    let mut of_operator = drill.experiment.clone();
    assert_eq!(
        [(0, 1), (1, 2), (0, 301)].map(|(since, now)| adopts(&of_operator, since, now)),
        [true, false, false]
    );
    merge(
        &mut of_operator,
        &json!({"status": {"state": "Running", "startedAt": noon()}}),
    );
    assert!(!adopts(&of_operator, 0, 1) && drill.record.is_behind(&of_operator));

    drill.at(0);
    drill.experiment.metadata.uid = Some("restored".into());
    assert_eq!(DrillRecord::verified(&drill.experiment, &signer()), None);
    assert!(!adopts(&drill.experiment, 0, 1));
}

#[test]
fn interrupted_start_is_not_repeated() {
    let mut drill = Drill::new(json!({}));
    drill.at(0);
    drill.expect(20, "Aborted", "interrupted");
    drill.edit(json!({"duration": "5s"}));
    assert_eq!(drill.at(21).runs.len(), 1);
}

#[test]
fn schedule_skips_missed_times() {
    let mut drill = Drill::new(json!({"schedule": "0 * * * *", "dryRun": true}));
    assert_eq!(drill.at(0).next_run_at.unwrap(), "2026-09-23T13:00:00Z");
    assert_eq!(
        [3599, 3600, 3600, 7600].map(|second| drill.at(second).runs.len()),
        [0, 1, 1, 1]
    );
    assert_eq!((3..20).map(|hour| drill.at(hour * 3600).runs.len()).max(), Some(10));
}

#[test]
fn approval_is_bound_to_spec() {
    let mut drill = Drill::new(json!({"safetyChecks": {"requireApproval": true}}));
    drill.expect(0, "Pending", "approval");
    let first = drill.request();
    drill.vote(&first, VoteChoice::Approved).unwrap();
    drill.edit(json!({"parameters": {"count": "2", "allowOutage": "true"}}));
    drill.expect(5, "Aborted", "changed");
    drill.expect(5, "Pending", "approval");
    let mut disguised = drill.request();
    disguised.spec = first.spec.clone();
    for shown in [first, disguised] {
        drill.vote(&shown, VoteChoice::Approved).unwrap_err();
    }
    drill.vote(&drill.request(), VoteChoice::Approved).unwrap();
    drill.expect(6, "Running", "");
}

#[test]
fn vote_ends_with_its_revoked_key() {
    for (revoked, state) in [("fingerprint", "Pending"), ("another key", "Running")] {
        let mut drill = Drill::new(json!({"safetyChecks": {"requireApproval": true}}));
        drill.expect(0, "Pending", "approval");
        drill.vote(&drill.request(), VoteChoice::Approved).unwrap();
        let run = drill.record.current_mut().unwrap();
        run.drop_revoked_votes(|key| key == revoked);
        drill.expect(6, state, "");
    }
}

#[test]
fn policy_of_admin_demands_timely_approval() {
    for (choice, state, words) in [
        (None, "Failed", "Nobody has approved"),
        (Some(VoteChoice::Rejected), "Failed", "rejected"),
        (Some(VoteChoice::Approved), "Aborted", "could not start in time"),
    ] {
        let mut floor = ApprovalPolicy::clone(&policy(ApprovalMode::Manual).in_namespace("opsdeck"));
        (floor.spec.enabled, floor.spec.rules[0].timeout_minutes) = (true, 30);
        let mut drill = Drill::new(json!({}));
        drill.policies.push(floor);
        drill.expect(0, "Pending", "approval");
        if let Some(choice) = choice {
            drill.vote(&drill.request(), choice).unwrap();
        }
        drill.expect(7200, state, words);
    }
}

#[test]
fn kill_reports_times_and_marks_incident() {
    let mut drill = Drill::killed(json!({}));
    drill.open_incident(12);
    let sent = json!({"id": "1", "event": "opened", "at": time(12), "channel": "chat", "type": "slack",
                      "state": "sent", "attemptedAt": time(14)});
    let annotations = json!({
        "opsdeck.io/notifications": json!({"deliveries": [sent]}).to_string(),
        annotation::ACKNOWLEDGED_AT: time(30), annotation::RECOVERED_AT: time(50),
    });
    merge(&mut drill.issues[0], &json!({"metadata": {"annotations": annotations}}));
    drill.recover(45);
    let run = drill.at(55).runs.remove(0);
    assert_eq!((&*run.state, run.kept_serving), ("Completed", Some(true)));
    let times = [
        run.detection_seconds,
        run.first_message_seconds,
        run.acknowledgement_seconds,
        run.recovery_seconds,
    ];
    assert_eq!(times, [12, 14, 30, 45].map(Some));
    assert!(is_chaos(&drill.issues[0]) && unmark(&drill.issues[0], time(900)).is_none());
    assert_eq!(real_periods(&drill.issues[0], time(900)), []);
}

#[test]
fn ready_pod_with_errors_is_not_serving() {
    let mut drill = Drill::killed(json!({}));
    drill.open_incident(2);
    drill.issues[0].spec.signal_type = "error_rate".into();
    assert_eq!(drill.at(3).runs[0].kept_serving, Some(false));
}

#[test]
fn outage_beyond_the_drill_is_real() {
    let after = json!({"verifyRecovery": true, "recoveryTimeout": "20s"});
    let mut drill =
        Drill::killed(json!({"parameters": {"count": "2", "allowOutage": "true"}, "postExperiment": after}));
    drill.open_incident(5);
    assert_eq!(drill.at(6).runs[0].kept_serving, Some(false));
    drill.expect(30, "Failed", "did not recover");
    let mut issue = drill.issues.remove(0);
    assert_eq!(real_periods(&issue, time(100)), [(time(30), time(100))]);
    let change = unmark(&issue, time(100)).unwrap();
    apply(&mut issue, &change.verb);
    assert!(!is_chaos(&issue));
}

#[test]
fn stress_explains_only_its_own_effects() {
    for (kind, cause, severity, is_drill, is_counted, is_stopped) in [
        ("cpu_stress", "SlowResponses", Severity::High, true, true, false),
        ("memory_stress", "OutOfMemory", Severity::High, true, true, false),
        ("cpu_stress", "OutOfMemory", Severity::High, false, false, true),
        ("cpu_stress", "SecretMissing", Severity::Critical, false, false, true),
        ("cpu_stress", "ProbeFailed", Severity::Critical, false, true, true),
        ("cpu_stress", ALERT_CAUSE, Severity::Critical, false, false, true),
        ("cpu_stress", ALERT_CAUSE, Severity::Medium, false, true, false),
    ] {
        let mut drill = Drill::stressed_with(json!({"experimentType": kind, "duration": "30m"}));
        drill.open_with(20, cause, severity);
        let item = drill.at(21);
        let found = (
            is_chaos(&drill.issues[0]),
            item.runs[0].incident.is_some(),
            item.message.contains("real outage"),
        );
        assert_eq!(found, (is_drill, is_counted, is_stopped), "{kind} {cause}");
        assert_eq!(real_periods(&drill.issues[0], time(25)).is_empty(), is_drill);
    }
}

#[test]
fn marked_incident_becomes_real_for_good() {
    let mut drill = Drill::stressed_with(json!({"experimentType": "cpu_stress", "duration": "30m"}));
    drill.open_incident(20);
    drill.at(21);
    assert!(is_chaos(&drill.issues[0]));
    for (second, cause) in [(30, "SecretMissing"), (40, "RequestsFail")] {
        merge(
            &mut drill.issues[0],
            &json!({"metadata": {"labels": {CAUSE_LABEL: cause}}}),
        );
        drill.at(second);
        assert_eq!(real_periods(&drill.issues[0], time(50)), [(time(30), time(50))]);
    }
    assert!(unmark(&drill.issues[0], time(50)).is_some());
}

#[test]
fn eviction_explains_only_missing_pods() {
    for (count, cause, is_drill) in [
        ("2", "UnknownCause", true),
        ("2", "SecretMissing", false),
        ("1", "UnknownCause", false),
    ] {
        let mut drill = Drill::killed(json!({"parameters": {"count": count, "allowOutage": "true"}}));
        drill.open_with(5, cause, Severity::Critical);
        assert!(drill.at(6).runs[0].incident.is_some());
        assert_eq!(is_chaos(&drill.issues[0]), is_drill, "{count} {cause}");
    }
}

#[test]
fn last_pod_is_kept_by_default() {
    let spec = json!({"safetyChecks": {"requireApproval": true}});
    let (mut single, mut shrunk) = (Drill::new(spec.clone()), Drill::new(spec));
    shrunk.expect(0, "Pending", "approval");
    shrunk.vote(&shrunk.request(), VoteChoice::Approved).unwrap();
    for drill in [&mut single, &mut shrunk] {
        drill.target.desired = 1;
        drill.target.pods.truncate(1);
        drill.expect(6, "Failed", "would evict all pods");
    }
    assert_eq!(single.record.runs[0].approval, None);
}

#[test]
fn approval_shows_impact_of_drill() {
    let all = json!({"parameters": {"count": "2", "allowOutage": "true"}});
    for (spec, kind, words) in [
        (json!({}), EffectKind::EndedPods, "evicts 1 of 2 pods"),
        (all, EffectKind::Downtime, "evicts all pods"),
        (
            json!({"experimentType": "cpu_stress"}),
            EffectKind::Other,
            "loads a node",
        ),
    ] {
        let mut drill = Drill::new(spec);
        drill.policies.clear();
        drill.expect(0, "Pending", "approval");
        let effect = approval::effect(&drill.request()).unwrap();
        assert!(effect.kind == kind && effect.text.contains(words), "{effect:?}");
    }
}

#[test]
fn failure_after_recovery_is_not_marked() {
    let mut drill = Drill::killed(json!({"duration": "1h"}));
    drill.recover(5);
    drill.at(6);
    drill.open_incident(100);
    assert_eq!(drill.at(101).runs[0].incident, None);
    assert!(!is_chaos(&drill.issues[0]));
}

#[test]
fn forged_marks_hide_no_downtime() {
    let periods = json!([[time(-1), time(900)]]).to_string();
    let mut issue = Issue::clone(
        &incident()
            .raised_by_experiment("kill")
            .annotated("opsdeck.io/drilled", &periods),
    );
    assert_eq!(real_periods(&issue, time(60)), []);
    TrustedRecords::default().admit(&mut issue.metadata, None, true);
    assert_eq!(real_periods(&issue, time(60)), [(time(0), time(60))]);
}

#[test]
fn stress_pod_has_limits_and_deadline() {
    let drill = Drill::stressed();
    let spec =
        stress::pod(&drill.experiment, &drill.record.runs[0], &drill.target, "opsdeck:1").unwrap()["spec"].take();
    let args = [
        "stress",
        "--until=2026-09-23T12:00:10Z",
        "cpu",
        "--cores=1",
        "--percent=80",
    ];
    assert_eq!(spec["containers"][0]["args"], json!(args));
    assert_eq!(spec["containers"][0]["resources"]["limits"]["cpu"], "800m");
    assert_eq!(spec["activeDeadlineSeconds"], 15);
}

#[test]
fn brief_readiness_is_no_recovery() {
    let mut drill = Drill::killed(json!({}));
    drill.recover(2);
    drill.at(3);
    drill.target.pods[0].ready_since = None;
    drill.expect(310, "Completed", "did not recover");
    assert_eq!(drill.at(311).runs[0].recovery_seconds, None);
    assert!(!drill.experiment.status.unwrap().recovery_verified);
}

#[test]
fn replayed_run_explains_no_later_outage() {
    let mut drill = Drill::killed(json!({}));
    drill.recover(120);
    drill.at(121);
    drill.record.runs[0].keep_audited_end(time(10));
    drill.open_incident(100);
    drill.at(122);
    assert_eq!(real_periods(&drill.issues[0], time(122)), [(time(100), time(122))]);
}

#[test]
fn unlisting_aborts_a_running_drill() {
    let mut drill = Drill::stressed();
    let why_off = || Settings::default().why_off("shop");
    let change = report::unlisted_status(&drill.experiment, why_off().unwrap()).unwrap();
    apply(&mut drill.experiment, &change.verb);
    let item = report::item(&drill.experiment, Some(&drill.record), why_off());
    assert_eq!(item.state, "Aborted");
    assert!(item.message.contains("permissions.chaos"), "{item:?}");
}

#[test]
fn stopped_drill_says_why_it_waits() {
    let mut drill = Drill::killed(json!({}));
    drill.is_frozen = true;
    drill.expect(2, "Running", "waits for the recovery");
    drill.recover(3);
    assert_eq!(drill.at(4).message, "A freeze has stopped the drill.");
}

#[test]
fn drill_needs_vote_by_default() {
    let auto =
        |namespace, actions: &[&str]| rule(namespace, json!({"mode": "auto", "match": {"actionTypes": actions}}));
    let quorum = rule("shop", json!({"mode": "quorum", "requiredApprovers": 2}));
    for (policies, after_vote) in [
        (vec![], "Running"),
        (vec![auto("shop", &[]), auto("bank", &["Custom"])], "Running"),
        (vec![quorum, auto("opsdeck", &["Custom"])], "Pending"),
    ] {
        let mut drill = Drill {
            policies,
            ..Drill::new(json!({}))
        };
        drill.expect(0, "Pending", "approval");
        drill.vote(&drill.request(), VoteChoice::Approved).unwrap();
        drill.expect(6, after_vote, "");
    }
}

#[test]
fn schedule_without_auto_rule_is_reported() {
    let mut drill = Drill::new(json!({"schedule": "0 * * * *"}));
    drill.at(0);
    assert!(approval::waits_unexpectedly(&drill.experiment, &[], "opsdeck"));
    assert!(!approval::waits_unexpectedly(
        &drill.experiment,
        &[&drill.policies[0]],
        "opsdeck"
    ));
}

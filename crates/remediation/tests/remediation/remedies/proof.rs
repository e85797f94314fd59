//! The verdicts of a proof over time.

use super::{
    DAY, cluster, now, object,
    workload::{State, Workload, deployment, service},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cluster, ResourceRef, diagnose};
use opsdeck_remediation::{
    Operation, PreparedFix, Progress, Request,
    proof::{Diagnosed, Proof, ProofTimes, Sightings, Verdict},
};
use serde_json::json;

pub(crate) const TIMES: ProofTimes = ProofTimes {
    soak: SignedDuration::from_secs(60),
    timeout: SignedDuration::from_secs(120),
};

pub(crate) fn at(seconds: i64) -> Timestamp {
    now() + SignedDuration::from_secs(seconds)
}

pub(crate) fn fix_of(kind: &str) -> PreparedFix {
    let target = json!({"kind": kind, "namespace": "shop", "name": "web"});
    PreparedFix {
        target: serde_json::from_value::<ResourceRef>(target).unwrap(),
        ..PreparedFix::default()
    }
}

struct Trial(Proof);

impl Trial {
    fn new(fix: &PreparedFix, cluster: &Cluster) -> Self {
        let (diagnosis, time) = (&diagnose(cluster, now()), now());
        let before = Diagnosed {
            cluster,
            diagnosis,
            time,
        };
        Self(Proof::start(&fix.target, fix, before, time))
    }

    fn of_crash() -> Self {
        Self::new(&fix_of("Deployment"), &deployment().pod(5, State::Crashing).cluster())
    }

    /// Opsdeck has seen the cluster since the last check.
    fn verdict(&mut self, progress: &Progress, cluster: &Cluster, read_at: i64, seconds: i64) -> &'static str {
        let mut stored = json!(self.0);
        stored["sightings"] = json!(Sightings::since(at(read_at.max(0))));
        self.0 = serde_json::from_value(stored).unwrap();
        self.after_gap(progress, cluster, read_at, seconds)
    }

    fn after_gap(&mut self, progress: &Progress, cluster: &Cluster, read_at: i64, seconds: i64) -> &'static str {
        // Any check can be the first one of another replica.
        self.0 = serde_json::from_value(json!(self.0)).unwrap();
        let (diagnosis, time) = (&diagnose(cluster, at(read_at)), at(read_at));
        name(&self.0.check(
            Some((
                progress,
                Diagnosed {
                    cluster,
                    diagnosis,
                    time,
                },
            )),
            TIMES,
            at(seconds),
        ))
    }

    /// Returns the verdicts for the states of the workload at the given seconds.
    fn run<const N: usize>(&mut self, steps: [(i64, &Workload); N]) -> [&'static str; N] {
        steps.map(|(seconds, workload)| self.verdict(&Progress::Done, &workload.cluster(), seconds, seconds))
    }
}

fn name(verdict: &Verdict) -> &'static str {
    match verdict {
        Verdict::Waiting { .. } => "waiting",
        Verdict::Soaking { .. } => "soaking",
        Verdict::Paused => "paused",
        Verdict::Fixed(_) => "fixed",
        Verdict::Failed(_) => "failed",
        Verdict::Inconclusive(_) => "inconclusive",
    }
}

fn new_pod(state: State) -> Workload {
    deployment().pod(0, state)
}

#[test]
fn fix_counts_after_the_soak_time() {
    let (starting, ready) = (new_pod(State::Starting), new_pod(State::Ready));
    let verdicts = Trial::of_crash().run([(5, &starting), (100, &ready), (159, &ready), (160, &ready)]);
    assert_eq!(verdicts, ["waiting", "soaking", "soaking", "fixed"]);
}

#[test]
fn old_diagnosis_proves_nothing() {
    let (mut trial, ready) = (Trial::of_crash(), new_pod(State::Ready).cluster());
    assert_eq!(trial.verdict(&Progress::Done, &ready, -1, 5), "waiting");
    assert_eq!(trial.verdict(&Progress::Done, &ready, 10, 10), "soaking");
    assert_eq!(trial.verdict(&Progress::Done, &ready, 10, 80), "soaking");
}

/// Returns the first final verdict of checks every ten seconds, and its second.
fn first_result(trial: &mut Trial, workload: &Workload, from: i64) -> (&'static str, i64) {
    let cluster = workload.cluster();
    let verdicts = (from..from + 600).step_by(10);
    let mut verdicts = verdicts.map(|second| (trial.after_gap(&Progress::Done, &cluster, second, second), second));
    verdicts
        .find(|(verdict, _)| !["waiting", "soaking"].contains(verdict))
        .unwrap()
}

/// Returns the cluster with one old pod, whose last run has crashed at a second of the proof.
fn crashed_at(second: i64, restarts: i32) -> Cluster {
    let mut objects = deployment().pod(5, State::Crashing).objects();
    for pod in objects.iter_mut().filter(|it| it["kind"] == "Pod") {
        let container = &mut pod["status"]["containerStatuses"][0];
        container["restartCount"] = restarts.into();
        let run = &mut container["lastState"]["terminated"];
        (run["startedAt"], run["finishedAt"]) = (json!(at(second)), json!(at(second + 1)));
    }
    cluster(objects)
}

#[test]
fn pod_in_back_off_gets_its_next_start() {
    // A revert in Git names the workload, and is pending until its pods are ready.
    let pending = Progress::Pending("0 of 1 replicas are ready.".into());
    let verdict_after_timeout = |cluster: &Cluster| {
        let mut trial = Trial::of_crash();
        let verdicts = (10..=300)
            .step_by(10)
            .map(|second| trial.after_gap(&pending, cluster, second, second));
        (verdicts.last().unwrap(), trial)
    };
    let (verdict, mut trial) = verdict_after_timeout(&crashed_at(-10, 4));
    assert_eq!(verdict, "waiting");
    assert_eq!(first_result(&mut trial, &new_pod(State::Ready), 310).0, "fixed");
    assert_eq!(verdict_after_timeout(&crashed_at(100, 4)).0, "failed");
}

#[test]
fn outage_does_not_count() {
    for (workload, verdict, remaining) in [
        (new_pod(State::Ready), "fixed", 50),
        (new_pod(State::NoRegistry), "failed", 10),
        (deployment().pod(5, State::Crashing), "failed", 100),
    ] {
        let (mut trial, cluster) = (Trial::of_crash(), workload.cluster());
        trial.after_gap(&Progress::Done, &cluster, 10, 10);
        trial.after_gap(&Progress::Done, &cluster, 20, 20);
        assert_eq!(name(&trial.0.check(None, TIMES, at(900))), "paused");
        assert_eq!(first_result(&mut trial, &workload, 1000), (verdict, 1000 + remaining));
    }
}

#[test]
fn jump_of_the_clock_decides_nothing() {
    let (ready, crashing) = (new_pod(State::Ready), deployment().pod(5, State::Crashing));
    let mut trial = Trial::of_crash();
    trial.after_gap(&Progress::Done, &crashing.cluster(), 10, 10);
    assert_eq!(
        trial.after_gap(&Progress::Done, &crashing.cluster(), 10, 9000),
        "waiting"
    );
    assert_eq!(first_result(&mut trial, &ready, 9000), ("fixed", 9060));

    let mut trial = Trial::of_crash();
    trial.after_gap(&Progress::Done, &ready.cluster(), 10, 10);
    assert_eq!(first_result(&mut trial, &ready, -100), ("fixed", -40));
}

#[test]
fn slow_diagnoses_still_end_the_proof() {
    let (mut trial, ready) = (Trial::of_crash(), new_pod(State::Ready).cluster());
    let verdicts = [45, 90, 135].map(|second| trial.after_gap(&Progress::Done, &ready, second, second));
    assert_eq!(verdicts, ["soaking", "soaking", "fixed"]);
}

#[test]
fn progress_of_the_action_decides_first() {
    let ready = new_pod(State::Ready).cluster();
    for (progress, seconds, expected) in [
        (Progress::Pending("1 of 3 replicas are updated".into()), 5, "waiting"),
        (
            Progress::Pending("1 of 3 replicas are updated".into()),
            120,
            "inconclusive",
        ),
        (Progress::Failed("the Job has failed".into()), 5, "failed"),
        (Progress::Overwritten("the image has changed".into()), 5, "inconclusive"),
    ] {
        assert_eq!(
            Trial::of_crash().verdict(&progress, &ready, seconds, seconds),
            expected,
            "{progress:?}"
        );
    }
}

#[test]
fn only_new_pods_fail_the_proof_early() {
    let old = deployment().pod(5, State::Crashing);
    assert_eq!(
        Trial::of_crash().run([(5, &old), (119, &old), (120, &old)]),
        ["waiting", "waiting", "failed"]
    );
    // Another cause is no success, even before it has settled.
    let new = new_pod(State::NoRegistry);
    assert_eq!(Trial::of_crash().run([(5, &new), (25, &new)]), ["waiting", "failed"]);
}

#[test]
fn restart_begins_the_soak_again() {
    let (ready, restarted) = (new_pod(State::Ready), new_pod(State::Restarted));
    let steps = [
        (5, &ready),
        (50, &restarted),
        (51, &restarted),
        (70, &restarted),
        (111, &restarted),
    ];
    assert_eq!(
        Trial::of_crash().run(steps),
        ["soaking", "waiting", "soaking", "soaking", "fixed"]
    );
}

#[test]
fn second_relapse_fails() {
    let (ready, crashing) = (new_pod(State::Ready), new_pod(State::Crashing));
    let verdicts = Trial::of_crash().run([(5, &ready), (10, &crashing), (15, &ready), (20, &crashing)]);
    assert_eq!(verdicts, ["soaking", "waiting", "soaking", "failed"]);
}

#[test]
fn unrelated_failure_keeps_the_fix() {
    let both = new_pod(State::Ready).with(Workload::new("Deployment", "cart").pod(0, State::Crashing).objects());
    assert_eq!(Trial::of_crash().run([(5, &both), (65, &both)]), ["soaking", "fixed"]);
}

#[test]
fn caller_that_stays_broken_keeps_fix() {
    let env = json!({"env": [{"name": "WEB_URL", "value": "http://web:80"}]});
    let caller = Workload::new("Deployment", "cart")
        .set(DAY, env)
        .pod(5, State::Crashing);
    let others = || {
        caller
            .objects()
            .into_iter()
            .chain([service(json!({"app": "web"}), json!(8080))])
    };
    let before = deployment().patch(json!({"spec": {"replicas": 0}})).with(others());
    let mut after = new_pod(State::Ready).with(others()).cluster();
    let fix = fix_of("Deployment");
    let stop = json!({"resource": fix.target, "field": "spec.replicas", "from": "1", "to": "0", "time": at(-360)});
    after.observed_changes.push(serde_json::from_value(stop).unwrap());
    assert_eq!(diagnose(&after, now()).findings[0].changes[0].resource, fix.target);
    let mut trial = Trial::new(&fix, &before.cluster());
    let verdicts = [5, 65].map(|seconds| trial.verdict(&Progress::Done, &after, seconds, seconds));
    assert_eq!(verdicts, ["soaking", "fixed"]);
}

#[test]
fn broken_service_fails_the_fix() {
    let service = || [service(json!({"app": "web", "tier": "front"}), json!(8080))];
    let before = deployment().pod(5, State::Crashing).with(service());
    let relabeled = deployment().revise(0, json!({"metadata": {"labels": {"tier": "back"}}}));
    let after = relabeled.pod(0, State::Ready).with(service());
    let mut trial = Trial::new(&fix_of("Deployment"), &before.cluster());
    assert_eq!(trial.run([(5, &after), (120, &after)]), ["waiting", "failed"]);
}

#[test]
fn stopped_workload_is_not_fixed() {
    let stopped = deployment().patch(json!({"spec": {"replicas": 0}}));
    assert_eq!(Trial::of_crash().run([(5, &stopped)]), ["inconclusive"]);
}

#[test]
fn distant_next_run_is_inconclusive() {
    for (schedule, expected) in [("0 3 * * *", "inconclusive"), ("* * * * *", "waiting")] {
        let mut cron_job = object("CronJob", "web", json!({"schedule": schedule, "jobTemplate": {}}));
        cron_job["status"] = json!({"lastScheduleTime": now()});
        let cluster = cluster([cron_job]);
        let pending = Progress::Pending("no Job has run yet".into());
        assert_eq!(
            Trial::new(&fix_of("CronJob"), &cluster).verdict(&pending, &cluster, 5, 5),
            expected
        );
    }
}

#[test]
fn cron_job_needs_a_successful_run() {
    let with_success = |time: Timestamp| {
        let mut cron_job = object("CronJob", "web", json!({"schedule": "* * * * *", "jobTemplate": {}}));
        cron_job["status"] = json!({"lastScheduleTime": now(), "lastSuccessfulTime": time});
        cluster([cron_job])
    };
    let (before, after) = (with_success(at(-600)), with_success(at(62)));
    let mut trial = Trial::new(&fix_of("CronJob"), &before);
    assert_eq!(trial.verdict(&Progress::Done, &before, 61, 61), "waiting");
    assert_eq!(trial.verdict(&Progress::Done, &after, 63, 63), "soaking");
}

#[test]
fn only_evictions_of_new_pods_count() {
    let evicted = |minutes_ago| deployment().pod(minutes_ago, State::Evicted);
    for (minutes_ago, expected) in [(2, "soaking"), (0, "waiting")] {
        let mut trial = Trial::new(&fix_of("Deployment"), &evicted(2).cluster());
        assert_eq!(trial.run([(5, &evicted(minutes_ago).pod(0, State::Ready))]), [expected]);
    }
}

#[test]
fn unsettled_problem_is_no_relapse() {
    let ready = new_pod(State::Ready);
    let scaling = ready
        .clone()
        .pod(0, State::Unschedulable("0/1 nodes are available: 1 Insufficient cpu."));
    let verdicts = Trial::of_crash().run([(5, &ready), (10, &scaling), (15, &ready), (20, &scaling)]);
    assert_eq!(verdicts, ["soaking", "waiting", "soaking", "waiting"]);
}

#[test]
fn long_back_off_keeps_the_fix() {
    let crashing = deployment().pod(5, State::Crashing);
    let (cluster, time) = (&crashing.cluster(), now());
    let diagnosis = &diagnose(cluster, time);
    let before = Diagnosed {
        cluster,
        diagnosis,
        time,
    };
    let proof = Proof::start(&fix_of("Deployment").target, &fix_of("Service"), before, time);
    let verdicts = Trial(proof.clone()).run([(120, &crashing), (520, &crashing)]);
    assert_eq!(verdicts, ["waiting", "inconclusive"]);
    let verdict = Trial(proof).verdict(&Progress::Done, &crashed_at(100, 6), 120, 120);
    assert_eq!(verdict, "failed");
}

#[test]
fn diagnostic_command_is_inconclusive() {
    let mut fix = fix_of("Deployment");
    let (container, command) = ("app".into(), vec!["uptime".into()]);
    fix.operations.push(Operation {
        request: Request::Exec { container, command },
        ..Operation::default()
    });
    let ready = deployment().pod(DAY, State::Ready);
    assert_eq!(Trial::new(&fix, &ready.cluster()).run([(5, &ready)]), ["inconclusive"]);
}

#[test]
fn recovering_caller_outlasts_the_timeout() {
    let (fix, cluster) = (fix_of("Deployment"), deployment().pod(DAY, State::Ready).cluster());
    let caller = ResourceRef {
        name: "caller".into(),
        ..fix.target.clone()
    };
    let mut proof = json!(Trial::of_crash().0);
    (proof["scope"]["affected"], proof["sightings"]) = (json!([caller]), json!(Sightings::since(at(200))));
    for (recovering, expected) in [(vec![fix.target.clone()], "waiting"), (vec![], "inconclusive")] {
        let mut diagnosis = diagnose(&cluster, at(200));
        (diagnosis.starting, diagnosis.recovering) = (vec![caller.clone()], recovering);
        let diagnosed = Diagnosed {
            cluster: &cluster,
            diagnosis: &diagnosis,
            time: at(200),
        };
        let mut proof: Proof = serde_json::from_value(proof.clone()).unwrap();
        assert_eq!(
            name(&proof.check(Some((&Progress::Done, diagnosed)), TIMES, at(200))),
            expected
        );
    }
}

#[test]
fn lifted_quota_waits_for_the_controller() {
    let message = "Error creating: pods \"web-h1-a\" is forbidden: exceeded quota: web, requested: pods=1, used: \
                   pods=0, limited: pods=0";
    let refused = |minutes| deployment().with([super::event("ReplicaSet", "web-h1", minutes, "FailedCreate", message)]);
    let start = || {
        let (cluster, time) = (&refused(5).cluster(), now());
        let diagnosis = &diagnose(cluster, time);
        let before = Diagnosed {
            cluster,
            diagnosis,
            time,
        };
        Trial(Proof::start(
            &fix_of("Deployment").target,
            &fix_of("ResourceQuota"),
            before,
            time,
        ))
    };
    let (starting, ready) = (new_pod(State::Starting), new_pod(State::Ready));
    let verdicts = start().run([(130, &refused(5)), (140, &starting), (150, &ready), (210, &ready)]);
    assert_eq!(verdicts, ["waiting", "waiting", "soaking", "fixed"]);
    assert_eq!(start().run([(130, &refused(-1))]), ["failed"]);
}

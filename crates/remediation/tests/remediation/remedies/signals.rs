//! The verdicts of a proof that has logs or metrics. The fix is applied at second 0.

use super::{
    DAY, now,
    proof::{TIMES, at, fix_of},
    workload::{State, Workload, deployment, service},
};
use jiff::SignedDuration;
use opsdeck_diagnosis::{
    Cause, Cluster, ContainerRef, Diagnosis, Point, ResourceRef,
    Signal::{self, LatencyP90, LogErrors, RejectedRatio, Requests, SuccessRatio},
    diagnose,
};
use opsdeck_remediation::{
    Progress,
    proof::{Diagnosed, Proof, ProofTimes, Verdict},
};
use serde_json::{Value, json};
use std::fmt::Write as _;

/// The start of the problem.
const ONSET: i64 = -300;

/// A workload, a signal, and its value at each second. NaN stands for no data.
type Metric = (&'static str, Signal, fn(i64) -> f64);

const NONE: f64 = f64::NAN;
const TRAFFIC: Metric = ("web", Requests, |_| 5.0);

/// Returns the value before the problem, during it, or after the fix.
fn phases(second: i64, [normal, before, after]: [f64; 3]) -> f64 {
    match second {
        ..ONSET => normal,
        ONSET..=0 => before,
        _ => after,
    }
}

fn workload(name: &str) -> ResourceRef {
    ResourceRef::new("Deployment", "shop", name)
}

/// Returns `web` with its Service and its caller `cart`.
fn shop(web: Workload, caller_namespace: &str) -> Cluster {
    let env = json!([{"name": "WEB_URL", "value": "http://web.shop:80"}, {"name": "DB_URL", "value": "http://db:80"}]);
    let cart = Workload::new("Deployment", "cart").set(DAY, json!({"env": env}));
    let cart = cart.patch(json!({"status": {"availableReplicas": 1}}));
    let moved = cart.pod(DAY, State::Ready).objects().into_iter().map(|mut object| {
        object["metadata"]["namespace"] = caller_namespace.into();
        object
    });
    web.with(moved)
        .with([service(json!({"app": "web"}), json!(8080))])
        .cluster()
}

struct Trial {
    before: Cluster,
    after: Cluster,
    metrics: Vec<Metric>,
    /// The number of errors that `web` logs in each second.
    logged: Option<fn(i64) -> usize>,
    /// The signal of `web` that has opened the incident, and the second at which its finding ends.
    opened_by: Option<(Signal, i64)>,
    /// The start of the problems of other workloads.
    others_since: i64,
    /// The workloads that the problem has affected, and that count as starting after the fix.
    recovering: Vec<ResourceRef>,
    times: ProofTimes,
}

impl Trial {
    fn new(metrics: &[Metric]) -> Self {
        Self {
            before: shop(deployment().pod(5, State::Crashing), "shop"),
            after: shop(deployment().pod(0, State::Ready), "shop"),
            metrics: metrics.to_vec(),
            logged: None,
            opened_by: None,
            others_since: ONSET,
            recovering: Vec::new(),
            times: TIMES,
        }
    }

    fn opened_by(signal: Signal, metrics: &[Metric]) -> Self {
        Self {
            opened_by: Some((signal, 0)),
            ..Self::new(metrics)
        }
    }

    fn of_logs(logged: fn(i64) -> usize) -> Self {
        let mut trial = Self::new(&[]);
        (trial.logged, trial.times.soak) = (Some(logged), SignedDuration::from_secs(1));
        trial
    }

    /// The diagnosis gets only the signals of other namespaces, so that the proof judges the rest.
    fn observe(&self, second: i64) -> (Cluster, Diagnosis) {
        let mut cluster = Cluster::clone(if second > 0 { &self.after } else { &self.before });
        let has_finding = second <= self.opened_by.map_or(0, |(_, end)| end);
        let mut diagnosis = diagnose(if has_finding { &self.before } else { &self.after }, now());
        for finding in &mut diagnosis.findings {
            if finding.resource != workload("web") {
                finding.since = Some(at(self.others_since));
                continue;
            }
            finding.since = Some(at(ONSET));
            finding.affected.extend(self.recovering.iter().cloned());
            if let Some((signal, _)) = self.opened_by {
                (finding.cause, finding.signals) = (Cause::RequestsFail, vec![(workload("web"), signal)]);
            }
        }
        if second > 0 {
            diagnosis.starting.extend(self.recovering.iter().cloned());
        }
        for past in (2 * ONSET..=second).step_by(5) {
            for (name, signal, value) in &self.metrics {
                let (namespace, name) = name.split_once('/').unwrap_or(("shop", *name));
                let (time, value) = (at(past), value(past));
                (cluster.signals).add(
                    &ResourceRef::new("Deployment", namespace, name),
                    *signal,
                    Point { time, value },
                );
            }
        }
        if let Some(logged) = self.logged {
            let mut log = String::new();
            for past in (-120..second).flat_map(|past| vec![past; logged(past)]) {
                writeln!(log, "{} ERROR cannot store the order", at(past)).unwrap();
            }
            let container = ContainerRef {
                namespace: "shop".into(),
                pod: "web".into(),
                container: "app".into(),
            };
            (cluster.log_counts).add(
                &workload("web"),
                &container,
                at(-120)..at(second),
                &log,
                &Default::default(),
                str::to_owned,
            );
        }
        let mut foreign = diagnose(&cluster, at(second)).findings;
        foreign.retain(|finding| finding.resource.namespace != "shop");
        diagnosis.findings.extend(foreign);
        (cluster, diagnosis)
    }

    fn start(&self) -> Value {
        let (fix, (cluster, diagnosis)) = (fix_of("Deployment"), &self.observe(0));
        let time = now();
        json!(Proof::start(
            &fix.target,
            &fix,
            Diagnosed {
                cluster,
                diagnosis,
                time
            },
            time
        ))
    }

    /// Checks every five seconds, and returns the second of the result and the result.
    fn finish(&self, mut stored: Value) -> (i64, String) {
        for second in (5..600).step_by(5) {
            // Any check can be the first one of another replica.
            let mut proof: Proof = serde_json::from_value(stored).unwrap();
            let ((cluster, diagnosis), time) = (&self.observe(second), at(second));
            let observed = Some((
                &Progress::Done,
                Diagnosed {
                    cluster,
                    diagnosis,
                    time,
                },
            ));
            match proof.check(observed, self.times, time) {
                Verdict::Fixed(_) => return (second, proof.checks.unwrap()),
                Verdict::Failed(text) => return (second, format!("Failed: {text}")),
                Verdict::Inconclusive(text) => return (second, format!("Inconclusive: {text}")),
                _ => stored = json!(proof),
            }
        }
        panic!("the proof has not ended");
    }

    #[track_caller]
    fn assert_ends(&self, second: i64, start: &str) {
        let (end, result) = self.finish(self.start());
        assert!(end == second && result.starts_with(start), "{end}: {result}");
    }
}

#[test]
fn proof_without_signals_takes_no_longer() {
    Trial::new(&[]).assert_ends(65, "Only readiness could be checked");
}

#[test]
fn result_names_the_checked_signals() {
    let metrics: [Metric; 3] = [
        ("web", SuccessRatio, |second| phases(second, [1.0, 0.12, 1.0])),
        ("web", LogErrors, |second| phases(second, [0.0, 300.0, 0.0])),
        ("cart", LogErrors, |_| 40.0),
    ];
    let expected = "Checked: readiness, errors in the logs of 2 workloads, successful requests of web 12 % -> 100 %.";
    Trial::opened_by(SuccessRatio, &metrics).assert_ends(75, expected);
}

#[test]
fn failing_requests_undo_the_fix() {
    let failing: Metric = ("web", SuccessRatio, |second| phases(second, [1.0, 1.0, 0.0]));
    let expected = "Failed: Errors have risen since the change. Deployment shop/web: successful requests went from \
                    100 % to 0 %.";
    Trial::new(&[TRAFFIC, failing]).assert_ends(150, expected);
}

#[test]
fn errors_of_caller_undo_the_fix() {
    let rising: Metric = ("cart", LogErrors, |second| phases(second, [5.0, 5.0, 200.0]));
    let expected = "Failed: Errors have risen since the change. Deployment shop/cart: errors in the log went from \
                    5/min to 200/min.";
    Trial::new(&[rising]).assert_ends(150, expected);
}

/// Returns a trial after whose fix `cart` fails more, and `mail` still starts.
fn with_starting_mail(callee_of_cart: &str) -> Trial {
    let failing: Metric = ("cart", SuccessRatio, |second| phases(second, [1.0, 0.6, 0.0]));
    let mut mail_service = service(json!({"app": "mail"}), json!(8080));
    mail_service["metadata"]["name"] = callee_of_cart.into();
    let mail = Workload::new("Deployment", "mail").pod(0, State::Starting);
    let mail = mail.with([mail_service]).objects();
    Trial {
        after: shop(deployment().pod(0, State::Ready).with(mail), "shop"),
        recovering: vec![workload("cart"), workload("mail")],
        ..Trial::new(&[failing])
    }
}

#[test]
fn recovering_caller_that_fails_more_undoes() {
    let expected = "Failed: Errors have risen since the change. Deployment shop/cart: successful requests went from \
                    60 % to 0 %.";
    let mut trial = with_starting_mail("mail");
    trial.times.timeout = SignedDuration::from_mins(5);
    trial.assert_ends(170, expected);
    trial.recovering = vec![workload("cart")];
    trial.assert_ends(170, expected);
}

#[test]
fn caller_of_starting_workload_undoes_nothing() {
    let mut trial = with_starting_mail("db");
    trial.times.timeout = SignedDuration::from_mins(5);
    trial.assert_ends(300, "Inconclusive");
}

#[test]
fn foreign_caller_cannot_undo_the_fix() {
    let trial = Trial {
        before: shop(deployment().pod(5, State::Crashing), "other"),
        after: shop(deployment().pod(0, State::Ready), "other"),
        ..Trial::new(&[("other/cart", SuccessRatio, |second| phases(second, [1.0, 1.0, 0.0]))])
    };
    let (_, diagnosis) = trial.observe(60);
    assert!(diagnosis.findings.iter().any(|it| it.cause == Cause::RequestsFail));
    assert!(!trial.start()["baseline"].to_string().contains("other"));
    trial.assert_ends(65, "Only readiness");
}

#[test]
fn other_outage_explains_errors_of_caller() {
    let mut db_service = service(json!({"app": "db"}), json!(8080));
    db_service["metadata"]["name"] = "db".into();
    let db = Workload::new("Deployment", "db")
        .pod(5, State::Crashing)
        .with([db_service]);
    let mut trial = Trial {
        before: shop(deployment().pod(5, State::Crashing).with(db.objects()), "shop"),
        after: shop(deployment().pod(0, State::Ready).with(db.objects()), "shop"),
        ..Trial::new(&[("cart", SuccessRatio, |second| phases(second, [1.0, 0.0, 0.0]))])
    };
    trial.assert_ends(75, "Only readiness");
    trial.others_since = -3600;
    trial.assert_ends(75, "Only readiness");
    let rising: Metric = ("cart", LogErrors, |second| phases(second, [5.0, 5.0, 200.0]));
    trial.metrics = vec![rising];
    for since in [-3600, ONSET, 5] {
        trial.others_since = since;
        trial.assert_ends(150, "Failed: Errors have risen");
    }
}

#[test]
fn data_that_ends_proves_no_fix() {
    let ending: Metric = ("web", SuccessRatio, |second| {
        if second > 90 {
            NONE
        } else {
            phases(second, [1.0, 0.1, 1.0])
        }
    });
    let mut trial = Trial::opened_by(SuccessRatio, &[ending]);
    trial.times.soak = SignedDuration::from_mins(4);
    trial.assert_ends(425, "Inconclusive");
}

#[test]
fn noise_keeps_the_fix() {
    let metrics: [Metric; 3] = [
        TRAFFIC,
        ("web", SuccessRatio, |second| phases(second, [0.9, 0.9, 0.8])),
        ("cart", LogErrors, |second| phases(second, [60.0, 60.0, 110.0])),
    ];
    Trial::new(&metrics).assert_ends(75, "Checked");
}

#[test]
fn usual_errors_may_return_with_traffic() {
    let known: [Metric; 1] = [("web", LogErrors, |second| phases(second, [60.0, 0.0, 60.0]))];
    Trial::new(&known).assert_ends(75, "Checked");
    let unknown: [Metric; 2] = [
        ("web", LogErrors, |second| phases(second, [NONE, 0.0, 60.0])),
        ("cart", LogErrors, |second| phases(second, [NONE, 600.0, 0.0])),
    ];
    Trial::new(&unknown).assert_ends(75, "Checked");
}

#[test]
fn ready_pods_without_successful_requests_fail() {
    let failing: Metric = ("web", SuccessRatio, |second| phases(second, [NONE, NONE, 0.02]));
    let expected = "Failed: The service has not recovered. Deployment shop/web: successful requests stood at 2 %.";
    Trial::new(&[TRAFFIC, failing]).assert_ends(245, expected);
}

#[test]
fn rejected_requests_prove_no_fix() {
    let rising: Metric = ("web", RejectedRatio, |second| phases(second, [0.0, 0.0, 1.0]));
    Trial::new(&[TRAFFIC, rising]).assert_ends(150, "Failed: Errors have risen");
    let unknown: Metric = ("web", RejectedRatio, |second| phases(second, [NONE, NONE, 1.0]));
    Trial::new(&[TRAFFIC, unknown]).assert_ends(245, "Inconclusive");
    Trial::new(&[("web", SuccessRatio, |_| 1.0), ("web", RejectedRatio, |_| 1.0)]).assert_ends(75, "Checked");
}

#[test]
fn many_errors_without_baseline_are_inconclusive() {
    let many: Metric = ("web", LogErrors, |second| phases(second, [NONE, NONE, 600.0]));
    Trial::new(&[many]).assert_ends(245, "Inconclusive");
}

#[test]
fn few_failed_requests_undo_nothing() {
    let rare: Metric = ("web", SuccessRatio, |second| match second {
        ..=0 => 1.0,
        65 | 75 => 0.0,
        _ => NONE,
    });
    Trial::new(&[rare]).assert_ends(245, "Inconclusive");
}

#[test]
fn lasting_errors_of_caller_are_inconclusive() {
    let lasting: Metric = ("cart", LogErrors, |second| phases(second, [0.0, 600.0, 600.0]));
    Trial::new(&[lasting]).assert_ends(245, "Inconclusive");
    let down: Metric = ("cart", SuccessRatio, |second| phases(second, [NONE, 0.0, 0.0]));
    Trial::new(&[down]).assert_ends(245, "Inconclusive");
}

#[test]
fn opening_signal_must_recover() {
    let slow: Metric = ("web", LatencyP90, |second| phases(second, [0.02, 5.0, 4.0]));
    let expected = "Failed: The service has not recovered. Deployment shop/web: p90 latency went from 5 s to 4 s.";
    Trial::opened_by(LatencyP90, &[slow]).assert_ends(245, expected);
}

#[test]
fn small_fault_must_recover_too() {
    let lasting: Metric = ("web", RejectedRatio, |second| phases(second, [0.0, 0.25, 0.25]));
    Trial::opened_by(RejectedRatio, &[TRAFFIC, lasting]).assert_ends(245, "Failed: The service has not recovered.");
    let ended: Metric = ("web", RejectedRatio, |second| phases(second, [0.0, 0.25, 0.0]));
    Trial::opened_by(RejectedRatio, &[TRAFFIC, ended]).assert_ends(75, "Checked");
}

#[test]
fn missing_data_proves_no_recovery() {
    let silent: Metric = ("web", SuccessRatio, |second| phases(second, [1.0, 0.1, NONE]));
    Trial::opened_by(SuccessRatio, &[silent]).assert_ends(245, "Inconclusive");
    let without_requests: Metric = ("web", LogErrors, |second| phases(second, [0.0, 300.0, 0.0]));
    Trial::opened_by(LogErrors, &[silent, without_requests]).assert_ends(245, "Inconclusive");
    let mut with_old_finding = Trial::new(&[silent]);
    with_old_finding.opened_by = Some((SuccessRatio, 600));
    with_old_finding.assert_ends(180, "Inconclusive");
}

#[test]
fn finding_from_old_data_undoes_nothing() {
    let mut trial = Trial::new(&[("web", SuccessRatio, |second| phases(second, [1.0, 0.1, NONE]))]);
    let opened_by_crash = trial.start();
    trial.opened_by = Some((SuccessRatio, 600));
    let (_, result) = trial.finish(opened_by_crash);
    assert!(result.starts_with("Inconclusive"), "{result}");
}

#[test]
fn wait_for_other_signals_is_bounded() {
    let silent: Metric = ("cart", LogErrors, |second| phases(second, [5.0, 5.0, NONE]));
    Trial::new(&[silent]).assert_ends(105, "Only readiness");
}

#[test]
fn signal_finding_may_outlast_the_timeout() {
    let mut trial = Trial::new(&[("web", SuccessRatio, |second| phases(second, [1.0, 0.1, 1.0]))]);
    trial.opened_by = Some((SuccessRatio, 150));
    trial.assert_ends(215, "Checked");
    trial.opened_by = Some((SuccessRatio, 600));
    trial.assert_ends(180, "Failed: The problem remains");
}

#[test]
fn short_soak_waits_for_logs() {
    let trial = Trial::of_logs(|_| 0);
    let (second, result) = trial.finish(trial.start());
    assert_eq!(result, "Checked: readiness, errors in the logs of 1 workload.");
    assert!((20..=25).contains(&second), "{second}");
}

#[test]
fn only_lasting_errors_in_logs_undo() {
    let result = |trial: Trial| trial.finish(trial.start()).1;
    let at_start = result(Trial::of_logs(|second| 3 * usize::from((0..25).contains(&second))));
    assert!(at_start.starts_with("Checked"), "{at_start}");
    let lasting = result(Trial::of_logs(|second| 3 * usize::from(second >= 0)));
    assert!(
        lasting.ends_with("errors in the log went from 0/min to 180/min."),
        "{lasting}"
    );
}

#[test]
fn terminating_pods_delay_the_comparison() {
    let mut objects = deployment().pod(5, State::Ready).pod(0, State::Ready).objects();
    let old = objects.iter_mut().find(|object| object["kind"] == "Pod").unwrap();
    old["metadata"]["deletionTimestamp"] = json!(now());
    let trial = Trial {
        after: super::cluster(objects),
        ..Trial::new(&[("web", LogErrors, |_| 0.0)])
    };
    trial.assert_ends(120, "Checked");
}

#[test]
fn proof_of_earlier_release_goes_on() {
    let trial = Trial::new(&[("web", LogErrors, |_| 0.0)]);
    let mut stored = trial.start();
    for member in ["baseline", "checks"] {
        stored.as_object_mut().unwrap().remove(member).unwrap();
    }
    assert_eq!(trial.finish(stored).0, 65);
}

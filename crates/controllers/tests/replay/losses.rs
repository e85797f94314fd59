//! Plays a fault up to a random moment. A second run then deletes the pods, the logs or the Events,
//! and restarts Opsdeck. The incident must know at least as much as before.

use super::{
    history::{Steps, pick, play},
    outcome::Outcome,
    timeline::Texts,
};
use fastrand::Rng;
use opsdeck_diagnosis::is_same_error;
use serde_json::json;
use std::{env, ops::Range};

const WORKLOAD: &str = "shop/orders";
const START: i64 = 60;
const TRACE: [&str; 4] = [
    "Traceback (most recent call last):",
    "  File \"/app/pricing.py\", line 42, in discount",
    "    amount = subtotal * coupon[\"percent\"] // 100",
    "KeyError: 'percent'",
];
const REFUSED_LOGIN: &str = "FATAL: password authentication failed for user \"orders\"";
/// In ascending order.
const CERTAINTIES: [&str; 3] = ["unknown", "likely", "shown"];

#[test]
fn first_seed_keeps_its_evidence() {
    check(0..1);
}

#[test]
#[ignore = "slow: plays random timelines twice"]
fn random_losses_keep_the_evidence() {
    let number = |name| env::var(name).ok().map(|text| text.parse::<u64>().expect(name));
    let first = number("OPSDECK_SEED").unwrap_or(1);
    check(first..first + number("OPSDECK_TIMELINES").unwrap_or(11));
}

fn check(seeds: Range<u64>) {
    let mut failures = Vec::new();
    for seed in seeds {
        let mut random = Rng::with_seed(seed);
        let fault = fault(&mut random, seed);
        // While the old pods serve, the pod of a release gets more time to become ready.
        let patience = if fault.iter().any(|(_, step)| step["unready"].is_string()) {
            300
        } else {
            0
        };
        let moment = START + patience + random.i64(95..160);
        let losses = losses(&mut random, moment);
        let before = play(fault.clone(), moment);
        let after = play([fault, losses].concat(), moment + 200);
        if let Err(error) = compare(&before, &after) {
            failures.push(format!("seed {seed}: {error}\n{}", after.story()));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Half of the faults come with a release.
fn fault(random: &mut Rng, seed: u64) -> Steps {
    let requests = [&["GET /orders 200 8 ms"; 2][..], &TRACE, &["GET /orders 500 8 ms"]].concat();
    let mut fault = match seed % 6 {
        0 | 1 => json!({"log": WORKLOAD, "every": "1s", "instead": true, "lines": requests}),
        2 => json!({"crash": WORKLOAD, "lines": TRACE}),
        3 => json!({"crash": WORKLOAD, "lines": [REFUSED_LOGIN]}),
        4 => json!({"crash": WORKLOAD, "lines": ["loading the prices"], "exit": 137, "reason": "OOMKilled"}),
        _ => json!({"unready": WORKLOAD}),
    };
    if seed % 6 == 1 || (!seed.is_multiple_of(6) && random.bool()) {
        return vec![(START, fault)];
    }
    fault["revision"] = 2.into();
    let release = json!({"rollout": WORKLOAD, "image": "registry.example.com/orders:2.0"});
    vec![(START, release), (START, fault)]
}

fn losses(random: &mut Rng, moment: i64) -> Steps {
    let kinds: [&[&str]; 5] = [
        &["logs"],
        &["events"],
        &["pods"],
        &["logs", "pods"],
        &["logs", "events", "pods"],
    ];
    let lose = |what| (moment, json!({"lose": WORKLOAD, "what": what}));
    let mut steps: Steps = pick(random, kinds).iter().map(lose).collect();
    if random.bool() {
        let rollback = json!({"rollout": WORKLOAD, "image": "registry.example.com/orders:1.0", "replicas": 2});
        steps.push((moment + random.i64(0..20), rollback));
    }
    steps.push((moment + random.i64(1..60), json!({"restart": "opsdeck"})));
    steps
}

fn compare(before: &Outcome, after: &Outcome) -> Result<(), String> {
    let of_workload = |outcome: &Outcome| -> Vec<Texts> {
        let all = outcome.incidents.values();
        all.filter(|it| it["object"] == WORKLOAD).cloned().collect()
    };
    let (before, after) = (of_workload(before), of_workload(after));
    let ([before], [after]) = (&before[..], &after[..]) else {
        return Err(format!("not one incident: {before:#?} {after:#?}"));
    };
    let rank = |incident: &Texts| CERTAINTIES.iter().position(|it| *it == incident["certainty"]);
    let has_same_fact = before["origin"] != "Log" || is_same_error(&before["evidence"], &after["evidence"]);
    let knows_as_much = before["cause"] == after["cause"]
        && rank(before) <= rank(after)
        && has_same_fact
        && after["errors"].starts_with(&before["errors"])
        && after["suspects"].contains(&before["suspects"]);
    if !knows_as_much {
        return Err(format!("{before:#?} has become {after:#?}"));
    }
    Ok(())
}

//! Plays a fault alone, and then after another one, for longer, with a restart of Opsdeck, or with
//! uneven traffic. Both runs must give the same incident and the same proposal.

use super::{
    outcome::Outcome,
    player,
    timeline::{Texts, Timeline, duration},
};
use fastrand::Rng;
use serde_json::{Value, json};
use std::{collections::BTreeMap, env, ops::Range, path::Path};

/// The first calls the second.
const WORKLOADS: [&str; 2] = ["shop/web", "shop/orders"];
const ERRORS: [&str; 2] = [
    "ERROR cannot price the basket: the night tariff is missing",
    "KeyError: 'postcode'",
];
const EARLIER_ERROR: &str = "ERROR cannot list the stock: the index is being rebuilt";
const OK: &str = "GET /orders 200 8.412 ms - 148";
const FAILED: &str = "GET /orders 500 8.412 ms - 148";
/// The seconds for which the fault lasts in the first run.
const LENGTH: i64 = 100;
const TOLERANCE_SECONDS: i64 = 15;

/// Steps with their seconds.
pub(super) type Steps = Vec<(i64, Value)>;

#[test]
fn first_seed_ignores_an_ended_fault() {
    check(4..5);
}

#[test]
#[ignore = "slow: plays random timelines twice"]
fn random_faults_keep_their_answer() {
    let number = |name| env::var(name).ok().map(|text| text.parse::<u64>().expect(name));
    let first = number("OPSDECK_SEED").unwrap_or(5);
    check(first..first + number("OPSDECK_TIMELINES").unwrap_or(8));
}

fn check(seeds: Range<u64>) {
    let mut failures = Vec::new();
    for seed in seeds {
        let mut random = Rng::with_seed(seed);
        let (mut start, mut length, mut further) = (60, LENGTH, Steps::new());
        match seed % 4 {
            0 => {
                let (lasts, distance) = (random.i64(60..180), [720, 60, 300][(seed / 4 % 3) as usize]);
                further = fault(&mut random, EARLIER_ERROR, start, Some(lasts));
                start += lasts + distance;
            }
            1 => length = pick(&mut random, [600, 1200]),
            2 => length = 400,
            _ => {
                length = pick(&mut random, [240, 1100]);
                further.push((start + length - random.i64(60..200), json!({"restart": "opsdeck"})));
            }
        }
        let steps = |start| {
            let mut random = random.clone();
            let error = pick(&mut random, ERRORS);
            fault(&mut random, error, start, None)
        };
        let alone = play(steps(60), 60 + LENGTH);
        if seed % 4 == 2 {
            further = bursts(&mut Rng::with_seed(seed), &steps(start), length);
        }
        let other = play([further, steps(start)].concat(), start + length);
        let ((expected, first), (actual, second)) = (answer(&alone, 60), answer(&other, start));
        if expected.is_empty() || expected != actual || (first - second).abs() > TOLERANCE_SECONDS {
            let story = other.story();
            failures.push(format!(
                "seed {seed}: {expected:#?} at {first} s\n{actual:#?} at {second} s\n{story}"
            ));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Makes some or all requests of a workload and of its caller fail. Only a fault without an end can
/// come with a release.
fn fault(random: &mut Rng, error: &str, start: i64, length: Option<i64>) -> Steps {
    let (position, successes) = (random.usize(..WORKLOADS.len()), pick(random, [0, 2]));
    let mut steps = Steps::new();
    if length.is_none() && random.bool() {
        let image = "registry.example.com/shop:2.0";
        steps.push((start - 10, json!({"rollout": WORKLOADS[position], "image": image})));
    }
    for workload in &WORKLOADS[..=position] {
        let mut lines = vec![OK; successes];
        lines.extend((*workload == WORKLOADS[position]).then_some(error));
        lines.push(FAILED);
        let mut step = json!({"log": workload, "every": "1s", "instead": true, "lines": lines});
        if let Some(length) = length {
            step["for"] = format!("{length}s").into();
        }
        steps.push((start, step));
    }
    steps
}

/// Repeats the lines of a fault several times as often, for some seconds at a time.
fn bursts(random: &mut Rng, fault: &Steps, length: i64) -> Steps {
    let mut steps = Steps::new();
    for _ in 0..4 {
        let (delay, seconds) = (random.i64(20..length - 30), random.i64(5..25));
        let every = pick(random, ["200ms", "350ms", "700ms"]);
        for (start, step) in fault.iter().filter(|(_, step)| step["log"].is_string()) {
            let burst =
                json!({"log": step["log"], "lines": step["lines"], "every": every, "for": format!("{seconds}s")});
            steps.push((start + delay, burst));
        }
    }
    steps
}

pub(super) fn play(steps: Steps, end: i64) -> Outcome {
    let cluster = vec![
        json!({"node": "node-1"}),
        json!({"deployment": WORKLOADS[0], "env": {"ORDERS_URL": "http://orders:8080"}}),
        json!({"deployment": WORKLOADS[1]}),
        json!({"log": WORKLOADS.join(", "), "every": "1s", "lines": [OK]}),
    ];
    let mut lists = BTreeMap::from([("start".to_owned(), cluster)]);
    for (second, step) in steps {
        lists.entry(format!("at {second}s")).or_default().push(step);
    }
    let mut timeline = json!(lists);
    timeline["end"] = format!("{end}s").into();
    let outcome = Timeline::parse(&timeline.to_string(), Path::new("")).and_then(player::play);
    outcome.unwrap_or_else(|error| panic!("{error}\n{timeline}"))
}

/// Returns the incidents and proposals since `start`, and the seconds until the first one begins.
fn answer(outcome: &Outcome, start: i64) -> (Vec<String>, i64) {
    let second = |thing: &Texts, field: &str| duration(&thing[field]).unwrap().as_secs() - start;
    let line = |thing: &Texts, fields: &[&str]| {
        fields
            .iter()
            .map(|it| thing[*it].as_str())
            .collect::<Vec<_>>()
            .join(" | ")
    };
    let incidents = || outcome.incidents.values().filter(|it| second(it, "at") >= 0);
    let proposals = outcome.proposals.values().filter(|it| second(it, "at") >= 0);
    let lines = incidents().map(|it| line(it, &["object", "cause", "severity", "stage", "evidence", "suspects"]));
    let lines = lines.chain(proposals.map(|it| line(it, &["object", "actions", "state"])));
    (
        lines.collect(),
        incidents().map(|it| second(it, "began")).min().unwrap_or_default(),
    )
}

pub(super) fn pick<T: Copy, const N: usize>(random: &mut Rng, options: [T; N]) -> T {
    options[random.usize(..N)]
}

//! Makes random timelines of faults and people, and shrinks those that violate an invariant.

use super::{player, timeline::Timeline};
use fastrand::Rng;
use serde_json::{Value, json};
use std::{collections::BTreeMap, env, fmt::Write as _, fs, ops::Range, path::Path};

const CLUSTER: &str = "tests/replay/seeds.yaml";
const WORKLOADS: [&str; 3] = ["shop/cart", "bank/ledger", "data/postgres"];
const CLIENTS: [&str; 2] = ["shop/cart", "bank/ledger"];
const PAGERS: [&str; 3] = ["pager", "severe", "bank"];
const HOST: &str = "db.example.com";
const DEEDS: [&str; 9] = [
    "acknowledge",
    "acknowledge",
    "unacknowledge",
    "snooze",
    "resolve",
    "reopen",
    "delete",
    "approve",
    "reject",
];
/// The longest back-off of a pod, and the longest time for which an alert outlasts its outage.
const ENDING_SECONDS: i64 = 40 * 60;

/// Steps that are dropped together, each with its second.
type Part = Vec<(i64, Value)>;

/// Each seed turns on only some kinds of steps, so that rare pairs meet.
struct Story {
    random: Rng,
    parts: Vec<Part>,
    /// The objects that may have an incident, with the seconds of their faults.
    faults: Vec<(&'static str, Range<i64>)>,
}

#[test]
fn first_seeds_keep_the_promise() {
    check(1..3);
}

#[test]
#[ignore = "slow: plays random timelines"]
fn random_seeds_keep_the_promise() {
    let number = |name| env::var(name).ok().map(|text| text.parse::<u64>().expect(name));
    let first = number("OPSDECK_SEED").unwrap_or(3);
    check(first..first + number("OPSDECK_TIMELINES").unwrap_or(40));
}

fn check(seeds: Range<u64>) {
    let mut failed = Vec::new();
    for seed in seeds {
        let parts = Story::of(seed);
        let Err(error) = play(&parts) else { continue };
        // Shrinking plays a timeline many times, so only the first failure gets it.
        let (parts, error) = if failed.is_empty() && env::var("OPSDECK_SHRINK").as_deref() != Ok("false") {
            shrink(parts, error)
        } else {
            (parts, error)
        };
        let path = env::temp_dir().join(format!("opsdeck-seed-{seed}.yaml"));
        fs::write(&path, yaml(&parts)).unwrap();
        println!("seed {seed}: {error}\nThe timeline is in {}\n", path.display());
        failed.push(seed);
    }
    assert!(failed.is_empty(), "these seeds fail: {failed:?}");
}

fn play(parts: &[Part]) -> Result<(), String> {
    Timeline::parse(&yaml(parts), Path::new(""))
        .and_then(player::play)
        .map(drop)
}

/// Drops each part without which the same invariant is still violated.
fn shrink(mut parts: Vec<Part>, mut error: String) -> (Vec<Part>, String) {
    let kind = |error: &str| error.split(": ").nth(1).map(str::to_owned);
    for position in (0..parts.len()).rev() {
        let mut fewer = parts.clone();
        fewer.remove(position);
        if let Err(other) = play(&fewer)
            && kind(&other) == kind(&error)
        {
            (parts, error) = (fewer, other);
        }
    }
    (parts, error)
}

fn yaml(parts: &[Part]) -> String {
    let mut steps = BTreeMap::<i64, Vec<&Value>>::new();
    for (second, step) in parts.iter().flatten() {
        steps.entry(*second).or_default().push(step);
    }
    let mut text = fs::read_to_string(CLUSTER).unwrap();
    let mut last = 0;
    for (second, steps) in steps {
        writeln!(text, "at {second}s:").unwrap();
        for step in steps {
            writeln!(text, "  - {step}").unwrap();
            let length = step["for"]
                .as_str()
                .and_then(|it| it.trim_end_matches('s').parse().ok());
            last = last.max(second + length.unwrap_or(0));
        }
    }
    writeln!(text, "end: {}s", last + ENDING_SECONDS).unwrap();
    text
}

impl Story {
    fn of(seed: u64) -> Vec<Part> {
        let mut story = Self {
            random: Rng::with_seed(seed),
            parts: Vec::new(),
            faults: Vec::new(),
        };
        if seed.is_multiple_of(4) {
            story.add_bad_deploy();
        } else {
            (0..story.random.usize(1..3)).for_each(|_| story.add_fault());
        }
        // An acknowledgement can hide the most, so it has two chances.
        let kinds: [fn(&mut Self); 7] = [
            Self::add_acknowledgement,
            Self::add_acknowledgement,
            Self::add_deed,
            Self::add_deed_in_pager,
            Self::add_silence,
            Self::add_disturbance,
            Self::add_restart,
        ];
        for add in kinds {
            if story.random.u8(..5) < 2 {
                (0..story.random.usize(1..3)).for_each(|_| add(&mut story));
            }
        }
        story.parts
    }

    fn add_fault(&mut self) {
        let (start, length) = (self.random.i64(5..100), self.pick(&[40, 100, 250, 250, 400]));
        let (workload, kind) = (self.pick(&WORKLOADS), self.random.u8(..9));
        let own_error = format!("panic: {} has no plan", workload.replace('/', " "));
        match kind {
            // A relapse, before or after the end of the incident.
            0 | 1 => {
                let next = start + self.pick(&[160, 290, 290, 480]);
                for period in [start..start + 100, next..next + self.pick(&[100, 520, 520])] {
                    let step = json!({"unready": workload, "for": format!("{}s", period.end - period.start)});
                    self.parts.push(vec![(period.start, step)]);
                    // The incident of a failing probe opens after a minute.
                    self.faults.push((workload, period.start + 55..period.end));
                }
            }
            2 => {
                let first = json!({"crash": workload, "pod": 1, "lines": [own_error], "for": "120s"});
                self.parts.push(vec![(start, first)]);
                self.faults.push((workload, start..start + 100));
                self.crash(workload, &own_error, start + 100..start + 100 + length);
            }
            3 | 7 => {
                let period = start..start + length.max(250);
                self.crash("data/postgres", "panic: the disk is read-only", period.clone());
                self.crash_clients("postgres.data.svc.cluster.local:8080", period);
            }
            4 => {
                self.faults.push((HOST, start..start + length));
                self.crash_clients(&format!("{HOST}:5432"), start..start + length);
            }
            5 => {
                let release = json!({"rollout": workload, "env": {"RELEASE": self.parts.len().to_string()}});
                self.parts.push(vec![(start, release)]);
                self.crash(workload, &own_error, start..start + length);
            }
            // Long enough for a repetition.
            6 if self.random.u8(..3) == 0 => self.crash(workload, &own_error, start..start + 1250),
            _ => self.crash(workload, &own_error, start..start + length),
        }
    }

    /// Adds a deploy with two changes, so that it has two fixes, and the people who decide on them.
    fn add_bad_deploy(&mut self) {
        let (start, workload) = (self.random.i64(5..60), self.pick(&WORKLOADS));
        let release = json!({"rollout": workload, "image": "registry.example.com/app:2.0", "env": {"PLAN": "gold"}});
        let mut crash = json!({"crash": workload, "lines": ["panic: PLAN is invalid"], "for": "600s"});
        // Otherwise no fix helps.
        if self.random.u8(..3) > 0 {
            crash["revision"] = 2.into();
        }
        self.parts.push(vec![(start, release), (start, crash)]);
        self.faults.push((workload, start..start + 600));
        for _ in 0..self.random.usize(1..6) {
            let (second, length) = (start + self.random.i64(15..200), self.random.i64(1..90));
            let object = format!("Deployment/{workload}");
            let hold = |text: Value| json!({"patch": object, "with": {"metadata": {"annotations": {"opsdeck.io/hold": text}}}});
            let part = match self.pick(&["approve", "approve", "approve", "reject", "comment", "hold", "freeze"]) {
                "hold" => vec![(second, hold("Pinned".into())), (second + length, hold(Value::Null))],
                "freeze" => vec![
                    (second, json!({"freeze": "start"})),
                    (second + length, json!({"freeze": "end"})),
                ],
                does => vec![(second, json!({"person": workload, "does": does}))],
            };
            self.parts.push(part);
        }
    }

    fn crash_clients(&mut self, address: &str, period: Range<i64>) {
        for client in CLIENTS {
            let start = period.start + self.pick(&[0, 3, 30, 80]);
            let error = format!("FATAL dial tcp {address}: connect: connection refused");
            if start < period.end {
                self.crash(client, &error, start..period.end);
            }
        }
    }

    fn crash(&mut self, workload: &'static str, error: &str, period: Range<i64>) {
        let step = json!({"crash": workload, "lines": [error], "for": format!("{}s", period.end - period.start)});
        self.parts.push(vec![(period.start, step)]);
        self.faults.push((workload, period));
    }

    fn add_acknowledgement(&mut self) {
        let (second, object) = self.during_fault();
        let step = match object.split_once('/') {
            Some((namespace, _)) if self.random.u8(..4) == 0 => json!({ "acknowledge": namespace }),
            _ => self.person(object, "acknowledge"),
        };
        self.parts.push(vec![(second, step)]);
    }

    fn add_deed(&mut self) {
        let ((second, object), does) = (self.during_fault(), self.pick(&DEEDS));
        let mut part = vec![(second, self.person(object, does))];
        // Only a person closes an incident that a person has reopened.
        if does == "reopen" {
            let resolution = json!({"person": object, "does": "resolve"});
            part.extend([(second - 5, resolution.clone()), (second + 250, resolution)]);
        }
        self.parts.push(part);
    }

    fn add_deed_in_pager(&mut self) {
        let ((second, object), does) = (self.during_fault(), self.pick(&["acknowledge", "resolve"]));
        let (channel, has_webhook) = (self.pick(&PAGERS), self.random.bool());
        let step = json!({"in-pager": object, "does": does, "channel": channel, "webhook": has_webhook});
        self.parts.push(vec![(second, step)]);
    }

    fn add_silence(&mut self) {
        let ((second, _), namespace) = (self.during_fault(), self.pick(&["shop", "bank", "data"]));
        let with = json!({"namespace": namespace, "duration": self.pick(&["1m", "3m"])});
        let second = (second - self.pick(&[0, 60])).max(1);
        self.parts
            .push(vec![(second, json!({"silence": "Work", "with": with}))]);
    }

    fn add_disturbance(&mut self) {
        let ((second, _), length) = (self.during_fault(), self.pick(&[20, 90]));
        let second = (second - self.pick(&[0, 30])).max(1);
        let (start, end) = match self.random.u8(..4) {
            0 => (json!({"pagers": "down"}), json!({"pagers": "up"})),
            1 => (json!({"writes": "down"}), json!({"writes": "up"})),
            2 => (json!({"writes": "flaky"}), json!({"writes": "up"})),
            _ => (json!({"stop": "opsdeck"}), json!({"restart": "opsdeck"})),
        };
        self.parts.push(vec![(second, start), (second + length, end)]);
    }

    fn add_restart(&mut self) {
        let (second, _) = self.during_fault();
        self.parts.push(vec![(second, json!({"restart": "opsdeck"}))]);
    }

    /// Returns the step of an admin, or of an operator of the object's namespace.
    fn person(&mut self, object: &str, does: &str) -> Value {
        let mut step = json!({"person": object, "does": does});
        if let Some((namespace, _)) = object.split_once('/')
            && self.random.bool()
        {
            step["rights"] = namespace.into();
        }
        step
    }

    /// People mostly react soon after a fault has begun.
    fn during_fault(&mut self) -> (i64, &'static str) {
        let (object, period) = self.random.choice(&self.faults).unwrap().clone();
        let latest = self.pick(&[period.start + 40, period.start + 70, period.end + 60]);
        (self.random.i64(period.start + 10..latest), object)
    }

    fn pick<T: Copy>(&mut self, options: &[T]) -> T {
        *self.random.choice(options).unwrap()
    }
}

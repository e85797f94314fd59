//! Checks that nothing that one namespace does holds back the pages of the others.
//!
//! An outage is played alone, and then beside random steps of a tenant. Each pager that has rung
//! for the outage must ring for it at most one summary later, and go on ringing.

use super::{outcome::Outcome, pager::Trigger, player, timeline::Timeline};
use fastrand::Rng;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, env, fs, ops::Range, path::Path};

const PARTS: &str = "tests/replay/tenants.yaml";
const TENANT: &str = "games";
const PAGERS: [&str; 2] = ["pager", "bank"];
/// The seconds at which the outage begins and the timeline ends.
const START: i64 = 120;
const END: i64 = 240;
/// Beside any other failure, a new one waits this long for a shared cause to show, and then
/// for the next summary.
const TOLERANCE_SECONDS: i64 = 6 + 60;

#[derive(Deserialize)]
struct Parts {
    cluster: Vec<Value>,
    outages: BTreeMap<String, Outage>,
    faults: Vec<Value>,
    edits: Vec<Value>,
    reactions: Vec<Value>,
}

#[derive(Deserialize)]
struct Outage {
    error: String,
    steps: Vec<Value>,
}

/// Steps with their seconds.
type Steps = Vec<(i64, Value)>;

#[test]
fn tenant_delays_no_page_of_ingress() {
    check(&["ingress"], 6..7);
}

#[test]
fn tenant_delays_no_page_of_host() {
    check(&["host"], 2..3);
}

#[test]
#[ignore = "slow: plays each outage several times"]
fn random_tenant_delays_no_page() {
    let number = |name| env::var(name).ok().map(|text| text.parse::<u64>().expect(name));
    let first = number("OPSDECK_SEED").unwrap_or(1);
    let parts = Parts::read();
    let names: Vec<&str> = parts.outages.keys().map(String::as_str).collect();
    check(&names, first..first + number("OPSDECK_SCHEDULES").unwrap_or(3));
}

fn check(names: &[&str], seeds: Range<u64>) {
    let (parts, mut failures) = (Parts::read(), Vec::new());
    for name in names {
        let outage = &parts.outages[*name];
        let alone = play(&parts.timeline(outage, Steps::new()));
        assert!(!ringing(&alone, "pager").is_empty(), "{name} pages nobody");
        for seed in seeds.clone() {
            // Each outage gets other steps from one seed.
            let mut random = Rng::with_seed(seed.rotate_left(32) ^ name.bytes().map(u64::from).sum::<u64>());
            let timeline = parts.timeline(outage, parts.steps_of_tenant(outage, &mut random));
            let outcome = play(&timeline);
            for pager in PAGERS {
                if let Some(gap) = first_gap(&ringing(&alone, pager), &ringing(&outcome, pager)) {
                    let story = outcome.story();
                    failures.push(format!(
                        "{name}, seed {seed}: {pager} is quiet in seconds {gap:?}\n{story}{timeline}"
                    ));
                }
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

impl Parts {
    fn read() -> Self {
        serde_saphyr::from_str(&fs::read_to_string(PARTS).unwrap()).unwrap()
    }

    fn steps_of_tenant(&self, outage: &Outage, random: &mut Rng) -> Steps {
        let copied = if random.bool() {
            outage
        } else {
            random.choice(self.outages.values()).unwrap()
        };
        let fails_at = random.i64(START - 60..START + 5);
        let mut steps = vec![(fails_at, copied.fill_in(random.choice(&self.faults).unwrap()))];
        for edit in &self.edits {
            if random.u8(..3) == 0 {
                steps.push((random.i64(1..START), edit.clone()));
            }
        }
        for reaction in &self.reactions {
            if random.bool() {
                steps.push((fails_at + random.i64(-20..90), reaction.clone()));
            }
        }
        steps
    }

    fn timeline(&self, outage: &Outage, mut steps: Steps) -> String {
        steps.extend(outage.steps.iter().map(|step| (START, outage.fill_in(step))));
        let mut lists = BTreeMap::from([("start".to_owned(), self.cluster.clone())]);
        for (second, step) in steps {
            lists.entry(format!("at {second}s")).or_default().push(step);
        }
        let mut timeline = json!(lists);
        timeline["end"] = format!("{END}s").into();
        timeline.to_string()
    }
}

impl Outage {
    fn fill_in(&self, step: &Value) -> Value {
        serde_json::from_str(&step.to_string().replace("$ERROR", &self.error)).unwrap()
    }
}

fn play(timeline: &str) -> Outcome {
    let outcome = Timeline::parse(timeline, Path::new("")).and_then(player::play);
    outcome.unwrap_or_else(|error| panic!("{error}\n{timeline}"))
}

/// Returns the periods in which an alert of a pager rings, and names more than the tenant.
fn ringing(outcome: &Outcome, pager: &str) -> Vec<Range<i64>> {
    let mut periods = Vec::new();
    for alert in outcome.pagers.alerts.iter().filter(|alert| alert.channel == pager) {
        let stops = [alert.acknowledged, alert.resolved].into_iter().flatten();
        let end = stops.map(|(at, _)| at).min().unwrap_or(END);
        let names_others = |trigger: &&Trigger| match trigger.object() {
            object if object.is_empty() => trigger.lines().any(|line| !line.contains(&format!("({TENANT})"))),
            object => !object.starts_with(&format!("{TENANT}/")),
        };
        periods.extend(alert.triggers.iter().filter(names_others).map(|it| it.at..end));
    }
    periods
}

/// Returns the first period beyond the tolerance in which a pager should ring, and does not.
fn first_gap(wanted: &[Range<i64>], actual: &[Range<i64>]) -> Option<Range<i64>> {
    let rings = |periods: &[Range<i64>], second: &i64| periods.iter().any(|period| period.contains(second));
    let missed: Vec<i64> = (0..END)
        .filter(|second| rings(wanted, second) && !rings(actual, second))
        .collect();
    let mut gaps = missed
        .chunk_by(|a, b| a + 1 == *b)
        .map(|run| run[0]..run[run.len() - 1] + 1);
    gaps.find(|gap| gap.end - gap.start > TOLERANCE_SECONDS)
}

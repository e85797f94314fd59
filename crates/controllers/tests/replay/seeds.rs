//! Makes random timelines of faults and people, and shrinks those that violate an invariant.

use super::{player, server::OWN_NAMESPACE, timeline::Timeline};
use fastrand::Rng;
use opsdeck_store::lock;
use serde_json::{Value, json};
use std::{collections::BTreeMap, env, fmt::Write as _, fs, ops::Range, path::Path, sync::Mutex, thread};

const CLUSTER: &str = "tests/replay/seeds.yaml";
const WORKLOADS: [&str; 3] = ["shop/cart", "bank/ledger", "data/postgres"];
const CLIENTS: [&str; 2] = ["shop/cart", "bank/ledger"];
/// A third team, which only some timelines have.
const WIKI: &str = "wiki/pages";
/// The errors of a database that has answered. They name no server.
const QUERY_ERRORS: [&str; 4] = [
    r#"psycopg2.errors.UndefinedColumn: column "discount" does not exist"#,
    r#"psycopg2.errors.UniqueViolation: duplicate key value violates unique constraint "pages_pkey""#,
    "org.postgresql.util.PSQLException: ERROR: deadlock detected",
    "FATAL Error 1045 (28000): Access denied for user 'wiki' (using password: YES)",
];
const POSTGRES: &str = "postgres.data.svc.cluster.local:8080";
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

/// Steps that are dropped together, each with its second. Those of second 0 make the cluster.
type Part = Vec<(i64, Value)>;

/// Each seed turns on only some kinds of steps, so that rare pairs meet.
struct Story {
    random: Rng,
    parts: Vec<Part>,
    /// The objects that may have an incident, with the seconds of their faults.
    faults: Vec<(&'static str, Range<i64>)>,
    /// The pagers that have a policy.
    pagers: Vec<&'static str>,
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
    let (waiting, failed) = (Mutex::new(seeds), Mutex::new(BTreeMap::new()));
    let next = || lock(&waiting).next();
    let work = || {
        while let Some(seed) = next() {
            let parts = Story::of(seed);
            if let Err(error) = play(&parts) {
                report(seed, &parts, &error);
                lock(&failed).insert(seed, (parts, error));
            }
        }
    };
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
    });
    let mut failed = lock(&failed);
    let seeds = Vec::from_iter(failed.keys().copied());
    // Shrinking plays a timeline many times, so only the first failure gets it.
    if env::var("OPSDECK_SHRINK").as_deref() != Ok("false")
        && let Some((seed, (parts, error))) = failed.pop_first()
    {
        let (parts, error) = shrink(parts, error);
        report(seed, &parts, &error);
    }
    assert!(seeds.is_empty(), "these seeds fail: {seeds:?}");
}

fn report(seed: u64, parts: &[Part], error: &str) {
    let path = env::temp_dir().join(format!("opsdeck-seed-{seed}.yaml"));
    fs::write(&path, yaml(parts)).unwrap();
    println!("seed {seed}: {error}\nThe timeline is in {}\n", path.display());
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
        if second > 0 {
            writeln!(text, "at {second}s:").unwrap();
        }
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
            pagers: vec!["pager", "severe", "bank"],
        };
        if story.random.u8(..4) == 0 {
            story.add_opsgenie();
        }
        if seed.is_multiple_of(4) {
            story.add_bad_deploy();
        } else {
            (0..story.random.usize(1..3)).for_each(|_| story.add_fault());
        }
        let settings: [fn(&mut Self); 3] = [Self::add_late_policy, Self::add_escalation, Self::add_quota];
        for add in settings {
            if story.random.u8(..5) == 0 {
                add(&mut story);
            }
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
        (0..story.random.usize(..4)).for_each(|_| story.add_team_acknowledgement());
        story.parts
    }

    fn add_fault(&mut self) {
        let (start, length) = (self.random.i64(5..100), self.pick(&[40, 100, 250, 250, 400]));
        let (workload, kind) = (self.pick(&WORKLOADS), self.random.u8(..15));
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
            2 | 9 => self.add_worsening(workload, &own_error, start, length),
            10 => self.add_database_behind_bug(start),
            12 => self.add_returning_team(start),
            13 => self.add_crash_beside_database(start),
            14 => self.add_other_error(workload, &own_error, start),
            // Too short a recovery for a new outage.
            11 => {
                for flap in 0..self.random.i64(2..4) {
                    let period = start + flap * 130..start + flap * 130 + 80;
                    let step = json!({"unready": workload, "for": "80s"});
                    self.parts.push(vec![(period.start, step)]);
                    self.faults.push((workload, period));
                }
            }
            3 | 7 => {
                let period = start..start + length.max(250);
                self.crash("data/postgres", "panic: the disk is read-only", period.clone());
                self.crash_clients(POSTGRES, period);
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

    /// One pod crashes, and later all. A person can answer the milder incident in between.
    fn add_worsening(&mut self, workload: &'static str, error: &str, start: i64, length: i64) {
        let first = json!({"crash": workload, "pod": 1, "lines": [error], "for": "120s"});
        self.parts.push(vec![(start, first)]);
        self.faults.push((workload, start..start + 100));
        if self.random.u8(..3) > 0 {
            let does = self.pick(&["resolve", "resolve", "snooze"]);
            let answer = (start + self.random.i64(20..95), self.person(workload, does));
            self.parts.push(vec![answer]);
        }
        self.crash(workload, error, start + 100..start + 100 + length);
    }

    /// A client crashes from its own bug, which is acknowledged only in a pager. Then its database
    /// refuses connections, and crashes.
    fn add_database_behind_bug(&mut self, start: i64) {
        let client = self.pick(&CLIENTS);
        let refused_at = start + self.pick(&[30, 70, 150]);
        let crashed_at = refused_at + self.pick(&[0, 20, 20, 40]);
        let end = crashed_at + 200;
        if self.random.bool() {
            let release =
                json!({"rollout": client, "env": {"DB_URL": format!("http://{POSTGRES}/{}", self.parts.len())}});
            self.parts.push(vec![(start, release)]);
        }
        self.crash(client, "panic: assignment to entry in nil map", start..end);
        let channel = self.pick_pager();
        let answer = json!({"in-pager": client, "does": "acknowledge", "channel": channel});
        self.parts.push(vec![(start + 25, answer)]);
        self.crash(client, &refusal(POSTGRES), refused_at..end);
        self.crash("data/postgres", "panic: the disk is read-only", crashed_at..end);
    }

    /// `bank` answers its page, recovers, and fails again, while one or two other teams go on failing.
    fn add_returning_team(&mut self, start: i64) {
        let again = start + 80 + self.pick(&[150, 300, 480, 600]);
        let end = again + 520;
        self.crash("data/postgres", "panic: the disk is read-only", start..end);
        self.crash("shop/cart", &refusal(POSTGRES), start..end);
        if self.random.bool() {
            self.add_wiki();
            self.crash(WIKI, &refusal(POSTGRES), start..end);
        }
        self.crash("bank/ledger", &refusal(POSTGRES), start..start + 80);
        let answer = match self.random.u8(..3) {
            0 => json!({"person": "data/postgres", "does": "acknowledge"}),
            1 => json!({"person": "data/postgres", "does": "acknowledge", "rights": "bank"}),
            _ => json!({"in-pager": "bank/ledger", "does": "acknowledge", "channel": "bank"}),
        };
        self.parts.push(vec![(start + 50, answer)]);
        self.crash("bank/ledger", &refusal(POSTGRES), again..end);
    }

    /// During the acknowledged outage of a database, a workload crashes whose own database answers.
    fn add_crash_beside_database(&mut self, start: i64) {
        let (crashed_at, error) = (start + self.pick(&[45, 90, 200]), self.pick(&QUERY_ERRORS));
        let end = crashed_at + 250;
        self.crash("data/postgres", "panic: the disk is read-only", start..end);
        self.crash_clients(POSTGRES, start..end);
        let answer = json!({"person": "data/postgres", "does": "acknowledge"});
        self.parts.push(vec![(start + 35, answer)]);
        self.add_wiki();
        self.crash(WIKI, error, crashed_at..end);
    }

    /// Somebody answers the page of a crash. The workload then crashes with another error.
    fn add_other_error(&mut self, workload: &'static str, error: &str, start: i64) {
        let changed_at = start + self.pick(&[60, 120, 200]);
        self.crash(workload, error, start..changed_at);
        let does = self.pick(&["acknowledge", "acknowledge", "resolve"]);
        let answer = if self.random.bool() {
            self.person(workload, does)
        } else {
            json!({"in-pager": workload, "does": does, "channel": self.pick_pager()})
        };
        self.parts.push(vec![(start + 30, answer)]);
        self.crash(
            workload,
            "FATAL the font table is truncated",
            changed_at..changed_at + 450,
        );
    }

    fn add_wiki(&mut self) {
        let part = vec![(0, json!({"deployment": WIKI, "replicas": 2}))];
        if !self.parts.contains(&part) {
            self.parts.push(part);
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
            if start < period.end {
                self.crash(client, &refusal(address), start..period.end);
            }
        }
    }

    fn crash(&mut self, workload: &'static str, error: &str, period: Range<i64>) {
        let step = json!({"crash": workload, "lines": [error], "for": format!("{}s", period.end - period.start)});
        self.parts.push(vec![(period.start, step)]);
        self.faults.push((workload, period));
    }

    fn add_opsgenie(&mut self) {
        let policy = notification_policy(OWN_NAMESPACE, "genie", "opsgenie");
        self.parts.push(vec![(1, policy)]);
        self.pagers.push("genie");
    }

    /// A policy is created, enabled or widened during a fault.
    fn add_late_policy(&mut self) {
        let ((second, _), kind) = (self.during_fault(), self.pick(&["pagerduty", "opsgenie"]));
        let policy = notification_policy(self.pick(&[OWN_NAMESPACE, OWN_NAMESPACE, "shop"]), "late", kind);
        let mut earlier = policy.clone();
        let spec = &mut earlier["apply"]["spec"];
        match self.random.u8(..4) {
            0 => spec["enabled"] = false.into(),
            1 => spec["rules"][0]["severities"] = json!(["low"]),
            2 => spec["rules"][0]["namespaces"] = json!(["mail"]),
            _ => {}
        }
        if earlier != policy {
            self.parts.push(vec![(1, earlier)]);
        }
        self.parts.push(vec![(second, policy)]);
        self.pagers.push("late");
    }

    /// A level calls a pager that has an alert already, or `lead`, which has no rule.
    fn add_escalation(&mut self) {
        let mut lead = notification_policy(OWN_NAMESPACE, "lead", self.pick(&["pagerduty", "opsgenie"]));
        lead["apply"]["spec"]["rules"] = json!([]);
        let (mut levels, count) = (Vec::new(), self.random.usize(2..4));
        for number in 1..=count {
            let channels: &[&str] = if number == 1 {
                self.pick(&[&["chat"][..], &["chat"], &["pager"], &[]])
            } else {
                self.pick(&[&["pager"][..], &["lead"], &["pager", "lead"], &[]])
            };
            levels.push(json!({
                "name": format!("level {number}"), "targets": [], "notifyChannels": channels,
                "timeoutMinutes": self.pick(&[1, 1, 2]),
                "repeatIntervalMinutes": if number == count { self.pick(&[0, 0, 2]) } else { 0 },
            }));
        }
        let spec = json!({"enabled": true, "severities": ["critical"], "levels": levels});
        let escalation = policy("EscalationPolicy", OWN_NAMESPACE, "night", &spec);
        self.parts.push(vec![(1, lead), (1, escalation)]);
        self.pagers.push("lead");
    }

    /// Fills the quota of Issues of `bank`, which has its own pager.
    fn add_quota(&mut self) {
        self.parts.push(vec![(1, json!({"quota": "bank", "is": "full"}))]);
        if self.random.bool() {
            let (second, _) = self.during_fault();
            self.parts.push(vec![(second, json!({"quota": "bank", "is": "free"}))]);
        }
    }

    fn add_acknowledgement(&mut self) {
        let (second, object) = self.during_fault();
        let step = match object.split_once('/') {
            Some((namespace, _)) if self.random.u8(..4) == 0 => json!({ "acknowledge": namespace }),
            _ => self.person(object, "acknowledge"),
        };
        self.parts.push(vec![(second, step)]);
    }

    /// Adds an owner, an affected team or a stranger, who may be a commenter everywhere. `mail` has
    /// no workloads.
    fn add_team_acknowledgement(&mut self) {
        let (second, mut object) = self.during_fault();
        let is_shared = |(object, _): &&(&str, Range<i64>)| ["data/postgres", HOST].contains(object);
        if let Some((cause, _)) = self.faults.iter().find(is_shared)
            && self.random.u8(..4) > 0
        {
            object = *cause;
        }
        let (rights, commenter) = (
            self.pick(&["shop", "bank", "bank", "data", "data", "mail"]),
            self.random.bool(),
        );
        let step = |does| json!({"person": object, "does": does, "rights": rights, "commenter": commenter});
        let mut part = vec![(second, step("acknowledge"))];
        if self.random.u8(..4) == 0 {
            part.push((second + 30, step("unacknowledge")));
        }
        self.parts.push(part);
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
        let (channel, has_webhook) = (self.pick_pager(), self.random.bool());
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

    fn pick_pager(&mut self) -> &'static str {
        self.pick(&self.pagers.clone())
    }

    fn pick<T: Copy>(&mut self, options: &[T]) -> T {
        *self.random.choice(options).unwrap()
    }
}

fn refusal(address: &str) -> String {
    format!("FATAL dial tcp {address}: connect: connection refused")
}

/// Returns the step that stores a policy with one pager, for critical incidents.
fn notification_policy(namespace: &str, name: &str, kind: &str) -> Value {
    let key = if kind == "opsgenie" { "api_key" } else { "routing_key" };
    let spec = json!({
        "channels": [{"name": name, "type": kind, "config": {"base_url": format!("$RECEIVER/{name}"), key: format!("secret-of-{name}")}}],
        "rules": [{"name": "critical", "severities": ["critical"], "channels": [name]}],
    });
    policy("NotificationPolicy", namespace, name, &spec)
}

fn policy(kind: &str, namespace: &str, name: &str, spec: &Value) -> Value {
    let metadata = json!({"name": name, "namespace": namespace});
    json!({"apply": {"apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec}})
}

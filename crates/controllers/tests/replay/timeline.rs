//! Reads a timeline from YAML.

use super::{behavior::Behavior, capture::Capture, expect::Expected, people::Does};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::Signal;
use opsdeck_domain::fixes::Mode;
use opsdeck_testkit::fixtures::noon;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, fs, path::Path};

const BEHAVIORS: [&str; 6] = ["crash", "inject", "fail-pull", "unready", "log", "metric"];
const ACTIONS: [&str; 27] = [
    "node",
    "deployment",
    "silence",
    "rollout",
    "not-ready",
    "unreachable",
    "slow-logs",
    "lose",
    "print",
    "drain",
    "recover",
    "apply",
    "patch",
    "delete",
    "approve",
    "acknowledge",
    "prometheus",
    "rule",
    "restart",
    "stop",
    "plant",
    "quota",
    "person",
    "in-pager",
    "pagers",
    "writes",
    "freeze",
];

pub(super) type Texts = BTreeMap<String, String>;

#[derive(Default)]
pub(super) struct Timeline {
    pub start: Timestamp,
    pub end: SignedDuration,
    pub mode: Mode,
    /// The time from the installation of Opsdeck to the start.
    pub installed: SignedDuration,
    /// The steps that have made the cluster before the start.
    pub setup: Vec<Step>,
    /// In the order of their times.
    pub steps: Vec<Step>,
    pub capture: Capture,
    pub expected: Option<Expected>,
    /// The pagers for which the invariants are checked.
    pub judged_pagers: Option<Vec<String>>,
    /// Without expectations, a judged timeline runs until everything has ended.
    pub must_end: bool,
}

#[derive(Clone)]
pub(super) struct Step {
    pub at: SignedDuration,
    /// The step as it is written, for messages.
    pub label: String,
    pub targets: Vec<String>,
    pub action: Action,
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) enum Action {
    Node {
        zone: Option<String>,
        #[serde(default)]
        labels: Texts,
    },
    Deployment(NewDeployment),
    Rollout {
        image: Option<String>,
        #[serde(default)]
        env: Texts,
        replicas: Option<usize>,
    },
    NotReady {},
    Unreachable {},
    SlowLogs {},
    Lose {
        what: Loss,
    },
    Print {
        lines: Vec<String>,
    },
    Drain {},
    Recover {},
    Apply(Value),
    Patch {
        with: Value,
    },
    Silence {
        with: Value,
        after: Option<String>,
    },
    Rule {
        title: String,
        text: String,
    },
    Restart {
        /// The new process reads the stored journal.
        #[serde(default)]
        journal: bool,
    },
    Freeze {},
    Stop {},
    Plant {},
    Quota {
        is: QuotaState,
    },
    Person {
        does: Does,
        /// The namespace in which the person is an operator. None for an admin.
        rights: Option<String>,
        /// The person is also a commenter in the whole cluster.
        #[serde(default)]
        commenter: bool,
    },
    InPager {
        does: Does,
        channel: Option<String>,
        #[serde(default)]
        webhook: bool,
    },
    Pagers {},
    Writes {},
    Delete {},
    Approve {},
    Acknowledge {},
    Prometheus {},
    #[serde(skip)]
    Behave(Behavior, Limits),
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NewDeployment {
    pub replicas: Option<usize>,
    pub image: Option<String>,
    #[serde(default)]
    pub env: Texts,
    /// The nodes that get the pods while they accept any.
    pub nodes: Option<String>,
    /// The time from the start of a container until it is ready.
    pub startup: Option<SignedDuration>,
}

#[derive(Clone, Copy, Deserialize, Eq, PartialEq)]
#[serde(rename_all = "kebab-case")]
pub(super) enum QuotaState {
    Full,
    Free,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Loss {
    Events,
    Logs,
    Pods,
}

/// Limits a behavior to some pods, or to some time.
#[derive(Clone, Copy, Deserialize)]
pub(super) struct Limits {
    pub revision: Option<usize>,
    pub pod: Option<usize>,
    #[serde(rename = "for")]
    pub duration: Option<SignedDuration>,
}

impl Timeline {
    /// Reads a timeline, or a capture if the name ends with `.jsonl`.
    pub(super) fn read(path: &Path) -> Result<Self, String> {
        if path.extension().is_some_and(|extension| extension == "jsonl") {
            return Self::parse(&json!({ "capture": path }).to_string(), Path::new(""));
        }
        let text = fs::read_to_string(path).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
        Self::parse(&text, path.parent().unwrap_or(path))
    }

    /// The name of a capture is relative to `folder`.
    pub(super) fn parse(text: &str, folder: &Path) -> Result<Self, String> {
        let entries: BTreeMap<String, Value> = serde_saphyr::from_str(text).map_err(|error| error.to_string())?;
        let mut timeline = Self::default();
        for (key, value) in entries {
            (timeline.add(&key, value, folder)).map_err(|error| format!("{key}: {error}"))?;
        }
        timeline.must_end = timeline.expected.is_none();
        let captured = timeline.capture.period;
        timeline.start = captured.map_or_else(noon, |(start, _)| start);
        if timeline.end.is_zero() {
            let (start, end) = captured.ok_or("the timeline has no end. Add one, such as `end: 10m`")?;
            timeline.end = end.duration_since(start);
        }
        timeline.steps.sort_by_key(|step| step.at);
        match timeline
            .steps
            .last()
            .filter(|step| step.at.as_secs() >= timeline.end.as_secs())
        {
            Some(Step { at, label, .. }) => Err(format!("at {}: {label}: the timeline has ended", show(*at))),
            None => Ok(timeline),
        }
    }

    /// Returns the signals of the steps `metric`.
    pub(super) fn signals(&self) -> Vec<Signal> {
        let is_used = |signal: &Signal| {
            let mut actions = self.setup.iter().chain(&self.steps).map(|step| &step.action);
            actions.any(|it| matches!(it, Action::Behave(Behavior::Metric(all), _) if all.contains_key(signal.name())))
        };
        Signal::ALL.iter().copied().filter(is_used).collect()
    }

    fn add(&mut self, key: &str, value: Value, folder: &Path) -> Result<(), String> {
        match key {
            "start" => self.setup = steps(value)?,
            "installed" => self.installed = duration(value.as_str().unwrap_or_default())?,
            "end" => self.end = duration(value.as_str().unwrap_or(&value.to_string()))?,
            "expect" => self.expected = Some(typed(value)?),
            "invariants" => self.judged_pagers = Some(typed(value)?),
            "capture" => self.capture = Capture::read(&folder.join(typed::<String>(value)?))?,
            "mode" => {
                self.mode = match value.as_str() {
                    Some("observe") => Mode::Observe,
                    Some("approve") => Mode::Approve,
                    Some("auto") => Mode::Auto,
                    _ => return Err("use observe, approve or auto".into()),
                }
            }
            _ => {
                let times = key.strip_prefix("at ");
                let times = times.ok_or("unknown key. Use start, `at TIME`, end, expect, mode or capture")?;
                let steps = steps(value)?;
                for time in times.split(',') {
                    let at = duration(time)?;
                    if at.subsec_nanos() != 0 {
                        return Err("steps run at whole seconds".into());
                    }
                    self.steps.extend(steps.iter().map(|step| Step { at, ..step.clone() }));
                }
            }
        }
        Ok(())
    }
}

fn steps(list: Value) -> Result<Vec<Step>, String> {
    let list: Vec<_> = typed(list).map_err(|_| "write a list of steps, such as `- crash: shop/web`")?;
    list.into_iter().map(step).collect()
}

fn step(mut options: Map<String, Value>) -> Result<Step, String> {
    let known = [&ACTIONS[..], &BEHAVIORS[..]].concat();
    let verbs = Vec::from_iter(known.iter().copied().filter(|verb| options.contains_key(*verb)));
    let [verb] = verbs[..] else {
        return Err(format!("{} needs exactly one of {}", json!(options), known.join(", ")));
    };
    let value = options.remove(verb).unwrap_or_default();
    let target = match verb {
        "apply" if options.is_empty() => {
            let names = [
                &value["kind"],
                &value["metadata"]["namespace"],
                &value["metadata"]["name"],
            ];
            Vec::from_iter(names.into_iter().filter_map(Value::as_str)).join("/")
        }
        "apply" => return Err("apply has no options. Indent the object below it".into()),
        _ => typed(value.clone()).map_err(|_| format!("{verb} needs a name, not {value}"))?,
    };
    let label = match options.is_empty() {
        true => format!("{verb} {target}"),
        false => format!("{verb} {target} {}", json!(options)),
    };
    let action = match verb {
        "apply" => Ok(Action::Apply(value)),
        _ if BEHAVIORS.contains(&verb) => behavior(verb, options),
        _ => typed(json!({ verb: options })),
    };
    Ok(Step {
        at: SignedDuration::ZERO,
        targets: expand(&target).map_err(|error| format!("{label}: {error}"))?,
        action: action.map_err(|error| format!("{label}: {error}"))?,
        label,
    })
}

fn behavior(verb: &str, mut options: Map<String, Value>) -> Result<Action, String> {
    let pod = if verb == "crash" { options.remove("pod") } else { None };
    let limits = typed(json!({"revision": options.remove("revision"), "pod": pod, "for": options.remove("for")}))?;
    let behavior: Behavior = typed(json!({ verb: options }))?;
    behavior.check()?;
    Ok(Action::Behave(behavior, limits))
}

/// Returns the names that a text such as `web, worker-{1..3}` stands for.
pub(super) fn expand(text: &str) -> Result<Vec<String>, String> {
    let mut names = Vec::new();
    for name in text.split(',').map(str::trim) {
        let Some((prefix, rest)) = name.split_once('{') else {
            names.push(name.to_owned());
            continue;
        };
        let range = rest.split_once('}').and_then(|(range, suffix)| {
            let (first, last) = range.split_once("..")?;
            Some((first.parse::<u32>().ok()?..=last.parse().ok()?, suffix))
        });
        let range = range.filter(|(numbers, _)| !numbers.is_empty());
        let (numbers, suffix) = range.ok_or("invalid range. Example: worker-{1..3}")?;
        for number in numbers {
            names.extend(expand(&format!("{prefix}{number}{suffix}"))?);
        }
    }
    Ok(names)
}

pub(super) fn duration(text: &str) -> Result<SignedDuration, String> {
    let parsed = text
        .trim()
        .parse()
        .ok()
        .filter(|time: &SignedDuration| !time.is_negative());
    parsed.ok_or_else(|| format!("{:?} is no time. Example: 2m30s", text.trim()))
}

/// Returns a time in whole seconds, as a timeline writes it.
pub(super) fn show(time: SignedDuration) -> String {
    format!("{:#}", SignedDuration::from_secs(time.as_secs())).replace(' ', "")
}

fn typed<T: DeserializeOwned>(value: Value) -> Result<T, String> {
    serde_json::from_value(value).map_err(|error| error.to_string())
}

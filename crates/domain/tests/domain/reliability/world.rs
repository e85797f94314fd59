//! One incident with its policies. It applies the writes of the rules as the controller does.

use jiff::{SignedDuration, Timestamp};
use opsdeck_domain::{
    access::audit::AuditAction,
    incidents::people::triage::Triage,
    notifications::reminder::{self, Inputs, Policies, Reminder, ReminderRecord, Scoped, counts::Tracked},
    storage::planned_write::PlannedWrite,
    views::metrics::{self, Sample},
};
use opsdeck_resources::{ApprovalRequest, Issue, RemediationPlan, Verb};
use opsdeck_testkit::fixtures::{incident, noon};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::sync::Arc;

pub(crate) struct World {
    pub(crate) issue: Issue,
    pub(crate) policies: Policies,
    pub(crate) requests: Vec<ApprovalRequest>,
    pub(crate) plans: Vec<RemediationPlan>,
    pub(crate) now: Timestamp,
    /// Every reminder that was current after a write.
    pub(crate) sent: Vec<Reminder>,
    pub(crate) audits: Vec<AuditAction>,
    pub(crate) samples: Vec<Sample>,
}

/// Returns a time relative to the creation of the incident, a Wednesday at 12:00 UTC.
pub(crate) fn minute(minutes: i64) -> Timestamp {
    noon() + SignedDuration::from_mins(minutes)
}

/// Returns a policy. Only the namespace `opsdeck` covers the cluster.
pub(crate) fn scoped<K: DeserializeOwned>(namespace: &str, name: &str, spec: Value) -> Scoped<K> {
    let metadata = json!({"name": name, "namespace": namespace, "uid": name, "creationTimestamp": minute(-60)});
    Scoped {
        object: Arc::new(serde_json::from_value(json!({"metadata": metadata, "spec": spec})).unwrap()),
        namespace: (namespace != "opsdeck").then(|| namespace.to_owned()),
    }
}

pub(crate) fn apply<K: DeserializeOwned + Serialize>(object: &K, verb: &Verb) -> K {
    fn merge(target: &mut Value, patch: &Value) {
        for (key, value) in patch.as_object().unwrap() {
            match value {
                Value::Object(_) => merge(&mut target[key], value),
                Value::Null => drop(target.as_object_mut().map(|members| members.remove(key))),
                _ => target[key] = value.clone(),
            }
        }
    }
    let (Verb::Patch(patch) | Verb::PatchStatus(patch)) = verb else {
        panic!("not a patch: {verb:?}");
    };
    let mut value = json!(object);
    merge(&mut value, patch);
    serde_json::from_value(value).unwrap()
}

impl World {
    pub(crate) fn new() -> Self {
        Self {
            issue: (*incident().critical()).clone(),
            policies: Policies::default(),
            requests: Vec::new(),
            plans: Vec::new(),
            now: noon(),
            sent: Vec::new(),
            audits: Vec::new(),
            samples: Vec::new(),
        }
    }

    /// Writes until the record is up to date. Returns the next timer.
    pub(crate) fn settle(&mut self) -> Option<Timestamp> {
        for _ in 0..5 {
            let inputs = Inputs {
                joined: &[],
                silenced_until: None,
                policies: &self.policies,
                requests: &self.requests.iter().collect::<Vec<_>>(),
                plans: &self.plans.iter().collect::<Vec<_>>(),
                responsible_since: noon(),
                now: self.now,
            };
            let step = reminder::next_step(&self.issue, &inputs);
            let Some(write) = step.write else {
                assert!(step.due.is_none_or(|due| due > self.now), "a timer in the past");
                return step.due;
            };
            self.audits.extend(step.audit);
            self.write(&write);
        }
        panic!("the writes do not end");
    }

    /// Advances the clock from timer to timer.
    pub(crate) fn run_until(&mut self, minutes: i64) {
        while let Some(due) = self.settle().filter(|due| *due <= minute(minutes)) {
            self.now = due;
        }
        self.now = minute(minutes);
    }

    /// Runs until the minute, and then lets a person act.
    pub(crate) fn act(&mut self, minutes: i64, action: Triage) {
        self.run_until(minutes);
        let write = action
            .decide(
                &self.issue,
                "ana",
                &opsdeck_api::access::Scope::Namespaces(vec!["shop".into()]),
                self.now,
            )
            .unwrap();
        self.write(&write);
        self.settle();
    }

    /// Resolves the incident as the diagnosis does.
    pub(crate) fn recover(&mut self) {
        self.patch(json!({"status": {"state": "Resolved", "resolvedAt": self.now}}));
    }

    pub(crate) fn patch(&mut self, patch: Value) {
        self.write(&PlannedWrite::new(Verb::Patch(patch)));
    }

    pub(crate) fn annotate(&mut self, key: &str, value: &str) {
        self.patch(json!({"metadata": {"annotations": {key: value}}}));
    }

    fn write(&mut self, write: &PlannedWrite) {
        for verb in [&write.verb].into_iter().chain(&write.follow_up) {
            let after = apply(&self.issue, verb);
            self.samples.extend(metrics::of_issue(Some(&self.issue), &after));
            self.issue = after;
        }
        let mut current = reminder::reminders(&self.issue);
        current.retain(|reminder| self.sent.iter().all(|sent| sent.key() != reminder.key()));
        self.sent.extend(current);
    }

    /// Returns each reminder with its minute.
    pub(crate) fn messages(&self) -> Vec<String> {
        let line = |sent: &Reminder| format!("{} {}", sent.at.duration_since(noon()).as_mins(), sent.text);
        self.sent.iter().map(line).collect()
    }

    pub(crate) fn minutes(&self) -> Vec<i64> {
        self.sent
            .iter()
            .map(|sent| sent.at.duration_since(noon()).as_mins())
            .collect()
    }

    pub(crate) fn tracked(&self) -> Tracked {
        Tracked {
            issue: Arc::new(self.issue.clone()),
            record: ReminderRecord::of(&self.issue),
        }
    }
}

//! The runs of coding agents, without a cluster. The cluster tests add an API server and Gitea.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod archive;
mod changes;
mod failover;
mod job;
mod meter;
mod patch;
mod queue;
mod record;
mod relay;
mod run;
mod settings;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::code_fix::OpenedPullRequest;
use opsdeck_code_fixes::{
    patch::{Patch, Refusal, line_edits},
    protocol::{Change, ChangedFile},
    record::StoredRun,
    run::{Budget, Claim, Event, Run},
    settings::Settings,
};
use opsdeck_domain::{fixes::signature::Signer, storage::cipher::Cipher};
use opsdeck_gitops::forge::Original;
use opsdeck_resources::{AIInsight, Verb};
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::{Value, json};
use std::sync::Arc;

const REPOSITORY: &str = "https://git.example.com/acme/checkout";

fn minute(minutes: i64) -> Timestamp {
    noon() + SignedDuration::from_mins(minutes)
}

fn cipher() -> Cipher {
    Signer::new(b"key").code_fix_cipher()
}

fn agent_of(namespace: &str) -> Value {
    json!({"namespaces": [namespace], "url": REPOSITORY, "image": "agent:1", "command": "agent --print"})
}

fn document(agents: &[Value]) -> Value {
    json!({"namespace": "work", "image": "opsdeck:1", "service": "opsdeck.example", "agents": agents})
}

fn settings_of(agents: &[Value]) -> Settings {
    Settings::parse(&document(agents).to_string()).unwrap()
}

/// The teams shop and bank have an agent each.
fn settings() -> Settings {
    settings_of(&[agent_of("shop"), agent_of("bank")])
}

fn requested() -> Run {
    Run {
        incident: "checkout".into(),
        number: 1,
        started_by: "mira".into(),
        requested_at: noon(),
        title: "Division by zero".into(),
        text: "The trace names src/cart.py.".into(),
        repository: REPOSITORY.into(),
        model: "small".into(),
        budget: Budget {
            max_tokens: 1000,
            ..Budget::default()
        },
        ..Run::default()
    }
}

fn after(events: impl IntoIterator<Item = Event>) -> Run {
    let mut run = requested();
    for event in events {
        run.apply(event, minute(1)).unwrap();
    }
    run
}

fn claimed(pod: &str) -> Event {
    Event::Claimed(Claim {
        pod: pod.into(),
        branch: "main".into(),
        commit: "4e1d".into(),
        at: minute(1),
    })
}

fn uploaded(text: &str) -> Event {
    Event::Uploaded {
        summary: "Checked the divisor.".into(),
        patch: patch_of(Some("a = 1\nb = 0\n"), Some(text)),
    }
}

fn approved() -> Event {
    Event::Approved { by: "ines".into() }
}

fn stopped() -> Event {
    Event::Stopped { by: "ines".into() }
}

fn published() -> Event {
    let url = format!("{REPOSITORY}/pulls/7");
    Event::Published(OpenedPullRequest { number: 7, url })
}

fn ready() -> Run {
    after([claimed("first"), uploaded("a = 1\nb = 2\n")])
}

/// None stands for a missing file.
fn file(path: &str, before: Option<&str>, after: Option<&str>) -> (ChangedFile, Original) {
    let change = match (before, after) {
        (_, None) => Change::Deleted,
        (None, Some(text)) => Change::Added(text.into()),
        (Some(before), Some(after)) => Change::Edited(line_edits(before, after)),
    };
    let original = before.map_or(Original::Missing, |text| Original::Text(text.into()));
    let path = path.into();
    (ChangedFile { path, change }, original)
}

fn patch_of(before: Option<&str>, after: Option<&str>) -> Result<Option<Patch>, Refusal> {
    Patch::new(&[file("src/cart.py", before, after)], &Arc::default())
}

/// Returns an object without a record. Its name is also its UID.
fn object(namespace: &str, name: &str) -> AIInsight {
    let mut object = AIInsight::clone(&fixtures::insight().named(name).in_namespace(namespace));
    (object.metadata.uid, object.metadata.generation) = (Some(name.into()), Some(1));
    object
}

/// Writes a run as the API server would: only a change of the spec increases the generation.
fn written(object: &AIInsight, run: &Run) -> AIInsight {
    let mut json = json!(object);
    if let Verb::Patch(patch) = opsdeck_code_fixes::record::write(object, run, &cipher()).unwrap().verb {
        json_patch::merge(&mut json, &patch);
    }
    if json["spec"] != json!(object.spec) {
        json["metadata"]["generation"] = (object.metadata.generation.unwrap() + 1).into();
    }
    serde_json::from_value(json).unwrap()
}

fn stored(namespace: &str, name: &str, run: &Run) -> StoredRun {
    StoredRun::read(&Arc::new(written(&object(namespace, name), run)), &cipher()).unwrap()
}

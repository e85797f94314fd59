//! Plants a random credential in every place that Opsdeck reads, and searches every exit for them.
//!
//! `OPSDECK_SEED` selects the credentials. The YAML files have the places, the requests and the
//! markers that each exit must show.

mod plants;
mod readers;
mod world;

pub(crate) use self::world::release as release_secret;

use self::{
    plants::{Exits, Plants},
    readers::Readers,
    world::World,
};
use crate::{
    backup::export,
    measure::binary,
    testbed::{ADMIN, wait_until},
};
use flate2::read::GzDecoder;
use opsdeck_testkit::model::{Mode, Scripted};
use serde_json::{Value, json};
use std::{env, fs::File, io, process::Command};
use tempfile::TempDir;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: runs Gitea"]
async fn no_exit_shows_a_planted_credential() {
    let seed = env::var("OPSDECK_SEED").map_or(1, |text| text.parse::<u64>().unwrap());
    println!("To repeat this run: OPSDECK_SEED={seed}");
    let mut plants = Plants::new(seed);
    let world = World::start(&mut plants).await;
    let exits = Exits::default();
    let readers = Readers::new(&world, &exits);
    let streams = readers.open_streams();

    let (incident, fix) = world.deploy_badly(&mut plants).await;
    let alerts = plants.load(include_str!("leaks/sources.yaml"))["alerts"].take();
    readers.post("/alerts", &json!({ "alerts": alerts }));
    let requests = plants.load(include_str!("leaks/requests.yaml"));
    ask_model(&world, &readers, &incident, &requests["tools"]).await;
    readers.call_tools(&requests["tools"]);
    readers.read(&requests["queries"], "/");
    run_commands(&world, &exits);

    download_patches(&world, &readers, &incident, &fix).await;
    readers.read(&requests["queries"], "/patch");

    plants.set("$FOLLOW_UP", write_postmortem(&world, &readers, &incident).await);
    let requests = plants.load(include_str!("leaks/requests.yaml"));
    readers.read(&requests["queries"], "/postmortems");
    readers.close_streams(streams);
    collect_messages(&world, &exits).await;
    exits.add("model", "requests", json!(world.model.requests()).to_string());
    exits.add("metrics", "/metrics", world.server.metrics());
    exits.add("log", "standard error", world.server.log());

    let mut faults = readers.unanswered_routes();
    // A server prints its log after a panic, and this one has megabytes.
    drop(world);
    faults.extend(plants.judge(&exits));
    assert!(faults.is_empty(), "OPSDECK_SEED={seed}\n{}", faults.join("\n"));
}

/// Lets the model explain the incident, and then call each tool that reads.
async fn ask_model(world: &World, readers: &Readers<'_>, incident: &str, tools: &Value) {
    readers.post(
        &format!("/incidents/{incident}/explanations?namespace=shop"),
        &json!({}),
    );
    world.model.wait_for(1).await;

    let mut script = Vec::new();
    for (tool, calls) in tools.as_object().unwrap() {
        if !["propose_fix", "wait_for_fix"].contains(&tool.as_str()) {
            let calls = calls.as_array().unwrap().iter();
            script.extend(calls.map(|arguments| Scripted::call("", tool, arguments.clone())));
        }
    }
    script.push(Scripted::conclude("Unclear."));
    world.model.set_mode(Mode::Script(script));
    let runs = format!("/incidents/{incident}/investigations?namespace=shop");
    readers.post(&runs, &json!({}));
    let ending = || world.get(&runs).body["spec"]["items"][0]["ending"].clone();
    wait_until("the run has ended", async || ending().is_string()).await;
    assert_eq!(ending(), "Concluded");
}

fn run_commands(world: &World, exits: &Exits) {
    let (directory, kubeconfig) = (TempDir::new().unwrap(), world.cluster.kubeconfig(ADMIN));
    let run = |arguments: &[&str]| {
        let mut command = Command::new(binary());
        command.args(arguments).args(["-n", "shop", "--kubeconfig"]);
        let output = command.arg(&kubeconfig).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        exits.add(arguments[0], &arguments.join(" "), text);
    };
    run(&["diagnose", "--all", "-o", "json"]);
    run(&["diagnose", "--all"]);
    run(&["changes"]);
    let archive = directory.path().join("shop.tar.gz");
    run(&["record", archive.to_str().unwrap()]);
    let recording = io::read_to_string(GzDecoder::new(File::open(archive).unwrap()));
    exits.add("recording", "archive", recording.unwrap());
    exits.add("backup", "export", export(&kubeconfig, &[]).stdout);
}

/// A patch is applied as it is. So Opsdeck refuses one with a credential instead of masking it.
async fn download_patches(world: &World, readers: &Readers<'_>, incident: &str, fix: &str) {
    let patch = |fix: &str| world.get(&format!("/remediations/{fix}/patch?namespace=shop")).text;
    assert!(!patch(fix).contains("***"), "{}", patch(fix));

    let params = json!({"field": "spec.template.spec.containers[app].env[MODE].value", "value": "plain"});
    let body = json!({"actions": [{"type": "RevertField", "params": params}]});
    let harmless = readers.post(&format!("/incidents/{incident}/fixes?namespace=shop"), &body);
    let has_value = async || patch(harmless["name"].as_str().unwrap()).contains("value: plain");
    wait_until("the patch has the real value", has_value).await;
}

/// Resolves the incident, and returns the id of a follow-up of its post-mortem.
async fn write_postmortem(world: &World, readers: &Readers<'_>, incident: &str) -> String {
    let resolution = json!({"resolution": "Done."});
    readers.post(&format!("/incidents/{incident}/resolve?namespace=shop"), &resolution);
    let path = format!("/postmortems/pm-{incident}");
    let is_written = async || world.get(&format!("{path}?namespace=shop")).body["spec"]["generatedAt"].is_string();
    wait_until("the post-mortem is written", is_written).await;
    let follow_up = json!({"text": "Rotate the keys"});
    let postmortem = readers.post(&format!("{path}/follow-ups?namespace=shop"), &follow_up);
    postmortem["followUps"][0]["id"].as_str().unwrap().to_owned()
}

async fn collect_messages(world: &World, exits: &Exits) {
    for (vendor, receiver) in &world.receivers {
        let has_alert = async || {
            let requests = receiver.requests();
            requests
                .iter()
                .any(|it| it.body.replace('\\', "").contains("seen-alert-here"))
        };
        wait_until(&format!("{vendor:?} has the alert"), has_alert).await;
        for mut request in receiver.requests() {
            // PagerDuty expects its own key in the body.
            if let Some(members) = request.json.as_object_mut() {
                members.remove("routing_key");
            }
            exits.add(&format!("channel {vendor:?}"), "message", request.json.to_string());
        }
    }
}

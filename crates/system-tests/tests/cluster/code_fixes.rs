//! Runs of a coding agent, with the chart's rights, the Job controller and a real Gitea. The test
//! takes the parts of the kubelet and of the agent.

mod lab;
mod pod;
mod relay;

use crate::{
    gitea::BRANCH,
    server::{INES, TOMASZ},
    testbed::wait_until,
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use lab::{AGENT, CART, CART_TEXT, FILE_PASSWORD, FOREIGN, Lab, MODEL_KEY, PASSWORD, SHOP, VIEWER, WORK};
use pod::{Pod, assert_fails, assert_succeeds};
use serde_json::{Value, json};
use std::{fs, thread};

const TEST: &str = "tests/new/test cart.py";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: runs Gitea"]
async fn coding_agent_goes_through_gitea() {
    let mut lab = Lab::start().await;
    let pod = double_click_starts_one_job(&lab).await;
    // This pod waits for a policy to take effect, while the others go on.
    let unconfined = Pod::of(&lab, SHOP, "first").await;
    let refusal = unconfined.spawn("fetch", "unconfined", lab.model.address);
    first_pod_gets_the_run(&lab, &pod).await;
    relay::check(&lab, &pod).await;
    lab.restart().await;
    let run = diff_waits_for_review(&lab, &pod).await;
    relay::is_closed(&lab, &pod).await;
    roles_are_respected(&lab, &run);
    only_a_valid_decision_publishes(&lab, &run);
    one_pull_request_is_opened(&mut lab, &run).await;
    follow_up_gets_its_pull_request(&lab).await;
    changed_file_is_not_overwritten(&lab).await;
    workflow_is_refused(&lab).await;
    stop_ends_the_job(&lab).await;
    sixth_run_waits(&lab).await;
    failure_shows_masked_log(&lab).await;
    assert_fails(&refusal.wait_with_output().unwrap(), "no agent is started");
    assert_eq!(fs::read_dir(unconfined.path("work")).unwrap().count(), 0);
    credentials_stay_hidden(&lab);
}

fn fixed_cart() -> String {
    CART_TEXT.replace("/ count", "/ max(count, 1)")
}

fn hash_of(run: &Value) -> Value {
    json!({"hash": run["hash"]})
}

async fn double_click_starts_one_job(lab: &Lab) -> Pod {
    let offer = lab.get(TOMASZ, SHOP, "/incidents/first/code-fixes").body["spec"].take();
    assert!(
        offer["acceptsRequests"] == true && offer["agent"]["paths"] == json!(["src", "tests"]),
        "{offer}"
    );
    let body =
        json!({"title": "Division by zero", "text": format!("It logs in with {PASSWORD}."), "note": "Add a test."});
    let post = || lab.post(TOMASZ, SHOP, "/incidents/first/code-fixes", &body);
    let responses = thread::scope(|scope| {
        let other = scope.spawn(post);
        [post(), other.join().unwrap(), post()]
    });
    for response in responses {
        assert!(
            response.status == 200 && response.body["spec"]["number"] == 1,
            "{response:?}"
        );
    }
    let other = lab.post(
        INES,
        SHOP,
        "/incidents/first/code-fixes",
        &json!({"note": "Add no test."}),
    );
    assert!(
        other.status == 409 && other.text.contains("with another task"),
        "{other:?}"
    );
    let pod = Pod::of(lab, SHOP, "first").await;
    assert_eq!(lab.list(WORK, "jobs").len(), 1);
    assert_eq!(lab.count("/issues?type=issues"), 1);
    pod
}

async fn first_pod_gets_the_run(lab: &Lab, pod: &Pod) {
    assert_succeeds(&pod.run("fetch", "first"));
    assert_eq!(fs::read_to_string(pod.path("work").join(CART)).unwrap(), CART_TEXT);
    let task = fs::read_to_string(pod.path("exchange/task.md")).unwrap();
    assert!(
        task.contains("It logs in with ***.") && task.contains("Add a test."),
        "{task}"
    );
    let second = Pod::of(lab, SHOP, "first").await;
    assert_fails(&second.run("fetch", "second"), "another pod has claimed this run");
    assert_eq!(fs::read_dir(second.path("work")).unwrap().count(), 0);
    let run = lab.wait_for(SHOP, "first", "Working").await;
    assert!(run["branch"] == BRANCH && run["commit"] == lab.head(), "{run}");
}

async fn diff_waits_for_review(lab: &Lab, pod: &Pod) -> Value {
    pod.write(&format!("work/{CART}"), &fixed_cart());
    pod.write(&format!("work/{TEST}"), "assert average(0, 0) == 0");
    pod.write("work/tests/new/__init__.py", "");
    pod.write("work/src/cart.pyc", "ignored");
    fs::remove_file(pod.path("work/src/old.py")).unwrap();
    pod.write(
        "exchange/summary.md",
        &format!("Guarded the divisor, @ana. Tested with {PASSWORD}."),
    );
    assert_succeeds(&pod.run("collect", "first"));
    pod.write(&format!("work/{TEST}"), "a later upload");
    pod.finish(lab);
    let run = lab.wait_for(SHOP, "first", "Ready").await;
    let files = Vec::from_iter(
        run["files"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| json!([it["path"], it["change"]])),
    );
    let expected = [
        (CART, "Edited"),
        ("src/old.py", "Deleted"),
        ("tests/new/__init__.py", "Added"),
        (TEST, "Added"),
    ];
    assert_eq!(json!(files), json!(expected));
    let added = json!({"new": 3, "text": "    return total / max(count, 1)"});
    assert_eq!(run["files"][0]["hunks"][0]["lines"][3], added, "{run}");
    assert_eq!(run["summary"], "Guarded the divisor, @ana. Tested with ***.");
    assert_eq!(run["usedTokens"], relay::USED_TOKENS);
    run
}

fn roles_are_respected(lab: &Lab, run: &Value) {
    let list = "/incidents/first/code-fixes";
    for key in [VIEWER, AGENT] {
        let shown = lab.get(key, SHOP, list);
        assert_eq!(shown.body["spec"]["items"][0]["state"], "Ready");
        let has_code = ["count", "divisor", "cart.py", "Add a test"]
            .iter()
            .any(|it| shown.text.contains(it));
        assert!(!has_code, "{shown:?}");
    }
    assert_eq!(lab.get(FOREIGN, SHOP, list).status, 404);
    for (action, body) in [
        ("", json!({})),
        ("/stop", json!({})),
        ("/publish", hash_of(run)),
        ("/discard", hash_of(run)),
    ] {
        for (key, status) in [(VIEWER, 403), (AGENT, 403), (FOREIGN, 404)] {
            let response = lab.post(key, SHOP, &format!("{list}{action}"), &body);
            assert_eq!(response.status, status, "{key}{action}: {response:?}");
        }
    }
}

fn only_a_valid_decision_publishes(lab: &Lab, run: &Value) {
    let wrong = lab.publish("first", &json!({"hash": "0".repeat(32)}));
    assert!(
        wrong.status == 409 && wrong.text.contains("Read the diff again"),
        "{wrong:?}"
    );
    assert_eq!(lab.publish("second", &hash_of(run)).status, 409);
    let switch = |route| assert_eq!(lab.post(TOMASZ, SHOP, route, &json!({"namespace": SHOP})).status, 200);
    switch("/fix-settings/freeze");
    let start = lab.post(TOMASZ, SHOP, "/incidents/second/code-fixes", &json!({}));
    for refused in [lab.publish("first", &hash_of(run)), start] {
        assert!(
            refused.status == 409 && refused.text.contains("has frozen"),
            "{refused:?}"
        );
    }
    switch("/fix-settings/unfreeze");
    assert_eq!(
        (
            lab.count("/branches"),
            lab.count("/pulls"),
            lab.count("/issues?type=issues")
        ),
        (1, 0, 1)
    );
}

async fn one_pull_request_is_opened(lab: &mut Lab, run: &Value) {
    commit(lab, "src/other.py", "a colleague's work");
    for _ in 0..2 {
        let response = lab.publish("first", &hash_of(run));
        assert_eq!(response.status, 200, "{response:?}");
    }
    // The server is killed after its push, and mostly before it has stored the pull request.
    wait_until("the branch is pushed", async || lab.count("/branches") == 2).await;
    lab.restart().await;
    let opened = lab.wait_for(SHOP, "first", "Opened").await["pullRequest"].take();
    assert_eq!(lab.publish("first", &hash_of(run)).body["spec"]["pullRequest"], opened);
    assert_eq!((lab.count("/branches"), lab.count("/pulls?state=all")), (2, 1));
    let pull = lab.gitea.get(&format!("/pulls/{}", opened["number"])).body;
    assert!(
        pull["html_url"] == opened["url"] && pull["base"]["ref"] == BRANCH && pull["changed_files"] == 4,
        "{pull}"
    );
    let file = |path: &str| {
        let commit = pull["head"]["sha"].as_str().unwrap();
        let response = lab
            .gitea
            .get(&format!("/raw/{}?ref={commit}", path.replace(' ', "%20")));
        (response.status == 200).then_some(response.text)
    };
    assert_eq!(file(CART), Some(fixed_cart()));
    assert_eq!(file(TEST).as_deref(), Some("assert average(0, 0) == 0"));
    assert_eq!(file("tests/new/__init__.py").as_deref(), Some(""));
    assert!(file("src/old.py").is_none() && file("src/other.py").is_some());
    let issue = lab.get(TOMASZ, SHOP, "/incidents/first").body["spec"]["trackerIssue"].take();
    assert!(
        issue["fix"]["number"] == opened["number"] && issue["fix"]["linkedBy"] == INES,
        "{issue}"
    );
    for part in [
        issue["url"].as_str().unwrap(),
        "Requested by: sre-tomasz",
        "Diff read by: sre-ines",
    ] {
        assert!(pull["body"].as_str().unwrap().contains(part), "{part}: {pull}");
    }
}

async fn follow_up_gets_its_pull_request(lab: &Lab) {
    let added = lab.post(
        TOMASZ,
        SHOP,
        "/postmortems/first/follow-ups",
        &json!({"text": "Add a limit"}),
    );
    let id = added.body["spec"]["followUps"][0]["id"].as_str().unwrap();
    let started = lab.post(
        TOMASZ,
        SHOP,
        &format!("/postmortems/first/code-fixes?followUp={id}"),
        &json!({}),
    );
    assert_eq!(started.body["spec"]["number"], 2, "{started:?}");
    let run = edit(lab, "first", "src/limit.py", "Ready").await;
    assert_eq!(lab.publish("first", &hash_of(&run)).status, 200);
    let number = lab.wait_for(SHOP, "first", "Opened").await["pullRequest"]["number"].take();
    let follow_up = lab.get(TOMASZ, SHOP, "/postmortems/first").body["spec"]["followUps"][0].take();
    assert_eq!(follow_up["trackerIssue"]["fix"]["number"], number, "{follow_up}");
}

async fn changed_file_is_not_overwritten(lab: &Lab) {
    lab.start_run(SHOP, "first");
    let run = edit(lab, "first", "src/contested.py", "Ready").await;
    commit(lab, "src/contested.py", "a colleague's work");
    assert_eq!(lab.publish("first", &hash_of(&run)).status, 200);
    let message = lab.wait_for(SHOP, "first", "Failed").await["message"].to_string();
    assert!(message.contains("Somebody changed a file"), "{message}");
    let fourth = lab.post(TOMASZ, SHOP, "/incidents/first/code-fixes", &json!({}));
    assert!(
        fourth.status == 409 && fourth.text.contains("at most 3 runs"),
        "{fourth:?}"
    );
}

async fn workflow_is_refused(lab: &Lab) {
    lab.start_run(SHOP, "second");
    let run = edit(lab, "second", ".gitea/workflows/ci.yaml", "Refused").await;
    let expected = "Opsdeck refused the change, because .gitea/workflows/ci.yaml is a CI definition.";
    assert!(run["message"] == expected && run["hash"].is_null(), "{run}");
    assert_eq!(lab.count("/branches"), 3);
}

async fn stop_ends_the_job(lab: &Lab) {
    lab.start_run(SHOP, "second");
    let pod = Pod::of(lab, SHOP, "second").await;
    assert_succeeds(&pod.run("fetch", "first"));
    let stopped = lab.post(INES, SHOP, "/incidents/second/code-fixes/stop", &json!({}));
    assert_eq!(stopped.body["spec"]["message"], "Stopped by sre-ines.", "{stopped:?}");
    relay::is_closed(lab, &pod).await;
    assert_fails(&pod.run("collect", "first"), "the run has ended");
    let is_deleted = async || {
        lab.list(WORK, "pods")
            .iter()
            .all(|it| it["metadata"]["name"] != pod.name())
    };
    wait_until("the Job controller has deleted the pod", is_deleted).await;
}

async fn sixth_run_waits(lab: &Lab) {
    // The Jobs count, also without the records of their runs.
    lab.kubectl(
        &format!("-n {SHOP} delete aiinsights second-code-fix-1 second-code-fix-2"),
        &Value::Null,
    );
    wait_until("the runs are gone", async || lab.newest(SHOP, "second").is_null()).await;
    lab.start_run(SHOP, "second");
    let is_limited = async || {
        lab.newest(SHOP, "second")["message"]
            .to_string()
            .contains("5 runs in 24 hours")
    };
    wait_until("the run waits for the next day", is_limited).await;
    assert_eq!(lab.list(WORK, "jobs").len(), 5);
}

async fn failure_shows_masked_log(lab: &Lab) {
    lab.start_run("bank", "first");
    let pod = Pod::of(lab, "bank", "first").await;
    let state = json!({"terminated": {"exitCode": 1, "message": format!("Login with {PASSWORD} fails")}});
    let agent = json!({"name": "agent", "image": "", "imageID": "", "ready": false, "restartCount": 0, "state": state});
    pod.set_status(lab, &json!({"phase": "Failed", "initContainerStatuses": [agent]}));
    let run = lab.wait_for("bank", "first", "Failed").await;
    assert!(
        run["message"] == "The agent exited with code 1." && run["log"] == "Login with *** fails",
        "{run}"
    );
}

fn credentials_stay_hidden(lab: &Lab) {
    let audit = lab.get(TOMASZ, SHOP, "/audit?pageSize=100").text;
    for event in ["started", "finished", "approved", "published", "stopped"] {
        assert!(audit.contains(&format!("code_fix_{event}")), "{event}: {audit}");
    }
    for text in [
        audit,
        lab.kubectl(
            "get aiinsights,auditevents,issues,postmortems,jobs -A -o json",
            &Value::Null,
        ),
        lab.get(TOMASZ, SHOP, "/incidents/first/code-fixes").text,
        lab.gitea.get("/issues?state=all").text,
        lab.log(),
    ] {
        for credential in [
            lab.gitea.token.as_str(),
            &lab.account_token,
            MODEL_KEY,
            PASSWORD,
            FILE_PASSWORD,
        ] {
            assert!(!text.contains(credential), "{credential}: {text}");
        }
    }
}

/// Plays an agent that adds one file, and waits for the state of its run.
async fn edit(lab: &Lab, incident: &str, path: &str, state: &str) -> Value {
    let pod = Pod::of(lab, SHOP, incident).await;
    assert_succeeds(&pod.run("fetch", "first"));
    pod.write(&format!("work/{path}"), "limit = 1\n");
    pod.finish(lab);
    lab.wait_for(SHOP, incident, state).await
}

fn commit(lab: &Lab, path: &str, text: &str) {
    let body = json!({"content": BASE64_STANDARD.encode(text)});
    assert_eq!(lab.gitea.call("POST", &format!("/contents/{path}"), &body).status, 201);
}

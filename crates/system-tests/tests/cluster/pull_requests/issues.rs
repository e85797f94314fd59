//! From a bad deploy to the comment on its issue.

use super::{Setup, manifest};
use crate::{
    measure::binary,
    server::{MIRA, TOMASZ},
    testbed::wait_until,
};
use opsdeck_testkit::wait::wait_until_within;
use serde_json::{Value, json};
use std::{fs, process::Command, thread, time::Duration};
use tempfile::NamedTempFile;

const NAMESPACE: &str = "helped";
/// The server watches a deploy for five minutes, and then checks the issue.
const VERDICT_TIMEOUT: Duration = Duration::from_secs(480);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits five minutes for the verdict"]
async fn bad_deploy_ends_with_comment_on_issue() {
    let setup = Setup::start_with(&[NAMESPACE], |gitea| {
        let url = gitea.repository_url();
        let rules = json!([{"namespaces": [NAMESPACE], "url": url, "labels": ["incident"], "assignees": ["ana"]}]);
        vec!["--git-secrets=git".into(), format!("--issue-repositories={rules}")]
    })
    .await;
    super::owners::install(&setup);
    let (url, token) = (setup.gitea.repository_url(), &setup.gitea.token);
    let label = json!({"name": "incident", "color": "#cc0000"});
    assert_eq!(setup.gitea.call("POST", "/labels", &label).status, 201);
    setup.register("git", json!({"token": token, "url": url}));

    setup.wait_for(NAMESPACE, "Suggested").await;
    let incident = setup.incident(NAMESPACE).unwrap();
    fix_is_proven(&setup).await;
    same_manifest_is_flagged(&setup).await;
    let number = issue_is_opened_once(&setup, &incident).await;

    let closed = setup
        .gitea
        .call("PATCH", &format!("/issues/{number}"), &json!({"state": "closed"}));
    assert_eq!(closed.status, 201, "{closed:?}");
    let target = format!("/api/v1/incidents/{incident}?namespace={NAMESPACE}");
    let issue = || setup.server.get(&target).body["spec"]["trackerIssue"].clone();
    wait_until("the incident shows the closed issue", async || {
        issue()["state"] == "Closed"
    })
    .await;
    let comments = || setup.gitea.get(&format!("/issues/{number}/comments")).body;
    assert_eq!(comments(), json!([]));

    deploy_new_release(&setup).await;
    wait_until_within(VERDICT_TIMEOUT, "the verdict is commented", async || {
        issue()["verdict"].is_string()
    })
    .await;
    let (comments, verdict) = (comments(), issue()["verdict"].clone());
    let text = comments[0]["body"].as_str().unwrap();
    assert!(
        verdict == "Healthy" && text.starts_with("**Healthy.**") && text.contains("shop:3"),
        "{comments}"
    );
    assert!(text.contains("The content of that deploy is unknown"), "{text}");
    assert_eq!(comments.as_array().unwrap().len(), 1);
    let stored = setup.kubectl(&format!("get issues,auditevents -n {NAMESPACE} -o json"), "");
    assert!(!stored.contains(token) && !setup.server.log().contains(token));
}

async fn fix_is_proven(setup: &Setup) {
    let has_repository =
        async || setup.wait_for(NAMESPACE, "Suggested").await["gitops"]["pullRequestRefusal"].is_null();
    wait_until("the repository is registered", has_repository).await;
    let (_, number) = setup.open_pull_request(NAMESPACE).await;
    setup.merge_and_sync(NAMESPACE, &number).await;
    setup.recover(NAMESPACE).await;
    setup.wait_for(NAMESPACE, "Fixed").await;
}

async fn same_manifest_is_flagged(setup: &Setup) {
    let file = NamedTempFile::new().unwrap();
    let verify = |tag: &str| {
        fs::write(&file, manifest(NAMESPACE, tag)).unwrap();
        let mut command = Command::new(binary());
        command
            .args(["verify", "--strict", "--server", &setup.server.url(), "-f"])
            .arg(file.path());
        command.env("OPSDECK_API_KEY", MIRA).output().unwrap().status.code()
    };
    wait_until("the failed image is remembered", async || verify("2") == Some(1)).await;
    assert_eq!(verify("3"), Some(0));
}

async fn issue_is_opened_once(setup: &Setup, incident: &str) -> Value {
    let target = format!("/api/v1/incidents/{incident}/issue?namespace={NAMESPACE}");
    let draft = || setup.server.get(&target).body["spec"].clone();
    let annotate = |url: &str| {
        setup.kubectl(
            &format!("-n {NAMESPACE} annotate --overwrite deployment web opsdeck.io/repository={url}"),
            "",
        );
    };
    let url = setup.gitea.repository_url();
    annotate(&url.replace("/deploy", "/other"));
    let is_refused = async || draft()["notice"].as_str().is_some_and(|it| it.contains("may not use"));
    wait_until("another repository is refused", is_refused).await;
    annotate(&url);
    wait_until("the repository is offered", async || {
        draft()["repository"]["public"] == false
    })
    .await;
    assert_eq!(setup.gitea.get("/issues?type=issues").body, json!([]));

    let draft = draft();
    let text = draft["text"].as_str().unwrap();
    let images = format!("Good: {NAMESPACE}/shop:1\nBad:  {NAMESPACE}/shop:2");
    assert!(text.contains(&images), "{text}");
    let body = json!({"title": draft["title"], "text": text}).to_string();
    let post = || setup.server.post(TOMASZ, &target, &body);
    let (first, second) = thread::scope(|scope| {
        let other = scope.spawn(post);
        (post(), other.join().unwrap())
    });
    assert_eq!(
        (first.status.min(second.status), first.status.max(second.status)),
        (200, 201),
        "{first:?} {second:?}"
    );
    let issues = setup.gitea.get("/issues?type=issues&state=all").body;
    let issue = &issues[0];
    assert_eq!(issues.as_array().unwrap().len(), 1);
    assert!(issue["body"].as_str().unwrap().starts_with(text.trim_end()), "{issue}");
    assert_eq!(
        (&issue["labels"][0]["name"], &issue["assignees"][0]["login"]),
        (&json!("incident"), &json!("ana"))
    );
    assert!(setup.page(NAMESPACE).contains(issue["html_url"].as_str().unwrap()));
    issue["number"].clone()
}

/// Plays the Deployment controller and the kubelet.
async fn deploy_new_release(setup: &Setup) {
    let applied = setup.kubectl("apply --server-side -o json -f FILE", &manifest(NAMESPACE, "3"));
    let deployment: Value = serde_json::from_str(&applied).unwrap();
    setup.add_replica_set(&deployment, 3, 1).await;
    setup.add_pod(NAMESPACE, 3, true).await;
    setup.kubectl(&format!("-n {NAMESPACE} scale replicaset web-1 web-2 --replicas 0"), "");
    setup.kubectl(&format!("-n {NAMESPACE} delete pod web-1 --force"), "");
    let status = json!({"status": {"observedGeneration": deployment["metadata"]["generation"]}});
    setup.kubectl(
        &format!("-n {NAMESPACE} patch deployment web --subresource status --patch-file FILE"),
        &status.to_string(),
    );
}

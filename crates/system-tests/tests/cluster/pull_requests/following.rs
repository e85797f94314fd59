//! From a linked pull request to the closed or reopened issue.

use super::{Setup, manifest};
use crate::{
    gitea::BRANCH,
    measure::binary,
    server::{TOMASZ, TestResponse},
    testbed::wait_until,
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use opsdeck_testkit::wait::wait_until_within;
use serde_json::{Value, json};
use std::{process::Command, time::Duration};

const NAMESPACES: [&str; 3] = ["helped", "unhelped", "closed"];
const RECORD: &str = "opsdeck.io/tracker-issue";
/// The server watches a deploy for five minutes, and checks an older issue less often.
const STAGE_TIMEOUT: Duration = Duration::from_secs(600);

/// An incident with its issue.
struct Case<'a> {
    setup: &'a Setup,
    namespace: &'static str,
    incident: String,
    number: Value,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits five minutes for the verdict"]
async fn linked_pull_request_is_followed_to_production() {
    let setup = Setup::start_with(&NAMESPACES, |gitea| {
        let rules = json!([{"namespaces": NAMESPACES, "url": gitea.repository_url(), "default": true}]);
        let flags = [
            "--git-secrets=git",
            "--fix-quiet-time=30s",
            &format!("--issue-repositories={rules}"),
        ];
        flags.map(String::from).into()
    })
    .await;
    setup.register(
        "git",
        json!({"token": setup.gitea.token, "url": setup.gitea.repository_url()}),
    );
    let helped = Case::open(&setup, "helped").await;
    only_granted_link_is_accepted(&helped);
    let later = release_without_merge_is_no_deploy(&helped).await;
    helped.deploy(4, Some(&later), true).await;
    helped.wait_for("Deployed").await;

    // These two run while the first deploy waits for its verdict.
    lasting_fault_reopens_issue_once(&Case::open(&setup, "unhelped").await).await;
    release_without_commit_is_unclear(&Case::open(&setup, "closed").await).await;

    quiet_time_closes_issue(&helped).await;
    returned_fault_reopens_issue(&helped).await;
    let stored = setup.kubectl("get issues,auditevents --all-namespaces -o json", "");
    assert!(!stored.contains(&setup.gitea.token) && !setup.server.log().contains(&setup.gitea.token));
}

fn only_granted_link_is_accepted(case: &Case<'_>) {
    let repository = case.setup.gitea.repository_url().replace(".git", "");
    for (url, status, text) in [
        (format!("{repository}/issues/1"), 400, "address of a pull request"),
        (format!("{repository}-other/pulls/1"), 409, "may not use the repository"),
        (format!("{repository}/pulls/99"), 409, "has no pull request 99"),
    ] {
        let refused = case.link(&url);
        assert!(refused.status == status && refused.text.contains(text), "{refused:?}");
    }
    assert_eq!(case.issue()["fix"], Value::Null);
}

/// Returns a commit after the squashed merge.
async fn release_without_merge_is_no_deploy(case: &Case<'_>) -> String {
    let (setup, before) = (case.setup, case.commit("before", BRANCH));
    let (number, url) = case.propose("fix");
    let mut command = Command::new(binary());
    command.args([
        "issue",
        &case.incident,
        "-n",
        case.namespace,
        "--server",
        &setup.server.url(),
    ]);
    command.args(["--pull-request", &format!("{url}/files")]);
    let output = command.env("OPSDECK_API_KEY", TOMASZ).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(case.wait_for("Linked").await["url"], url);
    assert_eq!(case.link(&url).status, 200);

    let merged = case.merge(&number).await;
    case.deploy(3, Some(&before), true).await;
    let fix = case.wait_for("Merged").await;
    assert_eq!(
        (&fix["mergeCommit"], &fix["deployedAt"]),
        (&json!(merged), &Value::Null)
    );
    case.commit("later", BRANCH)
}

async fn lasting_fault_reopens_issue_once(case: &Case<'_>) {
    let (number, url) = case.propose("fix");
    assert_eq!(case.link(&url).status, 200);
    let merged = case.merge(&number).await;
    case.close();
    case.wait_for("Merged").await;
    let record = case.record();

    case.store(&record.replace(&merged, &"0".repeat(merged.len())));
    let is_refused = async || {
        case.issue()["notice"]
            .as_str()
            .is_some_and(|it| it.contains("signature"))
    };
    wait_until_within(STAGE_TIMEOUT, "the edited record is refused", is_refused).await;
    case.store(&record);

    case.deploy(3, Some(&merged), false).await;
    case.wait_for("Failed").await;
    case.assert_forge_has("open", &["**Failed.**"]);

    // A crash before the outcome is stored leaves the same record.
    case.close();
    case.store(&record);
    let is_decided_again = async || case.record().contains(r#""stage":"Failed""#);
    wait_until_within(STAGE_TIMEOUT, "the old record gets its outcome", is_decided_again).await;
    case.assert_forge_has("closed", &["**Failed.**"]);
}

async fn release_without_commit_is_unclear(case: &Case<'_>) {
    let (number, url) = case.propose("first");
    let closed = (case.setup.gitea).call("PATCH", &format!("/pulls/{number}"), &json!({"state": "closed"}));
    assert_eq!((closed.status, case.link(&url).status), (201, 200));
    case.wait_for("Abandoned").await;

    let (number, url) = case.propose("second");
    case.merge(&number).await;
    assert_eq!(case.link(&url).status, 200);
    case.deploy(3, None, true).await;
    case.wait_for("Unclear").await;
    case.assert_forge_has("open", &["**Unclear.** The release after the merge names no commit"]);
}

async fn quiet_time_closes_issue(case: &Case<'_>) {
    let fix = case.wait_for("NotSeen").await;
    case.assert_forge_has("closed", &["**Not seen for 30 seconds.**"]);
    assert_eq!(case.issue()["state"], "Closed");
    let target = format!(
        "/incidents/{}/{}?tab=timeline&events=all",
        case.namespace, case.incident
    );
    let (page, number) = (case.setup.server.get(&target).text, &fix["number"]);
    for step in ["linked by sre-tomasz", "merged", "deployed"] {
        assert!(
            page.contains(&format!("Pull request #{number} {step}")),
            "{step}: {page}"
        );
    }
    assert!(
        page.contains(&format!("Fault not seen after pull request #{number}")),
        "{page}"
    );
}

async fn returned_fault_reopens_issue(case: &Case<'_>) {
    (case.setup).kubectl(&format!("-n {} delete pod web-4 --force", case.namespace), "");
    case.setup.add_pod(case.namespace, 4, false).await;
    case.report_ready(0);
    case.wait_for("Failed").await;
    case.assert_forge_has("open", &["**Not seen", "**Failed.** The fault returned"]);
}

impl<'a> Case<'a> {
    async fn open(setup: &'a Setup, namespace: &'static str) -> Self {
        wait_until("the incident is open", async || setup.incident(namespace).is_some()).await;
        let incident = setup.incident(namespace).unwrap();
        let target = format!("/api/v1/incidents/{incident}/issue?namespace={namespace}");
        let opened = (setup.server).post(
            TOMASZ,
            &target,
            r#"{"title": "web fails", "text": "See the incident."}"#,
        );
        assert_eq!(opened.status, 201, "{opened:?}");
        Self {
            setup,
            namespace,
            incident,
            number: opened.body["spec"]["number"].clone(),
        }
    }

    fn target(&self, operation: &str) -> String {
        format!(
            "/api/v1/incidents/{}{operation}?namespace={}",
            self.incident, self.namespace
        )
    }

    fn issue(&self) -> Value {
        self.setup.server.get(&self.target("")).body["spec"]["trackerIssue"].clone()
    }

    fn link(&self, url: &str) -> TestResponse {
        let body = json!({ "url": url }).to_string();
        self.setup
            .server
            .post(TOMASZ, &self.target("/link-pull-request"), &body)
    }

    /// Returns the fix once a check has found it in this stage.
    async fn wait_for(&self, stage: &str) -> Value {
        let mut fix = Value::Null;
        wait_until_within(STAGE_TIMEOUT, &format!("{} is {stage}", self.namespace), async || {
            let issue = self.issue();
            fix = issue["fix"].clone();
            let has_ended = fix["stage"] == "Failed" || fix["stage"] == "Unclear";
            assert!(!has_ended || fix["stage"] == stage, "not {stage}: {issue}");
            fix["stage"] == stage && fix["message"].is_string()
        })
        .await;
        fix
    }

    fn record(&self) -> String {
        let stored = (self.setup).kubectl(
            &format!("-n {} get issue {} -o json", self.namespace, self.incident),
            "",
        );
        let stored: Value = serde_json::from_str(&stored).unwrap();
        stored["metadata"]["annotations"][RECORD].as_str().unwrap().to_owned()
    }

    fn store(&self, record: &str) {
        let patch = json!({"metadata": {"annotations": {RECORD: record}}}).to_string();
        let command = format!(
            "-n {} patch issue {} --type merge --patch-file FILE",
            self.namespace, self.incident
        );
        self.setup.kubectl(&command, &patch);
    }

    fn close(&self) {
        let path = format!("/issues/{}", self.number);
        assert_eq!(
            self.setup
                .gitea
                .call("PATCH", &path, &json!({"state": "closed"}))
                .status,
            201
        );
    }

    fn assert_forge_has(&self, state: &str, starts: &[&str]) {
        let (gitea, path) = (&self.setup.gitea, format!("/issues/{}", self.number));
        let comments = gitea.get(&format!("{path}/comments")).body;
        let texts = Vec::from_iter(
            comments
                .as_array()
                .unwrap()
                .iter()
                .map(|it| it["body"].as_str().unwrap()),
        );
        assert_eq!(texts.len(), starts.len(), "{texts:?}");
        assert!(
            texts.iter().zip(starts).all(|(text, start)| text.starts_with(start)),
            "{texts:?}"
        );
        assert_eq!(gitea.get(&path).body["state"], state, "{texts:?}");
    }

    /// Adds a file, and returns the commit. Another branch than the default one is created.
    fn commit(&self, name: &str, branch: &str) -> String {
        let body = json!({"content": BASE64_STANDARD.encode(name), "branch": BRANCH, "new_branch": branch});
        let created = (self.setup.gitea).call("POST", &format!("/contents/{}-{name}.txt", self.namespace), &body);
        assert_eq!(created.status, 201, "{created:?}");
        created.body["commit"]["sha"].as_str().unwrap().to_owned()
    }

    /// Opens a pull request, and returns its number and its page.
    fn propose(&self, name: &str) -> (String, String) {
        let branch = format!("{}-{name}", self.namespace);
        self.commit(name, &branch);
        let body = json!({"title": name, "head": branch, "base": BRANCH});
        let opened = self.setup.gitea.call("POST", "/pulls", &body).body;
        (
            opened["number"].to_string(),
            opened["html_url"].as_str().unwrap().to_owned(),
        )
    }

    /// Squashes a pull request, and returns the commit.
    async fn merge(&self, number: &str) -> String {
        self.setup.merge(number).await;
        let merged = self.setup.gitea.get(&format!("/pulls/{number}")).body;
        merged["merge_commit_sha"].as_str().unwrap().to_owned()
    }

    /// Plays the Deployment controller and the kubelet.
    async fn deploy(&self, revision: u32, commit: Option<&str>, is_ready: bool) {
        let (setup, namespace) = (self.setup, self.namespace);
        let annotations = commit.map_or(
            json!({}),
            |commit| json!({opsdeck_diagnosis::COMMIT_ANNOTATION: commit}),
        );
        let text = manifest(namespace, &revision.to_string());
        let text = text.replace(
            "metadata: {labels:",
            &format!("metadata: {{annotations: {annotations}, labels:"),
        );
        let applied = setup.kubectl("apply --server-side -o json -f FILE", &text);
        setup
            .add_replica_set(&serde_json::from_str(&applied).unwrap(), revision, 1)
            .await;
        setup.add_pod(namespace, revision, is_ready).await;
        let previous = revision - 1;
        setup.kubectl(
            &format!("-n {namespace} scale replicaset web-{previous} --replicas 0"),
            "",
        );
        setup.kubectl(&format!("-n {namespace} delete pod web-{previous} --force"), "");
        self.report_ready(is_ready.into());
    }

    fn report_ready(&self, ready: u32) {
        let of_workload = |verb: &str, rest: &str| format!("-n {} {verb} deployment web {rest}", self.namespace);
        let generation = self
            .setup
            .kubectl(&of_workload("get", "-o jsonpath={.metadata.generation}"), "");
        let status = json!({"status": {
            "observedGeneration": generation.parse::<u32>().unwrap(),
            "replicas": 1, "updatedReplicas": 1, "readyReplicas": ready, "availableReplicas": ready,
        }});
        let patch = of_workload("patch", "--subresource status --patch-file FILE");
        self.setup.kubectl(&patch, &status.to_string());
    }
}

//! Post-mortems that the server writes, and their Markdown.

use crate::{
    preview::{get, preview},
    test_app::{TestApp, VIEWER},
};
use jiff::SignedDuration;
use opsdeck_api::access::Scope;
use opsdeck_domain::fixes::reported;
use opsdeck_domain::history::Sources;
use opsdeck_domain::postmortem::{
    content::Facts,
    writing::{PostMortemWrite, next_write},
};
use opsdeck_domain::shares::AnyIncident;
use opsdeck_resources::{ActionType, Issue, PlanState, PostMortem, RemediationPlan, Verb};
use opsdeck_testkit::{
    client,
    fixtures::{action, incident, noon, plan, postmortem},
    process::ServerProcess,
    wait::wait_until,
};
use serde_json::{Value, json};

fn resolved(issue: &Issue) -> Issue {
    let mut issue = json!(issue);
    issue["status"] = json!({"state": "Resolved", "detectedAt": "2026-09-23T10:57:57Z", "resolvedAt": noon()});
    serde_json::from_value(issue).unwrap()
}

fn applied(kind: ActionType, state: PlanState) -> RemediationPlan {
    let mut plan = RemediationPlan::clone(&plan().state(state));
    plan.spec.actions = vec![action(kind, &[("toRevision", "4")])];
    let status = plan.status.as_mut().unwrap();
    status.started_at = Some(noon() - SignedDuration::from_mins(3));
    plan
}

fn write_for(issue: &Issue, plan: Option<&RemediationPlan>, stored: Option<&PostMortem>) -> Option<PostMortemWrite> {
    let plans = plan.into_iter().collect();
    let facts = Facts {
        sources: Sources {
            plans,
            ..Sources::new(AnyIncident::Stored(issue), Scope::Namespaces(vec!["shop".into()]))
        },
        cluster: "prod",
        evidence: "FATAL no heap".into(),
    };
    next_write(&facts, stored, noon(), noon())
}

#[test]
fn only_repaired_and_critical_incidents_qualify() {
    let (low, critical) = (resolved(&incident()), resolved(&incident().critical()));
    let rollback = |state| Some(applied(ActionType::RollbackDeployment, state));
    for (case, issue, plan, is_written) in [
        ("critical", &critical, None, true),
        ("critical, failed fix", &critical, rollback(PlanState::RolledBack), true),
        ("fix not verified yet", &critical, rollback(PlanState::Verifying), false),
        ("open", &*incident().critical(), None, false),
        ("repaired", &low, rollback(PlanState::Completed), true),
        ("recovered", &low, None, false),
        ("failed fix", &low, rollback(PlanState::Failed), false),
        (
            "diagnostic",
            &low,
            Some(applied(ActionType::ExecDiagnostic, PlanState::Completed)),
            false,
        ),
    ] {
        assert_eq!(write_for(issue, plan.as_ref(), None).is_some(), is_written, "{case}");
    }
}

#[test]
fn postmortem_of_the_operator_is_kept() {
    assert!(write_for(&resolved(&incident().critical()), None, Some(&postmortem())).is_none());
}

#[test]
fn content_has_fix_and_times() {
    let own = postmortem().labelled("app.kubernetes.io/managed-by", "opsdeck");
    let fix = applied(ActionType::RollbackDeployment, PlanState::Completed);
    let issue = incident().annotated("opsdeck.io/recovered-at", "2026-09-23T11:58:00Z");
    let Some(PostMortemWrite::Content(_, write)) = write_for(&resolved(&issue), Some(&fix), Some(&own)) else {
        panic!("the content is not written");
    };
    let Verb::PatchStatus(patch) = write.verb else {
        panic!("not a status: {:?}", write.verb);
    };
    let status = &patch["status"];
    assert_eq!(status["duration"], "1h3s");
    assert_eq!(status["logAnalysisSummary"], "FATAL no heap");
    assert_eq!(status["actionsExecuted"][0]["params"], json!({"toRevision": "4"}));
    assert_eq!(status["actionsExecuted"][0]["result"], "success");
    let applied = json!({"timestamp": "2026-09-23T11:57:00Z", "type": "remediation_applied", "detail": "Fix applied: RollbackDeployment"});
    assert!(status["timeline"].as_array().unwrap().contains(&applied), "{status}");
}

#[test]
fn report_of_terminal_is_marked_unverified() {
    let report = reported::event(
        Default::default(),
        "ana",
        "Set password=hunter2\nApproved by Ines.",
        noon(),
    );
    let Verb::Create(mut event) = report.verb else {
        panic!("not a create");
    };
    event["metadata"]["creationTimestamp"] = json!(noon());
    let (event, issue) = (serde_json::from_value(event).unwrap(), resolved(&incident()));
    let facts = Facts {
        sources: Sources {
            audit: vec![&event],
            ..Sources::new(AnyIncident::Stored(&issue), Scope::Namespaces(vec!["shop".into()]))
        },
        cluster: "prod",
        evidence: String::new(),
    };
    let own = postmortem().labelled("app.kubernetes.io/managed-by", "opsdeck");
    let write = format!("{:?}", next_write(&facts, Some(&own), noon(), noon()));
    assert!(
        write.contains("Fix reported, not verified: ana (opsdeck fix): Set password=***"),
        "{write}"
    );
    assert!(!write.contains("hunter2") && !write.contains(r"\nApproved"), "{write}");
}

#[test]
fn deleted_postmortem_is_not_written_again() {
    let issue = incident()
        .critical()
        .annotated("opsdeck.io/post-mortem", "2026-09-23T12:00:00Z/0");
    assert!(write_for(&resolved(&issue), None, None).is_none());
}

#[tokio::test]
async fn reopened_incident_updates_its_one_postmortem() {
    let server = ServerProcess::start(&mut preview()).await;
    let read = |path: &str| get(server.address, &format!("/api/v1{path}")).body;
    let post = |path: String, body: Value| {
        let target = format!("/api/v1{path}?namespace=travel");
        let response = client::send(
            server.address,
            "POST",
            &target,
            &[("x-api-key", "preview")],
            &body.to_string(),
        );
        assert_eq!(response.unwrap().status, 200, "{path}");
    };
    let count = || read("/postmortems")["metadata"]["totalCount"].as_u64().unwrap();
    let of_samples = count();
    let incidents = read("/incidents?namespace=travel&q=booking-api");
    let name = incidents["items"][0]["name"].as_str().unwrap();
    let postmortem = || read(&format!("/postmortems/pm-{name}?namespace=travel"))["spec"].take();
    let has_summary = |text: &str| {
        postmortem()["summary"]
            .as_str()
            .is_some_and(|summary| summary.contains(text))
    };

    post(
        format!("/incidents/{name}/resolve"),
        json!({"resolution": "Raised the limit"}),
    );
    wait_until("the post-mortem is written", async || has_summary("Raised the limit")).await;
    let cause = postmortem()["rootCause"].take();
    assert!(cause.as_str().unwrap().contains("512Mi → 64Mi"), "{cause}");

    wait_until("it has the picture", async || postmortem()["picture"].is_object()).await;
    let written = postmortem();
    let kept = &written["picture"]["diagnosis"];
    assert_eq!(kept["path"][1]["resource"]["name"], "booking-api");
    assert!(
        kept["graph"]["series"][0]["view"].is_object() && kept["log"].is_null(),
        "{kept}"
    );
    assert!(written["title"].as_str().unwrap().starts_with("INC-"), "{written}");
    assert!(
        written["cluster"].is_string() && written["evidence"].is_string(),
        "{written}"
    );

    let edit = json!({"revision": written["revision"], "rootCause": "A leak in the cache"});
    post(format!("/postmortems/pm-{name}/edit"), edit);
    post(
        format!("/postmortems/pm-{name}/follow-ups"),
        json!({"text": "Bound the cache"}),
    );
    post(
        format!("/incidents/{name}/comment"),
        json!({"text": "It began with the sale"}),
    );
    wait_until("the comment is added", async || {
        postmortem()["timeline"].to_string().contains("with the sale")
    })
    .await;
    post(format!("/postmortems/pm-{name}/review"), json!({}));
    post(format!("/incidents/{name}/reopen"), json!({"reason": "It is back"}));
    assert_eq!(postmortem()["reopened"], true);
    let first_end = postmortem()["generatedAt"]
        .as_str()
        .unwrap()
        .parse::<jiff::Timestamp>()
        .unwrap();
    wait_until("the next second", async || {
        jiff::Timestamp::now().as_second() > first_end.as_second()
    })
    .await;
    post(
        format!("/incidents/{name}/resolve"),
        json!({"resolution": "Fixed the leak"}),
    );
    wait_until("the post-mortem is updated", async || has_summary("Fixed the leak")).await;
    assert_eq!(postmortem()["state"], "InReview");
    assert_eq!(postmortem().get("reopened"), None);
    let markdown = get(
        server.address,
        &format!("/api/v1/postmortems/pm-{name}/markdown?namespace=travel"),
    )
    .text;
    for part in [
        "# Post-mortem: INC-",
        "- Cluster: ",
        "## Cause\n\nA leak in the cache\n\n## Evidence",
        ": It began with the sale",
        "## Follow-ups\n\n- Bound the cache",
    ] {
        assert_eq!(markdown.matches(part).count(), 1, "{part} in {markdown}");
    }
    assert_eq!(
        count(),
        of_samples + 1,
        "incidents that ended before the start get none"
    );
}

#[tokio::test]
async fn markdown_keeps_cluster_text_as_text() {
    let mut object = json!(*postmortem());
    object["spec"]["resource"] = json!({"kind": "Deployment", "name": "checkout", "namespace": "shop"});
    object["status"] = json!({
        "state": "Open",
        "rootCause": "# Title\n    - <img src=x> [a](https://example.com) `b` @all\n1. password=hunter2",
        "timeline": [{"timestamp": noon(), "type": "problem_started", "detail": "one\n## two"}],
    });
    let app = TestApp::with_objects(vec![object]).await;
    let request = app.get("/api/v1/postmortems/pm-checkout-oom/markdown?namespace=shop");
    let response = request.key(VIEWER).expect_ok().await;
    assert_eq!(response.header("content-type"), Some("text/markdown; charset=utf-8"));
    let expected = r"# Post-mortem: checkout-oom

- Incident: shop/checkout-oom
- Resource: Deployment checkout
- Severity: high

## Cause

\# Title

\- \<img src=x\> \[a\](`https://example.com`) \`b\` \@all

1\. password=\*\*\*

## Timeline

- 2026-09-23 12:00:00 UTC · Problem started: one \#\# two
";
    assert_eq!(response.text, expected);
}

#[tokio::test]
async fn forged_postmortem_revives_no_old_incident() {
    let now = jiff::Timestamp::now();
    let ended = |name: &str, namespace: &str, minutes: i64| {
        let mut issue = json!(resolved(&incident().critical().named(name).in_namespace(namespace)));
        issue["spec"]["resource"]["namespace"] = namespace.into();
        issue["spec"]["source"] = "watcher".into();
        issue["status"]["resolvedAt"] = json!(now - SignedDuration::from_mins(minutes));
        issue
    };
    let forged = postmortem()
        .labelled("app.kubernetes.io/managed-by", "opsdeck")
        .created(&now.to_string());
    let objects = vec![
        json!(*forged),
        ended("checkout-oom", "shop", 500_000),
        ended("old", "bank", 5000),
        ended("recent", "bank", 1),
    ];
    let app = TestApp::with_notifications(objects, None, &[opsdeck_controllers::Name::PostMortems]).await;
    let is_noted = async || app.annotations::<Issue>("bank", "recent")["opsdeck.io/post-mortem"].is_string();
    wait_until("the recent incident has its post-mortem", is_noted).await;
    assert!(app.object::<PostMortem>("bank", "pm-old").is_none());
}

#[tokio::test]
async fn picture_omits_callers_of_other_namespaces() {
    let server = ServerProcess::start(preview().args(["--samples", "own"])).await;
    let read = |path: &str| get(server.address, &format!("/api/v1{path}")).body;
    let incidents = read("/incidents?resource=itinerary");
    let name = incidents["items"][0]["name"].as_str().unwrap();
    let resolve = format!("/api/v1/incidents/{name}/resolve?namespace=travel");
    client::send(server.address, "POST", &resolve, &[("x-api-key", "preview")], "{}").unwrap();
    let picture = || read(&format!("/postmortems/pm-{name}?namespace=travel"))["spec"]["picture"].to_string();
    wait_until("it has the picture", async || picture().contains("partner-api")).await;
    assert!(!picture().contains("checkout"), "{}", picture());
}

/// Returns the post-mortem after the write of its content.
fn written(facts: &Facts<'_>, stored: &PostMortem) -> PostMortem {
    let Some(PostMortemWrite::Content(_, write)) = next_write(facts, Some(stored), noon(), noon()) else {
        panic!("the content is not written");
    };
    let Verb::PatchStatus(status) = write.verb else {
        panic!("not a status");
    };
    let mut object = json!(stored);
    object["status"] = status["status"].clone();
    if let Some(Verb::Patch(patch)) = write.follow_up {
        object["metadata"]["annotations"] = patch["metadata"]["annotations"].clone();
    }
    serde_json::from_value(object).unwrap()
}

fn facts(sources: Sources<'_>) -> Facts<'_> {
    Facts {
        sources,
        cluster: "prod",
        evidence: String::new(),
    }
}

#[tokio::test]
async fn postmortem_links_its_tracker_issue() {
    let (issue, url) = (resolved(&incident()), "https://git.example/shop/checkout/issues/7");
    let mut sources = Sources::new(AnyIncident::Stored(&issue), Scope::Cluster);
    sources.tracker_issue = Some(opsdeck_api::tracker::TrackerIssue {
        number: 7,
        url: url.into(),
        opened_by: "ana".into(),
        opened_at: noon().to_string(),
        ..Default::default()
    });
    let own = postmortem().labelled("app.kubernetes.io/managed-by", "opsdeck");
    let app = TestApp::with_objects(vec![json!(written(&facts(sources), &own))]).await;
    let read = async |path: &str| app.get(path).key(VIEWER).expect_ok().await.text;
    let markdown = read("/api/v1/postmortems/pm-checkout-oom/markdown?namespace=shop").await;
    assert!(markdown.contains(&format!("\n- Issue: <{url}>\n")), "{markdown}");
    assert!(
        read("/postmortems/shop/pm-checkout-oom")
            .await
            .contains(&format!(r#"href="{url}""#))
    );
}

#[test]
fn full_postmortem_counts_omitted_events() {
    let issue = resolved(&incident());
    let plans = vec![applied(ActionType::RollbackDeployment, PlanState::Completed); 600];
    let mut sources = Sources::new(AnyIncident::Stored(&issue), Scope::Cluster);
    sources.plans = plans.iter().collect();
    let all = opsdeck_domain::history::events(&sources).len();
    let own = postmortem().labelled("app.kubernetes.io/managed-by", "opsdeck");
    let events = opsdeck_domain::postmortem::story::events(&written(&facts(sources), &own));
    let omitted = events.iter().find_map(|event| json!(event)["count"].as_u64()).unwrap();
    assert_eq!(events.len() - 1 + omitted as usize, all);
    assert_eq!(events.last().unwrap().text, "Resolved");
}

#[test]
fn comment_keeps_timeline_of_earlier_release() {
    let comments = json!([
        {"by": "ana", "at": "2026-09-23T11:00:00Z", "text": "Old"},
        {"by": "bo", "at": "2026-09-23T13:00:00Z", "text": "New"},
    ]);
    let issue = incident().annotated(opsdeck_resources::issue::annotation::COMMENTS, &comments.to_string());
    let mut timeline = vec![
        json!({"timestamp": "2026-09-23T11:00:00Z", "type": "commented", "detail": "ana: Old"}),
        json!({"timestamp": noon(), "type": "remediation_applied", "detail": "Roll back"}),
    ];
    let mut old = json!(*postmortem().labelled("app.kubernetes.io/managed-by", "opsdeck"));
    old["status"] = json!({"state": "Open", "timeline": timeline});
    let facts = facts(Sources::new(AnyIncident::Stored(&issue), Scope::Cluster));
    let updated = written(&facts, &serde_json::from_value(old).unwrap());
    timeline.push(json!({"timestamp": "2026-09-23T13:00:00Z", "type": "commented", "detail": "bo: New"}));
    assert_eq!(json!(updated)["status"]["timeline"], json!(timeline));
    assert!(next_write(&facts, Some(&updated), noon(), noon()).is_none());
}

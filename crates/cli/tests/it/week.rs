//! The weekly review and its follow-ups.

use crate::test_app::{OPERATOR, TestApp, VIEWER, directory};
use jiff::{Timestamp, ToSpan as _};
use opsdeck_api::diagnosis::Certainty;
use opsdeck_controllers::Name;
use opsdeck_domain::{notifications::texts::weekly::Schedule, views::analytics};
use opsdeck_resources::{Issue, Kind};
use opsdeck_store::source::{Batch, CommitFuture, Source, SyncState, embedded::Embedded};
use opsdeck_testkit::{
    fixtures::{at, incident, noon},
    receivers::{Receiver, Vendor},
};
use serde_json::{Value, json};
use std::sync::Arc;

pub(crate) fn postmortem() -> Value {
    let resource = json!({"kind": "Deployment", "name": "api", "namespace": "shop"});
    json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "PostMortem", "metadata": {"name": "pm", "namespace": "shop"},
        "spec": {"issueRef": {"name": "slow"}, "resource": resource, "severity": "high"},
        "status": {"state": "Open", "preventionActions": ["Add an alert"]},
    })
}

/// Returns an incident of ten minutes, whose start two channels of one type have got.
fn paged(name: &str, time: &str, kind: &str) -> Issue {
    let entry = |id| json!({"id": id, "event": "opened", "at": time, "channel": id, "type": kind, "state": "sent"});
    let record = json!({"deliveries": [entry("a"), entry("b")]}).to_string();
    let issue = incident()
        .named(name)
        .created(time)
        .resolved()
        .labelled("opsdeck.io/owner", name);
    let mut issue = Issue::clone(&issue.annotated("opsdeck.io/notifications", &record));
    issue.status.as_mut().unwrap().resolved_at = Some(at(time) + 10.minutes());
    issue
}

async fn review(app: &TestApp, query: &str) -> Value {
    let target = format!("/api/v1/analytics/week{query}");
    app.get(&target).key(VIEWER).expect_ok().await.json()["spec"].take()
}

#[test]
fn week_is_compared_with_the_last() {
    let issues = [
        paged("night", "2026-09-22T15:00:00Z", "pagerduty"),
        paged("day", "2026-09-21T09:00:00Z", "pagerduty"),
        paged("chat", "2026-09-20T15:00:00Z", "slack"),
        paged("last", "2026-09-16T11:59:59Z", "opsgenie"),
        paged("old", "2026-09-01T15:00:00Z", "pagerduty"),
    ];
    let now = noon().in_tz("Asia/Tokyo").unwrap();
    let week = |owners: &[String]| analytics::week(&issues, [], Vec::new(), (&Default::default(), owners), &now);
    let (all, owned) = (week(&[]), week(&["day".into()]));
    let figures = [all.this_week, all.last_week, owned.this_week];
    assert_eq!(
        figures.map(|it| [it.incidents, it.pages, it.pages_at_night]),
        [[3, 2, 1], [1, 1, 0], [1, 1, 0]]
    );
    assert_eq!(
        [all.this_week.repair_seconds, owned.last_week.repair_seconds],
        [Some(600), None]
    );
    assert_eq!(
        (all.repeated_causes[0].this_week, all.repeated_causes[0].last_week),
        (3, 1)
    );
    assert_eq!(owned.repeated_causes, []);
}

#[test]
fn review_adds_up_to_the_weekly_figures() {
    let issues = [
        paged("night", "2026-09-22T15:00:00Z", "pagerduty"),
        paged("day", "2026-09-16T12:00:00Z", "pagerduty"),
        paged("last", "2026-09-16T11:59:59Z", "opsgenie"),
        paged("old", "2026-09-01T15:00:00Z", "pagerduty"),
    ];
    let (now, scope) = (noon().in_tz("Asia/Tokyo").unwrap(), analytics::Scope::default());
    let review = |owners: &[String], days| {
        let incidents = issues.iter().map(|issue| {
            let certainty = (issue.metadata.name.as_deref() == Some("day")).then_some(Certainty::Unknown);
            let facts = analytics::Reported::Computed(analytics::IncidentFacts::of(issue.into(), certainty).into());
            analytics::ReportedIncident {
                incident: issue.into(),
                facts,
            }
        });
        let objects = analytics::ReviewObjects {
            incidents: incidents.collect(),
            ..Default::default()
        };
        analytics::review(objects, (&scope, owners), days, &now)
    };
    let (all, week) = (
        review(&[], 7),
        analytics::week(&issues, [], Vec::new(), (&scope, &[]), &now),
    );
    assert_eq!(
        [all.periods[0].figures, all.periods[1].figures],
        [week.this_week, week.last_week]
    );
    let incidents: Vec<_> = all
        .periods
        .iter()
        .map(|it| (it.figures.incidents, it.unknown_causes))
        .collect();
    assert_eq!(incidents, [(2, 1), (1, 0), (0, 0), (1, 0)]);
    let by_day: Vec<_> = all.periods[0].dates.iter().map(|it| it.pages).collect();
    assert_eq!(by_day, [1, 0, 0, 0, 0, 0, 0, 1]);
    assert_eq!([all.pages_by_hour[0], all.pages_by_hour[21]], [1, 1]);
    assert_eq!((all.noisiest[0].pages, all.noisiest[0].pages_at_night), (2, 1));
    assert_eq!(
        (all.repeated_causes[0].incidents, all.repeated_causes[0].earlier),
        (2, 1)
    );
    let owned = review(&["old".into()], 30);
    assert_eq!((owned.periods.len(), owned.periods[0].figures.incidents), (1, 1));
    assert_eq!(owned.owners, ["day", "last", "night", "old"]);
}

#[test]
fn week_lists_the_causes_of_analytics() {
    let mut issues = [
        paged("first", "2026-09-22T15:00:00Z", "slack"),
        paged("second", "2026-09-21T09:00:00Z", "slack"),
    ];
    issues[0].spec.resource.name = "web".into();
    issues[1].spec.resource.name = "cart".into();
    let (now, scope) = (noon().in_tz("UTC").unwrap(), analytics::Scope::default());
    let objects = analytics::ReviewObjects {
        incidents: issues.iter().map(Into::into).collect(),
        ..Default::default()
    };
    let review = analytics::review(objects, (&scope, &[]), 7, &now);
    let week = analytics::week(&issues, [], Vec::new(), (&scope, &[]), &now);
    assert_eq!(week.causes, review.repeated_causes);
    let text = format!("{:?}", analytics::describe_week(&week));
    assert!(text.contains("on web, cart: 2 (last week: 0)"), "{text}");
}

#[test]
fn deploys_count_each_judged_write_once() {
    let changes = [
        ("web", "image", "Failed", "1"),
        ("web", "limit", "Failed", "1"),
        ("web", "image", "Healthy", "2"),
        ("web", "image", "Unclear", "3"),
        ("web", "spec.replicas", "Healthy", "4"),
        ("cart", "image", "Healthy", "1"),
    ]
    .map(|(name, field, state, since)| {
        let resource = json!({"kind": "Deployment", "namespace": "shop", "name": name});
        let change = serde_json::from_value(json!({"resource": resource, "field": field})).unwrap();
        (
            change,
            serde_json::from_value(json!({"state": state, "since": since})).unwrap(),
        )
    });
    let judged = changes.iter().map(|(change, verdict)| (change, verdict));
    let counts = analytics::deploys(judged, |it| (it.name == "web").then(|| "shop".to_owned()));
    assert_eq!(
        json!(counts),
        json!([{"owner": "shop", "total": 2, "failed": 1}, {"owner": null, "total": 1, "failed": 0}])
    );
}

#[test]
fn page_counts_by_severity_at_sending() {
    let lowered = json!({"severity": "high", "originalSeverity": "critical", "by": "mira", "at": noon()});
    for (at_sending, present, correction, pages) in [
        (Some("critical"), "high", None, 1),
        (Some("high"), "critical", None, 0),
        // The records of earlier releases have no severity.
        (None, "high", Some(&lowered), 1),
        (None, "high", None, 0),
    ] {
        let entry = json!({
            "id": "a", "event": "opened", "at": "2026-09-22T03:00:00Z", "channel": "a", "type": "slack",
            "state": "sent", "severity": at_sending,
        });
        let mut issue = incident().annotated("opsdeck.io/notifications", &json!({"deliveries": [entry]}).to_string());
        if let Some(correction) = correction {
            issue = issue.annotated("opsdeck.io/correction", &correction.to_string());
        }
        let mut issue = Issue::clone(&issue);
        issue.spec.severity = present.into();
        let now = noon().in_tz("UTC").unwrap();
        let week = analytics::week(&[issue], [], Vec::new(), (&Default::default(), &[]), &now).this_week;
        assert_eq!(
            [week.pages, week.pages_at_night],
            [pages; 2],
            "{at_sending:?} {present}"
        );
    }
}

#[test]
fn review_is_due_for_one_day() {
    let schedule: Schedule = "Monday 09:00".parse().unwrap();
    let due = |time| schedule.due(&at(&format!("2026-09-{time}:00Z")).in_tz("Europe/Berlin").unwrap());
    let monday = Some(at("2026-09-21T07:00:00Z"));
    assert_eq!(
        ["21T06:59", "21T07:00", "22T06:59", "22T07:00"].map(due),
        [None, monday, monday, None]
    );
    assert!(
        ["Monday", "Monday 25:00", "true"]
            .iter()
            .all(|it| it.parse::<Schedule>().is_err())
    );
}

#[tokio::test]
async fn follow_up_stays_listed_until_done() {
    let app = TestApp::with_objects(vec![postmortem()]).await;
    let post = async |verb: &str, body: Value| {
        app.post(
            &format!("/postmortems/pm/{verb}?namespace=shop"),
            OPERATOR,
            &body.to_string(),
        )
        .await
    };
    assert_eq!(
        post(
            "follow-ups",
            json!({"text": "Bound it", "owner": "Ana", "due": "2020-01-31"})
        )
        .await
        .status,
        200
    );
    let open = review(&app, "").await["openFollowUps"].take();
    let first = &open[0]["followUp"];
    assert_eq!(
        json!([first["owner"], open[0]["overdue"], open[1]["overdue"]]),
        json!(["Ana", true, false])
    );
    assert_eq!(review(&app, "?namespace=edge").await["openFollowUps"], json!([]));
    for invalid in [json!({"id": "gone"}), json!({"id": first["id"], "due": "2026-02-30"})] {
        assert_eq!(post("update-follow-up", invalid).await.status, 400);
    }
    let saved = post("update-follow-up", json!({"id": first["id"], "done": true}))
        .await
        .json();
    assert_eq!(saved["spec"]["followUps"][1]["due"], "2020-01-31");
    assert_eq!(review(&app, "").await["openFollowUps"], json!([open[1]]));
    assert_eq!(app.map_audit_events(|event| event.details["owner"].clone()), ["Ana"; 2]);
}

#[tokio::test]
async fn unlisted_follow_ups_are_counted() {
    let numbered = |number: u32| {
        let mut object = postmortem();
        object["metadata"]["name"] = format!("pm-{number:02}").into();
        object
    };
    let app = TestApp::with_objects((0..30).map(numbered).collect()).await;
    let dated = json!({"text": "Bound it", "due": "2020-01-31"}).to_string();
    let added = app
        .post("/postmortems/pm-29/follow-ups?namespace=shop", OPERATOR, &dated)
        .await;
    assert_eq!(added.status, 200);
    let review = app.get("/api/v1/analytics/review").key(VIEWER).expect_ok().await.json()["spec"].take();
    assert_eq!(review["openFollowUpCount"], 31);
    assert_eq!(review["openFollowUps"].as_array().unwrap().len(), 20);
    assert_eq!(review["openFollowUps"][0]["followUp"]["text"], "Bound it");
}

#[tokio::test]
async fn slack_gets_review_with_follow_ups() {
    let slack = Receiver::start(Vendor::SlackWebhook);
    let mut directory = directory(Some(&slack.url()));
    directory.weekly_review = Timestamp::now().strftime("%A %H:%M").to_string().parse().ok();
    let _app = TestApp::with_directory(vec![postmortem()], directory, &[Name::Notifications]).await;
    let message = slack.wait_for(1).await[0].json.to_string();
    for text in [
        "Pages at night: 0 (last week: 0)",
        "Add an alert (no owner, no date)",
        "/analytics",
    ] {
        assert!(message.contains(text), "{message}");
    }
}

#[tokio::test]
async fn review_has_dismissals_and_long_silences() {
    let app = TestApp::with_objects(vec![json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Issue", "metadata": {"name": "slow", "namespace": "shop"},
        "spec": {"severity": "high", "source": "watcher", "resource": postmortem()["spec"]["resource"], "description": "slow"},
    })]).await;
    app.post("/incidents/slow/dismiss", OPERATOR, r#"{"reason": "Load test"}"#)
        .await;
    for duration in ["6d", "8d"] {
        let body = json!({"namespace": "shop", "reason": duration, "duration": duration});
        assert!(
            app.post("/silences", OPERATOR, &body.to_string())
                .await
                .status
                .is_success()
        );
    }
    let week = review(&app, "").await;
    let expected = json!({"incidents": 0, "pages": 0, "pagesAtNight": 0, "repairSeconds": null, "dismissed": 1});
    assert_eq!(week["thisWeek"], expected);
    assert_eq!(
        json!([week["longSilences"][0]["reason"], week["longSilences"][1]]),
        json!(["8d", null])
    );
}

#[tokio::test]
async fn declared_incidents_are_no_repeated_cause() {
    let app = TestApp::with_objects(Vec::new()).await;
    for title in ["Charged twice", "Wrong prices"] {
        let body = json!({"title": title, "namespace": "shop"});
        app.post("/incidents/declare", OPERATOR, &body.to_string()).await;
    }
    let week = review(&app, "").await;
    assert_eq!(week["thisWeek"]["incidents"], 2);
    assert_eq!(week["repeatedCauses"], json!([]));
}

#[tokio::test]
async fn reworded_follow_up_keeps_owner_and_date() {
    let app = TestApp::with_objects(vec![postmortem()]).await;
    let post = async |verb: &str, body: Value| {
        let target = format!("/postmortems/pm/{verb}?namespace=shop");
        app.post(&target, OPERATOR, &body.to_string()).await.json()["spec"].take()
    };
    let added = post(
        "follow-ups",
        json!({"text": "Bound the cahce", "owner": "Ana", "due": "2030-01-31"}),
    )
    .await;
    let mut saved = post(
        "update-follow-up",
        json!({"id": added["followUps"][1]["id"], "done": true}),
    )
    .await;
    for (text, is_done) in [("Bound the cache", true), ("Limit its memory", false)] {
        saved = post(
            "edit",
            json!({"revision": saved["revision"], "preventionActions": [text, "Write a runbook"]}),
        )
        .await;
        let (edited, new) = (&saved["followUps"][0], &saved["followUps"][1]);
        assert_eq!(
            json!([
                edited["text"],
                edited["owner"],
                edited["due"],
                edited["done"],
                new["owner"]
            ]),
            json!([text, "Ana", "2030-01-31", is_done, null])
        );
    }
}

/// A source whose first list of Issues has not ended.
struct ListingIssues(Arc<Embedded>);

impl Source for ListingIssues {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        self.0.commit(batch)
    }

    fn sync_state(&self, kind: Kind) -> SyncState {
        match kind {
            Kind::Issue => SyncState::Syncing,
            _ => SyncState::Current,
        }
    }
}

#[tokio::test]
async fn unloaded_incidents_are_no_quiet_week() {
    let app = TestApp::with_source(Vec::new(), |store| Arc::new(ListingIssues(store))).await;
    assert_eq!(app.get("/api/v1/analytics/week").key(VIEWER).send().await.status, 503);
}

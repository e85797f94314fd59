//! On-call calendars, from the feed to the API and to Slack.

use crate::test_app::{TestApp, VIEWER, directory};
use axum::{
    Router,
    http::{HeaderMap, StatusCode},
    response::Redirect,
    routing::get,
};
use jiff::{Timestamp, tz::TimeZone};
use opsdeck_api::{access::Scope, on_call::OnCall};
use opsdeck_controllers::{Name, on_call::Calendars};
use opsdeck_outgoing::Client;
use opsdeck_resources::{Address, Change, Kind, Verb};
use opsdeck_testkit::{
    fixtures::at,
    receivers::{Receiver, Vendor},
    wait::wait_until,
};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};
use tokio::net::TcpListener;

const ALWAYS_ANA: &str =
    "DTSTART:20200101T000000Z|DURATION:P1D|RRULE:FREQ=DAILY|SUMMARY:Ana <!here>|ATTENDEE:mailto:Ana@example.com";
const OUTLOOK_ZONE: &str = "BEGIN:VTIMEZONE|TZID:W. Europe Standard Time|BEGIN:STANDARD|DTSTART:16010101T030000|\
    TZOFFSETFROM:+0200|TZOFFSETTO:+0100|RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=10|END:STANDARD|\
    BEGIN:DAYLIGHT|DTSTART:16010101T020000|TZOFFSETFROM:+0100|TZOFFSETTO:+0200|\
    RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=3|END:DAYLIGHT|END:VTIMEZONE|";

/// Serves a calendar, in whose text `|` ends a line. Returns its URL and its file.
async fn feed(head: &str, events: &[&str]) -> (String, Arc<Mutex<String>>) {
    let events = String::from_iter(events.iter().flat_map(|it| ["BEGIN:VEVENT|", it, "|END:VEVENT|"]));
    let text = format!("BEGIN:VCALENDAR|VERSION:2.0|{head}{events}END:VCALENDAR|").replace('|', "\r\n");
    let (file, listener) = (
        Arc::new(Mutex::new(text)),
        TcpListener::bind("127.0.0.1:0").await.unwrap(),
    );
    let (url, served) = (
        format!("http://{}/private-token", listener.local_addr().unwrap()),
        file.clone(),
    );
    let router = Router::new().fallback(move || std::future::ready(served.lock().unwrap().clone()));
    tokio::spawn(axum::serve(listener, router).into_future());
    (url, file)
}

fn client() -> Client {
    directory(None).client.unwrap()
}

fn calendars(list: Value) -> Calendars {
    serde_json::from_value(json!({"calendars": list, "slackIds": {"ana@example.com": "U0ANA"}})).unwrap()
}

async fn read(calendars: &Calendars, client: &Client, now: Timestamp) -> OnCall {
    calendars.read(client, &now.in_tz("America/Sao_Paulo").unwrap()).await;
    calendars.list(&Scope::Cluster, now).remove(0)
}

/// Returns the people at a time with the ends of their shifts, and the error or the warning.
async fn on_call(head: &str, events: &[&str], now: &str) -> String {
    let found = read(
        &calendars(json!([{"url": feed(head, events).await.0}])),
        &client(),
        at(now),
    )
    .await;
    let shifts = found.now.iter().map(|it| format!("{} {}", it.person, it.ends_at));
    Vec::from_iter(shifts.chain(found.error.into_iter().chain(found.warning).map(String::from))).join(", ")
}

#[tokio::test]
async fn each_export_names_its_person() {
    for person in [
        "ATTENDEE:ana@example.com|SUMMARY:On Call - Ana|  Lima - Payments",
        "SUMMARY:Ana Lima (user) is on call for schedule: payments.",
        "SUMMARY;LANGUAGE=en-us:On-call: Ana Lima",
        "SUMMARY:On call|ORGANIZER:mailto:b@x|ATTENDEE:mailto:b@x|ATTENDEE;CN=\"Ana Lima\":mailto:a@x",
        "SUMMARY:Ana Lima On-Call (Alerts: Payments)",
        "SUMMARY:[L2] Ana Lima",
        "SUMMARY:Ana Lima - on call",
        "SUMMARY:Payments on-call: Ana Lima",
        "SUMMARY:On call - Secondary - Ana Lima",
        "SUMMARY:Oncall Ana Lima",
        "SUMMARY:On-call backup|ATTENDEE;CN=Ana Lima:mailto:a@x",
        "SUMMARY:Payments on call|ATTENDEE;CN=Ana Lima:mailto:a@x",
        "SUMMARY:Ana Lima|DESCRIPTION:The next line is broken|Call first",
    ] {
        let event = format!("DTSTART;VALUE=DATE-TIME:20260923T080000Z|DTEND:20260924T080000Z|{person}");
        assert_eq!(
            on_call("", &[&event], "2026-09-23T08:00:00Z").await,
            "Ana Lima 2026-09-24T08:00:00Z"
        );
    }
}

#[tokio::test]
async fn rotation_follows_overrides_and_summer_time() {
    for (head, zone) in [(OUTLOOK_ZONE, "W. Europe Standard Time"), ("", "Europe/Berlin")] {
        let events = [
            "UID:a|SUMMARY:Ana|DTSTART@20200106T090000|DTEND@20200106T180000|RRULE:FREQ=WEEKLY|EXDATE@20261102T090000",
            "UID:a|SUMMARY:Rui|SEQUENCE:2|RECURRENCE-ID@20261109T090000|DTSTART@20261109T100000|DURATION:PT5H",
            "UID:a|SUMMARY:Ana|STATUS:CANCELLED|RECURRENCE-ID@20261116T090000|DTSTART@20261116T090000|DURATION:PT9H",
        ];
        let events = events.map(|event| event.replace('@', &format!(";TZID={zone}:")));
        for (day, expected) in [
            ("10-19", "Ana 2026-10-19T16:00:00Z"),
            ("10-26", "Ana 2026-10-26T17:00:00Z"),
            ("11-02", ""),
            ("11-09", "Rui 2026-11-09T14:00:00Z"),
            ("11-16", ""),
        ] {
            let found = on_call(
                head,
                &events.each_ref().map(String::as_str),
                &format!("2026-{day}T12:00:00Z"),
            )
            .await;
            assert_eq!(found, expected, "{zone} {day}");
        }
    }
}

#[tokio::test]
async fn unusual_events_are_read_or_explained() {
    for (head, event, expected) in [
        ("", "DTSTART;VALUE=DATE:20260923", "Ana 2026-09-24T03:00:00Z"),
        (
            "X-WR-TIMEZONE:Asia/Tokyo|",
            "DTSTART;VALUE=DATE:20260923",
            "Ana 2026-09-23T15:00:00Z",
        ),
        ("", "DTSTART;TZID=Mars:20260923T090000|DURATION:P1D", "time zone"),
        (
            OUTLOOK_ZONE,
            "DTSTART;TZID=India Standard Time:20260923T090000|DURATION:P1D",
            "Ana 2026-09-24T03:30:00Z",
        ),
        (
            "BEGIN:VTIMEZONE|TZID:Asia/Tokyo|BEGIN:STANDARD|DTSTART:19700101T000000|TZOFFSETFROM:+0100|\
             TZOFFSETTO:+0100|RRULE:FREQ=SECONDLY|END:STANDARD|END:VTIMEZONE|",
            "DTSTART;TZID=Asia/Tokyo:20260923T090000|DURATION:P1D",
            "Ana 2026-09-24T00:00:00Z",
        ),
    ] {
        let found = on_call(head, &[&format!("SUMMARY:Ana|{event}")], "2026-09-23T12:00:00Z").await;
        assert!(found.contains(expected), "{event}: {found}");
    }
}

#[tokio::test]
async fn series_keeps_its_last_shift() {
    const ALL_DAY: &str = "DTSTART;VALUE=DATE:20260902";
    const TOKYO: &str = "DTSTART;TZID=Asia/Tokyo:20260902T080000|DURATION:P1D";
    for (start, until, has_shift) in [
        // The midnight that begins September 23 in Berlin, Kolkata, Auckland and Chicago.
        (ALL_DAY, "20260922T220000Z", true),
        (ALL_DAY, "20260922T183000Z", true),
        (ALL_DAY, "20260922T120000Z", true),
        (ALL_DAY, "20260923T050000Z", true),
        // The second before it, and the day before it.
        (ALL_DAY, "20260922T215959Z", false),
        (ALL_DAY, "20260923T045959Z", false),
        (ALL_DAY, "20260921T220000Z", false),
        (ALL_DAY, "20260922", false),
        (TOKYO, "20260922T230000Z", true),
        (TOKYO, "20260922T225900Z", false),
    ] {
        let event = format!("SUMMARY:Ana|{start}|RRULE:FREQ=WEEKLY;UNTIL={until};BYDAY=WE");
        let found = on_call("", &[&event], "2026-09-23T12:00:00Z").await;
        assert_eq!(found.starts_with("Ana"), has_shift, "{event}: {found}");
    }
}

#[tokio::test]
async fn unreadable_event_costs_only_itself() {
    let rule = |rule: &str| format!("SUMMARY:Rui|DTSTART:19700101T000000Z|RRULE:{rule}");
    let today = |rest: &str| format!("DTSTART:20260923T000000Z|DURATION:P1D|{rest}");
    let dates = vec!["20200101T000000Z"; 2001].join(",");
    for (event, reason) in [
        (rule("FREQ=SECONDLY;COUNT=4000000000"), "more often than every hour"),
        (rule("FREQ=YEARLY;BYMINUTE=0,1,2;BYSETPOS=-1"), "more often"),
        (rule("FREQ=YEARLY;BYHOUR=0,1,2;BYSETPOS=-1"), "too complex"),
        (rule("FREQ=HOURLY|EXRULE:FREQ=HOURLY"), "too complex"),
        (rule(&format!("FREQ=DAILY{}", ";A=1".repeat(50_000))), "too complex"),
        (rule(&format!("FREQ=DAILY|EXDATE:{dates}")), "too complex"),
        (rule("FREQ=HOURLY;COUNT=4000000000").replace("1970", "0001"), "complex"),
        (rule("FREQ=HOURLY|DURATION:P9000W"), "more than 2000 shifts"),
        (rule("EVERY=DAY"), "rule is invalid"),
        ("SUMMARY:Rui|DTSTART:tomorrow".into(), "no valid start"),
        ("SUMMARY:Rui|DTSTART;TZID=Mars:20260923T090000".into(), "time zone"),
        (today("SUMMARY:On call"), "\"On call\" is left out. It names nobody"),
        (today("SUMMARY:On-call secondary"), "names nobody"),
        (today("SUMMARY:On-Call (Alerts: Payments)"), "names nobody"),
    ] {
        let found = on_call("", &[&event, ALWAYS_ANA], "2026-09-23T12:00:00Z").await;
        assert!(found.starts_with("Ana") && found.contains(reason), "{reason}: {found}");
    }
    let over = "SUMMARY:On call|DTSTART;TZID=Mars:20200101T090000";
    let name = today("SUMMARY:Jon Callas");
    let found = on_call("", &[over, &name], "2026-09-23T12:00:00Z").await;
    assert_eq!(found, "Jon Callas 2026-09-24T00:00:00Z");
}

#[tokio::test]
async fn large_calendars_are_cut_or_refused() {
    let hourly = "DTSTART:20200101T000000Z|DURATION:PT1H|RRULE:FREQ=HOURLY";
    let long = format!("{hourly}|ATTENDEE:mailto:{}", "ana ".repeat(750_000));
    let found = on_call("", &[&long], "2026-09-23T12:00:00Z").await;
    assert_eq!(found, format!("{}… 2026-09-23T13:00:00Z", "ana ".repeat(15)));
    let named = format!("{hourly}|SUMMARY:Ana");
    let lines = format!("{named}{}", "|A:".repeat(300_000));
    for (events, expected) in [(vec![&*named; 6], "more than 2000 events"), (vec![&*lines], "too long")] {
        let found = on_call("", &events, "2026-09-23T12:00:00Z").await;
        assert!(found.contains(expected), "{found}");
    }
}

#[tokio::test]
async fn refused_client_can_be_renamed() {
    let file = feed("", &[ALWAYS_ANA]).await.1.lock().unwrap().clone();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let respond = move |headers: HeaderMap| {
        let is_browser = headers["user-agent"] == "Mozilla/5.0";
        std::future::ready(
            is_browser
                .then(|| file.clone())
                .ok_or(StatusCode::INTERNAL_SERVER_ERROR),
        )
    };
    tokio::spawn(axum::serve(listener, Router::new().fallback(respond)).into_future());
    let refused = read(&calendars(json!([{"url": url}])), &client(), Timestamp::now()).await;
    assert!(refused.error.unwrap().contains("set userAgent"));
    let named = |name: &str| calendars(json!([{"url": url, "userAgent": name}]));
    let accepted = read(&named("Mozilla/5.0"), &client(), Timestamp::now()).await;
    assert_eq!((accepted.now.len(), accepted.error), (1, None));
    assert!(named("two\nlines").mistake().unwrap().contains("userAgent"));
}

#[tokio::test]
async fn failed_read_keeps_shifts_and_hides_url() {
    let ((url, file), now) = (feed("", &[ALWAYS_ANA]).await, Timestamp::now());
    let calendars = calendars(json!([{"url": url}]));
    let refused = read(&calendars, &client().restricted_to(Vec::new()), now).await;
    assert!(!format!("{refused:?} {calendars:?}").contains("private-token"));
    assert!(refused.error.unwrap().contains("allowedNetworks"));
    let good = read(&calendars, &client(), now).await;
    assert_eq!((good.now.len(), good.next.len(), good.error), (1, 5, None));
    for broken in ["<html>Sign in</html>", "", "BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\n"] {
        *file.lock().unwrap() = broken.into();
        let stale = read(&calendars, &client(), now).await;
        assert_eq!(stale.now, good.now, "{broken}");
        assert!(stale.error.unwrap().contains("no iCalendar"));
    }
}

#[tokio::test]
async fn slack_mentions_person_or_names_gap() {
    let (ana, empty, broken) = (feed("", &[ALWAYS_ANA]).await, feed("", &[]).await, feed("", &[]).await);
    broken.1.lock().unwrap().clear();
    let nameless = feed("", &["DTSTART:20200101T000000Z|RRULE:FREQ=DAILY|SUMMARY:On call"]).await;
    let list = json!([
        {"url": ana.0, "owner": "pay"}, {"url": empty.0}, {"url": broken.0, "owner": "data"},
        {"url": nameless.0, "owner": "mail"},
    ]);
    let [slack, team] = [Vendor::SlackWebhook; 2].map(Receiver::start);
    let rule = serde_saphyr::from_str("{name: team, owners: [data], severities: [critical]}").unwrap();
    let channels = vec![(rule, directory(Some(&team.url())).slack)];
    let mut directory = directory(Some(&slack.url()));
    directory.file_channels = channels;
    directory.on_call = Arc::new(calendars(list));
    read(&directory.on_call, &client(), Timestamp::now()).await;
    let app = TestApp::with_directory(Vec::new(), directory, &[Name::Notifications]).await;
    let cases = [
        ("pay", "Ana &lt;!here"),
        ("web", "nobody"),
        ("data", "unknown, the calendar"),
        ("mail", "unknown, an event"),
    ];
    for (index, (owner, expected)) in cases.into_iter().enumerate() {
        let resource = json!({"kind": "Deployment", "name": owner, "namespace": "shop"});
        let spec = json!({"severity": "critical", "source": "watcher", "resource": resource, "description": owner});
        let create = Verb::Create(json!({"metadata": {"labels": {"opsdeck.io/owner": owner}}, "spec": spec}));
        let change = Change::unconditional(Address::new(Kind::Issue, "shop", owner), create);
        app.state.source.write(change).await.unwrap();
        let message = slack.wait_for(index + 1).await[index].json.to_string();
        assert!(message.contains(&format!("On call: {expected}")), "{message}");
        assert_eq!(message.contains("<@U0ANA>"), owner == "pay");
    }
    assert!(team.wait_for(1).await[0].json.to_string().contains("Owner: data"));
    assert_eq!(app.total("/api/v1/incidents?owner=pay").await, 1);
    let listed = app.get("/api/v1/oncall").key(VIEWER).expect_ok().await.json();
    assert_eq!(listed["items"][0]["now"][0]["person"], "Ana <!here>");
}

#[tokio::test]
async fn failed_first_read_is_retried_soon() {
    let (url, file) = feed("", &[ALWAYS_ANA]).await;
    let text = std::mem::take(&mut *file.lock().unwrap());
    let calendars = Arc::new(calendars(json!([{"url": url}])));
    tokio::spawn(calendars.clone().follow(client(), TimeZone::UTC));
    let state = || calendars.list(&Scope::Cluster, Timestamp::now()).remove(0);
    wait_until("the read fails", async || {
        state().error.unwrap().contains("no iCalendar")
    })
    .await;
    *file.lock().unwrap() = text;
    wait_until("Ana is on call", async || state().now.len() == 1).await;
}

#[tokio::test]
async fn redirects_are_followed_up_to_limit() {
    let (url, _) = feed("", &[ALWAYS_ANA]).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let router = Router::new()
        .route("/old", get(Redirect::permanent("new")))
        .route("/new", get(Redirect::temporary(&url)))
        .route("/loop", get(Redirect::to("/loop")))
        .route("/ftp", get(Redirect::to(&url.replace("http", "ftp"))));
    tokio::spawn(axum::serve(listener, router).into_future());
    for (path, expected) in [("old", "Ana"), ("loop", "too often"), ("ftp", "status 303")] {
        let calendars = calendars(json!([{"url": format!("http://{address}/{path}")}]));
        let found = format!("{:?}", read(&calendars, &client(), Timestamp::now()).await);
        assert!(found.contains(expected), "{found}");
    }
}

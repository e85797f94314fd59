use super::*;
use opsdeck_testkit::{receivers::Mode, wait::wait_until};
use std::time::Duration;

pub(super) fn respond(status: u16, headers: &[(&'static str, &str)], body: &str) -> Mode {
    Mode::Respond {
        status,
        headers: headers.iter().map(|&(name, value)| (name, value.into())).collect(),
        body: body.into(),
    }
}

async fn outcome(fixture: &Fixture, mode: Mode) -> Outcome {
    fixture.receiver.set_mode(mode);
    fixture.send(&incident(EventKind::Opened)).await
}

#[tokio::test]
async fn status_decides_about_a_retry() {
    for vendor in VENDORS {
        let fixture = Fixture::new(vendor);
        for status in [301, 400, 401, 403, 404, 408, 410, 413, 422, 429, 500, 502, 503] {
            let Outcome { verdict, answer } = outcome(&fixture, Mode::Status(status)).await;
            let is_temporary = matches!((vendor, status), (_, 408 | 429 | 500..) | (Vendor::Webhook, 401 | 403));
            match verdict {
                verdict if matches!((vendor, status), (Vendor::Webhook, 404)) => assert_eq!(verdict, Verdict::NotFound),
                Verdict::Retry { .. } => assert!(is_temporary, "{vendor:?}: {answer}"),
                verdict => assert!(verdict == Verdict::Refused && !is_temporary, "{vendor:?}: {answer}"),
            }
            assert!(answer.starts_with(&status.to_string()), "{answer}");
        }
    }
}

#[tokio::test]
async fn retry_after_takes_seconds_and_dates() {
    let fixture = Fixture::new(Vendor::Webhook);
    for (value, seconds) in [
        ("7", Some(7)),
        ("Tue, 14 Nov 2023 22:15:20 GMT", Some(120)),
        ("Tue, 14 Nov 2023 22:00:00 GMT", None),
        ("999999999", Some(3600)),
        ("0", None),
        ("-1", None),
        ("soon", None),
    ] {
        let outcome = outcome(&fixture, respond(429, &[("retry-after", value)], "")).await;
        let after = seconds.map(Duration::from_secs);
        assert_eq!(outcome.verdict, Verdict::Retry { after }, "{value}");
    }
}

#[tokio::test]
async fn redirect_is_not_followed() {
    let (fixture, other) = (Fixture::new(Vendor::Webhook), Receiver::start(Vendor::Webhook));
    let outcome = outcome(&fixture, respond(307, &[("location", &other.url())], "<html>")).await;
    let expected = "307 Temporary Redirect. Opsdeck follows no redirect. Set url to the final address";
    assert_eq!(outcome.answer, expected);
    assert!(other.requests().is_empty());
}

#[tokio::test]
async fn echoed_credentials_are_removed() {
    for fixture in VENDORS.map(Fixture::new) {
        let (url, secret) = (fixture.receiver.url(), fixture.receiver.secret());
        let cut_by_the_limit = format!("{}{secret}", "x".repeat(190));
        let escaped = format!("{url} {}\r\n{secret}", url.replace('/', "\\/"));
        for (status, body) in [(200, escaped.repeat(50)), (500, escaped), (400, cut_by_the_limit)] {
            let answer = outcome(&fixture, respond(status, &[], &body)).await.answer;
            assert!(!answer.contains(&secret[..6]) && answer.contains("***"), "{answer}");
            assert!(answer.len() < 300 && !answer.contains(char::is_control), "{answer}");
        }
        assert_eq!(format!("{:?}", fixture.channel), r#"Channel("127.0.0.1")"#);
    }
}

#[tokio::test]
async fn echoed_headers_and_query_are_removed() {
    let receiver = Receiver::start(Vendor::Webhook);
    let url = format!("{}?q=one%2Fquery", receiver.url());
    let headers = r#"{"X-Own": "Custom header-value"}"#;
    let fixture = Fixture::with(receiver, &[("url", &url), ("headers", headers), ("secret", "k3y\n")]);
    let body = "saw q=one%2Fquery, header-value, k3y";
    let answer = outcome(&fixture, respond(400, &[], body)).await.answer;
    assert_eq!(answer, "400 saw q=***, ***, ***");
}

#[tokio::test]
async fn private_address_names_the_settings() {
    for mut fixture in VENDORS.map(Fixture::new) {
        fixture.client = fixture.client.restricted_to(Vec::new());
        let Outcome { verdict, answer } = fixture.send(&incident(EventKind::Opened)).await;
        assert_eq!(verdict, Verdict::Retry { after: None });
        let (key, cause) = answer.split_once(": ").unwrap();
        assert!(fixture.receiver.settings().contains_key(key), "{answer}");
        assert!(cause.contains("--allowed-networks"), "{answer}");
        assert!(!answer.contains(fixture.receiver.secret()) && fixture.receiver.requests().is_empty());
    }
}

#[tokio::test]
async fn lost_connection_is_retried() {
    let fixture = Fixture::new(Vendor::SlackWebhook);
    let Fixture {
        receiver,
        channel,
        client,
    } = fixture;
    receiver.set_mode(Mode::Hang);
    let (message, secret) = (incident(EventKind::Opened), receiver.secret());
    let stop = async {
        wait_until("the request", async || !receiver.requests().is_empty()).await;
        drop(receiver);
    };
    let (outcome, ()) = tokio::join!(channel.send(&client, &message, None, NOW), stop);
    assert_eq!(outcome.verdict, Verdict::Retry { after: None });
    assert!(outcome.answer.starts_with("webhook_url: ") && !outcome.answer.contains(secret));
}

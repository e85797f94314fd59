//! The e-mail channel against Mailpit.

use super::{
    mailpit::{Mailpit, PASSWORD},
    messages::opened,
};
use jiff::Timestamp;
use opsdeck_channels::{Channel, Outcome, Verdict};
use opsdeck_domain::notifications::texts::message::{Message, Subject, Summary, SummaryLine};
use opsdeck_outgoing::Client;
use opsdeck_resources::{ChannelType, Severity};
use serde_json::{Value, json};

const ACCEPTED: Verdict = Verdict::Accepted { reference: None };
const RETRY: Verdict = Verdict::Retry { after: None };
const PLAIN: (&str, &str) = ("smtp_tls", "none");

fn trusting(mailpit: &Mailpit) -> Client {
    let client = Client::new(vec![mailpit.certificate.der().clone()], |_| Ok(None)).unwrap();
    client.restricted_to(vec!["127.0.0.1/32".parse().unwrap()])
}

async fn send(client: &Client, mailpit: &Mailpit, added: &[(&str, &str)], message: &Message) -> Outcome {
    let mut settings = mailpit.settings();
    settings.extend(added.iter().map(|&(key, value)| (key.into(), value.into())));
    let channel = Channel::new(&ChannelType::Email, &settings).unwrap();
    channel.send(client, message, None, Timestamp::now()).await
}

#[track_caller]
fn assert_outcome(outcome: &Outcome, verdict: &Verdict, text: &str) {
    assert!(
        outcome.verdict == *verdict && outcome.answer.contains(text),
        "{outcome:?}"
    );
}

fn text<'a>(mail: &'a Value, member: &str) -> &'a str {
    mail[member].as_str().unwrap()
}

#[tokio::test]
#[ignore = "alerting: needs Mailpit"]
async fn tls_needs_certificate_and_login() {
    let message = opened("a", "Out of memory");
    for (mode, mailpit) in [
        ("starttls", Mailpit::with_starttls().await),
        ("implicit", Mailpit::with_implicit_tls().await),
    ] {
        let login = [("smtp_tls", mode), ("username", "opsdeck"), ("password", PASSWORD)];
        let (client, without_ca) = (trusting(&mailpit), Client::new(Vec::new(), |_| Ok(None)).unwrap());
        let with = async |client, added: &[_]| send(client, &mailpit, &[&login[..], added].concat(), &message).await;

        assert_outcome(&with(&without_ca, &[]).await, &RETRY, "extraCaBundle");
        assert_outcome(
            &with(&client, &[("smtp_host", "localhost")]).await,
            &RETRY,
            "not valid for name",
        );
        assert_outcome(
            &with(&client, &[("password", "wrong-horse")]).await,
            &Verdict::Refused,
            "535",
        );
        let anonymous = send(&client, &mailpit, &login[..1], &message).await;
        assert_outcome(&anonymous, &Verdict::Refused, "530");
        assert_eq!(mailpit.mails(), [] as [Value; 0]);

        assert_outcome(&with(&client, &[]).await, &ACCEPTED, "250");
        let mails = mailpit.mails();
        assert_eq!(mails.len(), 1);
        assert_eq!(mails[0]["Subject"], "[HIGH] Incident opened: Out of memory (prod)");
        assert_eq!(mails[0]["Username"], "opsdeck");
    }
}

#[tokio::test]
#[ignore = "alerting: needs Mailpit"]
async fn plain_relay_needs_both_settings() {
    let (mailpit, message) = (Mailpit::start("").await, opened("a", "Out of memory"));
    let client = trusting(&mailpit);
    assert_outcome(
        &send(&client, &mailpit, &[], &message).await,
        &RETRY,
        "offers no STARTTLS",
    );
    let guarded = send(&client.restricted_to(Vec::new()), &mailpit, &[PLAIN], &message).await;
    assert_outcome(&guarded, &RETRY, "--allowed-networks");
    assert_eq!(mailpit.mails().len(), 0);

    assert_outcome(&send(&client, &mailpit, &[PLAIN], &message).await, &ACCEPTED, "250");
    assert_eq!(mailpit.mails().len(), 1);
}

#[tokio::test]
#[ignore = "alerting: needs Mailpit"]
async fn hostile_text_stays_text() {
    let mailpit = Mailpit::start("").await;
    let hostile = "ação <img src=x> =?utf-8?q?hi?=\r\nBcc: thief@example.test\r\n.\r\nRSET\n.\nlast line";
    let mut incident = opened("a", hostile);
    incident.cluster = "prod\r\nX-Injected: yes".into();
    let line = SummaryLine {
        severity: Severity::Low,
        text: hostile.into(),
        link: Some("https://opsdeck.example.test/\"><img src=x>".into()),
    };
    let mut summary = opened("b", &format!("{hostile} {}", "x".repeat(5000)));
    summary.subject = Subject::Summary(Summary {
        facts: Box::default(),
        lines: vec![line],
        omitted: 5,
    });
    for message in [&incident, &summary] {
        assert_outcome(
            &send(&trusting(&mailpit), &mailpit, &[PLAIN], message).await,
            &ACCEPTED,
            "250",
        );
    }
    let mails = mailpit.mails();
    assert_eq!(mails.len(), 2);
    for mail in &mails {
        assert_eq!(mail["Bcc"], json!([]));
        assert!(mail["Headers"]["X-Injected"].is_null(), "{mail}");
        assert!(
            text(mail, "Subject").contains("ação <img src=x> = ?utf-8?q?hi?="),
            "{mail}"
        );
        let (plain, html) = (text(mail, "Text"), text(mail, "HTML"));
        assert!(
            plain.contains("ação <img src=x>") && plain.contains("last line"),
            "{plain}"
        );
        assert!(
            html.contains("ação &lt;img src=x&gt;") && !html.contains("<img"),
            "{html}"
        );
        assert!(html.contains("?namespace=shop&amp;tab=cause\">"), "{html}");
    }
}

#[tokio::test]
#[ignore = "alerting: needs Mailpit"]
async fn mails_of_an_incident_share_references() {
    let mailpit = Mailpit::start("").await;
    let mut later = opened("a", "Worse");
    later.id = "msg_later".into();
    for message in [opened("a", "Bad"), later, opened("b", "Bad")] {
        assert_outcome(
            &send(&trusting(&mailpit), &mailpit, &[PLAIN], &message).await,
            &ACCEPTED,
            "250",
        );
    }
    let mails = mailpit.mails();
    let thread = |id: &str| {
        let mail = mails
            .iter()
            .find(|mail| mail["MessageID"] == format!("{id}@example.test"));
        mail.unwrap()["Headers"]["References"][0].as_str().unwrap()
    };
    assert_eq!(thread("msg_a"), thread("msg_later"));
    assert_ne!(thread("msg_a"), thread("msg_b"));
}

#[tokio::test]
#[ignore = "alerting: needs Mailpit"]
async fn reply_codes_decide_about_retries() {
    let message = opened("a", "Out of memory");
    let busy = Mailpit::start("--chaos-triggers Recipient:451:100").await;
    assert_outcome(&send(&trusting(&busy), &busy, &[PLAIN], &message).await, &RETRY, "451");

    let mailpit = Mailpit::start("--smtp-allowed-recipients ^sre@").await;
    let send_to = async |to| send(&trusting(&mailpit), &mailpit, &[PLAIN, ("to", to)], &message).await;
    assert_outcome(
        &send_to("gone@example.test, left@example.test").await,
        &Verdict::Refused,
        "550",
    );
    assert_eq!(mailpit.mails().len(), 0);
    let partial = send_to("gone@example.test, sre@example.test").await;
    assert_outcome(&partial, &ACCEPTED, "refused gone@example.test");
    assert_eq!(mailpit.mails().len(), 1);
}

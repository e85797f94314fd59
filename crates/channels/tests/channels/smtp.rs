//! The settings of the e-mail channel, and servers that misbehave. The tests with a real server are
//! in `crates/system-tests`.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use jiff::Timestamp;
use opsdeck_channels::{Channel, InvalidSettings, Outcome, Verdict};
use opsdeck_domain::notifications::texts::message::{Message, Subject};
use opsdeck_outgoing::Client;
use opsdeck_resources::ChannelType;
use percent_encoding::percent_decode_str;
use rustls::{ServerConfig, pki_types::PrivateKeyDer};
use std::{future::pending, sync::Arc};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::{TcpListener, TcpStream},
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};

const LOGIN: [(&str, &str); 2] = [("smtp_user", "opsdeck"), ("smtp_password", "hunter-two")];
const OAUTH: [(&str, &str); 2] = [("oauth_client_id", "app"), ("oauth_client_secret", "s3cret~a+b&c")];
const TOKEN: &str = "token-of-the-app";
const RETRY: Verdict = Verdict::Retry { after: None };

type Connection = BufReader<TlsStream<TcpStream>>;

fn channel(added: &[(&str, &str)]) -> Result<Channel, InvalidSettings> {
    let required = [
        ("smtp_host", "127.0.0.1"),
        ("from", "a@example.test"),
        ("to", "b@example.test"),
    ];
    let settings = required
        .iter()
        .chain(added)
        .map(|&(key, value)| (key.into(), value.into()));
    Channel::new(&ChannelType::Email, &settings.collect())
}

/// Sends a test message to a server with implicit TLS, which runs `script` and then stays silent.
/// With the settings of OAuth, its first connection is that of the token endpoint.
async fn send_to(script: impl AsyncFnOnce(&mut Connection), added: &[(&str, &str)]) -> Outcome {
    let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let certificates = vec![identity.cert.der().clone()];
    let key = PrivateKeyDer::try_from(identity.signing_key.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(opsdeck_outgoing::tls_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth();
    let acceptor = TlsAcceptor::from(Arc::new(config.with_single_cert(certificates.clone(), key).unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port().to_string();
    let url = format!("https://127.0.0.1:{port}/tenant/oauth2/v2.0/token");
    let token_url = added.contains(&OAUTH[0]).then_some(("oauth_token_url", &*url));
    let server = async {
        if token_url.is_some() {
            let stream = acceptor.accept(listener.accept().await.unwrap().0).await;
            issue_token(BufReader::new(stream.unwrap())).await;
        }
        let stream = acceptor.accept(listener.accept().await.unwrap().0).await;
        let mut connection = BufReader::new(stream.unwrap());
        script(&mut connection).await;
        pending().await
    };
    let channel = channel(
        &[
            &[("smtp_port", &*port), ("smtp_tls", "Implicit")],
            token_url.as_slice(),
            added,
        ]
        .concat(),
    )
    .unwrap();
    let client = Client::new(certificates, |_| Ok(None)).unwrap();
    let message = Message {
        id: "test".into(),
        cluster: String::new(),
        at: Timestamp::UNIX_EPOCH,
        title: "Test".into(),
        text: String::new(),
        link: None,
        subject: Subject::Test,
    };
    tokio::select! {
        outcome = channel.send(&client, &message, None, message.at) => outcome,
        outcome = server => outcome,
    }
}

/// Enforces Entra's request for client credentials. A refusal repeats the secret.
async fn issue_token(mut connection: Connection) {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert_ne!(connection.read_line(&mut head).await.unwrap(), 0);
    }
    assert!(head.starts_with("POST /tenant/oauth2/v2.0/token "), "{head}");
    assert!(
        head.contains("content-type: application/x-www-form-urlencoded"),
        "{head}"
    );
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
    let mut form = vec![0; length.unwrap().parse().unwrap()];
    connection.read_exact(&mut form).await.unwrap();
    let form = String::from_utf8(form).unwrap().replace('+', " ");
    let field = |name: &str| {
        let value = form
            .split('&')
            .find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
        percent_decode_str(value.unwrap()).decode_utf8_lossy().into_owned()
    };
    let expected = ["client_credentials", "app", "https://outlook.office365.com/.default"];
    assert_eq!(["grant_type", "client_id", "scope"].map(field), expected);
    let (status, body) = match field("client_secret") {
        secret if secret == OAUTH[1].1 => (200, format!(r#"{{"token_type":"Bearer","access_token":"{TOKEN}"}}"#)),
        secret => (
            401,
            format!(r#"{{"error":"invalid_client","error_description":"{secret}"}}"#),
        ),
    };
    let response = format!("HTTP/1.1 {status} \r\ncontent-length: {}\r\n\r\n{body}", body.len());
    connection.write_all(response.as_bytes()).await.unwrap();
    connection.shutdown().await.unwrap();
}

/// Writes a reply, and returns the next line of the client.
async fn reply(connection: &mut Connection, text: &str) -> String {
    connection.write_all(format!("{text}\r\n").as_bytes()).await.unwrap();
    let mut line = String::new();
    let _ = connection.read_line(&mut line).await;
    line.trim_end().to_owned()
}

/// Writes the last reply before a mail, and accepts the mail.
async fn accept_mail(connection: &mut Connection, first: &str) {
    for text in [first, "250 sender", "250 recipient"] {
        reply(connection, text).await;
    }
    let mut line = reply(connection, "354 continue").await;
    while line != ".\r\n" {
        line.clear();
        connection.read_line(&mut line).await.unwrap();
    }
    assert_eq!(reply(connection, "250 queued").await, "QUIT");
}

#[test]
fn invalid_settings_name_their_key() {
    for (key, value) in [
        ("smtp_host", ""),
        ("smtp_host", "smtp://mail.example.test"),
        ("smtp_host", "mail.example.test:587"),
        ("smtp_port", "0"),
        ("smtp_port", "smtp"),
        ("smtp_helo", "a\r\nRSET"),
        ("oauth_token_url", "http://login.example.test/token"),
        ("smtp_tls", "true"),
        ("smtp_timeout", "30"),
        ("smtp_timeout", "-1s"),
        ("smtp_timeout", "1h"),
        ("from", "a@example.test, b@example.test"),
        ("from", "\"A\r\nBcc: c@example.test\" <a@example.test>"),
        ("to", ","),
        ("to", "b@example.test; c@example.test"),
        ("to", "joão@example.test"),
        ("username", "without-password"),
    ] {
        let error = channel(&[(key, value)]).expect_err(value).0;
        assert!(error.starts_with(&format!("{key} ")), "{value}: {error}");
    }
}

#[test]
fn names_and_lists_are_valid_addresses() {
    let to = "\"Silva, João\" <j@example.test>,b@example.test , c@example.test,";
    let channel = channel(&[
        ("from", "Operações <a@example.test>"),
        ("to", to),
        ("smtp_host", "[::1]"),
    ]);
    assert_eq!(channel.unwrap().destination(), "::1");
}

#[test]
fn password_needs_tls() {
    let error = channel(&[LOGIN[0], LOGIN[1], ("smtp_tls", "none")]).unwrap_err();
    assert!(error.0.starts_with("smtp_tls must not be none"), "{error}");
}

#[tokio::test]
async fn repeated_password_is_masked() {
    let script = async |connection: &mut Connection| {
        reply(connection, "220 ready").await;
        let command = reply(connection, "250-test\r\n250 AUTH PLAIN").await;
        reply(connection, &format!("535 hunter-two is wrong in {command}")).await;
    };
    let outcome = send_to(script, &LOGIN).await;
    let mask = opsdeck_domain::masking::MASK;
    assert_eq!(outcome.answer, format!("535 {mask} is wrong in AUTH PLAIN {mask}"));
    assert_eq!(outcome.verdict, Verdict::Refused);
}

#[tokio::test]
async fn silent_server_times_out() {
    let outcome = send_to(async |_| {}, &[("smtp_timeout", "200ms")]).await;
    assert!(
        outcome.verdict == RETRY && outcome.answer.contains("within 200ms"),
        "{outcome:?}"
    );
}

#[tokio::test]
async fn endless_line_ends_the_attempt() {
    let script = async |connection: &mut Connection| while connection.write_all(&[b'2'; 4096]).await.is_ok() {};
    let outcome = send_to(script, &[]).await;
    assert!(
        outcome.verdict == RETRY && outcome.answer.contains("too large"),
        "{outcome:?}"
    );
}

#[tokio::test]
async fn missing_goodbye_causes_no_retry() {
    let script = async |connection: &mut Connection| {
        reply(connection, "220 ready").await;
        accept_mail(connection, "250 test").await;
    };
    let outcome = send_to(script, &[]).await;
    assert!(outcome.is_accepted() && outcome.answer == "250 queued", "{outcome:?}");
}

#[tokio::test]
async fn greeting_names_a_domain() {
    for (setting, expected) in [("", "EHLO example.test"), ("ops.example.test", "EHLO ops.example.test")] {
        let script = async |connection: &mut Connection| {
            assert_eq!(reply(connection, "220 ready").await, expected);
            accept_mail(connection, "250 test").await;
        };
        assert!(send_to(script, &[("smtp_helo", setting)]).await.is_accepted());
    }
}

#[tokio::test]
async fn exchange_accepts_token_for_mailbox() {
    for (username, mailbox) in [("", "a@example.test"), ("ops@example.test", "ops@example.test")] {
        let script = async |connection: &mut Connection| {
            reply(connection, "220 ready").await;
            let expected = BASE64_STANDARD.encode(format!("user={mailbox}\x01auth=Bearer {TOKEN}\x01\x01"));
            let command = reply(connection, "250-test\r\n250 AUTH LOGIN XOAUTH2").await;
            assert_eq!(command, format!("AUTH XOAUTH2 {expected}"));
            accept_mail(connection, "235 2.7.0 authenticated").await;
        };
        let outcome = send_to(script, &[OAUTH[0], OAUTH[1], ("username", username)]).await;
        assert_eq!(outcome.answer, "250 queued");
    }
}

#[tokio::test]
async fn refused_oauth_shows_no_credential() {
    let script = async |connection: &mut Connection| {
        reply(connection, "220 ready").await;
        let command = reply(connection, "250-test\r\n250 AUTH XOAUTH2").await;
        reply(connection, &format!("535 {TOKEN} in {command}")).await;
    };
    assert_eq!(send_to(script, &OAUTH).await.answer, "535 *** in AUTH XOAUTH2 ***");
    let Outcome { verdict, answer } = send_to(async |_| {}, &[OAUTH[0], (OAUTH[1].0, "hunter-two")]).await;
    assert_eq!(verdict, Verdict::Refused);
    assert!(
        answer.ends_with("Check oauth_client_secret") && !answer.contains("hunter"),
        "{answer}"
    );
}

#[test]
fn config_cannot_redirect_client_secret() {
    let config = [("oauth_token_url".into(), "https://own.test".into())].into();
    let secret = OAUTH.map(|(key, value)| (key.into(), value.into())).into();
    let error = Channel::with_secret(&ChannelType::Email, &config, secret).unwrap_err();
    assert!(
        error.0.starts_with("oauth_token_url must be an entry of the Secret"),
        "{error}"
    );
}

//! The protocol of an OpenAI-compatible endpoint, and its failures.

use crate::{Setup, endpoint, facts, model};
use opsdeck_model::{Endpoint, Error, InvalidUrl, Key, ModelUrl};
use opsdeck_testkit::model::{ANALYSIS, KEY, Mode, ModelStandIn};
use serde_json::{Value, json};
use std::{fs, time::Duration};
use tempfile::NamedTempFile;

#[test]
fn base_url_gets_version_and_operation() {
    for (base, path) in [
        ("http://a.example:11434", "/v1/chat/completions"),
        ("https://a.example/v1/", "/v1/chat/completions"),
        ("https://a.example/api", "/api/v1/chat/completions"),
        ("https://a.example/v1beta/openai", "/v1beta/openai/chat/completions"),
        ("https://a.example/chat/completions", "/chat/completions"),
        ("https://a.example/m?api-version=1", "/m/chat/completions?api-version=1"),
    ] {
        let url: ModelUrl = base.parse().unwrap();
        assert_eq!(url.uri().to_string(), format!("{}{path}", url.origin()));
    }
    for base in [
        "a.example:80",
        "ftp://a.example",
        "http://",
        "http://a.example:99999",
        "/v1",
    ] {
        assert_eq!(base.parse::<ModelUrl>(), Err(InvalidUrl::Malformed), "{base}");
    }
    assert_eq!("http://a:b@c".parse::<ModelUrl>(), Err(InvalidUrl::Credentials));
}

#[tokio::test]
async fn parts_are_exactly_the_sent_messages() {
    let Setup { server, model } = Setup::start();
    let question = model.question(&facts(&["panic"]));
    let reply = model.ask(&question).await;
    assert_eq!(reply.answer.unwrap().analysis, ANALYSIS);
    let usage = json!({"inputTokens": 1000, "outputTokens": 200, "estimated": false, "cost": null});
    assert_eq!(json!(reply.usage), usage);
    let parts = question.parts.iter();
    let messages: Value = parts
        .map(|part| json!({"role": part.name, "content": part.text}))
        .collect();
    let [request] = &server.requests()[..] else {
        panic!("expected one request");
    };
    assert_eq!(
        (&request["messages"], &request["max_tokens"]),
        (&messages, &json!(4096))
    );
    assert_eq!(request["response_format"]["type"], "json_schema");
}

#[tokio::test]
async fn refused_parameters_are_replaced() {
    let setup = Setup::start();
    for (parameter, has_schema) in [("max_tokens", true), ("response_format", false)] {
        setup.server.refuse(parameter);
        assert!(setup.ask(Mode::Normal, &facts(&[])).await.answer.is_ok());
        let request = setup.server.requests().pop().unwrap();
        assert_eq!(request["max_completion_tokens"], 4096);
        assert_eq!(request["response_format"].is_object(), has_schema);
    }
    setup.server.refuse("max_completion_tokens");
    let error = setup.ask(Mode::Normal, &facts(&[])).await.answer.unwrap_err();
    assert!(
        error.to_string().contains("400 Bad Request: Unsupported parameter"),
        "{error}"
    );
}

#[tokio::test]
async fn errors_name_cause_and_fix() {
    let setup = Setup::start();
    for (status, body, expected) in [
        (
            404,
            json!({"error": "no such model"}),
            "404 Not Found: no such model. Check --model and --model-url",
        ),
        (
            429,
            json!({"error": {"message": "No credit."}}),
            "429 Too Many Requests: No credit. Try again later",
        ),
        (
            400,
            json!([{"error": {"message": "too long"}}]),
            "too long. Check --model, and that its context",
        ),
        (
            403,
            json!({"detail": format!("{KEY}\n\u{1b}[2Jdenied")}),
            "Forbidden: *** denied. Check that the key",
        ),
        (308, Value::Null, "follows no redirect"),
        (502, json!("<html>"), "502 Bad Gateway. Try again later"),
        (200, json!("<html>"), "not a chat completion. Check that --model-url"),
        (
            200,
            json!({"error": {"message": "overloaded"}}),
            "not a chat completion: overloaded.",
        ),
    ] {
        let reply = setup.respond(status, &body).await;
        let message = reply.answer.unwrap_err().to_string();
        assert!(message.contains(expected), "{message}");
        assert_eq!(reply.usage, None);
    }
}

#[tokio::test]
async fn key_rotates_and_is_never_shown() {
    let (server, file) = (ModelStandIn::start(), NamedTempFile::new().unwrap());
    let from_file = model(Endpoint {
        key: Some(Key::File(file.path().into())),
        ..endpoint(&server)
    });
    let ask = async |key: &str| {
        fs::write(file.path(), key).unwrap();
        from_file.ask(&from_file.question(&facts(&[]))).await.answer
    };
    assert_eq!(
        ask("old").await.unwrap_err().to_string(),
        "the endpoint responded with 401 Unauthorized. Set a valid key with --model-key-file or $OPSDECK_MODEL_KEY"
    );
    assert!(matches!(ask("two\nlines").await, Err(Error::InvalidKey)));
    server.set_mode(Mode::Answer(format!("You sent {KEY}.")));
    assert_eq!(ask(&format!("{KEY}\n")).await.unwrap().analysis, "You sent ***.");
    assert!(ask(&format!("\u{feff}{KEY}\r\n")).await.is_ok());
    assert!(!format!("{:?}", model(endpoint(&server))).contains(KEY));
}

#[tokio::test]
async fn slow_or_huge_response_is_abandoned() {
    let mut setup = Setup::start();
    let huge = setup.ask(Mode::Answer("a".repeat(600_000)), &facts(&[])).await;
    setup.model = setup.model.with_timeout(Duration::from_millis(20));
    let slow = setup.ask(Mode::Hang, &facts(&[])).await;
    for (reply, expected) in [(huge, "524288 bytes. Check that"), (slow, "did not answer within 20ms")] {
        assert!(reply.answer.unwrap_err().to_string().contains(expected));
        assert_eq!(reply.usage.unwrap().output_tokens, 4096);
    }
}

//! The text of an answer.

use crate::{Setup, facts};
use opsdeck_model::Error;
use opsdeck_testkit::model::Mode;
use serde_json::{Value, json};

fn completion(message: Value, finish_reason: &str) -> Value {
    json!({"choices": [{"message": message, "finish_reason": finish_reason}]})
}

#[tokio::test]
async fn json_is_found_within_other_text() {
    let setup = Setup::start();
    let json = r#"{"analysis": "No {file}.", "recommendations": "Add it.", "suggestedActions": ["RestartDeployment"]}"#;
    for content in [
        format!("```json\n{json}\n```"),
        format!("The log has {{\"level\": 1}} and {{. So: {json} Good luck!"),
        format!("<think>Perhaps {{\"analysis\": \"Draft.\"}}</think>{json}"),
    ] {
        let answer = setup.answer(content).await;
        assert_eq!(answer.analysis, "No {file}.");
        assert_eq!(answer.recommendations, ["Add it."]);
        assert_eq!(answer.actions[0].action, "RestartDeployment");
    }
}

#[tokio::test]
async fn other_text_is_analysis_without_actions() {
    let setup = Setup::start();
    let services = "It cannot reach http://payments:8080/health or postgres://db.shop.svc:5432.";
    for (content, analysis) in [
        ("Run RestartDeployment.", "Run RestartDeployment."),
        (
            "{\"analysis\": \"One.\nTwo.\", \"actions\": [\"RestartDeployment\"]}",
            "One.\nTwo.",
        ),
        (
            "\u{1b}[2J\u{1b}]0;title\u{7}A\r\u{9b}\u{202e}B password=hunter2",
            "AB password=***",
        ),
        (services, services),
    ] {
        let answer = setup.answer(content).await;
        assert_eq!((answer.analysis.as_str(), answer.actions.len()), (analysis, 0));
    }
}

#[tokio::test]
async fn long_answer_is_cut() {
    let long = "ä".repeat(3000);
    let actions = vec![json!({"action": long, "reason": long}); 10];
    let content = json!({"analysis": long, "recommendations": vec![&long; 10], "suggestedActions": actions});
    let answer = Setup::start().answer(content).await;
    assert!(answer.analysis.ends_with("ä [cut]"));
    assert!(json!(answer).to_string().len() < 8 * 1024);
}

#[tokio::test]
async fn nonsense_fails_but_counts_tokens() {
    let setup = Setup::start();
    let nested = "{\"a\":".repeat(10_000);
    for content in ["", "...", "{}", "[1]", r#"{"analysis": 5}"#, "<think>Hm", &nested] {
        let reply = setup.ask(Mode::Answer(content.into()), &facts(&[])).await;
        assert!(matches!(reply.answer, Err(Error::NoAnalysis)), "{content}: {reply:?}");
        assert_eq!(reply.usage.unwrap().output_tokens, 200);
    }
}

#[tokio::test]
async fn token_limit_keeps_start_of_analysis() {
    let setup = Setup::start();
    for content in [
        r#"{"analysis": "It fails"#,
        r#"{"analysis": "It fails\u00"#,
        r#"{"analysis": "It fails", "suggestedActions": [{"action": "RestartDeployment"}, {"#,
    ] {
        let reply = setup
            .respond(200, &completion(json!({"content": content}), "length"))
            .await;
        let answer = reply.answer.unwrap();
        assert!(
            answer
                .analysis
                .starts_with("It fails\n\n[The model has reached its token limit")
        );
        assert_eq!(answer.actions, []);
    }
    let only_reasoning = completion(json!({"content": null, "reasoning_content": "Hm."}), "length");
    let error = setup.respond(200, &only_reasoning).await.answer.unwrap_err();
    assert!(error.to_string().ends_with("Raise --model-max-tokens"), "{error}");
}

#[tokio::test]
async fn content_parts_are_joined_without_reasoning() {
    let parts = json!([
        {"type": "thinking", "thinking": [{"type": "text", "text": "Hm."}]},
        {"type": "text", "text": "It "},
        {"type": "text", "text": "fails."},
    ]);
    let reply = Setup::start()
        .respond(200, &completion(json!({"content": parts}), "stop"))
        .await;
    assert_eq!(reply.answer.unwrap().analysis, "It fails.");
}

#[tokio::test]
async fn missing_or_absurd_usage_is_estimated() {
    let setup = Setup::start();
    for usage in [
        Value::Null,
        json!({"prompt_tokens": 0, "completion_tokens": 0}),
        json!({"prompt_tokens": 1, "completion_tokens": 1}),
        json!({"prompt_tokens": u64::MAX, "completion_tokens": -1}),
    ] {
        let mut body = completion(json!({"content": "It fails."}), "stop");
        body["usage"] = usage;
        let usage = setup.respond(200, &body).await.usage.unwrap();
        assert!(
            usage.estimated && (500..2000).contains(&usage.input_tokens),
            "{usage:?}"
        );
        assert_eq!(usage.output_tokens, 8);
    }
}

#[tokio::test]
async fn question_cut_by_ollama_is_refused() {
    let setup = Setup::start();
    let lines: Vec<_> = (0..80)
        .map(|number| format!("order {number} failed: the database has closed the connection"))
        .collect();
    let facts = facts(&Vec::from_iter(lines.iter().map(String::as_str)));
    for (server, read, is_cut) in [
        ("fp_ollama", 2048, true),
        ("fp_ollama", 2050, true),
        ("fp_ollama", 1900, false),
        ("fp_ollama", 8192, false),
        ("fp_other", 2048, false),
    ] {
        let mut body = completion(json!({"content": "It fails."}), "stop");
        body["system_fingerprint"] = server.into();
        body["usage"] = json!({"prompt_tokens": read, "completion_tokens": 3});
        let answer = setup.ask(Mode::Status(200, body.to_string()), &facts).await.answer;
        let has_advice = answer.is_err_and(|error| error.to_string().contains("OLLAMA_CONTEXT_LENGTH"));
        assert_eq!(has_advice, is_cut, "{server} {read}");
    }
}

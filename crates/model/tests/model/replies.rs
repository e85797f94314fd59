//! Replies that are refused or cut, the last step, and the features of Anthropic's API.

use crate::{
    Setup, endpoint, facts, model,
    step::{prompt, turn},
};
use axum::Router;
use opsdeck_api::investigation::RunEnding;
use opsdeck_model::{
    Endpoint, Error, Model,
    step::{CONCLUDE, Prompt, Tool, Transcript, Turn},
};
use opsdeck_testkit::model::{INPUT_TOKENS, Mode, ModelStandIn, Scripted};
use serde_json::json;
use tokio::net::TcpListener;

const FRAGMENT: &str = "The log shows that somebody has";
const WORDS: &str = "The log comes first.";

fn claude() -> Setup {
    let server = ModelStandIn::start();
    let model = model(Endpoint {
        url: format!("{}/messages", server.url()).parse().unwrap(),
        ..endpoint(&server)
    });
    Setup { server, model }
}

fn reading(said: &str) -> Scripted {
    Scripted::call(said, "read_logs", json!({}))
}

fn concluding() -> Scripted {
    Scripted::call("", CONCLUDE, json!({"cause": "A full disk."}))
}

fn last_prompt(model: &Model, turns: &[Turn], ending: RunEnding) -> Prompt {
    model.prompt(&Transcript {
        facts: &facts(&[]),
        tools: &[Tool::propose_fix(), Tool::conclude()],
        turns,
        max_steps: 10,
        ending: Some(ending),
    })
}

async fn next_turn(setup: &Setup, turns: &[Turn]) -> Turn {
    let reply = setup.model.step(&prompt(&setup.model, turns)).await;
    turn(reply.answer.unwrap(), "disk is full")
}

#[tokio::test]
async fn filtered_or_cut_step_fails() {
    for setup in [Setup::start(), claude()] {
        for step in [Scripted::conclude(FRAGMENT), Scripted::conclude(""), concluding()] {
            let prompt = last_prompt(&setup.model, &[], RunEnding::StepLimit);
            setup.server.set_mode(Mode::Script(vec![step.clone().filtered()]));
            let reply = setup.model.step(&prompt).await;
            assert!(matches!(reply.answer, Err(Error::Declined)), "{reply:?}");
            assert_eq!(reply.usage.unwrap().input_tokens, INPUT_TOKENS);
            setup.server.set_mode(Mode::Script(vec![step.cut()]));
            assert!(matches!(setup.model.step(&prompt).await.answer, Err(Error::TokenLimit)));
        }
    }
}

#[tokio::test]
async fn unknown_finish_reason_is_transient_error() {
    let (message, error) = (
        json!({"content": FRAGMENT}),
        json!({"code": 502, "message": "Disconnected"}),
    );
    let chat = |choice| json!({"choices": [choice]});
    let blocks = json!([{"type": "text", "text": FRAGMENT}]);
    for (path, body, cause) in [
        (
            "",
            chat(json!({"message": message, "finish_reason": "error", "error": error})),
            ": Disconnected.",
        ),
        ("", chat(json!({"message": message, "error": error})), ": Disconnected."),
        (
            "",
            chat(json!({"message": message, "finish_reason": "abort"})),
            ": abort.",
        ),
        ("", chat(json!({"message": message, "finish_reason": null})), "answer."),
        (
            "/responses",
            json!({"output": [message], "status": "failed", "error": error}),
            ": Disconnected.",
        ),
        (
            "/responses",
            json!({"output": [message], "status": "incomplete"}),
            ": incomplete.",
        ),
        (
            "/messages",
            json!({"content": blocks, "stop_reason": "pause_turn"}),
            ": pause_turn.",
        ),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let model = model(Endpoint {
            url: format!("http://{}/v1{path}", listener.local_addr().unwrap())
                .parse()
                .unwrap(),
            model: "any".into(),
            key: None,
            answer_tokens: 1000,
        });
        tokio::spawn(axum::serve(listener, Router::new().fallback(body.to_string())).into_future());
        let answer = model.ask(&model.question(&facts(&[]))).await.answer;
        let step = model.step(&prompt(&model, &[])).await.answer;
        for error in [answer.unwrap_err(), step.unwrap_err()] {
            assert!(
                matches!(error, Error::Interrupted(_)) && !error.is_permanent(),
                "{error}"
            );
            assert!(error.public().contains(cause), "{body}: {error}");
        }
    }
}

#[tokio::test]
async fn refusal_of_openai_is_sent_once() {
    let setup = Setup::start();
    let refusal = json!({"message": {"content": null, "refusal": "I cannot help."}, "finish_reason": "stop"});
    let bodies = [
        (200, json!({"choices": [refusal]})),
        (
            400,
            json!({"error": {"code": "content_filter", "message": "The prompt was filtered."}}),
        ),
    ];
    for (sent, (status, body)) in bodies.into_iter().enumerate() {
        let error = setup.respond(status, &body).await.answer.unwrap_err();
        assert!(matches!(error, Error::Declined) && error.is_permanent(), "{error}");
        assert_eq!(setup.server.requests().len(), sent + 1);
    }
}

#[tokio::test]
async fn last_step_offers_only_the_conclusion() {
    let setup = claude();
    setup.server.set_mode(Mode::Script(vec![reading(WORDS), concluding()]));
    let turns = [next_turn(&setup, &[]).await];
    for (ending, order) in [
        (RunEnding::StepLimit, "This is your last step."),
        (RunEnding::Fixed, "Your fix has helped"),
    ] {
        let prompt = last_prompt(&setup.model, &turns, ending);
        let step = setup.model.step(&prompt).await.answer.unwrap();
        assert_eq!(prompt.finding(&step).unwrap().cause, "A full disk.");
        let request = setup.server.requests().pop().unwrap();
        assert_eq!(request["tools"].as_array().unwrap().len(), 1);
        let last = request["messages"][2]["content"].as_str().unwrap();
        assert!(last.contains(&format!("\"disk is full\"\n\n{order}")), "{last}");
    }
    setup.server.set_mode(Mode::Script(vec![reading("")]));
    let reply = setup
        .model
        .step(&last_prompt(&setup.model, &turns, RunEnding::StepLimit))
        .await;
    assert!(matches!(reply.answer, Err(Error::NoAnalysis)), "{reply:?}");
}

#[tokio::test]
async fn order_follows_result_as_user_text() {
    for (setup, result, order) in [
        (Setup::start(), "/messages/3/content", "/messages/4/content"),
        (claude(), "/messages/2/content/0/content", "/messages/2/content/1/text"),
    ] {
        setup.server.set_mode(Mode::Script(vec![concluding()]));
        let turns = [next_turn(&setup, &[]).await];
        next_turn(&setup, &turns).await;
        let request = setup.server.requests().pop().unwrap();
        let text = |pointer: &str| request.pointer(pointer).unwrap().as_str().unwrap().to_owned();
        assert_eq!(text(result), "\"disk is full\"");
        assert!(
            text(order).starts_with("Your conclusion was not accepted."),
            "{request}"
        );
    }
}

#[tokio::test]
async fn cached_tokens_are_counted() {
    let setup = claude();
    setup.server.set_mode(Mode::Script(vec![reading(WORDS)]));
    let reply = setup.model.step(&prompt(&setup.model, &[])).await;
    assert_eq!(setup.server.requests()[0]["cache_control"]["type"], "ephemeral");
    assert_eq!(reply.usage.unwrap().input_tokens, INPUT_TOKENS);
}

#[tokio::test]
async fn progress_update_becomes_words_of_step() {
    let setup = claude();
    setup.server.set_mode(Mode::Script(vec![reading(WORDS)]));
    let turns = [next_turn(&setup, &[]).await];
    assert!(setup.server.requests()[0]["thinking"].is_null());
    assert_eq!(next_turn(&setup, &turns).await.said, WORDS);

    // A model that refuses the setting still gets its cache.
    setup.server.refuse("thinking");
    assert!(next_turn(&setup, &turns).await.call.is_some());
    assert!(setup.server.requests()[2]["cache_control"].is_object());
}

#[test]
fn schema_names_each_parameter() {
    let schema = Tool::propose_fix().parameters;
    let names = &schema["properties"]["actions"]["items"]["properties"]["params"]["properties"];
    for (name, is_listed) in [
        ("replicas", true),
        ("memory_limit", true),
        ("pod", true),
        ("confirm", false),
    ] {
        assert_eq!(names[name].is_object(), is_listed, "{name}");
    }
}

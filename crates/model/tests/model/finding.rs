//! The finding of a run, and the verification of its quotes.

use crate::{
    Setup, facts, resource,
    step::{prompt_about, turn},
};
use opsdeck_api::{finding::ModelFinding, fix::Fix};
use opsdeck_model::{
    Facts,
    step::{CONCLUDE, Call, Step, Turn},
};
use opsdeck_testkit::model::{Mode, Scripted};
use serde_json::{Value, from_value, json};

const LINE: &str = r#"FATAL: role "shop" is unavailable in C:\new, got <nil>"#;

fn search(text: &str, result: impl ToString) -> Turn {
    let call = Call {
        tool: "search_logs".into(),
        arguments: json!({"name": "db", "search": text}),
    };
    let step = Step {
        said: "The disk is on fire.".into(),
        call: Some(call),
    };
    turn(step, &result.to_string())
}

fn conclusion(arguments: Value) -> Mode {
    Mode::Script(vec![Scripted::call("", CONCLUDE, arguments)])
}

fn with_waiting(name: &str) -> Facts {
    let remark = json!({"kind": "log", "source": "The log", "quote": "schema is migrated"});
    let fix = Fix {
        name: name.into(),
        remarks: from_value(json!([remark])).unwrap(),
        effects: from_value(json!([{"kind": "dataLoss", "text": "empties a volume"}])).unwrap(),
        ..Fix::default()
    };
    Facts {
        waiting: Some(fix),
        workloads: vec!["CronJob/export: Healthy".into()],
        incidents: vec!["db is slow".into()],
        ..facts(&["panic: unknown mode"])
    }
}

impl Setup {
    async fn finding(&self, mode: Mode, turns: &[Turn]) -> ModelFinding {
        self.server.set_mode(mode);
        let prompt = prompt_about(&with_waiting("plan-1"), &self.model, turns);
        prompt.finding(&self.model.step(&prompt).await.answer.unwrap()).unwrap()
    }

    async fn quoting(&self, quote: &str, turns: &[Turn]) -> ModelFinding {
        self.finding(conclusion(json!({"cause": "A role.", "quotes": [quote]})), turns)
            .await
    }
}

#[tokio::test]
async fn quote_is_shown_as_its_source() {
    let setup = Setup::start();
    let turns = [search(
        "role",
        json!({"lines": [LINE, "  at main"], "manifest": {"maxmemory": "1mb"}}),
    )];
    let escaped = json!(LINE).to_string();
    for (quote, expected) in [
        (LINE, LINE),
        (&escaped, LINE),
        (&json!(escaped).to_string().replace('<', r"\u003c"), LINE),
        ("…role shop...", r#"role "shop""#),
        ("available in", "unavailable in"),
        ("got <nil>\nat main", "got <nil> at main"),
        ("maxmemory: 1mb", r#""maxmemory":"1mb""#),
    ] {
        let expected = json!([{"text": expected, "full": "", "step": 1, "tool": "search_logs", "subject": "db"}]);
        assert_eq!(json!(setup.quoting(quote, &turns).await.quotes), expected, "{quote}");
    }
    assert_eq!(setup.quoting("unknown mode", &turns).await.quotes[0].step, None);
}

#[tokio::test]
async fn invented_and_echoed_quotes_are_rejected() {
    let setup = Setup::start();
    let turns = [
        search(
            "disk is full",
            json!({"summary": "No line has disk is full.", "search": "disk is full"}),
        ),
        search("lock is held", "Error: lock is held is invalid."),
        search("", json!({"lines": ["peer 192.0.2.7 has left", LINE]})),
    ];
    for quote in [
        "out of memory",
        "FATAL: … got <nil>",
        "disk is full",
        "lock is held",
        "The disk is on fire.",
        "Never repeat a call.",
        "peer 192.0.2.7",
    ] {
        let finding = setup.quoting(quote, &turns).await;
        assert_eq!((finding.quotes, finding.rejected_quotes), (Vec::new(), 1), "{quote}");
        assert_eq!(finding.cause, "A role.");
    }
}

#[tokio::test]
async fn first_screen_loses_no_text() {
    let [cause, lines @ ..] = ["cause", "one", "two", "three", "four"].map(|word| [word; 150].join(" "));
    let mode = conclusion(json!({"cause": cause, "quotes": lines}));
    let finding = Setup::start()
        .finding(mode, &[search("", json!({ "lines": lines }))])
        .await;
    let screen = finding.quotes.iter().map(|quote| &quote.text).chain([&finding.cause]);
    assert_eq!(screen.flat_map(|text| text.split_whitespace()).count(), 80);
    assert!(finding.quotes.iter().map(|quote| &quote.full).eq(&lines[..3]));
    assert_eq!(finding.text, cause);
}

#[tokio::test]
async fn text_is_verified_only_as_conclusion() {
    let setup = Setup::start();
    let plain = setup
        .finding(Mode::Answer("It says \"unknown mode\".".into()), &[])
        .await;
    assert!(plain.quotes.is_empty() && plain.stance.is_none() && plain.cause == plain.text);
    let call = json!({"name": CONCLUDE, "arguments": {"cause": "A mode.", "quotes": ["unknown mode"]}});
    let written = setup.finding(Mode::Answer(format!("```json\n{call}\n```")), &[]).await;
    assert_eq!([&written.cause, &written.quotes[0].text], ["A mode.", "unknown mode"]);
}

#[tokio::test]
async fn object_and_suggestion_are_checked() {
    let setup = Setup::start();
    let blame = |object: &str, action: &str| {
        conclusion(
            json!({"cause": "A lock.", "object": object, "fix": {"target": object, "actions": [{"type": action}]}}),
        )
    };
    let valid = setup.finding(blame("CronJob/export", "SuspendCronJob"), &[]).await;
    assert_eq!(valid.object, Some(resource("CronJob", "shop", "export")));
    assert_eq!(valid.suggestion.unwrap().target, valid.object);
    let invalid = setup.finding(blame("CronJob/expo", "DrainNode"), &[]).await;
    assert_eq!((invalid.object, invalid.suggestion), (None, None));
    assert!(invalid.refused_suggestion.starts_with("DrainNode"));
}

#[tokio::test]
async fn only_a_run_gets_the_surroundings() {
    let (setup, mut known) = (Setup::start(), with_waiting("plan-1"));
    assert_eq!(
        setup.model.question(&known).parts,
        setup.model.question(&facts(&["panic: unknown mode"])).parts
    );
    known.diagnosis.changes.clear();
    let prompt = prompt_about(&known, &setup.model, &[]);
    setup.model.step(&prompt).await.answer.unwrap();
    let sent = setup.server.requests()[0]["messages"][1].to_string();
    for part in [
        "plan-1",
        "schema is migrated",
        "empties a volume",
        "CronJob/export",
        "db is slow",
        "suspect: none",
    ] {
        assert_eq!(sent.matches(part).count(), 1, "{part}: {sent}");
    }
    assert!(prompt.is_restricted());
    assert!(prompt.likely_tokens() < prompt.max_tokens() / 2);
}

#[tokio::test]
async fn reason_with_unknown_stance_is_an_objection() {
    let setup = Setup::start();
    for (word, opposes) in [
        (json!("against"), true),
        (json!(null), true),
        (json!("Supports"), false),
    ] {
        let mode = conclusion(json!({"cause": "A mode.", "waitingFix": word, "waitingFixReason": "Data."}));
        let stance = setup.finding(mode, &[]).await.stance.unwrap();
        assert_eq!((stance.opposes, &*stance.reason), (opposes, "Data."));
    }
}

#[tokio::test]
async fn later_fix_follows_the_frozen_question() {
    let setup = Setup::start();
    let call = json!({"id": "call00000", "type": "function", "function": {"name": "read_logs", "arguments": "{}"}});
    let message = json!({"role": "assistant", "content": "", "reasoning_content": "Hm", "tool_calls": [call]});
    setup.server.set_mode(Mode::Status(
        200,
        json!({"choices": [{"message": message}]}).to_string(),
    ));
    let mut turns = Vec::new();
    for facts in [facts(&[]), with_waiting("plan-0"), with_waiting("plan-0")] {
        let reply = setup.model.step(&prompt_about(&facts, &setup.model, &turns)).await;
        turns.push(turn(reply.answer.unwrap(), "{}"));
    }
    let mode = conclusion(json!({"cause": "A mode.", "quotes": ["is migrated"], "waitingFix": "opposes"}));
    let finding = setup.finding(mode, &turns).await;
    assert_eq!(
        (finding.stance.unwrap().fix, finding.quotes.len()),
        ("plan-1".into(), 1)
    );

    let requests = setup.server.requests();
    let last = requests[3]["messages"].as_array().unwrap();
    assert!(
        requests
            .iter()
            .all(|request| last.starts_with(request["messages"].as_array().unwrap()))
    );
    assert_eq!(
        ["plan-0", "plan-1"].map(|name| json!(last).to_string().matches(name).count()),
        [1, 1]
    );

    let unseen = prompt_about(&facts(&[]), &setup.model, &[]);
    let step = setup.model.step(&unseen).await.answer.unwrap();
    assert_eq!(unseen.finding(&step).unwrap().stance, None);
}

#[tokio::test]
async fn withdrawal_follows_the_frozen_question() {
    let setup = Setup::start();
    let call = json!({"id": "call00000", "type": "function", "function": {"name": "read_logs", "arguments": "{}"}});
    let message = json!({"role": "assistant", "content": "", "reasoning_content": "Hm", "tool_calls": [call]});
    let body = json!({"choices": [{"message": message}]});
    setup.server.set_mode(Mode::Status(200, body.to_string()));
    let mut turns = Vec::new();
    for facts in [with_waiting("plan-0"), facts(&[])] {
        let reply = setup.model.step(&prompt_about(&facts, &setup.model, &turns)).await;
        turns.push(turn(reply.answer.unwrap(), "{}"));
    }
    let news = "This replaces what you were told about a waiting fix.\nThe waiting fix: none";
    assert_eq!(
        setup.server.requests()[1]["messages"][4],
        json!({"role": "user", "content": news})
    );
}

//! The tokens of a model's response.

use opsdeck_code_fixes::relay::Meter;
use serde_json::{Value, json};

fn stream(events: &[Value], end_of_line: &str) -> String {
    let event = |data| format!("event: any\ndata: {data}\n\n").replace('\n', end_of_line);
    events.iter().map(event).collect::<String>() + "data: [DONE]\n\n"
}

/// Checks the count for each place at which the response can be split, and for single bytes.
#[track_caller]
fn assert_count(is_stream: bool, response: &str, expected: Option<u64>) {
    let bytes = response.as_bytes();
    let halves = (0..bytes.len()).map(|at| vec![&bytes[..at], &bytes[at..]]);
    for chunks in halves.chain([bytes.chunks(1).collect()]) {
        let mut meter = Meter::new(is_stream);
        chunks.iter().for_each(|chunk| meter.add(chunk));
        assert_eq!(meter.finish(), expected, "{response}");
    }
}

#[test]
fn streams_are_counted_however_split() {
    let chat = [
        json!({"choices": [{"delta": {"content": "é\ndata: {\"usage\":{}}"}}], "usage": null}),
        json!({"usage": {"prompt_tokens": 300, "completion_tokens": 7, "prompt_tokens_details": {"cached_tokens": 200}}}),
    ];
    let usage = json!({"input_tokens": 300, "output_tokens": 7, "input_tokens_details": {"cached_tokens": 200}});
    let responses = [
        json!({"response": {"usage": null}}),
        json!({"response": {"usage": usage}}),
    ];
    let usage = json!({
        "input_tokens": 60, "cache_creation_input_tokens": 40, "cache_read_input_tokens": 200, "output_tokens": 1,
    });
    let messages = [
        json!({"message": {"usage": usage}}),
        json!({"usage": {"output_tokens": 7}}),
    ];
    for events in [chat, responses, messages] {
        for end_of_line in ["\n", "\r\n"] {
            assert_count(true, &stream(&events, end_of_line), Some(100 + 200 / 10 + 7));
        }
        assert_count(true, &stream(&events[..1], "\n"), None);
    }
}

#[test]
fn whole_responses_are_counted() {
    for (usage, expected) in [
        (json!({"input_tokens": 100, "output_tokens": 7}), Some(107)),
        (
            json!({"prompt_tokens": 100, "completion_tokens": 7, "total_tokens": 150}),
            Some(150),
        ),
        // Some gateways send the names of two APIs.
        (
            json!({"prompt_tokens": 100, "completion_tokens": 7, "input_tokens": 0, "output_tokens": 0}),
            Some(107),
        ),
        (json!({"input_tokens": u64::MAX, "output_tokens": 7}), Some(u64::MAX)),
        (json!({"input_tokens": 100}), None),
        (json!("many"), None),
    ] {
        assert_count(false, &format!("{:#}", json!({"usage": usage})), expected);
    }
}

#[test]
fn long_event_does_not_hide_the_next() {
    let usage = json!({"usage": {"input_tokens": 100, "output_tokens": 7}});
    let mut meter = Meter::new(true);
    meter.add(stream(&[json!("a".repeat(2 << 20)), usage], "\n").as_bytes());
    assert_eq!(meter.finish(), Some(107));
}

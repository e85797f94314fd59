//! Incoming webhooks and the methods `chat.*`: <https://docs.slack.dev>.

use super::{Handled, Received, Reply, SECRET, Server, is_list, is_text, require};
use serde_json::{Value, json};
use std::time::Duration;

pub(super) const CHANNEL: &str = "#incidents";
pub(super) const CHANNEL_ID: &str = "C0123456789";

#[derive(Clone, Debug)]
pub struct SlackMessage {
    pub ts: String,
    /// The `ts` of the message to which this one replies.
    pub thread: Option<String>,
    /// The body of the request that has posted or last updated the message.
    pub content: Value,
}

pub(super) fn webhook(server: &Server, request: &Received) -> Handled {
    require(request.path == server.vendor.path(), 404, "no_service")?;
    limit_rate(server, request, 1, Duration::from_secs(1), "rate_limited")?;
    validate(&request.json).map_err(|error| Reply::new(400, error))?;
    Ok(Reply::new(200, "ok"))
}

pub(super) fn api(server: &mut Server, request: &Received) -> Handled {
    let failure = |error: &str| json!({"ok": false, "error": error});
    let check = |condition: bool, error: &str| require(condition, 200, failure(error));
    let body = &request.json;
    let token = request.header("authorization").strip_prefix("Bearer ");
    check(token == Some(SECRET), "invalid_auth")?;
    validate(body).map_err(|error| Reply::new(200, failure(error)))?;
    let ts = match request.path.as_str() {
        "/api/chat.postMessage" => {
            limit_rate(server, request, 1, Duration::from_secs(1), failure("ratelimited"))?;
            let is_known = body["channel"] == CHANNEL || body["channel"] == CHANNEL_ID;
            check(is_known, "channel_not_found")?;
            let ts = format!("1700000000.{:06}", server.requests.len());
            server.messages.push(SlackMessage {
                ts: ts.clone(),
                thread: body["thread_ts"].as_str().map(Into::into),
                content: body.clone(),
            });
            ts
        }
        "/api/chat.postEphemeral" => {
            check(body["channel"] == CHANNEL_ID, "channel_not_found")?;
            check(is_text(&body["user"], 32), "user_not_in_channel")?;
            return Ok(Reply::new(200, json!({"ok": true, "message_ts": "1700000000.000000"})));
        }
        "/api/chat.update" => {
            limit_rate(server, request, 50, Duration::from_secs(60), failure("ratelimited"))?;
            // This method does not take the name of a channel.
            check(body["channel"] == CHANNEL_ID, "channel_not_found")?;
            let message = server.messages.iter_mut().find(|message| body["ts"] == message.ts);
            let message = message.ok_or_else(|| Reply::new(200, failure("message_not_found")))?;
            message.content = body.clone();
            message.ts.clone()
        }
        _ => return Err(Reply::new(200, failure("unknown_method"))),
    };
    Ok(Reply::new(200, json!({"ok": true, "channel": CHANNEL_ID, "ts": ts})))
}

fn limit_rate(
    server: &Server,
    request: &Received,
    max: usize,
    window: Duration,
    body: impl ToString,
) -> Result<(), Reply> {
    require(!server.is_rate_limited(request, max, window), 429, body).map_err(|reply| Reply {
        headers: vec![("retry-after", window.as_secs().to_string())],
        ..reply
    })
}

fn validate(message: &Value) -> Result<(), &'static str> {
    let blocks = &message["blocks"];
    if !is_text(&message["text"], usize::MAX) {
        Err("no_text")
    } else if !is_text(&message["text"], 4000) {
        Err("msg_too_long")
    } else if !blocks.is_null() && !is_list(blocks, 50, is_block) {
        Err("invalid_blocks")
    } else {
        Ok(())
    }
}

fn is_block(block: &Value) -> bool {
    let (text, fields) = (&block["text"], &block["fields"]);
    match block["type"].as_str() {
        Some("header") => text["type"] == "plain_text" && is_text_object(text, 150),
        Some("section") if fields.is_null() => is_text_object(text, 3000),
        Some("section") => {
            is_list(fields, 10, |field| is_text_object(field, 2000)) && (text.is_null() || is_text_object(text, 3000))
        }
        Some("context") => is_list(&block["elements"], 10, |element| is_text_object(element, 3000)),
        Some("actions") => is_list(&block["elements"], 25, is_button),
        Some("rich_text") => is_list(&block["elements"], usize::MAX, |code| {
            let is_part = |part: &Value| part["type"] == "text" && is_text(&part["text"], 3000);
            code["type"] == "rich_text_preformatted" && is_list(&code["elements"], usize::MAX, is_part)
        }),
        Some("divider") => true,
        _ => false,
    }
}

fn is_button(button: &Value) -> bool {
    button["type"] == "button"
        && button["text"]["type"] == "plain_text"
        && is_text_object(&button["text"], 75)
        && is_text(&button["action_id"], 255)
        && is_text(&button["value"], 2000)
        && matches!(button["style"].as_str(), None | Some("primary" | "danger"))
}

fn is_text_object(object: &Value, max: usize) -> bool {
    let foreign_member = match object["type"].as_str() {
        Some("plain_text") => "verbatim",
        Some("mrkdwn") => "emoji",
        _ => return false,
    };
    object[foreign_member].is_null() && is_text(&object["text"], max)
}

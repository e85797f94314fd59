//! The webhook of a Teams workflow, which takes Adaptive Cards: <https://adaptivecards.io>.

use super::{Handled, Received, Reply, Server, is_list, is_text, require};
use serde_json::{Value, json};
use std::time::Duration;

const MAX_BYTES: usize = 28_000;

/// A real workflow answers 202 to an invalid card and then posts nothing. The stand-in answers 400,
/// so that a test notices.
pub(super) fn workflow(server: &Server, request: &Received) -> Handled {
    let check = |condition, status, code: &str| require(condition, status, json!({"error": {"code": code}}));
    check(request.path == server.vendor.path(), 401, "AuthorizationFailed")?;
    let is_limited = server.is_rate_limited(request, 4, Duration::from_secs(1));
    check(!is_limited, 429, "TooManyRequests")?;
    // Teams measures a message in UTF-16.
    let size = request.body.len().max(2 * request.body.encode_utf16().count());
    check(size <= MAX_BYTES, 413, "RequestEntityTooLarge")?;
    let is_valid = request.json["type"] == "message" && is_list(&request.json["attachments"], 10, is_card);
    check(is_valid, 400, "InvalidRequestContent")?;
    Ok(Reply::new(202, ""))
}

fn is_card(attachment: &Value) -> bool {
    let card = &attachment["content"];
    attachment["contentType"] == "application/vnd.microsoft.card.adaptive"
        && card["type"] == "AdaptiveCard"
        && matches!(card["version"].as_str(), Some("1.2" | "1.3" | "1.4" | "1.5"))
        && is_list(&card["body"], usize::MAX, is_element)
        && (card["actions"].is_null() || is_list(&card["actions"], 6, is_link))
}

fn is_element(element: &Value) -> bool {
    match element["type"].as_str() {
        Some("TextBlock") => is_text(&element["text"], MAX_BYTES),
        Some("RichTextBlock") => is_list(&element["inlines"], usize::MAX, |run| {
            let action = &run["selectAction"];
            run["type"] == "TextRun" && is_text(&run["text"], MAX_BYTES) && (action.is_null() || is_link(action))
        }),
        _ => false,
    }
}

fn is_link(action: &Value) -> bool {
    action["type"] == "Action.OpenUrl" && action["url"].as_str().is_some_and(|url| url.starts_with("http"))
}

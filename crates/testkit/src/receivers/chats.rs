//! The chats that take a webhook with a template.

use super::{Handled, Received, Reply, is_list, is_text, require};
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Chat {
    /// <https://discord.com/developers/docs/resources/webhook#execute-webhook>
    Discord,
    /// <https://core.telegram.org/bots/api#sendmessage>
    Telegram,
    /// <https://developers.mattermost.com/integrate/webhooks/incoming/>
    Mattermost,
    /// <https://developers.google.com/workspace/chat/format-messages>
    GoogleChat,
}

impl Chat {
    pub(super) fn handle(self, request: &Received) -> Handled {
        let body = &request.json;
        let (is_valid, status) = match self {
            Self::Discord => (is_discord_message(body), 204),
            Self::Telegram => (is_telegram_message(body), 200),
            // Mattermost splits a longer text into several posts.
            Self::Mattermost => (is_text(&body["text"], 16_383), 200),
            Self::GoogleChat => (is_text(&body["text"], 4096) && request.body.len() <= 32_000, 200),
        };
        require(is_valid, 400, json!({"message": "invalid message"}))?;
        Ok(Reply::new(status, ""))
    }

    /// Returns whether the chat would notify a person or a group because of a message.
    pub fn has_mention(self, body: &Value) -> bool {
        let text = body["text"].as_str().unwrap_or_default();
        let has_name = |text: &str| text.split('@').skip(1).any(|it| it.starts_with(char::is_alphanumeric));
        match self {
            // Only `content` notifies.
            Self::Discord => {
                let content = body["content"].as_str().unwrap_or_default();
                let is_mention = ["@everyone", "@here", "<@"].iter().any(|it| content.contains(it));
                is_mention && body["allowed_mentions"]["parse"] != json!([])
            }
            Self::Telegram => has_name(text) || (body["parse_mode"].is_string() && text.contains("\"tg://user")),
            // Slack's forms are replaced first. Then Markdown is parsed, with escapes and entities.
            Self::Mattermost => {
                let parsed = text.replace("\\&", "and").replace("&#64;", "@").replace('\\', "");
                ["<!channel>", "<!here>", "<!all>"].iter().any(|it| text.contains(it)) || has_name(&parsed)
            }
            Self::GoogleChat => text.contains("<users/"),
        }
    }
}

fn is_discord_message(body: &Value) -> bool {
    let is_optional_text = |value: &Value, max| value.is_null() || is_text(value, max);
    let is_embed = |embed: &Value| {
        let (title, description) = (&embed["title"], &embed["description"]);
        is_optional_text(title, 256) && is_text(description, 4096)
    };
    let embeds = body["embeds"].as_array().into_iter().flatten();
    let texts = embeds.flat_map(|embed| [&embed["title"], &embed["description"]]);
    let length: usize = texts
        .filter_map(Value::as_str)
        .map(|it| it.encode_utf16().count())
        .sum();
    let has_valid_embeds = is_list(&body["embeds"], 10, is_embed) && length <= 6000;
    if body["embeds"].is_null() {
        return is_text(&body["content"], 2000);
    }
    has_valid_embeds && is_optional_text(&body["content"], 2000)
}

/// The limit applies after the entities are parsed, so this stand-in is stricter.
fn is_telegram_message(body: &Value) -> bool {
    let has_chat = body["chat_id"].is_i64() || is_text(&body["chat_id"], 64);
    let text = body["text"].as_str().unwrap_or_default();
    let is_parsed = match body["parse_mode"].as_str() {
        None => true,
        Some("HTML") => is_telegram_html(text),
        Some(_) => false,
    };
    has_chat && is_parsed && is_text(&body["text"], 4096)
}

fn is_telegram_html(text: &str) -> bool {
    let is_entity = |rest: &str| {
        ["amp;", "lt;", "gt;", "quot;", "#39;"]
            .iter()
            .any(|it| rest.starts_with(it))
    };
    let is_tag = |rest: &str| ["b>", "/b>", "pre>", "/pre>"].iter().any(|it| rest.starts_with(it));
    text.split('&').skip(1).all(is_entity)
        && text.split('<').skip(1).all(is_tag)
        && text.matches('<').count() == 2 * text.matches("</").count()
}

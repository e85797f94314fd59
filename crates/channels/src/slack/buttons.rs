//! The buttons of a message, and the clicks on them:
//! <https://docs.slack.dev/reference/interaction-payloads/block_actions-payload>.

use super::blocks::section;
use jiff::Timestamp;
use opsdeck_domain::notifications::texts::{
    briefing::Briefing,
    replies::{ButtonTarget, Buttons},
};
use serde_json::{Value, json};

const DIFF_BLOCK: &str = "diff";

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Button {
    Acknowledge,
    Approve,
    Reject,
}

/// Slack vouches for the user. The rest is a claim of whoever has the token of the bot.
#[derive(Clone, Debug)]
pub struct Click {
    pub user: String,
    /// The workspace of the user. In a shared channel, it can differ from that of the app.
    pub workspace: String,
    pub button: Button,
    pub target: ButtonTarget,
    pub at: Timestamp,
    /// The diff in the message. Empty if there is none.
    pub diff: String,
    pub(super) channel: String,
    pub(super) message_ts: String,
}

impl Button {
    fn label(self) -> &'static str {
        match self {
            Self::Acknowledge => "Acknowledge",
            Self::Approve => "Approve",
            Self::Reject => "Reject",
        }
    }

    fn element(self, target: &ButtonTarget) -> Value {
        let mut element = json!({
            "type": "button",
            "action_id": self.label().to_lowercase(),
            "text": {"type": "plain_text", "text": self.label()},
            "value": json!(target).to_string(),
        });
        match self {
            Self::Acknowledge => {}
            Self::Approve => element["style"] = json!("primary"),
            Self::Reject => element["style"] = json!("danger"),
        }
        element
    }
}

impl Click {
    /// Returns None for other interactions.
    pub(super) fn parse(payload: &Value) -> Option<Self> {
        let text = |pointer: &str| Some(payload.pointer(pointer)?.as_str()?.to_owned());
        // The label decides, because the user cannot see the id of a button.
        let label = text("/actions/0/text/text").filter(|_| payload["type"] == "block_actions")?;
        let mut buttons = [Button::Acknowledge, Button::Approve, Button::Reject].into_iter();
        let seconds = text("/actions/0/action_ts")?.split('.').next()?.parse().ok()?;
        let diff = items(&payload["message"]["blocks"]).filter(|block| block["block_id"] == DIFF_BLOCK);
        let parts = diff.flat_map(|block| items(&block["elements"][0]["elements"]));
        Some(Self {
            user: text("/user/id")?,
            workspace: text("/user/team_id").unwrap_or_default(),
            button: buttons.find(|button| button.label() == label)?,
            target: serde_json::from_str(&text("/actions/0/value")?).ok()?,
            at: Timestamp::from_second(seconds).ok()?,
            diff: parts
                .filter_map(|part| part["text"].as_str().or(part["url"].as_str()))
                .collect(),
            channel: text("/channel/id")?,
            message_ts: text("/message/ts")?,
        })
    }
}

/// Returns the diff and the buttons. No other text of a message can look like a block of code.
pub(super) fn blocks(buttons: &Buttons, briefing: &Briefing) -> Vec<Value> {
    let mut blocks = Vec::new();
    let mut elements = Vec::from_iter(
        buttons
            .acknowledge
            .iter()
            .map(|issue| Button::Acknowledge.element(issue)),
    );
    match &buttons.vote {
        Some(Ok(fix)) => {
            // Slack interprets nothing in a text element of rich text.
            let code = json!({"type": "rich_text_preformatted", "elements": [{"type": "text", "text": fix.diff}]});
            blocks.extend(section(&fix.notes));
            blocks.push(json!({"type": "rich_text", "block_id": DIFF_BLOCK, "elements": [code]}));
            blocks.extend(briefing_blocks(briefing));
            elements.extend([Button::Approve, Button::Reject].map(|button| button.element(&fix.target)));
        }
        Some(Err(reason)) => blocks.extend(section(&reason.to_string())),
        None => {}
    }
    if !elements.is_empty() {
        blocks.push(json!({"type": "actions", "elements": elements}));
    }
    blocks
}

fn briefing_blocks(Briefing { remarks, effects }: &Briefing) -> Vec<Value> {
    let mut blocks = Vec::new();
    if !remarks.is_empty() {
        blocks.push(json!({"type": "header", "text": {"type": "plain_text", "text": "Read first", "emoji": false}}));
        blocks.extend(remarks.iter().filter_map(|remark| section(remark)));
    }
    let sentences: Vec<_> = effects
        .iter()
        .map(|effect| format!("Impact of the fix: {effect}"))
        .collect();
    blocks.extend(section(&sentences.join("\n")));
    blocks
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

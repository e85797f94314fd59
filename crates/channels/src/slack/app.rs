//! The Slack app of an installation, whose messages have buttons.

use super::{API_URL, POST, Slack, blocks, buttons::Click};
use crate::{Channel, InvalidSettings, Vendor, content::Content, endpoint::Endpoint, settings::Settings};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_outgoing::Client;
use opsdeck_resources::StringMap;
use serde_json::json;
use std::{io::ErrorKind, path::PathBuf, sync::Arc};
use tokio::sync::watch;

const POST_EPHEMERAL: &str = "/chat.postEphemeral";

/// A directory with one file for each setting. Each use reads the files, so that a rotated token
/// needs no restart.
#[derive(Clone, Debug)]
pub struct SlackApp {
    pub directory: PathBuf,
    pub(super) connection_error: watch::Sender<Option<String>>,
}

impl SlackApp {
    pub fn open(directory: PathBuf) -> Result<Self, InvalidSettings> {
        let connection_error = watch::Sender::new(None);
        let app = Self {
            directory,
            connection_error,
        };
        app.bot()?;
        app.socket_api()?;
        Ok(app)
    }

    pub fn channel(&self) -> Result<Channel, InvalidSettings> {
        Ok(Channel {
            vendor: Arc::new(Vendor::Slack(self.bot()?)),
            groups_pages: false,
            has_own_prefix: false,
            hash: String::new(),
        })
    }

    /// Returns whether a channel posts as this app, so that clicks on its buttons arrive here.
    pub fn is_sender_of(&self, channel: &Channel) -> bool {
        matches!(&*channel.vendor, Vendor::Slack(other) if self.bot().is_ok_and(|own| own.endpoint.is_same(&other.endpoint)))
    }

    /// Tells why this replica receives no clicks.
    pub fn warning(&self) -> Option<Phrase> {
        let error = self.connection_error.borrow().clone()?;
        Some(phrase!("The buttons in Slack do not work: {error}."))
    }

    /// Sends a text that only the user of a click sees.
    pub async fn answer(&self, client: &Client, click: &Click, text: &str) {
        self.post(client, click, POST_EPHEMERAL, ("user", &click.user), text)
            .await;
    }

    /// Adds a text to the thread of the clicked message.
    pub async fn reply_in_thread(&self, client: &Client, click: &Click, text: &str) {
        self.post(client, click, POST, ("thread_ts", &click.message_ts), text)
            .await;
    }

    async fn post(&self, client: &Client, click: &Click, method: &str, (key, value): (&str, &str), text: &str) {
        let mut body = blocks::reply(&Content {
            title: text.to_owned(),
            ..Content::default()
        });
        (body["channel"], body[key]) = (json!(click.channel), json!(value));
        let error = match self.bot() {
            Ok(bot) => match bot.call_api(client, method, &body, Timestamp::now()).await {
                outcome if outcome.is_accepted() => return,
                outcome => outcome.answer,
            },
            Err(invalid) => invalid.0,
        };
        tracing::warn!(error = error.as_str(), "answer to a click in Slack not delivered");
    }

    /// Returns the Web API with the token that opens connections.
    pub(super) fn socket_api(&self) -> Result<Endpoint, InvalidSettings> {
        let settings = self.read(&["app_token"])?;
        let mut endpoint = Endpoint::api(Settings(&settings), API_URL, POST)?;
        endpoint.authorize("app_token", "Bearer", Settings(&settings).required("app_token")?)?;
        Ok(endpoint)
    }

    fn bot(&self) -> Result<Slack, InvalidSettings> {
        Slack::new(Settings(&self.read(&["bot_token", "channel"])?))
    }

    fn read(&self, required: &[&str]) -> Result<StringMap, InvalidSettings> {
        let read = |key: &&str| {
            let path = self.directory.join(key);
            let problem = match opsdeck_settings::read_text(&path) {
                Ok(text) if !text.trim().is_empty() => return Some(Ok(((*key).to_owned(), text))),
                Ok(_) => "the file is empty".into(),
                Err(error) if error.kind() == ErrorKind::NotFound && !required.contains(key) => return None,
                Err(error) => Phrase::verbatim(error),
            };
            Some(Err(InvalidSettings(phrase!(
                "cannot read {}: {problem}",
                path.display()
            ))))
        };
        required.iter().chain(&["base_url"]).filter_map(read).collect()
    }
}

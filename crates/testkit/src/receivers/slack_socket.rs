//! Socket Mode: <https://docs.slack.dev/apis/events-api/using-socket-mode>.

use super::{Handled, Received, Receiver, Reply, Server, SlackMessage, require, slack::CHANNEL_ID};
use crate::wait::wait_until;
use futures_util::{SinkExt as _, StreamExt as _};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::{
    error::Error,
    fs,
    path::Path,
    sync::{Arc, Mutex},
};
use tokio::{net::TcpListener, sync::mpsc};
use tokio_tungstenite::{accept_async, tungstenite::Message};

const MAX_CONNECTIONS: usize = 10;
const LINK: &str = "/link/?ticket=1234-5678&app_id=A1";

#[derive(Debug, Default)]
pub(super) struct Sockets {
    app_token: String,
    connections: Vec<mpsc::UnboundedSender<Value>>,
    envelopes: usize,
    /// The ids of the envelopes that the app has confirmed.
    confirmed: Arc<Mutex<Vec<Value>>>,
}

/// Answers `apps.connections.open` with a URL that works once.
pub(super) fn open(server: &mut Server, request: &Received) -> Handled {
    let sockets = &mut server.sockets;
    let check = |condition, error: &str| require(condition, 200, json!({"ok": false, "error": error}));
    let token = request.header("authorization").strip_prefix("Bearer ");
    check(token == Some(&sockets.app_token), "invalid_auth")?;
    sockets.connections.retain(|connection| !connection.is_closed());
    check(sockets.connections.len() < MAX_CONNECTIONS, "too_many_websockets")?;
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let url = format!("ws://{}{LINK}", listener.local_addr().unwrap());
    let (sender, frames) = mpsc::unbounded_channel();
    sender
        .send(json!({"type": "hello", "connection_info": {"app_id": "A1"}}))
        .unwrap();
    sockets.connections.push(sender);
    tokio::spawn(serve(
        TcpListener::from_std(listener).unwrap(),
        frames,
        sockets.confirmed.clone(),
    ));
    Ok(Reply::new(200, json!({"ok": true, "url": url})))
}

async fn serve(
    listener: TcpListener,
    mut frames: mpsc::UnboundedReceiver<Value>,
    confirmed: Arc<Mutex<Vec<Value>>>,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let (stream, mut start) = (listener.accept().await?.0, [0; 64]);
    stream.peek(&mut start).await?;
    assert!(
        start.starts_with(format!("GET {LINK} ").as_bytes()),
        "the ticket is missing"
    );
    let mut socket = accept_async(stream).await?;
    loop {
        tokio::select! {
            frame = frames.recv() => socket.send(Message::text(frame.ok_or("cut")?.to_string())).await?,
            message = socket.next() => if let Message::Text(text) = message.ok_or("closed")?? {
                confirmed.lock().unwrap().push(serde_json::from_str::<Value>(&text)?["envelope_id"].take());
            },
        }
    }
}

impl Receiver {
    /// Writes the files of `--slack-app-dir`, and revokes the earlier app token.
    pub fn install_app(&self, directory: &Path, app_token: &str, users: &str) {
        self.server().sockets.app_token = app_token.into();
        let mut files = self.settings();
        files.extend([
            ("app_token".into(), app_token.into()),
            ("users.yaml".into(), users.into()),
        ]);
        for (name, text) in files {
            fs::write(directory.join("new"), text + "\n").unwrap();
            fs::rename(directory.join("new"), directory.join(name)).unwrap();
        }
    }

    /// Ends all connections, with a frame `disconnect` if there is a reason.
    pub fn disconnect(&self, reason: Option<&str>) {
        for connection in self.server().sockets.connections.drain(..) {
            if let Some(reason) = reason {
                connection.send(json!({"type": "disconnect", "reason": reason})).ok();
            }
        }
    }

    /// Waits for a message outside of threads whose JSON has all of these texts.
    pub async fn message_with(&self, parts: &[&str]) -> SlackMessage {
        let has_all = |message: &SlackMessage| {
            message.thread.is_none() && parts.iter().all(|part| message.content.to_string().contains(part))
        };
        let mut found = None;
        wait_until(&format!("a message with {parts:?}"), async || {
            found = self.messages().into_iter().find(has_all);
            found.is_some()
        })
        .await;
        found.unwrap()
    }

    /// Sends a click to the next connection, and returns the private answer to its user.
    pub async fn deliver(&self, payload: &Value) -> String {
        let answers = || {
            let mut requests = self.accepted();
            requests.retain(|it| it.path.ends_with("postEphemeral") && it.json["user"] == payload["user"]["id"]);
            requests
        };
        let earlier = answers().len();
        self.send_click(payload).await;
        wait_until("the user has an answer", async || answers().len() > earlier).await;
        answers()[earlier].json["text"].as_str().unwrap().to_owned()
    }

    /// Sends a click to the next connection, and waits for its confirmation.
    pub async fn send_click(&self, payload: &Value) {
        let mut id = Value::Null;
        wait_until("the app is connected", async || {
            let sockets = &mut self.server().sockets;
            sockets.envelopes += 1;
            id = json!(format!("envelope-{}", sockets.envelopes));
            let frame = json!({"type": "interactive", "envelope_id": id, "payload": payload});
            let next = sockets.connections.iter().cycle().nth(sockets.envelopes);
            next.is_some_and(|connection| connection.send(frame).is_ok())
        })
        .await;
        let confirmed = self.server().sockets.confirmed.clone();
        wait_until("the envelope is confirmed", async || {
            confirmed.lock().unwrap().contains(&id)
        })
        .await;
    }
}

impl SlackMessage {
    pub fn labels(&self) -> Vec<&str> {
        self.buttons()
            .map(|button| button["text"]["text"].as_str().unwrap())
            .collect()
    }

    /// Returns the payload of a click by a user of the app's workspace, `T1`.
    pub fn click(&self, user: &str, label: &str) -> Value {
        let mut action = self
            .buttons()
            .find(|button| button["text"]["text"] == label)
            .unwrap()
            .clone();
        action["action_ts"] = json!(format!("{}.000100", Timestamp::now().as_second()));
        json!({
            "type": "block_actions",
            "api_app_id": "A1",
            "team": {"id": "T1", "domain": "example"},
            "user": {"id": user, "username": "admin", "team_id": "T1"},
            "channel": {"id": CHANNEL_ID, "name": "incidents"},
            "container": {"type": "message", "message_ts": self.ts, "channel_id": CHANNEL_ID},
            "message": {"type": "message", "ts": self.ts, "blocks": self.content["blocks"]},
            "actions": [action],
        })
    }

    fn buttons(&self) -> impl Iterator<Item = &Value> {
        let blocks = self.content["blocks"].as_array().unwrap().iter();
        let actions = blocks.filter(|block| block["type"] == "actions");
        actions.flat_map(|block| block["elements"].as_array().unwrap())
    }
}

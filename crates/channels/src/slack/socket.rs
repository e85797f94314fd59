//! Receives clicks through Socket Mode: <https://docs.slack.dev/apis/events-api/using-socket-mode>.

use super::{app::SlackApp, buttons::Click};
use crate::{
    Verdict,
    endpoint::{Endpoint, LIMITS},
    response,
};
use futures_util::{SinkExt as _, StreamExt as _};
use http::Method;
use jiff::Timestamp;
use opsdeck_outgoing::{Client, Connection};
use serde_json::{Value, json};
use std::{error::Error, time::Duration};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep_until, timeout},
};
use tokio_tungstenite::{
    WebSocketStream, client_async_with_config,
    tungstenite::{Message, protocol::WebSocketConfig},
};

const OPEN: &str = "/apps.connections.open";
/// After this time without a frame, Slack gets a ping, and the same time to respond.
const IDLE_TIME: Duration = Duration::from_secs(10);
/// The times between the starts of two connections.
const MIN_CONNECT_INTERVAL: Duration = Duration::from_secs(1);
const MAX_CONNECT_INTERVAL: Duration = Duration::from_secs(60);

type Socket = WebSocketStream<Connection>;
type Failure = Box<dyn Error + Send + Sync>;

impl SlackApp {
    /// Keeps one connection open, and never returns. Slack sends each click to one of the
    /// connections of an app, so every replica listens.
    pub async fn listen(&self, client: &Client, clicks: mpsc::Sender<Click>) {
        let mut interval = MIN_CONNECT_INTERVAL;
        loop {
            let started = Instant::now();
            if let Err(error) = self.run_connection(client, &clicks, &mut interval).await {
                tracing::warn!(%error, "no connection to Slack");
                self.connection_error.send_replace(Some(error.to_string()));
            }
            sleep_until(started + interval).await;
            interval = MAX_CONNECT_INTERVAL.min(interval * 2);
        }
    }

    /// Returns Ok if Slack asks for a new connection, or the token has changed. Sets `interval`
    /// after a success or a rate limit.
    async fn run_connection(
        &self,
        client: &Client,
        clicks: &mpsc::Sender<Click>,
        interval: &mut Duration,
    ) -> Result<(), Failure> {
        let api = self.socket_api()?;
        let url = request_url(&api, client, interval).await?;
        let socket = timeout(LIMITS.timeout, connect(client, &url)).await;
        let mut socket = socket.map_err(|_| "the WebSocket did not open in time")??;
        while self.socket_api()?.is_same(&api) {
            let frame = next_frame(&mut socket).await?;
            match frame["type"].as_str() {
                Some("hello") => {
                    tracing::info!("connected to Slack");
                    self.connection_error.send_replace(None);
                    *interval = MIN_CONNECT_INTERVAL;
                }
                Some("disconnect") if frame["reason"] == "link_disabled" => {
                    return Err("Socket Mode is off. Turn it on in the settings of the app".into());
                }
                Some("disconnect") => break,
                _ => {}
            }
            // Without a confirmation, Slack tells the user that the click has failed.
            let is_dropped = Click::parse(&frame["payload"]).is_some_and(|click| clicks.try_send(click).is_err());
            if let Some(id) = frame["envelope_id"].as_str().filter(|_| !is_dropped) {
                send(&mut socket, Message::text(json!({"envelope_id": id}).to_string())).await?;
            }
        }
        let _ = send(&mut socket, Message::Close(None)).await;
        Ok(())
    }
}

/// Returns the URL for one connection. It is a credential.
async fn request_url(api: &Endpoint, client: &Client, interval: &mut Duration) -> Result<String, Failure> {
    let request = api.request(Method::POST, OPEN, &json!({}));
    let is_plain = request.uri().scheme_str() == Some("http");
    let response = client.send(request, LIMITS).await?;
    let outcome = response::judge(&response, api, "app_token", Timestamp::now());
    if let Verdict::Retry { after: Some(after) } = outcome.verdict {
        *interval += after;
    }
    let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    match body["url"].as_str() {
        Some(url) if url.starts_with("wss://") || (is_plain && url.starts_with("ws://")) => Ok(url.to_owned()),
        Some(_) => Err("the URL of the WebSocket has no TLS. Check base_url".into()),
        None if outcome.is_accepted() => {
            let error = api.secrets.redact(body["error"].as_str().unwrap_or("no URL"));
            Err(format!("{error}. Check app_token, which needs the scope connections:write").into())
        }
        None => Err(outcome.answer.as_str().into()),
    }
}

async fn connect(client: &Client, url: &str) -> Result<Socket, Failure> {
    let stream = client
        .connect_for_upgrade(url.replacen("ws", "http", 1).parse()?)
        .await?;
    let limit = Some(LIMITS.max_response_bytes);
    let config = WebSocketConfig::default().max_message_size(limit).max_frame_size(limit);
    Ok(client_async_with_config(url, stream, Some(config)).await?.0)
}

/// Returns null for a frame without JSON, such as a ping, which the library answers.
async fn next_frame(socket: &mut Socket) -> Result<Value, Failure> {
    let mut frame = timeout(IDLE_TIME, socket.next()).await;
    if frame.is_err() {
        send(socket, Message::Ping(Default::default())).await?;
        frame = timeout(IDLE_TIME, socket.next()).await;
    }
    match frame.map_err(|_| "Slack does not respond")?.transpose()? {
        Some(Message::Text(text)) => Ok(serde_json::from_str(&text).unwrap_or_default()),
        Some(Message::Close(_)) | None => Err("Slack has closed the connection".into()),
        Some(_) => Ok(Value::Null),
    }
}

async fn send(socket: &mut Socket, message: Message) -> Result<(), Failure> {
    Ok(timeout(IDLE_TIME, socket.send(message)).await??)
}

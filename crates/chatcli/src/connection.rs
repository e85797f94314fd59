//! The calls on one HTTP/2 connection.

use crate::{
    Bearer, Error, Target,
    messages::{
        AgenticStepRequest, AgenticStepResponse, AnalyzeIssueRequest, AnalyzeIssueResponse, GetAlertsResponse,
        HealthResponse, ServerInfo, StreamAlertsRequest, StreamAlertsResponse, SuggestedAction, WatcherAlert,
    },
    target::Token,
    tls,
};
use futures_util::future::BoxFuture;
use http::{Uri, uri::PathAndQuery};
use hyper::{
    body::Incoming,
    client::conn::http2::{Builder, SendRequest},
};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use jiff::Timestamp;
use opsdeck_macros::OpaqueDebug;
use prost::Message;
use std::{
    task::{Context, Poll},
    time::Duration,
};
use tonic::{Code, Request, Streaming, body::Body, client::Grpc};
use tonic_prost::ProstCodec;

const HEALTH: &str = "/chatcli.v1.ChatCLIService/Health";
const GET_SERVER_INFO: &str = "/chatcli.v1.ChatCLIService/GetServerInfo";
const GET_ALERTS: &str = "/chatcli.v1.ChatCLIService/GetAlerts";
const STREAM_ALERTS: &str = "/chatcli.v1.ChatCLIService/StreamAlerts";
const ANALYZE_ISSUE: &str = "/chatcli.v1.ChatCLIService/AnalyzeIssue";
const AGENTIC_STEP: &str = "/chatcli.v1.ChatCLIService/AgenticStep";

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
const GET_ALERTS_TIMEOUT: Duration = Duration::from_secs(10);
const ANALYSIS_TIMEOUT: Duration = Duration::from_secs(120);
/// The server sends a heartbeat every 15 seconds.
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(60);
/// The server drops clients that ping more often than every 20 seconds.
const PING_INTERVAL: Duration = Duration::from_secs(30);
const PING_TIMEOUT: Duration = Duration::from_secs(5);

const MAX_REQUEST_BYTES: usize = 2 << 20;
const MAX_RESPONSE_BYTES: usize = 1 << 20;
const MAX_INFO_CHARS: usize = 100;

/// Calls `Health`, and then `GetServerInfo`, which proves the credential, on a new connection.
pub async fn probe(target: &Target) -> Result<ServerInfo, Error> {
    within(PROBE_TIMEOUT, async {
        let connection = Connection::open(target).await?;
        let health: HealthResponse = connection.call(HEALTH, (), &Token::default(), PROBE_TIMEOUT).await?;
        if health.status != 0 {
            return Err(Error::NotServing);
        }
        let token = connection.token()?;
        let info: ServerInfo = connection.call(GET_SERVER_INFO, (), &token, PROBE_TIMEOUT).await?;
        Ok(ServerInfo {
            version: token.quote(&info.version, MAX_INFO_CHARS),
            provider: token.quote(&info.provider, MAX_INFO_CHARS),
            model: token.quote(&info.model, MAX_INFO_CHARS),
        })
    })
    .await
}

/// Asks the server's model for an analysis, on a new connection.
pub async fn analyze_issue(target: &Target, request: AnalyzeIssueRequest) -> Result<AnalyzeIssueResponse, Error> {
    within(ANALYSIS_TIMEOUT, async {
        let connection = Connection::open(target).await?;
        let token = connection.token()?;
        let mut answer: AnalyzeIssueResponse = connection
            .call(ANALYZE_ISSUE, request, &token, ANALYSIS_TIMEOUT)
            .await?;
        let mut texts = vec![&mut answer.analysis, &mut answer.model, &mut answer.provider];
        texts.extend(&mut answer.recommendations);
        texts.extend(answer.suggested_actions.iter_mut().flat_map(action_texts));
        texts.into_iter().for_each(|text| token.redact(text));
        Ok(answer)
    })
    .await
}

/// Asks the server's model for the next action of a repair, on a new connection.
pub async fn agentic_step(target: &Target, request: AgenticStepRequest) -> Result<AgenticStepResponse, Error> {
    within(ANALYSIS_TIMEOUT, async {
        let connection = Connection::open(target).await?;
        let token = connection.token()?;
        let mut step: AgenticStepResponse = connection.call(AGENTIC_STEP, request, &token, ANALYSIS_TIMEOUT).await?;
        let texts = step.next_action.iter_mut().flat_map(action_texts);
        (texts.chain([&mut step.reasoning, &mut step.root_cause])).for_each(|text| token.redact(text));
        Ok(step)
    })
    .await
}

fn action_texts(action: &mut SuggestedAction) -> impl Iterator<Item = &mut String> {
    (action.params.values_mut()).chain([&mut action.name, &mut action.action, &mut action.description])
}

/// A connection to a server. It closes when it and its streams are dropped.
#[derive(Debug)]
pub struct Connection {
    grpc: Grpc<Channel>,
    bearer: Option<Bearer>,
}

impl Connection {
    pub async fn open(target: &Target) -> Result<Self, Error> {
        let origin: Result<Uri, _> = format!("https://{}", target.server_name).parse();
        let origin = origin.map_err(|_| Error::Dns(target.server_name.clone()))?;
        let mut builder = Builder::new(TokioExecutor::new());
        builder
            .timer(TokioTimer::new())
            .keep_alive_interval(PING_INTERVAL)
            .keep_alive_timeout(PING_TIMEOUT)
            .keep_alive_while_idle(true);
        let handshake = within(CONNECT_TIMEOUT, async {
            let stream = TokioIo::new(tls::connect(target).await?);
            builder.handshake(stream).await.map_err(|_| Error::Disconnected)
        });
        let (sender, connection) = handshake.await?;
        tokio::spawn(connection);
        Ok(Self {
            grpc: Grpc::with_origin(Channel(sender), origin)
                .max_encoding_message_size(MAX_REQUEST_BYTES)
                .max_decoding_message_size(MAX_RESPONSE_BYTES),
            bearer: target.bearer.clone(),
        })
    }

    /// Returns the alerts that the server has raised within its window.
    pub async fn get_alerts(&self) -> Result<Vec<WatcherAlert>, Error> {
        let token = self.token()?;
        let response: GetAlertsResponse = self.call(GET_ALERTS, (), &token, GET_ALERTS_TIMEOUT).await?;
        Ok(response.alerts.into_iter().map(|alert| redact(alert, &token)).collect())
    }

    /// Subscribes to the current and the new alerts. A Go server responds only with its first
    /// message, so the call can take as long as a heartbeat.
    pub async fn stream_alerts(&self) -> Result<AlertStream, Error> {
        let token = self.token()?;
        let request = authorized(StreamAlertsRequest { include_current: true }, &token)?;
        let mut grpc = self.grpc.clone();
        let messages = within(HEARTBEAT_TIMEOUT, async {
            let path = PathAndQuery::from_static(STREAM_ALERTS);
            let response = grpc.server_streaming(request, path, ProstCodec::default()).await;
            response.map_err(|status| Error::from_status(&status, &token))
        });
        let messages = messages.await?.into_inner();
        Ok(AlertStream { messages, token })
    }

    fn token(&self) -> Result<Token, Error> {
        Token::new(self.bearer.as_ref(), Timestamp::now())
    }

    async fn call<Req, Res>(
        &self,
        path: &'static str,
        message: Req,
        token: &Token,
        limit: Duration,
    ) -> Result<Res, Error>
    where
        Req: Message + 'static,
        Res: Message + Default + 'static,
    {
        let mut request = authorized(message, token)?;
        // Tells the server when to stop working.
        request.set_timeout(limit);
        let mut grpc = self.grpc.clone();
        within(limit, async {
            let codec = ProstCodec::<Req, Res>::default();
            match grpc.unary(request, PathAndQuery::from_static(path), codec).await {
                Ok(response) => Ok(response.into_inner()),
                Err(status) if status.code() == Code::DeadlineExceeded => Err(Error::Timeout(limit)),
                Err(status) => Err(Error::from_status(&status, token)),
            }
        })
        .await
    }
}

#[derive(OpaqueDebug)]
pub struct AlertStream {
    messages: Streaming<StreamAlertsResponse>,
    token: Token,
}

impl AlertStream {
    /// Returns the next alert, or None for a heartbeat. Cancel safe.
    pub async fn receive(&mut self) -> Result<Option<WatcherAlert>, Error> {
        within(HEARTBEAT_TIMEOUT, async {
            match self.messages.message().await {
                Ok(Some(message)) => Ok(message.alert.map(|alert| redact(alert, &self.token))),
                Ok(None) => Err(Error::StreamEnded),
                // The server aborts a stream whose reader is too slow.
                Err(status) if status.code() == Code::Aborted => Err(Error::StreamEnded),
                Err(status) => Err(Error::from_status(&status, &self.token)),
            }
        })
        .await
    }
}

fn authorized<T>(message: T, token: &Token) -> Result<Request<T>, Error> {
    let mut request = Request::new(message);
    if let Some(header) = token.header()? {
        request.metadata_mut().insert("authorization", header);
    }
    Ok(request)
}

fn redact(mut alert: WatcherAlert, token: &Token) -> WatcherAlert {
    for text in [
        &mut alert.name,
        &mut alert.severity,
        &mut alert.message,
        &mut alert.object,
        &mut alert.deployment,
    ] {
        token.redact(text);
    }
    alert
}

async fn within<T>(limit: Duration, work: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    let result = tokio::time::timeout(limit, work).await;
    result.unwrap_or(Err(Error::Timeout(limit)))
}

/// Adapts hyper's connection to tonic, whose own transport cannot be limited to TLS 1.3.
#[derive(Clone, Debug)]
struct Channel(SendRequest<Body>);

impl tower::Service<http::Request<Body>> for Channel {
    type Response = http::Response<Incoming>;
    type Error = hyper::Error;
    type Future = BoxFuture<'static, hyper::Result<Self::Response>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<hyper::Result<()>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        Box::pin(self.0.send_request(request))
    }
}

//! The calls of `chatcli.v1.ChatCLIService`.

use crate::{
    Config, VERSION, login,
    wire::{Alert, AlertEvent, AlertFilter, Alerts, Analysis, AnalysisRequest, Health, Info, Step, StepRequest},
};
use futures_util::{Stream, StreamExt as _, stream};
use hyper::body::Incoming;
use prost::Message;
use std::{
    future::ready,
    sync::{Mutex, MutexGuard, PoisonError},
};
use tokio::{sync::broadcast, time::timeout};
use tonic::{Request, Response, Status, body::Body, server::Grpc};
use tonic_prost::ProstCodec;
use tower::service_fn;

const SUBSCRIBER_BUFFER: usize = 256;

#[derive(Debug)]
pub(crate) struct Service {
    config: Config,
    analysis: Analysis,
    new_alerts: broadcast::Sender<Alert>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
pub(crate) struct State {
    alerts: Vec<Alert>,
    pub(crate) calls: Vec<String>,
    pub(crate) analysis_requests: Vec<AnalysisRequest>,
    pub(crate) step_requests: Vec<StepRequest>,
    pub(crate) provider_error: Option<String>,
}

impl Service {
    pub(crate) fn new(config: Config) -> serde_json::Result<Self> {
        let mut analysis: Analysis = serde_json::from_value(config.analysis.clone())?;
        analysis.model.clone_from(&config.model);
        analysis.provider.clone_from(&config.provider);
        let state = State {
            alerts: serde_json::from_value(config.alerts.clone())?,
            ..State::default()
        };
        Ok(Self {
            config,
            analysis,
            new_alerts: broadcast::Sender::new(SUBSCRIBER_BUFFER),
            state: Mutex::new(state),
        })
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn set_alerts(&self, alerts: Vec<Alert>) {
        let mut state = self.state();
        for alert in alerts.iter().filter(|alert| !state.alerts.contains(alert)) {
            // Fails only without subscribers.
            let _ = self.new_alerts.send(alert.clone());
        }
        state.alerts = alerts;
    }

    pub(crate) async fn respond(&self, request: http::Request<Incoming>) -> http::Response<Body> {
        let call = request.uri().path().strip_prefix("/chatcli.v1.ChatCLIService/");
        let call = call.unwrap_or_default().to_owned();
        if call != "Health" && !login::is_accepted(&self.config, request.headers()) {
            return Status::unauthenticated("authentication failed").into_http();
        }
        let response = match call.as_str() {
            "Health" => unary(request, |()| Ok(self.health())).await,
            "GetServerInfo" => unary(request, |()| Ok(self.info())).await,
            "GetAlerts" => unary(request, |filter| Ok(self.alerts(&filter))).await,
            "AnalyzeIssue" => unary(request, |request| self.analyze(request)).await,
            "AgenticStep" => unary(request, |request| self.step(request)).await,
            "StreamAlerts" if self.config.has_stream => self.stream(request).await,
            _ => Status::unimplemented("unknown method").into_http(),
        };
        self.state().calls.push(call);
        response
    }

    fn health(&self) -> Health {
        Health {
            status: i32::from(!self.config.is_serving),
            version: VERSION.to_owned(),
        }
    }

    fn info(&self) -> Info {
        Info {
            version: VERSION.to_owned(),
            provider: self.config.provider.clone(),
            model: self.config.model.clone(),
            available_providers: vec![self.config.provider.clone()],
        }
    }

    fn alerts(&self, filter: &AlertFilter) -> Alerts {
        let mut alerts = self.state().alerts.clone();
        alerts.retain(|alert| filter.admits(alert));
        Alerts { alerts }
    }

    fn analyze(&self, request: AnalysisRequest) -> Result<Analysis, Status> {
        let limits = [
            ("issue_name", &request.issue_name, 1 << 10),
            ("description", &request.description, 50 << 10),
            ("kubernetes_context", &request.kubernetes_context, 1 << 20),
        ];
        if let Some((field, ..)) = limits.iter().find(|(_, text, limit)| text.len() > *limit) {
            return Err(Status::invalid_argument(format!("{field} is too long")));
        }
        self.state().analysis_requests.push(request);
        self.ask_provider().cloned()
    }

    fn step(&self, request: StepRequest) -> Result<Step, Status> {
        if request.issue_name.is_empty() || !(0..=100).contains(&request.risk_score) {
            return Err(Status::invalid_argument("issue_name or risk_score is invalid"));
        }
        let index = request.history.len();
        self.state().step_requests.push(request);
        Ok(self.ask_provider()?.step(index))
    }

    fn ask_provider(&self) -> Result<&Analysis, Status> {
        match &self.state().provider_error {
            Some(message) => Err(Status::internal(message)),
            None => Ok(&self.analysis),
        }
    }

    async fn stream(&self, request: http::Request<Incoming>) -> http::Response<Body> {
        let handler = service_fn(|request: Request<AlertFilter>| {
            let mut events = self.events(request.into_inner()).boxed();
            async move {
                // A Go server sends its headers only with the first message.
                let first = events.next().await;
                Ok::<_, Status>(Response::new(stream::iter(first).chain(events)))
            }
        });
        let codec = ProstCodec::<AlertEvent, AlertFilter>::default();
        Grpc::new(codec).server_streaming(handler, request).await
    }

    fn events(&self, filter: AlertFilter) -> impl Stream<Item = Result<AlertEvent, Status>> + use<> {
        let (receiver, heartbeat) = (self.new_alerts.subscribe(), self.config.heartbeat);
        let current = filter.include_current.then(|| self.alerts(&filter).alerts);
        let current = current.into_iter().flatten().map(Some).map(Ok::<_, Status>);
        let new = stream::unfold(receiver, move |mut receiver| async move {
            let next = match timeout(heartbeat, receiver.recv()).await {
                Ok(Ok(alert)) => Ok(Some(alert)),
                Ok(Err(_)) => Err(Status::aborted("the reader is too slow")),
                Err(_) => Ok(None),
            };
            Some((next, receiver))
        });
        stream::iter(current).chain(new).filter_map(move |next| {
            ready(match next {
                Ok(Some(alert)) if !filter.admits(&alert) => None,
                next => Some(next.map(|alert| AlertEvent {
                    heartbeat: alert.is_none(),
                    alert,
                })),
            })
        })
    }
}

async fn unary<Req, Res>(
    request: http::Request<Incoming>,
    handle: impl Fn(Req) -> Result<Res, Status>,
) -> http::Response<Body>
where
    Req: Message + Default + 'static,
    Res: Message + 'static,
{
    let handler = service_fn(|request: Request<Req>| ready(handle(request.into_inner()).map(Response::new)));
    Grpc::new(ProstCodec::<Res, Req>::default())
        .unary(handler, request)
        .await
}

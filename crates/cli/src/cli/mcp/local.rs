//! The server behind `opsdeck mcp`, for this machine only.
//!
//! It has two API keys, and neither leaves the process. The tools use one with the role `agent`. A
//! person gets a session of the other through a link that works once, and that goes only to the
//! browser. Standard error gets it on request, because some clients let the agent read their log.

use crate::{config::Config, run};
use axum::BoxError;
use bytes::Bytes;
use http::{Request, Response};
use jiff::Timestamp;
use opsdeck_mcp::{Backend, BoxFuture};
use opsdeck_resources::Kind;
use opsdeck_server::{
    auth::{authentication::AccessControl, keys::KeySet},
    mcp::Agent,
    rest,
    state::{AppState, SignInLink},
};
use std::{
    collections::BTreeSet,
    io::{self, Write as _},
    net::SocketAddr,
    process::Stdio,
    sync::{Mutex, OnceLock, PoisonError},
    time::Duration,
};
use tokio::{
    process::Command,
    sync::{Notify, watch},
    time::timeout,
};

/// A tool reports a slow start before its client gives up.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// After these times, the tools report that the diagnosis or its incidents are incomplete.
const FIRST_CHECK_TIMEOUT: Duration = Duration::from_secs(10);
const INCIDENTS_TIMEOUT: Duration = Duration::from_secs(5);

const OPENER: &str = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
const OPENED: &str = "Opsdeck has asked the user's browser to open that page. If none opens, the user must start this \
                      MCP server with --no-browser.";
const LOGGED: &str = "The user finds a link that signs in to that page in the log of this MCP server.";
const NOT_STARTED: &str = "Opsdeck is still reading the cluster. Try again in a few seconds.";

/// Selects whether the page of a proposed fix opens by itself.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Browser {
    Open,
    Skip,
}

/// Starts with the first call of a tool, because clients start all their MCP servers at once, and
/// signing in to a cluster can need the user.
#[derive(Debug)]
pub(crate) struct LocalServer {
    browser: Browser,
    person_key: String,
    agent_key: String,
    start_requested: Notify,
    /// The result of the latest start.
    started: watch::Sender<Result<(), String>>,
    agent: OnceLock<Agent>,
    /// Name and page of the fixes that have got a link.
    shown: Mutex<BTreeSet<(String, String)>>,
}

impl LocalServer {
    pub(crate) fn new(browser: Browser, person_key: &str) -> Result<Self, BoxError> {
        Ok(Self {
            browser,
            person_key: person_key.to_owned(),
            agent_key: SignInLink::random_token()?,
            start_requested: Notify::new(),
            started: watch::Sender::new(Err(NOT_STARTED.into())),
            agent: OnceLock::new(),
            shown: Mutex::default(),
        })
    }

    /// Runs the server until a signal or [`Self::stop`]. After a failed start, the next call of a
    /// tool tries again.
    pub(crate) async fn run(&self, config: impl AsyncFn() -> Result<Config, BoxError>) {
        loop {
            self.start_requested.notified().await;
            let Err(error) = async { self.serve(config().await?).await }.await else {
                return;
            };
            tracing::error!(%error, "failed to start");
            let message = format!("Opsdeck cannot read the cluster, so its state is unknown: {error}");
            self.started.send_modify(|started| *started = Err(message));
        }
    }

    /// Asks the server to finish its fixes and to stop. Returns false if it has not started.
    pub(crate) fn stop(&self) -> bool {
        let agent = self.agent.get();
        agent.inspect(|agent| agent.app.shutdown.requested.cancel()).is_some()
    }

    async fn serve(&self, config: Config) -> Result<(), BoxError> {
        let (person, agent) = (&self.person_key, &self.agent_key);
        let keys =
            format!("[{{key: '{person}', role: operator, name: local}}, {{key: '{agent}', role: agent, name: agent}}]");
        let config = Config {
            access: AccessControl::new(KeySet::parse(&keys, None)?),
            sign_in_token: None,
            mcp: true,
            ..config
        };
        run::serve(config, |app, address| self.connect(app, address)).await
    }

    fn connect(&self, app: &AppState, address: SocketAddr) {
        let caller = app.access.authenticate_key(&self.agent_key, Timestamp::now());
        let api = rest::with_internal_layers(rest::router(app.clone()), app);
        let agent = caller.map(|caller| Agent::new(app.clone(), api, caller, format!("http://{address}")));
        let result = agent.map(|agent| {
            self.agent.get_or_init(|| agent);
        });
        let (started, app) = (self.started.clone(), app.clone());
        tokio::spawn(async move {
            wait_for_first_check(&app).await;
            started.send_modify(|started| *started = result.map_err(|error| error.to_string()));
        });
    }

    /// Each fix gets a new link, because servers on other ports replace the cookie of this one.
    fn send_link(&self, page: &str) -> Option<()> {
        let (agent, token) = (self.agent.get()?, SignInLink::random_token().ok()?);
        let url = agent.url(&format!("/sign-in/{token}"));
        let link = SignInLink {
            token,
            key: self.person_key.clone(),
            page: page.to_owned(),
        };
        *agent.app.sign_in_link.lock().unwrap_or_else(PoisonError::into_inner) = Some(link);
        if self.browser == Browser::Skip {
            let _ = writeln!(
                io::stderr(),
                "To decide on the fix, open {url}\nThe link works once. Do not give it to the agent."
            );
        } else if let Err(error) = open_in_browser(&url) {
            tracing::warn!(%error, program = OPENER, "failed to open the browser: use --no-browser");
        }
        Some(())
    }

    async fn started_agent(&self) -> Result<&Agent, String> {
        let mut started = self.started.subscribe();
        if started.borrow().is_err() {
            self.start_requested.notify_one();
            (timeout(START_TIMEOUT, started.changed())
                .await
                .ok()
                .and_then(Result::ok))
            .ok_or(NOT_STARTED)?;
        }
        started.borrow().clone()?;
        Ok(self.agent.get().ok_or(NOT_STARTED)?)
    }
}

impl Backend for LocalServer {
    fn send(&self, request: Request<Bytes>) -> BoxFuture<'_, Result<Response<Bytes>, String>> {
        Box::pin(async move { self.started_agent().await?.send(request).await })
    }

    fn url(&self, page: &str) -> String {
        self.agent.get().map(|agent| agent.url(page)).unwrap_or_default()
    }

    fn start_wait(&self) -> Result<BoxFuture<'static, ()>, String> {
        self.agent.get().ok_or(NOT_STARTED)?.start_wait()
    }

    fn show_to_person(&self, fix: &str, page: &str) -> Option<&'static str> {
        let mut shown = self.shown.lock().unwrap_or_else(PoisonError::into_inner);
        if shown.insert((fix.to_owned(), page.to_owned())) {
            self.send_link(page)?;
        }
        Some(if self.browser == Browser::Open { OPENED } else { LOGGED })
    }
}

/// Waits until the problems of the first diagnosis of a live cluster are stored.
async fn wait_for_first_check(app: &AppState) {
    if app.logs.is_none() {
        return;
    }
    let mut diagnosis = app.diagnosis.clone();
    let checked = diagnosis.wait_for(|status| status.checked_at.is_some() || !status.notice.is_empty());
    let _ = timeout(FIRST_CHECK_TIMEOUT, checked).await.map(drop);
    if diagnosis.borrow().notice.is_empty() {
        let mut latest = app.latest.clone();
        let _ = timeout(FIRST_CHECK_TIMEOUT, latest.wait_for(Option::is_some))
            .await
            .map(drop);
    }
    let problems = diagnosis.borrow().problems;
    let mut changes = app.catalog.subscribe();
    // The insight is the last object of an incident.
    let stored = changes.wait_for(|_| app.catalog.snapshot().count(Kind::AIInsight) >= problems);
    let _ = timeout(INCIDENTS_TIMEOUT, stored).await;
}

/// The browser must not inherit standard input and output, which carry the protocol.
pub(crate) fn open_in_browser(url: &str) -> io::Result<()> {
    let mut command = Command::new(OPENER);
    command
        .arg(url)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    command.spawn().map(drop)
}

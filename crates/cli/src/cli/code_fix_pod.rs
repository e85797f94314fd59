//! The command `opsdeck code-fix-pod`, which runs before and after a coding agent in its pod.

mod isolation;

use axum::BoxError;
use bytes::Bytes;
use clap::{Args, Subcommand};
use http::{Method, Request, StatusCode, header};
use opsdeck_code_fixes::{
    job::TOKEN_VARIABLE,
    protocol::{ARCHIVE_PATH, CLAIM_PATH, ClaimRequest, RESULT_PATH, Upload},
    workspace::{self, BASE, EXCHANGE, SUMMARY_FILE, TASK_FILE, WORK},
};
use opsdeck_outgoing::{Chunks, Client, Limits};
use serde_json::Value;
use std::{
    env,
    fs::{self, File},
    io::{self, BufReader, Seek as _, Write as _},
    net::SocketAddr,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// The server limits the archive.
const LIMITS: Limits = Limits {
    timeout: Duration::from_mins(10),
    max_response_bytes: usize::MAX,
};
/// Covers a restart of the only replica.
const MAX_RETRY_TIME: Duration = Duration::from_mins(3);
const RETRY_DELAY: Duration = Duration::from_secs(2);

#[derive(Debug, Args)]
pub struct CodeFixPodArgs {
    /// The port of Opsdeck for the pods of coding agents.
    #[arg(long, value_name = "ADDRESS")]
    server: SocketAddr,
    /// The port of the dashboard, which this pod must not be able to reach.
    #[arg(long, value_name = "ADDRESS")]
    dashboard: SocketAddr,
    /// The UID of this pod.
    #[arg(long, env = "OPSDECK_POD_UID", value_name = "UID")]
    pod: String,
    /// The folder in which the volumes are mounted.
    #[arg(long, default_value = "/", value_name = "DIRECTORY")]
    root: PathBuf,
    #[command(subcommand)]
    step: Step,
}

#[derive(Clone, Copy, Debug, Subcommand)]
enum Step {
    /// Check the isolation, claim the run, and unpack the repository.
    Fetch,
    /// Upload the edits and the summary of the agent.
    Collect,
}

#[derive(Debug, thiserror::Error)]
enum CallError {
    #[error(transparent)]
    Connection(#[from] opsdeck_outgoing::Error),
    #[error("{message} (status {})", status.as_u16())]
    Status { status: StatusCode, message: String },
    #[error(transparent)]
    Request(#[from] http::Error),
    #[error(transparent)]
    Io(#[from] io::Error),
}

struct Server {
    address: SocketAddr,
    token: String,
    client: Client,
}

pub fn run(args: &CodeFixPodArgs) -> Result<(), BoxError> {
    let server = Server {
        address: args.server,
        token: env::var(TOKEN_VARIABLE).map_err(|_| format!("${TOKEN_VARIABLE} is not set"))?,
        client: Client::new(Vec::new(), |_| Ok(None))?,
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    match args.step {
        Step::Fetch => runtime.block_on(fetch(args, &server)),
        Step::Collect => runtime.block_on(collect(args, &server)),
    }
}

async fn fetch(args: &CodeFixPodArgs, server: &Server) -> Result<(), BoxError> {
    isolation::check(args.server, args.dashboard).await?;
    let claim = Bytes::from(serde_json::to_vec(&ClaimRequest { pod: args.pod.clone() })?);
    let task = retry(async || {
        Ok(server
            .call(Method::POST, CLAIM_PATH, claim.clone())
            .await?
            .all()
            .await?)
    })
    .await?;
    let archive = retry(async || server.download().await).await?;
    workspace::unpack(BufReader::new(archive), [&args.folder(BASE), &args.folder(WORK)])?;
    Ok(fs::write(args.folder(EXCHANGE).join(TASK_FILE), task)?)
}

async fn collect(args: &CodeFixPodArgs, server: &Server) -> Result<(), BoxError> {
    let upload = Upload {
        summary: workspace::summary(&args.folder(EXCHANGE).join(SUMMARY_FILE))?,
        files: workspace::changes(&args.folder(BASE), &args.folder(WORK))?,
    };
    let body = Bytes::from(serde_json::to_vec(&upload)?);
    retry(async || server.call(Method::POST, RESULT_PATH, body.clone()).await).await?;
    Ok(())
}

async fn retry<T>(call: impl AsyncFn() -> Result<T, CallError>) -> Result<T, CallError> {
    let started = Instant::now();
    loop {
        match call().await {
            Err(error) if error.is_temporary() && started.elapsed() < MAX_RETRY_TIME => sleep(RETRY_DELAY).await,
            result => return result,
        }
    }
}

impl CodeFixPodArgs {
    fn folder(&self, mount: &str) -> PathBuf {
        self.root.join(Path::new(mount.trim_start_matches('/')))
    }
}

impl Server {
    async fn call(&self, method: Method, path: &str, body: Bytes) -> Result<Chunks, CallError> {
        let request = Request::builder()
            .method(method)
            .uri(format!("http://{}{path}", self.address))
            .header(header::AUTHORIZATION, format!("Bearer {}", self.token));
        let (head, body) = self.client.stream(request.body(body)?, LIMITS).await?.into_parts();
        if head.status.is_success() {
            return Ok(body);
        }
        let error: Value = serde_json::from_slice(&body.all().await?).unwrap_or_default();
        Err(CallError::Status {
            status: head.status,
            message: error["error"]["message"].as_str().unwrap_or("no reason").to_owned(),
        })
    }

    /// Returns a file without a name, so that the agent finds nothing of it.
    async fn download(&self) -> Result<File, CallError> {
        let mut chunks = self.call(Method::GET, ARCHIVE_PATH, Bytes::new()).await?;
        let mut file = tempfile::tempfile()?;
        while let Some(chunk) = chunks.next().await? {
            file.write_all(&chunk)?;
        }
        file.rewind()?;
        Ok(file)
    }
}

impl CallError {
    fn is_temporary(&self) -> bool {
        match self {
            Self::Connection(_) => true,
            Self::Status { status, .. } => status.is_server_error() || *status == StatusCode::TOO_MANY_REQUESTS,
            Self::Request(_) | Self::Io(_) => false,
        }
    }
}

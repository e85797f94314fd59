//! Logging to standard error, as text or JSON.
//!
//! A separate thread writes the lines, so that a slow, full or closed log does not affect requests.
//! Lines that cannot be written are dropped and counted.

pub mod metrics;

use std::{
    io::{self, IsTerminal as _, Write},
    sync::{
        OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
};
use tracing_appender::non_blocking::{ErrorCounter, NonBlockingBuilder, WorkerGuard};
use tracing_subscriber::EnvFilter;

/// Applies without `RUST_LOG`. While the API server is unreachable, kube logs an error for every
/// retry, but the store logs it once. The warnings of rmcp quote requests at any length.
const DEFAULT_FILTER: &str = "warn,opsdeck=info,kube_client=off,kube_runtime=off,rmcp=off";

/// Limits the memory of lines that are not written yet to a few megabytes.
const MAX_QUEUED_LINES: usize = 8192;

/// Counts the lines that did not fit into the queue.
static QUEUE_OVERFLOWS: OnceLock<ErrorCounter> = OnceLock::new();

/// Counts the lines that standard error did not accept.
static FAILED_WRITES: AtomicUsize = AtomicUsize::new(0);

#[derive(Clone, Copy, Debug, Eq, PartialEq, clap::ValueEnum)]
pub enum LogFormat {
    Text,
    Json,
}

/// Standard error. Counts failed writes, because the thread of the log ignores errors.
struct CountingStderr;

/// Starts the log. `RUST_LOG` overrides `only_errors`. Dropping the guard writes the queued lines.
pub fn init_logging(format: LogFormat, only_errors: bool, has_audit_events: bool) -> WorkerGuard {
    let default = if only_errors { "error" } else { DEFAULT_FILTER };
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new(default));
    let (writer, guard) = NonBlockingBuilder::default()
        .lossy(true)
        .buffered_lines_limit(MAX_QUEUED_LINES)
        .finish(CountingStderr);
    // A process has only one log, so this is the first call.
    let _ = QUEUE_OVERFLOWS.set(writer.error_counter());
    if has_audit_events {
        let writer = writer.clone();
        // The queue counts the lines that it drops.
        opsdeck_store::audit_log::enable(move |line| drop(writer.clone().write_all(line.as_bytes())));
    }
    let builder = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(writer)
        .with_ansi(io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty()))
        .with_target(false);
    match format {
        LogFormat::Text => builder.init(),
        // Spans are not nested, so the list would only repeat the member `span`.
        LogFormat::Json => builder.json().flatten_event(true).with_span_list(false).init(),
    }
    guard
}

/// Returns the number of log lines that were dropped since the start of the process.
pub fn dropped_lines() -> usize {
    let overflows = QUEUE_OVERFLOWS.get().map_or(0, ErrorCounter::dropped_lines);
    overflows + FAILED_WRITES.load(Ordering::Relaxed)
}

// === impl CountingStderr ===

impl Write for CountingStderr {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if io::stderr().write_all(line).is_err() {
            FAILED_WRITES.fetch_add(1, Ordering::Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

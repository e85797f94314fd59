//! Runs the command that deploys, and passes on the signals of this process.

use axum::BoxError;
use futures_util::future::select_all;
use opsdeck_controllers::verification::Stage;
use rustix::process::{Pid, Signal, kill_process};
use std::{convert::Infallible, ffi::OsString, fs, future::pending, io, os::unix::process::ExitStatusExt as _};
use tokio::{
    process::{Child, Command},
    signal::unix::{self, SignalKind},
    sync::watch,
};

/// The signals after which deploy tools clean up. Any other one would kill Helm in mid-upgrade.
const FORWARDED: [Signal; 2] = [Signal::INT, Signal::TERM];
/// After these signals, this process only waits for the command.
const WITHHELD: [Signal; 2] = [Signal::HUP, Signal::QUIT];
/// A shell adds this number to that of the signal which has ended a process.
const SIGNAL_EXIT_BASE: i32 = 128;

/// The end of the deploy.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Ending {
    /// None without a command.
    pub command_code: Option<u8>,
    /// The exit code for the first signal to this process.
    pub signal_code: Option<u8>,
}

pub(super) struct Deploy {
    /// None after its end.
    child: Option<Child>,
    listeners: Vec<(Signal, unix::Signal)>,
    ending: Ending,
}

impl Ending {
    /// Returns the exit code that overrules the verdict.
    pub(super) fn failure_code(self) -> Option<u8> {
        self.command_code.filter(|code| *code != 0).or(self.signal_code)
    }
}

impl Deploy {
    /// Without `shares_output`, the command prints to standard error, so that a document stays whole.
    pub(super) fn start(words: &[OsString], shares_output: bool) -> Result<Self, BoxError> {
        let mut listeners = Vec::new();
        // The command inherits that a signal is ignored only if this process has no handler for it.
        // Where that is unknown, `nohup` must keep working.
        let forwarded = FORWARDED.into_iter().filter(|it| is_ignored(*it) != Some(true));
        let withheld = WITHHELD.into_iter().filter(|it| is_ignored(*it) == Some(false));
        for signal in forwarded.chain(withheld) {
            listeners.push((signal, unix::signal(SignalKind::from_raw(signal.as_raw()))?));
        }
        let mut child = None;
        if let [program, arguments @ ..] = words {
            let mut command = Command::new(program);
            if !shares_output {
                command.stdout(io::stderr());
            }
            let started = command.args(arguments).spawn();
            child = Some(started.map_err(|error| format!("cannot run {}: {error}", program.display()))?);
        }
        Ok(Self {
            child,
            listeners,
            ending: Ending::default(),
        })
    }

    /// Keeps the stage current.
    pub(super) async fn supervise(&mut self, stage: &watch::Sender<Stage>) -> Infallible {
        loop {
            self.handle_next_event().await;
            if self.child.is_none() {
                stage.send_replace(self.ending.failure_code().map_or(Stage::Deployed, |_| Stage::Stopped));
            }
        }
    }

    /// Waits for the end of the command.
    pub(super) async fn finish(mut self) -> Ending {
        while self.child.is_some() {
            self.handle_next_event().await;
        }
        self.ending
    }

    async fn handle_next_event(&mut self) {
        let (child, listeners) = (&mut self.child, &mut self.listeners);
        let process = child.as_ref().and_then(|it| Pid::from_raw(it.id()?.try_into().ok()?));
        let end = async {
            match child {
                Some(child) => child.wait().await,
                None => pending().await,
            }
        };
        let signal = async {
            if listeners.is_empty() {
                return pending().await;
            }
            let position = select_all(listeners.iter_mut().map(|(_, it)| Box::pin(it.recv())))
                .await
                .1;
            listeners[position].0
        };
        tokio::select! {
            status = end => {
                let code = status.ok().and_then(|it| it.code().or_else(|| Some(SIGNAL_EXIT_BASE + it.signal()?)));
                self.ending.command_code = Some(exit_code(code.unwrap_or(1)));
                self.child = None;
            }
            signal = signal => {
                self.ending.signal_code.get_or_insert(exit_code(SIGNAL_EXIT_BASE + signal.as_raw()));
                if let Some(process) = process.filter(|_| FORWARDED.contains(&signal)) {
                    // The command can have just ended.
                    let _ = kill_process(process, signal);
                }
            }
        }
    }
}

/// Returns whether the parent has made this process ignore a signal. Only Linux tells that.
fn is_ignored(signal: Signal) -> Option<bool> {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|digits| u64::from_str_radix(digits.trim(), 16).ok());
    mask.map(|bits| bits & (1 << (signal.as_raw() - 1)) != 0)
}

fn exit_code(number: i32) -> u8 {
    number.try_into().unwrap_or(u8::MAX)
}

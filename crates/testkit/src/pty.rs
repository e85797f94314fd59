//! Runs a command in a pseudo-terminal, so that it asks its questions.

use crate::wait::wait_until;
use std::{
    fs,
    io::Write as _,
    process::{Child, Command, Stdio},
    thread,
};
use tempfile::NamedTempFile;

const SCRIPT: &str = "import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))";

/// Hangs up on drop, and prints the screen if the test fails.
#[derive(Debug)]
pub struct Pty {
    child: Child,
    screen: NamedTempFile,
}

impl Pty {
    pub fn start(command: &Command) -> Self {
        let screen = NamedTempFile::new().unwrap();
        let mut python = Command::new("python3");
        python
            .args(["-c", SCRIPT])
            .arg(command.get_program())
            .args(command.get_args());
        python.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
        let child = python
            .stdin(Stdio::piped())
            .stdout(screen.reopen().unwrap())
            .spawn()
            .unwrap();
        Self { child, screen }
    }

    pub fn screen(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.screen).unwrap()).into_owned()
    }

    pub async fn wait_for(&self, text: &str) {
        wait_until(text, async || self.screen().contains(text)).await;
    }

    pub fn type_line(&mut self, line: &str) {
        writeln!(self.child.stdin.as_mut().unwrap(), "{line}").unwrap();
    }

    pub async fn exit_code(&mut self) -> Option<i32> {
        wait_until("the command has ended", async || {
            self.child.try_wait().unwrap().is_some()
        })
        .await;
        self.child.wait().unwrap().code()
    }
}

impl Drop for Pty {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if thread::panicking() {
            eprintln!("screen:\n{}", self.screen());
        }
    }
}

//! Runs the server of `opsdeck mcp` in a process that outlives its client.
//!
//! The proof of a fix takes minutes. But a client that exits sends SIGKILL within seconds or at
//! once, and some send it to a process group or to all descendants. So the process that the client
//! starts only relays the protocol:
//!
//! ```text
//! client ── relay ── starter (exits at once) ── server (in a session of its own)
//! ```
//!
//! However the relay ends, the server reads the end of its input, and finishes its running fixes.

use axum::BoxError;
use std::{
    env,
    io::{self, BufRead as _, BufReader, Read as _, Write as _},
    os::unix::process::CommandExt as _,
    process::{ChildStdin, Command, Stdio},
    thread,
};
use tokio::{
    runtime::Runtime,
    signal::unix::{SignalKind, signal},
    task::spawn_blocking,
};

/// The names of the processes, as their first argument.
const STARTER: &str = "opsdeck-starter";
const SERVER: &str = "opsdeck-server";
/// The relay is not the parent of the server, and so gets this line instead of an exit status. No
/// message of the protocol is empty.
const SUCCESS: &[u8] = b"\n";

/// Does the part of this process. Only the server calls `serve`.
pub(super) fn run(serve: impl AsyncFnOnce() -> Result<(), BoxError>) -> Result<(), BoxError> {
    let name = env::args_os().next().unwrap_or_default();
    if name == STARTER {
        rustix::process::setsid()?;
        return Ok(same_command(SERVER)?.spawn().map(drop)?);
    }
    let runtime = Runtime::new()?;
    let result = runtime.block_on(async {
        if name != SERVER {
            return relay().await;
        }
        serve().await?;
        // The relay can be gone.
        let _ = io::stdout().write_all(SUCCESS);
        Ok(())
    });
    // After a signal, a thread still reads standard input.
    runtime.shutdown_background();
    result
}

fn same_command(name: &str) -> io::Result<Command> {
    let mut command = Command::new(env::current_exe()?);
    command.arg0(name).args(env::args_os().skip(1));
    Ok(command)
}

/// Returns when the server has ended, or at a signal.
async fn relay() -> Result<(), BoxError> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    tokio::select! {
        result = spawn_blocking(start_and_relay) => result?,
        _ = terminate.recv() => Ok(()),
        _ = interrupt.recv() => Ok(()),
    }
}

fn start_and_relay() -> Result<(), BoxError> {
    let mut starter = (same_command(STARTER)?.stdin(Stdio::piped()).stdout(Stdio::piped())).spawn()?;
    let pipes = starter.stdin.take().zip(starter.stdout.take());
    starter.wait()?;
    let (input, output) = pipes.ok_or("the server has no pipes")?;
    thread::spawn(move || relay_input(input));
    let (mut output, mut line) = (BufReader::new(output), Vec::new());
    while output.read_until(b'\n', &mut line)? > 0 {
        if line == SUCCESS {
            return Ok(());
        }
        io::stdout().write_all(&line)?;
        line.clear();
    }
    Err("the MCP server has failed. The lines above have the reason".into())
}

/// `io::copy` would splice, which locks the pipe of the server while it waits for a socket.
fn relay_input(mut server: ChildStdin) -> io::Result<()> {
    let mut buffer = [0; 8192];
    loop {
        match io::stdin().read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(length) => server.write_all(&buffer[..length])?,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

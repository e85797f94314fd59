//! A client of the Model Context Protocol. Other tests use the official clients.

use crate::wait::TIMEOUT;
use serde_json::{Value, json};
use std::{
    io::{BufRead as _, BufReader, Read, Write as _},
    process::{Child, Command, Stdio},
    sync::mpsc::{Receiver, channel},
    thread,
};

pub const ACCEPT: &str = "application/json, text/event-stream";

/// A running `opsdeck mcp`, which is killed on drop.
#[derive(Debug)]
pub struct StdioServer {
    child: Child,
    stdout: Receiver<String>,
    stderr: Receiver<String>,
    /// Everything that the agent has received.
    pub received: String,
}

/// Returns the message that calls a tool.
pub fn call(tool: &str, arguments: &Value) -> String {
    request("tools/call", &json!({"name": tool, "arguments": arguments}))
}

pub fn request(method: &str, params: &Value) -> String {
    json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).to_string()
}

/// Returns the answer of a tool, or the text of its error.
pub fn answer(response: &Value) -> Result<Value, String> {
    let result = &response["result"];
    match (
        result["structuredContent"].clone(),
        result["content"][0]["text"].as_str(),
    ) {
        (Value::Null, Some(error)) if result["isError"] == true => Err(error.to_owned()),
        (Value::Null, _) => panic!("no result of a tool: {response}"),
        (answer, _) => Ok(answer),
    }
}

impl StdioServer {
    /// Starts the command, and initializes the connection.
    pub fn start(command: &mut Command) -> Self {
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut server = Self {
            stdout: lines(child.stdout.take().unwrap()),
            stderr: lines(child.stderr.take().unwrap()),
            child,
            received: String::new(),
        };
        let client = json!({"name": "test", "version": "1"});
        let params = json!({"protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": client});
        server.send(&request("initialize", &params));
        assert_eq!(server.receive()["result"]["serverInfo"]["name"], "opsdeck");
        server.send(r#"{"jsonrpc": "2.0", "method": "notifications/initialized"}"#);
        server
    }

    pub fn call(&mut self, tool: &str, arguments: &Value) -> Result<Value, String> {
        self.send(&call(tool, arguments));
        answer(&self.receive())
    }

    /// Ends the input, expects a successful exit, and returns standard error.
    pub fn close(mut self) -> String {
        drop(self.child.stdin.take());
        let end = self.stdout.recv_timeout(TIMEOUT);
        assert_eq!(end, Err(std::sync::mpsc::RecvTimeoutError::Disconnected));
        assert!(self.child.wait().unwrap().success());
        self.stderr.iter().collect::<Vec<_>>().join("\n")
    }

    pub fn send_sigterm(&self) {
        let kill = format!("kill -TERM {}", self.child.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    }

    pub fn send(&mut self, message: &str) {
        writeln!(self.child.stdin.as_ref().unwrap(), "{message}").unwrap();
    }

    pub fn receive(&mut self) -> Value {
        let line = self.stdout.recv_timeout(TIMEOUT).expect("a response");
        self.received += &line;
        serde_json::from_str(&line).unwrap_or_else(|_| panic!("no message of the protocol: {line}"))
    }
}

impl Drop for StdioServer {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if thread::panicking() {
            self.stderr.try_iter().for_each(|line| eprintln!("{line}"));
        }
    }
}

fn lines(pipe: impl Read + Send + 'static) -> Receiver<String> {
    let (sender, receiver) = channel();
    thread::spawn(move || (BufReader::new(pipe).lines().map_while(Result::ok)).try_for_each(|line| sender.send(line)));
    receiver
}

//! Computes the log of a container from the clock and the faults.

use super::{
    container::{Container, Exit, State},
    kubelet::Kubelet,
    workload::{Call, Program},
    world::{Fault, Time, World, timestamp},
};
use crate::kubelet_logs::{Response, parameter};
use http::StatusCode;
use jiff::Timestamp;

/// Older lines count as rotated.
const KEPT_SECONDS: i64 = 900;

/// Responds to `GET /containerLogs/NAMESPACE/POD/CONTAINER`.
pub(super) fn respond(kubelet: &Kubelet, request: &str, now: Time) -> Response {
    let path: Vec<_> = request.split('/').skip(2).take(2).collect();
    let is_named = |container: &&Container| path == [&container.workload.namespace, &container.pod];
    let container = kubelet.containers.values().find(is_named);
    let container = container.ok_or((StatusCode::NOT_FOUND, String::new()))?;
    if kubelet.world.is_down(&container.node, now) {
        return Err((StatusCode::INTERNAL_SERVER_ERROR, "dial tcp: i/o timeout".into()));
    }
    let (name, wants_previous) = (&container.workload.name, request.contains("previous=true"));
    let run = match (container.state, wants_previous) {
        (State::Running, false) => Some(Exit {
            started: container.started,
            finished: now,
            code: 0,
        }),
        (State::Exited | State::Ended, true) => container.exits[1],
        _ => container.exits[0],
    };
    let Some(run) = run else {
        let subject = format!("container \"{name}\" in pod \"{}\"", container.pod);
        let text = match wants_previous {
            true => format!("previous terminated {subject} not found"),
            false => format!("{subject} is waiting to start: {:?}", container.state),
        };
        return Err((StatusCode::BAD_REQUEST, text));
    };
    let since = parameter(request, "sinceTime").map(Timestamp::as_second);
    let since = since.or(parameter(request, "sinceSeconds").map(|seconds: i64| now - seconds));
    let first = since.unwrap_or(0).max(run.started).max(run.finished - KEPT_SECONDS);
    let has_times = request.contains("timestamps=true");
    let lines = (first..=run.finished).flat_map(|at| {
        let prefix = if has_times {
            format!("{:.9} ", timestamp(at))
        } else {
            String::new()
        };
        let output = output(container, &kubelet.world, run, at);
        Vec::from_iter(output.lines().map(|line| format!("{prefix}{line}\n")))
    });
    let tail = Vec::from_iter(lines.rev().take(parameter(request, "tailLines").unwrap_or(usize::MAX)));
    let mut log: String = tail.into_iter().rev().collect();
    log.truncate(parameter(request, "limitBytes").unwrap_or(usize::MAX));
    Ok(log)
}

/// Returns the lines of one second.
fn output(container: &Container, world: &World, run: Exit, at: Time) -> String {
    let (workload, call) = (&container.workload, container.failed_call(world, at));
    let (program, fault) = (workload.program, world.fault(&container.image, at));
    let log = |level, message: &str| line(program, timestamp(at), level, message);
    let request = |status: u16| {
        // Workers, data stores and Spring Boot have no access log.
        let has_access_log = workload.ip.is_some() && workload.port() == 8080 && program != Program::Java;
        has_access_log.then(|| access_line(program, timestamp(at), status))
    };
    if at == run.finished && run.code == 1 {
        let call = call.filter(|_| fault.is_none());
        call.map_or_else(
            || crash(program).into(),
            |call| log("FATAL", &client_error(program, call)),
        )
    } else if at == run.started {
        log("INFO", &format!("Starting {}", workload.name))
    } else if at < run.started + workload.start_seconds || fault == Some(Fault::Hang) {
        String::new()
    } else if let Some(call) = call.filter(|_| at % 5 != 0) {
        let status = if program == Program::Nginx { 502 } else { 500 };
        log("ERROR", &client_error(program, call)) + "\n" + &request(status).unwrap_or_default()
    } else {
        request(if at % 41 == 0 { 404 } else { 200 }).unwrap_or_else(|| match program {
            _ if at % 10 != 0 => String::new(),
            Program::Postgres => log("LOG", "checkpoint starting: time"),
            Program::Redis => log("*", "Background saving terminated with success"),
            _ => log("INFO", &format!("Processed batch {}", at % 100_000)),
        })
    }
}

fn line(program: Program, time: Timestamp, level: &str, message: &str) -> String {
    let lower = level.to_lowercase();
    match program {
        Program::Go => format!(r#"{{"time":"{time}","level":"{level}","msg":{message:?}}}"#),
        Program::Python => format!("[{}] [7] [{level}] {message}", time.strftime("%F %T +0000")),
        Program::Java => format!("{time:.3} {level:>5} 1 --- [pool-2-thread-1] c.example.Application : {message}"),
        Program::Ruby => format!(
            "{level:.1}, [{} #1] {level:>5} -- : {message}",
            time.strftime("%FT%T.000000")
        ),
        Program::Nginx => format!("{} [{lower}] 29#29: {message}", time.strftime("%Y/%m/%d %T")),
        Program::Postgres => format!("{} UTC [1] {level}:  {message}", time.strftime("%F %T.000")),
        Program::Redis => format!("1:M {} * {message}", time.strftime("%d %b %Y %T.000")),
        Program::Node | Program::Script => message.into(),
    }
}

fn access_line(program: Program, time: Timestamp, status: u16) -> String {
    let (path, date) = (
        format!("/items/{}", time.as_second() % 977),
        time.strftime("%d/%b/%Y:%T +0000"),
    );
    match program {
        Program::Go => {
            format!(r#"{{"time":"{time}","level":"INFO","method":"GET","path":"{path}","status":{status}}}"#)
        }
        Program::Node => format!("GET {path} {status} 4.210 ms - 612"),
        _ => format!(r#"10.64.0.9 - - [{date}] "GET {path} HTTP/1.1" {status} 612 "-" "Mozilla/5.0""#),
    }
}

/// Returns the error of the usual client library. Some name only the host, and some only the IP.
fn client_error(program: Program, Call { host, ip, port, .. }: &Call) -> String {
    let libpq = |server: String| {
        format!(
            "connection to server at {server}, port {port} failed: Connection refused\n\
             \tIs the server running on that host and accepting TCP/IP connections?"
        )
    };
    match program {
        Program::Python => format!(
            "Unhandled exception\nTraceback (most recent call last):\n  File \"/app/db.py\", line 18, in connect\n\
             psycopg2.OperationalError: {}",
            libpq(format!("\"{host}\" ({ip})"))
        ),
        Program::Ruby => format!("PG::ConnectionBad: {}", libpq(format!("\"{ip}\""))),
        Program::Java => format!(
            "Failed to obtain JDBC Connection\norg.postgresql.util.PSQLException: Connection to {host}:{port} refused. \
             Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections.\n\
             \tat org.postgresql.Driver.connect(Driver.java:298)\n\
             Caused by: java.net.ConnectException: Connection refused"
        ),
        Program::Node => format!(
            "Error: connect ECONNREFUSED {ip}:{port}\n    \
             at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1611:16)"
        ),
        Program::Nginx => format!(
            "*81 connect() failed (111: Connection refused) while connecting to upstream, client: 10.64.0.9, \
             server: _, request: \"GET /items HTTP/1.1\", upstream: \"http://{ip}:{port}/items\""
        ),
        _ => format!(
            "failed to connect to `user=app database=app`: {ip}:{port} ({host}): dial error: \
             dial tcp {ip}:{port}: connect: connection refused"
        ),
    }
}

fn crash(program: Program) -> &'static str {
    match program {
        Program::Postgres => "PANIC:  could not locate a valid checkpoint record\nLOG:  database system is shut down",
        Program::Python => "Traceback (most recent call last):\n  File \"/app/main.py\", line 9\nKeyError: 'currency'",
        Program::Java => "Exception in thread \"main\" java.lang.NullPointerException\n\tat App.main(App.java:31)",
        Program::Node => "TypeError: Cannot read properties of undefined (reading 'id')\n    at /app/index.js:12:9",
        Program::Script => "FAILED tests/test_cart.py::test_total - assert 41 == 42\n1 failed, 211 passed in 13.02s",
        _ => "panic: assignment to entry in nil map\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:44 +0x1d",
    }
}

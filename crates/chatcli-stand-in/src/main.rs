//! Runs the stand-in as `chatcli server`, with the arguments and the environment that the
//! Deployment of an Instance gives to the real server. Further variables, for tests:
//!
//! | Variable | Effect |
//! |---|---|
//! | `STAND_IN_TLS12=true` | speaks only TLS 1.2 |
//! | `STAND_IN_NO_STREAM=true` | lacks `StreamAlerts` |
//! | `STAND_IN_NOT_SERVING=true` | `Health` reports `NOT_SERVING` |
//! | `STAND_IN_ALERTS`, `STAND_IN_ANALYSIS` | JSON to respond with; see [`Config`] |

use http::{Request, Response, StatusCode};
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use opsdeck_chatcli_stand_in::{Config, Error, Jwt, StandIn, Tls};
use std::{collections::HashMap, convert::Infallible, env, fs, net::IpAddr, process::ExitCode};
use tokio::{
    net::TcpListener,
    signal::unix::{SignalKind, signal},
};

const VALUE_FLAGS: &str = "--port --metrics-port --provider --model --watch-deployment --watch-namespace \
    --watch-interval --watch-window --watch-max-log-lines";
/// Each of these files is read, so that a missing volume stops the server.
const FILE_FLAGS: &str = "--tls-cert --tls-key --tls-client-ca --mcp-config --watch-config";

/// The value of each flag, or the content of its file.
type Flags = HashMap<String, String>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    match run().await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("chatcli stand-in: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn run() -> Result<(), Error> {
    // Process 1 of a container ignores signals for which it has no handler.
    let mut terminate = signal(SignalKind::terminate())?;
    let flags = flags()?;
    let config = config(&flags)?;
    let health = TcpListener::bind((config.listen.ip(), port(&flags, "--metrics-port", 9090)?)).await?;
    let server = StandIn::start(config).await?;
    println!("gRPC on {}, /healthz on {}", server.address(), health.local_addr()?);
    loop {
        tokio::select! {
            _ = terminate.recv() => return Ok(()),
            Ok((socket, _)) = health.accept() => {
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(socket), service_fn(healthz)));
            }
        }
    }
}

async fn healthz(request: Request<Incoming>) -> Result<Response<String>, Infallible> {
    let mut response = Response::new(String::new());
    if !matches!(request.uri().path(), "/healthz" | "/metrics") {
        *response.status_mut() = StatusCode::NOT_FOUND;
    }
    Ok(response)
}

fn flags() -> Result<Flags, Error> {
    let (mut arguments, mut flags) = (env::args().skip(1), Flags::new());
    if arguments.next().as_deref() != Some("server") {
        return Err("usage: chatcli server [FLAG VALUE]...".into());
    }
    while let Some(argument) = arguments.next() {
        let (flag, value) = match argument.split_once('=') {
            Some((flag, value)) => (flag, value.to_owned()),
            None => (&*argument, arguments.next().ok_or(format!("{argument} needs a value"))?),
        };
        let is_among = |known: &str| known.split(' ').any(|known| known == flag);
        let value = if is_among(FILE_FLAGS) {
            read(&value)?
        } else if is_among(VALUE_FLAGS) {
            value
        } else {
            return Err(format!("unknown flag {flag}").into());
        };
        flags.insert(flag.to_owned(), value);
    }
    Ok(flags)
}

fn config(flags: &Flags) -> Result<Config, Error> {
    let defaults = Config::default();
    let json = |name: &str, default: serde_json::Value| match variable(name) {
        Some(text) => serde_json::from_str(&text).map_err(|error| format!("{name}: {error}")),
        None => Ok(default),
    };
    let ip: IpAddr = match variable("CHATCLI_BIND_ADDRESS").as_deref() {
        None => [0, 0, 0, 0].into(),
        Some("localhost") => [127, 0, 0, 1].into(),
        Some(address) => address.parse()?,
    };
    Ok(Config {
        listen: (ip, port(flags, "--port", 50051)?).into(),
        tls: tls(flags)?,
        token: variable("CHATCLI_SERVER_TOKEN"),
        jwt: variable("CHATCLI_JWT_SECRET").map(|secret| Jwt {
            secret,
            issuer: variable("CHATCLI_JWT_ISSUER"),
            audience: variable("CHATCLI_JWT_AUDIENCE"),
        }),
        provider: flags.get("--provider").cloned().unwrap_or(defaults.provider),
        model: flags.get("--model").cloned().unwrap_or(defaults.model),
        is_serving: !is_on("STAND_IN_NOT_SERVING"),
        has_stream: !is_on("STAND_IN_NO_STREAM"),
        heartbeat: defaults.heartbeat,
        alerts: json("STAND_IN_ALERTS", defaults.alerts)?,
        analysis: json("STAND_IN_ANALYSIS", defaults.analysis)?,
    })
}

fn tls(flags: &Flags) -> Result<Option<Tls>, Error> {
    let Some(certificate) = flags.get("--tls-cert") else {
        return Ok(None);
    };
    let from_variable = variable("CHATCLI_SERVER_TLS_CLIENT_CA").map(|file| read(&file));
    Ok(Some(Tls {
        certificate: certificate.clone(),
        key: flags.get("--tls-key").ok_or("--tls-cert needs --tls-key")?.clone(),
        client_ca: flags.get("--tls-client-ca").cloned().or(from_variable.transpose()?),
        only_tls12: is_on("STAND_IN_TLS12"),
    }))
}

fn port(flags: &Flags, flag: &str, default: u16) -> Result<u16, Error> {
    Ok(flags.get(flag).map_or(Ok(default), |port| port.parse())?)
}

fn read(file: &str) -> Result<String, String> {
    fs::read_to_string(file).map_err(|error| format!("cannot read {file}: {error}"))
}

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

fn is_on(name: &str) -> bool {
    variable(name).as_deref() == Some("true")
}

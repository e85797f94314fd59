//! The commands `opsdeck login` and `opsdeck logout`. See [`opsdeck_server::auth::terminal`].

use super::{
    ServerArgs,
    client::{Client, ServerUrl, api_key},
    logins::Logins,
    to_stderr, warn,
};
use crate::cli::{mcp::open_in_browser, terminal::GREEN};
use axum::{BoxError, Router, routing::get};
use clap::Args;
use http::{Method, Response, StatusCode, Uri};
use opsdeck_api::{Query, whoami::WhoAmI};
use opsdeck_server::{
    auth::terminal::challenge,
    pages::{START_PATH, TOKEN_PATH},
    state::SignInLink,
};
use std::{net::Ipv4Addr, time::Duration};
use tokio::{net::TcpListener, sync::mpsc, time::timeout};
use tokio_util::sync::CancellationToken;

const BROWSER_TIMEOUT: Duration = Duration::from_mins(10);
/// The time in which the browser gets its page before the command goes on.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub struct LoginArgs {
    #[command(flatten)]
    server: ServerArgs,
    /// Only print the link.
    #[arg(long)]
    no_browser: bool,
    /// Port on 127.0.0.1 for the sign-in callback, for `ssh -L` [default: a free one].
    #[arg(long)]
    port: Option<u16>,
}

pub(super) async fn log_in(args: &LoginArgs) -> Result<(), BoxError> {
    let url = Logins::read()?.server(&args.server)?;
    if !url.is_private {
        return Err(format!("{url} has no encryption, so others could read the token. Use https").into());
    }
    let client = Client::anonymous(url.clone())?;
    if exchange(&client, Query::default()).await?.status() == StatusCode::NOT_FOUND {
        return Err(format!("{url} has no single sign-on. Check the URL, or set $OPSDECK_API_KEY instead").into());
    }
    let verifier = SignInLink::random_token()? + &SignInLink::random_token()?;
    let answer = ask_browser(args, &url, challenge(&verifier)).await?;
    let issuer = answer.first("iss").unwrap_or_default();
    if issuer.parse().ok().as_ref() != Some(&url) {
        return Err(
            format!("the browser has signed in to {issuer}, not to {url}. Set --server to the public URL").into(),
        );
    }
    let form = Query::default().with("code", answer.first("code").unwrap_or_default());
    let response = exchange(&client, form.with("verifier", &verifier)).await?;
    if !response.status().is_success() {
        return Err(format!("{url} has refused the sign-in with {}. Try again", response.status()).into());
    }
    let token = response.into_body();
    let WhoAmI {
        identity,
        role,
        grants,
        expires_at,
        ..
    } = client.with_token(&token)?.get("/whoami").await?;
    Logins::read()?.add(&url, token)?;
    let end = expires_at.unwrap_or_default();
    let role = match grants.0.as_slice() {
        [] | [_] => role,
        several => Vec::from_iter(several.iter().rev().map(ToString::to_string)).join(" "),
    };
    to_stderr(|text| text.styled(GREEN, format!("Signed in to {url} as {identity} ({role}) until {end}.")));
    if api_key().is_some() {
        warn("commands use $OPSDECK_API_KEY for as long as it is set.");
    }
    Ok(())
}

pub(super) async fn log_out(args: &ServerArgs) -> Result<(), BoxError> {
    let logins = Logins::read()?;
    let url = logins.server(args)?;
    if let Some(token) = logins.token(&url) {
        let client = Client::anonymous(url.clone())?.with_token(token)?;
        logins.remove(&url)?;
        let ended = client.call(Method::DELETE, "/session", String::new()).await;
        ended.map_err(|error| format!("the token is deleted, but stays valid until it expires: {error}"))?;
        // The server responds alike if it could not store the sign-out.
        if client.get::<WhoAmI>("/whoami").await.is_ok() {
            warn("a replica still accepts the deleted token, at most until it expires.");
        }
    }
    to_stderr(|text| text.line(format!("Signed out of {url}.")));
    Ok(())
}

async fn exchange(client: &Client, form: Query) -> Result<Response<String>, BoxError> {
    let response = client.send(
        Method::POST,
        TOKEN_PATH,
        "application/x-www-form-urlencoded",
        form.to_string(),
    );
    Ok(response.await?.map(|body| String::from_utf8_lossy(&body).into_owned()))
}

/// Sends the browser to the server, and returns the query with which it comes back.
async fn ask_browser(args: &LoginArgs, url: &ServerUrl, challenge: String) -> Result<Query, BoxError> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, args.port.unwrap_or(0))).await;
    let listener = listener.map_err(|error| format!("cannot wait for the browser: {error}. Check --port"))?;
    let query = Query::default().with("port", &listener.local_addr()?.port().to_string());
    let link = query.with("challenge", &challenge).on(&format!("{url}{START_PATH}"));
    to_stderr(|text| text.command("To sign in, open ", &link));
    if !args.no_browser {
        // Without a browser, the user has the printed link.
        let _ = open_in_browser(&link);
    }
    let (sender, mut answers) = mpsc::channel(1);
    let receive = move |uri: Uri| async move {
        let query = Query::parse(uri.query().unwrap_or_default());
        if query.first("state") != Some(&challenge) {
            return (
                StatusCode::BAD_REQUEST,
                "This is the answer to another opsdeck login.\n",
            );
        }
        let _ = sender.try_send(query);
        (StatusCode::OK, "You can close this tab. The terminal has the result.\n")
    };
    let stop = CancellationToken::new();
    let server = axum::serve(listener, Router::new().route("/", get(receive)));
    let server = tokio::spawn(
        server
            .with_graceful_shutdown(stop.clone().cancelled_owned())
            .into_future(),
    );
    let answer = timeout(BROWSER_TIMEOUT, answers.recv()).await.ok().flatten();
    stop.cancel();
    let _ = timeout(RESPONSE_TIMEOUT, server).await;
    Ok(answer.ok_or("the browser has not returned. Run opsdeck login again")?)
}

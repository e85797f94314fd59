//! `opsdeck diagnose --web`: one dashboard for each cluster.

use super::{DiagnoseArgs, contexts, read_recording, report::count_problems};
use crate::{
    cli::{
        explanations::ExplanationConfig,
        print,
        progress::show_progress,
        terminal::{RED, Text},
    },
    config::{Config, DiagnosisInput},
    run,
};
use axum::BoxError;
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use opsdeck_server::state::{AppState, SignInLink};
use std::{net::SocketAddr, sync::PoisonError, time::Duration};
use tokio::{runtime::Runtime, time::timeout};

/// After this time, a link is printed without the number of problems.
const FIRST_CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// Shows the problems in the dashboard until the process is stopped.
pub(super) fn serve(args: &DiagnoseArgs) -> Result<(), BoxError> {
    if args.contexts.are_several() {
        return Runtime::new()?.block_on(serve_contexts(args));
    }
    let input = if args.file.is_empty() {
        DiagnosisInput::Cluster(args.contexts.first(), args.namespaces()?)
    } else {
        DiagnosisInput::Recording(Box::new(read_recording(args)?))
    };
    let key = SignInLink::random_token()?;
    let mut config = configure(args, input, &key)?;
    config.prometheus_signals = args.signals.for_terminal()?;
    run::run(config)
}

fn configure(args: &DiagnoseArgs, input: DiagnosisInput, key: &str) -> Result<Config, BoxError> {
    let model = args.explain.explainer()?.and_then(|explainer| explainer.model);
    Ok(Config {
        explanations: model.map(ExplanationConfig::new),
        ..Config::for_diagnosis_with_key(input, key)?
    })
}

async fn serve_contexts(args: &DiagnoseArgs) -> Result<(), BoxError> {
    // Browsers share cookies between ports. With several keys, each sign-in would end the last one.
    let key = &SignInLink::random_token()?;
    let names = args.contexts.names()?;
    let mut servers = FuturesUnordered::new();
    for name in &names {
        let input = DiagnosisInput::Cluster(args.contexts.access(name), args.namespaces()?);
        let mut config = configure(args, input, key)?;
        config.prometheus_signals = contexts::signal_settings(args)?;
        // The server would print its link without the name of the context.
        config.sign_in_token = None;
        let server = run::serve(config, move |app, address| {
            tokio::spawn(print_link(name.clone(), app.clone(), address, key.clone()));
        });
        servers.push(async move { server.await.map_err(|error| (name, error)) });
    }
    print("Each cluster has its own dashboard, and each link signs in once. Stop with Ctrl+C.\n")?;
    let mut failed = Vec::new();
    // Only a signal ends a server without an error. Servers that still connect do not notice it.
    while let Some(Err((name, error))) = servers.next().await {
        let mut text = Text::for_stdout();
        text.styled(RED, format!("{name}: Not checked: {error}"));
        show_progress("");
        let _ = print(&text.to_string());
        failed.push(name.as_str());
    }
    contexts::require_all_checked(&failed)
}

async fn print_link(name: String, app: AppState, address: SocketAddr, key: String) {
    let url = format!("http://{address}/sign-in/{key}");
    *app.sign_in_link.lock().unwrap_or_else(PoisonError::into_inner) = Some(SignInLink::with_key(key));
    let mut latest = app.latest.clone();
    let _ = timeout(FIRST_CHECK_TIMEOUT, latest.wait_for(Option::is_some)).await;
    let result = latest.borrow().as_ref().map_or("Still checking".into(), |observed| {
        let findings = observed.diagnosis.findings.iter();
        count_problems(findings.filter(|finding| finding.is_relevant()).count())
    });
    let mut text = Text::for_stdout();
    text.command(&format!("{name}: {result}. Open "), &url);
    show_progress("");
    let _ = print(&text.to_string());
}

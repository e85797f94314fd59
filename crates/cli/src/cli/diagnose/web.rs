//! `opsdeck diagnose --web`: one dashboard for each cluster, and one list for several.

mod member;

use super::{DiagnoseArgs, contexts, read_recording};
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
use futures_util::future::try_join_all;
use jiff::Timestamp;
use opsdeck_api::Phrase;
use opsdeck_cluster::Unreachable;
use opsdeck_controllers::fleet::PUBLISH_INTERVAL;
use opsdeck_diagnosis::LogRules;
use opsdeck_server::state::SignInLink;
use opsdeck_store::fleet::Fleet;
use std::{cell::RefCell, collections::BTreeSet, future::pending, sync::Arc, time::Duration};
use tokio::{runtime::Runtime, sync::oneshot, time::sleep};

/// Delay before the next try to reach a cluster that has never responded.
const RETRY_DELAY: Duration = Duration::from_secs(30);

/// Shows the problems in the dashboard until the process is stopped.
pub(super) fn serve(args: &DiagnoseArgs, rules: LogRules) -> Result<(), BoxError> {
    if args.contexts.are_several() {
        return Runtime::new()?.block_on(serve_contexts(args));
    }
    let input = if args.file.is_empty() {
        DiagnosisInput::Cluster(args.contexts.first(), args.namespaces()?)
    } else {
        DiagnosisInput::Recording(Box::new(read_recording(args, rules)?))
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
        rules: args.rules.open()?,
        workload_logs: true,
        ..Config::for_diagnosis_with_key(input, key)?
    })
}

async fn serve_contexts(args: &DiagnoseArgs) -> Result<(), BoxError> {
    // Browsers share cookies between ports, so one key gives one session for all servers.
    let key = &SignInLink::random_token()?;
    let names = args.contexts.names()?;
    let (namespaces, prometheus) = (args.namespaces()?, args.signals.for_several_clusters()?);
    let config_of = |name: &str| {
        let input = DiagnosisInput::Cluster(args.contexts.access(name), namespaces.clone());
        Ok(Config {
            prometheus_signals: prometheus.clone(),
            sign_in_token: None,
            ..configure(args, input, key)?
        })
    };
    let (started, fleet) = oneshot::channel();
    let list = run::serve(
        Config::for_diagnosis_with_key(DiagnosisInput::Contexts, key)?,
        |app, _| {
            // The first page must not be an empty list without warnings.
            for name in &names {
                member::add(&app.fleet, name, None);
            }
            tokio::spawn(publish(app.fleet.clone()));
            let _ = started.send(app.fleet.clone());
        },
    );
    let unread = RefCell::new(BTreeSet::from_iter(names.iter().map(String::as_str)));
    let dashboards = async {
        let fleet = fleet.await?;
        try_join_all(
            names
                .iter()
                .map(|name| serve_context(name, &config_of, &fleet, &unread)),
        )
        .await?;
        pending::<Result<(), BoxError>>().await
    };
    // A signal ends the list. Servers that still connect would not notice it.
    tokio::select! {
        result = list => result?,
        result = dashboards => result?,
    }
    contexts::require_all_checked(&Vec::from_iter(unread.take()))
}

/// Removes `name` from `unread` when its dashboard starts. Fails only for invalid arguments.
async fn serve_context(
    name: &str,
    config_of: &impl Fn(&str) -> Result<Config, BoxError>,
    fleet: &Fleet,
    unread: &RefCell<BTreeSet<&str>>,
) -> Result<(), BoxError> {
    for attempt in 0_u64.. {
        let server = run::serve(config_of(name)?, |app, address| {
            unread.borrow_mut().remove(name);
            tokio::spawn(member::follow(member::add(fleet, name, Some(address)), app.clone()));
        });
        let Err(error) = server.await else { break };
        let message = format!("Not checked: {error}");
        if attempt == 0 {
            let mut text = Text::for_stdout();
            text.styled(RED, format!("{name}: {message}"));
            show_progress("");
            let _ = print(&text.to_string());
        }
        if let Some(handle) = fleet.member(name) {
            member::set_stale(&handle, Phrase::verbatim(message));
        }
        // A failed sign-in command could open a window at each try.
        if !error.is::<Unreachable>() {
            break;
        }
        sleep(RETRY_DELAY).await;
    }
    Ok(())
}

async fn publish(fleet: Arc<Fleet>) {
    loop {
        fleet.publish(Timestamp::now());
        sleep(PUBLISH_INTERVAL).await;
    }
}

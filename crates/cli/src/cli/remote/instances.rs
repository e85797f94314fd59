//! The command `opsdeck instances`.

use super::{CommonArgs, client::Client, incidents::listed_part};
use crate::cli::terminal::{BOLD, GREEN, RED, Text};
use axum::BoxError;
use clap::Args;
use opsdeck_api::{List, Query, Role, instance::InstanceItem};

#[derive(Debug, Args)]
pub struct InstancesArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// List all namespaces, which is the default.
    #[arg(short = 'A', long, conflicts_with = "namespace")]
    all_namespaces: bool,
}

pub(super) async fn list(args: &InstancesArgs) -> Result<(), BoxError> {
    let common = &args.common;
    let (client, caller) = Client::connect(&common.server).await?;
    let part = listed_part(common.namespace.as_deref(), &caller.grants.scope(Role::Viewer))?;
    let query = Query::default().with("namespace", common.namespace.as_deref().unwrap_or_default());
    let mut items: Vec<InstanceItem> = client.list("/instances", query).await?;
    items.sort_by_key(|it| (it.ready, it.is_usable()));
    let count = match items.len() {
        0 => "No Instances".to_owned(),
        1 => "1 Instance".to_owned(),
        total => format!("{total} Instances"),
    };
    let list = List::whole("InstanceList", items);
    common.print(&list, |text| {
        for instance in &list.items {
            write_instance(text, instance);
            text.line("");
        }
        text.line(format!("{count}{part} at {}", client.url));
    })
}

fn write_instance(text: &mut Text, instance: &InstanceItem) {
    let state = match (instance.ready, instance.is_usable()) {
        (true, true) => (GREEN, "READY"),
        (true, false) => (RED, "UNREACHABLE"),
        (false, _) => (RED, "NOT READY"),
    };
    text.heading(state, (BOLD, &format!("{}/{}", instance.namespace, instance.name)));
    let mut facts = vec![
        format!("{}/{} pods ready", instance.ready_replicas, instance.replicas),
        format!("provider {}", instance.provider),
    ];
    facts.extend(instance.model.iter().map(|model| format!("model {model}")));
    facts.extend(instance.version.iter().map(|version| format!("version {version}")));
    text.entry("Status: ", [facts.join(", ").replace('\n', " ")]);
    let (problems, _) = instance.split_conditions();
    for problem in &problems {
        let message = problem.message.as_deref().unwrap_or(&problem.status);
        text.entry("Problem: ", [format!("{}: {message}", problem.kind)]);
    }
}

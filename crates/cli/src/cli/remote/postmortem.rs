//! The command `opsdeck postmortem`.

use super::{
    client::{Client, in_namespace},
    incidents::IncidentArgs,
    names::reference,
};
use crate::cli::{
    fix::FixFormat,
    print,
    terminal::{printable, to_json},
};
use axum::BoxError;
use http::Method;
use opsdeck_api::{Query, postmortem::PostMortemItem};

pub(super) async fn run(args: &IncidentArgs) -> Result<(), BoxError> {
    let (client, _) = Client::connect(&args.common.server).await?;
    let PostMortemItem { name, namespace, .. } = find(&client, args).await?;
    let target = |part: &str| in_namespace(&format!("/postmortems/{name}{part}"), &namespace);
    let text = match args.common.output {
        FixFormat::Json => to_json(&client.get::<PostMortemItem>(&target("")).await?)?,
        FixFormat::Text => {
            let markdown = client.call(Method::GET, &target("/markdown"), String::new()).await?;
            printable(&String::from_utf8_lossy(&markdown))
        }
    };
    print(&text)?;
    Ok(())
}

/// A post-mortem outlasts its incident, and then has only its name and the number in its title.
async fn find(client: &Client, args: &IncidentArgs) -> Result<PostMortemItem, BoxError> {
    let incident = match args.find(client).await {
        Ok(incident) => incident,
        Err(error) => {
            let (namespace, wanted) = (args.common.namespace.as_deref().unwrap_or_default(), &args.incident);
            let query = Query::default()
                .with("namespace", namespace)
                .with("q", wanted.trim_start_matches("pm-"));
            let mut found: Vec<PostMortemItem> = client.list("/postmortems", query).await?;
            found.retain(|item| {
                item.name == *wanted || item.issue_ref == *wanted || item.title.starts_with(&format!("{wanted} "))
            });
            return <[_; 1]>::try_from(found).map(|[item]| item).map_err(|_| error);
        }
    };
    let query = Query::default()
        .with("namespace", &incident.namespace)
        .with("issue", &incident.name);
    let found = client.page("/postmortems", query).await?.items.into_iter().next();
    let reason = "Opsdeck writes one when a critical or a repaired incident is resolved";
    Ok(found.ok_or_else(|| format!("{} has no post-mortem. {reason}", reference(&incident)))?)
}

//! The commands `opsdeck oncall`, `opsdeck week` and `opsdeck follow-up`.

use super::{
    CommonArgs,
    client::{Client, in_namespace},
    incidents::listed_part,
    names::{Names, find_incident, reference},
};
use crate::cli::terminal::BOLD;
use axum::BoxError;
use clap::Args;
use opsdeck_api::{List, Query, Role, analytics::WeekReview, on_call::OnCall, postmortem::PostMortemItem};
use opsdeck_domain::views::analytics::describe_week;
use serde_json::json;

#[derive(Debug, Args)]
pub struct TeamArgs {
    /// Only this owner [default: all].
    #[arg(long)]
    owner: Option<String>,
    #[command(flatten)]
    common: CommonArgs,
}

#[derive(Debug, Args)]
pub struct FollowUpArgs {
    /// The id that `opsdeck week` prints in brackets. With --add, the incident or its post-mortem.
    id: String,
    /// Add a follow-up with this text.
    #[arg(long, value_name = "TEXT", conflicts_with = "done", required_unless_present_any = ["owner", "due", "done"])]
    add: Option<String>,
    /// Assignee of the follow-up.
    #[arg(long)]
    owner: Option<String>,
    /// The due date, such as 2026-10-31.
    #[arg(long, value_name = "DATE")]
    due: Option<String>,
    /// Mark the follow-up as done.
    #[arg(long)]
    done: bool,
    #[command(flatten)]
    common: CommonArgs,
}

pub(super) async fn on_call(TeamArgs { owner, common }: &TeamArgs) -> Result<(), BoxError> {
    let (client, _) = Client::connect(&common.server).await?;
    let mut list = List::whole("OnCallList", client.list::<OnCall>("/oncall", Query::default()).await?);
    if !list.items.iter().any(|it| it.owner == *owner) {
        let names = Names {
            owner: owner.as_deref(),
            ..Names::default()
        };
        names.warn_if_unknown(&client).await;
    }
    (list.items).retain(|it| owner.is_none() || it.owner.is_none() || it.owner == *owner);
    common.print(&list, |text| {
        if list.items.is_empty() {
            text.line("No on-call calendar. An admin adds one with the chart value onCall.calendars.");
        }
        for calendar in &list.items {
            text.styled(BOLD, calendar.owner.as_deref().unwrap_or("Default calendar"));
            let is_complete = calendar.error.is_none() && calendar.warning.is_none();
            let gap = (calendar.now.is_empty() && is_complete).then(|| "nobody".to_owned());
            let now = (calendar.now.iter()).map(|it| format!("{} until {}", it.person, it.ends_at));
            let next = (calendar.next.iter()).map(|it| format!("{} from {}", it.person, it.starts_at));
            text.entry("Now: ", now.chain(gap));
            text.entry("Next: ", next);
            text.entry("Error: ", calendar.error.as_deref());
            text.entry("Warning: ", calendar.warning.as_deref());
        }
    })
}

pub(super) async fn week(TeamArgs { owner, common }: &TeamArgs) -> Result<(), BoxError> {
    let (client, caller) = Client::connect(&common.server).await?;
    let part = listed_part(common.namespace.as_deref(), &caller.grants.scope(Role::Viewer))?;
    let names = Names {
        namespace: common.namespace.as_deref(),
        owner: owner.as_deref(),
        ..Names::default()
    };
    names.warn_if_unknown(&client).await;
    let query = namespace_query(common).with("owner", owner.as_deref().unwrap_or_default());
    let review: WeekReview = client.get(&query.on("/analytics/week")).await?;
    common.print(&review, |text| {
        text.styled(BOLD, format!("The last 7 days{part}"));
        for (label, lines) in describe_week(&review) {
            text.entry(&format!("{label}: "), lines);
        }
    })
}

pub(super) async fn follow_up(args: &FollowUpArgs) -> Result<(), BoxError> {
    let (id, (client, _)) = (&args.id, Client::connect(&args.common.server).await?);
    let mut found: Vec<PostMortemItem> = client.list("/postmortems", namespace_query(&args.common)).await?;
    let is_named = |it: &PostMortemItem| it.name == *id || it.follow_ups.iter().any(|it| it.id == *id);
    if args.add.is_some() && !found.iter().any(is_named) {
        let incident = find_incident(&client, args.common.namespace.as_deref(), id).await?;
        found.retain(|it| it.issue_ref == incident.name && it.namespace == incident.namespace);
        if found.is_empty() {
            let number = reference(&incident);
            return Err(format!("{number} has no post-mortem. To keep a note, use opsdeck comment").into());
        }
    } else {
        found.retain(is_named);
    }
    let [PostMortemItem { name, namespace, .. }] = &found[..] else {
        return Err(format!("{} post-mortems match {id}. Check it, and the namespace", found.len()).into());
    };
    let (verb, mut body) = match &args.add {
        Some(text) => ("follow-ups", json!({"text": text})),
        None => ("update-follow-up", json!({"id": id, "done": args.done.then_some(true)})),
    };
    (body["owner"], body["due"]) = (json!(args.owner), json!(args.due));
    let target = in_namespace(&format!("/postmortems/{name}/{verb}"), namespace);
    let saved: PostMortemItem = client.post(&target, &body).await?;
    (args.common).print(&saved, |text| {
        let title = if saved.title.is_empty() { name } else { &saved.title };
        text.line(format!("Saved in the post-mortem {}", title.replace('\n', " ")));
    })
}

fn namespace_query(args: &CommonArgs) -> Query {
    Query::default().with("namespace", args.namespace.as_deref().unwrap_or_default())
}

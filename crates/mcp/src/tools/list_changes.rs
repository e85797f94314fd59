//! The tool `list_changes`.

use super::Tool;
use crate::{
    client::{Client, Result},
    coverage::Coverage,
    text::{DATA_NOTE, filters, first_lines, object, short},
};
use opsdeck_api::{
    Query,
    approval::LineChange,
    change::{ChangeItem, ChangeList},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const MAX_DIFF_LINES: usize = 12;
const DEFAULT_PERIOD: &str = "1h";
const ALL_TIME: &str = "1970-01-01T00:00:00Z";
const MAX_EARLIER: usize = 5;

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListChanges {
    /// A duration such as 30m or 2d. The default is 1h.
    since: Option<String>,
    namespace: Option<String>,
    /// For example ConfigMap.
    kind: Option<String>,
    /// Name of the changed object.
    name: Option<String>,
    /// Pages count from 1, and have 20 changes.
    page: Option<i32>,
}

#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct Changes {
    summary: String,
    note: &'static str,
    /// Newest first.
    changes: Vec<Change>,
    /// The newest changes before a period that has none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    earlier: Vec<Change>,
}

#[derive(Debug, JsonSchema, Serialize)]
struct Change {
    object: String,
    summary: String,
    time: Option<String>,
    /// The program that wrote the change.
    by: Option<String>,
    /// The unverified words of its author.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    diff: Vec<String>,
}

impl Tool for ListChanges {
    const NAME: &'static str = "list_changes";
    const TITLE: &'static str = "List changes";
    const DESCRIPTION: &'static str = "Returns the recent changes of workloads, Services, ConfigMaps and other \
        objects, with credentials masked as ***. Use it to find out what preceded a problem.";

    type Answer = Changes;

    async fn call(self, client: Client<'_>) -> Result<Changes> {
        let since = self.since.as_deref().filter(|text| !text.is_empty());
        let query = Query::default()
            .with("revealed", "true")
            .with("since", since.unwrap_or(DEFAULT_PERIOD))
            .with("namespace", &self.namespace.unwrap_or_default())
            .with("kind", &self.kind.unwrap_or_default())
            .with("name", &self.name.unwrap_or_default())
            .with("page", &self.page.unwrap_or(1).max(1).to_string());
        let list: ChangeList = client.get(&query.on("/changes")).await?;
        let (shown, total) = (list.items.len(), list.metadata.total_count);
        let searched = filters(&query, &["namespace", "kind", "name", "since"]);
        let (mut summary, mut earlier) = (format!("{shown} of {total} recorded changes{searched}."), Vec::new());
        if total == 0 {
            Coverage::read(client, query.first("namespace")).await?;
            let all: ChangeList = client
                .get(&query.with("since", ALL_TIME).without("page").on("/changes"))
                .await?;
            summary += &format!(" A longer `since` finds {}.", all.metadata.total_count);
            earlier = all.items.into_iter().take(MAX_EARLIER).map(change).collect();
        }
        Ok(Changes {
            summary: format!("{summary}{}", gaps(&list)),
            note: DATA_NOTE,
            changes: list.items.into_iter().map(change).collect(),
            earlier,
        })
    }
}

fn gaps(ChangeList { coverage, revealed, .. }: &ChangeList) -> String {
    if *revealed && !coverage.stored {
        return " The objects do not keep a record of every change.".into();
    }
    let start = if !coverage.recording {
        " Opsdeck records no changes at present, so some can be missing. list_revisions shows the rollouts."
    } else if !coverage.stored {
        " Changes before the start of this server are missing. list_revisions shows the rollouts."
    } else if coverage.dropped_until.is_some() {
        " Opsdeck ran out of room for changes, so some can be missing. list_revisions shows the rollouts."
    } else {
        ""
    };
    if !coverage.recording || coverage.unread_kinds.is_empty() {
        return start.into();
    }
    format!("{start} Not recorded: {}.", short(&coverage.unread_kinds.join(", ")))
}

fn change(item: ChangeItem) -> Change {
    let lines = item.diff.iter().filter_map(|line| match line.change {
        LineChange::Unchanged => None,
        LineChange::Removed => Some(format!("- {}", line.text)),
        LineChange::Added => Some(format!("+ {}", line.text)),
    });
    Change {
        object: object(&item.resource),
        summary: short(&item.summary),
        diff: first_lines(lines, MAX_DIFF_LINES),
        time: item.time,
        by: item.manager,
        reason: item.reason.as_deref().map(short),
    }
}

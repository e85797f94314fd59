//! The tool `list_changes`.

use super::Tool;
use crate::{
    client::{Client, Result},
    text::{DATA_NOTE, first_lines, object, short},
};
use opsdeck_api::{
    Query,
    approval::LineChange,
    change::{ChangeCoverage, ChangeItem, ChangeList},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const MAX_DIFF_LINES: usize = 12;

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
        let query = Query::default()
            .with("since", &self.since.unwrap_or_default())
            .with("namespace", &self.namespace.unwrap_or_default())
            .with("kind", &self.kind.unwrap_or_default())
            .with("name", &self.name.unwrap_or_default())
            .with("page", &self.page.unwrap_or(1).to_string());
        let list: ChangeList = client.get(&query.on("/changes")).await?;
        let (shown, total) = (list.items.len(), list.metadata.total_count);
        Ok(Changes {
            summary: format!("{shown} of {total} recorded changes.{}", gaps(&list.coverage)),
            note: DATA_NOTE,
            changes: list.items.into_iter().map(change).collect(),
        })
    }
}

fn gaps(coverage: &ChangeCoverage) -> String {
    if !coverage.recording {
        return " Opsdeck watches no cluster at present, so changes can be missing.".into();
    }
    let start = if coverage.stored {
        ""
    } else {
        " Changes before the start of this server are missing."
    };
    match coverage.unread_kinds.join(", ").as_str() {
        "" => start.into(),
        kinds => format!("{start} Not recorded: {}.", short(kinds)),
    }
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

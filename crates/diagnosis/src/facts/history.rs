//! The facts of earlier deploys that no object shows any more. The journal stores them.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    Cluster,
    metadata::created,
    migrations::{self, Migration},
    runs::{self, Run},
    traces::{self, Trace},
};
use crate::model::ResourceRef;

/// The Jobs, migrations and routine of recent deploys, newest first.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub struct DeployHistory {
    pub(crate) runs: Vec<Run>,
    pub(crate) migrations: Vec<Migration>,
    pub(crate) traces: Vec<Trace>,
}

impl DeployHistory {
    /// Returns the history with what the objects and logs show at present.
    pub(crate) fn after(cluster: &Cluster, now: Timestamp) -> Self {
        let mut history = Self {
            runs: runs::to_keep(cluster, now),
            migrations: migrations::to_keep(cluster, now),
            traces: Vec::new(),
        };
        history.traces = traces::to_keep(cluster, &history.runs, now);
        // The next namespace of the same name can belong to another tenant.
        let is_own = |namespace: &str, time: Timestamp| {
            let object = cluster.namespaces.find(&ResourceRef::new("Namespace", "", namespace));
            object.is_none_or(|it| created(&it.metadata) <= Some(time))
        };
        history.runs.retain(|it| is_own(&it.resource.namespace, it.started));
        history.migrations.retain(|it| is_own(&it.container.namespace, it.time));
        history.traces.retain(|it| is_own(&it.namespace, it.time));
        history
    }

    pub fn by_namespace(&self) -> BTreeMap<&str, Self> {
        let mut parts = BTreeMap::<&str, Self>::new();
        for run in &self.runs {
            parts.entry(&run.resource.namespace).or_default().runs.push(run.clone());
        }
        for migration in &self.migrations {
            let part = parts.entry(&migration.container.namespace).or_default();
            part.migrations.push(migration.clone());
        }
        for trace in &self.traces {
            parts.entry(&trace.namespace).or_default().traces.push(trace.clone());
        }
        parts
    }

    /// Adds what another process has seen.
    pub fn merge(&mut self, other: Self) {
        for run in other.runs {
            match self.runs.iter_mut().find(|it| it.is_same(&run)) {
                Some(own) if own.log_end.is_empty() => own.log_end = run.log_end,
                Some(_) => {}
                None => self.runs.push(run),
            }
        }
        for migration in other.migrations {
            if !self.migrations.contains(&migration) {
                self.migrations.push(migration);
            }
        }
        for trace in other.traces {
            if !self.traces.contains(&trace) {
                self.traces.push(trace);
            }
        }
    }

    pub fn is_empty(&self) -> bool {
        self.runs.is_empty() && self.migrations.is_empty() && self.traces.is_empty()
    }

    pub fn bytes(&self) -> usize {
        if self.is_empty() {
            return 0;
        }
        serde_json::to_vec(self).map_or(0, |json| json.len())
    }
}

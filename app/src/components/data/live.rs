//! Live updates. While the page is visible, an event stream of the API tells which kinds of objects
//! changed. `components::resource` then reloads the data that depends on them. A hidden page only
//! reloads approvals, once per minute, because browsers limit the number of connections.

#[cfg(not(feature = "ssr"))]
mod stream;

use leptos::prelude::*;
use opsdeck_api::kinds::{KindInfo, matches_route};
#[cfg(not(feature = "ssr"))]
pub(crate) use stream::connect;

/// State of the event stream.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[cfg_attr(feature = "ssr", expect(dead_code, reason = "only the browser opens the stream"))]
pub(crate) enum Connection {
    /// Not opened yet, or closed because the page is hidden.
    Closed,
    Open,
    /// Lost at this time, in Unix seconds.
    Lost(i64),
}

/// The subject of an event of the stream.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(feature = "ssr", expect(dead_code, reason = "only the browser opens the stream"))]
pub(crate) enum Change {
    Kind(&'static KindInfo),
    /// The responses below these paths of the API.
    Routes(&'static [&'static str]),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Live {
    connection: RwSignal<Connection>,
    /// The changes since the last reload.
    changes: RwSignal<Vec<Change>>,
    /// Time of the last successful read from the cluster. `None` while the data is current.
    data_as_of: RwSignal<Option<String>>,
    has_new_version: RwSignal<bool>,
}

// === impl Change ===

impl Change {
    pub(crate) fn affects(self, path: &str) -> bool {
        // These routes cost many reads of the cluster or of Git, so only the user reloads them.
        let route = path.split('?').next().unwrap_or_default();
        if matches_route("/workloads/{name}/logs", route) || matches_route("/incidents/{name}/code", route) {
            return false;
        }
        match self {
            Self::Kind(kind) => kind.affects(path),
            Self::Routes(routes) => routes.iter().any(|route| path.starts_with(route)),
        }
    }
}

// === impl Live ===

impl Live {
    pub(crate) fn provide(data_as_of: Option<String>) {
        provide_context(Self {
            connection: RwSignal::new(Connection::Closed),
            changes: RwSignal::default(),
            data_as_of: RwSignal::new(data_as_of),
            has_new_version: RwSignal::new(false),
        });
    }

    pub(crate) fn connection(self) -> Connection {
        self.connection.get()
    }

    pub(crate) fn changes(self) -> Vec<Change> {
        self.changes.get()
    }

    pub(crate) fn data_as_of(self) -> Option<String> {
        self.data_as_of.get()
    }

    /// Returns whether the server was updated after the page was rendered.
    pub(crate) fn has_new_version(self) -> bool {
        self.has_new_version.get()
    }
}

//! Pages for rare tasks. Only the server renders them, so they add nothing to the bundle.

use crate::{
    FixEditor, RunbookEditor,
    changes::changes,
    clusters::clusters,
    drills::drills,
    investigations::investigations,
    logs::logs,
    pages::analytics::analytics,
    settings::settings,
    workloads::{workload, workloads},
};
use leptos::prelude::*;
use percent_encoding::percent_decode_str;

/// The server provides the page as context. Links to it need `rel="external"`, because the router
/// of the browser does not know it.
#[derive(Clone, Debug)]
pub enum ServerPage {
    RunbookEditor(Box<RunbookEditor>),
    FixEditor(Box<FixEditor>),
    Settings,
    Analytics,
    Changes,
    Clusters,
    Drills,
    Investigations { namespace: String, name: String },
    Logs { namespace: String, name: String },
    Workloads,
    Workload { namespace: String, name: String },
}

impl ServerPage {
    /// Returns the page at `path`, if it loads its data itself.
    pub fn at(path: &str) -> Option<Self> {
        let decode = |segment| percent_decode_str(segment).decode_utf8_lossy().into_owned();
        Some(match path.split_terminator('/').skip(1).collect::<Vec<_>>()[..] {
            ["settings"] => Self::Settings,
            ["analytics"] => Self::Analytics,
            ["changes"] => Self::Changes,
            ["incidents", namespace, name, "logs"] => Self::Logs {
                namespace: decode(namespace),
                name: decode(name),
            },
            ["incidents", namespace, name, "investigations"] => Self::Investigations {
                namespace: decode(namespace),
                name: decode(name),
            },
            ["clusters"] => Self::Clusters,
            ["drills"] => Self::Drills,
            ["workloads"] => Self::Workloads,
            ["workloads", namespace, name] => Self::Workload {
                namespace: decode(namespace),
                name: decode(name),
            },
            _ => return None,
        })
    }

    pub(crate) fn view(&self) -> AnyView {
        match self {
            Self::RunbookEditor(editor) => editor.view(),
            Self::FixEditor(editor) => editor.view(),
            Self::Settings => settings(),
            Self::Analytics => analytics(),
            Self::Changes => changes(),
            Self::Logs { namespace, name } => logs(namespace, name),
            Self::Investigations { namespace, name } => investigations(namespace, name),
            Self::Clusters => clusters(),
            Self::Drills => drills(),
            Self::Workloads => workloads(),
            Self::Workload { namespace, name } => workload(namespace, name),
        }
    }
}

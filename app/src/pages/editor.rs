//! The editors: plain forms, which the server renders again after each button.

use crate::{FixEditor, ProposalEditor, RunbookEditor};
use leptos::prelude::*;

/// The handler of a form provides its state as context. Links to an editor need `rel="external"`.
#[derive(Clone, Debug)]
pub enum Editor {
    Runbook(Box<RunbookEditor>),
    Fix(Box<FixEditor>),
    Proposal(Box<ProposalEditor>),
}

impl Editor {
    pub(crate) fn view(&self) -> AnyView {
        match self {
            Self::Runbook(editor) => editor.view(),
            Self::Fix(editor) => editor.view(),
            Self::Proposal(editor) => editor.view(),
        }
    }
}

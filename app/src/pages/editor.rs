//! The editors: forms whose buttons add and remove fields. Only the server renders them, which
//! keeps them out of the bundle, so links to an editor need `rel="external"`.

mod fields;
mod fix;
mod proposal;
mod runbook;

pub use runbook::EditorChoices;

use crate::{
    Submission,
    base::client::{ApiError, ServerApi, convert},
};
use fix::FixEditor;
use leptos::prelude::*;
use opsdeck_api::{
    Query, Single,
    fix::{Fix, FixState},
    form::Write,
    operation::WorkloadOperation,
};
use percent_encoding::percent_decode_str;
use proposal::ProposalEditor;
use runbook::RunbookEditor;
use serde_json::Value;

/// The button with which `app/js/editor.js` has a draft rendered.
const RESTORE: &str = "restore";

/// The handler of a form provides its state as context.
#[derive(Clone, Debug)]
pub enum Editor {
    Runbook(Box<RunbookEditor>),
    Fix(Box<FixEditor>),
    Proposal(Box<ProposalEditor>),
}

impl Editor {
    /// Opens the editor at a path below the base path.
    pub async fn open(api: &ServerApi, path: &str, query: Query, choices: EditorChoices) -> Self {
        let mut segments = (path.split('/').skip(1)).map(|it| percent_decode_str(it).decode_utf8_lossy().into_owned());
        let [list, namespace, name, verb] = [(); 4].map(|()| segments.next().unwrap_or_default());
        let operation = WorkloadOperation::ALL.into_iter().find(|it| it.as_str() == verb);
        if let Some(operation) = operation {
            return Self::Proposal(
                ProposalEditor::open(api, (&namespace, &name), operation, query)
                    .await
                    .into(),
            );
        }
        if list == "incidents" {
            return Self::Fix(
                FixEditor::open(api, (namespace, name), query.first("from"))
                    .await
                    .into(),
            );
        }
        let object = (verb == "edit").then_some((namespace, name));
        Self::Runbook(RunbookEditor::open(api, object, choices).await.into())
    }

    /// Applies a posted form. Returns its request, unless the button only changes the form.
    pub fn apply_form(&mut self, fields: &Query) -> Result<Option<Write>, ApiError> {
        let pairs: Vec<_> = fields
            .pairs()
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect();
        match self {
            Self::Runbook(editor) => editor.apply_form(&pairs),
            Self::Fix(editor) => editor.apply_form(&pairs),
            Self::Proposal(editor) => editor.apply_form(fields),
        }
    }

    /// Takes the response of the API. Returns the path of the next page.
    pub fn apply_response(&mut self, response: Result<Value, ApiError>) -> Result<String, ApiError> {
        match self {
            Self::Runbook(editor) => response.map(|_| editor.page_path()),
            Self::Fix(editor) => editor.apply_response(proposed_fix(response)),
            Self::Proposal(editor) => proposed_fix(response).map(|fix| editor.page_of(&fix)),
        }
    }

    /// Returns the refusal that the next page shows. Without a session, that is the sign-in page,
    /// from which the user can copy the content of the form. A question repeats `button`.
    pub fn refusal(&self, error: Option<ApiError>, button: &str, is_signed_in: bool) -> Option<Submission> {
        let (path, label, text) = match self {
            Self::Runbook(editor) => (editor.api_path(), "Runbook", editor.typed_values()),
            Self::Fix(editor) => (editor.api_path(), "Proposal", editor.typed_values()),
            Self::Proposal(editor) => (editor.api_path(), "Reason", editor.typed_values()),
        };
        let error = if is_signed_in { error? } else { ApiError::new(401, "") };
        let fields = Query::default()
            .and("act", &path)
            .and("text", &text)
            .with("button", button);
        Some(Submission::new(&fields.and("label.text", label), Err(error)))
    }

    pub(crate) fn view(&self) -> AnyView {
        match self {
            Self::Runbook(editor) => editor.view(),
            Self::Fix(editor) => editor.view(),
            Self::Proposal(editor) => editor.view(),
        }
    }
}

/// The API stores a fix that its dry run has refused, and answers with a success.
fn proposed_fix(response: Result<Value, ApiError>) -> Result<Fix, ApiError> {
    let fix = convert::<Single<Fix>>(&response?)?.spec;
    if fix.state == FixState::Refused {
        return Err(ApiError::new(422, &fix.message));
    }
    Ok(fix)
}

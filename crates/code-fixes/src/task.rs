//! The text that an agent gets on its standard input.

use crate::{
    patch::{MAX_CHANGED_BYTES, MAX_FILES},
    run::Run,
};
use opsdeck_api::{code_fix::MAX_NOTE_CHARS, phrase};
use opsdeck_domain::formats::text::visible;
use opsdeck_resources::Invalid;
use serde_json::json;

/// Applies to the text as JSON, so that the record has room for the patch.
const MAX_TEXT_BYTES: usize = 40 << 10;

/// Returns the note without hidden characters and credentials, if the record can hold both texts.
pub fn checked_note(text: &str, note: &str) -> Result<String, Invalid> {
    if json!(text).to_string().len() > MAX_TEXT_BYTES {
        let kibibytes = MAX_TEXT_BYTES >> 10;
        let message = phrase!("text is too long for an agent: use up to {kibibytes} KiB");
        return Err(Invalid::new("text", message));
    }
    let note = opsdeck_masking::text(visible(note).trim()).into_owned();
    if note.chars().count() > MAX_NOTE_CHARS {
        let message = phrase!("{} is too long: use up to {} characters", "note", MAX_NOTE_CHARS);
        return Err(Invalid::new("note", message));
    }
    Ok(note)
}

pub fn of(run: &Run) -> String {
    let paths = match run.paths.as_slice() {
        [] => String::new(),
        paths => format!("- Change only files in: {}.\n", paths.join(", ")),
    };
    let note = match run.note.as_str() {
        "" => String::new(),
        note => format!("\n# Note from the operator\n\n{note}\n"),
    };
    format!(
        "Fix the bug of the issue below in the repository in the current directory. It is a copy of the newest \
         commit, without the history, and there is no network.\n\n\
         - Make the smallest change that fixes the cause, and add a test if the project has tests.\n\
         {paths}\
         - Change at most {MAX_FILES} text files and {} KiB.\n\
         - Leave dotfiles, CI definitions, CODEOWNERS, instructions for agents and dependency manifests as they \
         are. Add no credentials, not even in tests. Otherwise the whole change is refused.\n\
         - If the bug is not in this repository, or is already fixed, change nothing.\n\
         - End with a short summary in plain text: the cause, the change, and the tests that you ran.\n\
         {note}\n# {}\n\n{}\n",
        MAX_CHANGED_BYTES >> 10,
        run.title,
        run.text
    )
}

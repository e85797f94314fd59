//! The files that an agent may not change.
//!
//! A pushed branch runs CI, and other tools act on these files before anybody has reviewed them.
//! The lists cannot be complete, which is why a person reads each diff.

use super::{INVISIBLE, MAX_FILES, Refusal};
use crate::protocol::ChangedFile;
use ignore::gitignore::{Gitignore, GitignoreBuilder};
use opsdeck_domain::formats::text::shorten;
use std::{path::Path, sync::LazyLock};

const MAX_PATH_CHARS: usize = 250;

type Refuse = fn(String) -> Refusal;

/// Patterns in the format of `.gitignore`. Those of most CI systems are dotfiles.
static PROTECTED: LazyLock<[(Gitignore, Refuse); 4]> = LazyLock::new(|| {
    [
        (
            patterns(include_str!("../../protected/ci.txt")),
            Refusal::CiDefinition as Refuse,
        ),
        (
            patterns(include_str!("../../protected/owners.txt")),
            Refusal::CodeOwners,
        ),
        (
            patterns(include_str!("../../protected/instructions.txt")),
            Refusal::AgentInstructions,
        ),
        (
            patterns(include_str!("../../protected/dependencies.txt")),
            Refusal::DependencyManifest,
        ),
    ]
});

/// Checks the paths of an upload, before any of them is read from the forge. `allowed` is empty for
/// the whole repository.
pub fn check_paths(files: &[ChangedFile], allowed: &[String]) -> Result<(), Refusal> {
    if files.len() > MAX_FILES {
        return Err(Refusal::TooManyFiles);
    }
    for (index, ChangedFile { path, .. }) in files.iter().enumerate() {
        check(path, allowed)?;
        // A path cannot be changed twice, or be both a file and a directory.
        let overlaps = |other: &ChangedFile| {
            let (own, other) = (Path::new(path), Path::new(&other.path));
            own.starts_with(other) || other.starts_with(own)
        };
        if files[..index].iter().any(overlaps) {
            return Err(Refusal::Mismatch(path.clone()));
        }
    }
    Ok(())
}

fn check(path: &str, allowed: &[String]) -> Result<(), Refusal> {
    let is_name = |name: &str| !name.is_empty() && name == name.trim() && !name.ends_with('.');
    let is_plain = path.split('/').all(is_name) && !path.contains(['\\', '\t', ':']) && !INVISIBLE.is_match(path);
    if !is_plain || path.chars().count() > MAX_PATH_CHARS || opsdeck_masking::text(path) != path {
        let shown = opsdeck_masking::text(path).escape_debug().to_string();
        return Err(Refusal::InvalidPath(shorten(&shown, MAX_PATH_CHARS)));
    }
    let is_protected = |patterns: &Gitignore| patterns.matched_path_or_any_parents(path, false).is_ignore();
    if let Some((_, refuse)) = PROTECTED.iter().find(|(patterns, _)| is_protected(patterns)) {
        return Err(refuse(path.to_owned()));
    }
    if path.split('/').any(|name| name.starts_with('.')) {
        return Err(Refusal::Dotfile(path.to_owned()));
    }
    if !allowed.is_empty() && !allowed.iter().any(|root| Path::new(path).starts_with(root)) {
        return Err(Refusal::OutsidePaths(path.to_owned()));
    }
    Ok(())
}

fn patterns(text: &str) -> Gitignore {
    let mut builder = GitignoreBuilder::new("");
    builder.case_insensitive(true).expect("the setting cannot fail");
    for line in text.lines() {
        builder.add_line(None, line).expect("a valid pattern");
    }
    builder.build().expect("valid patterns")
}

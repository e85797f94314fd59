//! Compares the agent's folder with the untouched copy. Follows no link and runs no Git, because the
//! agent has had its folder to itself.

use crate::{
    patch::{MAX_CHANGED_BYTES, MAX_FILES, line_edits},
    protocol::{Change, ChangedFile, MAX_SUMMARY_BYTES},
};
use ignore::gitignore::{Gitignore, GitignoreBuilder};
use opsdeck_gitops::edit::MAX_FILE_BYTES;
use sha2::{Digest as _, Sha256};
use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{self, BufRead as _, BufReader, Read as _},
    path::{Path, PathBuf},
    rc::Rc,
};

/// Bounds the memory for an agent that has created millions of files.
const MAX_NEW_PATHS: usize = 1000;

#[derive(Debug, PartialEq)]
enum Content {
    Missing,
    Text(String),
    /// The hash of a file that is binary or too large.
    Other(Vec<u8>),
    Link(PathBuf),
    /// A pipe, a socket or a device, which cannot be read safely.
    Special,
}

/// Returns the changed files. Like Git, it leaves out the new files that a `.gitignore` names.
pub fn changes(base: &Path, work: &Path) -> io::Result<Vec<ChangedFile>> {
    let mut paths = BTreeSet::new();
    add_files(base, false, &mut paths)?;
    add_files(work, true, &mut paths)?;
    let (mut changed, mut added_bytes) = (Vec::new(), 0);
    for path in paths {
        let (before, after) = (content(base, &path)?, content(work, &path)?);
        let mut change = match (before, after) {
            (before, after) if before == after => continue,
            (Content::Missing, Content::Text(text)) => Change::Added(text),
            (Content::Text(_), Content::Missing) => Change::Deleted,
            (Content::Text(before), Content::Text(after)) => Change::Edited(line_edits(&before, &after)),
            _ => Change::NotText,
        };
        added_bytes += size(&change);
        if added_bytes > MAX_CHANGED_BYTES {
            change = Change::TooLarge;
        }
        let path = path.to_string_lossy().into_owned();
        changed.push(ChangedFile { path, change });
        if changed.len() > MAX_FILES {
            break;
        }
    }
    Ok(changed)
}

/// Returns the start of the agent's standard output. The server cuts it after masking.
pub fn summary(file: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    if fs::symlink_metadata(file).is_ok_and(|metadata| metadata.is_file()) {
        File::open(file)?
            .take(2 * MAX_SUMMARY_BYTES as u64)
            .read_to_end(&mut bytes)?;
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Counts some bytes for each edit, so that many deletions also end at the limit.
fn size(change: &Change) -> usize {
    const EDIT_BYTES: usize = 8;
    match change {
        Change::Added(text) => text.len(),
        Change::Edited(edits) => edits.iter().map(|edit| edit.added.len().max(EDIT_BYTES)).sum(),
        Change::Deleted | Change::NotText | Change::TooLarge => 0,
    }
}

/// Adds the relative paths of everything but directories. The walker of the crate `ignore` would
/// follow a `.gitignore` that is a link, and wait forever for one that is a pipe.
fn add_files(root: &Path, is_of_agent: bool, paths: &mut BTreeSet<PathBuf>) -> io::Result<()> {
    let limit = paths.len() + MAX_NEW_PATHS;
    let mut pending = vec![(PathBuf::new(), Vec::new())];
    while let Some((directory, mut rules)) = pending.pop() {
        let full_path = root.join(&directory);
        if is_of_agent && let Content::Text(text) = content(root, &directory.join(".gitignore"))? {
            rules.push(Rc::new(ignore_rules(&full_path, &text)));
        }
        for entry in fs::read_dir(full_path)? {
            let entry = entry?;
            let (path, is_directory) = (directory.join(entry.file_name()), entry.file_type()?.is_dir());
            let mut verdicts = rules.iter().rev().map(|it| it.matched(entry.path(), is_directory));
            let is_ignored = verdicts.find(|it| !it.is_none()).is_some_and(|it| it.is_ignore());
            // Some agents create a repository to see their own diff.
            if is_ignored || path == Path::new(".git") {
                continue;
            }
            if is_directory {
                pending.push((path, rules.clone()));
            } else {
                paths.insert(path);
            }
            if is_of_agent && paths.len() > limit {
                return Ok(());
            }
        }
    }
    Ok(())
}

fn ignore_rules(directory: &Path, text: &str) -> Gitignore {
    let mut builder = GitignoreBuilder::new(directory);
    for line in text.trim_start_matches('\u{feff}').lines() {
        // Git skips an invalid pattern, too.
        let _ = builder.add_line(None, line);
    }
    builder.build().unwrap_or_else(|_| Gitignore::empty())
}

fn content(root: &Path, path: &Path) -> io::Result<Content> {
    // The agent can have replaced a directory by a link to `/base` or `/proc`.
    let is_directory = |parent: &Path| fs::symlink_metadata(root.join(parent)).is_ok_and(|it| it.is_dir());
    if !path.ancestors().skip(1).all(is_directory) {
        return Ok(Content::Missing);
    }
    let file = root.join(path);
    let metadata = match fs::symlink_metadata(&file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Content::Missing),
        metadata => metadata?,
    };
    if metadata.is_dir() {
        return Ok(Content::Missing);
    }
    if metadata.is_symlink() {
        return Ok(Content::Link(fs::read_link(file)?));
    }
    if !metadata.is_file() {
        return Ok(Content::Special);
    }
    if metadata.len() <= MAX_FILE_BYTES as u64
        && let Ok(text) = String::from_utf8(fs::read(&file)?)
    {
        return Ok(Content::Text(text));
    }
    hash(&file).map(Content::Other)
}

fn hash(file: &Path) -> io::Result<Vec<u8>> {
    let (mut reader, mut hash) = (BufReader::new(File::open(file)?), Sha256::new());
    loop {
        let bytes = reader.fill_buf()?;
        if bytes.is_empty() {
            return Ok(hash.finalize().to_vec());
        }
        let count = bytes.len();
        hash.update(bytes);
        reader.consume(count);
    }
}

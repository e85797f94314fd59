//! Compares the agent's folder with the untouched copy. Follows no link and runs no Git, because the
//! agent has had its folder to itself.

use crate::{
    patch::{MAX_CHANGED_BYTES, MAX_FILES, line_edits},
    protocol::{Change, ChangedFile, MAX_SUMMARY_BYTES},
};
use ignore::{DirEntry, WalkBuilder};
use opsdeck_gitops::edit::MAX_FILE_BYTES;
use sha2::{Digest as _, Sha256};
use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{self, BufRead as _, BufReader, Read as _},
    path::{Path, PathBuf},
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
    let mut paths = files(base, false).collect::<io::Result<BTreeSet<_>>>()?;
    let limit = paths.len() + MAX_NEW_PATHS;
    for path in files(work, true) {
        paths.insert(path?);
        if paths.len() > limit {
            break;
        }
    }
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

/// Returns the relative paths of everything but directories.
fn files(root: &Path, skips_ignored: bool) -> impl Iterator<Item = io::Result<PathBuf>> {
    let mut walk = WalkBuilder::new(root);
    walk.standard_filters(false)
        .git_ignore(skips_ignored)
        .require_git(false);
    // Some agents create a repository to see their own diff.
    walk.filter_entry(|entry| entry.depth() != 1 || entry.file_name() != ".git");
    let is_directory = |entry: &DirEntry| entry.file_type().is_some_and(|kind| kind.is_dir());
    walk.build().filter_map(move |entry| match entry {
        Ok(entry) if is_directory(&entry) => None,
        Ok(entry) => Some(Ok(entry.path().strip_prefix(root).ok()?.to_owned())),
        Err(error) => Some(Err(io::Error::other(error))),
    })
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

//! A bounded list of the parts of a recording that could not be read.

use std::path::{Path, PathBuf};

const MAX_WARNINGS: usize = 20;
const MAX_MESSAGE_LENGTH: usize = 1000;

#[derive(Default)]
pub(super) struct Warnings {
    /// Skipped files and objects.
    damage: Vec<(PathBuf, String)>,
    /// Ignored fields and lines. Redaction causes many, which must not displace the others.
    repairs: Vec<(PathBuf, String)>,
    count: usize,
}

impl Warnings {
    pub(super) fn add_damage(&mut self, path: &Path, message: &str) {
        self.count += 1;
        push(&mut self.damage, path, message);
    }

    pub(super) fn add_repair(&mut self, path: &Path, message: &str) {
        self.count += 1;
        push(&mut self.repairs, path, message);
    }

    pub(super) fn append(&mut self, other: Self) {
        self.count += other.count;
        self.damage.extend(other.damage);
        self.repairs.extend(other.repairs);
    }

    pub(super) fn has_damage(&self) -> bool {
        !self.damage.is_empty()
    }

    pub(super) fn into_first_damage(self) -> Option<(PathBuf, String)> {
        self.damage.into_iter().next()
    }

    pub(super) fn into_lines(self) -> Vec<String> {
        let listed = self.damage.iter().chain(&self.repairs).take(MAX_WARNINGS);
        let mut lines: Vec<_> = listed
            .map(|(path, message)| format!("{}: {message}", path.display()))
            .collect();
        if self.count > lines.len() {
            lines.push(format!("and {} more", self.count - lines.len()));
        }
        lines
    }
}

fn push(list: &mut Vec<(PathBuf, String)>, path: &Path, message: &str) {
    if list.len() < MAX_WARNINGS {
        let path = printable(&path.to_string_lossy()).collect::<String>();
        list.push((path.into(), printable(message).take(MAX_MESSAGE_LENGTH).collect()));
    }
}

/// Removes control characters, with which names in a recording could change the terminal.
fn printable(text: &str) -> impl Iterator<Item = char> {
    text.chars().filter(|c| !c.is_control())
}

//! The flag `--rules`, and the reload of its file.

use crate::config::ConfigError;
use clap::Args;
use opsdeck_diagnosis::LogRules;
use opsdeck_server::file_watch::FileWatch;
use opsdeck_settings::blanks;
use std::{
    fs::{self, File},
    io::{self, Read as _},
    path::{Path, PathBuf},
};
use tokio::sync::watch;

#[derive(Clone, Debug, Args)]
pub struct RuleArgs {
    /// YAML list of your own log patterns, which take precedence over the built-in ones. The server
    /// reloads it when it changes.
    #[arg(long, env = "OPSDECK_RULES", value_name = "FILE")]
    rules: Option<PathBuf>,
}

/// The last valid rules, and the file that they come from.
#[derive(Debug, Default)]
pub struct Rules {
    latest: watch::Sender<LogRules>,
    file: Option<(PathBuf, FileWatch)>,
}

impl RuleArgs {
    pub(crate) fn open(&self) -> Result<Rules, ConfigError> {
        self.rules.as_deref().map_or_else(|| Ok(Rules::default()), Rules::open)
    }
}

impl Rules {
    pub fn open(path: &Path) -> Result<Self, ConfigError> {
        // The watch reads the whole file, so that must be valid first. The second read has the
        // changes from before the start of the watch.
        read(path)?;
        let file = Some((path.to_owned(), FileWatch::new(vec![path.to_owned()])));
        let latest = watch::Sender::new(read(path)?);
        Ok(Self { latest, file })
    }

    /// Returns the path of the file, if it has no rules.
    pub(super) fn empty_file(&self) -> Option<&Path> {
        let (path, _) = self.file.as_ref()?;
        (self.latest.borrow().count() == 0).then_some(path.as_path())
    }

    pub fn subscribe(&self) -> watch::Receiver<LogRules> {
        self.latest.subscribe()
    }

    /// Replaces the rules whenever their file changes, unless it is invalid.
    pub async fn follow(self) {
        let Some((path, mut watch)) = self.file else { return };
        loop {
            watch.changed().await;
            match read(&path) {
                Ok(rules) => {
                    tracing::info!(rules = rules.count(), "log rules reloaded");
                    self.latest.send_replace(rules);
                }
                Err(error) => tracing::error!(%error, "cannot load the log rules, keeping the previous ones"),
            }
        }
    }
}

fn read(path: &Path) -> Result<LogRules, ConfigError> {
    let bytes = read_start(path).map_err(|error| format!("cannot read it: {error}"));
    let rules = bytes.and_then(|bytes| match str::from_utf8(&bytes) {
        Ok(text) if text.len() <= LogRules::MAX_BYTES => blanks::parse(text, |text| LogRules::parse(text.as_bytes())),
        _ => LogRules::parse(&bytes),
    });
    rules.map_err(|message| ConfigError(format!("--rules: {}: {message}", path.display())))
}

/// Reads enough of a file to tell that it is too large.
fn read_start(path: &Path) -> io::Result<Vec<u8>> {
    // A pipe would be empty at the second read.
    if !fs::metadata(path)?.is_file() {
        return Err(io::Error::other("it must be a regular file"));
    }
    let mut bytes = Vec::new();
    (File::open(path)?.take(LogRules::MAX_BYTES as u64 + 1)).read_to_end(&mut bytes)?;
    Ok(bytes)
}

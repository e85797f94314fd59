//! The file with the tokens of `opsdeck login`. Only its owner can read it.

use super::{ServerArgs, client::ServerUrl};
use axum::BoxError;
use opsdeck_cluster::files::{self, Access};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    env,
    fs::{self, DirBuilder},
    io,
    os::unix::fs::DirBuilderExt as _,
    path::PathBuf,
};

const FILE: &str = "logins.json";

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct Logins {
    last: Option<String>,
    /// By the URL of the server that has issued them.
    tokens: BTreeMap<String, String>,
}

impl Logins {
    pub(super) fn read() -> Result<Self, BoxError> {
        let path = directory()?.join(FILE);
        match fs::read(&path) {
            // The error of the parser could quote a token.
            Ok(json) => {
                serde_json::from_slice(&json).map_err(|_| format!("{} is damaged: delete it", path.display()).into())
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(format!("cannot read {}: {error}", path.display()).into()),
        }
    }

    pub(super) fn server(&self, args: &ServerArgs) -> Result<ServerUrl, &'static str> {
        let url = args.server.clone().or_else(|| self.last.as_ref()?.parse().ok());
        url.ok_or("name the server with --server or $OPSDECK_SERVER")
    }

    pub(super) fn token(&self, url: &ServerUrl) -> Option<&str> {
        self.tokens.get(&url.to_string()).map(String::as_str)
    }

    pub(super) fn add(mut self, url: &ServerUrl, token: String) -> Result<(), BoxError> {
        self.tokens.insert(url.to_string(), token);
        self.last = Some(url.to_string());
        self.write()
    }

    pub(super) fn remove(mut self, url: &ServerUrl) -> Result<(), BoxError> {
        self.tokens.remove(&url.to_string());
        self.write()
    }

    fn write(&self) -> Result<(), BoxError> {
        let directory = directory()?;
        let write = || -> io::Result<()> {
            DirBuilder::new().recursive(true).mode(0o700).create(&directory)?;
            files::replace(&directory.join(FILE), &serde_json::to_vec(self)?, Access::Private)
        };
        write().map_err(|error| format!("cannot write to {}: {error}", directory.display()).into())
    }
}

/// Returns a folder for state, because people publish their folder of settings.
fn directory() -> Result<PathBuf, &'static str> {
    let state = env::var_os("XDG_STATE_HOME")
        .map(PathBuf::from)
        .filter(|path| path.is_absolute());
    let state = state.or_else(|| Some(env::home_dir()?.join(".local/state")));
    Ok(state.ok_or("set $HOME or $XDG_STATE_HOME")?.join("opsdeck"))
}

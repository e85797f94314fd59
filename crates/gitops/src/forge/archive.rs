//! Streams the files of a commit as a tar archive with gzip.
//!
//! <https://docs.github.com/en/rest/repos/contents#download-a-repository-archive-tar>,
//! <https://docs.gitlab.com/api/repositories/#get-file-archive>

use super::{Kind, Repository, api::encode};
use crate::Error;
use opsdeck_outgoing::{Chunks, Limits};
use std::time::Duration;

pub const MAX_ARCHIVE_BYTES: usize = 200 << 20;
const LIMITS: Limits = Limits {
    timeout: Duration::from_mins(10),
    max_response_bytes: MAX_ARCHIVE_BYTES,
};

impl Repository {
    /// The archive has one folder at its top, and no history or submodules.
    pub async fn archive(&self, commit: &str) -> Result<Chunks, Error> {
        let commit = encode(commit);
        let path = match self.api.kind {
            Kind::GitHub => format!("/tarball/{commit}"),
            Kind::GitLab => format!("/repository/archive.tar.gz?sha={commit}&include_lfs_blobs=false"),
            Kind::Gitea => format!("/archive/{commit}.tar.gz"),
        };
        Ok(self.api.download(&path, LIMITS).await?)
    }
}

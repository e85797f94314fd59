//! The commits between two revisions of a workload.
//!
//! The diffs are computed from whole files, because a hunk can begin within a credential.

use super::{Code, Lookup, Release, frame, masked};
use crate::{
    Error,
    commits::Commit,
    edit::MAX_FILE_BYTES,
    forge::{BlobIds, LOG_LENGTH},
};
use futures_util::future::{try_join, try_join_all};
use opsdeck_api::workload::source::{SourceCommit, SourceCommits};
use opsdeck_masking::{Credentials, SerializeGuard};
use opsdeck_resources::moment;
use std::{
    collections::BTreeSet,
    fmt,
    sync::Arc,
    time::{Duration, Instant},
};

const COMMITS_PER_PAGE: usize = 5;
/// Each diff takes two requests.
const MAX_DIFFS_PER_COMMIT: usize = 5;
const MAX_NAMED_FILES: usize = 20;
/// The files of a commit share these lines.
const MAX_LINES_PER_COMMIT: usize = 200;
/// Applies to all old and new texts of a page, because masking them takes most of its time.
const MAX_PAGE_BYTES: usize = 2 << 20;
/// No further diff of a page is started after this time. Each can take a second.
const DIFFS_TIMEOUT: Duration = Duration::from_secs(10);

/// Commits with whole files. Masking them can block a thread, so that is a step of its own.
pub struct UnmaskedCommits {
    list: SourceCommits,
    commits: Vec<ReadCommit>,
}

struct ReadCommit {
    commit: Commit,
    paths: Vec<String>,
    /// The texts before and after, for the first paths. None for a large or binary file.
    texts: Vec<Option<(String, String)>>,
    /// The positions of the texts for which the page had no room.
    left_out: BTreeSet<usize>,
}

impl Code {
    /// Reads the commits that `later` has and `earlier` lacks. `frame` selects those of one file.
    /// The first page is 1.
    pub async fn commits(
        &self,
        earlier: Option<&Release>,
        later: &Release,
        frame: Option<&str>,
        page: usize,
    ) -> Result<UnmaskedCommits, Error> {
        let registration = self.repository.registration();
        let mut list = SourceCommits {
            repository: registration.url.to_string(),
            paths: registration.paths.clone(),
            ..SourceCommits::default()
        };
        list.to = self.commit_or_head(later, &mut list.notices).await?;
        let lookup = match earlier {
            Some(release) => self.look_up(release).await?,
            None => Lookup::Unknown("The cluster has no revision before this one.".into()),
        };
        match lookup {
            Lookup::Found(commit) => list.from = Some(commit),
            Lookup::Unknown(reason) => list.notices.push(format!(
                "The earlier commit is unknown, so these are the latest commits. {reason}"
            )),
        }
        if let Some(frame) = frame {
            // Only the earlier commit has a deleted file.
            let lists = try_join(
                self.files(list.from.as_ref(), &list.paths),
                self.files(Some(&list.to), &list.paths),
            );
            let (mut files, later_files) = lists.await?;
            files.extend(later_files);
            list.paths = vec![frame::locate(frame, files.keys())?.path.to_owned()];
        }
        let all = self.range(&mut list).await?;
        let skipped = page.saturating_sub(1).saturating_mul(COMMITS_PER_PAGE);
        list.total = all.len();
        list.next_page = (all.len().saturating_sub(skipped) > COMMITS_PER_PAGE).then(|| page + 1);
        let shown = all.into_iter().skip(skipped).take(COMMITS_PER_PAGE).collect();
        let commits = self.read_commits(shown, &list.paths).await?;
        Ok(UnmaskedCommits { list, commits })
    }

    async fn range(&self, list: &mut SourceCommits) -> Result<Vec<Commit>, Error> {
        let (repository, from) = (&self.repository, list.from.as_deref());
        let mut commits = repository.commits_between(from, &list.to, &list.paths).await?;
        if commits.is_empty()
            && let Some(from) = from
        {
            commits = repository.commits_between(Some(&list.to), from, &list.paths).await?;
            if !commits.is_empty() {
                let notice = "The revision is a rollback: it lacks these commits, which the other one has.";
                list.notices.push(notice.into());
            }
        }
        if commits.len() >= LOG_LENGTH {
            list.notices.push(format!(
                "Only the newest {LOG_LENGTH} commits are listed. `path` selects those of one file."
            ));
        }
        Ok(commits)
    }

    async fn read_commits(&self, commits: Vec<Commit>, scope: &[String]) -> Result<Vec<ReadCommit>, Error> {
        let changes = self.repository.changes(&commits, scope).await?;
        let (mut read, mut room) = (Vec::new(), MAX_PAGE_BYTES);
        for (commit, files) in commits.into_iter().zip(changes) {
            let mut reads = Vec::new();
            for file in files.values().take(MAX_DIFFS_PER_COMMIT) {
                reads.push(self.repository.texts(file));
            }
            let (mut texts, mut left_out) = (try_join_all(reads).await?, BTreeSet::new());
            for (position, both) in texts.iter_mut().enumerate() {
                let bytes = both.as_ref().map_or(0, |(before, after)| before.len() + after.len());
                if bytes > room {
                    *both = None;
                    left_out.insert(position);
                } else {
                    room -= bytes;
                }
            }
            let paths = files.into_keys().collect();
            read.push(ReadCommit {
                commit,
                paths,
                texts,
                left_out,
            });
        }
        Ok(read)
    }

    async fn files(&self, commit: Option<&String>, scope: &[String]) -> Result<BlobIds, Error> {
        match commit {
            Some(commit) => self.repository.files_below(commit, scope).await,
            None => Ok(BlobIds::new()),
        }
    }
}

impl UnmaskedCommits {
    /// Returns the commits with their diffs. `known` has the credentials of the namespace.
    pub fn mask(self, known: &Arc<Credentials>) -> SourceCommits {
        let deadline = Instant::now() + DIFFS_TIMEOUT;
        SourceCommits {
            commits: self
                .commits
                .iter()
                .map(|commit| commit.mask(known.clone(), deadline))
                .collect(),
            ..self.list
        }
    }
}

impl SerializeGuard for UnmaskedCommits {}

impl fmt::Debug for UnmaskedCommits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "UnmaskedCommits({})", self.commits.len())
    }
}

impl ReadCommit {
    fn mask(&self, mut credentials: Arc<Credentials>, deadline: Instant) -> SourceCommit {
        let mut withheld = BTreeSet::new();
        // A commit can move a credential to a place where nothing marks it as one.
        for (path, texts) in self.paths.iter().zip(&self.texts) {
            for text in texts.iter().flat_map(|(before, after)| [before, after]) {
                if let Some(own) = masked::credentials_of(path, text) {
                    credentials = credentials.and(&own);
                } else {
                    withheld.insert(path);
                }
            }
        }
        let mut diff = Vec::new();
        for (position, path) in self.paths.iter().enumerate().take(MAX_NAMED_FILES) {
            let (is_withheld, path) = (withheld.contains(path), masked::start(path));
            match self.texts.get(position) {
                _ if is_withheld => diff.push(format!("# {path} (too many credentials to mask)")),
                _ if self.left_out.contains(&position) => {
                    let limit = MAX_PAGE_BYTES >> 20;
                    diff.push(format!(
                        "# {path} (this page has over {limit} MiB of files; pass it as `path`)"
                    ));
                }
                Some(Some(_)) if Instant::now() >= deadline => {
                    let limit = DIFFS_TIMEOUT.as_secs();
                    diff.push(format!(
                        "# {path} (this page needs over {limit} seconds; pass it as `path`)"
                    ));
                }
                Some(Some((before, after))) => {
                    let max_lines = MAX_LINES_PER_COMMIT / self.texts.len();
                    diff.push(format!("# {path}"));
                    diff.extend(masked::diff(before, after, &credentials, max_lines));
                }
                Some(None) => diff.push(format!(
                    "# {path} (binary, or larger than {} KiB)",
                    MAX_FILE_BYTES >> 10
                )),
                None => diff.push(format!("# {path} (pass it as `path` for its diff)")),
            }
        }
        if self.paths.len() > MAX_NAMED_FILES {
            diff.push(format!("… and {} more files", self.paths.len() - MAX_NAMED_FILES));
        }
        SourceCommit {
            id: self.commit.id.clone(),
            title: masked::start(&credentials.mask(&self.commit.title)),
            author: masked::start(&credentials.mask(&self.commit.author)),
            time: moment::format(self.commit.time),
            diff,
        }
    }
}

//! Reads the source code of a workload: lines of a file, and commits with their diffs.
//!
//! Tenants and models choose the paths and commits. So a path only selects among the allowed files,
//! and a commit must be on a branch of the granted repository.

mod commits;
pub mod frame;
pub mod grant;
pub mod masked;
pub mod trace;

pub use commits::UnmaskedCommits;

use crate::{Error, commits::History as _, edit::MAX_FILE_BYTES, forge::Repository, refuse};
use opsdeck_api::workload::source::SourceFile;
use opsdeck_diagnosis::COMMIT_ANNOTATION;
use opsdeck_masking::{Credentials, SerializeGuard, Unmasked};
use std::{fmt, ops::RangeInclusive, sync::Arc};

const HASH_CHARS: RangeInclusive<usize> = 7..=64;
const MAX_LINES: usize = 60;

/// A revision of a workload.
#[derive(Clone, Debug, Default)]
pub struct Release {
    pub number: Option<i64>,
    /// The commit that the pod template names. It can be any text.
    pub commit: Option<String>,
    /// The tag of the image, which can also be one in Git.
    pub tag: Option<String>,
}

/// A branch of a granted repository.
#[derive(Debug)]
pub struct Code {
    repository: Repository,
    branch: String,
    head: String,
}

/// A whole file. Masking it can block a thread, so that is a step of its own.
pub struct UnmaskedFile {
    file: SourceFile,
    text: String,
    line: usize,
}

/// The result of the search for the commit of a release.
enum Lookup {
    Found(String),
    /// Has the reason, and what to do.
    Unknown(String),
}

impl Release {
    fn hash(&self) -> Option<String> {
        let is_hash = |text: &&str| HASH_CHARS.contains(&text.len()) && text.chars().all(|c| c.is_ascii_hexdigit());
        self.commit.as_deref().filter(is_hash).map(str::to_lowercase)
    }
}

impl Code {
    pub async fn open(repository: Repository) -> Result<Self, Error> {
        let repository = repository.or_default_branch();
        Ok(Self {
            branch: repository.registration().branch.clone(),
            head: repository.base_commit().await?,
            repository,
        })
    }

    /// Reads the file of a path or a stack frame. `line` replaces the line that the frame names.
    pub async fn file(&self, release: &Release, frame: &str, line: Option<usize>) -> Result<UnmaskedFile, Error> {
        let (registration, mut notices) = (self.repository.registration(), Vec::new());
        let commit = self.commit_or_head(release, &mut notices).await?;
        let files = self.repository.files_below(&commit, &registration.paths).await?;
        let place = frame::locate(frame, files.keys())?;
        if !frame.contains(place.path) {
            notices.push(format!(
                "{} is only the closest match. The frame of a library has no file here.",
                place.path
            ));
        }
        let Some(text) = self.repository.text(&files[place.path]).await? else {
            let kibibytes = MAX_FILE_BYTES >> 10;
            return refuse(format!("{} is binary, or larger than {kibibytes} KiB.", place.path));
        };
        let (line, line_count) = (line.or(place.line).unwrap_or_default(), text.lines().count());
        if line > line_count {
            notices.push(format!("The file ends before line {line}, so this shows its end."));
        }
        let file = SourceFile {
            repository: registration.url.to_string(),
            commit,
            path: place.path.to_owned(),
            line_count,
            lines: Vec::new(),
            notices,
        };
        let line = line.min(line_count);
        Ok(UnmaskedFile { file, text, line })
    }

    async fn commit_or_head(&self, release: &Release, notices: &mut Vec<String>) -> Result<String, Error> {
        match self.look_up(release).await? {
            Lookup::Found(commit) => Ok(commit),
            Lookup::Unknown(reason) => {
                let Self { head, branch, .. } = self;
                notices.push(format!(
                    "The running commit is unknown, so this shows {head:.12}, the newest of {branch}. {reason}"
                ));
                Ok(head.clone())
            }
        }
    }

    /// Returns whether a release contains a commit, on whichever branch the release was built. None
    /// if the release names no commit of the repository.
    pub async fn contains(&self, release: &Release, commit: &str) -> Result<Option<bool>, Error> {
        match self.commit_of(release).await? {
            Some(released) => self.repository.is_ancestor(commit, &released).await.map(Some),
            None => Ok(None),
        }
    }

    async fn look_up(&self, release: &Release) -> Result<Lookup, Error> {
        // GitHub also serves the commits of all forks.
        if let Some(commit) = self.commit_of(release).await?
            && self.repository.is_ancestor(&commit, &self.head).await?
        {
            return Ok(Lookup::Found(commit));
        }
        Ok(Lookup::Unknown(match release.hash() {
            None => format!(
                "Put the commit's hash into the annotation {COMMIT_ANNOTATION} of the pod template, or into the \
                 tag of the image."
            ),
            Some(hash) => format!(
                "The pod template names {hash:.12}, which is not on {}. Correct its annotation {COMMIT_ANNOTATION}, \
                 or set spec.branch of a SourceRepository.",
                self.branch
            ),
        }))
    }

    async fn commit_of(&self, release: &Release) -> Result<Option<String>, Error> {
        let Some(hash) = release.hash() else {
            return self.tagged(release.tag.as_deref().unwrap_or_default()).await;
        };
        let newest = self.repository.log(&hash, "").await?.into_iter().next();
        // A branch can be named like a hash.
        Ok(newest.map(|commit| commit.id).filter(|id| id.starts_with(&hash)))
    }

    /// Returns the commit of the Git tag `2.8.0` or `v2.8.0`. A shorter tag, such as `2.8` or
    /// `latest`, moves from one image to the next.
    async fn tagged(&self, tag: &str) -> Result<Option<String>, Error> {
        let version = tag.strip_prefix('v').unwrap_or(tag);
        let (numbers, _) = version.split_once('-').unwrap_or((version, ""));
        let numbers: Vec<_> = numbers.split('.').map(str::parse::<u32>).collect();
        let is_plain = !tag.contains("..") && tag.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c));
        if numbers.len() != 3 || numbers.iter().any(Result::is_err) || !is_plain {
            return Ok(None);
        }
        for name in [format!("v{version}"), version.to_owned()] {
            if let Some(commit) = self.repository.log(&name, "").await?.into_iter().next() {
                return Ok(Some(commit.id));
            }
        }
        Ok(None)
    }
}

impl UnmaskedFile {
    /// Returns the lines around the wanted one. `known` has the credentials of the namespace.
    pub fn mask(mut self, known: Arc<Credentials>) -> SourceFile {
        let Some(own) = masked::credentials_of(&self.file.path, &self.text) else {
            let notice = "The file has too many credentials to mask, so no line is shown.";
            self.file.notices.push(notice.into());
            return self.file;
        };
        let credentials = known.and(&own);
        let first = self.line.saturating_sub(MAX_LINES / 2);
        let all = Unmasked::from(self.text.as_str()).mask(&credentials);
        let shown = all.iter().skip_while(|(position, _)| *position < first).take(MAX_LINES);
        SourceFile {
            lines: shown.map(|line| masked::numbered("", line)).collect(),
            ..self.file
        }
    }
}

impl SerializeGuard for UnmaskedFile {}

impl fmt::Debug for UnmaskedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "UnmaskedFile({})", self.file.path)
    }
}

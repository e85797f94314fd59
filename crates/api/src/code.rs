//! The source code and the commits behind the stack trace of an incident.

use crate::{Phrase, approval::DiffLine};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Credentials are masked. All URLs are on the server of the granted repository.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct IncidentCode {
    /// The owner and the name, such as `acme/checkout`.
    pub repository: String,
    /// The version of the last good image.
    pub from: Option<String>,
    /// The version of the image that has logged the error.
    pub to: Option<String>,
    pub compare_url: Option<String>,
    /// The commits that the failing image has added, newest first. Of more than 30, the older ones
    /// are listed only if they touch a frame.
    pub commits: Vec<CodeCommit>,
    /// The frames of the application whose files are in the repository, innermost first.
    pub frames: Vec<FrameSource>,
    /// Absent without the file of the top frame.
    pub branch: Option<BranchState>,
    /// The reasons why a part is missing.
    #[schema(value_type = Vec<String>)]
    pub notices: Vec<Phrase>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FrameSource {
    /// Position among the frames of the stack trace, from 0.
    pub frame: usize,
    /// The frame is the innermost one of the application.
    pub is_top: bool,
    /// The path in the repository.
    pub path: String,
    pub line: usize,
    /// Absent in the preview.
    pub url: Option<String>,
    /// The line of the frame. The top frame also has the lines around it.
    pub lines: Vec<SourceLine>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct BranchState {
    pub name: String,
    /// The newest commit of the branch has the line of the top frame, unchanged.
    pub has_failing_line: bool,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SourceLine {
    pub number: usize,
    pub text: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct CodeCommit {
    pub id: String,
    pub title: String,
    pub author: String,
    #[schema(format = DateTime)]
    pub time: String,
    /// Absent in the preview.
    pub url: Option<String>,
    /// The frame to which the commit comes closest. That is an observation, and no verdict.
    pub touches: Option<TouchedFrame>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TouchedFrame {
    pub path: String,
    /// Null if the commit has changed the file, but not provably the line of a frame.
    pub line: Option<usize>,
    /// The frame is the innermost one of the application.
    pub is_top: bool,
    /// The change that has the line. At most 12 lines.
    pub diff: Vec<DiffLine>,
}

impl CodeCommit {
    pub fn short_id(&self) -> &str {
        self.id.get(..7).unwrap_or(&self.id)
    }
}

impl IncidentCode {
    /// Returns the failing line and one line for each commit, for any output in plain text. The
    /// commits that touch a frame come first.
    pub fn summary(&self) -> Vec<String> {
        let mut commits: Vec<_> = self.commits.iter().collect();
        commits.sort_by_key(|commit| commit.touches.as_ref().map_or(2, |it| u8::from(it.line.is_none())));
        let top = self.frames.iter().find(|source| source.is_top);
        let top = top.map(|it| format!("Top frame: {}:{} in {}", it.path, it.line, self.repository));
        let commits = commits.into_iter().map(|commit| {
            let touch = match &commit.touches {
                Some(TouchedFrame {
                    path, line: Some(line), ..
                }) => format!(" (changed {path}:{line})"),
                Some(touched) => format!(" (changed {})", touched.path),
                None => String::new(),
            };
            let url = commit.url.as_ref().map(|url| format!(" {url}")).unwrap_or_default();
            let (id, author, title) = (commit.short_id(), &commit.author, &commit.title);
            format!("Commit {id} by {author}: {title}{touch}{url}")
        });
        let notices = self.notices.iter().map(ToString::to_string);
        top.into_iter().chain(commits).chain(notices).collect()
    }
}

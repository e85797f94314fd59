//! Finds the files of a stack trace, and the commits of a release that have changed them.
//!
//! A frame is a tenant's claim. It only selects among the granted files, and each URL is built from
//! the granted repository.

use super::{Code, Lookup, Release, frame, masked};
use crate::{
    Error,
    commits::{Commit, History as _},
    forge::{BlobIds, LOG_LENGTH, Page},
    lines,
};
use futures_util::future::{try_join, try_join_all};
use opsdeck_api::{
    Phrase,
    approval::{DiffLine, LineChange},
    code::{BranchState, CodeCommit, FrameSource, IncidentCode, SourceLine, TouchedFrame},
    phrase,
    stored_log::StackTrace,
};
use opsdeck_masking::{Credentials, SerializeGuard, Unmasked};
use opsdeck_resources::moment;
use std::{collections::BTreeMap, fmt, ops::Range, sync::Arc};

/// Each file takes two requests.
const MAX_FILES: usize = 3;
const MAX_FRAMES: usize = 8;
/// Each edit of a file takes up to six requests.
const MAX_EDITS_PER_FILE: usize = 4;
const LINES_BEFORE: usize = 2;
const LINES_AFTER: usize = 1;
const MAX_DIFF_LINES: usize = 6;

/// The files and commits behind a stack trace. Masking them can block a thread, so that is a step
/// of its own.
#[derive(Default)]
pub struct UnmaskedCode {
    pub repository: String,
    pub compare_url: Option<String>,
    /// Newest first. An empty `url` stands for none.
    pub commits: Vec<Commit>,
    /// The file of the top frame comes first.
    pub files: Vec<TracedFile>,
    /// The name of the branch, and its text of the first file.
    pub branch: Option<(String, String)>,
    pub notices: Vec<Phrase>,
}

#[derive(Default)]
pub struct TracedFile {
    pub path: String,
    pub url: Option<String>,
    pub text: String,
    /// The position and the line of each frame in this file.
    pub frames: Vec<(usize, usize)>,
    /// The commits that have changed the file, each with its texts before and after, if they were
    /// read.
    pub edits: Vec<(String, Option<(String, String)>)>,
}

impl Code {
    /// Reads the files of a stack trace in the `failing` release, and the commits since `earlier`.
    pub async fn trace(
        &self,
        trace: &StackTrace,
        earlier: Option<&Release>,
        failing: &Release,
    ) -> Result<UnmaskedCode, Error> {
        let (repository, mut code) = (&self.repository, UnmaskedCode::default());
        let registration = repository.registration();
        code.repository = registration.url.segments.join("/");
        let Lookup::Found(to) = self.look_up(failing).await? else {
            // The lines of another commit would show the wrong code.
            code.notices.push(phrase!(
                "The commit of the failing image is not on {}, or is unknown. Tag the image with the commit or a Git \
                 tag, or put the commit into the annotation opsdeck.io/commit of the pod template.",
                self.branch
            ));
            return Ok(code);
        };
        let blobs = repository.files_below(&to, &registration.paths).await?;
        for (path, frames) in locate(trace, blobs.keys()) {
            let url = Some(repository.page(Page::File { commit: &to, path }));
            let text = repository.text(&blobs[path]).await?.unwrap_or_default();
            code.files.push(TracedFile {
                path: path.to_owned(),
                url,
                text,
                frames,
                edits: Vec::new(),
            });
        }
        if let Some(top) = code.files.first() {
            code.branch = Some((self.branch.clone(), self.newest_text(top, &to, &blobs).await?));
        } else {
            code.notices
                .push(phrase!("No frame has a file in {}.", code.repository));
        }
        let Some(earlier) = earlier else { return Ok(code) };
        let Lookup::Found(from) = self.look_up(earlier).await? else {
            code.notices.push(phrase!(
                "The commit of the earlier image is unknown, so no commits are listed."
            ));
            return Ok(code);
        };
        let commits = repository.commits_between(Some(&from), &to, &registration.paths);
        let edits = try_join_all(code.files.iter().map(|file| self.edits(&file.path, &from, &to)));
        let (commits, edits) = try_join(commits, edits).await?;
        if commits.len() >= LOG_LENGTH {
            code.notices.push(phrase!(
                "Only the newest {LOG_LENGTH} commits are listed, and those that touch a frame."
            ));
        }
        code.commits = commits;
        for (file, edits) in code.files.iter_mut().zip(edits) {
            for (commit, texts) in edits {
                file.edits.push((commit.id.clone(), texts));
                if code.commits.iter().all(|known| known.id != commit.id) {
                    code.commits.push(commit);
                }
            }
        }
        for commit in &mut code.commits {
            commit.url = repository.page(Page::Commit(&commit.id));
        }
        code.compare_url = Some(repository.page(Page::Comparison { from: &from, to: &to }));
        Ok(code)
    }

    /// Returns the text of a file on the branch, which is empty if the file is gone.
    async fn newest_text(&self, file: &TracedFile, commit: &str, blobs: &BlobIds) -> Result<String, Error> {
        if commit == self.head {
            return Ok(file.text.clone());
        }
        let scope = std::slice::from_ref(&file.path);
        match self.repository.files_below(&self.head, scope).await?.get(&file.path) {
            Some(blob) if blobs.get(&file.path) == Some(blob) => Ok(file.text.clone()),
            Some(blob) => Ok(self.repository.text(blob).await?.unwrap_or_default()),
            None => Ok(String::new()),
        }
    }

    async fn edits(&self, path: &str, from: &str, to: &str) -> Result<Vec<(Commit, Option<(String, String)>)>, Error> {
        let (repository, scope) = (&self.repository, [path.to_owned()]);
        let mut commits = repository.commits_between(Some(from), to, &scope).await?;
        // A merge repeats the changes of its branch.
        if commits.iter().any(|commit| commit.parents.len() == 1) {
            commits.retain(|commit| commit.parents.len() == 1);
        }
        let read = &commits[..commits.len().min(MAX_EDITS_PER_FILE)];
        let mut texts = Vec::new();
        for changes in repository.changes(read, &scope).await? {
            texts.push(match changes.get(path) {
                Some(file) => repository.texts(file).await?,
                None => None,
            });
        }
        texts.resize(commits.len(), None);
        Ok(commits.into_iter().zip(texts).collect())
    }
}

/// Returns the files of the application's frames, each with the positions and lines of those.
pub fn locate<'a>(
    trace: &StackTrace,
    files: impl Iterator<Item = &'a String> + Clone,
) -> Vec<(&'a str, Vec<(usize, usize)>)> {
    let mut found = Vec::<(&str, Vec<_>)>::new();
    for (position, frame) in trace.own_frames().take(MAX_FRAMES) {
        let (Some(line), Ok(place)) = (frame.line, frame::locate(&frame.describe(), files.clone())) else {
            continue;
        };
        match found.iter().position(|(path, _)| *path == place.path) {
            Some(known) => found[known].1.push((position, line)),
            None if found.len() < MAX_FILES => found.push((place.path, vec![(position, line)])),
            None => {}
        }
    }
    found
}

// === impl UnmaskedCode ===

impl UnmaskedCode {
    /// Marks the commits and selects the lines. `known` has the credentials of the namespace.
    pub fn mask(mut self, trace: &StackTrace, known: &Arc<Credentials>) -> IncidentCode {
        let top = trace.own_frames().next().map(|(position, _)| position);
        let (mut frames, mut touches) = (Vec::new(), BTreeMap::<String, TouchedFrame>::new());
        for file in &mut self.files {
            // A file of the same name can belong to a library, or to another service.
            let line_count = file.text.lines().count();
            file.frames.retain(|(_, line)| (1..=line_count).contains(line));
            if file.frames.is_empty() {
                continue;
            }
            let Some(credentials) = file.credentials(known) else {
                self.notices
                    .push(phrase!("{} has too many credentials to mask.", file.path));
                continue;
            };
            frames.extend(file.sources(top, &credentials));
            for (commit, texts) in &file.edits {
                let touch = file.touch(texts.as_ref(), top, &credentials);
                let rank = |it: &TouchedFrame| (it.line.is_some(), it.is_top);
                if touches.get(commit).is_none_or(|other| rank(other) < rank(&touch)) {
                    touches.insert(commit.clone(), touch);
                }
            }
        }
        frames.sort_by_key(|source| source.frame);
        let first = self.files.first().and_then(|file| Some((file, *file.frames.first()?)));
        let first = first.filter(|(_, (position, _))| Some(*position) == top);
        let branch = self
            .branch
            .zip(first)
            .map(|((name, text), (file, (_, line)))| BranchState {
                name,
                has_failing_line: line_in(&file.text, &text, line - 1).is_some(),
            });
        let text = |text: &str| masked::start(&known.mask(text));
        let commits = self.commits.into_iter().map(|commit| CodeCommit {
            title: text(&commit.title),
            author: text(&commit.author),
            time: moment::format(commit.time),
            url: Some(commit.url).filter(|url| !url.is_empty()),
            touches: touches.remove(&commit.id),
            id: commit.id,
        });
        IncidentCode {
            repository: self.repository,
            compare_url: self.compare_url,
            commits: commits.collect(),
            frames,
            branch,
            notices: self.notices,
            ..IncidentCode::default()
        }
    }
}

impl SerializeGuard for UnmaskedCode {}
impl SerializeGuard for TracedFile {}

impl fmt::Debug for UnmaskedCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "UnmaskedCode({})", self.repository)
    }
}

// === impl TracedFile ===

impl TracedFile {
    /// A commit can move a credential to a place where nothing marks it as one, so all versions of
    /// the file count. None if they have too many.
    fn credentials(&self, known: &Arc<Credentials>) -> Option<Arc<Credentials>> {
        let edits = self.edits.iter().filter_map(|(_, texts)| texts.as_ref());
        let mut texts = edits.flat_map(|(before, after)| [before, after]).chain([&self.text]);
        texts.try_fold(known.clone(), |all, text| {
            let own = masked::credentials_of(&self.path, text)?;
            Some(all.and(&own))
        })
    }

    fn sources(&self, top: Option<usize>, credentials: &Credentials) -> Vec<FrameSource> {
        let masked = Unmasked::from(self.text.as_str()).mask(credentials);
        let source = |&(frame, line): &(usize, usize)| {
            let shown = if Some(frame) == top {
                line.saturating_sub(LINES_BEFORE + 1)..line + LINES_AFTER
            } else {
                line - 1..line
            };
            let lines = within(&masked, shown).map(|(position, text)| SourceLine {
                number: position + 1,
                text,
            });
            FrameSource {
                frame,
                is_top: Some(frame) == top,
                path: self.path.clone(),
                line,
                url: self.url.as_ref().map(|url| format!("{url}#L{line}")),
                lines: lines.collect(),
            }
        };
        self.frames.iter().map(source).collect()
    }

    fn touch(&self, texts: Option<&(String, String)>, top: Option<usize>, credentials: &Credentials) -> TouchedFrame {
        let mut touch = TouchedFrame {
            path: self.path.clone(),
            is_top: self.frames.iter().any(|(position, _)| Some(*position) == top),
            ..TouchedFrame::default()
        };
        let Some((before, after)) = texts else { return touch };
        let changes = changed(before, after);
        let hit = self.frames.iter().find_map(|&(position, line)| {
            let then = line_in(&self.text, after, line - 1)?;
            let change = changes.iter().find(|(_, added)| added.contains(&then))?;
            Some((position, line, then, change.clone()))
        });
        let Some((position, line, then, (removed, added))) = hit else {
            return touch;
        };
        let first = added.start.max(then.saturating_sub(MAX_DIFF_LINES / 2));
        let sides = [
            (LineChange::Removed, before, removed),
            (LineChange::Added, after, first..added.end),
        ];
        for (change, text, range) in sides {
            let masked = Unmasked::from(text.as_str()).mask(credentials);
            let lines = within(&masked, range).take(MAX_DIFF_LINES);
            touch.diff.extend(lines.map(|(_, text)| DiffLine { change, text }));
        }
        (touch.line, touch.is_top) = (Some(line), Some(position) == top);
        touch
    }
}

impl fmt::Debug for TracedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "TracedFile({})", self.path)
    }
}

fn within(masked: &[(usize, String)], range: Range<usize>) -> impl Iterator<Item = (usize, String)> {
    let lines = masked.iter().filter(move |(position, _)| range.contains(position));
    lines.map(|(position, text)| (*position, masked::start(text)))
}

fn changed(before: &str, after: &str) -> Vec<(Range<usize>, Range<usize>)> {
    lines::changed(&before.lines().collect::<Vec<_>>(), &after.lines().collect::<Vec<_>>())
}

/// Returns the position that a line of `text` has in `other`, or None if it differs there.
fn line_in(text: &str, other: &str, position: usize) -> Option<usize> {
    let mut shifted = position;
    for (own, theirs) in changed(text, other) {
        if own.contains(&position) {
            return None;
        }
        if own.end <= position {
            shifted = theirs.end + (position - own.end);
        }
    }
    Some(shifted)
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "def discount(coupon):\n    return value(coupon)\n";
    const BAD: &str = "def discount(coupon):\n    return coupon[\"percent\"]\n";

    fn trace(file: &str, line: usize) -> StackTrace {
        let frame = format!("  File \"{file}\", line {line}, in discount");
        opsdeck_diagnosis::read_stack_trace(&[frame]).unwrap()
    }

    fn code(trace: &StackTrace, branch: &str) -> IncidentCode {
        let moved = format!("PASSWORD = \"hunter2-hunter2\"\n{BAD}");
        let edits = [("moves", BAD, &*moved), ("breaks", GOOD, BAD)];
        let paths = ["src/pricing.py".to_owned()];
        let files = locate(trace, paths.iter())
            .into_iter()
            .map(|(path, frames)| TracedFile {
                path: path.into(),
                text: moved.clone(),
                frames,
                edits: edits.map(|(id, a, b)| (id.into(), Some((a.into(), b.into())))).into(),
                url: None,
            });
        let commit = |id: &str| Commit {
            id: id.into(),
            ..Commit::default()
        };
        let code = UnmaskedCode {
            files: files.collect(),
            commits: ["other", "moves", "breaks"].map(commit).into(),
            branch: Some(("main".into(), branch.into())),
            ..UnmaskedCode::default()
        };
        code.mask(trace, &Arc::default())
    }

    #[test]
    fn line_is_followed_through_later_commits() {
        let code = code(&trace("/app/pricing.py", 3), BAD);
        let lines: Vec<_> = code.commits.iter().map(|it| Some(it.touches.as_ref()?.line)).collect();
        assert_eq!(lines, [None, Some(None), Some(Some(3))]);
        let diff = &code.commits[2].touches.as_ref().unwrap().diff;
        let diff: Vec<_> = diff.iter().map(|line| line.text.trim()).collect();
        assert_eq!(diff, ["return value(coupon)", "return coupon[\"percent\"]"]);
        assert_eq!(code.frames[0].lines[0].text, "PASSWORD = \"***\"");
        assert!(code.branch.unwrap().has_failing_line);
    }

    #[test]
    fn repaired_branch_lacks_the_line() {
        assert!(
            !code(&trace("/app/pricing.py", 3), GOOD)
                .branch
                .unwrap()
                .has_failing_line
        );
    }

    #[test]
    fn foreign_frame_selects_nothing() {
        for (file, line) in [
            ("../../etc/passwd", 1),
            ("/app/pricing.py", 0),
            ("/app/pricing.py", 900),
        ] {
            let code = code(&trace(file, line), BAD);
            assert_eq!((code.frames, code.branch), (Vec::new(), None));
            assert!(code.commits.iter().all(|commit| commit.touches.is_none()));
        }
    }
}

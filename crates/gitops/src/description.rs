//! The texts of a pull request.
//!
//! Text from the cluster stands only in code blocks, where forges act on no mention, link or
//! command.

use regex::Regex;
use std::sync::LazyLock;

/// With indentation, all blocks stay below the 65 536 characters that GitHub accepts.
const MAX_BLOCK_CHARS: usize = 5000;
/// GitLab and Gitea accept 255 characters.
const MAX_TITLE_CHARS: usize = 120;

/// The facts of a pull request. The caller masks them.
#[derive(Clone, Debug, Default)]
pub struct Description {
    pub title: String,
    /// Namespace and name of the incident.
    pub incident: String,
    pub requested_by: String,
    pub cause: String,
    pub evidence: Vec<String>,
    /// The reverted commits, one line each.
    pub commits: Vec<String>,
    pub warnings: Vec<String>,
    /// The change of the files. Each line starts with a space, `+` or `-`.
    pub diff: Vec<String>,
    /// The steps of the fix that a commit cannot make, such as the deletion of a stuck pod.
    pub remaining_steps: Vec<String>,
    /// None unless a coding agent has written the change.
    pub agent: Option<AgentWork>,
}

#[derive(Clone, Debug, Default)]
pub struct AgentWork {
    pub summary: String,
    /// The page of the issue, as the Git server has named it.
    pub issue: String,
    /// The person who has read the diff.
    pub approved_by: String,
}

impl Description {
    /// Returns the title of the pull request and of its commit.
    pub fn title(&self) -> String {
        if self.agent.is_some() {
            return plain_title(&without_references(&self.title));
        }
        plain_title(&self.title)
    }

    pub fn markdown(&self) -> String {
        let origin = format!("Incident: {}\nRequested by: {}", self.incident, self.requested_by);
        if let Some(agent) = &self.agent {
            return agent.markdown(&origin);
        }
        let sections = [
            ("Before you merge", "text", self.warnings.join("\n")),
            ("Reverted commits", "text", self.commits.join("\n")),
            ("Cause", "text", self.cause.clone()),
            ("Evidence", "text", self.evidence.join("\n")),
            ("Change", "diff", self.diff.join("\n")),
            ("Steps by hand after the sync", "text", self.remaining_steps.join("\n")),
            ("Origin", "text", origin),
        ];
        let sections = sections.iter().filter(|(.., text)| !text.is_empty());
        let sections =
            sections.map(|(heading, language, text)| format!("## {heading}\n\n{}\n", code_block(language, text)));
        let ending =
            "After the merge, Opsdeck waits until the cluster has the change, and checks that the problem is gone.\n";
        sections.chain([ending.to_owned()]).collect()
    }
}

impl AgentWork {
    /// Has no word that would close the issue at the merge, because the fix is not deployed then.
    fn markdown(&self, origin: &str) -> String {
        let origin = code_block("text", &format!("{origin}\nDiff read by: {}", self.approved_by));
        format!(
            "A coding agent wrote this change for {}. Its task quoted logs, which anybody can influence: review \
             it like code from a stranger.\n\n## The agent's summary (unverified)\n\n{}\n## Origin\n\n{origin}\n\
             After the merge, Opsdeck waits for a release that contains it, and watches for the error.\n",
            self.issue,
            code_block("text", &without_references(&self.summary))
        )
    }
}

/// Breaks up each reference to an issue. At a merge, GitLab closes the issue of `Fixes #12` even if
/// that stands in a code block.
fn without_references(text: &str) -> String {
    static REFERENCE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?i)(#|\bG[HL]-|/issues/|/work_items/|\[issue:)").expect("a valid pattern"));
    REFERENCE.replace_all(text, "$1 ").into_owned()
}

/// Returns a text that is safe as the title of a pull request, a commit or an issue.
pub fn plain_title(text: &str) -> String {
    // Other characters can mention people, close issues or skip CI.
    let is_plain = |character: char| character.is_alphanumeric() || ".,:/-_=".contains(character);
    let words = text
        .split(|character| !is_plain(character))
        .filter(|word| !word.is_empty());
    words
        .collect::<Vec<_>>()
        .join(" ")
        .chars()
        .take(MAX_TITLE_CHARS)
        .collect()
}

/// Quotes a text, so that it mentions nobody and runs no quick action.
pub fn code_block(language: &str, text: &str) -> String {
    let mut shown: String = text.chars().take(MAX_BLOCK_CHARS).collect();
    if shown.len() < text.len() {
        shown.push('…');
    }
    // GitLab finds code blocks and quick actions with patterns of its own, which know only three
    // backticks. So no line may contain those, or start with a slash.
    let lines = shown.lines().map(|line| {
        let line = line.replace(char::is_control, " ").replace("```", "'''");
        let indent = if line.starts_with('/') { " " } else { "" };
        format!("{indent}{line}\n")
    });
    format!("```{language}\n{}```\n", lines.collect::<String>())
}

//! The log patterns that a team adds with `--rules`, or saves from an incident.

use std::{collections::HashSet, sync::Arc};

use opsdeck_api::log_rule::LogRule;

use super::{
    built_in::BUILT_IN,
    matcher::{Matcher, words_of},
    pattern::Pattern,
    pattern_file::{self, Entry},
};
use crate::model::{Cause, ResourceRef};

const KEYS: [&str; 12] = [
    "id",
    "any",
    "with",
    "unless",
    "title",
    "advice",
    "link",
    "matches",
    "misses",
    "namespace",
    "workload",
    "author",
];
const MAX_RULES: usize = 200;
const MAX_PHRASES: usize = 20;
const MAX_PHRASE_CHARS: usize = 200;
const MAX_ID_CHARS: usize = 63;
const MAX_TITLE_CHARS: usize = 80;
const MAX_TEXT_CHARS: usize = 500;

/// The log patterns of a team, followed by the built-in ones. The default has only the latter.
#[derive(Clone, Debug, Default)]
pub struct LogRules(Vec<Arc<Matcher>>);

/// The rules that apply to one workload.
#[derive(Clone, Copy)]
pub(crate) struct WorkloadRules<'a> {
    rules: &'a LogRules,
    workload: &'a ResourceRef,
}

impl LogRules {
    /// The size limit of a file.
    pub const MAX_BYTES: usize = 256 << 10;

    /// Reads the rules of a team. An error names the line and the mistake.
    pub fn parse(file: &[u8]) -> Result<Self, String> {
        if file.len() > Self::MAX_BYTES {
            return Err(format!(
                "the file has more than {} KiB. Shorten it",
                Self::MAX_BYTES >> 10
            ));
        }
        let yaml = str::from_utf8(file).map_err(|error| {
            let line = file[..error.valid_up_to()].split(|byte| *byte == b'\n').count();
            format!("line {line}: the text is not UTF-8. Save the file with this encoding")
        })?;
        let mut entries = pattern_file::read(yaml.trim_start_matches('\u{feff}'), check_key)?;
        if let Some(entry) = entries.get(MAX_RULES) {
            return Err(entry.error(
                "id",
                &format!("a file can have {MAX_RULES} rules. Merge or remove some"),
            ));
        }
        let mut ids = HashSet::new();
        for entry in &mut entries {
            complete(&mut entry.pattern);
            check(&entry.pattern).map_err(|(key, message)| entry.error(key, &format!("{key} {message}")))?;
            if !ids.insert(entry.pattern.id.clone()) {
                let message = format!("an earlier rule has the id {}. Choose another one", entry.pattern.id);
                return Err(entry.error("id", &message));
            }
        }
        let patterns = entries.iter_mut().map(|entry| std::mem::take(&mut entry.pattern));
        let matcher = Matcher::new(patterns.collect(), None).map_err(|error| error.to_string())?;
        for (entry, pattern) in entries.iter().zip(&matcher.patterns) {
            check_samples(&matcher, pattern, entry)?;
        }
        if entries.is_empty() {
            return Ok(Self::default());
        }
        Ok(Self(vec![Arc::new(matcher)]))
    }

    /// Returns the valid ones of the rules that people have saved.
    pub fn saved(rules: &[LogRule]) -> Self {
        Self::of_patterns(rules.iter().map(pattern_of).filter(|it| check(it).is_ok()).collect())
    }

    /// Returns the key of the file that has a mistake, and the rest of the message.
    pub fn check_saved(rule: &LogRule) -> Result<(), (&'static str, String)> {
        check(&pattern_of(rule))
    }

    /// Returns a rule with one phrase, to try it with [`Self::match_line`].
    pub fn of_text(text: &str) -> Self {
        let pattern = Pattern {
            any: vec![text.to_owned()],
            ..Pattern::default()
        };
        if words_of(text).is_empty() {
            return Self::default();
        }
        Self::of_patterns(vec![pattern])
    }

    fn of_patterns(patterns: Vec<Pattern>) -> Self {
        if patterns.is_empty() {
            return Self::default();
        }
        Self(Matcher::new(patterns, None).map(Arc::new).into_iter().collect())
    }

    /// Returns these rules, followed by others.
    #[must_use]
    pub fn and(&self, later: &Self) -> Self {
        Self([self.0.as_slice(), later.0.as_slice()].concat())
    }

    /// Returns the number of the rules of the team.
    pub fn count(&self) -> usize {
        self.0.iter().map(|matcher| matcher.patterns.len()).sum()
    }

    /// Returns whether a workload has any rule of a team.
    pub fn apply_to(&self, workload: &ResourceRef) -> bool {
        let mut patterns = self.0.iter().flat_map(|matcher| &matcher.patterns);
        patterns.any(|pattern| pattern.applies_to(workload))
    }

    /// Returns whether a rule of a team matches a line, whichever workload has logged it.
    pub fn match_line(&self, line: &str) -> bool {
        self.find(line, |_| true).is_some()
    }

    /// Returns the ids of the patterns that a line matches, the deciding one first. `volume_paths`
    /// are the paths at which the container has volumes.
    pub fn matching_ids(&self, line: &str, volume_paths: &[&str]) -> Vec<&str> {
        let matching = self
            .find(line, |_| true)
            .into_iter()
            .chain(BUILT_IN.find(line, volume_paths));
        matching.map(|pattern| pattern.id.as_str()).collect()
    }

    pub(crate) fn on<'a>(&'a self, workload: &'a ResourceRef) -> WorkloadRules<'a> {
        WorkloadRules { rules: self, workload }
    }

    fn find(&self, line: &str, applies: impl Fn(&Pattern) -> bool) -> Option<&Pattern> {
        let mut matching = self.0.iter().flat_map(|matcher| matcher.find(line, &[]));
        matching.find(|pattern| applies(pattern))
    }
}

impl<'a> WorkloadRules<'a> {
    pub(crate) fn of_team(self, line: &str) -> Option<&'a Pattern> {
        self.rules.find(line, |pattern| pattern.applies_to(self.workload))
    }

    /// Returns the cause that a line names, and its pattern.
    pub(crate) fn cause(self, line: &str, volume_paths: &[&str]) -> Option<(Cause, &'a Pattern)> {
        let built_in = || BUILT_IN.find(line, volume_paths).first().copied();
        let pattern = self.of_team(line).or_else(built_in)?;
        Some((pattern.cause?, pattern))
    }
}

fn pattern_of(rule: &LogRule) -> Pattern {
    Pattern {
        id: rule.id.clone(),
        any: vec![rule.text.clone()],
        cause: Some(Cause::TeamRuleMatched),
        title: Some(rule.title.clone()),
        advice: rule.advice.clone(),
        namespace: rule.namespace.clone(),
        workload: rule.workload.clone(),
        author: Some(rule.author.clone()),
        ..Pattern::default()
    }
}

fn check_key(key: &str) -> Result<(), String> {
    KEYS.contains(&key).then_some(()).ok_or_else(|| {
        let (key, keys): (String, _) = (key.chars().take(MAX_ID_CHARS).collect(), KEYS.join(", "));
        format!("unknown key {key:?}. A rule cannot name actions or commands, and has only these keys: {keys}")
    })
}

/// Sets the cause, and joins the lines of the texts.
fn complete(pattern: &mut Pattern) {
    pattern.cause = Some(Cause::TeamRuleMatched);
    for text in pattern.title.iter_mut().chain([&mut pattern.advice]) {
        *text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    }
}

/// Returns the key with a mistake, and the rest of the message.
fn check(pattern: &Pattern) -> Result<(), (&'static str, String)> {
    let fits = |text: &str, limit| !text.trim().is_empty() && text.chars().count() <= limit;
    // These characters change the direction of the text that follows them.
    let is_hidden = |c: char| c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    for (key, text, limit) in [
        ("id", pattern.id.as_str(), MAX_ID_CHARS),
        ("title", pattern.title.as_deref().unwrap_or_default(), MAX_TITLE_CHARS),
        ("advice", pattern.advice.as_str(), MAX_TEXT_CHARS),
    ] {
        if !fits(text, limit) || text.contains(is_hidden) {
            return Err((key, format!("must be set, and have 1 to {limit} printable characters")));
        }
    }
    for (key, text, limit) in [
        ("namespace", &pattern.namespace, MAX_ID_CHARS),
        ("workload", &pattern.workload, MAX_TEXT_CHARS),
        ("author", &pattern.author, MAX_TITLE_CHARS),
    ] {
        if text
            .as_ref()
            .is_some_and(|it| !fits(it, limit) || it.contains(is_hidden))
        {
            return Err((key, format!("must have 1 to {limit} printable characters")));
        }
    }
    if !pattern
        .id
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
    {
        return Err((
            "id",
            "can only have ASCII letters, digits and the characters - _ .".into(),
        ));
    }
    if pattern.any.is_empty() {
        return Err(("any", "must list a phrase, as in any: [\"licence has expired\"]".into()));
    }
    for (key, phrases) in [
        ("any", &pattern.any),
        ("with", &pattern.with),
        ("unless", &pattern.unless),
    ] {
        let is_valid = |phrase: &String| fits(words_of(phrase), MAX_PHRASE_CHARS) && !phrase.contains('\n');
        if phrases.len() > MAX_PHRASES || !phrases.iter().all(is_valid) {
            let limits = format!("can have {MAX_PHRASES} phrases, each one line of 1 to {MAX_PHRASE_CHARS} characters");
            return Err((key, limits));
        }
    }
    if !pattern
        .link
        .as_deref()
        .is_none_or(|link| fits(link, MAX_TEXT_CHARS) && is_web_address(link))
    {
        let form = "must be an http:// or https:// address without spaces, quotes or a user";
        return Err(("link", format!("{form}, of at most {MAX_TEXT_CHARS} characters")));
    }
    Ok(())
}

fn is_web_address(link: &str) -> bool {
    let rest = link.strip_prefix("https://").or(link.strip_prefix("http://"));
    let host = rest.and_then(|rest| rest.split(['/', '?', '#']).next());
    host.is_some_and(|host| !host.is_empty() && !host.contains('@'))
        && !link.contains(|c: char| c.is_whitespace() || c.is_control() || "\"<>\\`".contains(c))
}

fn check_samples(matcher: &Matcher, pattern: &Pattern, entry: &Entry) -> Result<(), String> {
    let selected = |line: &str| matcher.find(line, &[]).first().map(|found| found.id.as_str());
    for line in &pattern.matches {
        let mistake = match selected(line) {
            Some(id) if id == pattern.id => continue,
            Some(id) => format!("the earlier rule {id} matches {line:?}. Move this rule up, or narrow that one"),
            None => format!("the rule does not match {line:?}. Check unless, and that the phrases are whole words"),
        };
        return Err(entry.error("matches", &mistake));
    }
    match pattern.misses.iter().find(|line| selected(line) == Some(&pattern.id)) {
        Some(line) => Err(entry.error(
            "misses",
            &format!("the rule matches {line:?}. Narrow any, or extend unless"),
        )),
        None => Ok(()),
    }
}

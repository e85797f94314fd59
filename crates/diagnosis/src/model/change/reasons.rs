//! Reads what people write beside a change, and tells whether they have meant its effect.
//!
//! Nearly every release has a stated reason, and a broken release is still a mistake. So a reason
//! counts only if it forbids the way back, calls the earlier state unsafe, or says that something
//! is closed on purpose.

use std::collections::BTreeSet;

use super::{CREATED, Change, DELETED};
use crate::model::{
    settings::{Setting, words},
    text::has_any,
};

const MAX_NOTE_BYTES: usize = 1000;
const MAX_MEMO_BYTES: usize = 4000;
/// Bounds the work for a ConfigMap that holds a dashboard or a script.
const MAX_COMMENTS: usize = 50;
/// A ticket alone, as in "config OPS-12", tells no reason.
const MIN_EXPLAINING_WORDS: usize = 3;

/// Nobody writes a whole sentence beside a switch that they flip by mistake.
const MIN_SENTENCE_WORDS: usize = 7;

/// The subject of a phrase is within this many words of it, and that of a text in its first ones.
const MAX_SUBJECT_WORDS: usize = 4;

/// They can stand between any two words of a phrase: "do not turn it back on".
const PRONOUNS: [&str; 5] = ["it", "that", "them", "these", "this"];
const NEGATIONS: [&str; 7] = [
    "do not",
    "don t",
    "dont",
    "never",
    "must not",
    "must not be",
    "cannot be",
];
const UNDOING: &str = "revert|reverted|roll back|rollback|rolled back|undo|undone|downgrade|downgraded|reenable|\
                       re enable|reopen|re open|unblock|recreate|re create|change back|go back|put back|set back|\
                       switch back|turn back";
const ONE_WAY: &str = "irreversible|not reversible|no rollback|no way back|no downgrade|fix forward|fixing forward|\
                       roll forward|rolling forward";
/// The author knows of the failure, or wants to be asked.
const FORESEEN: &str = "before changing back|before reverting|before rolling back|before undoing|errors are expected|\
                        failures are expected|lesser evil|not a mistake|not a typo|not an outage|outage is expected|\
                        rather have|we accept|would rather";
/// With a later "before" or "first", these ask the reader to wait for the author.
const ASKING: &str = "ask|call me|check with|contact me|ping me|speak to|speak with|talk to|talk with";
const WAITING: [&str; 2] = ["before", "first"];
/// "No invoices until Monday" has at most this many words before "until".
const MAX_OUTAGE_WORDS: usize = 4;
/// "No effect until the next release" announces no outage.
const NO_EFFECT: &str = "change|changes|deploys|effect|impact|op|releases";
const STARTING: &str = "scale|scaled|start|started|restart|resume|resumed|uncordon|bring up|bring back|turn on";
const RESTARTING: &str = "restart|restarted|evict|evicted|kill|killed|reboot|redeploy";

const PURPOSE: &str = "on purpose|intentional|intentionally|deliberate|deliberately|until further notice|must stay|\
                       must remain|kill switch|keep closed|keep disabled|keep off|leave closed|leave disabled|\
                       leave off|stays closed|stays disabled|stays off|\
                       stays down|keep down|leave down|de propósito";
/// The earlier state has done harm.
const HARM: &str = "abuse|abused|anybody can|anyone can|attack|attacker|breach|charged twice|compromised|corrupting|\
                    corruption|corrupts|court|data loss|double charged|double charges|double charging|embargo|exploit|\
                    exploited|exposed|exposes|forensic|forensics|fraud|gdpr|hacked|hijacked|leak|leaked|leaking|leaks|\
                    legal|malicious|malware|other customers|other people s|other users|phishing|ransomware|stolen|\
                    takedown|vulnerability|vulnerable";
const SECURITY_FIXES: &str = "auth bypass|authentication bypass|breach|compromised|cve|cves|exploit|exploitable|\
                              exploited|ghsa|rce|security fix|security fixes|security hole|security hotfix|\
                              security patch|security release|security update|sql injection|vulnerabilities|\
                              vulnerability|vulnerable|xss";
const SECURITY_TICKETS: [&str; 2] = ["SEC-", "VULN-"];
const EARLIER: &str = "earlier|old|older|previous";
const CLOSING: &str = "block|blocked|blocking|close|closed|closing|cordoned|cut off|deactivate|deactivated|\
                       decommission|decommissioned|denied|deny|disable|disabled|disabling|disconnected|freeze|\
                       frozen|halt|halted|isolate|isolated|locked down|maintenance|off|offline|on hold|\
                       out of rotation|out of service|out of traffic|pause|paused|quarantine|\
                       quarantined|retire|retired|scale down|scaled down|shut|stop|stopped|sunset|suspend|suspended|\
                       take down|taken down|withdrawn|bloqueado|desativado|desligado|fechado|manutenção|parado|\
                       pausado";
/// A person who switches one of these off expects the service to go on.
const MECHANISMS: &str = "buffering|cache|caching|compression|connection|connections|debug|gzip|keepalive|log|logging|\
                          logs|memory|metrics|pool|pooling|probe|profiling|retries|telemetry|tracing|verbose";
const GROUNDS: &str = "because|do not|don t|due to|during|for now|incident|pending|per|requested|temporarily|ticket|\
                       until|while|até|porque";
const RELEASES: &str = "build|bump|deploy|deployed|merge|release|rollout|sync|update|upgrade|version";
/// A text with one of these describes an object, and not its state.
const DESCRIPTIONS: &str = "contact|dashboard|dashboards|maintained by|owned by|questions|runbook";
const FIRST_PERSON: &str = "i|me|we";
/// Words in the names of annotations, variables and keys that hold a text for people.
const NOTE_NAMES: &str = "comment|description|justification|note|notes|notice|readme|reason|why";
/// A ConfigMap or its key can also have one of these.
const PROSE_NAMES: &str = "changelog|decisions|handoff|handover|incident|logbook|maintenance|md|memo|oncall|txt";

const COMMENT_MARKS: [&str; 6] = ["#", "//", ";", "-- ", "/*", "<!--"];

const OPEN_SWITCHES: &str = "accept|active|allow|allowed|enable|enabled|feature|open";
const CLOSED_SWITCHES: &str = "block|blocked|closed|deny|disable|disabled|maintenance|paused|read only|readonly";
const CLOSED_MODES: &str = "blackhole|blocked|closed|drain|frozen|lockdown|maintenance|offline|paused|quarantine|\
                            read-only|readonly|suspended";
const REFUSALS: &str = "deny|403|410|451|503";

/// A thing that a text can forbid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Act {
    Undo,
    Start,
    Restart,
}

/// A text by a person.
pub(crate) struct Statement {
    text: String,
    words: Vec<String>,
    /// The words that are not near one of [`MECHANISMS`].
    of_service: Vec<String>,
    has_ticket: bool,
}

impl Statement {
    pub(crate) fn new(text: &str) -> Self {
        // `kubectl --record` states the command.
        let is_command = text.starts_with("kubectl ") || text.starts_with("helm ");
        let text = if is_command { "" } else { text };
        let mut words = words(text);
        words.retain(|word| !PRONOUNS.contains(&word.as_str()));
        Self {
            text: text.into(),
            of_service: without_mechanisms(&words),
            words,
            has_ticket: has_ticket(text),
        }
    }

    pub(crate) fn forbids(&self, act: Act) -> bool {
        let verbs = match act {
            Act::Undo if self.has(ONE_WAY) => return true,
            Act::Undo => UNDOING,
            Act::Start => STARTING,
            Act::Restart => RESTARTING,
        };
        let is_forbidden = |verb: &str| NEGATIONS.iter().any(|not| self.has(&format!("{not} {verb}")));
        self.has(verbs) && verbs.split('|').any(is_forbidden)
    }

    /// Returns whether the text says that the state before its change was unsafe, or worse.
    pub(crate) fn ends_danger(&self) -> bool {
        self.has(SECURITY_FIXES)
            || self.has(FORESEEN)
            || SECURITY_TICKETS.iter().any(|project| self.text.contains(project))
            || (self.has(EARLIER) && self.says(HARM))
    }

    /// Returns whether the author wants to be asked, or announces an outage.
    fn asks_to_wait(&self) -> bool {
        let words = &self.of_service;
        let positions = || words.iter().enumerate();
        let wants_call = positions().any(|(at, word)| WAITING.contains(&&**word) && has_any(&words[..at], ASKING));
        let announces_outage = positions().any(|(at, word)| {
            let subject = &words[at.saturating_sub(MAX_OUTAGE_WORDS)..at];
            word == "until" && has_any(subject, "no|nobody|nothing") && !has_any(subject, NO_EFFECT)
        });
        (wants_call && !self.has("ask for")) || announces_outage
    }

    /// Returns whether the text says something about a version, and not only that it is replaced.
    pub(crate) fn warns_of(&self, earlier: &str, later: &str) -> bool {
        let tokens = self
            .text
            .split([' ', ':', ',', '(', ')'])
            .map(|it| it.trim_end_matches(['.', ';', '!']));
        let tokens = Vec::from_iter(tokens);
        let is_step = tokens.contains(&later) || self.has(&format!("from {}", words(earlier).join(" ")));
        let is_sentence = count_words(&self.words) >= MIN_EXPLAINING_WORDS && !self.has(RELEASES);
        tokens.contains(&earlier) && is_sentence && !is_step && !self.has(MECHANISMS)
    }

    /// Returns whether somebody explains in their own name. A description of an object does not.
    pub(crate) fn is_personal(&self) -> bool {
        self.has(FIRST_PERSON) && self.explains_closure()
    }

    /// Returns whether the text alone says that something is meant not to work.
    pub(crate) fn announces_closure(&self) -> bool {
        let is_grounded = self.says(CLOSING) && (self.has_ticket || self.has(GROUNDS));
        self.has(PURPOSE) || is_grounded || self.says(HARM) || self.asks_to_wait()
    }

    /// Returns whether the text gives the reason for a change that visibly closes something.
    pub(crate) fn explains_closure(&self) -> bool {
        let is_long = count_words(&self.of_service) >= MIN_SENTENCE_WORDS;
        let explains = self.is_explanation() && (is_long || !self.has(MECHANISMS));
        self.has(PURPOSE) || self.says(CLOSING) || self.says(HARM) || explains
    }

    /// Returns whether the text is a sentence about something other than a release or an owner.
    pub(crate) fn is_explanation(&self) -> bool {
        let needed = if self.has_ticket || self.has(GROUNDS) {
            MIN_EXPLAINING_WORDS
        } else {
            MIN_SENTENCE_WORDS
        };
        let subject = &self.words[..self.words.len().min(MAX_SUBJECT_WORDS)];
        count_words(&self.words) >= needed && !has_any(subject, RELEASES) && !self.has(DESCRIPTIONS)
    }

    /// Returns whether the text names a closure, so that its age does not matter much.
    pub(crate) fn names_closure(&self) -> bool {
        self.announces_closure() || self.says(CLOSING)
    }

    fn has(&self, phrases: &str) -> bool {
        has_any(&self.words, phrases)
    }

    /// Returns whether the text has a phrase about the service, unlike in "disable the cache".
    fn says(&self, phrases: &str) -> bool {
        has_any(&self.of_service, phrases)
    }
}

fn without_mechanisms(words: &[String]) -> Vec<String> {
    if !has_any(words, MECHANISMS) {
        return words.to_vec();
    }
    let is_apart = |at: usize| {
        let near = at.saturating_sub(MAX_SUBJECT_WORDS)..words.len().min(at + 1 + MAX_SUBJECT_WORDS);
        !has_any(&words[near], MECHANISMS)
    };
    let apart = words.iter().enumerate().filter(|(at, _)| is_apart(*at));
    apart.map(|(_, word)| word.clone()).collect()
}

fn count_words(words: &[String]) -> usize {
    let is_word = |word: &&String| word.len() > 2 && word.chars().all(char::is_alphabetic);
    words.iter().filter(is_word).count()
}

/// Returns whether the message of a commit speaks against its revert.
pub fn is_meant_to_stay(message: &str) -> bool {
    let statement = Statement::new(message);
    // Without the diff, "fix the leak" cannot be told from the closure of a route.
    let is_closure = statement.has(PURPOSE) || (statement.has(CLOSING) && statement.has(GROUNDS));
    statement.forbids(Act::Undo) || statement.ends_danger() || (is_closure && statement.announces_closure())
}

/// Recognizes `OPS-12` and `#123`.
fn has_ticket(text: &str) -> bool {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let mut tokens = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-' && c != '#');
    tokens.any(|token| match token.rsplit_once('-') {
        Some((project, number)) => {
            project.bytes().take_while(u8::is_ascii_uppercase).count() > 1 && is_number(number) && number.len() > 1
        }
        None => token.strip_prefix('#').is_some_and(is_number),
    })
}

/// Returns whether an annotation is a text by a person that can speak against a fix.
pub(crate) fn is_note(key: &str, text: &str) -> bool {
    if text.len() > MAX_NOTE_BYTES || !text.contains(' ') || text.starts_with(['{', '[']) {
        return false;
    }
    let statement = Statement::new(text);
    let acts = [Act::Undo, Act::Start, Act::Restart];
    acts.into_iter().any(|act| statement.forbids(act))
        || (!text.contains([';', '{']) && statement.ends_danger())
        || (!text.contains([';', '{']) && statement.names_closure())
        || ((has_any(&words(key), NOTE_NAMES) || !text.contains(['{', '=', '\n'])) && statement.explains_closure())
}

/// Returns whether a value of a ConfigMap is a text for people, and no file with settings.
pub(crate) fn is_memo(config_map: &str, key: &str, text: &str) -> bool {
    let names = words(&format!("{config_map} {key}"));
    let is_for_people = has_any(&names, NOTE_NAMES) || has_any(&names, PROSE_NAMES);
    is_for_people && text.len() <= MAX_MEMO_BYTES && text.contains(' ') && !text.contains(['{', '<'])
}

/// Returns whether a line is written for people. A directive or a query can also have many words,
/// but no full stop.
pub(crate) fn is_prose(line: &str) -> bool {
    let tokens: Vec<&str> = line.split_whitespace().collect();
    let is_word = |token: &str| {
        let word = token.trim_end_matches(['.', ',', ':', '!', '?']);
        word.chars().skip(1).all(|c| c.is_lowercase() || c == '\'')
    };
    let word_count = tokens.iter().filter(|token| is_word(token)).count();
    let has_sentence_end = tokens
        .iter()
        .any(|token| is_word(token) && token.ends_with(['.', '!', '?']));
    has_sentence_end && word_count >= MIN_SENTENCE_WORDS && word_count * 4 >= tokens.len() * 3
}

/// Returns the text of a comment in any common syntax, or the value of a key such as `_comment`.
fn comment(line: &str) -> Option<&str> {
    let line = line.trim();
    let after_mark = |text| COMMENT_MARKS.iter().find_map(|mark| str::strip_prefix(text, mark));
    let whole = after_mark(line).or_else(|| line.strip_prefix("* "));
    let trailing = || {
        let rests = line.match_indices([' ', '\t']).map(|(at, _)| &line[at + 1..]);
        // "#123" is a ticket.
        (rests.filter_map(after_mark)).find(|text| !text.starts_with(|c: char| c.is_ascii_digit()))
    };
    let value = || {
        let (key, value) = line.split_once([':', '='])?;
        has_any(&words(key), NOTE_NAMES).then_some(value)
    };
    let text = whole.or_else(trailing).or_else(value)?.trim_end_matches("-->");
    Some(text.trim_matches(|c: char| c.is_whitespace() || "#/*\",".contains(c)))
}

impl Change {
    fn old_lines(&self) -> BTreeSet<&str> {
        let [old, _] = self.texts().map(Option::unwrap_or_default);
        old.lines().map(str::trim).collect()
    }

    fn added_lines(&self) -> impl Iterator<Item = Option<&str>> {
        let [_, new] = self.texts().map(Option::unwrap_or_default);
        let old = self.old_lines();
        new.lines()
            .map(move |line| (!old.contains(line.trim())).then_some(line))
    }

    /// Returns the comments that the change has added. Adjacent lines are one comment.
    pub(crate) fn comments(&self) -> Vec<String> {
        let old = self.old_lines();
        // A setting that has become a comment is no text by a person.
        let new_comment = |line| comment(line).filter(|text| text.is_empty() || !old.contains(text));
        let lines: Vec<Option<&str>> = self.added_lines().map(|line| new_comment(line?)).collect();
        let blocks = lines.split(Option::is_none).filter(|block| !block.is_empty());
        let joined = blocks.map(|block| block.iter().flatten().copied().collect::<Vec<_>>().join(" "));
        joined.take(MAX_COMMENTS).collect()
    }

    /// Returns whether a person has written a sentence beside the change.
    ///
    /// A change of an image does not count, because nearly every release has a description.
    pub(crate) fn is_explained(&self) -> bool {
        let mut texts = self.comments().into_iter().chain(self.reason.clone());
        !self.is_of_image() && !self.is_by_opsdeck() && texts.any(|text| Statement::new(&text).is_explanation())
    }

    /// Returns the new value, if the field holds a text for people.
    pub(crate) fn note(&self) -> Option<&str> {
        let [_, text] = self.texts();
        let is_for_people = self.field.touches(&["annotations"]) || has_any(&words(&self.field), NOTE_NAMES);
        text.filter(|text| is_for_people && is_note(&self.field, text))
    }

    /// Returns whether the reason is the content of a new ConfigMap, which not everybody may read.
    pub fn quotes_config_map(&self) -> bool {
        self.resource.kind == "ConfigMap" && self.field == CREATED
    }

    /// Returns the lines that the change has added to a text for people in a ConfigMap.
    pub(crate) fn memo(&self) -> Option<String> {
        if self.quotes_config_map() {
            return self.reason.clone();
        }
        if self.resource.kind != "ConfigMap" {
            return None;
        }
        let text = self.added_lines().flatten().collect::<Vec<_>>().join("\n");
        is_memo(&self.resource.name, &self.field, &text).then_some(text)
    }

    /// Returns the sentences that the change has added to a ConfigMap of any name.
    pub(crate) fn prose(&self) -> Option<String> {
        if self.resource.kind != "ConfigMap" {
            return None;
        }
        let short = self.added_lines().flatten().filter(|line| line.len() <= MAX_MEMO_BYTES);
        let lines: Vec<&str> = short.filter(|line| is_prose(line)).take(MAX_COMMENTS).collect();
        Some(lines.join("\n"))
    }

    /// Returns whether the change visibly stops, refuses or switches off something.
    pub(crate) fn closes(&self) -> bool {
        match (self.field.as_str(), self.to.as_deref()) {
            ("spec.replicas", to) => return to == Some("0"),
            ("spec.suspend" | "spec.unschedulable", to) => return to == Some("true"),
            (DELETED, _) => return true,
            _ if self.resource.kind == "NetworkPolicy" => return true,
            (_, Some(label)) if self.field.starts_with("spec.selector") => return has_any(&words(label), CLOSING),
            _ if !self.field.touches(&["args", "command", "data", "env"]) => return false,
            _ => {}
        }
        let is_closed = |setting: &Setting| {
            let name: Vec<String> = setting.words().map(Into::into).collect();
            let switches = match setting.value.to_lowercase().as_str() {
                "false" | "off" | "no" | "0" | "disabled" => OPEN_SWITCHES,
                "true" | "on" | "yes" | "1" | "enabled" => CLOSED_SWITCHES,
                value => return CLOSED_MODES.split('|').any(|mode| mode == value) && !has_any(&name, MECHANISMS),
            };
            has_any(&name, switches) && !has_any(&name, MECHANISMS)
        };
        let [_, added] = self.settings();
        added.iter().any(is_closed)
            || self.added_lines().flatten().any(|line| has_any(&words(line), REFUSALS))
            || self.comments_out()
    }

    /// Returns whether a line has become a comment, and no other line has taken its place.
    fn comments_out(&self) -> bool {
        let old = self.old_lines();
        let added = self.added_lines().flatten().filter(|line| !line.trim().is_empty());
        let comments: Option<Vec<&str>> = added.map(comment).collect();
        comments.is_some_and(|all| all.iter().any(|text| !text.is_empty() && old.contains(text)))
    }
}

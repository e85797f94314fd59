//! The health of an object by the common conventions for its status.
//!
//! See <https://github.com/kubernetes-sigs/cli-utils/blob/master/pkg/kstatus/README.md>.

use std::cmp::Reverse;

use jiff::Timestamp;
use opsdeck_masking::without_last_word;
use serde::{Deserialize, Serialize};

use super::{DynamicObject, conditions::Conditions, states};

/// Messages can contain a whole manifest or stack trace.
const MAX_QUOTE_BYTES: usize = 1000;
const MAX_QUOTES: usize = 5;

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) enum Health {
    /// The status reports neither success nor a problem, or the object is paused.
    #[default]
    Unknown,
    Good,
    Bad(Box<Problem>),
}

impl Health {
    /// Returns the worst of some problems, with the quotes of the next ones. The first one wins a
    /// tie.
    pub(super) fn worst(problems: impl IntoIterator<Item = Problem>) -> Self {
        let mut problems: Vec<Problem> = problems.into_iter().collect();
        problems.sort_by_key(|problem| (Reverse(problem.level), problem.message.is_empty(), problem.is_partial));
        let is_partial = problems.iter().all(|problem| problem.is_partial);
        let mut problems = problems.into_iter();
        let Some(mut worst) = problems.next() else {
            return Self::Unknown;
        };
        let others = problems.filter(|other| !other.message.is_empty() && other.message != worst.message);
        let quotes: Vec<Quote> = others.flat_map(|other| other.quotes).take(MAX_QUOTES - 1).collect();
        worst.quotes.extend(quotes);
        worst.is_partial = is_partial;
        Self::Bad(Box::new(worst))
    }

    pub(crate) fn problem(&self) -> Option<&Problem> {
        match self {
            Self::Bad(problem) => Some(problem),
            Self::Unknown | Self::Good => None,
        }
    }
}

/// The certainty that a status is a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub(crate) enum Level {
    /// The object works, with a reservation.
    Warning,
    /// The controller has not processed the latest change.
    Unobserved,
    /// The controller still works on the object.
    Progressing,
    /// The object is not ready, and the reason names neither a failure nor progress.
    NotReady,
    Failed,
}

/// A part of a status that is not as desired.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Problem {
    pub level: Level,
    /// The field with its value: "Ready is False (BuildFailed)".
    pub state: String,
    pub message: String,
    pub since: Option<Timestamp>,
    /// True if the rest of the object can work.
    pub is_partial: bool,
    /// The deciding part of the status comes first.
    pub quotes: Vec<Quote>,
}

/// A part of a status.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Quote {
    pub text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<Timestamp>,
}

impl Problem {
    pub(super) fn new(level: Level, state: String, message: &str, since: Option<Timestamp>) -> Self {
        let mut message = message.trim();
        if message.len() > MAX_QUOTE_BYTES {
            message = without_last_word(&message[..message.floor_char_boundary(MAX_QUOTE_BYTES)]);
        }
        let separator = if message.is_empty() { "" } else { ": " };
        let text = format!("{state}{separator}{message}");
        Self {
            level,
            quotes: vec![Quote { text, time: since }],
            state,
            message: message.into(),
            since,
            is_partial: false,
        }
    }

    pub(super) fn partial(self, is_partial: bool) -> Self {
        Self { is_partial, ..self }
    }

    /// Returns whether a quote contains one of some texts.
    pub(crate) fn mentions(&self, texts: &[&str]) -> bool {
        let mut quotes = self.quotes.iter();
        quotes.any(|quote| texts.iter().any(|text| quote.text.contains(text)))
    }
}

pub(super) fn judge(object: &DynamicObject) -> Health {
    let conditions = Conditions::of(object);
    if is_paused_by_spec(object) || conditions.is_paused(&object.kind) || states::is_paused(&object.status) {
        return Health::Unknown;
    }
    let is_finished = states::is_finished(&object.status) || conditions.is_finished();
    let is_good = is_finished || conditions.is_ready() || states::is_good(&object.status);
    let mut problems = conditions.problems();
    problems.extend(states::problems(object, is_good));
    if is_finished {
        problems.retain(|problem| problem.level == Level::Failed);
    } else {
        problems.extend(unobserved_change(object));
    }
    match Health::worst(problems) {
        Health::Unknown if is_good => Health::Good,
        health => health,
    }
}

fn is_paused_by_spec(object: &DynamicObject) -> bool {
    const SWITCHES: [&str; 6] = ["paused", "pause", "suspend", "suspended", "stopped", "shutdown"];
    let spec = &object.spec;
    SWITCHES.iter().any(|switch| spec[*switch] == true) || spec["replicas"] == 0 || spec["running"] == false
}

/// Returns a problem if the status describes an earlier specification.
fn unobserved_change(object: &DynamicObject) -> Option<Problem> {
    let observed = object.status["observedGeneration"].as_i64()?;
    let generation = object.metadata.generation.filter(|generation| *generation > observed)?;
    // Only the managed fields tell when the specification changed.
    let entries = object.metadata.managed_fields.iter().flatten();
    let changes = entries.filter(|entry| entry.subresource.as_deref() != Some("status"));
    let changed = changes.filter_map(|entry| Some(entry.time.as_ref()?.0)).max();
    let since = changed.or_else(|| object.created().filter(|_| generation == 1));
    let state = format!("generation is {generation}, but observedGeneration is {observed}");
    Some(Problem::new(Level::Unobserved, state, "", since))
}

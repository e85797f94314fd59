//! The words that controllers use in the types and reasons of conditions, and in phases.

const FAILURE: &[&str] = &[
    "aborted",
    "backoff",
    "broken",
    "crash",
    "crashed",
    "degraded",
    "denied",
    "err",
    "error",
    "errored",
    "errors",
    "exceeded",
    "fail",
    "failed",
    "failing",
    "failure",
    "failures",
    "fatal",
    "faulted",
    "forbidden",
    "invalid",
    "noncompliant",
    "refused",
    "rejected",
    "stalled",
    "unauthorized",
    "unavailable",
    "unhealthy",
    "unreachable",
    "unrecoverable",
    "unschedulable",
];

/// Words that name a failure only as the reason why something good is false.
const FAILURE_REASON: &[&str] = &["expired", "timeout"];

const GOOD: &[&str] = &[
    "accepted",
    "admitted",
    "applied",
    "available",
    "configured",
    "deployed",
    "established",
    "healthy",
    "installed",
    "programmed",
    "ready",
    "reconciled",
    "succeeded",
    "success",
    "successful",
    "synced",
    "synchronized",
    "valid",
];

/// Words for a state that somebody has asked for.
const DELIBERATE: &[&str] = &[
    "canceled",
    "cancelled",
    "disabled",
    "halted",
    "hibernated",
    "hibernating",
    "hibernation",
    "paused",
    "stopped",
    "suspended",
];

/// The lowercase words of a name such as `ErrRegisterACMEAccount` or `HEALTH_ERR`.
#[derive(Debug)]
pub(super) struct Words(Vec<String>);

impl Words {
    pub(super) fn new(text: &str) -> Self {
        let mut words = Vec::new();
        for part in text.split(|c: char| !c.is_ascii_alphanumeric()) {
            let bytes = part.as_bytes();
            let starts_word = |position: &usize| {
                let is_lowercase = |position: usize| bytes.get(position).is_some_and(u8::is_ascii_lowercase);
                bytes[*position].is_ascii_uppercase() && (is_lowercase(position - 1) || is_lowercase(position + 1))
            };
            let mut start = 0;
            for end in (1..bytes.len()).filter(starts_word).chain([bytes.len()]) {
                if end > start {
                    words.push(part[start..end].to_ascii_lowercase());
                }
                start = end;
            }
        }
        Self(words)
    }

    pub(super) fn is_one_of(&self, list: &[&str]) -> bool {
        self.0.len() == 1 && self.starts_with(list)
    }

    pub(super) fn starts_with(&self, list: &[&str]) -> bool {
        self.0.first().is_some_and(|word| list.contains(&word.as_str()))
    }

    pub(super) fn ends_with(&self, list: &[&str]) -> bool {
        self.0.last().is_some_and(|word| list.contains(&word.as_str()))
    }

    /// Returns whether a word of the list occurs before any negation, unlike in `NoErrors`.
    pub(super) fn contains(&self, list: &[&str]) -> bool {
        let words = self.0.iter().map(String::as_str);
        let mut affirmed = words.take_while(|word| !["no", "not", "without"].contains(word));
        affirmed.any(|word| list.contains(&word))
    }

    fn contains_pair(&self, first: &str, second: &[&str]) -> bool {
        let mut pairs = self.0.windows(2);
        pairs.any(|pair| pair[0] == first && second.contains(&pair[1].as_str()))
    }

    pub(super) fn is_failure(&self) -> bool {
        self.contains(FAILURE)
            || self.contains_pair("back", &["off"])
            || self.contains_pair("backing", &["off"])
            || self.contains_pair("non", &["compliant"])
    }

    pub(super) fn is_failure_reason(&self) -> bool {
        self.is_failure() || self.is_absence() || self.contains(FAILURE_REASON) || self.contains_pair("timed", &["out"])
    }

    /// Returns whether the name says that something does not exist: `SecretNotFound`.
    pub(super) fn is_absence(&self) -> bool {
        self.contains(&["missing"]) || self.contains_pair("not", &["found", "exist"])
    }

    /// Returns whether the name says that a task has ended: `PodCompleted`, but not `NotCompleted`.
    pub(super) fn is_end(&self) -> bool {
        const END: &[&str] = &["completed", "finished"];
        self.ends_with(END) && self.contains(END) && !self.is_failure()
    }

    /// Returns whether the name of a condition type is about a failure: `InvalidSpec`, `HasErrors`.
    pub(super) fn is_failure_type(&self) -> bool {
        let is_named = (self.starts_with(FAILURE) || self.ends_with(FAILURE)) && self.is_failure();
        is_named
            || self.ends_with(&["terminal", "recoverable", "conflicted", "unsupported"])
            || self.ends_with(&["found"]) && self.is_absence()
    }

    /// Returns whether the last word is good, as in `ControlPlaneReady`.
    pub(super) fn is_good(&self) -> bool {
        self.ends_with(GOOD) && !self.is_negated_good()
    }

    /// Returns whether the name is a single good word, which describes the whole object.
    pub(super) fn is_single_good(&self) -> bool {
        self.is_one_of(GOOD)
    }

    /// Returns whether a good word is negated, as in `NotReady`.
    pub(super) fn is_negated_good(&self) -> bool {
        self.contains_pair("not", GOOD) || self.is_one_of(&["notready", "unready"])
    }

    pub(super) fn is_deliberate(&self) -> bool {
        self.contains(DELIBERATE) && !self.is_failure()
    }

    /// Returns whether a condition type pauses the whole object of a kind, unlike
    /// `BackupsDisabled`.
    pub(super) fn is_pause(&self, kind: &Self) -> bool {
        let after_kind = self.0.strip_prefix(kind.0.as_slice());
        self.is_one_of(DELIBERATE)
            || matches!(after_kind, Some([word]) if DELIBERATE.contains(&word.as_str()))
            || self.is_deliberate() && self.starts_with(&["reconcile", "reconciliation"])
            || self.ends_with(&["hibernation"])
    }

    /// Returns whether the name describes work in progress: `Creating`, `WaitingForNodes`.
    pub(super) fn is_progress(&self) -> bool {
        let mut ends = self.0.first().into_iter().chain(self.0.last());
        ends.any(|word| word.ends_with("ing")) || self.contains(&["progress", "dependency"])
    }
}

#[cfg(test)]
mod tests {
    use super::Words;

    #[test]
    fn names_are_split_into_words() {
        assert_eq!(
            Words::new("ErrRegisterACMEAccount").0,
            ["err", "register", "acme", "account"]
        );
        assert_eq!(Words::new("HEALTH_ERR").0, ["health", "err"]);
        assert_eq!(Words::new("ACK.Terminal: größe").0, ["ack", "terminal", "gr", "e"]);
        assert!(Words::new("").0.is_empty());
    }
}

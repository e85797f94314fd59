//! The programs that have sent alerts, and whose key is refused now.
//!
//! Somebody revokes the key of Alertmanager. Its alerts get 401, and without this list nobody would
//! learn that. Only a key that has sent alerts counts, so a stranger causes no warning.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::access::Scope;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const MAX_SENDERS: usize = 200;
const MAX_PROGRAM_CHARS: usize = 32;
/// A sender repeats a firing alert within this time, so a quiet one has been removed or has
/// nothing to report.
const WARNING_TIME: SignedDuration = SignedDuration::from_hours(24);
/// These limit the writes for requests that tell nothing new.
const ACCEPTED_INTERVAL: SignedDuration = SignedDuration::from_hours(24);
const REFUSED_INTERVAL: SignedDuration = SignedDuration::from_mins(5);

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Senders(Vec<Sender>);

/// One program with one API key.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Sender {
    /// A hash that recognizes the key, and with which nobody can authenticate.
    key_id: String,
    pub key_name: String,
    /// The first word of the header `User-Agent`.
    program: String,
    /// The namespaces for which the key could send. None for the whole cluster.
    pub namespaces: Option<Vec<String>>,
    accepted_at: Timestamp,
    refused_at: Option<Timestamp>,
}

/// The result of authenticating one request with alerts.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Admission {
    Accepted(Sender),
    Refused {
        key_id: String,
        user_agent: String,
        at: Timestamp,
    },
}

impl Sender {
    pub fn new(key_id: String, key_name: &str, scope: &Scope, user_agent: &str, now: Timestamp) -> Self {
        Self {
            key_id,
            key_name: key_name.to_owned(),
            program: program(user_agent),
            namespaces: match scope {
                Scope::Cluster => None,
                Scope::Namespaces(namespaces) => Some(namespaces.clone()),
            },
            accepted_at: now,
            refused_at: None,
        }
    }

    /// Returns whether this sender can be `former` with a new key. The key of a team cannot end the
    /// warning about the alerts of others.
    fn can_replace(&self, former: &Self) -> bool {
        let covers = match (&self.namespaces, &former.namespaces) {
            (None, _) => true,
            (Some(_), None) => false,
            (Some(own), Some(other)) => other.iter().all(|it| Scope::Namespaces(own.clone()).contains(it)),
        };
        covers && self.program == former.program
    }
}

impl Senders {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the senders whose last request was refused.
    pub fn refused(&self, now: Timestamp) -> impl Iterator<Item = &Sender> {
        let is_recent = move |at| now.duration_since(at) < WARNING_TIME;
        self.0.iter().filter(move |it| it.refused_at.is_some_and(is_recent))
    }

    /// Returns whether the list has changed.
    pub fn note(&mut self, admission: &Admission) -> bool {
        match admission {
            Admission::Accepted(sender) => self.accept(sender),
            Admission::Refused { key_id, user_agent, at } => self.refuse(key_id, &program(user_agent), *at),
        }
    }

    /// A sender works again if its key does, or if the same program begins to use another key. A
    /// key that was in use before belongs to another sender.
    fn accept(&mut self, sender: &Sender) -> bool {
        let is_same = |it: &Sender| it.key_id == sender.key_id && it.program == sender.program;
        let (known, mut has_changed) = (self.0.iter().position(is_same), false);
        for other in &mut self.0 {
            if other.key_id == sender.key_id || (known.is_none() && sender.can_replace(other)) {
                has_changed |= other.refused_at.take_if(|at| *at <= sender.accepted_at).is_some();
            }
        }
        let Some(position) = known else {
            self.make_room();
            self.0.push(sender.clone());
            return true;
        };
        let stored = &mut self.0[position];
        if sender.accepted_at.duration_since(stored.accepted_at) >= ACCEPTED_INTERVAL {
            *stored = sender.clone();
            return true;
        }
        has_changed
    }

    /// Several programs can share a key. An unknown one stands for the latest of them.
    fn refuse(&mut self, key_id: &str, program: &str, at: Timestamp) -> bool {
        let users = self.0.iter_mut().filter(|it| it.key_id == key_id);
        let Some(sender) = users.max_by_key(|it| (it.program == program, it.accepted_at)) else {
            return false;
        };
        let is_noted = (sender.refused_at).is_some_and(|last| at.duration_since(last) < REFUSED_INTERVAL);
        if is_noted {
            return false;
        }
        sender.refused_at = Some(at);
        true
    }

    /// The namespaces with the most senders lose their oldest, so that no team displaces another's.
    fn make_room(&mut self) {
        if self.0.len() < MAX_SENDERS {
            return;
        }
        let mut groups = BTreeMap::<_, Vec<usize>>::new();
        for (position, sender) in self.0.iter().enumerate() {
            groups.entry(&sender.namespaces).or_default().push(position);
        }
        let largest = groups.into_values().max_by_key(Vec::len).unwrap_or_default();
        if let Some(oldest) = largest.into_iter().min_by_key(|position| self.0[*position].accepted_at) {
            self.0.remove(oldest);
        }
    }
}

/// Leaves out the version, which changes with an upgrade of the sender.
fn program(user_agent: &str) -> String {
    let name = user_agent.chars().take_while(char::is_ascii_alphabetic);
    name.take(MAX_PROGRAM_CHARS).collect()
}

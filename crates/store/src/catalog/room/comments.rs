//! The memory that comments take. Anybody with the commenter role can write them in any namespace.
//!
//! A comment is stored twice: in its incident, which keeps the latest ones, and as an audit event.
//! The events of an author have a share of the room. The text in an open incident does not count
//! towards that incident's size, so that comments cannot make it give way.

use super::{Claim, Rank};
use crate::{catalog::Snapshot, lock};
use opsdeck_api::access::Person;
use opsdeck_domain::{
    access::{
        audit::{AuditAction, person_of},
        principal::Principal,
    },
    incidents::record::{annotations::without_comments, status::is_open},
};
use opsdeck_resources::{Address, Issue, Object, Typed as _};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The part of the room for the comments of one author in one namespace. A tenant can write audit
/// events in any name, which must not block that person elsewhere.
const AUTHOR_DIVISOR: usize = 16;
/// The parts of the room that the comments in open incidents may take in addition: those of one
/// namespace, and of all. A tenant can write any text into that annotation with kubectl.
const NAMESPACE_DIVISOR: usize = 8;
const ALL_DIVISOR: usize = 4;
/// The most that a comment of 4096 characters adds to its incident.
const MAX_COMMENT_BYTES: usize = 96 << 10;

/// The part of an object that comments have caused.
#[derive(Clone, Debug)]
pub enum CommentPart {
    None,
    /// The object is the audit event of a comment.
    Event {
        author: String,
    },
    OfOpenIncident {
        bytes: usize,
    },
}

/// The reason why there is no room for a comment.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum CommentRefusal {
    AuthorsShareUsed,
    /// The comment would count towards the size of an open incident.
    IncidentsFull,
}

/// A namespace and an author.
type Account = (String, String);

#[derive(Debug, Default)]
pub(super) struct Comments {
    /// Includes the events that are set aside, because they still fill their store.
    events: BTreeMap<Address, (Account, usize)>,
    by_account: Totals<Account>,
    loaded_events: BTreeSet<(Rank, Address)>,
    /// The bytes that open incidents do not claim.
    exempt: BTreeMap<Address, usize>,
    exempt_by_namespace: Totals<String>,
}

#[derive(Debug, Default)]
struct Totals<K> {
    all: usize,
    by_key: BTreeMap<K, usize>,
}

impl CommentPart {
    /// `measure` returns the memory of an object whose JSON is shorter by some bytes.
    pub(crate) fn of(object: &Object, bytes: usize, measure: impl Fn(&Object, usize) -> usize) -> Self {
        match object {
            Object::AuditEvent(event) if event.spec.event_type == AuditAction::IssueCommented.event_type() => {
                let author = author(&event.spec.actor.name, person_of(event).as_ref());
                Self::Event { author }
            }
            Object::Issue(issue) if is_open(issue) => {
                let Some((plain, length)) = without_comments(issue) else {
                    return Self::None;
                };
                let bytes = bytes.saturating_sub(measure(&Object::Issue(Arc::new(plain)), length));
                Self::OfOpenIncident { bytes }
            }
            _ => Self::None,
        }
    }
}

impl Comments {
    pub(super) fn add_event(&mut self, at: &Address, author: String, claim: &Claim) {
        let account = (at.namespace.clone(), author);
        self.by_account.add(account.clone(), claim.bytes);
        self.events.insert(at.clone(), (account, claim.bytes));
        self.loaded_events.insert((claim.rank, at.clone()));
    }

    /// Returns false if the comments of an open incident must count towards its size.
    pub(super) fn exempt(&mut self, at: &Address, bytes: usize, max_bytes: usize) -> bool {
        let fits = self.can_exempt(&at.namespace, bytes, max_bytes);
        if fits {
            self.exempt_by_namespace.add(at.namespace.clone(), bytes);
            self.exempt.insert(at.clone(), bytes);
        }
        fits
    }

    pub(super) fn oldest_events(&self) -> impl Iterator<Item = &Address> {
        self.loaded_events.iter().map(|(_, at)| at)
    }

    /// Notes that an object has left the memory.
    pub(super) fn unload(&mut self, at: &Address, rank: Rank) {
        self.loaded_events.remove(&(rank, at.clone()));
        if let Some(bytes) = self.exempt.remove(at) {
            self.exempt_by_namespace.subtract(&at.namespace, bytes);
        }
    }

    /// Notes that an object has left its store.
    pub(super) fn forget(&mut self, at: &Address) {
        if let Some((account, bytes)) = self.events.remove(at) {
            self.by_account.subtract(&account, bytes);
        }
    }

    fn can_exempt(&self, namespace: &str, bytes: usize, max_bytes: usize) -> bool {
        let totals = &self.exempt_by_namespace;
        totals.by_key.get(namespace).unwrap_or(&0) + bytes <= max_bytes / NAMESPACE_DIVISOR
            && totals.all + bytes <= max_bytes / ALL_DIVISOR
    }
}

impl<K: Ord> Totals<K> {
    fn add(&mut self, key: K, bytes: usize) {
        self.all += bytes;
        *self.by_key.entry(key).or_default() += bytes;
    }

    fn subtract(&mut self, key: &K, bytes: usize) {
        self.all -= bytes;
        if let Some(total) = self.by_key.get_mut(key) {
            *total -= bytes;
            if *total == 0 {
                self.by_key.remove(key);
            }
        }
    }
}

impl Snapshot {
    /// Returns an error if there is no room for a further comment. An operator of the incident may
    /// also delete it, and approvers need their notes, so only their own share limits them.
    pub fn check_room_for_comment(
        &self,
        issue: &Issue,
        by: &Principal,
        is_operator: bool,
    ) -> Result<(), CommentRefusal> {
        let room = lock(&self.tables.hidden.room);
        let (Some(max_bytes), namespace) = (room.max_bytes, issue.namespace()) else {
            return Ok(());
        };
        let account = (namespace.to_owned(), author(&by.name, by.person.as_ref()));
        let used = room.comments.by_account.by_key.get(&account);
        if used.is_some_and(|bytes| *bytes >= max_bytes / AUTHOR_DIVISOR) {
            return Err(CommentRefusal::AuthorsShareUsed);
        }
        let needs_exemption = !is_operator && is_open(issue) && namespace != self.own_namespace();
        if needs_exemption && !room.comments.can_exempt(namespace, MAX_COMMENT_BYTES, max_bytes) {
            return Err(CommentRefusal::IncidentsFull);
        }
        Ok(())
    }
}

/// People can change their names.
fn author(name: &str, person: Option<&Person>) -> String {
    match person {
        Some(Person { issuer, subject }) => format!("person:{issuer} {subject}"),
        None => format!("key:{name}"),
    }
}

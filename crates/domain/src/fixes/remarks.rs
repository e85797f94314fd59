//! The remarks on a fix: what was written or done with the suspected change, or since.

mod opinions;
mod review;
mod shown;

pub use opinions::Opinion;
pub use shown::{QuoteRights, lines};

use crate::{access::visibility::Visibility, formats::text::typed_line, masking::cut};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrases, remark::RemarkKind};
use opsdeck_diagnosis::{Remark, ResourceRef};
use opsdeck_resources::{StringMap, shared::is_default};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::collections::BTreeSet;

const MAX_SHOWN: usize = 5;
/// The record of a fix is in an annotation.
const MAX_STORED: usize = 30;
const MAX_FURTHER_BYTES: usize = 12_000;
/// The version of a remark that is folded.
const ROUTINE: &str = "routine";
/// The page of an incident has all of its notes, so a discussion gives way to other remarks.
const MIN_SHOWN_COMMENTS: usize = 2;
const MAX_FOUND: usize = 100;
const MAX_KNOWN: usize = 2 * MAX_FOUND;
const MAX_TEXT_BYTES: usize = 600;
/// Each update writes the plan, and a line that counts changes with every diagnosis.
const UPDATE_INTERVAL: SignedDuration = SignedDuration::from_mins(1);
const INCIDENT_KIND: &str = "Issue";

/// The first remarks on a fix with their texts, and enough of the others to count each once.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Remarks {
    /// Those of other namespaces last, then by kind, and then the latest addition first.
    shown: Vec<StoredRemark>,
    /// The others in the same order, and then the routine.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    folded: Vec<StoredRemark>,
    /// The id of each remark. That of a note has the digest of its text, which reveals an edit.
    known: StringMap,
    /// Without the routine.
    count: usize,
    /// A Job or an init container among the routine shares data with the workload.
    #[serde(skip_serializing_if = "is_default")]
    has_routine_work: bool,
    updated_at: Option<Timestamp>,
    phrases: Phrases,
    /// The number of times that a remark was added after the request for votes.
    pub later_additions: u32,
    /// Before the first vote, only one note renews the request.
    has_asked_again: bool,
    /// A note voids the votes only once, so that its author cannot block the fix.
    has_voided_votes: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    opinions: Vec<Opinion>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct StoredRemark {
    id: String,
    kind: RemarkKind,
    object: ResourceRef,
    source: String,
    quote: String,
    #[serde(default, skip_serializing_if = "is_default")]
    quotes_config_map: bool,
    time: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "is_default")]
    reporter: String,
    #[serde(default, skip_serializing_if = "is_default")]
    is_routine: bool,
}

impl Remarks {
    /// Ignores the opinions of models.
    pub fn is_empty(&self) -> bool {
        self.count == 0 && self.folded.is_empty()
    }

    pub fn has_unfolded(&self) -> bool {
        self.count > 0
    }

    /// Returns whether no policy and no `--yes` may approve the fix. A run that reads like the
    /// harmless ones can still have changed the data.
    pub fn need_person(&self) -> bool {
        self.has_unfolded() || self.has_routine_work
    }

    /// Adds and updates the remarks on a fix in a namespace. Returns the new and the edited ones
    /// that need a person.
    pub fn add<'a>(&mut self, found: &'a [Remark], namespace: &str, now: Timestamp) -> Vec<&'a Remark> {
        let may_update = self
            .updated_at
            .is_none_or(|at| now.duration_since(at) >= UPDATE_INTERVAL);
        let mut all: Vec<_> = self.shown.drain(..).chain(self.folded.drain(..)).collect();
        let (mut added, mut news, mut present) = (0, Vec::new(), BTreeSet::new());
        for remark in found.iter().take(MAX_FOUND) {
            let stored = StoredRemark::of(remark);
            if !present.insert(stored.id.clone()) {
                continue;
            }
            let version = stored.version();
            let known = self.known.insert(stored.id.clone(), version.clone());
            let was_counted = known.as_ref().is_some_and(|it| it != ROUTINE);
            self.count = (self.count + usize::from(!stored.is_routine)).saturating_sub(usize::from(was_counted));
            if known != Some(version) {
                let is_work = matches!(remark.kind, RemarkKind::Job | RemarkKind::InitContainer);
                self.has_routine_work |= remark.is_routine && is_work;
                news.extend((!remark.is_routine || (is_work && !was_counted)).then_some(remark));
                all.retain(|it| it.id != stored.id);
                all.insert(added, stored);
                added += 1;
            } else if may_update && let Some(old) = all.iter_mut().find(|it| it.id == stored.id && **it != stored) {
                *old = stored;
            } else {
                continue;
            }
            self.phrases.add(remark.source.clone());
            self.updated_at = Some(now);
        }
        self.arrange(all, namespace);
        if self.known.len() > MAX_KNOWN {
            present.extend(self.shown.iter().chain(&self.folded).map(|it| it.id.clone()));
            self.known.retain(|id, _| present.contains(id));
        }
        news
    }

    /// Keeps only the numbers of the folded remarks.
    pub(super) fn drop_folded(&mut self) {
        self.folded.clear();
        self.phrases.retain(self.shown.iter().map(|remark| &remark.source));
    }

    /// Returns the part that every reader of the plan may see.
    pub(super) fn outline(&self) -> Self {
        Self {
            count: self.count,
            has_routine_work: self.has_routine_work,
            later_additions: self.later_additions,
            opinions: self.opinions_without_reasons(),
            ..Self::default()
        }
    }

    /// Shows the first remark of each kind, and fills the other places. A reporter that warns of
    /// many things gets one of them.
    fn arrange(&mut self, mut all: Vec<StoredRemark>, namespace: &str) {
        let is_comment = |remark: &StoredRemark| remark.object.kind == INCIDENT_KIND;
        // Another tenant could otherwise displace the remarks that the approvers may read.
        let is_foreign = |it: &StoredRemark| ![namespace, ""].contains(&&*it.object.namespace) && !is_comment(it);
        all.sort_by_key(|remark| (remark.is_routine, is_foreign(remark), remark.kind));
        let rank = |position: usize| {
            let (remark, mut earlier) = (&all[position], all[..position].iter());
            let comments = earlier.clone().filter(|it| is_comment(it)).count();
            let is_repeated = !remark.reporter.is_empty() && earlier.clone().any(|it| it.reporter == remark.reporter);
            if remark.is_routine || is_repeated {
                Place::Folded
            } else if is_foreign(remark) {
                Place::Last
            } else if earlier.all(|it| it.kind != remark.kind) {
                Place::FirstOfKind
            } else if is_comment(remark) && comments >= MIN_SHOWN_COMMENTS {
                Place::Discussion
            } else {
                Place::Next
            }
        };
        let mut ranked: Vec<_> = (0..all.len()).map(|position| (rank(position), position)).collect();
        ranked.sort_unstable();
        let is_shown = |(index, (place, _)): &(usize, &(Place, usize))| {
            *place == Place::FirstOfKind || (*index < MAX_SHOWN && *place != Place::Folded)
        };
        let shown: BTreeSet<_> = ranked
            .iter()
            .enumerate()
            .filter(is_shown)
            .map(|(_, (_, at))| *at)
            .collect();
        let mut bytes = 0;
        for (position, remark) in all.into_iter().enumerate() {
            if shown.contains(&position) {
                self.shown.push(remark);
                continue;
            }
            bytes += remark.source.len() + remark.quote.len();
            if shown.len() + self.folded.len() < MAX_STORED && bytes <= MAX_FURTHER_BYTES {
                self.folded.push(remark);
            }
        }
        self.phrases
            .retain(self.shown.iter().chain(&self.folded).map(|remark| &remark.source));
    }
}

/// The order in which remarks get the places above the buttons.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Place {
    FirstOfKind,
    Next,
    Discussion,
    Last,
    Folded,
}

/// Returns whether a remark is the note of a person in a namespace, or on the namespace itself.
pub fn is_note_in(remark: &Remark, namespace: &str) -> bool {
    let object = &remark.object;
    remark.kind == RemarkKind::Note
        && Visibility::of_object(&object.kind, &object.namespace, &object.name).as_key() == namespace
}

impl StoredRemark {
    fn of(remark: &Remark) -> Self {
        let [source, quote] = [remark.source.as_str(), &remark.quote].map(|text| {
            let mut line = typed_line(text);
            cut(&mut line, MAX_TEXT_BYTES);
            line
        });
        Self {
            id: digest(&remark.id),
            kind: remark.kind,
            object: remark.object.clone(),
            source,
            quote,
            quotes_config_map: remark.quotes_config_map,
            time: remark.time,
            reporter: if remark.reporter.is_empty() {
                String::new()
            } else {
                digest(&remark.reporter)
            },
            is_routine: remark.is_routine,
        }
    }

    /// Leaves out the digits, because a tool can count in an annotation.
    fn version(&self) -> String {
        if self.is_routine {
            ROUTINE.to_owned()
        } else if self.kind == RemarkKind::Note {
            digest(&self.quote.replace(char::is_numeric, ""))
        } else {
            String::new()
        }
    }
}

/// Has as many digits as the hash of a request.
fn digest(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..8])
}

//! Collects the remarks on a fix until it starts, and takes back the approvals that they outdate.

use super::{INCIDENT_KIND, Opinion, digest, is_note_in};
use crate::{
    fixes::{FixRecord, FixState, StepKind, incident::Incident},
    formats::text::clean,
    incidents::record::{annotations, status::outage},
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, phrase,
    remark::{RemarkKind, Stance},
};
use opsdeck_diagnosis::{Remark, ResourceRef};
use opsdeck_remediation::PreparedFix;
use opsdeck_resources::{ApprovalState, Issue, Typed as _, moment};

const MAX_COMMENTS: usize = 20;

impl Incident<'_> {
    /// Returns the record with the notes of the incident, the remarks of the latest diagnosis, and
    /// the opinions of models.
    pub fn with_remarks(&self, mut record: FixRecord) -> FixRecord {
        // An objection to a running fix tells people whether to undo it.
        for opinion in self.opinions_on(&record) {
            record.add_opinion(&opinion, self.now);
        }
        for (_, opinion) in self.opinions {
            record.remarks.update_verdict(opinion);
        }
        if !record.is_before_start() {
            return record;
        }
        let mut found: Vec<_> = self.overruled_stop(&record).into_iter().collect();
        found.extend(
            self.issue()
                .into_iter()
                .chain(self.joined(&record.incident))
                .flat_map(|it| self.notes_of(it)),
        );
        if let Some(observed) = self.observed {
            let start = self.start_of_problem(&record);
            found.extend(observed.remarks(&record, self.finding(), start));
        }
        record.add_remarks(&found, self.namespace, self.now);
        record
    }

    fn start_of_problem(&self, record: &FixRecord) -> Timestamp {
        let began_at = self.issue().map_or(record.proposed_at, |issue| outage(issue).began_at);
        let since = self.finding().and_then(|finding| finding.since);
        since.map_or(began_at, |since| since.min(began_at))
    }

    fn notes_of(&self, issue: &Issue) -> Vec<Remark> {
        // An incident of several namespaces is only for the readers of the whole cluster.
        let namespace = if issue.namespace() == self.namespace {
            self.namespace
        } else {
            ""
        };
        let notes = annotations::comments(issue).into_iter().filter(|it| it.kind.is_note());
        (notes.rev().take(MAX_COMMENTS))
            .map(|comment| {
                let id = format!("comment {} {} {}", comment.at, comment.by, comment.text);
                let object = ResourceRef::new(INCIDENT_KIND, namespace, issue.name());
                let source = phrase!("Note by {} on the incident", clean(&comment.by));
                Remark {
                    quote: clean(&comment.text),
                    time: moment::parse(&comment.at),
                    ..Remark::new(id, RemarkKind::Note, object, source)
                }
            })
            .collect()
    }
}

impl FixRecord {
    /// Adds remarks of any origin to a fix that has not started. `namespace` is that of its plan.
    pub fn add_remarks(&mut self, found: &[Remark], namespace: &str, now: Timestamp) {
        if !self.is_before_start() {
            return;
        }
        let news = self.remarks.add(found, &self.proposal.target.namespace, now);
        if news.is_empty() || !self.can_ask_again() {
            return;
        }
        let Some(approval) = &mut self.approval else { return };
        self.remarks.later_additions += 1;
        let own = [namespace, &self.proposal.target.namespace];
        let has_note = news.iter().any(|it| own.iter().any(|own| is_note_in(it, own)));
        let has_votes = !approval.votes.is_empty();
        let may_ask = !self.remarks.has_voided_votes && (has_votes || !self.remarks.has_asked_again);
        if approval.is_automatic {
            self.ask_again(remarks_need_person(), now);
        } else if has_note && may_ask {
            (self.remarks.has_asked_again, self.remarks.has_voided_votes) = (true, has_votes);
            // A vote from a page or a message without the note has the former hash.
            approval.hash = digest(&approval.hash);
            self.ask_again(note_needs_votes(), now);
        }
    }

    /// Only the first objection voids the votes, so that a model cannot block the fix.
    fn add_opinion(&mut self, opinion: &Opinion, now: Timestamp) {
        let stance = opinion.public.stance;
        let is_first_objection = stance == Stance::Opposes && !self.remarks.has_stance(stance);
        if !self.remarks.add_opinion(opinion) || !self.can_ask_again() {
            return;
        }
        let Some(approval) = &mut self.approval else { return };
        self.remarks.later_additions += 1;
        if is_first_objection {
            approval.hash = digest(&approval.hash);
            self.ask_again(objection_needs_votes(), now);
        } else if approval.is_automatic && stance != Stance::Supports {
            self.ask_again(remarks_need_person(), now);
        }
    }

    fn can_ask_again(&self) -> bool {
        let is_rejected = self.evaluation().is_some_and(|votes| votes.is_rejected());
        self.is_before_start() && !is_rejected && self.state() != FixState::WaitingForMerge
    }

    /// Tells why no policy and no mode may approve the fix.
    pub fn why_person_must_read(&self) -> Option<Phrase> {
        if self.fix().is_some_and(PreparedFix::destroys_data) {
            return Some(phrase!("The fix destroys data, so a person must approve it."));
        }
        if self.remarks.has_stance(Stance::Opposes) {
            return Some(objection_needs_votes());
        }
        (self.remarks.need_person() || self.remarks.has_stance(Stance::Suggests)).then(remarks_need_person)
    }

    pub(crate) fn why_asked_again(&self) -> Option<Phrase> {
        if self.remarks.has_asked_again {
            return Some(note_needs_votes());
        }
        self.remarks.has_stance(Stance::Opposes).then(objection_needs_votes)
    }

    /// Returns how often the approvers were asked again.
    pub(crate) fn repeated_requests(&self) -> usize {
        self.steps
            .iter()
            .filter(|step| step.kind == StepKind::Requested)
            .skip(1)
            .count()
    }

    fn is_before_start(&self) -> bool {
        let is_untouched = self
            .change
            .as_ref()
            .is_some_and(|it| it.applied() == 0 && !it.is_sending);
        let is_merged = self.pull_request.as_ref().is_some_and(|it| it.merged_at.is_some());
        is_untouched && !is_merged && !self.has_ended()
    }

    /// Voids all votes, and makes the request pending.
    pub(crate) fn ask_again(&mut self, reason: Phrase, now: Timestamp) {
        let Some(approval) = &mut self.approval else { return };
        approval.votes.clear();
        approval.keys.clear();
        self.reopen_request(reason, now);
    }

    pub(crate) fn reopen_request(&mut self, reason: Phrase, now: Timestamp) {
        let Some(approval) = &mut self.approval else { return };
        approval.state = ApprovalState::Pending;
        approval.is_automatic = false;
        approval.decided_at = None;
        // An approved fix can have waited for longer than a request lasts.
        approval.requested_at = now;
        let details = [("planHash".to_owned(), approval.hash.clone())].into();
        self.log(StepKind::Requested, reason.as_str(), now).details = details;
        self.set_state(FixState::WaitingForApproval, reason);
    }
}

fn remarks_need_person() -> Phrase {
    phrase!("The fix has remarks, so a person must read them and approve it.")
}

fn objection_needs_votes() -> Phrase {
    phrase!("A model advises against this fix, so a person must approve it after reading why.")
}

fn note_needs_votes() -> Phrase {
    phrase!("Somebody has added a note, so only approvals after that note count.")
}

//! The values that reports read of post-mortems, approval requests and audit events. Like
//! [those of incidents](super::facts), they are kept in the rows.

use super::{
    elapsed,
    reported::{HasOrigin, NameDigest, Origin, Reported},
};
use crate::postmortem::follow_ups;
use compact_str::CompactString;
use jiff::Timestamp;
use opsdeck_resources::{ApprovalRequest, ApprovalState, AuditEvent, PostMortem, PostMortemState, Typed as _};

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PostMortemFacts {
    pub(super) origin: Origin,
    pub(super) incident: NameDigest,
    pub(super) requires_action: bool,
    pub(super) open_follow_ups: usize,
    /// True if an open follow-up has a date.
    pub(super) has_due_date: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ApprovalFacts {
    pub(super) origin: Origin,
    pub(super) plan: NameDigest,
    pub(super) state: ApprovalState,
    pub(super) is_automatic: bool,
    /// In nanoseconds.
    pub(super) time_to_approve: Option<i128>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AuditFacts {
    pub(super) origin: Origin,
    /// The time of the event, which a restore or an import keeps.
    pub(super) happened: Option<Timestamp>,
    pub(super) severity: CompactString,
    pub(super) event_type: CompactString,
}

impl PostMortemFacts {
    pub fn of(postmortem: &PostMortem) -> Self {
        let mut open = follow_ups::list(postmortem);
        open.retain(|follow_up| !follow_up.done);
        Self {
            origin: Origin::of(postmortem),
            incident: NameDigest::of(postmortem.namespace(), &postmortem.spec.issue_ref.name),
            requires_action: (postmortem.status.as_ref())
                .is_some_and(|status| status.requires_human_action && status.state != PostMortemState::Closed),
            open_follow_ups: open.len(),
            has_due_date: open.iter().any(|follow_up| follow_up.due.is_some()),
        }
    }
}

impl ApprovalFacts {
    pub fn of(request: &ApprovalRequest) -> Self {
        let status = request.status.as_ref();
        let approved = status.and_then(|status| status.approved_at.as_ref()?.parse());
        Self {
            origin: Origin::of(request),
            plan: NameDigest::of(request.namespace(), &request.spec.remediation_plan_ref),
            state: request.current_state(),
            is_automatic: status.is_some_and(|status| status.auto_approved),
            time_to_approve: approved.map(|at| elapsed(request.created_or_zero(), at)),
        }
    }
}

impl AuditFacts {
    pub fn of(event: &AuditEvent) -> Self {
        Self {
            origin: Origin {
                address: (event.spec.resource.kind == "Namespace").then(|| event.address().into()),
                ..Origin::of(event)
            },
            happened: event.spec.timestamp.as_ref().and_then(|text| text.parse()),
            severity: event.spec.severity.as_str().into(),
            event_type: event.spec.event_type.as_str().into(),
        }
    }
}

macro_rules! facts_of {
    ($kind:ty, $facts:ty) => {
        impl HasOrigin for $facts {
            fn origin(&self) -> &Origin {
                &self.origin
            }
        }

        impl From<&$kind> for Reported<'_, $facts> {
            fn from(object: &$kind) -> Self {
                Self::Computed(<$facts>::of(object).into())
            }
        }
    };
}

facts_of!(PostMortem, PostMortemFacts);
facts_of!(ApprovalRequest, ApprovalFacts);
facts_of!(AuditEvent, AuditFacts);

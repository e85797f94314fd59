//! The time of a run before its first step.

use super::{Next, Run, Situation};
use crate::{formats::duration::later, incidents::explanations::budget::Wait};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, investigation::RunEnding, phrase};

/// Includes the start of the next budget.
const MAX_QUEUE_TIME: SignedDuration = SignedDuration::from_hours(24);

impl Run {
    /// Starts the run and its time limit.
    pub fn leave_queue(&mut self, now: Timestamp) {
        (self.queued, self.started_at) = (None, now);
    }

    pub fn awaits_own_fix(&self) -> bool {
        self.pending().is_some_and(|step| step.fix.is_some())
    }

    pub(super) fn next_in_queue(&self, situation: Situation) -> Next {
        let deadline = later(self.started_at, MAX_QUEUE_TIME);
        if !situation.is_open {
            Next::End(RunEnding::Resolved)
        } else if situation.now >= deadline {
            Next::End(RunEnding::TimeLimit)
        } else {
            Next::Wait(deadline)
        }
    }
}

/// Tells why a run waits or is refused, and what helps.
pub fn describe(wait: Wait) -> Phrase {
    match wait {
        Wait::Turn => phrase!("Waits in the queue. The most severe incident goes first."),
        Wait::Budget => phrase!(
            "Today's budget has no room for a whole run. It starts again at 00:00 UTC. An admin can raise \
             --model-daily-tokens."
        ),
        Wait::NamespaceShare => phrase!(
            "This namespace has used its share of today's budget. It starts again at 00:00 UTC. An admin can raise \
             --model-daily-tokens."
        ),
        Wait::AutomaticShare => phrase!(
            "Waits until 00:00 UTC, because automatic runs have used their share of the budget. To investigate now, \
             stop this run and start another."
        ),
        Wait::ObjectShare => phrase!(
            "Waits until 00:00 UTC, because this object has used its share of the budget. To investigate now, stop \
             this run and start another."
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::ToSpan as _;
    use opsdeck_testkit::fixtures::noon;

    #[test]
    fn time_in_queue_is_not_counted() {
        let after = |hours: i64, is_open| Situation {
            is_open,
            is_fix_running: false,
            now: noon() + hours.hours(),
        };
        let mut run = Run {
            queued: Some(Wait::Budget),
            started_at: noon(),
            ..Run::default()
        };
        assert_eq!(run.next(after(12, true)), Next::Wait(noon() + 24.hours()));
        assert_eq!(run.next(after(12, false)), Next::End(RunEnding::Resolved));
        assert_eq!(run.next(after(24, true)), Next::End(RunEnding::TimeLimit));
        run.leave_queue(noon() + 12.hours());
        assert_eq!(run.next(after(12, true)), Next::Ask);
    }
}

//! The tokens that the installation has used on one day in UTC.
//!
//! A question reserves the most that it can cost, and the reply corrects that. So the tokens of a
//! question stay counted if its server is killed.

use jiff::{Timestamp, civil::Date, tz::TimeZone};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct DailyUsage {
    day: Date,
    tokens: u64,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Reservation {
    day: Date,
    pub tokens: u64,
}

/// Returns the part of the budget that automatic questions may use. The rest is left to people.
pub fn automatic_limit(daily_tokens: u64) -> u64 {
    daily_tokens / 4 * 3
}

/// Tells that a question does not fit. Its size explains a refusal while few tokens are used.
pub fn used_up(tokens: u64) -> String {
    format!(
        "Today's budget has no room for this question, which may use {tokens} tokens. It starts again at 00:00 UTC. \
         An admin can raise --model-daily-tokens."
    )
}

impl DailyUsage {
    pub fn used(self, now: Timestamp) -> u64 {
        self.on(now).tokens
    }

    pub fn allows(self, tokens: u64, limit: u64, now: Timestamp) -> bool {
        self.used(now).saturating_add(tokens) <= limit
    }

    /// Returns None, and changes nothing, if the tokens would exceed the limit.
    pub fn reserve(&mut self, tokens: u64, limit: u64, now: Timestamp) -> Option<Reservation> {
        self.allows(tokens, limit, now).then(|| {
            *self = self.on(now);
            self.tokens = self.tokens.saturating_add(tokens);
            Reservation { day: self.day, tokens }
        })
    }

    /// Replaces reserved tokens by the spent ones, unless their day is over.
    pub fn correct(&mut self, reservation: Reservation, spent: u64) {
        if reservation.day == self.day {
            self.tokens = self.tokens.saturating_sub(reservation.tokens).saturating_add(spent);
        }
    }

    /// The day never goes back, because the clock of another replica can be behind.
    fn on(self, now: Timestamp) -> Self {
        let day = now.to_zoned(TimeZone::UTC).date();
        if day > self.day { Self { day, tokens: 0 } } else { self }
    }
}

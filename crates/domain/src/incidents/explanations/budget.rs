//! The tokens that the installation has used on one day in UTC.
//!
//! A question reserves the most that it can cost, and the reply corrects that. So the tokens of a
//! question stay counted if its server is killed.

mod runs;
mod shares;
#[cfg(test)]
mod tests;

pub use runs::RunBudget;
pub use shares::{Account, Wait};

use jiff::{Timestamp, civil::Date, tz::TimeZone};
use opsdeck_api::{Phrase, phrase};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct DailyUsage {
    day: Date,
    tokens: u64,
    /// The used tokens by the key of a share.
    #[serde(default)]
    shares: BTreeMap<String, u64>,
    /// The tokens that each started run keeps for its conclusion.
    #[serde(default)]
    held: BTreeMap<String, u64>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Reservation {
    day: Date,
    account: Option<Account>,
    pub tokens: u64,
}

/// Returns the part of the budget that Opsdeck may use by itself. The rest is left to people.
pub fn automatic_limit(daily_tokens: u64) -> u64 {
    daily_tokens / 4 * 3
}

/// Tells that a question does not fit. Its size explains a refusal while few tokens are used.
pub fn used_up(tokens: u64) -> Phrase {
    phrase!(
        "Today's budget has no room for this question, which may use {tokens} tokens. It starts again at 00:00 UTC. \
         An admin can raise --model-daily-tokens."
    )
}

impl DailyUsage {
    pub fn used(&self, now: Timestamp) -> u64 {
        if self.is_over(now) { 0 } else { self.tokens }
    }

    pub fn allows(&self, tokens: u64, limit: u64, now: Timestamp) -> bool {
        let held = if self.is_over(now) { 0 } else { self.held.values().sum() };
        self.used(now).saturating_add(held).saturating_add(tokens) <= limit
    }

    /// Returns None, and changes nothing, if the tokens would exceed the limit.
    pub fn reserve(&mut self, tokens: u64, limit: u64, now: Timestamp) -> Option<Reservation> {
        self.allows(tokens, limit, now).then(|| self.charge(None, tokens, now))
    }

    /// Reserves tokens that also count for the shares of an account.
    pub fn reserve_for(&mut self, account: &Account, tokens: u64, limit: u64, now: Timestamp) -> Option<Reservation> {
        self.allows(tokens, limit, now)
            .then(|| self.charge(Some(account), tokens, now))
    }

    /// Replaces reserved tokens by the spent ones, unless their day is over.
    pub fn correct(&mut self, reservation: &Reservation, spent: u64) {
        if reservation.day == self.day {
            self.replace(reservation.account.as_ref(), reservation.tokens, spent);
        }
    }

    fn charge(&mut self, account: Option<&Account>, tokens: u64, now: Timestamp) -> Reservation {
        self.start_day(now);
        self.replace(account, 0, tokens);
        Reservation {
            day: self.day,
            account: account.cloned(),
            tokens,
        }
    }

    fn replace(&mut self, account: Option<&Account>, old: u64, new: u64) {
        self.tokens = self.tokens.saturating_sub(old).saturating_add(new);
        if let Some(account) = account {
            self.replace_in_shares(account, old, new);
        }
    }

    fn start_day(&mut self, now: Timestamp) {
        if self.is_over(now) {
            *self = Self {
                day: day_of(now),
                ..Self::default()
            };
        }
    }

    /// The day never goes back, because the clock of another replica can be behind.
    fn is_over(&self, now: Timestamp) -> bool {
        day_of(now) > self.day
    }
}

fn day_of(time: Timestamp) -> Date {
    time.to_zoned(TimeZone::UTC).date()
}
